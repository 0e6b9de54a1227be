//! Contact sheets: many screenshots at a reduced size on one picture.

use egui::{Color32, ColorImage};
use itertools::iproduct;

const COLUMNS: usize = 3;
/// The number of screenshots on one contact sheet.
pub const PER_SHEET: usize = 12;
const GAP: usize = 8;
/// The greatest width of a reduced screenshot, in pixels.
const WIDTH_MAX: usize = 640;

/// Reduces a screenshot by a whole factor, averaging its pixels.
pub fn reduce(picture: &ColorImage) -> ColorImage {
    let [width, height] = picture.resolution();
    let factor = width.div_ceil(WIDTH_MAX);
    let size = [width / factor, height / factor];
    let pixels = iproduct!(0..size[1], 0..size[0]).map(|(row, column)| {
        let corner = (row * width + column) * factor;
        let block =
            iproduct!(0..factor, 0..factor).map(|(y, x)| picture.pixels()[corner + y * width + x]);
        let sums = block.fold([0; 3], |sums, pixel| {
            [0, 1, 2].map(|c| sums[c] + usize::from(pixel[c]))
        });
        let [red, green, blue] = sums.map(|sum| (sum / (factor * factor)) as u8);
        Color32::from_rgb(red, green, blue)
    });
    ColorImage::new(size, pixels.collect())
}

/// Arranges pictures of equal size in a grid.
pub fn arrange(pictures: &[ColorImage]) -> ColorImage {
    let [width, height] = pictures.first().map_or([0, 0], ColorImage::resolution);
    let rows = pictures.len().div_ceil(COLUMNS);
    let size = [COLUMNS * (width + GAP) + GAP, rows * (height + GAP) + GAP];
    let mut pixels = vec![Color32::GRAY; size[0] * size[1]];
    for (i, picture) in pictures.iter().enumerate() {
        let left = GAP + i % COLUMNS * (width + GAP);
        let top = GAP + i / COLUMNS * (height + GAP);
        for (y, row) in picture.pixels().chunks(width).enumerate() {
            pixels[(top + y) * size[0] + left..][..width].copy_from_slice(row);
        }
    }
    ColorImage::new(size, pixels)
}
