//! What the lane says, taken into the model.

use std::sync::Arc;

use api::{Answer, Done, LaneView, Problem, Query, Ticket, Update};
use sale::{CardAnswer, Command, Event, Receipt, Refusal};

use super::enter::{self, put_receipt_away};
use super::functions::await_answer;
use super::{
    ask, first_run, notify, open_form, remember_person, replies, send, sentence, sound, tell,
};
use crate::form::{Purpose, has_reason};
use crate::message::Sound;
use crate::model::{
    Job, Lack, LaneDown, Model, NoticeKind, PendingApproval, Question, Queued, REFUSED_MAX,
    RETRY_MS, RefusedScan, Sent,
};
use crate::numbers::total;
use crate::panel::Panel;
use crate::words::fill;

pub(super) fn take(model: &mut Model, update: Update) {
    match update {
        Update::View(view) => shown(model, view),
        Update::Answer { ticket, answer } => answered(model, ticket, answer),
        Update::FirstRun(kind) => first_run::begin(model, kind),
        Update::FirstRunOver => first_run::joined(model),
        Update::ReportZ(text) => super::open(
            model,
            Panel::Text {
                title: "do-report-z",
                text,
            },
        ),
        Update::Reply { ticket, reply } => replies::take(model, ticket, reply),
        Update::Happened(event) => match *event {
            Event::Surrendered { to, .. } => {
                let (message, hint) = Refusal::TakenOver { lane: to }.said(model.language());
                notify(model, NoticeKind::Refused, &message, hint);
            }
            _ => card_answered(model, &event),
        },
    }
}

/// Why a card pays nothing is said; where it pays, the view shows it.
fn card_answered(model: &mut Model, event: &Event) {
    let Event::CardAnswered { answer, .. } = event else {
        return;
    };
    if let CardAnswer::Declined { reason } | CardAnswer::Doubtful { reason } = answer {
        sound(model, Sound::Refused);
        let message = fill(model.language(), "card-declined", &[("reason", reason)]);
        let hint = model.say("card-declined-hint");
        notify(model, NoticeKind::Refused, &message, hint);
    }
}

/// The receipt of the sale that was open until now: a card may have paid it since the last command.
fn just_paid(before: Option<&Arc<LaneView>>, view: &LaneView) -> Option<Box<Receipt>> {
    let open = before?.register.cart.as_ref()?;
    let printed = view.register.last_receipt.as_ref();
    printed.filter(|receipt| receipt.cart == open.id).cloned()
}

fn paid(model: &mut Model, receipt: Box<Receipt>) {
    super::close_panels(model);
    model.paying = false;
    model.scrolled = 0.0;
    model.refused.clear();
    model.warned = false;
    model.pending = None;
    model.notice = None;
    model.receipt = Some(receipt);
}

fn shown(model: &mut Model, view: Arc<LaneView>) {
    if let Some(receipt) = just_paid(model.view.as_ref(), &view) {
        paid(model, receipt);
    }
    let was_signed_in = model.signed_in();
    let was_stopped = model.is_stopped();
    let customer_before = customer_of(model);
    let due_before = model.due();
    model.view = Some(view);
    model.view_at_ms = model.clock_ms;
    model.lane_down = None;
    match (was_signed_in, model.signed_in()) {
        (true, false) => signed_out(model),
        (false, true) => model.signing_in = None,
        _ => {}
    }
    model.locked &= model.signed_in();
    if !was_stopped && model.is_stopped() {
        sound(model, Sound::Stop);
    }
    if model.cart().is_none() {
        sale_is_over(model);
    }
    let customer = customer_of(model);
    if customer != customer_before {
        model.customer = None;
        model.customer_saving = due_before
            .zip(model.due())
            .map(|(before, now)| before - now)
            .filter(|saving| !saving.is_zero() && !saving.is_negative());
        if let Some(customer) = customer {
            ask(model, Query::Customer { customer });
        }
    }
    still_asked(model);
}

fn customer_of(model: &Model) -> Option<catalog::CustomerId> {
    let customer = model.cart()?.customer.as_ref();
    customer.map(|(id, _, _)| id.clone())
}

fn sale_is_over(model: &mut Model) {
    model.paying = false;
    model.selected = None;
    model.fresh = None;
    let is_about_sale =
        |panel: &Panel| matches!(panel, Panel::Form(form) if form.purpose.is_about_sale());
    if model.panels.iter().any(is_about_sale) {
        super::close_panels(model);
    }
}

