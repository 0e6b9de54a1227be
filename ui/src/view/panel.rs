//! Draws the panels that open in place of the item tiles: menus, lists and receipts.

use egui::{Align2, Rect, vec2};
use itertools::Itertools;
use lucide_icons::Icon;
use money::Money;

use super::banner::{Banner, BannerKind};
use super::canvas::{Button, ButtonKind, Canvas};
use super::keypad::{self, KeypadKind};
use super::layout::{
    cut_top, grid_cells, left_square, nth_row, split_bottom, split_right, split_top, top_strip,
};
use crate::commands::{Action, Menu, command_info};
use crate::message::Message;
use crate::panel::{ListPanel, ListRow, Panel, ReturnSelection, RowAction};
use crate::pending::Check;
use crate::state::MissingInput;
use crate::target::InputTarget;
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XS};

pub const BACK_WIDTH: f32 = 136.0;
const TITLE_HEIGHT: f32 = 46.0;
const ROW_HEIGHT: f32 = 52.0;
const CHOICE_HEIGHT: f32 = 92.0;
const COMMIT_HEIGHT: f32 = 104.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    match c.model.panels.last() {
        Some(Panel::Menu(menu)) => show_menu(c, rect, *menu),
        Some(Panel::Payment(panel)) => super::payment_panels::show(c, rect, panel),
        Some(Panel::List(list)) => show_list(c, rect, list),
        Some(Panel::Receipt(of)) => show_receipt(c, rect, of),
        Some(Panel::Variants(grid)) => super::variants::show(c, rect, grid),
        Some(Panel::Pin(_)) | None => {}
    }
}

/// Draws a title with a Back button and returns the area below it.
pub fn show_title(c: &mut Canvas<'_>, rect: Rect, title: &str) -> Rect {
    let (top, body) = split_top(rect, TITLE_HEIGHT);
    let (title_rect, back) = split_right(top, BACK_WIDTH);
    c.draw_text_left(title_rect, title, theme::bold_font(24.0), c.palette.text);
    c.back_button(back);
    body
}

fn show_menu(c: &mut Canvas<'_>, rect: Rect, menu: Menu) {
    let line = c.model.current_line();
    let words = match &line {
        Some(line) if menu == Menu::Line => line.description.as_str(),
        _ => c.localize(menu.title_id()),
    };
    let body = show_title(c, rect, words);

    let rows = menu.entries().collect_vec();
    let columns = if rows.len() > 15 { 4 } else { 3 };
    let high = rows.len().div_ceil(columns).max(3);
    let role = c.model.signed_in_role();
    for (i, (place, row)) in grid_cells(body, columns, high).zip(&rows).enumerate() {
        if !c.model.is_offered(row.action) {
            continue;
        }

        let label = c.localize(row.label_id);
        let ink = c.card(
            place,
            label,
            c.kind_for(row.action, ButtonKind::Plain),
            Message::Pick(i),
        );

        let inner = place.shrink(SPACE_S);
        let icon = left_square(inner, 26.0);
        c.draw_icon(icon, row.icon, 22.0, c.palette.text_muted);

        let words = inner.with_min_x(icon.right() + SPACE_S);
        let number = c.draw_shortcut_hint(place, &(i + 1).to_string(), c.palette.text_muted);
        let words = words.with_max_x(number.left() - SPACE_XS);
        c.draw_decorative_text(
            words,
            Align2::LEFT_CENTER,
            label,
            &theme::bold_font(16.0),
            ink,
            2,
        );

        // Mark entries that need approval from a higher role.
        if role.is_some_and(|role| role < c.model.role_for(row.action)) {
            let at = place.max - vec2(18.0, 18.0);
            let at = Rect::from_center_size(at, vec2(20.0, 20.0));
            c.draw_icon(at, Icon::UserCheck, 16.0, c.palette.text_muted);
        }
    }
}

