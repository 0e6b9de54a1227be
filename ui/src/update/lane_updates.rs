//! Applies updates from the lane to the model.

use std::sync::Arc;

use api::{CommandOutput, CommandResult, LaneProblem, LaneView, Query, RequestId, Update};
use model::{
    CardEvent, CardResponse, CartEvent, Command, CustomerCommand, CustomerEvent, DrawerEvent,
    Event, ItemCommand, LineCommand, PricingCommand, Receipt, Refusal, ReturnCommand, SaleEvent,
    SessionCommand, SessionEvent, StockEvent, TenderCommand, TrainingEvent,
};

use super::actions::await_reply;
use super::enter::{self, dismiss_receipt};
use super::{
    capitalize, first_run, notify, open_form, play_sound, remember_employee, replies, send,
    send_query, show_info,
};
use crate::form::{FormKind, has_reason};
use crate::message::Sound;
use crate::numbers::format_total;
use crate::panel::Panel;
use crate::state::{
    InFlightCommand, ItemPrompt, Job, LaneDown, MissingInput, Model, NoticeKind, PendingApproval,
    QueuedJob, REFUSED_SCANS_MAX, RETRY_DELAY_MS, RefusedScan,
};
use crate::texts::localize_with_args;

pub(super) fn apply_update(model: &mut Model, update: Update) {
    match update {
        Update::View(view) => handle_view(model, view),
        Update::CommandResult { request_id, result } => handle_response(model, request_id, result),
        Update::FirstRun(kind) => first_run::begin_setup(model, kind),
        Update::FirstRunFinished => first_run::finish_join(model),
        Update::ReportZ(text) => super::open_panel(
            model,
            Panel::Text {
                title: "do-report-z",
                text,
            },
        ),
        Update::Reply { request_id, reply } => replies::apply_reply(model, request_id, reply),
        Update::TerminalEvent(event) => match *event {
            Event::Sale(SaleEvent::Surrendered { to, .. }) => {
                let (message, hint) = Refusal::TakenOver { lane: to }.localize(model.language());
                notify(model, NoticeKind::Refused, &message, hint);
            }
            _ => handle_card_response(model, &event),
        },
    }
}

/// Shows why a card payment failed. A successful payment appears in the view instead.
fn handle_card_response(model: &mut Model, event: &Event) {
    let Event::Card(CardEvent::CardResponded { response, .. }) = event else {
        return;
    };
    if let CardResponse::Declined { reason } | CardResponse::Unknown { reason } = response {
        play_sound(model, Sound::Refused);
        let message = localize_with_args(model.language(), "card-declined", &[("reason", reason)]);
        let hint = model.localize("card-declined-hint");
        notify(model, NoticeKind::Refused, &message, hint);
    }
}

/// If the sale that was open in the previous view is now complete, returns its receipt. A card payment can
/// complete a sale without any command from the window.
fn just_completed_receipt(before: Option<&Arc<LaneView>>, view: &LaneView) -> Option<Box<Receipt>> {
    let open = before?.register.cart.as_ref()?;
    let printed = view.register.last_receipt.as_ref();
    printed.filter(|receipt| receipt.cart == open.id).cloned()
}

fn complete_sale(model: &mut Model, receipt: Box<Receipt>) {
    super::close_panels(model);
    model.paying = false;
    model.scroll_offset = 0.0;
    model.refused_scans.clear();
    model.warned = false;
    model.pending_approval = None;
    model.notice = None;
    model.receipt = Some(receipt);
}

fn handle_view(model: &mut Model, view: Arc<LaneView>) {
    if let Some(receipt) = just_completed_receipt(model.view.as_ref(), &view) {
        complete_sale(model, receipt);
    }
    let was_signed_in = model.is_signed_in();
    let was_stopped = model.is_stopped();
    let customer_before = sale_customer_id(model);
    let due_before = model.total_due();
    model.view = Some(view);
    model.view_at_ms = model.clock_ms;
    model.lane_down = None;
    match (was_signed_in, model.is_signed_in()) {
        (true, false) => reset_session(model),
        (false, true) => model.signing_in = None,
        _ => {}
    }
    model.locked &= model.is_signed_in();
    if !was_stopped && model.is_stopped() {
        play_sound(model, Sound::Stop);
    }
    if model.cart().is_none() {
        clear_sale_state(model);
    }
    let customer = sale_customer_id(model);
    if customer != customer_before {
        model.customer = None;
        model.customer_saving = due_before
            .zip(model.total_due())
            .map(|(before, now)| before - now)
            .filter(|saving| !saving.is_zero() && !saving.is_negative());
        if let Some(customer) = customer {
            send_query(model, Query::Customer { customer });
        }
    }
    check_pending_approval(model);
}

