//! Tests that merges, erasures and conflicts of customers converge regardless of the order in which they reach the store.

use catalog::{Customer, CustomerId, ItemId, Record};
use ledger::{Edit, Entry, ExceptionKind, Fact, Hlc, ReceiptPosition, StoreView};
use model::{CustomerEvent, Event, points_key};

use testkit::syntax::fields;

use crate::common::{assert_hash_is_current, raised_count};
use crate::fixtures::{
    DAY, Journal, TestStore, business_day, cart_id, completed_fact, fixed_time, line_total,
    receipt, register_fact, usd,
};
use crate::limits::earned_points;

/// Parses a test step into a fact. The forms are `new 700 name=Ada`, `edit 700 phone=`, `700 is 701` (merge),
/// `forget 700` (erase) and `sell 700`.
///
/// `sell` sells two units of the item `tv` for 20.00, with a promotion that is also named `tv`.
pub fn parse_fact(text: &str, lane_letter: char, number: u64) -> Fact {
    let words: Vec<&str> = text.split(' ').collect();
    let by = "102".into();
    let at = fixed_time();
    let event = match &words[..] {
        [how @ ("new" | "edit"), id, rest @ ..] => Event::Customer(CustomerEvent::CustomerSaved {
            // Every edit replaces the value that the customer was imported with.
            base: if *how == "edit" {
                fields(rest).into_keys().map(|field| (field, 0)).collect()
            } else {
                Default::default()
            },
            customer: (*id).into(),
            created: *how == "new",
            fields: fields(rest),
            by,
            at,
        }),
        ["forget", id] => Event::Customer(CustomerEvent::CustomerErased {
            customer: (*id).into(),
            reason: "asked for it".to_owned(),
            by,
            at,
        }),
        [from, "is", into] => Event::Customer(CustomerEvent::CustomersMerged {
            from: (*from).into(),
            into: (*into).into(),
            reason: "twice".to_owned(),
            by,
            at,
        }),
        ["sell", id] => {
            let mut sold = receipt(cart_id(lane_letter, number), DAY, &[("tv", 2000, 2000)]);
            sold.id = format!("{lane_letter}-{number}").into();
            sold.customer = Some((*id).into());
            sold.priced_at.unix_ms += number;
            sold.detail.terms.remaining_uses = [("tv".to_owned(), 50)].into();
            sold.totals.lines = vec![line_total(1, usd(2000))];
            sold.totals.points = vec![earned_points("tv", 5)];
            sold.totals.promotions = vec![crate::limits::part("tv", 2)];
            return completed_fact(sold);
        }
        other => panic!("{other:?}"),
    };
    register_fact(event)
}

fn named(id: &str, name: &str) -> Record {
    Record::Customer(Customer {
        name: name.to_owned(),
        ..Customer::new(id.into())
    })
}

pub fn records() -> Vec<Record> {
    vec![named("700", "Grace"), named("701", "Grace")]
}

/// Converts steps such as `a 30: edit 700 name=Ada` (on lane `a`, at 30 seconds) to journal entries.
fn entries(steps: &[&str]) -> Vec<Entry> {
    let mut journals = ['a', 'b'].map(Journal::for_lane);
    let entry = |step: &&str| {
        let (when, text) = step.split_once(": ").unwrap();
        let (letter, second) = when.split_once(' ').unwrap();
        let letter = letter.chars().next().unwrap();
        let journal = &mut journals[usize::from(letter == 'b')];
        let hlc = Hlc {
            wall_ms: second.parse::<u64>().unwrap() * 1000,
            counter: 0,
        };
        journal.write_at(hlc, parse_fact(text, letter, journal.head.next_seq))
    };
    steps.iter().map(entry).collect()
}

/// Returns a store with the imported customers 700 and 701, after applying these steps in order.
fn store_after(steps: &[&str]) -> TestStore {
    let mut store = TestStore::with_lanes("ab");
    store.change_records(records());
    store.ingest(&entries(steps));
    assert_hash_is_current(&store);
    store
}

