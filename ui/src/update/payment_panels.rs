//! Handles the panels of a payment: the other payment methods, and warnings.

use model::PaymentMethod;

use super::{handle_action, pay, tender_form};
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
        Action::Points => tender_form::open(model, PaymentMethod::Points, amount),
        Action::Account => tender_form::open(model, PaymentMethod::Account, amount),
        Action::Ebt => tender_form::open(model, PaymentMethod::Ebt, amount),
        Action::GiftCard => tender_form::open(model, PaymentMethod::GiftCard { number }, amount),
        Action::Voucher => tender_form::open(model, PaymentMethod::Voucher { number }, amount),
        Action::Check => tender_form::open(model, PaymentMethod::Check { number }, amount),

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
            tender_form::open(model, PaymentMethod::Custom { name }, amount)
        }
        MethodEntry::Foreign(currency) => {
            let currency = currency.to_string();
            tender_form::open(model, PaymentMethod::ForeignCash { currency }, amount);
        }
    }
}

/// Handles a touch on the panel's entry or button with this index.
pub(super) fn pick(model: &mut Model, panel: PaymentPanel, place: usize) {
    if let PaymentPanel::Methods { entries, amount } = panel
        && let Some(entry) = entries.into_iter().nth(place)
    {
        choose(model, entry, amount);
    }
}
