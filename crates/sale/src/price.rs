//! Prices a cart: promotions, deposits and tax per line, and the sums.
//!
//! A pure function of the cart, its pinned promotion book and a moment, so every lane and head office get the
//! same price.

use std::collections::BTreeMap;

use catalog::{CodeRules, Gtin, ItemCode, PartReturns, ScannedCode, TaxId};
use money::{Currency, Money, Rate, Rounding};
use promotions::{
    AppliedPromotion, Basket, BasketLine, CompiledBook, Hint, PricedUnits, Pricing, PromotionId,
    PromotionLimits, PromotionVerdict, Shopper, evaluate,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::terms::{self, is_plain};
use crate::{Cart, CustomerSnapshot, Line, LocalTime, PartTotal, TaxDetail, tax};

/// One line's part of the totals.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LineTotal {
    pub line: u32,
    /// Unit price × quantity.
    pub extended: Money,
    /// Discounts by promotions, positive.
    pub discount: Money,
    pub deposit: Money,
    /// Tax on extended − discount, and on the deposit if the store sets that; added or included, as the
    /// category says.
    pub tax: Money,
    /// The discount of each promotion on this line, positive, in the order of the promotions' ids; the sum is
    /// `discount`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub promotions: Vec<PromotionTotal>,
    #[serde(default, skip_serializing_if = "TaxDetail::is_plain")]
    pub tax_detail: TaxDetail,
    /// The prices of its pieces before added tax and deposit, if they differ, in the order in which they are
    /// returned.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub units: Vec<PricedUnits>,
}

impl LineTotal {
    /// The price of the line before added tax and deposit.
    pub fn net(&self) -> Money {
        self.extended - self.discount
    }
}

/// What a promotion takes off.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PromotionTotal {
    pub promotion: String,
    pub name: String,
    /// The discount, positive.
    pub amount: Money,
    /// How often it was given; 0 for part of a set.
    #[serde(default, skip_serializing_if = "is_plain")]
    pub times: u32,
    /// Who repays it to the store: `manufacturer`, or a supplier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub funded_by: Option<String>,
}

/// Loyalty points that a promotion gives.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PointsTotal {
    pub promotion: String,
    pub name: String,
    pub points: i64,
}

/// The tax of one category.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TaxTotal {
    pub tax: TaxId,
    pub name: String,
    pub rate: Rate,
    pub included: bool,
    pub taxable: Money,
    pub amount: Money,
    /// Whether the customer is exempt.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub exempt: bool,
    /// The tax of each authority, if there are several; the sum is `amount`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<PartTotal>,
}

/// What a sale costs, and why.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Totals {
    pub lines: Vec<LineTotal>,
    pub promotions: Vec<PromotionTotal>,
    pub taxes: Vec<TaxTotal>,
    /// Σ extended.
    pub gross: Money,
    /// Σ discount, positive.
    pub discount: Money,
    /// Σ deposits.
    pub deposits: Money,
    /// Tax added on top, minus included tax that exempt customers do not pay.
    pub tax_added: Money,
    /// Tax included in the prices.
    pub tax_included: Money,
    /// gross − discount + deposits + tax added.
    pub total: Money,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub points: Vec<PointsTotal>,
    /// The codes of coupons for next time.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_coupons: Vec<String>,
    /// How often promotions with limits across sales gave only points or a coupon for next time.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub gifts: BTreeMap<String, u32>,
}

impl Totals {
    /// The promotions that gave something: money, points or a coupon for next time.
    pub(crate) fn given(&self) -> impl Iterator<Item = &str> {
        let money = self.promotions.iter().map(|p| p.promotion.as_str());
        money.chain(self.points.iter().map(|p| p.promotion.as_str()))
    }

    /// How often each promotion was given, as its limits count it; returns do not count.
    pub fn times(&self) -> impl Iterator<Item = (&str, u32)> {
        let off = self.promotions.iter().filter(|part| part.times > 0);
        let off = off.map(|part| (part.promotion.as_str(), part.times));
        off.chain(self.gifts.iter().map(|(id, times)| (id.as_str(), *times)))
    }

