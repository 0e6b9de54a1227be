//! The sale is paid: what goes back to the customer is the largest thing there is.

use egui::{Align2, Rect, pos2, vec2};
use money::Money;
use sale::Receipt;

use super::canvas::{Button, ButtonKind, Canvas};
use super::keys::{entry, said, short};
use super::layout::grid;
use super::panel::tender_word;
use crate::commands::{Action, info};
use crate::message::Message;
use crate::numbers::{given_back, given_in};
use crate::theme;

const ENTRY_HEIGHT: f32 = 60.0;
const KEYS_HEIGHT: f32 = 78.0;
const PIECE_WIDTH: f32 = 136.0;
const PIECE_HEIGHT: f32 = 62.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    let Some(receipt) = c.model.receipt.clone() else {
        return;
    };
    let ink = c.look.on_go;
    c.fill(rect, theme::RADIUS, c.look.go);
    let inner = rect.shrink2(vec2(48.0, 36.0));
    let back = given_back(&receipt);
    let is_change = !back.is_zero();
    let title = if is_change {
        c.say("give-back")
    } else {
        c.say("paid")
    };
    let top = inner.with_max_y(inner.top() + 44.0);
    c.left(top, title, theme::strong(34.0), ink);
    if !c.model.entry.is_empty() || said(c).is_some() {
        let beside = top.with_min_x(top.left() + top.width() / 3.0);
        entry(c, beside.with_min_y(top.bottom() - ENTRY_HEIGHT));
    }
    let keys = inner.with_min_y(inner.bottom() - KEYS_HEIGHT);
    let middle = Rect::from_min_max(
        pos2(inner.left(), top.bottom()),
        pos2(inner.right(), keys.top() - theme::SPACE_XL),
    );
    let amount = if is_change {
        back
    } else {
        receipt.totals.total
    };
    let facts = middle.with_min_y(middle.bottom() - 40.0);
    let pieces = Rect::from_min_max(
        pos2(middle.left(), facts.top() - PIECE_HEIGHT - theme::SPACE_L),
        pos2(middle.right(), facts.top() - theme::SPACE_L),
    );
    let large = middle.with_max_y(pieces.top() - theme::SPACE_M);
    let size = theme::SIZE_CHANGE.min(large.height() * 0.95);
    let text = c.total(amount);
    c.left(large, &text, theme::strong(size), ink);
    if is_change {
        show_pieces(c, pieces, back);
    }
    let words = paid_with(c, &receipt);
    c.left(facts, &words, theme::text(24.0), ink);
    show_keys(c, keys);
}

/// In which notes and coins it is given back.
fn show_pieces(c: &mut Canvas<'_>, rect: Rect, change: Money) {
    let ink = c.look.on_go;
    let pieces = given_in(change);
    let room = rect.width() / pieces.len().max(1) as f32;
    let width = PIECE_WIDTH.min(room - theme::SPACE_M);
    for (i, (count, value)) in pieces.into_iter().enumerate() {
        let left = rect.left() + (width + theme::SPACE_M) * i as f32;
        let size = vec2(width, PIECE_HEIGHT);
        let place = Rect::from_min_size(pos2(left, rect.top()), size);
        c.fill(place, theme::RADIUS, ink.gamma_multiply(0.16));
        let words = format!("{count} × {}", short(&c.total(value)));
        let font = theme::strong(24.0);
        c.label(place.shrink(6.0), Align2::CENTER_CENTER, &words, font, ink);
    }
}

/// What it was paid with, what was saved, and the receipt's number.
fn paid_with(c: &Canvas<'_>, receipt: &Receipt) -> String {
    let mut parts: Vec<String> = receipt
        .tenders
        .iter()
        .filter(|tender| tender.kind() != "rounding")
        .map(|tender| {
            format!(
                "{} {}",
                tender_word(c, tender.kind()),
                c.total(tender.amount())
            )
        })
        .collect();
    if !receipt.totals.discount.is_zero() {
        let saved = c.total(receipt.totals.discount);
        parts.push(c.fill_in("saved", &[("amount", &saved)]));
    }
    let points = receipt.totals.points_total();
    if points != 0 {
        parts.push(c.fill_in("points", &[("count", &points.to_string())]));
    }
    parts.push(receipt.id.clone());
    parts.join(" · ")
}

fn show_keys(c: &mut Canvas<'_>, rect: Rect) {
    let ink = c.look.on_go;
    let places: Vec<Rect> = grid(rect, 6, 1).collect();
    let next = c.say("next-customer");
    if c.button(
        places[0].union(places[1]),
        &Button::new(next).kind(ButtonKind::OnGo).size(22.0),
    ) {
        c.out.push(Message::Do(Action::Submit));
    }
    for (place, action) in places[2..].iter().zip([
        Action::Print,
        Action::Email,
        Action::GiftReceipt,
        Action::VoidReceipt,
    ]) {
        let row = info(action);
        let label = c.say(row.text);
        let mut button = Button::new(label)
            .icon(row.icon)
            .kind(ButtonKind::Go)
            .size(18.0);
        button.key = row.key.map(|key| key.name());
        if c.button(*place, &button) {
            c.out.push(Message::Do(action));
        }
        c.framed(*place, egui::Color32::TRANSPARENT, ink, 1.0);
    }
}
