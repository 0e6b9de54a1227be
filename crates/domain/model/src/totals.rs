//! Totals for X and Z reports. The amounts come from postings, and this module adds the statistics.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::accumulate::{Accumulate, accumulate_fields};
use crate::{
    CartEvent, CashPlace, ClosingCount, DrawerEvent, DrawerKey, Event, Figures, Receipt, SaleEvent,
    SessionEvent, TenderKind, is_default,
};

/// A count and a total amount.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Sum {
    pub count: u64,
    pub amount: i64,
}

accumulate_fields! {
    Sum::merge: count, amount
}

impl Sum {
    pub fn add(&mut self, amount: i64) {
        self.merge(&Sum { count: 1, amount });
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
    #[serde(skip_serializing_if = "is_default")]
    pub dropped: i64,
    /// The counted local cash that went to the safe.
    #[serde(skip_serializing_if = "is_default")]
    pub removed: i64,
}

accumulate_fields! {
    DrawerCountTotals::merge: counts, expected, counted, dropped, removed
}

impl DrawerCountTotals {
    /// Returns the amount over (positive) or short (negative).
    pub fn over_short(&self) -> i64 {
        self.counted.saturating_sub(self.expected)
    }
}

/// Totals by key, which is usually a name.
pub type Sums<K = String> = BTreeMap<K, Sum>;

pub(crate) fn add_to(sums: &mut Sums, name: &str, amount: i64) {
    match sums.get_mut(name) {
        Some(sum) => sum.add(amount),
        None => sums.entry(name.to_owned()).or_default().add(amount),
    }
}

/// The totals for a lane, cashier or store over a period.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Tally {
    /// Receipts and their totals.
    pub receipts: Sum,
    pub sales: Figures,
    /// The amount tendered minus change, by tender kind. The amounts add up to `receipts` plus `prepaid`.
    pub tenders: Sums<TenderKind>,
    /// Net sales by department.
    pub departments: Sums,
    /// Tax amounts, keyed by tax name and rate.
    pub taxes: Sums,
    /// Taxable sales, with the same keys as `taxes`.
    pub taxable: Sums,
    /// Exempt sales, keyed like `taxes`. With `taxable`, they add up to net sales.
    #[serde(skip_serializing_if = "Sums::is_empty")]
    pub exempt: Sums,
    /// Tax amounts keyed by authority and rate. A tax that is not split is listed under its own name.
    #[serde(skip_serializing_if = "Sums::is_empty")]
    pub tax_parts: Sums,
    /// Tax bases, with the same keys as `tax_parts`.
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
    /// Payments that were collected earlier or elsewhere and handed back here, by tender kind. They are
    /// already deducted from `tenders`.
    #[serde(skip_serializing_if = "Sums::is_empty")]
    pub refunded_prepayments: Sums<TenderKind>,
    /// Bottle return lines and their refunds, as a positive amount.
    #[serde(skip_serializing_if = "is_default")]
    pub bottle_returns: Sum,
    pub floats: Sum,
    /// Cash that came into a drawer from the safe or the bank, apart from floats.
    #[serde(skip_serializing_if = "is_default")]
    pub loans: Sum,
    /// Cash that left a drawer for the safe or the bank, before it was counted.
    pub drops: Sum,
    pub paid_in: Sum,
    pub paid_out: Sum,
    /// Tips that were paid to the staff from a drawer.
    #[serde(skip_serializing_if = "is_default")]
    pub tips_paid: Sum,
    /// The cash that stayed in each lane's drawer at its last count, unless that drawer has been opened again.
    #[serde(skip_serializing_if = "is_default")]
    pub cash_stays: i64,
    /// The change in the amount owed to customers for sales that are not complete: the payments on sales that
    /// were suspended here, minus those on sales that were resumed here.
    #[serde(skip_serializing_if = "is_default")]
    pub prepaid: i64,
    /// The cash that corrections added to `tenders` after its drawer had been counted.
    #[serde(skip_serializing_if = "is_default")]
    pub cash_counted_earlier: i64,
    /// The value over (positive) or short (negative) in drawer counts and floats.
    pub over_short: Sum,
    /// Drawer count results.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub counts: BTreeMap<DrawerKey, DrawerCountTotals>,
    /// Tips charged to cards.
    #[serde(skip_serializing_if = "is_default")]
    pub tips: Sum,
    /// Surcharges that terminals added to card payments.
    #[serde(skip_serializing_if = "is_default")]
    pub surcharges: Sum,
    /// Cash that cardholders received from the drawer and that was charged to their cards.
    #[serde(skip_serializing_if = "is_default")]
    pub cash_back: Sum,
    /// Offline card payments that were written off because they could not be charged.
    #[serde(skip_serializing_if = "is_default")]
    pub unpaid_cards: Sum,
    #[serde(skip_serializing_if = "is_default")]
    pub returned_lines: u64,
    #[serde(skip_serializing_if = "is_default")]
    pub voided_receipts: u64,
    /// The net amount loaded onto gift cards.
    #[serde(skip_serializing_if = "is_default")]
    pub gift_cards: Sum,
    /// Payments on customer accounts.
    #[serde(skip_serializing_if = "is_default")]
    pub accounts_paid: Sum,
}

