//! Merges an item into an identical one at each step of a story, which must end as it does without the merge.

use catalog::{BookVersion, Item};
use testkit::register::promotion_book;

use crate::fixture::Lane;

const DAY_MS: u64 = 24 * 3_600_000;

fn promotions(item: &str) -> String {
    format!(
        "schema = 1\n[[promotion]]\nid = 'pair'\nname = 'Pair'\nitems = ['{item}']\nn_for = {{ units = 2, price = '2.00' }}"
    )
}

/// Does to the cola what joining a chain does.
fn merge(lane: &mut Lane) {
    let old = lane.item_mut("cola");
    let new = Item {
        id: "chains-cola".into(),
        codes: std::mem::take(&mut old.codes),
        ..old.clone()
    };
    old.archived = true;
    old.selling.replaced_by = Some(new.id.clone());

    for goods in lane.reference.settings.item_filters_mut() {
        if goods.items.iter().any(|id| id.0 == "cola") {
            goods.items = [new.id.clone()].into_iter().collect();
        }
    }
    lane.reference.items.push(new);
    lane.reference.version = BookVersion(lane.reference.version.0 + 1);

    let book = promotion_book(&promotions("chains-cola"));
    if lane.register.cart.is_some() || !lane.shared.suspended.is_empty() {
        lane.newest = Some(book);
    } else {
        lane.promotions = book;
    }
}

/// Returns the refusals of a story, and the total of the sale that it leaves open.
fn outcome(
    settings: &str,
    steps: &[&str],
    merges_before: Option<usize>,
) -> (Vec<String>, Option<i64>) {
    let mut lane = Lane::after("in 102 7391")
        .with_settings(settings)
        .with_promotions(&promotions("cola"));

    let mut refusals = Vec::new();
    for (place, step) in steps.iter().enumerate() {
        if merges_before == Some(place) {
            merge(&mut lane);
        }

        if *step == "wait" {
            lane.now.unix_ms += 3 * DAY_MS;
        } else if let Err(refusal) = lane.submit(&step.replace("COLA", "036000291452")) {
            refusals.push(format!("{step}: {refusal}"));
        }

        // A lane prices each sale with the promotions of its own version.
        let version = lane.reference.version;
        if lane
            .register
            .cart
            .as_ref()
            .is_some_and(|it| it.book == version)
            && let Some(book) = lane.newest.take()
        {
            lane.promotions = book;
        }
    }

    let total = lane
        .register
        .cart
        .as_ref()
        .map(|_| lane.totals().total.minor());
    (refusals, total)
}

#[test]
fn a_merge_changes_no_price_and_no_rule() {
    let stories = [
        // The settings, the steps, and whether the last one is refused.
        ("", "scan COLA / suspend / resume S3-1 / scan COLA", false),
        (
            "return_periods = [{ days = 2, items = { items = ['cola'] } }, { days = 30 }]",
            "scan COLA / cash / wait / return 3-000001 1",
            true,
        ),
        (
            "[[not_sold]]\ngoods.items = ['cola']\ndays = ['mon']",
            "scan COLA / suspend / wait / resume S3-1 / cash",
            true,
        ),
    ];

    for (settings, story, is_refused) in stories {
        let steps = Vec::from_iter(story.split(" / "));
        let expected = outcome(settings, &steps, None);
        assert_eq!(
            expected.0.len(),
            usize::from(is_refused),
            "{story}: {expected:?}"
        );

        for place in 0..steps.len() {
            assert_eq!(
                outcome(settings, &steps, Some(place)),
                expected,
                "{story}, step {place}"
            );
        }
    }
}
