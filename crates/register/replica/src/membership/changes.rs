//! Notifies the lane's [`crate::Wakeups`]. This is the only task that samples the inputs that have no channel.

use std::time::Duration;

use providers::next_tick;
use tokio::sync::watch;

use crate::context::Core;
use crate::replication::hq_sync::HqSync;

const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);
const MINUTE_MS: u64 = 60_000;

pub async fn publish(core: Core, hq_sync: watch::Receiver<Option<HqSync>>) {
    let mut commits = core.journal.subscribe();
    let mut applied = core.consensus.watch_applied_index();
    let mut raft = core.consensus.watch_status();
    let mut custody = core.custody.status.subscribe();
    let mut fault = core.fault.subscribe();

    let mut known = None;
    let mut tick = core.clock.sleep(Duration::ZERO);
    loop {
        tokio::select! {
            biased;
            () = &mut tick => {
                tick = next_tick(core.clock.as_ref(), SAMPLE_INTERVAL);
                let before = known.replace(sample(&core, &hq_sync));
                if before == known {
                    continue;
                }
            }
            Ok(()) = commits.changed() => {}
            Ok(()) = applied.changed() => {}
            Ok(()) = raft.changed() => {}
            Ok(()) = custody.changed() => {}
            Ok(()) = fault.changed() => {}
        }
        core.changes.send_replace(());
    }
}

/// Returns a value that differs whenever a sampled input does.
fn sample(core: &Core, hq_sync: &watch::Receiver<Option<HqSync>>) -> impl PartialEq + use<> {
    let peers = core.address_book.allowed_peers().into_iter();
    let links = Vec::from_iter(peers.map(|peer| {
        (
            core.custody.has_answered(&peer),
            core.incarnations.live_process(&peer).is_some(),
            core.router.is_relayed(&peer),
            peer,
        )
    }));
    let network = (
        core.network.connected_peers(),
        core.network.local_addresses(),
        core.address_book.non_members(),
    );
    let epoch = (
        core.consensus.newest_epoch(),
        core.consensus.outranked_epoch(),
        core.consensus.lineage(),
        core.consensus.is_frozen(),
    );
    let damage = (core.journal.unverified_lanes(), core.unrepaired_damage());
    let upload = hq_sync
        .borrow()
        .as_ref()
        .map(|hq| (hq.enrollment.clone(), hq.status().borrow().clone()));

    (
        links,
        network,
        epoch,
        damage,
        upload,
        core.clock.wall_ms() / MINUTE_MS,
    )
}
