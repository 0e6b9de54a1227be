//! The store's settings. Every field has a sane default: a new store needs none.
//!
//! A field with its default value is not written, so a release meets a setting that it does not know only if
//! the store has set it.

use std::collections::{BTreeMap, BTreeSet};

use money::{Currency, Money};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema, schema_for};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::mail::MailServer;
use crate::{CutOffPolicy, EmbeddedLayout, Language, Role, RoleLimits, SalesBan, TenderRule};

/// The settings of a store. What is left out has its default: `false`, 0 or empty, unless another one is named.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    /// If empty, the name that the store was created with.
    pub store_name: String,
    /// Lines printed under the store's name on a receipt.
    pub address: Vec<String>,
    /// An ISO 4217 code. It is fixed once something has a price.
    pub currency: Currency,
    /// The IANA time zone of business days and promotion times.
    pub time_zone: String,
    /// Printed at the end of every receipt.
    pub receipt_footer: String,
    /// Printed above the store's name on receipts: a PNG file in Base64, or the name of one beside the file of
    /// settings; empty for none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub receipt_logo: String,
    /// The text of a QR code at the end of receipts, such as a link, in which `{receipt}` stands for what
    /// the receipt's barcode says, its number and the store's mark; empty for none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub receipt_qr: String,
    /// The server for receipts by e-mail.
    #[serde(skip_serializing_if = "MailServer::is_default")]
    pub mail: Box<MailServer>,
    /// The language of papers and answers, with its numbers and dates.
    #[serde(skip_serializing_if = "Language::is_default")]
    #[schemars(!skip_serializing_if)]
    pub language: Language,
    /// Whether receipts are printed only on request. Slips and reports are always printed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub receipts_on_request: bool,
    /// After how many seconds papers that a lane's printer does not print are sent to another lane's; 0 for
    /// never.
    #[serde(skip_serializing_if = "is_zero")]
    pub papers_elsewhere_after_s: u32,
    /// How price- and weight-embedded store codes are laid out.
    pub embedded_codes: Vec<EmbeddedLayout>,
    /// Who may do what, where it differs from the default.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(schema_with = "permissions")]
    pub permissions: BTreeMap<Permission, Role>,
    /// How much each role may do at once, where there are limits.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub role_limits: BTreeMap<Role, RoleLimits>,
    /// The hour, 0 to 23, at which a business day begins if nobody opens one.
    #[serde(skip_serializing_if = "is_zero")]
    #[schemars(range(max = 23))]
    pub day_starts_at_hour: u8,
    /// Whether only the cashier to whom the drawer is assigned may handle its cash.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub drawer_per_cashier: bool,
    /// The smallest step of an amount of cash, in minor units, such as 5 where there are no
    /// smaller coins; 0 for none. Only what is paid in cash is rounded.
    #[serde(skip_serializing_if = "is_no_step")]
    #[schemars(range(min = 0))]
    pub cash_rounding_minor: i64,
    /// Foreign cash that is accepted; change is given in the store's own.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub foreign_cash: Vec<ForeignRate>,
    /// Head office's number of the store, by which promotions name it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub store_number: String,
    /// Groups of stores to which this one belongs, such as `north`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub store_groups: BTreeSet<String>,
    /// The numbers of the self-checkout lanes.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub self_checkout_lanes: BTreeSet<u32>,
    /// Where tax is rounded.
    #[serde(skip_serializing_if = "TaxRounding::is_by_line")]
    #[schemars(!skip_serializing_if)]
    pub tax_rounding: TaxRounding,
    /// Whether a deposit is taxed like what it is charged with.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub deposits_taxed: bool,
    /// Whether a manufacturer's coupon lowers the amount that sales tax is added to, as a store's own does.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub manufacturer_coupons_reduce_tax: bool,
    /// What happens with goods that are past their best-before date.
    #[serde(skip_serializing_if = "PastBestBefore::is_default")]
    #[schemars(!skip_serializing_if)]
    pub past_best_before: PastBestBefore,
    /// Whether a reason is needed to change how much a line sells.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub quantity_reasons: bool,
    /// Whether customers with an exemption certificate are also spared the tax that prices include.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub exempt_from_included: bool,
    /// Whether a card may be charged with a tip.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub tips: bool,
    /// The rules for each kind of tender that has any.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("propertyNames" = { "enum": TenderRule::KINDS }))]
    pub tenders: BTreeMap<String, TenderRule>,
    /// What cards may pay while the acquirer cannot be reached.
    #[serde(skip_serializing_if = "OfflineCards::is_default")]
    pub offline_cards: OfflineCards,
    /// What a lane may spend while it cannot ask the others.
    #[serde(skip_serializing_if = "CutOffPolicy::is_default")]
    pub cut_off: Box<CutOffPolicy>,
    /// Which version stands when head office publishes what the store has changed. By default the newest price and
    /// customer, and head office's of everything else.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub conflicts: BTreeMap<crate::RecordKind, crate::ConflictRule>,
    /// What loyalty points are worth.
    #[serde(skip_serializing_if = "PointsWorth::is_default")]
    pub points: PointsWorth,
    /// The most that one customer may owe on account, in minor units; none for no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub account_limit_minor: Option<i64>,
    /// What is refunded when only part of a line comes back with a receipt.
    #[serde(skip_serializing_if = "PartReturns::is_default")]
    #[schemars(!skip_serializing_if)]
    pub part_returns: PartReturns,
    /// The limits of returns without a receipt.
    #[serde(skip_serializing_if = "UnreceiptedReturns::is_default")]
    pub unreceipted_returns: Box<UnreceiptedReturns>,
    /// Hours and days in which some goods may not be sold.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_sold: Vec<SalesBan>,
}