/// Draws the prompt that must be answered before the sale can continue.
pub fn show_prompt(c: &mut Canvas<'_>, rect: Rect) {
    let Some(prompt) = c.model.prompt.clone() else {
        return;
    };
    if let MissingInput::Confirmation(check) = &prompt.missing {
        return show_confirmation(c, rect, check);
    }

    let body = show_title(c, rect, &prompt.description);
    let mut question = super::keys::input_placeholder(c);
    let pad = match prompt.missing {
        MissingInput::Age { years, born } => return show_age_prompt(c, body, years, &born),
        MissingInput::ItemOrCustomer => {
            let (above, below) = split_top(body, 60.0);
            show_question(c, above, &question);
            return show_choices(c, below, ["choice-item", "action-customer"]);
        }
        MissingInput::Price | MissingInput::Weight { .. } => KeypadKind::Amount,
        MissingInput::Serial
        | MissingInput::GiftCard { .. }
        | MissingInput::Lot
        | MissingInput::Confirmation(_) => KeypadKind::Code,
        MissingInput::KitComponent { left, options } => {
            question = t!(c, "kit-left", count = left, of = options);
            KeypadKind::Digits
        }
    };

    let mut beside = keypad::show(c, pad);
    if matches!(c.model.input_target(), InputTarget::Value(_)) {
        // The keyboard leaves no room beside it, so the key then covers the title.
        let (rest, key) = if beside.is_positive() {
            split_bottom(beside, COMMIT_HEIGHT)
        } else {
            (
                beside,
                split_right(top_strip(rect, TITLE_HEIGHT), BACK_WIDTH).0,
            )
        };
        show_commit_key(c, key);
        beside = rest;
    }

    show_question(c, beside, &question);
}

fn show_commit_key(c: &mut Canvas<'_>, rect: Rect) {
    let entry = &c.model.entry;
    let commitment = c
        .model
        .prompt_commitment(entry.text())
        .filter(|_| !c.model.may_be_secret(entry));
    let button = match &commitment {
        Some(commitment) => Button::new(&commitment.label).kind(ButtonKind::Card),
        None => c.labeled("prompt-confirm").kind(ButtonKind::Inactive),
    };
    c.key_button(rect, button.size(theme::FONT_SIZE_NAME), Action::Commit);
}

/// Asks about a value that looks like a mistake. The key that accepts it is on the right, away from the keys that
/// commit a value.
fn show_confirmation(c: &mut Canvas<'_>, rect: Rect, check: &Check) {
    let add = check
        .item
        .as_ref()
        .map(|(_, name)| t!(c, "doubt-add-item", item = name));
    let title = match &check.item {
        Some((code, name)) => t!(c, "doubt-item-code", code = code, item = name),
        None => check.doubt.clone().unwrap_or_default(),
    };

    let mut banner = Banner::new(
        BannerKind::Warning,
        Icon::TriangleAlert,
        &title,
        c.localize("doubt-hint"),
    )
    .back(c.labeled("action-back"));
    if let Some(add) = &add {
        banner = banner.button(Button::new(add).key("1"), Message::Pick(0));
    }
    let accept = Button::new(&check.label)
        .key_of(Action::Yes)
        .kind(ButtonKind::Card);
    banner
        .button(accept, Message::Do(Action::Yes))
        .show(c, rect);
}

/// Says what the keypad is for, in the area beside it.
pub fn show_question(c: &mut Canvas<'_>, rect: Rect, text: &str) {
    if rect.is_positive() {
        c.fill_rounded(rect, c.palette.accent_bg);
        let inner = rect.shrink(SPACE_L);
        c.draw_label(
            inner,
            Align2::CENTER_CENTER,
            text,
            theme::name_bold(),
            c.palette.accent_text,
        );
    }
}

fn show_age_prompt(c: &mut Canvas<'_>, body: Rect, years: u8, born: &str) {
    let (above, below) = split_top(body, 120.0);

    let words = t!(c, "age-question", years = years);
    let (top, under) = cut_top(above, 50.0);
    c.draw_text_left(top, &words, theme::large_bold(), c.palette.text);
    let words = t!(c, "age-born", day = born);
    c.draw_text_left(under, &words, theme::large_bold(), c.palette.warn);
    show_choices(c, below, ["age-yes", "age-no"]);
}

fn show_choices(c: &mut Canvas<'_>, rect: Rect, label_ids: [&'static str; 2]) {
    let (choices, _) = split_top(rect, 2.0 * CHOICE_HEIGHT);
    for (i, (place, id)) in grid_cells(choices, 1, 2).zip(label_ids).enumerate() {
        let button = c.labeled(id).size(theme::FONT_SIZE_NAME);
        c.button_for(place, button.key((i + 1).to_string()), Message::Pick(i));
    }
}

