//! Opens the OS window for the checkout and runs its event loop until it is closed.

use std::path::PathBuf;
use std::time::Instant;

use api::LanePort;
use egui::{Context, Event, Id, Vec2, ViewportBuilder, vec2};
use egui_winit::winit::application::ApplicationHandler;
use egui_winit::winit::event::WindowEvent;
use egui_winit::winit::event_loop::{ActiveEventLoop, ControlFlow, EventLoop, EventLoopProxy};
use egui_winit::winit::window::WindowId;

use crate::DemoEmployee;
use crate::bare_x11::{self, CustomerScreen};
use crate::checkout::Checkout;
use crate::fit::fit_zoom_to_window;
use crate::keys;
use crate::message::Message;
use crate::saved_state::{read_appearance, write_appearance};
use crate::screen::{Screen, Wake, ends_tap};
use crate::sound::Speaker;
use crate::view::customer_view;

/// The size that the customer display is laid out for, in points.
const CUSTOMER_SIZE: Vec2 = vec2(1024.0, 600.0);
/// The place of the customer display on a single monitor without a window manager. It covers part of the cart
/// and none of the keys.
const INSET_POSITION: [f32; 2] = [16.0, 104.0];
const INSET_SIZE: [f32; 2] = [410.0, 240.0];
/// The default and minimum sizes of the window when it is not fullscreen, in points.
const SIZE: [f32; 2] = [1280.0, 800.0];
const SIZE_MIN: [f32; 2] = [800.0, 480.0];

/// Options for opening the window.
#[derive(Clone, Debug)]
pub struct WindowOptions {
    pub title: String,
    pub fullscreen: bool,
    /// The directory where the window's appearance and lock state are saved across restarts.
    pub dir: Option<PathBuf>,
    /// A file in which to list the texts and touch targets on screen, for scripts. See [`crate::contents`].
    pub contents_file: Option<PathBuf>,
    /// The employees to list on the sign-in screen, along with their IDs and PINs. Empty except in the demo.
    pub demo_employees: Vec<DemoEmployee>,
}

impl Default for WindowOptions {
    fn default() -> WindowOptions {
        WindowOptions {
            title: "Lanemesh".to_owned(),
            fullscreen: false,
            dir: None,
            contents_file: None,
            demo_employees: Vec::new(),
        }
    }
}

/// An error that occurred while opening or running the window. The lane is not affected and can still sell
/// through its API.
#[derive(Debug, thiserror::Error)]
pub enum WindowError {
    #[error(
        "no display is available to open a window ({reason}): run without a window, or \
         start from a desktop session"
    )]
    NoDisplay { reason: String },
    #[error("the window failed ({reason}): restart it, or run without a window")]
    Failed { reason: String },
}

impl WindowError {
    pub(crate) fn failed(error: impl ToString) -> WindowError {
        WindowError::Failed {
            reason: reason(&error.to_string()),
        }
    }
}

/// Returns the useful part of an error message, without the source locations that winit prepends.
fn reason(error: &str) -> String {
    let last = error.rsplit(": ").next().unwrap_or(error);
    last.trim_end_matches('.').to_owned()
}

/// Opens the window and runs it until it is closed. Call this at most once, on the main thread.
///
/// `make_lane` receives the window's context and should keep a clone of it. The window sleeps while idle, so
/// the lane must call `context.request_repaint()` whenever [`LanePort::poll_updates`] has new updates. That call is
/// safe from any thread. The same context can be passed to [`close`].
///
/// `on_shown` is called once the first frame is on screen, and again whenever the number of sale lines
/// changes. The events that it returns are injected as keyboard input. Once it returns `None`, it is not
/// called again.
pub fn run(
    options: WindowOptions,
    make_lane: impl FnOnce(Context) -> Box<dyn LanePort>,
    on_shown: impl FnMut(&Context, usize) -> Option<Vec<Event>> + 'static,
) -> Result<(), WindowError> {
    let events = EventLoop::with_user_event()
        .build()
        .map_err(|error| WindowError::NoDisplay {
            reason: reason(&error.to_string()),
        })?;
    let waker = events.create_proxy();
    let open = |events: &ActiveEventLoop| {
        CheckoutWindows::open(events, waker, options, make_lane, Box::new(on_shown))
    };
    let mut app = App {
        open: Some(Box::new(open)),
        windows: None,
        result: Ok(()),
    };
    events.run_app(&mut app).map_err(WindowError::failed)?;
    app.result
}

/// Returns the egui id under which the "may close" flag is stored. If the user asks to close the window, the
/// flag is set only after they confirm.
fn close_flag_id() -> Id {
    Id::unique("may-close")
}

/// Closes the window from any thread; [`run`] returns soon after.
pub fn close(context: &Context) {
    context.data_mut(|data| data.insert_temp(close_flag_id(), true));
    context.request_repaint();
}

