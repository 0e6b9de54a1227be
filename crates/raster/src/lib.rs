//! Paints egui's triangles with the processor, and only where a frame differs from the one before.
//!
//! A checkout stands still but for a few lines of text, so it needs no graphics driver. The picture is divided into
//! tiles. Each has a hash of the triangles that touch it, in their order, and is painted again when that changes.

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
    /// Differs between textures, and changes with any pixel that may have been shown.
    version: u64,
}

/// The picture and the textures of one egui context, from frame to frame.
#[derive(Default)]
pub struct Raster {
    textures: HashMap<TextureId, Texture>,
    versions: u64,
    size: [usize; 2],
    pixels: Vec<u32>,
    tiles: Vec<u64>,
}

impl Raster {
    /// Takes the textures of a frame, before it is painted.
    pub fn take(&mut self, delta: &mut TexturesDelta) {
        for (id, changes) in delta.set.drain() {
            for change in changes {
                let ImageData::Color(image) = change.image;
                self.versions += 1;
                let version = self.versions;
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

    /// Row by row, each as `0x00RRGGBB`.
    pub fn pixels(&self) -> &[u32] {
        &self.pixels
    }

    /// Paints a frame of this width and height in pixels. Returns what has changed.
    pub fn paint(
        &mut self,
        size: [usize; 2],
        pixels_per_point: f32,
        primitives: &[ClippedPrimitive],
    ) -> Vec<PixelArea> {
        let [width, height] = size;
        let across = width.div_ceil(TILE_WIDTH).max(1);
        let mut tiles = vec![1; across * height.div_ceil(TILE_HEIGHT)];
        if std::mem::replace(&mut self.size, size) != size {
            self.pixels = vec![0; width * height];
            self.tiles = vec![0; tiles.len()];
        }
        let all = || triangles(&self.textures, size, pixels_per_point, primitives);
        for (triangle, texture) in all() {
            let hash = triangle.words().fold(texture.version, mix);
            for band in tiles_of(&triangle.bounds.rows, TILE_HEIGHT) {
                for tile in
                    &mut tiles[band * across..][tiles_of(&triangle.bounds.columns, TILE_WIDTH)]
                {
                    *tile = mix(*tile, hash);
                }
            }
        }
        if tiles == self.tiles {
            return Vec::new();
        }
        // In each band of tiles, from the first that changed to the last.
        let bands = tiles
            .chunks(across)
            .zip(self.tiles.chunks(across))
            .enumerate();
        let damage = Vec::from_iter(bands.map(|(band, (now, before))| {
            let differs = |tile: &usize| now[*tile] != before[*tile];
            let (first, last) = ((0..across).find(differs)?, (0..across).rfind(differs)?);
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
            for area in damage[tiles_of(&triangle.bounds.rows, TILE_HEIGHT)]
                .iter()
                .flatten()
            {
                triangle.paint(area, &texture.image, &mut self.pixels, width);
            }
        }
        self.tiles = tiles;
        damage.into_iter().flatten().collect()
    }
}

impl Texture {
    /// A new glyph goes where nothing was, and changes nothing that is shown.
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

/// The visible triangles of a frame, from the back to the front.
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
        let clip = PixelArea::inside(clip * pixels_per_point).within(&whole);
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

fn tiles_of(pixels: &Range<usize>, side: usize) -> Range<usize> {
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
        raster.take(&mut output.textures_delta);
        raster.paint(SIZE, 1.0, &context.tessellate(output.shapes, 1.0))
    }

    #[test]
    fn painting_what_changed_gives_the_whole_picture() {
        let (context, mut raster) = (Context::default(), Raster::default());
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
    fn neighbouring_triangles_neither_overlap_nor_leave_a_gap() {
        let mut raster = Raster::default();
        frame(&Context::default(), &mut raster, "");
        for row in 110..180 {
            assert_eq!(raster.pixels[row * SIZE[0]..][12..288], [100; 276]);
        }
    }
}