fn show_list(c: &mut Canvas<'_>, rect: Rect, list: &ListPanel) {
    let mut body = show_title(c, rect, c.localize(list.kind.title_id()));
    if list.kind.is_search() && c.model.by_touch {
        let (above, below) = split_bottom(body, 5.0 * ROW_HEIGHT);
        keypad::show_keyboard(c, below);
        body = above;
    }

    if list.rows.is_empty() {
        let text = c.localize(if list.kind.is_search() && c.model.entry.is_empty() {
            "prompt-search"
        } else if list.ticket.is_some() {
            "looking"
        } else {
            "nothing-found"
        });
        c.draw_label(
            body,
            Align2::LEFT_TOP,
            text,
            theme::text(theme::FONT_SIZE_NAME),
            c.palette.text_muted,
        );
        return;
    }

    let fit = (body.height() / ROW_HEIGHT).max(1.0) as usize;
    if list.rows.len() > fit {
        let keys;
        (body, keys) = split_right(body, ROW_HEIGHT);
        let turns = if fit < 5 {
            [Action::Up, Action::Down]
        } else {
            [Action::PageUp, Action::PageDown]
        };
        for (place, action) in grid_cells(keys, 1, 2).zip(turns) {
            c.action_icon(place, action);
        }
    }

    let first = (list.selected.min(list.rows.len() - 1) + 1).saturating_sub(fit);
    let height = |rows: usize| rows as f32 * ROW_HEIGHT;
    let viewport = top_strip(body, height(fit));
    super::scroll::indicator(c, viewport, height(first), height(list.rows.len()));

    for i in (first..list.rows.len()).take(fit) {
        let mut place = nth_row(body, i - first, ROW_HEIGHT);
        place.max.y -= SPACE_XS;
        show_row(c, place, list, i);
    }
}

fn show_row(c: &mut Canvas<'_>, rect: Rect, list: &ListPanel, place: usize) {
    let row = &list.rows[place];
    let is_numbered = !list.kind.is_search() && row.action != RowAction::Nothing;
    if row.action != RowAction::Nothing {
        c.card(
            rect,
            &row.title,
            ButtonKind::Chosen.when(place == list.selected),
            Message::Pick(place),
        );
    }

    let mut inner = rect.shrink2(vec2(SPACE_S, 2.0));
    if is_numbered {
        let number = c.draw_shortcut_hint(rect, &(place + 1).to_string(), c.palette.text_muted);
        inner.max.x = number.left() - SPACE_M;
    }
    if !is_numbered && matches!(row.action, RowAction::Sell(_) | RowAction::Variants(..)) {
        let picture = left_square(inner, 34.0);
        c.draw_item_image(picture, &row.title, &row.detail);
        inner.min.x = picture.right() + SPACE_S;
    }

    if !row.amount.is_empty() {
        let amount;
        (inner, amount) = split_right(inner, 120.0);
        c.draw_text_right(amount, &row.amount, theme::body_bold(), c.palette.text);
    }

    show_row_text(c, inner, row);
}

/// Draws a row's title with its detail below.
fn show_row_text(c: &mut Canvas<'_>, rect: Rect, row: &ListRow) {
    const TITLE_LINE_HEIGHT: f32 = 24.0;
    let font = theme::body_bold();
    if row.detail.is_empty() {
        c.draw_text_left(rect, &row.title, font, c.palette.text);
        return;
    }
    let (above, below) = cut_top(rect, TITLE_LINE_HEIGHT);
    c.draw_text_left(above, &row.title, font, c.palette.text);
    c.draw_text_left(
        below,
        &row.detail,
        theme::small_text(),
        c.palette.text_muted,
    );
}

