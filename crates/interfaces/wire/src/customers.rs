//! The messages that carry the customer directory between lanes, and between a store and head office.

use catalog::CustomerId;
use ledger::{CustomerCursor, CustomerRecord};
use model::{BusinessDay, LocalTime, PurchaseHistory};
use money::{Currency, Money};
use serde::{Deserialize, Serialize};

/// The maximum number of records, and of totals, in one message.
pub const CUSTOMERS_PER_MESSAGE_MAX: usize = 500;
/// A message is full once its records, or its totals, have this size.
pub const CUSTOMER_PAGE_BYTES: usize = 128 * 1024;
/// The maximum number of purchases in other stores that head office returns for a customer.
pub const HQ_PURCHASES_MAX: usize = 100;

/// One step of offering a lane's directory to a peer. The peer keeps no state between steps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CustomerOffer {
    /// A digest of all records.
    Summary(u64),
    /// The number and digest of each record in some of the buckets that differ.
    Digests(Vec<(String, u64)>),
    Records(Vec<CustomerRecord>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CustomerOfferReply {
    /// The summaries are equal, or the records are durable.
    Done,
    /// The summaries differ. This is a digest of each of the peer's buckets.
    Buckets(Vec<u64>),
    /// The numbers whose records the peer lacks or has in another version.
    Wanted(Vec<String>),
}

/// Sends a store's changes to head office and asks for the chain's. It is safe to repeat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqCustomerSync {
    /// The cursor from the previous response.
    pub after: CustomerCursor,
    pub records: Vec<CustomerRecord>,
    /// The purchases in this store, by customer. They replace the ones that it reported before.
    pub totals: Vec<(CustomerId, PurchaseHistory)>,
    /// The log index as of which `totals` were read, so that a lane that is behind replaces nothing.
    pub applied_index: u64,
    pub currency: Currency,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqCustomerPage {
    pub cursor: CustomerCursor,
    pub has_more: bool,
    /// The changed customers, each with their purchases in all other stores.
    pub records: Vec<CustomerRecord>,
}

/// A customer's purchase in another store. It lacks the receipt's barcode, which a refund needs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HqPurchase {
    pub store_name: String,
    pub receipt: String,
    pub day: BusinessDay,
    pub at: LocalTime,
    pub total: Money,
}
