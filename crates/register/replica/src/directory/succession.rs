//! Succession: a machine that has reason to doubt its identity continues as a new lane.
//!
//! Invariant: once a lane's marker file exists, that lane never starts again. The marker names the lane, so writing
//! the successor's identity is the single step that completes a succession.

pub mod evidence;

use std::time::Duration;

use ledger::{Admission, LaneId, LaneRecord, LaneSigner, SuccessionCause, draw_lane_number};
use providers::{DiskError, PeerId, Random, SharedClock, SharedDisk};
use storage::{StateDb, remove_checked, write_checked};

use crate::base::error::LaneError;
use crate::base::fault::MembershipFault;
use crate::base::identity::{Identity, IdentityError};
use crate::context::Core;
use crate::repair::END_FILE;
use crate::services::custody::Custody;
use crate::services::host::PRINT_QUEUE_FILE;

const RETRY_DELAY: Duration = Duration::from_millis(100);

fn marker_file(lane: LaneId) -> String {
    format!("doubted-{}", lane.short())
}

/// Records durably that the directory's lane, if it has one, must not start again.
pub fn doubt_identity(disk: &SharedDisk, cause: SuccessionCause) -> Result<(), DiskError> {
    let identity = match Identity::read(disk) {
        Ok(identity) => identity,
        Err(IdentityError::Disk(error)) => return Err(error),
        Err(IdentityError::NoLane | IdentityError::Unreadable(_)) => return Ok(()),
    };

    let bytes = serde_json::to_vec(&cause).expect("plain data always encodes");
    disk.write(&marker_file(identity.lane), &bytes)
}

/// Returns the reason that `lane` must not start, if there is one.
pub fn read_doubt(disk: &SharedDisk, lane: LaneId) -> Result<Option<SuccessionCause>, DiskError> {
    let marker = disk.read(&marker_file(lane))?;
    // A damaged marker must not retire a lane that may be running.
    Ok(marker.map(|bytes| serde_json::from_slice(&bytes).unwrap_or(SuccessionCause::Copied)))
}

/// Whether the directory needs [`appoint_successor`] before it can start. After a failed read it is left as it
/// is, because starting the lane reads both files again and reports the error.
pub fn is_identity_doubted(disk: &SharedDisk) -> bool {
    Identity::read(disk)
        .is_ok_and(|identity| matches!(read_doubt(disk, identity.lane), Ok(Some(_))))
}

/// Hands a stopped directory to a new lane with the key `new_peer`, and returns its identity. This can be repeated
/// after a crash, and changes nothing if the identity is no longer in doubt.
pub fn appoint_successor(
    disk: &SharedDisk,
    clock: &SharedClock,
    random: &dyn Random,
    old_key: &dyn LaneSigner,
    new_peer: &PeerId,
) -> Result<Identity, LaneError> {
    let old = Identity::read(disk)?;
    let Some(cause) = read_doubt(disk, old.lane)? else {
        return Ok(old);
    };

    crate::replication::signed_entries::sign_before_rejoin(disk, old_key)?;
    consensus::forget_node(disk)?;
    Custody::forget_deposit(disk)?;
    // The successor's journal is known to be empty, even if the file has to be rebuilt.
    write_checked(disk.as_ref(), END_FILE, &1_u64.to_be_bytes())?;
    if !cause.replaces_predecessor() {
        // The other machine may have printed these jobs.
        remove_checked(disk.as_ref(), PRINT_QUEUE_FILE)?;
    }

    let mut taken = vec![old.number];
    // A damaged state must not prevent the succession.
    taken.extend(
        read_lanes(disk)
            .unwrap_or_default()
            .iter()
            .map(|lane| lane.number),
    );
    let admission = Admission {
        store: old.store,
        lane: LaneId(random.next_id()),
        peer: new_peer.0.clone(),
        name: old.lane_name.clone(),
        number: draw_lane_number(random.next_id(), &taken),
        sponsor: old.lane,
        inviter: None,
        at_ms: clock.wall_ms(),
        succession: Some(cause),
    };
    tracing::warn!(
        ?cause,
        "lane {} continues as lane {}",
        old.number,
        admission.number
    );

    let marker = marker_file(old.lane);
    let identity = Identity {
        lane: admission.lane,
        number: admission.number,
        certificate: Some(admission.sign(old_key, old.certificate.as_ref())),
        founding: false,
        ..old
    };
    identity.write(disk)?;
    disk.remove(&marker)?;
    Ok(identity)
}

fn read_lanes(disk: &SharedDisk) -> Result<Vec<LaneRecord>, LaneError> {
    let (state, quarantined) = StateDb::open(disk.clone())?;
    if let Some(quarantined) = quarantined {
        quarantined.leave_note(disk.as_ref());
    }
    Ok(state.reader.lanes()?)
}

async fn wait_for_doubt(core: &Core) -> SuccessionCause {
    let mut fault = core.fault.subscribe();
    loop {
        if let Some(MembershipFault::Doubted(cause)) = *fault.borrow_and_update() {
            return cause;
        }
        if fault.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

/// Writes the marker as soon as any task has published a doubt.
pub async fn record_doubt(core: Core) {
    let cause = wait_for_doubt(&core).await;
    while doubt_identity(&core.disk, cause).is_err() {
        core.clock.sleep(RETRY_DELAY).await;
    }
}

/// Completes with the reason once [`record_doubt`] has written the marker.
pub async fn restart_needed(core: &Core) -> String {
    wait_for_doubt(core).await;
    while !is_identity_doubted(&core.disk) {
        core.clock.sleep(RETRY_DELAY).await;
    }
    LaneError::IdentityDoubted.to_string()
}
