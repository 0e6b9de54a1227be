//! Charts as inline SVG. Horizontal positions are percentages, so a chart fills any width without scaling its
//! text.

use maud::{Html, html};

use crate::Cx;

/// The height of the bars' area, in pixels.
const HEIGHT: f64 = 190.0;
const LABELS_MAX: usize = 5;

/// One position on a bar chart's horizontal axis.
#[derive(Clone, Default)]
pub struct ChartBar {
    pub label: String,
    pub value: i64,
    /// The value to compare with, which is drawn behind the bar.
    pub past: i64,
    /// Whether the value is still growing.
    pub is_partial: bool,
    /// The values in words, for the tooltip and for screen readers.
    pub title: String,
}

/// Renders a bar chart. `scale` is the number of value units per unit on the axis, such as 100 for cents.
pub fn bars(cx: &Cx, description: &str, bars: &[ChartBar], scale: i64) -> Html {
    let values = || bars.iter().flat_map(|bar| [bar.value, bar.past]);
    let top = values().fold(scale.max(1), i64::max) as f64;
    let bottom = values().fold(0, i64::min) as f64;
    debug_assert!(top > bottom, "the axis has a length");
    let y = |value: f64| ((top - value) / (top - bottom) * HEIGHT).round() + 8.0;
    let slot = 100.0 / bars.len().max(7) as f64;
    let x = |index: usize, offset: f64| format!("{:.2}%", (index as f64 + offset) * slot);

    let rect = |class: &str, index: usize, value: i64, width: f64| {
        let end = y(value as f64);
        let zero = y(0.0);
        html! {
            @if value != 0 {
                rect class=(class) x=(x(index, 0.5 - width / 2.0)) width=(x(0, width))
                    y=(end.min(zero)) height=((zero - end).abs().max(1.0)) rx="3" {}
            }
        }
    };

    let has_past = bars.iter().any(|bar| bar.past != 0);
    let step = grid_step((top - bottom) / scale as f64);
    let lines = (0..5).map(|line| f64::from(line) * step);
    html! {
        .chart {
            svg width="100%" height=(HEIGHT + 32.0) role="img" aria-label=(description) {
                @for units in lines.filter(|units| units * scale as f64 <= top) {
                    @let at = y(units * scale as f64);
                    line.axis[units == 0.0] x1="0" x2="100%" y1=(at) y2=(at) {}
                    @if units > 0.0 { text x="-8" y=(at + 4.0) text-anchor="end" { (axis_label(cx, units)) } }
                }
                @for (index, bar) in bars.iter().enumerate() {
                    g {
                        title { (bar.title) }
                        (rect("past", index, bar.past, 0.76))
                        (rect(if bar.is_partial { "partial" } else { "now" }, index, bar.value, if has_past { 0.4 } else { 0.7 }))
                    }
                    @if index.is_multiple_of(bars.len().div_ceil(LABELS_MAX)) {
                        text x=(x(index, 0.5)) y=(HEIGHT + 27.0) text-anchor="middle" { (bar.label) }
                    }
                }
            }
            ul.sr { @for bar in bars { li { (bar.title) } } }
        }
    }
}

/// Returns the smallest round distance that needs at most four grid lines.
fn grid_step(range: f64) -> f64 {
    let least = (range / 4.99).max(1.0);
    let power = 10_f64.powf(least.log10().floor());
    let mut steps = [1.0, 2.0, 5.0].into_iter().map(|factor| factor * power);
    steps.find(|step| *step >= least).unwrap_or(10.0 * power)
}

fn axis_label(cx: &Cx, units: f64) -> String {
    match units {
        1e6.. => format!("{}M", cx.number(units / 1e6)),
        1e3.. => format!("{}k", cx.number(units / 1e3)),
        _ => cx.number(units),
    }
}

/// Renders the key to a bar chart's two colors.
pub fn legend(now: &str, past: &str) -> Html {
    html! { p.legend { span.key {} (now) span.key.past {} (past) } }
}

/// Renders a small decorative chart whose last third is emphasized.
pub fn sparkline(values: &[i64]) -> Html {
    let top = values.iter().copied().fold(1, i64::max) as f64;
    html! {
        svg.spark width=(values.len() * 6) height="16" aria-hidden="true" {
            @for (index, value) in values.iter().enumerate() {
                @let height = (*value as f64 / top * 16.0).round().max(1.0);
                rect.recent[index * 3 >= values.len() * 2] x=(index * 6) y=(16.0 - height) width="4" height=(height) rx="1" {}
            }
        }
    }
}
