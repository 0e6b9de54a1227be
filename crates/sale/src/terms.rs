//! What affects a sale's price besides its lines: place, customer, coupons, manual discounts, and the tender
//! that will pay.
//!
//! All of it is in the cart, and so in the journal and on the receipt, from which a sale can be priced again.
//! The customer keeps coupons whose promotions gave nothing. A lane that is cut off from the store accepts no
//! single-use coupons; if two lanes accept the same one at the same moment, that is found when their entries
//! are applied.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{
    CouponCode, Customer, EmployeeId, ItemId, Language, PartReturns, Purchases, Role, Settings,
};
use money::{Currency, Money, Rate};
use promotions::{
    Basket, CompiledBook, ManualDiscount, ManualOff, Place, PromotionId, refused_by_hand,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, parse_amount, selling, with_cart};
use crate::people::{Who, reasoned};
use crate::price::{basket_of, price, shopper_of};
use crate::{
    Cart, CartPhase, Context, Event, LocalTime, PurchaseHistory, Reason, Refusal, Register,
    TaxRules, Totals, gift_cards, name_of_tender,
};

/// The most coupons and the most manual discounts of one sale.
const COUPONS_MAX: usize = 50;
const DISCOUNTS_MAX: usize = 50;
/// The longest name of a tender, in characters.
const TENDER_CHARS_MAX: usize = 40;
/// Separates the code of a coupon from its serial number, if it has one: `SPRING:1-000123`.
const SERIAL_MARK: char = ':';

/// The channel of sales at a register.
const CHANNEL: &str = "store";

/// What affects a sale's price besides its lines.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Terms {
    /// Where the sale was opened.
    #[serde(skip_serializing_if = "is_plain")]
    pub place: SoldAt,
    #[serde(skip_serializing_if = "is_plain")]
    pub standing: CustomerSnapshot,
    #[schemars(length(max = COUPONS_MAX))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub coupons: Vec<HandedCoupon>,
    #[schemars(length(max = DISCOUNTS_MAX))]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub discounts: Vec<CartDiscount>,
    /// The tender that the sale was quoted for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tender: Option<String>,
    /// How often promotions with store or daily limits may still be given, as far as the lane knew. One that is
    /// not listed is not given.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub rights: BTreeMap<String, u32>,
    /// The moment whose promotions apply, if it is not simply the moment when the sale was opened or payment
    /// began.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub as_of: Option<LocalTime>,
    /// What food stamps pay of each line, by its number.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub food_stamps: Vec<(u32, Money)>,
}

pub(crate) fn is_plain<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The lane where a sale was opened, for promotions, and the store's rules for taxes and returns.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SoldAt {
    /// Head office's number of the store; empty if it has none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub store: String,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub store_groups: BTreeSet<String>,
    /// 0 if not known.
    pub lane: u32,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub self_checkout: bool,
    #[serde(skip_serializing_if = "is_plain")]
    pub tax: TaxRules,
    #[serde(skip_serializing_if = "is_plain")]
    pub part_returns: PartReturns,
}

impl SoldAt {
    pub(crate) fn of(settings: &Settings, lane: u32) -> SoldAt {
        SoldAt {
            store: settings.store_number.clone(),
            store_groups: settings.store_groups.clone(),
            lane,
            self_checkout: settings.self_checkout_lanes.contains(&lane),
            tax: TaxRules::of(settings),
            part_returns: settings.part_returns,
        }
    }

    fn place(&self) -> Place {
        Place {
            store: Some(self.store.clone()).filter(|store| !store.is_empty()),
            store_groups: self.store_groups.clone(),
            channel: (self.lane > 0).then(|| CHANNEL.to_owned()),
            lane: Some(self.lane).filter(|lane| *lane > 0),
            self_checkout: self.self_checkout,
        }
    }
}

/// The customer data that promotions depend on, from when the customer was set.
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
    #[serde(skip_serializing_if = "is_plain")]
    pub history: PurchaseHistory,
    /// Pieces bought before, of the items that the cart's promotions ask about.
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

