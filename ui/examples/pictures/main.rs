//! Pictures of the window at work, without a display:
//!
//!     cargo run -p ui --example pictures -- FOLDER [WIDTHxHEIGHT] [SCREEN …] [--dark|--contrast] [de|fr|es] [--customer]
//!
//! Without names of screens, every one of `scenes.rs` is painted.

use std::fs::File;
use std::io::BufWriter;
use std::path::Path;
use std::{env, error, fs};

use catalog::Language;
use egui::{ColorImage, Context, FullOutput, Pos2, RawInput, Rect, Vec2, vec2};
use ui::checkout::Checkout;
use ui::commands::Action;
use ui::fit::zoom;
use ui::message::Message;
use ui::model::Look;
use ui::theme;

use raster::Raster;
use scenes::SCENES;

mod scenes;
#[path = "../support/mod.rs"]
mod support;

/// Frames in which fonts are made and everything finds its place.
const FRAMES: usize = 3;

/// A window that is never shown.
struct Stage {
    context: Context,
    raster: Raster,
    size: Vec2,
    zoom: f32,
    /// It shows the customer's display.
    for_customer: bool,
}

impl Stage {
    fn new(size: Vec2, for_customer: bool) -> Stage {
        let context = Context::default();
        theme::install(&context);
        let zoom = zoom(size, Look::default());
        context.set_zoom_factor(zoom);
        Stage {
            context,
            raster: Raster::default(),
            size,
            zoom,
            for_customer,
        }
    }

    fn frame(&mut self, checkout: &mut Checkout) -> FullOutput {
        let input = RawInput {
            screen_rect: Some(Rect::from_min_size(Pos2::ZERO, self.size / self.zoom)),
            ..RawInput::default()
        };
        let mut output = self.context.run_ui(input, |ui| match self.for_customer {
            true => ui::view::customer_view(checkout.model(), ui),
            false => checkout.show(ui),
        });
        self.raster.take(&mut output.textures_delta);
        output
    }

    fn picture(&mut self, mut checkout: Checkout) -> ColorImage {
        for _ in 1..FRAMES {
            self.frame(&mut checkout);
        }
        let output = self.frame(&mut checkout);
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
    let [folder, wishes @ ..] = arguments.as_slice() else {
        return Err("name the folder for the pictures".into());
    };
    let (mut size, mut language, mut looks) = (vec2(1280.0, 800.0), Language::English, 0);
    let mut for_customer = false;
    let mut names = Vec::new();
    for word in wishes {
        let sides = word.split_once('x');
        let sides = sides.and_then(|(x, y)| Some(vec2(x.parse().ok()?, y.parse().ok()?)));
        let spoken = Language::ALL.into_iter().find(|of| of.code() == word);
        match (word.as_str(), sides, spoken) {
            (_, Some(sides), _) => size = sides,
            (_, _, Some(spoken)) => language = spoken,
            ("--customer", ..) => for_customer = true,
            ("--dark", ..) => looks = 1,
            ("--contrast", ..) => looks = 2,
            (name, ..) => names.push(name),
        }
    }
    fs::create_dir_all(folder)?;
    let mut stage = Stage::new(size, for_customer);
    let wished = |name: &str| names.is_empty() || names.contains(&name);
    for (name, steps) in SCENES.iter().filter(|(name, _)| wished(name)) {
        let (mut checkout, _) = scenes::open(&stage.context, language, steps);
        for _ in 0..looks {
            checkout.take(&stage.context, Message::Do(Action::Look));
        }
        let picture = stage.picture(checkout);
        save(&Path::new(folder).join(format!("{name}.png")), &picture)?;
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
