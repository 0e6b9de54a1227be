//! Discovery by multicast DNS (RFC 6762, 6763), using the service `_lanemesh._udp.local.`.
//!
//! A lane's TXT record holds `store`, `peer`, `name`, and its addresses as `address0`, `address1`, and so on.
//! Each address has its own key because a TXT string holds only 255 bytes.
//!
//! Invariant: only well-formed announcements are passed on, and at most `RESULTS_MAX` results are queued.
//! Discovery does not authenticate a peer. Only the mesh's handshake does.
//!
//! Loopback addresses are only meaningful on the machine that announces them. If an announcement comes from
//! this machine, its loopback addresses are kept, and a loopback variant of each other address is added.
//! Lanes on one machine can then find each other even when the network is unplugged.
//!
//! The mDNS daemon does not recover when an interface goes down and comes back up. It is therefore restarted
//! when the interfaces change or when it does not receive its own announcement. Its cache has no limit, so it is
//! also restarted when a flood of records has filled that.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use itertools::Itertools;
use mdns_sd::{DaemonEvent, Receiver, ResolvedService, ServiceDaemon, ServiceEvent, ServiceInfo};
use parking_lot::Mutex;
use providers::{Announcement, DiscoveredLane, Discovery, PeerId};
use tokio::sync::{Mutex as AsyncMutex, mpsc, watch};
use tokio::time::{Instant, MissedTickBehavior, interval};

use crate::address::Endpoint;

const SERVICE_TYPE: &str = "_lanemesh._udp.local.";
/// The maximum number of queued results. Further results are dropped, since announcements repeat.
const RESULTS_MAX: usize = 64;
/// The maximum number of addresses written to or read from an announcement.
const ADDRESSES_MAX: usize = 8;
/// The maximum length of a store or lane name. The name and its key must fit in 255 bytes.
const NAME_BYTES_MAX: usize = 120;
/// How often to check whether the network interfaces have changed.
const WATCH_INTERVAL: Duration = Duration::from_secs(2);
/// How often to repeat the query. On its own, the daemon queries less and less often.
const QUERY_INTERVAL: Duration = Duration::from_secs(30);
/// How long this lane waits to receive its own announcement before it assumes that multicast is not working.
const ECHO_TIME_MAX: Duration = Duration::from_secs(5);
/// How often a failing daemon is restarted.
const RESTART_INTERVAL: Duration = Duration::from_secs(30);
/// The maximum number of records in the daemon's cache. A lane accounts for about ten.
const RECORDS_MAX: i64 = 10_000;
/// The maximum number of the daemon's timers. Even a repeated record adds some.
const TIMERS_MAX: i64 = 2_000_000;
/// How long the daemon may take to report the size of its cache.
const METRICS_TIME_MAX: Duration = Duration::from_secs(1);
/// How long a stopping daemon may take to send its mDNS goodbye packet.
const GOODBYE_TIME_MAX: Duration = Duration::from_secs(1);

/// Announces this lane and finds others by multicast.
pub struct MdnsDiscovery {
    announcement: watch::Sender<Option<Announcement>>,
    found: AsyncMutex<mpsc::Receiver<DiscoveredLane>>,
    fault: SharedFault,
}

/// The reason discovery is not working, if any. Shared by the task and the handle.
#[derive(Clone, Default)]
struct SharedFault(Arc<Mutex<Option<String>>>);

impl SharedFault {
    fn set(&self, reason: Option<String>) {
        let mut now = self.0.lock();
        if *now != reason {
            match &reason {
                Some(reason) => tracing::warn!(reason, "lanes cannot be found by multicast"),
                None => tracing::info!("lanes can be found by multicast"),
            }
            *now = reason;
        }
    }
}

