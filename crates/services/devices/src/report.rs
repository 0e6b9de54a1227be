//! The layout of X and Z reports.

use std::collections::BTreeMap;

use catalog::Locale;
use model::{DrawerCountTotals, DrawerKey, LocalTime, Sum, Sums, Tally, TenderKind};
use money::{Currency, Money};

use crate::document::Label;
use crate::{Align, Block, Document, Emphasis};
use i18n::{Text, printout};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportKind {
    X,
    /// An X report for a training session, whose totals are not real.
    TrainingX,
    /// A Z report, with its number.
    Z(u64),
}

/// Display names for the ids in a report. An id without a name is printed unchanged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReportNames {
    pub cashiers: BTreeMap<String, String>,
    pub departments: BTreeMap<String, String>,
    pub promotions: BTreeMap<String, String>,
}

pub struct ReportHeader {
    pub store_name: String,
    pub kind: ReportKind,
    pub lane_name: String,
    pub at: LocalTime,
    /// Whether this is a reprint.
    pub reprint: bool,
    pub locale: Locale,
    pub names: ReportNames,
}

/// Lays out an X or Z report.
pub fn report_document(header: &ReportHeader, tally: &Tally, currency: Currency) -> Document {
    let locale = header.locale;
    let mut doc = Document::new(locale);
    let title = match header.kind {
        ReportKind::X => printout::REPORT_X.text(locale),
        ReportKind::TrainingX => {
            format!(
                "{} {}",
                printout::TRAINING.localize(locale),
                printout::REPORT_X.localize(locale)
            )
        }
        ReportKind::Z(number) => printout::ReportZ { number }.localize(locale),
    };
    doc.push_title(&header.store_name);
    doc.push_heading(&title);
    if header.reprint {
        doc.push_heading(printout::REPRINT);
    }
    doc.push_centered(&header.lane_name);
    doc.push_centered(&locale.format_date_time(header.at));
    let mut writer = ReportWriter {
        doc: &mut doc,
        locale,
        currency,
        names: &header.names,
    };
    writer.write_tally(tally);
    doc
}

/// Adds the lines of a journal's head to the end of a Z report.
pub fn append_journal_head(doc: &mut Document, lines: &[String], locale: Locale) {
    doc.push(Block::Rule);
    doc.push_heading(printout::JOURNAL_HEAD.localize(locale));
    for line in lines {
        doc.push_centered(line);
    }
}

/// Lays out the sections of a report.
pub(crate) struct ReportWriter<'a> {
    pub doc: &'a mut Document,
    pub locale: Locale,
    pub currency: Currency,
    pub names: &'a ReportNames,
}

