//! Tenders, and the payment methods that ask for them.
//!
//! The accessors here return the data of a tender. The properties of its kind are in `tender_kinds`.

use catalog::{CustomerId, Locale};
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::tender_kinds::rule_kind;
use crate::{Account, BearerCode, CardPayment, CartId, LimitedResource, MaskCodes, TenderLocation};

pub const EBT_TENDER_KIND: &str = "ebt";
/// The prefix that turns a custom tender's name into its kind.
const CUSTOM_KIND_PREFIX: &str = "custom:";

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
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, strum::IntoStaticStr)]
#[serde(tag = "kind", rename_all = "kebab-case", deny_unknown_fields)]
#[strum(serialize_all = "kebab-case")]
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
    /// Returns the name of the resulting tender type. See [`crate::Tender::kind`].
    pub fn kind(&self) -> String {
        match self {
            PaymentMethod::Custom { name } => custom_tender_kind(name),
            _ => <&str>::from(self).to_owned(),
        }
    }

    /// Returns the kind whose rules and prices apply. A card is a card on any terminal.
    pub fn rule_kind(&self) -> &'static str {
        rule_kind(self.into())
    }

    pub fn tender_kind(&self) -> TenderKind {
        TenderKind::named(self.into())
    }

    pub fn foreign_currency(&self) -> Option<&str> {
        match self {
            PaymentMethod::ForeignCash { currency } => Some(currency),
            _ => None,
        }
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

/// Returns the kind of the custom tender with this name. See [`crate::Tender::kind`].
pub fn custom_tender_kind(name: &str) -> String {
    format!("{CUSTOM_KIND_PREFIX}{name}")
}

/// Returns the name in a custom tender's kind, or `None` for any other kind.
pub fn custom_tender_name(kind: &str) -> Option<&str> {
    kind.strip_prefix(CUSTOM_KIND_PREFIX)
}

/// Returns the localized name of a tender kind (see [`crate::Tender::kind`]), or `None` if this release does
/// not know the kind.
pub fn localize_tender_kind(kind: &str, locale: impl Into<Locale>) -> Option<&str> {
    custom_tender_name(kind).or_else(|| i18n::TEXTS.find(locale, &format!("tender-{kind}")))
}

/// A payment or refund.
#[derive(
    Clone,
    Debug,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    JsonSchema,
    strum::IntoStaticStr,
    strum::EnumDiscriminants,
)]
#[strum_discriminants(name(TenderKind), derive(strum::IntoStaticStr, strum::EnumString))]
#[strum_discriminants(strum(serialize_all = "kebab-case"))]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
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
        kind: String,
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
            Tender::Custom { kind, .. } => Account::CustomTender(kind.clone()),
        }
    }

    /// Whether this is cash in the store's currency.
    pub fn is_cash(&self) -> bool {
        matches!(self, Tender::Cash { .. })
    }

    pub fn is_rounding(&self) -> bool {
        self.properties().location == TenderLocation::Nowhere
    }

    pub fn is_in_drawer(&self) -> bool {
        self.properties().location == TenderLocation::Drawer
    }

    /// Returns the key and the face value of a check, a voucher or foreign cash. See [`Account::DrawerItems`].
    pub fn drawer_item(&self) -> Option<(String, Money)> {
        match self {
            Tender::ForeignCash { given, .. } => Some((given.currency().to_string(), *given)),
            Tender::Check { amount: face, .. } | Tender::Voucher { face, .. } => {
                Some((self.kind().to_owned(), *face))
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

    /// Returns the name of the tender type, such as `cash` or `gift-card`, as used in totals and reports.
    /// Each custom tender is a kind of its own.
    pub fn kind(&self) -> &str {
        match self {
            Tender::Custom { kind, .. } => kind,
            _ => self.into(),
        }
    }

    /// Returns the kind whose rules apply. See [`crate::PaymentMethod::rule_kind`].
    pub fn rule_kind(&self) -> &str {
        rule_kind(self.kind())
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
