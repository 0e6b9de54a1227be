//! The payment buttons. Each shows what it will do, and a button with a key on its label sends that key's action.

use egui::{Align2, Rect};
use lucide_icons::Icon;
use model::Refusal;
use money::Money;

use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::{ScreenLayout, grid_cells};
use crate::commands::Action;
use crate::message::Message;
use crate::numbers::suggested_cash_amounts;
use crate::payment::refund_key;
use crate::state::Model;
use crate::theme;

/// The columns of the cash row. The Cash key takes four, Exact cash three, and each bill two.
const CASH_COLUMNS: usize = 13;
const FONT_SIZE_CASH: f32 = 22.0;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    let model = c.model;
    let typed = entered_amount(model);
    let due = if model.lines().is_empty() {
        None
    } else {
        model.balance_due()
    };

    let cells: Vec<Rect> = grid_cells(layout.cash, CASH_COLUMNS, 1).collect();
    let (cash, exact, bills) = (
        cells[0].union(cells[3]),
        cells[4].union(cells[6]),
        &cells[7..],
    );
    let wide = exact.union(cells[CASH_COLUMNS - 1]);

    let label = typed.map_or_else(
        || c.localize("action-total").to_owned(),
        |cash| model.cash_label(cash),
    );
    if model.is_refund() {
        let kind = ButtonKind::Refund.when(typed.is_some());
        show_key(c, cash, Action::Total, &label, kind);
        return show_refund_keys(c, layout, wide, typed);
    }

    let is_even = due.is_some_and(Money::is_zero);
    let unless_even = |kind| if is_even { ButtonKind::Inactive } else { kind };
    show_key(
        c,
        cash,
        Action::Total,
        &label,
        unless_even(ButtonKind::Confirm),
    );
    if is_even {
        show_key(
            c,
            wide,
            Action::ExactCash,
            c.localize("finish-sale"),
            ButtonKind::Confirm,
        );
    } else {
        // These keys have amounts of their own, so they do not apply while another amount is typed.
        let kind = if typed.is_some() {
            ButtonKind::Inactive
        } else {
            c.kind_for(Action::Total, ButtonKind::Money)
        };
        let label = with_amount(c, "exact", due.and(model.cash_due()));
        show_key(c, exact, Action::ExactCash, &label, kind);
        show_bills(c, bills, due, kind);
    }

    let label = with_amount(c, "action-card", typed.or(due).filter(|_| !is_even));
    show_key(
        c,
        layout.card,
        Action::Card,
        &label,
        unless_even(ButtonKind::Card),
    );
    let label = c.localize("action-other-tenders");
    show_key(
        c,
        layout.other_tenders,
        Action::OtherTenders,
        label,
        unless_even(ButtonKind::Plain),
    );
}

/// Draws the bills that the customer is likely to hand over, each with its change.
fn show_bills(c: &mut Canvas<'_>, cells: &[Rect], due: Option<Money>, kind: ButtonKind) {
    // Without a sale, show the bills for the smallest amount, so that the row has no gap.
    let smallest = Money::from_minor(1, c.model.store_currency());
    let bills = suggested_cash_amounts(due.unwrap_or(smallest));

    for (pair, bill) in cells.chunks(2).zip(bills) {
        let rect = pair[0].union(pair[1]);
        let label = c.locale().format_denomination(bill);
        let ink = c.card(rect, &label, kind, Message::Cash(bill.to_string()));

        let mut place = rect.shrink(theme::SPACE_XS);
        if let Some(change) = due.and(c.model.change_for(bill)) {
            let below;
            (place, below) = place.split_top_bottom_at_fraction(0.48);
            let text = t!(c, "bill-change", change = c.format_amount(change));
            c.draw_decorative_text(
                below,
                Align2::CENTER_TOP,
                &text,
                &theme::small_text(),
                ink,
                2,
            );
        }
        c.draw_decorative_text(
            place,
            Align2::CENTER_CENTER,
            &label,
            &theme::bold_font(26.0),
            ink,
            1,
        );
    }
}

/// Returns the amount that the payment keys would use in place of the balance.
fn entered_amount(model: &Model) -> Option<Money> {
    if model.prompt.is_some() || model.has_scan_in_entry() {
        return None;
    }

    let due = model.balance_due()?;
    let text = model.typed_amount().or(model.listed_amount());
    Money::parse(&text?, due.currency()).ok()
}

/// Draws the keys for a refund. Only the tenders that the lane will accept are highlighted.
fn show_refund_keys(c: &mut Canvas<'_>, layout: &ScreenLayout, cash: Rect, typed: Option<Money>) {
    let keys = [
        (cash, Action::ExactCash, "refund-key-cash"),
        (layout.card, Action::Card, "refund-key-card"),
    ];

    for (rect, action, id) in keys {
        let mut options = c.model.refund_options().iter();
        let (label, kind) = match options.find(|option| refund_key(&option.kind) == action) {
            // The key says where the card can be refunded instead.
            Some(_)
                if let Some(refusal @ Refusal::RefundAtRegister { .. }) =
                    c.model.lane_refusal(action) =>
            {
                (refusal.localize(c.locale()).0, ButtonKind::Inactive)
            }
            Some(_) if action == Action::ExactCash && typed.is_some() => {
                (c.localize(id).to_owned(), ButtonKind::Inactive)
            }
            Some(option) if c.model.is_enabled(action) => (
                with_amount(c, id, typed.or(Some(option.amount))),
                ButtonKind::Refund,
            ),
            _ => (c.localize(id).to_owned(), ButtonKind::Inactive),
        };
        show_key(c, rect, action, &label, kind);
    }

    let next = c.model.refund_options().first();
    let next = next.filter(|next| refund_key(&next.kind) == Action::OtherTenders);
    let (label, kind) = match next {
        Some(next) => {
            let label = format!(
                "{} {}",
                next.kind.localize(c.locale()),
                c.format_total(next.amount)
            );
            (label, ButtonKind::Refund)
        }
        None => (
            c.localize("action-other-tenders").to_owned(),
            ButtonKind::Plain,
        ),
    };

    show_key(c, layout.other_tenders, Action::OtherTenders, &label, kind);
}

fn with_amount(c: &Canvas<'_>, id: &'static str, amount: Option<Money>) -> String {
    let label = c.localize(id);
    amount.map_or_else(
        || label.to_owned(),
        |amount| format!("{label} {}", c.format_total(amount)),
    )
}

fn show_key(c: &mut Canvas<'_>, rect: Rect, action: Action, label: &str, kind: ButtonKind) {
    let button = Button::new(label).kind(c.kind_for(action, kind));
    let button = match action {
        Action::Card if c.model.is_refund() && kind == ButtonKind::Inactive => button,
        Action::Card => button.icon(Icon::CreditCard).size(theme::FONT_SIZE_LARGE),
        Action::Total => button.size(FONT_SIZE_CASH),
        _ => button.size(theme::FONT_SIZE_NAME),
    };
    c.key_button(rect, button, action);
}
