//! Draws the open sheet: its header, notice, scrolling columns, on-screen keys and footer.

mod blocks;
mod fields;
mod pen;
mod scroll;
mod table;

use egui::{Align2, Rect, pos2, vec2};
use lucide_icons::Icon;

use super::canvas::Canvas;
use super::keypad::{self, KeypadKind};
use super::layout::{ScreenLayout, left_strip, pad_sides, split_right, split_top};
use super::{keys, notice, panel};
use crate::commands::ScreenState;
use crate::message::Message;
use crate::sheet::{BackBehavior, OpenSheet, Page, PageControl, SheetFieldKind, SheetInput};
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XS};
use pen::Pen;

const HEADER_HEIGHT: f32 = 54.0;
const STEPS_HEIGHT: f32 = 46.0;
const FOOTER_HEIGHT: f32 = 60.0;
const FOOTER_BUTTON_WIDTH_MIN: f32 = 170.0;
/// The width of the side column, which fits a receipt.
const SIDE_WIDTH: f32 = 420.0;
const KEYBOARD_HEIGHT: f32 = 262.0;

/// Draws a page. The cart shows the notice for a page that is beside it.
pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout, open: &OpenSheet, page: &Page) {
    if c.model.screen_state() != ScreenState::Sheet {
        return show_overlay(c, layout, page);
    }

    let focus = open.focused(page);
    let typed = focus.and_then(PageControl::field).map(|field| &field.kind);
    let is_text = typed.is_some_and(|kind| kind.is_typed() && !kind.uses_keypad());
    // The user, who may have no keyboard, has moved the focus to a text field.
    let has_keyboard =
        c.model.by_touch && is_text && open.state.focus.is_some() && !open.state.is_keyboard_hidden;

    let frame = if page.is_beside_sale {
        layout.side
    } else {
        layout.body
    };
    let mut pen = Pen {
        c,
        open,
        focus: focus.map(PageControl::id),
        focus_rect: None,
    };
    let mut main = show_header(&mut pen, frame, page, has_keyboard);
    if has_keyboard {
        main = show_keyboard(&mut pen, main);
    }
    main = show_footer(&mut pen, main, page);

    // The text keyboard has digits of its own.
    let pad = if has_keyboard {
        None
    } else {
        keypad_kind(page, typed)
    };
    let mut side = None;
    if let Some(pad) = pad {
        keypad::show(pen.c, pad);
        if layout.is_landscape() || page.is_beside_sale {
            let below = main.with_min_y(layout.keypad.bottom() + SPACE_S);
            if page.is_beside_sale && !page.side.is_empty() {
                side = Some(below);
                main.max.y = layout.keypad.bottom();
            } else {
                side = Some(below.with_min_x(layout.keypad.left()));
            }
            main.max.x = layout.keypad.left() - SPACE_S;
        } else {
            main.max.y = layout.keypad.top() - SPACE_S;
        }
    } else if !page.side.is_empty() && !page.is_beside_sale {
        let parts = if layout.is_landscape() {
            split_right(main, SIDE_WIDTH)
        } else {
            split_top(main, main.height() / 2.0)
        };
        (main, side) = (parts.0, Some(parts.1));
    }

    if !page.is_beside_sale {
        main = notice::show(pen.c, main);
    }
    match side {
        Some(side) if !page.side.is_empty() => {
            pen.show_column(main, "main", &[&page.main]);
            pen.show_column(side, "side", &[&page.side]);
        }
        _ => pen.show_column(main, "main", &[&page.main, &page.side]),
    }
}

/// Returns the keys for the focused field, or else for the page's first field that needs a keypad.
fn keypad_kind(page: &Page, focused: Option<&SheetFieldKind>) -> Option<KeypadKind> {
    let all = page.fields().map(|field| &field.kind);
    let kind = focused
        .into_iter()
        .chain(all)
        .find(|kind| kind.uses_keypad())?;
    Some(match kind {
        SheetFieldKind::Amount | SheetFieldKind::Number => KeypadKind::Amount,
        _ => KeypadKind::Digits,
    })
}

/// Draws the keyboard at the bottom and returns the area above it.
fn show_keyboard(pen: &mut Pen<'_, '_>, rect: Rect) -> Rect {
    let (above, below) = rect.split_top_bottom_at_y(rect.bottom() - KEYBOARD_HEIGHT);
    let (keys, side) = below.split_left_right_at_x(below.right() - 64.0);
    keypad::show_keyboard(pen.c, keys.with_max_x(keys.right() - SPACE_S));
    let hide = Message::Sheet(SheetInput::HideKeyboard);
    pen.c
        .icon_button(side, "sheet-hide-keyboard", Icon::KeyboardOff, hide);
    above.with_max_y(above.bottom() - SPACE_M)
}

/// Draws the Back button, the title and the steps, and returns the area below them.
fn show_header(pen: &mut Pen<'_, '_>, rect: Rect, page: &Page, has_keyboard: bool) -> Rect {
    let (mut header, mut rest) = split_top(rect, HEADER_HEIGHT);
    let c = &mut *pen.c;

    if page.back != BackBehavior::Disabled {
        // Beside the cart, Back is on the right, as it is in the panels.
        let back;
        if page.is_beside_sale {
            (header, back) = split_right(header, panel::BACK_WIDTH);
        } else {
            back = left_strip(header, panel::BACK_WIDTH);
            header.min.x = back.right() + SPACE_L;
        }
        c.back_button(back);
    }

    if page.has_logo {
        header.max.x = show_logo(c, header) - SPACE_L;
    }

    let font = theme::bold_font(26.0);
    if page.subtitle.is_empty() {
        c.draw_text_left(header, &page.title, font, c.palette.text);
    } else {
        let (title, subtitle) = header.split_top_bottom_at_fraction(0.6);
        c.draw_text_left(title, &page.title, font, c.palette.text);
        let font = theme::small_text();
        c.draw_text_left(subtitle, &page.subtitle, font, c.palette.text_muted);
    }

    // The keyboard leaves no room for the steps.
    if !page.steps.is_empty() && !has_keyboard {
        let steps;
        (steps, rest) = split_top(rest, STEPS_HEIGHT);
        show_steps(c, steps, page);
    }

    rest
}

