//! Lets shoppers use a simulated lane.

use std::sync::Arc;

use model::{Command, Event, Refusal};
use tokio::sync::watch;
use tokio::time::sleep;

use super::SimCashier;
use super::cards::card_request_number;
use crate::commands::sign_in_as;
use crate::fixtures;
use crate::random::SimRng;
use crate::shoppers::SimCheckout;
use crate::store::{AcknowledgedSale, LaneSlot, Store};

/// The longest pause before a command, in milliseconds. It lets shoppers at different lanes interleave.
const PAUSE_MS_MAX: u64 = 120;

/// A lane at which the manager does whatever a shopper asks.
pub struct LaneCheckout {
    cashier: SimCashier,
    store: usize,
}

impl LaneCheckout {
    /// Signs the manager in. `index` identifies the store.
    pub async fn open(store: Arc<Store>, index: usize, slot: Arc<LaneSlot>, rng: &SimRng) -> Self {
        let (_, never_closes) = watch::channel(false);
        let mut cashier = SimCashier::new(store, slot, rng.fork("cashier"), never_closes);
        cashier.wait_for_catalog().await;
        cashier.expect_ok(sign_in_as(fixtures::MANAGER_ID)).await;
        LaneCheckout {
            cashier,
            store: index,
        }
    }
}

impl SimCheckout for LaneCheckout {
    fn store(&self) -> usize {
        self.store
    }

    async fn send(&mut self, command: Command) -> Result<Vec<Event>, Refusal> {
        let cashier = &mut self.cashier;
        sleep(cashier.rng.millis((0, PAUSE_MS_MAX))).await;
        let lane = cashier.lane_id();
        let response = cashier.send_command(command.clone()).await;
        if let Err(refusal) = &response {
            tracing::info!("{} refuses {command:?}: {refusal}", cashier.slot.name);
        }
        let mut done = response?;
        let lane = cashier.lane_id().or(lane);
        if card_request_number(&done).is_some() {
            let result = cashier.wait_for_terminal(done.seq).await;
            done.events.extend(result.events);
            done.seq = result.seq;
        }
        for receipt in done.events.iter().filter_map(Event::receipt).cloned() {
            if let Some(lane) = lane {
                let seq = done.seq;
                let sale = AcknowledgedSale { lane, seq, receipt };
                cashier.store.record_sale(&cashier.slot.name, sale);
            }
        }
        Ok(done.events)
    }
}