impl MdnsDiscovery {
    /// Starts discovery on the current tokio runtime. `peer` is this lane's id, so that its own announcements
    /// can be ignored. Discovery stops when the returned value is dropped.
    pub fn start(peer: PeerId) -> MdnsDiscovery {
        let (announcement, announcements) = watch::channel(None);
        let (found_sender, found) = mpsc::channel(RESULTS_MAX);
        let fault = SharedFault::default();
        let watcher = Watcher {
            peer,
            announcements,
            found: found_sender,
            fault: fault.clone(),
            daemon: None,
            interfaces: interfaces(),
            started: Instant::now(),
        };
        tokio::spawn(watcher.run());
        MdnsDiscovery {
            announcement,
            found: AsyncMutex::new(found),
            fault,
        }
    }
}

#[async_trait]
impl Discovery for MdnsDiscovery {
    fn announce(&self, announcement: Announcement) {
        self.announcement.send_replace(Some(announcement));
    }

    async fn next_lane(&self) -> Option<DiscoveredLane> {
        self.found.lock().await.recv().await
    }

    fn unavailable_reason(&self) -> Option<String> {
        self.fault.0.lock().clone()
    }
}

/// A running mDNS daemon and its event channels.
struct Daemon {
    handle: ServiceDaemon,
    events: Receiver<ServiceEvent>,
    monitor: Receiver<DaemonEvent>,
    last_query: Instant,
    /// The announced service name and the time of the first announcement.
    announced: Option<(String, Instant)>,
    /// Whether the daemon has received its own announcement.
    echoed: bool,
}

impl Daemon {
    fn start() -> mdns_sd::Result<Daemon> {
        let handle = ServiceDaemon::new()?;
        Ok(Daemon {
            events: handle.browse(SERVICE_TYPE)?,
            monitor: handle.monitor()?,
            last_query: Instant::now(),
            announced: None,
            echoed: false,
            handle,
        })
    }

    fn announce(&mut self, announcement: &Announcement) -> mdns_sd::Result<()> {
        let service = service(announcement)?;
        let name = service.get_fullname().to_owned();
        self.handle.register(service)?;
        // Keep the time of the first announcement, because repeating an identical announcement does not
        // produce another echo.
        let since = self.announced.take().map(|(_, since)| since);
        self.announced = Some((name, since.unwrap_or_else(Instant::now)));
        Ok(())
    }

    fn query_again(&mut self) -> mdns_sd::Result<()> {
        self.events = self.handle.browse(SERVICE_TYPE)?;
        self.last_query = Instant::now();
        Ok(())
    }

    fn is_echo_overdue(&self, now: Instant) -> bool {
        !self.echoed && matches!(self.announced, Some((_, since)) if now - since > ECHO_TIME_MAX)
    }

    async fn is_cache_full(&self) -> bool {
        let Ok(request) = self.handle.get_metrics() else {
            return false;
        };
        let Ok(Ok(metrics)) = tokio::time::timeout(METRICS_TIME_MAX, request.recv_async()).await
        else {
            return false;
        };

        let caches = metrics
            .iter()
            .filter(|(name, _)| name.starts_with("cached-"));
        let records: i64 = caches.map(|(_, count)| count).sum();
        records > RECORDS_MAX
            || metrics
                .get("timer")
                .is_some_and(|timers| *timers > TIMERS_MAX)
    }

    /// Stops the daemon's thread. If `goodbye` is true, first tells the other lanes that this lane is
    /// leaving.
    async fn stop(self, goodbye: bool) {
        if goodbye
            && let Some((name, _)) = self.announced
            && let Ok(done) = self.handle.unregister(&name)
        {
            // If the goodbye is late or lost, the other lanes notice eventually.
            let _ = tokio::time::timeout(GOODBYE_TIME_MAX, done.recv_async()).await;
        }
        if let Err(error) = self.handle.shutdown() {
            tracing::debug!(%error, "the mDNS daemon did not stop");
        }
    }
}

