//! The slip for a refunded prepayment. The customer signs it, and it stays in the drawer.

use catalog::Locale;
use i18n::printout;
use model::LocalTime;
use money::Money;

use crate::localizer::Localizer;
use crate::{Align, Block, Document, Emphasis};

/// The contents of a slip for a refunded prepayment.
#[derive(Clone, Copy, Debug)]
pub struct RefundSlip<'a> {
    pub store_name: &'a str,
    pub lane_name: &'a str,
    /// The kind and amount of each refunded tender.
    pub tenders: &'a [(String, Money)],
    pub cashier_name: &'a str,
    pub approver_name: &'a str,
    pub at: LocalTime,
}

impl RefundSlip<'_> {
    pub fn lay_out(&self, locale: Locale) -> Document {
        let localizer = Localizer(locale);
        let mut doc = Document::new(locale);
        doc.push_text(Align::Center, Emphasis::Tall, self.store_name);
        let title = localizer.text(printout::PREPAYMENT_REFUND);
        doc.push_text(Align::Center, Emphasis::Bold, title);
        let at = localizer.format_date_time(self.at);
        doc.push_columns(Emphasis::Plain, self.lane_name, &at);
        doc.push(Block::Rule);
        for (kind, amount) in self.tenders {
            let amount = localizer.format_money(-*amount);
            doc.push_columns(Emphasis::Bold, &localizer.tender_type_name(kind), &amount);
        }
        doc.push(Block::Rule);
        let cashier = self.cashier_name;
        let name = self.approver_name;
        for line in [
            printout::Cashier { name: cashier }.localize(locale),
            printout::RefundApprovedBy { name }.localize(locale),
        ] {
            doc.push_text(Align::Left, Emphasis::Plain, &line);
        }
        doc.push(Block::Blank);
        doc.push(Block::Blank);
        doc.push(Block::Rule);
        let signature = localizer.text(printout::REFUND_RECEIVED);
        doc.push_text(Align::Center, Emphasis::Plain, signature);
        doc
    }
}
