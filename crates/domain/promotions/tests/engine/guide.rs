//! Tests that every example in the guide produces the price that the guide states.

use catalog::Tier;
use itertools::Itertools;
use money::{Currency, Money, Rate};
use promotions::{
    Basket, CompiledBook, Instant, ManualDiscount, ManualDiscountValue, Pricing, PromotionFile,
    Shopper, WallTime, evaluate,
};

use crate::common::{
    NOON, assert_invariants, basket, compiled, net_total, present_coupon, unit_prices, usd,
};

pub const GUIDE: &str = include_str!(concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../../node/docs/reference/promotions.md"
));
pub const IN_USE: &str = include_str!("in_use.md");

/// The input of an example.
struct Example {
    basket: Basket,
    customer: Shopper,
    at: Instant,
}

fn dollars(text: &str) -> Money {
    Money::parse(text, Currency::USD).unwrap_or_else(|problem| panic!("{text}: {problem}"))
}

impl Example {
    /// Parses an example. It consists of basket lines, coupon barcodes (which start with a parenthesis) and
    /// settings such as `who: employee`.
    fn parse(text: &str) -> Example {
        // The spans between single backticks.
        let words = text.split('`').skip(1).step_by(2);
        let is_line = |text: &&str| !text.starts_with('(') && !text.contains(": ");
        let (lines, others): (Vec<&str>, Vec<&str>) = words.partition(is_line);
        let mut example = Example {
            basket: basket(&lines.join(", ")),
            customer: Shopper::default(),
            at: NOON,
        };
        for other in others {
            match other.split_once(": ") {
                Some((key, value)) => example.set(key, value),
                None => present_coupon(&mut example.basket, other),
            }
        }
        example
    }

    fn set(&mut self, key: &str, value: &str) {
        match key {
            "who" => self.set_customer(value),
            "where" => self.set_location(value),
            "at" => self.at = instant(value),
            "coupon" => *self.basket.coupons.entry(value.to_owned()).or_default() += 1,
            "pays" => {
                self.basket.tenders.insert(value.to_owned());
            }
            "reservation" => {
                let (promotion, held) = value.split_once(' ').unwrap();
                let held = held.parse().unwrap();
                self.basket.reservations.insert(promotion.into(), held);
            }
            "manual" => self.basket.manual.push(manual_discount(value)),
            other => panic!("unknown setting in the guide: '{other}: {value}'"),
        }
    }

    fn set_customer(&mut self, text: &str) {
        let customer = &mut self.customer;
        match text.split(' ').collect_vec()[..] {
            ["employee"] => customer.employee = true,
            ["first", "purchase"] => customer.purchases = Some(0),
            ["purchases", before] => customer.purchases = Some(before.parse().unwrap()),
            ["tier", "gold"] => customer.tier = Some(Tier::Gold),
            ["tier", "silver"] => customer.tier = Some(Tier::Silver),
            ["group", group] => {
                customer.groups.insert(group.to_owned());
            }
            ["birthday", date] => {
                let (month, day) = date.split_once('-').unwrap();
                customer.birthday = Some((month.parse().unwrap(), day.parse().unwrap()));
            }
            ["spent", amount] => customer.spent_minor = dollars(amount).minor(),
            ["spent", amount, "in", month] => {
                customer
                    .months
                    .entry(month.to_owned())
                    .or_default()
                    .spent_minor = dollars(amount).minor();
            }
            ["saved", promotion, amount, "in", month] => {
                customer.id = Some("700".into());
                let month = customer.months.entry(month.to_owned()).or_default();
                month
                    .saved_minor
                    .insert(promotion.to_owned(), dollars(amount).minor());
            }
            ["stamps", card, stamps] => {
                customer
                    .stamps
                    .insert(card.to_owned(), stamps.parse().unwrap());
            }
            ["bought", item, pieces] => {
                customer.bought.insert(item.into(), pieces.parse().unwrap());
            }
            ["given", promotion, times] => {
                customer
                    .redemptions
                    .insert(promotion.into(), times.parse().unwrap());
            }
            _ => panic!("unknown setting in the guide: 'who: {text}'"),
        }
    }

    fn set_location(&mut self, text: &str) {
        let place = &mut self.basket.place;
        match text.split(' ').collect_vec()[..] {
            ["self-checkout"] => place.self_checkout = true,
            ["channel", channel] => place.channel = Some(channel.to_owned()),
            ["store", store] => place.store = Some(store.to_owned()),
            ["lane", lane] => place.lane = Some(lane.parse().unwrap()),
            ["store", "group", group] => {
                place.store_groups.insert(group.to_owned());
            }
            _ => panic!("unknown setting in the guide: 'where: {text}'"),
        }
    }
}

/// Parses a time in the store's zone, or in UTC if it ends with `Z`.
fn instant(text: &str) -> Instant {
    let wall = text.trim_end_matches('Z');
    let seconds = WallTime::parse(wall).expect(text).seconds();
    let ahead = if text.len() == wall.len() {
        i64::from(NOON.offset_minutes) * 60
    } else {
        0
    };
    Instant {
        unix_ms: u64::try_from(seconds - ahead).unwrap() * 1000,
        ..NOON
    }
}

