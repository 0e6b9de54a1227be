//! Listener configuration, port selection and transport setup.
//!
//! Invariant: QUIC (UDP) and TCP use the same port number, so users need to know only one number, for example
//! to configure a firewall.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::time::Duration;

use itertools::iproduct;
use libp2p::core::Transport;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::Boxed;
use libp2p::core::upgrade::Version;
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId, identity, noise, quic, tcp, yamux};

use crate::MeshError;
use crate::address::{Endpoint, TransportKind, needs_scope_id};

/// The maximum number of attempts to find a port that is free for both QUIC and TCP.
const PORT_ATTEMPTS_MAX: usize = 16;
/// How long a handshake may take.
const HANDSHAKE_TIME_MAX: Duration = Duration::from_secs(3);
/// QUIC considers a connection dead after this long without a packet. The gate's liveness check usually
/// closes the connection sooner, so this timeout matters only to a peer that is just waiting for data.
const QUIC_IDLE_MS_MAX: u32 = 5_000;
const QUIC_KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(2);

/// The transports to use. Use both unless one of them causes problems on a network or in a test.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Transports {
    /// QUIC, falling back to TCP if QUIC is blocked.
    #[default]
    QuicThenTcp,
    QuicOnly,
    TcpOnly,
}

impl Transports {
    pub(crate) fn kinds(self) -> &'static [TransportKind] {
        match self {
            Transports::QuicThenTcp => &[TransportKind::Quic, TransportKind::Tcp],
            Transports::QuicOnly => &[TransportKind::Quic],
            Transports::TcpOnly => &[TransportKind::Tcp],
        }
    }
}

/// Where to listen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListenOn {
    /// The local addresses to listen on. Use `0.0.0.0` for all IPv4 addresses and `::` for all IPv6
    /// addresses.
    pub ips: Vec<IpAddr>,
    /// The port for both QUIC (UDP) and TCP. Use 0 to pick any free port.
    pub port: u16,
}

impl ListenOn {
    /// Listens on the loopback interface only.
    pub fn loopback(port: u16) -> ListenOn {
        ListenOn {
            ips: vec![IpAddr::V4(Ipv4Addr::LOCALHOST)],
            port,
        }
    }

    /// Returns a copy with a port that is currently free.
    ///
    /// libp2p enables port reuse for TCP. A second process could therefore listen on the same port without an
    /// error, and would receive some of the first process's connections. This method detects the conflict by
    /// binding the port exclusively.
    pub(crate) fn with_free_port(&self, transports: Transports) -> Result<ListenOn, MeshError> {
        let first = *self.ips.first().ok_or(MeshError::NoAddress)?;
        if self.port != 0 {
            self.check_port_free(transports)?;
            return Ok(self.clone());
        }
        let mut taken = 0;
        for _ in 0..PORT_ATTEMPTS_MAX {
            let found = UdpSocket::bind((first, 0)).and_then(|socket| socket.local_addr());
            let port = found.map_err(|error| cannot_listen(first, error))?.port();
            let candidate = ListenOn {
                ips: self.ips.clone(),
                port,
            };
            match candidate.check_port_free(transports) {
                Err(MeshError::PortInUse { port }) => taken = port,
                outcome => return outcome.map(|()| candidate),
            }
        }
        Err(MeshError::PortInUse { port: taken })
    }

    pub(crate) fn check_port_free(&self, transports: Transports) -> Result<(), MeshError> {
        for ip in &self.ips {
            let at = SocketAddr::new(*ip, self.port);
            for carrier in transports.kinds() {
                let bound = match carrier {
                    TransportKind::Quic => UdpSocket::bind(at).map(drop),
                    TransportKind::Tcp => TcpListener::bind(at).map(drop),
                };
                bound.map_err(|error| match error.kind() {
                    ErrorKind::AddrInUse => MeshError::PortInUse { port: self.port },
                    _ => cannot_listen(at, error),
                })?;
            }
        }
        Ok(())
    }

    /// Returns the listen addresses as multiaddrs, QUIC first.
    pub(crate) fn addresses(&self, transports: Transports) -> Vec<Multiaddr> {
        let all = iproduct!(transports.kinds(), &self.ips).map(|(&transport, &ip)| Endpoint {
            ip,
            port: self.port,
            transport,
        });
        all.map(|endpoint| endpoint.address()).collect()
    }
}

