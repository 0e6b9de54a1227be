//! Draws the model and collects what is done at the screen. Changes nothing itself.
//!
//! Screens are laid out by rectangles that depend on the size of the window alone: a checkout must not jump, and
//! every key stays under the finger that learned where it is.

mod bar;
mod canvas;
mod cart;
mod change;
mod customer;
mod first_run;
mod keypad;
mod keys;
mod layout;
mod panel;
mod sign_in;
mod tender;

pub use customer::view as customer_view;

use std::cell::RefCell;

use egui::{Align2, Ui};

use crate::commands::Situation;
use crate::message::Message;
use crate::model::Model;
use crate::theme;
use canvas::Canvas;
use layout::ScreenLayout;

/// Draws one frame. What was done goes to `out`, in order. Answers which words had to be cut off.
pub fn view(model: &Model, ui: &mut Ui, out: &mut Vec<Message>) -> Vec<String> {
    let full = ui.max_rect();
    let cut = RefCell::default();
    let mut canvas = Canvas::new(ui, model, out, &cut);
    let c = &mut canvas;
    c.fill(full, 0.0, c.look.canvas);
    let places = ScreenLayout::of(full);
    bar::show(c, &places);
    match model.place() {
        _ if model.opening.is_some() => first_run::show(c, places.body),
        Situation::Starting => {
            let words = c.say("starting");
            let color = c.look.ink_soft;
            c.label(
                places.body,
                Align2::CENTER_CENTER,
                words,
                theme::text(theme::SIZE_LARGE),
                color,
            );
        }
        Situation::SignIn | Situation::Locked => sign_in::show(c, places.body),
        Situation::Change => change::show(c, places.body),
        _ => {
            cart::show(c, &places);
            keys::show(c, &places);
        }
    }
    cut.into_inner()
}
