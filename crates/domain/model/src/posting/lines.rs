//! The sales on a receipt's lines, without tax, and their division into taxable and exempt sales.
//!
//! A receipt records prices as the customer saw them, which may include tax. This module is the only place that
//! takes the tax out. Its rounding is symmetric, so a void reverses its sale exactly.

use catalog::TaxThreshold;
use money::{Money, Rate, Rounding, apportion};

use super::{Account, Posting};
use crate::{Figures, InvoiceTax, Line, LineTotal, Receipt, TaxPartTotal, TaxedAmount};

/// A line that sells, returns or voids an item. Gift cards and account payments are not items.
#[derive(Clone, Copy)]
pub struct ItemLine<'a> {
    pub line: &'a Line,
    pub total: &'a LineTotal,
    is_void: bool,
}

/// One tax category on one line. Only a kit can have several.
struct Assessment<'a> {
    name: &'a str,
    rate: Rate,
    is_included: bool,
    /// Whether an authority may tax only a part of the price. Otherwise, a smaller base is a rounding difference.
    may_be_partial: bool,
    /// The amount that was assessed. It includes any tax in the price, but not what EBT paid.
    assessed: i64,
    /// The tax. For an exempt customer it is zero, or the negative of the tax that was taken off the price.
    tax: i64,
    is_exempt: bool,
    parts: &'a [TaxPartTotal],
}

impl Assessment<'_> {
    fn collected(&self) -> i64 {
        if self.is_exempt { 0 } else { self.tax }
    }

    /// Returns the part of `assessed` that at least one authority taxes.
    fn taxed(&self) -> i64 {
        if self.is_exempt || self.rate == Rate::ZERO {
            return 0;
        }

        let bases = self.parts.iter().map(|part| part.taxable.minor());
        match bases.max_by_key(|base| base.unsigned_abs()) {
            Some(largest) if largest == 0 || self.may_be_partial => limit(largest, self.assessed),
            _ => self.assessed,
        }
    }

    /// Returns the rest of `assessed`, without any tax that was taken off the price.
    fn untaxed(&self) -> i64 {
        let deducted = if self.is_exempt { self.tax } else { 0 };
        self.assessed - self.taxed() + deducted
    }

    /// Returns the amount and the tax as an invoice states them. The rate is that of the authorities that levy the tax.
    fn to_taxed_amount(&self, is_untaxed: bool, currency: money::Currency) -> TaxedAmount {
        let levied = self.parts.iter().filter(|part| !part.taxable.is_zero());
        let rate = Rate::from_millionths(levied.map(|part| part.rate.millionths()).sum());
        let rate = rate.filter(|_| !self.parts.is_empty()).unwrap_or(self.rate);

        let (category, net) = if self.taxed() != 0 && rate != Rate::ZERO {
            (InvoiceTax::Standard(rate), self.base(self.taxed()))
        } else if self.rate == Rate::ZERO && !self.is_exempt && !is_untaxed {
            (InvoiceTax::ZeroRated, self.assessed)
        } else {
            (InvoiceTax::Exempt, 0)
        };
        let [net, tax] = [net, self.collected()].map(|minor| Money::from_minor(minor, currency));
        TaxedAmount { category, net, tax }
    }

    /// Returns an amount that was taxed, without the tax that it includes.
    fn base(&self, taxed: i64) -> i64 {
        let included = if self.is_included { self.tax } else { 0 };
        limit(taxed - included, taxed)
    }
}

/// Limits an amount to the range from zero to `bound`, which may be negative.
fn limit(amount: i64, bound: i64) -> i64 {
    amount.clamp(bound.min(0), bound.max(0))
}

/// Makes `amounts` add up to `total` by changing the first one that is not zero.
fn absorb_rounding(total: i64, mut amounts: Vec<i64>) -> Vec<i64> {
    let difference = total - amounts.iter().sum::<i64>();
    let first = amounts.iter().position(|amount| *amount != 0);
    amounts[first.unwrap_or(0)] += difference;
    amounts
}

