//! The review asks about a change in proportion to its effect.

use std::sync::Arc;

use admin::{Actor, AdminCommand, AdminRequest, AdminState, Decision, DecisionSite, KnownStock};
use catalog::{
    Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId, PromotionRecord,
    Record, Reference, Settings, TaxCategory, TaxId,
};
use model::StockOperation;
use money::{Currency, Money, Quantity, UnitCost};

const ITEMS: usize = 100;

/// A chain of three stores, one of which pilots an offer. Its customers buy only the first ten items.
struct Chain<'a> {
    sales: usize,
    running: &'a [PromotionRecord],
}

fn item(number: usize) -> Item {
    Item {
        description: format!("Item {number}"),
        price: Money::from_minor(1000, Currency::USD),
        age_min: Some(21),
        ..Item::blank(ItemId(number.to_string()), Currency::USD)
    }
}

/// Returns an item that has been merged into item 1.
fn merged_item() -> Item {
    let mut merged = item(ITEMS);
    merged.archived = true;
    merged.selling.replaced_by = Some(item(1).id);
    merged
}

fn offer(id: &str, terms: &str) -> PromotionRecord {
    PromotionRecord::new(
        id,
        &format!("[[promotion]]\nid = '{id}'\nname = '{id}'\n{terms}"),
    )
}

impl Reference for Chain<'_> {
    fn item(&self, id: &ItemId) -> Option<Item> {
        if *id == merged_item().id {
            return Some(merged_item());
        }
        id.0.parse().ok().filter(|it| *it < ITEMS).map(item)
    }

    fn item_by_code(&self, _: &ItemCode) -> Option<Item> {
        None
    }

    fn department(&self, _: &DepartmentId) -> Option<Department> {
        None
    }

    fn tax(&self, _: &TaxId) -> Option<TaxCategory> {
        None
    }

    fn employee(&self, _: &EmployeeId) -> Option<Employee> {
        None
    }

    fn settings(&self) -> Arc<Settings> {
        Arc::default()
    }
}

impl AdminState for Chain<'_> {
    fn site(&self) -> DecisionSite {
        DecisionSite::HeadOffice { seed: 0 }
    }

    fn now(&self) -> model::LocalTime {
        model::LocalTime::utc(1_800_000_000_000)
    }

    fn taxes(&self) -> Vec<TaxCategory> {
        Vec::new()
    }

    fn employees(&self) -> Vec<Employee> {
        Vec::new()
    }

    fn promotions(&self) -> String {
        promotions::assemble(self.running)
    }

    fn any_item(&self, is_wanted: &mut dyn FnMut(&Item) -> bool) -> bool {
        (0..ITEMS).any(|number| is_wanted(&item(number)))
    }

    fn cost(&self, _: &ItemId) -> Option<UnitCost> {
        None
    }

    fn store_count(&self) -> usize {
        3
    }

    fn recent_sales(&self, _: usize) -> Vec<Vec<(ItemId, Quantity)>> {
        (0..self.sales)
            .map(|sale| vec![(item(sale % 10).id, Quantity::each(1))])
            .collect()
    }

    fn narrower_promotions(&self, _: &[&PromotionRecord]) -> Vec<Vec<PromotionRecord>> {
        vec![
            vec![offer("Pilot", "items = ['99']\npercent_off = 25")],
            vec![offer(
                "Pilot",
                "total_amount_off = '2'\nneeds = [{ items = ['98'], spend = '10' }]",
            )],
            vec![offer(
                "Friday",
                "items = ['97']\npercent_off = 25\nfrom = '2027-11-26'",
            )],
        ]
    }

    fn is_reserved_code(&self, _: &str) -> bool {
        false
    }
}

fn check(sales: usize, records: Vec<Record>, expected: &str) {
    check_in(
        &Chain {
            sales,
            running: &[],
        },
        records,
        expected,
    );
}

fn check_in(chain: &Chain<'_>, records: Vec<Record>, expected: &str) {
    let request = AdminRequest::new(AdminCommand::SaveRecords(records));
    let asked = match admin::decide(&Actor::unrestricted("test"), request, chain) {
        Decision::Question(all) => Vec::from_iter(all.iter().map(|it| it.0.to_string())).join(" "),
        Decision::Change(_) => "nothing".to_owned(),
        Decision::Refusal(why) => panic!("{why}"),
    };
    assert!(
        asked.contains(expected),
        "expected '{expected}', but asked {asked}"
    );
}

fn edit(numbers: std::ops::Range<usize>, change: fn(&mut Item)) -> Vec<Record> {
    let mut items = Vec::from_iter(numbers.map(item));
    items.iter_mut().for_each(change);
    items.into_iter().map(Record::Item).collect()
}

