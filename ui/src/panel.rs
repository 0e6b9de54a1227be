//! The panels that open in place of the item tiles: menus, forms, lists and receipts. This module does
//! not depend on egui.

use std::collections::BTreeMap;

use api::{ReceiptLookup, RequestId};
use catalog::CustomerId;

use crate::commands::{Action, Menu};
use crate::form::Form;
use crate::staff::PinPrompt;

#[derive(Clone, Debug, PartialEq)]
pub enum Panel {
    Menu(Menu),
    Form(Form),
    /// Employees and a PIN pad, which fill the window.
    Pin(PinPrompt),
    List(ListPanel),
    Payment(crate::payment::PaymentPanel),
    Receipt(Box<ReturnSelection>),
    /// A frame that the user resizes to match a bank card. The width is in points at zoom 1.
    Calibration {
        width: u16,
    },
}

impl Panel {
    /// Returns the purpose of the search, if this panel is an item search.
    pub fn item_purpose(&self) -> Option<ItemPurpose> {
        match self {
            Panel::List(ListPanel {
                kind: ListKind::Items { purpose, .. },
                ..
            }) => Some(*purpose),
            _ => None,
        }
    }
}

/// The action to perform on an item picked from the search results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ItemPurpose {
    Sell,
    PriceCheck,
    BottleReturn,
}

/// The kind of content in a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ListKind {
    Items {
        purpose: ItemPurpose,
        /// The quantity typed before the search, as in `3*`.
        quantity: Option<String>,
        /// Whether the list opened automatically while the cashier was typing. If so, the typed text may
        /// still turn out to be an item code instead of a name.
        auto_opened: bool,
    },
    Customers,
    SuspendedSales,
    OpenSales,
    Purchases,
    Price,
    PriceExplanation,
}

impl ListKind {
    /// Returns the message id of the list's title.
    pub fn title_id(&self) -> &'static str {
        match self {
            ListKind::Items { purpose, .. } => match purpose {
                ItemPurpose::Sell => "action-find",
                ItemPurpose::PriceCheck => "action-price-check",
                ItemPurpose::BottleReturn => "action-bottle-return",
            },
            ListKind::Customers => "action-customer",
            ListKind::OpenSales => "action-take-over",
            ListKind::SuspendedSales => "action-hold-list",
            ListKind::Purchases => "action-purchases",
            ListKind::Price => "action-price-check",
            ListKind::PriceExplanation => "action-price-details",
        }
    }

    /// Returns whether typed text is used as a search query.
    pub fn is_search(&self) -> bool {
        matches!(self, ListKind::Items { .. } | ListKind::Customers)
    }
}

/// A list of rows to choose from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListPanel {
    pub kind: ListKind,
    /// The request id of the query in flight. Replies to earlier queries are ignored.
    pub ticket: Option<RequestId>,
    /// The most recent search text.
    pub search_text: String,
    pub rows: Vec<ListRow>,
    pub selected: usize,
    /// Whether to pick the result automatically if there is only one.
    pub auto_pick_single: bool,
    /// Whether Enter was pressed while the results were on their way.
    pub picks_first: bool,
}

impl ListPanel {
    pub fn new(kind: ListKind) -> ListPanel {
        ListPanel {
            kind,
            ticket: None,
            search_text: String::new(),
            rows: Vec::new(),
            selected: 0,
            auto_pick_single: false,
            picks_first: false,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListRow {
    pub title: String,
    pub detail: String,
    pub amount: String,
    pub action: RowAction,
}

/// The action to perform when a row is picked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowAction {
    Nothing,
    Sell(String),
    Customer(CustomerId),
    Resume(String),
    OpenSale(api::OpenSaleLocation),
    Receipt(String),
    Do(Action),
}

/// A receipt and the items on it that have been selected for return.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReturnSelection {
    pub found: ReceiptLookup,
    /// The quantity to return for each line, in thousandths.
    pub quantities: BTreeMap<u32, i64>,
    /// The index of the reason that Enter applies.
    pub reason: usize,
    pub selected: usize,
}

impl ReturnSelection {
    /// Starts a selection. If only a single unit on the receipt is returnable, that unit is preselected.
    pub fn new(found: ReceiptLookup) -> ReturnSelection {
        let mut left = found
            .returns
            .iter()
            .filter(|line| line.returnable_milli > 0);
        let only = match (left.next(), left.next()) {
            (Some(only), None) if only.returnable_milli == 1000 => {
                Some((only.line, only.returnable_milli))
            }
            _ => None,
        };
        ReturnSelection {
            quantities: only.into_iter().collect(),
            reason: 0,
            found,
            selected: 0,
        }
    }

    /// Selects one more unit of a line for return. If all units are already selected, clears the line's
    /// selection. A weighed line toggles between its full quantity and nothing.
    pub fn cycle_quantity(&mut self, index: usize) {
        let Some(line) = self.found.returns.get(index).copied() else {
            return;
        };
        self.selected = index;
        let lines = &self.found.receipt.lines;
        let sold = lines.iter().find(|sold| sold.number == line.line);
        let is_pieces = sold.is_some_and(|sold| sold.quantity.pieces().is_some());
        let step = if is_pieces {
            1000
        } else {
            line.returnable_milli
        };
        let new_quantity = self.quantities.get(&line.line).copied().unwrap_or(0) + step;
        if new_quantity > line.returnable_milli || line.returnable_milli == 0 {
            self.quantities.remove(&line.line)
        } else {
            self.quantities.insert(line.line, new_quantity)
        };
    }

    /// Returns the index of a line that has this code and is not yet fully selected for return.
    pub fn selectable_line_index(&self, code: &str) -> Option<usize> {
        self.found.returns.iter().position(|left| {
            let has_code = self.found.receipt.lines.iter().any(|line| {
                line.number == left.line
                    && line.code.trim_start_matches('0') == code.trim_start_matches('0')
            });
            has_code
                && self.quantities.get(&left.line).copied().unwrap_or(0) < left.returnable_milli
        })
    }

    /// Returns the selected lines. The quantity is `None` if the whole returnable quantity is selected.
    pub fn selected_lines(&self) -> Vec<(u32, Option<String>)> {
        let left = |line: u32| self.found.returns.iter().find(|of| of.line == line);
        let lines = self.quantities.iter().map(|(line, milli)| {
            let is_all = left(*line).is_some_and(|of| of.returnable_milli == *milli);
            (*line, (!is_all).then(|| (milli / 1000).to_string()))
        });
        lines.collect()
    }
}
