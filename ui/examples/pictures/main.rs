//! Takes screenshots of the window without a display:
//!
//!     cargo run -p ui --example pictures -- DIR [WIDTHxHEIGHT] [SCREEN …] [--dark|--contrast] [de|fr|es]
//!         [--large-text] [--customer] [--all]
//!
//! If no screens are named, every scene in `scenes.rs` is rendered. `--all` renders them at every size, in
//! every color scheme and in every language, with a folder for each combination. Every folder also gets
//! contact sheets, which show the screens in the order in which their names are printed.

use std::path::Path;
use std::{env, error, fs};

use catalog::Language;
use egui::{Vec2, vec2};
use itertools::{Itertools, iproduct};
use ui::checkout::Checkout;
use ui::fit::zoom_for_size;
use ui::headless::{HeadlessScreen, SCREEN_SIZE, save_png};
use ui::state::{Appearance, ColorScheme, TextScale};

use scenes::{SIZES, all_scenes};

mod contact;
mod scenes;
#[path = "../support/mod.rs"]
mod support;

type Outcome = Result<(), Box<dyn error::Error>>;

/// The number of frames to run so that fonts are loaded and the layout settles.
const WARMUP_FRAMES: usize = 3;

/// Draws a checkout until its layout has settled.
fn settle(screen: &mut HeadlessScreen, variant: Variant, mut checkout: Checkout) {
    for _ in 0..WARMUP_FRAMES {
        screen.draw(Vec::new(), |ui| {
            if variant.for_customer {
                ui::view::customer_view(checkout.model(), ui)
            } else {
                checkout.show(ui)
            }
        });
    }
}

/// The conditions under which a set of screenshots is taken.
#[derive(Clone, Copy)]
struct Variant {
    size: Vec2,
    language: Language,
    appearance: Appearance,
    /// Whether to render the customer display instead of the cashier's screen.
    for_customer: bool,
}

fn main() -> Outcome {
    let arguments = env::args().skip(1).collect_vec();
    let [dir, options @ ..] = arguments.as_slice() else {
        return Err("specify an output directory for the screenshots".into());
    };
    let mut variant = Variant {
        size: SCREEN_SIZE,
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

    let schemes = [ColorScheme::Light, ColorScheme::Dark, ColorScheme::Contrast];
    for ([width, height], scheme, language) in iproduct!(SIZES, schemes, Language::ALL) {
        variant.size = vec2(width, height);
        variant.language = language;
        variant.appearance.scheme = scheme;
        let folder = format!("{width}x{height}-{scheme:?}-{}", language.code());
        render(&Path::new(dir).join(folder.to_lowercase()), variant, &names)?;
    }
    Ok(())
}

/// Saves the named scenes, or all of them, and their contact sheets.
fn render(dir: &Path, variant: Variant, names: &[&str]) -> Outcome {
    fs::create_dir_all(dir)?;
    let zoom = zoom_for_size(variant.size, variant.appearance);
    let mut screen = HeadlessScreen::open();
    screen.size = variant.size / zoom;
    screen.context.set_zoom_factor(zoom);

    let mut selected = all_scenes();
    selected.retain(|(name, _)| names.is_empty() || names.contains(name));
    for (number, group) in (1..).zip(selected.chunks(contact::PER_SHEET)) {
        let mut reduced = Vec::new();
        for (name, steps) in group {
            let mut checkout = scenes::open_scene(0, variant.language, steps).into_window();
            checkout.set_appearance(variant.appearance);
            settle(&mut screen, variant, checkout);

            let picture = screen.screenshot(variant.size);
            save_png(&dir.join(format!("{name}.png")), &picture)?;
            reduced.push(contact::reduce(&picture));
        }
        let contact_sheet = dir.join(format!("contact-{number:02}.png"));
        save_png(&contact_sheet, &contact::arrange(&reduced))?;
        let names = group.iter().map(|(name, _)| name).join(" ");
        println!("{}: {names}", contact_sheet.display());
    }
    Ok(())
}
