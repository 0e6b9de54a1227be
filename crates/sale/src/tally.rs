//! The sums of X and Z reports. They are the same however the events are divided.
//!
//! A tally is a fold of events. The tallies of parts add up to that of the whole, so the reports of cashiers,
//! lanes and hours use the same numbers. All amounts are in minor units of the store's currency. Sums saturate
//! instead of overflowing: only forged events get there, and they must not stop a lane.

use std::collections::BTreeMap;

use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::terms::is_plain;
use crate::{Breakdown, CashMovement, Event, PartTotal, Receipt, Tender};

/// How often, and how much.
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

/// The results of drawer counts for one kind of money, in minor units of its currency.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct CountSum {
    /// How often it was counted, or should have been there.
    pub counts: u64,
    pub expected: i64,
    pub counted: i64,
    /// What went to the safe before; the store's own cash is in `drops`.
    #[serde(skip_serializing_if = "is_zero")]
    pub dropped: i64,
}

impl CountSum {
    /// What was over (positive) or short (negative).
    pub fn over_short(&self) -> i64 {
        self.counted.saturating_sub(self.expected)
    }

    fn merge(&mut self, other: &CountSum) {
        self.counts = self.counts.saturating_add(other.counts);
        self.expected = self.expected.saturating_add(other.expected);
        self.counted = self.counted.saturating_add(other.counted);
        self.dropped = self.dropped.saturating_add(other.dropped);
    }
}

/// Sums by name, in the order of their names.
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

/// The sums of a lane, a cashier or a store over a time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Tally {
    /// Receipts and their totals.
    pub receipts: Sum,
    /// Lines before discounts.
    pub gross: Sum,
    /// Discounts by promotions, positive.
    pub discount: Sum,
    pub deposits: Sum,
    pub tax_added: i64,
    pub tax_included: i64,
    /// The amount kept of each kind of tender: tendered minus change.
    pub tenders: Sums,
    /// Sales after discounts, by department.
    pub departments: Sums,
    /// Tax by its name and rate.
    pub taxes: Sums,
    /// Taxable amounts, by the same names.
    pub taxable: Sums,
    /// Tax by authority and rate, if there are several.
    #[serde(skip_serializing_if = "Sums::is_empty")]
    pub tax_parts: Sums,
    /// Taxable amounts by authority, by the same names.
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
    pub floats: Sum,
    pub drops: Sum,
    pub paid_in: Sum,
    pub paid_out: Sum,
    /// Cash paid on sales that were suspended here, minus cash paid before on sales that were resumed here. A
    /// receipt counts all of its cash where it is printed, but some of it may be in another drawer.
    #[serde(skip_serializing_if = "is_zero")]
    pub set_aside: i64,
    /// Over (positive) or short (negative), according to counts.
    pub over_short: Sum,
    /// The results of counts for everything in drawers: by the code of a currency, `cheque` and `voucher`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub counts: BTreeMap<String, CountSum>,
    /// Tips charged to cards.
    #[serde(skip_serializing_if = "is_plain")]
    pub tips: Sum,
    /// Surcharges that terminals added to card payments.
    #[serde(skip_serializing_if = "is_plain")]
    pub surcharges: Sum,
    /// The parts of the sums above that are not sales, or were returned.
    #[serde(skip_serializing_if = "is_plain")]
    pub breakdown: Breakdown,
}

impl Tally {
    /// Whether an event changes a tally at all.
    pub fn counts(event: &Event) -> bool {
        matches!(
            event,
            Event::Completed { .. }
                | Event::CartVoided { .. }
                | Event::LineVoided { .. }
                | Event::PriceOverridden { .. }
                | Event::TaxOverridden { .. }
                | Event::Suspended { .. }
                | Event::Surrendered { .. }
                | Event::Resumed { .. }
                | Event::Approved { .. }
                | Event::NoSale { .. }
                | Event::DrawerOpened { .. }
                | Event::CashMoved { .. }
                | Event::TenderDropped { .. }
                | Event::DrawerCounted { .. }
        )
    }

