//! Runs the simulator's command line in a temporary folder, and chooses seeds.

use std::ops::Range;
use std::process::{Command, Output};

use serde::Deserialize;
use serde_json::Value;
use simulations::{Options, RunReport, scenario, simulate};
use tempfile::TempDir;

/// Returns the seeds of a randomized test. `LANEMESH_SEEDS=100..200` overrides the default.
pub fn seeds(default: Range<u64>) -> Range<u64> {
    let Ok(text) = std::env::var("LANEMESH_SEEDS") else {
        return default;
    };
    let (first, end) = text.split_once("..").expect("a range such as 100..200");
    first.parse().unwrap()..end.parse().unwrap()
}

/// Returns a scenario with the keys in `top`. `bottom` continues its `[expect]` section.
fn scenario_file(top: &str, bottom: &str) -> String {
    let expect = "[expect]\nsettles_within = '60s'";
    format!("name = 'mine'\ndescription = 'A test.'\n{top}\n{expect}\n{bottom}")
}

/// Runs seed 1 of a [`scenario_file`] in this process.
pub fn simulate_file(top: &str, bottom: &str) -> RunReport {
    let scenario = scenario::parse("mine.toml", &scenario_file(top, bottom)).unwrap();
    simulate(&scenario, 1, Options::default()).unwrap()
}

/// Runs a [`scenario_file`], which must pass, and returns the report.
#[track_caller]
pub fn check(seed: u64, top: &str, bottom: &str) -> Value {
    Workspace::new(top, bottom).run(&format!("run --scenario mine.toml --seed {seed}"))
}

/// The outcome of a run, and its timeline with the lanes' log.
#[derive(Debug, Deserialize)]
pub struct Log {
    pub ok: bool,
    pub events: Vec<LogEvent>,
}

#[derive(Debug, Deserialize)]
pub struct LogEvent {
    pub at_ms: u64,
    pub message: String,
}

impl Log {
    /// Asserts that the run passed, and returns its messages, one per line.
    #[track_caller]
    pub fn passing_text(&self) -> String {
        assert!(self.ok, "{self:#?}");
        self.events
            .iter()
            .map(|it| format!("{}\n", it.message))
            .collect()
    }
}

pub struct Workspace(TempDir);

impl Workspace {
    /// Creates the scenario `mine.toml`, with settings at its top, and expectations and sections at its bottom.
    pub fn new(top: &str, bottom: &str) -> Workspace {
        let workspace = Workspace(tempfile::tempdir().unwrap());
        workspace.write("mine.toml", &scenario_file(top, bottom));
        workspace
    }

    pub fn write(&self, name: &str, text: &str) {
        std::fs::write(self.0.path().join(name), text).unwrap();
    }

    pub fn command(&self, arguments: &str) -> Command {
        self.text_command(&format!("--json {arguments}"))
    }

    pub fn text_command(&self, arguments: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_simulations"));
        command.current_dir(&self.0).args(arguments.split(' '));
        command
    }

    pub fn output(&self, arguments: &str) -> Output {
        self.command(arguments).output().unwrap()
    }

    /// Runs the scenario with `filter` as `RUST_LOG`.
    pub fn log(&self, seed: u64, filter: &str) -> Log {
        let mut run = self.command(&format!("run --scenario mine.toml --seed {seed} --verbose"));
        let output = run.env("RUST_LOG", filter).output().unwrap();
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
    }

    /// Runs a command that must succeed, and returns its result.
    #[track_caller]
    pub fn run(&self, arguments: &str) -> Value {
        let output = self.output(arguments);
        assert!(output.status.success(), "{output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    }
}
