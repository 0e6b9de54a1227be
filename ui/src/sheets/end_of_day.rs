//! The guided end of day: open sales, the drawer count and its result, the Z report, and the store's day.
//! It ends with the register closed and nobody signed in.
//!
//! The lane knows which steps are done, so a flow that was interrupted continues where it stopped, and no
//! step is repeated.

use api::{EndOfDayStatus, PrintableReport, Query, QueryReply, StoreSales, SuspendedSaleSummary};
use lucide_icons::Icon;
use model::{Command, DocumentKind, DrawerCommand, LaneDayStatus, SessionCommand};

use money::Money;

use super::drawer_count::{DrawerCounter, RECOUNT, recount_button};
use super::report_tables::ReportTables;
use crate::commands::Key;
use crate::message::Effect;
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetButton, SheetContext, SheetEvent,
    TableCell, TableRow, Tone,
};
use crate::state::Model;

const STATUS: &str = "status";
const SALES: &str = "sales";
const CONTINUE: &str = "continue";
const BACK: &str = "back-a-step";
const CLOSE_DAY: &str = "close-day";
const REPORT_Z: &str = "report-z";
const CLOSE_STORE: &str = "close-store";
const PRINT: &str = "print";
const DONE: &str = "done";
const SHUT_DOWN: &str = "shut-down";
const SIGN_IN: &str = "sign-in";
/// How often a step that depends on other registers is reloaded.
const REFRESH_MS: u64 = 2_000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum ClosingStep {
    #[default]
    OpenSales,
    Count,
    Result,
    ZReport,
    Store,
}

const STEP_NAMES: [&str; 5] = [
    "end-of-day-open-sales",
    "drawer-count-step",
    "drawer-count-result",
    "end-of-day-z-report",
    "end-of-day-store",
];

#[derive(Clone, Default)]
pub struct EndOfDaySheet {
    step: ClosingStep,
    counter: DrawerCounter,
    status: Option<Box<EndOfDayStatus>>,
    sales: Option<Box<StoreSales>>,
}

fn print_button(model: &Model) -> SheetButton {
    model
        .button(PRINT, "report-print")
        .icon(Icon::Printer)
        .enabled(model.has_printer())
}

fn unfinished_row(model: &Model, sale: &SuspendedSaleSummary) -> TableRow {
    let locale = model.locale();
    let state = match (&sale.open_at, sale.kind) {
        (Some(at), _) => {
            t!(model, "end-of-day-open-at", name = at.lane_name)
        }
        (None, kind) => {
            let id = match kind {
                None => "end-of-day-on-hold",
                Some(DocumentKind::Quote) => "action-save-quote",
                Some(DocumentKind::Order) => "action-save-order",
            };
            model.localize(id).to_owned()
        }
    };

    let name = sale.customer_name.as_ref().or(sale.first_item.as_ref());
    let money = |amount: Option<_>| {
        amount
            .map(|amount| locale.format_money(amount))
            .unwrap_or_default()
    };

    TableRow::new(TableCell::with_detail(
        state,
        locale.format_date_time(sale.opened_at),
    ))
    .cell(name.cloned().unwrap_or_default())
    .cell(money(sale.due))
    .cell(money(sale.paid))
}

fn open_sales_page(page: Page, model: &Model, status: &EndOfDayStatus) -> Page {
    if model.has_sale() {
        return page
            .block(model.hero(
                Icon::ShoppingCart,
                Tone::Warning,
                "end-of-day-sale-open",
                "end-of-day-sale-open-advice",
            ))
            .button(model.primary_button(DONE, "end-of-day-back-to-sale"));
    }

    let page = page.button(model.primary_button(CONTINUE, "end-of-day-continue"));
    if status.unfinished.is_empty() {
        let next = status
            .counts
            .as_ref()
            .map_or("end-of-day-count-next", |_| "drawer-count-closed");
        return page.block(model.hero(
            Icon::CircleCheck,
            Tone::Good,
            "end-of-day-no-open-sales",
            next,
        ));
    }

    let table = PageTable::new(model)
        .left("report-status", 3.0)
        .left("end-of-day-sale", 4.0)
        .right("report-amount", 1.8)
        .right("end-of-day-paid", 1.8);
    page.block(model.note("end-of-day-unfinished", Tone::Info))
        .block(
            table.rows(
                status
                    .unfinished
                    .iter()
                    .map(|sale| unfinished_row(model, sale)),
            ),
        )
}

fn replication_note(model: &Model, receipts: u64) -> Option<PageBlock> {
    let text = t!(model, "end-of-day-unsynced", count = receipts);
    (receipts > 0).then(|| PageBlock::note(text, Tone::Warning))
}

