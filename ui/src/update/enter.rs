//! What Enter does, in each place, and what a touch on something that is offered does.

use api::Query;
use sale::{Command, Pin};

use super::functions::{await_answer, is_likely, line_touched, set_quantity};
use super::{
    answers, ask, close_panels, first_run, leave_out, lists, notify, open_form, pay, pressed,
    queue, send, sound, tell,
};
use crate::commands::{Action, Menu, Situation};
use crate::entry::{ItemEntry, is_barcode, parse};
use crate::form::{FieldKind, Form, FormResult, Purpose, has_reason};
use crate::message::{Effect, Sound};
use crate::model::{Job, Lack, Model, NoticeKind, Question, Queued};
use crate::numbers::{day, given_back, plain, total};
use crate::panel::{ListOf, Listing, Panel, Pick};

pub(super) fn submit(model: &mut Model) {
    if let Some(down) = &mut model.lane_down {
        down.retry_at_ms = 0;
    }
    if Pin(model.entry.text().trim().to_owned()).is_badge() {
        return badge(model);
    }
    match model.place() {
        Situation::Starting => {}
        Situation::SignIn => sign_in(model),
        Situation::Locked => unlock(model),
        Situation::Question => question(model),
        Situation::Panel | Situation::FirstRun => panel(model),
        Situation::Change if model.entry.is_empty() => next_customer(model),
        Situation::Paying => {
            match plain(model.entry.text()).filter(|_| !is_barcode(model.entry.text())) {
                Some(amount) => {
                    model.entry.clear();
                    pay::cash(model, Some(amount), false);
                }
                None => item(model),
            }
        }
        Situation::Sale if model.entry.is_empty() => {
            if let Some(line) = model.selected {
                line_touched(model, line);
            }
        }
        Situation::Sale | Situation::Change => item(model),
    }
}

/// A badge stands for a number and a PIN. Anywhere else it is dropped, so that its code is never stored.
fn badge(model: &mut Model) {
    if model.place() == Situation::Locked {
        return unlock(model);
    }
    let pin = Pin(model.entry.take().trim().to_owned());
    if model.place() == Situation::SignIn {
        model.signing_in = None;
        let employee = "".into();
        return send(model, Command::SignIn { employee, pin });
    }
    if let Some(Panel::Form(form)) = model.panels.last_mut() {
        let reasons = match &form.purpose {
            Purpose::Approval { command } => Some(usize::from(!has_reason(command))),
            Purpose::Vouch { .. } => Some(0),
            _ => None,
        };
        if let Some(reasons) = reasons.filter(|count| *count <= form.values.len()) {
            form.values.truncate(reasons);
            form.values.push(String::new());
            return fill_in(model, pin.0);
        }
    }
    tell(model, "told-no-badge", &[], "");
}

fn sign_in(model: &mut Model) {
    // A cashier who is already recognised may scan before the lane has said so.
    let is_sign_in = |command: &Command| matches!(command, Command::SignIn { .. });
    if model.sent.iter().any(|sent| is_sign_in(&sent.command)) {
        return item(model);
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
            Command::SignIn {
                employee: employee.as_str().into(),
                pin: Pin(text.to_owned()),
            },
        ),
    }
}

/// Whoever locked the lane goes on with their PIN, a supervisor with their number and PIN.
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
            await_answer(model, Query::Prove { employee, pin });
        }
    }
}

