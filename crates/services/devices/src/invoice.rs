//! An invoice or a credit note: on office paper, on the receipt printer, and in UBL.

mod ubl;

use catalog::{Country, Locale};
use i18n::{invoice, printout};
use itertools::Itertools;
use model::{
    Invoice, InvoiceAmounts, InvoiceLine, InvoiceParty, InvoiceTax, LinePart, Receipt, TaxedAmount,
};
use money::{Money, UnitCost};

use crate::canvas::{Face, Paper};
use crate::pages::{Columns, Pages};
use crate::{Block, Document, Emphasis};

const COLUMNS: Columns = [
    (38, false),
    (11, true),
    (11, true),
    (10, true),
    (12, true),
    (13, true),
];

/// An invoice with everything that it states. It does not depend on the store's current settings.
pub struct InvoiceDocument {
    pub invoice: Invoice,
    buyer: InvoiceParty,
    receipt: Receipt,
    amounts: InvoiceAmounts,
    locale: Locale,
}

impl InvoiceDocument {
    pub fn new(invoice: Invoice, buyer: InvoiceParty, receipt: Receipt) -> InvoiceDocument {
        debug_assert_eq!(
            invoice.receipt, receipt.id,
            "an invoice restates its own receipt"
        );
        InvoiceDocument {
            amounts: InvoiceAmounts::of(&receipt),
            locale: invoice.locale(),
            invoice,
            buyer,
            receipt,
        }
    }

    pub fn title(&self) -> String {
        self.invoice.title(self.locale)
    }

    pub fn to_pdf(&self) -> Vec<u8> {
        let locale = self.locale;
        let title = self.title();
        let mut pages = Pages::new(
            &title,
            Paper::of(Some(self.invoice.seller.country)),
            COLUMNS,
        );

        for row in self.reference_rows() {
            pages.paragraph(Face::Sans, &row);
        }
        for (heading, rows) in self.parties() {
            pages.skip_row();
            pages.paragraph(Face::SansBold, &heading);
            rows.iter().for_each(|row| pages.paragraph(Face::Sans, row));
        }
        pages.skip_row();

        let headings = [
            printout::ORDER_ITEM,
            printout::ORDER_QUANTITY,
            invoice::PRICE,
            invoice::TAX,
            invoice::NET,
            invoice::GROSS,
        ];
        for (position, line) in self.amounts.lines.iter().enumerate() {
            if pages.break_if_full() || position == 0 {
                pages.cells(Face::FixedBold, headings.map(|it| it.localize(locale)));
                pages.rule();
            }

            let TaxedAmount { category, net, tax } = line.amount;
            let [net, gross] = [net, net + tax].map(|amount| locale.format_amount(amount));
            let (quantity, price) = self.quantity_and_price(line);
            pages.cells(
                Face::Fixed,
                [
                    &self.description(line),
                    &quantity,
                    &price,
                    &self.rate(category),
                    &net,
                    &gross,
                ],
            );
            if let Some(discount) = self.discount(line) {
                pages.cells(Face::Fixed, [&format!("  {discount}"), "", "", "", "", ""]);
            }
        }
        pages.rule();

        for (label, amount) in self.sums() {
            pages.break_if_full();
            pages.cells(
                Face::Fixed,
                [&label, "", "", "", "", &locale.format_amount(amount)],
            );
        }
        pages.cells(
            Face::FixedBold,
            [
                &self.total_label(),
                "",
                "",
                "",
                "",
                &locale.format_amount(self.amounts.total),
            ],
        );

        pages.skip_row();
        for note in self.notes() {
            pages.paragraph(Face::Sans, &note);
        }
        pages.into_pdf()
    }

    /// Lays the invoice out for the receipt printer.
    pub fn to_printout(&self) -> Document {
        let locale = self.locale;
        let mut doc = Document::new(locale);

        doc.push_heading(&self.title());
        doc.push(Block::Blank);
        self.reference_rows()
            .iter()
            .for_each(|row| doc.push_line(row));
        for (heading, rows) in self.parties() {
            doc.push(Block::Blank);
            doc.push_text(crate::Align::Left, Emphasis::Bold, &heading);
            rows.iter().for_each(|row| doc.push_line(row));
        }

        doc.push(Block::Rule);
        doc.push_pair(printout::ORDER_ITEM, invoice::NET);
        for line in &self.amounts.lines {
            let (quantity, price) = self.quantity_and_price(line);
            doc.push_pair(
                &self.description(line),
                &locale.format_amount(line.amount.net),
            );
            doc.push_pair(
                &format!(
                    "  {quantity} × {price}, {}",
                    self.rate(line.amount.category)
                ),
                "",
            );
            if let Some(discount) = self.discount(line) {
                doc.push_pair(&format!("  {discount}"), "");
            }
        }

        doc.push(Block::Rule);
        for (label, amount) in self.sums() {
            doc.push_pair(&label, &locale.format_amount(amount));
        }
        doc.push_columns(
            Emphasis::Tall,
            &self.total_label(),
            &locale.format_amount(self.amounts.total),
        );

        doc.push(Block::Blank);
        self.notes().iter().for_each(|note| doc.push_line(note));
        doc
    }

