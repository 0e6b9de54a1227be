//! The tables and figures of the drawer count and the end of day.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use api::StoreSales;
use i18n::{Text, printout};
use itertools::Itertools;
use model::{DrawerCountTotals, DrawerKey, LaneDayStatus, Sum, Tally};
use money::{Currency, Money};

use crate::sheet::{Figure, PageBlock, PageTable, TableCell, TableColumn, TableRow, Tone};
use crate::state::Model;

/// Builds report blocks in the store's locale and currency.
pub(super) struct ReportTables<'a> {
    model: &'a Model,
    currency: Currency,
}

impl ReportTables<'_> {
    pub fn new(model: &Model) -> ReportTables<'_> {
        let currency = model.store_currency();
        ReportTables { model, currency }
    }

    fn money(&self, minor: i64) -> String {
        let amount = Money::from_minor(minor, self.currency);
        self.model.locale().format_money(amount)
    }

    fn number(&self, count: u64) -> String {
        self.model.locale().format_number(count)
    }

    /// Returns a label that the printed report uses too.
    fn printed(&self, text: Text) -> &'static str {
        text.localize(self.model.locale())
    }

    /// Returns a table with a wide first column for the tender.
    fn tender_table(&self) -> PageTable {
        PageTable::new(self.model)
            .left("report-tender", 3.0)
            .when_empty("report-no-sales")
    }

    /// Returns the key figures in large type.
    pub fn headline(&self, totals: &Tally) -> PageBlock {
        let net = totals.sales.net;
        let receipts = totals.receipts;
        PageBlock::Figures(vec![
            Figure::new(self.printed(printout::NET_SALES), self.money(net)).tone(Tone::Good),
            Figure::new(
                self.model.localize("report-collected"),
                self.money(receipts.amount),
            ),
            Figure::new(
                self.printed(printout::RECEIPTS),
                self.number(receipts.count),
            ),
        ])
    }

    pub fn tenders(&self, totals: &Tally) -> PageBlock {
        let row = |name: &str, sum: &Sum| {
            TableRow::new(name)
                .cell(self.number(sum.count))
                .cell(self.money(sum.amount))
        };
        let taken = totals
            .tenders
            .iter()
            .sorted_by_key(|(_, sum)| Reverse(sum.amount));
        let taken = taken.map(|(kind, sum)| row(kind.localize(self.model.locale()), sum));
        let table = self
            .tender_table()
            .right("report-count", 1.3)
            .right("report-amount", 2.0);

        let extras = [
            (printout::TIPS, totals.tips),
            (printout::SURCHARGES, totals.surcharges),
            (printout::CASH_BACK, totals.cash_back),
        ];
        let extras = extras.into_iter().filter(|(_, sum)| sum.count != 0);
        let extras = extras.map(|(label, sum)| row(self.printed(label), &sum));
        table.rows(taken).rows(extras).into()
    }

    /// Formats the difference between a count and the expected amount, with its sign.
    fn over_short(&self, amount: Money) -> (String, Tone) {
        let text = self.model.locale().format_money(amount);
        match amount.minor() {
            0 => (text, Tone::Good),
            ..0 => (text, Tone::Error),
            _ => (format!("+{text}"), Tone::Warning),
        }
    }

    /// Compares the counted with the expected amounts. `counts` is keyed like [`Tally::counts`].
    pub fn drawer_counts(&self, counts: &BTreeMap<DrawerKey, DrawerCountTotals>) -> Vec<PageBlock> {
        let locale = self.model.locale();
        let local = DrawerKey::Cash(self.currency);
        let cash = counts.get(&local).copied().unwrap_or_default();
        let amount = self.money(cash.over_short().saturating_abs());
        let (verdict, tone) = match cash.over_short() {
            0 if counts.values().all(|sum| sum.over_short() == 0) => {
                ("drawer-count-balanced", Tone::Good)
            }
            0 => ("drawer-count-others-differ", Tone::Warning),
            ..0 => ("drawer-count-short", Tone::Warning),
            _ => ("drawer-count-over", Tone::Warning),
        };
        let verdict = t!(self.model, verdict, amount = amount);

        let others = counts
            .iter()
            .filter(|(kind, sum)| **kind != local && sum.counts > 0);
        let rows = Vec::from_iter(others.map(|(kind, sum)| {
            let money = |minor| Money::from_minor(minor, kind.currency(self.currency));
            let (difference, tone) = self.over_short(money(sum.over_short()));
            TableRow::new(kind.localize(locale))
                .cell(locale.format_money(money(sum.expected)))
                .cell(locale.format_money(money(sum.counted)))
                .cell(TableCell::toned(difference, tone))
        }));

        let labels = [
            "drawer-count-expected",
            "drawer-count-counted",
            "drawer-count-over-short",
        ];
        let [expected, counted, over_short] = labels.map(|id| self.model.localize(id));
        let (difference, difference_tone) =
            self.over_short(Money::from_minor(cash.over_short(), self.currency));

        let removed = Figure::new(self.printed(printout::TO_SAFE), self.money(cash.removed));
        let last_count = self
            .model
            .register()
            .and_then(|register| register.last_count.as_deref());
        let stays = last_count.map(|count| {
            Figure::new(
                self.model.localize("drawer-count-stays"),
                self.money(count.stays.minor()),
            )
        });

        let mut blocks = vec![
            PageBlock::note(verdict, tone),
            PageBlock::Figures(vec![
                Figure::new(expected, self.money(cash.expected)),
                Figure::new(counted, self.money(cash.counted)),
                Figure::new(over_short, difference).tone(difference_tone),
            ]),
            PageBlock::Figures(Vec::from_iter(stays.into_iter().chain([removed]))),
        ];

        if !rows.is_empty() {
            let table = labels
                .into_iter()
                .fold(self.tender_table(), |table, id| table.right(id, 2.0));
            blocks.push(table.rows(rows).into());
        }
        blocks
    }

    /// Returns a warning that names the registers whose sales may be missing, if there are any.
    pub fn missing_registers(&self, sales: &StoreSales) -> Option<PageBlock> {
        let missing = sales
            .lanes
            .iter()
            .filter(|lane| lane.status == LaneDayStatus::Missing);
        let names = Vec::from_iter(missing.map(|lane| lane.name.as_str()));
        let list = names.join(", ");
        let text = t!(
            self.model,
            "report-registers-missing",
            count = names.len(),
            names = list
        );
        (!names.is_empty()).then(|| PageBlock::note(text, Tone::Warning))
    }

    pub fn registers(&self, sales: &StoreSales) -> PageBlock {
        let rows = sales.lanes.iter().map(|lane| {
            let (status, tone) = match lane.status {
                LaneDayStatus::Missing => ("report-register-missing", Tone::Warning),
                _ if lane.sales.count == 0 && lane.status == LaneDayStatus::Closed => {
                    ("report-no-sales", Tone::Muted)
                }
                LaneDayStatus::Open => ("report-register-open", Tone::Normal),
                LaneDayStatus::Closed => ("report-register-closed", Tone::Good),
            };
            TableRow::new(&lane.name)
                .cell(TableCell::toned(self.model.localize(status), tone))
                .cell(self.number(lane.sales.count))
                .cell(self.money(lane.sales.amount))
        });

        let mut table = PageTable::new(self.model)
            .left("report-register", 3.0)
            .left("report-status", 3.0)
            .right("report-receipts", 1.5);
        table.columns.push(TableColumn {
            title: self.printed(printout::NET_SALES),
            weight: 2.0,
            is_right_aligned: true,
        });
        table.rows(rows).into()
    }
}
