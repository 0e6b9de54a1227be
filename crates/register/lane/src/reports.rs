//! The X and Z reports of this lane and of the store.

mod end_of_day;

use std::sync::Arc;

use admin::{Actor, Permit};
use api::LaneProblem;
use catalog::{Permission, Settings};
use devices::{Document, DocumentTitle, ReportHeader, ReportKind, ReportNames};
use ledger::JournalMark;
use model::{BusinessDay, DrawerEvent, Event, LocalTime, Tally};
use peripherals::{Peripherals, StoreDay, report_names, z_report_document};
use replica::LaneError;
use sale::LiveQueries as _;

use crate::checkout::Checkout;
use crate::shared::Answer;
use crate::store::Store;

/// A search for a report reads at most `ENTRIES_MAX` journal entries, `PAGE_ENTRIES` at a time.
const ENTRIES_MAX: u64 = 200_000;
const PAGE_ENTRIES: u64 = 1000;

/// The totals since the lane's last Z report.
pub struct XReport<'a> {
    reports: &'a Reports,
    /// The number of Z reports before this period.
    reports_z: u64,
    pub totals: Arc<Tally>,
    pub is_training: bool,
}

impl XReport<'_> {
    pub fn title(&self) -> String {
        DocumentTitle::ReportX.localize(self.reports.store.locale())
    }

    /// Lays out the report for printing. It is marked as a reprint if the totals have not changed since it
    /// was last printed.
    pub fn lay_out_for_print(&self) -> Document {
        let log = &self.reports.peripherals.reprint_log;
        let reprint = !self.is_training && log.record_x(self.reports_z, &self.totals);
        let view = self.reports.store.current_view();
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
            names: self.reports.report_names(&self.totals),
        };
        devices::report_document(&head, &self.totals, view.currency)
    }
}

/// A Z report from this lane's journal.
pub struct ZReport {
    pub number: u64,
    pub totals: Box<Tally>,
    pub by: catalog::EmployeeId,
    pub at: LocalTime,
    /// The head of the journal as of this report.
    pub head: JournalMark,
}

/// Reads, lays out and prints the reports of this lane and of the store.
pub struct Reports {
    pub(crate) store: Arc<Store>,
    pub(crate) checkout: Arc<Checkout>,
    pub(crate) peripherals: Arc<Peripherals>,
}

impl Reports {
    /// Returns the X report, which reveals how much cash should be in the drawer.
    pub fn x_report(&self) -> XReport<'_> {
        let register = self.store.working_register();
        XReport {
            reports: self,
            reports_z: register.reports_z,
            totals: register.period,
            is_training: register.is_training,
        }
    }

    /// Returns one of this lane's Z reports.
    pub fn z_report(&self, number: u64) -> Answer<ZReport> {
        let found = self.find_z_report(number)?;
        found.ok_or_else(|| LaneProblem::not_found(self.store.localize(i18n::missing::REPORT_Z)))
    }

    /// Lays out a Z report. Every document after the first is marked as a reprint.
    pub fn z_report_document(&self, z: &ZReport) -> Answer<Document> {
        let settings = self.store.settings()?;
        let reprint = self.peripherals.reprint_log.record_z_report(z.number);
        let lane_name = &self.store.identity().lane_name;
        let names = self.report_names(&z.totals);

        let mut document = z_report_document(
            z.number, &z.totals, z.at, lane_name, &settings, reprint, names,
        );
        devices::append_journal_head(&mut document, &z.head.lines(), settings.locale());
        Ok(document)
    }

    /// Looks up the names used in a report. Falls back to ids if the store's data cannot be read.
    pub fn report_names(&self, report: &Tally) -> ReportNames {
        let names = self
            .store
            .view_tentative(|store| report_names(report, store));
        names.unwrap_or_default()
    }

    /// Finds one of this lane's Z reports by searching the journal backward.
    pub fn find_z_report(&self, number: u64) -> Result<Option<ZReport>, LaneError> {
        let core = &self.store.core;
        let mut before = core.own_head().next_seq;
        let oldest = before.saturating_sub(ENTRIES_MAX).max(1);

        while before > oldest {
            let from = before.saturating_sub(PAGE_ENTRIES).max(oldest);
            let count = usize::try_from(before - from).expect("a page at most");
            let page = core
                .journal
                .read(core.identity.lane, from, count, usize::MAX)?;

            let found = page.iter().rev().find_map(|entry| match entry.event()? {
                Event::Drawer(DrawerEvent::ReportedZ {
                    number: n,
                    report,
                    by,
                    at,
                    ..
                }) if n == number => Some(ZReport {
                    number,
                    totals: report,
                    by,
                    at,
                    head: JournalMark::new(core.identity.number, entry),
                }),
                _ => None,
            });
            if found.is_some() {
                return Ok(found);
            }

            before = from;
        }

        Ok(None)
    }

    /// Returns the store's report for `day`, which defaults to this lane's current business day. For a closed day,
    /// `reader` needs the permission for Z reports.
    pub fn store_day(&self, reader: &Actor, day: Option<BusinessDay>) -> Answer<StoreDay> {
        let settings = self.store.settings()?;
        let day = day.unwrap_or_else(|| self.current_business_day(&settings));
        let found = self.store.query(|queries| {
            let statuses = queries.lane_day_statuses(&day);
            StoreDay::read(
                &queries.store,
                day,
                &statuses,
                queries.count_unreplicated(&day)?,
            )
        })?;
        if found.closed.is_some() {
            self.store
                .check_permit(reader, Permit::Selling(Permission::ReportZ))?;
        }
        Ok(found)
    }

    /// Lays out the store's report for printing.
    pub fn store_day_document(&self, report: &StoreDay) -> Answer<Document> {
        let settings = self.store.settings()?;
        let names = self.store.view_tentative(|store| report.names(store))?;
        let now = self.store.view.borrow().now;
        let reprint_log = &self.peripherals.reprint_log;
        Ok(report.lay_out(&settings, &names, now, reprint_log))
    }

    pub(crate) fn current_business_day(&self, settings: &Settings) -> BusinessDay {
        let now = self.store.view.borrow().now;
        let by_clock = now.business_day_starting_at(settings.day_starts_at_hour);
        // Reports default to the latest day that has sales, so they stay on a closed day until the next sale.
        let register = self.store.working_register();
        let last_sale = register.last_receipt.as_ref().map(|receipt| receipt.day);
        by_clock.or_started_early(register.day.max(last_sale))
    }
}
