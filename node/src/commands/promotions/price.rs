//! `lanemesh price`: prices a basket from files and explains the result.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use catalog::{CustomerId, ImportKind, Item, ItemId, Record, Role, Tier};
use clap::Args;
use money::{Currency, Money, Quantity, Rate};
use promotions::{
    Basket, CompiledBook, ExplainedPricing, ManualDiscount, ManualDiscountValue, PromotionId,
    SaleLocation, Shopper, explain,
};
use serde_json::json;

use super::{book, items, parse_time, problems_report, read_item_column, records};
use crate::report::Report;

#[derive(Args)]
pub struct PriceArgs {
    /// The item catalog (plain or gzipped CSV).
    #[arg(long)]
    catalog: PathBuf,
    /// The promotion file (TOML).
    #[arg(long)]
    promotions: PathBuf,
    /// The basket (CSV with the columns `item` and `quantity`).
    #[arg(long)]
    basket: PathBuf,
    /// The customer's number.
    #[arg(long)]
    customer: Option<String>,
    /// A customer file (CSV, as for `lanemesh import`) with the customer's tier, groups, contracts and
    /// birthday.
    #[arg(long, requires = "customer")]
    customers: Option<PathBuf>,
    /// The customer's loyalty tier: basic, silver or gold.
    #[arg(long)]
    tier: Option<String>,
    /// The number of the customer's previous purchases. Use 0 for a first purchase.
    #[arg(long, value_name = "NUMBER")]
    purchases: Option<u64>,
    /// The amount that the customer has spent before. It counts as spent in the current month.
    #[arg(long, value_name = "AMOUNT")]
    spent: Option<String>,
    /// The quantity of an item that the customer has bought before, such as 16102=3. Can be repeated.
    #[arg(long, value_name = "ITEM=PIECES")]
    bought: Vec<String>,
    /// The store's number at head office.
    #[arg(long)]
    store: Option<String>,
    /// A group that the store belongs to. Can be repeated.
    #[arg(long)]
    store_group: Vec<String>,
    /// The sales channel, such as store, phone or web.
    #[arg(long)]
    channel: Option<String>,
    /// The lane number.
    #[arg(long)]
    lane: Option<u32>,
    /// Treat the lane as a self-checkout.
    #[arg(long)]
    self_checkout: bool,
    /// A tax file (CSV, as for `lanemesh import`), for promotions that depend on prices before or after tax.
    #[arg(long)]
    taxes: Option<PathBuf>,
    /// A coupon that the customer presents. Can be repeated.
    #[arg(long)]
    coupon: Vec<String>,
    /// A tender that the customer pays with, such as store-card. Can be repeated.
    #[arg(long)]
    tender: Vec<String>,
    /// A manual discount on the basket or on one line, such as "cashier 5%" or "manager 2.00 on line 2". Can
    /// be repeated.
    #[arg(long, value_name = "ROLE DISCOUNT")]
    manual_discount: Vec<String>,
    /// The remaining redemptions of a promotion with a store-wide or daily limit, such as doorbuster=2. Can
    /// be repeated. Limited promotions that are not listed do not apply.
    #[arg(long, value_name = "PROMOTION=TIMES")]
    remaining: Vec<String>,
    /// The store's settings (TOML, as for `lanemesh import`), for its time zone, number and groups.
    #[arg(long)]
    settings: Option<PathBuf>,
    /// The time of the sale, such as 2026-11-27T09:00 or 2026-11-27T09:00+01:00 [default: now].
    #[arg(long)]
    at: Option<String>,
    /// Explain why each relevant promotion did or did not apply.
    #[arg(long)]
    explain: bool,
    /// The currency of all amounts.
    #[arg(long, default_value = "USD")]
    currency: Currency,
}

