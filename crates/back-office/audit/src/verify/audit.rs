//! The state that a verification accumulates as it reads the journals, the store states and head office.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use itertools::Itertools;
use ledger::{EntryError, LaneId, Seq, StoreId};

use super::authorship::Authorship;
use super::chain::ChainFault;
use super::findings::{AuditCheck, Findings};
use super::seen::SeenEntries;

/// The advice for a journal that differs from what its lane wrote.
pub const JOURNAL_REMEDY: &str = "Stop this lane, keep its data directory, and rejoin it as a new lane with `lanemesh \
     join`.";
/// The advice for a lane whose copy of the store state is inconsistent with the log.
pub const STATE_REMEDY: &str = "Stop this lane, move its store.db elsewhere and start it again to rebuild the state. If \
 the problem recurs, keep the data directory and report it.";
/// The advice for a head office database that is inconsistent with the journals.
pub const HEAD_OFFICE_REMEDY: &str = "Stop head office, rename its hq.db and start it again. The stores will resend everything, \
     unless they use history_days: then restore head office from its backup instead.";

/// The advice for entries that only a lane which has left the store holds.
pub const REJOIN_REMEDY: &str =
    "That lane has left the store. Join its machine to the store again, and they will be counted.";

const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// The state of a verification.
pub struct Audit {
    pub store: StoreId,
    pub findings: Findings,
    pub seen: SeenEntries,
    pub authorship: Authorship,
    /// The lanes that have left the store.
    pub departed: BTreeSet<LaneId>,
    numbers: BTreeMap<LaneId, u32>,
    /// For each lane, the highest sequence number applied by any copy of the store state.
    applied: BTreeMap<LaneId, Seq>,
    /// For each lane, the highest sequence number that each database held. These are recorded before the
    /// lane's own journal is read.
    held: BTreeMap<LaneId, Vec<(String, Seq)>>,
    /// The location and last entry of each lane's own journal.
    own: BTreeMap<LaneId, (String, Seq)>,
    show_progress: fn(&str),
    progress_shown_at: Instant,
}

impl Audit {
    pub fn new(store: StoreId, findings: Findings, show_progress: fn(&str)) -> Audit {
        Audit {
            store,
            findings,
            seen: SeenEntries::default(),
            authorship: Authorship::default(),
            departed: BTreeSet::new(),
            numbers: BTreeMap::new(),
            applied: BTreeMap::new(),
            held: BTreeMap::new(),
            own: BTreeMap::new(),
            show_progress,
            progress_shown_at: Instant::now(),
        }
    }

    /// Reports that the check of a lane's entries in `location` has reached `seq` of about `last`.
    pub fn report_progress(&mut self, location: &str, lane: LaneId, seq: Seq, last: Seq) {
        if self.progress_shown_at.elapsed() >= PROGRESS_INTERVAL {
            self.progress_shown_at = Instant::now();
            let name = self.lane_name(lane);
            let last = last.max(seq);
            (self.show_progress)(&format!(
                "Checking {location}: {name}, entry {seq} of {last}"
            ));
        }
    }

    pub fn set_lane_number(&mut self, lane: LaneId, number: u32) {
        self.numbers.insert(lane, number);
    }

    /// Returns the lanes that share their number with another lane.
    pub fn duplicate_lanes(&self) -> BTreeSet<LaneId> {
        let mut numbers = self.numbers.clone();
        numbers.retain(|_, number| *number > 0 && self.lanes_numbered(*number).count() > 1);
        numbers.into_keys().collect()
    }

    /// Returns the lanes with this number. There are several only if epochs have diverged.
    pub fn lanes_numbered(&self, number: u32) -> impl Iterator<Item = LaneId> {
        let numbers = self.numbers.iter();
        numbers.filter_map(move |(lane, known)| (*known == number).then_some(*lane))
    }

    /// Returns a lane's name for use in messages.
    pub fn lane_name(&self, lane: LaneId) -> String {
        match self.numbers.get(&lane) {
            Some(number) if *number > 0 => format!("lane {number} ({})", lane.short()),
            _ => format!("lane {}", lane.short()),
        }
    }

    /// Records that the store state at `location` has applied a lane's entries up to `last`.
    pub fn record_applied(&mut self, location: &str, lane: LaneId, last: Seq) {
        let applied = self.applied.entry(lane).or_default();
        *applied = last.max(*applied);
        self.record_held(location, lane, last);
    }

    pub fn last_applied_seq(&self, lane: LaneId) -> Seq {
        self.applied.get(&lane).copied().unwrap_or(0)
    }

    /// Records that the database at `location` holds a lane's entries up to `last`. The lane's own journal,
    /// which is read later, must hold them too.
    pub fn record_held(&mut self, location: &str, lane: LaneId, last: Seq) {
        let held = self.held.entry(lane).or_default();
        held.push((location.to_owned(), last));
    }

    /// Records that a lane's own journal ends at `last`.
    pub fn record_own_journal(&mut self, location: &str, lane: LaneId, last: Seq) {
        self.authorship.checked_lanes.insert(lane);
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
            ChainFault::Invalid(
                EntryError::Unreadable { seq, reason, .. }
                | EntryError::Invalid { seq, reason, .. },
            ) => format!(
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
            .report_problem(check, location, format!("{message} {remedy}"));
    }

    /// Checks that each lane's own journal is complete. If another database holds one of the lane's entries,
    /// the journal must hold it too.
    pub fn check_own_journals(&mut self) {
        for (lane, (location, last)) in &self.own {
            self.findings
                .record_checked(AuditCheck::JournalsComplete, 1);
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
                    .report_problem(AuditCheck::JournalsComplete, location, message);
            }
        }
    }

    /// Adds a note for each lane that has more entries at head office than in the data directories being
    /// verified. This can happen only if the lane's own data directory is not among them.
    ///
    /// Must be called before head office's entries are read.
    pub fn note_missing_lane_dirs(&mut self) {
        for (lane, held) in &self.held {
            let most = held.iter().map(|(_, last)| *last).max().unwrap_or(0);
            if most > self.seen.last_seq(*lane) && !self.own.contains_key(lane) {
                self.findings.add_note(format!(
                    "{}: head office holds entries up to {most}, but these data directories \
                     only up to {}. Add the lane's own data directory to compare the rest.",
                    self.lane_name(*lane),
                    self.seen.last_seq(*lane),
                ));
            }
        }
    }

    /// Reports the entries whose copies differ between databases.
    pub fn check_replicas_match(&mut self) {
        self.findings
            .record_checked(AuditCheck::ReplicasMatch, self.seen.compared);
        for ((lane, seq), versions) in &self.seen.differences {
            let mut versions = versions.iter().map(|(hash, places)| {
                format!("{} ({})", places.join(", "), &hash.to_string()[..12])
            });
            let message = format!(
                "Entry {seq} of {} differs between replicas. The replica with a broken hash \
                 chain has the altered entry. If no chain is broken, the lane wrote two \
                 entries with the same number: call support before selling on it again.",
                self.lane_name(*lane),
            );
            let places = versions.join(" and ");
            self.findings
                .report_problem(AuditCheck::ReplicasMatch, &places, message);
        }
    }

    /// Adds a note for the entries that are in a journal but not yet in any copy of the store state.
    pub fn note_unreplicated(&mut self) {
        for lane in self.seen.lanes() {
            let (entries, sales) = self.seen.count_after(lane, self.last_applied_seq(lane));
            if entries > 0 {
                let note = format!(
                    "{}: not replicated yet: {entries} entries, {sales} sales. They are in \
                     its journal.",
                    self.lane_name(lane)
                );
                self.findings.add_note(note);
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
