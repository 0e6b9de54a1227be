//! Rasterizes glyph outlines for a printer.

use harfrust::font::glyph::outline::PathElement;

use crate::Bitmap;

/// The number of scanlines sampled per row of dots.
const SCANLINES_PER_DOT: usize = 4;
/// The fraction of a dot that must be covered for the dot to be black. The threshold is below one half so
/// that thin strokes stay unbroken.
const COVERAGE_THRESHOLD: f32 = 0.42;
/// The number of line segments that approximate a curve.
const CURVE_SEGMENTS: u8 = 6;

type Point = (f32, f32);

/// Fills a path into a bitmap. Coordinates are in dots from the top left corner, with y increasing downward.
/// Anything outside the bitmap is clipped.
pub(crate) fn fill_path(
    path: impl Iterator<Item = PathElement>,
    width: u32,
    height: u32,
) -> Bitmap {
    // For each scanline, collect the x coordinate and winding direction of every edge that crosses it.
    let mut crossings = vec![Vec::new(); height as usize * SCANLINES_PER_DOT];
    flatten(path, |from, to| add_crossings(&mut crossings, from, to));
    let mut bitmap = Bitmap::new_white(width, height);
    let mut covered = vec![0.0_f32; width as usize];
    for (y, rows) in (0..).zip(crossings.as_chunks_mut::<SCANLINES_PER_DOT>().0) {
        covered.fill(0.0);
        for row in rows {
            add_coverage(&mut covered, row);
        }
        for (x, part) in (0..).zip(&covered) {
            if *part >= COVERAGE_THRESHOLD * SCANLINES_PER_DOT as f32 {
                bitmap.set_black(x, y);
            }
        }
    }
    bitmap
}

/// Computes how much of each dot is covered along one scanline, and adds it to `covered`. Uses the nonzero
/// winding rule.
fn add_coverage(covered: &mut [f32], crossings: &mut [(f32, i32)]) {
    crossings.sort_by(|a, b| a.0.total_cmp(&b.0));
    let mut depth = 0;
    let mut from = 0.0;
    for (x, direction) in crossings {
        if depth == 0 {
            from = *x;
        }
        depth += *direction;
        if depth != 0 {
            continue;
        }
        let from = from.max(0.0);
        let to = x.min(covered.len() as f32);
        let dots = covered.iter_mut().enumerate();
        for (place, part) in dots.take(to.ceil().max(0.0) as usize).skip(from as usize) {
            let left = place as f32;
            *part += (to.min(left + 1.0) - from.max(left)).max(0.0);
        }
    }
}

fn add_crossings(crossings: &mut [Vec<(f32, i32)>], from: Point, to: Point) {
    let (top, bottom, direction) = if from.1 < to.1 {
        (from, to, 1)
    } else {
        (to, from, -1)
    };
    let middle = |row: usize| (row as f32 + 0.5) / SCANLINES_PER_DOT as f32;
    let first = (top.1 * SCANLINES_PER_DOT as f32 - 0.5).ceil().max(0.0) as usize;
    for row in (first..crossings.len()).take_while(|row| middle(*row) < bottom.1) {
        let part = (middle(row) - top.1) / (bottom.1 - top.1);
        crossings[row].push((top.0 + part * (bottom.0 - top.0), direction));
    }
}

/// Flattens a path into line segments and calls `edge` for each.
fn flatten(path: impl Iterator<Item = PathElement>, mut edge: impl FnMut(Point, Point)) {
    let mut begin = (0.0, 0.0);
    let mut at = (0.0, 0.0);
    for element in path {
        match element {
            PathElement::MoveTo { x, y } => {
                edge(at, begin);
                begin = (x, y);
                at = (x, y);
            }
            PathElement::LineTo { x, y } => {
                edge(at, (x, y));
                at = (x, y);
            }
            PathElement::QuadTo { cx0, cy0, x, y } => {
                at = flatten_curve([at, (cx0, cy0), (x, y)], &mut edge)
            }
            PathElement::CurveTo {
                cx0,
                cy0,
                cx1,
                cy1,
                x,
                y,
            } => at = flatten_curve([at, (cx0, cy0), (cx1, cy1), (x, y)], &mut edge),
            PathElement::Close => {
                edge(at, begin);
                at = begin;
            }
        }
    }
    edge(at, begin);
}

/// Flattens a Bézier curve with De Casteljau's algorithm, and returns the end of its last segment.
fn flatten_curve<const N: usize>(
    controls: [Point; N],
    mut edge: impl FnMut(Point, Point),
) -> Point {
    (1..=CURVE_SEGMENTS).fold(controls[0], |at, part| {
        let t = f32::from(part) / f32::from(CURVE_SEGMENTS);
        let mut points = controls;
        for i in (1..N).flat_map(|round| 0..N - round) {
            points[i] = lerp(points[i], points[i + 1], t);
        }
        edge(at, points[0]);
        points[0]
    })
}

fn lerp(a: Point, b: Point, part: f32) -> Point {
    (a.0 + (b.0 - a.0) * part, a.1 + (b.1 - a.1) * part)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a rectangle. A hole is wound in the opposite direction.
    fn rectangle(from: Point, to: Point, is_hole: bool) -> Vec<PathElement> {
        let line = |(x, y)| PathElement::LineTo { x, y };
        let mut corners = [(to.0, from.1), to, (from.0, to.1)];
        if is_hole {
            corners.reverse();
        }
        let (x, y) = from;
        let begin = PathElement::MoveTo { x, y };
        itertools::chain!([begin], corners.map(line), [PathElement::Close]).collect()
    }

    fn ascii_art(bitmap: &Bitmap) -> Vec<String> {
        let dot = |row: &[u8], x: u32| match row[x as usize / 8] & (0x80 >> (x % 8)) {
            0 => '.',
            _ => '#',
        };
        bitmap
            .rows()
            .map(|row| (0..bitmap.width()).map(|x| dot(row, x)).collect())
            .collect()
    }

    #[test]
    fn covered_dots_are_black() {
        let check = |path: Vec<PathElement>, expected: [&str; 4]| {
            let bitmap = fill_path(path.into_iter(), 6, 4);
            assert_eq!(ascii_art(&bitmap), expected);
        };
        let square = rectangle((1.0, 1.0), (5.0, 4.0), false);
        check(square.clone(), ["......", ".####.", ".####.", ".####."]);
        let hole = rectangle((2.0, 2.0), (4.0, 3.0), true);
        check(
            [square, hole].concat(),
            ["......", ".####.", ".#..#.", ".####."],
        );
        // This rectangle covers some dots only partly and extends outside the bitmap.
        check(
            rectangle((-3.0, 0.7), (1.5, 2.3), false),
            ["......", "##....", "......", "......"],
        );
    }
}
