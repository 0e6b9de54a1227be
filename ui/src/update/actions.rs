//! Handles the function keys and menu entries.

use api::{Query, ReceiptVariant};
use model::{
    CartCommand, Command, CustomerCommand, DocumentKind, DrawerCommand, ItemCommand, LineCommand,
    PaymentMethod, PricingCommand, Refusal, SessionCommand, TenderCommand,
};

use super::{
    close_panels, enter, lists, open_form, open_panel, pay, refuse, send, send_query, show_info,
};
use crate::commands::{Action, Menu, ScreenState};
use crate::entry::is_barcode;
use crate::form::{Choice, FormKind};
use crate::message::Effect;
use crate::numbers::normalize_number;
use crate::panel::{ListKind, Panel};
use crate::state::{ColorScheme, Job, Model, TextScale};

/// Quantities above this limit must be confirmed.
const PLAUSIBLE_QUANTITY_MAX: f64 = 99.0;
const GTIN_DIGITS_MAX: usize = 14;

pub(super) fn perform_action(model: &mut Model, action: Action) {
    match action {
        Action::Help => match model.panels.last() {
            Some(Panel::Help) => close_panels(model),
            _ => open_panel(model, Panel::Help),
        },
        Action::Find => lists::open_item_search(model),
        Action::Quantity => change_quantity(model),
        Action::Customer => choose_customer(model),
        Action::Price => change_price(model),
        Action::SuspendOrResume => suspend_or_resume(model),
        Action::Returns => start_return(model),
        Action::PriceCheck => price_check(model),
        Action::Total | Action::Card => pay::handle_payment_key(model, action),
        Action::VoidLast => pay::void_last(model),
        Action::More => toggle_menu(model, Menu::More),
        Action::OtherTenders => toggle_menu(model, Menu::Pay),
        Action::Drawer => toggle_menu(model, Menu::Drawer),
        Action::Day => toggle_menu(model, Menu::Day),
        Action::Print => print(model, ReceiptVariant::Receipt),
        Action::GiftReceipt => print(model, ReceiptVariant::GiftReceipt),
        Action::Email => email(model),
        Action::Approvals => lists::open_approvals(model),
        Action::Status => lists::open_status(model),
        Action::Invite => await_reply(model, Query::Invite),
        Action::ContinueWithoutLanes if model.is_waiting_for_lanes() => {
            open_form(model, FormKind::ContinueWithoutLanes)
        }
        Action::ContinueWithoutLanes => show_info(model, "told-not-waiting", &[], ""),
        Action::ImportItems => lists::open_list(model, ListKind::ItemImport, Query::ItemFiles),
        Action::AddItem => add_last_unknown_item(model),
        Action::ExplainPrice => {
            lists::open_list(model, ListKind::PriceExplanation, Query::ExplainPrice)
        }
        Action::TakeOver => lists::open_list(model, ListKind::OpenSales, Query::OpenSales),
        Action::Exceptions => lists::open_exceptions(model),
        Action::Purchases => match customer_number(model) {
            Some(customer) => {
                lists::open_list(model, ListKind::Purchases, Query::Purchases { customer })
            }
            None => refuse(model, &Refusal::NoCustomer),
        },
        Action::ReportX => await_reply(model, Query::ReportX),
        Action::LastReceipt => match model.receipt_lookup_key() {
            Some(receipt) => await_reply(model, Query::Receipt { receipt }),
            None => show_info(model, "told-no-receipt", &[], ""),
        },
        Action::ReceiptByNumber => open_form(model, FormKind::Receipt),
        Action::VoidReceipt => match model.receipt_lookup_key() {
            Some(receipt) => open_form(model, FormKind::VoidReceipt { receipt }),
            None => show_info(model, "told-no-receipt", &[], ""),
        },
        Action::RedirectPrinting => await_reply(model, Query::RedirectPrintJobs),
        Action::ReturnItems => enter::return_items(model),
        _ => perform_other(model, action),
    }
}

/// Returns whether an action must be queued because it depends on the result of all earlier input.
pub(super) fn must_be_queued(action: Action) -> bool {
    matches!(
        action,
        Action::Quantity
            | Action::VoidLine
            | Action::Price
            | Action::SuspendOrResume
            | Action::Total
            | Action::Card
            | Action::VoidLast
    )
}

