//! The bar: where this is, how the lane stands, who works here, and what time it is. Its places are fixed.

use api::LaneView;
use egui::{Align2, Color32, Rect, pos2, vec2};
use lucide_icons::Icon;

use super::canvas::Canvas;
use super::layout::ScreenLayout;
use crate::commands::Action;
use crate::message::Message;
use crate::status::{Level, printer_words, state_words};
use crate::theme;

/// From the right end: the clock, the cashier, and four marks.
const CLOCK_WIDTH: f32 = 62.0;
const CASHIER_WIDTH: f32 = 150.0;
const MARK_WIDTH: f32 = 46.0;
const STORE_WIDTH: f32 = 0.26;
/// A badge has room for two digits.
const COUNT_MAX: usize = 99;

pub fn show(c: &mut Canvas<'_>, places: &ScreenLayout) {
    let Some(view) = c.model.view.clone() else {
        return;
    };
    let bar = places.bar;
    let state = state_words(&view);
    let (fill, ink) = match (state.level, c.model.is_training()) {
        (Level::Stop, _) => (c.look.stop, c.look.on_stop),
        (_, true) => (c.look.training, c.look.on_training),
        (Level::Alone, _) => (c.look.warn_wash, c.look.warn),
        _ => (c.look.canvas, c.look.ink),
    };
    c.fill(bar, 0.0, fill);
    let inner = bar.shrink2(vec2(theme::SPACE_L, 0.0));
    let store = inner.with_max_x(inner.left() + inner.width() * STORE_WIDTH);
    let at = c.left(store, &view.lane_name, theme::strong(theme::SIZE_NAME), ink);
    let rest = store.with_min_x((at.right() + theme::SPACE_S).min(store.right()));
    if rest.width() > 60.0 {
        c.left(rest, &view.store_name, theme::text(theme::SIZE_SMALL), ink);
    }
    let clock = inner.with_min_x(inner.right() - CLOCK_WIDTH);
    let now = c
        .model
        .now()
        .map_or_else(String::new, |now| now.hour_minute());
    c.right(clock, &now, theme::strong(theme::SIZE_NAME), ink);
    let cashier = Rect::from_min_max(
        pos2(clock.left() - CASHIER_WIDTH, inner.top()),
        pos2(clock.left() - 4.0, inner.bottom()),
    );
    if let Some(who) = &view.register.cashier {
        c.right(cashier, &who.name, theme::text(theme::SIZE_SMALL), ink);
    }
    let mark = |place: f32| {
        let right = cashier.left() - place * MARK_WIDTH;
        Rect::from_min_max(
            pos2(right - MARK_WIDTH, inner.top()),
            pos2(right, inner.bottom()),
        )
    };
    marks(c, &view, mark, ink);
    let state_at = Rect::from_min_max(
        pos2(store.right() + theme::SPACE_M, inner.top()),
        pos2(mark(3.0).left() - 4.0, inner.bottom()),
    );
    show_state(c, state_at, ink);
}

/// What wants a person, each in its own place.
fn marks(c: &mut Canvas<'_>, view: &LaneView, place: impl Fn(f32) -> Rect, ink: Color32) {
    if !c.model.signed_in() {
        return;
    }
    marked(c, place(0.0), Icon::Lock, Action::Lock, 0, ink);
    let asked = c.model.approvals().len();
    if asked > 0 {
        let icon = Icon::MessageSquare;
        marked(c, place(1.0), icon, Action::Approvals, asked, ink);
    }
    let printer = view.status.printer.as_ref();
    if let Some(printer) = printer.filter(|printer| printer_words(view, printer).is_some()) {
        let waiting = usize::try_from(printer.waiting).unwrap_or(usize::MAX);
        let icon = Icon::Printer;
        marked(c, place(2.0), icon, Action::PrintElsewhere, waiting, ink);
    }
    let open = usize::try_from(view.status.exceptions).unwrap_or(usize::MAX);
    if open > 0 {
        let icon = Icon::TriangleAlert;
        marked(c, place(3.0), icon, Action::Exceptions, open, ink);
    }
}

/// The dot and the words; what it means stands under them in small letters.
fn show_state(c: &mut Canvas<'_>, rect: Rect, ink: Color32) {
    let Some(view) = c.model.view.clone() else {
        return;
    };
    let name = c.say("do-state");
    let (clicked, _) = c.touch(rect, name);
    if clicked && c.model.signed_in() {
        c.out.push(Message::Do(Action::State));
    }
    let state = state_words(&view);
    let printer = view
        .status
        .printer
        .as_ref()
        .and_then(|printer| printer_words(&view, printer));
    let training = c
        .model
        .is_training()
        .then(|| c.say("in-training").to_owned());
    let headline = training.unwrap_or(state.headline);
    let detail = match state.detail.is_empty() {
        true => printer
            .or_else(|| view.status.warnings.first().cloned())
            .unwrap_or_default(),
        false => state.detail,
    };
    let dot = match state.level {
        Level::Good => c.look.money,
        Level::Notice => c.look.newest_bar,
        Level::Alone | Level::Stop => ink,
    };
    let middle = match detail.is_empty() {
        true => rect.center().y,
        false => rect.top() + 14.0,
    };
    let center = pos2(rect.left() + 6.0, middle);
    c.ui.painter().circle_filled(center, 5.0, dot);
    let words = rect.with_min_x(rect.left() + 18.0);
    match detail.is_empty() {
        true => {
            c.left(words, &headline, theme::strong(theme::SIZE_SMALL), ink);
        }
        false => {
            let above = words.with_max_y(words.center().y + 2.0);
            c.left(above, &headline, theme::strong(theme::SIZE_SMALL), ink);
            let below = words.with_min_y(words.center().y + 2.0);
            c.left(below, &detail, theme::text(13.0), ink);
        }
    }
}

/// Something that wants a person, with how much of it there is.
fn marked(c: &mut Canvas<'_>, rect: Rect, icon: Icon, action: Action, count: usize, ink: Color32) {
    let name = c.say(match action {
        Action::Exceptions => "mark-exceptions",
        _ => crate::commands::info(action).text,
    });
    let (clicked, _) = c.touch(rect, name);
    c.icon(rect, icon, 21.0, ink);
    if count > 0 {
        let center = rect.center() + vec2(11.0, -10.0);
        c.ui.painter().circle_filled(center, 9.0, c.look.choice);
        let badge = Rect::from_center_size(center, vec2(18.0, 18.0));
        let font = theme::strong(theme::SIZE_KEY);
        c.words(
            badge,
            Align2::CENTER_CENTER,
            &count.min(COUNT_MAX).to_string(),
            &font,
            c.look.on_choice,
            1,
        );
    }
    if clicked {
        c.out.push(Message::Do(action));
    }
}
