//! The right side of the screen: the input line, the item tiles or an open panel, the function buttons and
//! the payment buttons.

use egui::accesskit::Live;
use egui::{Align2, Rect, Role, Sense, WidgetInfo, pos2, vec2};
use lucide_icons::Icon;

use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::{ScreenLayout, grid_cells, split_right};
use super::{keypad, panel, tender};
use crate::commands::{Action, ScreenState};
use crate::form::FieldKind;
use crate::message::Message;
use crate::numbers::suggested_cash_amounts;
use crate::panel::Panel;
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
/// The minimum width and height of a tile.
const TILE_WIDTH: f32 = 146.0;
const TILE_HEIGHT: f32 = 88.0;
const TABS_MAX: usize = 5;
const SUGGESTED_CASH_BUTTONS: usize = 3;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    show_input_line(c, layout.entry);
    match c.model.screen_state() {
        ScreenState::Prompt => panel::show_prompt(c, layout.panel),
        ScreenState::Panel => panel::show(c, layout.panel),
        ScreenState::Paying => tender::show(c, layout.panel),
        _ => {
            show_tabs(c, layout.tabs);
            match c.model.page.filter(|_| !c.model.tiles.is_empty()) {
                Some(page) => show_tiles(c, layout.tiles, page),
                None => keypad::show(c, layout.tiles, keypad::KeypadKind::Sale),
            }
        }
    }
    for (rect, action) in grid_cells(layout.functions, FUNCTIONS.len(), 1).zip(FUNCTIONS) {
        c.action_button(rect, action, ButtonKind::Plain);
    }
    show_payment_buttons(c, layout);
}

/// Returns the placeholder text for the empty input line.
pub fn input_placeholder(c: &Canvas<'_>) -> String {
    let language = c.model.language();
    if let Some(prompt) = &c.model.prompt {
        let id = match prompt.missing {
            MissingInput::Age { .. } => "ask-born",
            MissingInput::Price => "ask-price",
            MissingInput::Weight(unit) if !unit.is_weight() => {
                return format!("{} ({})", c.localize("ask-quantity"), unit.symbol());
            }
            MissingInput::Weight(unit) => {
                return c.localize_with_args("ask-weight", &[("unit", unit.symbol())]);
            }
            MissingInput::Serial => "ask-serial",
            MissingInput::GiftCard => "ask-gift-card",
            MissingInput::Lot => "ask-lot",
            MissingInput::KitComponent { .. } => "ask-piece",
        };
        return c.localize(id).to_owned();
    }
    let id = match c.model.panels.last() {
        _ if c.model.screen_state() == ScreenState::SignIn => match c.model.signing_in {
            Some(_) => "ask-pin",
            None => "ask-employee",
        },
        _ if c.model.locked => "ask-pin",
        Some(Panel::Form(form)) => {
            return form
                .current_field(language)
                .map_or_else(String::new, |field| field.label);
        }
        Some(Panel::List(list)) if list.kind.is_search() => "ask-words",
        Some(Panel::Menu(_) | Panel::List(_) | Panel::Receipt(_)) => "ask-number",
        _ if c.model.is_stopped() => "state-stop",
        _ if c.model.pending_card_request().is_some() => "card-busy",
        _ if c.model.is_paying() => "ask-cash",
        _ => "ask-code",
    };
    c.localize(id).to_owned()
}

/// Returns whether the typed text must be masked.
fn is_secret(c: &Canvas<'_>) -> bool {
    match c.model.panels.last() {
        Some(Panel::Form(form)) => {
            let field = form.current_field(c.model.language());
            field.is_some_and(|field| field.kind == FieldKind::Secret)
        }
        _ => false,
    }
}

/// Draws the input line. If nothing is typed, the line shows the latest notice instead, so that the cashier
/// has only one place to watch.
pub fn show_input_line(c: &mut Canvas<'_>, rect: Rect) {
    let typed = if is_secret(c) {
        "•".repeat(c.model.entry.text().chars().count())
    } else {
        c.model.entry.text().to_owned()
    };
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
        (true, Some(notice)) => show_notice(c, text_rect, &notice, text_color),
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
            let name = c.localize("do-clear");
            let (clicked, _) = c.add_touch_target(side, name);
            c.draw_icon(side, Icon::Delete, 24.0, c.palette.text_muted);
            if clicked {
                c.out.push(Message::Do(Action::Erase));
            }
        }
    }
}

