//! Handles Enter on each screen, and touches on rows, choices and menu entries.

use api::Query;
use model::{
    CartCommand, Command, CustomerCommand, ItemCommand, Pin, ReturnCommand, SessionCommand,
};

use super::actions::{await_reply, is_plausible_quantity, select_line, set_quantity};
use super::{
    close_panels, first_run, handle_action, lane_updates, lists, notify, open_form, pay,
    play_sound, queue, send, send_query, show_info, skip_item,
};
use crate::commands::{Action, Menu, ScreenState};
use crate::entry::{ItemEntry, is_barcode, parse_item_entry};
use crate::form::{FieldKind, Form, FormKind, FormResult, has_reason};
use crate::message::{Effect, Sound};
use crate::numbers::{cash_due_to_customer, format_total, normalize_number, parse_date};
use crate::panel::{ListKind, ListPanel, Panel, RowAction};
use crate::state::{ItemPrompt, Job, MissingInput, Model, NoticeKind, QueuedJob};

pub(super) fn submit(model: &mut Model) {
    if let Some(down) = &mut model.lane_down {
        down.retry_at_ms = 0;
    }
    if Pin(model.entry.text().trim().to_owned()).is_badge() {
        return handle_badge(model);
    }
    match model.screen_state() {
        ScreenState::Starting => {}
        ScreenState::SignIn => sign_in(model),
        ScreenState::Locked => unlock(model),
        ScreenState::Prompt => submit_to_prompt(model),
        ScreenState::Panel | ScreenState::FirstRun => submit_to_panel(model),
        ScreenState::ChangeDue if model.entry.is_empty() => start_next_sale(model),
        ScreenState::Paying => {
            match normalize_number(model.entry.text()).filter(|_| !is_barcode(model.entry.text())) {
                Some(amount) => {
                    model.entry.clear();
                    pay::tender_cash(model, Some(amount), false);
                }
                None => submit_item(model),
            }
        }
        ScreenState::Sale if model.entry.is_empty() => {
            if let Some(line) = model.selected {
                select_line(model, line);
            }
        }
        ScreenState::Sale | ScreenState::ChangeDue => submit_item(model),
    }
}

/// Handles a scanned badge, which can be used instead of an employee number and PIN. If the screen is not
/// asking for those, the scan is discarded so that the badge code is never stored.
fn handle_badge(model: &mut Model) {
    if model.screen_state() == ScreenState::Locked {
        return unlock(model);
    }
    let pin = Pin(model.entry.take().trim().to_owned());
    if model.screen_state() == ScreenState::SignIn {
        model.signing_in = None;
        let employee = "".into();
        return send(
            model,
            Command::Session(SessionCommand::SignIn { employee, pin }),
        );
    }
    if let Some(Panel::Form(form)) = model.panels.last_mut() {
        let reasons = match &form.kind {
            FormKind::Approval { command } => Some(usize::from(!has_reason(command))),
            FormKind::RemoteApproval { .. } => Some(0),
            FormKind::ContinueWithoutLanes => Some(1),
            _ => None,
        };
        if let Some(reasons) = reasons.filter(|count| *count <= form.values.len()) {
            form.values.truncate(reasons);
            form.values.push(String::new());
            return fill_field(model, pin.0);
        }
    }
    show_info(model, "told-no-badge", &[], "");
}

fn sign_in(model: &mut Model) {
    // The cashier may start scanning before the lane has confirmed the sign-in.
    let is_sign_in =
        |command: &Command| matches!(command, Command::Session(SessionCommand::SignIn { .. }));
    if model.in_flight.iter().any(|sent| is_sign_in(&sent.command)) {
        return submit_item(model);
    }
    let text = model.entry.take();
    let text = text.trim();
    if text.is_empty() {
        return;
    }
    match model.signing_in.take() {
        None => model.signing_in = Some(text.to_owned()),
        Some(employee) => send(
            model,
            Command::Session(SessionCommand::SignIn {
                employee: employee.as_str().into(),
                pin: Pin(text.to_owned()),
            }),
        ),
    }
}

/// Handles input on the lock screen. The cashier who locked the lane enters only a PIN. A supervisor enters
/// an employee number and then a PIN.
fn unlock(model: &mut Model) {
    let pin = Pin(model.entry.take().trim().to_owned());
    let cashier = model
        .view
        .as_ref()
        .and_then(|view| view.register.cashier.as_ref());
    let Some(employee) = cashier.map(|cashier| cashier.employee.clone()) else {
        return;
    };
    if pin.0.is_empty() {
        return;
    }
    match model.signing_in.take() {
        Some(number) if number.is_empty() && !pin.is_badge() => model.signing_in = Some(pin.0),
        number => {
            let employee = number.map_or(employee, catalog::EmployeeId);
            await_reply(model, Query::Unlock { employee, pin });
        }
    }
}

