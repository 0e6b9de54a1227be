//! A screen and input events for running the window without a display, in tests, screenshots and benchmarks.

use std::fs::File;
use std::path::Path;

use egui::{
    Color32, ColorImage, Context, Event, FullOutput, Key, Modifiers, PointerButton, Pos2, RawInput,
    Rect, Ui, Vec2,
};
use raster::Raster;

use crate::contents::{ScreenElement, elements};

/// The size of the most common register screen, in pixels.
pub const SCREEN_SIZE: Vec2 = Vec2::new(1280.0, 800.0);

/// A screen in memory. Reuse it where possible, because loading its fonts is slow.
#[derive(Default)]
pub struct HeadlessScreen {
    pub context: Context,
    /// The size in points.
    pub size: Vec2,
    /// The input that every frame starts from, such as the time.
    pub input: RawInput,
    pub last_frame: FullOutput,
    raster: Raster,
}

impl HeadlessScreen {
    /// Returns a screen of [`SCREEN_SIZE`] with the window's theme.
    pub fn open() -> HeadlessScreen {
        let screen = HeadlessScreen {
            size: SCREEN_SIZE,
            ..HeadlessScreen::default()
        };
        crate::theme::install(&screen.context);
        screen.context.enable_accesskit();
        screen
    }

    /// Runs one frame with these events.
    pub fn draw(&mut self, events: Vec<Event>, show: impl FnMut(&mut Ui)) {
        let input = RawInput {
            screen_rect: Some(Rect::from_min_size(Pos2::ZERO, self.size)),
            events,
            ..self.input.clone()
        };
        self.last_frame = self.context.run_ui(input, show);
        self.raster
            .update_textures(&mut self.last_frame.textures_delta);
    }

    /// Returns the texts and touch targets of the last frame.
    pub fn elements(&self) -> Vec<ScreenElement> {
        let tree = self.last_frame.platform_output.accesskit_update.as_ref();
        elements(tree.expect("AccessKit is enabled"), 1.0)
    }

    /// Paints the last frame on a picture of this size in pixels.
    pub fn screenshot(&mut self, size: Vec2) -> ColorImage {
        let size = [size.x as usize, size.y as usize];
        let frame = &self.last_frame;
        self.raster.paint(
            &self.context,
            size,
            frame.pixels_per_point,
            frame.shapes.clone(),
        );

        let pixels = self.raster.pixels().iter().map(|pixel| {
            let [_, red, green, blue] = pixel.to_be_bytes();
            Color32::from_rgb(red, green, blue)
        });
        ColorImage::new(size, pixels.collect())
    }
}

pub fn save_png(path: &Path, picture: &ColorImage) -> Result<(), png::EncodingError> {
    let [width, height] = picture.resolution().map(|side| side as u32);
    let mut encoder = png::Encoder::new(File::create(path)?, width, height);
    encoder.set_color(png::ColorType::Rgb);
    encoder.set_compression(png::Compression::Fast);

    let bytes = picture
        .pixels()
        .iter()
        .flat_map(|pixel| [pixel.r(), pixel.g(), pixel.b()]);
    encoder
        .write_header()?
        .write_image_data(&Vec::from_iter(bytes))
}

/// Returns the move, the press and the release of a touch.
pub fn touch_events(pos: Pos2) -> [Event; 3] {
    let button = |pressed| Event::PointerButton {
        pos,
        button: PointerButton::Primary,
        pressed,
        modifiers: Modifiers::NONE,
    };
    [Event::PointerMoved(pos), button(true), button(false)]
}

/// Returns the press and the release of a key, such as `F12`, `Enter`, `PgUp`, `Ctrl+P` or `Shift+Tab`. Panics if there
/// is no such key.
pub fn key_events(name: &str) -> Vec<Event> {
    let (modifiers, keycap) = match name.split_once('+') {
        Some(("Ctrl", keycap)) => (Modifiers::COMMAND | Modifiers::CTRL, keycap),
        Some(("Shift", keycap)) => (Modifiers::SHIFT, keycap),
        _ => (Modifiers::NONE, name),
    };
    let key = match keycap {
        "Del" => Key::Delete,
        "Ins" => Key::Insert,
        "PgUp" => Key::PageUp,
        "PgDn" => Key::PageDown,
        _ => Key::from_name(keycap).unwrap_or_else(|| panic!("egui has no key {keycap}")),
    };

    let event = |pressed| Event::Key {
        key,
        physical_key: None,
        pressed,
        repeat: false,
        modifiers,
    };
    vec![event(true), event(false)]
}

/// Returns the events of text followed by Enter, as a scanner types it.
pub fn scan_events(text: String) -> Vec<Event> {
    [vec![Event::Text(text)], key_events("Enter")].concat()
}