    fn reference_rows(&self) -> Vec<String> {
        let (invoice, locale) = (&self.invoice, self.locale);
        let [issued, supplied] =
            [invoice.at, self.receipt.priced_at].map(|at| locale.format_date(at.business_day()));

        let mut rows = vec![
            invoice::Date { day: issued }.localize(locale),
            invoice::Supplied {
                receipt: &invoice.receipt,
                day: supplied,
            }
            .localize(locale),
        ];
        rows.extend(
            invoice
                .cancels
                .iter()
                .map(|number| invoice::Cancels { number }.localize(locale)),
        );
        rows.extend(
            invoice
                .credits
                .iter()
                .map(|number| invoice::Credits { number }.localize(locale)),
        );
        rows.extend(
            self.receipt
                .reference
                .iter()
                .map(|text| format!("{}: {text}", printout::REFERENCE.localize(locale))),
        );
        rows
    }

    /// Returns the heading and the rows of the seller, and those of the buyer.
    fn parties(&self) -> [(String, Vec<String>); 2] {
        let (seller, buyer, language) = (&self.invoice.seller, &self.buyer, self.locale.language);
        let rows = |party: &InvoiceParty| {
            let mut rows = party.address.clone();
            if seller.country != buyer.country {
                rows.extend(
                    Country::find(party.country.as_str())
                        .map(|country| country.name(language).to_owned()),
                );
            }
            if !party.tax_number.is_empty() {
                rows.push(
                    i18n::store::TaxNumber {
                        number: &party.tax_number,
                    }
                    .localize(self.locale),
                );
            }
            rows
        };

        [
            (seller.name.clone(), rows(seller)),
            (
                invoice::Buyer { name: &buyer.name }.localize(self.locale),
                rows(buyer),
            ),
        ]
    }

    fn description(&self, line: &InvoiceLine) -> String {
        let item = &line.description;
        match line.part {
            LinePart::Whole => item.clone(),
            LinePart::Share => invoice::Share { item }.localize(self.locale),
            LinePart::Deposit => invoice::Deposit { item }.localize(self.locale),
        }
    }

    fn discount(&self, line: &InvoiceLine) -> Option<String> {
        let amount = self.locale.format_amount(line.discount);
        (!line.discount.is_zero()).then(|| invoice::Discount { amount }.localize(self.locale))
    }

    /// The price has up to four decimal places, because a net price is rarely a whole number of cents.
    fn quantity_and_price(&self, line: &InvoiceLine) -> (String, String) {
        let net = line.amount.net;
        let sign = if net.is_negative() { "-" } else { "" };
        let price = UnitCost::per_unit(net.minor().abs(), line.quantity.milli(), net.currency())
            .to_string();
        let price = price
            .strip_suffix("00")
            .filter(|short| !short.ends_with('.'))
            .unwrap_or(&price);

        (
            format!("{sign}{}", self.locale.format_decimal(line.quantity)),
            self.locale.format_decimal(price),
        )
    }

    fn rate(&self, category: InvoiceTax) -> String {
        match category {
            InvoiceTax::Exempt => invoice::EXEMPT.localize(self.locale).to_owned(),
            InvoiceTax::Standard(_) | InvoiceTax::ZeroRated => {
                self.locale.format_percent(category.rate())
            }
        }
    }

    /// Returns the net total, and the tax at each rate.
    fn sums(&self) -> Vec<(String, Money)> {
        let locale = self.locale;
        let taxes = self.amounts.taxes.iter().map(|amount| {
            let part = match amount.category {
                InvoiceTax::Exempt => self.rate(amount.category),
                _ => format!(
                    "{} {}",
                    invoice::TAX.localize(locale),
                    self.rate(amount.category)
                ),
            };
            (
                printout::Of {
                    part,
                    whole: locale.format_amount(amount.net),
                }
                .localize(locale),
                amount.tax,
            )
        });

        let net = (invoice::NET.localize(locale).to_owned(), self.amounts.net);
        [net].into_iter().chain(taxes).collect()
    }

    fn total_label(&self) -> String {
        crate::receipt::total_label(self.amounts.total, self.locale)
    }

    fn notes(&self) -> Vec<String> {
        let has_exempt = self
            .amounts
            .taxes
            .iter()
            .any(|amount| amount.category == InvoiceTax::Exempt);
        let exemption = has_exempt.then(|| invoice::EXEMPTION.localize(self.locale).to_owned());
        self.payment_terms().into_iter().chain(exemption).collect()
    }

    /// Says how the receipt was paid. A cancellation moves no money.
    fn payment_terms(&self) -> Option<String> {
        let locale = self.locale;
        if self.invoice.cancels.is_some() || self.receipt.tenders.is_empty() {
            return None;
        }
        if !self.amounts.on_account.is_zero() {
            return Some(
                invoice::OnAccount {
                    amount: locale.format_money(self.amounts.on_account),
                }
                .localize(locale),
            );
        }

        let tenders = self
            .receipt
            .tenders
            .iter()
            .map(|tender| tender.kind().localize(locale).to_owned());
        Some(
            invoice::Settled {
                tenders: tenders.unique().join(", "),
            }
            .localize(locale),
        )
    }
}
