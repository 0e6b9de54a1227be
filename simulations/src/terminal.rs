//! The card terminal at a lane. It outlives the lane's processes: each question has a number, it does what
//! a question asks once, and says the same of it whenever it is asked again.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

use devices::nexo::TerminalStyle;
use futures::future::{BoxFuture, ready};
use lane::{CardTerminal, TerminalReach};
use sale::{CardAnswer, CardApproval, CardAsk, CardStored, CardTransaction, CardWork};
use tokio::time::sleep;

use crate::accounts::Accounts;
use crate::random::Dice;
use crate::timeline::Timeline;

/// Cards that are not good for the amount.
const DECLINED_PERMILLE: u64 = 60;
/// Answers that are lost between the terminal and the lane.
const LOST_PERMILLE: u64 = 60;
/// How long a customer looks for the card, in milliseconds.
const TAKES_MS: (u64, u64) = (100, 3_000);

/// The terminals of a store, by the names of their lanes.
pub type Terminals = Mutex<BTreeMap<String, Arc<SimTerminal>>>;

pub struct SimTerminal {
    all: Weak<Terminals>,
    name: String,
    dice: Dice,
    timeline: Arc<Timeline>,
    accounts: Arc<Accounts>,
    /// By the number of the question.
    answers: Mutex<BTreeMap<u64, CardAnswer>>,
}

impl SimTerminal {
    pub fn new(
        lane_name: &str,
        dice: &Dice,
        timeline: Arc<Timeline>,
        accounts: Arc<Accounts>,
        all: Weak<Terminals>,
    ) -> SimTerminal {
        let name = format!("terminal-of-{lane_name}");
        SimTerminal {
            dice: dice.fork(&name),
            name,
            timeline,
            accounts,
            answers: Mutex::default(),
            all,
        }
    }

    fn answer(&self, ask: &CardAsk, heard: TerminalReach) -> BoxFuture<'static, CardAnswer> {
        let mut answers = self.answers.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(answer) = answers.get(&ask.number) {
            return Box::pin(ready(answer.clone()));
        }
        let mut dice = self.dice.fork(&ask.number.to_string());
        let answer = match heard {
            TerminalReach::Never => self.carry_out(ask, &mut dice),
            TerminalReach::Perhaps => CardAnswer::Declined {
                reason: "the terminal was not asked".to_owned(),
            },
        };
        answers.insert(ask.number, answer.clone());
        let takes = Duration::from_millis(dice.between(TAKES_MS.0, TAKES_MS.1));
        let is_lost = dice.chance(LOST_PERMILLE);
        Box::pin(async move {
            sleep(takes).await;
            match is_lost {
                true => CardAnswer::Doubtful {
                    reason: "the line to the terminal broke".to_owned(),
                },
                false => answer,
            }
        })
    }

    /// Does what is asked for the first time.
    fn carry_out(&self, ask: &CardAsk, dice: &mut Dice) -> CardAnswer {
        let transaction = CardTransaction {
            id: format!("{}/{}", self.name, ask.number),
            time: self.timeline.elapsed_ms().to_string(),
        };
        match &ask.work {
            CardWork::Pay { .. } if dice.chance(DECLINED_PERMILLE) => {
                return CardAnswer::Declined {
                    reason: "not enough money".to_owned(),
                };
            }
            CardWork::Pay { amount, .. } | CardWork::Refund { amount, .. } => {
                let at_ms = self.timeline.elapsed_ms();
                (self.accounts).charged(&transaction.id, amount.minor(), &self.name, at_ms);
            }
            CardWork::Reverse { original, .. }
                if !original
                    .id
                    .starts_with(ask.route.as_ref().unwrap_or(&self.name)) =>
            {
                return CardAnswer::Declined {
                    reason: "another terminal made this charge".to_owned(),
                };
            }
            CardWork::Reverse { original, .. } => self.accounts.charge_taken_back(&original.id),
        }
        CardAnswer::Approved {
            approval: Box::new(CardApproval {
                amount: ask.work.amount(),
                tip: None,
                transaction,
                brand: Some("visa".to_owned()),
                last_four: Some("1234".to_owned()),
                token: None,
                approval_code: None,
                offline: false,
                charge_at: None,
                slip: Vec::new(),
                customer_slip: Vec::new(),
                signature: false,
            }),
        }
    }
}

impl CardTerminal for SimTerminal {
    fn name(&self) -> &str {
        &self.name
    }

    fn route(&self) -> String {
        self.name.clone()
    }

    fn ask(
        &self,
        ask: &CardAsk,
        heard: TerminalReach,
        _style: TerminalStyle,
    ) -> BoxFuture<'static, CardAnswer> {
        if let Some((first, all)) = ask.inherited.as_ref().zip(self.all.upgrade()) {
            let all = all.lock().unwrap_or_else(PoisonError::into_inner);
            let there = all
                .values()
                .find(|other| Some(&other.name) == ask.route.as_ref())
                .expect("a route leads to a terminal");
            return there.answer(
                &CardAsk {
                    number: first.number,
                    ..ask.clone()
                },
                heard,
            );
        }
        self.answer(ask, heard)
    }

    fn show(&self, _rows: Vec<String>) -> BoxFuture<'static, bool> {
        Box::pin(ready(false))
    }

    /// It reaches the acquirer always, so that no card is left to be charged later.
    fn charge(&self, _stored: &CardStored) -> BoxFuture<'static, CardAnswer> {
        Box::pin(ready(CardAnswer::Declined {
            reason: "the terminal has read no such card".to_owned(),
        }))
    }

    /// The customers here are quick enough.
    fn give_up(&self, _number: u64) {}
}
