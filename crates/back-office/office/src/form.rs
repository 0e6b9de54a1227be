//! Forms that keep what was typed and show each error next to its field.
//!
//! A handler reads its fields with the `read_*` methods of [`Cx`], which record any error. If one returns
//! `None`, the handler renders the form's page again, and each [`FormField`] finds its own input and error.

use std::fmt::Display;

use admin::{AdminCommand, AdminRefusal, AdminRequest};
use maud::{Html, ToHtml, html};
use model::BusinessDay;
use money::{Money, Quantity, Unit};

use crate::server::Page;
use crate::widgets::icon;
use crate::{Cx, Icon, Label, OfficeError, OfficeResult, PageResult, t};

/// Marks the place of a number field in a label that is a sentence.
pub const BLANK: char = '…';
/// The largest amount that a form accepts, in minor units. It leaves room for sums and products.
const AMOUNT_MINOR_MAX: i64 = 99_999_999_999;
/// The field that a confirmation adds to a form.
pub(crate) const CONFIRMED: &str = "_confirmed";
/// The value of [`CONFIRMED`] that answers any question. Any other is the [`digest_of`] the questions that were shown.
pub(crate) const YES: &str = "yes";
/// The field that asks for a form to be shown again as it was typed, instead of being saved.
pub const DECLINED: &str = "_declined";

/// Identifies the questions that a user has seen.
pub(crate) fn digest_of(questions: &[admin::Question]) -> String {
    let words = String::from_iter(questions.iter().map(|it| it.0.to_string()));
    blake3::hash(words.as_bytes()).to_string()
}

impl Cx {
    /// Records an error in a field. With an empty name, the error is shown at the top of the page.
    pub fn reject(&self, field: &str, message: impl Label) {
        let error = (field.to_owned(), message.localize(self));
        self.errors.borrow_mut().push(error);
    }

    pub fn has_errors(&self) -> bool {
        !self.errors.borrow().is_empty()
    }

    pub fn error(&self, field: &str) -> Option<String> {
        crate::cx::find(&self.errors.borrow(), field).map(str::to_owned)
    }

    /// Turns a host's refusal into an error in `field` and returns `None`, so that the form can be shown again.
    pub fn attempt<T>(&self, field: &str, result: OfficeResult<T>) -> OfficeResult<Option<T>> {
        match result {
            Err(OfficeError::Invalid(reason)) => self.reject(field, i18n::without_details(&reason)),
            Err(OfficeError::Refused(why)) if !matches!(why, AdminRefusal::Forbidden(_)) => {
                let is_shown = self.posted(why.field()).is_some();
                self.reject(
                    if is_shown { why.field() } else { field },
                    why.localize(self.locale),
                );
            }
            other => return other.map(Some),
        }
        Ok(None)
    }

    /// Returns whether the user has answered this form's [`OfficeError::Question`] with yes.
    pub fn is_confirmed(&self) -> bool {
        self.posted(CONFIRMED).is_some()
    }

    /// Asks the host for a change, which takes effect at the start of a day in each store, or else immediately.
    pub fn submit(
        &self,
        command: AdminCommand,
        starts: Option<BusinessDay>,
    ) -> OfficeResult<crate::SavedChange> {
        if self.has(DECLINED) {
            return Err(self.invalid("error-question-hint"));
        }

        let hour = self.site.settings.day_starts_at_hour;
        let request = AdminRequest {
            command,
            starts: starts.map(|day| format!("{day}T{hour:02}:00")),
            is_confirmed: self.is_confirmed(),
        };

        // Other commands name their items. These choose them again, and they may have changed since the question.
        if matches!(
            request.command,
            AdminCommand::SetCategoryDefaults(..) | AdminCommand::ApplyCategoryDefaults(_)
        ) && let Some(answered) = self.posted(CONFIRMED).filter(|it| *it != YES)
        {
            let unconfirmed = AdminRequest {
                is_confirmed: false,
                ..request.clone()
            };
            match self.submit_change(unconfirmed) {
                Err(OfficeError::Question(asked)) if digest_of(&asked) == answered => {}
                other => return other,
            }
        }
        self.submit_change(request)
    }

    /// Submits a change and redirects to `next`. If the form has errors or is refused, shows `page` again.
    pub fn save_form(
        &self,
        command: AdminCommand,
        next: &str,
        message: impl Label,
        page: Page,
    ) -> PageResult {
        if !self.has_errors()
            && let Some(saved) = self.attempt("", self.submit(command, None))?
        {
            return self.saved(next, message, &saved);
        }
        page(self)
    }

