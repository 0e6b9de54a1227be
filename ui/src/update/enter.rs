//! Handles Enter on each screen, and touches on rows, choices and menu entries.

use api::Query;
use model::{Command, CustomerCommand, ItemCommand, Refusal, ReturnCommand, SessionCommand};

use super::actions::select_line;
use super::{browse, handle_action, lists, payment_panels, returns, skip_item, values};
use crate::commands::{Action, Menu, ScreenState};
use crate::entry::{EntryText, ItemEntry, is_all_digits, parse_item_entry};
use crate::input::{Input, is_label};
use crate::message::Sound;
use crate::numbers::cash_due_to_customer;
use crate::panel::{ItemPurpose, ListKind, Panel, RowAction};
use crate::pending::{Check, may_be_code};
use crate::state::{ItemPrompt, Job, MissingInput, Model, scan_command};
use crate::target::{InputTarget, ValueKind};

pub(super) fn type_text(model: &mut Model, text: &str) {
    let key = model.scanner.key.take();
    if model.by_touch {
        model.entry.push(text);
    } else {
        model.entry.push_keystroke(text, key, model.clock_ms);
    }
}

/// Submits a barcode that was scanned while other text was waiting in the input line. A value stays there. Returns
/// whether there was such a scan.
pub(super) fn submit_scan_after_typing(model: &mut Model) -> bool {
    let target = model.input_target();
    if target == InputTarget::Employee || model.may_be_secret(&model.entry) {
        return false;
    }
    let Some(typed) = model.entry.take_typed_before_scan() else {
        return false;
    };

    handle_action(model, Action::Submit);
    match target {
        InputTarget::Value(ValueKind::Price | ValueKind::Measure(_)) => model.entry.push(&typed),
        // The text may have been another item's code.
        InputTarget::Item if is_all_digits(&typed) && may_be_code(&typed) => {
            model.send(scan_command(typed))
        }
        _ => {}
    }
    true
}

/// Classifies the input line at its end, before any screen sees it. Returns whether the screen gets the line,
/// which then holds the normalized text.
pub(super) fn end_line(model: &mut Model) -> bool {
    if model.entry.is_empty() {
        return model.by_touch || !model.is_in_scan_tail();
    }
    // A second Enter has nothing to add.
    if model.entry.is_entered() {
        return false;
    }

    let entry = std::mem::take(&mut model.entry);
    match model.end_line(&entry) {
        Input::Scan(code) => model.entry = EntryText::of_scan(&code),
        Input::Amount(text) | Input::Typed(text) => model.entry.push(&text),
        Input::Badge(code) if model.is_asking_for_pin() => model.entry.push(&code),
        secret => {
            lists::refresh_search(model);
            handle_secret(model, secret);
            return false;
        }
    }
    true
}

/// Uses the date of birth on a license, and drops everything else that must not leave the window.
pub(super) fn handle_secret(model: &mut Model, secret: Input) {
    let is_selling = !model.is_asking_for_pin() && model.screen_state() != ScreenState::Sheet;
    match secret {
        Input::License { born: Some(born) } if is_selling => {
            model.send(ItemCommand::ConfirmBirthDate { born });
            model.inform("notice-license");
            apply_typed_ahead_answer(model);
        }
        Input::License { .. } if is_selling => {}
        Input::License { .. } => model.warn("notice-no-license"),
        Input::BankCard => model.refuse(&Refusal::CardData),
        _ => model.warn("notice-no-badge"),
    }
}

