//! Taking money, and giving it back.

use money::Money;
use sale::{Command, PayWith, Refusal, Tender};

use super::functions::number;
use super::{close_panels, notify, queue, refuse, send, sound, tell};
use crate::commands::Action;
use crate::message::{Part, Sound};
use crate::model::{Job, Model, NoticeKind};
use crate::numbers::total;
use crate::words::fill;

/// Change of more than this, in dollars or the like, is asked about once more.
const CHANGE_LIKELY_MAX: i64 = 100;
/// So is half of it, where so many times what is due was typed.
const TIMES_LIKELY_MAX: i64 = 10;

/// The total, and once it is shown the money; or a card.
pub(super) fn pressed(model: &mut Model, action: Action) {
    let amount = number(model);
    if !may_pay(model) {
        return;
    }
    if action == Action::Card {
        close_panels(model);
        model.paying = true;
        let with = PayWith::Card { tip: None };
        return send(model, Command::Tender { with, amount });
    }
    if amount.is_none() && !model.is_paying() {
        close_panels(model);
        model.notice = None;
        model.paying = true;
        return;
    }
    cash(model, amount, false);
}

/// Whether there is something to pay. What was not sold is named once before that.
fn may_pay(model: &mut Model) -> bool {
    if model.lines().is_empty() {
        // One press too many, after the sale was paid.
        if model.receipt.is_none() {
            refuse(model, &Refusal::NothingToPay);
        }
        return false;
    }
    if model.refused.is_empty() || model.warned {
        return true;
    }
    model.warned = true;
    let count = model.refused.len().to_string();
    let message = fill(model.language(), "not-sold", &[("count", &count)]);
    let hint = model.say("not-sold-hint");
    notify(model, NoticeKind::Refused, &message, hint);
    sound(model, Sound::Refused);
    false
}

/// Takes cash; without an amount, what is due. An amount that is hardly meant has to be entered again.
pub(super) fn cash(model: &mut Model, amount: Option<String>, sure: bool) {
    if !may_pay(model) {
        return;
    }
    close_panels(model);
    let unlikely = amount.as_deref().and_then(|amount| {
        let due = model.rest()?;
        let given = Money::parse(amount, due.currency()).ok()?;
        (!sure && !is_likely(given, due)).then_some((given, due))
    });
    let command = Command::TenderCash { amount };
    match unlikely {
        None => send(model, command),
        Some((given, due)) => {
            let language = model.language();
            let (given, due) = (total(given, language), total(due, language));
            tell(
                model,
                "sure-cash",
                &[("given", &given), ("due", &due)],
                "sure-again",
            );
            let again = if model.paying {
                Action::Submit
            } else {
                Action::Total
            };
            model.confirm = Some((again, Job::Send(command)));
        }
    }
}

fn is_likely(given: Money, due: Money) -> bool {
    let most = due.currency().like_dollars(CHANGE_LIKELY_MAX);
    let (given, due) = (given.minor(), due.minor().max(0));
    let change = given.saturating_sub(due);
    change <= most && (change <= most / 2 || given <= due.saturating_mul(TIMES_LIKELY_MAX))
}

/// A note was touched. Money is taken once, however often that is done before the lane has answered.
pub(super) fn touched(model: &mut Model, amount: Option<String>) {
    let is_cash = |command: &Command| matches!(command, Command::TenderCash { .. });
    let is_sent = model.sent.iter().any(|sent| is_cash(&sent.command));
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

/// Back to the sale, unless money was taken: that is given back on purpose only.
pub(super) fn back(model: &mut Model) {
    if model.card().is_some() {
        return send(model, Command::CancelCard);
    }
    match model.has_paid() {
        true => tell(model, "told-paid-parts", &[], "told-paid-parts-hint"),
        false => {
            model.paying = false;
            let is_begun = model
                .cart()
                .is_some_and(|cart| cart.phase != sale::CartPhase::Selling);
            if is_begun {
                send(model, Command::CancelTender);
            }
        }
    }
}

/// The cash that has to be handed back where a command gives up what was paid.
pub(super) fn cash_back(model: &Model, command: &Command) -> Option<Money> {
    let tenders = &model.cart()?.tenders;
    let given_up: Vec<&Tender> = match command {
        Command::CancelTender => tenders.iter().collect(),
        Command::VoidTender { number } => {
            let place = usize::try_from(*number).ok()?.checked_sub(1)?;
            tenders.get(place).into_iter().collect()
        }
        _ => return None,
    };
    let cash = given_up
        .into_iter()
        .filter(|tender| matches!(tender, Tender::Cash { .. }));
    cash.map(Tender::amount).reduce(|sum, amount| sum + amount)
}

pub(super) fn take_back(model: &mut Model, part: Part) {
    // Parts are known by their places, and the others move up.
    let is_void = |command: &Command| {
        matches!(
            command,
            Command::VoidTender { .. } | Command::VoidCoupon { .. } | Command::VoidDiscount { .. }
        )
    };
    if model.sent.iter().any(|sent| is_void(&sent.command)) {
        return;
    }
    model.taken_back_ms = model.clock_ms;
    send(
        model,
        match part {
            Part::Tender(number) => Command::VoidTender { number },
            Part::Coupon(number) => Command::VoidCoupon { number },
            Part::Discount(number) => Command::VoidDiscount { number },
        },
    );
}

/// The last part that was paid, or else the last discount, or else the last coupon.
pub(super) fn take_last_back(model: &mut Model) {
    let Some(cart) = model.cart() else {
        return refuse(model, &Refusal::NoSale);
    };
    let count = |len: usize| u32::try_from(len).unwrap_or(u32::MAX);
    let (tenders, terms) = (count(cart.tenders.len()), &cart.terms);
    let (discounts, coupons) = (count(terms.discounts.len()), count(terms.coupons.len()));
    let part = match (tenders, discounts, coupons) {
        (1.., ..) => Part::Tender(tenders),
        (0, 1.., _) => Part::Discount(discounts),
        (0, 0, 1..) => Part::Coupon(coupons),
        (0, 0, 0) => return tell(model, "told-nothing-to-take-back", &[], ""),
    };
    take_back(model, part);
}