/// Handles an item code that was scanned or typed.
pub(super) fn submit_item(model: &mut Model) {
    match parse_item_entry(&model.entry.take()) {
        ItemEntry::Empty => {}
        ItemEntry::QuantityOnly { quantity } => {
            model.entry.push(&format!("{quantity}*"));
            show_info(
                model,
                "told-quantity",
                &[("count", &quantity)],
                "told-quantity-hint",
            );
        }
        ItemEntry::Code { code, quantity } => scan(model, code, quantity),
    }
}

fn scan(model: &mut Model, code: String, quantity: Option<String>) {
    let unlikely = quantity
        .clone()
        .filter(|quantity| !is_plausible_quantity(quantity));
    let job = Job::Send(Command::Item(ItemCommand::Scan { code, quantity }));
    if let Some(count) = unlikely {
        show_info(model, "sure-quantity", &[("count", &count)], "sure-again");
        model.confirm = Some((Action::Submit, job));
        return;
    }
    queue(model, job);
    dismiss_receipt(model);
}

/// Sells the item on a tile. A number typed beforehand is the quantity.
pub(super) fn sell_tile(model: &mut Model, code: String) {
    let typed = model.entry.take();
    let quantity = match parse_item_entry(&typed) {
        ItemEntry::QuantityOnly { quantity } => Some(quantity),
        _ => normalize_number(&typed),
    };
    scan(model, code, quantity);
}

/// Handles the answer to an item prompt.
fn submit_to_prompt(model: &mut Model) {
    let text = model.entry.text().trim().to_owned();
    let Some(ItemPrompt { missing, .. }) = &model.prompt else {
        return;
    };
    match missing {
        MissingInput::Age { .. } => submit_age(model, &text),
        // Read the scale again.
        MissingInput::Weight(_) if text.is_empty() => retry_with_input(model, None),
        // If a barcode is entered instead of an amount, treat it as a scan of the next item.
        MissingInput::Price | MissingInput::Weight(_) => {
            match normalize_number(&text).filter(|_| !is_barcode(&text)) {
                Some(number) => retry_with_input(model, Some(number)),
                None => submit_item(model),
            }
        }
        _ if text.is_empty() => {}
        _ => retry_with_input(model, Some(text)),
    }
}

/// Answers the open prompt with a weight or price that was typed before the prompt appeared. The input must
/// contain a decimal separator, which distinguishes it from an item code.
pub(super) fn apply_typed_ahead_answer(model: &mut Model) {
    let wants_number = model.prompt.as_ref().is_some_and(|prompt| {
        matches!(
            prompt.missing,
            MissingInput::Weight(_) | MissingInput::Price
        )
    });
    let Some(QueuedJob {
        job:
            Job::Send(Command::Item(ItemCommand::Scan {
                code,
                quantity: None,
            })),
        ..
    }) = model.outbox.front().filter(|_| wants_number)
    else {
        return;
    };
    if let Some(number) = normalize_number(code).filter(|_| code.contains(['.', ','])) {
        model.outbox.pop_front();
        let typing = model.entry.take();
        retry_with_input(model, Some(number));
        model.entry.push(&typing);
    }
}

fn submit_age(model: &mut Model, text: &str) {
    match text.parse::<usize>() {
        Ok(choice @ 1..=2) => pick_option(model, choice - 1),
        _ if text.is_empty() => {}
        _ => match parse_date(text, model.language()) {
            Some(born) => confirm_age(model, Command::Item(ItemCommand::ConfirmBirthDate { born })),
            None => submit_item(model),
        },
    }
}

/// Sends the age confirmation and then tries to sell the item again.
fn confirm_age(model: &mut Model, confirmation: Command) {
    model.entry.clear();
    let Some(ItemPrompt {
        command: sell,
        input_seq,
        ..
    }) = model.prompt.take()
    else {
        return;
    };
    for command in [sell, confirmation] {
        lane_updates::queue_at_front(model, command, input_seq);
    }
}

/// Tries to sell the item again, with the missing input filled in.
fn retry_with_input(model: &mut Model, text: Option<String>) {
    model.entry.clear();
    model.notice = None;
    let Some(ItemPrompt {
        missing,
        mut command,
        input_seq,
        ..
    }) = model.prompt.take()
    else {
        return;
    };
    fill_missing_input(&mut command, &missing, text);
    lane_updates::queue_at_front(model, command, input_seq);
}