/// Handles Enter, which ends every scan too. It identifies an item, an option or a printed number, and never commits
/// an amount.
pub(super) fn submit(model: &mut Model) {
    if let Some(down) = &mut model.lane_down {
        down.retry_at_ms = 0;
    }

    let text = model.entry.text().trim().to_owned();
    let option = text
        .parse::<usize>()
        .ok()
        .filter(|number| (1..=99).contains(number));

    match model.input_target() {
        InputTarget::Nothing | InputTarget::Employee | InputTarget::Sheet => {}
        InputTarget::Item => submit_to_sale(model),
        InputTarget::Search => submit_to_search(model, &text),
        InputTarget::Value(kind) => values::identify(model, kind),
        InputTarget::Answer => submit_to_question(model, option),
        InputTarget::ItemDetail if text.is_empty() => {}
        InputTarget::ItemDetail => values::answer_with_detail(model, text),
        InputTarget::PanelOption | InputTarget::ReturnedItem if let Some(number) = option => {
            pick_option(model, number - 1)
        }
        InputTarget::PanelOption if text.is_empty() => pick_selected(model),
        InputTarget::PanelOption => submit_to_panel(model, &text),
        InputTarget::ReturnedItem if text.is_empty() => {
            returns::finish_with_highlighted_reason(model)
        }
        InputTarget::ReturnedItem => {
            model.entry.clear();
            returns::scan(model, text);
        }
    }
}

fn submit_to_sale(model: &mut Model) {
    match (model.classify(&model.entry), model.selected) {
        _ if model.entry.is_empty() && model.receipt.is_some() => start_next_sale(model),
        (_, Some(line)) if model.entry.is_empty() => select_line(model, line),
        (Input::Amount(_), _) => handle_action(model, Action::CustomAmount),
        (Input::Typed(_), _) if model.list().is_some() => lists::submit_name(model),
        _ => close_panels_and_scan(model),
    }
}

fn submit_to_question(model: &mut Model, option: Option<usize>) {
    let is_age = model
        .prompt
        .iter()
        .any(|prompt| matches!(prompt.missing, MissingInput::Age { .. }));
    if is_age && let Some(born) = typed_birth_date(model) {
        model.entry.clear();
        return confirm_age(model, ItemCommand::ConfirmBirthDate { born });
    }

    match option {
        Some(number @ 1..=2) => pick_option(model, number - 1),
        _ => submit_item(model),
    }
}

fn submit_to_panel(model: &mut Model, text: &str) {
    let is_receipt_number =
        model::ReceiptCode::parse(text).is_some_and(|code| code.secret.is_none());
    if is_receipt_number && model.panels.last() == Some(&Panel::Menu(Menu::Returns)) {
        handle_action(model, Action::Returns);
    } else {
        close_panels_and_scan(model);
    }
}

/// Handles Enter on its own in a panel.
fn pick_selected(model: &mut Model) {
    let selected = match model.panels.last() {
        Some(Panel::List(list)) if list.ticket.is_none() => Some(list.selected),
        Some(Panel::Variants(panel)) => panel.selected,
        _ => None,
    };
    if let Some(place) = selected {
        pick_option(model, place);
    }
}

/// Handles an item code that was scanned or typed.
pub(super) fn submit_item(model: &mut Model) {
    let ItemEntry { quantity, code } = parse_item_entry(&model.entry.take());
    if !code.is_empty() {
        scan(model, code, quantity);
    } else if let Some(quantity) = quantity {
        model.entry.push(&format!("{quantity}*"));
        model.show_info(
            &t!(model, "notice-quantity", count = quantity),
            "notice-quantity-hint",
        );
    }
}

pub(super) fn scan(model: &mut Model, code: String, quantity: Option<String>) {
    let command = ItemCommand::Scan {
        code,
        quantity: quantity.clone().map(as_count),
        cart: None,
    };
    add_item(model, command, quantity);
}

/// Marks a whole number before an item as a count, so that three bananas are not sold as three pounds.
fn as_count(quantity: String) -> String {
    if is_all_digits(&quantity) {
        quantity + "x"
    } else {
        quantity
    }
}

/// Returns the command for a code that is known to be an item's, even if a customer has the same number.
pub(super) fn sell(code: String, quantity: Option<String>) -> ItemCommand {
    ItemCommand::Sell {
        code,
        quantity: quantity.map(as_count),
        price: None,
        serial: None,
        chosen: Vec::new(),
        lot: None,
        cart: None,
    }
}

