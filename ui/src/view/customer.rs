//! The customer display: the most recent items, the savings and the amount due.

use std::cell::RefCell;

use egui::{Align2, Color32, Rect, Ui, vec2};
use model::Row;
use money::Money;

use super::canvas::Canvas;
use super::cart::promotion_hint_text;
use super::layout::{bottom_strip, cut_top, left_square, pad_sides};
use crate::numbers::cash_due_to_customer;
use crate::state::Model;
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_XL};

pub fn view(model: &Model, ui: &mut Ui) {
    let full = ui.max_rect();
    let mut out = Vec::new();
    let truncated = RefCell::default();
    let c = &mut Canvas::new(ui, model, &mut out, &truncated);
    c.fill_rect(full, 0.0, c.palette.surface);
    let at = full.left() + full.width() * 0.63;
    show_items(c, full.with_max_x(at).shrink(SPACE_XL));
    let side = full.with_min_x(at);
    c.fill_rect(side, 0.0, c.palette.text);
    show_amount_due(c, side.shrink(SPACE_XL));
}

fn show_items(c: &mut Canvas<'_>, rect: Rect) {
    let Some(view) = &c.model.view else {
        return;
    };

    let (top, body) = cut_top(rect, 40.0);
    c.draw_text_left(
        top,
        &view.store_name,
        theme::text(24.0),
        c.palette.text_muted,
    );

    if let Some(receipt) = &c.model.receipt {
        return super::receipt_code::show(c, body, receipt);
    }

    let rows = c.model.rows();
    let Some((newest, others)) = rows.split_last() else {
        let greeting = c.localize("welcome");
        c.draw_label(
            rect,
            Align2::CENTER_CENTER,
            greeting,
            theme::bold_font(54.0),
            c.palette.text,
        );
        return;
    };

    let large = bottom_strip(rect, 210.0).with_max_y(rect.bottom() - 90.0);
    c.fill_rounded(large, c.palette.newest);
    show_item_row(c, pad_sides(large, SPACE_L), newest, 38.0);

    let mut free = body.with_max_y(large.top() - 8.0);
    let mut take = |height: f32| {
        let place = bottom_strip(free, height);
        free.max.y -= height;
        (place.top() >= free.top()).then_some(place)
    };
    for offer in &c.model.sale.offers {
        if let Some(place) = take(40.0) {
            let label = offer.label(c.locale());
            show_amount(c, place, &label, -offer.amount, 24.0, c.palette.money);
        }
    }
    for row in others.iter().rev() {
        if let Some(place) = take(62.0) {
            show_item_row(c, place, row, 26.0);
        }
    }

    if let Some(hint) = view.hints.first() {
        let place = bottom_strip(rect, 66.0);
        c.fill_rounded(place, c.palette.money_bg);
        let text = promotion_hint_text(c, hint);
        c.draw_text_left(
            place.shrink(SPACE_M),
            &text,
            theme::bold_font(22.0),
            c.palette.money,
        );
    }
}

fn show_item_row(c: &mut Canvas<'_>, rect: Rect, row: &Row, size: f32) {
    let line = &row.line;
    let picture = left_square(rect, size * 1.7);
    c.draw_item_image(picture, &line.description, &line.department.0);

    let mut rect = rect.with_min_x(picture.right() + SPACE_M);
    if !line.detail.variant.is_empty() {
        let below;
        (rect, below) = rect.split_top_bottom_at_fraction(0.58);
        let font = theme::text(size * 0.75);
        c.draw_text_left(below, &line.detail.variant, font, c.palette.text);
    }

    let name = crate::status::with_quantity(c.model, line.quantity, line.product_name());
    show_amount(c, rect, &name, row.amount(), size, c.palette.text);
}

fn show_amount(c: &mut Canvas<'_>, rect: Rect, name: &str, amount: Money, size: f32, ink: Color32) {
    let font = theme::bold_font(size);
    let amount = c.format_amount(amount);
    let at = c.draw_text_right(rect, &amount, font.clone(), ink);

    let rows = if rect.height() >= 2.4 * size { 2 } else { 1 };
    let rest = rect.with_max_x(at.left() - SPACE_M);
    c.draw_paragraph(rest, Align2::LEFT_CENTER, name, font, ink, rows);
}

fn show_amount_due(c: &mut Canvas<'_>, rect: Rect) {
    let text_color = c.palette.surface;
    let (amount, message) = match (&c.model.receipt, c.model.balance_due()) {
        (Some(receipt), _) if !cash_due_to_customer(receipt).is_zero() => {
            (Some(cash_due_to_customer(receipt)), "your-change")
        }
        (Some(_), _) => (None, "thank-you"),
        (None, Some(rest)) if c.model.pending_card_request().is_some() => {
            (Some(rest), "card-waiting")
        }
        (None, Some(rest)) => (Some(rest), "card-or-cash"),
        (None, None) => (None, "welcome"),
    };

    let middle = Rect::from_center_size(rect.center(), vec2(rect.width(), 120.0));
    if let Some(amount) = amount {
        let amount = c.format_total(amount);
        c.draw_text_right(middle, &amount, theme::bold_font(96.0), text_color);
    }

    let saved = c.model.totals().map(|totals| totals.discount);
    if let Some(saved) = saved.filter(|saved| !saved.is_zero()) {
        let message = t!(c, "saved", amount = saved);
        let above = middle.translate(vec2(0.0, -90.0));
        c.draw_text_right(above, &message, theme::bold_font(28.0), text_color);
    }

    let below = rect.with_min_y(middle.bottom() + SPACE_XL);
    let message = c.localize(message);
    c.draw_paragraph(
        below,
        Align2::RIGHT_TOP,
        message,
        theme::text(28.0),
        text_color,
        3,
    );
}
