//! The state of a payment at the register, and the panels that it uses. This module does not depend on egui.

use itertools::Itertools;
use model::{
    Command, ExpectedSale, PaymentMethod, RefundOption, RefusedScan, Tender, TenderCommand,
    TenderKind,
};
use money::{Currency, Money};

use crate::commands::{Action, Menu, command_info};
use crate::panel::Panel;
use crate::state::Model;

/// The window's state for payments.
#[derive(Clone, Debug, Default)]
pub struct PaymentScreen {
    /// Whether the running job was entered before the sale's current balance was on screen.
    pub is_balance_unseen: bool,

    /// The tenders that the command in flight removes from the sale.
    pub removed_tenders: Vec<Tender>,
    /// Whether the cashier asked to cancel the pending card request, which the terminal reports as a decline.
    pub is_card_canceled: bool,
    /// The page of refused scans that is shown.
    pub refused_page: usize,
}

/// A tender that the cashier has asked for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaymentAttempt {
    /// The payment method, or `None` for cash.
    pub with: Option<PaymentMethod>,
    pub amount: Option<String>,
    pub sale: ExpectedSale,
}

impl PaymentAttempt {
    /// Returns the attempt behind a tender command.
    pub fn from_command(command: &Command) -> Option<PaymentAttempt> {
        let (with, amount, expect) = match command {
            Command::Tender(TenderCommand::TenderCash { amount, expect }) => (None, amount, expect),
            Command::Tender(TenderCommand::Tender {
                with,
                amount,
                expect,
            }) => (Some(with), amount, expect),
            _ => return None,
        };
        Some(PaymentAttempt {
            with: with.cloned(),
            amount: amount.clone(),
            sale: (*expect)?,
        })
    }

    pub fn into_command(self) -> Command {
        let amount = self.amount;
        let expect = Some(self.sale);
        Command::Tender(match self.with {
            None => TenderCommand::TenderCash { amount, expect },
            Some(with) => TenderCommand::Tender {
                with,
                amount,
                expect,
            },
        })
    }

    /// Returns the label of a key that makes this attempt.
    pub fn label(&self, model: &Model) -> String {
        if self.with.is_none() {
            return model.cash_label(self.money());
        }
        let id = if self.sale.due.is_negative() {
            "commit-refund"
        } else {
            "commit-tender"
        };
        t!(
            model,
            id,
            amount = self.money(),
            tender = self.kind().localize(model.locale())
        )
    }

    pub fn is_card(&self) -> bool {
        matches!(self.with, Some(PaymentMethod::Card { .. }))
    }

    pub fn kind(&self) -> TenderKind {
        (self.with.as_ref()).map_or(TenderKind::Cash, PaymentMethod::kind)
    }

    /// Returns the amount that was entered, or else the balance. It is never negative.
    pub fn money(&self) -> Money {
        let currency = self.with.as_ref().and_then(PaymentMethod::foreign_currency);
        let currency = currency.and_then(|code| code.parse().ok());
        let currency = currency.unwrap_or(self.sale.due.currency());
        let entered = self
            .amount
            .as_deref()
            .and_then(|text| Money::parse(text, currency).ok());
        entered.unwrap_or(self.sale.due.abs())
    }
}

/// Returns a method's number if it is still missing, and the message id of the field that asks for it.
pub(crate) fn missing_number(with: &mut PaymentMethod) -> Option<(&mut String, &'static str)> {
    let (number, label) = match with {
        PaymentMethod::GiftCard { number } => (number, "prompt-gift-card"),
        PaymentMethod::Voucher { number } => (number, "prompt-voucher"),
        PaymentMethod::StoreCredit { number } => (number, "prompt-store-credit"),
        PaymentMethod::Check { number } => (number, "prompt-check"),
        _ => return None,
    };
    number.is_empty().then_some((number, label))
}

/// Returns whether a tender has no balance or face value that could fall short of the sale.
pub(crate) fn covers_any_amount(with: &PaymentMethod) -> bool {
    matches!(
        with,
        PaymentMethod::Account | PaymentMethod::Check { .. } | PaymentMethod::Custom { .. }
    )
}

/// Returns whether a refund creates the tender, so that the lane assigns its number.
pub(crate) fn is_issued_by_refund(with: &PaymentMethod) -> bool {
    matches!(with, PaymentMethod::StoreCredit { .. })
}

/// Returns a gift card's number as it may be shown, once it is known.
pub(crate) fn masked_gift_card(with: &PaymentMethod) -> Option<String> {
    match with {
        PaymentMethod::GiftCard { number } if !number.is_empty() => {
            Some(model::BearerCode::from(number.as_str()).to_string())
        }
        _ => None,
    }
}

/// Returns the query for a gift card's balance, once its number is known.
pub(crate) fn balance_query(with: PaymentMethod) -> Option<api::Query> {
    match with {
        PaymentMethod::GiftCard { number } if !number.is_empty() => {
            Some(api::Query::GiftCard { number })
        }
        _ => None,
    }
}

/// A reason to ask before sending a tender. They are checked in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PaymentWarning {
    TotalChanged,
    /// A change to the sale is waiting for approval.
    UnfinishedChange,
}

/// The reason why a card paid nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CardFailure {
    /// The card was refused, so another one may work.
    Declined,
    /// The bank is unreachable, and the amount is above what is left of the store's limit.
    OverOfflineLimit,
    /// The terminal failed, or the payment was canceled there.
    NotCompleted,
}

