//! Postings: the only way in which value moves.
//!
//! A posting has one source and one destination, so it always balances. Postings are not stored in the
//! journal. [`crate::Event::postings`] derives them from a self-contained event, so a register, the store and
//! head office all get the same ones. See `node/docs/concepts/ledger.md`.

mod events;
mod lines;
mod sums;

use catalog::CustomerId;
use money::Currency;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::lines::{ItemLine, TaxRow, TaxRows, tax_label};
pub use self::sums::{AccountGroup, PostingSum, PostingSums};
use crate::{
    BearerCode, BusinessDay, DrawerKey, LimitedResource, StoreId, TenderKind, account_balance_key,
    gift_card_key, parse_account_balance_key, parse_gift_card_key, parse_points_key, points_key,
};

/// A movement of value, which credits `from` and debits `to`. Both accounts have the same [`AccountUnit`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Posting {
    pub from: Account,
    pub to: Account,
    /// Minor units or points. A refund or reversal is the original posting with a negative amount.
    pub amount: i64,
}

impl Posting {
    pub fn new(from: Account, to: Account, amount: i64) -> Posting {
        Posting { from, to, amount }
    }

    /// Returns both accounts, each with the amount by which it is debited. A credit is negative.
    pub fn debits(&self) -> [(&Account, i64); 2] {
        [
            (&self.from, self.amount.saturating_neg()),
            (&self.to, self.amount),
        ]
    }
}

/// A place where value is, or a reason why it entered or left the store.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, strum::EnumDiscriminants)]
#[strum_discriminants(
    name(AccountClass),
    doc = "An [`Account`] without its details: one line of the chart of accounts.",
    derive(PartialOrd, Ord, Serialize, Deserialize, JsonSchema),
    derive(strum::IntoStaticStr, strum::EnumIter),
    serde(rename_all = "kebab-case"),
    strum(serialize_all = "kebab-case")
)]
pub enum Account {
    /// Local cash in a lane's drawer.
    Cash,
    /// Foreign cash, at its value in the store's currency.
    ForeignCash,
    Checks,
    Vouchers,
    /// The amount that the acquirer owes for this terminal's transactions.
    CardClearing(String),
    StandaloneCard,
    Ebt,
    /// A tender that the store defines, by its kind.
    CustomTender(String),
    /// The cash that stays in counted drawers, until they are opened again.
    ChangeFund,
    Safe,
    /// Cash that was taken to the bank, less cash that was fetched from it.
    Bank,
    /// Payments that are in the drawer of a lane whose sale was taken over, until that lane reports them.
    TakenOver,
    /// The amount that a customer owes on account.
    Receivable(CustomerId),
    /// The settlement with another store of the chain.
    OtherStore(StoreId),
    /// The part of that settlement that is for customers' debts on account.
    OtherStoreDebts(StoreId),
    Inventory,

    /// Goods that were received but not invoiced yet. The suppliers' bills clear it.
    AccruedPurchases,
    GiftCard(BearerCode),
    StoreCredit(BearerCode),
    /// The sale being completed. Every receipt leaves this account unchanged.
    Checkout,
    /// Payments toward the suspended sale with this ticket, such as the deposit on an order.
    Prepaid(String),
    /// Tax owed, by authority, or by tax category if it has only one authority.
    Tax(String),
    BottleDeposits,
    Tips,

    /// The offset of balances that were taken over from a previous system.
    OpeningBalances,

    /// Items sold before discounts, by department. Like returns, voids and discounts, they exclude all tax.
    Sales(String),
    /// Items returned, by department.
    Returns(String),
    /// Items on voided receipts, by department.
    Voids(String),
    Surcharges,
    PaidIn,

    /// A promotion's discounts. The sponsor, if any, reimburses the store.
    Discounts {
        promotion: String,
        sponsor: Option<String>,
    },
    /// The value of points that were accepted as payment.
    PointsRedeemed,
    Rounding,
    OverShort,
    PaidOut,
    /// Value that cannot be collected or is no longer owed.
    WriteOffs,
    CostOfSales,
    Shrinkage,

