//! Tests of who may read and write the stores' backups, and of their size limit.

use backup::{BackupError, BlobStore, RecoveryKey};
use hq_http::HqBlobs;
use ledger::StoreId;

use crate::office::{SIGNING_LANE, TestHq, secret_key, temp_dir};

struct Repeat(u8);

impl providers::Random for Repeat {
    fn fill(&self, bytes: &mut [u8]) {
        bytes.fill(self.0);
    }
}

#[test]
fn only_its_store_writes_a_vault_and_only_the_recovery_key_reads_it() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let opening = TestHq::open_with(temp_dir(), |config| config.tls = hq_http::TlsMode::Pinned);
    let office = runtime.block_on(opening);
    let [store, neighbor, stranger] = [1, 2, 3].map(|id| StoreId([id; 16]));
    for enrolled in [store, neighbor] {
        runtime.block_on(office.link(enrolled));
    }
    let address = office.address();
    let key = |seed| RecoveryKey::generate(&Repeat(seed));
    let writer = |claimed, actual| {
        HqBlobs::for_lane(
            address,
            &key(1),
            claimed,
            &secret_key(actual, SIGNING_LANE),
            runtime.handle().clone(),
        )
        .unwrap()
    };
    // The owner has the URL, but not the certificate's fingerprint.
    assert!(address.fingerprint().is_some());
    let reader = |seed| {
        HqBlobs::for_recovery(
            &address.url().parse().unwrap(),
            &key(seed),
            runtime.handle().clone(),
        )
        .unwrap()
    };
    let own = writer(store, store);
    for (name, bytes) in [("c-1", b"old"), ("c-1", b"new"), ("c-2", b"two")] {
        own.put(name, bytes).unwrap();
    }
    for intruder in [
        writer(store, neighbor),
        writer(neighbor, neighbor),
        writer(stranger, stranger),
    ] {
        assert!(intruder.put("c-1", b"forged").is_err() && intruder.remove("c-2").is_err());
    }
    assert_eq!(Vec::from_iter(reader(1).list().unwrap()), ["c-1", "c-2"]);
    assert_eq!(
        (reader(2).list().unwrap().len(), reader(2).get("c-1")),
        (0, Ok(None))
    );

    let fill = "UPDATE backup_vault SET size = 17179869184";
    runtime
        .block_on(office.hq().write(move |tx| tx.execute(fill, Vec::new())))
        .unwrap();
    assert_eq!(own.put("c-3", b"three"), Err(BackupError::Full));
    assert_eq!(own.put("c-1", &[0; 20_000]), Err(BackupError::Full));
    assert_eq!(reader(1).get("c-1"), Ok(Some(b"new".to_vec())));
    own.remove("c-2").unwrap();
    own.put("c-3", b"three").unwrap();
    runtime.block_on(office.close());
}
