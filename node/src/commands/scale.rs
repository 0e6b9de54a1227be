//! `lanemesh scale`: a simulated scale that takes its weight from stdin.

use anyhow::Context;
use clap::Args;
use devices::scale::{ScaleLoad, ScaleSimulator};
use serde_json::json;

use crate::report::Report;

const USAGE: &str = "Type the load on the scale: a weight in kilograms such as 0.455, nothing, moving or \
     too-much.";

#[derive(Args)]
pub struct ScaleArgs {
    /// The local port to listen on. Use 0 for any free port.
    #[arg(long, default_value_t = 4001)]
    port: u16,
}

pub fn run(args: &ScaleArgs) -> anyhow::Result<Report> {
    let scale = ScaleSimulator::start(args.port)
        .with_context(|| format!("cannot listen on port {}", args.port))?;
    let at = scale.address();
    eprintln!(
        "The simulated scale is listening: start a lane with --scale {at}\n{USAGE} Press Ctrl-D \
     to stop."
    );
    for line in std::io::stdin().lines() {
        let line = line.context("cannot read standard input")?;
        match line.parse::<ScaleLoad>() {
            Ok(load) => scale.set_load(load),
            Err(_) if line.trim().is_empty() => {}
            Err(error) => eprintln!("{error}\n{USAGE}"),
        }
    }
    let weighed = scale.request_count();
    Ok(Report::ok(
        format!("Served {weighed} weight requests. Closed."),
        json!({ "requests": weighed }),
    ))
}
