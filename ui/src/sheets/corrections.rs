//! The forms that correct a finished sale: refunding an amount, and changing the payment type.

use api::ReceiptLookup;
use model::{Command, DrawerCommand, ReturnCommand, TenderKind};

use super::form::{FormSheet, REASON, Submission, reason, reason_field};
use crate::panel::ReturnSelection;
use crate::sheet::{FieldValues, PageBlock, SheetField, Tone};
use crate::state::Model;

const LINE: &str = "line";
const AMOUNT: &str = "amount";
const FROM: &str = "from";
const TO: &str = "to";

const REFUND_REASONS: &[&str] = &["reason-damaged", "reason-price-match", "reason-other"];

/// Returns the form that refunds an amount for an item that the customer keeps, or the id of a message that says why
/// there is none.
pub(crate) fn refund_form(model: &Model, of: &ReturnSelection) -> Result<FormSheet, &'static str> {
    let found = &of.found;
    let is_kept = |number| {
        found
            .returns
            .iter()
            .any(|left| left.line == number && left.returnable_milli > 0)
    };
    let lines = found
        .receipt
        .sold_lines()
        .filter(|(line, _)| is_kept(line.number) && !line.is_non_merchandise());
    let options = Vec::from_iter(lines.map(|(line, total)| {
        let paid = money::Money::from_minor(total.value_minor(line), model.store_currency());
        (
            line.number.to_string(),
            format!("{} · {}", line.description, model.format_total(paid)),
        )
    }));
    let only = match &options[..] {
        [] => return Err("notice-nothing-to-refund"),
        [(number, _)] => number.clone(),
        _ => String::new(),
    };

    let receipt = found.name.clone();
    let build = move |model: &Model, values: &FieldValues| match (
        values.count(LINE),
        values.amount(AMOUNT, model),
    ) {
        (Some(line), Some(amount)) => {
            Submission::Command(Command::Return(ReturnCommand::RefundAmount {
                receipt: receipt.clone(),
                line,
                amount,
                reason: reason(model, values, REFUND_REASONS),
            }))
        }
        _ => Submission::Invalid(AMOUNT, "sheet-value-required"),
    };
    let label = |model: &Model, values: &FieldValues| {
        let amount = values.money(AMOUNT, model.currency()?, model.locale())?;
        Some(t!(model, "commit-refund-amount", amount = amount))
    };

    Ok(
        FormSheet::new(model, "action-refund-amount", "action-refund-amount", build)
            .beside_sale()
            .block(SheetField::amount(AMOUNT, model.localize("prompt-amount")).required())
            .block(SheetField::list(LINE, model.localize("choice-item"), options).required())
            .side(reason_field(model, REFUND_REASONS))
            .value(LINE, only)
            .value(REASON, REFUND_REASONS[0])
            .commits(label),
    )
}

/// Returns the form that changes the payment type of a receipt, or the id of a message that says why there is none.
pub(crate) fn tender_form(model: &Model, found: &ReceiptLookup) -> Result<FormSheet, &'static str> {
    let paid = Vec::from_iter(found.receipt.correctable_payments());
    let mut accepted = vec![TenderKind::Cash];
    for types in model.view.iter().map(|view| &view.tenders.types) {
        accepted.extend(
            types
                .standalone_terminal
                .then_some(TenderKind::StandaloneCard),
        );
        accepted.extend(types.custom.iter().cloned().map(TenderKind::Custom));
    }
    accepted.retain(|kind| paid.iter().any(|(_, payment)| payment.kind() != *kind));

    let suggestion = paid.last().and_then(|(number, payment)| {
        let other = accepted.iter().find(|kind| **kind != payment.kind())?;
        Some((number.to_string(), other.to_string()))
    });
    let Some((from, to)) = suggestion else {
        return Err("notice-no-other-tender");
    };

    let payments = paid.iter().map(|(number, payment)| {
        let kind = payment.kind();
        let tender = kind.localize(model.locale());
        let amount = payment.amount();
        let label = t!(
            model,
            "correct-tender-payment",
            tender = tender,
            amount = amount
        );
        (number.to_string(), label)
    });
    let from_field = SheetField::choice(FROM, model.localize("correct-tender-from"), payments);
    let kinds = accepted
        .iter()
        .map(|kind| (kind.to_string(), kind.localize(model.locale())));
    let to_field = SheetField::choice(TO, model.localize("correct-tender-to"), kinds);

    let receipt = found.receipt.clone();
    let correction = move |values: &FieldValues| {
        let to = values.text(TO).parse().ok()?;
        receipt.correction(values.text(FROM).parse().ok()?, &to)
    };

    let name = found.name.clone();
    let chosen = correction.clone();
    let build = move |model: &Model, values: &FieldValues| match chosen(values) {
        Some(correction) => Submission::Command(Command::Drawer(DrawerCommand::CorrectTender {
            receipt: name.clone(),
            from: correction.from[0].kind(),
            number: Some(correction.number),
            to: correction.to.kind(),
            reason: model.localize("reason-wrong-tender").to_owned(),
        })),
        None => Submission::Invalid(TO, "correct-tender-same"),
    };
    let label = move |model: &Model, values: &FieldValues| {
        let to = correction(values)?.to;
        Some(t!(
            model,
            "commit-correct-tender",
            amount = to.amount(),
            tender = to.kind().localize(model.locale())
        ))
    };

    let note = t!(model, "correct-tender-note", receipt = found.receipt.id);
    Ok(FormSheet::new(
        model,
        "action-correct-tender",
        "action-correct-tender",
        build,
    )
    .beside_sale()
    .block(PageBlock::note(note, Tone::Info))
    .block(from_field.required())
    .block(to_field.required())
    .value(FROM, from)
    .value(TO, to)
    .commits(label))
}
