//! `lanemesh promotions try`: reprices past baskets and reports the effect of each promotion.
//!
//! Baskets are priced in chronological order, each at its own time. A household's earlier purchases, spending
//! and redemptions carry over to its later baskets, and limited promotions run out.

use std::collections::BTreeMap;
use std::io::{IsTerminal, Write};
use std::path::PathBuf;

use clap::Args;
use money::{Currency, Money};
use promotions::{
    Basket, BasketLine, BasketReplay, CompiledBook, PromotionId, ReplayTotals, ReplayedPromotion,
    Shopper,
};
use serde_json::{Value, json};

use super::past::PastBasketFile;
use super::{
    PROBLEMS_SHOWN_MAX, book, items, parse_time, past, problems_report, read_decompressed,
};
use crate::report::{Exit, Report};

/// The number of baskets between updates of the progress bar.
const PROGRESS_STEP_BASKETS: usize = 500;

struct Replay<'b> {
    book: &'b CompiledBook,
    currency: Currency,
    stats: BTreeMap<PromotionId, ReplayedPromotion>,
    totals: ReplayTotals,
}

#[derive(Debug, Args)]
pub struct PromotionsTryArgs {
    /// The promotion file (TOML).
    pub file: PathBuf,
    /// The item catalog (plain or gzipped CSV).
    #[arg(long)]
    pub catalog: PathBuf,
    /// The past baskets (plain or gzipped CSV), which are priced at the catalog's prices.
    ///
    /// The file has one row per line, with the columns `item` and `quantity`. Add `basket` if there is more
    /// than one basket, and `time` and `household` if they are known. The names `product_id`, `basket_id`,
    /// `transaction_timestamp` and `household_id` are also accepted, as is the CSV output of `lanemesh
    /// export`.
    #[arg(long)]
    pub baskets: PathBuf,
    /// The store's settings (TOML, as for `lanemesh import`), for its time zone, number and groups.
    #[arg(long)]
    pub settings: Option<PathBuf>,
    /// Price all baskets at this time [default: each basket's own time, or else now].
    #[arg(long)]
    pub at: Option<String>,
    /// The currency of all amounts.
    #[arg(long, default_value = "USD")]
    pub currency: Currency,
}

pub fn run(args: &PromotionsTryArgs) -> anyhow::Result<Report> {
    let (file, book) = match book(&args.file, args.currency)? {
        Ok(book) => book,
        Err(problems) => return Ok(problems_report(&args.file, &problems)),
    };
    let items = items(&args.catalog, args.currency)?;
    let settings = args.settings.as_deref().map(super::settings).transpose()?;
    let zone = super::zone(settings.as_ref(), &file)?;
    let read = past::read(&read_decompressed(&args.baskets)?, &items, &zone)?;
    if read.baskets.is_empty() && read.bad.is_empty() {
        anyhow::bail!("{} contains no baskets", args.baskets.display());
    }
    let stated = parse_time(args.at.as_deref(), &zone)?;
    let mut replay = BasketReplay::new(&book, &file);
    let place = super::place(settings);
    for (done, past) in read.baskets.iter().enumerate() {
        draw_progress(done, read.baskets.len());
        let at = match (past.time, &args.at) {
            (Some(time), None) => time,
            _ => stated,
        };
        let lines = past.lines.iter().zip(1_u32..);
        let lines = lines.filter_map(|((item, quantity), number)| {
            // Promotions never apply to gift cards.
            let item = items.get(item).filter(|item| !item.selling.gift_card)?;
            Some(BasketLine::for_item(number, item, *quantity))
        });
        let mut basket = Basket::new(args.currency, lines.collect());
        basket.place = place.clone();
        let household = past.household.as_deref().map(|id| Shopper {
            id: Some(id.into()),
            purchases: Some(0),
            ..Shopper::default()
        });
        replay.price(basket, household.unwrap_or_default(), at);
    }
    draw_progress(read.baskets.len(), read.baskets.len());
    let replay = Replay {
        book: &book,
        currency: args.currency,
        stats: replay.stats,
        totals: replay.totals,
    };
    Ok(replay.report(&read))
}

