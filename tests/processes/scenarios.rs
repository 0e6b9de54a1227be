//! Runs one sale scenario for each command against a lane process, using its API. The scenarios are chosen from
//! those marked `end_to_end`. See `testkit` for their format.

use std::collections::BTreeSet;
use std::path::Path;

use api::LaneView;
use catalog::Settings;
use model::{CartEvent, Event, PriceCheck, Refusal, Register, Totals};
use testkit::scenario::{SaleScript, ScenarioTarget, commands, format_failure, load_for_lane, run};

use crate::common::*;

/// The reference data files for the store that the scenarios run in. Each file is listed after the files that
/// it refers to.
const STORE_FILES: [&str; 7] = [
    "taxes.csv",
    "departments.csv",
    "items.csv",
    "employees.csv",
    "customers.csv",
    "recalls.csv",
    "promotions.toml",
];

/// The number of the lane under test. Scenarios are written for lane 3, but this lane is the first in its
/// store.
const LANE_NUMBER: u32 = 1;

const LANE_OPTIONS: [&str; 1] = ["--no-mdns"];

struct LaneRegister<'a> {
    lane: &'a Lane,
    /// The newest journal entry that the lane has acknowledged.
    seq: u64,
    /// The secret part of the most recent store credit number. Scenarios use zeros as a placeholder for it,
    /// and the real value is substituted before a command is sent.
    secret: String,
}

impl LaneRegister<'_> {
    /// Returns the lane's view once it includes every acknowledged entry.
    fn view(&self) -> LaneView {
        let is_current = |view: &LaneView| view.status.journal_seq >= self.seq;
        block_on(
            self.lane
                .wait_for_view("the acknowledged entries", is_current),
        )
    }
}

/// The PIN of every employee in the scenarios.
const PIN: &str = "7391";

impl ScenarioTarget for LaneRegister<'_> {
    fn submit(&mut self, text: &str) -> Result<Vec<Event>, Refusal> {
        let text = &text.replace("-00000000", &format!("-{}", self.secret));
        let done = block_on(self.lane.try_execute(command(text)));
        let done = done.map_err(into_refusal)?;
        self.seq = done.seq;
        for event in &done.events {
            if let Event::Cart(CartEvent::Tendered {
                tender: model::Tender::StoreCredit { number, amount },
                ..
            }) = event
                && amount.is_negative()
            {
                let number = number.expose();
                self.secret = number[number.len() - 8..].to_owned();
            }
        }
        Ok(done.events)
    }

    fn price_check(&mut self, code: &str) -> Result<PriceCheck, Refusal> {
        let response = block_on(self.lane.client.check_price(code));
        response.expect("the lane answers").map_err(into_refusal)
    }

    fn register(&self) -> Register {
        self.view().register
    }

    fn totals(&self) -> Option<Totals> {
        self.view().totals
    }

    fn invariant_violation(&self) -> Option<String> {
        None
    }
}

async fn import(lane: &Lane, kind: &str, text: &str) {
    let manager = lane_http::Authorization::Manager("103".into(), model::Pin(PIN.to_owned()));
    let client = client_as(lane, manager);
    let report = client.import(Some(kind), text.into(), &mut |_| ()).await;
    let report = report.expect("the store's data is imported");
    assert_eq!(report["problem_count"], 0, "{kind}: {report}");
}

/// Creates a lane's data directory with the scenarios' reference data.
async fn create_template(dir: &Path) {
    run_ok(&["store", "create", path_str(dir), "--name", "Corner shop"]);
    let mut lane = start_lane(dir, &LANE_OPTIONS).await;
    let shop = Path::new(env!("CARGO_MANIFEST_DIR")).join("../crates/tools/testkit/shop");
    for file in STORE_FILES {
        let (kind, _) = file.split_once('.').expect("an extension");
        let text = read_text(shop.join(file));
        import(&lane, kind, &text).await;
    }
    lane.stop();
}

/// Runs a scenario on a fresh lane, and returns any differences between the expected and actual results.
fn run_on_a_lane(template: &Path, dir: &Path, scenario: &SaleScript) -> Vec<String> {
    clone_disk(template, dir);
    // Wait until the lane is the leader. Until then it is offline, and refuses any action that could
    // conflict with a peer.
    let mut lane = block_on(start_lane(dir, &LANE_OPTIONS));
    block_on(lane.wait_connected());
    if scenario.settings != Settings::default() {
        let settings = toml::to_string(&scenario.settings).expect("settings are TOML");
        block_on(import(&lane, "settings", &settings));
    }
    let mut register = LaneRegister {
        lane: &lane,
        secret: String::new(),
        seq: 0,
    };
    let mut wrong = run(scenario, &mut register);
    lane.stop();
    let verified = run_lanemesh(&["verify", path_str(dir)]);
    if !verified.status.success() {
        wrong.push(format!("{verified:?}"));
    }
    wrong
}

/// Adds a scenario's commands to `covered`, and returns whether any of them was new. A command counts separately
/// as a step of the setup and as the command under test, and a refusal does not stand in for a success.
fn adds_coverage(scenario: &SaleScript, covered: &mut BTreeSet<(&str, &str)>) -> bool {
    let before = covered.len();
    covered.extend(commands(&scenario.given).map(|text| ("given", command(text).name())));

    let name = match scenario.check {
        Some(_) => "price check",
        None => command(&scenario.when).name(),
    };
    if !covered.contains(&("accepted", name)) {
        let outcome = if scenario.refused.is_some() {
            "refused"
        } else {
            "accepted"
        };
        covered.insert((outcome, name));
    }
    covered.len() > before
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn selected_scenarios_pass_on_a_real_lane() {
    let dir = tempfile::tempdir().expect("a temporary folder");
    let template_dir = dir.path().join("shop");
    block_on(create_template(&template_dir));
    // If `LANEMESH_SCENARIOS` is set, run only the scenarios whose names contain its value.
    let wanted = std::env::var("LANEMESH_SCENARIOS").ok();
    let mut failures = Vec::new();
    let mut count = 0;
    let mut covered = BTreeSet::new();
    for (file, scenarios) in load_for_lane(LANE_NUMBER) {
        for scenario in &scenarios {
            let is_wanted = match &wanted {
                Some(part) => scenario.name.contains(part),
                None => scenario.end_to_end && adds_coverage(scenario, &mut covered),
            };
            if !is_wanted {
                continue;
            }
            count += 1;
            let own = dir.path().join(format!("lane-{count}"));
            let wrong = run_on_a_lane(&template_dir, &own, scenario);
            if !wrong.is_empty() {
                failures.push(format_failure(&file, scenario, &wrong));
            }
        }
    }
    let failed = failures.len();
    assert!(
        failures.is_empty(),
        "{failed} of {count} fail:\n{}",
        failures.concat()
    );
    assert!(count > 0, "no scenario has that name");
}
