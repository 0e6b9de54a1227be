//! The filters that queries take, and the rows that they return.

use catalog::{CustomerId, EmployeeId, ItemId};
use ledger::Seq;
use model::{BusinessDay, LaneId, LocalTime, ReceiptId, SearchWord, StoreId};
use money::{Currency, Money, Rate, UnitCost};

/// The stores that a report covers. A lane's database is a chain with one store.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ReportScope {
    Chain,
    Region(String),
    Store(StoreId),
}

/// The stores and business days that a report covers. Both days are included.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReportFilter {
    pub scope: ReportScope,
    pub first: BusinessDay,
    pub last: BusinessDay,
    /// Limits totals to one currency. Otherwise, each currency has rows of its own.
    pub currency: Option<Currency>,
}

impl ReportFilter {
    pub fn new(scope: &ReportScope, first: BusinessDay, last: BusinessDay) -> ReportFilter {
        ReportFilter {
            scope: scope.clone(),
            first,
            last,
            currency: None,
        }
    }

    /// Covers every day.
    pub fn all_time(scope: &ReportScope) -> ReportFilter {
        let day = |text: &str| text.parse().expect("the date is valid");
        ReportFilter::new(scope, day("0001-01-01"), day("9998-12-31"))
    }

    #[must_use]
    pub fn in_currency(self, currency: Currency) -> ReportFilter {
        ReportFilter {
            currency: Some(currency),
            ..self
        }
    }
}

/// A part of a list. To learn whether more rows follow, ask for one extra.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RowRange {
    pub offset: usize,
    pub limit: usize,
}

impl RowRange {
    pub const ALL: RowRange = RowRange::first(i32::MAX as usize);

    pub const fn first(limit: usize) -> RowRange {
        RowRange { offset: 0, limit }
    }
}

/// The grouping of a sales report, which determines [`SalesRow::key`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SalesGroup {
    /// The key is empty.
    Total,
    /// The key is an ISO date.
    Day,
    /// The key is the ISO date of the Monday.
    Week,
    /// The key is the ISO date of the first day.
    Month,
    /// The key is the local hour, `00` to `23`.
    Hour,
    /// The key is the store's id.
    Store,
    Region,
    /// The key is the lane's number.
    Lane,
    Cashier,
    Department,
    Item,
}

/// The order of [`crate::item_sales`], highest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SalesRanking {
    Net,
    Quantity,
    Profit,
}

/// The [`model::Figures`] of one group, with its cost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SalesRow {
    pub key: String,
    /// The name of the store, cashier or item. For other groups, it equals the key.
    pub name: String,
    /// The number of receipts, including refunds and voids, as on a Z report.
    pub receipts: u64,
    /// The quantity sold less returns, in thousandths of a unit.
    pub milli: i64,
    /// Items sold, before discounts.
    pub gross: Money,
    pub discounts: Money,
    /// Returned items and voided receipts, as a positive amount.
    pub returns: Money,
    /// `gross - discounts - returns`. Like them, it excludes all tax.
    pub net: Money,
    /// The net sales per receipt.
    pub average: Money,
    /// Tips. They are zero for items and departments.
    pub tips: Money,
    /// Added and included tax.
    pub tax: Money,
    /// The amount paid, with deposits and gift cards. It is zero for items and departments.
    pub total: Money,
    /// The cost of the items whose cost is known.
    pub cost: Money,
    /// The part of `net` whose cost is known.
    pub costed_net: Money,
}

impl SalesRow {
    pub fn currency(&self) -> Currency {
        self.net.currency()
    }

    /// Returns the gross profit on the sales whose cost is known, or `None` if there are none.
    pub fn profit(&self) -> Option<Money> {
        let net = self.costed_net.minor();
        let cost = self.cost.minor();
        (net != 0 || cost != 0)
            .then(|| Money::from_minor(net.saturating_sub(cost), self.currency()))
    }

    /// Returns the margin on the sales whose cost is known, in tenths of a percent, rounded half up.
    pub fn margin_permille(&self) -> Option<i64> {
        let net = Some(i128::from(self.costed_net.minor())).filter(|net| *net > 0)?;
        let doubled = i128::from(self.profit()?.minor()) * 2000;
        (doubled + net).div_euclid(2 * net).try_into().ok()
    }