    /// A customer's loyalty points.
    Points(CustomerId),
    /// The offset of all points that were earned, spent or forfeited.
    PointsIssued,
    /// The points exchanged with another store of the chain.
    OtherStorePoints(StoreId),

    /// The face value of the checks, vouchers or foreign cash in a lane's drawer.
    DrawerItems(DrawerKey),
    /// The offset of the drawer items with the same key.
    FaceValue(DrawerKey),

    /// The part of net sales on which tax was charged.
    TaxableSales,
    /// The offset of the taxable sales.
    TaxableOffset,
}

/// The section of the books that an account belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AccountKind {
    Asset,
    Liability,
    Equity,
    Income,
    Expense,
    /// A count that is not part of the financial statements.
    Memo,
}

/// The unit of an account's amounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AccountUnit {
    /// Minor units of the store's currency.
    Money,
    Points,
    /// Minor units as printed on a check, a voucher or foreign cash.
    FaceValue,
    /// Minor units of sales that other accounts already hold as money.
    TaxBase,
}

impl AccountClass {
    /// Returns the whole chart of accounts.
    pub fn all() -> impl Iterator<Item = AccountClass> {
        <AccountClass as strum::IntoEnumIterator>::iter()
    }

    /// Returns the name used in files and in the API, such as `card-clearing`.
    pub fn name(self) -> &'static str {
        self.into()
    }

    pub fn kind(self) -> AccountKind {
        use AccountClass as C;
        match self {
            C::Cash
            | C::ForeignCash
            | C::Checks
            | C::Vouchers
            | C::CardClearing
            | C::StandaloneCard
            | C::Ebt
            | C::CustomTender
            | C::ChangeFund
            | C::Safe
            | C::Bank
            | C::TakenOver
            | C::Receivable
            | C::OtherStore
            | C::OtherStoreDebts
            | C::Inventory => AccountKind::Asset,
            C::GiftCard
            | C::StoreCredit
            | C::Prepaid
            | C::Points
            | C::Checkout
            | C::Tax
            | C::BottleDeposits
            | C::Tips
            | C::AccruedPurchases => AccountKind::Liability,
            C::OpeningBalances => AccountKind::Equity,
            C::Sales | C::Returns | C::Voids | C::Surcharges | C::PaidIn => AccountKind::Income,
            C::Discounts
            | C::PointsRedeemed
            | C::Rounding
            | C::OverShort
            | C::PaidOut
            | C::WriteOffs
            | C::CostOfSales
            | C::Shrinkage => AccountKind::Expense,
            C::TaxableSales
            | C::TaxableOffset
            | C::PointsIssued
            | C::OtherStorePoints
            | C::DrawerItems
            | C::FaceValue => AccountKind::Memo,
        }
    }

    pub fn unit(self) -> AccountUnit {
        use AccountClass as C;
        match self {
            C::Points | C::PointsIssued | C::OtherStorePoints => AccountUnit::Points,
            C::DrawerItems | C::FaceValue => AccountUnit::FaceValue,
            C::TaxableSales | C::TaxableOffset => AccountUnit::TaxBase,
            _ => AccountUnit::Money,
        }
    }

    /// Converts a net debit to a balance as people state it, in which a liability or income is positive.
    pub fn balance_of(self, debit: i64) -> i64 {
        match self.kind() {
            AccountKind::Asset | AccountKind::Expense | AccountKind::Memo => debit,
            AccountKind::Liability | AccountKind::Equity | AccountKind::Income => {
                debit.saturating_neg()
            }
        }
    }

    /// Returns the kind of tender that pays into an account of this class.
    /// `name` is the account's [`Account::name`].
    pub fn tender_kind(self, name: &str) -> Option<TenderKind> {
        use AccountClass as C;
        Some(match self {
            C::Cash => TenderKind::Cash,
            C::ForeignCash => TenderKind::ForeignCash,
            C::StandaloneCard => TenderKind::StandaloneCard,
            C::Ebt => TenderKind::Ebt,
            C::GiftCard => TenderKind::GiftCard,
            C::StoreCredit => TenderKind::StoreCredit,
            C::Rounding => TenderKind::Rounding,
            C::Checks => TenderKind::Check,
            C::Vouchers => TenderKind::Voucher,
            C::CardClearing => TenderKind::Card,
            C::Receivable => TenderKind::Account,
            C::PointsRedeemed => TenderKind::Points,
            C::CustomTender => name.parse().ok()?,
            _ => return None,
        })
    }

    /// Whether the class holds payments toward sales. Every tender is posted from such an account.
    pub fn holds_payments(self) -> bool {
        use AccountClass as C;
        matches!(self, C::Checkout | C::Prepaid | C::TakenOver)
    }
}

