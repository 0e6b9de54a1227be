//! The store's settings. Every field has a sensible default, so a new store needs no configuration.
//!
//! A field that has its default value is not serialized. This lets an older release read settings from a
//! newer one, unless the store uses a setting that the older release does not know.
//!
//! Each field declares its group, protection and limits in its `schemars` attribute (see [`declaration`]). Its label
//! is the back office's message `setting-<name>`. Add `!skip_serializing_if` to show a default on the form.

mod declaration;

use std::collections::{BTreeMap, BTreeSet};

use money::{Currency, Money};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema, schema_for};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::mail::MailServer;
use crate::{
    CountryCode, EmbeddedLayout, Language, Locale, OfflinePolicy, Role, RoleLimits, SalesBan,
    TenderKind, TenderRule,
};
use declaration::setting;
pub use declaration::{Declaration, Group, Limit, Protection};

/// The settings of a store. An omitted setting takes its default, which is `false`, 0 or empty unless stated
/// otherwise.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    /// The store's name. If empty, the store keeps the name it was given when it was created.
    #[schemars(transform = setting(Group::Store, Protection::Ordinary).per_store())]
    pub store_name: String,
    /// The lines printed below the store's name on receipts.
    #[schemars(transform = setting(Group::Store, Protection::Ordinary).per_store())]
    pub address: Vec<String>,
    /// The store's tax number, such as a VAT ID. It is printed below the address on receipts.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = setting(Group::Store, Protection::Ordinary))]
    pub tax_number: String,
    /// The store's currency, as an ISO 4217 code. It cannot be changed once anything has a price.
    #[schemars(transform = setting(Group::Unlisted, Protection::Ordinary))]
    pub currency: Currency,
    /// The IANA time zone for business days and promotion schedules.
    #[schemars(transform = setting(Group::Store, Protection::Ordinary))]
    pub time_zone: String,
    /// The text printed at the end of every receipt.
    #[schemars(transform = setting(Group::Receipts, Protection::Ordinary))]
    pub receipt_footer: String,
    /// The logo printed above the store's name on receipts: either a Base64-encoded PNG image, or the name of
    /// a PNG file next to the settings file. Leave it empty for no logo.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = setting(Group::Unlisted, Protection::Ordinary))]
    #[schemars(length(max = LOGO_CHARS_MAX))]
    pub receipt_logo: String,
    /// The contents of a QR code printed at the end of receipts, such as a link. `{receipt}` is replaced with
    /// the contents of the receipt's barcode, which identifies the receipt and the store. Leave it empty for
    /// no QR code.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = setting(Group::Receipts, Protection::Ordinary))]
    pub receipt_qr: String,
    /// The mail server for sending receipts by email.
    #[serde(skip_serializing_if = "is_default")]
    // Lanes send the mail password to this server, so changing it needs protection.
    #[schemars(transform = setting(Group::Mail, Protection::Security), !skip_serializing_if)]
    pub mail: Box<MailServer>,
    /// The language of printed documents and messages.
    #[serde(skip_serializing_if = "Language::is_default")]
    #[schemars(transform = setting(Group::Store, Protection::Ordinary), !skip_serializing_if)]
    pub language: Language,
    /// The store's country, as an ISO 3166-1 code such as `US`. Together with the language, it determines the
    /// formats of dates, times and amounts.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = setting(Group::Store, Protection::Ordinary))]
    pub country: Option<CountryCode>,
    /// Whether receipts are printed only on request. Card slips, tickets and reports are always printed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = setting(Group::Receipts, Protection::Ordinary))]
    pub receipts_on_request: bool,
    /// The number of seconds after which a stalled print job is redirected to another lane's printer. 0
    /// disables redirection.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Receipts, Protection::Ordinary), !skip_serializing_if)]
    pub print_redirect_after_s: u32,
    /// The layouts of in-store barcodes with an embedded price or weight.
    #[schemars(transform = setting(Group::Selling, Protection::Ordinary))]
    pub embedded_codes: Vec<EmbeddedLayout>,
    /// The minimum role for each action. Only actions that differ from the default need to be listed.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = setting(Group::Unlisted, Protection::Staff), schema_with = "permissions")]
    pub permissions: BTreeMap<Permission, Role>,
    /// The maximum amounts that each role may handle in a single operation.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = setting(Group::Unlisted, Protection::Staff))]
    pub role_limits: BTreeMap<Role, RoleLimits>,
    /// The cutoff: the hour, from 0 to 23, at which one business day ends and the next one starts.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Store, Protection::Ordinary), range(max = 23), !skip_serializing_if)]
    pub day_starts_at_hour: u8,
    /// Whether only the cashier assigned to a drawer may handle its cash.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = setting(Group::Security, Protection::Security))]
    pub drawer_per_cashier: bool,
    /// The number of idle minutes after which a register locks. Defaults to 10, and 0 disables the idle lock.
    /// Self-checkout lanes never lock by themselves.
    #[serde(skip_serializing_if = "is_default_lock_time")]
    #[schemars(transform = setting(Group::Security, Protection::Security), !skip_serializing_if)]
    pub lock_after_minutes: u32,
    /// The number of days of history that each lane keeps. Older days are deleted once head office or a backup
    /// holds them, and are fetched again when they are needed. 0 keeps everything.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Security, Protection::Security), !skip_serializing_if)]
    pub history_days: u32,
    /// The number of whole days, at least 1, after which entries are sealed into compressed segments.
    #[serde(skip_serializing_if = "is_default_working_days")]
    #[schemars(transform = setting(Group::Security, Protection::Security), !skip_serializing_if)]
    #[schemars(range(min = 1))]
    pub working_days: u32,
    /// The release that the lanes run: `stable` (the default), or a version such as `0.1.0`.
    #[serde(skip_serializing_if = "is_stable")]
    #[schemars(transform = setting(Group::Updates, Protection::Ordinary), !skip_serializing_if)]
    pub release: String,
    /// The increment for rounding cash payments, in minor units. For example, use 5 if the smallest coin is 5
    /// cents. 0 disables rounding. Other tenders are never rounded.
    #[serde(skip_serializing_if = "is_rounding_disabled")]
    #[schemars(transform = setting(Group::Payments, Protection::Ordinary), range(min = 0))]
    pub cash_rounding_minor: i64,
    /// The foreign currencies accepted as cash. Change is given in the store's currency.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(transform = setting(Group::Payments, Protection::Ordinary))]
    pub foreign_cash: Vec<ForeignRate>,
    /// The store's number at head office. Promotions use it to refer to the store.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = setting(Group::Chain, Protection::Ordinary).per_store())]
    pub store_number: String,
    /// In a chain, the `store_number` or the id of the only store that may import opening balances.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = setting(Group::Chain, Protection::Ordinary))]
    pub opening_balances_store: String,
    /// The store groups that this store belongs to, such as `north`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    #[schemars(transform = setting(Group::Chain, Protection::Ordinary))]
    pub store_groups: BTreeSet<String>,
    /// The numbers of the self-checkout lanes.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    #[schemars(transform = setting(Group::Security, Protection::Security))]
    pub self_checkout_lanes: BTreeSet<u32>,
    /// Whether tax is rounded per line or per receipt.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Taxes, Protection::Ordinary), !skip_serializing_if)]
    pub tax_rounding: TaxRounding,
    /// How a fraction of a minor unit of tax is rounded.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Taxes, Protection::Ordinary), !skip_serializing_if)]
    pub tax_rounding_mode: money::Rounding,
    /// Whether an item's deposit is taxed at the same rate as the item.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = setting(Group::Taxes, Protection::Ordinary))]
    pub deposits_taxed: bool,
    /// Whether a manufacturer coupon reduces the taxable amount, as a store coupon does.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = setting(Group::Taxes, Protection::Ordinary))]
    pub manufacturer_coupons_reduce_tax: bool,
    /// The action to take when an item is past its best-before date.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Selling, Protection::Ordinary), !skip_serializing_if)]
    pub past_best_before: PastBestBefore,
    /// Whether the cashier must give a reason when changing a line's quantity.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = setting(Group::Selling, Protection::Ordinary))]
    pub quantity_reasons: bool,
    /// The discounts that a cashier can give with one tap, within the limit of their role. Defaults to 5, 10, 15
    /// and 20 percent.
    #[serde(skip_serializing_if = "SavedDiscount::are_defaults")]
    #[schemars(transform = setting(Group::Selling, Protection::Ordinary), !skip_serializing_if)]
    pub saved_discounts: Vec<SavedDiscount>,
    /// Whether customers with an exemption certificate are also exempt from taxes that are included in
    /// prices.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = setting(Group::Taxes, Protection::Ordinary))]
    pub exempt_from_included: bool,
    /// Whether a tip may be added to a card payment.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = setting(Group::Payments, Protection::Ordinary))]
    pub tips: bool,
    /// Restrictions for each kind of tender.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = setting(Group::Payments, Protection::Ordinary))]
    #[schemars(extend("propertyNames" = { "enum": TenderKind::WITH_RULES }))]
    pub tenders: BTreeMap<TenderKind, TenderRule>,
    /// Whether lanes without an integrated terminal take cards on a standalone terminal. The cashier enters
    /// the amount there and confirms the outcome.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schemars(transform = setting(Group::Payments, Protection::Ordinary))]
    pub standalone_terminal: bool,
    /// The kinds of tender that customers cannot pay with. Refunds still go back to them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    #[schemars(transform = setting(Group::Payments, Protection::Ordinary))]
    #[schemars(extend("items" = { "enum": TenderKind::OPTIONAL }))]
    pub disabled_tenders: BTreeSet<TenderKind>,
    /// The names of up to six tenders that the store defines, such as `Bank transfer`. They give no change and
    /// do not open the drawer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(transform = setting(Group::Payments, Protection::Ordinary))]
    #[schemars(length(max = Settings::CUSTOM_TENDERS_MAX), inner(length(max = Settings::TENDER_NAME_CHARS_MAX)))]
    pub custom_tenders: Vec<String>,
    /// The limits on card payments while the acquirer is unreachable.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Offline, Protection::Security))]
    pub offline_cards: OfflineCards,
    /// The rules for spending limited resources, such as gift card balances, while a lane cannot reach the
    /// other lanes.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Offline, Protection::Security))]
    pub offline: Box<OfflinePolicy>,
    /// The account numbers and names for the accounting export.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Unlisted, Protection::Ordinary))]
    pub accounting: Box<crate::Accounting>,
    /// Which version wins when head office publishes a record that the store has also changed. By default,
    /// the newest version wins for prices and customers, and head office wins for everything else.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = setting(Group::Chain, Protection::Ordinary))]
    pub conflicts: BTreeMap<crate::RecordKind, crate::ConflictRule>,
    /// The redemption value of loyalty points.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Loyalty, Protection::Ordinary), !skip_serializing_if)]
    pub points: PointsValue,
    /// The spend at which customers are upgraded to each loyalty tier.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Loyalty, Protection::Ordinary))]
    pub tiers: crate::TierThresholds,
    /// The maximum amount that a customer may owe on account, in minor units. Omit it for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = setting(Group::Loyalty, Protection::Ordinary), range(min = 0))]
    pub account_limit_minor: Option<i64>,
    /// The method for computing the refund when only some units of a line are returned with a receipt.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Returns, Protection::Ordinary), !skip_serializing_if)]
    pub partial_returns: PartialReturns,
    /// How long items can be returned with a receipt. The first period that matches an item applies, and a later
    /// return needs the `return-late` permission. An item that matches no period can be returned at any time.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(transform = setting(Group::Returns, Protection::Ordinary))]
    pub return_periods: Vec<crate::ReturnPeriod>,
    /// The limits on returns without a receipt.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(transform = setting(Group::Returns, Protection::Security))]
    pub unreceipted_returns: Box<UnreceiptedReturns>,
    /// The most unverified value, such as bottle returns or checks, that one cashier may turn into cash or a
    /// balance per business day without the `exceed-limit` permission, in minor units. Defaults to 200 dollars,
    /// or a similar round amount in the store's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = setting(Group::Security, Protection::Security), range(min = 0))]
    pub unverified_limit_minor: Option<u32>,
    /// The days and hours during which certain items cannot be sold.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(transform = setting(Group::Selling, Protection::Ordinary))]
    pub not_sold: Vec<SalesBan>,
    /// The highest price of a custom amount, in minor units. A higher price needs the `override-price`
    /// permission. Defaults to 100 dollars, or a similar round amount in the store's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = setting(Group::Security, Protection::Security), range(min = 0))]
    pub custom_amount_max_minor: Option<i64>,
    /// The item numbers on the register's tiles, by department id or `favorites`. A department that is not
    /// listed shows its items that have no barcode.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = setting(Group::Unlisted, Protection::Ordinary))]
    pub tiles: BTreeMap<crate::DepartmentId, Vec<crate::ItemId>>,
    /// The defaults for new items, by department id or by a category such as `clothing > Tops`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = setting(Group::Unlisted, Protection::Ordinary))]
    pub categories: BTreeMap<crate::Category, crate::CategoryDefaults>,
    /// The details of suppliers, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = setting(Group::Unlisted, Protection::Ordinary))]
    pub suppliers: BTreeMap<String, crate::Supplier>,
    /// The categories whose items never cost more than the label that was last scanned at their shelf, each with `true`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(transform = setting(Group::Unlisted, Protection::Ordinary))]
    pub shelf_guarantee: BTreeMap<crate::Category, bool>,
    /// The address of a 203 dpi ZPL label printer, such as `192.168.1.60`. It is empty if there is none.
    #[serde(skip_serializing_if = "String::is_empty")]
    #[schemars(transform = setting(Group::Unlisted, Protection::Ordinary).per_store())]
    pub label_printer: String,
}

