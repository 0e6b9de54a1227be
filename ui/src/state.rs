//! The state of the checkout window. It depends on neither egui nor a clock: the lane supplies the sale, and
//! the window supplies the elapsed time.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use api::{CustomerProfile, LaneView, Mode, Query, RequestId};
use catalog::{Language, PhotoDigest, PhotoFile, RecordId};
use devices::{PrintKind, ReceiptStyle, receipt_document, render_text};
use model::{
    ApprovalRequest, Cart, CartPhase, Command, ItemCommand, Line, LocalTime, PendingCardRequest,
    Receipt, Register, Row, Rows, Totals,
};
use money::{Money, Unit, UnitPrice};
use serde::{Deserialize, Serialize};

use crate::commands::{Action, ScreenState};
use crate::entry::EntryText;
use crate::message::Effect;
use crate::panel::{ListKind, ListPanel, ListRow, Panel};
use crate::pending::{Check, Lookup, may_be_code};
use crate::staff::{PendingApproval, StaffState};
use crate::texts::localize;

/// The maximum number of jobs waiting for the lane. Further scans are refused with an error notice.
pub const OUTBOX_JOBS_MAX: usize = 500;

/// How long a command may go unanswered before the window shows that the lane is slow, in milliseconds.
pub const SLOW_COMMAND_MS: u64 = 400;

/// The delay before retrying when the lane is unavailable, in milliseconds.
pub const RETRY_DELAY_MS: u64 = 1_000;

/// The maximum number of search results shown.
pub const SEARCH_RESULTS_MAX: usize = 50;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoticeKind {
    /// Information only.
    Info,
    /// The action was refused.
    Refused,
    /// The lane failed to perform the action.
    Failed,
}

/// A message that the cashier does not need to respond to. It is shown until something
/// replaces it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub kind: NoticeKind,
    pub message: String,
    pub hint: String,
    /// The sequence number of the cashier's last input before the notice appeared. Only later inputs clear
    /// the notice.
    pub input_seq: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reminder {
    pub text: String,
    /// When it disappears, in milliseconds since the window opened.
    pub until_ms: u64,
}

/// A unit of work that waits in the outbox.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Job {
    Send(Command),
    Query(Query),
    /// The digits of a job that was dropped. See [`Lookup::Unused`].
    Unused(String),
    /// A key press and the text that was typed before it. It is queued because its meaning depends on the
    /// result of earlier input.
    Press {
        action: Action,
        typed: String,
    },
    /// Restores a just-voided line by selling its item again.
    Restore {
        line: u32,
    },
    /// A press of Exact cash or of a bill. An `amount` of `None` means the exact amount due.
    Cash {
        amount: Option<String>,
    },
}

/// Returns the code that a command sells.
pub(crate) fn scanned_code(command: &Command) -> Option<&str> {
    match command {
        Command::Item(ItemCommand::Scan { code, .. } | ItemCommand::Sell { code, .. }) => {
            Some(code)
        }
        _ => None,
    }
}

/// Returns the command that scans a code.
pub(crate) fn scan_command(code: impl Into<String>) -> Command {
    Command::Item(ItemCommand::Scan {
        code: code.into(),
        quantity: None,
        cart: None,
    })
}

/// Returns whether a command adds an item to the sale.
pub(crate) fn sells_item(command: &Command) -> bool {
    scanned_code(command).is_some()
        || matches!(command, Command::Item(ItemCommand::CustomAmount { .. }))
}

/// Returns the command inside any approval.
pub(crate) fn without_approval(command: &Command) -> &Command {
    match command {
        Command::Session(model::SessionCommand::Approved { command, .. }) => {
            without_approval(command)
        }
        _ => command,
    }
}

impl Job {
    pub fn scanned_code(&self) -> Option<&str> {
        match self {
            Job::Send(command) => scanned_code(command),
            _ => None,
        }
    }

