//! Checks that text is neither truncated nor covered by other text. The checks read the shapes that egui
//! paints, so they apply to every screen, however it draws its text.

use std::collections::BTreeSet;

use catalog::Language;
use egui::epaint::ClippedShape;
use egui::{Context, Pos2, RawInput, Rect, Shape, Vec2, vec2};
use ui::checkout::Checkout;
use ui::fit::zoom_for_size;
use ui::message::Message;
use ui::state::{Appearance, TextScale};
use ui::theme;

use super::scenes::{SCENES, SIZES, open_scene};

/// One row of painted text.
struct TextRow {
    text: String,
    /// The bounds of the visible ink.
    rect: Rect,
    font_height: f32,
}

struct Layouter(Context);

impl Layouter {
    fn new() -> Layouter {
        let context = Context::default();
        theme::install(&context);
        // Rasterizing glyphs takes most of the time, so do it once for each glyph.
        context.global_style_mut(|style| style.visuals.text_options.subpixel_binning = false);
        Layouter(context)
    }

    /// Lays out a frame for a screen of `pixels`, and returns the visible rows of text and the screen.
    fn rows(&self, checkout: &mut Checkout, pixels: Vec2) -> (Vec<TextRow>, Rect) {
        let size = pixels / zoom_for_size(pixels, checkout.model().appearance);
        let screen = Rect::from_min_size(Pos2::ZERO, size);
        let input = RawInput {
            screen_rect: Some(screen),
            max_texture_side: Some(8192),
            ..RawInput::default()
        };
        let mut output = self.0.run_ui(input, |ui| checkout.show(ui));
        output.textures_delta.clear();
        let mut rows = Vec::new();
        for shape in &output.shapes {
            collect_rows(shape, &mut rows);
        }
        (rows, screen)
    }

    fn problems(&self, checkout: &mut Checkout, pixels: Vec2) -> Vec<String> {
        let (rows, screen) = self.rows(checkout, pixels);
        let truncated = checkout.truncated_texts().iter();
        let mut problems: Vec<String> =
            truncated.map(|text| format!("truncated: {text}")).collect();
        for (i, row) in rows.iter().enumerate() {
            if !screen.contains_rect(row.rect) {
                problems.push(format!("off screen: {}", row.text));
            }
            let overlaps =
                |other: &&TextRow| other.rect.intersect(row.rect).size().min_elem() > 1.0;
            for other in rows[..i].iter().filter(overlaps) {
                problems.push(format!("overlap: {} / {}", other.text, row.text));
            }
        }
        problems
    }
}

fn collect_rows(clipped: &ClippedShape, rows: &mut Vec<TextRow>) {
    let clip = clipped.clip_rect;
    match &clipped.shape {
        // An opaque shape hides the text that was painted before it.
        Shape::Rect(shape) if shape.fill.is_opaque() => {
            let cover = shape.rect.intersect(clip);
            rows.retain(|row| !cover.contains(row.rect.center()));
        }
        Shape::Text(shape) => {
            for placed in &shape.galley.rows {
                let ink = placed.row.visuals.mesh_bounds;
                let rect = ink
                    .translate(shape.pos.to_vec2() + placed.pos.to_vec2())
                    .intersect(clip);
                let text = placed.row.text();
                // Icons are in a private use area. They may carry a badge.
                let is_icon = text.chars().all(|c| ('\u{e000}'..='\u{f8ff}').contains(&c));
                if ink.is_positive() && rect.is_positive() && !is_icon {
                    let font_height = placed.row.size.y;
                    rows.push(TextRow {
                        text,
                        rect,
                        font_height,
                    });
                }
            }
        }
        _ => {}
    }
}

fn scene_problems(layouter: &Layouter, language: Language) -> Vec<String> {
    let open = |(name, steps): &(_, &str)| (*name, open_scene(&layouter.0, language, steps).0);
    let mut scenes: Vec<(&str, Checkout)> = SCENES.iter().map(open).collect();
    let mut problems = BTreeSet::new();
    let normal = SIZES.map(|size| (size, TextScale::Normal));
    // Consecutive scenes share most of their text, which egui lays out only once for each size.
    for ([width, height], scale) in normal.into_iter().chain([(SIZES[0], TextScale::Largest)]) {
        for (name, checkout) in &mut scenes {
            checkout.set_appearance(Appearance {
                scale,
                ..Appearance::default()
            });
            for problem in layouter.problems(checkout, vec2(width, height)) {
                problems.insert(format!("{name} {width}x{height} {scale:?}: {problem}"));
            }
        }
    }
    Vec::from_iter(problems)
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_scene_fits_every_size_in_every_language() {
    let layouter = Layouter::new();
    let problems = Language::ALL
        .map(|language| scene_problems(&layouter, language))
        .concat();
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn larger_text_is_larger_on_the_smallest_screen() {
    let layouter = Layouter::new();
    let pixels = vec2(1024.0, 600.0);
    for steps in ["", "F1"] {
        let (mut checkout, _) = open_scene(&layouter.0, Language::English, steps);
        let sizes = [TextScale::Normal, TextScale::Large, TextScale::Largest].map(|scale| {
            let appearance = Appearance {
                scale,
                ..Appearance::default()
            };
            checkout.set_appearance(appearance);
            let (rows, _) = layouter.rows(&mut checkout, pixels);
            let mean = rows.iter().map(|row| row.font_height).sum::<f32>() / rows.len() as f32;
            mean * zoom_for_size(pixels, appearance)
        });
        assert!(
            sizes[1] > sizes[0] * 1.04 && sizes[2] > sizes[1] * 1.04,
            "{sizes:?}"
        );
    }
}

#[test]
fn a_long_message_keeps_its_advice() {
    let layouter = Layouter::new();
    for repeats in [1, 3, 5, 12] {
        let (mut checkout, handle) = open_scene(&layouter.0, Language::German, "");
        handle.update_state(|state| {
            state.problem = Some(api::LaneProblem::Refused {
                refusal: model::Refusal::NoSale,
                message: "Dieser Vorgang ist nicht möglich. "
                    .repeat(repeats)
                    .trim()
                    .to_owned(),
                hint: "Bitte wenden Sie sich an die Filialleitung und nennen Sie die Bonnummer."
                    .to_owned(),
            });
        });
        checkout.handle_message(&layouter.0, Message::Do(ui::commands::Action::Reprice));
        let pixels = vec2(1024.0, 600.0);
        assert_eq!(layouter.problems(&mut checkout, pixels), [""; 0]);
        let (rows, _) = layouter.rows(&mut checkout, pixels);
        assert!(
            rows.iter().any(|row| row.text.ends_with("Bonnummer.")),
            "{repeats}"
        );
    }
}
