//! Simulates two stores that share a head office. Every lane keeps trying to spend the same gift card and the
//! same points.
//!
//! The run is checked using receipts only. Spending must never exceed the balance, and the whole balance must
//! be spendable in the end. Every receipt must reach the lanes of its store and head office exactly once.

mod closed_store;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use catalog::{Customer, Record};
use futures::future::join_all;
use hq::PublishRequest;
use ledger::ExceptionKind;
use model::{Command, PaymentMethod, Receipt, Tender};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use crate::accounts::ObservedResponse;
use crate::checks::{
    Check, Discrepancies, check_money_trail, check_receipts_only, wait_until_settled,
};
use crate::commands::{CASH, find_receipt, pay_with, scan_quantity, set_customer, sign_in_as};
use crate::fixtures;
use crate::random::SimRng;
use crate::store::{AcknowledgedSale, LaneSlot, Store};

const CUSTOMER: &str = "900";
const GIFT_CARD: &str = "G-CHAIN";
const CARD_MINOR: i64 = 2_000;
/// The points earned by buying 40 boxes of eggs.
const POINTS: i64 = 170;
/// The time between customers at a lane, in milliseconds.
const PAUSE_MS: (u64, u64) = (500, 12_000);
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A wait that is long enough for a store to notice that head office is reachable again.
const QUIET_PERIOD: Duration = Duration::from_secs(35);

pub struct TwoStores {
    stores: [Arc<Store>; 2],
    /// Receipts keyed by lane name and receipt id.
    receipts: Mutex<BTreeMap<(String, String), Receipt>>,
}

impl TwoStores {
    /// Opens a second store with two lanes, then buys the gift card and earns the points in the first store.
    pub async fn open(first: Arc<Store>) -> Result<TwoStores> {
        let second = first.create_second_store();
        let founder = second.create_first_lane().await?;
        let process = founder
            .process()
            .context("the second store is not running")?;
        second
            .join_new_lane(&(founder, process))
            .await
            .context("a lane could not join the second store")?;
        let records = vec![Record::Customer(Customer {
            name: "Grace".to_owned(),
            ..Customer::new(CUSTOMER.into())
        })];
        first
            .office
            .publish(PublishRequest::new("head office", records))?;
        let chain = TwoStores {
            stores: [first, second],
            receipts: Mutex::default(),
        };
        let has_customer = |store: &Arc<Store>| {
            store.running_lanes().iter().all(|(_, process)| {
                let found = process
                    .lane
                    .store
                    .view_tentative(|view| view.resolve_customer(&CUSTOMER.into()));
                matches!(found, Ok(Some(_)))
            })
        };
        while !chain.stores.iter().all(has_customer) {
            sleep(POLL_INTERVAL).await;
        }
        chain.wait_until_settled().await;
        let sale = [
            fixtures::gift_card_sale(GIFT_CARD),
            CASH,
            scan_quantity("EGGS", "40"),
            set_customer(CUSTOMER),
            CASH,
        ];
        chain.serve(&chain.stores[0].slots()[0], &sale).await;
        ensure!(
            chain.sum(|receipt| receipt.totals.points_total()) == POINTS,
            "the points were not earned"
        );
        Ok(chain)
    }

    async fn wait_until_settled(&self) {
        wait_until_settled(&self.stores, POLL_INTERVAL).await;
    }

    /// Runs the commands at a lane and records any receipts. If a tender is refused or lost, the sale is paid
    /// in cash.
    async fn serve(&self, slot: &LaneSlot, commands: &[Command]) {
        let sign_in = sign_in_as(fixtures::MANAGER_ID);
        let Some(process) = slot.process() else {
            return;
        };
        // Send a cash payment first, to complete any sale that an earlier process left open.
        for command in [&sign_in, &CASH].into_iter().chain(commands) {
            let requested_at = Instant::now();
            let waits = process.lane.store.reservation_wait_stats();
            let response = process.execute_command(command.clone()).await;
            if response.is_some() {
                self.stores[0].check_latency(
                    slot,
                    command,
                    requested_at,
                    process.lane.store.reservation_wait_stats() != waits,
                );
            }
            let printed = match response {
                Some(Ok(done)) => find_receipt(&done.events).cloned(),
                // A killed process may have completed a receipt without responding.
                Some(Err(_)) => process.view().register.last_receipt.as_deref().cloned(),
                None => return,
            };
            if let Some(receipt) = printed {
                self.record_receipt(slot, receipt, requested_at);
            }
        }
    }

    /// Records a receipt, unless it was seen before. The first store keeps the accounts for both.
    fn record_receipt(&self, slot: &LaneSlot, receipt: Receipt, requested_at: Instant) {
        let mut receipts = self.receipts.lock();
        let key = (slot.name.clone(), receipt.id.to_string());
        receipts.entry(key).or_insert_with(|| {
            let first = &self.stores[0];
            let response =
                ObservedResponse::now(&slot.name, requested_at, first.timeline.elapsed_ms());
            first.accounts.record_receipt(&receipt, response);
            receipt
        });
    }

