//! The payment screen: the tenders so far, each with a void button, and the card terminal's status.

use egui::{Align2, Rect, pos2, vec2};
use lucide_icons::Icon;
use model::Tender;

use super::canvas::{Button, ButtonKind, Canvas};
use super::cart::show_void_button;
use super::keypad::{self, KeypadKind};
use super::layout::{grid_cells, split_bottom, split_right, split_top};
use super::panel::tender_name;
use crate::commands::Action;
use crate::message::{Message, VoidTarget};
use crate::theme;

const TENDER_HEIGHT: f32 = 52.0;
const TENDERS_SHOWN: usize = 4;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    if c.model.pending_card_request().is_some() {
        return show_card_request(c, rect);
    }
    let (top, body) = split_top(rect, 50.0);
    let due = c
        .model
        .balance_due()
        .map(|due| c.format_total(if due.is_negative() { -due } else { due }))
        .unwrap_or_default();
    let owed = c.model.balance_due().is_some_and(|rest| rest.is_negative());
    let text = if owed {
        c.localize("to-give-back")
    } else {
        c.localize("to-pay")
    };
    let text = format!("{text} {due}");
    c.draw_text_left(top, &text, theme::bold_font(34.0), c.palette.text);
    let back =
        Rect::from_min_max(pos2(top.right() - 118.0, top.top()), top.max).shrink2(vec2(0.0, 3.0));
    let label = c.localize("do-back");
    if c.button(back, &Button::new(label).icon(Icon::ArrowLeft)) {
        c.out.push(Message::Do(Action::Back));
    }
    let tenders = c
        .model
        .cart()
        .map(|cart| cart.tenders.clone())
        .unwrap_or_default();
    // The tenders are listed next to the keypad, so that the keypad never moves.
    let (parts, rest) = split_right(body, body.width() * 0.5);
    let pages = tenders.len().div_ceil(TENDERS_SHOWN).max(1);
    let end = tenders.len() - c.model.tender_page % pages * TENDERS_SHOWN;
    if pages > 1 {
        let label = c.localize("other-parts");
        if c.button(split_bottom(parts, TENDER_HEIGHT).1, &Button::new(label)) {
            c.out.push(Message::NextTenderPage);
        }
    }
    let shown = (1..)
        .zip(&tenders[..end])
        .skip(end.saturating_sub(TENDERS_SHOWN));
    for (i, (number, tender)) in shown.enumerate() {
        let at = pos2(parts.left(), parts.top() + TENDER_HEIGHT * i as f32);
        show_tender(
            c,
            Rect::from_min_size(at, vec2(parts.width(), TENDER_HEIGHT - 6.0)),
            number,
            tender,
        );
    }
    keypad::show(c, rest, KeypadKind::Amount);
}

/// Draws a tender with a × button that voids it.
fn show_tender(c: &mut Canvas<'_>, rect: Rect, number: u32, tender: &Tender) {
    let is_card = matches!(tender, Tender::Card { .. });
    let (fill, text_color) = if is_card {
        (c.palette.accent_bg, c.palette.accent_text)
    } else {
        (c.palette.money_bg, c.palette.money)
    };
    c.fill_rect(rect, theme::CORNER_RADIUS, fill);
    let (inner, cross) = split_right(rect.with_min_x(rect.left() + theme::SPACE_S), 48.0);
    let name = tender_name(c, tender.kind());
    let detail = match tender {
        Tender::Card { card, .. } => {
            let brand = card.approval.brand.clone().unwrap_or_default();
            let digits = card.approval.last_four.clone().unwrap_or_default();
            let later = if card.approval.charge_at.is_some() {
                c.localize("charged-later")
            } else {
                ""
            };
            format!("{brand} {digits} {later}")
        }
        Tender::GiftCard { balance, .. } => {
            let balance = c.format_total(*balance);
            c.localize_with_args("left-on-card", &[("amount", &balance)])
        }
        _ => String::new(),
    };
    let line = if detail.is_empty() {
        inner
    } else {
        inner.with_max_y(inner.center().y + 3.0)
    };
    let amount = c.format_amount(tender.amount());
    let at = c.draw_text_right(
        line,
        &amount,
        theme::bold_font(theme::FONT_SIZE_NAME),
        text_color,
    );
    c.draw_text_left(
        line.with_max_x(at.left() - theme::SPACE_S),
        name,
        theme::bold_font(theme::FONT_SIZE_BODY),
        text_color,
    );
    if !detail.is_empty() {
        c.draw_text_left(
            inner.with_min_y(line.bottom()),
            detail.trim(),
            theme::text(theme::FONT_SIZE_SMALL),
            text_color,
        );
    }
    show_void_button(c, cross, name, VoidTarget::Tender(number));
}

/// Draws the pending card request and the buttons to cancel or abandon it.
fn show_card_request(c: &mut Canvas<'_>, rect: Rect) {
    let Some(open) = c.model.pending_card_request().cloned() else {
        return;
    };
    let (body, keys) = split_bottom(rect, 74.0);
    c.draw_frame(
        body,
        c.palette.accent_bg,
        c.palette.accent,
        theme::FOCUS_RING_WIDTH,
    );
    let inner = body.shrink(theme::SPACE_XL);
    let (above, below) = split_top(inner, 96.0);
    let icon = above.with_max_x(above.left() + 76.0);
    c.draw_icon(icon, Icon::CreditCard, 64.0, c.palette.accent_text);
    let amount = c.format_total(open.request.operation.amount());
    let at = above.with_min_x(icon.right() + theme::SPACE_L);
    c.draw_text_left(
        at,
        &amount,
        theme::bold_font(theme::FONT_SIZE_TOTAL),
        c.palette.text,
    );
    let text = match (&open.unknown_reason, open.canceled) {
        (Some(doubt), _) => {
            let hint = c.localize("card-doubt");
            format!("{doubt} {hint}")
        }
        (None, true) => c.localize("card-cancelling").to_owned(),
        (None, false) => {
            let prompt = c
                .model
                .view
                .as_ref()
                .and_then(|view| view.terminal_prompt.clone());
            prompt.unwrap_or_else(|| c.localize("card-waiting").to_owned())
        }
    };
    let font = theme::bold_font(theme::FONT_SIZE_LARGE);
    c.draw_paragraph(
        below,
        Align2::LEFT_TOP,
        &text,
        font,
        c.palette.accent_text,
        4,
    );
    let places: Vec<Rect> = grid_cells(keys, 2, 1).collect();
    let label = c.localize("do-cancel-card");
    if c.button(places[0], &Button::new(label).key("Esc").size(18.0)) {
        c.out.push(Message::Do(Action::CancelCard));
    }
    let label = c.localize("do-leave-card");
    let kind = if open.unknown_reason.is_some() {
        ButtonKind::Card
    } else {
        ButtonKind::Plain
    };
    if c.button(places[1], &Button::new(label).size(18.0).kind(kind)) {
        c.out.push(Message::Do(Action::AbandonCardPayment));
    }
}
