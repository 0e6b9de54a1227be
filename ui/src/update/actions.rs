//! Handles the function keys and menu entries.

use api::{Query, ReceiptVariant};
use model::{
    CartCommand, Command, CustomerCommand, ItemCommand, LineCommand, PricingCommand, Refusal,
    SessionCommand, TenderCommand,
};

use super::manager::open_with_access;
use super::{items, lists, manager, open_sheet, pay, payment_panels, questions, values};
use crate::commands::{Action, Menu, ScreenState, command_info};
use crate::entry::{is_all_digits, is_barcode};
use crate::message::Effect;
use crate::panel::{ItemPurpose, ListKind, Panel};
use crate::pending::Check;
use crate::sheets::add_register::AddRegisterSheet;
use crate::sheets::back_office::BackOfficeSheet;
use crate::sheets::backup::BackupSheet;
use crate::sheets::calibration::CalibrationSheet;
use crate::sheets::devices::DevicesSheet;
use crate::sheets::discount::DiscountSheet;
use crate::sheets::drawer_count::DrawerCountSheet;
use crate::sheets::employees::EmployeesSheet;
use crate::sheets::end_of_day::EndOfDaySheet;
use crate::sheets::enrollment::EnrollmentSheet;
use crate::sheets::exceptions::ExceptionsSheet;
use crate::sheets::form::FormSheet;
use crate::sheets::help::HelpSheet;
use crate::sheets::items::ItemsSheet;
use crate::sheets::receipts::ReceiptsSheet;
use crate::sheets::registers::RegistersSheet;
use crate::sheets::stock::StockSheet;
use crate::sheets::wifi::WifiSheet;
use crate::sheets::{customers, receipts, register_forms};
use crate::state::{ColorScheme, Job, Model, NoticeKind, TextScale};

const GTIN_DIGITS_MAX: usize = 14;

/// Shows why the lane would refuse an action, and returns whether it would. While a command is in flight, the
/// lane's keys are out of date.
pub(super) fn is_refused(model: &mut Model, action: Action) -> bool {
    if model.in_flight.is_some() {
        return false;
    }
    let Some(refusal) = model.lane_refusal(action).cloned() else {
        return false;
    };

    model.entry.clear();
    model.refuse(&refusal);
    true
}

