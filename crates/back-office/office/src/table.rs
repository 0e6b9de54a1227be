//! Tables that render as HTML and export as CSV.
//!
//! A page that renders a [`DataTable`] needs no code for the export. The table links to the same page with the
//! parameter `csv`, and the server then answers with the table's rows instead of the page.

use std::fmt::Display;

use catalog::Locale;
use itertools::chain;
use maud::{Html, ToHtml, html};
use model::BusinessDay;
use money::{Currency, Money, Quantity};
use reports::accounting::escape_formula;

use crate::format::{grouping, percentage};
use crate::widgets::{Tint, icon, tag};
use crate::{Cx, Icon, Label, OfficeError, PageReply, t};

const PAGE_ROWS: usize = 50;
/// The maximum number of rows in an export. A larger export is refused rather than cut short.
const EXPORT_ROWS_MAX: usize = 250_000;

impl Cx {
    /// Returns the offset and the number of rows to fetch for [`DataTable::paged`]. The number includes one
    /// extra row, which reveals whether there is a next page.
    pub fn paging(&self) -> (usize, usize) {
        if self.has("csv") {
            (0, EXPORT_ROWS_MAX + 1)
        } else {
            ((self.page_number() - 1) * PAGE_ROWS, PAGE_ROWS + 1)
        }
    }

    /// Returns [`Cx::paging`] for a report query.
    pub fn row_range(&self) -> reports::RowRange {
        let (offset, limit) = self.paging();
        reports::RowRange { offset, limit }
    }

    /// Returns the rows that [`Cx::paging`] selects.
    pub fn current_page<T>(&self, rows: impl IntoIterator<Item = T>) -> Vec<T> {
        let (offset, limit) = self.paging();
        rows.into_iter().skip(offset).take(limit).collect()
    }

    fn page_number(&self) -> usize {
        self.param("page").parse().unwrap_or(1).clamp(1, 1_000_000)
    }
}

/// A value as it is shown, and as it is exported.
#[derive(Clone, Default)]
pub struct DataCell {
    shown: Html,
    exported: String,
}

impl DataCell {
    pub fn new(shown: Html, exported: impl Display) -> DataCell {
        let exported = exported.to_string();
        DataCell { shown, exported }
    }

    pub fn text(text: impl Display) -> DataCell {
        DataCell::new(text.to_string().to_html(), text)
    }

    pub fn label(cx: &Cx, label: impl Label) -> DataCell {
        DataCell::text(label.localize(cx))
    }

    pub fn tag(tint: Tint, text: &str) -> DataCell {
        DataCell::new(tag(tint, text), text)
    }

    pub fn number(cx: &Cx, number: impl Display) -> DataCell {
        DataCell::new(cx.number(&number).to_html(), number)
    }

    /// The currency is shown only if it is not the site's.
    pub fn money(cx: &Cx, money: Money) -> DataCell {
        DataCell::amount(money, cx.locale, cx.currency())
    }

    fn amount(money: Money, locale: Locale, own: Currency) -> DataCell {
        let currency = money.currency();
        if currency == own {
            return DataCell::new(grouping(locale).format_amount(money).to_html(), money);
        }

        let shown = format!("{} {currency}", locale.format_amount(money));
        DataCell::new(shown.to_html(), format!("{money} {currency}"))
    }

    pub fn quantity(cx: &Cx, quantity: Quantity) -> DataCell {
        DataCell::new(
            cx.quantity(quantity).to_html(),
            quantity.milli() as f64 / 1000.0,
        )
    }

    pub fn percent(cx: &Cx, part: i64, whole: i64) -> DataCell {
        DataCell::new(
            cx.percent(part, whole).to_html(),
            percentage(part, whole).unwrap_or_default(),
        )
    }

    pub fn day(cx: &Cx, day: BusinessDay) -> DataCell {
        DataCell::new(cx.date(day).to_html(), day)
    }

    pub fn time(cx: &Cx, unix_ms: u64) -> DataCell {
        DataCell::new(cx.when(unix_ms).to_html(), cx.local(unix_ms))
    }

    pub fn link(mut self, url: &str) -> DataCell {
        self.shown = html! { a href=(url) { (self.shown) } };
        self
    }

    /// Adds a second line, which is not exported.
    pub fn note(mut self, note: &str) -> DataCell {
        self.shown = html! { (self.shown) small { (note) } };
        self
    }
}

struct Column {
    title: String,
    is_numeric: bool,
    is_optional: bool,
}

/// A table. Add its columns, then its rows, and render it inside a card.
pub struct DataTable<'a> {
    cx: &'a Cx,
    name: String,
    caption: String,
    columns: Vec<Column>,
    rows: Vec<Vec<DataCell>>,
    totals: Vec<Vec<DataCell>>,
    is_paged: bool,
    empty: String,
}

impl<'a> DataTable<'a> {
    /// `name` is unique on the page and names the CSV file. Screen readers announce `caption`.
    pub fn new(cx: &'a Cx, name: &str, caption: impl Label) -> Self {
        DataTable {
            cx,
            name: name.to_owned(),
            caption: caption.localize(cx),
            columns: Vec::new(),
            rows: Vec::new(),
            totals: Vec::new(),
            is_paged: false,
            empty: t!(cx, "table-empty"),
        }
    }

    pub fn column(self, title: impl Label) -> Self {
        self.with_column(title, false, false)
    }

    /// Adds a right-aligned column.
    pub fn numeric(self, title: impl Label) -> Self {
        self.with_column(title, true, false)
    }

