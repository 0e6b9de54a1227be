//! The whole store's sales for one day, and this register's X report.

use api::{PrintableReport, Query, QueryReply, ReportFigures, StoreSales};
use lucide_icons::Icon;
use model::BusinessDay;

use super::report_tables::ReportTables;
use crate::sheet::{FieldValues, Page, PageBlock, Sheet, SheetButton, SheetContext, SheetEvent};
use crate::state::{Model, NoticeKind};
use crate::texts::localize_with_args;

const LOAD: &str = "load";
const PREVIOUS: &str = "previous";
const NEXT: &str = "next";
pub(super) const PRINT: &str = "print";
/// How often the figures are reloaded while the sheet is open.
const REFRESH_MS: u64 = 15_000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum ReportTab {
    #[default]
    Overview,
    Items,
    Hours,
    Cashiers,
    Week,
    Register,
}

/// Each tab with its message id, which is also the id of its button.
const TABS: [(ReportTab, &str); 6] = [
    (ReportTab::Overview, "report-tab-overview"),
    (ReportTab::Items, "report-tab-items"),
    (ReportTab::Hours, "report-tab-hours"),
    (ReportTab::Cashiers, "report-tab-cashiers"),
    (ReportTab::Week, "report-tab-week"),
    (ReportTab::Register, "report-tab-x"),
];

#[derive(Clone, Default)]
pub struct ReportsSheet {
    tab: ReportTab,
    /// The day that the user chose, or `None` for today.
    day: Option<BusinessDay>,
    sales: Option<Box<StoreSales>>,
    x_report: Option<Box<ReportFigures>>,
}

/// Returns the button that prints a report, which is disabled on a register without a printer.
pub(super) fn print_button(model: &Model) -> SheetButton {
    let has_printer = model.view.as_ref().is_some_and(|view| view.has_printer());
    let button = SheetButton::new(PRINT, model.localize("report-print"));
    button.icon(Icon::Printer).enabled(has_printer)
}

pub(super) fn announce_printing(cx: &mut SheetContext<'_>) {
    cx.notify(NoticeKind::Info, cx.model.localize("report-printing"), "");
}

impl ReportsSheet {
    fn load(&self, cx: &mut SheetContext<'_>) {
        let query = match self.tab {
            ReportTab::Register => Query::ReportX,
            _ => Query::StoreSales { day: self.day },
        };
        cx.query(LOAD, query);
    }

    fn store_page(&self, page: Page, model: &Model, sales: &StoreSales) -> Page {
        let tables = ReportTables::new(model);
        let totals = &sales.figures.totals;
        let blocks = match self.tab {
            ReportTab::Items => vec![PageBlock::Columns(vec![
                vec![tables.best_sellers(sales)],
                vec![tables.departments(&sales.figures)],
            ])],
            ReportTab::Hours => vec![tables.hours(totals)],
            ReportTab::Cashiers => vec![tables.cashiers(sales)],
            ReportTab::Week => vec![tables.week(sales)],
            ReportTab::Overview | ReportTab::Register => {
                vec![
                    tables.headline(totals),
                    tables.registers(sales),
                    tables.details(totals),
                ]
            }
        };
        let subtitle = match (sales.is_closed, sales.day == sales.today) {
            (true, _) => "report-store-closed-day",
            (false, true) => "report-store-today",
            (false, false) => "report-store-day",
        };
        let day = model.locale().format_date(sales.day);
        let button = |id, label, icon| SheetButton::new(id, model.localize(label)).icon(icon);
        page.subtitle(localize_with_args(
            model.locale(),
            subtitle,
            &[("day", &day)],
        ))
        .blocks(tables.missing_registers(sales))
        .blocks(blocks)
        .button(button(PREVIOUS, "report-previous-day", Icon::ChevronLeft))
        .button(
            button(NEXT, "report-next-day", Icon::ChevronRight).enabled(sales.day < sales.today),
        )
        .button(print_button(model))
    }

    fn press(&mut self, id: &str, cx: &mut SheetContext<'_>) {
        let shown = self.sales.as_ref().map(|sales| sales.day);
        match id {
            PRINT => {
                let report = match shown {
                    Some(day) if self.tab != ReportTab::Register => PrintableReport::Store(day),
                    _ => PrintableReport::X,
                };
                return cx.request(PRINT, Query::PrintReport { report });
            }
            PREVIOUS => self.day = shown.map(BusinessDay::previous),
            NEXT => self.day = shown.map(BusinessDay::next),
            _ => {
                let pressed = TABS.into_iter().find(|(_, label)| *label == id);
                self.tab = pressed.map_or(self.tab, |(tab, _)| tab);
            }
        }
        cx.clear_banner();
        self.load(cx);
    }
}

impl Sheet for ReportsSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let tabs = TABS
            .map(|(tab, id)| SheetButton::new(id, model.localize(id)).selected(tab == self.tab));
        let page =
            Page::new(model.localize("action-reports")).block(PageBlock::Buttons(tabs.into()));
        match (self.tab, &self.x_report, &self.sales) {
            (ReportTab::Register, Some(report), _) => {
                let tables = ReportTables::new(model);
                page.subtitle(model.localize("report-x-period"))
                    .block(tables.headline(&report.totals))
                    .block(tables.details(&report.totals))
                    .button(print_button(model))
            }
            (ReportTab::Register, None, _) | (_, _, None) => page,
            (_, _, Some(sales)) => self.store_page(page, model, sales),
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened | SheetEvent::Timer => self.load(cx),
            SheetEvent::Pressed(id) => self.press(id, cx),
            SheetEvent::Picked(day) => {
                self.day = day.parse().ok();
                self.tab = ReportTab::Overview;
                self.load(cx);
            }
            SheetEvent::Reply(PRINT, _) => announce_printing(cx),
            SheetEvent::Reply(_, reply) => {
                match reply {
                    QueryReply::StoreSales(sales) => self.sales = Some(sales),
                    QueryReply::ReportX(report) => self.x_report = Some(report),
                    _ => {}
                }
                cx.set_timer(REFRESH_MS);
            }
            SheetEvent::Failed(LOAD, _) => self.day = self.sales.as_ref().map(|sales| sales.day),
            _ => {}
        }
    }
}
