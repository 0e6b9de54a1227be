//! Tests of `explain`, `compare` and `--store`.

use crate::common::Workspace;

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_marked_moment_is_the_first_sale_of_a_long_outage() {
    let workspace = Workspace::new(
        "lanes = 1\nduration = '30s'",
        "hq_lag_max = '10s'\n[workload]\nscans = 1\n\
         [[fault]]\nkind = 'wan-down'\nat = '5s'\nduration = '25s'",
    );
    let cause = &workspace.run("explain --scenario mine.toml --seed 1")["cause"];
    let [at_ms, noticed_ms] = ["at_ms", "noticed_ms"].map(|key| cause[key].as_u64().unwrap());
    assert!(
        (5_000..20_000).contains(&at_ms) && noticed_ms > 30_000,
        "{cause}"
    );
    let context = cause["context"].to_string();
    assert!(
        context.contains("wan-down") && context.contains("prints receipt"),
        "{context}"
    );
}

#[test]
#[cfg(feature = "failpoints")]
fn the_mark_moves_to_the_damage_that_a_halted_store_does_later() {
    let workspace = Workspace::new("lanes = 2\nduration = '4s'", "");
    let cause =
        &workspace.run("explain --scenario mine.toml --seed 1 --inject clock-in-apply")["cause"];
    assert!(
        cause["damage"].to_string().contains("state differs"),
        "{cause}"
    );
    assert!(
        cause["at_ms"].as_u64() > cause["inevitable_ms"].as_u64(),
        "{cause}"
    );
}

#[test]
#[cfg(feature = "failpoints")]
fn a_bug_that_strikes_on_every_nth_call_is_repeatable() {
    let workspace = Workspace::new("lanes = 1\nduration = '8s'", "");
    let sweep = "sweep --scenario mine.toml --seeds 1 --twice --inject row-not-hashed";
    let output = workspace.output(sweep);
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(
        printed.contains("--inject row-not-hashed") && !printed.contains("deterministic"),
        "{printed}"
    );
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_lower_risk_limit_trades_risk_for_refusals_in_the_sample_store() {
    let sample = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../crates/tools/harness/sample"
    );
    let workspace = Workspace::new(
        &format!("lanes = 2\nduration = '25s'\nall_tenders = true\nstore = ['{sample}']"),
        "[workload]\nscans = 2\ncredit_permille = 900\n\
         [[fault]]\nkind = 'isolate-all'\nat = '3s'\nduration = '22s'",
    );
    workspace.write("bold.toml", "offline.rules.coupon = 'accept'");
    workspace.write("strict.toml", "offline.risk_max_minor = 1");
    let result = workspace.run("compare --scenario mine.toml --seeds 1 bold.toml strict.toml");
    let [bold, strict] = [0, 1].map(|side| &result["configurations"][side]["cost"]);
    assert!(bold["risked_minor"].as_i64() > Some(100), "{result}");
    assert_eq!(strict["risked_minor"], 0);
    assert!(
        strict["refusals"]["coupon"].as_u64() > bold["refusals"]["coupon"].as_u64(),
        "{result}"
    );
}

#[test]
fn a_store_sells_its_own_items_and_offers_during_its_own_hours() {
    let workspace = Workspace::new(
        "lanes = 1\nduration = '1s'\nstore = ['.']",
        "sells_out = true\n[workload]\nrate = 6\nscans = 2\nreturns_permille = 0",
    );
    workspace.write(
        "settings.toml",
        "currency = 'EUR'\ntime_zone = 'Europe/Berlin'",
    );
    workspace.write("taxes.csv", "tax_id,name,rate,included\nvat,VAT,19,yes\n");
    workspace.write(
        "items.csv",
        "item_id,description,department,price,tax\nT1,Tea,Drinks,3.00,vat\n",
    );
    workspace.write(
        "promotions.toml",
        "schema = 1\n[[promotion]]\nid = 'tea-time'\nname = 'Tea time'\nprice = '1.00'\n\
         items = ['T1']\nlimit = { store = 3 }\ntimes = ['16:00-17:00']",
    );
    let run = "run --scenario mine.toml --seed 1";
    workspace.write("hours.toml", "opens = '16:00'\ncloses = '16:01'");
    workspace.run(run);
    workspace.write("hours.toml", "opens = '15:00'\ncloses = '15:01'");
    let output = workspace.output(run);
    assert!(
        String::from_utf8_lossy(&output.stdout).contains("tea-time is not sold out"),
        "{output:?}"
    );
}
