//! The fields of a sheet and their values.

use std::collections::BTreeMap;
use std::fmt;

use catalog::Locale;
use money::{Currency, Money};

use crate::amounts;
use crate::state::Model;

/// The value of a toggle that is switched on. A toggle that is switched off is empty.
const ON: &str = "on";

#[derive(Clone, Debug, Default)]
pub struct SheetField {
    pub id: String,
    pub label: String,
    pub kind: SheetFieldKind,
    /// An explanation below the field. An error replaces it.
    pub hint: String,
    /// The text shown while the field is empty.
    pub placeholder: String,
    /// A unit, shown after the value.
    pub suffix: String,
    /// The currency of an amount, if it is not the store's.
    pub currency: Option<Currency>,
    pub is_required: bool,
    /// Whether the text is a password.
    pub is_masked: bool,
    /// Whether a scanned barcode is a value for this field.
    pub accepts_scans: bool,
    /// The id of the button that Enter presses.
    pub submits: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum SheetFieldKind {
    #[default]
    Text,
    /// Text that filters the page. It receives whatever is typed outside of another field, and it is
    /// discarded without a confirmation.
    Search,
    /// Text that is usually entered on the keypad, such as a barcode or an employee ID.
    Digits,
    /// Money, typed by the rule in [`crate::amounts`].
    Amount,
    /// A weight, quantity or percentage that is not negative.
    Number,
    /// A whole number that is not negative.
    Count,
    /// Masked digits, or a scanned badge.
    Pin,
    Toggle,
    /// A few options, all of which are visible.
    Choice(Vec<FieldOption>),
    /// Many options, which open as a searchable list.
    List(Vec<FieldOption>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldOption {
    pub value: String,
    pub label: String,
}

impl SheetFieldKind {
    /// Returns whether the field is edited by typing.
    pub fn is_typed(&self) -> bool {
        self.uses_keypad() || matches!(self, Self::Text | Self::Search)
    }

    pub fn uses_keypad(&self) -> bool {
        self.is_numeric() || matches!(self, Self::Digits | Self::Pin)
    }

    pub fn is_numeric(&self) -> bool {
        matches!(self, Self::Amount | Self::Number | Self::Count)
    }

    pub fn options(&self) -> &[FieldOption] {
        match self {
            Self::Choice(options) | Self::List(options) => options,
            _ => &[],
        }
    }
}

fn collect_options(
    options: impl IntoIterator<Item = (impl Into<String>, impl Into<String>)>,
) -> Vec<FieldOption> {
    let options = options.into_iter().map(|(value, label)| FieldOption {
        value: value.into(),
        label: label.into(),
    });
    options.collect()
}

impl SheetField {
    fn new(id: impl Into<String>, label: impl Into<String>, kind: SheetFieldKind) -> SheetField {
        SheetField {
            id: id.into(),
            label: label.into(),
            accepts_scans: !kind.is_numeric(),
            kind,
            ..Default::default()
        }
    }

    pub fn text(id: impl Into<String>, label: impl Into<String>) -> SheetField {
        SheetField::new(id, label, SheetFieldKind::Text)
    }

    /// Returns a search field, which shows its label as the placeholder.
    pub fn search(id: &str, label: &str) -> SheetField {
        SheetField::new(id, label, SheetFieldKind::Search)
    }

    pub fn digits(id: &str, label: &str) -> SheetField {
        SheetField::new(id, label, SheetFieldKind::Digits)
    }

    pub fn amount(id: impl Into<String>, label: impl Into<String>) -> SheetField {
        SheetField::new(id, label, SheetFieldKind::Amount)
    }

    pub fn number(id: impl Into<String>, label: impl Into<String>) -> SheetField {
        SheetField::new(id, label, SheetFieldKind::Number)
    }

    pub fn count(id: &str, label: &str) -> SheetField {
        SheetField::new(id, label, SheetFieldKind::Count)
    }

    pub fn pin(id: &str, label: &str) -> SheetField {
        SheetField::new(id, label, SheetFieldKind::Pin)
    }

    pub fn toggle(id: &str, label: &str) -> SheetField {
        SheetField::new(id, label, SheetFieldKind::Toggle)
    }

    /// Returns a choice between a few options, given as pairs of value and label.
    pub fn choice(
        id: &str,
        label: &str,
        options: impl IntoIterator<Item = (impl Into<String>, impl Into<String>)>,
    ) -> SheetField {
        SheetField::new(id, label, SheetFieldKind::Choice(collect_options(options)))
    }

    /// Returns a searchable choice between many options, given as pairs of value and label.
    pub fn list(
        id: &str,
        label: &str,
        options: impl IntoIterator<Item = (impl Into<String>, impl Into<String>)>,
    ) -> SheetField {
        SheetField::new(id, label, SheetFieldKind::List(collect_options(options)))
    }

    pub fn required(mut self) -> SheetField {
        self.is_required = true;
        self
    }

    pub fn masked(mut self) -> SheetField {
        self.is_masked = true;
        self
    }

    pub fn hint(mut self, hint: &str) -> SheetField {
        self.hint = hint.into();
        self
    }

    pub fn placeholder(mut self, placeholder: impl Into<String>) -> SheetField {
        self.placeholder = placeholder.into();
        self
    }

    pub fn suffix(mut self, suffix: &str) -> SheetField {
        self.suffix = suffix.into();
        self
    }

    pub fn currency(mut self, currency: Currency) -> SheetField {
        self.currency = Some(currency);
        self
    }

    /// Keeps scanned barcodes out of a text field.
    pub fn without_scans(mut self) -> SheetField {
        self.accepts_scans = false;
        self
    }

    /// Makes Enter in this field press a button. A scanned barcode only moves the focus.
    pub fn submits(mut self, button: &str) -> SheetField {
        self.submits = Some(button.into());
        self
    }

    /// Returns the text in the field. An amount is formatted while it is typed.
    pub fn shown_value(&self, values: &FieldValues, model: &Model) -> String {
        match (&self.kind, self.currency.or(model.currency())) {
            (SheetFieldKind::Amount, Some(currency)) => {
                amounts::display(values.raw(&self.id), currency, model.locale())
            }
            _ => self.display_value(values),
        }
    }

    /// Returns the value as text: masked for a PIN, and the label for an option.
    pub fn display_value(&self, values: &FieldValues) -> String {
        let value = values.raw(&self.id);
        match &self.kind {
            SheetFieldKind::Choice(options) | SheetFieldKind::List(options) => {
                let chosen = options.iter().find(|option| option.value == value);
                chosen.map_or("", |option| &option.label).to_owned()
            }
            kind if self.is_masked || *kind == SheetFieldKind::Pin => {
                "•".repeat(value.chars().count())
            }
            _ => value.to_owned(),
        }
    }

    /// Returns the message id of the reason why the field's value is invalid.
    pub(crate) fn problem(&self, values: &FieldValues, model: &Model) -> Option<&'static str> {
        let id = &self.id;
        let currency = self.currency.or(model.currency());
        let money = || amounts::decimal(values.text(id), currency?, model.locale());
        match &self.kind {
            SheetFieldKind::Choice(_) | SheetFieldKind::List(_) => {
                let is_missing = self.is_required && self.display_value(values).is_empty();
                is_missing.then_some("sheet-choice-required")
            }
            SheetFieldKind::Toggle => {
                (self.is_required && !values.is_on(id)).then_some("sheet-toggle-required")
            }
            _ if values.text(id).is_empty() => self.is_required.then_some("sheet-value-required"),
            SheetFieldKind::Amount if money().is_none() => Some("sheet-number-invalid"),
            SheetFieldKind::Number if values.number(id).is_none() => Some("sheet-number-invalid"),
            SheetFieldKind::Count if values.count(id).is_none() => Some("sheet-count-invalid"),
            _ => None,
        }
    }
}

/// The values of a sheet's fields, by id. A value outlives the page that showed its field. The `Debug` output
/// shows only the ids, because a value may be a PIN.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct FieldValues(BTreeMap<String, String>);

impl FieldValues {
    /// Returns a field's text without surrounding spaces, or the value of its chosen option.
    pub fn text(&self, id: &str) -> &str {
        self.raw(id).trim()
    }

    /// Like [`Self::text`], but returns a copy.
    pub fn string(&self, id: &str) -> String {
        self.text(id).to_owned()
    }

    /// Returns a field's text, or `None` if the field is empty.
    pub fn optional(&self, id: &str) -> Option<String> {
        Some(self.string(id)).filter(|text| !text.is_empty())
    }

    /// Returns a number with `.` as its decimal separator, as commands expect it.
    pub fn number(&self, id: &str) -> Option<String> {
        i18n::parse_decimal(self.text(id))
    }

    pub fn money(&self, id: &str, currency: Currency, locale: Locale) -> Option<Money> {
        amounts::parse(self.text(id), currency, locale)
    }

    /// Returns an amount in the store's currency as decimal text, as commands expect it.
    pub fn amount(&self, id: &str, model: &Model) -> Option<String> {
        model.parse_amount(self.text(id))
    }

    pub fn count(&self, id: &str) -> Option<u32> {
        self.text(id).parse().ok()
    }

    /// Returns the meaning of the chosen option, given pairs of option value and meaning.
    pub fn chosen<T: Copy>(&self, id: &str, options: &[(&str, T)]) -> Option<T> {
        Some(options.iter().find(|(value, _)| *value == self.text(id))?.1)
    }

    pub fn is_on(&self, id: &str) -> bool {
        self.raw(id) == ON
    }

    pub fn set(&mut self, id: impl Into<String>, value: impl Into<String>) {
        self.0.insert(id.into(), value.into());
    }

    pub fn set_on(&mut self, id: impl Into<String>, is_on: bool) {
        self.set(id, if is_on { ON } else { "" });
    }

    pub(crate) fn raw(&self, id: &str) -> &str {
        self.0.get(id).map_or("", String::as_str)
    }
}

impl fmt::Debug for FieldValues {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}
