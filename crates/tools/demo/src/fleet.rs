//! Supervises the demo's processes (head office and the lanes), and restarts any that die.

use std::collections::VecDeque;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use anyhow::{Context, Result};
use devices::nexo::Simulator;
use harness::processes::ProcessExit;
use lane_http::LaneClient;
use tokio::time::Instant;

use super::demo_dir::{DemoDir, find_free_port};
use super::process::RestartableProcess;
use super::wan::WanRelay;
use crate::board::LaneState;

/// The delay before a restart, which lets the user watch how the other lanes cope.
const RESTART_AFTER: Duration = Duration::from_secs(10);
/// The number of consecutive failures after which the demo stops restarting a process.
const FAILURES_MAX: u32 = 3;
/// How long a process may take to shut down cleanly. A lane may need 32 s to hand over its vote.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(35);
/// The number of recent events shown on the board.
const NOTES_MAX: usize = 3;
const WEBHOOK_KEY_FILE: &str = "webhook.key";
const SIGKILL: i32 = 9;

/// A supervised process and its restart state.
pub struct FleetMember {
    pub process: RestartableProcess,
    /// The lane's data directory. Empty for head office.
    pub dir: PathBuf,
    /// The lane number in the directory name, or 0 for head office.
    pub number: u32,
    /// The lane's card terminal. Like a real one, it keeps running when the lane restarts.
    pub terminal: Option<Simulator>,
    /// Set while the story needs a card that the acquirer will pay.
    pub is_card_good: Arc<AtomicBool>,
    /// The lane's checkout window, if it is open or about to open.
    window: Option<RestartableProcess>,
    died: Option<Instant>,
    failures: u32,
}

impl FleetMember {
    fn new(process: RestartableProcess) -> FleetMember {
        FleetMember {
            process,
            dir: PathBuf::new(),
            number: 0,
            terminal: None,
            is_card_good: Arc::default(),
            window: None,
            died: None,
            failures: 0,
        }
    }

    /// Returns the state of the process. A running one counts as starting until the monitor hears from it.
    pub fn state(&self) -> LaneState {
        match (self.process.pid(), self.died) {
            (Some(_), _) => LaneState::Starting,
            (None, Some(died)) if self.failures < FAILURES_MAX => LaneState::Down {
                back_in: RESTART_AFTER.saturating_sub(died.elapsed()),
            },
            _ => LaneState::GivenUp,
        }
    }

    /// Returns a client for the lane, once its current process has published its address.
    pub fn client(&self) -> Option<LaneClient> {
        let address = harness::api_address(&self.dir)?;
        (address.pid == self.process.pid()?).then(|| LaneClient::from_dir(&self.dir).ok())?
    }

    pub fn is_partitioned(&self) -> bool {
        unplug_file(&self.dir).exists()
    }

    /// Cuts the lane off from the other lanes, or reconnects it.
    pub fn set_partitioned(&self, partitioned: bool) -> std::io::Result<()> {
        if partitioned {
            fs::write(unplug_file(&self.dir), "")
        } else if self.is_partitioned() {
            fs::remove_file(unplug_file(&self.dir))
        } else {
            Ok(())
        }
    }

    /// Cuts the lane off from exactly these peers.
    pub fn set_cut_peers(&self, peers: &[&FleetMember]) -> Result<()> {
        if peers.is_empty() {
            return Ok(self.set_partitioned(false)?);
        }
        let ids: Result<Vec<_>> = peers.iter().map(|peer| peer.peer_id()).collect();
        // The lane must never see the file while it is empty, which would cut every link.
        let draft = self.dir.with_extension("unplugging");
        fs::write(&draft, ids?.join("\n"))?;
        Ok(fs::rename(draft, unplug_file(&self.dir))?)
    }

    fn peer_id(&self) -> Result<String> {
        let secret = storage::read_checked_offline(&self.dir, "lane.key")?;
        let key = ledger::Ed25519LaneKey::from_secret(&secret);
        Ok(key.context("a lane has no key")?.peer().to_owned())
    }

    /// Kills the process, which restarts after the usual delay. Returns a message for the user, or `None` if
    /// it was not running.
    pub fn kill(&mut self) -> Option<String> {
        self.process.pid()?;
        self.process.kill();
        Some(self.handle_exit(Duration::ZERO, ProcessExit::Killed(SIGKILL)))
    }

    pub fn start(&mut self) -> Result<()> {
        self.died = None;
        if let Some(window) = &mut self.window
            && window.pid().is_none()
        {
            window.start()?;
        }
        self.process.start()
    }

    /// Detects an exit and restarts the process once its delay has passed. Returns a message for the user if
    /// anything happened.
    fn supervise(&mut self) -> Option<String> {
        if let Some((lived, end)) = self.process.poll_exit() {
            return Some(self.handle_exit(lived, end));
        }
        match self.state() {
            LaneState::Down { back_in } if back_in.is_zero() => Some(match self.start() {
                Ok(()) => format!("{} is restarting.", self.process.title),
                Err(error) => self.handle_failure(&format!("{error:#}")),
            }),
            _ => None,
        }
    }

    fn handle_exit(&mut self, lived: Duration, end: ProcessExit) -> String {
        let title = &self.process.title;
        let wait = RESTART_AFTER.as_secs();
        if lived >= RESTART_AFTER {
            self.failures = 0;
        }
        self.died = Some(Instant::now());
        match end {
            ProcessExit::Closed => format!("{title} was closed; restarting in {wait} s."),
            ProcessExit::Killed(signal) => {
                format!("{title} was killed (signal {signal}); restarting in {wait} s.")
            }
            ProcessExit::Failed(_) => self.handle_failure(&self.process.last_error()),
        }
    }

