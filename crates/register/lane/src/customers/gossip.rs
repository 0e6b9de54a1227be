//! Offers this lane's customer records to its peers (anti-entropy).
//!
//! Two lanes compare a digest of all records, then of each bucket, then of each record in the buckets that
//! differ. Neither remembers anything about the other on disk, so the same steps serve a new lane, one that
//! was switched off, and one whose disk was restored. Every lane offers to every peer, so records also pass
//! around a broken link.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use providers::{PeerId, StreamClass};
use storage::{CUSTOMER_BUCKETS, StorageError};
use wire::{
    CUSTOMER_PAGE_BYTES, CUSTOMERS_PER_MESSAGE_MAX, CustomerOffer, CustomerOfferReply, LaneRequest,
    LaneResponse,
};

use super::SyncError;
use crate::shared::Core;

/// How often a lane looks for new peers, and passes on records that it received from a peer.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How often an unchanged directory is offered again, in case a peer has lost its own.
const REPEAT_INTERVAL: Duration = Duration::from_secs(30);
/// How long a lane without customers waits for an offer before it checks that its peers have none either.
const EMPTY_OFFER_DELAY: Duration = Duration::from_secs(5);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

pub async fn run(core: Core) {
    let directory = &core.customers;
    // The summary that each peer was last offered, and when.
    let mut offered: BTreeMap<PeerId, (u64, Duration)> = BTreeMap::new();
    // The peers with an offer in flight, or with one that has failed since the last poll.
    let mut busy = BTreeSet::new();
    let mut failed = BTreeSet::new();
    let mut offers = FuturesUnordered::new();
    let ask_at = core.clock.monotonic_time() + EMPTY_OFFER_DELAY;
    let mut poll = providers::next_tick(core.clock.as_ref(), POLL_INTERVAL);

    loop {
        let summary = directory.db.summary();
        let now = core.clock.monotonic_time();
        let peers = core.connected_members();
        offered.retain(|peer, (_, at)| peers.contains(peer) && now < *at + REPEAT_INTERVAL);
        for peer in directory.restarted.send_replace(BTreeSet::new()) {
            offered.remove(&peer);
        }

        let mut is_shared = true;
        for peer in peers {
            let must_ask = (directory.was_damaged || now >= ask_at)
                && !directory.matched.borrow().contains(&peer);
            if (summary == 0 && !must_ask)
                || offered
                    .get(&peer)
                    .is_some_and(|(known, _)| *known == summary)
            {
                continue;
            }

            is_shared = false;
            if !failed.contains(&peer) && busy.insert(peer.clone()) {
                let core = &core;
                offers.push(async move { (offer(core, &peer, summary).await, peer, summary) });
            }
        }
        if is_shared {
            directory.shared.send_replace(Some(summary));
        }
        debug_assert_eq!(busy.len(), offers.len(), "one offer per peer");

        tokio::select! {
            biased;
            Some((result, peer, summary)) = offers.next() => {
                busy.remove(&peer);
                match result {
                    Ok(()) => _ = offered.insert(peer, (summary, core.clock.monotonic_time())),
                    Err(error) => {
                        tracing::debug!(error = error.to_string(), %peer, "failed to offer the customers");
                        failed.insert(peer);
                    }
                }
            }
            () = directory.news.notified() => {}
            () = &mut poll => {
                failed.clear();
                poll = providers::next_tick(core.clock.as_ref(), POLL_INTERVAL);
            }
        }
    }
}

async fn call(
    core: &Core,
    peer: &PeerId,
    offer: CustomerOffer,
) -> Result<CustomerOfferReply, SyncError> {
    let request = LaneRequest::Customers(offer);
    let response = core
        .rpc
        .call(peer, StreamClass::Replication, request, REQUEST_TIMEOUT);
    match response.await? {
        LaneResponse::Customers(reply) => Ok(reply),
        LaneResponse::Refused { reason } => Err(reason.into()),
        _ => Err("the response is of another kind".into()),
    }
}

