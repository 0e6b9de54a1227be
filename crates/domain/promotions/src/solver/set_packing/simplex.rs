//! The simplex method in fixed-point arithmetic, for the linear relaxation of set packing.
//!
//! The results are approximate but identical on every machine. They only guide the search, which checks every
//! bound and solution exactly. A rounding error or an overflow here can cost a proof, but cannot fake one.

/// The fixed-point scale of coefficients and of the values of variables.
pub(super) const ONE: i64 = 1 << 32;
/// Anything smaller is treated as a rounding error.
pub(super) const EPSILON: i64 = 1 << 16;
/// The fixed-point scale of gains and dual prices: the number of subdivisions of one minor unit.
pub(super) const SCALE: i64 = 1 << 20;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Variable {
    /// The number of copies of a candidate set.
    Set(usize),
    /// The unused capacity of a constraint.
    Slack(usize),
}

/// Requires that the weighted number of selected sets is at most `capacity`.
pub(super) struct Constraint {
    /// The (set, weight) pairs.
    pub terms: Vec<(usize, i64)>,
    pub capacity: i64,
}

/// A condensed tableau, with a row for each basic variable and a column for each nonbasic one.
pub(super) struct Tableau {
    /// The columns, concatenated. An extra last column holds the values of the basic variables, and an extra
    /// last row holds the reduced costs.
    entries: Vec<i64>,
    basic: Vec<Variable>,
    nonbasic: Vec<Variable>,
    /// If no solution is feasible: the basic variable that shows it, and its reduced cost.
    infeasible: Option<(Variable, i64)>,
    /// A scratch buffer for the nonzero (row, entry) pairs of the pivot column.
    nonzero: Vec<(usize, i64)>,
}

fn multiply(a: i64, b: i64) -> i64 {
    ((i128::from(a) * i128::from(b)) >> ONE.ilog2()) as i64
}

fn is_nonzero(entry: i64) -> bool {
    !(-EPSILON..=EPSILON).contains(&entry)
}

/// Returns the index of the (cost, pivot) pair with the smallest ratio, among those with a positive pivot. The
/// larger pivot wins a tie.
fn ratio_test(pairs: impl Iterator<Item = (i64, i64)>) -> Option<usize> {
    let positive = pairs.enumerate().filter(|(_, (_, pivot))| *pivot > EPSILON);
    let wide =
        positive.map(|(at, (cost, pivot))| (at, i128::from(cost.max(1 << 8)), i128::from(pivot)));
    let least = wide.min_by(|a, b| (a.1 * b.2).cmp(&(b.1 * a.2)));
    least.map(|(at, ..)| at)
}

/// Returns the index of the most negative entry, if any is below `-tolerance`.
fn most_negative(entries: impl Iterator<Item = i64>, tolerance: i64) -> Option<usize> {
    let (at, least) = entries.enumerate().min_by_key(|(_, entry)| *entry)?;
    (least < -tolerance).then_some(at)
}

impl Tableau {
    /// Creates the tableau in which no set is selected. `gains` are in minor units.
    pub fn new(gains: &[i64], constraints: &[Constraint]) -> Tableau {
        let height = constraints.len() + 1;
        let mut entries = vec![0; height * (gains.len() + 1)];
        for (row, constraint) in constraints.iter().enumerate() {
            for &(set, weight) in &constraint.terms {
                entries[set * height + row] = weight * ONE;
            }
            entries[gains.len() * height + row] = constraint.capacity * ONE;
        }
        for (column, gain) in entries.chunks_exact_mut(height).zip(gains) {
            column[height - 1] = -gain * SCALE;
        }

        Tableau {
            entries,
            basic: (0..constraints.len()).map(Variable::Slack).collect(),
            nonbasic: (0..gains.len()).map(Variable::Set).collect(),
            infeasible: None,
            nonzero: vec![(0, 0); height],
        }
    }

    pub fn size(&self) -> u64 {
        self.entries.len() as u64
    }

    fn height(&self) -> usize {
        self.basic.len() + 1
    }

