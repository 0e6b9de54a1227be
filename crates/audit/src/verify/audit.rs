//! The state that a verification accumulates as it reads each source of entries.

use std::collections::BTreeMap;

use ledger::{EntryError, LaneId, Seq, StoreId};

use super::chain::ChainFault;
use super::findings::{AuditCheck, Findings};
use super::seen::SeenEntries;

/// The advice for a journal that differs from what its lane wrote.
pub const JOURNAL_REMEDY: &str = "Stop this lane, keep its data directory, and rejoin it as a new lane with `lanemesh \
     join --again`.";
/// The advice for a state that is inconsistent with the log.
pub const STATE_REMEDY: &str = "Stop this lane, move its store.db elsewhere and start it again to rebuild the state. If \
 the problem recurs, keep the data directory and report it.";
/// The advice for a head office database that is inconsistent with the journals.
pub const HEAD_OFFICE_REMEDY: &str =
    "Stop head office, rename its hq.db and start it again. The stores will resend everything.";

/// The state of a verification.
pub struct Audit {
    pub store: StoreId,
    pub findings: Findings,
    pub seen: SeenEntries,
    numbers: BTreeMap<LaneId, u32>,
    /// For each lane, the last entry that any state has applied.
    applied: BTreeMap<LaneId, Seq>,
    /// For each lane, the last entry that each source held before the lane's own journal was read.
    held: BTreeMap<LaneId, Vec<(String, Seq)>>,
    /// The location and last entry of each lane's own journal.
    own: BTreeMap<LaneId, (String, Seq)>,
}

impl Audit {
    pub fn new(store: StoreId, findings: Findings) -> Audit {
        Audit {
            store,
            findings,
            seen: SeenEntries::default(),
            numbers: BTreeMap::new(),
            applied: BTreeMap::new(),
            held: BTreeMap::new(),
            own: BTreeMap::new(),
        }
    }

    pub fn set_lane_number(&mut self, lane: LaneId, number: u32) {
        self.numbers.insert(lane, number);
    }

    /// Returns a lane's name for use in messages.
    pub fn lane_name(&self, lane: LaneId) -> String {
        match self.numbers.get(&lane) {
            Some(number) if *number > 0 => format!("lane {number} ({})", lane.short()),
            _ => format!("lane {}", lane.short()),
        }
    }

    /// Records that a state has applied a lane's entries up to `last`.
    pub fn record_applied(&mut self, location: &str, lane: LaneId, last: Seq) {
        let applied = self.applied.entry(lane).or_default();
        *applied = last.max(*applied);
        self.record_held(location, lane, last);
    }

    pub fn applied(&self, lane: LaneId) -> Seq {
        self.applied.get(&lane).copied().unwrap_or(0)
    }

    /// Records that a source holds a lane's entries up to `last`. The lane's own journal, which is read
    /// later, must hold them too.
    pub fn record_held(&mut self, location: &str, lane: LaneId, last: Seq) {
        let held = self.held.entry(lane).or_default();
        held.push((location.to_owned(), last));
    }

    /// Records that a lane's own journal ends at `last`.
    pub fn record_own_journal(&mut self, location: &str, lane: LaneId, last: Seq) {
        self.own.insert(lane, (location.to_owned(), last));
    }

