//! Paying: what was handed over, each part with its own way back, and what the card terminal does.

use egui::{Align2, Rect, pos2, vec2};
use lucide_icons::Icon;
use sale::Tender;

use super::canvas::{Button, ButtonKind, Canvas};
use super::cart::take_back;
use super::keypad::{self, Pad};
use super::layout::{grid, split_bottom, split_right, split_top};
use super::panel::tender_word;
use crate::commands::Action;
use crate::message::{Message, Part};
use crate::theme;

const PART_HEIGHT: f32 = 52.0;
const PARTS_SHOWN: usize = 4;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    if c.model.card().is_some() {
        return card(c, rect);
    }
    let (top, body) = split_top(rect, 50.0);
    let due = c
        .model
        .rest()
        .map(|due| c.total(if due.is_negative() { -due } else { due }))
        .unwrap_or_default();
    let owed = c.model.rest().is_some_and(|rest| rest.is_negative());
    let words = if owed {
        c.say("to-give-back")
    } else {
        c.say("to-pay")
    };
    let words = format!("{words} {due}");
    c.left(top, &words, theme::strong(34.0), c.look.ink);
    let back =
        Rect::from_min_max(pos2(top.right() - 118.0, top.top()), top.max).shrink2(vec2(0.0, 3.0));
    let label = c.say("do-back");
    if c.button(back, &Button::new(label).icon(Icon::ArrowLeft)) {
        c.out.push(Message::Do(Action::Back));
    }
    let tenders = c
        .model
        .cart()
        .map(|cart| cart.tenders.clone())
        .unwrap_or_default();
    // The parts stand beside the keypad, which stays where it is however many there are.
    let (parts, rest) = split_right(body, body.width() * 0.5);
    let pages = tenders.len().div_ceil(PARTS_SHOWN).max(1);
    let end = tenders.len() - c.model.parts_page % pages * PARTS_SHOWN;
    if pages > 1 {
        let label = c.say("other-parts");
        if c.button(split_bottom(parts, PART_HEIGHT).1, &Button::new(label)) {
            c.out.push(Message::OtherParts);
        }
    }
    let shown = (1..)
        .zip(&tenders[..end])
        .skip(end.saturating_sub(PARTS_SHOWN));
    for (i, (number, tender)) in shown.enumerate() {
        let at = pos2(parts.left(), parts.top() + PART_HEIGHT * i as f32);
        part(
            c,
            Rect::from_min_size(at, vec2(parts.width(), PART_HEIGHT - 6.0)),
            number,
            tender,
        );
    }
    keypad::show(c, rest, Pad::Amount);
}

/// What was handed over, with a × that gives it back.
fn part(c: &mut Canvas<'_>, rect: Rect, number: u32, tender: &Tender) {
    let is_card = matches!(tender, Tender::Card { .. });
    let (fill, ink) = match is_card {
        true => (c.look.choice_wash, c.look.choice_ink),
        false => (c.look.money_wash, c.look.money),
    };
    c.fill(rect, theme::RADIUS, fill);
    let (inner, cross) = split_right(rect.with_min_x(rect.left() + theme::SPACE_S), 48.0);
    let word = tender_word(c, tender.kind());
    let detail = match tender {
        Tender::Card { card, .. } => {
            let brand = card.approval.brand.clone().unwrap_or_default();
            let digits = card.approval.last_four.clone().unwrap_or_default();
            let later = if card.approval.charge_at.is_some() {
                c.say("charged-later")
            } else {
                ""
            };
            format!("{brand} {digits} {later}")
        }
        Tender::GiftCard { left, .. } => {
            let left = c.total(*left);
            c.fill_in("left-on-card", &[("amount", &left)])
        }
        _ => String::new(),
    };
    let line = match detail.is_empty() {
        true => inner,
        false => inner.with_max_y(inner.center().y + 3.0),
    };
    let amount = c.amount(tender.amount());
    let at = c.right(line, &amount, theme::strong(theme::SIZE_NAME), ink);
    c.left(
        line.with_max_x(at.left() - theme::SPACE_S),
        word,
        theme::strong(theme::SIZE_BODY),
        ink,
    );
    if !detail.is_empty() {
        c.left(
            inner.with_min_y(line.bottom()),
            detail.trim(),
            theme::text(theme::SIZE_SMALL),
            ink,
        );
    }
    take_back(c, cross, word, Part::Tender(number));
}

/// What the terminal is asked, and what can be done about it.
fn card(c: &mut Canvas<'_>, rect: Rect) {
    let Some(open) = c.model.card().cloned() else {
        return;
    };
    let (body, keys) = split_bottom(rect, 74.0);
    c.framed(body, c.look.choice_wash, c.look.choice, theme::FOCUS);
    let inner = body.shrink(theme::SPACE_XL);
    let (above, below) = split_top(inner, 96.0);
    let icon = above.with_max_x(above.left() + 76.0);
    c.icon(icon, Icon::CreditCard, 64.0, c.look.choice_ink);
    let amount = c.total(open.ask.work.amount());
    let at = above.with_min_x(icon.right() + theme::SPACE_L);
    c.left(at, &amount, theme::strong(theme::SIZE_TOTAL), c.look.ink);
    let words = match (&open.doubt, open.cancelled) {
        (Some(doubt), _) => {
            let hint = c.say("card-doubt");
            format!("{doubt} {hint}")
        }
        (None, true) => c.say("card-cancelling").to_owned(),
        (None, false) => {
            let prompt = c
                .model
                .view
                .as_ref()
                .and_then(|view| view.terminal_prompt.clone());
            prompt.unwrap_or_else(|| c.say("card-waiting").to_owned())
        }
    };
    let font = theme::strong(theme::SIZE_LARGE);
    c.paragraph(below, Align2::LEFT_TOP, &words, font, c.look.choice_ink, 4);
    let places: Vec<Rect> = grid(keys, 2, 1).collect();
    let label = c.say("do-cancel-card");
    if c.button(places[0], &Button::new(label).key("Esc").size(18.0)) {
        c.out.push(Message::Do(Action::CancelCard));
    }
    let label = c.say("do-leave-card");
    let kind = if open.doubt.is_some() {
        ButtonKind::Card
    } else {
        ButtonKind::Plain
    };
    if c.button(places[1], &Button::new(label).size(18.0).kind(kind)) {
        c.out.push(Message::Do(Action::LeaveCard));
    }
}
