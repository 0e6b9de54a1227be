//! The inputs other than lines that affect a sale's price: location, customer, coupons, manual discounts and
//! the quoted tender.
//!
//! All of these are stored in the cart, and therefore in the journal and on the receipt, so a sale's price
//! can be recomputed from its receipt. The customer keeps coupons that did not trigger a promotion. An
//! offline lane does not accept single-use coupons. If two lanes accept the same coupon at the same time, the
//! conflict is detected when their entries are applied.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    CouponCode, Customer, EmployeeId, ItemId, Language, PartialReturns, Purchases, Role, Settings,
};
use money::{Currency, Money, Rate};
use promotions::{
    Basket, CompiledBook, ManualDiscount, ManualDiscountValue, PromotionId, SaleLocation,
    refused_manual_discounts,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, editable_cart, parse_amount, with_cart};
use crate::people::{Operator, require_reason};
use crate::price::{basket_of, price, shopper_of};
use crate::{
    Cart, CartPhase, Context, Event, LocalTime, PurchaseHistory, Reason, Refusal, Register,
    TaxRules, Totals, gift_cards, tender_name,
};

/// The maximum number of coupons and of manual discounts in one sale.
const COUPONS_MAX: usize = 50;
const DISCOUNTS_MAX: usize = 50;
/// The maximum length of a tender name, in characters.
const TENDER_CHARS_MAX: usize = 40;
/// Separates the code of a coupon from its serial number, if it has one: `SPRING:1-000123`.
const SERIAL_MARK: char = ':';

/// The channel of sales at a register.
const CHANNEL: &str = "store";

/// The inputs other than lines that affect a sale's price.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Terms {
    /// Where the sale was opened.
    #[serde(skip_serializing_if = "is_default")]
    pub place: SaleSite,
    #[serde(skip_serializing_if = "is_default")]
    pub customer_snapshot: CustomerSnapshot,
    #[schemars(length(max = COUPONS_MAX))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub coupons: Vec<PresentedCoupon>,
    #[schemars(length(max = DISCOUNTS_MAX))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub discounts: Vec<CartDiscount>,
    /// The tender that the sale was quoted for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tender: Option<String>,
    /// The remaining uses of promotions with store or daily limits, as far as the lane knew. Such a promotion
    /// is not applied unless it is listed here.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub remaining_uses: BTreeMap<String, u32>,
    /// The time at which promotions are evaluated, if it differs from when the sale was opened or payment
    /// began.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub as_of: Option<LocalTime>,
    /// The amount of each line paid with EBT, by line number.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ebt_by_line: Vec<(u32, Money)>,
}

pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The store and lane where a sale was opened, and the store's rules for taxes and returns at that time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SaleSite {
    /// The store number assigned by head office, or an empty string if there is none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub store: String,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub store_groups: BTreeSet<String>,
    /// The lane number, or 0 if unknown.
    pub lane: u32,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub self_checkout: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub tax: TaxRules,
    #[serde(skip_serializing_if = "is_default")]
    pub part_returns: PartialReturns,
}

impl SaleSite {
    pub(crate) fn of(settings: &Settings, lane: u32) -> SaleSite {
        SaleSite {
            store: settings.store_number.clone(),
            store_groups: settings.store_groups.clone(),
            lane,
            self_checkout: settings.self_checkout_lanes.contains(&lane),
            tax: TaxRules::of(settings),
            part_returns: settings.partial_returns,
        }
    }

    fn place(&self) -> SaleLocation {
        SaleLocation {
            store: Some(self.store.clone()).filter(|store| !store.is_empty()),
            store_groups: self.store_groups.clone(),
            channel: (self.lane > 0).then(|| CHANNEL.to_owned()),
            lane: Some(self.lane).filter(|lane| *lane > 0),
            self_checkout: self.self_checkout,
        }
    }
}

