//! Checks that applying the same log produced the same state on every lane. This works even if some lanes are
//! further ahead than others.

use std::collections::BTreeMap;

use itertools::Itertools;
use ledger::{StateHash, TableError, Tables};

use super::applied::StateSummary;
use super::audit::{Audit, STATE_REMEDY};
use super::findings::AuditCheck;
use super::rows::differing_tables;

/// A group of lane states that agree with each other, identified by index. The first state represents the
/// group in comparisons.
type Group = Vec<usize>;

/// Compares the states with each other.
pub fn check_agreement(audit: &mut Audit, states: &[(StateSummary, &dyn Tables)]) {
    let mut groups: Vec<Group> = Vec::new();
    let newest = states.iter().map(|(state, _)| state.epoch).max();
    for (i, (state, _)) in states.iter().enumerate() {
        if state.hashes.is_empty() {
            continue;
        }
        if Some(state.epoch) != newest {
            audit.findings.add_note(format!(
                "{} was switched off before the store began its current epoch, so it was not \
                 compared with other states. It catches up when it is switched on.",
                state.location
            ));
            continue;
        }
        let agreeing = groups.iter_mut().find(|group| {
            latest_common_hash(state, &states[group[0]].0).is_some_and(|(_, is_same)| is_same)
        });
        match agreeing {
            Some(group) => group.push(i),
            None => groups.push(vec![i]),
        }
    }
    let lanes = groups.iter().map(Vec::len).sum::<usize>();
    audit
        .findings
        .record_checked(AuditCheck::Agreement, lanes as u64);
    // Assume that the largest group is correct.
    groups.sort_by_key(|group| std::cmp::Reverse(group.len()));
    let Some((majority, others)) = groups.split_first() else {
        return;
    };
    for other in others {
        report_disagreement(audit, states, majority, other);
    }
}

/// Finds the latest log index for which both states have a hash. Returns that index and whether the hashes match.
fn latest_common_hash(left: &StateSummary, right: &StateSummary) -> Option<(u64, bool)> {
    let mut newest_first = left.hashes.iter().rev();
    newest_first.find_map(|(index, hash)| Some((*index, hash == right.hashes.get(index)?)))
}

fn report_disagreement(
    audit: &mut Audit,
    states: &[(StateSummary, &dyn Tables)],
    majority: &Group,
    other: &Group,
) {
    let names = |group: &Group| group.iter().map(|i| &states[*i].0.location).join(", ");
    let (left, left_tables) = &states[majority[0]];
    let (right, right_tables) = &states[other[0]];
    let Some((index, _)) = latest_common_hash(left, right) else {
        audit.findings.add_note(format!(
            "{} and {} are too far apart in the log to be compared.",
            names(other),
            names(majority)
        ));
        return;
    };
    let is_newest = |hashes: &BTreeMap<u64, StateHash>| hashes.keys().next_back() == Some(&index);
    let detail = if is_newest(&left.hashes) && is_newest(&right.hashes) {
        match differing_tables(*left_tables, *right_tables) {
            Ok(tables) => format!(" Rows that differ: {}.", tables.join(", ")),
            Err(TableError { reason, .. }) => {
                format!(" The differences could not be read ({reason}).")
            }
        }
    } else {
        String::new()
    };
    let message = format!(
        "At log index {index} the state differs from {}.{detail} One of them is wrong. \
         {STATE_REMEDY}",
        names(majority)
    );
    audit
        .findings
        .report_problem(AuditCheck::Agreement, &names(other), message);
}
