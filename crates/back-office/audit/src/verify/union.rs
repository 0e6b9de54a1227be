//! Checks that head office holds exactly the union of the lanes' journals, with no missing, duplicate or
//! extra entries. Also checks that head office's totals match those entries.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::Result;
use hq::StoredEntry;
use ledger::{LaneId, LaneKeys, Seq};

use super::audit::{Audit, HEAD_OFFICE_REMEDY, REJOIN_REMEDY, format_entry_range};
use super::chain::{Chain, ChainFault};
use super::findings::AuditCheck;
use super::head_office::{HqReader, HqSnapshot};
use super::tally::{EntryTally, TallyEffect, mismatched_totals};

/// How long to wait for a running store to upload another entry to head office.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum total wait.
const WAIT_MAX: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Records how many entries head office holds. This runs before the journals are read, so the journals must
/// hold at least as many.
pub fn record_heads(audit: &mut Audit, hq: &HqReader) -> Result<()> {
    hq.check_file()?;
    for (lane, summary) in hq.read_snapshot(audit.store)?.lanes {
        audit.record_held(&hq.name, lane, summary.entries);
    }
    Ok(())
}

/// Compares head office with all entries read from the journals. If the store `is_running`, waits for its uploads.
pub fn check_head_office(audit: &mut Audit, hq: &HqReader, is_running: bool) -> Result<()> {
    let mut hq_check = HeadOfficeCheck {
        keys: audit.lane_keys(),
        tally: EntryTally::new(audit.duplicate_lanes()),
        audit,
        hq,
        chains: BTreeMap::new(),
        read: 0,
    };
    let snapshot = hq_check.read_until_complete(is_running)?;
    hq_check.finish(&snapshot);
    Ok(())
}

struct HeadOfficeCheck<'a> {
    keys: LaneKeys,
    audit: &'a mut Audit,
    hq: &'a HqReader,
    chains: BTreeMap<LaneId, Chain>,
    tally: EntryTally,
    read: u64,
}

