//! Draws the open sheet: its header, banner, scrolling columns, on-screen keys and footer.

mod blocks;
mod fields;
mod pen;
mod scroll;
mod table;

use egui::accesskit::Live;
use egui::{Align2, Color32, Rect, Sense, pos2, vec2};
use lucide_icons::Icon;

use super::canvas::{Button, Canvas};
use super::keypad::{self, KeypadKind};
use super::layout::split_top;
use super::{keys, panel};
use crate::commands::{Action, ScreenState};
use crate::message::Message;
use crate::sheet::{BackBehavior, OpenSheet, Page, PageControl, SheetFieldKind, SheetInput, Tone};
use crate::state::NoticeKind;
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XL, SPACE_XS};
use pen::Pen;

const HEADER_HEIGHT: f32 = 60.0;
const STEPS_HEIGHT: f32 = 40.0;
const FOOTER_HEIGHT: f32 = 60.0;
const FOOTER_BUTTON_WIDTH_MIN: f32 = 170.0;
const SIDE_WIDTH: f32 = 400.0;
/// The widest that a sheet gets. It is the same for all pages, so that Back and the footer never move.
const FRAME_WIDTH_MAX: f32 = 1340.0;
const KEYPAD_HEIGHT: f32 = 264.0;
const KEYBOARD_HEIGHT: f32 = 262.0;
/// The size of a panel that is open on top of the sheet, including its input line.
const OVERLAY_SIZE: egui::Vec2 = vec2(680.0, 600.0);
const ENTRY_HEIGHT: f32 = 54.0;

pub fn show(c: &mut Canvas<'_>, body: Rect) {
    let model = c.model;
    let Some(open) = model.sheet() else {
        return;
    };
    let page = open.page(model);
    if model.screen_state() != ScreenState::Sheet {
        return show_overlay(c, body, &page);
    }
    let focus = open.focused(&page);
    let has_keypad = page.fields().any(|field| field.kind.uses_keypad());
    let is_landscape = body.width() > body.height();
    let has_side = is_landscape && (has_keypad || !page.side.is_empty());
    let frame = Rect::from_center_size(
        body.center(),
        vec2(FRAME_WIDTH_MAX.min(body.width()), body.height()),
    );
    let mut pen = Pen::new(c, open, focus.map(PageControl::id));
    let mut rest = show_header(&mut pen, frame, &page);
    rest = show_banner(&mut pen, rest);
    let typed = focus.and_then(PageControl::field).map(|field| &field.kind);
    if shows_keyboard(open, model.by_touch, typed) {
        rest = show_keyboard(&mut pen, rest);
    }
    rest = show_footer(&mut pen, rest, &page);
    let has_amount = page
        .fields()
        .any(|field| field.kind == SheetFieldKind::Amount);
    let keypad = if has_amount && typed != Some(&SheetFieldKind::Pin) {
        KeypadKind::Amount
    } else {
        KeypadKind::Digits
    };
    // The text keyboard has digits of its own.
    let keypad = (has_keypad && !shows_keyboard(open, model.by_touch, typed)).then_some(keypad);
    if has_side {
        let (main, side) = rest.split_left_right_at_x(rest.right() - SIDE_WIDTH);
        let main = main.with_max_x(main.right() - SPACE_M);
        let card = if keypad.is_none() && page.side.is_empty() {
            rest
        } else {
            main
        };
        scroll::show_column(&mut pen, card, main.x_range(), "main", &[&page.main]);
        show_side(&mut pen, side, &page, keypad);
    } else {
        if let Some(keypad) = keypad {
            let (above, below) = rest.split_top_bottom_at_y(rest.bottom() - KEYPAD_HEIGHT);
            keypad::show(pen.c, below, keypad);
            rest = above.with_max_y(above.bottom() - SPACE_M);
        }
        show_stacked(&mut pen, rest, &page);
    }
}

/// Draws the side column below the main one. A printed preview gets its own half, so that it stays visible
/// below a long list.
fn show_stacked(pen: &mut Pen<'_, '_>, rect: Rect, page: &Page) {
    let span = rect.x_range();
    if page
        .side
        .iter()
        .any(|block| matches!(block, crate::sheet::PageBlock::Tape(_)))
    {
        let (main, side) = split_top(rect, rect.height() / 2.0);
        scroll::show_column(pen, main, span, "main", &[&page.main]);
        scroll::show_column(pen, side, span, "side", &[&page.side]);
    } else {
        scroll::show_column(pen, rect, span, "main", &[&page.main, &page.side]);
    }
}

/// Returns whether the user, who may have no keyboard, has moved the focus to a text field.
fn shows_keyboard(open: &OpenSheet, by_touch: bool, kind: Option<&SheetFieldKind>) -> bool {
    let is_text = kind.is_some_and(|kind| kind.is_typed() && !kind.uses_keypad());
    by_touch && is_text && open.state.focus.is_some() && !open.state.is_keyboard_hidden
}

fn show_side(pen: &mut Pen<'_, '_>, mut rect: Rect, page: &Page, keypad: Option<KeypadKind>) {
    if let Some(kind) = keypad {
        let height = if page.side.is_empty() {
            rect.height().min(KEYPAD_HEIGHT * 2.2)
        } else {
            KEYPAD_HEIGHT.min(rect.height() * 0.5)
        };
        keypad::show(pen.c, rect.with_min_y(rect.bottom() - height), kind);
        rect.max.y -= height + SPACE_M;
    }
    if !page.side.is_empty() {
        scroll::show_column(pen, rect, rect.x_range(), "side", &[&page.side]);
    }
}

