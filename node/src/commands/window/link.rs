//! The [link](api::link) between a window and its lane. Its key is in the lane's data directory.
//!
//! A request is one line of JSON. An update is two: the [`Unchanged`] parts of its view, and the rest.

use std::io;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use api::link::{HEADER_BYTES, LinkKey, frame, payload_length};
use api::{JsonMessage, LaneView, Update, WindowRequest};
use providers::Random;
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};

use super::unchanged::Unchanged;
use crate::production::SystemRandom;

const ADDRESS_FILE: &str = "window.json";
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

pub struct LinkReader {
    stream: OwnedReadHalf,
    received: Vec<u8>,
    last_view: Option<Arc<LaneView>>,
}

pub struct LinkWriter {
    stream: OwnedWriteHalf,
    last_view: Option<Arc<LaneView>>,
}

/// Listens for windows and writes the address to a file in `dir`. Only the file's owner can read it.
pub async fn listen(dir: &Path) -> io::Result<(TcpListener, LinkKey)> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = LinkKey {
        port: listener.local_addr()?.port(),
        client_secret: SystemRandom.next_id(),
        lane_secret: SystemRandom.next_id(),
    };
    let json = serde_json::to_vec(&address)?;
    let file = storage::borrow_reserve(dir, || {
        let file = tempfile::NamedTempFile::new_in(dir)?;
        std::fs::write(&file, &json).map(|()| file)
    })?;
    file.persist(dir.join(ADDRESS_FILE))?;
    Ok((listener, address))
}

/// Performs the lane's side of the handshake.
pub async fn accept(
    mut stream: TcpStream,
    address: LinkKey,
) -> io::Result<(LinkReader, LinkWriter)> {
    expect_secret(&mut stream, address.client_secret).await?;
    stream.write_all(&address.lane_secret).await?;
    split(stream)
}

/// Connects and performs the window's side of the handshake.
pub async fn connect(dir: &Path) -> io::Result<(LinkReader, LinkWriter)> {
    let address: LinkKey = serde_json::from_slice(&std::fs::read(dir.join(ADDRESS_FILE))?)?;
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, address.port)).await?;
    stream.write_all(&address.client_secret).await?;
    expect_secret(&mut stream, address.lane_secret).await?;
    split(stream)
}

async fn expect_secret(stream: &mut TcpStream, secret: [u8; 16]) -> io::Result<()> {
    let received = tokio::time::timeout(HANDSHAKE_TIMEOUT, stream.read_u128()).await??;
    if received == u128::from_be_bytes(secret) {
        Ok(())
    } else {
        Err(io::ErrorKind::PermissionDenied.into())
    }
}

fn split(stream: TcpStream) -> io::Result<(LinkReader, LinkWriter)> {
    stream.set_nodelay(true)?;
    let (reader, writer) = stream.into_split();
    Ok((
        LinkReader {
            stream: reader,
            received: Vec::new(),
            last_view: None,
        },
        LinkWriter {
            stream: writer,
            last_view: None,
        },
    ))
}

impl LinkReader {
    /// Receives the next request. Fails if the window has disconnected.
    pub async fn receive(&mut self) -> io::Result<WindowRequest> {
        loop {
            if let Some(request) = decode(&self.next_payload().await?) {
                return Ok(request);
            }
        }
    }

    /// Receives the next update. Fails if the lane has disconnected.
    pub async fn receive_update(&mut self) -> io::Result<Update> {
        loop {
            let payload = self.next_payload().await?;
            let (unchanged, rest) = payload.split_once('\n').ok_or(io::ErrorKind::InvalidData)?;
            let unchanged: Unchanged = serde_json::from_slice(unchanged.as_bytes())?;
            let Some(mut update) = decode(rest) else {
                self.last_view = None;
                continue;
            };

            if let Update::View(view) = &mut update {
                if unchanged != Unchanged::default() {
                    // If the previous view was unreadable, a new connection starts with a whole one.
                    let before = self.last_view.as_ref().ok_or(io::ErrorKind::InvalidData)?;
                    unchanged.restore(Arc::make_mut(view), before);
                }
                self.last_view = Some(view.clone());
            }
            return Ok(update);
        }
    }

    /// Reads one frame. Nothing is lost if the future is dropped.
    async fn next_payload(&mut self) -> io::Result<String> {
        loop {
            if let Some(header) = self.received.first_chunk() {
                let end = HEADER_BYTES + payload_length(*header)?;
                if let Some(payload) = self.received.get(HEADER_BYTES..end) {
                    let payload = payload.to_vec();
                    self.received.drain(..end);
                    return String::from_utf8(payload).map_err(io::Error::other);
                }
            }
            if self.stream.read_buf(&mut self.received).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }
}

fn decode<T: JsonMessage>(line: &str) -> Option<T> {
    // Log only the column, because the error message may quote user input.
    let log = |error: serde_json::Error| {
        tracing::error!(
            column = error.column(),
            "skipped an unreadable message: are the window and the lane from the same release?"
        );
    };
    T::from_json(line).map_err(log).ok()
}

impl LinkWriter {
    pub async fn send(&mut self, message: &WindowRequest) -> io::Result<()> {
        let line = message.to_json()?;
        self.stream.write_all(&frame(line.as_bytes())?).await
    }

    /// Sends an update without the technical [`i18n::details()`] in its texts. Every update passes through
    /// here, so that OS errors and commands never reach the screen.
    pub async fn send_update(&mut self, mut update: Update) -> io::Result<()> {
        let mut unchanged = Unchanged::default();
        if let Update::View(view) = &mut update
            && let Some(before) = self.last_view.replace(view.clone())
        {
            unchanged = Unchanged::remove(Arc::make_mut(view), &before);
        }

        let mut line = update.to_json()?;
        if i18n::has_details(&line) {
            let mut value = serde_json::from_str(&line)?;
            remove_details(&mut value);
            line = value.to_string();
        }

        let payload = format!("{}\n{line}", serde_json::to_string(&unchanged)?);
        self.stream.write_all(&frame(payload.as_bytes())?).await
    }
}

fn remove_details(value: &mut Value) {
    match value {
        Value::String(text) if i18n::has_details(text) => *text = i18n::without_details(text),
        Value::Array(values) => values.iter_mut().for_each(remove_details),
        Value::Object(fields) => fields.values_mut().for_each(remove_details),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn handshake_requires_both_secrets() {
        let dir = tempfile::tempdir().unwrap();
        let (listener, right) = listen(dir.path()).await.unwrap();
        let cases = [
            (right, (true, true)),
            (
                LinkKey {
                    client_secret: [0; 16],
                    ..right
                },
                (false, false),
            ),
            (
                LinkKey {
                    lane_secret: [0; 16],
                    ..right
                },
                (true, false),
            ),
        ];
        for (address, expected) in cases {
            let lane = async { accept(listener.accept().await?.0, address).await };
            let (lane, window) = tokio::join!(lane, connect(dir.path()));
            assert_eq!((lane.is_ok(), window.is_ok()), expected);
        }
    }
}
