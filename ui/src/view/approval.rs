//! Shows an approver what they are asked to approve: the action, the amount, the cashier and the items.

use catalog::Role;
use egui::{Align2, Rect, vec2};
use model::{ApprovalItem, ApprovalRequest};

use super::canvas::Canvas;
use super::layout::{
    bottom_strip, cut_top, grid_cells, nth_row, pad_sides, split_right, split_top, top_strip,
};
use super::sign_in::show_button;
use crate::commands::Action;
use crate::message::Message;
use crate::sheet::Tone;
use crate::staff::PinPrompt;
use crate::status::with_quantity;
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XS};

const STATUS_HEIGHT: f32 = 36.0;
const TITLE_HEIGHT: f32 = 46.0;
const ROW_HEIGHT: f32 = 25.0;
/// The longest details that fit in one row.
const DETAILS_CHARS_MAX: usize = 56;

/// Draws the request and its buttons, and leaves at least `tile_height` below the request. Returns that area.
pub fn show(c: &mut Canvas<'_>, rect: Rect, buttons: Rect, tile_height: f32) -> Rect {
    let is_own = c.model.pin_prompt() == Some(&PinPrompt::OwnApproval);
    show_buttons(c, buttons, is_own);
    let Some(request) = c.model.shown_request() else {
        return bottom_strip(rect, tile_height);
    };

    let detail_rows = request
        .summary
        .details
        .chars()
        .count()
        .div_ceil(DETAILS_CHARS_MAX)
        .min(3);
    let fixed =
        STATUS_HEIGHT + TITLE_HEIGHT + 3.0 * SPACE_M + (2 + detail_rows) as f32 * ROW_HEIGHT;
    let room = rect.height() - tile_height - SPACE_S - fixed;
    let item_rows = request
        .summary
        .items
        .len()
        .min((room / ROW_HEIGHT).max(1.0) as usize);

    let (card, rest) = split_top(rect, fixed + item_rows as f32 * ROW_HEIGHT);
    c.draw_surface(card);
    let (status, body) = split_top(card, STATUS_HEIGHT);
    show_status(c, status, request, is_own);

    let body = pad_sides(body, SPACE_L);
    let (title, mut body) = cut_top(body, TITLE_HEIGHT);
    show_title(c, title, request);

    let mut rows = |count: usize| {
        let row;
        (row, body) = cut_top(body, count as f32 * ROW_HEIGHT);
        row
    };
    if detail_rows > 0 {
        let text = &request.summary.details;
        let strong = theme::body_bold();
        c.draw_paragraph(
            rows(detail_rows),
            Align2::LEFT_CENTER,
            text,
            strong,
            c.palette.text,
            detail_rows,
        );
    }

    let who = t!(
        c,
        "approval-requested-by",
        name = request.cashier_name,
        register = request.lane_name
    );
    c.draw_text_left(rows(1), &who, theme::body_text(), c.palette.text_muted);
    let reason = t!(c, "approval-reason", reason = request.reason);
    c.draw_text_left(rows(1), &reason, theme::body_text(), c.palette.text_muted);

    if item_rows > 0 {
        let items = rows(item_rows).translate(vec2(0.0, SPACE_M));
        let rule = top_strip(items, 1.0).translate(vec2(0.0, -SPACE_S + 2.0));
        c.fill_rect(rule, 0.0, c.palette.divider);
        show_items(c, items, &request.summary.items, item_rows);
    }

    rest
}

fn show_status(c: &mut Canvas<'_>, rect: Rect, request: &ApprovalRequest, is_own: bool) {
    let is_open = is_own || c.model.open_request_like(request).is_some();
    let (id, tone) = match request.required_role {
        _ if !is_open => ("approval-gone", Tone::Warning),
        _ if c.model.staff.is_declining => ("approval-declining", Tone::Error),
        Role::Manager => ("approval-by-manager", Tone::Info),
        _ => ("approval-by-supervisor", Tone::Info),
    };
    let (fill, color) = c.wash(tone);
    c.fill_rect(rect.shrink(SPACE_XS), theme::CORNER_RADIUS - 3.0, fill);
    let inner = pad_sides(rect, SPACE_L);
    c.draw_text_left(inner, c.localize(id), theme::small_bold(), color);
}

fn show_title(c: &mut Canvas<'_>, mut rect: Rect, request: &ApprovalRequest) {
    if let Some(amount) = request.summary.amount {
        let amount = c.format_total(amount);
        let font = theme::bold_font(34.0);
        let drawn = c.draw_text_right(rect, &amount, font, c.palette.text);
        rect.max.x = drawn.left() - SPACE_M;
    }

    let action = &request.summary.action;
    let (size, rows) = if action.chars().count() > 24 {
        (19.0, 2)
    } else {
        (28.0, 1)
    };
    c.draw_paragraph(
        rect,
        Align2::LEFT_CENTER,
        action,
        theme::bold_font(size),
        c.palette.text,
        rows,
    );
}

/// Draws as many items as fit. If there are more, the last row counts them.
fn show_items(c: &mut Canvas<'_>, rect: Rect, items: &[ApprovalItem], rows: usize) {
    let shown = if items.len() > rows { rows - 1 } else { rows };
    let row = |index| nth_row(rect, index, ROW_HEIGHT);
    for (index, item) in items.iter().take(shown).enumerate() {
        let (name, amount) = split_right(row(index), 110.0);
        c.draw_text_left(
            name,
            &with_quantity(c.model, item.quantity, &item.description),
            theme::body_text(),
            c.palette.text,
        );
        if let Some(value) = item.amount {
            c.draw_text_right(
                amount,
                &c.format_amount(value),
                theme::body_text(),
                c.palette.text,
            );
        }
    }

    if shown < items.len() {
        let more = t!(c, "approval-more-items", count = items.len() - shown);
        c.draw_text_left(row(shown), &more, theme::body_text(), c.palette.text_muted);
    }
}

fn show_buttons(c: &mut Canvas<'_>, rect: Rect, is_own: bool) {
    let places: Vec<Rect> = grid_cells(rect, 3, 1).collect();
    show_button(
        c,
        places[0],
        if is_own {
            "approval-withdraw"
        } else {
            "action-back"
        },
        Action::Back,
    );

    let toggle = if c.model.staff.is_declining {
        "approval-approve"
    } else {
        "approval-decline"
    };
    show_button(c, places[1], toggle, Action::DeclineApproval);

    let pending = c.model.pending_approval.as_ref();
    if is_own && pending.is_some_and(|pending| pending.allows_scanning()) {
        c.button_for(
            places[2],
            c.labeled("approval-keep-selling"),
            Message::KeepSelling,
        );
    } else if !is_own && c.model.approval_requests().len() > 1 {
        show_button(c, places[2], "approval-next", Action::Approvals);
    }
}
