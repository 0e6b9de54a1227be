//! The working state of a basket while it is being priced.

use std::collections::BTreeMap;
use std::rc::Rc;

use money::{Money, Quantity, Rounding, Unit};
use smallvec::SmallVec;

use crate::book::{CompiledSelector, Interner, LineKeys, PromotionScope};
use crate::solver::{SearchStrategy, WORK_MAX, WorkBudget};
use crate::{Basket, BasketLine, CompiledBook, PriceBasis, TaxBasis};

/// Units of one line that cost the same and got the same discounts.
#[derive(Clone, Debug)]
pub(crate) struct Cell {
    /// The line's index in `State::lines`.
    pub at: usize,
    pub count: i64,
    /// The original unit price, in minor units. `list` is the price after contract, tier and employee prices
    /// but before promotions. `now` is the current price.
    pub original: i64,
    pub list: i64,
    pub now: i64,
    /// The unit price at the start of the current round of promotions. Stacking discounts are computed from
    /// this price. A unit is no longer full-priced if this is below `original`.
    pub start: i64,
    /// The minimum unit price.
    pub floor: i64,
    /// The discounts on one unit, as (promotion index, amount), in ascending order.
    pub discounts: SmallVec<(usize, i64), 2>,
    /// Whether its units are pieces rather than a weight.
    pub is_piece: bool,
    /// Whether a higher-priority promotion has already taken these units.
    pub closed: bool,
}

impl Cell {
    pub fn max_discount(&self) -> i64 {
        (self.now - self.floor).max(0)
    }

    /// Returns the discount that a promotion gave on one unit.
    pub fn discount_by(&self, promotion: usize) -> Option<i64> {
        let (_, off) = self
            .discounts
            .iter()
            .find(|(known, _)| *known == promotion)?;
        Some(*off)
    }

    /// Returns a copy with `count` units and one more discount.
    pub fn with_discount(&self, promotion: usize, off: i64, count: i64) -> Cell {
        let mut cell = Cell {
            count,
            discounts: SmallVec::from(&self.discounts[..]),
            ..*self
        };
        cell.apply_discount(promotion, off);
        cell
    }

    pub fn apply_discount(&mut self, promotion: usize, off: i64) {
        if off == 0 {
            return;
        }

        debug_assert!(off > 0, "a discount never raises a price");
        debug_assert!(
            off <= self.max_discount(),
            "a discount never takes a unit below its floor"
        );

        self.now -= off;
        if self
            .discounts
            .last()
            .is_none_or(|(last, _)| *last < promotion)
        {
            return self.discounts.push((promotion, off));
        }

        match self
            .discounts
            .binary_search_by_key(&promotion, |(known, _)| *known)
        {
            Ok(at) => self.discounts[at].1 += off,
            Err(at) => self.discounts.insert(at, (promotion, off)),
        }
    }
}

/// How many times a promotion was applied, and how much of its discount a cap or floor withheld.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct PromotionUsage {
    pub times: u32,
    pub capped: bool,
    pub withheld: i64,
}

/// Price totals for a selection of units, in minor units.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Sums {
    list: i64,
    now: i64,
    /// The largest further discount that floor prices allow.
    pub headroom: i64,
}

impl Sums {
    pub fn total_spend(self, of: PriceBasis) -> i64 {
        match of {
            PriceBasis::List => self.list,
            PriceBasis::Running => self.now,
        }
    }
}

/// A group of lines that match the same selectors, ignoring any conditions on price and quantity.
#[derive(Debug)]
pub(crate) struct LineClass {
    pub keys: LineKeys,
    /// The indexes of the promotions that may apply to these lines, in ascending order.
    pub candidates: Vec<u32>,
}

#[derive(Clone)]
pub(crate) struct State<'b> {
    /// The lines that can be discounted, sorted by line number.
    pub lines: Rc<[&'b BasketLine]>,
    pub classes: Rc<[LineClass]>,
    /// For each line, the index of its class.
    class_of: Rc<[u32]>,
    scope: PromotionScope,
    pub search: SearchStrategy,
    /// The work left for the search, in this phase and the following ones.
    pub work: WorkBudget,
    pub cells: Vec<Cell>,
    pub usage: BTreeMap<usize, PromotionUsage>,
    pub proven: bool,
    /// Promotions whose total discounts are skipped because another promotion in their group was chosen. See
    /// `mixed_groups`.
    pub excluded_totals: Vec<usize>,
    /// Promotions whose discount on a total was chosen from their group but has not been applied yet.
    pub pending_totals: Vec<usize>,
}

