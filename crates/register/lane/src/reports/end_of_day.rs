//! Answers the window's queries for reports and for the end of day.
//!
//! Reports read totals that the ledger keeps up to date, never receipts, so their cost does not grow with the
//! number of sales.

use api::{EndOfDayStatus, LaneProblem, LaneSales, PrintableReport, StoreSales, request};
use devices::DocumentTitle;
use model::{BusinessDay, LaneDayStatus, Sum, Tally};
use peripherals::LaneDayData;
use sale::{LiveQueries, StoreQueries};

use super::Reports;
use crate::access::Caller;
use crate::shared::Answer;

/// The maximum number of suspended sales listed at the end of day.
const SUSPENDED_MAX: usize = 100;

/// Returns the number of receipts and the net sales.
fn net_sales(tally: &Tally) -> Sum {
    Sum {
        count: tally.receipts.count,
        amount: tally.sales.net,
    }
}

/// Returns a lane's row in the store's report, unless it has been retired and sold nothing that day.
fn lane_sales(lane: &LaneDayData, day: BusinessDay) -> Option<LaneSales> {
    let state = &lane.state;
    let is_finished = state.closed.is_some_and(|closed| closed >= day)
        && state.open.or(state.unclosed).is_none_or(|open| open > day);
    let status = match lane.status {
        None if lane.report.is_none() => return None,
        Some(status) if !is_finished => status,
        _ => LaneDayStatus::Closed,
    };
    Some(LaneSales {
        name: lane.record.name.clone(),
        status,
        sales: lane.report.as_ref().map(net_sales).unwrap_or_default(),
    })
}

impl request::reports::Handler for Reports {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn store_sales(
        &self,
        caller: &Caller,
        day: Option<BusinessDay>,
    ) -> Answer<Box<StoreSales>> {
        let report = self.store_day(caller.actor(), day)?;
        let day = report.day;
        Ok(Box::new(StoreSales {
            day,
            is_closed: report.closed.is_some(),
            totals: report.sum.as_ref().clone(),
            lanes: Vec::from_iter(report.lanes.iter().filter_map(|of| lane_sales(of, day))),
        }))
    }

    async fn end_of_day(&self, _: &Caller) -> Answer<Box<EndOfDayStatus>> {
        let settings = self.store.settings()?;
        let register = self.store.working_register();
        if register.is_training {
            return self.store.refuse(model::Refusal::InTraining);
        }

        let now = self.store.view.borrow().now;
        let day = self.store.query(|queries| {
            Ok(sale::day_to_close(
                &register,
                now,
                &settings,
                &queries.store,
            ))
        })?;
        let period = &register.period;
        let has_money = register.drawer.is_some() || !register.contents.is_empty();
        let was_counted = !period.counts.is_empty();
        let is_idle =
            !has_money && !was_counted && period.receipts.count == 0 && register.day.is_none();
        let (closed, unreplicated_receipts) = self.store.query(|queries| {
            // An end of day that was interrupted before midnight can be finished the day after.
            let is_current = |closed: &BusinessDay| {
                *closed == day || (closed.next() == day && !queries.store.is_store_closed(closed))
            };
            let closed = queries.store.lane_day(self.store.identity().lane)?.closed;
            let closed = closed.filter(|closed| is_idle && is_current(closed));
            Ok((closed, queries.unreplicated_receipts()))
        })?;
        let z_report = match closed {
            Some(_) => self.find_z_report(register.reports_z)?,
            None => None,
        };
        let mut unfinished = self.checkout.sales_elsewhere().await?;
        unfinished.extend(self.checkout.suspended_sales(None, SUSPENDED_MAX)?);
        Ok(Box::new(EndOfDayStatus {
            day: closed.unwrap_or(day),
            unfinished,
            counts: (was_counted && !has_money).then(|| period.counts.clone()),
            unreplicated_receipts,
            z_report: z_report.map(|z| (z.number, *z.totals)),
        }))
    }

    async fn print(&self, caller: &Caller, report: PrintableReport) -> Answer<u64> {
        let locale = self.store.locale();
        let (title, document) = match report {
            PrintableReport::X => {
                let report = self.x_report();
                (report.title(), report.lay_out_for_print())
            }
            PrintableReport::Z(number) => {
                let document = self.z_report_document(&self.z_report(number)?)?;
                (DocumentTitle::ReportZ(number).localize(locale), document)
            }
            PrintableReport::Store(day) => {
                let report = self.store_day(caller.actor(), Some(day))?;
                (report.title(locale), self.store_day_document(&report)?)
            }
        };
        let queued = self.peripherals.print.print(title, document).await;
        queued.map_err(|error| self.store.problem_from_print_error(&error))
    }
}
