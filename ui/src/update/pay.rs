//! Takes and voids payments.
//!
//! Invariant: every tender passes through [`request`], which ties it to the cart and the balance on screen. The
//! lane refuses the tender if either has changed. An amount that was typed is used or reported, never ignored.

use model::{
    CardEvent, CardOperation, CardResponse, Command, DeclineCause, Event, PaymentMethod,
    PricingCommand, Refusal, TenderCommand, TenderLocation,
};
use money::Money;

use super::{approvals, capitalize, connection, payment_panels, values};
use crate::amounts;
use crate::commands::Action;
use crate::message::{Sound, VoidTarget};
use crate::numbers::suggested_cash_amounts;
use crate::payment::{CardFailure, PaymentAttempt, PaymentPanel, PaymentWarning};
use crate::pending::{Check, may_be_code};
use crate::state::{Job, Model, NoticeKind};

/// The input line holds text that is not an amount. The cashier has been told.
pub(super) struct NotAnAmount;

/// Takes the amount that was typed before a payment key.
pub(super) fn take_amount(model: &mut Model) -> Result<Option<String>, NotAnAmount> {
    let amount = model.typed_amount();
    let typed = model.entry.take();
    if amount.is_none() && !typed.trim().is_empty() {
        model.close_item_search();
        model.warn("payment-not-an-amount");
        return Err(NotAnAmount);
    }
    Ok(amount.or(model.listed_amount()))
}

/// Handles the Cash and Card keys. Cash never pays without an amount, and only shows the keypad.
pub(super) fn handle_payment_key(model: &mut Model, action: Action) {
    if has_unapplied_input(model) || has_unsettled_scans(model) {
        return values::set_entry_aside(model);
    }
    let typed = model.entry.text().to_owned();
    let Ok(amount) = take_amount(model) else {
        return;
    };

    if !model.lines().is_empty() && model.balance_due().is_some_and(Money::is_zero) {
        model.warn("notice-nothing-due");
    } else if action == Action::Card {
        request(
            model,
            Some(PaymentMethod::Card { tip: None }),
            amount,
            &typed,
        );
    } else if amount.is_some() {
        request(model, None, amount, &typed);
    } else if can_pay(model, false) && !super::actions::is_refused(model, action) {
        model.close_panels();
        model.notice = None;
        model.paying = true;
    }
}

/// Returns whether something on screen is not in the sale yet, and tells the cashier if so.
pub(super) fn has_unapplied_input(model: &mut Model) -> bool {
    let id = model.unapplied_input_id();
    id.map(|id| model.warn(id)).is_some()
}

/// Returns whether an item may be about to leave unpaid, and tells the cashier if so.
fn has_unsettled_scans(model: &mut Model) -> bool {
    let has_some = !model.refused_scans().is_empty();
    if has_some {
        model.warn("notice-settle-scans");
    }
    has_some
}

/// Returns whether a payment can start, and tells the cashier if it cannot.
fn can_pay(model: &mut Model, has_amount: bool) -> bool {
    if connection::is_down(model) {
        connection::report_not_accepted(model);
    } else if !model.lines().is_empty() {
        return true;
    } else if model.receipt.is_none() || has_amount {
        // An extra key press right after the sale was paid is ignored.
        model.refuse(&Refusal::NothingToPay);
    }
    false
}

/// Pays or refunds with a method, or in cash if `with` is `None`. The amount defaults to the balance. `typed` is the
/// text that it was read from, if any.
pub(super) fn request(
    model: &mut Model,
    with: Option<PaymentMethod>,
    amount: Option<String>,
    typed: &str,
) {
    if !can_pay(model, amount.is_some()) {
        if may_be_code(typed) {
            model.queue(Job::Unused(typed.trim().to_owned()));
        }
        return;
    }
    let Some(sale) = model.shown_sale() else {
        return;
    };

    let attempt = PaymentAttempt { with, amount, sale };
    let money = attempt.money();

    let is_large = attempt.with.is_none() && !amounts::is_plausible(money, Some(sale.due));
    let doubt = is_large.then(|| t!(model, "confirm-cash", given = money, due = sale.due.abs()));
    // These bills are so common that they cannot be worth a question, even if an item has their number.
    let is_usual = suggested_cash_amounts(sale.due).contains(&money);
    let mut check = Check::new(
        attempt.label(model),
        doubt,
        if is_usual { "" } else { typed },
    );

    // A warning would not say that the digits are an item's code, so one question covers both.
    let mut confirmed = None;
    if check.digits.is_some() && model.payment.is_balance_unseen {
        check
            .doubt
            .get_or_insert(t!(model, "payment-total-changed", amount = sale.due.abs()));
        confirmed = Some(PaymentWarning::TotalChanged);
    }

    super::lookups::forget(model, typed);
    values::checked(model, check, |model| proceed(model, attempt, confirmed));
}

