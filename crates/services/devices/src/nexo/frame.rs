//! Message framing on a TCP connection: a four-byte big-endian length, followed by JSON.

use std::io::{self, Read, Write};

use super::message::TerminalMessage;

/// The maximum size of an incoming message, in bytes.
const MESSAGE_BYTES_MAX: usize = 256 * 1024;

pub(crate) fn write_message(stream: &mut impl Write, message: &TerminalMessage) -> io::Result<()> {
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
        io::ErrorKind::PermissionDenied,
        "the terminal appears to expect TLS",
    )
}

/// Reads one message. A connection that ends before or during the message is an error.
pub(crate) fn read_message(stream: &mut impl Read) -> io::Result<TerminalMessage> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    // These two bytes start a TLS alert record.
    if length.starts_with(&[21, 3]) {
        return Err(tls_expected_error());
    }
    let length = usize::try_from(u32::from_be_bytes(length)).map_err(io::Error::other)?;
    if length > MESSAGE_BYTES_MAX {
        return Err(io::Error::other("the message exceeds the maximum size"));
    }
    let mut body = vec![0; length];
    stream.read_exact(&mut body)?;
    Ok(serde_json::from_slice(&body)?)
}

#[cfg(test)]
mod tests {
    use super::super::message::Category;
    use super::*;

    #[test]
    fn parses_an_unknown_request_category() {
        let body = r#"{"SaleToPOIRequest":{"MessageHeader":{"MessageClass":"Device",
            "MessageCategory":"Sound","MessageType":"Request","ServiceID":"7","DeviceID":"7",
            "SaleID":"3-a0","POIID":"POI-1"},"SoundRequest":{"SoundAction":"StartSound"}}}"#;
        let length = u32::try_from(body.len()).unwrap().to_be_bytes();
        let bytes = [&length[..], body.as_bytes()].concat();
        let TerminalMessage::Request(request) = read_message(&mut &bytes[..]).unwrap() else {
            panic!("expected a request");
        };
        assert_eq!(request.message_header.message_category, Category::Other);
    }

    #[test]
    fn rejects_malformed_frames() {
        let check = |bytes: &[u8], expected: &str| {
            let error = read_message(&mut &bytes[..]).unwrap_err().to_string();
            assert!(error.contains(expected), "{bytes:?}: {error}");
        };
        check(b"", "fill whole buffer");
        check(b"\x00\x00\x00\x09{}", "fill whole buffer");
        check(b"\x00\x00\x00\x02{}", "expected value");
        check(b"\xff\xff\xff\xff", "exceeds the maximum size");
        check(b"\x00\x00\x00\x02\xff\xfe", "expected value");
    }
}
