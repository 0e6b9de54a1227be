//! What goes to head office and comes from it.

pub mod committed;
pub mod hq_receipts;
pub mod vet;

use sync::ShipStatus;
use tokio::sync::watch;

use crate::Core;
use crate::start::{LaneParts, Tasks};
use committed::CommittedHere;

/// Ships committed entries and takes publications, while this lane leads; `None` where there is no head office.
pub fn start(
    core: &Core,
    parts: &LaneParts,
    register: &crate::register::RegisterHandle,
    tasks: &mut Tasks,
) -> Option<watch::Receiver<ShipStatus>> {
    let link = parts.hq.clone()?;
    let committed = CommittedHere {
        register: register.clone(),
        state: core.state.clone(),
        proposer: core.proposer.clone(),
    };
    let (shipper, taker, status) = committed.work_with(link, &core.consensus, &parts.providers);
    tasks.run(shipper.run());
    tasks.run(taker.run());
    Some(status)
}
