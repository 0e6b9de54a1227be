//! The sale: lines that stack upwards, the newest always in one place and twice as large, and the total.

use std::collections::BTreeSet;

use catalog::Tier;
use egui::accesskit::Live;
use egui::{Align2, Rect, Stroke, UiBuilder, pos2, vec2};
use money::{Money, Quantity, Unit};
use sale::{HandOff, Hint, Lacks, Line, LineTotal, Totals};

use super::canvas::{Button, Canvas};
use super::layout::{ScreenLayout, grid, split_right};
use crate::commands::{Action, info};
use crate::message::{Message, Part};
use crate::theme;

const ROW_HEIGHT: f32 = 58.0;
const AMOUNT_WIDTH: f32 = 96.0;
const CHIP_HEIGHT: f32 = 34.0;
/// An offer that takes something off so many lines is one on the whole sale, and stands once.
const SHARED_LINES_MIN: usize = 3;
const REFUSED_HEIGHT: f32 = 76.0;
const REFUSED_SHOWN: usize = 3;
const LINE_KEY_HEIGHT: f32 = 40.0;

pub fn show(c: &mut Canvas<'_>, places: &ScreenLayout) {
    c.sheet(places.cart);
    customer(c, places.customer);
    let totals = c.model.view.as_ref().and_then(|view| view.totals.clone());
    let shared = totals.as_ref().map(shared_offers).unwrap_or_default();
    let top = offers(c, places.lines, totals.as_ref(), &shared);
    let bottom = refused(c, places.lines);
    lines(
        c,
        places.lines.with_min_y(top).with_max_y(bottom),
        totals.as_ref(),
        &shared,
    );
    newest(c, places.newest, totals.as_ref(), &shared);
    total(c, places.total, totals.as_ref());
}

/// The ids of offers on the whole sale.
fn shared_offers(totals: &Totals) -> Vec<String> {
    let of_lines = |id: &str| {
        let lines = totals.lines.iter();
        lines
            .filter(|line| line.promotions.iter().any(|part| part.promotion == id))
            .count()
    };
    let shared = totals
        .promotions
        .iter()
        .filter(|offer| of_lines(&offer.promotion) >= SHARED_LINES_MIN);
    shared.map(|offer| offer.promotion.clone()).collect()
}

/// Who buys, and what they have.
fn customer(c: &mut Canvas<'_>, rect: Rect) {
    let name = c.say("do-customer");
    let customer = c.model.cart().and_then(|cart| cart.customer.clone());
    let (clicked, _) = c.touch(rect, name);
    if clicked {
        c.out.push(Message::Do(Action::Customer));
    }
    let (words, _) = split_right(rect.shrink2(vec2(theme::SPACE_M, 0.0)), 46.0);
    match customer {
        None => {
            let hint = c.say("no-customer");
            c.left(words, hint, theme::text(theme::SIZE_SMALL), c.look.ink_soft);
        }
        Some((_, name, tier)) => {
            c.fill(rect, theme::RADIUS, c.look.choice_wash);
            let (ink, soft) = (c.look.ink, c.look.ink_soft);
            let at = c.left(words, &name, theme::strong(theme::SIZE_NAME), ink);
            let known = c.model.customer.clone();
            let mut parts = match tier {
                Tier::Basic => Vec::new(),
                Tier::Silver => vec![c.say("tier-silver").to_owned()],
                Tier::Gold => vec![c.say("tier-gold").to_owned()],
            };
            if let Some(known) = known {
                if known.points != 0 {
                    parts.push(c.fill_in("points", &[("count", &known.points.to_string())]));
                }
                if !known.owed.is_zero() {
                    let owed = c.total(known.owed);
                    parts.push(c.fill_in("owes", &[("amount", &owed)]));
                }
            }
            let rest = words.with_min_x((at.right() + theme::SPACE_M).min(words.right()));
            c.left(
                rest,
                &parts.join(", "),
                theme::text(theme::SIZE_SMALL),
                soft,
            );
        }
    }
    c.key_mark(rect, "F5", c.look.ink_soft);
}

