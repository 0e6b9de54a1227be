//! Tenders, and the payment methods that ask for them.
//!
//! The accessors here return the data of a tender. The properties of its kind are in [`TenderKind::properties`].

use catalog::{CustomerId, Locale, TenderKind, TenderLocation};
use money::{Currency, Money};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Account, BearerCode, CardPayment, CartId, LimitedResource, MaskCodes};

/// The sale that the cashier saw when taking a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ExpectedSale {
    pub cart: CartId,
    /// See [`crate::Cart::version`]. If it is absent, only the cart and the balance are compared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<u32>,
    /// The balance due, which is negative for a refund.
    pub due: Money,
}

/// A payment method other than cash in the store's currency.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
pub enum PaymentMethod {
    /// Foreign cash that the store accepts.
    ForeignCash {
        currency: String,
    },
    Voucher {
        number: String,
    },
    Check {
        number: String,
    },
    /// Store credit. The amount defaults to the amount due or the balance, whichever is less.
    StoreCredit {
        number: String,
    },
    /// A gift card. The amount defaults to the amount due or the balance, whichever is less.
    GiftCard {
        number: String,
    },
    /// The customer's loyalty points. The amount defaults to as many points as possible.
    Points,
    /// EBT (SNAP benefits). The amount defaults to the pre-tax cost of all eligible items.
    Ebt,
    /// A charge to the account of the sale's customer.
    Account,
    /// A card at the lane's terminal. Refunds go to the card that originally paid.
    Card {
        /// A tip on top of the amount.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        tip: Option<String>,
    },
    /// A card that a standalone terminal has already charged or refunded.
    StandaloneCard,
    /// One of the store's custom tenders.
    Custom {
        name: String,
    },
}

impl PaymentMethod {
    /// Returns the kind of the resulting tender.
    pub fn kind(&self) -> TenderKind {
        match self {
            PaymentMethod::ForeignCash { .. } => TenderKind::ForeignCash,
            PaymentMethod::Voucher { .. } => TenderKind::Voucher,
            PaymentMethod::Check { .. } => TenderKind::Check,
            PaymentMethod::StoreCredit { .. } => TenderKind::StoreCredit,
            PaymentMethod::GiftCard { .. } => TenderKind::GiftCard,
            PaymentMethod::Points => TenderKind::Points,
            PaymentMethod::Ebt => TenderKind::Ebt,
            PaymentMethod::Account => TenderKind::Account,
            PaymentMethod::Card { .. } => TenderKind::Card,
            PaymentMethod::StandaloneCard => TenderKind::StandaloneCard,
            PaymentMethod::Custom { name } => TenderKind::Custom(name.clone()),
        }
    }

    pub fn foreign_currency(&self) -> Option<&str> {
        match self {
            PaymentMethod::ForeignCash { currency } => Some(currency),
            _ => None,
        }
    }

    /// Whether the law limits the payment to certain items.
    pub fn is_for_eligible_items(&self) -> bool {
        matches!(self, PaymentMethod::Ebt)
    }

    /// Whether the payment reports what a standalone terminal has already done.
    pub fn answers_terminal(&self) -> bool {
        matches!(self, PaymentMethod::StandaloneCard)
    }

    /// Returns the gift card or store credit that the customer presents. Store credit that a refund issues
    /// has no number yet.
    pub fn stored_value(&self) -> Option<LimitedResource> {
        match self {
            PaymentMethod::GiftCard { number } => {
                Some(LimitedResource::GiftCard(number.as_str().into()))
            }
            PaymentMethod::StoreCredit { number } if number.contains(char::is_numeric) => {
                Some(LimitedResource::StoreCredit(number.as_str().into()))
            }
            _ => None,
        }
    }
}

/// The key under which a drawer counts one kind of money: a currency code, `check` or `voucher`.
// Currency codes are in upper case, so the keys sort like their text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
#[derive(derive_more::Display)]
pub enum DrawerKey {
    Cash(Currency),
    /// Checks or vouchers.
    Paper(TenderKind),
}

impl DrawerKey {
    /// Returns the kind and the account of the items under this key. Local cash is not one of a drawer's items.
    pub fn item_kind(&self) -> (TenderKind, Account) {
        match self {
            DrawerKey::Paper(TenderKind::Check) => (TenderKind::Check, Account::Checks),
            DrawerKey::Paper(TenderKind::Voucher) => (TenderKind::Voucher, Account::Vouchers),
            _ => (TenderKind::ForeignCash, Account::ForeignCash),
        }
    }

    /// Returns the currency of the face values. `local` is the store's currency.
    pub fn currency(&self, local: Currency) -> Currency {
        match self {
            DrawerKey::Cash(currency) => *currency,
            DrawerKey::Paper(_) => local,
        }
    }

    pub fn localize(&self, locale: Locale) -> &str {
        match self {
            DrawerKey::Cash(currency) => currency.code(),
            DrawerKey::Paper(kind) => kind.localize(locale),
        }
    }
}

