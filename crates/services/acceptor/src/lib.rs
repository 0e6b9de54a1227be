//! Accepts the TCP connections of a lane and its back office, within fixed limits.
//!
//! Invariant: anonymous and authenticated connections have separate budgets, so neither kind displaces the other.
//! A full budget never refuses a connection. The caller that has the most connections loses its oldest one.
//!
//! An anonymous caller is known by its address. Local programs can choose any loopback address, so they count as one
//! caller. They take turns instead: each connection has a short time to authenticate, and later ones wait
//! in the kernel's backlog, where they use no file descriptor.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use itertools::Itertools;
use parking_lot::Mutex;
use socket2::SockRef;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep};

const ANONYMOUS_MAX: usize = 128;
const AUTHENTICATED_MAX: usize = 256;
/// The requested length of the kernel's backlog. A client that finds it full retries only after a second.
const BACKLOG: i32 = 4096;
const LOCAL_GRACE_PERIOD: Duration = Duration::from_millis(250);
const ROOM_CHECK_INTERVAL: Duration = Duration::from_millis(10);
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Caller {
    Anonymous(IpAddr),
    Authenticated(String),
}

#[derive(Clone)]
struct State {
    caller: Caller,
    accepted: Instant,
    is_busy: bool,
}

impl State {
    fn new(address: IpAddr, accepted: Instant) -> State {
        let address = if address.to_canonical().is_loopback() {
            Ipv4Addr::LOCALHOST.into()
        } else {
            address
        };
        State {
            caller: Caller::Anonymous(address),
            accepted,
            is_busy: false,
        }
    }

    fn is_authenticated(&self) -> bool {
        matches!(self.caller, Caller::Authenticated(_))
    }

    fn is_protected(&self, now: Instant) -> bool {
        self.caller == Caller::Anonymous(Ipv4Addr::LOCALHOST.into())
            && (self.is_busy || now < self.accepted + LOCAL_GRACE_PERIOD)
    }
}

/// A connection's place in its listener's budgets.
#[derive(Clone)]
pub struct Slot {
    pub address: IpAddr,
    state: Arc<Mutex<State>>,
}

impl Slot {
    /// Moves the connection to the budget of authenticated callers, where it counts toward `name`.
    pub fn authenticate(&self, name: &str) {
        self.state.lock().caller = Caller::Authenticated(name.to_owned());
    }

    pub fn is_authenticated(&self) -> bool {
        self.state.lock().is_authenticated()
    }

    /// Extends the grace period of a local connection while the server works for it. The client must have no way to
    /// prolong that work.
    pub fn set_busy(&self, is_busy: bool) {
        self.state.lock().is_busy = is_busy;
    }
}

/// Runs `handler` in a task for each connection. Never returns, and closes every connection when it is dropped.
pub async fn serve<F>(listener: TcpListener, handler: impl Fn(TcpStream, Slot) -> F)
where
    F: Future + Send + 'static,
{
    // If this fails, the default backlog remains.
    let _ = SockRef::from(&listener).listen(BACKLOG);

    let mut connections = Connections::default();
    loop {
        let Ok((stream, from)) = listener.accept().await else {
            sleep(ACCEPT_RETRY_DELAY).await;
            continue;
        };
        connections.make_room().await;

        let slot = Slot {
            address: from.ip(),
            state: Arc::new(Mutex::new(State::new(from.ip(), Instant::now()))),
        };
        let serving = handler(stream, slot.clone());
        let task = connections.tasks.spawn(async { drop(serving.await) });
        connections.open.push((slot, task));
    }
}

#[derive(Default)]
struct Connections {
    tasks: JoinSet<()>,
    /// The open connections, oldest first.
    open: Vec<(Slot, AbortHandle)>,
}

impl Connections {
    async fn make_room(&mut self) {
        loop {
            while self.tasks.try_join_next().is_some() {}
            self.open.retain(|(_, task)| !task.is_finished());

            let states = self.open.iter().map(|(slot, _)| slot.state.lock().clone());
            match decide(&states.collect_vec(), Instant::now()) {
                Decision::Admit => return,
                Decision::Wait => sleep(ROOM_CHECK_INTERVAL).await,
                Decision::Close(index) => {
                    self.open.remove(index).1.abort();
                    self.tasks.join_next().await;
                }
            }
        }
    }
}

#[derive(Debug, PartialEq)]
enum Decision {
    Admit,
    Wait,
    /// Close the connection with this index, and decide again.
    Close(usize),
}

/// Decides what to do before a new connection is added to `open`, which is sorted from oldest to newest.
fn decide(open: &[State], now: Instant) -> Decision {
    let all = open.iter().enumerate();
    let (authenticated, anonymous): (Vec<_>, Vec<_>) =
        all.partition(|(_, state)| state.is_authenticated());
    let budget = if authenticated.len() > AUTHENTICATED_MAX {
        authenticated
    } else if anonymous.len() >= ANONYMOUS_MAX {
        anonymous
    } else {
        return Decision::Admit;
    };

    let counts = budget.iter().map(|(_, state)| &state.caller).counts();
    let most = counts.values().copied().max();
    let victim = budget
        .iter()
        .find(|(_, state)| Some(counts[&state.caller]) == most && !state.is_protected(now));
    victim.map_or(Decision::Wait, |(index, _)| Decision::Close(*index))
}

#[cfg(test)]
mod tests {
    use super::Decision::{Admit, Close, Wait};
    use super::*;

    /// Checks the decision for groups of connections. A caller is an address or a name, and `busy` is a local one.
    #[track_caller]
    fn check(groups: &[(&str, usize)], age: Duration, expected: Decision) {
        let accepted = Instant::now();
        let mut open = Vec::new();
        for &(caller, count) in groups {
            let mut state = State::new(Ipv4Addr::LOCALHOST.into(), accepted);
            match caller.parse() {
                Ok(address) => state = State::new(address, accepted),
                Err(_) if caller == "busy" => state.is_busy = true,
                Err(_) => state.caller = Caller::Authenticated(caller.to_owned()),
            }
            open.extend(vec![state; count]);
        }

        assert_eq!(decide(&open, accepted + age), expected);
    }

    #[test]
    fn a_flood_displaces_only_its_own_connections() {
        let age = Duration::ZERO;
        check(&[("Ada", 256), ("10.0.0.9", 127)], age, Admit);
        check(&[("Ada", 200), ("10.0.0.9", 128)], age, Close(200));
        check(&[("10.0.0.2", 6), ("10.0.0.9", 122)], age, Close(6));
        check(&[("10.0.0.2", 64), ("10.0.0.9", 64)], age, Close(0));
        check(&[("10.0.0.2", 1), ("Ada", 1), ("Bo", 256)], age, Close(2));
    }

    #[test]
    fn local_connections_take_turns() {
        let over = LOCAL_GRACE_PERIOD;
        check(&[("127.0.0.1", 128)], Duration::ZERO, Wait);
        check(&[("127.0.0.1", 1), ("127.0.0.9", 127)], over, Close(0));
        check(&[("busy", 1), ("127.0.0.1", 127)], over, Close(1));
        check(&[("busy", 128)], over, Wait);
    }
}
