//! Rasterizes one triangle by scanline. A pixel is covered if its center lies inside the triangle. Colors use
//! premultiplied alpha and are blended in gamma space, as egui expects.

use std::array::from_fn;
use std::ops::Range;

use egui::epaint::Vertex;
use egui::{Color32, ColorImage, Pos2, Rect, pos2, vec2};

use crate::PixelArea;
use crate::color::Color;

/// The values interpolated across a triangle: four color channels, followed by the texture coordinates.
type Varying = [f32; 6];

/// The largest distance, in texels, at which a pixel still samples exactly one texel.
const ALIGNMENT_ERROR_MAX: f32 = 1.0 / 64.0;

pub(crate) struct Triangle<'a> {
    /// The vertices in pixels, from top to bottom.
    corners: [Pos2; 3],
    texture: &'a ColorImage,
    shading: Shading,
    /// The clipped bounding box, which is never empty.
    pub(crate) bounds: PixelArea,
}

/// The source of a triangle's colors. Most pixels belong to the first two kinds, which need no interpolation.
enum Shading {
    Flat(Color),
    /// Each pixel shows the texel at a fixed offset from it.
    Glyph {
        tint: Color,
        offset: [isize; 2],
    },
    Interpolated {
        at_top: Varying,
        per_x: Varying,
        per_y: Varying,
        /// The texel and the tint, each if it is the same everywhere.
        texel: Option<Color>,
        tint: Option<Color>,
    },
}

impl PixelArea {
    pub(crate) fn covered_by(rect: Rect) -> PixelArea {
        PixelArea {
            columns: covered_pixels(rect.left(), rect.right()),
            rows: covered_pixels(rect.top(), rect.bottom()),
        }
    }

    pub(crate) fn intersect(&self, other: &PixelArea) -> PixelArea {
        PixelArea {
            columns: intersect_ranges(&self.columns, &other.columns),
            rows: intersect_ranges(&self.rows, &other.rows),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.columns.is_empty() || self.rows.is_empty()
    }
}

impl<'a> Triangle<'a> {
    /// Returns `None` if the triangle covers nothing within `clip`.
    pub(crate) fn new(
        mut corners: [Vertex; 3],
        texture: &'a ColorImage,
        clip: &PixelArea,
    ) -> Option<Triangle<'a>> {
        let [a, b, c] = corners.map(|corner| corner.pos);
        let bounds = Rect::from_min_max(a.min(b).min(c), a.max(b).max(c));
        let bounds = PixelArea::covered_by(bounds).intersect(clip);
        if bounds.is_empty() {
            return None;
        }

        corners.sort_unstable_by(|one, other| one.pos.y.total_cmp(&other.pos.y));
        Some(Triangle {
            corners: corners.map(|corner| corner.pos),
            texture,
            shading: Shading::new(&corners, texture)?,
            bounds,
        })
    }

    /// Paints the part of the triangle within `area` into a buffer that is `width` pixels wide.
    pub(crate) fn paint(&self, area: &PixelArea, pixels: &mut [u32], width: usize) {
        let area = self.bounds.intersect(area);
        if area.is_empty() {
            return;
        }

        let [top, middle, bottom] = self.corners;
        for row in area.rows {
            let y = row as f32 + 0.5;
            let long = edge_x_at(top, bottom, y);
            let short = if y < middle.y {
                edge_x_at(top, middle, y)
            } else {
                edge_x_at(middle, bottom, y)
            };

            let (left, right) = if long < short {
                (long, short)
            } else {
                (short, long)
            };
            let columns = intersect_ranges(&covered_pixels(left, right), &area.columns);
            if !columns.is_empty() {
                let start = columns.start;
                self.paint_span(&mut pixels[row * width..][columns], start, row);
            }
        }
    }

    fn paint_span(&self, span: &mut [u32], column: usize, row: usize) {
        match self.shading {
            Shading::Flat(color) if color.is_opaque() => span.fill(color.over(0)),
            Shading::Flat(color) => {
                for pixel in span {
                    *pixel = color.over(*pixel);
                }
            }
            Shading::Glyph {
                tint,
                offset: [right, down],
            } => {
                let start = row.wrapping_add_signed(down) * self.texture.width()
                    + column.wrapping_add_signed(right);
                for (pixel, texel) in span.iter_mut().zip(&self.texture.pixels()[start..]) {
                    if *texel != Color32::TRANSPARENT {
                        *pixel = Color::from(*texel).tinted(tint).over(*pixel);
                    }
                }
            }
            Shading::Interpolated {
                at_top,
                per_x,
                per_y,
                texel,
                tint,
            } => {
                let top = self.corners[0];
                let down = row as f32 + 0.5 - top.y;
                for (pixel, column) in span.iter_mut().zip(column as i32..) {
                    let right = column as f32 + 0.5 - top.x;
                    let here = |i: usize| at_top[i] + per_x[i] * right + per_y[i] * down;

                    let texel = texel.unwrap_or_else(|| sample(self.texture, here(4), here(5)));
                    let tint = tint
                        .unwrap_or_else(|| Color::from_rgba(from_fn(|i| (here(i) + 0.5) as u8)));
                    *pixel = texel.tinted(tint).over(*pixel);
                }
            }
        }
    }
}

