//! The units of a basket while they are priced.

use std::collections::BTreeMap;
use std::rc::Rc;

use money::{Money, Quantity, Rounding, Unit};
use smallvec::SmallVec;

use crate::book::{Among, LineKeys, Numbers, Select};
use crate::solver::{Search, WORK_MAX, Work};
use crate::{Basket, BasketLine, CompiledBook, Of, TaxBasis};

/// Units of one line that cost the same and got the same discounts.
#[derive(Clone, Debug)]
pub(crate) struct Cell {
    /// Place in `State::lines`.
    pub at: usize,
    pub count: i64,
    /// The price of one in minor units: the listed price, the price before promotions, and the price now.
    pub listed: i64,
    pub list: i64,
    pub now: i64,
    /// The price of one when the current promotions began. Discounts that add up are taken off this price; a
    /// unit that was below its first price then counts as already reduced.
    pub start: i64,
    /// The least that one may cost.
    pub floor: i64,
    /// The discounts on one unit, by the promotion's place in the book.
    pub offs: SmallVec<[(usize, i64); 2]>,
    /// Whether its units are pieces rather than a weight.
    pub is_piece: bool,
    /// Whether a promotion of higher priority has already taken it.
    pub closed: bool,
}

impl Cell {
    pub fn room(&self) -> i64 {
        (self.now - self.floor).max(0)
    }

    /// A cell of some of its units, with one more discount.
    pub fn with_off(&self, promotion: usize, off: i64, count: i64) -> Cell {
        let mut cell = Cell {
            count,
            offs: SmallVec::from_slice(&self.offs),
            ..*self
        };
        cell.take_off(promotion, off);
        cell
    }

    pub fn take_off(&mut self, promotion: usize, off: i64) {
        if off == 0 {
            return;
        }
        self.now -= off;
        match self.offs.iter_mut().find(|(known, _)| *known == promotion) {
            Some((_, sum)) => *sum += off,
            None => self.offs.push((promotion, off)),
        }
    }
}

/// How often a promotion was given, and whether something was held back, and how much.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Note {
    pub times: u32,
    pub capped: bool,
    pub held_back: i64,
}

/// Sums over some units, in minor units.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Sums {
    list: i64,
    now: i64,
    /// What may still be taken off.
    pub room: i64,
}

impl Sums {
    pub fn spend(self, of: Of) -> i64 {
        match of {
            Of::List => self.list,
            Of::Running => self.now,
        }
    }
}

/// Lines that differ for promotions only in price and quantity.
#[derive(Debug)]
pub(crate) struct Class {
    pub keys: LineKeys,
    /// The promotions that such a line may meet, by place in the book, ascending.
    pub met: Vec<u32>,
}

/// A basket while it passes through the phases.
#[derive(Clone)]
pub(crate) struct State<'b> {
    /// What is for sale, by line number.
    pub lines: Rc<[&'b BasketLine]>,
    pub classes: Rc<[Class]>,
    /// By line, the place of its class.
    class_of: Rc<[u32]>,
    pub search: Search,
    /// The work left for the search, in this phase and the following ones.
    pub work: Work,
    pub cells: Vec<Cell>,
    pub notes: BTreeMap<usize, Note>,
    pub proven: bool,
    /// Promotions that give nothing off totals, because another of their group is given. See `mixed_groups`.
    pub left_out: Vec<usize>,
    /// Promotions that were chosen in their group for their discount on a total, and have not been given yet.
    pub awaited: Vec<usize>,
}

