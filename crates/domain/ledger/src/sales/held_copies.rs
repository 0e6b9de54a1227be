//! Finds the copies of a sale that are on hold, although another lane has taken the sale over or completed it.
//!
//! Nobody comes back for such a ticket, so its payments would count twice and its reservations would never end. The lane that
//! issued it gives it up ([`sale::surrender_ticket`]). If that lane has left the store, the leader does. If the sale ends without a
//! receipt, its customer may still come back, so a manager is told.

use i18n::exception;
use model::{CartId, LaneId, ObsoleteTicket};

use crate::log::apply::Rules;
use crate::sales::contest::{Contest, HeldCopy, HeldState};
use crate::sales::takeovers::Cause;
use crate::{ExceptionKind, Result, StoreView};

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
            if self.is_on_hold(held)?
                && let Some(ticket) = self.obsolete_ticket(contest, held)?
            {
                due.push((held.lane, ticket));
            }
        }
        Ok(due)
    }

    fn is_on_hold(&self, held: &HeldCopy) -> Result<bool> {
        let record = self.suspended_record(&held.ticket)?;
        Ok(record.is_some_and(|it| it.open.is_some()))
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
        Ok(found.map(|(ticket, _)| HeldCopy {
            ticket,
            turn,
            lane,
            state: HeldState::Valid,
        }))
    }
}

impl Rules<'_> {
    /// Reports each ticket that was taken over, once the sale has ended without a receipt.
    pub(crate) fn track_held_copies(&mut self, contest: &mut Contest, cause: Cause) -> Result<()> {
        let is_abandoned = contest.is_abandoned();

        for position in 0..contest.held.len() {
            let takeover = contest.takeover(contest.held[position].turn);
            let Some(lane) = takeover.map(|it| it.to_number) else {
                continue;
            };

            let held = &mut contest.held[position];
            if held.state == HeldState::Valid && self.view().is_on_hold(held)? {
                held.state = HeldState::TakenOver;
            }

            if held.state == HeldState::TakenOver && is_abandoned {
                let slip = &held.ticket;
                let message = exception::HeldSaleVoided { slip, lane }.note();
                self.raise_conflict(ExceptionKind::ResumedTwice, slip, cause.by, message)?;
                held.state = HeldState::Reported;
            }
        }
        Ok(())
    }
}
