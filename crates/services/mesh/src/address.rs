//! Parses lane addresses and keeps the address book used for dialing. This module does no I/O.
//!
//! Invariant: the address book holds at most `PEERS_MAX` peers with `ADDRESSES_MAX` addresses each, an
//! untested address never evicts an address that has worked, and a non-member never evicts a member.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use itertools::Itertools;
use libp2p::{Multiaddr, PeerId, multiaddr::Protocol};

/// The maximum number of addresses stored per peer.
const ADDRESSES_MAX: usize = 16;
/// The maximum number of peers in the address book. A store has a few dozen lanes, and the rest is headroom
/// for former lanes.
const PEERS_MAX: usize = 256;

/// The transport protocol of an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TransportKind {
    Quic,
    Tcp,
}

impl TransportKind {
    /// Returns the transport of a connection's address, ignoring its other components.
    pub fn from_address(address: &Multiaddr) -> TransportKind {
        if address.iter().contains(&Protocol::QuicV1) {
            TransportKind::Quic
        } else {
            TransportKind::Tcp
        }
    }
}

/// The components of an address that the mesh uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{}", self.address())]
pub(crate) struct Endpoint {
    pub ip: IpAddr,
    pub port: u16,
    pub transport: TransportKind,
}

impl Endpoint {
    /// Parses `/ip4/…/udp/…/quic-v1` or `/ip4/…/tcp/…` (or `ip6`), with an optional trailing peer id. Returns
    /// `None` for any other form and for addresses that cannot be dialed (port 0, or an unspecified or
    /// multicast IP).
    pub fn from_address(address: &Multiaddr) -> Option<Endpoint> {
        let mut parts = address.iter();
        let ip = match parts.next()? {
            Protocol::Ip4(ip) => IpAddr::V4(ip),
            Protocol::Ip6(ip) => IpAddr::V6(ip),
            _ => return None,
        };
        let (port, transport) = match (parts.next()?, parts.next()) {
            (Protocol::Udp(port), Some(Protocol::QuicV1)) => (port, TransportKind::Quic),
            (Protocol::Tcp(port), None | Some(Protocol::P2p(_))) => (port, TransportKind::Tcp),
            _ => return None,
        };
        let rest_is_peer = parts.all(|part| matches!(part, Protocol::P2p(_)));
        let dialable = port != 0 && !ip.is_unspecified() && !ip.is_multicast();
        (rest_is_peer && dialable).then_some(Endpoint {
            ip,
            port,
            transport,
        })
    }

    pub fn parse(text: &str) -> Option<Endpoint> {
        Endpoint::from_address(&text.parse().ok()?)
    }

    /// Converts the endpoint to a multiaddr without a peer id.
    pub fn address(&self) -> Multiaddr {
        let address = Multiaddr::from(self.ip);
        match self.transport {
            TransportKind::Quic => address
                .with(Protocol::Udp(self.port))
                .with(Protocol::QuicV1),
            TransportKind::Tcp => address.with(Protocol::Tcp(self.port)),
        }
    }

    /// Returns an endpoint with the same port and transport on the loopback interface.
    pub fn on_loopback(self) -> Endpoint {
        let ip = match self.ip {
            IpAddr::V4(_) => IpAddr::V4(Ipv4Addr::LOCALHOST),
            IpAddr::V6(_) => IpAddr::V6(Ipv6Addr::LOCALHOST),
        };
        Endpoint { ip, ..self }
    }
}

/// Whether this is a link-local IPv6 address, which is meaningless without its interface.
pub(crate) fn needs_scope_id(ip: &IpAddr) -> bool {
    matches!(ip, IpAddr::V6(ip) if ip.is_unicast_link_local())
}

/// Selects the addresses in `listening` that should be advertised, QUIC first. Link-local IPv6 addresses are
/// excluded. Loopback addresses are included only if `loopback_wanted` is set or there are no other
/// addresses.
pub(crate) fn advertised_addresses<'a>(
    listening: impl Iterator<Item = &'a Multiaddr>,
    loopback_wanted: bool,
) -> Vec<String> {
    let mut endpoints: Vec<Endpoint> = listening
        .filter_map(Endpoint::from_address)
        .filter(|endpoint| !needs_scope_id(&endpoint.ip))
        .collect();
    if !loopback_wanted && endpoints.iter().any(|endpoint| !endpoint.ip.is_loopback()) {
        endpoints.retain(|endpoint| !endpoint.ip.is_loopback());
    }
    endpoints.sort_by_key(|endpoint| {
        let is_fallback = matches!(endpoint.ip, IpAddr::V4(ip) if ip.is_link_local());
        (
            endpoint.ip.is_loopback(),
            is_fallback,
            endpoint.transport,
            endpoint.ip,
        )
    });
    endpoints.iter().map(Endpoint::to_string).collect()
}