impl<'b> State<'b> {
    /// The basket before anything is given, with the promotions that its lines meet `among` these.
    pub fn new(book: &CompiledBook, basket: &'b Basket, among: Among) -> State<'b> {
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
        let mut classes: Numbers<(LineKeys, bool)> = Numbers::default();
        classes.reserve(lines.len());
        let class_of = lines.iter().map(|line| {
            let pieces = line.quantity.pieces().is_some();
            let next = classes.len() as u32;
            let class = classes.entry((book.names.of_line(line), pieces));
            *class.or_insert(next)
        });
        let class_of = class_of.collect();
        let classes = classes.into_keys().map(|(keys, _)| Class {
            met: book.met_by(&keys, among),
            keys,
        });
        State {
            classes: classes.collect(),
            class_of,
            search: Search::Best,
            work: Work::new(WORK_MAX),
            lines: lines.into(),
            cells,
            notes: BTreeMap::new(),
            proven: true,
            left_out: Vec::new(),
            awaited: Vec::new(),
        }
    }

    /// Starts a round of promotions that are given together.
    pub fn begin(&mut self) {
        let begin = |cell: &mut Cell| (cell.start, cell.closed) = (cell.now, false);
        self.cells.iter_mut().for_each(begin);
    }

    /// Removes promotions from lines; `stays` gets the place of the line and the promotion.
    pub fn keep_apart(&mut self, stays: impl Fn(usize, usize) -> bool) {
        let of_line = |(at, class): (usize, &u32)| {
            let class = &self.classes[*class as usize];
            let met = class.met.iter().copied();
            Class {
                keys: class.keys.clone(),
                met: met.filter(|met| stays(at, *met as usize)).collect(),
            }
        };
        let classes: Vec<Class> = self.class_of.iter().enumerate().map(of_line).collect();
        self.class_of = (0..classes.len() as u32).collect();
        self.classes = classes.into();
    }

    /// What a promotion took off so far, in minor units.
    pub fn taken_by(&self, promotion: usize) -> i64 {
        let of_cell = |cell: &Cell| {
            let off = cell.offs.iter().find(|(known, _)| *known == promotion);
            off.map_or(0, |(_, off)| off.saturating_mul(cell.count))
        };
        self.cells.iter().map(of_cell).fold(0, i64::saturating_add)
    }

    pub fn line(&self, cell: &Cell) -> &'b BasketLine {
        self.lines[cell.at]
    }

    /// The place of a cell's class.
    pub fn class_of(&self, cell: &Cell) -> usize {
        self.class_of[cell.at] as usize
    }

    pub fn keys(&self, cell: &Cell) -> &LineKeys {
        &self.classes[self.class_of(cell)].keys
    }

    /// The promotions that lines meet, some of them several times.
    pub fn met(&self) -> impl Iterator<Item = &u32> {
        self.classes.iter().flat_map(|class| &class.met)
    }

    #[inline]
    pub fn takes(&self, select: &Select, cell: &Cell) -> bool {
        if select.full_price && cell.start < cell.listed {
            return false;
        }
        // A range of prices is of what a piece or kilogram costs.
        let price = || match cell.is_piece {
            true => cell.list,
            false => self.line(cell).unit_price.minor(),
        };
        select.takes(self.keys(cell), price)
    }

    pub fn selected<'s>(&'s self, select: &'s Select) -> impl Iterator<Item = &'s Cell> {
        self.cells
            .iter()
            .filter(move |cell| self.takes(select, cell))
    }

    /// The number of selected pieces; a weighed line counts as one.
    pub fn units(&self, select: &Select) -> i64 {
        self.selected(select).map(|cell| cell.count).sum()
    }

    pub fn distinct(&self, select: &Select) -> i64 {
        let items = self.selected(select).map(|cell| &self.lines[cell.at].item);
        items.collect::<std::collections::BTreeSet<_>>().len() as i64
    }

    /// The weight of what is selected, in thousandths of the unit.
    pub fn weight(&self, select: &Select, unit: Unit) -> i64 {
        let quantities = self.selected(select);
        let weights = quantities.filter_map(|cell| self.lines[cell.at].quantity.to(unit));
        weights.map(Quantity::milli).sum()
    }

