//! `lanemesh price`: what a basket costs, from files alone, and why.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use catalog::{CustomerId, ImportKind, Item, ItemId, Record, Role, TaxCategory, TaxId, Tier};
use clap::Args;
use money::{Currency, Money, Quantity, Rate};
use promotions::{
    Basket, CompiledBook, Explained, ManualDiscount, ManualOff, Place, PromotionId, Shopper,
    explain,
};
use serde_json::json;

use super::{book, items, line_of, moment, of_items, records, unusable};
use crate::report::Report;

#[derive(Debug, Args)]
pub struct PriceArgs {
    /// Items (CSV, gzip or plain).
    #[arg(long)]
    pub catalog: PathBuf,
    /// Promotions (TOML or JSON).
    #[arg(long)]
    pub promotions: PathBuf,
    /// The basket: CSV with the columns item and quantity.
    #[arg(long)]
    pub basket: PathBuf,
    /// The customer's number.
    #[arg(long)]
    pub customer: Option<String>,
    /// What is known of customers (CSV, as for import): tier, groups, contracts, birthday.
    #[arg(long, requires = "customer")]
    pub customers: Option<PathBuf>,
    /// The customer's loyalty tier: basic, silver or gold.
    #[arg(long)]
    pub tier: Option<String>,
    /// How often the customer bought something before; 0 for the first purchase.
    #[arg(long, value_name = "NUMBER")]
    pub purchases: Option<u64>,
    /// What the customer spent before; it counts as spent this month.
    #[arg(long, value_name = "AMOUNT")]
    pub spent: Option<String>,
    /// Pieces of an item that the customer bought before, such as 16102=3; may be repeated.
    #[arg(long, value_name = "ITEM=PIECES")]
    pub bought: Vec<String>,
    /// Head office's number of the store.
    #[arg(long)]
    pub store: Option<String>,
    /// A group that the store is in; may be repeated.
    #[arg(long)]
    pub store_group: Vec<String>,
    /// How it is sold, such as store, phone or web.
    #[arg(long)]
    pub channel: Option<String>,
    /// The number of the lane.
    #[arg(long)]
    pub lane: Option<u32>,
    /// The lane is a self-checkout.
    #[arg(long)]
    pub self_checkout: bool,
    /// Taxes (CSV, as for import), for promotions that count without tax or with it.
    #[arg(long)]
    pub taxes: Option<PathBuf>,
    /// A coupon that is handed over; may be repeated.
    #[arg(long)]
    pub coupon: Vec<String>,
    /// How it is paid, such as store-card; may be repeated.
    #[arg(long)]
    pub tender: Vec<String>,
    /// What somebody takes off by hand, of the basket or of one of its lines, such as "cashier 5%" or
    /// "manager 2.00 on line 2"; may be repeated.
    #[arg(long, value_name = "ROLE OFF")]
    pub by_hand: Vec<String>,
    /// How often a promotion that is limited in the store or by the day may still be given, such as
    /// door-buster=2; may be repeated. One that is not named is not given.
    #[arg(long, value_name = "PROMOTION=TIMES")]
    pub rights: Vec<String>,
    /// The store's settings (TOML, as for import): its time zone, number and groups.
    #[arg(long)]
    pub settings: Option<PathBuf>,
    /// The store's time, such as 2026-11-27T09:00 or 2026-11-27T09:00+01:00 [default: now].
    #[arg(long)]
    pub at: Option<String>,
    /// Say of every promotion in play what became of it.
    #[arg(long)]
    pub explain: bool,
    /// The currency of all amounts.
    #[arg(long, default_value = "USD")]
    pub currency: Currency,
}

