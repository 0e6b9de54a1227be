//! A lane's scale, on a serial port or the network. It uses the Toledo 8217 protocol, which most counter
//! scales support.
//!
//! The request is `W`. The response is framed by STX and CR and contains either the displayed weight or `?`
//! and a status byte. It does not include the unit, so [`ScaleAddress`] specifies kilograms or pounds.
//! Source: Mettler Toledo, DIVA Service Manual, section 6.1.4.

mod address;
mod simulator;

use std::io::{self, ErrorKind};
use std::time::{Duration, Instant};

use money::{Quantity, Unit};
use serialport::{DataBits, Parity};

pub use address::{ScaleAddress, ScaleAddressError};
pub use simulator::{ScaleLoad, ScaleSimulator};

use crate::wire::{DevicePort, IO_TIMEOUT, Stream, connect_tcp, none_if_retryable};

const STX: u8 = 0x02;
const CR: u8 = b'\r';
/// The command that requests the weight.
const REQUEST_WEIGHT: u8 = b'W';
/// The maximum number of bytes between STX and CR in a response.
const RESPONSE_BYTES_MAX: usize = 16;
/// The delay before polling again while the weight is unstable.
const SETTLE_DELAY: Duration = Duration::from_millis(100);

/// The reason why no weight could be read.
#[derive(Debug, thiserror::Error)]
pub enum ScaleError {
    #[error("the scale cannot be reached ({0}): check its cable and power")]
    Unreachable(#[from] io::Error),
    #[error("the scale does not respond: check that it is set to the Toledo 8217 protocol")]
    NoResponse,
    #[error("the scale sent '{0}', which is not a weight: check its configuration")]
    InvalidResponse(String),
    #[error("the weight on the scale is not stable")]
    Unstable,
    #[error("the scale is overloaded")]
    Overloaded,
    #[error("nothing is on the scale")]
    Empty,
}

/// Reads the weight, waiting up to `timeout` for it to stabilize.
pub fn read_weight(address: &ScaleAddress, timeout: Duration) -> Result<Quantity, ScaleError> {
    let deadline = Instant::now() + timeout;
    let mut transport = open(address, timeout)?;
    let mut has_responded = false;
    loop {
        let response = request_weight(&mut transport, deadline);
        if has_responded && matches!(response, Err(ScaleError::NoResponse)) {
            // The scale was responding but never stabilized before the deadline.
            return Err(ScaleError::Unstable);
        }
        has_responded = true;
        match parse_response(&response?, address.in_pounds) {
            Err(ScaleError::Unstable) if Instant::now() + SETTLE_DELAY < deadline => {
                std::thread::sleep(SETTLE_DELAY)
            }
            result => return result,
        }
    }
}

/// Connects to the scale. Serial ports use 7 data bits, even parity and 1 stop bit.
fn open(address: &ScaleAddress, timeout: Duration) -> io::Result<Box<dyn Stream>> {
    match &address.endpoint {
        DevicePort::Network { host, port } => Ok(Box::new(connect_tcp(host, *port, timeout)?)),
        DevicePort::Serial { path, baud } => {
            let port = serialport::new(path, *baud)
                .data_bits(DataBits::Seven)
                .parity(Parity::Even)
                .timeout(IO_TIMEOUT);
            Ok(Box::new(port.open()?))
        }
    }
}

/// Requests the weight, and reads the bytes between the next STX and the following CR.
fn request_weight(transport: &mut dyn Stream, deadline: Instant) -> Result<Vec<u8>, ScaleError> {
    while none_if_retryable(transport.write(&[REQUEST_WEIGHT]))? != Some(1) {
        if Instant::now() >= deadline {
            return Err(ScaleError::NoResponse);
        }
    }

    let mut received: Option<Vec<u8>> = None;
    loop {
        let mut byte = [0];
        match none_if_retryable(transport.read(&mut byte))? {
            Some(0) => {
                let ended = io::Error::new(
                    ErrorKind::ConnectionReset,
                    "the scale closed the connection",
                );
                return Err(ended.into());
            }
            Some(_) => match (byte[0], &mut received) {
                (STX, _) => received = Some(Vec::new()),
                (CR, Some(response)) => return Ok(std::mem::take(response)),
                (byte, Some(response)) if response.len() < RESPONSE_BYTES_MAX => {
                    response.push(byte)
                }
                (_, Some(response)) => return Err(invalid_response(response)),
                (_, None) => {}
            },
            None => {}
        }
        if Instant::now() >= deadline {
            return Err(ScaleError::NoResponse);
        }
    }
}

fn invalid_response(response: &[u8]) -> ScaleError {
    ScaleError::InvalidResponse(response.escape_ascii().to_string())
}

fn parse_response(response: &[u8], in_pounds: bool) -> Result<Quantity, ScaleError> {
    const IN_MOTION: u8 = 1;
    const OVER_CAPACITY: u8 = 1 << 1;
    const UNDER_ZERO: u8 = 1 << 2;
    if let [b'?', status] = response {
        return Err(if status & OVER_CAPACITY != 0 {
            ScaleError::Overloaded
        } else if status & (UNDER_ZERO | IN_MOTION) == IN_MOTION {
            ScaleError::Unstable
        } else {
            ScaleError::Empty
        });
    }
    // A net weight ends in `N`.
    let text = str::from_utf8(response).unwrap_or_default();
    let number = text.trim().trim_end_matches('N');
    // A scale without a decimal point sends five digits: grams, or hundredths of a pound.
    let number = match number.split_at_checked(if in_pounds { 3 } else { 2 }) {
        Some((whole, fraction)) if number.len() == 5 && !number.contains('.') => {
            &format!("{whole}.{fraction}")
        }
        _ => number,
    };
    let is_weight = number.contains('.') && number.bytes().all(|b| b.is_ascii_digit() || b == b'.');
    let unit = if in_pounds {
        Unit::Pound
    } else {
        Unit::Kilogram
    };
    match Quantity::parse(number, unit) {
        Ok(weight) if is_weight => Ok(weight),
        _ if is_weight && number.bytes().all(|b| matches!(b, b'0' | b'.')) => {
            Err(ScaleError::Empty)
        }
        _ => Err(invalid_response(response)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checker(in_pounds: bool) -> impl Fn(&[u8], &str) {
        move |answer, expected| {
            let reading = parse_response(answer, in_pounds)
                .map_or_else(|error| error.to_string(), |weight| weight.to_string());
            assert!(reading.starts_with(expected), "{reading}");
        }
    }

    #[test]
    fn parses_weights_in_pounds() {
        let check = checker(true);
        check(b"01.00", "1.000 lb");
        check(b"12.345N", "12.345 lb");
        check(b"01250", "12.500 lb");
        check(b"00.00", "nothing is on the scale");
        check(b"0100", "the scale sent '0100'");
        check(b"0.4.5", "the scale sent '0.4.5'");
        check(b"?\x41", "the weight on the scale is not stable");
    }

    #[test]
    fn parses_weights_and_status_bytes() {
        let check = checker(false);
        check(b"00.455", "0.455 kg");
        check(b" 1.250N", "1.250 kg");
        check(b"12.34", "12.340 kg");
        check(b"00.000", "nothing is on the scale");
        check(b"01250", "1.250 kg");
        check(b"0455", "the scale sent '0455'");
        check(b"0.4555", "the scale sent '0.4555'");
        check(b"0.4.5", "the scale sent '0.4.5'");
        check(b"", "the scale sent ''");
        check(b"\xff\x00", "the scale sent '\\xff\\x00'");
        check(b"?\x41", "the weight on the scale is not stable");
        check(b"?\x43", "the scale is overloaded");
        check(b"?\x44", "nothing is on the scale");
        check(b"?\x50", "nothing is on the scale");
    }
}
