//! The balance of the store's safe.
//!
//! Every lane can move cash into the safe, so the lane at which it is counted may not know its balance. A count
//! therefore has no postings. The store orders counts and movements by their time, and keeps the difference between what
//! the counts have found and what has been posted. The leader posts that difference, as it does for declined cards.

use std::collections::BTreeMap;

use model::{Account, BusinessDay, DrawerEvent, Event, Posting, SafeAdjustment};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::{Hlc, LaneId, Result, StoreView, Table, accumulate};

const SAFE_KEY: &[u8] = b"safe";
/// The number of steps that are kept. A step that arrives after this many later ones is placed before the oldest.
const STEPS_MAX: usize = 256;

/// Amounts are in minor units.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum SafeStep {
    Moved(i64),
    Counted(i64, BusinessDay),
}

/// The opening balance and the amount over, in minor units, by business day.
pub(super) type Differences = BTreeMap<BusinessDay, [i64; 2]>;

/// The safe between two steps.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct SafeBalance {
    minor: i64,
    /// The day of the first count. A recount on that day corrects the opening balance.
    opened: Option<BusinessDay>,
}

impl SafeBalance {
    /// Takes a step, and adds `sign` times the difference that it finds to `found`.
    fn take(&mut self, step: SafeStep, sign: i64, found: &mut Differences) {
        match step {
            SafeStep::Moved(minor) => accumulate(&mut self.minor, minor),
            SafeStep::Counted(minor, day) => {
                let [opening, over] = found.entry(day).or_default();
                let is_opening = *self.opened.get_or_insert(day) == day;
                let difference = minor.saturating_sub(self.minor).saturating_mul(sign);

                accumulate(if is_opening { opening } else { over }, difference);
                self.minor = minor;
            }
        }
    }
}

#[derive(Default, Serialize, Deserialize)]
struct SafeRecord {
    /// The balance before the steps.
    earlier: SafeBalance,
    /// The latest steps, oldest first.
    steps: Vec<(Hlc, SafeStep)>,
    /// The time of each lane's latest drawer count that was no recount.
    drawer_counts: BTreeMap<LaneId, Hlc>,
}

impl SafeRecord {
    /// Adds `sign` times the differences of all counts to those that are due, and returns the final balance.
    fn replay(&self, sign: i64, due: &mut Differences) -> SafeBalance {
        let mut balance = self.earlier;
        for (_, step) in &self.steps {
            balance.take(*step, sign, due);
        }
        balance
    }

    /// Returns the time at which an event's cash moved. A count of the safe since then has already seen it.
    fn moved_at(&mut self, lane: LaneId, hlc: Hlc, event: &DrawerEvent) -> Hlc {
        match event {
            DrawerEvent::DrawerCounted { replaces: None, .. } => {
                self.drawer_counts.insert(lane, hlc);
                hlc
            }
            DrawerEvent::DrawerCounted { .. } => *self.drawer_counts.get(&lane).unwrap_or(&hlc),
            DrawerEvent::DrawerOpened {
                used_since_ms: Some(wall_ms),
                ..
            } => Hlc {
                wall_ms: *wall_ms,
                counter: 0,
            }
            .min(hlc),
            _ => hlc,
        }
    }

    fn insert(&mut self, hlc: Hlc, step: SafeStep, due: &mut Differences) {
        let hlc = if failpoints::is("safe-follows-log-order") {
            self.steps.last().map_or(hlc, |last| last.0.max(hlc))
        } else {
            hlc
        };

        self.replay(-1, due);
        let at = self.steps.partition_point(|known| *known <= (hlc, step));
        self.steps.insert(at, (hlc, step));
        self.replay(1, due);

        if self.steps.len() > STEPS_MAX {
            let (_, oldest) = self.steps.remove(0);
            self.earlier.take(oldest, 0, due);
        }
    }
}

impl StoreView<'_> {
    fn safe_record(&self) -> Result<SafeRecord> {
        self.row_or_default(Table::Meta, SAFE_KEY)
    }

    /// Returns the cash in the safe in minor units, or `None` if it has never been counted.
    pub fn safe_balance_minor(&self) -> Result<Option<i64>> {
        let balance = self.safe_record()?.replay(0, &mut Differences::new());
        Ok(balance.opened.map(|_| balance.minor))
    }

    /// Returns the postings that the safe's counts still need.
    pub fn due_safe_adjustments(&self) -> Result<Vec<SafeAdjustment>> {
        Ok(self.due_adjustments()?.safe_adjustments())
    }
}

/// Returns the step that an event takes, if it counts the safe or moves cash into or out of it.
fn step_of(event: &Event) -> Option<SafeStep> {
    if let Event::Drawer(DrawerEvent::SafeCounted { counted, day, .. }) = event {
        return Some(SafeStep::Counted(counted.minor(), *day));
    }

    let postings = event.postings()?.postings;
    let debits = postings.iter().flat_map(Posting::debits);
    let own = debits.filter(|(account, _)| **account == Account::Safe);
    let minor = own.fold(0_i64, |sum, (_, debit)| sum.saturating_add(debit));
    (minor != 0).then_some(SafeStep::Moved(minor))
}

impl Rules<'_> {
    pub fn apply_to_safe(&mut self, lane: LaneId, hlc: Hlc, event: &Event) -> Result<()> {
        let Event::Drawer(drawer_event) = event else {
            return Ok(());
        };

        let mut record = self.view().safe_record()?;
        let mut due = self.view().due_adjustments()?;
        let hlc = record.moved_at(lane, hlc, drawer_event);
        if let DrawerEvent::SafeAdjusted { adjustment, .. } = drawer_event {
            let [opening, over] = due.safe.entry(adjustment.day).or_default();
            *opening = opening.saturating_sub(adjustment.opening_minor);
            *over = over.saturating_sub(adjustment.over_minor);
        } else if let Some(step) = step_of(event) {
            record.insert(hlc, step, &mut due.safe);
        } else if !matches!(drawer_event, DrawerEvent::DrawerCounted { .. }) {
            return Ok(());
        }

        due.safe.retain(|_, minors| *minors != [0, 0]);
        self.put_due_adjustments(&due)?;
        self.put_row(Table::Meta, SAFE_KEY, &record)
    }
}
