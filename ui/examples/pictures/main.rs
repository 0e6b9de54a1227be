//! Takes screenshots of the window without a display:
//!
//!     cargo run -p ui --example pictures -- DIR [WIDTHxHEIGHT] [SCREEN …] [--dark|--contrast] [de|fr|es]
//!         [--large-text] [--customer] [--all]
//!
//! If no screens are named, every scene in `scenes.rs` is rendered. `--all` renders them at every size, in
//! every color scheme and in every language, with a folder for each combination. Every folder also gets
//! contact sheets, which show the screens in the order in which their names are printed.

use std::fs::File;
use std::io::BufWriter;
use std::path::Path;
use std::{env, error, fs};

use catalog::Language;
use egui::{ColorImage, Context, FullOutput, Pos2, RawInput, Rect, Vec2, vec2};
use ui::checkout::Checkout;
use ui::fit::zoom_for_size;
use ui::state::{Appearance, ColorScheme, TextScale};
use ui::theme;

use raster::Raster;
use scenes::{SIZES, all_scenes};

mod contact;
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
    fn new(size: Vec2, appearance: Appearance, for_customer: bool) -> OffscreenWindow {
        let context = Context::default();
        theme::install(&context);
        let zoom = zoom_for_size(size, appearance);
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
        let size = [self.size.x as usize, self.size.y as usize];
        self.raster.paint(&self.context, size, scale, output.shapes);
        let pixels = self.raster.pixels().iter().map(|pixel| {
            let [_, red, green, blue] = pixel.to_be_bytes();
            egui::Color32::from_rgb(red, green, blue)
        });
        ColorImage::new(size, pixels.collect())
    }
}

/// The conditions under which a set of screenshots is taken.
#[derive(Clone, Copy)]
struct Variant {
    size: Vec2,
    language: Language,
    appearance: Appearance,
    for_customer: bool,
}

fn main() -> Result<(), Box<dyn error::Error>> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [dir, options @ ..] = arguments.as_slice() else {
        return Err("specify an output directory for the screenshots".into());
    };
    let mut variant = Variant {
        size: vec2(1280.0, 800.0),
        language: Language::English,
        appearance: Appearance::default(),
        for_customer: false,
    };
    let mut names = Vec::new();
    let mut wants_all = false;
    for word in options {
        let sides = word.split_once('x');
        let sides = sides.and_then(|(x, y)| Some(vec2(x.parse().ok()?, y.parse().ok()?)));
        let language = Language::ALL.into_iter().find(|of| of.code() == word);
        match (word.as_str(), sides, language) {
            (_, Some(sides), _) => variant.size = sides,
            (_, _, Some(language)) => variant.language = language,
            ("--all", ..) => wants_all = true,
            ("--customer", ..) => variant.for_customer = true,
            ("--dark", ..) => variant.appearance.scheme = ColorScheme::Dark,
            ("--contrast", ..) => variant.appearance.scheme = ColorScheme::Contrast,
            ("--large-text", ..) => variant.appearance.scale = TextScale::Largest,
            (name, ..) => names.push(name),
        }
    }
    if !wants_all {
        return render(Path::new(dir), variant, &names);
    }
    for [width, height] in SIZES {
        for scheme in [ColorScheme::Light, ColorScheme::Dark, ColorScheme::Contrast] {
            for language in Language::ALL {
                variant.size = vec2(width, height);
                variant.language = language;
                variant.appearance.scheme = scheme;
                let folder = format!("{width}x{height}-{scheme:?}-{}", language.code());
                render(&Path::new(dir).join(folder.to_lowercase()), variant, &names)?;
            }
        }
    }
    Ok(())
}

/// Saves the named scenes, or all of them, and their contact sheets.
fn render(dir: &Path, variant: Variant, names: &[&str]) -> Result<(), Box<dyn error::Error>> {
    fs::create_dir_all(dir)?;
    let mut window = OffscreenWindow::new(variant.size, variant.appearance, variant.for_customer);
    let is_selected = |name: &str| names.is_empty() || names.contains(&name);
    let selected = Vec::from_iter(
        all_scenes()
            .into_iter()
            .filter(|(name, _)| is_selected(name)),
    );
    for (number, group) in (1..).zip(selected.chunks(contact::PER_SHEET)) {
        let mut reduced = Vec::new();
        for (name, steps) in group {
            let mut checkout = scenes::open_scene(0, variant.language, steps).into_window();
            checkout.set_appearance(variant.appearance);
            let picture = window.screenshot(checkout);
            save(&dir.join(format!("{name}.png")), &picture)?;
            reduced.push(contact::reduce(&picture));
        }
        let contact_sheet = dir.join(format!("contact-{number:02}.png"));
        save(&contact_sheet, &contact::arrange(&reduced))?;
        let names = Vec::from_iter(group.iter().map(|(name, _)| *name));
        println!("{}: {}", contact_sheet.display(), names.join(" "));
    }
    Ok(())
}

fn save(path: &Path, picture: &ColorImage) -> Result<(), Box<dyn error::Error>> {
    let [width, height] = picture.resolution().map(|side| side as u32);
    let mut encoder = png::Encoder::new(BufWriter::new(File::create(path)?), width, height);
    encoder.set_color(png::ColorType::Rgb);
    encoder.set_compression(png::Compression::Fast);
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
