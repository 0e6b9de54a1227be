//! A software rasterizer for egui that repaints only the parts of a frame that changed.
//!
//! A checkout screen is static apart from a few lines of text, so it does not need a GPU. The image is
//! divided into tiles. A shape keeps its id for as long as it stays the same, and each tile has a hash of the ids of
//! the shapes that overlap it, in drawing order. Only the shapes in tiles whose hash has changed are tessellated
//! and painted.

mod color;
#[cfg(test)]
mod tests;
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
                if self.update_texture(id, change.pos, image) {
                    self.shapes.clear();
                }
            }
        }

        for id in delta.free.drain() {
            self.textures.remove(&id);
            self.shapes.clear();
        }
    }

    /// Sets a texture or a part of it, and returns whether that may affect a shape that is on screen.
    fn update_texture(
        &mut self,
        id: TextureId,
        at: Option<[usize; 2]>,
        image: Arc<ColorImage>,
    ) -> bool {
        let Some(texture) = self.textures.get_mut(&id) else {
            self.textures.insert(id, Arc::unwrap_or_clone(image));
            return false;
        };

        let is_overwritten = match at {
            Some(at) => patch(texture, &image, at),
            None => {
                let old = std::mem::replace(texture, Arc::unwrap_or_clone(image));
                !extends(texture, &old)
            }
        };

        // Only in the font atlas is a transparent pixel unused.
        is_overwritten || id != TextureId::default()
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
        // A text without glyphs has no bounds. Intersecting NaN with the clip rectangle would give all of the latter.
        if bounds.any_nan() {
            return PixelArea::default();
        }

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

    /// Returns, for each row of tiles, its runs of changed tiles.
    fn damage_by_band(&self, tiles: &[u64]) -> Vec<Vec<PixelArea>> {
        let [width, height] = self.size;
        let tiles_per_row = self.tiles_per_row();
        let mut damage = vec![Vec::<PixelArea>::new(); height.div_ceil(TILE_HEIGHT)];

        for tile in (0..tiles.len()).filter(|tile| tiles[*tile] != self.tile_hashes[*tile]) {
            let band = tile / tiles_per_row;
            let left = tile % tiles_per_row * TILE_WIDTH;
            let right = width.min(left + TILE_WIDTH);

            match damage[band].last_mut() {
                Some(run) if run.columns.end == left => run.columns.end = right,
                _ => damage[band].push(PixelArea {
                    columns: left..right,
                    rows: band * TILE_HEIGHT..height.min((band + 1) * TILE_HEIGHT),
                }),
            }
        }
        damage
    }

    fn paint_primitive(&mut self, part: &ClippedPrimitive, damage: &[Vec<PixelArea>]) {
        let Primitive::Mesh(mesh) = &part.primitive else {
            return;
        };
        let Some(texture) = self.textures.get(&mesh.texture_id) else {
            return;
        };

        let clip = self.visible_area(part.clip_rect);
        for corners in mesh.indices.as_chunks::<3>().0 {
            let corners = std::array::from_fn(|i| {
                let vertex = mesh.vertices[corners[i] as usize];
                let pos = vertex.pos * self.pixels_per_point;
                Vertex { pos, ..vertex }
            });
            if let Some(triangle) = Triangle::new(corners, texture, &clip) {
                for area in damage_near(damage, &triangle.bounds) {
                    triangle.paint(area, &mut self.pixels, self.size[0]);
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

/// Returns whether a texture keeps every pixel that was in use, as the font atlas does when it grows.
fn extends(new: &ColorImage, old: &ColorImage) -> bool {
    let mut pixels = old.pixels().iter().zip(new.pixels());
    new.width() == old.width()
        && new.height() >= old.height()
        && pixels.all(|(old, new)| *old == Color32::TRANSPARENT || old == new)
}

/// Returns the damage in the rows of tiles that `area` overlaps.
fn damage_near<'a>(
    damage: &'a [Vec<PixelArea>],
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
