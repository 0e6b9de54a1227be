//! Routes requests around broken links, so that any connected set of lanes works as one store.
//!
//! Each hello response lists the members that the responder cannot reach directly, with the length of its
//! best detour (distance-vector routing). A request that cannot be sent directly goes to the neighbor with
//! the shortest route. It carries its path, so it never visits a lane twice.
//!
//! Only Raft messages and proposals are relayed. Journal entries reach every lane through the Raft log.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use providers::{PeerId, SharedClock, StreamClass};
use tokio::sync::watch;
use wire::{LaneRequest, LaneResponse, RelayedRequest};

use crate::rpc::rpc_client::{RpcClient, RpcError};

/// A direct link counts as broken after this many consecutive failures.
const FAILURES_MAX: u8 = 2;
/// The maximum number of links in a route.
const HOPS_MAX: u8 = 8;
/// How long a peer counts as reachable after a relayed request to or from it.
const RELAYED_FOR: Duration = Duration::from_secs(2);
/// The maximum time that a lane waits for the response to a request that it forwarded.
const FORWARD_TIMEOUT_MAX: Duration = Duration::from_secs(60);

#[derive(Default)]
struct Link {
    failures: u8,
    /// The peer's own detours, or `None` if it did not answer the last hello.
    detours: Option<BTreeMap<String, Option<u8>>>,
    relayed_at: Option<Duration>,
}

#[derive(Default)]
struct Links(BTreeMap<PeerId, Link>);

impl Links {
    fn is_broken(&self, peer: &PeerId) -> bool {
        let link = self.0.get(peer);
        link.is_some_and(|link| link.failures >= FAILURES_MAX)
    }

    /// Returns the neighbor with the shortest route to `to`, and the number of links in that route. Neighbors
    /// in `visited` are skipped.
    fn detour(&self, to: &PeerId, visited: &[String]) -> Option<(u8, &PeerId)> {
        let neighbors = self.0.iter().filter(|(peer, link)| {
            *peer != to && link.failures < FAILURES_MAX && !visited.contains(&peer.0)
        });
        let routes = neighbors.filter_map(|(peer, link)| {
            let hops = *link.detours.as_ref()?.get(&to.0).unwrap_or(&Some(1));
            Some((hops?.saturating_add(1), peer))
        });
        let shortest = routes.filter(|(hops, _)| *hops <= HOPS_MAX).min()?;
        if failpoints::is("requests-not-relayed") {
            return None;
        }
        Some(shortest)
    }

    /// Returns the neighbor through which to reach `to`, or `None` if the request should be sent directly.
    fn next_hop(&self, to: &PeerId, visited: &[String]) -> Option<PeerId> {
        let detour = self.is_broken(to).then(|| self.detour(to, visited))??;
        Some(detour.1.clone())
    }
}

/// Whether a request may be relayed. A relay could forge its origin, so a request that relies on its sender's
/// authority must be sent directly.
pub fn is_relayable(request: &LaneRequest) -> bool {
    matches!(
        request,
        LaneRequest::Raft(_) | LaneRequest::Propose(_) | LaneRequest::ReleaseVote
    )
}

/// Sends requests directly if possible, and through other lanes if not.
pub struct Router {
    rpc: Arc<RpcClient>,
    clock: SharedClock,
    me: PeerId,
    /// Notifies its subscribers whenever a link breaks.
    links: watch::Sender<Links>,
}

impl Router {
    pub fn new(rpc: Arc<RpcClient>, clock: SharedClock, me: PeerId) -> Arc<Router> {
        Arc::new(Router {
            rpc,
            clock,
            me,
            links: watch::Sender::default(),
        })
    }

    fn update(&self, peer: &PeerId, change: impl FnOnce(&mut Link)) {
        self.links.send_if_modified(|links| {
            let was_broken = links.is_broken(peer);
            change(links.0.entry(peer.clone()).or_default());
            links.is_broken(peer) && !was_broken
        });
    }

    /// Records the result of a hello: the peer's detours, or `None` if it did not respond.
    pub fn record_hello(&self, peer: &PeerId, detours: Option<BTreeMap<String, Option<u8>>>) {
        self.update(peer, |link| {
            link.failures = if detours.is_some() { 0 } else { FAILURES_MAX };
            link.detours = detours;
        });
    }

    /// Records that a request from `peer` arrived through another lane, which means that the direct link is
    /// broken.
    pub fn record_relayed_request(&self, peer: &PeerId) {
        let now = self.clock.monotonic_time();
        self.update(peer, |link| {
            link.failures = FAILURES_MAX;
            link.relayed_at = Some(now);
        });
    }

    /// Whether this lane has recently exchanged messages with `peer` through another lane.
    pub fn is_relayed(&self, peer: &PeerId) -> bool {
        let at = (self.links.borrow().0.get(peer)).and_then(|link| link.relayed_at);
        at.is_some_and(|at| self.clock.monotonic_time().saturating_sub(at) < RELAYED_FOR)
    }

