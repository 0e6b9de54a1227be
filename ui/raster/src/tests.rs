use egui::{Align2, FontId, Painter, RawInput, StrokeKind, TextureOptions, pos2, vec2};
use proptest::prelude::*;

use super::*;

const SIZE: [usize; 2] = [300, 200];

fn frame(context: &Context, raster: &mut Raster, text: &str) -> Vec<PixelArea> {
    let mut output = context.run_ui(RawInput::default(), |ui| {
        let glass = Rect::from_min_max(pos2(10.0, 100.0), pos2(290.0, 190.0));
        ui.painter()
            .rect_filled(glass, 8.0, Color32::from_rgba_premultiplied(0, 0, 100, 100));
        ui.painter().text(
            pos2(5.0, 5.0),
            Align2::LEFT_TOP,
            text,
            FontId::proportional(18.0),
            Color32::WHITE,
        );
    });
    raster.update_textures(&mut output.textures_delta);
    raster.paint(context, SIZE, 1.0, output.shapes)
}

#[test]
fn an_incremental_repaint_matches_a_full_repaint() {
    let context = Context::default();
    let mut raster = Raster::default();
    frame(&context, &mut raster, "Total 111111.22");
    let damage = frame(&context, &mut raster, "Total 2.21");
    assert_eq!(
        Vec::from_iter(damage.iter().map(|area| area.rows.end)),
        [32]
    );
    assert_eq!(frame(&context, &mut raster, "Total 2.21"), []);
    let patched = raster.pixels.clone();
    assert!(
        patched[..32 * SIZE[0]]
            .iter()
            .any(|pixel| *pixel > 0x00f0_0000)
    );
    raster.size = [0, 0];
    frame(&context, &mut raster, "Total 2.21");
    assert!(raster.pixels == patched);
}

#[test]
fn shapes_that_move_swap_or_vanish_leave_no_trace() {
    let context = Context::default();
    let mut raster = Raster::default();
    frame(&context, &mut raster, "");

    for step in 0..200_u8 {
        let at = 20.0 + f32::from(step / 3) * 0.7;
        let mut shapes = Vec::from([Color32::RED, Color32::BLUE].map(|color| {
            let circle = egui::Shape::circle_stroke(pos2(at, at), 9.0, (1.5, color));
            ClippedShape::new(Rect::EVERYTHING, circle)
        }));
        match step % 3 {
            0 => {}
            1 => shapes.reverse(),
            _ => shapes.truncate(1),
        }

        raster.paint(&context, SIZE, 1.0, shapes.clone());
        let patched = raster.pixels.clone();
        raster.size = [0, 0];
        raster.paint(&context, SIZE, 1.0, shapes);
        assert!(raster.pixels == patched, "step {step}");
    }
}

#[test]
fn adjacent_triangles_neither_overlap_nor_leave_a_gap() {
    let mut raster = Raster::default();
    frame(&Context::default(), &mut raster, "");
    for row in 110..180 {
        assert_eq!(raster.pixels[row * SIZE[0]..][12..288], [100; 276]);
    }
}

#[test]
fn small_changes_far_apart_repaint_few_pixels() {
    let context = Context::default();
    let mut raster = Raster::default();
    frame(&context, &mut raster, "");

    let size = [1280, 800];
    let mut paint = |color| {
        let background = egui::Shape::rect_filled(Rect::EVERYTHING, 0.0, Color32::WHITE);
        let [left, right] =
            [30.0, 1250.0].map(|x| egui::Shape::circle_filled(pos2(x, 400.0), 9.0, color));
        let shapes = [background, left, right].map(|it| ClippedShape::new(Rect::EVERYTHING, it));
        raster.paint(&context, size, 1.0, shapes.into())
    };
    paint(Color32::RED);
    let damage = paint(Color32::BLUE);

    let pixels: usize = damage
        .iter()
        .map(|it| it.columns.len() * it.rows.len())
        .sum();
    assert!(
        (1..size[0] * size[1] / 200).contains(&pixels),
        "{pixels} pixels"
    );
}

