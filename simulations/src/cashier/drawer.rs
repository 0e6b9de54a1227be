//! Cash drawer operations between customers, and the expected drawer balance.
//!
//! The cashier tracks all cash going in and out independently. The lane reveals its expected balance only
//! after the drawer is counted, and the two must match.

use ledger::ExceptionKind;
use model::{
    CartEvent, CashPlace, CountedCash, DrawerCommand, DrawerEvent, Event, Refusal, SaleEvent,
    Tender,
};
use tokio::sync::OwnedRwLockReadGuard;

use super::SimCashier;
use super::requests::with_approval;
use super::suspend::cash_paid_minor;
use crate::checks::Check;
use crate::commands::CANCEL_TENDER;
use crate::fixtures::{MANAGER_ID, SUPERVISOR_ID};
use crate::scenario::Cents;

/// The opening float, in cents.
const FLOAT_MINOR: i64 = 10_000;
/// The largest amount that can be paid into or out of the drawer at once, in cents.
const CASH_MOVEMENT_MINOR_MAX: u64 = 5_000;
/// Bill and coin denominations in cents, largest first.
const DENOMINATIONS: [i64; 10] = [10_000, 5_000, 2_000, 1_000, 500, 100, 25, 10, 5, 1];

/// The cash that a cashier has handled.
#[derive(Debug, Default)]
pub(super) struct CashTracker {
    /// The cash in the open drawer, in cents, or `None` if no drawer is open.
    pub drawer: Option<i64>,
    /// The cash taken since the last count while no drawer was open, in cents.
    uncounted: i64,
    /// The cash tendered for the open cart, at any lane.
    pub paid: i64,
    /// Whether the open cart had tenders when it was resumed or taken over.
    pub may_be_prepaid: bool,
    /// The number of business days opened at this lane.
    days: u32,
}

impl CashTracker {
    fn add(&mut self, minor: i64) {
        *self.drawer.as_mut().unwrap_or(&mut self.uncounted) += minor;
    }

    /// Takes over the drawer and the business day of a cloned register.
    pub(super) fn inherit(&mut self, register: &model::Register) {
        self.drawer = register
            .drawer
            .as_ref()
            .map(|_| register.contents.cash_minor);
        self.days = u32::from(register.day.is_some());
    }

    /// Updates the cash balance from an acknowledged event.
    pub(super) fn apply(&mut self, event: &Event) {
        match event {
            Event::Drawer(DrawerEvent::DrawerOpened { float, .. }) => {
                self.drawer = Some(float.minor() + std::mem::take(&mut self.uncounted))
            }
            Event::Sale(SaleEvent::CartOpened { .. }) => self.may_be_prepaid = false,
            Event::Drawer(DrawerEvent::CashMoved {
                from, to, amount, ..
            }) => {
                let sign =
                    i64::from(*to == CashPlace::Drawer) - i64::from(*from == CashPlace::Drawer);
                self.add(sign * amount.minor());
            }
            Event::Cart(CartEvent::Tendered {
                tender: Tender::Cash { amount },
                ..
            }) => {
                self.paid += amount.minor();
                self.add(amount.minor());
            }
            Event::Cart(CartEvent::TendersCanceled { .. }) => {
                let paid = std::mem::take(&mut self.paid);
                self.add(-paid);
            }
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                self.paid = 0;
                self.add(-receipt.change.minor());
            }
            Event::Sale(SaleEvent::CartVoided { .. } | SaleEvent::Suspended { .. }) => {
                self.paid = 0
            }
            Event::Sale(SaleEvent::Resumed { open, .. }) => {
                self.paid = cash_paid_minor(open);
                self.may_be_prepaid = !open.tenders.is_empty();
            }
            Event::Drawer(DrawerEvent::DrawerCounted { .. }) => self.drawer = None,
            _ => {}
        }
    }
}

/// Breaks an amount down into bills and coins.
fn denominations(mut minor: i64) -> Vec<CountedCash> {
    let mut counted = Vec::new();
    for value in DENOMINATIONS {
        let count = minor / value;
        minor %= value;
        if count > 0 {
            counted.push(CountedCash {
                value: Cents(value).to_string(),
                pieces: u32::try_from(count).unwrap_or(u32::MAX),
                kind: None,
            });
        }
    }
    counted
}

impl SimCashier {
    /// Opens a drawer to start a shift.
    pub(super) async fn open_drawer(&mut self) {
        let float = Cents(FLOAT_MINOR).to_string();
        self.expect_ok(DrawerCommand::OpenDrawer { float }).await;
    }

    /// Cancels the open sale's tenders. Handing back a prepayment is a refund, which a supervisor approves.
    pub(super) async fn cancel_tenders(&mut self) {
        if self.cash.may_be_prepaid {
            self.expect_approved(SUPERVISOR_ID, CANCEL_TENDER).await;
        } else {
            self.expect_ok(CANCEL_TENDER).await;
        }
    }

