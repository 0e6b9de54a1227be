//! Data-driven sale scenarios, which run against a register or a whole lane process.
//!
//! A scenario has these keys:
//!
//! - `given`: the commands that set up the scenario, separated by `/`, in the syntax of [`crate::syntax`].
//! - `when`: the command under test.
//! - `check`: an item code. If set, the scenario runs a price check on this code instead of a command.
//! - `price`: the rows expected in the result of the price check.
//! - `then`: the expected events.
//! - `refused`, `hint`: the expected refusal message and hint.
//! - `cart`, `receipt`, `report`, `lane`: rows expected for the open sale, the last receipt, the period
//!   totals and the lane. A row that starts with `!` must be absent.
//! - `settings`: the store's settings, in the format of the settings file.
//! - `end_to_end`: the scenario can also run against a lane process. A lane process does not expose its period
//!   totals or its drawer contents. In training mode, it does not expose its real register either.
//!
//! Every scenario must have at least one expectation.

use catalog::Settings;
use i18n::without_store_tags;
use itertools::Itertools;
use model::{
    CartEvent, DrawerCountTotals, Event, PriceCheck, Receipt, Refusal, Register, Tally, Tender,
    Totals,
};
use serde::Deserialize;

use crate::syntax::format_event;
use crate::totals::{assert_receipt_balances, assert_totals_add_up};

