//! Looks for an entry that this lane's key has signed, but that this machine did not write.
//!
//! Such an entry proves that the machine is a clone or an older copy. Nobody can forge one, so no source is trusted.

use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use ledger::{Entry, LaneSigner, Seq, SuccessionCause};
use providers::{PeerId, timeout};
use storage::Journal;
use tokio::sync::watch;

use crate::base::error::LaneError;
use crate::base::fault::{MembershipFault, publish_fault};
use crate::base::identity::Identity;
use crate::context::Core;
use crate::directory::DataDir;
use crate::replication::fork_rescue::has_foreign_entries;
use crate::replication::hq_sync::HqSync;
use crate::rpc::address_book::AddressBook;
use crate::rpc::rpc_client::RpcClient;
use crate::services::download::{Downloader, Source};
use crate::services::host::ReplicaDeps;

/// How long the other sources get once a peer has answered.
const STRAGGLER_TIMEOUT: Duration = Duration::from_millis(100);
/// How long head office gets to switch to this lane's branch, as it does if the peers have committed that branch.
const FORK_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Returns the peers and head office of a lane that has not started yet.
pub fn remote_sources(parts: &ReplicaDeps, dir: &DataDir) -> Result<Vec<Source>, LaneError> {
    let network = &parts.providers.network;
    let mut peers = AddressBook::open(&parts.providers).members();
    peers.remove(&network.local_peer());
    network.set_members(peers.clone());

    let committed = dir.state.reader.view(|store| store.enrollment())?;
    let enrollment = committed.max(dir.identity.hq.clone());
    // An unusable address is like an unreachable head office, which must not prevent the start.
    let link = enrollment.and_then(|hq| parts.hq.connect(&hq.address).ok());

    let rpc = RpcClient::new(&parts.providers, None);
    let peers = peers
        .into_iter()
        .map(|peer| Source::Peer(rpc.clone(), peer));
    Ok(peers.chain(link.map(Source::HeadOffice)).collect())
}

fn holds_evidence(
    page: &[Entry],
    journal: &Journal,
    identity: &Identity,
    me: &PeerId,
    key: &dyn LaneSigner,
) -> Result<bool, LaneError> {
    let Some(last) = page.iter().rfind(|entry| entry.signature.is_some()) else {
        return Ok(false);
    };

    Ok(last.is_signed_by(identity.store, &me.0, key)
        && has_foreign_entries(journal, identity.lane, last.head())?)
}

/// Asks the committed state, the peers and head office before the lane writes anything. The wait is short, because
/// a lane must sell without them.
pub async fn is_overtaken(parts: &ReplicaDeps, dir: &mut DataDir) -> Result<bool, LaneError> {
    let lane = dir.identity.lane;
    let applied = dir.state.reader.view(|store| store.lane(lane))?;
    if let Some(applied) = applied
        && has_foreign_entries(&dir.journal, lane, applied.head)?
    {
        return Ok(true);
    }
    if parts.timeouts.journal_check.is_zero() {
        return Ok(false);
    }

    let clock = &parts.providers.clock;
    let sources = remote_sources(parts, dir)?;
    let downloader = &Downloader::new(dir.identity.store, clock.clone());
    let from = dir.journal.head(lane).next_seq;
    let mut answers = FuturesUnordered::new();
    for source in &sources {
        answers.push(async move { (source, downloader.page(source, lane, from).await) });
    }

    let me = parts.providers.network.local_peer();
    let mut deadline = clock.monotonic_time() + parts.timeouts.journal_check;
    loop {
        let left = deadline.saturating_sub(clock.monotonic_time());
        let Some(Some((source, page))) = timeout(clock.as_ref(), left, answers.next()).await else {
            return Ok(false);
        };
        let Some(page) = page else { continue };

        if holds_evidence(&page, &dir.journal, &dir.identity, &me, parts.key.as_ref())? {
            return Ok(true);
        }
        if matches!(source, Source::Peer(..)) {
            deadline = deadline.min(clock.monotonic_time() + STRAGGLER_TIMEOUT);
        }
    }
}

/// Publishes a doubt if head office counts another branch of this lane's journal.
pub async fn watch_head_office(core: Core, hq_sync: watch::Receiver<Option<HqSync>>) {
    // The start does not wait for a distant head office. This answer comes before the lane opens by itself.
    if !core.timeouts.journal_check.is_zero() {
        let started_at = core.own_head().next_seq - 1;
        compare_with_head_office(&core, started_at.max(1)).await;
    }

    let mut forked_at = None;
    let mut wakeups = core.wakeups();
    loop {
        wakeups.next_turn(POLL_INTERVAL, forked_at.is_some()).await;
        let fork_start = hq_sync
            .borrow()
            .as_ref()
            .and_then(|hq| hq.fork_start(core.identity.lane));
        let Some(from) = fork_start else {
            forked_at = None;
            continue;
        };

        // Only a peer can make head office switch to this lane's branch.
        let now = core.clock.monotonic_time();
        let has_waited = now >= *forked_at.get_or_insert(now) + FORK_TIMEOUT;
        if has_waited || core.network.connected_peers().is_empty() {
            compare_with_head_office(&core, from).await;
            core.clock.sleep(FORK_TIMEOUT).await;
        }
    }
}

/// Publishes a doubt if head office has other entries than this lane, starting at `from`. A failed download or
/// comparison proves nothing.
async fn compare_with_head_office(core: &Core, from: Seq) {
    let Some(hq) = core.refresh_head_office() else {
        return;
    };

    let source = Source::HeadOffice(hq.link);
    let me = core.network.local_peer();
    if let Some(page) = core
        .downloader()
        .page(&source, core.identity.lane, from)
        .await
        && let Ok(true) =
            holds_evidence(&page, &core.journal, &core.identity, &me, core.key.as_ref())
    {
        publish_fault(
            &core.fault,
            MembershipFault::Doubted(SuccessionCause::Overtaken),
        );
    }
}
