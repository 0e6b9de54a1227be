//! The rows of the replicated state.

use std::collections::{BTreeMap, BTreeSet};

use catalog::EmployeeId;
use i18n::Note;
use model::{
    BusinessDay, CardOutcome, CardTransaction, Cart, ClosedBooks, LaneAtClose, LaneId, LocalTime,
    OfflineCardPayment, Portion, Receipt, ReceiptId, StoreId, is_default,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Departure, Head, Seq, Settlement, Subject};

/// Identifies an invitation. It is the first part of the displayed code.
pub type InvitationId = u32;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreRecord {
    pub store: StoreId,
    pub name: String,
    /// The highest version that all lanes support. See [`crate::CLUSTER_VERSION`].
    pub cluster_version: u16,
}

/// A lane that was admitted, and how much of its journal the store has applied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LaneRecord {
    pub lane: LaneId,
    /// The lane number printed on receipts. See [`crate::StoreView::has_duplicate_number`].
    pub number: u32,
    pub name: String,
    /// The peer id derived from the lane's public key.
    pub peer: String,
    /// The Raft node id that the lane last started with, or 0 before its first start.
    pub node: u64,
    pub head: Head,
    /// The last applied entry that was a receipt, an import of balances or a change set, or 0.
    #[serde(default, skip_serializing_if = "is_default")]
    pub last_business_seq: Seq,
    /// The lane whose data directory this one continues.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub predecessor: Option<LaneId>,
    /// The lane that admitted this one. The lane that created or restored the store has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sponsor: Option<LaneId>,
    /// The lane that issued the code with which this one joined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inviter: Option<LaneId>,
    /// When the lane was admitted, according to the admitting lane's wall clock. This is 0 for the first
    /// lane.
    #[serde(default, skip_serializing_if = "is_default")]
    pub admitted_ms: u64,
    /// Whether the lane's applied journal ends with a clean shutdown.
    #[serde(default, skip_serializing_if = "is_default")]
    pub closed: bool,
    /// The newest version that the lane supports. Until the lane starts for the first time, this is set to
    /// the store's cluster version.
    pub supports: u16,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub departure: Option<Departure>,
}

impl LaneRecord {
    /// Stands for the lane's number in the name that a joining lane asks for, because the number is not known
    /// until the lane is admitted.
    pub const NUMBER_PLACEHOLDER: &str = "{number}";

    /// Returns the record of a member whose journal is empty. `name` may contain the number placeholder.
    pub fn new(lane: LaneId, number: u32, name: &str, peer: &str, supports: u16) -> LaneRecord {
        LaneRecord {
            lane,
            number,
            name: LaneRecord::admitted_name(name, number),
            peer: peer.to_owned(),
            node: 0,
            head: Head::default(),
            last_business_seq: 0,
            predecessor: None,
            sponsor: None,
            inviter: None,
            admitted_ms: 0,
            closed: false,
            supports,
            departure: None,
        }
    }

    /// Returns the name of the lane that asked for `requested` and was admitted with `number`.
    pub fn admitted_name(requested: &str, number: u32) -> String {
        requested.replace(LaneRecord::NUMBER_PLACEHOLDER, &number.to_string())
    }

    pub fn is_member(&self) -> bool {
        self.departure.is_none()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvitationRecord {
    #[serde(with = "serde_bytes")]
    pub code_hash: [u8; 32],
    pub expires_ms: u64,
    /// The lane that issued the code.
    pub by: LaneId,
    pub used_by: Option<LaneId>,
}

/// A suspended sale. The record is retained after the sale is resumed, so that it cannot be resumed again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SuspendedRecord {
    /// The cart, or `None` once it has been resumed.
    pub open: Option<Cart>,
    pub resumed_on: Option<LaneId>,
}

/// The ledger's record of a receipt.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceiptRecord {
    /// The global sequence number of the receipt's entry. This is `None` if a return against the receipt has
    /// been applied but the receipt itself has not, and once the receipt is sealed.
    pub entry: Option<u64>,
    /// The quantity returned per line, in thousandths.
    pub returned_milli: BTreeMap<u32, i64>,
    /// The units, amounts, points and funds that returns have taken from the receipt.
    #[serde(default, skip_serializing_if = "Portion::is_empty")]
    pub taken: Portion,
    /// The completed charges for the receipt's offline card payments, keyed by tender number. Tenders are
    /// numbered from 1.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub charged: BTreeMap<u32, CardTransaction>,
    /// The merchant references of the offline payments, by tender number.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub offline: BTreeMap<u32, String>,
    /// The amounts that were refunded to cards, by tender number.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub refunded_minor: BTreeMap<u32, i64>,
    /// The refunds that terminals have approved, by tender number. They can precede the receipt in a replay.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub sent_back_minor: BTreeMap<u32, i64>,
    /// The corrections of the receipt's payment types, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub corrections: Vec<model::TenderCorrection>,
    /// The receipt that voided this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub voided_by: Option<ReceiptId>,
}

