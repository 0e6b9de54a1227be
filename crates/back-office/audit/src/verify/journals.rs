//! Verifies every hash chain in a journal, starting from its first entry.

use std::time::Duration;

use ledger::LaneId;
use storage::{OfflineJournal, SegmentId, SegmentPresence, StorageError};

use super::audit::Audit;
use super::chain::Chain;
use super::findings::AuditCheck;
use super::lane_dirs::LaneDataDir;

/// The maximum number of entries to read at a time.
const PAGE_ENTRIES: usize = 1_000;
const PAGE_BYTES: usize = 4 * 1024 * 1024;
/// The time that a running lane gets to record that it has deleted an expired segment.
const DROP_WAIT: Duration = Duration::from_secs(2);

/// Verifies the hash chain of every lane in the journal of `dir`.
pub fn check_journal(
    audit: &mut Audit,
    location: &str,
    dir: &LaneDataDir,
) -> Result<(), StorageError> {
    let journal = &OfflineJournal::open(&dir.path)?;
    let own = dir.identity.lane;
    let absent = absent_segments(audit, location, dir, journal)?;
    let mut own_last = 0;
    for lane in journal.heads()?.into_keys() {
        let last = chain(audit, location, lane, own, journal, &absent)?;
        if lane == own {
            own_last = last;
        }
    }
    audit.record_own_journal(location, own, own_last);
    Ok(())
}

/// Checks the file of every segment, and returns the segments that cannot be read from this journal.
fn absent_segments(
    audit: &mut Audit,
    location: &str,
    dir: &LaneDataDir,
    journal: &OfflineJournal,
) -> Result<Vec<SegmentId>, StorageError> {
    let mut absent = journal.list_segments(SegmentPresence::Missing)?;
    if !absent.is_empty() {
        audit.findings.add_note(format!(
            "{location}: {} segments have not been fetched yet.",
            absent.len()
        ));
    }
    absent.extend(journal.list_segments(SegmentPresence::Dropped)?);

    let mut unreadable = Vec::new();
    for id in journal.list_segments(SegmentPresence::Held)? {
        if let Err(error) = journal.read_segment_file(&id) {
            absent.push(id);
            unreadable.push((id, error));
        }
    }

    // Segment files are not part of the journal's snapshot.
    if !unreadable.is_empty() && dir.may_be_running() {
        std::thread::sleep(DROP_WAIT);
        let dropped = OfflineJournal::open(&dir.path)?.list_segments(SegmentPresence::Dropped)?;
        unreadable.retain(|(id, _)| !dropped.contains(id));
    }

    for (_, error) in unreadable {
        let message = format!(
            "A sealed part of the journal is lost or damaged: {error}. While the lane runs, it \
             replaces the file from another copy."
        );
        audit
            .findings
            .report_problem(AuditCheck::Files, location, message);
    }
    Ok(absent)
}

fn chain(
    audit: &mut Audit,
    location: &str,
    lane: LaneId,
    own: LaneId,
    journal: &OfflineJournal,
    absent: &[SegmentId],
) -> Result<u64, StorageError> {
    let mut chain = Chain::default();
    let applied = audit.last_applied_seq(lane);
    let mut read = 0;
    loop {
        let from = chain.head.next_seq;
        let page = match journal.read(lane, from, PAGE_ENTRIES, PAGE_BYTES) {
            Ok(page) => page,
            // Either `absent` lists the segment, or the lane has dropped it since its file was checked.
            Err(StorageError::SegmentMissing(id)) => {
                chain.skip_segment(id.end);
                continue;
            }
            Err(error) => {
                let holds_it = |id: &&SegmentId| {
                    id.lane == lane && (id.first_seq..id.end.next_seq).contains(&from)
                };
                chain.skip_segment(absent.iter().find(holds_it).ok_or(error)?.end);
                continue;
            }
        };
        if page.is_empty() {
            break;
        }
        read += page.len() as u64;
        audit.report_progress(location, lane, from, applied);
        for entry in &page {
            for broken in chain.verify_next(audit.store, entry) {
                audit.report_chain_fault(AuditCheck::Chains, location, lane, &broken);
            }
            audit.check_certificate(location, entry);
            // Sales up to `applied` were already identified when the state was read.
            let is_sale =
                entry.seq > applied && entry.body().is_ok_and(|body| body.receipt().is_some());
            audit.seen.record(location, entry, is_sale);
        }
    }
    audit.findings.record_checked(AuditCheck::Chains, read);
    audit.check_copy(location, Some(own), lane, &chain);
    Ok(chain.last_seq())
}
