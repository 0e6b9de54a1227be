//! The one table of what a person can do at the window: it drives buttons, keys, menus, the list of keys and
//! tests. Knows no egui.
//!
//! A key means one thing everywhere. Digits that are typed first are its argument.

use std::borrow::Cow;

use catalog::Role;
use lucide_icons::Icon;

/// A key of the keyboard that is not text.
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
    /// A letter with the control key.
    Ctrl(char),
    CtrlDelete,
}

impl Key {
    /// As it is printed on a keyboard.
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

/// Something a person can do at any one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Takes what was typed or scanned.
    Submit,
    /// One step back, never more than one.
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
    /// Takes a line out; pressed again, it comes back.
    Strike,
    Customer,
    Price,
    /// Puts the sale aside; without one, takes one up.
    Hold,
    Returns,
    More,
    PriceCheck,
    Card,
    /// The total; pressed again, exact cash.
    Total,
    OtherWays,
    Lock,
    Print,
    GiftReceipt,
    Email,
    Approvals,
    /// How the lanes, head office and the devices stand.
    State,
    /// Gives the last part of a payment, a coupon or a discount back.
    TakeBack,
    Fullscreen,
    // Menus and what stands in them.
    Note,
    Reference,
    Tax,
    Why,
    NewestPrices,
    KeepQuote,
    KeepOrder,
    VoidSale,
    Drawer,
    Day,
    Training,
    PrintElsewhere,
    CustomerDisplay,
    Look,
    Letters,
    Calibrate,
    SignOut,
    OpenDrawer,
    AssignDrawer,
    NoSale,
    Drop,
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
    ImportGoods,
    /// Goods that were scanned and have no name yet.
    NameItem,
    GiftCard,
    Points,
    Voucher,
    CreditNote,
    Account,
    Cheque,
    FoodStamps,
    ForeignCash,
    /// The price with another tender.
    PriceWith,
    RefundOtherwise,
    TakeOver,
    GiveAllBack,
    CancelCard,
    LeaveCard,
    OtherCustomer,
    NewCustomer,
    UnsetCustomer,
    PayAccount,
    EditCustomer,
    Purchases,
    MergeCustomer,
    EraseCustomer,
    LastReceipt,
    ReceiptByNumber,
    ReturnLoose,
    Empties,
    VoidReceipt,
    /// Takes back what is marked on a receipt.
    TakeGoodsBack,
}

/// Where somebody is: what the screen asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Situation {
    Starting,
    /// There is no shop here yet.
    FirstRun,
    SignIn,
    Locked,
    /// Something must be answered before the sale goes on.
    Question,
    /// Something was opened in the place of the tiles.
    Panel,
    Sale,
    Paying,
    /// The sale is paid, and what goes back is shown.
    Change,
}

const EVERYWHERE: &[Situation] = &[
    Situation::Starting,
    Situation::FirstRun,
    Situation::SignIn,
    Situation::Locked,
    Situation::Question,
    Situation::Panel,
    Situation::Sale,
    Situation::Paying,
    Situation::Change,
];
/// Where somebody works and nothing has to be answered first.
const WORK: &[Situation] = &[
    Situation::Panel,
    Situation::Sale,
    Situation::Paying,
    Situation::Change,
];

/// Keys that are opened together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Menu {
    /// What can be done with a line of the sale.
    Line,
    More,
    Drawer,
    Day,
    Pay,
    Customer,
    Returns,
}

impl Menu {
    /// The id of its title.
    pub fn text(self) -> &'static str {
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

    /// What stands in it, in the order of the table.
    pub fn rows(self) -> impl Iterator<Item = &'static CommandInfo> {
        COMMANDS.iter().filter(move |row| row.menus.contains(&self))
    }
}

