//! The table of all actions available in the window. It drives buttons, keys, menus, the help screen and
//! tests. This module does not depend on egui.
//!
//! A key has the same meaning on every screen. Digits typed before a key are its argument.

use std::borrow::Cow;

use catalog::Role;
use lucide_icons::Icon;

/// A keyboard key that does not produce text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    Enter,
    Escape,
    Backspace,
    Delete,
    Insert,
    Up,
    Down,
    PageUp,
    PageDown,
    Home,
    End,
    /// F1 to F12.
    F(u8),
    /// A letter pressed together with Ctrl.
    Ctrl(char),
    CtrlDelete,
}

impl Key {
    /// Returns the name printed on the keycap.
    pub fn name(self) -> Cow<'static, str> {
        Cow::Borrowed(match self {
            Key::Enter => "Enter",
            Key::Escape => "Esc",
            Key::Backspace => "Backspace",
            Key::Delete => "Del",
            Key::Insert => "Ins",
            Key::Up => "Up",
            Key::Down => "Down",
            Key::PageUp => "PgUp",
            Key::PageDown => "PgDn",
            Key::Home => "Home",
            Key::End => "End",
            Key::CtrlDelete => "Ctrl+Del",
            Key::F(number) => return Cow::Owned(format!("F{number}")),
            Key::Ctrl(letter) => return Cow::Owned(format!("Ctrl+{letter}")),
        })
    }
}

/// An action that the user can trigger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Submits the typed or scanned text.
    Submit,
    /// Goes back exactly one step.
    Back,
    Erase,
    Clear,
    Up,
    Down,
    PageUp,
    PageDown,
    First,
    Last,
    Help,
    Find,
    Quantity,
    /// Voids the selected line. Repeating the action restores the line.
    VoidLine,
    Customer,
    Price,
    /// Suspends the open sale, or resumes a suspended one if no sale is open.
    SuspendOrResume,
    Returns,
    More,
    PriceCheck,
    Card,
    /// Shows the total. Repeating the action tenders the exact amount in cash.
    Total,
    OtherTenders,
    Lock,
    Print,
    GiftReceipt,
    Email,
    Approvals,
    /// Shows the status of the lanes, head office and the devices.
    Status,
    /// Voids the most recent tender, discount or coupon.
    VoidLast,
    Fullscreen,
    // Menus and their entries.
    Note,
    Reference,
    Tax,
    ExplainPrice,
    Reprice,
    SaveQuote,
    SaveOrder,
    VoidSale,
    Drawer,
    Day,
    Training,
    RedirectPrinting,
    CustomerDisplay,
    ColorScheme,
    TextSize,
    Calibrate,
    SignOut,
    OpenDrawer,
    AssignDrawer,
    NoSale,
    CashDrop,
    PayIn,
    PayOut,
    CountDrawer,
    OpenDay,
    ConfirmDate,
    ReportX,
    ReportZ,
    CloseDay,
    CloseStore,
    Stock,
    Exceptions,
    Invite,
    ImportItems,
    /// Continues without the lanes that the store is waiting for. It is offered only during that wait.
    ContinueWithoutLanes,
    /// Adds a scanned item that is not in the catalog yet.
    AddItem,
    GiftCard,
    Points,
    Voucher,
    StoreCredit,
    Account,
    Check,
    Ebt,
    ForeignCash,
    /// Shows the price for a different tender type.
    PriceForTender,
    RefundToOtherTender,
    TakeOver,
    CancelPayment,
    CancelCard,
    AbandonCardPayment,
    ChangeCustomer,
    NewCustomer,
    UnsetCustomer,
    PayAccount,
    EditCustomer,
    Purchases,
    MergeCustomer,
    EraseCustomer,
    LastReceipt,
    ReceiptByNumber,
    ReturnWithoutReceipt,
    BottleReturn,
    VoidReceipt,
    /// Processes a return for the items selected on a receipt.
    ReturnItems,
}

/// The state of the screen, which determines what input it expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScreenState {
    Starting,
    /// The store has not been set up yet.
    FirstRun,
    SignIn,
    Locked,
    /// A prompt must be answered before the sale can continue.
    Prompt,
    /// A panel is open in place of the item tiles.
    Panel,
    Sale,
    Paying,
    /// The sale is paid, and the change due is shown.
    ChangeDue,
}