/// A coupon that was handed over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HandedCoupon {
    /// The code that promotions name.
    pub code: String,
    /// Its serial number; a coupon with one can be used only once.
    pub serial: Option<String>,
    /// The purchases that its code requires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asks: Option<Box<Purchases>>,
}

impl HandedCoupon {
    /// The unique id of a single-use coupon; none for others.
    pub fn single(&self) -> Option<String> {
        let serial = self.serial.as_ref()?;
        Some(format!("{}{SERIAL_MARK}{serial}", self.code))
    }
}

impl std::fmt::Display for HandedCoupon {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.single().unwrap_or_else(|| self.code.clone()))
    }
}

/// A manual discount.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CartDiscount {
    /// The whole sale if left out.
    pub line: Option<u32>,
    pub off: HandOff,
    pub reason: String,
    /// The responsible person and their role.
    pub by: EmployeeId,
    pub role: Role,
}

/// What a manual discount takes off.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum HandOff {
    Percent(Rate),
    Amount(Money),
}

/// Adds the terms of a sale to its basket.
pub(crate) fn apply(terms: &Terms, basket: &mut Basket) {
    basket.place = terms.place.place();
    for coupon in &terms.coupons {
        *basket.coupons.entry(coupon.code.clone()).or_default() += 1;
        if let Some(asks) = &coupon.asks {
            let of_code = basket.asks.entry(coupon.code.clone()).or_default();
            of_code.push(Purchases::clone(asks));
        }
    }
    basket.tenders.extend(terms.tender.clone());
    let rights = terms.rights.iter();
    basket.rights = rights
        .map(|(id, left)| (PromotionId(id.clone()), *left))
        .collect();
    basket.manual = terms.discounts.iter().map(manual).collect();
}