/// Parses a manual discount such as `cashier 5%` or `manager 2.00 on line 2`.
fn manual_discount(text: &str) -> ManualDiscount {
    let (text, line) = match text.split_once(" on line ") {
        Some((text, line)) => (text, Some(line.parse().unwrap())),
        None => (text, None),
    };
    let (role, off) = text.split_once(' ').unwrap();
    ManualDiscount {
        line,
        off: match off.strip_suffix('%') {
            Some(percent) => ManualDiscountValue::Percent(Rate::parse_percent(percent).unwrap()),
            None => ManualDiscountValue::Amount(dollars(off)),
        },
        limit: Rate::from_percent(match role {
            "cashier" => 5,
            "supervisor" => 0,
            "manager" => 50,
            _ => panic!("unknown role in the guide: {role}"),
        }),
        reason: "manual".to_owned(),
    }
}

/// Checks an example from the guide. The expected result is written like `8.50 each 4.25 4.25 and give 5
/// points; 1 of tea back: 4.25 prorated`.
fn check(book: &CompiledBook, text: &str) {
    let (words, expected) = text.rsplit_once(" cost ").expect(text);
    let example = Example::parse(words);
    let pricing = evaluate(book, &example.basket, &example.customer, example.at);
    assert_invariants(&pricing, &example.basket);
    assert!(pricing.proven, "{text}");
    let (expected, back) = expected.split_once("; ").unwrap_or((expected, ""));
    let mut given = expected.split(" and give ");
    let cost = given.next().unwrap_or_default();
    let (cost, each) = cost.split_once(" each ").unwrap_or((cost, ""));
    assert_eq!(
        usd(net_total(&pricing, &example.basket)),
        dollars(cost),
        "{text}"
    );
    if !each.is_empty() {
        let lines = example.basket.lines.iter();
        let got = lines
            .flat_map(|line| unit_prices(&pricing, line.line))
            .collect_vec();
        let each = each
            .split(' ')
            .map(|each| dollars(each).minor())
            .collect_vec();
        assert_eq!(got, each, "{text}");
    }
    let mut points = 0;
    let mut coupons = Vec::new();
    for given in given {
        match (
            given.strip_suffix(" points"),
            given.strip_prefix("the coupon "),
        ) {
            (Some(text), _) => points = text.parse().unwrap(),
            (None, Some(code)) => coupons.push(code),
            (None, None) => panic!("unknown reward in the guide: {given}"),
        }
    }
    assert_eq!(pricing.total_points(), points, "{text}");
    let next: Vec<&str> = pricing
        .next_coupons
        .iter()
        .flat_map(|next| vec![&next.code[..]; next.count as usize])
        .collect();
    assert_eq!(next, coupons, "{text}");
    if !back.is_empty() {
        check_refund(&example, &pricing, back);
    }
}

/// Checks the expected refunds of an example, written like `2 of tea back: 8.00 prorated, 9.00 keeping the
/// benefit`.
fn check_refund(example: &Example, pricing: &Pricing, text: &str) {
    let (returned, refunds) = text.split_once(" back: ").expect(text);
    let (count, item) = returned.split_once(" of ").expect(text);
    let count: usize = count.parse().unwrap();
    let mut lines = example.basket.lines.iter();
    let line = lines.find(|line| line.item.0 == item).expect(text);
    let prices = unit_prices(pricing, line.line);

    for refund in refunds.split(", ") {
        let (amount, policy) = refund.split_once(' ').expect(text);
        let units = match policy {
            "prorated" => &prices[prices.len() - count..],
            "keeping the benefit" => &prices[..count],
            _ => panic!("unknown return policy in the guide: {policy}"),
        };
        assert_eq!(usd(units.iter().sum()), dollars(amount), "{text}: {policy}");
    }
}

/// Checks all examples in a document and returns how many there were.
fn check_all(text: &str) -> usize {
    let mut checked = 0;
    for section in text.split("```toml\n").skip(1) {
        let (toml, after) = section.split_once("```").unwrap();
        let book = compiled(&format!("schema = 1\n{toml}"));
        let examples: Vec<&str> = after
            .lines()
            .filter_map(|line| line.strip_prefix("- "))
            .filter(|line| line.contains(" cost "))
            .collect();
        assert!(!examples.is_empty(), "no example basket follows\n{toml}");
        examples.iter().for_each(|example| check(&book, example));
        checked += examples.len();
    }
    checked
}

#[test]
fn guide_examples_are_correct() {
    let checked = check_all(GUIDE);
    assert!(checked >= 110, "{checked}");
}

#[test]
fn examples_from_other_engines_are_correct() {
    let checked = check_all(IN_USE);
    assert!(checked >= 30, "{checked}");
}

#[test]
fn keys_mentioned_in_guide_comments_parse() {
    let when = GUIDE.split("id = \"friday-noon\"").nth(1).unwrap();
    let (block, _) = when.split_once("```").unwrap();
    let mut comments = block.lines().filter_map(|line| line.strip_prefix("# "));
    let text = comments.join(" ");
    let keys = [
        "month_days = [1, 15, -1]",
        "weeks = [1, -1]",
        "every_days = 14",
        "zone = \"Europe/Berlin\"",
        "coupon = \"SPRING\"",
        "tender = \"store-card\"",
    ];
    assert!(keys.iter().all(|key| text.contains(key)), "{text}");
    let between = |start: &str, end: &str| {
        let (_, rest) = text.split_once(start).unwrap();
        rest.split(end).next().unwrap()
    };
    let windows = between("windows = ", " zone");
    let who = between("who = ", " where");
    let place = between("where = ", " coupon");
    let file = format!(
        "schema = 1\n[[promotion]]\nid = \"a\"\nname = \"a\"\npercent_off = 1\neverything = true\n\
         from = 2026-05-01\n{}\nwindows = {windows}\nwho = {who}\nwhere = {place}\n",
        keys.join("\n")
    );
    PromotionFile::parse(&file).unwrap_or_else(|problems| panic!("{file}\n{problems:#?}"));
}
