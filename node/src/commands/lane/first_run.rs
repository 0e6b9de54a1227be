//! First-time setup, for when the data directory has no lane yet or the store has no employees.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use api::{FirstRun, NewOwner, NewStore, RestoreFault, RestoreRequest, RestoreSummary, SetupFault};
use catalog::Language;
use jiff::tz::TimeZone;
use lane::{Identity, InvitationCode, JoinError, LANE_FILE, Lane};
use lane_http::pins;
use ledger::LaneRecord;

use super::LaneArgs;
use crate::commands::join::{JoinArgs, join_again, join_store};
use crate::commands::{restore, store};
use crate::production::{RunningLane, lock_dir, start_lane};

/// The time to spend searching for a store's other lanes, in seconds.
const JOIN_TIMEOUT_S: u64 = 30;

/// Returns whether a data directory has no lane yet.
pub fn has_no_lane(dir: &std::path::Path) -> bool {
    !dir.join(LANE_FILE).exists()
}

/// Returns whether setup can use a directory. One that has lost only its identity still holds sales.
pub fn is_unused(dir: &std::path::Path) -> bool {
    has_no_lane(dir) && lock_dir(dir).is_ok_and(|disk| lane::check_restorable(&disk).is_ok())
}

/// Returns the setup step that a lane needs, if any.
pub fn required_step(lane: Option<&Lane>) -> Option<FirstRun> {
    let Some(lane) = lane else {
        return Some(FirstRun::NoLane);
    };
    let people = lane.store.view_tentative(|store| store.employees());
    // Only the first lane needs setup. A lane that has joined will receive the employees shortly.
    let is_first = lane.store.identity().number == 1;
    // A failed read must not open setup, in which anyone can become a manager.
    let nobody = people.is_ok_and(|people| people.is_empty());
    (is_first && nobody).then_some(FirstRun::NoEmployees)
}

/// Returns the machine's time zone, unless it is one such as UTC that suggests it was never configured.
pub fn machine_time_zone() -> Option<String> {
    let zone = TimeZone::system();
    let name = zone.iana_name()?;
    (name.contains('/') && !name.starts_with("Etc/")).then(|| name.to_owned())
}

/// Creates the first lane of a new store and starts it.
pub async fn create_lane(args: &LaneArgs, new: &NewStore) -> Result<RunningLane, SetupFault> {
    lane::validate_new_store(new)?;
    // An earlier attempt may have created the lane and then failed to start it.
    if has_no_lane(&args.dir) {
        let lane_name = i18n::store::RegisterName { number: 1 }.localize(new.language);
        store::create(&args.dir, new.name.clone(), lane_name).map_err(not_saved)?;
    }
    start(args).await
}

/// Joins a store and starts the new lane. An empty `lane_name` stands for the default name in `language`.
pub async fn join_lane(
    args: &LaneArgs,
    code: String,
    mut lane_name: String,
    language: Language,
) -> Result<RunningLane, SetupFault> {
    InvitationCode::parse(&code).map_err(|_| SetupFault::JoinCode)?;
    if lane_name.is_empty() {
        lane_name = default_name(language);
    }
    if !api::is_name(&lane_name) {
        return Err(SetupFault::RegisterName);
    }
    let join = JoinArgs {
        dir: args.dir.clone(),
        code,
        lane_name,
        wait: JOIN_TIMEOUT_S,
        network: args.options.network.clone(),
    };
    if has_no_lane(&args.dir) {
        join_store(&join).await.map_err(join_fault)?;
    }
    start(args).await
}

fn default_name(language: Language) -> String {
    let number = LaneRecord::NUMBER_PLACEHOLDER;
    i18n::store::RegisterName { number }.localize(language)
}

/// Joins the store again on behalf of a lane whose directory is locked. This takes effect at the next start.
pub async fn rejoin_lane(
    args: &LaneArgs,
    old: Option<&Identity>,
    code: String,
    language: Language,
) -> Result<(), SetupFault> {
    InvitationCode::parse(&code).map_err(|_| SetupFault::JoinCode)?;

    let mut join = JoinArgs {
        dir: args.dir.clone(),
        code,
        lane_name: old.map_or_else(|| default_name(language), |old| old.lane_name.clone()),
        wait: JOIN_TIMEOUT_S,
        network: args.options.network.clone(),
    };
    // The old lane still has its port.
    join.network.port = None;

    let joined = join_again(&join, old).await;
    joined.map(drop).map_err(join_fault)
}

pub async fn set_up_store(lane: &Lane, new: NewStore) -> Result<NewOwner, SetupFault> {
    let pin_hash = pins::hash(&new.pin.0, lane.providers().random.as_ref());
    lane.changes.set_up_store(new, pin_hash).await
}

pub fn drives_with_backups() -> Vec<String> {
    let drives = platform::machine::mounted_drives().into_iter();
    let drives = drives.filter(|drive| drive.join(backup::BACKUP_FOLDER).is_dir());
    drives.map(|drive| drive.display().to_string()).collect()
}

/// Restores a store from a backup, and keeps `percent_done` up to date.
pub async fn restore_lane(
    args: &LaneArgs,
    request: RestoreRequest,
    percent_done: Arc<AtomicU8>,
) -> Result<RestoreSummary, RestoreFault> {
    let progress = Box::new(move |percent| percent_done.store(percent, Ordering::Relaxed));
    progress(0);
    let dir = args.dir.clone();
    let restored = tokio::task::spawn_blocking(move || restore::restore(&dir, request, progress));
    restored
        .await
        .or(Err(RestoreFault::NotSaved))?
        .map_err(|error| {
            tracing::warn!("cannot restore a store: {error:#}");
            restore::fault(&error)
        })
}

pub async fn start(args: &LaneArgs) -> Result<RunningLane, SetupFault> {
    let started = start_lane(&args.dir, &args.options).await;
    started.map_err(|error| not_saved(error.into()))
}

fn join_fault(error: anyhow::Error) -> SetupFault {
    let fault = match error.downcast_ref() {
        Some(JoinError::Refused(_) | JoinError::Impostor) => SetupFault::JoinCode,
        Some(JoinError::NoneFound(_) | JoinError::Unreachable(_)) => SetupFault::StoreNotFound,
        Some(JoinError::Identity(_)) | None => SetupFault::NotSaved,
    };
    tracing::warn!("cannot join a store: {error:#}");
    fault
}

fn not_saved(error: anyhow::Error) -> SetupFault {
    tracing::error!("cannot create the lane: {error:#}");
    SetupFault::NotSaved
}
