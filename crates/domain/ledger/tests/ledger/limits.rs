//! Tests that redemptions of limited promotions are counted per store, per business day and per customer, and
//! that returns are subtracted.

use ledger::REDEMPTION_DAYS_KEPT;
use model::{BusinessDay, LinePortion, PointsTotal, PromotionTotal, Receipt};
use promotions::{PricedUnits, PromotionId};

use crate::common::ingest_each;
use crate::fixtures::{
    Journal, TestStore, business_day, cart_id, line_total, receipt, return_origin, usd,
};

pub fn part(promotion: &str, times: u32) -> PromotionTotal {
    PromotionTotal {
        promotion: promotion.to_owned(),
        name: promotion.to_owned(),
        amount: usd(100),
        times,
        funded_by: None,
        shared: false,
    }
}

pub fn earned_points(promotion: &str, points: i64) -> PointsTotal {
    PointsTotal {
        lines: Vec::new(),
        promotion: promotion.to_owned(),
        name: promotion.to_owned(),
        points,
    }
}

/// Parses a test step into a receipt:
///
/// * `3 tv` sells three units, each with the promotion `tv`.
/// * `3 tv given 2` spreads two redemptions over the three units.
/// * The prefix `free` sells without a reservation.
/// * The suffix `points` awards points instead of a discount.
/// * `back 2 of a-1` returns two units from line 1 of receipt `a-1`.
/// * ` for 700` and ` on 2026-11-28` set the customer and the business day.
pub fn parse_receipt(id: &str, text: &str) -> Receipt {
    let words: Vec<&str> = text.split(' ').collect();
    let after = |word: &str| {
        let at = words.iter().position(|other| *other == word)?;
        words.get(at + 1).copied()
    };
    let day = after("on").unwrap_or("2026-11-27");
    let cart = cart_id(id.chars().next().unwrap(), 1);
    let free = words[0] == "free";
    let first = usize::from(free || words[0] == "back");
    let pieces: i64 = words[first].parse().unwrap();
    let mut receipt = receipt(cart, day, &[("tv", pieces * 1000, 1000)]);
    receipt.id = id.into();
    receipt.customer = after("for").map(Into::into);

    let plain = line_total(1, usd(1000));
    let mut discounted = plain.clone();
    discounted.promotions = vec![part("tv", 0)];
    receipt.totals.lines = vec![discounted.clone()];
    if let Some(source) = after("of") {
        receipt.lines[0].detail.returned = Some(return_origin(source, discounted));
        receipt.totals.promotions = vec![part("tv", 0)];
        return receipt;
    }

    let times = after("given").unwrap_or(words[first]).parse().unwrap();
    if text.contains(" points") {
        receipt.totals.lines = vec![plain];
        receipt.totals.gifts = [("tv".to_owned(), times)].into();
    } else {
        receipt.totals.promotions = vec![part("tv", times)];
    }
    if !free {
        receipt.detail.terms.remaining_uses = [("tv".to_owned(), 50)].into();
    }
    receipt
}

struct Fixture {
    store: TestStore,
    journals: [Journal; 2],
}

impl Fixture {
    fn new() -> Fixture {
        Fixture {
            store: TestStore::with_lanes("ab"),
            journals: ['a', 'b'].map(Journal::for_lane),
        }
    }

    /// Applies a step such as `a-1: 3 tv`, where `a-1` names the lane and the receipt.
    fn step(&mut self, step: &str) {
        let (id, text) = step.split_once(": ").unwrap();
        let journal = usize::from(id.starts_with('b'));
        let entry = self.journals[journal].complete(parse_receipt(id, text));
        self.store.ingest(&[entry]);
    }

    /// Returns five redemption counts:
    ///
    /// * the store's total
    /// * the store's count on 2026-11-27
    /// * the total for customer 700
    /// * the count for customer 700 on 2026-11-27
    /// * the count in that customer's purchase history
    fn counts(&self) -> [u64; 5] {
        let view = self.store.view();
        let day = business_day();
        let customer = "700".into();
        let of_store = view.redemptions("tv", None).unwrap();
        let of_customer = view.redemptions("tv", Some(&customer)).unwrap();
        let history = view.history(&customer).unwrap();
        let in_history = history.redemptions.get("tv").copied().unwrap_or(0);
        [
            of_store.times,
            of_store.count_on(&day),
            of_customer.times,
            of_customer.count_on(&day),
            u64::from(in_history),
        ]
    }
}

/// Checks the result of [`Fixture::counts`] after these steps.
#[track_caller]
fn check(steps: &[&str], expected: [u64; 5]) {
    let mut fixture = Fixture::new();
    steps.iter().for_each(|step| fixture.step(step));
    assert_eq!(fixture.counts(), expected, "{steps:?}");
}