/// What is refunded for some pieces of a line whose pieces cost differently because of promotions. All of them
/// together give back what was paid for the line. A sale keeps the setting that it began with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PartReturns {
    /// The pieces that carry a discount count as returned first, each for what it cost.
    #[default]
    Prorated,
    /// The most expensive pieces count as returned first, so the customer keeps a discount as long as they keep
    /// a piece that has it.
    KeepBenefit,
}

impl PartReturns {
    fn is_default(&self) -> bool {
        *self == PartReturns::Prorated
    }
}

/// The limits of refunds without a receipt. The permission `return-unreceipted` says who may give them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct UnreceiptedReturns {
    /// The most for one return, in minor units; 0 if nothing is taken back without a receipt.
    /// By default 50 dollars, or a similar round amount in the store's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub return_max_minor: Option<i64>,
    /// The most to one customer, or on one document, on a business day, in minor units.
    /// By default 100 dollars, or a similar round amount in the store's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub day_max_minor: Option<i64>,
    /// The tenders that the refund may use: `cash`, `store-credit` or `account`.
    #[schemars(extend("items" = { "enum": UnreceiptedReturns::TENDERS }))]
    pub tenders: BTreeSet<String>,
    /// The most that is given back in cash for one return, in minor units.
    /// By default 50 dollars, or a similar round amount in the store's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub cash_max_minor: Option<i64>,
}

impl UnreceiptedReturns {
    /// The tenders that can refund money if no card paid.
    pub const TENDERS: [&str; 3] = ["cash", "store-credit", "account"];

    fn is_default(&self) -> bool {
        *self == UnreceiptedReturns::default()
    }

    /// `cash_max_minor`, or its default in a currency.
    pub fn cash_max(&self, currency: Currency) -> i64 {
        self.cash_max_minor
            .unwrap_or_else(|| currency.like_dollars(50))
    }

    /// `day_max_minor`, or its default in a currency.
    pub fn day_max(&self, currency: Currency) -> i64 {
        self.day_max_minor
            .unwrap_or_else(|| currency.like_dollars(100))
    }

    /// `return_max_minor`, or its default in a currency.
    pub fn return_max(&self, currency: Currency) -> i64 {
        self.return_max_minor
            .unwrap_or_else(|| currency.like_dollars(50))
    }

    /// Whether the limits are valid and each tender can refund money.
    pub fn is_sound(&self) -> bool {
        let limits = [
            self.return_max_minor,
            self.day_max_minor,
            self.cash_max_minor,
        ];
        let mut tenders = self.tenders.iter().map(String::as_str);
        limits.iter().flatten().all(|limit| *limit >= 0)
            && tenders.all(|t| Self::TENDERS.contains(&t))
    }
}

impl Default for UnreceiptedReturns {
    fn default() -> UnreceiptedReturns {
        UnreceiptedReturns {
            return_max_minor: None,
            day_max_minor: None,
            tenders: ["cash".to_owned()].into(),
            cash_max_minor: None,
        }
    }
}

