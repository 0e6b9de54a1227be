//! `lanemesh backup`: backs up a store from a running or a stopped lane, and lists and checks its backups.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use api::{BackupDestination, BackupReply, BackupRequest, BackupStatus};
use backup::{BackupError, BackupManifest, BlobStore, FolderBlobs, RecoveryKey, Vault};
use clap::Args;
use hq_http::HqBlobs;
use lane::{BackupRecords, Identity, IdentityError, LANE_FILE};
use lane_http::LaneClient;
use providers::Clock;
use serde_json::{Value, json};
use tokio::runtime::Handle;

use super::access::{AuthArgs, into_user_error};
use crate::production::{SystemBackupMedia, SystemClock, lock_dir, open_key, signing_key};
use crate::report::Report;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
const HEAD_OFFICE: &str = "head office";

#[derive(Args)]
pub struct StoreBackupArgs {
    /// The data directory of any lane of the store. The lane may be running.
    dir: PathBuf,
    /// Back up to this folder or drive, now and at every end of day.
    #[arg(long, value_name = "FOLDER", group = "destination")]
    to: Option<PathBuf>,
    /// Back up to head office, now and at every end of day.
    #[arg(long, group = "destination")]
    to_hq: bool,
    /// Stop backing up to the destination that --to or --to-hq names. Its backups are kept.
    #[arg(long, group = "action", requires = "destination")]
    stop: bool,
    /// List the backups instead of making one.
    #[arg(long, group = "action")]
    list: bool,
    /// Read and verify every backup instead of making one.
    #[arg(long, group = "action")]
    check: bool,
    /// Show the recovery key.
    #[arg(long, group = "action", conflicts_with = "destination")]
    show_key: bool,
    /// Replace the recovery key, for example after a theft. The lane must be running.
    #[arg(long, group = "action", conflicts_with = "destination")]
    new_key: bool,
    #[command(flatten)]
    auth: AuthArgs,
}

pub fn run(args: &StoreBackupArgs) -> Result<Report> {
    let read = |file: &str| storage::read_checked_offline(&args.dir, file).ok();
    let identity = Identity::parse(read(LANE_FILE).ok_or(IdentityError::NoLane)?)?;
    let records = BackupRecords::read(&read);
    let key = || {
        records.key().context("this lane has no recovery key: start it together with another lane of the store, or use --new-key")
    };
    let chosen = match &args.to {
        Some(path) => {
            let path = PathBuf::from_iter(std::path::absolute(path)?.components());
            Some(BackupDestination::Folder(path.display().to_string()))
        }
        None => args.to_hq.then_some(BackupDestination::HeadOffice),
    };
    let known = records.destinations();
    let is_about_key = args.show_key || args.new_key;
    ensure!(
        is_about_key || chosen.is_some() || !known.is_empty(),
        "this lane has no backup destination: add --to FOLDER or --to-hq"
    );
    let runtime = super::runtime()?;
    let _entered = runtime.enter();
    let request = match chosen {
        _ if args.list || args.check => {
            let destinations = chosen.map_or(known, |it| vec![it]);
            return Ok(inspect(&identity, key()?, &destinations, args.check));
        }
        Some(destination) if args.stop => {
            ensure!(
                known.contains(&destination),
                "this lane does not back up to {}",
                destination.name(HEAD_OFFICE)
            );
            BackupRequest::Remove { destination }
        }
        // Preparing a known destination again could fill the mount point of an unplugged drive.
        Some(destination) if known.contains(&destination) => BackupRequest::Start,
        Some(destination) => BackupRequest::Add { destination },
        None if args.show_key => BackupRequest::ShowKey,
        None if args.new_key => BackupRequest::ReplaceKey,
        None => BackupRequest::Start,
    };
    // A running lane holds the directory's lock.
    let Ok(disk) = lock_dir(&args.dir) else {
        return runtime.block_on(ask_running_lane(args, request));
    };
    let media = SystemBackupMedia {
        dir: args.dir.clone(),
        store: identity.store,
        lane_key: open_key(&disk)?,
        runtime: Handle::current(),
    };
    match request {
        BackupRequest::ShowKey => return Ok(key_report(&key()?.reveal())),
        BackupRequest::ReplaceKey => {
            bail!("start the lane first, so that the other lanes learn the new key")
        }
        BackupRequest::Remove { destination } => {
            BackupRecords::edit(&disk, |records| records.remove(&destination))?;
            return Ok(stopped_report());
        }
        BackupRequest::Add { destination } => {
            lane::prepare_backup_destination(&media, &destination, identity.hq.as_ref())?;
            lane::add_backup_destination(&disk, destination)?;
        }
        BackupRequest::Start | BackupRequest::Status => {}
    }

    let signer = signing_key(&media.lane_key);
    let now_ms = SystemClock::new().wall_ms();
    let status =
        lane::back_up_stopped_lane(&args.dir, &disk, &signer, &media, now_ms, show_progress);
    Ok(result_report(
        &status.context("no backup was made. Start the lane and try again")?,
        now_ms,
    ))
}

pub(super) fn show_progress(percent: u8) {
    if std::io::stderr().is_terminal() {
        eprint!("{percent:>3}%\r");
    }
}

async fn ask_running_lane(args: &StoreBackupArgs, request: BackupRequest) -> Result<Report> {
    let client = LaneClient::from_dir(&args.dir)?;
    let started_ms = client.view().await?.now.unix_ms;
    let mut status = if request == BackupRequest::Start {
        client.start_backup().await.map_err(into_user_error)?
    } else {
        let manager = args.auth.authorized_client(&args.dir).await?;
        match manager
            .backup_request(&request)
            .await
            .map_err(into_user_error)?
        {
            BackupReply::Key(key) => return Ok(key_report(&key.0)),
            BackupReply::Status(_) if args.stop => return Ok(stopped_report()),
            BackupReply::Status(status) => status,
        }
    };
    while let Some(percent) = status.percent_done {
        show_progress(percent);
        tokio::time::sleep(POLL_INTERVAL).await;
        status = client.backup_status().await?;
    }
    Ok(result_report(&status, started_ms))
}

