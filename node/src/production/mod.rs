//! The production providers, and the code that starts a lane with them.
//!
//! This is the only module in the crate that refers to tokio's clock, the system RNG, libp2p, SQLite files
//! and mDNS.

mod backup_media;
mod device_manager;
mod dir_binding;
mod discovery;
pub(crate) mod flight_folder;
mod head_office;
mod logs;
mod mail;
mod next_lane;
mod printer;
mod restart;
mod scale;
mod terminal;
mod test_overrides;
mod user_files;

use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use api::{API_ADDRESS_FILE, ApiAddress, TOKEN_FILE};
use clap::Args;
use devices::printer::PrinterAddress;
use devices::scale::ScaleAddress;
use futures::future::BoxFuture;
use lane::{Identity, Lane, LaneDeps, LaneError, LogLimits};
use lane_http::pins;
use mesh::{LaneKey, ListenOn, Mesh, MeshConfig, MeshError};
use providers::{Clock, DiskError, PeerId, Providers, Random, SharedDisk};
use storage::FileDisk;
use tokio::runtime::Handle;
use tokio::task::AbortHandle;

pub use backup_media::SystemBackupMedia;
pub use device_manager::DeviceManager;
pub use discovery::CombinedDiscovery;
pub use head_office::HttpHqConnector;
pub use logs::to_files as log_to_files;
pub use next_lane::{prepare_identity, staging_dir};
pub use restart::{
    PANIC_EXIT_CODE, RestartBackoff, RunOutcome, keep_running, restart_on_panic, restart_process,
    stop_restarting,
};

pub use user_files::find_user_files;

/// The version of this software.
pub const RELEASE_VERSION: &str = env!("CARGO_PKG_VERSION");

const KEY_FILE: &str = "lane.key";
/// The file that stores the last port used, so that a lane keeps its address across restarts.
const PORT_FILE: &str = "port";

pub struct SystemClock {
    /// The runtime whose timer is used for sleeping. It is stored because workers sleep on their own threads.
    runtime: Handle,
}

impl SystemClock {
    /// Creates a clock that uses the current runtime's timer.
    pub fn new() -> SystemClock {
        SystemClock {
            runtime: Handle::current(),
        }
    }
}

impl Clock for SystemClock {
    fn wall_ms(&self) -> u64 {
        let since = SystemTime::now().duration_since(UNIX_EPOCH);
        since.map_or(0, |d| u64::try_from(d.as_millis()).unwrap_or(u64::MAX))
    }

    fn monotonic_time(&self) -> Duration {
        platform::machine::monotonic_time()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        let _entered = self.runtime.enter();
        Box::pin(tokio::time::sleep(duration))
    }
}

/// The operating system's random number generator.
pub struct SystemRandom;

impl Random for SystemRandom {
    fn fill(&self, bytes: &mut [u8]) {
        getrandom::fill(bytes).expect("the system's random generator works");
    }
}

/// A lane's network options.
#[derive(Clone, Debug, Default, Args)]
pub struct NetworkOptions {
    /// The UDP and TCP port for communication between lanes [default: the last port used, or any free port].
    #[arg(long)]
    pub port: Option<u16>,
    /// A local address to listen on. Can be repeated [default: all IPv4 addresses].
    #[arg(long)]
    pub listen: Vec<IpAddr>,
    /// The address of another lane, as printed by `lanemesh invite`. Use this on networks without multicast.
    #[arg(long = "peer", value_name = "PEER")]
    pub peers: Vec<String>,
    /// Do not use multicast to announce this lane or to discover others.
    #[arg(long)]
    pub no_mdns: bool,
    /// While this file exists, disconnect from the peers that it lists, or from all if it is empty. The demo uses it.
    #[arg(long, hide = true, value_name = "FILE")]
    pub unplug_file: Option<PathBuf>,
}

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Mesh(#[from] MeshError),
    #[error(transparent)]
    Lane(#[from] LaneError),
    /// The lane found damage that its next start will repair.
    #[error(transparent)]
    Repairable(LaneError),
    #[error("'{0}' is not a lane's address: write it as `lanemesh invite` prints it")]
    NotAnAddress(String),
    #[error(
        "cannot use port {port} for the local API ({reason}): choose another with \
         --api-port, or stop the program that uses it"
    )]
    ApiPort { port: u16, reason: String },
    #[error("'{0}' is not a valid setting in {name}", name = test_overrides::VARIABLE)]
    TestOverride(String),
    #[error("--terminal or --terminal-key is not valid: {0}")]
    Terminal(&'static str),
}

