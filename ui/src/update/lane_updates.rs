//! Applies updates from the lane to the model.

use std::sync::Arc;

use api::{CommandResult, LaneProblem, LaneView, Query, RequestId, Update};
use itertools::Itertools;
use model::{
    CartEvent, Command, CustomerEvent, DrawerEvent, Event, ItemCommand, LineCommand, MaskCodes,
    Receipt, Refusal, ReturnCommand, SaleEvent, SessionCommand, SessionEvent, TenderCommand,
    TrainingEvent,
};

use super::enter::{self, dismiss_receipt};
use super::{
    approvals, browse, connection, first_run, pay, questions, refused_scans, replies, sheets,
    sign_in,
};
use crate::message::Sound;
use crate::panel::RowAction;
use crate::state::{
    InFlightCommand, ItemPrompt, LaneDown, MissingInput, Model, NoticeKind, RETRY_DELAY_MS,
    sells_item, without_approval,
};

pub(super) fn apply_update(model: &mut Model, update: Update) {
    if matches!(update, Update::View(_) | Update::FirstRun(_)) {
        model.disconnected = false;
        first_run::clear_fault(model);
    }

    match update {
        Update::View(view) => handle_view(model, view),
        Update::CommandResult { request_id, result } => handle_response(model, request_id, result),
        Update::DemoProgress(step) => model.demo_step = Some(step),
        Update::FirstRun(kind) => first_run::begin_setup(model, kind),
        Update::Disconnected => connection::handle_disconnect(model),
        Update::CannotStart(fault) => first_run::show_fault(model, fault),
        Update::Heartbeat => {}
        Update::FirstRunFinished => first_run::cancel_setup(model),
        Update::Reply { request_id, reply } => {
            if model.takeover.ticket == Some(request_id) {
                super::takeover::apply_reply(model, reply)
            } else {
                replies::apply_reply(model, request_id, reply)
            }
        }
        Update::TerminalEvent(event) => match *event {
            Event::Sale(SaleEvent::Surrendered {
                open,
                to,
                lines_taken,
                ..
            }) => {
                let missed = open
                    .lines
                    .into_iter()
                    .skip(lines_taken)
                    .filter(|line| !line.voided && line.detail.linked_to.is_none());
                for line in missed {
                    refused_scans::record_with_reason(
                        model,
                        line.code.clone(),
                        "refused-scan-taken-over",
                    );
                }

                model.hold_notice();
                let (message, hint) = Refusal::TakenOver { lane: to }.localize(model.locale());
                model.notify(NoticeKind::Refused, &message, hint);
            }
            _ => pay::handle_card_response(model, &event),
        },
    }
}

fn complete_sale(model: &mut Model, receipt: Box<Receipt>) {
    model.close_panels();
    model.paying = false;
    model.scroll_offset = 0.0;
    model.pending_approval = None;
    model.notice = None;
    model.reminders.clear();
    model.receipt = Some(receipt);
}

fn handle_view(model: &mut Model, view: Arc<LaneView>) {
    let cart_before = model.cart().map(|cart| cart.id);
    // A card payment can complete the open sale without any command from the window.
    if let Some(receipt) = &view.register.last_receipt
        && Some(receipt.cart) == cart_before
    {
        complete_sale(model, receipt.clone());
    }

    let was_signed_in = model.is_signed_in();
    let was_stopped = model.is_stopped();
    let customer_before = model.customer_id();
    let due_before = model.total_due();

    model.appearance.language = view.language;
    let before = model.view.replace(view);
    let sale = model.cart().map(|cart| cart.rows(model.totals()));
    model.sale = sale.unwrap_or_default();

    let cart = model.cart().map(|cart| cart.id);
    if cart_before.is_some() && cart_before != cart {
        sheets::close_beside_sale(model);
    }
    // These scans were queued behind the one that opened the sale.
    for queued in &mut model.outbox {
        super::name_cart(&mut queued.job, cart);
    }

    model.view_at_ms = model.clock_ms;
    model.demo_step = None;
    model.lane_down = None;

    if was_signed_in && !model.is_signed_in() {
        reset_session(model);
    }
    sign_in::handle_view(model, before.as_deref());
    if !was_stopped && model.is_stopped() {
        model.play_sound(Sound::Stop);
    }

    if model.cart().is_none() {
        model.paying = false;
        model.selected = None;
        model.last_changed_line = None;
    }

    let customer = model.customer_id();
    if customer != customer_before {
        model.customer = None;
        model.customer_saving = due_before
            .zip(model.total_due())
            .map(|(before, now)| before - now)
            .filter(|saving| saving.minor() > 0);
        if let Some(customer) = customer {
            model.send_query(Query::Customer { customer });
        }
    }

    approvals::handle_view(model, before.as_deref());
    pay::handle_view(model);
}

