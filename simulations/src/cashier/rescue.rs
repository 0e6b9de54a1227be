//! A lane dies, freezes or is cut off at some step of a sale, and the customer goes on at another.

use std::time::Duration;

use ledger::{ExceptionKind, StoreView};
use providers::PeerId;
use sale::{Command, Event, PayWith, Tender};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};

use super::paying::{cash, paid_with};
use super::{LOOK_EVERY, SimCashier};
use crate::checks::Check;
use crate::customers::{Stranded, Visit};
use crate::faults::around;
use crate::store::Death;
use crate::timeline::Strike;

/// How long an entry may take to reach a sibling's disk.
const COPIED_WITHIN: Duration = Duration::from_millis(50);
const TAKEN_WITHIN: Duration = Duration::from_secs(2);
const REPORTED_WITHIN: Duration = Duration::from_secs(40);
/// How long a lane that is back may take to give its sale up, and to be one of the store again.
const BACK_WITHIN: Duration = Duration::from_secs(8);
/// Sales that nobody takes over before the store reports them.
const FORGOTTEN_PERMILLE: u64 = 80;

/// Lanes that are cut off and then take a card, of which the lane that takes the sale over knows nothing.
const CUT_OFF_PERMILLE: u64 = 150;

fn card(amount: Option<&str>) -> Command {
    Command::Tender {
        with: PayWith::Card { tip: None },
        amount: amount.map(str::to_owned),
    }
}

impl SimCashier {
    pub(super) async fn doomed_sale(&mut self) {
        let store = self.store.clone();
        let has_voters = store.leader().is_some_and(|(_, leader)| {
            let raft = leader.lane.raft();
            raft.voters.len() >= 3 && !raft.is_changing
        });
        let Some(_alone) = store.rescue.try_lock().ok().filter(|_| has_voters) else {
            return self.sale().await;
        };
        let (free, helper) = oneshot::channel();
        store
            .customers
            .send_elsewhere(&self.slot.name, &mut self.dice, Visit::Rescue(free));
        let Ok(helper) = helper.await else { return };
        let paid_minor = self.up_to_some_step().await;
        let (strike, cuts) = self.fails().await;
        if paid_minor > 0 && !*self.closing.borrow() && self.dice.chance(FORGOTTEN_PERMILLE) {
            self.is_reported().await;
        }
        let (taken, told) = oneshot::channel();
        let lane = self.slot.number() as u32;
        // A helper that fails has said so.
        drop(helper.send(Stranded {
            lane,
            since: Instant::now(),
            lines: self.lines.clone(),
            paid_minor,
            taken,
        }));
        let _ = told.await;
        sleep(Duration::from_millis(self.dice.between(1_100, 3_000))).await;
        cuts.iter()
            .for_each(|(from, to)| store.fabric.mend(from, to));
        store.thaw(&self.slot);
        store.start(&self.slot).await;
        store.announce_again();
        store.timeline.strike_over(strike);
        sleep(BACK_WITHIN).await;
        if self
            .slot
            .process()
            .is_some_and(|process| process.lane.working().cart.is_some())
        {
            self.wrong(
                Check::CartSurvives,
                "it still has a sale that was taken over".to_owned(),
            );
        }
        self.cash.leave_paid();
        (self.has_cart, self.is_paying, self.customer) = (false, false, None);
    }

    /// Answers what the customer has seen paid by then, in cents.
    async fn up_to_some_step(&mut self) -> i64 {
        self.eggs(12).await;
        self.shows_number().await;
        for _ in 0..self.dice.between(0, 3) {
            self.scan(None).await;
        }
        let has_terminal = self.store.scenario.every_tender;
        let credit = self
            .store
            .customers
            .credit(&mut self.dice)
            .filter(|with| matches!(with, PayWith::GiftCard { .. }));
        for tender in [
            Some(cash(Some("1.00"))),
            credit.map(paid_with),
            has_terminal.then(|| card(Some("9.60"))),
        ] {
            if let Some(tender) = tender.filter(|_| self.dice.chance(500)) {
                self.takes(tender).await;
            }
        }
        let paid = self
            .slot
            .process()
            .and_then(|process| process.lane.working().cart?.paid());
        sleep(COPIED_WITHIN).await;
        paid.map_or(0, money::Money::minor)
    }

