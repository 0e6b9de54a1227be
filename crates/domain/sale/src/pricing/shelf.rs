//! The shelf price guarantee (P17) in a sale.
//!
//! A label limits a line's unit price. Multi-buys, coupons and manual discounts therefore work from the price on the
//! shelf, whether or not its promotion is still running.

use std::collections::BTreeMap;

use catalog::{BookVersion, Item, Reference};
use model::{
    Cart, CartDiscount, DiscountValue, Line, LineTotal, LocalTime, PromotionTotal, SaleSite,
    ShelfTerms,
};
use money::{Money, Rounding, UnitPrice};
use promotions::CompiledBook;

/// The prices and promotions that a line gets.
pub(crate) struct PriceBasis<'a> {
    pub reference: &'a dyn Reference,
    pub version: BookVersion,
    pub book: &'a CompiledBook,
    pub lane: u32,
    pub at: LocalTime,
}

/// Returns the unit price of a line that sells an item at its regular price, and the terms of its label.
pub(crate) fn unit_price(
    item: &Item,
    basis: &PriceBasis<'_>,
) -> (UnitPrice, Option<Box<ShelfTerms>>) {
    let PriceBasis {
        reference,
        version,
        at,
        ..
    } = *basis;
    let mut price = reference.charged_price_at(item, version);
    let Some(label) = reference.guaranteed_label(item, version) else {
        return (price, None);
    };

    let mut terms = ShelfTerms::default();
    if let Some(promised) = label.sale_price_on(&at.business_day().to_string())
        && !failpoints::is("sale-label-ends-early")
    {
        price = price_that_reduces_to(promised, item, price, basis);
        terms.sale_price = Some(promised);
        terms.discount_name = i18n::register::SHELF_PRICE
            .localize(reference.settings().locale())
            .to_owned();
    }

    let listed = reference.price_at(item, version);
    terms.waiting_price = (listed != price).then_some(listed.ceiling);
    (
        price,
        (terms != ShelfTerms::default()).then(|| Box::new(terms)),
    )
}

/// Returns whether the sale on one of a cart's labels may have ended since the cart was priced.
pub(crate) fn may_have_ended(cart: &Cart, now: LocalTime) -> bool {
    let has_sale = |line: &Line| {
        line.detail
            .shelf
            .as_ref()
            .is_some_and(|it| it.sale_price.is_some())
    };
    cart.promotion_time(now).business_day() != now.business_day() && cart.live_lines().any(has_sale)
}

/// Returns the highest price up to `regular` that today's promotions reduce to at most `promised`. That is `regular`
/// while the label's promotion runs, and `promised` if no other has taken its place.
fn price_that_reduces_to(
    promised: Money,
    item: &Item,
    regular: UnitPrice,
    basis: &PriceBasis<'_>,
) -> UnitPrice {
    let place = SaleSite::from_settings(&basis.reference.settings(), basis.lane).to_location();
    let mut item = item.clone();
    let mut is_honored = |price: UnitPrice| {
        item.set_price(price);
        let offer = basis.book.shelf_offer(&item, &place, basis.at.into());
        offer.map_or(price.ceiling, |it| it.price) <= promised
    };
    if is_honored(regular) {
        return regular;
    }

    let amount = |minor| UnitPrice::from(Money::from_minor(minor, promised.currency()));
    let (mut honored, mut too_high) = (promised.minor(), regular.ceiling.minor());
    while too_high - honored > 1 {
        let middle = honored.midpoint(too_high);
        if is_honored(amount(middle)) {
            honored = middle;
        } else {
            too_high = middle;
        }
    }
    amount(honored)
}

/// Returns how much more a line costs before manual discounts than its shelf says, in minor units. It is negative if the
/// line costs less.
fn excess_minor(line: &Line, total: &LineTotal) -> i64 {
    let promised = line.detail.shelf.as_ref().and_then(|it| it.sale_price);
    let shown = promised.map_or(total.extended, |price| {
        price.for_quantity(line.quantity, Rounding::HalfUp)
    });

    let manual = total
        .promotions
        .iter()
        .filter(|it| model::is_manual_discount(&it.promotion));
    manual
        .fold(total.net() - shown, |sum, it| sum + it.amount)
        .minor()
}

/// Returns the part of an excess that is left after the line's manual percentages, which have taken their share of it.
fn after_manual_percentages(mut minor: i64, total: &LineTotal, manual: &[CartDiscount]) -> i64 {
    let mut price = total.net();
    for given in total.promotions.iter().rev() {
        let Some(number) = model::manual_discount_number(&given.promotion) else {
            continue;
        };

        price += given.amount;
        if matches!(manual[number as usize - 1].value, DiscountValue::Percent(_)) {
            minor -= money::pro_rata(minor, given.amount.minor(), price.minor());
        }
    }
    minor
}

/// Returns the ids of a line's promotions that several lines can earn together.
fn shared_offers(total: &LineTotal) -> impl Iterator<Item = &String> {
    let shared = total.promotions.iter().filter(|it| it.shared);
    shared
        .map(|it| &it.promotion)
        .filter(|id| !model::is_manual_discount(id))
}

/// Discounts each line that still costs more than the sale price on its label, as after a repricing or when a weaker
/// promotion has priority. Tax is not computed yet. Returns the sum of the discounts.
pub(crate) fn honor_sale_prices(
    lines: &mut [(&Line, LineTotal)],
    manual: &[CartDiscount],
) -> Option<PromotionTotal> {
    if lines.iter().all(|(line, _)| line.detail.shelf.is_none()) {
        return None;
    }

    // A line's share of an offer says nothing about its own price, so the offer's lines are judged together.
    let mut offer_excess = BTreeMap::<String, i64>::new();
    for (line, total) in lines.iter() {
        for offer in shared_offers(total) {
            *offer_excess.entry(offer.clone()).or_default() += excess_minor(line, total);
        }
    }

    let discounts = lines.iter_mut().filter_map(|(line, total)| {
        let terms = line.detail.shelf.as_ref()?;
        let promised = terms.sale_price?;

        let is_made_up_for = shared_offers(total).any(|offer| offer_excess[offer] <= 0);
        let minor = after_manual_percentages(excess_minor(line, total), total, manual)
            .min(total.net().minor());
        if minor <= 0 || is_made_up_for || line.price_override.is_some() {
            return None;
        }

        let discount = PromotionTotal {
            promotion: ShelfTerms::PROMOTION_ID.to_owned(),
            name: terms.discount_name.clone(),
            amount: Money::from_minor(minor, promised.currency()),
            times: 0,
            funded_by: None,
            shared: false,
        };
        total.discount += discount.amount;
        total.promotions.push(discount.clone());
        // The discount applies to the line as a whole, so its units no longer have prices of their own.
        total.units.clear();
        Some(PromotionTotal {
            times: 1,
            ..discount
        })
    });

    discounts.reduce(|sum, next| PromotionTotal {
        amount: sum.amount + next.amount,
        times: sum.times + 1,
        ..sum
    })
}