pub fn price(args: &PriceArgs) -> Result<Report> {
    let items = items(&args.catalog, args.currency)?;
    let (file, book) = match book(&args.promotions, args.currency)? {
        Ok(book) => book,
        Err(problems) => return Ok(problems_report(&args.promotions, &problems)),
    };
    let mut basket = basket(args, &items)?;
    for coupon in &args.coupon {
        *basket.coupons.entry(coupon.clone()).or_default() += 1;
    }
    basket.tenders.extend(args.tender.clone());
    basket.reservations = parse_remaining(&args.remaining, &book)?;
    for text in &args.manual_discount {
        let discount = parse_manual_discount(text, &basket)?;
        basket.manual.push(discount);
    }

    let (mut store, zone) = super::locate(args.settings.as_deref(), &file)?;
    store.store_groups.extend(args.store_group.clone());
    basket.place = SaleLocation {
        store: args.store.clone().or(store.store),
        store_groups: store.store_groups,
        channel: args.channel.clone(),
        lane: args.lane,
        self_checkout: args.self_checkout,
    };
    let at = parse_time(args.at.as_deref(), &zone)?;
    let mut customer = shopper(args)?;
    customer
        .months
        .entry(promotions::month_of(at))
        .or_default()
        .spent_minor = customer.spent_minor;
    let explained = explain(&book, &basket, &customer, at);
    let text = priced_text(&basket, &items, &explained, args.explain);
    let json = serde_json::to_value(&explained).context("cannot serialize the pricing as JSON")?;
    Ok(Report::ok(text, json!({ "priced": json })))
}

/// Builds the shopper from the customer file and the command-line options.
fn shopper(args: &PriceArgs) -> Result<Shopper> {
    let mut customer = Shopper {
        id: args.customer.as_deref().map(CustomerId::from),
        purchases: args.purchases,
        ..Shopper::default()
    };

    if let (Some(path), Some(id)) = (&args.customers, &customer.id) {
        let found = records(path, ImportKind::Customers, args.currency)?
            .into_iter()
            .find_map(|record| match record {
                Record::Customer(customer) if customer.id == *id => Some(customer),
                _ => None,
            })
            .with_context(|| format!("the customer '{id}' is not in {}", path.display()))?;
        customer.tier = Some(found.tier);
        customer.groups = found.detail.groups;
        customer.employee = found.detail.employee;
        customer.contracts = found.detail.contracts;
        customer.birthday = found.detail.birthday;
    }

    if let Some(text) = &args.tier {
        customer.tier = Some(match text.as_str() {
            "basic" => Tier::Basic,
            "silver" => Tier::Silver,
            "gold" => Tier::Gold,
            other => bail!("'{other}' is not a tier: write basic, silver or gold"),
        });
    }
    if let Some(text) = &args.spent {
        let spent = Money::parse(text, args.currency);
        let spent = spent.with_context(|| format!("'{text}' is not a valid amount for --spent"))?;
        customer.spent_minor = spent.minor();
    }
    for text in &args.bought {
        let (item, pieces) = text.split_once('=').with_context(|| {
            format!(
                "'{text}' is not valid for --bought: write an item and how many, such as 16102=3"
            )
        })?;
        let pieces = pieces.trim().parse();
        let pieces =
            pieces.with_context(|| format!("'{text}' does not have a valid number of pieces"))?;
        customer.bought.insert(item.trim().into(), pieces);
    }
    Ok(customer)
}

/// Parses a manual discount such as `cashier 5%` or `manager 2.00 on line 2`. The text also serves as the
/// discount's reason.
fn parse_manual_discount(text: &str, basket: &Basket) -> Result<ManualDiscount> {
    let invalid = || {
        format!(
            "'{text}' is not a manual discount: write a role and a discount, such as \
             \"cashier 5%\" or \"manager 2.00 on line 2\""
        )
    };
    let (discount, line) = match text.split_once(" on line ") {
        Some((discount, line)) => (discount, Some(line.trim().parse().with_context(invalid)?)),
        None => (text, None),
    };
    if let Some(line) = line
        && !basket.lines.iter().any(|l| l.line == line)
    {
        let lines = basket.lines.len();
        bail!("the basket has no line {line}: write one of 1 to {lines}");
    }
    let (role, off) = discount.trim().split_once(' ').with_context(invalid)?;
    let Ok(role) = role.parse::<Role>() else {
        bail!("'{role}' is not a role: write cashier, supervisor or manager");
    };
    let off = match off.trim().strip_suffix('%') {
        Some(percent) => {
            ManualDiscountValue::Percent(Rate::parse_percent(percent).with_context(invalid)?)
        }
        None => {
            ManualDiscountValue::Amount(Money::parse(off, basket.currency).with_context(invalid)?)
        }
    };
    Ok(ManualDiscount {
        line,
        off,
        limit: Rate::from_percent(catalog::Settings::default().discount_percent(role)),
        reason: text.to_owned(),
    })
}

