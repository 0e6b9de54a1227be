//! An exact solver for small linear programs.
//!
//! This is the simplex method with Bland's rule, which cannot cycle, and integer pivoting (Edmonds, 1967),
//! which keeps every entry an integer over one common denominator.

/// Maximizes a weighted sum of non-negative variables, subject to upper bounds on sums of them.
#[derive(Default)]
pub(super) struct Program {
    weights: Vec<i64>,
    /// The terms of each constraint as (variable, coefficient), and its bound.
    constraints: Vec<(Vec<(usize, i64)>, i64)>,
}

/// The optimal value of each variable, as fractions with a common denominator.
pub(super) struct Optimum {
    pub numerators: Vec<i64>,
    pub denominator: i64,
}

impl Program {
    pub fn add_variable(&mut self, weight: i64) -> usize {
        self.weights.push(weight);
        self.weights.len() - 1
    }

    /// Adds a constraint without terms and returns its index. The bound must not be negative, so that zero is
    /// a solution to start from.
    pub fn add_constraint(&mut self, bound: i64) -> usize {
        self.constraints.push((Vec::new(), bound.max(0)));
        self.constraints.len() - 1
    }

    pub fn raise_bound(&mut self, constraint: usize, by: i64) {
        self.constraints[constraint].1 += by;
    }

    pub fn add_term(&mut self, constraint: usize, variable: usize, coefficient: i64) {
        self.constraints[constraint].0.push((variable, coefficient));
    }

    /// Solves the program. Panics unless the constraints bound every variable.
    pub fn solve(&self) -> Optimum {
        let columns = self.weights.len();
        let objective = self.constraints.len();
        // The last column holds the bounds, and the last row the objective.
        let mut rows = vec![vec![0; columns + 1]; objective + 1];
        for (row, (terms, bound)) in rows.iter_mut().zip(&self.constraints) {
            terms.iter().for_each(|(column, by)| row[*column] += by);
            row[columns] = *bound;
        }
        for (cell, weight) in rows[objective].iter_mut().zip(&self.weights) {
            *cell = -weight;
        }
        // Slack variables are numbered after the others.
        let mut in_column = Vec::from_iter(0..columns);
        let mut in_row = Vec::from_iter(columns..columns + objective);
        let mut denominator = 1;
        while let Some(column) = (0..columns)
            .filter(|column| rows[objective][*column] < 0)
            .min_by_key(|column| in_column[*column])
        {
            let limiting = (0..objective).filter(|row| rows[*row][column] > 0);
            let row = limiting.min_by(|a, b| {
                let ratio = |a: usize, b: usize| rows[a][columns] * rows[b][column];
                (ratio(*a, *b), in_row[*a]).cmp(&(ratio(*b, *a), in_row[*b]))
            });
            let row = row.expect("every variable is bounded");
            denominator = pivot(&mut rows, row, column, denominator);
            std::mem::swap(&mut in_row[row], &mut in_column[column]);
        }
        let mut numerators = vec![0; columns];
        for (row, variable) in rows.iter().zip(in_row).filter(|(_, it)| *it < columns) {
            numerators[variable] = row[columns];
        }
        Optimum {
            numerators,
            denominator,
        }
    }
}

/// Exchanges the variables of a row and a column, and returns the new denominator.
fn pivot(rows: &mut [Vec<i64>], row: usize, column: usize, denominator: i64) -> i64 {
    let mut source = std::mem::take(&mut rows[row]);
    let pivot = source[column];
    for other in rows.iter_mut().filter(|other| !other.is_empty()) {
        let factor = other[column];
        if factor == 0 && pivot == denominator {
            continue;
        }
        let cells = other.iter_mut().zip(&source);
        // The denominator is almost always 1, and division would dominate the running time.
        if denominator == 1 {
            cells.for_each(|(cell, by)| *cell = *cell * pivot - factor * by);
        } else {
            cells.for_each(|(cell, by)| *cell = (*cell * pivot - factor * by) / denominator);
        }
        other[column] = -factor;
    }
    source[column] = denominator;
    rows[row] = source;
    pivot
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_a_fractional_optimum() {
        // Any two of three variables add up to at most 5, so each is 2.5.
        let mut program = Program::default();
        let variables = [1, 1, 1].map(|weight| program.add_variable(weight));
        for left_out in variables {
            let constraint = program.add_constraint(5);
            for variable in variables.into_iter().filter(|it| *it != left_out) {
                program.add_term(constraint, variable, 1);
            }
        }
        let optimum = program.solve();
        assert_eq!((optimum.numerators, optimum.denominator), (vec![5; 3], 2));
    }
}
