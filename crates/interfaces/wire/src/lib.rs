//! The messages that lanes exchange with each other and with head office, encoded as versioned, size-limited
//! CBOR.
//!
//! Every message starts with a format byte. After the first tagged release, lanes that are one release apart
//! must stay compatible. Existing fields must not change, and new fields need a default. A [`ledger::Gate`]
//! holds back a new message or field until all lanes can read it. A request of an unknown kind gets a
//! [`LaneResponse::Refused`] instead of being ignored. This crate performs no I/O.

mod block;
mod codec;
mod customers;
mod enrollment;
mod health;
mod hq;
mod lanes;
mod packed;
mod photos;
mod poll;
mod publications;
mod stock;
mod upload;

pub use block::{pack_block, unpack_block};
pub use catalog::CustomerId;
pub use codec::{
    MESSAGE_BYTES_MAX, WIRE_FORMAT, WireError, decode, decode_compressed, decode_request, encode,
    encode_compressed, encode_request,
};
pub use customers::{
    CUSTOMER_PAGE_BYTES, CUSTOMERS_PER_MESSAGE_MAX, CustomerOffer, CustomerOfferReply,
    HQ_PURCHASES_MAX, HqCustomerPage, HqCustomerSync, HqPurchase,
};
pub use enrollment::{HqEnrollRequest, HqEnrolled, HqLaneKey, HqLaneKeys, HqStoreProfile};
pub use health::{HqException, HqHeartbeat, LaneFault, LanePresence, LaneVitals, ReleaseStatus};
pub use hq::{
    HQ_CARD_RESULTS_MAX, HQ_TRANSFERS_MAX, HqCustody, HqReceipt, HqReceiptResponse,
    HqReservationRequest, HqReservationResponse,
};
pub use lanes::{
    ClusterReport, ForwardedPrintJob, Frame, Heads, Hello, HelloResponse, JoinRefusal, JoinRequest,
    JoinWelcome, LaneContact, LaneRequest, LaneResponse, MembershipVerdict, RelayedRequest,
    StateDigest, TimeReport, peek_request_id,
};
pub use packed::PackedEntries;
pub use photos::{HqPhotoRequest, HqPhotoResponse, PHOTO_OFFERS_MAX, PHOTOS_PER_MESSAGE_MAX};
pub use poll::{HQ_HEARTBEAT_INTERVAL, HqNews, HqPoll, HqPollResponse, HqTopic, HqVersions};
pub use publications::{
    ChunkHash, HQ_CHUNK_RECORDS_MAX, HqChunk, HqChunkSource, HqManifest, HqPublication,
};
pub use stock::{
    HQ_STOCK_ORDERS_MAX, HQ_STOCK_ROWS_MAX, HQ_STOCK_TRANSFERS_MAX, HqStockLevel, HqStockReport,
    HqStockRequest, HqStockResponse,
};
pub use upload::{
    HQ_BATCH_ENTRIES_MAX, HQ_PROBES_MAX, HqAck, HqBatch, HqFork, HqJournal, HqJournals, HqLane,
    HqRoster, HqSyncReport, journals_digest,
};
