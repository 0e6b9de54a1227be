//! Looks up the window's localized text by message id, using the store's language.

use catalog::Locale;
use i18n::Texts;

/// The window's localized texts.
pub static TEXTS: Texts = Texts::new([
    include_str!("../texts/en.ftl"),
    include_str!("../texts/de.ftl"),
    include_str!("../texts/fr.ftl"),
    include_str!("../texts/es.ftl"),
]);

/// The name of the argument that selects the plural form.
const COUNT_ARG: &str = "count";

/// Returns the text for a message id, or the id itself if there is no such message.
pub fn localize(locale: impl Into<Locale>, id: &'static str) -> &'static str {
    TEXTS.find(locale, id).unwrap_or(id)
}

/// Returns the text for a message id with its arguments filled in.
pub fn localize_with_args(
    locale: impl Into<Locale>,
    id: &'static str,
    args: &[(&'static str, &str)],
) -> String {
    let args = args.iter().map(|(name, value)| {
        let value = match value.parse::<f64>() {
            Ok(number) if *name == COUNT_ARG => i18n::number(number),
            _ => i18n::text(value),
        };
        (*name, value)
    });
    TEXTS.format(locale, id, args)
}
