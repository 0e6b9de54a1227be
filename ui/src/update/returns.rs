//! Returns items from the receipt that is open beside the sale.
//!
//! Invariant: a line that is shown as selected is either in the cart, or blocks the payment keys. It goes into the
//! cart at once, unless the cashier needs an approval, which is then asked for once for all lines.

use api::{Query, ReceiptLookup};
use catalog::Permission;
use model::{Command, LineCommand, ReturnCommand, ReturnedLine};

use super::{lookups, refused_scans};
use crate::commands::Action;
use crate::panel::{Panel, ReturnSelection};
use crate::pending::Lookup;
use crate::sheets::corrections;
use crate::state::{Job, Model, scan_command};

/// The message ids of the reasons for a return, and whether the item goes back into stock.
const REASONS: [(&str, bool); 4] = [
    ("reason-changed-mind", true),
    ("reason-wrong-item", true),
    ("reason-defective", false),
    ("reason-spoiled", false),
];

/// Returns the reasons that apply to this store's goods, with or without a receipt.
pub(crate) fn reasons(model: &Model) -> &'static [(&'static str, bool)] {
    &REASONS[..REASONS.len() - usize::from(!model.tiles.goods.has_perishables)]
}

fn selection(model: &mut Model) -> Option<&mut ReturnSelection> {
    match model.panels.last_mut()? {
        Panel::Receipt(of) => Some(of),
        _ => None,
    }
}

/// Shows a receipt. It may be wanted only for printing or voiding, so nothing is returned from it yet.
pub(super) fn open(model: &mut Model, found: ReceiptLookup) {
    super::browse::abandon_variant(model);
    let is_other_receipt = |panel: &Panel| matches!(panel, Panel::Receipt(of) if of.found.name != found.name && !of.is_returning);
    model.panels.retain(is_other_receipt);

    let lines_before = model.cart().map_or(0, |cart| cart.lines.len());
    model.open_panel(Panel::Receipt(Box::new(ReturnSelection::new(
        found,
        lines_before,
    ))));
}

/// Starts a return from the receipt on screen.
pub(super) fn begin(model: &mut Model) {
    if let Some(of) = selection(model) {
        of.is_returning = true;
    }
}

/// Opens the form that refunds an amount for the receipt on screen, or that corrects its payment type.
pub(super) fn open_correction(model: &mut Model, action: Action) {
    let Some(of) = selection(model).cloned() else {
        return model.inform("notice-open-receipt");
    };

    let form = if action == Action::RefundAmount {
        corrections::refund_form(model, &of)
    } else {
        corrections::tender_form(model, &of.found)
    };
    match form {
        Ok(form) => super::open_sheet(model, form),
        Err(message_id) => model.warn(message_id),
    }
}

/// Handles a code that was scanned during a return. The lane tells which lines of the receipt it belongs to.
pub(super) fn scan(model: &mut Model, code: String) {
    if model::is_receipt_or_ticket(&code) {
        model.panels.clear();
        return model.send(scan_command(code));
    }
    lookups::start(model, Lookup::ReturnedItem(code));
}

pub(super) fn matching_query(model: &Model, code: &str) -> Query {
    let receipt = model.current_receipt().into_iter();
    let lines = receipt
        .flat_map(|receipt| receipt.sold_lines())
        .map(|(line, _)| line.clone());
    Query::MatchLines {
        code: code.to_owned(),
        lines: lines.collect(),
    }
}

/// Returns a scanned item, which is on these `lines` of the receipt. Once something has come back, an item that is not
/// on the receipt is the new item of an exchange.
pub(super) fn take_scanned(model: &mut Model, code: String, lines: &[u32]) {
    let Some(of) = selection(model).cloned() else {
        return refused_scans::record_with_reason(model, code, "refused-scan-not-returned");
    };

    let mut rows = lines
        .iter()
        .filter_map(|line| of.rows.iter().position(|row| row.numbers.contains(line)));
    let has_returns = !of.pending.is_empty()
        || !of.lines_in_sale(model).is_empty()
        || model
            .in_flight
            .iter()
            .any(|sent| matches!(sent.command, Command::Return(_)));
    match rows.find(|place| of.selected_milli(model, *place) < of.returnable_milli(*place)) {
        Some(place) => pick(model, place),
        None if lines.is_empty() && has_returns => {
            finish_now(model, of.reason);
            model.send(scan_command(code));
        }
        None => refused_scans::record_with_reason(model, code, "notice-not-on-receipt"),
    }
}

