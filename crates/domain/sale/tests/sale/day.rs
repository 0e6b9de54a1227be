//! Tests of store operations other than selling: approvals, notes, suspended sales, the drawer, the business
//! day and reports.

use catalog::{Permission, Role, Settings};
use model::{DrawerEvent, DrawerKey, Event, LaneAtClose, LaneDayStatus, Tally, TenderKind};
use testkit::assert_refused;

use crate::commands::{ADA, MILK, check, refuse};
use crate::fixture::Lane;
use crate::properties::tally_of;

const DRAWER: &str = "in 103 7391 / drawer 100";

#[test]
fn refuses_invalid_approvals() {
    refuse(MILK, "101: price 1 1.50", "That needs a supervisor");
    refuse(MILK, "102: in 102 7391", "cannot be approved");
    refuse("", "102: scan 4011", "No one is signed in");
    // If the approved command is refused, the approval is not journaled.
    refuse(MILK, "102: price 9 1.50", "no line 9");
}

#[test]
fn permissions_are_configurable() {
    let mut lane = Lane::after(MILK);
    let permissions = &mut lane.reference.settings.permissions;
    permissions.insert(Permission::OverridePrice, Role::Cashier);
    permissions.insert(Permission::VoidLine, Role::Supervisor);
    permissions.insert(Permission::VoidSale, Role::Manager);
    permissions.insert(Permission::ChangeQuantity, Role::Supervisor);
    lane.run("price 1 1.50");
    for (command, message) in [
        ("void 1", "needs a supervisor"),
        ("line 1 x 2", "needs a supervisor"),
        ("void sale", "needs a manager"),
    ] {
        lane.assert_refusal_says(command, message);
    }
    lane.run("102: void 1 / 103: void sale");
}

#[test]
fn tax_override_needs_a_reason() {
    check(
        MILK,
        "102: tax 1 food medical",
        "102 approved override-tax / line 1 now taxed food",
    );
    refuse(MILK, "102: tax 1 food", "A reason is required");
    refuse(MILK, "102: tax 2 food why", "no line 2");
    let lane = Lane::after("in 101 7391 / scan 4006381333931 / 102: tax 1 food medical");
    assert_eq!(lane.totals().total.minor(), 199);
    let line = &lane.cart().lines[0];
    assert_eq!(line.detail.tax_override.as_ref().unwrap().reason, "medical");
}

#[test]
fn adds_notes_to_a_line_or_a_sale() {
    check(MILK, "note 1 for Grace", "line 1 noted: for Grace");
    check(MILK, "note collect at five", "noted: collect at five");
    refuse(MILK, "note 7 lost", "no line 7");
    refuse(ADA, "note hello", "no open sale");
}

#[test]
fn tickets_are_numbered_separately_from_receipts() {
    let suspended = "in 101 7391 / scan 4006381333931 / suspend";
    refuse(suspended, "resume 3-000001", "No sale on hold");
    // Tickets are numbered sequentially, regardless of sales in between.
    check(
        "in 101 7391 / scan yogurt / suspend / scan yogurt / cash / scan book",
        "suspend",
        "S3-2 suspended, 1 lines",
    );
}

#[test]
fn resumes_a_partly_paid_sale() {
    let suspended = "in 101 7391 / scan 4006381333931 / cash 1 / suspend / scan yogurt / cash";
    let mut lane = Lane::after(suspended);
    let receipt = lane.complete_sale("scan S3-1-00000000 / cash 1.15");
    assert_eq!(receipt.totals.total.minor(), 215);
    assert_eq!(receipt.tenders.len(), 2);
    assert_eq!(receipt.cart.number, 1);
}

#[test]
fn resumes_a_sale_on_another_lane() {
    let first = Lane::after("in 101 7391 / scan 4006381333931 / cash 1 / suspend");
    let mut second = Lane::after("in 102 7391");
    second.shared = first.shared;
    let receipt = second.complete_sale("resume S3-1 / cash");
    assert_eq!(receipt.totals.total.minor(), 215);
    assert_eq!(receipt.cashier_name, "Barbara");
}

#[test]
fn cash_on_a_suspended_sale_stays_in_its_original_drawer() {
    let check = |script: &str, second_minor: i64| {
        let suspended = "in 101 7391 / drawer 100 / scan 4006381333931 / cash 1 / suspend";
        let first = Lane::after(suspended);
        let mut second = Lane::after("in 102 7391 / drawer 50");
        let [in_first, in_second] =
            [&first, &second].map(|lane| lane.register.period.expected_cash_minor());
        assert_eq!((in_first, in_second), (10_100, 5_000), "{script}");
        second.shared = first.shared;
        second.run(script);
        for (register, expected) in [(first.register, 10_100), (second.register, second_minor)] {
            let drawer = register.contents.cash_minor;
            assert_eq!(
                (drawer, register.period.expected_cash_minor()),
                (expected, expected),
                "{script}"
            );
        }
    };
    // The total is 2.15. The customer has already paid 1.00 into the first lane's drawer.
    check("resume S3-1 / cash", 5_115);
    check("resume S3-1 / take back / void sale", 4_900);
    check("resume S3-1 / suspend", 5_000);
}