pub(super) fn set_customer(customer: impl Into<catalog::CustomerId>) -> Command {
    let customer = customer.into();
    Command::Customer(CustomerCommand::SetCustomer { customer })
}

fn add_item(model: &mut Model, command: ItemCommand, quantity: Option<String>) {
    let quantity = quantity.unwrap_or_default();
    let label = t!(
        model,
        "commit-quantity",
        count = model.locale().format_decimal(&quantity)
    );
    let check = Check::new(label, model.quantity_doubt(&quantity), "");

    values::checked(model, check, |model| model.send(command));
    dismiss_receipt(model);
}

/// Sells the item on a tile. A number typed beforehand is the quantity.
pub(super) fn sell_tile(model: &mut Model, code: String) {
    let typed = model.entry.take();
    let quantity = match parse_item_entry(&typed) {
        ItemEntry {
            quantity: Some(quantity),
            code,
        } if code.is_empty() => Some(quantity),
        // This is an item's code or a PIN, which a question would repeat.
        _ if catalog::Employee::is_valid_pin(typed.trim()) => {
            return model.warn("notice-not-a-quantity");
        }
        _ => i18n::parse_decimal(&typed),
    };

    let tile = model.tile(&code).cloned();
    match tile.and_then(|tile| Some((tile.description, tile.product?))) {
        Some((name, product)) => browse::open_variants(model, name, code, product, quantity),
        None => add_item(model, sell(code, quantity.clone()), quantity),
    }
}

/// Answers the open prompt with input that arrived before it: a license, or a committed weight or price.
pub(super) fn apply_typed_ahead_answer(model: &mut Model) {
    match model.prompt.as_ref().map(|prompt| &prompt.missing) {
        Some(MissingInput::Age { .. }) => {
            let license = model.jobs().position(|job| {
                matches!(
                    job,
                    Job::Send(Command::Item(ItemCommand::ConfirmBirthDate { .. }))
                )
            });
            let license = license.and_then(|place| model.outbox.remove(place));
            if let Some(Job::Send(confirmation)) = license.map(|queued| queued.job) {
                confirm_age(model, confirmation);
            }
        }
        Some(MissingInput::Weight { .. } | MissingInput::Price) => {
            let Some(Job::Press {
                action: Action::Commit,
                typed,
            }) = model.jobs().next().cloned()
            else {
                return;
            };

            // The key was pressed before its label was on screen.
            model.outbox.pop_front();
            let typing = std::mem::take(&mut model.entry);
            let doubt = model.localize("doubt-typed-ahead").to_owned();
            values::commit_answer(model, &typed, Some(doubt));
            model.entry = typing;
        }
        _ => {}
    }
}

/// Asks again if the lane refused the answer to a prompt as a code for something else. An item waits its turn.
/// Returns whether that was the case.
pub(super) fn reopen_prompt(model: &mut Model, input_seq: u64, refusal: &Refusal) -> bool {
    let answered = model.answered.take();
    let Some((prompt, mut answer)) = answered.filter(|(it, _)| it.input_seq == input_seq) else {
        return false;
    };

    let is_kit = matches!(prompt.missing, MissingInput::KitComponent { .. });
    let is_next_item = match refusal {
        Refusal::CodeInUse { .. } | Refusal::InvalidKitChoice { .. } => true,
        Refusal::UnknownCode { .. } | Refusal::BadCode { .. } if is_kit => true,
        Refusal::BadNumber => false,
        _ => return false,
    };
    if is_next_item {
        model.queue_at_front(scan_command(answer.take()), input_seq);
        model.play_sound(Sound::Prompt);
    } else {
        model.refuse(refusal);
    }
    model.prompt = Some(prompt);
    true
}

