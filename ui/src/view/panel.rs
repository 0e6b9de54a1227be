//! Draws the panels that open in place of the item tiles: menus, forms, lists and receipts.

use egui::{Align2, Rect, pos2, vec2};
use lucide_icons::Icon;
use money::Money;

use super::canvas::{Button, ButtonKind, Canvas};
use super::keypad::{self, KeypadKind};
use super::layout::{grid_cells, split_bottom, split_right, split_top};
use crate::commands::{Action, Menu};
use crate::fit::BANK_CARD_SIZE_MM;
use crate::form::{Choice, FieldKind, Form, FormKind, RETURN_REASONS};
use crate::message::Message;
use crate::panel::{ListPanel, ListRow, Panel, ReturnSelection, RowAction};
use crate::state::{ItemPrompt, MissingInput};
use crate::theme;

const TITLE_HEIGHT: f32 = 44.0;
const ROW_HEIGHT: f32 = 52.0;
const CHOICE_HEIGHT: f32 = 92.0;
/// The height of the row that shows a form's completed fields.
const ANSWER_HEIGHT: f32 = 24.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    match c.model.panels.last().cloned() {
        Some(Panel::Menu(menu)) => show_menu(c, rect, menu),
        Some(Panel::Form(form)) => show_form(c, rect, &form),
        Some(Panel::Payment(panel)) => super::payment_panels::show(c, rect, &panel),
        Some(Panel::List(list)) => show_list(c, rect, &list),
        Some(Panel::Receipt(of)) => show_receipt(c, rect, &of),
        Some(Panel::Calibration { width }) => show_calibration(c, rect, width),
        Some(Panel::Pin(_)) | None => {}
    }
}

/// Draws the calibration frame, which the user resizes to match a bank card. A card serves as the reference
/// because neither X11 nor Wayland reports a screen's physical size reliably.
fn show_calibration(c: &mut Canvas<'_>, rect: Rect, width: u16) {
    let text = c.localize("action-calibrate");
    let (area, keys) = split_bottom(show_title(c, rect, text), ROW_HEIGHT);
    let size =
        BANK_CARD_SIZE_MM * (f32::from(width) / c.ui.ctx().zoom_factor() / BANK_CARD_SIZE_MM.x);
    let frame = Rect::from_min_size(area.min, vec2(size.x, size.y.min(area.height())));
    c.draw_frame(
        frame,
        c.palette.accent_bg,
        c.palette.accent,
        theme::FOCUS_RING_WIDTH,
    );
    let text = c.localize("prompt-calibrate");
    let font = theme::text(theme::FONT_SIZE_NAME);
    c.draw_paragraph(
        frame.shrink(theme::SPACE_M),
        Align2::CENTER_CENTER,
        text,
        font,
        c.palette.accent_text,
        4,
    );
    let steps = [
        ("− −", Action::PageDown),
        ("−", Action::Down),
        ("+", Action::Up),
        ("+ +", Action::PageUp),
        (c.localize("action-submit"), Action::Submit),
    ];
    for (place, (label, action)) in grid_cells(keys, steps.len(), 1).zip(steps) {
        if c.button(place, &Button::new(label).size(theme::FONT_SIZE_NAME)) {
            c.out.push(Message::Do(action));
        }
    }
}

/// Draws a title with a Back button and returns the area below it.
pub(super) fn show_title(c: &mut Canvas<'_>, rect: Rect, title: &str) -> Rect {
    let (top, body) = split_top(rect, TITLE_HEIGHT);
    let (title_rect, back) = split_right(top, 118.0);
    c.draw_text_left(title_rect, title, theme::bold_font(24.0), c.palette.text);
    let label = c.localize("action-back");
    if c.button(back, &Button::new(label).icon(Icon::ArrowLeft)) {
        c.out.push(Message::Do(Action::Back));
    }
    body
}

