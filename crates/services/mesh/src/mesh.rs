//! The handle to the mesh, which implements `providers::Network` on libp2p.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::StreamExt;
use futures::future::BoxFuture;
use libp2p::swarm::{self, SwarmEvent};
use libp2p::{Multiaddr, PeerId as Key, Swarm, ping};
use providers::{FrameStream, Incoming, Network, NetworkError, PeerId, StreamClass};
use tokio::sync::{Mutex as AsyncMutex, mpsc, oneshot, watch};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use crate::address::Endpoint;
use crate::behaviour::Behaviour;
use crate::driver::{Command, Driver, DriverChannels, SharedStateHandle};
use crate::frame::{SharedStream, into_frame_stream};
use crate::gate::{Gate, IncomingStream, OpenError, OpenRequest, Policy};
use crate::{LaneKey, MeshConfig, MeshError, listen};

/// The timeout for `open`. The `Network` contract allows 5 s.
const OPEN_TIME_MAX: Duration = Duration::from_millis(4_500);
/// The maximum number of attempts per `open` call. Another attempt is made if the connection ends while the
/// stream is being opened.
const OPEN_ATTEMPTS_MAX: usize = 2;
/// The maximum number of incoming streams waiting to be accepted.
const ARRIVALS_MAX: usize = 256;
/// The capacity of the driver's command queue.
const COMMANDS_MAX: usize = 256;
/// How long the listeners may take to come up.
const LISTEN_TIME_MAX: Duration = Duration::from_secs(5);
/// How long `shutdown` waits for the port to be released.
///
/// QUIC keeps its socket open until late packets for closed connections can no longer arrive. It waits three
/// times its worst-case round-trip estimate, which can be long on a busy machine. A process that exits
/// releases the port immediately.
const PORT_FREE_TIME_MAX: Duration = Duration::from_secs(10);
const PORT_FREE_INTERVAL: Duration = Duration::from_millis(10);
/// How often each connection is pinged. A response is expected within `PING_TIME_MAX`.
const PING_INTERVAL: Duration = Duration::from_secs(1);
const PING_TIME_MAX: Duration = Duration::from_secs(2);
/// How long an unused connection stays open unless it is marked keep-alive.
const IDLE_TIME_MAX: Duration = Duration::from_secs(5);

/// The maximum number of attempts to listen, in case another process takes the chosen port first.
const LISTEN_ATTEMPTS_MAX: u32 = 4;

/// A lane's connections to the other lanes.
///
/// A connection is made when a stream is first needed and then kept open. If a connection is lost, its
/// streams end and the next `open` reconnects. Dropping the last handle closes all connections in the
/// background. Use `shutdown` to wait until they are closed.
pub struct Mesh {
    local: PeerId,
    config: MeshConfig,
    commands: mpsc::Sender<Command>,
    policy: watch::Sender<Policy>,
    arrivals: AsyncMutex<mpsc::Receiver<IncomingStream>>,
    view: SharedStateHandle,
    driver: AsyncMutex<Option<JoinHandle<()>>>,
}

