//! Checks that the store has the planned number of voters. That number is computed here, independently of the
//! code under test.

use crate::store::Store;

/// Returns the planned number of voters for a store with this many lanes. The number is small to keep commits
/// fast, and odd because an even number adds no fault tolerance.
pub fn planned_voter_count(lanes: usize) -> usize {
    match lanes {
        0..=2 => 1,
        3..=4 => 3,
        5..=14 => 5,
        _ => 7,
    }
}

/// Describes how the voters differ from the plan, or returns `None` if they match. Assumes that all lanes are
/// running.
pub fn voter_mismatch(store: &Store) -> Option<String> {
    let Some((slot, leader)) = store.leader() else {
        return Some("there is no leader".to_owned());
    };
    let raft = leader.lane.store.raft_status();
    if raft.is_changing {
        return Some(format!("{} is in the middle of a voter change", slot.name));
    }
    let voters = raft.voters.len();
    let lanes = raft.members.len();

    // A lane that has closed its day gives up its vote, so that it can be switched off at the wall.
    let trading = leader.lane.store.view_committed(|view| {
        let mut resting = 0;
        for member in raft.members.values() {
            resting += usize::from(view.is_resting(member.lane)?);
        }
        Ok(if view.is_day_over()? {
            0
        } else {
            lanes - resting
        })
    });
    let wanted = match trading {
        Ok(trading) => planned_voter_count(trading),
        Err(error) => return Some(format!("{} cannot read its state: {error}", slot.name)),
    };
    (voters != wanted)
        .then(|| format!("{voters} of {lanes} lanes are voters, but {wanted} should be"))
}
