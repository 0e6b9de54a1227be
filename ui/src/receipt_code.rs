//! The text in a receipt's QR code. This module does not depend on egui.

use devices::{ReceiptAttachment, ReceiptStyle, render_text};
use itertools::Itertools;
use model::Receipt;

use crate::state::Model;

/// The maximum size of the text, in bytes. A phone cannot scan a denser code from a small screen.
pub const TEXT_BYTES_MAX: usize = 850;
/// No more lines than this can fit, so that a long receipt is not laid out once for each of its lines.
const LINES_MAX: usize = 64;

/// Returns the receipt itself, so that a phone needs no connection to read it. If it is too long, it says how
/// many lines it omits. It always includes the total, the code for returns and any store credit.
pub fn receipt_code_text(model: &Model, receipt: &Receipt) -> String {
    let locale = model.locale();
    let style = ReceiptStyle {
        locale,
        ..ReceiptStyle::default()
    };
    let credit = ReceiptAttachment::StoreCredit.build_document(receipt, &style);
    let credit = credit
        .map(|credit| compact(&render_text(&credit)))
        .unwrap_or_default();

    let rows = receipt.rows().rows;
    let with_lines = |kept: usize| {
        let mut shortened = receipt.clone();
        let is_kept = |number| rows[..kept].iter().any(|row| row.numbers.contains(&number));
        shortened.lines.retain(|line| is_kept(line.number));
        let note = match rows.len() - kept {
            0 => String::new(),
            omitted => t!(model, "receipt-code-shortened", count = omitted) + "\n",
        };
        note + &compact(&model.receipt_text(&shortened)) + &credit
    };

    let counts = Vec::from_iter(0..=rows.len().min(LINES_MAX));
    let fits = |kept: &usize| with_lines(*kept).len() <= TEXT_BYTES_MAX;
    if rows.len() <= LINES_MAX && fits(&rows.len()) {
        return with_lines(rows.len());
    }
    if let Some(kept) = counts.partition_point(fits).checked_sub(1) {
        return with_lines(kept);
    }

    let store = model.view.as_ref().map_or("", |view| &view.store_name);
    let training = if receipt.detail.training {
        model.localize("in-training")
    } else {
        ""
    };
    let rows = [
        model.localize("receipt-code-summary"),
        training,
        store,
        &receipt.barcode(),
        &locale.format_date(receipt.day),
        &model.format_total(receipt.totals.total),
    ];
    compact(&rows.join("\n")) + &credit
}

/// Removes the rules and the padding of a printout.
fn compact(printout: &str) -> String {
    let rows = printout
        .lines()
        .filter(|row| row.contains(char::is_alphanumeric));
    rows.map(|row| row.split_whitespace().join(" ") + "\n")
        .collect()
}