    /// Returns whether the job can take or return money.
    pub fn may_move_money(&self) -> bool {
        match self {
            Job::Send(command) => matches!(
                command,
                Command::Tender(_) | Command::Return(_) | Command::Drawer(_)
            ),
            Job::Press { action, .. } => matches!(
                action,
                Action::Total | Action::Card | Action::Commit | Action::VoidLast
            ),
            Job::Cash { .. } => true,
            _ => false,
        }
    }
}

/// A job with the sequence number of the input that created it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueuedJob {
    pub job: Job,
    pub input_seq: u64,
    /// The cart and the balance that were on screen when the job was entered.
    pub shown: Option<model::ExpectedSale>,
    /// The checks that the job's typed value must pass first.
    pub check: Option<Check>,
    /// For a typed name, the search result to use if the name is not also a code.
    pub fallback: Option<ListRow>,
}

impl QueuedJob {
    /// Returns the digits that were typed for the job, if they may yet turn out to be an item's code.
    pub(crate) fn possible_code(&self) -> Option<&str> {
        match &self.job {
            Job::Press { typed, .. } => may_be_code(typed).then_some(typed.trim()),
            _ => self.check.as_ref()?.digits.as_deref(),
        }
    }
}

/// The command that the lane is currently processing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InFlightCommand {
    pub ticket: RequestId,
    pub command: Command,
    pub input_seq: u64,
    /// When it was sent, in milliseconds since the window opened.
    pub at_ms: u64,
    /// See [`QueuedJob::fallback`].
    pub fallback: Option<ListRow>,
}

/// The state of a lane that is not accepting commands because it is starting or shutting down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LaneDown {
    pub message: String,
    /// When to retry the queued jobs, in milliseconds since the window opened.
    pub retry_at_ms: u64,
}

/// A prompt that must be answered before the sale can continue. Later scans are queued until then.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ItemPrompt {
    pub missing: MissingInput,
    pub description: String,
    /// The command to retry once the prompt is answered.
    pub command: Command,
    pub input_seq: u64,
}

/// The information that is still needed to sell an item.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MissingInput {
    /// The customer must be at least `years` old, that is, born on or before `born`.
    Age {
        years: u8,
        born: String,
    },
    /// The price per unit, kilogram or pound.
    Price,
    /// The gross weight or the measure of an item with this price per `unit`.
    Weight {
        unit: Unit,
        price: UnitPrice,
        tare_grams: i64,
    },
    Serial,
    /// The number of the gift card to load with `amount`.
    GiftCard {
        amount: Money,
    },
    /// Whether a value that failed this check is meant.
    Confirmation(Box<Check>),
    Lot,
    /// Whether a code means the item or the customer.
    ItemOrCustomer,
    /// The next kit component. `left` is the number of components still to be chosen.
    KitComponent {
        left: u32,
        options: String,
    },
}

/// The characters that the on-screen keyboard offers for the next key. Shift moves to the next layer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum KeyboardLayer {
    #[default]
    Lowercase,
    Capitals,
    Symbols,
}

/// A color scheme.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ColorScheme {
    #[default]
    Light,
    Dark,
    Contrast,
}

/// The size of text and buttons.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TextScale {
    #[default]
    Normal,
    Large,
    Largest,
}

/// The display preferences of this screen. They are local and never shared with other lanes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Appearance {
    pub scheme: ColorScheme,
    pub scale: TextScale,
    /// The width of a bank card on this screen, in points at zoom 1, or `None` until the screen is
    /// calibrated.
    pub card_width: Option<u16>,
    /// Whether the customer display is shown in a second window.
    pub customer_display: bool,
    /// The store's last known language, which is used until the lane has started.
    pub language: Language,
}