/// An open data directory, with its key and network, for a lane that is about to run or join.
pub struct LaneEnvironment {
    pub providers: Providers,
    pub mesh: Arc<Mesh>,
    pub discovery: Arc<CombinedDiscovery>,
}

impl LaneEnvironment {
    /// Opens a data directory and its key, creating them if necessary, and starts the network. A copy of a
    /// lane's directory becomes a new lane first.
    pub async fn open(dir: &Path, options: &NetworkOptions) -> Result<LaneEnvironment, StartError> {
        let disk = lock_dir(dir)?;
        prepare_identity(dir, &disk)?;
        let key = open_key(&disk)?;
        let peer = key.peer_id();
        let mesh = start_mesh(&key, &disk, options).await?;
        if let Some(file) = &options.unplug_file {
            mesh.set_unplugged(read_unplug_file(file));
            tokio::spawn(follow_unplug_file(Arc::downgrade(&mesh), file.clone()));
        }
        let known = options
            .peers
            .iter()
            .map(|text| parse_peer(text))
            .collect::<Result<Vec<_>, _>>()?;
        let discovery = Arc::new(CombinedDiscovery::start(&peer, known, !options.no_mdns));

        Ok(LaneEnvironment {
            providers: Providers {
                clock: Arc::new(SystemClock::new()),
                random: Arc::new(SystemRandom),
                network: mesh.clone(),
                disk,
            },
            mesh,
            discovery,
        })
    }
}

/// Locks a data directory, creating it if necessary.
pub fn lock_dir(dir: impl Into<PathBuf>) -> Result<SharedDisk, DiskError> {
    Ok(Arc::new(FileDisk::new(dir)?))
}

/// Reads the lane's key, creating it if necessary.
pub fn open_key(disk: &SharedDisk) -> Result<LaneKey, StartError> {
    if let Some(bytes) = storage::read_checked(disk.as_ref(), KEY_FILE)? {
        return Ok(LaneKey::from_bytes(&bytes)?);
    }
    let key = LaneKey::generate(&SystemRandom);
    storage::write_checked(disk.as_ref(), KEY_FILE, &key.to_bytes())?;
    Ok(key)
}

/// Returns a lane's mesh key in the form that signs its journal.
pub fn signing_key(key: &LaneKey) -> ledger::Ed25519LaneKey {
    ledger::Ed25519LaneKey::from_secret(&key.to_bytes()).expect("a mesh key is an Ed25519 key")
}

/// Returns the peer ids that `file` lists, one per line, or `None` if there is no such file.
fn read_unplug_file(file: &Path) -> Option<Vec<PeerId>> {
    let text = std::fs::read_to_string(file).ok()?;
    Some(text.lines().map(|line| PeerId(line.to_owned())).collect())
}

/// Keeps the mesh unplugged for as long as `file` exists.
async fn follow_unplug_file(mesh: Weak<Mesh>, file: PathBuf) {
    const POLL_INTERVAL: Duration = Duration::from_millis(100);
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let Some(mesh) = mesh.upgrade() else { return };
        mesh.set_unplugged(read_unplug_file(&file));
    }
}

