//! Draws the sale: its list of lines, the newest line and the total. The list grows upward. The newest line
//! has a fixed position and is drawn at double size.

use catalog::Tier;
use egui::accesskit::Live;
use egui::{Align2, Rect, Stroke, vec2};
use itertools::Itertools;
use model::{DiscountValue, Hint, Line, MaskCodes, Offer, Row, Shortfall};
use money::{Money, Unit};

use super::canvas::Canvas;
use super::layout::{
    ScreenLayout, bottom_strip, cut_top, grid_cells, left_square, left_strip, nth_row, pad_sides,
    split_right, top_strip,
};
use crate::commands::{Action, command_info};
use crate::message::{Message, VoidTarget};
use crate::theme::{self, SPACE_L, SPACE_M, SPACE_S, SPACE_XL, SPACE_XS};

const ROW_HEIGHT: f32 = 58.0;
const AMOUNT_WIDTH: f32 = 96.0;
const CHIP_HEIGHT: f32 = 34.0;
const CHIPS_MAX: usize = 3;
const LINE_KEY_HEIGHT: f32 = 40.0;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    show_customer(c, layout.customer);

    let model = c.model;
    let top = show_offers(c, layout.lines, &model.sale.offers);
    let bottom = super::refused_scans::show(c, layout.lines);
    if let Some((newest, others)) = model.rows().split_last() {
        show_rows(c, layout.lines.with_min_y(top).with_max_y(bottom), others);
        show_newest_row(c, layout.newest, newest);
    }

    show_total(c, layout.total);
}

/// Draws the customer's name, tier, points and account balance.
fn show_customer(c: &mut Canvas<'_>, rect: Rect) {
    let customer = c.model.cart().and_then(|cart| cart.customer.clone());
    c.touch_target(
        rect,
        c.localize("action-customer"),
        Message::Do(Action::Customer),
    );

    let (text_rect, _) = split_right(pad_sides(rect, SPACE_M), 46.0);
    match customer {
        None => {
            let hint = c.localize("no-customer");
            c.draw_text_left(text_rect, hint, theme::small_text(), c.palette.text_muted);
        }
        Some((_, tier)) => {
            let name = c.model.customer_name();
            c.fill_rounded(rect, c.palette.accent_bg);
            let at = c.draw_text_left(text_rect, &name, theme::name_bold(), c.palette.text);

            let mut parts = match tier {
                Tier::Basic => Vec::new(),
                Tier::Silver => vec![c.localize("tier-silver").to_owned()],
                Tier::Gold => vec![c.localize("tier-gold").to_owned()],
            };
            if let Some(known) = &c.model.customer {
                if known.points != 0 {
                    parts.push(t!(c, "points", count = known.points));
                }
                if !known.owed.is_zero() {
                    parts.push(t!(c, "owes", amount = known.owed));
                }
            }

            let rest = text_rect.with_min_x((at.right() + SPACE_M).min(text_rect.right()));
            c.draw_text_left(
                rest,
                &parts.join(", "),
                theme::small_text(),
                c.palette.text_muted,
            );
        }
    }

    c.draw_shortcut_hint(rect, "F5", c.palette.text_muted);
}

/// Draws the sale's offers, then its other manual discounts and its coupons, which get a button to void them.
fn show_offers(c: &mut Canvas<'_>, rect: Rect, offers: &[Offer]) -> f32 {
    let Some(cart) = c.model.cart() else {
        return rect.top();
    };

    // The last chip holds all remaining offers, so that the screen still adds up to the total.
    let (single, rest) = offers.split_at(offers.len().min(CHIPS_MAX - 1));
    let mut chips = Vec::new();
    for group in single.chunks(1).chain([rest]) {
        let amounts = group.iter().map(|offer| offer.amount);
        if let Some(amount) = amounts.reduce(Money::saturating_add) {
            let label = offer_labels(c, group);
            let number = match group {
                [only] => only.discount_number(),
                _ => None,
            };
            chips.push((label, Some(amount), number.map(VoidTarget::Discount)));
        }
    }

    for (number, discount) in (1..).zip(&cart.terms.discounts) {
        let is_shown = offers.iter().any(|it| it.discount_number() == Some(number));
        if is_shown || discount.line.is_some_and(|line| cart.line(line).is_none()) {
            continue;
        }

        let off = match discount.value {
            DiscountValue::Percent(rate) => c.locale().format_percent(rate),
            DiscountValue::Amount(money) => c.format_total(money),
        };
        let mut of_rows = c.model.sale.rows.iter().flat_map(|row| &row.offers);
        let is_given = of_rows.any(|it| it.discount_number() == Some(number));
        let label = match discount.value {
            DiscountValue::Amount(_) if !is_given => t!(c, "discount-not-given", off = off),
            _ => t!(c, "discount", off = off),
        };
        chips.push((label, None, Some(VoidTarget::Discount(number))));
    }

    for (number, coupon) in (1..).zip(cart.terms.coupons.clone().masked()) {
        let label = t!(c, "coupon", coupon = coupon.to_string());
        chips.push((label, None, Some(VoidTarget::Coupon(number))));
    }
    let hints = c.model.view.iter().flat_map(|view| view.hints.first());
    for hint in hints {
        chips.push((promotion_hint_text(c, hint), None, None));
    }

    let mut top = rect.top();
    for (label, amount, part) in chips.into_iter().take(CHIPS_MAX) {
        let row = rect.with_min_y(top).with_max_y(top + CHIP_HEIGHT);
        c.fill_rect(
            row.shrink2(vec2(0.0, 1.0)),
            theme::CORNER_RADIUS_SMALL,
            c.palette.money_bg,
        );

        // The amount lines up with the prices below it.
        let mut text = pad_sides(row, SPACE_S);
        if let Some(amount) = amount {
            let place;
            (text, place) = split_right(text, AMOUNT_WIDTH);
            c.draw_text_right(
                place,
                &c.format_amount(-amount),
                theme::name_bold(),
                c.palette.money,
            );
        }
        if let Some(part) = part {
            let cross;
            (text, cross) = split_right(text, CHIP_HEIGHT);
            show_void_button(c, cross, &label, part);
        }

        c.draw_text_left(text, &label, theme::body_text(), c.palette.money);
        top += CHIP_HEIGHT;
    }
    top
}

