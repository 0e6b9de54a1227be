//! Looks for damage in a store that is still running, for the [search for a failure's cause](crate::cause).
//!
//! These invariants hold at every instant, so the store need not settle first. The monitor cannot poll them,
//! because reading every disk is slow and changes the run. A run must be abandoned after an inspection.

use std::collections::BTreeSet;

use ledger::{Entry, StoreView, compute_hash, stored_hash};
use model::Register;

use super::final_state::{read_hq_journal, read_journal};
use super::{Check, logs};
use crate::store::{LaneSlot, SimProcess, Store};

/// A broken invariant. Two inspections that see the same damage return equal values.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct InspectedDamage {
    /// The name of a lane, or `hq`.
    pub source: String,
    pub message: String,
    /// The check whose failure this damage explains. Missing entries can make any check fail.
    pub explains: Option<Check>,
}

const DAMAGED_REPLICA: &str = "it has a damaged replica of the journal of";

impl InspectedDamage {
    /// Returns whether the damage is in a replica of another lane's journal.
    pub fn is_replica(&self) -> bool {
        self.message.starts_with(DAMAGED_REPLICA)
    }
}

type Findings = Vec<(Option<Check>, String)>;

/// Returns the damage at head office and on the running lanes, except those whose disks are faulty on purpose.
pub fn inspect(store: &Store) -> BTreeSet<InspectedDamage> {
    let mut found = BTreeSet::new();
    let mut add = |source: &str, findings: Findings| {
        for (explains, message) in findings {
            found.insert(InspectedDamage {
                source: source.to_owned(),
                message,
                explains,
            });
        }
    };
    for (slot, process) in store.running_lanes() {
        if !slot.may_be_stopped() {
            add(&slot.name, inspect_journals(&process));
            add(&slot.name, inspect_state(&slot, &process));
        }
    }
    add("hq", inspect_head_office(store));
    // A log that cannot be read cannot be compared.
    drop(logs::check_log_matching(store));
    for violation in store.timeline.violations() {
        let message = match violation.check {
            Check::StateHash => "its state differs from another lane's",
            Check::LogMatching => "its Raft log differs from another lane's",
            _ => continue,
        };
        add(
            &violation.source,
            vec![(Some(violation.check), message.to_owned())],
        );
    }
    found
}

fn inspect_journals(process: &SimProcess) -> Findings {
    let view = process.view();
    let mut findings = Findings::new();
    for owner in process.lane.store.journal().heads().into_keys() {
        match read_journal(&process.lane, owner) {
            Ok(entries) if owner == view.lane => {
                let mut register = Register::default();
                let shown = entries
                    .iter()
                    .filter(|it| it.seq <= view.status.journal_seq);
                for event in shown.filter_map(Entry::event) {
                    sale::evolve(&mut register, &event);
                }
                if register.redacted() != view.register {
                    let message = "its register does not match its journal".to_owned();
                    findings.push((Some(Check::RegisterReplay), message));
                }
            }
            Err(error)
                if matches!(
                    error.downcast_ref(),
                    Some(storage::StorageError::Damaged { .. })
                ) =>
            {
                let message = if owner == view.lane {
                    "its own journal is damaged".to_owned()
                } else {
                    format!("{DAMAGED_REPLICA} {owner:?}")
                };
                findings.push((None, message));
            }
            // A lane may still be fetching a sealed segment.
            _ => {}
        }
    }
    findings
}

fn inspect_state(slot: &LaneSlot, process: &SimProcess) -> Findings {
    let findings = process.lane.store.read_committed(|tables| {
        let mut findings = Findings::new();
        if stored_hash(tables)? != compute_hash(tables)? {
            let message = "its state hash does not match its rows".to_owned();
            findings.push((Some(Check::HashMatchesRows), message));
        }
        if !StoreView::new(tables).check_invariants()?.is_empty() {
            findings.push((Some(Check::Money), "its books do not balance".to_owned()));
        }
        Ok(findings)
    });
    let mut findings = findings.unwrap_or_default();
    let term = process.view().status.term;
    if logs::durable_term(slot).is_ok_and(|durable| durable < term) {
        let message = format!("its vote in term {term} is not on its disk");
        findings.push((Some(Check::MonotonicTerm), message));
    }
    findings
}

fn inspect_head_office(store: &Store) -> Findings {
    let mut findings = Findings::new();
    for (lane, length) in store.office.journal_lengths(store.id).unwrap_or_default() {
        let read = store
            .office
            .try_query(async |db| read_hq_journal(db, store.id, lane).await);
        if matches!(read, Some(Ok(entries)) if (entries.len() as u64) < length) {
            findings.push((
                None,
                format!("it lacks entries of {lane:?} that it acknowledged"),
            ));
        }
    }
    findings
}
