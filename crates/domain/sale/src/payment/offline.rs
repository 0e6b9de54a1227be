//! The store's limit on card payments that terminals approve while the acquirer is unreachable.
//!
//! The terminal approves and stores such a payment, and forwards it later by itself. The lane learns of it only
//! from the approval, so it enforces the limit ([`catalog::OfflineCards`]) afterward: it reserves the amount, or
//! else has the terminal reverse the approval ([`CardOperation::Reject`]) before it pays for anything. An
//! approval that cannot be reversed stands, and the store raises an exception.
//!
//! Such a payment is also unverified value, so it is reversed in the same way if it would load a gift card beyond the
//! cashier's limit for that.

use catalog::Settings;
use model::{
    CardApproval, CardOperation, CardPayment, CardRequest, CardTransaction, Cart, Refusal,
    Register, Tender,
};
use money::Money;

use crate::payment::card::{follow_up_request, paid};
use crate::reservations::gate;
use crate::session::employees::Operator;
use crate::{Context, Decider, Decision, Result};

/// Lets an offline approval pay `amount` toward the open sale, or reverses it if it exceeds the limit.
pub(super) fn accept_or_reject(
    register: &Register,
    request: &CardRequest,
    amount: Money,
    card: Box<CardPayment>,
    ctx: &Context<'_>,
) -> Decision {
    debug_assert!(card.approval.offline, "only offline approvals are limited");

    let tender = Tender::Card {
        amount,
        card: card.clone(),
    };
    let needs_approval = needs_approval(register, request, &tender, ctx);

    // The reservation enforces the limit across lanes. This check covers every payment that this lane knows of,
    // even while it cannot reach the others.
    let exposure = ctx.queries.offline_exposure();
    let allowance = allowance_minor(register, &ctx.settings(), exposure.minor);
    if card.approval.amount.minor() <= allowance && !needs_approval {
        let events = paid(register, request, tender, ctx)?;
        let ctx = &ctx.with_daily_risk(register);
        if let Ok(events) = gate::reserve_resources(register, events, ctx) {
            return Ok(events);
        }
    }

    // After a takeover, the other lane may have recorded this approval as a payment.
    if ctx.queries.is_card_shared(request) {
        return let_stand(register, request, amount, &card, ctx);
    }

    let language = ctx.settings().language;
    let reason = if needs_approval {
        i18n::terminal::OFFLINE_NEEDS_APPROVAL
    } else {
        i18n::terminal::OVER_OFFLINE_LIMIT
    };
    let operation = CardOperation::Reject {
        amount,
        card,
        reason: reason.localize(language).to_owned(),
    };
    Ok(vec![follow_up_request(register, request, operation, ctx)])
}

/// Whether an offline payment exceeds the limit on unverified value, which the employee who requested it may not lift.
fn needs_approval(
    register: &Register,
    request: &CardRequest,
    tender: &Tender,
    ctx: &Context<'_>,
) -> bool {
    let Some(cashier) = &register.cashier else {
        return false;
    };

    let requester = ctx.reference.employee(&request.by);
    let operator =
        Operator::assuming_approval(cashier, requester.map_or(cashier.role, |it| it.role));
    let checked = Decider::new(register, &operator, ctx).check_approved_tender(tender);
    matches!(checked, Err(Refusal::NotAllowed { .. }))
}

/// Returns the tender that a payment will become, if the terminal is known to be offline.
pub(super) fn expected_tender(register: &Register, request: &CardRequest) -> Option<Tender> {
    let CardOperation::Pay { amount, .. } = request.operation else {
        return None;
    };

    let transaction = CardTransaction {
        id: String::new(),
        time: String::new(),
    };
    let card = Box::new(CardPayment {
        number: request.number,
        reference: request.reference.clone(),
        terminal: request.terminal.clone(),
        route: None,
        approval: CardApproval {
            offline: true,
            ..CardApproval::new(amount, transaction)
        },
        refund_of: None,
        over_limit: false,
    });
    register
        .cards
        .is_offline
        .then_some(Tender::Card { amount, card })
}

/// Returns what is left of the limit while a register's terminal is offline, and otherwise `None`. `exposure_minor` is
/// the total of the store's offline payments that have no result yet.
pub fn offline_cards_left(
    register: &Register,
    settings: &Settings,
    exposure_minor: i64,
) -> Option<Money> {
    let left = || allowance_minor(register, settings, exposure_minor).max(0);
    (register.cards.is_offline).then(|| Money::from_minor(left(), settings.currency))
}

/// Returns what is left of the limit, as far as this lane knows.
fn allowance_minor(register: &Register, settings: &Settings, exposure_minor: i64) -> i64 {
    let tenders = register.cart.iter().flat_map(|cart| &cart.tenders);
    let offline = tenders.filter(|tender| tender.is_approved_offline());
    let amounts = offline.filter_map(|tender| Some(tender.card()?.approval.amount.minor()));

    let limit = settings.offline_cards.total_limit_minor(settings.currency);
    let left = limit.saturating_sub(exposure_minor);
    amounts.fold(left, i64::saturating_sub)
}

/// Records an approval that exceeds the limit as a payment, because it cannot be reversed.
pub(super) fn let_stand(
    register: &Register,
    request: &CardRequest,
    amount: Money,
    card: &CardPayment,
    ctx: &Context<'_>,
) -> Decision {
    let card = Box::new(CardPayment {
        over_limit: true,
        ..card.clone()
    });
    paid(register, request, Tender::Card { amount, card }, ctx)
}

/// Refuses to suspend a sale with an offline card payment, because the store matches the acquirer's result with
/// a receipt.
pub(crate) fn check_no_offline_cards(cart: &Cart) -> Result {
    let mut tenders = (1..).zip(&cart.tenders);
    match tenders.find(|(_, tender)| tender.is_approved_offline()) {
        Some((number, _)) => Err(Refusal::PaidByCard { number }),
        None => Ok(()),
    }
}
