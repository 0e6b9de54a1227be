//! What is scarce in the whole store: promotions that are given only so often, and what gift cards, credit
//! notes and points are good for. No lane gives more of it than it holds to be there, and one that is cut
//! off begins to give none.

use std::time::Duration;

use sale::{Event, Receipt, Tender};
use tokio::time::Instant;

use super::SimCashier;
use crate::checks::Check;
use crate::customers::JournalPosition;

/// Longer than a lane that hears nobody counts on the quorum that it heard from.
const NOTICED_AFTER: Duration = Duration::from_secs(3);

/// Whether it spends what may be spent elsewhere at the same moment.
fn is_shared(tender: &Tender) -> bool {
    let kinds = ["gift-card", "store-credit", "points"];
    tender.amount().minor() > 0 && kinds.contains(&tender.kind())
}

impl SimCashier {
    /// Remembers what the open cart was told of promotions, and sees that a lane which is cut off tells it
    /// of no more.
    pub(super) fn note_scarce(&mut self, event: &Event) {
        match event {
            Event::CartOpened { .. } => self.rights.clear(),
            Event::Resumed { open, .. } => self.rights.clone_from(&open.terms.rights),
            Event::LimitsKnown { rights, .. } => {
                let before = |id: &str| self.rights.get(id).copied().unwrap_or(0);
                let mut more = rights.iter().filter(|(id, left)| **left > before(id));
                if let Some((promotion, left)) = more.next()
                    && self.was_cut_off()
                {
                    let what = format!("a lane that is cut off may give {promotion} {left} times");
                    self.wrong(Check::Limits, what);
                }
                self.rights.clone_from(rights);
            }
            Event::Tendered { tender, .. } if is_shared(tender) && self.was_cut_off() => {
                let what = format!("a lane that is cut off takes {tender:?}");
                self.wrong(Check::Credit, what);
            }
            _ => {}
        }
    }

    /// Whether the lane had heard nobody for long when it was asked, and cannot agree on anything by itself.
    fn was_cut_off(&self) -> bool {
        let Some(since) = self.deaf_since() else {
            return false;
        };
        let votes_alone = self.slot.process().is_none_or(|process| {
            let view = process.lane.view().borrow().clone();
            let mut lanes = view.status.lanes.iter();
            !lanes.any(|lane| lane.voter && !lane.this_lane)
        });
        // A process that stood still has yet to notice.
        let stood_still = self.slot.was_held_up_since(since);
        since + NOTICED_AFTER <= self.asked_at && !votes_alone && !stood_still
    }

    /// Since when the lane has heard none of the others; `None` where that cannot be said for sure.
    fn deaf_since(&self) -> Option<Instant> {
        let (store, here) = (&self.store, &self.slot.place);
        let mut since: Option<Instant> = None;
        for other in store.slots() {
            if other.place != *here {
                since = since.max(Some(store.fabric.cut_since(&other.place, here)?));
            }
        }
        // Somebody who is gone may have been heard a moment ago.
        since.filter(|_| store.copies().is_empty() && store.gone().is_empty())
    }

    /// The lane has given what this receipt says.
    pub(super) fn was_given(&self, receipt: &Receipt, place: JournalPosition) {
        let store = &self.store;
        if store.scenario.limited_promotions && !self.slot.is_apart() {
            let held = &self.held_at_paying;
            let wrong = store.given.add(receipt, place, held, &store.customers);
            self.wrong_if(Check::Limits, wrong);
        }
    }
}
