//! An index from names to promotions, so that each line only meets the promotions that may apply to it.

use super::dominated::goods;
use super::{Compiled, LineKeys, Needed, Select, What};

/// Promotions by item, department or brand, as places in the book; each list ascending.
#[derive(Clone, Debug, Default)]
pub(super) struct Index {
    items: Vec<Vec<u32>>,
    departments: Vec<Vec<u32>>,
    brands: Vec<Vec<u32>>,
    /// Promotions that any line may meet, and those that need no line.
    anywhere: Vec<u32>,
}

impl Index {
    /// Adds the promotion at this place, which comes after all that were added. `names` says how many items,
    /// departments and brands have a number.
    pub fn add(&mut self, place: u32, compiled: &Compiled, names: (usize, usize, usize)) {
        self.make_room(names);
        for act in &compiled.acts {
            match &act.what {
                What::Unit { select, .. }
                | What::Total { select, .. }
                | What::PointsPer { select, .. } => self.add_for(place, select),
                What::Set { parts, .. } => parts.iter().for_each(|part| self.add_for(place, part)),
                What::Prices(prices) => {
                    let items = prices.keys();
                    items.for_each(|name| note(&mut self.items[*name as usize], place));
                }
                What::Points(_) | What::PointsTimes { .. } | What::NextCoupon { .. } => {
                    note(&mut self.anywhere, place);
                }
            }
        }
    }

    /// Like `add`, but by what must be in the basket. Promotions on fees only count if the basket has some:
    /// nobody adds a delivery just to get it free.
    pub fn add_needs(&mut self, place: u32, compiled: &Compiled, names: (usize, usize, usize)) {
        let mut goods = compiled.acts.iter().flat_map(|act| goods(&act.what));
        if goods.any(Select::is_for_fees) {
            return;
        }
        let of_acts = compiled.acts.iter().flat_map(|act| &act.needs);
        let mut needs = compiled.needs.iter().chain(of_acts).peekable();
        if needs.peek().is_some() {
            self.make_room(names);
            needs.for_each(|need| self.add_need(place, need));
        }
    }

    fn add_need(&mut self, place: u32, need: &Needed) {
        self.add_for(place, &need.select);
        need.or.iter().for_each(|other| self.add_need(place, other));
    }

    fn make_room(&mut self, (items, departments, brands): (usize, usize, usize)) {
        self.items.resize(items, Vec::new());
        self.departments.resize(departments, Vec::new());
        self.brands.resize(brands, Vec::new());
    }

    fn add_for(&mut self, place: u32, select: &Select) {
        if !select.is_named() {
            return note(&mut self.anywhere, place);
        }
        let lists = [&mut self.items, &mut self.departments, &mut self.brands];
        for (lists, names) in lists.into_iter().zip(select.found_by()) {
            for name in names {
                note(&mut lists[*name as usize], place);
            }
        }
    }

    /// The promotions that any line may meet, and those that need no line.
    pub fn anywhere(&self) -> &[u32] {
        &self.anywhere
    }

    /// The promotions that may be for a line, ascending.
    pub fn met_by(&self, line: &LineKeys) -> Vec<u32> {
        let lists = [
            named(&self.items, line.item),
            named(&self.departments, line.department),
            named(&self.brands, line.brand),
            &self.anywhere,
        ];
        lists.into_iter().fold(Vec::new(), union)
    }
}

/// Merges two ascending lists, keeping each number once.
fn union(one: Vec<u32>, other: &[u32]) -> Vec<u32> {
    if other.is_empty() {
        return one;
    }
    let mut all = Vec::with_capacity(one.len() + other.len());
    let (mut a, mut b) = (0, 0);
    while let (Some(&x), Some(&y)) = (one.get(a), other.get(b)) {
        all.push(x.min(y));
        a += usize::from(x <= y);
        b += usize::from(y <= x);
    }
    all.extend_from_slice(&one[a..]);
    all.extend_from_slice(&other[b..]);
    all
}

fn named(lists: &[Vec<u32>], name: Option<u32>) -> &[u32] {
    let list = name.and_then(|name| lists.get(name as usize));
    list.map_or(&[], Vec::as_slice)
}

fn note(list: &mut Vec<u32>, place: u32) {
    if list.last() != Some(&place) {
        list.push(place);
    }
}
