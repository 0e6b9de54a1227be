//! The checkout of one lane: model, update and view put together, without a window around them.
//!
//! Whoever owns the frame calls [`Checkout::show`] in it: the real window, or a test.

use std::time::Duration;

use api::LanePort;
use egui::{Context, Ui, ViewportCommand};

use crate::keys;
use crate::memory::ScreenMemory;
use crate::message::{Effect, Message};
use crate::model::{Look, Model, RETRY_MS, SLOW_MS};
use crate::sound::Speaker;
use crate::update::update;
use crate::view::view;

/// How often a lane that answers at once is asked again within one frame.
const POLLS_MAX: usize = 64;

pub struct Checkout {
    model: Model,
    lane: Box<dyn LanePort>,
    speaker: Speaker,
    cut: Vec<String>,
    /// The lines of the sale in the last frame; none before the first one.
    drawn_lines: Option<usize>,
    /// What the window is called.
    title: String,
}

impl Checkout {
    pub fn new(lane: Box<dyn LanePort>, speaker: Speaker) -> Checkout {
        Checkout {
            model: Model::new(),
            lane,
            speaker,
            cut: Vec::new(),
            drawn_lines: None,
            title: String::new(),
        }
    }

    pub(crate) fn remembering(mut self, memory: ScreenMemory) -> Checkout {
        (self.model.look, self.model.locked) = (memory.look, memory.locked);
        self
    }

    pub fn set_look(&mut self, look: Look) {
        self.model.look = look;
    }

    /// The words of the last frame that did not fit.
    pub fn cut_off(&self) -> &[String] {
        &self.cut
    }

    pub fn title(&self) -> &str {
        &self.title
    }

    pub fn drawn_lines(&self) -> Option<usize> {
        self.drawn_lines
    }

    pub fn model(&self) -> &Model {
        &self.model
    }

    /// Takes in what the lane has said and how late it is. Works without a visible window.
    pub fn poll(&mut self, ctx: &Context) {
        let open_s = ctx.input(|input| input.time);
        self.take(ctx, Message::Clock((open_s * 1000.0) as u64));
        self.listen(ctx);
        self.name_window(ctx);
        self.wake_later(ctx);
    }

    /// A store may be given another name while its lanes sell.
    fn name_window(&mut self, ctx: &Context) {
        let view = self.model.view.as_ref();
        let title = view.map(|view| format!("{} · {}", view.lane_name, view.store_name));
        if let Some(title) = title.filter(|title| *title != self.title) {
            self.title.clone_from(&title);
            ctx.send_viewport_cmd(ViewportCommand::Title(title));
        }
    }

    /// One frame: the lane's news, the keyboard, then the screen and what was touched on it.
    pub fn show(&mut self, ui: &mut Ui) {
        let ctx = ui.ctx().clone();
        self.poll(&ctx);
        for event in ctx.input(|input| input.events.clone()) {
            for input in keys::inputs(&event) {
                if let Some(message) = keys::message(input) {
                    self.model.by_touch = false;
                    self.take(&ctx, message);
                }
            }
        }
        self.listen(&ctx);
        let mut touched = Vec::new();
        self.drawn_lines = Some(self.model.lines().len());
        self.cut = view(&self.model, ui, &mut touched);
        if !touched.is_empty() {
            // What was drawn is out of date now.
            ctx.request_repaint();
        }
        for message in touched {
            if self.model.is_meant(&message) {
                self.model.by_touch = true;
                self.take(&ctx, message);
            }
        }
        self.listen(&ctx);
        self.wake_later(&ctx);
    }

    /// Something that happened outside.
    pub fn take(&mut self, ctx: &Context, message: Message) {
        for effect in update(&mut self.model, message) {
            match effect {
                Effect::Submit { ticket, command } => self.lane.submit(ticket, command),
                Effect::Ask { ticket, query } => self.lane.ask(ticket, query),
                Effect::Sound(sound) => self.speaker.play(sound),
                Effect::ToggleFullscreen => {
                    let is_full = ctx.input(|input| input.viewport().fullscreen.unwrap_or(false));
                    ctx.send_viewport_cmd(ViewportCommand::Fullscreen(!is_full));
                }
                Effect::Close => crate::close(ctx),
            }
        }
    }

    fn listen(&mut self, ctx: &Context) {
        for _ in 0..POLLS_MAX {
            let updates = self.lane.poll();
            if updates.is_empty() {
                return;
            }
            for update in updates {
                self.take(ctx, Message::Lane(update));
            }
        }
        ctx.request_repaint();
    }

    /// Nothing moves by itself but the clock, so there is no reason to draw before it does.
    fn wake_later(&self, ctx: &Context) {
        let later = |ms: u64| ctx.request_repaint_after(Duration::from_millis(ms));
        if let Some(ms) = self.model.ms_to_next_minute() {
            later(ms);
        }
        if self.model.sent.is_some() && !self.model.is_slow() {
            later(SLOW_MS);
        }
        let retries = self.model.lane_down.is_some() && !self.model.outbox.is_empty();
        if retries || self.model.tiles_due().is_some() {
            later(RETRY_MS);
        }
    }
}