/// Draws the keyboard at the bottom and returns the area above it.
fn show_keyboard(pen: &mut Pen<'_, '_>, rect: Rect) -> Rect {
    let (above, below) = rect.split_top_bottom_at_y(rect.bottom() - KEYBOARD_HEIGHT);
    let (keys, side) = below.split_left_right_at_x(below.right() - 64.0);
    keypad::show_keyboard(pen.c, keys.with_max_x(keys.right() - SPACE_S));
    let name = pen.c.localize("sheet-hide-keyboard");
    if pen.c.icon_button(side, name, Icon::KeyboardOff) {
        pen.c.out.push(Message::Sheet(SheetInput::HideKeyboard));
    }
    above.with_max_y(above.bottom() - SPACE_M)
}

/// Draws the Back button, the title and the steps, and returns the area below them.
fn show_header(pen: &mut Pen<'_, '_>, rect: Rect, page: &Page) -> Rect {
    let (mut header, mut rest) = split_top(rect, HEADER_HEIGHT);
    let c = &mut *pen.c;
    if page.back != BackBehavior::Disabled {
        let back = Rect::from_min_size(header.min + vec2(0.0, 4.0), vec2(132.0, 52.0));
        let button = Button::new(c.localize("action-back")).icon(Icon::ArrowLeft);
        if c.button(back, &button) {
            c.out.push(Message::Do(Action::Back));
        }
        header.min.x = back.right() + SPACE_L;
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
        let font = theme::text(theme::FONT_SIZE_SMALL);
        c.draw_text_left(subtitle, &page.subtitle, font, c.palette.text_muted);
    }
    if !page.steps.is_empty() {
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
    c.fill_rect(mark, theme::CORNER_RADIUS, c.palette.accent);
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
        let (bar, label) = split_top(cell, 6.0);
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
            (theme::text(theme::FONT_SIZE_SMALL), c.palette.text_muted)
        };
        c.draw_label(label, Align2::LEFT_TOP, name, font, color);
    }
}

/// Draws the latest notice in full, and returns the area below it.
fn show_banner(pen: &mut Pen<'_, '_>, rect: Rect) -> Rect {
    let Some(notice) = keys::current_notice(pen.c) else {
        return rect;
    };
    let (tone, live) = match notice.kind {
        NoticeKind::Info => (Tone::Info, Live::Polite),
        NoticeKind::Refused => (Tone::Warning, Live::Assertive),
        NoticeKind::Failed => (Tone::Error, Live::Assertive),
    };
    let height = blocks::show_callout(pen, rect, &notice.message, &notice.hint, tone);
    let (banner, rest) = split_top(rect, height);
    pen.c.announce("notice", banner, &notice.message, live);
    rest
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
    let widths: Vec<f32> = (page.footer.iter())
        .map(|button| pen.button_width(button).max(FOOTER_BUTTON_WIDTH_MIN))
        .collect();
    let reserved = if page.summary.is_empty() { 0.0 } else { 220.0 };
    let room = footer.width() - reserved - SPACE_M * widths.len() as f32;
    let scale = (room / widths.iter().sum::<f32>()).min(1.0);
    let mut right = footer.right();
    for (button, width) in page.footer.iter().zip(widths).rev() {
        let place = footer.with_max_x(right).with_min_x(right - width * scale);
        if scale < 1.0 {
            // The label needs the room more than the icon and the shortcut do.
            let icon = if button.is_icon_only {
                button.icon
            } else {
                None
            };
            let key = None;
            pen.button(
                place,
                &crate::sheet::SheetButton {
                    icon,
                    key,
                    ..button.clone()
                },
            );
        } else {
            pen.button(place, button);
        }
        right = place.left() - SPACE_M;
    }
    let mut place = footer.with_max_x(right);
    let mut color = pen.c.palette.text;
    if is_confirming {
        pen.c
            .fill_rect(place, theme::CORNER_RADIUS, pen.c.palette.warn_bg);
        place = place.shrink2(vec2(SPACE_L, 0.0));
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

/// Draws the panel or prompt that a sheet's command is waiting for, in place of the sheet's content.
fn show_overlay(c: &mut Canvas<'_>, body: Rect, page: &Page) {
    let id = c.ui.scope_id().with("overlay");
    c.ui.interact(body, id, Sense::CLICK);
    c.fill_rect(body, theme::CORNER_RADIUS, Color32::from_black_alpha(24));
    let (title, below) = split_top(body, HEADER_HEIGHT - SPACE_S);
    let font = theme::bold_font(theme::FONT_SIZE_NAME);
    c.draw_label(
        title,
        Align2::CENTER_CENTER,
        &page.title,
        font,
        c.palette.text_muted,
    );
    let size = OVERLAY_SIZE.min(below.size() - vec2(0.0, SPACE_M));
    let card = Align2::CENTER_TOP.align_size_within_rect(size, below);
    c.draw_frame(
        card,
        c.palette.canvas,
        c.palette.border,
        c.palette.border_width,
    );
    let (entry, rest) = split_top(card.shrink(SPACE_XL - SPACE_S), ENTRY_HEIGHT);
    if c.model.screen_state() == ScreenState::Prompt {
        panel::show_prompt(c, rest);
    } else {
        panel::show(c, rest);
    }
    keys::show_input_line(c, entry);
}
