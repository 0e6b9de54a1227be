//! Takes and voids payments.

use model::{Command, PaymentMethod, PricingCommand, Refusal, Tender, TenderCommand};
use money::Money;

use super::actions::take_number;
use super::{close_panels, notify, play_sound, queue, refuse, send, show_info};
use crate::commands::Action;
use crate::message::{Sound, VoidTarget};
use crate::numbers::format_total;
use crate::state::{Job, Model, NoticeKind};
use crate::texts::localize_with_args;

/// The cashier must confirm a cash payment if the change due exceeds this amount, in US dollars or the local
/// equivalent.
const PLAUSIBLE_CHANGE_MAX: i64 = 100;
/// The largest plausible ratio of cash tendered to amount due. The cashier must confirm a payment that
/// exceeds this ratio if the change due is also more than half of [`PLAUSIBLE_CHANGE_MAX`].
const PLAUSIBLE_MULTIPLE_MAX: i64 = 10;

/// Handles the Total and Card keys. The first press of Total shows the total, and the second takes payment.
pub(super) fn handle_payment_key(model: &mut Model, action: Action) {
    let amount = take_number(model);
    if !may_pay(model) {
        return;
    }
    if action == Action::Card {
        close_panels(model);
        model.paying = true;
        let with = PaymentMethod::Card { tip: None };
        return send(
            model,
            Command::Tender(TenderCommand::Tender { with, amount }),
        );
    }
    if amount.is_none() && !model.is_paying() {
        close_panels(model);
        model.notice = None;
        model.paying = true;
        return;
    }
    tender_cash(model, amount, false);
}

/// Returns whether payment can start. If there are refused scans, the first attempt only warns about them.
fn may_pay(model: &mut Model) -> bool {
    if model.lines().is_empty() {
        // Ignore an extra key press right after the sale was paid.
        if model.receipt.is_none() {
            refuse(model, &Refusal::NothingToPay);
        }
        return false;
    }
    if model.refused_scans.is_empty() || model.warned {
        return true;
    }
    model.warned = true;
    let count = model.refused_scans.len().to_string();
    let message = localize_with_args(model.language(), "not-sold", &[("count", &count)]);
    let hint = model.localize("not-sold-hint");
    notify(model, NoticeKind::Refused, &message, hint);
    play_sound(model, Sound::Refused);
    false
}

/// Tenders `amount` in cash, or the exact amount due if `amount` is `None`. The cashier must confirm an
/// implausible amount.
pub(super) fn tender_cash(model: &mut Model, amount: Option<String>, confirmed: bool) {
    if !may_pay(model) {
        return;
    }
    close_panels(model);
    let unlikely = amount.as_deref().and_then(|amount| {
        let due = model.balance_due()?;
        let tendered = Money::parse(amount, due.currency()).ok()?;
        (!confirmed && !is_plausible_cash(tendered, due)).then_some((tendered, due))
    });
    let command = Command::Tender(TenderCommand::TenderCash { amount });
    match unlikely {
        None => send(model, command),
        Some((tendered, due)) => {
            let language = model.language();
            let (tendered, due) = (
                format_total(tendered, language),
                format_total(due, language),
            );
            show_info(
                model,
                "sure-cash",
                &[("given", &tendered), ("due", &due)],
                "sure-again",
            );
            let confirm_action = if model.paying {
                Action::Submit
            } else {
                Action::Total
            };
            model.confirm = Some((confirm_action, Job::Send(command)));
        }
    }
}

fn is_plausible_cash(tendered: Money, due: Money) -> bool {
    let most = due.currency().approx_minor_for_usd(PLAUSIBLE_CHANGE_MAX);
    let (tendered, due) = (tendered.minor(), due.minor().max(0));
    let change = tendered.saturating_sub(due);
    change <= most && (change <= most / 2 || tendered <= due.saturating_mul(PLAUSIBLE_MULTIPLE_MAX))
}

