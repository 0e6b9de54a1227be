//! Parses the user-facing syntax for a scale's address.

use std::str::FromStr;

use crate::wire::{DevicePort, SERIAL};

/// The suffix for a scale that weighs in pounds.
const IN_POUNDS: &str = ",lb";

/// A scale's address, such as `192.168.1.60:4001`, or `192.168.1.60:4001,lb` if it weighs in pounds.
#[derive(Clone, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{endpoint}{}", if self.in_pounds { IN_POUNDS } else { "" })]
pub struct ScaleAddress {
    pub endpoint: DevicePort,
    /// Whether the scale weighs in pounds instead of kilograms.
    pub in_pounds: bool,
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
            Some(endpoint) => DevicePort::parse_serial(endpoint),
            None => address
                .rsplit_once(':')
                .and_then(|(host, port)| DevicePort::network(host, port.parse().ok()?)),
        };
        let endpoint = endpoint.ok_or_else(|| ScaleAddressError(text.to_owned()))?;
        Ok(ScaleAddress {
            endpoint,
            in_pounds,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scale_addresses_parse_and_round_trip() {
        let check = crate::wire::check_address::<ScaleAddress>;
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
