//! The description of what a sheet shows. All texts are already localized. The ids of the fields, buttons
//! and rows on a page must be distinct.

use lucide_icons::Icon;

use super::{PageTable, SheetField, TableCell, TableRow};
use crate::commands::Key;

/// One screen of a sheet.
#[derive(Clone, Debug, Default)]
pub struct Page {
    pub title: String,
    pub subtitle: String,
    /// The names of the steps of a guided flow, or nothing for a single page.
    pub steps: Vec<String>,
    /// The index of the current step.
    pub step: usize,
    pub has_logo: bool,
    pub main: Vec<PageBlock>,
    /// A narrow column for totals and previews. It scrolls separately from the main column. Beside the cart, it is
    /// below the keypad instead.
    pub side: Vec<PageBlock>,
    /// The buttons that stay visible at the bottom. The last one is on the right.
    pub footer: Vec<SheetButton>,
    /// Text beside the footer buttons, such as a running total.
    pub summary: String,
    pub back: BackBehavior,
    pub takes_scans: bool,
    /// Whether the page takes the place of the item tiles and the payment keys, so that the cart stays visible.
    pub is_beside_sale: bool,
}

/// The effect of Esc and the Back button.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum BackBehavior {
    /// Closes the sheet, after a confirmation if that would discard input.
    #[default]
    Close,
    /// Sends [`SheetEvent::Pressed`](super::SheetEvent::Pressed) with this id.
    Press(String),
    Disabled,
}

/// The meaning of a text, which determines its color.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tone {
    #[default]
    Normal,
    Muted,
    Info,
    Good,
    Warning,
    Error,
}

/// A part of a column. Blocks are stacked from top to bottom.
#[derive(Clone, Debug, derive_more::From)]
pub enum PageBlock {
    Heading(String),
    /// Wrapped text. Tones other than normal and muted get a colored box and an icon.
    Text(String, Tone),
    /// A centered icon, title and explanation, for an outcome or an empty list.
    Hero {
        icon: Icon,
        tone: Tone,
        title: String,
        text: String,
    },
    /// Large numbers, side by side.
    Figures(Vec<Figure>),
    /// Labels on the left and their values on the right.
    Facts(Vec<Figure>),
    /// Fields, side by side.
    Fields(Vec<SheetField>),
    #[from]
    PageTable(PageTable),
    Buttons(Vec<SheetButton>),
    /// A grid of large buttons, each with an icon, a label and a detail.
    Tiles(Vec<SheetButton>),
    QrCode(String),
    /// The outline of a bank card, with its width in points at zoom 1.
    CardFrame(u16),
    /// A code in large type, for the user to copy.
    Code(String),
    /// Text that is laid out as it is printed.
    Tape(String),
    /// Columns of equal width, side by side.
    Columns(Vec<Vec<PageBlock>>),
}

/// A labeled value.
#[derive(Clone, Debug)]
pub struct Figure {
    pub label: String,
    pub value: String,
    pub tone: Tone,
}

/// How prominent a button is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ButtonEmphasis {
    #[default]
    Plain,
    /// The page's main action. The fields are validated before it runs.
    Primary,
    /// An action that cannot be undone. The fields are validated before it runs, and Enter never moves the
    /// focus to it.
    Danger,
    /// The current one of several tabs or tiles.
    Selected,
}

#[derive(Clone, Debug, Default)]
pub struct SheetButton {
    pub id: String,
    pub label: String,
    /// The second line of a tile.
    pub detail: String,
    pub icon: Option<Icon>,
    pub key: Option<Key>,
    pub emphasis: ButtonEmphasis,
    pub is_enabled: bool,
    /// Whether only the icon is drawn. The label is still given to screen readers.
    pub is_icon_only: bool,
    /// Why the values that the button commits look like a mistake. The cashier is then asked first.
    pub doubt: Option<String>,
    /// Whether the button is at the left end of the footer, away from the button that led to its page.
    pub is_apart: bool,
}

