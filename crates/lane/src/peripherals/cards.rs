//! The way from the register to its card terminal and back.
//!
//! The register writes down what the terminal is asked before it hears it. Here what is written down
//! is asked, in the order of its numbers and off the register's way, and the answer goes back to be
//! written down. What may have been asked before, by a process that ended or with an answer that was
//! lost, is never asked for again: the terminal is asked what became of it. In between it charges the cards
//! that were taken while the acquirer could not be reached.

mod display;
mod stored;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::Reference;
use devices::nexo::TerminalStyle;
use futures::future::BoxFuture;
use ledger::StoreView;
use providers::SharedClock;
use sale::{CardAnswer, CardAsk, CardOpen, CardStored, Cards, Cart, Refusal, Register};
use storage::StateReader;

use crate::register::RegisterHandle;
use crate::replication::journal_mirror::CopyWatch;
use crate::{Core, answer_of};
use display::CustomerDisplay;
use stored::StoredCards;

/// Until the terminal is asked again about the question that the open sale waits for.
const OPEN_AGAIN_AFTER: Duration = Duration::from_secs(3);
/// Until it is asked again about one that was left to a person.
const LEFT_AGAIN_AFTER: Duration = Duration::from_secs(60);
/// Between two looks at whether one of them is due.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// A longer gap between two looks means that the process stood still.
const STOOD_STILL: Duration = Duration::from_secs(1);
/// How long a lane that was away waits to learn whether its sale was taken over, before a card finishes it.
const CATCH_UP_LIMIT: Duration = Duration::from_secs(5);
/// Between two looks at whether there is a card to charge, where nothing else happens.
const LOOK_AT_STORED_EVERY: Duration = Duration::from_secs(10);

/// Whether a terminal may have heard a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TerminalReach {
    Never,
    Perhaps,
}

/// A lane's card terminal.
pub trait CardTerminal: Send + Sync {
    /// As journals name it.
    fn name(&self) -> &str;

    /// How another lane reaches it in this lane's name, see [`CardAsk::route`].
    fn route(&self) -> String;
    /// Has it do what is asked; where it may have heard the question, only says what became of it.
    fn ask(
        &self,
        ask: &CardAsk,
        heard: TerminalReach,
        style: TerminalStyle,
    ) -> BoxFuture<'static, CardAnswer>;
    /// What it wants the cashier to see right now.
    fn prompt(&self) -> Option<String> {
        None
    }
    /// Shows rows to the customer; whether it could. Takes no longer than a customer notices.
    fn show(&self, rows: Vec<String>) -> BoxFuture<'static, bool>;
    /// Has the terminal that read a card charge it, be it this one or that of another lane, unless it did
    /// before. In doubt it is asked for again.
    fn charge(&self, stored: &CardStored) -> BoxFuture<'static, CardAnswer>;
    /// Has it give a question up, where it still can. Returns at once: what became of the question is
    /// the question's own answer.
    fn give_up(&self, number: u64);
}

/// Asks the terminal what the register wrote down.
pub struct CardTerminalActor {
    terminal: Arc<dyn CardTerminal>,
    register: RegisterHandle,
    clock: SharedClock,
    /// Each question that the terminal may have heard, and when it is asked about it again.
    heard: BTreeMap<u64, Duration>,
    /// The last question that it was asked to give up.
    given_up: u64,
    stored: StoredCards,
    state: StateReader,
    display: CustomerDisplay,
    copies: CopyWatch,
    /// Whether the lane was down or stood still while the open question was under way.
    was_away: bool,
}

/// What the terminal is asked.
enum Asked {
    Question(u64),
    Stored(Box<CardStored>),
}

type UnderWay = BoxFuture<'static, (Asked, CardAnswer)>;

impl CardTerminalActor {
    /// Whatever is written down already may have been heard.
    pub fn new(
        core: Core,
        terminal: Arc<dyn CardTerminal>,
        register: RegisterHandle,
        copies: CopyWatch,
    ) -> CardTerminalActor {
        let state = register.state.borrow().clone();
        let cards = &state.register.cards;
        let pending = cards.open.as_deref().into_iter().chain(cards.left.values());
        let heard = pending.map(|open| (open.ask.number, Duration::ZERO));
        CardTerminalActor {
            display: CustomerDisplay::new(terminal.clone(), core.state.clone(), core.clock.clone()),
            state: core.state.clone(),
            clock: core.clock.clone(),
            terminal,
            stored: StoredCards::new(core),
            heard: heard.collect(),
            given_up: 0,
            copies,
            was_away: cards.open.is_some(),
            register,
        }
    }

    /// Select: waits for questions and answers. Apply: [`CardTerminalActor::next`] and [`CardTerminalActor::answered`].
    pub async fn run(mut self) {
        let mut state = self.register.state.clone();
        let mut under_way: Option<UnderWay> = None;
        let mut showing: Option<BoxFuture<'static, bool>> = None;
        loop {
            let now = state.borrow_and_update().clone();
            let cards = &now.register.cards;
            // It does one thing at a time.
            let is_busy = under_way.is_some() || showing.is_some();
            if let Some(asked) = self.next(&now.register, now.seq, is_busy) {
                under_way = Some(asked);
            } else if !is_busy && cards.open.is_none() {
                showing = self.display.show(&now);
            }
            let is_waiting = cards.open.is_some() || !cards.left.is_empty();
            let look_after = match is_waiting {
                true => LOOK_EVERY,
                false => LOOK_AT_STORED_EVERY,
            };
            let (looked, mut answered) = (self.clock.monotonic(), None);
            tokio::select! {
                biased;
                changed = state.changed() => {
                    if changed.is_err() {
                        return;
                    }
                }
                it_was = answer_of(&mut showing) => {
                    showing = None;
                    self.display.shown(it_was);
                }
                answer = answer_of(&mut under_way) => answered = Some(answer),
                () = self.clock.sleep(look_after) => {}
            }
            self.was_away = cards.open.is_some()
                && (self.was_away || self.clock.monotonic() - looked > STOOD_STILL);
            if let Some((asked, answer)) = answered {
                under_way = None;
                if std::mem::take(&mut self.was_away) {
                    self.register.sources.rights.catch_up(CATCH_UP_LIMIT).await;
                }
                self.answered(asked, answer, cards).await;
            }
        }
    }

