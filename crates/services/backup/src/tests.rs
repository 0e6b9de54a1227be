//! Tests with power cuts, tampering, failing drives and more than a year of generations.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use model::{LaneId, LocalTime, StoreId};

use crate::*;

const LANE: LaneId = LaneId([1; 16]);
const OTHER_LANE: LaneId = LaneId([2; 16]);

struct Seed(u8);

impl providers::Random for Seed {
    fn fill(&self, bytes: &mut [u8]) {
        blake3::Hasher::new()
            .update(&[self.0])
            .finalize_xof()
            .fill(bytes);
    }
}

fn key(seed: u8) -> RecoveryKey {
    RecoveryKey::generate(&Seed(seed))
}

fn memory() -> (Arc<MemoryBlobs>, Vault) {
    let blobs = Arc::new(MemoryBlobs::default());
    (blobs.clone(), Vault::new(blobs, &key(1)))
}

/// `day` counts from January 1, 1970.
fn begin(vault: &Vault, lane: LaneId, day: u64, rows: BackupChunker) -> Result<BackupWriter<'_>> {
    let unix_ms = day * 86_400_000 + 72_000_000;
    let header = BackupHeader {
        store: StoreId([9; 16]),
        store_name: "secret".to_owned(),
        lane,
        lane_name: String::new(),
        created_ms: unix_ms,
        created_at: LocalTime::utc(unix_ms),
        applied_index: day,
        heads: BTreeMap::new(),
        hq: None,
    };
    BackupWriter::begin(
        vault,
        header,
        BTreeMap::new(),
        [rows, BackupChunker::default(), BackupChunker::default()],
    )
}

fn rows_of(day: u64) -> BackupChunker {
    let mut rows = BackupChunker::default();
    rows.push(b"secret", &BackupRow(1, b"secret", &day.to_be_bytes()))
        .unwrap();
    rows
}

/// Backs up one row and one segment that depend on the day, and prunes.
fn back_up(vault: &Vault, day: u64) -> Result<WrittenBackup> {
    let mut writer = begin(vault, LANE, day, rows_of(day))?;
    let address = [day as u8; 32];
    if !writer.reuse_segment(&address) {
        writer.write_segment(&address, Some(&address))?;
    }
    let written = writer.commit()?;
    vault.prune(&[LANE]).map(|()| written)
}

fn back_up_on(vault: &Vault, days: impl IntoIterator<Item = u64>) {
    for day in days {
        back_up(vault, day).unwrap();
    }
}

/// Checks the contents of every generation, and returns their days, newest first.
fn restorable_days(vault: &Vault) -> Vec<u64> {
    let generations = vault.list().unwrap().generations;
    for manifest in &generations {
        let mut values = Vec::new();
        let read = vault.read_rows(manifest, |_, _, value| {
            values.extend_from_slice(value);
            Ok::<_, BackupError>(())
        });
        assert_eq!(
            (read, &values[..]),
            (Ok(()), &manifest.header.applied_index.to_be_bytes()[..])
        );
        for address in &manifest.segments {
            assert_eq!(vault.segment(address), Ok(Some(address.to_vec())));
        }
    }
    generations
        .iter()
        .map(|it| it.header.applied_index)
        .collect()
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    /// This change and all later ones fail.
    PowerCut,
    /// Half of the blob is written before the power fails, as FAT allows.
    TornWrite,
    /// The drive reports success but stores half of the blob.
    Lie,
}

struct FailingDrive {
    blobs: Arc<MemoryBlobs>,
    fault: Fault,
    at_step: usize,
    steps: AtomicUsize,
}

impl FailingDrive {
    fn has_failed(&self) -> bool {
        self.steps.fetch_add(1, Ordering::Relaxed) >= self.at_step
    }
}

impl BlobStore for FailingDrive {
    fn list(&self) -> Result<BTreeSet<String>> {
        self.blobs.list()
    }

    fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.blobs.get(name)
    }

    fn put(&self, name: &str, bytes: &[u8]) -> Result<()> {
        let write_half = || self.blobs.put(name, &bytes[..bytes.len() / 2]);
        match self.has_failed().then_some(self.fault) {
            None => self.blobs.put(name, bytes),
            Some(Fault::PowerCut) => Err(BackupError::Full),
            Some(Fault::TornWrite) => write_half().and(Err(BackupError::Full)),
            Some(Fault::Lie) => write_half(),
        }
    }

    fn remove(&self, name: &str) -> Result<()> {
        if self.has_failed() {
            Err(BackupError::Full)
        } else {
            self.blobs.remove(name)
        }
    }
}

#[test]
fn a_failure_at_any_step_is_reported_and_loses_nothing() {
    // The steps write a segment, a chunk and a manifest, and remove a manifest and a chunk.
    const STEPS: usize = 5;
    for fault in [Fault::PowerCut, Fault::TornWrite, Fault::Lie] {
        for at_step in 0..=STEPS {
            let (blobs, vault) = memory();
            back_up_on(&vault, 0..14);
            let drive = FailingDrive {
                blobs: blobs.clone(),
                fault,
                at_step,
                steps: AtomicUsize::new(0),
            };
            let result = back_up(&Vault::new(Arc::new(drive), &key(1)), 14);
            assert_eq!(result.is_ok(), at_step == STEPS, "{fault:?} at {at_step}");
            let oldest = u64::from(at_step > 3);
            let newest = 13 + u64::from(at_step > 2);
            assert_eq!(
                restorable_days(&vault),
                Vec::from_iter((oldest..=newest).rev())
            );
            back_up_on(&vault, [14]);
            assert_eq!(restorable_days(&vault), Vec::from_iter((1..=14).rev()));
            assert_eq!(blobs.contents().len(), 14 + 14 + 15, "nothing is left over");
        }
    }
}

#[test]
fn fourteen_days_twelve_months_and_all_segments_are_kept() {
    let (_, vault) = memory();
    back_up_on(&vault, 0..=415);
    let month_ends = [395, 364, 333, 303, 272, 242, 211, 180, 150, 119, 89];
    assert_eq!(
        restorable_days(&vault),
        Vec::from_iter((402..=415).rev().chain(month_ends))
    );
    assert!((0..=255).all(|day| vault.segment(&[day; 32]).unwrap().is_some()));
    // A wrong clock costs one daily generation each time, and the last backup is still listed first.
    back_up_on(&vault, [30_000, 3]);
    assert_eq!(
        restorable_days(&vault)[..14],
        Vec::from_iter([3, 30_000].into_iter().chain((404..=415).rev()))
    );
}

#[test]
fn a_lane_prunes_another_lanes_blobs_only_after_it_has_left() {
    let (blobs, vault) = memory();
    let mut slow = begin(&vault, OTHER_LANE, 0, rows_of(0)).unwrap();
    slow.write_chunk().unwrap();
    back_up_on(&vault, (0..400).step_by(20));
    slow.commit().unwrap();
    assert_eq!(restorable_days(&vault).last(), Some(&0));
    back_up_on(&vault, [400]);
    vault.prune(&[LANE, OTHER_LANE]).unwrap();
    assert!(
        !blobs
            .contents()
            .keys()
            .any(|name| name.contains("02020202"))
    );
}

#[test]
fn a_changed_swapped_or_missing_blob_is_detected_and_rewritten() {
    for (index, tampering) in itertools::iproduct!(0..3, ["flip", "swap", "remove"]) {
        let (blobs, vault) = memory();
        back_up_on(&vault, [0]);
        let all = Vec::from_iter(blobs.contents().clone());
        let (name, mut bytes) = all[index].clone();
        assert!(!bytes.windows(6).any(|it| it == b"secret"));
        bytes[7] ^= 4;
        let tampered = match tampering {
            "flip" => blobs.put(&name, &bytes),
            "swap" => blobs.put(&name, &all[(index + 1) % 3].1),
            _ => blobs.remove(&name),
        };
        tampered.unwrap();
        let check = || vault.check(&mut |_, _| {}).unwrap();
        assert!(
            check().generations.iter().all(|(_, is_intact)| !is_intact),
            "{tampering} {name}"
        );
        for _ in 0..writer::SEGMENT_CHECK_PERIOD {
            back_up_on(&vault, [0]);
        }
        assert_eq!(
            (restorable_days(&vault), check().damaged.len()),
            (vec![0], 0)
        );
    }
}

