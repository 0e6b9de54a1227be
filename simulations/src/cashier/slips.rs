//! Baskets that are put aside and taken up again, at this lane or another.

use api::Done;
use sale::{Cart, CartPhase, Command, Event, Refusal, Tender};

use super::SimCashier;
use super::scarce::lacks_right;
use crate::checks::Check;
use crate::customers::{JournalPosition, Slip, Visit};

/// Items that a customer who comes back adds at most.
const MORE_MAX: u64 = 3;

/// What was paid on a basket in cash, in cents: whoever takes it up counts it as paid.
fn cash(open: &Cart) -> i64 {
    let tenders = open.tenders.iter();
    let cash = tenders.filter(|tender| matches!(tender, Tender::Cash { .. }));
    cash.map(|tender| tender.amount().minor()).sum()
}

impl SimCashier {
    /// Puts the open basket aside, where that is known; its customer comes back, to some lane.
    pub(super) async fn suspend(&mut self) -> bool {
        let Some(done) = self.must(Command::Suspend).await else {
            return false;
        };
        let (lane, seq) = (self.lane_id(), done.seq);
        let suspended = done.events.into_iter().find_map(|event| match event {
            Event::Suspended { slip, open, .. } => Some((slip, open)),
            _ => None,
        });
        let (Some(lane), Some((number, open))) = (lane, suspended) else {
            return true;
        };
        self.compare(&number, &open);
        self.store.accounts.put_aside(&number, self.answer());
        let (who, timeline) = (&self.slot.name, &self.store.timeline);
        timeline.note(who, format!("puts a basket aside, slip {number}"));
        let slip = Slip {
            number,
            open: *open,
            at: JournalPosition { lane, seq },
            held_at_paying: self.held_at_paying.clone(),
            tries: 0,
        };
        self.also_elsewhere(|| Visit::Slip(Box::new(slip.clone())));
        self.store.customers.keep(slip);
        true
    }

    /// A basket that is put aside has the lines that were acknowledged.
    fn compare(&self, number: &str, open: &Cart) {
        let live = open.live_lines();
        let kept = live.map(|line| (line.number, (line.item.clone(), line.quantity)));
        if !kept.eq(self.lines.clone()) {
            let what = format!(
                "the basket of slip {number} is {open:?}, and acknowledged was {:?}",
                self.lines
            );
            self.wrong(Check::ReceiptIsCart, what);
        }
    }

    /// Serves a customer with a slip: takes the basket up and brings it to an end.
    pub(super) async fn resume(&mut self, slip: Slip) {
        // A sale whose customer left may still be open, where its lane did not void it.
        if self.has_cart {
            return self.store.customers.refused(slip);
        }
        // A copy of a slip is not copied again.
        if slip.tries == 0 {
            self.also_elsewhere(|| {
                Visit::Slip(Box::new(Slip {
                    tries: 1,
                    ..slip.clone()
                }))
            });
        }
        let command = match self.dice.chance(500) {
            true => Command::Resume {
                slip: slip.number.clone(),
            },
            // The slip has a barcode.
            false => Command::Scan {
                code: slip.open.slip_barcode(&slip.number),
                quantity: None,
            },
        };
        let held = self.holds();
        self.store.customers.ask(&slip.number);
        self.store.accounts.begins_to_take_up(&slip.number);
        self.lines.clear();
        let answer = self.ask_for_scarce(&command).await;
        let paid = answer.is_ok().then(|| (cash(&slip.open), self.answer()));
        self.store.accounts.taken_up(&slip.number, paid);
        match answer {
            Ok(done) => {
                self.note(&done);
                if let Some(lane) = self.lane_id() {
                    let place = JournalPosition {
                        lane,
                        seq: done.seq,
                    };
                    let wrong = self.store.customers.granted(&slip.number, place, &held);
                    self.wrong_if(Check::ClaimedOnce, wrong);
                }
                let (who, timeline) = (&self.slot.name, &self.store.timeline);
                timeline.note(who, format!("takes the basket of slip {} up", slip.number));
                self.held_at_paying.clone_from(&slip.held_at_paying);
                self.survives(&slip, &done);
                self.go_on(&slip.open).await;
            }
            Err(Refusal::UnknownSlip { .. }) => {
                let wrong = self.store.customers.denied(&slip.number, slip.at, &held);
                self.wrong_if(Check::CartSurvives, wrong);
                let (who, timeline) = (&self.slot.name, &self.store.timeline);
                timeline.note(who, format!("knows of no slip {}", slip.number));
                self.store.customers.refused(slip);
            }
            Err(refusal) if lacks_right(&refusal) => {
                self.store.customers.undecided(&slip.number);
                self.store.customers.refused(slip);
            }
            Err(refusal) => {
                self.store.customers.undecided(&slip.number);
                self.refused(&command, &refusal);
            }
        }
    }

    /// A basket is taken up as it was put aside, on whichever day.
    fn survives(&self, slip: &Slip, done: &Done) {
        let resumed = done.events.iter().find_map(|event| match event {
            Event::Resumed { open, .. } => Some(Cart {
                day: slip.open.day.clone(),
                ..Cart::clone(open)
            }),
            _ => None,
        });
        if resumed.as_ref() != Some(&slip.open) {
            let what = format!(
                "slip {} was put aside as {:?} and taken up as {resumed:?}",
                slip.number, slip.open
            );
            self.wrong(Check::CartSurvives, what);
        }
    }

    /// The customer adds some more, where paying has not begun, and pays or leaves.
    async fn go_on(&mut self, open: &Cart) {
        if matches!(open.phase, CartPhase::Selling) {
            for _ in 0..self.dice.between(0, MORE_MAX) {
                self.scan(None).await;
            }
        }
        self.finish().await;
    }
}