/// Sends a peer every record that it does not have in the same version.
async fn offer(core: &Core, peer: &PeerId, summary: u64) -> Result<(), SyncError> {
    let CustomerOfferReply::Buckets(theirs) =
        call(core, peer, CustomerOffer::Summary(summary)).await?
    else {
        core.customers.mark_matched(peer);
        return Ok(());
    };
    let db = &core.customers.db;
    let own = db.watch_buckets().borrow().clone();
    // Lanes start at different buckets, so that they share the work of filling a new lane.
    let first = core.identity.number as usize * (CUSTOMER_BUCKETS * 5 / 13);
    let buckets = (0..CUSTOMER_BUCKETS).map(|step| (first + step) % CUSTOMER_BUCKETS);
    let mut digests = Vec::new();
    for bucket in buckets.filter(|bucket| theirs.get(*bucket) != Some(&own[*bucket])) {
        digests.extend(db.digests_in(bucket)?);
        while digests.len() >= CUSTOMERS_PER_MESSAGE_MAX {
            let page = digests.split_off(digests.len() - CUSTOMERS_PER_MESSAGE_MAX);
            send_wanted(core, peer, page).await?;
        }
    }
    if digests.is_empty() {
        return Ok(());
    }
    send_wanted(core, peer, digests).await
}

async fn send_wanted(
    core: &Core,
    peer: &PeerId,
    digests: Vec<(String, u64)>,
) -> Result<(), SyncError> {
    let CustomerOfferReply::Wanted(mut wanted) =
        call(core, peer, CustomerOffer::Digests(digests)).await?
    else {
        return Ok(());
    };
    wanted.truncate(CUSTOMERS_PER_MESSAGE_MAX);
    let mut records = Vec::new();
    let mut bytes = 0;
    while let Some(id) = wanted.pop() {
        if let Some(record) = core.customers.db.get(&id)? {
            bytes += record.to_bytes().len();
            records.push(record);
        }
        if bytes >= CUSTOMER_PAGE_BYTES || wanted.is_empty() {
            call(
                core,
                peer,
                CustomerOffer::Records(std::mem::take(&mut records)),
            )
            .await?;
            bytes = 0;
        }
    }
    Ok(())
}

/// Compares a peer's summary with this lane's. A restart can be too quick for the poll to notice it.
fn compare(core: &Core, peer: &PeerId, summary: u64) -> CustomerOfferReply {
    let directory = &core.customers;
    let mut has_restarted = false;
    if let Some(live) = core.replica.live_process(peer) {
        directory.offerers.send_modify(|all| {
            let before = all.insert(peer.clone(), live);
            // An earlier process may have died before its first offer.
            has_restarted = before != Some(live);
        });
    }
    if summary == directory.db.summary() {
        directory.mark_matched(peer);
        return CustomerOfferReply::Done;
    }
    if has_restarted {
        (directory.restarted).send_if_modified(|all| all.insert(peer.clone()));
    }
    CustomerOfferReply::Buckets(directory.db.watch_buckets().borrow().clone())
}

/// Handles one step of a peer's offer.
pub async fn receive(
    core: &Core,
    peer: &PeerId,
    offer: CustomerOffer,
) -> Result<CustomerOfferReply, StorageError> {
    let db = &core.customers.db;
    Ok(match offer {
        CustomerOffer::Summary(summary) => compare(core, peer, summary),
        CustomerOffer::Digests(digests) => {
            let mut wanted = Vec::new();
            for (id, digest) in digests.into_iter().take(CUSTOMERS_PER_MESSAGE_MAX) {
                if !db.has_digest(&id, digest)? {
                    wanted.push(id);
                }
            }
            CustomerOfferReply::Wanted(wanted)
        }
        CustomerOffer::Records(mut records) => {
            let now_ms = core.clock.wall_ms();
            records.truncate(CUSTOMERS_PER_MESSAGE_MAX);
            records.retain(|record| record.is_valid(now_ms));
            core.customers
                .on_worker(move |db| db.merge(records))
                .await?;
            CustomerOfferReply::Done
        }
    })
}