fn sale_customer_id(model: &Model) -> Option<catalog::CustomerId> {
    let customer = model.cart()?.customer.as_ref();
    customer.map(|(id, _, _)| id.clone())
}

fn clear_sale_state(model: &mut Model) {
    model.paying = false;
    model.selected = None;
    model.last_changed_line = None;
    let is_about_sale =
        |panel: &Panel| matches!(panel, Panel::Form(form) if form.kind.applies_to_sale());
    if model.panels.iter().any(is_about_sale) {
        super::close_panels(model);
    }
}

/// Checks whether this cashier's approval request is still pending. If the request is gone because a later
/// command withdrew it, it is sent again. If it is gone for any other reason, it is treated as approved.
fn check_pending_approval(model: &mut Model) {
    let Some(pending) = &model.pending_approval else {
        return;
    };
    let Some(id) = &pending.id else {
        return;
    };
    if model
        .approval_requests()
        .iter()
        .any(|request| request.id == *id)
    {
        return;
    }
    let pending = pending.clone();
    model.pending_approval = None;
    if pending.approved_locally {
        return;
    }
    if pending.needs_resend && model.cart().is_some() {
        return request_approval(model, pending.command, pending.reason);
    }
    if !pending.needs_resend {
        if model
            .panels
            .iter()
            .any(|panel| panel.command_to_approve().is_some())
        {
            super::close_approval(model, &pending.command);
        }
        let next = model
            .panels
            .last()
            .and_then(Panel::command_to_approve)
            .cloned();
        if let Some(next) = next.filter(has_reason) {
            request_approval(model, next, String::new());
        }
        show_info(model, "told-approved", &[], "");
    }
}

/// Asks the other lanes to approve a command.
pub(super) fn request_approval(model: &mut Model, command: Command, reason: String) {
    model.pending_approval = Some(PendingApproval {
        command: command.clone(),
        reason: reason.clone(),
        id: None,
        needs_resend: false,
        approved_locally: false,
    });
    let command = Box::new(command);
    send_query(model, Query::AskApproval { command, reason });
}

/// Resets the model so that nothing from one cashier's session carries over to the next.
fn reset_session(model: &mut Model) {
    *model = Model {
        view: model.view.take(),
        view_at_ms: model.view_at_ms,
        clock_ms: model.clock_ms,
        recent_employees: std::mem::take(&mut model.recent_employees),
        tiles: std::mem::take(&mut model.tiles),
        tiles_version: model.tiles_version,
        page: model.page,
        appearance: model.appearance,
        next_ticket: model.next_ticket,
        input_seq: model.input_seq,
        effects: std::mem::take(&mut model.effects),
        in_flight: model.in_flight.take(),
        ..Model::default()
    };
}

fn handle_response(model: &mut Model, ticket: RequestId, result: CommandResult) {
    let Some(sent) = model.in_flight.take_if(|sent| sent.ticket == ticket) else {
        return;
    };
    match result {
        Ok(output) => {
            model.lane_down = None;
            model
                .notice
                .take_if(|notice| notice.input_seq < sent.input_seq);
            if let Command::Item(ItemCommand::Scan { code, .. })
            | Command::Item(ItemCommand::Sell { code, .. }) = &sent.command
            {
                model.refused_scans.retain(|refused| refused.code != *code);
            }
            for event in &output.events {
                handle_event(model, event);
            }
            announce_events(model, &output);
        }
        Err(LaneProblem::Refused {
            refusal,
            message,
            hint,
        }) => {
            model.lane_down = None;
            handle_refusal(model, sent, refusal, &message, &hint);
        }
        Err(LaneProblem::Stopped { message }) => {
            play_sound(model, Sound::Stop);
            let hint = model.localize("stop-hint");
            notify(model, NoticeKind::Failed, &message, hint);
        }
        Err(LaneProblem::Unavailable { message }) => handle_unavailable(model, sent, message),
    }
}

