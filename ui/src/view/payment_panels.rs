//! Draws the panels of a payment, the card terminal's status, and the notice that the lane is down.

use api::CardTerminalKind;
use egui::{Align2, Rect};
use lucide_icons::Icon;
use model::{CardOperation, PendingCardRequest, TenderKind};
use money::Money;

use super::banner::{Banner, BannerKind};
use super::canvas::{Button, ButtonKind, Canvas};
use super::layout::grid_cells;
use super::panel::show_title;

use crate::commands::{Action, ScreenState};
use crate::message::Message;
use crate::payment::{
    CardFailure, MethodEntry, PaymentAttempt, PaymentPanel, PaymentWarning, action_tender_kind,
};
use crate::theme;

pub fn show(c: &mut Canvas<'_>, rect: Rect, panel: &PaymentPanel) {
    match panel {
        PaymentPanel::Methods { entries, amount } => {
            show_methods(c, rect, entries, amount.as_deref())
        }
        PaymentPanel::Confirm { warning, attempt } => show_warning(c, rect, *warning, attempt),

        PaymentPanel::Failed {
            failure,
            amount,
            reason,
        } => show_failure(c, rect, *failure, *amount, reason),
    }
}

fn show_methods(c: &mut Canvas<'_>, rect: Rect, entries: &[MethodEntry], amount: Option<&str>) {
    let mut title = c.localize("action-other-tenders").to_owned();
    if let Some(amount) = amount {
        title = format!("{title}: {}", c.locale().format_number(amount));
    }
    let body = show_title(c, rect, &title);

    let columns = if entries.len() > 12 { 4 } else { 3 };
    let rows = entries.len().div_ceil(columns).max(3);
    for (i, (place, entry)) in grid_cells(body, columns, rows).zip(entries).enumerate() {
        let highlight =
            |tender| ButtonKind::Refund.when(c.model.refundable_with(&tender).is_some());
        let kind = match entry {
            MethodEntry::Do(action) => {
                let kind = action_tender_kind(*action).map_or(ButtonKind::Plain, highlight);
                c.kind_for(*action, kind)
            }
            MethodEntry::Custom(name) => highlight(TenderKind::Custom(name.clone())),
            MethodEntry::Foreign(_) => ButtonKind::Plain,
        };

        let label = entry.label(c.model);
        let button = Button::new(&label).kind(kind).key((i + 1).to_string());
        c.button_for(place, button, Message::Pick(i));
    }
}

fn show_warning(c: &mut Canvas<'_>, rect: Rect, warning: PaymentWarning, attempt: &PaymentAttempt) {
    let due = attempt.sale.due.abs();
    let changed = if attempt.sale.due.is_negative() {
        "payment-refund-changed"
    } else {
        "payment-total-changed"
    };

    let (title, hint) = match warning {
        PaymentWarning::TotalChanged => {
            (t!(c, changed, amount = due), "payment-total-changed-hint")
        }
        PaymentWarning::UnfinishedChange => (
            c.localize("payment-approval-pending").to_owned(),
            "payment-approval-pending-hint",
        ),
    };

    let back = if warning == PaymentWarning::UnfinishedChange {
        "payment-wait"
    } else {
        "action-back"
    };
    let proceed = attempt.label(c.model);

    Banner::new(
        BannerKind::Warning,
        Icon::TriangleAlert,
        &title,
        c.localize(hint),
    )
    .back(c.labeled(back))
    .button(
        Button::new(&proceed)
            .key_of(Action::Yes)
            .kind(ButtonKind::Card),
        Message::Do(Action::Yes),
    )
    .show(c, rect);
}

fn has_connected_terminal(c: &Canvas<'_>) -> bool {
    let view = c.model.view.as_ref();
    view.is_some_and(|view| view.tenders.terminal == CardTerminalKind::Integrated)
}

/// Asks for the outcome on the standalone terminal. `amount` is negative for a refund.
pub fn show_standalone(c: &mut Canvas<'_>, rect: Rect, amount: Money) {
    let (id, kind, approve) = if amount.is_negative() {
        ("standalone-refund", BannerKind::Refund, ButtonKind::Refund)
    } else {
        ("standalone-charge", BannerKind::Card, ButtonKind::Confirm)
    };

    let is_fallback = !amount.is_negative() && has_connected_terminal(c);
    let title = if is_fallback {
        t!(c, "standalone-fallback", amount = amount)
    } else {
        t!(c, id, amount = amount.abs())
    };
    let approved = format!(
        "{} {}",
        c.localize("standalone-approved"),
        c.format_total(amount.abs())
    );
    let is_taken_over = c.model.cart().is_some_and(|cart| cart.takeovers > 0);
    let hint = if is_taken_over {
        "standalone-taken-over-hint"
    } else if is_fallback {
        "standalone-fallback-hint"
    } else {
        "standalone-hint"
    };

    Banner::new(kind, Icon::CreditCard, &title, c.localize(hint))
        .button(
            c.labeled("standalone-declined").key("Esc"),
            Message::Do(Action::CancelCard),
        )
        .button(
            Button::new(&approved).key_of(Action::Commit).kind(approve),
            Message::Do(Action::Commit),
        )
        .show(c, rect);
}

