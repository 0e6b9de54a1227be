//! A lane's data directory on the local file system.
//!
//! Invariants: only one process uses a directory at a time, small files are replaced atomically and durably,
//! and `quarantine` never overwrites a file. SQLite manages the database files itself.

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Once};

use futures::future::BoxFuture;
use platform::files::{self, make_private, private_dir, private_file};
use providers::{Disk, DiskError, SqliteLocation, WorkerHandle};

use crate::photos::{PHOTO_SUFFIX, PHOTOS_FOLDER};
use crate::reserve;
use crate::segments::{SEGMENT_SUFFIX, SEGMENTS_FOLDER};

/// The file locked by the process that uses the directory.
const LOCK_FILE: &str = "in-use.lock";
/// The maximum number of quarantined files with the same base name.
const QUARANTINED_FILES_MAX: u32 = 10_000;
/// The databases that a lane rebuilds from journals. Unlike a journal's, their damaged copies hold nothing unique.
const REBUILT_FILES: [&str; 2] = ["store.db", "raft.db"];

/// A data directory. It stays locked until this value is dropped and all of its workers have exited.
pub struct FileDisk {
    dir: PathBuf,
    lock: Arc<File>,
    restricted: Once,
}

impl FileDisk {
    /// Locks `dir` for this process, creating it with owner-only permissions if it does not exist. Fails if
    /// another process is using it.
    pub fn new(dir: impl Into<PathBuf>) -> Result<FileDisk, DiskError> {
        let dir = dir.into();
        let failed = |action| error_mapper(action, &dir);
        private_dir()
            .recursive(true)
            .create(&dir)
            .map_err(failed("create the directory"))?;
        let lock = private_file()
            .open(dir.join(LOCK_FILE))
            .map_err(failed("write to the directory"))?;
        match lock.try_lock() {
            Ok(()) => Ok(FileDisk {
                dir,
                lock: Arc::new(lock),
                restricted: Once::new(),
            }),
            Err(TryLockError::WouldBlock) => Err(failed("use the directory")(io::Error::new(
                io::ErrorKind::ResourceBusy,
                "another process is running in it; stop that process or choose another \
                 directory",
            ))),
            Err(TryLockError::Error(source)) => Err(failed("lock the directory")(source)),
        }
    }

    fn path(&self, file: &str) -> PathBuf {
        debug_assert!(
            !file.contains(['/', '\\']),
            "{file} is not a plain file name"
        );
        self.folder_of(file).join(file)
    }

    fn folder_of(&self, file: &str) -> PathBuf {
        subfolder_of(file).map_or_else(|| self.dir.clone(), |folder| self.dir.join(folder))
    }

    /// Removes other users' access to the directory, its files and its logs.
    ///
    /// This runs only once data is first stored, so pointing a command at the wrong directory does not change
    /// that directory's permissions.
    fn restrict_permissions(&self) {
        self.restricted.call_once(|| {
            let dirs = [self.dir.clone(), self.path("logs"), self.path("recorder")];
            let entries = dirs.iter().flat_map(fs::read_dir).flatten().flatten();
            // The trailing dot resolves the data directory if it is itself a symlink. Symlinks inside the
            // directory are not followed.
            for path in entries
                .map(|entry| entry.path())
                .chain([self.dir.join(".")])
            {
                if let Err(error) = make_private(&path) {
                    tracing::warn!(%error, "other users may be able to read {}", path.display());
                }
            }
        });
    }

    /// Makes file creations and renames in the folder of `file` durable.
    fn sync_dir(&self, file: &str) -> io::Result<()> {
        if subfolder_of(file).is_some() {
            files::sync_dir(&self.folder_of(file))?;
        }
        files::sync_dir(&self.dir)
    }
}

/// Segments and photos have folders of their own, because there are thousands of them.
fn subfolder_of(file: &str) -> Option<&'static str> {
    let kinds = [
        (SEGMENT_SUFFIX, SEGMENTS_FOLDER),
        (PHOTO_SUFFIX, PHOTOS_FOLDER),
    ];
    kinds
        .into_iter()
        .find_map(|(suffix, folder)| file.contains(suffix).then_some(folder))
}

fn error_mapper(action: &'static str, path: &Path) -> impl Fn(io::Error) -> DiskError + use<> {
    let file = path.display().to_string();
    move |source| DiskError {
        action,
        file: file.clone(),
        source,
    }
}

impl Disk for FileDisk {
    fn sqlite_location(&self, file: &str) -> SqliteLocation {
        self.restrict_permissions();
        SqliteLocation {
            path: self.path(file),
            vfs: None,
        }
    }