fn fill_missing_input(command: &mut Command, missing: &MissingInput, text: Option<String>) {
    match command {
        Command::Session(SessionCommand::Approved { command, .. }) => {
            fill_missing_input(command, missing, text)
        }
        Command::Item(ItemCommand::Scan { quantity, .. }) => *quantity = text,
        Command::Return(ReturnCommand::Return { serial, .. }) => *serial = text,
        Command::Return(ReturnCommand::ReturnUnreceipted {
            quantity,
            price,
            serial,
            ..
        }) => match missing {
            MissingInput::Price => *price = text,
            MissingInput::Weight(_) => *quantity = text,
            _ => *serial = text,
        },
        Command::Item(ItemCommand::Sell {
            quantity,
            price,
            serial,
            chosen,
            lot,
            ..
        }) => match missing {
            MissingInput::Price => *price = text,
            MissingInput::Weight(_) => *quantity = text,
            MissingInput::Serial | MissingInput::GiftCard => *serial = text,
            MissingInput::Lot => *lot = text,
            MissingInput::KitComponent { .. } => chosen.extend(text),
            MissingInput::Age { .. } => {}
        },
        _ => {}
    }
}

fn submit_to_panel(model: &mut Model) {
    let text = model.entry.text().trim().to_owned();
    let receipt = model::ReceiptCode::parse(&text);
    match model.panels.last().cloned() {
        // Even while the receipt form is open, handle a receipt barcode as a normal scan so that the lane
        // verifies it.
        Some(Panel::Form(Form {
            kind: FormKind::Receipt,
            ..
        })) if receipt.as_ref().is_some_and(|code| code.secret.is_some()) => {
            close_panels_and_scan(model)
        }
        Some(Panel::Menu(Menu::Returns))
            if receipt.as_ref().is_some_and(|code| code.secret.is_none()) =>
        {
            handle_action(model, Action::Returns)
        }
        Some(Panel::Form(form)) => submit_to_form(model, &form, &text),
        Some(Panel::List(list)) => submit_to_list(model, &list, &text),
        Some(Panel::Menu(_)) if !text.is_empty() => match text.parse::<usize>() {
            Ok(number @ 1..=99) => pick_option(model, number - 1),
            // The text is not a menu number, so it is either the next item or a receipt to return items from.
            _ => close_panels_and_scan(model),
        },
        Some(Panel::Receipt(of)) => match text.parse::<usize>() {
            Ok(number @ 1..=99) => pick_option(model, number - 1),
            _ if text.is_empty() => return_items(model),
            _ => match of.selectable_line_index(&text) {
                Some(place) => pick_option(model, place),
                None if model::is_receipt_or_ticket(&text) => close_panels_and_scan(model),
                // An item scanned for a return must not be sold by mistake.
                None => {
                    model.entry.clear();
                    play_sound(model, Sound::Prompt);
                    show_info(model, "told-not-on-receipt", &[], "");
                }
            },
        },
        Some(Panel::Calibration { width }) if text.is_empty() => {
            model.appearance.card_width = Some(width);
            model.panels.pop();
        }
        Some(Panel::Calibration { .. }) if model.setup.is_some() => model.entry.clear(),
        Some(Panel::Calibration { .. }) => close_panels_and_scan(model),
        Some(Panel::Menu(_)) | None => {}
        Some(Panel::Text { .. } | Panel::Code { .. } | Panel::Help) => close_panels_and_scan(model),
    }
}

/// Handles a code that was entered while a panel was open: closes all panels and processes the scan.
fn close_panels_and_scan(model: &mut Model) {
    model.panels.clear();
    submit_item(model);
}

fn submit_to_list(model: &mut Model, list: &ListPanel, text: &str) {
    if list.kind != ListKind::Customers && (is_barcode(text) || model::is_receipt_or_ticket(text)) {
        return close_panels_and_scan(model);
    }
    if let Ok(number @ 1..) = text.parse::<usize>()
        && !list.kind.is_search()
    {
        return if number <= list.rows.len() {
            pick_option(model, number - 1)
        } else {
            close_panels_and_scan(model)
        };
    }
    let chosen = list.rows.get(list.selected).map(|row| row.action.clone());
    match (&list.kind, chosen) {
        // Try the text as an item code first. The selected search result is used only if the text turns out
        // not to be a code.
        (
            ListKind::Items {
                auto_opened: true, ..
            },
            mut chosen,
        ) => {
            // A query is still in flight, so the rows are the results for an earlier, shorter search text.
            // Accept a row only if it contains everything typed so far.
            if let (Some(_), ItemEntry::Code { code, .. }) = (list.ticket, parse_item_entry(text)) {
                let mut rows = list.rows.iter();
                let row = rows.find(|row| row.title.to_lowercase().contains(&code.to_lowercase()));
                chosen = row.map(|row| row.action.clone());
            }
            if let (ItemEntry::Code { code, .. }, Some(RowAction::Sell(matched_code))) =
                (parse_item_entry(text), chosen)
            {
                model.name_match = Some((code, matched_code));
            }
            close_panels_and_scan(model);
        }
        // The results have not arrived yet, but a customer number can be used without them.
        (ListKind::Customers, _)
            if list.ticket.is_some() && text.bytes().all(|b| b.is_ascii_digit()) =>
        {
            close_panels(model);
            let customer = text.into();
            send(
                model,
                Command::Customer(CustomerCommand::SetCustomer { customer }),
            );
        }
        (_, Some(_)) if list.ticket.is_none() => pick_option(model, list.selected),
        _ => {}
    }
}

