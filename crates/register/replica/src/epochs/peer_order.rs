//! Tells the founder of an epoch in which order its peers applied the entries that it is about to replay.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use ledger::{Epoch, LaneId, Seq, StoreView};
use providers::{PeerId, StreamClass};
use storage::StateReader;
use wire::{LaneRequest, LaneResponse};

use crate::base::error::LaneError;
use crate::context::Core;

/// How long a peer may hold up a new epoch.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// Asks the reachable peers for their orders. Call this before `epoch` begins, because its snapshot replaces them.
pub async fn collect_orders(core: &Core, epoch: Epoch) -> Result<(), LaneError> {
    let mut lanes = core.known_lanes()?;
    let from = BTreeMap::from_iter(lanes.iter().map(|lane| (lane.lane, lane.head.next_seq)));
    lanes.retain(|lane| core.has_link_to(lane));

    let mut requests = Vec::new();
    for lane in lanes {
        let peer = PeerId(lane.peer);
        let request = LaneRequest::AppliedOrder { from: from.clone() };
        requests.push(async move {
            core.rpc
                .call(&peer, StreamClass::Replication, request, REQUEST_TIMEOUT)
                .await
        });
    }

    let mut orders = BTreeMap::new();
    for response in join_all(requests).await {
        if let Ok(LaneResponse::AppliedOrder { index, order }) = response {
            orders.insert(Reverse(index), order);
        }
    }

    *core.peer_orders.lock() = (epoch, orders.into_values().collect());
    Ok(())
}

/// Answers [`LaneRequest::AppliedOrder`].
pub fn read_order(
    state: &StateReader,
    from: &BTreeMap<LaneId, Seq>,
) -> Result<LaneResponse, LaneError> {
    Ok(state.read_with_index(|index, tables| {
        let order = StoreView::new(tables).applied_order(from);
        order.map(|order| LaneResponse::AppliedOrder { index, order })
    })??)
}