/// `lanemesh price`.
pub fn price(args: &PriceArgs) -> anyhow::Result<Report> {
    let items = items(&args.catalog, args.currency)?;
    let (file, book) = match book(&args.promotions, args.currency)? {
        Ok(book) => book,
        Err(problems) => return Ok(unusable(&args.promotions, &problems)),
    };
    let taxes = match &args.taxes {
        Some(path) => taxes(path, args.currency)?,
        None => BTreeMap::new(),
    };
    let mut basket = basket(&args.basket, (&items, &taxes), args.currency)?;
    for coupon in &args.coupon {
        *basket.coupons.entry(coupon.clone()).or_default() += 1;
    }
    basket.tenders.extend(args.tender.clone());
    basket.rights = rights(&args.rights, &book)?;
    let by_hand = args.by_hand.iter().map(|text| by_hand(text, &basket));
    basket.manual = by_hand.collect::<anyhow::Result<_>>()?;
    let settings = args.settings.as_deref().map(super::settings).transpose()?;
    let zone = super::zone(settings.as_ref(), &file)?;
    let mut store = super::place(settings);
    store.store_groups.extend(args.store_group.clone());
    basket.place = Place {
        store: args.store.clone().or(store.store),
        store_groups: store.store_groups,
        channel: args.channel.clone(),
        lane: args.lane,
        self_checkout: args.self_checkout,
    };
    let at = moment(args.at.as_deref(), &zone)?;
    let mut customer = buyer(args)?;
    customer
        .months
        .entry(promotions::month_of(at))
        .or_default()
        .spent_minor = customer.spent_minor;
    let explained = explain(&book, &basket, &customer, at);
    let text = priced_text(&basket, &items, &explained, args.explain);
    let json = serde_json::to_value(&explained).context("a pricing is always JSON")?;
    Ok(Report::done(text, json!({ "ok": true, "priced": json })))
}

/// Who buys: what the file of customers says, and what the command line says besides.
fn buyer(args: &PriceArgs) -> anyhow::Result<Shopper> {
    let id = args.customer.as_deref().map(CustomerId::from);
    let mut customer = match (&args.customers, &id) {
        (Some(path), Some(id)) => {
            let found = records(path, ImportKind::Customers, args.currency)?
                .into_iter()
                .find_map(|record| match record {
                    Record::Customer(customer) if customer.id == *id => Some(customer),
                    _ => None,
                });
            let found = found
                .with_context(|| format!("the customer '{id}' is not in {}", path.display()))?;
            Shopper {
                tier: Some(found.tier),
                groups: found.detail.groups,
                employee: found.detail.employee,
                contracts: found.detail.contracts,
                birthday: found.detail.birthday,
                ..Shopper::default()
            }
        }
        _ => Shopper::default(),
    };
    customer.id = id;
    if let Some(text) = &args.tier {
        customer.tier = Some(tier(text)?);
    }
    customer.purchases = args.purchases;
    if let Some(text) = &args.spent {
        let spent = Money::parse(text, args.currency);
        let spent = spent.with_context(|| format!("'{text}' is not what was spent before"))?;
        customer.spent_minor = spent.minor();
    }
    for text in &args.bought {
        let (item, pieces) = text.split_once('=').with_context(|| {
            format!("'{text}' is not what was bought before: write an item and how many, such as 16102=3")
        })?;
        let pieces = pieces.trim().parse();
        let pieces = pieces.with_context(|| format!("'{text}' does not say how many pieces"))?;
        customer.bought.insert(item.trim().into(), pieces);
    }
    Ok(customer)
}

fn taxes(path: &Path, currency: Currency) -> anyhow::Result<BTreeMap<TaxId, TaxCategory>> {
    let records = records(path, ImportKind::Taxes, currency)?.into_iter();
    let taxes = records.filter_map(|record| match record {
        Record::Tax(tax) => Some((tax.id.clone(), tax)),
        _ => None,
    });
    Ok(taxes.collect())
}

fn tier(text: &str) -> anyhow::Result<Tier> {
    match text {
        "basic" => Ok(Tier::Basic),
        "silver" => Ok(Tier::Silver),
        "gold" => Ok(Tier::Gold),
        other => bail!("'{other}' is not a tier: write basic, silver or gold"),
    }
}

