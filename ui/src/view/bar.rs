//! The status bar: the lane and store names, the lane's status, the cashier and the time. Each has a fixed
//! position.

use api::LaneView;
use egui::{Align2, Color32, Rect, pos2, vec2};
use lucide_icons::Icon;

use super::canvas::Canvas;
use super::layout::ScreenLayout;
use crate::commands::Action;
use crate::message::Message;
use crate::status::{StatusLevel, printer_warning, status_text};
use crate::theme;

/// The widths of the status bar's parts. From right to left, the bar shows the clock, the cashier and four
/// indicators.
const CLOCK_WIDTH: f32 = 62.0;
const CASHIER_WIDTH: f32 = 150.0;
const INDICATOR_WIDTH: f32 = 46.0;
const STORE_WIDTH: f32 = 0.26;
/// The largest count that fits in a badge.
const COUNT_MAX: usize = 99;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    let Some(view) = c.model.view.clone() else {
        return;
    };
    let bar = layout.bar;
    let state = status_text(&view);
    let (fill, text_color) = match (state.level, c.model.is_training()) {
        (StatusLevel::Stopped, _) => (c.palette.stop, c.palette.on_stop),
        (_, true) => (c.palette.training, c.palette.on_training),
        (StatusLevel::Offline, _) => (c.palette.warn_bg, c.palette.warn),
        _ => (c.palette.canvas, c.palette.text),
    };
    c.fill_rect(bar, 0.0, fill);
    let inner = bar.shrink2(vec2(theme::SPACE_L, 0.0));
    let store = inner.with_max_x(inner.left() + inner.width() * STORE_WIDTH);
    let at = c.draw_text_left(
        store,
        &view.lane_name,
        theme::bold_font(theme::FONT_SIZE_NAME),
        text_color,
    );
    let rest = store.with_min_x((at.right() + theme::SPACE_S).min(store.right()));
    if rest.width() > 60.0 {
        c.draw_text_left(
            rest,
            &view.store_name,
            theme::text(theme::FONT_SIZE_SMALL),
            text_color,
        );
    }
    let clock = inner.with_min_x(inner.right() - CLOCK_WIDTH);
    let now = c
        .model
        .now()
        .map_or_else(String::new, |now| now.format_time());
    c.draw_text_right(
        clock,
        &now,
        theme::bold_font(theme::FONT_SIZE_NAME),
        text_color,
    );
    let cashier = Rect::from_min_max(
        pos2(clock.left() - CASHIER_WIDTH, inner.top()),
        pos2(clock.left() - 4.0, inner.bottom()),
    );
    if let Some(who) = &view.register.cashier {
        let font = theme::text(theme::FONT_SIZE_SMALL);
        c.draw_text_right(cashier, &who.name, font, text_color);
    }
    let indicator_rect = |place: f32| {
        let right = cashier.left() - place * INDICATOR_WIDTH;
        Rect::from_min_max(
            pos2(right - INDICATOR_WIDTH, inner.top()),
            pos2(right, inner.bottom()),
        )
    };
    let used_slot = show_indicators(c, &view, indicator_rect, text_color);
    // The status keeps its place, unless it needs the room to name the registers to switch on.
    let last_slot = if view.status.waiting_for.is_empty() {
        3.0
    } else {
        used_slot
    };
    let state_at = Rect::from_min_max(
        pos2(store.right() + theme::SPACE_M, inner.top()),
        pos2(indicator_rect(last_slot).left() - 4.0, inner.bottom()),
    );
    show_status(c, state_at, text_color);
}

