//! Totals for X and Z reports.

use std::collections::BTreeMap;

use money::{Currency, Money};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::terms::is_default;
use crate::{
    Breakdown, CartEvent, CashMovement, DrawerEvent, Event, Receipt, SaleEvent, SessionEvent,
    TaxPartTotal, Tender,
};

/// The result of counting one kind of money in a drawer: cash in one currency, checks, or vouchers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DrawerCount {
    /// Each denomination and its count, highest denomination first.
    pub pieces: Vec<(Money, u32)>,
    pub counted: Money,
    pub expected: Money,
}

impl DrawerCount {
    pub fn new(currency: Currency, expected_minor: i64) -> DrawerCount {
        DrawerCount {
            pieces: Vec::new(),
            counted: Money::zero(currency),
            expected: Money::from_minor(expected_minor, currency),
        }
    }
}

/// A count and a total amount.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Sum {
    pub count: u64,
    pub amount: i64,
}

impl Sum {
    pub fn add(&mut self, amount: i64) {
        self.count = self.count.saturating_add(1);
        self.amount = self.amount.saturating_add(amount);
    }

    pub(crate) fn merge(&mut self, other: &Sum) {
        self.count = self.count.saturating_add(other.count);
        self.amount = self.amount.saturating_add(other.amount);
    }
}

/// Totals over all drawer counts for one kind of money: cash in one currency, checks, or vouchers. Amounts
/// are in minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct DrawerCountTotals {
    /// The number of drawer counts in which this kind of money was found or expected.
    pub counts: u64,
    pub expected: i64,
    pub counted: i64,
    /// The amount moved to the safe before counting. Local cash is tracked in [`Tally::drops`] instead.
    #[serde(skip_serializing_if = "is_zero")]
    pub dropped: i64,
}

impl DrawerCountTotals {
    /// Returns the amount over (positive) or short (negative).
    pub fn over_short(&self) -> i64 {
        self.counted.saturating_sub(self.expected)
    }

    fn merge(&mut self, other: &DrawerCountTotals) {
        self.counts = self.counts.saturating_add(other.counts);
        self.expected = self.expected.saturating_add(other.expected);
        self.counted = self.counted.saturating_add(other.counted);
        self.dropped = self.dropped.saturating_add(other.dropped);
    }
}

/// Totals keyed by name.
pub type Sums = BTreeMap<String, Sum>;

pub(crate) fn add_to(sums: &mut Sums, name: &str, amount: i64) {
    match sums.get_mut(name) {
        Some(sum) => sum.add(amount),
        None => sums.entry(name.to_owned()).or_default().add(amount),
    }
}

pub(crate) fn merge_all(sums: &mut Sums, more: &Sums) {
    for (name, sum) in more {
        sums.entry(name.clone()).or_default().merge(sum);
    }
}

/// The totals for a lane, cashier or store over a period.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Tally {
    /// Receipts and their totals.
    pub receipts: Sum,
    /// Sales before discounts.
    pub gross: Sum,
    /// Discounts from promotions, as a positive amount.
    pub discount: Sum,
    pub deposits: Sum,
    pub tax_added: i64,
    pub tax_included: i64,
    /// The amount tendered minus change, by tender kind.
    pub tenders: Sums,
    /// Sales after discounts, by department.
    pub departments: Sums,
    /// Tax amounts, keyed by tax name and rate.
    pub taxes: Sums,
    /// Taxable amounts, with the same keys as `taxes`.
    pub taxable: Sums,
    /// Tax amounts keyed by authority and rate, for taxes that are split among several authorities.
    #[serde(skip_serializing_if = "Sums::is_empty")]
    pub tax_parts: Sums,
    /// Taxable amounts, with the same keys as `tax_parts`.
    #[serde(skip_serializing_if = "Sums::is_empty")]
    pub taxable_parts: Sums,
    pub promotions: Sums,
    /// Receipts by the hour in which they were priced, `00` to `23`.
    pub hours: Sums,
    /// Receipts by employee number.
    pub cashiers: Sums,
    pub voided_sales: u64,
    pub voided_lines: u64,
    pub price_overrides: u64,
    pub tax_overrides: u64,
    pub suspended: u64,
    pub resumed: u64,
    pub approvals: u64,
    pub no_sales: u64,
    /// How often the drawer was opened, for any reason.
    pub drawer_openings: u64,
    /// How often a tender was voided, or all of a sale's tenders were canceled.
    pub canceled_payments: u64,
    /// Payments that were collected earlier or elsewhere and handed back here, by tender kind.
    #[serde(skip_serializing_if = "Sums::is_empty")]
    pub refunded_prepayments: Sums,
    /// Bottle return lines and their refunds, as a positive amount.
    #[serde(skip_serializing_if = "is_default")]
    pub bottle_returns: Sum,
    pub floats: Sum,
    pub drops: Sum,
    pub paid_in: Sum,
    pub paid_out: Sum,
    /// Cash paid toward sales that were suspended here, minus cash already paid toward sales that were
    /// resumed here and not refunded.
    ///
    /// A receipt attributes all of its cash to the lane that completes the sale, even if another lane took
    /// some of it. This value corrects the expected drawer contents accordingly.
    #[serde(skip_serializing_if = "is_zero")]
    pub suspended_cash: i64,
    /// The amount over (positive) or short (negative) in drawer counts.
    pub over_short: Sum,
    /// Drawer count results. Each key is a currency code or one of the strings `check` and `voucher`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub counts: BTreeMap<String, DrawerCountTotals>,
    /// Tips charged to cards.
    #[serde(skip_serializing_if = "is_default")]
    pub tips: Sum,
    /// Surcharges that terminals added to card payments.
    #[serde(skip_serializing_if = "is_default")]
    pub surcharges: Sum,
    /// How much of the totals above comes from returns, voids and other transactions that are not sales.
    #[serde(skip_serializing_if = "is_default")]
    pub breakdown: Breakdown,
}

