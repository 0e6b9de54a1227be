//! What is opened in the place of the tiles: keys, questions, lists, receipts and texts.

use egui::{Align2, Rect, pos2, vec2};
use lucide_icons::Icon;
use money::Money;

use super::canvas::{Button, ButtonKind, Canvas};
use super::keypad::{self, Pad};
use super::layout::{grid, split_bottom, split_right, split_top};
use crate::commands::{Action, COMMANDS, CommandInfo, Menu};
use crate::fit::CARD_MM;
use crate::form::{Choice, FieldKind, Form, Purpose, RETURN_REASONS};
use crate::message::Message;
use crate::model::{Lack, Question};
use crate::panel::{ListRow, Listing, Panel, Pick, Returning};
use crate::theme;

const TITLE_HEIGHT: f32 = 44.0;
const ROW_HEIGHT: f32 = 52.0;
const CHOICE_HEIGHT: f32 = 92.0;
/// Answers that were given stand in rows of this height.
const ANSWER_HEIGHT: f32 = 24.0;

pub fn show(c: &mut Canvas<'_>, rect: Rect) {
    match c.model.panels.last().cloned() {
        Some(Panel::Menu(menu)) => show_menu(c, rect, menu),
        Some(Panel::Form(form)) => show_form(c, rect, &form),
        Some(Panel::List(list)) => show_list(c, rect, &list),
        Some(Panel::Receipt(of)) => show_receipt(c, rect, &of),
        Some(Panel::Text { title: id, text }) => {
            let words = c.say(id);
            let body = title(c, rect, words);
            show_text(c, body, &text);
        }
        Some(Panel::Code { code, about }) => {
            let words = c.say("do-invite");
            let body = title(c, rect, words);
            let (above, below) = split_top(body, 120.0);
            c.left(above, &code, theme::strong(theme::SIZE_TOTAL), c.look.ink);
            let font = theme::text(theme::SIZE_NAME);
            c.paragraph(below, Align2::LEFT_TOP, &about, font, c.look.ink, 4);
        }
        Some(Panel::Calibration { width }) => show_calibration(c, rect, width),
        Some(Panel::Help) => show_help(c, rect),
        None => {}
    }
}

/// Neither X11 nor Wayland says reliably how large a screen is, but every bank card has the same size.
fn show_calibration(c: &mut Canvas<'_>, rect: Rect, width: u16) {
    let words = c.say("do-calibrate");
    let (room, keys) = split_bottom(title(c, rect, words), ROW_HEIGHT);
    let size = CARD_MM * (f32::from(width) / c.ui.ctx().zoom_factor() / CARD_MM.x);
    let frame = Rect::from_min_size(room.min, vec2(size.x, size.y.min(room.height())));
    c.framed(frame, c.look.choice_wash, c.look.choice, theme::FOCUS);
    let (words, font) = (c.say("ask-calibrate"), theme::text(theme::SIZE_NAME));
    c.paragraph(
        frame.shrink(theme::SPACE_M),
        Align2::CENTER_CENTER,
        words,
        font,
        c.look.choice_ink,
        4,
    );
    let steps = [
        ("− −", Action::PageDown),
        ("−", Action::Down),
        ("+", Action::Up),
        ("+ +", Action::PageUp),
        (c.say("do-submit"), Action::Submit),
    ];
    for (place, (label, action)) in grid(keys, steps.len(), 1).zip(steps) {
        if c.button(place, &Button::new(label).size(theme::SIZE_NAME)) {
            c.out.push(Message::Do(action));
        }
    }
}

/// A title, and the way back beside it.
fn title(c: &mut Canvas<'_>, rect: Rect, words: &str) -> Rect {
    let (top, body) = split_top(rect, TITLE_HEIGHT);
    let (words_at, back) = split_right(top, 118.0);
    c.left(words_at, words, theme::strong(24.0), c.look.ink);
    let label = c.say("do-back");
    if c.button(back, &Button::new(label).icon(Icon::ArrowLeft)) {
        c.out.push(Message::Do(Action::Back));
    }
    body
}