/// How much a lane accepts by card while the acquirer cannot be reached. Nobody knows then whether the card
/// will pay, and the store bears the loss. The limits are for one lane, and count what has not been charged
/// yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct OfflineCards {
    /// The most of one payment, in minor units, by the card's brand as the terminal names it; other brands are not
    /// taken.
    #[schemars(extend("additionalProperties" = { "type": "integer", "minimum": 0 }))]
    pub brands: BTreeMap<String, i64>,
    /// The most payments that wait to be charged, at each lane.
    #[schemars(range(max = OfflineCards::PAYMENTS_MAX))]
    pub payments_max: u32,
    /// The most for all of them together in the whole store, in minor units.
    /// By default 500 dollars, or a similar round amount in the store's currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0))]
    pub sum_max_minor: Option<i64>,
}

impl OfflineCards {
    pub fn is_default(&self) -> bool {
        *self == OfflineCards::default()
    }

    /// The most payments that a lane may hold until they are charged.
    pub const PAYMENTS_MAX: u32 = 1_000;

    /// `sum_max_minor`, or its default in a currency.
    pub fn sum_max(&self, currency: Currency) -> i64 {
        self.sum_max_minor
            .unwrap_or_else(|| currency.like_dollars(500))
    }

    /// Whether the limits are valid and no brand has two.
    pub fn is_sound(&self) -> bool {
        let plain: BTreeSet<String> = self.brands.keys().map(|name| plain_brand(name)).collect();
        let limits = self.brands.values().chain(&self.sum_max_minor);
        plain.len() == self.brands.len()
            && !plain.contains("")
            && self.payments_max <= Self::PAYMENTS_MAX
            && limits.into_iter().all(|limit| *limit >= 0)
    }

    /// The most for one payment with a card of this brand, as the terminal names it, in minor units; 0 if the
    /// brand is not accepted.
    pub fn floor_minor(&self, brand: &str) -> i64 {
        let brand = plain_brand(brand);
        let mut known = self.brands.iter();
        let floor = known.find(|(name, _)| plain_brand(name) == brand);
        floor.map_or(0, |(_, floor)| *floor)
    }
}

impl Default for OfflineCards {
    /// None. A store that names brands takes ten payments at a lane.
    fn default() -> OfflineCards {
        OfflineCards {
            brands: BTreeMap::new(),
            payments_max: 10,
            sum_max_minor: None,
        }
    }
}

/// A brand's name, normalised across terminals: `American Express` is `AMERICAN_EXPRESS`.
pub fn plain_brand(name: &str) -> String {
    let letters = name.chars().filter(char::is_ascii_alphanumeric);
    letters.map(|letter| letter.to_ascii_lowercase()).collect()
}

/// What loyalty points pay.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PointsWorth {
    /// Points are spent in steps of this many.
    #[schemars(range(min = 1, max = PointsWorth::STEP_MAX))]
    pub step: u32,
    /// What one step is worth, in minor units; 0 where points pay nothing.
    #[schemars(range(min = 0))]
    pub worth_minor: i64,
}

impl PointsWorth {
    fn is_default(&self) -> bool {
        *self == PointsWorth::default()
    }

    /// The largest step.
    pub const STEP_MAX: u32 = 1_000_000;

    /// Whether the step and its worth are valid.
    pub fn is_sound(&self) -> bool {
        (1..=Self::STEP_MAX).contains(&self.step) && self.worth_minor >= 0
    }
}

impl Default for PointsWorth {
    fn default() -> PointsWorth {
        PointsWorth {
            step: 100,
            worth_minor: 0,
        }
    }
}

/// What happens with goods past their best-before date. Goods that expired are never sold.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PastBestBefore {
    /// They are sold, with a note on the line.
    #[default]
    Warn,
    /// They are not sold.
    Refuse,
}

impl PastBestBefore {
    fn is_default(&self) -> bool {
        *self == PastBestBefore::Warn
    }
}

/// Where tax is rounded to the smallest unit of the currency, half up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TaxRounding {
    /// On each line.
    #[default]
    Line,
    /// Once per authority and rate over all lines of a receipt; the result is divided over those lines.
    Invoice,
}

impl TaxRounding {
    fn is_by_line(&self) -> bool {
        *self == TaxRounding::Line
    }
}

/// What cash of another currency is worth.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ForeignRate {
    /// An ISO 4217 code.
    pub currency: Currency,
    /// What one of it is worth in the store's currency, such as `1.0845`.
    #[schemars(extend("pattern" = "^[0-9]+([.][0-9]{1,8})?$"))]
    pub rate: String,
}

impl ForeignRate {
    /// The most decimals of a rate.
    const DECIMALS_MAX: usize = 8;