/// Parses the remaining redemptions of limited promotions from `PROMOTION=TIMES` arguments.
fn parse_remaining(texts: &[String], book: &CompiledBook) -> Result<BTreeMap<PromotionId, u32>> {
    let mut remaining = BTreeMap::new();
    for text in texts {
        let (id, times) = text.split_once('=').with_context(|| {
            format!(
                "'{text}' is not valid for --remaining: write a promotion and a count, such as \
             doorbuster=2"
            )
        })?;
        let id = PromotionId::from(id.trim());
        let times = times.trim();
        let limits = book
            .limits_of(&id)
            .with_context(|| format!("there is no promotion '{id}' in the file: check the id"))?;
        if !limits.needs_reservation() {
            bail!(
                "the promotion '{id}' has no store-wide or daily limit: omit it, or give it \
                 limit = {{ store = {times} }}"
            );
        }
        let max = u32::MAX;
        let count: u32 = times.parse().ok().with_context(|| {
            format!("'{times}' is not a valid count for '{id}': write 0 to {max}")
        })?;
        if remaining.insert(id.clone(), count).is_some() {
            bail!("'{id}' is listed twice in --remaining: remove one of them");
        }
    }
    Ok(remaining)
}

/// Reads a basket from a CSV file with the columns `item` and `quantity`.
fn basket(args: &PriceArgs, items: &BTreeMap<ItemId, Item>) -> Result<Basket> {
    let mut taxes = BTreeMap::new();
    if let Some(path) = &args.taxes {
        for record in records(path, ImportKind::Taxes, args.currency)? {
            if let Record::Tax(tax) = record {
                taxes.insert(tax.id, (tax.rate, tax.included));
            }
        }
    }

    let mut lines = Vec::new();
    for ((id, text), number) in read_item_column(&args.basket, "basket", "quantity")?
        .into_iter()
        .zip(1..)
    {
        let found = items.get(&id);
        let found = found.with_context(|| format!("the item '{id}' is not in the catalog"))?;
        if found.selling.gift_card {
            bail!(
                "the item '{id}' is a gift card, and promotions never apply to gift cards: \
             remove it"
            );
        }
        let quantity = Quantity::parse(&text, found.sold_by)?;
        let mut line = promotions::BasketLine::for_item(number, found, quantity);
        line.tax = taxes.get(&found.tax).copied();
        lines.push(line);
    }
    Ok(Basket::new(args.currency, lines))
}

