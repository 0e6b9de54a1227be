//! Scales the checkout to fit the screen. Text and buttons grow on a large screen and shrink on a small one,
//! so that nothing is clipped.

use egui::{Context, Vec2, vec2};

use crate::state::{Appearance, TextScale};

/// The minimum size that the layout needs, in points.
pub const LAYOUT_SIZE_MIN: Vec2 = vec2(1100.0, 740.0);
/// The minimum layout size in portrait orientation, in points.
pub const PORTRAIT_SIZE_MIN: Vec2 = vec2(740.0, 1180.0);
/// The maximum layout size, in points. On larger screens, text and buttons are scaled up.
const LAYOUT_SIZE_MAX: Vec2 = vec2(1536.0, 864.0);

/// The size of a bank card, in millimeters (ISO/IEC 7810, ID-1).
pub const BANK_CARD_SIZE_MM: Vec2 = vec2(85.6, 53.98);
/// The size of a point on a calibrated screen, in millimeters. At this size, a 44-point button is 12 mm high,
/// and the capital letters in an item name appear 16 arc minutes tall from 80 cm away (ISO 9241-3).
pub const POINT_SIZE_MM: f32 = 0.275;

/// Returns the zoom factor for a window whose `size` is given in points at zoom 1.
pub fn zoom_for_size(size: Vec2, appearance: Appearance) -> f32 {
    let (least, most) = if size.x >= size.y {
        (LAYOUT_SIZE_MIN, LAYOUT_SIZE_MAX)
    } else {
        (
            PORTRAIT_SIZE_MIN,
            vec2(LAYOUT_SIZE_MAX.y, LAYOUT_SIZE_MAX.x),
        )
    };
    let largest = (size / least).min_elem();
    let preferred = scale_factor(appearance.scale)
        * match appearance.card_width {
            Some(width) => f32::from(width) / BANK_CARD_SIZE_MM.x * POINT_SIZE_MM,
            None => (size / most).min_elem().max(1.0),
        };
    if largest.is_finite() && largest > 0.0 {
        preferred.min(largest)
    } else {
        // A minimized window has no size.
        1.0
    }
}

/// Returns how much text must grow within the layout, because the window is too small to reach the chosen
/// text size by zooming. `points` is the size of the zoomed window.
pub fn text_scale(points: Vec2, scale: TextScale) -> f32 {
    let least = if points.x >= points.y {
        LAYOUT_SIZE_MIN
    } else {
        PORTRAIT_SIZE_MIN
    };
    let can_zoom = (points / least).min_elem() > 1.01;
    if can_zoom { 1.0 } else { scale_factor(scale) }
}

fn scale_factor(scale: TextScale) -> f32 {
    match scale {
        TextScale::Normal => 1.0,
        TextScale::Large => 1.12,
        TextScale::Largest => 1.25,
    }
}

/// Adjusts the zoom factor to the window size, starting with the next frame.
pub fn fit_zoom_to_window(context: &Context, appearance: Appearance) {
    let now = context.zoom_factor();
    let fitting = zoom_for_size(context.content_rect().size() * now, appearance);
    if (fitting - now).abs() > 0.001 {
        context.set_zoom_factor(fitting);
        context.request_repaint();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zoom_leaves_enough_space_for_the_layout() {
        let check = |size: [f32; 2], scale, expected: f32| {
            let actual = zoom_for_size(
                size.into(),
                Appearance {
                    scale,
                    ..Appearance::default()
                },
            );
            assert!(
                (actual - expected).abs() < 1e-3,
                "{size:?} {scale:?}: {actual}"
            );
        };
        check([1280.0, 800.0], TextScale::Normal, 1.0);
        check([1024.0, 768.0], TextScale::Normal, 0.931);
        check([1024.0, 600.0], TextScale::Normal, 0.811);
        check([1920.0, 1080.0], TextScale::Normal, 1.25);
        check([800.0, 1280.0], TextScale::Normal, 1.0);
        check([1280.0, 800.0], TextScale::Largest, 1.081);
        check([0.0, 0.0], TextScale::Normal, 1.0);
    }
}
