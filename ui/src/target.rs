//! The one place that decides what typed text is for. This module does not depend on egui.
//!
//! Invariant: Enter and the scanner only identify things: an item, an option, an employee or a number that is printed on
//! something. Where the screen asks for a value, they never supply it. A value is committed by a key whose label shows
//! the result.

use money::Unit;

use crate::commands::ScreenState;
use crate::panel::Panel;
use crate::payment::PaymentPanel;
use crate::state::{MissingInput, Model};

/// The receiver of typed and scanned text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InputTarget {
    /// The lane has not started, so the text is kept for later.
    Nothing,
    /// An employee's number, PIN or badge.
    Employee,
    /// The focused field of a sheet.
    Sheet,
    /// The next item's code or name.
    Item,
    /// Words to search for, in a list that the cashier has opened.
    Search,
    /// The number of an option in a panel. Anything else closes the panel, and is the next item.
    PanelOption,
    /// The number of an answer to a question. Anything else is the next item, and waits for the answer.
    Answer,
    /// The code of an item that comes back.
    ReturnedItem,
    /// A serial number, a lot or a kit's component.
    ItemDetail,
    Value(ValueKind),
}

/// A value that is committed by a key of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValueKind {
    /// The amount of a payment, which the payment keys commit.
    Tender,
    Price,
    Measure(Unit),
    /// The number of a gift card to load.
    GiftCard,
}

impl Model {
    pub fn input_target(&self) -> InputTarget {
        match (self.screen_state(), &self.prompt, self.panels.last()) {
            (ScreenState::Starting, ..) => InputTarget::Nothing,
            (ScreenState::Sheet, ..) => InputTarget::Sheet,
            _ if self.is_asking_for_pin() => InputTarget::Employee,
            (_, Some(prompt), _) => match prompt.missing {
                MissingInput::Price => InputTarget::Value(ValueKind::Price),
                MissingInput::Weight { unit, .. } => InputTarget::Value(ValueKind::Measure(unit)),
                MissingInput::GiftCard { .. } => InputTarget::Value(ValueKind::GiftCard),
                MissingInput::Serial | MissingInput::Lot | MissingInput::KitComponent { .. } => {
                    InputTarget::ItemDetail
                }
                MissingInput::Age { .. }
                | MissingInput::ItemOrCustomer
                | MissingInput::Confirmation(_) => InputTarget::Answer,
            },
            // The card may have been charged already, so the sale must not change.
            (.., None) if self.standalone_request().is_some() => InputTarget::Answer,
            (.., Some(Panel::Payment(PaymentPanel::Failed { .. }))) | (ScreenState::Paying, ..) => {
                InputTarget::Value(ValueKind::Tender)
            }
            (.., Some(Panel::Receipt(of))) if of.is_returning => InputTarget::ReturnedItem,
            (.., Some(Panel::List(list))) if list.is_for_typed_name() => InputTarget::Item,
            (.., Some(Panel::List(list))) if list.kind.is_search() => InputTarget::Search,
            (.., Some(_)) => InputTarget::PanelOption,
            (.., None) => InputTarget::Item,
        }
    }
}
