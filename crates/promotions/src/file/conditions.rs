//! Parses a promotion's time, customer and location conditions.

use catalog::{CustomerId, ItemId, Tier};

use super::promotion::{COUNT_MAX, ID_CHARS_MAX};
use super::reader::{Keys, Reader};
use crate::time::parse_weekday;
use crate::tree::{Node, Value};
use crate::{Audience, DailyHours, Day, LocationFilter, Period, Validity, Window};

pub(super) const TIERS: &[(&str, Tier)] = &[
    ("basic", Tier::Basic),
    ("silver", Tier::Silver),
    ("gold", Tier::Gold),
];

impl Reader<'_> {
    pub(super) fn tiers(&mut self, keys: &mut Keys<'_>) -> Vec<Tier> {
        self.list(keys, "tiers", "write basic, silver or gold", |text| {
            let found = TIERS.iter().find(|(word, _)| *word == text);
            found.map(|(_, tier)| *tier)
        })
    }

    pub(super) fn who(&mut self, node: &Node, mut tiers: Vec<Tier>) -> Audience {
        let hint = "write who = { groups = [\"…\"] }";
        let Some(mut keys) = self.table(node, "who must be a table", hint) else {
            return Audience::default();
        };
        tiers.extend(self.tiers(&mut keys));
        let who = Audience {
            tiers,
            groups: self.names(&mut keys, "groups", |name| name),
            customers: self.names(&mut keys, "customers", CustomerId),
            employees: self.boolean(&mut keys, "employees"),
            contracts: self.names(&mut keys, "contracts", |name| name),
            first_purchase: self.boolean(&mut keys, "first_purchase"),
            every_purchases: keys
                .take("every_purchases")
                .and_then(|node| self.count(node, "number of purchases", COUNT_MAX)),
            birthday_days: keys
                .take("birthday_days")
                .and_then(|node| self.integer(node, "number of days", (0, 180)))
                .map(|days| days as u16),
            spent: keys.take("spent").and_then(|node| self.amount(node)),
            spent_in: self.keyword(&mut keys, "spent_in", &Period::KEYWORDS),
            bought: keys.take("bought").and_then(|node| self.bought(node)),
        };
        if who.spent_in.is_some() && who.spent.is_none() {
            self.problem(node.at, "the amount is missing", "spent_in requires spent");
        }
        keys.finish(self);
        who
    }

    fn bought(&mut self, node: &Node) -> Option<(u32, std::collections::BTreeSet<ItemId>)> {
        let hint = "write bought = { units = 3, items = [\"…\"] }";
        let mut keys = self.table(node, "bought must be a table", hint)?;
        let units = keys
            .take("units")
            .map(|node| self.count(node, "number of units", COUNT_MAX));
        let items = self.names(&mut keys, "items", ItemId);
        keys.finish(self);
        if items.is_empty() {
            self.problem(node.at, "the items are missing", hint);
        }
        Some((units.unwrap_or(Some(1))?, items))
    }

    pub(super) fn place(&mut self, node: &Node) -> LocationFilter {
        let hint = "write where = { stores = [\"…\"] }";
        let Some(mut keys) = self.table(node, "where must be a table", hint) else {
            return LocationFilter::default();
        };
        let lane = |text: &str| text.parse().ok();
        let place = LocationFilter {
            stores: self.names(&mut keys, "stores", |name| name),
            store_groups: self.names(&mut keys, "store_groups", |name| name),
            except_stores: self.names(&mut keys, "except_stores", |name| name),
            except_store_groups: self.names(&mut keys, "except_store_groups", |name| name),
            channels: self.names(&mut keys, "channels", |name| name),
            lanes: self
                .list(&mut keys, "lanes", "write lane numbers", lane)
                .into_iter()
                .collect(),
            self_checkout: self.boolean(&mut keys, "self_checkout"),
        };
        keys.finish(self);
        place
    }

    pub(super) fn when(&mut self, keys: &mut Keys<'_>) -> Validity {
        let start = keys.at;
        let from = keys.take("from").and_then(|node| self.day(node));
        let until = keys.take("until").and_then(|node| self.day(node));
        if from.zip(until).is_some_and(|(from, until)| until < from) {
            self.problem(
                start,
                "it ends before it begins",
                "until must not be earlier than from",
            );
        }
        let hint = "write mon, tue, wed, thu, fri, sat or sun";
        let weekdays = self.list(keys, "weekdays", hint, parse_weekday);
        let hint = "write \"16:00-18:00\"";
        let times = self.list(keys, "times", hint, DailyHours::parse);
        let mut when = Validity {
            from,
            until,
            weekdays,
            times,
            ..Validity::default()
        };
        self.recurring(keys, &mut when);
        when
    }

    fn recurring(&mut self, keys: &mut Keys<'_>, when: &mut Validity) {
        let within = |max: i8| {
            move |text: &str| {
                let number: i8 = text.parse().ok()?;
                (number != 0 && (-max..=max).contains(&number)).then_some(number)
            }
        };
        let hint =
            "write days from 1 to 31, or negative numbers to count back from the last day (-1)";
        when.month_days = self.list(keys, "month_days", hint, within(31));
        let hint =
            "write weeks from 1 to 5, or negative numbers to count back from the last week (-1)";
        when.weeks = self.list(keys, "weeks", hint, within(5));
        let hint = "write \"2026-11-27T09:00/2026-11-27T09:15\"";
        when.windows = self.list(keys, "windows", hint, Window::parse);
        if let Some(node) = keys.take("every_days") {
            when.every_days = self.count(node, "number of days", 366);
            if when.from.is_none() {
                let hint = "set from to the first of these days";
                self.problem(node.at, "every_days needs a start date", hint);
            }
        }
        if let Some(node) = keys.take("zone") {
            when.zone = self.text(node, "time zone", ID_CHARS_MAX);
            let known = |zone: &String| jiff::tz::TimeZone::get(zone).is_ok();
            if when.zone.as_ref().is_some_and(|zone| !known(zone)) {
                let hint = "use a name such as Europe/Berlin";
                self.problem(node.at, "this is not a time zone", hint);
            }
        }
    }

    fn day(&mut self, node: &Node) -> Option<Day> {
        let day = match &node.value {
            Value::Text(text) | Value::Date(text) => Day::parse(text),
            _ => None,
        };
        if day.is_none() {
            let hint = "write a date such as 2026-05-31, without a time";
            self.problem(node.at, "this is not a date", hint);
        }
        day
    }
}
