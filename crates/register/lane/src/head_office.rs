//! Communication with head office. The syncing lane holds one long poll for the store, and every other exchange
//! sleeps until its topic or its local input changes, or a retry is due.

pub mod card_results;
pub mod enrollment;
pub mod health;
pub mod joining;
mod merging;
mod orders;
pub mod publications;
pub mod status;
pub mod stock;
pub mod upload;

use std::sync::Arc;
use std::time::Duration;

use replica::{HqSync, HqTarget, Tasks, Witness};
use sync::{Downloader, DownloaderDeps, HqLink, TopicWatch, Uploader, UploaderDeps};
use tokio::sync::watch;
use wire::{HqNews, HqTopic};

use crate::register::handle::RegisterHandle;
use crate::shared::Core;

/// Syncs with head office from the moment that the store is enrolled, and starts over whenever head office's
/// address changes. The returned channel holds `None` until then.
pub fn start(
    core: &Core,
    register: &RegisterHandle,
    tasks: &mut Tasks,
) -> watch::Receiver<Option<HqSync>> {
    let (current, receiver) = watch::channel(None::<HqSync>);
    let mut applied = core.replica.watch_applied_index();
    let clock = core.clock.clone();
    let core = core.clone();
    let register = register.clone();
    let mut session = tasks.subgroup();
    let mut follow = move || {
        let running = current.borrow().as_ref().map(|hq| hq.enrollment.clone());
        let target = core.replica.refresh_head_office();
        if let Some(target) = target.filter(|new| Some(&new.enrollment) != running.as_ref()) {
            session.abort_all();
            core.replica.remember_enrollment(&target.enrollment);
            let started = start_tasks(&core, &register, target, &mut session);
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
    register: &RegisterHandle,
    HqTarget { enrollment, link }: HqTarget,
    tasks: &mut Tasks,
) -> HqSync {
    let (uploader, handle) = Uploader::new(UploaderDeps {
        store: core.identity.store,
        lane: core.identity.lane,
        source: Arc::new(core.clone()),
        saved: upload::saved_heads(core),
        link: link.clone(),
        clock: core.clock.clone(),
        random: core.random.clone(),
        commits: core.journal.subscribe(),
        peers: core.hq_reports.subscribe(),
    });
    tasks.spawn(uploader.run());
    tasks.spawn(upload::send_reports(core.clone(), handle.report.clone()));

    // These tasks work on every lane.
    let chain = &register.sources.chain;
    let topic = |topic| TopicWatch::new(&handle.news, topic);
    let keys = topic(HqTopic::Keys);
    tasks.spawn(enrollment::report_lanes(core.clone(), link.clone(), keys));
    tasks.spawn(chain.clone().run_probe(topic(HqTopic::Stores)));
    let news = &handle.own_news;
    tasks.spawn(compare_clocks(core.clone(), link.clone(), news.clone()));

    // These tasks work only while this lane is syncing.
    let customers = TopicWatch::new(news, HqTopic::Customers);
    tasks.spawn(crate::customers::chain::run(
        core.clone(),
        link.clone(),
        customers,
    ));
    tasks.spawn(stock::run(register.clone(), link.clone(), handle.clone()));
    let publications = TopicWatch::new(news, HqTopic::Publications);
    tasks.spawn(crate::photos::upload(
        core.clone(),
        link.clone(),
        publications,
    ));
    let results = TopicWatch::new(news, HqTopic::CardResults);
    tasks.spawn(card_results::follow(register.clone(), results));
    tasks.spawn(chain.clone().run_exchange(news.clone()));
    tasks.spawn(chain.clone().run_send_back(news.clone()));
    let downloader = Downloader::new(DownloaderDeps {
        sink: Arc::new(register.clone()),
        link,
        clock: core.clock.clone(),
        random: core.random.clone(),
        news: news.clone(),
    });
    tasks.spawn(downloader.run());
    core.replica.hq_sync(handle, enrollment)
}

/// Fetches the time from head office whenever its vote could matter. The syncing lane gets it from the long poll.
async fn compare_clocks(
    core: Core,
    link: Arc<dyn HqLink>,
    own_news: watch::Receiver<Option<HqNews>>,
) {
    loop {
        let is_settled = own_news.borrow().is_some() || core.time.has_safe_majority();
        if !is_settled || core.time.is_in_doubt() {
            record_time(&core, link.fetch_time_ms().await);
        }

        let pause_s = if core.time.is_in_doubt() { 3 } else { 30 };
        core.clock.sleep(Duration::from_secs(pause_s)).await;
    }
}

fn record_time(core: &Core, unix_ms: Option<u64>) {
    let report = unix_ms.map(|unix_ms| wire::TimeReport {
        unix_ms,
        is_confirmed: false,
    });
    core.time.record_report(Witness::HeadOffice, report);
    core.time.adopt_majority_time();
}
