//! Handles Enter on each screen, and touches on rows, choices and menu entries.

use api::Query;
use model::{
    CartCommand, Command, CustomerCommand, ItemCommand, Pin, ReturnCommand, SessionCommand,
};
use money::{Money, Unit};

use super::actions::{await_reply, is_plausible_quantity, select_line, set_quantity};
use super::{
    close_panels, handle_action, lane_updates, lists, notify, open_form, pay, play_sound, queue,
    send, show_info, skip_item,
};
use crate::commands::{Action, Menu, ScreenState};
use crate::entry::{ItemEntry, is_barcode, parse_item_entry};
use crate::form::{FieldKind, Form, FormKind, FormResult};
use crate::message::{Effect, Sound};
use crate::numbers::{cash_due_to_customer, format_total};
use crate::panel::{ItemPurpose, ListKind, ListPanel, Panel, RowAction};
use crate::state::{ItemPrompt, Job, MissingInput, Model, NoticeKind, QueuedJob};

/// A typed weight above this many kilograms must be confirmed. The second limit applies to all other units.
const PLAUSIBLE_KILOGRAMS_MAX: f64 = 25.0;
const PLAUSIBLE_MEASURE_MAX: f64 = 50.0;
/// A typed price above this amount, in US dollars or the local equivalent, must be confirmed.
const PLAUSIBLE_PRICE_MAX: i64 = 500;

pub(super) fn submit(model: &mut Model) {
    if let Some(down) = &mut model.lane_down {
        down.retry_at_ms = 0;
    }
    if Pin(model.entry.text().trim().to_owned()).is_badge() {
        return handle_badge(model);
    }
    match model.screen_state() {
        ScreenState::Starting | ScreenState::SignIn | ScreenState::Locked | ScreenState::Sheet => {}
        ScreenState::Prompt => submit_to_prompt(model),
        ScreenState::Panel | ScreenState::FirstRun => submit_to_panel(model),
        ScreenState::ChangeDue if model.entry.is_empty() => start_next_sale(model),
        ScreenState::Paying => match model.typed_amount() {
            Some(amount) => {
                model.entry.clear();
                pay::request(model, None, Some(amount));
            }
            None => submit_item(model),
        },
        ScreenState::Sale if model.entry.is_empty() => {
            if let Some(line) = model.selected {
                select_line(model, line);
            }
        }
        ScreenState::Sale | ScreenState::ChangeDue => submit_item(model),
    }
}

/// Discards a badge that was scanned where none is asked for, so that its code is never stored.
fn handle_badge(model: &mut Model) {
    model.entry.clear();
    show_info(model, "notice-no-badge", &[], "");
}

