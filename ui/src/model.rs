//! Everything a checkout window remembers. Knows no egui and no clock: the lane says what is sold,
//! the window says how long it has been open.

use std::collections::VecDeque;
use std::sync::Arc;

use api::{CustomerKnown, FirstRun, ItemFound, LaneView, Mode, Query, Ticket};
use catalog::Language;
use devices::{PrintKind, ReceiptStyle, document, text_of};
use money::{Money, Unit};
use sale::{ApprovalAsked, CardOpen, Cart, CartPhase, Command, Line, LocalTime, Pin, Receipt};
use serde::{Deserialize, Serialize};

use crate::commands::{Action, Situation};
use crate::entry::EntryText;
use crate::form::Form;
use crate::message::{Effect, Message};
use crate::panel::{ListOf, Panel};
use crate::words::say;

/// The most jobs that wait for the lane. A scan beyond that is refused aloud.
pub const OUTBOX_MAX: usize = 500;

/// The most codes that were not sold and are kept in sight.
pub const REFUSED_MAX: usize = 20;

/// The most people who are offered to sign in by a touch.
pub const PEOPLE_MAX: usize = 8;

/// From when on an unanswered command is worth telling the cashier about, in milliseconds.
pub const SLOW_MS: u64 = 400;

/// How long after a lane said that it takes nothing it is asked again, in milliseconds.
pub const RETRY_MS: u64 = 1_000;

/// How long a finger may stay on what it has touched, in milliseconds: a second touch within that is none.
pub const FINGER_MS: u64 = 250;

/// The most search results shown.
pub const FOUND_MAX: usize = 50;

/// How a notice is meant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoticeKind {
    /// Something to know.
    Info,
    /// Something was not done.
    Refused,
    /// The lane could not do it.
    Failed,
}

/// Words for the cashier that need no answer. They stand where is typed, until something else is said there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub kind: NoticeKind,
    pub message: String,
    pub hint: String,
    /// Inputs entered up to this stamp do not clear the notice: the cashier had not seen it yet.
    pub stamp: u64,
}

/// A code that was scanned and not sold. It stays in sight until somebody has dealt with it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RefusedScan {
    pub code: String,
    pub why: String,
    /// Nobody has named it yet.
    pub is_unknown: bool,
}

/// Something to do in its turn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Job {
    Send(Command),
    Ask(Query),
    /// A key whose meaning depends on what was entered before it, with what was typed for it.
    Press {
        action: Action,
        typed: String,
    },
    /// Sells a line again that was just removed.
    Restore {
        line: u32,
    },
    /// An amount of cash that was touched; none for what is due.
    Cash {
        amount: Option<String>,
    },
}

/// A job and when it was entered, as a running number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Queued {
    pub job: Job,
    pub stamp: u64,
}

/// The command that the lane is working on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sent {
    pub ticket: Ticket,
    pub command: Command,
    pub stamp: u64,
    /// When it was sent, in milliseconds since the window opened.
    pub at_ms: u64,
}

/// The lane takes nothing at the moment: it is starting or closing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LaneDown {
    pub message: String,
    /// When what waits is tried again, in milliseconds since the window opened.
    pub retry_at_ms: u64,
}

/// What must be answered before the sale goes on; scans wait behind it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    pub lack: Lack,
    pub description: String,
    /// The scan or the sale that is tried again with the answer.
    pub sell: Command,
    pub stamp: u64,
}

/// What an item lacks to be sold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lack {
    /// The buyer must be so old; they were born on this day or before.
    Age {
        years: u8,
        born: String,
    },
    /// Per piece, kilogram or pound.
    Price,
    Weight(Unit),
    Serial,
    /// The number of a gift card.
    GiftCard,
    Lot,
    /// One of so many pieces that are still to be put into a kit.
    Piece {
        left: u32,
        of: String,
    },
}

/// A command that others are asked to approve.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingApproval {
    pub command: Command,
    pub reason: String,
    /// What it is known as; none while it is being asked.
    pub id: Option<String>,
    /// Something was done here since, which withdraws the question: it is asked again.
    pub disturbed: bool,
    /// Somebody approves it here.
    pub answered: bool,
}

/// A set of colours.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scheme {
    #[default]
    Light,
    Dark,
    Contrast,
}

/// How large letters and keys are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TextScale {
    #[default]
    Plain,
    Large,
    Largest,
}

