//! Takes screenshots of the window without a display:
//!
//!     cargo run -p ui --example pictures -- DIR [WIDTHxHEIGHT] [SCREEN …] [--dark|--contrast] [de|fr|es] [--customer]
//!
//! If no screens are named, every scene in `scenes.rs` is rendered.

use std::fs::File;
use std::io::BufWriter;
use std::path::Path;
use std::{env, error, fs};

use catalog::Language;
use egui::{ColorImage, Context, FullOutput, Pos2, RawInput, Rect, Vec2, vec2};
use ui::checkout::Checkout;
use ui::commands::Action;
use ui::fit::zoom_for_size;
use ui::message::Message;
use ui::state::Appearance;
use ui::theme;

use raster::Raster;
use scenes::SCENES;

mod scenes;
#[path = "../support/mod.rs"]
mod support;

/// The number of frames to run so that fonts are loaded and the layout settles.
const WARMUP_FRAMES: usize = 3;

struct OffscreenWindow {
    context: Context,
    raster: Raster,
    size: Vec2,
    zoom: f32,
    /// Whether to render the customer display instead of the cashier's screen.
    for_customer: bool,
}

impl OffscreenWindow {
    fn new(size: Vec2, for_customer: bool) -> OffscreenWindow {
        let context = Context::default();
        theme::install(&context);
        let zoom = zoom_for_size(size, Appearance::default());
        context.set_zoom_factor(zoom);
        OffscreenWindow {
            context,
            raster: Raster::default(),
            size,
            zoom,
            for_customer,
        }
    }

    fn run_frame(&mut self, checkout: &mut Checkout) -> FullOutput {
        let input = RawInput {
            screen_rect: Some(Rect::from_min_size(Pos2::ZERO, self.size / self.zoom)),
            ..RawInput::default()
        };
        let mut output = self.context.run_ui(input, |ui| {
            if self.for_customer {
                ui::view::customer_view(checkout.model(), ui)
            } else {
                checkout.show(ui)
            }
        });
        self.raster.update_textures(&mut output.textures_delta);
        output
    }

    fn screenshot(&mut self, mut checkout: Checkout) -> ColorImage {
        for _ in 1..WARMUP_FRAMES {
            self.run_frame(&mut checkout);
        }
        let output = self.run_frame(&mut checkout);
        let scale = output.pixels_per_point;
        let primitives = self.context.tessellate(output.shapes, scale);
        let size = [self.size.x as usize, self.size.y as usize];
        self.raster.paint(size, scale, &primitives);
        let pixels = self.raster.pixels().iter().map(|pixel| {
            let [_, red, green, blue] = pixel.to_be_bytes();
            egui::Color32::from_rgb(red, green, blue)
        });
        ColorImage::new(size, pixels.collect())
    }
}

fn main() -> Result<(), Box<dyn error::Error>> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [dir, options @ ..] = arguments.as_slice() else {
        return Err("specify an output directory for the screenshots".into());
    };
    let (mut size, mut language, mut scheme_steps) = (vec2(1280.0, 800.0), Language::English, 0);
    let mut for_customer = false;
    let mut names = Vec::new();
    for word in options {
        let sides = word.split_once('x');
        let sides = sides.and_then(|(x, y)| Some(vec2(x.parse().ok()?, y.parse().ok()?)));
        let parsed_language = Language::ALL.into_iter().find(|of| of.code() == word);
        match (word.as_str(), sides, parsed_language) {
            (_, Some(sides), _) => size = sides,
            (_, _, Some(parsed_language)) => language = parsed_language,
            ("--customer", ..) => for_customer = true,
            ("--dark", ..) => scheme_steps = 1,
            ("--contrast", ..) => scheme_steps = 2,
            (name, ..) => names.push(name),
        }
    }
    fs::create_dir_all(dir)?;
    let mut window = OffscreenWindow::new(size, for_customer);
    let is_selected = |name: &str| names.is_empty() || names.contains(&name);
    for (name, steps) in SCENES.iter().filter(|(name, _)| is_selected(name)) {
        let (mut checkout, _) = scenes::open_scene(&window.context, language, steps);
        for _ in 0..scheme_steps {
            checkout.handle_message(&window.context, Message::Do(Action::ColorScheme));
        }
        let picture = window.screenshot(checkout);
        save(&Path::new(dir).join(format!("{name}.png")), &picture)?;
        println!("{name}");
    }
    Ok(())
}

fn save(path: &Path, picture: &ColorImage) -> Result<(), Box<dyn error::Error>> {
    let [width, height] = picture.resolution().map(|side| side as u32);
    let mut encoder = png::Encoder::new(BufWriter::new(File::create(path)?), width, height);
    encoder.set_color(png::ColorType::Rgb);
    encoder.set_depth(png::BitDepth::Eight);
    let pixels = picture
        .pixels()
        .iter()
        .flat_map(|pixel| [pixel.r(), pixel.g(), pixel.b()]);
    encoder
        .write_header()?
        .write_image_data(&pixels.collect::<Vec<u8>>())?;
    Ok(())
}