#[derive(Clone, Debug, Default)]
pub struct Model {
    /// The locale that was chosen in first-time setup. It is present until the store exists.
    pub setup_locale: Option<catalog::Locale>,
    /// The lane's latest view, or `None` until the lane has started.
    pub view: Option<Arc<LaneView>>,
    /// The rows and offers of the sale in `view`.
    pub sale: Rows,
    /// When `view` was received, in milliseconds since the window opened.
    pub view_at_ms: u64,
    /// Milliseconds since the window opened.
    pub clock_ms: u64,
    pub entry: EntryText,
    /// The lines that were entered before the lane had started.
    pub early_lines: Vec<EntryText>,
    pub scanner: crate::input::ScannerState,
    pub staff: StaffState,
    /// The employees to list on the sign-in screen, along with their IDs and PINs. Empty except in the demo.
    pub demo_employees: Vec<DemoEmployee>,
    /// The demo's current step, until its store is ready.
    pub demo_step: Option<api::DemoStep>,
    /// Whether the payment screen is shown.
    pub paying: bool,
    /// The receipt of the sale that was just paid, kept until the next sale begins.
    pub receipt: Option<Box<Receipt>>,
    pub prompt: Option<ItemPrompt>,
    /// The prompt whose answer the lane is checking, and that answer.
    pub answered: Option<(ItemPrompt, EntryText)>,
    /// The stack of panels shown in place of the item tiles. The last one is on top.
    pub panels: Vec<Panel>,
    /// The stack of full-window sheets. The last one is on top.
    pub sheets: Vec<crate::sheet::OpenSheet>,
    pub notice: Option<Notice>,
    /// When `notice` last changed, in milliseconds since the window opened.
    pub notice_shown_ms: u64,
    /// Until when other news leaves a refusal on screen, in milliseconds since the window opened.
    pub notice_held_ms: u64,
    /// Money that the cashier has to hand over or take back. No notice or question replaces it.
    pub reminders: Vec<Reminder>,
    pub payment: crate::payment::PaymentScreen,
    /// The lines that were voided since any other input, oldest first. Undo restores the last one.
    pub voided_lines: Vec<u32>,
    pub last_touch: Option<crate::touch::Touch>,
    /// The questions to the lane about entered text, oldest first.
    pub lookups: Vec<(RequestId, Lookup)>,
    pub pending_approval: Option<PendingApproval>,
    /// The first line of the selected row. If `None`, line actions apply to the newest row.
    pub selected: Option<u32>,
    /// The line that was added or changed last.
    pub last_changed_line: Option<u32>,
    /// The scroll offset of the sale lines or of a text panel, in points.
    pub scroll_offset: f32,
    /// The page of tenders that is shown, counting from the newest.
    pub tender_page: usize,
    /// The details of the sale's customer.
    pub customer: Option<Box<CustomerProfile>>,
    /// The discount that resulted from adding the customer to the sale. It is cleared once it has been shown.
    pub customer_saving: Option<Money>,
    pub tiles: api::TileCatalog,
    /// The price book version that the tiles were requested for.
    pub tiles_version: Option<u64>,
    /// The earliest time to request the tiles again, in milliseconds since the window opened.
    pub tiles_refresh_at_ms: u64,
    pub tile_view: crate::tiles::TileView,
    pub shelf: Option<crate::tiles::Shelf>,
    /// The photos that were requested for tiles. One is `None` until it arrives.
    pub photos: BTreeMap<PhotoDigest, Option<PhotoFile>>,
    pub appearance: Appearance,
    pub takeover: crate::registers::TakeoverState,

    /// Whether the last input was a touch, in which case the user may have no keyboard.
    pub by_touch: bool,
    pub keyboard: KeyboardLayer,
    pub outbox: VecDeque<QueuedJob>,
    /// The position in `outbox` where the running job inserts its follow-up jobs. Inserting them there makes
    /// them run before any later input. `None` if no job is running.
    pub insert_at: Option<usize>,
    pub in_flight: Option<InFlightCommand>,
    /// The request id of the query whose reply will open a panel.
    pub awaited_reply: Option<RequestId>,
    /// Set while the lane is unavailable.
    pub lane_down: Option<LaneDown>,
    /// Whether the lane's process is gone. `view` is then out of date.
    pub disconnected: bool,
    /// Set while the lane cannot start.
    pub start_fault: Option<api::StartFault>,
    pub next_ticket: RequestId,
    /// The action that the user triggered last.
    pub last_action: Option<Action>,
    /// The sequence number of the cashier's latest input.
    pub input_seq: u64,
    /// Effects that `update` has not yet returned to its caller.
    pub effects: Vec<Effect>,
}

