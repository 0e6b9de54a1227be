//! The status bar: the lane and store names, the store's registers, the lane's status, the cashier and the time. Each has a fixed
//! position.

use api::LaneView;
use egui::{Align2, Color32, FontId, Rect, vec2};

use super::canvas::Canvas;
use super::layout::{ScreenLayout, left_strip, pad_sides, split_right};
use crate::commands::{Action, ScreenState};
use crate::message::Message;
use crate::registers::RegisterCondition;
use crate::sheet::Tone;
use crate::status::{StatusText, printer_warning, status_text};
use crate::theme;

/// The widths of the status bar's parts. From left to right, it shows the register's name, the dots, the status,
/// up to four indicators, the cashier and the clock.
const NAME_WIDTH: f32 = 170.0;
const INDICATOR_WIDTH: f32 = 46.0;
const CASHIER_WIDTH: f32 = 150.0;
const CLOCK_WIDTH: f32 = 92.0;
/// A bar that is narrower than this shows fewer dots, and the cashier in place of the store's name.
const WIDE_BAR_MIN: f32 = 1_000.0;
/// The leftmost indicator slot. Slots are counted from the right, starting at zero.
const INDICATOR_SLOT_LAST: f32 = 3.0;
const DOTS_MAX: usize = 6;
const DOTS_MAX_NARROW: usize = 3;
/// The largest count that fits in a badge.
const COUNT_MAX: u64 = 99;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    let Some(view) = c.model.view.as_deref() else {
        return;
    };
    let is_paid = c.model.screen_state() == ScreenState::ChangeDue;
    if is_paid && let Some(offer) = c.model.takeover_offer() {
        return super::takeover::show_strip(c, layout.bar, &offer);
    }

    let state = if c.model.disconnected {
        StatusText {
            tone: Tone::Error,
            headline: c.localize("register-down").to_owned(),
            detail: c.localize("register-down-detail").to_owned(),
        }
    } else {
        status_text(view)
    };

    let (fill, color) = match state.tone {
        tone if c.model.is_training() && tone != Tone::Error => {
            (c.palette.training, c.palette.on_training)
        }
        Tone::Error | Tone::Warning => c.wash(state.tone),
        _ if view.offline_cards_left.is_some() => c.wash(Tone::Warning),
        _ => c.wash(Tone::Normal),
    };
    c.fill_rect(layout.bar, 0.0, fill);

    let inner = pad_sides(layout.bar, theme::SPACE_L);
    let is_wide = inner.width() >= WIDE_BAR_MIN;
    let rest = show_names_and_clock(c, inner, view, is_wide, color);

    let slot = |place: f32| {
        let right = rest.right() - place * INDICATOR_WIDTH;
        rest.with_min_x(right - INDICATOR_WIDTH).with_max_x(right)
    };
    let last_slot = show_indicators(c, view, slot, color);

    let status = rest.with_max_x(slot(last_slot).left() - theme::SPACE_XS);
    // The text may run into unused slots, but the touch target keeps its size.
    let target = rest.with_max_x(slot(INDICATOR_SLOT_LAST).left() - theme::SPACE_XS);
    if c.model.is_signed_in() {
        c.touch_target(
            target,
            c.localize("action-registers"),
            Message::Do(Action::Status),
        );
    }

    // The other registers' states are unknown while this one is down.
    if c.model.disconnected {
        return show_status(c, status, view, state, color);
    }
    let slots = if is_wide { DOTS_MAX } else { DOTS_MAX_NARROW };
    let left = super::register_dots::show(c, status, &view.status, slots) + theme::SPACE_M;
    show_status(c, status.with_min_x(left), view, state, color);
}

/// Draws both ends of the bar, and returns the space between them.
fn show_names_and_clock(
    c: &mut Canvas<'_>,
    inner: Rect,
    view: &LaneView,
    is_wide: bool,
    color: Color32,
) -> Rect {
    let (mut rest, clock) = split_right(inner, CLOCK_WIDTH);
    let now = c.model.now().map(|now| c.locale().format_time(now));
    c.draw_text_right(clock, &now.unwrap_or_default(), theme::name_bold(), color);

    let cashier = view.register.cashier.as_ref().map_or("", |who| &who.name);
    if is_wide {
        let place;
        (rest, place) = split_right(rest, CASHIER_WIDTH);
        let manager = view.register.manager.as_ref();
        let manager = manager.map(|who| t!(c, "bar-manager", name = who.name));
        draw_two_rows(
            c,
            place,
            Align2::RIGHT_CENTER,
            cashier,
            &manager.unwrap_or_default(),
            theme::small_text(),
            color,
        );
    }

    let name = left_strip(rest, NAME_WIDTH);
    let below = if is_wide { &view.store_name } else { cashier };
    draw_two_rows(
        c,
        name,
        Align2::LEFT_CENTER,
        &view.lane_name,
        below,
        theme::body_bold(),
        color,
    );

    rest.with_min_x(name.right() + theme::SPACE_S)
}