#[test]
fn drawer_commands_check_their_input() {
    refuse(ADA, "drawer x", "not an amount");
    refuse(ADA, "drawer -1", "negative");
    refuse(DRAWER, "pay in 5", "A reason is required");
    refuse(DRAWER, "drop 0", "cannot be zero");
    refuse(ADA, "count 20x4", "No drawer is in use");
    check(
        ADA,
        "102: no sale change",
        "102 approved no-sale / no sale by 102: change",
    );
    refuse(ADA, "102: no sale", "A reason is required");
    refuse(MILK, "102: no sale change", "A sale is open");
}

#[test]
fn drawer_count_reports_over_and_short() {
    let mut lane = Lane::after(DRAWER);
    lane.run("scan 4006381333931 / cash 20 / drop 50 / pay in 5 change / pay out 1.15 stamps");
    // The drawer should hold 56.00: 100.00 at opening + 2.15 sale − 50.00 drop + 5.00 paid in − 1.15 paid
    // out.
    assert_eq!(
        lane.events_of("count 50x1 5x1 1x1")[0],
        "counted 56.00 of 56.00"
    );
    assert_eq!(lane.register.drawer, None);
    let sums = &lane.register.period;
    assert_eq!(sums.expected_cash_minor(), 5600);
    assert_eq!((sums.over_short.count, sums.over_short.amount), (1, 0));
}

#[test]
fn hides_the_expected_drawer_contents() {
    let lane = Lane::after(&format!("{DRAWER} / scan yogurt / with check 1001"));
    let drawer = &lane.register.contents;
    assert_eq!(
        (
            drawer.cash_minor,
            drawer.others[&DrawerKey::Paper(TenderKind::Check)]
        ),
        (10_000, 100)
    );
    let shown = lane.register.redacted().contents;
    assert_eq!((shown.cash_minor, shown.others.len()), (0, 0));
    let shown = lane.register.redacted();
    assert_eq!(*shown.period, Tally::default());
}

#[test]
fn drawer_can_be_restricted_to_its_assigned_cashier() {
    let mut lane = Lane::after("in 102 7391 / drawer 100 / assign 101 / scan 4006381333931");
    lane.reference.settings.drawer_per_cashier = true;
    assert_eq!(lane.refusal("cash"), "The drawer is assigned to 101.");
    lane.run("void sale / assign 102 / scan 4006381333931 / cash");
}

#[test]
fn a_business_day_is_opened_and_closed() {
    refuse(ADA, "open day", "needs a supervisor");
    check(
        "in 103 7391",
        "close day",
        "day 2026-11-27 closed, 0 unreplicated",
    );
}

#[test]
fn closes_the_store_despite_missing_lanes() {
    let mut lane = Lane::after("in 103 7391");
    let status = [
        LaneDayStatus::Closed,
        LaneDayStatus::Open,
        LaneDayStatus::Missing,
    ];
    let lanes = (1..).zip(status).map(|(number, status)| LaneAtClose {
        number,
        name: format!("Lane {number}"),
        status,
        totals: None,
    });
    lane.shared.lanes = lanes.collect();
    assert_eq!(
        lane.events_of("close store")[0],
        "store closed 2026-11-27 by 103, 0 unreplicated, lane 1 Closed, lane 2 Open, lane 3 Missing"
    );
}

#[test]
fn a_z_report_ends_a_period() {
    let mut lane = Lane::after("in 103 7391 / scan yogurt / cash / scan book / cash");
    assert_eq!(lane.events_of("z")[0], "Z 1: 2 receipts, 1170");
    assert_eq!(*lane.register.period, Tally::default());
    lane.run("scan yogurt / cash");
    assert_eq!(lane.events_of("z")[0], "Z 2: 1 receipts, 100");
    refuse(MILK, "103: z", "A sale is open");
}

/// Regression test for a bug found by `register_stays_consistent_under_any_commands`: the approval for a Z
/// report was not counted in any report.
#[test]
fn the_approval_of_a_report_is_in_that_report() {
    let lane = Lane::after("in 101 7391 / scan yogurt / cash / 103: z");
    let report = lane.journal.iter().find_map(|event| match event {
        Event::Drawer(DrawerEvent::ReportedZ { report, .. }) => Some(report),
        _ => None,
    });
    assert_eq!(report.unwrap().approvals, 1);
    assert_eq!(lane.register.period.approvals, 0);
}