impl Replay<'_> {
    fn money(&self, minor: i64) -> Money {
        Money::from_minor(minor, self.currency)
    }

    fn report(&self, read: &PastBasketFile) -> Report {
        let exit = if read.bad.is_empty() {
            Exit::Done
        } else {
            Exit::RowsSkipped
        };
        Report {
            text: self.text(read),
            json: self.json(read),
            exit,
        }
    }

    fn text(&self, read: &PastBasketFile) -> String {
        let totals = &self.totals;
        let mut rows = vec![format!(
            "{:36} {:>8} {:>7} {:>8} {:>8} {:>12} {:>12} {:>8}",
            "promotion", "baskets", "share", "times", "units", "revenue", "cost", "points"
        )];
        let names: BTreeMap<&PromotionId, &str> = self.book.promotions().collect();
        for (id, stats) in &self.stats {
            let name = names.get(id).copied().unwrap_or_default();
            let share = format!("{}%", percent(stats.baskets, totals.baskets));
            let revenue = self.money(stats.revenue_minor);
            let cost = self.money(stats.cost_minor);
            rows.push(format!(
                "{name:36} {:>8} {share:>7} {:>8} {:>8} {revenue:>12} {cost:>12} {:>8}",
                stats.baskets, stats.times, stats.units, stats.points
            ));
        }
        let idle = self.book.len() - self.stats.len();
        if idle > 0 {
            rows.push(format!(
                "{idle} of {} promotions never applied.",
                self.book.len()
            ));
        }
        rows.push(format!(
            "{} baskets, {} of them ({}%) with a promotion; {} units, {} before promotions, \
             {} discounted",
            totals.baskets,
            totals.promoted,
            percent(totals.promoted, totals.baskets),
            totals.units,
            self.money(totals.gross_minor),
            self.money(totals.discount_minor),
        ));
        if totals.unproven > 0 {
            rows.push(format!(
                "For {} baskets, the search ended before proving that the price is optimal.",
                totals.unproven
            ));
        }
        rows.extend(describe_skipped(read));
        rows.join("\n")
    }

    fn json(&self, read: &PastBasketFile) -> Value {
        let totals = &self.totals;
        let money = |minor| self.money(minor).to_string();
        let names: BTreeMap<&PromotionId, &str> = self.book.promotions().collect();
        let promotions = self.stats.iter().map(|(id, stats)| {
            json!({
                "promotion": id, "name": names.get(id), "baskets": stats.baskets,
                "share_percent": percent(stats.baskets, totals.baskets), "times": stats.times,
                "units": stats.units, "revenue": money(stats.revenue_minor),
                "cost": money(stats.cost_minor), "points": stats.points,
                "coupons": stats.coupons, "funded_by": self.book.funder_of(id),
            })
        });
        let promotions: Vec<Value> = promotions.collect();
        let idle = self.book.promotions().map(|(id, _)| id);
        let idle: Vec<&PromotionId> = idle.filter(|id| !self.stats.contains_key(id)).collect();
        let unknown = read.unknown.iter();
        let unknown: Vec<Value> = unknown
            .map(|(item, rows)| json!({ "item": item, "rows": rows }))
            .collect();
        let bad = read.bad.iter();
        let bad: Vec<Value> = bad
            .map(|bad| json!({ "line": bad.line, "reason": bad.why }))
            .collect();
        json!({
            "ok": read.bad.is_empty(), "baskets": totals.baskets, "promoted": totals.promoted,
            "share_percent": percent(totals.promoted, totals.baskets), "units": totals.units,
            "gross": money(totals.gross_minor), "discount": money(totals.discount_minor),
            "revenue": money(totals.gross_minor - totals.discount_minor),
            "unproven": totals.unproven, "promotions": promotions, "unused": idle,
            "unknown_items": unknown, "rows_skipped": bad,
        })
    }
}

/// Formats a percentage to one decimal, such as `12.5`.
fn percent(part: u64, of: u64) -> String {
    let tenths = (part * 1000 + of / 2).checked_div(of).unwrap_or(0);
    format!("{}.{}", tenths / 10, tenths % 10)
}

