//! Draws a receipt as a QR code for the customer's phone.

use std::sync::Arc;

use egui::{Align2, Color32, Id, Rect};
use model::Receipt;

use super::canvas::Canvas;
use super::layout::split_bottom;
use super::qr_code::QrShape;
use crate::receipt_code::receipt_code_text;
use crate::state::Model;
use crate::theme;

const CAPTION_HEIGHT: f32 = 28.0;

/// An encoded receipt. Encoding takes milliseconds, so it is not repeated for every frame.
struct EncodedReceipt {
    receipt: Receipt,
    shape: QrShape,
}

/// Draws the code and its caption on a white card. A camera needs black on white, whatever the theme.
pub fn show(c: &mut Canvas<'_>, rect: Rect, receipt: &Receipt) {
    let id = Id::unique("receipt-code");
    let cached = c.ui.data(|data| data.get_temp::<Arc<EncodedReceipt>>(id));
    let cached = cached.filter(|cached| cached.receipt == *receipt);
    let Some(code) = cached.or_else(|| encode(c.model, receipt).map(Arc::new)) else {
        return;
    };
    c.ui.data_mut(|data| data.insert_temp(id, code.clone()));
    c.fill_rounded(rect, Color32::WHITE);
    let (area, caption) = split_bottom(rect.shrink(theme::SPACE_XS), CAPTION_HEIGHT);
    let words = c.localize("scan-receipt");
    c.draw_label(
        caption,
        Align2::CENTER_TOP,
        words,
        theme::name_bold(),
        Color32::BLACK,
    );
    // Align the modules to whole pixels so that their edges are sharp.
    code.shape.draw(c, area);
}

fn encode(model: &Model, receipt: &Receipt) -> Option<EncodedReceipt> {
    // A store that prints a link to its receipts shows the same link.
    let link = model
        .view
        .as_ref()
        .map_or("", |view| &view.settings.receipt_qr);
    let text = if link.contains("{receipt}") && !receipt.detail.training && model.has_printer() {
        link.replace("{receipt}", &receipt.barcode())
    } else {
        receipt_code_text(model, receipt)
    };
    Some(EncodedReceipt {
        receipt: receipt.clone(),
        shape: QrShape::encode(&text)?,
    })
}