/// Draws a text, with a smaller one below it unless that is empty.
fn draw_two_rows(
    c: &mut Canvas<'_>,
    rect: Rect,
    align: Align2,
    first: &str,
    second: &str,
    font: FontId,
    color: Color32,
) {
    let mut above = rect;
    if !second.is_empty() {
        above.max.y = rect.center().y + 2.0;
        c.draw_label(
            rect.with_min_y(above.bottom()),
            align,
            second,
            theme::small_text(),
            color,
        );
    }
    if !first.is_empty() {
        c.draw_label(above, align, first, font, color);
    }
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

    let approvals = c.model.approval_requests().len() as u64;
    let print_jobs = view
        .status
        .printer
        .as_ref()
        .map_or(0, |printer| printer.waiting);
    let open = view.status.exceptions + view.status.access_changes;
    let indicators = [
        (Action::Lock, true, 0),
        (Action::Approvals, approvals > 0, approvals),
        (
            Action::RedirectPrinting,
            printer_warning(view).is_some(),
            print_jobs,
        ),
        (Action::Exceptions, open > 0, open),
    ];

    for (slot, (action, is_shown, count)) in indicators.into_iter().enumerate() {
        if is_shown {
            last_slot = slot as f32;
            show_indicator(c, place(last_slot), action, count, text_color);
        }
    }
    last_slot
}

/// Draws the status's headline, with the most important detail below it.
fn show_status(c: &mut Canvas<'_>, rect: Rect, view: &LaneView, state: StatusText, color: Color32) {
    let headline = if c.model.is_training() {
        c.localize("in-training")
    } else {
        &state.headline
    };

    let offline_cards = view
        .offline_cards_left
        .map(|left| t!(c, "state-cards-offline", left = left));
    let (headline, offline_cards) = match offline_cards {
        Some(text) if state.tone == Tone::Good && !c.model.is_training() => (text, None),
        other => (headline.to_owned(), other),
    };

    let detail = offline_cards
        .or(Some(state.detail))
        .filter(|detail| !detail.is_empty())
        .or_else(|| printer_warning(view))
        .or_else(|| {
            view.status
                .warnings
                .first()
                .map(|text| first_sentence(text))
        })
        .or_else(|| down_registers(c, view));

    draw_two_rows(
        c,
        rect,
        Align2::LEFT_CENTER,
        &headline,
        &detail.unwrap_or_default(),
        theme::small_bold(),
        color,
    );
}

/// Returns a status message about the registers that are down, if there are any.
fn down_registers(c: &Canvas<'_>, view: &LaneView) -> Option<String> {
    let lanes = view.status.lanes.iter();
    let down =
        Vec::from_iter(lanes.filter(|lane| RegisterCondition::of(lane) == RegisterCondition::Down));
    match down.as_slice() {
        [] => None,
        [lane] => Some(t!(c, "takeover-register-down", register = lane.name)),
        _ => Some(t!(c, "registers-down", count = down.len())),
    }
}

/// Shortens a warning for the status bar. The Registers sheet has the whole text.
fn first_sentence(text: &str) -> String {
    match text.split_once(". ") {
        Some((first, _)) => format!("{first} …"),
        None => text.to_owned(),
    }
}

/// Draws one indicator with a badge that shows its count.
fn show_indicator(c: &mut Canvas<'_>, rect: Rect, action: Action, count: u64, text_color: Color32) {
    let row = crate::commands::command_info(action);
    let name = if action == Action::Exceptions {
        "mark-exceptions"
    } else {
        row.label_id
    };
    c.touch_target(rect, c.localize(name), Message::Do(action));
    c.draw_icon(rect, row.icon, 21.0, text_color);

    if count > 0 {
        let center = rect.center() + vec2(11.0, -10.0);
        c.ui.painter().circle_filled(center, 11.0, c.palette.accent);
        let badge = Rect::from_center_size(center, vec2(22.0, 22.0));
        c.draw_decorative_text(
            badge,
            Align2::CENTER_CENTER,
            &count.min(COUNT_MAX).to_string(),
            &theme::small_bold(),
            c.palette.on_accent,
            1,
        );
    }
}
