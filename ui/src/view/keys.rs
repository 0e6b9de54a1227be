//! The right side of the screen: the input line, the item tiles or an open panel, the function buttons and
//! the payment buttons.

use egui::accesskit::Live;
use egui::{Align2, Rect, Role, Sense, WidgetInfo, pos2, vec2};
use lucide_icons::Icon;

use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::{ScreenLayout, grid_cells, split_right};
use super::{panel, tender, tiles};
use crate::commands::{Action, ScreenState, command_info};
use crate::message::Message;
use crate::panel::{ItemPurpose, Panel};
use crate::state::{MissingInput, Notice, NoticeKind};
use crate::theme;

/// The actions that have a dedicated button on screen.
const FUNCTIONS: [Action; 5] = [
    Action::Price,
    Action::SuspendOrResume,
    Action::Returns,
    Action::PriceCheck,
    Action::More,
];
const FIND_BUTTON_WIDTH: f32 = 104.0;
const UNDO_BUTTON_WIDTH: f32 = 136.0;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    let is_searching = c.model.screen_state() == ScreenState::Panel
        && matches!(c.model.panels.last(), Some(Panel::List(list)) if list.kind.is_search());
    if is_searching && c.model.by_touch && !c.model.disconnected {
        // The keyboard takes the place of the buttons, which leaves room for the results.
        show_input_line(c, layout.entry);
        return panel::show(c, layout.panel.with_max_y(layout.card.bottom()));
    }
    show_entry_row(c, layout.entry);
    match c.model.screen_state() {
        ScreenState::Prompt => panel::show_prompt(c, layout.panel),
        _ if c.model.disconnected => super::payment_panels::show_lane_down(c, layout.panel),
        ScreenState::Panel => panel::show(c, layout.panel),
        ScreenState::Paying => tender::show(c, layout.panel),
        _ => tiles::show(c, layout),
    }
    for (rect, action) in grid_cells(layout.functions, FUNCTIONS.len(), 1).zip(FUNCTIONS) {
        c.action_button(rect, action, ButtonKind::Plain);
    }
    super::payment_keys::show(c, layout);
}

/// Draws the input line and the button for the item search. Touching the line while it asks for an item also
/// opens the search.
fn show_entry_row(c: &mut Canvas<'_>, rect: Rect) {
    let (line, find) = split_right(rect, FIND_BUTTON_WIDTH);
    let line = show_undo_button(c, line);
    let is_item_list = c
        .model
        .panels
        .last()
        .and_then(Panel::item_purpose)
        .is_some();
    if c.model.screen_state() == ScreenState::Sale || is_item_list {
        let id = c.ui.scope_id().with("entry-touch");
        if c.ui.interact(line, id, Sense::CLICK).clicked() {
            c.out.push(Message::Do(Action::Find));
        }
    }
    show_input_line(c, line);
    let name = c.localize("action-find");
    let (icon, _) = find.split_left_right_at_x(find.left() + 36.0);
    let (clicked, down) = c.add_touch_target(find, name);
    let fill = if down {
        c.palette.pressed
    } else {
        c.palette.surface
    };
    c.draw_frame(find, fill, c.palette.border, c.palette.border_width);
    c.draw_icon(
        icon.translate(vec2(2.0, 0.0)),
        Icon::Search,
        20.0,
        c.palette.text,
    );
    let words = find
        .with_min_x(icon.right())
        .with_max_x(find.right() - theme::SPACE_XS);
    c.draw_decorative_text(
        words,
        Align2::LEFT_CENTER,
        name,
        &theme::bold_font(theme::FONT_SIZE_SMALL),
        c.palette.text,
        1,
    );
    if clicked {
        c.out.push(Message::Do(Action::Find));
    }
}

/// Offers to restore the line that was just voided, and returns the rest of `rect`. The void button in the
/// cart cannot do that, because it belongs to another line by then.
fn show_undo_button(c: &mut Canvas<'_>, rect: Rect) -> Rect {
    if c.model.just_voided_line.is_none() || c.model.screen_state() != ScreenState::Sale {
        return rect;
    }
    let (rest, place) = split_right(rect, UNDO_BUTTON_WIDTH);
    let mut button = Button::new(c.localize("action-undo-void")).size(theme::FONT_SIZE_SMALL);
    button.key = command_info(Action::VoidLine).key.map(|key| key.name());
    if c.button(place, &button) {
        c.out.push(Message::Do(Action::VoidLine));
    }
    rest
}

