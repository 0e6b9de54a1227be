//! Black-and-white images for a receipt printer, such as logos and QR codes.

use base64::prelude::{BASE64_STANDARD, Engine};
use itertools::{Itertools, iproduct};
use png::ColorType;
use serde::{Deserialize, Serialize};

/// The maximum image width in dots, chosen to fit the narrowest common printers. A dot is 1/8 mm.
const BITMAP_WIDTH_MAX: u32 = 384;
/// The maximum image height in dots, which is 30 mm of paper.
pub const BITMAP_HEIGHT_MAX: u32 = 240;
/// The maximum payload of a QR code, in bytes. A larger payload makes the QR modules too small for a phone
/// camera.
pub const QR_BYTES_MAX: usize = 300;
/// The maximum size of an image file, in bytes.
const FILE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The maximum width or height of a source image, in pixels. Anything larger is unlikely to be a logo.
const SIDE_MAX: u32 = 4_096;

/// A black-and-white image of at most 384 by 240 dots. It is serialized as a Base64-encoded PNG file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Bitmap {
    width: u32,
    height: u32,
    /// The dots in row-major order. Each row starts on a byte boundary, the leftmost dot is the most
    /// significant bit, and a set bit is black.
    dots: Vec<u8>,
}

/// The reason why an image cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BitmapError {
    #[error("it is not valid Base64")]
    Base64,
    #[error("it is not a readable PNG file ({0}): save the image as PNG")]
    Png(String),
    #[error("it is larger than {SIDE_MAX} by {SIDE_MAX} pixels or 4 MB: save a smaller version")]
    TooLarge,
}

impl Bitmap {
    /// Reads a PNG file in any color format. Large images are scaled down, gray levels are dithered, and
    /// transparent areas become white.
    pub fn from_png(file: &[u8]) -> Result<Bitmap, BitmapError> {
        let shades = GrayImage::from_png(file)?;
        let factor = (shades.width.div_ceil(BITMAP_WIDTH_MAX))
            .max(shades.height.div_ceil(BITMAP_HEIGHT_MAX))
            .max(1);
        Ok(shades.downscale(factor).dithered())
    }

    /// Reads a Base64-encoded PNG file.
    pub fn from_base64(text: &str) -> Result<Bitmap, BitmapError> {
        let file = BASE64_STANDARD
            .decode(text)
            .map_err(|_| BitmapError::Base64)?;
        Bitmap::from_png(&file)
    }

    pub fn to_base64(&self) -> String {
        BASE64_STANDARD.encode(self.to_png())
    }

    /// Encodes the image as a 1-bit PNG file.
    pub fn to_png(&self) -> Vec<u8> {
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, self.width, self.height);
        encoder.set_color(ColorType::Grayscale);
        encoder.set_depth(png::BitDepth::One);
        // In PNG, a set bit is white.
        let white = self.dots.iter().map(|byte| !byte).collect_vec();
        let written = encoder.write_header().and_then(|mut writer| {
            writer.write_image_data(&white)?;
            writer.finish()
        });
        written.expect("encoding a correctly sized image to memory cannot fail");
        file
    }

    pub fn width(&self) -> u32 {
        self.width
    }

    pub fn height(&self) -> u32 {
        self.height
    }

    /// Returns the number of bytes per row.
    pub fn bytes_per_row(&self) -> usize {
        self.width.div_ceil(8) as usize
    }

    /// Returns the rows from top to bottom. The leftmost dot is the most significant bit, and a set bit is
    /// black.
    pub fn rows(&self) -> impl Iterator<Item = &[u8]> {
        self.dots.chunks_exact(self.bytes_per_row())
    }

    pub fn new_white(width: u32, height: u32) -> Bitmap {
        let bytes = width.div_ceil(8) as usize * height as usize;
        Bitmap {
            width,
            height,
            dots: vec![0; bytes],
        }
    }

    /// Widens every stroke by one dot, as printers do for emphasized text.
    pub fn embolden(&mut self) {
        let bytes = self.bytes_per_row();
        for row in self.dots.chunks_exact_mut(bytes) {
            let mut carried = 0;
            for byte in row {
                let last = *byte & 1;
                *byte |= (*byte >> 1) | (carried << 7);
                carried = last;
            }
        }
    }

    pub fn set_black(&mut self, x: u32, y: u32) {
        let index = y as usize * self.bytes_per_row() + (x / 8) as usize;
        self.dots[index] |= 0x80 >> (x % 8);
    }
}

