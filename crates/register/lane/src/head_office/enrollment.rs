//! Reports the store's lanes, so that head office knows whose keys to accept. Head office answers with the lanes
//! that it has revoked, which the store then retires.

use core::net::IpAddr;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use ledger::{LaneRecord, Revocation};
use sync::{HqLink, HqLinkError, TopicWatch};
use wire::{HqLaneKey, HqLaneKeys, LaneContact};

use super::upload::lane_records;
use crate::shared::Core;

/// The minimum interval between two reads of the committed state.
pub(super) const THROTTLE_INTERVAL: Duration = Duration::from_millis(250);
const REPORT_TIMEOUT: Duration = Duration::from_secs(10);
/// How soon a failed report is repeated.
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// How often an unchanged report is repeated while the store has no long poll.
const REPEAT_INTERVAL: Duration = Duration::from_secs(30);

pub(crate) fn lane_keys(lanes: Vec<LaneRecord>) -> HqLaneKeys {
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
                let answer = core.timeout(REPORT_TIMEOUT, sent).await;
                let pause = match answer.map(|it| it.map(|all| new_revocations(&core, all))) {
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
                        look_for_revoked_lanes(&core, link.as_ref(), &keys).await;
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
        debug_assert!(!keys.active.is_empty(), "a failed read is not a change");
    }
}

/// Revoking a lane suspends the keys that it endorsed, which are all others if it enrolled the store. The store must
/// retire it all the same.
async fn look_for_revoked_lanes(core: &Core, link: &dyn HqLink, keys: &HqLaneKeys) {
    let asked = link.lanes_to_retire(core.identity.store, keys.active.clone());

    // After a failure, the next refused report asks again.
    if let Some(Ok(all)) = core.timeout(REPORT_TIMEOUT, asked).await
        && let revoked = new_revocations(core, all)
        && !revoked.is_empty()
    {
        core.revoked_lanes.send_replace(revoked);
    }
}

/// Drops the revocations that the store already has. After a failed read, a revocation is kept for another attempt.
fn new_revocations(core: &Core, mut all: Vec<Revocation>) -> Vec<Revocation> {
    let me = core.identity.lane;
    all.retain(|it| {
        !matches!(
            core.state.view(|store| store.lacks_revocation(me, it)),
            Ok(false)
        )
    });
    all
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
pub(crate) fn has_remote_lanes(contacts: &[LaneContact]) -> bool {
    let mut machines = contacts.iter().map(|contact| {
        let ips = contact.addresses.iter();
        let ips = ips.filter_map(|address| address.split('/').nth(2)?.parse::<IpAddr>().ok());
        ips.filter(|ip| !ip.is_loopback()).collect::<BTreeSet<_>>()
    });
    let own = machines.next().unwrap_or_default();
    machines.any(|other| !other.is_empty() && other.is_disjoint(&own))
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
