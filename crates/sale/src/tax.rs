//! The taxes of a sale: by one authority or several, added to prices or included, rounded per line or once per
//! receipt.
//!
//! The tax of a line is always the sum of its parts, and the tax of a sale the sum of its lines, so that a
//! returned line refunds exactly what was paid. Everything that it depends on is in the cart: the taxes of its
//! lines, the rules of the store, and the customer's exemption.

use std::collections::BTreeMap;

use catalog::{Settings, TaxHoliday, TaxPart, TaxRounding, TaxThreshold};
use money::{Money, Rate, Rounding, apportion};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::terms::is_plain;
use crate::{Cart, Line, LineTax, LineTotal, LocalTime};

/// The tax rules of a store. A sale keeps the rules that it began with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct TaxRules {
    #[serde(skip_serializing_if = "is_plain")]
    pub rounding: TaxRounding,
    /// Whether a deposit is taxed like what it is charged with.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub deposits_taxed: bool,
    /// Whether exempt customers are also spared included tax.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub exempt_from_included: bool,
    /// Whether a manufacturer's coupon lowers the amount that tax is added to.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub manufacturer_coupons_reduce_tax: bool,
}

impl TaxRules {
    pub(crate) fn of(settings: &Settings) -> TaxRules {
        TaxRules {
            rounding: settings.tax_rounding,
            deposits_taxed: settings.deposits_taxed,
            manufacturer_coupons_reduce_tax: settings.manufacturer_coupons_reduce_tax,
            exempt_from_included: settings.exempt_from_included,
        }
    }
}

/// The tax of one authority.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PartTotal {
    /// The authority, such as a state or a city.
    pub name: String,
    pub rate: Rate,
    /// The taxable amount: zero below its threshold and on its holidays.
    pub taxable: Money,
    pub amount: Money,
}

/// How the tax of a line differs from the ordinary.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct TaxDetail {
    /// Whether the customer is exempt: no tax is added, and included tax is subtracted as a negative tax.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub exempt: bool,
    /// Whether the deposit was taxed, too.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub deposit_taxed: bool,
    /// Whether the part that a manufacturer pays was taxed, too.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub coupons_taxed: bool,
    /// The tax of each authority, if there are several, in their order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<PartTotal>,
    /// What food stamps paid of the line, which is not taxed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub food_stamps: Option<Money>,
}

impl TaxDetail {
    pub fn is_plain(&self) -> bool {
        is_plain(self)
    }
}

impl LineTotal {
    /// The taxable amount, whether or not there is any tax on it.
    pub fn taxable(&self) -> Money {
        let base = self.tax_base();
        match self.tax_detail.food_stamps {
            None => base,
            Some(paid) if paid.minor().unsigned_abs() < base.minor().unsigned_abs() => base - paid,
            Some(_) => Money::zero(base.currency()),
        }
    }

    pub(crate) fn tax_base(&self) -> Money {
        match self.tax_detail.deposit_taxed {
            true => self.taxed_price() + self.deposit,
            false => self.taxed_price(),
        }
    }

    /// The price of the goods as the tax authority sees it.
    fn taxed_price(&self) -> Money {
        if self.tax_detail.coupons_taxed {
            self.net() + self.paid_by_manufacturers()
        } else {
            self.net()
        }
    }

    fn paid_by_manufacturers(&self) -> Money {
        let funded = self
            .promotions
            .iter()
            .filter(|off| off.funded_by.as_deref() == Some(promotions::MANUFACTURER));
        funded.fold(Money::zero(self.extended.currency()), |sum, off| {
            sum + off.amount
        })
    }

    /// The tax that is added to the price of the line.
    pub(crate) fn tax_on_top(&self, tax: &LineTax) -> Money {
        match tax.included && !self.tax_detail.exempt {
            true => Money::zero(self.tax.currency()),
            false => self.tax,
        }
    }
}

/// The tax of one authority on one line.
struct Share<'a> {
    /// The line's place.
    place: usize,
    /// The authority if there are several, otherwise the id of the category.
    of: (bool, &'a str),
    rate: Rate,
    /// The tax is `rate / whole` of the taxable amount, in millionths.
    whole: i64,
    taxable: Money,
    amount: Money,
}