impl ReceiptRecord {
    /// Returns the lines whose returned quantity exceeds the quantity sold.
    pub(crate) fn over_returned_lines(&self, receipt: &Receipt) -> BTreeSet<u32> {
        let sold = |number: &u32| {
            let mut sold = receipt
                .lines
                .iter()
                .filter(|line| line.detail.returned.is_none());
            sold.find(|line| line.number == *number)
                .map_or(0, |line| line.quantity.milli())
        };
        let over = self.returned_milli.iter();
        over.filter(|(line, back)| **back > sold(line))
            .map(|(line, _)| *line)
            .collect()
    }
}

/// An offline card payment that the acquirer has not approved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfflineCardRecord {
    pub payment: OfflineCardPayment,
    pub outcome: Option<CardOutcome>,
    pub refunded_minor: i64,
    /// The part of the refunds that a terminal has approved. If the payment is declined, they may still be paid out.
    #[serde(default)]
    pub sent_back_minor: i64,
    /// The amounts that the payment loaded onto gift cards, in minor units. They are known once its receipt is.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub loads: Vec<(model::BearerCode, i64)>,
    /// A sentence about each other balance that the payment went to. The store names these, but takes nothing back.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub credited: Vec<Note>,
}

/// The number of times a promotion was redeemed, net of returns.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedemptionRecord {
    /// The total over all days.
    pub times: u64,
    /// The counts for the last [`crate::REDEMPTION_DAYS_KEPT`] business days that had redemptions.
    pub days: BTreeMap<BusinessDay, u64>,
}

impl RedemptionRecord {
    pub fn count_on(&self, day: &BusinessDay) -> u64 {
        self.days.get(day).copied().unwrap_or(0)
    }
}

/// A lane's business day state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LaneDayRecord {
    /// The business day that is currently open on the lane.
    pub open: Option<BusinessDay>,
    /// The business day of the lane's open sale.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sale: Option<BusinessDay>,
    /// The business day of the lane's last activity.
    pub last: Option<BusinessDay>,
    /// The most recently closed business day.
    pub closed: Option<BusinessDay>,
    /// The business day of the first receipt since the lane last closed a day.
    pub unclosed: Option<BusinessDay>,
    /// The employee who signed in last.
    pub cashier: Option<EmployeeId>,
}

/// Records that a business day was closed for the whole store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreDayRecord {
    /// The lane on which the day was closed.
    pub closed_on: LaneId,
    pub by: EmployeeId,
    pub at: LocalTime,
    pub lanes: Vec<LaneAtClose>,
    pub books: Option<Box<ClosedBooks>>,
    /// The numbers of the lanes whose late receipts have been reported in an exception.
    pub reported_late: BTreeSet<u32>,
}

/// The head office publications that the store has applied.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublishedRecord {
    /// The number up to which all publications have been applied, or 0 if there is none.
    pub last: u64,
    /// The last [`crate::PUBLICATIONS_KEPT`] applied publications, oldest first.
    pub recent: Vec<AppliedPublication>,
}

/// A publication that the store has applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppliedPublication {
    pub number: u64,
    /// The number of the store's previous publication, or 0.
    pub after: u64,
}