fn show_menu(c: &mut Canvas<'_>, rect: Rect, menu: Menu) {
    let line = c.model.marked().filter(|_| menu == Menu::Line);
    let words = line.map_or(c.say(menu.text()), |line| line.description.as_str());
    let body = title(c, rect, words);
    let rows: Vec<_> = menu.rows().collect();
    let columns = if rows.len() > 12 { 4 } else { 3 };
    let high = rows.len().div_ceil(columns).max(3);
    let role = c.model.role();
    for (i, (place, row)) in grid(body, columns, high).zip(&rows).enumerate() {
        if row.is_exclusive && role < Some(row.role) {
            continue;
        }
        let label = c.say(row.text);
        let (clicked, down) = c.touch(place, label);
        let fill = if down { c.look.pressed } else { c.look.surface };
        c.framed(place, fill, c.look.edge, c.look.line);
        let inner = place.shrink(theme::SPACE_S);
        let icon = Rect::from_min_size(
            pos2(inner.left(), inner.center().y - 13.0),
            vec2(26.0, 26.0),
        );
        c.icon(icon, row.icon, 22.0, c.look.ink_soft);
        let words = inner.with_min_x(icon.right() + theme::SPACE_S);
        let words = words.with_max_x(words.right() - 18.0);
        c.words(
            words,
            Align2::LEFT_CENTER,
            label,
            &theme::strong(16.0),
            c.look.ink,
            2,
        );
        c.key_mark(place, &(i + 1).to_string(), c.look.ink_soft);
        // Somebody else has to approve it.
        if role.is_some_and(|role| role < row.role) {
            let at = pos2(place.right() - 18.0, place.bottom() - 18.0);
            let at = Rect::from_center_size(at, vec2(20.0, 20.0));
            c.icon(at, Icon::UserCheck, 16.0, c.look.ink_soft);
        }
        if clicked {
            c.out.push(Message::Pick(i));
        }
    }
}

/// What must be answered before the sale goes on.
pub fn question(c: &mut Canvas<'_>, rect: Rect) {
    let Some(Question {
        lack, description, ..
    }) = c.model.question.clone()
    else {
        return;
    };
    let mut body = title(c, rect, &description);
    if !matches!(lack, Lack::Age { .. }) {
        let (above, below) = split_top(body, 28.0);
        let words = super::keys::hint(c);
        c.left(
            above,
            &words,
            theme::strong(theme::SIZE_NAME),
            c.look.choice_ink,
        );
        body = below;
    }
    match lack {
        Lack::Age { years, born } => {
            let (above, below) = split_top(body, 120.0);
            let years = years.to_string();
            let words = c.fill_in("age-question", &[("years", &years)]);
            let top = above.with_max_y(above.top() + 50.0);
            c.left(top, &words, theme::strong(theme::SIZE_LARGE), c.look.ink);
            let words = c.fill_in("age-born", &[("day", &born)]);
            let under = above.with_min_y(top.bottom());
            c.left(under, &words, theme::strong(theme::SIZE_LARGE), c.look.warn);
            let labels = [c.say("age-yes").to_owned(), c.say("age-no").to_owned()];
            let choices = labels.map(|label| Choice {
                value: String::new(),
                label,
            });
            show_choices(c, below, &choices, usize::MAX);
        }
        Lack::Price | Lack::Weight(_) => keypad::show(c, body, Pad::Amount),
        Lack::Serial | Lack::GiftCard | Lack::Lot => keypad::letters(c, body),
        Lack::Piece { left, of } => {
            let (above, below) = split_top(body, 96.0);
            let left = left.to_string();
            let words = c.fill_in("kit-left", &[("count", &left), ("of", &of)]);
            c.paragraph(
                above,
                Align2::LEFT_CENTER,
                &words,
                theme::text(theme::SIZE_NAME),
                c.look.ink,
                3,
            );
            keypad::show(c, below, Pad::Digits);
        }
    }
}

/// Numbered, so that a key does it, too.
fn show_choices(c: &mut Canvas<'_>, rect: Rect, choices: &[Choice], chosen: usize) {
    let columns = if choices.len() > 3 { 2 } else { 1 };
    let rows = choices.len().div_ceil(columns).max(2);
    let high = (CHOICE_HEIGHT + theme::SPACE_S) * rows as f32 - theme::SPACE_S;
    let rect = rect.with_max_y(rect.bottom().min(rect.top() + high));
    for (i, (place, choice)) in grid(rect, columns, rows).zip(choices).enumerate() {
        let kind = if i == chosen {
            ButtonKind::Chosen
        } else {
            ButtonKind::Plain
        };
        let number = (i + 1).to_string();
        let button = Button::new(&choice.label)
            .size(theme::SIZE_NAME)
            .kind(kind)
            .key(number);
        if c.button(place, &button) {
            c.out.push(Message::Pick(i));
        }
    }
}