/// Returns the placeholder text for the empty input line.
pub fn input_placeholder(c: &Canvas<'_>) -> String {
    let locale = c.model.locale();
    if let Some(prompt) = &c.model.prompt {
        let id = match prompt.missing {
            MissingInput::Age { .. } => "prompt-birth-date",
            MissingInput::Price => "prompt-price",
            MissingInput::Weight(unit) if !unit.is_weight() => {
                return format!("{} ({})", c.localize("prompt-quantity"), unit.symbol());
            }
            MissingInput::Weight(unit) => {
                return c.localize_with_args("prompt-weight", &[("unit", unit.symbol())]);
            }
            MissingInput::Serial => "prompt-serial",
            MissingInput::GiftCard => "prompt-gift-card",
            MissingInput::Lot => "prompt-lot",
            MissingInput::KitComponent { .. } => "prompt-kit-component",
        };
        return c.localize(id).to_owned();
    }
    let id = match c.model.panels.last() {
        _ if c.model.is_asking_for_pin() => match c.model.expected_employee() {
            Some(_) => "prompt-pin",
            None => "prompt-employee",
        },
        Some(Panel::Form(form)) => {
            return form
                .current_field(locale)
                .map_or_else(String::new, |field| field.label);
        }
        Some(panel) if panel.item_purpose() == Some(ItemPurpose::BottleReturn) => {
            "prompt-bottle-return"
        }
        Some(panel) if panel.item_purpose().is_some() => "item-search-prompt",
        Some(Panel::List(list)) if list.kind.is_search() => "prompt-search",
        Some(Panel::Menu(_) | Panel::List(_) | Panel::Receipt(_)) => "prompt-number",
        Some(Panel::Payment(panel)) => panel.placeholder_id(),
        _ if c.model.is_stopped() => "state-stop",
        _ if c.model.pending_card_request().is_some() => "card-busy",
        _ if c.model.is_paying() && c.model.is_refund() => "payment-amount-optional-refund",
        _ if c.model.has_tenders() => "payment-cash-or-gift-card",
        _ if c.model.is_paying() => "prompt-cash",
        _ => "prompt-code",
    };
    c.localize(id).to_owned()
}

/// Draws the input line. If nothing is typed, the line shows the latest notice instead, so that the cashier
/// has only one place to watch.
pub fn show_input_line(c: &mut Canvas<'_>, rect: Rect) {
    let typed = c.model.entry.text().to_owned();
    let placeholder = input_placeholder(c);
    let id = c.ui.scope_id().with("entry");
    let response = c.ui.interact(rect, id, Sense::hover());
    response.widget_info(|| {
        let mut info = WidgetInfo::labeled(Role::TextInput, true, placeholder.clone());
        info.current_text_value = Some(typed.clone());
        info
    });
    let notice = current_notice(c);
    announce(c, rect, notice.as_ref());
    let (fill, edge, text_color) = match (&notice, typed.is_empty()) {
        (Some(notice), true) => match notice.kind {
            NoticeKind::Info => (c.palette.accent_bg, c.palette.accent, c.palette.accent_text),
            NoticeKind::Refused => (c.palette.warn_bg, c.palette.warn, c.palette.warn),
            NoticeKind::Failed => (c.palette.stop, c.palette.stop, c.palette.on_stop),
        },
        _ => (c.palette.surface, c.palette.accent, c.palette.text),
    };
    c.draw_frame(rect, fill, edge, theme::FOCUS_RING_WIDTH);
    let (text_rect, side) = split_right(rect.shrink2(vec2(theme::SPACE_L, 0.0)), 44.0);
    match (typed.is_empty(), notice) {
        (true, Some(notice)) => {
            let text = text_color;
            super::notice::show(
                c,
                rect,
                &notice,
                super::notice::NoticeColors { fill, edge, text },
            );
        }
        (true, None) => {
            let icon = Rect::from_center_size(
                pos2(text_rect.left() + 11.0, text_rect.center().y),
                vec2(24.0, 24.0),
            );
            c.draw_icon(icon, Icon::ScanBarcode, 24.0, c.palette.accent);
            let text_rect = text_rect.with_min_x(icon.right() + theme::SPACE_M);
            c.draw_text_left(
                text_rect,
                &placeholder,
                theme::text(18.0),
                c.palette.text_muted,
            );
        }
        (false, _) => {
            let font = theme::bold_font(theme::FONT_SIZE_LARGE);
            // If the input is too long to fit, show its end, because that is where the cursor is.
            let shown: String = typed.chars().rev().take(34).collect();
            let shown: String = shown.chars().rev().collect();
            let at = c.draw_text_left(text_rect, &shown, font, c.palette.text);
            let caret = Rect::from_min_max(
                pos2(at.right() + 2.0, at.top() + 3.0),
                pos2(at.right() + 4.0, at.bottom() - 3.0),
            );
            c.fill_rect(caret, 0.0, c.palette.accent);
            let name = c.localize("action-clear");
            let (clicked, _) = c.add_touch_target(side, name);
            c.draw_icon(side, Icon::Delete, 24.0, c.palette.text_muted);
            if clicked {
                c.out.push(Message::Do(Action::Erase));
            }
        }
    }
}