    /// Asks the terminal what it is asked next, where it has time.
    fn next(&mut self, register: &Register, seq: ledger::Seq, is_busy: bool) -> Option<UnderWay> {
        if let Some(ask) = self.look(&register.cards, is_busy) {
            let heard = match self.heard.contains_key(&ask.number) || ask.inherited.is_some() {
                true => TerminalReach::Perhaps,
                false => TerminalReach::Never,
            };
            self.heard.insert(ask.number, Duration::MAX);
            let is_new_for_sale = heard == TerminalReach::Never && register.cards.open.is_some();
            let cart = register.cart.as_ref().filter(|_| is_new_for_sale);
            let (terminal, style) = (self.terminal.clone(), self.style());
            let taker = self.wait_to_ask(seq, cart.map(Cart::handover));
            return Some(Box::pin(async move {
                let answer = match taker.await {
                    Some(lane) => {
                        planted::sometimes!(
                            "a terminal is not asked for a sale that was taken over"
                        );
                        CardAnswer::Declined {
                            reason: Refusal::TakenOver { lane }.said(style.language).0,
                        }
                    }
                    None => terminal.ask(&ask, heard, style).await,
                };
                (Asked::Question(ask.number), answer)
            }));
        }
        if is_busy {
            return None;
        }
        let stored = self.stored.due(register)?;
        let answer = self.terminal.charge(&stored);
        Some(Box::pin(async move {
            (Asked::Stored(Box::new(stored)), answer.await)
        }))
    }

    /// Waits until the request at `seq` may go to the terminal. For a new request of the open sale, whose next take-over is
    /// `handover`, it answers which lane has taken the sale over meanwhile.
    fn wait_to_ask(
        &self,
        seq: ledger::Seq,
        handover: Option<String>,
    ) -> BoxFuture<'static, Option<u32>> {
        let (mut copies, state, clock) =
            (self.copies.clone(), self.state.clone(), self.clock.clone());
        let (rights, began) = (self.register.sources.rights.clone(), clock.monotonic());
        Box::pin(async move {
            // A lane that takes the sale over must know that the card may have been charged.
            copies.has(seq).await;
            let handover = handover?;
            if clock.monotonic() - began > STOOD_STILL {
                rights.catch_up(CATCH_UP_LIMIT).await;
            }
            // A take-over that is missed here leaves a stray charge, which is reversed.
            state
                .read(|tables| StoreView::new(tables).taker(&handover))
                .ok()?
                .ok()?
        })
    }

    /// How the store wants the terminal to be.
    fn style(&self) -> TerminalStyle {
        let settings = self.state.read(|tables| StoreView::new(tables).settings());
        settings.map_or_else(
            |error| {
                tracing::warn!(%error, "the card terminal is as in a new store");
                TerminalStyle::default()
            },
            |settings| TerminalStyle {
                language: settings.language,
                tips: settings.tips,
            },
        )
    }

    /// What the terminal is asked next.
    fn look(&mut self, cards: &Cards, is_busy: bool) -> Option<CardAsk> {
        self.heard
            .retain(|number, _| cards.pending(*number).is_some());
        let open = cards.open.as_deref();
        if let Some(open) = open.filter(|open| open.cancelled && open.ask.number != self.given_up) {
            self.given_up = open.ask.number;
            self.terminal.give_up(open.ask.number);
        }
        if is_busy {
            return None;
        }
        let now = self.clock.monotonic();
        let is_due = |open: &&CardOpen| {
            let again = self.heard.get(&open.ask.number);
            again.is_none_or(|again| *again <= now)
        };
        // A customer waits for the open one.
        match open {
            Some(open) => Some(open).filter(is_due),
            None => cards.left.values().find(is_due),
        }
        .map(|open| open.ask.clone())
    }

    async fn answered(&mut self, asked: Asked, answer: CardAnswer, cards: &Cards) {
        // An answer that could not be made durable is asked for again.
        let taken = match asked {
            Asked::Question(number) => {
                let is_open = cards.open.as_ref().is_some_and(|o| o.ask.number == number);
                let pause = match is_open {
                    true => OPEN_AGAIN_AFTER,
                    false => LEFT_AGAIN_AFTER,
                };
                self.heard.insert(number, self.clock.monotonic() + pause);
                self.register.card_answered(number, answer).await
            }
            Asked::Stored(stored) => {
                let is_over = !matches!(answer, CardAnswer::Doubtful { .. });
                self.stored.tried(&stored.of, is_over);
                self.register.card_charged(stored, answer).await
            }
        };
        if let Err(problem) = taken {
            tracing::warn!(?problem, "the card terminal's answer was not taken");
        }
    }
}
