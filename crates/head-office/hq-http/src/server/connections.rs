//! Accepts connections, and keeps their number below the open-file limit.
//!
//! A connection is *working* while head office handles an authenticated request, and otherwise *waiting*: for a
//! handshake, headers, a body or the next request, or for its client to read. When all slots are taken, a new connection
//! evicts one that has been waiting for a long time, so clients that are slow or unknown cannot lock others out. The
//! [budgets](super::budgets) limit the working connections, so that there is one to evict.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use parking_lot::Mutex;
use prometheus_client::metrics::counter::Counter;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, Semaphore};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

use super::{AppState, HqPeer};

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// The size of a connection's buffer, which also limits the size of a request's headers.
const BUFFER_BYTES_MAX: usize = 32 * 1024;
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);
/// The file descriptors left for the database, logs and outgoing connections.
const RESERVED_FILES: u64 = 256;

/// Raises the open-file limit as far as needed and allowed, and returns how many connections fit in it.
pub(super) fn fit_open_file_limit(wanted: usize) -> usize {
    let needed = (wanted as u64).saturating_add(RESERVED_FILES);
    let files = platform::process::raise_open_file_limit(needed).unwrap_or(u64::MAX);
    let available = files.saturating_sub(RESERVED_FILES).max(files / 2);
    usize::try_from(available).map_or(wanted, |available| available.min(wanted))
}

struct Slot {
    /// The position in the queue for eviction, or `None` while the connection is working.
    waiting_since: Option<u64>,
    /// Whether a request on this connection has been authenticated.
    is_known: bool,
    evicted: Arc<Notify>,
}

/// The state of all open connections.
#[derive(Default)]
struct Table {
    capacity: usize,
    /// The source of ids and queue positions.
    counter: u64,
    slots: BTreeMap<u64, Slot>,
    /// The ids of the waiting connections by queue position.
    strangers: BTreeMap<u64, u64>,
    known: BTreeMap<u64, u64>,
    evictions: Counter,
}

impl Table {
    /// Returns the number of slots that are left for new connections.
    fn reserve(&self) -> usize {
        self.capacity.div_ceil(8)
    }

    fn dequeue(&mut self, id: u64) {
        let slot = self.slots.get_mut(&id);
        if let Some(position) = slot.and_then(|slot| slot.waiting_since.take()) {
            self.strangers.remove(&position);
            self.known.remove(&position);
        }
    }

    fn enqueue(&mut self, id: u64) {
        self.dequeue(id);
        let Some(slot) = self.slots.get_mut(&id) else {
            return;
        };
        self.counter += 1;
        slot.waiting_since = Some(self.counter);
        let queue = if slot.is_known {
            &mut self.known
        } else {
            &mut self.strangers
        };
        queue.insert(self.counter, id);
    }

    fn remove(&mut self, id: u64) -> Option<Slot> {
        self.dequeue(id);
        self.slots.remove(&id)
    }

    /// Closes a waiting connection, and returns whether there was one. Strangers go first, unless they are so
    /// few that a new client would be evicted before it could send its request.
    fn evict(&mut self) -> bool {
        let queue = if self.strangers.len() >= self.reserve() || self.known.is_empty() {
            &self.strangers
        } else {
            &self.known
        };
        let oldest = queue.values().next().copied();
        oldest.is_some_and(|id| self.close(id))
    }

    fn close(&mut self, id: u64) -> bool {
        let slot = self.remove(id);
        self.evictions.inc_by(u64::from(slot.is_some()));
        slot.inspect(|slot| slot.evicted.notify_one()).is_some()
    }
}

/// A connection's entry in the table. Every request carries it as an extension.
#[derive(Clone)]
pub(super) struct Connection {
    id: u64,
    table: Arc<Mutex<Table>>,
}

impl Connection {
    fn open(table: &Arc<Mutex<Table>>, evicted: Arc<Notify>) -> Connection {
        let mut locked = table.lock();
        locked.counter += 1;
        let id = locked.counter;
        let slot = Slot {
            waiting_since: None,
            is_known: false,
            evicted,
        };
        locked.slots.insert(id, slot);
        locked.enqueue(id);
        let table = table.clone();
        Connection { id, table }
    }

    /// Protects the connection from eviction, because its request has been authenticated.
    pub fn work(&self) {
        let mut table = self.table.lock();
        table.dequeue(self.id);
        if let Some(slot) = table.slots.get_mut(&self.id) {
            slot.is_known = true;
        }
    }

    /// Makes the connection the last in the queue for eviction.
    pub fn wait(&self) {
        self.table.lock().enqueue(self.id);
    }

