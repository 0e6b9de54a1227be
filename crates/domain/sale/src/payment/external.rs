//! Refers a card to a standalone terminal. The lane cannot verify such a payment, so it records what the cashier
//! confirms.
//!
//! Invariant: every check, approval and reservation comes before the cashier is told to use the terminal, and none
//! after. The request is journaled, and freezes the sale like one to an integrated terminal.

use model::{Cart, CartEvent, Event, PaymentMethod, Refusal, Register, Tender, TenderKind};
use money::Money;

use crate::input::parse_amount;
use crate::payment::tender::PaymentState;
use crate::returns::refunds::refund_options;
use crate::returns::voids::local_source;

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

    /// Returns whether a card belongs on the standalone terminal: the lane has no other, the other one is down, or the
    /// payment to refund was made there.
    pub fn needs_standalone(&self) -> bool {
        // A refund goes back the way that its payment came, even during an outage.
        let is_payment = || {
            let paying = PaymentState::begin(self.register, &TenderKind::Card, self.ctx);
            paying.is_ok_and(|paying| !paying.remaining_due().is_negative())
        };
        if self.settings().standalone_terminal
            && (self.terminal.is_none() || (self.live.is_terminal_down() && is_payment()))
        {
            return true;
        }

        let mut lines = self.register.cart.iter().flat_map(Cart::live_lines);
        lines.any(|line| line.detail.returned.is_some())
            && (refund_options(self.register, self.ctx).first())
                .is_some_and(|next| next.kind == TenderKind::StandaloneCard)
    }

    /// Starts a card payment or refund on the standalone terminal, if its tender would be accepted now.
    pub fn refer_to_standalone(&self, amount: Option<&str>) -> Decision {
        let mut events = Vec::new();
        for event in self.pay_with(&PaymentMethod::StandaloneCard, amount)? {
            if let Event::Cart(CartEvent::Tendered { cart, tender }) = event {
                let amount = tender.amount();
                events.push(Event::Cart(CartEvent::StandaloneRequested { cart, amount }));
                return Ok(events);
            }
            events.push(event);
        }
        Err(Refusal::NoTerminal)
    }

    /// Records the `requested` amount, which the standalone terminal has approved.
    pub fn confirm_standalone(&self, requested: Money, entered: Option<&str>) -> Decision {
        let entered = entered
            .map(|text| parse_amount(text, requested))
            .transpose()?;
        if entered.is_some_and(|entered| entered != requested.abs()) {
            return Err(Refusal::TerminalBusy {
                amount: requested.abs(),
            });
        }

        self.apply_accepted_tenders(vec![Tender::StandaloneCard { amount: requested }])
    }
}

/// Returns the amount that the open sale is waiting for from the standalone terminal.
pub(crate) fn standalone_request(register: &Register) -> Option<Money> {
    register.active_register().cart.as_ref()?.standalone_request
}

/// Returns whether the store has a kind of tender that exists only once it is set up.
pub(crate) fn is_set_up(kind: &TenderKind, settings: &catalog::Settings) -> bool {
    match kind {
        TenderKind::StandaloneCard => settings.standalone_terminal,
        TenderKind::Custom(name) => settings.custom_tenders.contains(name),
        _ => true,
    }
}
