//! What the function keys and the keys of menus do.

use api::{Paper, Query};
use sale::{Command, DocumentKind, PayWith, Refusal};

use super::{ask, close_panels, enter, lists, open, open_form, pay, refuse, send, tell};
use crate::commands::{Action, Menu, Situation};
use crate::entry::is_barcode;
use crate::form::{Choice, Purpose};
use crate::message::Effect;
use crate::model::{Job, Model, Scheme, TextScale};
use crate::numbers::plain;
use crate::panel::{ListOf, Panel};

/// From how many pieces on a quantity is asked about once more.
const PIECES_LIKELY_MAX: f64 = 99.0;
const GTIN_DIGITS_MAX: usize = 14;

pub(super) fn act(model: &mut Model, action: Action) {
    match action {
        Action::Help => match model.panels.last() {
            Some(Panel::Help) => close_panels(model),
            _ => open(model, Panel::Help),
        },
        Action::Find => lists::find(model),
        Action::Quantity => quantity(model),
        Action::Customer => customer(model),
        Action::Price => price(model),
        Action::Hold => hold(model),
        Action::Returns => returns(model),
        Action::PriceCheck => price_check(model),
        Action::Total | Action::Card => pay::pressed(model, action),
        Action::TakeBack => pay::take_last_back(model),
        Action::More => menu(model, Menu::More),
        Action::OtherWays => menu(model, Menu::Pay),
        Action::Drawer => menu(model, Menu::Drawer),
        Action::Day => menu(model, Menu::Day),
        Action::Print => print(model, Paper::Receipt),
        Action::GiftReceipt => print(model, Paper::GiftReceipt),
        Action::Email => email(model),
        Action::Approvals => lists::approvals(model),
        Action::State => lists::state(model),
        Action::Invite => await_answer(model, Query::Invite),
        Action::ImportGoods => lists::open_list(model, ListOf::Goods, Query::GoodsFiles),
        Action::NameItem => name_item(model),
        Action::Why => lists::open_list(model, ListOf::Why, Query::Why),
        Action::TakeOver => lists::open_list(model, ListOf::OpenSales, Query::OpenSales),
        Action::Exceptions => lists::exceptions(model),
        Action::Purchases => match customer_number(model) {
            Some(customer) => {
                lists::open_list(model, ListOf::Purchases, Query::Purchases { customer })
            }
            None => refuse(model, &Refusal::NoCustomer),
        },
        Action::ReportX => await_answer(model, Query::ReportX),
        Action::LastReceipt => match model.receipt_name() {
            Some(receipt) => await_answer(model, Query::Receipt { receipt }),
            None => tell(model, "told-no-receipt", &[], ""),
        },
        Action::ReceiptByNumber => open_form(model, Purpose::Receipt),
        Action::VoidReceipt => match model.receipt_name() {
            Some(receipt) => open_form(model, Purpose::VoidReceipt { receipt }),
            None => tell(model, "told-no-receipt", &[], ""),
        },
        Action::PrintElsewhere => await_answer(model, Query::PrintElsewhere),
        Action::TakeGoodsBack => enter::take_goods_back(model),
        _ => window(model, action),
    }
}

/// Whether a key is about the sale as everything entered before it will have left it.
pub(super) fn wants_its_turn(action: Action) -> bool {
    matches!(
        action,
        Action::Quantity
            | Action::Strike
            | Action::Price
            | Action::Hold
            | Action::Total
            | Action::Card
            | Action::TakeBack
    )
}

/// What concerns the window alone, and what needs no answers.
fn window(model: &mut Model, action: Action) {
    match action {
        Action::Fullscreen => model.effects.push(Effect::ToggleFullscreen),
        Action::Lock => {
            close_panels(model);
            model.signing_in = None;
            model.notice = None;
            model.locked = true;
        }
        Action::CustomerDisplay => model.look.customer_display = !model.look.customer_display,
        Action::Calibrate => {
            let width = model.look.card_width.unwrap_or(super::CARD_WIDTH_USUAL);
            open(model, Panel::Calibration { width });
        }
        Action::Look => {
            model.look.scheme = match model.look.scheme {
                Scheme::Light => Scheme::Dark,
                Scheme::Dark => Scheme::Contrast,
                Scheme::Contrast => Scheme::Light,
            }
        }
        Action::Letters => {
            model.look.scale = match model.look.scale {
                TextScale::Plain => TextScale::Large,
                TextScale::Large => TextScale::Largest,
                TextScale::Largest => TextScale::Plain,
            }
        }
        _ => match command_of(model, action) {
            Some(command) => {
                close_panels(model);
                send(model, command);
            }
            None => ask_first(model, action),
        },
    }
}

