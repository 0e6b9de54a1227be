//! Localized tender names.

use catalog::Language;

/// Returns the localized name of a tender kind (see [`crate::Tender::kind`]), or `None` if this release does
/// not know the kind.
pub fn tender_name(kind: &str, language: Language) -> Option<&'static str> {
    i18n::TEXTS.find(language, &format!("tender-{kind}"))
}