    /// Takes the lane away from the store, perhaps in a card payment. Answers the strike, and the links that it cut.
    async fn fails(&mut self) -> (usize, Vec<(PeerId, PeerId)>) {
        let store = self.store.clone();
        let number = self.slot.number();
        let strike = |what: &str| {
            store.timeline.strike(Strike {
                what: what.to_owned(),
                lanes: vec![number],
                ..Strike::default()
            })
        };
        let has_terminal = store.scenario.every_tender;
        if has_terminal && self.dice.chance(CUT_OFF_PERMILLE) {
            let peers = Vec::from_iter(store.slots().iter().map(|slot| slot.place.clone()));
            let (strike, cuts) = (strike("cut"), around(&self.slot.place, &peers));
            store.timeline.note(&self.slot.name, "is cut off");
            cuts.iter()
                .for_each(|(from, to)| store.fabric.cut(from, to));
            self.must(card(Some("5.00"))).await;
            return (strike, cuts);
        }
        if has_terminal && self.dice.chance(600) {
            // No terminal answers within 100 ms, so the sale is not finished here.
            let (amount, most_ms) =
                *self
                    .dice
                    .pick(&[(None, 3), (None, 90), (Some("5.00"), 3_000)]);
            self.must(card(amount)).await;
            sleep(Duration::from_millis(self.dice.between(0, most_ms))).await;
        }
        let freezes = self.dice.chance(300);
        let strike = strike(if freezes { "freeze" } else { "power-cut" });
        match freezes {
            true => store.freeze(&self.slot),
            false => store.kill(&self.slot, Death::PowerCut),
        }
        (strike, Vec::new())
    }

    async fn is_reported(&self) {
        let since = Instant::now();
        while since.elapsed() < REPORTED_WITHIN {
            let told = self.store.leader().and_then(|(_, leader)| {
                leader
                    .lane
                    .read(|tables| StoreView::new(tables).exception_list())
                    .ok()
            });
            if told
                .iter()
                .flatten()
                .any(|told| told.kind == ExceptionKind::SaleStranded && told.settled.is_none())
            {
                return;
            }
            sleep(LOOK_EVERY).await;
        }
        self.wrong(
            Check::Reported,
            "it is gone with a paid sale, and nobody is told".to_owned(),
        );
    }

    pub(super) async fn rescue(&mut self, free: oneshot::Sender<oneshot::Sender<Stranded>>) {
        let (counter, customer) = oneshot::channel();
        drop(free.send(counter));
        let Ok(Stranded {
            lane,
            since,
            lines,
            paid_minor,
            taken,
        }) = customer.await
        else {
            return;
        };
        let done = loop {
            match self.ask(Command::TakeOver { lane, cart: None }).await {
                Ok(done) => break done,
                Err(_) if since.elapsed() < TAKEN_WITHIN => sleep(COPIED_WITHIN).await,
                Err(refusal) => {
                    return self.wrong(
                        Check::CartSurvives,
                        format!("the sale of lane {lane} was not taken over: {refusal}"),
                    );
                }
            }
        };
        self.store.timeline.note(
            &self.slot.name,
            format!(
                "takes the sale of lane {lane} over after {:?}",
                since.elapsed()
            ),
        );
        let _ = taken.send(());
        self.note(&done);
        let counted: i64 = match done.events.first() {
            Some(Event::Resumed { open, .. }) => open
                .tenders
                .iter()
                .map(Tender::amount)
                .map(money::Money::minor)
                .sum(),
            _ => 0,
        };
        if self.lines != lines || counted < paid_minor {
            let what = format!(
                "{lines:?} with {paid_minor} paid was taken over as {:?} with {counted}",
                self.lines
            );
            self.wrong(Check::CartSurvives, what);
        }
        self.held_at_paying.clear();
        self.settled(done, &self.holds()).await;
        if self.has_cart {
            self.takes(cash(None)).await;
        }
    }
}