/// Draws the indicators for things that need attention, each in a fixed slot. Returns the leftmost slot in
/// use, so that the status can have the rest of the bar.
fn show_indicators(
    c: &mut Canvas<'_>,
    view: &LaneView,
    place: impl Fn(f32) -> Rect,
    text_color: Color32,
) -> f32 {
    let mut last_slot = 0.0;
    if !c.model.is_signed_in() {
        return last_slot;
    }
    let mut place = |slot| {
        last_slot = slot;
        place(slot)
    };
    show_indicator(c, place(0.0), Icon::Lock, Action::Lock, 0, text_color);
    let approval_count = c.model.approval_requests().len();
    if approval_count > 0 {
        let icon = Icon::MessageSquare;
        show_indicator(
            c,
            place(1.0),
            icon,
            Action::Approvals,
            approval_count,
            text_color,
        );
    }
    let printer = view.status.printer.as_ref();
    if let Some(printer) = printer.filter(|printer| printer_warning(view, printer).is_some()) {
        let waiting = usize::try_from(printer.waiting).unwrap_or(usize::MAX);
        let icon = Icon::Printer;
        show_indicator(
            c,
            place(2.0),
            icon,
            Action::RedirectPrinting,
            waiting,
            text_color,
        );
    }
    let open = usize::try_from(view.status.exceptions).unwrap_or(usize::MAX);
    if open > 0 {
        let icon = Icon::TriangleAlert;
        show_indicator(c, place(3.0), icon, Action::Exceptions, open, text_color);
    }
    last_slot
}

/// Draws the status dot and headline, with any details in small text below.
fn show_status(c: &mut Canvas<'_>, rect: Rect, text_color: Color32) {
    let Some(view) = c.model.view.clone() else {
        return;
    };
    let name = c.localize("do-state");
    let (clicked, _) = c.add_touch_target(rect, name);
    if clicked && c.model.is_signed_in() {
        c.out.push(Message::Do(Action::Status));
    }
    let state = status_text(&view);
    let printer = view
        .status
        .printer
        .as_ref()
        .and_then(|printer| printer_warning(&view, printer));
    let training = c
        .model
        .is_training()
        .then(|| c.localize("in-training").to_owned());
    let headline = training.unwrap_or(state.headline);
    let detail = if state.detail.is_empty() {
        printer
            .or_else(|| {
                view.status
                    .warnings
                    .first()
                    .map(|text| first_sentence(text))
            })
            .unwrap_or_default()
    } else {
        state.detail
    };
    let dot = match state.level {
        StatusLevel::Good => c.palette.money,
        StatusLevel::Notice => c.palette.newest_bar,
        StatusLevel::Offline | StatusLevel::Stopped => text_color,
    };
    let middle = if detail.is_empty() {
        rect.center().y
    } else {
        rect.top() + 14.0
    };
    let center = pos2(rect.left() + 6.0, middle);
    c.ui.painter().circle_filled(center, 5.0, dot);
    let text_rect = rect.with_min_x(rect.left() + 18.0);
    if detail.is_empty() {
        c.draw_text_left(
            text_rect,
            &headline,
            theme::bold_font(theme::FONT_SIZE_SMALL),
            text_color,
        );
    } else {
        let above = text_rect.with_max_y(text_rect.center().y + 2.0);
        c.draw_text_left(
            above,
            &headline,
            theme::bold_font(theme::FONT_SIZE_SMALL),
            text_color,
        );
        let below = text_rect.with_min_y(text_rect.center().y + 2.0);
        c.draw_text_left(below, &detail, theme::text(13.0), text_color);
    }
}

/// Shortens a warning for the status bar. The status list has the whole text.
fn first_sentence(text: &str) -> String {
    let first = text.split_once(". ");
    first.map_or_else(|| text.to_owned(), |(first, _)| format!("{first} …"))
}

/// Draws one indicator with a badge that shows its count.
fn show_indicator(
    c: &mut Canvas<'_>,
    rect: Rect,
    icon: Icon,
    action: Action,
    count: usize,
    text_color: Color32,
) {
    let name = c.localize(match action {
        Action::Exceptions => "mark-exceptions",
        _ => crate::commands::command_info(action).label_id,
    });
    let (clicked, _) = c.add_touch_target(rect, name);
    c.draw_icon(rect, icon, 21.0, text_color);
    if count > 0 {
        let center = rect.center() + vec2(11.0, -10.0);
        c.ui.painter().circle_filled(center, 9.0, c.palette.accent);
        let badge = Rect::from_center_size(center, vec2(18.0, 18.0));
        let font = theme::bold_font(theme::FONT_SIZE_KEY);
        c.draw_decorative_text(
            badge,
            Align2::CENTER_CENTER,
            &count.min(COUNT_MAX).to_string(),
            &font,
            c.palette.on_accent,
            1,
        );
    }
    if clicked {
        c.out.push(Message::Do(action));
    }
}