/// Starts the mesh on the requested port. If no port was requested, reuses the previous port if it is free,
/// or else picks any free port.
async fn start_mesh(
    key: &LaneKey,
    disk: &SharedDisk,
    options: &NetworkOptions,
) -> Result<Arc<Mesh>, StartError> {
    let start = |port| {
        let ips = if options.listen.is_empty() {
            vec![IpAddr::V4(Ipv4Addr::UNSPECIFIED)]
        } else {
            options.listen.clone()
        };
        Mesh::start(key.clone(), MeshConfig::new(ListenOn { ips, port }))
    };
    if let Some(port) = options.port {
        return Ok(start(port).await?);
    }
    let last = storage::read_checked(disk.as_ref(), PORT_FILE)?;
    let last = last.and_then(|bytes| String::from_utf8(bytes).ok()?.trim().parse().ok());
    let mesh = match start(last.unwrap_or(0)).await {
        Err(MeshError::PortInUse { .. } | MeshError::Listen { .. }) if last.is_some() => {
            tracing::warn!(port = last, "the previous port is in use; choosing another");
            start(0).await?
        }
        started => started?,
    };
    if last != Some(mesh.port()) {
        storage::write_checked(disk.as_ref(), PORT_FILE, mesh.port().to_string().as_bytes())?;
    }
    Ok(mesh)
}

/// Parses `<multiaddr>/p2p/<peer>`.
pub fn parse_peer(text: &str) -> Result<(PeerId, Vec<String>), StartError> {
    match text.rsplit_once("/p2p/") {
        Some((address, peer)) if address.starts_with('/') && !peer.is_empty() => {
            Ok((PeerId(peer.to_owned()), vec![address.to_owned()]))
        }
        _ => Err(StartError::NotAnAddress(text.to_owned())),
    }
}

/// The options for running a lane.
#[derive(Clone, Debug, Default, Args)]
pub struct LaneOptions {
    /// The port of the local API [default: any free port].
    #[arg(long)]
    pub api_port: Option<u16>,
    /// Serve Prometheus metrics at this address, such as 0.0.0.0:9464. Anyone who can reach it can read them.
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub metrics: Option<std::net::SocketAddr>,
    /// The name and address of the lane's card terminal, such as POI-1@192.168.1.20:10000.
    #[arg(long, value_name = "NAME@ADDRESS", value_parser = terminal::parse_address)]
    pub terminal: Option<cards::TerminalValues>,
    /// A TOML file with the credentials for the terminal's provider. Without one, the terminal speaks plain nexo.
    #[arg(long, value_name = "FILE", requires = "terminal", value_parser = terminal::read_key)]
    pub terminal_key: Option<cards::TerminalValues>,
    /// The lane's ESC/POS receipt printer: a network address (192.168.1.50), a USB device (/dev/usb/lp0), a
    /// serial port (serial:/dev/ttyS0:9600), or a file (./printouts.txt).
    #[arg(long, value_name = "DEVICE")]
    pub printer: Option<PrinterAddress>,
    /// The lane's Toledo 8217 scale: a serial port (serial:/dev/ttyS0:9600) or a network address
    /// (192.168.1.60:4001). Append ",lb" if it weighs in pounds.
    #[arg(long, value_name = "DEVICE")]
    pub scale: Option<ScaleAddress>,
    #[command(flatten)]
    pub network: NetworkOptions,
}

/// A lane that runs with the production providers, and its local API.
pub struct RunningLane {
    pub lane: Lane,
    pub dir: PathBuf,
    pub api_url: String,
    pub devices: Arc<DeviceManager>,
    mesh: Arc<Mesh>,
    api: AbortHandle,
}

/// Starts the lane in a data directory.
pub async fn start_lane(dir: &Path, options: &LaneOptions) -> Result<RunningLane, StartError> {
    start_lane_with(dir, options, &mut || ()).await
}

