//! Tests of a day's beginning and end: floats, counts, the safe, recounts and the day that is closed.

use std::collections::BTreeMap;

use itertools::Itertools;
use model::{AccountClass, DrawerKey, Posting};
use testkit::assert_refused;
use testkit::journals::usd;

use crate::fixture::Lane;

const HOUR_MS: u64 = 3_600_000;

/// Runs a script as the manager. `+N` lets N hours pass, starting at 5:00 on November 27. Bread costs 3.00.
fn lane_after(script: &str) -> Lane {
    let mut lane = Lane::after("in 103 7391");
    for step in script.split(" / ") {
        match step.strip_prefix('+') {
            Some(hours) => lane.now.unix_ms += hours.parse::<u64>().unwrap() * HOUR_MS,
            None if step == "sell" => lane.run("scan bread / cash"),
            None => lane.run(step),
        }
    }
    lane
}

fn lane_accepting_euros(script: &str) -> Lane {
    lane_after(script).with_settings("foreign_cash = [{ currency = 'EUR', rate = '1.25' }]")
}

/// Compares each day's net debits to the accounts that cash moves between.
#[track_caller]
fn check(script: &str, expected: &str) {
    use AccountClass::{Bank, Cash, ChangeFund, Checks, OverShort, PaidIn, PaidOut, Safe, Tips};

    let mut debits = BTreeMap::new();
    for event in lane_after(script).journal {
        assert_eq!(event.validate(), Ok(()));
        let Some(dated) = event.postings() else {
            continue;
        };
        for (account, debit) in dated.postings.iter().flat_map(Posting::debits) {
            *debits.entry((dated.day, account.class())).or_insert(0) += debit;
        }
    }

    debits.retain(|(_, class), debit| {
        *debit != 0
            && [
                Bank, Cash, ChangeFund, Checks, OverShort, PaidIn, PaidOut, Safe, Tips,
            ]
            .contains(class)
    });
    let mut rows = debits
        .iter()
        .map(|((day, class), debit)| format!("{} {} {debit}", &day.to_string()[8..], class.name()));
    assert_eq!(rows.join(", "), expected, "{script}");
}

#[test]
fn a_float_comes_from_the_safe_and_the_takings_go_there() {
    let three_days = |day: &str| [&format!("{day} / close day / z / +24")[..]; 3].join(" / ");
    check(
        &three_days("drawer 200 / sell / count 203x1"),
        "27 change-fund 20000, 27 safe -19700, 28 safe 300, 29 safe 300",
    );
    check(
        &three_days("drawer 200 / sell / count 203x1 stays 0"),
        "27 safe 300, 28 safe 300, 29 safe 300",
    );

    check(
        "drawer 200 / count 200x1 / +24 / drawer 500 / count 500x1 stays 200",
        "27 change-fund 20000, 27 safe -20000",
    );
    check(
        "drawer 200 / drop 150 / count 50x1",
        "27 change-fund 5000, 27 safe -5000",
    );
}

#[test]
fn every_movement_changes_only_its_source_and_its_destination() {
    let places = ["drawer", "safe", "bank", "tips", "expense", "income"];
    let accounts = ["cash", "safe", "bank", "tips", "paid-out", "paid-in"];

    for ((from, source), (to, target)) in itertools::iproduct!(
        places.into_iter().zip(accounts),
        places.into_iter().zip(accounts)
    ) {
        let mut lane = lane_after("drawer 200");
        let command = format!("move 7.77 {from} {to} errand");
        if from == to || !places[..2].iter().any(|own| [from, to].contains(own)) {
            lane.assert_refusal_says(&command, "two different places");
            continue;
        }

        lane.run(&command);
        let postings = lane.journal.last().unwrap().postings().unwrap().postings;
        let debits = postings.iter().flat_map(Posting::debits);
        let debits =
            BTreeMap::from_iter(debits.map(|(account, debit)| (account.class().name(), debit)));
        assert_eq!(debits, [(source, -777), (target, 777)].into(), "{command}");

        let register = &lane.register;
        assert_eq!(
            register.period.expected_cash_minor(),
            register.contents.cash_minor,
            "{command}"
        );
    }
}

#[test]
fn the_safe_needs_a_manager_and_a_drawer_does_not_need_to_be_open() {
    for command in ["move 5 safe bank", "move 5 safe expense rent", "safe 100"] {
        Lane::after("in 102 7391").assert_refusal_says(command, "needs a manager");
        assert!(!lane_after(command).journal.last().unwrap().opens_drawer());
    }
}

