//! The fake lane's reports and end of day.

use std::collections::BTreeMap;

use api::{EndOfDayStatus, LaneSales, ReportFigures, StoreSales};
use model::{
    BusinessDay, CashierActivity, DrawerEvent, Event, ItemSales, LaneDayStatus, Sum, Tally,
    UncountedTakings,
};

use super::{FakeLaneState, NOW};

/// The parts of the business day that a real lane reads from the store's tables.
#[derive(Default)]
pub struct FakeDay {
    totals: Tally,
    activity: CashierActivity,
    z_report: Option<Tally>,
    is_store_closed: bool,
    /// The status of a second lane, if the store has one.
    pub second_lane: Option<LaneDayStatus>,
    pub unreplicated_receipts: u64,
}

impl FakeDay {
    pub(super) fn add(&mut self, event: &Event) {
        self.totals.add(event);
        self.activity.add(event);
        match event {
            Event::Drawer(DrawerEvent::ReportedZ { report, .. }) => {
                self.z_report = Some(report.as_ref().clone())
            }
            Event::Drawer(DrawerEvent::StoreClosed { .. }) => self.is_store_closed = true,
            _ => {}
        }
    }
}

pub(super) fn figures(totals: &Tally) -> ReportFigures {
    let ids = totals.departments.keys();
    let capitalized = |id: &str| id[..1].to_uppercase() + &id[1..];
    ReportFigures {
        totals: totals.clone(),
        departments: ids.map(|id| (id.clone(), capitalized(id))).collect(),
    }
}

impl FakeLaneState {
    pub(super) fn end_of_day(&self) -> EndOfDayStatus {
        let register = &self.register;
        let is_counted = register.period.over_short.count > 0
            && register.drawer.is_none()
            && register.uncounted == UncountedTakings::default();
        EndOfDayStatus {
            day: NOW.business_day(),
            unfinished: self.suspended_sales.clone(),
            counts: is_counted.then(|| register.period.counts.clone()),
            unreplicated_receipts: self.day.unreplicated_receipts,
            z_report: self
                .day
                .z_report
                .as_ref()
                .map(|z| (register.reports_z, figures(z))),
        }
    }

    /// Returns the store's sales. Only today has any.
    pub(super) fn store_sales(&self, day: Option<BusinessDay>) -> StoreSales {
        let today = NOW.business_day();
        let nothing = Tally::default();
        let totals = |day| {
            if day == today {
                &self.day.totals
            } else {
                &nothing
            }
        };
        let sales = |day| Sum {
            count: totals(day).receipts.count,
            amount: totals(day).sales().net,
        };
        let day = day.unwrap_or(today);
        let lane = |name: &str, status, sales| LaneSales {
            name: name.to_owned(),
            status,
            sales,
        };
        let own = self
            .day
            .z_report
            .as_ref()
            .map_or(LaneDayStatus::Open, |_| LaneDayStatus::Closed);
        let second = self
            .day
            .second_lane
            .map(|status| lane("Register 2", status, Sum::default()));
        let days = std::iter::successors(Some(day), |day| Some(day.previous())).take(7);
        let week = BTreeMap::from_iter(days.map(|day| (day, sales(day))));
        let receipts = self.receipts.iter().filter(|receipt| receipt.day == day);
        let lines = receipts.flat_map(|receipt| receipt.lines.iter().zip(&receipt.totals.lines));
        let items = lines.map(|(line, total)| ItemSales {
            description: line.description.clone(),
            unit: line.quantity.unit(),
            milli: line.quantity.milli(),
            net_minor: total.net().minor(),
        });
        StoreSales {
            day,
            today,
            is_closed: self.day.is_store_closed,
            figures: figures(totals(day)),
            lanes: [lane("Register 1", own, sales(day))]
                .into_iter()
                .chain(second)
                .collect(),
            best_sellers: items.collect(),
            cashiers: vec![("Ada".to_owned(), self.day.activity)],
            week: week.into_iter().collect(),
        }
    }
}