/// Returns the number that a number stands for.
fn describe_customer(store: &TestStore, number: &str) -> String {
    let current = store.view().attributed_customer(&number.into()).unwrap();
    current.map_or("nobody".to_owned(), |id| id.0)
}

/// Checks that these steps produce the expected customers and number of conflicts, regardless of which lane's
/// entries are applied first.
#[track_caller]
fn check(steps: &[&str], expected: &[(&str, &str)], expected_conflicts: usize) {
    let (of_a, of_b): (Vec<&str>, Vec<&str>) = steps.iter().partition(|s| s.starts_with('a'));
    let orders = [
        steps.to_vec(),
        [of_a.clone(), of_b.clone()].concat(),
        [of_b, of_a].concat(),
    ];
    for order in orders {
        check_order(&order, expected, expected_conflicts);
    }
}

#[track_caller]
fn check_order(order: &[&str], expected: &[(&str, &str)], expected_conflicts: usize) {
    let store = store_after(order);
    for (number, text) in expected {
        assert_eq!(
            describe_customer(&store, number),
            *text,
            "{number} of {order:?}"
        );
    }
    assert_eq!(
        raised_count(&store, ExceptionKind::CustomerConflict),
        expected_conflicts,
        "{order:?}"
    );
}

#[test]
fn concurrent_edits_of_one_field_raise_an_exception() {
    check(
        &["a 10: edit 700 phone=1", "b 20: edit 700 name=Ada"],
        &[],
        0,
    );
    check(
        &["a 10: edit 700 phone=1", "a 20: edit 700 phone=2"],
        &[],
        0,
    );
    check(
        &["a 10: edit 700 phone=1", "b 20: edit 700 phone=2"],
        &[],
        1,
    );
}

#[test]
fn creating_two_customers_with_one_number_raises_an_exception() {
    check(&["a 10: new 800 name=Ada", "b 20: new 800 name=Bo"], &[], 1);
}

#[test]
fn merged_numbers_stay_one_customer() {
    // The second merge changes which number survives.
    check(
        &[
            "a 5: new 800 name=G",
            "a 10: 800 is 700",
            "a 40: 700 is 800",
        ],
        &[("700", "800"), ("800", "800")],
        0,
    );
    // Both lanes merge the same pair, possibly in opposite directions.
    for first in ["a 10: 700 is 800", "a 10: 800 is 700"] {
        let store = store_after(&["a 5: new 800 name=G", first, "b 10: 800 is 700"]);
        assert_eq!(
            describe_customer(&store, "700"),
            describe_customer(&store, "800"),
            "{first}"
        );
        assert_eq!(raised_count(&store, ExceptionKind::CustomerConflict), 0);
    }
    // Merges are transitive.
    let store = store_after(&[
        "a 1: new 800 name=A",
        "a 2: new 900 name=B",
        "a 3: 900 is 800",
        "a 4: 800 is 700",
    ]);
    assert_eq!(describe_customer(&store, "900"), "700");
}

/// Returns a customer's receipt count, amount spent, total redemptions, redemptions on `DAY`, units bought
/// and points.
fn counts(view: &StoreView<'_>, number: &str) -> [i64; 6] {
    let customer = CustomerId::from(number);
    let history = view.history(&customer).unwrap();
    let given = view.redemptions("tv", Some(&customer)).unwrap();
    assert_eq!(
        history
            .redemptions
            .get("tv")
            .map_or(0, |times| u64::from(*times)),
        given.times
    );

    [
        history.receipts as i64,
        history.spent_minor,
        given.times as i64,
        given.count_on(&business_day()) as i64,
        view.units_bought(&customer, &ItemId::from("tv")).unwrap(),
        view.credit_minor(&points_key(&customer))
            .unwrap()
            .unwrap_or(0),
    ]
}