#[derive(Clone, Debug)]
struct Figure {
    kind: u8,
    rect: Rect,
    clip: Rect,
    color: Color32,
    text: String,
}

impl Figure {
    fn draw(&self, painter: &Painter, picture: TextureId) {
        let Figure { rect, color, .. } = *self;
        let painter = painter.with_clip_rect(self.clip);
        let font = FontId::proportional(8.0 + (rect.height() / 4.0).round());
        let whole = Rect::from_min_max(pos2(0.0, 0.0), pos2(1.0, 1.0));

        match self.kind {
            0 => _ = painter.rect_filled(rect, 0.0, color),
            1 => _ = painter.rect(rect, 10.0, color, (1.5, Color32::GRAY), StrokeKind::Inside),
            2 => _ = painter.circle_stroke(rect.center(), rect.width() / 2.0, (2.0, color)),
            3 => _ = painter.line_segment([rect.min, rect.max], (3.0, color)),
            4 => _ = painter.image(picture, rect, whole, color),
            _ => _ = painter.text(rect.min, Align2::LEFT_TOP, &self.text, font, color),
        }
    }
}

/// The difference between one frame and the next.
#[derive(Clone, Debug)]
enum Change {
    Insert(usize, Figure),
    Remove(usize),
    Clip(usize, Rect),
    Reverse,
    Resize([usize; 2]),
    Scale(f32),
    ReplacePicture(Color32),
    PatchPicture([usize; 2], Color32),
    FreePicture,
}

fn any_change() -> impl Strategy<Value = Change> {
    let rect = || {
        (-40.0..280_f32, -40.0..180_f32, 0.0..300_f32, 0.0..200_f32)
            .prop_map(|(x, y, width, height)| Rect::from_min_size(pos2(x, y), vec2(width, height)))
    };
    let color = || {
        let alpha = prop::sample::select(vec![0, 100, 255, 255]);
        (any::<[u8; 3]>(), alpha)
            .prop_map(|([r, g, b], a)| Color32::from_rgba_unmultiplied(r, g, b, a))
    };
    let clip = prop_oneof![Just(Rect::EVERYTHING), rect()];
    let figure = (0..7_u8, rect(), clip, color(), "[ -~éß\n]{0,12}").prop_map(
        |(kind, rect, clip, color, text)| Figure {
            kind,
            rect,
            clip,
            color,
            text,
        },
    );

    prop_oneof![
        10 => (0..16_usize, figure).prop_map(|(at, figure)| Change::Insert(at, figure)),
        3 => (0..8_usize).prop_map(Change::Remove),
        2 => (0..8_usize, rect()).prop_map(|(at, clip)| Change::Clip(at, clip)),
        1 => Just(Change::Reverse),
        1 => [1..400_usize, 1..300].prop_map(Change::Resize),
        1 => prop::sample::select(vec![0.75, 1.0, 1.25, 2.0]).prop_map(Change::Scale),
        1 => color().prop_map(Change::ReplacePicture),
        3 => ([0..5_usize, 0..5], color()).prop_map(|(at, color)| Change::PatchPicture(at, color)),
        1 => Just(Change::FreePicture),
    ]
}

