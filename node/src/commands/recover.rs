//! `lanemesh recover`: restarts a store from one lane after a majority of its lanes is permanently lost.

use std::fmt::Write as _;
use std::io::{BufRead, IsTerminal, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, bail};
use clap::Args;
use lane::{PinCheck, RecoverySurvey, SurveyedLane, confirm_recovery, survey_recovery};
use lane_http::pins;
use model::Pin;
use serde_json::json;

use super::pin::PinArg;
use crate::production::{LaneEnvironment, MovedArg, NetworkOptions};
use crate::report::{Exit, Report};

#[derive(Debug, Args)]
pub struct RecoverArgs {
    /// The data directory of the lane to recover from. The lane must not be running.
    pub dir: PathBuf,
    /// Do not ask for confirmation.
    #[arg(long)]
    pub yes: bool,
    /// The manager's employee number [default: prompt, if the store has a manager].
    #[arg(long)]
    pub manager: Option<String>,
    #[command(flatten)]
    pub pin: PinArg,
    /// The time to spend searching for the other lanes, in seconds.
    #[arg(long, default_value_t = 10)]
    pub wait: u64,
    #[command(flatten)]
    pub moved: MovedArg,
    #[command(flatten)]
    pub network: NetworkOptions,
}

pub fn run(args: &RecoverArgs, json: bool) -> anyhow::Result<Report> {
    super::runtime()?.block_on(recover(args, json))
}

async fn recover(args: &RecoverArgs, json: bool) -> anyhow::Result<Report> {
    let site = LaneEnvironment::open(&args.dir, args.moved.into(), &args.network)
        .await
        .context("`lanemesh recover` needs the data directory of a lane that is not running")?;
    let found = survey_recovery(&site.providers, Duration::from_secs(args.wait)).await;
    site.mesh.shutdown().await;
    let found = found?;
    let shown = describe(&found);
    let can_prompt = !json && std::io::stdin().is_terminal();
    if !args.yes {
        eprintln!("{shown}");
        if !can_prompt {
            return Ok(Report {
                text: "Nothing was changed. Add --yes to continue.".to_owned(),
                json: json!({ "ok": false, "confirmed": false, "survey": found }),
                exit: Exit::Failed,
            });
        }
        if prompt("Continue with only this lane? Type yes: ")? != "yes" {
            bail!("nothing was changed");
        }
    }
    let by = match (&args.manager, found.needs_manager) {
        (Some(manager), _) => Some(manager.clone()),
        (None, true) if can_prompt => Some(prompt("Manager's number: ")?),
        (None, _) => None,
    };
    let pin = match &by {
        Some(_) => super::pin::read(args.pin.pin_file.as_deref())?,
        None => Pin(String::new()),
    };
    let pin_check: PinCheck = Arc::new(pins::verify_pin);
    let by = by.as_deref().map(|number| (number, &pin));
    let identity = confirm_recovery(&site.providers, &pin_check, by)?;
    let text = format!(
        "The store continues from this lane, in epoch {}. Start it with: lanemesh lane {}",
        identity.epoch.number,
        args.dir.display()
    );
    let json = json!({
        "ok": true,
        "confirmed": true,
        "epoch": identity.epoch.number,
        "survey": found,
    });
    Ok(Report::success(text, json))
}

fn prompt(question: &str) -> anyhow::Result<String> {
    eprint!("{question}");
    std::io::stderr().flush()?;
    let mut line = String::new();
    std::io::stdin().lock().read_line(&mut line)?;
    Ok(line.trim().to_owned())
}

fn describe(survey: &RecoverySurvey) -> String {
    let mut text = format!(
        "{}: recovering on lane {} ({}).\n\n",
        survey.store_name, survey.lane_number, survey.lane_name
    );
    for lane in &survey.others {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "  {}", describe_lane(lane));
    }
    text.push_str(
        "\nWhat this means:\n- This lane becomes the whole store. The lanes above are \
         removed until they join again.\n- Every sale in this lane's journal or in its \
         replicas of other journals is kept and counted once.\n- A missing lane's latest \
         sales are on its own disk. When its machine comes back, let it join\n  again \
         (`lanemesh join DIR --again --code CODE`) to add those sales to the store.\n- Until \
         then, everything that was reserved for a missing lane counts as spent.\n- Do this \
         only if the missing lanes cannot be brought back. If their machines or the \
         network\n  can be repaired today, do that instead: every lane keeps selling in the \
         meantime.\n",
    );
    if let Some(better) = survey.others.iter().find(|lane| lane.knows_more) {
        let _ = writeln!(
            text,
            "\nLane {} ({}) has newer store data than this lane: recover there instead, or \
             you will have to re-enter the latest changes to prices and people.",
            better.number, better.name
        );
    }
    text
}

fn describe_lane(lane: &SurveyedLane) -> String {
    let state = if lane.reachable {
        "running and reachable; it must join again"
    } else {
        "missing"
    };
    format!(
        "lane {} ({}): {state}; its journal is known up to entry {}",
        lane.number, lane.name, lane.known_up_to
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use ledger::{Epoch, LaneId};

    #[test]
    fn describes_the_missing_lanes_and_the_consequences() {
        let lane = |number, reachable, knows_more| SurveyedLane {
            lane: LaneId([number as u8; 16]),
            number,
            name: format!("Till {number}"),
            reachable,
            voter: true,
            known_up_to: 120,
            knows_more,
        };
        let mut survey = RecoverySurvey {
            store_name: "Corner Shop".to_owned(),
            lane_number: 2,
            lane_name: "Till 2".to_owned(),
            epoch: Epoch::FIRST,
            others: vec![lane(1, false, false), lane(3, true, false)],
            needs_manager: true,
        };
        let text = describe(&survey);
        for expected in [
            "lane 1 (Till 1): missing; its journal is known up to entry 120",
            "lane 3 (Till 3): running and reachable; it must join again",
            "kept and counted once",
        ] {
            assert!(text.contains(expected), "{text}");
        }
        assert!(!text.contains("recover there instead"), "{text}");
        survey.others[1].knows_more = true;
        assert!(describe(&survey).contains("Lane 3 (Till 3) has newer store data"));
    }
}
