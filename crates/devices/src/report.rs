//! X and Z reports on paper.

use std::collections::BTreeMap;

use catalog::Language;
use money::{Currency, Money};
use sale::{CountSum, LocalTime, Sum, Sums, Tally};

use crate::words::Words;
use crate::{Align, Block, Document, Emphasis};
use i18n::{Text, paper};

/// Which report it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportKind {
    X,
    /// Of a training, which does not count.
    TrainingX,
    /// With its number.
    Z(u64),
}

/// Names for the ids in a report. An id without a name is printed as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReportNames {
    pub cashiers: BTreeMap<String, String>,
    pub departments: BTreeMap<String, String>,
    pub promotions: BTreeMap<String, String>,
}

/// The head of a report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReportHead {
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
pub fn report(head: &ReportHead, tally: &Tally, currency: Currency) -> Document {
    let words = Words(head.language);
    let mut doc = Document::new(head.language);
    let title = match head.kind {
        ReportKind::X => words.say(paper::REPORT_X).to_owned(),
        ReportKind::TrainingX => {
            format!(
                "{} {}",
                words.say(paper::TRAINING),
                words.say(paper::REPORT_X)
            )
        }
        ReportKind::Z(number) => paper::ReportZ { number }.said(words.0),
    };
    doc.text(Align::Center, Emphasis::Tall, &head.store_name);
    doc.text(Align::Center, Emphasis::Bold, &title);
    if head.reprint {
        doc.text(Align::Center, Emphasis::Bold, words.say(paper::REPRINT));
    }
    doc.text(Align::Center, Emphasis::Plain, &head.lane_name);
    doc.text(Align::Center, Emphasis::Plain, &words.time(head.at));
    let mut paper = Paper {
        doc: &mut doc,
        words,
        currency,
        names: &head.names,
    };
    paper.tally(tally);
    doc
}

/// A report during layout.
pub(crate) struct Paper<'a> {
    pub doc: &'a mut Document,
    pub words: Words,
    pub currency: Currency,
    pub names: &'a ReportNames,
}

impl Paper<'_> {
    /// Writes all sums of a report.
    pub fn tally(&mut self, tally: &Tally) {
        self.sales(tally);
        let words = self.words;
        let kind = |kind: &str| words.kind_of_tender(kind);
        self.sums(paper::TENDERS, &tally.tenders, &kind);
        if tally.tips.count != 0 {
            self.sum(paper::TIPS_BESIDES, &tally.tips);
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
        if tally.set_aside != 0 {
            self.amount(paper::SET_ASIDE, tally.set_aside);
        }
        self.row(&words.kind_of_tender("cash"), tally.cash());
        if !tally.counts.is_empty() {
            self.section(paper::COUNTED);
            for (of, sum) in &tally.counts {
                self.counts(of, sum);
            }
        }
        let names = self.names;
        let departments = tally.goods_by_department();
        self.sums(paper::DEPARTMENTS, &departments, &|id| {
            named(&names.departments, id)
        });
        for (title, sums) in [
            (paper::TAXES, &tally.taxes),
            (paper::TAXED, &tally.taxable),
            (paper::TAXES_BY_AUTHORITY, &tally.tax_parts),
            (paper::TAXED_BY_AUTHORITY, &tally.taxable_parts),
        ] {
            self.sums(title, sums, &str::to_owned);
        }
        self.sums(paper::PROMOTIONS, &tally.promotions, &|id| {
            named(&names.promotions, id)
        });
        self.sums(paper::HOURS, &tally.hours, &str::to_owned);
        // Two of them may have the same name.
        self.sums(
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
            let label = words.say(label);
            self.doc.columns(Emphasis::Plain, label, &count.to_string());
        }
    }

    /// From gross sales to the total of all receipts; each row adds to those before it.
    fn sales(&mut self, tally: &Tally) {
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
        self.strong(paper::NET_SALES, sales.net);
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
        let title = self.words.say(title);
        self.doc.text(Align::Left, Emphasis::Bold, title);
    }

    fn row(&mut self, label: &str, minor: i64) {
        let amount = self.words.money(Money::from_minor(minor, self.currency));
        self.doc.columns(Emphasis::Plain, label, &amount);
    }

    fn amount(&mut self, label: Text, minor: i64) {
        self.row(self.words.say(label), minor);
    }

    fn strong(&mut self, label: Text, minor: i64) {
        let amount = self.words.money(Money::from_minor(minor, self.currency));
        let label = self.words.say(label);
        self.doc.columns(Emphasis::Bold, label, &amount);
    }

    fn sum(&mut self, label: Text, sum: &Sum) {
        self.counted(self.words.say(label), sum);
    }

    pub fn counted(&mut self, label: &str, sum: &Sum) {
        self.row(&format!("{label} ({})", sum.count), sum.amount);
    }

    /// The counts of one kind of money: a currency by its code, or a kind of tender.
    fn counts(&mut self, of: &str, sum: &CountSum) {
        let currency = of.parse().unwrap_or(self.currency);
        let name = self.words.kind_of_tender(of);
        let (tender, language) = (name.as_str(), self.words.0);
        let mut rows = vec![
            (paper::ShouldBe { tender }.said(language), sum.expected),
            (paper::WasCounted { tender }.said(language), sum.counted),
            (
                paper::WasOverShort { tender }.said(language),
                sum.over_short(),
            ),
        ];
        if sum.dropped != 0 {
            rows.push((paper::WasDropped { tender }.said(language), sum.dropped));
        }
        for (label, minor) in rows {
            let amount = self.words.money(Money::from_minor(minor, currency));
            self.doc.columns(Emphasis::Plain, &label, &amount);
        }
    }

    fn sums(&mut self, title: Text, sums: &Sums, named: &dyn Fn(&str) -> String) {
        if sums.is_empty() {
            return;
        }
        self.section(title);
        for (name, sum) in sums {
            self.counted(&named(name), sum);
        }
    }
}

fn named(names: &BTreeMap<String, String>, id: &str) -> String {
    names.get(id).map_or(id, String::as_str).to_owned()
}
