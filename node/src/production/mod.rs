//! The production set of providers, and a lane wired to them.
//!
//! The one place of this crate that names tokio's clock, the system's randomness, libp2p, SQLite
//! files and mDNS.

mod discovery;
mod logs;
mod mail;
mod place;
mod printer;
mod scale;
mod signer;
mod terminal;

use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use api::{API_FILE, ApiAddress, TOKEN_FILE};
use clap::Args;
use devices::printer::PrinterAt;
use devices::scale::ScaleAt;
use futures::future::BoxFuture;
use hq_http::HttpHqLink;
use lane::{
    CardTerminal, Identity, Lane, LaneError, LaneParts, LogLimits, ReceiptPrinter, Scale, Signer,
};
use lane_http::pins;
use mesh::{LaneKey, ListenOn, Mesh, MeshConfig, MeshError};
use providers::{
    Clock, Discovery, DiskError, PeerId, Providers, Random, SharedDisk, SharedNetwork,
};
use storage::FileDisk;
use sync::{HqLink, HqLinkError};
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::task::AbortHandle;

pub use discovery::Discoveries;
pub use logs::to_files as log_to_files;
pub use place::{FolderCheck, MovedArg, PLACE_FILE, PlaceError};
pub use printer::EscposPrinter;
pub use scale::ToledoScale;
pub use signer::KeyInFolder;
pub use terminal::{NexoTerminal, TerminalAt};

/// This software's version.
pub const RELEASE: &str = env!("CARGO_PKG_VERSION");

const KEY_FILE: &str = "lane.key";
const HQ_TOKEN_FILE: &str = "hq-token";
/// The port of the last start, so that a lane keeps its address.
const PORT_FILE: &str = "port";

/// The machine's clock.
pub struct SystemClock {
    started: Instant,
    /// Whose timer wakes a sleeper: workers sleep on threads of their own.
    runtime: Handle,
}

impl SystemClock {
    /// A clock that sleeps by the timer of the runtime that this is called in.
    pub fn new() -> SystemClock {
        SystemClock {
            started: Instant::now(),
            runtime: Handle::current(),
        }
    }
}

impl Clock for SystemClock {
    fn wall_ms(&self) -> u64 {
        let since = SystemTime::now().duration_since(UNIX_EPOCH);
        since.map_or(0, |d| u64::try_from(d.as_millis()).unwrap_or(u64::MAX))
    }

    fn monotonic(&self) -> Duration {
        self.started.elapsed()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        let _entered = self.runtime.enter();
        Box::pin(tokio::time::sleep(duration))
    }
}

/// The system's generator.
pub struct SystemRandom;

impl Random for SystemRandom {
    fn fill(&self, bytes: &mut [u8]) {
        getrandom::fill(bytes).expect("the system's random generator works");
    }
}

