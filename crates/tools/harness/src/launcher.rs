//! Runs `lanemesh`, including the commands that set up a store.

use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::sync::Arc;

use anyhow::{Context, bail};
use serde_json::Value;
use tokio::runtime::Handle;

use crate::processes::Process;

/// A way to run `lanemesh`: as the binary under test, as the current executable, or in a network namespace.
#[derive(Clone)]
pub struct Launcher {
    program: Arc<dyn Fn() -> anyhow::Result<Command> + Send + Sync>,
    variables: Vec<(String, String)>,
    /// A runtime that can reach the program's loopback interface, if the caller's own cannot.
    pub runtime: Option<Handle>,
}

impl Launcher {
    pub fn new(program: impl Fn() -> anyhow::Result<Command> + Send + Sync + 'static) -> Launcher {
        Launcher {
            program: Arc::new(program),
            variables: Vec::new(),
            runtime: None,
        }
    }

    /// Sets an environment variable, replacing any earlier value.
    pub fn env(mut self, name: &str, value: &str) -> Launcher {
        self.variables.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Chooses whether a lane starts its back office, which is another process.
    pub fn office(self, is_on: bool) -> Launcher {
        self.env("LANEMESH_OFFICE", if is_on { "on" } else { "off" })
    }

    pub fn command(&self, arguments: &[&str]) -> anyhow::Result<Command> {
        let mut command = (self.program)()?;
        command.envs(self.variables.clone());
        command.args(arguments).stdin(Stdio::null());
        Ok(command)
    }

    /// Starts `lanemesh NAME DIR OPTIONS`, which exits when this process does. Output goes to `DIR.out`.
    pub fn spawn(&self, name: &str, dir: &Path, options: &[&str]) -> anyhow::Result<Process> {
        let mut command = self.command(&[name, "--until-stdin-closes"])?;
        command.arg(dir).args(options);
        Process::start(command, &dir.with_extension("out"))
    }

    /// Runs a command to completion. Panics if it cannot be started.
    pub fn output(&self, arguments: &[&str]) -> Output {
        let mut command = self.command(arguments).expect("the binary exists");
        command.output().expect("the binary runs")
    }

    /// Sends a request to the loopback interface of a program that this launcher started.
    pub async fn call<T: Send + 'static>(
        &self,
        request: impl Future<Output = T> + Send + 'static,
    ) -> T {
        match &self.runtime {
            Some(runtime) => runtime.spawn(request).await.expect("the host is running"),
            None => request.await,
        }
    }

    /// Returns a code with which one store can enroll at the head office in `dir`.
    pub async fn enrollment_code(&self, dir: &Path, options: &[&str]) -> anyhow::Result<String> {
        let issued = self.run(&["hq", "enroll", "--dir"], dir, options).await;
        issued.context("head office issued no enrollment code")
    }

    /// Creates a store with its first lane in `dir`.
    pub async fn create_store(
        &self,
        dir: &Path,
        name: &str,
        hq_code: Option<&str>,
    ) -> anyhow::Result<()> {
        let mut options = vec!["--json", "--name", name];
        if let Some(code) = hq_code {
            options.extend(["--hq-code", code]);
        }

        let created = self.run(&["store", "create"], dir, &options).await;
        created.map(drop).context("the store could not be created")
    }

    /// Joins a new lane in `dir` to a store. Without `peers`, the store is found by multicast.
    pub async fn join(
        &self,
        dir: &Path,
        code: &str,
        peers: &[String],
        options: &[&str],
    ) -> anyhow::Result<()> {
        let mut options = [options, &["--json", "--code", code]].concat();
        for peer in peers {
            options.extend(["--peer", peer]);
        }
        if !peers.is_empty() {
            // Over multicast, the lane would spend its time on other stores.
            options.extend(["--no-mdns", "--wait", "120"]);
        }

        self.run(&["join"], dir, &options).await.map(drop)
    }

    /// Runs a command on a directory, and returns its output. Dropping the future kills the command.
    async fn run(&self, name: &[&str], dir: &Path, options: &[&str]) -> anyhow::Result<String> {
        let mut command = tokio::process::Command::from(self.command(name)?);
        command.arg(dir).args(options).kill_on_drop(true);
        let output = command.output().await?;

        if !output.status.success() {
            let response: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
            let printed = String::from_utf8_lossy(&output.stderr);
            bail!("{}", response["error"].as_str().unwrap_or(printed.trim()));
        }
        Ok(stdout_of(&output).trim().to_owned())
    }
}

/// Returns the text that a command printed. Panics if the command failed.
pub fn stdout_of(output: &Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// Returns a command's exit code and the object that it printed. Panics if it printed no JSON.
pub fn json_output(output: &Output) -> (i32, Value) {
    match serde_json::from_slice(&output.stdout) {
        Ok(value) => (output.status.code().unwrap_or(-1), value),
        Err(error) => panic!("{error}: {output:?}"),
    }
}

pub fn path_str(path: &Path) -> &str {
    path.to_str().expect("temporary paths are valid UTF-8")
}