/// The commands that need no answers.
fn command_of(model: &Model, action: Action) -> Option<Command> {
    let tender = |with| Command::Tender { with, amount: None };
    Some(match action {
        Action::SignOut => Command::SignOut,
        Action::NewestPrices => Command::Requote,
        Action::UnsetCustomer => Command::UnsetCustomer,
        Action::GiveAllBack => Command::CancelTender,
        Action::CancelCard => Command::CancelCard,
        Action::Points => tender(PayWith::Points),
        // A note that is given out gets its number from the lane.
        Action::CreditNote if model.rest().is_some_and(|rest| rest.is_negative()) => {
            tender(PayWith::StoreCredit {
                number: String::new(),
            })
        }
        Action::Account => tender(PayWith::Account),
        Action::Training if model.is_training() => Command::EndTraining,
        Action::Training => Command::BeginTraining,
        Action::OpenDay => Command::OpenDay { day: None },
        _ => return None,
    })
}

/// Opens what has to be answered before it can be done.
fn ask_first(model: &mut Model, action: Action) {
    let Some(view) = model.view.clone() else {
        return;
    };
    let line = model.marked().map(|line| line.number);
    let customer = customer_number(model);
    let taxes = tax_choices(model);
    let keep = |kind| Purpose::Keep { kind };
    let sure = |text, command| Purpose::Sure { text, command };
    let purpose = match (action, line, customer) {
        (Action::Tax, Some(line), _) => Purpose::Tax { line, taxes },
        (Action::Tax, None, _) => return refuse(model, &Refusal::NoSale),
        (Action::Note, ..) => Purpose::Note {
            line: model.selected,
        },
        (Action::Reference, ..) => Purpose::Reference,
        (Action::KeepQuote, ..) => keep(DocumentKind::Quote),
        (Action::KeepOrder, ..) => keep(DocumentKind::Order),
        (Action::VoidSale, ..) if model.cart().is_none() => return refuse(model, &Refusal::NoSale),
        (Action::VoidSale, ..) => Purpose::VoidSale,
        (Action::OpenDrawer, ..) => Purpose::OpenDrawer,
        (Action::AssignDrawer, ..) => Purpose::AssignDrawer,
        (Action::NoSale, ..) => Purpose::NoSale,
        (Action::Drop, ..) => Purpose::Drop,
        (Action::PayIn, ..) => Purpose::PayIn,
        (Action::PayOut, ..) => Purpose::PayOut,
        (Action::CountDrawer, ..) => Purpose::CountDrawer {
            currency: view.currency,
            foreign: view.foreign_cash.clone(),
        },
        (Action::ReportZ, ..) => sure("do-report-z", Command::ReportZ),
        (Action::CloseDay, ..) => sure("do-close-day", Command::CloseDay),
        (Action::CloseStore, ..) => sure("do-close-store", Command::CloseStore { day: None }),
        (Action::Stock, ..) => Purpose::Stock,
        (Action::GiftCard, ..) => Purpose::GiftCard,
        (Action::Voucher, ..) => Purpose::Voucher,
        (Action::CreditNote, ..) => Purpose::CreditNote,
        (Action::Cheque, ..) => Purpose::Cheque,
        (Action::FoodStamps, ..) => Purpose::FoodStamps,
        (Action::ConfirmDate, ..) => Purpose::ConfirmDate,
        (Action::ForeignCash, ..) if view.foreign_cash.is_empty() => {
            return tell(model, "told-no-foreign-cash", &[], "");
        }
        (Action::ForeignCash, ..) => Purpose::ForeignCash {
            currencies: view.foreign_cash.clone(),
        },
        (Action::PriceWith, ..) => Purpose::PriceWith,
        (Action::RefundOtherwise, ..) => Purpose::RefundOtherwise,
        (Action::LeaveCard, ..) => Purpose::LeaveCard,
        (Action::NewCustomer, ..) => Purpose::NewCustomer,
        (Action::OtherCustomer, ..) => return lists::customers(model, "", false),
        (Action::PayAccount, ..) => Purpose::PayAccount,
        (Action::EditCustomer, _, Some(customer)) => Purpose::EditCustomer { customer },
        (Action::MergeCustomer, _, Some(customer)) => Purpose::MergeCustomer { customer },
        (Action::EraseCustomer, _, Some(customer)) => Purpose::EraseCustomer { customer },
        (Action::EditCustomer | Action::MergeCustomer | Action::EraseCustomer, _, None) => {
            return refuse(model, &Refusal::NoCustomer);
        }
        (Action::ReturnLoose, ..) => Purpose::ReturnLoose,
        (Action::Empties, ..) => Purpose::Empties,
        _ => return,
    };
    open_form(model, purpose);
}

