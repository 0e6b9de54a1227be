//! A local network built from network namespaces: a switch with hosts plugged into it.
//!
//! Invariant: the network exists only inside its namespaces, which are deleted when it is dropped, even after
//! a panic. Namespaces left behind by a killed test run are cleaned up by the next run.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Once;
use std::sync::atomic::{AtomicU32, Ordering};

use harness::Launcher;
use itertools::Itertools;
use nix::sched::{CloneFlags, setns};
use tokio::runtime::{Builder, Runtime};

use crate::common::*;

/// The name prefix for every namespace that these tests create. The test's process id follows the prefix.
const NAMESPACE_PREFIX: &str = "lanemesh";
const NAMESPACE_DIR: &str = "/run/netns";
/// The programs that the network requires, and the packages that provide them.
const TOOLS: [(&str, &str); 3] = [
    ("ip", "iproute2"),
    ("nft", "nftables"),
    ("iptables", "iptables"),
];

/// Runs a program to completion. Returns its stdout on success, or its stderr as the error.
fn run(program: &str, arguments: &[&str]) -> Result<String, String> {
    let output = Command::new(program)
        .args(arguments)
        .stdin(Stdio::null())
        .output()
        .map_err(|error| format!("{program}: {error}"))?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    if output.status.success() {
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    } else {
        Err(format!("{program} {}: {stderr}", arguments.join(" ")))
    }
}

/// Runs `ip` with arguments that are separated by single spaces.
fn ip(line: &str) -> String {
    run("ip", &line.split(' ').collect_vec()).unwrap()
}

/// A named network namespace.
struct Namespace {
    name: String,
}

impl Namespace {
    fn add() -> Result<Namespace, String> {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let count = COUNT.fetch_add(1, Ordering::Relaxed);
        let name = format!("{NAMESPACE_PREFIX}-{}-{count}", std::process::id());
        run("ip", &["netns", "add", &name])?;
        Ok(Namespace { name })
    }

    fn path(&self) -> PathBuf {
        Path::new(NAMESPACE_DIR).join(&self.name)
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        remove(&self.name);
    }
}

/// Kills all processes in a namespace and deletes it.
fn remove(name: &str) {
    let pids = run("ip", &["netns", "pids", name]).unwrap_or_default();
    for pid in pids.split_whitespace().flat_map(str::parse) {
        let _ = platform::process::signal(pid, Signal::Kill);
    }
    if let Err(error) = run("ip", &["netns", "delete", name]) {
        eprintln!("cannot delete a network namespace: {error}");
    }
}

/// Deletes the namespaces left behind by test processes that have exited.
fn remove_stale_namespaces() {
    let names = std::fs::read_dir(NAMESPACE_DIR)
        .into_iter()
        .flatten()
        .flatten();
    for name in names.filter_map(|entry| entry.file_name().into_string().ok()) {
        if let Some([NAMESPACE_PREFIX, pid]) = name.split('-').next_array()
            && pid.parse::<u32>().is_ok()
            && !Path::new("/proc").join(pid).exists()
        {
            remove(&name);
        }
    }
}

/// Creates a network for a test. If this machine cannot support one, prints the reason and returns `None`.
///
/// # Panics
///
/// Panics instead of returning `None` if the `CI` environment variable is set.
pub fn lan() -> Option<Lan> {
    Lan::new()
        .inspect_err(|reason| testkit::skip(&format!("network namespaces ({reason})")))
        .ok()
}

/// A switch and the hosts plugged into it.
pub struct Lan {
    switch: Namespace,
    hosts: u8,
}

impl Lan {
    fn new() -> Result<Lan, String> {
        static CLEARED: Once = Once::new();
        for (tool, package) in TOOLS {
            run(tool, &["-V"]).map_err(|error| format!("{error} (package {package})"))?;
        }
        CLEARED.call_once(remove_stale_namespaces);
        let switch = Namespace::add()?;
        let name = &switch.name;
        // Without snooping, the bridge floods multicast to every port, like an unmanaged switch.
        let bridge = "link add lan type bridge mcast_snooping 0 forward_delay 0";
        let bridge = format!("-n {name} {bridge}");
        run("ip", &bridge.split(' ').collect_vec())?;
        ip(&format!("-n {name} link set lan up"));
        let lan = Lan { switch, hosts: 0 };
        lan.nft("add table bridge lan")?;
        lan.nft("add set bridge lan cuts { type ifname . ifname; }")?;
        lan.nft("add chain bridge lan passing { type filter hook forward priority 0; }")?;
        lan.nft("add rule bridge lan passing iifname . oifname @cuts drop")?;
        Ok(lan)
    }

    fn nft(&self, command: &str) -> Result<String, String> {
        run("ip", &["netns", "exec", &self.switch.name, "nft", command])
    }

