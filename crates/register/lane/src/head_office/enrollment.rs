//! Enrolls the store with head office, follows changes of head office's address, and reports the store's lanes
//! so that head office knows whose keys to accept. Head office answers with the lanes that it has revoked, which the
//! store then retires.

use core::net::IpAddr;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use api::LaneProblem;
use i18n::enroll;
use ledger::{LaneRecord, Outcome, Proposal, StoreEnrollment};
use replica::EnrollAttempt;
use sync::{HqLink, HqLinkError, TopicWatch};
use wire::{HqLaneKey, HqLaneKeys, HqStoreProfile, LaneContact};

use crate::head_office::upload::lane_records;
use crate::replies::unavailable;
use crate::{Core, Lane, ProposeFailure, Shared};

/// The minimum interval between two reads of the committed state.
pub(super) const THROTTLE_INTERVAL: Duration = Duration::from_millis(250);
const REPORT_TIMEOUT: Duration = Duration::from_secs(10);
/// How soon a failed report is repeated.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// How often an unchanged report is repeated while the store has no long poll.
const REPEAT_INTERVAL: Duration = Duration::from_secs(30);
/// The author of a retirement that follows a revocation.
const HEAD_OFFICE: &str = "head office";

fn lane_keys(lanes: Vec<LaneRecord>) -> HqLaneKeys {
    let mut keys = HqLaneKeys::default();
    for record in lanes {
        let list = if record.is_member() {
            &mut keys.active
        } else {
            &mut keys.retired
        };
        list.push(HqLaneKey {
            lane: record.lane,
            peer: record.peer,
        });
    }
    keys
}

/// Endorses lanes that join and reports lanes that leave. Every lane does this, because head office may
/// not know the lane that is syncing yet, and because that lane may be the one that was retired.
pub async fn report_lanes(core: Core, link: Arc<dyn HqLink>, mut topic: TopicWatch) {
    let mut keys = lane_keys(lane_records(&core));
    loop {
        let report = async {
            if keys.active.is_empty() {
                return std::future::pending().await;
            }
            loop {
                topic.mark_seen();
                let sent = link.report_lanes(core.identity.store, keys.clone());
                let pause = match core.timeout(REPORT_TIMEOUT, sent).await {
                    Some(Ok(revoked)) if revoked.is_empty() => {
                        if topic.is_connected() {
                            topic.changed().await;
                        } else {
                            core.timeout(REPEAT_INTERVAL, topic.changed()).await;
                        }
                        THROTTLE_INTERVAL
                    }
                    Some(Ok(revoked)) => {
                        core.revoked_lanes.send_replace(revoked);
                        RETRY_DELAY
                    }
                    Some(Err(HqLinkError::Refused(_))) => {
                        // No enrolled lane may be left to endorse this one. The next report shows the result.
                        if let Some(certificate) = &core.identity.certificate {
                            let sent = link.present_certificate(certificate);
                            drop(core.timeout(REPORT_TIMEOUT, sent).await);
                        }
                        RETRY_DELAY
                    }
                    Some(Err(_)) | None => RETRY_DELAY,
                };
                core.clock.sleep(pause).await;
            }
        };
        // A change cancels the report in flight, so that a slow response never delays a retirement.
        let changed = tokio::select! {
            biased;
            changed = wait_for_other_lanes(&core, &keys) => changed,
            () = report => None,
        };
        let Some(changed) = changed else { return };
        keys = changed;
    }
}

/// Retires the lanes that head office has revoked, which ends the credentials that they issued. Every lane does
/// this, because the leader may be one of them. Head office names them again until that succeeds.
pub(crate) fn retire_revoked_lanes(shared: &Arc<Shared>) {
    let mut reports = shared.core.revoked_lanes.subscribe();
    let weak = Arc::downgrade(shared);
    shared.tasks.clone().spawn(async move {
        while reports.changed().await.is_ok()
            && let Some(shared) = weak.upgrade()
        {
            let revoked = reports.borrow_and_update().clone();
            let this = Lane { shared };
            for record in lane_records(&this.core) {
                if record.is_member()
                    && revoked.contains(&record.lane)
                    && let Err(error) = this.retire_lane(record.lane, HEAD_OFFICE).await
                {
                    tracing::debug!(%error, "failed to retire a revoked lane");
                }
            }
        }
    });
}