impl TryFrom<String> for Bitmap {
    type Error = BitmapError;

    fn try_from(text: String) -> Result<Bitmap, BitmapError> {
        Bitmap::from_base64(&text)
    }
}

impl From<Bitmap> for String {
    fn from(bitmap: Bitmap) -> String {
        bitmap.to_base64()
    }
}

/// A grayscale image in which 0 is black and 255 is white.
struct GrayImage {
    width: u32,
    height: u32,
    pixels: Vec<u8>,
}

impl GrayImage {
    fn from_png(file: &[u8]) -> Result<GrayImage, BitmapError> {
        if file.len() > FILE_BYTES_MAX {
            return Err(BitmapError::TooLarge);
        }
        let to_error = |error: png::DecodingError| BitmapError::Png(error.to_string());
        let mut decoder = png::Decoder::new(std::io::Cursor::new(file));
        decoder.set_transformations(png::Transformations::normalize_to_color8());
        let mut reader = decoder.read_info().map_err(to_error)?;
        let (width, height) = reader.info().size();
        if width > SIDE_MAX || height > SIDE_MAX {
            return Err(BitmapError::TooLarge);
        }
        let bytes = reader.output_buffer_size().ok_or(BitmapError::TooLarge)?;
        let mut read = vec![0; bytes];
        reader.next_frame(&mut read).map_err(to_error)?;
        let (color, _) = reader.output_color_type();
        let pixels = read.chunks_exact(color.samples());
        let shades = pixels.map(|pixel| match *pixel {
            [gray] => gray,
            [gray, alpha] => over_white(gray, alpha),
            [r, g, b] => luma(r, g, b),
            [r, g, b, alpha] => over_white(luma(r, g, b), alpha),
            _ => u8::MAX,
        });
        Ok(GrayImage {
            width,
            height,
            pixels: shades.collect(),
        })
    }

    fn pixel_at(&self, x: u32, y: u32) -> u8 {
        let index = y as usize * self.width as usize + x as usize;
        self.pixels.get(index).copied().unwrap_or(u8::MAX)
    }

    /// Averages each square of `factor` by `factor` pixels into one pixel.
    fn downscale(self, factor: u32) -> GrayImage {
        if factor == 1 {
            return self;
        }
        let width = self.width.div_ceil(factor);
        let height = self.height.div_ceil(factor);
        let sources = |at: u32, end: u32| at * factor..end.min((at + 1) * factor);

        let pixels = iproduct!(0..height, 0..width)
            .map(|(y, x)| {
                let mut sum = 0;
                let mut count = 0;
                for (y, x) in iproduct!(sources(y, self.height), sources(x, self.width)) {
                    sum += u32::from(self.pixel_at(x, y));
                    count += 1;
                }
                u8::try_from(sum / count.max(1)).unwrap_or(u8::MAX)
            })
            .collect();
        GrayImage {
            width,
            height,
            pixels,
        }
    }

    /// Converts to black and white by error diffusion (Floyd and Steinberg, 1976).
    fn dithered(&self) -> Bitmap {
        let mut bitmap = Bitmap::new_white(self.width, self.height);
        let row_len = self.width as usize + 2;
        // The errors diffused to this row and the next, in sixteenths of a gray level. Each row has one
        // element of padding on each side.
        let mut errors = vec![0_i32; row_len];
        let mut next_errors = vec![0_i32; row_len];
        for y in 0..self.height {
            for x in 0..self.width {
                let index = x as usize + 1;
                let shade = i32::from(self.pixel_at(x, y)) + errors[index] / 16;
                let error = if shade < 128 {
                    bitmap.set_black(x, y);
                    shade
                } else {
                    shade - 255
                };
                errors[index + 1] += 7 * error;
                next_errors[index - 1] += 3 * error;
                next_errors[index] += 5 * error;
                next_errors[index + 1] += error;
            }
            std::mem::swap(&mut errors, &mut next_errors);
            next_errors.fill(0);
        }
        bitmap
    }
}

