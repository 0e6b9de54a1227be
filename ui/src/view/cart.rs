//! Draws the sale: its list of lines, the newest line and the total. The list grows upward. The newest line
//! has a fixed position and is drawn at double size.

use std::collections::BTreeSet;

use catalog::Tier;
use egui::accesskit::Live;
use egui::{Align2, Rect, Stroke, UiBuilder, pos2, vec2};
use model::{DiscountValue, Hint, Line, LineTotal, MaskCodes, Shortfall, Totals};
use money::{Money, Quantity, Unit};

use super::canvas::{Button, Canvas};
use super::layout::{ScreenLayout, grid_cells, split_right};
use crate::commands::{Action, command_info};
use crate::message::{Message, VoidTarget};
use crate::theme;

const ROW_HEIGHT: f32 = 58.0;
const AMOUNT_WIDTH: f32 = 96.0;
const CHIP_HEIGHT: f32 = 34.0;
/// A promotion that discounts at least this many lines is treated as sale-wide and shown only once.
const SALE_WIDE_LINES_MIN: usize = 3;
const LINE_KEY_HEIGHT: f32 = 40.0;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    c.draw_surface(layout.cart);
    show_customer(c, layout.customer);
    let totals = c.model.view.as_ref().and_then(|view| view.totals.clone());
    let sale_wide = totals
        .as_ref()
        .map(sale_wide_promotions)
        .unwrap_or_default();
    let top = show_promotions(c, layout.lines, totals.as_ref(), &sale_wide);
    let bottom = super::refused_scans::show(c, layout.lines);
    show_lines(
        c,
        layout.lines.with_min_y(top).with_max_y(bottom),
        totals.as_ref(),
        &sale_wide,
    );
    show_newest_line(c, layout.newest, totals.as_ref(), &sale_wide);
    show_total(c, layout.total, totals.as_ref());
}

fn sale_wide_promotions(totals: &Totals) -> Vec<String> {
    let of_lines = |id: &str| {
        let lines = totals.lines.iter();
        lines
            .filter(|line| line.promotions.iter().any(|part| part.promotion == id))
            .count()
    };
    let sale_wide = totals.promotions.iter().filter(|offer| {
        offer.amount.minor() > 0 && of_lines(&offer.promotion) >= SALE_WIDE_LINES_MIN
    });
    sale_wide.map(|offer| offer.promotion.clone()).collect()
}

/// Draws the customer's name, tier, points and account balance.
fn show_customer(c: &mut Canvas<'_>, rect: Rect) {
    let name = c.localize("action-customer");
    let customer = c.model.cart().and_then(|cart| cart.customer.clone());
    let (clicked, _) = c.add_touch_target(rect, name);
    if clicked {
        c.out.push(Message::Do(Action::Customer));
    }
    let (text_rect, _) = split_right(rect.shrink2(vec2(theme::SPACE_M, 0.0)), 46.0);
    match customer {
        None => {
            let hint = c.localize("no-customer");
            c.draw_text_left(
                text_rect,
                hint,
                theme::text(theme::FONT_SIZE_SMALL),
                c.palette.text_muted,
            );
        }
        Some((_, tier)) => {
            let name = c.model.customer_name();
            c.fill_rect(rect, theme::CORNER_RADIUS, c.palette.accent_bg);
            let ink = c.palette.text;
            let soft = c.palette.text_muted;
            let at = c.draw_text_left(
                text_rect,
                &name,
                theme::bold_font(theme::FONT_SIZE_NAME),
                ink,
            );
            let known = c.model.customer.clone();
            let mut parts = match tier {
                Tier::Basic => Vec::new(),
                Tier::Silver => vec![c.localize("tier-silver").to_owned()],
                Tier::Gold => vec![c.localize("tier-gold").to_owned()],
            };
            if let Some(known) = known {
                if known.points != 0 {
                    parts.push(
                        c.localize_with_args("points", &[("count", &known.points.to_string())]),
                    );
                }
                if !known.owed.is_zero() {
                    let owed = c.format_total(known.owed);
                    parts.push(c.localize_with_args("owes", &[("amount", &owed)]));
                }
            }
            let rest = text_rect.with_min_x((at.right() + theme::SPACE_M).min(text_rect.right()));
            c.draw_text_left(
                rest,
                &parts.join(", "),
                theme::text(theme::FONT_SIZE_SMALL),
                soft,
            );
        }
    }
    c.draw_shortcut_hint(rect, "F5", c.palette.text_muted);
}