/// An employee of the demo store, whose PIN is public.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DemoEmployee {
    pub id: String,
    pub name: String,
    pub role: catalog::Role,
    pub pin: String,
}

impl Model {
    pub fn new() -> Model {
        Model {
            next_ticket: 1,
            ..Model::default()
        }
    }

    /// Returns the name of the sale's customer, or their number if the lane does not know the name.
    pub fn customer_name(&self) -> String {
        let name = self
            .view
            .as_ref()
            .and_then(|view| view.customer_name.clone());
        let number = self.customer_id().map(|id| id.number().to_owned());
        name.or(number).unwrap_or_default()
    }

    pub fn customer_id(&self) -> Option<catalog::CustomerId> {
        Some(self.cart()?.customer.as_ref()?.0.clone())
    }

    pub fn register(&self) -> Option<&Register> {
        Some(&self.view.as_ref()?.register)
    }

    pub fn totals(&self) -> Option<&Totals> {
        self.view.as_ref()?.totals.as_ref()
    }

    pub fn has_printer(&self) -> bool {
        self.view.iter().any(|view| view.has_printer())
    }

    pub fn cart(&self) -> Option<&Cart> {
        self.register()?.cart.as_ref()
    }

    /// See [`model::Register::has_sale`].
    pub fn has_sale(&self) -> bool {
        self.register().is_some_and(Register::has_sale)
    }

    pub fn is_signed_in(&self) -> bool {
        self.signed_in_role().is_some()
    }

    /// Returns the role of the signed-in employee.
    pub fn signed_in_role(&self) -> Option<catalog::Role> {
        Some(self.register()?.cashier.as_ref()?.role)
    }

    /// Returns whether the store needs absent lanes in order to commit.
    pub fn is_waiting_for_lanes(&self) -> bool {
        self.view
            .iter()
            .any(|view| !view.status.waiting_for.is_empty())
    }

    /// Returns whether a manager can continue without some lanes.
    pub fn can_continue(&self) -> bool {
        self.view.iter().any(|view| view.status.can_continue())
    }

    /// Returns whether the lane is stopped and must not sell.
    pub fn is_stopped(&self) -> bool {
        self.view
            .iter()
            .any(|view| matches!(view.status.mode, Mode::Stopped { .. }))
    }

    pub fn is_training(&self) -> bool {
        self.register().is_some_and(|register| register.is_training)
    }

    /// Returns the lines that have not been voided, oldest first.
    pub fn lines(&self) -> Vec<&Line> {
        self.cart().into_iter().flat_map(Cart::live_lines).collect()
    }

    /// Returns the sale's rows as they are shown. The last one is enlarged, and holds the line that was added or
    /// changed last.
    pub fn rows(&self) -> Vec<&Row> {
        let newest = self.newest_row().map(|row| row.line.number);
        let mut rows = Vec::from_iter(&self.sale.rows);
        rows.sort_by_key(|row| Some(row.line.number) == newest);
        rows
    }

    fn newest_row(&self) -> Option<&Row> {
        let sale = &self.sale;
        let changed = self.last_changed_line.and_then(|line| sale.row_of(line));
        changed.or_else(|| sale.rows.iter().max_by_key(|row| row.numbers.last()))
    }

    /// Returns the row that the next line action applies to, as one line.
    pub fn current_line(&self) -> Option<Line> {
        let selected = self.selected.and_then(|line| self.sale.row_of(line));
        Some(selected.or_else(|| self.newest_row())?.line.clone())
    }