/// Shows the first warning that follows the `confirmed` one, or sends the tender if there is none.
pub(super) fn proceed(
    model: &mut Model,
    attempt: PaymentAttempt,
    confirmed: Option<PaymentWarning>,
) {
    if connection::is_down(model) {
        return connection::report_not_accepted(model);
    }
    if has_unsettled_scans(model) {
        return payment_panels::close(model);
    }

    let warnings = [
        (
            PaymentWarning::TotalChanged,
            model.payment.is_balance_unseen,
        ),
        (
            PaymentWarning::UnfinishedChange,
            model.pending_approval.is_some(),
        ),
    ];
    let mut warnings = warnings.into_iter();
    if let Some((warning, _)) =
        warnings.find(|(warning, applies)| *applies && Some(*warning) > confirmed)
    {
        return show_warning(model, warning, attempt);
    }

    model.close_panels();

    if attempt.is_card() {
        model.paying |= model.lane_refusal(Action::Card).is_none();
        model.payment.is_card_canceled = false;
    }
    model.send(attempt.into_command());
}

/// Records the payment that the standalone terminal has approved, ahead of the scans that wait for it.
pub(super) fn approve_standalone(model: &mut Model) {
    let is_answered = model
        .in_flight
        .iter()
        .any(|sent| super::ends_card_payment(&sent.command));
    if model.standalone_request().is_some() && !is_answered {
        let with = PaymentMethod::StandaloneCard;
        model.send(TenderCommand::Tender {
            with,
            amount: None,
            expect: model.shown_sale(),
        });
    }
}

fn show_warning(model: &mut Model, warning: PaymentWarning, attempt: PaymentAttempt) {
    model.notice = None;

    model.play_sound(Sound::Prompt);
    payment_panels::show(model, PaymentPanel::Confirm { warning, attempt });
}

/// Continues a payment after the cashier has accepted the warning on screen.
pub(super) fn accept_warning(model: &mut Model) {
    let Some(PaymentPanel::Confirm { warning, attempt }) = model.payment_panel().cloned() else {
        return;
    };
    if connection::is_down(model) {
        return connection::report_not_accepted(model);
    }

    if warning == PaymentWarning::UnfinishedChange {
        approvals::withdraw(model);
    }
    proceed(model, attempt, Some(warning));
}

/// Handles the refusal of a tender that can continue with the cashier's answer. Returns whether it was one.
pub(super) fn handle_refusal(model: &mut Model, command: &Command, refusal: &Refusal) -> bool {
    let Some(mut attempt) = PaymentAttempt::from_command(command) else {
        return false;
    };
    match refusal {
        Refusal::TotalChanged { due } => {
            attempt.sale.version = model.cart().map(|cart| cart.version);
            attempt.sale.due = *due;
        }
        Refusal::TenderChangesPrice { tender, due, .. } if !model.has_tenders() => {
            cancel_begun_payment(model);
            let tender = Some(tender.clone());
            model.send(PricingCommand::Quote { tender });
            attempt.sale.due = *due;
        }
        _ => return false,
    }
    show_warning(model, PaymentWarning::TotalChanged, attempt);
    true
}

/// Shows a decline. An approval and an unknown outcome appear in the view instead.
pub(super) fn handle_card_response(model: &mut Model, event: &Event) {
    let Event::Card(CardEvent::CardResponded {
        request,
        response,
        late: false,
        ..
    }) = event
    else {
        return;
    };

    let was_canceled = std::mem::take(&mut model.payment.is_card_canceled);
    match &request.outcome(response) {
        CardResponse::Declined { .. } if was_canceled => model.inform("card-canceled"),
        CardResponse::Declined { .. } if model.standalone_request().is_some() => {
            model.play_sound(Sound::Stop)
        }
        // The lane may already be trying a refund in place of a declined reversal.
        CardResponse::Declined { .. }
            if model
                .pending_card_request()
                .is_some_and(|next| next.request.number > request.number) => {}
        CardResponse::Declined { reason, .. }
            if matches!(request.operation, CardOperation::Reverse { .. }) =>
        {
            let message = model.localize("card-not-reversed");
            model.alert(NoticeKind::Failed, message, &capitalize(reason));
        }
        CardResponse::Declined { reason, cause } => {
            let failure = match request.operation {
                CardOperation::Reject { .. } => CardFailure::OverOfflineLimit,
                _ if *cause == DeclineCause::Issuer => CardFailure::Declined,
                _ => CardFailure::NotCompleted,
            };
            show_failure(model, failure, request.operation.amount(), reason)
        }
        CardResponse::Unknown { .. } => model.play_sound(Sound::Stop),
        CardResponse::Approved { .. } => {}
    }
}

pub(super) fn show_failure(model: &mut Model, failure: CardFailure, amount: Money, reason: &str) {
    // Trying again is a new decision, even with the same key.
    model.expect_same_touch();
    model.play_sound(Sound::Refused);
    model.notice = None;
    let reason = capitalize(reason);
    payment_panels::show(
        model,
        PaymentPanel::Failed {
            failure,
            amount,
            reason,
        },
    );
}

