//! Communication with head office.

mod backfill;
pub mod chain_reservations;
pub mod hq_receipts;
pub mod publications;
pub mod status;
pub mod upload;
pub mod validation;

use std::sync::Arc;
use std::time::Duration;

use sync::{Downloader, DownloaderDeps, HqLink, Uploader, UploaderDeps};
use tokio::sync::watch;

use crate::Core;
use crate::clock::Witness;
use crate::cluster::heartbeat::MembershipFault;
use crate::start::{LaneDeps, Tasks};
pub use upload::HqSync;

/// Starts the tasks that upload journals and download publications. Returns `None` if the store has no head
/// office.
pub fn start(
    core: &Core,
    parts: &LaneDeps,
    register: &crate::register::RegisterHandle,
    fault: watch::Receiver<Option<MembershipFault>>,
    tasks: &mut Tasks,
) -> Option<HqSync> {
    tasks.spawn(backfill::run_copy(core.clone()));
    let link = parts.hq.clone()?;
    let (uploader, handle) = Uploader::new(UploaderDeps {
        store: core.identity.store,
        lane: core.identity.lane,
        source: Arc::new(upload::LocalJournals {
            core: core.clone(),
            fault,
        }),
        saved: upload::saved_heads(core),
        link: link.clone(),
        clock: core.clock.clone(),
        random: parts.providers.random.clone(),
        commits: core.journal.subscribe(),
        peers: core.hq_reports.subscribe(),
    });
    tasks.spawn(uploader.run());
    tasks.spawn(upload::send_reports(core.clone(), handle.report.clone()));
    tasks.spawn(backfill::run_download(
        core.clone(),
        link.clone(),
        handle.clone(),
    ));
    tasks.spawn(compare_clocks(core.clone(), link.clone()));
    tasks.spawn(register.sources.chain.clone().run_probe());
    tasks.spawn(
        register
            .sources
            .chain
            .clone()
            .run_exchange(handle.is_syncing.clone()),
    );
    let downloader = Downloader::new(DownloaderDeps {
        sink: Arc::new(publications::PublicationJournal(register.clone())),
        link,
        clock: core.clock.clone(),
        random: parts.providers.random.clone(),
        is_syncing: handle.is_syncing.clone(),
        upload_status: handle.status.clone(),
    });
    tasks.spawn(downloader.run());
    Some(HqSync {
        core: core.clone(),
        uploader: handle,
    })
}

/// Periodically fetches the time from head office, so that the lane can check the machine's clock against it.
async fn compare_clocks(core: Core, link: Arc<dyn HqLink>) {
    loop {
        let report = link.fetch_time_ms().await.map(|unix_ms| wire::TimeReport {
            unix_ms,
            is_confirmed: false,
        });
        core.time.record_report(Witness::HeadOffice, report);
        core.time.adopt_majority_time();
        let pause_s = if core.time.is_in_doubt() { 3 } else { 30 };
        core.clock.sleep(Duration::from_secs(pause_s)).await;
    }
}
