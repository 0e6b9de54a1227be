//! An open sheet and the state that the framework keeps for it.

use std::collections::BTreeMap;
use std::fmt;

use api::RequestId;
use catalog::EmployeeId;
use lucide_icons::Icon;
use model::Command;

use super::{
    BackBehavior, ButtonEmphasis, FieldOption, FieldValues, Page, PageBlock, PageControl, Sheet,
    SheetButton, SheetField, Tone,
};
use crate::state::Model;

/// The ids of the buttons that confirm or cancel discarding the input.
pub(crate) const DISCARD: &str = "discard";
pub(crate) const KEEP_EDITING: &str = "keep-editing";

#[derive(Clone)]
pub struct OpenSheet {
    pub(crate) sheet: Box<dyn Sheet>,
    pub(crate) state: SheetState,
}

#[derive(Clone, Default)]
pub(crate) struct SheetState {
    /// Distinguishes this sheet from all others that the window has opened.
    pub serial: u64,
    /// The employee who may see the sheet, or `None` while nobody is at the register.
    pub owner: Option<EmployeeId>,
    pub outlasts_sign_out: bool,
    pub values: FieldValues,
    pub errors: BTreeMap<String, String>,
    /// The id of the focused control, or `None` for the page's default.
    pub focus: Option<String>,
    /// Counts the focus changes, so that the view knows when to scroll.
    pub focus_moves: u32,
    /// The number of characters before the caret, or `None` if the whole text is selected.
    pub caret: Option<usize>,
    /// The sum of all keyboard scrolling, in steps. Positive is down.
    pub scroll_steps: i32,
    pub is_keyboard_hidden: bool,
    pub is_unsaved: bool,
    pub is_confirming_discard: bool,
    pub typed: Option<TypedRun>,
    pub queries: Vec<PendingQuery>,
    pub commands: Vec<(&'static str, Command)>,
    pub timer_at_ms: Option<u64>,
    /// The title and step of the page that was shown last.
    pub page_key: (String, usize),
}

/// Characters that were typed without a pause. They may turn out to be a scanned code, in which case the
/// edit is undone.
#[derive(Clone)]
pub(crate) struct TypedRun {
    pub text: crate::entry::EntryText,
    pub last_at_ms: u64,
    /// The id of the edited field and its earlier value.
    pub undo: Option<(String, String)>,
    /// Whether that value was selected, so that the text replaced it.
    pub replaced_value: bool,
    pub was_unsaved: bool,
}

impl TypedRun {
    /// Returns the option of a choice field that has the typed number.
    pub fn option_of<'a>(&self, field: &'a SheetField) -> Option<&'a FieldOption> {
        let number: usize = self.text.text().parse().ok()?;
        field.kind.options().get(number.checked_sub(1)?)
    }
}

#[derive(Clone)]
pub(crate) struct PendingQuery {
    pub ticket: RequestId,
    /// The sheet's tag, or `None` if a later query has superseded this one.
    pub tag: Option<&'static str>,
    pub is_blocking: bool,
}

impl SheetState {
    pub fn move_focus(&mut self, id: &str) {
        self.focus = Some(id.to_owned());
        self.focus_moves = self.focus_moves.wrapping_add(1);
        self.caret = None;
        self.typed = None;
        self.is_keyboard_hidden = false;
    }
}

impl OpenSheet {
    /// Returns the page that is on screen.
    pub fn page(&self, model: &Model) -> Page {
        let mut page = self.sheet.page(model, &self.state.values);
        if self.state.is_confirming_discard {
            page.summary = model.localize("sheet-discard-question").to_owned();
            page.footer = vec![
                model.button(DISCARD, "sheet-discard").danger(),
                model.primary_button(KEEP_EDITING, "sheet-keep-editing"),
            ];
            page.back = BackBehavior::Press(KEEP_EDITING.to_owned());
        }
        page
    }

    pub fn values(&self) -> &FieldValues {
        &self.state.values
    }