    /// Adds a host with its own address.
    pub fn add_host(&mut self) -> Host {
        self.hosts += 1;
        let number = self.hosts;
        let namespace = Namespace::add().unwrap();
        let switch = &self.switch.name;
        let name = &namespace.name;
        let port = format!("port{number}");
        ip(&format!(
            "-n {switch} link add {port} type veth peer name eth0 netns {name}"
        ));
        ip(&format!("-n {switch} link set {port} master lan up"));

        let host = Host {
            runtime: Some(runtime_in(&namespace)),
            switch: switch.clone(),
            namespace,
            number,
            port,
        };
        host.ip("link set lo up");
        host.enable_interface();
        host.set_network(INITIAL_NETWORK);
        host
    }

    /// Blocks traffic from `from` to `to`, leaving the other direction open.
    pub fn cut_one_way(&self, from: &Host, to: &Host) {
        let pair = format!("{{ {} . {} }}", from.port, to.port);
        self.nft(&format!("add element bridge lan cuts {pair}"))
            .unwrap();
    }

    /// Blocks traffic between two hosts in both directions.
    pub fn cut(&self, one: &Host, other: &Host) {
        self.cut_one_way(one, other);
        self.cut_one_way(other, one);
    }

    /// Restores all traffic that was blocked between hosts.
    pub fn heal(&self) {
        self.nft("flush set bridge lan cuts").unwrap();
    }
}

/// The /24 prefix of the network that all hosts start in.
pub const INITIAL_NETWORK: &str = "10.77.0";

/// A machine on the network.
pub struct Host {
    /// A runtime whose threads run in the host's namespace, so that the sockets they open belong to this
    /// host.
    runtime: Option<Runtime>,
    namespace: Namespace,
    switch: String,
    number: u8,
    port: String,
}

fn runtime_in(namespace: &Namespace) -> Runtime {
    let path = namespace.path();
    Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .on_thread_start(move || enter(&path))
        .build()
        .expect("a runtime")
}

/// Moves the calling thread into a namespace.
fn enter(path: &Path) {
    let namespace = File::open(path).expect("the namespace is there");
    setns(namespace, CloneFlags::CLONE_NEWNET).expect("root may change its namespace");
}

impl Host {
    /// Returns this host's address in the network with the given /24 prefix.
    pub fn address_in(&self, network: &str) -> String {
        format!("{network}.{}", self.number)
    }

    /// Runs a command line that must succeed on this host, and returns its output.
    pub fn exec(&self, line: &str) -> String {
        ip(&format!("netns exec {} {line}", self.namespace.name))
    }

    fn ip(&self, line: &str) {
        ip(&format!("-n {} {line}", self.namespace.name));
    }

    /// Returns a launcher for this host, with additional environment variables (`NAME=value`).
    pub fn launcher(&self, variables: &[&str]) -> Launcher {
        // Both programs exec the next one, so the child process is the lane itself. It ignores SIGXFSZ, so that
        // exceeding a file size limit makes the write fail instead of killing the lane.
        let wrapper = [
            "ip",
            "netns",
            "exec",
            &self.namespace.name,
            "env",
            "--ignore-signal=XFSZ",
        ];
        let mut launcher = launcher_via(&[&wrapper[..], variables].concat());
        launcher.runtime = self
            .runtime
            .as_ref()
            .map(|runtime| runtime.handle().clone());
        launcher
    }

    /// Runs a future on this host and waits for its result.
    pub async fn run<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> T {
        self.spawn(work).await.expect("no panic on the host")
    }

    pub fn spawn<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> tokio::task::JoinHandle<T> {
        let runtime = self
            .runtime
            .as_ref()
            .expect("the runtime exists until the host is dropped");
        runtime.spawn(work)
    }

    /// Spawns a thread on this host.
    pub fn spawn_thread(
        &self,
        work: impl FnOnce() + Send + 'static,
    ) -> std::thread::JoinHandle<()> {
        let namespace = self.namespace.path();
        std::thread::spawn(move || {
            enter(&namespace);
            work();
        })
    }

    /// Replaces this host's address with one in another network, as a new router would.
    pub fn set_network(&self, network: &str) {
        self.remove_addresses();
        self.add_network(network);
    }

    pub fn remove_addresses(&self) {
        self.ip("address flush dev eth0");
    }

    /// Adds an address in another network.
    pub fn add_network(&self, network: &str) {
        let address = self.address_in(network);
        self.ip(&format!("address add {address}/24 dev eth0"));
    }

    /// Adds a route to the initial address of `other`, so that this host can reach it from any network.
    pub fn add_route_to(&self, other: &Host) {
        let address = other.address_in(INITIAL_NETWORK);
        self.ip(&format!("route add {address}/32 dev eth0"));
    }

    pub fn disable_interface(&self) {
        self.ip("link set eth0 down");
    }

    pub fn enable_interface(&self) {
        self.ip("link set eth0 up");
    }

    /// Unplugs the cable at the switch. The interface stays up but loses its carrier.
    pub fn unplug(&self) {
        ip(&format!("-n {} link set {} down", self.switch, self.port));
    }

    pub fn replug(&self) {
        ip(&format!("-n {} link set {} up", self.switch, self.port));
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