    fn column(&self, at: usize) -> impl Iterator<Item = i64> {
        self.entries[at * self.height()..][..self.basic.len()]
            .iter()
            .copied()
    }

    fn row(&self, at: usize) -> impl Iterator<Item = i64> {
        let height = self.height();
        (0..self.nonbasic.len()).map(move |column| self.entries[column * height + at])
    }

    fn values(&self) -> impl Iterator<Item = i64> {
        self.column(self.nonbasic.len())
    }

    fn costs(&self) -> impl Iterator<Item = i64> {
        self.row(self.basic.len())
    }

    /// Returns the gain of the current solution, scaled by `SCALE`.
    pub fn objective(&self) -> i64 {
        self.entries[self.entries.len() - 1]
    }

    /// Returns the selected sets and their numbers of copies, scaled by `ONE`.
    pub fn solution(&self) -> impl Iterator<Item = (usize, i64)> {
        let values = self.basic.iter().zip(self.values());
        values.filter_map(|(variable, value)| match variable {
            Variable::Set(set) if value > EPSILON => Some((*set, value.min(ONE << 16))),
            _ => None,
        })
    }

    /// Returns the constraints that have a positive dual price, and their prices.
    pub fn prices(&self) -> impl Iterator<Item = (usize, i64)> {
        let costs = self
            .nonbasic
            .iter()
            .copied()
            .zip(self.costs())
            .chain(self.infeasible);
        costs.filter_map(|(variable, cost)| match variable {
            Variable::Slack(constraint) if cost > 0 => Some((constraint, cost)),
            _ => None,
        })
    }

    /// Returns the sets that have not been removed.
    pub fn sets(&self) -> impl Iterator<Item = usize> {
        let all = self.basic.iter().chain(&self.nonbasic);
        all.filter_map(|variable| match variable {
            Variable::Set(set) => Some(*set),
            Variable::Slack(_) => None,
        })
    }

    /// Returns the (constraint, multiplier) pairs of the deepest Gomory cut. The multipliers are positive and
    /// scaled by `ONE`. They err upward, so that a sum that should be whole is not rounded down.
    pub fn cut_multipliers(&self) -> Option<Vec<(usize, i64)>> {
        let fraction = |entry: i64| entry.wrapping_add(EPSILON / 4).rem_euclid(ONE);
        // A cut is deep if the variables that could satisfy it have small coefficients or high reduced costs.
        let cheapness = Vec::from_iter(
            self.costs()
                .map(|cost| (1 << 16) / (cost.max(0) / SCALE + 3)),
        );

        let fractional = self
            .values()
            .enumerate()
            .filter(|(_, value)| fraction(*value) > ONE / 4);
        let (row, _) = fractional.max_by_key(|&(row, value)| {
            let terms = self.row(row).zip(&cheapness);
            let ease: i64 = terms
                .map(|(entry, cheapness)| fraction(entry) / EPSILON * cheapness)
                .sum();
            (fraction(value) << 24) / ease.max(1)
        })?;

        let entries = self.nonbasic.iter().zip(self.row(row).map(fraction));
        let multipliers = entries.filter_map(|(variable, entry)| match variable {
            Variable::Slack(constraint) if entry > EPSILON => Some((*constraint, entry)),
            _ => None,
        });
        Some(multipliers.collect())
    }

    /// Removes the nonbasic sets for which `is_useless` holds.
    pub fn remove_sets(&mut self, is_useless: impl Fn(usize) -> bool) {
        let height = self.height();
        let values = self.nonbasic.len();
        for at in (0..values).rev() {
            if matches!(self.nonbasic[at], Variable::Set(set) if is_useless(set)) {
                self.nonbasic.swap_remove(at);
                let last = self.nonbasic.len() * height;
                self.entries.copy_within(last..last + height, at * height);
            }
        }
        self.entries
            .drain(self.nonbasic.len() * height..values * height);
    }