fn announce(c: &mut Canvas<'_>, rect: Rect, notice: Option<&Notice>) {
    let (text, live) = match (notice, c.model.refused_scans().last()) {
        (Some(notice), _) if notice.kind == NoticeKind::Info => {
            (notice.message.as_str(), Live::Polite)
        }
        (Some(notice), _) => (notice.message.as_str(), Live::Assertive),
        (None, Some(refused)) => (refused.reason.as_str(), Live::Assertive),
        (None, None) => return,
    };
    c.announce("notice", rect, text, live);
}

/// Returns the notice to show. A warning that the lane is unavailable or slow takes priority over the latest
/// notice.
pub fn current_notice(c: &Canvas<'_>) -> Option<Notice> {
    let waiting = c.model.queued_codes().len().to_string();
    let make_notice = |kind, message: String, hint: &'static str| Notice {
        kind,
        message,
        hint: c.localize_with_args(hint, &[("count", &waiting)]),
        input_seq: 0,
    };
    if c.model.disconnected {
        let sent = c
            .model
            .in_flight
            .iter()
            .filter(|sent| sent.command.may_wait());
        let count = (c.model.outbox.len() + sent.count()).to_string();
        let queued = c.localize_with_args("register-down-queued", &[("count", &count)]);
        let down = make_notice(
            NoticeKind::Failed,
            c.localize("register-down").to_owned(),
            "waiting",
        );
        let failure = c
            .model
            .notice
            .clone()
            .filter(|notice| notice.kind == NoticeKind::Failed);
        return Some(Notice {
            hint: queued,
            ..failure.unwrap_or(down)
        });
    }
    if let Some(down) = &c.model.lane_down {
        return Some(make_notice(
            NoticeKind::Failed,
            down.message.clone(),
            "waiting",
        ));
    }
    if c.model.is_lane_slow() {
        let mut sent = c.model.in_flight.iter();
        if sent.any(|sent| sent.command.awaits_store()) {
            let message = c.localize("lane-confirming").to_owned();
            return Some(make_notice(
                NoticeKind::Info,
                message,
                "lane-confirming-hint",
            ));
        }
        return Some(make_notice(
            NoticeKind::Info,
            c.localize("lane-slow").to_owned(),
            "waiting",
        ));
    }
    let codes = c.model.queued_codes();
    if c.model.prompt.is_some() && !codes.is_empty() {
        let count = codes.len().to_string();
        let message = c.localize_with_args("scans-wait", &[("count", &count)]);
        return Some(Notice {
            kind: NoticeKind::Info,
            message,
            hint: codes.join(" "),
            input_seq: 0,
        });
    }
    c.model.notice.clone()
}

/// Removes zero cents from a formatted amount, so that a bill is labeled `$20` instead of `$20.00`.
pub fn without_zero_cents(amount: &str) -> String {
    amount.replace(".00", "").replace(",00", "")
}
