//! Handles the panels of a payment: the other payment methods, warnings and the standalone card terminal.

use model::PaymentMethod;

use super::{enter, handle_action, pay, tender_form};
use crate::commands::Action;
use crate::panel::Panel;
use crate::payment::{MethodEntry, PaymentPanel};
use crate::state::Model;

/// Shows a panel in place of any other payment panel. Text that is being typed or scanned is kept.
pub(super) fn show(model: &mut Model, panel: PaymentPanel) {
    close(model);
    let typing = model.entry.take();
    model.open_panel(Panel::Payment(panel));
    model.entry.push(&typing);
    // The panel may replace another one, so a touch that was aimed at that one must not count.
    model.panel_shown_ms = model.clock_ms;
}

pub(super) fn close(model: &mut Model) {
    model
        .panels
        .retain(|panel| !matches!(panel, Panel::Payment(_)));
}

/// Opens or closes the list of other payment methods. An amount that was typed applies to the chosen method.
pub(super) fn toggle_methods(model: &mut Model) {
    if matches!(model.payment_panel(), Some(PaymentPanel::Methods { .. })) {
        return model.close_panels();
    }
    if !pay::has_unapplied_input(model)
        && let Ok(amount) = pay::take_amount(model)
    {
        let entries = model.payment_methods();
        show(model, PaymentPanel::Methods { entries, amount });
    }
}

/// Starts a payment with the method that an action stands for.
pub(super) fn start_method(model: &mut Model, action: Action) {
    let amount = model.listed_amount();
    let number = String::new();
    match action {
        Action::Points => pay::request(model, Some(PaymentMethod::Points), amount),
        Action::Account => pay::request(model, Some(PaymentMethod::Account), amount),
        Action::Ebt => tender_form::open(model, PaymentMethod::Ebt, amount),
        Action::GiftCard => tender_form::open(model, PaymentMethod::GiftCard { number }, amount),
        Action::Voucher => tender_form::open(model, PaymentMethod::Voucher { number }, amount),
        Action::Check => tender_form::open(model, PaymentMethod::Check { number }, amount),
        // The lane assigns the number of a new store credit.
        Action::StoreCredit if model.is_refund() => {
            pay::request(model, Some(PaymentMethod::StoreCredit { number }), amount);
        }
        Action::ForeignCash => {
            let rates = model
                .view
                .iter()
                .flat_map(|view| &view.tenders.foreign_rates);
            let entries = Vec::from_iter(rates.map(|rate| MethodEntry::Foreign(rate.currency)));
            match entries.as_slice() {
                [] => model.inform("notice-no-foreign-cash"),
                [only] => choose(model, only.clone(), amount),
                _ => show(model, PaymentPanel::Methods { entries, amount }),
            }
        }
        _ => tender_form::open(model, PaymentMethod::StoreCredit { number }, amount),
    }
}

fn choose(model: &mut Model, entry: MethodEntry, amount: Option<String>) {
    match entry {
        MethodEntry::Do(action) => handle_action(model, action),
        MethodEntry::Custom(name) => {
            pay::request(model, Some(PaymentMethod::Custom { name }), amount)
        }
        MethodEntry::Foreign(currency) => {
            let currency = currency.to_string();
            tender_form::open(model, PaymentMethod::ForeignCash { currency }, amount);
        }
    }
}

/// Handles a touch on the panel's entry or button with this index.
pub(super) fn pick(model: &mut Model, panel: PaymentPanel, place: usize) {
    match (panel, place) {
        (PaymentPanel::Methods { entries, amount }, _) => {
            if let Some(entry) = entries.into_iter().nth(place) {
                choose(model, entry, amount);
            }
        }
        (PaymentPanel::Confirm { warning, attempt }, 0) => pay::confirm(model, warning, attempt),
        (PaymentPanel::Standalone { attempt }, 0) => pay::proceed(model, attempt, None),
        (PaymentPanel::Standalone { attempt }, 1) => pay::show_decline(model, attempt.money(), ""),
        _ => {}
    }
}

/// Handles Enter.
pub(super) fn submit(model: &mut Model, panel: PaymentPanel) {
    let text = model.entry.text().trim().to_owned();
    let number = text.parse::<usize>();
    match (panel, number) {
        (PaymentPanel::Methods { .. }, _) if text.is_empty() => {}
        // Nobody has chosen cash, and the number may be an item's.
        (PaymentPanel::Declined { .. }, _) if model.typed_amount().is_some() => {
            model.entry.clear();
            model.warn("payment-choose-method");
        }
        (PaymentPanel::Declined { .. }, _) => {
            close(model);
            enter::submit(model);
        }
        (panel, _) if text.is_empty() => pick(model, panel, 0),
        (panel @ PaymentPanel::Methods { .. }, Ok(number @ 1..=99))
        | (panel @ PaymentPanel::Standalone { .. }, Ok(number @ 2)) => {
            model.entry.clear();
            pick(model, panel, number - 1);
        }
        (PaymentPanel::Standalone { .. }, _) => {
            model.entry.clear();
            model.warn("not-answered");
        }
        _ => {
            close(model);
            enter::submit_item(model);
        }
    }
}
