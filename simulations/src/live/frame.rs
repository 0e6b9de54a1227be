//! Describes the store at one poll of the monitor, and what happened since the previous poll.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::time::Duration;

use providers::PeerId;
use serde_json::{Value, json};

use crate::store::{LaneSlot, Store};
use crate::timeline::TimelineCursor;

/// The number of messages and their bytes, by sender, receiver and kind. `None` is head office.
type Traffic = BTreeMap<([Option<PeerId>; 2], String), (u64, usize)>;

thread_local! {
    /// `None` unless this thread's simulation is being watched.
    static TRAFFIC: RefCell<Option<Traffic>> = const { RefCell::new(None) };
}

/// Counts a message from the first location to the second. `None` stands for head office.
pub fn record_message(ends: [Option<&PeerId>; 2], kind: &dyn Debug, bytes: usize) {
    TRAFFIC.with_borrow_mut(|traffic| {
        if let Some(traffic) = traffic {
            let key = (ends.map(|end| end.cloned()), format!("{kind:?}"));
            let sum = traffic.entry(key).or_default();
            *sum = (sum.0 + 1, sum.1 + bytes);
        }
    });
}

/// Starts counting this thread's messages from zero, and returns the counts so far.
pub fn take_traffic() -> Traffic {
    TRAFFIC.replace(Some(Traffic::new())).unwrap_or_default()
}

pub fn capture(store: &Store, cursor: &mut TimelineCursor) -> Value {
    let slots = store.slots();
    // Head office is number 0. The lanes of a second store are not drawn.
    let number = |end: Option<PeerId>| match end {
        None => Some(0),
        Some(end) => Some(slots.iter().find(|slot| slot.location == end)?.number()),
    };
    let messages = take_traffic()
        .into_iter()
        .filter_map(|(([from, to], kind), (count, bytes))| {
            Some(json!([number(from)?, number(to)?, kind, count, bytes]))
        });
    let mut faults = store.timeline.faults_within(Duration::ZERO);
    faults.retain(|fault| fault.to_ms.is_none());
    json!({
        "at_ms": store.timeline.elapsed_ms(),
        "opened_ms": store.timeline.opened_ms(),
        "lanes": Vec::from_iter(slots.iter().map(|slot| describe_lane(slot))),
        "messages": Vec::from_iter(messages),
        "faults": faults,
        "events": store.timeline.read_new(cursor),
        "cost": store.cost.running_totals(store.accounts.with_charges(|it| it.offline)),
    })
}

fn describe_lane(slot: &LaneSlot) -> Value {
    let Some(process) = slot.process() else {
        return json!({ "number": slot.number(), "mode": "down" });
    };
    let view = process.view();
    let mut lane = json!(crate::checks::sample(&view.status));
    lane["number"] = json!(slot.number());
    lane["exceptions"] = json!(view.status.exceptions);
    if slot.is_frozen() {
        lane["mode"] = json!("frozen");
    }
    lane
}