/// A snapshot of the customer data that promotions depend on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct CustomerSnapshot {
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub groups: BTreeSet<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub employee: bool,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub contracts: BTreeSet<String>,
    /// Month and day.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub birthday: Option<(u8, u8)>,
    #[serde(skip_serializing_if = "is_default")]
    pub history: PurchaseHistory,
    /// Units previously bought, for the items that the cart's promotions refer to.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub bought: BTreeMap<ItemId, u32>,
    /// The tax exemption certificate.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exemption: Option<String>,
}

impl CustomerSnapshot {
    pub(crate) fn of(
        customer: &Customer,
        history: PurchaseHistory,
        bought: BTreeMap<ItemId, u32>,
        now: LocalTime,
    ) -> CustomerSnapshot {
        let detail = &customer.detail;
        CustomerSnapshot {
            groups: detail.groups.clone(),
            employee: detail.employee,
            contracts: detail.contracts.clone(),
            birthday: detail.birthday,
            history,
            bought,
            exemption: detail.exemption_on(&now.business_day().0).cloned(),
        }
    }
}

/// A coupon that the customer presented.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PresentedCoupon {
    /// The code that promotions refer to.
    pub code: String,
    /// The serial number. A coupon with a serial number can be used only once.
    pub serial: Option<String>,
    /// The purchase requirements encoded in the coupon's barcode.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requirements: Option<Box<Purchases>>,
}

impl PresentedCoupon {
    /// Returns the unique id of a single-use coupon, or `None` for a reusable one.
    pub fn single_use_id(&self) -> Option<String> {
        let serial = self.serial.as_ref()?;
        Some(format!("{}{SERIAL_MARK}{serial}", self.code))
    }
}

impl std::fmt::Display for PresentedCoupon {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.single_use_id().unwrap_or_else(|| self.code.clone()))
    }
}

/// A manual discount.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CartDiscount {
    /// The discounted line, or `None` for the whole sale.
    pub line: Option<u32>,
    pub value: DiscountValue,
    pub reason: String,
    /// The employee responsible for the discount.
    pub by: EmployeeId,
    pub role: Role,
}

/// The size of a manual discount.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DiscountValue {
    Percent(Rate),
    Amount(Money),
}

/// Copies a sale's terms into the promotion engine's basket.
pub(crate) fn apply(terms: &Terms, basket: &mut Basket) {
    basket.place = terms.place.place();
    for coupon in &terms.coupons {
        *basket.coupons.entry(coupon.code.clone()).or_default() += 1;
        if let Some(asks) = &coupon.requirements {
            let of_code = basket
                .coupon_requirements
                .entry(coupon.code.clone())
                .or_default();
            of_code.push(Purchases::clone(asks));
        }
    }
    basket.tenders.extend(terms.tender.clone());
    let rights = terms.remaining_uses.iter();
    basket.reservations = rights
        .map(|(id, left)| (PromotionId(id.clone()), *left))
        .collect();
    basket.manual = terms.discounts.iter().map(manual).collect();
}

fn manual(discount: &CartDiscount) -> ManualDiscount {
    ManualDiscount {
        line: discount.line,
        off: match discount.value {
            DiscountValue::Percent(rate) => ManualDiscountValue::Percent(rate),
            DiscountValue::Amount(amount) => ManualDiscountValue::Amount(amount),
        },
        role: discount.role,
        reason: discount.reason.clone(),
    }
}

/// Applies events that concern the terms of a cart.
pub(crate) fn evolve(terms: &mut Terms, event: &Event) {
    let remove = |len: usize, number: u32| {
        let place = usize::try_from(number).unwrap_or(usize::MAX);
        (1..=len).contains(&place).then(|| place - 1)
    };
    match event {
        Event::CouponAdded { coupon, .. } => terms.coupons.push(coupon.clone()),
        Event::CouponRemoved { number, .. } => {
            if let Some(at) = remove(terms.coupons.len(), *number) {
                terms.coupons.remove(at);
            }
        }
        Event::DiscountApplied { discount, .. } => terms.discounts.push(discount.clone()),
        Event::DiscountVoided { number, .. } => {
            if let Some(at) = remove(terms.discounts.len(), *number) {
                terms.discounts.remove(at);
            }
        }
        Event::TenderQuoted { tender, .. } => terms.tender.clone_from(tender),
        Event::LimitsUpdated {
            remaining_uses,
            redemptions,
            customer_snapshot,
            ..
        } => {
            if let Some(customer_snapshot) = customer_snapshot {
                terms.customer_snapshot.clone_from(customer_snapshot);
            }
            terms.remaining_uses.clone_from(remaining_uses);
            terms
                .customer_snapshot
                .history
                .redemptions
                .extend(redemptions.clone());
        }
        _ => {}
    }
}