/// A payment or refund.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Tender {
    Cash {
        amount: Money,
    },
    /// The difference from rounding to the smallest coin.
    Rounding {
        amount: Money,
    },
    ForeignCash {
        given: Money,
        /// The exchange rate to the store's currency.
        rate: String,
        amount: Money,
    },
    Voucher {
        number: BearerCode,
        /// The face value printed on the voucher.
        face: Money,
        amount: Money,
    },
    Check {
        number: String,
        amount: Money,
    },
    /// Store credit that is spent, or issued if the amount is negative.
    StoreCredit {
        number: BearerCode,
        amount: Money,
    },
    Account {
        customer: CustomerId,
        amount: Money,
    },
    /// A gift card that is debited, or credited if the amount is negative.
    GiftCard {
        number: BearerCode,
        amount: Money,
        /// The remaining balance, as far as the lane knew.
        balance: Money,
    },
    /// Loyalty points that are spent, or credited if the amount is negative.
    Points {
        customer: CustomerId,
        points: i64,
        amount: Money,
        /// The customer's remaining balance as far as the lane knew, excluding points earned by this sale.
        balance: i64,
    },
    /// EBT (SNAP benefits), charged or refunded at a separate terminal.
    Ebt {
        amount: Money,
        /// The amount covered on each line, by line number.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        lines: Vec<(u32, Money)>,
    },
    /// A card charge, or a refund if the amount is negative.
    Card {
        amount: Money,
        card: Box<CardPayment>,
    },
    /// A card charge or refund that the cashier confirmed on a standalone terminal.
    StandaloneCard {
        amount: Money,
    },
    /// A payment or refund with a tender that the store defines.
    Custom {
        /// The tender's name with the prefix `custom:`.
        kind: TenderKind,
        amount: Money,
    },
}

/// Borrows a tender's amount, mutably if the tender is borrowed mutably.
macro_rules! amount_field {
    ($tender:expr) => {
        match $tender {
            Tender::Cash { amount }
            | Tender::Rounding { amount }
            | Tender::ForeignCash { amount, .. }
            | Tender::Voucher { amount, .. }
            | Tender::Check { amount, .. }
            | Tender::StoreCredit { amount, .. }
            | Tender::Account { amount, .. }
            | Tender::GiftCard { amount, .. }
            | Tender::Points { amount, .. }
            | Tender::Ebt { amount, .. }
            | Tender::StandaloneCard { amount }
            | Tender::Custom { amount, .. }
            | Tender::Card { amount, .. } => amount,
        }
    };
}

impl Tender {
    /// Returns a tender of a kind that the cashier states, or `None` for a kind that needs more than an amount.
    pub fn stated(kind: &TenderKind, amount: Money) -> Option<Tender> {
        match kind {
            TenderKind::Cash => Some(Tender::Cash { amount }),
            TenderKind::StandaloneCard => Some(Tender::StandaloneCard { amount }),
            TenderKind::Custom(_) => Some(Tender::Custom {
                kind: kind.clone(),
                amount,
            }),
            _ => None,
        }
    }

    pub fn amount(&self) -> Money {
        *amount_field!(self)
    }

    /// Returns the tender that undoes this one. The caller updates any remaining balance in it.
    pub fn negated(mut self) -> Tender {
        match &mut self {
            Tender::ForeignCash { given: face, .. } | Tender::Voucher { face, .. } => {
                *face = -*face
            }
            Tender::Ebt { lines, .. } => lines.clear(),
            Tender::Points { points, .. } => *points = -*points,
            _ => {}
        }

        let amount = amount_field!(&mut self);
        *amount = -*amount;
        self
    }

    /// Returns the account that this tender is paid into.
    pub fn account(&self) -> Account {
        match self {
            Tender::Cash { .. } => Account::Cash,
            Tender::Rounding { .. } => Account::Rounding,
            Tender::ForeignCash { .. } => Account::ForeignCash,
            Tender::Voucher { .. } => Account::Vouchers,
            Tender::Check { .. } => Account::Checks,
            Tender::StoreCredit { number, .. } => Account::StoreCredit(number.clone()),
            Tender::Account { customer, .. } => Account::Receivable(customer.clone()),
            Tender::GiftCard { number, .. } => Account::GiftCard(number.clone()),
            Tender::Points { .. } => Account::PointsRedeemed,
            Tender::Ebt { .. } => Account::Ebt,
            Tender::Card { card, .. } => Account::CardClearing(card.terminal.clone()),
            Tender::StandaloneCard { .. } => Account::StandaloneCard,
            Tender::Custom { kind, .. } => Account::CustomTender(kind.to_string()),
        }
    }

    /// Whether this is cash in the store's currency.
    pub fn is_cash(&self) -> bool {
        matches!(self, Tender::Cash { .. })
    }

    pub fn is_rounding(&self) -> bool {
        self.kind().properties().location == TenderLocation::Nowhere
    }

    pub fn is_in_drawer(&self) -> bool {
        self.kind().properties().location == TenderLocation::Drawer
    }