const EVERYWHERE: &[ScreenState] = &[
    ScreenState::Starting,
    ScreenState::FirstRun,
    ScreenState::SignIn,
    ScreenState::Locked,
    ScreenState::Prompt,
    ScreenState::Panel,
    ScreenState::Sale,
    ScreenState::Paying,
    ScreenState::ChangeDue,
];
/// The states in which a cashier is signed in and no prompt is blocking input.
const WHILE_WORKING: &[ScreenState] = &[
    ScreenState::Panel,
    ScreenState::Sale,
    ScreenState::Paying,
    ScreenState::ChangeDue,
];

/// A group of actions that are shown together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Menu {
    /// Actions on a line of the sale.
    Line,
    More,
    Drawer,
    Day,
    Pay,
    Customer,
    Returns,
}

impl Menu {
    /// Returns the message id of the menu's title.
    pub fn title_id(self) -> &'static str {
        match self {
            Menu::Line => "do-line",
            Menu::More => "do-more",
            Menu::Drawer => "do-drawer",
            Menu::Day => "do-day",
            Menu::Pay => "do-other-ways",
            Menu::Customer => "do-customer",
            Menu::Returns => "do-returns",
        }
    }

    /// Returns the menu's entries in table order.
    pub fn entries(self) -> impl Iterator<Item = &'static CommandInfo> {
        COMMANDS.iter().filter(move |row| row.menus.contains(&self))
    }
}

/// One row of the command table.
#[derive(Clone, Copy, Debug)]
pub struct CommandInfo {
    pub action: Action,
    pub key: Option<Key>,
    /// The message id of the button label.
    pub label_id: &'static str,
    pub icon: Icon,
    pub available_in: &'static [ScreenState],
    pub menus: &'static [Menu],
    /// The message id for extra help text. The text explains what the key does when it is pressed after
    /// typing something, or pressed twice.
    pub help_id: Option<&'static str>,
    /// The minimum role required under the default store settings.
    pub role: Role,
    /// Whether the action is hidden from employees whose role is below `role`. This is set for actions that
    /// such employees cannot perform even with approval from a higher role.
    pub is_restricted: bool,
    /// The names of the lane commands and queries that this action can send.
    pub sends: &'static [&'static str],
}

const fn row(action: Action, label_id: &'static str, icon: Icon) -> CommandInfo {
    CommandInfo {
        action,
        key: None,
        label_id,
        icon,
        available_in: WHILE_WORKING,
        menus: &[],
        help_id: None,
        role: Role::Cashier,
        is_restricted: false,
        sends: &[],
    }
}

impl CommandInfo {
    const fn key(self, key: Key) -> CommandInfo {
        CommandInfo {
            key: Some(key),
            ..self
        }
    }

    const fn function_key(self, number: u8) -> CommandInfo {
        self.key(Key::F(number))
    }

    const fn help_id(self, text: &'static str) -> CommandInfo {
        CommandInfo {
            help_id: Some(text),
            ..self
        }
    }

    const fn everywhere(self) -> CommandInfo {
        CommandInfo {
            available_in: EVERYWHERE,
            ..self
        }
    }

    const fn in_menus(self, menus: &'static [Menu]) -> CommandInfo {
        CommandInfo { menus, ..self }
    }

    const fn requires(self, role: Role) -> CommandInfo {
        CommandInfo { role, ..self }
    }

    const fn managers_only(self) -> CommandInfo {
        CommandInfo {
            is_restricted: true,
            ..self.requires(Role::Manager)
        }
    }

    const fn sends(self, sends: &'static [&'static str]) -> CommandInfo {
        CommandInfo { sends, ..self }
    }
}

