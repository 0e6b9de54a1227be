//! The core of head office. It ingests batches of journal entries from the stores, saves each entry once, and
//! answers with its head of each journal. It also totals receipts by store, day and lane.
//!
//! Invariants: acknowledged entries are on disk, and each lane's stored entries form a hash chain without
//! gaps. If a journal forks, one branch counts and the others are kept as evidence. An entry that belongs to
//! no branch is quarantined with a reason. Neither blocks other lanes. Head office never modifies an entry.
//!
//! In the other direction, head office publishes reference data to the chain, a region or a store. It keeps
//! the current value of each field, and a numbered list of changes that stores apply in order.
//!
//! Items sold in one store can be returned in another. Head office serves the receipt and reserves the items
//! for one return at a time, so that two stores cannot both refund them.
//!
//! [`HeadOffice`] implements all of this once, in SQL that runs on both SQLite and PostgreSQL (see [`sql`]).

mod access;
mod audit;
mod backups;
mod books;
mod copies;
mod customers;
mod enrollment;
mod error;
mod feeds;
mod health;
mod ingest;
mod journal_keys;
mod journals;
mod keyring;
mod migrations;
mod office;
mod offline;
mod operators;
mod paging;
mod photos;
mod publishing;
mod reporting;
mod segments;
mod sharing;
mod signals;
pub mod sql;
mod sqlite;
mod stock;
mod store_records;
mod tables;
mod workers;

pub use access::{HqToken, HqTokenRequest, IssuedHqToken, require_access};
pub use admin::AccessScope;
pub use audit::AuditRecord;
pub use copies::{DatabaseCopy, open_sqlite, open_sqlite_snapshot};
pub use customers::{CUSTOMER_CHANGES_MAX, ChainCustomer};
pub use enrollment::{EnrollmentOffer, LaneKeySummary, OwnCertificate, hash_enrollment_secret};
pub use error::HqError;
use error::bail;
pub use feeds::{Feed, FeedCursor, FeedPage};
pub use health::{
    ALERT_CHECK_INTERVAL, AlertCause, AlertChannel, AlertDelivery, AlertDestination, AlertNotice,
    ChainAlert, Completeness, DayFinding, DayFindingKind, DayVerdict, DaysQuery,
    DestinationSummary, LaneHealth, LaneIncident, NoticeBody, StoreCondition, StoreHealthSummary,
    StoreOutage, StoreStanding,
};
pub use ingest::PreparedBatch;
pub use journal_keys::JournalKeys;
pub use journals::{
    EntryPage, ForkSummary, LaneSummary, PAGE_ENTRIES_MAX, QuarantinedEntry, StoreListing,
    StoreSummary, StoredEntry, TotalRow,
};
pub use keyring::KeyStanding;
pub use ledger::StoreLiabilities;
pub use migrations::{MIGRATIONS, migrate};
pub use office::{HeadOffice, HqConnections, HqWorkerHandles, OpenedHq};
pub use offline::OfflineHq;
pub use operators::{
    ADMIN_SESSION_NAME, OperatorAccount, OperatorCredentials, OperatorPassword, OperatorRole,
};
pub use paging::{Paged, page_limit};
pub use publishing::{
    DraftState, EffectStage, KeptValue, ListedPublication, PUBLICATION_RECORDS_MAX,
    PUBLICATIONS_LOST_MAX, PreviewFinding, PublicationDraft, PublicationPreview,
    PublicationProgress, PublicationPurpose, PublicationSummary, PublishOutcome, PublishRequest,
    PublishScope, PublishedChange, RecordsUpdate, RecordsVersion, RowOutcome, RowResult,
    ScopeStore, StoreEffect, SubmittedKind, SubmittedRows, UpcomingRecord, WithdrawalOutcome,
};
pub use sharing::settlement::{SettledBalance, StoreSettlement};
pub use sharing::{GIFT_CARD_LOOKUPS_MAX, RECEIPT_LOOKUPS_MAX};
pub use signals::{RaisedSignals, SeenSignals, hold_poll};
pub use stock::{AllocationRequest, PurchaseOrderRequest, RequestedOrderLine, SummedStock};
pub use store_records::AddedRecord;
pub use tables::{Placement, SchemaTable, citus_statements, schema_tables};

pub type Result<T, E = HqError> = std::result::Result<T, E>;
