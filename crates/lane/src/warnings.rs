//! What does not work at this lane, in words for whoever looks at it.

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
use crate::start::{LaneParts, Tasks};

/// What is looked at.
struct Watched {
    /// What was found out at the start.
    first: Option<String>,
    discovery: Arc<dyn Discovery>,
    core: Core,
    mail: Option<Arc<MailQueue>>,
    /// Why receipts are not signed that should be.
    unsigned: watch::Receiver<Option<String>>,
}

impl Watched {
    /// The damage that was met in each database.
    fn damage(&self) -> impl Iterator<Item = String> {
        let met = [
            self.core.journal.damage(),
            self.core.state.damage(),
            self.core.consensus.damage(),
        ];
        met.into_iter().flatten().map(|damage| damage.to_string())
    }

    fn clock(&self) -> Option<String> {
        let language = self
            .core
            .state
            .read(|tables| StoreView::new(tables).settings().language);
        self.core.time.warning(language.unwrap_or_default())
    }

    fn unsigned(&self) -> Option<String> {
        let why = self.unsigned.borrow();
        why.as_ref()
            .map(|why| format!("Receipts are not signed: {why}."))
    }

    /// Keeps the list.
    async fn watch(self, warnings: watch::Sender<Vec<String>>) {
        const LOOK_EVERY: Duration = Duration::from_secs(5);
        loop {
            let now: Vec<String> = self
                .first
                .clone()
                .into_iter()
                .chain(self.damage())
                .chain(self.mail.as_ref().and_then(|mail| mail.warning()))
                .chain(self.discovery.unavailable())
                .chain(self.unsigned())
                .chain(self.clock())
                .collect();
            warnings.send_if_modified(|old| {
                let changed = *old != now;
                old.clone_from(&now);
                changed
            });
            self.core.clock.sleep(LOOK_EVERY).await;
        }
    }
}

/// Keeps the list of what does not work. `damage` is what was found out at the start.
pub fn start(
    core: &Core,
    parts: &LaneParts,
    damage: Option<String>,
    peripherals: &Peripherals,
    tasks: &mut Tasks,
) -> watch::Receiver<Vec<String>> {
    let (warn, warnings) = watch::channel(Vec::new());
    let watched = Watched {
        core: core.clone(),
        first: damage,
        mail: peripherals.mail.clone(),
        discovery: parts.discovery.clone(),
        unsigned: peripherals.signatures.trouble.clone(),
    };
    tasks.run(watched.watch(warn));
    tasks.run(check_state(core.clone()));
    warnings
}

/// Looks through the whole state for damage, over and over: one in a row that nobody reads, or that hides
/// a row from whoever looks for it. What is found is among the lane's warnings, and the next start sets
/// the state aside.
async fn check_state(Core { state, clock, .. }: Core) {
    /// Between two groups of rows. A state of 100,000 rows is looked through in about an hour.
    const NEXT_ROWS_AFTER: Duration = Duration::from_secs(15);
    let mut place = None;
    loop {
        clock.sleep(NEXT_ROWS_AFTER).await;
        match state.check_some(place.as_ref()) {
            Ok(next) => place = next,
            Err(StorageError::Damaged { .. }) => return,
            // A disk that fails now and then is looked at again.
            Err(error) => tracing::warn!("the state is not checked for damage: {error}"),
        }
    }
}
