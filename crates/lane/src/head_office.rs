//! Communication with head office.

pub mod chain_reservations;
pub mod committed;
pub mod hq_receipts;
pub mod validation;

use std::sync::Arc;
use std::time::Duration;

use sync::{HqLink, UploadStatus};
use tokio::sync::watch;

use crate::Core;
use crate::clock::Witness;
use crate::start::{LaneDeps, Tasks};
use committed::LocalCommittedState;

/// Starts the tasks that upload committed entries and download publications while this lane is the leader.
/// Returns `None` if the store has no head office.
pub fn start(
    core: &Core,
    parts: &LaneDeps,
    register: &crate::register::RegisterHandle,
    tasks: &mut Tasks,
) -> Option<watch::Receiver<UploadStatus>> {
    let link = parts.hq.clone()?;
    tasks.spawn(compare_clocks(core.clone(), link.clone()));
    tasks.spawn(register.sources.chain.clone().run_probe());
    tasks.spawn(register.sources.chain.clone().run_exchange());
    let committed = LocalCommittedState {
        register: register.clone(),
        state: core.state.clone(),
        proposer: core.proposer.clone(),
    };
    let (uploader, downloader, status) =
        committed.into_sync_tasks(link, &core.consensus, &parts.providers);
    tasks.spawn(uploader.run());
    tasks.spawn(downloader.run());
    Some(status)
}

/// Periodically fetches the time from head office, so that the lane can check the machine's clock against it.
async fn compare_clocks(core: Core, link: Arc<dyn HqLink>) {
    loop {
        let report = link.fetch_time_ms().await.map(|unix_ms| wire::TimeReport {
            unix_ms,
            is_confirmed: false,
        });
        core.time.record_reports([(Witness::HeadOffice, report)]);
        let pause_s = if core.time.is_in_doubt() { 3 } else { 30 };
        core.clock.sleep(Duration::from_secs(pause_s)).await;
    }
}