    /// What an amount of it is worth, rounded down; `None` if the rate is not a number above zero or the amount
    /// is out of range.
    pub fn convert(&self, given: Money, into: Currency) -> Option<Money> {
        let (whole, part) = self.rate.split_once('.').unwrap_or((&self.rate, ""));
        let digits = format!("{whole}{part}");
        if part.len() > Self::DECIMALS_MAX || !digits.bytes().all(|b| b.is_ascii_digit()) {
            return None;
        }
        let rate: i128 = digits.parse().ok().filter(|rate| *rate > 0)?;
        let decimals = u32::try_from(part.len()).ok()?;
        let up = 10_i128.pow(into.minor_digits());
        let down = 10_i128.pow(decimals + given.currency().minor_digits());
        let minor = i128::from(given.minor())
            .checked_mul(rate)?
            .checked_mul(up)?
            / down;
        Some(Money::from_minor(i64::try_from(minor).ok()?, into))
    }
}

fn is_no_step(step: &i64) -> bool {
    *step <= 1
}

fn is_zero<T: Default + PartialEq>(number: &T) -> bool {
    *number == T::default()
}

impl Default for Settings {
    fn default() -> Settings {
        Settings {
            store_name: String::new(),
            address: Vec::new(),
            currency: Currency::USD,
            time_zone: "UTC".to_owned(),
            receipt_footer: "Thank you. Please come again.".to_owned(),
            receipt_logo: String::new(),
            receipt_qr: String::new(),
            mail: Box::default(),
            language: Language::default(),
            receipts_on_request: false,
            papers_elsewhere_after_s: 0,
            embedded_codes: EmbeddedLayout::defaults(),
            permissions: BTreeMap::new(),
            role_limits: BTreeMap::new(),
            day_starts_at_hour: 0,
            drawer_per_cashier: false,
            cash_rounding_minor: 0,
            foreign_cash: Vec::new(),
            store_number: String::new(),
            store_groups: BTreeSet::new(),
            self_checkout_lanes: BTreeSet::new(),
            tax_rounding: TaxRounding::Line,
            deposits_taxed: false,
            manufacturer_coupons_reduce_tax: false,
            past_best_before: PastBestBefore::Warn,
            quantity_reasons: false,
            exempt_from_included: false,
            tips: false,
            tenders: BTreeMap::new(),
            offline_cards: OfflineCards::default(),
            cut_off: Box::default(),
            conflicts: BTreeMap::new(),
            points: PointsWorth::default(),
            account_limit_minor: None,
            part_returns: PartReturns::Prorated,
            unreceipted_returns: Box::default(),
            not_sold: Vec::new(),
        }
    }
}

/// Every action, with the role that it needs by default.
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
    /// The JSON Schema of a file of settings, for editors and for programs that write one.
    pub fn schema() -> Value {
        schema_for!(Settings).to_value()
    }

    /// The role that an action needs in this store.
    pub fn role_for(&self, action: Permission) -> Role {
        let set = self.permissions.get(&action).copied();
        set.unwrap_or_else(|| action.default_role())
    }
}

/// What may need a role.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Permission {
    /// Changing how much a line sells.
    ChangeQuantity,
    /// Overriding the price of a line.
    OverridePrice,
    /// Overriding the tax of a line.
    OverrideTax,
    /// Voiding a line.
    VoidLine,
    /// Voiding an open sale.
    VoidSale,
    /// Suspending a sale.
    Suspend,
    /// Resuming a suspended sale.
    Resume,
    /// Opening a business day at a lane.
    OpenDay,
    /// Closing the business day of a lane.
    CloseDay,
    /// Closing the business day of the whole store.
    CloseStore,
    /// Setting a lane's date back, or changing it when the lane has not asked.
    SetClock,
    /// Opening a drawer with a float.
    OpenDrawer,
    /// Assigning a drawer to a cashier.
    AssignDrawer,
    /// Opening the drawer without a sale.
    NoSale,
    /// Moving money from the drawer to the safe.
    Drop,
    /// Paying money into the drawer.
    PayIn,
    /// Paying money out of the drawer.
    PayOut,
    /// Counting the drawer and closing it.
    CountDrawer,
    /// Reading an X report.
    ReportX,
    /// Making a Z report, and reading one.
    ReportZ,
    /// Returns with a receipt.
    Return,
    /// Returns without a receipt.
    ReturnUnreceipted,
    /// Refunding deposits for empties.
    ReturnEmpties,
    /// Refunding money in another way than it was paid.
    RefundOtherwise,
    /// Voiding a whole receipt.
    VoidReceipt,
    /// Accepting a cheque.
    TakeCheque,
    /// Taking goods into stock.
    ReceiveStock,
    /// Counting stock.
    CountStock,
    /// Correcting stock.
    AdjustStock,
    /// Transfers to and from other stores.
    TransferStock,
    /// Adding customers, and changing their names and contact details.
    EditCustomer,
    /// Changing what affects a customer's prices, such as the tier.
    GrantCustomer,
    /// Merging two customers who are the same person.
    MergeCustomers,
    /// Erasing a customer's data.
    EraseCustomer,
    /// Starting and ending training mode.
    Train,
    /// Going on without a card payment whose outcome is unknown.
    LeaveCard,
    /// Taking over the open sale of another lane.
    TakeOver,
    /// Spending something scarce while the other lanes cannot be asked.
    TakeRisk,
}

