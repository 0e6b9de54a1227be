//! The right side of the screen: the input line, the item tiles or an open panel, the function buttons and
//! the payment buttons.

use egui::{Rect, Role, Sense, WidgetInfo, vec2};
use itertools::Itertools;
use lucide_icons::Icon;

use super::canvas::{ButtonKind, Canvas};
use super::layout::{ScreenLayout, grid_cells, left_square, pad_sides, split_right};
use super::{panel, tender, tiles};
use crate::commands::{Action, ScreenState};
use crate::message::Message;
use crate::panel::{ItemPurpose, Panel};
use crate::state::MissingInput;
use crate::theme;

/// The actions that have a dedicated button on screen.
const FUNCTIONS: [Action; 5] = [
    Action::Price,
    Action::SuspendOrResume,
    Action::Returns,
    Action::PriceCheck,
    Action::More,
];
const FIND_BUTTON_WIDTH: f32 = 136.0;
const UNDO_BUTTON_WIDTH: f32 = 136.0;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    let is_searching = c.model.screen_state() == ScreenState::Panel
        && c.model.list().is_some_and(|list| list.kind.is_search());
    if is_searching && c.model.by_touch && !c.model.disconnected {
        // The keyboard takes the place of the buttons, which leaves room for the results.
        show_input_line(c, layout.entry);
        return panel::show(c, layout.panel.with_max_y(layout.card.bottom()));
    }
    show_entry_row(c, layout.entry);
    if c.model.screen_state() == ScreenState::Panel
        && let Some(Panel::Variants(grid)) = c.model.panels.last()
    {
        // Nothing can be paid until a variant is chosen, so the grid takes the place of the buttons.
        return super::variants::show(c, layout.panel.with_max_y(layout.card.bottom()), grid);
    }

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
    let button = c.labeled("action-find").icon(Icon::Search);
    c.button_for(find, button, Message::Do(Action::Find));
}

/// Offers to restore the line that was just voided, and returns the rest of `rect`. The void button in the
/// cart cannot do that, because it belongs to another line by then.
fn show_undo_button(c: &mut Canvas<'_>, rect: Rect) -> Rect {
    if c.model.voided_lines.is_empty() || c.model.screen_state() != ScreenState::Sale {
        return rect;
    }
    let (rest, place) = split_right(rect, UNDO_BUTTON_WIDTH);
    c.key_button(place, c.labeled("action-undo-void").small(), Action::Undo);
    rest
}

/// Returns the placeholder text for the empty input line.
pub fn input_placeholder(c: &Canvas<'_>) -> String {
    if let Some(prompt) = &c.model.prompt {
        let id = match prompt.missing {
            MissingInput::Age { .. } => "prompt-birth-date",
            MissingInput::Price => "prompt-price",
            MissingInput::Weight { unit, .. } if !unit.is_weight() => {
                return format!("{} ({})", c.localize("prompt-quantity"), unit.symbol());
            }
            MissingInput::Weight { unit, .. } => {
                let has_scale = c.model.view.iter().any(|view| view.has_scale);
                let id = if has_scale {
                    "prompt-weight-or-scale"
                } else {
                    "prompt-weight"
                };
                return t!(c, id, unit = unit.symbol());
            }
            MissingInput::Confirmation(_) => "prompt-choose-answer",
            MissingInput::Serial => "prompt-serial",
            MissingInput::GiftCard { .. } => "prompt-gift-card",
            MissingInput::Lot => "prompt-lot",
            MissingInput::ItemOrCustomer => "prompt-item-or-customer",
            MissingInput::KitComponent { .. } => "prompt-kit-component",
        };
        return c.localize(id).to_owned();
    }

    let id = match c.model.panels.last() {
        _ if c.model.is_asking_for_pin() => match c.model.expected_employee() {
            Some(_) => "prompt-pin",
            None => "prompt-employee",
        },
        Some(Panel::Variants(_)) => "prompt-number",
        Some(Panel::Receipt(of)) if of.is_returning => "prompt-returned-item",
        Some(Panel::Receipt(_)) => "prompt-code",
        Some(panel) if panel.item_purpose() == Some(ItemPurpose::BottleReturn) => {
            "prompt-bottle-return"
        }
        Some(panel) if panel.item_purpose().is_some() => "item-search-prompt",
        Some(Panel::List(list)) if list.kind.is_search() => "prompt-search",
        Some(Panel::Menu(_) | Panel::List(_)) => "prompt-number",
        Some(Panel::Payment(panel)) => panel.placeholder_id(),
        _ if c.model.is_stopped() => "state-stop",
        _ if c.model.awaits_terminal() => "card-busy",
        _ if c.model.is_paying() && c.model.is_refund() => "payment-amount-optional-refund",
        _ if c.model.has_tenders() => "payment-cash-or-gift-card",
        _ if c.model.is_paying() => "prompt-cash",
        _ => "prompt-code",
    };

    c.localize(id).to_owned()
}

/// Draws the input line.
pub fn show_input_line(c: &mut Canvas<'_>, rect: Rect) {
    let typed = c.model.shown_entry();
    let placeholder = input_placeholder(c);

    let id = c.ui.scope_id().with("entry");
    let response = c.ui.interact(rect, id, Sense::hover());
    response.widget_info(|| {
        let mut info = WidgetInfo::labeled(Role::TextInput, true, &placeholder);
        info.current_text_value = Some(typed.clone());
        info
    });

    c.draw_frame(
        rect,
        c.palette.surface,
        c.palette.accent,
        theme::FOCUS_RING_WIDTH,
    );

    let (text_rect, side) = split_right(pad_sides(rect, theme::SPACE_L), 44.0);
    if typed.is_empty() {
        let icon = left_square(text_rect, 22.0);
        c.draw_icon(icon, Icon::ScanBarcode, 24.0, c.palette.accent);
        let text_rect = text_rect
            .union(side)
            .with_min_x(icon.right() + theme::SPACE_M);
        c.draw_text_left(
            text_rect,
            &placeholder,
            theme::text(18.0),
            c.palette.text_muted,
        );
    } else {
        // If the input is too long to fit, show its end, because that is where the cursor is.
        let shown: String = typed.chars().tail(34).collect();
        let at = c.draw_text_left(text_rect, &shown, theme::large_bold(), c.palette.text);
        let caret = Rect::from_min_max(
            at.right_top() + vec2(2.0, 3.0),
            at.right_bottom() + vec2(4.0, -3.0),
        );
        c.fill_rect(caret, 0.0, c.palette.accent);

        c.touch_target(side, c.localize("action-clear"), Message::Do(Action::Erase));
        c.draw_icon(side, Icon::Delete, 24.0, c.palette.text_muted);
    }
}