/// The system that a scenario runs against.
pub trait ScenarioTarget {
    /// Executes a command written in the syntax of [`crate::syntax`].
    fn submit(&mut self, text: &str) -> Result<Vec<Event>, Refusal>;
    /// Returns the price of one unit of the item with this code.
    fn price_check(&mut self, code: &str) -> Result<PriceCheck, Refusal>;
    fn register(&self) -> Register;
    fn totals(&self) -> Option<Totals>;
    /// Returns a description of a violated invariant, if there is one.
    fn invariant_violation(&self) -> Option<String>;
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct File {
    pub scenario: Vec<SaleScript>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SaleScript {
    pub name: String,
    /// Whether the scenario can also run against a lane process.
    #[serde(default)]
    pub end_to_end: bool,
    #[serde(default)]
    pub settings: Settings,
    #[serde(default)]
    pub given: String,
    #[serde(default)]
    pub when: String,
    pub check: Option<String>,
    #[serde(default)]
    price: Vec<String>,
    then: Option<String>,
    pub refused: Option<String>,
    hint: Option<String>,
    #[serde(default)]
    cart: Vec<String>,
    #[serde(default)]
    receipt: Vec<String>,
    #[serde(default)]
    report: Vec<String>,
    #[serde(default)]
    lane: Vec<String>,
}

/// Runs a scenario and returns its failed expectations.
pub fn run(scenario: &SaleScript, target: &mut dyn ScenarioTarget) -> Vec<String> {
    let mut failures = Vec::new();
    let rows = [
        &scenario.price,
        &scenario.cart,
        &scenario.receipt,
        &scenario.report,
        &scenario.lane,
    ];
    let texts = [&scenario.then, &scenario.refused, &scenario.hint];
    if texts.iter().all(|text| text.is_none()) && rows.iter().all(|rows| rows.is_empty()) {
        failures.push("it expects nothing, so it cannot fail".to_owned());
    }
    for text in commands(&scenario.given) {
        if let Err(refusal) = target.submit(text) {
            failures.push(format!("given '{text}' was refused: {refusal}"));
            return failures;
        }
    }
    let before = target.register();
    let done = match &scenario.check {
        None => target.submit(&scenario.when),
        Some(code) => target.price_check(code).map(|check| {
            check_rows(&mut failures, "price", &scenario.price, &price(&check));
            Vec::new()
        }),
    };
    match done {
        Ok(events) => {
            let got = format_events(&events);
            check_text(&mut failures, "then", &scenario.then, &got);
            if scenario.refused.is_some() {
                failures.push(format!("it was not refused: {got}"));
            }
        }
        Err(refusal) => {
            let message = refusal.to_string();
            match &scenario.refused {
                Some(_) => check_text(&mut failures, "refused", &scenario.refused, &message),
                None => failures.push(format!("it was refused: {message}")),
            }
            check_text(&mut failures, "hint", &scenario.hint, refusal.hint());
            let mut after = target.register();
            after.wrong_pins.clone_from(&before.wrong_pins);
            if after != before {
                failures.push("the refusal changed the register".to_owned());
            }
        }
    }
    failures.extend(target.invariant_violation());
    check_state(&mut failures, scenario, target);
    failures
}

/// Compares the cart, the last receipt, the report and the lane with the scenario's expectations.
fn check_state(failures: &mut Vec<String>, scenario: &SaleScript, target: &dyn ScenarioTarget) {
    if !scenario.cart.is_empty() {
        let got = target.totals().map(|open| totals(&open));
        check_rows(failures, "cart", &scenario.cart, &got.unwrap_or_default());
    }
    let register = target.register();
    let got = register.last_receipt.as_deref().map(receipt);
    let got = got.unwrap_or_default();
    check_rows(failures, "receipt", &scenario.receipt, &got);
    let got = report(&register.period);
    check_rows(failures, "report", &scenario.report, &got);
    check_rows(failures, "lane", &scenario.lane, &register_rows(&register));
}

/// Formats events for comparison. Reservation events are omitted, because only a real lane journals them.
fn format_events(events: &[Event]) -> String {
    events
        .iter()
        .filter(|event| !matches!(event, Event::Cart(CartEvent::ReservationsHeld { .. })))
        .map(format_event)
        .join(" / ")
}

/// Splits a list of commands at each `/`.
pub fn commands(text: &str) -> impl Iterator<Item = &str> {
    text.split('/')
        .map(str::trim)
        .filter(|text| !text.is_empty())
}

fn check_text(failures: &mut Vec<String>, key: &str, expected: &Option<String>, got: &str) {
    let got = without_store_tags(got);
    if let Some(expected) = expected
        && *expected != got
    {
        failures.push(format!(
            "{key}:\n      expected {expected}\n      got      {got}"
        ));
    }
}

/// Checks that each expected row is present, or absent if it starts with `!`.
fn check_rows(failures: &mut Vec<String>, key: &str, expected: &[String], got: &[String]) {
    let got = Vec::from_iter(got.iter().map(|row| without_store_tags(row)));
    let differs = |row: &&String| match row.strip_prefix('!') {
        Some(absent) => got.iter().any(|got| got == absent),
        None => !got.contains(row),
    };
    for row in expected.iter().filter(differs) {
        let rows: String = got.iter().map(|row| format!("\n        {row}")).collect();
        failures.push(format!("{key}: '{row}' does not hold of{rows}"));
    }
}

fn totals(totals: &Totals) -> Vec<String> {
    assert_totals_add_up(totals);
    let mut rows = vec![
        format!("gross {}", totals.gross),
        format!("discount {}", totals.discount),
        format!("deposits {}", totals.deposits),
        format!("tax added {}", totals.tax_added),
        format!("tax included {}", totals.tax_included),
        format!("total {}", totals.total),
        format!("points {}", totals.points_total()),
    ];
    for p in &totals.promotions {
        rows.push(format!("{}: {}", p.name, p.amount));
    }
    for tax in &totals.taxes {
        let exempt = if tax.exempt { " exempt" } else { "" };
        rows.push(format!(
            "{} {}{exempt} of {}: {}",
            tax.name, tax.rate, tax.taxable, tax.amount
        ));
        for p in &tax.parts {
            rows.push(format!(
                "{} {} of {}: {}",
                p.name, p.rate, p.taxable, p.amount
            ));
        }
    }
    rows
}

fn price(check: &PriceCheck) -> Vec<String> {
    let mut rows = totals(&check.totals);
    assert_eq!(check.total, check.totals.total);
    rows.push(format!("{} at {}", check.item, check.unit_price));
    rows.push(format!("for {}", check.quantity));
    rows.push(format!("book {}", check.book));
    rows.push(match check.stock_milli {
        Some(milli) => format!("stock {milli}"),
        None => "stock unknown".to_owned(),
    });
    rows.extend(check.age_min.map(|years| format!("from {years}")));
    rows.extend(
        check
            .lines
            .iter()
            .skip(1)
            .map(|l| format!("with {}", l.item)),
    );
    for hint in &check.hints {
        rows.push(format!("more: {}", hint.name));
    }
    rows
}

fn receipt(receipt: &Receipt) -> Vec<String> {
    assert_receipt_balances(receipt);
    let mut rows = totals(&receipt.totals);
    rows.push(format!("number {}", receipt.id));
    rows.push(format!("day {}", receipt.day));
    rows.push(format!("cashier {}", receipt.cashier_name));
    rows.push(format!("change {}", receipt.change));
    rows.extend(receipt.customer.iter().map(|id| format!("customer {id}")));
    rows.extend(
        receipt
            .reference
            .iter()
            .map(|text| format!("reference {text}")),
    );
    let certificate = &receipt.detail.terms.customer_snapshot.exemption;
    rows.extend(certificate.iter().map(|text| format!("certificate {text}")));
    for text in &receipt.detail.notes {
        rows.push(format!("note {text}"));
    }
    if let Some(of) = &receipt.detail.voids {
        rows.push(format!(
            "voids {} by {}: {}",
            of.receipt, of.reason.by, of.reason.reason
        ));
    }
    for coupon in &receipt.detail.coupons_used {
        rows.push(format!("used {coupon}"));
    }
    for tender in &receipt.tenders {
        rows.push(format!("paid {} {}", tender.kind(), tender.amount()));
    }
    rows.extend(receipt.tenders.iter().filter_map(|tender| match tender {
        Tender::GiftCard {
            number, balance, ..
        } => Some(format!("gift card {} holds {balance}", number.expose())),
        Tender::Points {
            points, balance, ..
        } => Some(format!("points {points}, {balance} left")),
        _ => None,
    }));
    for line in &receipt.lines {
        let number = line.number;
        let detail = &line.detail;
        rows.push(format!("line {number}: {} {}", line.quantity, line.item));
        if line.unreceipted_return().is_some() {
            rows.push(format!("line {number} unreceipted"));
        }
        if let Some(serial) = &detail.marks.serial {
            rows.push(format!("line {number} serial {serial}"));
        }
        for note in &detail.notes {
            rows.push(format!("line {number} note {note}"));
        }
        // ISO dates can be compared as strings.
        let best = detail.marks.best_before.as_ref();
        let best = best.filter(|day| **day < receipt.day.to_string());
        rows.extend(best.map(|day| format!("line {number} past its best of {day}")));
        if let Some(card) = &detail.gift_card {
            rows.push(format!("line {number} loaded onto {}", card.expose()));
        }
        if let Some(id) = &detail.account {
            rows.push(format!("line {number} pays the account of {id}"));
        }
        for part in &detail.kit {
            rows.push(format!("line {number} holds {} {}", part.milli, part.item));
        }
        if detail.tare_grams != 0 {
            rows.push(format!("line {number} packing {}", detail.tare_grams));
        }
    }
    rows
}

fn report(tally: &Tally) -> Vec<String> {
    let mut rows = vec![
        format!("gross {}", tally.sales.gross),
        format!("discounts {}", tally.sales.discounts),
        format!("deposits {}", tally.sales.deposits),
        format!("tax {}", tally.sales.tax),
        format!("cash {}", tally.expected_cash_minor()),
        format!("prepaid {}", tally.prepaid),
    ];
    for (name, sum) in [
        ("receipts", tally.receipts),
        ("floats", tally.floats),
        ("drops", tally.drops),
        ("paid in", tally.paid_in),
        ("paid out", tally.paid_out),
        ("over and short", tally.over_short),
        ("tips", tally.tips),
        ("bottle returns", tally.bottle_returns),
        ("surcharges", tally.surcharges),
    ] {
        rows.push(format!("{name} {} × {}", sum.count, sum.amount));
    }
    let by_name = |sums: &model::Sums<model::TenderKind>| {
        model::Sums::from_iter(sums.iter().map(|(kind, sum)| (kind.to_string(), *sum)))
    };
    for (kind, sums) in [
        ("tender", &by_name(&tally.tenders)),
        ("department", &tally.departments),
        ("tax", &tally.taxes),
        ("taxed", &tally.taxable),
        ("exempt", &tally.exempt),
        ("tax of", &tally.tax_parts),
        ("taxed by", &tally.taxable_parts),
        ("promotion", &tally.promotions),
        ("hour", &tally.hours),
        (
            "prepayments refunded in",
            &by_name(&tally.refunded_prepayments),
        ),
        ("cashier", &tally.cashiers),
    ] {
        for (name, sum) in sums {
            rows.push(format!("{kind} {name}: {}", sum.amount));
        }
    }
    for (of, sum) in &tally.counts {
        let DrawerCountTotals {
            expected,
            counted,
            dropped,
            ..
        } = sum;
        let over = sum.over_short();
        rows.push(format!(
            "counted {of}: {counted} of {expected}, {over}, dropped {dropped}"
        ));
    }
    for (name, count) in [
        ("voided sales", tally.voided_sales),
        ("voided lines", tally.voided_lines),
        ("price overrides", tally.price_overrides),
        ("tax overrides", tally.tax_overrides),
        ("suspended", tally.suspended),
        ("resumed", tally.resumed),
        ("approvals", tally.approvals),
        ("no sales", tally.no_sales),
        ("canceled payments", tally.canceled_payments),
        ("drawer openings", tally.drawer_openings),
    ] {
        rows.push(format!("{name} {count}"));
    }
    rows
}

fn register_rows(register: &Register) -> Vec<String> {
    let mut rows = vec![match &register.cashier {
        Some(cashier) => format!("{} is signed in", cashier.name),
        None => "nobody is signed in".to_owned(),
    }];
    match &register.cart {
        Some(cart) => {
            rows.push(format!("a sale of {} lines", cart.live_lines().count()));
            let paid = cart
                .amount_paid()
                .map_or("nothing".to_owned(), |paid| paid.to_string());
            rows.push(format!("paid {paid}"));
        }
        None => rows.push("no sale".to_owned()),
    }
    if let Some(open) = &register.cards.in_flight {
        rows.push(format!("card {} is asked", open.request.number));
    }
    rows.extend(
        register
            .cards
            .deferred
            .keys()
            .map(|n| format!("card {n} is left")),
    );
    rows.push(match &register.drawer {
        Some(drawer) => format!(
            "{} in the drawer of {}",
            register.contents.cash_minor, drawer.assigned
        ),
        None => "no drawer".to_owned(),
    });
    for (of, minor) in &register.contents.others {
        rows.push(format!("{minor} of {of} in the drawer"));
    }
    rows.push(match &register.day {
        Some(day) => format!("day {day} is open"),
        None => "no day is open".to_owned(),
    });
    rows.push(format!("{} receipts", register.receipts));
    let Some(training) = &register.training else {
        rows.push("not in training".to_owned());
        return rows;
    };
    rows.push("in training".to_owned());
    assert!(training.register.is_training && training.register.training.is_none());
    let inner = register_rows(&training.register);
    rows.extend(inner.iter().map(|row| format!("training: {row}")));
    if let Some(receipt) = &training.register.last_receipt {
        assert!(receipt.detail.training);
        rows.push(format!("training: receipt {} marked", receipt.id));
    }
    rows
}

/// Loads all scenarios, grouped by file name. They are written for lane 3, so the numbers of their receipts,
/// tickets and customers are adapted to `lane_number`.
pub fn load_for_lane(lane_number: u32) -> Vec<(String, Vec<SaleScript>)> {
    let dir = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../domain/sale/tests/scenarios"
    );
    let paths = std::fs::read_dir(dir).expect("the scenario directory exists");
    paths
        .map(|entry| entry.unwrap().path())
        .sorted()
        .map(|path| {
            let name = path.file_name().unwrap().to_string_lossy().into_owned();
            let text = std::fs::read_to_string(path)
                .expect("a scenario file can be read")
                .replace("3-0", &format!("{lane_number}-0"))
                .replace("S3-", &format!("S{lane_number}-"))
                .replace("K3-", &format!("K{lane_number}-"));
            let file: File =
                toml::from_str(&text).unwrap_or_else(|error| panic!("{name}: {error}"));
            (name, file.scenario)
        })
        .collect()
}

/// Formats a human-readable failure report.
pub fn format_failure(file: &str, scenario: &SaleScript, failures: &[String]) -> String {
    format!(
        "\n{file}: {}\n  given {}\n  when  {}\n    {}\n",
        scenario.name,
        scenario.given,
        scenario.when,
        failures.join("\n    ")
    )
}
