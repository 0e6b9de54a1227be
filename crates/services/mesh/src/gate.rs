//! A libp2p behavior that controls which peers may connect and which streams they may open.
//!
//! Invariant: every connection has one of three access levels (`Access`), and a stream is delivered only if
//! the connection's current level allows it. When a connection loses access, its streams end immediately,
//! before the connection itself is closed.
//!
//! A non-member gets no further than the authentication handshake. Its connection is rejected before any of
//! our protocols are offered. While joining is open, a limited number of non-members are admitted as guests
//! for a limited time, and may open only `Join` streams.
//!
//! Two lanes that dial each other simultaneously end up with two connections. New streams use the newer
//! connection, because the older connection may have failed without being noticed. Both sides choose the same
//! connection to keep alive while idle. The other connection closes once it is unused, so cleanup never
//! breaks a stream.
//!
//! Bulk data and heartbeats share a connection. With QUIC, each stream has its own flow control and ordering,
//! and the streams take turns. With TCP, all streams share one byte stream. Yamux interleaves them in 16 KiB
//! pieces and limits each stream's in-flight data to its window. A heartbeat therefore waits only for the
//! socket buffer to drain, which takes milliseconds on a store network. However, a lost TCP segment stalls
//! every stream, which is why TCP is only the fallback.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::future::{Ready, ready};
use std::net::IpAddr;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use itertools::Itertools;
use libp2p::core::transport::PortUse;
use libp2p::core::upgrade::{InboundUpgrade, OutboundUpgrade, UpgradeInfo};
use libp2p::core::{ConnectedPoint, Endpoint as Role};
use libp2p::multiaddr::Protocol;
use libp2p::swarm::handler::{
    ConnectionEvent, DialUpgradeError, FullyNegotiatedInbound, FullyNegotiatedOutbound,
};
use libp2p::swarm::{
    CloseConnection, ConnectionDenied, ConnectionHandler, ConnectionHandlerEvent, ConnectionId,
    FromSwarm, NetworkBehaviour, NotifyHandler, StreamUpgradeError, SubstreamProtocol, ToSwarm,
};
use libp2p::{Multiaddr, PeerId, Stream};
use providers::StreamClass;
use tokio::sync::oneshot;

use crate::address::TransportKind;
use crate::driver::SharedStateHandle;
use crate::frame::{LastActivity, SharedStream};

/// The maximum number of concurrent guest connections. See [`Gate::make_room_for_guest`].
const GUESTS_MAX: usize = 8;
/// The maximum number of open streams per guest.
const STREAMS_PER_GUEST_MAX: usize = 2;
/// A guest's connection is closed after this long, even if it is in use.
const GUEST_TIME_MAX: Duration = Duration::from_secs(30);
/// The maximum number of connections to non-members that this lane dialed. A new one replaces the oldest.
const HOSTS_MAX: usize = 16;
/// A non-member that has more streams in negotiation loses its connection, because each one can buffer data.
const NEGOTIATIONS_PER_NON_MEMBER_MAX: usize = 32;
/// The maximum number of connections per member. Simultaneous dialing creates two, and the rest is headroom
/// for dead connections that have not been detected yet.
const CONNECTIONS_PER_MEMBER_MAX: usize = 8;
/// The maximum number of open streams on one member connection.
const STREAMS_PER_MEMBER_MAX: usize = 64;
/// The maximum number of concurrent incoming handshakes for each [`Standing`] and transport. The transports are
/// separate because the source address of a QUIC handshake can be forged.
const HANDSHAKES_MAX: usize = 128;
/// The maximum number of concurrent handshakes from one IP address on one transport. The limit is generous
/// because lanes on the same machine share an address.
const HANDSHAKES_PER_ADDRESS_MAX: usize = 32;
/// The maximum number of queued streams per connection and direction. Further streams are dropped.
const WAITING_STREAMS_MAX: usize = 64;
/// A connection that receives nothing for this long, not even a ping response, is considered dead.
const SILENCE_MAX: Duration = Duration::from_secs(3);
/// The timeout for negotiating the class of a new stream.
const NEGOTIATION_TIME_MAX: Duration = Duration::from_secs(3);

/// Specifies which peers may talk to this lane.
#[derive(Clone, Debug, Default)]
pub(crate) struct Policy {
    pub members: BTreeSet<PeerId>,
    /// Whether non-members may connect as guests.
    pub joining: bool,
    /// The peers whose connections are refused even if they are members. An empty set stands for every peer.
    pub unplugged: Option<BTreeSet<PeerId>>,
}