impl Mesh {
    /// Starts listening on the current tokio runtime and returns once every address is up.
    ///
    /// # Errors
    ///
    /// Returns `PortInUse` if another process has the port, or `Listen` if an address does not belong to this
    /// machine or needs privileges that this process lacks.
    pub fn start(
        key: LaneKey,
        config: MeshConfig,
    ) -> BoxFuture<'static, Result<Arc<Mesh>, MeshError>> {
        Box::pin(async move {
            let view = SharedStateHandle::default();
            let (swarm, config) = bind_swarm(&key, &config, &view).await?;

            let (command_sender, commands) = mpsc::channel(COMMANDS_MAX);
            let (policy_sender, policy) = watch::channel(Policy::default());
            let (arrival_sender, arrivals) = mpsc::channel(ARRIVALS_MAX);
            let channels = DriverChannels {
                commands,
                policy,
                arrivals: arrival_sender,
                view: Arc::clone(&view),
            };
            let loopback_wanted = config.listen.ips.iter().any(|ip| ip.is_loopback());
            let driver = Driver::new(swarm, config.transports.kinds(), loopback_wanted, channels);
            Ok(Arc::new(Mesh {
                local: key.peer_id(),
                config,
                commands: command_sender,
                policy: policy_sender,
                arrivals: AsyncMutex::new(arrivals),
                view,
                driver: AsyncMutex::new(Some(tokio::spawn(driver.run()))),
            }))
        })
    }

    /// Returns the port used for both QUIC (UDP) and TCP.
    pub fn port(&self) -> u16 {
        self.config.listen.port
    }

    /// Simulates a pulled network cable. Connections to `peers`, or to everyone if the list is empty, are closed
    /// and are neither dialed nor accepted. `None` plugs the cable back in.
    pub fn set_unplugged(&self, peers: Option<Vec<PeerId>>) {
        let unplugged = peers.map(|peers| BTreeSet::from_iter(peers.iter().filter_map(parse_key)));
        self.policy.send_if_modified(|policy| {
            std::mem::replace(&mut policy.unplugged, unplugged.clone()) != unplugged
        });
    }

    /// Closes every connection and stops listening. Afterwards, `accept` returns `None` and `open` fails.
    ///
    /// Returns once the port is free again. This usually takes less than a second, and never more than 11
    /// seconds. A caller that is about to exit only needs to wait 1 second for the connections to close.
    pub async fn shutdown(&self) {
        let Some(driver) = self.driver.lock().await.take() else {
            return;
        };
        // This fails only if the driver has already exited.
        let _ = self.commands.send(Command::Shutdown).await;
        if let Err(error) = driver.await {
            tracing::error!(%error, "the mesh driver failed");
        }
        let until = Instant::now() + PORT_FREE_TIME_MAX;
        let config = &self.config;
        while config.listen.check_port_free(config.transports).is_err() && Instant::now() < until {
            sleep(PORT_FREE_INTERVAL).await;
        }
    }

    async fn open_stream(
        &self,
        peer: Key,
        class: StreamClass,
    ) -> Result<Arc<SharedStream>, OpenError> {
        let mut last = String::new();
        for _ in 0..OPEN_ATTEMPTS_MAX {
            let (reply, answer) = oneshot::channel();
            let command = Command::Open(peer, OpenRequest { class, reply });
            if self.commands.send(command).await.is_err() {
                return Err(OpenError::Unreachable("the mesh was shut down".to_owned()));
            }
            match answer.await {
                Ok(Err(OpenError::ConnectionLost(reason))) => last = reason,
                Ok(outcome) => return outcome,
                Err(_) => last = "it closed the connection".to_owned(),
            }
        }
        Err(OpenError::Unreachable(format!(
            "{last}; it may not know this lane as a member"
        )))
    }
}

fn build_swarm(
    key: &LaneKey,
    config: &MeshConfig,
    view: &SharedStateHandle,
) -> Result<Swarm<Behaviour>, MeshError> {
    let keypair = key.keypair();
    let local = keypair.public().to_peer_id();
    let heartbeat = ping::Config::new()
        .with_interval(PING_INTERVAL)
        .with_timeout(PING_TIME_MAX);
    let behaviour = Behaviour {
        gate: Gate::new(local, Arc::clone(view)),
        ping: ping::Behaviour::new(heartbeat),
    };
    let transport = listen::transport(&keypair, config.transports)?;
    let options = swarm::Config::with_tokio_executor().with_idle_connection_timeout(IDLE_TIME_MAX);
    Ok(Swarm::new(transport, behaviour, local, options))
}

/// Builds a swarm and starts listening. If any port is acceptable and another process takes the chosen one
/// first, retries with a different port.
async fn bind_swarm(
    key: &LaneKey,
    wanted: &MeshConfig,
    view: &SharedStateHandle,
) -> Result<(Swarm<Behaviour>, MeshConfig), MeshError> {
    let mut tries_left = LISTEN_ATTEMPTS_MAX;
    loop {
        tries_left -= 1;
        let config = MeshConfig {
            listen: wanted.listen.with_free_port(wanted.transports)?,
            transports: wanted.transports,
        };
        let mut swarm = build_swarm(key, &config, view)?;
        match start_listening(&mut swarm, &config).await {
            Err(MeshError::Listen { .. }) if wanted.listen.port == 0 && tries_left > 0 => {}
            started => return started.map(|()| (swarm, config)),
        }
    }
}

