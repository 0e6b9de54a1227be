//! Deliveries and counts between customers.

use model::{StockOperation, format_milli};

use super::SimCashier;
use crate::commands::move_stock;
use crate::fixtures;
use crate::shelf::{DELIVERY_UNITS, ShelfTask};

const COUNTED_ITEMS: [&str; 7] = ["BREAD", "MILK", "EGGS", "PASTA", "SAUCE", "SOAP", "BANANAS"];

impl SimCashier {
    pub(super) async fn maybe_count_stock(&mut self) {
        let permille = self.workload.counts_permille;
        if permille == 0 || !self.rng.chance_permille(permille) {
            return;
        }
        let counted = *self.rng.pick(&COUNTED_ITEMS);
        for item in COUNTED_ITEMS {
            self.receive_or_count(item, DELIVERY_UNITS, item == counted)
                .await;
        }
    }

    /// Receives `units` of an item if nobody has yet. Otherwise counts it, if `may_count` is set.
    pub(super) async fn receive_or_count(&mut self, item: &str, units: i64, may_count: bool) {
        let store = self.store.clone();
        let (operation, milli) = match store.shelf.next_task(item, store.clock_skew_max()) {
            ShelfTask::Receive => (StockOperation::Receive { reference: None }, units * 1000),
            ShelfTask::Count(milli) if may_count => (StockOperation::Count, milli),
            ShelfTask::Count(_) | ShelfTask::Wait => return,
        };
        let is_count = operation == StockOperation::Count;
        let command = move_stock(
            item,
            format_milli(milli),
            operation,
            (!is_count).then(|| "0.4567".to_owned()),
        );
        let request = self.request_id(self.commands + 1);
        self.requested_at = tokio::time::Instant::now();
        store
            .shelf
            .begin(item, milli, &request, self.observed_response());
        let done = self.expect_approved(fixtures::SUPERVISOR_ID, command).await;
        if done.is_some() {
            let executed = self.request_id(self.commands);
            store
                .shelf
                .finish(item, &request, executed, self.observed_response());
        }
    }
}
