//! The task that owns the libp2p swarm: `loop { apply(select().await) }`.
//!
//! Only `select` waits, and `apply` owns all state. The task dials when a stream is requested and there is no
//! connection, keeps the `SharedState` up to date, and closes everything on shutdown.
//!
//! A dial tries the QUIC addresses first and adds the TCP addresses after `QUIC_HEAD_START`. QUIC takes
//! longer to connect, so TCP would always win a plain race.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use itertools::Itertools;
use libp2p::core::ConnectedPoint;
use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{ConnectionId, DialError, SwarmEvent};
use libp2p::{Multiaddr, PeerId, Swarm, ping};
use parking_lot::Mutex;
use providers::StreamClass;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep_until};

use crate::address::{AddressBook, Endpoint, TransportKind, advertised_addresses};
use crate::behaviour::{Behaviour, BehaviourEvent};
use crate::gate::{Gate, IncomingStream, OpenError, OpenRequest, Policy};

/// How long QUIC is tried before TCP is tried as well.
const QUIC_HEAD_START: Duration = Duration::from_millis(300);
/// The dial timeout. Unanswered attempts continue in the background, but the next `open` starts a new dial
/// instead of waiting for them. An old attempt retries less and less often, so it would be slow to reach a
/// lane that just restarted.
const DIAL_TIME_MAX: Duration = Duration::from_secs(2);
/// The maximum number of stream requests waiting for one dial.
const WAITING_REQUESTS_MAX: usize = 64;
/// How often to check for silent connections and expired guests.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How long the connections may take to close at shutdown.
const SHUTDOWN_TIME_MAX: Duration = Duration::from_secs(1);
/// The sleep duration when no timer is pending.
const IDLE_SLEEP: Duration = Duration::from_secs(3600);
/// The maximum number of failed addresses listed in an error.
const REASONS_MAX: usize = 3;

/// State shared by the handle and the driver. The lock is held only briefly and never across an await.
#[derive(Default)]
pub(crate) struct SharedState {
    pub book: AddressBook,
    pub addresses: Vec<String>,
    /// The connected members, each with its id in text form.
    pub connected: BTreeMap<PeerId, providers::PeerId>,
}

pub(crate) type SharedStateHandle = Arc<Mutex<SharedState>>;

/// A command from the handle to the driver.
pub(crate) enum Command {
    Open(PeerId, OpenRequest),
    /// Closes everything and ends the driver.
    Shutdown,
}

enum Event {
    Swarm(Box<SwarmEvent<BehaviourEvent>>),
    Command(Command),
    Policy,
    /// All handles have been dropped.
    HandlesDropped,
    Tick,
}

/// A dial in progress to one peer.
struct Dial {
    deadline: Instant,
    waiting: Vec<OpenRequest>,
    attempts: BTreeSet<ConnectionId>,
    /// The fallback addresses, and the time at which to start dialing them.
    fallback: Option<(Instant, Vec<Multiaddr>)>,
    failures: Vec<String>,
}

impl Dial {
    /// Returns when the dial next needs attention: at the fallback time or at the deadline, whichever comes
    /// first.
    fn next_wake(&self) -> Instant {
        let later = self.fallback.as_ref().map(|(at, _)| *at);
        later.map_or(self.deadline, |at| at.min(self.deadline))
    }

    fn is_exhausted(&self) -> bool {
        self.attempts.is_empty() && self.fallback.is_none()
    }
}

pub(crate) struct Driver {
    swarm: Swarm<Behaviour>,
    transports: &'static [TransportKind],
    loopback_wanted: bool,
    channels: DriverChannels,
    dials: BTreeMap<PeerId, Dial>,
    next_check: Instant,
    /// The time by which the driver must exit. This is `None` until shutdown starts.
    shutdown_deadline: Option<Instant>,
}

/// The driver's side of the channels that connect it to its handle.
pub(crate) struct DriverChannels {
    pub commands: mpsc::Receiver<Command>,
    pub policy: watch::Receiver<Policy>,
    pub arrivals: mpsc::Sender<IncomingStream>,
    pub view: SharedStateHandle,
}

impl Driver {
    pub fn new(
        swarm: Swarm<Behaviour>,
        transports: &'static [TransportKind],
        loopback_wanted: bool,
        channels: DriverChannels,
    ) -> Driver {
        let driver = Driver {
            swarm,
            transports,
            loopback_wanted,
            channels,
            dials: BTreeMap::new(),
            next_check: Instant::now(),
            shutdown_deadline: None,
        };
        driver.publish_addresses();
        driver
    }

    /// Runs until shutdown. The listeners are closed when it returns.
    pub async fn run(mut self) {
        while !self.is_done() {
            let event = self.select().await;
            self.apply(event);
        }
    }