    /// Like [`Cx::save_form`], for a change of one record.
    pub fn save_record(
        &self,
        record: catalog::Record,
        next: &str,
        message: impl Label,
        page: Page,
    ) -> PageResult {
        self.save_form(AdminCommand::SaveRecords(vec![record]), next, message, page)
    }

    /// Turns values and message ids into the options of a field.
    pub fn options(&self, options: &[(&str, &str)]) -> Vec<(String, String)> {
        Vec::from_iter(
            options
                .iter()
                .map(|&(value, label)| (value.to_owned(), t!(self, label))),
        )
    }

    /// Returns an empty option, followed by the countries in the order of their names.
    pub fn country_options(&self) -> Vec<(String, String)> {
        let countries = catalog::Country::all();
        let mut options = Vec::from_iter(
            countries.map(|it| (it.code.to_owned(), it.name(self.locale.language).to_owned())),
        );
        options.sort_by_cached_key(|(_, name)| catalog::fold_text(name));
        options.insert(0, Default::default());
        options
    }

    /// Reads a field that may be left empty.
    pub fn if_given<T>(&self, name: &str, read: impl FnOnce(&Cx, &str) -> Option<T>) -> Option<T> {
        self.has(name).then(|| read(self, name))?
    }

    pub fn read_optional_text(&self, name: &str, chars_max: usize) -> Option<String> {
        self.has(name).then(|| self.read_text(name, chars_max))?
    }

    /// Reads a required field, and records `error` if `parse` rejects it.
    pub fn read<T>(
        &self,
        name: &str,
        error: impl Label,
        parse: impl FnOnce(&str) -> Option<T>,
    ) -> Option<T> {
        let text = self.param(name);
        if text.is_empty() {
            self.reject(name, "form-required");
            return None;
        }
        let value = parse(text);
        if value.is_none() {
            self.reject(name, error);
        }
        value
    }

    /// Returns whether a field is filled in, or a checkbox is checked.
    pub fn has(&self, name: &str) -> bool {
        !self.param(name).is_empty()
    }

    /// Reads one line of text.
    pub fn read_text(&self, name: &str, chars_max: usize) -> Option<String> {
        self.read(name, t!(self, "form-bad-text", max = chars_max), |text| {
            let is_valid = text.chars().count() <= chars_max && !text.contains(char::is_control);
            is_valid.then(|| text.to_owned())
        })
    }

    /// Parses a typed amount, with or without its currency symbol, into the form `1299.5`.
    pub(crate) fn plain_amount(&self, text: &str) -> Option<String> {
        let text = text.replace(&i18n::currency_symbol(self.currency()), "");
        self.locale.parse_amount(&text)
    }

    /// Reads an amount of at least zero in the site's currency. The currency symbol may be typed too.
    pub fn read_money(&self, name: &str) -> Option<Money> {
        let example = self.price(self.amount(349));
        self.read(
            name,
            t!(self, "form-bad-amount", example = example),
            |text| {
                let money = Money::parse(&self.plain_amount(text)?, self.currency());
                money
                    .ok()
                    .filter(|it| (0..=AMOUNT_MINOR_MAX).contains(&it.minor()))
            },
        )
    }

    pub fn read_integer(&self, name: &str, min: i64, max: i64) -> Option<i64> {
        let error = t!(self, "form-bad-integer", min = min, max = max);
        self.read(name, error, |text| {
            text.parse().ok().filter(|it| (min..=max).contains(it))
        })
    }

    /// Reads a quantity of at least zero.
    pub fn read_quantity(&self, name: &str, unit: Unit) -> Option<Quantity> {
        let example = self.number(if unit.is_measured() { "2.5" } else { "12" });
        self.read(
            name,
            t!(self, "form-bad-quantity", example = example),
            |text| {
                let number = i18n::parse_decimal(text)?;
                if number.trim_matches(['0', '.']).is_empty() {
                    return Some(Quantity::from_milli(0, unit));
                }
                Quantity::parse(&number, unit).ok()
            },
        )
    }

    pub fn read_day(&self, name: &str) -> Option<BusinessDay> {
        let error = t!(self, "form-bad-date", example = self.date(self.site.today));
        self.read(name, error, |text| {
            self.locale.parse_date(text)?.parse().ok()
        })
    }
}

/// Renders the hidden field that makes each copy of a form unique. Every form that posts must contain it.
pub fn nonce() -> Html {
    let bytes = random_bytes::<16>().expect("the operating system provides randomness");
    hidden("_form", &hex::encode(bytes))
}

