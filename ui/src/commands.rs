//! The table of all actions available in the window. It drives buttons, keys, menus, the help screen and
//! tests. This module does not depend on egui.
//!
//! A key has the same meaning on every screen, and when it is pressed again. Digits typed before a key are its argument.

use std::borrow::Cow;

use catalog::{Permission, Role};
use lucide_icons::Icon;

/// A keyboard key that does not produce text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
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
    ShiftF12,
    /// The + key of the numeric keypad, or Ctrl+Enter. No scanner sends either.
    Commit,
}

impl Key {
    /// Returns the name printed on the keycap.
    pub fn name(self) -> Cow<'static, str> {
        Cow::Borrowed(match self {
            Key::Escape => "Esc",
            Key::Delete => "Del",
            Key::Insert => "Ins",
            Key::ShiftTab => "Shift+Tab",
            Key::PageUp => "PgUp",
            Key::PageDown => "PgDn",
            Key::CtrlDelete => "Ctrl+Del",
            Key::ShiftF12 => "Shift+F12",
            Key::Commit => "Ctrl+Enter",
            Key::F(number) => return Cow::Owned(format!("F{number}")),
            Key::Ctrl(letter) => return Cow::Owned(format!("Ctrl+{letter}")),
            other => other.into(),
        })
    }
}

/// An action that the user can trigger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Identifies the typed or scanned text. It never commits an amount.
    Submit,
    /// Presses the key whose label shows the result of the typed value.
    Commit,
    /// Accepts a value or a payment that was questioned.
    Yes,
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
    VoidLine,
    /// Restores the line that was voided last.
    Undo,
    /// Dismisses the newest refused scan.
    DismissScan,
    Customer,
    Price,
    /// Suspends the open sale, or resumes a suspended one if no sale is open.
    SuspendOrResume,
    Returns,
    More,
    PriceCheck,
    Card,
    /// Tenders the typed amount in cash, or else shows the keypad.
    Total,
    /// Tenders or refunds the whole balance in cash, or finishes a sale that has none.
    ExactCash,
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
    Safe,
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
    /// Refunds an amount for an item on a receipt, which the customer keeps.
    RefundAmount,
    /// Corrects the payment type of a receipt.
    CorrectTender,
    /// Raises the limit on offline card payments.
    AllowOfflineCards,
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
        COMMANDS
            .iter()
            .filter(move |row| [row.menu, row.second_menu].contains(&Some(self)))
    }

    /// Returns the row of an entry in this menu.
    const fn row(self, action: Action, label_id: &'static str, icon: Icon) -> CommandInfo {
        CommandInfo {
            menu: Some(self),
            ..row(action, label_id, icon)
        }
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
    /// The menu that lists the action.
    pub menu: Option<Menu>,
    second_menu: Option<Menu>,
    /// The message id for extra help text, which explains what the key does when it is pressed after typing something.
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
        menu: None,
        second_menu: None,
        help_id: None,
        role: Role::Cashier,
        sends: &[],
    }
}

/// Returns the row of a payment method.
const fn tender_row(action: Action, label_id: &'static str, icon: Icon) -> CommandInfo {
    Menu::Pay.row(action, label_id, icon).sends(&["tender"])
}

/// Returns the row of an entry in the Manager menu that needs that role.
const fn manager_row(action: Action, label_id: &'static str, icon: Icon) -> CommandInfo {
    Menu::Manager
        .row(action, label_id, icon)
        .requires(Role::Manager)
}

