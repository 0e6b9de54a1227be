//! Finds the copies of a sale that are on hold, although another lane has taken the sale over or completed it.
//!
//! Nobody comes back for such a ticket, so its payments would count twice and its reservations would never end. The lane that
//! issued it gives it up ([`sale::surrender_ticket`]). If that lane has left the store, the leader does.

use model::{CartId, LaneId, ObsoleteTicket};

use crate::sales::contest::{Contest, HeldCopy};
use crate::{Result, StoreView};

impl StoreView<'_> {
    /// Returns the tickets that a lane has to give up. Those of the leader include the tickets of lanes that have left.
    pub fn obsolete_tickets(&self, lane: LaneId, is_leader: bool) -> Result<Vec<ObsoleteTicket>> {
        let mut tickets = Vec::new();
        for cart in self.unsettled_contests()? {
            for (issuer, ticket) in self.due_surrenders(&self.contest(cart)?)? {
                let has_left = !self.lane(issuer)?.is_some_and(|it| it.is_member());
                if issuer == lane || (is_leader && has_left) {
                    tickets.push(ticket);
                }
            }
        }
        Ok(tickets)
    }

    /// Returns a sale's obsolete tickets, each with the lane that issued it.
    pub(crate) fn due_surrenders(
        &self,
        contest: &Contest,
    ) -> Result<Vec<(LaneId, ObsoleteTicket)>> {
        let mut due = Vec::new();
        for held in &contest.held {
            let record = self.suspended_record(&held.ticket)?;
            if record.is_some_and(|it| it.open.is_some())
                && let Some(ticket) = self.obsolete_ticket(contest, held)?
            {
                due.push((held.lane, ticket));
            }
        }
        Ok(due)
    }

    fn obsolete_ticket(
        &self,
        contest: &Contest,
        held: &HeldCopy,
    ) -> Result<Option<ObsoleteTicket>> {
        let ticket = held.ticket.clone();
        if let Some(takeover) = contest.takeover(held.turn) {
            return Ok(Some(ObsoleteTicket {
                ticket,
                to: takeover.to_number,
                lines_taken: takeover.lines,
            }));
        }

        // Two customers may have come with copies of one ticket, so a receipt says nothing about the other copy.
        if !contest.recalls.is_empty() {
            return Ok(None);
        }

        let origin = held
            .turn
            .checked_sub(1)
            .and_then(|turn| contest.takeover(turn));
        let Some((origin, receipt)) = origin.zip(contest.kept_receipt()) else {
            return Ok(None);
        };
        Ok(Some(ObsoleteTicket {
            ticket,
            to: self.number_of(receipt.lane)?,
            lines_taken: origin.lines,
        }))
    }

    /// Returns the ticket with which `lane` had put a sale on hold before its takeover was applied.
    pub(crate) fn held_before_takeover(
        &self,
        lane: LaneId,
        cart: CartId,
        turn: u32,
    ) -> Result<Option<HeldCopy>> {
        // Most takeovers find the sale open, and need not search the tickets.
        if self
            .open_sale_record(lane)?
            .is_some_and(|it| it.cart == cart)
        {
            return Ok(None);
        }

        let mut tickets = self.suspended_sales_after(None, usize::MAX)?.into_iter();
        let found = tickets.find(|(_, open)| (open.id, open.takeovers) == (cart, turn));
        Ok(found.map(|(ticket, _)| HeldCopy { ticket, turn, lane }))
    }
}
