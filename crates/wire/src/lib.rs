//! What lanes say to each other and to head office: versioned, bounded CBOR.
//!
//! Every message begins with a format byte. From the first tagged release on a lane one release older or newer
//! still talks: fields are only added, with a default, and what a release does not send before all lanes read
//! it stands behind a [`ledger::Gate`]. A question of an unknown kind is answered with `Answer::Refused`, not
//! with silence. Nothing here does I/O.

mod codec;
mod hq;
mod lanes;

pub use codec::{MESSAGE_BYTES_MAX, WIRE_FORMAT, WireError, decode, encode};
pub use hq::{
    HQ_AUTHOR_CHARS_MAX, HQ_BATCH_ENTRIES_MAX, HQ_EXCHANGE_OPEN_FOR, HQ_PUBLICATION_BYTES_MAX,
    HQ_PUBLICATION_RECORDS_MAX, HQ_STORES_NAMED_MAX, HQ_TRANSFERS_MAX, HoldReturn, HqAck, HqBatch,
    HqEntry, HqFound, HqLane, HqNext, HqPublication, HqPublish, HqReceipt, HqRecord, HqRights,
    HqRightsRequest, ReturnHeld,
};
pub use lanes::{
    Frame, HandedPaper, Heads, Hello, JoinRefusal, JoinRequest, LaneContact, LaneRequest,
    LaneResponse, SeenRun, Standing, TimeReport, Verdict, Welcome, question_id,
};
pub use sale::ReturnedGoods;