/// All actions, in the order in which menus and the help screen list them.
#[rustfmt::skip]
pub const COMMANDS: &[CommandInfo] = &[
    row(Action::Submit, "do-submit", Icon::CornerDownLeft).key(Key::Enter).everywhere().help_id("do-submit-digits")
        .sends(&["scan", "sell", "set-up", "join", "sign-in", "confirm-age", "confirm-birth-date", "coupon", "unlock"]),
    row(Action::Help, "do-help", Icon::CircleQuestionMark).function_key(1).everywhere(),
    row(Action::Find, "do-find", Icon::Search).function_key(2).help_id("do-find-digits").sends(&["items", "tiles"]),
    row(Action::Quantity, "do-quantity", Icon::Hash).function_key(3).help_id("do-quantity-digits").in_menus(&[Menu::Line]).sends(&["set-quantity"]),
    row(Action::VoidLine, "do-strike", Icon::Trash2).function_key(4).help_id("do-strike-digits").in_menus(&[Menu::Line]).sends(&["void-line"]),
    row(Action::Customer, "do-customer", Icon::User).function_key(5).help_id("do-customer-digits")
        .sends(&["set-customer", "customers", "customer"]),
    row(Action::Price, "do-price", Icon::Percent).function_key(6).help_id("do-price-digits").in_menus(&[Menu::Line])
        .sends(&["override-price", "discount"]),
    row(Action::SuspendOrResume, "do-hold", Icon::Layers).function_key(7).help_id("do-hold-digits").sends(&["suspend", "resume", "suspended-sales"]),
    row(Action::Returns, "do-returns", Icon::Undo2).function_key(8).help_id("do-returns-digits").sends(&["receipt"]),
    row(Action::More, "do-more", Icon::Ellipsis).function_key(9),
    row(Action::PriceCheck, "do-price-check", Icon::Tag).function_key(10).help_id("do-price-check-digits").sends(&["price"]),
    row(Action::Card, "do-card", Icon::CreditCard).function_key(11).help_id("do-card-digits").sends(&["tender"]),
    row(Action::Total, "do-total", Icon::Banknote).function_key(12).help_id("do-total-digits").sends(&["tender-cash"]),
    row(Action::OtherTenders, "do-other-ways", Icon::Wallet).key(Key::Insert),
    row(Action::Back, "do-back", Icon::ArrowLeft).key(Key::Escape).everywhere(),
    row(Action::VoidLast, "do-take-back", Icon::X).key(Key::CtrlDelete)
        .sends(&["void-tender", "void-coupon", "void-discount"]),
    row(Action::Print, "do-print", Icon::Printer).key(Key::Ctrl('P')).sends(&["print"]),
    row(Action::Email, "do-email", Icon::Mail).key(Key::Ctrl('M')).sends(&["email"]),
    row(Action::GiftReceipt, "do-gift-receipt", Icon::Gift).key(Key::Ctrl('G')).sends(&["print"]),
    row(Action::Approvals, "do-approvals", Icon::MessageSquare).key(Key::Ctrl('A')).sends(&["approve", "ask-approval", "approved", "at-risk"]),
    row(Action::Up, "do-up", Icon::ArrowUp).key(Key::Up).everywhere(),
    row(Action::Down, "do-down", Icon::ArrowDown).key(Key::Down).everywhere(),
    row(Action::PageUp, "do-up", Icon::ArrowUp).key(Key::PageUp).everywhere(),
    row(Action::PageDown, "do-down", Icon::ArrowDown).key(Key::PageDown).everywhere(),
    row(Action::First, "do-up", Icon::ArrowUp).key(Key::Home).everywhere(),
    row(Action::Last, "do-down", Icon::ArrowDown).key(Key::End).everywhere(),
    row(Action::Erase, "do-erase", Icon::Delete).key(Key::Backspace).everywhere(),
    row(Action::Clear, "do-clear", Icon::Eraser).key(Key::Delete).everywhere(),

    row(Action::Drawer, "do-drawer", Icon::Vault).in_menus(&[Menu::More]),
    row(Action::Day, "do-day", Icon::CalendarDays).in_menus(&[Menu::More]),
    row(Action::Note, "do-note", Icon::StickyNote).in_menus(&[Menu::More, Menu::Line]).sends(&["note"]),
    row(Action::Reference, "do-reference", Icon::FileText).in_menus(&[Menu::More]).sends(&["open-cart"]),
    row(Action::Tax, "do-tax", Icon::Landmark).in_menus(&[Menu::More, Menu::Line]).requires(Role::Supervisor).sends(&["override-tax"]),
    row(Action::ExplainPrice, "do-why", Icon::BadgePercent).in_menus(&[Menu::More, Menu::Line]).sends(&["explain-price"]),
    row(Action::Reprice, "do-newest-prices", Icon::RefreshCw).in_menus(&[Menu::More]).sends(&["reprice"]),
    row(Action::SaveQuote, "do-keep-quote", Icon::ScrollText).in_menus(&[Menu::More]).sends(&["save-document"]),
    row(Action::SaveOrder, "do-keep-order", Icon::Package).in_menus(&[Menu::More]).sends(&["save-document"]),
    row(Action::TakeOver, "do-take-over", Icon::MonitorUp).in_menus(&[Menu::More]).sends(&["open-sales", "take-over"]),
    row(Action::VoidSale, "do-void-sale", Icon::Ban).in_menus(&[Menu::More]).sends(&["void-cart"]),
    row(Action::RedirectPrinting, "do-print-elsewhere", Icon::Printer).in_menus(&[Menu::More]).sends(&["redirect-print-jobs"]),
    row(Action::Status, "do-state", Icon::Network).in_menus(&[Menu::More]),
    row(Action::Training, "do-training", Icon::GraduationCap).in_menus(&[Menu::More]).requires(Role::Supervisor)
        .sends(&["begin-training", "end-training"]),
    row(Action::CustomerDisplay, "do-customer-display", Icon::Monitor).in_menus(&[Menu::More]),
    row(Action::ColorScheme, "do-look", Icon::Contrast).in_menus(&[Menu::More]),
    row(Action::TextSize, "do-letters", Icon::ALargeSmall).in_menus(&[Menu::More]),
    row(Action::Fullscreen, "do-fullscreen", Icon::Maximize).key(Key::Ctrl('F')).everywhere().in_menus(&[Menu::More]),
    row(Action::Lock, "do-lock", Icon::Lock).key(Key::Ctrl('L')).in_menus(&[Menu::More]).sends(&["unlock"]),
    row(Action::SignOut, "do-sign-out", Icon::LogOut).in_menus(&[Menu::More]).sends(&["sign-out"]),
    row(Action::Calibrate, "do-calibrate", Icon::Ruler).everywhere().in_menus(&[Menu::More]),

    row(Action::NoSale, "do-no-sale", Icon::PackageOpen).in_menus(&[Menu::Drawer]).sends(&["no-sale"]),
    row(Action::CashDrop, "do-drop", Icon::ArrowDownToLine).in_menus(&[Menu::Drawer]).sends(&["cash-drop"]),
    row(Action::PayIn, "do-pay-in", Icon::Plus).in_menus(&[Menu::Drawer]).sends(&["pay-in"]),
    row(Action::PayOut, "do-pay-out", Icon::Minus).in_menus(&[Menu::Drawer]).requires(Role::Supervisor).sends(&["pay-out"]),
    row(Action::OpenDrawer, "do-open-drawer", Icon::Coins).in_menus(&[Menu::Drawer]).sends(&["open-drawer"]),
    row(Action::AssignDrawer, "do-assign-drawer", Icon::Users).in_menus(&[Menu::Drawer]).requires(Role::Supervisor).sends(&["assign-drawer"]),
    row(Action::CountDrawer, "do-count-drawer", Icon::Calculator).in_menus(&[Menu::Drawer]).sends(&["count-drawer"]),

    row(Action::OpenDay, "do-open-day", Icon::Sun).in_menus(&[Menu::Day]).sends(&["open-day"]),
    row(Action::ReportX, "do-report-x", Icon::FileText).in_menus(&[Menu::Day]).requires(Role::Supervisor).sends(&["report-x"]),
    row(Action::ReportZ, "do-report-z", Icon::ScrollText).in_menus(&[Menu::Day]).requires(Role::Supervisor).sends(&["report-z"]),
    row(Action::CloseDay, "do-close-day", Icon::Moon).in_menus(&[Menu::Day]).requires(Role::Supervisor).sends(&["close-day"]),
    row(Action::CloseStore, "do-close-store", Icon::Store).in_menus(&[Menu::Day]).requires(Role::Manager).sends(&["close-store"]),
    row(Action::Stock, "do-stock", Icon::Package).in_menus(&[Menu::Day]).requires(Role::Supervisor).sends(&["stock"]),

    row(Action::AddItem, "do-name-item", Icon::PackagePlus).in_menus(&[Menu::Day]).requires(Role::Supervisor).sends(&["add-item"]),
    row(Action::ConfirmDate, "do-confirm-date", Icon::Sun).in_menus(&[Menu::Day]).sends(&["confirm-date"]),
    row(Action::Exceptions, "do-exceptions", Icon::TriangleAlert).in_menus(&[Menu::Day]).managers_only().sends(&["exceptions", "settle"]),
    row(Action::Invite, "do-invite", Icon::MonitorUp).in_menus(&[Menu::Day]).managers_only().sends(&["invite"]),
    row(Action::ImportItems, "do-import", Icon::FileInput).in_menus(&[Menu::Day]).managers_only()
        .sends(&["item-files", "import-items"]),
    row(Action::ContinueWithoutLanes, "do-continue", Icon::Unplug).in_menus(&[Menu::Day]).requires(Role::Manager)
        .sends(&["continue-without-lanes"]),

    row(Action::GiftCard, "do-gift-card", Icon::Gift).in_menus(&[Menu::Pay]).sends(&["tender", "gift-card"]),
    row(Action::Points, "do-points", Icon::Star).in_menus(&[Menu::Pay]).sends(&["tender"]),
    row(Action::Voucher, "do-voucher", Icon::Ticket).in_menus(&[Menu::Pay]).sends(&["tender"]),
    row(Action::StoreCredit, "do-credit-note", Icon::Receipt).in_menus(&[Menu::Pay]).sends(&["tender"]),
    row(Action::Account, "do-account", Icon::UserCheck).in_menus(&[Menu::Pay]).sends(&["tender"]),
    row(Action::Check, "do-check", Icon::PenLine).in_menus(&[Menu::Pay]).sends(&["tender"]),
    row(Action::ForeignCash, "do-foreign-cash", Icon::Globe).in_menus(&[Menu::Pay]).sends(&["tender"]),
    row(Action::Ebt, "do-food-stamps", Icon::Ticket).in_menus(&[Menu::Pay]).sends(&["tender"]),
    row(Action::PriceForTender, "do-price-with", Icon::Tag).in_menus(&[Menu::Pay]).sends(&["quote"]),
    row(Action::RefundToOtherTender, "do-refund-otherwise", Icon::Undo2).in_menus(&[Menu::Pay]).requires(Role::Manager)
        .sends(&["override-refund-method"]),
    row(Action::CancelPayment, "do-give-all-back", Icon::Undo2).in_menus(&[Menu::Pay]).sends(&["cancel-tender"]),
    row(Action::CancelCard, "do-cancel-card", Icon::Ban).sends(&["cancel-card"]),
    row(Action::AbandonCardPayment, "do-leave-card", Icon::UserCheck).in_menus(&[Menu::Pay]).requires(Role::Supervisor).sends(&["defer-card"]),

    row(Action::ChangeCustomer, "do-other-customer", Icon::Users).in_menus(&[Menu::Customer]).sends(&["customers"]),
    row(Action::UnsetCustomer, "do-unset-customer", Icon::X).in_menus(&[Menu::Customer]).sends(&["unset-customer"]),
    row(Action::PayAccount, "do-pay-account", Icon::Coins).in_menus(&[Menu::Customer]).sends(&["pay-account"]),
    row(Action::Purchases, "do-purchases", Icon::History).in_menus(&[Menu::Customer]).sends(&["purchases"]),
    row(Action::EditCustomer, "do-edit-customer", Icon::Pencil).in_menus(&[Menu::Customer]).sends(&["edit-customer"]),
    row(Action::MergeCustomer, "do-merge-customer", Icon::Merge).in_menus(&[Menu::Customer]).requires(Role::Manager).sends(&["merge-customers"]),
    row(Action::EraseCustomer, "do-erase-customer", Icon::UserX).in_menus(&[Menu::Customer]).requires(Role::Manager).sends(&["erase-customer"]),
    row(Action::NewCustomer, "do-new-customer", Icon::UserPlus).sends(&["create-customer"]),

    row(Action::LastReceipt, "do-last-receipt", Icon::Receipt).in_menus(&[Menu::Returns]).sends(&["receipt"]),
    row(Action::ReturnWithoutReceipt, "do-return-loose", Icon::PackageOpen).in_menus(&[Menu::Returns]).requires(Role::Supervisor)
        .sends(&["return-unreceipted"]),
    row(Action::BottleReturn, "do-empties", Icon::Recycle).in_menus(&[Menu::Returns]).sends(&["bottle-return"]),
    row(Action::ReceiptByNumber, "do-receipt-number", Icon::Hash).in_menus(&[Menu::Returns]).sends(&["receipt"]),
    row(Action::VoidReceipt, "do-void-receipt", Icon::Ban).requires(Role::Supervisor).sends(&["void-receipt"]),
    row(Action::ReturnItems, "do-take-goods-back", Icon::Undo2).sends(&["return"]),
];

/// Returns the command table row for an action.
pub fn command_info(action: Action) -> &'static CommandInfo {
    let row = COMMANDS.iter().find(|row| row.action == action);
    row.unwrap_or(&COMMANDS[0])
}

/// Returns the action bound to a key.
pub fn action_for_key(key: Key) -> Option<Action> {
    let row = COMMANDS.iter().find(|row| row.key == Some(key));
    row.map(|row| row.action)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn actions_and_keys_are_unique() {
        for (i, one) in COMMANDS.iter().enumerate() {
            for other in &COMMANDS[i + 1..] {
                assert_ne!(one.action, other.action, "{one:?} is listed twice");
                let same = one.key.is_some() && one.key == other.key;
                assert!(!same, "{:?} and {:?} share a key", one.action, other.action);
            }
        }
    }

    #[test]
    fn escape_works_on_every_screen() {
        let back = command_info(Action::Back);
        assert_eq!(back.available_in, EVERYWHERE);
        assert_eq!(action_for_key(Key::Escape), Some(Action::Back));
    }
}
