//! The payment buttons. Each shows what it will do, and a button with a key on its label sends that key's action.

use egui::Rect;
use lucide_icons::Icon;
use model::Refusal;
use money::Money;

use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::{ScreenLayout, grid_cells};
use crate::commands::{Action, ScreenState, command_info};
use crate::message::Message;
use crate::numbers::suggested_cash_amounts;
use crate::payment::refund_key;
use crate::state::Model;
use crate::theme;

/// The columns of the cash row. The Cash key takes three, and every other button two.
const CASH_COLUMNS: usize = 11;
const FONT_SIZE_CASH: f32 = 22.0;

pub fn show(c: &mut Canvas<'_>, layout: &ScreenLayout) {
    let model = c.model;
    let typed = entered_amount(model);
    if model.is_refund() {
        return show_refund_keys(c, layout, typed);
    }
    let due = if model.lines().is_empty() {
        None
    } else {
        model.balance_due()
    };
    let cash = if model.screen_state() == ScreenState::Paying {
        typed.or(due)
    } else {
        typed
    };
    let cells: Vec<Rect> = grid_cells(layout.cash, CASH_COLUMNS, 1).collect();
    let label = with_amount(c, "action-total", cash);
    show_key(
        c,
        cells[0].union(cells[2]),
        Action::Total,
        &label,
        ButtonKind::Confirm,
    );
    // Without a sale, show the bills for the smallest amount, so that the row has no gap.
    let smallest = Money::from_minor(1, model.store_currency());
    let payable = due.filter(|due| !due.is_zero()).unwrap_or(smallest);
    let bills = suggested_cash_amounts(payable).into_iter().map(Some);

    // These buttons have amounts of their own, so they do not apply while another amount is typed.
    let preset = if typed.is_some() {
        ButtonKind::Inactive
    } else {
        c.kind_for(Action::Total, ButtonKind::Money)
    };
    for (pair, bill) in cells[3..].chunks(2).zip([None].into_iter().chain(bills)) {
        let (label, size) = match bill {
            Some(bill) => (c.model.locale().format_denomination(bill), 26.0),
            None => (c.localize("exact").to_owned(), theme::FONT_SIZE_NAME),
        };
        c.button_for(
            pair[0].union(pair[1]),
            Button::new(&label).kind(preset).size(size),
            Message::Cash(bill.map(|bill| bill.to_string())),
        );
    }
    let label = with_amount(c, "action-card", typed.or(due));
    show_key(c, layout.card, Action::Card, &label, ButtonKind::Card);
    let label = c.localize("action-other-tenders");
    show_key(
        c,
        layout.other_tenders,
        Action::OtherTenders,
        label,
        ButtonKind::Plain,
    );
}

/// Returns the amount that the payment keys would use in place of the balance.
fn entered_amount(model: &Model) -> Option<Money> {
    if model.prompt.is_some() {
        return None;
    }

    let due = model.balance_due()?;
    let text = model.typed_amount().or(model.listed_amount());
    Money::parse(&text?, due.currency()).ok()
}

/// Draws the keys for a refund. Only the tenders that the lane will accept are highlighted.
fn show_refund_keys(c: &mut Canvas<'_>, layout: &ScreenLayout, typed: Option<Money>) {
    let keys = [
        (layout.cash, Action::Total, "refund-key-cash"),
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
            Some(option) if c.model.is_enabled(action) => (
                with_amount(c, id, typed.or(Some(option.amount))),
                ButtonKind::Refund,
            ),
            _ => (
                c.localize(command_info(action).label_id).to_owned(),
                ButtonKind::Inactive,
            ),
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