fn handle_event(model: &mut Model, event: &Event) {
    match event {
        Event::Cart(CartEvent::LineAdded { line, .. }) => {
            dismiss_receipt(model);
            model.last_changed_line = Some(line.number);
            model.selected = None;
            model.scroll_offset = 0.0;
            model.paying = false;
            play_sound(model, Sound::Sold);
        }
        Event::Cart(CartEvent::QuantityChanged { line, .. })
        | Event::Cart(CartEvent::PriceOverridden { line, .. }) => {
            model.last_changed_line = Some(*line);
        }
        Event::Cart(CartEvent::LineVoided { line, .. }) => {
            model.last_changed_line.take_if(|fresh| *fresh == *line);
        }
        Event::Sale(SaleEvent::CartVoided { .. }) | Event::Sale(SaleEvent::Suspended { .. }) => {
            model.paying = false;
            model.refused_scans.clear();
            model.pending_approval = None;
        }
        Event::Cart(CartEvent::TendersCanceled { .. }) => model.paying = false,
        Event::Cart(CartEvent::Tendered { .. }) => model.tender_page = 0,
        Event::Sale(SaleEvent::Completed { receipt, .. }) => complete_sale(model, receipt.clone()),
        Event::Training(TrainingEvent::Training { event }) => handle_event(model, event),
        Event::Training(TrainingEvent::TrainingStarted { .. })
        | Event::Training(TrainingEvent::TrainingEnded { .. }) => {
            super::close_panels(model);
            model.paying = false;
            model.receipt = None;
        }
        Event::Session(SessionEvent::SignedIn { employee, name, .. }) => {
            model.signing_in = None;
            remember_employee(model, &employee.0, name);
        }
        Event::Customer(CustomerEvent::CustomerSaved {
            customer,
            created: true,
            ..
        }) => {
            let customer = customer.clone();
            send(
                model,
                Command::Customer(CustomerCommand::SetCustomer { customer }),
            );
        }
        // All other events are reflected in the view.
        _ => {}
    }
}

/// Shows a notice for events that need the cashier's action or would otherwise go unnoticed.
fn announce_events(model: &mut Model, output: &CommandOutput) {
    let language = model.language();
    for event in &output.events {
        let event = match event {
            Event::Training(TrainingEvent::Training { event }) => event,
            event => event,
        };
        match event {
            Event::Cart(CartEvent::LineVoided { line, .. }) => {
                let all = model
                    .cart()
                    .map(|cart| cart.lines.as_slice())
                    .unwrap_or_default();
                let line = all.iter().find(|known| known.number == *line);
                let item = line
                    .map(|line| line.description.clone())
                    .unwrap_or_default();
                show_info(
                    model,
                    "told-removed",
                    &[("item", &item)],
                    "told-removed-hint",
                );
            }
            Event::Sale(SaleEvent::CartVoided { reason, .. }) => {
                show_info(model, "told-voided", &[("reason", reason)], "")
            }
            Event::Sale(SaleEvent::Suspended { ticket, .. }) => {
                show_info(model, "told-held", &[("slip", ticket)], "told-held-hint")
            }
            Event::Cart(CartEvent::TenderVoided { .. })
            | Event::Cart(CartEvent::TendersCanceled { .. }) => {
                if let Some(cash) = model.cash_to_return.take() {
                    let cash = format_total(cash, language);
                    show_info(model, "told-give-back", &[("amount", &cash)], "");
                }
            }
            Event::Cart(CartEvent::CouponAdded { coupon, .. }) => {
                let coupon = coupon.to_string();
                show_info(
                    model,
                    "told-coupon",
                    &[("coupon", &coupon)],
                    "told-coupon-hint",
                );
            }
            Event::Cart(CartEvent::CustomerSet { name, .. }) => announce_customer(model, name),
            Event::Drawer(DrawerEvent::CashMoved { amount, .. }) => {
                let amount = format_total(*amount, language);
                show_info(model, "told-cash-moved", &[("amount", &amount)], "");
            }
            Event::Drawer(DrawerEvent::DrawerCounted { .. }) => {
                show_info(model, "told-counted", &[], "")
            }
            Event::Drawer(DrawerEvent::DrawerOpened { float, .. }) => {
                let float = format_total(*float, language);
                show_info(model, "told-float", &[("amount", &float)], "");
            }
            Event::Drawer(DrawerEvent::NoSale { .. }) => {
                show_info(model, "told-drawer-open", &[], "")
            }
            _ => announce_back_office_event(model, event),
        }
    }
}