fn submit_to_form(model: &mut Model, form: &Form, text: &str) {
    let Some(field) = form.current_field(model.language()) else {
        return;
    };
    let is_code = is_barcode(text) && field.kind != FieldKind::Secret;
    if is_code && !form.kind.accepts_scans() {
        return close_panels_and_scan(model);
    }
    let value = match &field.kind {
        FieldKind::Choice(_) if text.is_empty() && form.kind.requires_explicit_choice() => None,
        FieldKind::Choice(_) if text.is_empty() => return pick_option(model, form.selected),
        FieldKind::Choice(choices) => match text.parse::<usize>() {
            Ok(number) if (1..=choices.len()).contains(&number) => {
                return pick_option(model, number - 1);
            }
            _ => None,
        },
        _ if text.is_empty() => field.optional.then(String::new),
        FieldKind::Number => normalize_number(text),
        FieldKind::Count => text.parse::<u32>().ok().map(|count| count.to_string()),
        FieldKind::AmountOrPercent => match text.strip_suffix('%') {
            Some(percent) => normalize_number(percent).map(|percent| format!("{percent}%")),
            None => normalize_number(text),
        },
        FieldKind::Text | FieldKind::Secret => Some(text.to_owned()),
    };
    let value = value.filter(|value| first_run::is_valid_value(form, value));
    match value {
        Some(value) => fill_field(model, value),
        None if text.is_empty() => {}
        None => {
            play_sound(model, Sound::Refused);
            model.entry.clear();
            let message = model.localize("not-an-answer");
            notify(model, NoticeKind::Refused, message, "");
        }
    }
}

/// Stores a value in the current form field, and submits the form after the last field.
fn fill_field(model: &mut Model, value: String) {
    model.entry.clear();
    model.notice = None;
    let Some(Panel::Form(form)) = model.panels.last_mut() else {
        return;
    };
    form.values.push(value);
    form.selected = 0;
    first_run::apply_partial_input(model);
    let language = model.language();
    let Some(Panel::Form(form)) = model.panels.last() else {
        return;
    };
    if form.current_field(language).is_some() {
        let form = form.clone();
        return after_first_field(model, &form);
    }
    let form = form.clone();
    match &form.kind {
        FormKind::Approval { command } => super::close_approval(model, command),
        _ => close_panels(model),
    }
    if let FormKind::Quantity { line } = form.kind
        && let Some(quantity) = form.values.first()
    {
        return set_quantity(model, line, quantity.clone(), Action::Submit);
    }
    match form.kind.build_result(&form.values, language) {
        Some(FormResult::Commands(commands)) => {
            // A customer cannot be erased while attached to the sale, so detach them first.
            if matches!(form.kind, FormKind::EraseCustomer { .. }) {
                send(model, Command::Customer(CustomerCommand::UnsetCustomer));
            }
            for command in commands {
                send(model, command);
            }
        }
        Some(FormResult::Query(query) | FormResult::Show(query)) => {
            first_run::save_form(model, &form, &query);
            if form.kind == FormKind::ContinueWithoutLanes {
                show_info(model, "first-wait", &[], "");
            }
            await_reply(model, query);
        }
        Some(FormResult::Next(form_kind)) => open_form(model, form_kind),
        Some(FormResult::Close) => model.effects.push(Effect::Close),
        None => {}
    }
}

/// Called once a form's first field is filled in. Starts any work that does not need the remaining fields.
fn after_first_field(model: &mut Model, form: &Form) {
    match (&form.kind, form.values.as_slice()) {
        (FormKind::Approval { command }, [reason]) if !has_reason(command) => {
            lane_updates::request_approval(model, command.as_ref().clone(), reason.clone());
        }
        (FormKind::NewItem { code, .. }, [_]) => model.new_item_code = Some(code.clone()),
        (FormKind::GiftCard, [number]) => {
            let number = number.clone();
            send_query(model, Query::GiftCard { number });
        }
        _ => {}
    }
}

