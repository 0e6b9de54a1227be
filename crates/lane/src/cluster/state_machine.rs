//! The ledger's rules as the state machine of the replicated log.

use std::sync::Arc;

use consensus::Applier;
use ledger::{Outcome, Proposal, TableError, Tables, apply};

use crate::replication::hybrid_clock::HybridClock;

pub struct StoreStateMachine {
    pub hybrid_clock: Arc<HybridClock>,
}

impl Applier for StoreStateMachine {
    fn apply(
        &mut self,
        tables: &mut dyn Tables,
        index: u64,
        payload: &[u8],
    ) -> Result<Vec<u8>, TableError> {
        let outcome = match Proposal::decode(payload) {
            Ok(command) => {
                if let Proposal::Ingest { entries }
                | Proposal::Replay { entries }
                | Proposal::Claim { entries, .. } = &command
                {
                    self.hybrid_clock.observe_entries(entries);
                }
                apply(tables, index, &command)?
            }
            // Refusing is deterministic: all lanes on the same release refuse the same payloads.
            Err(error) => Outcome::Refused {
                reason: error.to_string(),
            },
        };
        Ok(outcome.encode())
    }
}