/// Draws a receipt so that items can be returned from it. This includes the selectable lines, the refund
/// tenders and buttons for the other receipt actions.
fn show_receipt(c: &mut Canvas<'_>, rect: Rect, selection: &ReturnSelection) {
    let receipt = &selection.found.receipt;
    let day = c.locale().format_date(receipt.day);
    let title = t!(c, "receipt-of", receipt = receipt.id, day = day);
    let body = show_title(c, rect, &title);

    let (lines, keys) = split_bottom(body, 66.0);
    let (lines, money) = split_bottom(lines, 40.0);
    show_receipt_lines(c, lines, selection);

    let (money, receipt_buttons) = split_right(money, 250.0);
    show_refund_tenders(c, money, selection);
    for (place, action) in
        grid_cells(receipt_buttons, 2, 1).zip([Action::Print, Action::VoidReceipt])
    {
        let button = c
            .labeled(command_info(action).label_id)
            .kind(c.kind_for(action, ButtonKind::Plain));
        c.button_for(place, button.small(), Message::Do(action));
    }

    if !selection.is_returning {
        let actions = [
            Action::ReturnItems,
            Action::RefundAmount,
            Action::CorrectTender,
        ];
        for (place, action) in grid_cells(keys, actions.len(), 1).zip(actions) {
            let is_return = action == Action::ReturnItems;
            let button = c
                .labeled(command_info(action).label_id)
                .kind(ButtonKind::Refund.when(is_return));
            c.button_for(
                place,
                button.key_of(if is_return { Action::Returns } else { action }),
                Message::Do(action),
            );
        }
        return;
    }

    let reasons = crate::update::returns::reasons(c.model);
    let has_lines = !selection.lines_in_sale(c.model).is_empty();
    for (i, (place, (reason, _))) in grid_cells(keys, reasons.len(), 1).zip(reasons).enumerate() {
        let is_default = i == selection.reason && (has_lines || !selection.pending.is_empty());
        let kind = ButtonKind::Refund.when(is_default);
        c.button_for(place, c.labeled(reason).kind(kind), Message::ReturnItems(i));
    }
}

/// Draws the page of receipt lines that contains the selection, with paging buttons if the receipt is long.
fn show_receipt_lines(c: &mut Canvas<'_>, rect: Rect, selection: &ReturnSelection) {
    let count = selection.rows.len();
    let cells = grid_cells(rect, if count > 4 { 2 } else { 1 }, 4).collect_vec();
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
    let row = &selection.rows[place];
    let line = &row.line;
    let left_milli = selection.returnable_milli(place);
    let selected_milli = selection.selected_milli(c.model, place);
    let kind = ButtonKind::Chosen.when(selected_milli > 0);
    c.card(rect, &line.description, kind, Message::Pick(place));

    let color = match left_milli {
        0 => c.palette.text_muted,
        _ => c.palette.text,
    };
    let text = match (left_milli, selected_milli) {
        (0, _) => c.localize("all-came-back").to_owned(),
        (_, 0) => {
            let paid = row
                .numbers
                .iter()
                .filter_map(|line| receipt.line_price(*line));
            let paid = paid.reduce(Money::saturating_add);
            paid.map_or_else(String::new, |paid| c.format_amount(paid))
        }
        (left, selected_milli) => {
            let count = model::format_milli(selected_milli);
            let left = model::format_milli(left);
            t!(c, "returned-of", count = count, left = left)
        }
    };

    let number = c.draw_shortcut_hint(rect, &(place + 1).to_string(), c.palette.text_muted);
    let inner = rect.shrink2(vec2(SPACE_S, 2.0));
    let inner = inner.with_max_x(number.left() - SPACE_S);
    let font = theme::body_bold();
    let sold = crate::status::with_quantity(c.model, line.quantity, &line.description);
    let side = c.draw_text_right(inner, &text, font.clone(), color);
    let name = inner.with_max_x(side.left() - SPACE_S);
    c.draw_paragraph(name, Align2::LEFT_CENTER, &sold, font, color, 2);
}

fn show_refund_tenders(c: &mut Canvas<'_>, rect: Rect, selection: &ReturnSelection) {
    let tenders = selection
        .found
        .refunds
        .iter()
        .filter(|tender| tender.refundable.minor() > 0);

    // Show each tender's refund limit only if there are several tenders. With a single tender, the limit
    // could be mistaken for the amount being refunded.
    let has_several = tenders.clone().count() > 1;
    let ways = tenders
        .map(|tender| {
            let name = tender.refund_kind.localize(c.locale());
            if has_several {
                format!("{name} ≤ {}", c.format_total(tender.refundable))
            } else {
                name.to_owned()
            }
        })
        .join(", ");

    let text = t!(c, "money-goes", ways = ways);
    c.draw_text_left(rect, &text, theme::small_text(), c.palette.money);
}