fn announce_customer(model: &mut Model, name: &str) {
    let language = model.language();
    let saving = model.customer_saving.take().map(|saving| {
        localize_with_args(
            language,
            "saved",
            &[("amount", &format_total(saving, language))],
        )
    });
    let message = localize_with_args(language, "told-customer", &[("name", name)]);
    notify(
        model,
        NoticeKind::Info,
        &message,
        &saving.unwrap_or_default(),
    );
}

fn announce_back_office_event(model: &mut Model, event: &Event) {
    match event {
        Event::Drawer(DrawerEvent::DayClosed {
            unreplicated_receipts,
            ..
        })
        | Event::Drawer(DrawerEvent::StoreClosed {
            unreplicated_receipts,
            ..
        }) => match *unreplicated_receipts {
            0 => show_info(model, "told-day-closed", &[], ""),
            count => show_info(
                model,
                "told-day-unreplicated",
                &[("count", &count.to_string())],
                "told-day-unreplicated-hint",
            ),
        },
        Event::Cart(CartEvent::NoteAdded { .. })
        | Event::Drawer(DrawerEvent::DrawerAssigned { .. })
        | Event::Drawer(DrawerEvent::DayOpened { .. })
        | Event::Drawer(DrawerEvent::ReportedZ { .. })
        | Event::Stock(StockEvent::StockMoved { .. })
        | Event::Customer(CustomerEvent::CustomersMerged { .. })
        | Event::Customer(CustomerEvent::CustomerErased { .. }) => {
            show_info(model, "told-done", &[], "")
        }
        _ => {}
    }
}

fn handle_refusal(
    model: &mut Model,
    sent: InFlightCommand,
    refusal: Refusal,
    message: &str,
    hint: &str,
) {
    let input_seq = sent.input_seq;
    model.just_voided_line = None;
    if let Some(prompt) = prompt_for(model, &sent.command, &refusal, input_seq) {
        return open_prompt(model, prompt);
    }
    react_to_refusal(model, (sent.command, input_seq), refusal, message, hint);
}

/// Handles a refusal that no prompt can resolve.
fn react_to_refusal(
    model: &mut Model,
    (command, input_seq): (Command, u64),
    refusal: Refusal,
    message: &str,
    hint: &str,
) {
    match (command, refusal) {
        (Command::Item(ItemCommand::Scan { .. }), Refusal::ReceiptScanned { receipt }) => {
            await_reply(model, Query::Receipt { receipt });
        }
        // Payment had started but nothing was tendered, so cancel the payment and sell the item.
        (
            scan @ Command::Item(ItemCommand::Scan { .. } | ItemCommand::Sell { .. }),
            Refusal::Paying { .. },
        ) if !model.has_tenders() => {
            queue_at_front(model, scan, input_seq);
            let cancel = Command::Tender(TenderCommand::CancelTender);
            queue_at_front(model, cancel, input_seq);
        }
        (
            Command::Session(SessionCommand::Approved {
                command, reason, ..
            }),
            Refusal::WrongPin,
        ) => {
            reopen_approval(model, command, reason);
            play_sound(model, Sound::Refused);
            notify(model, NoticeKind::Refused, message, hint);
        }
        (Command::Item(ItemCommand::Scan { code, quantity }), refusal)
            if is_matched_name(model, &code, &refusal) =>
        {
            let (_, code) = model.name_match.take().unwrap_or_default();
            let scan = Command::Item(ItemCommand::Scan { code, quantity });
            queue_at_front(model, scan, input_seq);
        }
        // This tender changes the price, so show the new price first. The payment is taken on the second
        // attempt.
        (
            Command::Tender(TenderCommand::TenderCash { .. } | TenderCommand::Tender { .. }),
            Refusal::TenderChangesPrice { tender, .. },
        ) => {
            let tender = Some(tender);
            send(model, Command::Pricing(PricingCommand::Quote { tender }));
            let hint = model.localize("told-other-price-hint");
            notify(model, NoticeKind::Refused, message, hint);
        }
        (Command::Line(LineCommand::SetQuantity { line, quantity, .. }), Refusal::ReasonNeeded) => {
            open_form(model, FormKind::QuantityReason { line, quantity });
        }
        (
            command,
            Refusal::RiskNeeded { .. }
            | Refusal::SerialSold { .. }
            | Refusal::ReservedForOrder { .. },
        ) => {
            let command = match command {
                Command::Session(SessionCommand::Approved { command, .. }) => command,
                command => Box::new(command),
            };
            open_form(model, FormKind::AtRisk { command });
            play_sound(model, Sound::Refused);
            notify(model, NoticeKind::Refused, message, hint);
        }
        (command, refusal) => show_refusal(model, command, refusal, message, hint),
    }
}

