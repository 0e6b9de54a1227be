//! The rows of a sale, as the screen, the customer display and every printed document show them.
//!
//! A cart has one line per scan, and its totals allocate every discount to lines. People expect one row per
//! item, and each offer once.
//!
//! Invariant: the rows' amounts, less the sale's offers, plus deposits and added tax, equal the total.

use std::collections::BTreeMap;
use std::ops::Range;

use catalog::{ItemId, Locale};
use money::{Money, Quantity, Rate};

use crate::{Cart, DiscountValue, Line, PromotionTotal, Receipt, ReturnBasis, Terms, Totals};

/// An offer that discounts each unit on its own is listed once if it applies to at least this many rows.
const SALE_WIDE_ROWS_MIN: usize = 3;

/// A sale's rows, in the order in which their items were first scanned.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rows {
    pub rows: Vec<Row>,
    /// The offers that several rows earned together, or that apply to many rows.
    pub offers: Vec<Offer>,
    /// A percentage that the sale has outgrown since it was approved, and the amount that it is held to.
    pub outgrown_approval: Option<(Rate, Money)>,
}

/// One or more equal lines.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The first line, with the quantity of the whole row.
    pub line: Line,
    /// The numbers of all lines, in ascending order.
    pub numbers: Vec<u32>,
    /// Unit price × quantity. Like the other amounts, it is negative for a return.
    pub extended: Money,
    pub deposit: Money,
    pub is_tax_exempt: bool,
    /// The offers that are shown with this row.
    pub offers: Vec<Offer>,
}

/// A promotion or a manual discount.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    id: String,
    name: String,
    /// The percentage of a manual discount.
    rate: Option<Rate>,
    is_returned: bool,
    is_shared: bool,
    /// The discount. It is negative if a return gives it up.
    pub amount: Money,
}

/// Returns the 1-based position of the manual discount that has this promotion id.
pub fn manual_discount_number(promotion: &str) -> Option<u32> {
    promotion.strip_prefix("manual-")?.parse().ok()
}

/// Returns whether an employee gave the discount with this promotion id, directly or by lowering a price.
pub fn is_manual_discount(promotion: &str) -> bool {
    promotion == PromotionTotal::LOWERED_PRICE || manual_discount_number(promotion).is_some()
}

impl Offer {
    /// Returns the promotion's name, or a label such as `Discount 20%`. The reason for a manual discount is for
    /// the store's records, not for the customer.
    pub fn label(&self, locale: Locale) -> String {
        if !is_manual_discount(&self.id) {
            return self.name.clone();
        }

        let discount = i18n::action::DISCOUNT.localize(locale);
        match self.rate {
            Some(rate) => format!("{discount} {}", locale.format_percent(rate)),
            None => discount.to_owned(),
        }
    }

    /// Returns the offer's 1-based position among this sale's manual discounts.
    pub fn discount_number(&self) -> Option<u32> {
        manual_discount_number(&self.id).filter(|_| !self.is_returned)
    }

    fn new(part: &PromotionTotal, line: &Line, terms: &Terms) -> Offer {
        let mut offer = Offer {
            id: part.promotion.clone(),
            name: part.name.clone(),
            rate: None,
            is_returned: line.detail.returned.is_some(),
            is_shared: part.shared,
            amount: part.amount,
        };

        let mut discounts = (1..).zip(&terms.discounts);
        if let Some((_, discount)) = discounts.find(|(at, _)| Some(*at) == offer.discount_number())
            && let DiscountValue::Percent(rate) = discount.value
        {
            offer.rate = Some(rate);
        }
        offer
    }

    /// Returns whether the sale has outgrown the amount that an approver agreed to, so that the discount is no longer
    /// its percentage of `base`.
    fn is_capped(&self, base: Option<Money>, terms: &Terms) -> bool {
        let mut discounts = (1..).zip(&terms.discounts);
        let discount = discounts.find(|(at, _)| Some(*at) == self.discount_number());
        let approved = discount.and_then(|(_, discount)| discount.approved);

        let (Some(base), Some(rate), Some(approved)) = (base, self.rate, approved) else {
            return false;
        };
        base.share(rate, money::Rounding::Down) > approved
    }