/// How the window looks, which is nobody's business but that of who stands before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Look {
    pub scheme: Scheme,
    pub scale: TextScale,
    /// How wide a bank card is on this screen, in points at zoom 1; none until somebody has measured it.
    pub card_width: Option<u16>,
    /// A second window shows the customer what is sold.
    pub customer_display: bool,
}

/// A shop that is being set up, and what is remembered for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Opening {
    pub kind: FirstRun,
    /// That of whoever stands here.
    pub language: Language,
    /// What was answered last, for where it cannot be done.
    pub form: Option<Form>,
    /// Signs the new manager in.
    pub pin: Option<Pin>,
    /// The first goods come from a file.
    pub has_file: bool,
}

#[derive(Clone, Debug, Default)]
pub struct Model {
    /// Set until there is a shop to sell in.
    pub opening: Option<Opening>,
    /// What the lane shows; none until it has started.
    pub view: Option<Arc<LaneView>>,
    /// When `view` came, in milliseconds since the window opened.
    pub view_at_ms: u64,
    /// Milliseconds since the window opened.
    pub clock_ms: u64,
    pub entry: EntryText,
    /// The number of who is signing in, once it was entered; the PIN is being typed then.
    pub signing_in: Option<String>,
    /// Who signed in here since the window opened: number and name, the last one first.
    pub people: Vec<(String, String)>,
    pub locked: bool,
    /// The total is shown, and money is taken.
    pub paying: bool,
    /// The sale that was just paid, until the next one begins.
    pub receipt: Option<Box<Receipt>>,
    pub question: Option<Question>,
    /// What is opened in the place of the tiles, the last on top.
    pub panels: Vec<Panel>,
    pub notice: Option<Notice>,
    pub refused: Vec<RefusedScan>,
    /// Somebody was told that something was not sold, and pays all the same.
    pub warned: bool,
    /// What is done where the same key is pressed again.
    pub confirm: Option<(Action, Job)>,
    /// The line that the last key took out, to be brought back by the same key.
    pub struck: Option<u32>,
    /// When a part of the sale was last handed back, in milliseconds since the window opened.
    pub taken_back_ms: u64,
    pub pending: Option<PendingApproval>,
    /// The cash that the customer gets back once the lane has given up a payment.
    pub giving_back: Option<Money>,
    /// The code of goods that are being named: sold once they are.
    pub naming: Option<String>,
    /// A name that was typed, and the code of the goods that were found by it.
    pub meant: Option<(String, String)>,
    /// The line the cashier marked; the last one counts where none is.
    pub selected: Option<u32>,
    /// The line that was added or changed last.
    pub fresh: Option<u32>,
    /// By how much the lines are pulled down, and how far a text is scrolled, in points.
    pub scrolled: f32,
    /// Which page of the parts of a payment is shown, from the newest.
    pub parts_page: usize,
    /// What is known of the customer of the sale.
    pub customer: Option<Box<CustomerKnown>>,
    /// What naming the customer took off the sale, until that is said.
    pub customer_saving: Option<Money>,
    /// Goods without a barcode, by department.
    pub tiles: Vec<(String, Vec<ItemFound>)>,
    /// The items of this version have their tiles.
    pub tiles_of: Option<u64>,
    /// Until when tiles are not asked for again, in milliseconds since the window opened.
    pub tiles_kept_ms: u64,
    /// Which page of tiles is shown; none for the keypad.
    pub page: Option<usize>,
    pub look: Look,
    /// Since when something else stands in the place of the tiles, and since when something else is asked there, in
    /// milliseconds since the window opened.
    pub opened_ms: u64,
    pub asked_ms: u64,
    /// The last thing that was done here was done by touch: whoever did it may have no keyboard.
    pub by_touch: bool,
    /// The next letter that is touched is a capital or a sign.
    pub shifted: bool,
    pub outbox: VecDeque<Queued>,
    /// While a job has its turn: the place in `outbox` for what comes of it, before all that was entered later.
    pub turn: Option<usize>,
    pub sent: Option<Sent>,
    /// The answer that opens something.
    pub awaited: Option<Ticket>,
    /// Set while the lane takes nothing.
    pub lane_down: Option<LaneDown>,
    pub next_ticket: Ticket,
    /// Counts what the cashier entered.
    pub stamp: u64,
    /// What is to be done outside, until it is handed out.
    pub effects: Vec<Effect>,
}