/// The settings that the checkout window receives unchanged. They are part of every view of a lane, so they must be
/// small, and fit for any program that may read the view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WindowSettings {
    /// The text at the end of a receipt. May be empty.
    pub receipt_footer: String,
    /// The template for a receipt's QR code. `{receipt}` is replaced with its barcode value. If the template
    /// is empty, no QR code is printed.
    pub receipt_qr: String,
    /// The manual discounts that have a button of their own.
    pub saved_discounts: Vec<SavedDiscount>,
    /// The minimum roles that the store has changed from their defaults.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub permissions: BTreeMap<Permission, Role>,
    /// The smallest coin in minor units, or 0 if cash is not rounded.
    #[serde(default)]
    pub cash_rounding_minor: i64,
}

impl From<&Settings> for WindowSettings {
    fn from(settings: &Settings) -> WindowSettings {
        WindowSettings {
            receipt_footer: settings.receipt_footer.clone(),
            receipt_qr: settings.receipt_qr.clone(),
            saved_discounts: settings.saved_discounts.clone(),
            permissions: settings.permissions.clone(),
            cash_rounding_minor: settings.cash_rounding_minor,
        }
    }
}

/// How to compute a partial refund when promotions caused the units on a line to have different prices.
/// Returning all units always refunds exactly what was paid for the line. A sale uses the setting that was in
/// effect when it started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PartialReturns {
    /// Discounted units are treated as returned first. Each is refunded at the price paid for it.
    #[default]
    Prorated,
    /// The most expensive units are treated as returned first, so the customer keeps a discount as long as
    /// they keep a discounted unit.
    KeepBenefit,
}

