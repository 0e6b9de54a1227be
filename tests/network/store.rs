//! A test store in which head office and each lane run on separate hosts. Lanes discover each other by
//! multicast only.

use derive_more::{Deref, DerefMut};
use harness::sample::DataFiles;

use super::lan::{Host, INITIAL_NETWORK, Lan, lan};
use super::robots::Robots;
use crate::common::*;

const HQ_PORT: u16 = 7800;
pub const NO_EXCEPTIONS: &str = "No open exceptions.";
/// An item file with a kettle that costs 9.60 with no tax.
pub const KETTLE: &str =
    "item_id,description,department,price,tax\nkettle,Kettle,Household,9.60,none\n";

/// A [`Store`] and the network that it runs on.
#[derive(Deref, DerefMut)]
pub struct LanStore {
    // Declared first, so that the processes are dropped before their namespaces.
    #[deref]
    #[deref_mut]
    store: Store,
    /// The host of each lane.
    pub hosts: Vec<Host>,
    pub hq_host: Host,
    pub terminal_hosts: Vec<Host>,
    pub lan: Lan,
}

impl LanStore {
    /// Starts a store and waits until its lanes are connected. Returns `None` if this machine cannot create the
    /// network.
    pub async fn start(count: usize) -> Option<LanStore> {
        LanStore::start_with(count, overrides::FAST, sample::small()).await
    }

    pub async fn start_with(count: usize, overrides: &str, files: DataFiles) -> Option<LanStore> {
        let mut lan = lan()?;
        let hq_host = lan.add_host();
        let mut store = Store::new(hq_host.launcher(&[]), files, &std::env::temp_dir());
        store.uses_multicast = true;
        store.start_hq_at(&format!("0.0.0.0:{HQ_PORT}")).await;

        let url = format!("https://{}:{HQ_PORT}", hq_host.address_in(INITIAL_NETWORK));
        let code = store.enrollment_code(&["--url", &url]).await;

        let mut store = LanStore {
            store,
            hosts: Vec::new(),
            hq_host,
            terminal_hosts: Vec::new(),
            lan,
        };
        store.add_host(overrides);
        store.create(Some(&code)).await;
        for number in 2..=count {
            store.add_lane(number, overrides).await;
        }
        store.wait_connected().await;
        store.wait_uploaded().await;
        Some(store)
    }

    /// Starts three lanes that sell the [`KETTLE`], each with a manager signed in.
    pub async fn start_with_kettles() -> Option<LanStore> {
        let store = LanStore::start(3).await?;
        store.lanes[0].import("items", KETTLE).await;
        for lane in &store.lanes {
            lane.sign_in_as(Role::Manager).await;
            // Customers do not travel through the Raft log.
            lane.wait_for_json("/v1/customers/500002", Value::is_object)
                .await;
        }
        store.wait_settled().await;
        store.wait_uploaded().await;
        Some(store)
    }

    /// Plugs in the host on which the next lane starts.
    fn add_host(&mut self, overrides: &str) {
        let host = self.lan.add_host();
        self.launcher = host.launcher(&[]).env(overrides::ENV_VAR, overrides);
        self.hosts.push(host);
    }

    /// Adds a lane on a new host, giving it only the invitation code.
    pub async fn add_lane(&mut self, number: usize, overrides: &str) {
        self.add_host(overrides);
        self.join_lane(number).await;
    }

    /// Publishes a file at head office.
    pub fn publish(&self, name: &str, content: &str) {
        let file = self.write(name, content);
        let dir = self.hq_dir();
        let arguments = ["hq", "publish", &file, "--yes", "--dir", path_str(&dir)];
        stdout_of(&self.hq_host.launcher(&[]).output(&arguments));
    }

    /// Waits until the lanes are connected, and each has applied every other lane's entries.
    pub async fn wait_settled(&self) {
        self.wait_connected().await;
        self.wait_replicated().await;
    }

    /// Cuts a lane off from the other lanes.
    pub fn partition_lane(&self, index: usize) {
        for other in self.other_indexes(&[index]) {
            self.lan.cut(&self.hosts[index], &self.hosts[other]);
        }
    }

    /// Cuts these lanes off from head office.
    pub fn cut_wan(&self, indexes: &[usize]) {
        for index in indexes {
            self.lan.cut(&self.hosts[*index], &self.hq_host);
        }
    }

    /// Waits until both sides have detected that a lane is cut off.
    pub async fn wait_partitioned(&self, index: usize) {
        self.lanes[index].wait_offline().await;

        let rest = self.other_indexes(&[index]);
        self.wait_for_leader_among(&rest).await;
        for other in rest {
            self.lanes[other]
                .wait_for_status("the lane follows the majority", |status| {
                    status.mode == api::Mode::Connected && !status.lanes[index].leader
                })
                .await;
        }
    }

    /// Replicates everything so far, cuts a lane off, and waits until both sides have detected it. The lane also
    /// loses head office, through which the two sides would otherwise exchange their entries.
    pub async fn isolate(&self, index: usize) {
        self.wait_settled().await;
        self.partition_lane(index);
        self.cut_wan(&[index]);
        self.wait_partitioned(index).await;
    }

    /// Asserts that the lanes are connected, head office has received every entry, and `lanemesh verify`
    /// passes. Call this at the end of a test.
    pub async fn assert_consistent(&self) {
        self.wait_settled().await;
        self.assert_complete().await;
    }

    /// Stops the robots and waits for the lanes to reconnect. Then asserts that each receipt appears exactly
    /// once in the journal, in the totals and at head office. Call this at the end of a test, after all
    /// faults have ended.
    pub async fn assert_all_counted(&self, robots: Robots) {
        self.assert_counted(robots.finish().await).await;
    }

    /// Like `assert_all_counted`, but for receipts that were already collected from the robots.
    pub async fn assert_counted(&self, mut receipts: Vec<String>) {
        self.assert_consistent().await;
        assert_eq!(self.receipt_count().await, receipts.len() as u64);

        receipts.sort();
        for lane in &self.lanes {
            let journaled = async || {
                let mut journaled = lane.journaled_receipts();
                journaled.sort();
                journaled
            };
            // Journal replicas are sent separately from the Raft log, and can lag behind it after a fault.
            wait_for(&format!("{receipts:?}"), journaled, |found| {
                *found == receipts
            })
            .await;
        }
    }
}

/// Returns the output of running `lanemesh exceptions` on a lane.
pub fn open_exceptions(lane: &Lane) -> String {
    let arguments = with_manager_auth(&["exceptions", path_str(&lane.dir)]);
    lane.run_cli("exceptions", &arguments[2..])
        .trim()
        .to_owned()
}

/// Waits until an exception contains `words`, and returns the list of all open exceptions.
pub async fn wait_for_exception(lane: &Lane, words: &str) -> String {
    let list = async || open_exceptions(lane);
    poll(TIMEOUT, SLOW_POLL_INTERVAL, list, |text| {
        text.contains(words)
    })
    .await
    .expect(words)
}

pub async fn write_off(lane: &Lane, exception: u32) {
    let path = format!("/v1/exceptions/{exception}/settle");
    let body = json!({ "manager": "101", "pin": "4071", "decision": "written off" });
    lane.call(lane.client.post(&path, &body)).await;
}

/// Counts the exceptions in the output of `lanemesh exceptions`. Each exception starts with an unindented
/// line.
pub fn count_exceptions(exceptions: &str) -> usize {
    exceptions
        .lines()
        .filter(|line| !line.starts_with(' '))
        .count()
}
