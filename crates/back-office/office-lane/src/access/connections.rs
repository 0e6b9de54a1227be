//! Serves the connections of one listener, within fixed limits.
//!
//! A store's devices each have their own address, unlike head office's clients, so limits apply by address.
//! When all slots are taken, the address with the most connections loses its oldest one. Each address is also
//! paced, which bounds the work that it can cause in the lane.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper::{Method, Request, Uri};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use office::ClientInfo;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsAcceptor;

const CONNECTIONS_MAX: usize = 128;
/// The time allowed for a handshake, and for the headers of each request.
const HEADER_TIMEOUT: Duration = Duration::from_secs(15);
/// The size of a connection's buffer, which also limits the size of a request's headers.
const BUFFER_BYTES_MAX: usize = 32 * 1024;
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);
/// The sustained interval between the handshakes and requests of one address.
const PACE: Duration = Duration::from_millis(50);
/// How far an address may run ahead of its pace, as when it loads a page of photos.
const BURST: Duration = Duration::from_secs(10);
const PACED_ADDRESSES_MAX: usize = 1024;
/// The first byte that a TLS client sends.
const TLS_HANDSHAKE: u8 = 22;

/// A plain or encrypted stream. As a trait object, it lets hyper be compiled once for both.
trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

struct Server {
    router: Router,
    tls: Option<TlsAcceptor>,
    /// The time until which each address has used up its allowance.
    paced: Mutex<BTreeMap<IpAddr, Instant>>,
}

/// Serves connections until the future is dropped, which closes them. With `tls`, the port serves the pages
/// over HTTPS, and only the landing page over HTTP.
pub(super) async fn accept(listener: TcpListener, router: Router, tls: Option<TlsAcceptor>) {
    let server = Arc::new(Server {
        router,
        tls,
        paced: Mutex::default(),
    });
    let mut tasks = JoinSet::new();
    let mut open: BTreeMap<IpAddr, Vec<AbortHandle>> = BTreeMap::new();
    loop {
        let Ok((stream, from)) = listener.accept().await else {
            sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };
        while tasks.try_join_next().is_some() {}
        open.retain(|_, all| {
            all.retain(|task| !task.is_finished());
            !all.is_empty()
        });
        if tasks.len() >= CONNECTIONS_MAX
            && let Some(most) = open.values_mut().max_by_key(|all| all.len())
        {
            most.remove(0).abort();
            tasks.join_next().await;
        }
        let task = tasks.spawn(server.clone().serve(stream, from.ip()));
        open.entry(from.ip()).or_default().push(task);
    }
}

impl Server {
    /// Takes a turn, or returns false if the address must wait for one.
    fn take_turn(&self, address: IpAddr) -> bool {
        let mut paced = self.paced.lock();
        let now = Instant::now();
        paced.retain(|_, until| *until > now);
        let until = paced.get(&address).copied().unwrap_or(now);
        if until > now + BURST || paced.len() >= PACED_ADDRESSES_MAX {
            return false;
        }
        paced.insert(address, until + PACE);
        true
    }

    async fn pace(&self, address: IpAddr) {
        while self.tls.is_some() && !self.take_turn(address) {
            sleep(PACE * 10).await;
        }
    }

    async fn handshake(
        &self,
        stream: TcpStream,
        address: IpAddr,
    ) -> io::Result<(Box<dyn Stream>, bool)> {
        stream.set_nodelay(true)?;
        let mut first = [0];
        stream.peek(&mut first).await?;
        if first == [TLS_HANDSHAKE]
            && let Some(tls) = &self.tls
        {
            self.pace(address).await;
            return Ok((Box::new(Box::pin(tls.accept(stream)).await?), true));
        }
        Ok((Box::new(stream), false))
    }

    async fn serve(self: Arc<Self>, stream: TcpStream, address: IpAddr) -> io::Result<()> {
        let (stream, is_tls) = timeout(HEADER_TIMEOUT, self.handshake(stream, address)).await??;
        let client = ClientInfo { address, is_tls };
        let service = service_fn(move |request| self.clone().respond(request, client));
        let served = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(HEADER_TIMEOUT)
            .max_buf_size(BUFFER_BYTES_MAX)
            .serve_connection(TokioIo::new(stream), service);
        served.await.map_err(io::Error::other)
    }

    async fn respond(
        self: Arc<Self>,
        mut request: Request<Incoming>,
        client: ClientInfo,
    ) -> Result<axum::response::Response, Infallible> {
        self.pace(client.address).await;
        if self.tls.is_some() && !client.is_tls {
            request.headers_mut().remove("cookie");
            *request.method_mut() = Method::GET;
            let path = request.uri().path();
            if !path.starts_with("/assets/") && path != "/connect/test" {
                *request.uri_mut() = Uri::from_static("/connect");
            }
        }
        request.extensions_mut().insert(client);
        TowerToHyperService::new(self.router.clone())
            .call(request)
            .await
    }
}
