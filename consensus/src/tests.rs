//! Runs openraft's storage test suite, plus two cases it does not cover: reading beyond the in-memory cache,
//! and reading after a restart.

use ledger::{LaneId, TableError, Tables};
use openraft::entry::RaftEntry;
use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::type_config::TypeConfigExt;
use openraft::vote::RaftLeaderIdExt;
use storage::{FileDisk, Snapshots, StateDb, WriteRetry};

use crate::log_store::LogStore;
use crate::state_machine::StateMachine;
use crate::types::{LogEntry, LogId, Payload, Types, Vote};
use crate::{Applier, Member};

/// openraft's test suite requires a default member.
impl Default for Member {
    fn default() -> Member {
        Member {
            lane: LaneId([0; 16]),
            peer: String::new(),
            name: String::new(),
        }
    }
}

struct NoopApplier;

impl Applier for NoopApplier {
    fn apply(
        &mut self,
        _tables: &mut dyn Tables,
        _index: u64,
        _payload: &[u8],
    ) -> Result<Vec<u8>, TableError> {
        Ok(Vec::new())
    }
}

struct Stores;

impl StoreBuilder<Types, LogStore, StateMachine, tempfile::TempDir> for Stores {
    async fn build(
        &self,
    ) -> Result<(tempfile::TempDir, LogStore, StateMachine), openraft::StorageError<Types>> {
        let folder = tempfile::tempdir().unwrap();
        let disk: providers::SharedDisk = testkit::once_released(|| FileDisk::new(folder.path()));
        let (log, _) = LogStore::open(disk.clone(), WriteRetry::disabled()).unwrap();
        let (state, _) = StateDb::open(disk.clone()).unwrap();
        let snapshots = Snapshots::open(disk.clone()).unwrap();
        let (machine, _) = StateMachine::start(
            &disk,
            state,
            Box::new(NoopApplier),
            snapshots,
            WriteRetry::disabled(),
        )
        .unwrap();
        Ok((folder, log, machine))
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow; run with --include-ignored"]
async fn passes_the_openraft_storage_suite() {
    Suite::test_all(Stores).await.unwrap();
}

fn log_id(index: u64) -> LogId {
    LogId::new(
        openraft::impls::leader_id_adv::LeaderId::new_committed(1, 1),
        index,
    )
}

fn entry(index: u64, bytes: usize) -> LogEntry {
    LogEntry::new_normal(log_id(index), Payload(vec![index as u8; bytes].into()))
}

async fn append(log: &mut LogStore, entries: Vec<LogEntry>) {
    let (done, flushed) = Types::oneshot();
    log.append(entries, IOFlushed::signal(done)).await.unwrap();
    flushed.await.unwrap().unwrap();
}

#[tokio::test]
async fn reads_a_log_larger_than_the_cache_whole_and_in_batches() {
    const ENTRIES: u64 = 40;
    const BYTES: usize = 512 * 1024;
    let folder = tempfile::tempdir().unwrap();
    let (mut log, _) = LogStore::open(
        testkit::once_released(|| FileDisk::new(folder.path())),
        WriteRetry::disabled(),
    )
    .unwrap();
    for index in 0..ENTRIES {
        append(&mut log, vec![entry(index, BYTES)]).await;
    }
    let expected: Vec<LogEntry> = (0..ENTRIES).map(|index| entry(index, BYTES)).collect();
    let all = log.try_get_log_entries(0..).await.unwrap();
    assert!(all == expected, "{} entries", all.len());
    let mut portions = Vec::new();
    while portions.len() < expected.len() {
        let start = portions.len() as u64;
        let portion = log.limited_get_log_entries(start, ENTRIES).await.unwrap();
        assert!((1..=2).contains(&portion.len()), "{}", portion.len());
        portions.extend(portion);
    }
    assert!(portions == expected);
}

#[tokio::test]
async fn vote_and_log_survive_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let vote = Vote::new(7, 3);
    {
        let (mut log, _) = LogStore::open(
            testkit::once_released(|| FileDisk::new(folder.path())),
            WriteRetry::disabled(),
        )
        .unwrap();
        assert!(log.is_pristine());
        log.save_vote(&vote).await.unwrap();
        append(&mut log, (0..10).map(|index| entry(index, 10)).collect()).await;
        log.truncate_after(Some(log_id(7))).await.unwrap();
        log.purge(log_id(2)).await.unwrap();
        log.save_committed(Some(log_id(5))).await.unwrap();
    }
    let (mut log, quarantined) = LogStore::open(
        testkit::once_released(|| FileDisk::new(folder.path())),
        WriteRetry::disabled(),
    )
    .unwrap();
    assert_eq!(quarantined, None);
    assert!(!log.is_pristine() && log.purged_index().is_some());
    assert_eq!(log.read_vote().await.unwrap(), Some(vote));
    assert_eq!(log.read_committed().await.unwrap(), Some(log_id(5)));
    let state = log.get_log_state().await.unwrap();
    assert_eq!(state.last_purged_log_id, Some(log_id(2)));
    assert_eq!(state.last_log_id, Some(log_id(7)));
    let entries = log.try_get_log_entries(0..100).await.unwrap();
    let indexes: Vec<u64> = entries.iter().map(|entry| entry.log_id.index()).collect();
    assert_eq!(indexes, [3, 4, 5, 6, 7]);
}