/// Draws the product's mark and name at the right end of `rect`, and returns their left edge.
fn show_logo(c: &mut Canvas<'_>, rect: Rect) -> f32 {
    let name = c.draw_text_right(rect, "Lanemesh", theme::bold_font(22.0), c.palette.text);
    let center = pos2(name.left() - SPACE_M - 20.0, rect.center().y);
    let mark = Rect::from_center_size(center, vec2(40.0, 40.0));
    c.fill_rounded(mark, c.palette.accent);
    let nodes = [vec2(0.0, -9.0), vec2(-10.0, 8.0), vec2(10.0, 8.0)].map(|node| center + node);
    let stroke = egui::Stroke::new(2.0, c.palette.on_accent);
    for (i, node) in nodes.iter().enumerate() {
        c.ui.painter()
            .line_segment([*node, nodes[(i + 1) % 3]], stroke);
        c.ui.painter()
            .circle_filled(*node, 4.5, c.palette.on_accent);
    }
    mark.left()
}

fn show_steps(c: &mut Canvas<'_>, rect: Rect, page: &Page) {
    let cells = super::layout::grid_cells(rect, page.steps.len(), 1);
    for (i, (cell, name)) in cells.zip(&page.steps).enumerate() {
        let (bar, label) = split_top(cell.with_min_y(cell.top() + SPACE_S), 6.0);
        if i <= page.step {
            c.fill_rect(bar, 3.0, c.palette.accent);
        } else {
            c.fill_rect(bar.shrink2(vec2(0.0, 2.0)), 1.0, c.palette.border);
        }

        let (font, color) = if i == page.step {
            (
                theme::bold_font(theme::FONT_SIZE_SMALL),
                c.palette.accent_text,
            )
        } else {
            (theme::small_text(), c.palette.text_muted)
        };
        c.draw_label(label, Align2::LEFT_TOP, name, font, color);
    }
}

/// Draws the footer, if the page has one, and returns the area above it.
fn show_footer(pen: &mut Pen<'_, '_>, rect: Rect, page: &Page) -> Rect {
    if page.footer.is_empty() && page.summary.is_empty() {
        return rect;
    }

    let (above, footer) = rect.split_top_bottom_at_y(rect.bottom() - FOOTER_HEIGHT);
    let is_confirming = pen.open.state.is_confirming_discard;
    let summary = if pen.open.is_busy() && !is_confirming {
        pen.c.localize("sheet-working")
    } else {
        &page.summary
    };

    let reserved = if page.summary.is_empty() { 0.0 } else { 220.0 };
    let room = footer.width() - reserved - SPACE_M * page.footer.len() as f32;
    // Beside the sale, the key that commits the form has the whole width for its result.
    let is_wide = page.is_beside_sale && page.footer.len() == 1;

    let mut buttons = page.footer.clone();
    let mut widths = Vec::from_iter(
        buttons
            .iter()
            .map(|button| pen.button_width(button).max(FOOTER_BUTTON_WIDTH_MIN)),
    );
    let mut scale = 1.0;
    if widths.iter().sum::<f32>() > room && !is_wide {
        // The labels need the room more than the icons and the shortcuts do.
        for (button, width) in buttons.iter_mut().zip(&mut widths) {
            button.key = None;
            if !button.is_icon_only {
                button.icon = None;
            }
            *width = pen.button_width(button);
        }
        scale = room / widths.iter().sum::<f32>();
    }

    let mut place = footer;
    for (button, width) in buttons.iter().zip(widths).rev() {
        let rest = &mut place;
        let width = if is_wide {
            footer.width()
        } else {
            width * scale
        };
        let place = if button.is_apart {
            left_strip(*rest, width)
        } else {
            rest.with_min_x(rest.right() - width)
        };

        pen.button(place, button);

        if button.is_apart {
            rest.min.x = place.right() + SPACE_L;
        } else {
            rest.max.x = place.left() - SPACE_M;
        }
    }

    let mut color = pen.c.palette.text;
    if is_confirming {
        pen.c.fill_rounded(place, pen.c.palette.warn_bg);
        place = pad_sides(place, SPACE_L);
        color = pen.c.palette.warn;
    }
    if !summary.is_empty() && place.width() > 150.0 {
        let place = place.shrink(SPACE_XS);
        let font = theme::bold_font(theme::FONT_SIZE_NAME);
        pen.c
            .draw_paragraph(place, Align2::LEFT_CENTER, summary, font, color, 2);
    }
    above.with_max_y(above.bottom() - SPACE_M)
}

/// Draws the panel or prompt that a sheet's command is waiting for, in its usual place.
fn show_overlay(c: &mut Canvas<'_>, layout: &ScreenLayout, page: &Page) {
    c.draw_surface(layout.cart);
    let rest = notice::show(c, layout.lines);
    let font = theme::bold_font(theme::FONT_SIZE_LARGE);
    c.draw_label(
        rest,
        Align2::CENTER_CENTER,
        &page.title,
        font,
        c.palette.text_muted,
    );

    keys::show_input_line(c, layout.entry);
    if c.model.screen_state() == ScreenState::Prompt {
        panel::show_prompt(c, layout.panel);
    } else {
        panel::show(c, layout.panel);
    }
}
