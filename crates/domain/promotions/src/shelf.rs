//! The reduced prices that a shelf label can state.

use catalog::Item;
use money::{Money, Quantity};

use crate::{
    Basket, BasketLine, BenefitKind, CompiledBook, Day, Instant, Promotion, PromotionLimits,
    SaleLocation, Shopper, Validity, evaluate,
};

/// The price that every customer pays for one unit, because of promotions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShelfOffer {
    pub price: Money,
    /// The last day of the promotion that ends first.
    pub last_day: Option<Day>,
    pub promotions: Vec<String>,
}

impl Promotion {
    /// Returns whether this reduces single units all day, at every register, and without a limit.
    pub(crate) fn is_plain(&self) -> bool {
        let when = &self.when;
        let whole_days = Validity {
            from: when.from,
            until: when.until,
            zone: when.zone.clone(),
            ..Validity::default()
        };
        let is_per_unit =
            |kind: &BenefitKind| matches!(kind, BenefitKind::Unit { .. } | BenefitKind::Prices(_));

        *when == whole_days
            && self
                .benefits
                .iter()
                .all(|it| is_per_unit(&it.kind) && it.needs.is_empty())
            && self.needs.is_empty()
            && self.limits == PromotionLimits::default()
            && self.cap.is_none()
            && self.place.lanes.is_empty()
            && !self.place.self_checkout
    }
}

impl CompiledBook {
    /// Returns the offer for one piece, kilogram or pound that needs no customer, coupon or tender, if there is one.
    pub fn shelf_offer(
        &self,
        item: &Item,
        place: &SaleLocation,
        at: Instant,
    ) -> Option<ShelfOffer> {
        let line = BasketLine::for_item(1, item, Quantity::from_milli(1000, item.sold_by));
        let regular = line.extended;
        let basket = Basket {
            place: place.clone(),
            is_for_label: true,
            ..Basket::new(regular.currency(), vec![line])
        };

        let pricing = evaluate(self, &basket, &Shopper::default(), at);
        let ends = pricing
            .applied
            .iter()
            .filter_map(|it| self.find_promotion(&it.promotion)?.schedule.when.until);
        (!pricing.applied.is_empty()).then(|| ShelfOffer {
            price: regular - pricing.total(),
            last_day: ends.min(),
            promotions: pricing
                .applied
                .iter()
                .map(|it| it.promotion.0.clone())
                .collect(),
        })
    }
}
