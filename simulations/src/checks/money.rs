//! Checks that money is conserved. The net amount that customers paid, after refunds and change, must match
//! the receipts, the daily totals, the reports and the cash in the drawers.
//!
//! The amounts for each lane and business day are summed here from the journals alone, independently of the
//! code under test. They are then compared with each lane's totals and reports and with head office's totals.
//! Some events, such as cash drops and drawer counts, have no business day. They are summed over all of a
//! lane's days before being compared.

use std::collections::BTreeMap;
use std::mem;

use ledger::{DayFigures, Entry, LaneId};
use model::{
    BusinessDay, Cart, CartEvent, CashPlace, DrawerEvent, Event, Receipt, SaleEvent, Tally, Tender,
    TenderKind,
};

use super::receipts::minor;

/// Totals by kind of tender, in minor units.
type Tenders = BTreeMap<TenderKind, i128>;

/// The cash flows recorded in a lane's journal, in minor units.
#[derive(Clone, Debug, Default)]
pub struct CashFlows {
    /// Two sums for each business day: the tenders (net of change) and the receipt totals.
    days: BTreeMap<BusinessDay, (Tenders, i128)>,
    moved: CashMovements,
    /// The expected cash in the open drawer, or `None` if no drawer is open.
    drawer: Option<i128>,
    /// The cash taken since the last count while no drawer was open.
    uncounted: i128,
    /// The cash that stayed in the drawer at the last count.
    stayed: Option<i128>,
    /// The cash tendered for the open sale, at any lane.
    paid: i128,
    /// The part of `paid` that the sale had when it was resumed, unless it has been refunded.
    prepaid: i128,
    /// The lane's Z reports.
    pub reports_z: Vec<Tally>,
    /// Inconsistencies within the journal itself.
    pub errors: Vec<String>,
}

/// Cash that moved without a receipt.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct CashMovements {
    floats: i128,
    drops: i128,
    loans: i128,
    paid_in: i128,
    paid_out: i128,
    over_short: i128,
    /// The payments on sales that this lane suspended, minus those on sales that it resumed.
    prepaid: i128,
    refunded_prepayments: i128,
}

fn cash(tenders: &[Tender]) -> i128 {
    tenders
        .iter()
        .filter(|it| it.is_cash())
        .map(|it| minor(it.amount()))
        .sum()
}

impl CashFlows {
    /// Sums the cash flows in a lane's journal.
    pub fn from_entries(entries: &[Entry]) -> CashFlows {
        let mut ledger = CashFlows::default();
        for event in entries.iter().filter_map(Entry::event) {
            ledger.add(&event);
        }
        ledger
    }

    fn put_into_drawer(&mut self, minor: i128) {
        *self.drawer.as_mut().unwrap_or(&mut self.uncounted) += minor;
    }

