//! An index from item, department and brand to promotions, so that each line is checked only against
//! promotions that may apply to it.

use super::dominated::action_selectors;
use super::{ActionKind, CompiledPromotion, CompiledRequirement, CompiledSelector, LineKeys};

/// Sorted lists of promotion indexes, by interned item, department and brand.
#[derive(Clone, Debug, Default)]
pub(crate) struct Index {
    items: Vec<Vec<u32>>,
    departments: Vec<Vec<u32>>,
    brands: Vec<Vec<u32>>,
    /// Promotions that are not tied to an item, department or brand, and so are candidates for every basket.
    pub anywhere: Vec<u32>,
}

impl Index {
    /// Adds the promotion at index `place`, which must be greater than all indexes added before. `names`
    /// holds the counts of interned items, departments and brands.
    pub fn add(&mut self, place: u32, compiled: &CompiledPromotion, names: [usize; 3]) {
        self.resize(names);

        for action in &compiled.actions {
            match &action.kind {
                ActionKind::Unit { select, .. }
                | ActionKind::Total { select, .. }
                | ActionKind::PointsPer { select, .. } => self.add_selector(place, select),
                ActionKind::Set { parts, .. } => {
                    parts.iter().for_each(|part| self.add_selector(place, part))
                }
                ActionKind::Prices(prices) => {
                    for name in prices.keys() {
                        push_unique(&mut self.items[*name as usize], place);
                    }
                }
                ActionKind::Points(_)
                | ActionKind::PointsTimes { .. }
                | ActionKind::NextCoupon { .. } => {
                    push_unique(&mut self.anywhere, place);
                }
            }
        }
    }

    /// Like `add`, but indexes the promotion by the items that it requires.
    ///
    /// Promotions that discount fees are skipped, to avoid hints that suggest adding a delivery just to get
    /// it free.
    pub fn add_requirements(
        &mut self,
        place: u32,
        compiled: &CompiledPromotion,
        names: [usize; 3],
    ) {
        let mut selectors = compiled
            .actions
            .iter()
            .flat_map(|action| action_selectors(&action.kind));
        if selectors.any(|select| select.fees) {
            return;
        }

        let of_acts = compiled.actions.iter().flat_map(|action| &action.needs);
        let mut needs = compiled.needs.iter().chain(of_acts).peekable();
        if needs.peek().is_some() {
            self.resize(names);
            needs.for_each(|need| self.add_requirement(place, need));
        }
    }

    fn add_requirement(&mut self, place: u32, need: &CompiledRequirement) {
        self.add_selector(place, &need.select);
        need.or
            .iter()
            .for_each(|other| self.add_requirement(place, other));
    }

    fn resize(&mut self, [items, departments, brands]: [usize; 3]) {
        self.items.resize(items, Vec::new());
        self.departments.resize(departments, Vec::new());
        self.brands.resize(brands, Vec::new());
    }

    fn add_selector(&mut self, place: u32, select: &CompiledSelector) {
        if !select.is_indexable() {
            return push_unique(&mut self.anywhere, place);
        }
        let lists = [&mut self.items, &mut self.departments, &mut self.brands];
        for (lists, names) in lists.into_iter().zip(select.index_keys()) {
            for name in names {
                push_unique(&mut lists[*name as usize], place);
            }
        }
    }

    /// Returns the promotions that may apply to a line, in ascending order.
    pub fn candidates_for_line(&self, line: &LineKeys) -> Vec<u32> {
        let lists = [
            lookup(&self.items, line.item),
            lookup(&self.departments, line.department),
            lookup(&self.brands, line.brand),
            &self.anywhere,
        ];
        lists.into_iter().fold(Vec::new(), union)
    }
}

/// Merges two sorted lists, removing duplicates.
fn union(one: Vec<u32>, other: &[u32]) -> Vec<u32> {
    if other.is_empty() {
        return one;
    }

    let mut all = Vec::with_capacity(one.len() + other.len());
    let mut a = 0;
    let mut b = 0;
    while let (Some(&x), Some(&y)) = (one.get(a), other.get(b)) {
        all.push(x.min(y));
        a += usize::from(x <= y);
        b += usize::from(y <= x);
    }

    all.extend_from_slice(&one[a..]);
    all.extend_from_slice(&other[b..]);
    all
}

fn lookup(lists: &[Vec<u32>], name: Option<u32>) -> &[u32] {
    let list = name.and_then(|name| lists.get(name as usize));
    list.map_or(&[], Vec::as_slice)
}

fn push_unique(list: &mut Vec<u32>, place: u32) {
    debug_assert!(
        list.last().is_none_or(|last| *last <= place),
        "promotions are indexed in ascending order"
    );

    if list.last() != Some(&place) {
        list.push(place);
    }
}