type ShownCallback = Box<dyn FnMut(&Context, usize) -> Option<Vec<Event>>>;
type OpenWindows<'a> =
    Box<dyn FnOnce(&ActiveEventLoop) -> Result<CheckoutWindows, WindowError> + 'a>;

struct App<'a> {
    /// Opens the windows. The call is deferred because windows can be opened only while the event loop is
    /// running.
    open: Option<OpenWindows<'a>>,
    windows: Option<CheckoutWindows>,
    result: Result<(), WindowError>,
}

impl ApplicationHandler<Wake> for App<'_> {
    fn resumed(&mut self, events: &ActiveEventLoop) {
        if let Some(open) = self.open.take() {
            self.result = open(events).map(|windows| self.windows = Some(windows));
        }
    }

    fn window_event(&mut self, _: &ActiveEventLoop, id: WindowId, event: WindowEvent) {
        if let Some(windows) = &mut self.windows {
            windows.handle_event(id, &event);
        }
    }

    #[cfg_attr(not(feature = "accessibility"), expect(unused_variables))]
    fn user_event(&mut self, _: &ActiveEventLoop, wake: Wake) {
        let Some(CheckoutWindows { cashier, .. }) = &mut self.windows else {
            return;
        };
        cashier.repaint_at = Some(Instant::now());
        #[cfg(feature = "accessibility")]
        if let Wake::ScreenReader(event) = wake
            && event.window_id == cashier.window.id()
        {
            cashier.handle_screen_reader_event(event.window_event);
        }
    }

    fn about_to_wait(&mut self, events: &ActiveEventLoop) {
        let Some(windows) = &mut self.windows else {
            return events.exit();
        };

        if windows
            .next_repaint()
            .is_some_and(|due| due <= Instant::now())
        {
            self.result = windows.run_frame(events);
        }

        events.set_control_flow(
            windows
                .next_repaint()
                .map_or(ControlFlow::Wait, ControlFlow::WaitUntil),
        );

        let is_closed = windows
            .cashier
            .context
            .data(|data| data.get_temp(close_flag_id()));
        if is_closed == Some(true) || self.result.is_err() {
            self.windows = None;
            events.exit();
        }
    }
}

/// The checkout together with its cashier and customer windows.
struct CheckoutWindows {
    checkout: Checkout,
    cashier: Screen,
    customer: Option<Screen>,
    /// Where the customer display is shown, or `None` until the cashier's window is on screen.
    customer_screen: Option<CustomerScreen>,
    waker: EventLoopProxy<Wake>,
    dir: Option<PathBuf>,
    /// The most recently saved state.
    saved_state: crate::state::Appearance,
    /// The callback passed to [`run`], or `None` once it has returned `None`.
    on_shown: Option<ShownCallback>,
    /// The number of lines last reported to `on_shown`.
    reported_lines: Option<usize>,
}

impl CheckoutWindows {
    fn open(
        events: &ActiveEventLoop,
        waker: EventLoopProxy<Wake>,
        options: WindowOptions,
        make_lane: impl FnOnce(Context) -> Box<dyn LanePort>,
        on_shown: ShownCallback,
    ) -> Result<CheckoutWindows, WindowError> {
        let viewport = ViewportBuilder::default()
            .with_title(&options.title)
            .with_app_id("lanemesh")
            .with_min_inner_size(SIZE_MIN)
            // A fullscreen window takes the keyboard at once, even in the middle of a barcode.
            .with_fullscreen(options.fullscreen && bare_x11::has_window_manager() != Some(false));
        let mut cashier = Screen::open(events, &waker, fit_to_monitor(events, viewport))?;
        if let Some(path) = options.contents_file {
            cashier.describe_in(path);
        }

        let wake = waker.clone();
        cashier
            .context
            .set_request_repaint_callback(move |request| {
                // Wake the event loop only for immediate repaints, because delayed repaints are scheduled
                // from the frame's output. Sending fails only if the event loop has ended, so the error can
                // be ignored.
                if request.delay.is_zero() {
                    let _ = wake.send_event(Wake::Repaint);
                }
            });

        let lane = make_lane(cashier.context.clone());
        let saved_state = options
            .dir
            .as_deref()
            .map(read_appearance)
            .unwrap_or_default();
        let mut checkout = Checkout::new(lane, Speaker::start());
        checkout.set_appearance(saved_state);
        checkout.set_demo_employees(options.demo_employees);

        Ok(CheckoutWindows {
            checkout,
            cashier,
            customer: None,
            customer_screen: None,
            waker,
            dir: options.dir,
            saved_state,
            on_shown: Some(on_shown),
            reported_lines: None,
        })
    }

