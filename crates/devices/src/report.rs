//! The layout of X and Z reports.

use std::collections::BTreeMap;

use catalog::Language;
use model::{DrawerCountTotals, LocalTime, Sum, Sums, Tally};
use money::{Currency, Money};

use crate::localizer::Localizer;
use crate::{Align, Block, Document, Emphasis};
use i18n::{Text, paper};

/// The kind of report.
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

/// The header of a report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReportHeader {
    pub store_name: String,
    pub kind: ReportKind,
    pub lane_name: String,
    pub at: LocalTime,
    /// Whether this is a reprint.
    pub reprint: bool,
    pub language: Language,
    pub names: ReportNames,
}

/// Lays out a report.
pub fn report(header: &ReportHeader, tally: &Tally, currency: Currency) -> Document {
    let localizer = Localizer(header.language);
    let mut doc = Document::new(header.language);
    let title = match header.kind {
        ReportKind::X => localizer.text(paper::REPORT_X).to_owned(),
        ReportKind::TrainingX => {
            format!(
                "{} {}",
                localizer.text(paper::TRAINING),
                localizer.text(paper::REPORT_X)
            )
        }
        ReportKind::Z(number) => paper::ReportZ { number }.localize(localizer.0),
    };
    doc.text(Align::Center, Emphasis::Tall, &header.store_name);
    doc.text(Align::Center, Emphasis::Bold, &title);
    if header.reprint {
        doc.text(
            Align::Center,
            Emphasis::Bold,
            localizer.text(paper::REPRINT),
        );
    }
    doc.text(Align::Center, Emphasis::Plain, &header.lane_name);
    doc.text(Align::Center, Emphasis::Plain, &localizer.time(header.at));
    let mut writer = ReportWriter {
        doc: &mut doc,
        localizer,
        currency,
        names: &header.names,
    };
    writer.write_tally(tally);
    doc
}

/// Lays out the sections of a report.
pub(crate) struct ReportWriter<'a> {
    pub doc: &'a mut Document,
    pub localizer: Localizer,
    pub currency: Currency,
    pub names: &'a ReportNames,
}

