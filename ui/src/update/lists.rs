//! Selection lists and search-as-you-type.

use api::Query;

use super::{open_panel, send_query};
use crate::commands::{Action, ScreenState};
use crate::entry::{ItemEntry, is_barcode, parse_item_entry};
use crate::panel::{ItemPurpose, ListKind, ListPanel, ListRow, Panel, RowAction};
use crate::state::Model;

/// The minimum length of a search text. Shorter text matches too many items to be useful.
const SEARCH_CHARS_MIN: usize = 2;

/// Updates the search after the input has changed. The item list opens automatically when a name is typed.
pub(super) fn refresh_search(model: &mut Model) {
    let text = model.entry.text().to_owned();
    let is_name = is_name(&text);
    if let Some(Panel::List(list)) = model.panels.last_mut() {
        list.picks_first = false;
    }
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
                purpose: ItemPurpose::Sell,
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
pub(super) fn is_name(text: &str) -> bool {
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

/// Opens the item search for a sale. A search that is already open keeps its purpose.
pub(super) fn find_item(model: &mut Model) {
    let purpose = model.panels.last().and_then(Panel::item_purpose);
    open_item_search(model, purpose.unwrap_or(ItemPurpose::Sell));
}

/// Opens the item search, starting with any text already typed.
pub(super) fn open_item_search(model: &mut Model, purpose: ItemPurpose) {
    let (quantity, text) = match parse_item_entry(model.entry.text()) {
        ItemEntry::Empty => (None, String::new()),
        ItemEntry::QuantityOnly { quantity } => (Some(quantity), String::new()),
        ItemEntry::Code { code, quantity } => (quantity, code),
    };
    model.panels.clear();
    let kind = ListKind::Items {
        purpose,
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

/// Returns the "New customer" row that ends the customer list.
pub(super) fn new_customer_row(model: &Model) -> ListRow {
    ListRow {
        title: model.localize("action-new-customer").to_owned(),
        detail: String::new(),
        amount: String::new(),
        action: RowAction::Do(Action::NewCustomer),
    }
}
