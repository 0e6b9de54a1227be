//! Refers a card to a standalone terminal. The lane cannot verify such a payment, so it records what the cashier
//! confirms.

use catalog::Role;
use model::{Cart, CartEvent, Event, PaymentMethod, Refusal, TenderKind};

use crate::payment::tender::PaymentState;
use crate::returns::refunds::refund_options;
use crate::returns::voids::local_source;
use crate::session::employees::Operator;
use crate::{Decider, Decision, Result};

impl Decider<'_> {
    /// Refuses a card refund at a lane without an integrated terminal, if only such a terminal can make it. The refusal
    /// names the register that took the payment.
    pub fn check_refund_terminal(&self) -> Result {
        if self.terminal.is_some() {
            return Ok(());
        }

        let paying = PaymentState::begin(self.register, &TenderKind::Card, self.ctx);
        let refunds = match paying {
            Ok(paying) if paying.remaining_due().is_negative() => paying.refund_plan(self.ctx),
            _ => return Ok(()),
        };
        let Some((charge, _)) = refunds.cards().next() else {
            return Ok(());
        };
        if refunds.allows_any_method() {
            return Ok(());
        }

        let sold = self.live.receipt(&local_source(charge, self.store).receipt);
        Err(match sold {
            Some(sold) if !sold.is_from_other_store && sold.receipt.lane_name != self.lane_name => {
                let register = sold.receipt.lane_name;
                Refusal::RefundAtRegister { register }
            }
            _ => Refusal::NoTerminal,
        })
    }

    /// Returns whether a card belongs on the standalone terminal: the lane has no other, or the payment to refund
    /// was made there.
    pub fn needs_standalone(&self) -> bool {
        if self.terminal.is_none() && self.settings().standalone_terminal {
            return true;
        }
        let mut lines = self.register.cart.iter().flat_map(Cart::live_lines);
        lines.any(|line| line.detail.returned.is_some())
            && (refund_options(self.register, self.ctx).first())
                .is_some_and(|next| next.kind == TenderKind::StandaloneCard)
    }

    /// Checks a card payment or refund that belongs on the standalone terminal. If it is allowed, the refusal
    /// states the amount to enter there. Checking first ensures that no card is charged for a tender that the lane
    /// would then refuse.
    pub fn refer_to_standalone(&self, amount: Option<&str>) -> Decision {
        // An approval is asked for with the tender itself, when the approver can see the terminal's slip.
        let approved = Operator::assuming_approval(self.operator.cashier, Role::Manager);
        let with = PaymentMethod::StandaloneCard;
        let events = Decider::new(self.register, &approved, self.ctx).pay_with(&with, amount)?;

        let tendered = events.iter().find_map(|event| match event {
            Event::Cart(CartEvent::Tendered { tender, .. }) => Some(tender.amount()),
            _ => None,
        });
        Err(tendered.map_or(Refusal::NoTerminal, |amount| {
            Refusal::UseStandaloneTerminal { amount }
        }))
    }
}

/// Returns whether the store has a kind of tender that exists only once it is set up.
pub(crate) fn is_set_up(kind: &TenderKind, settings: &catalog::Settings) -> bool {
    match kind {
        TenderKind::StandaloneCard => settings.standalone_terminal,
        TenderKind::Custom(name) => settings.custom_tenders.contains(name),
        _ => true,
    }
}