/// An item was scanned or typed.
pub(super) fn item(model: &mut Model) {
    match parse(&model.entry.take()) {
        ItemEntry::Nothing => {}
        ItemEntry::QuantityOnly { quantity } => {
            model.entry.push(&format!("{quantity}*"));
            tell(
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
    let unlikely = quantity.clone().filter(|quantity| !is_likely(quantity));
    let job = Job::Send(Command::Scan { code, quantity });
    if let Some(count) = unlikely {
        tell(model, "sure-quantity", &[("count", &count)], "sure-again");
        model.confirm = Some((Action::Submit, job));
        return;
    }
    queue(model, job);
    put_receipt_away(model);
}

/// Goods on a tile; a number that was typed before is how many.
pub(super) fn tile(model: &mut Model, code: String) {
    let typed = model.entry.take();
    let quantity = match parse(&typed) {
        ItemEntry::QuantityOnly { quantity } => Some(quantity),
        _ => plain(&typed),
    };
    scan(model, code, quantity);
}

/// An answer to what an item lacks.
fn question(model: &mut Model) {
    let text = model.entry.text().trim().to_owned();
    let Some(Question { lack, .. }) = &model.question else {
        return;
    };
    match lack {
        Lack::Age { .. } => age(model, &text),
        // The scale is asked again.
        Lack::Weight(_) if text.is_empty() => answered(model, None),
        // Its numbers are scanned; a barcode in place of an amount is the next item.
        Lack::Price | Lack::Weight(_) => match plain(&text).filter(|_| !is_barcode(&text)) {
            Some(number) => answered(model, Some(number)),
            None => item(model),
        },
        _ if text.is_empty() => {}
        _ => answered(model, Some(text)),
    }
}

/// A weight or a price may be typed before the lane has asked for it: no code has a decimal sign.
pub(super) fn answered_before(model: &mut Model) {
    let wants_number = model
        .question
        .as_ref()
        .is_some_and(|question| matches!(question.lack, Lack::Weight(_) | Lack::Price));
    let Some(Queued {
        job: Job::Send(Command::Scan {
            code,
            quantity: None,
        }),
        ..
    }) = model.outbox.front().filter(|_| wants_number)
    else {
        return;
    };
    if let Some(number) = plain(code).filter(|_| code.contains(['.', ','])) {
        model.outbox.pop_front();
        let typing = model.entry.take();
        answered(model, Some(number));
        model.entry.push(&typing);
    }
}

fn age(model: &mut Model, text: &str) {
    match text.parse::<usize>() {
        Ok(choice @ 1..=2) => pick(model, choice - 1),
        _ if text.is_empty() => {}
        _ => match day(text, model.language()) {
            Some(born) => of_age(model, Command::ConfirmBirth { born }),
            None => item(model),
        },
    }
}

/// The item is sold after what its buyer has shown.
fn of_age(model: &mut Model, shown: Command) {
    model.entry.clear();
    let Some(Question { sell, stamp, .. }) = model.question.take() else {
        return;
    };
    for command in [sell, shown] {
        answers::first(model, command, stamp);
    }
}

/// Tries the item again with what it lacked.
fn answered(model: &mut Model, text: Option<String>) {
    model.entry.clear();
    model.notice = None;
    let Some(Question {
        lack,
        mut sell,
        stamp,
        ..
    }) = model.question.take()
    else {
        return;
    };
    complete(&mut sell, &lack, text);
    answers::first(model, sell, stamp);
}

fn complete(command: &mut Command, lack: &Lack, text: Option<String>) {
    match command {
        Command::Approved { command, .. } => complete(command, lack, text),
        Command::Scan { quantity, .. } => *quantity = text,
        Command::Return { serial, .. } => *serial = text,
        Command::ReturnUnreceipted {
            quantity,
            price,
            serial,
            ..
        } => match lack {
            Lack::Price => *price = text,
            Lack::Weight(_) => *quantity = text,
            _ => *serial = text,
        },
        Command::Sell {
            quantity,
            price,
            serial,
            chosen,
            lot,
            ..
        } => match lack {
            Lack::Price => *price = text,
            Lack::Weight(_) => *quantity = text,
            Lack::Serial | Lack::GiftCard => *serial = text,
            Lack::Lot => *lot = text,
            Lack::Piece { .. } => chosen.extend(text),
            Lack::Age { .. } => {}
        },
        _ => {}
    }
}

fn panel(model: &mut Model) {
    let text = model.entry.text().trim().to_owned();
    let receipt = sale::ReceiptCode::parse(&text);
    match model.panels.last().cloned() {
        // A barcode is checked, wherever it is scanned.
        Some(Panel::Form(Form {
            purpose: Purpose::Receipt,
            ..
        })) if receipt.as_ref().is_some_and(|code| code.secret.is_some()) => over_panel(model),
        Some(Panel::Menu(Menu::Returns))
            if receipt.as_ref().is_some_and(|code| code.secret.is_none()) =>
        {
            pressed(model, Action::Returns)
        }
        Some(Panel::Form(form)) => answer_form(model, &form, &text),
        Some(Panel::List(list)) => answer_list(model, &list, &text),
        Some(Panel::Menu(_)) if !text.is_empty() => match text.parse::<usize>() {
            Ok(number @ 1..=99) => pick(model, number - 1),
            // A receipt to be taken back, or the next item.
            _ => over_panel(model),
        },
        Some(Panel::Receipt(of)) => match text.parse::<usize>() {
            Ok(number @ 1..=99) => pick(model, number - 1),
            _ if text.is_empty() => take_goods_back(model),
            _ => match of.place_of(&text) {
                Some(place) => pick(model, place),
                None if sale::is_bearer_code(&text) => over_panel(model),
                // Goods that come back must not be sold instead.
                None => {
                    model.entry.clear();
                    sound(model, Sound::Question);
                    tell(model, "told-not-on-receipt", &[], "");
                }
            },
        },
        Some(Panel::Calibration { width }) if text.is_empty() => {
            model.look.card_width = Some(width);
            model.panels.pop();
        }
        Some(Panel::Calibration { .. }) if model.opening.is_some() => model.entry.clear(),
        Some(Panel::Calibration { .. }) => over_panel(model),
        Some(Panel::Menu(_)) | None => {}
        Some(Panel::Text { .. } | Panel::Code { .. } | Panel::Help) => over_panel(model),
    }
}

/// A code came while something else was open: that gives way, and the scan counts.
fn over_panel(model: &mut Model) {
    model.panels.clear();
    item(model);
}

fn answer_list(model: &mut Model, list: &Listing, text: &str) {
    if list.of != ListOf::Customers && (is_barcode(text) || sale::is_bearer_code(text)) {
        return over_panel(model);
    }
    if let Ok(number @ 1..) = text.parse::<usize>()
        && !list.of.is_search()
    {
        return match number <= list.rows.len() {
            true => pick(model, number - 1),
            false => over_panel(model),
        };
    }
    let chosen = list.rows.get(list.chosen).map(|row| row.pick.clone());
    match (&list.of, chosen) {
        // What is typed may be a code after all: only where it is none, the goods of that name are meant.
        (ListOf::Items { as_typed: true, .. }, mut chosen) => {
            // The rows are those of fewer letters: only one that has them all is meant.
            if let (Some(_), ItemEntry::Code { code, .. }) = (list.ticket, parse(text)) {
                let mut rows = list.rows.iter();
                let row = rows.find(|row| row.title.to_lowercase().contains(&code.to_lowercase()));
                chosen = row.map(|row| row.pick.clone());
            }
            if let (ItemEntry::Code { code, .. }, Some(Pick::Sell(meant))) = (parse(text), chosen) {
                model.meant = Some((code, meant));
            }
            over_panel(model);
        }
        // The list is not there yet; a number is good without it.
        (ListOf::Customers, _)
            if list.ticket.is_some() && text.bytes().all(|b| b.is_ascii_digit()) =>
        {
            close_panels(model);
            let customer = text.into();
            send(model, Command::SetCustomer { customer });
        }
        (_, Some(_)) if list.ticket.is_none() => pick(model, list.chosen),
        _ => {}
    }
}

fn answer_form(model: &mut Model, form: &Form, text: &str) {
    let Some(field) = form.field(model.language()) else {
        return;
    };
    let is_code = is_barcode(text) && field.ask != FieldKind::Secret;
    if is_code && !form.purpose.takes_codes() {
        return over_panel(model);
    }
    let value = match &field.ask {
        FieldKind::Choice(_) if text.is_empty() && form.purpose.wants_choice() => None,
        FieldKind::Choice(_) if text.is_empty() => return pick(model, form.chosen),
        FieldKind::Choice(choices) => match text.parse::<usize>() {
            Ok(number) if (1..=choices.len()).contains(&number) => return pick(model, number - 1),
            _ => None,
        },
        _ if text.is_empty() => field.optional.then(String::new),
        FieldKind::Number => plain(text),
        FieldKind::Count => text.parse::<u32>().ok().map(|count| count.to_string()),
        FieldKind::Off => match text.strip_suffix('%') {
            Some(percent) => plain(percent).map(|percent| format!("{percent}%")),
            None => plain(text),
        },
        FieldKind::Text | FieldKind::Secret => Some(text.to_owned()),
    };
    let value = value.filter(|value| first_run::is_good(form, value));
    match value {
        Some(value) => fill_in(model, value),
        None if text.is_empty() => {}
        None => {
            sound(model, Sound::Refused);
            model.entry.clear();
            let message = model.say("not-an-answer");
            notify(model, NoticeKind::Refused, message, "");
        }
    }
}

/// Takes an answer of a form; after the last one it is done.
fn fill_in(model: &mut Model, value: String) {
    model.entry.clear();
    model.notice = None;
    let Some(Panel::Form(form)) = model.panels.last_mut() else {
        return;
    };
    form.values.push(value);
    form.chosen = 0;
    first_run::on_the_way(model);
    let language = model.language();
    let Some(Panel::Form(form)) = model.panels.last() else {
        return;
    };
    if form.field(language).is_some() {
        let form = form.clone();
        return on_the_way(model, &form);
    }
    let form = form.clone();
    match &form.purpose {
        Purpose::Approval { command } => super::close_approval(model, command),
        _ => close_panels(model),
    }
    if let Purpose::Quantity { line } = form.purpose
        && let Some(quantity) = form.values.first()
    {
        return set_quantity(model, line, quantity.clone(), Action::Submit);
    }
    match form.purpose.given(&form.values, language) {
        Some(FormResult::Commands(commands)) => {
            // Nobody can be erased while they are on the sale.
            if matches!(form.purpose, Purpose::EraseCustomer { .. }) {
                send(model, Command::UnsetCustomer);
            }
            for command in commands {
                send(model, command);
            }
        }
        Some(FormResult::Query(query) | FormResult::Show(query)) => {
            first_run::keep(model, &form, &query);
            await_answer(model, query);
        }
        Some(FormResult::Next(purpose)) => open_form(model, purpose),
        Some(FormResult::Close) => model.effects.push(Effect::Close),
        None => {}
    }
}

/// What can be done with the first answer while the others are given.
fn on_the_way(model: &mut Model, form: &Form) {
    match (&form.purpose, form.values.as_slice()) {
        (Purpose::Approval { command }, [reason]) if !has_reason(command) => {
            answers::ask_others(model, command.as_ref().clone(), reason.clone());
        }
        (Purpose::NewItem { code, .. }, [_]) => model.naming = Some(code.clone()),
        (Purpose::GiftCard, [number]) => {
            let number = number.clone();
            ask(model, Query::GiftCard { number });
        }
        _ => {}
    }
}

/// Something that is offered was chosen, by touch or by its number.
pub(super) fn pick(model: &mut Model, place: usize) {
    let typed = parse(&model.entry.take());
    if let Some(Question {
        lack: Lack::Age { years, .. },
        ..
    }) = &model.question
    {
        let years = *years;
        return match place {
            0 => of_age(model, Command::ConfirmAge { years }),
            _ => leave_out(model),
        };
    }
    match model.panels.last_mut() {
        Some(Panel::Menu(menu)) => {
            let (of, row) = (*menu, menu.rows().nth(place));
            if let Some(row) = row {
                if of == Menu::Line {
                    close_panels(model);
                }
                pressed(model, row.action);
            }
        }
        Some(Panel::Receipt(of)) => of.touch(place),
        Some(Panel::Form(form)) => {
            let form = form.clone();
            if let Some(FieldKind::Choice(choices)) =
                form.field(model.language()).map(|field| field.ask)
                && let Some(choice) = choices.into_iter().nth(place)
            {
                fill_in(model, choice.value);
            }
        }
        Some(Panel::List(list)) => {
            let quantity = match (&list.of, typed) {
                (
                    _,
                    ItemEntry::Code {
                        quantity: Some(typed),
                        ..
                    },
                ) => Some(typed),
                (ListOf::Items { quantity, .. }, _) => quantity.clone(),
                _ => None,
            };
            let pick = list.rows.get(place).map(|row| row.pick.clone());
            pick_row(model, pick.unwrap_or(Pick::Nothing), quantity);
        }
        _ => {}
    }
}

fn pick_row(model: &mut Model, pick: Pick, quantity: Option<String>) {
    match pick {
        Pick::Nothing => {}
        Pick::Sell(code) => {
            close_panels(model);
            scan(model, code, quantity);
        }
        Pick::Customer(customer) => {
            close_panels(model);
            send(model, Command::SetCustomer { customer });
        }
        Pick::OpenSale(at) => {
            close_panels(model);
            send(
                model,
                Command::TakeOver {
                    lane: at.lane,
                    cart: Some(at.cart),
                },
            );
        }
        Pick::Slip(slip) => {
            close_panels(model);
            send(model, Command::Resume { slip });
        }
        Pick::Receipt(receipt) => await_answer(model, Query::Receipt { receipt }),
        Pick::Approve { id, about } => open_form(model, Purpose::Vouch { id, about }),
        Pick::Settle(open) => open_form(model, Purpose::Settle(open)),
        Pick::Goods(query) => {
            close_panels(model);
            lists::open_list(model, ListOf::Goods, *query);
        }
        Pick::Among(rows) => super::open(
            model,
            Panel::List(Listing {
                rows,
                ..Listing::new(ListOf::Goods)
            }),
        ),
        Pick::Read(text) => super::open(
            model,
            Panel::Text {
                title: "do-import",
                text,
            },
        ),
        Pick::Do(action) => pressed(model, action),
    }
}

/// Asks why the marked goods of a receipt come back, and takes them.
pub(super) fn take_goods_back(model: &mut Model) {
    let Some(Panel::Receipt(of)) = model.panels.last() else {
        return lists::look(model);
    };
    let (receipt, lines) = (of.found.name.clone(), of.lines());
    match lines.is_empty() {
        true => tell(model, "told-mark-goods", &[], ""),
        false => open_form(model, Purpose::Return { receipt, lines }),
    }
}

/// Puts the receipt away.
pub(super) fn next_customer(model: &mut Model) {
    model.receipt = None;
    model.entry.clear();
    model.notice = None;
}

/// Puts the receipt away because the next sale has begun; the change stays readable.
pub(super) fn put_receipt_away(model: &mut Model) {
    let back = model.receipt.take().map(|receipt| given_back(&receipt));
    if let Some(back) = back.filter(|back| !back.is_zero()) {
        let change = total(back, model.language());
        tell(model, "told-last-change", &[("change", &change)], "");
    }
}
