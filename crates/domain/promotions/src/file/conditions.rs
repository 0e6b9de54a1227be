//! Parses a promotion's time, customer and location conditions.

use catalog::{ItemId, Tier};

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
    pub(super) fn parse_tiers(&mut self, keys: &mut Keys<'_>) -> Vec<Tier> {
        self.parse_list(keys, "tiers", "write basic, silver or gold", |text| {
            let found = TIERS.iter().find(|(word, _)| *word == text);
            found.map(|(_, tier)| *tier)
        })
    }

    pub(super) fn parse_audience(&mut self, node: &Node, mut tiers: Vec<Tier>) -> Audience {
        let hint = "write who = { groups = [\"…\"] }";
        let Some(mut keys) = self.expect_table(node, "who must be a table", hint) else {
            return Audience::default();
        };

        tiers.extend(self.parse_tiers(&mut keys));
        let who = Audience {
            tiers,
            groups: self.parse_names(&mut keys, "groups"),
            customers: self.parse_names(&mut keys, "customers"),
            employees: self.parse_bool(&mut keys, "employees"),
            contracts: self.parse_names(&mut keys, "contracts"),
            first_purchase: self.parse_bool(&mut keys, "first_purchase"),
            every_purchases: keys
                .take("every_purchases")
                .and_then(|node| self.parse_count(node, "number of purchases", COUNT_MAX)),
            birthday_days: keys
                .take("birthday_days")
                .and_then(|node| self.parse_integer(node, "number of days", (0, 180)))
                .map(|days| days as u16),
            spent: self.optional_amount(&mut keys, "spent"),
            spent_in: self.parse_keyword(&mut keys, "spent_in", &Period::KEYWORDS),
            bought: keys.take("bought").and_then(|node| self.parse_bought(node)),
        };

        if who.spent_in.is_some() && who.spent.is_none() {
            self.report_problem(node.at, "the amount is missing", "spent_in requires spent");
        }
        keys.finish(self);
        who
    }

    fn parse_bought(&mut self, node: &Node) -> Option<(u32, std::collections::BTreeSet<ItemId>)> {
        let hint = "write bought = { units = 3, items = [\"…\"] }";
        let mut keys = self.expect_table(node, "bought must be a table", hint)?;
        let units = self.parse_units(&mut keys, "units", COUNT_MAX);
        let items = self.parse_names(&mut keys, "items");
        keys.finish(self);
        if items.is_empty() {
            self.report_problem(node.at, "the items are missing", hint);
        }
        Some((units.unwrap_or(Some(1))?, items))
    }

    pub(super) fn parse_location(&mut self, node: &Node) -> LocationFilter {
        let hint = "write where = { stores = [\"…\"] }";
        let Some(mut keys) = self.expect_table(node, "where must be a table", hint) else {
            return LocationFilter::default();
        };

        let lane = |text: &str| text.parse().ok();
        let place = LocationFilter {
            stores: self.parse_names(&mut keys, "stores"),
            store_groups: self.parse_names(&mut keys, "store_groups"),
            except_stores: self.parse_names(&mut keys, "except_stores"),
            except_store_groups: self.parse_names(&mut keys, "except_store_groups"),
            channels: self.parse_names(&mut keys, "channels"),
            lanes: self
                .parse_list(&mut keys, "lanes", "write lane numbers", lane)
                .into_iter()
                .collect(),
            self_checkout: self.parse_bool(&mut keys, "self_checkout"),
        };

        keys.finish(self);
        place
    }

    pub(super) fn parse_validity(&mut self, keys: &mut Keys<'_>) -> Validity {
        let from = keys.take("from").and_then(|node| self.day(node));
        let until = keys.take("until").and_then(|node| self.day(node));
        if from.zip(until).is_some_and(|(from, until)| until < from) {
            self.report_problem(
                keys.at,
                "it ends before it begins",
                "until must not be earlier than from",
            );
        }

        let hint = "write mon, tue, wed, thu, fri, sat or sun";
        let weekdays = self.parse_list(keys, "weekdays", hint, parse_weekday);
        let hint = "write \"16:00-18:00\"";
        let times = self.parse_list(keys, "times", hint, DailyHours::parse);

        let mut when = Validity {
            from,
            until,
            weekdays,
            times,
            ..Validity::default()
        };

        let within = |max: i8| {
            move |text: &str| {
                let number: i8 = text.parse().ok()?;
                (number != 0 && (-max..=max).contains(&number)).then_some(number)
            }
        };

        let hint =
            "write days from 1 to 31, or negative numbers to count back from the last day (-1)";
        when.month_days = self.parse_list(keys, "month_days", hint, within(31));
        let hint =
            "write weeks from 1 to 5, or negative numbers to count back from the last week (-1)";
        when.weeks = self.parse_list(keys, "weeks", hint, within(5));
        let hint = "write \"2026-11-27T09:00/2026-11-27T09:15\"";
        when.windows = self.parse_list(keys, "windows", hint, Window::parse);

        if let Some(node) = keys.take("every_days") {
            when.every_days = self.parse_count(node, "number of days", 366);
            if when.from.is_none() {
                let hint = "set from to the first of these days";
                self.report_problem(node.at, "every_days needs a start date", hint);
            }
        }

        if let Some(node) = keys.take("zone") {
            when.zone = self.parse_text(node, "time zone", ID_CHARS_MAX);
            if let Some(zone) = &when.zone
                && jiff::tz::TimeZone::get(zone).is_err()
            {
                let hint = "use a name such as Europe/Berlin";
                self.report_problem(node.at, "this is not a time zone", hint);
            }
        }
        when
    }

    fn day(&mut self, node: &Node) -> Option<Day> {
        if let Value::Text(text) | Value::Date(text) = &node.value
            && let Some(day) = Day::parse(text)
        {
            return Some(day);
        }

        let hint = "write a date such as 2026-05-31, without a time";
        self.reject(node.at, "this is not a date", hint)
    }
}
