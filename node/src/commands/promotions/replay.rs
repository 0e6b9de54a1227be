//! `lanemesh promotions try`: reprices past baskets and reports the effect of each promotion.
//!
//! Baskets are priced in chronological order, each at its own time. A household's earlier purchases, spending
//! and redemptions carry over to its later baskets, and limited promotions run out.

use std::collections::BTreeMap;
use std::io::{IsTerminal, Write};
use std::path::PathBuf;

use clap::Args;
use money::{Currency, Money};
use promotions::{Basket, BasketLine, BasketReplay, CompiledBook, Shopper};
use serde_json::{Value, json};

use super::past::PastBasketFile;
use super::{
    PROBLEMS_SHOWN_MAX, book, items, parse_time, past, problems_report, read_decompressed,
};
use crate::report::Report;

/// The number of baskets between updates of the progress bar.
const PROGRESS_STEP_BASKETS: usize = 500;

#[derive(Args)]
pub struct PromotionsTryArgs {
    /// The promotion file (TOML).
    file: PathBuf,
    /// The item catalog (plain or gzipped CSV).
    #[arg(long)]
    catalog: PathBuf,
    /// The past baskets (plain or gzipped CSV), which are priced at the catalog's prices.
    ///
    /// The file has one row per line, with the columns `item` and `quantity`. Add `basket` if there is more
    /// than one basket, and `time` and `household` if they are known. The names `product_id`, `basket_id`,
    /// `transaction_timestamp` and `household_id` are also accepted, as is the CSV output of `lanemesh
    /// export`.
    #[arg(long)]
    baskets: PathBuf,
    /// The store's settings (TOML, as for `lanemesh import`), for its time zone, number and groups.
    #[arg(long)]
    settings: Option<PathBuf>,
    /// Price all baskets at this time [default: each basket's own time, or else now].
    #[arg(long)]
    at: Option<String>,
    /// The currency of all amounts.
    #[arg(long, default_value = "USD")]
    currency: Currency,
}

pub fn run(args: &PromotionsTryArgs) -> anyhow::Result<Report> {
    let (file, book) = match book(&args.file, args.currency)? {
        Ok(book) => book,
        Err(problems) => return Ok(problems_report(&args.file, &problems)),
    };
    let items = items(&args.catalog, args.currency)?;
    let (place, zone) = super::locate(args.settings.as_deref(), &file)?;
    let read = past::read(&read_decompressed(&args.baskets)?, &items, &zone)?;
    if read.baskets.is_empty() && read.bad.is_empty() {
        anyhow::bail!("{} contains no baskets", args.baskets.display());
    }
    let stated = parse_time(args.at.as_deref(), &zone)?;
    let mut replay = BasketReplay::new(&book, &file);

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
    Ok(report(&book, &replay, &read, args.currency))
}

fn report(
    book: &CompiledBook,
    replay: &BasketReplay<'_>,
    read: &PastBasketFile,
    currency: Currency,
) -> Report {
    let totals = &replay.totals;
    let money = |minor| Money::from_minor(minor, currency);
    let names = BTreeMap::from_iter(book.promotions());

    let mut promotions = Vec::new();
    let mut rows = vec![format!(
        "{:36} {:>8} {:>7} {:>8} {:>8} {:>12} {:>12} {:>8}",
        "promotion", "baskets", "share", "times", "units", "revenue", "cost", "points"
    )];
    for (id, stats) in &replay.stats {
        let name = names.get(id).copied().unwrap_or_default();
        let share = percent(stats.baskets, totals.baskets);
        let revenue = money(stats.revenue_minor);
        let cost = money(stats.cost_minor);
        promotions.push(json!({
            "promotion": id, "name": names.get(id), "baskets": stats.baskets,
            "share_percent": share, "times": stats.times,
            "units": stats.units, "revenue": revenue.to_string(),
            "cost": cost.to_string(), "points": stats.points,
            "coupons": stats.coupons, "funded_by": book.funder_of(id),
        }));
        rows.push(format!(
            "{name:36} {:>8} {share:>6}% {:>8} {:>8} {revenue:>12} {cost:>12} {:>8}",
            stats.baskets, stats.times, stats.units, stats.points
        ));
    }
    let idle = book.len() - replay.stats.len();
    if idle > 0 {
        rows.push(format!(
            "{idle} of {} promotions never applied.",
            book.len()
        ));
    }

    let share = percent(totals.promoted, totals.baskets);
    let gross = money(totals.gross_minor).to_string();
    let discount = money(totals.discount_minor).to_string();
    rows.push(format!(
        "{} baskets, {} of them ({share}%) with a promotion; {} units, {gross} before promotions, \
         {discount} discounted",
        totals.baskets, totals.promoted, totals.units,
    ));
    if totals.unproven > 0 {
        rows.push(format!(
            "For {} baskets, the search ended before proving that the price is optimal.",
            totals.unproven
        ));
    }
    rows.extend(describe_skipped(read));

    let ids = book.promotions().map(|(id, _)| id);
    let unused = Vec::from_iter(ids.filter(|id| !replay.stats.contains_key(id)));
    let unknown = read
        .unknown
        .iter()
        .map(|(item, rows)| json!({ "item": item, "rows": rows }));
    let json = json!({
        "baskets": totals.baskets, "promoted": totals.promoted,
        "share_percent": share, "units": totals.units,
        "gross": gross, "discount": discount,
        "revenue": money(totals.gross_minor - totals.discount_minor).to_string(),
        "unproven": totals.unproven, "promotions": promotions, "unused": unused,
        "unknown_items": Value::from_iter(unknown), "rows_skipped": read.bad,
    });
    Report::from_rows(read.bad.is_empty(), rows.join("\n"), json)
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
    use super::super::tests::{sample, temp_file};
    use super::*;
    use crate::report::Exit;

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
        let book = temp_file(book);
        let baskets = temp_file(baskets);
        let report = run(&PromotionsTryArgs {
            file: book.to_path_buf(),
            catalog: sample("items.csv"),
            baskets: baskets.to_path_buf(),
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
        let given = |book: &str| {
            let rows = summarize(&replay_baskets(book, baskets, None));
            let buster = rows.into_iter().find(|row| row.starts_with("buster"));
            buster.unwrap().split(", ").nth(1).unwrap().to_owned()
        };
        assert_eq!(given(&a_day), "2 times");
        let a_customer_and_day = BOOK.replace("store = 2", "customer_day = 1");
        assert_eq!(given(&a_customer_and_day), "3 times");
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