fn manual(discount: &CartDiscount) -> ManualDiscount {
    ManualDiscount {
        line: discount.line,
        off: match discount.off {
            HandOff::Percent(rate) => ManualOff::Percent(rate),
            HandOff::Amount(amount) => ManualOff::Amount(amount),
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
        Event::CouponTaken { coupon, .. } => terms.coupons.push(coupon.clone()),
        Event::CouponReturned { number, .. } => {
            if let Some(at) = remove(terms.coupons.len(), *number) {
                terms.coupons.remove(at);
            }
        }
        Event::DiscountGiven { discount, .. } => terms.discounts.push(discount.clone()),
        Event::DiscountVoided { number, .. } => {
            if let Some(at) = remove(terms.discounts.len(), *number) {
                terms.discounts.remove(at);
            }
        }
        Event::TenderQuoted { tender, .. } => terms.tender.clone_from(tender),
        Event::LimitsKnown {
            rights,
            given,
            standing,
            ..
        } => {
            if let Some(standing) = standing {
                terms.standing.clone_from(standing);
            }
            terms.rights.clone_from(rights);
            terms.standing.history.given.extend(given.clone());
        }
        _ => {}
    }
}

/// The coupon with a text that a promotion of the book asks for: its code, or its code and serial number after
/// a colon.
pub(crate) fn coupon_in(book: &CompiledBook, text: &str) -> Option<HandedCoupon> {
    let (code, serial) = match text.split_once(SERIAL_MARK) {
        Some((code, serial)) if book.coupon_called(text).is_none() && !serial.is_empty() => {
            (code, Some(serial))
        }
        _ => (text, None),
    };
    Some(HandedCoupon {
        code: book.coupon_called(code)?.to_owned(),
        serial: serial.map(|serial| serial.trim().to_ascii_uppercase()),
        asks: None,
    })
}

/// Accepts a coupon with a standard code.
pub(crate) fn take_standard(
    register: &Register,
    coupon: &CouponCode,
    ctx: &Context<'_>,
) -> Decision {
    let handed = HandedCoupon {
        code: coupon.name(),
        serial: coupon.serial.clone(),
        asks: coupon.asks.clone().map(Box::new),
    };
    if !ctx.book.takes_coupon(&handed.code) {
        return Err(Refusal::CouponUnknown {
            coupon: handed.code,
        });
    }
    // ISO dates sort as text.
    let today = ctx.now.business_day().0;
    let starts = coupon.starts.as_ref().filter(|day| **day > today);
    let expires = coupon.expires.as_ref().filter(|day| **day < today);
    let good = match (starts, expires) {
        (Some(day), _) => Some(Reason::GoodFrom(day.clone())),
        (None, Some(day)) => Some(Reason::GoodUntil(day.clone())),
        (None, None) => None,
    };
    if let Some(good) = good {
        let coupon = handed.code;
        let good = Box::new(good);
        return Err(Refusal::CouponNotNow { coupon, good });
    }
    take_coupon(register, handed, ctx)
}

pub(crate) fn take_coupon(
    register: &Register,
    coupon: HandedCoupon,
    ctx: &Context<'_>,
) -> Decision {
    let there: &[HandedCoupon] = match &register.cart {
        Some(cart) => &cart.terms.coupons,
        None => &[],
    };
    let again = match &coupon.serial {
        Some(_) => there.iter().any(|other| other.single() == coupon.single()),
        None => false,
    };
    let counted = ctx.book.counts_coupons(&coupon.code);
    let another = there.iter().any(|other| other.code == coupon.code);
    if again || (another && !counted) || there.len() >= COUPONS_MAX {
        return Err(Refusal::CouponTwice {
            coupon: coupon.to_string(),
        });
    }
    if let Some(own) = coupon.single()
        && let Some(receipt) = ctx.queries.coupon_used(&own)
    {
        return Err(Refusal::CouponUsed {
            coupon: own,
            receipt,
        });
    }
    // The goods that earned it may have come back in another store.
    if let Some(receipt) = crate::printed_coupons::receipt_of(&coupon) {
        ctx.needs_receipt(receipt);
    }
    crate::printed_coupons::verify(&coupon, register.cart.as_ref(), ctx)?;
    if let Some(own) = coupon.single() {
        ctx.needs_coupon(&own)?;
    }
    with_cart(register, ctx, |cart| Event::CouponTaken { cart, coupon })
}

/// Removes a coupon, counted from 1.
pub(crate) fn return_coupon(register: &Register, number: u32) -> Decision {
    let cart = selling(register)?;
    there_is(&cart.terms.coupons, number)?;
    Ok(vec![Event::CouponReturned {
        cart: cart.id,
        number,
    }])
}

fn there_is<T>(list: &[T], number: u32) -> Result<(), Refusal> {
    let there = usize::try_from(number).is_ok_and(|n| (1..=list.len()).contains(&n));
    there.then_some(()).ok_or(Refusal::NoSuchOffer { number })
}

/// The discount as the command states it.
pub(crate) struct AskedDiscount<'a> {
    pub line: Option<u32>,
    pub percent: Option<&'a str>,
    pub amount: Option<&'a str>,
    pub reason: &'a str,
}

/// Gives a manual discount within the role's limit in the book, which also counts earlier manual discounts on
/// the same goods.
pub(crate) fn give_discount(
    register: &Register,
    who: &Who<'_>,
    asked: &AskedDiscount<'_>,
    ctx: &Context<'_>,
) -> Decision {
    let cart = selling(register)?;
    if let Some(line) = asked.line {
        let line = crate::lines::sold_line(cart, line)?;
        gift_cards::costs_what_it_holds(line)?;
    }
    let currency = ctx.reference.settings().currency;
    let discount = |role| {
        Ok::<_, Refusal>(CartDiscount {
            line: asked.line,
            off: off(asked, currency)?,
            reason: reasoned(asked.reason)?,
            by: who.id(),
            role,
        })
    };
    if cart.terms.discounts.len() >= DISCOUNTS_MAX {
        return Err(Refusal::amount(Reason::DiscountsFull(DISCOUNTS_MAX)));
    }
    let own = discount(who.role())?;
    let Some(left) = beyond_role(cart, &own, currency, ctx) else {
        return Ok(vec![Event::DiscountGiven {
            cart: cart.id,
            discount: own,
        }]);
    };
    for needs in [Role::Supervisor, Role::Manager] {
        if needs > who.role() && beyond_role(cart, &discount(needs)?, currency, ctx).is_none() {
            return Err(Refusal::DiscountLimit { needs, left });
        }
    }
    Err(Refusal::DiscountTooLarge)
}

