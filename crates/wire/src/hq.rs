//! Messages between a store and head office, other than uploads. The store downloads publications and
//! transfers balances. It can also look up receipts, so that items sold in one store can be returned in
//! another.

use std::collections::BTreeMap;

use catalog::Record;
use ledger::{CartId, Entry, LaneId, Seq, StoreId, Transfer};
use model::ReturnedQuantity;
use serde::{Deserialize, Serialize};

use crate::{WireError, decode, encode};

/// The maximum number of records in one publication. Larger changes are split into several publications.
pub const HQ_PUBLICATION_RECORDS_MAX: usize = 500;

/// The maximum total size of the records in one publication, in bytes.
pub const HQ_PUBLICATION_BYTES_MAX: usize = 1024 * 1024;

/// The maximum length of an author's name, in characters.
pub const HQ_AUTHOR_CHARS_MAX: usize = 100;

/// The maximum number of stores that one publication can target.
pub const HQ_TARGET_STORES_MAX: usize = 10_000;

/// A separately encoded record, so that a record from a later release can be skipped without losing the
/// others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct HqRecord(#[serde(with = "serde_bytes")] pub Vec<u8>);

impl HqRecord {
    pub fn from_record(record: &Record) -> Result<HqRecord, WireError> {
        encode(record).map(HqRecord)
    }

    /// Decodes the record. Fails if it requires a later release.
    pub fn to_record(&self) -> Result<Record, WireError> {
        decode(&self.0)
    }
}

/// A request to publish reference data through head office.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqPublishRequest {
    /// The author's display name.
    pub author: String,
    /// The target stores, or `None` for all stores.
    pub stores: Option<Vec<StoreId>>,
    pub records: Vec<HqRecord>,
}

/// A numbered set of records published by head office.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqPublication {
    pub number: u64,
    pub author: String,
    /// The time of publication, according to head office's clock.
    pub at_ms: u64,
    pub records: Vec<HqRecord>,
}

/// The response to a store's request for its next publication.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqNextPublication {
    /// The next publication for this store, following the last one that the store applied.
    pub publication: Option<HqPublication>,
}

/// A receipt from any store, sent to a store that is processing a return against it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqReceipt {
    /// The journal entry that contains the receipt.
    pub entry: Entry,
    /// For each line, the quantity that was returned in other stores, in thousandths. Returns in the
    /// requesting store are not included.
    pub returned_milli: BTreeMap<u32, i64>,
    /// The amount that other stores refunded to each tender, in minor units. Tenders are numbered from 1.
    pub refunded_minor: BTreeMap<u32, i64>,
}

/// The response to a receipt lookup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqReceiptResponse {
    /// The receipt, or `None` if no store has uploaded it.
    pub receipt: Option<Box<HqReceipt>>,
}

/// Asks head office to hold receipt lines for a return, so that no other sale can refund them. Repeating the
/// request can increase the hold but never reduces it. Head office releases the hold when it receives the
/// entry that ends the sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HoldReturnRequest {
    pub cart: CartId,
    /// The requesting lane. `after` is the last entry in its journal at the time of the request. Head office
    /// uses both to detect a delayed request whose sale has already ended.
    pub lane: LaneId,
    pub after: Seq,
    pub items: Vec<ReturnedQuantity>,
}

/// The quantities that head office is holding, limited to what is still returnable. The list is empty if the
/// sale has already ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HoldReturnResponse {
    pub items: Vec<ReturnedQuantity>,
}

/// The maximum number of transfers that one message can list in each direction.
pub const HQ_TRANSFERS_MAX: usize = 100;
/// How long head office keeps an [`HqReservationRequest::Exchange`] request open while there are no transfers
/// to report (a long poll).
pub const HQ_LONG_POLL_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(8);

/// A request about balances and coupons that are valid in all stores of a chain. All requests are idempotent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HqReservationRequest {
    /// Asks whether the chain has any stores other than the requesting one.
    Probe,
    /// Asks for this balance to be transferred from the other stores.
    RequestBalance(String),
    /// Asks whether the transfer of this balance has completed.
    PollBalance(String),
    /// Temporarily reserves this single-use coupon for the requesting store.
    Coupon(String),
    /// Reports the transfers completed since the last response and asks for the next ones.
    Exchange {
        sent: Vec<Transfer>,
        received: Vec<Transfer>,
    },
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqReservationResponse {
    pub has_other_stores: bool,
    /// Whether another store holds the coupon or has yet to transfer the balance.
    pub is_elsewhere: bool,
    pub outgoing: Vec<Transfer>,
    pub incoming: Vec<Transfer>,
}

impl HqReservationResponse {
    pub fn has_transfers(&self) -> bool {
        !self.outgoing.is_empty() || !self.incoming.is_empty()
    }
}