/// How a lane takes part in the network.
#[derive(Clone, Debug, Default, Args)]
pub struct NetworkOptions {
    /// Port for lanes to talk on, UDP and TCP [default: the last one used, or any].
    #[arg(long)]
    pub port: Option<u16>,
    /// Address of this machine to listen on; may be repeated [default: every IPv4 address].
    #[arg(long)]
    pub listen: Vec<IpAddr>,
    /// Address of another lane, as `lanemesh invite` prints it, for networks without multicast.
    #[arg(long = "peer", value_name = "PEER")]
    pub peers: Vec<String>,
    /// Neither announce nor look for lanes over multicast.
    #[arg(long)]
    pub no_mdns: bool,
}

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error(transparent)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Place(#[from] PlaceError),
    #[error(transparent)]
    Mesh(#[from] MeshError),
    #[error(transparent)]
    Lane(#[from] LaneError),
    #[error(transparent)]
    Hq(#[from] HqLinkError),
    #[error("'{0}' is not a lane's address: write it as `lanemesh invite` prints it")]
    NotAnAddress(String),
    #[error(
        "port {port} for the local API cannot be used ({reason}): choose another with --api-port, \
         or stop what uses it"
    )]
    ApiPort { port: u16, reason: String },
}

/// A lane's folder with its key and network, running or about to join.
pub struct Site {
    pub providers: Providers,
    pub mesh: Arc<Mesh>,
    pub discovery: Arc<Discoveries>,
}

impl Site {
    /// Opens a folder (made where there is none), its key (likewise) and the network. A copy of a
    /// lane's folder is refused before anything of it is used.
    pub async fn open(
        folder: &Path,
        place: FolderCheck,
        options: &NetworkOptions,
    ) -> Result<Site, StartError> {
        let disk: SharedDisk = Arc::new(FileDisk::new(folder)?);
        let random = Arc::new(SystemRandom);
        let key = match disk.read(KEY_FILE)? {
            Some(bytes) => LaneKey::from_bytes(&bytes)?,
            None => {
                let key = LaneKey::generate(random.as_ref());
                disk.write(KEY_FILE, &key.to_bytes())?;
                key
            }
        };
        place::check(folder, &disk, place)?;
        let peer = key.peer_id();
        let mesh = start_mesh(&key, &disk, options).await?;
        let known = options
            .peers
            .iter()
            .map(|text| parse_peer(text))
            .collect::<Result<Vec<_>, _>>()?;
        let discovery = Arc::new(Discoveries::start(&peer, known, !options.no_mdns));
        let network: SharedNetwork = mesh.clone();
        Ok(Site {
            providers: Providers {
                clock: Arc::new(SystemClock::new()),
                random,
                network,
                disk,
            },
            mesh,
            discovery,
        })
    }
}

/// Listens on the port asked for; without one, on that of the last start or else any.
async fn start_mesh(
    key: &LaneKey,
    disk: &SharedDisk,
    options: &NetworkOptions,
) -> Result<Arc<Mesh>, StartError> {
    let config = |port: u16| {
        let ips = match options.listen.is_empty() {
            true => vec![IpAddr::V4(Ipv4Addr::UNSPECIFIED)],
            false => options.listen.clone(),
        };
        MeshConfig::new(ListenOn { ips, port })
    };
    if let Some(port) = options.port {
        return Ok(Mesh::start(key.clone(), config(port)).await?);
    }
    let last = disk.read(PORT_FILE)?;
    let last = last.and_then(|bytes| String::from_utf8(bytes).ok()?.trim().parse().ok());
    let mesh = match Mesh::start(key.clone(), config(last.unwrap_or(0))).await {
        Err(MeshError::PortInUse { .. } | MeshError::Listen { .. }) if last.is_some() => {
            tracing::warn!(
                port = last,
                "the port of the last start is taken; another is used"
            );
            Mesh::start(key.clone(), config(0)).await?
        }
        started => started?,
    };
    disk.write(PORT_FILE, mesh.port().to_string().as_bytes())?;
    Ok(mesh)
}

/// Reads `<multiaddr>/p2p/<peer>`.
pub fn parse_peer(text: &str) -> Result<(PeerId, Vec<String>), StartError> {
    match text.rsplit_once("/p2p/") {
        Some((address, peer)) if address.starts_with('/') && !peer.is_empty() => {
            Ok((PeerId(peer.to_owned()), vec![address.to_owned()]))
        }
        _ => Err(StartError::NotAnAddress(text.to_owned())),
    }
}

/// How a lane is run.
#[derive(Clone, Debug, Default, Args)]
pub struct LaneOptions {
    /// Port of the local API [default: any].
    #[arg(long)]
    pub api_port: Option<u16>,
    /// The card terminal at the lane, which speaks nexo: its own name and where it listens, such as
    /// POI-1@192.168.1.20:10000.
    #[arg(long, value_name = "NAME@ADDRESS:PORT")]
    pub terminal: Option<TerminalAt>,
    /// For an Adyen terminal, which speaks HTTPS: a TOML file with key_identifier, key_version, passphrase and
    /// root_certificate.
    #[arg(long, value_name = "FILE", requires = "terminal", value_parser = terminal::read_key)]
    pub terminal_key: Option<Arc<dyn devices::nexo::TerminalTransport>>,
    /// The receipt printer at the lane, which understands ESC/POS: 192.168.1.50 on the network,
    /// /dev/usb/lp0 on USB, serial:/dev/ttyS0:9600 on a serial line; or a file such as ./papers.txt.
    #[arg(long, value_name = "WHERE")]
    pub printer: Option<PrinterAt>,
    /// The scale at the lane, which speaks Toledo 8217: serial:/dev/ttyS0:9600 on a serial line,
    /// 192.168.1.60:4001 on the network. With ,lb behind it where it shows pounds.
    #[arg(long, value_name = "WHERE")]
    pub scale: Option<ScaleAt>,
    /// Sign every receipt and every sale that is voided, as fiscal law in some countries wants it, with a key in
    /// the lane's folder. Receipts show the signature.
    #[arg(long)]
    pub fiscal: bool,
    #[command(flatten)]
    pub moved: MovedArg,
    #[command(flatten)]
    pub network: NetworkOptions,
}

/// A lane wired to this machine, with its local API.
pub struct RunningLane {
    pub lane: Lane,
    pub folder: PathBuf,
    pub api_url: String,
    mesh: Arc<Mesh>,
    api: AbortHandle,
}

fn scale_at(at: ScaleAt) -> Arc<dyn Scale> {
    Arc::new(ToledoScale(at))
}

/// Starts the lane of a folder.
pub async fn start_lane(folder: &Path, options: &LaneOptions) -> Result<RunningLane, StartError> {
    let site = Site::open(folder, options.moved.into(), &options.network).await?;
    let Providers { disk, random, .. } = &site.providers;
    let signer = options
        .fiscal
        .then(|| KeyInFolder::open(disk, random.as_ref()));
    let signer = signer.transpose()?;
    let signer = signer.map(|signer| Arc::new(signer) as Arc<dyn Signer>);
    start_on(site, folder, options, signer).await
}

/// Starts the lane of a folder that is open, with this signing device.
async fn start_on(
    site: Site,
    folder: &Path,
    options: &LaneOptions,
    signer: Option<Arc<dyn Signer>>,
) -> Result<RunningLane, StartError> {
    let disk = site.providers.disk.clone();
    let hq_token = read_hq_token(&disk)?;
    let identity = Identity::read(&disk).map_err(LaneError::from)?;
    let hq: Option<Arc<dyn HqLink>> = match (&identity.hq_url, &hq_token) {
        (Some(url), Some(token)) => Some(Arc::new(HttpHqLink::new(url, token)?)),
        _ => None,
    };
    let port = options.api_port.unwrap_or(0);
    let api_port = |error: std::io::Error| StartError::ApiPort {
        port,
        reason: error.to_string(),
    };
    let listener: TcpListener = lane_http::bind(port).await.map_err(api_port)?;
    let address = listener.local_addr().map_err(api_port)?;

    let (terminal, key) = (options.terminal.as_ref(), options.terminal_key.clone());
    let terminal = terminal.map(|at| NexoTerminal::new(at, key, &identity));
    let terminal = terminal.map(|it| Arc::new(it) as Arc<dyn CardTerminal>);
    let printer = options.printer.as_ref();
    let printer = printer.map(|at| Arc::new(EscposPrinter::new(at)) as Arc<dyn ReceiptPrinter>);
    let lane = Lane::start(LaneParts {
        providers: site.providers,
        discovery: site.discovery as Arc<dyn Discovery>,
        hq,
        hq_token,
        pin_check: Arc::new(pins::matches),
        release: RELEASE.to_owned(),
        log_limits: LogLimits::default(),
        supports: ledger::CLUSTER_VERSION,
        terminal,
        printer,
        mailer: Some(Arc::new(mail::SmtpMailer(disk.clone()))),
        scale: options.scale.clone().map(scale_at),
        signer,
    })
    .await?;

    let token = api_token(&disk)?;
    let api_url = format!("http://{address}");
    let serving = lane_http::serve(listener, lane.clone(), token);
    let api = tokio::spawn(async move {
        if let Err(error) = serving.await {
            tracing::error!(%error, "the local API ended");
        }
    })
    .abort_handle();
    let said = ApiAddress {
        url: api_url.clone(),
        pid: std::process::id(),
    };
    let said = serde_json::to_vec(&said).expect("plain data always encodes");
    disk.write(API_FILE, &said)?;
    Ok(RunningLane {
        lane,
        folder: folder.to_owned(),
        api_url,
        mesh: site.mesh,
        api,
    })
}

impl RunningLane {
    /// Closes the lane in good order.
    pub async fn close(self) {
        self.lane.close().await;
        self.api.abort();
        if let Err(error) = self.lane.providers().disk.remove(API_FILE) {
            tracing::warn!(%error, "the API's address was left behind");
        }
        self.mesh.shutdown().await;
    }
}

/// Returns once no lane works in `folder`; a lane that was closed gives it back when the last of its
/// tasks is gone.
pub async fn released(folder: &Path) {
    const LOOK_EVERY: Duration = Duration::from_millis(10);
    while FileDisk::new(folder).is_err() {
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

fn api_token(disk: &SharedDisk) -> Result<String, DiskError> {
    if let Some(bytes) = disk.read(TOKEN_FILE)?
        && let Ok(token) = String::from_utf8(bytes)
    {
        return Ok(token.trim().to_owned());
    }
    let token: String = [SystemRandom.id(), SystemRandom.id()]
        .concat()
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect();
    disk.write(TOKEN_FILE, token.as_bytes())?;
    Ok(token)
}

fn read_hq_token(disk: &SharedDisk) -> Result<Option<String>, DiskError> {
    let bytes = disk.read(HQ_TOKEN_FILE)?;
    Ok(bytes.and_then(|bytes| Some(String::from_utf8(bytes).ok()?.trim().to_owned())))
}

/// Keeps the key to head office in a lane's folder.
pub fn keep_hq_token(disk: &SharedDisk, token: &str) -> Result<(), DiskError> {
    disk.write(HQ_TOKEN_FILE, token.as_bytes())
}