/// Coupons, discounts and offers on the whole sale, each once; what was handed over can be handed back.
fn offers(c: &mut Canvas<'_>, rect: Rect, totals: Option<&Totals>, shared: &[String]) -> f32 {
    let Some(cart) = c.model.cart() else {
        return rect.top();
    };
    let terms = cart.terms.clone();
    let mut chips: Vec<(String, Option<Part>)> = Vec::new();
    for (number, coupon) in (1..).zip(&terms.coupons) {
        let words = c.fill_in("coupon", &[("coupon", &coupon.to_string())]);
        chips.push((words, Some(Part::Coupon(number))));
    }
    for (number, discount) in (1..).zip(&terms.discounts) {
        let off = match discount.off {
            HandOff::Percent(rate) => format!("{rate}"),
            HandOff::Amount(money) => c.total(money),
        };
        let words = c.fill_in("discount", &[("off", &off)]);
        chips.push((words, Some(Part::Discount(number))));
    }
    let offers = totals.into_iter().flat_map(|totals| &totals.promotions);
    for offer in offers.filter(|offer| shared.contains(&offer.promotion)) {
        chips.push((format!("{} {}", offer.name, c.amount(-offer.amount)), None));
    }
    let hints = c.model.view.iter().flat_map(|view| view.hints.first());
    for hint in hints {
        chips.push((hint_words(c, hint), None));
    }
    let mut top = rect.top();
    for (words, part) in chips.into_iter().take(3) {
        let row = Rect::from_min_size(pos2(rect.left(), top), vec2(rect.width(), CHIP_HEIGHT));
        c.fill(
            row.shrink2(vec2(0.0, 1.0)),
            theme::RADIUS_SMALL,
            c.look.money_wash,
        );
        let (text, cross) = split_right(row.shrink2(vec2(theme::SPACE_S, 0.0)), CHIP_HEIGHT);
        c.left(text, &words, theme::text(theme::SIZE_SMALL), c.look.money);
        if let Some(part) = part {
            take_back(c, cross, &words, part);
        }
        top += CHIP_HEIGHT;
    }
    top
}

/// What the customer could still get for a little more.
pub fn hint_words(c: &Canvas<'_>, hint: &Hint) -> String {
    let (id, count) = match hint.lacks {
        Lacks::Units { units } => ("hint-units", units.to_string()),
        Lacks::Different { items } => ("hint-different", items.to_string()),
        Lacks::Amount { amount } => ("hint-amount", c.total(amount)),
    };
    c.fill_in(id, &[("count", &count), ("offer", &hint.name)])
}

/// A × that hands something back.
pub fn take_back(c: &mut Canvas<'_>, rect: Rect, what: &str, part: Part) {
    let name = c.fill_in("take-back", &[("what", what)]);
    let (clicked, _) = c.touch(rect, &name);
    c.icon(rect, lucide_icons::Icon::X, 20.0, c.look.ink);
    if clicked {
        c.out.push(Message::TakeBack(part));
    }
}

/// All lines but the newest, the last at the bottom; pulled down, older ones come into sight.
fn lines(c: &mut Canvas<'_>, rect: Rect, totals: Option<&Totals>, shared: &[String]) {
    let newest = c.model.newest().map(|line| line.number);
    let mut rows = c.model.rows();
    rows.retain(|row| row.iter().all(|line| Some(line.number) != newest));
    let hidden = (rows.len() as f32 * ROW_HEIGHT - rect.height()).max(0.0);
    let by = c.pulled(rect);
    if by.abs() > 0.0 && hidden > 0.0 {
        c.out.push(Message::Scroll(by));
    }
    let mut offset = c.model.scrolled.min(hidden);
    // A line that is marked by keys is always in sight.
    if let Some(at) = rows
        .iter()
        .position(|row| Some(row[0].number) == c.model.selected)
    {
        let from_end = (rows.len() - 1 - at) as f32 * ROW_HEIGHT;
        offset = offset.clamp(
            (from_end + ROW_HEIGHT - rect.height()).max(0.0),
            from_end.max(0.0),
        );
    }
    let builder = UiBuilder::new().id_salt("rows").max_rect(rect);
    let (model, look, cut) = (c.model, c.look, c.cut);
    let mut touched = Vec::new();
    c.ui.scope_builder(builder, |ui| {
        ui.set_clip_rect(ui.clip_rect().intersect(rect));
        let mut inner = Canvas {
            ui,
            model,
            look,
            out: &mut touched,
            cut,
        };
        for (back, lines) in rows.iter().rev().enumerate() {
            let bottom = rect.bottom() + offset - back as f32 * ROW_HEIGHT;
            let row = Rect::from_min_max(
                pos2(rect.left(), bottom - ROW_HEIGHT),
                pos2(rect.right(), bottom),
            );
            if row.bottom() > rect.top() && row.top() < rect.bottom() {
                let (line, total) = folded(lines, totals);
                line_row(&mut inner, row, &line, total.as_ref(), shared);
            }
        }
    });
    c.out.append(&mut touched);
}

