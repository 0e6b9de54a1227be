//! The days that a report covers, and the menu that selects them.

use jiff::ToSpan;
use maud::{Html, html};
use model::BusinessDay;
use reports::ReportFilter;

use crate::form::{self, field};
use crate::widgets::icon;
use crate::{Cx, Icon, t};

/// The values of the parameter `period`, with their messages.
const PRESETS: [(&str, &str); 10] = [
    ("today", "nav-today"),
    ("yesterday", "today-yesterday"),
    ("7-days", "reports-7-days"),
    ("30-days", "reports-30-days"),
    ("this-week", "reports-this-week"),
    ("last-week", "reports-last-week"),
    ("this-month", "reports-this-month"),
    ("last-month", "reports-last-month"),
    ("this-year", "reports-this-year"),
    ("last-year", "reports-last-year"),
];
/// The years that a filter accepts. This also limits the size of a chart.
const YEARS: std::ops::RangeInclusive<i16> = 2000..=2199;

/// A range of business days that includes both ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DaySpan {
    pub first: BusinessDay,
    pub last: BusinessDay,
}

pub(crate) fn days_before(day: BusinessDay, days: i32) -> BusinessDay {
    let date = day.date().saturating_sub(days.days());
    date.to_string().parse().unwrap_or(day)
}

/// Reads an optional date from the URL. An invalid one is recorded as an error in its field.
pub(crate) fn optional_day(cx: &Cx, name: &str) -> Option<BusinessDay> {
    let error = t!(cx, "form-bad-date", example = cx.date(cx.site.today));
    let parse = |text: &str| {
        text.parse::<BusinessDay>()
            .ok()
            .filter(|day| YEARS.contains(&day.date().year()))
    };
    cx.has(name).then(|| cx.read(name, error, parse))?
}

impl DaySpan {
    pub fn day(day: BusinessDay) -> DaySpan {
        DaySpan {
            first: day,
            last: day,
        }
    }

    /// Returns the `days` days that end with `last`.
    pub fn ending(last: BusinessDay, days: i32) -> DaySpan {
        DaySpan {
            first: days_before(last, days - 1),
            last,
        }
    }

    /// Returns the week from Monday to Sunday that contains `day`.
    pub fn week(day: BusinessDay) -> DaySpan {
        DaySpan::around(day, day.date().weekday().to_monday_one_offset().into(), 7)
    }

    pub fn month(day: BusinessDay) -> DaySpan {
        DaySpan::around(
            day,
            day.date().day().into(),
            day.date().days_in_month().into(),
        )
    }

    fn year(day: BusinessDay) -> DaySpan {
        DaySpan::around(
            day,
            day.date().day_of_year().into(),
            day.date().days_in_year().into(),
        )
    }

    /// Returns `days` days, among which `day` has the 1-based `position`.
    fn around(day: BusinessDay, position: i32, days: i32) -> DaySpan {
        DaySpan::ending(days_before(day, position - days), days)
    }

    fn preset(name: &str, today: BusinessDay) -> DaySpan {
        let so_far = |unit: fn(BusinessDay) -> DaySpan| DaySpan {
            last: today,
            ..unit(today)
        };
        let previous = |unit: fn(BusinessDay) -> DaySpan| unit(unit(today).first.previous());
        match name {
            "today" => DaySpan::day(today),
            "yesterday" => previous(DaySpan::day),
            "30-days" => DaySpan::ending(today, 30),
            "this-week" => so_far(DaySpan::week),
            "last-week" => previous(DaySpan::week),
            "this-month" => so_far(DaySpan::month),
            "last-month" => previous(DaySpan::month),
            "this-year" => so_far(DaySpan::year),
            "last-year" => previous(DaySpan::year),
            _ => DaySpan::ending(today, 7),
        }
    }

    /// Returns the days that the parameters `period`, `from` and `to` select.
    pub fn selected(cx: &Cx) -> DaySpan {
        DaySpan::preset(cx.param("period"), cx.site.today).or_entered(cx)
    }

    /// Replaces the ends with the parameters `from` and `to`, if they are valid.
    pub fn or_entered(self, cx: &Cx) -> DaySpan {
        let from = optional_day(cx, "from");
        let to = optional_day(cx, "to");
        let first = from.unwrap_or(self.first.min(to.unwrap_or(self.last)));
        let last = to.unwrap_or(self.last.max(first));
        if last < first {
            cx.reject("to", "reports-ends-early");
            return self;
        }
        DaySpan { first, last }
    }