    /// All loyalty points.
    pub fn points_total(&self) -> i64 {
        let points = self.points.iter().map(|points| points.points);
        points.fold(0, i64::saturating_add)
    }
}

/// Whether promotions can apply to a line.
fn is_promoted(line: &Line) -> bool {
    line.detail.returned.is_none() && !line.is_money()
}

/// The basket for the promotion engine: the lines that sell, and the terms of the sale. Returned goods have the
/// price they were sold for, and gift cards the amount loaded; promotions do not count them.
pub fn basket_of(cart: &Cart, currency: Currency) -> Basket {
    let sold = cart.live_lines().filter(|line| is_promoted(line));
    let mut basket = Basket::new(currency, sold.map(basket_line).collect());
    terms::apply(&cart.terms, &mut basket);
    if !basket.asks.is_empty() {
        let sold = cart.live_lines().filter(|line| is_promoted(line));
        for (priced, line) in basket.lines.iter_mut().zip(sold) {
            priced.gtin = gtin_of(&line.code, currency);
        }
    }
    basket
}

/// The GTIN, if that was what was scanned.
fn gtin_of(scanned: &str, currency: Currency) -> Option<Gtin> {
    let rules = CodeRules {
        layouts: &[],
        currency,
        // Dates do not matter here.
        this_year: 2000,
    };
    match ScannedCode::parse(scanned, &rules).ok()? {
        ScannedCode::Item(item) => match item.code {
            ItemCode::Gtin(gtin) => Some(gtin),
            _ => None,
        },
        ScannedCode::Coupon(_) => None,
    }
}

/// The customer, as the promotion engine sees them.
pub fn shopper_of(cart: &Cart) -> Shopper {
    shopper_with(cart, &cart.terms.standing)
}

/// The same, by other knowledge of the customer than the sale has.
pub(crate) fn shopper_with(cart: &Cart, standing: &CustomerSnapshot) -> Shopper {
    let Some((id, _, tier)) = &cart.customer else {
        return Shopper::default();
    };
    let given = standing.history.given.iter();
    Shopper {
        id: Some(id.clone()),
        tier: Some(*tier),
        groups: standing.groups.clone(),
        employee: standing.employee,
        contracts: standing.contracts.clone(),
        purchases: Some(standing.history.receipts),
        birthday: standing.birthday,
        spent_minor: standing.history.spent_minor,
        bought: standing.bought.clone(),
        stamps: standing.history.stamps.clone(),
        months: standing.history.months.clone(),
        given: given
            .map(|(id, times)| (PromotionId(id.clone()), *times))
            .collect(),
    }
}

/// What the customer could still get for a little more; `totals` is what the cart costs.
pub fn hints(cart: &Cart, book: &CompiledBook, at: LocalTime, totals: &Totals) -> Vec<Hint> {
    let basket = basket_of(cart, totals.total.currency());
    let given = |id: &PromotionId| totals.given().any(|given| given == id.0);
    let at = cart.promotions_at(at).into();
    promotions::hints(book, &basket, &shopper_of(cart), at, &given)
}

/// The result for each promotion that may apply to the cart's lines, in the order of their ids: the cashier's
/// "why?". Takes several times as long as pricing the cart.
pub fn why(
    cart: &Cart,
    book: &CompiledBook,
    at: LocalTime,
    currency: Currency,
) -> Vec<PromotionVerdict> {
    let basket = basket_of(cart, currency);
    let at = cart.promotions_at(at).into();
    promotions::explain(book, &basket, &shopper_of(cart), at).verdicts
}

/// Prices the live lines of a cart, with the promotions of [`Cart::promotions_at`]. `currency` is the store's.
pub fn price(cart: &Cart, book: &CompiledBook, at: LocalTime, currency: Currency) -> Totals {
    price_with(cart, book, (at, cart.promotions_at(at)), currency)
}

