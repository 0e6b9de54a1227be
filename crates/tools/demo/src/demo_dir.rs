//! The demo directory: its lock, its setup state and its layout.
//!
//! Only one demo can use a directory at a time. Each setup step is recorded after it completes, so the next
//! run finishes an interrupted setup. Nothing is ever deleted.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use harness::robots::ProgressFile;
use lane::LANE_FILE;
use serde::{Deserialize, Serialize};

const STATE_FILE: &str = "demo.json";
const LOCK_FILE: &str = "demo.lock";
const CATALOG_FILE: &str = "catalog.csv";
const FORMAT: u32 = 1;
/// The maximum number of old directories kept next to the current one.
const OLD_MAX: u32 = 1000;

/// The saved setup state.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct State {
    format: u32,
    /// The loopback port of the demo's relay, which the lanes use to reach head office.
    hq_port: u16,
    /// The files imported so far. A sample file is identified by its import kind. A user-supplied catalog is
    /// identified by `items:` followed by its hash.
    imported: BTreeSet<String>,
}

/// A demo directory, locked by this process.
pub struct DemoDir {
    dir: PathBuf,
    state: State,
    /// The lock, which is held while the demo runs. The OS releases it no matter how the demo exits.
    _lock: File,
}

impl DemoDir {
    /// Opens and locks the directory, creating it if necessary.
    ///
    /// If `fresh` is set, any existing directory is first moved aside, and the path that it was moved to is
    /// returned. Fails if another demo is using the directory or if it contains unrelated files.
    pub fn open(dir: &Path, fresh: bool) -> Result<(DemoDir, Option<PathBuf>)> {
        let dir = std::path::absolute(dir)?;
        let moved = if fresh && dir.exists() {
            Some(archive(&dir)?)
        } else {
            None
        };
        fs::create_dir_all(&dir)
            .with_context(|| format!("cannot create the directory {}", dir.display()))?;
        ensure_demo_dir(&dir)?;
        let lock = lock(&dir)?;
        let state = match read_state(&dir)? {
            Some(state) => state,
            None => State {
                format: FORMAT,
                hq_port: find_free_port()?,
                imported: BTreeSet::new(),
            },
        };
        let demo_root = DemoDir {
            dir,
            state,
            _lock: lock,
        };
        demo_root.save_state()?;
        Ok((demo_root, moved))
    }

    /// Returns the path for display, relative to the current directory if possible.
    pub fn display_path(&self) -> &Path {
        match std::env::current_dir() {
            Ok(here) => self.dir.strip_prefix(here).unwrap_or(&self.dir),
            Err(_) => &self.dir,
        }
    }

    pub fn hq_dir(&self) -> PathBuf {
        self.dir.join("hq")
    }

    /// Returns the directory name for a lane. Lanes are numbered from 1.
    pub fn lane_dir_name(number: u32) -> String {
        format!("lane-{number}")
    }

    pub fn lane_dir(&self, number: u32) -> PathBuf {
        self.dir.join(DemoDir::lane_dir_name(number))
    }

    /// Returns the path of a file that holds a process's output.
    pub fn log_path(&self, name: &str) -> PathBuf {
        self.dir.join("logs").join(name)
    }

    /// Opens the file in which robots record their progress through the baskets from `source`.
    pub fn open_progress(&self, source: &str) -> Result<ProgressFile> {
        let path = self.dir.join("robots").join(format!("{source}.jsonl"));
        ProgressFile::open(&path).with_context(|| format!("cannot open {}", path.display()))
    }

    /// Returns whether lane `number` is a member of the store.
    pub fn has_lane(&self, number: u32) -> bool {
        self.lane_dir(number).join(LANE_FILE).exists()
    }

    /// Returns the file that names the current step of the setup. The window opens the lane once it is gone.
    pub fn step_file(&self) -> PathBuf {
        self.dir.join("setup-step.json")
    }

    pub fn hq_port(&self) -> u16 {
        self.state.hq_port
    }

    /// Picks a new port for the lanes to use when connecting to head office.
    pub fn change_hq_port(&mut self) -> Result<()> {
        self.state.hq_port = find_free_port()?;
        self.save_state()
    }

    pub fn is_imported(&self, key: &str) -> bool {
        self.state.imported.contains(key)
    }

    /// Returns whether the store uses a user-supplied catalog.
    pub fn has_custom_catalog(&self) -> bool {
        self.state
            .imported
            .iter()
            .any(|key| key.starts_with("items:"))
    }

    pub fn mark_imported(&mut self, key: &str) -> Result<()> {
        self.state.imported.insert(key.to_owned());
        self.save_state()
    }

    /// Saves the catalog so that robots can use its items in later runs.
    pub fn save_catalog(&self, bytes: &[u8]) -> Result<()> {
        self.write(CATALOG_FILE, bytes)
    }

    /// Returns the saved catalog, which may be gzip-compressed.
    pub fn read_catalog(&self) -> Result<Vec<u8>> {
        let path = self.dir.join(CATALOG_FILE);
        fs::read(&path).with_context(|| format!("cannot read {}", path.display()))
    }

    fn save_state(&self) -> Result<()> {
        let text = serde_json::to_string_pretty(&self.state)?;
        self.write(STATE_FILE, text.as_bytes())
    }

