//! The store's ledger: hash-chained journal entries, the commands of the replicated log, and the rules by
//! which they change the store's state.
//!
//! `apply` is pure: it uses no clock, randomness, I/O or unordered iteration. The same commands in the same
//! order produce the same state, and the same state hash, on every lane.

mod access;
mod accounting;
mod cluster;
mod customers;
mod exceptions;
mod history;
mod journal;
mod log;
mod reference;
mod reservations;
mod sales;
mod state;
mod stock;
mod transfers;
mod updates;

pub use access::{BrowserSession, Credential, CredentialHolder, CredentialIssuer};
pub use accounting::books::{DayBooks, Liabilities, StoreBooks, StoreLiabilities};
pub use accounting::day::event_time;
pub use accounting::day_total::{DayFigures, DayTotal, DayTotals, TotalError};
pub use accounting::due::DueAdjustments;
pub use cluster::admission::draw_lane_number;
pub use cluster::certificate::{Admission, Certificate, LaneKeys, SuccessionCause};
pub use cluster::enrollment::StoreEnrollment;
pub use cluster::epochs::{ClosingRecord, Epoch, EpochCause, short_lane_number};
pub use cluster::membership::{Departure, DepartureReason, Incarnation};
pub use cluster::opening::Lineage;
pub use cluster::order::{AppliedOrder, ReplayOrder};
pub use cluster::restoration::Restoration;
pub use cluster::retirement::Revocation;
pub use cluster::witness::{Promises, WitnessRecord, WitnessRequest};
pub use customers::directory::{
    CUSTOMER_RECORD_BYTES_MAX, CustomerCursor, CustomerRecord, buyer_key, short_digest, survivor,
};
pub use customers::purchases::ReceiptPosition;
pub use exceptions::{Settlement, Subject};
pub use history::sealed_receipts::{SealedDayPart, receipts_in};
pub use history::segments::SegmentRef;
pub use journal::authenticity::{
    AuthenticatedEntries, SignedHead, authenticate_entries, end_at_signature, sign_entries,
    take_unsigned_tails, thin_signatures,
};
pub use journal::counting::{CountedReceipts, ReceiptHash};
pub use journal::entry::{
    ENTRY_BYTES_MAX, Entry, EntryBody, EntryError, EntryHash, Head, Hlc, Seq,
};
pub use journal::fact::{AuditAction, AuditedChange, Fact};
pub use journal::journal_mark::{JournalMark, JournalMarkError};
pub use journal::lane_key::{
    Ed25519LaneKey, Ed25519Verifier, LaneSignature, LaneSigner, LaneVerifier, peer_id_of,
    public_key_of,
};
pub use journal::salvage::SalvageProof;
pub use log::apply::apply;
pub use log::cluster_version::{CLUSTER_VERSION, Gate};
pub use log::command::{CommandError, Outcome, Proposal};
pub use log::decisions::Decision;
pub use log::proposer::{SignedProposal, apply_signed};
pub use log::quarantine::{RULE_FAILED, contain_panic, is_panic_contained};
pub use log::settlements::ExceptionKey;
pub use model::{CartId, LaneId, StoreId};
pub use reference::book::{apply_edit, book_version, with_change_set};
pub use reference::change_log::{AccessChange, AccessGrant, LoggedChangeSet};
pub use reference::change_set::{
    ChangeSet, ChangeSource, Edit, RecordChange, Revision, Revisions, missing_record,
};
pub use reference::duplicates::Counterpart;
pub use reference::labels::{LabelPricer, PrintedLabel, WaitingSearch};
pub use reference::publish::{PUBLICATIONS_KEPT, PublishedFields, StagedPublication};
pub use reference::slots::PRICES_KEPT;
pub use reference::undo::{FormOrigin, ReplacedRecord, UndoableChange};
pub use reservations::escrow::{EscrowRecord, Grant, Holder, ReservationTotals, ShareRequest};
pub use reservations::limits::REDEMPTION_DAYS_KEPT;
pub use reservations::wallet::{Wallet, lease_expiry_ms};
pub use sales::gift_card_claims::GiftCardClaim;
pub use state::overlay::scan_with_changes;
pub use state::records::{
    AppliedPublication, ExceptionKind, ExceptionRecord, InvitationId, InvitationRecord,
    LaneDayRecord, LaneRecord, OfflineCardRecord, PublishedRecord, ReceiptRecord, RedemptionRecord,
    StoreDayRecord, StoreRecord, SuspendedRecord,
};
pub use state::store::StoreView;
pub use state::tables::{
    HASHES_KEPT, HashedTables, MemoryTables, Row, Rows, StateHash, Table, TableError, Tables,
    compute_hash, hash_at, recent_hashes, stored_hash,
};
pub use state::tentative::{Journals, TentativeState, TentativeTables};
pub use state::tentative_book::TentativeBook;
pub use stock::{
    InvoiceCheck, UncountedSearch, Worksheet, WorksheetLine, WorksheetPosting, WorksheetRow,
    WorksheetState,
};
pub use stock::{RECOUNT_WINDOW_MS, StockImport, StockLevel, StockNews, StockVariance, row_digest};
pub use transfers::{
    ChainBalance, Freeze, HEAD_OFFICE, Transfer, balance_changes, is_later_portion,
};
pub use updates::UpdateProblem;

type Result<T, E = TableError> = std::result::Result<T, E>;

/// Adds to a sum, which saturates.
fn accumulate(sum: &mut i64, more: i64) {
    *sum = sum.saturating_add(more);
}
