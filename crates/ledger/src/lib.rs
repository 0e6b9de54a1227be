//! The store's ledger: hash-chained journal entries, the commands of the replicated log, and the rules by
//! which they change the store's state.
//!
//! `apply` is pure: it uses no clock, randomness, I/O or unordered iteration. The same commands in the same
//! order produce the same state, and the same state hash, on every lane.

mod abandoned_cards;
mod access;
mod admission;
mod apply;
mod authenticity;
mod book;
mod books;
mod cards;
mod change_log;
mod change_set;
mod cluster_version;
mod command;
mod conflicts;
mod customers;
mod day;
mod day_reports;
mod day_total;
mod decisions;
mod directory;
mod duplicates;
mod enrollment;
mod entry;
mod epochs;
mod escrow;
mod exceptions;
mod fact;
mod finished;
mod invariants;
mod journal_mark;
mod lane_key;
mod limits;
mod membership;
mod merge;
mod open_sales;
mod opening_balances;
mod overlay;
mod overspending;
mod post;
mod promotion_edits;
mod proposer;
mod publish;
mod purchases;
mod quarantine;
mod queries;
mod receipt_list;
mod records;
mod restoration;
mod returns;
mod reviews;
mod seal;
mod sealed_receipts;
mod segments;
mod signing;
mod stock;
mod store;
mod stranded;
mod stray_charges;
mod tables;
mod tentative;
mod tentative_book;
mod transfers;
mod undo;
mod unknown_codes;
mod wallet;
mod witness;

pub use access::{BrowserSession, Credential, CredentialHolder, TokenScope};
pub use apply::apply;
pub use authenticity::{
    AuthenticatedEntries, authenticate_entries, end_at_signature, sign_entries,
    take_unsigned_tails, thin_signatures,
};
pub use book::{apply_edit, book_version, replay_change, with_change_set};
pub use books::{DayBooks, Liabilities, StoreBooks, StoreLiabilities};
pub use change_log::{AccessChange, AccessGrant, LoggedChangeSet};
pub use change_set::{
    CHANGE_PART_BYTES, ChangeSet, ChangeSource, Edit, RecordChange, Revision, Revisions,
};
pub use cluster_version::{CLUSTER_VERSION, Gate};
pub use command::{COMMAND_FORMAT, CommandError, Outcome, Proposal};
pub use day::event_time;
pub use day_reports::{sales_by_line, sum_item_sales};
pub use day_total::{DayFigures, DayTotal, DayTotals, TotalError};
pub use decisions::{Decision, ExceptionKey};
pub use directory::{CUSTOMER_RECORD_BYTES_MAX, CustomerCursor, CustomerRecord, short_digest};
pub use enrollment::StoreEnrollment;
pub use entry::{ENTRY_BYTES_MAX, Entry, EntryBody, EntryError, EntryHash, Head, Hlc, Seq};
pub use epochs::{ClosingRecord, Epoch, EpochCause};
pub use escrow::{EscrowRecord, Grant, Holder, ReservationTotals, ShareRequest};
pub use exceptions::Settlement;
pub use fact::{AuditAction, AuditedChange, Fact};
pub use journal_mark::{JournalMark, JournalMarkError};
pub use lane_key::{
    Ed25519LaneKey, Ed25519Verifier, LaneSignature, LaneSigner, LaneVerifier, peer_id_of,
    public_key_of,
};
pub use limits::REDEMPTION_DAYS_KEPT;
pub use membership::{Departure, DepartureReason, FENCED_INCARNATIONS_KEPT, Incarnation};
pub use merge::PRICES_KEPT;
pub use model::{CartId, LaneId, StoreId};
pub use proposer::{SignedProposal, apply_signed};
pub use publish::PUBLICATIONS_KEPT;
pub use purchases::ReceiptPosition;
pub use quarantine::{RULE_FAILED, contain_panic, is_panic_contained};
pub use records::{
    AppliedPublication, ExceptionKind, ExceptionRecord, InvitationId, InvitationRecord,
    LaneDayRecord, LaneRecord, OfflineCardRecord, PublishedRecord, ReceiptRecord, RedemptionRecord,
    StoreDayRecord, StoreRecord, SuspendedRecord,
};
pub use restoration::Restoration;
pub use sealed_receipts::{SealedDayPart, receipts_in};
pub use segments::SegmentRef;
pub use signing::text_to_sign;
pub use stock::{RECOUNT_WINDOW_MS, StockImport, StockLevel, StockNews, StockVariance};
pub use stock::{
    StockTask, StockTaskLine, Worksheet, WorksheetKind, WorksheetLine, WorksheetRow, WorksheetState,
};
pub use store::StoreView;
pub use tables::{
    HASHES_KEPT, HashedTables, MemoryTables, Row, StateHash, Table, TableError, Tables,
    compute_hash, hash_at, recent_hashes, stored_hash,
};
pub use tentative::{Journals, TentativeState, TentativeTables};
pub use tentative_book::TentativeBook;
pub use transfers::{ChainBalance, Transfer, gained_balances, is_later_portion};
pub use undo::{FormOrigin, ReplacedRecord, UndoableChange};
pub use unknown_codes::UnknownCodeRecord;
pub use wallet::{Wallet, lease_expiry_ms};
pub use witness::{Promises, WitnessRecord, WitnessRequest};
