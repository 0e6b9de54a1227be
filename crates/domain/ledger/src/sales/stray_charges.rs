//! Card charges for a sale that was taken over, which no receipt counts.
//!
//! Each charge raises an exception, which stays open until a lane reverses the charge
//! ([`sale::reverse_stray_charge`]). If a manager settles the exception first, the charge is not reversed.

use i18n::exception;
use model::{CardRequest, CardResponse, LaneId, LocalTime, StrayCharge};

use crate::log::apply::Rules;
use crate::sales::contest::{Charge, Contest, PaybackOutcome};
use crate::sales::takeovers::Cause;
use crate::{ExceptionKind, Result, Settlement, StoreView, Subject};

impl StoreView<'_> {
    /// Returns the next charge that a lane has to reverse.
    pub fn next_stray_charge(&self, lane: LaneId) -> Result<Option<StrayCharge>> {
        for cart in self.unsettled_contests()? {
            let contest = self.contest(cart)?;
            let mut due = self.due_reversals(&contest)?.into_iter();

            if let Some(charge) = due.find(|it| it.lane == lane) {
                let card = charge.card.clone();
                return Ok(Some(StrayCharge { cart, card }));
            }
        }
        Ok(None)
    }

    /// Returns the stray charges whose reversals have not been requested.
    pub(crate) fn due_reversals<'c>(&self, contest: &'c Contest) -> Result<Vec<&'c Charge>> {
        let mut due = Vec::new();
        for charge in &contest.charges {
            let mut reversals = contest.reversals(charge);
            if let Some(number) = charge.stray
                && !reversals.any(|it| it.request.operation.is_unattended())
                && self.is_exception_open(number)?
            {
                due.push(charge);
            }
        }
        Ok(due)
    }
}

impl Rules<'_> {
    /// Raises an exception for each charge that should be reversed.
    pub(crate) fn order_reversals(&mut self, contest: &mut Contest, cause: Cause) -> Result<()> {
        while let Some(position) = contest.stray_charge() {
            let charge = &mut contest.charges[position];
            let approval = &charge.card.approval;
            let message = exception::StrayCharge {
                lane: self.lane_number(charge.lane)?,
                amount: approval.amount,
                request: charge.card.number,
                terminal: &charge.card.terminal,
            };

            let (lane, seq) = cause.by;
            charge.stray = Some(self.raise_about(
                ExceptionKind::StrayCharge,
                Subject::of(&approval.transaction),
                Some(lane),
                Some(seq),
                message.note(),
            )?);
        }
        Ok(())
    }

    /// Settles the exceptions of the stray charges that have been reversed, or that a later receipt counts after all.
    pub(crate) fn withdraw_strays(&mut self, contest: &mut Contest, at: LocalTime) -> Result<()> {
        for charge in &contest.charges {
            let mut outcomes = contest.reversals(charge).map(|it| it.outcome);
            if let Some(number) = charge.stray
                && outcomes.any(|it| matches!(it, PaybackOutcome::Made { .. }))
            {
                let settlement = Settlement::by_rule(at, "the charge was reversed");
                self.record_settlement(number, &settlement)?;
            }
        }

        let due = self.view().due_reversals(contest)?.into_iter();
        let counted = due.filter(|it| contest.counted_minor(it) > 0);
        let counted = Vec::from_iter(counted.filter_map(|it| it.stray));

        for charge in &mut contest.charges {
            if let Some(number) = charge.stray.take_if(|it| counted.contains(it)) {
                let settlement = Settlement::by_rule(at, "the charge is on a receipt");
                self.record_settlement(number, &settlement)?;
            }
        }
        Ok(())
    }

    /// Adds a refused reversal to the exception of its stray charge. Returns `false` if the request is not about one.
    pub fn report_stray_reversal(
        &mut self,
        request: &CardRequest,
        response: &CardResponse,
    ) -> Result<bool> {
        let mut contest = self.view().contest(request.cart)?;
        let reversed = request.operation.reversed();
        let Some(number) = reversed.and_then(|it| contest.charge_mut(it)?.stray) else {
            return Ok(false);
        };

        if let CardResponse::Declined { reason, .. } = response {
            self.add_to_exception(number, exception::NotReversed { reason }.note())?;
        }
        Ok(true)
    }
}