fn show_menu(c: &mut Canvas<'_>, rect: Rect, menu: Menu) {
    let words = match c.model.current_line() {
        Some(line) if menu == Menu::Line => line.description.as_str(),
        _ => c.localize(menu.title_id()),
    };
    let body = show_title(c, rect, words);
    let rows: Vec<_> = menu.entries().collect();
    let columns = if rows.len() > 15 { 4 } else { 3 };
    let high = rows.len().div_ceil(columns).max(3);
    let role = c.model.signed_in_role();
    for (i, (place, row)) in grid_cells(body, columns, high).zip(&rows).enumerate() {
        if !c.model.is_offered(row.action) {
            continue;
        }
        let label = c.localize(row.label_id);
        let (clicked, down) = c.add_touch_target(place, label);
        let fill = if down {
            c.palette.pressed
        } else {
            c.palette.surface
        };
        c.draw_frame(place, fill, c.palette.border, c.palette.border_width);
        let inner = place.shrink(theme::SPACE_S);
        let icon = Rect::from_min_size(
            pos2(inner.left(), inner.center().y - 13.0),
            vec2(26.0, 26.0),
        );
        c.draw_icon(icon, row.icon, 22.0, c.palette.text_muted);
        let words = inner.with_min_x(icon.right() + theme::SPACE_S);
        let number = c.draw_shortcut_hint(place, &(i + 1).to_string(), c.palette.text_muted);
        let words = words.with_max_x(number.left() - theme::SPACE_XS);
        c.draw_decorative_text(
            words,
            Align2::LEFT_CENTER,
            label,
            &theme::bold_font(16.0),
            c.palette.text,
            2,
        );
        // Mark entries that need approval from a higher role.
        if role.is_some_and(|role| role < row.role) {
            let at = pos2(place.right() - 18.0, place.bottom() - 18.0);
            let at = Rect::from_center_size(at, vec2(20.0, 20.0));
            c.draw_icon(at, Icon::UserCheck, 16.0, c.palette.text_muted);
        }
        if clicked {
            c.out.push(Message::Pick(i));
        }
    }
}

/// Draws the prompt that must be answered before the sale can continue.
pub fn show_prompt(c: &mut Canvas<'_>, rect: Rect) {
    let Some(ItemPrompt {
        missing,
        description,
        ..
    }) = c.model.prompt.clone()
    else {
        return;
    };
    let mut body = show_title(c, rect, &description);
    if !matches!(missing, MissingInput::Age { .. }) {
        let (above, below) = split_top(body, 28.0);
        let text = super::keys::input_placeholder(c);
        c.draw_text_left(
            above,
            &text,
            theme::bold_font(theme::FONT_SIZE_NAME),
            c.palette.accent_text,
        );
        body = below;
    }
    match missing {
        MissingInput::Age { years, born } => show_age_prompt(c, body, years, &born),
        MissingInput::Price | MissingInput::Weight(_) => keypad::show(c, body, KeypadKind::Amount),
        MissingInput::Serial | MissingInput::GiftCard | MissingInput::Lot => {
            keypad::show_keyboard(c, body)
        }
        MissingInput::KitComponent { left, options } => {
            let (above, below) = split_top(body, 96.0);
            let left = left.to_string();
            let text = c.localize_with_args("kit-left", &[("count", &left), ("of", &options)]);
            c.draw_paragraph(
                above,
                Align2::LEFT_CENTER,
                &text,
                theme::text(theme::FONT_SIZE_NAME),
                c.palette.text,
                3,
            );
            keypad::show(c, below, KeypadKind::Digits);
        }
    }
}

fn show_age_prompt(c: &mut Canvas<'_>, body: Rect, years: u8, born: &str) {
    let (above, below) = split_top(body, 120.0);
    let years = years.to_string();
    let words = c.localize_with_args("age-question", &[("years", &years)]);
    let top = above.with_max_y(above.top() + 50.0);
    c.draw_text_left(
        top,
        &words,
        theme::bold_font(theme::FONT_SIZE_LARGE),
        c.palette.text,
    );
    let words = c.localize_with_args("age-born", &[("day", born)]);
    let under = above.with_min_y(top.bottom());
    c.draw_text_left(
        under,
        &words,
        theme::bold_font(theme::FONT_SIZE_LARGE),
        c.palette.warn,
    );
    let labels = [
        c.localize("age-yes").to_owned(),
        c.localize("age-no").to_owned(),
    ];
    let choices = labels.map(|label| Choice {
        value: String::new(),
        label,
    });
    show_choices(c, below, &choices, usize::MAX);
}