fn offer_labels(c: &Canvas<'_>, offers: &[Offer]) -> String {
    offers
        .iter()
        .map(|offer| offer.label(c.locale()))
        .join(", ")
}

/// Describes the promotion that the customer would qualify for by buying a little more.
pub fn promotion_hint_text(c: &Canvas<'_>, hint: &Hint) -> String {
    let (id, count) = match hint.shortfall {
        Shortfall::Units { units } => ("hint-units", units.to_string()),
        Shortfall::Different { items } => ("hint-different", items.to_string()),
        Shortfall::Amount { amount } => ("hint-amount", c.format_total(amount)),
    };
    t!(c, id, count = count, offer = hint.name)
}

/// Draws a × button that voids a tender, coupon or discount.
pub fn show_void_button(c: &mut Canvas<'_>, rect: Rect, label: &str, part: VoidTarget) {
    let name = t!(c, "take-back", what = label);
    c.touch_target(rect, &name, Message::Void(part));
    c.draw_icon(rect, lucide_icons::Icon::X, 20.0, c.palette.text);
}

/// Draws all rows except the newest, with the oldest at the top. Dragging down reveals older rows.
fn show_rows(c: &mut Canvas<'_>, rect: Rect, rows: &[&Row]) {
    let hidden = (rows.len() as f32 * ROW_HEIGHT - rect.height()).max(0.0);
    let by = c.scroll_delta(rect);
    if by.abs() > 0.0 && hidden > 0.0 {
        c.out.push(Message::Scroll(by));
    }

    let mut offset = c.model.scroll_offset.min(hidden);
    // If a line was selected with the keyboard, scroll to keep it visible.
    if let Some(at) = rows
        .iter()
        .position(|row| Some(row.line.number) == c.model.selected)
    {
        let from_end = (rows.len() - 1 - at) as f32 * ROW_HEIGHT;
        // Refused scans can leave less room than one row needs.
        let spare_height = (rect.height() - ROW_HEIGHT).max(0.0);
        offset = offset.clamp((from_end - spare_height).max(0.0), from_end);
    }

    super::scroll::indicator(c, rect, hidden - offset, rect.height() + hidden);
    let clip = c.ui.clip_rect();
    c.ui.set_clip_rect(clip.intersect(rect));
    for (back, row) in rows.iter().rev().enumerate() {
        let bottom = rect.bottom() + offset - back as f32 * ROW_HEIGHT;
        let place = rect.with_min_y(bottom - ROW_HEIGHT).with_max_y(bottom);
        if place.bottom() > rect.top() && place.top() < rect.bottom() {
            show_row(c, place, row);
        }
    }
    c.ui.set_clip_rect(clip);
}

/// Draws a row's second line. The variant comes first, so that nothing can push the size out of view.
fn show_details(c: &mut Canvas<'_>, mut rect: Rect, row: &Row, details: &str, size: f32) {
    let variant = &row.line.detail.variant;
    if !variant.is_empty() {
        let at = c.draw_text_left(rect, variant, theme::bold_font(size), c.palette.text);
        rect.min.x = (at.right() + SPACE_M).min(rect.right());
    }

    let color = if row.amount() < row.extended {
        c.palette.money
    } else {
        c.palette.text_muted
    };
    c.draw_text_left(rect, details, theme::text(size), color);
}