/// Waits until the committed lanes differ from `known`. Returns `None` once consensus has stopped.
async fn wait_for_other_lanes(core: &Core, known: &HqLaneKeys) -> Option<HqLaneKeys> {
    let mut applied = core.replica.watch_applied_index();
    loop {
        applied.mark_unchanged();
        let keys = lane_keys(lane_records(core));
        if keys != *known && !keys.active.is_empty() {
            return Some(keys);
        }
        core.clock.sleep(THROTTLE_INTERVAL).await;
        applied.changed().await.ok()?;
    }
}

/// Returns whether any lane is known to run on another machine than the first one in `contacts`.
fn has_remote_lanes(contacts: &[LaneContact]) -> bool {
    let mut machines = contacts.iter().map(|contact| {
        let ips = contact.addresses.iter();
        let ips = ips.filter_map(|address| address.split('/').nth(2)?.parse::<IpAddr>().ok());
        ips.filter(|ip| !ip.is_loopback()).collect::<BTreeSet<_>>()
    });
    let own = machines.next().unwrap_or_default();
    machines.any(|other| !other.is_empty() && other.is_disjoint(&own))
}

impl Lane {
    /// Enrolls the store on behalf of an authorized manager, and returns head office's URL. `code` is an
    /// enrollment code, or the new URL of the store's head office. All lanes start syncing within a second.
    ///
    /// No program's token is sufficient, because head office can publish managers.
    pub async fn enroll_as(&self, author: &str, code: &str) -> Result<String, LaneProblem> {
        let core = &self.core;
        // Do not spend the code if its result cannot be committed.
        if !core.replica.watch_custody().borrow().waiting_for.is_empty() {
            return Err(unavailable(ProposeFailure::NoQuorum));
        }
        let current = core
            .replica
            .refresh_head_office()
            .map(|target| target.enrollment);
        let settings = self.settings()?;
        let attempt = EnrollAttempt {
            code: code.trim(),
            current: current.as_ref().map(|current| current.address.as_str()),
            profile: HqStoreProfile {
                store: core.identity.store,
                currency: settings.currency.to_string(),
                time_zone: settings.time_zone.clone(),
                lanes: lane_keys(core.replica.lanes()?),
            },
            has_remote_lanes: has_remote_lanes(&core.replica.contacts()),
        };
        let address = core.hq_connector.enroll(attempt).await;
        let address =
            address.map_err(|error| LaneProblem::unavailable(error.localize(self.locale())))?;
        let enrollment = StoreEnrollment::after(current.as_ref(), address);
        let url = enrollment.url().to_owned();
        // Journal the change before proposing it, so that a crash cannot hide who made it.
        self.journal_change(author, "head office", &url).await?;
        match self.propose(&Proposal::Enroll(enrollment)).await {
            Ok(Outcome::Refused { reason }) => Err(unavailable(reason)),
            Ok(_) => Ok(url),
            Err(_) => Err(self.localized_problem(enroll::NOT_COMMITTED)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lane_is_remote_if_it_shares_no_address_beyond_loopback() {
        let check = |other: &[&str], expected: bool| {
            let contacts = [&["127.0.0.1", "10.0.0.1"], other].map(|ips| LaneContact {
                peer: String::new(),
                addresses: Vec::from_iter(ips.iter().map(|ip| format!("/ip4/{ip}/tcp/4001"))),
            });
            assert_eq!(has_remote_lanes(&contacts), expected, "{other:?}");
        };
        check(&["127.0.0.1"], false);
        check(&["10.0.0.7", "10.0.0.1"], false);
        check(&["127.0.0.1", "10.0.0.2"], true);
    }
}