/// The limits on refunds without a receipt. The `return-unreceipted` permission controls who may issue them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct UnreceiptedReturns {
    /// The maximum refund per return, in minor units. 0 disables returns without a receipt. Defaults to 50
    /// dollars, or a similar round amount in the store's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub return_max_minor: Option<i64>,
    /// The maximum total refund in one business day for each customer or ID document, in minor units.
    /// Defaults to 100 dollars, or a similar round amount in the store's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub day_max_minor: Option<i64>,
    /// The tenders that the refund may use: `cash`, `store-credit` or `account`.
    #[schemars(extend("items" = { "enum": TenderKind::UNRECEIPTED }))]
    pub tenders: BTreeSet<TenderKind>,
    /// The maximum cash refund per return, in minor units. Defaults to 50 dollars, or a similar round amount
    /// in the store's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub cash_max_minor: Option<i64>,
}

impl UnreceiptedReturns {
    /// Returns the configured maximum cash refund per return, or the default for `currency`.
    pub fn cash_limit_minor(&self, currency: Currency) -> i64 {
        self.cash_max_minor
            .unwrap_or_else(|| currency.approx_minor_for_usd(50))
    }

    /// Returns the configured maximum refund per customer per day, or the default for `currency`.
    pub fn daily_limit_minor(&self, currency: Currency) -> i64 {
        self.day_max_minor
            .unwrap_or_else(|| currency.approx_minor_for_usd(100))
    }