/// The lines of a row as one, with the sums that a row shows.
fn folded(row: &[&Line], totals: Option<&Totals>) -> (Line, Option<LineTotal>) {
    let mut line = row[row.len() - 1].clone();
    if row.len() > 1 {
        line.quantity = Quantity::each(row.iter().filter_map(|line| line.quantity.pieces()).sum());
    }
    let parts = totals
        .iter()
        .flat_map(|totals| &totals.lines)
        .filter(|total| row.iter().any(|line| line.number == total.line));
    let total = parts.cloned().reduce(|mut sum, part| {
        sum.extended += part.extended;
        sum.deposit += part.deposit;
        sum.promotions.extend(part.promotions);
        sum
    });
    (line, total)
}

/// What a line costs after its own offers, and before them.
fn costs(total: &LineTotal, shared: &[String]) -> (Money, Option<Money>) {
    let own = total
        .promotions
        .iter()
        .filter(|part| !shared.contains(&part.promotion));
    let zero = Money::zero(total.extended.currency());
    let off = own.fold(zero, |sum, part| sum + part.amount);
    (
        total.extended - off,
        (!off.is_zero()).then_some(total.extended),
    )
}

/// What else is to be known of a line, in one row.
fn detail(
    c: &Canvas<'_>,
    line: &Line,
    total: Option<&LineTotal>,
    shared: &[String],
) -> (String, bool) {
    let offers = total.into_iter().flat_map(|total| &total.promotions);
    let offers: BTreeSet<&str> = offers
        .filter(|o| !shared.contains(&o.promotion))
        .map(|o| o.name.as_str())
        .collect();
    if !offers.is_empty() {
        return (Vec::from_iter(offers).join(", "), true);
    }
    let mut parts = Vec::new();
    if line.detail.returned.is_some() {
        parts.push(c.say("comes-back").to_owned());
    }
    if let Some(total) = total.filter(|total| !total.deposit.is_zero()) {
        let deposit = c.amount(total.deposit);
        parts.push(c.fill_in("deposit", &[("amount", &deposit)]));
    }
    if let Some(price) = &line.price_override {
        parts.push(price.reason.clone());
    }
    parts.extend(line.detail.notes.iter().cloned());
    parts.extend(line.detail.marks.serial.clone());
    (parts.join(" · "), false)
}

/// `3×` for pieces; the weight and its price for what is weighed.
fn quantity(c: &Canvas<'_>, line: &Line) -> (Option<String>, Option<String>) {
    let price = c.amount(line.unit_price);
    match line.quantity.unit() {
        Unit::Each => {
            let pieces = line.quantity.pieces().unwrap_or(1);
            let many = pieces != 1;
            (
                many.then(|| format!("{pieces}×")),
                many.then(|| c.fill_in("each", &[("price", &price)])),
            )
        }
        unit => {
            let quantity = c.model.language().decimal(&line.quantity.to_string());
            let price = format!("{price} /{}", unit.symbol());
            (
                None,
                Some(c.fill_in("at-price", &[("quantity", &quantity), ("price", &price)])),
            )
        }
    }
}

fn line_row(
    c: &mut Canvas<'_>,
    rect: Rect,
    line: &Line,
    total: Option<&LineTotal>,
    shared: &[String],
) {
    let (clicked, _) = c.touch(rect, &line.description);
    if clicked {
        c.out.push(Message::MarkLine(line.number));
    }
    if c.model.selected == Some(line.number) {
        c.framed(rect, c.look.choice_wash, c.look.choice, theme::FOCUS);
    }
    let hair = Stroke::new(1.0, c.look.hair);
    c.ui.painter()
        .hline(rect.left() + 56.0..=rect.right(), rect.bottom(), hair);
    let inner = rect.shrink2(vec2(theme::SPACE_S, 3.0));
    let picture = Rect::from_center_size(
        pos2(inner.left() + 20.0, inner.center().y),
        vec2(36.0, 36.0),
    );
    c.picture(picture, &line.description);
    let (words, amounts) = split_right(inner.with_min_x(inner.left() + 50.0), AMOUNT_WIDTH);
    let (badge, each) = quantity(c, line);
    let (mut about, is_offer) = detail(c, line, total, shared);
    if about.is_empty() {
        about = each.unwrap_or_default();
    }
    let name_at = match about.is_empty() {
        true => words,
        false => words.with_max_y(words.top() + words.height() * 0.58),
    };
    let mut name = name_at;
    if let Some(badge) = badge {
        let at = c.left(
            name_at,
            &badge,
            theme::strong(theme::SIZE_NAME),
            c.look.choice_ink,
        );
        name = name_at.with_min_x(at.right() + theme::SPACE_S);
    }
    c.left(
        name,
        &line.description,
        theme::strong(theme::SIZE_NAME),
        c.look.ink,
    );
    let below = words.with_min_y(name_at.bottom());
    if !about.is_empty() {
        let color = if is_offer {
            c.look.money
        } else {
            c.look.ink_soft
        };
        c.label(below, Align2::LEFT_TOP, &about, theme::text(14.0), color);
    }
    if let Some(total) = total {
        line_costs(c, amounts, total, shared);
    }
}