impl HeadOfficeCheck<'_> {
    fn report_problem(&mut self, check: AuditCheck, message: String) {
        self.audit
            .findings
            .report_problem(check, &self.hq.name, message);
    }

    /// Keeps reading until no entries are missing, or until the wait for a running store times out.
    fn read_until_complete(&mut self, is_running: bool) -> Result<HqSnapshot> {
        let began = Instant::now();
        let mut last_progress = Instant::now();
        loop {
            let read_before = self.read;
            let snapshot = self.hq.read_snapshot(self.audit.store)?;
            for (lane, summary) in &snapshot.lanes {
                self.read_lane(*lane, summary.entries)?;
            }
            if self.read > read_before {
                last_progress = Instant::now();
            }
            let waited = last_progress.elapsed() >= IDLE_TIMEOUT || began.elapsed() >= WAIT_MAX;
            if !is_running || waited || self.missing(&snapshot).is_empty() {
                return Ok(snapshot);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Reads a lane's remaining entries from head office. `last` is the last entry that head office claims to
    /// hold.
    fn read_lane(&mut self, lane: LaneId, last: Seq) -> Result<()> {
        let store = self.audit.store;
        loop {
            let chain = self.chains.entry(lane).or_default();
            let next = chain.head.next_seq;
            if next > last {
                return Ok(());
            }
            self.audit.report_progress(&self.hq.name, lane, next, last);
            let mut held = self.hq.read_entries(store, lane, next)?.entries;
            held.retain(|entry| entry.seq <= last);
            if held.is_empty() {
                // Report the gap once and do not look for these entries again.
                if let Some(broken) = chain.skip_missing(last) {
                    self.report_chain_fault(lane, &broken);
                }
                return Ok(());
            }
            held.iter().for_each(|held| self.check_entry(lane, held));
        }
    }

    fn report_chain_fault(&mut self, lane: LaneId, broken: &ChainFault) {
        self.audit
            .report_chain_fault(AuditCheck::HeadOffice, &self.hq.name, lane, broken);
    }

    fn check_entry(&mut self, lane: LaneId, held: &StoredEntry) {
        let entry = held.to_entry(lane);
        self.read += 1;
        let chain = self.chains.entry(lane).or_default();
        for broken in chain.verify_next(self.audit.store, &entry) {
            self.report_chain_fault(lane, &broken);
        }
        self.audit.check_certificate(&self.hq.name, &entry);
        let counted = self.tally.add_entry(&entry, &self.keys);
        let is_sale = counted != TallyEffect::NoSale;
        if let TallyEffect::Duplicate(id) = counted {
            let message = format!("Receipt {id} is duplicated. {HEAD_OFFICE_REMEDY}");
            self.report_problem(AuditCheck::Receipts, message);
        }
        self.audit.seen.record(&self.hq.name, &entry, is_sale);
    }

    /// Returns the lanes for which head office is missing entries. Each lane is paired with the last entry
    /// that head office does hold.
    fn missing(&self, snapshot: &HqSnapshot) -> Vec<(LaneId, Seq)> {
        let known = &self.audit.seen;
        let held = |lane: &LaneId| {
            snapshot
                .lanes
                .get(lane)
                .map_or(0, |summary| summary.entries)
        };
        known
            .lanes()
            .map(|lane| (lane, held(&lane)))
            .filter(|(lane, held)| known.last_seq(*lane) > *held)
            .collect()
    }

    fn finish(mut self, snapshot: &HqSnapshot) {
        self.audit
            .findings
            .record_checked(AuditCheck::HeadOffice, self.read);
        for (lane, held) in self.missing(snapshot) {
            let (entries, sales) = self.audit.seen.count_after(lane, held);
            let is_applied = self.audit.last_applied_seq(lane) >= self.audit.seen.last_seq(lane);
            let remedy = if self.audit.departed.contains(&lane) && !is_applied {
                REJOIN_REMEDY
            } else {
                "Start the store's lanes while head office is reachable, and they will upload what is missing."
            };
            let message = format!(
                "{} of {} have not reached head office: {entries} entries, {sales} sales. {remedy}",
                format_entry_range(held + 1, self.audit.seen.last_seq(lane)),
                self.audit.lane_name(lane),
            );
            self.report_problem(AuditCheck::HeadOffice, message);
        }
        for (lane, chain) in &self.chains {
            self.audit.check_copy(&self.hq.name, None, *lane, chain);
        }
        self.check_heads(snapshot);
        self.check_totals(snapshot);
        self.check_quarantined(snapshot);
        self.note_forks(snapshot);
    }

    /// Checks that each chain ends at the head that head office reports.
    fn check_heads(&mut self, snapshot: &HqSnapshot) {
        for (lane, summary) in &snapshot.lanes {
            self.audit.set_lane_number(*lane, summary.number);
            if let Some(chain) = self.chains.get(lane)
                && !chain.is_broken
                && summary.entries > 0
                && (chain.last_seq(), chain.head.hash) != (summary.entries, summary.hash)
            {
                let message = format!(
                    "The entries of {} do not end with the one that head office last \
                     received. {HEAD_OFFICE_REMEDY}",
                    self.audit.lane_name(*lane)
                );
                self.report_problem(AuditCheck::HeadOffice, message);
            }
        }
    }

    fn check_totals(&mut self, snapshot: &HqSnapshot) {
        self.audit
            .findings
            .record_checked(AuditCheck::HeadOfficeTotals, snapshot.totals.len() as u64);
        for mismatch in
            mismatched_totals(self.audit, &snapshot.totals, &self.tally.totals.figures())
        {
            let message = format!("{mismatch} {HEAD_OFFICE_REMEDY}");
            self.report_problem(AuditCheck::HeadOfficeTotals, message);
        }
    }

    /// Notes the forks that head office keeps. If it counts the wrong branch, the comparison with the
    /// journals reports that as a problem.
    fn note_forks(&mut self, snapshot: &HqSnapshot) {
        for (lane, summary) in &snapshot.lanes {
            for fork in &summary.forks {
                let note = format!(
                    "{}: The journal of {} forked at entry {}. The other branch is kept as \
                     evidence, and its sales count once a lane has salvaged them: {} entries, {} sales.",
                    self.hq.name,
                    self.audit.lane_name(*lane),
                    fork.from,
                    fork.entries,
                    fork.sales
                );
                self.audit.findings.add_note(note);
            }
        }
    }

    fn check_quarantined(&mut self, snapshot: &HqSnapshot) {
        for quarantined in &snapshot.quarantined {
            let description = format!(
                "Entry {} of {} was quarantined: {}.",
                quarantined.seq,
                self.audit.lane_name(quarantined.lane),
                quarantined.reason
            );
            if quarantined.stored {
                self.audit
                    .findings
                    .add_note(format!("{}: {description}", self.hq.name))
            } else {
                let message = format!(
                    "{description} It is kept at head office and is not included in any total."
                );
                self.report_problem(AuditCheck::HeadOffice, message);
            }
        }
    }
}
