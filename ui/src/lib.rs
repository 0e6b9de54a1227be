//! The checkout window.
//!
//! It has three independent parts: [`state`] holds the state, [`update`](mod@update) changes the state in
//! response to messages, and [`view`](mod@view) draws the state without changing it. Of the three, only the
//! view depends on egui.
//!
//! A single command table ([`commands`]) drives buttons, keys and help. A quick question during a sale
//! uses a form beside it, and other work uses one of the full-window [`sheets`], which the [`sheet`] framework
//! runs. All colors and sizes are defined in [`theme`], and all localized text is looked up through
//! [`texts`].
//!
//! [`target`] decides what typed text is for, and [`touch`] what a second tap does.
//!
//! The sale is owned by the lane, which the window reaches through [`api::LanePort`]. This crate never reads
//! the wall clock or uses the network. The only file it reads holds this screen's display settings. For tests
//! and scripts, it can also write the screen's [`contents`] to a file.

#[macro_use]
pub mod texts;

pub mod amounts;
mod bare_x11;
pub mod checkout;
pub mod commands;
mod commit;
pub mod contents;
mod enabled;
pub mod entry;
pub mod fit;
pub mod headless;
pub mod input;
pub mod keys;
pub mod message;
pub mod numbers;
pub mod panel;
pub mod payment;
pub mod pending;
mod price_details;
pub mod receipt_code;
pub mod registers;
mod saved_state;
mod screen;
pub mod sheet;
pub mod sheets;
pub mod sound;
pub mod staff;
pub mod state;
pub mod status;
pub mod target;
pub mod theme;
pub mod tiles;
pub mod touch;
pub mod update;
pub mod view;
mod window;

pub use bare_x11::focused_window_bounds;
pub use egui::{Context, Event, Key};
pub use state::DemoEmployee;
pub use window::{WindowError, WindowOptions, close, run};
