//! Head office faults (crashes, slow responses and WAN outages) and head office publications.

use tokio::time::{Instant, sleep_until};

use wire::{HqPublish, HqRecord};

use super::FaultDriver;
use crate::checks::{Check, PublishAttempt};
use crate::fixtures;
use crate::scenario::Range;
use crate::store::CrashKind;

/// The default extra latency of a slow head office, in milliseconds. The range spans a lane's request
/// timeout.
const LATE_MS: Range = (500, 12_000);
/// The maximum number of disk operations before head office's process is killed.
const OPERATIONS_MAX: u64 = 40;

impl FaultDriver {
    pub(super) async fn wan_down(&self, end: Instant) {
        let fault_id = self.record_start(&[], Vec::new());
        self.store.timeline.note("wan", "is down");
        self.store.office.wan_down();
        sleep_until(end).await;
        self.store.office.wan_up();
        self.store.timeline.end_fault(fault_id);
        self.store.timeline.note("wan", "is up");
    }

    /// Crashes head office, either immediately or while it ingests a batch, with or without a power cut.
    pub(super) async fn office_crash(&mut self, end: Instant) {
        let fault_id = self.record_start(&[], Vec::new());
        let office = &self.store.office;
        let death = if self.rng.chance(500) {
            CrashKind::Killed
        } else {
            CrashKind::PowerCut
        };
        if self.rng.chance(500) {
            office.die_after(self.rng.between(1, OPERATIONS_MAX), death)
        } else {
            office.kill(death)
        }
        self.store.timeline.note("hq", "is about to crash");
        sleep_until(end).await;
        // An idle process may not have reached the countdown, so kill it now.
        office.kill(death);
        match office.start() {
            Ok(()) => self.store.timeline.note("hq", "is running again"),
            Err(message) => self.store.timeline.violation(Check::Starts, "hq", message),
        }
        self.store.timeline.end_fault(fault_id);
    }

    /// Has head office publish new prices, sometimes with a record that this store cannot use.
    pub(super) fn office_publishes(&mut self) {
        let Some(number) = self.store.record(|history| history.begin()) else {
            return;
        };
        let (mut records, prices) = fixtures::new_prices(&mut self.rng, number);
        let has_unusable_record = self.rng.chance(250);
        if has_unusable_record {
            records.insert(0, fixtures::foreign_currency_item());
        }
        let publish = HqPublish {
            author: number.to_string(),
            stores: None,
            records: records.iter().flat_map(HqRecord::of).collect(),
        };
        let fault_id = self.record_start(&[], Vec::new());
        let requested_us = self.now_us();
        let answer = self.store.office.publish(publish);
        let message = match &answer {
            Ok(number) => format!("publishes {number}"),
            Err(error) => format!("fails to publish: {error}"),
        };
        self.store.timeline.note("hq", message);
        self.store.timeline.end_fault(fault_id);
        self.store.record(|history| {
            history.publishing(PublishAttempt {
                number,
                requested_us,
                response: answer.ok(),
                prices,
                has_unusable_record,
            });
        });
    }

    pub(super) async fn office_slow(&mut self, end: Instant) {
        let fault_id = self.record_start(&[], Vec::new());
        let late_ms = self.spec.delay_ms.unwrap_or(LATE_MS);
        self.store.office.set_extra_delay(Some(late_ms));
        self.store.timeline.note("hq", "responds slowly");
        sleep_until(end).await;
        self.store.office.set_extra_delay(None);
        self.store.timeline.note("hq", "responds normally again");
        self.store.timeline.end_fault(fault_id);
    }
}
