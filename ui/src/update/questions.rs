//! The short forms that ask for the rest of a command, beside the sale.
//!
//! A question closes as soon as it is answered, and its command is queued like any other input, so the cashier
//! can keep typing and scanning. Enter alone accepts the first reason, unless the command cannot be undone or
//! accepts a risk.

use itertools::Itertools;
use model::{
    CartCommand, Command, DocumentKind, DrawerCommand, Line, LineCommand, PricingCommand, Refusal,
    ReturnCommand, SessionCommand, TenderCommand, TenderKind,
};

use money::Quantity;

use super::{approvals, open_sheet};
use crate::commands::{Action, command_info};
use crate::message::Effect;
use crate::sheet::{FieldValues, PageBlock, SheetField, Tone};
use crate::sheets::form::{FormSheet, REASON, SUBMIT, amount_label, reason, reason_field};
use crate::state::Model;

/// The id of a question's field, unless that is a reason.
const ANSWER: &str = "answer";

type Reasons = &'static [&'static str];

const GENERAL_REASONS: Reasons = &[
    "reason-customer-request",
    "reason-mistake",
    "reason-store-use",
    "reason-other",
];
const VOID_REASONS: Reasons = &[
    "reason-customer-left",
    "reason-cannot-pay",
    "reason-mistake",
    "reason-other",
];
const DRAWER_REASONS: Reasons = &[
    "reason-making-change",
    "reason-drawer-check",
    "reason-store-use",
    "reason-other",
];
const COUNT_REASONS: Reasons = &[
    "reason-miscounted",
    "reason-more",
    "reason-fewer",
    "reason-other",
];
const RISK_REASONS: Reasons = &["reason-verified", "reason-customer-request", "reason-other"];
const REFUND_REASONS: Reasons = &["reason-no-card", "reason-customer-request", "reason-other"];
const CARD_REASONS: Reasons = &["reason-terminal-silent", "reason-card-slip", "reason-other"];

/// Opens a question. One that concerns the command of another sheet fills the window, as that sheet does.
fn ask(model: &mut Model, form: FormSheet) {
    if model.sheets.is_empty() {
        open_sheet(model, form.beside_sale());
    } else {
        open_sheet(model, form);
    }
}

/// Returns a question with a single field. `command` receives the answer as commands expect it, or an empty
/// text if an optional field was left empty.
fn one_field<C: Into<Command>>(
    title: &str,
    field: SheetField,
    command: impl Fn(String) -> C + 'static,
) -> FormSheet {
    let is_numeric = field.kind.is_numeric();
    let answer = move |model: &mut Model, values: &FieldValues| {
        let answer = match values.amount(ANSWER, model) {
            Some(amount) if is_numeric => amount,
            _ => values.text(ANSWER).to_owned(),
        };
        model.send(command(answer));
    };
    FormSheet::question(title, answer).last(field)
}

/// Returns a question that asks only for a reason.
fn one_reason<C: Into<Command>>(
    model: &Model,
    title: &str,
    reasons: Reasons,
    command: impl Fn(String) -> C + 'static,
) -> FormSheet {
    let answer = move |model: &mut Model, values: &FieldValues| {
        model.send(command(reason(model, values, reasons)));
    };
    FormSheet::question(title, answer).last(reason_field(model, reasons))
}

fn filled(answer: String) -> Option<String> {
    (!answer.is_empty()).then_some(answer)
}

/// Opens the question of a menu entry, if it has one.
pub(super) fn ask_for(model: &mut Model, action: Action) {
    let title = model.localize(command_info(action).label_id);
    let text = |id| model.text_field(ANSWER, id);
    let amount = |id| SheetField::amount(ANSWER, model.localize(id));

    let form = match action {
        Action::Tax => match model.current_line() {
            Some(line) => tax_form(model, line.number),
            None => return model.refuse(&Refusal::NoSale),
        },
        Action::Note => {
            let line = model.selected;
            let note = move |text| LineCommand::Note { line, text };
            one_field(title, text("prompt-note").required(), note).about(model, line)
        }
        Action::Reference => one_field(title, text("prompt-reference").required(), |text| {
            let reference = Some(text);
            CartCommand::OpenCart { reference }
        }),
        Action::SaveQuote | Action::SaveOrder => {
            let locale = model.locale();
            let kind = if action == Action::SaveQuote {
                DocumentKind::Quote
            } else {
                DocumentKind::Order
            };
            let field = text("prompt-end-date").placeholder(locale.date_placeholder());
            one_field(title, field.without_scans(), move |typed| {
                let until = locale.parse_date(&typed).or(filled(typed));
                CartCommand::SaveDocument { kind, until }
            })
        }
        Action::VoidSale if model.cart().is_none() => return model.refuse(&Refusal::NoSale),
        Action::VoidSale => one_reason(model, title, VOID_REASONS, |reason| {
            CartCommand::VoidCart { reason }
        }),
        Action::OpenDrawer => {
            let mut field = amount("prompt-starting-cash").required();
            if let Some(stayed) = model.cash_that_stayed() {
                field = field.hint(&t!(model, "prompt-starting-cash-hint", amount = stayed));
            }
            one_field(title, field, |float| DrawerCommand::OpenDrawer { float })
                .commits(amount_label(title, ANSWER))
        }
        Action::AssignDrawer => {
            let field = SheetField::digits(ANSWER, model.localize("prompt-cashier"));
            one_field(title, field.required().without_scans(), |id| {
                let employee = id.as_str().into();
                DrawerCommand::AssignDrawer { employee }
            })
        }
        Action::NoSale => {
            let no_sale = |reason| DrawerCommand::NoSale { reason };
            one_reason(model, title, DRAWER_REASONS, no_sale).value(REASON, DRAWER_REASONS[0])
        }
        Action::CashDrop => one_field(title, amount("prompt-amount").required(), |amount| {
            DrawerCommand::CashDrop { amount, kind: None }
        })
        .commits(amount_label(title, ANSWER)),
        Action::PayAccount => one_field(title, amount("payment-amount-optional"), |amount| {
            let amount = filled(amount);
            TenderCommand::PayAccount { amount }
        })
        .commits(move |model, values| {
            let owed = model
                .customer
                .as_ref()
                .map(|customer| format!("{title} {}", model.format_total(customer.owed)));
            amount_label(title, ANSWER)(model, values).or(owed)
        }),
        Action::PriceForTender => {
            let kinds = TenderKind::QUOTED;
            let locale = model.locale();
            let named = kinds.iter().map(|kind| (kind.id(), kind.localize(locale)));
            let tenders = named.chain([("", model.localize("tender-any"))]);
            let field = SheetField::choice(ANSWER, model.localize("prompt-tender"), tenders);
            one_field(title, field, |kind| {
                let tender = filled(kind);
                PricingCommand::Quote { tender }
            })
        }
        Action::RefundToOtherTender => one_reason(model, title, REFUND_REASONS, |reason| {
            ReturnCommand::OverrideRefundMethod { reason }
        }),
        Action::AbandonCardPayment => one_reason(model, title, CARD_REASONS, |reason| {
            TenderCommand::DeferCard { reason }
        }),
        _ => return,
    };
    ask(model, form);
}