impl Permission {
    /// The role that is needed unless the settings say otherwise.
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
            | Permission::ReturnEmpties
            | Permission::Drop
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
            | Permission::TakeCheque
            | Permission::ReceiveStock
            | Permission::CountStock
            | Permission::TransferStock
            | Permission::MergeCustomers
            | Permission::Train
            | Permission::LeaveCard => Role::Supervisor,
            Permission::CloseDay
            | Permission::CloseStore
            | Permission::SetClock
            | Permission::TakeRisk
            | Permission::ReportZ
            | Permission::ReturnUnreceipted
            | Permission::RefundOtherwise
            | Permission::GrantCustomer
            | Permission::EraseCustomer
            | Permission::AdjustStock => Role::Manager,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn foreign_cash_is_worth_its_rate() {
        let check = |rate: &str, from: &str, minor: i64, into: &str, expected: Option<i64>| {
            let rate = ForeignRate {
                currency: from.parse().unwrap(),
                rate: rate.to_owned(),
            };
            let given = Money::from_minor(minor, rate.currency);
            let got = rate.convert(given, into.parse().unwrap());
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
    fn limits_of_returns_are_checked() {
        let check = |text: &str, expected: bool| {
            let settings: Settings = toml::from_str(text).unwrap();
            assert_eq!(settings.unreceipted_returns.is_sound(), expected, "{text}");
        };
        check("", true);
        check("[unreceipted_returns]\ncash_max_minor = 0", true);
        check("[unreceipted_returns]\ncash_max_minor = -1", false);
        check("[unreceipted_returns]\nday_max_minor = -1", false);
        check("[unreceipted_returns]\nreturn_max_minor = -1", false);
        check(r#"unreceipted_returns = { tenders = ["card"] }"#, false);
        check(
            r#"unreceipted_returns = { tenders = ["store-credit"] }"#,
            true,
        );
    }

    #[test]
    fn what_points_are_worth_is_checked() {
        let check = |step, worth_minor, expected: bool| {
            let points = PointsWorth { step, worth_minor };
            assert_eq!(points.is_sound(), expected, "{points:?}");
        };
        check(100, 0, true);
        check(1, 1, true);
        check(0, 1, false);
        check(1_000_001, 1, false);
        check(100, -1, false);
    }

    #[test]
    fn cards_are_taken_offline_by_brand_alone() {
        let offline = |text: &str| toml::from_str::<Settings>(text).unwrap().offline_cards;
        let check = |text: &str, brand: &str, expected: i64| {
            let offline = offline(text);
            assert!(offline.is_sound(), "{text}");
            assert_eq!(offline.floor_minor(brand), expected, "{text} {brand}");
        };
        check("", "VISA", 0);
        let some = "[offline_cards]\nbrands = { visa = 5000, American-Express = 2000 }";
        check(some, "VISA", 5000);
        check(some, "AMERICAN EXPRESS", 2000);
        check(some, "Maestro", 0);
        check(some, "", 0);
        let check = |text: &str| assert!(!offline(text).is_sound(), "{text}");
        check("[offline_cards]\nbrands = { visa = 1, VISA = 2 }");
        check("[offline_cards]\nbrands = { visa = -1 }");
        check("[offline_cards]\nbrands = { \"\" = 1 }");
        check("[offline_cards]\nsum_max_minor = -1");
        check("[offline_cards]\npayments_max = 1001");
    }

    #[test]
    fn every_action_needs_a_role() {
        let mut settings = Settings::default();
        assert_eq!(
            settings.role_for(Permission::OverridePrice),
            Role::Supervisor
        );
        settings
            .permissions
            .insert(Permission::OverridePrice, Role::Cashier);
        assert_eq!(settings.role_for(Permission::OverridePrice), Role::Cashier);
    }
}