struct Entry {
    endpoint: Endpoint,
    /// The value of `AddressBook::count` at the last successful connection, or 0 if there was none.
    last_success: u64,
    /// The value of `AddressBook::count` when the address was last reported.
    last_seen: u64,
}

/// The addresses of each peer, best first.
#[derive(Default)]
pub(crate) struct AddressBook {
    peers: BTreeMap<PeerId, Vec<Entry>>,
    members: BTreeSet<PeerId>,
    /// A logical clock that increases with every update to the address book.
    count: u64,
}

impl AddressBook {
    pub fn set_members(&mut self, members: BTreeSet<PeerId>) {
        self.members = members;
    }

    /// Whether any member is said to have this IP address. Anyone on the network can say so.
    pub fn has_member_at(&self, ip: IpAddr) -> bool {
        let entries = self.members.iter().filter_map(|peer| self.peers.get(peer));
        entries.flatten().any(|entry| entry.endpoint.ip == ip)
    }

    /// Adds an untested address. Addresses that have worked are dialed first, followed by untested addresses
    /// from newest to oldest.
    pub fn add(&mut self, peer: PeerId, endpoint: Endpoint) {
        self.upsert(peer, endpoint, false);
    }

    /// Records a successful connection to `peer` at `endpoint`.
    pub fn record_success(&mut self, peer: PeerId, endpoint: Endpoint) {
        self.upsert(peer, endpoint, true);
    }

    /// Removes an address that turned out to belong to a different peer.
    pub fn forget(&mut self, peer: PeerId, endpoint: Endpoint) {
        if let Some(entries) = self.peers.get_mut(&peer) {
            entries.retain(|entry| entry.endpoint != endpoint);
        }
    }

    /// Returns the addresses for `peer`, starting with the one that worked most recently.
    pub fn endpoints(&self, peer: &PeerId) -> Vec<Endpoint> {
        let entries = self.peers.get(peer).into_iter().flatten();
        entries.map(|entry| entry.endpoint).collect()
    }

    fn upsert(&mut self, peer: PeerId, endpoint: Endpoint, worked: bool) {
        self.count += 1;
        let now = self.count;
        let entries = self.peers.entry(peer).or_default();
        let earlier = entries
            .extract_if(.., |entry| entry.endpoint == endpoint)
            .next();
        let last_success = if worked {
            now
        } else {
            earlier.map_or(0, |entry| entry.last_success)
        };
        entries.push(Entry {
            endpoint,
            last_success,
            last_seen: now,
        });

        entries.sort_by_key(|entry| std::cmp::Reverse((entry.last_success, entry.last_seen)));
        entries.truncate(ADDRESSES_MAX);
        if self.peers.len() > PEERS_MAX {
            self.evict_least_useful(peer);
        }
    }

