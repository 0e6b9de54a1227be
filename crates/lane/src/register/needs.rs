//! Who is asked for what a decision needs: the lane's scale, head office, and the other lanes.
//!
//! The register knows neither and waits for nobody. It says what it needs, and whoever handed it the command fetches
//! that and hands it the command again: [`crate::register::RegisterHandle::decided`].

use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, join_all, join4};
use ledger::Seq;
use money::Quantity;
use sale::{Lookups, Need};

use crate::Core;
use crate::head_office::chain_rights::ChainRights;
use crate::head_office::hq_receipts::HqReceiptCache;
use crate::register::rights::RightsClient;
use crate::replication::absent_lanes;

/// A lane's scale.
pub trait Scale: Send + Sync {
    /// What is on it, once it has come to rest; why nobody can say, in words.
    fn weigh(&self) -> BoxFuture<'static, Result<Quantity, String>>;
}

/// How long one command may wait for other lanes in all. With its own commit it stays within 100 ms (P2).
pub const PATIENCE: Duration = Duration::from_millis(80);
/// The most of it that a scale or head office can use up.
const OTHERS_MAX: Duration = Duration::from_millis(30);

pub struct NeedSources {
    pub core: Core,
    pub rights: RightsClient,
    pub chain: Arc<ChainRights>,
    pub hq_receipts: Arc<HqReceiptCache>,
    pub scale: Option<Arc<dyn Scale>>,
}

impl NeedSources {
    /// Fetches all of it at once, each for as long as it may take at most. `after` is the last entry of this lane's
    /// journal.
    pub async fn fetch(
        &self,
        needs: Vec<Need>,
        after: Seq,
        lookups: &mut Lookups,
        patience: &mut Duration,
    ) {
        let began = self.core.clock.monotonic();
        let (mut rights, mut elsewhere) = (Vec::new(), Vec::new());
        for need in &needs {
            match need {
                Need::Right(right) => rights.push(right.clone()),
                Need::Elsewhere { what, is_awaited } => {
                    elsewhere.push(self.chain.fetch(what.clone(), *is_awaited))
                }
                Need::Journal(lane) => {
                    if let Err(error) = absent_lanes::collect(&self.core, *lane).await {
                        tracing::warn!(%error, "a lane's last entries were not collected");
                    }
                }
                Need::Weight | Need::Receipt(_) | Need::HoldReturn { .. } => {}
            }
        }
        let counts = if rights.is_empty() {
            OTHERS_MAX
        } else {
            PATIENCE
        };
        let weight = self.weight(needs.contains(&Need::Weight));
        let (weight, ..) = join4(
            weight,
            join_all(elsewhere),
            self.hq_receipts.fetch(&needs, after),
            self.rights.fetch(rights, *patience, lookups),
        )
        .await;
        *patience = patience.saturating_sub((self.core.clock.monotonic() - began).min(counts));
        lookups.fetched(needs, weight);
    }

    async fn weight(&self, is_needed: bool) -> Option<Quantity> {
        let scale = self.scale.as_ref().filter(|_| is_needed)?;
        let weighed = scale.weigh().await;
        weighed
            .inspect_err(|why| tracing::info!(%why, "the scale has no weight"))
            .ok()
    }
}
