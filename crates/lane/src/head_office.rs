//! What goes to head office and comes from it.

pub mod chain_rights;
pub mod committed;
pub mod hq_receipts;
pub mod vet;

use std::sync::Arc;
use std::time::Duration;

use sync::{HqLink, ShipStatus};
use tokio::sync::watch;

use crate::Core;
use crate::clock::Witness;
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
    tasks.run(compare_clocks(core.clone(), link.clone()));
    tasks.run(register.sources.chain.clone().probe());
    tasks.run(register.sources.chain.clone().exchange());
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

/// Keeps asking head office for the time.
async fn compare_clocks(core: Core, link: Arc<dyn HqLink>) {
    loop {
        let report = link.time_ms().await.map(|unix_ms| wire::TimeReport {
            unix_ms,
            is_confirmed: false,
        });
        core.time.hear([(Witness::HeadOffice, report)]);
        let pause_s = if core.time.is_in_doubt() { 3 } else { 30 };
        core.clock.sleep(Duration::from_secs(pause_s)).await;
    }
}
