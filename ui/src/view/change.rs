//! The screen shown after payment. Each outcome has its own look, and only cash to hand over is shown in the
//! largest type.

use egui::{Align2, Color32, Rect, pos2, vec2};
use itertools::Itertools;
use lucide_icons::Icon;
use model::{Receipt, Tender, TenderLocation};
use money::Money;

use super::canvas::{ButtonKind, Canvas};
use super::keys::show_input_line;
use super::layout::{grid_cells, left_strip, split_bottom, split_right, split_top};
use super::receipt_code;
use crate::commands::{Action, command_info};
use crate::message::Message;
use crate::numbers::{cash_due_to_customer, change_breakdown};
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XL, SPACE_XS};

const HEADER_HEIGHT: f32 = 60.0;
const KEYS_HEIGHT: f32 = 78.0;
/// A narrower button needs the room of its icon for a second row of text.
const ICON_BUTTON_WIDTH_MIN: f32 = 140.0;
const SUMMARY_HEIGHT: f32 = 60.0;
const DENOMINATION_WIDTH: f32 = 136.0;
const DENOMINATION_HEIGHT: f32 = 62.0;
const CODE_WIDTH: f32 = 350.0;
const ICON_SIZE: f32 = 168.0;
const FONT_SIZE_HEADLINE: f32 = 64.0;
/// The width of a digit, as a fraction of the font size.
const DIGIT_WIDTH: f32 = 0.58;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    let Some(receipt) = c.model.receipt.as_deref() else {
        return;
    };
    let cash = cash_due_to_customer(receipt);
    let is_refund = receipt.totals.total.is_negative();
    let has_cash = !cash.is_zero();

    let p = c.palette;
    let (fill, ink, button, next_button) = match (is_refund, has_cash) {
        (false, true) => (
            p.confirm,
            p.on_confirm,
            ButtonKind::Confirm,
            ButtonKind::OnConfirm,
        ),
        (false, false) => (p.surface, p.text, ButtonKind::Plain, ButtonKind::Confirm),
        (true, true) => (p.refund, p.on_refund, ButtonKind::Refund, ButtonKind::Plain),
        (true, false) => (
            p.refund_bg,
            p.refund_text,
            ButtonKind::Plain,
            ButtonKind::Refund,
        ),
    };
    c.draw_frame(rect, fill, p.divider, p.border_width);

    let (body, keys) = split_bottom(rect.shrink2(vec2(40.0, 28.0)), KEYS_HEIGHT);
    let (header, mut body) = split_top(body.with_max_y(body.bottom() - SPACE_M), HEADER_HEIGHT);
    let mut messages = header
        .union(body)
        .with_min_x(header.left() + header.width() * 0.4);
    if !c.model.entry.is_empty() {
        let entry;
        (entry, messages) = split_top(messages, HEADER_HEIGHT);
        show_input_line(c, entry);
    }
    body.min.y = body.top().max(super::notice::show(c, messages).top());

    if !c.model.has_printer() {
        let code;
        (body, code) = if body.width() > body.height() {
            split_right(body, CODE_WIDTH + SPACE_L)
        } else {
            split_bottom(body, CODE_WIDTH + 40.0)
        };
        let size = vec2(CODE_WIDTH, CODE_WIDTH + 36.0).min(code.size());
        receipt_code::show(
            c,
            Align2::RIGHT_CENTER.align_size_within_rect(size, code),
            receipt,
        );
    }

    let (main, summary) = split_bottom(body, SUMMARY_HEIGHT);
    if has_cash {
        let title = c.localize(if is_refund {
            "refund-key-cash"
        } else if receipt
            .tenders
            .iter()
            .any(|tender| tender.cash_back().is_some())
        {
            "give-cash-back"
        } else {
            "give-back"
        });
        let place = left_strip(header, header.width() * 0.38);
        c.draw_text_left(place, title, theme::bold_font(40.0), ink);
        show_cash(c, main, cash, ink);
    } else {
        let accent = if is_refund { ink } else { p.money };
        show_settled(c, main, receipt, ink, accent);
    }

    let (text, font) = match manual_refunds(c, receipt) {
        Some(text) => (text, theme::bold_font(24.0)),
        None => (payment_summary(c, receipt), theme::text(22.0)),
    };
    c.draw_paragraph(summary, Align2::LEFT_CENTER, &text, font, ink, 2);

    show_buttons(c, keys, button, next_button, ink);
}

/// Draws the cash to hand over, and its bills and coins.
fn show_cash(c: &mut Canvas<'_>, rect: Rect, cash: Money, ink: Color32) {
    let (large, pieces) = split_bottom(rect, DENOMINATION_HEIGHT);
    let text = c.format_total(cash);
    let fitting = large.width() / (text.chars().count() as f32 * DIGIT_WIDTH);
    let size = theme::FONT_SIZE_CHANGE
        .min(large.height() * 0.85)
        .min(fitting);
    c.draw_text_left(large, &text, theme::bold_font(size), ink);
    show_denominations(c, pieces, cash, ink);
}