    /// The price of what is selected, and the most that can still be taken off it.
    pub fn selected_sums(&self, select: &Select) -> Sums {
        let mut sums = Sums::default();
        for cell in self.selected(select) {
            let add = |sum: &mut i64, each: i64| {
                *sum = sum.saturating_add(each.saturating_mul(cell.count));
            };
            add(&mut sums.list, cell.list);
            add(&mut sums.now, cell.now);
            add(&mut sums.room, cell.room());
        }
        sums
    }

    /// The price of what is selected, in minor units.
    pub fn spend(&self, select: &Select, of: Of, tax: TaxBasis) -> i64 {
        let cost = |cell: &Cell| {
            let each = match of {
                Of::List => cell.list,
                Of::Running => cell.now,
            };
            each.saturating_mul(cell.count)
        };
        if tax == TaxBasis::AsPriced {
            return (self.selected(select).map(cost)).fold(0, i64::saturating_add);
        }
        let mut by_line: BTreeMap<usize, i64> = BTreeMap::new();
        for cell in self.selected(select) {
            let sum = by_line.entry(cell.at).or_default();
            *sum = sum.saturating_add(cost(cell));
        }
        let with_tax = by_line.into_iter().map(|(at, minor)| {
            let line = self.lines[at];
            let whole = Money::from_minor(minor, line.extended.currency());
            match (tax, line.tax) {
                (TaxBasis::Net, Some((rate, true))) => {
                    minor - whole.share_included(rate, Rounding::HalfUp).minor()
                }
                (TaxBasis::Gross, Some((rate, false))) => {
                    minor + whole.share(rate, Rounding::HalfUp).minor()
                }
                _ => minor,
            }
        });
        with_tax.fold(0, i64::saturating_add)
    }

    /// Converts an amount with or without tax to the way in which the goods are priced.
    pub fn as_priced(&self, minor: i64, select: &Select, tax: TaxBasis) -> i64 {
        if tax == TaxBasis::AsPriced {
            return minor;
        }
        let spend = |tax| i128::from(self.spend(select, Of::Running, tax));
        let (priced, counted) = (spend(TaxBasis::AsPriced), spend(tax).max(1));
        let priced = (i128::from(minor) * priced + counted / 2) / counted;
        i64::try_from(priced).unwrap_or(i64::MAX)
    }

    pub fn note(&mut self, promotion: usize, times: i64) {
        let note = self.notes.entry(promotion).or_default();
        note.times = note
            .times
            .saturating_add(u32::try_from(times).unwrap_or(u32::MAX));
    }

    /// Notes what a cap or a floor held back of a promotion.
    pub fn note_capped(&mut self, promotion: usize, minor: i64) {
        let note = self.notes.entry(promotion).or_default();
        note.capped = true;
        note.held_back = note.held_back.saturating_add(minor);
    }

    /// What all promotions took off, in minor units.
    pub fn total_off(&self) -> i128 {
        let off = self
            .cells
            .iter()
            .map(|cell| i128::from(cell.listed - cell.now) * i128::from(cell.count));
        off.sum()
    }
}

/// The one or two cells of a line: where its price does not divide by its pieces, some of them cost
/// one minor unit more.
fn add_cells(at: usize, line: &BasketLine, cells: &mut Vec<Cell>) {
    let count = line.quantity.pieces().unwrap_or(1).max(1);
    let (each, more) = (line.extended.minor() / count, line.extended.minor() % count);
    let floor = line.floor.map_or(0, |floor| match line.quantity.pieces() {
        Some(_) => floor.minor(),
        None => floor.for_quantity(line.quantity, Rounding::Up).minor(),
    });
    for (value, count) in [(each + 1, more), (each, count - more)] {
        if value > 0 && count > 0 {
            cells.push(Cell {
                at,
                count,
                listed: value,
                list: value,
                now: value,
                start: value,
                floor: floor.max(0),
                offs: SmallVec::new(),
                is_piece: line.quantity.pieces().is_some(),
                closed: false,
            });
        }
    }
}
