//! Draws the latest notice. It has its own space, never covers anything, and is never truncated, because its
//! advice comes last.

use egui::accesskit::Live;
use egui::{Color32, Rect, vec2};
use lucide_icons::Icon;

use super::canvas::Canvas;
use super::layout::{split_top, top_strip};
use crate::sheet::Tone;
use crate::state::{Model, NoticeKind};
use crate::theme::{self, SPACE_L, SPACE_M};

const ICON_SIZE: f32 = 22.0;

/// Draws the reminders, if there are any, at the top of `rect`. Returns the area below them.
pub fn show_reminders(c: &mut Canvas<'_>, rect: Rect) -> Rect {
    let mut texts = Vec::from_iter(c.model.reminders.iter().map(|it| it.text.clone()));
    let mut hint = "";
    if let Some((rate, approved)) = c.model.sale.outgrown_approval {
        let off = c.locale().format_percent(rate);
        texts.push(t!(c, "discount-outgrown", off = off, amount = approved));
        hint = c.model.localize("discount-outgrown-hint");
    }
    if texts.is_empty() {
        return rect;
    }

    let text = texts.join(" · ");
    let height = show_callout(c, rect, &text, hint, Tone::Warning);
    let (place, rest) = split_top(rect, height);
    c.announce("reminder", place, &text, Live::Polite);
    rest
}

/// Draws the notice, if there is one, at the top of `rect`. Returns the area below it.
pub fn show(c: &mut Canvas<'_>, rect: Rect) -> Rect {
    let Some((kind, message, hint)) = current_notice(c.model) else {
        if let Some(refused) = c.model.refused_scans().last() {
            c.announce("notice", Rect::ZERO, &refused.reason, Live::Assertive);
        }
        return rect;
    };

    let (tone, live) = match kind {
        NoticeKind::Info => (Tone::Info, Live::Polite),
        NoticeKind::Refused => (Tone::Warning, Live::Assertive),
        NoticeKind::Failed => (Tone::Error, Live::Assertive),
    };
    let height = show_callout(c, rect, &message, &hint, tone);
    let (place, rest) = split_top(rect, height);
    c.announce("notice", place, &message, live);
    rest
}

/// Returns the kind, the message and the hint to show. A warning that the lane is unavailable or slow takes
/// priority over the latest notice.
fn current_notice(model: &Model) -> Option<(NoticeKind, String, String)> {
    let codes = model.queued_codes();
    let waiting = || t!(model, "waiting", count = codes.len());
    let sent = model.in_flight.as_ref().map(|sent| &sent.command);

    let (kind, message, hint) = match (&model.lane_down, &model.notice) {
        (_, notice) if model.disconnected => {
            let message = match notice {
                Some(notice) if notice.kind == NoticeKind::Failed => &notice.message,
                _ => model.localize("register-down"),
            };
            let count = model.outbox.len() + usize::from(sent.is_some_and(|it| it.may_wait()));
            (
                NoticeKind::Failed,
                message,
                t!(model, "register-down-queued", count = count),
            )
        }
        (Some(down), _) => (NoticeKind::Failed, down.message.as_str(), waiting()),
        _ if model.is_lane_slow() && sent?.awaits_store() => {
            let hint = model.localize("lane-confirming-hint").to_owned();
            (NoticeKind::Info, model.localize("lane-confirming"), hint)
        }
        _ if model.is_lane_slow() => (NoticeKind::Info, model.localize("lane-slow"), waiting()),
        (_, notice)
            if model.prompt.is_some()
                && !codes.is_empty()
                && notice.iter().all(|notice| notice.kind == NoticeKind::Info) =>
        {
            let message = t!(model, "scans-wait", count = codes.len());
            return Some((NoticeKind::Info, message, codes.join(" ")));
        }
        (None, Some(notice)) => (notice.kind, notice.message.as_str(), notice.hint.clone()),
        (None, None) => return None,
    };
    Some((kind, message.to_owned(), hint))
}

/// Draws a colored box with an icon, a bold title and a text at the top of `area`. Returns its height.
pub fn show_callout(c: &mut Canvas<'_>, area: Rect, title: &str, text: &str, tone: Tone) -> f32 {
    let (fill, ink) = c.wash(tone);
    let icon_place = Rect::from_min_size(area.min + vec2(SPACE_L, SPACE_M), vec2(ICON_SIZE, 20.0));
    let mut at = icon_place.right_top() + vec2(SPACE_M, 0.0);
    let width = area.right() - SPACE_L - at.x;
    let size = theme::FONT_SIZE_BODY * c.text_scale;
    let parts = [(title, theme::bold_font(size)), (text, theme::text(size))];
    let parts = parts.into_iter().filter(|(text, _)| !text.is_empty());
    let painter = c.ui.painter();
    let lay = |(text, font): (&str, _)| {
        painter.layout(text.to_owned(), font, Color32::PLACEHOLDER, width)
    };
    let galleys = Vec::from_iter(parts.map(lay));
    if galleys.is_empty() {
        return 0.0;
    }

    let height = galleys.iter().map(|galley| galley.size().y).sum::<f32>() + 2.0 * SPACE_M;
    let icon = match tone {
        Tone::Good => Icon::CircleCheck,
        Tone::Warning => Icon::TriangleAlert,
        Tone::Error => Icon::CircleAlert,
        Tone::Normal | Tone::Muted | Tone::Info => Icon::Info,
    };
    c.fill_rounded(top_strip(area, height), fill);
    c.draw_icon(icon_place, icon, ICON_SIZE, ink);

    for galley in galleys {
        let place = Rect::from_min_size(at, galley.size());
        c.expose_label(place, galley.text());
        c.paint_galley(place, galley, ink);
        at.y = place.bottom();
    }
    height
}
