//! Applies manual discounts, up to the limit for the employee's role.
//!
//! The limit is checked for each line, and for the total of the lines that a discount covers. Earlier manual
//! discounts on the same items count toward the limit.

use itertools::Itertools;
use money::{Money, Rate};
use serde::{Deserialize, Serialize};

use crate::solver::percent_of;
use crate::state::State;
use crate::{Basket, CompiledBook, ManualDiscountValue, RemainderRule, totals};

/// Shares of a discount are tracked in thousandths of a minor unit.
const MILLI: i128 = 1000;
/// The amount by which a line may exceed its limit, to allow for rounding of the total discount. In
/// thousandths of a minor unit.
const ROUNDING_TOLERANCE_MILLI: i128 = MILLI / 2;

/// A manual discount that was refused because it exceeds the role's limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusedManualDiscount {
    /// The discount's index in `Basket::manual`.
    pub discount: usize,
    /// The largest discount that the role may still give on those lines. Never negative.
    pub left: Money,
}

/// A line's price before manual discounts, and its share of those discounts, in thousandths of a minor unit.
///
/// The share is exactly proportional to the price. It can differ from the amount on the receipt, where
/// rounding moves cents between lines.
#[derive(Clone, Copy, Default)]
struct Line {
    before: i128,
    discounted: i128,
}

impl Line {
    fn now(&self) -> i128 {
        self.before - self.discounted
    }
}

/// Applies the manual discounts and returns those that exceed the role's limit.
pub(crate) fn apply(
    book: &CompiledBook,
    state: &mut State<'_>,
    basket: &Basket,
) -> Vec<RefusedManualDiscount> {
    if basket.manual.is_empty() {
        return Vec::new();
    }

    let mut lines = vec![Line::default(); state.lines.len()];
    for cell in &state.cells {
        lines[cell.at].before += MILLI * i128::from(cell.now) * i128::from(cell.count);
    }

    let mut refused = Vec::new();
    for (number, manual) in basket.manual.iter().enumerate() {
        let is_selected = state
            .lines
            .iter()
            .map(|line| match manual.line {
                Some(wanted) => line.line == wanted,
                None => !line.fee,
            })
            .collect_vec();
        let now = cost(state, &is_selected);

        let share = |rate| percent_of(now, rate);
        let off = match manual.off {
            ManualDiscountValue::Percent(rate) => share(rate),
            ManualDiscountValue::PercentUpTo(rate, max) => share(rate).min(max.minor()),
            ManualDiscountValue::Amount(amount) => amount.minor(),
        };

        let rate = manual.limit;
        let selected_lines = || is_selected.iter().positions(|it| *it);
        let chosen = selected_lines().map(|at| lines[at]).collect_vec();
        if off < 0 || off > left(&chosen, rate, ROUNDING_TOLERANCE_MILLI) {
            refused.push(RefusedManualDiscount {
                discount: number,
                left: basket.money(left(&chosen, rate, 0)),
            });
            continue;
        }

        let promotion = book.len() + number;
        let mut taken = 0;
        if let ManualDiscountValue::PercentUpTo(rate, _) = manual.off
            && off < share(rate)
        {
            let earliest = earliest_lines(state, &is_selected, rate, off);
            taken = take(state, &mut lines, &earliest, promotion, off);
        }
        // Floor prices can leave part of a capped percentage for the other lines.
        if taken < off {
            take(state, &mut lines, &is_selected, promotion, off - taken);
        }
        state.record_applied(promotion, 1);
    }

    refused
}

/// Selects the fewest lines from the start of the basket whose percentage reaches `off`. These are the lines that a
/// capped percentage was approved for, so a return of a later line is not worth less for it.
fn earliest_lines(state: &State<'_>, is_selected: &[bool], rate: Rate, off: i64) -> Vec<bool> {
    let in_order = is_selected
        .iter()
        .positions(|it| *it)
        .sorted_by_key(|at| state.lines[*at].line);

    let mut earliest = vec![false; is_selected.len()];
    for at in in_order {
        if percent_of(cost(state, &earliest), rate) >= off {
            break;
        }
        earliest[at] = true;
    }
    earliest
}

/// Spreads `off` minor units over the selected lines. Returns how much of it their floor prices have allowed.
fn take(
    state: &mut State<'_>,
    lines: &mut [Line],
    is_selected: &[bool],
    promotion: usize,
    off: i64,
) -> i64 {
    let before = cost(state, is_selected);
    let cells = state
        .cells
        .iter()
        .map(|cell| is_selected[cell.at])
        .collect_vec();
    totals::apportion_over(
        state,
        &cells,
        promotion,
        off,
        RemainderRule::LargestRemainder,
    );

    let taken = before - cost(state, is_selected);
    debug_assert!(
        (0..=off).contains(&taken),
        "a manual discount never takes more than was authorized"
    );

    let selected_lines = || is_selected.iter().positions(|it| *it);
    let whole: i128 = selected_lines().map(|at| lines[at].now()).sum();
    for at in selected_lines() {
        let line = &mut lines[at];
        line.discounted += (MILLI * i128::from(taken)).saturating_mul(line.now()) / whole.max(1);
    }
    taken
}

/// Returns the current total of the selected lines, in minor units.
fn cost(state: &State<'_>, is_selected: &[bool]) -> i64 {
    let cells = state.cells.iter().filter(|cell| is_selected[cell.at]);
    cells.map(|cell| cell.now * cell.count).sum()
}

/// Returns the largest additional discount that may be given on these lines, in minor units. `rate` is the
/// limit for the employee's role. Each line may exceed its own limit by `tolerance` thousandths of a minor
/// unit.
fn left(lines: &[Line], rate: Rate, tolerance: i128) -> i64 {
    let most = |before: i128| before * i128::from(rate.millionths()) / i128::from(Rate::SCALE);
    let sum = |part: fn(&Line) -> i128| -> i128 { lines.iter().map(part).sum() };
    let before = sum(|line| line.before);
    let now = sum(Line::now);
    // Round the same way as a percentage discount at this rate.
    let whole = (most(before) + MILLI / 2) / MILLI * MILLI - sum(|line| line.discounted);

    let of_line = |line: &Line| {
        let room = most(line.before) + tolerance - line.discounted;
        // Saturation can only understate the result, and only for unrealistically large amounts.
        room.max(0).saturating_mul(now) / line.now()
    };
    // If there is only one line, checking the limit on the total is enough.
    let several = lines
        .iter()
        .filter(|line| lines.len() > 1 && line.now() > 0);

    let most = several.map(of_line).fold(whole, i128::min).max(0) / MILLI;
    i64::try_from(most).unwrap_or(i64::MAX)
}