fn open_prompt(model: &mut Model, question: ItemPrompt) {
    play_sound(model, Sound::Prompt);
    let is_shown = model.cart().is_some_and(|cart| cart.age_confirmed > 0);
    model.notice = None;
    if is_shown && matches!(question.missing, MissingInput::Age { .. }) {
        let message = model.localize("told-too-young");
        notify(model, NoticeKind::Refused, message, "");
    }
    model.prompt = Some(question);
    enter::apply_typed_ahead_answer(model);
}

fn show_refusal(model: &mut Model, command: Command, refusal: Refusal, message: &str, hint: &str) {
    if matches!(refusal, Refusal::DateUncertain { .. } | Refusal::BadDate) {
        super::close_panels(model);
        open_form(model, FormKind::ConfirmDate);
    }
    play_sound(model, Sound::Refused);
    if let Command::Item(ItemCommand::Scan { code, .. })
    | Command::Item(ItemCommand::Sell { code, .. }) = &command
        && concerns_an_item(&refusal)
    {
        let is_unknown = matches!(refusal, Refusal::UnknownCode { .. });
        let reason = format!("{} {hint}", capitalize(message));
        return record_refused_scan(model, code, reason, is_unknown);
    }
    notify(model, NoticeKind::Refused, message, hint);
    if matches!(command, Command::Session(SessionCommand::SignIn { .. })) {
        model.signing_in = None;
        model.outbox.clear();
    }
    offer_approval(model, command, &refusal);
}

/// Queues a command ahead of all other jobs.
pub(super) fn queue_at_front(model: &mut Model, command: Command, input_seq: u64) {
    let job = Job::Send(command);
    model.outbox.push_front(QueuedJob { job, input_seq });
}

/// Reopens the approval form so that the approver can reenter their number and PIN.
fn reopen_approval(model: &mut Model, command: Box<Command>, reason: String) {
    if let Some(pending) = &mut model.pending_approval {
        pending.approved_locally = false;
    }
    let has_own = has_reason(&command);
    open_form(model, FormKind::Approval { command });
    if let Some(Panel::Form(form)) = model.panels.last_mut().filter(|_| !has_own) {
        form.values.push(reason);
    }
}

/// Returns whether text that the lane refused as an item code is actually an item name that the search
/// matched.
fn is_matched_name(model: &Model, code: &str, refusal: &Refusal) -> bool {
    let is_no_code = matches!(
        refusal,
        Refusal::UnknownCode { .. } | Refusal::BadCode { .. } | Refusal::CouponUnknown { .. }
    );
    is_no_code
        && model
            .name_match
            .as_ref()
            .is_some_and(|(typed, _)| typed == code)
}

/// Returns whether the refused scan may have been an item, as opposed to a coupon, ticket or receipt. If so,
/// the customer still expects to buy it.
fn concerns_an_item(refusal: &Refusal) -> bool {
    !matches!(
        refusal,
        Refusal::CouponUnknown { .. }
            | Refusal::CouponOutsideValidity { .. }
            | Refusal::DuplicateCoupon { .. }
            | Refusal::CouponUsed { .. }
            | Refusal::CouponAtOtherStore { .. }
            | Refusal::Offline { .. }
            | Refusal::InUse { .. }
            | Refusal::NotConfirmed { .. }
            | Refusal::RiskLimit { .. }
            | Refusal::TakenOver { .. }
            | Refusal::CouponNotIssued { .. }
            | Refusal::CouponItemsReturned { .. }
            | Refusal::UnknownTicket { .. }
            | Refusal::InvalidBarcode
            | Refusal::TooManyWrongNumbers { .. }
            | Refusal::UnknownReceipt { .. }
            | Refusal::NotSignedIn
    )
}

/// Records a refused scan. It stays on screen until the item is sold or the entry is dismissed.
fn record_refused_scan(model: &mut Model, code: &str, reason: String, is_unknown: bool) {
    super::discard_line_actions(model);
    model.refused_scans.retain(|refused| refused.code != code);
    model.refused_scans.push(RefusedScan {
        code: code.to_owned(),
        reason,
        is_unknown,
    });
    let surplus = model.refused_scans.len().saturating_sub(REFUSED_SCANS_MAX);
    model.refused_scans.drain(..surplus);
    model.warned = false;
    model.notice = None;
}