pub fn random_bytes<const N: usize>() -> OfficeResult<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(OfficeError::unavailable)?;
    Ok(bytes)
}

pub fn hidden(name: &str, value: &str) -> Html {
    html! { input type="hidden" name=(name) value=(value); }
}

/// Renders a form whose fields are stacked vertically. `url` comes from [`Cx::url`].
pub fn post(url: &str, body: Html) -> Html {
    html! { form.form method="post" action=(url) novalidate { (nonce()) (body) } }
}

/// Like [`post`], for a form that posts to the current page.
pub fn post_here(cx: &Cx, body: Html) -> Html {
    post(&cx.own_url(), body)
}

impl Cx {
    /// Renders a small button that posts to `url`, with the current page as `back`.
    pub fn action_button(&self, url: &str, label: impl Label) -> Html {
        html! {
            form.inline method="post" action=(url) {
                (nonce())
                @if !self.is_post { (hidden("back", &self.own_url())) }
                button.btn.s { (label.localize(self)) }
            }
        }
    }

    /// Renders an [`Cx::action_button`] that reverts a change.
    pub fn undo_button(&self, change: &str, label: impl Label) -> Html {
        self.action_button(&self.link_with("/undo", "change", change), label)
    }

    /// Renders a page that consists of one form, which posts to the same address.
    pub fn form_page(&self, title: impl Label, fields: Html) -> PageResult {
        let form = post_here(self, fields);
        self.page(title, html! { .card.pad { (form) } })
    }
}

/// Like [`post`], for a form that contains a file.
pub fn upload(url: &str, body: Html) -> Html {
    html! {
        form.form method="post" action=(url) enctype="multipart/form-data" novalidate { (nonce()) (body) }
    }
}

/// Renders a form's main button, and a Cancel link unless `cancel_url` is empty.
pub fn buttons(cx: &Cx, label: impl Label, cancel_url: &str) -> Html {
    html! {
        .row.wrap {
            button.btn.go { (label.localize(cx)) }
            @if !cancel_url.is_empty() { a.btn href=(cancel_url) { (t!(cx, "form-cancel")) } }
        }
    }
}

/// Renders a row of filters that reloads the page. It keeps the scope and the parameters named in `keep`.
pub fn filters(cx: &Cx, keep: &[&str], body: Html) -> Html {
    html! {
        form.filters action=(cx.path) {
            (kept(cx, keep)) (body) button.btn { (t!(cx, "form-apply")) }
        }
    }
}

/// Renders a search box for the parameter `q`. Typing replaces the page's `#results` element.
pub fn search(cx: &Cx, placeholder: impl Label, keep: &[&str]) -> Html {
    let placeholder = placeholder.localize(cx);
    html! {
        form.search role="search" action=(cx.path) hx-get=(cx.path) hx-trigger="input delay:150ms"
            hx-target="#results" hx-select="#results" hx-swap="outerHTML" hx-replace-url="true"
            hx-sync="this:replace" {
            (kept(cx, keep)) (icon(Icon::Search))
            input type="search" name="q" value=(cx.param("q")) placeholder=(placeholder)
                aria-label=(placeholder) autocomplete="off";
        }
    }
}

pub(crate) fn kept(cx: &Cx, names: &[&str]) -> Html {
    let names = names.iter().chain(&["scope"]).filter(|name| cx.has(name));
    html! { @for name in names { (hidden(name, cx.param(name))) } }
}

enum Control {
    Input(&'static str),
    Number(&'static str),
    Lines(u8),
    Checkbox,
    Select(Vec<(String, String)>),
    Choice(Vec<(String, String)>),
}

/// A labeled control with its hint and error.
pub struct FormField<'a> {
    cx: &'a Cx,
    id: String,
    name: String,
    label: String,
    value: String,
    hint: String,
    control: Control,
    autocomplete: &'static str,
    autofocus: bool,
}

/// Starts a text field: `(field(cx, "price", label).decimal().value(price))`.
pub fn field<'a>(cx: &'a Cx, name: &str, label: impl Label) -> FormField<'a> {
    FormField {
        cx,
        id: format!("field-{}", name.replace(' ', "-")),
        name: name.to_owned(),
        label: label.localize(cx),
        value: String::new(),
        hint: String::new(),
        control: Control::Input("text"),
        autocomplete: "off",
        autofocus: false,
    }
}