#[test]
fn merging_moves_the_purchase_history() {
    let check = |steps: &[&str], of_700, of_800| {
        let store = store_after(steps);
        let view = store.view();
        assert_eq!(
            (counts(&view, "700"), counts(&view, "800")),
            (of_700, of_800),
            "{steps:?}"
        );
    };
    let none = [0; 6];
    let once = [1, 2000, 2, 2, 2, 5];
    let twice = once.map(|count| 2 * count);
    let new = "a 5: new 800 name=G";
    check(&[new, "a 6: sell 800"], none, once);
    check(&[new, "a 6: sell 800", "a 7: 800 is 700"], once, none);
    // A sale on a lane that has not seen the merge.
    check(&[new, "a 7: 800 is 700", "b 8: sell 800"], once, none);
    check(
        &[new, "a 6: sell 800", "a 7: sell 700", "a 8: 800 is 700"],
        twice,
        none,
    );
    check(&["a 6: sell 700", "a 7: forget 700"], none, none);
    check(&["a 7: forget 700", "b 8: sell 700"], none, none);
}

#[test]
fn a_sign_up_that_is_applied_after_its_erasure_is_no_conflict() {
    check(&["b 20: new 800 name=G", "a 10: forget 800"], &[], 0);
}

#[test]
fn an_erased_customer_stays_erased() {
    check(&["a 10: forget 700"], &[("700", "nobody")], 0);
    // An edit from before the erasure.
    check(
        &["b 5: edit 700 phone=1", "a 10: forget 700"],
        &[("700", "nobody")],
        0,
    );
    // The number cannot be reused.
    check(
        &["a 10: forget 700", "a 20: new 700 name=Ada"],
        &[("700", "nobody")],
        1,
    );
    // Erasing a number that was merged into another customer erases that customer.
    check(
        &["a 5: new 800 name=G", "a 6: 800 is 700", "a 10: forget 800"],
        &[("700", "nobody"), ("800", "nobody")],
        0,
    );
    // A lane that has not seen the erasure edits the customer afterward. The edit is always dropped, but it
    // raises an exception only if the store applies the erasure first.
    check_order(
        &["a 10: forget 700", "b 20: edit 700 phone=1"],
        &[("700", "nobody")],
        1,
    );
    check_order(
        &["b 20: edit 700 phone=1", "a 10: forget 700"],
        &[("700", "nobody")],
        0,
    );
    // A merge into an erased customer.
    check_order(
        &[
            "a 5: new 800 name=G",
            "a 10: forget 700",
            "b 20: 800 is 700",
        ],
        &[("800", "nobody")],
        1,
    );
}

#[test]
fn an_import_undoes_neither_a_merge_nor_an_erasure() {
    let mut store = store_after(&["a 1: 800 is 700", "a 2: forget 701"]);
    let customers = ["800", "701", "900"].map(|number| named(number, "Of the file"));
    store
        .edit(51_000, Edit::new("test", customers.into()))
        .unwrap();
    let name = |number: &str| Some(store.view().resolve_customer(&number.into()).unwrap()?.name);
    assert_eq!(
        ["800", "701", "900"].map(name),
        [
            Some("Grace".to_owned()),
            None,
            Some("Of the file".to_owned())
        ]
    );
}

#[test]
fn receipts_are_listed_with_their_customer() {
    let sold = [
        "a 10: sell 700",
        "a 20: sell 701",
        "b 30: sell 700",
        "a 40: sell 700",
    ];
    let listed = |store: &TestStore, number: &str, after: Option<&ReceiptPosition>, limit| {
        let page = store
            .view()
            .purchases(&number.into(), after, limit)
            .unwrap();
        let number_of = |global| {
            let entries = store.view().entries_after(global - 1, 1).unwrap();
            entries[0].1.seq
        };
        page.into_iter()
            .map(|(place, global)| (place, number_of(global)))
            .unzip::<_, _, Vec<_>, Vec<_>>()
    };
    let all = |store: &TestStore, number| listed(store, number, None, 10).1;
    let store = store_after(&sold);
    let (places, numbers) = listed(&store, "700", None, 10);
    assert_eq!(numbers, [3, 1, 1], "the newest first");
    assert_eq!(listed(&store, "700", Some(&places[0]), 1).1, [1]);
    assert_eq!(listed(&store, "700", Some(&places[2]), 10).1, [0; 0]);
    assert_eq!(all(&store, "701"), [2]);
    assert_eq!(all(&store, "70"), [0; 0]);
    let merged = store_after(&[&sold[..], &["b 50: 701 is 700"]].concat());
    assert_eq!(all(&merged, "700"), [3, 2, 1, 1]);
    assert_eq!(all(&merged, "701"), [0; 0]);
    let erased = store_after(&[&sold[..], &["b 50: forget 700"]].concat());
    assert_eq!(all(&erased, "700"), [0; 0]);
}