fn menu(model: &mut Model, menu: Menu) {
    match model.panels.last() {
        Some(Panel::Menu(open)) if *open == menu => close_panels(model),
        _ => {
            if menu != Menu::Drawer && menu != Menu::Day {
                model.panels.clear();
            }
            open(model, Panel::Menu(menu));
        }
    }
}

fn customer_number(model: &Model) -> Option<catalog::CustomerId> {
    let customer = model.cart()?.customer.as_ref();
    customer.map(|(id, _, _)| id.clone())
}

/// The standard tax first. Of several with one name, one is offered.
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

pub(super) fn name(model: &mut Model, code: String) {
    let taxes = tax_choices(model);
    open_form(model, Purpose::NewItem { code, taxes });
}

/// Names the goods that were scanned last and that nobody knows.
fn name_item(model: &mut Model) {
    let unknown = model
        .refused
        .iter()
        .rev()
        .find(|refused| refused.is_unknown);
    match unknown.map(|refused| refused.code.clone()) {
        Some(code) => name(model, code),
        None => tell(model, "told-scan-first", &[], ""),
    }
}

/// Marks a line and offers what can be done with it. While money is taken, or something must be answered first, it is
/// marked only.
pub(super) fn line_touched(model: &mut Model, line: u32) {
    let is_free = matches!(model.place(), Situation::Sale | Situation::Panel);
    model.selected = Some(line);
    if is_free {
        close_panels(model);
        open(model, Panel::Menu(Menu::Line));
    }
}

/// Asks something whose answer opens a panel, or is said.
pub(super) fn await_answer(model: &mut Model, query: Query) {
    let ticket = ask(model, query);
    model.awaited = Some(ticket);
}

/// What was typed before a key, for its argument.
pub(super) fn argument(model: &mut Model) -> Option<String> {
    let text = model.entry.text().trim().to_owned();
    (!text.is_empty()).then(|| {
        model.entry.clear();
        if model.is_finding() {
            model.panels.pop();
        }
        text
    })
}

/// A number that was typed before a key. What is none stays where it is.
pub(super) fn number(model: &mut Model) -> Option<String> {
    let text = model.entry.text().trim();
    let number = plain(text).filter(|_| !is_barcode(text))?;
    model.entry.clear();
    Some(number)
}

pub(super) fn is_likely(quantity: &str) -> bool {
    quantity
        .parse::<f64>()
        .is_ok_and(|pieces| pieces <= PIECES_LIKELY_MAX)
}

fn quantity(model: &mut Model) {
    let Some(line) = model.marked().map(|line| line.number) else {
        return refuse(model, &Refusal::NoSale);
    };
    match number(model) {
        Some(quantity) => set_quantity(model, line, quantity, Action::Quantity),
        None => open_form(model, Purpose::Quantity { line }),
    }
}

/// Another quantity; where it is hardly meant, `again` has to be pressed once more.
pub(super) fn set_quantity(model: &mut Model, line: u32, quantity: String, again: Action) {
    // The cashier means the whole row. Its other lines stay as far as they fit into the new quantity.
    let mut own = quantity.parse::<i64>().ok().filter(|pieces| *pieces > 0);
    let others = model
        .row_of(line)
        .into_iter()
        .filter(|other| other.number != line);
    let others: Vec<_> = others
        .filter_map(|other| Some((other.number, other.quantity.pieces()?)))
        .collect();
    for (line, pieces) in others {
        match &mut own {
            Some(own) if *own > pieces => *own -= pieces,
            Some(_) => send(model, Command::VoidLine { line }),
            None => {}
        }
    }
    let command = Command::SetQuantity {
        line,
        quantity: own.map_or_else(|| quantity.clone(), |own| own.to_string()),
        reason: None,
    };
    match is_likely(&quantity) {
        true => send(model, command),
        false => {
            tell(
                model,
                "sure-quantity",
                &[("count", &quantity)],
                "sure-again",
            );
            model.confirm = Some((again, Job::Send(command)));
        }
    }
}