    /// Returns the configured maximum refund per return, or the default for `currency`.
    pub fn return_limit_minor(&self, currency: Currency) -> i64 {
        self.return_max_minor
            .unwrap_or_else(|| currency.approx_minor_for_usd(50))
    }

    /// Returns whether every tender supports refunds.
    pub fn is_valid(&self) -> bool {
        let mut tenders = self.tenders.iter();
        tenders.all(|kind| TenderKind::UNRECEIPTED.contains(kind))
    }
}

impl Default for UnreceiptedReturns {
    fn default() -> UnreceiptedReturns {
        UnreceiptedReturns {
            return_max_minor: None,
            day_max_minor: None,
            tenders: [TenderKind::Cash].into(),
            cash_max_minor: None,
        }
    }
}

/// The store's limit on card payments that its terminals approve while the acquirer is unreachable. Such a
/// payment may be declined later, in which case the store bears the loss. Limits per payment and per terminal
/// are set at the terminal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct OfflineCards {
    /// The maximum total of the offline payments in the store that have no final result yet, in minor units.
    /// Defaults to 500 dollars, or a similar round amount in the store's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub sum_max_minor: Option<i64>,
}

impl OfflineCards {
    /// Returns the configured limit, or the default for `currency`.
    pub fn total_limit_minor(&self, currency: Currency) -> i64 {
        self.sum_max_minor
            .unwrap_or_else(|| currency.approx_minor_for_usd(500))
    }
}

