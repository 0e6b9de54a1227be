//! Tests of the end of a business day, of prices in a sale that is resumed later, and of return periods.

use catalog::BookVersion;
use model::{LaneAtClose, LaneDayStatus};
use money::Rate;
use testkit::assert_refused;
use testkit::journals::DAY_MS;

use crate::fixture::{Lane, usd};

const MANAGER: &str = "in 103 7391";
const HOUR_MS: u64 = 3_600_000;

/// Runs commands that complete a sale, and checks the day on which it is booked.
#[track_caller]
fn check_day(lane: &mut Lane, commands: &str, expected: &str) {
    assert_eq!(lane.complete_sale(commands).day.to_string(), expected);
}

#[test]
fn a_day_that_nobody_closes_ends_at_the_cutoff() {
    let mut lane = Lane::after("in 103 7391 / open day / scan yogurt / cash");
    for (days, expected) in [(1, "2026-11-28"), (7, "2026-12-05")] {
        lane.now.unix_ms += days * DAY_MS;
        check_day(&mut lane, "scan yogurt / cash", expected);
    }
    assert_refused!(lane.submit("void receipt 3-000001 mistake"), NotVoidable);
    lane.run("open day");
}

#[test]
fn only_the_current_day_or_the_next_can_be_opened() {
    let mut lane = Lane::after(MANAGER);
    for command in [
        "open day 2026-11-26",
        "open day 2026-11-29",
        "close store 2026-11-28",
    ] {
        lane.assert_refusal_says(command, "not the current business day");
    }
    check_day(
        &mut lane,
        "open day 2026-11-28 / scan yogurt / cash",
        "2026-11-28",
    );
}

#[test]
fn a_closed_day_accepts_no_sales_or_voids() {
    let mut lane = Lane::after("in 103 7391 / scan yogurt / cash / close store");
    check_day(&mut lane, "scan coat / cash", "2026-11-28");
    assert_refused!(lane.submit("void receipt 3-000001 mistake"), NotVoidable);
    assert_refused!(lane.submit("close store"), StoreClosed);
}

#[test]
fn an_open_sale_moves_to_the_current_day_once_its_own_has_ended() {
    // The lane's clock starts at 5:00, so midnight is 19 hours later.
    let check = |opened_after_ms, paid_after_ms, is_closed: bool, expected| {
        let mut lane = Lane::after(MANAGER);
        lane.now.unix_ms += opened_after_ms;
        lane.run("scan yogurt");
        if is_closed {
            lane.shared.closed.extend([lane.now.business_day()]);
        }
        lane.now.unix_ms += paid_after_ms;
        check_day(&mut lane, "cash", expected);
    };
    check(19 * HOUR_MS - 60_000, 120_000, false, "2026-11-27");
    check(0, 8 * DAY_MS, false, "2026-12-05");
    check(0, 0, true, "2026-11-28");
}

/// Returns a lane where bread is half price on the first day only.
fn lane_with_one_day_sale() -> Lane {
    let text = r#"
        schema = 1
        [[promotion]]
        id = "half"
        name = "Half price"
        percent_off = 50
        items = ["bread"]
        until = 2026-11-27
        [[promotion]]
        id = "later"
        name = "Half-price bread with a book"
        from = 2026-11-28
        percent_off = 50
        items = ["bread"]
        needs = [{ spend = "1.00", items = ["book"] }]
    "#;
    Lane::after(MANAGER).with_promotions(text)
}

/// Bread is 3.00 and yogurt is 1.00, both without tax.
#[test]
fn a_resumed_sale_prices_new_items_at_current_prices() {
    for (before, after, expected) in [
        ("scan yogurt", "scan bread / scan bread / scan bread", 1000),
        ("scan bread", "", 150),
        ("scan bread", "scan yogurt", 250),
        ("scan bread", "scan bread", 450),
        ("scan bread", "scan bread / scan yogurt / void 3", 450),
        ("scan bread", "line 1 x 3", 900),
        ("scan bread", "scan book", 1220),
    ] {
        let mut lane = lane_with_one_day_sale();
        lane.run(&format!("{before} / suspend"));
        lane.now.unix_ms += 8 * DAY_MS;
        lane.assert_pays(&format!("resume S3-1 / {after} / cash"), expected);
    }
}

#[test]
fn a_resumed_sale_keeps_an_old_price_only_for_its_own_items() {
    let mut lane = Lane::after("in 103 7391 / scan bread / suspend");
    lane.reference.bread_before.push((BookVersion(6), usd(300)));
    lane.reference.version = BookVersion(6);
    lane.item_mut("bread").price = usd(400);
    lane.run("resume S3-1 / scan bread");
    let totals = lane.totals();
    assert_eq!(totals.total, usd(700));
    assert_eq!(
        (totals.promotions[0].name.as_str(), totals.discount),
        ("Earlier price", usd(100))
    );
    lane.run("cash / return 3-000001 1");
    assert_eq!(lane.totals().total, usd(-300));
}

#[test]
fn a_resumed_sale_uses_current_tax_rates() {
    let mut lane = Lane::after("in 103 7391 / scan 4006381333931");
    let total = lane.totals().total;
    // Pretend that the rate was lower when the item was scanned.
    lane.register.cart.as_mut().unwrap().lines[0].tax.rate = Rate::from_percent(1);
    lane.run("suspend / resume S3-1");
    assert_eq!(lane.totals().total, total);
}

#[test]
fn a_return_after_the_return_period_needs_a_manager() {
    let settings =
        r#"return_periods = [{ days = 2, items = { items = ["bread"] } }, { days = 30 }]"#;

    for (days, line, is_late) in [
        (2, 1, false),
        (3, 1, true),
        (30, 2, false),
        (31, 2, true),
        (730, 2, true),
    ] {
        let mut lane =
            Lane::after("in 102 7391 / scan bread / scan yogurt / cash").with_settings(settings);
        lane.now.unix_ms += days * DAY_MS;
        let command = format!("return 3-000001 {line}");
        if is_late {
            lane.assert_refusal_says(&command, "A later return needs a manager");
            lane.run(&format!("103: {command}"));
        } else {
            lane.run(&command);
        }
    }
}

#[test]
fn closing_the_store_after_midnight_ends_the_previous_day() {
    let mut lane = Lane::after("in 103 7391 / scan yogurt / cash");
    lane.now.unix_ms += 20 * HOUR_MS;
    lane.run("close day / close store");
    lane.now.unix_ms += 8 * HOUR_MS;
    check_day(&mut lane, "scan yogurt / cash", "2026-11-28");
}

#[test]
fn earlier_days_are_not_closed_while_a_lane_is_missing() {
    for (status, expected) in [
        (LaneDayStatus::Missing, &["2026-11-30"][..]),
        (LaneDayStatus::Open, &["2026-11-27", "2026-11-30"][..]),
    ] {
        let mut lane = Lane::after("in 103 7391 / scan yogurt / cash");
        lane.now.unix_ms += 3 * DAY_MS;
        lane.shared.lanes = vec![LaneAtClose {
            number: 1,
            name: "Front".to_owned(),
            status,
            totals: None,
        }];

        lane.run("scan yogurt / cash / close store 2026-11-30");
        let closed = Vec::from_iter(lane.shared.closed.iter().map(ToString::to_string));
        assert_eq!(closed, expected);
    }
}