impl<'b> State<'b> {
    /// Creates the state before any discount, looking up each line's candidate promotions within `scope`.
    pub fn new(book: &CompiledBook, basket: &'b Basket, scope: PromotionScope) -> State<'b> {
        let for_sale = |line: &&BasketLine| {
            line.quantity.milli() > 0
                && line.extended.minor() > 0
                && line.extended.currency() == basket.currency
        };
        let mut lines: Vec<&BasketLine> = basket.lines.iter().filter(for_sale).collect();
        lines.sort_by_key(|line| line.line);

        let mut cells = Vec::with_capacity(lines.len());
        for (at, line) in lines.iter().enumerate() {
            add_cells(at, line, &mut cells);
        }

        let mut classes: Interner<(LineKeys, bool)> = Interner::default();
        classes.reserve(lines.len());
        let class_of = lines.iter().map(|line| {
            let pieces = line.quantity.pieces().is_some();
            let next = classes.len() as u32;
            let class = classes.entry((book.names.line_keys(line), pieces));
            *class.or_insert(next)
        });
        let class_of = class_of.collect();
        let classes = classes.into_keys().map(|(keys, _)| LineClass {
            candidates: book.index(scope).candidates_for_line(&keys),
            keys,
        });

        State {
            classes: classes.collect(),
            class_of,
            scope,
            search: SearchStrategy::Best,
            work: WorkBudget::new(WORK_MAX),
            lines: lines.into(),
            cells,
            usage: BTreeMap::new(),
            proven: true,
            excluded_totals: Vec::new(),
            pending_totals: Vec::new(),
        }
    }

    /// Starts a round of promotions that are applied together.
    pub fn begin_round(&mut self) {
        for cell in &mut self.cells {
            cell.start = cell.now;
            cell.closed = false;
        }
    }

    /// Filters each line's candidate promotions. `keep` receives the line index and the promotion index.
    pub fn retain_candidates(&mut self, keep: impl Fn(usize, usize) -> bool) {
        let of_line = |(at, class): (usize, &u32)| {
            let class = &self.classes[*class as usize];
            let candidates = class.candidates.iter().copied();
            LineClass {
                keys: class.keys.clone(),
                candidates: candidates
                    .filter(|candidates| keep(at, *candidates as usize))
                    .collect(),
            }
        };
        self.classes = self.class_of.iter().enumerate().map(of_line).collect();
        self.class_of = (0..self.classes.len() as u32).collect();
    }

    /// Returns a promotion's total discount so far, in minor units.
    pub fn discount_by(&self, promotion: usize) -> i64 {
        let of_cell = |cell: &Cell| {
            cell.discount_by(promotion)
                .unwrap_or(0)
                .saturating_mul(cell.count)
        };
        self.cells.iter().map(of_cell).fold(0, i64::saturating_add)
    }

    pub fn line(&self, cell: &Cell) -> &'b BasketLine {
        self.lines[cell.at]
    }

    /// Returns the index in `classes` for the line that `cell` belongs to.
    pub fn class_of(&self, cell: &Cell) -> usize {
        self.class_of[cell.at] as usize
    }

    pub fn line_keys(&self, cell: &Cell) -> &LineKeys {
        &self.classes[self.class_of(cell)].keys
    }

    /// Returns the candidate promotions of all lines, possibly with duplicates.
    pub fn candidates(&self) -> impl Iterator<Item = &u32> {
        self.classes.iter().flat_map(|class| &class.candidates)
    }

    /// Returns the promotions that may apply to the basket, in ascending order.
    pub fn merged_candidates(&self, book: &CompiledBook) -> Vec<usize> {
        book.merge_candidates(self.candidates(), self.scope)
    }

    #[inline(always)]
    pub fn matches(&self, select: &CompiledSelector, cell: &Cell) -> bool {
        if select.full_price && cell.start < cell.original {
            return false;
        }
        // A price range refers to the price per piece or kilogram.
        let price = || {
            if cell.is_piece {
                cell.list
            } else {
                self.line(cell).unit_price.minor()
            }
        };
        select.matches(self.line_keys(cell), price)
    }