    fn next_repaint(&self) -> Option<Instant> {
        self.customer
            .iter()
            .chain([&self.cashier])
            .filter_map(|screen| screen.repaint_at)
            .min()
    }

    fn handle_event(&mut self, id: WindowId, event: &WindowEvent) {
        let (screen, closed) = match &mut self.customer {
            Some(customer) if customer.window.id() == id => {
                (customer, Message::CustomerDisplayClosed)
            }
            _ if self.cashier.window.id() == id => (&mut self.cashier, Message::CloseRequested),
            _ => return,
        };
        screen.handle_event(event);
        if matches!(event, WindowEvent::CloseRequested) {
            self.checkout.handle_message(&self.cashier.context, closed);
        }
    }

    fn run_frame(&mut self, events: &ActiveEventLoop) -> Result<(), WindowError> {
        self.cashier.run_frame(|ui| {
            self.checkout.show(ui);
            fit_zoom_to_window(ui.ctx(), self.checkout.model().appearance);
        })?;

        if self.on_shown.is_some()
            && self.checkout.drawn_lines != self.reported_lines
            && self.cashier.is_shown()
        {
            self.report_shown();
        }

        // A failure of the customer display must not stop the cashier's window.
        if let Err(error) = self.run_customer_frame(events) {
            tracing::warn!(%error, "the customer display is unavailable");
            self.checkout
                .handle_message(&self.cashier.context, Message::CustomerDisplayFailed);
            self.cashier.repaint_at = Some(Instant::now());
        }

        let saved_state = self.checkout.model().appearance;
        if std::mem::replace(&mut self.saved_state, saved_state) != saved_state
            && let Some(dir) = &self.dir
        {
            write_appearance(saved_state, dir);
        }

        Ok(())
    }

    fn report_shown(&mut self) {
        self.customer_screen.get_or_insert_with(|| {
            bare_x11::claim_screen(&self.cashier.window).unwrap_or_default()
        });
        self.reported_lines = self.checkout.drawn_lines;
        let on_shown = self.on_shown.as_mut().zip(self.reported_lines);
        match on_shown.and_then(|(on_shown, lines)| on_shown(&self.cashier.context, lines)) {
            Some(typed) => self.cashier.inject_events(typed),
            None => self.on_shown = None,
        }
    }

    fn run_customer_frame(&mut self, events: &ActiveEventLoop) -> Result<(), WindowError> {
        let model = self.checkout.model();
        let open = self.customer.take();
        let viewport = ViewportBuilder::default()
            .with_title(model.localize("action-customer-display"))
            .with_active(false);
        if !model.appearance.customer_display {
            return Ok(());
        }

        let viewport = match self.customer_screen {
            None => return Ok(()),
            Some(CustomerScreen::Inset) => viewport
                .with_position(INSET_POSITION)
                .with_inner_size(INSET_SIZE),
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
        self.customer.insert(screen).run_frame(|ui| {
            customer_view(model, ui);
            ui.input(|input| typed.extend(input.events.iter().cloned()));
            let surplus = (ui.ctx().content_rect().size() / CUSTOMER_SIZE).min_elem();
            if surplus > 0.0 && (surplus - 1.0).abs() > 0.01 {
                ui.ctx().set_zoom_factor(ui.ctx().zoom_factor() * surplus);
            }
        })?;

        if self.customer_screen == Some(CustomerScreen::Inset) && typed.iter().any(ends_tap) {
            self.checkout
                .handle_message(&self.cashier.context, Message::CustomerDisplayClosed);
            self.cashier.repaint_at = Some(Instant::now());
        }

        // Forward keyboard input to the cashier's window. The window manager may have focused the customer
        // display, which would then receive the scanner's input.
        typed.retain(|event| !keys::decode_events(std::slice::from_ref(event)).is_empty());
        self.cashier.inject_events(typed);
        Ok(())
    }
}

/// Limits the window size to the monitor size.
fn fit_to_monitor(events: &ActiveEventLoop, viewport: ViewportBuilder) -> ViewportBuilder {
    let monitor = events
        .primary_monitor()
        .or_else(|| events.available_monitors().next());
    let available = monitor.map_or(Vec2::INFINITY, |monitor| {
        let size = monitor.size().to_logical(monitor.scale_factor());
        vec2(size.width, size.height)
    });
    viewport.with_inner_size(available.clamp(SIZE_MIN.into(), SIZE.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_reasons_omit_source_locations() {
        let check = |error: &str, expected: &str| assert_eq!(reason(error), expected);
        check(
            "winit EventLoopError: os error at /src/linux/mod.rs:788: Failed to open connection to X server",
            "Failed to open connection to X server",
        );
        check("No DISPLAY is set.", "No DISPLAY is set");
        check("", "");
    }
}