fn offline_cards_note(model: &Model) -> Option<PageBlock> {
    let view = model.view.as_ref()?;
    let amount = Money::from_minor(view.status.offline_cards_minor, view.currency);
    let text = t!(model, "end-of-day-offline-cards", amount = amount);
    (!amount.is_zero()).then(|| PageBlock::note(text, Tone::Warning))
}

fn result_page(page: Page, model: &Model, status: &EndOfDayStatus) -> Page {
    let counts = status.counts.iter();
    let synced = || model.note("end-of-day-synced", Tone::Good);
    page.blocks(counts.flat_map(|counts| ReportTables::new(model).drawer_counts(counts)))
        .block(replication_note(model, status.unreplicated_receipts).unwrap_or_else(synced))
        .blocks(offline_cards_note(model))
        .button(recount_button(model))
        // The key that has just confirmed the count must not close the register too.
        .button(
            model
                .primary_button(CLOSE_DAY, "end-of-day-close-register")
                .key(Key::Ctrl('Y')),
        )
}

fn z_report_page(page: Page, model: &Model, status: &EndOfDayStatus) -> Page {
    let Some((number, report)) = &status.z_report else {
        return page;
    };
    let tables = ReportTables::new(model);
    let print = print_button(model);
    let id = if print.is_enabled {
        "end-of-day-z-printed"
    } else {
        "end-of-day-z-saved"
    };
    let note = t!(model, id, number = number);
    page.block(PageBlock::note(note, Tone::Good))
        .blocks([tables.headline(report), tables.tenders(report)])
        .button(print)
        .button(model.primary_button(CONTINUE, "end-of-day-continue"))
}

/// Returns whether every register has closed its day.
fn is_last(sales: &StoreSales) -> bool {
    let mut lanes = sales.lanes.iter();
    lanes.all(|lane| lane.status == LaneDayStatus::Closed)
}

fn store_page(page: Page, model: &Model, status: &EndOfDayStatus, sales: &StoreSales) -> Page {
    let tables = ReportTables::new(model);
    let totals = &sales.totals;
    let done = model.button(DONE, "end-of-day-done");

    let page = if sales.is_closed {
        page.block(model.note("end-of-day-store-closed", Tone::Good))
            .button(print_button(model))
            .button(done.primary())
    } else if is_last(sales) {
        page.block(model.note("end-of-day-last-register", Tone::Info))
            .button(model.button(DONE, "end-of-day-later"))
            .button(
                model
                    .button(CLOSE_STORE, "end-of-day-close-store")
                    .commit()
                    .apart(),
            )
    } else {
        page.block(model.note("end-of-day-others-open", Tone::Info))
            .button(
                model
                    .button(CLOSE_STORE, "end-of-day-close-store-anyway")
                    .key(Key::Commit)
                    .apart(),
            )
            .button(done.primary())
    };

    page.blocks(replication_note(model, status.unreplicated_receipts))
        .blocks(tables.missing_registers(sales))
        .blocks([
            tables.headline(totals),
            tables.registers(sales),
            tables.tenders(totals),
        ])
}

impl EndOfDaySheet {
    /// Moves to the first step that the lane has not completed, unless the user is past it for other reasons.
    fn follow(&mut self, status: Box<EndOfDayStatus>, cx: &mut SheetContext<'_>) {
        self.step = if cx.model.has_sale() {
            ClosingStep::OpenSales
        } else if status.z_report.is_some() {
            self.step.max(ClosingStep::ZReport)
        } else if status.counts.is_some() && self.step > ClosingStep::Count {
            ClosingStep::Result
        } else {
            self.step.min(ClosingStep::Count)
        };

        if self.step == ClosingStep::Store {
            cx.query(
                SALES,
                Query::StoreSales {
                    day: Some(status.day),
                },
            );
        }
        if matches!(self.step, ClosingStep::Result | ClosingStep::Store) {
            cx.set_timer(REFRESH_MS);
        }

        self.status = Some(status);
    }