/// Resets the model so that nothing from one cashier's session carries over to the next.
fn reset_session(model: &mut Model) {
    model.sheets.retain(|open| open.state.outlasts_sign_out);
    let old = std::mem::take(model);
    *model = Model {
        sheets: old.sheets,
        view: old.view,
        sale: old.sale,
        view_at_ms: old.view_at_ms,
        clock_ms: old.clock_ms,
        staff: old.staff,
        demo_employees: old.demo_employees,
        tiles: old.tiles,
        tiles_version: old.tiles_version,
        tile_view: old.tile_view,
        shelf: old.shelf,
        photos: old.photos,
        appearance: old.appearance,
        takeover: old.takeover,
        next_ticket: old.next_ticket,
        input_seq: old.input_seq,
        effects: old.effects,
        in_flight: old.in_flight,
        ..Model::default()
    };
}

fn handle_response(model: &mut Model, ticket: RequestId, result: CommandResult) {
    let Some(sent) = model.in_flight.take_if(|sent| sent.ticket == ticket) else {
        return;
    };

    connection::drop_overdue_payments(model, &sent);
    match result {
        Ok(output) => {
            model.lane_down = None;
            model
                .answered
                .take_if(|(prompt, _)| prompt.input_seq == sent.input_seq);
            model
                .notice
                .take_if(|notice| notice.input_seq < sent.input_seq);
            // A failure that concerns later input outranks the news about this command.
            let failure = model
                .notice
                .take_if(|notice| notice.kind == NoticeKind::Failed);

            for event in &output.events {
                handle_event(model, event);
            }
            for event in &output.events {
                announce_event(model, event);
            }

            model.notice = failure.or(model.notice.take());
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
            model.play_sound(Sound::Stop);
            let hint = model.localize("stop-hint");
            model.notify(NoticeKind::Failed, &message, hint);
        }
        Err(LaneProblem::Unavailable { message } | LaneProblem::Internal { message }) => {
            handle_unavailable(model, sent, message)
        }
        Err(problem) => model.show_problem(&problem),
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
            model.play_sound(Sound::Sold);
        }
        // The change screen would hide it.
        Event::Cart(CartEvent::ScanRefused { .. }) => dismiss_receipt(model),
        Event::Cart(
            CartEvent::QuantityChanged { line, .. } | CartEvent::PriceOverridden { line, .. },
        ) => {
            model.last_changed_line = Some(*line);
        }
        Event::Cart(CartEvent::LinesMerged { lines, into, .. }) => {
            if let Some(newest) = &mut model.last_changed_line
                && lines.contains(newest)
            {
                *newest = *into;
            }
        }
        Event::Cart(CartEvent::LineVoided { line, .. }) => {
            model.last_changed_line.take_if(|fresh| *fresh == *line);
        }

        Event::Cart(CartEvent::StandaloneCanceled { .. }) => model.paying = false,
        Event::Sale(SaleEvent::CartVoided { .. } | SaleEvent::Suspended { .. }) => {
            model.paying = false;
            model.pending_approval = None;
        }
        // If a scan canceled the payment, stay on the payment screen until it turns out to be an item.
        Event::Cart(CartEvent::TendersCanceled { .. }) => {
            model.paying = !model.queued_codes().is_empty()
        }
        Event::Cart(CartEvent::Tendered { .. }) => model.tender_page = 0,
        Event::Sale(SaleEvent::Completed { receipt, .. }) => complete_sale(model, receipt.clone()),

        Event::Training(TrainingEvent::Training { event }) => handle_event(model, event),
        Event::Training(
            TrainingEvent::TrainingStarted { .. } | TrainingEvent::TrainingEnded { .. },
        ) => {
            model.close_panels();
            model.paying = false;
            model.receipt = None;
        }

        Event::Session(SessionEvent::Approved { name, .. }) => {
            approvals::handle_local_approval(model, name)
        }
        Event::Session(SessionEvent::ManagerAccessStarted { role, .. }) => {
            super::manager::resume_action(model, *role)
        }
        Event::Customer(CustomerEvent::CustomerSaved {
            customer, created, ..
        }) => {
            let customer = customer.clone();
            if *created {
                model.send(enter::set_customer(customer));
            } else if model.customer_id().as_ref() == Some(&customer) {
                model.send_query(Query::Customer { customer });
            }
        }

        // All other events are reflected in the view.
        _ => {}
    }
}

