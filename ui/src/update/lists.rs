//! Lists to choose from, and what is looked for while it is typed.

use api::Query;

use super::{ask, open, tell};
use crate::commands::{Action, Situation, info};
use crate::entry::{ItemEntry, is_barcode, parse};
use crate::model::Model;
use crate::panel::{ListOf, ListRow, Listing, Panel, Pick};
use crate::status::{approval_words, state_rows};

/// Fewer letters find too much to be worth a search.
const SEARCH_CHARS_MIN: usize = 2;

/// What is typed has changed: a name is looked for, in a list that opens by itself.
pub(super) fn look(model: &mut Model) {
    let text = model.entry.text().to_owned();
    let is_name = is_name(&text);
    match model.panels.last() {
        Some(Panel::List(list)) if list.of.is_search() => {
            let is_over = matches!(&list.of, ListOf::Items { as_typed: true, .. }) && !is_name;
            if is_over {
                model.panels.pop();
                return;
            }
        }
        None if is_name
            && matches!(
                model.place(),
                Situation::Sale | Situation::Paying | Situation::Change
            ) =>
        {
            super::enter::put_receipt_away(model);
            let of = ListOf::Items {
                quantity: None,
                as_typed: true,
            };
            model.panels.push(Panel::List(Listing::new(of)));
        }
        _ => return,
    }
    search(model);
}

/// Whether letters are typed that begin a name: two of them, behind a quantity or not.
fn is_name(text: &str) -> bool {
    let ItemEntry::Code { code, .. } = parse(text) else {
        return false;
    };
    let mut letters = code.chars();
    let mut is_letter = || letters.next().is_some_and(char::is_alphabetic);
    is_letter() && is_letter()
}

/// Asks the lane for what is typed, one question at a time.
pub(super) fn search(model: &mut Model) {
    let typed = match parse(model.entry.text()) {
        ItemEntry::Code { code, .. } => code,
        _ => String::new(),
    };
    let Some(Panel::List(list)) = model.panels.last_mut() else {
        return;
    };
    if !list.of.is_search() || list.ticket.is_some() || list.words == typed {
        return;
    }
    list.words.clone_from(&typed);
    if typed.chars().count() < SEARCH_CHARS_MIN {
        list.rows.clear();
        return;
    }
    let query = match list.of {
        ListOf::Customers => Query::Customers { words: typed },
        _ => Query::Items { words: typed },
    };
    let ticket = ask(model, query);
    if let Some(Panel::List(list)) = model.panels.last_mut() {
        list.ticket = Some(ticket);
    }
}

/// Looks for items, by what is typed already.
pub(super) fn find(model: &mut Model) {
    let (quantity, text) = match parse(model.entry.text()) {
        ItemEntry::Nothing => (None, String::new()),
        ItemEntry::QuantityOnly { quantity } => (Some(quantity), String::new()),
        ItemEntry::Code { code, quantity } => (quantity, code),
    };
    model.panels.clear();
    let of = ListOf::Items {
        quantity,
        as_typed: false,
    };
    open(model, Panel::List(Listing::new(of)));
    if !is_barcode(&text) {
        model.entry.push(&text);
    }
    search(model);
}

/// Looks for customers. `takes_only`: who is found alone is the customer.
pub(super) fn customers(model: &mut Model, words: &str, takes_only: bool) {
    model.panels.clear();
    open(
        model,
        Panel::List(Listing {
            takes_only,
            ..Listing::new(ListOf::Customers)
        }),
    );
    model.entry.push(words);
    search(model);
}

/// A list that is asked for once.
pub(super) fn open_list(model: &mut Model, of: ListOf, query: Query) {
    open(model, Panel::List(Listing::new(of)));
    let ticket = ask(model, query);
    if let Some(Panel::List(list)) = model.panels.last_mut() {
        list.ticket = Some(ticket);
    }
}

/// Sales that are put aside, at all lanes; a single one is taken up at once.
pub(super) fn slips(model: &mut Model) {
    open_list(model, ListOf::Slips, Query::Slips);
    if let Some(Panel::List(list)) = model.panels.last_mut() {
        list.takes_only = true;
    }
}

/// Everybody sees the mark in the bar, but only a manager sees what it stands for.
pub(super) fn exceptions(model: &mut Model) {
    match model.role() >= Some(info(Action::Exceptions).role) {
        true => open_list(model, ListOf::Exceptions, Query::Exceptions),
        false => tell(model, "told-exceptions", &[], "told-exceptions-hint"),
    }
}

/// What cashiers ask others to approve.
pub(super) fn approvals(model: &mut Model) {
    let rows = model.approvals().iter().map(|asked| {
        let about = approval_words(asked);
        ListRow {
            title: about.clone(),
            detail: asked.reason.clone(),
            amount: String::new(),
            pick: Pick::Approve {
                id: asked.id.clone(),
                about,
            },
        }
    });
    let rows: Vec<ListRow> = rows.collect();
    if rows.is_empty() {
        return super::tell(model, "told-nobody-asks", &[], "");
    }
    model.panels.clear();
    open(
        model,
        Panel::List(Listing {
            rows,
            ..Listing::new(ListOf::Approvals)
        }),
    );
}

/// How the lanes, head office and this machine stand.
pub(super) fn state(model: &mut Model) {
    let Some(view) = &model.view else {
        return;
    };
    let rows = state_rows(view).into_iter().map(|(title, detail)| ListRow {
        title,
        detail,
        amount: String::new(),
        pick: Pick::Nothing,
    });
    let list = Listing {
        rows: rows.collect(),
        ..Listing::new(ListOf::State)
    };
    open(model, Panel::List(list));
}

/// The row under a list of customers that makes a new one.
pub(super) fn new_customer(model: &Model) -> ListRow {
    ListRow {
        title: model.say("do-new-customer").to_owned(),
        detail: String::new(),
        amount: String::new(),
        pick: Pick::Do(Action::NewCustomer),
    }
}