    /// Checks that each store's lanes and head office hold exactly the receipts that customers received.
    fn check_receipts(&self) -> Result<Discrepancies> {
        let receipts = self.receipts.lock();
        let mut tally = Discrepancies::default();
        for store in &self.stores {
            let mut sales = Vec::new();
            for (slot, process) in store.running_lanes() {
                let issued = receipts.iter().filter(|((name, _), _)| *name == slot.name);
                sales.extend(issued.map(|(_, receipt)| AcknowledgedSale {
                    lane: process.lane_id(),
                    // The receipt's position in the journal is not needed for this check.
                    seq: 0,
                    receipt: receipt.clone(),
                }));
            }
            tally = check_receipts_only(store, &sales, tally)?;
            check_money_trail(store, sales.iter().map(|sale| &sale.receipt));
        }
        Ok(tally)
    }

    /// Makes a sale that is too small to earn a point, and pays with the given method.
    async fn spend(&self, slot: &LaneSlot, with: PaymentMethod) {
        let tender = pay_with(with);
        self.serve(
            slot,
            &[
                scan_quantity("BANANAS", "0.5"),
                set_customer(CUSTOMER),
                tender,
                CASH,
            ],
        )
        .await;
    }

    fn tenders() -> [PaymentMethod; 2] {
        [
            PaymentMethod::Points,
            PaymentMethod::GiftCard {
                number: GIFT_CARD.to_owned(),
            },
        ]
    }

    pub async fn sell_until(&self, rng: &SimRng, until: Instant) {
        let slots = Vec::from_iter(self.stores.iter().flat_map(|store| store.slots()));
        let lanes = slots.iter().map(|slot| async move {
            let mut rng = rng.fork(&format!("customers of {}", slot.name));
            while Instant::now() < until {
                sleep(rng.millis(PAUSE_MS)).await;
                self.spend(slot, rng.pick(&TwoStores::tenders()).clone())
                    .await;
            }
        });
        join_all(lanes).await;
    }

    fn sum(&self, of: impl Fn(&Receipt) -> i64) -> i64 {
        self.receipts.lock().values().map(of).sum()
    }

    /// Returns the points spent so far, and the amount spent from the gift card in cents.
    fn spent(&self) -> (i64, i64) {
        let mut spent = (0, 0);
        for tender in self
            .receipts
            .lock()
            .values()
            .flat_map(|receipt| &receipt.tenders)
        {
            match tender {
                Tender::Points { points, .. } => spent.0 += points,
                Tender::GiftCard { amount, .. } => spent.1 += amount.minor(),
                _ => {}
            }
        }

        spent
    }

    /// Completes the sales that crashes have left open.
    pub async fn finish_sales(&self) {
        for slot in self.stores.iter().flat_map(|store| store.slots()) {
            self.serve(&slot, &[]).await;
        }
    }

    /// Spends the remaining balances in the second store after all faults have ended, then checks the totals.
    pub async fn drain_and_check(&self) -> Result<Discrepancies> {
        let [first, second] = &self.stores;
        self.wait_until_settled().await;
        sleep(QUIET_PERIOD).await;
        let (points, minor) = self.spent();
        first.timeline.record_event(
            "customer",
            format!("has spent {points} points and {minor} cents"),
        );
        let mut before = None;
        let is_within = |(points, minor)| points <= POINTS && minor <= CARD_MINOR;
        while before.replace(self.spent()) != Some(self.spent()) && is_within(self.spent()) {
            for with in TwoStores::tenders() {
                self.spend(&second.slots()[0], with).await;
            }
        }
        first.counters.lock().sales_in_chain = self.sum(|_| 1) as u64;
        let (points, minor) = self.spent();
        let message =
            format!("{points} of {POINTS} points and {minor} of {CARD_MINOR} cents were spent");
        first.timeline.record_judged(Check::Credit, 1);
        if points > POINTS || minor > CARD_MINOR {
            first
                .timeline
                .record_violation(Check::NeverOverspent, "customer", message);
        } else if points < POINTS || minor < CARD_MINOR {
            first
                .timeline
                .record_violation(Check::Credit, "customer", message);
        }
        self.wait_until_settled().await;
        Ok(Discrepancies {
            false_exceptions: self.check_exceptions(),
            ..self.check_receipts()?
        })
    }

    /// Reports every exception that should not have been raised, and returns their number.
    fn check_exceptions(&self) -> u64 {
        let first = &self.stores[0];
        let mut count = 0;
        for (slot, process) in self.stores.iter().flat_map(|store| store.running_lanes()) {
            let exceptions = process.exceptions().unwrap_or_default();
            first
                .timeline
                .record_judged(Check::NoFalseExceptions, exceptions.len());
            // A lane that recovered must have resolved its stranded sales and reservations.
            let stranded = [
                ExceptionKind::SaleStranded,
                ExceptionKind::ReservationsStranded,
            ];
            for wrong in exceptions
                .iter()
                .filter(|one| !stranded.contains(&one.kind) || one.settled.is_none())
            {
                slot.record_violation(Check::NoFalseExceptions, wrong.message.to_string());
                count += 1;
            }
        }
        count
    }

    /// Closes the second store.
    pub async fn close(&self) {
        self.stores[1].close_lanes().await;
    }
}