    fn handle_failure(&mut self, reason: &str) -> String {
        self.failures += 1;
        self.died = Some(Instant::now());
        let title = &self.process.title;
        if self.failures < FAILURES_MAX {
            format!("{title} exited: {reason}")
        } else {
            format!("{title} keeps failing and will not be restarted: {reason}")
        }
    }

    /// Detects that the window has exited, and reopens it if it was killed.
    fn supervise_window(&mut self) -> Option<String> {
        let window = self.window.as_mut()?;
        let title = &self.process.title;
        let note = match window.poll_exit()?.1 {
            ProcessExit::Killed(_) if window.start().is_ok() => {
                return Some("The window was killed and is reopening.".to_owned());
            }
            ProcessExit::Closed => format!("The window was closed. {title} continues without it."),
            _ => format!(
                "{title} continues without its window: {}",
                window.last_error()
            ),
        };
        self.window = None;
        Some(note)
    }
}

/// All of the demo's processes.
pub struct Fleet {
    pub hq: FleetMember,
    /// The loopback port that head office itself listens on, behind the relay.
    pub hq_port: u16,
    pub wan: WanRelay,
    /// The key with which the simulated acquirer signs its webhooks to head office.
    pub webhook_key: adyen::WebhookKeys,
    /// The lanes in order, starting with lane 1.
    pub lanes: Vec<FleetMember>,
    /// Recent events with their times in seconds since the demo started, newest last.
    pub notes: VecDeque<(u64, String)>,
    began: Instant,
}

impl Fleet {
    /// Creates a fleet without starting any process. If `window` is set, lane 1 gets a checkout window.
    pub fn new(demo_root: &DemoDir, lanes: u32, window: bool) -> Result<Fleet> {
        let lanes = (1..=lanes).map(|number| {
            let dir = demo_root.lane_dir(number);
            let mut process = RestartableProcess::new(
                &format!("Lane {number}"),
                &[&"lane", &dir],
                demo_root.log_path(&format!("lane-{number}.log")),
            );
            process
                .args
                .extend(["--unplug-file".into(), unplug_file(&dir).into()]);

            let is_card_good = Arc::new(AtomicBool::new(false));
            let terminal = super::terminal::start(is_card_good.clone());
            if let Some(terminal) = &terminal {
                let at = format!("POI-{number}@{}", terminal.address());
                process.args.extend(["--terminal".into(), at.into()]);
            }

            FleetMember {
                window: (window && number == 1).then(|| {
                    RestartableProcess::new(
                        "The window",
                        &[&"window", &dir, &"--demo", &demo_root.step_file()],
                        demo_root.log_path("window.log"),
                    )
                }),
                dir,
                number,
                terminal,
                is_card_good,
                ..FleetMember::new(process)
            }
        });
        let lanes = lanes.collect();
        let hq_port = find_free_port()?;

        let key = format!("{:032x}", fastrand::u128(..));
        demo_root.write(WEBHOOK_KEY_FILE, key.as_bytes())?;

        let dir = demo_root.hq_dir();
        let hq = RestartableProcess::new(
            "Head office",
            &[
                &"hq",
                &dir,
                &"--listen",
                &format!("127.0.0.1:{hq_port}"),
                &"--webhook-key",
                &dir.with_file_name(WEBHOOK_KEY_FILE),
            ],
            demo_root.log_path("hq.log"),
        );
        Ok(Fleet {
            webhook_key: key.parse().map_err(anyhow::Error::msg)?,
            hq: FleetMember::new(hq),
            hq_port,
            wan: WanRelay::default(),
            lanes,
            notes: VecDeque::new(),
            began: Instant::now(),
        })
    }

    /// Cuts or restores the internet connection of the lanes and their card terminals.
    pub fn set_internet_cut(&self, is_cut: bool) {
        self.wan.set_disconnected(is_cut);
        for terminal in self.lanes.iter().flat_map(|lane| &lane.terminal) {
            terminal.set_unreachable(is_cut);
        }
    }

    /// Restores the internet connection and heals every partition.
    pub fn reconnect(&self) -> std::io::Result<()> {
        self.set_internet_cut(false);
        self.lanes
            .iter()
            .try_for_each(|lane| lane.set_partitioned(false))
    }

    pub fn members(&mut self) -> impl Iterator<Item = &mut FleetMember> {
        std::iter::once(&mut self.hq).chain(&mut self.lanes)
    }

    /// Checks every process once. Returns any new events and also adds them to the board.
    pub fn supervise(&mut self) -> Vec<String> {
        let events: Vec<String> = self
            .members()
            .flat_map(|member| [member.supervise(), member.supervise_window()])
            .flatten()
            .collect();
        for note in &events {
            self.add_note(note.clone());
        }
        events
    }

    pub fn add_note(&mut self, text: String) {
        if self.notes.len() >= NOTES_MAX {
            self.notes.pop_front();
        }
        let at = self.began.elapsed().as_secs();
        self.notes.push_back((at, text));
    }

    pub fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    /// Shuts everything down cleanly. The lanes close together so that they can replicate their last entries,
    /// and head office closes last.
    pub async fn close(&mut self) {
        self.members().for_each(|member| member.window = None);
        let lanes = self.lanes.iter_mut();
        futures::future::join_all(lanes.map(|lane| lane.process.close(CLOSE_TIMEOUT))).await;
        self.hq.process.close(CLOSE_TIMEOUT).await;
    }

    /// Kills all processes immediately.
    pub fn kill(&mut self) {
        for member in self.members() {
            member.window = None;
            member.process.kill();
        }
    }
}

/// Returns the path of a marker file. While the file exists, the lane in `dir` is disconnected from the other
/// lanes.
fn unplug_file(dir: &Path) -> PathBuf {
    dir.with_extension("unplugged")
}
