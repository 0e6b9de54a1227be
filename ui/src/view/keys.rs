//! The right side: one entry, tiles or what is asked instead of them, functions, and the ways to the money.

use egui::accesskit::Live;
use egui::{Align2, Rect, Role, Sense, WidgetInfo, pos2, vec2};
use lucide_icons::Icon;

use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::{ScreenLayout, grid, split_right};
use super::{keypad, panel, tender};
use crate::commands::{Action, Situation};
use crate::form::FieldKind;
use crate::message::Message;
use crate::model::{Lack, Notice, NoticeKind};
use crate::numbers::suggested_cash;
use crate::panel::Panel;
use crate::theme;

/// The functions that have a key of their own on the screen.
const FUNCTIONS: [Action; 5] = [
    Action::Price,
    Action::Hold,
    Action::Returns,
    Action::PriceCheck,
    Action::More,
];
/// How wide a tile is at least, and how high.
const TILE_WIDTH: f32 = 146.0;
const TILE_HEIGHT: f32 = 88.0;
const TABS_MAX: usize = 5;
const NOTES: usize = 3;

pub fn show(c: &mut Canvas<'_>, places: &ScreenLayout) {
    entry(c, places.entry);
    match c.model.place() {
        Situation::Question => panel::question(c, places.panel),
        Situation::Panel => panel::show(c, places.panel),
        Situation::Paying => tender::show(c, places.panel),
        _ => {
            tabs(c, places.tabs);
            match c.model.page.filter(|_| !c.model.tiles.is_empty()) {
                Some(page) => tiles(c, places.tiles, page),
                None => keypad::show(c, places.tiles, keypad::Pad::Sale),
            }
        }
    }
    for (rect, action) in grid(places.functions, FUNCTIONS.len(), 1).zip(FUNCTIONS) {
        c.command(rect, action, ButtonKind::Plain);
    }
    money(c, places);
}

/// What is asked for where nothing is typed.
pub fn hint(c: &Canvas<'_>) -> String {
    let language = c.model.language();
    if let Some(question) = &c.model.question {
        let id = match question.lack {
            Lack::Age { .. } => "ask-born",
            Lack::Price => "ask-price",
            Lack::Weight(unit) if !unit.is_weight() => {
                return format!("{} ({})", c.say("ask-quantity"), unit.symbol());
            }
            Lack::Weight(unit) => return c.fill_in("ask-weight", &[("unit", unit.symbol())]),
            Lack::Serial => "ask-serial",
            Lack::GiftCard => "ask-gift-card",
            Lack::Lot => "ask-lot",
            Lack::Piece { .. } => "ask-piece",
        };
        return c.say(id).to_owned();
    }
    let id = match c.model.panels.last() {
        _ if c.model.place() == Situation::SignIn => match c.model.signing_in {
            Some(_) => "ask-pin",
            None => "ask-employee",
        },
        _ if c.model.locked => "ask-pin",
        Some(Panel::Form(form)) => {
            return form
                .field(language)
                .map_or_else(String::new, |field| field.label);
        }
        Some(Panel::List(list)) if list.of.is_search() => "ask-words",
        Some(Panel::Menu(_) | Panel::List(_) | Panel::Receipt(_)) => "ask-number",
        _ if c.model.is_stopped() => "state-stop",
        _ if c.model.card().is_some() => "card-busy",
        _ if c.model.is_paying() => "ask-cash",
        _ => "ask-code",
    };
    c.say(id).to_owned()
}

/// Whether what is typed is nobody's business.
fn is_secret(c: &Canvas<'_>) -> bool {
    match c.model.panels.last() {
        Some(Panel::Form(form)) => {
            let field = form.field(c.model.language());
            field.is_some_and(|field| field.ask == FieldKind::Secret)
        }
        _ => false,
    }
}

