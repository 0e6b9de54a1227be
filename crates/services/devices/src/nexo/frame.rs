//! Message framing on a TCP connection: a four-byte big-endian length, followed by JSON.

use std::io::{self, ErrorKind, Read, Write};

use serde_json::Value;

/// The maximum size of an incoming message, in bytes.
const MESSAGE_BYTES_MAX: usize = 256 * 1024;

pub(crate) fn write_message(stream: &mut impl Write, message: &Value) -> io::Result<()> {
    let body = serde_json::to_vec(message)?;
    let length = u32::try_from(body.len()).map_err(io::Error::other)?;
    // Use a single write, so that the message is not split across two packets.
    let mut bytes = length.to_be_bytes().to_vec();
    bytes.extend(body);
    stream.write_all(&bytes)?;
    stream.flush()
}

pub(crate) fn tls_expected_error() -> io::Error {
    io::Error::new(
        ErrorKind::PermissionDenied,
        "the terminal appears to expect TLS",
    )
}

/// Reads one message. A connection that ends before or during the message is an error.
pub(crate) fn read_message(stream: &mut impl Read) -> io::Result<Value> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    // These two bytes start a TLS alert record.
    if length.starts_with(&[21, 3]) {
        return Err(tls_expected_error());
    }
    let length = usize::try_from(u32::from_be_bytes(length)).map_err(io::Error::other)?;
    if length > MESSAGE_BYTES_MAX {
        return Err(ErrorKind::InvalidData.into());
    }
    let mut body = vec![0; length];
    stream.read_exact(&mut body)?;
    serde_json::from_slice(&body).map_err(|_| ErrorKind::InvalidData.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tells_a_malformed_frame_from_a_broken_connection() {
        let check = |bytes: &[u8], expected: ErrorKind| {
            let error = read_message(&mut &bytes[..]).unwrap_err();
            assert_eq!(error.kind(), expected, "{bytes:?}");
        };
        check(b"", ErrorKind::UnexpectedEof);
        check(b"\x00\x00\x00\x09{}", ErrorKind::UnexpectedEof);
        check(b"\x00\x00\x00\x01{", ErrorKind::InvalidData);
        check(b"\xff\xff\xff\xff", ErrorKind::InvalidData);
        check(b"\x00\x00\x00\x02\xff\xfe", ErrorKind::InvalidData);
    }
}
