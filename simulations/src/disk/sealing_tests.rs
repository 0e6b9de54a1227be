//! Tests of sealing a journal on the simulated disk.

use futures::FutureExt;
use ledger::{Head, Seq};
use storage::{Journal, Segment, StorageError};

use super::tests::{LANE, STORE, entries, mounted, new_device};
use super::*;

fn open(device: &SimDevice, name: &str) -> (Arc<SimDisk>, Journal) {
    let disk = mounted(device, name);
    let (journal, quarantined) = Journal::open(disk.clone(), STORE).unwrap();
    assert_eq!(quarantined, None);
    (disk, journal)
}

fn seal_all(journal: &Journal, segments: &[Segment]) -> Result<(), StorageError> {
    segments
        .iter()
        .try_for_each(|segment| journal.seal(segment, Seq::MAX).now_or_never().unwrap())
}

/// Seals two segments and crashes after each operation on the disk in turn. Returns the number of crashes that
/// lost entries.
fn count_losses(crash: CrashKind, held: usize) -> u64 {
    let written = entries(Head::default(), 100);
    let segments =
        [&written[..40], &written[40..80]].map(|part| Segment::pack(STORE, part.to_vec()).unwrap());
    let mut losses = 0;
    for operations in 1.. {
        let device = new_device(operations);
        let (disk, journal) = open(&device, "before");
        journal
            .append(written[..held].to_vec())
            .now_or_never()
            .unwrap()
            .unwrap();
        disk.kill_after_ops(operations);
        let is_finished = seal_all(&journal, &segments).is_ok();
        disk.mark_dead();
        device.apply_crash(crash);
        let (_, journal) = open(&device, "after");
        if journal.read(LANE, 1, held, usize::MAX).as_deref() == Ok(&written[..held]) {
            seal_all(&journal, &segments).unwrap();
            assert_eq!(journal.base(LANE), Ok(segments[1].id().end));
            assert_eq!(
                journal.read(LANE, 1, 200, usize::MAX).unwrap(),
                written[..held.max(80)]
            );
        } else {
            losses += 1;
        }
        if is_finished {
            assert!(operations > 10, "sealing took only {operations} operations");
            break;
        }
    }
    losses
}

#[test]
fn a_crash_at_any_step_of_sealing_loses_no_entry() {
    for crash in [
        CrashKind::Killed,
        CrashKind::PowerCut,
        CrashKind::TornPowerCut,
    ] {
        // The journal ends inside the last segment, at its end, or after it.
        for held in [60, 80, 100] {
            assert_eq!(
                count_losses(crash, held),
                0,
                "{crash:?} with {held} entries"
            );
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_full_disk_keeps_the_rows() {
    let device = new_device(1);
    let written = entries(Head::default(), 40);
    let (_, journal) = open(&device, "full");
    journal.append(written.clone()).await.unwrap();
    device.limit_free_space(Some(100));
    seal_all(&journal, &[Segment::pack(STORE, written.clone()).unwrap()]).unwrap_err();
    assert_eq!(journal.read(LANE, 1, 40, usize::MAX).unwrap(), written);
}
