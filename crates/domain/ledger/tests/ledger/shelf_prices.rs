//! What a customer pays under the shelf price guarantee (P17), whatever has happened since the label was scanned.

use catalog::{Item, PromotionRecord, Record, Reference, Role};
use ledger::LabelPricer;
use model::{LocalTime, Register};
use money::{Rate, Unit};
use sale::{evolve, price_cart};
use testkit::register::{decide_step, promotion_book};

use crate::common::{person, settings};
use crate::fixtures::{Journal, TestStore, business_day, fixed_time, item, tax, usd};

const DAY_MS: u64 = 24 * 3_600_000;
const OTHER_OFFERS: &str = "
[[promotion]]
id = 'pair'
name = '2 for 6.00'
n_for = { units = 2, price = '6.00' }
items = ['eggs']

[[promotion]]
id = 'HALF'
name = 'Half price'
percent_off = 50
coupon = 'HALF'
items = ['eggs']

[[promotion]]
id = 'ONLY'
name = 'Not combinable'
total_percent_off = 5
coupon = 'ONLY'
exclusive = 'always'
";

fn eggs(minor: i64) -> Item {
    item("eggs", minor, &[])
}

fn flyer(reward: &str) -> String {
    let until = business_day().next();
    format!(
        "schema = 1\n[[promotion]]\nid = 'flyer'\nname = 'Flyer'\n{reward}\nitems = ['eggs']\nuntil = {until}\n"
    )
}

fn promotions(text: &str) -> Vec<Record> {
    PromotionRecord::split(text)
        .unwrap()
        .into_iter()
        .map(Record::Promotion)
        .collect()
}

/// Returns a store whose shelf says that 4.60 eggs cost 2.30 until tomorrow.
fn store_with_label(eggs: Item) -> TestStore {
    let mut store = TestStore::with_lanes("a");
    let guarantee = settings(|it| it.shelf_guarantee = [(eggs.category(), true)].into());
    let untaxed = Record::Tax(tax(&eggs.tax.0, "None", Rate::ZERO));
    store.change_records(vec![
        guarantee,
        untaxed,
        person("103", Role::Manager),
        Record::Item(eggs.clone()),
    ]);

    let text = flyer("percent_off = 50") + OTHER_OFFERS;
    store.change_records(promotions(&text));
    let label = LabelPricer::new(&text, &store.view().settings())
        .unwrap()
        .label(&eggs, fixed_time());
    store.change_records(vec![Record::Label(label)]);
    store
}

/// Rings up a sale. The step `wait` moves on to the next day.
fn total(store: &TestStore, days_later: u64, steps: &str) -> i64 {
    let view = store.view();
    let book = promotion_book(&view.promotions_at(view.version()).unwrap().unwrap());
    let mut now = LocalTime {
        unix_ms: fixed_time().unix_ms + days_later * DAY_MS,
        ..fixed_time()
    };

    let mut register = Register::default();
    for step in ["in 103 0000"].into_iter().chain(steps.split(", ")) {
        if step == "wait" {
            now.unix_ms += DAY_MS;
            continue;
        }

        let context = Journal::for_lane('a').context(&view, &book, now);
        for event in decide_step(&register, step, &context)
            .unwrap_or_else(|refusal| panic!("{step}: {refusal:?}"))
        {
            evolve(&mut register, &event);
        }
    }
    price_cart(
        register.cart.as_ref().unwrap(),
        &book,
        now,
        money::Currency::USD,
    )
    .total
    .minor()
}

#[test]
fn a_sale_label_is_worth_the_same_whatever_becomes_of_its_promotion() {
    let fates = [
        vec![Record::Promotion(PromotionRecord::removed("flyer"))],
        promotions(&flyer("percent_off = 10")),
        promotions(&flyer("amount_off = '0.40'")),
        promotions(&flyer(
            "percent_off = 50\nlimit = { basket = 1 }\ntiers = ['gold']",
        )),
        vec![Record::Item(eggs(900))],
        vec![Record::Item(Item {
            department: "other".into(),
            ..eggs(900)
        })],
    ];

    for fate in fates {
        let mut store = store_with_label(eggs(460));
        store.change_records(fate.clone());

        for (steps, expected) in [
            ("scan eggs", 230),
            ("scan eggs x 3", 690),
            ("scan eggs, coupon HALF", 115),
            ("scan eggs, off 1 10% dented", 207),
        ] {
            assert_eq!(total(&store, 1, steps), expected, "{steps} after {fate:?}");
        }
        let excluded = total(&store, 1, "scan eggs, coupon ONLY");
        let halved = total(&store, 1, "scan eggs, coupon ONLY, off 1 50% dented");
        let both = total(
            &store,
            1,
            "scan eggs, coupon ONLY, off 1 1.00 dented, off 1 50% old",
        );
        assert!(excluded <= 230, "{fate:?}");
        assert!(
            excluded.abs_diff(2 * both + 100) <= 2,
            "{both} after {fate:?}"
        );
        assert!(
            excluded.abs_diff(2 * halved) <= 2,
            "{halved} after {fate:?}"
        );
        assert_eq!(
            total(&store, 2, "scan eggs"),
            460,
            "the sale ends by itself after {fate:?}"
        );
        for (steps, expected) in [
            ("scan eggs, wait, requote", 460),
            ("scan eggs, wait, line 1 x 2", 600),
        ] {
            assert_eq!(total(&store, 1, steps), expected, "{steps} after {fate:?}");
        }
    }
}

#[test]
fn a_label_per_pound_limits_a_price_per_kilogram() {
    let mut store = store_with_label(Item {
        sold_by: Unit::Pound,
        ..eggs(460)
    });
    store.change_records(vec![Record::Item(Item {
        sold_by: Unit::Kilogram,
        price: usd(2000),
        ..eggs(0)
    })]);

    assert_eq!(total(&store, 0, "scan eggs x 1"), 507);
    assert_eq!(total(&store, 2, "scan eggs x 1"), 1014);
}

#[test]
fn a_label_leaves_out_a_reduction_that_has_a_condition() {
    let cheese = Item {
        sold_by: Unit::Kilogram,
        ..eggs(2000)
    };
    let offer = "schema = 1\n[[promotion]]\nid = 'kilo'\nname = 'Kilo'\n[[promotion.gives]]\npercent_off = 10\nitems = ['eggs']\n";
    let store = TestStore::with_lanes("a");

    for (condition, is_printed) in [
        ("", true),
        ("needs = [{ kilograms = 1, items = ['eggs'] }]", false),
    ] {
        let pricer =
            LabelPricer::new(&format!("{offer}{condition}"), &store.view().settings()).unwrap();
        assert_eq!(
            pricer.label(&cheese, fixed_time()).sale.is_some(),
            is_printed
        );
    }
}