/// Rounds an amount to the smallest coin, which is `step` minor units.
pub fn round_to_cash(amount: Money, step: i64) -> Money {
    if step <= 1 {
        return amount;
    }
    amount
        .mul_ratio(1, step, money::Rounding::HalfUp)
        .times(step)
}

/// Normalizes the name of a card brand, which terminals spell differently. For example, `American Express`
/// and `AMERICAN_EXPRESS` give the same result.
pub fn normalize_brand(name: &str) -> String {
    let letters = name.chars().filter(char::is_ascii_alphanumeric);
    letters.map(|letter| letter.to_ascii_lowercase()).collect()
}

/// The redemption value of loyalty points.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PointsValue {
    /// Points are redeemed in multiples of this number.
    #[schemars(range(min = 1, max = PointsValue::STEP_MAX))]
    pub step: u32,
    /// The value of one step, in minor units. 0 disables paying with points.
    #[schemars(range(min = 0))]
    pub value_minor: i64,
}

impl PointsValue {
    /// The upper bound for `step`.
    pub const STEP_MAX: u32 = 1_000_000;

    pub fn is_valid(&self) -> bool {
        (1..=Self::STEP_MAX).contains(&self.step) && self.value_minor >= 0
    }
}

impl Default for PointsValue {
    fn default() -> PointsValue {
        PointsValue {
            step: 100,
            value_minor: 0,
        }
    }
}

/// The action to take when an item is past its best-before date. Items past their expiration date are never
/// sold.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PastBestBefore {
    /// Sell the item, and show a warning on the line.
    #[default]
    Warn,
    /// Refuse to sell the item.
    Refuse,
}

/// The level at which tax is rounded to the currency's minor unit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TaxRounding {
    /// Round on each line.
    Line,
    /// Round once per authority and rate for the whole receipt, and allocate the result to the lines. Each tax
    /// on a receipt is then its rate times the taxable total.
    #[default]
    Invoice,
}

/// A manual discount that has a button of its own at the register.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SavedDiscount {
    /// The name on the button, such as `Staff`. It is recorded as the reason.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// The percentage that is taken off.
    #[schemars(range(min = 1, max = 100))]
    pub percent: u8,
}

impl SavedDiscount {
    fn defaults() -> Vec<SavedDiscount> {
        let unnamed = |percent| SavedDiscount {
            name: String::new(),
            percent,
        };
        [5, 10, 15, 20].map(unnamed).into()
    }

    fn are_defaults(discounts: &[SavedDiscount]) -> bool {
        discounts == SavedDiscount::defaults()
    }
}

/// The exchange rate for cash in a foreign currency.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ForeignRate {
    /// The foreign currency, as an ISO 4217 code.
    pub currency: Currency,
    /// The value of one unit of the foreign currency in the store's currency, such as `1.0845`.
    #[schemars(extend("pattern" = "^[0-9]+([.][0-9]{1,8})?$"))]
    pub rate: String,
}

impl ForeignRate {
    const DECIMALS_MAX: usize = 8;

