//! The store's ledger: hash-chained journal entries, the commands of the replicated log, and the rules by
//! which they change the store's state.
//!
//! `apply` is pure: it uses no clock, randomness, I/O or unordered iteration. The same commands in the same
//! order produce the same state, and the same state hash, on every lane.

mod abandoned_cards;
mod access;
mod admission;
mod apply;
mod book;
mod cards;
mod change_set;
mod cluster_version;
mod command;
mod conflicts;
mod customers;
mod day;
mod day_reports;
mod decisions;
mod duplicates;
mod enrollment;
mod entry;
mod epochs;
mod escrow;
mod exceptions;
mod fact;
mod limits;
mod membership;
mod merge;
mod open_sales;
mod overlay;
mod overspending;
mod publish;
mod purchases;
mod quarantine;
mod queries;
mod receipt_list;
mod records;
mod returns;
mod signing;
mod stock;
mod store;
mod stranded;
mod stray_charges;
mod tables;
mod tentative;
mod tentative_book;
mod transfers;
mod unknown_codes;
mod wallet;
mod witness;

pub use access::{Credential, CredentialHolder, TokenScope};
pub use apply::apply;
pub use book::{apply_edit, book_version};
pub use change_set::{
    CHANGE_PART_BYTES, ChangeSet, ChangeSource, Edit, RecordChange, Revision, Revisions,
};
pub use cluster_version::{CLUSTER_VERSION, Gate};
pub use command::{COMMAND_FORMAT, CommandError, Outcome, Proposal};
pub use day::event_time;
pub use decisions::{Decision, ExceptionKey};
pub use enrollment::StoreEnrollment;
pub use entry::{ENTRY_BYTES_MAX, Entry, EntryBody, EntryError, EntryHash, Head, Hlc, Seq};
pub use epochs::{ClosingRecord, Epoch, EpochCause};
pub use escrow::{EscrowRecord, Grant, Holder, ReservationTotals, ShareRequest};
pub use exceptions::Settlement;
pub use fact::{AuditAction, AuditedChange, Fact};
pub use limits::REDEMPTION_DAYS_KEPT;
pub use membership::{Departure, DepartureReason, FENCED_INCARNATIONS_KEPT, Incarnation};
pub use merge::PRICES_KEPT;
pub use model::{CartId, LaneId, StoreId};
pub use publish::PUBLICATIONS_KEPT;
pub use purchases::ReceiptPosition;
pub use quarantine::{RULE_FAILED, contain_panic, is_panic_contained};
pub use records::{
    AppliedPublication, DayTotal, ExceptionKind, ExceptionRecord, InvitationId, InvitationRecord,
    LaneDayRecord, LaneRecord, OfflineCardRecord, PublishedRecord, ReceiptRecord, RedemptionRecord,
    StoreDayRecord, StoreRecord, SuspendedRecord, TotalError,
};
pub use signing::text_to_sign;
pub use store::StoreView;
pub use tables::{
    HASHES_KEPT, HashedTables, MemoryTables, Row, StateHash, Table, TableError, Tables,
    compute_hash, recent_hashes, stored_hash,
};
pub use tentative::{Journals, TentativeState, TentativeTables};
pub use tentative_book::TentativeBook;
pub use transfers::{Transfer, credited_balances};
pub use unknown_codes::UnknownCodeRecord;
pub use wallet::{Wallet, lease_expiry_ms};
pub use witness::{Promises, WitnessRecord, WitnessRequest};