/// Looks up a coupon in the promotion book. `text` is the coupon's code, optionally followed by a colon and a
/// serial number.
pub(crate) fn find_coupon(book: &CompiledBook, text: &str) -> Option<PresentedCoupon> {
    let (code, serial) = match text.split_once(SERIAL_MARK) {
        Some((code, serial)) if book.find_coupon(text).is_none() && !serial.is_empty() => {
            (code, Some(serial))
        }
        _ => (text, None),
    };
    Some(PresentedCoupon {
        code: book.find_coupon(code)?.to_owned(),
        serial: serial.map(|serial| serial.trim().to_ascii_uppercase()),
        requirements: None,
    })
}

/// Accepts a coupon with a standard code.
pub(crate) fn add_standard_coupon(
    register: &Register,
    coupon: &CouponCode,
    ctx: &Context<'_>,
) -> Decision {
    let presented = PresentedCoupon {
        code: coupon.name(),
        serial: coupon.serial.clone(),
        requirements: coupon.requirements.clone().map(Box::new),
    };
    if !ctx.book.accepts_coupon(&presented.code) {
        return Err(Refusal::CouponUnknown {
            coupon: presented.code,
        });
    }
    // ISO dates can be compared as strings.
    let today = ctx.now.business_day().0;
    let starts = coupon.starts.as_ref().filter(|day| **day > today);
    let expires = coupon.expires.as_ref().filter(|day| **day < today);
    let good = match (starts, expires) {
        (Some(day), _) => Some(Reason::ValidFrom(day.clone())),
        (None, Some(day)) => Some(Reason::ValidUntil(day.clone())),
        (None, None) => None,
    };
    if let Some(good) = good {
        let coupon = presented.code;
        let good = Box::new(good);
        return Err(Refusal::CouponOutsideValidity { coupon, good });
    }
    add_coupon(register, presented, ctx)
}

pub(crate) fn add_coupon(
    register: &Register,
    coupon: PresentedCoupon,
    ctx: &Context<'_>,
) -> Decision {
    let there: &[PresentedCoupon] = match &register.cart {
        Some(cart) => &cart.terms.coupons,
        None => &[],
    };
    let again = match &coupon.serial {
        Some(_) => there
            .iter()
            .any(|other| other.single_use_id() == coupon.single_use_id()),
        None => false,
    };
    let counted = ctx.book.allows_multiple_coupons(&coupon.code);
    let another = there.iter().any(|other| other.code == coupon.code);
    if again || (another && !counted) || there.len() >= COUPONS_MAX {
        return Err(Refusal::DuplicateCoupon {
            coupon: coupon.to_string(),
        });
    }
    if let Some(own) = coupon.single_use_id()
        && let Some(receipt) = ctx.queries.coupon_used(&own)
    {
        return Err(Refusal::CouponUsed {
            coupon: own,
            receipt,
        });
    }
    // The items that earned the coupon may have been returned in another store.
    if let Some(receipt) = crate::printed_coupons::receipt_of(&coupon) {
        ctx.needs_receipt(receipt);
    }
    crate::printed_coupons::verify(&coupon, register.cart.as_ref(), ctx)?;
    if let Some(own) = coupon.single_use_id() {
        ctx.needs_coupon(&own)?;
    }
    with_cart(register, ctx, |cart| Event::CouponAdded { cart, coupon })
}