impl<'a> ItemLine<'a> {
    /// Returns `part / whole` of an amount, rounded half away from zero, or zero if `whole` is zero.
    fn share(&self, minor: i64, part: i64, whole: i64) -> i64 {
        if whole == 0 {
            return 0;
        }
        let part = limit(part, whole).abs();
        let amount = Money::from_minor(minor, self.total.tax.currency());
        amount
            .mul_ratio(part, whole.abs(), Rounding::HalfUp)
            .minor()
    }

    fn assessments(&self) -> Vec<Assessment<'a>> {
        let ItemLine { line, total, .. } = *self;
        let detail = &total.tax_detail;
        if detail.split.is_empty() {
            let mut thresholds = line.tax.parts.iter().map(|part| part.threshold);
            return vec![Assessment {
                name: &line.tax.name,
                rate: line.tax.rate,
                is_included: line.tax.included,
                may_be_partial: thresholds
                    .any(|one| matches!(one, Some(TaxThreshold::OnlyAbove(_)))),
                assessed: total.taxable_amount().minor(),
                tax: total.tax.minor(),
                is_exempt: detail.exempt,
                parts: &detail.parts,
            }];
        }

        Vec::from_iter(detail.split.iter().map(|tax| Assessment {
            name: &tax.name,
            rate: tax.rate,
            is_included: tax.included,
            may_be_partial: true,
            assessed: tax.taxable.minor(),
            tax: tax.amount.minor(),
            is_exempt: tax.exempt,
            parts: &tax.parts,
        }))
    }

    /// Returns the tax collected on this line.
    pub fn tax_minor(&self) -> i64 {
        self.assessments().iter().map(Assessment::collected).sum()
    }

    /// Returns the tax in the line's price and deposit, whether or not the customer was exempt from it.
    fn included_minor(&self) -> i64 {
        self.tax_minor() - self.total.added_tax(&self.line.tax).minor()
    }

    /// Returns the part of the included tax that is in the deposit.
    pub(super) fn deposit_tax_minor(&self) -> i64 {
        if !self.total.tax_detail.deposit_taxed {
            return 0;
        }
        let deposit = self.total.deposit.minor();
        let whole = self.total.net().minor() + deposit;
        self.share(self.included_minor(), deposit, whole)
    }

    /// Returns the line's net sales: its price after discounts, without tax. It is negative for a return.
    pub fn net_minor(&self) -> i64 {
        let included = self.included_minor() - self.deposit_tax_minor();
        self.total.net().minor() - failpoints::instead("net-sales-include-vat", 0, included)
    }

    /// Returns the line's discounts without tax, given its net sales.
    fn discount_minor(&self, net: i64) -> i64 {
        let ItemLine { line, total, .. } = *self;
        let discount = total.discount.minor();
        if discount == 0 || !line.tax.included {
            return discount;
        }

        // The category's rate does not describe a kit, or a line that a threshold or holiday applies to.
        let price = total.net().minor();
        let detail = &total.tax_detail;
        let has_own_rate = !detail.split.is_empty()
            || detail.ebt_paid.is_some()
            || (self.assessments().iter()).any(|one| one.taxed() != one.assessed && !one.is_exempt);
        if has_own_rate && price != 0 {
            return self.share(discount, net, price);
        }

        let tax = total.extended.included_tax(line.tax.rate, Rounding::HalfUp);
        limit((total.extended - tax).minor() - net, discount)
    }

    /// Returns the part of net sales on which tax was charged.
    pub(super) fn taxable_minor(&self) -> i64 {
        let assessments = self.assessments();
        let assessed: i64 = assessments.iter().map(|one| one.assessed).sum();
        let taxed: i64 = assessments.iter().map(Assessment::taxed).sum();
        let ebt = self.total.tax_detail.ebt_paid.map_or(0, Money::minor);

        if taxed == 0 {
            return 0;
        }
        let net = self.net_minor();
        limit(net - ebt - (assessed - taxed), net)
    }

    /// Divides what the customer paid for the line into its price in each tax category, and its deposit.
    pub(crate) fn taxed_amounts(&self) -> (Vec<TaxedAmount>, Option<TaxedAmount>) {
        let currency = self.total.tax.currency();
        let money = |minor| Money::from_minor(minor, currency);
        let untaxed = |net| TaxedAmount {
            category: InvoiceTax::Exempt,
            net,
            tax: money(0),
        };

        let is_untaxed = self.line.tax.id.is_untaxed() && self.total.tax_detail.split.is_empty();
        let mut prices = Vec::new();
        for assessment in self.assessments() {
            assessment
                .to_taxed_amount(is_untaxed, currency)
                .add_to(&mut prices);
        }

        // A deposit that is taxed is part of the first assessment.
        let mut deposit = untaxed(self.total.deposit - money(self.deposit_tax_minor()));
        let first = &mut prices[0];
        if self.total.tax_detail.deposit_taxed && !first.net.is_zero() {
            deposit.category = first.category;
            deposit.tax =
                money(self.share(first.tax.minor(), deposit.net.minor(), first.net.minor()));
            if self.line.tax.included {
                deposit.tax = money(self.deposit_tax_minor());
            }
            first.net -= deposit.net;
            first.tax -= deposit.tax;
        }

        // EBT or a threshold leaves a part untaxed. It is negative if a manufacturer has paid a part that was taxed.
        let rest = prices
            .iter()
            .fold(money(self.net_minor()), |rest, amount| rest - amount.net);
        untaxed(rest).add_to(&mut prices);

        let has_deposit = !self.total.deposit.is_zero();
        let free = prices[0];
        prices.retain(|amount| !amount.net.is_zero() || !amount.tax.is_zero());
        if prices.is_empty() && !has_deposit {
            prices.push(free);
        }
        (prices, has_deposit.then_some(deposit))
    }

    /// Returns the postings of the line's discounts and net sales.
    pub fn postings(&self) -> Vec<Posting> {
        let department = self.line.department.0.clone();
        let income = match self.line.detail.returned {
            None => Account::Sales(department),
            Some(_) if self.is_void => Account::Voids(department),
            Some(_) => Account::Returns(department),
        };
        let net = self.net_minor();

        // Each promotion takes its share of what is left, so that the shares add up.
        let mut postings = Vec::new();
        let mut left = self.discount_minor(net);
        let mut left_with_tax = self.total.discount.minor();
        for part in &self.total.promotions {
            let amount = self.share(left, part.amount.minor(), left_with_tax);
            left -= amount;
            left_with_tax -= part.amount.minor();

            let discounts = Account::Discounts {
                promotion: part.promotion.clone(),
                sponsor: part.funded_by.clone(),
            };
            postings.push(Posting::new(income.clone(), discounts, amount));
        }

        // Reports count lines by this posting, so a free item has one, too.
        postings.push(Posting::new(income, Account::Checkout, net));
        postings
    }

    fn add_tax_rows(&self, rows: &mut TaxRows) {
        let currency = self.total.tax.currency();
        let in_proportion = |minor, amounts: Vec<i64>| {
            let weights = Vec::from_iter(amounts.into_iter().map(i64::abs));
            let parts = apportion(Money::from_minor(minor, currency), &weights);
            Vec::from_iter(parts.into_iter().map(Money::minor))
        };
        let assessments = self.assessments();

        // A partial return rounds each category by itself, so their sum can miss the price by a few cents. Those
        // always go to the same category, where they cancel out once everything has been returned.
        let is_price_assessed = self.total.tax_base() == self.total.net();
        let divide = |minor, amounts: Vec<i64>| {
            if is_price_assessed {
                absorb_rounding(minor, amounts)
            } else {
                in_proportion(minor, amounts)
            }
        };

        let ebt = self.total.tax_detail.ebt_paid.map_or(0, Money::minor);
        let assessed = assessments.iter().map(|one| one.assessed);
        let ebt_parts = in_proportion(ebt, assessed.collect());
        let untaxed = assessments.iter().zip(ebt_parts);
        let untaxed = untaxed.map(|(one, ebt)| one.untaxed() + ebt);
        let taxed = assessments.iter().map(|one| one.base(one.taxed()));

        let taxable = self.taxable_minor();
        let omitted = failpoints::instead("ebt-sales-in-no-row", ebt, 0);
        let exempt = divide(self.net_minor() - taxable - omitted, untaxed.collect());
        let taxable = divide(taxable, taxed.collect());

        for (index, one) in assessments.iter().enumerate() {
            let row = TaxRow::find(&mut rows.rates, one.name, one.rate);
            row.taxable += taxable[index];
            row.exempt += exempt[index];
            row.tax += one.collected();

            if one.is_exempt || one.rate == Rate::ZERO {
                continue;
            }
            let mut add = |name: &str, rate: Rate, taxed: i64, tax: i64| {
                let row = TaxRow::find(&mut rows.authorities, name, rate);
                row.taxable += one.base(taxed);
                row.tax += tax;
            };
            if one.parts.is_empty() {
                add(one.name, one.rate, one.assessed, one.tax);
            }
            for part in one.parts {
                add(
                    &part.name,
                    part.rate,
                    part.taxable.minor(),
                    part.amount.minor(),
                );
            }
        }
    }
}