    pub fn report_chain_fault(
        &mut self,
        check: AuditCheck,
        location: &str,
        lane: LaneId,
        broken: &ChainFault,
    ) {
        let remedy = match check {
            AuditCheck::HeadOffice => HEAD_OFFICE_REMEDY,
            AuditCheck::AppliedEntries => STATE_REMEDY,
            _ => JOURNAL_REMEDY,
        };
        let lane = self.lane_name(lane);
        let message = match broken {
            ChainFault::Missing { from, to } => {
                let verb = if from == to { "is" } else { "are" };
                format!(
                    "{} of {lane} {verb} missing.",
                    format_entry_range(*from, *to)
                )
            }
            ChainFault::Repeated { seq } => format!("Entry {seq} of {lane} is duplicated."),
            ChainFault::Invalid(EntryError::Unreadable { seq, reason, .. }) => format!(
                "Entry {seq} of {lane} cannot be read ({reason}): it was changed after it was \
                 written."
            ),
            ChainFault::Invalid(EntryError::BrokenChain { seq, reason, .. }) => format!(
                "Entry {seq} of {lane} does not link to the previous entry ({reason}): one \
                 of the two was changed after it was written."
            ),
            ChainFault::Invalid(error @ EntryError::UnsupportedVersion { .. }) => {
                format!("{error}: verify with the newest release that the store runs.")
            }
        };
        self.findings
            .problem(check, location, format!("{message} {remedy}"));
    }

    /// Checks that each lane's own journal contains every entry that any other source holds for that lane.
    pub fn check_own_journals(&mut self) {
        for (lane, (location, last)) in &self.own {
            self.findings.checked(AuditCheck::JournalsComplete, 1);
            let held = self.held.get(lane).into_iter().flatten();
            let Some((holder, most)) = held.max_by_key(|(_, most)| *most) else {
                continue;
            };
            if most > last {
                let message = format!(
                    "The journal of {} ends with entry {last}, but {holder} holds its \
                     entries up to {most}: the lane's own disk has lost its latest writes. \
                     The store still has them. {JOURNAL_REMEDY}",
                    self.lane_name(*lane)
                );
                self.findings
                    .problem(AuditCheck::JournalsComplete, location, message);
            }
        }
    }

    /// Adds a note for each lane of which head office holds more entries than the journals and states that
    /// were read. This can only happen if the lane's own data directory was not given. Must be called before
    /// head office is read in full.
    pub fn note_missing_lane_dirs(&mut self) {
        for (lane, held) in &self.held {
            let most = held.iter().map(|(_, last)| *last).max().unwrap_or(0);
            if most > self.seen.last(*lane) && !self.own.contains_key(lane) {
                self.findings.note(format!(
                    "{}: head office holds entries up to {most}, but these data directories \
                     only up to {}. Add the lane's own data directory to compare the rest.",
                    self.lane_name(*lane),
                    self.seen.last(*lane),
                ));
            }
        }
    }

    /// Reports the entries that differ between sources.
    pub fn check_replicas_match(&mut self) {
        self.findings
            .checked(AuditCheck::ReplicasMatch, self.seen.compared());
        for difference in self.seen.differences() {
            let versions = difference.versions.iter().map(|(hash, places)| {
                format!("{} ({})", places.join(", "), &hash.to_string()[..12])
            });
            let message = format!(
                "Entry {} of {} differs between replicas. The replica with a broken hash \
                 chain has the altered entry. If no chain is broken, the lane wrote two \
                 entries with the same number: call support before selling on it again.",
                difference.seq,
                self.lane_name(difference.lane),
            );
            let places = versions.collect::<Vec<_>>().join(" and ");
            self.findings
                .problem(AuditCheck::ReplicasMatch, &places, message);
        }
    }

    /// Adds a note for the entries that no state has applied yet.
    pub fn note_unreplicated(&mut self) {
        let lanes: Vec<LaneId> = self.seen.lanes().collect();
        for lane in lanes {
            let (entries, sales) = self.seen.count_after(lane, self.applied(lane));
            if entries > 0 {
                let note = format!(
                    "{}: not replicated yet: {entries} entries, {sales} sales. They are in \
                     its journal.",
                    self.lane_name(lane)
                );
                self.findings.note(note);
            }
        }
    }
}

/// Formats a range of entries for the start of a sentence.
pub fn format_entry_range(from: Seq, to: Seq) -> String {
    if from == to {
        format!("Entry {from}")
    } else {
        format!("Entries {from} to {to}")
    }
}