fn priced_text(
    basket: &Basket,
    items: &BTreeMap<ItemId, Item>,
    explained: &ExplainedPricing,
    show_verdicts: bool,
) -> String {
    let pricing = &explained.pricing;
    let mut rows = Vec::new();
    let mut gross = Money::zero(basket.currency);
    for line in &basket.lines {
        gross += line.extended;
        let name = items
            .get(&line.item)
            .map_or("", |item| item.description.as_str());
        let words = format!("{} × {name}", line.quantity);
        rows.push(format!("{words:44} {:>10}", line.extended));
        for applied in &pricing.applied {
            let part = applied
                .per_line
                .iter()
                .find(|(number, _)| *number == line.line);
            if let Some((_, part)) = part {
                rows.push(format!("  {:42} {:>10}", applied.name, -*part));
            }
        }
    }
    let total = gross - pricing.total();
    rows.push(format!("{:44} {total:>10}", "Total before tax"));
    if pricing.total_points() > 0 {
        rows.push(format!("{:44} {:>10}", "Points", pricing.total_points()));
    }
    rows.extend(explained.refused_manual_discounts.iter().map(|refused| {
        let text = &basket.manual[refused.discount].reason;
        let left = refused.left;
        format!("Not applied: {text}. That role may discount at most {left} there.")
    }));
    if !pricing.proven {
        rows.push("The search ended before proving that this price is optimal.".to_owned());
    }
    if show_verdicts {
        rows.push(String::new());
        rows.extend(explained.verdicts.iter().map(ToString::to_string));
    }
    rows.join("\n")
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use clap::Parser;

    use super::super::tests::{sample, temp_file};
    use super::*;

    #[derive(Parser)]
    struct TestCli {
        #[command(flatten)]
        args: PriceArgs,
    }

    /// Parses the arguments as a user would type them, with the time fixed at noon on a day in May.
    fn args(promotions: &Path, basket: &Path, more: &[impl ToString]) -> PriceArgs {
        let mut words = vec![
            "price".to_owned(),
            "--at=2026-05-04T12:00".to_owned(),
            "--explain".to_owned(),
            format!("--catalog={}", sample("items.csv").display()),
            format!("--promotions={}", promotions.display()),
            format!("--basket={}", basket.display()),
        ];
        words.extend(more.iter().map(ToString::to_string));
        TestCli::parse_from(words).args
    }

    /// Returns the command's output, or its error.
    fn output(promotions: &Path, basket: &Path, more: &[impl ToString]) -> String {
        price(&args(promotions, basket, more))
            .map_or_else(|error| error.to_string(), |report| report.text)
    }

    /// Prices three cans of soup from the sample store, and then four.
    #[test]
    fn a_basket_is_priced_and_explained() {
        let check = |pieces: u32, expected: &str| {
            let basket = format!("item,quantity\n16102,{pieces}\n");
            let basket = temp_file(&basket);
            let text = output(&sample("promotions.toml"), &basket, &["--tier", "gold"]);
            assert!(text.contains(expected), "{text}");
        };
        check(3, "Soup, 4 for 7.00 (soup-4-for-7): add 1 more to get it");
        check(4, "Soup, 4 for 7.00 (soup-4-for-7): applied, ");
    }

    #[test]
    fn remaining_caps_promotions_with_a_store_limit() {
        let promotions = "schema = 1\n\
                          [[promotion]]\nid = \"first-50\"\nname = \"The first 50\"\nprice = \"1.00\"\n\
                          items = [\"16102\"]\nlimit = { store = 50 }\n\
                          [[promotion]]\nid = \"other\"\nname = \"Other\"\npoints = 1\n";
        let promotions = temp_file(promotions);
        let basket = temp_file("item,quantity\n16102,3\n");
        let check = |remaining: &[&str], expected: &str| {
            let words = Vec::from_iter(remaining.iter().map(|it| format!("--remaining={it}")));
            let text = output(&promotions, &basket, &words);
            assert!(text.contains(expected), "{remaining:?}: {text}");
        };
        // Three cans at 2.29 each.
        check(&[], "The first 50 (first-50): limit reached");
        check(&["first-50=0"], "limit reached");
        check(
            &["first-50=2"],
            "The first 50 (first-50): applied, 2.58 off",
        );
        check(&["first-50=50"], "applied, 3.87 off");
        check(
            &["first-50"],
            "'first-50' is not valid for --remaining: write a promotion",
        );
        check(&["frist=2"], "there is no promotion 'frist' in the file");
        check(&["other=2"], "'other' has no store-wide or daily limit");
        for bad in ["first-50=-1", "first-50=many", "first-50=4294967296"] {
            check(&[bad], "is not a valid count for 'first-50'");
        }
        check(&["first-50=1", "first-50=2"], "listed twice");
    }

    #[test]
    fn manual_discounts_are_limited_by_role() {
        let promotions = temp_file("schema = 1\n");
        let basket = temp_file("item,quantity\n16102,3\n16102,1\n");
        let check = |discounts: &[&str], expected: &str| {
            let words: Vec<String> = discounts
                .iter()
                .map(|o| format!("--manual-discount={o}"))
                .collect();
            let text = output(&promotions, &basket, &words);
            let plain: Vec<&str> = text.split_whitespace().collect();
            assert!(plain.join(" ").contains(expected), "{discounts:?}: {text}");
        };
        // Four cans at 2.29 each.
        check(&["cashier 5%"], "Total before tax 8.70");
        check(&["manager 2.00 on line 1"], "Total before tax 7.16");
        check(
            &["cashier 6%"],
            "Total before tax 9.16 Not applied: cashier 6%. That role may discount at most \
             0.45 there.",
        );
        let twice = ["cashier 0.11 on line 2", "cashier 0.01 on line 2"];
        check(
            &twice,
            "Not applied: cashier 0.01 on line 2. That role may discount at most 0.00",
        );
        check(
            &["cashier 5% on line 3"],
            "the basket has no line 3: write one of 1 to 2",
        );
        check(&["boss 5%"], "'boss' is not a role");
        for bad in [
            "5%",
            "cashier",
            "cashier much",
            "cashier 5% on line x",
            "cashier 101%",
        ] {
            check(
                &[bad],
                "is not a manual discount: write a role and a discount",
            );
        }
    }

    #[test]
    fn r7_promotion_hours_use_the_store_time_zone() {
        let file = "schema = 1\n[[promotion]]\nid = 'a'\nname = 'a'\ntotal_percent_off = 10\n\
                    times = ['09:00-10:00']\nzone = 'Europe/Berlin'";
        let file = temp_file(file);
        let basket = temp_file("item,quantity\n16102,1\n");
        let london = temp_file("time_zone = 'Europe/London'");
        let applies = |time: &str, settings: Option<&Path>| {
            let args = PriceArgs {
                at: Some(format!("2026-05-04T{time}")),
                settings: settings.map(PathBuf::from),
                ..args(&file, &basket, &[""; 0])
            };
            price(&args).unwrap().text.contains("applied")
        };
        assert!(applies("09:30", None) && applies("09:30+02:00", None) && applies("07:30Z", None));
        assert!(applies("08:30", Some(&london)) && !applies("09:30", Some(&london)));
    }

    /// Promotions that each apply only to certain customers or lanes.
    const TARGETED_PROMOTIONS: &str = r#"schema = 1
[[promotion]]
id = "club"
name = "Club"
percent_off = 10
items = ["16102"]
who.groups = ["club"]

[[promotion]]
id = "again"
name = "Again"
percent_off = 20
items = ["16102"]
who.bought = { items = ["16102"], units = 3 }

[[promotion]]
id = "robot"
name = "Robot"
percent_off = 30
items = ["16102"]
where.self_checkout = true
"#;

    #[test]
    fn customer_and_lane_come_from_files_and_options() {
        let promotions = temp_file(TARGETED_PROMOTIONS);
        let basket = temp_file("item,quantity\n16102,1\n");
        let customers =
            temp_file("customer_id,name,tier,groups\n700,Grace,gold,club\n701,Ada,basic,\n");
        let customers = format!("--customers={}", customers.display());
        let check = |more: &[&str], expected: &str| {
            let text = output(&promotions, &basket, more);
            assert!(text.contains(expected), "{more:?}: {text}");
        };
        check(&[], "Club (club): not for this customer");
        check(&["--customer=700", &customers], "Club (club): applied, ");
        check(
            &["--customer=701", &customers],
            "Club (club): not for this customer",
        );
        check(
            &["--customer=702", &customers],
            "the customer '702' is not in ",
        );
        check(
            &["--bought=16102=2"],
            "Again (again): not for this customer",
        );
        check(&["--bought=16102=3"], "Again (again): applied, ");
        check(
            &["--bought=16102"],
            "write an item and how many, such as 16102=3",
        );
        check(&["--self-checkout"], "Robot (robot): applied, ");
        check(&["--lane=2"], "Robot (robot): not valid at this location");
        check(
            &["--spent=much"],
            "'much' is not a valid amount for --spent",
        );
    }
}
