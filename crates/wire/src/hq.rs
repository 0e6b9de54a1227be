//! Messages between a store and head office, other than uploads and publications. The store
//! transfers balances. It can also look up receipts, so that items sold in one store can be returned in
//! another.

use std::collections::BTreeMap;

use ledger::{CartId, Entry, LaneId, Seq, Transfer};
use model::ReturnedQuantity;
use serde::{Deserialize, Serialize};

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
/// How long head office keeps a request for transfers or publications open while there is nothing to report
/// (a long poll).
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