/// Draws an outcome for which no cash is handed over.
fn show_settled(c: &mut Canvas<'_>, rect: Rect, receipt: &Receipt, ink: Color32, accent: Color32) {
    let total = receipt.totals.total;
    let (icon, headline, detail) = if manual_refunds(c, receipt).is_some() {
        (Icon::TriangleAlert, "outcome-refund-open", "outcome-voided")
    } else if total.is_negative() {
        (Icon::Undo2, "outcome-no-cash", "outcome-refunded")
    } else if total.is_zero() {
        (Icon::CircleCheck, "outcome-finished", "outcome-nothing-due")
    } else if receipt.tenders.iter().any(Tender::is_approved_offline) {
        (
            Icon::CircleCheck,
            "outcome-paid",
            "outcome-approved-offline",
        )
    } else {
        (Icon::CircleCheck, "outcome-paid", "outcome-no-change")
    };

    let place = left_strip(rect, ICON_SIZE);
    c.draw_icon(place, icon, ICON_SIZE, accent);
    let words = rect.with_min_x(place.right() + SPACE_XL);
    let middle = words.center().y + SPACE_L;
    let font = theme::bold_font(FONT_SIZE_HEADLINE);
    c.draw_paragraph(
        words.with_max_y(middle),
        Align2::LEFT_BOTTOM,
        c.localize(headline),
        font,
        ink,
        2,
    );

    let detail = t!(c, detail, amount = total.abs());
    let below = words.with_min_y(middle + SPACE_XS);
    c.draw_label(
        below,
        Align2::LEFT_TOP,
        &detail,
        theme::text(theme::FONT_SIZE_LARGE),
        ink,
    );
}

/// Draws the bills and coins that make up the change.
fn show_denominations(c: &mut Canvas<'_>, rect: Rect, change: Money, ink: Color32) {
    let pieces = change_breakdown(change);
    let slot_width = rect.width() / pieces.len().max(1) as f32;
    let width = DENOMINATION_WIDTH.min(slot_width - SPACE_S);

    for (i, (count, value)) in pieces.into_iter().enumerate() {
        let left = rect.left() + (width + SPACE_S) * i as f32;
        let place = Rect::from_min_size(pos2(left, rect.top()), vec2(width, DENOMINATION_HEIGHT));
        c.fill_rounded(place, ink.gamma_multiply(0.16));

        let caption = format!("{count} × {}", c.model.locale().format_denomination(value));
        let font = theme::bold_font(if width < DENOMINATION_WIDTH {
            20.0
        } else {
            24.0
        });
        c.draw_paragraph(
            place.shrink(4.0),
            Align2::CENTER_CENTER,
            &caption,
            font,
            ink,
            2,
        );
    }
}

fn tender_text(c: &Canvas<'_>, tender: &Tender) -> String {
    let amount = c.format_total(tender.amount().abs());
    format!("{} {amount}", tender.kind().localize(c.locale()))
}

/// Returns an instruction if a void reversed payments that were made outside the register, or cash back.
fn manual_refunds(c: &Canvas<'_>, receipt: &Receipt) -> Option<String> {
    receipt.detail.voids.as_ref()?;
    let tenders = receipt.tenders.iter();
    let external =
        tenders.filter(|tender| tender.kind().properties().location == TenderLocation::External);
    let parts = external.map(|tender| tender_text(c, tender)).join(", ");
    let refund = (!parts.is_empty()).then(|| t!(c, "outcome-refund-manually", tenders = parts));
    let cash_back = receipt.tenders.iter().filter_map(Tender::cash_back);
    let collect = cash_back
        .reduce(Money::saturating_add)
        .map(|cash| t!(c, "outcome-collect-cash-back", amount = cash.abs()));
    collect
        .into_iter()
        .chain(refund)
        .reduce(|first, second| format!("{first} {second}"))
}

/// Returns a summary of the tenders, savings, points and receipt number.
fn payment_summary(c: &Canvas<'_>, receipt: &Receipt) -> String {
    let tenders = receipt
        .tenders
        .iter()
        .filter(|tender| !tender.is_rounding());
    let mut parts = Vec::from_iter(tenders.map(|tender| tender_text(c, tender)));
    if receipt.totals.discount.minor() > 0 {
        parts.push(t!(c, "saved", amount = receipt.totals.discount));
    }
    let points = receipt.totals.points_total();
    if points != 0 {
        parts.push(t!(c, "points", count = points));
    }
    parts.push(receipt.id.to_string());
    parts.join(" · ")
}

fn show_buttons(
    c: &mut Canvas<'_>,
    rect: Rect,
    kind: ButtonKind,
    next_kind: ButtonKind,
    ink: Color32,
) {
    let places = grid_cells(rect, 6, 1).collect_vec();
    let next = c.labeled("next-customer").kind(next_kind).size(22.0);
    c.button_for(
        places[0].union(places[1]),
        next,
        Message::Do(Action::Submit),
    );

    let actions: &[Action] = if c.model.has_printer() {
        &[
            Action::Print,
            Action::Email,
            Action::GiftReceipt,
            Action::VoidReceipt,
        ]
    } else {
        &[Action::Email, Action::VoidReceipt]
    };

    let actions = actions
        .iter()
        .filter(|action| c.model.is_offered(**action))
        .collect_vec();

    for (place, &action) in places.into_iter().tail(actions.len()).zip(actions) {
        let row = command_info(action);
        let mut button = c.labeled(row.label_id).kind(kind).size(18.0);
        if place.width() >= ICON_BUTTON_WIDTH_MIN {
            button = button.icon(row.icon);
        }
        c.key_button(place, button, action);
        if kind != ButtonKind::Plain {
            c.draw_frame(place, Color32::TRANSPARENT, ink, 1.0);
        }
    }
}