/// Takes the marked line out; pressed again, it comes back.
pub(super) fn strike(model: &mut Model, struck: Option<u32>) {
    if let Some(line) = struck {
        model.notice = None;
        return super::queue(model, Job::Restore { line });
    }
    let Some(line) = model.marked().cloned() else {
        return refuse(model, &Refusal::NoSale);
    };
    // The mark goes to the neighbour, and not to another end of the sale.
    let lines: Vec<u32> = model.lines().iter().map(|line| line.number).collect();
    let at = lines
        .iter()
        .position(|number| *number == line.number)
        .unwrap_or(0);
    let is_marked = model.selected.is_some();
    model.selected = match is_marked {
        true => lines
            .get(at + 1)
            .or(at.checked_sub(1).and_then(|at| lines.get(at)))
            .copied(),
        false => None,
    };
    send(model, Command::VoidLine { line: line.number });
    model.struck = Some(line.number);
}

/// Sells a removed line again, if its code and quantity are all that it takes.
pub(super) fn restore(model: &mut Model, number: u32) {
    let mut lines = model.cart().into_iter().flat_map(|cart| &cart.lines);
    let Some(line) = lines
        .find(|line| line.number == number && line.voided)
        .cloned()
    else {
        return;
    };
    let quantity = match line.quantity.pieces() {
        // A longer code may hold a count of its own, and the barcode of weighed goods their weight.
        Some(pieces) => (line.code.len() <= GTIN_DIGITS_MAX).then(|| pieces.to_string()),
        None => (!is_barcode(&line.code) && line.detail.tare_grams == 0)
            .then(|| line.quantity.to_string()),
    };
    if quantity.is_none() || line.price_override.is_some() || line.detail.returned.is_some() {
        return tell(
            model,
            "told-enter-again",
            &[("item", &line.description)],
            "",
        );
    }
    let code = line.code.clone();
    send(model, Command::Scan { code, quantity });
}

fn customer(model: &mut Model) {
    if let Some(words) = argument(model) {
        return lists::customers(model, &words, true);
    }
    match customer_number(model) {
        Some(_) => menu(model, Menu::Customer),
        None => lists::customers(model, "", false),
    }
}

fn price(model: &mut Model) {
    let Some(line) = model.marked().map(|line| line.number) else {
        return refuse(model, &Refusal::NoSale);
    };
    // A price is changed for one line, so its row unfolds.
    if model.row_of(line).len() > 1 {
        model.selected = Some(line);
    }
    let text = model.entry.text().trim().to_owned();
    let typed = match text.strip_suffix('%') {
        Some(percent) => plain(percent).map(|percent| format!("{percent}%")),
        None => plain(&text).filter(|_| !is_barcode(&text)),
    };
    open_form(
        model,
        match typed {
            Some(typed) => Purpose::PriceReason { line, typed },
            None => Purpose::Price { line },
        },
    );
}

/// Puts the sale aside. Without one, a sale that is put aside is taken up.
fn hold(model: &mut Model) {
    if let Some(text) = argument(model) {
        let lane = model.view.as_ref().map_or(0, |view| view.lane_number);
        let slip = match text.bytes().all(|b| b.is_ascii_digit()) {
            true => format!("S{lane}-{text}"),
            false => text.to_uppercase(),
        };
        return send(model, Command::Resume { slip });
    }
    close_panels(model);
    match model.cart() {
        Some(_) => send(model, Command::Suspend),
        None => lists::slips(model),
    }
}

fn returns(model: &mut Model) {
    match argument(model) {
        Some(receipt) => await_answer(model, Query::Receipt { receipt }),
        None => menu(model, Menu::Returns),
    }
}

fn price_check(model: &mut Model) {
    match argument(model) {
        Some(code) => await_answer(model, Query::Price { code }),
        None => open_form(model, Purpose::PriceCheck),
    }
}

fn email(model: &mut Model) {
    let Some((receipt, name)) = model.receipt_in_hand().zip(model.receipt_name()) else {
        return tell(model, "told-no-receipt", &[], "");
    };
    let purpose = Purpose::Email {
        receipt: name,
        has_customer: receipt.customer.is_some(),
    };
    open_form(model, purpose);
}

fn print(model: &mut Model, paper: Paper) {
    match model.receipt_name() {
        Some(receipt) => await_answer(model, Query::Print { receipt, paper }),
        None => tell(model, "told-no-receipt", &[], ""),
    }
}