/// Checks a window that receives only the damaged areas of each frame against a full repaint.
fn check_frames(changes: Vec<Change>) {
    let context = Context::default();
    let options = TextureOptions::LINEAR;
    let blank = ColorImage::filled([8, 8], Color32::TRANSPARENT);
    let mut picture = Some(context.load_texture("picture", blank, options));
    let picture_id = picture.as_ref().unwrap().id();

    let mut raster = Raster::default();
    let mut figures = Vec::new();
    let mut size = SIZE;
    let mut window = Vec::new();

    for (step, change) in changes.into_iter().enumerate() {
        match (change, &mut picture) {
            (Change::Insert(at, figure), _) => figures.insert(at.min(figures.len()), figure),
            (Change::Remove(at), _) if at < figures.len() => _ = figures.remove(at),
            (Change::Clip(at, clip), _) if at < figures.len() => figures[at].clip = clip,
            (Change::Reverse, _) => figures.reverse(),
            (Change::Resize(new), _) => size = new,
            (Change::Scale(scale), _) => context.set_pixels_per_point(scale),
            (Change::ReplacePicture(color), Some(picture)) => {
                picture.set(ColorImage::filled([8, 8], color), options);
            }
            (Change::PatchPicture(at, color), Some(picture)) => {
                picture.set_partial(at, ColorImage::filled([4, 4], color), options);
            }
            (Change::FreePicture, _) => picture = None,
            _ => {}
        }

        let mut output = context.run_ui(RawInput::default(), |ui| {
            figures
                .iter()
                .for_each(|it| it.draw(ui.painter(), picture_id));
        });
        let scale = output.pixels_per_point;
        raster.update_textures(&mut output.textures_delta);

        window.resize(size[0] * size[1], u32::MAX);
        for area in raster.paint(&context, size, scale, output.shapes.clone()) {
            for start in area.rows.map(|row| row * size[0]) {
                let span = start + area.columns.start..start + area.columns.end;
                window[span.clone()].copy_from_slice(&raster.pixels[span]);
            }
        }

        // The reference paints every shape, so that it does not depend on their bounds either.
        let mut expected = vec![0; window.len()];
        let whole = raster.visible_area(Rect::EVERYTHING);
        for part in context.tessellate(output.shapes, scale) {
            let Primitive::Mesh(mesh) = part.primitive else {
                continue;
            };
            let Some(texture) = raster.textures.get(&mesh.texture_id) else {
                continue;
            };
            let clip = raster.visible_area(part.clip_rect);
            for corners in mesh.indices.as_chunks::<3>().0 {
                let corners = std::array::from_fn(|i| {
                    let vertex = mesh.vertices[corners[i] as usize];
                    Vertex {
                        pos: vertex.pos * scale,
                        ..vertex
                    }
                });
                if let Some(triangle) = Triangle::new(corners, texture, &clip) {
                    triangle.paint(&whole, &mut expected, size[0]);
                }
            }
        }
        assert!(window == expected, "the window differs at step {step}");
        assert!(
            raster.pixels == expected,
            "the buffer differs at step {step}"
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn any_sequence_of_frames_matches_a_full_repaint(
        changes in prop::collection::vec(any_change(), 1..30),
    ) {
        check_frames(changes);
    }
}

#[test]
fn a_picture_that_is_filled_in_or_freed_is_repainted() {
    let figure = Figure {
        kind: 4,
        rect: Rect::from_min_max(pos2(10.0, 10.0), pos2(50.0, 50.0)),
        clip: Rect::EVERYTHING,
        color: Color32::WHITE,
        text: String::new(),
    };
    let show = Change::Insert(0, figure);
    check_frames(vec![
        show.clone(),
        Change::PatchPicture([0, 0], Color32::RED),
    ]);
    check_frames(vec![
        Change::ReplacePicture(Color32::RED),
        show,
        Change::FreePicture,
    ]);
}

#[test]
fn a_font_atlas_that_grows_repaints_only_the_new_text() {
    let context = Context::default();
    let mut raster = Raster::default();
    frame(&context, &mut raster, "");
    let atlas_height = |raster: &Raster| raster.textures[&TextureId::default()].height();
    let before = atlas_height(&raster);

    let damage = frame(
        &context,
        &mut raster,
        &String::from_iter(('!'..'~').chain('À'..'ž')),
    );
    assert!(atlas_height(&raster) > before);
    assert!(
        damage.iter().all(|area| area.rows.end <= TILE_HEIGHT),
        "{damage:?}"
    );
}

#[test]
fn a_text_without_glyphs_covers_nothing() {
    let context = Context::default();
    let mut raster = Raster::default();
    frame(&context, &mut raster, "");
    assert_eq!(frame(&context, &mut raster, " "), []);
}