    pub fn matching_cells<'s>(
        &'s self,
        select: &'s CompiledSelector,
    ) -> impl Iterator<Item = &'s Cell> {
        self.cells
            .iter()
            .filter(move |cell| self.matches(select, cell))
    }

    /// Returns the number of pieces that the selector matches. A weighed line counts as one.
    pub fn unit_count(&self, select: &CompiledSelector) -> i64 {
        self.matching_cells(select)
            .map(|cell| self.pieces(cell))
            .sum()
    }

    /// Returns the number of pieces in a cell. A weighed line counts as one.
    pub fn pieces(&self, cell: &Cell) -> i64 {
        cell.count * self.pieces_per_unit(cell)
    }

    /// Returns the number of pieces in one unit of a cell, which exceeds one if its line cannot be divided.
    pub fn pieces_per_unit(&self, cell: &Cell) -> i64 {
        if cell.is_piece {
            1
        } else {
            self.line(cell).quantity.pieces().unwrap_or(1)
        }
    }

    pub fn distinct_item_count(&self, select: &CompiledSelector) -> i64 {
        let items = self
            .matching_cells(select)
            .map(|cell| &self.lines[cell.at].item);
        items.collect::<std::collections::BTreeSet<_>>().len() as i64
    }

    /// Returns the total weight of the selected lines, in thousandths of `unit`.
    pub fn weight_milli(&self, select: &CompiledSelector, unit: Unit) -> i64 {
        let quantities = self.matching_cells(select);
        let weights = quantities.filter_map(|cell| self.lines[cell.at].quantity.convert_to(unit));
        weights.map(Quantity::milli).sum()
    }

    /// Returns the total price of the selected units, and the largest further discount that their floor
    /// prices allow.
    pub fn selected_sums(&self, select: &CompiledSelector) -> Sums {
        let mut sums = Sums::default();
        for cell in self.matching_cells(select) {
            let add = |sum: &mut i64, each: i64| {
                *sum = sum.saturating_add(each.saturating_mul(cell.count));
            };
            add(&mut sums.list, cell.list);
            add(&mut sums.now, cell.now);
            add(&mut sums.headroom, cell.max_discount());
        }
        sums
    }

    /// Returns the total price of the selected units, in minor units.
    pub fn total_spend(&self, select: &CompiledSelector, of: PriceBasis, tax: TaxBasis) -> i64 {
        let cost = |cell: &Cell| {
            let each = match of {
                PriceBasis::List => cell.list,
                PriceBasis::Running => cell.now,
            };
            each.saturating_mul(cell.count)
        };

        if tax == TaxBasis::AsPriced {
            return (self.matching_cells(select).map(cost)).fold(0, i64::saturating_add);
        }

        let mut by_line: BTreeMap<usize, i64> = BTreeMap::new();
        for cell in self.matching_cells(select) {
            let sum = by_line.entry(cell.at).or_default();
            *sum = sum.saturating_add(cost(cell));
        }

        let with_tax = by_line.into_iter().map(|(at, minor)| {
            let line = self.lines[at];
            let whole = Money::from_minor(minor, line.extended.currency());
            match (tax, line.tax) {
                (TaxBasis::Net, Some((rate, true))) => {
                    minor - whole.included_tax(rate, Rounding::HalfUp).minor()
                }
                (TaxBasis::Gross, Some((rate, false))) => {
                    minor + whole.share(rate, Rounding::HalfUp).minor()
                }
                _ => minor,
            }
        });
        with_tax.fold(0, i64::saturating_add)
    }

    /// Converts an amount to the same tax basis as the prices of the selected items. `tax` specifies whether
    /// the given amount includes tax.
    pub fn to_priced_basis(&self, minor: i64, select: &CompiledSelector, tax: TaxBasis) -> i64 {
        if tax == TaxBasis::AsPriced {
            return minor;
        }
        let spend = |tax| i128::from(self.total_spend(select, PriceBasis::Running, tax));
        let priced = spend(TaxBasis::AsPriced);
        let counted = spend(tax).max(1);
        let priced = (i128::from(minor) * priced + counted / 2) / counted;
        i64::try_from(priced).unwrap_or(i64::MAX)
    }

    pub fn record_applied(&mut self, promotion: usize, times: i64) {
        let usage = self.usage.entry(promotion).or_default();
        usage.times = usage
            .times
            .saturating_add(u32::try_from(times).unwrap_or(u32::MAX));
    }

    /// Records that a cap or floor withheld part of a promotion's discount.
    pub fn record_capped(&mut self, promotion: usize, minor: i64) {
        let usage = self.usage.entry(promotion).or_default();
        usage.capped = true;
        usage.withheld = usage.withheld.saturating_add(minor);
    }

    /// Returns the total discount from all promotions, in minor units.
    pub fn total_discount(&self) -> i128 {
        let off = self
            .cells
            .iter()
            .map(|cell| i128::from(cell.original - cell.now) * i128::from(cell.count));
        off.sum()
    }
}

/// Adds the units of a line to `cells`. If the line's price is not divisible by its number of pieces, some
/// pieces cost one minor unit more and get a separate `Cell`.
fn add_cells(at: usize, line: &BasketLine, cells: &mut Vec<Cell>) {
    let count = line.separate_pieces().unwrap_or(1).max(1);
    let each = line.extended.minor() / count;
    let more = line.extended.minor() % count;
    let floor = line.floor.map_or(0, |floor| match line.separate_pieces() {
        Some(_) => floor.minor(),
        None => floor.for_quantity(line.quantity, Rounding::Up).minor(),
    });

    for (value, count) in [(each + 1, more), (each, count - more)] {
        if value > 0 && count > 0 {
            cells.push(Cell {
                at,
                count,
                original: value,
                list: value,
                now: value,
                start: value,
                floor: floor.max(0),
                discounts: SmallVec::new(),
                is_piece: line.separate_pieces().is_some(),
                closed: false,
            });
        }
    }
}