/// What others were asked to approve is asked again where something was done here since, and is done
/// otherwise.
fn still_asked(model: &mut Model) {
    let Some(pending) = &model.pending else {
        return;
    };
    let Some(id) = &pending.id else {
        return;
    };
    if model.approvals().iter().any(|asked| asked.id == *id) {
        return;
    }
    let pending = pending.clone();
    model.pending = None;
    if pending.answered {
        return;
    }
    if pending.disturbed && model.cart().is_some() {
        return ask_others(model, pending.command, pending.reason);
    }
    if !pending.disturbed {
        if model.panels.iter().any(|panel| panel.approval().is_some()) {
            super::close_approval(model, &pending.command);
        }
        let next = model.panels.last().and_then(Panel::approval).cloned();
        if let Some(next) = next.filter(has_reason) {
            ask_others(model, next, String::new());
        }
        tell(model, "told-approved", &[], "");
    }
}

/// Shows at other lanes what somebody has to approve.
pub(super) fn ask_others(model: &mut Model, command: Command, reason: String) {
    model.pending = Some(PendingApproval {
        command: command.clone(),
        reason: reason.clone(),
        id: None,
        disturbed: false,
        answered: false,
    });
    let command = Box::new(command);
    ask(model, Query::AskApproval { command, reason });
}

/// Nothing of one cashier's stays for the next.
fn signed_out(model: &mut Model) {
    *model = Model {
        view: model.view.take(),
        view_at_ms: model.view_at_ms,
        clock_ms: model.clock_ms,
        people: std::mem::take(&mut model.people),
        tiles: std::mem::take(&mut model.tiles),
        tiles_of: model.tiles_of,
        page: model.page,
        look: model.look,
        next_ticket: model.next_ticket,
        stamp: model.stamp,
        effects: std::mem::take(&mut model.effects),
        sent: model.sent.take(),
        ..Model::default()
    };
}

fn answered(model: &mut Model, ticket: Ticket, answer: Answer) {
    let Some(sent) = model.sent.take_if(|sent| sent.ticket == ticket) else {
        return;
    };
    match answer {
        Ok(done) => {
            model.lane_down = None;
            model.notice.take_if(|notice| notice.stamp < sent.stamp);
            if let Command::Scan { code, .. } | Command::Sell { code, .. } = &sent.command {
                model.refused.retain(|refused| refused.code != *code);
            }
            for event in &done.events {
                happened(model, event);
            }
            words_for(model, &done);
        }
        Err(Problem::Refused {
            refusal,
            message,
            hint,
        }) => {
            model.lane_down = None;
            refused(model, sent, refusal, &message, &hint);
        }
        Err(Problem::Stopped { message }) => {
            sound(model, Sound::Stop);
            let hint = model.say("stop-hint");
            notify(model, NoticeKind::Failed, &message, hint);
        }
        Err(Problem::Unavailable { message }) => unavailable(model, sent, message),
    }
}

fn happened(model: &mut Model, event: &Event) {
    match event {
        Event::LineAdded { line, .. } => {
            put_receipt_away(model);
            model.fresh = Some(line.number);
            model.selected = None;
            model.scrolled = 0.0;
            model.paying = false;
            sound(model, Sound::Sold);
        }
        Event::QuantityChanged { line, .. } | Event::PriceOverridden { line, .. } => {
            model.fresh = Some(*line);
        }
        Event::LineVoided { line, .. } => {
            model.fresh.take_if(|fresh| *fresh == *line);
        }
        Event::CartVoided { .. } | Event::Suspended { .. } => {
            model.paying = false;
            model.refused.clear();
            model.pending = None;
        }
        Event::TendersReturned { .. } => model.paying = false,
        Event::Tendered { .. } => model.parts_page = 0,
        Event::Completed { receipt, .. } => paid(model, receipt.clone()),
        Event::Training { event } => happened(model, event),
        Event::TrainingBegun { .. } | Event::TrainingEnded { .. } => {
            super::close_panels(model);
            model.paying = false;
            model.receipt = None;
        }
        Event::SignedIn { employee, name, .. } => {
            model.signing_in = None;
            remember_person(model, &employee.0, name);
        }
        Event::CustomerKept {
            customer,
            created: true,
            ..
        } => {
            let customer = customer.clone();
            send(model, Command::SetCustomer { customer });
        }
        // The view shows all else.
        _ => {}
    }
}