/// Like [`start_lane`], but calls `before_serving` once the start can no longer fail, and before the API answers.
pub async fn start_lane_with(
    dir: &Path,
    options: &LaneOptions,
    before_serving: &mut (dyn FnMut() + Send),
) -> Result<RunningLane, StartError> {
    let env = LaneEnvironment::open(dir, &options.network).await?;
    let disk = env.providers.disk.clone();
    let identity = Identity::read(&disk).map_err(LaneError::from)?;
    let port = options.api_port.unwrap_or(0);
    let api_port = |error: std::io::Error| StartError::ApiPort {
        port,
        reason: error.to_string(),
    };
    let listener = lane_http::bind(port).await.map_err(api_port)?;
    let address = listener.local_addr().map_err(api_port)?;

    let (devices, initial) = DeviceManager::open(dir, &disk, options, &identity)?;
    let releases = crate::releases::Releases::of_lane(dir);
    let lane = Lane::start(LaneDeps {
        providers: env.providers,
        discovery: env.discovery,
        hq: Arc::new(HttpHqConnector(open_key(&disk)?)),
        key: Arc::new(signing_key(&open_key(&disk)?)),
        pin_check: Arc::new(pins::verify_pin),
        pin_hash: Arc::new(|pin, random| pins::hash(&pin.0, random)),
        release: RELEASE_VERSION.to_owned(),
        log_limits: LogLimits::default(),
        timeouts: test_overrides::apply(&disk)?,
        supports: releases.supported_cluster_version(),
        terminal: initial.terminal,
        printer: initial.printer,
        mailer: Some(Arc::new(mail::SmtpMailer(disk.clone()))),
        scale: initial.scale,
        recording: Arc::new(flight_folder::FlightFolder::of_lane(dir)),
        recorder_never_idles: false,
        backups: Some(Arc::new(SystemBackupMedia {
            dir: dir.to_owned(),
            store: identity.store,
            lane_key: open_key(&disk)?,
            runtime: Handle::current(),
        })),
    })
    .await
    .map_err(|error| {
        // The previous release cannot run this store, so the next attempt must not wait for it.
        if matches!(error, LaneError::Outdated { .. })
            && let Err(error) = releases.end_trial()
        {
            tracing::warn!(%error, "cannot end the release's trial");
        }

        if lane::is_repair_pending(&disk, &error) {
            StartError::Repairable(error)
        } else {
            StartError::Lane(error)
        }
    })?;
    lane.monitoring.set_release_status(releases.status());

    let token = api_token(&disk)?;
    let api_url = format!("http://{address}");
    let api_address = ApiAddress {
        url: api_url.clone(),
        pid: std::process::id(),
    };
    let api_address = serde_json::to_vec(&api_address).expect("plain data always encodes");
    disk.write(API_ADDRESS_FILE, &api_address)?;

    before_serving();
    let serving = lane_http::serve(listener, lane.clone(), token);
    let metrics = (options.metrics).map(|address| lane_http::serve_metrics(address, lane.clone()));
    let api = tokio::spawn(async move {
        tokio::join!(serving, futures::future::OptionFuture::from(metrics));
    })
    .abort_handle();

    if let Err(error) = storage::fill_reserve(dir) {
        tracing::warn!(%error, "cannot reserve disk space for the next start");
    }
    Ok(RunningLane {
        lane,
        dir: dir.to_owned(),
        api_url,
        devices,
        mesh: env.mesh,
        api,
    })
}

impl RunningLane {
    /// Shuts the lane down cleanly.
    pub async fn close(self) {
        self.lane.close().await;
        self.api.abort();
        if let Err(error) = self.lane.providers().disk.remove(API_ADDRESS_FILE) {
            tracing::warn!(%error, "cannot remove the API address file");
        }
        self.mesh.shutdown().await;
    }
}

/// Waits until no lane holds the lock on `dir`. A closed lane releases the lock when its last task ends.
pub async fn wait_until_released(dir: &Path) {
    const POLL_INTERVAL: Duration = Duration::from_millis(10);
    while FileDisk::new(dir).is_err() {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn api_token(disk: &SharedDisk) -> Result<String, DiskError> {
    if let Some(bytes) = storage::read_checked(disk.as_ref(), TOKEN_FILE)?
        && let Ok(token) = String::from_utf8(bytes)
    {
        return Ok(token.trim().to_owned());
    }
    let token = hex::encode([SystemRandom.next_id(), SystemRandom.next_id()].concat());
    storage::write_checked(disk.as_ref(), TOKEN_FILE, token.as_bytes())?;
    Ok(token)
}