    /// Adds an event. Events that matter to no report change nothing.
    pub fn add(&mut self, event: &Event) {
        match event {
            Event::Completed { receipt, .. } => self.add_receipt(receipt),
            Event::CartVoided { .. } => self.voided_sales += 1,
            Event::LineVoided { .. } => self.voided_lines += 1,
            Event::PriceOverridden { .. } => self.price_overrides += 1,
            Event::TaxOverridden { .. } => self.tax_overrides += 1,
            Event::Surrendered { .. } | Event::Suspended { .. } => {
                self.suspended += 1;
                self.set_aside = self.set_aside.saturating_add(cash_effect(event));
            }
            Event::Resumed { .. } => {
                self.resumed += 1;
                self.set_aside = self.set_aside.saturating_add(cash_effect(event));
            }
            Event::Approved { .. } => self.approvals += 1,
            Event::NoSale { .. } => self.no_sales += 1,
            Event::DrawerOpened { float, .. } => self.floats.add(float.minor()),
            Event::CashMoved {
                movement, amount, ..
            } => match movement {
                CashMovement::Drop => self.drops.add(amount.minor()),
                CashMovement::PayIn => self.paid_in.add(amount.minor()),
                CashMovement::PayOut if planted::is("pay-out-counted-as-pay-in") => {
                    self.paid_in.add(amount.minor());
                }
                CashMovement::PayOut => self.paid_out.add(amount.minor()),
            },
            Event::TenderDropped { of, amount, .. } => {
                let sum = self.counts.entry(of.clone()).or_default();
                sum.dropped = sum.dropped.saturating_add(amount.minor());
            }
            Event::DrawerCounted {
                counted,
                expected,
                others,
                ..
            } => {
                let over = counted.minor().saturating_sub(expected.minor());
                self.over_short.add(over);
                self.count(expected.currency().code(), *counted, *expected);
                for (of, pile) in others {
                    self.count(of, pile.counted, pile.expected);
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
            // Cash that was paid before the take-over stays where it is.
            self.set_aside = self.set_aside.saturating_sub(cash_of(&receipt.tenders));
        }
        add_to(&mut self.hours, &receipt.priced_at.hour(), total);
        add_to(&mut self.cashiers, &receipt.cashier.0, total);
        self.gross.add(totals.gross.minor());
        self.discount.add(totals.discount.minor());
        self.deposits.add(totals.deposits.minor());
        self.tax_added = self.tax_added.saturating_add(totals.tax_added.minor());
        self.tax_included = self
            .tax_included
            .saturating_add(totals.tax_included.minor());
        for (kind, amount) in tendered(receipt) {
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
        }
        for tax in &totals.taxes {
            let exempt = if tax.exempt { " exempt" } else { "" };
            let name = format!("{} {}{exempt}", tax.name, tax.rate);
            for part in &tax.parts {
                self.add_part(part);
            }
            add_to(&mut self.taxable, &name, tax.taxable.minor());
            add_to(&mut self.taxes, &name, tax.amount.minor());
        }
        for promotion in &totals.promotions {
            let amount = promotion.amount.minor();
            add_to(&mut self.promotions, &promotion.promotion, amount);
        }
    }

    fn count(&mut self, of: &str, counted: Money, expected: Money) {
        self.counts
            .entry(of.to_owned())
            .or_default()
            .merge(&CountSum {
                counts: 1,
                expected: expected.minor(),
                counted: counted.minor(),
                dropped: 0,
            });
    }

    fn add_part(&mut self, part: &PartTotal) {
        let name = format!("{} {}", part.name, part.rate);
        add_to(&mut self.taxable_parts, &name, part.taxable.minor());
        add_to(&mut self.tax_parts, &name, part.amount.minor());
    }

    /// Adds another tally.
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
        ];
        for (count, more) in counts {
            *count = count.saturating_add(more);
        }
        self.tax_added = self.tax_added.saturating_add(other.tax_added);
        self.tax_included = self.tax_included.saturating_add(other.tax_included);
        self.set_aside = self.set_aside.saturating_add(other.set_aside);
    }

    /// What the drawer should contain: floats, cash taken and paid in, and cash paid on suspended sales, minus
    /// drops and payouts.
    pub fn cash(&self) -> i64 {
        let taken = self.tenders.get("cash").map_or(0, |sum| sum.amount);
        [
            self.floats.amount,
            taken,
            self.paid_in.amount,
            self.set_aside,
        ]
        .into_iter()
        .chain([self.drops.amount, self.paid_out.amount].map(|out| -out))
        .fold(0, i64::saturating_add)
    }
}

/// The change that an event makes to the cash in an open drawer, in minor units.
pub(crate) fn cash_effect(event: &Event) -> i64 {
    match event {
        Event::Completed { receipt, .. } if receipt.voids_duplicate() => 0,
        Event::Completed { receipt, .. } => tendered(receipt)
            .into_iter()
            .filter(|(kind, _)| *kind == "cash")
            .fold(0, |sum, (_, amount)| sum.saturating_add(amount)),
        Event::CashMoved {
            movement, amount, ..
        } => match movement {
            CashMovement::PayIn => amount.minor(),
            CashMovement::Drop | CashMovement::PayOut => -amount.minor(),
        },
        // What was paid so far stays in this drawer, whichever lane completes the sale.
        Event::Suspended { .. } if planted::is("cash-put-aside-forgotten") => 0,
        Event::Surrendered { open, .. } | Event::Suspended { open, .. } => cash_of(&open.tenders),
        Event::Resumed { open, .. } => -cash_of(&open.tenders),
        _ => 0,
    }
}

fn cash_of(tenders: &[Tender]) -> i64 {
    let cash = tenders.iter().filter(|tender| tender.kind() == "cash");
    cash.fold(0, |sum, tender| sum.saturating_add(tender.amount().minor()))
}

fn is_zero(amount: &i64) -> bool {
    *amount == 0
}

/// The amount kept of each tender of a receipt. Change is always cash.
fn tendered(receipt: &Receipt) -> Vec<(&'static str, i64)> {
    let mut kept: Vec<(&'static str, i64)> = receipt
        .tenders
        .iter()
        .map(|tender| (tender.kind(), tender.amount().minor()))
        .collect();
    let change: Money = receipt.change;
    if change.is_zero() {
        return kept;
    }
    match kept.iter_mut().rev().find(|(kind, _)| *kind == "cash") {
        Some((_, amount)) => *amount = amount.saturating_sub(change.minor()),
        None => kept.push(("cash", -change.minor())),
    }
    kept
}
