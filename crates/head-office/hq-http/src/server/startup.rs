//! Starts and stops a head office process.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use hq::{HeadOffice, HqError, HqWorkerHandles, OpenedHq};
use providers::{DiskError, SharedDisk};
use storage::{FileDisk, QuarantinedFile};
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

use super::access::HashingQueue;
use super::budgets::Budgets;
use super::connections::{Acceptor, fit_open_file_limit};
use super::metrics::Metrics;
use super::{AppState, HqPages, application};
use crate::signals::Signals;
use crate::tls::ServerTls;
use crate::token::{self, Token};
use crate::{ADDRESS_FILE, HqAddress, HqAddressError, OperatorClient, TlsError, TlsMode};

/// How long in-flight requests may continue after shutdown starts.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
/// The queue of connections that have not been accepted yet. It absorbs a chain that reconnects all at once.
const BACKLOG: u32 = 4096;

/// The settings of one process. This type is not `Debug`, because the database URL may contain a password.
#[derive(Clone)]
pub struct HqConfig {
    /// The data directory for the admin token and the SQLite database. It is created if it does not exist.
    pub dir: PathBuf,
    /// The address to listen on. Port 0 picks a free port.
    pub listen: SocketAddr,
    /// The URL of a PostgreSQL database to use instead of SQLite.
    pub database: Option<String>,
    pub tls: TlsMode,
    /// The URL at which stores reach head office, if it is not the address that it listens on.
    pub public_url: Option<String>,
    /// The maximum number of open connections. It is lowered if the open-file limit requires that.
    pub connections_max: usize,
    /// How long a connection may take to send a request's headers, including idle time before them.
    pub header_timeout: Duration,
    /// Verifies the card provider's webhooks. Without it, every webhook is refused.
    pub card_webhook: Option<cards::WebhookVerifier>,
    /// The web pages to serve beside the API.
    pub pages: Option<HqPages>,
}

impl HqConfig {
    pub const CONNECTIONS_MAX_DEFAULT: usize = 16_384;

    pub fn new(dir: impl Into<PathBuf>, listen: SocketAddr) -> HqConfig {
        HqConfig {
            dir: dir.into(),
            listen,
            database: None,
            tls: TlsMode::default(),
            public_url: None,
            connections_max: HqConfig::CONNECTIONS_MAX_DEFAULT,
            // This is longer than the interval between heartbeats, so that a quiet store keeps its connection.
            header_timeout: Duration::from_secs(40),
            card_webhook: None,
            pages: None,
        }
    }
}

/// An error starting head office. The messages say what to do.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    #[error(
        "another program is listening on {address}: stop it, or choose another address for \
         head office"
    )]
    PortInUse { address: SocketAddr },
    #[error("head office cannot listen on {address}: {reason}")]
    Listen { address: SocketAddr, reason: String },
    #[error(
        "the token in {file} cannot be used ({reason}): remove the file to generate a new token"
    )]
    BadToken { file: String, reason: String },
    #[error("cannot get random numbers for a token: {0}")]
    NoRandomness(String),
    #[error("cannot {}", .0)]
    Disk(#[from] DiskError),
    #[error(transparent)]
    Database(#[from] HqError),
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error(transparent)]
    Address(#[from] HqAddressError),
}

/// A running head office server. Dropping it stops the server without waiting for in-flight requests.
pub struct RunningHq {
    local_addr: SocketAddr,
    address: HqAddress,
    token: String,
    operator: OperatorClient,
    hq: HeadOffice,
    quarantined: Option<QuarantinedFile>,
    /// Dropping this starts the shutdown.
    running: watch::Sender<()>,
    server: JoinHandle<()>,
    closed: HqWorkerHandles,
}

impl RunningHq {
    /// Returns the bound address, including the actual port.
    pub fn local_addr(&self) -> SocketAddr {
        self.local_addr
    }

    /// Returns the address at which clients on this machine reach this process.
    pub fn address(&self) -> &HqAddress {
        &self.address
    }

    /// Returns the URL of [`RunningHq::address`], without a trailing slash.
    pub fn url(&self) -> &str {
        self.address.url()
    }

    /// Returns the admin token, which is also stored in the data directory. Never log it.
    pub fn token(&self) -> &str {
        &self.token
    }

    /// Returns a client that uses the admin token.
    pub fn operator(&self) -> OperatorClient {
        self.operator.clone()
    }

    /// Returns the database. It stays open until every clone has been dropped.
    pub fn hq(&self) -> &HeadOffice {
        &self.hq
    }

    /// Returns a human-readable notice if a damaged database was quarantined at startup.
    pub fn quarantined(&self) -> Option<String> {
        self.quarantined.as_ref().map(QuarantinedFile::to_string)
    }

    /// Stops accepting requests, gives in-flight requests a few seconds to finish, and closes the database.
    pub async fn shutdown(self) {
        drop((self.running, self.hq));
        let _ = self.server.await;
        let _ = tokio::time::timeout(SHUTDOWN_TIMEOUT, self.closed.wait()).await;
    }
}

/// Starts head office in a data directory. It runs until it is shut down or dropped.
pub fn serve(config: HqConfig) -> BoxFuture<'static, Result<RunningHq, ServeError>> {
    Box::pin(start_server(config))
}

