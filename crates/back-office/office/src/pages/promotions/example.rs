//! Prices a small basket of the store's own items that earns a promotion.

use catalog::Item;
use maud::{Markup, html};
use money::{Currency, Money, Quantity};
use promotions::{
    Basket, BasketLine, BenefitKind, CompiledBook, FileAmount, Measure, PointsBasis, Promotion,
    PromotionFile, PromotionLimits, Selector, Shopper,
};

use crate::{Cx, SiteRecords, t, widgets};

/// The maximum quantity of a line, which keeps the amounts in range.
const UNITS_MAX: i64 = 1000;
const TOP_UPS_MAX: usize = 50;

/// Returns whether an item is selected, by the criteria that the form offers.
fn selects(selector: &Selector, item: &Item) -> bool {
    let Selector {
        items,
        products,
        departments,
        brands,
        attributes,
        except,
        ..
    } = selector;
    let is_listed =
        (items.is_empty() && products.is_empty() && departments.is_empty() && brands.is_empty())
            || items.contains(&item.id)
            || item.product().is_some_and(|id| products.contains(&id.0))
            || departments.contains(&item.department)
            || item
                .brand
                .iter()
                .any(|own| brands.iter().any(|it| it.eq_ignore_ascii_case(own)));

    is_listed
        && selector.fees == item.selling.fee
        && attributes.iter().all(|(name, values)| {
            item.selling
                .attributes
                .get(name)
                .is_some_and(|it| values.contains(it))
        })
        && except.as_ref().is_none_or(|it| !selects(it, item))
}

struct Example<'a> {
    records: &'a SiteRecords,
    currency: Currency,
    lines: Vec<(&'a Item, i64)>,
}

impl<'a> Example<'a> {
    fn candidates(&self, selector: &Selector) -> Vec<&'a Item> {
        let items = self.records.items.values().map(|it| &**it);
        let priced =
            items.filter(|it| it.price.minor() > 0 && it.price.currency() == self.currency);
        priced
            .filter(|it| !it.archived && !it.selling.gift_card && selects(selector, it))
            .collect()
    }

    /// Adds some units each of a number of different items. Sets need pieces, so those are preferred.
    fn add(&mut self, selector: &Selector, different: u32, units: u32) {
        let mut items = self.candidates(selector);
        items.sort_by_key(|it| it.sold_by.is_measured());
        items.truncate(different as usize);
        for item in items {
            self.lines.push((item, UNITS_MAX.min(units.into())));
        }
    }

    /// Adds items until the selected ones cost more than an amount.
    fn spend(&mut self, selector: &Selector, amount: &FileAmount) {
        let counted = self.lines.iter().filter(|it| selects(selector, it.0));
        let spent: i64 = counted
            .map(|(item, units)| item.price.minor() * units)
            .sum();
        let missing = Money::parse(&amount.text, self.currency).map_or(0, |it| it.minor()) - spent;

        // A few cheaper items overshoot less than one expensive item.
        let items = self.candidates(selector).into_iter();
        if missing >= 0
            && let Some(item) = items.min_by_key(|it| it.price.minor().abs_diff(missing / 5))
        {
            self.lines
                .push((item, UNITS_MAX.min(missing / item.price.minor() + 1)));
        }
    }

    fn basket(&self) -> Basket {
        let lines = (1..).zip(&self.lines).map(|(number, &(item, units))| {
            BasketLine::for_item(
                number,
                item,
                Quantity::from_milli(units * 1000, item.sold_by),
            )
        });
        Basket::new(self.currency, lines.collect())
    }

    fn earn(&mut self, promotion: &Promotion) {
        match &promotion.benefits[0].kind {
            BenefitKind::Unit { selector, steps } => self.add(selector, 1, steps[0].0),
            BenefitKind::NFor {
                selector, units, ..
            }
            | BenefitKind::OfEvery {
                selector,
                of: units,
                ..
            } => self.add(selector, 1, *units),
            BenefitKind::Different { selector, tiers } => self.add(selector, tiers[0].0, 1),
            BenefitKind::Set { parts, .. } => {
                for part in parts {
                    self.add(&part.selector, 1, part.units);
                }
            }
            BenefitKind::Total {
                selector, steps, ..
            } => match &steps[0].0 {
                Some(amount) => self.spend(selector, amount),
                None => self.add(selector, 1, 1),
            },
            BenefitKind::PointsPer {
                selector,
                every: PointsBasis::Spend(amount),
                ..
            } => self.spend(selector, amount),
            BenefitKind::Prices(prices) => {
                let items = prices.keys().cloned().collect();
                self.add(
                    &Selector {
                        items,
                        ..Selector::default()
                    },
                    1,
                    1,
                );
            }
            _ => self.add(&Selector::default(), 1, 1),
        }

        let own = promotion.benefits.iter().flat_map(|it| &it.needs);
        for need in promotion.needs.iter().rev().chain(own) {
            match &need.measure {
                Measure::Units(units) => self.add(&need.selector, 1, *units),
                Measure::Spend { amount, .. } => self.spend(&need.selector, amount),
                Measure::Distinct(_) | Measure::Weight(_) => {}
            }
        }
    }
}

/// Prices an example with only this promotion, for a customer who qualifies and at a time when it runs.
/// Returns `None` if the store has no such items.
pub(super) fn priced(cx: &Cx, records: &SiteRecords, promotion: &Promotion) -> Option<Markup> {
    let currency = cx.currency();
    let open = Promotion {
        when: Default::default(),
        audience: Default::default(),
        coupon: None,
        limits: PromotionLimits {
            basket: promotion.limits.basket,
            ..PromotionLimits::default()
        },
        ..promotion.clone()
    };
    let file = PromotionFile {
        promotions: vec![open],
        ..PromotionFile::default()
    };
    let book = CompiledBook::compile(&file, currency).ok()?;

    let mut example = Example {
        records,
        currency,
        lines: Vec::new(),
    };
    example.earn(promotion);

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
