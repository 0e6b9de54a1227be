//! Checks who wrote each journal and who holds it: the lanes' signatures, the heads printed on Z reports, and
//! the copies that would reveal a rewritten history.

use std::collections::{BTreeMap, BTreeSet};

use ledger::{
    CLUSTER_VERSION, Ed25519Verifier, Entry, JournalMark, LaneId, LaneKeys, LaneRecord, Seq,
};

use super::audit::{Audit, format_entry_range};
use super::chain::Chain;
use super::findings::AuditCheck;

/// The evidence about each journal's origin and copies.
#[derive(Default)]
pub struct Authorship {
    records: BTreeMap<LaneId, LaneRecord>,
    /// For each lane, the last entry that is signed in some copy.
    confirmed: BTreeMap<LaneId, Seq>,
    /// The last entry of each journal that each other lane holds. `None` stands for head office.
    copies: BTreeMap<LaneId, BTreeMap<Option<LaneId>, Seq>>,
    /// The lanes whose data directories were given.
    pub checked_lanes: BTreeSet<LaneId>,
    /// Whether the store has a head office that was not checked.
    pub has_unchecked_hq: bool,
}

impl Authorship {
    pub fn learn_lane(&mut self, record: &LaneRecord) {
        let known = self.records.entry(record.lane);
        known.or_insert_with(|| record.clone());
    }

    /// Describes the other places that hold a journal.
    fn describe_copies(&self, lane: LaneId, name: impl Fn(LaneId) -> String) -> String {
        let copies = self.copies.get(&lane).into_iter().flatten();
        let mut copies = Vec::from_iter(copies.map(|(holder, last)| {
            let holder = holder.map_or("head office".to_owned(), &name);
            format!("{holder} up to {last}")
        }));
        copies.sort_by_key(|copy| copy.starts_with("head office"));
        let is_unchecked = |other: &LaneRecord| {
            other.lane != lane && other.is_member() && !self.checked_lanes.contains(&other.lane)
        };
        if !copies.is_empty() {
            format!("Also held by {}.", copies.join(", "))
        } else if self.has_unchecked_hq || self.records.values().any(is_unchecked) {
            "No other copy was checked: add the other lanes' data directories and --hq.".to_owned()
        } else {
            "Nobody else holds a copy. Only the head on a printed Z report can show that it was not \
             rewritten: check one with --head."
                .to_owned()
        }
    }
}

impl Audit {
    pub fn lane_keys(&self) -> LaneKeys {
        let records = Vec::from_iter(self.authorship.records.values().cloned());
        LaneKeys::of_lanes(self.store, &records)
    }

    /// Checks the certificate in a journal's first entry, and learns the key of a lane that no state lists yet.
    pub fn check_certificate(&mut self, location: &str, entry: &Entry) {
        let Some(certificate) = entry.certificate() else {
            return;
        };
        let admission = &certificate.admission;
        let mut keys = self.lane_keys();

        if keys.learn(&certificate, &Ed25519Verifier) {
            self.authorship
                .learn_lane(&admission.record(CLUSTER_VERSION));
        } else if certificate
            .admissions()
            .any(|it| keys.peers.contains_key(&it.sponsor))
        {
            let name = self.lane_name(entry.lane);
            let message =
                format!("The admission of {name} is forged. Keep the data directory as evidence.");
            self.findings
                .report_problem(AuditCheck::SignedJournals, location, message);
        }
    }

    /// Checks the signature on a copy of a journal, and records that `holder` has that copy. `holder` is
    /// `None` for head office.
    ///
    /// Only the last signature is checked, because it covers all earlier entries of an unbroken chain.
    pub fn check_copy(
        &mut self,
        location: &str,
        holder: Option<LaneId>,
        lane: LaneId,
        chain: &Chain,
    ) {
        let known = &mut self.authorship;
        if holder != Some(lane) && chain.last_seq() > 0 {
            let last = known.copies.entry(lane).or_default().entry(holder);
            let last = last.or_default();
            *last = chain.last_seq().max(*last);
        }
        let (Some(record), Some(entry)) = (known.records.get(&lane), &chain.last_signed) else {
            return;
        };
        if entry.is_signed_by(self.store, &record.peer, &Ed25519Verifier) {
            let confirmed = known.confirmed.entry(lane).or_default();
            *confirmed = entry.seq.max(*confirmed);
            self.findings
                .record_checked(AuditCheck::SignedJournals, entry.seq);
        } else if !chain.is_broken {
            let message = format!(
                "The signature on entry {} of {} is not that lane's: this copy of its journal was \
                 changed or forged. Keep the data directory as evidence.",
                entry.seq,
                self.lane_name(lane),
            );
            self.findings
                .report_problem(AuditCheck::SignedJournals, location, message);
        }
    }

    /// Reports the entries that no signature covers, and lists the holders of each journal.
    pub fn check_authorship(&mut self) {
        for lane in self.seen.lanes() {
            let name = self.lane_name(lane);
            let last = self.seen.last_seq(lane);
            let known = &self.authorship;
            let confirmed = known.confirmed.get(&lane).copied().unwrap_or(0);
            // A lane's own journal needs no signature, and any entry beyond its end has been reported already.
            if confirmed < last
                && known.records.contains_key(&lane)
                && !known.checked_lanes.contains(&lane)
            {
                let message = format!(
                    "{} of {name}: no copy has that lane's signature. Verify again with that lane's \
                     data directory. Anything that is not in its own journal was forged.",
                    format_entry_range(confirmed + 1, last),
                );
                self.findings
                    .report_problem(AuditCheck::SignedJournals, "", message);
            }
            let copies = known.describe_copies(lane, |holder| self.lane_name(holder));
            self.findings
                .add_journal(format!("{name}: {last} entries. {copies}"));
        }
    }

    /// Checks that a head from a Z report is still in its lane's journal.
    pub fn check_printed_head(&mut self, mark: &JournalMark) {
        self.findings.record_checked(AuditCheck::PrintedHeads, 1);
        let number = mark.lane_number;
        let seq = mark.seq;
        let lanes = self.lanes_numbered(number);
        let hashes = Vec::from_iter(lanes.filter_map(|lane| self.seen.hash(lane, seq)));
        if hashes.iter().any(|hash| mark.matches(*hash)) {
            return;
        }
        let finding = if hashes.is_empty() {
            format!(
                "There is no entry {seq} of lane {number}. Check what you entered, and that the \
                 report is from this store. If so, the end of the journal was removed"
            )
        } else {
            format!(
                "Entry {seq} of lane {number} does not match. Check what you entered. If it is \
                 correct, the journal was rewritten"
            )
        };
        let message = format!("{finding} after the report was printed.");
        let location = format!("--head {mark}");
        self.findings
            .report_problem(AuditCheck::PrintedHeads, &location, message);
    }
}
