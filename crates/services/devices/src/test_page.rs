//! The page that shows a manager whether a printer is set up correctly.

use catalog::Language;
use i18n::device;

use crate::document::{Block, Document};

/// Lays out a test page. Its rule spans the whole row, so it wraps if the paper width is wrong.
pub fn test_page_document(store_name: &str, lane_name: &str, language: Language) -> Document {
    let mut page = Document::new(language);
    page.push_title(store_name);
    page.push_centered(lane_name);
    page.push(Block::Rule);
    page.push_heading(device::TEST_PAGE);
    page.push_line(device::TEST_PAGE_HELP);
    page.push(Block::Rule);
    page
}