/// Says what a cashier would otherwise not see, or has to act on.
fn words_for(model: &mut Model, done: &Done) {
    let language = model.language();
    for event in &done.events {
        let event = match event {
            Event::Training { event } => event,
            event => event,
        };
        match event {
            Event::LineVoided { line, .. } => {
                let all = model
                    .cart()
                    .map(|cart| cart.lines.as_slice())
                    .unwrap_or_default();
                let line = all.iter().find(|known| known.number == *line);
                let item = line
                    .map(|line| line.description.clone())
                    .unwrap_or_default();
                tell(
                    model,
                    "told-removed",
                    &[("item", &item)],
                    "told-removed-hint",
                );
            }
            Event::CartVoided { reason, .. } => {
                tell(model, "told-voided", &[("reason", reason)], "")
            }
            Event::Suspended { slip, .. } => {
                tell(model, "told-held", &[("slip", slip)], "told-held-hint")
            }
            Event::TenderVoided { .. } | Event::TendersReturned { .. } => {
                if let Some(back) = model.giving_back.take() {
                    let back = total(back, language);
                    tell(model, "told-give-back", &[("amount", &back)], "");
                }
            }
            Event::CouponTaken { coupon, .. } => {
                let coupon = coupon.to_string();
                tell(
                    model,
                    "told-coupon",
                    &[("coupon", &coupon)],
                    "told-coupon-hint",
                );
            }
            Event::CustomerSet { name, .. } => customer_named(model, name),
            Event::CashMoved { amount, .. } => {
                let amount = total(*amount, language);
                tell(model, "told-cash-moved", &[("amount", &amount)], "");
            }
            Event::DrawerCounted { .. } => tell(model, "told-counted", &[], ""),
            Event::DrawerOpened { float, .. } => {
                let float = total(*float, language);
                tell(model, "told-float", &[("amount", &float)], "");
            }
            Event::NoSale { .. } => tell(model, "told-drawer-open", &[], ""),
            _ => day_words(model, event),
        }
    }
}

fn customer_named(model: &mut Model, name: &str) {
    let language = model.language();
    let saving = model
        .customer_saving
        .take()
        .map(|saving| fill(language, "saved", &[("amount", &total(saving, language))]));
    let message = fill(language, "told-customer", &[("name", name)]);
    notify(
        model,
        NoticeKind::Info,
        &message,
        &saving.unwrap_or_default(),
    );
}

fn day_words(model: &mut Model, event: &Event) {
    match event {
        Event::DayClosed {
            unshared_receipts, ..
        }
        | Event::StoreClosed {
            unshared_receipts, ..
        } => match *unshared_receipts {
            0 => tell(model, "told-day-closed", &[], ""),
            count => tell(
                model,
                "told-day-unshared",
                &[("count", &count.to_string())],
                "told-day-unshared-hint",
            ),
        },
        Event::Noted { .. }
        | Event::DrawerAssigned { .. }
        | Event::DayOpened { .. }
        | Event::ReportedZ { .. }
        | Event::StockMoved { .. }
        | Event::CustomersMerged { .. }
        | Event::CustomerErased { .. } => tell(model, "told-done", &[], ""),
        _ => {}
    }
}

