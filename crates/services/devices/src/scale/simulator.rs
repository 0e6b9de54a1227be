//! A simulated scale for demos and tests. It reports a configurable weight over TCP.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use money::{Quantity, Unit};
use parking_lot::Mutex;

use super::{CR, REQUEST_WEIGHT, STX};
use crate::loopback_server::{LoopbackServer, ShutdownFlag};

/// How long to wait for a request before checking the shutdown flag.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The load on the simulated scale.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ScaleLoad {
    #[default]
    Empty,
    Weight(Quantity),
    /// A load that never stabilizes.
    Unstable,
    Overloaded,
}

impl FromStr for ScaleLoad {
    type Err = String;

    /// Parses a weight such as `0.455`, or one of the words `nothing`, `moving` and `too-much`.
    fn from_str(text: &str) -> Result<ScaleLoad, String> {
        match text.trim() {
            "nothing" => Ok(ScaleLoad::Empty),
            "moving" => Ok(ScaleLoad::Unstable),
            "too-much" => Ok(ScaleLoad::Overloaded),
            weight => Quantity::parse(weight, Unit::Kilogram)
                .map(ScaleLoad::Weight)
                .map_err(|error| error.to_string()),
        }
    }
}

impl ScaleLoad {
    fn response(self) -> Vec<u8> {
        let status = |bits: u8| vec![b'?', 0b0100_0000 | bits];
        let body = match self {
            ScaleLoad::Empty => status(0b0001_0000),
            ScaleLoad::Unstable => status(0b0000_0001),
            ScaleLoad::Overloaded => status(0b0000_0010),
            ScaleLoad::Weight(weight) => {
                let grams = weight.milli();
                format!("{:02}.{:03}", grams / 1000, grams % 1000).into_bytes()
            }
        };
        [&[STX], body.as_slice(), &[CR]].concat()
    }
}

#[derive(Default)]
struct State {
    load: ScaleLoad,
    request_count: usize,
}

/// A simulated scale that runs until it is dropped.
pub struct ScaleSimulator {
    state: Arc<Mutex<State>>,
    server: LoopbackServer,
}

impl ScaleSimulator {
    /// Listens on loopback. Port 0 picks any free port.
    pub fn start(port: u16) -> io::Result<ScaleSimulator> {
        let state = Arc::new(Mutex::new(State::default()));
        let shared_state = state.clone();
        let server = LoopbackServer::start(port, move |stream, shutdown| {
            serve(stream, &shared_state, shutdown)
        })?;
        Ok(ScaleSimulator { state, server })
    }

    pub fn address(&self) -> SocketAddr {
        self.server.address
    }

    pub fn set_load(&self, load: ScaleLoad) {
        self.state.lock().load = load;
    }

    /// Returns how many weight requests the scale has received.
    pub fn request_count(&self) -> usize {
        self.state.lock().request_count
    }
}

fn serve(mut stream: TcpStream, state: &Mutex<State>, shutdown: &ShutdownFlag) -> io::Result<()> {
    stream.set_read_timeout(Some(POLL_INTERVAL))?;
    while !shutdown.is_set() {
        let mut request = [0];
        match stream.read(&mut request) {
            Ok(0) => break,
            Ok(_) if request == [REQUEST_WEIGHT] => {
                let response = {
                    let mut state = state.lock();
                    state.request_count += 1;
                    state.load.response()
                };
                stream.write_all(&response)?;
            }
            Ok(_) => {}
            Err(error)
                if matches!(
                    error.kind(),
                    io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut
                ) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(())
}