    /// Replaces a file atomically.
    pub fn write(&self, name: &str, bytes: &[u8]) -> Result<()> {
        let path = self.dir.join(name);
        let draft = self.dir.join(format!("{name}.new"));
        fs::write(&draft, bytes)
            .and_then(|()| fs::rename(&draft, &path))
            .with_context(|| format!("cannot write {}", path.display()))
    }
}

fn lock(dir: &Path) -> Result<File> {
    let path = dir.join(LOCK_FILE);
    let file = File::options()
        .create(true)
        .truncate(false)
        .write(true)
        .open(&path)
        .with_context(|| format!("cannot write {}", path.display()))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => bail!(
            "another demo is running on {}: stop it with Ctrl-C, or choose another \
             directory with --dir",
            dir.display()
        ),
        Err(TryLockError::Error(error)) => {
            Err(error).with_context(|| format!("cannot lock {}", path.display()))
        }
    }
}

/// Fails if the directory contains files that a demo did not create.
fn ensure_demo_dir(dir: &Path) -> Result<()> {
    if dir.join(STATE_FILE).exists() {
        return Ok(());
    }
    let begun = [STATE_FILE, LOCK_FILE, "demo.json.new"];
    for entry in fs::read_dir(dir)? {
        let name = entry?.file_name();
        if !begun.iter().any(|known| name == *known) {
            bail!(
                "{} contains a file that does not belong to a demo ({}): choose another \
                 directory with --dir",
                dir.display(),
                name.display()
            );
        }
    }
    Ok(())
}

fn archive(dir: &Path) -> Result<PathBuf> {
    ensure_demo_dir(dir)?;
    let not_running = lock(dir)?;
    for number in 1..=OLD_MAX {
        let mut name = dir.as_os_str().to_owned();
        name.push(format!(".old-{number}"));
        let archived = PathBuf::from(name);
        if !archived.exists() {
            fs::rename(dir, &archived)
                .or_else(|_| {
                    // Windows cannot rename a directory while any file in it is open.
                    drop(not_running);
                    fs::rename(dir, &archived)
                })
                .with_context(|| format!("cannot rename {}", dir.display()))?;
            return Ok(archived);
        }
    }
    bail!(
        "there are {OLD_MAX} old directories next to {}: remove some",
        dir.display()
    )
}

fn read_state(dir: &Path) -> Result<Option<State>> {
    let path = dir.join(STATE_FILE);
    let text = match fs::read_to_string(&path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
        text => text.with_context(|| format!("cannot read {}", path.display()))?,
    };
    let state: State = serde_json::from_str(&text).with_context(|| {
        format!(
            "{} is damaged: start over with --fresh, which renames the old directory",
            path.display()
        )
    })?;
    if state.format != FORMAT {
        bail!(
            "{} was written by a newer release: start over with --fresh",
            path.display()
        );
    }
    Ok(Some(state))
}

/// Returns a loopback port that is currently free.
pub fn find_free_port() -> Result<u16> {
    let listener =
        TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).context("cannot find a free port")?;
    Ok(listener.local_addr()?.port())
}

pub fn is_port_free(port: u16) -> bool {
    TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check_refused(dir: &Path, fresh: bool, expected: &str) {
        let error = DemoDir::open(dir, fresh).err().unwrap().to_string();
        assert!(error.contains(expected), "{error}");
    }

    #[test]
    fn setup_state_persists_across_runs() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("demo");
        let (mut first, _) = DemoDir::open(&dir, false).unwrap();
        first.mark_imported("items").unwrap();
        let port = first.hq_port();
        drop(first);
        let (again, moved) = DemoDir::open(&dir, false).unwrap();
        assert_eq!((again.hq_port(), moved), (port, None));
        assert!(again.is_imported("items") && !again.is_imported("taxes"));
        assert!(!again.has_custom_catalog());
    }

    #[test]
    fn only_one_demo_can_use_a_directory() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("demo");
        let first = DemoDir::open(&dir, false).unwrap();
        for fresh in [false, true] {
            check_refused(&dir, fresh, "is running on");
        }
        drop(first);
        assert!(DemoDir::open(&dir, false).is_ok());
    }

    #[test]
    fn a_fresh_demo_renames_the_old_directory() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("demo");
        for number in 0..3 {
            let (mut demo_root, moved) = DemoDir::open(&dir, true).unwrap();
            let expected = (number > 0).then(|| root.path().join(format!("demo.old-{number}")));
            assert_eq!(moved, expected);
            assert!(!demo_root.is_imported("items"));
            demo_root.mark_imported("items").unwrap();
        }
        assert!(root.path().join("demo.old-2").join(STATE_FILE).exists());
    }

    #[test]
    fn rejects_a_directory_with_unrelated_files() {
        let root = tempfile::tempdir().unwrap();
        fs::write(root.path().join("thesis.txt"), "years of work").unwrap();
        for fresh in [false, true] {
            check_refused(root.path(), fresh, "thesis.txt");
        }
        assert!(root.path().join("thesis.txt").exists());
    }

    #[test]
    fn reports_a_damaged_state_file() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("demo");
        drop(DemoDir::open(&dir, false).unwrap());
        fs::write(dir.join(STATE_FILE), "{").unwrap();
        check_refused(&dir, false, "--fresh");
    }
}