    /// Closes the connection unless it is working. Returns whether it is closed.
    pub fn evict_if_waiting(&self) -> bool {
        let mut table = self.table.lock();
        match table.slots.get(&self.id) {
            Some(slot) => slot.waiting_since.is_some() && table.close(self.id),
            None => true,
        }
    }
}

/// Removes a connection from the table when its task ends, even by a panic.
struct OpenConnection(Connection, AppState);

impl Drop for OpenConnection {
    fn drop(&mut self) {
        self.0.table.lock().remove(self.0.id);
        self.1.metrics.connections.dec();
    }
}

#[derive(Clone)]
pub(super) struct Acceptor {
    pub state: AppState,
    pub router: Router,
    pub tls: Option<TlsAcceptor>,
    pub header_timeout: Duration,
    pub connections_max: usize,
}

impl Acceptor {
    /// Serves connections until head office stops, and then waits for the requests in flight.
    pub async fn run(self, listener: TcpListener) {
        let mut tasks = JoinSet::new();
        tokio::select! {
            () = self.state.stopping() => {}
            () = self.accept(listener, &mut tasks) => {}
        }
        while tasks.join_next().await.is_some() {}
    }

    async fn accept(&self, listener: TcpListener, tasks: &mut JoinSet<()>) {
        let table = Arc::new(Mutex::new(Table {
            capacity: self.connections_max,
            evictions: self.state.metrics.evictions.clone(),
            ..Table::default()
        }));
        let sockets = Arc::new(Semaphore::new(self.connections_max));
        loop {
            let stream = match listener.accept().await {
                Ok((stream, _)) => stream,
                Err(error) => {
                    tracing::warn!("cannot accept a connection: {error}");
                    tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                    continue;
                }
            };
            while tasks.try_join_next().is_some() {}
            if sockets.available_permits() == 0 {
                table.lock().evict();
            }
            // The permit is released only after the evicted socket has been closed.
            let Ok(permit) = sockets.clone().acquire_owned().await else {
                return;
            };
            let acceptor = self.clone();
            let evicted = Arc::new(Notify::new());
            self.state.metrics.connections.inc();
            let open = OpenConnection(
                Connection::open(&table, evicted.clone()),
                self.state.clone(),
            );
            tasks.spawn(async move {
                tokio::select! {
                    () = evicted.notified() => {}
                    () = acceptor.serve(stream, &open.0) => {}
                }
                drop((permit, open));
            });
        }
    }

    async fn serve(&self, stream: TcpStream, connection: &Connection) {
        // This only reduces latency, so a failure does not matter.
        let _ = stream.set_nodelay(true);
        let Ok(address) = stream.peer_addr() else {
            return;
        };
        let is_tls = self.tls.is_some();
        let peer = HqPeer { address, is_tls };
        let Some(tls) = &self.tls else {
            return self.serve_http(Box::new(stream), peer, connection).await;
        };
        let handshake = tokio::time::timeout(HANDSHAKE_TIMEOUT, Box::pin(tls.accept(stream)));
        let result = tokio::select! {
            () = self.state.stopping() => return,
            result = handshake => result,
        };
        match result {
            Ok(Ok(stream)) => self.serve_http(Box::new(stream), peer, connection).await,
            Ok(Err(error)) => tracing::debug!("a TLS handshake failed: {error}"),
            Err(_) => tracing::debug!("a TLS handshake timed out"),
        }
    }

    async fn serve_http(&self, stream: Box<dyn Stream>, peer: HqPeer, connection: &Connection) {
        let router = TowerToHyperService::new(self.router.clone());
        let connection = connection.clone();
        let service = service_fn(move |mut request: hyper::Request<Incoming>| {
            request.extensions_mut().insert(connection.clone());
            request.extensions_mut().insert(peer);
            router.call(request)
        });
        let mut served = Box::pin(
            http1::Builder::new()
                .timer(TokioTimer::new())
                .header_read_timeout(self.header_timeout)
                .max_buf_size(BUFFER_BYTES_MAX)
                // Otherwise hyper may copy a response, and its memory would no longer be counted.
                .writev(true)
                .serve_connection(TokioIo::new(stream), service),
        );
        let result = tokio::select! {
            result = served.as_mut() => result,
            () = self.state.stopping() => {
                served.as_mut().graceful_shutdown();
                served.await
            }
        };
        if let Err(error) = result {
            tracing::debug!("a connection failed: {error}");
        }
    }
}

/// A plain or encrypted stream. As a trait object, it lets hyper be compiled once for both.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}