    /// Returns whether an approved percentage of the whole sale is used up, and goods were added after those it covers.
    fn has_left_out(&self, rows: &[Row], terms: &Terms) -> bool {
        let mut discounts = (1..).zip(&terms.discounts);
        let is_used_up = discounts.any(|(at, discount)| {
            Some(at) == self.discount_number()
                && discount.line.is_none()
                && discount
                    .approved
                    .is_some_and(|approved| self.amount >= approved)
        });

        let is_sold = |row: &&Row| {
            row.extended.minor() > 0 && !row.line.is_non_merchandise() && !row.line.detail.fee
        };
        let newest = rows.iter().rfind(is_sold);
        is_used_up && newest.is_some_and(|row| row.offer_amount(self).is_zero())
    }

    fn is_same(&self, other: &Offer) -> bool {
        self.id == other.id && self.is_returned == other.is_returned
    }

    fn add_to(self, offers: &mut Vec<Offer>) {
        match offers.iter_mut().find(|known| known.is_same(&self)) {
            Some(known) => known.amount += self.amount,
            None => offers.push(self),
        }
    }
}

impl Row {
    /// Returns the price after the row's own offers, without deposit and added tax.
    pub fn amount(&self) -> Money {
        let offers = self.offers.iter();
        offers.fold(self.extended, |left, offer| left - offer.amount)
    }

    fn offer_amount(&self, offer: &Offer) -> Money {
        let own = self.offers.iter().find(|part| part.is_same(offer));
        own.map_or(Money::zero(self.extended.currency()), |part| part.amount)
    }

    fn new(line: &Line) -> Row {
        let zero = Money::zero(line.unit_price.currency());
        Row {
            line: line.clone(),
            numbers: vec![line.number],
            extended: zero,
            deposit: zero,
            is_tax_exempt: false,
            offers: Vec::new(),
        }
    }

    /// Returns the row's quantity with `line` added, or `None` if the line needs a row of its own.
    fn quantity_with(&self, line: &Line, terms: &Terms) -> Option<Quantity> {
        let pieces = self.line.quantity.pieces()? + line.quantity.pieces()?;
        let quantity = Quantity::ONE.checked_mul(pieces)?;

        let kept = terms.kept_prices.as_ref();
        let is_kept = |line: &Line| kept.is_some_and(|kept| kept.lines.contains_key(&line.number));
        let is_discounted =
            |line: &Line| (terms.discounts.iter()).any(|one| one.line == Some(line.number));

        let can_merge = !is_discounted(&self.line)
            && !is_discounted(line)
            && is_kept(&self.line) == is_kept(line)
            // Each line is rounded separately, so a merged row would not match its unit price.
            && !line.exact_price().is_fractional()
            && !line.is_non_merchandise() && !line.is_adjustment()
            && line.detail.marks.serial.is_none()
            && Line::is_cost_in_range(quantity, line.unit_price, line.deposit)
            && is_same_item(&self.line, line);
        can_merge.then_some(quantity)
    }
}

/// Whether two lines differ only in their quantity, their place in a sale, and the way they were entered.
fn is_same_item(one: &Line, other: &Line) -> bool {
    let mut other = other.clone();
    other.number = one.number;
    other.quantity = one.quantity;
    other.detail.linked_to = one.detail.linked_to;
    // The code of a custom amount is all that identifies its item.
    if !other.is_custom_amount() {
        other.code.clone_from(&one.code);
    }

    if let (Some(ours), Some(theirs)) = (&one.detail.returned, &mut other.detail.returned) {
        theirs.cost.clone_from(&ours.cost);
        theirs.funding.clone_from(&ours.funding);
        if let Some((_, sold)) = ours.sold_line()
            && let ReturnBasis::Receipted { line, .. } = &mut theirs.basis
        {
            *line = sold;
        }
    }
    *one == other
}