accumulate_fields! {
    Tally::merge: receipts, sales, tenders, departments, taxes, taxable, exempt, tax_parts,
    taxable_parts, promotions, hours, cashiers, voided_sales, voided_lines, price_overrides,
    tax_overrides, suspended, resumed, approvals, no_sales, drawer_openings, canceled_payments,
    refunded_prepayments, bottle_returns, floats, loans, drops, paid_in, paid_out, tips_paid, cash_stays, prepaid,
    cash_counted_earlier, over_short, counts, tips, surcharges, cash_back, unpaid_cards, returned_lines, voided_receipts, gift_cards,
    accounts_paid
}

impl Tally {
    /// Whether an event affects a tally.
    pub fn counts(event: &Event) -> bool {
        matches!(
            event,
            Event::Sale(SaleEvent::CartVoided { .. })
                | Event::Cart(
                    CartEvent::LineVoided { .. }
                        | CartEvent::PriceOverridden { .. }
                        | CartEvent::TaxOverridden { .. }
                )
                | Event::Session(SessionEvent::Approved { .. })
                | Event::Drawer(DrawerEvent::PrepaymentRefunded { .. })
        ) || event.opens_drawer()
            || event.posting_day().is_some()
    }

    /// Adds an event. Events that do not affect reports are ignored.
    pub fn add(&mut self, event: &Event) {
        // These belong in the books, but are not part of a register's takings.
        if matches!(
            event,
            Event::Drawer(
                DrawerEvent::BalancesOpened { .. }
                    | DrawerEvent::BalancesWrittenOff { .. }
                    | DrawerEvent::SafeAdjusted { .. }
            )
        ) {
            return;
        }
        let is_new = !matches!(event, Event::Sale(SaleEvent::Resumed { .. }));
        for posting in event.postings().iter().flat_map(|dated| &dated.postings) {
            self.add_posting(posting, is_new);
        }
        self.drawer_openings += u64::from(event.opens_drawer());
        match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => self.add_receipt(receipt),
            Event::Sale(SaleEvent::CartVoided { .. }) => self.voided_sales += 1,
            Event::Cart(CartEvent::LineVoided { .. }) => self.voided_lines += 1,
            Event::Cart(CartEvent::PriceOverridden { .. }) => self.price_overrides += 1,
            Event::Cart(CartEvent::TaxOverridden { .. }) => self.tax_overrides += 1,
            Event::Sale(SaleEvent::Surrendered { .. } | SaleEvent::Suspended { .. }) => {
                self.suspended += 1
            }
            Event::Sale(SaleEvent::Resumed { .. }) => self.resumed += 1,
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
            DrawerEvent::DrawerOpened { float, .. } => {
                self.floats.add(float.minor());
                self.cash_stays = 0;
            }
            DrawerEvent::CashMoved {
                from, to, amount, ..
            } => self.add_cash_movement(*from, *to, amount.minor()),
            DrawerEvent::TenderCorrected {
                correction,
                was_counted: true,
                ..
            } => {
                let minor = correction.cash_minor();
                self.cash_counted_earlier.accumulate(&minor);

                let cash = DrawerKey::Cash(correction.to.amount().currency());
                self.counts
                    .entry(cash)
                    .or_default()
                    .expected
                    .accumulate(&minor);
            }
            DrawerEvent::PrepaymentRefunded { tenders, .. } => {
                for (kind, amount) in tenders {
                    let sum = self.refunded_prepayments.entry(kind.clone()).or_default();
                    sum.add(amount.minor());
                }
            }
            DrawerEvent::TenderDropped { kind, amount, .. } => {
                let sum = self.counts.entry(kind.clone()).or_default();
                sum.dropped.accumulate(&amount.minor());
            }
            DrawerEvent::DrawerCounted {
                replaces, stays, ..
            } => {
                self.cash_stays = stays.minor();
                if let Some(count) = event.closing_count() {
                    self.add_drawer_count(&count, 1);
                }
                if let Some(replaced) = replaces {
                    self.add_drawer_count(replaced, -1);
                }
            }
            _ => {}
        }
    }

    fn add_cash_movement(&mut self, from: CashPlace, to: CashPlace, minor: i64) {
        use CashPlace::{Drawer, Tips};

        match (from, to) {
            (Drawer, Tips) => self.tips_paid.add(minor),
            (Tips, Drawer) => self.tips_paid.add(minor.saturating_neg()),
            (Drawer, _) if to.is_asset() => self.drops.add(minor),
            (Drawer, _) => self.paid_out.add(minor),
            (_, Drawer) if from.is_asset() => self.loans.add(minor),
            (_, Drawer) => self.paid_in.add(minor),
            _ => {}
        }
    }

    fn add_receipt(&mut self, receipt: &Receipt) {
        let totals = &receipt.totals;
        let total = totals.total.minor();
        self.receipts.add(0);
        self.sales.receipts = self.receipts.count;
        self.voided_receipts += u64::from(receipt.detail.voids.is_some());
        add_to(&mut self.hours, &receipt.priced_at.format_hour(), total);
        add_to(&mut self.cashiers, &receipt.cashier.0, total);
        for line in receipt.lines.iter().filter(|line| line.is_bottle_return()) {
            self.bottle_returns.add(line.refund_minor());
        }
        self.add_taxes(receipt);
        for promotion in &totals.promotions {
            add_to(&mut self.promotions, &promotion.promotion, 0);
        }
    }

    /// Adds a count if `sign` is 1, and takes its amounts back if it is -1.
    pub fn add_drawer_count(&mut self, count: &ClosingCount, sign: i64) {
        let mut add = |key: &DrawerKey, counted: i64, expected: i64, removed: i64| {
            let totals = self.counts.entry(key.clone()).or_default();
            totals.merge(&DrawerCountTotals {
                counts: u64::from(sign > 0),
                expected: expected.saturating_mul(sign),
                counted: counted.saturating_mul(sign),
                dropped: 0,
                removed: removed.saturating_mul(sign),
            });
        };

        let currency = count.counted.currency();
        add(
            &DrawerKey::Cash(currency),
            count.counted.minor(),
            count.expected.minor(),
            count.removed_minor(),
        );
        for (kind, pile) in &count.others {
            add(kind, pile.counted.minor(), pile.expected.minor(), 0);
        }
    }

    fn add_taxes(&mut self, receipt: &Receipt) {
        let rows = receipt.tax_rows();
        for row in &rows.rates {
            let label = row.label();
            if row.taxable != 0 || row.tax != 0 {
                add_to(&mut self.taxable, &label, row.taxable);
                add_to(&mut self.taxes, &label, row.tax);
            }
            if row.exempt != 0 {
                add_to(&mut self.exempt, &label, row.exempt);
            }
        }

        for row in &rows.authorities {
            let label = row.label();
            add_to(&mut self.taxable_parts, &label, row.taxable);
            add_to(&mut self.tax_parts, &label, row.tax);
        }
    }

    /// Returns the expected cash in the drawer: floats, loans, cash tenders and pay-ins, minus drops, payouts,
    /// paid tips and cash back.
    pub fn expected_cash_minor(&self) -> i64 {
        let taken = self.tenders.get(&TenderKind::Cash).copied();
        let added = [
            self.floats,
            self.loans,
            taken.unwrap_or_default(),
            self.paid_in,
        ]
        .map(|sum| sum.amount);
        let removed =
            [self.drops, self.paid_out, self.tips_paid, self.cash_back].map(|sum| sum.amount);
        let added = added.into_iter().fold(
            self.cash_counted_earlier.saturating_neg(),
            i64::saturating_add,
        );
        removed.into_iter().fold(added, i64::saturating_sub)
    }
}