/// Computes the tax of lines that sell, whose other amounts are known. `at` is the moment that they are priced
/// for.
pub(crate) fn assess(cart: &Cart, lines: &mut [(&Line, LineTotal)], at: LocalTime) {
    let rules = cart.terms.place.tax;
    let certified = cart.terms.standing.exemption.is_some();
    let day = at.business_day().0;
    let mut shares: Vec<Share<'_>> = Vec::with_capacity(lines.len());
    for (place, (line, total)) in lines.iter_mut().enumerate() {
        total.tax_detail.exempt = certified && (!line.tax.included || rules.exempt_from_included);
        total.tax_detail.deposit_taxed = rules.deposits_taxed && !total.deposit.is_zero();
        let covered = cart
            .terms
            .food_stamps
            .iter()
            .find(|(of, _)| *of == line.number);
        total.tax_detail.food_stamps = covered.map(|(_, paid)| *paid);
        total.tax_detail.coupons_taxed = !line.tax.included
            && !rules.manufacturer_coupons_reduce_tax
            && !total.paid_by_manufacturers().is_zero();
        if line.tax.included || !certified {
            add_shares(&mut shares, (place, line), total, &day);
        }
    }
    match rules.rounding {
        TaxRounding::Line => shares.iter_mut().for_each(Share::round),
        TaxRounding::Invoice => round_together(&mut shares),
    }
    for share in shares {
        let (_, total) = &mut lines[share.place];
        let amount = match total.tax_detail.exempt {
            true => Money::zero(share.amount.currency()) - share.amount,
            false => share.amount,
        };
        total.tax += amount;
        if let (true, name) = share.of {
            total.tax_detail.parts.push(PartTotal {
                name: name.to_owned(),
                rate: share.rate,
                taxable: share.taxable,
                amount,
            });
        }
    }
}

/// Adds the taxes on one line.
fn add_shares<'a>(
    shares: &mut Vec<Share<'a>>,
    (place, line): (usize, &'a Line),
    total: &LineTotal,
    day: &str,
) {
    let zero = Money::zero(total.extended.currency());
    let share = |of, rate, taxable| Share {
        place,
        of,
        rate,
        whole: Rate::WHOLE,
        taxable,
        amount: zero,
    };
    let first = shares.len();
    match line.tax.parts.as_slice() {
        [] => shares.push(share(
            (false, &line.tax.id.0),
            line.tax.rate,
            total.taxable(),
        )),
        parts => shares.extend(parts.iter().map(|part| {
            let taxable = taxed_by(part, line, total, day);
            share((true, &part.name), part.rate, taxable)
        })),
    }
    // A price with included tax includes only the taxes that apply.
    if line.tax.included {
        let own = &mut shares[first..];
        let taken = own.iter().filter(|share| !share.taxable.is_zero());
        let rates: i64 = taken.map(|share| share.rate.millionths()).sum();
        own.iter_mut().for_each(|share| share.whole += rates);
    }
}

/// The taxable amount for an authority. Its limits refer to the price of a piece after discounts, without
/// deposit; a weighed line is one piece.
fn taxed_by(part: &TaxPart, line: &Line, total: &LineTotal, day: &str) -> Money {
    let net = total.taxed_price();
    let none = Money::zero(net.currency());
    let pieces = i128::from(line.quantity.pieces().unwrap_or(1).max(1));
    let whole = i128::from(net.minor());
    let limit = |price: Money| i128::from(price.minor()) * pieces;
    let free = |holiday: &TaxHoliday| {
        let days = holiday.first_day.as_str()..=holiday.last_day.as_str();
        days.contains(&day) && holiday.price_max.is_none_or(|max| whole <= limit(max))
    };
    if part.holidays.iter().any(free) {
        return none;
    }
    match part.threshold {
        Some(TaxThreshold::ExemptBelow(price)) if whole < limit(price) => none,
        Some(TaxThreshold::OnlyAbove(price)) => {
            let over = i64::try_from(whole - limit(price)).unwrap_or(0);
            Money::from_minor(over.min(total.taxable().minor()).max(0), net.currency())
        }
        Some(TaxThreshold::ExemptBelow(_)) | None => total.taxable(),
    }
}

impl Share<'_> {
    fn round(&mut self) {
        self.amount = self.of_taxable(self.taxable);
    }

    fn of_taxable(&self, taxable: Money) -> Money {
        let rounding = match self.whole {
            Rate::WHOLE => planted::instead("tax-rounded-down", Rounding::Down, Rounding::HalfUp),
            _ => Rounding::HalfUp,
        };
        taxable.ratio(self.rate.millionths(), self.whole, rounding)
    }
}

/// Rounds once per authority and rate, and divides the result by largest remainder.
fn round_together(shares: &mut [Share<'_>]) {
    let mut groups: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (place, share) in shares.iter().enumerate() {
        let key = (share.of, share.rate, share.whole);
        groups.entry(key).or_default().push(place);
    }
    for places in groups.values() {
        let Some(first) = places.first().map(|place| &shares[*place]) else {
            continue;
        };
        let taxable: Vec<Money> = places.iter().map(|place| shares[*place].taxable).collect();
        let zero = Money::zero(first.taxable.currency());
        let tax = first.of_taxable(taxable.iter().fold(zero, |sum, one| sum + *one));
        let weights: Vec<i64> = taxable.iter().map(|one| one.minor()).collect();
        for (place, amount) in places.iter().zip(apportion(tax, &weights)) {
            shares[*place].amount = amount;
        }
    }
}
