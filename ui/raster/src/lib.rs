//! A software rasterizer for egui that repaints only the parts of a frame that changed.
//!
//! A checkout screen is static apart from a few lines of text, so it does not need a GPU. The image is
//! divided into tiles. A shape keeps its id for as long as it stays the same, and each tile has a hash of the ids of
//! the shapes that overlap it, in drawing order. Only the shapes in tiles whose hash has changed are tessellated
//! and painted.

mod triangle;

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use egui::epaint::{ClippedShape, Primitive, Vertex};
use egui::{
    ClippedPrimitive, Color32, ColorImage, Context, ImageData, Rect, TextureId, TexturesDelta,
};

use triangle::Triangle;

const TILE_WIDTH: usize = 64;
const TILE_HEIGHT: usize = 32;
/// How far anti-aliasing, rounding and sharp corners may reach beyond a shape's bounds, in pixels.
const SHAPE_MARGIN: f32 = 3.0;

/// A rectangle of whole pixels.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct PixelArea {
    pub columns: Range<usize>,
    pub rows: Range<usize>,
}

/// The framebuffer and textures of one egui context, retained between frames.
#[derive(Default)]
pub struct Raster {
    textures: HashMap<TextureId, ColorImage>,
    /// The shapes of the last frame and their ids, by the area that they cover.
    shapes: HashMap<PixelArea, Vec<(ClippedShape, u64)>>,
    last_id: u64,
    size: [usize; 2],
    pixels_per_point: f32,
    pixels: Vec<u32>,
    tile_hashes: Vec<u64>,
}

impl Raster {
    /// Applies a frame's texture changes. Call this before painting the frame.
    pub fn update_textures(&mut self, delta: &mut TexturesDelta) {
        for (id, changes) in delta.set.drain() {
            for change in changes {
                let ImageData::Color(image) = change.image;
                let is_overwritten = match (change.pos, self.textures.get_mut(&id)) {
                    (Some(at), Some(texture)) => patch(texture, &image, at),
                    _ => self
                        .textures
                        .insert(id, Arc::unwrap_or_clone(image))
                        .is_some(),
                };
                if is_overwritten {
                    self.shapes.clear();
                }
            }
        }
        for id in delta.free.drain() {
            self.textures.remove(&id);
        }
    }

    /// Returns the pixels in row-major order, each as `0x00RRGGBB`.
    pub fn pixels(&self) -> &[u32] {
        &self.pixels
    }

    /// Paints a frame with the given width and height in pixels. Returns the areas that changed.
    pub fn paint(
        &mut self,
        context: &Context,
        size: [usize; 2],
        pixels_per_point: f32,
        mut shapes: Vec<ClippedShape>,
    ) -> Vec<PixelArea> {
        let [width, height] = size;
        if (self.size, self.pixels_per_point) != (size, pixels_per_point) {
            self.size = size;
            self.pixels_per_point = pixels_per_point;
            self.pixels.resize(width * height, 0);
            self.tile_hashes = vec![0; self.tiles_per_row() * height.div_ceil(TILE_HEIGHT)];
        }

        let tiles = self.hash_tiles(&shapes);
        let damage = self.damage_by_band(&tiles);
        self.tile_hashes = tiles;

        shapes.retain(|shape| {
            let area = self.area_of(shape);
            damage_near(&damage, &area).any(|part| !part.intersect(&area).is_empty())
        });
        for area in damage.iter().flatten() {
            for row in area.rows.clone() {
                self.pixels[row * width..][area.columns.clone()].fill(0);
            }
        }
        for part in context.tessellate(shapes, pixels_per_point) {
            self.paint_primitive(&part, &damage);
        }

        damage.into_iter().flatten().collect()
    }

    fn tiles_per_row(&self) -> usize {
        self.size[0].div_ceil(TILE_WIDTH).max(1)
    }

    fn visible_area(&self, points: Rect) -> PixelArea {
        let [columns, rows] = self.size.map(|side| 0..side);
        PixelArea::covered_by(points * self.pixels_per_point)
            .intersect(&PixelArea { columns, rows })
    }

    fn area_of(&self, shape: &ClippedShape) -> PixelArea {
        let bounds = shape.transform_after_tessellation * shape.shape.visual_bounding_rect();
        let bounds = bounds.expand(SHAPE_MARGIN / self.pixels_per_point);
        let area = self.visible_area(bounds.intersect(shape.clip_rect));
        if area.is_empty() {
            PixelArea::default()
        } else {
            area
        }
    }