/// One row of the table.
#[derive(Clone, Copy, Debug)]
pub struct CommandInfo {
    pub action: Action,
    pub key: Option<Key>,
    /// The id of the words on its button. What it does with digits before it is said by the same id with
    /// `-digits` behind it.
    pub text: &'static str,
    pub icon: Icon,
    pub places: &'static [Situation],
    pub menus: &'static [Menu],
    /// What it does with what is typed before it, or pressed again: the id of the words for that.
    pub digits: Option<&'static str>,
    /// Who may do it in a store that sets nothing else.
    pub role: Role,
    /// Nobody can approve it for others, so they are not offered it.
    pub is_exclusive: bool,
    /// The commands and queries of a lane that it leads to.
    pub gives: &'static [&'static str],
}

const fn row(action: Action, text: &'static str, icon: Icon) -> CommandInfo {
    CommandInfo {
        action,
        key: None,
        text,
        icon,
        places: WORK,
        menus: &[],
        digits: None,
        role: Role::Cashier,
        is_exclusive: false,
        gives: &[],
    }
}

impl CommandInfo {
    const fn key(self, key: Key) -> CommandInfo {
        CommandInfo {
            key: Some(key),
            ..self
        }
    }

    const fn f(self, number: u8) -> CommandInfo {
        self.key(Key::F(number))
    }

    const fn digits(self, text: &'static str) -> CommandInfo {
        CommandInfo {
            digits: Some(text),
            ..self
        }
    }

    const fn everywhere(self) -> CommandInfo {
        CommandInfo {
            places: EVERYWHERE,
            ..self
        }
    }

    const fn within(self, menus: &'static [Menu]) -> CommandInfo {
        CommandInfo { menus, ..self }
    }

    const fn by(self, role: Role) -> CommandInfo {
        CommandInfo { role, ..self }
    }

    const fn managers_only(self) -> CommandInfo {
        CommandInfo {
            is_exclusive: true,
            ..self.by(Role::Manager)
        }
    }

    const fn gives(self, gives: &'static [&'static str]) -> CommandInfo {
        CommandInfo { gives, ..self }
    }
}