/// Prices a cart at a moment, with the promotions of another.
pub(crate) fn price_with(
    cart: &Cart,
    book: &CompiledBook,
    (at, promotions_at): (LocalTime, LocalTime),
    currency: Currency,
) -> Totals {
    let live: Vec<&Line> = cart.live_lines().collect();
    let basket = basket_of(cart, currency);
    let pricing = evaluate(book, &basket, &shopper_of(cart), promotions_at.into());

    let zero = Money::zero(currency);
    let mut totals = Totals {
        lines: Vec::with_capacity(live.len()),
        promotions: Vec::with_capacity(pricing.applied.len()),
        taxes: Vec::new(),
        gross: zero,
        discount: zero,
        deposits: zero,
        tax_added: zero,
        tax_included: zero,
        total: zero,
        gifts: gifts(&pricing, book),
        points: pricing.points.into_iter().map(points_total).collect(),
        next_coupons: coupon_codes(pricing.next_coupons),
    };
    let mut discounts = discounts(&mut totals, pricing.applied, book);
    let mut units = units_kept(cart, &pricing.units);
    let sold = live.iter().filter(|l| l.detail.returned.is_none());
    let mut promoted = basket.lines.iter();
    let mut sold: Vec<(&Line, LineTotal)> = sold
        .map(|line| {
            let extended = match is_promoted(line) {
                true => promoted.next().expect("it is in the basket").extended,
                false => line
                    .unit_price
                    .for_quantity(line.quantity, Rounding::HalfUp),
            };
            let promotions = discounts.remove(&line.number).unwrap_or_default();
            let total = LineTotal {
                units: units.remove(&line.number).unwrap_or_default(),
                ..line_total(line, extended, promotions)
            };
            (*line, total)
        })
        .collect();
    tax::assess(cart, &mut sold, at);
    let mut sold = sold.into_iter().map(|(_, total)| total);
    let mut taxes: BTreeMap<TaxKey<'_>, TaxTotal> = BTreeMap::new();
    for line in &live {
        let total = match &line.detail.returned {
            Some(of) => {
                add_promotions(&mut totals.promotions, &of.cost);
                of.cost.clone()
            }
            None => sold.next().expect("every line that sells was priced"),
        };
        add_tax(&mut taxes, line, &total);
        totals.gross += total.extended;
        totals.discount += total.discount;
        totals.deposits += total.deposit;
        let on_top = total.tax_on_top(&line.tax);
        totals.tax_added += on_top;
        totals.tax_included += total.tax - on_top;
        totals.lines.push(total);
    }
    totals.taxes = taxes.into_values().collect();
    totals.total = totals.gross - totals.discount + totals.deposits + totals.tax_added;
    totals
}

fn coupon_codes(coupons: Vec<promotions::NextCoupon>) -> Vec<String> {
    coupons
        .into_iter()
        .flat_map(|coupon| vec![coupon.code; coupon.count as usize])
        .collect()
}

/// The prices of each line's units, if they differ, in the order in which they are returned.
fn units_kept(cart: &Cart, units: &[PricedUnits]) -> BTreeMap<u32, Vec<PricedUnits>> {
    let mut lines = units_that_differ(units);
    if cart.terms.place.part_returns == PartReturns::Prorated {
        lines.values_mut().for_each(|units| units.reverse());
    }
    lines
}

/// Adds the discounts of promotions to the totals, and returns the part of each line.
fn discounts(
    totals: &mut Totals,
    all: Vec<AppliedPromotion>,
    book: &CompiledBook,
) -> BTreeMap<u32, Vec<PromotionTotal>> {
    let mut discounts: BTreeMap<u32, Vec<PromotionTotal>> = BTreeMap::new();
    for applied in all {
        let mut whole = PromotionTotal {
            funded_by: book.funded_by(&applied.promotion).map(str::to_owned),
            promotion: applied.promotion.0,
            name: applied.name,
            amount: applied.amount,
            times: 0,
        };
        for (line, amount) in applied.per_line {
            let part = PromotionTotal {
                amount,
                ..whole.clone()
            };
            discounts.entry(line).or_default().push(part);
        }
        whole.times = applied.times;
        totals.promotions.push(whole);
    }
    discounts
}

