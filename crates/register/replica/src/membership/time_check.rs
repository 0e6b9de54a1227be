//! Compares this lane's time with its peers', and reports a correction.

use std::time::Duration;

use ledger::{Decision, ExceptionKind, Fact, Settlement};
use model::LocalTime;
use storage::StorageError;

use crate::context::Core;
use crate::services::host::JournalWriter;

/// How long startup waits for witnesses while no peer is connected.
const WITNESS_SEARCH_TIMEOUT: Duration = Duration::from_secs(1);
/// How long startup waits for witnesses if a peer is connected.
const WITNESS_TIMEOUT: Duration = Duration::from_secs(3);
const WITNESS_POLL_INTERVAL: Duration = Duration::from_millis(10);
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How long a process must run without a correction before its machine's clock counts as right.
const PROBATION: Duration = Duration::from_secs(20);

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

/// Journals this process's first clock correction, so that the store flags the machine's clock for review. If the
/// process needs none for a while, settles the reports about earlier ones.
pub(crate) async fn report(core: Core, register: JournalWriter) {
    let mut trusted_at = Some(core.clock.monotonic_time() + PROBATION);
    loop {
        // Until the correction is journaled, the ledger dates this lane's stock movements by the wrong clock.
        tokio::select! {
            biased;
            () = core.time.was_set.notified() => {}
            () = providers::next_tick(core.clock.as_ref(), POLL_INTERVAL) => {}
        }

        if let Some(fact) = core.time.correction() {
            let written = register.write_facts(vec![fact]).await;
            if written.is_none_or(|written| written.is_ok()) {
                return;
            }
        } else if !core.time.is_in_doubt()
            && !core.time.may_differ()
            && trusted_at.is_some_and(|at| core.clock.monotonic_time() >= at)
            && let Ok(facts) = settlements(&core)
        {
            trusted_at = None;
            if !facts.is_empty() {
                // If this fails, the next process settles them.
                drop(register.write_facts(facts).await);
            }
        }
    }
}

/// Returns the facts that settle this lane's open reports of a wrong clock.
fn settlements(core: &Core) -> Result<Vec<Fact>, StorageError> {
    let settlement = Settlement {
        by: Settlement::BY_RULE.to_owned(),
        at: LocalTime::utc(core.clock.wall_ms()),
        decision: "the clock was right at the next start".to_owned(),
    };

    core.state.view(|store| {
        let mut facts = Vec::new();
        for raised in store.exception_list()? {
            if (raised.kind, raised.lane) == (ExceptionKind::ClockWrong, Some(core.identity.lane))
                && raised.settled.is_none()
                && let Some(exception) = store.exception_key(raised.number)?
            {
                facts.push(Fact::Decided(Decision::Settled {
                    exception,
                    settlement: settlement.clone(),
                }));
            }
        }
        Ok(facts)
    })
}
