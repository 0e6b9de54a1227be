//! The panels that open in place of the item tiles: menus, lists and receipts. This module does
//! not depend on egui.

use std::collections::BTreeMap;

use api::{ReceiptLookup, RequestId};

use crate::commands::{Action, Menu};
use crate::staff::PinPrompt;
use crate::state::Model;

#[derive(Clone, Debug, PartialEq)]
pub enum Panel {
    Menu(Menu),
    /// Employees and a PIN pad, which fill the window.
    Pin(PinPrompt),
    List(ListPanel),
    Variants(Box<VariantPanel>),
    Payment(crate::payment::PaymentPanel),
    Receipt(Box<ReturnSelection>),
}

impl Panel {
    /// Returns the purpose of the search, if this panel is an item search.
    pub fn item_purpose(&self) -> Option<ItemPurpose> {
        match self {
            Panel::List(ListPanel {
                kind: ListKind::Items { purpose, .. },
                ..
            }) => Some(*purpose),
            Panel::Variants(grid) => Some(grid.purpose),
            _ => None,
        }
    }
}

/// The action to perform on an item picked from the search results.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ItemPurpose {
    #[default]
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
            ListKind::Items {
                purpose: ItemPurpose::PriceCheck,
                ..
            }
            | ListKind::Price => "action-price-check",
            ListKind::Items {
                purpose: ItemPurpose::BottleReturn,
                ..
            } => "action-bottle-return",
            ListKind::Items { .. } => "action-find",
            ListKind::Customers => "action-customer",
            ListKind::OpenSales => "action-take-over",
            ListKind::SuspendedSales => "action-hold-list",
            ListKind::Purchases => "action-purchases",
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

    /// Returns whether the list opened by itself while the cashier was typing.
    pub fn is_for_typed_name(&self) -> bool {
        matches!(
            self.kind,
            ListKind::Items {
                auto_opened: true,
                ..
            }
        )
    }

    /// Returns whether the search text is complete, and waits for its results.
    pub fn is_entered(&self) -> bool {
        self.kind.is_search() && (self.picks_first || self.auto_pick_single)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ListRow {
    pub title: String,
    pub detail: String,
    pub amount: String,
    pub action: RowAction,
}

/// The action to perform when a row is picked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum RowAction {
    #[default]
    Nothing,
    Sell(String),
    /// Opens the variants of a product, one of which has this code.
    Variants(String, catalog::ProductId),
    /// Closes the list and sends a command.
    Send(Box<model::Command>),
    Receipt(String),
    Do(Action),
}

/// The variants of a product, to choose one from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VariantPanel {
    pub name: String,
    /// The code of any of the variants.
    pub code: String,
    pub purpose: ItemPurpose,
    pub quantity: Option<String>,
    /// The query for the grid, and then the one for the stock in other stores.
    pub ticket: Option<RequestId>,
    pub grid: api::VariantGrid,
    /// The stock in other stores, in thousandths, by code.
    pub elsewhere_milli: BTreeMap<String, i64>,
    /// The cell that the arrow keys have moved to, counted row by row.
    pub selected: Option<usize>,
}

/// A receipt that is being looked at, or from which items are being returned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReturnSelection {
    pub found: ReceiptLookup,
    /// Whether the cashier has chosen to return items. Until then, a scanned item is sold.
    pub is_returning: bool,
    /// The receipt's rows of sold items.
    pub rows: Vec<model::Row>,
    /// The selected quantities that are not in the sale yet, in thousandths, by line of the receipt.
    pub pending: BTreeMap<u32, i64>,
    /// The number of lines that the sale had when the receipt was opened.
    pub lines_before: usize,
    /// The index of the reason that Enter applies.
    pub reason: usize,
    pub selected: usize,
}

impl ReturnSelection {
    pub fn new(found: ReceiptLookup, lines_before: usize) -> ReturnSelection {
        let mut rows = found.receipt.rows().rows;
        rows.retain(|row| found.returns.iter().any(|it| it.line == row.line.number));
        ReturnSelection {
            found,
            is_returning: false,
            rows,
            pending: BTreeMap::new(),
            lines_before,
            reason: 0,
            selected: 0,
        }
    }

    /// Returns the row of the only unit that can be returned, if there is exactly one.
    pub fn only_unit(&self) -> Option<usize> {
        let left = || (0..self.rows.len()).map(|place| self.returnable_milli(place));
        let place = left().position(|milli| milli == 1000)?;
        (left().sum::<i64>() == 1000).then_some(place)
    }

    fn lines_of(&self, place: usize) -> impl Iterator<Item = &api::ReturnableLine> {
        let returns = self.found.returns.iter();
        returns.filter(move |left| self.rows[place].numbers.contains(&left.line))
    }

    pub fn returnable_milli(&self, place: usize) -> i64 {
        self.lines_of(place).map(|left| left.returnable_milli).sum()
    }

    /// Returns the sale's returns from this receipt: the sale's line, the receipt's line and the thousandths.
    pub fn lines_in_sale(&self, model: &Model) -> Vec<(u32, u32, i64)> {
        let Some(view) = &model.view else {
            return Vec::new();
        };

        let id = model::ReceiptCode::to_local_id(&self.found.name, view.store);
        let lines = model.lines().into_iter().filter_map(|line| {
            let (receipt, source, milli) = line.receipted_return()?;
            (receipt.as_str() == id).then_some((line.number, source, milli))
        });
        lines.collect()
    }

    /// Returns each line of a row, and the thousandths of it that can still be selected.
    pub fn unselected(&self, model: &Model, place: usize) -> Vec<(u32, i64)> {
        let in_sale = self.lines_in_sale(model);
        let lines = self.lines_of(place).map(|left| {
            let own = in_sale.iter().filter(|(_, source, _)| *source == left.line);
            let taken: i64 = own.map(|(.., milli)| milli).sum();
            let pending = self.pending.get(&left.line).unwrap_or(&0);
            (left.line, left.returnable_milli - taken - pending)
        });
        lines.collect()
    }

    /// Returns the selected quantity of a row, in thousandths.
    pub fn selected_milli(&self, model: &Model, place: usize) -> i64 {
        let rest = self.unselected(model, place).into_iter();
        self.returnable_milli(place) - rest.map(|(_, milli)| milli).sum::<i64>()
    }
}