pub(super) fn perform_action(model: &mut Model, action: Action) {
    // The lane answers these itself, so that a terminal that was just set up works at once.
    let pays = matches!(action, Action::Total | Action::ExactCash | Action::Card);
    if !pays && is_refused(model, action) {
        return;
    }

    match action {
        Action::Help if model.prompt.is_none() => open_sheet(model, HelpSheet),
        // A search that is already open keeps its purpose.
        Action::Find => lists::open_item_search(model, lists::item_purpose(model)),
        Action::Commit => values::commit(model),
        Action::Yes => values::accept(model),
        Action::Quantity => change_quantity(model),
        Action::VoidLine => void_line(model),
        Action::Undo => undo_void(model),
        Action::DismissScan => {
            if !super::refused_scans::dismiss_newest(model) {
                model.refuse(&Refusal::NoRefusedScan);
            }
        }
        Action::Customer => choose_customer(model),
        Action::Price => change_price(model),
        Action::SuspendOrResume => suspend_or_resume(model),
        Action::Returns => match take_argument(model) {
            Some(receipt) => model.await_reply(Query::Receipt { receipt }),
            None if matches!(model.panels.last(), Some(Panel::Receipt(_))) => {
                super::returns::begin(model)
            }
            None => toggle_menu(model, Menu::Returns),
        },
        Action::PriceCheck => price_check(model),
        Action::Total | Action::Card => pay::handle_payment_key(model, action),
        Action::ExactCash => pay::handle_cash_button(model, None),
        Action::VoidLast => pay::void_last(model),
        Action::More => toggle_menu(model, Menu::More),
        Action::OtherTenders => payment_panels::toggle_methods(model),
        _ if crate::payment::action_tender_kind(action).is_some() => {
            payment_panels::start_method(model, action)
        }
        Action::SaleOptions => toggle_menu(model, Menu::Sale),
        Action::Manager => toggle_menu(model, Menu::Manager),
        Action::DisplaySettings => toggle_menu(model, Menu::Display),
        Action::Drawer => toggle_menu(model, Menu::Drawer),
        Action::Print => print(model, ReceiptVariant::Receipt),
        Action::GiftReceipt => print(model, ReceiptVariant::GiftReceipt),
        Action::Email if !model.is_offered(action) => model.alert(
            NoticeKind::Refused,
            i18n::mail::NO_SERVER.localize(model.locale()),
            "",
        ),
        Action::Email => open_receipt_form(model, receipts::email_form),
        Action::Approvals => super::approvals::show_next_request(model),
        Action::Employees => open_with_access(model, action, EmployeesSheet::default()),
        Action::Status => open_sheet(model, RegistersSheet::default()),
        Action::Devices => open_with_access(model, action, DevicesSheet::default()),
        Action::Wifi => open_with_access(model, action, WifiSheet::default()),
        Action::ShutDown => questions::ask_to_close_window(model),
        Action::Backup => open_with_access(model, action, BackupSheet::default()),
        Action::Enroll => open_with_access(model, action, EnrollmentSheet::default()),
        Action::Invite => open_with_access(model, action, AddRegisterSheet::default()),
        Action::ContinueWithoutLanes if model.can_continue() => {
            open_sheet(model, register_forms::continue_form(model))
        }
        Action::ContinueWithoutLanes => model.inform("notice-not-waiting"),
        Action::AddItem | Action::EditItem => items::open_editor(model, action),
        Action::Items => open_with_access(model, action, ItemsSheet::default()),
        Action::Stock => open_with_access(model, action, StockSheet::default()),
        Action::Safe => open_with_access(model, action, register_forms::safe_form(model)),
        // The lane asks for an approval of a custom amount, once the amount is known.
        Action::CustomAmount => items::sell_custom_amount(model),
        Action::ExplainPrice => {
            lists::open_list(model, ListKind::PriceExplanation, Query::ExplainPrice)
        }
        Action::TakeOver => lists::open_list(model, ListKind::OpenSales, Query::OpenSales),
        Action::Exceptions => open_with_access(model, action, ExceptionsSheet::default()),
        Action::Purchases => match model.customer_id() {
            Some(customer) => {
                lists::open_list(model, ListKind::Purchases, Query::Purchases { customer })
            }
            None => model.refuse(&Refusal::NoCustomer),
        },
        Action::ReportX => {
            if manager::require(model, model.role_for(action), action) {
                let report = api::PrintableReport::X;
                model.close_panels();
                model.await_reply(Query::PrintReport { report });
            }
        }
        Action::EndOfDay if model.is_training() => model.refuse(&Refusal::InTraining),
        Action::EndOfDay => open_with_access(model, action, EndOfDaySheet::default()),
        Action::CountDrawer => open_sheet(model, DrawerCountSheet::default()),
        Action::LastReceipt => query_receipt(model, |receipt| Query::Receipt { receipt }),
        Action::Receipts => open_sheet(model, ReceiptsSheet::default()),
        Action::VoidReceipt => open_receipt_form(model, receipts::void_form),
        Action::RedirectPrinting => model.await_reply(Query::RedirectPrintJobs),
        Action::ReturnItems => super::returns::begin(model),
        Action::RefundAmount | Action::CorrectTender => {
            super::returns::open_correction(model, action)
        }
        Action::AllowOfflineCards => {
            open_with_access(model, action, register_forms::offline_cards_form(model))
        }
        Action::BackOffice if model.sheet().is_some() => {
            manager::require(model, catalog::Role::Manager, action);
        }
        Action::BackOffice => open_sheet(model, BackOfficeSheet::default()),

        // Window settings.
        Action::Fullscreen => model.effects.push(Effect::ToggleFullscreen),
        Action::CustomerDisplay => {
            model.appearance.customer_display = !model.appearance.customer_display
        }
        Action::Calibrate => open_sheet(model, CalibrationSheet::new(model)),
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

        // Commands that need no further input.
        Action::Lock => model.close_and_send(SessionCommand::Lock),
        Action::SignOut => model.close_and_send(SessionCommand::SignOut),
        Action::Reprice => model.close_and_send(PricingCommand::Reprice),
        Action::UnsetCustomer => model.close_and_send(CustomerCommand::UnsetCustomer),
        Action::CancelPayment => model.close_and_send(TenderCommand::CancelTender),
        Action::CancelCard => model.close_and_send(TenderCommand::CancelCard),
        Action::Training if model.is_training() => {
            model.close_and_send(SessionCommand::EndTraining)
        }
        Action::Training => model.close_and_send(SessionCommand::BeginTraining),

        // Forms and searches that collect the input for a command.
        Action::PayIn => open_sheet(model, register_forms::pay_in_form(model)),
        Action::PayOut => open_sheet(model, register_forms::pay_out_form(model)),
        Action::ConfirmDate => open_sheet(model, register_forms::confirm_date_form(model)),
        Action::NewCustomer => open_sheet(model, customers::new_customer_form(model)),
        Action::ChangeCustomer => lists::open_customer_search(model, "", false),
        Action::EditCustomer => match model.customer_id() {
            Some(customer) => open_sheet(model, customers::edit_customer_form(model, customer)),
            None => model.refuse(&Refusal::NoCustomer),
        },
        Action::ReturnWithoutReceipt => {
            open_sheet(model, register_forms::ReturnWithoutReceiptSheet)
        }
        Action::BottleReturn => lists::open_item_search(model, ItemPurpose::BottleReturn),
        _ => questions::ask_for(model, action),
    }
}