    /// Returns the routes to report to a peer. See [`wire::ClusterReport::detours`].
    pub fn detours(&self, members: &BTreeSet<PeerId>) -> BTreeMap<String, Option<u8>> {
        let links = self.links.borrow();
        let has_link = |peer: &PeerId| links.0.contains_key(peer) && !links.is_broken(peer);
        let others = members.iter().filter(|peer| **peer != self.me);
        others
            .filter(|peer| !has_link(peer))
            .map(|peer| {
                // A route cannot be longer than the store is large. The limit ends the count to infinity
                // after a lane has disappeared.
                let hops = links.detour(peer, &[]).map(|(hops, _)| hops);
                (
                    peer.0.clone(),
                    hops.filter(|hops| usize::from(*hops) < members.len()),
                )
            })
            .collect()
    }

    /// Sends a request to `peer` and waits up to `limit` for the response. A request that is in flight when
    /// the direct link breaks is sent again through a neighbor, so it may be handled twice.
    pub async fn call(
        &self,
        peer: &PeerId,
        class: StreamClass,
        request: LaneRequest,
        limit: Duration,
    ) -> Result<LaneResponse, RpcError> {
        let mut links = self.links.subscribe();
        let detour = async {
            let found = links.wait_for(|links| links.next_hop(peer, &[]).is_some());
            drop(found.await);
        };
        tokio::select! {
            biased;
            () = detour => {}
            response = self.call_directly(peer, class, request.clone(), limit) => return response,
        }
        failpoints::sometimes!("a request is relayed");
        let hello = self
            .rpc
            .own_hello()
            .ok_or_else(|| RpcError::Busy(peer.clone()))?;
        let relayed = RelayedRequest {
            lane: hello.lane,
            started: hello.started.head,
            path: Vec::new(),
            to: peer.0.clone(),
            timeout_ms: u32::try_from(limit.as_millis()).unwrap_or(u32::MAX),
            request,
        };
        let response = self.forward(class, Box::new(relayed)).await?;
        if !matches!(response, LaneResponse::Refused { .. }) {
            let now = self.clock.monotonic_time();
            self.update(peer, |link| link.relayed_at = Some(now));
        }
        Ok(response)
    }

    async fn call_directly(
        &self,
        peer: &PeerId,
        class: StreamClass,
        request: LaneRequest,
        limit: Duration,
    ) -> Result<LaneResponse, RpcError> {
        let response = self.rpc.call(peer, class, request, limit).await;
        // Other requests can time out because a disk is slow, which says nothing about the link.
        if class == StreamClass::Control {
            self.update(peer, |link| match &response {
                Ok(_) => link.failures = 0,
                Err(RpcError::Network(_) | RpcError::Timeout(..)) => {
                    link.failures = link.failures.saturating_add(1);
                }
                Err(_) => {}
            });
        }
        response
    }

    /// Sends a relayed request one step closer to its recipient.
    pub async fn forward(
        &self,
        class: StreamClass,
        mut relayed: Box<RelayedRequest>,
    ) -> Result<LaneResponse, RpcError> {
        let to = PeerId(relayed.to.clone());
        let may_detour = relayed.path.len() + 1 < usize::from(HOPS_MAX);
        let next = self.links.borrow().next_hop(&to, &relayed.path);
        let next = if may_detour { next.unwrap_or(to) } else { to };
        relayed.path.push(self.me.0.clone());
        let limit = Duration::from_millis(relayed.timeout_ms.into()).min(FORWARD_TIMEOUT_MAX);
        let request = LaneRequest::Relay(relayed);
        self.rpc.call(&next, class, request, limit).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broken_link_is_bypassed_through_the_neighbor_with_the_shortest_route() {
        let peer = |name: &str| PeerId(name.to_owned());
        let neighbor = |failures, hops_to_z: Option<Option<u8>>| Link {
            failures,
            detours: Some(BTreeMap::from_iter(
                hops_to_z.map(|hops| ("z".to_owned(), hops)),
            )),
            relayed_at: None,
        };
        let mut links = Links(BTreeMap::from([
            (peer("a"), neighbor(0, Some(None))),
            (peer("b"), neighbor(0, Some(Some(2)))),
            (peer("c"), neighbor(0, None)),
            (peer("d"), neighbor(FAILURES_MAX, None)),
            (peer("z"), neighbor(FAILURES_MAX - 1, None)),
        ]));
        assert_eq!(links.next_hop(&peer("z"), &[]), None);
        links.0.insert(peer("z"), neighbor(FAILURES_MAX, None));
        let via = |visited: &[&str]| {
            let visited = Vec::from_iter(visited.iter().map(ToString::to_string));
            links.next_hop(&peer("z"), &visited)
        };
        assert_eq!(via(&[]), Some(peer("c")));
        assert_eq!(via(&["c"]), Some(peer("b")));
        assert_eq!(via(&["b", "c"]), None);
    }
}
