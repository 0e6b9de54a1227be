//! Draws a receipt as a QR code for the customer's phone.

use std::sync::Arc;

use egui::{Align2, Color32, Id, Mesh, Rect, pos2, vec2};
use model::Receipt;
use qrcodegen::{QrCode, QrCodeEcc};

use super::canvas::Canvas;
use super::layout::split_bottom;
use crate::receipt_code::receipt_code_text;
use crate::state::Model;
use crate::theme;

/// The width of the blank margin around a QR code, in modules (ISO/IEC 18004).
const QUIET_ZONE: i32 = 4;
const CAPTION_HEIGHT: f32 = 28.0;

/// An encoded receipt. Encoding takes milliseconds, so it is not repeated for every frame.
struct EncodedReceipt {
    receipt: Receipt,
    /// The width and height in modules, including the quiet zone.
    size: f32,
    /// The horizontal runs of dark modules.
    runs: Vec<Rect>,
}

/// Returns whether the cashier's screen shows the code after a sale.
pub fn is_offered(model: &Model) -> bool {
    model.view.as_ref().is_some_and(|view| !view.has_printer())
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
    c.fill_rect(rect, theme::CORNER_RADIUS, Color32::WHITE);
    let (area, caption) = split_bottom(rect.shrink(theme::SPACE_XS), CAPTION_HEIGHT);
    let words = c.localize("scan-receipt");
    let font = theme::bold_font(theme::FONT_SIZE_NAME);
    c.draw_label(caption, Align2::CENTER_TOP, words, font, Color32::BLACK);
    // Align the modules to whole pixels so that their edges are sharp.
    let pixels = c.ui.ctx().pixels_per_point();
    let module = (area.size().min_elem() * pixels / code.size).floor() / pixels;
    let corner = area.center().to_vec2() - vec2(module, module) * code.size / 2.0;
    let corner = (corner * pixels).round() / pixels;
    let mut mesh = Mesh::default();
    for run in &code.runs {
        mesh.add_colored_rect((*run * module).translate(corner), Color32::BLACK);
    }
    c.ui.painter().add(mesh);
}

fn encode(model: &Model, receipt: &Receipt) -> Option<EncodedReceipt> {
    // A store that prints a link to its receipts shows the same link.
    let link = model.view.as_ref().map_or("", |view| &view.receipt_qr);
    let text = if link.contains("{receipt}") && !receipt.detail.training && !is_offered(model) {
        link.replace("{receipt}", &receipt.barcode())
    } else {
        receipt_code_text(model, receipt)
    };
    let code = QrCode::encode_text(&text, QrCodeEcc::Low).ok()?;
    let mut runs: Vec<Rect> = Vec::new();
    for y in 0..code.size() {
        for x in (0..code.size()).filter(|x| code.get_module(*x, y)) {
            match runs.last_mut() {
                Some(run) if code.get_module(x - 1, y) => run.max.x += 1.0,
                _ => {
                    let at = pos2((x + QUIET_ZONE) as f32, (y + QUIET_ZONE) as f32);
                    runs.push(Rect::from_min_size(at, vec2(1.0, 1.0)));
                }
            }
        }
    }
    Some(EncodedReceipt {
        receipt: receipt.clone(),
        size: (code.size() + 2 * QUIET_ZONE) as f32,
        runs,
    })
}
