//! Tracks which receipts and reports this lane has printed, so that later copies are marked as reprints.
//!
//! The log is kept in memory. Anything created before the lane started counts as already printed.

use std::sync::Arc;

use model::{BusinessDay, Tally};
use parking_lot::Mutex;

/// The most recently printed receipt and reports.
pub struct ReprintLog(Mutex<Printed>);

struct Printed {
    /// The number of the newest Z report.
    z: u64,
    /// The id of the most recently printed receipt.
    receipt: Option<String>,
    /// The newest X report, stored as the number of the preceding Z report and the X report's totals.
    x: Option<(u64, Arc<Tally>)>,
    /// The newest store day report: the day, whether it was closed, and the totals.
    day: Option<(BusinessDay, bool, Arc<Tally>)>,
}

impl ReprintLog {
    /// Creates a log that treats `receipt` and all Z reports up to number `reports_z` as already printed.
    pub fn new(reports_z: u64, receipt: Option<String>) -> ReprintLog {
        ReprintLog(Mutex::new(Printed {
            z: reports_z,
            receipt,
            x: None,
            day: None,
        }))
    }

    /// Records that a Z report is being printed and returns whether it is a reprint.
    pub fn record_z_report(&self, number: u64) -> bool {
        let mut out = self.0.lock();
        let before = number <= out.z;
        out.z = out.z.max(number);
        before
    }

    /// Records that a receipt is being printed and returns whether it is a reprint. `last` is the id of this
    /// lane's latest receipt, which is the only receipt that can be an original.
    pub fn record_receipt(&self, id: &str, last: Option<&str>) -> bool {
        let mut out = self.0.lock();
        if last != Some(id) || out.receipt.as_deref() == Some(id) {
            return true;
        }
        out.receipt = Some(id.to_owned());
        false
    }

    /// Undoes [`ReprintLog::record_receipt`] when nothing was printed after all.
    pub fn forget_receipt(&self, id: &str) {
        self.0.lock().receipt.take_if(|newest| newest == id);
    }

    /// Records that an X report is being printed and returns whether the same totals were printed before.
    pub fn record_x(&self, reports_z: u64, tally: &Arc<Tally>) -> bool {
        let newest = (reports_z, tally.clone());
        self.0.lock().x.replace(newest.clone()) == Some(newest)
    }

    /// Records that a store day report is being printed and returns whether the same report was printed
    /// before.
    pub fn record_day(&self, day: &BusinessDay, closed: bool, tally: &Arc<Tally>) -> bool {
        let newest = (*day, closed, tally.clone());
        self.0.lock().day.replace(newest.clone()) == Some(newest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_print_of_the_latest_receipt_is_an_original() {
        let log = ReprintLog::new(0, Some("1-1".to_owned()));
        let check = |id, last, reprint| {
            assert_eq!(log.record_receipt(id, last), reprint, "{id} of {last:?}");
        };
        // This receipt was created before the lane started.
        check("1-1", Some("1-1"), true);
        check("1-2", Some("1-2"), false);
        check("1-2", Some("1-2"), true);
        // A receipt is a reprint if it comes from another lane or is not the latest.
        check("2-7", Some("1-2"), true);
        check("1-3", Some("1-4"), true);
        check("1-4", Some("1-4"), false);
        check("1-5", None, true);
        // The job was never queued, so the next copy is the original.
        log.forget_receipt("1-4");
        check("1-4", Some("1-4"), false);
        log.forget_receipt("1-3");
        check("1-4", Some("1-4"), true);
    }

    #[test]
    fn later_prints_of_a_report_are_reprints() {
        let log = ReprintLog::new(3, None);
        let check = |number, reprint| assert_eq!(log.record_z_report(number), reprint, "{number}");
        check(3, true);
        check(4, false);
        check(4, true);
        check(2, true);
        check(5, false);
        let totals = |no_sales| {
            Arc::new(Tally {
                no_sales,
                ..Tally::default()
            })
        };
        let check = |reports_z, no_sales, reprint| {
            let got = log.record_x(reports_z, &totals(no_sales));
            assert_eq!(got, reprint, "{reports_z} {no_sales}");
        };
        check(5, 0, false);
        check(5, 0, true);
        check(5, 1, false);
        check(5, 1, true);
        check(6, 1, false);
    }
}