fn off(asked: &AskedDiscount<'_>, currency: Currency) -> Result<HandOff, Refusal> {
    let off = match (asked.percent, asked.amount) {
        (Some(percent), None) => {
            let rate = Rate::parse_percent(percent.trim().trim_end_matches('%').trim());
            HandOff::Percent(rate.map_err(Refusal::amount)?)
        }
        (None, Some(amount)) => HandOff::Amount(parse_amount(amount, Money::zero(currency))?),
        _ => return Err(Refusal::amount(Reason::PercentOrAmount)),
    };
    match off {
        HandOff::Percent(Rate::ZERO) => Err(Refusal::amount(Reason::NothingOff)),
        HandOff::Amount(amount) if amount.is_zero() => Err(Refusal::amount(Reason::NothingOff)),
        off => Ok(off),
    }
}

/// The most that the role may still give, if a discount exceeds its limit.
fn beyond_role(
    cart: &Cart,
    discount: &CartDiscount,
    currency: Currency,
    ctx: &Context<'_>,
) -> Option<Money> {
    let mut with = cart.clone();
    with.terms.discounts.push(discount.clone());
    let basket = basket_of(&with, currency);
    let at = with.promotions_at(ctx.now).into();
    let refused = refused_by_hand(ctx.book, &basket, &shopper_of(&with), at);
    let last = refused.last()?;
    (last.discount + 1 == with.terms.discounts.len()).then_some(last.left)
}

pub(crate) fn void_discount(register: &Register, number: u32) -> Decision {
    let cart = selling(register)?;
    there_is(&cart.terms.discounts, number)?;
    Ok(vec![Event::DiscountVoided {
        cart: cart.id,
        number,
    }])
}

/// Quotes the price of the sale if all of it is paid with a tender, or with any.
pub(crate) fn quote(register: &Register, tender: Option<&str>, ctx: &Context<'_>) -> Decision {
    let cart = selling(register)?;
    let tender = tender.map(str::trim).filter(|tender| !tender.is_empty());
    let sound = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    let named = tender.is_none_or(|t| t.len() <= TENDER_CHARS_MAX && t.chars().all(sound));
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

/// The brand of card that a sale was quoted for, if any: a name that is not a kind of tender.
pub(crate) fn quoted_brand(cart: &Cart) -> Option<&str> {
    let tender = cart.terms.tender.as_deref()?;
    name_of_tender(tender, Language::English)
        .is_none()
        .then_some(tender)
}

/// Refuses a tender for which the price would differ from the quote. The brand of a card is only known from the
/// terminal's answer.
pub(crate) fn costs_the_same_with(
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
    if !book.looks_at_tenders() || is_quoted {
        return Ok(());
    }
    let (at, told) = match cart.phase {
        CartPhase::Paying { at, due } => (at, due),
        CartPhase::Selling => (ctx.now, price(cart, book, ctx.now, currency).total),
    };
    let due = price(&quoted(cart, Some(tender)), book, at, currency).total;
    // Once payment has begun, another tender may cost the customer more, never less.
    let same = match cart.phase {
        CartPhase::Selling => due == told,
        CartPhase::Paying { .. } => due <= told,
    };
    same.then_some(()).ok_or_else(|| Refusal::OtherPrice {
        tender: tender.to_owned(),
        told,
        due,
    })
}

/// The coupons that a sale uses up: those whose promotions gave something, and of several with the same code
/// only as many valid ones as it took.
pub(crate) fn used_coupons(
    cart: &Cart,
    book: &CompiledBook,
    totals: &Totals,
    currency: Currency,
) -> Vec<HandedCoupon> {
    if cart.terms.coupons.is_empty() {
        return Vec::new();
    }
    let basket = basket_of(cart, currency);
    let mut needed: BTreeMap<&str, u32> = BTreeMap::new();
    let points = totals
        .points
        .iter()
        .map(|points| (points.promotion.as_str(), 1));
    for (id, times) in totals.times().chain(points) {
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
        *taken <= basket.coupons_good(&coupon.code).min(needed)
    });
    coupons.cloned().collect()
}