/// Returns a row's offers, or else its other details.
fn detail_text(c: &Canvas<'_>, row: &Row) -> String {
    let line = &row.line;
    if !row.offers.is_empty() && line.detail.returned.is_none() {
        return offer_labels(c, &row.offers);
    }

    let mut parts = Vec::new();
    if line.detail.returned.is_some() {
        parts.push(
            c.localize(if line.is_adjustment() {
                "action-refund-amount"
            } else {
                "comes-back"
            })
            .to_owned(),
        );
    }
    parts.extend(line.detail.gift_card.as_ref().map(ToString::to_string));
    if !row.deposit.is_zero() {
        let deposit = c.format_amount(row.deposit);
        parts.push(t!(c, "deposit", amount = deposit));
    }
    if let Some(price) = &line.price_override {
        parts.push(price.reason.clone());
    }
    parts.extend(line.detail.notes.iter().cloned());
    parts.extend(line.detail.marks.serial.clone());

    parts.join(" · ")
}

/// Returns the quantity badge, such as `3×`, and the unit price text. For a weighed item, the unit price text
/// includes the weight.
fn quantity(c: &Canvas<'_>, line: &Line) -> (Option<String>, Option<String>) {
    let price = c.locale().format_amount(line.exact_price());
    match line.quantity.unit() {
        Unit::Each => match line.quantity.pieces() {
            None | Some(1) => (None, None),
            Some(pieces) => (
                Some(format!("{pieces}×")),
                Some(t!(c, "each", price = price)),
            ),
        },
        unit => {
            let quantity = c.locale().format_decimal(line.quantity);
            let price = format!("{price} /{}", unit.symbol());
            (
                None,
                Some(t!(c, "at-price", quantity = quantity, price = price)),
            )
        }
    }
}

fn show_row(c: &mut Canvas<'_>, rect: Rect, row: &Row) {
    let line = &row.line;
    c.touch_target(rect, &line.description, Message::SelectLine(line.number));
    if line.detail.returned.is_some() {
        c.fill_rect(rect, theme::CORNER_RADIUS_SMALL, c.palette.refund_bg);
    }
    if c.model.selected == Some(line.number) {
        c.draw_button_frame(rect, super::canvas::ButtonKind::Chosen, false);
    }

    let hair = Stroke::new(1.0, c.palette.divider);
    c.ui.painter()
        .hline(rect.left() + 56.0..=rect.right(), rect.bottom(), hair);

    let inner = rect.shrink2(vec2(SPACE_S, 3.0));
    let picture = left_square(inner, 36.0);
    show_line_image(c, picture, line);

    let (text_rect, mut amounts) = split_right(inner.with_min_x(inner.left() + 50.0), AMOUNT_WIDTH);
    let (badge, each) = quantity(c, line);
    let mut about = detail_text(c, row);
    if about.is_empty() {
        about = each.unwrap_or_default();
    }

    let mut name = if about.is_empty() && line.detail.variant.is_empty() {
        text_rect
    } else {
        top_strip(text_rect, text_rect.height() * 0.58)
    };
    if let Some(badge) = badge {
        let at = c.draw_text_left(name, &badge, theme::name_bold(), c.palette.accent_text);
        name.min.x = at.right() + SPACE_S;
    }

    c.draw_text_left(
        name,
        line.product_name(),
        theme::name_bold(),
        c.palette.text,
    );
    let below = text_rect.with_min_y(name.bottom());
    show_details(c, below, row, &about, theme::FONT_SIZE_SMALL);

    if row.amount() < row.extended {
        let below;
        (amounts, below) = amounts.split_top_bottom_at_fraction(0.58);
        show_original_price(c, below, row.extended);
    }
    show_price(c, amounts, row, theme::FONT_SIZE_NAME);
}

/// Draws the item's image, or the return symbol for a returned line.
fn show_line_image(c: &mut Canvas<'_>, rect: Rect, line: &Line) {
    if line.detail.returned.is_none() {
        return c.draw_item_image(rect, &line.description, &line.department.0);
    }
    c.fill_rounded(rect, c.palette.refund);
    let size = rect.height() * 0.62;
    c.draw_icon(rect, lucide_icons::Icon::Undo2, size, c.palette.on_refund);
}

/// Draws a row's price after its own offers.
fn show_price(c: &mut Canvas<'_>, rect: Rect, row: &Row, size: f32) {
    let color = if row.amount().is_negative() || row.deposit.is_negative() {
        c.palette.refund_text
    } else {
        c.palette.text
    };
    let price = c.format_amount(row.amount());
    c.draw_text_right(rect, &price, theme::bold_font(size), color);
}

