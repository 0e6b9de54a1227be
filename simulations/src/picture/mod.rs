//! Renders a simulation as a self-contained HTML page, with one row per lane and time running left to right.
//! The page shows cut links, leadership, sales, unreplicated entries, faults and violations, and each can be
//! clicked for details.
//!
//! The script and stylesheet are inlined, so the page loads nothing from the network.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::Context as _;
use serde_json::{Value, json};

use crate::scenario::Scenario;
use crate::simulation::RunReport;

const PAGE_TEMPLATE: &str = include_str!("page.html");
const STYLE: &str = include_str!("style.css");
const SCRIPT: &str = include_str!("script.js");

/// The placeholders in the page template.
const PLACEHOLDERS: [&str; 3] = ["/*STYLE*/", "/*DATA*/", "/*SCRIPT*/"];

/// Writes the timeline page for a simulation.
pub fn write_page(path: &Path, scenario: &Scenario, report: &RunReport) -> anyhow::Result<()> {
    write_page_with(path, scenario, report, "")
}

/// Like [`write_page`], with more HTML sections below the header.
pub fn write_page_with(
    path: &Path,
    scenario: &Scenario,
    report: &RunReport,
    sections: &str,
) -> anyhow::Result<()> {
    let page = page(scenario, report).replacen("</header>", &format!("</header>{sections}"), 1);
    fs::write(path, page).with_context(|| format!("cannot write {}", path.display()))
}

pub(crate) fn page(scenario: &Scenario, report: &RunReport) -> String {
    let [style, data, script] = PLACEHOLDERS;
    PAGE_TEMPLATE
        .replace(style, STYLE)
        .replace(script, SCRIPT)
        .replace(data, &to_inline_json(&page_data(scenario, report)))
}

/// Serializes JSON so that a browser cannot mistake any of it for the end of the script element.
fn to_inline_json(data: &Value) -> String {
    data.to_string().replace('<', "\\u003c")
}

fn page_data(scenario: &Scenario, report: &RunReport) -> Value {
    let checks: BTreeMap<&str, Value> = crate::Check::ALL
        .iter()
        .map(|check| {
            let about =
                json!({ "guarantee": check.guarantee(), "description": check.description() });
            (check.name(), about)
        })
        .collect();
    json!({
        "scenario": scenario.name,
        "description": scenario.description,
        "seed": report.seed,
        "replay": report.replay,
        "report": report,
        "opening_minute": scenario.opening_minute(),
        "marks": report.marks,
        "cost": report.cost.to_string(),
        "cost_marks": report.cost_marks,
        "events": report.timeline,
        "checks": checks,
        "overpaid_max": scenario.expect.overpaid_max.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::FaultKind;

    #[test]
    fn the_page_is_self_contained() {
        for placeholder in PLACEHOLDERS {
            assert_eq!(
                PAGE_TEMPLATE.matches(placeholder).count(),
                1,
                "{placeholder}"
            );
        }
        for part in [PAGE_TEMPLATE, STYLE, SCRIPT] {
            for outside in ["http:", "https:", "src=", "@import", "fetch("] {
                assert!(!part.contains(outside), "{outside}");
            }
        }
    }

    #[test]
    fn every_fault_kind_has_a_description() {
        for kind in FaultKind::ALL {
            let line = format!("\n  \"{}\": ", kind.name());
            assert!(SCRIPT.contains(&line), "{line}");
        }
    }

    #[test]
    fn data_cannot_close_the_script_element() {
        let text = to_inline_json(&json!({ "what": "</script><b>" }));
        assert!(!text.contains('<'), "{text}");
        let back: Value = serde_json::from_str(&text).unwrap();
        assert_eq!(back["what"], "</script><b>");
    }
}
