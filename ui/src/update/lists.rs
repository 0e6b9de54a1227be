//! Selection lists and search-as-you-type.

use api::Query;

use super::{open_panel, send_query, show_info};
use crate::commands::{Action, ScreenState, command_info};
use crate::entry::{ItemEntry, is_barcode, parse_item_entry};
use crate::panel::{ListKind, ListPanel, ListRow, Panel, RowAction};
use crate::state::Model;
use crate::status::{approval_summary, status_rows};

/// The minimum length of a search text. Shorter text matches too many items to be useful.
const SEARCH_CHARS_MIN: usize = 2;

/// Updates the search after the input has changed. The item list opens automatically when a name is typed.
pub(super) fn refresh_search(model: &mut Model) {
    let text = model.entry.text().to_owned();
    let is_name = is_name(&text);
    match model.panels.last() {
        Some(Panel::List(list)) if list.kind.is_search() => {
            let is_over = matches!(
                &list.kind,
                ListKind::Items {
                    auto_opened: true,
                    ..
                }
            ) && !is_name;
            if is_over {
                model.panels.pop();
                return;
            }
        }
        None if is_name
            && matches!(
                model.screen_state(),
                ScreenState::Sale | ScreenState::Paying | ScreenState::ChangeDue
            ) =>
        {
            super::enter::dismiss_receipt(model);
            let kind = ListKind::Items {
                quantity: None,
                auto_opened: true,
            };
            model.panels.push(Panel::List(ListPanel::new(kind)));
        }
        _ => return,
    }
    send_search_query(model);
}

/// Returns whether the text, after an optional quantity, starts with two letters.
fn is_name(text: &str) -> bool {
    let ItemEntry::Code { code, .. } = parse_item_entry(text) else {
        return false;
    };
    let mut chars = code.chars();
    let mut is_letter = || chars.next().is_some_and(char::is_alphabetic);
    is_letter() && is_letter()
}

/// Searches for the typed text, with at most one query in flight.
pub(super) fn send_search_query(model: &mut Model) {
    let typed = match parse_item_entry(model.entry.text()) {
        ItemEntry::Code { code, .. } => code,
        _ => String::new(),
    };
    let Some(Panel::List(list)) = model.panels.last_mut() else {
        return;
    };
    if !list.kind.is_search() || list.ticket.is_some() || list.search_text == typed {
        return;
    }
    list.search_text.clone_from(&typed);
    if typed.chars().count() < SEARCH_CHARS_MIN {
        list.rows.clear();
        return;
    }
    let query = match list.kind {
        ListKind::Customers => Query::Customers { text: typed },
        _ => Query::Items { text: typed },
    };
    let ticket = send_query(model, query);
    if let Some(Panel::List(list)) = model.panels.last_mut() {
        list.ticket = Some(ticket);
    }
}

/// Opens the item search, starting with any text already typed.
pub(super) fn open_item_search(model: &mut Model) {
    let (quantity, text) = match parse_item_entry(model.entry.text()) {
        ItemEntry::Empty => (None, String::new()),
        ItemEntry::QuantityOnly { quantity } => (Some(quantity), String::new()),
        ItemEntry::Code { code, quantity } => (quantity, code),
    };
    model.panels.clear();
    let kind = ListKind::Items {
        quantity,
        auto_opened: false,
    };
    open_panel(model, Panel::List(ListPanel::new(kind)));
    if !is_barcode(&text) {
        model.entry.push(&text);
    }
    send_search_query(model);
}

/// Opens the customer search. If `auto_pick_single` is set, a single match is added to the sale immediately.
pub(super) fn open_customer_search(model: &mut Model, search_text: &str, auto_pick_single: bool) {
    model.panels.clear();
    open_panel(
        model,
        Panel::List(ListPanel {
            auto_pick_single,
            ..ListPanel::new(ListKind::Customers)
        }),
    );
    model.entry.push(search_text);
    send_search_query(model);
}

/// Opens a list that is filled by a single query.
pub(super) fn open_list(model: &mut Model, kind: ListKind, query: Query) {
    open_panel(model, Panel::List(ListPanel::new(kind)));
    let ticket = send_query(model, query);
    if let Some(Panel::List(list)) = model.panels.last_mut() {
        list.ticket = Some(ticket);
    }
}

/// Lists the suspended sales of all lanes. If there is only one, it is resumed immediately.
pub(super) fn open_suspended_sales(model: &mut Model) {
    open_list(model, ListKind::SuspendedSales, Query::SuspendedSales);
    if let Some(Panel::List(list)) = model.panels.last_mut() {
        list.auto_pick_single = true;
    }
}

/// Lists the open exceptions. Every employee sees the exception indicator in the status bar, but only a
/// manager can open the list.
pub(super) fn open_exceptions(model: &mut Model) {
    if model.signed_in_role() >= Some(command_info(Action::Exceptions).role) {
        open_list(model, ListKind::Exceptions, Query::Exceptions)
    } else {
        show_info(model, "told-exceptions", &[], "told-exceptions-hint")
    }
}

/// Lists the pending approval requests.
pub(super) fn open_approvals(model: &mut Model) {
    let rows = model.approval_requests().iter().map(|request| {
        let summary = approval_summary(request);
        ListRow {
            title: summary.clone(),
            detail: request.reason.clone(),
            amount: String::new(),
            action: RowAction::Approve {
                id: request.id.clone(),
                summary,
            },
        }
    });
    let rows: Vec<ListRow> = rows.collect();
    if rows.is_empty() {
        return super::show_info(model, "told-nobody-asks", &[], "");
    }
    model.panels.clear();
    open_panel(
        model,
        Panel::List(ListPanel {
            rows,
            ..ListPanel::new(ListKind::Approvals)
        }),
    );
}

/// Shows the status of the lanes, head office and this machine.
pub(super) fn open_status(model: &mut Model) {
    let Some(view) = &model.view else {
        return;
    };
    let rows = status_rows(view)
        .into_iter()
        .map(|(title, detail)| ListRow {
            title,
            detail,
            amount: String::new(),
            action: RowAction::Nothing,
        });
    let mut rows: Vec<ListRow> = rows.collect();
    if model.is_waiting_for_lanes() {
        let action = Action::ContinueWithoutLanes;
        let row = ListRow {
            title: model.localize(command_info(action).label_id).to_owned(),
            detail: model.localize("do-continue-help").to_owned(),
            amount: String::new(),
            action: RowAction::Do(action),
        };
        // The first warning says what the store is waiting for.
        rows.insert(view.status.warnings.len().min(1), row);
    }
    let list = ListPanel {
        rows,
        ..ListPanel::new(ListKind::Status)
    };
    open_panel(model, Panel::List(list));
}

/// Returns the "New customer" row that ends the customer list.
pub(super) fn new_customer_row(model: &Model) -> ListRow {
    ListRow {
        title: model.localize("do-new-customer").to_owned(),
        detail: String::new(),
        amount: String::new(),
        action: RowAction::Do(Action::NewCustomer),
    }
}