/// What is typed, or what was said last: the one place to look at.
pub fn entry(c: &mut Canvas<'_>, rect: Rect) {
    let typed = match is_secret(c) {
        true => "•".repeat(c.model.entry.text().chars().count()),
        false => c.model.entry.text().to_owned(),
    };
    let hint = hint(c);
    let id = c.ui.scope_id().with("entry");
    let response = c.ui.interact(rect, id, Sense::hover());
    response.widget_info(|| {
        let mut info = WidgetInfo::labeled(Role::TextInput, true, hint.clone());
        info.current_text_value = Some(typed.clone());
        info
    });
    let notice = said(c);
    announce(c, rect, notice.as_ref());
    let (fill, edge, ink) = match (&notice, typed.is_empty()) {
        (Some(notice), true) => match notice.kind {
            NoticeKind::Info => (c.look.choice_wash, c.look.choice, c.look.choice_ink),
            NoticeKind::Refused => (c.look.warn_wash, c.look.warn, c.look.warn),
            NoticeKind::Failed => (c.look.stop, c.look.stop, c.look.on_stop),
        },
        _ => (c.look.surface, c.look.choice, c.look.ink),
    };
    c.framed(rect, fill, edge, theme::FOCUS);
    let (words, side) = split_right(rect.shrink2(vec2(theme::SPACE_L, 0.0)), 44.0);
    match (typed.is_empty(), notice) {
        (true, Some(notice)) => notice_words(c, words, &notice, ink),
        (true, None) => {
            let icon = Rect::from_center_size(
                pos2(words.left() + 11.0, words.center().y),
                vec2(24.0, 24.0),
            );
            c.icon(icon, Icon::ScanBarcode, 24.0, c.look.choice);
            let words = words.with_min_x(icon.right() + theme::SPACE_M);
            c.left(words, &hint, theme::text(18.0), c.look.ink_soft);
        }
        (false, _) => {
            let font = theme::strong(theme::SIZE_LARGE);
            // The end is what is being typed.
            let shown: String = typed.chars().rev().take(34).collect();
            let shown: String = shown.chars().rev().collect();
            let at = c.left(words, &shown, font, c.look.ink);
            let caret = Rect::from_min_max(
                pos2(at.right() + 2.0, at.top() + 3.0),
                pos2(at.right() + 4.0, at.bottom() - 3.0),
            );
            c.fill(caret, 0.0, c.look.choice);
            let name = c.say("do-clear");
            let (clicked, _) = c.touch(side, name);
            c.icon(side, Icon::Delete, 24.0, c.look.ink_soft);
            if clicked {
                c.out.push(Message::Do(Action::Erase));
            }
        }
    }
}

fn announce(c: &mut Canvas<'_>, rect: Rect, notice: Option<&Notice>) {
    let (text, live) = match (notice, c.model.refused.last()) {
        (Some(notice), _) if notice.kind == NoticeKind::Info => {
            (notice.message.as_str(), Live::Polite)
        }
        (Some(notice), _) => (notice.message.as_str(), Live::Assertive),
        (None, Some(refused)) => (refused.why.as_str(), Live::Assertive),
        (None, None) => return,
    };
    c.announce("notice", rect, text, live);
}

/// What is to be said: that the lane is away or slow, or the last notice.
pub fn said(c: &Canvas<'_>) -> Option<Notice> {
    let waiting = c.model.outbox.len().to_string();
    let words = |kind, message: String, hint: &'static str| Notice {
        kind,
        message,
        hint: c.fill_in(hint, &[("count", &waiting)]),
        stamp: 0,
    };
    if let Some(down) = &c.model.lane_down {
        return Some(words(NoticeKind::Failed, down.message.clone(), "waiting"));
    }
    if c.model.is_slow() {
        return Some(words(
            NoticeKind::Info,
            c.say("lane-slow").to_owned(),
            "waiting",
        ));
    }
    let codes = c.model.waiting();
    if c.model.question.is_some() && !codes.is_empty() {
        let count = codes.len().to_string();
        let message = c.fill_in("scans-wait", &[("count", &count)]);
        return Some(Notice {
            kind: NoticeKind::Info,
            message,
            hint: codes.join(" "),
            stamp: 0,
        });
    }
    c.model.notice.clone()
}

fn notice_words(c: &mut Canvas<'_>, rect: Rect, notice: &Notice, ink: egui::Color32) {
    if notice.hint.is_empty() {
        c.paragraph(
            rect,
            Align2::LEFT_CENTER,
            &notice.message,
            theme::strong(theme::SIZE_BODY),
            ink,
            2,
        );
        return;
    }
    let above = Rect::from_min_max(
        pos2(rect.left(), rect.top() + 5.0),
        pos2(rect.right(), rect.center().y + 4.0),
    );
    c.left(above, &notice.message, theme::strong(theme::SIZE_BODY), ink);
    let below = Rect::from_min_max(
        pos2(rect.left(), above.bottom()),
        pos2(rect.right(), rect.bottom() - 4.0),
    );
    c.left(below, &notice.hint, theme::text(14.0), ink);
}

/// The pages of tiles, and the keypad.
fn tabs(c: &mut Canvas<'_>, rect: Rect) {
    let pages: Vec<String> = c
        .model
        .tiles
        .iter()
        .take(TABS_MAX)
        .map(|(name, _)| name.clone())
        .collect();
    let chosen = c.model.page.filter(|_| !pages.is_empty());
    let count = TABS_MAX + 1;
    let places: Vec<Rect> = grid(rect, count, 1).collect();
    for (i, name) in pages.iter().enumerate() {
        let per_page = tiles_fit(c, i);
        let page = chosen.filter(|page| page / 100 == i);
        let kind = if page.is_some() {
            ButtonKind::Chosen
        } else {
            ButtonKind::Plain
        };
        let button = Button::new(name).kind(kind).size(theme::SIZE_BODY);
        if c.button(places[i], &button) {
            // Touched again, the next tiles of the department.
            let next = page.map_or(0, |page| (page % 100 + 1) % per_page.max(1));
            c.out.push(Message::Page(Some(i * 100 + next)));
        }
    }
    let kind = if chosen.is_none() {
        ButtonKind::Chosen
    } else {
        ButtonKind::Plain
    };
    let label = c.say("keypad");
    if c.button(places[count - 1], &Button::new(label).kind(kind)) {
        c.out.push(Message::Page(None));
    }
}