#[test]
fn a_z_report_shows_what_stays_after_the_last_shift() {
    let lane =
        lane_after("drawer 200 / sell / count 203x1 / drawer 200 / sell / count 203x1 stays 150");
    assert_eq!(lane.register.period.cash_stays, 15_000);
}

#[test]
fn a_drawer_is_counted_on_the_day_that_it_served() {
    let short = |day| format!("{day} safe 200, {day} over-short 100");
    let count = "count 202x1 stays 0";
    check(&format!("drawer 200 / sell / +19 / {count}"), &short(27));
    check(
        "drawer 200 / sell / +27 / drop 1 / count 201x1 stays 0",
        &short(27),
    );
    check(&format!("sell / +19 / drawer 200 / {count}"), &short(27));
    check("drawer 0 / +30 / sell / count 2x1", &short(28));
    check("drawer 0 / close store / sell / count 2x1", &short(28));

    for later in ["+0", "+24", "+168"] {
        check(
            &format!("drawer 200 / sell / close store / {later} / count 2020x1 / {count}"),
            &short(27),
        );
    }
}

#[test]
fn the_cash_refunds_of_a_receipt_are_rounded_as_a_whole() {
    for (step, price) in itertools::iproduct!([5, 10], [1, 101, 102, 103, 104, 105, 108]) {
        let mut lane =
            lane_after("drawer 200").with_settings(&format!("cash_rounding_minor = {step}"));
        lane.item_mut("bread").price = usd(price);

        lane.run("scan bread x 20 / cash");
        for _ in 0..20 {
            lane.run("return 3-000001 1 x 1 / cash");
            assert_eq!(lane.register.contents.cash_minor % step, 0);
        }
        assert_eq!(
            lane.register.contents.cash_minor, 20_000,
            "{price} in steps of {step}"
        );
    }
}

#[test]
fn a_missing_voucher_is_short_by_what_it_was_booked_at() {
    check(
        "drawer 0 / scan bread / with voucher V1 5 / count",
        "27 paid-in -200, 27 over-short 500",
    );
}

#[test]
fn a_missing_check_is_short() {
    let paid = "drawer 0 / scan bread / with check 1001";
    check(&format!("{paid} / count"), "27 over-short 300");
    check(
        &format!("{paid} / count / count check:3x1"),
        "27 checks 300",
    );
    check(&format!("{paid} / drop 3 check / count"), "27 checks 300");
}

#[test]
fn money_that_no_sale_took_does_not_offset_a_shortage() {
    for invented in ["check:90x1", "voucher:90x1", "EUR:72x1"] {
        let mut lane = lane_accepting_euros("drawer 207 / sell");
        lane.run(&format!("count 120x1 {invented}"));

        let count = lane.register.last_count.as_ref().unwrap();
        assert_eq!(count.over_minor(), -9000, "{invented}");
        assert_eq!(lane.register.period.over_short.amount, -9000, "{invented}");
    }

    check("drawer 0 / sell / count check:3x1", "27 over-short 300");
    check(
        "drawer 0 / scan bread / with check 1001 / count voucher:3x1",
        "27 over-short 300",
    );
}

#[test]
fn a_drop_cannot_exceed_what_the_drawer_holds_of_its_kind() {
    let mut lane = lane_accepting_euros("drawer 200 / scan bread / with check 1001");
    for excess in ["200.01", "3.01 check", "1 voucher", "1 EUR"] {
        lane.assert_refusal_says(&format!("drop {excess}"), "is more than");
    }
    lane.run("drop 3 check");
}

#[test]
fn no_starting_cash_hides_a_shortage() {
    let night = "drawer 100 / count 100x1 / close day / z / +24";
    for morning in [
        "sell",
        "drawer 100 / sell",
        "drawer 50 / sell",
        "sell / drawer 50",
        "sell / z",
    ] {
        check(
            &format!("{night} / {morning} / count 53x1 stays 53"),
            "27 change-fund 10000, 27 safe -10000, 28 change-fund -4700, 28 over-short 5000",
        );
    }

    let mut first_day = Lane::after("in 101 7391 / scan bread / cash");
    first_day.assert_refusal_says("drawer 50", "needs a manager");
}

#[test]
fn a_drawer_with_an_unconfirmed_float_is_counted_before_the_day_is_closed() {
    let night = "drawer 100 / count 100x1 / close day / z / +24";
    let mut lane = lane_after(&format!("{night} / sell"));
    assert_refused!(lane.submit("close day"), DrawerOpen);
    lane.run("count 103x1 / close day");

    for needs_no_count in [night, "sell", "sell / count 3x1 / sell"] {
        let mut lane = lane_after(needs_no_count);
        assert!(lane.submit("close day").is_ok(), "{needs_no_count}");
    }
}