    /// Returns the key and the face value of a check, a voucher or foreign cash. See [`Account::DrawerItems`].
    pub fn drawer_item(&self) -> Option<(DrawerKey, Money)> {
        match self {
            Tender::ForeignCash { given, .. } => Some((DrawerKey::Cash(given.currency()), *given)),
            Tender::Check { amount: face, .. } | Tender::Voucher { face, .. } => {
                Some((DrawerKey::Paper(self.kind()), *face))
            }
            _ => None,
        }
    }

    /// Returns the foreign cash that was handed over.
    pub fn foreign_amount(&self) -> Option<Money> {
        match self {
            Tender::ForeignCash { given, .. } => Some(*given),
            _ => None,
        }
    }

    /// Returns the payment or refund at the lane's card terminal.
    pub fn card(&self) -> Option<&CardPayment> {
        match self {
            Tender::Card { card, .. } => Some(card),
            _ => None,
        }
    }

    pub fn card_mut(&mut self) -> Option<&mut CardPayment> {
        match self {
            Tender::Card { card, .. } => Some(card),
            _ => None,
        }
    }

    pub fn voucher(&self) -> Option<&BearerCode> {
        match self {
            Tender::Voucher { number, .. } => Some(number),
            _ => None,
        }
    }

    /// Returns the number of the store credit that this refund issues.
    pub fn issued_credit(&self) -> Option<&BearerCode> {
        match self {
            Tender::StoreCredit { number, amount } if amount.is_negative() => Some(number),
            _ => None,
        }
    }

    /// Returns the number of the store credit that this tender spends.
    pub fn spent_credit(&self) -> Option<&BearerCode> {
        match self {
            Tender::StoreCredit { number, amount } if !amount.is_negative() => Some(number),
            _ => None,
        }
    }

    /// Returns a gift card's number and remaining balance.
    pub fn gift_card(&self) -> Option<(&BearerCode, Money)> {
        match self {
            Tender::GiftCard {
                number, balance, ..
            } => Some((number, *balance)),
            _ => None,
        }
    }

    /// Returns the customer and the points that they spend, which are negative for a refund.
    pub fn points(&self) -> Option<(&CustomerId, i64)> {
        match self {
            Tender::Points {
                customer, points, ..
            } => Some((customer, *points)),
            _ => None,
        }
    }

    /// Returns the amount that this tender covers on each line, if it names its lines.
    pub fn covered_lines(&self) -> &[(u32, Money)] {
        match self {
            Tender::Ebt { lines, .. } => lines,
            _ => &[],
        }
    }

    /// Returns the cash that the cardholder receives from the drawer. It is negative if the charge is voided,
    /// because the cardholder then hands that cash back.
    pub fn cash_back(&self) -> Option<Money> {
        let cash = self.card()?.approval.cash_back?;
        let sign = if self.amount().is_negative() { -1 } else { 1 };
        Some(Money::from_minor(
            cash.minor().saturating_mul(sign),
            cash.currency(),
        ))
    }

    /// Returns the amount a terminal charged on top of the tender amount, tip and cash back. Negative for a
    /// refund.
    pub fn surcharge(&self) -> Option<Money> {
        let card = self.card()?;
        let amount = self.amount();
        let known = amount
            .minor()
            .saturating_abs()
            .saturating_add(card.tip().map_or(0, Money::minor))
            .saturating_add(card.approval.cash_back.map_or(0, Money::minor));
        let extra = card.approval.amount.minor().saturating_sub(known);
        (extra > 0).then(|| Money::from_minor(extra * amount.minor().signum(), amount.currency()))
    }

    /// Returns a card's tip and surcharge in minor units. A void pays them back, but a return does not.
    pub fn extras_minor(&self) -> i64 {
        let extras = [self.card().and_then(CardPayment::tip), self.surcharge()];
        let amounts = extras.into_iter().flatten().map(Money::minor);
        amounts.fold(0, i64::saturating_add)
    }

    pub fn kind(&self) -> TenderKind {
        match self {
            Tender::Cash { .. } => TenderKind::Cash,
            Tender::Rounding { .. } => TenderKind::Rounding,
            Tender::ForeignCash { .. } => TenderKind::ForeignCash,
            Tender::Voucher { .. } => TenderKind::Voucher,
            Tender::Check { .. } => TenderKind::Check,
            Tender::StoreCredit { .. } => TenderKind::StoreCredit,
            Tender::Account { .. } => TenderKind::Account,
            Tender::GiftCard { .. } => TenderKind::GiftCard,
            Tender::Points { .. } => TenderKind::Points,
            Tender::Ebt { .. } => TenderKind::Ebt,
            Tender::Card { .. } => TenderKind::Card,
            Tender::StandaloneCard { .. } => TenderKind::StandaloneCard,
            Tender::Custom { kind, .. } => kind.clone(),
        }
    }
}

impl MaskCodes for Tender {
    fn mask_codes(&mut self) {
        if let Tender::GiftCard { number, .. }
        | Tender::StoreCredit { number, .. }
        | Tender::Voucher { number, .. } = self
        {
            number.mask_codes();
        }
    }
}
