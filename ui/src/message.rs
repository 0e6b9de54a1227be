//! What can happen to the window, and what the window wants done. Knows no egui.

use api::{Query, Ticket, Update};
use sale::Command;

use crate::commands::Action;

/// Something that happened: to the window, or to the lane.
#[derive(Clone, Debug)]
pub enum Message {
    /// Text from a keyboard, a scanner or the keys on the screen, without line ends.
    Typed(String),
    /// The Shift key on the screen.
    Shift,
    /// A key or a button of the command table.
    Do(Action),
    /// A line of the sale was touched.
    MarkLine(u32),
    /// A key on the newest line, which is about that line whatever is marked.
    DoToNewest(Action),
    /// The lines of the sale were pulled down by so many points, to see older ones.
    Scroll(f32),
    /// What was touched of what is offered: a row, a choice, a key of a menu.
    Pick(usize),
    /// Why the marked goods of a receipt come back, by its place among the reasons.
    TakeGoodsBack(usize),
    /// Goods with this code have no name here yet.
    NameItem(String),
    /// Goods on a tile.
    Sell(String),
    /// Another page of tiles; none for the keypad.
    Page(Option<usize>),
    /// An amount of cash, as text; none for what is due.
    Cash(Option<String>),
    /// The × beside a part of the sale.
    TakeBack(Part),
    /// The next page of the parts of a payment.
    OtherParts,
    /// The × beside a code that was not sold.
    Dismiss(usize),
    /// Somebody who signed in here today.
    SignInAs(String),
    /// The window is to be closed.
    CloseAsked,
    /// The customer's display has no place.
    NoSecondScreen,
    CustomerDisplayClosed,
    /// The lane said something.
    Lane(Update),
    /// So many milliseconds the window has been open.
    Clock(u64),
}

/// What can be handed back, each counted from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    Tender(u32),
    Coupon(u32),
    Discount(u32),
}

/// Four tones that cannot be taken for one another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sound {
    Sold,
    Refused,
    Question,
    Stop,
}

/// Something that has to be done outside the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    Submit { ticket: Ticket, command: Command },
    Ask { ticket: Ticket, query: Query },
    Sound(Sound),
    ToggleFullscreen,
    Close,
}
