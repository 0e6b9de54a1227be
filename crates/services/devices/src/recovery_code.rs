//! The printout of a store's recovery code.

use catalog::Language;
use i18n::recovery;

use crate::{Align, Block, Document, Emphasis};

/// Lays out a recovery code together with the instructions for keeping and using it.
pub fn recovery_code_document(
    code: &str,
    backup_key: Option<&str>,
    store_name: &str,
    language: Language,
) -> Document {
    let mut doc = Document::new(language);
    doc.push_text(Align::Center, Emphasis::Tall, store_name);
    doc.push_text(
        Align::Center,
        Emphasis::Bold,
        recovery::TITLE.localize(language),
    );
    doc.push(Block::Blank);
    doc.push_text(Align::Center, Emphasis::Tall, code);
    doc.push(Block::Blank);
    doc.push_text(
        Align::Left,
        Emphasis::Plain,
        recovery::INSTRUCTIONS.localize(language),
    );
    if let Some(key) = backup_key {
        doc.push(Block::Blank);
        doc.push_text(Align::Center, Emphasis::Bold, key);
        doc.push(Block::Blank);
        let instructions = i18n::backup::KEY_INSTRUCTIONS.localize(language);
        doc.push_text(Align::Left, Emphasis::Plain, instructions);
    }
    doc
}