/// Returns the date in the input line. Many barcodes of eight digits are also dates, but not in a living person's
/// century.
fn typed_birth_date(model: &Model) -> Option<String> {
    let born = model.locale().parse_date(model.entry.text())?;
    (born.starts_with("19") || born.starts_with("20")).then_some(born)
}

/// Sends the age confirmation and then tries to sell the item again.
fn confirm_age(model: &mut Model, confirmation: impl Into<Command>) {
    if let Some(prompt) = model.prompt.take() {
        model.queue_at_front(prompt.command, prompt.input_seq);
        model.queue_at_front(confirmation, prompt.input_seq);
    }
}

/// Tries to sell the item again, with the missing input filled in.
pub(super) fn retry_with_input(model: &mut Model, text: Option<String>) {
    model.entry.clear();
    model.notice = None;
    let mut answer = EntryText::default();
    answer.push(text.as_deref().unwrap_or_default());
    model.answered = model.prompt.take().map(|prompt| (prompt, answer));
    if let Some((mut prompt, _)) = model.answered.clone() {
        fill_missing_input(&mut prompt.command, &prompt.missing, text);
        model.queue_at_front(prompt.command, prompt.input_seq);
    }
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
            MissingInput::Weight { .. } => *quantity = text,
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
            MissingInput::Weight { .. } => *quantity = text,
            MissingInput::Serial | MissingInput::GiftCard { .. } => *serial = text,
            MissingInput::Lot => *lot = text,
            MissingInput::KitComponent { .. } => chosen.extend(text),
            MissingInput::Age { .. }
            | MissingInput::ItemOrCustomer
            | MissingInput::Confirmation(_) => {}
        },
        _ => {}
    }
}

/// Handles a code that was entered while a panel was open: closes all panels and processes the scan.
pub(super) fn close_panels_and_scan(model: &mut Model) {
    browse::abandon_variant(model);
    model.panels.clear();
    submit_item(model);
}

/// Sells an item, checks its price or returns its bottle, depending on the search that is open.
pub(super) fn use_item(model: &mut Model, code: String, quantity: Option<String>) {
    model.entry.clear();
    match lists::item_purpose(model) {
        ItemPurpose::Sell => {
            model.close_panels();
            add_item(model, sell(code, quantity.clone()), quantity);
        }
        // The search stays open until the price arrives, so that the next scan is not sold by mistake.
        ItemPurpose::PriceCheck => model.await_reply(Query::Price { code }),
        ItemPurpose::BottleReturn => {
            model.close_and_send(ReturnCommand::BottleReturn { code, quantity })
        }
    }
}