    async fn select(&mut self) -> Event {
        let wake = self.next_wake();
        let open = self.shutdown_deadline.is_none();
        tokio::select! {
            event = self.swarm.select_next_some() => Event::Swarm(Box::new(event)),
            command = self.channels.commands.recv(), if open => {
                command.map_or(Event::HandlesDropped, Event::Command)
            }
            changed = self.channels.policy.changed(), if open => {
                changed.map_or(Event::HandlesDropped, |()| Event::Policy)
            }
            () = sleep_until(wake) => Event::Tick,
        }
    }

    fn apply(&mut self, event: Event) {
        // Apply policy changes first, so that any request made after `set_members` sees the new policy.
        // `has_changed` fails only if all handles were dropped, and then the policy no longer matters.
        let policy_changed = self.channels.policy.has_changed().unwrap_or(false);
        if policy_changed || matches!(event, Event::Policy) {
            let policy = self.channels.policy.borrow_and_update().clone();
            self.gate().set_policy(policy);
        }
        match event {
            Event::Swarm(event) => self.on_swarm_event(*event),
            Event::Command(Command::Open(peer, request)) => self.open(peer, request),
            Event::Command(Command::Shutdown) | Event::HandlesDropped => {
                self.shutdown_deadline = Some(Instant::now() + SHUTDOWN_TIME_MAX);
                self.dials.clear();
                self.gate().close_all();
            }
            Event::Policy => {}
            Event::Tick => self.on_tick(Instant::now()),
        }
        let connected = self.gate().connected_members();
        let known = &mut self.channels.view.lock().connected;
        if !known.keys().eq(&connected) {
            let with_text = |key: PeerId| (key, providers::PeerId(key.to_string()));
            *known = connected.into_iter().map(with_text).collect();
        }

        let is_valid =
            |dial: &Dial| dial.waiting.len() <= WAITING_REQUESTS_MAX && !dial.is_exhausted();
        debug_assert!(self.dials.values().all(is_valid));
    }

    fn is_done(&self) -> bool {
        self.shutdown_deadline.is_some_and(|deadline| {
            !self.swarm.behaviour().gate.has_connections() || Instant::now() >= deadline
        })
    }

    fn next_wake(&self) -> Instant {
        let dials = self.dials.values().map(Dial::next_wake);
        let busy = self.swarm.behaviour().gate.has_connections();
        let check = busy.then_some(self.next_check);
        let soonest = dials.chain(check).chain(self.shutdown_deadline).min();
        soonest.unwrap_or_else(|| Instant::now() + IDLE_SLEEP)
    }

    fn gate(&mut self) -> &mut Gate {
        &mut self.swarm.behaviour_mut().gate
    }

    fn on_tick(&mut self, now: Instant) {
        if now >= self.next_check {
            self.next_check = now + CHECK_INTERVAL;
            self.gate().close_expired(now.into_std());
        }
        let due = self
            .dials
            .iter()
            .filter(|(_, dial)| dial.next_wake() <= now);
        for peer in due.map(|(peer, _)| *peer).collect_vec() {
            if self.dials[&peer].deadline <= now {
                self.give_up(peer, format!("no answer within {DIAL_TIME_MAX:?}"));
            } else {
                self.dial_fallback(peer);
            }
        }
    }

    fn on_swarm_event(&mut self, event: SwarmEvent<BehaviourEvent>) {
        match event {
            SwarmEvent::Behaviour(BehaviourEvent::Gate(arrival)) => {
                if let Err(error) = self.channels.arrivals.try_send(arrival) {
                    // Dropping the stream resets it, and the peer retries.
                    tracing::warn!(%error, "dropped an incoming stream: the accept queue is full");
                }
            }
            SwarmEvent::Behaviour(BehaviourEvent::Ping(ping::Event {
                connection,
                result: Ok(_),
                ..
            })) => self.gate().record_ping(connection),
            SwarmEvent::ConnectionEstablished {
                peer_id, endpoint, ..
            } => self.on_connected(peer_id, &endpoint),
            SwarmEvent::OutgoingConnectionError {
                connection_id,
                peer_id: Some(peer),
                error,
            } => self.on_dial_failed(peer, connection_id, &error),
            SwarmEvent::NewListenAddr { .. }
            | SwarmEvent::ExpiredListenAddr { .. }
            | SwarmEvent::ListenerClosed { .. } => self.publish_addresses(),
            SwarmEvent::ListenerError { error, .. } => {
                tracing::warn!(%error, "failed to accept a connection");
            }
            _ => {}
        }
    }

    fn publish_addresses(&self) {
        self.channels.view.lock().addresses =
            advertised_addresses(self.swarm.listeners(), self.loopback_wanted);
    }

    fn open(&mut self, peer: PeerId, request: OpenRequest) {
        let policy = self.gate().policy();
        let refusal = if request.class != StreamClass::Join && !policy.members.contains(&peer) {
            OpenError::NotAMember
        } else if self.gate().is_connected(&peer) {
            return self.gate().open_stream(&peer, request);
        } else if let Some(dial) = self.dials.get_mut(&peer) {
            dial.waiting.retain(|waiting| !waiting.reply.is_closed());
            if dial.waiting.len() < WAITING_REQUESTS_MAX {
                return dial.waiting.push(request);
            }
            OpenError::Unreachable(
                "too many streams are waiting for the same connection".to_owned(),
            )
        } else {
            return self.begin_dial(peer, request);
        };
        request.refuse(refusal);
    }

