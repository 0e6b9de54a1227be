//! Handles Enter on each screen, and touches on rows, choices and menu entries.

use api::Query;
use model::{Command, CustomerCommand, ItemCommand, Refusal, ReturnCommand, SessionCommand};
use money::{Money, Unit};

use super::actions::{confirm_quantity, is_plausible_quantity, select_line};
use super::{handle_action, lists, pay, payment_panels, returns, skip_item};
use crate::amounts;
use crate::commands::{Action, Menu, ScreenState};
use crate::entry::{EntryText, ItemEntry, is_all_digits, parse_item_entry};
use crate::input::{Input, is_label};
use crate::message::Sound;
use crate::numbers::cash_due_to_customer;
use crate::panel::{ItemPurpose, ListKind, ListPanel, Panel, RowAction};
use crate::payment::PaymentPanel;
use crate::state::{ItemPrompt, Job, MissingInput, Model, NoticeKind, scan_command};

/// A typed weight above this many kilograms must be confirmed. The second limit applies to all other units.
const PLAUSIBLE_KILOGRAMS_MAX: f64 = 25.0;
const PLAUSIBLE_MEASURE_MAX: f64 = 50.0;

/// What a prompt or panel does with a barcode.
enum ScanPolicy {
    /// The barcode may be its answer.
    Takes,
    /// The barcode is the next item, which waits until the question is answered.
    Waits,
    /// The panels close, and the barcode is sold.
    Sells,
}

/// Declares what every prompt and panel does with a barcode. Those that do not take one never see it.
fn scan_policy(model: &Model) -> ScanPolicy {
    if let Some(prompt) = &model.prompt {
        return match prompt.missing {
            MissingInput::Age { .. } if typed_birth_date(model).is_some() => ScanPolicy::Takes,
            MissingInput::Age { .. }
            | MissingInput::Price
            | MissingInput::Weight(_)
            | MissingInput::ItemOrCustomer => ScanPolicy::Waits,
            MissingInput::Serial
            | MissingInput::GiftCard
            | MissingInput::Lot
            | MissingInput::KitComponent { .. } => ScanPolicy::Takes,
        };
    }

    match model.panels.last() {
        // The card may have been charged already, so the sale must not change.
        Some(Panel::Payment(PaymentPanel::Standalone { .. })) => ScanPolicy::Waits,
        Some(Panel::List(list)) if list.kind.is_search() => ScanPolicy::Takes,
        Some(Panel::Receipt(_) | Panel::Pin(_)) => ScanPolicy::Takes,
        Some(Panel::Menu(_) | Panel::List(_) | Panel::Payment(_)) | None => ScanPolicy::Sells,
    }
}

pub(super) fn type_text(model: &mut Model, text: &str) {
    let key = model.scanner.key.take();
    if model.by_touch {
        model.entry.push(text);
    } else {
        model.entry.push_keystroke(text, key, model.clock_ms);
    }
}