/// What is taken off by hand, from `cashier 5%` or `manager 2.00 on line 2`; its own text is its name.
fn by_hand(text: &str, basket: &Basket) -> anyhow::Result<ManualDiscount> {
    let not_one = || {
        format!(
            "'{text}' is no discount by hand: write who gives it and what, such as \"cashier 5%\" or \
             \"manager 2.00 on line 2\""
        )
    };
    let (given, line) = match text.split_once(" on line ") {
        Some((given, line)) => (given, Some(line.trim().parse().with_context(not_one)?)),
        None => (text, None),
    };
    if let Some(line) = line.filter(|line| !basket.lines.iter().any(|l| l.line == *line)) {
        let lines = basket.lines.len();
        bail!("the basket has no line {line}: write one of 1 to {lines}");
    }
    let (role, off) = given.trim().split_once(' ').with_context(not_one)?;
    let role = match role {
        "cashier" => Role::Cashier,
        "supervisor" => Role::Supervisor,
        "manager" => Role::Manager,
        other => bail!("'{other}' is not a role: write cashier, supervisor or manager"),
    };
    let off = match off.trim().strip_suffix('%') {
        Some(percent) => ManualOff::Percent(Rate::parse_percent(percent).with_context(not_one)?),
        None => ManualOff::Amount(Money::parse(off, basket.currency).with_context(not_one)?),
    };
    Ok(ManualDiscount {
        line,
        off,
        role,
        reason: text.to_owned(),
    })
}

/// How often promotions that are limited in the store or by the day may still be given, from `PROMOTION=TIMES`.
fn rights(texts: &[String], book: &CompiledBook) -> anyhow::Result<BTreeMap<PromotionId, u32>> {
    let mut rights = BTreeMap::new();
    for text in texts {
        let (id, times) = text.split_once('=').with_context(|| {
            format!("'{text}' is no right: write a promotion and how often, such as door-buster=2")
        })?;
        let (id, times) = (PromotionId::from(id.trim()), times.trim());
        let limits = book.limits_of(&id).with_context(|| {
            format!("there is no promotion '{id}' in the file: write the id of one that is")
        })?;
        if !limits.by_right() {
            bail!(
                "the promotion '{id}' is not limited in the store or by the day, so there are no rights \
                 to it: leave it out, or give it limit = {{ store = {times} }}"
            );
        }
        let most = u32::MAX;
        let count: u32 = times.parse().ok().with_context(|| {
            format!("'{times}' is not how often '{id}' may be given: write 0 to {most}")
        })?;
        if rights.insert(id.clone(), count).is_some() {
            bail!("the rights to '{id}' are given twice: leave one of them out");
        }
    }
    Ok(rights)
}

/// A CSV with the columns `item` and `quantity`.
fn basket(
    path: &Path,
    (items, taxes): (&BTreeMap<ItemId, Item>, &BTreeMap<TaxId, TaxCategory>),
    currency: Currency,
) -> anyhow::Result<Basket> {
    let mut lines = Vec::new();
    for ((id, text), number) in of_items(path, "basket", "quantity")?.into_iter().zip(1..) {
        let found = items.get(&id);
        let found = found.with_context(|| format!("the item '{id}' is not in the catalog"))?;
        if found.selling.gift_card {
            bail!("the item '{id}' is a gift card, which takes part in no promotion: leave it out");
        }
        let quantity = Quantity::parse(&text, found.sold_by)?;
        let mut line = line_of(number, found, quantity);
        let tax = taxes.get(&found.tax);
        line.tax = tax.map(|tax| (tax.rate, tax.included));
        lines.push(line);
    }
    Ok(Basket::new(currency, lines))
}