/// Handles the remaining actions, which change a window setting, send a command or open a form.
fn perform_other(model: &mut Model, action: Action) {
    match action {
        Action::Fullscreen => model.effects.push(Effect::ToggleFullscreen),
        Action::Lock => {
            close_panels(model);
            model.signing_in = None;
            model.notice = None;
            model.locked = true;
        }
        Action::CustomerDisplay => {
            model.appearance.customer_display = !model.appearance.customer_display
        }
        Action::Calibrate => {
            let width = model
                .appearance
                .card_width
                .unwrap_or(super::CARD_WIDTH_DEFAULT);
            open_panel(model, Panel::Calibration { width });
        }
        Action::ColorScheme => {
            model.appearance.scheme = match model.appearance.scheme {
                ColorScheme::Light => ColorScheme::Dark,
                ColorScheme::Dark => ColorScheme::Contrast,
                ColorScheme::Contrast => ColorScheme::Light,
            }
        }
        Action::TextSize => {
            model.appearance.scale = match model.appearance.scale {
                TextScale::Normal => TextScale::Large,
                TextScale::Large => TextScale::Largest,
                TextScale::Largest => TextScale::Normal,
            }
        }
        _ => match immediate_command(model, action) {
            Some(command) => {
                close_panels(model);
                send(model, command);
            }
            None => open_form_for(model, action),
        },
    }
}

/// Returns the command for an action that needs no further input.
fn immediate_command(model: &Model, action: Action) -> Option<Command> {
    let tender = |with| Command::Tender(TenderCommand::Tender { with, amount: None });
    Some(match action {
        Action::SignOut => Command::Session(SessionCommand::SignOut),
        Action::Reprice => Command::Pricing(PricingCommand::Reprice),
        Action::UnsetCustomer => Command::Customer(CustomerCommand::UnsetCustomer),
        Action::CancelPayment => Command::Tender(TenderCommand::CancelTender),
        Action::CancelCard => Command::Tender(TenderCommand::CancelCard),
        Action::Points => tender(PaymentMethod::Points),
        // When a refund is issued as store credit, the lane assigns the store credit number.
        Action::StoreCredit if model.balance_due().is_some_and(|rest| rest.is_negative()) => {
            tender(PaymentMethod::StoreCredit {
                number: String::new(),
            })
        }
        Action::Account => tender(PaymentMethod::Account),
        Action::Training if model.is_training() => Command::Session(SessionCommand::EndTraining),
        Action::Training => Command::Session(SessionCommand::BeginTraining),
        Action::OpenDay => Command::Drawer(DrawerCommand::OpenDay { day: None }),
        _ => return None,
    })
}

