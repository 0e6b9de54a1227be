//! Decides whether this lane may say that a record does not exist.
//!
//! Invariant: a lane that may lack entries answers "cannot be checked right now" instead. Commands and the lookups
//! of every front end get that answer from [`LaneQueries::doubt`].

use catalog::{EmployeeId, Locale, Reference};
use ledger::{LaneRecord, StoreView, TableError};
use model::{LimitedResource, Refusal};
use sale::StoreQueries;

use super::queries::LaneQueries;

/// How much this lane knows of what has happened in the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Freshness {
    Current,
    /// Entries are on their way, so waiting may help.
    CatchingUp,
    /// A lane that cannot be reached may have entries that this lane lacks.
    Partial,
}

impl LaneQueries<'_> {
    pub(crate) fn freshness(&self) -> Freshness {
        // A lane that cannot read its state may lack anything.
        self.read_freshness().unwrap_or(Freshness::Partial)
    }

    fn read_freshness(&self) -> Result<Freshness, TableError> {
        let core = &self.sources.core;
        let raft = core.raft.borrow().clone();
        let store = StoreView::new(self.tables.committed());
        let lanes = store.lanes()?;
        let is_peer = |lane: &LaneRecord| lane.is_member() && lane.lane != core.identity.lane;
        let is_only_lane = !lanes.is_empty() && !lanes.iter().any(is_peer);

        if self.is_behind()
            || core.replica.is_downloading()
            || store.replay_in_progress()?.is_some()
        {
            return Ok(Freshness::CatchingUp);
        }
        if is_only_lane {
            return Ok(Freshness::Current);
        }
        if core.replica.is_offline() {
            return Ok(Freshness::Partial);
        }

        let lacks_epoch = raft.applied <= core.replica.newest_epoch().base();
        if !raft.has_quorum || raft.is_behind || lacks_epoch {
            return Ok(Freshness::CatchingUp);
        }

        let may_be_selling_unseen = |lane: &LaneRecord| {
            is_peer(lane)
                && (!lane.closed || core.replica.may_have_missed(lane))
                && !core.replica.can_reach(lane)
        };
        if lanes.iter().any(may_be_selling_unseen) || !store.missing_lanes()?.is_empty() {
            return Ok(Freshness::Partial);
        }
        Ok(Freshness::Current)
    }

    /// Returns the answer to give instead of `refusal`, if that denies a record that this lane may merely lack.
    pub(crate) fn doubt(&self, refusal: &Refusal) -> Option<Refusal> {
        if let Refusal::UnknownCustomer { customer } = refusal {
            let is_erased = self.store.is_customer_erased(&customer.as_str().into());
            let is_synced = self.sources.core.has_synced_customers(&self.store)
                && self.freshness() == Freshness::Current;
            return (!is_erased && !is_synced).then_some(Refusal::CustomersNotSynced);
        }

        if matches!(refusal, Refusal::UnknownCode { .. }) && !self.is_admitted() {
            return Some(Refusal::NotReady);
        }

        let what = missing_record(refusal, self.store.settings().locale())?;
        if self.is_behind() {
            // The entries have arrived, and take only a moment to apply.
            return Some(Refusal::NotConfirmed { what });
        }
        (self.freshness() != Freshness::Current).then_some(Refusal::CannotCheck { what })
    }

    /// Whether an employee may be unknown only because this lane is still receiving the store. This is never so
    /// for a known employee, whose PIN could otherwise be guessed without limit.
    pub(crate) fn may_lack_employee(&self, employee: &EmployeeId) -> bool {
        let id = (&self.store as &dyn Reference).employee_id(&employee.0);
        if self.store.employee(&id).is_some()
            || !self.store.employees_with_number(&employee.0).is_empty()
        {
            return false;
        }

        let lanes = self.store.lanes().unwrap_or_default();
        let awaits_employees =
            lanes.len() > 1 && self.store.employees().is_ok_and(|all| all.is_empty());
        !self.is_admitted() || awaits_employees || self.freshness() == Freshness::CatchingUp
    }

    /// Whether this lane's state includes the lane itself. A new or rebuilt lane has no records at all until then.
    fn is_admitted(&self) -> bool {
        let own = self.store.lane(self.sources.core.identity.lane);
        own.is_ok_and(|record| record.is_some())
    }
}

/// Returns the name of the record that a refusal reports as missing, without any code that is worth money.
fn missing_record(refusal: &Refusal, locale: Locale) -> Option<String> {
    let resource = match refusal {
        Refusal::UnknownTicket { slip } => LimitedResource::SuspendedSale(slip.clone()),
        Refusal::UnknownReceipt { receipt } => LimitedResource::Refund(receipt.as_str().into()),
        Refusal::UnknownGiftCard { number } => LimitedResource::GiftCard(number.as_str().into()),
        Refusal::UnknownCredit { number } => LimitedResource::StoreCredit(number.as_str().into()),
        Refusal::CouponNotIssued { coupon } => LimitedResource::Coupon(coupon.clone()),
        Refusal::UnknownTransfer { number } => return Some(number.clone()),
        _ => return None,
    };
    Some(resource.display_name().localize(locale))
}