fn refused(model: &mut Model, sent: Sent, refusal: Refusal, message: &str, hint: &str) {
    let stamp = sent.stamp;
    model.struck = None;
    if let Some(question) = question(model, &sent.command, &refusal, stamp) {
        sound(model, Sound::Question);
        let is_shown = model.cart().is_some_and(|cart| cart.age_confirmed > 0);
        model.notice = None;
        if is_shown && matches!(question.lack, Lack::Age { .. }) {
            let message = model.say("told-too-young");
            notify(model, NoticeKind::Refused, message, "");
        }
        model.question = Some(question);
        return enter::answered_before(model);
    }
    match (sent.command, refusal) {
        (Command::Scan { .. }, Refusal::ReceiptScanned { receipt }) => {
            await_answer(model, Query::Receipt { receipt });
        }
        // Paying had begun, and nothing was paid: one more item is simply sold.
        (scan @ (Command::Scan { .. } | Command::Sell { .. }), Refusal::Paying { .. })
            if !model.has_paid() =>
        {
            first(model, scan, stamp);
            first(model, Command::CancelTender, stamp);
        }
        (
            Command::Approved {
                command, reason, ..
            },
            Refusal::WrongPin,
        ) => {
            approver_again(model, command, reason);
            sound(model, Sound::Refused);
            notify(model, NoticeKind::Refused, message, hint);
        }
        (Command::Scan { code, quantity }, refusal) if is_name_of(model, &code, &refusal) => {
            let (_, meant) = model.meant.take().unwrap_or_default();
            let code = meant;
            first(model, Command::Scan { code, quantity }, stamp);
        }
        // The screen shows the price with this tender; the money is taken when it is asked again.
        (
            Command::TenderCash { .. } | Command::Tender { .. },
            Refusal::OtherPrice { tender, .. },
        ) => {
            let tender = Some(tender);
            send(model, Command::Quote { tender });
            let hint = model.say("told-other-price-hint");
            notify(model, NoticeKind::Refused, message, hint);
        }
        (Command::SetQuantity { line, quantity, .. }, Refusal::ReasonNeeded) => {
            open_form(model, Purpose::QuantityReason { line, quantity });
        }
        (
            command,
            Refusal::RiskNeeded { .. } | Refusal::SerialSold { .. } | Refusal::Ordered { .. },
        ) => {
            let command = match command {
                Command::Approved { command, .. } => command,
                command => Box::new(command),
            };
            open_form(model, Purpose::AtRisk { command });
            sound(model, Sound::Refused);
            notify(model, NoticeKind::Refused, message, hint);
        }
        (command, refusal) => show_refusal(model, command, refusal, message, hint),
    }
}

fn show_refusal(model: &mut Model, command: Command, refusal: Refusal, message: &str, hint: &str) {
    if matches!(refusal, Refusal::DateInDoubt { .. } | Refusal::BadDate) {
        super::close_panels(model);
        open_form(model, Purpose::ConfirmDate);
    }
    sound(model, Sound::Refused);
    if let Command::Scan { code, .. } | Command::Sell { code, .. } = &command
        && is_about_goods(&refusal)
    {
        let is_unknown = matches!(refusal, Refusal::UnknownCode { .. });
        let why = format!("{} {hint}", sentence(message));
        return keep_refused(model, code, why, is_unknown);
    }
    notify(model, NoticeKind::Refused, message, hint);
    if matches!(command, Command::SignIn { .. }) {
        model.signing_in = None;
        model.outbox.clear();
    }
    may_be_approved(model, command, &refusal);
}

/// Before everything that was entered later.
pub(super) fn first(model: &mut Model, command: Command, stamp: u64) {
    let job = Job::Send(command);
    model.outbox.push_front(Queued { job, stamp });
}

/// Asks for the number and PIN of whoever approves a command once more.
fn approver_again(model: &mut Model, command: Box<Command>, reason: String) {
    if let Some(pending) = &mut model.pending {
        pending.answered = false;
    }
    let has_own = has_reason(&command);
    open_form(model, Purpose::Approval { command });
    if let Some(Panel::Form(form)) = model.panels.last_mut().filter(|_| !has_own) {
        form.values.push(reason);
    }
}

/// Whether what was typed is no code, and the name of goods that were found by it.
fn is_name_of(model: &Model, code: &str, refusal: &Refusal) -> bool {
    let is_no_code = matches!(
        refusal,
        Refusal::UnknownCode { .. } | Refusal::BadCode { .. } | Refusal::CouponUnknown { .. }
    );
    is_no_code && model.meant.as_ref().is_some_and(|(typed, _)| typed == code)
}

/// Whether somebody may now hold goods in their hand that they do not pay for.
fn is_about_goods(refusal: &Refusal) -> bool {
    !matches!(
        refusal,
        Refusal::CouponUnknown { .. }
            | Refusal::CouponNotNow { .. }
            | Refusal::CouponTwice { .. }
            | Refusal::CouponUsed { .. }
            | Refusal::CouponElsewhere { .. }
            | Refusal::CutOff { .. }
            | Refusal::InUse { .. }
            | Refusal::NotConfirmed { .. }
            | Refusal::RiskLimit { .. }
            | Refusal::TakenOver { .. }
            | Refusal::CouponNotIssued { .. }
            | Refusal::CouponGoodsReturned { .. }
            | Refusal::UnknownSlip { .. }
            | Refusal::NotGenuine
            | Refusal::TooManyWrongNumbers { .. }
            | Refusal::UnknownReceipt { .. }
            | Refusal::NotSignedIn
    )
}