/// Handles an option that was chosen by touch or by its number.
pub(super) fn pick_option(model: &mut Model, place: usize) {
    let typed = parse_item_entry(&model.entry.take());
    if let Some(ItemPrompt {
        missing: MissingInput::Age { years, .. },
        ..
    }) = &model.prompt
    {
        let years = *years;
        return match place {
            0 => confirm_age(model, Command::Item(ItemCommand::ConfirmAge { years })),
            _ => skip_item(model),
        };
    }
    match model.panels.last_mut() {
        Some(Panel::Menu(menu)) => {
            let (of, row) = (*menu, menu.entries().nth(place));
            if let Some(row) = row {
                if of == Menu::Line {
                    close_panels(model);
                }
                handle_action(model, row.action);
            }
        }
        Some(Panel::Receipt(of)) => of.cycle_quantity(place),
        Some(Panel::Form(form)) => {
            let form = form.clone();
            if let Some(FieldKind::Choice(choices)) =
                form.current_field(model.language()).map(|field| field.kind)
                && let Some(choice) = choices.into_iter().nth(place)
            {
                fill_field(model, choice.value);
            }
        }
        Some(Panel::List(list)) => {
            let quantity = match (&list.kind, typed) {
                (
                    _,
                    ItemEntry::Code {
                        quantity: Some(typed),
                        ..
                    },
                ) => Some(typed),
                (ListKind::Items { quantity, .. }, _) => quantity.clone(),
                _ => None,
            };
            let row_action = list.rows.get(place).map(|row| row.action.clone());
            pick_row(model, row_action.unwrap_or(RowAction::Nothing), quantity);
        }
        _ => {}
    }
}

fn pick_row(model: &mut Model, row_action: RowAction, quantity: Option<String>) {
    match row_action {
        RowAction::Nothing => {}
        RowAction::Sell(code) => {
            close_panels(model);
            scan(model, code, quantity);
        }
        RowAction::Customer(customer) => {
            close_panels(model);
            send(
                model,
                Command::Customer(CustomerCommand::SetCustomer { customer }),
            );
        }
        RowAction::OpenSale(at) => {
            close_panels(model);
            send(
                model,
                Command::Cart(CartCommand::TakeOver {
                    lane: at.lane,
                    cart: Some(at.cart),
                }),
            );
        }
        RowAction::Resume(ticket) => {
            close_panels(model);
            send(model, Command::Cart(CartCommand::Resume { ticket }));
        }
        RowAction::Receipt(receipt) => await_reply(model, Query::Receipt { receipt }),
        RowAction::Approve { id, summary } => {
            open_form(model, FormKind::RemoteApproval { id, about: summary })
        }
        RowAction::ResolveException(open) => open_form(model, FormKind::ResolveException(open)),
        RowAction::Import(query) => {
            close_panels(model);
            lists::open_list(model, ListKind::ItemImport, *query);
        }
        RowAction::OpenList(rows) => super::open_panel(
            model,
            Panel::List(ListPanel {
                rows,
                ..ListPanel::new(ListKind::ItemImport)
            }),
        ),
        RowAction::ShowText(text) => super::open_panel(
            model,
            Panel::Text {
                title: "do-import",
                text,
            },
        ),
        RowAction::Do(action) => handle_action(model, action),
    }
}

/// Opens the form that asks why the selected receipt lines are being returned.
pub(super) fn return_items(model: &mut Model) {
    let Some(Panel::Receipt(of)) = model.panels.last() else {
        return lists::refresh_search(model);
    };
    let (receipt, lines) = (of.found.name.clone(), of.selected_lines());
    if lines.is_empty() {
        show_info(model, "told-mark-goods", &[], "")
    } else {
        open_form(model, FormKind::Return { receipt, lines })
    }
}

/// Dismisses the receipt.
pub(super) fn start_next_sale(model: &mut Model) {
    model.receipt = None;
    model.entry.clear();
    model.notice = None;
}

/// Dismisses the receipt because the next sale has begun. The change due remains visible as a notice.
pub(super) fn dismiss_receipt(model: &mut Model) {
    let change_due = model
        .receipt
        .take()
        .map(|receipt| cash_due_to_customer(&receipt));
    if let Some(change_due) = change_due.filter(|change_due| !change_due.is_zero()) {
        let change = format_total(change_due, model.language());
        show_info(model, "told-last-change", &[("change", &change)], "");
    }
}