fn line_costs(c: &mut Canvas<'_>, rect: Rect, total: &LineTotal, shared: &[String]) {
    let (now, before) = costs(total, shared);
    let now = c.amount(now);
    let at = match before {
        None => rect,
        Some(_) => rect.with_max_y(rect.top() + rect.height() * 0.58),
    };
    c.right(at, &now, theme::strong(theme::SIZE_NAME), c.look.ink);
    if let Some(before) = before {
        struck(c, rect.with_min_y(at.bottom()), before);
    }
}

/// What it cost before, with a line through it.
fn struck(c: &mut Canvas<'_>, rect: Rect, before: Money) {
    let before = c.amount(before);
    let at = c.label(
        rect,
        Align2::RIGHT_TOP,
        &before,
        theme::text(14.0),
        c.look.ink_soft,
    );
    let line = Stroke::new(1.0, c.look.ink_soft);
    c.ui.painter()
        .hline(at.left() - 2.0..=at.right() + 2.0, at.center().y, line);
}

/// The line that was rung up last, always in one place and twice as large.
fn newest(c: &mut Canvas<'_>, rect: Rect, totals: Option<&Totals>, shared: &[String]) {
    let Some(line) = c.model.newest() else {
        return;
    };
    let (line, total) = folded(&c.model.row_of(line.number), totals);
    let (clicked, _) = c.touch(rect, &line.description);
    if clicked {
        c.out.push(Message::MarkLine(line.number));
    }
    c.fill(rect, 0.0, c.look.newest);
    c.fill(rect.with_max_x(rect.left() + 6.0), 0.0, c.look.newest_bar);
    let inner = rect.shrink2(vec2(theme::SPACE_XL, theme::SPACE_S));
    let picture = Rect::from_center_size(
        pos2(inner.left() + 34.0, inner.center().y),
        vec2(66.0, 66.0),
    );
    c.picture(picture, &line.description);
    // A long name goes on above the price.
    let whole = inner.with_min_x(inner.left() + 86.0);
    let at = whole.with_max_y(whole.top() + 34.0);
    let (words, amounts) = split_right(whole.with_min_y(at.bottom()), 130.0);
    let total = total.as_ref();
    let (badge, each) = quantity(c, &line);
    let name = match badge {
        Some(badge) => format!("{badge} {}", line.description),
        None => line.description.clone(),
    };
    c.left(at, &name, theme::strong(theme::SIZE_LARGE), c.look.ink);
    let (about, is_offer) = detail(c, &line, total, shared);
    let about: Vec<String> = [each, Some(about)]
        .into_iter()
        .flatten()
        .filter(|text| !text.is_empty())
        .collect();
    let color = if is_offer {
        c.look.money
    } else {
        c.look.ink_soft
    };
    let keys = words.with_min_y(words.bottom() - LINE_KEY_HEIGHT);
    let middle = words.with_max_y(keys.top());
    c.left(
        middle,
        &about.join(" · "),
        theme::text(theme::SIZE_BODY),
        color,
    );
    line_keys(c, keys);
    if let Some(total) = total {
        let (now, before) = costs(total, shared);
        let now = c.amount(now);
        let at = amounts.with_min_y(keys.top() - theme::SPACE_XS);
        c.right(at, &now, theme::strong(theme::SIZE_PRICE), c.look.ink);
        if let Some(before) = before {
            struck(c, amounts, before);
        }
    }
}

/// What is done with a line most: the same keys as everywhere, where the eye is.
fn line_keys(c: &mut Canvas<'_>, rect: Rect) {
    for (place, action) in grid(rect, 2, 1).zip([Action::Quantity, Action::Strike]) {
        let row = info(action);
        let mut button = Button::new(c.say(row.text)).size(theme::SIZE_SMALL);
        button.key = row.key.map(|key| key.name());
        if c.button(place, &button) {
            c.out.push(Message::DoToNewest(action));
        }
    }
}

