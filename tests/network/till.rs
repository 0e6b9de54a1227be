//! A cashier's hands on a lane in its namespace. Commands are written as `testkit::words` reads them.

use std::time::Instant;

use api::{CommandRequest, Done, Mode, Problem};
use sale::{Event, Receipt, Refusal, Register};
use serde_json::Value;
use testkit::words::command;

use crate::store::{LIMIT, LOOK_EVERY, Lane, Store, lanemesh, text};

/// A manager of the sample store.
const SIGN_IN: &str = "in 101 4071";

impl Lane {
    /// Tries again where the lane's hint says so.
    pub async fn tries(&self, words: &str) -> Result<Done, Refusal> {
        let started = Instant::now();
        loop {
            let (client, request) = (
                self.client.clone(),
                CommandRequest {
                    id: None,
                    command: command(words),
                },
            );
            match self
                .host
                .run(async move { client.command(&request).await })
                .await
                .expect("the lane answers")
            {
                Ok(done) => return Ok(done),
                Err(Problem::Refused {
                    refusal: Refusal::NotConfirmed { .. },
                    ..
                }) if started.elapsed() < LIMIT => {}
                Err(Problem::Refused { refusal, .. }) => return Err(refusal),
                Err(problem) => panic!("{words}: {problem:?}"),
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    /// Carries out commands that are separated by ` / `; answers the events of the last.
    pub async fn does(&self, commands: &str) -> Vec<Event> {
        let mut events = Vec::new();
        for words in commands.split(" / ").filter(|words| !words.is_empty()) {
            let (started, mut answer) = (Instant::now(), self.tries(words).await);
            // On a busy machine a lane may miss its leader for a moment.
            while matches!(
                answer,
                Err(Refusal::RiskNeeded { .. } | Refusal::CutOff { .. })
            ) && started.elapsed() < LIMIT
            {
                tokio::time::sleep(LOOK_EVERY).await;
                answer = self.tries(words).await;
            }
            events = answer
                .unwrap_or_else(|refusal| panic!("lane {}, {words}: {refusal}", self.number))
                .events;
        }
        events
    }

    /// The same for commands that end with a receipt.
    pub async fn sells(&self, commands: &str) -> Receipt {
        let receipt = self
            .does(commands)
            .await
            .into_iter()
            .find_map(|event| match event {
                Event::Completed { receipt, .. } => Some(*receipt),
                _ => None,
            });
        receipt.expect("a receipt")
    }

    pub async fn json(&self, path: &str) -> Value {
        let (client, path) = (self.client.clone(), path.to_owned());
        self.host
            .run(async move { client.json(&path).await })
            .await
            .expect("the lane answers")
    }

    pub async fn register(&self) -> Register {
        serde_json::from_value(self.json("/v1/view").await["register"].take()).expect("a register")
    }

    pub async fn wait_register(&self, what: &str, is_so: impl Fn(&Register) -> bool) -> Register {
        let started = Instant::now();
        loop {
            let register = self.register().await;
            if is_so(&register) {
                return register;
            }
            assert!(started.elapsed() < LIMIT, "{what}: {register:#?}");
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    pub async fn imports(&self, kind: &'static str, content: &str) {
        let (client, bytes) = (self.client.clone(), content.as_bytes().to_vec());
        let imported = self.host.run(async move {
            client
                .import(Some(kind), bytes, &mut |_| ())
                .await
                .map_err(|error| error.to_string())
        });
        let report = imported.await.expect("it is imported");
        assert_eq!(report["problem_count"], 0, "{report}");
    }

    /// What `lanemesh exceptions` prints at this lane.
    pub async fn to_look_at(&self) -> String {
        let folder = self.folder.clone();
        let printed = self
            .host
            .run(async move { lanemesh(&["exceptions", text(&folder)]) })
            .await;
        String::from_utf8_lossy(&printed.stdout).trim().to_owned()
    }

    /// Waits until an exception has these words; answers all that are open.
    pub async fn is_told(&self, words: &str) -> String {
        let started = Instant::now();
        loop {
            let told = self.to_look_at().await;
            if told.contains(words) {
                return told;
            }
            assert!(
                started.elapsed() < LIMIT,
                "nobody is told '{words}': {told}"
            );
            tokio::time::sleep(10 * LOOK_EVERY).await;
        }
    }
}

impl Store {
    /// Three lanes with a manager at each, and goods that cost 9.60, without tax.
    pub async fn with_kettles() -> Option<Store> {
        let store = Store::start(3).await?;
        let items = "item_id,description,department,price,tax\nkettle,Kettle,Household,9.60,none\n";
        store.lanes[0].imports("items", items).await;
        for lane in &store.lanes {
            lane.does(SIGN_IN).await;
        }
        store.settle().await;
        Some(store)
    }

    /// Waits until every lane has applied what every other one did.
    pub async fn settle(&self) {
        self.wait_together().await;
        for lane in &self.lanes {
            lane.wait("it has shared everything", |status| {
                status.unshared_entries == 0
            })
            .await;
            let index = lane.status().await.applied_index;
            for other in &self.lanes {
                other
                    .wait("it has applied that", |status| {
                        status.applied_index >= index
                    })
                    .await;
            }
        }
    }

    /// Cuts a lane off from its siblings.
    pub fn cut(&self, index: usize) {
        let others = self
            .others(&[index])
            .into_iter()
            .map(|other| &self.lanes[other].host);
        self.lan
            .split(&[&self.lanes[index].host], &Vec::from_iter(others));
    }

    /// Waits until both sides have noticed such a cut.
    pub async fn wait_apart(&self, index: usize) {
        self.leader_among(&self.others(&[index])).await;
        self.lanes[index]
            .wait("it is alone", |status| {
                matches!(status.mode, Mode::Alone { .. })
            })
            .await;
    }

    /// The end of a test: the lanes are together, head office has everything, and `verify` is content.
    pub async fn assert_sound(&self) {
        self.settle().await;
        let leader = &self.lanes[self.leader().await];
        leader
            .wait("head office has everything", |status| {
                status.hq.lag_entries == 0
            })
            .await;
        self.assert_verified();
    }
}

pub const NOTHING: &str = "Nothing to look at.";

/// How many exceptions a list names: each begins with its number, and the rest is indented.
pub fn listed(told: &str) -> usize {
    told.lines().filter(|line| !line.starts_with(' ')).count()
}
