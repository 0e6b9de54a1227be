//! Checks that no text is too small, truncated or covered, and that the keypad never moves.
//! The checks read the shapes that egui
//! paints, so they apply to every screen, however it draws its text.

use std::collections::{BTreeMap, BTreeSet};

use catalog::Language;
use egui::epaint::ClippedShape;
use egui::{Pos2, Rect, Shape, Vec2, vec2};
use ui::checkout::Checkout;
use ui::fit::zoom_for_size;
use ui::headless::HeadlessScreen;
use ui::state::{Appearance, TextScale};

use crate::scenes::{SIZES, all_scenes, open_scene};

const TEXT_PIXELS_MIN: f32 = 12.0;
const KEYPAD_FONT_SIZE: f32 = 28.0;

/// One row of painted text.
struct TextRow {
    text: String,
    /// The bounds of the visible ink.
    rect: Rect,
    font_size: f32,
    /// Whether the start or the end of the row is hidden.
    is_clipped: bool,
}

/// A screen, and the place of the keypad's middle key for each screen width.
struct Layouter(HeadlessScreen, BTreeMap<u32, Rect>);

impl Layouter {
    fn new() -> Layouter {
        let mut screen = HeadlessScreen::open();
        screen.input.max_texture_side = Some(8192);
        screen.context.disable_accesskit();
        // Rasterizing glyphs takes most of the time, so do it once for each glyph.
        screen
            .context
            .global_style_mut(|style| style.visuals.text_options.subpixel_binning = false);
        Layouter(screen, BTreeMap::new())
    }

    /// Lays out a frame for a screen of `pixels`, and returns the visible rows of text.
    fn rows(&mut self, checkout: &mut Checkout, pixels: Vec2) -> Vec<TextRow> {
        self.0.size = pixels / zoom_for_size(pixels, checkout.model().appearance);
        self.0.draw(Vec::new(), |ui| checkout.show(ui));

        let mut rows = Vec::new();
        for shape in &self.0.last_frame.shapes {
            collect_rows(shape, &mut rows);
        }
        rows
    }

    fn problems(&mut self, checkout: &mut Checkout, pixels: Vec2) -> Vec<String> {
        let rows = self.rows(checkout, pixels);
        let screen = Rect::from_min_size(Pos2::ZERO, self.0.size);
        let truncated = checkout.truncated_texts().iter();
        let mut problems: Vec<String> =
            truncated.map(|text| format!("truncated: {text}")).collect();
        for (i, row) in rows.iter().enumerate() {
            if row.is_clipped || !screen.contains_rect(row.rect) {
                problems.push(format!("clipped: {}", row.text));
            }
            if row.font_size * pixels.y / screen.height() < TEXT_PIXELS_MIN {
                problems.push(format!("too small: {}", row.text));
            }
            if row.text == "5" && row.font_size >= KEYPAD_FONT_SIZE {
                let first = self.1.entry(pixels.x as u32).or_insert(row.rect);
                if !first.contains(row.rect.center()) {
                    problems.push("the keypad has moved".to_owned());
                }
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
                let whole = ink.translate(shape.pos.to_vec2() + placed.pos.to_vec2());
                let rect = whole.intersect(clip);
                let text = placed.row.text();
                // Icons are in a private use area. They may carry a badge.
                let is_icon = text.chars().all(|c| ('\u{e000}'..='\u{f8ff}').contains(&c));
                if ink.is_positive() && rect.is_positive() && !is_icon {
                    rows.push(TextRow {
                        text,
                        rect,
                        font_size: shape.galley.job.sections[0].format.font_id.size,
                        is_clipped: rect.width() < whole.width() - 1.0,
                    });
                }
            }
        }
        _ => {}
    }
}

fn scene_problems(layouter: &mut Layouter, language: Language) -> Vec<String> {
    let open = |(name, steps): (_, String)| (name, open_scene(0, language, &steps).into_window());
    let mut scenes = Vec::from_iter(all_scenes().into_iter().map(open));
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
    let mut layouter = Layouter::new();
    let problems = Language::ALL
        .map(|language| scene_problems(&mut layouter, language))
        .concat();
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn larger_text_is_larger_on_the_smallest_screen() {
    let mut layouter = Layouter::new();
    let pixels = vec2(1024.0, 600.0);
    for steps in ["", "<F1>"] {
        let mut checkout = open_scene(0, Language::English, steps).into_window();
        let sizes = [TextScale::Normal, TextScale::Large, TextScale::Largest].map(|scale| {
            let appearance = Appearance {
                scale,
                ..Appearance::default()
            };
            checkout.set_appearance(appearance);
            let rows = layouter.rows(&mut checkout, pixels);
            let mean = rows.iter().map(|row| row.font_size).sum::<f32>() / rows.len() as f32;
            mean * zoom_for_size(pixels, appearance)
        });
        assert!(
            sizes[1] > sizes[0] * 1.04 && sizes[2] > sizes[1] * 1.04,
            "{sizes:?}"
        );
    }
}

#[test]
fn a_long_message_keeps_its_advice_and_leaves_the_input_line_alone() {
    let mut layouter = Layouter::new();
    for repeats in [1, 3, 5, 12] {
        let mut checkout = open_scene(0, Language::German, "");
        checkout.set(|state| {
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
        let mut checkout = checkout.after("!Reprice").into_window();
        let pixels = vec2(1024.0, 600.0);
        assert_eq!(layouter.problems(&mut checkout, pixels), [""; 0]);
        let rows = layouter.rows(&mut checkout, pixels);
        for end in ["Bonnummer.", checkout.model().localize("prompt-code")] {
            assert!(
                rows.iter().any(|row| row.text.ends_with(end)),
                "{repeats}: {end}"
            );
        }
    }
}