#[test]
fn a_change_to_much_of_the_catalog_is_questioned() {
    type Change = fn(&mut Item);
    let changes: [(Change, &str); 4] = [
        (
            |it| it.archived = true,
            "takes 30 items off sale (other 30). The change reaches 3 stores",
        ),
        (
            |it| it.price = Money::from_minor(1050, Currency::USD),
            "prices of 30 items",
        ),
        (|it| it.tax = "none".into(), "tax of 30 items"),
        (|it| it.age_min = None, "minimum age of 30 items"),
    ];

    for (change, expected) in changes {
        check(0, edit(0..30, change), expected);
        check(0, edit(0..20, change), "nothing");
    }
    check(
        0,
        edit(0..ITEMS, |it| it.brand = Some("Acme".to_owned())),
        "nothing",
    );
}

#[test]
fn a_change_is_measured_on_the_items_that_sell() {
    let cheaper = |it: &mut Item| it.price = Money::from_minor(800, Currency::USD);
    check(
        50,
        edit(0..10, cheaper),
        "The last 50 sales would come to 400.00 instead of 500.00",
    );
    check(50, edit(10..20, cheaper), "nothing");

    let promote = |terms| vec![Record::Promotion(offer("New", terms))];
    check(
        50,
        promote("total_percent_off = 60"),
        "200.00 instead of 500.00",
    );
    check(
        0,
        promote("total_percent_off = 60"),
        "A sample of 100 items would sell for 400.00",
    );
    check(
        50,
        promote("percent_off = 60\ndepartments = ['other']\ncoupon = 'VIP'"),
        "30% off 100 items",
    );
    check(50, promote("total_percent_off = 10"), "nothing");
    check(50, promote("items = ['50']\npercent_off = 50"), "nothing");
}

#[test]
fn a_promotion_that_stacks_on_a_pilot_is_questioned() {
    for (terms, expected) in [
        (
            "items = ['99']\ntotal_percent_off = 20",
            "“Pilot”, so a purchase of 10.00 would cost 6.00",
        ),
        (
            "items = ['98']\namount_off = '3'\nneeds = [{ items = ['98'], units = 2 }]",
            "“Pilot”, so a purchase of",
        ),
        (
            "items = ['97']\ntotal_percent_off = 20\nfrom = '2027-11-26'",
            "“Friday”, so a purchase of 10.00",
        ),
    ] {
        check(50, vec![Record::Promotion(offer("New", terms))], expected);
    }
}

#[test]
fn a_lower_price_is_questioned_if_a_promotion_lowers_it_further() {
    let running = [offer("Summer", "items = ['96']\npercent_off = 10")];
    let chain = Chain {
        sales: 50,
        running: &running,
    };
    let lower: fn(&mut Item) = |it| it.price = Money::from_minor(900, Currency::USD);
    let raise: fn(&mut Item) = |it| it.price = Money::from_minor(1100, Currency::USD);

    check_in(
        &chain,
        edit(96..97, lower),
        "Item 96 at 9.00 sells for 8.10 with “Summer”",
    );
    check_in(&chain, edit(96..97, raise), "nothing");
    check_in(&chain, edit(95..96, lower), "nothing");
}

#[test]
fn a_stock_command_is_questioned_by_its_size() {
    let receive = StockOperation::Receive { reference: None };
    let adjust = StockOperation::Adjust {
        reason: "damaged".to_owned(),
    };
    let cost = |text| UnitCost::parse(text, Currency::USD);
    let before = KnownStock {
        milli: Some(20_000),
        cost: cost("6.00"),
    };

    for (operation, units, typed, expected) in [
        (&receive, 12, "6.20", ""),
        (&receive, 12, "0.06", "far from its last cost"),
        (&receive, 12, "11", "but sells for 10.00"),
        (&receive, 4011, "", "changes by 4011"),
        (&adjust, -20, "", ""),
        (&adjust, -1000, "", "the stock is only 20"),
        (&StockOperation::Count, 0, "", ""),
        (&StockOperation::Count, 200, "", "changes by 180"),
    ] {
        let questions = admin::review_stock(&item(1), operation, units * 1000, cost(typed), before);
        let asked = String::from_iter(questions.iter().map(|it| it.0.to_string()));
        assert!(
            asked.contains(expected) && asked.is_empty() == expected.is_empty(),
            "{units} at {typed}: {asked}"
        );
    }
}

#[test]
fn restoring_a_merged_item_names_the_terms_that_the_other_keeps() {
    let restored = Record::Item(Item {
        archived: false,
        ..merged_item()
    });
    let expected = "Item 1, which keeps the stock of both and still sells with";
    check(0, vec![restored.clone()], expected);

    let chain = Chain {
        sales: 0,
        running: &[],
    };
    let notes = admin::review_reversal(&[(Record::Item(merged_item()), restored)], &[], &chain);
    let asked = String::from_iter(notes.iter().map(ToString::to_string));
    assert!(asked.contains(expected) && asked.contains("21+"), "{asked}");
}
