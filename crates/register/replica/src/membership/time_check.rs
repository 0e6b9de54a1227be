//! Compares this lane's time with its peers', and reports a correction.

use std::time::Duration;

use crate::context::Core;
use crate::services::host::JournalWriter;

/// How long startup waits for witnesses while no peer is connected.
const WITNESS_SEARCH_TIMEOUT: Duration = Duration::from_secs(1);
/// How long startup waits for witnesses if a peer is connected.
const WITNESS_TIMEOUT: Duration = Duration::from_secs(3);
const WITNESS_POLL_INTERVAL: Duration = Duration::from_millis(10);
const CORRECTION_POLL_INTERVAL: Duration = Duration::from_secs(5);

impl Core {
    pub fn has_peers(&self) -> bool {
        let me = self.network.local_peer();
        self.address_book.members().iter().any(|peer| *peer != me)
    }
}

/// Waits briefly at startup until two clocks agree on the time, so that the first sale has the right date.
pub(crate) async fn wait_for_witnesses(core: &Core) {
    if core.time.matches_journal || !(core.has_peers() || core.hq.link().is_some()) {
        return;
    }
    let began = core.clock.monotonic_time();
    while !core.time.has_agreement() {
        let limit = if core.network.connected_peers().is_empty() {
            WITNESS_SEARCH_TIMEOUT
        } else {
            WITNESS_TIMEOUT
        };
        if core.clock.monotonic_time() - began >= limit {
            break;
        }
        core.clock.sleep(WITNESS_POLL_INTERVAL).await;
    }
    core.time.adopt_majority_time();
}

/// Journals this process's first clock correction, so that the store flags the machine's clock for review.
pub(crate) async fn report(core: Core, register: JournalWriter) {
    loop {
        providers::next_tick(core.clock.as_ref(), CORRECTION_POLL_INTERVAL).await;
        if let Some(fact) = core.time.correction()
            && register
                .write_facts(vec![fact])
                .await
                .is_none_or(|written| written.is_ok())
        {
            return;
        }
    }
}