    /// Performs a random drawer operation.
    pub(super) async fn run_random_drawer_operation(&mut self) {
        let Some(balance) = self.cash.drawer else {
            return self.open_drawer().await;
        };
        let some = self.rng.between(1, CASH_MOVEMENT_MINOR_MAX) as i64;
        let amount = Cents(some).to_string();
        let reason = "change from the bank".to_owned();
        match self.rng.between(1, 7) {
            // Sometimes remove all of the cash in one cash drop.
            1 if balance > 0 => {
                let amount = Cents(if self.rng.chance_permille(300) {
                    balance
                } else {
                    some.min(balance)
                })
                .to_string();
                self.expect_ok(DrawerCommand::CashDrop { amount, kind: None })
                    .await;
            }
            2 => {
                let command = DrawerCommand::PayIn { amount, reason };
                self.expect_approved(SUPERVISOR_ID, command).await;
            }
            3 if balance >= some => {
                let command = DrawerCommand::PayOut { amount, reason };
                self.expect_approved(SUPERVISOR_ID, command).await;
            }
            4 => {
                let command = DrawerCommand::NoSale { reason };
                self.expect_approved(SUPERVISOR_ID, command).await;
            }
            5 => {
                self.count_drawer().await;
                self.open_drawer().await;
            }
            6 => {
                self.count_drawer().await;
                self.start_next_day().await;
                self.open_drawer().await;
            }
            _ => {}
        }
    }

    /// Performs a blind count of the drawer. Occasionally the drawer is a coin over or short.
    pub(super) async fn count_drawer(&mut self) {
        let Some(balance) = self.cash.drawer else {
            return;
        };
        let off = match self.rng.between(1, 8) {
            1 => -25,
            2 => 10,
            _ => 0,
        };
        let counted = (balance + off).max(0);
        let command = DrawerCommand::CountDrawer {
            counted: denominations(counted),
            // The next drawer still opens with the usual float, so it is sometimes topped up from the safe.
            stays: (off < 0).then(|| Cents(FLOAT_MINOR + off).to_string()),
        };
        let Some(done) = self.expect_ok(command).await else {
            return;
        };
        let reported = done.events.iter().find_map(|event| match event {
            Event::Drawer(DrawerEvent::DrawerCounted {
                counted, expected, ..
            }) => Some((counted.minor(), expected.minor())),
            _ => None,
        });
        self.slot
            .require(Check::Drawer, reported == Some((counted, balance)), || {
                format!(
                    "counted {counted} in a drawer that should hold {balance}, but the lane \
                     reports (counted, expected) = {reported:?}"
                )
            });
    }

    /// Waits until the lane takes customers, and performs End of day if the staff asks for it in the meantime.
    pub(super) async fn wait_until_open(&mut self) -> OwnedRwLockReadGuard<()> {
        let store = self.store.clone();
        let slot = self.slot.clone();
        let mut has_ended_day = false;
        let in_use = loop {
            tokio::select! {
                biased;
                () = store.switches.end_of_day_requested(&slot) => {}
                in_use = store.switches.use_lane(&slot) => break in_use,
            }
            self.end_day().await;
            store.switches.finish_end_of_day(&slot);
            has_ended_day = true;
        };

        if has_ended_day {
            self.open_drawer().await;
        }
        in_use
    }

    /// Follows the steps of End of day in the window. The last lane also closes the store.
    async fn end_day(&mut self) {
        self.count_drawer().await;
        self.close_day().await;

        if self.store.running_lanes().len() == 1 {
            // This lane may lack the receipts of one that it has not met today.
            self.provoke(ExceptionKind::LateReceipts);
            self.provoke(ExceptionKind::ClosedTwice);
            let close = DrawerCommand::CloseStore { day: None };
            let close = with_approval(MANAGER_ID, close);
            match self.send_command(close.clone()).await {
                Ok(_) | Err(Refusal::StoreClosed { .. }) => {}
                Err(refusal) => self.report_refusal(&close, &refusal),
            }
        }
    }

    /// Has a manager close the business day and run the Z report.
    async fn close_day(&mut self) {
        self.store.openings.record_day_closed(&self.slot);
        self.store.liveness.record_day_closed();
        for command in [DrawerCommand::CloseDay, DrawerCommand::ReportZ] {
            self.expect_approved(MANAGER_ID, command).await;
        }
    }

    /// Closes the business day, then has a supervisor open the next one.
    async fn start_next_day(&mut self) {
        if self.cash.days > 0 {
            self.close_day().await;
        }
        // A lane can start tomorrow early, so alternate between the two days.
        let now = self.slot.process().map(|process| process.view().now);
        let tomorrow = if self.cash.days % 2 == 1 {
            now.map(|now| now.business_day().next())
        } else {
            None
        };
        let day = tomorrow.map(|day| day.to_string());
        let open = DrawerCommand::OpenDay { day };
        let open = with_approval(SUPERVISOR_ID, open);
        // The lane's clock may have jumped since the cashier looked at it.
        self.try_unless(open, |it| {
            tomorrow.is_some() && matches!(it, Refusal::DayNotCurrent { .. })
        })
        .await;
        self.cash.days += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn breaks_an_amount_into_bills_and_coins() {
        let check = |minor: i64, expected: &[(&str, u32)]| {
            let made = denominations(minor);
            let made: Vec<_> = made.iter().map(|c| (c.value.as_str(), c.pieces)).collect();
            assert_eq!(made, expected, "{minor}");
        };
        check(0, &[]);
        check(1, &[("0.01", 1)]);
        check(
            30_141,
            &[
                ("100.00", 3),
                ("1.00", 1),
                ("0.25", 1),
                ("0.10", 1),
                ("0.05", 1),
                ("0.01", 1),
            ],
        );
    }
}