    /// Returns the number of each row's first line, in the order of [`Model::rows`].
    pub fn row_numbers(&self) -> Vec<u32> {
        Vec::from_iter(self.rows().iter().map(|row| row.line.number))
    }

    /// Returns the total due for the open cart.
    pub fn total_due(&self) -> Option<Money> {
        match self.cart()?.phase {
            CartPhase::Paying { due, .. } => Some(due),
            CartPhase::Selling => Some(self.totals()?.total),
        }
    }

    /// Returns the balance still due. It is negative if money is owed to the customer.
    pub fn balance_due(&self) -> Option<Money> {
        let due = self.total_due()?;
        let paid = self.cart()?.amount_paid();
        Some(paid.map_or(due, |paid| due - paid))
    }

    /// Returns whether the sale has at least one tender.
    pub fn has_tenders(&self) -> bool {
        self.cart().is_some_and(|cart| !cart.tenders.is_empty())
    }

    /// Returns the pending card terminal request for the open sale.
    pub fn pending_card_request(&self) -> Option<&PendingCardRequest> {
        self.register()?.cards.in_flight.as_deref()
    }

    /// Returns the screen state, which is determined by the topmost element that takes input.
    pub fn screen_state(&self) -> ScreenState {
        if self.sheet().is_some() && self.panels.is_empty() && self.prompt.is_none() {
            return ScreenState::Sheet;
        }
        match &self.view {
            None => ScreenState::Starting,
            _ if !self.is_signed_in() => ScreenState::SignIn,
            _ if self.is_locked() => ScreenState::Locked,
            _ if self.prompt.is_some() => ScreenState::Prompt,
            _ if !self.panels.is_empty() => ScreenState::Panel,
            _ if self.receipt.is_some() => ScreenState::ChangeDue,
            _ if self.is_paying() => ScreenState::Paying,
            _ => ScreenState::Sale,
        }
    }

    pub fn is_paying(&self) -> bool {
        let is_due = self
            .cart()
            .is_some_and(|cart| matches!(cart.phase, CartPhase::Paying { .. }));
        self.paying || is_due || self.pending_card_request().is_some()
    }

    /// Returns whether the item search list is open.
    pub fn is_searching_items(&self) -> bool {
        self.list()
            .is_some_and(|list| matches!(list.kind, ListKind::Items { .. }))
    }

    /// Returns the topmost panel if it is a list.
    pub fn list(&self) -> Option<&ListPanel> {
        match self.panels.last()? {
            Panel::List(list) => Some(list),
            _ => None,
        }
    }

    /// Returns whether earlier input still waits for the lane.
    pub fn is_busy(&self) -> bool {
        self.in_flight.is_some()
            || !self.outbox.is_empty()
            || self.awaited_reply.is_some()
            || !self.lookups.is_empty()
    }

    /// Returns the pending approval requests. This lane's requests come first.
    pub fn approval_requests(&self) -> &[ApprovalRequest] {
        self.view.as_ref().map_or(&[], |view| &view.approvals)
    }

    /// Returns the receipt that print and email actions apply to: the receipt on screen, or else the most
    /// recent receipt.
    pub fn current_receipt(&self) -> Option<&Receipt> {
        if let Some(Panel::Receipt(of)) = self.panels.last() {
            return Some(&of.found.receipt);
        }
        self.receipt
            .as_deref()
            .or(self.register()?.last_receipt.as_deref())
    }

    /// Returns the text that identifies the current receipt in requests to the lane. The receipt number alone
    /// is ambiguous, because a receipt from another store may have the same number.
    pub fn receipt_lookup_key(&self) -> Option<String> {
        match self.panels.last() {
            Some(Panel::Receipt(of)) => Some(of.found.name.clone()),
            _ => self.current_receipt().map(|receipt| receipt.id.to_string()),
        }
    }

    /// Returns the language of the window, which the lane also uses for messages and printing.
    pub fn language(&self) -> Language {
        self.locale().language
    }

