//! The window around the checkout: opened, run until it is closed, and then given back.

use std::path::PathBuf;
use std::time::Instant;

use api::LanePort;
use egui::{Context, Event, Id, Vec2, ViewportBuilder, vec2};
use egui_winit::winit::application::ApplicationHandler;
use egui_winit::winit::event::WindowEvent;
use egui_winit::winit::event_loop::{ActiveEventLoop, ControlFlow, EventLoop, EventLoopProxy};
use egui_winit::winit::window::WindowId;

use crate::bare_x11::{self, CustomerScreen};
use crate::checkout::Checkout;
use crate::fit::fit;
use crate::keys;
use crate::memory::ScreenMemory;
use crate::message::Message;
use crate::screen::{Screen, Wake};
use crate::sound::Speaker;
use crate::view::customer_view;

/// The room that the customer's display is laid out for, in points.
const CUSTOMER_SIZE: Vec2 = vec2(1024.0, 600.0);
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
    #[error("the window failed ({reason}): start it again, or go on without one")]
    Failed { reason: String },
}

impl WindowError {
    pub(crate) fn failed(error: impl ToString) -> WindowError {
        WindowError::Failed {
            reason: reason(&error.to_string()),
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
    let events = EventLoop::with_user_event()
        .build()
        .map_err(|error| WindowError::NoDisplay {
            reason: reason(&error.to_string()),
        })?;
    let waker = events.create_proxy();
    let open = |events: &ActiveEventLoop| {
        Workplace::open(events, waker, options, make_lane, Box::new(shown))
    };
    let mut app = App {
        open: Some(Box::new(open)),
        workplace: None,
        ended: Ok(()),
    };
    events.run_app(&mut app).map_err(WindowError::failed)?;
    app.ended
}

/// Where it is noted that the window may go: a person who closes it is asked first.
fn may_close() -> Id {
    Id::unique("may-close")
}

/// Closes the window from any thread; [`run`] returns soon after.
pub fn close(context: &Context) {
    context.data_mut(|data| data.insert_temp(may_close(), true));
    context.request_repaint();
}

type Shown = Box<dyn FnMut(&Context, usize) -> Option<Vec<Event>>>;
type Open<'a> = Box<dyn FnOnce(&ActiveEventLoop) -> Result<Workplace, WindowError> + 'a>;

struct App<'a> {
    /// Windows can be opened only once the event loop runs.
    open: Option<Open<'a>>,
    workplace: Option<Workplace>,
    ended: Result<(), WindowError>,
}

impl ApplicationHandler<Wake> for App<'_> {
    fn resumed(&mut self, events: &ActiveEventLoop) {
        if let Some(open) = self.open.take() {
            self.ended = open(events).map(|workplace| self.workplace = Some(workplace));
        }
    }

    fn window_event(&mut self, _: &ActiveEventLoop, id: WindowId, event: WindowEvent) {
        if let Some(workplace) = &mut self.workplace {
            workplace.take(id, &event);
        }
    }

    #[cfg_attr(not(feature = "accessibility"), expect(unused_variables))]
    fn user_event(&mut self, _: &ActiveEventLoop, wake: Wake) {
        let Some(Workplace { cashier, .. }) = &mut self.workplace else {
            return;
        };
        cashier.due = Some(Instant::now());
        #[cfg(feature = "accessibility")]
        if let Wake::ScreenReader(event) = wake
            && event.window_id == cashier.window.id()
        {
            cashier.take_from_reader(event.window_event);
        }
    }

    fn about_to_wait(&mut self, events: &ActiveEventLoop) {
        let Some(workplace) = &mut self.workplace else {
            return events.exit();
        };
        if workplace.due().is_some_and(|due| due <= Instant::now()) {
            self.ended = workplace.frame(events);
        }
        events.set_control_flow(
            workplace
                .due()
                .map_or(ControlFlow::Wait, ControlFlow::WaitUntil),
        );
        let is_closed = workplace
            .cashier
            .context
            .data(|data| data.get_temp(may_close()));
        if is_closed == Some(true) || self.ended.is_err() {
            self.workplace = None;
            events.exit();
        }
    }
}

/// The checkout on its screens.
struct Workplace {
    checkout: Checkout,
    cashier: Screen,
    customer: Option<Screen>,
    /// None until the cashier's window is on the screen.
    customer_place: Option<CustomerScreen>,
    waker: EventLoopProxy<Wake>,
    folder: Option<PathBuf>,
    /// As it was saved last.
    memory: ScreenMemory,
    /// None once nobody waits for frames.
    shown: Option<Shown>,
    /// The number of lines that `shown` was told last.
    told_lines: Option<usize>,
}