    /// Adds a column that narrow screens hide.
    pub fn optional_column(self, title: impl Label) -> Self {
        self.with_column(title, false, true)
    }

    /// Adds a numeric column that narrow screens hide.
    pub fn optional_numeric(self, title: impl Label) -> Self {
        self.with_column(title, true, true)
    }

    fn with_column(mut self, title: impl Label, is_numeric: bool, is_optional: bool) -> Self {
        self.columns.push(Column {
            title: title.localize(self.cx),
            is_numeric,
            is_optional,
        });
        self
    }

    /// Declares that the rows are those that [`Cx::paging`] selects, and adds links to the other pages.
    pub fn paged(mut self) -> Self {
        self.is_paged = true;
        self
    }

    /// Sets the text that replaces a table without rows.
    pub fn when_empty(mut self, empty: impl Label) -> Self {
        self.empty = empty.localize(self.cx);
        self
    }

    pub fn row(&mut self, cells: impl IntoIterator<Item = DataCell>) {
        self.rows.push(Vec::from_iter(cells));
    }

    /// Adds a row of totals, which is not exported. The cells follow its label.
    pub fn total(&mut self, label: impl Label, cells: impl IntoIterator<Item = DataCell>) {
        let label = DataCell::label(self.cx, label);
        self.totals.push(chain([label], cells).collect());
    }

    fn export(&self) -> crate::PageResult {
        if self.rows.len() > EXPORT_ROWS_MAX {
            let reason = t!(self.cx, "table-too-large", count = EXPORT_ROWS_MAX);
            return Err(OfficeError::Invalid(reason));
        }
        // Excel reads a file as UTF-8 only if it starts with a byte order mark.
        let mut out = csv::WriterBuilder::new()
            .flexible(true)
            .from_writer(Vec::from("\u{feff}"));
        let titles = self.columns.iter().map(|it| escape_formula(&it.title));
        out.write_record(titles).map_err(OfficeError::unavailable)?;
        for row in &self.rows {
            let cells = row.iter().map(|it| escape_formula(&it.exported));
            out.write_record(cells).map_err(OfficeError::unavailable)?;
        }
        let body = out.into_inner().map_err(OfficeError::unavailable)?;
        let name = format!("{}.csv", self.name);
        Ok(PageReply::csv(&name, body))
    }

    fn render_rows(&self, rows: &[Vec<DataCell>]) -> Html {
        html! {
            @for row in rows {
                tr {
                    @for (cell, column) in row.iter().zip(&self.columns) {
                        td.n[column.is_numeric].wide-only[column.is_optional] { (cell.shown) }
                    }
                }
            }
        }
    }
}

impl ToHtml for DataTable<'_> {
    fn append_html_to(&self, output: &mut maud::Output) {
        output.push(self.render());
    }
}

impl DataTable<'_> {
    fn render(&self) -> Html {
        let cx = self.cx;
        if cx.param("csv") == self.name {
            cx.export.replace(Some(self.export()));
            return Html::default();
        }
        if self.rows.is_empty() {
            return html! { p.empty { (self.empty) } };
        }

        debug_assert!(!self.columns.is_empty(), "rows need columns to be shown");
        let has_more = self.is_paged && self.rows.len() > PAGE_ROWS;
        let shown = if has_more { PAGE_ROWS } else { self.rows.len() };
        html! {
            .scroll tabindex="0" role="group" aria-label=(self.caption) {
                table {
                    caption.sr { (self.caption) }
                    thead { tr {
                        @for column in &self.columns {
                            th.n[column.is_numeric].wide-only[column.is_optional] scope="col" { (column.title) }
                        }
                    } }
                    tbody { (self.render_rows(&self.rows[..shown])) }
                    @if !self.totals.is_empty() { tfoot { (self.render_rows(&self.totals)) } }
                }
            }
            @if !cx.is_post {
                .table-foot {
                    a.row href=(cx.here(&[("csv", &self.name)])) { (icon(Icon::Download)) (t!(cx, "table-export")) }
                    @if self.is_paged { (pager(cx, has_more)) }
                }
            }
        }
    }
}

/// Renders links to the previous and the next value of the parameter `page`, which starts at 1.
pub fn pager(cx: &Cx, has_more: bool) -> Html {
    let page = cx.page_number();
    let link = |page: usize, symbol, label: &str| {
        let url = cx.here(&[("page", &page.to_string())]);
        html! { a.btn.s href=(url) aria-label=(t!(cx, label)) { (icon(symbol)) } }
    };
    html! {
        @if page > 1 || has_more {
            .row {
                span.soft { (t!(cx, "table-page", page = page)) }
                @if page > 1 { (link(page - 1, Icon::ChevronLeft, "table-previous")) }
                @if has_more { (link(page + 1, Icon::ChevronRight, "table-next")) }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use testkit::amounts::check_formatter;

    use super::*;

    fn shown(cell: DataCell) -> String {
        cell.shown.into_string().replace("&#39;", "'")
    }

    #[test]
    fn amounts_in_cells_read_back() {
        check_formatter(&|amount, locale| {
            shown(DataCell::amount(amount, locale, amount.currency()))
        });
    }

    #[test]
    fn foreign_amounts_in_cells_read_back() {
        let own = "XTS".parse().unwrap();
        check_formatter(&|amount, locale| shown(DataCell::amount(amount, locale, own)));
    }

    #[test]
    fn amounts_in_figures_read_back() {
        check_formatter(&|amount, locale| grouping(locale).format_money(amount));
    }
}
