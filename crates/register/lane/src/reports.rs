//! This lane's X and Z reports.

use std::sync::Arc;

use api::LaneProblem;
use catalog::{Permission, Settings};
use devices::{Document, DocumentTitle, ReportHeader, ReportKind, ReportNames};
use ledger::{JournalMark, StoreView};
use model::{LocalTime, Tally};

use crate::Lane;
use crate::peripherals::print::{report_names, z_report_document};

/// The totals since the lane's last Z report.
pub struct XReport<'a> {
    lane: &'a Lane,
    /// The number of Z reports before this period.
    reports_z: u64,
    pub totals: Arc<Tally>,
    pub is_training: bool,
}

impl XReport<'_> {
    pub fn title(&self) -> String {
        DocumentTitle::ReportX.localize(self.lane.locale())
    }

    /// Lays out the report for printing. It is marked as a reprint if the totals have not changed since it
    /// was last printed.
    pub fn lay_out_for_print(&self) -> Document {
        let reprint = !self.is_training && self.lane.record_x_print(self.reports_z, &self.totals);
        let view = self.lane.shared.view.borrow().clone();
        let head = ReportHeader {
            store_name: view.store_name.clone(),
            kind: if self.is_training {
                ReportKind::TrainingX
            } else {
                ReportKind::X
            },
            lane_name: view.lane_name.clone(),
            at: view.now,
            locale: view.locale(),
            reprint,
            names: self.lane.report_names(&self.totals),
        };
        devices::report_document(&head, &self.totals, view.currency)
    }
}

impl Lane {
    /// Returns the X report. This requires permission, because the report reveals how much cash should be in
    /// the drawer.
    pub fn x_report(&self) -> Result<XReport<'_>, LaneProblem> {
        self.require_permission(Permission::ReportX)?;
        let register = self.working_register();
        Ok(XReport {
            lane: self,
            reports_z: register.reports_z,
            totals: register.period,
            is_training: register.is_training,
        })
    }

    /// Lays out one of this lane's Z reports.
    pub fn z_report_document(
        &self,
        number: u64,
        report: &Tally,
        at: LocalTime,
        settings: &Settings,
        reprint: bool,
        head: JournalMark,
    ) -> Document {
        let lane_name = &self.identity().lane_name;
        let names = self.report_names(report);
        let mut document =
            z_report_document(number, report, at, lane_name, settings, reprint, names);
        devices::append_journal_head(&mut document, &head.lines(), settings.locale());
        document
    }

    /// Looks up the names used in a report. Falls back to ids if the store's data cannot be read.
    pub fn report_names(&self, report: &Tally) -> ReportNames {
        let names = self.read_tentative(|tables| report_names(report, &StoreView::new(tables)));
        names.unwrap_or_default()
    }
}
