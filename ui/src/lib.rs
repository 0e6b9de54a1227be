//! The checkout window.
//!
//! Three parts that know nothing of each other: [`model`] remembers, [`update`](mod@update) decides
//! what happens next (neither knows egui), [`view`](mod@view) draws and changes nothing. One command
//! table ([`commands`]) drives buttons, keys and help; what needs more than a key is a [`form`]; one file has
//! every colour and size ([`theme`]), and one the way to every text ([`words`]).
//!
//! The window holds no sale: a lane does, behind [`api::LanePort`]. Nothing here reads the time of day or the network,
//! and no file but the one that says how this screen looks.

mod bare_x11;
pub mod checkout;
pub mod commands;
pub mod entry;
pub mod fit;
pub mod form;
pub mod keys;
mod memory;
pub mod message;
pub mod model;
pub mod numbers;
pub mod panel;
pub mod pictures;
mod screen;
pub mod sound;
pub mod status;
pub mod theme;
pub mod update;
pub mod view;
mod window;
pub mod words;

pub use egui::{Context, Event, Key, Modifiers};
pub use window::{WindowError, WindowOptions, close, run};
