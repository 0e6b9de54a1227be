//! Color arithmetic with premultiplied alpha. One integer operation works on all four channels.

use egui::Color32;

/// The value 1 in each channel.
const ONES: u64 = 0x0001_0001_0001_0001;
const WHITE: Color = Color(255 * ONES);

/// Blue, red, green and alpha, from the lowest bits up. Each has 16 bits, so that it has room for a product.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Color(u64);

impl From<Color32> for Color {
    fn from(color: Color32) -> Color {
        Color::from_rgba(color.to_array())
    }
}

impl Color {
    pub(crate) fn from_rgba(channels: [u8; 4]) -> Color {
        Color::from_pixel(u32::from_be_bytes(channels).rotate_right(8))
    }

    /// Converts from `0xAARRGGBB`.
    fn from_pixel(pixel: u32) -> Color {
        let pixel = u64::from(pixel);
        Color((pixel | pixel << 24) & WHITE.0)
    }

    /// Mixes two rows of two colors. The position between them is in sixteenths.
    pub(crate) fn bilinear(rows: [[Color; 2]; 2], right: u32, down: u32) -> Color {
        let mix =
            |one: u64, other: u64, part: u32| one * u64::from(16 - part) + other * u64::from(part);
        let [above, below] = rows.map(|[one, other]| mix(one.0, other.0, right));
        Color((mix(above, below, down) + 128 * ONES) >> 8 & WHITE.0)
    }

    fn alpha(self) -> u64 {
        self.0 >> 48
    }

    pub(crate) fn is_opaque(self) -> bool {
        self.alpha() == 255
    }

    /// Multiplies each channel by the same channel of `tint`.
    pub(crate) fn tinted(self, tint: Color) -> Color {
        if tint == WHITE {
            return self;
        }
        // The texels of glyphs and of plain shapes are white, with some coverage.
        if self.0 == self.alpha() * ONES {
            return Color::from_products(tint.0 * self.alpha());
        }

        let products =
            [0, 16, 32, 48].map(|shift| (self.0 & 255 << shift) * (tint.0 >> shift & 255));
        Color::from_products(products.iter().sum())
    }

    /// Divides each channel by 255, rounding to the nearest value.
    fn from_products(products: u64) -> Color {
        let biased = products + 128 * ONES;
        Color((biased + (biased >> 8 & WHITE.0)) >> 8 & WHITE.0)
    }

    /// Blends this color over a pixel, which is `0x00RRGGBB`.
    pub(crate) fn over(self, pixel: u32) -> u32 {
        let through = Color::from_products(Color::from_pixel(pixel).0 * (255 - self.alpha()));
        let sum = self.0 + through.0;

        // An additive color can exceed 255.
        let sum = (sum | ((sum >> 8 & ONES) * 255)) & WHITE.0;
        (sum | sum >> 24) as u32 & 0x00ff_ffff
    }
}
