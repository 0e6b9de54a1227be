//! A vault in a folder, which may be on a USB drive or a network share.
//!
//! Only [`FolderBlobs::prepare`] creates [`BACKUP_FOLDER`]. It disappears with an unplugged drive, so a backup
//! then fails instead of filling the mount point.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use crate::{BackupError, BlobStore, RecoveryKey, Result};

/// The folder that holds all vaults at a destination.
pub const BACKUP_FOLDER: &str = "lanemesh-backups";
/// A temporary file of this age was left by an interrupted backup.
const ABANDONED_AFTER: Duration = Duration::from_hours(24);

/// Blobs are spread over subfolders by their last character, because FAT32 limits the size of a folder.
pub struct FolderBlobs(PathBuf);

fn classify(path: &Path, error: io::Error) -> BackupError {
    match error.kind() {
        ErrorKind::NotFound => BackupError::Absent(path.display().to_string()),
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => BackupError::Full,
        _ => BackupError::Failed(format!("cannot use {}: {error}", path.display())),
    }
}

fn sync_parent(path: &Path) -> io::Result<()> {
    let Some(parent) = path.parent() else {
        return Ok(());
    };
    match platform::files::sync_dir(parent) {
        // Some network file systems cannot sync a folder.
        Err(error) if error.kind() == ErrorKind::InvalidInput => Ok(()),
        result => result,
    }
}

fn ensure_folder(path: &Path) -> io::Result<()> {
    match fs::create_dir(path) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(()),
        result => result.and_then(|()| sync_parent(path)),
    }
}

impl FolderBlobs {
    /// Makes `destination` ready for backups. Its parent must exist.
    pub fn prepare(destination: &Path) -> Result<()> {
        ensure_folder(destination)
            .and_then(|()| ensure_folder(&destination.join(BACKUP_FOLDER)))
            .map_err(|error| classify(destination, error))
    }

    /// Opens the vault of `key` at a prepared destination for writing, and creates it if necessary.
    pub fn create(destination: &Path, key: &RecoveryKey) -> Result<FolderBlobs> {
        let vault = FolderBlobs(destination.join(BACKUP_FOLDER).join(key.vault_name()));
        ensure_folder(&vault.0)
            .and_then(|()| vault.remove_abandoned_files())
            .map_err(|error| classify(destination, error))?;
        Ok(vault)
    }

    /// Opens an existing vault without writing. `path` is a destination, its [`BACKUP_FOLDER`] or the vault.
    pub fn open(path: &Path, key: &RecoveryKey) -> Result<FolderBlobs> {
        path.read_dir().map_err(|error| classify(path, error))?;
        let places = [BACKUP_FOLDER, "", ".."].map(|place| path.join(place).join(key.vault_name()));
        let found = places.into_iter().find(|place| place.is_dir());
        found.map(FolderBlobs).ok_or(BackupError::NoBackup)
    }

    fn remove_abandoned_files(&self) -> io::Result<()> {
        for entry in self.0.read_dir()? {
            let path = entry?.path();
            let modified = path.metadata().and_then(|metadata| metadata.modified());
            let age = modified.ok().and_then(|time| time.elapsed().ok());
            if path.extension().is_some_and(|it| it == "tmp") && age > Some(ABANDONED_AFTER) {
                fs::remove_file(path)?;
            }
        }
        Ok(())
    }

    fn subfolder(&self, name: &str) -> PathBuf {
        self.0.join(String::from_iter(name.chars().last()))
    }

    fn write(&self, name: &str, temporary: &Path, bytes: &[u8]) -> io::Result<()> {
        let mut file = File::create_new(temporary)?;
        file.write_all(bytes)?;
        file.sync_all()?;
        // Drop the cached pages, so that reading the blob back tests the drive.
        platform::files::drop_cached_pages(&file);
        drop(file);
        ensure_folder(&self.subfolder(name))?;
        let path = self.subfolder(name).join(name);
        fs::rename(temporary, &path)?;
        sync_parent(&path)
    }

    fn names(&self) -> io::Result<BTreeSet<String>> {
        let mut names = BTreeSet::new();
        for subfolder in self.0.read_dir()? {
            let subfolder = subfolder?.path();
            if subfolder.is_dir() {
                for file in subfolder.read_dir()? {
                    names.extend(file?.file_name().into_string());
                }
            }
        }
        Ok(names)
    }

    /// Tells a missing blob, which is `None`, from a missing drive.
    fn optional<T>(&self, result: io::Result<T>) -> Result<Option<T>> {
        match result {
            Ok(value) => Ok(Some(value)),
            Err(error) if error.kind() == ErrorKind::NotFound && self.0.is_dir() => Ok(None),
            Err(error) => Err(classify(&self.0, error)),
        }
    }
}

impl BlobStore for FolderBlobs {
    fn list(&self) -> Result<BTreeSet<String>> {
        self.names().map_err(|error| classify(&self.0, error))
    }

    fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.optional(fs::read(self.subfolder(name).join(name)))
    }

    fn put(&self, name: &str, bytes: &[u8]) -> Result<()> {
        // Two lanes may write the same segment at once.
        let unique = SystemTime::UNIX_EPOCH
            .elapsed()
            .unwrap_or_default()
            .as_nanos();
        let temporary = self.0.join(format!("{name}.{unique:x}.tmp"));
        self.write(name, &temporary, bytes).map_err(|error| {
            let _ = fs::remove_file(&temporary);
            classify(&self.0, error)
        })
    }

    fn remove(&self, name: &str) -> Result<()> {
        let path = self.subfolder(name).join(name);
        self.optional(fs::remove_file(&path).and_then(|()| sync_parent(&path)))
            .map(drop)
    }
}
