//! Head office faults (crashes, slow responses and WAN outages) and head office publications.

use tokio::time::{Instant, sleep_until};

use hq::PublishRequest;

use super::FaultDriver;
use crate::checks::{Check, PublishAttempt};
use crate::fixtures;
use crate::scenario::Range;

/// The default extra latency of a slow head office, in milliseconds. Some values in this range exceed a
/// lane's request timeout and some do not.
const LATE_MS: Range = (500, 12_000);
/// The maximum number of disk operations before head office's process is killed.
const OPERATIONS_MAX: u64 = 40;

impl FaultDriver {
    pub(super) fn record_hq_event(&self, message: impl Into<String>) {
        self.store.timeline.record_event("hq", message);
    }

    pub(super) async fn take_wan_down(&self, end: Instant) {
        let fault_id = self.record_start(&[]);
        self.store.timeline.record_event("wan", "is down");
        self.store.office.cut_wan();
        sleep_until(end).await;
        self.store.office.restore_wan();
        self.record_end(fault_id);
        self.store.timeline.record_event("wan", "is up");
    }

    pub(super) async fn take_lane_wan_down(&mut self, end: Instant) {
        let Some(slot) = self.pick_machine() else {
            return;
        };
        let fault_id = self.record_start(&[&slot]);
        let office = &self.store.office;
        slot.record_event("loses its WAN connection");
        office.cut_wan_at(&slot.location);
        sleep_until(end).await;
        office.restore_wan_at(&slot.location);
        self.record_end(fault_id);
        slot.record_event("has a WAN connection again");
    }

    /// Crashes head office, either immediately or while it ingests a batch, with or without a power cut.
    pub(super) async fn crash_hq(&mut self, end: Instant) {
        let fault_id = self.record_start(&[]);
        let crash_kind = self.pick_crash_kind();
        let office = &self.store.office;
        if self.rng.chance_permille(500) {
            office.kill_after_ops(self.rng.between(1, OPERATIONS_MAX), crash_kind)
        } else {
            office.kill(crash_kind)
        }
        self.record_hq_event("is about to crash");
        sleep_until(end).await;
        // An idle process may not have done enough work for the countdown to expire, so kill it now.
        office.kill(crash_kind);
        match office.start() {
            Ok(()) => self.record_hq_event("is running again"),
            Err(error) => {
                self.store
                    .timeline
                    .record_violation(Check::Starts, "hq", error.to_string())
            }
        }
        self.record_end(fault_id);
    }

    /// Has head office publish new prices, sometimes with a record that this store cannot use.
    pub(super) fn publish_from_hq(&mut self) {
        let Some(number) = self.store.history.lock().next_change_number() else {
            return;
        };
        let (mut records, prices) = fixtures::random_prices(&mut self.rng, number);
        let has_unusable_record = self.rng.chance_permille(250);
        if has_unusable_record {
            records.insert(0, fixtures::foreign_item());
        }
        let publish = PublishRequest::new(&number.to_string(), records);
        let fault_id = self.record_start(&[]);
        let response = self.store.office.publish(publish);
        let message = match &response {
            Ok(number) => format!("publishes {number}"),
            Err(error) => format!("fails to publish: {error}"),
        };
        self.record_hq_event(message);
        self.record_end(fault_id);
        self.store
            .history
            .lock()
            .publish_attempts
            .push(PublishAttempt {
                number,
                response: response.ok(),
                prices,
                has_unusable_record,
            });
    }

    pub(super) async fn slow_down_hq(&mut self, end: Instant) {
        let fault_id = self.record_start(&[]);
        let late_ms = self.spec.delay_ms.unwrap_or(LATE_MS);
        self.store.office.set_extra_delay(Some(late_ms));
        self.record_hq_event("responds slowly");
        sleep_until(end).await;
        self.store.office.set_extra_delay(None);
        self.record_hq_event("responds normally again");
        self.record_end(fault_id);
    }
}