/// Returns whether an action must be queued because it depends on the result of all earlier input.
pub(super) fn must_be_queued(action: Action) -> bool {
    matches!(
        action,
        Action::Quantity
            | Action::EditItem
            | Action::CustomAmount
            | Action::VoidLine
            | Action::Price
            | Action::SuspendOrResume
            | Action::Total
            | Action::Card
            | Action::VoidLast
    )
}

fn toggle_menu(model: &mut Model, menu: Menu) {
    match model.panels.last() {
        Some(Panel::Menu(open)) if *open == menu => model.close_panels(),
        _ => {
            // A submenu opens on top of the menu that lists it.
            if menu
                .action()
                .is_none_or(|action| command_info(action).menu.is_none())
            {
                model.panels.clear();
            }
            model.open_panel(Panel::Menu(menu));
        }
    }
}

/// Selects a line and opens its menu. During payment or while a prompt is open, the line is only selected.
pub(super) fn select_line(model: &mut Model, line: u32) {
    super::sheets::close_beside_sale(model);
    let is_free = matches!(model.screen_state(), ScreenState::Sale | ScreenState::Panel);
    model.selected = Some(line);
    if is_free {
        model.close_panels();
        model.open_panel(Panel::Menu(Menu::Line));
    }
}

/// Takes the text typed before a key press as that key's argument.
pub(super) fn take_argument(model: &mut Model) -> Option<String> {
    let text = model.entry.text().trim().to_owned();
    (!text.is_empty()).then(|| {
        model.entry.clear();
        model.close_item_search();
        text
    })
}

fn change_quantity(model: &mut Model) {
    let Some(line) = model.current_line() else {
        return model.refuse(&Refusal::NoSale);
    };

    // Text that is not a number is left in the input line.
    let text = model.entry.text().trim();
    if catalog::Employee::is_valid_pin(text) {
        // This is an item's code or a PIN, which a question would repeat.
        model.entry.clear();
        model.warn("notice-not-a-quantity");
    } else if !is_barcode(text)
        && let Some(quantity) = i18n::parse_decimal(text)
    {
        let label = questions::quantity_label(model, &line, &quantity);
        let check = Check::new(label, model.quantity_doubt(&quantity), &model.entry.take());
        let (line, reason) = (line.number, None);
        values::checked(model, check, |model| {
            model.send(LineCommand::SetQuantity {
                line,
                quantity,
                reason,
            })
        });
    } else {
        questions::ask_quantity(model, line);
    }
}

/// Makes a command that changes one line apply to the whole row that shows the line. The row's lines are merged
/// first, which changes no price, so that the change itself is one command with one approval.
pub(super) fn merge_row_for(model: &mut Model, command: &Command) {
    // Returned lines stay separate, because each refunds its own line of a receipt.
    let can_merge = |row: &model::Row| row.numbers.len() > 1 && row.line.detail.returned.is_none();
    if let Some(line) = command.changed_line()
        && model.sale.row_of(line).is_some_and(can_merge)
    {
        model.send(LineCommand::MergeRow { line });
    }
}

