//! Serves the API's connections. Each is anonymous until one of its requests has carried a valid token.

use std::time::Duration;

use acceptor::Slot;
use axum::Router;
use axum::response::Response;
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use tokio::net::TcpStream;

/// The size of a connection's buffer, which also limits the size of a request's headers.
const BUFFER_BYTES_MAX: usize = 64 * 1024;
/// The delay of each response to an anonymous connection, which limits the work that it can cause.
const ANONYMOUS_DELAY: Duration = Duration::from_millis(100);

pub(super) async fn serve(stream: TcpStream, slot: Slot, router: Router) -> hyper::Result<()> {
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%error, "failed to set TCP_NODELAY; responses may be delayed");
    }

    let service = service_fn(move |request| respond(request, slot.clone(), router.clone()));
    let served = http1::Builder::new()
        .max_buf_size(BUFFER_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service);
    served.await
}

async fn respond(
    mut request: Request<Incoming>,
    slot: Slot,
    router: Router,
) -> Result<Response, !> {
    request.extensions_mut().insert(slot.clone());
    let response = TowerToHyperService::new(router).call(request).await;

    if !slot.is_authenticated() {
        tokio::time::sleep(ANONYMOUS_DELAY).await;
    }
    response
}
