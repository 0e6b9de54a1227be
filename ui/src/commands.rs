//! The table of all actions available in the window. It drives buttons, keys, menus, the help screen and
//! tests. This module does not depend on egui.
//!
//! A key has the same meaning on every screen. Digits typed before a key are its argument.

use std::borrow::Cow;

use catalog::{Permission, Role};
use lucide_icons::Icon;

/// A keyboard key that does not produce text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    Enter,
    Escape,
    Backspace,
    Delete,
    Insert,
    Tab,
    ShiftTab,
    Left,
    Right,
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
            Key::Tab => "Tab",
            Key::ShiftTab => "Shift+Tab",
            Key::Left => "Left",
            Key::Right => "Right",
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
    /// Moves the focus on a sheet. Elsewhere it acts as Enter, because some scanners end a code with Tab.
    NextControl,
    PreviousControl,
    Left,
    Right,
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
    /// Tenders the typed amount in cash, or else shows the keypad. Repeating the action tenders the exact amount.
    Total,
    OtherTenders,
    Lock,
    Print,
    GiftReceipt,
    Email,
    Approvals,
    DeclineApproval,
    ForgotPin,
    Employees,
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
    SaleOptions,
    Manager,
    DisplaySettings,
    Drawer,
    Training,
    RedirectPrinting,
    CustomerDisplay,
    ColorScheme,
    TextSize,
    Calibrate,
    SignOut,
    ShutDown,
    Wifi,
    OpenDrawer,
    AssignDrawer,
    NoSale,
    CashDrop,
    PayIn,
    PayOut,
    CountDrawer,
    ConfirmDate,
    ReportX,
    EndOfDay,
    Stock,
    Exceptions,
    Invite,
    Enroll,
    Backup,
    BackOffice,
    /// Continues without the lanes that the store is waiting for. It is offered only during that wait.
    ContinueWithoutLanes,
    /// Adds a scanned item that is not in the catalog yet.
    AddItem,
    /// Edits the scanned or selected item.
    EditItem,
    Items,
    CustomAmount,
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
    Devices,
    CancelPayment,
    CancelCard,
    AbandonCardPayment,
    ChangeCustomer,
    NewCustomer,
    UnsetCustomer,
    PayAccount,
    EditCustomer,
    Purchases,
    LastReceipt,
    /// Lists and searches the store's receipts.
    Receipts,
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
    SignIn,
    Locked,
    /// A prompt must be answered before the sale can continue.
    Prompt,
    /// A panel is open in place of the item tiles.
    Panel,
    /// A sheet fills the window, with nothing on top of it.
    Sheet,
    Sale,
    Paying,
    /// The sale is paid, and the change due is shown.
    ChangeDue,
}

/// A group of actions that are shown together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Menu {
    /// Actions on a line of the sale.
    Line,
    More,
    /// Less common actions on the whole sale.
    Sale,
    Drawer,
    Manager,
    /// The preferences of this screen.
    Display,
    Pay,
    Customer,
    Returns,
}

impl Menu {
    /// Returns the message id of the menu's title.
    pub fn title_id(self) -> &'static str {
        self.action()
            .map_or("action-line", |action| command_info(action).label_id)
    }

    /// Returns the action that opens the menu. A line's menu is opened by selecting the line.
    pub fn action(self) -> Option<Action> {
        Some(match self {
            Menu::Line => return None,
            Menu::More => Action::More,
            Menu::Sale => Action::SaleOptions,
            Menu::Drawer => Action::Drawer,
            Menu::Manager => Action::Manager,
            Menu::Display => Action::DisplaySettings,
            Menu::Pay => Action::OtherTenders,
            Menu::Customer => Action::Customer,
            Menu::Returns => Action::Returns,
        })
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
    /// Whether the action works on every screen. The others need a cashier, and wait for an open prompt.
    pub is_everywhere: bool,
    pub menus: &'static [Menu],
    /// The message id for extra help text. The text explains what the key does when it is pressed after
    /// typing something, or pressed twice.
    pub help_id: Option<&'static str>,
    /// The permission that the action needs. The store's settings give its role.
    pub permission: Option<Permission>,
    /// The minimum role for an action without a permission.
    pub role: Role,
    /// The names of the lane commands and queries that this action can send.
    pub sends: &'static [&'static str],
}