/// Shows a notice for events that need the cashier's action or would otherwise go unnoticed.
fn announce_event(model: &mut Model, event: &Event) {
    match event {
        Event::Training(TrainingEvent::Training { event }) => announce_event(model, event),
        Event::Cart(CartEvent::LineVoided { line, .. }) => {
            // Every item that was voided in a row is named, so that a second press cannot go unnoticed.
            let all = model.cart().into_iter().flat_map(|cart| &cart.lines);
            let voided = all.filter(|known| {
                known.voided
                    && (known.number == *line || model.voided_lines.contains(&known.number))
            });
            let item = voided.map(|line| &line.description).join(", ");
            model.show_info(
                &t!(model, "notice-removed", item = item),
                "notice-removed-hint",
            );
        }

        Event::Sale(SaleEvent::CartVoided { reason, .. }) if reason != model::EMPTY_SALE_REASON => {
            model.show_info(&t!(model, "notice-voided", reason = reason), "")
        }
        Event::Sale(SaleEvent::Suspended { ticket, .. }) => {
            model.show_info(&t!(model, "notice-held", slip = ticket), "notice-held-hint")
        }
        Event::Cart(CartEvent::TenderVoided { .. } | CartEvent::TendersCanceled { .. }) => {
            pay::announce_removed_tenders(model)
        }
        Event::Sale(SaleEvent::Resumed { .. }) => model.inform("notice-recalled"),
        Event::Cart(CartEvent::CouponRemoved { .. }) => model.inform("notice-coupon-removed"),
        Event::Cart(CartEvent::DiscountVoided { .. }) => model.inform("notice-discount-removed"),
        Event::Cart(CartEvent::CouponAdded { coupon, .. }) => {
            let coupon = coupon.clone().masked().to_string();
            model.show_info(
                &t!(model, "notice-coupon", coupon = coupon),
                "notice-coupon-hint",
            );
        }
        Event::Cart(CartEvent::CustomerSet { .. }) => {
            let message = t!(model, "notice-customer", name = model.customer_name());
            let saving = model
                .customer_saving
                .take()
                .map(|saving| t!(model, "saved", amount = saving));
            model.notify(NoticeKind::Info, &message, &saving.unwrap_or_default());
        }

        Event::Drawer(DrawerEvent::CashMoved { amount, .. }) => {
            model.show_info(&t!(model, "notice-cash-moved", amount = amount), "");
        }
        Event::Drawer(DrawerEvent::SafeCounted {
            counted, expected, ..
        }) => {
            let detail = match expected.map(|expected| (expected, *counted - expected)) {
                None => model.localize("notice-safe-opened").to_owned(),
                Some((_, over)) if over.is_zero() => {
                    model.localize("notice-safe-balanced").to_owned()
                }
                Some((expected, over)) if over.is_negative() => t!(
                    model,
                    "notice-safe-short",
                    expected = expected,
                    amount = -over
                ),
                Some((expected, over)) => t!(
                    model,
                    "notice-safe-over",
                    expected = expected,
                    amount = over
                ),
            };
            let message = t!(model, "notice-safe-counted", amount = counted);
            model.notify(NoticeKind::Info, &message, &detail);
        }
        Event::Drawer(DrawerEvent::DrawerOpened { float, .. }) => {
            model.show_info(&t!(model, "notice-starting-cash", amount = float), "");
        }
        Event::Drawer(DrawerEvent::TenderCorrected {
            receipt,
            correction,
            ..
        }) => {
            let tender = correction.to.kind();
            let message = t!(
                model,
                "notice-tender-corrected",
                receipt = receipt,
                tender = tender.localize(model.locale())
            );
            model.show_info(&message, "");
        }
        Event::Drawer(DrawerEvent::NoSale { .. }) => model.inform("notice-drawer-open"),
        Event::Cart(CartEvent::NoteAdded { .. })
        | Event::Drawer(DrawerEvent::DrawerAssigned { .. })
        | Event::Stock(_) => model.inform("notice-done"),
        _ => {}
    }
}

