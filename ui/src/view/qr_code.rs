//! Draws QR codes.

use egui::{Color32, Mesh, Rect, pos2, vec2};
use qrcodegen::{QrCode, QrCodeEcc};

use super::canvas::Canvas;

/// The width of the blank margin around a QR code, in modules (ISO/IEC 18004).
const QUIET_ZONE: i32 = 4;

pub struct QrShape {
    /// The width and height in modules, including the quiet zone.
    size: f32,
    /// The horizontal runs of dark modules.
    runs: Vec<Rect>,
}

impl QrShape {
    pub fn encode(text: &str) -> Option<QrShape> {
        let code = QrCode::encode_text(text, QrCodeEcc::Low).ok()?;

        let mut runs: Vec<Rect> = Vec::new();
        for y in 0..code.size() {
            for x in (0..code.size()).filter(|x| code.get_module(*x, y)) {
                match runs.last_mut() {
                    Some(run) if code.get_module(x - 1, y) => run.max.x += 1.0,
                    _ => {
                        let at = pos2((x + QUIET_ZONE) as f32, (y + QUIET_ZONE) as f32);
                        runs.push(Rect::from_min_size(at, vec2(1.0, 1.0)));
                    }
                }
            }
        }

        let size = (code.size() + 2 * QUIET_ZONE) as f32;
        Some(QrShape { size, runs })
    }

    /// Draws the dark modules in the middle of `area`, which must be white.
    pub fn draw(&self, c: &Canvas<'_>, area: Rect) {
        // Align the modules to whole pixels so that their edges are sharp.
        let pixels = c.ui.ctx().pixels_per_point();
        let module = (area.size().min_elem() * pixels / self.size).floor() / pixels;
        let corner = area.center().to_vec2() - vec2(module, module) * self.size / 2.0;
        let corner = (corner * pixels).round() / pixels;

        let mut mesh = Mesh::default();
        for run in &self.runs {
            mesh.add_colored_rect((*run * module).translate(corner), Color32::BLACK);
        }
        c.ui.painter().add(mesh);
    }
}
