//! Tests the compressed forms of entries and messages.

use ledger::{Entry, Fact, Head, Hlc, LaneId, StoreId};
use proptest::prelude::*;
use wire::{HQ_BATCH_ENTRIES_MAX, MESSAGE_BYTES_MAX, PackedEntries, WireError};

const STORE: StoreId = StoreId([0x5a; 16]);

fn journal(lane: u8, count: u64) -> Vec<Entry> {
    let mut head = Head::default();
    let write = |seq: u64| {
        let hlc = Hlc::default().tick(1_795_773_600_000 + seq % 7);
        head.append(1, STORE, LaneId([lane; 16]), hlc, Fact::LaneClosed)
    };
    (1..=count).map(write).collect()
}

#[test]
fn ids_and_hashes_are_omitted() {
    let entries = [&journal(1, 1_000)[20..], &journal(2, 1_000)].concat();
    let packed = PackedEntries::pack(STORE, &entries).unwrap();
    assert!(packed.len() < 400, "{} bytes", packed.len());
    assert_eq!(packed.unpack(STORE), Ok(entries));
    let error = packed.unpack(StoreId([1; 16])).unwrap_err();
    assert!(error.to_string().contains("do not match their hash"));
}

#[test]
fn decompression_is_bounded() {
    let bytes = MESSAGE_BYTES_MAX + 1;
    let bomb = zstd::bulk::compress(&vec![0; bytes], 1).unwrap();
    assert_eq!(
        PackedEntries::from_bytes(bomb.clone()).unpack(STORE),
        Err(WireError::TooLarge { bytes })
    );
    let message = [&[0x81], &bomb[..]].concat();
    assert_eq!(
        wire::decode_compressed::<u8>(&message),
        Err(WireError::TooLarge { bytes })
    );
    let crowd = PackedEntries::pack(STORE, &journal(1, HQ_BATCH_ENTRIES_MAX as u64 + 1));
    assert!(crowd.unwrap().unpack(STORE).is_err());
}

#[test]
fn large_messages_are_compressed() {
    for message in [String::new(), "milk ".repeat(10_000)] {
        let bytes = wire::encode_compressed(&message).unwrap();
        assert!(bytes.len() < 100);
        assert_eq!(wire::decode_compressed(&bytes), Ok(message));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]
    #[test]
    fn malformed_entries_survive_unchanged(index in 0..4_usize, at in 0..120_usize, seq in any::<u64>(), kind in 0..3) {
        let mut entries = journal(1, 4);
        match kind {
            0 => entries[index].bytes[at] ^= 1,
            1 => entries[index].bytes.truncate(at),
            _ => entries[index].seq = seq,
        }
        prop_assert_eq!(PackedEntries::pack(STORE, &entries).unwrap().unpack(STORE), Ok(entries));
    }

    #[test]
    fn arbitrary_content_is_rejected(plain in prop::collection::vec(0..4_u8, 1..200), tail in any::<[u8; 32]>()) {
        let frame = zstd::bulk::compress(&[&tail[..], &tail[..], &plain[..]].concat(), 1).unwrap();
        prop_assert!(PackedEntries::from_bytes(frame).unpack(STORE).is_err());
    }
}