    /// Returns the smallest foreign amount that covers `due`, or `None` if the rate is invalid.
    pub fn amount_covering(&self, due: Money) -> Option<Money> {
        const MINOR_MAX: i64 = 1_000_000_000_000;
        let foreign = |minor| Money::from_minor(minor, self.currency);
        let mut low = 0;
        let mut high = MINOR_MAX;
        while low < high {
            let middle = low + (high - low) / 2;
            if self.convert(foreign(middle), due.currency())? < due {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        Some(foreign(low))
    }

    /// Converts a foreign amount, rounding down. Returns `None` if the rate is not a positive number or the
    /// result is out of range.
    pub fn convert(&self, foreign: Money, into: Currency) -> Option<Money> {
        let (whole, part) = self.rate.split_once('.').unwrap_or((&self.rate, ""));
        let digits = format!("{whole}{part}");
        if part.len() > Self::DECIMALS_MAX || !digits.bytes().all(|b| b.is_ascii_digit()) {
            return None;
        }
        let rate: i128 = digits.parse().ok().filter(|rate| *rate > 0)?;
        let decimals = u32::try_from(part.len()).ok()?;
        let up = 10_i128.pow(into.minor_digits());
        let down = 10_i128.pow(decimals + foreign.currency().minor_digits());
        let minor = i128::from(foreign.minor())
            .checked_mul(rate)?
            .checked_mul(up)?
            / down;
        Some(Money::from_minor(i64::try_from(minor).ok()?, into))
    }
}

fn is_rounding_disabled(step: &i64) -> bool {
    *step <= 1
}

/// Large enough for any encoded image that fits on receipt paper.
const LOGO_CHARS_MAX: usize = 24_000;

const WORKING_DAYS: u32 = 7;

pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

fn is_default_working_days(days: &u32) -> bool {
    *days == WORKING_DAYS
}

const LOCK_AFTER_MINUTES: u32 = 10;

fn is_default_lock_time(minutes: &u32) -> bool {
    *minutes == LOCK_AFTER_MINUTES
}

fn is_stable(release: &str) -> bool {
    release == Settings::STABLE_RELEASE
}

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            store_name: String::new(),
            address: Vec::new(),
            tax_number: String::new(),
            currency: Currency::USD,
            time_zone: "UTC".to_owned(),
            receipt_footer: "Thank you. Please come again.".to_owned(),
            receipt_logo: String::new(),
            receipt_qr: String::new(),
            mail: Box::default(),
            language: Language::default(),
            country: None,
            receipts_on_request: false,
            print_redirect_after_s: 0,
            embedded_codes: EmbeddedLayout::defaults(),
            permissions: BTreeMap::new(),
            role_limits: BTreeMap::new(),
            day_starts_at_hour: 0,
            return_periods: Vec::new(),
            drawer_per_cashier: false,
            lock_after_minutes: LOCK_AFTER_MINUTES,
            history_days: 0,
            working_days: WORKING_DAYS,
            release: Settings::STABLE_RELEASE.to_owned(),
            cash_rounding_minor: 0,
            foreign_cash: Vec::new(),
            store_number: String::new(),
            opening_balances_store: String::new(),
            store_groups: BTreeSet::new(),
            self_checkout_lanes: BTreeSet::new(),
            tax_rounding: TaxRounding::default(),
            tax_rounding_mode: money::Rounding::HalfUp,
            deposits_taxed: false,
            manufacturer_coupons_reduce_tax: false,
            past_best_before: PastBestBefore::Warn,
            quantity_reasons: false,
            saved_discounts: SavedDiscount::defaults(),
            exempt_from_included: false,
            tips: false,
            tenders: BTreeMap::new(),
            standalone_terminal: false,
            disabled_tenders: BTreeSet::new(),
            custom_tenders: Vec::new(),
            offline_cards: OfflineCards::default(),
            offline: Box::default(),
            accounting: Box::default(),
            conflicts: BTreeMap::new(),
            points: PointsValue::default(),
            tiers: crate::TierThresholds::default(),
            account_limit_minor: None,
            partial_returns: PartialReturns::Prorated,
            unreceipted_returns: Box::default(),
            unverified_limit_minor: None,
            not_sold: Vec::new(),
            custom_amount_max_minor: None,
            tiles: BTreeMap::new(),
            categories: BTreeMap::new(),
            suppliers: BTreeMap::new(),
            shelf_guarantee: BTreeMap::new(),
            label_printer: String::new(),
        }
    }
}

/// Builds the schema for `permissions`, which lists every action with its default role.
fn permissions(generator: &mut SchemaGenerator) -> Schema {
    let role = generator.subschema_for::<Role>();
    let actions = Permission::json_schema(generator);
    let actions = actions.get("oneOf").and_then(Value::as_array);
    let mut properties = Map::new();
    for about in actions.into_iter().flatten() {
        if let Ok(action) = Permission::deserialize(&about["const"]) {
            let mut needs = role.clone();
            needs.insert("default".to_owned(), json!(action.default_role()));
            needs.insert("description".to_owned(), about["description"].clone());
            let name = about["const"].as_str().unwrap_or_default();
            properties.insert(name.to_owned(), needs.to_value());
        }
    }
    json_schema!({ "type": "object", "properties": properties, "additionalProperties": false })
}

impl Settings {
    /// The value of `release` that follows the publisher's recommendation.
    pub const STABLE_RELEASE: &str = "stable";

    /// Parses a settings file. Missing keys get their defaults. Use this instead of `toml::from_str`, which
    /// compiles a large parser in each caller.
    pub fn from_toml(text: &str) -> Result<Settings, toml::de::Error> {
        fn remove_empty(table: &mut toml::Table) {
            table.retain(|_, value| value.as_table().is_none_or(|it| !it.is_empty()));
            table
                .iter_mut()
                .filter_map(|(_, value)| value.as_table_mut())
                .for_each(remove_empty);
        }

        // An empty table stands for the default of any setting.
        toml::from_str(text).or_else(|error| {
            let mut table: toml::Table = toml::from_str(text)?;
            remove_empty(&mut table);
            table.try_into().map_err(|_| error)
        })
    }