    pub fn days(self) -> i32 {
        (self.last.date() - self.first.date()).get_days() + 1
    }

    /// Returns the latest earlier period with the same weekdays that does not overlap this one.
    pub fn comparable(self) -> DaySpan {
        DaySpan::ending(
            days_before(self.last, (self.days() + 6) / 7 * 7),
            self.days(),
        )
    }

    /// Divides the period into days, weeks or months. The first and the last part may be incomplete.
    pub fn split(self, unit: fn(BusinessDay) -> DaySpan) -> Vec<DaySpan> {
        let part = |first| DaySpan {
            first,
            last: unit(first).last.min(self.last),
        };
        let next = |it: &DaySpan| (it.last < self.last).then(|| part(it.last.next()));
        std::iter::successors(Some(part(self.first)), next).collect()
    }

    pub fn filter(self, cx: &Cx) -> ReportFilter {
        cx.filter(self.first, self.last)
    }

    /// Links to a page for these days.
    pub fn url(self, cx: &Cx, path: &str, params: &[(&str, &str)]) -> String {
        let from = self.first.to_string();
        let to = self.last.to_string();
        cx.url(path, &[params, &[("from", &from), ("to", &to)]].concat())
    }

    pub fn describe(self, cx: &Cx) -> String {
        let year = DaySpan::year(cx.site.today);
        let is_this_year = year.first <= self.first && self.last <= year.last;
        let date = |day| {
            if is_this_year {
                cx.short_date(day)
            } else {
                cx.date(day)
            }
        };
        if self.first == self.last {
            format!("{}, {}", cx.weekday(self.first), date(self.first))
        } else if self == DaySpan::month(self.first) {
            cx.month(self.first)
        } else {
            format!("{} – {}", date(self.first), date(self.last))
        }
    }

    /// Renders the presets and the form for a custom range.
    pub fn menu(self, cx: &Cx) -> Html {
        let range = html! {
            (date_field(cx, "from", "reports-from", Some(self.first)))
            (date_field(cx, "to", "reports-to", Some(self.last)))
        };
        let body = html! {
            .presets {
                @for (name, label) in PRESETS {
                    a href=(cx.here(&[("period", name), ("from", ""), ("to", ""), ("step", "")])) { (t!(cx, label)) }
                }
            }
            (form::filters(cx, &["by", "sort", "currency"], range))
        };
        date_menu(cx, &self.describe(cx), body)
    }
}

/// Renders a date field that shows its parameter, or else `default`.
pub(crate) fn date_field(
    cx: &Cx,
    name: &str,
    label: &'static str,
    default: Option<BusinessDay>,
) -> Html {
    let value = match default {
        Some(day) if !cx.has(name) => day.to_string(),
        _ => cx.param(name).to_owned(),
    };
    html! { (field(cx, name, label).date(value)) }
}

pub(crate) fn date_menu(cx: &Cx, label: &str, body: Html) -> Html {
    html! {
        details.date-menu open[cx.has_errors()] {
            summary.row { (label) (icon(Icon::ChevronDown)) }
            .card.pad.stack { (body) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn show(span: DaySpan) -> String {
        format!("{} {}", span.first, span.last)
    }

    #[test]
    fn presets_cross_months_and_years() {
        for (name, today, expected) in [
            ("last-week", "2027-01-03", "2026-12-21 2026-12-27"),
            ("this-week", "2027-01-04", "2027-01-04 2027-01-04"),
            ("last-month", "2028-03-31", "2028-02-01 2028-02-29"),
            ("last-year", "2029-01-01", "2028-01-01 2028-12-31"),
            ("", "2027-01-03", "2026-12-28 2027-01-03"),
        ] {
            assert_eq!(
                show(DaySpan::preset(name, today.parse().unwrap())),
                expected
            );
        }
    }

    #[test]
    fn parts_stay_inside_the_period_and_comparisons_keep_the_weekdays() {
        let span = DaySpan::ending("2027-01-05".parse().unwrap(), 10);
        let parts = Vec::from_iter(span.split(DaySpan::month).into_iter().map(show));
        assert_eq!(parts, ["2026-12-27 2026-12-31", "2027-01-01 2027-01-05"]);
        assert_eq!(show(span.comparable()), "2026-12-13 2026-12-22");
    }
}