/// Returns one more unit of a row, or all of a weighed line. If all are selected already, deselects them.
pub(super) fn pick(model: &mut Model, place: usize) {
    let Some(Panel::Receipt(of)) = model.panels.last() else {
        return;
    };
    let Some(row) = of.rows.get(place).cloned() else {
        return;
    };
    let mut unselected = of.unselected(model, place).into_iter();
    let next = unselected.find(|(_, milli)| *milli > 0);
    let mut in_sale = of.lines_in_sale(model);
    in_sale.retain(|(_, source, _)| row.numbers.contains(source));

    let Some(of) = selection(model) else {
        return;
    };
    of.selected = place;
    of.is_returning = true;
    let Some((source, rest)) = next else {
        of.pending.retain(|line, _| !row.numbers.contains(line));
        for (line, ..) in in_sale {
            model.send(LineCommand::VoidLine { line });
        }
        return;
    };

    let is_pieces = row.line.quantity.pieces().is_some();
    *of.pending.entry(source).or_default() += if is_pieces { rest.min(1000) } else { rest };
    let needed = model
        .view
        .as_ref()
        .map(|view| view.required_role(Permission::Return));
    if model.signed_in_role() >= needed {
        apply(model);
    }
}

/// Sends the lines that are not in the sale yet.
fn apply(model: &mut Model) {
    let reasons = reasons(model);
    let Some(of) = selection(model).filter(|of| !of.pending.is_empty()) else {
        return;
    };

    let pending = std::mem::take(&mut of.pending).into_iter();
    let lines = pending.map(|(line, milli)| ReturnedLine {
        line,
        quantity: Some(model::format_milli(milli)),
    });
    let receipt = of.found.name.clone();
    let (reason_id, restock) = reasons[of.reason.min(reasons.len() - 1)];

    let command = ReturnCommand::ReturnLines {
        receipt,
        lines: lines.collect(),
        reason: model.localize(reason_id).to_owned(),
        restock,
        serials: Vec::new(),
    };
    model.send(command);
}

pub(super) fn finish_with_highlighted_reason(model: &mut Model) {
    if let Some(reason) = selection(model).map(|of| of.reason) {
        finish(model, reason);
    }
}

/// Gives the lines that were selected here the reason with this index, and closes the receipt.
pub(super) fn finish(model: &mut Model, reason: usize) {
    if model.lookups.is_empty() {
        return finish_now(model, reason);
    }

    // An item that was just scanned is not selected yet.
    if let Some(of) = selection(model) {
        of.reason = reason;
    }
    model.queue(Job::Press {
        action: Action::Submit,
        typed: String::new(),
    });
}

fn finish_now(model: &mut Model, reason: usize) {
    let Some(Panel::Receipt(of)) = model.panels.last() else {
        return;
    };
    let Some((reason_id, _)) = reasons(model).get(reason) else {
        return;
    };

    let in_sale = of.lines_in_sale(model);
    let is_empty = in_sale.is_empty() && of.pending.is_empty() && model.in_flight.is_none();
    let only = of.only_unit();
    if is_empty && only.is_none() {
        return model.inform("notice-select-return-items");
    }

    // A line keeps the reason that it was returned with, so a line with another one is returned again.
    let is_outdated = |number: u32| {
        let line = model.cart().and_then(|cart| cart.line(number));
        let origin = line.and_then(|line| line.detail.returned.as_ref());
        number as usize > of.lines_before
            && origin.is_some_and(|origin| origin.reason != model.localize(reason_id))
    };
    let outdated = Vec::from_iter(in_sale.into_iter().filter(|(line, ..)| is_outdated(*line)));
    for (line, ..) in outdated.iter().copied() {
        model.send(LineCommand::VoidLine { line });
    }

    if let Some(of) = selection(model) {
        of.reason = reason;
        for (_, source, milli) in outdated {
            *of.pending.entry(source).or_default() += milli;
        }
    }
    if is_empty && let Some(place) = only {
        pick(model, place);
    }
    apply(model);
    model.close_panels();
}

/// Highlights the next or the previous reason.
pub(super) fn move_reason(model: &mut Model, by: isize) {
    let last = reasons(model).len() - 1;
    if let Some(of) = selection(model) {
        of.reason = of.reason.saturating_add_signed(by).min(last);
    }
}