#[test]
fn only_documents_that_repeat_each_other_are_reported() {
    // Each step is a lane, which issues an invoice or cancels the document of an earlier step.
    for (steps, reported) in [
        ("a", 0),
        ("a b", 1),
        ("a b1 b", 0),
        ("a b b2", 1),
        ("a a1 b1", 1),
        ("a a1 b a", 1),
        ("b2 a b", 0),
    ] {
        let mut store = TestStore::with_lanes("ab");
        let mut journals = ['a', 'b'].map(Journal::for_lane);

        for (sequence, step) in (1..).zip(steps.split(' ')) {
            let document = |sequence| testkit::invoices::invoice(sequence, "1-000001", usd(500));
            let cancels = step[1..]
                .parse()
                .ok()
                .map(|earlier| document(earlier).number);
            let invoice = Box::new(model::Invoice {
                cancels,
                ..document(sequence)
            });

            let event = Event::Customer(CustomerEvent::InvoiceIssued {
                invoice,
                buyer: None,
            });
            store.ingest_event(&mut journals[usize::from(step.starts_with('b'))], event);
        }

        assert_eq!(
            raised_count(&store, ExceptionKind::InvoicedTwice),
            reported,
            "{steps}"
        );
        assert_eq!(
            store.view().receipt_invoices("1-000001").unwrap().len(),
            steps.split(' ').count()
        );
    }
}

#[test]
fn an_exception_is_open_until_returned_goods_are_credited_exactly_once() {
    // `S` and `R` issue a document for the sale and for its return. A digit cancels the document of that step.
    for (steps, is_due) in [
        ("return", false),
        ("S return", true),
        ("return S", true),
        ("return R S", false),
        ("S return R", false),
        ("S return R R3", true),
        ("S return R S1", true),
        ("S return S1 R", true),
        ("S return S1 R S", false),
        ("S return S1 R R4", false),
        ("S return R R3 S1", false),
        ("S return R R3 S1 S", true),
        ("S return R R3 S1 S R", false),
    ] {
        let mut store = TestStore::with_lanes("a");
        let mut journal = Journal::for_lane('a');
        let sale = receipt(cart_id('a', 1), DAY, &[("milk", 1000, 500)]);
        let mut back = receipt(cart_id('a', 2), DAY, &[("milk", 1000, 500)]);
        back.lines[0].detail.returned = Some(Box::new(model::ReturnOrigin {
            basis: model::ReturnBasis::Receipted {
                receipt: sale.id.clone(),
                line: 1,
            },
            cost: testkit::journals::line_total(1, usd(500)),
            funding: model::ReturnFunding::default(),
            reason: String::new(),
            restock: true,
            gift: false,
        }));
        store.ingest_event(&mut journal, crate::samples::completed(sale.clone()));

        for (sequence, step) in (1..).zip(steps.split(' ')) {
            let id = if step.starts_with('S') {
                &sale.id
            } else {
                &back.id
            };
            let document = |sequence| testkit::invoices::invoice(sequence, id, usd(500));
            let cancels = step[1..]
                .parse()
                .ok()
                .map(|earlier| document(earlier).number);
            let invoice = Box::new(model::Invoice {
                cancels,
                ..document(sequence)
            });

            let event = match step {
                "return" => crate::samples::completed(back.clone()),
                _ => Event::Customer(CustomerEvent::InvoiceIssued {
                    invoice,
                    buyer: None,
                }),
            };
            store.ingest_event(&mut journal, event);
        }

        let open = crate::common::open_kinds(&store).into_iter();
        assert_eq!(
            open.filter(|kind| *kind == ExceptionKind::CreditNoteDue)
                .count(),
            usize::from(is_due),
            "{steps}"
        );
    }
}
