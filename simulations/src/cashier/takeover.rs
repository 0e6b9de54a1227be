//! Takeover scenarios: a lane crashes, freezes or is partitioned partway through a sale, and the customer
//! continues at another lane.

use std::time::Duration;

use ledger::ExceptionKind;
use model::{CartCommand, Command, Event, PaymentMethod, SaleEvent};
use providers::PeerId;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};

use super::{POLL_INTERVAL, SimCashier};
use crate::checks::Check;
use crate::commands::{self, CASH, pay_part_in_cash, pay_with};
use crate::customers::{StrandedCustomer, Visit};
use crate::faults::links_between;
use crate::store::CrashKind;

/// How long an entry may take to reach a peer's disk, on a fast network and in round trips. It waits for the batch
/// that is in flight.
const REPLICATION_DELAY: Duration = Duration::from_millis(50);
const REPLICATION_ROUND_TRIPS: u32 = 2;
/// How long a takeover may take, on a fast network and in round trips. It may have to wait for an election.
const TAKEOVER_TIMEOUT: Duration = Duration::from_secs(2);
const TAKEOVER_ROUND_TRIPS: u32 = 16;
const REPORT_TIMEOUT: Duration = Duration::from_secs(40);
/// How long a recovered lane may take to drop its sale and rejoin the store.
const REJOIN_TIMEOUT: Duration = Duration::from_secs(8);
/// The fraction of sales whose takeover is delayed until the store reports them as stranded.
const FORGOTTEN_PERMILLE: u64 = 80;

/// The probability that the failing lane charges a card while partitioned. The lane that takes over the sale
/// then does not know about the charge.
const PARTITION_PERMILLE: u64 = 150;

fn card(amount: Option<&str>) -> Command {
    commands::tender(PaymentMethod::Card { tip: None }, amount.map(str::to_owned))
}

impl SimCashier {
    pub(super) async fn run_interrupted_sale(&mut self) {
        let store = self.store.clone();
        let has_voters = store.leader().is_some_and(|(_, leader)| {
            let raft = leader.lane.store.raft_status();
            raft.voters.len() >= 3 && !raft.is_changing
        });
        if !has_voters {
            return self.ring_up_sale().await;
        }
        let Ok(_alone) = store.takeover_lock.try_lock() else {
            return self.ring_up_sale().await;
        };
        let (free, helper) = oneshot::channel();
        store
            .customers
            .send_to_another_lane(&self.slot.name, &mut self.rng, Visit::Takeover(free));
        let Ok(helper) = helper.await else { return };
        let paid_minor = self.sell_up_to_random_step().await;
        if store.steering.is_halted() {
            // A halted run starts no new fault.
            self.try_tender(CASH).await;
            return;
        }
        let (fault, cuts) = self.inject_failure().await;
        if paid_minor > 0 && !*self.closing.borrow() && self.rng.chance_permille(FORGOTTEN_PERMILLE)
        {
            self.expect_stranded_exception().await;
        }
        let (taken, taken_over) = oneshot::channel();
        let lane = self.slot.number() as u32;
        // Sending fails only if the other lane's cashier has given up, and that cashier has already reported
        // a violation.
        drop(helper.send(StrandedCustomer {
            lane,
            since: Instant::now(),
            lines: self.lines.clone(),
            paid_minor,
            taken,
        }));
        let _ = taken_over.await;
        sleep(self.rng.millis((1_100, 3_000))).await;
        store.fabric.heal_all(&cuts);
        store.thaw_lane(&self.slot);
        store.start_lane(&self.slot).await;
        store.repeat_announcements();
        store.timeline.end_fault(fault);
        sleep(REJOIN_TIMEOUT).await;
        if self.open_cart().is_some() {
            self.report_violation(
                Check::CartSurvives,
                "the lane still has a sale that was taken over",
            );
        }
        self.forget_sale();
        self.customer = None;
    }

    /// Runs a sale up to a random step and returns the amount that the customer has paid, in cents.
    async fn sell_up_to_random_step(&mut self) -> i64 {
        self.scan_eggs(12).await;
        self.maybe_identify_customer().await;
        for _ in 0..self.rng.between(0, 3) {
            self.scan(None).await;
        }
        let has_terminal = self.store.scenario.all_tenders;
        let credit = self
            .store
            .customers
            .pick_credit(&mut self.rng)
            .filter(|with| matches!(with, PaymentMethod::GiftCard { .. }));
        for tender in [
            Some(pay_part_in_cash("1.00")),
            credit.map(pay_with),
            has_terminal.then(|| card(Some("9.60"))),
        ] {
            if let Some(tender) = tender
                && self.rng.chance_permille(500)
            {
                self.try_tender(tender).await;
            }
        }
        let paid = self.open_cart().and_then(|cart| cart.amount_paid());
        let paid_minor = paid.map_or(0, money::Money::minor);
        if paid_minor == 0 {
            // A scan is answered before it has reached a peer, but a payment is not.
            let round_trip = self.store.scenario.network.round_trip_max();
            sleep(REPLICATION_DELAY.max(round_trip * REPLICATION_ROUND_TRIPS)).await;
        }
        paid_minor
    }