/// How many times the tiles of a department have to be turned over.
fn tiles_fit(c: &Canvas<'_>, department: usize) -> usize {
    let places = ScreenLayout::of(c.ui.max_rect()).tiles;
    let (columns, rows) = shape(places);
    let count = c
        .model
        .tiles
        .get(department)
        .map_or(0, |(_, items)| items.len());
    count.div_ceil((columns * rows).max(1))
}

fn shape(rect: Rect) -> (usize, usize) {
    let fit = |room: f32, least: f32| {
        ((room + theme::SPACE_S) / (least + theme::SPACE_S))
            .floor()
            .max(1.0) as usize
    };
    (
        fit(rect.width(), TILE_WIDTH),
        fit(rect.height(), TILE_HEIGHT),
    )
}

/// Goods without a barcode. `page` counts departments in hundreds, and turns within them.
fn tiles(c: &mut Canvas<'_>, rect: Rect, page: usize) {
    let (columns, rows) = shape(rect);
    let items = c
        .model
        .tiles
        .get(page / 100)
        .map(|(_, items)| items.clone())
        .unwrap_or_default();
    let first = (page % 100) * columns * rows;
    let shown = items.into_iter().skip(first);
    for (place, item) in grid(rect, columns, rows).zip(shown) {
        let (clicked, down) = c.touch(place, &item.description);
        let fill = if down { c.look.pressed } else { c.look.surface };
        c.framed(place, fill, c.look.edge, c.look.line);
        let inner = place.shrink(theme::SPACE_S);
        let picture = Rect::from_min_size(inner.min + vec2(2.0, 0.0), vec2(42.0, 42.0));
        c.picture(picture, &item.description);
        let price = c.model.language().decimal(&item.price);
        let at = Rect::from_min_max(
            pos2(picture.right() + 4.0, inner.top()),
            pos2(inner.right(), inner.top() + 22.0),
        );
        c.words(
            at,
            Align2::RIGHT_CENTER,
            &price,
            &theme::strong(theme::SIZE_SMALL),
            c.look.ink_soft,
            1,
        );
        let name = inner.with_min_y(picture.bottom() + 2.0);
        c.words(
            name,
            Align2::LEFT_BOTTOM,
            &item.description,
            &theme::strong(theme::SIZE_BODY),
            c.look.ink,
            2,
        );
        if clicked {
            c.out.push(Message::Sell(item.code.clone()));
        }
    }
}

/// Cash in one touch, a card in one, and everything else behind the third key.
fn money(c: &mut Canvas<'_>, places: &ScreenLayout) {
    let can_pay =
        c.model.question.is_none() && c.model.card().is_none() && !c.model.lines().is_empty();
    let kind = |kind| if can_pay { kind } else { ButtonKind::Idle };
    let rest = c.model.rest();
    let notes = rest.map(suggested_cash).unwrap_or_default();
    let cash: Vec<Rect> = grid(places.cash, NOTES + 1, 1).collect();
    let exact = match rest {
        Some(rest) if rest.is_negative() => {
            let back = c.total(-rest);
            c.fill_in("give", &[("amount", &back)])
        }
        _ => c.say("exact").to_owned(),
    };
    let key = Button::new(&exact)
        .kind(kind(ButtonKind::Go))
        .size(26.0)
        .key("F12");
    if c.button(cash[0], &key) {
        c.out.push(Message::Cash(None));
    }
    for (i, place) in cash[1..].iter().enumerate() {
        let Some(note) = notes.get(i) else {
            continue;
        };
        let label = short(&c.total(*note));
        let button = Button::new(&label).kind(kind(ButtonKind::Money)).size(26.0);
        if c.button(*place, &button) {
            c.out.push(Message::Cash(Some(note.to_string())));
        }
    }
    let amount = rest
        .filter(|rest| !rest.is_negative())
        .map(|rest| c.total(rest))
        .unwrap_or_default();
    let card = format!("{} {amount}", c.say("do-card"));
    let button = Button::new(card.trim())
        .kind(kind(ButtonKind::Card))
        .icon(Icon::CreditCard)
        .size(theme::SIZE_LARGE)
        .key("F11");
    if c.button(places.card, &button) {
        c.out.push(Message::Do(Action::Card));
    }
    let label = c.say("other-ways");
    let button = Button::new(label).size(18.0).key("Ins");
    if c.button(places.other, &button) {
        c.out.push(Message::Do(Action::OtherWays));
    }
}

/// A note has no cents.
pub fn short(amount: &str) -> String {
    amount.replace(".00", "").replace(",00", "")
}
