//! Clean shutdown of a lane: it finishes pending commands and replicates as much as it can.

use std::time::Duration;

use futures::future::BoxFuture;
use ledger::StoreView;
use providers::timeout;

use crate::Lane;

/// How long a closing lane waits for its last entries to be committed.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(2);
/// A closing lane exits once no new entries have arrived for this long.
const DRAIN_QUIET_PERIOD: Duration = Duration::from_millis(300);
/// How often a closing lane checks whether its entries are committed.
const DRAIN_POLL_INTERVAL: Duration = Duration::from_millis(20);

impl Lane {
    /// Shuts down cleanly: finishes pending commands, replicates as much as possible and transfers
    /// leadership.
    pub fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let shared = &self.shared;
            shared.closing.send_replace(true);
            if shared.fault.borrow().is_none() {
                self.drain().await;
                shared.core.address_book.save();
                if !failpoints::is("leadership-not-handed-over") {
                    shared.core.consensus.hand_over_leadership().await;
                }
            }
            shared.tasks.abort_all();
            shared.mirror.close();
            shared.core.consensus.shutdown().await;
        })
    }

    /// Waits briefly until the store has applied this lane's last entries and head office has received
    /// everything.
    ///
    /// The wait continues while new entries arrive. Lanes often close together, for example at night, and
    /// need each other to commit their final entries.
    async fn drain(&self) {
        let shared = &self.shared;
        let clock = &shared.providers.clock;
        let deadline = clock.monotonic_time() + DRAIN_TIMEOUT;
        let mut register = shared.register.state.clone();
        let ended = async { while register.changed().await.is_ok() {} };
        timeout(clock.as_ref(), DRAIN_TIMEOUT, ended).await;
        let mut quiet: Option<(u64, Duration)> = None;
        while clock.monotonic_time() < deadline
            && shared.core.consensus.watch_status().borrow().has_quorum
        {
            let now = clock.monotonic_time();
            quiet = match (self.fully_replicated_count(), quiet) {
                (Some(entries), Some((before, since))) if entries == before => {
                    if now - since >= DRAIN_QUIET_PERIOD {
                        return;
                    }
                    quiet
                }
                (entries, _) => entries.map(|entries| (entries, now)),
            };
            clock.sleep(DRAIN_POLL_INTERVAL).await;
        }
    }

    /// Returns the number of entries that the store has applied. Returns `None` if some of this lane's
    /// entries are not applied yet, or if head office is still missing entries.
    fn fully_replicated_count(&self) -> Option<u64> {
        let lane = self.shared.core.identity.lane;
        let journaled = self.shared.core.journal.head(lane).next_seq;
        let applied = self.read_committed(|tables| {
            let store = StoreView::new(tables);
            let own = store.lane(lane)?.map_or(1, |record| record.head.next_seq);
            Ok((own, store.entry_count()?, store.hq_cursor()?))
        });
        let (own, entries, at_hq) = applied.ok()?;
        let hq_has_it = self.shared.core.identity.hq_url.is_none() || at_hq == entries;
        (own >= journaled && hq_has_it).then_some(entries)
    }
}