const fn row(action: Action, label_id: &'static str, icon: Icon) -> CommandInfo {
    CommandInfo {
        action,
        key: None,
        label_id,
        icon,
        is_everywhere: false,
        permission: None,
        menus: &[],
        help_id: None,
        role: Role::Cashier,
        sends: &[],
    }
}

/// Returns the row of a payment method.
const fn tender_row(action: Action, label_id: &'static str, icon: Icon) -> CommandInfo {
    row(action, label_id, icon)
        .in_menus(&[Menu::Pay])
        .sends(&["tender"])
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
            is_everywhere: true,
            ..self
        }
    }

    const fn in_menus(self, menus: &'static [Menu]) -> CommandInfo {
        CommandInfo { menus, ..self }
    }

    const fn requires(self, role: Role) -> CommandInfo {
        CommandInfo { role, ..self }
    }

    const fn for_managers(self) -> CommandInfo {
        self.in_menus(&[Menu::Manager]).requires(Role::Manager)
    }

    const fn permission(self, permission: Permission) -> CommandInfo {
        CommandInfo {
            permission: Some(permission),
            ..self
        }
    }

    const fn sends(self, sends: &'static [&'static str]) -> CommandInfo {
        CommandInfo { sends, ..self }
    }
}

/// All actions, in the order in which menus and the help screen list them. Entries that are sometimes hidden
/// come last in their menu, so that the others never move.
#[rustfmt::skip]
pub const COMMANDS: &[CommandInfo] = &[
    row(Action::Submit, "action-submit", Icon::CornerDownLeft).key(Key::Enter).everywhere().help_id("action-submit-help")
        .sends(&["scan", "sell", "record-refused-scan", "set-up", "machine-time-zone", "join", "restore", "restore-status",
            "sign-in", "confirm-age", "confirm-birth-date", "coupon"]),
    row(Action::Help, "action-help", Icon::CircleQuestionMark).function_key(1).everywhere().in_menus(&[Menu::Display]),
    row(Action::Find, "action-find", Icon::Search).function_key(2).help_id("action-find-help").sends(&["products", "variants", "tiles"]),
    row(Action::Quantity, "action-quantity", Icon::Hash).function_key(3).help_id("action-quantity-help").in_menus(&[Menu::Line]).sends(&["set-quantity"]),
    row(Action::VoidLine, "action-void-line", Icon::Trash2).function_key(4).help_id("action-void-line-help").in_menus(&[Menu::Line]).sends(&["void-line", "void-row", "merge-row"]),
    row(Action::Customer, "action-customer", Icon::User).function_key(5).help_id("action-customer-help")
        .sends(&["set-customer", "customers", "customer"]),
    row(Action::Price, "action-price", Icon::Percent).function_key(6).help_id("action-price-help").in_menus(&[Menu::Line])
        .sends(&["override-price", "discount"]),
    row(Action::SuspendOrResume, "action-hold", Icon::Layers).function_key(7).help_id("action-hold-help").sends(&["suspend", "resume", "suspended-sales"]),
    row(Action::Returns, "action-returns", Icon::Undo2).function_key(8).help_id("action-returns-help").sends(&["receipt"]),
    row(Action::More, "action-more", Icon::Ellipsis).function_key(9),
    row(Action::PriceCheck, "action-price-check", Icon::Tag).function_key(10).help_id("action-price-check-help").sends(&["price"]),
    row(Action::Card, "action-card", Icon::CreditCard).function_key(11).help_id("action-card-help").sends(&["tender"]),
    row(Action::Total, "action-total", Icon::Banknote).function_key(12).help_id("action-total-help").sends(&["tender-cash"]),
    row(Action::OtherTenders, "action-other-tenders", Icon::Wallet).key(Key::Insert),
    row(Action::Back, "action-back", Icon::ArrowLeft).key(Key::Escape).everywhere(),
    row(Action::VoidLast, "action-void-last", Icon::X).key(Key::CtrlDelete)
        .sends(&["void-tender", "dismiss-scan", "void-coupon", "void-discount"]),
    row(Action::Print, "action-print", Icon::Printer).key(Key::Ctrl('P')).sends(&["print"]),
    row(Action::Email, "action-email", Icon::Mail).key(Key::Ctrl('M')).sends(&["email"]),
    row(Action::GiftReceipt, "action-gift-receipt", Icon::Gift).key(Key::Ctrl('G')).sends(&["print"]),
    row(Action::Approvals, "action-approvals", Icon::MessageSquare).key(Key::Ctrl('A')).sends(&["approve", "ask-approval", "approved", "at-risk", "withdraw-approval"]),
    row(Action::DeclineApproval, "approval-decline", Icon::Ban).key(Key::Ctrl('D')).everywhere().sends(&["decline"]),
    row(Action::ForgotPin, "staff-forgot-pin", Icon::KeyRound).key(Key::Ctrl('R')).everywhere().sends(&["recover-pin"]),
    row(Action::Up, "action-up", Icon::ArrowUp).key(Key::Up).everywhere(),
    row(Action::Down, "action-down", Icon::ArrowDown).key(Key::Down).everywhere(),
    row(Action::PageUp, "action-up", Icon::ArrowUp).key(Key::PageUp).everywhere(),
    row(Action::PageDown, "action-down", Icon::ArrowDown).key(Key::PageDown).everywhere(),
    row(Action::First, "action-up", Icon::ArrowUp).key(Key::Home).everywhere(),
    row(Action::Last, "action-down", Icon::ArrowDown).key(Key::End).everywhere(),
    row(Action::NextControl, "action-next-control", Icon::ArrowRight).key(Key::Tab).everywhere(),
    row(Action::PreviousControl, "action-previous-control", Icon::ArrowLeft).key(Key::ShiftTab).everywhere(),
    row(Action::Left, "action-left", Icon::ArrowLeft).key(Key::Left).everywhere(),
    row(Action::Right, "action-right", Icon::ArrowRight).key(Key::Right).everywhere(),
    row(Action::Erase, "action-erase", Icon::Delete).key(Key::Backspace).everywhere(),
    row(Action::Clear, "action-clear", Icon::Eraser).key(Key::Delete).everywhere(),

    row(Action::Drawer, "action-drawer", Icon::Vault).in_menus(&[Menu::More]),
    row(Action::Manager, "menu-manager", Icon::BriefcaseBusiness).in_menus(&[Menu::More]),
    row(Action::SaleOptions, "menu-sale", Icon::ShoppingCart).in_menus(&[Menu::More]),
    row(Action::VoidSale, "action-void-sale", Icon::Ban).in_menus(&[Menu::More]).permission(Permission::VoidSale).sends(&["void-cart"]),
    row(Action::Status, "action-registers", Icon::Network).in_menus(&[Menu::More]),
    row(Action::DisplaySettings, "menu-display", Icon::Settings).in_menus(&[Menu::More]),
    row(Action::Lock, "action-lock", Icon::Lock).key(Key::Ctrl('L')).in_menus(&[Menu::More]).sends(&["lock", "activity"]),
    row(Action::SignOut, "action-sign-out", Icon::LogOut).in_menus(&[Menu::More]).sends(&["sign-out"]),
    row(Action::BackOffice, "action-back-office", Icon::Smartphone).in_menus(&[Menu::More]).sends(&["back-office"]),
    row(Action::EndOfDay, "action-close-day", Icon::Moon).in_menus(&[Menu::More]).permission(Permission::ReportZ).sends(&["end-of-day", "store-sales", "close-day", "report-z", "close-store"]),
    row(Action::ShutDown, "closed-shut-down", Icon::Power).key(Key::Ctrl('Q')).everywhere().in_menus(&[Menu::More]),
    row(Action::TakeOver, "action-take-over", Icon::MonitorUp).in_menus(&[Menu::More]).permission(Permission::TakeOver).sends(&["open-sales", "take-over"]),
    row(Action::RedirectPrinting, "action-redirect-printing", Icon::Printer).in_menus(&[Menu::More]).sends(&["redirect-print-jobs"]),

    row(Action::Note, "action-note", Icon::StickyNote).in_menus(&[Menu::Sale, Menu::Line]).sends(&["note"]),
    row(Action::Reference, "action-reference", Icon::FileText).in_menus(&[Menu::Sale]).sends(&["open-cart"]),
    row(Action::Tax, "action-tax", Icon::Landmark).in_menus(&[Menu::Sale, Menu::Line]).permission(Permission::OverrideTax).sends(&["override-tax"]),
    row(Action::ExplainPrice, "action-price-details", Icon::BadgePercent).in_menus(&[Menu::Sale, Menu::Line]).sends(&["explain-price"]),
    row(Action::Reprice, "action-reprice", Icon::RefreshCw).in_menus(&[Menu::Sale]).sends(&["reprice"]),
    row(Action::SaveQuote, "action-save-quote", Icon::ScrollText).in_menus(&[Menu::Sale]).sends(&["save-document"]),
    row(Action::SaveOrder, "action-save-order", Icon::Package).in_menus(&[Menu::Sale]).sends(&["save-document"]),

    row(Action::ColorScheme, "action-color-scheme", Icon::Contrast).in_menus(&[Menu::Display]),
    row(Action::TextSize, "action-text-size", Icon::ALargeSmall).in_menus(&[Menu::Display]),
    row(Action::Fullscreen, "action-fullscreen", Icon::Maximize).key(Key::Ctrl('F')).everywhere().in_menus(&[Menu::Display]),
    row(Action::CustomerDisplay, "action-customer-display", Icon::Monitor).in_menus(&[Menu::Display]),
    row(Action::Calibrate, "action-calibrate", Icon::Ruler).everywhere().in_menus(&[Menu::Display]),

    row(Action::NoSale, "action-no-sale", Icon::PackageOpen).in_menus(&[Menu::Drawer]).permission(Permission::NoSale).sends(&["no-sale"]),
    row(Action::CashDrop, "action-cash-drop", Icon::ArrowDownToLine).in_menus(&[Menu::Drawer]).permission(Permission::CashDrop).sends(&["cash-drop"]),
    row(Action::PayIn, "action-pay-in", Icon::Plus).in_menus(&[Menu::Drawer]).permission(Permission::PayIn).sends(&["pay-in"]),
    row(Action::PayOut, "action-pay-out", Icon::Minus).in_menus(&[Menu::Drawer]).permission(Permission::PayOut).sends(&["pay-out"]),
    row(Action::OpenDrawer, "action-open-day", Icon::Sun).in_menus(&[Menu::Drawer]).permission(Permission::OpenDrawer).sends(&["open-drawer"]),
    row(Action::AssignDrawer, "action-assign-drawer", Icon::Users).in_menus(&[Menu::Drawer]).permission(Permission::AssignDrawer).sends(&["assign-drawer"]),
    row(Action::CountDrawer, "action-count-drawer", Icon::Calculator).in_menus(&[Menu::Drawer]).permission(Permission::CountDrawer).sends(&["count-drawer"]),
    row(Action::ConfirmDate, "action-confirm-date", Icon::Sun).in_menus(&[Menu::Drawer]).permission(Permission::SetClock).sends(&["confirm-date"]),

    row(Action::ReportX, "action-report-x", Icon::ChartColumn).in_menus(&[Menu::Manager]).permission(Permission::ReportX).sends(&["print-report"]),
    row(Action::Items, "action-items", Icon::Tags).in_menus(&[Menu::Manager]).permission(Permission::EditItem).sends(&["catalog-items", "unknown-codes"]),
    row(Action::Stock, "action-stock", Icon::Package).in_menus(&[Menu::Manager]).permission(Permission::ReceiveStock).sends(&["stock", "transfer"]),
    row(Action::Employees, "action-employees", Icon::Users).for_managers().sends(&["employees", "admin", "begin-manager-access", "end-manager-access"]),
    row(Action::Devices, "action-devices", Icon::Printer).for_managers().sends(&["devices"]),
    row(Action::Invite, "action-invite", Icon::MonitorUp).for_managers().sends(&["invite"]),
    row(Action::Exceptions, "action-exceptions", Icon::TriangleAlert).for_managers().sends(&["access-changes"]),
    row(Action::AddItem, "action-add-item", Icon::PackagePlus).in_menus(&[Menu::Manager]).permission(Permission::AddItem).sends(&["admin"]),
    row(Action::Enroll, "head-office", Icon::Building2).for_managers().sends(&["enroll"]),
    row(Action::Backup, "action-backup", Icon::HardDrive).for_managers().sends(&["backup", "print-recovery-key"]),
    row(Action::Training, "action-training", Icon::GraduationCap).in_menus(&[Menu::Manager]).permission(Permission::Training)
        .sends(&["begin-training", "end-training"]),
    row(Action::Wifi, "action-wifi", Icon::Wifi).in_menus(&[Menu::Manager]).requires(Role::Manager),
    row(Action::ContinueWithoutLanes, "action-continue", Icon::Unplug).for_managers()
        .sends(&["continue-without-lanes"]),

    row(Action::EditItem, "action-edit-item", Icon::Pencil).key(Key::Ctrl('E')).in_menus(&[Menu::Line]).permission(Permission::EditItem).sends(&["item", "admin"]),
    row(Action::CustomAmount, "action-custom-amount", Icon::CirclePlus).key(Key::Ctrl('K')).sends(&["custom-amount"]),

    row(Action::GiftCard, "action-gift-card", Icon::Gift).in_menus(&[Menu::Pay]).sends(&["tender", "gift-card"]),
    tender_row(Action::Points, "action-points", Icon::Star),
    tender_row(Action::Voucher, "action-voucher", Icon::Ticket),
    tender_row(Action::StoreCredit, "action-store-credit", Icon::Receipt),
    tender_row(Action::Account, "action-account", Icon::UserCheck),
    row(Action::Check, "action-check", Icon::PenLine).in_menus(&[Menu::Pay]).permission(Permission::AcceptCheck).sends(&["tender"]),
    tender_row(Action::ForeignCash, "action-foreign-cash", Icon::Globe),
    tender_row(Action::Ebt, "action-ebt", Icon::Ticket),
    row(Action::PriceForTender, "action-price-by-tender", Icon::Tag).in_menus(&[Menu::Pay]).sends(&["quote"]),
    row(Action::RefundToOtherTender, "action-refund-to-other-tender", Icon::Undo2).in_menus(&[Menu::Pay]).permission(Permission::OverrideRefundMethod)
        .sends(&["override-refund-method"]),
    row(Action::CancelPayment, "action-cancel-payments", Icon::Undo2).in_menus(&[Menu::Pay]).sends(&["cancel-tender"]),
    row(Action::CancelCard, "action-cancel-card", Icon::Ban).sends(&["cancel-card"]),
    row(Action::AbandonCardPayment, "action-resolve-card-later", Icon::UserCheck).in_menus(&[Menu::Pay]).requires(Role::Supervisor).sends(&["defer-card"]),

    row(Action::ChangeCustomer, "action-change-customer", Icon::Users).in_menus(&[Menu::Customer]).sends(&["customers"]),
    row(Action::UnsetCustomer, "action-unset-customer", Icon::X).in_menus(&[Menu::Customer]).sends(&["unset-customer"]),
    row(Action::Purchases, "action-purchases", Icon::History).in_menus(&[Menu::Customer]).sends(&["purchases"]),
    row(Action::EditCustomer, "action-edit-customer", Icon::Pencil).in_menus(&[Menu::Customer]).sends(&["edit-customer"]),
    row(Action::PayAccount, "action-pay-account", Icon::Coins).in_menus(&[Menu::Customer]).sends(&["pay-account"]),
    row(Action::NewCustomer, "action-new-customer", Icon::UserPlus).sends(&["create-customer"]),

    row(Action::LastReceipt, "action-last-receipt", Icon::Receipt).in_menus(&[Menu::Returns]).sends(&["receipt"]),
    row(Action::ReturnWithoutReceipt, "action-return-without-receipt", Icon::PackageOpen).in_menus(&[Menu::Returns]).permission(Permission::ReturnUnreceipted)
        .sends(&["return-unreceipted"]),
    row(Action::Receipts, "action-receipts", Icon::Search).in_menus(&[Menu::Returns]).sends(&["receipts", "receipt"]),
    row(Action::BottleReturn, "action-bottle-return", Icon::Recycle).in_menus(&[Menu::Returns]).permission(Permission::BottleReturn).sends(&["bottle-return"]),
    row(Action::VoidReceipt, "action-void-receipt", Icon::Ban).key(Key::Ctrl('U')).permission(Permission::VoidReceipt).sends(&["void-receipt"]),
    row(Action::ReturnItems, "action-return-items", Icon::Undo2).sends(&["return", "return-lines"]),
];

/// Returns the command table row for an action.
pub fn command_info(action: Action) -> &'static CommandInfo {
    let row = COMMANDS.iter().find(|row| row.action == action);
    row.unwrap_or(&COMMANDS[0])
}

/// Returns the action of the key with this [name](Key::name).
pub fn action_for_key(name: &str) -> Option<Action> {
    let has_key = |row: &&CommandInfo| row.key.is_some_and(|key| key.name() == name);
    COMMANDS.iter().find(has_key).map(|row| row.action)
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
        assert!(command_info(Action::Back).is_everywhere);
        assert_eq!(action_for_key("Esc"), Some(Action::Back));
    }
}