impl Policy {
    pub fn is_unplugged(&self, peer: &PeerId) -> bool {
        (self.unplugged.as_ref()).is_some_and(|peers| peers.is_empty() || peers.contains(peer))
    }

    /// Whether `peer` may open a stream of `class` to this lane.
    pub fn allows_stream(&self, peer: &PeerId, class: StreamClass) -> bool {
        self.members.contains(peer) || (self.joining && class == StreamClass::Join)
    }
}

/// The access level of a connection's peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    /// A member of the store. Both sides may open streams of any class.
    Member,
    /// A non-member that dialed this lane while joining is open. It may open `Join` streams.
    Guest,
    /// A non-member that this lane dialed, to join its store or to present a certificate. This lane may open `Join`
    /// streams, and the host may open none.
    Host,
}

impl Access {
    /// The classes the peer may open.
    fn inbound_classes(self) -> &'static [StreamClass] {
        match self {
            Access::Member => &StreamClass::ALL,
            Access::Guest => &[StreamClass::Join],
            Access::Host => &[],
        }
    }

    fn allows_outbound(self, class: StreamClass) -> bool {
        match self {
            Access::Member => true,
            Access::Guest => false,
            Access::Host => class == StreamClass::Join,
        }
    }

    fn streams_max(self) -> usize {
        match self {
            Access::Member | Access::Host => STREAMS_PER_MEMBER_MAX,
            Access::Guest => STREAMS_PER_GUEST_MAX,
        }
    }
}

/// How likely an address is to be a member's. Each standing has its own handshake slots, so strangers with many
/// addresses cannot keep members from reconnecting.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Standing {
    /// A member's latest connection had this address.
    Proven,
    /// The address book lists the address for a member.
    Listed,
    Unknown,
}

/// An incoming connection that is not yet authenticated.
struct Handshake {
    from: Option<IpAddr>,
    standing: Standing,
    transport: TransportKind,
}

/// Why a stream could not be opened.
#[derive(Debug)]
pub(crate) enum OpenError {
    NotAMember,
    /// The connection ended, but a retry on another connection may succeed.
    ConnectionLost(String),
    Unreachable(String),
}

/// A request to open a stream to a peer.
#[derive(Debug)]
pub(crate) struct OpenRequest {
    pub class: StreamClass,
    pub reply: oneshot::Sender<Result<Arc<SharedStream>, OpenError>>,
}

impl OpenRequest {
    pub fn refuse(self, error: OpenError) {
        // The caller may have stopped waiting.
        let _ = self.reply.send(Err(error));
    }
}

/// An incoming stream that the gate has admitted.
#[derive(Debug)]
pub(crate) struct IncomingStream {
    pub peer: PeerId,
    pub class: StreamClass,
    pub stream: Arc<SharedStream>,
}

fn refused() -> ConnectionDenied {
    ConnectionDenied::new("refused")
}

struct Connection {
    id: ConnectionId,
    peer: PeerId,
    access: Access,
    dialed_by: PeerId,
    remote_ip: Option<IpAddr>,
    transport: TransportKind,
    since: Instant,
    activity: Arc<LastActivity>,
    /// Whether the connection stays open while idle.
    keep_alive: bool,
    /// Whether the connection is being closed. If so, it is no longer used or counted.
    is_closing: bool,
    streams: Vec<Weak<SharedStream>>,
}

impl Connection {
    /// Registers a new stream. Drops the stream and returns `None` if the connection already has too many.
    fn add_stream(&mut self, stream: Stream) -> Option<Arc<SharedStream>> {
        self.streams.retain(|line| line.strong_count() > 0);
        if self.streams.len() >= self.access.streams_max() {
            return None;
        }
        let line = SharedStream::new(stream, Arc::clone(&self.activity));
        self.streams.push(Arc::downgrade(&line));
        Some(line)
    }

    fn end_streams(&mut self, reason: &str) {
        let lines = self.streams.drain(..).filter_map(|line| line.upgrade());
        lines.for_each(|line| line.end(reason));
    }
}

/// The access control behavior. The driver calls it, and the swarm polls it.
pub(crate) struct Gate {
    local: PeerId,
    policy: Policy,
    connections: BTreeMap<ConnectionId, Connection>,
    handshakes: BTreeMap<ConnectionId, Handshake>,
    /// The address of each member's latest connection.
    member_ips: BTreeMap<PeerId, IpAddr>,
    view: SharedStateHandle,
    /// Events waiting for the swarm to poll them.
    events: VecDeque<ToSwarm<IncomingStream, ToHandler>>,
}

