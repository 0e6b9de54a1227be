//! The printout of a store's recovery key.

use catalog::Language;
use i18n::recovery;

use crate::{Block, Document};

/// Lays out a recovery key together with the instructions for keeping and using it.
pub fn recovery_key_document(key: &str, store_name: &str, language: Language) -> Document {
    let mut doc = Document::new(language);
    doc.push_title(store_name);
    doc.push_heading(recovery::TITLE);
    doc.push(Block::Blank);
    doc.push_title(key);
    doc.push(Block::Blank);
    doc.push_line(recovery::INSTRUCTIONS);
    doc
}
