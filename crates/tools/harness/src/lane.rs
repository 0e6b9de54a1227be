//! A lane process that is driven through its API.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::bail;
use api::{
    API_ADDRESS_FILE, ApiAddress, CommandOutput, CommandRequest, LaneProblem, LaneStatus, LaneView,
    Mode,
};
use catalog::Role;
use lane_http::{ClientError, Invitation, LaneClient};
use model::{Command, Receipt, Refusal};
use serde_json::Value;

use crate::commands::{self, CASH};
use crate::processes::Process;
use crate::robots::find_receipt;
use crate::wait::{POLL_INTERVAL, TIMEOUT, poll, wait_for};
use crate::{Launcher, path_str, sample, stdout_of};

/// The interval at which a starting lane is probed, which is the resolution of [`Lane::ready_after`].
const START_POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Returns the address of the lane in `dir`. A killed lane leaves its last address behind.
pub fn api_address(dir: &Path) -> Option<ApiAddress> {
    serde_json::from_slice(&std::fs::read(dir.join(API_ADDRESS_FILE)).ok()?).ok()
}

/// A running lane. It is killed when this value is dropped.
pub struct Lane {
    pub dir: PathBuf,
    pub process: Process,
    /// A client with the credentials of the sample store's first manager.
    pub client: LaneClient,
    pub launcher: Launcher,
    /// The time from starting the process to its first API response.
    pub ready_after: Duration,
}

impl Lane {
    /// Runs `lanemesh lane DIR …` and waits until its API responds. Output goes to `DIR.out`.
    pub async fn launch(launcher: &Launcher, dir: &Path, options: &[&str]) -> anyhow::Result<Lane> {
        let _ = std::fs::remove_file(dir.join(API_ADDRESS_FILE));
        let mut process = launcher.spawn("lane", dir, options)?;

        loop {
            if let Ok(client) = LaneClient::from_dir(dir)
                && launcher.call(client.status()).await.is_ok()
            {
                return Ok(Lane {
                    dir: dir.to_owned(),
                    ready_after: process.uptime(),
                    process,
                    client: client.with_authorization(sample::manager_credentials()),
                    launcher: launcher.clone(),
                });
            }
            if process.exit_status().is_some() || process.uptime() > TIMEOUT {
                bail!(
                    "the lane in {} did not start: {}",
                    dir.display(),
                    process.output()
                );
            }
            tokio::time::sleep(START_POLL_INTERVAL).await;
        }
    }

    /// Launches a lane, and unlocks its register if a shutdown locked it.
    pub async fn start(launcher: &Launcher, dir: &Path, options: &[&str]) -> Lane {
        let lane = Lane::launch(launcher, dir, options)
            .await
            .expect("the lane starts");
        lane.unlock().await;
        lane
    }

    /// Shuts the lane down cleanly and waits for it to exit.
    pub fn stop(&mut self) {
        self.process.stop();
    }

    pub fn kill(&mut self) {
        self.process.kill();
    }

    /// Starts the lane again. If it is still running, it is first killed, as in a crash.
    pub async fn restart(&mut self) {
        self.process.kill();
        self.reopen(&[]).await;
    }

    /// Starts the lane again with these options. If it is still running, it is first shut down cleanly.
    pub async fn reopen(&mut self, options: &[&str]) {
        self.stop();
        *self = Lane::start(&self.launcher, &self.dir, options).await;
    }

    /// Returns the output of `lanemesh COMMAND DIR OPTIONS`, which must succeed.
    pub fn run_cli(&self, command: &str, options: &[&str]) -> String {
        let arguments = [&[command, path_str(&self.dir)], options].concat();
        stdout_of(&self.launcher.output(&arguments))
    }

    /// Returns the text of the lane's log files.
    pub fn log(&self) -> String {
        let files = std::fs::read_dir(self.dir.join("logs")).expect("the log directory");
        let texts = files
            .flatten()
            .map(|file| std::fs::read_to_string(file.path()));
        texts.flatten().collect()
    }