fn tax_form(model: &Model, line: u32) -> FormSheet {
    // The standard tax comes first, and each name appears once.
    let taxes = model
        .view
        .iter()
        .flat_map(|view| &view.taxes)
        .sorted_by_key(|(id, _)| id.0 != "standard")
        .unique_by(|(_, name)| *name)
        .map(|(id, name)| (&id.0, name));

    let answer = move |model: &mut Model, values: &FieldValues| {
        let tax = values.text(ANSWER).into();
        let reason = reason(model, values, GENERAL_REASONS);
        model.send(LineCommand::OverrideTax { line, tax, reason });
    };
    FormSheet::question(model.localize("action-tax"), answer)
        .about(model, Some(line))
        .block(SheetField::choice(ANSWER, model.localize("prompt-tax"), taxes).required())
        .last(reason_field(model, GENERAL_REASONS))
        .value(REASON, GENERAL_REASONS[0])
}

/// Returns the label of a key that changes a row's quantity.
pub(super) fn quantity_label(model: &Model, line: &Line, quantity: &str) -> String {
    match Quantity::parse(quantity, line.quantity.unit()) {
        Ok(quantity) => model.sell_label(line.product_name(), quantity, line.selling_price()),
        Err(_) => t!(
            model,
            "commit-quantity",
            count = model.locale().format_decimal(quantity)
        ),
    }
}

pub(super) fn ask_quantity(model: &mut Model, row: Line) {
    let line = row.number;
    let title = model.localize("action-quantity");
    let field = SheetField::number(ANSWER, title).required();
    let set = move |model: &mut Model, values: &FieldValues| {
        let quantity = values.number(ANSWER).unwrap_or_default();
        model.send(LineCommand::SetQuantity {
            line,
            quantity,
            reason: None,
        });
    };
    let button = move |model: &Model, values: &FieldValues| {
        let quantity = values.number(ANSWER);
        let label = quantity
            .as_ref()
            .map(|quantity| quantity_label(model, &row, quantity));
        let doubt = quantity.and_then(|quantity| model.quantity_doubt(&quantity));
        model.commit_button(SUBMIT, label).doubt(doubt)
    };

    let form = FormSheet::question(title, set).about(model, Some(line));
    ask(model, form.block(field).commits_with(button));
}

pub(super) fn ask_quantity_reason(model: &mut Model, line: u32, quantity: String) {
    let title = model.localize("action-quantity");
    let form = one_reason(model, title, COUNT_REASONS, move |reason| {
        LineCommand::SetQuantity {
            line,
            quantity: quantity.clone(),
            reason: Some(reason),
        }
    });
    let form = form.about(model, Some(line));
    ask(model, form.value(REASON, COUNT_REASONS[0]));
}

/// Asks why a command that the other lanes cannot confirm should run at the store's own `risk`.
pub(super) fn ask_to_accept_risk(model: &mut Model, command: Box<Command>, risk: String) {
    let title = model.localize(match *command {
        Command::Return(_) => "accept-risk",
        _ => "prompt-at-risk",
    });
    let form = one_reason(model, title, RISK_REASONS, move |reason| {
        let command = command.clone();
        SessionCommand::AtRisk { command, reason }
    });
    ask(model, form.intro(PageBlock::note(risk, Tone::Warning)));
}

/// Asks for the reason for an approval request whose command has none of its own.
pub(super) fn ask_approval_reason(model: &mut Model, command: Command) {
    let answer = move |model: &mut Model, values: &FieldValues| {
        approvals::request(
            model,
            command.clone(),
            reason(model, values, GENERAL_REASONS),
        );
    };
    let form = FormSheet::question(model.localize("approval-reason-title"), answer)
        .last(reason_field(model, GENERAL_REASONS))
        .value(REASON, GENERAL_REASONS[0]);
    ask(model, form);
}

pub(super) fn ask_to_close_window(model: &mut Model) {
    let close = |model: &mut Model, _: &FieldValues| model.effects.push(Effect::Close);
    let yes = SheetField::choice(ANSWER, "", [("yes", model.localize("yes"))]);
    let form = FormSheet::question(model.localize("prompt-close-window"), close)
        .block(PageBlock::text(model.localize("prompt-close-window-help")))
        .last(yes.required());
    open_sheet(model, form);
}