    fn press(&mut self, id: &str, cx: &mut SheetContext<'_>) {
        let Some(status) = &self.status else {
            return cx.query(STATUS, Query::EndOfDay);
        };

        match (id, self.step) {
            (DONE, ClosingStep::Store) => {
                let is_last = self.sales.as_deref().is_some_and(is_last);
                cx.close();
                cx.open(ClosedSheet { is_last });
            }
            (DONE, _) => cx.close(),
            (RECOUNT, _) => self.step = ClosingStep::Count,
            (BACK, _) => self.step = ClosingStep::ZReport,
            (CONTINUE, ClosingStep::OpenSales) if status.counts.is_none() => {
                self.step = ClosingStep::Count
            }
            (CONTINUE, ClosingStep::OpenSales) => {
                self.step = ClosingStep::Result;
                cx.query(STATUS, Query::EndOfDay);
            }
            (CONTINUE, _) => {
                self.step = ClosingStep::Store;
                cx.clear_banner();
                cx.query(STATUS, Query::EndOfDay);
            }
            (CLOSE_DAY, _) => cx.submit(CLOSE_DAY, Command::Drawer(DrawerCommand::CloseDay)),
            (CLOSE_STORE, _) => {
                let day = Some(status.day.to_string());
                cx.submit(
                    CLOSE_STORE,
                    Command::Drawer(DrawerCommand::CloseStore { day }),
                );
            }
            (PRINT, step) => {
                let report = match (&status.z_report, step) {
                    (Some((number, _)), ClosingStep::ZReport) => PrintableReport::Z(*number),
                    _ => PrintableReport::Store(status.day),
                };
                cx.request(PRINT, Query::PrintReport { report });
            }
            _ => {}
        }
    }
}

impl Sheet for EndOfDaySheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let page = model.page("action-close-day");
        let Some(status) = &self.status else {
            return page.button(model.button(CONTINUE, "end-of-day-continue"));
        };
        let page = page
            .subtitle(model.locale().format_date(status.day))
            .steps(STEP_NAMES.map(|id| model.localize(id)), self.step as usize);
        match (self.step, &self.sales) {
            (ClosingStep::OpenSales, _) => open_sales_page(page, model, status),
            (ClosingStep::Count, _) => self.counter.fill(page, model, values),
            (ClosingStep::Result, _) => result_page(page, model, status),
            (ClosingStep::ZReport, _) => z_report_page(page, model, status),
            (ClosingStep::Store, None) => page.back(BACK),
            (ClosingStep::Store, Some(sales)) => store_page(page.back(BACK), model, status, sales),
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        if self.counter.handle(&event, cx).is_some() {
            // Leave the count at once, so that it cannot be submitted twice.
            self.step = ClosingStep::Result;
            return cx.request(STATUS, Query::EndOfDay);
        }

        match event {
            SheetEvent::Opened | SheetEvent::Timer => cx.query(STATUS, Query::EndOfDay),
            SheetEvent::Pressed(id) => self.press(id, cx),
            SheetEvent::Done(CLOSE_DAY, _) => {
                cx.submit(REPORT_Z, Command::Drawer(DrawerCommand::ReportZ))
            }
            SheetEvent::Done(REPORT_Z | CLOSE_STORE, _) => {
                cx.clear_banner();
                cx.request(STATUS, Query::EndOfDay);
            }
            SheetEvent::Reply(_, QueryReply::EndOfDay(status)) => self.follow(status, cx),
            SheetEvent::Reply(_, QueryReply::StoreSales(sales)) => self.sales = Some(sales),
            SheetEvent::Reply(PRINT, _) => cx.inform("report-printing"),
            _ => {}
        }
    }
}

/// Signs the cashier out, and stays on screen until the register is shut down or used again.
#[derive(Clone)]
struct ClosedSheet {
    is_last: bool,
}

impl ClosedSheet {
    /// Says which register to switch on first. Without head office, it is the one that keeps the store's vote.
    fn morning_advice(&self, model: &Model) -> Option<String> {
        let view = model
            .view
            .as_ref()
            .filter(|view| view.status.lanes.len() > 1)?;
        let hq = &view.status.hq;
        let id = if hq.configured && hq.problem.is_none() {
            "closed-any-first"
        } else if self.is_last {
            "closed-this-first"
        } else {
            "closed-last-first"
        };
        Some(t!(model, id, name = view.lane_name))
    }
}

impl Sheet for ClosedSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let advice = self.morning_advice(model).unwrap_or_default();
        let closed = PageBlock::hero(Icon::Moon, Tone::Good, model.localize("closed"), advice);
        let unsynced = model
            .view
            .as_ref()
            .map_or(0, |view| view.status.unreplicated_sales);

        let choices = vec![
            model.button(SIGN_IN, "sign-in").icon(Icon::LogIn),
            model
                .button(SHUT_DOWN, "closed-shut-down")
                .icon(Icon::Power)
                .danger(),
        ];

        model
            .page("action-close-day")
            .without_back()
            .block(closed)
            .blocks(replication_note(model, unsynced))
            .block(PageBlock::Tiles(choices))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened => {
                cx.state.outlasts_sign_out = true;
                cx.submit(DONE, Command::Session(SessionCommand::SignOut));
            }
            SheetEvent::ViewChanged if !cx.model.is_signed_in() => cx.state.owner = None,
            SheetEvent::Pressed(SIGN_IN) => cx.close(),
            SheetEvent::Pressed(SHUT_DOWN) => cx.model.effects.push(Effect::Close),
            _ => {}
        }
    }
}