pub(super) fn handle_refusal(
    model: &mut Model,
    sent: InFlightCommand,
    refusal: Refusal,
    message: &str,
    hint: &str,
) {
    let input_seq = sent.input_seq;
    model.voided_lines.clear();

    if sign_in::handle_refusal(model, &sent.command, input_seq, &refusal)
        || approvals::handle_refusal(model, &sent.command, &refusal)
        || pay::handle_refusal(model, &sent.command, &refusal)
    {
        return;
    }
    if enter::reopen_prompt(model, input_seq, &refusal) || sell_fallback(model, &sent, &refusal) {
        return;
    }
    if let Some(prompt) = prompt_for(model, &sent.command, &refusal, input_seq) {
        return open_prompt(model, prompt);
    }

    match (sent.command, refusal) {
        (Command::Item(ItemCommand::Scan { .. }), Refusal::ReceiptScanned { receipt }) => {
            // The scan may have been queued behind the one that opened a form.
            sheets::close_beside_sale(model);
            model.await_reply(Query::Receipt { receipt });
        }
        // Payment had started but nothing was tendered, so cancel the payment and sell the item.
        (scan, Refusal::Paying { .. }) if sells_item(&scan) && !model.has_tenders() => {
            model.queue_at_front(scan, input_seq);
            model.queue_at_front(TenderCommand::CancelTender, input_seq);
        }
        (Command::Line(LineCommand::SetQuantity { line, quantity, .. }), Refusal::ReasonNeeded) => {
            questions::ask_quantity_reason(model, line, quantity);
        }
        (
            command,
            Refusal::RiskNeeded { .. }
            | Refusal::OtherStoreRiskNeeded { .. }
            | Refusal::ReceiptNumberShared { .. }
            | Refusal::RestoreRiskNeeded { .. }
            | Refusal::SerialSold { .. }
            | Refusal::ReservedForOrder { .. },
        )
        | (
            command @ (Command::Return(_) | Command::Session(SessionCommand::Approved { .. })),
            Refusal::ReturnLimit { .. },
        ) => {
            let command = Box::new(without_approval(&command).clone());
            let risk = format!("{} {hint}", super::capitalize(message));
            questions::ask_to_accept_risk(model, command, risk);
            model.play_sound(Sound::Refused);
        }
        (command, refusal) => show_refusal(model, command, refusal, message, hint),
    }
}

/// Uses the search result that was selected when a name was entered, if the name is no code. Returns whether it did.
fn sell_fallback(model: &mut Model, sent: &InFlightCommand, refusal: &Refusal) -> bool {
    let (
        Command::Item(ItemCommand::Scan { quantity, .. }),
        Some(row),
        Refusal::UnknownCode { .. } | Refusal::BadCode { .. },
    ) = (&sent.command, sent.fallback.clone(), refusal)
    else {
        return false;
    };

    let quantity = quantity
        .as_deref()
        .map(|it| it.trim_end_matches('x').to_owned());
    match row.action {
        RowAction::Sell(code) => model.queue_at_front(enter::sell(code, quantity), sent.input_seq),
        RowAction::Variants(code, product) => {
            browse::open_variants(model, row.title, code, product, quantity)
        }
        _ => return false,
    }
    true
}

fn open_prompt(model: &mut Model, question: ItemPrompt) {
    dismiss_receipt(model);
    model.play_sound(Sound::Prompt);
    let is_shown = model.cart().is_some_and(|cart| cart.age_confirmed > 0);
    model.notice = None;
    if is_shown && matches!(question.missing, MissingInput::Age { .. }) {
        let message = model.localize("notice-too-young");
        model.notify(NoticeKind::Refused, message, "");
    }
    model.prompt = Some(question);
    enter::apply_typed_ahead_answer(model);
}

