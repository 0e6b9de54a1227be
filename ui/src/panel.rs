//! What is opened in the place of the tiles: keys, questions, lists, a receipt, a text. Knows no egui.

use std::collections::BTreeMap;

use api::{ReceiptFound, Ticket};
use catalog::CustomerId;

use crate::commands::{Action, Menu};
use crate::form::{Form, Purpose};

#[derive(Clone, Debug, PartialEq)]
pub enum Panel {
    Menu(Menu),
    Form(Form),
    List(Listing),
    Receipt(Box<Returning>),
    /// Something to read, with the id of its title.
    Text {
        title: &'static str,
        text: String,
    },
    /// Something to be copied by hand, in large letters, and what it is for.
    Code {
        code: String,
        about: String,
    },
    /// A frame to be made as wide as a bank card, in points at zoom 1.
    Calibration {
        width: u16,
    },
    /// What each key does.
    Help,
}

impl Panel {
    /// The command that somebody is asked to approve here.
    pub fn approval(&self) -> Option<&sale::Command> {
        match self {
            Panel::Form(Form {
                purpose: Purpose::Approval { command },
                ..
            }) => Some(command),
            _ => None,
        }
    }
}

/// What a list is of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ListOf {
    Items {
        /// Typed as `3*` before the search.
        quantity: Option<String>,
        /// It came by itself as a name was typed: what is typed may still be a code.
        as_typed: bool,
    },
    Customers,
    Slips,
    OpenSales,
    Goods,
    Purchases,
    Approvals,
    Price,
    Why,
    Exceptions,
    State,
}

impl ListOf {
    /// The id of its title.
    pub fn text(&self) -> &'static str {
        match self {
            ListOf::Items { .. } => "do-find",
            ListOf::Customers => "do-customer",
            ListOf::Goods => "do-import",
            ListOf::OpenSales => "do-take-over",
            ListOf::Slips => "do-hold-list",
            ListOf::Purchases => "do-purchases",
            ListOf::Approvals => "do-approvals",
            ListOf::Price => "do-price-check",
            ListOf::Why => "do-why",
            ListOf::Exceptions => "do-exceptions",
            ListOf::State => "do-state",
        }
    }

    /// Whether what is typed is looked for.
    pub fn is_search(&self) -> bool {
        matches!(self, ListOf::Items { .. } | ListOf::Customers)
    }
}

/// Rows to choose from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listing {
    pub of: ListOf,
    /// The question that is under way; answers to earlier ones are dropped.
    pub ticket: Option<Ticket>,
    /// What was looked for last.
    pub words: String,
    pub rows: Vec<ListRow>,
    pub chosen: usize,
    /// Where there is only one row, it is taken at once.
    pub takes_only: bool,
}

impl Listing {
    pub fn new(of: ListOf) -> Listing {
        Listing {
            of,
            ticket: None,
            words: String::new(),
            rows: Vec::new(),
            chosen: 0,
            takes_only: false,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListRow {
    pub title: String,
    pub detail: String,
    pub amount: String,
    pub pick: Pick,
}

/// What becomes of a row that is chosen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Pick {
    Nothing,
    Sell(String),
    Customer(CustomerId),
    Slip(String),
    OpenSale(api::OpenAt),
    Receipt(String),
    Approve {
        id: String,
        about: String,
    },
    Settle(api::OpenException),
    Do(Action),
    /// The next step of an import.
    Goods(Box<api::Query>),
    /// What a column may mean.
    Among(Vec<ListRow>),
    Read(String),
}

/// A receipt of which goods come back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Returning {
    pub found: ReceiptFound,
    /// How much of each line comes back, in thousandths.
    pub back: BTreeMap<u32, i64>,
    pub chosen: usize,
}

impl Returning {
    /// Of a receipt with one line that one comes back.
    pub fn new(found: ReceiptFound) -> Returning {
        let mut left = found.returns.iter().filter(|line| line.left_milli > 0);
        let only = match (left.next(), left.next()) {
            (Some(only), None) if only.left_milli == 1000 => Some((only.line, only.left_milli)),
            _ => None,
        };
        Returning {
            back: only.into_iter().collect(),
            found,
            chosen: 0,
        }
    }

    /// One more piece of a line comes back, and after the last none; of what is weighed all or nothing.
    pub fn touch(&mut self, place: usize) {
        let Some(line) = self.found.returns.get(place).copied() else {
            return;
        };
        self.chosen = place;
        let lines = &self.found.receipt.lines;
        let sold = lines.iter().find(|sold| sold.number == line.line);
        let is_pieces = sold.is_some_and(|sold| sold.quantity.pieces().is_some());
        let step = if is_pieces { 1000 } else { line.left_milli };
        let back = self.back.get(&line.line).copied().unwrap_or(0) + step;
        match back > line.left_milli || line.left_milli == 0 {
            true => self.back.remove(&line.line),
            false => self.back.insert(line.line, back),
        };
    }

    /// The place of a line that sold this code and has something left to mark.
    pub fn place_of(&self, code: &str) -> Option<usize> {
        self.found.returns.iter().position(|left| {
            let is_it = self.found.receipt.lines.iter().any(|line| {
                line.number == left.line
                    && line.code.trim_start_matches('0') == code.trim_start_matches('0')
            });
            is_it && self.back.get(&left.line).copied().unwrap_or(0) < left.left_milli
        })
    }

    /// The lines that come back, each with how much of it where that is not all that is left.
    pub fn lines(&self) -> Vec<(u32, Option<String>)> {
        let left = |line: u32| self.found.returns.iter().find(|of| of.line == line);
        let lines = self.back.iter().map(|(line, milli)| {
            let is_all = left(*line).is_some_and(|of| of.left_milli == *milli);
            (*line, (!is_all).then(|| (milli / 1000).to_string()))
        });
        lines.collect()
    }
}
