//! Messages between a store and head office, other than uploads and publications. The store
//! transfers balances. It can also look up receipts, so that items sold in one store can be returned in
//! another.

use std::collections::BTreeMap;

use ledger::{Entry, StoreId, Transfer};
use model::Portion;
use serde::{Deserialize, Serialize};

/// A receipt from any store, sent to a store that is processing a return against it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqReceipt {
    /// The journal entry that contains the receipt.
    pub entry: Entry,
    /// Everything that each store has refunded from the receipt, as far as head office knows.
    pub returns: BTreeMap<StoreId, Portion>,
}

/// The response to a receipt lookup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqReceiptResponse {
    /// The receipt, or `None` if no store has uploaded it.
    pub receipt: Option<Box<HqReceipt>>,
}

/// The maximum number of transfers that one message can list in each direction.
pub const HQ_TRANSFERS_MAX: usize = 100;
/// The maximum number of references in [`HqReservationRequest::CardResults`].
pub const HQ_CARD_RESULTS_MAX: usize = 200;

/// A request about a [`ledger::ChainBalance`], which is given by its name, or about card payments. All requests are idempotent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HqReservationRequest {
    /// Asks whether the chain has any stores other than the requesting one.
    Probe,
    /// Asks how much the other stores have added to this gift card, points or account balance. Nothing moves.
    LookUpBalance(String),
    /// Asks for this balance to be transferred from the other stores.
    RequestBalance(String),
    /// Asks whether the transfer of this balance has completed.
    PollBalance(String),
    /// Asks for this receipt to be transferred from the requesting store to the store that issued it.
    SendBack(String),
    /// Asks for the acquirer's results of the card payments with these merchant references.
    CardResults(Vec<String>),
    /// Reports the transfers completed since the last response and asks for the next ones.
    Exchange {
        sent: Vec<Transfer>,
        received: Vec<Transfer>,
    },
}

/// The location of a coupon, voucher or receipt.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum HqCustody {
    /// The store that holds it has not responded, or the balance is of another kind.
    #[default]
    Unknown,
    /// Head office has released it to the requesting store.
    Here,
    /// Another store has used it or is using it.
    InUse,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqReservationResponse {
    pub has_other_stores: bool,
    /// Whether another store has yet to transfer the balance.
    pub is_elsewhere: bool,
    pub custody: HqCustody,
    /// The answer to [`HqReservationRequest::LookUpBalance`]: the other stores' own postings to the balance,
    /// wherever transfers have since moved them. It is `None` if no other store has held the balance.
    pub posted_elsewhere: Option<i64>,
    pub outgoing: Vec<Transfer>,
    pub incoming: Vec<Transfer>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub card_results: Vec<model::CardResult>,
}