/// Codes that were not sold, over the newest line until somebody has dealt with them. Answers where they begin.
fn refused(c: &mut Canvas<'_>, rect: Rect) -> f32 {
    let all = c.model.refused.clone();
    let mut bottom = rect.bottom();
    for (place, refused) in all.iter().enumerate().rev().take(REFUSED_SHOWN) {
        let row = Rect::from_min_max(
            pos2(rect.left(), bottom - REFUSED_HEIGHT),
            pos2(rect.right(), bottom - 3.0),
        );
        bottom = row.top();
        c.fill(row, theme::RADIUS_SMALL, c.look.stop);
        let mut keys = vec![("put-away", Message::Dismiss(place))];
        if refused.is_unknown {
            keys.insert(0, ("do-name-item", Message::NameItem(refused.code.clone())));
        }
        let width = 104.0 * keys.len() as f32;
        let (words, side) = split_right(row.shrink2(vec2(theme::SPACE_M, 5.0)), width);
        let title = c.fill_in("not-sold-title", &[("code", &refused.code)]);
        let above = words.with_max_y(words.top() + 24.0);
        c.left(
            above,
            &title,
            theme::strong(theme::SIZE_NAME),
            c.look.on_stop,
        );
        let below = words.with_min_y(above.bottom());
        c.paragraph(
            below,
            Align2::LEFT_CENTER,
            &refused.why,
            theme::text(14.0),
            c.look.on_stop,
            2,
        );
        let mut buttons = grid(side, keys.len(), 1).zip(&keys);
        let touched = buttons.find(|(place, (label, _))| {
            let label = c.say(label);
            c.button(*place, &Button::new(label).size(theme::SIZE_SMALL))
        });
        if let Some((_, (_, message))) = touched {
            c.out.push(message.clone());
        }
    }
    bottom
}

/// What is to be paid, as the largest thing, and what it is made of.
fn total(c: &mut Canvas<'_>, rect: Rect, totals: Option<&Totals>) {
    let Some(view) = &c.model.view else {
        return;
    };
    let due = c.model.rest().unwrap_or(Money::zero(view.currency));
    let inner = rect.shrink2(vec2(theme::SPACE_L, theme::SPACE_M));
    let facts = inner.with_max_x(inner.left() + inner.width() * 0.36);
    let amount = inner.with_min_x(facts.right() + theme::SPACE_S);
    // What is owed to the customer is said beside it.
    let text = c.total(if due.is_negative() { -due } else { due });
    c.announce("total", amount, &text, Live::Polite);
    c.right(amount, &text, theme::strong(theme::SIZE_TOTAL), c.look.ink);
    let lines = c.model.lines();
    let pieces: i64 = lines
        .iter()
        .map(|line| line.quantity.pieces().unwrap_or(1))
        .sum();
    let (large, small) = (theme::SIZE_NAME, theme::SIZE_SMALL);
    let count = match (due.is_negative(), c.model.has_paid(), lines.is_empty()) {
        (true, ..) => (c.say("to-give-back").to_owned(), large, c.look.warn),
        (false, true, _) => (c.say("still-to-pay").to_owned(), large, c.look.ink),
        (false, false, true) => return,
        (false, false, false) => {
            let count = pieces.to_string();
            let words = c.fill_in("items", &[("count", &count)]);
            (words, large, c.look.ink_soft)
        }
    };
    let mut rows = vec![count];
    if let Some(totals) = totals {
        if !totals.discount.is_zero() {
            let saved = c.total(totals.discount);
            let words = c.fill_in("saved", &[("amount", &saved)]);
            rows.push((words, large, c.look.money));
        }
        let mut parts = Vec::new();
        let tax = totals.tax_added + totals.tax_included;
        if !tax.is_zero() {
            let tax = c.amount(tax);
            parts.push(c.fill_in("tax", &[("amount", &tax)]));
        }
        if !totals.deposits.is_zero() {
            let deposits = c.amount(totals.deposits);
            parts.push(c.fill_in("deposit", &[("amount", &deposits)]));
        }
        rows.push((parts.join(" · "), small, c.look.ink_soft));
    }
    let height = facts.height() / 3.0;
    for (i, (words, size, color)) in rows.iter().enumerate() {
        let top = facts.top() + height * i as f32;
        let row = Rect::from_min_size(pos2(facts.left(), top), vec2(facts.width(), height));
        c.left(row, words, theme::text(*size), *color);
    }
}
