//! The printout of a store's recovery key.

use catalog::Language;
use i18n::recovery;

use crate::{Align, Block, Document, Emphasis};

/// Lays out a recovery key together with the instructions for keeping and using it.
pub fn recovery_key_document(key: &str, store_name: &str, language: Language) -> Document {
    let mut doc = Document::new(language);
    doc.push_text(Align::Center, Emphasis::Tall, store_name);
    doc.push_text(
        Align::Center,
        Emphasis::Bold,
        recovery::TITLE.localize(language),
    );
    doc.push(Block::Blank);
    doc.push_text(Align::Center, Emphasis::Tall, key);
    doc.push(Block::Blank);
    doc.push_text(
        Align::Left,
        Emphasis::Plain,
        recovery::INSTRUCTIONS.localize(language),
    );
    doc
}