/// Draws the original price with a strikethrough.
fn show_original_price(c: &mut Canvas<'_>, rect: Rect, before: Money) {
    let before = c.format_amount(before);
    let at = c.draw_label(
        rect,
        Align2::RIGHT_TOP,
        &before,
        theme::small_text(),
        c.palette.text_muted,
    );
    let line = Stroke::new(1.0, c.palette.text_muted);
    c.ui.painter()
        .hline(at.left() - 2.0..=at.right() + 2.0, at.center().y, line);
}

/// Draws the most recently rung-up row in a fixed position at double size.
fn show_newest_row(c: &mut Canvas<'_>, rect: Rect, row: &Row) {
    let line = &row.line;
    c.touch_target(rect, &line.description, Message::SelectLine(line.number));

    let (fill, bar_color) = match line.detail.returned {
        Some(_) => (c.palette.refund_bg, c.palette.refund),
        None => (c.palette.newest, c.palette.newest_bar),
    };
    c.fill_rect(rect, 0.0, fill);
    c.fill_rect(left_strip(rect, 6.0), 0.0, bar_color);

    let inner = rect.shrink2(vec2(SPACE_XL, SPACE_S));
    let picture = left_square(inner, 66.0);
    show_line_image(c, picture, line);
    // The name has its own full-width row, so a long name can extend over the price column.
    let whole = inner.with_min_x(inner.left() + 86.0);
    let (at, below) = cut_top(whole, 34.0);
    let (text_rect, amounts) = split_right(below, 130.0);
    let (badge, each) = quantity(c, line);
    let name = match badge {
        Some(badge) => format!("{badge} {}", line.product_name()),
        None => line.product_name().to_owned(),
    };
    c.draw_text_left(at, &name, theme::large_bold(), c.palette.text);

    let details = each.into_iter().chain([detail_text(c, row)]);
    let details = details.filter(|text| !text.is_empty()).join(" · ");
    let keys = bottom_strip(text_rect, LINE_KEY_HEIGHT);
    let mut middle = text_rect.with_max_y(keys.top());
    if row.amount() < row.extended {
        show_original_price(c, amounts, row.extended);
    } else {
        middle.max.x = whole.right();
    }
    show_details(c, middle, row, &details, theme::FONT_SIZE_BODY);

    show_line_buttons(c, keys);
    let at = amounts.with_min_y(keys.top() - SPACE_XS);
    show_price(c, at, row, theme::FONT_SIZE_PRICE);
}

/// Draws buttons for the most common line actions. They are placed on the newest line, where the cashier is
/// already looking.
fn show_line_buttons(c: &mut Canvas<'_>, rect: Rect) {
    for (place, action) in grid_cells(rect, 2, 1).zip([Action::Quantity, Action::VoidLine]) {
        let button = c.labeled(command_info(action).label_id).small();
        c.button_for(
            place,
            button.key_of(action),
            Message::NewestLineAction(action),
        );
    }
}

/// Draws the amount due in large type, next to its breakdown.
fn show_total(c: &mut Canvas<'_>, rect: Rect) {
    let due = c
        .model
        .balance_due()
        .unwrap_or(Money::zero(c.model.store_currency()));
    let inner = rect.shrink2(vec2(SPACE_L, SPACE_M));
    let facts = left_strip(inner, inner.width() * 0.36);
    let amount = inner.with_min_x(facts.right() + SPACE_S);

    // A refund is shown without a minus sign, because the label next to it already says that it is a refund.
    let text = c.format_total(due.abs());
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
    let (label, color) = if due.is_negative() {
        (c.localize("to-give-back").to_owned(), c.palette.refund_text)
    } else if c.model.has_tenders() {
        (c.localize("still-to-pay").to_owned(), c.palette.text)
    } else if lines.is_empty() {
        return;
    } else {
        (t!(c, "items", count = pieces), c.palette.text_muted)
    };

    let mut rows = vec![(label, large, color)];
    if let Some(totals) = c.model.totals() {
        if totals.discount.minor() > 0 {
            let label = t!(c, "saved", amount = totals.discount);
            rows.push((label, large, c.palette.money));
        }

        let mut parts = Vec::new();
        let tax = totals.tax_added + totals.tax_included;
        if !tax.is_zero() {
            let tax = c.format_amount(tax);
            parts.push(t!(c, "tax", amount = tax));
        }
        if !totals.deposits.is_zero() {
            let deposits = c.format_amount(totals.deposits);
            parts.push(t!(c, "deposit", amount = deposits));
        }
        rows.push((
            parts.join(" · "),
            theme::FONT_SIZE_SMALL,
            c.palette.text_muted,
        ));
    }

    for (i, (label, size, color)) in rows.into_iter().enumerate() {
        let place = nth_row(facts, i, facts.height() / 3.0);
        c.draw_text_left(place, &label, theme::text(size), color);
    }
}
