//! Parses the user-facing syntax for a scale's address.

use std::fmt;
use std::str::FromStr;

/// The default speed of a serial port, in bits per second.
const DEFAULT_BAUD: u32 = 9600;
/// The prefix of a serial port address.
const SERIAL: &str = "serial:";

/// The suffix for a scale that weighs in pounds.
const IN_POUNDS: &str = ",lb";

/// A scale's address, such as `192.168.1.60:4001`, or `192.168.1.60:4001,lb` if it weighs in pounds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScaleAddress {
    pub endpoint: ScaleEndpoint,
    /// Whether the scale weighs in pounds instead of kilograms.
    pub in_pounds: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ScaleEndpoint {
    /// A network address, such as `192.168.1.60:4001`. This is typically a serial scale behind a network
    /// adapter.
    Network { host: String, port: u16 },
    /// A serial port, such as `serial:/dev/ttyUSB0:9600` or `serial:COM3`.
    Serial { path: String, baud: u32 },
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "'{0}' is not a valid scale address: use serial:/dev/ttyS0:9600 for a serial port or \
     192.168.1.60:4001 for a network scale, and append ,lb if it weighs in pounds"
)]
pub struct ScaleAddressError(String);

impl FromStr for ScaleAddress {
    type Err = ScaleAddressError;

    fn from_str(text: &str) -> Result<ScaleAddress, ScaleAddressError> {
        let (address, in_pounds) = match text.strip_suffix(IN_POUNDS) {
            Some(address) => (address, true),
            None => (text, false),
        };
        let endpoint = match address.strip_prefix(SERIAL) {
            Some(endpoint) => parse_serial(endpoint),
            None => parse_network(address),
        };
        let endpoint = endpoint.ok_or_else(|| ScaleAddressError(text.to_owned()))?;
        Ok(ScaleAddress {
            endpoint,
            in_pounds,
        })
    }
}

fn parse_serial(line: &str) -> Option<ScaleEndpoint> {
    let (path, baud) = match line.rsplit_once(':') {
        Some((path, baud)) => (path, baud.parse().ok()?),
        None => (line, DEFAULT_BAUD),
    };
    (!path.is_empty() && baud > 0).then(|| ScaleEndpoint::Serial {
        path: path.to_owned(),
        baud,
    })
}

fn parse_network(text: &str) -> Option<ScaleEndpoint> {
    let (host, port) = text.rsplit_once(':')?;
    let host = host.trim_start_matches('[').trim_end_matches(']');
    let is_host = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | ':');
    let port = port.parse().ok().filter(|port| *port > 0)?;
    (!host.is_empty() && host.chars().all(is_host)).then(|| ScaleEndpoint::Network {
        host: host.to_owned(),
        port,
    })
}

impl fmt::Display for ScaleAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.endpoint {
            ScaleEndpoint::Network { host, port } if host.contains(':') => {
                write!(f, "[{host}]:{port}")?;
            }
            ScaleEndpoint::Network { host, port } => write!(f, "{host}:{port}")?,
            ScaleEndpoint::Serial { path, baud } => write!(f, "{SERIAL}{path}:{baud}")?,
        }
        f.write_str(if self.in_pounds { IN_POUNDS } else { "" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scale_addresses_parse_and_round_trip() {
        let check = |text: &str, expected: Option<&str>| {
            let read = text.parse::<ScaleAddress>();
            let shown = read.as_ref().map(ToString::to_string).ok();
            assert_eq!(shown.as_deref(), expected, "{text}");
            if let Ok(address) = read {
                assert_eq!(address.to_string().parse(), Ok(address), "{text}");
            }
        };
        check("192.168.1.60:4001", Some("192.168.1.60:4001"));
        check("[fe80::1]:4001", Some("[fe80::1]:4001"));
        check("serial:/dev/ttyS0", Some("serial:/dev/ttyS0:9600"));
        check("serial:COM3:2400", Some("serial:COM3:2400"));
        check("serial:COM3:2400,lb", Some("serial:COM3:2400,lb"));
        check("192.168.1.60:4001,lb", Some("192.168.1.60:4001,lb"));
        check("192.168.1.60:4001,kg", None);
        check("192.168.1.60", None);
        check("scale:0", None);
        check("serial:", None);
        check("serial:COM3:0", None);
        check("two words:1", None);
        check("", None);
    }
}
