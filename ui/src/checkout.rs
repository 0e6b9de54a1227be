//! Combines the model, `update` and `view` into the checkout for one lane, independent of any OS window.
//!
//! Either the real window or a test drives the checkout by calling [`Checkout::show`] for each frame.

use std::time::Duration;

use api::LanePort;
use egui::{Context, Ui, ViewportCommand};

use crate::DemoEmployee;
use crate::keys;
use crate::message::{Effect, Message};
use crate::sound::Speaker;
use crate::state::{Appearance, Model, RETRY_DELAY_MS, SLOW_COMMAND_MS};
use crate::update::update;
use crate::view::view;

/// The maximum number of consecutive polls of the lane. Polling repeats because the lane may respond to a
/// request immediately.
const POLLS_MAX: usize = 64;

pub struct Checkout {
    model: Model,
    lane: Box<dyn LanePort>,
    speaker: Speaker,
    truncated: Vec<String>,
    /// The number of sale lines in the last frame, or `None` before the first frame.
    pub(crate) drawn_lines: Option<usize>,
    title: String,
}

impl Checkout {
    pub fn new(lane: Box<dyn LanePort>, speaker: Speaker) -> Checkout {
        Checkout {
            model: Model::new(),
            lane,
            speaker,
            truncated: Vec::new(),
            drawn_lines: None,
            title: String::new(),
        }
    }

    /// Continues from a model that a script has prepared with the same lane.
    pub fn with_model(self, model: Model) -> Checkout {
        Checkout { model, ..self }
    }

    pub fn set_appearance(&mut self, appearance: Appearance) {
        self.model.appearance = appearance;
    }

    /// Sets whether the last input counts as a touch, which brings up the on-screen keyboard.
    pub fn set_by_touch(&mut self, by_touch: bool) {
        self.model.by_touch = by_touch;
    }

    pub fn set_demo_employees(&mut self, employees: Vec<DemoEmployee>) {
        self.model.demo_employees = employees;
    }

    /// Returns the texts that were truncated in the last frame.
    pub fn truncated_texts(&self) -> &[String] {
        &self.truncated
    }

    pub fn title(&self) -> &str {
        &self.title
    }

    pub fn model(&self) -> &Model {
        &self.model
    }

    /// Applies the lane's updates and advances the clock. Works without a visible window.
    pub fn poll(&mut self, ctx: &Context) {
        let open_s = ctx.input(|input| input.time);
        self.handle_message(ctx, Message::Clock((open_s * 1000.0) as u64));
        self.poll_lane(ctx);
        self.update_title(ctx);
        self.schedule_repaint(ctx);
    }

    /// Updates the window title, which changes if the store is renamed while its lanes are running.
    fn update_title(&mut self, ctx: &Context) {
        let view = self.model.view.as_ref();
        let title = view.map(|view| format!("{} · {}", view.lane_name, view.store_name));
        if let Some(title) = title.filter(|title| *title != self.title) {
            self.title.clone_from(&title);
            ctx.send_viewport_cmd(ViewportCommand::Title(title));
        }
    }

    /// Runs one frame: applies lane updates and keyboard input, draws the screen, then handles touches.
    pub fn show(&mut self, ui: &mut Ui) {
        let ctx = ui.ctx().clone();
        self.poll(&ctx);

        for message in ctx.input(|input| keys::decode_events(&input.events)) {
            self.model.by_touch = false;
            self.handle_message(&ctx, message);
        }

        // This follows the keys, so that a slow frame cannot cut a scan in two.
        let scan_ends_at_ms = self.model.scan_ends_at_ms();
        if scan_ends_at_ms.is_some_and(|at_ms| at_ms <= self.model.clock_ms) {
            self.handle_message(&ctx, Message::ScanEnded);
        }
        self.poll_lane(&ctx);

        let mut touched = Vec::new();
        self.drawn_lines = Some(self.model.lines().len());
        self.truncated = view(&self.model, ui, &mut touched);
        if !touched.is_empty() {
            // The frame that was just drawn is already out of date.
            ctx.request_repaint();
        }

        // A screen reader presses a button without touching any place.
        let place = ctx.input(|input| {
            input
                .pointer
                .interact_pos()
                .filter(|_| input.pointer.any_released())
        });
        for message in touched {
            let is_press = !matches!(message, Message::NeedsPhoto(_) | Message::Scroll(_));
            self.model.by_touch |= !matches!(message, Message::NeedsPhoto(_));
            let message = match place {
                Some(place) if is_press => Message::Touched(place.into(), Box::new(message)),
                _ => message,
            };
            self.handle_message(&ctx, message);
        }

        self.poll_lane(&ctx);
        self.schedule_repaint(&ctx);
    }

    /// Passes a message to `update` and performs the resulting effects.
    pub fn handle_message(&mut self, ctx: &Context, message: Message) {
        for effect in update(&mut self.model, message) {
            match effect {
                Effect::Submit { ticket, command } => self.lane.submit(ticket, command),
                Effect::Query { ticket, query } => self.lane.send_query(ticket, query),
                Effect::Sound(sound) => self.speaker.play(sound),
                Effect::ToggleFullscreen => {
                    let is_full = ctx.input(|input| input.viewport().fullscreen.unwrap_or(false));
                    ctx.send_viewport_cmd(ViewportCommand::Fullscreen(!is_full));
                }
                Effect::Close => crate::close(ctx),
            }
        }
    }

    fn poll_lane(&mut self, ctx: &Context) {
        for _ in 0..POLLS_MAX {
            let updates = self.lane.poll_updates();
            if updates.is_empty() {
                return;
            }
            for update in updates {
                self.handle_message(ctx, Message::Lane(update));
            }
        }
        ctx.request_repaint();
    }

    /// Schedules the next repaint. Without input, only the clock and timeouts change the screen.
    fn schedule_repaint(&self, ctx: &Context) {
        let later = |ms: u64| ctx.request_repaint_after(Duration::from_millis(ms));
        if let Some(ms) = self.model.ms_to_next_minute() {
            later(ms);
        }

        if self.model.in_flight.is_some() && !self.model.is_lane_slow() {
            later(SLOW_COMMAND_MS);
        }

        let sheets = self.model.sheets.iter();
        let timers = sheets.filter_map(|open| open.timer_at_ms());
        for at_ms in timers.chain(self.model.scan_ends_at_ms()) {
            later(at_ms.saturating_sub(self.model.clock_ms));
        }

        let retries = self.model.lane_down.is_some() && !self.model.outbox.is_empty();
        if retries
            || self.model.tiles_version_to_load().is_some()
            || crate::update::takeover::needs_refresh(&self.model)
        {
            later(RETRY_DELAY_MS);
        }
    }
}
