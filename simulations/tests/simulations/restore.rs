//! Restores a backup onto a simulated disk, with a power cut at every disk operation and with damaged backups.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use backup::{
    BackupChunker, BackupHeader, BackupRow, BackupWriter, BlobStore, MemoryBlobs, RecoveryKey,
    Vault,
};
use futures::FutureExt;
use futures::future::BoxFuture;
use lane::{Identity, RestoreDeps, RestoreError};
use ledger::{
    Entry, Fact, Head, Hlc, LaneId, MemoryTables, Proposal, StoreId, StoreView, Table, Tables,
};
use providers::{PeerId, SharedDisk};
use simulations::SimRng;
use simulations::disk::{ManualWorkers, SimDevice, SimDisk};
use storage::{Journal, Segment, StateDb};

const STORE: StoreId = StoreId([1; 16]);
const OLD_LANE: LaneId = LaneId([2; 16]);
const DAY_MS: u64 = 86_400_000;

/// A machine with a stopped clock, predictable randomness and no head office.
struct Machine;

impl providers::Clock for Machine {
    fn wall_ms(&self) -> u64 {
        0
    }

    fn monotonic_time(&self) -> Duration {
        Duration::ZERO
    }

    fn sleep(&self, _: Duration) -> BoxFuture<'static, ()> {
        Box::pin(std::future::pending())
    }
}

impl providers::Random for Machine {
    fn fill(&self, bytes: &mut [u8]) {
        bytes.fill(7);
    }
}

#[async_trait::async_trait]
impl lane::HqConnector for Machine {
    fn connect(&self, _: &str) -> Result<Arc<dyn sync::HqLink>, sync::HqLinkError> {
        unreachable!("the store has no head office")
    }

    async fn enroll(&self, _: lane::EnrollAttempt<'_>) -> Result<String, lane::EnrollError> {
        unreachable!("the store has no head office")
    }
}

fn vault(blobs: &Arc<MemoryBlobs>) -> Vault {
    Vault::new(blobs.clone(), &RecoveryKey::generate(&Machine))
}

/// Backs up a journal whose first two entries are sealed, and whose others are not applied. Returns it.
fn back_up(blobs: &Arc<MemoryBlobs>, length: u64) -> Result<Vec<Entry>> {
    let store = STORE;
    let lane = OLD_LANE;
    let name = || "Old".to_owned();
    let (entries, head) = signed_journal(length)?;
    let (sealed, unapplied) = entries.split_at(2);
    let mut state = MemoryTables::default();
    ledger::apply(
        &mut state,
        1,
        &Proposal::CreateStore {
            store,
            name: name(),
            lane,
            lane_name: name(),
            peer: name(),
            supports: ledger::CLUSTER_VERSION,
        },
    )?;
    ledger::apply(
        &mut state,
        2,
        &Proposal::Ingest {
            entries: sealed.to_vec(),
        },
    )?;
    let seal = StoreView::new(&state).next_seal(400 * DAY_MS, DAY_MS)?;
    ledger::apply(&mut state, 3, &seal.expect("the entries are old"))?;
    let mut sections: [BackupChunker; 3] = Default::default();
    for table in Table::ALL {
        for (key, value) in state.scan(table, &[], 1000)? {
            sections[0].push(&key, &BackupRow(table as u8, &key, &value))?;
        }
    }
    for entry in unapplied {
        sections[1].push(&[], entry)?;
    }
    let created_at = model::LocalTime::utc(length);
    let header = BackupHeader {
        store,
        store_name: name(),
        lane,
        lane_name: name(),
        created_ms: length,
        created_at,
        applied_index: 3,
        heads: [(lane, head)].into(),
        hq: None,
    };
    let vault = vault(blobs);
    let segment = Segment::pack(store, sealed.to_vec())?;
    let mut writer = BackupWriter::begin(&vault, header, BTreeMap::new(), sections)?;
    writer.write_segment(
        &backup::segment_address(1, segment.id().end),
        Some(segment.bytes()),
    )?;
    writer.commit()?;
    Ok(entries)
}

fn signed_journal(length: u64) -> Result<(Vec<Entry>, Head)> {
    let mut entries = Vec::new();
    let mut head = Head::default();
    let key = ledger::Ed25519LaneKey::from_secret(&[3; 32]).expect("a key");
    for _ in 0..length {
        let mut next = head;
        let mut entry = [next.append(
            ledger::CLUSTER_VERSION,
            STORE,
            OLD_LANE,
            Hlc::default(),
            Fact::LaneClosed,
        )];
        ledger::sign_entries(STORE, OLD_LANE, &key, &mut entry);
        head = entry[0].check_follows(STORE, &head)?;
        entries.extend(entry);
    }
    Ok((entries, head))
}

