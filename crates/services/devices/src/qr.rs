//! QR codes for receipts.

use catalog::{BITMAP_HEIGHT_MAX, Bitmap, QR_BYTES_MAX};
use qrcodegen::{QrCode, QrCodeEcc};

/// A QR code with error correction level M.
pub(crate) struct Qr(QrCode);

impl Qr {
    /// The quiet zone on each side, in modules.
    pub(crate) const QUIET_ZONE_MODULES: u32 = 4;

    /// Encodes a text. Returns `None` if it is empty or longer than [`QR_BYTES_MAX`] bytes.
    pub(crate) fn encode(text: &str) -> Option<Qr> {
        let fits = !text.is_empty() && text.len() <= QR_BYTES_MAX;
        let code = fits.then(|| QrCode::encode_text(text, QrCodeEcc::Medium))?;
        code.ok().map(Qr)
    }

    /// Returns the number of modules per side, excluding the quiet zone.
    pub(crate) fn modules_per_side(&self) -> u32 {
        self.0.size().unsigned_abs()
    }

    /// Returns the horizontal runs of dark modules as `(x, y, length)`.
    pub(crate) fn dark_runs(&self) -> Vec<(u32, u32, u32)> {
        let side = self.modules_per_side();
        let mut runs: Vec<(u32, u32, u32)> = Vec::new();
        for y in 0..side {
            let mut is_open = false;
            for x in 0..side {
                let dark = self.0.get_module(x as i32, y as i32);
                match runs.last_mut() {
                    Some(run) if dark && is_open => run.2 += 1,
                    _ if dark => runs.push((x, y, 1)),
                    _ => {}
                }
                is_open = dark;
            }
        }
        runs
    }

    /// Renders the code as a bitmap, at the largest module size that fits half the paper width.
    pub(crate) fn to_bitmap(&self) -> Bitmap {
        let module = (BITMAP_HEIGHT_MAX / self.modules_per_side()).clamp(2, 6);
        let side = self.modules_per_side() * module;
        let mut bitmap = Bitmap::new_white(side, side);
        for (x, y, run) in self.dark_runs() {
            for x in x * module..(x + run) * module {
                for y in y * module..(y + 1) * module {
                    bitmap.set_black(x, y);
                }
            }
        }
        bitmap
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_qr_code_matches_the_standard() {
        // Per ISO/IEC 18004, a version 1 code has 21 modules per side. Three corners have a finder pattern
        // that is 7 modules wide, and there is always a dark module next to the lower one.
        let qr = Qr::encode("LANEMESH").unwrap();
        assert_eq!(qr.modules_per_side(), 21);
        let mut dark = [['.'; 21]; 21];
        for (x, y, run) in qr.dark_runs() {
            dark[y as usize][x as usize..][..run as usize].fill('#');
        }
        let rows = dark.map(String::from_iter);
        let finder = [
            "#######.", "#.....#.", "#.###.#.", "#.###.#.", "#.###.#.", "#.....#.", "#######.",
        ];
        for (y, expected) in finder.iter().enumerate() {
            assert_eq!(rows[y][..8], **expected);
            assert_eq!(rows[14 + y][..7], expected[..7]);
            assert_eq!(rows[y][14..], expected[..7]);
        }
        assert_eq!(rows[13].as_bytes()[8], b'#');
        let bitmap = qr.to_bitmap();
        assert_eq!((bitmap.width(), bitmap.height()), (126, 126));
        assert!(Qr::encode("").is_none());
        assert!(Qr::encode(&"x".repeat(QR_BYTES_MAX)).is_some());
        assert!(Qr::encode(&"x".repeat(QR_BYTES_MAX + 1)).is_none());
    }
}
