//! Reports on sales, taxes and cash for any period. Each states which data is missing, and its rows link to
//! their receipts.

mod controls;
pub(crate) mod period;
pub(crate) mod sales;

use maud::{Html, html};
use money::{Currency, Money};
use reports::{ReportDb, ReportError, ReportFilter};

use crate::table::{DataCell, DataTable};
use crate::{Cx, Icon, Label, OfficeError, OfficeResult, PageResult, PageRoute, Permit, t};
use period::DaySpan;

type Renderer = fn(&Selection<'_>) -> OfficeResult<Html>;

/// The values of the parameter `by`, with their messages.
const REPORTS: [(&str, &str, Renderer); 12] = [
    ("day", "reports-sales", sales::by_period),
    ("hour", "reports-hours", sales::by_hour),
    ("store", "nav-stores", sales::by_store),
    ("item", "today-best-sellers", sales::by_item),
    ("department", "reports-departments", sales::by_department),
    ("cashier", "reports-cashiers", sales::by_cashier),
    ("lane", "nav-lanes", sales::by_lane),
    ("tender", "reports-payments", controls::tenders),
    ("promotion", "nav-promotions", controls::promotions),
    ("tax", "reports-tax", controls::taxes),
    ("cash", "reports-drawers", controls::cash),
    ("loss", "reports-loss", controls::loss_prevention),
];

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![PageRoute::get("/reports", Permit::Reports, page)]
}

/// The days and the currency that a report shows. Amounts in different currencies are never added.
#[derive(Clone, Copy)]
pub(crate) struct Selection<'a> {
    pub cx: &'a Cx,
    pub span: DaySpan,
    pub currency: Currency,
}

impl<'a> Selection<'a> {
    pub fn filter(&self) -> ReportFilter {
        self.span.filter(self.cx).in_currency(self.currency)
    }

    /// Runs a report query with this selection's filter.
    pub fn report<T>(
        &self,
        query: impl FnOnce(&dyn ReportDb, &ReportFilter) -> Result<T, ReportError>,
    ) -> OfficeResult<T> {
        self.cx.report(|db| query(db, &self.filter()))
    }

    /// Returns the same selection for other days.
    pub fn during(&self, span: DaySpan) -> Self {
        Selection { span, ..*self }
    }

    pub fn amount(&self, minor: i64) -> Money {
        Money::from_minor(minor, self.currency)
    }

    pub fn sum(&self, amounts: impl Iterator<Item = Money>) -> Money {
        self.amount(amounts.map(Money::minor).fold(0, i64::saturating_add))
    }

    /// Links to the matching receipts. The link is empty if the user may not see receipts.
    pub fn receipts_url(&self, params: &[(&str, &str)]) -> String {
        if !self.cx.may(Permit::Customers) {
            return String::new();
        }
        self.span.url(self.cx, "/receipts", params)
    }

    /// Links a cell to the matching receipts, if the user may see them.
    fn linked(&self, cell: DataCell, params: &[(&str, &str)]) -> DataCell {
        match self.receipts_url(params).as_str() {
            "" => cell,
            url => cell.link(url),
        }
    }

    /// Starts a table whose export is named after the period.
    fn table(&self, name: &str, caption: impl Label) -> DataTable<'a> {
        DataTable::new(
            self.cx,
            &format!("{name}-{}-{}", self.span.first, self.span.last),
            caption,
        )
    }
}

/// Renders a percentage, with a bar whose full length stands for `largest`.
fn share_cell(cx: &Cx, part: Money, whole: Money, largest: i64) -> DataCell {
    let part = part.minor();
    let whole = whole.minor();
    let shown = html! {
        span.share { progress aria-hidden="true" value=(part.max(0)) max=(largest.max(1)) {} (cx.percent(part, whole)) }
    };
    DataCell::new(
        shown,
        crate::format::percentage(part, whole).unwrap_or_default(),
    )
}

fn page(cx: &Cx) -> PageResult {
    let hidden = if cx.is_one_store() { "store" } else { "lane" };
    let found = REPORTS
        .iter()
        .find(|it| it.0 == cx.param("by") || !cx.has("by"));
    let &(by, _, render) = found.ok_or(OfficeError::NotFound)?;

    let span = DaySpan::selected(cx);
    let totals =
        cx.report(|db| reports::sales(db, &span.filter(cx), reports::SalesGroup::Total))?;
    let currencies = Vec::from_iter(totals.iter().map(reports::SalesRow::currency));
    // Prefer the requested currency, and then the store's own.
    let preference = |it: &Currency| (it.to_string() == cx.param("currency"), *it == cx.currency());
    let currency = currencies
        .iter()
        .copied()
        .max_by_key(preference)
        .unwrap_or(cx.currency());

    let body = html! {
        nav.tabs.report-tabs aria-label=(t!(cx, "nav-reports")) {
            @for (name, label, _) in REPORTS.into_iter().filter(|it| it.0 != hidden) {
                (cx.view_tab(("by", name), label, None, name == by))
            }
        }
        @if currencies.len() > 1 {
            .tabs {
                @for other in currencies {
                    @let code = other.to_string();
                    (cx.view_tab(("currency", &code), &code, None, other == currency))
                }
            }
        }
        (cx.missing_notices(span.first, span.last)?)
        (render(&Selection { cx, span, currency })?)
        @if cx.may(Permit::Costs) { (other_reports(cx)) }
    };
    cx.page_with_actions("nav-reports", span.menu(cx), body)
}

fn other_reports(cx: &Cx) -> Html {
    html! {
        .row.wrap {
            (cx.page_button("/stock/value", Icon::Package, "reports-stock"))
            (cx.page_button("/accounting/liabilities", Icon::Gift, "reports-liabilities"))
            (cx.page_button("/accounting", Icon::BookOpen, "reports-accounting"))
        }
    }
}
