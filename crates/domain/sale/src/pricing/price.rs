//! Prices a cart: promotions, deposits and tax for each line, and the totals.
//!
//! The price is a pure function of the cart, its pinned promotion book and a point in time, so every lane and
//! head office compute the same result.

use std::collections::BTreeMap;

use catalog::{
    CodeRules, CustomerId, Gtin, ItemCode, PartialReturns, Purchases, ScannedCode, TaxId, Tier,
};
use model::{
    Cart, CartDiscount, CustomerSnapshot, DiscountValue, Line, LineTotal, LocalTime, PointsTotal,
    PromotionTotal, Receipt, TaxDetail, TaxPartTotal, TaxTotal, Terms, Totals,
};
use money::{Currency, Money, Rate, Rounding};
use promotions::{
    AppliedPromotion, Basket, BasketLine, CompiledBook, Hint, ManualDiscount, ManualDiscountValue,
    NextCoupon, Points, PricedUnits, Pricing, PricingPhase, PromotionId, PromotionLimits,
    PromotionVerdict, Shopper, evaluate,
};

use crate::pricing::{kept_prices, kit_taxes, limits, shelf};

/// Whether promotions can apply to a line.
fn is_promotable(line: &Line) -> bool {
    line.detail.returned.is_none() && !line.is_non_merchandise()
}

/// Builds the promotion engine's input from the sale's lines and terms. Returned items and gift card loads
/// are left out, because their amounts are fixed and do not count toward promotions.
pub fn build_basket(cart: &Cart, currency: Currency) -> Basket {
    let sold = cart.live_lines().filter(|line| is_promotable(line));
    let mut basket = Basket::new(currency, sold.map(basket_line).collect());
    apply_terms(&cart.terms, &mut basket);
    if !basket.coupon_requirements.is_empty() {
        let sold = cart.live_lines().filter(|line| is_promotable(line));
        for (priced, line) in basket.lines.iter_mut().zip(sold) {
            priced.gtin = gtin_of(&line.code, currency);
        }
    }
    basket
}

/// Rebuilds the promotion engine's input from a receipt, in order to try other promotions on it. A receipt
/// does not record the customer's tier, so it is assumed to be the lowest.
pub fn past_basket(receipt: &Receipt) -> (Basket, Shopper) {
    let sold = receipt.lines.iter().filter(|line| is_promotable(line));
    let mut basket = Basket::new(receipt.change.currency(), sold.map(basket_line).collect());
    let terms = &receipt.detail.terms;
    apply_terms(terms, &mut basket);
    let shopper = |id| known_shopper(id, Tier::Basic, &terms.customer_snapshot);
    (
        basket,
        receipt.customer.as_ref().map(shopper).unwrap_or_default(),
    )
}

/// Returns the GTIN in a scanned code, if it has one.
fn gtin_of(scanned: &str, currency: Currency) -> Option<Gtin> {
    let rules = CodeRules {
        layouts: &[],
        currency,
        // Dates do not matter here.
        this_year: 2000,
    };
    match ScannedCode::parse(scanned, &rules) {
        Ok(ScannedCode::Item(item)) if let ItemCode::Gtin(gtin) = item.code => Some(gtin),
        _ => None,
    }
}

/// Builds the promotion engine's view of the customer.
pub fn build_shopper(cart: &Cart) -> Shopper {
    shopper_with(cart, &cart.terms.customer_snapshot)
}

/// Like [`build_shopper`], but uses the given customer snapshot instead of the cart's.
pub(crate) fn shopper_with(cart: &Cart, customer_snapshot: &CustomerSnapshot) -> Shopper {
    let Some((id, tier)) = &cart.customer else {
        return Shopper::default();
    };
    known_shopper(id, *tier, customer_snapshot)
}

fn known_shopper(id: &CustomerId, tier: Tier, customer_snapshot: &CustomerSnapshot) -> Shopper {
    Shopper {
        id: Some(id.clone()),
        tier: Some(tier),
        groups: customer_snapshot.groups.clone(),
        employee: customer_snapshot.employee,
        contracts: customer_snapshot.contracts.clone(),
        purchases: Some(customer_snapshot.history.receipts),
        birthday: None,
        birthday_within_days: customer_snapshot.birthday_within_days,
        spent_minor: customer_snapshot.history.spent_minor,
        bought: customer_snapshot.bought.clone(),
        stamps: customer_snapshot.history.stamps.clone(),
        months: customer_snapshot.history.months.clone(),
        redemptions: limits::by_id(&customer_snapshot.history.redemptions).collect(),
    }
}

/// Returns the promotions that the customer could get by buying a little more. `totals` must be the cart's
/// current totals.
pub fn promotion_hints(
    cart: &Cart,
    book: &CompiledBook,
    at: LocalTime,
    totals: &Totals,
) -> Vec<Hint> {
    let basket = build_basket(cart, totals.total.currency());
    let given = |id: &PromotionId| totals.applied_promotions().any(|given| given == id.0);
    let at = cart.promotion_time(at).into();
    promotions::hints(book, &basket, &build_shopper(cart), at, &given)
}