pub(super) fn describe_key(key: &str) -> String {
    format!(
        "Recovery key: {key}\nWrite it down and keep it outside the store. No backup can be restored without it."
    )
}

fn key_report(key: &str) -> Report {
    Report::ok(describe_key(key), json!({ "recovery_key": key }))
}

fn stopped_report() -> Report {
    Report::done("This lane no longer backs up there. The existing backups were kept.")
}

/// Reports success only for the destinations whose last backup began at `started_ms` or later.
fn result_report(status: &BackupStatus, started_ms: u64) -> Report {
    let mut is_ok = true;
    let own = status.destinations.iter().filter(|it| it.this_lane);
    let lines = Vec::from_iter(own.map(|it| {
        let name = it.destination.name(HEAD_OFFICE);
        if it.problem.is_none() && it.last.is_some_and(|last| last.unix_ms >= started_ms) {
            return format!("Backed up to {name} and read back: {} kB of new data.", it.bytes_written.div_ceil(1000));
        }
        is_ok = false;
        let unknown = "the lane could not record the result: check its disk, and run this command with --list";
        format!("error: {name}: {}", it.problem.as_deref().unwrap_or(unknown))
    }));
    Report::from_check(
        is_ok,
        lines.join("\n"),
        json!({ "ok": is_ok, "backup": status }),
    )
}

/// Describes the store's backups for `lanemesh status`.
pub(super) fn describe_status(status: &BackupStatus) -> String {
    let mut text = match status.last {
        Some(last) => format!("last backup {last}"),
        None => "no backup yet: see `lanemesh backup --help`".to_owned(),
    };
    for it in &status.destinations {
        let name = it.destination.name(HEAD_OFFICE);
        text.extend(
            it.problem
                .iter()
                .map(|problem| format!("\nnote: backup of {} to {name}: {problem}", it.lane_name)),
        );
    }
    text
}

/// A generation, and whether it is intact if it was checked.
type Generation = (BackupManifest, Option<bool>);

/// Returns the generations at a destination, and the number of damaged files.
fn read_vault(
    identity: &Identity,
    key: &RecoveryKey,
    destination: &BackupDestination,
    is_check: bool,
) -> Result<(Vec<Generation>, usize)> {
    let blobs: Arc<dyn BlobStore> = match destination {
        BackupDestination::Folder(path) => Arc::new(FolderBlobs::open(Path::new(path), key)?),
        BackupDestination::HeadOffice => {
            let hq = identity
                .hq
                .as_ref()
                .context("the store has no head office")?;
            Arc::new(HqBlobs::for_recovery(
                &hq.address.parse()?,
                key,
                Handle::current(),
            )?)
        }
    };
    let vault = Vault::new(blobs, key);
    let (generations, damaged): (Vec<_>, _) = if is_check {
        let check = vault.check(&mut |done, total| show_progress((done * 100 / total) as u8))?;
        (
            check
                .generations
                .into_iter()
                .map(|(it, is_intact)| (it, Some(is_intact)))
                .collect(),
            check.damaged.len(),
        )
    } else {
        let listing = vault.list()?;
        (
            listing
                .generations
                .into_iter()
                .map(|it| (it, None))
                .collect(),
            listing.damaged.len(),
        )
    };
    ensure!(generations.len() + damaged > 0, BackupError::NoBackup);
    Ok((generations, damaged))
}

fn describe_generation((manifest, is_intact): &Generation) -> (String, Value) {
    let BackupManifest {
        number,
        header,
        segments_missing,
        ..
    } = manifest;
    let mut line = format!("  {number:>4}  {}  {}", header.created_at, header.lane_name);
    line.extend(is_intact.map(|is_intact| if is_intact { "  intact" } else { "  DAMAGED" }));
    line.extend((*segments_missing > 0).then(|| format!("  lacks {segments_missing} segments")));
    let json = json!({
        "number": number,
        "created_ms": header.created_ms,
        "lane_name": header.lane_name,
        "segments": manifest.segments.len(),
        "segments_missing": segments_missing,
        "intact": is_intact,
    });
    (line, json)
}

fn inspect(
    identity: &Identity,
    key: &RecoveryKey,
    destinations: &[BackupDestination],
    is_check: bool,
) -> Report {
    let mut is_ok = true;
    let mut lines = Vec::new();
    let mut all = Vec::new();
    for destination in destinations {
        let (generations, error) = match read_vault(identity, key, destination, is_check) {
            Ok((generations, 0)) => (generations, None),
            Ok((generations, damaged)) => (
                generations,
                Some(format!(
                    "damaged files: {damaged}. A new backup rewrites those that it needs. If this happens again, replace the drive"
                )),
            ),
            Err(error) => (Vec::new(), Some(format!("{error:#}"))),
        };
        let (described, generations): (Vec<_>, Vec<_>) =
            generations.iter().map(describe_generation).unzip();
        lines.push(destination.name(HEAD_OFFICE).to_owned());
        lines.extend(described);
        lines.extend(error.iter().map(|error| format!("  error: {error}")));
        is_ok &= error.is_none();
        all.push(json!({ "destination": destination, "generations": generations, "error": error }));
    }
    Report::from_check(
        is_ok,
        lines.join("\n"),
        json!({ "ok": is_ok, "destinations": all }),
    )
}