impl Shading {
    /// Returns `None` if the corners lie on one line.
    fn new(corners: &[Vertex; 3], texture: &ColorImage) -> Option<Shading> {
        let [top, middle, bottom] = corners;
        let near = middle.pos - top.pos;
        let far = bottom.pos - top.pos;
        let size = near.x * far.y - near.y * far.x;
        if size == 0.0 {
            return None;
        }

        let [a, b, c] = corners.map(|corner| varying(&corner, texture));
        let has_one_texel = top.uv == middle.uv && top.uv == bottom.uv;
        let has_one_tint = top.color == middle.color && top.color == bottom.color;
        let texel = has_one_texel.then(|| sample(texture, a[4], a[5]));
        let tint = has_one_tint.then(|| Color::from(top.color));

        Some(match (texel, tint) {
            (Some(texel), Some(tint)) => Shading::Flat(texel.tinted(tint)),
            (None, Some(tint)) if let Some(offset) = texel_offset(corners, texture) => {
                Shading::Glyph { tint, offset }
            }
            _ => Shading::Interpolated {
                at_top: a,
                per_x: from_fn(|i| ((b[i] - a[i]) * far.y - (c[i] - a[i]) * near.y) / size),
                per_y: from_fn(|i| ((c[i] - a[i]) * near.x - (b[i] - a[i]) * far.x) / size),
                texel,
                tint,
            },
        })
    }
}

/// Returns the offset from a pixel to its texel, if the triangle copies a part of the texture without scaling it.
fn texel_offset(corners: &[Vertex; 3], texture: &ColorImage) -> Option<[isize; 2]> {
    let size = vec2(texture.width() as f32, texture.height() as f32);
    let offset_of = |corner: &Vertex| corner.uv.to_vec2() * size - corner.pos.to_vec2();
    let offset = offset_of(&corners[0]).round();

    let whole = Rect::from_min_max(Pos2::ZERO, pos2(1.0, 1.0));
    let is_aligned = |corner: &Vertex| {
        whole.contains(corner.uv)
            && (offset_of(corner) - offset).abs().max_elem() < ALIGNMENT_ERROR_MAX
    };
    corners
        .iter()
        .all(is_aligned)
        .then_some([offset.x as isize, offset.y as isize])
}

fn intersect_ranges(one: &Range<usize>, other: &Range<usize>) -> Range<usize> {
    one.start.max(other.start)..one.end.min(other.end)
}

/// Returns the pixels whose centers lie in `from..to`.
fn covered_pixels(from: f32, to: f32) -> Range<usize> {
    let first = |at: f32| {
        let whole = at as u16;
        usize::from(whole) + usize::from(f32::from(whole) + 0.5 < at)
    };
    first(from)..first(to)
}

/// Returns the x coordinate at which an edge crosses a scanline. The result is bit-identical for both
/// triangles that share the edge.
fn edge_x_at(above: Pos2, below: Pos2, y: f32) -> f32 {
    above.x + (y - above.y) * (below.x - above.x) / (below.y - above.y)
}

fn varying(corner: &Vertex, texture: &ColorImage) -> Varying {
    let [red, green, blue, alpha] = corner.color.to_array().map(f32::from);
    let x = corner.uv.x * texture.width() as f32;
    let y = corner.uv.y * texture.height() as f32;
    [red, green, blue, alpha, x - 0.5, y - 0.5]
}

/// Samples a texture with bilinear filtering at a precision of 1/16 texel.
#[inline(always)]
fn sample(texture: &ColorImage, x: f32, y: f32) -> Color {
    let [x, y] = [x, y].map(|at| (at * 16.0 + 0.5) as u32);
    let texel = |right: u32, down: u32| {
        let column = ((x / 16 + right) as usize).min(texture.width() - 1);
        let row = ((y / 16 + down) as usize).min(texture.height() - 1);
        Color::from(texture.pixels()[row * texture.width() + column])
    };

    Color::bilinear(
        [[texel(0, 0), texel(1, 0)], [texel(0, 1), texel(1, 1)]],
        x % 16,
        y % 16,
    )
}