fn show_refusal(model: &mut Model, command: Command, refusal: Refusal, message: &str, hint: &str) {
    if matches!(
        refusal,
        Refusal::DateUncertain { .. } | Refusal::DateDisputed { .. } | Refusal::BadDate
    ) {
        super::open_sheet(
            model,
            crate::sheets::register_forms::confirm_date_form(model),
        );
    }
    if let Command::Item(ItemCommand::Scan { code, .. } | ItemCommand::Sell { code, .. }) = &command
        && concerns_an_item(&refusal)
    {
        return refused_scans::handle(model, code, &refusal, message, hint);
    }

    if adds_a_line(&command) {
        model.hold_notice();
    }
    model.alert(NoticeKind::Refused, message, hint);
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
            | Refusal::CannotCheck { .. }
            | Refusal::RiskLimit { .. }
            | Refusal::LanesMissing { .. }
            | Refusal::CouponNotIssued { .. }
            | Refusal::CouponItemsReturned { .. }
            | Refusal::UnknownTicket { .. }
            | Refusal::ReceiptFromCopy { .. }
            | Refusal::InvalidBarcode
            | Refusal::CardData
            | Refusal::DateUncertain { .. }
            | Refusal::DateDisputed { .. }
            | Refusal::SaleOpen
            | Refusal::TooManyWrongNumbers { .. }
            | Refusal::UnknownReceipt { .. }
            | Refusal::NotSignedIn
    )
}

fn adds_a_line(command: &Command) -> bool {
    match without_approval(command) {
        Command::Return(
            ReturnCommand::ReturnLines { .. } | ReturnCommand::ReturnUnreceipted { .. },
        ) => true,
        command => sells_item(command),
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
        Refusal::GiftCardNeeded {
            description,
            amount,
            ..
        } => (MissingInput::GiftCard { amount: *amount }, description),
        Refusal::ItemOrCustomer { description, .. } => (MissingInput::ItemOrCustomer, description),
        Refusal::LotNeeded { description, .. } => (MissingInput::Lot, description),
        Refusal::ChoiceNeeded {
            description,
            pieces,
            of,
            ..
        } => {
            let left = *pieces;
            let options = of.values().join(", ");
            (MissingInput::KitComponent { left, options }, description)
        }
        &Refusal::MeasureNeeded {
            ref description,
            unit,
            ref price,
            ..
        } => (
            MissingInput::Weight {
                unit,
                price: **price,
                tare_grams: 0,
            },
            description,
        ),
        &Refusal::WeightNeeded {
            ref description,
            unit,
            ref price,
            tare_grams,
            ..
        } => (
            MissingInput::Weight {
                unit,
                price: **price,
                tare_grams,
            },
            description,
        ),
        _ => return None,
    };

    let is_plain = matches!(
        missing,
        MissingInput::Age { .. } | MissingInput::Weight { .. }
    );
    let sell = match command {
        Command::Item(ItemCommand::Scan {
            code,
            quantity,
            cart,
        }) if !is_plain => Command::Item(ItemCommand::Sell {
            code: code.clone(),
            quantity: quantity.clone(),
            price: None,
            serial: None,
            chosen: Vec::new(),
            lot: None,
            cart: *cart,
        }),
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
    model.locale().format_date(born)
}

/// Handles a command that the lane could not accept. A scan returns to the front of the queue to be retried.
/// Any other command is dropped, and the cashier decides whether to repeat it.
fn handle_unavailable(model: &mut Model, sent: InFlightCommand, message: String) {
    connection::drop_jobs(model, connection::may_wait);
    if sent.command.may_wait() {
        model.queue_at_front(sent.command, sent.input_seq);
    } else {
        let hint = model.localize("notice-not-done-hint");
        model.notify(NoticeKind::Failed, &message, hint);
    }
    model.lane_down = Some(LaneDown {
        message,
        retry_at_ms: model.clock_ms + RETRY_DELAY_MS,
    });
}