/// Turns lines into rows. Without `totals`, all amounts are zero.
pub fn rows<'a>(
    lines: impl IntoIterator<Item = &'a Line>,
    terms: &Terms,
    totals: Option<&Totals>,
) -> Rows {
    let mut rows = merge_lines(&Vec::from_iter(lines), terms);
    let by_line = totals.iter().flat_map(|totals| &totals.lines);
    let by_line = BTreeMap::from_iter(by_line.map(|total| (total.line, total)));

    let mut sale_wide = Vec::new();
    for row in &mut rows {
        for total in row.numbers.iter().filter_map(|number| by_line.get(number)) {
            row.extended += total.extended;
            row.deposit += total.deposit;
            row.is_tax_exempt = total.tax_detail.exempt;
            for part in total.promotions.iter().filter(|it| !it.amount.is_zero()) {
                let offer = Offer::new(part, &row.line, terms);
                offer.clone().add_to(&mut sale_wide);
                offer.add_to(&mut row.offers);
            }
        }
    }

    let mut outgrown_approval = None;
    for offer in &mut sale_wide {
        if offer.has_left_out(&rows, terms) {
            outgrown_approval = offer.rate.map(|rate| (rate, offer.amount));
        }

        let is_covered = |row: &&Row| row.offers.iter().any(|part| part.is_same(offer));
        let covered = rows.iter().filter(is_covered);
        let bases = covered.map(|row| row.amount() + row.offer_amount(offer));
        if offer.is_capped(bases.reduce(Money::saturating_add), terms) {
            outgrown_approval = offer.rate.take().map(|rate| (rate, offer.amount));
            let parts = rows.iter_mut().flat_map(|row| &mut row.offers);
            parts
                .filter(|part| part.is_same(offer))
                .for_each(|part| part.rate = None);
        }
    }

    sale_wide.retain(|offer| {
        let has_part = |row: &&Row| row.offers.iter().any(|part| part.is_same(offer));
        let count = rows.iter().filter(has_part).count();
        let is_wide = count >= SALE_WIDE_ROWS_MIN || (offer.is_shared && count > 1);
        is_wide && offer.id != PromotionTotal::LOWERED_PRICE
    });
    for row in &mut rows {
        row.offers
            .retain(|part| !sale_wide.iter().any(|offer| offer.is_same(part)));
    }

    Rows {
        rows,
        offers: sale_wide,
        outgrown_approval,
    }
}

/// Merges equal lines. Linked lines follow their parent, and merge only together with it.
fn merge_lines(lines: &[&Line], terms: &Terms) -> Vec<Row> {
    let mut rows: Vec<Row> = Vec::new();
    let mut by_item: BTreeMap<&ItemId, Vec<Range<usize>>> = BTreeMap::new();

    for family in lines.chunk_by(|_, next| next.detail.linked_to.is_some()) {
        let known = by_item.entry(&family[0].item).or_default();
        let mut candidates = known.iter().filter(|range| range.len() == family.len());
        let found = candidates.find_map(|range| {
            let pairs = rows[range.clone()].iter().zip(family);
            let quantities = pairs.map(|(row, line)| row.quantity_with(line, terms));
            Some((range.clone(), quantities.collect::<Option<Vec<_>>>()?))
        });

        let Some((range, quantities)) = found else {
            known.push(rows.len()..rows.len() + family.len());
            rows.extend(family.iter().map(|line| Row::new(line)));
            continue;
        };
        for ((row, line), quantity) in rows[range].iter_mut().zip(family).zip(quantities) {
            row.line.quantity = quantity;
            row.numbers.push(line.number);
        }
    }
    rows
}

impl Rows {
    /// Returns the row that contains a line.
    pub fn row_of(&self, line: u32) -> Option<&Row> {
        self.rows.iter().find(|row| row.numbers.contains(&line))
    }
}

impl Cart {
    pub fn rows(&self, totals: Option<&Totals>) -> Rows {
        rows(self.live_lines(), &self.terms, totals)
    }
}

impl Receipt {
    pub fn rows(&self) -> Rows {
        rows(&self.lines, &self.detail.terms, Some(&self.totals))
    }
}

impl Line {
    /// Returns the description without the variant's options, which a screen shows separately so that a long
    /// name cannot hide them.
    pub fn product_name(&self) -> &str {
        let name = self.description.strip_suffix(&self.detail.variant);
        let name = name.and_then(|name| name.strip_suffix(", "));
        name.unwrap_or(&self.description)
    }
}