/// Draws the coupons, discounts and sale-wide promotions. Coupons and discounts get a button to void them.
fn show_promotions(
    c: &mut Canvas<'_>,
    rect: Rect,
    totals: Option<&Totals>,
    sale_wide: &[String],
) -> f32 {
    let Some(cart) = c.model.cart() else {
        return rect.top();
    };
    let terms = cart.terms.clone();
    let mut chips: Vec<(String, Option<VoidTarget>)> = Vec::new();
    for (number, coupon) in (1..).zip(terms.coupons.clone().masked()) {
        let label = c.localize_with_args("coupon", &[("coupon", &coupon.to_string())]);
        chips.push((label, Some(VoidTarget::Coupon(number))));
    }
    for (number, discount) in (1..).zip(&terms.discounts) {
        let off = match discount.value {
            DiscountValue::Percent(rate) => format!("{rate}"),
            DiscountValue::Amount(money) => c.format_total(money),
        };
        let label = c.localize_with_args("discount", &[("off", &off)]);
        chips.push((label, Some(VoidTarget::Discount(number))));
    }
    let offers = totals.into_iter().flat_map(|totals| &totals.promotions);
    for offer in offers.filter(|offer| sale_wide.contains(&offer.promotion)) {
        chips.push((
            format!("{} {}", offer.name, c.format_amount(-offer.amount)),
            None,
        ));
    }
    let hints = c.model.view.iter().flat_map(|view| view.hints.first());
    for hint in hints {
        chips.push((promotion_hint_text(c, hint), None));
    }
    let mut top = rect.top();
    for (label, part) in chips.into_iter().take(3) {
        let row = Rect::from_min_size(pos2(rect.left(), top), vec2(rect.width(), CHIP_HEIGHT));
        c.fill_rect(
            row.shrink2(vec2(0.0, 1.0)),
            theme::CORNER_RADIUS_SMALL,
            c.palette.money_bg,
        );
        let (text, cross) = split_right(row.shrink2(vec2(theme::SPACE_S, 0.0)), CHIP_HEIGHT);
        c.draw_text_left(
            text,
            &label,
            theme::text(theme::FONT_SIZE_SMALL),
            c.palette.money,
        );
        if let Some(part) = part {
            show_void_button(c, cross, &label, part);
        }
        top += CHIP_HEIGHT;
    }
    top
}

/// Describes the promotion that the customer would qualify for by buying a little more.
pub fn promotion_hint_text(c: &Canvas<'_>, hint: &Hint) -> String {
    let (id, count) = match hint.shortfall {
        Shortfall::Units { units } => ("hint-units", units.to_string()),
        Shortfall::Different { items } => ("hint-different", items.to_string()),
        Shortfall::Amount { amount } => ("hint-amount", c.format_total(amount)),
    };
    c.localize_with_args(id, &[("count", &count), ("offer", &hint.name)])
}

/// Draws a × button that voids a tender, coupon or discount.
pub fn show_void_button(c: &mut Canvas<'_>, rect: Rect, label: &str, part: VoidTarget) {
    let name = c.localize_with_args("take-back", &[("what", label)]);
    let (clicked, _) = c.add_touch_target(rect, &name);
    c.draw_icon(rect, lucide_icons::Icon::X, 20.0, c.palette.text);
    if clicked {
        c.out.push(Message::Void(part));
    }
}

