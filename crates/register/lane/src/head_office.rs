//! Communication with head office.

pub mod chain_reservations;
pub mod enrollment;
pub mod health;
pub mod hq_receipts;
pub mod publications;
pub mod status;
pub mod stock;
pub mod upload;
pub mod validation;

use std::sync::Arc;
use std::time::Duration;

use replica::{HqSync, HqTarget, Tasks, Witness};
use sync::{Downloader, DownloaderDeps, HqLink, Uploader, UploaderDeps};
use tokio::sync::watch;

use crate::Core;

/// Syncs with head office from the moment that the store is enrolled, and starts over whenever head office's
/// address changes. The returned channel holds `None` until then.
pub fn start(
    core: &Core,
    random: &Arc<dyn providers::Random>,
    register: &crate::register::RegisterHandle,
    tasks: &mut Tasks,
) -> watch::Receiver<Option<HqSync>> {
    let (current, receiver) = watch::channel(None::<HqSync>);
    let mut applied = core.replica.watch_applied_index();
    let clock = core.clock.clone();
    let core = core.clone();
    let register = register.clone();
    let random = random.clone();
    let mut session = tasks.subgroup();
    let mut follow = move || {
        let running = current.borrow().as_ref().map(|hq| hq.enrollment.clone());
        let target = core.replica.refresh_head_office();
        if let Some(target) = target.filter(|new| Some(&new.enrollment) != running.as_ref()) {
            session.abort_all();
            core.replica.remember_enrollment(&target.enrollment);
            let started = start_tasks(&core, &random, &register, target, &mut session);
            current.send_replace(Some(started));
        }
    };
    follow();
    tasks.spawn(async move {
        while applied.changed().await.is_ok() {
            follow();
            clock.sleep(enrollment::THROTTLE_INTERVAL).await;
        }
    });
    receiver
}

/// Starts the tasks that talk to the head office at one address.
fn start_tasks(
    core: &Core,
    random: &Arc<dyn providers::Random>,
    register: &crate::register::RegisterHandle,
    HqTarget { enrollment, link }: HqTarget,
    tasks: &mut Tasks,
) -> HqSync {
    tasks.spawn(enrollment::report_lanes(core.clone(), link.clone()));
    let (uploader, handle) = Uploader::new(UploaderDeps {
        store: core.identity.store,
        lane: core.identity.lane,
        source: Arc::new(upload::LocalJournals {
            core: core.clone(),
            fault: core.replica.watch_fault(),
        }),
        saved: upload::saved_heads(core),
        link: link.clone(),
        clock: core.clock.clone(),
        random: random.clone(),
        commits: core.journal.subscribe(),
        peers: core.hq_reports.subscribe(),
    });
    tasks.spawn(uploader.run());
    tasks.spawn(upload::send_reports(core.clone(), handle.report.clone()));
    let is_syncing = handle.is_syncing.clone();
    tasks.spawn(crate::customers::chain::run(
        core.clone(),
        link.clone(),
        is_syncing,
    ));
    tasks.spawn(stock::run(
        register.clone(),
        link.clone(),
        handle.is_syncing.clone(),
    ));
    tasks.spawn(compare_clocks(core.clone(), link.clone()));
    tasks.spawn(register.sources.chain.clone().run_probe());
    tasks.spawn(
        register
            .sources
            .chain
            .clone()
            .run_exchange(register.clone(), handle.is_syncing.clone()),
    );
    let chain = register.sources.chain.clone();
    tasks.spawn(chain.run_send_back(handle.is_syncing.clone()));
    let downloader = Downloader::new(DownloaderDeps {
        sink: Arc::new(publications::PublicationJournal(register.clone())),
        link,
        clock: core.clock.clone(),
        random: random.clone(),
        is_syncing: handle.is_syncing.clone(),
    });
    tasks.spawn(downloader.run());
    core.replica.hq_sync(handle, enrollment)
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