impl Account {
    pub fn class(&self) -> AccountClass {
        self.into()
    }

    /// Returns the name by which reports subdivide the account's class, or an empty string. It never
    /// identifies a customer, a card or a sale.
    pub fn name(&self) -> std::borrow::Cow<'_, str> {
        match self {
            Account::CardClearing(name)
            | Account::CustomTender(name)
            | Account::Tax(name)
            | Account::Sales(name)
            | Account::Returns(name)
            | Account::Voids(name) => name.into(),
            Account::DrawerItems(key) | Account::FaceValue(key) => key.to_string().into(),
            Account::Discounts { sponsor, .. } => sponsor.as_deref().unwrap_or_default().into(),
            Account::OtherStore(store)
            | Account::OtherStoreDebts(store)
            | Account::OtherStorePoints(store) => store.to_string().into(),
            _ => "".into(),
        }
    }

    /// Returns the resource that a debit uses up, if the account is limited. A customer's account is limited
    /// by the credit limit, and the others cannot fall below zero.
    pub fn limit(&self) -> Option<LimitedResource> {
        Some(match self {
            Account::GiftCard(number) => LimitedResource::GiftCard(number.clone()),
            Account::StoreCredit(number) => LimitedResource::StoreCredit(number.clone()),
            Account::Points(customer) => LimitedResource::Points(customer.clone()),
            Account::Receivable(customer) => LimitedResource::Account(customer.clone()),
            _ => return None,
        })
    }

    /// Returns the key of a limited account's balance, for use with `sale::StoreQueries::credit_minor`.
    pub fn balance_key(&self) -> Option<String> {
        Some(match self {
            Account::GiftCard(number) => gift_card_key(number),
            Account::StoreCredit(number) => number.expose().to_owned(),
            Account::Points(customer) => points_key(customer),
            Account::Receivable(customer) => account_balance_key(customer),
            _ => return None,
        })
    }

    /// Returns the account that has this [`Account::balance_key`].
    pub fn from_balance_key(key: &str) -> Account {
        (parse_gift_card_key(key).map(|number| Account::GiftCard(number.into())))
            .or_else(|| parse_points_key(key).map(|id| Account::Points(id.into())))
            .or_else(|| parse_account_balance_key(key).map(|id| Account::Receivable(id.into())))
            .unwrap_or_else(|| Account::StoreCredit(key.into()))
    }
}

/// The postings of one event, with the business day that they count toward.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DatedPostings {
    pub day: BusinessDay,
    /// `None` if no posting is in money.
    pub currency: Option<Currency>,
    pub postings: Vec<Posting>,
}

/// The sum of the balances that erased customers have left.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ErasedBalances {
    /// The amount that they owed on account, in minor units. A credit is negative.
    pub owed_minor: i64,
    pub points: i64,
}

impl ErasedBalances {
    /// Adds a debit to a customer's account or points. Other accounts are ignored.
    pub fn add_debit(&mut self, account: &Account, debit: i64) {
        match account {
            Account::Receivable(_) => self.owed_minor = self.owed_minor.saturating_add(debit),
            Account::Points(_) => self.points = self.points.saturating_sub(debit),
            _ => {}
        }
    }
}