/// The kind of problem that an exception reports.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    JsonSchema,
    strum::Display,
    strum::VariantNames,
)]
#[strum(serialize_all = "kebab-case")]
#[serde(rename_all = "kebab-case")]
pub enum ExceptionKind {
    /// An entry is unreadable or newer than the cluster version. It is stored and uploaded but excluded from
    /// all totals. It stays excluded after an upgrade, because entries are never applied twice.
    UnreadableFact,
    /// An entry is invalid, or a rule failed while applying it. It is stored and uploaded but has no effect.
    Quarantined,
    /// An entry does not continue its lane's hash chain and was rejected.
    BrokenChain,
    /// Entries were offered in a lane's name without its signature, and were rejected.
    Forged,
    /// Two items claim the same code. The newer item gets it.
    CodeMoved,
    /// A receipt cannot be added to its day's totals. It is still stored and uploaded.
    NotCounted,
    /// Two lanes resumed the same suspended sale.
    ResumedTwice,
    /// The quantity returned on a receipt line exceeds the quantity sold, because two partitioned lanes both
    /// accepted the return.
    ReturnedTwice,
    /// Disconnected lanes refunded more of one payment than it paid.
    RefundedTwice,
    /// A person exceeded the daily limit for returns without a receipt. Either lanes were partitioned or the
    /// limit was lowered that day.
    ReturnedOverLimit,
    /// Store credit, a gift card or points were spent beyond their balance.
    CreditOverspent,
    /// A single-use coupon was used on two lanes.
    CouponUsedTwice,
    /// Two lanes accepted the same voucher.
    VoucherUsedTwice,
    /// A customer's account balance exceeds the limit, because lanes charged it concurrently or while
    /// partitioned.
    AccountOverLimit,
    /// A sale was charged to the account of a customer who was erased elsewhere, before or after it.
    AccountErased,
    /// A manager continued the store without a lane, so its last sales may be unknown.
    LaneMissing,
    /// A copy of a lane's disk has become a new lane. Retiring either lane settles this.
    LaneCloned,
    /// Two lanes were admitted with the same number, in different epochs.
    DuplicateNumber,
    /// A clone of a lane issued a receipt. The receipt is preserved in another lane's journal.
    SoldOnClone,
    /// A clone of a lane recorded something other than a sale, which has to be entered again.
    UnpostedOnClone,
    /// A retired lane, which a thief may have had, recorded sales or changes that the manager had not seen.
    RecordsAfterRetirement,
    /// This store cannot use some of the records in a head office publication. The rest of the publication
    /// was applied.
    RecordsRejected,
    /// A card charge or refund has an unknown outcome, and was deferred.
    CardInDoubt,
    /// The outcome of an in-doubt card payment has become known.
    CardResolved,
    /// An offline card payment exceeded the store's limit, and could not be reversed.
    CardOverLimit,
    /// The pending offline card payments together exceed the store's limit, because partitioned lanes accepted them.
    OfflineLimitExceeded,
    /// A terminal refunded another card than the one that paid.
    CardDiffers,
    /// An offline card payment was later declined, or attempts to charge it kept failing for a long time.
    CardUnpaid,
    /// Partitioned lanes made conflicting changes to a customer.
    CustomerConflict,
    /// Several sign-ins failed on the same day. They used either wrong PINs for one employee or unknown
    /// employee numbers.
    WrongPins,
    /// The store's recovery key was used to replace a manager's PIN.
    PinRecovered,
    /// A promotion was redeemed more often than its limit allows.
    OfferOverLimit,
    /// A serial number was sold again without having been returned.
    SerialSoldTwice,
    /// An unreachable lane has a partly paid sale.
    SaleStranded,
    /// An unreachable lane holds reservations. Settling this exception writes them off.
    ReservationsStranded,
    /// Two lanes completed the same sale after a takeover.
    FinishedTwice,
    /// After a takeover, the old lane accepted or refunded money that the new lane does not know about.
    PaymentsDiffer,
    /// The old lane charged a card before it learned that its sale had been taken over. That lane reverses
    /// the charge.
    StrayCharge,
    /// An item was sold again after its last unit in stock had been sold.
    StockBelowZero,
    /// At least one count cannot be trusted. See [`crate::StoreView::recounts`].
    StockRecount,
    /// Another store has requested, shipped or declined a transfer of stock.
    TransferWaiting,
    /// A transfer arrived with other quantities than were shipped, or was recorded twice.
    TransferDiffers,
    /// Two lanes that could not reach each other may have received the same delivery.
    DeliveredTwice,
    /// Two lanes that could not reach each other changed the same delivery, return or movement.
    StockConflict,
    /// Head office published a record that the store had also changed. See [`catalog::ConflictRule`].
    RecordConflict,
    /// Receipts arrived for a business day that was already closed, so its Z report does not include them.
    LateReceipts,
    /// Two lanes that could not reach each other closed the same business day.
    ClosedTwice,
    /// Two lanes that could not reach each other invoiced the same receipt, or canceled the same invoice.
    InvoicedTwice,
    /// Goods on an invoice were returned or voided, and the buyer has no credit note yet.
    CreditNoteDue,
    /// A lane's system clock is wrong, so the lane uses the store's time instead.
    ClockWrong,
    /// A lane refused a release, or rolled it back.
    UpdateFailed,
    /// The store continues from a backup. Older balances need a manager's approval until this is settled.
    Restored,
}

/// A problem that needs a manager's attention, either because no rule could resolve it or because the
/// resolution should be reviewed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExceptionRecord {
    /// The exception number, starting at 1.
    pub number: u64,
    pub kind: ExceptionKind,
    pub subject: Subject,
    /// The entry whose application raised the exception, if any.
    pub cause: Option<(LaneId, Seq)>,
    /// The log index at which the problem was detected.
    pub index: u64,
    pub lane: Option<LaneId>,
    pub seq: Option<Seq>,
    /// A description of the problem and of what to do about it.
    pub message: Note,
    pub settled: Option<Settlement>,
}