/// Removes a coupon by its 1-based position.
pub(crate) fn remove_coupon(register: &Register, number: u32) -> Decision {
    let cart = editable_cart(register)?;
    check_position(&cart.terms.coupons, number)?;
    Ok(vec![Event::CouponRemoved {
        cart: cart.id,
        number,
    }])
}

fn check_position<T>(list: &[T], number: u32) -> Result<(), Refusal> {
    let there = usize::try_from(number).is_ok_and(|n| (1..=list.len()).contains(&n));
    there.then_some(()).ok_or(Refusal::NoSuchOffer { number })
}

/// The arguments of a discount command.
pub(crate) struct DiscountArgs<'a> {
    pub line: Option<u32>,
    pub percent: Option<&'a str>,
    pub amount: Option<&'a str>,
    pub reason: &'a str,
}

/// Applies a manual discount if it is within the role's limit. Earlier manual discounts on the same items
/// count toward that limit.
pub(crate) fn apply_discount(
    register: &Register,
    operator: &Operator<'_>,
    args: &DiscountArgs<'_>,
    ctx: &Context<'_>,
) -> Decision {
    let cart = editable_cart(register)?;
    if let Some(line) = args.line {
        let line = crate::lines::sold_line(cart, line)?;
        gift_cards::check_price_editable(line)?;
    }
    let currency = ctx.reference.settings().currency;
    let discount = |role| {
        Ok::<_, Refusal>(CartDiscount {
            line: args.line,
            value: parse_discount(args, currency)?,
            reason: require_reason(args.reason)?,
            by: operator.id(),
            role,
        })
    };
    if cart.terms.discounts.len() >= DISCOUNTS_MAX {
        return Err(Refusal::amount(Reason::TooManyDiscounts(DISCOUNTS_MAX)));
    }
    let own = discount(operator.role())?;
    let Some(left) = exceeds_role_limit(cart, &own, currency, ctx) else {
        return Ok(vec![Event::DiscountApplied {
            cart: cart.id,
            discount: own,
        }]);
    };
    for needs in [Role::Supervisor, Role::Manager] {
        if needs > operator.role()
            && exceeds_role_limit(cart, &discount(needs)?, currency, ctx).is_none()
        {
            return Err(Refusal::DiscountLimit { needs, left });
        }
    }
    Err(Refusal::DiscountTooLarge)
}

fn parse_discount(args: &DiscountArgs<'_>, currency: Currency) -> Result<DiscountValue, Refusal> {
    let parse_discount = match (args.percent, args.amount) {
        (Some(percent), None) => {
            let rate = Rate::parse_percent(percent.trim().trim_end_matches('%').trim());
            DiscountValue::Percent(rate.map_err(Refusal::amount)?)
        }
        (None, Some(amount)) => DiscountValue::Amount(parse_amount(amount, Money::zero(currency))?),
        _ => return Err(Refusal::amount(Reason::PercentOrAmount)),
    };
    match parse_discount {
        DiscountValue::Percent(Rate::ZERO) => Err(Refusal::amount(Reason::ZeroDiscount)),
        DiscountValue::Amount(amount) if amount.is_zero() => {
            Err(Refusal::amount(Reason::ZeroDiscount))
        }
        parse_discount => Ok(parse_discount),
    }
}

/// If the discount exceeds the role's limit, returns the amount that the role can still discount.
fn exceeds_role_limit(
    cart: &Cart,
    discount: &CartDiscount,
    currency: Currency,
    ctx: &Context<'_>,
) -> Option<Money> {
    let mut with = cart.clone();
    with.terms.discounts.push(discount.clone());
    let basket = basket_of(&with, currency);
    let at = with.promotions_at(ctx.now).into();
    let refused = refused_manual_discounts(ctx.book, &basket, &shopper_of(&with), at);
    let last = refused.last()?;
    (last.discount + 1 == with.terms.discounts.len()).then_some(last.left)
}

pub(crate) fn void_discount(register: &Register, number: u32) -> Decision {
    let cart = editable_cart(register)?;
    check_position(&cart.terms.discounts, number)?;
    Ok(vec![Event::DiscountVoided {
        cart: cart.id,
        number,
    }])
}