    /// Remembers a frame's shapes, and returns the hash of each tile.
    fn hash_tiles(&mut self, shapes: &[ClippedShape]) -> Vec<u64> {
        let before = std::mem::replace(&mut self.shapes, HashMap::with_capacity(shapes.len()));
        let mut tiles = vec![1; self.tile_hashes.len()];
        for shape in shapes {
            let area = self.area_of(shape);
            if area.is_empty() {
                continue;
            }

            let mut candidates = before.get(&area).into_iter().flatten();
            let same = candidates.find(|(known, _)| known == shape);
            self.last_id += 1;
            let id = same.map_or(mix(0, self.last_id), |(_, id)| *id);

            for band in tile_range(&area.rows, TILE_HEIGHT) {
                let band = &mut tiles[band * self.tiles_per_row()..];
                for tile in &mut band[tile_range(&area.columns, TILE_WIDTH)] {
                    *tile = mix(*tile, id);
                }
            }
            self.shapes
                .entry(area)
                .or_default()
                .push((shape.clone(), id));
        }
        tiles
    }

    /// Returns, for each row of tiles, the area from its first changed tile to its last.
    fn damage_by_band(&self, tiles: &[u64]) -> Vec<Option<PixelArea>> {
        let [width, height] = self.size;
        let tiles_per_row = self.tiles_per_row();
        let bands = tiles
            .chunks(tiles_per_row)
            .zip(self.tile_hashes.chunks(tiles_per_row))
            .enumerate();
        Vec::from_iter(bands.map(|(band, (now, before))| {
            let differs = |tile: &usize| now[*tile] != before[*tile];
            let first = (0..tiles_per_row).find(differs)?;
            let last = (0..tiles_per_row).rfind(differs)?;
            Some(PixelArea {
                columns: first * TILE_WIDTH..width.min((last + 1) * TILE_WIDTH),
                rows: band * TILE_HEIGHT..height.min((band + 1) * TILE_HEIGHT),
            })
        }))
    }

    fn paint_primitive(&mut self, part: &ClippedPrimitive, damage: &[Option<PixelArea>]) {
        let Primitive::Mesh(mesh) = &part.primitive else {
            return;
        };
        let Some(texture) = self.textures.get(&mesh.texture_id) else {
            return;
        };

        let clip = self.visible_area(part.clip_rect);
        for corners in mesh.indices.chunks_exact(3) {
            let corners = std::array::from_fn(|i| {
                let vertex = mesh.vertices[corners[i] as usize];
                let pos = vertex.pos * self.pixels_per_point;
                Vertex { pos, ..vertex }
            });
            if let Some(triangle) = Triangle::new(corners, &clip) {
                for area in damage_near(damage, &triangle.bounds) {
                    triangle.paint(area, texture, &mut self.pixels, self.size[0]);
                }
            }
        }
    }
}

/// Updates part of a texture, and returns whether a pixel that was in use has changed. A new glyph fills unused
/// space, so it affects nothing that is already on screen.
fn patch(texture: &mut ColorImage, image: &ColorImage, [left, top]: [usize; 2]) -> bool {
    let mut is_overwritten = false;
    for y in 0..image.height() {
        for x in 0..image.width() {
            let old = std::mem::replace(&mut texture[(left + x, top + y)], image[(x, y)]);
            is_overwritten |= old != Color32::TRANSPARENT && old != image[(x, y)];
        }
    }
    is_overwritten
}

/// Returns the damage in the rows of tiles that `area` overlaps.
fn damage_near<'a>(
    damage: &'a [Option<PixelArea>],
    area: &PixelArea,
) -> impl Iterator<Item = &'a PixelArea> {
    damage[tile_range(&area.rows, TILE_HEIGHT)].iter().flatten()
}

fn tile_range(pixels: &Range<usize>, side: usize) -> Range<usize> {
    pixels.start / side..pixels.end.div_ceil(side)
}

fn mix(hash: u64, word: u64) -> u64 {
    let mixed = (hash ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    mixed ^ (mixed >> 29)
}

#[cfg(test)]
mod tests {
    use egui::{Align2, FontId, RawInput, pos2};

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
}