/// Lists the items and rows that were skipped.
fn describe_skipped(read: &PastBasketFile) -> Vec<String> {
    let mut rows = Vec::new();
    if !read.unknown.is_empty() {
        rows.push(format!(
            "{} items are not in the catalog; their rows were skipped:",
            read.unknown.len()
        ));
        let unknown = read.unknown.iter().take(PROBLEMS_SHOWN_MAX);
        rows.extend(unknown.map(|(item, count)| format!("  {item}: {count}")));
    }
    if !read.bad.is_empty() {
        let count = read.bad.len();
        rows.push(format!("{count} invalid rows were skipped:"));
        rows.extend(
            read.bad
                .iter()
                .take(PROBLEMS_SHOWN_MAX)
                .map(|bad| format!("  {bad}")),
        );
    }
    rows
}

/// Draws a progress bar on stderr if it is a terminal.
fn draw_progress(done: usize, of: usize) {
    let mut out = std::io::stderr();
    if !out.is_terminal() || !(done.is_multiple_of(PROGRESS_STEP_BASKETS) || done == of) {
        return;
    }
    let filled = 30 * done / of.max(1);
    let bar = format!("{}{}", "█".repeat(filled), "░".repeat(30 - filled));
    let end = if done == of { "\r\x1b[2K" } else { "" };
    // Ignore write errors, since progress is not essential.
    let _ = write!(out, "\r{bar} {done} of {of} baskets{end}");
}

#[cfg(test)]
mod tests {
    use super::super::tests::{sample, write_file};
    use super::*;

    const BOOK: &str = r#"schema = 1
[[promotion]]
id = "soup"
name = "Soup, 4 for 2.00"
n_for = { units = 4, price = "2.00" }
items = ["16102"]

[[promotion]]
id = "first"
name = "First purchase"
total_amount_off = "0.50"
who = { first_purchase = true }

[[promotion]]
id = "may"
name = "Points in May"
points = 10
from = 2026-05-01
until = 2026-05-31

[[promotion]]
id = "named"
name = "For household 9"
points = 7
who = { customers = ["9"] }

[[promotion]]
id = "buster"
name = "Two in the store"
price = "0.10"
items = ["16101"]
limit = { store = 2 }

[[promotion]]
id = "never"
name = "Never"
percent_off = 5
items = ["16101"]
until = 2020-01-01
"#;

    fn replay_baskets(book: &str, baskets: &str, at: Option<&str>) -> Report {
        let dir = tempfile::tempdir().unwrap();
        let report = run(&PromotionsTryArgs {
            file: write_file(&dir, "promotions.toml", book),
            catalog: sample("items.csv"),
            baskets: write_file(&dir, "baskets.csv", baskets),
            at: at.map(str::to_owned),
            settings: None,
            currency: Currency::USD,
        });
        report.unwrap()
    }

    /// Summarizes each promotion as `soup: 2 baskets 50.0%, 3 times, 12 units, …`.
    fn summarize(report: &Report) -> Vec<String> {
        let promotions = report.json["promotions"].as_array().unwrap();
        let one = |row: &Value| {
            let text = |key: &str| row[key].as_str().unwrap_or_default().to_owned();
            format!(
                "{}: {} baskets {}%, {} times, {} units, {} for {}, {} points",
                text("promotion"),
                row["baskets"],
                text("share_percent"),
                row["times"],
                row["units"],
                text("revenue"),
                text("cost"),
                row["points"]
            )
        };
        promotions.iter().map(one).collect()
    }

    #[test]
    fn units_revenue_and_share_of_baskets_are_reported() {
        let baskets = "basket,item,quantity\n1,16102,8\n2,16102,5\n3,16101,3\n4,16103,1\n";
        let report = replay_baskets(BOOK, baskets, Some("2026-06-04T12:00"));
        assert_eq!(
            summarize(&report),
            [
                "buster: 1 baskets 25.0%, 2 times, 3 units, 2.09 for 3.58, 0 points",
                "soup: 2 baskets 50.0%, 3 times, 13 units, 8.29 for 21.48, 0 points",
            ]
        );
        assert_eq!(report.exit, Exit::Done);
        let total = "4 baskets, 3 of them (75.0%) with a promotion; 17 units, 37.73 before promotions, \
         25.06 discounted";
        assert!(report.text.contains(total), "{}", report.text);
        assert!(report.text.contains("4 of 6 promotions never applied."));
        assert_eq!(
            report.json["unused"],
            json!(["first", "may", "named", "never"])
        );
    }