    /// Returns the locale for dates, times, amounts and regional terms.
    pub fn locale(&self) -> catalog::Locale {
        let store = self.view.as_ref().map(|view| view.locale());
        self.setup_locale
            .or(store)
            .unwrap_or(self.appearance.language.into())
    }

    /// Formats an amount with its currency symbol.
    pub fn format_total(&self, amount: Money) -> String {
        crate::numbers::format_total(amount, self.locale())
    }

    pub fn localize(&self, id: &'static str) -> &'static str {
        localize(self.locale(), id)
    }

    /// Renders a receipt as plain text, laid out as it is printed.
    pub fn receipt_text(&self, receipt: &Receipt) -> String {
        let view = self.view.as_ref();
        let style = ReceiptStyle {
            address: view.map(|view| view.address.clone()).unwrap_or_default(),
            footer: view
                .map(|view| view.settings.receipt_footer.clone())
                .unwrap_or_default(),
            locale: self.locale(),
            kind: PrintKind::Original,
            // Images are omitted on screen.
            ..ReceiptStyle::default()
        };
        render_text(&receipt_document(receipt, &style))
    }

    /// Returns the queued jobs, starting with the next one.
    pub(crate) fn jobs(&self) -> impl DoubleEndedIterator<Item = &Job> {
        self.outbox.iter().map(|queued| &queued.job)
    }

    /// Returns the codes of the queued scans as they may be shown, oldest first.
    pub fn queued_codes(&self) -> Vec<&str> {
        self.jobs()
            .filter_map(Job::scanned_code)
            .map(|code| self.shown_code(code))
            .collect()
    }

    /// Returns the codes of the scans that the lane has not answered, including the one in flight.
    /// They are not masked.
    pub fn unrecorded_codes(&self) -> Vec<&str> {
        let sent = self
            .in_flight
            .iter()
            .filter_map(|sent| scanned_code(&sent.command));
        sent.chain(self.jobs().filter_map(Job::scanned_code))
            .collect()
    }

    /// Tells the cashier what to do about the sale while the lane is down.
    pub(crate) fn lane_down_text(&self) -> String {
        let is_in_doubt = self
            .in_flight
            .iter()
            .any(|sent| matches!(sent.command, Command::Tender(_)))
            || self.awaits_terminal();
        let codes = self.unrecorded_codes().into_iter();
        let codes = Vec::from_iter(codes.map(|code| self.shown_code(code))).join(", ");

        let id = if is_in_doubt {
            "register-down-payment"
        } else if !codes.is_empty() {
            "register-down-scans"
        } else if self.cart().is_some() {
            "register-down-sale"
        } else {
            "register-down-idle"
        };
        t!(self, id, codes = codes)
    }

    /// Returns the current price book version if the item tiles have not been requested for that version yet.
    /// Otherwise, returns `None`.
    pub fn tiles_version_to_load(&self) -> Option<u64> {
        Some(self.view.as_ref()?.status.book_version)
            .filter(|book| self.tiles_version != Some(*book))
    }

    /// Returns whether a command has been in flight for at least [`SLOW_COMMAND_MS`].
    pub fn is_lane_slow(&self) -> bool {
        let sent = self.in_flight.as_ref();
        sent.is_some_and(|sent| self.clock_ms.saturating_sub(sent.at_ms) >= SLOW_COMMAND_MS)
    }

    /// Returns the store's current time. This is the time reported in the latest view, plus the time elapsed
    /// since that view arrived.
    pub fn now(&self) -> Option<LocalTime> {
        let view = self.view.as_ref()?;
        Some(LocalTime {
            unix_ms: view.now.unix_ms + self.clock_ms.saturating_sub(self.view_at_ms),
            ..view.now
        })
    }

    /// Returns the number of milliseconds until the displayed minute changes.
    pub fn ms_to_next_minute(&self) -> Option<u64> {
        Some(60_000 - self.now()?.unix_ms % 60_000)
    }
}
