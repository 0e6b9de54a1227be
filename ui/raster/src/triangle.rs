//! Rasterizes one triangle by scanline. A pixel is covered if its center lies inside the triangle. Colors use
//! premultiplied alpha and are blended in gamma space, as egui expects.

use std::array::from_fn;
use std::ops::Range;

use egui::epaint::Vertex;
use egui::{ColorImage, Pos2, Rect};

use crate::PixelArea;

/// Red, green, blue and alpha, each from 0 to 255.
type Channels = [u32; 4];
/// The values interpolated across a triangle: four color channels, followed by the texture coordinates.
type Varying = [f32; 6];

pub(crate) struct Triangle {
    /// The vertices, with positions in pixels.
    corners: [Vertex; 3],
    /// The clipped bounding box, which is never empty.
    pub(crate) bounds: PixelArea,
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

impl Triangle {
    pub(crate) fn new(corners: [Vertex; 3], clip: &PixelArea) -> Option<Triangle> {
        let [a, b, c] = corners.map(|corner| corner.pos);
        let bounds = Rect::from_min_max(a.min(b).min(c), a.max(b).max(c));
        let bounds = PixelArea::covered_by(bounds).intersect(clip);
        (!bounds.is_empty()).then_some(Triangle { corners, bounds })
    }

    /// Paints the part of the triangle within `area` into a buffer that is `width` pixels wide.
    pub(crate) fn paint(
        &self,
        area: &PixelArea,
        texture: &ColorImage,
        pixels: &mut [u32],
        width: usize,
    ) {
        let area = self.bounds.intersect(area);
        if area.is_empty() {
            return;
        }
        let mut corners = self.corners;
        corners.sort_unstable_by(|one, other| one.pos.y.total_cmp(&other.pos.y));
        let [top, middle, bottom] = corners.map(|corner| corner.pos);
        let near = middle - top;
        let far = bottom - top;
        let size = near.x * far.y - near.y * far.x;
        if size == 0.0 {
            return;
        }
        let [a, b, c] = corners.map(|corner| varying(&corner, texture));
        let per_x: Varying = from_fn(|i| ((b[i] - a[i]) * far.y - (c[i] - a[i]) * near.y) / size);
        let per_y: Varying = from_fn(|i| ((c[i] - a[i]) * near.x - (b[i] - a[i]) * far.x) / size);
        let texel = corners
            .iter()
            .all(|corner| corner.uv == corners[0].uv)
            .then(|| sample(texture, &a));
        let flat = match texel {
            Some(texel) if a == b && a == c => Some(tinted(texel, &a)),
            _ => None,
        };
        for row in area.rows {
            let y = row as f32 + 0.5;
            let long = edge_x_at(top, bottom, y);
            let short = if y < middle.y {
                edge_x_at(top, middle, y)
            } else {
                edge_x_at(middle, bottom, y)
            };
            let columns = intersect_ranges(
                &covered_pixels(long.min(short), long.max(short)),
                &area.columns,
            );
            let Some(span) = pixels[row * width..].get_mut(columns.clone()) else {
                continue;
            };
            if let Some(opaque @ [.., 255]) = flat {
                span.fill(blend_over(opaque, 0));
                continue;
            }
            for (pixel, column) in span.iter_mut().zip(columns) {
                let right = column as f32 + 0.5 - top.x;
                let down = y - top.y;
                let here = from_fn(|i| a[i] + per_x[i] * right + per_y[i] * down);
                let texel = texel.unwrap_or_else(|| sample(texture, &here));
                if texel != [0; 4] {
                    *pixel = blend_over(tinted(texel, &here), *pixel);
                }
            }
        }
    }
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

/// Samples a texture with bilinear filtering at a precision of 1/16 texel. Glyphs align with whole texels.
fn sample(texture: &ColorImage, &[.., x, y]: &Varying) -> Channels {
    let [x, y] = [x, y].map(|at| (at * 16.0 + 0.5) as u32);
    let texel = |right: u32, down: u32| {
        let column = ((x / 16 + right) as usize).min(texture.width() - 1);
        let row = ((y / 16 + down) as usize).min(texture.height() - 1);
        texture[(column, row)].to_array().map(u32::from)
    };
    if (x % 16, y % 16) == (0, 0) {
        return texel(0, 0);
    }
    let lerp = |one: Channels, other: Channels, part: u32| -> Channels {
        from_fn(|i| one[i] * (16 - part) + other[i] * part)
    };
    let [above, below] = [0, 1].map(|down| lerp(texel(0, down), texel(1, down), x % 16));
    lerp(above, below, y % 16).map(|sum| (sum + 128) / 256)
}

fn tinted(texel: Channels, tint: &Varying) -> Channels {
    from_fn(|i| (texel[i] * u32::from((tint[i] + 0.5) as u8) + 127) / 255)
}

fn blend_over([red, green, blue, alpha]: Channels, under: u32) -> u32 {
    let channel = |value: u32, shift: u32| {
        let through = (((under >> shift) & 255) * (255 - alpha) + 127) / 255;
        (value + through).min(255) << shift
    };
    channel(red, 16) | channel(green, 8) | channel(blue, 0)
}