/// Handles Enter in an item search that the cashier opened.
pub(super) fn submit_to_item_search(model: &mut Model) {
    let ItemEntry { quantity, code } = parse_item_entry(model.entry.text());
    if code.is_empty() {
        return;
    }

    let is_scanned = model.has_scan_in_entry();
    let Some(Panel::List(list)) = model.panels.last_mut() else {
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
    let is_code = is_scanned
        || model::is_receipt_or_ticket(&code)
        || (is_all_digits(&code) && list.ticket.is_some());

    let selected = list.selected;
    if !is_code && list.ticket.is_some() {
        list.picks_first = true;
    } else if !is_code && !list.rows.is_empty() {
        pick_option(model, selected);
    } else if purpose != ItemPurpose::Sell {
        use_item(model, code, quantity.or(earlier));
    } else if is_code || code.contains(|c: char| c.is_ascii_digit()) {
        model.close_panels();
        scan(model, code, quantity.or(earlier));
    }
}

fn submit_to_search(model: &mut Model, text: &str) {
    let Some(list) = model
        .list()
        .filter(|list| list.kind == ListKind::Customers)
        .cloned()
    else {
        return submit_to_item_search(model);
    };

    let chosen = list.rows.get(list.selected).map(|row| &row.action);
    let may_be_phone = (9..=11).contains(&text.len());
    let is_code = is_label(text) || (model.has_scan_in_entry() && !may_be_phone);
    let is_current = list.ticket.is_none() && list.search_text == text;
    let has_match = is_current && matches!(chosen, Some(RowAction::Send(_)));

    match list.kind {
        // The lane tells a customer's card from the next item.
        ListKind::Customers if is_code && !has_match => close_panels_and_scan(model),
        // The results have not arrived yet, but a customer number can be used without them.
        ListKind::Customers if list.ticket.is_some() && is_all_digits(text) => {
            model.close_and_send(set_customer(text));
        }
        ListKind::Customers if list.ticket.is_some() => {
            lists::open_customer_search(model, text, true)
        }
        _ if chosen.is_some() && list.ticket.is_none() => pick_option(model, list.selected),
        _ => {}
    }
}

/// Handles an option that was chosen by touch or by its number.
pub(super) fn pick_option(model: &mut Model, place: usize) {
    let typed = parse_item_entry(&model.entry.take());

    if let Some(prompt) = &model.prompt
        && let MissingInput::Age { years, .. } = prompt.missing
    {
        return match place {
            0 => confirm_age(model, ItemCommand::ConfirmAge { years }),
            _ => skip_item(model),
        };
    }

    if let Some(ItemPrompt {
        missing: MissingInput::Confirmation(check),
        ..
    }) = &model.prompt
    {
        // The first option sells the item. Accepting the value has a key of its own.
        if place == 0 && check.item.is_some() {
            values::reject(model, true);
        }
        return;
    }

    if let Some(prompt) = model
        .prompt
        .take_if(|it| it.missing == MissingInput::ItemOrCustomer)
    {
        let command = match prompt.command {
            Command::Item(ItemCommand::Sell { code, .. }) if place > 0 => {
                set_customer(code.as_str())
            }
            sell => sell,
        };
        return model.queue_at_front(command, prompt.input_seq);
    }

    match model.panels.last() {
        Some(&Panel::Menu(menu)) => {
            if let Some(row) = menu.entries().nth(place) {
                if menu == Menu::Line {
                    model.close_panels();
                }
                handle_action(model, row.action);
            }
        }
        Some(Panel::Payment(panel)) => {
            let panel = panel.clone();
            payment_panels::pick(model, panel, place);
        }
        Some(Panel::Receipt(_)) => returns::pick(model, place),
        Some(Panel::Variants(panel)) => browse::pick_variant(model, &panel.clone(), place),
        Some(Panel::List(list)) => {
            let quantity = match &list.kind {
                _ if !typed.code.is_empty() && typed.quantity.is_some() => typed.quantity,
                ListKind::Items { quantity, .. } => quantity.clone(),
                _ => None,
            };

            let Some(row) = list.rows.get(place).cloned() else {
                return;
            };
            match row.action {
                RowAction::Nothing => {}
                RowAction::Sell(code) => use_item(model, code, quantity),
                RowAction::Variants(code, product) => {
                    browse::open_variants(model, row.title, code, product, quantity)
                }
                RowAction::Send(command) => model.close_and_send(*command),
                RowAction::Receipt(receipt) => model.await_reply(Query::Receipt { receipt }),
                RowAction::Do(action) => handle_action(model, action),
            }
        }
        _ => {}
    }
}

/// Dismisses the receipt.
pub(super) fn start_next_sale(model: &mut Model) {
    model.entry.clear();
    model.notice = None;
    dismiss_receipt(model);
}

/// Dismisses the receipt because the next sale has begun. The change due remains visible as a reminder.
pub(super) fn dismiss_receipt(model: &mut Model) {
    let change_due = model
        .receipt
        .take()
        .map(|receipt| cash_due_to_customer(&receipt));
    if let Some(change) = change_due
        && !change.is_zero()
    {
        model.remind(t!(model, "notice-last-change", change = change));
    }
}