/// Classifies the input line at its end, before any screen sees it. Returns whether the screen gets the line,
/// which then holds the normalized text.
pub(super) fn end_line(model: &mut Model) -> bool {
    if model.entry.is_empty() {
        return model.by_touch || !model.is_in_scan_tail();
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

pub(super) fn submit(model: &mut Model) {
    if let Some(down) = &mut model.lane_down {
        down.retry_at_ms = 0;
    }

    let input = model.classify(&model.entry);
    match model.screen_state() {
        ScreenState::Starting | ScreenState::SignIn | ScreenState::Locked | ScreenState::Sheet => {}
        screen if input.is_scanned() => match scan_policy(model) {
            ScanPolicy::Takes if screen == ScreenState::Prompt => submit_to_prompt(model),
            ScanPolicy::Takes => submit_to_panel(model),
            ScanPolicy::Waits => submit_item(model),
            ScanPolicy::Sells => close_panels_and_scan(model),
        },
        ScreenState::Prompt => submit_to_prompt(model),
        ScreenState::Panel => submit_to_panel(model),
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
        ScreenState::Sale | ScreenState::ChangeDue if matches!(input, Input::Amount(_)) => {
            handle_action(model, Action::CustomAmount)
        }
        ScreenState::Sale | ScreenState::ChangeDue => submit_item(model),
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

fn scan(model: &mut Model, code: String, quantity: Option<String>) {
    let count = quantity.clone();
    add_item(
        model,
        ItemCommand::Scan {
            code,
            quantity,
            cart: None,
        },
        count,
    );
}

/// Returns the command for a code that is known to be an item's, even if a customer has the same number.
pub(super) fn sell(code: String, quantity: Option<String>) -> ItemCommand {
    ItemCommand::Sell {
        code,
        quantity,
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
    let job = Job::Send(Command::Item(command));
    if let Some(count) = quantity.filter(|quantity| !is_plausible_quantity(quantity)) {
        return confirm_quantity(model, &count, Action::Submit, job);
    }
    model.queue(job);
    dismiss_receipt(model);
}

/// Sells the item on a tile. A number typed beforehand is the quantity.
pub(super) fn sell_tile(model: &mut Model, code: String) {
    // A second touch on the same tile confirms a large quantity.
    if let Some((_, job)) = model.confirm.take()
        && job.scanned_code() == Some(&code)
    {
        return model.queue(job);
    }

    let typed = model.entry.take();
    let quantity = match parse_item_entry(&typed) {
        ItemEntry {
            quantity: Some(quantity),
            code,
        } if code.is_empty() => Some(quantity),
        _ => i18n::parse_decimal(&typed),
    };
    let tile = model.tile(&code).cloned();
    match tile.and_then(|tile| Some((tile.description, tile.variants?))) {
        Some((name, choice)) => lists::open_variants(model, name, choice, quantity),
        None => add_item(model, sell(code, quantity.clone()), quantity),
    }
}

/// Handles the answer to an item prompt.
fn submit_to_prompt(model: &mut Model) {
    let text = model.entry.text().trim().to_owned();
    let Some(ItemPrompt { missing, .. }) = &model.prompt else {
        return;
    };
    match missing {
        MissingInput::Age { .. } if let Some(born) = typed_birth_date(model) => {
            model.entry.clear();
            confirm_age(model, ItemCommand::ConfirmBirthDate { born })
        }
        MissingInput::Age { .. } | MissingInput::ItemOrCustomer => match text.parse::<usize>() {
            Ok(choice @ 1..=2) => pick_option(model, choice - 1),
            _ => submit_item(model),
        },
        // Read the scale again.
        MissingInput::Weight(_) if text.is_empty() => retry_with_input(model, None),
        MissingInput::Price | MissingInput::Weight(_) => match parse_answer(model, &text) {
            Some(number) => answer_with_number(model, number),
            None => submit_item(model),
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
        // No weight looks like this, and the question would repeat a PIN.
        MissingInput::Weight(_) if catalog::Employee::is_valid_pin(&number) => {
            model.entry.clear();
            return model.warn("not-an-answer");
        }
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
            .filter(|price| !amounts::is_plausible(*price, None))
            .map(|price| model.format_total(price)),
    };
    let Some(value) = question else {
        return retry_with_input(model, Some(number));
    };
    let message = t!(
        model,
        "confirm-measure",
        value = value,
        item = prompt.description
    );
    model.entry.clear();
    model.play_sound(Sound::Prompt);
    let hint = model.localize("confirm-measure-hint");
    model.notify(NoticeKind::Refused, &message, hint);
    model.confirm = Some((Action::Submit, Job::Answer(number)));
}

/// Answers the open prompt with input that arrived before it: a license, or a weight or price whose decimal
/// separator distinguishes it from an item code.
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
        Some(MissingInput::Weight(_) | MissingInput::Price) => {
            let typed = match model.outbox.front().map(|queued| &queued.job) {
                Some(Job::Send(Command::Item(ItemCommand::Scan {
                    code: typed,
                    quantity: None,
                    ..
                }))) => typed,
                Some(Job::Press {
                    action: Action::CustomAmount,
                    typed,
                }) => typed,
                _ => return,
            };
            if typed.contains(['.', ','])
                && let Some(number) = parse_answer(model, typed)
            {
                model.outbox.pop_front();
                let typing = std::mem::take(&mut model.entry);
                answer_with_number(model, number);
                model.entry = typing;
            }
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

/// Parses the price or the weight that the open prompt asks for.
fn parse_answer(model: &Model, text: &str) -> Option<String> {
    match model.prompt.as_ref()?.missing {
        MissingInput::Price => model.parse_amount(text),
        _ => i18n::parse_decimal(text),
    }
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
            MissingInput::Age { .. } | MissingInput::ItemOrCustomer => {}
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
        Some(Panel::Payment(panel)) => payment_panels::submit(model, panel),
        Some(Panel::List(list)) => submit_to_list(model, &list, &text),
        Some(Panel::Menu(_)) if !text.is_empty() => match text.parse::<usize>() {
            Ok(number @ 1..=99) => pick_option(model, number - 1),
            // The text is not a menu number, so it is either the next item or a receipt to return items from.
            _ => close_panels_and_scan(model),
        },
        Some(Panel::Receipt(of)) => match text.parse::<usize>() {
            Ok(number @ 1..=99) => pick_option(model, number - 1),
            _ if text.is_empty() => returns::finish(model, of.reason),
            _ => match of.selectable_line_index(model, &text) {
                Some(place) => pick_option(model, place),
                None if model::is_receipt_or_ticket(&text) => close_panels_and_scan(model),
                // An item scanned for a return must not be sold by mistake, nor one for sale be forgotten.
                None => {
                    let scan = model::RefusedScan {
                        code: model.entry.take(),
                        reason: model.localize("notice-not-on-receipt").to_owned(),
                        is_unknown: false,
                        lacks_variant: false,
                    };
                    super::refused_scans::record(model, scan);
                }
            },
        },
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

fn submit_to_list(model: &mut Model, list: &ListPanel, text: &str) {
    if let ListKind::Items {
        auto_opened: false, ..
    } = list.kind
    {
        return submit_to_item_search(model);
    }
    if !list.kind.is_search() && !text.is_empty() {
        return match text.parse::<usize>() {
            Ok(number @ 1..) if number <= list.rows.len() => pick_option(model, number - 1),
            _ => close_panels_and_scan(model),
        };
    }
    let chosen = list.rows.get(list.selected).map(|row| &row.action);
    let may_be_phone = (9..=11).contains(&text.len());
    let is_code = is_label(text) || (model.has_scan_in_entry() && !may_be_phone);
    let is_current = list.ticket.is_none() && list.search_text == text;
    let has_match = is_current && matches!(chosen, Some(RowAction::Send(_)));
    match list.kind {
        // Try the text as an item code first. The selected search result is used only if the text turns out
        // not to be a code.
        ListKind::Items { .. } => {
            let code = parse_item_entry(text).code;
            if !code.is_empty() && chosen.is_some() && list.ticket.is_none() {
                model.name_match = Some((code, list.selected));
            }
            close_panels_and_scan(model);
        }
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
        Some(Panel::List(list)) => {
            let quantity = match &list.kind {
                _ if !typed.code.is_empty() && typed.quantity.is_some() => typed.quantity,
                ListKind::Items { quantity, .. } | ListKind::Variants { quantity, .. } => {
                    quantity.clone()
                }
                _ => None,
            };
            let row_action = list.rows.get(place).map(|row| row.action.clone());
            match row_action.unwrap_or_default() {
                RowAction::Nothing => {}
                RowAction::Sell(code) => use_item(model, code, quantity),
                RowAction::Variants(name, choice) => {
                    lists::open_variants(model, name, choice, quantity)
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
    if let Some(change) = change_due
        && !change.is_zero()
    {
        model.show_info(&t!(model, "notice-last-change", change = change), "");
    }
}
