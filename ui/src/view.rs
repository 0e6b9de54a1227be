//! Draws the model and collects the user's touches as messages. The view never changes the model.
//!
//! The layout depends only on the window size, so the screen never shifts and every button stays where the
//! cashier expects it.

mod approval;
mod banner;
mod bar;
mod canvas;
mod cart;
mod change;
mod customer;
mod demo_progress;
mod keypad;
mod keys;
mod layout;
mod notice;
mod panel;
mod payment_keys;
mod payment_panels;
mod qr_code;
mod receipt_code;
mod refused_scans;
mod register_dots;
mod scroll;
mod sheet;
mod sign_in;
mod start_of_day;
mod takeover;
mod tender;
mod tiles;
mod variants;

pub use customer::view as customer_view;

use std::cell::RefCell;

use egui::{Align2, Ui};

use crate::commands::{Action, ScreenState};
use crate::message::Message;
use crate::state::Model;
use crate::theme;
use canvas::{ButtonKind, Canvas};
use layout::ScreenLayout;

const END_OF_DAY_SIZE: egui::Vec2 = egui::vec2(200.0, 84.0);

/// Draws one frame and appends the user's actions to `out` in order. Returns the texts that had to be
/// truncated.
pub fn view(model: &Model, ui: &mut Ui, out: &mut Vec<Message>) -> Vec<String> {
    let full = ui.max_rect();
    let truncated = RefCell::default();
    let c = &mut Canvas::new(ui, model, out, &truncated);
    c.fill_rect(full, 0.0, c.palette.canvas);
    if let Some(step) = model.demo_step {
        demo_progress::show(c, full, step);
        return truncated.into_inner();
    }

    let layout = ScreenLayout::new(full);
    bar::show(c, &layout);
    let sheet = model.sheet().map(|open| (open, open.page(model)));
    match (model.screen_state(), &sheet) {
        _ if model.is_asking_for_pin() => sign_in::show(c, &layout),
        (ScreenState::Sheet, Some((open, page))) if page.is_beside_sale => {
            show_sale(c, layout);
            sheet::show(c, &layout, open, page);
        }
        (_, Some((open, page))) if !page.is_beside_sale => sheet::show(c, &layout, open, page),
        (ScreenState::Starting, _) => {
            let text = c.localize("starting");
            c.draw_label(
                layout.body,
                Align2::CENTER_CENTER,
                text,
                theme::text(theme::FONT_SIZE_LARGE),
                c.palette.text_muted,
            );
        }
        (ScreenState::ChangeDue, _) => change::show(c, layout.body),
        _ => {
            show_sale(c, layout);
            keys::show(c, &layout);
        }
    }
    truncated.into_inner()
}

/// Draws the cart. The notice takes the place of its oldest lines, and an empty cart makes room for offers.
fn show_sale(c: &mut Canvas<'_>, mut layout: ScreenLayout) {
    c.draw_surface(layout.cart);
    layout.lines = notice::show_reminders(c, layout.lines);
    layout.lines = notice::show(c, layout.lines);
    cart::show(c, &layout);

    let empty = layout.lines.union(layout.newest);
    if let Some(offer) = c.model.takeover_offer() {
        takeover::show_card(c, empty, &offer);
    } else if crate::update::day::offers_start_of_day(c.model) {
        start_of_day::show(c, empty);
    }

    if c.model.screen_state() == ScreenState::Sale
        && c.model.lines().is_empty()
        && !c.model.is_training()
    {
        let place = layout.total.shrink(theme::SPACE_L);
        let place = Align2::LEFT_BOTTOM.align_size_within_rect(END_OF_DAY_SIZE, place);
        c.action_button(place, Action::EndOfDay, ButtonKind::Plain);
    }
}