/// Opens the form that collects the input for an action.
fn open_form_for(model: &mut Model, action: Action) {
    let Some(view) = model.view.clone() else {
        return;
    };
    let line = model.current_line().map(|line| line.number);
    let customer = customer_number(model);
    let taxes = tax_choices(model);
    let save_document = |kind| FormKind::SaveDocument { kind };
    let confirm = |title_id, command| FormKind::Confirm { title_id, command };
    let form_kind = match (action, line, customer) {
        (Action::Tax, Some(line), _) => FormKind::Tax { line, taxes },
        (Action::Tax, None, _) => return refuse(model, &Refusal::NoSale),
        (Action::Note, ..) => FormKind::Note {
            line: model.selected,
        },
        (Action::Reference, ..) => FormKind::Reference,
        (Action::SaveQuote, ..) => save_document(DocumentKind::Quote),
        (Action::SaveOrder, ..) => save_document(DocumentKind::Order),
        (Action::VoidSale, ..) if model.cart().is_none() => return refuse(model, &Refusal::NoSale),
        (Action::VoidSale, ..) => FormKind::VoidSale,
        (Action::OpenDrawer, ..) => FormKind::OpenDrawer,
        (Action::AssignDrawer, ..) => FormKind::AssignDrawer,
        (Action::NoSale, ..) => FormKind::NoSale,
        (Action::CashDrop, ..) => FormKind::CashDrop,
        (Action::PayIn, ..) => FormKind::PayIn,
        (Action::PayOut, ..) => FormKind::PayOut,
        (Action::CountDrawer, ..) => FormKind::CountDrawer {
            currency: view.currency,
            foreign: view.foreign_cash.clone(),
        },
        (Action::ReportZ, ..) => confirm("do-report-z", Command::Drawer(DrawerCommand::ReportZ)),
        (Action::CloseDay, ..) => confirm("do-close-day", Command::Drawer(DrawerCommand::CloseDay)),
        (Action::CloseStore, ..) => confirm(
            "do-close-store",
            Command::Drawer(DrawerCommand::CloseStore { day: None }),
        ),
        (Action::Stock, ..) => FormKind::Stock,
        (Action::GiftCard, ..) => FormKind::GiftCard,
        (Action::Voucher, ..) => FormKind::Voucher,
        (Action::StoreCredit, ..) => FormKind::StoreCredit,
        (Action::Check, ..) => FormKind::Check,
        (Action::Ebt, ..) => FormKind::Ebt,
        (Action::ConfirmDate, ..) => FormKind::ConfirmDate,
        (Action::ForeignCash, ..) if view.foreign_cash.is_empty() => {
            return show_info(model, "told-no-foreign-cash", &[], "");
        }
        (Action::ForeignCash, ..) => FormKind::ForeignCash {
            currencies: view.foreign_cash.clone(),
        },
        (Action::PriceForTender, ..) => FormKind::PriceForTender,
        (Action::RefundToOtherTender, ..) => FormKind::RefundToOtherTender,
        (Action::AbandonCardPayment, ..) => FormKind::AbandonCardPayment,
        (Action::NewCustomer, ..) => FormKind::NewCustomer,
        (Action::ChangeCustomer, ..) => return lists::open_customer_search(model, "", false),
        (Action::PayAccount, ..) => FormKind::PayAccount,
        (Action::EditCustomer, _, Some(customer)) => FormKind::EditCustomer { customer },
        (Action::MergeCustomer, _, Some(customer)) => FormKind::MergeCustomer { customer },
        (Action::EraseCustomer, _, Some(customer)) => FormKind::EraseCustomer { customer },
        (Action::EditCustomer | Action::MergeCustomer | Action::EraseCustomer, _, None) => {
            return refuse(model, &Refusal::NoCustomer);
        }
        (Action::ReturnWithoutReceipt, ..) => FormKind::ReturnWithoutReceipt,
        (Action::BottleReturn, ..) => FormKind::BottleReturn,
        _ => return,
    };
    open_form(model, form_kind);
}

fn toggle_menu(model: &mut Model, menu: Menu) {
    match model.panels.last() {
        Some(Panel::Menu(open)) if *open == menu => close_panels(model),
        _ => {
            if menu != Menu::Drawer && menu != Menu::Day {
                model.panels.clear();
            }
            open_panel(model, Panel::Menu(menu));
        }
    }
}

fn customer_number(model: &Model) -> Option<catalog::CustomerId> {
    let customer = model.cart()?.customer.as_ref();
    customer.map(|(id, _, _)| id.clone())
}

/// Returns the tax choices with the standard tax first and duplicate names removed.
fn tax_choices(model: &Model) -> Vec<Choice> {
    let mut taxes = Vec::from_iter(model.view.iter().flat_map(|view| &view.taxes));
    taxes.sort_by_key(|(id, _)| id.0 != "standard");
    let mut names = std::collections::BTreeSet::new();
    taxes.retain(|(_, name)| names.insert(name.as_str()));
    let choices = taxes.into_iter().map(|(id, name)| Choice {
        label: name.clone(),
        value: id.0.clone(),
    });
    choices.collect()
}

pub(super) fn open_add_item_form(model: &mut Model, code: String) {
    let taxes = tax_choices(model);
    open_form(model, FormKind::NewItem { code, taxes });
}

/// Opens the form to add the most recently scanned unknown item.
fn add_last_unknown_item(model: &mut Model) {
    let unknown = model
        .refused_scans
        .iter()
        .rev()
        .find(|refused| refused.is_unknown);
    match unknown.map(|refused| refused.code.clone()) {
        Some(code) => open_add_item_form(model, code),
        None => show_info(model, "told-scan-first", &[], ""),
    }
}