/// A part of a page that can have the focus.
#[derive(Clone, Copy, Debug)]
pub enum PageControl<'a> {
    Field(&'a SheetField),
    Button(&'a SheetButton),
    Row(&'a TableRow),
}

impl Page {
    pub fn new(title: impl Into<String>) -> Page {
        Page {
            title: title.into(),
            ..Page::default()
        }
    }

    pub fn subtitle(mut self, subtitle: impl Into<String>) -> Page {
        self.subtitle = subtitle.into();
        self
    }

    pub fn steps(mut self, names: impl IntoIterator<Item: Into<String>>, current: usize) -> Page {
        self.steps = names.into_iter().map(Into::into).collect();
        self.step = current;
        self
    }

    pub fn logo(mut self) -> Page {
        self.has_logo = true;
        self
    }

    /// Appends a block, a field or a table to the main column.
    pub fn block(mut self, block: impl Into<PageBlock>) -> Page {
        self.main.push(block.into());
        self
    }

    /// Adds a row of fields.
    pub fn field_row(self, fields: impl IntoIterator<Item = SheetField>) -> Page {
        self.block(PageBlock::Fields(Vec::from_iter(fields)))
    }

    pub fn blocks(mut self, blocks: impl IntoIterator<Item: Into<PageBlock>>) -> Page {
        self.main.extend(blocks.into_iter().map(Into::into));
        self
    }

    /// Appends a block, a field or a table to the side column.
    pub fn side(mut self, block: impl Into<PageBlock>) -> Page {
        self.side.push(block.into());
        self
    }

    /// Appends a button to the footer.
    pub fn button(mut self, button: SheetButton) -> Page {
        self.footer.push(button);
        self
    }

    pub fn summary(mut self, summary: impl Into<String>) -> Page {
        self.summary = summary.into();
        self
    }

    /// Makes Esc and the Back button press `id` instead of closing the sheet.
    pub fn back(mut self, id: &str) -> Page {
        self.back = BackBehavior::Press(id.into());
        self
    }

    pub fn without_back(mut self) -> Page {
        self.back = BackBehavior::Disabled;
        self
    }

    /// Asks for [`SheetEvent::Scanned`](super::SheetEvent::Scanned). Other pages refuse scans.
    pub fn scans(mut self) -> Page {
        self.takes_scans = true;
        self
    }

    /// Places the page beside the cart instead of filling the window.
    pub fn beside_sale(mut self) -> Page {
        self.is_beside_sale = true;
        self
    }

    /// Returns the enabled controls in focus order.
    pub fn controls(&self) -> Vec<PageControl<'_>> {
        let mut controls = Vec::new();
        for block in self.main.iter().chain(&self.side) {
            block.collect_controls(&mut controls);
        }
        controls.extend(self.footer.iter().map(PageControl::Button));
        controls.retain(|control| control.button().is_none_or(|button| button.is_enabled));
        controls
    }

    pub fn fields(&self) -> impl Iterator<Item = &SheetField> {
        self.controls().into_iter().filter_map(PageControl::field)
    }

    /// Returns the control with this id, or else the first one with this label.
    pub fn find(&self, name: &str) -> Option<PageControl<'_>> {
        let controls = self.controls();
        let by_id = controls.iter().find(|control| control.id() == name);
        let by_label = || controls.iter().find(|control| control.label() == name);
        by_id.or_else(by_label).copied()
    }

    pub fn commit_button(&self) -> Option<&SheetButton> {
        self.footer.iter().find(|button| button.is_commit())
    }

    /// Returns the enabled primary button, preferring one in the footer.
    pub fn primary_button(&self) -> Option<&SheetButton> {
        let mut buttons = self.controls().into_iter().filter_map(PageControl::button);
        buttons.rfind(|button| button.emphasis == ButtonEmphasis::Primary)
    }
}

impl PageBlock {
    pub fn text(text: impl Into<String>) -> PageBlock {
        PageBlock::Text(text.into(), Tone::Normal)
    }

    pub fn note(text: impl Into<String>, tone: Tone) -> PageBlock {
        PageBlock::Text(text.into(), tone)
    }

    pub fn hero(
        icon: Icon,
        tone: Tone,
        title: impl Into<String>,
        text: impl Into<String>,
    ) -> PageBlock {
        PageBlock::Hero {
            icon,
            tone,
            title: title.into(),
            text: text.into(),
        }
    }

    fn collect_controls<'a>(&'a self, controls: &mut Vec<PageControl<'a>>) {
        match self {
            PageBlock::Fields(fields) => controls.extend(fields.iter().map(PageControl::Field)),
            PageBlock::Buttons(buttons) | PageBlock::Tiles(buttons) => {
                controls.extend(buttons.iter().map(PageControl::Button));
            }
            PageBlock::PageTable(table) => {
                for row in &table.rows {
                    controls.extend(row.id.is_some().then_some(PageControl::Row(row)));
                    controls.extend(row.cells.iter().filter_map(|cell| match cell {
                        TableCell::Field(field) => Some(PageControl::Field(field)),
                        TableCell::Button(button) => Some(PageControl::Button(button)),
                        TableCell::Text { .. } => None,
                    }));
                }
            }
            PageBlock::Columns(columns) => {
                for block in columns.iter().flatten() {
                    block.collect_controls(controls);
                }
            }
            PageBlock::Heading(_)
            | PageBlock::Text(..)
            | PageBlock::Hero { .. }
            | PageBlock::Figures(_)
            | PageBlock::Facts(_)
            | PageBlock::QrCode(_)
            | PageBlock::CardFrame(_)
            | PageBlock::Code(_)
            | PageBlock::Tape(_) => {}
        }
    }
}