/// The sales and tax at one rate, in minor units.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TaxRow {
    pub name: String,
    pub rate: Rate,
    pub taxable: i64,
    pub exempt: i64,
    pub tax: i64,
}

impl TaxRow {
    fn find<'a>(rows: &'a mut Vec<TaxRow>, name: &str, rate: Rate) -> &'a mut TaxRow {
        let mut known = rows.iter();
        let found = known.position(|row| row.name == name && row.rate == rate);
        let index = found.unwrap_or_else(|| {
            rows.push(TaxRow {
                name: name.to_owned(),
                rate,
                taxable: 0,
                exempt: 0,
                tax: 0,
            });
            rows.len() - 1
        });
        &mut rows[index]
    }

    /// Returns the name and the rate, such as `Sales tax 8%`.
    pub fn label(&self) -> String {
        tax_label(&self.name, &self.rate.to_string())
    }
}

/// Appends a formatted rate to the name of a tax, unless the name already states it.
pub fn tax_label(name: &str, rate: &str) -> String {
    let is_number = |c: char| c.is_ascii_digit() || c == '.' || c == ',';

    let stated = |text: &str| {
        let (before, _) = text.rsplit_once('%')?;
        let number = before.trim_end().rsplit(|c| !is_number(c)).next()?;
        Some(number.replace(',', "."))
    };

    if stated(name) == stated(rate) {
        name.to_owned()
    } else {
        format!("{name} {rate}")
    }
}

