//! Prices a small basket of the store's own items that earns a promotion.

use maud::{Html, html};
use money::Money;
use promotions::{Basket, CompiledBook, ExampleBasket, Promotion, PromotionFile, Shopper};

use crate::{Cx, SiteRecords, t, widgets};

const TOP_UPS_MAX: usize = 50;

/// Prices an example with only this promotion, for a customer who qualifies and at a time when it runs.
/// Returns `None` if the store has no such items.
pub(super) fn priced(cx: &Cx, records: &SiteRecords, promotion: &Promotion) -> Option<Html> {
    let currency = cx.currency();
    let file = PromotionFile {
        promotions: vec![promotion.without_conditions()],
        ..PromotionFile::default()
    };
    let book = CompiledBook::compile(&file, currency).ok()?;

    let items = Vec::from_iter(records.items.values().map(|it| &**it));
    let mut example = ExampleBasket::new(promotion, &items, currency);

    let price = |basket: &Basket| {
        promotions::evaluate(&book, basket, &Shopper::default(), cx.site.now.into())
    };
    // Discounts can take the total below the amount that earns bonus points.
    for _ in 0..TOP_UPS_MAX {
        if promotion.benefits.len() == 1 || price(&example.basket()).total_points() > 0 {
            break;
        }
        example.lines.last_mut()?.1 += 1;
    }

    let basket = example.basket();
    let mut rows = Vec::new();
    for (line, (item, _)) in basket.lines.iter().zip(&example.lines) {
        let name = format!("{} × {}", cx.quantity(line.quantity), item.description);
        rows.push((name, cx.money(line.extended)));
    }

    let regular = basket
        .lines
        .iter()
        .map(|it| it.extended)
        .reduce(|sum, it| sum + it)?;
    let pricing = price(&basket);
    rows.push((
        t!(cx, "promotions-discount"),
        cx.money(Money::zero(currency) - pricing.total()),
    ));
    rows.push((t!(cx, "reports-total"), cx.money(regular - pricing.total())));
    if pricing.total_points() > 0 {
        rows.push((
            t!(cx, "promotions-points"),
            cx.number(pricing.total_points()),
        ));
    }
    Some(html! { b { (t!(cx, "promotions-example")) } (widgets::facts(&rows)) })
}
