//! `simulations bit-flips`: runs the scenario `bit-rot` until a given number of bits have been flipped.

use std::collections::BTreeMap;

use anyhow::ensure;
use simulations::disk::device::DiskDamage;
use simulations::{Options, scenario, simulate};

/// Runs seeds starting at `first_seed`, and returns whether every guarantee held.
pub fn run_campaign(flips: usize, first_seed: u64, json: bool) -> anyhow::Result<bool> {
    let scenarios = scenario::load_by_name("bit-rot")?;
    let mut by_file: BTreeMap<String, usize> = BTreeMap::new();
    let mut seed = first_seed;
    let mut done = 0;
    let mut sales = 0;
    let mut failed = Vec::new();
    while done < flips {
        let report = simulate(&scenarios[0], seed, Options::default())?;
        let before = done;
        for event in &report.timeline {
            if event.message.starts_with(DiskDamage::Bit.description())
                && let Some((_, file)) = event.message.rsplit_once(' ')
            {
                let kind = ["segment", "snapshot"]
                    .into_iter()
                    .find(|kind| file.contains(kind));
                *by_file.entry(kind.unwrap_or(file).to_owned()).or_default() += 1;
                done += 1;
            }
        }
        ensure!(done > before, "no bit was flipped in: {}", report.replay);
        let verdict = if report.ok { "ok" } else { "FAILED" };
        eprintln!("  seed {seed}: {verdict}, {done} of {flips} flips");
        failed.extend((!report.ok).then_some(report.replay));
        sales += report.sales;
        seed += 1;
    }
    let ok = failed.is_empty();
    if json {
        let report =
            serde_json::json!({ "ok": ok, "flips": by_file, "sales": sales, "failed": failed });
        println!("{report}");
    } else {
        for (file, count) in by_file {
            println!("{count:>7}  {file}");
        }
        let runs = seed - first_seed;
        let failures = failed.len();
        println!("{done} flips during {sales} sales; {failures} of {runs} runs broke a guarantee");
        failed.iter().for_each(|replay| println!("{replay}"));
    }
    Ok(ok)
}