#[test]
fn counts_redemptions_by_store_day_and_customer() {
    check(&[], [0; 5]);
    check(&["a-1: 3 tv"], [3, 3, 0, 0, 0]);
    check(&["a-1: 3 tv", "b-1: 2 tv"], [5, 5, 0, 0, 0]);
    check(&["a-1: 3 tv given 2"], [2, 2, 0, 0, 0]);
    check(&["a-1: 3 tv for 700", "b-1: 2 tv for 701"], [5, 5, 3, 3, 3]);
    let later = "b-1: 2 tv for 700 on 2026-11-28";
    check(&["a-1: 3 tv for 700", later], [5, 3, 5, 3, 5]);
    // A redemption without a reservation does not count toward the limits, but it does appear in the
    // customer's history.
    check(&["a-1: free 3 tv for 700"], [0, 0, 0, 0, 3]);
}

#[test]
fn a_return_releases_its_redemptions() {
    let sold = "a-1: 3 tv for 700";
    check(&[sold, "b-1: back 1 of a-1"], [2; 5]);
    check(&[sold, "b-1: back 3 of a-1"], [0; 5]);
    check(&[sold, "b-1: back 1 of a-1", "b-2: back 2 of a-1"], [0; 5]);
    // The redemption is released for the original customer and day, no matter who returns the item or when.
    let other = "b-1: back 1 of a-1 for 701 on 2026-11-28";
    check(&[sold, other], [2; 5]);
    // Two partitioned lanes both accepted the return, so more was returned than sold.
    check(&[sold, "b-1: back 3 of a-1", "a-2: back 3 of a-1"], [0; 5]);
    // If all units share the discount equally, a return releases a proportional number, rounded down.
    let some = "a-1: 3 tv given 2 for 700";
    check(&[some, "b-1: back 1 of a-1"], [2; 5]);
    check(&[some, "b-1: back 2 of a-1"], [1; 5]);
    check(&[some, "b-1: back 3 of a-1"], [0; 5]);
    // The return is applied before the sale.
    check(&["b-1: back 2 of a-1", sold], [1; 5]);
    check(&["b-1: back 1 of a-9", sold], [3; 5]);
}

#[test]
fn a_return_releases_only_the_offers_on_the_units_that_it_refunded() {
    // Each return takes some of ten units without the offer, and some of 23 with it.
    let check = |returns: &[[i64; 2]], expected: u64| {
        let units = |count, paid, offer: &str| PricedUnits {
            line: 1,
            count,
            list: usd(30),
            paid: usd(paid),
            offers: vec![PromotionId(offer.to_owned())],
        };
        let mut sale = parse_receipt("a-1", "33 tv given 23 for 700");
        sale.totals.lines[0].units = vec![units(10, 27, "other"), units(23, 20, "tv")];

        for sale_position in 0..=returns.len() {
            let mut fixture = Fixture::new();
            let mut entries = Vec::new();
            for (index, taken) in returns.iter().enumerate() {
                let pieces = taken[0] + taken[1];
                let mut refund = parse_receipt(
                    &format!("b-{}", index + 1),
                    &format!("back {pieces} of a-1"),
                );
                let origin = refund.lines[0].detail.returned.as_mut().unwrap();
                origin.funding.taken.lines = vec![LinePortion {
                    line: 1,
                    milli: 1000 * pieces,
                    units: taken.to_vec(),
                    ..LinePortion::default()
                }];
                entries.push(fixture.journals[1].complete(refund));
            }
            entries.insert(sale_position, fixture.journals[0].complete(sale.clone()));

            ingest_each(&mut fixture.store, entries);
            assert_eq!(
                fixture.counts(),
                [expected; 5],
                "{returns:?}, {sale_position}"
            );
        }
    };

    check(&[[10, 0]], 23);
    check(&[[0, 10]], 13);
    check(&[[10, 1], [0, 2]], 20);
    check(&[[10, 23]], 0);
    // Two partitioned lanes refunded the same units.
    check(&[[10, 0], [10, 0]], 23);
    check(&[[0, 23], [0, 23]], 0);
}

#[test]
fn points_and_coupons_count_as_well() {
    let sold = "a-1: 3 tv given 2 points for 700";
    check(&[sold], [2; 5]);
    check(&["a-1: free 3 tv given 1 points for 700"], [0, 0, 0, 0, 1]);
    check(&[sold, "b-1: back 2 of a-1"], [1; 5]);
    check(&[sold, "b-1: back 3 of a-1"], [0; 5]);
}

#[test]
fn retains_counts_only_for_recent_days() {
    let mut fixture = Fixture::new();
    let days = REDEMPTION_DAYS_KEPT + 3;
    for day in 1..=days {
        fixture.step(&format!("a-{day}: 1 tv on 2026-11-{day:02}"));
    }
    fixture.step("a-99: 1 tv on 2026-11-01");
    let given = fixture.store.view().redemptions("tv", None).unwrap();
    assert_eq!(given.times, days as u64 + 1);
    assert_eq!(given.days.len(), REDEMPTION_DAYS_KEPT);
    let first = given.days.first_key_value().unwrap();
    assert_eq!(first, (&"2026-11-04".parse::<BusinessDay>().unwrap(), &1));
}
