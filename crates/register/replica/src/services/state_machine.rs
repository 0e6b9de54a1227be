//! The ledger's rules as the state machine of the replicated log.

use std::sync::Arc;

use consensus::Applier;
use ledger::{LaneSigner, Outcome, Proposal, SignedProposal, TableError, Tables, apply_signed};
use tokio::sync::watch;

use crate::base::hybrid_clock::HybridClock;

pub struct StoreStateMachine {
    pub hybrid_clock: Arc<HybridClock>,
    pub key: Arc<dyn LaneSigner>,
    /// The log index of the latest invitation, admission or first start. It is sent before the state shows it.
    pub admissions: watch::Sender<u64>,
}

impl Applier for StoreStateMachine {
    fn apply(
        &mut self,
        tables: &mut dyn Tables,
        index: u64,
        payload: &[u8],
    ) -> Result<Vec<u8>, TableError> {
        let outcome = match SignedProposal::decode(payload) {
            Ok(signed) => {
                if matches!(
                    signed.command,
                    Proposal::Invite { .. } | Proposal::Admit { .. }
                ) {
                    self.admissions.send_replace(index);
                }

                if let Proposal::Ingest { entries }
                | Proposal::Replay { entries, .. }
                | Proposal::Claim { entries, .. } = &signed.command
                {
                    self.hybrid_clock.observe_entries(entries);
                    // A lane's first start follows its certificate, and names the node to add.
                    if entries.iter().any(|entry| entry.seq <= 2) {
                        self.admissions.send_replace(index);
                    }
                }
                apply_signed(tables, index, signed, self.key.as_ref())?
            }
            // Refusing is deterministic: all lanes on the same release refuse the same payloads.
            Err(error) => Outcome::Refused {
                reason: error.to_string(),
            },
        };
        Ok(outcome.encode())
    }
}
