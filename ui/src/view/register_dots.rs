//! The store's registers as numbered dots. Each condition has its own shape as well as its own color.

use api::LaneStatus;
use egui::{Align2, Color32, Pos2, Rect, Stroke, pos2, vec2};

use super::canvas::Canvas;
use crate::registers::{RegisterCondition, choose_dots};
use crate::theme;

const RADIUS: f32 = 12.5;
/// The distance between the centers of two dots.
const PITCH: f32 = 32.0;

/// Draws at most `slots` dots on a pill at the left of `rect`, and returns the pill's right edge.
pub fn show(c: &mut Canvas<'_>, rect: Rect, status: &LaneStatus, slots: usize) -> f32 {
    let (shown, rest) = choose_dots(status, slots);
    let count = shown.len() + usize::from(!rest.is_empty());
    let pill = rect.with_max_x(rect.left() + PITCH * count as f32 + theme::SPACE_S);
    c.fill_rect(
        pill.shrink2(vec2(0.0, 4.0)),
        rect.height(),
        c.palette.surface,
    );

    let center = |slot: usize| {
        pos2(
            pill.left() + theme::SPACE_XS + PITCH * (slot as f32 + 0.5),
            pill.center().y,
        )
    };
    for (slot, lane) in shown.iter().enumerate() {
        draw_dot(
            c,
            center(slot),
            &api::lane_badge(lane.number, &lane.name),
            RegisterCondition::of(lane),
        );
    }

    let at = center(shown.len());
    let label = format!("+{}", rest.len());
    match rest.first().map(|lane| RegisterCondition::of(lane)) {
        Some(RegisterCondition::Down) => draw_dot(c, at, &label, RegisterCondition::Down),
        Some(_) => draw_number(c, at, &label, c.palette.text),
        None => {}
    }

    pill.right()
}

/// Draws a ringed disc for this register, a disc for a connected one, an outline for one that is switched off,
/// and a square with a cross for one that is down.
fn draw_dot(c: &Canvas<'_>, center: Pos2, label: &str, condition: RegisterCondition) {
    let painter = c.ui.painter();
    let p = c.palette;

    let color = match condition {
        RegisterCondition::This | RegisterCondition::Connected => {
            painter.circle_filled(center, RADIUS, p.confirm);
            if condition == RegisterCondition::This {
                painter.circle_stroke(center, RADIUS + 2.0, Stroke::new(1.5, p.text));
            }
            p.on_confirm
        }
        RegisterCondition::SwitchedOff => {
            painter.circle_stroke(center, RADIUS - 1.0, Stroke::new(1.0, p.border));
            p.text_muted
        }
        RegisterCondition::Down => {
            let square = Rect::from_center_size(center, vec2(RADIUS, RADIUS) * 2.0);
            painter.rect_filled(square, 2.0, p.stop);

            let badge = square.right_top() + vec2(-1.0, 1.0);
            painter.circle_filled(badge, 5.5, p.text);
            for arm in [vec2(2.5, 2.5), vec2(2.5, -2.5)] {
                painter.line_segment([badge - arm, badge + arm], Stroke::new(1.5, p.surface));
            }
            p.on_stop
        }
    };

    draw_number(c, center, label, color);
}

fn draw_number(c: &Canvas<'_>, center: Pos2, label: &str, color: Color32) {
    c.ui.painter().text(
        center,
        Align2::CENTER_CENTER,
        label,
        theme::small_bold(),
        color,
    );
}
