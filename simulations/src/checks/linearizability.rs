//! Checks whether the history of a single read/write register is linearizable. A history is linearizable if
//! its operations can be ordered so that each takes effect between its call and its response, and each read
//! returns the last value written.
//!
//! The store guarantees linearizability only for operations that are committed before they are acknowledged.
//! These are reference data changes, the reads that follow them, and lane admissions (see the `history`
//! module). Sales are not linearizable. An offline lane keeps selling, so two lanes may resume the same cart
//! or refund the same items without knowing about each other. The weaker guarantees for sales are checked
//! elsewhere:
//!
//! - A lane never grants a claim that it *knows* was already granted, and never refuses one that is
//!   uncontested. See the `claimed-once`, `returned-once` and `cart-survives` checks in `customers`, and the
//!   `limits` check in `redemptions`.
//! - A command that is retried under the same id is executed once. See the `idempotent` check, which the
//!   cashiers perform.
//! - Every lane detects each conflict once as it applies the log, and raises an exception for it. See the
//!   `nothing-quarantined` check in `conflicts`. Stock, totals and drawers reflect what really happened.
//!
//! A lane that answers from local state reports how current that state is. In connected mode, it may lag only
//! by the entries in flight. See the `connected-is-current` check.
//!
//! The search uses Wing and Gong's algorithm ("Testing and verifying concurrent objects", 1993) with Lowe's
//! memoization ("Testing for linearizability", 2017). It is exponential in the worst case, but fast when few
//! operations overlap.

use std::collections::BTreeSet;

/// The maximum number of operations in a history.
pub const OPERATIONS_MAX: usize = 128;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RegisterOp {
    Write(i64),
    Read(i64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operation {
    pub op: RegisterOp,
    /// The time of the call.
    pub from: u64,
    /// The time of the response. `None` if there was no response, or if the operation may take effect again
    /// later.
    pub to: Option<u64>,
    /// Whether the operation must have taken effect. An unacknowledged operation is optional.
    pub required: bool,
}

/// Returns whether the history is linearizable for a register with the given initial value.
///
/// # Panics
///
/// Panics if there are more than [`OPERATIONS_MAX`] operations.
pub fn is_linearizable(initial: i64, operations: &[Operation]) -> bool {
    assert!(
        operations.len() <= OPERATIONS_MAX,
        "too many operations in the history"
    );
    let required: u128 = (0..operations.len())
        .filter(|i| operations[*i].required)
        .fold(0, |mask, i| mask | 1 << i);
    let mut tried = BTreeSet::new();
    let mut open = vec![(0_u128, initial)];
    while let Some((done, value)) = open.pop() {
        if done & required == required {
            return true;
        }
        if !tried.insert((done, value)) {
            continue;
        }
        let waits = |i: usize| done & (1 << i) == 0;
        // An operation that completed before another was called must be ordered first.
        let first_response = (0..operations.len())
            .filter(|i| waits(*i) && operations[*i].required)
            .filter_map(|i| operations[i].to)
            .min();
        for (i, operation) in operations.iter().enumerate() {
            if !waits(i) || first_response.is_some_and(|response| response < operation.from) {
                continue;
            }
            match operation.op {
                RegisterOp::Write(written) => open.push((done | 1 << i, written)),
                RegisterOp::Read(read) if read == value => open.push((done | 1 << i, value)),
                RegisterOp::Read(_) => {}
            }
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(value: i64, from: u64, to: u64) -> Operation {
        Operation {
            op: RegisterOp::Write(value),
            from,
            to: Some(to),
            required: true,
        }
    }

    fn read(value: i64, from: u64, to: u64) -> Operation {
        Operation {
            op: RegisterOp::Read(value),
            ..write(0, from, to)
        }
    }

    fn unanswered(value: i64, from: u64) -> Operation {
        Operation {
            to: None,
            required: false,
            ..write(value, from, 0)
        }
    }

    #[test]
    fn accepts_only_linearizable_histories() {
        let check = |operations: &[Operation], expected: bool| {
            assert_eq!(is_linearizable(0, operations), expected, "{operations:?}");
        };
        check(&[], true);
        check(&[read(0, 1, 2)], true);
        check(&[read(1, 1, 2)], false);
        check(&[write(1, 1, 2), read(1, 3, 4)], true);
        // A stale read: the write completed before the read was called.
        check(&[write(1, 1, 2), read(0, 3, 4)], false);
        // Overlapping operations may take effect in either order, but all reads must agree on that order.
        check(&[write(1, 1, 4), read(0, 2, 3)], true);
        check(&[write(1, 1, 9), read(1, 2, 3), read(0, 4, 5)], false);
        check(&[write(1, 1, 2), write(2, 3, 4), read(1, 5, 6)], false);
        // Concurrent writes must be observed in a single order.
        check(
            &[
                write(1, 1, 9),
                write(2, 1, 9),
                read(1, 10, 11),
                read(2, 12, 13),
            ],
            false,
        );
        check(
            &[write(1, 1, 9), write(2, 1, 9), read(1, 2, 3), read(2, 4, 5)],
            true,
        );
        // An unacknowledged write may take effect late or never, but only once.
        check(&[unanswered(1, 1), read(0, 5, 6), read(1, 7, 8)], true);
        check(&[unanswered(1, 1), read(0, 5, 6)], true);
        check(&[unanswered(1, 1), read(1, 5, 6), read(0, 7, 8)], false);
    }
}
