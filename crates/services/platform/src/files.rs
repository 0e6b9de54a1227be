//! File permissions, durability and identity.
//!
//! A *private* file is accessible only to its owner. Windows has no permission bits, so there it inherits the
//! access rules of its directory instead.

use std::fs::{DirBuilder, File, Metadata, OpenOptions};
use std::io;
#[cfg(unix)]
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

#[cfg(unix)]
use rustix::fs::{Mode, OFlags};

/// Makes all files and directories that this process creates private, including those that libraries create.
pub fn set_private_umask() {
    #[cfg(unix)]
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
}

/// Returns options that open a file for writing without truncating it. A missing file is created as private.
pub fn private_file() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(false);
    #[cfg(unix)]
    options.mode(0o600);
    options
}

/// Like [`private_file`], for a file that its owner can execute.
pub fn private_program() -> OpenOptions {
    let mut options = private_file();
    #[cfg(unix)]
    options.mode(0o700);
    options
}

/// Returns a builder that creates private directories.
pub fn private_dir() -> DirBuilder {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    builder.mode(0o700);
    builder
}

/// Makes an existing file or directory private, unless it is a symlink.
pub fn make_private(path: &Path) -> io::Result<()> {
    let metadata = path.symlink_metadata()?;

    // Even a change to the same mode updates the change time, by which a lane detects copied files.
    #[cfg(unix)]
    if !metadata.is_symlink() && metadata.mode() & 0o077 != 0 {
        std::fs::set_permissions(path, PermissionsExt::from_mode(metadata.mode() & 0o700))?;
    }
    Ok(())
}

/// Returns options that open a device without making it the controlling terminal. Reads and writes do not
/// block, except on Windows.
pub fn nonblocking_device() -> OpenOptions {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    options.custom_flags((OFlags::NONBLOCK | OFlags::NOCTTY).bits().cast_signed());
    options
}

/// Makes creations, renames and removals in `dir` durable. Like SQLite, this does nothing on Windows, where a
/// power failure can therefore undo the latest ones.
pub fn sync_dir(dir: &Path) -> io::Result<()> {
    #[cfg(unix)]
    File::open(dir)?.sync_all()?;
    Ok(())
}

/// Asks Linux to drop a synced file from its cache, so that the next read comes from the drive.
pub fn drop_cached_pages(file: &File) {
    #[cfg(target_os = "linux")]
    let _ = rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed);
}

/// Returns a file's inode number, or `None` on Windows.
pub fn inode(metadata: &Metadata) -> Option<u64> {
    cfg_select! {
        unix => Some(metadata.ino()),
        _ => None,
    }
}

/// Returns the space that this user can still use on the disk that holds `dir`, if the system can tell.
pub fn free_bytes(dir: &Path) -> Option<u64> {
    #[cfg(unix)]
    return rustix::fs::statvfs(dir)
        .ok()
        .map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize));
    #[cfg(not(unix))]
    {
        let _ = dir;
        None
    }
}