impl Gate {
    pub fn new(local: PeerId, view: SharedStateHandle) -> Gate {
        Gate {
            local,
            policy: Policy::default(),
            connections: BTreeMap::new(),
            handshakes: BTreeMap::new(),
            member_ips: BTreeMap::new(),
            view,
            events: VecDeque::new(),
        }
    }

    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    /// Replaces the policy and immediately disconnects peers that lose access.
    pub fn set_policy(&mut self, policy: Policy) {
        self.policy = policy;
        self.member_ips
            .retain(|peer, _| self.policy.members.contains(peer));

        let mut lost = Vec::new();
        for (id, connection) in &mut self.connections {
            let is_member = self.policy.members.contains(&connection.peer);
            match connection.access {
                _ if self.policy.is_unplugged(&connection.peer) => lost.push(*id),
                Access::Member if is_member => {}
                _ if is_member => {
                    connection.access = Access::Member;
                    self.member_ips
                        .extend(connection.remote_ip.map(|ip| (connection.peer, ip)));
                    let notice = ToHandler::Access(Access::Member);
                    self.events.push_back(notify(connection.peer, *id, notice));
                }
                Access::Guest if self.policy.joining => {}
                Access::Host => {}
                Access::Guest | Access::Member => lost.push(*id),
            }
        }

        for id in lost {
            self.close(id, "its peer is no longer allowed to talk to this lane");
        }
        let peers: BTreeSet<PeerId> = self.live_connections().map(|live| live.peer).collect();
        for peer in peers {
            self.choose_keep_alive(peer);
        }
    }

    /// Whether a stream to `peer` can be opened without dialing.
    pub fn is_connected(&self, peer: &PeerId) -> bool {
        self.newest_connection(peer).is_some()
    }

    /// Opens a stream on the newest connection to `peer` and sends the result to the request's reply channel.
    /// If the connection ends first, the reply sender is dropped.
    pub fn open_stream(&mut self, peer: &PeerId, request: OpenRequest) {
        match self.newest_connection(peer) {
            None => request.refuse(OpenError::ConnectionLost("the connection ended".to_owned())),
            Some(live) if !live.access.allows_outbound(request.class) => {
                request.refuse(OpenError::NotAMember)
            }
            Some(live) => {
                let event = notify(*peer, live.id, ToHandler::Open(request));
                self.events.push_back(event);
            }
        }
    }

    /// Records that the peer answered a ping.
    pub fn record_ping(&self, id: ConnectionId) {
        if let Some(connection) = self.connections.get(&id) {
            *connection.activity.lock() = Instant::now();
        }
    }

    /// Closes unresponsive connections and expired guest connections.
    pub fn close_expired(&mut self, now: Instant) {
        let overdue = |live: &Connection| {
            if now > *live.activity.lock() + SILENCE_MAX {
                Some("its peer does not answer")
            } else if live.access == Access::Guest
                && now.saturating_duration_since(live.since) > GUEST_TIME_MAX
            {
                Some("joining took too long")
            } else {
                None
            }
        };
        let due = self
            .live_connections()
            .filter_map(|live| Some((live.id, overdue(live)?)));
        for (id, reason) in due.collect_vec() {
            tracing::debug!(connection = %id, reason, "closing a connection");
            self.close(id, reason);
        }
    }

    pub fn close_all(&mut self) {
        for id in self.live_connections().map(|live| live.id).collect_vec() {
            self.close(id, "this lane is shutting down");
        }
    }

    /// Returns the members that have a live connection.
    pub fn connected_members(&self) -> BTreeSet<PeerId> {
        let members = self
            .live_connections()
            .filter(|live| live.access == Access::Member);
        members.map(|live| live.peer).collect()
    }

    pub fn has_connections(&self) -> bool {
        !self.connections.is_empty()
    }

    fn live_connections(&self) -> impl Iterator<Item = &Connection> {
        self.connections
            .values()
            .filter(|connection| !connection.is_closing)
    }

    fn live_for_peer(&self, peer: &PeerId) -> impl Iterator<Item = &Connection> {
        self.live_connections()
            .filter(move |live| live.peer == *peer)
    }

    fn newest_connection(&self, peer: &PeerId) -> Option<&Connection> {
        self.live_for_peer(peer)
            .max_by_key(|live| (live.since, live.id))
    }