/// Runs a restore, and cuts the power after `operations` or when it has ended.
fn restore(
    device: &SimDevice,
    blobs: &Arc<MemoryBlobs>,
    operations: Option<u64>,
) -> Result<api::RestoreSummary, RestoreError> {
    let spawned = ManualWorkers::default();
    let disk = Arc::new(SimDisk::manual("restored", device, &spawned));
    operations.inspect(|count| disk.kill_after_ops(*count));
    let mut restoring = lane::restore_store(RestoreDeps {
        disk: disk.clone(),
        clock: Arc::new(Machine),
        random: Arc::new(Machine),
        peer: PeerId("new".to_owned()),
        lane_name: "New".to_owned(),
        vault: vault(blobs),
        source: api::BackupDestination::Folder("usb".to_owned()),
        hq: Arc::new(Machine),
        hq_code: None,
        without_hq: false,
        progress: Box::new(drop),
    });
    let mut workers = Vec::new();
    let result = (0..1000).find_map(|_| {
        workers.append(&mut spawned.lock());
        workers.retain_mut(|worker| worker.now_or_never().is_none());
        (&mut restoring).now_or_never()
    });
    disk.mark_dead();
    device.cut_power();
    result.expect("the restore ends")
}

fn assert_restored(device: &SimDevice, entries: &[Entry]) -> Result<()> {
    let disk: SharedDisk = Arc::new(SimDisk::manual("restored", device, &Arc::default()));
    let identity = Identity::read(&disk)?;
    let (state, _) = StateDb::open(disk.clone())?;
    let mut members = state
        .reader
        .read(|tables| StoreView::new(tables).lanes())??;
    members.retain(|lane| lane.is_member());
    assert_eq!(
        Vec::from_iter(members.iter().map(|lane| (lane.lane, lane.number))),
        [(identity.lane, identity.number)]
    );
    let epoch = ledger::Epoch::of(state.reader.applied_index()?);
    assert_eq!(consensus::read_voters(&state)?, [epoch.base()].into());
    let (journal, damage) = Journal::open(disk, STORE)?;
    assert!(damage.is_none() && device.lock().file_names().contains(&"raft.db".to_owned()));
    assert_eq!(journal.head(OLD_LANE).next_seq, entries.len() as u64 + 1);
    for entry in entries {
        assert_eq!(
            journal.read(OLD_LANE, entry.seq, 1, 1)?[0].bytes,
            entry.bytes
        );
    }
    Ok(())
}

#[test]
fn a_restore_can_be_repeated_after_a_power_cut_at_any_operation() -> Result<()> {
    let blobs = Arc::default();
    let entries = back_up(&blobs, 4)?;
    for operations in 1.. {
        let device = SimDevice::new(SimRng::new(operations));
        let is_done = restore(&device, &blobs, Some(operations)).is_ok();
        match restore(&device, &blobs, None) {
            Ok(_) => assert!(!is_done, "a finished restore was overwritten"),
            Err(RestoreError::NotEmpty) => {}
            Err(error) => panic!("after {operations} operations: {error}"),
        }
        assert_restored(&device, &entries)?;
        if is_done {
            println!("a restore takes {operations} operations");
            assert!(operations > 50);
            break;
        }
    }
    Ok(())
}

#[test]
fn a_restore_reports_damage_and_skips_more_lane_numbers_each_time() -> Result<()> {
    let blobs = Arc::new(MemoryBlobs::default());
    let older = back_up(&blobs, 3)?;
    let older_blobs = blobs.list()?;
    back_up(&blobs, 4)?;
    let check = |is_damaged: &dyn Fn(&String) -> bool| {
        for name in blobs.list()?.into_iter().filter(is_damaged) {
            blobs.put(&name, b"rot")?;
        }
        let device = SimDevice::new(SimRng::new(1));
        let it = restore(&device, &blobs, None)?;
        Ok((
            (
                vault(&blobs).last_claimed_number()?,
                it.damaged_backups,
                it.missing_segments,
            ),
            device,
        ))
    };
    assert_eq!(check(&|_| false)?.0, (11, 0, 0));
    let (summary, device) = check(&|name| name.starts_with("c-") && !older_blobs.contains(name))?;
    assert_eq!(summary, (21, 1, 0));
    assert_restored(&device, &older)?;
    assert_eq!(check(&|name| name.starts_with("s-"))?.0, (31, 1, 1));
    assert!(matches!(check(&|_| true), Err(RestoreError::AllDamaged)));
    Ok(())
}
