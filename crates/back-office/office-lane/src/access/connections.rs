//! Serves the connections of one listener, within fixed limits.
//!
//! A connection is anonymous until one of its requests has carried a valid session, and `acceptor` keeps the two
//! kinds apart. Each address on the store's network is also paced, which bounds the work that it can cause in the lane.

use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use acceptor::Slot;
use axum::Router;
use hyper::body::Incoming;
use hyper::header::{CONNECTION, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper::{Method, Request, Uri};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use office::{ClientInfo, OnSession};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsAcceptor;

/// The time allowed for a handshake, and for the headers of each request.
const HEADER_TIMEOUT: Duration = Duration::from_secs(15);
/// The size of a connection's buffer, which also limits the size of a request's headers.
const BUFFER_BYTES_MAX: usize = 32 * 1024;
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
    let serve = move |stream, slot| server.clone().serve(stream, slot);
    acceptor::serve(listener, serve).await;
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

    async fn serve(self: Arc<Self>, stream: TcpStream, slot: Slot) -> io::Result<()> {
        let address = slot.address;
        let (stream, is_tls) = timeout(HEADER_TIMEOUT, self.handshake(stream, address)).await??;
        let client = ClientInfo { address, is_tls };
        let service =
            service_fn(move |request| self.clone().respond(request, client, slot.clone()));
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
        slot: Slot,
    ) -> Result<axum::response::Response, !> {
        self.pace(client.address).await;
        if self.tls.is_some() && !client.is_tls {
            request.headers_mut().remove("cookie");
            *request.method_mut() = Method::GET;
            let path = request.uri().path();
            if !path.starts_with("/assets/") && path != "/connect/test" {
                *request.uri_mut() = Uri::from_static("/connect");
            }
        }

        let session_slot = slot.clone();
        let on_session = OnSession(Arc::new(move |name| session_slot.authenticate(name)));
        request.extensions_mut().insert(on_session);
        request.extensions_mut().insert(client);

        // A manager who signs in on this machine is as anonymous as any other local program. Each gets to finish
        // one request, and then gives up its slot. The body of a `GET` is never read, so it cannot stall.
        let takes_turn = self.tls.is_none() && !slot.is_authenticated();
        slot.set_busy(takes_turn && request.method() == Method::GET);
        let service = TowerToHyperService::new(self.router.clone());
        let Ok(mut response) = service.call(request).await;
        slot.set_busy(false);

        if takes_turn && !slot.is_authenticated() {
            let close = HeaderValue::from_static("close");
            response.headers_mut().insert(CONNECTION, close);
        }
        Ok(response)
    }
}
