//! The window around the checkout: opened, run until it is closed, and then given back.

use std::path::PathBuf;
use std::sync::Arc;

use api::LanePort;
use eframe::{App, CreationContext, Frame, NativeOptions};
use egui::{Context, Event, Id, Ui, ViewportBuilder, ViewportCommand, vec2};
use egui_system_font_provider::SystemFontProvider;

use crate::bare_x11;
use crate::checkout::Checkout;
use crate::fit::fit;
use crate::memory::ScreenMemory;
use crate::message::Message;
use crate::sound::Speaker;
use crate::theme;

/// The size of a window that does not fill the screen, and the smallest it can be, in points.
const SIZE: [f32; 2] = [1280.0, 800.0];
const SIZE_MIN: [f32; 2] = [800.0, 480.0];

/// How the window is opened.
#[derive(Clone, Debug)]
pub struct WindowOptions {
    pub title: String,
    pub fullscreen: bool,
    /// Where its look and lock are kept across restarts.
    pub folder: Option<PathBuf>,
}

impl Default for WindowOptions {
    fn default() -> WindowOptions {
        WindowOptions {
            title: "Lanemesh".to_owned(),
            fullscreen: false,
            folder: None,
        }
    }
}

/// Why there is no window. The lane itself is not concerned and sells on through its API.
#[derive(Debug, thiserror::Error)]
pub enum WindowError {
    #[error(
        "there is no display to open a window on ({reason}): go on without one, or start from a desktop session"
    )]
    NoDisplay { reason: String },
    #[error(
        "this machine's graphics cannot draw the window ({reason}): install an OpenGL driver, or go on without a window"
    )]
    NoGraphics { reason: String },
    #[error("the window failed ({reason}): start it again, or go on without one")]
    Failed { reason: String },
}

impl From<eframe::Error> for WindowError {
    fn from(error: eframe::Error) -> WindowError {
        let reason = reason(&error.to_string());
        match error {
            eframe::Error::Winit(_) | eframe::Error::WinitEventLoop(_) => {
                WindowError::NoDisplay { reason }
            }
            eframe::Error::Glutin(_)
            | eframe::Error::NoGlutinConfigs(..)
            | eframe::Error::OpenGL(_) => WindowError::NoGraphics { reason },
            _ => WindowError::Failed { reason },
        }
    }
}

/// The part of an error that a person can use: winit puts places in its source code in front.
fn reason(error: &str) -> String {
    let last = error.rsplit(": ").next().unwrap_or(error);
    last.trim_end_matches('.').to_owned()
}

/// Opens the window and runs it until it is closed. To be called on the process's main thread, at
/// most once.
///
/// `make_lane` gets the window's context and keeps a clone: the lane calls
/// `context.request_repaint()` from any thread whenever [`LanePort::poll`] has something new, because
/// the window sleeps otherwise; and whoever wants the window closed calls [`close`] with it.
/// `shown` is called when the first frame is on the screen; as long as it answers something, also whenever a sale is
/// there with another number of lines. What it answers is typed.
pub fn run(
    options: WindowOptions,
    make_lane: impl FnOnce(Context) -> Box<dyn LanePort>,
    shown: impl FnMut(&Context, usize) -> Option<Vec<Event>> + 'static,
) -> Result<(), WindowError> {
    let viewport = ViewportBuilder::default()
        .with_title(&options.title)
        .with_app_id("lanemesh")
        .with_inner_size(vec2(SIZE[0], SIZE[1]))
        .with_min_inner_size(vec2(SIZE_MIN[0], SIZE_MIN[1]))
        .with_fullscreen(options.fullscreen);
    let native = NativeOptions {
        viewport,
        system_font_fallback: false,
        ..NativeOptions::default()
    };
    let create = |creation: &CreationContext<'_>| {
        let context = creation.egui_ctx.clone();
        theme::install(&context);
        // Whatever script a name is in: the machine's own fonts, read when one is needed.
        context.add_font_provider(Arc::new(SystemFontProvider::new()));
        let lane = make_lane(context);
        let memory = options
            .folder
            .as_deref()
            .map(ScreenMemory::read)
            .unwrap_or_default();
        let app: Box<dyn App> = Box::new(Window {
            checkout: Checkout::new(lane, Speaker::start()).remembering(memory),
            folder: options.folder.clone(),
            memory,
            drawn: None,
            shown: Some(Box::new(shown)),
            typed: Vec::new(),
            has_screen: false,
        });
        Ok(app)
    };
    eframe::run_native(&options.title, native, Box::new(create)).map_err(WindowError::from)
}

/// Where it is noted that the window may go: a person who closes it is asked first.
fn may_close() -> Id {
    Id::unique("may-close")
}

/// Closes the window from any thread; [`run`] returns soon after.
pub fn close(context: &Context) {
    context.data_mut(|data| data.insert_temp(may_close(), true));
    context.send_viewport_cmd(ViewportCommand::Close);
    context.request_repaint();
}

type Shown = Box<dyn FnMut(&Context, usize) -> Option<Vec<Event>>>;

struct Window {
    checkout: Checkout,
    folder: Option<PathBuf>,
    /// As it was saved last.
    memory: ScreenMemory,
    /// The lines of the sale in the last frame with another number of them, until it was told: it is on the screen
    /// before the next frame begins.
    drawn: Option<usize>,
    /// None once nobody waits for frames.
    shown: Option<Shown>,
    typed: Vec<Event>,
    /// Where nobody else does it, the window has taken the screen.
    has_screen: bool,
}

impl App for Window {
    fn logic(&mut self, ctx: &Context, frame: &mut Frame) {
        if let Some(lines) = self.drawn.take()
            && let Some(shown) = &mut self.shown
        {
            if !std::mem::replace(&mut self.has_screen, true) {
                self.checkout.customer_screen =
                    Some(bare_x11::take_over(frame).unwrap_or_default());
            }
            match shown(ctx, lines) {
                Some(typed) => self.typed.extend(typed),
                None => self.shown = None,
            }
        }
        let is_asked = ctx.input(|input| input.viewport().close_requested());
        let may_close = ctx.data(|data| data.get_temp(may_close()).unwrap_or(false));
        if is_asked && !may_close {
            ctx.send_viewport_cmd(ViewportCommand::CancelClose);
            self.checkout.take(ctx, Message::CloseAsked);
        }
        self.checkout.poll(ctx);
        fit(ctx, self.checkout.model().look);
    }

    fn ui(&mut self, ui: &mut Ui, _: &mut Frame) {
        let typed = std::mem::take(&mut self.typed);
        ui.input_mut(|input| input.events.extend(typed));
        let before = self.checkout.drawn_lines();
        self.checkout.show(ui);
        let memory = ScreenMemory::of(self.checkout.model());
        if std::mem::replace(&mut self.memory, memory) != memory
            && let Some(folder) = &self.folder
        {
            memory.write(folder);
        }
        let lines = self.checkout.drawn_lines();
        if self.shown.is_some() && lines != before {
            self.drawn = lines;
            ui.ctx().request_repaint();
        }
    }

    fn clear_color(&self, _: &egui::Visuals) -> [f32; 4] {
        let look = theme::palette(self.checkout.model().look.scheme);
        look.canvas.to_normalized_gamma_f32()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_names_no_source_code() {
        let check = |error: &str, expected: &str| assert_eq!(reason(error), expected);
        check(
            "winit EventLoopError: os error at /src/linux/mod.rs:788: Failed to open connection to X server",
            "Failed to open connection to X server",
        );
        check("No DISPLAY is set.", "No DISPLAY is set");
        check("", "");
    }
}
