//! The messages that the window receives and the effects that it requests. This module does not depend on
//! egui.

use api::{Query, RequestId, Update};
use model::Command;

use crate::commands::Action;

/// An event from the user, the window system or the lane.
#[derive(Clone, Debug)]
pub enum Message {
    /// Text from a keyboard, a scanner or the on-screen keyboard, without line breaks.
    Typed(String),
    /// A key was pressed that has this character on a US keyboard. Its text follows.
    PhysicalKey(char),
    /// No key is waiting, and [`crate::state::Model::scan_ends_at_ms`] has passed.
    ScanEnded,
    /// The on-screen Shift key was pressed.
    Shift,
    /// A key or button from the command table was pressed.
    Do(Action),
    /// A line of the sale was touched.
    SelectLine(u32),
    /// A button on the newest line was pressed. The action applies to the newest line even if another line is
    /// selected.
    NewestLineAction(Action),
    /// The content was scrolled by this many points.
    Scroll(f32),
    /// A list row or menu entry was touched. The value is its index.
    Pick(usize),
    /// The user confirmed the return of the items selected on a receipt. The value is the index of the return
    /// reason.
    ReturnItems(usize),
    /// Adds the unknown item with this code to the catalog.
    AddItem(String),
    /// Sells the unknown item with this code as a custom amount.
    CustomAmount(String),
    /// The tile of the item with this code was touched.
    Sell(String),
    /// Switches to a page of item tiles, or to the keypad.
    Page(crate::tiles::TileView),
    /// The button of a bill was touched. The value is its amount as text.
    Cash(String),
    /// A tile with this photo is on screen, and the photo has not been requested yet.
    NeedsPhoto(catalog::PhotoDigest),
    /// A control was touched at this place, in points. The message is the control's own.
    Touched([f32; 2], Box<Message>),
    /// The × next to a tender, coupon or discount was touched.
    Void(VoidTarget),
    /// Shows the next page of tenders.
    NextTenderPage,
    /// Dismisses one refused scan with this code.
    Dismiss(String),
    /// Shows the next page of refused scans.
    NextRefusedPage,
    /// The tile of the employee with this id was touched.
    ChooseEmployee(String),
    /// Shows the next page of employees.
    NextEmployeePage,
    /// Returns to the sale while the cashier's approval request stays open.
    KeepSelling,
    /// A control of the open sheet was touched.
    Sheet(crate::sheet::SheetInput),
    /// The user asked to close the window.
    CloseRequested,
    /// Takes over the sale that is offered, or hides the offer.
    AcceptTakeover,
    DismissTakeover,
    /// Confirms that the drawer holds the cash that stayed at the last count.
    ConfirmStartingCash,
    /// The customer display could not be opened.
    CustomerDisplayFailed,
    CustomerDisplayClosed,
    /// An update from the lane.
    Lane(Update),
    /// The number of milliseconds since the window opened.
    Clock(u64),
}

/// A tender, coupon or discount that can be voided, identified by its 1-based position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoidTarget {
    Tender(u32),
    Coupon(u32),
    Discount(u32),
}

/// The feedback tones. They are designed to be easy to tell apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sound {
    Sold,
    Refused,
    Prompt,
    Stop,
}

/// A side effect that `update` asks its caller to perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    Submit { ticket: RequestId, command: Command },
    Query { ticket: RequestId, query: Query },
    Sound(Sound),
    ToggleFullscreen,
    Close,
}