/// How often limited promotions gave something other than a discount.
fn gifts(pricing: &Pricing, book: &CompiledBook) -> BTreeMap<String, u32> {
    if !book.is_limited() {
        return BTreeMap::new();
    }
    let is_gift = |id: &PromotionId| {
        let takes_off = pricing.applied.iter().any(|off| off.promotion == *id);
        !takes_off
            && book
                .limits_of(id)
                .is_some_and(PromotionLimits::beyond_basket)
    };
    let gifts = pricing.times().into_iter().filter(|(id, _)| is_gift(id));
    gifts.map(|(id, times)| (id.0.clone(), times)).collect()
}

fn basket_line(line: &Line) -> BasketLine {
    BasketLine {
        brand: line.brand.clone(),
        floor: line.detail.floor,
        attributes: line.detail.attributes.clone(),
        fee: line.detail.fee,
        tax: Some((line.tax.rate, line.tax.included)),
        ..BasketLine::new(
            line.number,
            line.item.clone(),
            line.department.clone(),
            line.quantity,
            line.unit_price,
        )
    }
}

/// Returned goods reduce the sums of the promotions that they were bought with.
fn add_promotions(sums: &mut Vec<PromotionTotal>, returned: &LineTotal) {
    for part in &returned.promotions {
        match sums.iter_mut().find(|sum| sum.promotion == part.promotion) {
            Some(sum) => sum.amount += part.amount,
            None => sums.push(part.clone()),
        }
    }
}

fn points_total(points: promotions::Points) -> PointsTotal {
    PointsTotal {
        promotion: points.promotion.0,
        name: points.name,
        points: points.points,
    }
}

/// The price of a line without tax.
fn line_total(line: &Line, extended: Money, promotions: Vec<PromotionTotal>) -> LineTotal {
    let zero = Money::zero(extended.currency());
    let discount = promotions.iter().fold(zero, |sum, part| sum + part.amount);
    assert!(discount <= extended, "a promotion never pays the customer");
    let pieces = line.quantity.pieces().unwrap_or(1);
    let deposit = line.deposit.map_or(zero, |d| d.times(pieces));
    LineTotal {
        line: line.number,
        extended,
        discount,
        deposit,
        tax: zero,
        promotions,
        tax_detail: TaxDetail::default(),
        units: Vec::new(),
    }
}

/// The prices of the pieces of each line whose pieces cost differently.
fn units_that_differ(units: &[PricedUnits]) -> BTreeMap<u32, Vec<PricedUnits>> {
    let lines = units.chunk_by(|a, b| a.line == b.line);
    let differ = lines.filter(|units| units.len() > 1);
    differ
        .map(|units| (units[0].line, units.to_vec()))
        .collect()
}

/// The key of a tax total.
type TaxKey<'a> = (&'a TaxId, Rate, bool, bool);

fn add_tax<'a>(taxes: &mut BTreeMap<TaxKey<'a>, TaxTotal>, line: &'a Line, total: &LineTotal) {
    let zero = Money::zero(total.extended.currency());
    let exempt = total.tax_detail.exempt;
    let key = (&line.tax.id, line.tax.rate, line.tax.included, exempt);
    let tax = taxes.entry(key).or_insert_with(|| TaxTotal {
        tax: line.tax.id.clone(),
        name: line.tax.name.clone(),
        rate: line.tax.rate,
        included: line.tax.included,
        taxable: zero,
        amount: zero,
        exempt,
        parts: Vec::new(),
    });
    tax.taxable += total.taxable();
    tax.amount += total.tax;
    for part in &total.tax_detail.parts {
        let same = |sum: &&mut PartTotal| sum.name == part.name && sum.rate == part.rate;
        match tax.parts.iter_mut().find(same) {
            Some(sum) => {
                sum.taxable += part.taxable;
                sum.amount += part.amount;
            }
            None => tax.parts.push(part.clone()),
        }
    }
}