fn show_form(c: &mut Canvas<'_>, rect: Rect, form: &Form) {
    let language = c.model.language();
    let words = c.say(form.purpose.text());
    let mut body = title(c, rect, words);
    if let Some(about) = about(c, form) {
        let rows: u8 = if matches!(form.purpose, Purpose::Settle { .. }) {
            5
        } else {
            2
        };
        let (above, below) = split_top(body, 23.0 * f32::from(rows));
        c.paragraph(
            above,
            Align2::LEFT_TOP,
            &about,
            theme::text(theme::SIZE_BODY),
            c.look.ink,
            rows.into(),
        );
        body = below;
    }
    let answered = form.answered(language);
    // One row for the last two answers, so that the keys below never move.
    if form.purpose.fields(language).len() > 1 {
        let (above, below) = split_top(body, ANSWER_HEIGHT);
        for (place, (label, value)) in
            grid(above, 2, 1).zip(&answered[answered.len().saturating_sub(2)..])
        {
            let text = format!("{label}: {value}");
            c.left(
                place,
                &text,
                theme::text(theme::SIZE_SMALL),
                c.look.ink_soft,
            );
        }
        body = below;
    }
    let Some(field) = form.field(language) else {
        return;
    };
    let (above, below) = split_top(body, 30.0);
    let words = match field.optional {
        true => format!("{} {}", field.label, c.say("optional")),
        false => field.label.clone(),
    };
    c.left(
        above,
        &words,
        theme::strong(theme::SIZE_NAME),
        c.look.choice_ink,
    );
    match &field.ask {
        FieldKind::Choice(choices) => {
            let chosen = if form.purpose.wants_choice() {
                usize::MAX
            } else {
                form.chosen
            };
            show_choices(c, below, choices, chosen);
        }
        FieldKind::Number => keypad::show(c, below, Pad::Amount),
        FieldKind::Off => keypad::show(c, below, Pad::Off),
        FieldKind::Secret | FieldKind::Count => keypad::show(c, below, Pad::Digits),
        FieldKind::Text => keypad::letters(c, below),
    }
}

/// What somebody decides on, in words.
fn about(c: &Canvas<'_>, form: &Form) -> Option<String> {
    match &form.purpose {
        Purpose::Approval { command } => {
            let asked = c
                .model
                .approvals()
                .iter()
                .find(|asked| asked.command == command.name());
            let about = asked.map(|asked| asked.about.clone()).unwrap_or_default();
            Some(format!("{about}. {}", c.say("ask-approval-help")))
        }
        Purpose::Vouch { about, .. } | Purpose::Settle(api::OpenException { about, .. }) => {
            Some(about.clone())
        }
        Purpose::CloseWindow => Some(c.say("ask-close-window-help").to_owned()),
        Purpose::Quantity { line }
        | Purpose::QuantityReason { line, .. }
        | Purpose::Price { line }
        | Purpose::PriceReason { line, .. }
        | Purpose::Tax { line, .. }
        | Purpose::Note { line: Some(line) } => {
            let lines = c.model.lines();
            let line = lines.iter().find(|of| of.number == *line);
            line.map(|line| line.description.clone())
        }
        _ => None,
    }
}

fn show_list(c: &mut Canvas<'_>, rect: Rect, list: &Listing) {
    let words = c.say(list.of.text());
    let mut body = title(c, rect, words);
    if list.of.is_search() && c.model.by_touch {
        let (above, below) = split_bottom(body, 250.0);
        keypad::letters(c, below);
        body = above;
    }
    if list.rows.is_empty() {
        let id = if list.ticket.is_some() {
            "looking"
        } else {
            "nothing-found"
        };
        let words = if list.of.is_search() && c.model.entry.is_empty() {
            "ask-words"
        } else {
            id
        };
        let words = c.say(words);
        c.label(
            body,
            Align2::LEFT_TOP,
            words,
            theme::text(theme::SIZE_NAME),
            c.look.ink_soft,
        );
        return;
    }
    let fit = (body.height() / ROW_HEIGHT).floor().max(1.0) as usize;
    if list.rows.len() > fit {
        let keys;
        (body, keys) = split_right(body, ROW_HEIGHT);
        let (up, down) = if fit < 6 {
            (Action::Up, Action::Down)
        } else {
            (Action::PageUp, Action::PageDown)
        };
        for (place, action) in grid(keys, 1, 2).zip([up, down]) {
            let row = crate::commands::info(action);
            let name = c.say(row.text);
            if c.icon_button(place, name, row.icon) {
                c.out.push(Message::Do(action));
            }
        }
    }
    let first = list.chosen.saturating_sub(fit - 1);
    for (i, row) in list.rows.iter().enumerate().skip(first).take(fit) {
        let top = body.top() + (i - first) as f32 * ROW_HEIGHT;
        let place =
            Rect::from_min_size(pos2(body.left(), top), vec2(body.width(), ROW_HEIGHT - 4.0));
        show_row(c, place, row, i, i == list.chosen);
    }
}