/// It stays in sight until it is sold or put away.
fn keep_refused(model: &mut Model, code: &str, why: String, is_unknown: bool) {
    super::drop_line_keys(model);
    model.refused.retain(|refused| refused.code != code);
    model.refused.push(RefusedScan {
        code: code.to_owned(),
        why,
        is_unknown,
    });
    let surplus = model.refused.len().saturating_sub(REFUSED_MAX);
    model.refused.drain(..surplus);
    model.warned = false;
    model.notice = None;
}

/// Somebody with another role is asked, here and at the other lanes.
fn may_be_approved(model: &mut Model, command: Command, refusal: &Refusal) {
    let needs_other = matches!(
        refusal,
        Refusal::NotAllowed { .. } | Refusal::RoleLimit { .. } | Refusal::DiscountLimit { .. }
    );
    if !needs_other || matches!(command, Command::Approved { .. }) {
        return;
    }
    let notice = model.notice.take();
    open_form(
        model,
        Purpose::Approval {
            command: Box::new(command.clone()),
        },
    );
    model.notice = notice;
    if has_reason(&command) {
        ask_others(model, command, String::new());
    }
}

fn takes_goods(command: &Command) -> bool {
    match command {
        Command::Approved { command, .. } => takes_goods(command),
        _ => matches!(
            command,
            Command::Scan { .. }
                | Command::Sell { .. }
                | Command::Return { .. }
                | Command::ReturnUnreceipted { .. }
        ),
    }
}

/// The question that a refused scan or sale leads to, where the item lacks something.
fn question(model: &Model, command: &Command, refusal: &Refusal, stamp: u64) -> Option<Question> {
    let (lack, description) = match refusal {
        _ if !takes_goods(command) => return None,
        Refusal::AgeCheck {
            description, years, ..
        } => (
            Lack::Age {
                years: *years,
                born: born_on_or_before(model, *years),
            },
            description,
        ),
        Refusal::PriceNeeded { description, .. } => (Lack::Price, description),
        Refusal::SerialNeeded { description, .. } => (Lack::Serial, description),
        Refusal::GiftCardNeeded { description, .. } => (Lack::GiftCard, description),
        Refusal::LotNeeded { description, .. } => (Lack::Lot, description),
        Refusal::ChoiceNeeded {
            description,
            pieces,
            of,
            ..
        } => {
            let names: Vec<&str> = of.values().map(String::as_str).collect();
            let (left, of) = (*pieces, names.join(", "));
            (Lack::Piece { left, of }, description)
        }
        Refusal::MeasureNeeded {
            description, unit, ..
        }
        | Refusal::WeightNeeded {
            description, unit, ..
        } => (Lack::Weight(*unit), description),
        _ => return None,
    };
    let is_plain = matches!(lack, Lack::Age { .. } | Lack::Weight(_));
    let sell = match command {
        Command::Scan { code, quantity } if !is_plain => Command::Sell {
            code: code.clone(),
            quantity: quantity.clone(),
            price: None,
            serial: None,
            chosen: Vec::new(),
            lot: None,
        },
        command => command.clone(),
    };
    Some(Question {
        lack,
        description: description.clone(),
        sell,
        stamp,
    })
}

/// The day, as it is written here, on which the youngest who may buy it were born.
fn born_on_or_before(model: &Model, years: u8) -> String {
    let today = model
        .now()
        .map(|now| now.business_day().0)
        .unwrap_or_default();
    let year = today
        .get(..4)
        .and_then(|year| year.parse::<u16>().ok())
        .unwrap_or(0);
    let rest = today.get(4..).unwrap_or_default();
    let born = format!("{:04}{rest}", year.saturating_sub(u16::from(years)));
    model.language().day(&born)
}

/// The lane took nothing. A scan stays in front of the queue and is tried again; anything else is
/// better decided anew by the cashier.
fn unavailable(model: &mut Model, sent: Sent, message: String) {
    let Sent { command, stamp, .. } = sent;
    if matches!(command, Command::Scan { .. } | Command::Sell { .. }) {
        first(model, command, stamp);
    } else {
        let hint = model.say("told-not-done-hint");
        notify(model, NoticeKind::Failed, &message, hint);
    }
    model.lane_down = Some(LaneDown {
        message,
        retry_at_ms: model.clock_ms + RETRY_MS,
    });
}