/// Draws all lines except the newest, with the oldest at the top. Dragging down reveals older lines.
fn show_lines(c: &mut Canvas<'_>, rect: Rect, totals: Option<&Totals>, sale_wide: &[String]) {
    let newest = c.model.newest_line().map(|line| line.number);
    let mut rows = c.model.display_rows();
    rows.retain(|row| row.iter().all(|line| Some(line.number) != newest));
    let hidden = (rows.len() as f32 * ROW_HEIGHT - rect.height()).max(0.0);
    let by = c.scroll_delta(rect);
    if by.abs() > 0.0 && hidden > 0.0 {
        c.out.push(Message::Scroll(by));
    }
    let mut offset = c.model.scroll_offset.min(hidden);
    // If a line was selected with the keyboard, scroll to keep it visible.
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
    super::scroll::indicator(c, rect, hidden - offset, rect.height() + hidden);
    let builder = UiBuilder::new().id_salt("rows").max_rect(rect);
    let model = c.model;
    let palette = c.palette;
    let truncated = c.truncated;
    let mut touched = Vec::new();
    c.ui.scope_builder(builder, |ui| {
        ui.set_clip_rect(ui.clip_rect().intersect(rect));
        let mut inner = Canvas {
            text_scale: c.text_scale,
            ui,
            model,
            palette,
            out: &mut touched,
            truncated,
        };
        for (back, lines) in rows.iter().rev().enumerate() {
            let bottom = rect.bottom() + offset - back as f32 * ROW_HEIGHT;
            let row = Rect::from_min_max(
                pos2(rect.left(), bottom - ROW_HEIGHT),
                pos2(rect.right(), bottom),
            );
            if row.bottom() > rect.top() && row.top() < rect.bottom() {
                let (line, total) = merge_row(lines, totals);
                line_row(&mut inner, row, &line, total.as_ref(), sale_wide);
            }
        }
    });
    c.out.append(&mut touched);
}