#[test]
fn a_manager_recounts_until_the_day_is_closed() {
    let mistyped = "drawer 200 / sell / drop 3 / count 20x100";
    check(
        &format!("{mistyped} / count 20x1 / +20 / count 20x10"),
        "27 change-fund 20000, 27 safe -19700",
    );

    lane_after(&format!("{mistyped} / out / in 102 7391"))
        .assert_refusal_says("count 20x10", "needs a manager");
    for close in ["close day", "z", "close store"] {
        let mut lane = lane_after(&format!("{mistyped} / {close}"));
        assert_refused!(lane.submit("count 20x10"), NoDrawer);
    }
}

#[test]
fn a_count_after_a_card_sale_does_not_replace_the_earlier_one() {
    let by_card = "scan bread / with card / terminal approves";
    let lane = lane_after(&format!(
        "drawer 200 / sell / count 203x1 / {by_card} / count 200x1"
    ));

    assert_eq!(lane.register.period.over_short.amount, 0);
    assert_eq!(
        lane.register.period.counts[&DrawerKey::Cash(money::Currency::USD)].removed,
        300
    );
}

#[test]
fn closing_the_store_ends_the_day_that_was_traded_and_forgotten_ones() {
    for (script, expected) in [
        ("sell / +27 / close day", "27"),
        ("sell / +27 / close day / z", "27"),
        ("sell / +27 / drawer 0 / count / close day / z", "27"),
        ("sell / z / +75", "27"),
        (
            "sell / close day / z / close store / +24 / drawer 0 / count / close day / z",
            "27 28",
        ),
        ("sell / +24 / sell / +24 / sell / +10", "27 28 29"),
        ("sell / +24 / sell / +19 / sell", "27 28"),
    ] {
        let mut lane = lane_after(&format!("{script} / close store"));
        let mut closed = lane
            .shared
            .closed
            .iter()
            .map(|day| day.to_string()[8..].to_owned());
        assert_eq!(closed.join(" "), expected, "{script}");
        assert_refused!(lane.submit("close store"), StoreClosed);
    }
}

#[test]
fn correcting_a_deposit_changes_only_the_drawer_that_took_it() {
    // The deposit was really paid by card, so only the float and the balance are ever in the drawer.
    for between in [
        "resume S3-1",
        "resume S3-1 / suspend / resume S3-2",
        "count 200x1 / drawer 200 / resume S3-1",
        "resume S3-1 / suspend / count 200x1 / drawer 200 / resume S3-2",
    ] {
        let mut lane = lane_after("drawer 200 / scan bread / cash 1 / suspend")
            .with_settings("standalone_terminal = true");
        lane.run(between);
        lane.run("cash / correct 3-000001 cash standalone-card no 1 wrong key");

        assert_eq!(lane.register.contents.cash_minor, 20_200, "{between}");
    }
}

#[test]
fn a_payment_type_that_is_corrected_after_the_count_settles_the_shortage() {
    const CORRECT: &str = "correct 3-000001 cash standalone-card wrong key";

    // Each case has the steps between the count and the correction, and those after the correction.
    for (between, after) in [
        ("", ""),
        ("", "count 200x1"),
        ("count 200x1", ""),
        ("sell", "count 203x1"),
        ("sell / count 203x1", "count 203x1"),
    ] {
        let mut lane = lane_after("drawer 200 / sell / count 200x1")
            .with_settings("standalone_terminal = true");
        let steps = [between, CORRECT, after]
            .into_iter()
            .filter(|steps| !steps.is_empty())
            .join(" / ");
        lane.run(&steps.replace("sell", "scan bread / cash"));
        assert!(lane.journal.iter().all(|event| event.validate().is_ok()));

        let postings = lane
            .journal
            .iter()
            .filter_map(model::Event::postings)
            .flat_map(|dated| dated.postings);
        let postings = Vec::from_iter(postings);
        for class in [AccountClass::OverShort, AccountClass::Cash] {
            let debits = postings
                .iter()
                .flat_map(Posting::debits)
                .filter(|(account, _)| account.class() == class);
            assert_eq!(
                debits.map(|(_, debit)| debit).sum::<i64>(),
                0,
                "{steps}: {class:?}"
            );
        }

        let counts = lane.register.period.counts.values();
        assert_eq!(
            counts.map(|count| count.over_short()).sum::<i64>(),
            0,
            "{steps}"
        );
    }
}
