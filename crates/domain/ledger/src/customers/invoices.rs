//! The store's invoices. They are kept forever.
//!
//! A lane invoices a receipt only if it knows of no invoice for it. Lanes that could not reach each other can both do
//! so, and the second invoice then raises an exception.

use std::collections::BTreeSet;

use i18n::exception;
use model::{Invoice, InvoiceParty, LaneId, Line, LocalTime, Receipt, ReceiptCode, ReceiptId};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{
    Entry, ExceptionKind, ExceptionRecord, Result, Rows, Settlement, StoreView, Subject, Table,
};

#[derive(Default, Serialize, Deserialize)]
struct ReturnLinks {
    originals: BTreeSet<ReceiptId>,
    returns: BTreeSet<ReceiptId>,
}

fn series_key(lane: LaneId) -> Vec<u8> {
    [b"invoice-series/".as_slice(), &lane.0].concat()
}

impl StoreView<'_> {
    /// Returns the invoices and credit notes of a receipt, oldest first.
    pub fn receipt_invoices(&self, receipt: &str) -> Result<Vec<Invoice>> {
        self.row_or_default(Table::Invoice, receipt)
    }

    /// Returns a receipt's first document that is still valid.
    pub fn standing_invoice(&self, receipt: &str) -> Result<Option<Invoice>> {
        let documents = self.receipt_invoices(receipt)?;
        Ok(documents
            .iter()
            .find(|it| it.stands_among(&documents))
            .cloned())
    }

    /// Returns the documents of each receipt that has any.
    pub fn all_invoices(&self) -> Result<Vec<Vec<Invoice>>> {
        let rows = Rows::with_prefix(self.tables, Table::Invoice, &[]);
        rows.map(|row| decode(&row?.1)).collect()
    }

    /// Returns the last position in a lane's series, or 0.
    pub fn last_invoice_sequence(&self, lane: LaneId) -> Result<u64> {
        self.row_or_default(Table::Meta, series_key(lane))
    }

    /// Returns an invoice's buyer, unless the directory has yet to receive them.
    pub fn invoice_buyer(&self, invoice: &Invoice) -> Result<Option<InvoiceParty>> {
        let record = self.customer_record(&invoice.customer)?;
        Ok(record.and_then(|record| record.buyer(&invoice.buyer_key).cloned()))
    }
}

impl Rules<'_> {
    pub(super) fn record_invoice(&mut self, entry: &Entry, invoice: &Invoice) -> Result<()> {
        let last = self.view().last_invoice_sequence(entry.lane)?;
        self.put_row(
            Table::Meta,
            series_key(entry.lane),
            &last.max(invoice.sequence),
        )?;

        let mut documents = self.view().receipt_invoices(&invoice.receipt)?;
        let (receipt, second) = (&invoice.receipt, &invoice.number);
        let twice = documents.iter().find_map(|known| match &invoice.cancels {
            None if known.stands_among(&documents) && invoice.stands_among(&documents) => Some(
                exception::InvoicedTwice {
                    receipt,
                    first: &known.number,
                    second,
                }
                .note(),
            ),
            Some(number) if known.cancels.as_ref() == Some(number) => Some(
                exception::InvoiceCanceledTwice {
                    number,
                    first: &known.number,
                    second,
                }
                .note(),
            ),
            _ => None,
        });

        documents.push(invoice.clone());
        self.put_row(Table::Invoice, receipt.as_bytes(), &documents)?;

        let subject = Subject::of(receipt);
        if let Some(message) = twice {
            let (lane, seq) = entry.id();
            self.raise_about(
                ExceptionKind::InvoicedTwice,
                subject,
                Some(lane),
                Some(seq),
                message,
            )?;
        } else if invoice.cancels.is_some()
            && documents
                .iter()
                .filter(|it| it.stands_among(&documents))
                .count()
                <= 1
        {
            let settlement = Settlement::by_rule(invoice.at, "the second document was canceled");
            self.settle_matching(&settlement, |raised| {
                raised.kind == ExceptionKind::InvoicedTwice && raised.subject == subject
            })?;
        }

        let links: ReturnLinks = self.row_or_default(Table::ReturnLinks, receipt.as_bytes())?;
        for original in &links.originals {
            self.review_credit_note(entry, original, receipt, invoice.at)?;
        }
        for taken_back in &links.returns {
            self.review_credit_note(entry, receipt, taken_back, invoice.at)?;
        }
        Ok(())
    }

    /// Links a receipt with those that it takes goods back from. Either may be invoiced years later.
    pub fn link_returns(&mut self, entry: &Entry, receipt: &Receipt) -> Result<()> {
        let originals = receipt.lines.iter().filter_map(Line::receipted_return);
        let originals = BTreeSet::from_iter(originals.map(|(original, ..)| original.clone()));

        for original in originals
            .into_iter()
            .filter(|id| !ReceiptCode::is_from_other_store(id))
        {
            self.change_links(&original, |links| links.returns.insert(receipt.id.clone()))?;
            self.change_links(&receipt.id, |links| {
                links.originals.insert(original.clone())
            })?;

            if self.view().standing_invoice(&original)?.is_some() {
                self.review_credit_note(entry, &original, &receipt.id, receipt.priced_at)?;
            }
        }
        Ok(())
    }

    fn change_links(
        &mut self,
        receipt: &str,
        change: impl FnOnce(&mut ReturnLinks) -> bool,
    ) -> Result<()> {
        let mut links = self.row_or_default(Table::ReturnLinks, receipt)?;
        change(&mut links);
        self.put_row(Table::ReturnLinks, receipt, &links)
    }

    /// Keeps an exception open for as long as invoiced goods that came back are not credited exactly once.
    fn review_credit_note(
        &mut self,
        entry: &Entry,
        original: &str,
        receipt: &str,
        at: LocalTime,
    ) -> Result<()> {
        let store = self.view();
        let (kind, subject) = (
            ExceptionKind::CreditNoteDue,
            Subject::of((original, receipt)),
        );
        let is_open = |raised: &ExceptionRecord| {
            raised.kind == kind && raised.subject == subject && raised.settled.is_none()
        };

        let was_invoiced = !store.receipt_invoices(original)?.is_empty();
        let message = match (
            store.standing_invoice(original)?,
            store.standing_invoice(receipt)?,
        ) {
            (Some(Invoice { number, .. }), None) => {
                exception::CreditNoteDue { receipt, number }.note()
            }
            (None, Some(Invoice { number, .. })) if was_invoiced => exception::CreditedTwice {
                receipt: original,
                number,
            }
            .note(),
            _ => {
                let settlement = Settlement::by_rule(at, "no credit note is due");
                return self.settle_matching(&settlement, is_open);
            }
        };
        if !store.exception_list()?.iter().any(is_open) {
            let (lane, seq) = entry.id();
            self.raise_about(kind, subject, Some(lane), Some(seq), message)?;
        }
        Ok(())
    }
}