/// Draws the choices with numbers, so that they can also be picked from the keyboard.
fn show_choices(c: &mut Canvas<'_>, rect: Rect, choices: &[Choice], chosen: usize) {
    let columns = if choices.len() > 3 { 2 } else { 1 };
    let rows = choices.len().div_ceil(columns).max(2);
    let high = (CHOICE_HEIGHT + theme::SPACE_S) * rows as f32 - theme::SPACE_S;
    let rect = rect.with_max_y(rect.bottom().min(rect.top() + high));
    for (i, (place, choice)) in grid_cells(rect, columns, rows).zip(choices).enumerate() {
        let kind = if i == chosen {
            ButtonKind::Selected
        } else {
            ButtonKind::Plain
        };
        let number = (i + 1).to_string();
        let button = Button::new(&choice.label)
            .size(theme::FONT_SIZE_NAME)
            .kind(kind)
            .key(number);
        if c.button(place, &button) {
            c.out.push(Message::Pick(i));
        }
    }
}

fn show_form(c: &mut Canvas<'_>, rect: Rect, form: &Form) {
    let locale = c.model.locale();
    let words = c.localize(form.kind.title_id());
    let mut body = show_title(c, rect, words);
    if let Some(about) = form_description(c, form) {
        let rows: u8 = 2;
        let (above, below) = split_top(body, 23.0 * f32::from(rows));
        c.draw_paragraph(
            above,
            Align2::LEFT_TOP,
            &about,
            theme::text(theme::FONT_SIZE_BODY),
            c.palette.text,
            rows.into(),
        );
        body = below;
    }
    let answered = form.completed_fields(locale);
    // Show only the last two values, in a single row, so that the buttons below never move.
    if form.kind.fields(locale).len() > 1 {
        let (above, below) = split_top(body, ANSWER_HEIGHT);
        for (place, (label, value)) in
            grid_cells(above, 2, 1).zip(&answered[answered.len().saturating_sub(2)..])
        {
            let text = format!("{label}: {value}");
            let font = theme::text(theme::FONT_SIZE_SMALL);
            c.draw_text_left(place, &text, font, c.palette.text_muted);
        }
        body = below;
    }
    let Some(field) = form.current_field(locale) else {
        return;
    };
    let (above, below) = split_top(body, 30.0);
    let words = if field.optional {
        format!("{} {}", field.label, c.localize("optional"))
    } else {
        field.label.clone()
    };
    c.draw_text_left(
        above,
        &words,
        theme::bold_font(theme::FONT_SIZE_NAME),
        c.palette.accent_text,
    );
    match &field.kind {
        FieldKind::Choice(choices) => {
            let chosen = if form.kind.requires_explicit_choice() {
                usize::MAX
            } else {
                form.selected
            };
            show_choices(c, below, choices, chosen);
        }
        FieldKind::Number | FieldKind::Amount => keypad::show(c, below, KeypadKind::Amount),
        FieldKind::AmountOrPercent => keypad::show(c, below, KeypadKind::AmountOrPercent),
        FieldKind::Text => keypad::show_keyboard(c, below),
    }
}

