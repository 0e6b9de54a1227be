//! The scale at a lane, over the Toledo 8217 protocol that most counter scales speak, on a serial line or the
//! network.
//!
//! Asked with `W`, it answers between STX and CR: with the weight that it shows, or with `?` and a status byte.
//! The answer does not say whether the unit is kilograms or pounds, so [`ScaleAt`] does. Source: Mettler
//! Toledo, DIVA Service Manual, section 6.1.4.

mod place;
mod simulator;

use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use money::{Quantity, Unit};
use serialport::{DataBits, FlowControl, Parity, SerialPort, StopBits};

pub use place::{ScaleAt, ScaleAtError, ScaleLine};
pub use simulator::{OnIt, ScaleSimulator};

use crate::wire::{TRY_FOR, dial, retried};

const STX: u8 = 0x02;
const CR: u8 = b'\r';
/// Asks for the weight.
const WEIGHT: u8 = b'W';
/// The longest answer between STX and CR.
const ANSWER_MAX: usize = 16;
/// The pause before moving goods are weighed again.
const REST: Duration = Duration::from_millis(100);

/// Why there is no weight.
#[derive(Debug, thiserror::Error)]
pub enum ScaleTrouble {
    #[error("the scale cannot be reached ({0}): check its cable and power")]
    NotReached(#[from] io::Error),
    #[error("the scale does not answer: check that it speaks Toledo 8217")]
    Silent,
    #[error("the scale says '{0}', which is no weight: check how it is set up")]
    NotUnderstood(String),
    #[error("what is on the scale does not come to rest")]
    Moving,
    #[error("there is too much on the scale")]
    TooMuch,
    #[error("nothing is on the scale")]
    Nothing,
}

/// What a scale answered.
#[derive(Debug)]
enum Said {
    Weight(Quantity),
    Moving,
    Trouble(ScaleTrouble),
}

/// Weighs what is on the scale, waiting at most `limit` for it to come to rest.
pub fn weigh(at: &ScaleAt, limit: Duration) -> Result<Quantity, ScaleTrouble> {
    let end = Instant::now() + limit;
    let mut wire = open(at, limit)?;
    let mut has_moved = false;
    loop {
        let answer = write_all(&mut wire, &[WEIGHT], end).and_then(|()| answer(&mut wire, end));
        if has_moved && matches!(answer, Err(ScaleTrouble::Silent)) {
            // It was answering, and the time is up.
            return Err(ScaleTrouble::Moving);
        }
        has_moved = true;
        match understood(&answer?, at.in_pounds) {
            Said::Weight(weight) => return Ok(weight),
            Said::Trouble(trouble) => return Err(trouble),
            Said::Moving if Instant::now() + REST >= end => return Err(ScaleTrouble::Moving),
            Said::Moving => std::thread::sleep(REST),
        }
    }
}

enum Wire {
    Tcp(TcpStream),
    Serial(Box<dyn SerialPort>),
}

/// Serial lines have 7 data bits, even parity and 1 stop bit.
fn open(at: &ScaleAt, limit: Duration) -> io::Result<Wire> {
    match &at.line {
        ScaleLine::Network { host, port } => dial(host, *port, limit).map(Wire::Tcp),
        ScaleLine::Serial { path, baud } => {
            let port = serialport::new(path.as_str(), *baud)
                .data_bits(DataBits::Seven)
                .parity(Parity::Even)
                .stop_bits(StopBits::One)
                .flow_control(FlowControl::None)
                .timeout(TRY_FOR);
            Ok(Wire::Serial(port.open()?))
        }
    }
}

fn write_all(wire: &mut Wire, mut bytes: &[u8], end: Instant) -> Result<(), ScaleTrouble> {
    while !bytes.is_empty() {
        let tried = match wire {
            Wire::Tcp(stream) => stream.write(bytes),
            Wire::Serial(port) => port.write(bytes),
        };
        match retried(tried)? {
            Some(sent) => bytes = bytes.get(sent..).unwrap_or_default(),
            None if Instant::now() >= end => return Err(ScaleTrouble::Silent),
            None => {}
        }
    }
    Ok(())
}

/// The text between the next STX and its CR.
fn answer(wire: &mut Wire, end: Instant) -> Result<Vec<u8>, ScaleTrouble> {
    let mut heard: Option<Vec<u8>> = None;
    loop {
        let mut byte = [0];
        let tried = match wire {
            Wire::Tcp(stream) => stream.read(&mut byte),
            Wire::Serial(port) => port.read(&mut byte),
        };
        match retried(tried)? {
            Some(0) => {
                let ended = io::Error::new(ErrorKind::ConnectionReset, "it ended the connection");
                return Err(ended.into());
            }
            Some(_) => match (byte[0], &mut heard) {
                (STX, _) => heard = Some(Vec::new()),
                (CR, Some(answer)) => return Ok(std::mem::take(answer)),
                (byte, Some(answer)) if answer.len() < ANSWER_MAX => answer.push(byte),
                (_, Some(answer)) => return Err(not_understood(answer)),
                (_, None) => {}
            },
            None => {}
        }
        if Instant::now() >= end {
            return Err(ScaleTrouble::Silent);
        }
    }
}

fn not_understood(answer: &[u8]) -> ScaleTrouble {
    ScaleTrouble::NotUnderstood(answer.escape_ascii().to_string())
}

fn understood(answer: &[u8], in_pounds: bool) -> Said {
    const IN_MOTION: u8 = 1;
    const OVER_CAPACITY: u8 = 1 << 1;
    const UNDER_ZERO: u8 = 1 << 2;
    if let [b'?', status] = answer {
        return match *status {
            status if status & OVER_CAPACITY != 0 => Said::Trouble(ScaleTrouble::TooMuch),
            status if status & UNDER_ZERO != 0 => Said::Trouble(ScaleTrouble::Nothing),
            status if status & IN_MOTION != 0 => Said::Moving,
            _ => Said::Trouble(ScaleTrouble::Nothing),
        };
    }
    // A net weight ends with an N.
    let text = std::str::from_utf8(answer).unwrap_or_default();
    let number = text.trim().trim_end_matches('N');
    // Without a decimal point the value of the digits is unknown.
    let is_weight = number.contains('.') && number.bytes().all(|b| b.is_ascii_digit() || b == b'.');
    let unit = if in_pounds {
        Unit::Pound
    } else {
        Unit::Kilogram
    };
    match Quantity::parse(number, unit).ok() {
        Some(weight) if is_weight => Said::Weight(weight),
        _ if is_weight && number.bytes().all(|b| matches!(b, b'0' | b'.')) => {
            Said::Trouble(ScaleTrouble::Nothing)
        }
        _ => Said::Trouble(not_understood(answer)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_words(said: Said) -> String {
        match said {
            Said::Weight(weight) => weight.to_string(),
            Said::Moving => "moving".to_owned(),
            Said::Trouble(trouble) => trouble.to_string(),
        }
    }

    #[test]
    fn pounds_are_told_as_such() {
        let check = |answer: &[u8], expected: &str| {
            let said = in_words(understood(answer, true));
            assert!(said.starts_with(expected), "{said}");
        };
        check(b"01.00", "1.000 lb");
        check(b"12.345N", "12.345 lb");
        check(b"00.00", "nothing is on the scale");
        check(b"0100", "the scale says '0100'");
        check(b"0.4.5", "the scale says '0.4.5'");
        check(b"?\x41", "moving");
    }

    #[test]
    fn answers_are_understood() {
        let check = |answer: &[u8], expected: &str| {
            let said = in_words(understood(answer, false));
            assert!(said.starts_with(expected), "{said}");
        };
        check(b"00.455", "0.455 kg");
        check(b" 1.250N", "1.250 kg");
        check(b"12.34", "12.340 kg");
        check(b"00.000", "nothing is on the scale");
        check(b"00455", "the scale says '00455'");
        check(b"0.4555", "the scale says '0.4555'");
        check(b"0.4.5", "the scale says '0.4.5'");
        check(b"", "the scale says ''");
        check(b"\xff\x00", "the scale says '\\xff\\x00'");
        check(b"?\x41", "moving");
        check(b"?\x43", "there is too much");
        check(b"?\x44", "nothing is on the scale");
        check(b"?\x50", "nothing is on the scale");
    }
}