/// Keeps the payment's state in step with a new view.
pub(super) fn handle_view(model: &mut Model) {
    let is_stale = match model.payment_panel() {
        // The approval arrived or was declined, so the question no longer applies.
        Some(PaymentPanel::Confirm {
            warning: PaymentWarning::UnfinishedChange,
            attempt,
        }) => model.pending_approval.is_none() || model.shown_sale() != Some(attempt.sale),
        Some(PaymentPanel::Failed { .. }) if model.standalone_request().is_some() => true,
        Some(PaymentPanel::Confirm { .. } | PaymentPanel::Failed { .. }) => model.cart().is_none(),
        _ => false,
    };
    if is_stale {
        payment_panels::close(model);
    }
}

/// Handles the Exact cash button or a bill.
pub(super) fn handle_cash_button(model: &mut Model, amount: Option<String>) {
    if let Some(typed) = model.typed_amount() {
        let typed = model.locale().format_number(typed);
        let message = t!(model, "payment-amount-typed", amount = typed);
        return model.alert(NoticeKind::Refused, &message, "");
    }
    // While input is still queued, what is on screen is checked when the key has its turn.
    if (model.is_busy() && model.prompt.is_none() || !has_unapplied_input(model))
        && take_amount(model).is_ok()
    {
        model.queue(Job::Cash { amount });
    }
}

/// Leaves the payment screen and returns to the sale. If the sale has tenders, the cashier must void them
/// first.
pub(super) fn go_back(model: &mut Model) {
    if model.awaits_terminal() {
        return model.send(TenderCommand::CancelCard);
    }
    if model.has_tenders() {
        model.show_info(
            model.localize("notice-partly-paid"),
            "notice-partly-paid-hint",
        )
    } else {
        model.paying = false;
        cancel_begun_payment(model);
    }
}

fn cancel_begun_payment(model: &mut Model) {
    if model
        .cart()
        .is_some_and(|cart| cart.phase != model::CartPhase::Selling)
    {
        model.send(TenderCommand::CancelTender);
    }
}

/// Notes what a command that is being sent will undo.
pub(super) fn before_submit(model: &mut Model, command: &Command) {
    let tenders = model.cart().map_or(&[][..], |cart| &cart.tenders);
    let removed = match crate::state::without_approval(command) {
        Command::Tender(TenderCommand::CancelTender) => tenders.to_vec(),
        Command::Tender(TenderCommand::VoidTender { number }) => {
            let numbered = (1..).zip(tenders).filter(|(place, _)| place == number);
            numbered.map(|(_, tender)| tender.clone()).collect()
        }
        Command::Tender(TenderCommand::CancelCard) => return model.payment.is_card_canceled = true,
        _ => return,
    };
    model.payment.removed_tenders = removed;
}

/// Tells the cashier to give back the removed tenders that the lane cannot reverse itself.
pub(super) fn announce_removed_tenders(model: &mut Model) {
    let mut sums = std::collections::BTreeMap::new();
    let removed = std::mem::take(&mut model.payment.removed_tenders);

    for tender in &removed {
        if !tender.is_in_drawer() && tender.kind().properties().location != TenderLocation::External
        {
            continue;
        }
        let amount = tender.foreign_amount().unwrap_or(tender.amount());
        let key = (tender.kind(), amount.currency());
        *sums.entry(key).or_insert(Money::zero(amount.currency())) += amount;
    }

    let parts = Vec::from_iter(sums.into_iter().map(|((kind, _), sum)| {
        let name = kind.localize(model.locale());
        format!("{} ({name})", model.format_total(sum.abs()))
    }));
    if !parts.is_empty() {
        let id = if removed[0].amount().is_negative() {
            "payment-take-back"
        } else {
            "notice-refund"
        };
        model.remind(t!(model, id, amount = parts.join(", ")));
    }
}

pub(super) fn void_target(model: &mut Model, target: VoidTarget) {
    // Allow only one void at a time. Targets are identified by position, and each void shifts the positions.
    let is_void = |command: &Command| {
        matches!(
            command,
            Command::Tender(TenderCommand::VoidTender { .. })
                | Command::Pricing(
                    PricingCommand::VoidCoupon { .. } | PricingCommand::VoidDiscount { .. }
                )
        )
    };
    if model.in_flight.iter().any(|sent| is_void(&sent.command)) {
        return;
    }
    match target {
        VoidTarget::Tender(number) => model.send(TenderCommand::VoidTender { number }),
        VoidTarget::Coupon(number) => model.send(PricingCommand::VoidCoupon { number }),
        VoidTarget::Discount(number) => model.send(PricingCommand::VoidDiscount { number }),
    }
}

/// Voids the last tender, or else the last discount or coupon.
pub(super) fn void_last(model: &mut Model) {
    let Some(cart) = model.cart() else {
        return model.refuse(&Refusal::NoSale);
    };
    let last = |len| u32::try_from(len).unwrap_or(u32::MAX);
    let terms = &cart.terms;
    let target = match (
        cart.tenders.len(),
        terms.discounts.len(),
        terms.coupons.len(),
    ) {
        (0, 0, 0) => return model.inform("notice-nothing-to-undo"),
        (0, 0, coupons) => VoidTarget::Coupon(last(coupons)),
        (0, discounts, _) => VoidTarget::Discount(last(discounts)),
        (tenders, ..) => VoidTarget::Tender(last(tenders)),
    };
    void_target(model, target);
}