    /// Returns how long the lane with this number may be idle before it locks, or `None` if there is no limit.
    pub fn idle_limit(&self, lane: u32) -> Option<std::time::Duration> {
        let locks = self.lock_after_minutes > 0 && !self.self_checkout_lanes.contains(&lane);
        locks.then(|| std::time::Duration::from_mins(self.lock_after_minutes.into()))
    }

    pub fn locale(&self) -> Locale {
        Locale::new(self.language, self.country)
    }

    /// Returns the lines printed below the store's name on receipts: the address, then the tax number.
    pub fn receipt_header(&self) -> Vec<String> {
        let number = &self.tax_number;
        let tax_line =
            (!number.is_empty()).then(|| i18n::store::TaxNumber { number }.localize(self.language));
        self.address.iter().cloned().chain(tax_line).collect()
    }

    /// Returns the JSON Schema of a settings file, for editors and for programs that generate one.
    pub fn schema() -> Value {
        schema_for!(Settings).to_value()
    }

    /// Returns the most unverified value that a cashier may turn into cash or a balance per day without approval.
    pub fn unverified_limit(&self) -> Money {
        let default = self.currency.approx_minor_for_usd(200);
        let minor = self.unverified_limit_minor.map_or(default, i64::from);
        Money::from_minor(minor, self.currency)
    }

    /// Returns the highest price of a custom amount that needs no approval.
    pub fn custom_amount_limit(&self) -> Money {
        let default = || self.currency.approx_minor_for_usd(100);
        let minor = self.custom_amount_max_minor.unwrap_or_else(default);
        Money::from_minor(minor, self.currency)
    }

    /// Returns the largest manual discount that a role may give, in percent.
    pub fn discount_percent(&self, role: Role) -> u32 {
        let set = self
            .role_limits
            .get(&role)
            .and_then(|it| it.discount_percent);
        set.unwrap_or(match role {
            Role::Cashier => 5,
            Role::Supervisor => 20,
            Role::Manager => 100,
        })
    }

    /// Returns the minimum role for an action in this store.
    pub fn required_role(&self, action: Permission) -> Role {
        let set = self.permissions.get(&action).copied();
        set.unwrap_or_else(|| action.default_role())
    }
}

/// An action that can be restricted to a role.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    JsonSchema,
    strum::Display,
    strum::EnumIter,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Permission {
    /// Change the quantity of a line.
    ChangeQuantity,
    /// Override the price of a line.
    OverridePrice,
    /// Override the tax of a line.
    OverrideTax,
    /// Void a line.
    VoidLine,
    /// Void an open sale.
    VoidSale,
    /// Suspend a sale.
    Suspend,
    /// Resume a suspended sale.
    Resume,
    /// Open a business day at a lane.
    OpenDay,
    /// Close a lane's business day.
    CloseDay,
    /// Close the business day for the whole store.
    CloseStore,
    /// Set a lane's date back, or change the date without being prompted by the lane.
    SetClock,
    /// Open a drawer with a starting float.
    OpenDrawer,
    /// Assign a drawer to a cashier.
    AssignDrawer,
    /// Open the drawer without a sale.
    NoSale,
    /// Move cash from the drawer to the safe.
    CashDrop,
    /// Pay money into the drawer.
    PayIn,
    /// Pay money out of the drawer.
    PayOut,
    /// Count and close the drawer.
    CountDrawer,
    /// Count a drawer again, or enter a register's first float after it has taken cash.
    CorrectDrawer,
    /// Count the safe, and move cash between it and anything but a drawer.
    ManageSafe,
    /// View an X report.
    ReportX,
    /// Create or view a Z report.
    ReportZ,
    /// Accept a return with a receipt.
    Return,
    /// Accept a return after the item's return period has ended.
    ReturnLate,
    /// Accept a return without a receipt.
    ReturnUnreceipted,
    /// Refund deposits for returned bottles.
    BottleReturn,
    /// Exceed a cashier's daily limit on unverified value.
    ExceedLimit,
    /// Issue a refund to a tender other than the one used for the original payment.
    OverrideRefundMethod,
    /// Correct the payment type of a finished sale.
    CorrectTender,
    /// Void an entire receipt.
    VoidReceipt,
    /// Accept a check.
    AcceptCheck,
    /// Sell a custom amount, for something that is not in the catalog.
    CustomAmount,
    /// Add an item to the catalog.
    AddItem,
    /// Edit, archive and restore items, and arrange the tiles.
    EditItem,
    /// Receive items into stock.
    ReceiveStock,
    /// Count stock.
    CountStock,
    /// Adjust stock.
    AdjustStock,
    /// Transfer stock to or from another store.
    TransferStock,
    /// Add customers, and edit their names and contact details.
    EditCustomer,
    /// Edit customer fields that affect prices, such as the tier.
    EditCustomerTerms,
    /// Merge two customer records that belong to the same person.
    MergeCustomers,
    /// Erase a customer's data.
    EraseCustomer,
    /// Start and end training mode.
    Training,
    /// Continue with a sale while the outcome of a card payment is still unknown.
    DeferCard,
    /// Take over another lane's open sale.
    TakeOver,
    /// Spend a limited resource while the other lanes are unreachable.
    AcceptRisk,
}

