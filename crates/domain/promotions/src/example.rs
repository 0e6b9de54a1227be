//! Puts together a small basket of a store's own items that earns a promotion.

use catalog::Item;
use money::{Currency, Money, Quantity};

use crate::{
    Basket, BasketLine, BenefitKind, FileAmount, Measure, PointsBasis, Promotion, PromotionLimits,
    Selector,
};

/// The maximum quantity of a line, which keeps the amounts in range.
const UNITS_MAX: i64 = 1000;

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

/// A small basket that earns a promotion.
pub struct ExampleBasket<'a> {
    items: &'a [&'a Item],
    currency: Currency,
    /// Each item with its number of units. It is empty if the promotion selects none of the items.
    pub lines: Vec<(&'a Item, i64)>,
}

impl<'a> ExampleBasket<'a> {
    pub fn new(
        promotion: &Promotion,
        items: &'a [&'a Item],
        currency: Currency,
    ) -> ExampleBasket<'a> {
        let mut example = ExampleBasket {
            items,
            currency,
            lines: Vec::new(),
        };
        example.earn(promotion);
        example
    }

    fn candidates(&self, selector: &Selector) -> Vec<&'a Item> {
        let items = self.items.iter().copied();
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

    /// Adds items until the selected ones cost an amount or, with `is_over`, more than that.
    fn spend(&mut self, selector: &Selector, amount: &FileAmount, is_over: bool) {
        let counted = self.lines.iter().filter(|it| selects(selector, it.0));
        let spent: i64 = counted
            .map(|(item, units)| item.price.minor() * units)
            .sum();
        let wanted = Money::parse(&amount.text, self.currency).map_or(0, |it| it.minor());
        let missing = (wanted + i64::from(is_over)).max(1) - spent;

        // A few cheaper items overshoot less than one expensive item.
        let items = self.candidates(selector).into_iter();
        if missing > 0
            && let Some(item) = items.min_by_key(|it| it.price.minor().abs_diff(missing / 5))
        {
            self.lines
                .push((item, UNITS_MAX.min((missing - 1) / item.price.minor() + 1)));
        }
    }

    pub fn basket(&self) -> Basket {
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
                Some(amount) => self.spend(selector, amount, false),
                None => self.add(selector, 1, 1),
            },
            BenefitKind::PointsPer {
                selector,
                every: PointsBasis::Spend(amount),
                ..
            } => self.spend(selector, amount, false),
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
                Measure::Spend { amount, over, .. } => self.spend(&need.selector, amount, *over),
                Measure::Distinct(_) | Measure::Weight(_) => {}
            }
        }
    }
}

impl Promotion {
    /// Returns this promotion for a customer who qualifies, at a time when it runs, and before it runs out.
    #[must_use]
    pub fn without_conditions(&self) -> Promotion {
        Promotion {
            when: Default::default(),
            audience: Default::default(),
            coupon: None,
            limits: PromotionLimits {
                basket: self.limits.basket,
                ..PromotionLimits::default()
            },
            ..self.clone()
        }
    }
}
