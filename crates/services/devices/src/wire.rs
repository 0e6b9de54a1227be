//! I/O helpers shared by all device connections. No single read or write blocks for long.

use std::fmt;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::time::Duration;

/// The timeout for a single read or write. Longer timeouts are only accurate to within this duration.
pub(crate) const IO_TIMEOUT: Duration = Duration::from_millis(50);

/// The default speed of a serial port, in bits per second.
const DEFAULT_BAUD: u32 = 9600;
/// The prefix of a serial port address.
pub(crate) const SERIAL: &str = "serial:";

/// A network address or a serial port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DevicePort {
    Network { host: String, port: u16 },
    Serial { path: String, baud: u32 },
}

impl DevicePort {
    /// Parses `PATH` or `PATH:BAUD`.
    pub(crate) fn parse_serial(line: &str) -> Option<DevicePort> {
        let (path, baud) = match line.rsplit_once(':') {
            Some((path, baud)) => (path, baud.parse().ok()?),
            None => (line, DEFAULT_BAUD),
        };
        (!path.is_empty() && baud > 0).then(|| DevicePort::Serial {
            path: path.to_owned(),
            baud,
        })
    }

    pub(crate) fn network(host: &str, port: u16) -> Option<DevicePort> {
        let host = host.trim_start_matches('[').trim_end_matches(']');
        let is_host = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | ':');
        (!host.is_empty() && port > 0 && host.chars().all(is_host)).then(|| DevicePort::Network {
            host: host.to_owned(),
            port,
        })
    }
}

impl fmt::Display for DevicePort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DevicePort::Network { host, port } if host.contains(':') => {
                write!(f, "[{host}]:{port}")
            }
            DevicePort::Network { host, port } => write!(f, "{host}:{port}"),
            DevicePort::Serial { path, baud } => write!(f, "{SERIAL}{path}:{baud}"),
        }
    }
}

pub(crate) trait Stream: Read + Write {}

impl<T: Read + Write> Stream for T {}

/// Converts the result of a read or write to `None` if the call should be retried.
pub(crate) fn none_if_retryable(result: io::Result<usize>) -> io::Result<Option<usize>> {
    match result {
        Ok(count) => Ok(Some(count)),
        Err(error) => match error.kind() {
            ErrorKind::Interrupted | ErrorKind::TimedOut => Ok(None),
            ErrorKind::WouldBlock => {
                std::thread::sleep(IO_TIMEOUT / 5);
                Ok(None)
            }
            _ => Err(error),
        },
    }
}

/// Connects to a network device, trying each of its addresses.
pub(crate) fn connect_tcp(host: &str, port: u16, timeout: Duration) -> io::Result<TcpStream> {
    let mut last_error = io::Error::new(ErrorKind::NotFound, "the host name has no addresses");
    for address in (host, port).to_socket_addrs()? {
        match TcpStream::connect_timeout(&address, timeout) {
            Ok(stream) => {
                stream.set_nodelay(true)?;
                stream.set_read_timeout(Some(IO_TIMEOUT))?;
                stream.set_write_timeout(Some(IO_TIMEOUT))?;
                return Ok(stream);
            }
            Err(error) => last_error = error,
        }
    }
    Err(last_error)
}

/// Asserts that `text` parses to an address that is displayed as `expected`, and that this round-trips.
#[cfg(test)]
pub(crate) fn check_address<A: std::str::FromStr + ToString + PartialEq>(
    text: &str,
    expected: Option<&str>,
) {
    let read = text.parse::<A>().ok();
    let shown = read.as_ref().map(A::to_string);
    assert_eq!(shown.as_deref(), expected, "{text}");
    assert!(
        shown.and_then(|shown| shown.parse::<A>().ok()) == read,
        "{text}"
    );
}