    /// Returns the ids of the receipts in all journals that this lane holds, in order of lane and entry.
    pub fn journaled_receipts(&self) -> Vec<String> {
        let mut receipts = Vec::new();
        for line in self.run_cli("export", &[]).lines() {
            let entry: Value = serde_json::from_str(line).expect("JSON lines");
            let id = &entry["fact"]["Register"]["event"]["completed"]["receipt"]["id"];
            receipts.extend(id.as_str().map(str::to_owned));
        }
        receipts
    }

    /// Sends one of the client's requests, which must succeed.
    pub async fn call<T: Send + 'static>(
        &self,
        request: impl Future<Output = Result<T, ClientError>> + Send + 'static,
    ) -> T {
        self.launcher.call(request).await.expect("the lane answers")
    }

    pub async fn status(&self) -> LaneStatus {
        self.call(self.client.status()).await
    }

    pub async fn view(&self) -> LaneView {
        self.call(self.client.view()).await
    }

    pub async fn get_json(&self, path: &str) -> Value {
        self.call(self.client.get_json(path)).await
    }

    pub async fn get_text(&self, path: &str) -> String {
        self.call(self.client.get_text(path)).await
    }

    pub async fn assert_get_fails(&self, path: &str) {
        let response = self.launcher.call(self.client.get_text(path)).await;
        response.expect_err(path);
    }

    pub async fn invite(&self) -> Invitation {
        self.call(self.client.invite()).await
    }

    pub async fn last_receipt(&self) -> Receipt {
        *self.view().await.register.last_receipt.expect("a receipt")
    }

    /// Adds up one field of the totals that this lane has applied, such as `receipts`. If `lane` is given,
    /// only the sales of the lane with that number count.
    pub async fn total(&self, field: &str, lane: Option<usize>) -> i64 {
        let totals = self.get_json("/v1/totals").await;
        let rows = totals.as_array().expect("rows").iter();
        rows.filter(|row| lane.is_none_or(|number| row["lane_number"] == number))
            .map(|row| row["total"][field].as_i64().expect("a number"))
            .sum()
    }

    /// Imports a file that must have no problems, and returns the report.
    pub async fn import(&self, kind: &str, text: &str) -> Value {
        let client = self.client.clone();
        let kind = kind.to_owned();
        let bytes = Vec::from(text);
        let import = async move { client.import(Some(&kind), bytes, &mut |_| ()).await };

        let report = self.call(import).await;
        assert_eq!(report["problem_count"], 0, "{report}");
        report
    }

    async fn unlock(&self) -> bool {
        self.launcher
            .call(Box::pin(sample::unlock(self.client.clone())))
            .await
    }

    /// Sends a command, and repeats it for as long as it is refused for a transient reason.
    async fn send(
        &self,
        command: Command,
        is_transient: fn(&Refusal) -> bool,
    ) -> Result<CommandOutput, LaneProblem> {
        let request = CommandRequest { id: None, command };
        let attempt = async || {
            let response = self.call(self.client.execute(&request)).await;
            // A lane that started with a full disk could not be unlocked at the time.
            if refusal_in(&response) == Some(&Refusal::Locked) && self.unlock().await {
                return self.call(self.client.execute(&request)).await;
            }
            response
        };

        let (Ok(response) | Err(response)) = poll(TIMEOUT, POLL_INTERVAL, attempt, |response| {
            !refusal_in(response).is_some_and(is_transient)
        })
        .await;
        response
    }

    /// Sends a command, retrying while a reservation, the employees or the customers are still on their way.
    pub async fn try_execute(&self, command: Command) -> Result<CommandOutput, LaneProblem> {
        self.send(command, is_on_its_way).await
    }

    /// Sends a command that must succeed. This also retries while the lane has no contact with its leader,
    /// which can happen briefly on a busy machine.
    pub async fn execute(&self, command: Command) -> CommandOutput {
        let description = format!("{command:?}");
        let response = self.send(command, |refusal| {
            is_on_its_way(refusal)
                || matches!(
                    refusal,
                    Refusal::CannotCheck { .. }
                        | Refusal::RiskNeeded { .. }
                        | Refusal::Offline { .. }
                )
        });
        response.await.expect(&description)
    }

    /// Signs in the sample store's first supervisor.
    pub async fn sign_in(&self) {
        self.sign_in_as(Role::Supervisor).await;
    }

    /// Signs in the first sample employee with this role.
    pub async fn sign_in_as(&self, role: Role) {
        self.execute(sample::employee(role).sign_in()).await;
    }

    pub async fn scan(&self, code: &str) -> CommandOutput {
        self.execute(commands::scan(code)).await
    }

    /// Pays the exact amount due in cash.
    pub async fn pay_cash(&self) -> Receipt {
        find_receipt(&self.execute(CASH).await)
            .expect("a receipt")
            .clone()
    }

    /// Rings up one item and pays.
    pub async fn sell(&self, code: &str) -> Receipt {
        self.scan(code).await;
        self.pay_cash().await
    }

    pub async fn wait_for_status(
        &self,
        description: &str,
        condition: impl Fn(&LaneStatus) -> bool,
    ) {
        wait_for(description, async || self.status().await, condition).await;
    }

    /// Waits until the lane's view satisfies `condition`, and returns that view.
    pub async fn wait_for_view(
        &self,
        description: &str,
        condition: impl Fn(&LaneView) -> bool,
    ) -> LaneView {
        wait_for(description, async || self.view().await, condition).await
    }

    /// Waits until the response at `path` satisfies `condition`, and returns it. An error counts as `null`.
    pub async fn wait_for_json(&self, path: &str, condition: impl Fn(&Value) -> bool) -> Value {
        let fetch = async || {
            self.launcher
                .call(self.client.get_json(path))
                .await
                .unwrap_or_default()
        };
        wait_for(path, fetch, condition).await
    }

    /// Waits until no card payment is in flight.
    pub async fn wait_for_terminal(&self) {
        self.wait_for_view("the terminal answers", |view| {
            view.register.cards.in_flight.is_none()
        })
        .await;
    }

    pub async fn wait_for_text(&self, path: &str, words: &str) {
        self.wait_for_json(path, |json| json.to_string().contains(words))
            .await;
    }

    pub async fn wait_for_warning(&self, words: &str) {
        self.wait_for_status(words, |status| {
            status.warnings.iter().any(|it| it.contains(words))
        })
        .await;
    }

    /// Waits until exactly `count` exceptions are open.
    pub async fn wait_for_exceptions(&self, count: u64) {
        self.wait_for_status("the open exceptions", |status| status.exceptions == count)
            .await;
    }

    pub async fn wait_for_sale_to_end(&self) {
        self.wait_for_view("the sale ends", |view| view.register.cart.is_none())
            .await;
    }

    pub async fn wait_connected(&self) {
        self.wait_for_status("the lane is connected", |status| {
            status.mode == Mode::Connected
        })
        .await;
    }

    pub async fn wait_offline(&self) {
        self.wait_for_status("the lane is offline", |status| {
            matches!(status.mode, Mode::Offline { .. })
        })
        .await;
    }

    /// Waits until this lane has applied every log entry that `other` has applied.
    pub async fn wait_caught_up_with(&self, other: &Lane) {
        let index = other.status().await.applied_index;
        self.wait_for_status("the lane has caught up", |status| {
            status.applied_index >= index
        })
        .await;
    }

    /// Waits until the store has all of this lane's entries.
    pub async fn wait_replicated(&self) {
        self.wait_for_status("the store has all entries", |status| {
            status.unreplicated_entries == 0
        })
        .await;
    }

    /// Waits until this lane's entries have reached both the store and head office.
    pub async fn wait_uploaded(&self) {
        self.wait_replicated().await;
        self.wait_for_status("head office has all entries", |status| {
            status.hq.lag_entries == 0
        })
        .await;
    }
}

fn is_on_its_way(refusal: &Refusal) -> bool {
    matches!(
        refusal,
        Refusal::NotConfirmed { .. } | Refusal::NotReady | Refusal::CustomersNotSynced
    )
}

fn refusal_in(response: &Result<CommandOutput, LaneProblem>) -> Option<&Refusal> {
    match response {
        Err(LaneProblem::Refused { refusal, .. }) => Some(refusal),
        _ => None,
    }
}