/// Explains why each candidate promotion does or does not apply to the cart, ordered by promotion id. This
/// takes several times as long as pricing the cart.
pub fn explain_promotions(
    cart: &Cart,
    book: &CompiledBook,
    at: LocalTime,
    currency: Currency,
) -> Vec<PromotionVerdict> {
    let basket = build_basket(cart, currency);
    let at = cart.promotion_time(at).into();
    promotions::explain(book, &basket, &build_shopper(cart), at).verdicts
}

/// Prices the cart's non-voided lines, using the promotions active at [`Cart::promotion_time`]. `currency` is
/// the store's currency.
pub fn price_cart(cart: &Cart, book: &CompiledBook, at: LocalTime, currency: Currency) -> Totals {
    let live: Vec<&Line> = cart.live_lines().collect();
    let basket = build_basket(cart, currency);
    let pricing = evaluate(
        book,
        &basket,
        &build_shopper(cart),
        cart.promotion_time(at).into(),
    );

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
    let mut units = units_in_return_order(cart, &pricing.units);
    let sold = live.iter().filter(|l| l.detail.returned.is_none());
    let mut promoted = basket.lines.iter();
    let mut sold: Vec<_> = sold
        .map(|line| {
            let extended = if is_promotable(line) {
                promoted.next().expect("the line is in the basket").extended
            } else {
                line.unit_price
                    .for_quantity(line.quantity, Rounding::HalfUp)
            };
            let promotions = discounts.remove(&line.number).unwrap_or_default();
            let total = LineTotal {
                units: units.remove(&line.number).unwrap_or_default(),
                ..line_total(line, extended, promotions)
            };
            (*line, total)
        })
        .collect();

    totals
        .promotions
        .extend(shelf::honor_sale_prices(&mut sold, &cart.terms.discounts));
    let kept = kept_prices::apply(cart, sold.iter_mut().map(|(_, total)| total));
    totals.promotions.extend(kept);
    kit_taxes::assess_tax(cart, &mut sold, at);
    if let Some(sum) = sold
        .iter_mut()
        .filter_map(|(line, total)| book_lowered_price(line, total))
        .reduce(|sum, off| sum + off)
    {
        totals.promotions.push(PromotionTotal::lowered_price(sum));
    }

    let mut sold = sold.into_iter().map(|(_, total)| total);
    for line in &live {
        let total = match &line.detail.returned {
            Some(of) => {
                add_promotions(&mut totals.promotions, &of.cost);
                of.cost.clone()
            }
            None => sold.next().expect("every sold line was priced"),
        };
        add_tax(&mut totals.taxes, line, &total);

        totals.gross += total.extended;
        totals.discount += total.discount;
        totals.deposits += total.deposit;
        let on_top = total.added_tax(&line.tax);
        totals.tax_added += on_top;
        totals.tax_included += total.tax - on_top;
        totals.lines.push(total);
    }

    totals.total = totals.gross - totals.discount + totals.deposits + totals.tax_added;
    debug_assert!(
        totals.taxes.is_sorted_by_key(tax_key),
        "taxes stay sorted by key"
    );
    totals
}

/// Restates a line with a lowered price as its regular price less a discount, which changes neither its net price nor
/// its tax. Returns that discount.
fn book_lowered_price(line: &Line, total: &mut LineTotal) -> Option<Money> {
    line.detail.lowered_price?;

    let regular = line
        .exact_price()
        .for_quantity(line.quantity, Rounding::HalfUp);
    let off = regular - total.extended;
    if off.minor() <= 0 {
        return None;
    }

    total.extended = regular;
    total.discount += off;
    total
        .promotions
        .insert(0, PromotionTotal::lowered_price(off));
    Some(off)
}

fn coupon_codes(coupons: Vec<NextCoupon>) -> Vec<String> {
    coupons
        .into_iter()
        .flat_map(|coupon| vec![coupon.code; coupon.count as usize])
        .collect()
}

/// Returns the unit prices for each line whose units differ in price. The units are listed in the order in
/// which they would be refunded.
fn units_in_return_order(cart: &Cart, units: &[PricedUnits]) -> BTreeMap<u32, Vec<PricedUnits>> {
    // Group unit prices by line, keeping only lines whose units differ in price.
    let lines = units.chunk_by(|a, b| a.line == b.line);
    let differ = lines.filter(|units| units.len() > 1);
    let mut lines = BTreeMap::from_iter(differ.map(|units| (units[0].line, units.to_vec())));

    if cart.terms.place.part_returns == PartialReturns::Prorated {
        lines.values_mut().for_each(|units| units.reverse());
    }
    lines
}