/// Selects a line and opens its menu. During payment or while a prompt is open, the line is only selected.
pub(super) fn select_line(model: &mut Model, line: u32) {
    let is_free = matches!(model.screen_state(), ScreenState::Sale | ScreenState::Panel);
    model.selected = Some(line);
    if is_free {
        close_panels(model);
        open_panel(model, Panel::Menu(Menu::Line));
    }
}

/// Sends a query whose reply opens a panel or shows a notice.
pub(super) fn await_reply(model: &mut Model, query: Query) {
    let ticket = send_query(model, query);
    model.awaited_reply = Some(ticket);
}

/// Takes the text typed before a key press as that key's argument.
pub(super) fn take_argument(model: &mut Model) -> Option<String> {
    let text = model.entry.text().trim().to_owned();
    (!text.is_empty()).then(|| {
        model.entry.clear();
        if model.is_searching_items() {
            model.panels.pop();
        }
        text
    })
}

/// Takes the number typed before a key press. Any other text is left in the input line.
pub(super) fn take_number(model: &mut Model) -> Option<String> {
    let text = model.entry.text().trim();
    let number = normalize_number(text).filter(|_| !is_barcode(text))?;
    model.entry.clear();
    Some(number)
}

pub(super) fn is_plausible_quantity(quantity: &str) -> bool {
    quantity
        .parse::<f64>()
        .is_ok_and(|pieces| pieces <= PLAUSIBLE_QUANTITY_MAX)
}

fn change_quantity(model: &mut Model) {
    let Some(line) = model.current_line().map(|line| line.number) else {
        return refuse(model, &Refusal::NoSale);
    };
    match take_number(model) {
        Some(quantity) => set_quantity(model, line, quantity, Action::Quantity),
        None => open_form(model, FormKind::Quantity { line }),
    }
}

/// Sets a line's quantity. If the quantity is implausible, the cashier must first confirm it by triggering
/// `confirm_action`.
pub(super) fn set_quantity(model: &mut Model, line: u32, quantity: String, confirm_action: Action) {
    // The new quantity applies to the whole display row, which may hold several lines. Keep the row's other
    // lines as long as they add up to less than the new quantity, and void the rest.
    let mut own = quantity.parse::<i64>().ok().filter(|pieces| *pieces > 0);
    let others = model
        .row_containing(line)
        .into_iter()
        .filter(|other| other.number != line);
    let others: Vec<_> = others
        .filter_map(|other| Some((other.number, other.quantity.pieces()?)))
        .collect();
    for (line, pieces) in others {
        match &mut own {
            Some(own) if *own > pieces => *own -= pieces,
            Some(_) => send(model, Command::Line(LineCommand::VoidLine { line })),
            None => {}
        }
    }
    let command = Command::Line(LineCommand::SetQuantity {
        line,
        quantity: own.map_or_else(|| quantity.clone(), |own| own.to_string()),
        reason: None,
    });
    if is_plausible_quantity(&quantity) {
        send(model, command)
    } else {
        show_info(
            model,
            "sure-quantity",
            &[("count", &quantity)],
            "sure-again",
        );
        model.confirm = Some((confirm_action, Job::Send(command)));
    }
}

/// Voids the selected line, or restores the line that was just voided.
pub(super) fn void_or_restore_line(model: &mut Model, voided_line: Option<u32>) {
    if let Some(line) = voided_line {
        model.notice = None;
        return super::queue(model, Job::Restore { line });
    }
    let Some(line) = model.current_line().cloned() else {
        return refuse(model, &Refusal::NoSale);
    };
    // Move the selection to a neighboring line instead of jumping to the end of the sale.
    let lines: Vec<u32> = model.lines().iter().map(|line| line.number).collect();
    let at = lines
        .iter()
        .position(|number| *number == line.number)
        .unwrap_or(0);
    let is_marked = model.selected.is_some();
    model.selected = if is_marked {
        lines
            .get(at + 1)
            .or(at.checked_sub(1).and_then(|at| lines.get(at)))
            .copied()
    } else {
        None
    };
    send(
        model,
        Command::Line(LineCommand::VoidLine { line: line.number }),
    );
    model.just_voided_line = Some(line.number);
}