/// Merges the lines that share a display row into a single line, summing their quantities and amounts.
fn merge_row(row: &[&Line], totals: Option<&Totals>) -> (Line, Option<LineTotal>) {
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

/// Returns a line's price after applying its promotions, excluding sale-wide ones. Also returns the original
/// price if it is different.
fn line_prices(total: &LineTotal, sale_wide: &[String]) -> (Money, Option<Money>) {
    let own = total
        .promotions
        .iter()
        .filter(|part| !sale_wide.contains(&part.promotion));
    let zero = Money::zero(total.extended.currency());
    let off = own.fold(zero, |sum, part| sum + part.amount);
    (
        total.extended - off,
        (off.minor() > 0).then_some(total.extended),
    )
}

/// Returns the secondary text for a line, and a flag that is true if the text lists promotions.
fn line_detail_text(
    c: &Canvas<'_>,
    line: &Line,
    total: Option<&LineTotal>,
    sale_wide: &[String],
) -> (String, bool) {
    let offers = total.into_iter().flat_map(|total| &total.promotions);
    let offers: BTreeSet<&str> = offers
        .filter(|o| !sale_wide.contains(&o.promotion))
        .map(|o| o.name.as_str())
        .collect();
    if !offers.is_empty() && line.detail.returned.is_none() {
        return (Vec::from_iter(offers).join(", "), true);
    }
    let mut parts = Vec::new();
    if line.detail.returned.is_some() {
        parts.push(c.localize("comes-back").to_owned());
    }
    if let Some(total) = total.filter(|total| !total.deposit.is_zero()) {
        let deposit = c.format_amount(total.deposit);
        parts.push(c.localize_with_args("deposit", &[("amount", &deposit)]));
    }
    if let Some(price) = &line.price_override {
        parts.push(price.reason.clone());
    }
    parts.extend(line.detail.notes.iter().cloned());
    parts.extend(line.detail.marks.serial.clone());
    (parts.join(" · "), false)
}

/// Returns the quantity badge, such as `3×`, and the unit price text. For a weighed item, the unit price text
/// includes the weight.
fn quantity(c: &Canvas<'_>, line: &Line) -> (Option<String>, Option<String>) {
    let price = c.model.locale().format_amount(line.exact_price());
    match line.quantity.unit() {
        Unit::Each => {
            let pieces = line.quantity.pieces().unwrap_or(1);
            let many = pieces != 1;
            (
                many.then(|| format!("{pieces}×")),
                many.then(|| c.localize_with_args("each", &[("price", &price)])),
            )
        }
        unit => {
            let quantity = c.model.locale().format_decimal(line.quantity);
            let price = format!("{price} /{}", unit.symbol());
            (
                None,
                Some(
                    c.localize_with_args("at-price", &[("quantity", &quantity), ("price", &price)]),
                ),
            )
        }
    }
}

fn line_row(
    c: &mut Canvas<'_>,
    rect: Rect,
    line: &Line,
    total: Option<&LineTotal>,
    sale_wide: &[String],
) {
    let (clicked, _) = c.add_touch_target(rect, &line.description);
    if clicked {
        c.out.push(Message::SelectLine(line.number));
    }
    if line.detail.returned.is_some() {
        c.fill_rect(rect, theme::CORNER_RADIUS_SMALL, c.palette.refund_bg);
    }
    if c.model.selected == Some(line.number) {
        c.draw_frame(
            rect,
            c.palette.accent_bg,
            c.palette.accent,
            theme::FOCUS_RING_WIDTH,
        );
    }
    let hair = Stroke::new(1.0, c.palette.divider);
    c.ui.painter()
        .hline(rect.left() + 56.0..=rect.right(), rect.bottom(), hair);
    let inner = rect.shrink2(vec2(theme::SPACE_S, 3.0));
    let picture = Rect::from_center_size(
        pos2(inner.left() + 20.0, inner.center().y),
        vec2(36.0, 36.0),
    );
    show_line_image(c, picture, line);
    let (text_rect, amounts) = split_right(inner.with_min_x(inner.left() + 50.0), AMOUNT_WIDTH);
    let (badge, each) = quantity(c, line);
    let (mut about, is_offer) = line_detail_text(c, line, total, sale_wide);
    if about.is_empty() {
        about = each.unwrap_or_default();
    }
    let name_at = if about.is_empty() {
        text_rect
    } else {
        text_rect.with_max_y(text_rect.top() + text_rect.height() * 0.58)
    };
    let mut name = name_at;
    if let Some(badge) = badge {
        let font = theme::bold_font(theme::FONT_SIZE_NAME);
        let at = c.draw_text_left(name_at, &badge, font, c.palette.accent_text);
        name = name_at.with_min_x(at.right() + theme::SPACE_S);
    }
    c.draw_text_left(
        name,
        &line.description,
        theme::bold_font(theme::FONT_SIZE_NAME),
        c.palette.text,
    );
    let below = text_rect.with_min_y(name_at.bottom());
    if !about.is_empty() {
        let color = if is_offer {
            c.palette.money
        } else {
            c.palette.text_muted
        };
        c.draw_label(below, Align2::LEFT_TOP, &about, theme::text(14.0), color);
    }
    if let Some(total) = total {
        show_line_prices(c, amounts, total, sale_wide);
    }
}

/// Draws the item's image, or the return symbol for a returned line.
fn show_line_image(c: &mut Canvas<'_>, rect: Rect, line: &Line) {
    if line.detail.returned.is_none() {
        return c.draw_item_image(rect, &line.description, &line.department.0);
    }
    c.fill_rect(rect, theme::CORNER_RADIUS, c.palette.refund);
    let size = rect.height() * 0.62;
    c.draw_icon(rect, lucide_icons::Icon::Undo2, size, c.palette.on_refund);
}

/// Returns the color of a line's amount.
fn amount_color(c: &Canvas<'_>, total: &LineTotal) -> egui::Color32 {
    if total.net().is_negative() || total.deposit.is_negative() {
        c.palette.refund_text
    } else {
        c.palette.text
    }
}

fn show_line_prices(c: &mut Canvas<'_>, rect: Rect, total: &LineTotal, sale_wide: &[String]) {
    let (now, before) = line_prices(total, sale_wide);
    let now = c.format_amount(now);
    let at = match before {
        None => rect,
        Some(_) => rect.with_max_y(rect.top() + rect.height() * 0.58),
    };
    c.draw_text_right(
        at,
        &now,
        theme::bold_font(theme::FONT_SIZE_NAME),
        amount_color(c, total),
    );
    if let Some(before) = before {
        show_original_price(c, rect.with_min_y(at.bottom()), before);
    }
}

/// Draws the original price with a strikethrough.
fn show_original_price(c: &mut Canvas<'_>, rect: Rect, before: Money) {
    let before = c.format_amount(before);
    let at = c.draw_label(
        rect,
        Align2::RIGHT_TOP,
        &before,
        theme::text(14.0),
        c.palette.text_muted,
    );
    let line = Stroke::new(1.0, c.palette.text_muted);
    c.ui.painter()
        .hline(at.left() - 2.0..=at.right() + 2.0, at.center().y, line);
}

/// Draws the most recently rung-up line in a fixed position at double size.
fn show_newest_line(c: &mut Canvas<'_>, rect: Rect, totals: Option<&Totals>, sale_wide: &[String]) {
    let Some(line) = c.model.newest_line() else {
        return;
    };
    let (line, total) = merge_row(&c.model.row_containing(line.number), totals);
    let (clicked, _) = c.add_touch_target(rect, &line.description);
    if clicked {
        c.out.push(Message::SelectLine(line.number));
    }
    show_newest_background(c, rect, &line);
    let inner = rect.shrink2(vec2(theme::SPACE_XL, theme::SPACE_S));
    let picture = Rect::from_center_size(
        pos2(inner.left() + 34.0, inner.center().y),
        vec2(66.0, 66.0),
    );
    show_line_image(c, picture, &line);
    // The name has its own full-width row, so a long name can extend over the price column.
    let whole = inner.with_min_x(inner.left() + 86.0);
    let at = whole.with_max_y(whole.top() + 34.0);
    let (text_rect, amounts) = split_right(whole.with_min_y(at.bottom()), 130.0);
    let total = total.as_ref();
    let (badge, each) = quantity(c, &line);
    let name = match badge {
        Some(badge) => format!("{badge} {}", line.description),
        None => line.description.clone(),
    };
    c.draw_text_left(
        at,
        &name,
        theme::bold_font(theme::FONT_SIZE_LARGE),
        c.palette.text,
    );
    let (about, is_offer) = line_detail_text(c, &line, total, sale_wide);
    let about: Vec<String> = [each, Some(about)]
        .into_iter()
        .flatten()
        .filter(|text| !text.is_empty())
        .collect();
    let color = if is_offer {
        c.palette.money
    } else {
        c.palette.text_muted
    };
    let keys = text_rect.with_min_y(text_rect.bottom() - LINE_KEY_HEIGHT);
    let middle = text_rect.with_max_y(keys.top());
    c.draw_text_left(
        middle,
        &about.join(" · "),
        theme::text(theme::FONT_SIZE_BODY),
        color,
    );
    show_line_buttons(c, keys);
    if let Some(total) = total {
        let (now, before) = line_prices(total, sale_wide);
        let now = c.format_amount(now);
        let at = amounts.with_min_y(keys.top() - theme::SPACE_XS);
        c.draw_text_right(
            at,
            &now,
            theme::bold_font(theme::FONT_SIZE_PRICE),
            amount_color(c, total),
        );
        if let Some(before) = before {
            show_original_price(c, amounts, before);
        }
    }
}

fn show_newest_background(c: &Canvas<'_>, rect: Rect, line: &Line) {
    let (fill, bar_color) = match line.detail.returned {
        Some(_) => (c.palette.refund_bg, c.palette.refund),
        None => (c.palette.newest, c.palette.newest_bar),
    };
    c.fill_rect(rect, 0.0, fill);
    let bar = rect.with_max_x(rect.left() + 6.0);
    c.fill_rect(bar, 0.0, bar_color);
}

/// Draws buttons for the most common line actions. They are placed on the newest line, where the cashier is
/// already looking.
fn show_line_buttons(c: &mut Canvas<'_>, rect: Rect) {
    for (place, action) in grid_cells(rect, 2, 1).zip([Action::Quantity, Action::VoidLine]) {
        let row = command_info(action);
        let mut button = Button::new(c.localize(row.label_id)).size(theme::FONT_SIZE_SMALL);
        button.key = row.key.map(|key| key.name());
        if c.button(place, &button) {
            c.out.push(Message::NewestLineAction(action));
        }
    }
}

/// Draws the amount due in large type, next to its breakdown.
fn show_total(c: &mut Canvas<'_>, rect: Rect, totals: Option<&Totals>) {
    let Some(view) = &c.model.view else {
        return;
    };
    let due = c.model.balance_due().unwrap_or(Money::zero(view.currency));
    let inner = rect.shrink2(vec2(theme::SPACE_L, theme::SPACE_M));
    let facts = inner.with_max_x(inner.left() + inner.width() * 0.36);
    let amount = inner.with_min_x(facts.right() + theme::SPACE_S);
    // A refund is shown without a minus sign, because the label next to it already says that it is a refund.
    let text = c.format_total(if due.is_negative() { -due } else { due });
    c.announce("total", amount, &text, Live::Polite);
    c.draw_text_right(
        amount,
        &text,
        theme::bold_font(theme::FONT_SIZE_TOTAL),
        if due.is_negative() {
            c.palette.refund_text
        } else {
            c.palette.text
        },
    );
    let lines = c.model.lines();
    let pieces: i64 = lines
        .iter()
        .map(|line| line.quantity.pieces().unwrap_or(1))
        .sum();
    let large = theme::FONT_SIZE_NAME;
    let small = theme::FONT_SIZE_SMALL;
    let count = match (due.is_negative(), c.model.has_tenders(), lines.is_empty()) {
        (true, ..) => (
            c.localize("to-give-back").to_owned(),
            large,
            c.palette.refund_text,
        ),
        (false, true, _) => (c.localize("still-to-pay").to_owned(), large, c.palette.text),
        (false, false, true) => return,
        (false, false, false) => {
            let count = pieces.to_string();
            let label = c.localize_with_args("items", &[("count", &count)]);
            (label, large, c.palette.text_muted)
        }
    };
    let mut rows = vec![count];
    if let Some(totals) = totals {
        if totals.discount.minor() > 0 {
            let saved = c.format_total(totals.discount);
            let label = c.localize_with_args("saved", &[("amount", &saved)]);
            rows.push((label, large, c.palette.money));
        }
        let mut parts = Vec::new();
        let tax = totals.tax_added + totals.tax_included;
        if !tax.is_zero() {
            let tax = c.format_amount(tax);
            parts.push(c.localize_with_args("tax", &[("amount", &tax)]));
        }
        if !totals.deposits.is_zero() {
            let deposits = c.format_amount(totals.deposits);
            parts.push(c.localize_with_args("deposit", &[("amount", &deposits)]));
        }
        rows.push((parts.join(" · "), small, c.palette.text_muted));
    }
    let height = facts.height() / 3.0;
    for (i, (label, size, color)) in rows.iter().enumerate() {
        let top = facts.top() + height * i as f32;
        let row = Rect::from_min_size(pos2(facts.left(), top), vec2(facts.width(), height));
        c.draw_text_left(row, label, theme::text(*size), *color);
    }
}
