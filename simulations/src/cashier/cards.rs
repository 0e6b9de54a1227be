//! Paying by card, and what else only some stores take: vouchers, and coupons that can be used once.
//!
//! A lane answers that its terminal is asked. What came of that is in the lane's journal a while later,
//! whatever became of its process in between.

use std::time::Duration;

use api::Done;
use ledger::Fact;
use sale::{Command, Event, PayWith, Refusal};
use tokio::time::sleep;

use super::SimCashier;
use crate::goods;
use crate::store::SimProcess;

/// Between two looks at whether the terminal has answered.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// More than comes of one question.
const ENTRIES_MAX: usize = 100;
const BYTES_MAX: usize = 1024 * 1024;

/// The question that a command put to the terminal.
pub(super) fn question(done: &Done) -> Option<u64> {
    let mut events = done.events.iter();
    events.find_map(|event| match event {
        Event::CardAsked { ask } => Some(ask.number),
        _ => None,
    })
}

/// What a lane has written down behind an entry of its journal; `None` where that cannot be read now.
fn since(process: &SimProcess, seq: u64) -> Option<Done> {
    let lane = process.lane.identity().lane;
    let journal = process.lane.journal();
    let entries = journal.read(lane, seq + 1, ENTRIES_MAX, BYTES_MAX).ok()?;
    let mut said = Done {
        seq,
        events: Vec::new(),
    };
    for entry in entries {
        if let Fact::Register { event, .. } = entry.body().ok()?.fact {
            said.seq = entry.seq;
            let is_over = matches!(event, Event::Completed { .. });
            said.events.push(event);
            if is_over {
                break;
            }
        }
    }
    Some(said)
}

impl SimCashier {
    /// What came of a question to the card terminal that the lane wrote down with entry `asked`.
    pub(super) async fn terminal_says(&self, number: u64, asked: u64) -> Done {
        loop {
            sleep(LOOK_EVERY).await;
            let process = self.slot.process();
            let answered = process.filter(|p| p.lane.working().cards.pending(number).is_none());
            if let Some(said) = answered.and_then(|process| since(&process, asked)) {
                return said;
            }
        }
    }

    /// A number of a paper that can be used once. Some customers have copies of one another's.
    fn paper(&mut self) -> String {
        let new = format!("{}-{}", self.slot.name, self.commands);
        self.store.customers.paper(&mut self.dice, new)
    }

    /// Some customers have a coupon.
    pub(super) async fn hands_coupon(&mut self) {
        let permille = self.store.scenario.work.credit_permille;
        if !self.store.scenario.every_tender || !self.has_cart || !self.dice.chance(permille) {
            return;
        }
        let code = format!("{}:{}", goods::COUPON, self.paper());
        let command = Command::Coupon { code };
        match self.ask(command.clone()).await {
            Ok(done) => self.note(&done),
            Err(Refusal::CouponUsed { .. } | Refusal::CouponTwice { .. }) => {}
            Err(refusal) => self.refused(&command, &refusal),
        }
    }

    /// A card, or a voucher.
    pub(super) fn card_or_voucher(&mut self) -> Option<Command> {
        if !self.store.scenario.every_tender {
            return None;
        }
        match self.dice.between(1, 5) {
            1 => Some(Command::Tender {
                with: PayWith::Voucher {
                    number: self.paper(),
                },
                amount: Some("5.00".to_owned()),
            }),
            2 | 3 => Some(Command::Tender {
                with: PayWith::Card { tip: None },
                amount: None,
            }),
            _ => None,
        }
    }
}