async fn start_server(config: HqConfig) -> Result<RunningHq, ServeError> {
    let disk: SharedDisk = Arc::new(FileDisk::new(&config.dir)?);
    let token = token::load_or_create(disk.as_ref())?;
    let connections_max = fit_open_file_limit(config.connections_max);
    let (listener, local_addr) = listen(config.listen)?;
    let opened = open_database(config.database, disk.clone()).await?;
    token::revoke_if_replaced(disk.as_ref(), &opened.hq, &token).await?;
    let tls = ServerTls::load(&opened.hq, &config.tls, config.listen).await?;
    let address = local_address(local_addr, tls.as_ref())?;
    let public_url = config.public_url.as_deref().unwrap_or(address.url());
    let public = HqAddress::new(public_url, tls.as_ref().and_then(|tls| tls.fingerprint))?;
    let operator = OperatorClient::new(&address, &token)?;
    disk.write(ADDRESS_FILE, address.to_string().as_bytes())?;
    if let Err(error) = storage::fill_reserve(&config.dir) {
        tracing::warn!(%error, "cannot reserve disk space for revocations");
    }

    let (running, stopped) = watch::channel(());
    let metrics = Arc::new(Metrics::new());
    let state = AppState {
        hq: opened.hq.clone(),
        signals: Signals::default(),
        budgets: Arc::new(Budgets::new(connections_max, metrics.body_bytes.clone())),
        metrics,
        address: Arc::new(public),
        admin_token: Token::new(&token),
        card_webhook: config.card_webhook,
        upload_load: Arc::default(),

        hashing: Arc::new(HashingQueue::new()),
        running: stopped,
    };
    let (router, tasks) = application(&state, config.pages);
    let acceptor = Acceptor {
        state,
        router,
        tls: tls.map(|tls| tls.acceptor),
        header_timeout: config.header_timeout,
        connections_max,
    };
    let server = tokio::spawn(run(acceptor, listener, tasks));
    tracing::info!("head office is listening on {local_addr} for {connections_max} connections");
    Ok(RunningHq {
        local_addr,
        address,
        token,
        operator,
        hq: opened.hq,
        quarantined: opened.quarantined,
        running,
        server,
        closed: opened.closed,
    })
}

/// Runs the server and its background tasks until it has shut down.
async fn run(acceptor: Acceptor, listener: TcpListener, tasks: Vec<BoxFuture<'static, ()>>) {
    let state = acceptor.state.clone();
    let mut tasks = JoinSet::from_iter(tasks);
    tasks.spawn(state.signals.clone().run(state.hq.clone()));
    let deadline = async {
        state.stopping().await;
        state.signals.close();
        tasks.abort_all();
        tokio::time::sleep(SHUTDOWN_TIMEOUT).await;
    };
    tokio::select! {
        () = acceptor.run(listener) => {}
        () = deadline => {}
    }
}

async fn open_database(url: Option<String>, disk: SharedDisk) -> Result<OpenedHq, HqError> {
    let opened = tokio::task::spawn_blocking(move || match url {
        Some(url) => HeadOffice::open_with(&disk, hq_postgres::connect(&url)?),
        None => HeadOffice::open(disk),
    });
    opened
        .await
        .map_err(|error| HqError::Database(error.to_string()))?
}

fn listen(address: SocketAddr) -> Result<(TcpListener, SocketAddr), ServeError> {
    let bind = || -> std::io::Result<_> {
        let socket = match address {
            SocketAddr::V4(_) => TcpSocket::new_v4()?,
            SocketAddr::V6(_) => TcpSocket::new_v6()?,
        };
        platform::sockets::allow_rebinding(&socket)?;
        socket.bind(address)?;
        let local_addr = socket.local_addr()?;
        Ok((socket.listen(BACKLOG)?, local_addr))
    };
    bind().map_err(|error| match error.kind() {
        std::io::ErrorKind::AddrInUse => ServeError::PortInUse { address },
        _ => ServeError::Listen {
            address,
            reason: error.to_string(),
        },
    })
}

/// Returns the address for clients on this machine. It pins even a supplied certificate, whose names are
/// unlikely to include the listening address.
fn local_address(
    mut bound: SocketAddr,
    tls: Option<&ServerTls>,
) -> Result<HqAddress, HqAddressError> {
    if bound.ip().is_unspecified() {
        bound.set_ip(match bound {
            SocketAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
            SocketAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
        });
    }
    match tls {
        Some(tls) => HqAddress::new(&format!("https://{bound}"), tls.presented),
        None => format!("http://{bound}").parse(),
    }
}