/// Returns the row of a key that works on every screen.
const fn global_key(key: Key, action: Action, label_id: &'static str, icon: Icon) -> CommandInfo {
    row(action, label_id, icon).key(key).everywhere()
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

    const fn in_line_menu(self) -> CommandInfo {
        CommandInfo {
            second_menu: Some(Menu::Line),
            ..self
        }
    }

    const fn requires(self, role: Role) -> CommandInfo {
        CommandInfo { role, ..self }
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
    global_key(Key::Enter, Action::Submit, "action-submit", Icon::CornerDownLeft).help_id("action-submit-help")
        .sends(&["scan", "sell", "record-refused-scan", "set-up", "item", "match-lines", "machine-time-zone", "join", "restore", "restore-status",
            "sign-in", "confirm-age", "confirm-birth-date", "coupon"]),
    Menu::Display.row(Action::Help, "action-help", Icon::CircleQuestionMark).function_key(1).everywhere(),
    row(Action::Find, "action-find", Icon::Search).function_key(2).help_id("action-find-help").sends(&["products", "variants", "tiles", "browse", "photo", "other-stock"]),
    Menu::Line.row(Action::Quantity, "action-quantity", Icon::Hash).function_key(3).help_id("action-quantity-help").sends(&["set-quantity"]),
    Menu::Line.row(Action::VoidLine, "action-void-line", Icon::Trash2).function_key(4).sends(&["void-line", "void-row", "merge-row"]),
    row(Action::Customer, "action-customer", Icon::User).function_key(5).help_id("action-customer-help")
        .sends(&["set-customer", "customers", "customer"]),
    Menu::Line.row(Action::Price, "action-price", Icon::Percent).function_key(6).help_id("action-price-help")
        .sends(&["override-price", "discount"]),
    row(Action::SuspendOrResume, "action-hold", Icon::Layers).function_key(7).help_id("action-hold-help").sends(&["suspend", "resume", "suspended-sales"]),
    row(Action::Returns, "action-returns", Icon::Undo2).function_key(8).help_id("action-returns-help").sends(&["receipt"]),
    row(Action::More, "action-more", Icon::Ellipsis).function_key(9),
    row(Action::PriceCheck, "action-price-check", Icon::Tag).function_key(10).help_id("action-price-check-help").sends(&["price"]),
    row(Action::Card, "action-card", Icon::CreditCard).function_key(11).help_id("action-card-help").sends(&["tender"]),
    row(Action::Total, "action-total", Icon::Banknote).function_key(12).help_id("action-total-help").sends(&["tender-cash"]),
    row(Action::ExactCash, "exact", Icon::Banknote).key(Key::ShiftF12).sends(&["tender-cash"]),
    global_key(Key::Commit, Action::Commit, "action-commit", Icon::Check).help_id("action-commit-help"),
    global_key(Key::Ctrl('Y'), Action::Yes, "action-yes", Icon::Check),
    row(Action::Undo, "action-undo-void", Icon::Undo2).key(Key::Ctrl('Z')),
    row(Action::DismissScan, "action-dismiss-scan", Icon::X).key(Key::Ctrl('N')).sends(&["dismiss-scan"]),
    row(Action::OtherTenders, "action-other-tenders", Icon::Wallet).key(Key::Insert),
    global_key(Key::Escape, Action::Back, "action-back", Icon::ArrowLeft),
    row(Action::VoidLast, "action-void-last", Icon::X).key(Key::CtrlDelete)
        .sends(&["void-tender", "void-coupon", "void-discount"]),
    row(Action::Print, "action-print", Icon::Printer).key(Key::Ctrl('P')).sends(&["print"]),
    row(Action::Email, "action-email", Icon::Mail).key(Key::Ctrl('M')).sends(&["email"]),
    row(Action::GiftReceipt, "action-gift-receipt", Icon::Gift).key(Key::Ctrl('G')).sends(&["print"]),
    row(Action::Approvals, "action-approvals", Icon::MessageSquare).key(Key::Ctrl('A')).sends(&["approve", "ask-approval", "approved", "at-risk", "withdraw-approval"]),
    global_key(Key::Ctrl('D'), Action::DeclineApproval, "approval-decline", Icon::Ban).sends(&["decline"]),
    global_key(Key::Ctrl('R'), Action::ForgotPin, "staff-forgot-pin", Icon::KeyRound).sends(&["recover-pin"]),
    global_key(Key::Up, Action::Up, "action-up", Icon::ArrowUp),
    global_key(Key::Down, Action::Down, "action-down", Icon::ArrowDown),
    global_key(Key::PageUp, Action::PageUp, "action-up", Icon::ArrowUp),
    global_key(Key::PageDown, Action::PageDown, "action-down", Icon::ArrowDown),
    global_key(Key::Home, Action::First, "action-up", Icon::ArrowUp),
    global_key(Key::End, Action::Last, "action-down", Icon::ArrowDown),
    global_key(Key::Tab, Action::NextControl, "action-next-control", Icon::ArrowRight),
    global_key(Key::ShiftTab, Action::PreviousControl, "action-previous-control", Icon::ArrowLeft),
    global_key(Key::Left, Action::Left, "action-left", Icon::ArrowLeft),
    global_key(Key::Right, Action::Right, "action-right", Icon::ArrowRight),
    global_key(Key::Backspace, Action::Erase, "action-erase", Icon::Delete),
    global_key(Key::Delete, Action::Clear, "action-clear", Icon::Eraser),

    Menu::More.row(Action::Drawer, "action-drawer", Icon::Vault),
    Menu::More.row(Action::Manager, "menu-manager", Icon::BriefcaseBusiness),
    Menu::More.row(Action::SaleOptions, "menu-sale", Icon::ShoppingCart),
    Menu::More.row(Action::VoidSale, "action-void-sale", Icon::Ban).permission(Permission::VoidSale).sends(&["void-cart"]),
    Menu::More.row(Action::Status, "action-registers", Icon::Network),
    Menu::More.row(Action::DisplaySettings, "menu-display", Icon::Settings),
    Menu::More.row(Action::Lock, "action-lock", Icon::Lock).key(Key::Ctrl('L')).sends(&["lock", "activity"]),
    Menu::More.row(Action::SignOut, "action-sign-out", Icon::LogOut).sends(&["sign-out"]),
    Menu::More.row(Action::BackOffice, "action-back-office", Icon::Smartphone).sends(&["back-office"]),
    Menu::More.row(Action::EndOfDay, "action-close-day", Icon::Moon).permission(Permission::ReportZ).sends(&["end-of-day", "store-sales", "close-day", "report-z", "close-store"]),
    Menu::More.row(Action::ShutDown, "closed-shut-down", Icon::Power).key(Key::Ctrl('Q')).everywhere(),
    Menu::More.row(Action::TakeOver, "action-take-over", Icon::MonitorUp).permission(Permission::TakeOver).sends(&["open-sales", "take-over"]),
    Menu::More.row(Action::RedirectPrinting, "action-redirect-printing", Icon::Printer).sends(&["redirect-print-jobs"]),

    Menu::Sale.row(Action::Note, "action-note", Icon::StickyNote).in_line_menu().sends(&["note"]),
    Menu::Sale.row(Action::Reference, "action-reference", Icon::FileText).sends(&["open-cart"]),
    Menu::Sale.row(Action::Tax, "action-tax", Icon::Landmark).in_line_menu().permission(Permission::OverrideTax).sends(&["override-tax"]),
    Menu::Sale.row(Action::ExplainPrice, "action-price-details", Icon::BadgePercent).in_line_menu().sends(&["explain-price"]),
    Menu::Sale.row(Action::Reprice, "action-reprice", Icon::RefreshCw).sends(&["reprice"]),
    Menu::Sale.row(Action::SaveQuote, "action-save-quote", Icon::ScrollText).sends(&["save-document"]),
    Menu::Sale.row(Action::SaveOrder, "action-save-order", Icon::Package).sends(&["save-document"]),

    Menu::Display.row(Action::ColorScheme, "action-color-scheme", Icon::Contrast),
    Menu::Display.row(Action::TextSize, "action-text-size", Icon::ALargeSmall),
    Menu::Display.row(Action::Fullscreen, "action-fullscreen", Icon::Maximize).key(Key::Ctrl('F')).everywhere(),
    Menu::Display.row(Action::CustomerDisplay, "action-customer-display", Icon::Monitor),
    Menu::Display.row(Action::Calibrate, "action-calibrate", Icon::Ruler).everywhere(),

    Menu::Drawer.row(Action::NoSale, "action-no-sale", Icon::PackageOpen).permission(Permission::NoSale).sends(&["no-sale"]),
    Menu::Drawer.row(Action::CashDrop, "action-cash-drop", Icon::ArrowDownToLine).permission(Permission::CashDrop).sends(&["cash-drop"]),
    Menu::Drawer.row(Action::PayIn, "action-pay-in", Icon::Plus).permission(Permission::PayIn).sends(&["pay-in"]),
    Menu::Drawer.row(Action::PayOut, "action-pay-out", Icon::Minus).permission(Permission::PayOut).sends(&["pay-out"]),
    Menu::Drawer.row(Action::OpenDrawer, "action-open-day", Icon::Sun).permission(Permission::OpenDrawer).sends(&["open-drawer"]),
    Menu::Drawer.row(Action::AssignDrawer, "action-assign-drawer", Icon::Users).permission(Permission::AssignDrawer).sends(&["assign-drawer"]),
    Menu::Drawer.row(Action::CountDrawer, "action-count-drawer", Icon::Calculator).permission(Permission::CountDrawer).sends(&["count-drawer"]),
    Menu::Drawer.row(Action::ConfirmDate, "action-confirm-date", Icon::Sun).permission(Permission::SetClock).sends(&["confirm-date"]),

    Menu::Manager.row(Action::ReportX, "action-report-x", Icon::ChartColumn).permission(Permission::ReportX).sends(&["print-report"]),
    Menu::Manager.row(Action::Items, "action-items", Icon::Tags).permission(Permission::EditItem).sends(&["catalog-items", "unknown-codes"]),
    Menu::Manager.row(Action::Stock, "action-stock", Icon::Package).permission(Permission::ReceiveStock).sends(&["stock", "transfer"]),
    Menu::Manager.row(Action::Safe, "action-safe", Icon::Vault).permission(Permission::ManageSafe).sends(&["count-safe", "move-cash"]),
    manager_row(Action::Employees, "action-employees", Icon::Users).sends(&["employees", "admin", "begin-manager-access", "end-manager-access"]),
    manager_row(Action::Devices, "action-devices", Icon::Printer).sends(&["devices"]),
    manager_row(Action::Invite, "action-invite", Icon::MonitorUp).sends(&["invite"]),
    manager_row(Action::Exceptions, "action-exceptions", Icon::TriangleAlert).sends(&["access-changes"]),
    Menu::Manager.row(Action::AddItem, "action-add-item", Icon::PackagePlus).permission(Permission::AddItem).sends(&["admin"]),
    manager_row(Action::Enroll, "head-office", Icon::Building2).sends(&["enroll"]),
    manager_row(Action::Backup, "action-backup", Icon::HardDrive).sends(&["backup", "print-recovery-key"]),
    Menu::Manager.row(Action::Training, "action-training", Icon::GraduationCap).permission(Permission::Training)
        .sends(&["begin-training", "end-training"]),
    manager_row(Action::Wifi, "action-wifi", Icon::Wifi),
    manager_row(Action::ContinueWithoutLanes, "action-continue", Icon::Unplug)
        .sends(&["continue-without-lanes"]),
    manager_row(Action::AllowOfflineCards, "action-allow-offline-cards", Icon::CreditCard).sends(&["admin"]),

    Menu::Line.row(Action::EditItem, "action-edit-item", Icon::Pencil).key(Key::Ctrl('E')).permission(Permission::EditItem).sends(&["item", "admin"]),
    row(Action::CustomAmount, "action-custom-amount", Icon::CirclePlus).key(Key::Ctrl('K')).sends(&["custom-amount"]),

    Menu::Pay.row(Action::GiftCard, "action-gift-card", Icon::Gift).sends(&["tender", "gift-card"]),
    tender_row(Action::Points, "action-points", Icon::Star),
    tender_row(Action::Voucher, "action-voucher", Icon::Ticket),
    tender_row(Action::StoreCredit, "action-store-credit", Icon::Receipt),
    tender_row(Action::Account, "action-account", Icon::UserCheck),
    Menu::Pay.row(Action::Check, "action-check", Icon::PenLine).permission(Permission::AcceptCheck).sends(&["tender"]),
    tender_row(Action::ForeignCash, "action-foreign-cash", Icon::Globe),
    tender_row(Action::Ebt, "action-ebt", Icon::Ticket),
    Menu::Pay.row(Action::PriceForTender, "action-price-by-tender", Icon::Tag).sends(&["quote"]),
    Menu::Pay.row(Action::RefundToOtherTender, "action-refund-to-other-tender", Icon::Undo2).permission(Permission::OverrideRefundMethod)
        .sends(&["override-refund-method"]),
    Menu::Pay.row(Action::CancelPayment, "action-cancel-payments", Icon::Undo2).sends(&["cancel-tender"]),
    row(Action::CancelCard, "action-cancel-card", Icon::Ban).sends(&["cancel-card"]),
    Menu::Pay.row(Action::AbandonCardPayment, "action-resolve-card-later", Icon::UserCheck).requires(Role::Supervisor).sends(&["defer-card"]),

    Menu::Customer.row(Action::ChangeCustomer, "action-change-customer", Icon::Users).sends(&["customers"]),
    Menu::Customer.row(Action::UnsetCustomer, "action-unset-customer", Icon::X).sends(&["unset-customer"]),
    Menu::Customer.row(Action::Purchases, "action-purchases", Icon::History).sends(&["purchases"]),
    Menu::Customer.row(Action::EditCustomer, "action-edit-customer", Icon::Pencil).sends(&["edit-customer"]),
    Menu::Customer.row(Action::PayAccount, "action-pay-account", Icon::Coins).sends(&["pay-account"]),
    row(Action::NewCustomer, "action-new-customer", Icon::UserPlus).sends(&["create-customer"]),

    Menu::Returns.row(Action::LastReceipt, "action-last-receipt", Icon::Receipt).sends(&["receipt"]),
    Menu::Returns.row(Action::ReturnWithoutReceipt, "action-return-without-receipt", Icon::PackageOpen).permission(Permission::ReturnUnreceipted)
        .sends(&["return-unreceipted"]),
    Menu::Returns.row(Action::Receipts, "action-receipts", Icon::Search).sends(&["receipts", "receipt", "invoices", "issue-invoice", "cancel-invoice", "send-invoice"]),
    Menu::Returns.row(Action::BottleReturn, "action-bottle-return", Icon::Recycle).permission(Permission::BottleReturn).sends(&["bottle-return"]),
    row(Action::VoidReceipt, "action-void-receipt", Icon::Ban).key(Key::Ctrl('U')).permission(Permission::VoidReceipt).sends(&["void-receipt"]),
    row(Action::ReturnItems, "action-return-items", Icon::Undo2).sends(&["return", "return-lines"]),
    row(Action::RefundAmount, "action-refund-amount", Icon::Coins).key(Key::Ctrl('B')).permission(Permission::Return).sends(&["refund-amount"]),
    row(Action::CorrectTender, "action-correct-tender", Icon::ArrowLeftRight).key(Key::Ctrl('T')).permission(Permission::CorrectTender).sends(&["correct-tender"]),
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
