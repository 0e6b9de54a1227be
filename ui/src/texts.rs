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

/// Localizes a message with named arguments, for anything that has a `locale()`: `t!(model, "saved", amount = sum)`.
macro_rules! t {
    ($source:expr, $id:expr, $($name:ident = $value:expr),+ $(,)?) => {{
        use $crate::texts::Argument as _;
        let locale = $source.locale();
        $crate::texts::localize_with_args(locale, $id, &[$((stringify!($name), &$value.text(locale))),+])
    }};
}

/// A value that can be filled into a message.
pub(crate) trait Argument: std::fmt::Display {
    fn text(&self, _: Locale) -> String {
        self.to_string()
    }
}

impl Argument for str {}
impl Argument for u8 {}
impl Argument for u32 {}
impl Argument for u64 {}
impl Argument for usize {}
impl Argument for i64 {}

impl Argument for money::Money {
    fn text(&self, locale: Locale) -> String {
        crate::numbers::format_total(*self, locale)
    }
}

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