/// An entry in the list of payment methods.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MethodEntry {
    Do(Action),
    Custom(String),
    Foreign(Currency),
}

impl MethodEntry {
    pub fn label(&self, model: &Model) -> String {
        match self {
            MethodEntry::Do(action) => model.localize(command_info(*action).label_id).to_owned(),
            MethodEntry::Custom(name) => name.clone(),
            MethodEntry::Foreign(currency) => currency.to_string(),
        }
    }
}

/// A step of a payment, shown in place of the item tiles. Each `amount` was typed before the tender was chosen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PaymentPanel {
    Methods {
        entries: Vec<MethodEntry>,
        amount: Option<String>,
    },
    Confirm {
        warning: PaymentWarning,
        attempt: PaymentAttempt,
    },

    /// The card terminal has not taken or refunded `amount`.
    Failed {
        failure: CardFailure,
        amount: Money,
        reason: String,
    },
}

impl PaymentPanel {
    /// Returns the message id of the input line's placeholder.
    pub fn placeholder_id(&self) -> &'static str {
        match self {
            PaymentPanel::Methods { .. } => "prompt-number",
            PaymentPanel::Confirm { .. } => "prompt-choose-answer",
            PaymentPanel::Failed { .. } => "payment-choose-method",
        }
    }
}

/// Returns the key that refunds with a kind of tender.
pub fn refund_key(kind: &TenderKind) -> Action {
    match kind {
        TenderKind::Cash => Action::ExactCash,
        kind if kind.is_card() => Action::Card,
        _ => Action::OtherTenders,
    }
}

/// Returns the tender kind of an action in the list of payment methods.
pub fn action_tender_kind(action: Action) -> Option<TenderKind> {
    Some(match action {
        Action::GiftCard => TenderKind::GiftCard,
        Action::Points => TenderKind::Points,
        Action::Voucher => TenderKind::Voucher,
        Action::StoreCredit => TenderKind::StoreCredit,
        Action::Account => TenderKind::Account,
        Action::Check => TenderKind::Check,
        Action::ForeignCash => TenderKind::ForeignCash,
        Action::Ebt => TenderKind::Ebt,
        _ => return None,
    })
}

impl Model {
    /// Returns the open sale's refused scans, oldest first.
    pub fn refused_scans(&self) -> &[RefusedScan] {
        self.cart().map_or(&[], |cart| &cart.refused_scans)
    }

    /// Returns the amount to enter on the standalone terminal, until the cashier reports the outcome. It is negative
    /// for a refund.
    pub fn standalone_request(&self) -> Option<Money> {
        self.cart()?.standalone_request
    }

    /// Returns whether the sale is frozen until a card terminal of either kind has answered.
    pub fn awaits_terminal(&self) -> bool {
        self.pending_card_request().is_some() || self.standalone_request().is_some()
    }

    /// Returns the cart and the balance that are on screen.
    pub fn shown_sale(&self) -> Option<ExpectedSale> {
        let cart = self.cart()?;
        Some(ExpectedSale {
            cart: cart.id,
            version: Some(cart.version),
            due: self.balance_due()?,
        })
    }

    /// Returns the tenders that the sale can be refunded to.
    pub fn refund_options(&self) -> &[RefundOption] {
        self.view.as_ref().map_or(&[], |view| &view.keys.refunds)
    }

    /// Returns whether the sale owes the customer money.
    pub fn is_refund(&self) -> bool {
        self.balance_due().is_some_and(Money::is_negative)
    }

    /// Returns the message id of the label of the balance.
    pub fn balance_label_id(&self) -> &'static str {
        if self.is_refund() {
            "to-give-back"
        } else {
            "to-pay"
        }
    }

    /// Returns the amount that was typed before the list of payment methods was opened.
    pub fn listed_amount(&self) -> Option<String> {
        match self.payment_panel()? {
            PaymentPanel::Methods { amount, .. } => amount.clone(),
            _ => None,
        }
    }

    pub fn payment_panel(&self) -> Option<&PaymentPanel> {
        match self.panels.last()? {
            Panel::Payment(panel) => Some(panel),
            _ => None,
        }
    }

    /// Returns the amount in the input line.
    pub fn typed_amount(&self) -> Option<String> {
        self.parse_amount(self.entry.text())
    }

    /// Returns the amount that can be refunded with a tender of this kind.
    pub fn refundable_with(&self, kind: &TenderKind) -> Option<Money> {
        let mut options = self.refund_options().iter();
        Some(options.find(|option| option.kind == *kind)?.amount)
    }

    /// Returns the entries of the Other payment panel that apply to this store and sale.
    pub fn payment_methods(&self) -> Vec<MethodEntry> {
        let Some(view) = &self.view else {
            return Vec::new();
        };
        let actions = Menu::Pay.entries().map(|row| row.action);
        let actions = actions.filter(|action| self.is_offered(*action));
        let (methods, others): (Vec<_>, Vec<_>) =
            actions.partition(|action| action_tender_kind(*action).is_some());
        let defined = view.tenders.types.custom.iter().map(String::as_str);
        let refunds = self.refund_options().iter();
        let names = defined.chain(refunds.filter_map(|option| option.kind.custom_name()));
        let custom = names.unique().map(|name| MethodEntry::Custom(name.into()));
        methods
            .into_iter()
            .map(MethodEntry::Do)
            .chain(custom)
            .chain(others.into_iter().map(MethodEntry::Do))
            .collect()
    }
}