/// Returns text that describes the subject of the form.
fn form_description(c: &Canvas<'_>, form: &Form) -> Option<String> {
    match &form.kind {
        FormKind::PriceReason { line, typed } => {
            let line = c.model.cart()?.line(*line)?;
            let item = line.description.as_str();
            let old = c.model.locale().format_price(line.exact_price());
            let (id, value) = match typed.strip_suffix('%') {
                Some(percent) => (
                    "price-change-percent",
                    c.model.locale().format_decimal(percent),
                ),
                None => (
                    "price-change-new",
                    c.format_total(Money::parse(typed, line.unit_price.currency()).ok()?),
                ),
            };
            Some(c.localize_with_args(id, &[("item", item), ("old", &old), ("value", &value)]))
        }
        FormKind::CloseWindow => Some(c.localize("prompt-close-window-help").to_owned()),
        FormKind::Quantity { line }
        | FormKind::QuantityReason { line, .. }
        | FormKind::Price { line }
        | FormKind::Tax { line, .. }
        | FormKind::Note { line: Some(line) } => {
            let lines = c.model.lines();
            let line = lines.iter().find(|of| of.number == *line);
            line.map(|line| line.description.clone())
        }
        _ => None,
    }
}

fn show_list(c: &mut Canvas<'_>, rect: Rect, list: &ListPanel) {
    let text = c.localize(list.kind.title_id());
    let mut body = show_title(c, rect, text);
    if list.kind.is_search() && c.model.by_touch {
        let (above, below) = split_bottom(body, 5.0 * ROW_HEIGHT);
        keypad::show_keyboard(c, below);
        body = above;
    }
    if list.rows.is_empty() {
        let id = if list.ticket.is_some() {
            "looking"
        } else {
            "nothing-found"
        };
        let text = if list.kind.is_search() && c.model.entry.is_empty() {
            "prompt-search"
        } else {
            id
        };
        let text = c.localize(text);
        c.draw_label(
            body,
            Align2::LEFT_TOP,
            text,
            theme::text(theme::FONT_SIZE_NAME),
            c.palette.text_muted,
        );
        return;
    }
    let fit = (body.height() / ROW_HEIGHT).floor().max(1.0) as usize;
    if list.rows.len() > fit {
        let keys;
        (body, keys) = split_right(body, ROW_HEIGHT);
        let (up, down) = if fit < 5 {
            (Action::Up, Action::Down)
        } else {
            (Action::PageUp, Action::PageDown)
        };
        for (place, action) in grid_cells(keys, 1, 2).zip([up, down]) {
            let row = crate::commands::command_info(action);
            let name = c.localize(row.label_id);
            if c.icon_button(place, name, row.icon) {
                c.out.push(Message::Do(action));
            }
        }
    }
    let first = (list.selected.min(list.rows.len() - 1) + 1).saturating_sub(fit);
    let height = |rows: usize| rows as f32 * ROW_HEIGHT;
    let viewport = body.with_max_y(body.top() + height(fit));
    super::scroll::indicator(c, viewport, height(first), height(list.rows.len()));
    for (i, row) in list.rows.iter().enumerate().skip(first).take(fit) {
        let top = body.top() + (i - first) as f32 * ROW_HEIGHT;
        let size = vec2(body.width(), ROW_HEIGHT - 4.0);
        let place = Rect::from_min_size(pos2(body.left(), top), size);
        let is_numbered = !list.kind.is_search() && row.action != RowAction::Nothing;
        show_row(c, place, row, (i, is_numbered), i == list.selected);
    }
}

fn show_row(
    c: &mut Canvas<'_>,
    rect: Rect,
    row: &ListRow,
    (place, is_numbered): (usize, bool),
    chosen: bool,
) {
    let can_pick = row.action != RowAction::Nothing;
    let edge = if chosen && can_pick {
        c.palette.accent
    } else {
        c.palette.border
    };
    let fill = if chosen && can_pick {
        c.palette.accent_bg
    } else {
        c.palette.surface
    };
    if can_pick {
        let (clicked, _) = c.add_touch_target(rect, &row.title);
        c.draw_frame(
            rect,
            fill,
            edge,
            if chosen {
                theme::FOCUS_RING_WIDTH
            } else {
                c.palette.border_width
            },
        );
        if clicked {
            c.out.push(Message::Pick(place));
        }
    }
    let mut inner = rect.shrink2(vec2(theme::SPACE_S, 2.0));
    if is_numbered {
        let number = c.draw_shortcut_hint(rect, &(place + 1).to_string(), c.palette.text_muted);
        inner.max.x = number.left() - theme::SPACE_M;
    }
    let mut text_rect = inner;
    if matches!(row.action, RowAction::Sell(_)) {
        let picture = Rect::from_center_size(
            pos2(inner.left() + 18.0, inner.center().y),
            vec2(34.0, 34.0),
        );
        c.draw_item_image(picture, &row.title, &row.detail);
        text_rect = inner.with_min_x(picture.right() + theme::SPACE_S);
    }
    if !row.amount.is_empty() {
        let amount;
        (text_rect, amount) = split_right(text_rect, 120.0);
        let text = c.model.locale().format_value(&row.amount);
        let font = theme::bold_font(theme::FONT_SIZE_BODY);
        c.draw_text_right(amount, &text, font, c.palette.text);
    }
    show_row_text(c, text_rect, row);
}