    fn read(&self, file: &str) -> Result<Option<Vec<u8>>, DiskError> {
        match fs::read(self.path(file)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error_mapper("read", &self.path(file))(error)),
        }
    }

    fn write(&self, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.restrict_permissions();
        let failed = error_mapper("write", &self.path(file));
        let temporary = self.path(&format!("{file}.new"));
        let write_temporary = || {
            let mut new = private_file().truncate(true).open(&temporary)?;
            new.write_all(bytes)?;
            new.sync_all()
        };
        if subfolder_of(file).is_some() {
            // The reserve is for the small files that a lane needs in order to start.
            let created = private_dir().recursive(true).create(self.folder_of(file));
            let written = created.and_then(|()| write_temporary());
            written
                .inspect_err(|_| drop(fs::remove_file(&temporary)))
                .map_err(&failed)?;
        } else {
            reserve::borrow_reserve(&self.dir, write_temporary).map_err(&failed)?;
        }
        fs::rename(&temporary, self.path(file)).map_err(&failed)?;
        self.sync_dir(file).map_err(&failed)
    }

    fn quarantine(&self, file: &str) -> Result<String, DiskError> {
        let failed = error_mapper("quarantine", &self.path(file));
        for n in 1..=QUARANTINED_FILES_MAX {
            let name = format!("{file}.damaged-{n}");
            // Only this process uses the directory, so nothing can take the name between the check and the
            // rename.
            if !self.path(&name).try_exists().map_err(&failed)? {
                fs::rename(self.path(file), self.path(&name)).map_err(&failed)?;
                self.sync_dir(file).map_err(&failed)?;
                return Ok(name);
            }
        }
        Err(failed(io::Error::other(
            "there are too many damaged files already; move them elsewhere",
        )))
    }

    fn remove(&self, file: &str) -> Result<(), DiskError> {
        let removed = match fs::remove_file(self.path(file)) {
            Ok(()) => self.sync_dir(file),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            failed => failed,
        };
        removed.map_err(error_mapper("remove", &self.path(file)))
    }

    /// Extends the file with zeros. Overwriting allocated space needs no file system metadata update, which
    /// makes a sync about one third faster than after an append.
    fn preallocate(&self, file: &str, bytes: u64) {
        let grow = || -> io::Result<()> {
            let mut file = OpenOptions::new().append(true).open(self.path(file))?;
            let missing = bytes.saturating_sub(file.metadata()?.len());
            io::copy(&mut io::repeat(0).take(missing), &mut file)?;
            file.sync_all()
        };
        if let Err(error) = grow() {
            tracing::debug!(%error, "could not preallocate {file}");
        }
    }

    fn retry_with_reserve(&self, retry: &mut dyn FnMut()) {
        reserve::lend(&self.dir, reserve::LOAN_BYTES_MAX, retry);
    }

    fn free_bytes(&self) -> Option<u64> {
        files::free_bytes(&self.dir)
    }

    fn make_room(&self) {
        for entry in fs::read_dir(&self.dir).into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            let is_rebuilt = REBUILT_FILES.iter().any(|file| name.starts_with(file));
            if is_rebuilt && name.contains(".damaged-") && fs::remove_file(entry.path()).is_ok() {
                tracing::warn!("deleted {name} to make room");
            }
        }
    }

    fn spawn_worker(&self, name: &str, worker: BoxFuture<'static, ()>) -> WorkerHandle {
        let lock = self.lock.clone();
        let (exit_sender, handle) = WorkerHandle::new();
        let runtime = tokio::runtime::Handle::try_current();
        let spawned = std::thread::Builder::new()
            .name(name.to_owned())
            .spawn(move || {
                // Enter the runtime so that the worker can use timers.
                let _entered = runtime.as_ref().map(tokio::runtime::Handle::enter);
                futures::executor::block_on(worker);
                drop(lock);
                drop(exit_sender);
            });
        // Without its worker, a database fails every request with `Closed`.
        if let Err(error) = spawned {
            tracing::error!("cannot start the worker {name}: {error}");
        }
        handle
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(unix)]
    #[test]
    fn writes_replace_the_file_and_are_private_to_the_owner() {
        use std::os::unix::fs::PermissionsExt;

        let dir = tempfile::tempdir().unwrap();
        let disk = FileDisk::new(dir.path().join("lane")).unwrap();
        assert_eq!(disk.read("key").unwrap(), None);
        disk.write("key", b"one").unwrap();
        disk.write("key", b"two").unwrap();
        assert_eq!(disk.read("key").unwrap(), Some(b"two".to_vec()));
        let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!(mode(&disk.path("key")), 0o600);
        assert_eq!(mode(&disk.dir), 0o700);
        disk.remove("key").unwrap();
        disk.remove("key").unwrap();
        assert_eq!(disk.read("key").unwrap(), None);
    }

    #[test]
    fn quarantine_never_overwrites_a_file() {
        let dir = tempfile::tempdir().unwrap();
        let disk = FileDisk::new(dir.path()).unwrap();
        for (content, name) in [("one", "a.damaged-1"), ("two", "a.damaged-2")] {
            disk.write("a", content.as_bytes()).unwrap();
            assert_eq!(disk.quarantine("a").unwrap(), name);
            assert_eq!(disk.read(name).unwrap(), Some(content.as_bytes().to_vec()));
        }
        assert_eq!(disk.read("a").unwrap(), None);
        assert_eq!(
            disk.quarantine("a").unwrap_err().source.kind(),
            io::ErrorKind::NotFound
        );
    }

    #[test]
    fn making_room_deletes_only_damaged_copies_of_what_was_rebuilt() {
        let dir = tempfile::tempdir().unwrap();
        let disk = FileDisk::new(dir.path()).unwrap();
        let files = [
            ("store.db.damaged-1", false),
            ("raft.db-wal.damaged-2", false),
            ("store.db", true),
            ("journal.db.damaged-1", true),
            ("customers.db.damaged-1", true),
        ];
        for (file, _) in files {
            disk.write(file, b"x").unwrap();
        }

        disk.make_room();
        for (file, is_kept) in files {
            assert_eq!(disk.read(file).unwrap().is_some(), is_kept, "{file}");
        }
    }

    #[test]
    fn only_one_process_can_use_a_directory() {
        let dir = tempfile::tempdir().unwrap();
        let disk = FileDisk::new(dir.path()).unwrap();
        let refusal = FileDisk::new(dir.path()).err().unwrap().to_string();
        assert_eq!(
            refusal,
            format!(
                "use the directory {}: another process is running in it; stop that process \
                 or choose another directory",
                dir.path().display()
            )
        );
        drop(disk);
        FileDisk::new(dir.path()).unwrap();
    }
}