impl ReportWriter<'_> {
    /// Writes all totals of a report.
    pub fn write_tally(&mut self, tally: &Tally) {
        self.write_sales(tally);
        let localizer = self.localizer;
        let kind = |kind: &str| localizer.tender_type(kind);
        self.write_breakdown(paper::TENDERS, &tally.tenders, &kind);
        if tally.tips.count != 0 {
            self.sum(paper::TIPS, &tally.tips);
        }
        if tally.surcharges.count != 0 {
            self.sum(paper::SURCHARGES, &tally.surcharges);
        }
        self.section(paper::DRAWER);
        self.sum(paper::FLOATS, &tally.floats);
        self.sum(paper::PAID_IN, &tally.paid_in);
        self.sum(paper::PAID_OUT, &tally.paid_out);
        self.sum(paper::DROPS, &tally.drops);
        self.sum(paper::OVER_SHORT, &tally.over_short);
        if tally.suspended_cash != 0 {
            self.amount(paper::PAID_ON_SUSPENDED, tally.suspended_cash);
        }
        self.row(&localizer.tender_type("cash"), tally.cash());
        if !tally.counts.is_empty() {
            self.section(paper::COUNTED);
            for (of, sum) in &tally.counts {
                self.write_drawer_count(of, sum);
            }
        }
        let names = self.names;
        let departments = tally.sales_by_department();
        self.write_breakdown(paper::DEPARTMENTS, &departments, &|id| {
            display_name(&names.departments, id)
        });
        for (title, sums) in [
            (paper::TAXES, &tally.taxes),
            (paper::TAXABLE, &tally.taxable),
            (paper::TAXES_BY_AUTHORITY, &tally.tax_parts),
            (paper::TAXABLE_BY_AUTHORITY, &tally.taxable_parts),
        ] {
            self.write_breakdown(title, sums, &str::to_owned);
        }
        self.write_breakdown(paper::PROMOTIONS, &tally.promotions, &|id| {
            display_name(&names.promotions, id)
        });
        self.write_breakdown(paper::HOURS, &tally.hours, &str::to_owned);
        // Include the id, because two cashiers may have the same name.
        self.write_breakdown(
            paper::CASHIERS,
            &tally.cashiers,
            &|id| match names.cashiers.get(id) {
                Some(name) => format!("{id} {name}"),
                None => id.to_owned(),
            },
        );
        self.section(paper::COUNTS);
        for (label, count) in [
            (paper::SALES_VOIDED, tally.voided_sales),
            (paper::LINES_VOIDED, tally.voided_lines),
            (paper::PRICE_OVERRIDES, tally.price_overrides),
            (paper::TAX_OVERRIDES, tally.tax_overrides),
            (paper::SALES_SUSPENDED, tally.suspended),
            (paper::SALES_RESUMED, tally.resumed),
            (paper::APPROVALS, tally.approvals),
            (paper::NO_SALES, tally.no_sales),
        ] {
            let label = localizer.text(label);
            self.doc.columns(Emphasis::Plain, label, &count.to_string());
        }
    }

    /// Writes the reconciliation from gross sales to the total of all receipts. Each row adds to those before
    /// it.
    fn write_sales(&mut self, tally: &Tally) {
        let sales = tally.sales();
        let less = |sum: Sum| Sum {
            amount: sum.amount.saturating_neg(),
            ..sum
        };
        self.section(paper::SALES);
        self.amount(paper::GROSS_SALES, sales.gross);
        self.amount(paper::DISCOUNTS, sales.discounts.saturating_neg());
        self.sum(paper::RETURNS, &less(sales.returns));
        self.sum(paper::RECEIPTS_VOIDED, &less(sales.voids));
        self.bold_amount(paper::NET_SALES, sales.net);
        self.amount(paper::DEPOSITS, tally.deposits.amount);
        self.amount(paper::TAX_ADDED, tally.tax_added);
        for (phrase, sum) in [
            (paper::GIFT_CARDS_LOADED, sales.gift_cards),
            (paper::ACCOUNTS_PAID, sales.accounts_paid),
        ] {
            if sum.count != 0 {
                self.sum(phrase, &sum);
            }
        }
        self.sum(paper::RECEIPTS, &tally.receipts);
        self.amount(paper::TAX_INCLUDED, tally.tax_included);
    }

    pub fn section(&mut self, title: Text) {
        self.doc.push(Block::Rule);
        let title = self.localizer.text(title);
        self.doc.text(Align::Left, Emphasis::Bold, title);
    }

    fn row(&mut self, label: &str, minor: i64) {
        let amount = self
            .localizer
            .money(Money::from_minor(minor, self.currency));
        self.doc.columns(Emphasis::Plain, label, &amount);
    }

    fn amount(&mut self, label: Text, minor: i64) {
        self.row(self.localizer.text(label), minor);
    }

    fn bold_amount(&mut self, label: Text, minor: i64) {
        let amount = self
            .localizer
            .money(Money::from_minor(minor, self.currency));
        let label = self.localizer.text(label);
        self.doc.columns(Emphasis::Bold, label, &amount);
    }

    fn sum(&mut self, label: Text, sum: &Sum) {
        self.row_with_count(self.localizer.text(label), sum);
    }

    pub fn row_with_count(&mut self, label: &str, sum: &Sum) {
        self.row(&format!("{label} ({})", sum.count), sum.amount);
    }

    /// Writes the drawer count for one currency or tender type, identified by `of`.
    fn write_drawer_count(&mut self, of: &str, sum: &DrawerCountTotals) {
        let currency = of.parse().unwrap_or(self.currency);
        let name = self.localizer.tender_type(of);
        let (tender, language) = (name.as_str(), self.localizer.0);
        let mut rows = vec![
            (paper::Expected { tender }.localize(language), sum.expected),
            (
                paper::TenderCounted { tender }.localize(language),
                sum.counted,
            ),
            (
                paper::TenderOverShort { tender }.localize(language),
                sum.over_short(),
            ),
        ];
        if sum.dropped != 0 {
            rows.push((
                paper::EarlierDrops { tender }.localize(language),
                sum.dropped,
            ));
        }
        for (label, minor) in rows {
            let amount = self.localizer.money(Money::from_minor(minor, currency));
            self.doc.columns(Emphasis::Plain, &label, &amount);
        }
    }

    fn write_breakdown(&mut self, title: Text, sums: &Sums, named: &dyn Fn(&str) -> String) {
        if sums.is_empty() {
            return;
        }
        self.section(title);
        for (name, sum) in sums {
            self.row_with_count(&named(name), sum);
        }
    }
}

fn display_name(names: &BTreeMap<String, String>, id: &str) -> String {
    names.get(id).map_or(id, String::as_str).to_owned()
}