impl Permission {
    /// Returns the minimum role for this action, unless the settings override it.
    pub fn default_role(self) -> Role {
        match self {
            Permission::ChangeQuantity
            | Permission::VoidLine
            | Permission::VoidSale
            | Permission::Suspend
            | Permission::Resume
            | Permission::TakeOver
            | Permission::OpenDrawer
            | Permission::EditCustomer
            | Permission::BottleReturn
            | Permission::CustomAmount
            | Permission::CashDrop
            | Permission::CountDrawer => Role::Cashier,
            Permission::OverridePrice
            | Permission::OverrideTax
            | Permission::OpenDay
            | Permission::AssignDrawer
            | Permission::NoSale
            | Permission::PayIn
            | Permission::PayOut
            | Permission::ReportX
            | Permission::Return
            | Permission::VoidReceipt
            | Permission::AcceptCheck
            | Permission::AddItem
            | Permission::ReceiveStock
            | Permission::CountStock
            | Permission::TransferStock
            | Permission::MergeCustomers
            | Permission::Training
            | Permission::DeferCard => Role::Supervisor,
            Permission::CloseDay
            | Permission::CloseStore
            | Permission::CorrectDrawer
            | Permission::ManageSafe
            | Permission::SetClock
            | Permission::AcceptRisk
            | Permission::ExceedLimit
            | Permission::ReportZ
            | Permission::ReturnLate
            | Permission::ReturnUnreceipted
            | Permission::OverrideRefundMethod
            | Permission::CorrectTender
            | Permission::EditCustomerTerms
            | Permission::EditItem
            | Permission::EraseCustomer
            | Permission::AdjustStock => Role::Manager,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn converts_foreign_cash_at_its_rate() {
        let check = |rate: &str, from: &str, minor: i64, into: &str, expected: Option<i64>| {
            let rate = ForeignRate {
                currency: from.parse().unwrap(),
                rate: rate.to_owned(),
            };
            let foreign = Money::from_minor(minor, rate.currency);
            let got = rate.convert(foreign, into.parse().unwrap());
            assert_eq!(got.map(Money::minor), expected, "{rate:?} {minor}");
        };
        check("1.0845", "EUR", 1000, "USD", Some(1084));
        check("0.0067", "JPY", 1000, "USD", Some(670));
        check("150", "USD", 250, "JPY", Some(375));
        check("3.25", "KWD", 1234, "USD", Some(401));
        check("0", "EUR", 1000, "USD", None);
        check("", "EUR", 1000, "USD", None);
        check("-1", "EUR", 1000, "USD", None);
        check("1.123456789", "EUR", 1000, "USD", None);
        check(
            "99999999999999999999999999999999999999",
            "EUR",
            1000,
            "USD",
            None,
        );
    }

    #[test]
    fn validates_unreceipted_return_tenders() {
        let check = |text: &str, expected: bool| {
            let settings: Settings = toml::from_str(text).unwrap();
            assert_eq!(settings.unreceipted_returns.is_valid(), expected, "{text}");
        };
        check("", true);
        check("[unreceipted_returns]\ncash_max_minor = 0", true);
        check(r#"unreceipted_returns = { tenders = ["card"] }"#, false);
        check(
            r#"unreceipted_returns = { tenders = ["store-credit"] }"#,
            true,
        );
    }

    #[test]
    fn validates_the_value_of_points() {
        let check = |step, value_minor, expected: bool| {
            let points = PointsValue { step, value_minor };
            assert_eq!(points.is_valid(), expected, "{points:?}");
        };
        check(100, 0, true);
        check(1, 1, true);
        check(0, 1, false);
        check(1_000_001, 1, false);
        check(100, -1, false);
    }

    #[test]
    fn permissions_override_the_default_role() {
        let mut settings = Settings::default();
        assert_eq!(
            settings.required_role(Permission::OverridePrice),
            Role::Supervisor
        );
        settings
            .permissions
            .insert(Permission::OverridePrice, Role::Cashier);
        assert_eq!(
            settings.required_role(Permission::OverridePrice),
            Role::Cashier
        );
    }
}