/// If a higher role could approve the refused command, asks for approval at this lane and at the other lanes.
fn offer_approval(model: &mut Model, command: Command, refusal: &Refusal) {
    let needs_other = matches!(
        refusal,
        Refusal::NotAllowed { .. } | Refusal::RoleLimit { .. } | Refusal::DiscountLimit { .. }
    );
    if !needs_other || matches!(command, Command::Session(SessionCommand::Approved { .. })) {
        return;
    }
    let notice = model.notice.take();
    open_form(
        model,
        FormKind::Approval {
            command: Box::new(command.clone()),
        },
    );
    model.notice = notice;
    if has_reason(&command) {
        request_approval(model, command, String::new());
    }
}

fn adds_a_line(command: &Command) -> bool {
    match command {
        Command::Session(SessionCommand::Approved { command, .. }) => adds_a_line(command),
        _ => matches!(
            command,
            Command::Item(ItemCommand::Scan { .. })
                | Command::Item(ItemCommand::Sell { .. })
                | Command::Return(ReturnCommand::Return { .. })
                | Command::Return(ReturnCommand::ReturnUnreceipted { .. })
        ),
    }
}

/// Returns the prompt to show if the command was refused because the item needs more input.
fn prompt_for(
    model: &Model,
    command: &Command,
    refusal: &Refusal,
    input_seq: u64,
) -> Option<ItemPrompt> {
    let (missing, description) = match refusal {
        _ if !adds_a_line(command) => return None,
        Refusal::AgeCheck {
            description, years, ..
        } => (
            MissingInput::Age {
                years: *years,
                born: latest_birth_date(model, *years),
            },
            description,
        ),
        Refusal::PriceNeeded { description, .. } => (MissingInput::Price, description),
        Refusal::SerialNeeded { description, .. } => (MissingInput::Serial, description),
        Refusal::GiftCardNeeded { description, .. } => (MissingInput::GiftCard, description),
        Refusal::LotNeeded { description, .. } => (MissingInput::Lot, description),
        Refusal::ChoiceNeeded {
            description,
            pieces,
            of: options,
            ..
        } => {
            let names: Vec<&str> = options.values().map(String::as_str).collect();
            let (left, options) = (*pieces, names.join(", "));
            (MissingInput::KitComponent { left, options }, description)
        }
        Refusal::MeasureNeeded {
            description, unit, ..
        }
        | Refusal::WeightNeeded {
            description, unit, ..
        } => (MissingInput::Weight(*unit), description),
        _ => return None,
    };
    let is_plain = matches!(missing, MissingInput::Age { .. } | MissingInput::Weight(_));
    let sell = match command {
        Command::Item(ItemCommand::Scan { code, quantity }) if !is_plain => {
            Command::Item(ItemCommand::Sell {
                code: code.clone(),
                quantity: quantity.clone(),
                price: None,
                serial: None,
                chosen: Vec::new(),
                lot: None,
            })
        }
        command => command.clone(),
    };
    Some(ItemPrompt {
        missing,
        description: description.clone(),
        command: sell,
        input_seq,
    })
}

/// Returns the latest birth date that satisfies the age limit, in the local date format.
fn latest_birth_date(model: &Model, years: u8) -> String {
    let today = model
        .now()
        .map(|now| now.business_day().to_string())
        .unwrap_or_default();
    let year = today
        .get(..4)
        .and_then(|year| year.parse::<u16>().ok())
        .unwrap_or(0);
    let rest = today.get(4..).unwrap_or_default();
    let born = format!("{:04}{rest}", year.saturating_sub(u16::from(years)));
    model.language().format_date(&born)
}

/// Handles a command that the lane could not accept. A scan returns to the front of the queue to be retried.
/// Any other command is dropped, and the cashier decides whether to repeat it.
fn handle_unavailable(model: &mut Model, sent: InFlightCommand, message: String) {
    let InFlightCommand {
        command, input_seq, ..
    } = sent;
    if matches!(
        command,
        Command::Item(ItemCommand::Scan { .. }) | Command::Item(ItemCommand::Sell { .. })
    ) {
        queue_at_front(model, command, input_seq);
    } else {
        let hint = model.localize("told-not-done-hint");
        notify(model, NoticeKind::Failed, &message, hint);
    }
    model.lane_down = Some(LaneDown {
        message,
        retry_at_ms: model.clock_ms + RETRY_DELAY_MS,
    });
}