fn luma(r: u8, g: u8, b: u8) -> u8 {
    // The luma weights from Rec. ITU-R BT.601, in thousandths.
    let sum = 299 * u32::from(r) + 587 * u32::from(g) + 114 * u32::from(b);
    u8::try_from(sum / 1000).unwrap_or(u8::MAX)
}

fn over_white(shade: u8, alpha: u8) -> u8 {
    let shade = u32::from(shade);
    let alpha = u32::from(alpha);
    u8::try_from((shade * alpha + 255 * (255 - alpha)) / 255).unwrap_or(u8::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn png_of(width: u32, height: u32, color: ColorType, bytes: &[u8]) -> Vec<u8> {
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, width, height);
        encoder.set_color(color);
        encoder.set_depth(png::BitDepth::Eight);
        let mut writer = encoder.write_header().unwrap();
        writer.write_image_data(bytes).unwrap();
        writer.finish().unwrap();
        file
    }

    fn ascii_art(bitmap: &Bitmap) -> Vec<String> {
        let dot = |row: &[u8], x: u32| match row[x as usize / 8] & (0x80 >> (x % 8)) {
            0 => '.',
            _ => '#',
        };
        bitmap
            .rows()
            .map(|row| (0..bitmap.width).map(|x| dot(row, x)).collect())
            .collect()
    }

    #[test]
    fn converts_every_color_type() {
        let check = |color, bytes: &[u8], expected: &str| {
            let bitmap = Bitmap::from_png(&png_of(2, 1, color, bytes)).unwrap();
            assert_eq!(ascii_art(&bitmap), [expected], "{color:?}");
        };
        check(ColorType::Grayscale, &[0, 255], "#.");
        check(ColorType::GrayscaleAlpha, &[0, 255, 0, 0], "#.");
        check(ColorType::Rgb, &[0, 0, 90, 255, 255, 200], "#.");
        check(ColorType::Rgba, &[0, 0, 0, 0, 20, 0, 0, 255], ".#");
    }

    #[test]
    fn dithering_preserves_brightness() {
        let shades = [128; 64 * 64];
        let file = png_of(64, 64, ColorType::Grayscale, &shades);
        let bitmap = Bitmap::from_png(&file).unwrap();
        let black = ascii_art(&bitmap).concat().matches('#').count();
        assert!((1_900..2_200).contains(&black), "{black} of 4096");
    }

    #[test]
    fn large_images_are_scaled_down() {
        let check = |width: u32, height: u32, expected: (u32, u32)| {
            let bytes = vec![0; (width * height) as usize];
            let file = png_of(width, height, ColorType::Grayscale, &bytes);
            let bitmap = Bitmap::from_png(&file).unwrap();
            assert_eq!((bitmap.width, bitmap.height), expected);
            assert!(ascii_art(&bitmap).concat().chars().all(|dot| dot == '#'));
        };
        check(384, 240, (384, 240));
        check(385, 10, (193, 5));
        check(100, 1_000, (20, 200));
        check(1, 1, (1, 1));
    }

    #[test]
    fn a_bitmap_round_trips_through_base64() {
        let bitmap =
            Bitmap::from_png(&png_of(99, 50, ColorType::Grayscale, &[100; 99 * 50])).unwrap();
        let text = bitmap.to_base64();
        assert_eq!(Bitmap::from_base64(&text).unwrap(), bitmap);
        let json = serde_json::to_string(&bitmap).unwrap();
        assert_eq!(serde_json::from_str::<Bitmap>(&json).unwrap(), bitmap);
    }

    #[test]
    fn invalid_images_are_rejected_with_a_reason() {
        let check = |text: &str, expected: &str| {
            let message = Bitmap::from_base64(text).unwrap_err().to_string();
            assert!(message.contains(expected), "{message}");
        };
        check("logo.png", "Base64");
        check("", "PNG");
        check(&BASE64_STANDARD.encode("GIF89a"), "PNG");
        let file = png_of(2, 1, ColorType::Grayscale, &[0, 255]);
        check(&BASE64_STANDARD.encode(&file[..file.len() / 2]), "PNG");
        let width = png_of(5_000, 1, ColorType::Grayscale, &[0; 5_000]);
        check(&BASE64_STANDARD.encode(width), "4096");
    }
}
