//! The screen shown after payment. The change due is its most prominent element.

use egui::{Align2, Rect, pos2, vec2};
use model::Receipt;
use money::Money;

use super::canvas::{Button, ButtonKind, Canvas};
use super::keys::{current_notice, show_input_line, without_zero_cents};
use super::layout::grid_cells;
use super::panel::tender_name;
use crate::commands::{Action, command_info};
use crate::message::Message;
use crate::numbers::{cash_due_to_customer, change_breakdown};
use crate::theme;

const ENTRY_HEIGHT: f32 = 60.0;
const KEYS_HEIGHT: f32 = 78.0;
const DENOMINATION_WIDTH: f32 = 136.0;
const DENOMINATION_HEIGHT: f32 = 62.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    let Some(receipt) = c.model.receipt.clone() else {
        return;
    };
    let text_color = c.palette.on_confirm;
    c.fill_rect(rect, theme::CORNER_RADIUS, c.palette.confirm);
    let inner = rect.shrink2(vec2(48.0, 36.0));
    let returned = cash_due_to_customer(&receipt);
    let is_change = !returned.is_zero();
    let title = if is_change {
        c.localize("give-back")
    } else {
        c.localize("paid")
    };
    let top = inner.with_max_y(inner.top() + 44.0);
    c.draw_text_left(top, title, theme::bold_font(34.0), text_color);
    if !c.model.entry.is_empty() || current_notice(c).is_some() {
        let beside = top.with_min_x(top.left() + top.width() / 3.0);
        show_input_line(c, beside.with_min_y(top.bottom() - ENTRY_HEIGHT));
    }
    let keys = inner.with_min_y(inner.bottom() - KEYS_HEIGHT);
    let middle = Rect::from_min_max(
        pos2(inner.left(), top.bottom()),
        pos2(inner.right(), keys.top() - theme::SPACE_XL),
    );
    let amount = if is_change {
        returned
    } else {
        receipt.totals.total
    };
    let facts = middle.with_min_y(middle.bottom() - 40.0);
    let pieces = Rect::from_min_max(
        pos2(
            middle.left(),
            facts.top() - DENOMINATION_HEIGHT - theme::SPACE_L,
        ),
        pos2(middle.right(), facts.top() - theme::SPACE_L),
    );
    let large = middle.with_max_y(pieces.top() - theme::SPACE_M);
    let size = theme::FONT_SIZE_CHANGE.min(large.height() * 0.95);
    let text = c.format_total(amount);
    c.draw_text_left(large, &text, theme::bold_font(size), text_color);
    if is_change {
        show_denominations(c, pieces, returned);
    }
    let caption = payment_summary(c, &receipt);
    c.draw_text_left(facts, &caption, theme::text(24.0), text_color);
    show_buttons(c, keys);
}

/// Draws the bills and coins that make up the change.
fn show_denominations(c: &mut Canvas<'_>, rect: Rect, change: Money) {
    let text_color = c.palette.on_confirm;
    let pieces = change_breakdown(change);
    let slot_width = rect.width() / pieces.len().max(1) as f32;
    let width = DENOMINATION_WIDTH.min(slot_width - theme::SPACE_M);
    for (i, (count, value)) in pieces.into_iter().enumerate() {
        let left = rect.left() + (width + theme::SPACE_M) * i as f32;
        let size = vec2(width, DENOMINATION_HEIGHT);
        let place = Rect::from_min_size(pos2(left, rect.top()), size);
        c.fill_rect(place, theme::CORNER_RADIUS, text_color.gamma_multiply(0.16));
        let caption = format!("{count} × {}", without_zero_cents(&c.format_total(value)));
        let font = theme::bold_font(24.0);
        c.draw_label(
            place.shrink(6.0),
            Align2::CENTER_CENTER,
            &caption,
            font,
            text_color,
        );
    }
}

/// Returns a summary of the tenders, savings, points and receipt number.
fn payment_summary(c: &Canvas<'_>, receipt: &Receipt) -> String {
    let mut parts: Vec<String> = receipt
        .tenders
        .iter()
        .filter(|tender| tender.kind() != "rounding")
        .map(|tender| {
            format!(
                "{} {}",
                tender_name(c, tender.kind()),
                c.format_total(tender.amount())
            )
        })
        .collect();
    if !receipt.totals.discount.is_zero() {
        let saved = c.format_total(receipt.totals.discount);
        parts.push(c.localize_with_args("saved", &[("amount", &saved)]));
    }
    let points = receipt.totals.points_total();
    if points != 0 {
        parts.push(c.localize_with_args("points", &[("count", &points.to_string())]));
    }
    parts.push(receipt.id.to_string());
    parts.join(" · ")
}

fn show_buttons(c: &mut Canvas<'_>, rect: Rect) {
    let text_color = c.palette.on_confirm;
    let places: Vec<Rect> = grid_cells(rect, 6, 1).collect();
    let next = c.localize("next-customer");
    if c.button(
        places[0].union(places[1]),
        &Button::new(next).kind(ButtonKind::OnConfirm).size(22.0),
    ) {
        c.out.push(Message::Do(Action::Submit));
    }
    for (place, action) in places[2..].iter().zip([
        Action::Print,
        Action::Email,
        Action::GiftReceipt,
        Action::VoidReceipt,
    ]) {
        let row = command_info(action);
        let label = c.localize(row.label_id);
        let mut button = Button::new(label)
            .icon(row.icon)
            .kind(ButtonKind::Confirm)
            .size(18.0);
        button.key = row.key.map(|key| key.name());
        if c.button(*place, &button) {
            c.out.push(Message::Do(action));
        }
        c.draw_frame(*place, egui::Color32::TRANSPARENT, text_color, 1.0);
    }
}