/// A receipt's part of the Tax report.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TaxRows {
    /// One row per tax category. Their taxable and exempt sales add up to net sales.
    pub rates: Vec<TaxRow>,
    /// One row per authority. A category without parts is its own authority. Here, `taxable` is the base that the
    /// rate applies to, which includes any deposits and manufacturer coupons that are taxed, and `exempt` is zero.
    pub authorities: Vec<TaxRow>,
}

impl Receipt {
    /// Returns the lines that count as sales.
    pub fn item_lines(&self) -> impl Iterator<Item = ItemLine<'_>> {
        let totals = &self.totals.lines;
        let lines = self.lines.iter().enumerate();
        let items = lines.filter(|(_, line)| !line.is_non_merchandise());
        items.filter_map(|(index, line)| {
            let is_own = |total: &&LineTotal| total.line == line.number;
            let total = totals.get(index).filter(is_own);
            Some(ItemLine {
                line,
                total: total.or_else(|| totals.iter().find(is_own))?,
                is_void: self.detail.voids.is_some(),
            })
        })
    }

    pub fn tax_rows(&self) -> TaxRows {
        let mut rows = TaxRows::default();
        let mut unexplained = Figures::of(&self.postings()).net;
        for item in self.item_lines() {
            item.add_tax_rows(&mut rows);
            unexplained = unexplained.saturating_sub(item.net_minor());
        }

        if unexplained != 0 {
            TaxRow::find(&mut rows.rates, "", Rate::ZERO).exempt += unexplained;
        }
        rows
    }
}

#[cfg(test)]
mod tests {
    use super::tax_label;

    #[test]
    fn a_label_states_the_rate_once() {
        for (name, rate, label) in [
            ("Sales tax", "8%", "Sales tax 8%"),
            ("8.875%", "8.875%", "8.875%"),
            ("TVA 5,5 %", "5.5%", "TVA 5,5 %"),
            ("7% VAT", "7 %", "7% VAT"),
            ("Was 18%", "8%", "Was 18% 8%"),
        ] {
            assert_eq!(tax_label(name, rate), label);
        }
    }
}
