//! Runs the scenarios in `tests/scenarios/*.toml` against the register. See `testkit::scenario` for the
//! format. After each scenario, the register must equal the fold of its journal.

use catalog::Settings;
use testkit::scenario::{File, SaleScript, format_failure, load_for_lane, run};

use crate::fixture::Lane;

/// The minimum number of scenarios, to catch files that fail to load.
const SCENARIOS_MIN: usize = 150;

fn run_on_register(scenario: &SaleScript) -> Vec<String> {
    let mut lane = Lane::new();
    lane.reference.settings = scenario.settings.clone();
    run(scenario, &mut lane)
}

#[test]
fn all_scenarios_pass() {
    let mut failures = Vec::new();
    let mut names = Vec::new();
    let mut end_to_end = 0;
    for (file, scenarios) in load_for_lane(3) {
        for scenario in &scenarios {
            let wrong = run_on_register(scenario);
            end_to_end += usize::from(scenario.end_to_end);
            if !wrong.is_empty() {
                failures.push(format_failure(&file, scenario, &wrong));
            }
            names.push(scenario.name.clone());
        }
    }
    assert!(
        failures.is_empty(),
        "{} scenarios fail:\n{}",
        failures.len(),
        failures.concat()
    );
    let count = names.len();
    assert!(count >= SCENARIOS_MIN, "only {count} scenarios were found");
    assert!(
        10 * end_to_end >= count,
        "only {end_to_end} of {count} scenarios can run end to end"
    );
    names.sort();
    names.dedup();
    assert_eq!(names.len(), count, "scenario names must be unique");
}

#[test]
fn runner_reports_failed_expectations() {
    let check = |setup: &str, text: &str, expected: &str| {
        let file: File =
            toml::from_str(&format!("[[scenario]]\nname = 'x'\n{setup}{text}")).unwrap();
        let wrong = run_on_register(&file.scenario[0]).join("\n");
        assert!(wrong.contains(expected), "{setup}{text}: {wrong}");
    };
    let when = "given = 'in 101 7391'\nwhen = 'scan yogurt'\n";
    check(when, "", "it expects nothing");
    check(when, "then = 'out'", "expected out");
    check(when, "refused = 'no'", "it was not refused");
    check(
        when,
        "cart = ['total 2.00']",
        "'total 2.00' does not hold of",
    );
    check(
        when,
        "cart = ['!total 1.00']",
        "'!total 1.00' does not hold of",
    );
    check(when, "receipt = ['total 1.00']", "does not hold of");
    check(when, "report = ['receipts 1 × 100']", "does not hold of");
    check(when, "lane = ['no sale']", "does not hold of");
    let price_check = "check = 'yogurt'\n";
    check(price_check, "", "it expects nothing");
    check(
        price_check,
        "price = ['total 2.00']",
        "'total 2.00' does not hold of",
    );
    check(price_check, "refused = 'no'", "it was not refused");
    let refused = "when = 'scan yogurt'\n";
    check(
        refused,
        "then = 'line 1'",
        "it was refused: No one is signed in",
    );
    check(
        refused,
        "refused = 'A sale is open.'",
        "expected A sale is open",
    );
    check(
        refused,
        "refused = 'No one is signed in at this register.'\nhint = 'Wait.'",
        "expected Wait.",
    );
    check(
        "given = 'out'\nwhen = 'out'\n",
        "then = 'out'",
        "given 'out' was refused",
    );
    assert!(
        toml::from_str::<File>("[[scenario]]\nname = 'x'\nwhen = 'out'\nthan = 'out'").is_err()
    );
}

/// The default settings shown in the manual match the real defaults.
#[test]
fn manual_shows_the_default_settings() {
    let guide = include_str!(concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../../node/docs/reference/returns.md"
    ));
    let written = guide.split("```toml\n").nth(1).unwrap();
    let written = written.split("```").next().unwrap();
    let documented: Settings = toml::from_str(written).unwrap();
    let defaults = Settings::default();
    let limits = |settings: &Settings| {
        let of = &settings.unreceipted_returns;
        let usd = settings.currency;
        (
            of.return_limit_minor(usd),
            of.daily_limit_minor(usd),
            of.cash_limit_minor(usd),
            of.tenders.clone(),
        )
    };
    assert_eq!(limits(&documented), limits(&defaults));
    let action = catalog::Permission::ReturnUnreceipted;
    assert_eq!(
        documented.required_role(action),
        defaults.required_role(action)
    );
}
