//! The customer display: the most recent items, the savings and the amount due.

use std::cell::RefCell;

use egui::{Align2, Rect, Ui, pos2, vec2};
use model::Line;
use money::Money;

use super::canvas::Canvas;
use super::cart::promotion_hint_text;
use crate::numbers::cash_due_to_customer;
use crate::state::Model;
use crate::theme;

const LINES_SHOWN: usize = 4;

pub fn view(model: &Model, ui: &mut Ui) {
    let full = ui.max_rect();
    let mut out = Vec::new();
    let truncated = RefCell::default();
    let mut canvas = Canvas::new(ui, model, &mut out, &truncated);
    let c = &mut canvas;
    c.fill_rect(full, 0.0, c.palette.surface);
    let at = full.left() + full.width() * 0.63;
    show_items(c, full.with_max_x(at).shrink(theme::SPACE_XL));
    let side = full.with_min_x(at);
    c.fill_rect(side, 0.0, c.palette.text);
    show_amount_due(c, side.shrink(theme::SPACE_XL));
}

fn show_items(c: &mut Canvas<'_>, rect: Rect) {
    let Some(view) = c.model.view.clone() else {
        return;
    };
    let top = rect.with_max_y(rect.top() + 40.0);
    c.draw_text_left(
        top,
        &view.store_name,
        theme::text(24.0),
        c.palette.text_muted,
    );
    if let Some(receipt) = &c.model.receipt {
        return super::receipt_code::show(c, rect.with_min_y(top.bottom()), receipt);
    }
    let newest = c.model.newest_line().cloned();
    let Some(newest) = newest else {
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
    let totals = view.totals.clone();
    let cost = |line: u32| {
        let lines = totals.iter().flat_map(|totals| &totals.lines);
        lines
            .into_iter()
            .find(|total| total.line == line)
            .map(|total| total.net())
    };
    let large = Rect::from_min_max(
        pos2(rect.left(), rect.bottom() - 210.0),
        pos2(rect.right(), rect.bottom() - 90.0),
    );
    c.fill_rect(large, theme::CORNER_RADIUS, c.palette.newest);
    let others: Vec<_> = c
        .model
        .lines()
        .into_iter()
        .filter(|line| line.number != newest.number)
        .cloned()
        .collect();
    for (back, line) in others.iter().rev().take(LINES_SHOWN).enumerate() {
        let bottom = large.top() - 8.0 - 62.0 * back as f32;
        if bottom - 62.0 < top.bottom() {
            break;
        }
        let row = Rect::from_min_max(pos2(rect.left(), bottom - 62.0), pos2(rect.right(), bottom));
        show_item_row(c, row, line, cost(line.number), 26.0);
    }
    show_item_row(
        c,
        large.shrink2(vec2(theme::SPACE_L, 0.0)),
        &newest,
        cost(newest.number),
        38.0,
    );
    show_promotion_hint(c, rect, &view);
}

fn show_promotion_hint(c: &mut Canvas<'_>, rect: Rect, view: &api::LaneView) {
    if let Some(hint) = view.hints.first() {
        let place = rect.with_min_y(rect.bottom() - 66.0);
        c.fill_rect(place, theme::CORNER_RADIUS, c.palette.money_bg);
        let text = promotion_hint_text(c, hint);
        c.draw_text_left(
            place.shrink(theme::SPACE_M),
            &text,
            theme::bold_font(22.0),
            c.palette.money,
        );
    }
}

fn show_item_row(c: &mut Canvas<'_>, rect: Rect, line: &Line, cost: Option<Money>, size: f32) {
    let side = size * 1.7;
    let picture = Rect::from_center_size(
        pos2(rect.left() + side / 2.0, rect.center().y),
        vec2(side, side),
    );
    c.draw_item_image(picture, &line.description, &line.department.0);
    let name = &match line.quantity.pieces() {
        Some(1) => line.description.clone(),
        Some(pieces) => format!("{pieces}× {}", line.description),
        None => format!(
            "{} {}",
            c.model.locale().format_decimal(line.quantity),
            line.description
        ),
    };
    let text_rect = rect
        .with_min_x(picture.right() + theme::SPACE_M)
        .with_max_x(rect.right() - 130.0);
    let rows = if rect.height() >= 2.4 * size { 2 } else { 1 };
    c.draw_paragraph(
        text_rect,
        Align2::LEFT_CENTER,
        name,
        theme::bold_font(size),
        c.palette.text,
        rows,
    );
    if let Some(cost) = cost {
        let cost = c.format_amount(cost);
        c.draw_label(
            rect.with_min_x(rect.right() - 126.0),
            Align2::RIGHT_CENTER,
            &cost,
            theme::bold_font(size),
            c.palette.text,
        );
    }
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
    let saved = c
        .model
        .view
        .as_ref()
        .and_then(|view| view.totals.as_ref().map(|totals| totals.discount));
    if let Some(saved) = saved.filter(|saved| !saved.is_zero()) {
        let saved = c.format_total(saved);
        let message = c.localize_with_args("saved", &[("amount", &saved)]);
        let above = middle.translate(vec2(0.0, -90.0));
        c.draw_text_right(above, &message, theme::bold_font(28.0), text_color);
    }
    let below = Rect::from_min_max(
        pos2(rect.left(), middle.bottom() + theme::SPACE_XL),
        rect.max,
    );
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
