//! Support for an X server without a window manager, as on a dedicated register. There the window has to size
//! itself and take keyboard focus.

use egui::{Rect, pos2, vec2};
use egui_winit::winit::window::Window;
use raw_window_handle::{HasWindowHandle, RawWindowHandle};
use x11rb::connection::Connection;
use x11rb::errors::ReplyError;
use x11rb::protocol::randr::ConnectionExt as _;
use x11rb::protocol::screensaver::ConnectionExt as _;
use x11rb::protocol::xproto::{
    AtomEnum, ChangeWindowAttributesAux, ConfigureWindowAux, ConnectionExt, EventMask, InputFocus,
};

/// Where the customer display is shown.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum CustomerScreen {
    /// In an ordinary window that the user can move.
    #[default]
    Window,
    /// On the second monitor, whose bounds are given in pixels.
    Monitor(Rect),
    /// In a small window on the only monitor. Without a window manager it cannot be moved, so a touch closes it.
    Inset,
}

/// Returns `None` if there is no X server.
pub fn has_window_manager() -> Option<bool> {
    let (connection, number) = x11rb::connect(None).ok()?;
    let root = connection.setup().roots.get(number)?.root;

    // A running window manager sets `_NET_SUPPORTING_WM_CHECK` on the root window (EWMH).
    let check = connection.intern_atom(false, b"_NET_SUPPORTING_WM_CHECK");
    let check = check.ok()?.reply().ok()?.atom;
    let manager = connection.get_property(false, root, check, AtomEnum::WINDOW, 0, 1);
    Some(manager.ok()?.reply().ok()?.value_len > 0)
}

/// If there is no window manager, resizes the window to fill the first monitor and gives the window keyboard
/// focus.
pub fn claim_screen(window: &Window) -> Option<CustomerScreen> {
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
        .and_then(|cookie| cookie.reply().ok());
    let mut monitors = monitors.map(|reply| reply.monitors).unwrap_or_default();
    monitors.sort_by_key(|monitor| (!monitor.primary, monitor.x, monitor.y));
    let whole = (0, 0, screen.width_in_pixels, screen.height_in_pixels);
    let (x, y, width, height) = monitors
        .first()
        .map_or(whole, |first| (first.x, first.y, first.width, first.height));
    // A monitor that mirrors the first one does not count as a second monitor.
    let second = monitors
        .iter()
        .find(|monitor| (monitor.x, monitor.y) != (x, y))
        .map(|at| {
            CustomerScreen::Monitor(Rect::from_min_size(
                pos2(at.x.into(), at.y.into()),
                vec2(at.width.into(), at.height.into()),
            ))
        });
    if has_window_manager()? {
        return second;
    }
    let place = ConfigureWindowAux::new()
        .x(i32::from(x))
        .y(i32::from(y))
        .width(u32::from(width))
        .height(u32::from(height));
    connection.configure_window(window, &place).ok()?;

    wait_for_pause(&connection, screen.root);
    let focus = connection.set_input_focus(InputFocus::PARENT, window, x11rb::CURRENT_TIME);
    focus.ok()?.check().ok()?;
    tracing::info!("no window manager: the window has filled the screen and taken keyboard focus");
    let root = screen.root;
    std::thread::spawn(move || keep_focus(&connection, root, window));
    second.or(Some(CustomerScreen::Inset))
}

/// Waits for a pause in the input, so that a barcode is not split between this window and the one that it replaces.
fn wait_for_pause(connection: &impl Connection, root: u32) -> Option<()> {
    const PAUSE_MS: u32 = 80;
    const POLLS_MAX: u32 = 300;

    for _ in 0..POLLS_MAX {
        let info = connection.screensaver_query_info(root).ok()?.reply().ok()?;
        if info.ms_since_user_input >= PAUSE_MS {
            return Some(());
        }
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    None
}

/// Takes the keyboard focus back whenever no window has it, as after the back office's browser has closed.
fn keep_focus(connection: &impl Connection, root: u32, window: u32) -> Result<(), ReplyError> {
    let events = ChangeWindowAttributesAux::new().event_mask(EventMask::FOCUS_CHANGE);
    connection
        .change_window_attributes(root, &events)?
        .check()?;
    let unfocused = [x11rb::NONE, InputFocus::POINTER_ROOT.into(), root];
    loop {
        connection.wait_for_event()?;
        if unfocused.contains(&connection.get_input_focus()?.reply()?.focus) {
            // If only a dialog of the browser has closed, keys must not go to the hidden checkout window.
            for target in covering_window(connection, root, window)
                .into_iter()
                .chain([window])
            {
                let focus =
                    connection.set_input_focus(InputFocus::PARENT, target, x11rb::CURRENT_TIME);
                if focus?.check().is_ok() {
                    break;
                }
            }
        }
    }
}

/// Returns the window that is on top at two opposite corners of `window`.
fn covering_window(connection: &impl Connection, root: u32, window: u32) -> Option<u32> {
    const INSET: i16 = 8;
    let size = connection.get_geometry(window).ok()?.reply().ok()?;
    let top_at = |x, y| {
        let point = connection.translate_coordinates(window, root, x, y);
        Some(point.ok()?.reply().ok()?.child)
    };
    let far = top_at(
        size.width.cast_signed() - INSET,
        size.height.cast_signed() - INSET,
    );
    top_at(INSET, INSET).filter(|top| Some(*top) == far && *top != x11rb::NONE)
}

/// Returns the bounds of the focused window in pixels, so that another program can cover it.
pub fn focused_window_bounds() -> Option<Rect> {
    let (connection, _) = x11rb::connect(None).ok()?;
    let focused = connection.get_input_focus().ok()?.reply().ok()?.focus;
    let at = connection.get_geometry(focused).ok()?.reply().ok()?;
    let size = vec2(at.width.into(), at.height.into());
    Some(Rect::from_min_size(pos2(at.x.into(), at.y.into()), size))
}