impl ReportWriter<'_> {
    /// Writes all totals of a report.
    pub fn write_tally(&mut self, tally: &Tally) {
        self.write_sales(tally);
        let locale = self.locale;
        let kind = |kind: &TenderKind| kind.localize(locale).to_owned();
        self.write_breakdown(printout::TENDERS, &tally.tenders, &kind);
        for (label, sum) in [
            (printout::TIPS, tally.tips),
            (printout::SURCHARGES, tally.surcharges),
            (printout::CASH_BACK, tally.cash_back),
            (printout::UNPAID_CARDS, tally.unpaid_cards),
        ] {
            if sum.count != 0 {
                self.write_sum(label, sum);
            }
        }
        let mut refunded = tally.refunded_prepayments.clone();
        for sum in refunded.values_mut() {
            sum.amount = sum.amount.saturating_neg();
        }
        self.write_breakdown(printout::REFUNDED_PREPAYMENTS, &refunded, &kind);
        self.write_drawer(tally);
        let names = self.names;
        self.write_breakdown(printout::DEPARTMENTS, &tally.departments, &|id| {
            display_name(&names.departments, id)
        });
        for (title, sums) in [
            (printout::TAXES, &tally.taxes),
            (printout::TAXABLE, &tally.taxable),
            (printout::EXEMPT_SALES, &tally.exempt),
        ] {
            self.write_breakdown(title, sums, &String::clone);
        }
        // Where no tax is split and only sales are taxed, these sections would repeat the ones above.
        if tally.taxable_parts != tally.taxable {
            self.write_breakdown(
                printout::TAXES_BY_AUTHORITY,
                &tally.tax_parts,
                &String::clone,
            );
            self.write_breakdown(
                printout::TAXABLE_BY_AUTHORITY,
                &tally.taxable_parts,
                &String::clone,
            );
        }
        self.write_promotions(&tally.promotions);
        self.write_breakdown(
            printout::HOURS,
            &tally.hours,
            &|hour| match locale.country {
                Some(_) => locale.format_time(format!("{hour}:00")),
                None => hour.to_owned(),
            },
        );
        // Include the id, because two cashiers may have the same name.
        self.write_breakdown(
            printout::CASHIERS,
            &tally.cashiers,
            &|id| match names.cashiers.get(id) {
                Some(name) => format!("{} {name}", catalog::number_in(id)),
                None => catalog::number_in(id).to_owned(),
            },
        );
        self.write_activity_counts(tally);
    }

    /// Writes each promotion, and all manual discounts as one row.
    fn write_promotions(&mut self, promotions: &Sums) {
        let mut named = Sums::new();
        for (id, sum) in promotions {
            let name = if model::is_manual_discount(id) {
                printout::MANUAL_DISCOUNTS.text(self.locale)
            } else if id == model::KeptPrices::PROMOTION_ID {
                i18n::register::EARLIER_PRICE.text(self.locale)
            } else if id == model::ShelfTerms::PROMOTION_ID {
                i18n::register::SHELF_PRICE.text(self.locale)
            } else {
                display_name(&self.names.promotions, id)
            };
            named.entry(name).or_default().merge(sum);
        }
        self.write_breakdown(printout::PROMOTIONS, &named, &String::clone);
    }

    fn write_drawer(&mut self, tally: &Tally) {
        self.write_section_title(printout::DRAWER);
        self.write_sum(printout::FLOATS, tally.floats);
        if tally.loans.count > 0 {
            self.write_sum(printout::LOANS, tally.loans);
        }
        self.write_sum(printout::PAID_IN, tally.paid_in);
        self.write_sum(printout::PAID_OUT, tally.paid_out);
        if tally.tips_paid.count > 0 {
            self.write_sum(printout::TIPS_PAID, tally.tips_paid);
        }
        self.write_sum(printout::DROPS, tally.drops);
        self.write_sum(printout::OVER_SHORT, tally.over_short);
        self.write_amount(
            TenderKind::Cash.localize(self.locale),
            tally.expected_cash_minor(),
        );
        if !tally.counts.is_empty() {
            self.write_section_title(printout::COUNTED);
            for (of, sum) in &tally.counts {
                self.write_drawer_count(of, sum);
            }
            self.write_amount(printout::CASH_STAYS.localize(self.locale), tally.cash_stays);
        }
    }

    fn write_activity_counts(&mut self, tally: &Tally) {
        self.write_section_title(printout::COUNTS);
        for (label, count) in [
            (printout::SALES_VOIDED, tally.voided_sales),
            (printout::LINES_VOIDED, tally.voided_lines),
            (printout::PRICE_OVERRIDES, tally.price_overrides),
            (printout::TAX_OVERRIDES, tally.tax_overrides),
            (printout::SALES_SUSPENDED, tally.suspended),
            (printout::SALES_RESUMED, tally.resumed),
            (printout::APPROVALS, tally.approvals),
            (printout::CANCELED_PAYMENTS, tally.canceled_payments),
            (printout::NO_SALES, tally.no_sales),
            (printout::DRAWER_OPENINGS, tally.drawer_openings),
        ] {
            self.doc.push_pair(label, &count.to_string());
        }
    }

    /// Writes the sales section, which starts with gross sales and adjusts them row by row to reach the total
    /// of all receipts.
    fn write_sales(&mut self, tally: &Tally) {
        let sales = tally.sales;
        let less = |count, amount: i64| Sum {
            count,
            amount: amount.saturating_neg(),
        };
        self.write_section_title(printout::SALES);
        self.write_amount(printout::GROSS_SALES, sales.gross);
        self.write_amount(printout::DISCOUNTS, sales.discounts.saturating_neg());
        self.write_sum(printout::RETURNS, less(tally.returned_lines, sales.returns));
        self.write_sum(
            printout::RECEIPTS_VOIDED,
            less(tally.voided_receipts, sales.voids),
        );
        let net = Money::from_minor(sales.net, self.currency);
        self.doc
            .push_columns(Emphasis::Bold, printout::NET_SALES, net);
        self.write_amount(printout::DEPOSITS, sales.deposits);
        self.write_amount(printout::TAX, sales.tax);
        for (phrase, sum) in [
            (printout::GIFT_CARDS_LOADED, tally.gift_cards),
            (printout::ACCOUNTS_PAID, tally.accounts_paid),
        ] {
            if sum.count != 0 {
                self.write_sum(phrase, sum);
            }
        }
        self.write_sum(printout::RECEIPTS, tally.receipts);
        if tally.prepaid != 0 {
            self.write_amount(printout::PAID_ON_SUSPENDED, tally.prepaid);
        }
        if tally.bottle_returns.count != 0 {
            let Sum { count, amount } = tally.bottle_returns;
            self.write_sum(printout::BOTTLE_RETURNS, less(count, amount));
        }
    }

    pub fn write_section_title(&mut self, title: Text) {
        self.doc.push(Block::Rule);
        self.doc.push_text(Align::Left, Emphasis::Bold, title);
    }

    fn write_amount(&mut self, label: impl Label, minor: i64) {
        self.doc
            .push_pair(label, Money::from_minor(minor, self.currency));
    }

    pub fn write_sum(&mut self, label: impl Label, sum: Sum) {
        let label = label.text(self.locale);
        self.write_amount(&format!("{label} ({})", sum.count), sum.amount);
    }

    /// Writes the drawer count for one currency or tender type.
    fn write_drawer_count(&mut self, key: &DrawerKey, sum: &DrawerCountTotals) {
        let currency = key.currency(self.currency);
        let tender = key.localize(self.locale);
        let locale = self.locale;
        let mut write = |label: &str, minor| {
            self.doc
                .push_pair(label, Money::from_minor(minor, currency))
        };

        write(
            &printout::Expected { tender }.localize(locale),
            sum.expected,
        );
        write(
            &printout::TenderCounted { tender }.localize(locale),
            sum.counted,
        );
        write(
            &printout::TenderOverShort { tender }.localize(locale),
            sum.over_short(),
        );
        if sum.removed != 0 {
            write(printout::TO_SAFE.localize(locale), sum.removed);
        }
        if sum.dropped != 0 {
            write(
                &printout::EarlierDrops { tender }.localize(locale),
                sum.dropped,
            );
        }
    }

    fn write_breakdown<K>(&mut self, title: Text, sums: &Sums<K>, named: &dyn Fn(&K) -> String) {
        if sums.is_empty() {
            return;
        }
        self.write_section_title(title);
        for (name, sum) in sums {
            self.write_sum(&named(name), *sum);
        }
    }
}

fn display_name(names: &BTreeMap<String, String>, id: &str) -> String {
    names.get(id).map_or(id, String::as_str).to_owned()
}