impl FormField<'_> {
    /// Sets the initial value. A posted value takes precedence.
    pub fn value(mut self, value: impl Display) -> Self {
        self.value = value.to_string();
        self
    }

    /// Sets the element's id, which is needed if several fields on a page have the same name.
    pub fn id(self, id: String) -> Self {
        Self { id, ..self }
    }

    pub fn hint(mut self, hint: impl Label) -> Self {
        self.hint = hint.localize(self.cx);
        self
    }

    pub fn autocomplete(mut self, purpose: &'static str) -> Self {
        self.autocomplete = purpose;
        self
    }

    pub fn autofocus(mut self) -> Self {
        self.autofocus = true;
        self
    }

    /// Sets the input's type, such as `date`, `email`, `password` or `file`.
    pub fn kind(self, kind: &'static str) -> Self {
        self.with(Control::Input(kind))
    }

    pub fn date(self, day: impl Display) -> Self {
        self.kind("date").value(day)
    }

    pub fn decimal(self) -> Self {
        self.with(Control::Number("decimal"))
    }

    pub fn integer(self) -> Self {
        self.with(Control::Number("numeric"))
    }

    pub fn lines(self, rows: u8) -> Self {
        self.with(Control::Lines(rows))
    }

    /// Makes this a checkbox, which [`Cx::has`] reads.
    pub fn checkbox(self, is_checked: bool) -> Self {
        self.with(Control::Checkbox)
            .value(if is_checked { "on" } else { "" })
    }

    /// Makes this a drop-down list of values with their labels.
    pub fn select(self, options: Vec<(String, String)>) -> Self {
        self.with(Control::Select(options))
    }

    /// Makes this a row of radio buttons.
    pub fn choice(self, options: Vec<(String, String)>) -> Self {
        self.with(Control::Choice(options))
    }

    fn with(self, control: Control) -> Self {
        Self { control, ..self }
    }

    fn current(&self) -> &str {
        match (&self.control, self.cx.posted(&self.name)) {
            (Control::Input("password" | "file"), _) => "",
            (_, Some(posted)) => posted,
            // Browsers do not post a checkbox that is not checked.
            (Control::Checkbox, None) if self.cx.is_post => "",
            (_, None) => &self.value,
        }
    }
}

impl ToHtml for FormField<'_> {
    fn append_html_to(&self, output: &mut maud::Output) {
        output.push(self.render());
    }
}

impl FormField<'_> {
    fn render(&self) -> Html {
        let FormField { id, name, .. } = self;
        let value = self.current();
        let error = self.cx.error(name);
        let invalid = error.as_ref().map(|_| "true");
        let note = (error.is_some() || !self.hint.is_empty()).then(|| format!("{id}-note"));
        let focus = error.is_some() || (self.autofocus && !self.cx.has_errors());

        let label = html! { label for=(id) { (self.label) } };
        let input = |kind: &str, mode: Option<&str>| {
            html! {
                input id=(id) name=(name) type=(kind) inputmode=[mode] value=(value) autofocus[focus]
                    autocomplete=(self.autocomplete) aria-invalid=[invalid] aria-describedby=[&note];
            }
        };

        html! {
            .field {
                @match &self.control {
                    Control::Input(kind) => { (label) (input(kind, None)) }
                    Control::Number(mode) => {
                        @if let Some((before, after)) = self.label.split_once(BLANK) {
                            label.sentence for=(id) { (before) (input("text", Some(mode))) (after) }
                        } @else { (label) (input("text", Some(mode))) }
                    }
                    Control::Lines(rows) => {
                        (label)
                        textarea id=(id) name=(name) rows=(rows) spellcheck="false" autofocus[focus]
                            aria-invalid=[invalid] aria-describedby=[&note] { "\n" (value) }
                    }
                    Control::Checkbox => label.check {
                        input id=(id) name=(name) type="checkbox" checked[!value.is_empty()]
                            aria-invalid=[invalid] aria-describedby=[&note];
                        (self.label)
                    },
                    Control::Select(options) => {
                        (label)
                        select id=(id) name=(name) autofocus[focus] aria-invalid=[invalid] aria-describedby=[&note] {
                            @for (key, text) in options { option value=(key) selected[key == value] { (text) } }
                        }
                    }
                    Control::Choice(options) => fieldset id=(id) aria-describedby=[&note] {
                        legend { (self.label) }
                        .choose {
                            @for (key, text) in options {
                                label { input type="radio" name=(name) value=(key) checked[key == value]; (text) }
                            }
                        }
                    },
                }
                @if let Some(note) = &note {
                    div id=(note) {
                        @if let Some(error) = &error { p.error role="alert" { (icon(Icon::CircleAlert)) (error) } }
                        @if !self.hint.is_empty() { small { (self.hint) } }
                    }
                }
            }
        }
    }
}