fn show_failure(c: &mut Canvas<'_>, rect: Rect, failure: CardFailure, amount: Money, reason: &str) {
    let (title, hint) = match (failure, c.model.is_refund()) {
        (CardFailure::Declined, false) => ("card-declined", "card-declined-hint"),
        (CardFailure::Declined, true) => ("card-declined", "card-refund-declined-hint"),
        (CardFailure::NotCompleted, false) => ("card-not-completed", "card-not-completed-hint"),
        (CardFailure::NotCompleted, true) => ("card-not-completed", "card-refund-declined-hint"),
        (CardFailure::OverOfflineLimit, _) => ("card-over-limit", "card-over-limit-hint"),
    };
    let left = c
        .model
        .view
        .as_ref()
        .and_then(|view| view.offline_cards_left);
    let hint = t!(
        c,
        hint,
        amount = amount,
        left = left.unwrap_or(Money::zero(amount.currency()))
    );

    let banner = Banner::new(BannerKind::Stop, Icon::CircleX, c.localize(title), &hint)
        .back(c.labeled("action-back"));
    if failure == CardFailure::OverOfflineLimit {
        let allow = c.labeled("action-allow-offline-cards");
        banner
            .button(allow, Message::Do(Action::AllowOfflineCards))
            .show(c, rect);
        return;
    }

    let rest = banner.show(c, rect);
    c.draw_paragraph(
        rest,
        Align2::LEFT_TOP,
        reason,
        theme::name_bold(),
        c.palette.on_stop,
        2,
    );
}

/// Draws the request that the card terminal is working on, or whose outcome is unknown.
pub fn show_card_request(c: &mut Canvas<'_>, rect: Rect, open: &PendingCardRequest) {
    let amount = c.format_total(open.request.operation.amount());
    let is_charge = matches!(open.request.operation, CardOperation::Pay { .. });
    let cancel = c.labeled("action-cancel-card").key("Esc");

    if open.unknown_reason.is_some() {
        let title = if is_charge {
            "card-maybe-charged"
        } else {
            "card-maybe-refunded"
        };
        let hint = if !is_charge {
            "card-refund-doubt"
        } else if has_connected_terminal(c) {
            "card-doubt"
        } else {
            "card-doubt-no-terminal"
        };
        let text = t!(c, hint, amount = amount);

        Banner::new(
            BannerKind::Warning,
            Icon::CircleQuestionMark,
            c.localize(title),
            &text,
        )
        .button(cancel, Message::Do(Action::CancelCard))
        .button(
            c.labeled("action-resolve-card-later")
                .kind(ButtonKind::Card),
            Message::Do(Action::AbandonCardPayment),
        )
        .show(c, rect);
        return;
    }

    let prompt = c
        .model
        .view
        .as_ref()
        .and_then(|view| view.terminal_prompt.as_deref());
    let text = if open.canceled {
        c.localize("card-cancelling")
    } else {
        prompt.unwrap_or(c.localize("card-waiting"))
    };

    let (kind, label) = if is_charge {
        (BannerKind::Card, "action-card")
    } else {
        (BannerKind::Refund, "refund-key-card")
    };
    let title = format!("{} {amount}", c.localize(label));
    Banner::new(kind, Icon::CreditCard, &title, text)
        .button(cancel, Message::Do(Action::CancelCard))
        .show(c, rect);
}

/// Draws the notice that the lane's process is not running.
pub fn show_lane_down(c: &mut Canvas<'_>, rect: Rect) {
    let text = &c.model.lane_down_text();
    let mut banner = Banner::new(
        BannerKind::Stop,
        Icon::Unplug,
        c.localize("register-down"),
        text,
    )
    .button(c.labeled("closed-shut-down"), Message::Do(Action::ShutDown));
    if !c.model.outbox.is_empty() && c.model.screen_state() == ScreenState::Sale {
        banner = banner.back(c.labeled("register-down-discard"));
    }
    banner.show(c, rect);
}