impl Tally {
    /// Whether an event affects a tally.
    pub fn counts(event: &Event) -> bool {
        matches!(
            event,
            Event::Sale(SaleEvent::Completed { .. })
                | Event::Sale(SaleEvent::CartVoided { .. })
                | Event::Cart(CartEvent::LineVoided { .. })
                | Event::Cart(CartEvent::PriceOverridden { .. })
                | Event::Cart(CartEvent::TaxOverridden { .. })
                | Event::Sale(SaleEvent::Suspended { .. })
                | Event::Sale(SaleEvent::Surrendered { .. })
                | Event::Sale(SaleEvent::Resumed { .. })
                | Event::Session(SessionEvent::Approved { .. })
                | Event::Drawer(DrawerEvent::PrepaymentRefunded { .. })
                | Event::Drawer(DrawerEvent::TenderDropped { .. })
                | Event::Drawer(DrawerEvent::DrawerCounted { .. })
        ) || event.opens_drawer()
    }

    /// Adds an event. Events that do not affect reports are ignored.
    pub fn add(&mut self, event: &Event) {
        self.drawer_openings += u64::from(event.opens_drawer());
        match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => self.add_receipt(receipt),
            Event::Sale(SaleEvent::CartVoided { .. }) => self.voided_sales += 1,
            Event::Cart(CartEvent::LineVoided { .. }) => self.voided_lines += 1,
            Event::Cart(CartEvent::PriceOverridden { .. }) => self.price_overrides += 1,
            Event::Cart(CartEvent::TaxOverridden { .. }) => self.tax_overrides += 1,
            Event::Sale(SaleEvent::Surrendered { .. })
            | Event::Sale(SaleEvent::Suspended { .. }) => {
                self.suspended += 1;
                self.suspended_cash = self
                    .suspended_cash
                    .saturating_add(drawer_cash_change(event));
            }
            Event::Sale(SaleEvent::Resumed { .. }) => {
                self.resumed += 1;
                self.suspended_cash = self
                    .suspended_cash
                    .saturating_add(drawer_cash_change(event));
            }
            Event::Session(SessionEvent::Approved { .. }) => self.approvals += 1,
            Event::Cart(CartEvent::TenderVoided { .. } | CartEvent::TendersCanceled { .. }) => {
                self.canceled_payments += 1
            }
            Event::Drawer(event) => self.add_drawer_event(event),
            _ => {}
        }
    }

    fn add_drawer_event(&mut self, event: &DrawerEvent) {
        match event {
            DrawerEvent::NoSale { .. } => self.no_sales += 1,
            DrawerEvent::DrawerOpened { float, .. } => self.floats.add(float.minor()),
            DrawerEvent::PrepaymentRefunded { tenders, .. } => {
                for (kind, amount) in tenders {
                    add_to(&mut self.refunded_prepayments, kind, amount.minor());
                    // Resuming the sale deducted this cash. It moves to the row for refunds.
                    if kind == "cash" {
                        self.suspended_cash = self.suspended_cash.saturating_add(amount.minor());
                    }
                }
            }
            DrawerEvent::CashMoved {
                movement, amount, ..
            } => match movement {
                CashMovement::Drop => self.drops.add(amount.minor()),
                CashMovement::PayIn => self.paid_in.add(amount.minor()),
                CashMovement::PayOut if failpoints::is("pay-out-counted-as-pay-in") => {
                    self.paid_in.add(amount.minor());
                }
                CashMovement::PayOut => self.paid_out.add(amount.minor()),
            },
            DrawerEvent::TenderDropped { kind, amount, .. } => {
                let sum = self.counts.entry(kind.clone()).or_default();
                sum.dropped = sum.dropped.saturating_add(amount.minor());
            }
            DrawerEvent::DrawerCounted {
                counted,
                expected,
                others,
                ..
            } => {
                let over = counted.minor().saturating_sub(expected.minor());
                self.over_short.add(over);
                self.add_drawer_count(expected.currency().code(), *counted, *expected);
                for (kind, pile) in others {
                    self.add_drawer_count(kind, pile.counted, pile.expected);
                }
            }
            _ => {}
        }
    }

    fn add_receipt(&mut self, receipt: &Receipt) {
        let totals = &receipt.totals;
        let total = totals.total.minor();
        self.receipts.add(total);
        self.breakdown.add(receipt);
        if receipt.voids_duplicate() {
            // Cash paid before the takeover stays in its original drawer.
            self.suspended_cash = self
                .suspended_cash
                .saturating_sub(cash_total_minor(&receipt.tenders));
        }
        add_to(&mut self.hours, &receipt.priced_at.format_hour(), total);
        add_to(&mut self.cashiers, &receipt.cashier.0, total);
        self.gross.add(totals.gross.minor());
        self.discount.add(totals.discount.minor());
        self.deposits.add(totals.deposits.minor());
        self.tax_added = self.tax_added.saturating_add(totals.tax_added.minor());
        self.tax_included = self
            .tax_included
            .saturating_add(totals.tax_included.minor());
        for (kind, amount) in net_tender_amounts(receipt) {
            add_to(&mut self.tenders, kind, amount);
        }
        for tender in &receipt.tenders {
            if let Tender::Card { amount, card } = tender
                && let Some(tip) = card.tip()
            {
                let tip = if amount.is_negative() { -tip } else { tip };
                self.tips.add(tip.minor());
            }
            if let Some(surcharge) = tender.surcharge() {
                self.surcharges.add(surcharge.minor());
            }
        }
        for line in &receipt.lines {
            let cost = totals.lines.iter().find(|total| total.line == line.number);
            let net = cost.map_or(0, |cost| cost.net().minor());
            add_to(&mut self.departments, &line.department.0, net);
            if line.is_bottle_return() {
                self.bottle_returns.add(line.refund_minor());
            }
        }
        for tax in &totals.taxes {
            let exempt = if tax.exempt { " exempt" } else { "" };
            let name = format!("{} {}{exempt}", tax.name, tax.rate);
            for part in &tax.parts {
                self.add_tax_part(part);
            }
            add_to(&mut self.taxable, &name, tax.taxable.minor());
            add_to(&mut self.taxes, &name, tax.amount.minor());
        }
        for promotion in &totals.promotions {
            let amount = promotion.amount.minor();
            add_to(&mut self.promotions, &promotion.promotion, amount);
        }
    }

    fn add_drawer_count(&mut self, of: &str, counted: Money, expected: Money) {
        self.counts
            .entry(of.to_owned())
            .or_default()
            .merge(&DrawerCountTotals {
                counts: 1,
                expected: expected.minor(),
                counted: counted.minor(),
                dropped: 0,
            });
    }

    fn add_tax_part(&mut self, part: &TaxPartTotal) {
        let name = format!("{} {}", part.name, part.rate);
        add_to(&mut self.taxable_parts, &name, part.taxable.minor());
        add_to(&mut self.tax_parts, &name, part.amount.minor());
    }

    pub fn merge(&mut self, other: &Tally) {
        let pairs = [
            (&mut self.receipts, &other.receipts),
            (&mut self.gross, &other.gross),
            (&mut self.discount, &other.discount),
            (&mut self.deposits, &other.deposits),
            (&mut self.floats, &other.floats),
            (&mut self.drops, &other.drops),
            (&mut self.paid_in, &other.paid_in),
            (&mut self.paid_out, &other.paid_out),
            (&mut self.over_short, &other.over_short),
            (&mut self.tips, &other.tips),
            (&mut self.bottle_returns, &other.bottle_returns),
            (&mut self.surcharges, &other.surcharges),
        ];
        for (sum, more) in pairs {
            sum.merge(more);
        }
        let named = [
            (&mut self.tenders, &other.tenders),
            (&mut self.departments, &other.departments),
            (&mut self.taxes, &other.taxes),
            (&mut self.taxable, &other.taxable),
            (&mut self.tax_parts, &other.tax_parts),
            (&mut self.taxable_parts, &other.taxable_parts),
            (&mut self.promotions, &other.promotions),
            (&mut self.hours, &other.hours),
            (&mut self.cashiers, &other.cashiers),
            (&mut self.refunded_prepayments, &other.refunded_prepayments),
        ];
        for (sums, more) in named {
            merge_all(sums, more);
        }
        self.breakdown.merge(&other.breakdown);
        for (of, sum) in &other.counts {
            self.counts.entry(of.clone()).or_default().merge(sum);
        }
        let counts = [
            (&mut self.voided_sales, other.voided_sales),
            (&mut self.voided_lines, other.voided_lines),
            (&mut self.price_overrides, other.price_overrides),
            (&mut self.tax_overrides, other.tax_overrides),
            (&mut self.suspended, other.suspended),
            (&mut self.resumed, other.resumed),
            (&mut self.approvals, other.approvals),
            (&mut self.no_sales, other.no_sales),
            (&mut self.drawer_openings, other.drawer_openings),
            (&mut self.canceled_payments, other.canceled_payments),
        ];
        for (count, more) in counts {
            *count = count.saturating_add(more);
        }
        self.tax_added = self.tax_added.saturating_add(other.tax_added);
        self.tax_included = self.tax_included.saturating_add(other.tax_included);
        self.suspended_cash = self.suspended_cash.saturating_add(other.suspended_cash);
    }

    /// Returns the expected cash in the drawer: floats, cash tenders, pay-ins and cash paid on suspended
    /// sales, minus drops, payouts and refunded prepayments.
    pub fn expected_cash_minor(&self) -> i64 {
        let cash = |sums: &Sums| sums.get("cash").map_or(0, |sum| sum.amount);
        let taken = cash(&self.tenders).saturating_sub(cash(&self.refunded_prepayments));
        [
            self.floats.amount,
            taken,
            self.paid_in.amount,
            self.suspended_cash,
        ]
        .into_iter()
        .chain([self.drops.amount, self.paid_out.amount].map(|out| -out))
        .fold(0, i64::saturating_add)
    }
}

