//! Hands a data directory to its next lane: a successor, or a lane that has joined again with a code.
//!
//! The new key waits in a subdirectory until the identity names it. Every step can be repeated after a crash, and
//! the old key is available until it has signed its journal and its successor's certificate.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use lane::{Identity, LaneError};
use ledger::Ed25519LaneKey;
use platform::machine::permanent_mac_addresses;
use providers::{DiskError, SharedClock, SharedDisk};
use storage::{read_checked, write_checked};

use super::{
    KEY_FILE, StartError, SystemClock, SystemRandom, dir_binding, lock_dir, open_key, signing_key,
};

const CONTACTS_FILE: &str = "contacts.json";

/// Returns the directory in which the next lane of `dir` is prepared.
pub fn staging_dir(dir: &Path) -> PathBuf {
    dir.join("next-lane")
}

/// Makes sure that the identity and the key of a stopped lane can be used on this computer.
pub fn prepare_identity(dir: &Path, disk: &SharedDisk) -> Result<(), StartError> {
    // A successor's key is installed before the binding is checked, because it may have to sign for the next one.
    install_staged(dir, disk)?;
    dir_binding::bind(dir, disk, permanent_mac_addresses())?;
    if !lane::is_identity_doubted(disk) {
        return Ok(());
    }

    let staging = lock_dir(staging_dir(dir))?;
    let new_peer = open_key(&staging)?.peer_id();
    drop(staging);

    let clock: SharedClock = Arc::new(SystemClock::new());
    let old_key = signing_key(&open_key(disk)?);
    lane::appoint_successor(disk, &clock, &SystemRandom, &old_key, &new_peer)?;
    install_staged(dir, disk)
}

/// Completes a change of identity that has taken effect, and discards one that has not.
fn install_staged(dir: &Path, disk: &SharedDisk) -> Result<(), StartError> {
    let path = staging_dir(dir);
    if !path.exists() {
        return Ok(());
    }
    let staging = lock_dir(&path)?;

    if let Some(joined) = Identity::read_if_intact(&staging)? {
        let old = Identity::read_if_intact(disk)?;
        if old.is_none_or(|old| old.store == joined.store && old.lane != joined.lane) {
            replace_lane(disk, &staging, &joined)?;
        }
    }

    let key = open_key(&staging)?;
    let certificate = Identity::read(disk).map_err(LaneError::from)?.certificate;
    if certificate.is_some_and(|it| it.admission.peer == key.peer_id().0) {
        write_checked(disk.as_ref(), KEY_FILE, &key.to_bytes())?;
    }

    drop(staging);
    std::fs::remove_dir_all(&path).map_err(|source| DiskError {
        action: "remove",
        file: path.display().to_string(),
        source,
    })?;
    Ok(())
}

/// Replaces the directory's lane with one that has joined. The journals stay, so that their sales are counted.
fn replace_lane(
    disk: &SharedDisk,
    staging: &SharedDisk,
    joined: &Identity,
) -> Result<(), LaneError> {
    let secret = read_checked(disk.as_ref(), KEY_FILE)?;
    if let Some(old_key) = secret.and_then(|secret| Ed25519LaneKey::from_secret(&secret)) {
        lane::sign_before_rejoin(disk, &old_key)?;
    }
    lane::reset_for_rejoin(disk)?;
    disk.remove(dir_binding::BINDING_FILE)?;

    if let Some(contacts) = read_checked(staging.as_ref(), CONTACTS_FILE)? {
        write_checked(disk.as_ref(), CONTACTS_FILE, &contacts)?;
    }
    Ok(joined.write(disk)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_that_has_joined_is_not_discarded_when_it_cannot_be_read() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path();
        crate::commands::store::create(dir, "Shop".to_owned(), "Lane".to_owned()).unwrap();
        let disk = lock_dir(dir).unwrap();

        // Reading a directory fails, even for root.
        std::fs::create_dir_all(staging_dir(dir).join(lane::LANE_FILE)).unwrap();

        assert!(install_staged(dir, &disk).is_err());
        assert!(staging_dir(dir).exists());
    }

    #[tokio::test]
    async fn an_interrupted_succession_ends_with_one_successor_and_its_key() {
        for steps in 0..3 {
            let root = tempfile::tempdir().unwrap();
            let dir = root.path();
            let old =
                crate::commands::store::create(dir, "Shop".to_owned(), "Lane".to_owned()).unwrap();
            let disk = lock_dir(dir).unwrap();
            let old_key = signing_key(&open_key(&disk).unwrap());
            lane::doubt_identity(&disk, ledger::SuccessionCause::Copied).unwrap();

            let staging = lock_dir(staging_dir(dir)).unwrap();
            let key = open_key(&staging).unwrap();
            drop(staging);
            if steps > 0 {
                let clock: SharedClock = Arc::new(SystemClock::new());
                lane::appoint_successor(&disk, &clock, &SystemRandom, &old_key, &key.peer_id())
                    .unwrap();
            }
            if steps > 1 {
                write_checked(disk.as_ref(), KEY_FILE, &key.to_bytes()).unwrap();
            }

            prepare_identity(dir, &disk).unwrap();
            let new = Identity::read(&disk).unwrap();
            assert_eq!(new.predecessor(), Some(old.lane));
            assert_eq!(
                new.certificate.unwrap().admission.peer,
                open_key(&disk).unwrap().peer_id().0
            );
            assert!(!lane::is_identity_doubted(&disk) && !staging_dir(dir).exists());
        }
    }
}