fn announce(c: &mut Canvas<'_>, rect: Rect, notice: Option<&Notice>) {
    let (text, live) = match (notice, c.model.refused_scans.last()) {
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
    let waiting = c.model.outbox.len().to_string();
    let make_notice = |kind, message: String, hint: &'static str| Notice {
        kind,
        message,
        hint: c.localize_with_args(hint, &[("count", &waiting)]),
        input_seq: 0,
    };
    if let Some(down) = &c.model.lane_down {
        return Some(make_notice(
            NoticeKind::Failed,
            down.message.clone(),
            "waiting",
        ));
    }
    if c.model.is_lane_slow() {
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

fn show_notice(c: &mut Canvas<'_>, rect: Rect, notice: &Notice, text_color: egui::Color32) {
    if notice.hint.is_empty() {
        c.draw_paragraph(
            rect,
            Align2::LEFT_CENTER,
            &notice.message,
            theme::bold_font(theme::FONT_SIZE_BODY),
            text_color,
            2,
        );
        return;
    }
    let above = Rect::from_min_max(
        pos2(rect.left(), rect.top() + 5.0),
        pos2(rect.right(), rect.center().y + 4.0),
    );
    c.draw_text_left(
        above,
        &notice.message,
        theme::bold_font(theme::FONT_SIZE_BODY),
        text_color,
    );
    let below = Rect::from_min_max(
        pos2(rect.left(), above.bottom()),
        pos2(rect.right(), rect.bottom() - 4.0),
    );
    c.draw_text_left(below, &notice.hint, theme::text(14.0), text_color);
}

/// Draws the tabs for the tile pages and the keypad.
fn show_tabs(c: &mut Canvas<'_>, rect: Rect) {
    let pages: Vec<String> = c
        .model
        .tiles
        .iter()
        .take(TABS_MAX)
        .map(|(name, _)| name.clone())
        .collect();
    let chosen = c.model.page.filter(|_| !pages.is_empty());
    let count = TABS_MAX + 1;
    let places: Vec<Rect> = grid_cells(rect, count, 1).collect();
    for (i, name) in pages.iter().enumerate() {
        let per_page = tile_page_count(c, i);
        let page = chosen.filter(|page| page / 100 == i);
        let kind = if page.is_some() {
            ButtonKind::Selected
        } else {
            ButtonKind::Plain
        };
        let button = Button::new(name).kind(kind).size(theme::FONT_SIZE_BODY);
        if c.button(places[i], &button) {
            // Touching the active tab shows the department's next page.
            let next = page.map_or(0, |page| (page % 100 + 1) % per_page.max(1));
            c.out.push(Message::Page(Some(i * 100 + next)));
        }
    }
    let kind = if chosen.is_none() {
        ButtonKind::Selected
    } else {
        ButtonKind::Plain
    };
    let label = c.localize("keypad");
    if c.button(places[count - 1], &Button::new(label).kind(kind)) {
        c.out.push(Message::Page(None));
    }
}

/// Returns the number of pages needed for a department's tiles.
fn tile_page_count(c: &Canvas<'_>, department: usize) -> usize {
    let places = ScreenLayout::new(c.ui.max_rect()).tiles;
    let (columns, rows) = tile_grid_size(places);
    let count = c
        .model
        .tiles
        .get(department)
        .map_or(0, |(_, items)| items.len());
    count.div_ceil((columns * rows).max(1))
}

fn tile_grid_size(rect: Rect) -> (usize, usize) {
    let fit = |available: f32, least: f32| {
        ((available + theme::SPACE_S) / (least + theme::SPACE_S))
            .floor()
            .max(1.0) as usize
    };
    (
        fit(rect.width(), TILE_WIDTH),
        fit(rect.height(), TILE_HEIGHT),
    )
}

/// Draws the tiles for items without a barcode. `page` is the department index times 100, plus the page
/// within that department.
fn show_tiles(c: &mut Canvas<'_>, rect: Rect, page: usize) {
    let (columns, rows) = tile_grid_size(rect);
    let items = c
        .model
        .tiles
        .get(page / 100)
        .map(|(_, items)| items.clone())
        .unwrap_or_default();
    let first = (page % 100) * columns * rows;
    let shown = items.into_iter().skip(first);
    for (place, item) in grid_cells(rect, columns, rows).zip(shown) {
        let (clicked, down) = c.add_touch_target(place, &item.description);
        let fill = if down {
            c.palette.pressed
        } else {
            c.palette.surface
        };
        c.draw_frame(place, fill, c.palette.border, c.palette.border_width);
        let inner = place.shrink(theme::SPACE_S);
        let picture = Rect::from_min_size(inner.min + vec2(2.0, 0.0), vec2(42.0, 42.0));
        c.draw_item_image(picture, &item.description);
        let price = c.model.language().format_decimal(&item.price);
        let at = Rect::from_min_max(
            pos2(picture.right() + 4.0, inner.top()),
            pos2(inner.right(), inner.top() + 22.0),
        );
        c.draw_decorative_text(
            at,
            Align2::RIGHT_CENTER,
            &price,
            &theme::bold_font(theme::FONT_SIZE_SMALL),
            c.palette.text_muted,
            1,
        );
        let name = inner.with_min_y(picture.bottom() + 2.0);
        c.draw_decorative_text(
            name,
            Align2::LEFT_BOTTOM,
            &item.description,
            &theme::bold_font(theme::FONT_SIZE_BODY),
            c.palette.text,
            2,
        );
        if clicked {
            c.out.push(Message::Sell(item.code.clone()));
        }
    }
}

/// Draws the payment buttons. Cash and card each have their own button, and all other tenders are in a menu.
fn show_payment_buttons(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    let can_pay = c.model.prompt.is_none()
        && c.model.pending_card_request().is_none()
        && !c.model.lines().is_empty();
    let kind = |kind| if can_pay { kind } else { ButtonKind::Inactive };
    let rest = c.model.balance_due();
    let notes = rest.map(suggested_cash_amounts).unwrap_or_default();
    let cash: Vec<Rect> = grid_cells(layout.cash, SUGGESTED_CASH_BUTTONS + 1, 1).collect();
    let exact = match rest {
        Some(rest) if rest.is_negative() => {
            let back = c.format_total(-rest);
            c.localize_with_args("give", &[("amount", &back)])
        }
        _ => c.localize("exact").to_owned(),
    };
    let key = Button::new(&exact)
        .kind(kind(ButtonKind::Confirm))
        .size(22.0)
        .key("F12");
    if c.button(cash[0], &key) {
        c.out.push(Message::Cash(None));
    }
    for (i, place) in cash[1..].iter().enumerate() {
        let Some(note) = notes.get(i) else {
            continue;
        };
        let label = without_zero_cents(&c.format_total(*note));
        let button = Button::new(&label).kind(kind(ButtonKind::Money)).size(26.0);
        if c.button(*place, &button) {
            c.out.push(Message::Cash(Some(note.to_string())));
        }
    }
    let amount = rest
        .filter(|rest| !rest.is_negative())
        .map(|rest| c.format_total(rest))
        .unwrap_or_default();
    let card = format!("{} {amount}", c.localize("do-card"));
    let button = Button::new(card.trim())
        .kind(kind(ButtonKind::Card))
        .icon(Icon::CreditCard)
        .size(theme::FONT_SIZE_LARGE)
        .key("F11");
    if c.button(layout.card, &button) {
        c.out.push(Message::Do(Action::Card));
    }
    let label = c.localize("other-ways");
    let button = Button::new(label).size(18.0).key("Ins");
    if c.button(layout.other_tenders, &button) {
        c.out.push(Message::Do(Action::OtherTenders));
    }
}

/// Removes zero cents from a formatted amount, so that a bill is labeled `$20` instead of `$20.00`.
pub fn without_zero_cents(amount: &str) -> String {
    amount.replace(".00", "").replace(",00", "")
}