    /// Returns the option of a choice field whose number has been typed. Enter chooses it.
    pub fn typed_option<'a>(&self, field: &'a SheetField) -> Option<&'a FieldOption> {
        self.state.typed.as_ref()?.option_of(field)
    }

    /// Returns the error that is shown below a field.
    pub fn error(&self, id: &str) -> Option<&str> {
        self.state.errors.get(id).map(String::as_str)
    }

    /// Returns whether the sheet is waiting for the lane to change something.
    pub fn is_busy(&self) -> bool {
        let state = &self.state;
        !state.commands.is_empty() || state.queries.iter().any(|query| query.is_blocking)
    }

    /// Returns when the sheet's timer expires, in milliseconds since the window opened.
    pub fn timer_at_ms(&self) -> Option<u64> {
        self.state.timer_at_ms
    }

    /// Returns the focused control. By default, this is the first field, or else the primary button, or else
    /// the first control that is safe to press.
    pub fn focused<'a>(&self, page: &'a Page) -> Option<PageControl<'a>> {
        let controls = page.controls();
        let controls = || controls.iter().copied();
        let is_dangerous = |button: &SheetButton| button.emphasis == ButtonEmphasis::Danger;

        controls()
            .find(|control| Some(control.id()) == self.state.focus.as_deref())
            .or_else(|| controls().find(|control| control.field().is_some()))
            .or_else(|| page.primary_button().map(PageControl::Button))
            .or_else(|| controls().find(|control| !control.button().is_some_and(is_dangerous)))
    }
}

impl fmt::Debug for OpenSheet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Sheet({:?}, {:?})", self.state.page_key, self.values())
    }
}

impl Model {
    /// Returns a button for a page, labeled with the text that has this message id.
    pub fn button(&self, id: impl Into<String>, label_id: &'static str) -> SheetButton {
        SheetButton::new(id, self.localize(label_id))
    }

    pub fn primary_button(&self, id: &str, label_id: &'static str) -> SheetButton {
        self.button(id, label_id).primary()
    }

    /// Returns the button that commits a page. `label` states the result, once the page's values make one.
    pub fn commit_button(&self, id: &str, label: Option<String>) -> SheetButton {
        let label = label.unwrap_or_else(|| self.localize("prompt-confirm").to_owned());
        SheetButton::new(id, label).commit()
    }

    pub fn heading(&self, id: &'static str) -> PageBlock {
        PageBlock::Heading(self.localize(id).to_owned())
    }

    pub fn page(&self, title_id: &'static str) -> Page {
        Page::new(self.localize(title_id))
    }

    pub fn text_field(&self, id: &str, label_id: &'static str) -> SheetField {
        SheetField::text(id, self.localize(label_id))
    }

    /// Returns a tile with a label and a detail, which are given as message ids.
    pub fn tile_button(
        &self,
        id: &str,
        icon: Icon,
        label: &'static str,
        detail: &'static str,
    ) -> SheetButton {
        self.button(id, label)
            .detail(self.localize(detail))
            .icon(icon)
    }

    /// Returns a note with the text that has this message id.
    pub fn note(&self, id: &'static str, tone: Tone) -> PageBlock {
        PageBlock::note(self.localize(id), tone)
    }

    /// Returns an outcome with a title and a text, which are given as message ids.
    pub fn hero(
        &self,
        icon: Icon,
        tone: Tone,
        title: &'static str,
        text: &'static str,
    ) -> PageBlock {
        PageBlock::hero(icon, tone, self.localize(title), self.localize(text))
    }

    /// Returns the employee who is using the register, or `None` if it is locked or nobody is signed in.
    pub(crate) fn sheet_user(&self) -> Option<&EmployeeId> {
        let cashier = self.register()?.cashier.as_ref()?;
        (!self.is_locked()).then_some(&cashier.employee)
    }

    /// Returns the sheet that is on screen. A panel or a prompt may be open on top of it.
    pub fn sheet(&self) -> Option<&OpenSheet> {
        let top = self.sheets.last()?;
        let owner = top.state.owner.as_ref();
        (owner.is_none() || owner == self.sheet_user()).then_some(top)
    }

    /// Returns whether the page on screen is beside the sale.
    pub fn is_asking_beside_sale(&self) -> bool {
        self.sheet_page().is_some_and(|page| page.is_beside_sale)
    }

    /// Returns the page of the sheet that is on screen.
    pub fn sheet_page(&self) -> Option<Page> {
        Some(self.sheet()?.page(self))
    }
}
