//! The shelf price guarantee (P17) in a sale.
//!
//! A label's regular price limits the line's unit price, so every promotion starts from it. A label's sale price limits
//! the result of the promotions, so an offer that is still running is not given twice.

use catalog::{BookVersion, Item};
use model::{Line, LineTotal, PromotionTotal, ShelfTerms};
use money::{Money, Rounding};

use crate::Context;

/// Returns the terms for a line that sells an item at its regular price.
pub(crate) fn terms(
    item: &Item,
    version: BookVersion,
    ctx: &Context<'_>,
) -> Option<Box<ShelfTerms>> {
    let label = ctx.reference.guaranteed_label(item, version)?;
    let listed = ctx.reference.price_at(item, version);

    let mut terms = ShelfTerms::default();
    if listed.hundredths() > label.price.hundredths() {
        terms.waiting_price = Some(listed.ceiling);
    }
    if let Some(price) = label.sale_price_on(&ctx.now.business_day().to_string())
        && !failpoints::is("sale-label-ends-early")
    {
        terms.sale_price = Some(price);
        terms.discount_name = i18n::register::SHELF_PRICE
            .localize(ctx.locale())
            .to_owned();
    }
    (terms != ShelfTerms::default()).then(|| Box::new(terms))
}

/// Discounts each line down to the sale price on its label. Tax is not computed yet. Returns the sum of the discounts.
pub(crate) fn honor_sale_prices(lines: &mut [(&Line, LineTotal)]) -> Option<PromotionTotal> {
    let discounts = lines.iter_mut().filter_map(|(line, total)| {
        let terms = line.detail.shelf.as_ref()?;
        let promised = terms
            .sale_price?
            .for_quantity(line.quantity, Rounding::HalfUp);

        // Coupons, manual discounts and offers for a whole basket come on top of the price on the shelf.
        let own = total.promotions.iter().filter(|part| !part.shared);
        let offered = own.fold(total.extended, |price, part| price - part.amount);
        let minor = (offered - promised).minor().min(total.net().minor());
        if minor <= 0 || line.price_override.is_some() {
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
