//! Fits the checkout on whatever screen there is: letters and keys grow with a large one, and where it is small,
//! everything is drawn smaller and nothing is cut off.

use egui::{Context, Vec2, vec2};

use crate::model::{Look, TextScale};

/// The room that every screen is laid out for at least, in points.
pub const ROOM_MIN: Vec2 = vec2(1100.0, 740.0);
/// The same on a screen that stands upright.
pub const ROOM_UPRIGHT: Vec2 = vec2(740.0, 1180.0);
/// On a larger screen than this, letters and keys grow.
const ROOM_MAX: Vec2 = vec2(1536.0, 864.0);

/// A bank card, in millimetres (ISO/IEC 7810, ID-1).
pub const CARD_MM: Vec2 = vec2(85.6, 53.98);
/// The size of a point on a screen that was measured. A key of 44 points is then 12 mm high, and the capitals of a
/// name take 16 arc minutes from 80 cm (ISO 9241-3).
pub const POINT_MM: f32 = 0.275;

/// The zoom of a window of `size`, in points at zoom 1.
pub fn zoom(size: Vec2, look: Look) -> f32 {
    let (least, most) = match size.x >= size.y {
        true => (ROOM_MIN, ROOM_MAX),
        false => (ROOM_UPRIGHT, vec2(ROOM_MAX.y, ROOM_MAX.x)),
    };
    let largest = (size / least).min_elem();
    let wished = match look.scale {
        TextScale::Plain => 1.0,
        TextScale::Large => 1.12,
        TextScale::Largest => 1.25,
    };
    let wished = wished
        * match look.card_width {
            Some(width) => f32::from(width) / CARD_MM.x * POINT_MM,
            None => (size / most).min_elem().max(1.0),
        };
    match largest.is_finite() && largest > 0.0 {
        true => wished.min(largest),
        // A window that is put away has no size.
        false => 1.0,
    }
}

/// Fits what is drawn from the next frame on.
pub fn fit(context: &Context, look: Look) {
    let now = context.zoom_factor();
    let fitting = zoom(context.content_rect().size() * now, look);
    if (fitting - now).abs() > 0.001 {
        context.set_zoom_factor(fitting);
        context.request_repaint();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_zoom_leaves_room_enough() {
        let check = |size: [f32; 2], scale, expected: f32| {
            let zoom = zoom(
                size.into(),
                Look {
                    scale,
                    ..Look::default()
                },
            );
            assert!((zoom - expected).abs() < 1e-3, "{size:?} {scale:?}: {zoom}");
        };
        check([1280.0, 800.0], TextScale::Plain, 1.0);
        check([1024.0, 768.0], TextScale::Plain, 0.931);
        check([1024.0, 600.0], TextScale::Plain, 0.811);
        check([1920.0, 1080.0], TextScale::Plain, 1.25);
        check([800.0, 1280.0], TextScale::Plain, 1.0);
        check([1280.0, 800.0], TextScale::Largest, 1.081);
        check([0.0, 0.0], TextScale::Plain, 1.0);
    }
}
