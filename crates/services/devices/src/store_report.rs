//! The layout of the store-wide report for a business day.

use catalog::{EmployeeId, Locale};
use model::{BusinessDay, LaneDayStatus, LocalTime, Sum, Tally};
use money::Currency;

use crate::report::{ReportNames, ReportWriter};
use crate::{Align, Document, Emphasis};
use i18n::printout;

pub struct StoreReportHeader<'a> {
    pub store_name: &'a str,
    pub day: &'a BusinessDay,
    /// Who closed the day, and when. This is `Some` for a Z report and `None` for an X report.
    pub closed: Option<(&'a EmployeeId, LocalTime)>,
    pub at: LocalTime,
    /// Whether this is a reprint.
    pub reprint: bool,
    pub locale: Locale,
    /// The number of receipts from this day that have not been replicated to the rest of the store yet.
    pub unreplicated_receipts: u64,
    pub names: &'a ReportNames,
}

/// One lane's totals for the day.
pub struct StoreReportLane<'a> {
    pub name: &'a str,
    pub status: LaneDayStatus,
    pub receipts: Sum,
    /// The receipts that arrived after the day was closed. They are not part of any total.
    pub late: Sum,
}

/// Lays out the report. `sum` is the tally of all lanes.
pub fn store_report_document(
    header: &StoreReportHeader<'_>,
    lanes: &[StoreReportLane<'_>],
    sum: &Tally,
    currency: Currency,
) -> Document {
    let locale = header.locale;
    let mut doc = Document::new(locale);
    let title = match header.closed {
        Some(_) => printout::STORE_REPORT_Z,
        None => printout::STORE_REPORT_X,
    };
    doc.push_title(header.store_name);
    doc.push_heading(title);
    if header.reprint {
        doc.push_heading(printout::REPRINT);
    }
    doc.push_heading(&locale.format_date(header.day));
    doc.push_centered(&locale.format_date_time(header.at));
    if let Some((by, at)) = header.closed {
        let closed = printout::ClosedBy {
            by: header.names.cashiers.get(&by.0).unwrap_or(&by.0),
            time: locale.format_date_time(at),
        }
        .localize(locale);
        doc.push_centered(&closed);
    }
    let mut writer = ReportWriter {
        doc: &mut doc,
        locale,
        currency,
        names: header.names,
    };
    writer.write_section_title(printout::LANES);
    for lane in lanes {
        writer.write_sum(lane.name, lane.receipts);
        if lane.late.count != 0 {
            writer.write_sum(
                &printout::Late { lane: lane.name }.localize(locale),
                lane.late,
            );
        }
        let name = lane.name;
        let status = match lane.status {
            LaneDayStatus::Closed => continue,
            LaneDayStatus::Open => printout::NotClosed { lane: name }.localize(locale),
            LaneDayStatus::Missing => printout::Missing { lane: name }.localize(locale),
        };
        writer.doc.push_text(Align::Left, Emphasis::Bold, &status);
    }
    if header.unreplicated_receipts != 0 {
        let count = header.unreplicated_receipts.to_string();
        writer
            .doc
            .push_columns(Emphasis::Bold, printout::NOT_SYNCED, &count);
    }
    writer.write_tally(sum);
    doc
}