    /// Ends a connection's streams immediately, then tells the swarm to close the connection.
    fn close(&mut self, id: ConnectionId, reason: &str) {
        let Some(connection) = self.connections.get_mut(&id) else {
            return;
        };
        connection.is_closing = true;
        connection.end_streams(reason);
        let peer_id = connection.peer;
        self.events.push_back(ToSwarm::CloseConnection {
            peer_id,
            connection: CloseConnection::One(id),
        });
        self.choose_keep_alive(peer_id);
    }

    /// Chooses which connection to a member stays open while idle. The choice depends only on which lane
    /// dialed and on the transport. Both lanes have that information, so they choose the same connection.
    fn choose_keep_alive(&mut self, peer: PeerId) {
        let of_peer = self.live_for_peer(&peer);
        let members = of_peer.filter(|live| live.access == Access::Member);
        let chosen = members
            .min_by_key(|live| (live.dialed_by, live.transport, Reverse(live.id)))
            .map(|live| live.id);
        for (id, connection) in &mut self.connections {
            let keep_alive = Some(*id) == chosen;
            if connection.peer == peer && connection.keep_alive != keep_alive {
                connection.keep_alive = keep_alive;
                self.events
                    .push_back(notify(peer, *id, ToHandler::KeepAlive(keep_alive)));
            }
        }
    }

    /// Returns the access level for a new connection with `peer`, or `None` to reject it.
    fn access_for(&self, peer: &PeerId, dialed_by_us: bool) -> Option<Access> {
        if self.policy.is_unplugged(peer) {
            None
        } else if self.policy.members.contains(peer) {
            (self.live_for_peer(peer).count() < CONNECTIONS_PER_MEMBER_MAX)
                .then_some(Access::Member)
        } else if dialed_by_us {
            // The driver dials a non-member only for a `Join` stream.
            Some(Access::Host)
        } else if self.policy.joining {
            let guests = self
                .live_connections()
                .filter(|live| live.access == Access::Guest);
            (guests.count() < GUESTS_MAX).then_some(Access::Guest)
        } else {
            None
        }
    }

    /// If there is no room for another guest, closes the oldest connection of the address that has the most. A stranger
    /// can therefore keep only its own address out.
    fn make_room_for_guest(&mut self, from: Option<IpAddr>) {
        let guests = self.live_connections();
        let guests = guests
            .filter(|live| live.access == Access::Guest)
            .collect_vec();
        let count = |ip| guests.iter().filter(|live| live.remote_ip == ip).count();

        let victim = guests
            .iter()
            .max_by_key(|live| (count(live.remote_ip), Reverse((live.since, live.id))));
        if let Some(victim) = victim
            && guests.len() >= GUESTS_MAX
            && count(victim.remote_ip) > count(from)
        {
            self.close(victim.id, "another guest needs the room");
        }
    }

    fn make_room_for_host(&mut self) {
        let hosts = self.live_connections();
        let hosts = hosts
            .filter(|live| live.access == Access::Host)
            .collect_vec();
        if hosts.len() >= HOSTS_MAX
            && let Some(oldest) = hosts.iter().min_by_key(|live| (live.since, live.id))
        {
            self.close(oldest.id, "another host needs the room");
        }
    }

    fn standing(&self, ip: IpAddr) -> Standing {
        if self.member_ips.values().contains(&ip) {
            Standing::Proven
        } else if self.view.lock().book.has_member_at(ip) {
            Standing::Listed
        } else {
            Standing::Unknown
        }
    }

    fn admit(&self, peer: PeerId, dialed_by_us: bool) -> Result<Handler, ConnectionDenied> {
        let access = self.access_for(&peer, dialed_by_us).ok_or_else(refused)?;
        Ok(Handler {
            access,
            keep_alive: false,
            requests: VecDeque::new(),
            outbox: VecDeque::new(),
            negotiations: Arc::default(),
            has_reported_flood: false,
        })
    }