impl From<SheetField> for PageBlock {
    fn from(field: SheetField) -> PageBlock {
        PageBlock::Fields(vec![field])
    }
}

impl From<SheetButton> for PageBlock {
    fn from(button: SheetButton) -> PageBlock {
        PageBlock::Buttons(vec![button])
    }
}

impl Figure {
    pub fn new(label: impl Into<String>, value: impl Into<String>) -> Figure {
        Figure {
            label: label.into(),
            value: value.into(),
            tone: Tone::Normal,
        }
    }

    pub fn tone(self, tone: Tone) -> Figure {
        Figure { tone, ..self }
    }
}

impl SheetButton {
    pub fn new(id: impl Into<String>, label: impl Into<String>) -> SheetButton {
        SheetButton {
            id: id.into(),
            label: label.into(),
            is_enabled: true,
            ..Default::default()
        }
    }

    pub fn primary(mut self) -> SheetButton {
        self.emphasis = ButtonEmphasis::Primary;
        self
    }

    pub fn danger(mut self) -> SheetButton {
        self.emphasis = ButtonEmphasis::Danger;
        self
    }

    pub fn selected(mut self, is_selected: bool) -> SheetButton {
        if is_selected {
            self.emphasis = ButtonEmphasis::Selected;
        }
        self
    }

    pub fn enabled(self, is_enabled: bool) -> SheetButton {
        SheetButton { is_enabled, ..self }
    }

    pub fn icon(mut self, icon: Icon) -> SheetButton {
        self.icon = Some(icon);
        self
    }

    pub fn icon_only(mut self, icon: Icon) -> SheetButton {
        self.is_icon_only = true;
        self.icon(icon)
    }

    pub fn detail(mut self, detail: &str) -> SheetButton {
        self.detail = detail.into();
        self
    }

    /// Makes this the button that commits the page. It has a key of its own, and Enter never presses it.
    pub fn commit(self) -> SheetButton {
        let emphasis = if self.emphasis == ButtonEmphasis::Danger {
            self.emphasis
        } else {
            ButtonEmphasis::Primary
        };
        SheetButton {
            emphasis,
            ..self.key(Key::Commit)
        }
    }

    pub fn is_commit(&self) -> bool {
        matches!(self.key, Some(Key::Commit | Key::Ctrl('Y')))
    }

    pub fn doubt(self, doubt: Option<String>) -> SheetButton {
        SheetButton { doubt, ..self }
    }

    pub fn apart(self) -> SheetButton {
        SheetButton {
            is_apart: true,
            ..self
        }
    }

    /// Sets a keyboard shortcut. The key must be in the command table.
    pub fn key(mut self, key: Key) -> SheetButton {
        self.key = Some(key);
        self
    }
}

impl<'a> PageControl<'a> {
    pub fn id(self) -> &'a str {
        match self {
            PageControl::Field(field) => &field.id,
            PageControl::Button(button) => &button.id,
            PageControl::Row(row) => row.id.as_deref().unwrap_or_default(),
        }
    }

    pub fn label(self) -> &'a str {
        match self {
            PageControl::Field(field) => &field.label,
            PageControl::Button(button) => &button.label,
            PageControl::Row(row) => row.label(),
        }
    }

    pub fn field(self) -> Option<&'a SheetField> {
        match self {
            PageControl::Field(field) => Some(field),
            _ => None,
        }
    }

    /// Returns whether touching the control does something that cannot be undone.
    pub fn is_final(self) -> bool {
        match self {
            PageControl::Button(button) => {
                button.is_commit() || button.emphasis == ButtonEmphasis::Danger
            }
            PageControl::Field(field) => field.submits.is_some() && !field.kind.is_typed(),
            PageControl::Row(_) => false,
        }
    }

    pub fn button(self) -> Option<&'a SheetButton> {
        match self {
            PageControl::Button(button) => Some(button),
            _ => None,
        }
    }
}
