//! Decides which value of a field is in effect at a store.
//!
//! A field has up to four slots: the store's own value, and one for each [`Layer`] that head office publishes to.
//! Stores and head office both call [`slot_in_effect`], so they agree on the result.

use serde::{Deserialize, Serialize};

use crate::ConflictRule;

/// The kind of scope that a value was published to. A later variant is more specific.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Layer {
    #[default]
    Chain,
    Region,
    Store,
}

/// The effect of a published record on the slots of its [fields](crate::RecordWrite::fields).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum SlotAction {
    /// Discards everything that earlier publications delivered for the slots, whether or not it has started. The
    /// same publication then repeats the writes that still stand.
    Reset,
    /// Empties the slots until a later write sets them.
    Clear,
    #[default]
    Set,
}

/// Describes how a store applies a published record.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LayerWrite {
    /// The publication that first made this write. A repeated write keeps its number and times.
    pub origin: u64,
    /// The time of that publication. It never decreases from one publication to the next.
    pub at_ms: u64,
    /// A local time such as `2026-11-27T06:00`, or a time with an offset.
    pub starts: Option<String>,
    pub layer: Layer,
    pub action: SlotAction,
}

impl LayerWrite {
    /// Returns this write as it applies in a time zone. An unknown zone counts as UTC.
    pub fn in_zone(&self, time_zone: &str) -> PublishedSlot {
        let starts_ms = self.starts.as_ref().and_then(|text| {
            let time = text.parse::<jiff::Timestamp>().or_else(|_| {
                let zone = jiff::tz::TimeZone::get(time_zone).unwrap_or(jiff::tz::TimeZone::UTC);
                zone.to_timestamp(text.parse()?)
            });
            u64::try_from(time.ok()?.as_millisecond()).ok()
        });

        PublishedSlot {
            layer: self.layer,
            ms: self.at_ms.max(starts_ms.unwrap_or(0)),
            origin: self.origin,
            action: self.action,
        }
    }
}

/// A write to a published slot at one store. Within a layer, the greatest one that has started counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PublishedSlot {
    pub layer: Layer,
    /// The time at which it starts, in Unix milliseconds.
    pub ms: u64,
    pub origin: u64,
    pub action: SlotAction,
}

/// The store's last write to a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnSlot {
    pub ms: u64,
    /// The last publication that the store had applied at that time.
    pub seen: u64,
    /// Whether a manager has accepted head office's value instead. The store's value is then only a fallback.
    pub has_yielded: bool,
}

/// Returns the published write that is in effect, or `None` if the store's own value is, or there is no value.
/// `published` holds the writes that have started, in any order. Of two equal ones, the last counts.
pub fn slot_in_effect<T>(
    own: Option<OwnSlot>,
    published: impl IntoIterator<Item = (PublishedSlot, T)>,
    rule: ConflictRule,
) -> Option<(PublishedSlot, T)> {
    let mut layers: [Option<(PublishedSlot, T)>; 3] = [None, None, None];
    for (slot, value) in published {
        let latest = &mut layers[slot.layer as usize];
        if slot.action != SlotAction::Reset && latest.as_ref().is_none_or(|it| it.0 <= slot) {
            *latest = Some((slot, value));
        }
    }

    let mut slots = layers.into_iter().flatten();
    let (slot, value) = slots.rfind(|(slot, _)| slot.action == SlotAction::Set)?;
    let keeps_own = own.is_some_and(|own| match rule {
        _ if own.has_yielded => false,
        ConflictRule::Store | ConflictRule::Ask => true,
        ConflictRule::Newest => own.ms > slot.ms,
        // A store may change a value that it has received. That is not a conflict.
        ConflictRule::HeadOffice => own.ms > slot.ms && own.seen >= slot.origin,
    });
    (!keeps_own).then_some((slot, value))
}