/// Restores a voided line by selling its item again. This works only if the code and quantity are enough to
/// recreate the line.
pub(super) fn restore_line(model: &mut Model, number: u32) {
    let mut lines = model.cart().into_iter().flat_map(|cart| &cart.lines);
    let Some(line) = lines
        .find(|line| line.number == number && line.voided)
        .cloned()
    else {
        return;
    };
    let quantity = match line.quantity.pieces() {
        // If the quantity is embedded in the code, it cannot be set separately. That may be the case for a
        // code longer than a GTIN, which can contain a count. It is also the case for a weighed item's
        // barcode, which contains the weight.
        Some(pieces) => (line.code.len() <= GTIN_DIGITS_MAX).then(|| pieces.to_string()),
        None => (!is_barcode(&line.code) && line.detail.tare_grams == 0)
            .then(|| line.quantity.to_string()),
    };
    if quantity.is_none() || line.price_override.is_some() || line.detail.returned.is_some() {
        return show_info(
            model,
            "told-enter-again",
            &[("item", &line.description)],
            "",
        );
    }
    let code = line.code.clone();
    send(model, Command::Item(ItemCommand::Scan { code, quantity }));
}

fn choose_customer(model: &mut Model) {
    if let Some(search_text) = take_argument(model) {
        return lists::open_customer_search(model, &search_text, true);
    }
    match customer_number(model) {
        Some(_) => toggle_menu(model, Menu::Customer),
        None => lists::open_customer_search(model, "", false),
    }
}

fn change_price(model: &mut Model) {
    let Some(line) = model.current_line().map(|line| line.number) else {
        return refuse(model, &Refusal::NoSale);
    };
    // A price change applies to a single line. Selecting the line splits its display row into separate lines.
    if model.row_containing(line).len() > 1 {
        model.selected = Some(line);
    }
    let text = model.entry.text().trim().to_owned();
    let typed = match text.strip_suffix('%') {
        Some(percent) => normalize_number(percent).map(|percent| format!("{percent}%")),
        None => normalize_number(&text).filter(|_| !is_barcode(&text)),
    };
    open_form(
        model,
        match typed {
            Some(typed) => FormKind::PriceReason { line, typed },
            None => FormKind::Price { line },
        },
    );
}

/// Suspends the open sale, or resumes a suspended one if no sale is open.
fn suspend_or_resume(model: &mut Model) {
    if let Some(text) = take_argument(model) {
        let lane = model.view.as_ref().map_or(0, |view| view.lane_number);
        let ticket = if text.bytes().all(|b| b.is_ascii_digit()) {
            format!("S{lane}-{text}")
        } else {
            text.to_uppercase()
        };
        return send(model, Command::Cart(CartCommand::Resume { ticket }));
    }
    close_panels(model);
    match model.cart() {
        Some(_) => send(model, Command::Cart(CartCommand::Suspend)),
        None => lists::open_suspended_sales(model),
    }
}

fn start_return(model: &mut Model) {
    match take_argument(model) {
        Some(receipt) => await_reply(model, Query::Receipt { receipt }),
        None => toggle_menu(model, Menu::Returns),
    }
}

fn price_check(model: &mut Model) {
    match take_argument(model) {
        Some(code) => await_reply(model, Query::Price { code }),
        None => open_form(model, FormKind::PriceCheck),
    }
}

fn email(model: &mut Model) {
    let Some((receipt, name)) = model.current_receipt().zip(model.receipt_lookup_key()) else {
        return show_info(model, "told-no-receipt", &[], "");
    };
    let form_kind = FormKind::Email {
        receipt: name,
        has_customer: receipt.customer.is_some(),
    };
    open_form(model, form_kind);
}

fn print(model: &mut Model, variant: ReceiptVariant) {
    match model.receipt_lookup_key() {
        Some(receipt) => await_reply(model, Query::Print { receipt, variant }),
        None => show_info(model, "told-no-receipt", &[], ""),
    }
}