enum Event {
    Service(ServiceEvent),
    Daemon(DaemonEvent),
    Announcement,
    Tick,
    /// The daemon's thread has exited.
    DaemonEnded,
    /// The handle has been dropped.
    HandleDropped,
}

/// The task behind `MdnsDiscovery`.
struct Watcher {
    peer: PeerId,
    announcements: watch::Receiver<Option<Announcement>>,
    found: mpsc::Sender<DiscoveredLane>,
    fault: SharedFault,
    daemon: Option<Daemon>,
    interfaces: BTreeSet<(String, IpAddr)>,
    /// The time of the last attempt to start a daemon.
    started: Instant,
}

impl Watcher {
    async fn run(mut self) {
        let mut ticks = interval(WATCH_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        self.restart().await;
        loop {
            match self.select(&mut ticks).await {
                Event::HandleDropped => break,
                Event::Tick => {
                    let is_flooded = match &self.daemon {
                        Some(daemon) => daemon.is_cache_full().await,
                        None => false,
                    };
                    if self.needs_restart() || is_flooded {
                        self.restart().await;
                    }
                }
                Event::Service(ServiceEvent::ServiceResolved(service)) => {
                    self.on_resolved(&service)
                }
                Event::Daemon(DaemonEvent::Error(error)) => {
                    tracing::debug!(%error, "the mDNS daemon reported an error");
                }
                Event::Announcement => self.announce(),
                Event::DaemonEnded => self.daemon = None,
                Event::Service(_) | Event::Daemon(_) => {}
            }
        }
        if let Some(daemon) = self.daemon.take() {
            daemon.stop(true).await;
        }
    }

    async fn select(&mut self, ticks: &mut tokio::time::Interval) -> Event {
        let daemon = self.daemon.as_ref();
        let heard = async {
            match daemon {
                None => std::future::pending().await,
                Some(daemon) => tokio::select! {
                    event = daemon.events.recv_async() => event.ok().map(Event::Service),
                    event = daemon.monitor.recv_async() => event.ok().map(Event::Daemon),
                },
            }
        };
        tokio::select! {
            event = heard => event.unwrap_or(Event::DaemonEnded),
            changed = self.announcements.changed() => {
                changed.map_or(Event::HandleDropped, |()| Event::Announcement)
            }
            _ = ticks.tick() => Event::Tick,
        }
    }

    /// Checks the daemon, repeats the query if it is due, and returns whether the daemon needs a restart.
    fn needs_restart(&mut self) -> bool {
        let now = Instant::now();
        let interfaces = interfaces();
        let changed = interfaces != self.interfaces;
        self.interfaces = interfaces;
        let Some(daemon) = &mut self.daemon else {
            return changed || now - self.started > RESTART_INTERVAL;
        };
        let echo_overdue = daemon.is_echo_overdue(now);
        if !echo_overdue
            && now - daemon.last_query > QUERY_INTERVAL
            && daemon.query_again().is_err()
        {
            // The daemon's queue is full or its thread has exited, so it is unusable.
            return true;
        }
        if echo_overdue {
            self.fault.set(Some(format!(
                "this lane's own multicast announcement did not come back within {} s: a \
                 firewall may block UDP port 5353, or no network interface carries multicast. \
                 Lanes can be listed by address instead",
                ECHO_TIME_MAX.as_secs()
            )));
        }
        changed || (echo_overdue && now - self.started > RESTART_INTERVAL)
    }

    async fn restart(&mut self) {
        if let Some(daemon) = self.daemon.take() {
            daemon.stop(false).await;
        }
        self.started = Instant::now();
        match Daemon::start() {
            Ok(daemon) => {
                self.daemon = Some(daemon);
                self.announce();
            }
            Err(error) => self.fault.set(Some(format!(
                "the multicast service could not be started: {error}. Lanes can be listed by \
                 address instead"
            ))),
        }
    }

    fn announce(&mut self) {
        let announcement = self.announcements.borrow_and_update().clone();
        if let (Some(daemon), Some(announcement)) = (&mut self.daemon, announcement)
            && let Err(error) = daemon.announce(&announcement)
        {
            self.fault.set(Some(format!(
                "this lane could not be announced: {error}. Lanes can be listed by address instead"
            )));
        }
    }

    fn on_resolved(&mut self, service: &ResolvedService) {
        let sender = service
            .get_addresses()
            .iter()
            .map(|address| address.to_ip_addr())
            .collect_vec();
        let own = self.interfaces.iter().map(|(_, ip)| *ip).collect();
        let property = |key: &str| service.get_property_val_str(key);
        let Some(found) = parse_announcement(property, is_from_this_machine(&sender, &own)) else {
            tracing::debug!(
                name = service.get_fullname(),
                "ignored a malformed announcement"
            );
            return;
        };
        if found.peer == self.peer {
            if let Some(daemon) = &mut self.daemon {
                daemon.echoed = true;
            }
            self.fault.set(None);
        } else if self.found.try_send(found).is_err() {
            tracing::debug!("dropped a discovery result: the queue is full");
        }
    }
}

/// The interfaces that are up, with their addresses.
fn interfaces() -> BTreeSet<(String, IpAddr)> {
    let all = if_addrs::get_if_addrs().unwrap_or_else(|error| {
        tracing::debug!(%error, "the network interfaces cannot be listed");
        Vec::new()
    });
    let up = all.into_iter().filter(|interface| interface.is_oper_up());
    up.map(|interface| (interface.name.clone(), interface.ip()))
        .collect()
}

/// Whether an announcement came from this machine, judging by the sender's addresses. Every machine has a
/// loopback address, so a loopback address counts only if the sender has no other address.
fn is_from_this_machine(sender: &[IpAddr], own: &BTreeSet<IpAddr>) -> bool {
    let mut outside = sender.iter().filter(|ip| !ip.is_loopback()).peekable();
    if outside.peek().is_none() {
        return !sender.is_empty();
    }
    outside.any(|ip| own.contains(ip))
}

fn address_key(index: usize) -> String {
    format!("address{index}")
}

fn service(announcement: &Announcement) -> mdns_sd::Result<ServiceInfo> {
    let peer = &announcement.peer.0;
    let endpoints = announcement
        .addresses
        .iter()
        .filter_map(|text| Endpoint::parse(text))
        .take(ADDRESSES_MAX)
        .collect_vec();
    let mut properties = vec![
        ("store".to_owned(), sanitize(&announcement.store)),
        ("peer".to_owned(), peer.clone()),
        ("name".to_owned(), sanitize(&announcement.lane_name)),
    ];
    for (index, endpoint) in endpoints.iter().enumerate() {
        properties.push((address_key(index), endpoint.to_string()));
    }
    // Use the end of the peer id, because the start only encodes the key type and is the same for all lanes.
    let tail: String = peer.chars().rev().take(12).collect();
    let host = format!("lanemesh-{}.local.", tail.to_lowercase());
    let port = endpoints.first().map_or(0, |endpoint| endpoint.port);
    let service = ServiceInfo::new(SERVICE_TYPE, peer, &host, "", port, &properties[..])?;
    Ok(service.enable_addr_auto())
}

/// Removes control characters from untrusted text and truncates it to fit in a TXT record.
fn sanitize(text: &str) -> String {
    let mut kept = text.replace(char::is_control, "");
    kept.truncate(kept.floor_char_boundary(NAME_BYTES_MAX));
    kept
}

/// Parses an announcement from its TXT record. Returns `None` if the record is not from a lane.
fn parse_announcement<'a>(
    property: impl Fn(&str) -> Option<&'a str>,
    from_here: bool,
) -> Option<DiscoveredLane> {
    let peer = property("peer")?;
    let _: libp2p::PeerId = peer.parse().ok()?;
    let announced = (0..ADDRESSES_MAX).map_while(|index| property(&address_key(index)));
    let mut endpoints = announced.filter_map(Endpoint::parse).collect_vec();
    if from_here {
        endpoints.extend(endpoints.clone().into_iter().map(Endpoint::on_loopback));
    } else {
        endpoints.retain(|endpoint| !endpoint.ip.is_loopback());
    }
    let addresses = endpoints.iter().map(Endpoint::to_string).unique().collect();

    Some(DiscoveredLane {
        store: sanitize(property("store")?),
        peer: PeerId(peer.to_owned()),
        lane_name: sanitize(property("name").unwrap_or_default()),
        addresses,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: &str = "12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5";

    fn announcement(lane_name: &str, addresses: &[&str]) -> Announcement {
        Announcement {
            store: "7f3a".to_owned(),
            peer: PeerId(PEER.to_owned()),
            lane_name: lane_name.to_owned(),
            addresses: addresses.iter().map(|text| (*text).to_owned()).collect(),
        }
    }

    #[test]
    fn an_announcement_round_trips() {
        let check = |addresses: &[&str], from_here: bool, expected: &[&str]| {
            let service = service(&announcement("Lane 1", addresses)).expect("a service");
            let found = parse_announcement(|key| service.get_property_val_str(key), from_here);
            let Announcement {
                store,
                peer,
                lane_name,
                addresses,
            } = announcement("Lane 1", expected);
            let expected = DiscoveredLane {
                store,
                peer,
                lane_name,
                addresses,
            };
            assert_eq!(found, Some(expected));
        };
        let lan = "/ip4/10.0.0.7/udp/4001/quic-v1";
        let here = "/ip4/127.0.0.1/tcp/4001";
        check(&[], false, &[]);
        check(&[lan], false, &[lan]);
        check(&[lan, here], false, &[lan]);
        let lan_here = "/ip4/127.0.0.1/udp/4001/quic-v1";
        check(&[lan, here], true, &[lan, here, lan_here]);
        check(&["nonsense", lan], false, &[lan]);
        check(&[lan; 20], false, &[lan]);
    }

    #[test]
    fn names_are_truncated_and_sanitized() {
        let check = |text: &str, expected: &str| assert_eq!(sanitize(text), expected);
        check("Lane 1", "Lane 1");
        check("Kasse\u{1b}[2J\n", "Kasse[2J");
        check(&"ü".repeat(200), &"ü".repeat(60));
        let long = announcement(&"ü".repeat(200), &[]);
        assert!(service(&long).is_ok());
    }

    #[test]
    fn ignores_records_that_are_not_from_a_lane() {
        let check = |properties: &[(&str, &str)], expected: bool| {
            let property = |key: &str| Some(properties.iter().find(|(name, _)| *name == key)?.1);
            assert_eq!(
                parse_announcement(property, false).is_some(),
                expected,
                "{properties:?}"
            );
        };
        check(&[("store", "7f3a"), ("peer", PEER)], true);
        check(&[("store", "7f3a"), ("peer", "somebody")], false);
        check(&[("store", "7f3a")], false);
        check(&[("peer", PEER)], false);
        check(&[], false);
    }

    #[test]
    fn loopback_identifies_this_machine_only_if_there_is_no_other_address() {
        let own: BTreeSet<IpAddr> = ["127.0.0.1", "10.0.0.7"].map(ip).into();
        let check = |sender: &[&str], expected: bool| {
            let sender = sender.iter().copied().map(ip).collect_vec();
            assert_eq!(is_from_this_machine(&sender, &own), expected, "{sender:?}");
        };
        check(&["127.0.0.1"], true);
        check(&["127.0.0.1", "10.0.0.7"], true);
        check(&["127.0.0.1", "10.0.0.8"], false);
        check(&["10.0.0.8"], false);
        check(&[], false);
    }

    fn ip(text: &str) -> IpAddr {
        text.parse().expect(text)
    }
}
