//! Tenders that are settled outside the lane: a standalone card terminal, and the store's custom tenders.
//!
//! The lane cannot verify these payments, so it records what the cashier confirms. A refund is accepted only up
//! to the amount that the same tender paid, unless a manager overrides the refund method.

use catalog::Settings;
use model::{Cart, CartEvent, Event, PaymentMethod, Refusal, Register, Tender, custom_tender_kind};
use money::Money;

use crate::Context;
use crate::context::Decision;
use crate::payment::methods::pay_with;
use crate::returns::refunds::{RefundPlan, refund_options};
use crate::session::employees::Operator;

/// Refuses a payment with a tender that the store has turned off or never defined. Refunds are not checked,
/// because they go back to the tender that paid.
pub(crate) fn check_accepted(with: &PaymentMethod, settings: &Settings) -> Result<(), Refusal> {
    let (tender, is_accepted) = match with {
        PaymentMethod::Custom { name } => (
            custom_tender_kind(name),
            settings.custom_tenders.contains(name),
        ),
        PaymentMethod::StandaloneCard => (with.kind().to_owned(), settings.standalone_terminal),
        _ => (
            with.kind().to_owned(),
            !settings.disabled_tenders.contains(with.kind()),
        ),
    };

    if is_accepted {
        Ok(())
    } else {
        Err(Refusal::TenderNotAccepted { tender })
    }
}

/// Returns whether a card belongs on the standalone terminal: the lane has no other, or the payment to refund
/// was made there.
pub(crate) fn needs_standalone(register: &Register, ctx: &Context<'_>) -> bool {
    if ctx.terminal.is_none() && ctx.reference.settings().standalone_terminal {
        return true;
    }
    let mut lines = register.cart.iter().flat_map(Cart::live_lines);
    lines.any(|line| line.detail.returned.is_some())
        && (refund_options(register, ctx).first())
            .is_some_and(|next| next.kind == PaymentMethod::StandaloneCard.kind())
}

/// Checks a card payment or refund that belongs on the standalone terminal. If it is allowed, the refusal
/// states the amount to enter there. Checking first ensures that no card is charged for a tender that the lane
/// would then refuse.
pub(crate) fn refer_to_standalone(
    register: &Register,
    operator: &Operator<'_>,
    amount: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    let with = PaymentMethod::StandaloneCard;
    let events = pay_with(register, operator, &with, amount, ctx)?;

    let tendered = events.iter().find_map(|event| match event {
        Event::Cart(CartEvent::Tendered { tender, .. }) => Some(tender.amount()),
        _ => None,
    });
    Err(tendered.map_or(Refusal::NoTerminal, |amount| {
        Refusal::UseStandaloneTerminal { amount }
    }))
}

/// Builds a refund of `amount`, which is positive, to a standalone terminal or a custom tender.
pub(crate) fn refund(
    with: &PaymentMethod,
    amount: Money,
    refunds: &RefundPlan,
    settings: &Settings,
) -> Result<Tender, Refusal> {
    debug_assert!(amount.minor() > 0, "the amount to refund is positive");

    let tender = match with {
        PaymentMethod::Custom { name } => Tender::Custom {
            kind: custom_tender_kind(name),
            amount: -amount,
        },
        _ => Tender::StandaloneCard { amount: -amount },
    };

    let source = refunds.source(tender.properties().refund, amount);
    match source {
        Some(source) if source.origin.rule_kind() == tender.rule_kind() => Ok(tender),
        _ if refunds.allows_any_method() => check_accepted(with, settings).map(|()| tender),
        Some(source) => Err(Refusal::RefundFirst {
            tender: source.origin.rule_kind().to_owned(),
            left: amount,
        }),
        None if *with == PaymentMethod::StandaloneCard => Err(Refusal::NoCardToRefund),
        None => Err(Refusal::NotForRefunds),
    }
}
