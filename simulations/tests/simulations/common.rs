//! Runs the simulator's command line in a temporary folder, and chooses seeds.

use std::ops::Range;
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

/// Returns the seeds of a randomized test. `LANEMESH_SEEDS=100..200` overrides the default.
pub fn seeds(default: Range<u64>) -> Range<u64> {
    let Ok(text) = std::env::var("LANEMESH_SEEDS") else {
        return default;
    };
    let (first, end) = text.split_once("..").expect("a range such as 100..200");
    first.parse().unwrap()..end.parse().unwrap()
}

pub struct Workspace(TempDir);

impl Workspace {
    /// Creates the scenario `mine.toml`, with settings at its top, and expectations and sections at its bottom.
    pub fn new(top: &str, bottom: &str) -> Workspace {
        let workspace = Workspace(tempfile::tempdir().unwrap());
        let expect = "[expect]\nsettles_within = '60s'";
        let text = format!("name = 'mine'\ndescription = 'A test.'\n{top}\n{expect}\n{bottom}");
        workspace.write("mine.toml", &text);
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

    /// Runs a command that must succeed, and returns its result.
    #[track_caller]
    pub fn run(&self, arguments: &str) -> Value {
        let output = self.command(arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    }
}