/// Draws a row's title with its detail below. The detail wraps if the row is twice the usual height.
fn show_row_text(c: &mut Canvas<'_>, rect: Rect, row: &ListRow) {
    const TITLE_LINE_HEIGHT: f32 = 24.0;
    let font = theme::bold_font(theme::FONT_SIZE_BODY);
    if row.detail.is_empty() {
        c.draw_text_left(rect, &row.title, font, c.palette.text);
        return;
    }
    let above = rect.with_max_y(rect.top() + TITLE_LINE_HEIGHT);
    c.draw_text_left(above, &row.title, font, c.palette.text);
    let below = rect.with_min_y(above.bottom());
    let font = theme::text(14.0);
    if rect.height() > ROW_HEIGHT {
        c.draw_paragraph(
            below,
            Align2::LEFT_TOP,
            &row.detail,
            font,
            c.palette.text,
            4,
        );
    } else {
        c.draw_text_left(below, &row.detail, font, c.palette.text_muted);
    }
}

/// Draws a receipt so that items can be returned from it. This includes the selectable lines, the refund
/// tenders and buttons for the other receipt actions.
fn show_receipt(c: &mut Canvas<'_>, rect: Rect, selection: &ReturnSelection) {
    let receipt = &selection.found.receipt;
    let day = c.model.locale().format_date(receipt.day);
    let title = c.localize_with_args("receipt-of", &[("receipt", &receipt.id), ("day", &day)]);
    let body = show_title(c, rect, &title);
    let (lines, keys) = split_bottom(body, 58.0);
    let (lines, money) = split_bottom(lines, 40.0);
    show_receipt_lines(c, lines, selection);
    let (money, receipt_buttons) = split_right(money, 250.0);
    show_refund_tenders(c, money, selection);
    for (place, action) in
        grid_cells(receipt_buttons, 2, 1).zip([Action::Print, Action::VoidReceipt])
    {
        let label = c.localize(crate::commands::command_info(action).label_id);
        if c.button(place, &Button::new(label).size(theme::FONT_SIZE_SMALL)) {
            c.out.push(Message::Do(action));
        }
    }
    for (i, (place, (reason, _))) in grid_cells(keys, RETURN_REASONS.len(), 1)
        .zip(RETURN_REASONS)
        .enumerate()
    {
        let label = c.localize(reason);
        let is_default = i == selection.reason && !selection.quantities.is_empty();
        let kind = if is_default {
            ButtonKind::Refund
        } else {
            ButtonKind::Plain
        };
        if c.button(place, &Button::new(label).kind(kind)) {
            c.out.push(Message::ReturnItems(i));
        }
    }
}

/// Draws the page of receipt lines that contains the selection, with paging buttons if the receipt is long.
fn show_receipt_lines(c: &mut Canvas<'_>, rect: Rect, selection: &ReturnSelection) {
    let count = selection.found.returns.len();
    let cells: Vec<Rect> = grid_cells(rect, if count > 4 { 2 } else { 1 }, 4).collect();
    let turns = [Action::PageUp, Action::PageDown];
    let page = cells.len() - if count > cells.len() { turns.len() } else { 0 };
    for (cell, place) in cells[..page]
        .iter()
        .zip(selection.selected / page * page..count)
    {
        show_receipt_line(c, *cell, selection, place);
    }
    for (cell, action) in cells[page..].iter().zip(turns) {
        c.action_button(*cell, action, ButtonKind::Plain);
    }
}