/// Returns the change that an event makes to the cash in an open drawer, in minor units.
pub fn drawer_cash_change(event: &Event) -> i64 {
    match event {
        Event::Sale(SaleEvent::Completed { receipt, .. }) if receipt.voids_duplicate() => 0,
        Event::Sale(SaleEvent::Completed { receipt, .. }) => net_tender_amounts(receipt)
            .into_iter()
            .filter(|(kind, _)| *kind == "cash")
            .fold(0, |sum, (_, amount)| sum.saturating_add(amount)),
        Event::Drawer(DrawerEvent::CashMoved {
            movement, amount, ..
        }) => match movement {
            CashMovement::PayIn => amount.minor(),
            CashMovement::Drop | CashMovement::PayOut => -amount.minor(),
        },
        // Payments made so far stay in this drawer, no matter which lane completes the sale.
        Event::Sale(SaleEvent::Suspended { .. }) if failpoints::is("suspended-cash-forgotten") => 0,
        Event::Sale(SaleEvent::Surrendered { open, .. })
        | Event::Sale(SaleEvent::Suspended { open, .. }) => cash_total_minor(&open.tenders),
        Event::Sale(SaleEvent::Resumed { open, .. }) => -cash_total_minor(&open.tenders),
        _ => 0,
    }
}

fn cash_total_minor(tenders: &[Tender]) -> i64 {
    let cash = tenders.iter().filter(|tender| tender.kind() == "cash");
    cash.fold(0, |sum, tender| sum.saturating_add(tender.amount().minor()))
}

fn is_zero(amount: &i64) -> bool {
    *amount == 0
}

/// Returns the net amount of each tender on a receipt. Change is always deducted from cash.
fn net_tender_amounts(receipt: &Receipt) -> Vec<(&str, i64)> {
    let mut net: Vec<(&str, i64)> = receipt
        .tenders
        .iter()
        .map(|tender| (tender.kind(), tender.amount().minor()))
        .collect();
    let change: Money = receipt.change;
    if change.is_zero() {
        return net;
    }
    match net.iter_mut().rev().find(|(kind, _)| *kind == "cash") {
        Some((_, amount)) => *amount = amount.saturating_sub(change.minor()),
        None => net.push(("cash", -change.minor())),
    }
    net
}
