//! Prepayments: tenders that a sale already had when it was resumed or taken over, or when another cashier
//! signed in.
//!
//! A cashier may cancel their own tenders, because the customer is standing there. Nobody is waiting for a
//! prepayment, so handing it back is a refund: it needs a refund's approval, is printed, and has its own rows
//! in reports. Every event that removes tenders from a cart is preceded by [`refund_event`].

use catalog::{EmployeeId, Permission};
use model::{
    CardOperation, CartEvent, DrawerEvent, Event, Register, SaleEvent, SessionEvent, Tender,
};
use money::Money;

use crate::returns::voids::full_refund;
use crate::{Context, Decider, Result};

/// Returns the prepayments among the tenders to remove: the one at the 1-based position `number`, or all.
fn affected(register: &Register, number: Option<u32>) -> impl Iterator<Item = &Tender> {
    let tenders = register.cart.iter().flat_map(|cart| &cart.tenders);
    (1..)
        .zip(tenders.take(register.prepaid_tenders))
        .filter(move |(position, _)| number.is_none_or(|number| number == *position))
        .map(|(_, tender)| tender)
}

impl Decider<'_> {
    /// Refuses to hand back prepayments unless the operator may refund that amount.
    pub fn check_prepayment_refund(&self, number: Option<u32>) -> Result {
        let amounts = affected(self.register, number).map(Tender::amount);
        let Some(total) = amounts.reduce(Money::saturating_add) else {
            return Ok(());
        };
        self.require(Permission::Return)?;
        self.check_limit(total, |limits| limits.return_minor)
    }
}

/// Returns the event that records the refund, if the tenders to remove include prepayments.
pub(crate) fn refund_event(
    register: &Register,
    number: Option<u32>,
    by: EmployeeId,
    ctx: &Context<'_>,
) -> Option<Event> {
    let tenders = affected(register, number);
    let tenders = Vec::from_iter(tenders.map(|tender| (tender.kind(), tender.amount())));
    if tenders.is_empty() {
        return None;
    }
    let cart = register.cart.as_ref()?;

    let cashier = register.cashier.as_ref().map(|cashier| &cashier.employee);
    Some(Event::Drawer(DrawerEvent::PrepaymentRefunded {
        cart: cart.id,
        tenders,
        cashier: cashier.unwrap_or(&by).clone(),
        by,
        at: ctx.now,
    }))
}

/// Builds the refund to use when a terminal declines to reverse the prepayment at position `number`, usually
/// because the charge has been settled since.
pub(crate) fn fallback_refund(
    register: &Register,
    number: Option<u32>,
    terminal: &str,
) -> Option<CardOperation> {
    let tender = affected(register, Some(number?)).next()?;
    Some(full_refund(
        None,
        number,
        tender.amount(),
        tender.card()?,
        terminal,
    ))
}

/// Tracks which tenders are prepayments. Call it before the event is applied to the rest of the register.
pub(crate) fn evolve(register: &mut Register, event: &Event) {
    let prepaid = register.prepaid_tenders;
    let is_other = |employee: &EmployeeId| {
        let cashier = register.cashier.as_ref();
        cashier.is_none_or(|cashier| cashier.employee != *employee)
    };

    register.prepaid_tenders = match event {
        Event::Sale(SaleEvent::Resumed { open, .. }) => open.tenders.len(),
        Event::Session(SessionEvent::SignedIn { employee, .. }) if is_other(employee) => {
            register.cart.as_ref().map_or(0, |cart| cart.tenders.len())
        }
        Event::Cart(CartEvent::TenderVoided { number, .. }) => {
            prepaid - affected(register, Some(*number)).count()
        }
        Event::Sale(_) | Event::Cart(CartEvent::TendersCanceled { .. }) => 0,
        _ => prepaid,
    };
}
