//! A software rasterizer for egui that repaints only the parts of a frame that changed.
//!
//! A checkout screen is static apart from a few lines of text, so it does not need a GPU. The image is
//! divided into tiles. For each tile, the rasterizer hashes the triangles that overlap the tile, in drawing
//! order. A tile is repainted only when its hash changes.

mod triangle;

use std::collections::HashMap;
use std::ops::Range;

use egui::epaint::{Primitive, Vertex};
use egui::{ClippedPrimitive, Color32, ColorImage, ImageData, TextureId, TexturesDelta};

use triangle::Triangle;

const TILE_WIDTH: usize = 64;
const TILE_HEIGHT: usize = 32;

/// A rectangle of whole pixels.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PixelArea {
    pub columns: Range<usize>,
    pub rows: Range<usize>,
}

struct Texture {
    image: ColorImage,
    /// A version number that no other texture shares. It changes whenever a pixel that may be on screen
    /// changes.
    version: u64,
}

/// The framebuffer and textures of one egui context, retained between frames.
#[derive(Default)]
pub struct Raster {
    textures: HashMap<TextureId, Texture>,
    last_version: u64,
    size: [usize; 2],
    pixels: Vec<u32>,
    tile_hashes: Vec<u64>,
}

impl Raster {
    /// Applies a frame's texture changes. Call this before painting the frame.
    pub fn update_textures(&mut self, delta: &mut TexturesDelta) {
        for (id, changes) in delta.set.drain() {
            for change in changes {
                let ImageData::Color(image) = change.image;
                self.last_version += 1;
                let version = self.last_version;
                match (change.pos, self.textures.get_mut(&id)) {
                    (Some(at), Some(texture)) => texture.patch(&image, at, version),
                    _ => {
                        let image = std::sync::Arc::unwrap_or_clone(image);
                        self.textures.insert(id, Texture { image, version });
                    }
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
        size: [usize; 2],
        pixels_per_point: f32,
        primitives: &[ClippedPrimitive],
    ) -> Vec<PixelArea> {
        let [width, height] = size;
        let tiles_per_row = width.div_ceil(TILE_WIDTH).max(1);
        let mut tiles = vec![1; tiles_per_row * height.div_ceil(TILE_HEIGHT)];
        if std::mem::replace(&mut self.size, size) != size {
            self.pixels = vec![0; width * height];
            self.tile_hashes = vec![0; tiles.len()];
        }
        let all = || triangles(&self.textures, size, pixels_per_point, primitives);
        for (triangle, texture) in all() {
            let hash = triangle.hash_inputs().fold(texture.version, mix);
            for band in tile_range(&triangle.bounds.rows, TILE_HEIGHT) {
                for tile in &mut tiles[band * tiles_per_row..]
                    [tile_range(&triangle.bounds.columns, TILE_WIDTH)]
                {
                    *tile = mix(*tile, hash);
                }
            }
        }
        if tiles == self.tile_hashes {
            return Vec::new();
        }
        // In each row of tiles, repaint from the first changed tile to the last.
        let bands = tiles
            .chunks(tiles_per_row)
            .zip(self.tile_hashes.chunks(tiles_per_row))
            .enumerate();
        let damage = Vec::from_iter(bands.map(|(band, (now, before))| {
            let differs = |tile: &usize| now[*tile] != before[*tile];
            let first = (0..tiles_per_row).find(differs)?;
            let last = (0..tiles_per_row).rfind(differs)?;
            Some(PixelArea {
                columns: first * TILE_WIDTH..width.min((last + 1) * TILE_WIDTH),
                rows: band * TILE_HEIGHT..height.min((band + 1) * TILE_HEIGHT),
            })
        }));
        for area in damage.iter().flatten() {
            for row in area.rows.clone() {
                self.pixels[row * width..][area.columns.clone()].fill(0);
            }
        }
        for (triangle, texture) in all() {
            for area in damage[tile_range(&triangle.bounds.rows, TILE_HEIGHT)]
                .iter()
                .flatten()
            {
                triangle.paint(area, &texture.image, &mut self.pixels, width);
            }
        }
        self.tile_hashes = tiles;
        damage.into_iter().flatten().collect()
    }
}

impl Texture {
    /// Updates part of the texture. The version changes only if a pixel that was in use is overwritten. A new
    /// glyph fills unused space, so it affects nothing that is already on screen.
    fn patch(&mut self, image: &ColorImage, [left, top]: [usize; 2], version: u64) {
        for y in 0..image.height() {
            for x in 0..image.width() {
                let old = std::mem::replace(&mut self.image[(left + x, top + y)], image[(x, y)]);
                if old != Color32::TRANSPARENT && old != image[(x, y)] {
                    self.version = version;
                }
            }
        }
    }
}

/// Returns the visible triangles of a frame, from back to front.
fn triangles<'a>(
    textures: &'a HashMap<TextureId, Texture>,
    size: [usize; 2],
    pixels_per_point: f32,
    primitives: &'a [ClippedPrimitive],
) -> impl Iterator<Item = (Triangle, &'a Texture)> {
    let meshes = primitives
        .iter()
        .filter_map(move |part| match &part.primitive {
            Primitive::Mesh(mesh) => Some((mesh, textures.get(&mesh.texture_id)?, part.clip_rect)),
            Primitive::Callback(_) | Primitive::Clear(_) => None,
        });
    meshes.flat_map(move |(mesh, texture, clip)| {
        let whole = PixelArea {
            columns: 0..size[0],
            rows: 0..size[1],
        };
        let clip = PixelArea::covered_by(clip * pixels_per_point).intersect(&whole);
        mesh.indices.chunks_exact(3).filter_map(move |corners| {
            let corners = std::array::from_fn(|i| {
                let vertex = mesh.vertices[corners[i] as usize];
                Vertex {
                    pos: vertex.pos * pixels_per_point,
                    ..vertex
                }
            });
            Some((Triangle::new(corners, &clip)?, texture))
        })
    })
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
    use egui::{Align2, Context, FontId, RawInput, Rect, pos2};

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
        raster.paint(SIZE, 1.0, &context.tessellate(output.shapes, 1.0))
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
    fn adjacent_triangles_neither_overlap_nor_leave_a_gap() {
        let mut raster = Raster::default();
        frame(&Context::default(), &mut raster, "");
        for row in 110..180 {
            assert_eq!(raster.pixels[row * SIZE[0]..][12..288], [100; 276]);
        }
    }
}
