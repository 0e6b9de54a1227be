//! Listens on loopback, and on the store's network only while the lane says that phone access is on.

use std::io;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Router;
use lane::{AccessCall, AccessReply};
use office::{OfficeError, OfficeResult, STORE_PORTS};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

use super::certificates::{StoreCertificates, host_name};
use super::{ask, connections};
use crate::LaneOffice;

/// The file in the lane's directory that holds the loopback address.
const ADDRESS_FILE: &str = "office-address";
/// The port in the store's address.
pub(super) const STORE_PORT: u16 = STORE_PORTS[0];
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long the lane may take to answer before this process leaves the store's name to other lanes.
const LANE_TIMEOUT: Duration = Duration::from_secs(4);
/// How long to wait for a lane that holds the certificates before replacing them.
const CERTIFICATES_TIMEOUT: Duration = Duration::from_secs(60);

/// Serves the pages. Returns only if the loopback listener cannot start.
pub(crate) async fn serve(office: Arc<LaneOffice>, dir: &Path) -> io::Result<()> {
    let router = office::router(office.clone());
    let (listener, local_url) = listen_on_loopback(dir).await?;
    let local = connections::accept(listener, router.clone(), None);
    tokio::join!(local, serve_phones(office, router, local_url));
    Ok(())
}

/// Binds the port of the previous run if it is free, so that open pages and bookmarks keep working.
async fn listen_on_loopback(dir: &Path) -> io::Result<(TcpListener, String)> {
    let file = dir.join(ADDRESS_FILE);
    // The previous port is only a preference.
    let previous = std::fs::read_to_string(&file).unwrap_or_default();
    let port = previous.rsplit(':').next().and_then(|it| it.parse().ok());
    let listener = match TcpListener::bind((Ipv4Addr::LOCALHOST, port.unwrap_or(0))).await {
        Ok(listener) => listener,
        Err(_) => TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?,
    };
    let url = format!("http://{}", listener.local_addr()?);
    let new = file.with_extension("new");
    if let Err(error) = std::fs::write(&new, &url).and_then(|()| std::fs::rename(&new, &file)) {
        tracing::warn!(%error, "cannot write the back office's address");
    }
    Ok((listener, url))
}

async fn serve_phones(office: Arc<LaneOffice>, router: Router, local_url: String) {
    let mut network = Network::default();
    let mut complete_at = Instant::now();
    let mut has_failed = false;
    loop {
        let call = AccessCall::Listening {
            local_url: local_url.clone(),
            phone_url: network.url(),
        };
        let asking = office.clone();
        let is_overdue = complete_at.elapsed() > CERTIFICATES_TIMEOUT;
        let mut polled = tokio::task::spawn_blocking(move || poll(&asking, call, is_overdue));
        let duty = match tokio::time::timeout(LANE_TIMEOUT, &mut polled).await {
            Ok(duty) => duty,
            Err(_) => {
                network.responder.abort_all();
                polled.await
            }
        };
        let duty = duty.map_err(OfficeError::unavailable).flatten();
        if !matches!(duty, Ok(Duty::AwaitCertificates)) {
            complete_at = Instant::now();
        }
        let result = match duty {
            Ok(Duty::Serve {
                identity,
                is_responder,
            }) => {
                *office.certificates.lock() = Some(identity.0.clone());
                network.update(&router, identity, is_responder).await
            }
            other => {
                network = Network::default();
                other.map(drop)
            }
        };
        if !has_failed && let Err(error) = &result {
            tracing::warn!(%error, "the back office cannot serve phones");
        }
        has_failed = result.is_err();
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// The store's certificates, and the year whose certificate is presented.
type Identity = (StoreCertificates, i32);

enum Duty {
    Closed,
    AwaitCertificates,
    Serve {
        identity: Identity,
        is_responder: bool,
    },
}

/// Asks the lane what to do, and creates certificates if that falls to this lane.
fn poll(office: &LaneOffice, call: AccessCall, is_overdue: bool) -> OfficeResult<Duty> {
    let AccessReply::Plan(plan) = ask(office, call)? else {
        return Ok(Duty::Closed);
    };
    let view = office.view()?;
    let now = jiff::Timestamp::from_millisecond(view.now.unix_ms.cast_signed()).unwrap_or_default();
    let year = i32::from(now.to_zoned_datetime(jiff::tz::TimeZone::UTC).year());
    // Unreadable certificates are replaced, like missing ones.
    let held = plan
        .certificates
        .and_then(|text| serde_json::from_str::<StoreCertificates>(&text).ok());
    let certificates = match held {
        Some(held) if held.is_usable(year, plan.retired_lanes) => held,
        old if plan.is_responder && (old.is_some() || !plan.has_certificates || is_overdue) => {
            let name = old
                .map(|old| old.name)
                .unwrap_or_else(|| host_name(&view.store_name, &office.store.to_string()));
            let new = StoreCertificates::generate(name, year, plan.retired_lanes)
                .map_err(OfficeError::unavailable)?;
            let text = serde_json::to_string(&new).map_err(OfficeError::unavailable)?;
            ask(office, AccessCall::ReplaceCertificates(text))?;
            new
        }
        _ => return Ok(Duty::AwaitCertificates),
    };
    Ok(Duty::Serve {
        identity: (certificates, year),
        is_responder: plan.is_responder,
    })
}

/// Everything that is open to the store's network. Dropping it closes all of it.
#[derive(Default)]
struct Network {
    tls: Option<(Identity, TlsAcceptor)>,
    ports: Vec<u16>,
    listeners: JoinSet<()>,
    responder: JoinSet<io::Result<()>>,
}

impl Network {
    fn url(&self) -> Option<String> {
        let port = self.ports.iter().min()?;
        Some(format!("http://{}:{port}", mesh::lan_address()?))
    }

    async fn update(
        &mut self,
        router: &Router,
        identity: Identity,
        is_responder: bool,
    ) -> OfficeResult<()> {
        let name = identity.0.name.clone();
        if self.tls.as_ref().is_none_or(|(old, _)| *old != identity) {
            self.listeners.shutdown().await;
            *self = Network::default();
            let acceptor = identity
                .0
                .acceptor(identity.1)
                .map_err(OfficeError::unavailable)?;
            self.tls = Some((identity, acceptor));
        }
        // Another lane on this machine may have the ports. This lane then uses any other, until they are free.
        for port in STORE_PORTS {
            if !self.ports.contains(&port) && self.listen(router, port).await.is_err() {
                break;
            }
        }
        if self.ports.is_empty() {
            self.listen(router, 0).await?;
        }
        let ended = self.responder.try_join_next();
        if !is_responder {
            self.responder.abort_all();
        } else if self.responder.is_empty() {
            self.responder.spawn(mesh::answer_host_name(name));
        }
        match ended {
            Some(Ok(Err(error))) => Err(OfficeError::unavailable(format!("mDNS: {error}"))),
            _ => Ok(()),
        }
    }

    async fn listen(&mut self, router: &Router, port: u16) -> io::Result<()> {
        let listener = TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).await?;
        let (_, tls) = self.tls.as_ref().ok_or(io::ErrorKind::NotFound)?;
        self.ports.push(listener.local_addr()?.port());
        self.listeners.spawn(connections::accept(
            listener,
            router.clone(),
            Some(tls.clone()),
        ));
        Ok(())
    }
}
