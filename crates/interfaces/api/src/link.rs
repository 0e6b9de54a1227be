//! The links between a lane and its window and back office: length-prefixed frames over loopback TCP.
//!
//! The client sends the first secret of a [`LinkKey`] and the lane responds with the second. The first keeps other
//! processes from using the lane. Without the second, another process could take over the port after the lane exits
//! and capture a PIN.

use std::io;
use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The size of the length that precedes each payload.
pub const HEADER_BYTES: usize = 4;
const PAYLOAD_BYTES_MAX: usize = 256 << 20;

/// The longest time that a running lane sends nothing to its window. The rest of [`SILENCE_MAX`] allows for a
/// busy machine.
pub const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(1_800);
/// How long a lane may be silent before its window shows it as down.
pub const SILENCE_MAX: Duration = Duration::from_millis(2_700);

/// The port and the fresh secrets with which a process reaches its lane.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct LinkKey {
    pub port: u16,
    pub client_secret: [u8; 16],
    pub lane_secret: [u8; 16],
}

pub fn frame(payload: &[u8]) -> io::Result<Vec<u8>> {
    let length = u32::try_from(payload.len()).map_err(io::Error::other)?;
    Ok([length.to_be_bytes().as_slice(), payload].concat())
}

/// Returns the length of the payload that follows a header.
pub fn payload_length(header: [u8; HEADER_BYTES]) -> io::Result<usize> {
    let length = u32::from_be_bytes(header) as usize;
    if length > PAYLOAD_BYTES_MAX {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    Ok(length)
}