/// Restores the line that was voided last.
fn undo_void(model: &mut Model) {
    let Some(line) = model.voided_lines.pop() else {
        return model.inform("notice-nothing-to-undo");
    };
    model.notice = None;
    model.queue(Job::Restore { line });
}

/// Voids the selected row.
fn void_line(model: &mut Model) {
    let Some(line) = model.current_line() else {
        if !super::refused_scans::dismiss_newest(model) {
            model.refuse(&Refusal::NoSale);
        }
        return;
    };
    // Move the selection to a neighboring line instead of jumping to the end of the sale.
    let lines = model.row_numbers();
    let at = lines
        .iter()
        .position(|number| *number == line.number)
        .unwrap_or(0);
    if model.selected.is_some() {
        model.selected = lines.get(at + 1).or(lines[..at].last()).copied();
    }

    let void = match line.detail.returned {
        Some(_) => LineCommand::VoidRow { line: line.number },
        None => LineCommand::VoidLine { line: line.number },
    };
    model.send(void);
    model.voided_lines.push(line.number);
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

    let mut discounts = model.cart().into_iter().flat_map(|it| &it.terms.discounts);
    if quantity.is_none()
        || discounts.any(|discount| discount.line == Some(number))
        || line.detail.tax_override.is_some()
        || line.is_custom_amount()
        || line.price_override.is_some()
        || line.detail.returned.is_some()
    {
        return model.show_info(
            &t!(model, "notice-enter-again", item = line.description),
            "",
        );
    }

    let code = line.code.clone();
    model.send(ItemCommand::Scan {
        code,
        quantity,
        cart: None,
    });
}

fn choose_customer(model: &mut Model) {
    if let Some(search_text) = take_argument(model) {
        return lists::open_customer_search(model, &search_text, true);
    }
    match model.customer_id() {
        Some(_) => toggle_menu(model, Menu::Customer),
        None => lists::open_customer_search(model, "", false),
    }
}

fn change_price(model: &mut Model) {
    let Some(line) = model.current_line() else {
        return model.refuse(&Refusal::NoSale);
    };
    let typed = model.entry.take();
    open_sheet(
        model,
        DiscountSheet {
            line,
            typed,
            saved_name: None,
        },
    );
}

/// Suspends the open sale, or resumes a suspended one if no sale is open.
fn suspend_or_resume(model: &mut Model) {
    if let Some(text) = take_argument(model) {
        let lane = model.view.as_ref().map_or(0, |view| view.lane_number);
        let ticket = if is_all_digits(&text) {
            format!("S{lane}-{text}")
        } else {
            text.to_uppercase()
        };
        return model.send(CartCommand::Resume { ticket });
    }

    model.close_panels();
    if model.has_sale() {
        model.send(CartCommand::Suspend);
    } else if model.takeover_offer().is_some() {
        super::takeover::accept(model);
    } else {
        lists::open_suspended_sales(model);
    }
}

/// Checks the price of a typed code. A typed name, or nothing, opens the search.
fn price_check(model: &mut Model) {
    if model.entry.is_empty() || lists::is_name(model) {
        lists::open_item_search(model, ItemPurpose::PriceCheck);
    } else if let Some(code) = take_argument(model) {
        model.await_reply(Query::Price { code });
    }
}

/// Opens a form for the receipt on screen, or else for the most recent one.
fn open_receipt_form(model: &mut Model, form: fn(&Model, &model::Receipt, String) -> FormSheet) {
    match model.current_receipt().zip(model.receipt_lookup_key()) {
        Some((receipt, key)) => open_sheet(model, form(model, receipt, key)),
        None => model.inform("notice-no-receipt"),
    }
}

fn print(model: &mut Model, variant: ReceiptVariant) {
    query_receipt(model, |receipt| Query::Print { receipt, variant });
}

/// Sends a query about the receipt on screen, or else about the most recent one.
fn query_receipt(model: &mut Model, query: impl Fn(String) -> Query) {
    match model.receipt_lookup_key() {
        Some(receipt) => model.await_reply(query(receipt)),
        None => model.inform("notice-no-receipt"),
    }
}