    fn on_established(&mut self, peer: PeerId, id: ConnectionId, endpoint: &ConnectedPoint) {
        let dialed_by_us = endpoint.is_dialer();
        // This gives the same access level as in `admit`, because the gate's state cannot have changed since
        // that call.
        let Some(access) = self.access_for(&peer, dialed_by_us) else {
            return;
        };
        let local = match endpoint {
            ConnectedPoint::Dialer { address, .. } => address,
            ConnectedPoint::Listener { local_addr, .. } => local_addr,
        };
        let now = Instant::now();
        let connection = Connection {
            id,
            peer,
            access,
            dialed_by: if dialed_by_us { self.local } else { peer },
            remote_ip: ip_of(endpoint.get_remote_address()),
            transport: TransportKind::from_address(local),
            since: now,
            activity: Arc::new(LastActivity::new(now)),
            keep_alive: false,
            is_closing: false,
            streams: Vec::new(),
        };
        if let (Access::Member, Some(ip)) = (access, connection.remote_ip) {
            self.member_ips.insert(peer, ip);
        }
        self.connections.insert(id, connection);
        self.choose_keep_alive(peer);
    }

    fn on_inbound_stream(&mut self, id: ConnectionId, class: StreamClass, stream: Stream) {
        let live = self.connections.get_mut(&id).filter(|all| !all.is_closing);
        let Some(connection) = live.filter(|live| live.access.inbound_classes().contains(&class))
        else {
            return;
        };
        let peer = connection.peer;
        match connection.add_stream(stream) {
            Some(line) => self
                .events
                .push_back(ToSwarm::GenerateEvent(IncomingStream {
                    peer,
                    class,
                    stream: line,
                })),
            None => tracing::warn!(%peer, ?class, "dropped a stream: the connection has too many"),
        }
    }

    fn on_outbound_stream(&mut self, id: ConnectionId, request: OpenRequest, stream: Stream) {
        let live = self.connections.get_mut(&id).filter(|all| !all.is_closing);
        let allowed = live.filter(|live| live.access.allows_outbound(request.class));
        let outcome = match allowed.map(|connection| connection.add_stream(stream)) {
            Some(Some(line)) => Ok(line),
            Some(None) => Err(OpenError::Unreachable(
                "there are too many streams on the connection already".to_owned(),
            )),
            None => Err(OpenError::ConnectionLost("the connection ended".to_owned())),
        };
        // If the caller has stopped waiting, the stream is dropped.
        let _ = request.reply.send(outcome);
    }
}

fn ip_of(address: &Multiaddr) -> Option<IpAddr> {
    address.iter().find_map(|part| match part {
        Protocol::Ip4(ip) => Some(IpAddr::V4(ip)),
        Protocol::Ip6(ip) => Some(IpAddr::V6(ip)),
        _ => None,
    })
}

fn notify(
    peer_id: PeerId,
    id: ConnectionId,
    event: ToHandler,
) -> ToSwarm<IncomingStream, ToHandler> {
    ToSwarm::NotifyHandler {
        peer_id,
        handler: NotifyHandler::One(id),
        event,
    }
}

impl NetworkBehaviour for Gate {
    type ConnectionHandler = Handler;
    type ToSwarm = IncomingStream;