#[test]
fn report_includes_every_total() {
    let mut lane = Lane::after("in 102 7391 / customer 700 / age 21 / scan 96385074");
    lane.run("scan yogurt x 3 / scan 036000291452 x 2 / scan book / price 4 10.70 / cash 50");
    lane.run("scan yogurt / void 1 / void sale / no sale change");
    let sums = &lane.register.period;
    let receipt = lane.receipt();
    let total = receipt.totals.total.minor();
    assert_eq!((sums.receipts.count, sums.receipts.amount), (1, total));
    assert_eq!(sums.hours["05"].amount, total);
    assert_eq!(sums.cashiers["102"].amount, total);
    assert_eq!(sums.tenders[&TenderKind::Cash].amount, total);
    assert_eq!(sums.departments["wine"].amount, 1080);
    assert_eq!(sums.departments["grocery"].amount, 250 + 300 + 1000);
    assert_eq!(
        sums.taxes["standard 8%"].amount,
        receipt.totals.tax_added.minor()
    );
    assert_eq!(sums.taxable["vat 7%"].amount, 1000);
    assert_eq!(sums.promotions["three-yogurts"].amount, 50);
    assert_eq!(sums.sales.deposits, 50);
    let counts = (
        sums.voided_sales,
        sums.voided_lines,
        sums.price_overrides,
        sums.no_sales,
    );
    assert_eq!(counts, (1, 1, 1, 1));
}

/// For any partition of a journal, the tallies of the parts add up to the tally of the whole.
#[test]
fn partial_tallies_add_up_to_the_whole() {
    let mut lane = Lane::after("in 103 7391 / drawer 100");
    for round in 0..20 {
        lane.run("scan yogurt x 3 / scan 4011 x 0.455 / cash 20 / pay in 1 why / 102: no sale why");
        if round % 3 == 0 {
            lane.run("scan book / suspend / drop 5");
        }
    }
    let whole = tally_of(&lane.journal);
    assert_eq!(*lane.register.period, whole);
    for parts in [2, 3, 7] {
        let mut tallies = vec![Tally::default(); parts];
        for (place, event) in lane.journal.iter().enumerate() {
            tallies[place % parts].add(event);
        }
        let mut sum = Tally::default();
        tallies.iter().for_each(|part| sum.merge(part));
        assert_eq!(sum, whole, "{parts} parts");
    }
    let counted = lane.journal.iter().filter(|e| Tally::counts(e));
    assert!(counted.count() > 60);
    assert_eq!(
        lane.register.contents.cash_minor,
        whole.expected_cash_minor()
    );
}

#[test]
fn handing_back_the_payments_of_a_sale_that_was_taken_over_is_a_refund() {
    let mut lane = Lane::after(ADA);
    lane.offer_takeover(&Lane::after("in 101 7391 / scan book / cash 4"), 4, false);
    lane.run("take over 2");
    for command in ["take back", "untender 1", "void sale"] {
        assert!(lane.submit(command).is_err(), "{command}");
    }
    assert_eq!(
        lane.events_of("102: take back")[1],
        "refunded cash 4.00 by 102"
    );
    assert_eq!(lane.register.period.expected_cash_minor(), -400);
}

#[test]
fn the_default_limits_suit_the_currency() {
    let settings = Settings {
        currency: "JPY".parse().unwrap(),
        ..Settings::default()
    };
    assert_eq!(settings.unverified_limit().to_string(), "20000");
}

#[test]
fn closing_late_ends_the_day_on_which_the_lane_sold() {
    // Times are in hours since the start of November 27.
    let check = |sales: &[u64], close: u64, expected: &str| {
        let mut lane = Lane::after("in 103 7391");
        let hour = u64::try_from(lane.now.to_civil().hour()).unwrap();
        let midnight_ms = lane.now.unix_ms - hour * 3_600_000;
        for hour in sales {
            lane.now.unix_ms = midnight_ms + hour * 3_600_000;
            lane.run("scan bread / cash");
        }
        lane.now.unix_ms = midnight_ms + close * 3_600_000;
        let closed = &lane.events_of("close day")[0];
        assert!(closed.contains(expected), "{sales:?}, {close}: {closed}");
    };
    check(&[12], 22, "2026-11-27");
    check(&[12, 24], 25, "2026-11-27");
    check(&[12], 24 + 8, "2026-11-27");
    check(&[12, 24 + 12], 24 + 22, "2026-11-28");
    check(&[24 + 2], 24 + 3, "2026-11-28");
}

#[test]
fn uncounted_cash_is_hidden_from_the_cashier() {
    let lane = Lane::after("in 101 7391 / scan bread / cash");
    assert_eq!(lane.register.contents.cash_minor, 300);
    assert_eq!(lane.register.redacted().contents.cash_minor, 0);
}

#[test]
fn an_offline_takeover_needs_a_manager_only_if_the_customer_may_have_paid() {
    for (sale, has_card, needs_manager) in [
        ("in 101 7391 / scan book", false, false),
        ("in 101 7391 / scan book", true, true),
        ("in 101 7391 / scan book / cash 4", false, true),
    ] {
        let mut lane = Lane::after(ADA);
        lane.is_offline = true;
        lane.offer_takeover(&Lane::after(sale), 4, has_card);

        let taken = lane.submit("take over 2");
        if needs_manager {
            assert_refused!(taken, RiskNeeded);
        } else {
            assert!(taken.is_ok(), "{taken:?}");
        }
    }
}