/// Everything that can be done, in the order of menus and of the list of keys.
#[rustfmt::skip]
pub const COMMANDS: &[CommandInfo] = &[
    row(Action::Submit, "do-submit", Icon::CornerDownLeft).key(Key::Enter).everywhere().digits("do-submit-digits")
        .gives(&["scan", "sell", "set-up", "join", "sign-in", "confirm-age", "confirm-birth", "coupon", "prove"]),
    row(Action::Help, "do-help", Icon::CircleQuestionMark).f(1).everywhere(),
    row(Action::Find, "do-find", Icon::Search).f(2).digits("do-find-digits").gives(&["items", "tiles"]),
    row(Action::Quantity, "do-quantity", Icon::Hash).f(3).digits("do-quantity-digits").within(&[Menu::Line]).gives(&["set-quantity"]),
    row(Action::Strike, "do-strike", Icon::Trash2).f(4).digits("do-strike-digits").within(&[Menu::Line]).gives(&["void-line"]),
    row(Action::Customer, "do-customer", Icon::User).f(5).digits("do-customer-digits")
        .gives(&["set-customer", "customers", "customer"]),
    row(Action::Price, "do-price", Icon::Percent).f(6).digits("do-price-digits").within(&[Menu::Line])
        .gives(&["override-price", "discount"]),
    row(Action::Hold, "do-hold", Icon::Layers).f(7).digits("do-hold-digits").gives(&["suspend", "resume", "slips"]),
    row(Action::Returns, "do-returns", Icon::Undo2).f(8).digits("do-returns-digits").gives(&["receipt"]),
    row(Action::More, "do-more", Icon::Ellipsis).f(9),
    row(Action::PriceCheck, "do-price-check", Icon::Tag).f(10).digits("do-price-check-digits").gives(&["price"]),
    row(Action::Card, "do-card", Icon::CreditCard).f(11).digits("do-card-digits").gives(&["tender"]),
    row(Action::Total, "do-total", Icon::Banknote).f(12).digits("do-total-digits").gives(&["tender-cash"]),
    row(Action::OtherWays, "do-other-ways", Icon::Wallet).key(Key::Insert),
    row(Action::Back, "do-back", Icon::ArrowLeft).key(Key::Escape).everywhere(),
    row(Action::TakeBack, "do-take-back", Icon::X).key(Key::CtrlDelete)
        .gives(&["void-tender", "void-coupon", "void-discount"]),
    row(Action::Print, "do-print", Icon::Printer).key(Key::Ctrl('P')).gives(&["print"]),
    row(Action::Email, "do-email", Icon::Mail).key(Key::Ctrl('M')).gives(&["email"]),
    row(Action::GiftReceipt, "do-gift-receipt", Icon::Gift).key(Key::Ctrl('G')).gives(&["print"]),
    row(Action::Approvals, "do-approvals", Icon::MessageSquare).key(Key::Ctrl('A')).gives(&["approve", "ask-approval", "approved", "at-risk"]),
    row(Action::Up, "do-up", Icon::ArrowUp).key(Key::Up).everywhere(),
    row(Action::Down, "do-down", Icon::ArrowDown).key(Key::Down).everywhere(),
    row(Action::PageUp, "do-up", Icon::ArrowUp).key(Key::PageUp).everywhere(),
    row(Action::PageDown, "do-down", Icon::ArrowDown).key(Key::PageDown).everywhere(),
    row(Action::First, "do-up", Icon::ArrowUp).key(Key::Home).everywhere(),
    row(Action::Last, "do-down", Icon::ArrowDown).key(Key::End).everywhere(),
    row(Action::Erase, "do-erase", Icon::Delete).key(Key::Backspace).everywhere(),
    row(Action::Clear, "do-clear", Icon::Eraser).key(Key::Delete).everywhere(),

    row(Action::Drawer, "do-drawer", Icon::Vault).within(&[Menu::More]),
    row(Action::Day, "do-day", Icon::CalendarDays).within(&[Menu::More]),
    row(Action::Note, "do-note", Icon::StickyNote).within(&[Menu::More, Menu::Line]).gives(&["note"]),
    row(Action::Reference, "do-reference", Icon::FileText).within(&[Menu::More]).gives(&["open-cart"]),
    row(Action::Tax, "do-tax", Icon::Landmark).within(&[Menu::More, Menu::Line]).by(Role::Supervisor).gives(&["override-tax"]),
    row(Action::Why, "do-why", Icon::BadgePercent).within(&[Menu::More, Menu::Line]).gives(&["why"]),
    row(Action::NewestPrices, "do-newest-prices", Icon::RefreshCw).within(&[Menu::More]).gives(&["requote"]),
    row(Action::KeepQuote, "do-keep-quote", Icon::ScrollText).within(&[Menu::More]).gives(&["keep"]),
    row(Action::KeepOrder, "do-keep-order", Icon::Package).within(&[Menu::More]).gives(&["keep"]),
    row(Action::TakeOver, "do-take-over", Icon::MonitorUp).within(&[Menu::More]).gives(&["open-sales", "take-over"]),
    row(Action::VoidSale, "do-void-sale", Icon::Ban).within(&[Menu::More]).gives(&["void-cart"]),
    row(Action::PrintElsewhere, "do-print-elsewhere", Icon::Printer).within(&[Menu::More]).gives(&["print-elsewhere"]),
    row(Action::State, "do-state", Icon::Network).within(&[Menu::More]),
    row(Action::Training, "do-training", Icon::GraduationCap).within(&[Menu::More]).by(Role::Supervisor)
        .gives(&["begin-training", "end-training"]),
    row(Action::CustomerDisplay, "do-customer-display", Icon::Monitor).within(&[Menu::More]),
    row(Action::Look, "do-look", Icon::Contrast).within(&[Menu::More]),
    row(Action::Letters, "do-letters", Icon::ALargeSmall).within(&[Menu::More]),
    row(Action::Fullscreen, "do-fullscreen", Icon::Maximize).key(Key::Ctrl('F')).everywhere().within(&[Menu::More]),
    row(Action::Lock, "do-lock", Icon::Lock).key(Key::Ctrl('L')).within(&[Menu::More]).gives(&["prove"]),
    row(Action::SignOut, "do-sign-out", Icon::LogOut).within(&[Menu::More]).gives(&["sign-out"]),
    row(Action::Calibrate, "do-calibrate", Icon::Ruler).everywhere().within(&[Menu::More]),

    row(Action::NoSale, "do-no-sale", Icon::PackageOpen).within(&[Menu::Drawer]).gives(&["no-sale"]),
    row(Action::Drop, "do-drop", Icon::ArrowDownToLine).within(&[Menu::Drawer]).gives(&["drop"]),
    row(Action::PayIn, "do-pay-in", Icon::Plus).within(&[Menu::Drawer]).gives(&["pay-in"]),
    row(Action::PayOut, "do-pay-out", Icon::Minus).within(&[Menu::Drawer]).by(Role::Supervisor).gives(&["pay-out"]),
    row(Action::OpenDrawer, "do-open-drawer", Icon::Coins).within(&[Menu::Drawer]).gives(&["open-drawer"]),
    row(Action::AssignDrawer, "do-assign-drawer", Icon::Users).within(&[Menu::Drawer]).by(Role::Supervisor).gives(&["assign-drawer"]),
    row(Action::CountDrawer, "do-count-drawer", Icon::Calculator).within(&[Menu::Drawer]).gives(&["count-drawer"]),

    row(Action::OpenDay, "do-open-day", Icon::Sun).within(&[Menu::Day]).gives(&["open-day"]),
    row(Action::ReportX, "do-report-x", Icon::FileText).within(&[Menu::Day]).by(Role::Supervisor).gives(&["report-x"]),
    row(Action::ReportZ, "do-report-z", Icon::ScrollText).within(&[Menu::Day]).by(Role::Supervisor).gives(&["report-z"]),
    row(Action::CloseDay, "do-close-day", Icon::Moon).within(&[Menu::Day]).by(Role::Supervisor).gives(&["close-day"]),
    row(Action::CloseStore, "do-close-store", Icon::Store).within(&[Menu::Day]).by(Role::Manager).gives(&["close-store"]),
    row(Action::Stock, "do-stock", Icon::Package).within(&[Menu::Day]).by(Role::Supervisor).gives(&["stock"]),

    row(Action::NameItem, "do-name-item", Icon::PackagePlus).within(&[Menu::Day]).by(Role::Supervisor).gives(&["add-item"]),
    row(Action::ConfirmDate, "do-confirm-date", Icon::Sun).within(&[Menu::Day]).gives(&["confirm-date"]),
    row(Action::Exceptions, "do-exceptions", Icon::TriangleAlert).within(&[Menu::Day]).managers_only().gives(&["exceptions", "settle"]),
    row(Action::Invite, "do-invite", Icon::MonitorUp).within(&[Menu::Day]).managers_only().gives(&["invite"]),
    row(Action::ImportGoods, "do-import", Icon::FileInput).within(&[Menu::Day]).managers_only()
        .gives(&["goods-files", "import-goods"]),

    row(Action::GiftCard, "do-gift-card", Icon::Gift).within(&[Menu::Pay]).gives(&["tender", "gift-card"]),
    row(Action::Points, "do-points", Icon::Star).within(&[Menu::Pay]).gives(&["tender"]),
    row(Action::Voucher, "do-voucher", Icon::Ticket).within(&[Menu::Pay]).gives(&["tender"]),
    row(Action::CreditNote, "do-credit-note", Icon::Receipt).within(&[Menu::Pay]).gives(&["tender"]),
    row(Action::Account, "do-account", Icon::UserCheck).within(&[Menu::Pay]).gives(&["tender"]),
    row(Action::Cheque, "do-cheque", Icon::PenLine).within(&[Menu::Pay]).gives(&["tender"]),
    row(Action::ForeignCash, "do-foreign-cash", Icon::Globe).within(&[Menu::Pay]).gives(&["tender"]),
    row(Action::FoodStamps, "do-food-stamps", Icon::Ticket).within(&[Menu::Pay]).gives(&["tender"]),
    row(Action::PriceWith, "do-price-with", Icon::Tag).within(&[Menu::Pay]).gives(&["quote"]),
    row(Action::RefundOtherwise, "do-refund-otherwise", Icon::Undo2).within(&[Menu::Pay]).by(Role::Manager)
        .gives(&["refund-otherwise"]),
    row(Action::GiveAllBack, "do-give-all-back", Icon::Undo2).within(&[Menu::Pay]).gives(&["cancel-tender"]),
    row(Action::CancelCard, "do-cancel-card", Icon::Ban).gives(&["cancel-card"]),
    row(Action::LeaveCard, "do-leave-card", Icon::UserCheck).within(&[Menu::Pay]).by(Role::Supervisor).gives(&["leave-card"]),

    row(Action::OtherCustomer, "do-other-customer", Icon::Users).within(&[Menu::Customer]).gives(&["customers"]),
    row(Action::UnsetCustomer, "do-unset-customer", Icon::X).within(&[Menu::Customer]).gives(&["unset-customer"]),
    row(Action::PayAccount, "do-pay-account", Icon::Coins).within(&[Menu::Customer]).gives(&["pay-account"]),
    row(Action::Purchases, "do-purchases", Icon::History).within(&[Menu::Customer]).gives(&["purchases"]),
    row(Action::EditCustomer, "do-edit-customer", Icon::Pencil).within(&[Menu::Customer]).gives(&["edit-customer"]),
    row(Action::MergeCustomer, "do-merge-customer", Icon::Merge).within(&[Menu::Customer]).by(Role::Manager).gives(&["merge-customers"]),
    row(Action::EraseCustomer, "do-erase-customer", Icon::UserX).within(&[Menu::Customer]).by(Role::Manager).gives(&["erase-customer"]),
    row(Action::NewCustomer, "do-new-customer", Icon::UserPlus).gives(&["create-customer"]),

    row(Action::LastReceipt, "do-last-receipt", Icon::Receipt).within(&[Menu::Returns]).gives(&["receipt"]),
    row(Action::ReturnLoose, "do-return-loose", Icon::PackageOpen).within(&[Menu::Returns]).by(Role::Supervisor)
        .gives(&["return-unreceipted"]),
    row(Action::Empties, "do-empties", Icon::Recycle).within(&[Menu::Returns]).gives(&["return-empties"]),
    row(Action::ReceiptByNumber, "do-receipt-number", Icon::Hash).within(&[Menu::Returns]).gives(&["receipt"]),
    row(Action::VoidReceipt, "do-void-receipt", Icon::Ban).by(Role::Supervisor).gives(&["void-receipt"]),
    row(Action::TakeGoodsBack, "do-take-goods-back", Icon::Undo2).gives(&["return"]),
];

/// The table's row for an action.
pub fn info(action: Action) -> &'static CommandInfo {
    let row = COMMANDS.iter().find(|row| row.action == action);
    row.unwrap_or(&COMMANDS[0])
}

/// What a key does.
pub fn action_for(key: Key) -> Option<Action> {
    let row = COMMANDS.iter().find(|row| row.key == Some(key));
    row.map(|row| row.action)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_means_one_thing_everywhere() {
        for (i, one) in COMMANDS.iter().enumerate() {
            for other in &COMMANDS[i + 1..] {
                assert_ne!(one.action, other.action, "{one:?} is listed twice");
                let same = one.key.is_some() && one.key == other.key;
                assert!(
                    !same,
                    "{:?} and {:?} have one key",
                    one.action, other.action
                );
            }
        }
    }

    #[test]
    fn every_place_has_a_way_out() {
        let back = info(Action::Back);
        assert_eq!(back.places, EVERYWHERE);
        assert_eq!(action_for(Key::Escape), Some(Action::Back));
    }
}