fn show_row(c: &mut Canvas<'_>, rect: Rect, row: &ListRow, place: usize, chosen: bool) {
    let can_pick = row.pick != Pick::Nothing;
    let edge = if chosen && can_pick {
        c.look.choice
    } else {
        c.look.edge
    };
    let fill = if chosen && can_pick {
        c.look.choice_wash
    } else {
        c.look.surface
    };
    if can_pick {
        let (clicked, _) = c.touch(rect, &row.title);
        c.framed(
            rect,
            fill,
            edge,
            if chosen { theme::FOCUS } else { c.look.line },
        );
        if clicked {
            c.out.push(Message::Pick(place));
        }
    }
    let inner = rect.shrink2(vec2(theme::SPACE_S, 2.0));
    let mut words = inner;
    if matches!(row.pick, Pick::Sell(_)) {
        let picture = Rect::from_center_size(
            pos2(inner.left() + 18.0, inner.center().y),
            vec2(34.0, 34.0),
        );
        c.picture(picture, &row.title);
        words = inner.with_min_x(picture.right() + theme::SPACE_S);
    }
    let (words, amount) = split_right(words, 120.0);
    let text = c.model.language().decimal(&row.amount);
    c.right(amount, &text, theme::strong(theme::SIZE_BODY), c.look.ink);
    if row.detail.is_empty() {
        c.left(
            words,
            &row.title,
            theme::strong(theme::SIZE_BODY),
            c.look.ink,
        );
        return;
    }
    let above = words.with_max_y(words.center().y + 2.0);
    c.left(
        above,
        &row.title,
        theme::strong(theme::SIZE_BODY),
        c.look.ink,
    );
    let below = words.with_min_y(above.bottom());
    c.left(below, &row.detail, theme::text(14.0), c.look.ink_soft);
}

/// The goods of a receipt to touch, where the money goes, and what else can be done with it.
fn show_receipt(c: &mut Canvas<'_>, rect: Rect, of: &Returning) {
    let receipt = &of.found.receipt;
    let day = c.model.language().day(&receipt.day.0);
    let words = c.fill_in("receipt-of", &[("receipt", &receipt.id), ("day", &day)]);
    let body = title(c, rect, &words);
    let (lines, keys) = split_bottom(body, 58.0);
    let (lines, money) = split_bottom(lines, 40.0);
    show_sold_page(c, lines, of);
    let (money, papers) = split_right(money, 250.0);
    where_money_goes(c, money, of);
    for (place, action) in grid(papers, 2, 1).zip([Action::Print, Action::VoidReceipt]) {
        let label = c.say(crate::commands::info(action).text);
        if c.button(place, &Button::new(label).size(theme::SIZE_SMALL)) {
            c.out.push(Message::Do(action));
        }
    }
    let kind = if of.back.is_empty() {
        ButtonKind::Plain
    } else {
        ButtonKind::Card
    };
    for (i, (place, (reason, _))) in grid(keys, RETURN_REASONS.len(), 1)
        .zip(RETURN_REASONS)
        .enumerate()
    {
        let label = c.say(reason);
        if c.button(place, &Button::new(label).kind(kind)) {
            c.out.push(Message::TakeGoodsBack(i));
        }
    }
}

/// The lines around the marked one; of a long receipt a page, with keys to turn it.
fn show_sold_page(c: &mut Canvas<'_>, rect: Rect, of: &Returning) {
    let count = of.found.returns.len();
    let cells: Vec<Rect> = grid(rect, if count > 4 { 2 } else { 1 }, 4).collect();
    let turns = [Action::PageUp, Action::PageDown];
    let page = cells.len() - if count > cells.len() { turns.len() } else { 0 };
    for (cell, place) in cells[..page].iter().zip(of.chosen / page * page..count) {
        show_sold(c, *cell, of, place);
    }
    for (cell, action) in cells[page..].iter().zip(turns) {
        c.command(*cell, action, ButtonKind::Plain);
    }
}

