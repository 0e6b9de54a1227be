//! The messages that lanes exchange with each other and with head office, encoded as versioned, size-limited
//! CBOR.
//!
//! Every message starts with a format byte. After the first tagged release, lanes that are one release apart
//! must stay compatible. Existing fields must not change, and new fields need a default. A [`ledger::Gate`]
//! holds back a new message or field until all lanes can read it. A request of an unknown kind gets a
//! [`LaneResponse::Refused`] instead of being ignored. This crate performs no I/O.

mod codec;
mod hq;
mod lanes;
mod packed;
mod upload;

pub use codec::{
    MESSAGE_BYTES_MAX, WIRE_FORMAT, WireError, decode, decode_compressed, encode, encode_compressed,
};
pub use hq::{
    HQ_AUTHOR_CHARS_MAX, HQ_LONG_POLL_TIMEOUT, HQ_PUBLICATION_BYTES_MAX,
    HQ_PUBLICATION_RECORDS_MAX, HQ_TARGET_STORES_MAX, HQ_TRANSFERS_MAX, HoldReturnRequest,
    HoldReturnResponse, HqNextPublication, HqPublication, HqPublishRequest, HqReceipt,
    HqReceiptResponse, HqRecord, HqReservationRequest, HqReservationResponse,
};
pub use lanes::{
    ClusterReport, ForwardedPrintJob, Frame, Heads, Hello, HelloResponse, JoinRefusal, JoinRequest,
    JoinWelcome, LaneContact, LaneRequest, LaneResponse, MembershipVerdict, RelayedRequest,
    SeenIncarnation, TimeReport, peek_request_id,
};
pub use model::ReturnedQuantity;
pub use packed::PackedEntries;
pub use upload::{
    HQ_BATCH_ENTRIES_MAX, HQ_PROBES_MAX, HqAck, HqBatch, HqFork, HqJournal, HqJournals, HqLane,
    HqRoster, HqSyncReport, journals_digest,
};
