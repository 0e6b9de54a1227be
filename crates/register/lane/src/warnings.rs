//! Collects human-readable warnings about problems on this lane.

use std::sync::Arc;
use std::time::Duration;

use catalog::Reference;
use ledger::StoreView;
use peripherals::{MailQueue, Peripherals};
use providers::Discovery;
use replica::Tasks;
use tokio::sync::watch;

use crate::Core;
use crate::start::LaneDeps;

struct WarningSources {
    discovery: Arc<dyn Discovery>,
    core: Core,
    mail: Option<Arc<MailQueue>>,
}

impl WarningSources {
    fn damage(&self) -> Option<String> {
        let reason = self.core.replica.unrepaired_damage()?.to_string();
        Some(i18n::register::DiskProblem { reason }.localize(self.core.locale()))
    }

    fn repairs(&self) -> Option<String> {
        let reason = self
            .core
            .replica
            .recent_repairs(self.core.clock.wall_ms())?;
        Some(i18n::register::DiskRepaired { reason }.localize(self.core.locale()))
    }

    /// Returns a warning if this lane has stopped applying the store's log.
    fn stuck(&self) -> Option<String> {
        let reason = self.core.replica.fatal_error()?;
        Some(i18n::register::Stuck { reason }.localize(self.core.locale()))
    }

    fn clock(&self) -> Option<String> {
        let language = self
            .core
            .tentative
            .read(|tables| StoreView::new(tables).settings().language);
        self.core.time.warning(language.unwrap_or_default())
    }

    /// Whether this machine needs a network address and has none. A store on one machine needs none.
    fn lacks_address(&self) -> bool {
        let core = &self.core;
        if !core.network.connected_peers().is_empty() || self.discovery.has_lan_address() {
            return false;
        }

        let lanes = core.replica.lanes().unwrap_or_default();
        lanes
            .iter()
            .any(|lane| lane.is_member() && lane.lane != core.identity.lane)
    }

    fn discovery(&self) -> Option<String> {
        if self.lacks_address() {
            return Some(
                i18n::register::NO_ADDRESS
                    .localize(self.core.locale())
                    .to_owned(),
            );
        }

        let reason = self.discovery.unavailable_reason()?;
        Some(i18n::register::NoDiscovery { reason }.localize(self.core.locale()))
    }

    /// Keeps the list of warnings up to date.
    async fn watch(self, warnings: watch::Sender<Vec<String>>) {
        const POLL_INTERVAL: Duration = Duration::from_secs(5);
        loop {
            let now: Vec<String> = self
                .damage()
                .into_iter()
                .chain(self.stuck())
                .chain(self.mail.as_ref().and_then(|mail| mail.warning()))
                .chain(self.discovery())
                .chain(self.clock())
                .chain(crate::backups::warning(&self.core))
                .chain(self.repairs())
                .collect();
            warnings.send_if_modified(|old| {
                for warning in now.iter().filter(|warning| !old.contains(warning)) {
                    tracing::warn!("{warning}");
                }
                let changed = *old != now;
                old.clone_from(&now);
                changed
            });
            self.core.clock.sleep(POLL_INTERVAL).await;
        }
    }
}

/// Starts maintaining the list of warnings.
pub fn start(
    core: &Core,
    parts: &LaneDeps,

    peripherals: &Peripherals,
    tasks: &mut Tasks,
) -> watch::Receiver<Vec<String>> {
    let (warn, warnings) = watch::channel(Vec::new());
    let sources = WarningSources {
        core: core.clone(),
        mail: peripherals.mail.clone(),
        discovery: parts.discovery.clone(),
    };
    tasks.spawn(sources.watch(warn));
    warnings
}