/// Draws a receipt line, showing either its price or the quantity selected for return.
fn show_receipt_line(c: &mut Canvas<'_>, rect: Rect, selection: &ReturnSelection, place: usize) {
    let receipt = &selection.found.receipt;
    let left = selection.found.returns[place];
    let Some(line) = receipt.lines.iter().find(|line| line.number == left.line) else {
        return;
    };
    let selected_milli = selection.quantities.get(&left.line).copied().unwrap_or(0);
    let (clicked, _) = c.add_touch_target(rect, &line.description);
    if clicked {
        c.out.push(Message::Pick(place));
    }
    if selected_milli > 0 {
        c.draw_frame(
            rect,
            c.palette.accent_bg,
            c.palette.accent,
            theme::FOCUS_RING_WIDTH,
        )
    } else {
        c.draw_frame(
            rect,
            c.palette.surface,
            c.palette.border,
            c.palette.border_width,
        )
    }
    let color = match left.returnable_milli {
        0 => c.palette.text_muted,
        _ => c.palette.text,
    };
    let text = match (left.returnable_milli, selected_milli) {
        (0, _) => c.localize("all-came-back").to_owned(),
        (_, 0) => {
            let mut totals = receipt.totals.lines.iter();
            let total = totals.find(|selection| selection.line == left.line);
            total.map_or_else(String::new, |total| c.format_amount(total.net()))
        }
        (left, selected_milli) => {
            let count = format_quantity(selected_milli);
            let left = format_quantity(left);
            c.localize_with_args("returned-of", &[("count", &count), ("left", &left)])
        }
    };
    let number = c.draw_shortcut_hint(rect, &(place + 1).to_string(), c.palette.text_muted);
    let (name, side) = split_right(
        rect.shrink2(vec2(theme::SPACE_S, 2.0))
            .with_max_x(number.left() - theme::SPACE_S),
        84.0,
    );
    let font = theme::bold_font(theme::FONT_SIZE_BODY);
    let sold = match line.quantity.pieces() {
        Some(1) => line.description.clone(),
        Some(pieces) => format!("{pieces} × {}", line.description),
        None => format!(
            "{} {}",
            c.model.locale().format_decimal(line.quantity),
            line.description
        ),
    };
    c.draw_paragraph(name, Align2::LEFT_CENTER, &sold, font.clone(), color, 2);
    c.draw_paragraph(side, Align2::RIGHT_CENTER, &text, font, color, 2);
}

fn format_quantity(milli: i64) -> String {
    match milli % 1000 {
        0 => (milli / 1000).to_string(),
        _ => format!("{:.3}", milli as f64 / 1000.0),
    }
}

fn show_refund_tenders(c: &mut Canvas<'_>, rect: Rect, selection: &ReturnSelection) {
    let tenders = selection
        .found
        .refunds
        .iter()
        .filter(|tender| tender.refundable > Money::zero(tender.refundable.currency()));
    // Show each tender's refund limit only if there are several tenders. With a single tender, the limit
    // could be mistaken for the amount being refunded.
    let has_several = tenders.clone().count() > 1;
    let tenders: Vec<String> = tenders
        .map(|tender| {
            if has_several {
                format!(
                    "{} ≤ {}",
                    tender_name(c, &tender.refund_kind),
                    c.format_total(tender.refundable)
                )
            } else {
                tender_name(c, &tender.refund_kind).to_owned()
            }
        })
        .collect();
    let text = c.localize_with_args("money-goes", &[("ways", &tenders.join(", "))]);
    c.draw_text_left(
        rect,
        &text,
        theme::text(theme::FONT_SIZE_SMALL),
        c.palette.money,
    );
}

/// Returns the localized name of a tender type.
pub fn tender_name<'k>(c: &Canvas<'_>, kind: &'k str) -> &'k str {
    model::localize_tender_kind(kind, c.model.locale()).unwrap_or_default()
}