/// Handles a cash button. Repeated touches before the lane responds tender the cash only once.
pub(super) fn handle_cash_button(model: &mut Model, amount: Option<String>) {
    let is_cash =
        |command: &Command| matches!(command, Command::Tender(TenderCommand::TenderCash { .. }));
    let is_sent = model.in_flight.iter().any(|sent| is_cash(&sent.command));
    let waits = model.outbox.iter().any(|queued| match &queued.job {
        Job::Send(command) => is_cash(command),
        Job::Cash { .. } => true,
        _ => false,
    });
    if !is_sent && !waits {
        model.entry.clear();
        queue(model, Job::Cash { amount });
    }
}

/// Leaves the payment screen and returns to the sale. If the sale has tenders, the cashier must void them
/// first.
pub(super) fn go_back(model: &mut Model) {
    if model.pending_card_request().is_some() {
        return send(model, Command::Tender(TenderCommand::CancelCard));
    }
    if model.has_tenders() {
        show_info(model, "told-paid-parts", &[], "told-paid-parts-hint")
    } else {
        model.paying = false;
        let is_begun = model
            .cart()
            .is_some_and(|cart| cart.phase != model::CartPhase::Selling);
        if is_begun {
            send(model, Command::Tender(TenderCommand::CancelTender));
        }
    }
}

/// Returns the cash to hand back if the command voids any cash tenders.
pub(super) fn cash_to_return(model: &Model, command: &Command) -> Option<Money> {
    let tenders = &model.cart()?.tenders;
    let voided: Vec<&Tender> = match command {
        Command::Tender(TenderCommand::CancelTender) => tenders.iter().collect(),
        Command::Tender(TenderCommand::VoidTender { number }) => {
            let place = usize::try_from(*number).ok()?.checked_sub(1)?;
            tenders.get(place).into_iter().collect()
        }
        _ => return None,
    };
    let cash = voided
        .into_iter()
        .filter(|tender| matches!(tender, Tender::Cash { .. }));
    cash.map(Tender::amount).reduce(|sum, amount| sum + amount)
}

pub(super) fn void_target(model: &mut Model, target: VoidTarget) {
    // Allow only one void at a time. Targets are identified by position, and each void shifts the positions.
    let is_void = |command: &Command| {
        matches!(
            command,
            Command::Tender(TenderCommand::VoidTender { .. })
                | Command::Pricing(PricingCommand::VoidCoupon { .. })
                | Command::Pricing(PricingCommand::VoidDiscount { .. })
        )
    };
    if model.in_flight.iter().any(|sent| is_void(&sent.command)) {
        return;
    }
    model.last_void_ms = model.clock_ms;
    send(
        model,
        match target {
            VoidTarget::Tender(number) => Command::Tender(TenderCommand::VoidTender { number }),
            VoidTarget::Coupon(number) => Command::Pricing(PricingCommand::VoidCoupon { number }),
            VoidTarget::Discount(number) => {
                Command::Pricing(PricingCommand::VoidDiscount { number })
            }
        },
    );
}

/// Voids the last tender, or else the last discount, or else the last coupon.
pub(super) fn void_last(model: &mut Model) {
    let Some(cart) = model.cart() else {
        return refuse(model, &Refusal::NoSale);
    };
    let count = |len: usize| u32::try_from(len).unwrap_or(u32::MAX);
    let (tenders, terms) = (count(cart.tenders.len()), &cart.terms);
    let (discounts, coupons) = (count(terms.discounts.len()), count(terms.coupons.len()));
    let target = match (tenders, discounts, coupons) {
        (1.., ..) => VoidTarget::Tender(tenders),
        (0, 1.., _) => VoidTarget::Discount(discounts),
        (0, 0, 1..) => VoidTarget::Coupon(coupons),
        (0, 0, 0) => return show_info(model, "told-nothing-to-take-back", &[], ""),
    };
    void_target(model, target);
}