    #[test]
    fn each_basket_is_priced_at_its_own_time_and_for_its_household() {
        let baskets = "basket,household,time,item,quantity\n\
                       later,8,2026-06-02 09:00,16103,1\n\
                       first,8,2026-05-31 23:59:59,16103,1\n\
                       other,9,2026-06-01 00:00,16103,1\n";
        let report = replay_baskets(BOOK, baskets, None);
        let first = "first: 2 baskets 66.7%, 2 times, 2 units, 3.58 for 1.00, 0 points";
        assert_eq!(
            summarize(&report),
            [
                first,
                "may: 1 baskets 33.3%, 0 times, 0 units, 0.00 for 0.00, 10 points",
                "named: 1 baskets 33.3%, 0 times, 0 units, 0.00 for 0.00, 7 points",
            ]
        );
        // An explicit time overrides the baskets' own times.
        let report = replay_baskets(BOOK, baskets, Some("2026-05-04T12:00"));
        let may = "may: 3 baskets 100.0%, 0 times, 0 units, 0.00 for 0.00, 30 points";
        assert_eq!(summarize(&report)[..2], [first, may]);
    }

    #[test]
    fn earlier_baskets_use_up_a_limit() {
        let baskets = "basket,item,quantity\n1,16101,1\n2,16101,1\n3,16101,1\n";
        let report = replay_baskets(BOOK, baskets, Some("2026-06-04T12:00"));
        let buster = "buster: 2 baskets 66.7%, 2 times, 2 units, 0.20 for 3.58, 0 points";
        assert_eq!(summarize(&report), [buster]);
        // A daily limit applies per calendar day, across all customers.
        let a_day = BOOK.replace("store = 2", "day = 1");
        let baskets = "basket,household,time,item,quantity\n\
                       1,8,2026-06-01 09:00,16101,3\n\
                       2,9,2026-06-01 23:59,16101,1\n\
                       3,9,2026-06-02 00:00,16101,1\n";
        let given = |report: &Report| {
            let rows = summarize(report);
            let buster = rows.into_iter().find(|row| row.starts_with("buster"));
            buster.unwrap().split(", ").nth(1).unwrap().to_owned()
        };
        assert_eq!(given(&replay_baskets(&a_day, baskets, None)), "2 times");
        let a_customer_and_day = BOOK.replace("store = 2", "customer_day = 1");
        assert_eq!(
            given(&replay_baskets(&a_customer_and_day, baskets, None)),
            "3 times"
        );
        let a_customer = BOOK.replace("store = 2", "customer = 1");
        let baskets = "basket,household,item,quantity\n1,8,16101,1\n2,8,16101,1\n3,9,16101,1\n";
        let report = replay_baskets(&a_customer, baskets, Some("2026-06-04T12:00"));
        let buster = &summarize(&report)[0];
        assert!(
            buster.starts_with("buster: 2 baskets 66.7%, 2 times"),
            "{buster}"
        );
    }

    #[test]
    fn reports_invalid_rows_and_replays_the_rest() {
        let baskets = "item,quantity\n16102,4\n16102,none\nunknown,1\n16102,0\n";
        let report = replay_baskets(BOOK, baskets, Some("2026-06-04T12:00"));
        assert_eq!(report.exit, Exit::RowsSkipped);
        assert_eq!(report.json["promotions"][0]["cost"], "7.16");
        let unknown = json!([{ "item": "unknown", "rows": 1 }]);
        assert_eq!(report.json["unknown_items"], unknown);
        let lines = report.json["rows_skipped"].as_array().unwrap().iter();
        let lines: Vec<&Value> = lines.map(|row| &row["line"]).collect();
        assert_eq!(lines, [3, 5]);
        let text = "1 items are not in the catalog; their rows were skipped:\n  unknown: 1\n2 invalid \
         rows were skipped:\n  line 3: 'none' is not a quantity";
        assert!(report.text.contains(text), "{}", report.text);
        // Unknown items alone do not cause a failure.
        let report = replay_baskets(BOOK, "item,quantity\n16102,4\nunknown,1\n", None);
        assert_eq!(report.exit, Exit::Done);
    }
}
