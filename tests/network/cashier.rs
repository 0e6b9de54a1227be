//! Helpers that operate a lane in its namespace as a cashier would. Commands use the syntax of
//! `testkit::words`.

use std::time::Instant;

use api::{CommandOutput, CommandRequest, LaneProblem, Mode};
use model::{Event, Receipt, Refusal, Register, SaleEvent};
use serde_json::Value;
use testkit::syntax::command;

use crate::store::{Lane, POLL_INTERVAL, Store, TIMEOUT, path_str, run_lanemesh};

/// The command that signs in one of the sample store's managers.
const SIGN_IN: &str = "in 101 4071";

impl Lane {
    /// Sends a command, retrying for as long as the lane reports that a reservation is not yet confirmed.
    pub async fn try_command(&self, words: &str) -> Result<CommandOutput, Refusal> {
        let started = Instant::now();
        loop {
            let client = self.client.clone();
            let request = CommandRequest {
                id: None,
                command: command(words),
            };
            match self
                .host
                .run(async move { client.execute(&request).await })
                .await
                .expect("the lane answers")
            {
                Ok(done) => return Ok(done),
                Err(LaneProblem::Refused {
                    refusal: Refusal::NotConfirmed { .. },
                    ..
                }) if started.elapsed() < TIMEOUT => {}
                Err(LaneProblem::Refused { refusal, .. }) => return Err(refusal),
                Err(problem) => panic!("{words}: {problem:?}"),
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Executes commands that are separated by ` / `, and returns the events of the last one.
    pub async fn run_commands(&self, commands: &str) -> Vec<Event> {
        let mut events = Vec::new();
        for words in commands.split(" / ").filter(|words| !words.is_empty()) {
            let started = Instant::now();
            let mut result = self.try_command(words).await;
            // On a busy machine, a lane may briefly lose contact with its leader.
            while matches!(
                result,
                Err(Refusal::RiskNeeded { .. } | Refusal::Offline { .. })
            ) && started.elapsed() < TIMEOUT
            {
                tokio::time::sleep(POLL_INTERVAL).await;
                result = self.try_command(words).await;
            }
            events = result
                .unwrap_or_else(|refusal| panic!("lane {}, {words}: {refusal}", self.number))
                .events;
        }
        events
    }

    /// Like `run_commands`, for commands that complete a sale. Returns the receipt.
    pub async fn complete_sale(&self, commands: &str) -> Receipt {
        let receipt = self
            .run_commands(commands)
            .await
            .into_iter()
            .find_map(|event| match event {
                Event::Sale(SaleEvent::Completed { receipt, .. }) => Some(*receipt),
                _ => None,
            });
        receipt.expect("a receipt")
    }

    pub async fn get_json(&self, path: &str) -> Value {
        let client = self.client.clone();
        let path = path.to_owned();
        self.host
            .run(async move { client.get_json(&path).await })
            .await
            .expect("the lane answers")
    }

    pub async fn fetch_register(&self) -> Register {
        serde_json::from_value(self.get_json("/v1/view").await["register"].take())
            .expect("a register")
    }

    pub async fn wait_for_register(
        &self,
        description: &str,
        condition: impl Fn(&Register) -> bool,
    ) -> Register {
        let started = Instant::now();
        loop {
            let register = self.fetch_register().await;
            if condition(&register) {
                return register;
            }
            assert!(started.elapsed() < TIMEOUT, "{description}: {register:#?}");
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    pub async fn import(&self, kind: &'static str, content: &str) {
        let client = self.client.clone();
        let bytes = content.as_bytes().to_vec();
        let imported = self.host.run(async move {
            client
                .import(Some(kind), bytes, &mut |_| ())
                .await
                .map_err(|error| error.to_string())
        });
        let report = imported.await.expect("the import succeeds");
        assert_eq!(report["problem_count"], 0, "{report}");
    }

    /// Returns the output of running `lanemesh exceptions` on this lane.
    pub async fn open_exceptions(&self) -> String {
        let dir = self.dir.clone();
        let printed = self
            .host
            .run(async move { run_lanemesh(&["exceptions", path_str(&dir)]) })
            .await;
        String::from_utf8_lossy(&printed.stdout).trim().to_owned()
    }

    /// Waits until an exception contains `words`, and returns the list of all open exceptions.
    pub async fn wait_for_exception(&self, words: &str) -> String {
        let started = Instant::now();
        loop {
            let exceptions = self.open_exceptions().await;
            if exceptions.contains(words) {
                return exceptions;
            }
            assert!(
                started.elapsed() < TIMEOUT,
                "no exception contains '{words}': {exceptions}"
            );
            tokio::time::sleep(10 * POLL_INTERVAL).await;
        }
    }
}

impl Store {
    /// Starts a store with three lanes, each with a manager signed in. The catalog includes a kettle that
    /// costs 9.60 with no tax.
    pub async fn start_with_kettles() -> Option<Store> {
        let store = Store::start(3).await?;
        let items = "item_id,description,department,price,tax\nkettle,Kettle,Household,9.60,none\n";
        store.lanes[0].import("items", items).await;
        for lane in &store.lanes {
            lane.run_commands(SIGN_IN).await;
        }
        store.wait_replicated().await;
        Some(store)
    }

    /// Waits until every lane has applied every other lane's entries.
    pub async fn wait_replicated(&self) {
        self.wait_connected().await;
        for lane in &self.lanes {
            lane.wait_for_status("the lane has replicated everything", |status| {
                status.unreplicated_entries == 0
            })
            .await;
            let index = lane.status().await.applied_index;
            for other in &self.lanes {
                other
                    .wait_for_status("the peer has applied those entries", |status| {
                        status.applied_index >= index
                    })
                    .await;
            }
        }
    }

    pub fn partition_lane(&self, index: usize) {
        let others = self
            .other_indexes(&[index])
            .into_iter()
            .map(|other| &self.lanes[other].host);
        self.lan
            .partition(&[&self.lanes[index].host], &Vec::from_iter(others));
    }

    /// Waits until both sides have detected the partition.
    pub async fn wait_partitioned(&self, index: usize) {
        self.wait_for_leader_among(&self.other_indexes(&[index]))
            .await;
        self.lanes[index]
            .wait_for_status("the lane is offline", |status| {
                matches!(status.mode, Mode::Offline { .. })
            })
            .await;
    }

    /// Asserts that the lanes are connected, head office has received every entry, and `lanemesh verify`
    /// passes. Call this at the end of a test.
    pub async fn assert_consistent(&self) {
        self.wait_replicated().await;
        let leader = &self.lanes[self.leader_index().await];
        leader
            .wait_for_status("head office has everything", |status| {
                status.hq.lag_entries == 0
            })
            .await;
        self.assert_verified();
    }
}

pub const NO_EXCEPTIONS: &str = "No open exceptions.";

/// Counts the exceptions in the output of `lanemesh exceptions`. Each exception starts with an unindented
/// line.
pub fn count_exceptions(exceptions: &str) -> usize {
    exceptions
        .lines()
        .filter(|line| !line.starts_with(' '))
        .count()
}
