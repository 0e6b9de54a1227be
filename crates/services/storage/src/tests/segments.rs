//! Tests of segments, and of journals that are partly sealed.

use ledger::Seq;

use super::*;
use crate::{Journal, OfflineJournal, SEGMENTS_FOLDER, Segment, StorageError, request_check};

fn open(dir: &TestDir) -> Journal {
    if dir.file("journal.db").exists() {
        request_check(&*dir.disk(), "journal.db", "a test").unwrap();
    }
    open_journal(dir)
}

fn seal(journal: &Journal, segment: &Segment) {
    block_on(journal.seal(segment, Seq::MAX)).unwrap();
}

fn pack(entries: &[Entry]) -> Segment {
    Segment::pack(STORE, entries.to_vec()).unwrap()
}

#[test]
fn every_page_reads_the_same_after_sealing() {
    let dir = TestDir::new();
    let entries = chain(LANE, 12);
    let journal = open(&dir);
    append(&journal, &entries);
    let pages = |read: &dyn Fn(Seq, usize, usize) -> Result<Vec<Entry>, StorageError>| {
        let limits = [(1, 1), (3, 9_999), (99, 700), (99, 9_999)];
        Vec::from_iter(
            (1..15).map(|from| limits.map(|(count, bytes)| read(from, count, bytes).unwrap())),
        )
    };
    let before = pages(&|from, count, bytes| journal.read(LANE, from, count, bytes));
    // After a new epoch, a segment can overlap the previous one.
    for (range, keep_from) in [(0..4, Seq::MAX), (2..7, Seq::MAX), (7..10, 9)] {
        block_on(journal.seal(&pack(&entries[range]), keep_from)).unwrap();
    }
    drop(journal);
    let journal = open(&dir);
    let offline = OfflineJournal::open(&dir.path).unwrap();
    assert_eq!(
        pages(&|from, count, bytes| journal.read(LANE, from, count, bytes)),
        before
    );
    assert_eq!(
        pages(&|from, count, bytes| offline.read(LANE, from, count, bytes)),
        before
    );
    let unlisted = journal.segment(&pack(&entries[1..11]).id()).unwrap();
    assert_eq!(unlisted.unwrap().entries(), &entries[1..11]);
}

#[test]
fn a_journal_continues_from_a_base_before_it_has_the_segments() {
    let dir = TestDir::new();
    let entries = chain(PEER, 9);
    let segment = pack(&entries[..6]);
    let id = segment.id();
    assert_eq!(
        block_on(open(&dir).skip_sealed(Head::default(), &[id])),
        Ok(true)
    );
    let journal = open(&dir);
    assert_eq!(journal.head(PEER), id.end);
    block_on(journal.store_replicas(entries[6..].to_vec())).unwrap();
    assert_eq!(journal.hash_before(PEER, 7), Ok(Some(id.end.hash)));
    assert_eq!(
        journal.read(PEER, 2, 1, 1),
        Err(StorageError::SegmentMissing(id))
    );
    assert_eq!(block_on(journal.next_wanted_segment()), id);
    seal(&journal, &segment);
    assert_eq!(read_all(&journal, PEER), entries);
    assert_eq!(journal.first_damage(), None);
}

#[test]
fn the_rows_of_another_branch_are_never_pruned() {
    let sealed = pack(&chain(PEER, 4));
    for count in [1, 2, 5] {
        let dir = TestDir::new();
        let mut clone = Writer::new(PEER);
        let branch = [clone.entries(2), clone.entries(count)].concat();
        let journal = open(&dir);
        append(&journal, &branch);
        block_on(journal.seal(&sealed, Seq::MAX)).unwrap_err();
        assert_eq!(
            block_on(journal.skip_sealed(Head::default(), &[sealed.id()])),
            Ok(false)
        );
        assert_eq!(read_all(&journal, PEER), branch);
    }
}

#[test]
fn a_sealed_branch_can_be_replaced() {
    let dir = TestDir::new();
    let entries = chain(PEER, 8);
    let journal = open(&dir);
    for part in entries.chunks(4) {
        seal(&journal, &pack(part));
    }
    let keep = pack(&entries[..6]).id().end;
    assert_eq!(
        block_on(journal.delete_branch(PEER, keep, journal.head(PEER))),
        Ok(true)
    );
    drop(journal);
    assert_eq!(read_all(&open(&dir), PEER), entries[..4]);
}

#[test]
fn a_damaged_segment_is_corrected_or_quarantined() {
    let dir = TestDir::new();
    let entries = chain(PEER, 8);
    let journal = open(&dir);
    let segment = pack(&entries);
    let id = segment.id();
    let file = dir.file(SEGMENTS_FOLDER).join(segment.id().file());
    Segment::from_bytes(STORE, id, pack(&entries[..7]).bytes().to_vec()).unwrap_err();
    seal(&journal, &segment);
    let good = std::fs::read(&file).unwrap();
    overwrite(&file, 50, &[!good[50]]);
    journal.check_segment(&id).unwrap();
    assert_eq!(std::fs::read(&file).unwrap(), good);
    overwrite(&file, 50, &[0xff; 20]);
    assert_eq!(
        journal.read(PEER, 1, 1, 1),
        Err(StorageError::SegmentMissing(id))
    );
    assert!(file.with_extension("segment.damaged-1").exists());
}

#[test]
fn the_space_of_pruned_rows_is_reused() {
    let dir = TestDir::new();
    let mut writer = Writer::new(PEER);
    let sizes = [(); 4].map(|()| {
        let journal = open(&dir);
        let day = writer.entries(500);
        append(&journal, &day);
        seal(&journal, &pack(&day));
        drop(journal);
        drop(dir.disk());
        dir.file("journal.db").metadata().unwrap().len()
    });
    assert!(
        sizes[0] > 50_000 && sizes[3] < sizes[0] * 11 / 10,
        "{sizes:?}"
    );
}
