//! `lanemesh restore`: restores a store from a backup, as a new lane.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, bail};
use api::{BackupDestination, RecoveryKeyText, RestoreFault, RestoreRequest, RestoreSummary};
use backup::{BackupError, BlobStore, FolderBlobs, RecoveryKey, RecoveryKeyError, Vault};
use clap::Args;
use hq_http::{EnrollmentCode, HqBlobs};
use lane::{EnrollError, RestoreDeps, RestoreError};
use ledger::LaneRecord;
use serde_json::json;
use sync::HqLinkError;
use tokio::runtime::Handle;

use crate::production::{HttpHqConnector, SystemClock, SystemRandom, lock_dir, open_key};
use crate::report::Report;

#[derive(Args)]
pub struct StoreRestoreArgs {
    /// An empty data directory for the new lane.
    dir: PathBuf,
    /// The drive or folder that holds the backups.
    #[arg(long, value_name = "FOLDER", required_unless_present = "from_hq")]
    from: Option<PathBuf>,
    /// Use the backups at head office.
    #[arg(long, conflicts_with = "from", requires = "hq_code")]
    from_hq: bool,
    /// Read the recovery key from this file, or from stdin if it is `-` [default: prompt].
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    /// The code from `lanemesh hq enroll --store`. Head office then supplies the sales since the backup.
    #[arg(long, value_name = "CODE")]
    hq_code: Option<String>,
    /// Restore without contacting head office. Its newer sales arrive after `lanemesh enroll`.
    #[arg(long, conflicts_with = "hq_code")]
    without_hq: bool,
}

pub fn run(args: StoreRestoreArgs) -> Result<Report> {
    let request = RestoreRequest {
        source: args.from.map_or(BackupDestination::HeadOffice, |path| {
            BackupDestination::Folder(path.display().to_string())
        }),
        key: RecoveryKeyText(read_key(args.key_file.as_deref())?),
        hq_code: args.hq_code.map(model::Pin),
        without_hq: args.without_hq,
        language: catalog::Language::default(),
    };
    let runtime = super::runtime()?;
    let _entered = runtime.enter();
    let summary = restore(&args.dir, request, Box::new(super::backup::show_progress));
    let summary = summary.context("the store was not restored")?;
    let text = format!(
        "{}\nStart it with: lanemesh lane {}",
        describe(&summary),
        args.dir.display()
    );
    Ok(Report::ok(text, json!(summary)))
}

fn read_key(file: Option<&Path>) -> Result<String> {
    let key = match file {
        Some(file) if file == Path::new("-") => std::io::read_to_string(std::io::stdin()),
        Some(file) => std::fs::read_to_string(file),
        None if super::is_interactive() => rpassword::prompt_password("Recovery key: "),
        None => bail!("the recovery key is missing: pass a file that contains it with --key-file"),
    };
    key.context("cannot read the recovery key")
}

/// Restores a store into `dir`. This blocks, and needs the context of a runtime.
pub fn restore(
    dir: &Path,
    request: RestoreRequest,
    progress: Box<dyn Fn(u8) + Send + Sync>,
) -> Result<RestoreSummary> {
    let key: RecoveryKey = request.key.0.trim().parse()?;
    let hq_code = request.hq_code.map(|code| code.0.trim().to_owned());
    let code = hq_code
        .as_deref()
        .map(str::parse::<EnrollmentCode>)
        .transpose();
    let code = code.map_err(|error| RestoreError::from(EnrollError::Invalid(error.to_string())))?;
    let mut source = request.source;
    let blobs: Arc<dyn BlobStore> = match &mut source {
        BackupDestination::Folder(path) => {
            let blobs = FolderBlobs::open(Path::new(path), &key).map_err(RestoreError::from)?;
            let absolute = std::path::absolute(&path)?;
            let drive = absolute
                .components()
                .take_while(|part| part.as_os_str() != backup::BACKUP_FOLDER);
            *path = PathBuf::from_iter(drive).display().to_string();
            Arc::new(blobs)
        }
        BackupDestination::HeadOffice => {
            let code = code.context("a restore from head office needs an enrollment code")?;
            Arc::new(HqBlobs::for_recovery(
                code.address(),
                &key,
                Handle::current(),
            )?)
        }
    };
    let disk = lock_dir(dir)?;
    lane::check_restorable(&disk)?;
    let lane_key = open_key(&disk)?;
    let number = LaneRecord::NUMBER_PLACEHOLDER;
    let restored = lane::restore_store(RestoreDeps {
        disk,
        clock: Arc::new(SystemClock::new()),
        random: Arc::new(SystemRandom),
        peer: lane_key.peer_id(),
        lane_name: i18n::store::RegisterName { number }.localize(request.language),
        vault: Vault::new(blobs, &key),
        source,
        hq: Arc::new(HttpHqConnector(lane_key)),
        hq_code,
        without_hq: request.without_hq,
        progress,
    });
    Ok(Handle::current().block_on(restored)?)
}

/// Classifies an error of [`restore`] for the window.
pub fn fault(error: &anyhow::Error) -> RestoreFault {
    match error.downcast_ref() {
        None if error.is::<RecoveryKeyError>() => RestoreFault::Key,
        Some(RestoreError::AllDamaged) => RestoreFault::Damaged,
        Some(RestoreError::Backup(BackupError::Newer)) => RestoreFault::Newer,
        Some(RestoreError::Backup(_)) => RestoreFault::NotFound,
        Some(RestoreError::HqCodeNeeded(_)) => RestoreFault::HqCodeNeeded,
        Some(RestoreError::HeadOffice(EnrollError::Link(HqLinkError::Unreachable(_)))) => {
            RestoreFault::HqUnreachable
        }
        Some(RestoreError::HeadOffice(_)) => RestoreFault::HqCodeRefused,
        _ => RestoreFault::NotSaved,
    }
}

fn describe(summary: &RestoreSummary) -> String {
    let RestoreSummary {
        store_name,
        number,
        backup_at,
        damaged_backups,
        missing_segments,
        ..
    } = summary;
    let mut lines = vec![format!(
        "Restored '{store_name}' from the backup of {backup_at}, as lane {number}."
    )];
    lines.extend(
        summary
            .receipts_from_hq
            .map(|count| format!("Newer receipts from head office: {count}")),
    );
    lines.push(
        "The old lanes were retired. Anything that they did after these times is missing:"
            .to_owned(),
    );
    lines.extend(summary.lanes.iter().map(|lane| {
        let until = lane.known_until.unwrap_or(*backup_at);
        format!("  lane {} ({}): {until}", lane.number, lane.name)
    }));
    if *damaged_backups > 0 {
        lines.push(format!(
            "warning: damaged backups that were skipped: {damaged_backups}"
        ));
    }
    if *missing_segments > 0 {
        lines.push(format!("warning: segments of old receipts that the backup lacks: {missing_segments}. Balances are \
             not affected, and head office supplies them if it can."));
    }
    if summary.needs_enrollment {
        lines.push(
            "warning: nothing is exchanged with head office until you run `lanemesh enroll`."
                .to_owned(),
        );
    }
    lines.push("Older balances and returns need a manager's approval until the exception that reports this \
         restore is settled.\nIf an old lane turns up, `lanemesh join` adds its sales.".to_owned());
    lines.join("\n")
}
