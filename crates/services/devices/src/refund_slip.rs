//! The slip for a refunded prepayment. The customer signs it, and it stays in the drawer.

use catalog::Locale;
use i18n::printout;
use model::{LocalTime, TenderKind};
use money::Money;

use crate::{Block, Document, Emphasis};

/// The contents of a slip for a refunded prepayment.
pub struct RefundSlip<'a> {
    pub store_name: &'a str,
    pub lane_name: &'a str,
    /// The kind and amount of each refunded tender.
    pub tenders: &'a [(TenderKind, Money)],
    pub cashier_name: &'a str,
    pub approver_name: &'a str,
    pub at: LocalTime,
}

impl RefundSlip<'_> {
    pub fn lay_out(&self, locale: Locale) -> Document {
        let mut doc = Document::new(locale);
        doc.push_title(self.store_name);
        doc.push_heading(printout::PREPAYMENT_REFUND);
        let at = locale.format_date_time(self.at);
        doc.push_pair(self.lane_name, &at);
        doc.push(Block::Rule);
        for (kind, amount) in self.tenders {
            doc.push_columns(Emphasis::Bold, kind.localize(locale), -*amount);
        }
        doc.push(Block::Rule);
        let name = self.cashier_name;
        doc.push_line(&printout::Cashier { name }.localize(locale));
        let name = self.approver_name;
        doc.push_line(&printout::RefundApprovedBy { name }.localize(locale));
        doc.push(Block::Blank);
        doc.push(Block::Blank);
        doc.push(Block::Rule);
        doc.push_centered(printout::REFUND_RECEIVED);
        doc
    }
}
