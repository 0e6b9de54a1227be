//! The payment screen: the tenders so far, each with a void button, next to the keypad for cash.

use egui::Rect;
use model::Tender;

use super::canvas::Canvas;
use super::cart::show_void_button;
use super::keypad::{self, KeypadKind};
use super::layout::{nth_row, split_bottom, split_right};
use crate::message::{Message, VoidTarget};
use crate::theme;

const TENDER_HEIGHT: f32 = 52.0;
const TENDERS_SHOWN: usize = 4;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    if let Some(open) = c.model.pending_card_request() {
        return super::payment_panels::show_card_request(c, rect, open);
    }
    if let Some(amount) = c.model.standalone_request() {
        return super::payment_panels::show_standalone(c, rect, amount);
    }

    let due = c.model.balance_due().map(|due| c.format_total(due.abs()));
    let label = c.localize(c.model.balance_label_id());
    super::panel::show_title(c, rect, &format!("{label} {}", due.unwrap_or_default()));

    let tenders = c.model.cart().map_or(&[][..], |cart| &cart.tenders);
    let parts = keypad::show(c, KeypadKind::Amount);

    let pages = tenders.len().div_ceil(TENDERS_SHOWN).max(1);
    let end = tenders.len() - c.model.tender_page % pages * TENDERS_SHOWN;
    if pages > 1 {
        c.button_for(
            split_bottom(parts, TENDER_HEIGHT).1,
            c.labeled("other-parts"),
            Message::NextTenderPage,
        );
    }

    let shown = (1..)
        .zip(&tenders[..end])
        .skip(end.saturating_sub(TENDERS_SHOWN));
    for (i, (number, tender)) in shown.enumerate() {
        let mut place = nth_row(parts, i, TENDER_HEIGHT);
        place.max.y -= 6.0;
        show_tender(c, place, number, tender);
    }
}

/// Draws a tender with a × button that voids it.
fn show_tender(c: &mut Canvas<'_>, rect: Rect, number: u32, tender: &Tender) {
    let kind = tender.kind();
    let (fill, text_color) = if tender.amount().is_negative() {
        (c.palette.refund_bg, c.palette.refund_text)
    } else if kind.is_card() {
        (c.palette.accent_bg, c.palette.accent_text)
    } else {
        (c.palette.money_bg, c.palette.money)
    };
    c.fill_rounded(rect, fill);

    let (inner, cross) = split_right(rect.with_min_x(rect.left() + theme::SPACE_S), 48.0);
    let name = kind.localize(c.locale());
    let detail = if let Some(card) = tender.card() {
        let brand = card.approval.brand.clone().unwrap_or_default();
        let digits = card.approval.last_four.clone().unwrap_or_default();
        let later = if tender.is_approved_offline() {
            c.localize("approved-offline")
        } else {
            ""
        };
        format!("{brand} {digits} {later}")
    } else if let Some((_, balance)) = tender.gift_card() {
        let balance = c.format_total(balance);
        t!(c, "left-on-card", amount = balance)
    } else {
        let given = tender.foreign_amount();
        given.map(|given| c.format_total(given)).unwrap_or_default()
    };

    let line = if detail.is_empty() {
        inner
    } else {
        inner.with_max_y(inner.center().y + 3.0)
    };
    let amount = c.format_amount(tender.amount());
    let at = c.draw_text_right(line, &amount, theme::name_bold(), text_color);
    c.draw_text_left(
        line.with_max_x(at.left() - theme::SPACE_S),
        name,
        theme::body_bold(),
        text_color,
    );

    if !detail.is_empty() {
        c.draw_text_left(
            inner.with_min_y(line.bottom()),
            detail.trim(),
            theme::small_text(),
            text_color,
        );
    }

    if !tender.is_rounding() {
        show_void_button(c, cross, name, VoidTarget::Tender(number));
    }
}
