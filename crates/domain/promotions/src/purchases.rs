//! Checks whether a basket meets the purchase requirements encoded in a coupon's barcode.
//!
//! Items are matched by the company prefix of their GTIN, and valued at their price before discounts. We do
//! not know which items a family code refers to, so all of the company's items count. An item never counts
//! toward two requirements, or toward two coupons with the same code.

use std::mem::discriminant;

use catalog::{MinimumPurchase, Purchase, Purchases};

use crate::conditions::Deficit;
use crate::{Basket, BasketLine};

impl Basket {
    /// Returns how many of the presented coupons with this code are valid. A coupon with purchase
    /// requirements is valid only if the basket has enough purchases for it and for the coupons before it.
    pub fn valid_coupon_count(&self, code: &str) -> u32 {
        let presented = self.coupons.get(code).copied().unwrap_or(0);
        let all_requirements = self
            .coupon_requirements
            .get(code)
            .map_or(&[][..], Vec::as_slice);
        let met = (1..)
            .zip(all_requirements)
            .take_while(|(times, requirements)| {
                requirements_deficit(self, requirements, *times).is_none()
            });
        let unmet = u32::try_from(all_requirements.len() - met.count()).unwrap_or(u32::MAX);
        presented.saturating_sub(unmet)
    }

    /// Returns how much more must be bought to redeem one coupon with this code, or `None` if at least one is
    /// already valid.
    pub(crate) fn coupon_deficit(&self, code: &str) -> Option<Deficit> {
        let requirements = self.coupon_requirements.get(code)?.first()?;
        match self.valid_coupon_count(code) {
            0 => requirements_deficit(self, requirements, 1),
            _ => None,
        }
    }
}

/// Returns how much more must be bought to redeem `times` coupons with these requirements. If no alternative
/// is met, returns the amount for the first alternative.
fn requirements_deficit(basket: &Basket, requirements: &Purchases, times: i64) -> Option<Deficit> {
    let mut first = None;
    for all in requirements.alternatives() {
        let short = all
            .iter()
            .find_map(|purchase| purchase_deficit(basket, purchase, &all, times))?;
        first = first.or(Some(short));
    }
    first
}

/// Returns how much more must be bought to meet `purchase`, given that every purchase in `all` is required.
fn purchase_deficit(
    basket: &Basket,
    purchase: &Purchase,
    all: &[&Purchase],
    times: i64,
) -> Option<Deficit> {
    let items = basket.lines.iter().filter(|line| !line.fee);
    let of_company = items
        .clone()
        .filter(|line| line.gtin.is_some_and(|gtin| purchase.matches_company(gtin)));

    let same_kind = all.iter().filter(|other| {
        other.company == purchase.company
            && discriminant(&other.minimum) == discriminant(&purchase.minimum)
    });
    let amounts = same_kind.map(|other| match other.minimum {
        MinimumPurchase::Units(amount)
        | MinimumPurchase::Spend(amount)
        | MinimumPurchase::Grams(amount) => amount,
        _ => 0,
    });
    let mut wanted = amounts.sum::<i64>() * times;

    let (actual, short): (i64, fn(i64) -> Deficit) = match purchase.minimum {
        MinimumPurchase::Units(_) => (sum_by(of_company, pieces), Deficit::Units),
        MinimumPurchase::Spend(_) => (sum_by(of_company, minor), Deficit::Spend),
        MinimumPurchase::Grams(_) => (sum_by(of_company, grams), Deficit::Grams),
        MinimumPurchase::Sale(amount) => {
            wanted = amount * times;
            (sum_by(items, minor), Deficit::Spend)
        }
        MinimumPurchase::CashierCheck => return None,
    };

    (actual < wanted).then(|| short(wanted - actual))
}

fn sum_by<'a>(lines: impl Iterator<Item = &'a BasketLine>, of: fn(&BasketLine) -> i64) -> i64 {
    lines.map(of).fold(0, i64::saturating_add)
}

/// A weighed line counts as one piece.
fn pieces(line: &BasketLine) -> i64 {
    line.quantity.pieces().unwrap_or(1).max(0)
}

fn minor(line: &BasketLine) -> i64 {
    line.extended.minor().max(0)
}

fn grams(line: &BasketLine) -> i64 {
    line.quantity.to_grams()
}