impl Workplace {
    fn open(
        events: &ActiveEventLoop,
        waker: EventLoopProxy<Wake>,
        options: WindowOptions,
        make_lane: impl FnOnce(Context) -> Box<dyn LanePort>,
        shown: Shown,
    ) -> Result<Workplace, WindowError> {
        let viewport = ViewportBuilder::default()
            .with_title(&options.title)
            .with_app_id("lanemesh")
            .with_min_inner_size(SIZE_MIN)
            .with_fullscreen(options.fullscreen);
        let cashier = Screen::open(events, &waker, on_monitor(events, viewport))?;
        let wake = waker.clone();
        cashier.context.set_request_repaint_callback(move |asked| {
            // A frame's own output says when a later one is due. The loop may have ended.
            if asked.delay.is_zero() {
                let _ = wake.send_event(Wake::Repaint);
            }
        });
        let lane = make_lane(cashier.context.clone());
        let memory = options
            .folder
            .as_deref()
            .map(ScreenMemory::read)
            .unwrap_or_default();
        Ok(Workplace {
            checkout: Checkout::new(lane, Speaker::start()).remembering(memory),
            cashier,
            customer: None,
            customer_place: None,
            waker,
            folder: options.folder,
            memory,
            shown: Some(shown),
            told_lines: None,
        })
    }

    fn due(&self) -> Option<Instant> {
        self.customer
            .iter()
            .chain([&self.cashier])
            .filter_map(|screen| screen.due)
            .min()
    }

    fn take(&mut self, id: WindowId, event: &WindowEvent) {
        let (screen, closed) = match &mut self.customer {
            Some(customer) if customer.window.id() == id => {
                (customer, Message::CustomerDisplayClosed)
            }
            _ if self.cashier.window.id() == id => (&mut self.cashier, Message::CloseAsked),
            _ => return,
        };
        screen.take(event);
        if matches!(event, WindowEvent::CloseRequested) {
            self.checkout.take(&self.cashier.context, closed);
        }
    }

    fn frame(&mut self, events: &ActiveEventLoop) -> Result<(), WindowError> {
        self.cashier.frame(|ui| {
            self.checkout.show(ui);
            fit(ui.ctx(), self.checkout.model().look);
        })?;
        if self.shown.is_some()
            && self.checkout.drawn_lines() != self.told_lines
            && self.cashier.is_shown()
        {
            self.tell_shown();
        }
        // Whatever happens to the second screen, the first one sells.
        if let Err(error) = self.customer_frame(events) {
            tracing::warn!(%error, "no customer's display");
            self.checkout
                .take(&self.cashier.context, Message::NoSecondScreen);
            self.cashier.due = Some(Instant::now());
        }
        let memory = ScreenMemory::of(self.checkout.model());
        if std::mem::replace(&mut self.memory, memory) != memory
            && let Some(folder) = &self.folder
        {
            memory.write(folder);
        }
        Ok(())
    }

    fn tell_shown(&mut self) {
        self.customer_place
            .get_or_insert_with(|| bare_x11::take_over(&self.cashier.window).unwrap_or_default());
        self.told_lines = self.checkout.drawn_lines();
        let shown = self.shown.as_mut().zip(self.told_lines);
        match shown.and_then(|(shown, lines)| shown(&self.cashier.context, lines)) {
            Some(typed) => self.cashier.type_in(typed),
            None => self.shown = None,
        }
    }

    fn customer_frame(&mut self, events: &ActiveEventLoop) -> Result<(), WindowError> {
        let (model, open) = (self.checkout.model(), self.customer.take());
        let viewport = ViewportBuilder::default()
            .with_title(model.say("do-customer-display"))
            .with_active(false);
        let viewport = match self.customer_place.filter(|_| model.look.customer_display) {
            None => return Ok(()),
            Some(CustomerScreen::Missing) => return Err(WindowError::failed("no second monitor")),
            Some(CustomerScreen::Window) => viewport.with_inner_size(CUSTOMER_SIZE),
            Some(CustomerScreen::Monitor(pixels)) => {
                let at = pixels / self.cashier.window.scale_factor() as f32;
                viewport
                    .with_position(at.min)
                    .with_inner_size(at.size())
                    .with_decorations(false)
            }
        };
        let screen = open.map_or_else(|| Screen::open(events, &self.waker, viewport), Ok)?;
        let mut typed = Vec::new();
        self.customer.insert(screen).frame(|ui| {
            customer_view(model, ui);
            ui.input(|input| typed.extend(input.events.iter().cloned()));
            let surplus = (ui.ctx().content_rect().size() / CUSTOMER_SIZE).min_elem();
            if surplus > 0.0 && (surplus - 1.0).abs() > 0.01 {
                ui.ctx().set_zoom_factor(ui.ctx().zoom_factor() * surplus);
            }
        })?;
        // A window manager may have given that window the keyboard, and with it the scanner.
        typed.retain(|event| !keys::inputs(event).is_empty());
        self.cashier.type_in(typed);
        Ok(())
    }
}

/// No larger than the monitor.
fn on_monitor(events: &ActiveEventLoop, viewport: ViewportBuilder) -> ViewportBuilder {
    let monitor = events
        .primary_monitor()
        .or_else(|| events.available_monitors().next());
    let room = monitor.map(|monitor| monitor.size().to_logical::<f32>(monitor.scale_factor()));
    let room = room.map_or(Vec2::INFINITY, |room| vec2(room.width, room.height));
    viewport.with_inner_size(room.clamp(SIZE_MIN.into(), SIZE.into()))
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