    /// Kills, freezes or partitions the lane, possibly during a card payment. Returns the index of the
    /// injected fault and the links that were cut.
    async fn inject_failure(&mut self) -> (usize, Vec<(PeerId, PeerId)>) {
        let store = self.store.clone();
        let number = self.slot.number();
        let fault = |kind: &str| {
            store
                .timeline
                .begin_lane_fault(kind.to_owned(), vec![number])
        };
        let has_terminal = store.scenario.all_tenders;
        if has_terminal && self.rng.chance_permille(PARTITION_PERMILLE) {
            let fault = fault("isolate");
            let cuts = links_between(&self.slot.location, &store.locations());
            self.slot.record_event("is partitioned");
            store.fabric.cut_all(&cuts);
            self.expect_ok(card(Some("5.00"))).await;
            return (fault, cuts);
        }
        if has_terminal && self.rng.chance_permille(600) {
            // The sale must not complete at this lane. A terminal takes at least 100 ms to respond, so either
            // fail the lane sooner than that, or charge only part of the total.
            let (amount, most_ms) = *self
                .rng
                .pick(&[(None, 3), (None, 90), (Some("5.00"), 3_000)]);
            self.expect_ok(card(amount)).await;
            sleep(self.rng.millis((0, most_ms))).await;
        }
        let freezes = self.rng.chance_permille(300);
        let fault = fault(if freezes { "freeze" } else { "power-cut" });
        if freezes {
            store.freeze_lane(&self.slot)
        } else {
            store.kill_lane(&self.slot, CrashKind::PowerCut)
        }
        (fault, Vec::new())
    }

    async fn expect_stranded_exception(&self) {
        let since = Instant::now();
        self.store.timeline.record_judged(Check::Reported, 1);
        while since.elapsed() < REPORT_TIMEOUT {
            let raised = self
                .store
                .leader()
                .and_then(|(_, leader)| leader.exceptions().ok());
            if raised.iter().flatten().any(|raised| {
                raised.kind == ExceptionKind::SaleStranded && raised.settled.is_none()
            }) {
                return;
            }
            sleep(POLL_INTERVAL).await;
        }
        self.report_violation(
            Check::Reported,
            "the lane is down with a paid sale, but no exception was raised",
        );
    }

    pub(super) async fn take_over_sale(
        &mut self,
        free: oneshot::Sender<oneshot::Sender<StrandedCustomer>>,
    ) {
        let (counter, customer) = oneshot::channel();
        drop(free.send(counter));
        let Ok(StrandedCustomer {
            lane,
            since,
            lines,
            paid_minor,
            taken,
        }) = customer.await
        else {
            return;
        };
        let round_trip = self.store.scenario.network.round_trip_max();
        let timeout = TAKEOVER_TIMEOUT.max(round_trip * TAKEOVER_ROUND_TRIPS);
        let done = loop {
            match self
                .send_command(Command::Cart(CartCommand::TakeOver { lane, cart: None }))
                .await
            {
                Ok(done) => break done,
                Err(_) if since.elapsed() < timeout => sleep(REPLICATION_DELAY).await,
                Err(refusal) => {
                    return self.report_violation(
                        Check::CartSurvives,
                        format!("the sale of lane {lane} was not taken over: {refusal}"),
                    );
                }
            }
        };
        self.slot.record_event(format!(
            "takes over the sale of lane {lane} after {:?}",
            since.elapsed()
        ));
        let _ = taken.send(());
        self.track(&done);
        let counted: i64 = match done.events.first() {
            Some(Event::Sale(SaleEvent::Resumed { open, .. })) => open
                .tenders
                .iter()
                .map(|tender| tender.amount().minor())
                .sum(),
            _ => 0,
        };
        self.slot.require(
            Check::CartSurvives,
            self.lines == lines && counted >= paid_minor,
            || {
                format!(
                    "{lines:?} with {paid_minor} paid was taken over as {:?} with {counted}",
                    self.lines
                )
            },
        );
        self.heads_at_payment.clear();
        self.await_outcome(done, &self.journal_heads()).await;
        if self.has_cart {
            self.try_tender(CASH).await;
        }
    }
}
