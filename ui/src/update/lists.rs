//! Selection lists and search-as-you-type.

use api::Query;

use crate::commands::ScreenState;
use crate::entry::{ItemEntry, parse_item_entry};
use crate::panel::{ItemPurpose, ListKind, ListPanel, Panel};
use crate::state::Model;

/// Updates the search after the input has changed. The item list opens automatically when a name is typed.
pub(super) fn refresh_search(model: &mut Model) {
    let is_name = is_name(model);
    if let Some(Panel::List(list)) = model.panels.last_mut() {
        list.picks_first = false;
    }

    match model.panels.last() {
        Some(Panel::List(list)) if list.kind.is_search() => {
            if list.is_for_typed_name() && !is_name {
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

/// Gives up a search that still waits for its results, so that the next input is not appended to it.
pub(super) fn drop_entered_search(model: &mut Model) {
    submit_entered_name(model);
    if let Some(Panel::List(list)) = model.panels.last_mut()
        && list.is_entered()
        && !model.entry.is_empty()
    {
        *list = ListPanel::new(list.kind.clone());
        model.entry.clear();
        super::connection::report_dropped(model);
    }
}

/// Handles Enter after a typed name. The lane tries it as a code first, such as a coupon's. Otherwise, the result that
/// the cashier saw selected is sold.
pub(super) fn submit_name(model: &mut Model) {
    let is_down = super::connection::is_down(model);
    let Some(Panel::List(list)) = model.panels.last_mut() else {
        return;
    };
    if list.ticket.is_some() && !is_down {
        list.picks_first = true;
        return;
    }

    let fallback = list
        .rows
        .get(list.selected)
        .filter(|_| list.ticket.is_none())
        .cloned();
    let before = model.input_seq;
    super::enter::close_panels_and_scan(model);
    if let Some(queued) = model
        .outbox
        .iter_mut()
        .find(|queued| queued.input_seq > before)
    {
        queued.fallback = fallback;
    }
}

/// Submits a name whose results have not arrived before the next input. It can then only be a code.
pub(super) fn submit_entered_name(model: &mut Model) {
    if model
        .list()
        .is_some_and(|list| list.is_for_typed_name() && list.is_entered())
    {
        super::enter::close_panels_and_scan(model);
    }
}

/// Returns whether the input line, after an optional quantity, may be the start of an item's name.
pub(super) fn is_name(model: &Model) -> bool {
    let entry = &model.entry;
    let has_letter = |text| parse_item_entry(text).code.contains(char::is_alphabetic);
    // On a French keyboard, a scanner's digits arrive as letters.
    has_letter(entry.text()) && has_letter(entry.keys()) && !model.may_be_secret(entry)
}

/// Searches for the typed text, with at most one query in flight.
pub(super) fn send_search_query(model: &mut Model) {
    let mut typed = parse_item_entry(model.entry.text()).code;
    if model.may_be_secret(&model.entry) {
        typed.clear();
    }

    let Some(Panel::List(list)) = model.panels.last_mut() else {
        return;
    };
    if !list.kind.is_search() || list.ticket.is_some() || list.search_text == typed {
        return;
    }
    list.search_text.clone_from(&typed);
    if typed.is_empty() {
        list.rows.clear();
        return;
    }
    let query = match list.kind {
        ListKind::Customers => Query::Customers { text: typed },
        _ => Query::Products { text: typed },
    };
    load_rows(model, query);
}

fn load_rows(model: &mut Model, query: Query) {
    let ticket = model.send_query(query);
    if let Some(Panel::List(list)) = model.panels.last_mut() {
        list.ticket = Some(ticket);
    }
}

/// Returns the purpose of the open item search. Without one, an item is sold.
pub(super) fn item_purpose(model: &Model) -> ItemPurpose {
    let purpose = model.panels.last().and_then(Panel::item_purpose);
    purpose.unwrap_or(ItemPurpose::Sell)
}

/// Opens the item search, starting with any text already typed.
pub(super) fn open_item_search(model: &mut Model, purpose: ItemPurpose) {
    let ItemEntry { quantity, code } = parse_item_entry(model.entry.text());
    let is_scanned = model.has_scan_in_entry();
    model.panels.clear();
    let kind = ListKind::Items {
        purpose,
        quantity,
        auto_opened: false,
    };
    model.open_panel(Panel::List(ListPanel::new(kind)));
    if !is_scanned {
        model.entry.push(&code);
    }
    send_search_query(model);
}

/// Opens the customer search. If `auto_pick_single` is set, a single match is added to the sale immediately.
pub(super) fn open_customer_search(model: &mut Model, search_text: &str, auto_pick_single: bool) {
    model.panels.clear();
    model.open_panel(Panel::List(ListPanel {
        auto_pick_single,
        ..ListPanel::new(ListKind::Customers)
    }));
    model.entry.push(search_text);
    send_search_query(model);
}

/// Opens a list that is filled by a single query.
pub(super) fn open_list(model: &mut Model, kind: ListKind, query: Query) {
    model.open_panel(Panel::List(ListPanel::new(kind)));
    load_rows(model, query);
}

/// Lists the suspended sales of all lanes. If there is only one, it is resumed immediately.
pub(super) fn open_suspended_sales(model: &mut Model) {
    open_list(model, ListKind::SuspendedSales, Query::SuspendedSales);
    if let Some(Panel::List(list)) = model.panels.last_mut() {
        list.auto_pick_single = true;
    }
}