/// Adds promotion discounts to the totals and returns them broken down by line.
fn discounts(
    totals: &mut Totals,
    all: Vec<AppliedPromotion>,
    book: &CompiledBook,
) -> BTreeMap<u32, Vec<PromotionTotal>> {
    let mut discounts: BTreeMap<u32, Vec<PromotionTotal>> = BTreeMap::new();
    for applied in all {
        let mut whole = PromotionTotal {
            funded_by: book.funder_of(&applied.promotion).map(str::to_owned),
            promotion: applied.promotion.0,
            name: applied.name,
            amount: applied.amount,
            times: 0,
            shared: applied.phase > PricingPhase::Line,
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

/// Counts how often each limited promotion awarded something other than a discount.
fn gifts(pricing: &Pricing, book: &CompiledBook) -> BTreeMap<String, u32> {
    if !book.has_cross_basket_limits() {
        return BTreeMap::new();
    }

    let is_gift = |id: &PromotionId| {
        let takes_off = pricing.applied.iter().any(|off| off.promotion == *id);
        !takes_off
            && book
                .limits_of(id)
                .is_some_and(PromotionLimits::spans_baskets)
    };

    let gifts = pricing
        .redemption_counts()
        .into_iter()
        .filter(|(id, _)| is_gift(id));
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
            line.selling_price(),
        )
    }
}

/// Subtracts a returned line's discounts from the totals for the promotions that originally gave them.
fn add_promotions(sums: &mut Vec<PromotionTotal>, returned: &LineTotal) {
    for part in &returned.promotions {
        match sums.iter_mut().find(|sum| sum.promotion == part.promotion) {
            Some(sum) => sum.amount += part.amount,
            None => sums.push(part.clone()),
        }
    }
}

fn points_total(points: Points) -> PointsTotal {
    PointsTotal {
        promotion: points.promotion.0,
        name: points.name,
        points: points.points,
        lines: points.lines,
    }
}

/// Computes a line's amounts before tax.
fn line_total(line: &Line, extended: Money, promotions: Vec<PromotionTotal>) -> LineTotal {
    let zero = Money::zero(extended.currency());
    let discount = promotions.iter().fold(zero, |sum, part| sum + part.amount);
    assert!(discount <= extended, "a discount never exceeds the price");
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

/// The tax category, its rate, whether the tax is included in prices, and whether the customer is exempt.
type TaxKey<'a> = (&'a TaxId, Rate, bool, bool);

fn tax_key(tax: &TaxTotal) -> TaxKey<'_> {
    (&tax.tax, tax.rate, tax.included, tax.exempt)
}

/// Adds a line's tax to `taxes`, which stays sorted by [`TaxKey`].
pub(super) fn add_tax(taxes: &mut Vec<TaxTotal>, line: &Line, total: &LineTotal) {
    let detail = &total.tax_detail;
    if !detail.split.is_empty() {
        for tax in &detail.split {
            add_to_tax(
                taxes,
                tax_key(tax),
                &tax.name,
                (tax.taxable, tax.amount),
                &tax.parts,
            );
        }
        return;
    }

    let key = (
        &line.tax.id,
        line.tax.rate,
        line.tax.included,
        detail.exempt,
    );
    let amounts = (total.taxable_amount(), total.tax);
    add_to_tax(taxes, key, &line.tax.name, amounts, &detail.parts);
}

fn add_to_tax(
    taxes: &mut Vec<TaxTotal>,
    key: TaxKey<'_>,
    name: &str,
    (taxable, amount): (Money, Money),
    parts: &[TaxPartTotal],
) {
    let found = taxes.binary_search_by(|tax| tax_key(tax).cmp(&key));
    let place = found.unwrap_or_else(|place| {
        let zero = Money::zero(amount.currency());
        let (id, rate, included, exempt) = key;
        let tax = TaxTotal {
            tax: id.clone(),
            name: name.to_owned(),
            rate,
            included,
            taxable: zero,
            amount: zero,
            exempt,
            parts: Vec::new(),
        };
        taxes.insert(place, tax);
        place
    });

    let tax = &mut taxes[place];
    tax.taxable += taxable;
    tax.amount += amount;
    for part in parts {
        let same = |sum: &&mut TaxPartTotal| sum.name == part.name && sum.rate == part.rate;
        match tax.parts.iter_mut().find(same) {
            Some(sum) => {
                sum.taxable += part.taxable;
                sum.amount += part.amount;
            }
            None => tax.parts.push(part.clone()),
        }
    }
}

/// Copies a sale's terms into the promotion engine's basket.
fn apply_terms(terms: &Terms, basket: &mut Basket) {
    basket.place = terms.place.to_location();
    for coupon in &terms.coupons {
        *basket.coupons.entry(coupon.code.clone()).or_default() += 1;
        if let Some(requirements) = &coupon.requirements {
            let of_code = basket
                .coupon_requirements
                .entry(coupon.code.clone())
                .or_default();
            of_code.push(Purchases::clone(requirements));
        }
    }

    basket.tenders.extend(terms.tender.clone());
    basket.reservations = limits::by_id(&terms.remaining_uses).collect();
    basket.manual = terms.discounts.iter().map(manual_discount).collect();
}

fn manual_discount(discount: &CartDiscount) -> ManualDiscount {
    ManualDiscount {
        line: discount.line,
        off: match discount.value {
            DiscountValue::Percent(rate) => match discount.approved {
                Some(max) => ManualDiscountValue::PercentUpTo(rate, max),
                None => ManualDiscountValue::Percent(rate),
            },
            DiscountValue::Amount(amount) => ManualDiscountValue::Amount(amount),
        },
        limit: discount.limit,
        reason: discount.reason.clone(),
    }
}