#[test]
fn a_wrong_key_reads_and_removes_nothing() {
    let (blobs, vault) = memory();
    back_up_on(&vault, [0]);
    let stranger = Vault::new(blobs, &key(2));
    assert!(restorable_days(&stranger).is_empty() && stranger.prune(&[LANE]).is_err());
    assert_eq!(stranger.segment(&[0; 32]), Ok(None));
    assert_eq!(restorable_days(&vault), [0]);
}

#[test]
fn inserting_a_row_rewrites_one_chunk() {
    let (blobs, vault) = memory();
    let counts = [1, 0].map(|first: u32| {
        let mut rows = BackupChunker::default();
        for key in (first..4_000).map(u32::to_be_bytes) {
            rows.push(&key, &BackupRow(1, &key, &[7; 1_000])).unwrap();
        }
        begin(&vault, LANE, 0, rows).unwrap().commit().unwrap();
        blobs
            .contents()
            .keys()
            .filter(|name| name.starts_with("c-"))
            .count()
    });
    assert!(counts[0] > 8 && counts[1] == counts[0] + 1, "{counts:?}");
}

#[test]
fn two_stores_share_a_drive_and_neither_fills_its_mount_point() {
    let root = tempfile::tempdir().unwrap();
    let drive = root.path().join("usb");
    let unplugged = root.path().join("pocket");
    FolderBlobs::prepare(&drive).unwrap();
    let vaults = [1, 2].map(|seed| {
        let vault = Vault::new(
            Arc::new(FolderBlobs::create(&drive, &key(seed)).unwrap()),
            &key(seed),
        );
        back_up_on(&vault, [seed.into()]);
        vault
    });
    let interrupted = begin(&vaults[0], LANE, 5, rows_of(5)).unwrap();
    std::fs::rename(&drive, &unplugged).unwrap();
    std::fs::create_dir(&drive).unwrap();
    assert!(matches!(interrupted.commit(), Err(BackupError::Absent(_))));
    assert!(matches!(
        FolderBlobs::create(&drive, &key(1)),
        Err(BackupError::Absent(_))
    ));
    assert_eq!(drive.read_dir().unwrap().count(), 0);
    let days = |seed| {
        FolderBlobs::open(&unplugged, &key(seed))
            .map(|blobs| restorable_days(&Vault::new(Arc::new(blobs), &key(seed))))
    };
    assert_eq!(
        [1, 2, 3].map(days),
        [Ok(vec![1]), Ok(vec![2]), Err(BackupError::NoBackup)]
    );
}

#[test]
fn the_check_digits_catch_every_wrong_letter_and_every_swap() {
    for key in (0..10).map(key) {
        let sloppy = key
            .reveal()
            .to_lowercase()
            .replace('-', " ")
            .replace('0', "o")
            .replace('1', "l");
        assert_eq!(sloppy.parse(), Ok(key.clone()));
        assert_eq!(
            sloppy[1..].parse::<RecoveryKey>(),
            Err(RecoveryKeyError::Length)
        );
        let letters = key.reveal().replace('-', "").into_bytes();
        let check = |change: &dyn Fn(&mut [u8])| {
            let mut typed = letters.clone();
            change(&mut typed);
            assert_eq!(
                String::from_utf8_lossy(&typed)
                    .parse::<RecoveryKey>()
                    .is_ok(),
                typed == letters
            );
        };
        for index in 0..letters.len() {
            check(&|typed| typed.swap(index, index.saturating_sub(1)));
            for letter in b"0123456789ABCDEFGHJKMNPQRSTUVWXYZ" {
                check(&|typed| typed[index] = *letter);
            }
        }
    }
}
