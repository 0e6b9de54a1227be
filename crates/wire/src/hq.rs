//! Between a store and head office: batches of committed entries up; cursors, and what head office
//! publishes, down; and questions about receipts, so that what one store sold comes back in another one.

use std::collections::BTreeMap;

use catalog::Record;
use ledger::{CartId, Entry, Epoch, LaneId, Seq, StoreId, Transfer};
use sale::ReturnedGoods;
use serde::{Deserialize, Serialize};

use crate::{WireError, decode, encode};

/// The most entries in one batch.
pub const HQ_BATCH_ENTRIES_MAX: usize = 2_000;

/// A lane as head office names it in reports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqLane {
    pub lane: LaneId,
    pub number: u32,
    pub name: String,
}

/// A committed entry and its place in the store's order, from 1 without gaps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqEntry {
    pub global: u64,
    pub entry: Entry,
}

/// Entries in the store's order. An empty batch asks for the cursor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqBatch {
    pub store: StoreId,
    pub store_name: String,
    /// The store's epoch, as far as the lane that ships has heard.
    pub epoch: Epoch,
    /// Every lane that occurs in `entries`.
    pub lanes: Vec<HqLane>,
    pub entries: Vec<HqEntry>,
}

/// Head office holds, durably, every entry of the store up to `cursor`; the next batch begins
/// behind it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqAck {
    pub cursor: u64,
    /// The number of the last publication for this store, so that nothing new has to be asked for; 0
    /// where there is none.
    pub published: u64,
}

/// The most records in one publication; larger ones are cut into several.
pub const HQ_PUBLICATION_RECORDS_MAX: usize = 500;

/// The most bytes of records in one publication.
pub const HQ_PUBLICATION_BYTES_MAX: usize = 1024 * 1024;

/// The longest name of an author, in characters.
pub const HQ_AUTHOR_CHARS_MAX: usize = 100;

/// The most stores that one publication names.
pub const HQ_STORES_NAMED_MAX: usize = 10_000;

/// A record as bytes of its own: one of a later release is told from the others, and left out alone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct HqRecord(#[serde(with = "serde_bytes")] pub Vec<u8>);

impl HqRecord {
    pub fn of(record: &Record) -> Result<HqRecord, WireError> {
        encode(record).map(HqRecord)
    }

    /// Fails on a record that only a later release reads.
    pub fn record(&self) -> Result<Record, WireError> {
        decode(&self.0)
    }
}

/// Reference data that head office is to publish.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqPublish {
    /// Who says so, for people.
    pub author: String,
    /// The stores that it is for; `None`: all of them.
    pub stores: Option<Vec<StoreId>>,
    pub records: Vec<HqRecord>,
}

/// What head office published under a number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqPublication {
    pub number: u64,
    pub author: String,
    /// By head office's clock.
    pub at_ms: u64,
    pub records: Vec<HqRecord>,
}

/// What comes behind the publication that a store took last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqNext {
    /// The first of them that is for this store.
    pub publication: Option<HqPublication>,
}

/// A receipt of any store, for a store where its goods come back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqReceipt {
    /// The entry that printed it.
    pub entry: Entry,
    /// Thousandths of its lines that came back in other stores than the one that asks.
    pub returned_milli: BTreeMap<u32, i64>,
    /// What those gave back to its tenders, counted from 1, in minor units.
    pub refunded_minor: BTreeMap<u32, i64>,
}

/// What head office knows of a receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqFound {
    /// `None` where no store has sent it.
    pub receipt: Option<Box<HqReceipt>>,
}

/// Asks head office to keep goods for a sale that takes them back, so that no other one does. Asked again it keeps
/// what it kept, and more where more is asked for. It lets go of them once it has the entry that ends the sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HoldReturn {
    pub cart: CartId,
    /// The lane that asks, and the last entry of its journal then: a question that was long on its way may arrive
    /// behind the sale's end.
    pub lane: LaneId,
    pub after: Seq,
    pub goods: Vec<ReturnedGoods>,
}

/// How much head office keeps of what it was asked to: as much as is left. Nothing for a sale that has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReturnHeld {
    pub goods: Vec<ReturnedGoods>,
}

/// The most transfers of each direction in one message.
pub const HQ_TRANSFERS_MAX: usize = 100;
/// How long head office keeps an exchange open while it has nothing to give or take.
pub const HQ_EXCHANGE_OPEN_FOR: std::time::Duration = std::time::Duration::from_secs(8);

/// A store's question about what is good in every store of the chain. Asking twice does no harm.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HqRightsRequest {
    /// Are there other stores?
    Probe,
    /// Have the other stores hand this balance over.
    Recall(String),
    /// Has that happened?
    Recalled(String),
    /// Keep this single-use coupon for me for a while.
    Coupon(String),
    /// This is what I have done of the last answer. What am I to give and take now?
    Exchange {
        given: Vec<Transfer>,
        taken: Vec<Transfer>,
    },
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqRights {
    pub has_other_stores: bool,
    /// Whether another store has the coupon, or has yet to hand over the balance.
    pub is_elsewhere: bool,
    pub give: Vec<Transfer>,
    pub take: Vec<Transfer>,
}

impl HqRights {
    pub fn has_transfers(&self) -> bool {
        !self.give.is_empty() || !self.take.is_empty()
    }
}
