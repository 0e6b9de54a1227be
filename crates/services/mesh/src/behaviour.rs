//! The protocols that a lane speaks.

#![expect(
    unreachable_code,
    reason = "the derive converts an event that cannot exist"
)]

use libp2p::ping;
use libp2p::swarm::NetworkBehaviour;

use crate::gate::Gate;

#[derive(NetworkBehaviour)]
pub(crate) struct Behaviour {
    // The gate comes first, so that a non-member is rejected before any other protocol sees it. `identify` is
    // omitted because it would reveal this lane's addresses and protocols to anyone.
    pub gate: Gate,
    pub ping: ping::Behaviour,
}