/// A line of a receipt: what it cost, or how much of it comes back.
fn show_sold(c: &mut Canvas<'_>, rect: Rect, of: &Returning, place: usize) {
    let receipt = &of.found.receipt;
    let left = of.found.returns[place];
    let Some(line) = receipt.lines.iter().find(|line| line.number == left.line) else {
        return;
    };
    let back = of.back.get(&left.line).copied().unwrap_or(0);
    let (clicked, _) = c.touch(rect, &line.description);
    if clicked {
        c.out.push(Message::Pick(place));
    }
    match back > 0 {
        true => c.framed(rect, c.look.choice_wash, c.look.choice, theme::FOCUS),
        false => c.framed(rect, c.look.surface, c.look.edge, c.look.line),
    }
    let color = match left.left_milli {
        0 => c.look.ink_soft,
        _ => c.look.ink,
    };
    let words = match (left.left_milli, back) {
        (0, _) => c.say("all-came-back").to_owned(),
        (_, 0) => {
            let mut totals = receipt.totals.lines.iter();
            let total = totals.find(|of| of.line == left.line);
            total.map_or_else(String::new, |total| c.amount(total.net()))
        }
        (left, back) => {
            let (count, left) = (pieces(back), pieces(left));
            c.fill_in("returned-of", &[("count", &count), ("left", &left)])
        }
    };
    let (name, side) = split_right(rect.shrink2(vec2(theme::SPACE_S, 2.0)), 92.0);
    let font = theme::strong(theme::SIZE_BODY);
    let numbered = format!("{}  {}", place + 1, line.description);
    c.words(name, Align2::LEFT_CENTER, &numbered, &font, color, 2);
    c.paragraph(side, Align2::RIGHT_CENTER, &words, font, color, 2);
}

fn pieces(milli: i64) -> String {
    match milli % 1000 {
        0 => (milli / 1000).to_string(),
        _ => format!("{:.3}", milli as f64 / 1000.0),
    }
}

fn where_money_goes(c: &mut Canvas<'_>, rect: Rect, of: &Returning) {
    let ways = of
        .found
        .refunds
        .iter()
        .filter(|way| way.left > Money::zero(way.left.currency()));
    // What each tender paid would be taken for the refund, unless there are several to choose from.
    let has_several = ways.clone().count() > 1;
    let ways: Vec<String> = ways
        .map(|way| match has_several {
            true => format!("{} ≤ {}", tender_word(c, &way.back_as), c.total(way.left)),
            false => tender_word(c, &way.back_as).to_owned(),
        })
        .collect();
    let words = c.fill_in("money-goes", &[("ways", &ways.join(", "))]);
    c.left(rect, &words, theme::text(theme::SIZE_SMALL), c.look.money);
}

/// A kind of tender in words.
pub fn tender_word(c: &Canvas<'_>, kind: &str) -> &'static str {
    sale::name_of_tender(kind, c.model.language()).unwrap_or_default()
}

/// A paper as it is printed, to be pulled up and down.
fn show_text(c: &mut Canvas<'_>, rect: Rect, text: &str) {
    c.sheet(rect);
    c.announce("paper", rect, text, egui::accesskit::Live::Off);
    let inner = rect.shrink(theme::SPACE_M);
    let painter = c.ui.painter().with_clip_rect(inner);
    let galley = painter.layout_no_wrap(text.to_owned(), theme::mono(14.0), c.look.ink);
    let hidden = (galley.size().y - inner.height()).max(0.0);
    let by = c.pulled(inner);
    if by.abs() > 0.0 {
        c.out.push(Message::Scroll(-by));
    }
    let top = inner.top() - c.model.scrolled.min(hidden);
    painter.galley(pos2(inner.left(), top), galley, c.look.ink);
}

/// Keys that mean here what they mean everywhere.
const PLAIN_KEYS: [Action; 8] = [
    Action::Up,
    Action::Down,
    Action::PageUp,
    Action::PageDown,
    Action::First,
    Action::Last,
    Action::Erase,
    Action::Clear,
];

/// What each key does, alone and with digits before it.
fn show_help(c: &mut Canvas<'_>, rect: Rect) {
    let words = c.say("do-help");
    let body = title(c, rect, words);
    let is_told = |row: &&CommandInfo| row.key.is_some() && !PLAIN_KEYS.contains(&row.action);
    let rows: Vec<_> = COMMANDS.iter().filter(is_told).collect();
    let high = rows.len().div_ceil(2);
    for (place, row) in grid(body, 2, high).zip(rows) {
        let key = row.key.map(|key| key.name()).unwrap_or_default();
        let at = place.with_max_x(place.left() + 74.0);
        let small = theme::SIZE_SMALL;
        c.left(at, &key, theme::strong(small), c.look.choice_ink);
        let words = place.with_min_x(at.right());
        let (name, more) = match row.digits {
            Some(_) => words.split_top_bottom_at_fraction(0.5),
            None => (words, words),
        };
        c.left(name, c.say(row.text), theme::strong(small), c.look.ink);
        if let Some(digits) = row.digits {
            c.left(more, c.say(digits), theme::text(13.0), c.look.ink_soft);
        }
    }
}