    /// Returns a copy with one more constraint, whose terms must be sorted.
    pub fn with_constraint(&self, constraint: &Constraint) -> Tableau {
        let Constraint { terms, capacity } = constraint;
        debug_assert!(terms.is_sorted(), "a constraint's terms are sorted by set");

        let weight = |variable: &Variable| match variable {
            Variable::Set(set) => terms
                .binary_search_by_key(set, |term| term.0)
                .map_or(0, |at| terms[at].1),
            Variable::Slack(_) => 0,
        };
        let weights = self.basic.iter().map(weight).enumerate();
        let weights = Vec::from_iter(weights.filter(|(_, weight)| *weight != 0));

        let rows = self.basic.len();
        let mut entries = Vec::with_capacity((rows + 2) * (self.nonbasic.len() + 1));
        let own = self.nonbasic.iter().map(weight).chain([*capacity]);
        for (column, own) in self.entries.chunks_exact(rows + 1).zip(own) {
            let basic = weights
                .iter()
                .map(|(row, weight)| column[*row].wrapping_mul(*weight));
            entries.extend_from_slice(&column[..rows]);
            entries.extend([
                basic.fold(own.wrapping_mul(ONE), i64::wrapping_sub),
                column[rows],
            ]);
        }

        Tableau {
            entries,
            basic: [&self.basic[..], &[Variable::Slack(rows)]].concat(),
            nonbasic: self.nonbasic.clone(),
            infeasible: None,
            nonzero: vec![(0, 0); rows + 2],
        }
    }

    /// Improves a feasible solution. Returns the number of entries visited, or `None` at the optimum.
    pub fn primal_step(&mut self) -> Option<u64> {
        let column = most_negative(self.costs(), SCALE >> 10)?;
        let row = ratio_test(self.values().zip(self.column(column)))?;
        Some(self.pivot(row, column))
    }

    /// Repairs a violated constraint, which lowers the objective. Returns the number of entries visited, or
    /// `None` if the solution is feasible or no solution is.
    pub fn dual_step(&mut self) -> Option<u64> {
        let row = most_negative(self.values(), EPSILON)?;
        let pivots = self.row(row).map(i64::wrapping_neg);
        if let Some(column) = ratio_test(self.costs().zip(pivots)) {
            return Some(self.pivot(row, column));
        }

        // No solution is feasible. Move the prices along this row until their bound is negative.
        let height = self.height();
        let value = self.values().nth(row)?;
        let length = (i128::from(self.objective()) + i128::from(SCALE)) * i128::from(ONE)
            / -i128::from(value);
        for column in self.entries.chunks_exact_mut(height) {
            column[height - 1] =
                column[height - 1].wrapping_add(multiply(column[row], length as i64));
        }
        self.infeasible = Some((self.basic[row], length as i64));
        None
    }

    /// Exchanges a basic and a nonbasic variable. Returns the number of entries visited.
    fn pivot(&mut self, row: usize, at: usize) -> u64 {
        let height = self.height();
        let own = &mut self.entries[at * height..][..height];
        let inverse = (i128::from(ONE) * i128::from(ONE) / i128::from(own[row])) as i64;

        // This loop is branchless, because it is unpredictable which entries are zero.
        let mut count = 0;
        for (other, entry) in own[..height - 1].iter().enumerate() {
            self.nonzero[count] = (other, *entry);
            count += usize::from(is_nonzero(*entry));
        }
        self.nonzero[count] = (height - 1, own[height - 1]);
        let nonzero = &self.nonzero[..=count];

        own.fill(0);
        own[row] = ONE;
        let mut visited = 4 * (height + self.nonbasic.len());
        for column in self.entries.chunks_exact_mut(height) {
            if is_nonzero(column[row]) {
                let factor = multiply(column[row], inverse);
                for &(other, entry) in nonzero {
                    column[other] = column[other].wrapping_sub(multiply(entry, factor));
                }
                column[row] = factor;
                visited += nonzero.len();
            }
        }

        std::mem::swap(&mut self.basic[row], &mut self.nonbasic[at]);
        visited as u64
    }
}