/// Prices the sale as if it were paid entirely with `tender`, or with any tender if that is `None`.
pub(crate) fn quote(register: &Register, tender: Option<&str>, ctx: &Context<'_>) -> Decision {
    let cart = editable_cart(register)?;
    let tender = tender.map(str::trim).filter(|tender| !tender.is_empty());
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let named = tender.is_none_or(|t| t.len() <= TENDER_CHARS_MAX && t.chars().all(is_allowed));
    if !named {
        return Err(Refusal::BadTender);
    }
    let currency = ctx.reference.settings().currency;
    let due = |cart: &Cart| price(cart, ctx.book, ctx.now, currency).total;
    Ok(vec![Event::TenderQuoted {
        cart: cart.id,
        tender: tender.map(str::to_owned),
        before: due(cart),
        due: due(&quoted(cart, tender)),
    }])
}

fn quoted(cart: &Cart, tender: Option<&str>) -> Cart {
    let mut quoted = cart.clone();
    quoted.terms.tender = tender.map(str::to_owned);
    quoted
}

/// Returns the card brand that the sale was quoted for, if any. Any quoted name that is not a tender kind is
/// treated as a brand.
pub(crate) fn quoted_brand(cart: &Cart) -> Option<&str> {
    let tender = cart.terms.tender.as_deref()?;
    tender_name(tender, Language::English)
        .is_none()
        .then_some(tender)
}

/// Refuses a tender that would change the price from the one quoted. A card's brand is checked later, when
/// the terminal responds.
pub(crate) fn check_price_for_tender(
    cart: &Cart,
    book: &CompiledBook,
    tender: &str,
    currency: Currency,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let is_quoted = match quoted_brand(cart) {
        Some(brand) => tender == brand || tender == "card",
        None => cart.terms.tender.as_deref() == Some(tender),
    };
    if !book.depends_on_tenders() || is_quoted {
        return Ok(());
    }
    let (at, told) = match cart.phase {
        CartPhase::Paying { at, due } => (at, due),
        CartPhase::Selling => (ctx.now, price(cart, book, ctx.now, currency).total),
    };
    let due = price(&quoted(cart, Some(tender)), book, at, currency).total;
    // Once payment has begun, the customer may forgo a tender's discount, but may not keep a discount that
    // the new tender does not qualify for.
    let same = match cart.phase {
        CartPhase::Selling => due == told,
        CartPhase::Paying { .. } => due <= told,
    };
    same.then_some(())
        .ok_or_else(|| Refusal::TenderChangesPrice {
            tender: tender.to_owned(),
            told,
            due,
        })
}

/// Returns the coupons that a sale redeems, which are those that triggered a promotion. If several share a
/// code, only as many valid ones as needed are redeemed.
pub(crate) fn used_coupons(
    cart: &Cart,
    book: &CompiledBook,
    totals: &Totals,
    currency: Currency,
) -> Vec<PresentedCoupon> {
    if cart.terms.coupons.is_empty() {
        return Vec::new();
    }
    let basket = basket_of(cart, currency);
    let mut needed: BTreeMap<&str, u32> = BTreeMap::new();
    let points = totals
        .points
        .iter()
        .map(|points| (points.promotion.as_str(), 1));
    for (id, times) in totals.redemptions().chain(points) {
        let id = PromotionId::from(id);
        if let Some(code) = book.coupon_of(&id) {
            let most = needed.entry(code).or_default();
            *most = book
                .coupons_needed(&id, times)
                .unwrap_or(u32::MAX)
                .max(*most);
        }
    }
    let coupons = cart.terms.coupons.iter();
    let mut taken: BTreeMap<&str, u32> = BTreeMap::new();
    let coupons = coupons.filter(|coupon| {
        let taken = taken.entry(&coupon.code).or_default();
        *taken += 1;
        let needed = needed.get(coupon.code.as_str()).copied().unwrap_or(0);
        *taken <= basket.valid_coupon_count(&coupon.code).min(needed)
    });
    coupons.cloned().collect()
}