/// Expands a wildcard `address` to the address of every interface. Any other address is returned unchanged.
pub(crate) fn expand_wildcard(address: &Multiaddr) -> Vec<Multiaddr> {
    let is_v4 = match address.iter().next() {
        Some(Protocol::Ip4(ip)) if ip.is_unspecified() => true,
        Some(Protocol::Ip6(ip)) if ip.is_unspecified() => false,
        _ => return vec![address.clone()],
    };
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
    let up = interfaces.iter().filter(|interface| interface.is_oper_up());
    let ips = up.map(if_addrs::Interface::ip);
    let wanted = ips.filter(|ip| ip.is_ipv4() == is_v4 && !needs_scope_id(ip));
    wanted
        .filter_map(|ip| address.replace(0, |_| Some(ip.into())))
        .collect()
}

pub(crate) fn cannot_listen(address: impl ToString, error: impl ToString) -> MeshError {
    MeshError::Listen {
        address: address.to_string(),
        reason: error.to_string(),
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MeshConfig {
    pub listen: ListenOn,
    pub transports: Transports,
}

impl MeshConfig {
    /// Creates a configuration that uses both transports.
    pub fn new(listen: ListenOn) -> MeshConfig {
        MeshConfig {
            listen,
            transports: Transports::default(),
        }
    }
}

/// Builds the transport, which combines QUIC with a TCP stack that uses Noise and Yamux. Both authenticate
/// the peer's key first.
pub(crate) fn transport(
    key: &identity::Keypair,
    transports: Transports,
) -> Result<Boxed<(PeerId, StreamMuxerBox)>, MeshError> {
    let noise = noise::Config::new(key).map_err(|error| MeshError::Transport(error.to_string()))?;
    let tcp = tcp::tokio::Transport::new(tcp::Config::new().nodelay(true))
        .upgrade(Version::V1Lazy)
        .authenticate(noise)
        .multiplex(yamux::Config::default())
        .timeout(HANDSHAKE_TIME_MAX)
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));

    let mut config = quic::Config::new(key);
    config.handshake_timeout = HANDSHAKE_TIME_MAX;
    config.max_idle_timeout = QUIC_IDLE_MS_MAX;
    config.keep_alive_interval = QUIC_KEEP_ALIVE_INTERVAL;
    let quic = quic::tokio::Transport::new(config)
        .map(|(peer, muxer), _| (peer, StreamMuxerBox::new(muxer)));

    Ok(match transports {
        Transports::QuicThenTcp => quic
            .or_transport(tcp)
            .map(|either, _| either.into_inner())
            .boxed(),
        Transports::QuicOnly => quic.boxed(),
        Transports::TcpOnly => tcp.boxed(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_in_use_is_rejected_with_a_hint() {
        let udp = UdpSocket::bind("127.0.0.1:0").expect("a free port");
        let tcp = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let check = |port, transports| {
            let listen = ListenOn::loopback(port);
            assert_eq!(
                listen.with_free_port(transports),
                Err(MeshError::PortInUse { port })
            );
        };
        let udp = udp.local_addr().expect("bound").port();
        let tcp = tcp.local_addr().expect("bound").port();
        check(udp, Transports::QuicThenTcp);
        check(tcp, Transports::QuicThenTcp);
        check(udp, Transports::QuicOnly);
        check(tcp, Transports::TcpOnly);
        assert_eq!(
            MeshError::PortInUse { port: 4001 }.to_string(),
            "port 4001 is in use by another process: choose another with --port, or stop the \
             process that has it"
        );
    }

    #[test]
    fn port_zero_picks_the_same_port_for_quic_and_tcp() {
        let listen = ListenOn::loopback(0);
        let listen = listen
            .with_free_port(Transports::QuicThenTcp)
            .expect("a free port");
        assert_ne!(listen.port, 0);
        let port = listen.port;
        let addresses: Vec<String> = listen
            .addresses(Transports::QuicThenTcp)
            .iter()
            .map(Multiaddr::to_string)
            .collect();
        assert_eq!(
            addresses,
            [
                format!("/ip4/127.0.0.1/udp/{port}/quic-v1"),
                format!("/ip4/127.0.0.1/tcp/{port}")
            ]
        );
    }

    #[test]
    fn an_address_of_another_machine_is_refused() {
        let listen = ListenOn {
            ips: vec![IpAddr::from([198, 51, 100, 7])],
            port: 0,
        };
        let error = listen
            .with_free_port(Transports::TcpOnly)
            .expect_err("not ours");
        assert!(
            error
                .to_string()
                .starts_with("cannot listen on 198.51.100.7"),
            "{error}"
        );
        let nowhere = ListenOn {
            ips: Vec::new(),
            port: 0,
        };
        assert_eq!(
            nowhere.with_free_port(Transports::TcpOnly),
            Err(MeshError::NoAddress)
        );
    }
}