/// Starts every listener and waits until all expected addresses are up, so that this lane's first
/// announcement includes all of them.
async fn start_listening(
    swarm: &mut Swarm<Behaviour>,
    config: &MeshConfig,
) -> Result<(), MeshError> {
    let mut expected = BTreeSet::new();
    for address in config.listen.addresses(config.transports) {
        // The port was free a moment ago, so this fails only if another process just took it.
        let started = swarm.listen_on(address.clone());
        started.map_err(|error| listen::cannot_listen(&address, format!("{error:?}")))?;
        expected.extend(listen::expand_wildcard(&address));
    }
    let up = async {
        while !expected.is_empty() {
            if let SwarmEvent::NewListenAddr { address, .. } = swarm.select_next_some().await {
                expected.remove(&address);
            }
        }
    };
    // An interface may have disappeared in the meantime. Fail only if no address came up.
    if timeout(LISTEN_TIME_MAX, up).await.is_err() && swarm.listeners().next().is_none() {
        let missing = expected.first().cloned().unwrap_or_else(Multiaddr::empty);
        return Err(listen::cannot_listen(
            &missing,
            "the address did not come up",
        ));
    }
    Ok(())
}

/// Parses a peer id into a libp2p key. Returns `None` if the id is malformed.
fn parse_key(peer: &PeerId) -> Option<Key> {
    peer.0.parse().ok()
}

#[async_trait]
impl Network for Mesh {
    fn local_peer(&self) -> PeerId {
        self.local.clone()
    }

    fn local_addresses(&self) -> Vec<String> {
        self.view.lock().addresses.clone()
    }

    fn set_members(&self, members: BTreeSet<PeerId>) {
        let members = BTreeSet::from_iter(members.iter().filter_map(parse_key));
        self.view.lock().book.set_members(members.clone());
        self.policy.send_modify(|policy| policy.members = members);
    }

    fn set_joining_allowed(&self, open: bool) {
        self.policy.send_modify(|policy| policy.joining = open);
    }

    fn add_address(&self, peer: &PeerId, address: &str) {
        match (parse_key(peer), Endpoint::parse(address)) {
            (Some(key), Some(endpoint)) => self.view.lock().book.add(key, endpoint),
            _ => tracing::debug!(%peer, address, "not an address this mesh can dial"),
        }
    }

    async fn open(&self, peer: &PeerId, class: StreamClass) -> Result<FrameStream, NetworkError> {
        let unreachable = |reason: String| NetworkError::Unreachable {
            peer: peer.clone(),
            reason,
        };
        let not_a_member = || NetworkError::NotAMember(peer.clone());
        let Some(key) = parse_key(peer) else {
            return Err(unreachable("this is not the id of a lane".to_owned()));
        };
        if class != StreamClass::Join && !self.policy.borrow().members.contains(&key) {
            return Err(not_a_member());
        }
        if self.policy.borrow().is_unplugged(&key) {
            return Err(unreachable("the network is unplugged".to_owned()));
        }
        match timeout(OPEN_TIME_MAX, self.open_stream(key, class)).await {
            Ok(Ok(line)) => Ok(into_frame_stream(line, class.frame_bytes_max())),
            Ok(Err(OpenError::NotAMember)) => Err(not_a_member()),
            Ok(Err(OpenError::ConnectionLost(reason) | OpenError::Unreachable(reason))) => {
                Err(unreachable(reason))
            }
            Err(_) => Err(unreachable(format!("no answer within {OPEN_TIME_MAX:?}"))),
        }
    }

    async fn accept(&self) -> Option<Incoming> {
        let mut arrivals = self.arrivals.lock().await;
        loop {
            let IncomingStream {
                peer,
                class,
                stream,
            } = arrivals.recv().await?;
            // The peer may have lost access while the stream was queued.
            if self.policy.borrow().allows_stream(&peer, class) {
                return Some(Incoming {
                    peer: PeerId(peer.to_string()),
                    class,
                    stream: into_frame_stream(stream, class.frame_bytes_max()),
                });
            }
        }
    }

    fn connected_peers(&self) -> BTreeSet<PeerId> {
        self.view.lock().connected.values().cloned().collect()
    }
}