    fn evict_least_useful(&mut self, newest: PeerId) {
        let usefulness = |entries: &Vec<Entry>| {
            entries
                .first()
                .map(|best| (best.last_success, best.last_seen))
        };
        let others = self.peers.iter().filter(|(peer, _)| **peer != newest);
        let least =
            others.min_by_key(|(peer, entries)| (self.members.contains(peer), usefulness(entries)));
        if let Some((&peer, _)) = least {
            self.peers.remove(&peer);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: &str = "12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5";

    fn endpoint(text: &str) -> Endpoint {
        Endpoint::parse(text).expect(text)
    }

    #[test]
    fn strangers_never_evict_a_member() {
        let member = PeerId::random();
        let own = endpoint("/ip4/10.0.0.2/tcp/1");
        let mut book = AddressBook::default();
        book.set_members([member].into());
        book.add(member, own);

        for _ in 0..2 * PEERS_MAX {
            book.record_success(PeerId::random(), endpoint("/ip4/10.0.0.66/tcp/1"));
        }
        assert_eq!(book.endpoints(&member), [own]);
    }

    #[test]
    fn parses_addresses_strictly() {
        let check = |text: &str, expected: Option<&str>| {
            let read = Endpoint::parse(text).map(|endpoint| endpoint.to_string());
            assert_eq!(read.as_deref(), expected, "{text}");
        };
        for valid in [
            "/ip4/10.0.0.7/tcp/4001",
            "/ip4/10.0.0.7/udp/4001/quic-v1",
            "/ip6/fd00::2/tcp/4001",
        ] {
            check(valid, Some(valid));
            check(&format!("{valid}/p2p/{PEER}"), Some(valid));
        }
        for refused in [
            "",
            "10.0.0.7:4001",
            "/ip4/10.0.0.7",
            "/ip4/10.0.0.7/tcp/0",
            "/ip4/0.0.0.0/tcp/4001",
            "/ip4/224.0.0.251/udp/5353/quic-v1",
            "/ip4/10.0.0.7/udp/4001",
            "/ip4/10.0.0.7/tcp/4001/ws",
            "/dns4/lane.example/tcp/4001",
            "/ip4/10.0.0.7/tcp/4001/p2p-circuit",
        ] {
            check(refused, None);
        }
    }

    #[test]
    fn advertises_only_dialable_addresses() {
        let check = |listening: &[&str], loopback_wanted: bool, expected: &[&str]| {
            let listening: Vec<Multiaddr> = listening
                .iter()
                .map(|text| text.parse().expect(text))
                .collect();
            assert_eq!(
                advertised_addresses(listening.iter(), loopback_wanted),
                expected
            );
        };
        let all = [
            "/ip4/127.0.0.1/tcp/1",
            "/ip4/10.0.0.7/tcp/1",
            "/ip6/fe80::1/tcp/1",
            "/ip4/10.0.0.7/udp/1/quic-v1",
        ];
        let outside = ["/ip4/10.0.0.7/udp/1/quic-v1", "/ip4/10.0.0.7/tcp/1"];
        check(&all, false, &outside);
        check(&all, true, &[outside[0], outside[1], all[0]]);
        check(&all[..1], false, &all[..1]);
        check(&[], false, &[]);

        let fallback = "/ip4/169.254.3.4/tcp/1";
        let leased = "/ip4/192.168.0.7/tcp/1";
        check(&[all[0], fallback], false, &[fallback]);
        check(&[fallback, leased], false, &[leased, fallback]);
    }

    #[test]
    fn tries_the_last_successful_address_first() {
        let peer = PeerId::random();
        let mut book = AddressBook::default();
        let [a, b, c] = [1, 2, 3].map(|n| endpoint(&format!("/ip4/10.0.0.{n}/tcp/1")));
        assert_eq!(book.endpoints(&peer), []);
        book.add(peer, a);
        book.add(peer, b);
        assert_eq!(book.endpoints(&peer), [b, a]);
        book.record_success(peer, a);
        assert_eq!(book.endpoints(&peer), [a, b]);
        book.add(peer, c);
        assert_eq!(book.endpoints(&peer), [a, c, b]);
        book.record_success(peer, b);
        assert_eq!(book.endpoints(&peer), [b, a, c]);
        book.forget(peer, a);
        assert_eq!(book.endpoints(&peer), [b, c]);
    }

    #[test]
    fn the_book_is_bounded_and_keeps_successful_addresses() {
        let peer = PeerId::random();
        let mut book = AddressBook::default();
        let good = endpoint("/ip4/10.0.0.1/tcp/1");
        book.record_success(peer, good);
        for port in 2..100 {
            let hint = endpoint(&format!("/ip4/10.0.0.9/tcp/{port}"));
            book.add(peer, hint);
        }
        assert_eq!(book.endpoints(&peer).len(), ADDRESSES_MAX);
        assert_eq!(book.endpoints(&peer)[0], good);

        for _ in 0..300 {
            book.add(PeerId::random(), endpoint("/ip4/10.0.0.2/tcp/1"));
        }
        assert_eq!(book.peers.len(), PEERS_MAX);
        assert_eq!(book.endpoints(&peer)[0], good);
    }
}
