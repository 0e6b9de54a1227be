//! Checks the lane data directories given on the command line: which store they belong to, and whether their
//! files are intact.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};

use api::API_ADDRESS_FILE;
use itertools::Itertools;
use lane::{Identity, LANE_FILE};
use ledger::StoreId;
use storage::check_databases;

use super::findings::{AuditCheck, Findings};

/// A file that exists once a lane has been started, even if its databases have since been deleted.
const STARTED_FILE: &str = "journal.db.status";
const JOURNAL_FILE: &str = "journal.db";
const STATE_FILE: &str = "store.db";

/// A lane's data directory.
pub struct LaneDataDir {
    pub path: PathBuf,
    pub identity: Identity,
    pub journal_is_intact: bool,
    pub state_is_intact: bool,
}

impl LaneDataDir {
    pub fn journal_location(&self) -> String {
        self.path.join(JOURNAL_FILE).display().to_string()
    }

    pub fn state_location(&self) -> String {
        self.path.join(STATE_FILE).display().to_string()
    }

    /// Whether a lane process is using this directory, or was killed while using it.
    pub fn may_be_running(&self) -> bool {
        self.path.join(API_ADDRESS_FILE).exists()
    }
}

/// Determines which store most of the directories belong to. Returns that store and its directories.
pub fn select_store(
    dirs: &[PathBuf],
    findings: &mut Findings,
) -> Option<(StoreId, Vec<(PathBuf, Identity)>)> {
    let mut identities = Vec::new();
    for dir in dirs {
        findings.record_checked(AuditCheck::DataDirs, 1);
        match identity(dir) {
            Ok(identity) => identities.push((dir.clone(), identity)),
            Err(reason) => {
                findings.report_problem(AuditCheck::DataDirs, &dir.display().to_string(), reason)
            }
        }
    }
    let store = majority_store(&identities)?;
    let mut kept: Vec<(PathBuf, Identity)> = Vec::new();
    for (path, identity) in identities {
        let location = path.display().to_string();
        let duplicate = kept.iter().find(|(_, known)| known.lane == identity.lane);
        if identity.store != store {
            let message = format!(
                "This lane belongs to a different store, {} ({}), and was skipped. Verify \
                 one store at a time.",
                identity.store, identity.store_name
            );
            findings.report_problem(AuditCheck::DataDirs, &location, message);
        } else if let Some((duplicate, _)) = duplicate {
            let message = format!(
                "This is the same lane as in {} and was skipped. List each lane once, and \
                 never run a cloned data directory.",
                duplicate.display()
            );
            findings.report_problem(AuditCheck::DataDirs, &location, message);
        } else {
            kept.push((path, identity));
        }
    }
    Some((store, kept))
}

fn identity(dir: &Path) -> Result<Identity, String> {
    let path = dir.join(LANE_FILE);
    let bytes =
        storage::read_checked_offline(dir, LANE_FILE).map_err(|error| match error.kind() {
            std::io::ErrorKind::NotFound => "This is not a lane's data directory.".into(),
            _ => format!("{} cannot be read: {error}.", path.display()),
        })?;
    Identity::parse(bytes).map_err(|error| format!("{error}."))
}

/// Returns the store that the most directories belong to. Ties go to the smaller id.
fn majority_store(identities: &[(PathBuf, Identity)]) -> Option<StoreId> {
    let stores = identities
        .iter()
        .map(|(_, identity)| identity.store)
        .sorted();
    let (_, store) = stores
        .dedup_with_count()
        .min_by_key(|(count, _)| Reverse(*count))?;
    Some(store)
}

/// Checks a directory's database files. Returns `None` if the lane was never started.
pub fn check_files(
    path: PathBuf,
    identity: Identity,
    findings: &mut Findings,
) -> Option<LaneDataDir> {
    if !path.join(JOURNAL_FILE).exists() && !path.join(STARTED_FILE).exists() {
        findings.add_note(format!("{} was never started.", path.display()));
        return None;
    }
    let mut lane_dir = LaneDataDir {
        path,
        identity,
        journal_is_intact: true,
        state_is_intact: true,
    };
    for (file, checked) in check_databases(&lane_dir.path) {
        findings.record_checked(AuditCheck::Files, 1);
        let Err(error) = checked else {
            continue;
        };
        let location = lane_dir.path.join(file).display().to_string();
        let message = format!("{error}. Its contents were not checked.");
        findings.report_problem(AuditCheck::Files, &location, message);
        match file {
            JOURNAL_FILE => lane_dir.journal_is_intact = false,
            STATE_FILE => lane_dir.state_is_intact = false,
            _ => {}
        }
    }
    Some(lane_dir)
}