    fn begin_dial(&mut self, peer: PeerId, request: OpenRequest) {
        let known = self.channels.view.lock().book.endpoints(&peer);
        let [quic, tcp] = [TransportKind::Quic, TransportKind::Tcp].map(|kind| {
            let usable = known
                .iter()
                .filter(|endpoint| endpoint.transport == kind && self.transports.contains(&kind));
            usable.map(Endpoint::address).collect_vec()
        });

        let mut dial = Dial {
            deadline: Instant::now() + DIAL_TIME_MAX,
            waiting: vec![request],
            attempts: BTreeSet::new(),
            fallback: None,
            failures: Vec::new(),
        };
        if !tcp.is_empty() {
            dial.fallback = Some((Instant::now() + QUIC_HEAD_START, tcp));
        } else if quic.is_empty() {
            dial.failures
                .push("no address is known for it yet".to_owned());
        }
        self.dials.insert(peer, dial);
        if quic.is_empty() {
            self.dial_fallback(peer);
        } else {
            self.start_attempt(peer, quic);
        }
    }

    /// Dials the fallback addresses, or gives up if there is nothing left to try.
    fn dial_fallback(&mut self, peer: PeerId) {
        let Some(dial) = self.dials.get_mut(&peer) else {
            return;
        };
        if let Some((_, addresses)) = dial.fallback.take() {
            self.start_attempt(peer, addresses);
        } else if dial.is_exhausted() {
            let reason = dial.failures.join("; ");
            self.give_up(peer, reason);
        }
    }

    fn start_attempt(&mut self, peer: PeerId, addresses: Vec<Multiaddr>) {
        // Dial from a new port instead of the listening port, for two reasons. A listener bound to loopback
        // cannot reach other machines. Also, a TCP connection from the listening port would block the next
        // connection to the same address.
        let options = DialOpts::peer_id(peer)
            .addresses(addresses)
            .condition(PeerCondition::Always)
            .allocate_new_port()
            .build();
        let id = options.connection_id();
        let outcome = self.swarm.dial(options);
        let Some(dial) = self.dials.get_mut(&peer) else {
            return;
        };
        match outcome {
            Ok(()) => {
                dial.attempts.insert(id);
            }
            Err(error) => {
                dial.failures.extend(describe_dial_error(&error));
                self.dial_fallback(peer);
            }
        }
    }

    fn on_connected(&mut self, peer: PeerId, endpoint: &ConnectedPoint) {
        if let ConnectedPoint::Dialer { address, .. } = endpoint
            && let Some(endpoint) = Endpoint::from_address(address)
        {
            self.channels
                .view
                .lock()
                .book
                .record_success(peer, endpoint);
        }
        // The dial's other attempts keep running. Each one either fails or creates an additional connection.
        let waiting = self.dials.remove(&peer).map(|dial| dial.waiting);
        for request in waiting.into_iter().flatten() {
            self.gate().open_stream(&peer, request);
        }
    }

    fn on_dial_failed(&mut self, peer: PeerId, id: ConnectionId, error: &DialError) {
        if let DialError::WrongPeerId { address, .. } = error
            && let Some(endpoint) = Endpoint::from_address(address)
        {
            self.channels.view.lock().book.forget(peer, endpoint);
        }
        if let Some(dial) = self.dials.get_mut(&peer)
            && dial.attempts.remove(&id)
        {
            dial.failures.extend(describe_dial_error(error));
            // The attempt failed, so dial the fallback addresses now instead of waiting for `QUIC_HEAD_START`
            // to elapse.
            self.dial_fallback(peer);
        }
    }

    fn give_up(&mut self, peer: PeerId, reason: String) {
        let waiting = self.dials.remove(&peer).map(|dial| dial.waiting);
        for request in waiting.into_iter().flatten() {
            request.refuse(OpenError::Unreachable(reason.clone()));
        }
    }
}

/// Describes a failed dial, with one message per address.
fn describe_dial_error(error: &DialError) -> Vec<String> {
    match error {
        DialError::Transport(failed) => {
            let named = failed.iter().take(REASONS_MAX).map(|(address, error)| {
                let address = Endpoint::from_address(address)
                    .map_or_else(|| address.clone(), |endpoint| endpoint.address());
                format!("{address}: {}", root_cause(error))
            });
            named.collect()
        }
        DialError::WrongPeerId { address, obtained } => {
            vec![format!("{address} is another lane, {obtained}")]
        }
        other => vec![root_cause(other)],
    }
}

/// Returns the message of the innermost error, because libp2p wraps the useful error in several generic
/// errors.
fn root_cause(error: &dyn Error) -> String {
    error.source().map_or_else(|| error.to_string(), root_cause)
}