impl Model {
    pub fn new() -> Model {
        Model {
            next_ticket: 1,
            page: Some(0),
            ..Model::default()
        }
    }

    pub fn cart(&self) -> Option<&Cart> {
        self.view.as_ref()?.register.cart.as_ref()
    }

    pub fn signed_in(&self) -> bool {
        let view = self.view.as_ref();
        view.is_some_and(|view| view.register.cashier.is_some())
    }

    /// The role of whoever is signed in.
    pub fn role(&self) -> Option<catalog::Role> {
        Some(self.view.as_ref()?.register.cashier.as_ref()?.role)
    }

    /// Whether the lane must not sell.
    pub fn is_stopped(&self) -> bool {
        let view = self.view.as_ref();
        view.is_some_and(|view| matches!(view.status.mode, Mode::Stop { .. }))
    }

    pub fn is_training(&self) -> bool {
        let view = self.view.as_ref();
        view.is_some_and(|view| view.register.is_training)
    }

    /// Lines that count, oldest first.
    pub fn lines(&self) -> Vec<&Line> {
        let cart = self.cart();
        cart.map(|cart| cart.live_lines().collect())
            .unwrap_or_default()
    }

    /// The line that stands large under the others: the one that changed last, or the last one.
    pub fn newest(&self) -> Option<&Line> {
        let lines = self.lines();
        let fresh = lines.iter().find(|line| Some(line.number) == self.fresh);
        fresh.or(lines.last()).copied()
    }

    /// The lines as they are shown: scans of the same goods, one after the other, make one row. While the cashier
    /// marks lines, each has its own.
    pub fn rows(&self) -> Vec<Vec<&Line>> {
        let is_plain = |line: &Line| {
            line.quantity.pieces().is_some_and(|pieces| pieces > 0)
                && line.price_override.is_none()
                && line.detail.returned.is_none()
        };
        let alike = |one: &&Line, next: &&Line| {
            self.selected.is_none()
                && is_plain(one)
                && is_plain(next)
                && (&one.code, one.unit_price, &one.detail)
                    == (&next.code, next.unit_price, &next.detail)
        };
        self.lines().chunk_by(alike).map(<[_]>::to_vec).collect()
    }

    /// The row that shows a line.
    pub fn row_of(&self, line: u32) -> Vec<&Line> {
        self.rows()
            .into_iter()
            .find(|row| row.iter().any(|of| of.number == line))
            .unwrap_or_default()
    }

    /// The line that the next line command is about.
    pub fn marked(&self) -> Option<&Line> {
        let lines = self.lines();
        let marked = lines.iter().find(|line| Some(line.number) == self.selected);
        marked.copied().or_else(|| self.newest())
    }

    /// What is to be paid for the open cart.
    pub fn due(&self) -> Option<Money> {
        let view = self.view.as_ref()?;
        match view.register.cart.as_ref()?.phase {
            CartPhase::Paying { due, .. } => Some(due),
            CartPhase::Selling => Some(view.totals.as_ref()?.total),
        }
    }

    /// What is still missing; below zero what is owed to the customer.
    pub fn rest(&self) -> Option<Money> {
        let due = self.due()?;
        let paid = self.cart()?.paid();
        Some(paid.map_or(due, |paid| due - paid))
    }

    /// Whether parts of the sale are paid.
    pub fn has_paid(&self) -> bool {
        self.cart().is_some_and(|cart| !cart.tenders.is_empty())
    }

    /// What the card terminal is asked for the open sale.
    pub fn card(&self) -> Option<&CardOpen> {
        let view = self.view.as_ref()?;
        view.register.cards.open.as_deref()
    }

    /// Where the cashier is: the topmost thing that takes input.
    pub fn place(&self) -> Situation {
        match &self.view {
            _ if self.opening.is_some() && !self.panels.is_empty() => Situation::FirstRun,
            _ if self.opening.is_some() => Situation::Starting,
            None => Situation::Starting,
            Some(_) if !self.signed_in() => Situation::SignIn,
            Some(_) if self.locked => Situation::Locked,
            Some(_) if self.question.is_some() => Situation::Question,
            Some(_) if !self.panels.is_empty() => Situation::Panel,
            Some(_) if self.receipt.is_some() => Situation::Change,
            Some(_) if self.is_paying() => Situation::Paying,
            Some(_) => Situation::Sale,
        }
    }