/// Handles an item code that was scanned or typed.
pub(super) fn submit_item(model: &mut Model) {
    match parse_item_entry(&model.entry.take()) {
        ItemEntry::Empty => {}
        ItemEntry::QuantityOnly { quantity } => {
            model.entry.push(&format!("{quantity}*"));
            show_info(
                model,
                "notice-quantity",
                &[("count", &quantity)],
                "notice-quantity-hint",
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
        show_info(
            model,
            "confirm-quantity",
            &[("count", &count)],
            "confirm-again",
        );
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
        _ => i18n::parse_decimal(&typed),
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
        MissingInput::Price | MissingInput::Weight(_) => match parse_answer(model, &text) {
            Some(number) if !is_barcode(&text) => answer_with_number(model, number),
            _ => submit_item(model),
        },
        _ if text.is_empty() => {}
        _ => retry_with_input(model, Some(text)),
    }
}

/// Answers the open prompt with a weight or a price. An implausible one must be confirmed, because it is often
/// the code of the next item.
fn answer_with_number(model: &mut Model, number: String) {
    let (Some(prompt), Some(view)) = (&model.prompt, &model.view) else {
        return;
    };
    let question = match prompt.missing {
        MissingInput::Weight(unit) => {
            let max = if unit == Unit::Kilogram {
                PLAUSIBLE_KILOGRAMS_MAX
            } else {
                PLAUSIBLE_MEASURE_MAX
            };
            let is_large = number.parse::<f64>().is_ok_and(|measure| measure > max);
            is_large.then(|| {
                format!(
                    "{} {}",
                    model.locale().format_decimal(&number),
                    unit.symbol()
                )
            })
        }
        _ => Money::parse(&number, view.currency)
            .ok()
            .filter(|price| price.minor() > view.currency.approx_minor_for_usd(PLAUSIBLE_PRICE_MAX))
            .map(|price| format_total(price, model.locale())),
    };
    let Some(value) = question else {
        return retry_with_input(model, Some(number));
    };
    let item = prompt.description.clone();
    model.entry.clear();
    play_sound(model, Sound::Prompt);
    let args = [("value", value.as_str()), ("item", item.as_str())];
    let message = crate::texts::localize_with_args(model.locale(), "confirm-measure", &args);
    let hint = model.localize("confirm-measure-hint");
    notify(model, NoticeKind::Refused, &message, hint);
    model.confirm = Some((Action::Submit, Job::Answer(number)));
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
    if !wants_number {
        return;
    }
    let Some(QueuedJob {
        job:
            Job::Send(Command::Item(ItemCommand::Scan {
                code,
                quantity: None,
            })),
        ..
    }) = model.outbox.front()
    else {
        return;
    };
    if code.contains(['.', ','])
        && let Some(number) = parse_answer(model, code)
    {
        model.outbox.pop_front();
        let typing = model.entry.take();
        answer_with_number(model, number);
        model.entry.push(&typing);
    }
}

/// Parses the price or the weight that the open prompt asks for.
fn parse_answer(model: &Model, text: &str) -> Option<String> {
    match model.prompt.as_ref()?.missing {
        MissingInput::Price => model.locale().parse_amount(text),
        _ => i18n::parse_decimal(text),
    }
}

fn submit_age(model: &mut Model, text: &str) {
    match text.parse::<usize>() {
        Ok(choice @ 1..=2) => pick_option(model, choice - 1),
        _ if text.is_empty() => {}
        _ => match model.locale().parse_date(text) {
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
pub(super) fn retry_with_input(model: &mut Model, text: Option<String>) {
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
        Command::Return(ReturnCommand::ReturnLines { serials, .. }) => serials.extend(text),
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
        Some(Panel::Menu(Menu::Returns))
            if receipt.as_ref().is_some_and(|code| code.secret.is_none()) =>
        {
            handle_action(model, Action::Returns)
        }
        Some(Panel::Form(form)) => submit_to_form(model, &form, &text),
        Some(Panel::Payment(panel)) => super::payment_panels::submit(model, panel),
        Some(Panel::List(list)) => submit_to_list(model, &list, &text),
        Some(Panel::Menu(_)) if !text.is_empty() => match text.parse::<usize>() {
            Ok(number @ 1..=99) => pick_option(model, number - 1),
            // The text is not a menu number, so it is either the next item or a receipt to return items from.
            _ => close_panels_and_scan(model),
        },
        Some(Panel::Receipt(of)) => match text.parse::<usize>() {
            Ok(number @ 1..=99) => pick_option(model, number - 1),
            _ if text.is_empty() => return_with_reason(model, of.reason),
            _ => match of.selectable_line_index(&text) {
                Some(place) => pick_option(model, place),
                None if model::is_receipt_or_ticket(&text) => close_panels_and_scan(model),
                // An item scanned for a return must not be sold by mistake.
                None => {
                    model.entry.clear();
                    play_sound(model, Sound::Prompt);
                    show_info(model, "notice-not-on-receipt", &[], "");
                }
            },
        },
        Some(Panel::Calibration { width }) if text.is_empty() => {
            model.appearance.card_width = Some(width);
            model.panels.pop();
        }
        Some(Panel::Calibration { .. }) if model.setup_locale.is_some() => model.entry.clear(),
        Some(Panel::Calibration { .. }) => close_panels_and_scan(model),
        Some(Panel::Menu(_) | Panel::Pin(_)) | None => {}
    }
}

/// Handles a code that was entered while a panel was open: closes all panels and processes the scan.
fn close_panels_and_scan(model: &mut Model) {
    model.panels.clear();
    submit_item(model);
}

/// Sells an item, checks its price or returns its bottle, depending on the search that is open.
fn use_item(model: &mut Model, code: String, quantity: Option<String>) {
    let purpose = model.panels.last().and_then(Panel::item_purpose);
    model.entry.clear();
    match purpose.unwrap_or(ItemPurpose::Sell) {
        ItemPurpose::Sell => {
            close_panels(model);
            scan(model, code, quantity);
        }
        // The search stays open until the price arrives, so that the next scan is not sold by mistake.
        ItemPurpose::PriceCheck => await_reply(model, Query::Price { code }),
        ItemPurpose::BottleReturn => {
            close_panels(model);
            send(
                model,
                Command::Return(ReturnCommand::BottleReturn { code, quantity }),
            );
        }
    }
}

/// Handles Enter in an item search that the cashier opened.
pub(super) fn submit_to_item_search(model: &mut Model) {
    let typed = parse_item_entry(model.entry.text());
    let (Some(Panel::List(list)), ItemEntry::Code { code, quantity }) =
        (model.panels.last_mut(), typed)
    else {
        return;
    };
    let ListKind::Items {
        purpose,
        quantity: earlier,
        ..
    } = list.kind.clone()
    else {
        return;
    };
    // A number that is entered before its results arrive was typed from memory, so it is a code.
    let is_code = is_barcode(&code)
        || model::is_receipt_or_ticket(&code)
        || (code.bytes().all(|b| b.is_ascii_digit()) && list.ticket.is_some());
    let selected = list.selected;
    if !is_code && list.ticket.is_some() {
        list.picks_first = true;
    } else if !is_code && !list.rows.is_empty() {
        pick_option(model, selected);
    } else if is_code || purpose != ItemPurpose::Sell || code.contains(|c: char| c.is_ascii_digit())
    {
        use_item(model, code, quantity.or(earlier));
    }
}

fn submit_to_list(model: &mut Model, list: &ListPanel, text: &str) {
    if matches!(
        list.kind,
        ListKind::Items {
            auto_opened: false,
            ..
        }
    ) {
        return submit_to_item_search(model);
    }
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
    let Some(field) = form.current_field(model.locale()) else {
        return;
    };
    let is_code = is_barcode(text);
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
        FieldKind::Number => i18n::parse_decimal(text),
        FieldKind::Amount => model.locale().parse_amount(text),
        FieldKind::AmountOrPercent => match text.strip_suffix('%') {
            Some(percent) => i18n::parse_decimal(percent).map(|percent| format!("{percent}%")),
            None => model.locale().parse_amount(text),
        },
        FieldKind::Text => Some(text.to_owned()),
    };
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
    let locale = model.locale();
    let Some(Panel::Form(form)) = model.panels.last() else {
        return;
    };
    if form.current_field(locale).is_some() {
        return;
    }
    let form = form.clone();
    close_panels(model);
    if let (FormKind::ApprovalReason { command }, [reason]) = (&form.kind, &form.values[..]) {
        return super::approvals::request(model, command.as_ref().clone(), reason.clone());
    }
    if let FormKind::Quantity { line } = form.kind
        && let Some(quantity) = form.values.first()
    {
        return set_quantity(model, line, quantity.clone(), Action::Submit);
    }
    match form.kind.build_result(&form.values, locale) {
        Some(FormResult::Commands(commands)) => {
            for command in commands {
                send(model, command);
            }
        }
        Some(FormResult::Query(query) | FormResult::Show(query)) => {
            await_reply(model, query);
        }
        Some(FormResult::Close) => model.effects.push(Effect::Close),
        None => {}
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
            let of = *menu;
            let row = menu.entries().nth(place);
            if let Some(row) = row {
                if of == Menu::Line {
                    close_panels(model);
                }
                handle_action(model, row.action);
            }
        }
        Some(Panel::Payment(panel)) => {
            let panel = panel.clone();
            super::payment_panels::pick(model, panel, place);
        }
        Some(Panel::Receipt(of)) => of.cycle_quantity(place),
        Some(Panel::Form(form)) => {
            let form = form.clone();
            if let Some(FieldKind::Choice(choices)) =
                form.current_field(model.locale()).map(|field| field.kind)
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
        RowAction::Sell(code) => use_item(model, code, quantity),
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
        RowAction::Do(action) => handle_action(model, action),
    }
}

/// Returns the selected receipt lines for the reason with this index.
pub(super) fn return_with_reason(model: &mut Model, reason: usize) {
    return_items(model);
    if matches!(model.panels.last(), Some(Panel::Form(_))) {
        pick_option(model, reason);
    }
}

/// Highlights the next or the previous reason for a return.
pub(super) fn move_return_reason(model: &mut Model, by: isize) {
    if let Some(Panel::Receipt(of)) = model.panels.last_mut() {
        of.reason = of
            .reason
            .saturating_add_signed(by)
            .min(crate::form::RETURN_REASONS.len() - 1);
    }
}

/// Opens the form that asks why the selected receipt lines are being returned.
pub(super) fn return_items(model: &mut Model) {
    let Some(Panel::Receipt(of)) = model.panels.last() else {
        return lists::refresh_search(model);
    };
    let receipt = of.found.name.clone();
    let lines = of.selected_lines();
    if lines.is_empty() {
        show_info(model, "notice-select-return-items", &[], "")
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
        let change = format_total(change_due, model.locale());
        show_info(model, "notice-last-change", &[("change", &change)], "");
    }
}