    fn add(&mut self, event: &Event) {
        match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => self.add_receipt(receipt),
            Event::Cart(CartEvent::Tendered { tender, .. }) => {
                let cash = cash(std::slice::from_ref(tender));
                self.paid += cash;
                self.put_into_drawer(cash);
            }
            Event::Cart(CartEvent::TendersCanceled { .. }) => {
                if self.prepaid != 0 {
                    self.errors.push(format!(
                        "a prepayment of {} was canceled without a refund",
                        self.prepaid
                    ));
                }
                let paid = mem::take(&mut self.paid);
                self.put_into_drawer(-paid);
            }
            Event::Sale(SaleEvent::CartOpened { .. } | SaleEvent::CartVoided { .. }) => {
                self.paid = 0;
                self.prepaid = 0;
            }
            Event::Sale(SaleEvent::Suspended { open, .. }) => {
                self.paid = 0;
                self.add_prepayments(open, 1, false);
            }
            Event::Sale(SaleEvent::Surrendered { open, .. }) => {
                self.paid = 0;
                self.add_prepayments(open, 1, true);
            }
            Event::Sale(SaleEvent::Resumed { open, from, .. }) => {
                self.paid = cash(&open.tenders);
                self.prepaid = self.paid;
                self.add_prepayments(open, -1, from.is_some());
            }
            Event::Drawer(event) => self.add_drawer_event(event),
            _ => {}
        }
    }

    /// Counts the payments on an incomplete sale on the day that they are made. Balances are not spent until
    /// the receipt, and in a takeover the card payments move to the new lane.
    fn add_prepayments(&mut self, cart: &Cart, sign: i128, is_takeover: bool) {
        for tender in &cart.tenders {
            match tender.kind() {
                TenderKind::GiftCard
                | TenderKind::StoreCredit
                | TenderKind::Points
                | TenderKind::Account => {}
                TenderKind::Card if is_takeover => {}
                kind => {
                    let minor = sign * minor(tender.amount());
                    let (tenders, _) = self.days.entry(cart.day).or_default();
                    *tenders.entry(kind).or_default() += minor;
                    self.moved.prepaid += minor;
                }
            }
        }
    }

    fn add_drawer_event(&mut self, event: &DrawerEvent) {
        match event {
            DrawerEvent::ReportedZ { report, .. } => self.reports_z.push(report.as_ref().clone()),
            DrawerEvent::DrawerOpened { float, .. } => {
                let float = minor(*float);
                self.moved.floats += float;
                self.moved.over_short += (float - self.stayed.unwrap_or(0)).min(0);
                self.drawer = Some(float + mem::take(&mut self.uncounted));
            }
            DrawerEvent::PrepaymentRefunded { tenders, .. } => {
                let cash: i128 = tenders
                    .iter()
                    .filter(|(kind, _)| *kind == TenderKind::Cash)
                    .map(|(_, amount)| minor(*amount))
                    .sum();
                self.prepaid = 0;
                self.moved.refunded_prepayments += cash;
            }
            DrawerEvent::CashMoved {
                from, to, amount, ..
            } => {
                use CashPlace::{Bank, Drawer, Safe};

                let amount = minor(*amount);
                let (sum, into) = match (from, to) {
                    (Drawer, Safe | Bank) => (&mut self.moved.drops, -amount),
                    (Safe | Bank, Drawer) => (&mut self.moved.loans, amount),
                    (_, Drawer) => (&mut self.moved.paid_in, amount),
                    (Drawer, _) => (&mut self.moved.paid_out, -amount),
                    _ => return,
                };
                *sum += amount;
                self.put_into_drawer(into);
            }
            DrawerEvent::DrawerCounted {
                pieces,
                counted,
                expected,
                others,
                stays,
                ..
            } => {
                let sum: i128 = pieces
                    .iter()
                    .map(|(value, count)| minor(*value) * i128::from(*count))
                    .sum();
                let counted = minor(*counted);
                let expected = minor(*expected);
                let there = self.drawer.take();
                if (sum, Some(expected)) != (counted, there) {
                    self.errors.push(format!(
                        "bills and coins worth {sum} were counted as {counted}; the lane \
                         expected {expected}, and its entries imply {there:?}"
                    ));
                }
                self.moved.over_short += counted - expected;
                for pile in others.values() {
                    self.moved.over_short += i128::from(pile.over_minor);
                }
                self.stayed = Some(minor(*stays));
            }
            _ => {}
        }
    }

    fn add_receipt(&mut self, receipt: &Receipt) {
        // The void of a duplicate moves no cash. It turns cash that both receipts list back into a prepayment.
        let moved = if receipt.voids_duplicate() {
            0
        } else {
            cash(&receipt.tenders)
        };
        if moved != mem::take(&mut self.paid) {
            let id = &receipt.id;
            self.errors.push(format!(
                "the cash on receipt {id} differs from the cash tendered"
            ));
        }
        self.put_into_drawer(-minor(receipt.change));
        self.add_to_day(receipt);
    }

    /// Adds a receipt to its day, but not to the drawer. A salvaged receipt was paid at another machine.
    pub fn add_to_day(&mut self, receipt: &Receipt) {
        let change = minor(receipt.change);
        let (tenders, total) = self.days.entry(receipt.day).or_default();
        for tender in &receipt.tenders {
            let minor = minor(tender.amount());
            if receipt.voids_duplicate() && tender.is_cash() {
                self.moved.prepaid -= minor;
            } else {
                *tenders.entry(tender.kind()).or_default() += minor;
            }
        }
        if change != 0 {
            *tenders.entry(TenderKind::Cash).or_default() -= change;
        }
        *total += minor(receipt.totals.total);
    }

    /// Compares daily totals with this lane's journal and describes any mismatch.
    pub fn compare_totals(&self, lane: LaneId, totals: &TotalsByDayAndLane) -> Option<String> {
        let found: BTreeMap<BusinessDay, (Tenders, i128)> = totals
            .iter()
            .filter(|((_, of), _)| *of == lane)
            // A day may have only drawer movements.
            .filter(|(_, total)| total.sales.receipts > 0 || !total.tenders.is_empty())
            .map(|((day, _), total)| {
                let tenders = total
                    .tenders
                    .iter()
                    .map(|(kind, sum)| (kind.clone(), i128::from(*sum)));
                (*day, (tenders.collect(), i128::from(total.sales.total)))
            })
            .collect();
        (found != self.days).then(|| {
            format!(
                "the totals of lane {} are {found:?}, but its journal adds up to {:?}",
                lane.short(),
                self.days
            )
        })
    }

    /// Compares this lane's daily reports, summed over all days, with the journal. Describes any mismatch.
    pub fn compare_reports<'a>(
        &self,
        lane: LaneId,
        reports: impl Iterator<Item = &'a Tally>,
    ) -> Option<String> {
        let mut all = Tally::default();
        reports.for_each(|tally| all.merge(tally));
        let tenders: Tenders = all
            .tenders
            .iter()
            .map(|(kind, sum)| (kind.clone(), i128::from(sum.amount)))
            .collect();
        let found = CashMovements {
            floats: all.floats.amount.into(),
            drops: all.drops.amount.into(),
            loans: all.loans.amount.into(),
            paid_in: all.paid_in.amount.into(),
            paid_out: (all.paid_out.amount + all.tips_paid.amount).into(),
            over_short: all.over_short.amount.into(),
            prepaid: all.prepaid.into(),
            refunded_prepayments: all
                .refunded_prepayments
                .get(&TenderKind::Cash)
                .map_or(0, |sum| sum.amount.into()),
        };
        let mut expected = Tenders::new();
        for (tenders, _) in self.days.values() {
            for (kind, sum) in tenders {
                *expected.entry(kind.clone()).or_default() += sum;
            }
        }
        (found != self.moved || tenders != expected).then(|| {
            format!(
                "the reports of lane {} show {found:?} and {tenders:?}, but its journal \
                 adds up to {:?} and {expected:?}",
                lane.short(),
                self.moved
            )
        })
    }
}

/// Totals by business day and lane.
pub type TotalsByDayAndLane = BTreeMap<(BusinessDay, LaneId), DayFigures>;
