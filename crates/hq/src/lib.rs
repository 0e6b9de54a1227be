//! The core of head office. It ingests batches of journal entries from the stores, saves each entry once, and
//! answers with its head of each journal. It also totals receipts by store, day and lane.
//!
//! Invariants: acknowledged entries are on disk, and each lane's stored entries form a hash chain without
//! gaps. If a journal forks, one branch counts and the others are kept as evidence. An entry that belongs to
//! no branch is quarantined with a reason. Neither blocks other lanes. Head office never modifies an entry.
//!
//! In the other direction, head office publishes reference data as a numbered list. Each publication targets
//! all stores or specific ones. To request the next publication, a store sends the number of the last one
//! that it applied. That number is all that head office knows about the store's reference data.
//!
//! Items sold in one store can be returned in another. Head office serves the receipt and reserves the items
//! for one return at a time, so that two stores cannot both refund them.
//!
//! `HqStore` abstracts the database, and the server (`hq-http`) depends only on that trait.

mod as_hex;
mod error;
mod offline;
mod sqlite;
mod store;

pub use error::HqError;
pub use offline::OfflineHq;
pub use sqlite::{OpenedStore, SqliteStore};
pub use store::{
    EntryPage, ForkSummary, HqStore, LaneSummary, PAGE_ENTRIES_MAX, PUBLICATIONS_LISTED_MAX,
    PublicationProgress, PublicationSummary, Publications, QuarantinedEntry, StoreSummary,
    StoredEntry, TotalRow, TotalsFilter,
};

/// The name of the text file that holds the access token. It is in head office's data directory.
pub const TOKEN_FILE: &str = "hq-token";