    /// Whether a touch was meant for what stands there now, and not for what stood there a moment ago.
    pub fn is_meant(&self, message: &Message) -> bool {
        let since_ms = match message {
            Message::Pick(_) | Message::TakeGoodsBack(_) => self.asked_ms,
            Message::TakeBack(_) => self.taken_back_ms,
            Message::Typed(_)
            | Message::Sell(_)
            | Message::Page(_)
            | Message::Do(Action::Submit | Action::Erase | Action::Back) => self.opened_ms,
            _ => return true,
        };
        since_ms == 0 || self.clock_ms.saturating_sub(since_ms) >= FINGER_MS
    }

    pub fn is_paying(&self) -> bool {
        let is_due = self
            .cart()
            .is_some_and(|cart| matches!(cart.phase, CartPhase::Paying { .. }));
        self.paying || is_due || self.card().is_some()
    }

    /// Whether items are looked for while their name is typed.
    pub fn is_finding(&self) -> bool {
        let top = self.panels.last();
        matches!(top, Some(Panel::List(list)) if matches!(list.of, ListOf::Items { .. }))
    }

    /// What cashiers ask others to approve, the oldest question of this lane first.
    pub fn approvals(&self) -> &[ApprovalAsked] {
        let view = self.view.as_ref();
        view.map_or(&[], |view| &view.approvals)
    }

    /// The receipt that keys for papers are about: the one on the screen, or the last.
    pub fn receipt_in_hand(&self) -> Option<&Receipt> {
        if let Some(Panel::Receipt(of)) = self.panels.last() {
            return Some(&of.found.receipt);
        }
        let register = &self.view.as_ref()?.register;
        self.receipt.as_deref().or(register.last_receipt.as_deref())
    }

    /// What the lane calls that receipt. Another store's may have the number of one of this store's.
    pub fn receipt_name(&self) -> Option<String> {
        match self.panels.last() {
            Some(Panel::Receipt(of)) => Some(of.found.name.clone()),
            _ => self.receipt_in_hand().map(|receipt| receipt.id.clone()),
        }
    }

    /// In which the lane answers and prints, and the window speaks.
    pub fn language(&self) -> Language {
        if let Some(opening) = &self.opening {
            return opening.language;
        }
        let view = self.view.as_ref();
        view.map(|view| view.language).unwrap_or_default()
    }

    pub fn say(&self, id: &'static str) -> &'static str {
        say(self.language(), id)
    }

    /// A receipt as it stands on paper.
    pub fn paper(&self, receipt: &Receipt) -> String {
        let view = self.view.as_ref();
        let style = ReceiptStyle {
            address: view.map(|view| view.address.clone()).unwrap_or_default(),
            footer: view
                .map(|view| view.receipt_footer.clone())
                .unwrap_or_default(),
            language: self.language(),
            kind: PrintKind::Original,
            // A screen shows no pictures.
            ..ReceiptStyle::default()
        };
        text_of(&document(receipt, &style))
    }

    /// The codes that wait for their turn, oldest first.
    pub fn waiting(&self) -> Vec<&str> {
        let codes = self.outbox.iter().filter_map(|queued| match &queued.job {
            Job::Send(Command::Scan { code, .. } | Command::Sell { code, .. }) => {
                Some(code.as_str())
            }
            _ => None,
        });
        codes.collect()
    }

    /// The version of the items, if the tiles are of another.
    pub fn tiles_due(&self) -> Option<u64> {
        Some(self.view.as_ref()?.status.book_version).filter(|book| self.tiles_of != Some(*book))
    }

    /// Whether a command has been on its way long enough to say so.
    pub fn is_slow(&self) -> bool {
        let sent = self.sent.as_ref();
        sent.is_some_and(|sent| self.clock_ms.saturating_sub(sent.at_ms) >= SLOW_MS)
    }

    /// The store's time now: the lane's, and as long as it has been since the lane said it.
    pub fn now(&self) -> Option<LocalTime> {
        let view = self.view.as_ref()?;
        Some(LocalTime {
            unix_ms: view.now.unix_ms + self.clock_ms.saturating_sub(self.view_at_ms),
            ..view.now
        })
    }

    /// Milliseconds until the shown minute changes.
    pub fn ms_to_next_minute(&self) -> Option<u64> {
        Some(60_000 - self.now()?.unix_ms % 60_000)
    }
}