fn priced_text(
    basket: &Basket,
    items: &BTreeMap<ItemId, Item>,
    explained: &Explained,
    why: bool,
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
                let words = format!("  {}", applied.name);
                rows.push(format!("{words:44} {:>10}", -*part));
            }
        }
    }
    let total = gross - pricing.total();
    rows.push(format!("{:44} {total:>10}", "Total before tax"));
    if pricing.points_total() > 0 {
        rows.push(format!("{:44} {:>10}", "Points", pricing.points_total()));
    }
    rows.extend(explained.refused_by_hand.iter().map(|refused| {
        let (text, left) = (&basket.manual[refused.discount].reason, refused.left);
        format!("Not given: {text}. That role may take off no more than {left} there.")
    }));
    if !pricing.proven {
        rows.push("The search ended before it was sure that nothing is better.".to_owned());
    }
    if why {
        rows.push(String::new());
        rows.extend(explained.verdicts.iter().map(ToString::to_string));
    }
    rows.join("\n")
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::super::tests::{sample, written};
    use super::*;

    #[derive(Parser)]
    struct Words {
        #[command(flatten)]
        args: PriceArgs,
    }

    /// The arguments as somebody would type them, at noon of a day in May.
    fn args(promotions: &Path, basket: &Path, more: &[&str]) -> PriceArgs {
        let items = sample("items.csv");
        let files = [
            ("--catalog", items.as_path()),
            ("--promotions", promotions),
            ("--basket", basket),
        ];
        let files = files.map(|(name, path)| format!("{name}={}", path.display()));
        let words = ["price".to_owned()].into_iter().chain(files);
        let more = ["--at=2026-05-04T12:00", "--explain"].iter().chain(more);
        Words::parse_from(words.chain(more.map(ToString::to_string))).args
    }

    /// The sample store prices three cans of soup and one more.
    #[test]
    fn a_basket_is_priced_and_explained() {
        let folder = tempfile::tempdir().unwrap();
        let check = |pieces: u32, expected: &str| {
            let basket = format!("item,quantity\n16102,{pieces}\n");
            let basket = written(&folder, "basket.csv", &basket);
            let report = price(&args(
                &sample("promotions.toml"),
                &basket,
                &["--tier", "gold"],
            ));
            let text = report.unwrap().text;
            assert!(text.contains(expected), "{text}");
        };
        check(3, "Soup, 4 for 7.00 (soup-4-for-7): add 1 more to get it");
        check(4, "Soup, 4 for 7.00 (soup-4-for-7): applied, ");
    }

    #[test]
    fn rights_say_how_often_what_is_limited_in_the_store_is_given() {
        let folder = tempfile::tempdir().unwrap();
        let promotions = "schema = 1\n\
                          [[promotion]]\nid = \"first-50\"\nname = \"The first 50\"\nprice = \"1.00\"\n\
                          items = [\"16102\"]\nlimit = { store = 50 }\n\
                          [[promotion]]\nid = \"other\"\nname = \"Other\"\npoints = 1\n";
        let promotions = written(&folder, "promotions.toml", promotions);
        let basket = written(&folder, "basket.csv", "item,quantity\n16102,3\n");
        let priced = |rights: &[&str]| {
            let rights: Vec<String> = rights.iter().map(|r| format!("--rights={r}")).collect();
            let rights: Vec<&str> = rights.iter().map(String::as_str).collect();
            let report = price(&args(&promotions, &basket, &rights));
            match report {
                Ok(report) => report.text,
                Err(error) => error.to_string(),
            }
        };
        let check = |rights: &[&str], expected: &str| {
            let text = priced(rights);
            assert!(text.contains(expected), "{rights:?}: {text}");
        };
        // Three cans of 2.29.
        check(&[], "The first 50 (first-50): given as often as it may be");
        check(&["first-50=0"], "given as often as it may be");
        check(
            &["first-50=2"],
            "The first 50 (first-50): applied, 2.58 off",
        );
        check(&["first-50=50"], "applied, 3.87 off");
        check(&["first-50"], "'first-50' is no right: write a promotion");
        check(&["frist=2"], "there is no promotion 'frist' in the file");
        check(&["other=2"], "'other' is not limited in the store");
        for bad in ["first-50=-1", "first-50=many", "first-50=4294967296"] {
            check(&[bad], "is not how often 'first-50' may be given");
        }
        check(&["first-50=1", "first-50=2"], "given twice");
    }

    #[test]
    fn discounts_by_hand_are_given_as_far_as_the_role_may() {
        let folder = tempfile::tempdir().unwrap();
        let promotions = "schema = 1\nmanual_max = { cashier = 5, manager = 50 }\n";
        let promotions = written(&folder, "promotions.toml", promotions);
        let basket = "item,quantity\n16102,3\n16102,1\n";
        let basket = written(&folder, "basket.csv", basket);
        let check = |by_hand: &[&str], expected: &str| {
            let words: Vec<String> = by_hand.iter().map(|o| format!("--by-hand={o}")).collect();
            let words: Vec<&str> = words.iter().map(String::as_str).collect();
            let text = match price(&args(&promotions, &basket, &words)) {
                Ok(report) => report.text,
                Err(error) => error.to_string(),
            };
            let plain: Vec<&str> = text.split_whitespace().collect();
            assert!(plain.join(" ").contains(expected), "{by_hand:?}: {text}");
        };
        // Four cans of 2.29.
        check(&["cashier 5%"], "Total before tax 8.70");
        check(&["manager 2.00 on line 1"], "Total before tax 7.16");
        check(
            &["cashier 6%"],
            "Total before tax 9.16 Not given: cashier 6%. That role may take off no more than 0.45 there.",
        );
        let twice = ["cashier 0.11 on line 2", "cashier 0.01 on line 2"];
        check(
            &twice,
            "Not given: cashier 0.01 on line 2. That role may take off no more than 0.00",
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
                "is no discount by hand: write who gives it and what",
            );
        }
    }

    #[test]
    fn r7_hours_are_tried_in_the_zone_of_the_store() {
        let folder = tempfile::tempdir().unwrap();
        let file = "schema = 1\n[[promotion]]\nid = 'a'\nname = 'a'\ntotal_percent_off = 10\n\
                    times = ['09:00-10:00']\nzone = 'Europe/Berlin'";
        let file = written(&folder, "promotions.toml", file);
        let basket = written(&folder, "basket.csv", "item,quantity\n16102,1\n");
        let london = written(&folder, "settings.toml", "time_zone = 'Europe/London'");
        let applies = |time: &str, settings: Option<&PathBuf>| {
            let args = PriceArgs {
                at: Some(format!("2026-05-04T{time}")),
                settings: settings.cloned(),
                ..args(&file, &basket, &[])
            };
            price(&args).unwrap().text.contains("applied")
        };
        assert!(applies("09:30", None) && applies("09:30+02:00", None) && applies("07:30Z", None));
        assert!(applies("08:30", Some(&london)) && !applies("09:30", Some(&london)));
    }

    /// Each rule says whom and where it is for; the last needs the tax in the price to be taken off.
    const FOR_SOME: &str = r#"schema = 1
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
    fn who_buys_and_where_are_as_the_files_and_the_caller_say() {
        let folder = tempfile::tempdir().unwrap();
        let promotions = written(&folder, "promotions.toml", FOR_SOME);
        let basket = written(&folder, "basket.csv", "item,quantity\n16102,1\n");
        let customers = "customer_id,name,tier,groups\n700,Grace,gold,club\n701,Ada,basic,\n";
        let customers = written(&folder, "customers.csv", customers);
        let customers = format!("--customers={}", customers.display());
        let check = |more: &[&str], expected: &str| {
            let text = match price(&args(&promotions, &basket, more)) {
                Ok(report) => report.text,
                Err(error) => error.to_string(),
            };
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
        check(&["--lane=2"], "Robot (robot): not here");
        check(&["--spent=much"], "'much' is not what was spent before");
    }
}
