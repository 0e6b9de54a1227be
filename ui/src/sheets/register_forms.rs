//! The short forms for moving cash, confirming the date, continuing without a register, and
//! returning an item without a receipt.

use model::CashPlace::{self, Bank, Drawer, Expense, Income, Safe, Tips};
use model::{Command, DrawerCommand, ReturnCommand, SessionCommand};

use super::form::{FormSheet, REASON, SUBMIT, Submission, amount_label, reason_field};
use super::item_search::{self, ItemSearchSheet};
use crate::sheet::{
    FieldValues, Page, PageBlock, Sheet, SheetContext, SheetEvent, SheetField, Tone,
};
use crate::state::Model;
use crate::update::returns;

/// The message id of a reason, and the source and the destination of its cash.
type CashReason = (&'static str, CashPlace, CashPlace);

const PAY_IN_REASONS: &[CashReason] = &[
    ("reason-from-safe", Safe, Drawer),
    ("reason-from-bank", Bank, Drawer),
    ("reason-other-income", Income, Drawer),
];
const PAY_OUT_REASONS: &[CashReason] = &[
    ("reason-bill", Drawer, Expense),
    ("reason-store-purchase", Drawer, Expense),
    ("reason-tips", Drawer, Tips),
    ("reason-bank-deposit", Drawer, Bank),
    ("reason-other-expense", Drawer, Expense),
];
/// A count leaves the cash where it is.
const SAFE_REASONS: &[CashReason] = &[
    ("reason-bank-deposit", Safe, Bank),
    ("reason-count-safe", Safe, Safe),
    ("reason-from-bank", Bank, Safe),
    ("reason-tips", Safe, Tips),
    ("reason-other-expense", Safe, Expense),
    ("reason-other-income", Income, Safe),
];

pub(crate) fn pay_in_form(model: &Model) -> FormSheet {
    cash_form(model, "action-pay-in", PAY_IN_REASONS)
}

pub(crate) fn pay_out_form(model: &Model) -> FormSheet {
    cash_form(model, "action-pay-out", PAY_OUT_REASONS)
}

pub(crate) fn safe_form(model: &Model) -> FormSheet {
    cash_form(model, "action-safe", SAFE_REASONS)
}

fn cash_form(model: &Model, title_id: &'static str, reasons: &'static [CashReason]) -> FormSheet {
    let build = move |model: &Model, values: &FieldValues| {
        let Some(&(id, from, to)) = reasons.iter().find(|it| it.0 == values.text(REASON)) else {
            return Submission::Invalid(REASON, "sheet-value-required");
        };

        let amount = values.amount("amount", model).unwrap_or_default();
        let reason = match values.optional("note") {
            Some(note) => format!("{}: {note}", model.localize(id)),
            None => model.localize(id).to_owned(),
        };
        Submission::Command(Command::Drawer(match (from, to) {
            (Safe, Safe) => DrawerCommand::CountSafe { amount },
            (Income, Drawer) => DrawerCommand::PayIn { amount, reason },
            (Drawer, Expense) => DrawerCommand::PayOut { amount, reason },
            _ => DrawerCommand::MoveCash {
                from,
                to,
                amount,
                reason,
            },
        }))
    };

    // "Pay in" and "Pay out" state what happens to the amount. For the safe, only the reason does.
    let label = move |model: &Model, values: &FieldValues| {
        let id = if reasons == SAFE_REASONS {
            reasons.iter().find(|it| it.0 == values.text(REASON))?.0
        } else {
            title_id
        };
        amount_label(model.localize(id), "amount")(model, values)
    };

    let amount = SheetField::amount("amount", model.localize("prompt-amount")).required();
    FormSheet::new(model, title_id, title_id, build)
        .block(amount)
        .block(reason_field(
            model,
            &Vec::from_iter(reasons.iter().map(|it| it.0)),
        ))
        .block(model.text_field("note", "exceptions-note").without_scans())
        .commits(label)
}

/// Parses a time such as `14:30`, `14.30`, `1430` or `2:30 PM`, and returns it as `14:30`.
fn parse_time(text: &str) -> Option<String> {
    let text = text.to_lowercase();
    let parts: Vec<&str> = text
        .split(|c: char| !c.is_ascii_digit())
        .filter(|p| !p.is_empty())
        .collect();
    let (hour, minute) = match parts[..] {
        [hour, minute] if minute.len() == 2 => (hour, minute),
        [digits] if (3..=4).contains(&digits.len()) => digits.split_at(digits.len() - 2),
        _ => return None,
    };
    let hour: u8 = hour.parse().ok()?;
    let minute: u8 = minute.parse().ok()?;
    let hour = match (text.contains('p'), text.contains('a')) {
        (true, _) if hour <= 12 => hour % 12 + 12,
        (_, true) if hour <= 12 => hour % 12,
        _ => hour,
    };
    (hour < 24 && minute < 60).then(|| format!("{hour:02}:{minute:02}"))
}

pub(crate) fn confirm_date_form(model: &Model) -> FormSheet {
    let build = |model: &Model, values: &FieldValues| {
        let day = model.locale().parse_date(values.text("day"));
        match (day, parse_time(values.text("time"))) {
            (None, _) => Submission::Invalid("day", "date-invalid"),
            (_, None) => Submission::Invalid("time", "date-time-invalid"),
            (Some(day), Some(time)) => {
                Submission::Command(Command::Session(SessionCommand::ConfirmDate { day, time }))
            }
        }
    };
    let day = model
        .text_field("day", "date-today")
        .placeholder(model.locale().date_placeholder());
    let time = model
        .text_field("time", "date-time")
        .placeholder(model.locale().format_time("14:30"));
    FormSheet::new(model, "action-confirm-date", "date-confirm", build)
        .block(PageBlock::text(model.localize("date-help")))
        .block(PageBlock::Fields(vec![
            day.required(),
            time.required().submits(SUBMIT),
        ]))
}

/// Lets a manager accept the risk of continuing without the lanes that the store is waiting for.
pub(crate) fn continue_form(model: &Model) -> FormSheet {
    let build = |_: &Model, values: &FieldValues| {
        let pin = model::Pin(values.string("pin"));
        if values.text("manager").is_empty() && !pin.is_badge() {
            return Submission::Invalid("manager", "sheet-value-required");
        }
        let employee = values.text("manager").into();
        Submission::Query(api::Query::ContinueWithoutLanes { employee, pin })
    };
    let lifts_limit = !model.is_waiting_for_lanes();
    let risk = model.view.as_ref().map(|view| {
        if lifts_limit {
            let names = view.status.unheard_lane_names().join(", ");
            return t!(model, "prompt-lift-limit", names = names);
        }

        let names = view.status.awaited_lane_names().join(", ");
        let limit = model.locale().format_money(view.daily_risk_limit);
        t!(model, "prompt-continue-risk", names = names, limit = limit)
    });
    let result = if lifts_limit {
        "notice-limit-lifted"
    } else {
        "notice-continued"
    };
    let done = [result, "notice-continued-hint"].map(|id| model.localize(id));
    FormSheet::new(model, "action-continue", "accept-risk", build)
        .block(PageBlock::note(risk.unwrap_or_default(), Tone::Warning))
        .block(PageBlock::Fields(vec![
            SheetField::digits("manager", model.localize("prompt-manager")),
            SheetField::pin("pin", model.localize("prompt-pin"))
                .required()
                .submits(SUBMIT),
        ]))
        .danger()
        .returning_to_sale()
        .done_message(done.join(" "))
}

/// Lets a manager accept more card payments while the bank is unreachable.
pub(crate) fn offline_cards_form(model: &Model) -> FormSheet {
    let more = |model: &Model, values: &FieldValues| {
        values.money("amount", model.currency()?, model.locale())
    };
    let build = move |model: &Model, values: &FieldValues| {
        let Some(minor) = more(model, values).and_then(|more| u32::try_from(more.minor()).ok())
        else {
            return Submission::Invalid("amount", "sheet-number-invalid");
        };
        let mut request =
            admin::AdminRequest::new(admin::AdminCommand::RaiseOfflineCardLimit(minor));
        // The page has already asked, and its key states the amount.
        request.is_confirmed = true;
        Submission::Query(api::Query::Admin {
            request: Box::new(request),
        })
    };
    let label = move |model: &Model, values: &FieldValues| {
        Some(t!(
            model,
            "commit-allow-offline",
            amount = more(model, values)?
        ))
    };

    FormSheet::new(
        model,
        "action-allow-offline-cards",
        "action-allow-offline-cards",
        build,
    )
    .block(model.note("offline-cards-risk", Tone::Warning))
    .block(SheetField::amount("amount", model.localize("offline-cards-more")).required())
    .commits(label)
    .done_message(model.localize("offline-cards-raised"))
}

#[derive(Clone)]
pub(crate) struct ReturnWithoutReceiptSheet;

impl Sheet for ReturnWithoutReceiptSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let reasons = Vec::from_iter(returns::reasons(model).iter().map(|(id, _)| *id));
        model
            .page("return-without-receipt")
            .beside_sale()
            .block(model.text_field("code", "prompt-item").required())
            .field_row([
                SheetField::number("quantity", model.localize("prompt-quantity")).placeholder("1"),
                SheetField::amount("price", model.localize("return-price"))
                    .placeholder(model.localize("return-price-today")),
            ])
            .block(
                model
                    .text_field("document", "prompt-document")
                    .submits(SUBMIT),
            )
            .side(reason_field(model, &reasons))
            .button(item_search::find_button(model))
            .button(model.primary_button(SUBMIT, "action-return-items"))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Pressed(item_search::FIND) => cx.open(ItemSearchSheet::for_field("code")),
            SheetEvent::Pressed(SUBMIT) => {
                let values = cx.values();
                let mut reasons = returns::reasons(cx.model).iter().copied();
                let Some((id, restock)) = reasons.find(|(id, _)| *id == values.text(REASON)) else {
                    return;
                };
                let command = ReturnCommand::ReturnUnreceipted {
                    code: values.string("code"),
                    quantity: values.number("quantity"),
                    price: values.amount("price", cx.model),
                    serial: None,
                    document: values.optional("document"),
                    reason: cx.model.localize(id).to_owned(),
                    restock,
                };
                cx.submit(SUBMIT, Command::Return(command));
            }
            SheetEvent::Done(..) => cx.close(),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_times_in_local_formats() {
        let check = |text, expected| assert_eq!(parse_time(text).as_deref(), expected, "{text}");
        check("9.30", Some("09:30"));
        check("14h05", Some("14:05"));
        check("1430", Some("14:30"));
        check("2:30 PM", Some("14:30"));
        check("12:10 am", Some("00:10"));
        check("24:00", None);
        check("9", None);
    }
}