    fn handle_pending_inbound_connection(
        &mut self,
        id: ConnectionId,
        _local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<(), ConnectionDenied> {
        let from = ip_of(remote);
        let new = Handshake {
            from,
            standing: from.map_or(Standing::Unknown, |ip| self.standing(ip)),
            transport: TransportKind::from_address(remote),
        };

        let others = self
            .handshakes
            .values()
            .filter(|other| other.transport == new.transport);
        let with_same_standing = others
            .clone()
            .filter(|other| other.standing == new.standing);
        let from_same_ip = others.filter(|other| other.from == new.from);
        if with_same_standing.count() >= HANDSHAKES_MAX
            || from_same_ip.count() >= HANDSHAKES_PER_ADDRESS_MAX
        {
            return Err(refused());
        }

        self.handshakes.insert(id, new);
        Ok(())
    }

    fn handle_established_inbound_connection(
        &mut self,
        id: ConnectionId,
        peer: PeerId,
        _local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<Handler, ConnectionDenied> {
        self.handshakes.remove(&id);
        if !self.policy.members.contains(&peer) {
            self.make_room_for_guest(ip_of(remote));
        }
        self.admit(peer, false)
    }

    fn handle_established_outbound_connection(
        &mut self,
        _id: ConnectionId,
        peer: PeerId,
        _address: &Multiaddr,
        _role: Role,
        _port: PortUse,
    ) -> Result<Handler, ConnectionDenied> {
        if !self.policy.members.contains(&peer) {
            self.make_room_for_host();
        }
        self.admit(peer, true)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        match event {
            FromSwarm::ConnectionEstablished(new) => {
                self.on_established(new.peer_id, new.connection_id, new.endpoint)
            }
            FromSwarm::ConnectionClosed(closed) => {
                if let Some(mut connection) = self.connections.remove(&closed.connection_id) {
                    connection.end_streams("the connection was lost");
                    self.choose_keep_alive(connection.peer);
                }
            }
            FromSwarm::ListenFailure(failure) => {
                self.handshakes.remove(&failure.connection_id);
            }
            _ => {}
        }
    }

    fn on_connection_handler_event(&mut self, _peer: PeerId, id: ConnectionId, event: FromHandler) {
        match event {
            FromHandler::Arrived(class, stream) => self.on_inbound_stream(id, class, stream),
            FromHandler::Opened(request, stream) => self.on_outbound_stream(id, request, stream),
            FromHandler::Flooded => self.close(id, "its peer opened too many streams"),
        }
    }

    fn poll(&mut self, _context: &mut Context<'_>) -> Poll<ToSwarm<IncomingStream, ToHandler>> {
        // No waker is needed, because the swarm polls again after every call that can queue an event.
        self.events.pop_front().map_or(Poll::Pending, Poll::Ready)
    }
}

/// A message from the gate to a connection handler.
#[derive(Debug)]
pub(crate) enum ToHandler {
    Open(OpenRequest),
    Access(Access),
    KeepAlive(bool),
}

/// A message from a connection handler to the gate.
#[derive(Debug)]
pub(crate) enum FromHandler {
    Arrived(StreamClass, Stream),
    Opened(OpenRequest, Stream),
    /// A non-member has exceeded [`NEGOTIATIONS_PER_NON_MEMBER_MAX`].
    Flooded,
}

/// The gate's handler for one connection.
pub(crate) struct Handler {
    access: Access,
    keep_alive: bool,
    requests: VecDeque<OpenRequest>,
    outbox: VecDeque<FromHandler>,
    /// Each incoming stream holds a clone while it is negotiated. libp2p does not report failed negotiations, so
    /// this is the only way to count them.
    negotiations: Arc<()>,
    has_reported_flood: bool,
}

impl ConnectionHandler for Handler {
    type FromBehaviour = ToHandler;
    type ToBehaviour = FromHandler;
    type InboundProtocol = ClassUpgrade;
    type OutboundProtocol = ClassUpgrade;
    type InboundOpenInfo = Arc<()>;
    type OutboundOpenInfo = OpenRequest;

    fn listen_protocol(&self) -> SubstreamProtocol<ClassUpgrade, Arc<()>> {
        let classes = ClassUpgrade(self.access.inbound_classes().to_vec());
        SubstreamProtocol::new(classes, Arc::clone(&self.negotiations))
            .with_timeout(NEGOTIATION_TIME_MAX)
    }

    fn connection_keep_alive(&self) -> bool {
        self.keep_alive
    }

    fn poll(
        &mut self,
        _context: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<ClassUpgrade, OpenRequest, FromHandler>> {
        let negotiations = Arc::strong_count(&self.negotiations) - 1;
        if self.access != Access::Member
            && negotiations > NEGOTIATIONS_PER_NON_MEMBER_MAX
            && !self.has_reported_flood
        {
            self.has_reported_flood = true;
            self.outbox.push_back(FromHandler::Flooded);
        }

        // No waker is needed, because the connection polls again after every call that can add to either
        // queue.
        if let Some(event) = self.outbox.pop_front() {
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(event));
        }
        let Some(request) = self.requests.pop_front() else {
            return Poll::Pending;
        };
        let protocol = SubstreamProtocol::new(ClassUpgrade(vec![request.class]), request)
            .with_timeout(NEGOTIATION_TIME_MAX);
        Poll::Ready(ConnectionHandlerEvent::OutboundSubstreamRequest { protocol })
    }

    fn on_behaviour_event(&mut self, event: ToHandler) {
        match event {
            ToHandler::Open(request) if self.requests.len() < WAITING_STREAMS_MAX => {
                self.requests.push_back(request);
            }
            // Dropping the request closes its reply channel, which notifies the caller.
            ToHandler::Open(_) => {}
            ToHandler::Access(access) => self.access = access,
            ToHandler::KeepAlive(keep_alive) => self.keep_alive = keep_alive,
        }
    }

    fn on_connection_event(
        &mut self,
        event: ConnectionEvent<'_, ClassUpgrade, ClassUpgrade, Arc<()>, OpenRequest>,
    ) {
        match event {
            ConnectionEvent::FullyNegotiatedInbound(FullyNegotiatedInbound {
                protocol: (stream, class),
                ..
            }) if self.outbox.len() < WAITING_STREAMS_MAX => {
                self.outbox.push_back(FromHandler::Arrived(class, stream));
            }
            ConnectionEvent::FullyNegotiatedOutbound(FullyNegotiatedOutbound {
                protocol: (stream, _),
                info,
            }) => self.outbox.push_back(FromHandler::Opened(info, stream)),
            ConnectionEvent::DialUpgradeError(DialUpgradeError { info, error }) => {
                info.refuse(to_open_error(error));
            }
            _ => {}
        }
    }
}

fn to_open_error(error: StreamUpgradeError<!>) -> OpenError {
    match error {
        StreamUpgradeError::NegotiationFailed => OpenError::Unreachable(
            "it does not accept this kind of stream: it may not know this lane as a member \
             yet, or it may run another version"
                .to_owned(),
        ),
        StreamUpgradeError::Timeout => OpenError::ConnectionLost("it does not answer".to_owned()),
        StreamUpgradeError::Io(error) => OpenError::ConnectionLost(error.to_string()),
        StreamUpgradeError::Apply(never) => match never {},
    }
}

/// Negotiates the class of a stream by protocol name.
#[derive(Debug)]
pub(crate) struct ClassUpgrade(Vec<StreamClass>);

impl UpgradeInfo for ClassUpgrade {
    type Info = NamedClass;
    type InfoIter = Vec<NamedClass>;

    fn protocol_info(&self) -> Self::InfoIter {
        self.0.iter().copied().map(NamedClass).collect()
    }
}

/// Gives a stream class its protocol name.
#[derive(Clone, Debug)]
pub(crate) struct NamedClass(StreamClass);

impl AsRef<str> for NamedClass {
    fn as_ref(&self) -> &str {
        match self.0 {
            StreamClass::Control => "/lanemesh/control/1",
            StreamClass::Append => "/lanemesh/append/1",
            StreamClass::Replication => "/lanemesh/copies/1",
            StreamClass::Snapshot => "/lanemesh/snapshot/1",
            StreamClass::Join => "/lanemesh/join/1",
        }
    }
}

impl InboundUpgrade<Stream> for ClassUpgrade {
    type Output = (Stream, StreamClass);
    type Error = !;
    type Future = Ready<Result<Self::Output, !>>;

    fn upgrade_inbound(self, stream: Stream, agreed: NamedClass) -> Self::Future {
        ready(Ok((stream, agreed.0)))
    }
}

impl OutboundUpgrade<Stream> for ClassUpgrade {
    type Output = (Stream, StreamClass);
    type Error = !;
    type Future = Ready<Result<Self::Output, !>>;

    fn upgrade_outbound(self, stream: Stream, agreed: NamedClass) -> Self::Future {
        ready(Ok((stream, agreed.0)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stranger_cannot_keep_other_guests_out() {
        for addresses in [1, 2 * GUESTS_MAX] {
            let mut gate = Gate::new(PeerId::random(), Arc::default());
            gate.policy.joining = true;
            let mut next = 0;
            let mut connect = |host: usize| {
                next += 1;
                let id = ConnectionId::new_unchecked(next);
                let peer = PeerId::random();
                let address: Multiaddr = format!("/ip4/10.0.0.{host}/tcp/1").parse().expect("TCP");
                let handler =
                    gate.handle_established_inbound_connection(id, peer, &address, &address);
                let endpoint = ConnectedPoint::Listener {
                    local_addr: address.clone(),
                    send_back_addr: address,
                };
                gate.on_established(peer, id, &endpoint);
                assert!(gate.live_connections().count() <= GUESTS_MAX);
                handler.is_ok().then_some(peer)
            };

            for attempt in 0..4 * GUESTS_MAX {
                connect(100 + attempt % addresses);
            }
            let lane = connect(2).expect("room for a lane");
            for attempt in 0..GUESTS_MAX - 1 {
                connect(100 + attempt % addresses);
            }
            assert!(gate.is_connected(&lane), "{addresses}");
        }
    }

    #[test]
    fn one_address_cannot_use_all_handshake_slots() {
        let mut gate = Gate::new(PeerId::random(), Arc::default());
        let local: Multiaddr = "/ip4/10.0.0.1/tcp/4001".parse().expect("an address");
        let mut next = 0;
        let mut begin = |from: &str| {
            next += 1;
            let remote: Multiaddr = from.parse().expect("an address");
            let id = ConnectionId::new_unchecked(next);
            let begun = gate.handle_pending_inbound_connection(id, &local, &remote);
            begun.is_ok()
        };
        for n in 0..2 * HANDSHAKES_PER_ADDRESS_MAX {
            let from = format!("/ip4/10.0.0.66/tcp/{}", 5000 + n);
            let room = n < HANDSHAKES_PER_ADDRESS_MAX;
            assert_eq!(begin(&from), room, "handshake {n}");
        }
        assert!(begin("/ip4/10.0.0.2/tcp/5000"));
        assert!(begin("/ip4/10.0.0.3/udp/5000/quic-v1"));
        for n in 0..HANDSHAKES_MAX {
            begin(&format!("/ip4/10.0.1.{n}/tcp/5000"));
        }
        assert_eq!(gate.handshakes.len(), HANDSHAKES_MAX + 1);
    }

    fn tcp(ip: &str) -> Multiaddr {
        format!("/ip4/{ip}/tcp/1").parse().expect("an address")
    }

    fn dial(gate: &mut Gate, id: usize, peer: PeerId, address: Multiaddr) {
        let id = ConnectionId::new_unchecked(id);
        let (role, port_use) = (Role::Dialer, PortUse::New);
        let handler =
            gate.handle_established_outbound_connection(id, peer, &address, role, port_use);
        assert!(handler.is_ok());

        let endpoint = ConnectedPoint::Dialer {
            address,
            role_override: role,
            port_use,
        };
        gate.on_established(peer, id, &endpoint);
    }

    #[test]
    fn strangers_with_many_addresses_leave_handshake_slots_for_members() {
        let member = PeerId::random();
        let view = SharedStateHandle::default();
        view.lock().book.set_members([member].into());
        let list = |ip: &str| {
            let endpoint = crate::address::Endpoint::from_address(&tcp(ip));
            view.lock().book.add(member, endpoint.expect("an endpoint"));
        };

        let mut gate = Gate::new(PeerId::random(), view.clone());
        gate.policy.members.insert(member);
        dial(&mut gate, 0, member, tcp("10.0.0.2"));
        let mut next = 0;
        let mut begin = |remote: Multiaddr| {
            next += 1;
            let id = ConnectionId::new_unchecked(next);
            gate.handle_pending_inbound_connection(id, &remote, &remote)
                .is_ok()
        };

        for host in 0..2 * HANDSHAKES_MAX {
            begin(tcp(&format!("10.0.1.{host}")));
        }
        assert!(!begin(tcp("10.0.0.3")));
        list("10.0.0.3");
        assert!(begin(tcp("10.0.0.3")));

        // The strangers also announce their addresses as the member's, and forge its address on QUIC.
        for host in 0..2 * HANDSHAKES_MAX {
            list(&format!("10.0.2.{host}"));
            begin(tcp(&format!("10.0.2.{host}")));
            begin("/ip4/10.0.0.2/udp/1/quic-v1".parse().expect("an address"));
        }
        assert!(begin(tcp("10.0.0.2")));
    }

    #[test]
    fn only_a_non_member_is_cut_off_for_stalled_streams() {
        let mut context = Context::from_waker(std::task::Waker::noop());
        for access in [Access::Member, Access::Guest, Access::Host] {
            let gate = Gate::new(PeerId::random(), Arc::default());
            let mut handler = gate.admit(PeerId::random(), true).expect("a host");
            handler.access = access;

            let mut stalled = Vec::new();
            for _ in 0..=NEGOTIATIONS_PER_NON_MEMBER_MAX {
                assert!(handler.poll(&mut context).is_pending());
                stalled.push(handler.listen_protocol());
            }
            let is_reported = handler.poll(&mut context).is_ready();
            assert_eq!(is_reported, access != Access::Member, "{access:?}");
        }
    }

    #[test]
    fn connections_to_announced_strangers_are_limited() {
        let member = PeerId::random();
        let mut gate = Gate::new(PeerId::random(), Arc::default());
        gate.policy.members.insert(member);
        dial(&mut gate, 0, member, tcp("10.0.0.2"));

        for id in 1..100 {
            dial(&mut gate, id, PeerId::random(), tcp("10.0.0.66"));
        }
        assert_eq!(gate.live_connections().count(), HOSTS_MAX + 1);
        assert!(gate.is_connected(&member));
    }
}