    /// Returns the net sales that the margin leaves out, because their cost is missing.
    pub fn uncosted_net(&self) -> Money {
        let minor = self.net.minor().saturating_sub(self.costed_net.minor());
        Money::from_minor(minor, self.currency())
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TenderReportRow {
    pub kind: model::TenderKind,
    pub count: u64,
    /// The amount tendered, less change and refunds.
    pub amount: Money,
    pub tips: Money,
    /// The amount with tips, surcharges and cash back, less what is pending or lost. The bank or the drawer has received it.
    pub received: Money,
    /// Card payments that were approved offline, and have no result yet.
    pub pending: Money,
    /// Card payments that were approved offline, and then not paid.
    pub lost: Money,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaxReportRow {
    /// The name of the tax or authority.
    pub name: String,
    pub rate: Rate,
    /// Taxable sales, or an authority's tax base. See [`model::TaxRows`].
    pub taxable: Money,
    pub exempt: Money,
    pub tax: Money,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PromotionReportRow {
    pub id: String,
    pub name: String,
    /// The number of receipts that redeemed the promotion.
    pub receipts: u64,
    pub times: u64,
    /// The discounts given, less those on returned items.
    pub discount: Money,
    /// The net sales of the discounted lines.
    pub net: Money,
}

/// The actions of one cashier, or of a whole store, that can hide a loss.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LossCounts {
    pub receipts: u64,
    pub voided_lines: u64,
    /// Sales that were voided before they were paid.
    pub voided_sales: u64,
    /// Receipts that were voided afterward, except for the automatic voids of duplicates.
    pub voided_receipts: u64,
    /// Receipts with returned items other than bottles.
    pub refunds: u64,
    /// Price and tax overrides, and manual discounts.
    pub overrides: u64,
    pub no_sales: u64,
}

impl LossCounts {
    pub fn voids(&self) -> u64 {
        self.voided_lines + self.voided_sales + self.voided_receipts
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CashierLossRow {
    pub store: StoreId,
    pub cashier: EmployeeId,
    pub name: String,
    pub counts: LossCounts,
    /// The sum over all of the store's cashiers.
    pub store_counts: LossCounts,
    /// The value of the refunds and voided receipts, or `None` if the cashier has no receipts.
    pub refunded: Option<Money>,
    /// The sum of [`model::Receipt::unverified_minor`], or `None` if the cashier has no receipts.
    pub unverified: Option<Money>,
    /// The manual discounts and lowered prices without tax, or `None` if the cashier has no receipts.
    pub discounted: Option<Money>,
}

/// The journal entry that a row comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowSource {
    pub store: StoreId,
    pub lane: LaneId,
    pub seq: Seq,
    /// The lane's number, or 0 if no entry has given it yet.
    pub lane_number: u32,
    pub day: BusinessDay,
    /// The offset is the last one that the lane journaled, or 0.
    pub at: LocalTime,
    /// The employee's number, or another author such as head office.
    pub by: String,
    /// The employee's name if they ever signed in, and otherwise the same as `by`.
    pub by_name: String,
}

/// One count of the cash in a drawer. The source names the employee that the drawer was assigned to, if any.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CashCountRow {
    pub source: RowSource,
    pub kind: CashCountKind,
    pub expected: Money,
    pub counted: Money,
    /// Positive if the drawer was over. It includes the value of checks, vouchers and foreign cash.
    pub over_short: Money,
    /// The counted cash that went to the safe.
    pub removed: Money,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CashCountKind {
    /// A float that differed from the cash that had stayed in the drawer.
    Opening,
    Count,
    /// A count that a recount replaced. It stays on record, without a difference or a deposit.
    Replaced,
}

/// The close of a store's business day, with the totals that the closing lane knew.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DayCloseRow {
    pub source: RowSource,
    pub receipts: u64,
    pub total_minor: i64,
    pub over_short_minor: i64,
    /// The numbers of the lanes that were unreachable or still open.
    pub unclosed_lanes: Vec<u32>,
}

/// The conditions of a receipt search. All of them must hold.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReceiptCriteria {
    /// A whole number, such as `1-000042`.
    pub number: Option<String>,
    pub words: Vec<SearchWord>,
    pub item: Option<ItemId>,
    pub cashier: Option<EmployeeId>,
    /// The receipt has one of these customers, unless there are none.
    pub customers: Vec<CustomerId>,
    pub lane: Option<u32>,
    pub hour: Option<u8>,
    pub department: Option<String>,
    pub tender: Option<String>,
    pub promotion: Option<String>,
    /// The receipt has one of these classes, unless there are none.
    pub classes: Vec<ReceiptClass>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReceiptClass {
    Sale,
    /// A receipt with returned items other than bottles.
    Refund,
    /// A receipt that voids another one.
    Void,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReceiptHit {
    /// The entry that holds the whole receipt. Its author is the cashier.
    pub source: RowSource,
    pub number: ReceiptId,
    pub class: ReceiptClass,
    pub customer: Option<CustomerId>,
    pub lines: u32,
    pub total: Money,
    /// The kinds of tender.
    pub tenders: Vec<model::TenderKind>,
    pub voided_by: Option<ReceiptId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MovementCause {
    Sale,
    Return,
    Delivery,
    Adjustment,
    Count,
    /// A quantity or cost that was imported or edited.
    Import,
    TransferIn,
    TransferOut,
    SupplierReturn,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StockMovementRow {
    pub source: RowSource,
    pub item: ItemId,
    pub cause: MovementCause,
    /// The change in thousandths of a unit. For a count, it is the variance.
    pub milli: i64,
    /// The quantity after this movement, with all movements in timestamp order. It is 0 until the item is tracked.
    pub on_hand_milli: i64,
    /// The cost that came with a delivery, transfer or import.
    pub unit_cost: Option<UnitCost>,
    /// The item's last cost before a delivery.
    pub previous_cost: Option<UnitCost>,
    /// The value of `milli` at cost, if the cost is known.
    pub value: Option<Money>,
    /// The number of the receipt, delivery note or transfer, or the reason for an adjustment.
    pub reference: String,
    /// The name by which a delivery, an adjustment or a return to a supplier is corrected.
    pub document: Option<String>,
}

/// The conditions of a search in the audit trail.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TrailCriteria {
    pub by: Option<String>,
    /// The first words of [`TrailRow::what`], such as `item 4011`, `employee` or `setting`.
    pub subject: Option<String>,
    /// A part of the subject or of either value, ignoring the case of ASCII letters.
    pub text: Option<String>,
}

/// The subject of the audit trail's rows about the safe being over or short. A later row can correct an earlier one, so
/// only the sum of a day's rows is meaningful.
pub const SAFE_DIFFERENCE: &str = "cash difference in safe";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrailRow {
    pub source: RowSource,
    /// See [`ledger::AuditedChange::what`]. Register events are `approved <command>`, `declined <command>`,
    /// `no-sale`, `wrong-pin`, `pin-recovered`, `cash drop|pay-in|pay-out`, `cash from <place> to <place>`,
    /// `cash counted in safe`, [`SAFE_DIFFERENCE`], `customers viewed`,
    /// `access reviewed` and `customer <id> saved|merged|erased`.
    pub what: String,
    pub before: Option<String>,
    pub after: Option<String>,
    /// Whether the store refused the action or did not confirm it.
    pub is_unconfirmed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum OutageSubject {
    /// Head office was unreachable, which usually means that the internet was down.
    HeadOffice,
    /// The lane with this number was cut off from the store, or had crashed.
    Lane(u32),
    /// The lane with this number could not sell, because it could not write to its disk.
    Stopped(u32),
}

/// An outage. Overlapping reports from several lanes are merged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutageReportRow {
    pub store: StoreId,
    pub subject: OutageSubject,
    pub from_ms: u64,
    /// `None` if no lane has reported the end.
    pub until_ms: Option<u64>,
    /// The number of receipts that the whole store issued meanwhile.
    pub receipts: u64,
    /// The total of those receipts, or `None` if there are none or their currencies differ.
    pub total: Option<Money>,
}

/// The part of a journal that the reports include.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReportCursor {
    pub head: ledger::Head,
    /// The timestamp of the last entry, in Unix milliseconds.
    pub at_ms: u64,
}
