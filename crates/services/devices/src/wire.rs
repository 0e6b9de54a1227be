//! I/O helpers shared by all device connections. No single read or write blocks for long.

use std::io::{self, ErrorKind};
use std::net::{TcpStream, ToSocketAddrs};
use std::time::Duration;

/// The timeout for a single read or write. Longer timeouts are only accurate to within this duration.
pub(crate) const IO_TIMEOUT: Duration = Duration::from_millis(50);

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
