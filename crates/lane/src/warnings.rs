//! Collects human-readable warnings about problems on this lane.

use std::sync::Arc;
use std::time::Duration;

use catalog::Reference;
use ledger::StoreView;
use providers::Discovery;
use storage::StorageError;
use tokio::sync::watch;

use crate::Core;
use crate::peripherals::Peripherals;
use crate::peripherals::mail::MailQueue;
use crate::start::{LaneDeps, Tasks};

struct WarningSources {
    /// The warning found at startup, if any.
    startup_warning: Option<String>,
    discovery: Arc<dyn Discovery>,
    core: Core,
    mail: Option<Arc<MailQueue>>,
    /// The reason that receipts are not being signed, if any.
    unsigned: watch::Receiver<Option<String>>,
}

impl WarningSources {
    /// Returns the corruption found in each database.
    fn damage(&self) -> impl Iterator<Item = String> {
        let met = [
            self.core.journal.first_damage(),
            self.core.state.first_damage(),
            self.core.customers.db.first_damage(),
            self.core.consensus.first_corruption(),
        ];
        met.into_iter().flatten().map(|damage| damage.to_string())
    }

    /// Returns a warning if this lane has stopped applying the store's log.
    fn stuck(&self) -> Option<String> {
        let reason = self.core.consensus.fatal_error()?;
        Some(i18n::register::Stuck { reason }.localize(self.core.locale()))
    }

    fn clock(&self) -> Option<String> {
        let language = self
            .core
            .tentative
            .read(|tables| StoreView::new(tables).settings().language);
        self.core.time.warning(language.unwrap_or_default())
    }

    fn unsigned(&self) -> Option<String> {
        let reason = self.unsigned.borrow().clone()?;
        Some(i18n::register::NotSigning { reason }.localize(self.core.locale()))
    }

    fn discovery(&self) -> Option<String> {
        let reason = self.discovery.unavailable_reason()?;
        Some(i18n::register::NoDiscovery { reason }.localize(self.core.locale()))
    }

    /// Keeps the list of warnings up to date.
    async fn watch(self, warnings: watch::Sender<Vec<String>>) {
        const POLL_INTERVAL: Duration = Duration::from_secs(5);
        loop {
            let now: Vec<String> = self
                .startup_warning
                .clone()
                .into_iter()
                .chain(self.damage())
                .map(|reason| i18n::register::DiskProblem { reason }.localize(self.core.locale()))
                .chain(self.stuck())
                .chain(self.mail.as_ref().and_then(|mail| mail.warning()))
                .chain(self.discovery())
                .chain(self.unsigned())
                .chain(self.clock())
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

/// Starts maintaining the list of warnings. `damage` describes any corruption found at startup.
pub fn start(
    core: &Core,
    parts: &LaneDeps,
    damage: Option<String>,
    peripherals: &Peripherals,
    tasks: &mut Tasks,
) -> watch::Receiver<Vec<String>> {
    let (warn, warnings) = watch::channel(Vec::new());
    let sources = WarningSources {
        core: core.clone(),
        startup_warning: damage,
        mail: peripherals.mail.clone(),
        discovery: parts.discovery.clone(),
        unsigned: peripherals.signatures.fault.clone(),
    };
    tasks.spawn(sources.watch(warn));
    tasks.spawn(scrub_state(core.clone()));
    warnings
}

/// Continuously scrubs the state database. This finds corruption in rows that are never read, and corruption
/// that hides a row from lookups. Any corruption appears in the lane's warnings, and the database is
/// quarantined at the next start.
async fn scrub_state(Core { state, clock, .. }: Core) {
    /// The delay between batches of rows. A state of 100,000 rows is scrubbed in about an hour.
    const SCRUB_INTERVAL: Duration = Duration::from_secs(15);
    let mut place = None;
    loop {
        clock.sleep(SCRUB_INTERVAL).await;
        match state.scrub(place.as_ref()) {
            Ok(next) => place = next,
            Err(StorageError::Damaged { .. }) => return,
            // The error may be transient, so try again later.
            Err(error) => tracing::warn!("failed to check the state for corruption: {error}"),
        }
    }
}
