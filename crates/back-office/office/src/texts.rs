//! The pages' messages in four languages.

use std::fmt::Display;

use i18n::Texts;

use crate::Cx;

/// The messages of the shared pages.
pub static TEXTS: Texts = Texts::new([
    include_str!("../texts/en.ftl"),
    include_str!("../texts/de.ftl"),
    include_str!("../texts/fr.ftl"),
    include_str!("../texts/es.ftl"),
]);

/// Formats a message in the request's language: `t!(cx, "items-selected", count = 3)`.
///
/// The message comes from [`TEXTS`], or else from the host's messages. Arguments are borrowed and must
/// implement `Display`. An argument named `count` also selects the plural form.
#[macro_export]
macro_rules! t {
    ($cx:expr, $id:expr $(, $name:ident = $value:expr)* $(,)?) => {
        $cx.message(&$id, &[$((stringify!($name), &$value as &dyn ::std::fmt::Display)),*])
    };
}

/// The text of a control: either a literal message id, or a string that is already localized.
pub trait Label {
    fn localize(self, cx: &Cx) -> String;
}

impl Label for &'static str {
    fn localize(self, cx: &Cx) -> String {
        cx.message(self, &[])
    }
}

impl Label for String {
    fn localize(self, _: &Cx) -> String {
        self
    }
}

impl Label for &String {
    fn localize(self, _: &Cx) -> String {
        self.clone()
    }
}

impl Cx {
    /// The implementation of [`t!`](crate::t).
    pub fn message(&self, id: &str, arguments: &[(&str, &dyn Display)]) -> String {
        let values = || {
            arguments.iter().map(|&(name, value)| {
                let text = value.to_string();
                match text.parse::<i64>() {
                    Ok(count) if name == "count" && count < 1000 => (name, i18n::number(count)),
                    // Fluent does not group digits. A string selects the default form, which is the plural.
                    Ok(count) if name == "count" => (name, self.number(count).into()),
                    _ => (name, i18n::text(text)),
                }
            })
        };
        let mut text = TEXTS.format(self.locale, id, values());
        if text == id {
            text = self.host.texts().format(self.locale, id, values());
        }
        debug_assert!(text != id, "there is no message {id}");
        text
    }
}
