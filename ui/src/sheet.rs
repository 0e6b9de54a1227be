//! Sheets: every form, and the full-window screens for work that is not a sale. This module does not depend on egui.
//!
//! A [`Sheet`] describes its current [`Page`] and reacts to [`SheetEvent`]s. The framework owns everything
//! that sheets have in common: focus, text editing, validation, the on-screen keys, scrolling and the routing
//! of the lane's responses. The sheets themselves are in [`crate::sheets`].
//!
//! Invariants:
//!
//! - The Enter that ends a scanned code never presses a button.
//! - No Enter presses a button that commits money. Such a button states its result, and has a key of its own.
//! - A page beside the sale never holds up a scan: it closes, and the item is sold.
//! - No button can be pressed while a command or a request of the sheet is unanswered.
//! - A sheet is shown only to the employee who opened it, and never while the register is locked. A sheet
//!   that was opened with nobody at the register belongs to whoever signs in next.

mod context;
mod describe;
mod field;
mod open;
mod page;
mod script;
mod table;

pub use context::SheetContext;
pub(crate) use context::SheetRequest;
pub use field::{FieldOption, FieldValues, SheetField, SheetFieldKind};
pub use open::OpenSheet;
pub(crate) use open::{DISCARD, KEEP_EDITING, PendingQuery, SheetState, TypedRun};
pub use page::{
    BackBehavior, ButtonEmphasis, Figure, Page, PageBlock, PageControl, SheetButton, Tone,
};
pub use script::script_messages;
pub use table::{PageTable, TableCell, TableColumn, TableRow};

use api::{LaneProblem, QueryReply};
use model::Event;

use crate::state::Model;

/// A form or a full-window screen. Implementors must also be `Clone`.
pub trait Sheet: CloneSheet {
    /// Describes what the sheet shows now. This is called for every frame, so it must be cheap.
    fn page(&self, model: &Model, values: &FieldValues) -> Page;

    /// Reacts to the user or the lane.
    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>);
}

/// Clones a boxed sheet. It is implemented for every sheet that is `Clone`.
pub trait CloneSheet {
    fn clone_sheet(&self) -> Box<dyn Sheet>;
}

impl<T: Sheet + Clone + 'static> CloneSheet for T {
    fn clone_sheet(&self) -> Box<dyn Sheet> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Sheet> {
    fn clone(&self) -> Self {
        self.as_ref().clone_sheet()
    }
}

/// Something that a sheet may react to. Controls are identified by their ids, and the lane's responses by the
/// tags that the sheet gave to its queries and commands.
pub enum SheetEvent<'a> {
    Opened,
    /// The sheet on top of this one was closed.
    Resumed,
    /// A button was pressed. For a primary button, every field on the page is valid.
    Pressed(&'a str),
    /// A table row was picked.
    Picked(&'a str),
    /// The user changed a field.
    Changed(&'a str),
    /// The user pressed Enter in a field. The focus then moves on, unless the sheet moves it or the field is
    /// a search field.
    Entered(&'a str),
    /// A code was scanned outside of a field that accepts it. It is sent only if the page
    /// [asks for scans](Page::scans).
    Scanned(&'a str),
    /// The lane answered a query.
    Reply(&'static str, QueryReply),
    /// The lane ran a command. There are no events if the command was approved at another register.
    Done(&'static str, &'a [Event]),
    /// A query or a command failed. The banner already explains the problem, and the input is kept.
    Failed(&'static str, &'a LaneProblem),
    /// The lane published a new view.
    ViewChanged,
    /// The delay given to [`SheetContext::set_timer`] has passed.
    Timer,
}

/// A touch on the topmost sheet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SheetInput {
    /// The button, row or field with this id was touched.
    Touch(String),
    /// An option of a choice field was touched.
    Choose {
        field: String,
        value: String,
    },
    /// The text of a field was touched before the character at `caret`.
    PlaceCaret {
        field: String,
        caret: usize,
    },
    HideKeyboard,
}
