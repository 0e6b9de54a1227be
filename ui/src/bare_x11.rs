//! An X server without a window manager, as on a register that shows nothing else: nobody gives a window its size or
//! the keyboard there.

use egui::{Rect, pos2, vec2};
use egui_winit::winit::window::Window;
use raw_window_handle::{HasWindowHandle, RawWindowHandle};
use x11rb::connection::Connection;
use x11rb::protocol::randr::ConnectionExt as _;
use x11rb::protocol::xproto::{AtomEnum, ConfigureWindowAux, ConnectionExt, InputFocus};

/// Where the customer's display goes.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum CustomerScreen {
    /// Into a window that somebody moves.
    #[default]
    Window,
    /// Onto the second monitor, which is here, in pixels.
    Monitor(Rect),
    /// Nowhere: it would cover the cashier's screen and could not be moved.
    Missing,
}

/// Fills the first monitor and takes the keyboard where no window manager does it.
pub fn take_over(window: &Window) -> Option<CustomerScreen> {
    let window = match window.window_handle().ok()?.as_raw() {
        RawWindowHandle::Xlib(handle) => u32::try_from(handle.window).ok()?,
        RawWindowHandle::Xcb(handle) => handle.window.get(),
        _ => return None,
    };
    let (connection, number) = x11rb::connect(None).ok()?;
    let screen = connection.setup().roots.get(number)?;
    let monitors = connection
        .randr_get_monitors(screen.root, true)
        .ok()
        .and_then(|asked| asked.reply().ok());
    let mut monitors = monitors.map(|reply| reply.monitors).unwrap_or_default();
    monitors.sort_by_key(|monitor| (!monitor.primary, monitor.x, monitor.y));
    let whole = (0, 0, screen.width_in_pixels, screen.height_in_pixels);
    let (x, y, width, height) = monitors
        .first()
        .map_or(whole, |first| (first.x, first.y, first.width, first.height));
    // A monitor that mirrors the first is no second one.
    let second = monitors
        .iter()
        .find(|monitor| (monitor.x, monitor.y) != (x, y))
        .map(|at| {
            CustomerScreen::Monitor(Rect::from_min_size(
                pos2(at.x.into(), at.y.into()),
                vec2(at.width.into(), at.height.into()),
            ))
        });
    // A window manager names a window of its own there (EWMH).
    let check = connection.intern_atom(false, b"_NET_SUPPORTING_WM_CHECK");
    let check = check.ok()?.reply().ok()?.atom;
    let manager = connection.get_property(false, screen.root, check, AtomEnum::WINDOW, 0, 1);
    if manager.ok()?.reply().ok()?.value_len > 0 {
        return second;
    }
    let place = ConfigureWindowAux::new()
        .x(i32::from(x))
        .y(i32::from(y))
        .width(u32::from(width))
        .height(u32::from(height));
    connection.configure_window(window, &place).ok()?;
    let focus = connection.set_input_focus(InputFocus::PARENT, window, x11rb::CURRENT_TIME);
    focus.ok()?.check().ok()?;
    tracing::info!("no window manager: the window has taken the screen and the keyboard");
    second.or(Some(CustomerScreen::Missing))
}
