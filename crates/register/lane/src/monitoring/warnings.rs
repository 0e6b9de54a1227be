//! Collects human-readable warnings about problems on this lane.

use std::sync::Arc;
use std::time::Duration;

use i18n::{membership, register};
use peripherals::MailQueue;
use providers::Discovery;
use tokio::sync::watch;

use crate::backups::BackupService;
use crate::shared::Core;

pub struct WarningSources {
    pub discovery: Arc<dyn Discovery>,
    pub core: Core,
    pub backups: Arc<BackupService>,
    pub mail: Option<Arc<MailQueue>>,
}

impl WarningSources {
    fn collect(&self) -> Vec<String> {
        let core = &self.core;
        let replica = &core.replica;
        let locale = core.locale();

        let damage = replica.unrepaired_damage();
        let repairs = replica.recent_repairs(core.clock.wall_ms());
        let discovery = if self.lacks_address() {
            Some(register::NO_ADDRESS.localize(locale).to_owned())
        } else {
            self.discovery
                .unavailable_reason()
                .map(|reason| register::NoDiscovery { reason }.localize(locale))
        };

        let rejoin = membership::REJOIN.localize(locale);
        let warnings = [
            replica
                .is_disowned()
                .then(|| membership::Disowned { rejoin }.localize(locale)),
            damage.map(|reason| register::DiskProblem { reason }.localize(locale)),
            replica
                .fatal_error()
                .map(|reason| register::Stuck { reason }.localize(locale)),
            replica
                .is_disk_filling()
                .then(|| register::DISK_FILLING.localize(locale).to_owned()),
            self.mail.as_ref().and_then(|mail| mail.warning()),
            discovery,
            core.time.warning(locale.language),
            crate::backups::warning(core, &self.backups),
            repairs.map(|reason| register::DiskRepaired { reason }.localize(locale)),
        ];
        warnings.into_iter().flatten().collect()
    }

    /// Whether this machine needs a network address and has none. A store on one machine needs none.
    fn lacks_address(&self) -> bool {
        let core = &self.core;
        if !core.network.connected_peers().is_empty() || self.discovery.has_lan_address() {
            return false;
        }

        // An unreadable state has its own warning, and is no reason to blame the network.
        let lanes = core.replica.lanes().unwrap_or_default();
        lanes
            .iter()
            .any(|lane| lane.is_member() && lane.lane != core.identity.lane)
    }

    /// Keeps the list of warnings up to date.
    pub async fn watch(self, warnings: watch::Sender<Vec<String>>) {
        const POLL_INTERVAL: Duration = Duration::from_secs(5);
        loop {
            let now = self.collect();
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
