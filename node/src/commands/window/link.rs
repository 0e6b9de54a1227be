//! The connection between a window and its lane: newline-delimited JSON over loopback TCP.
//!
//! The lane writes its port and two fresh secrets to its data directory. The window sends the first secret
//! and the lane responds with the second. The first secret keeps other processes from using the lane. The
//! second proves that the window is talking to the lane. Without it, another process could take over the port
//! after the lane exits and capture a PIN.

use std::io;
use std::net::Ipv4Addr;
use std::path::Path;
use std::time::Duration;

use api::JsonMessage;
use providers::Random;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};

use crate::production::SystemRandom;

const ADDRESS_FILE: &str = "window.json";
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

/// The port and secrets that a window needs to connect to a lane.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct LinkAddress {
    port: u16,
    window_secret: [u8; 16],
    lane_secret: [u8; 16],
}

pub struct LinkReader(Lines<BufReader<OwnedReadHalf>>);
pub struct LinkWriter(OwnedWriteHalf);

/// Listens for windows and writes the address to a file in `dir`. Only the file's owner can read it.
pub async fn listen(dir: &Path) -> io::Result<(TcpListener, LinkAddress)> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = LinkAddress {
        port: listener.local_addr()?.port(),
        window_secret: SystemRandom.next_id(),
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
    address: LinkAddress,
) -> io::Result<(LinkReader, LinkWriter)> {
    expect_secret(&mut stream, address.window_secret).await?;
    stream.write_all(&address.lane_secret).await?;
    split(stream)
}

/// Connects and performs the window's side of the handshake.
pub async fn connect(dir: &Path) -> io::Result<(LinkReader, LinkWriter)> {
    let address: LinkAddress = serde_json::from_slice(&std::fs::read(dir.join(ADDRESS_FILE))?)?;
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, address.port)).await?;
    stream.write_all(&address.window_secret).await?;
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
        LinkReader(BufReader::new(reader).lines()),
        LinkWriter(writer),
    ))
}

impl LinkReader {
    /// Receives the next message. Fails if the other side has disconnected.
    pub async fn receive<T: JsonMessage>(&mut self) -> io::Result<T> {
        while let Some(line) = self.0.next_line().await? {
            match T::from_json(&line) {
                Ok(message) => return Ok(message),
                // Log only the column, because the error message may quote user input.
                Err(error) => tracing::error!(
                    column = error.column(),
                    "skipped an unreadable message: are the window and the lane from the \
                     same release?"
                ),
            }
        }
        Err(io::ErrorKind::UnexpectedEof.into())
    }
}

impl LinkWriter {
    pub async fn send(&mut self, message: &api::WindowRequest) -> io::Result<()> {
        let line = message.to_json()? + "\n";
        self.0.write_all(line.as_bytes()).await
    }

    /// Sends an update without the technical [`i18n::details()`] in its texts. Every update passes through
    /// here, so that OS errors and commands never reach the screen.
    pub async fn send_update(&mut self, update: &api::Update) -> io::Result<()> {
        let mut line = update.to_json()?;
        if i18n::has_details(&line) {
            let mut value = serde_json::from_str(&line)?;
            remove_details(&mut value);
            line = value.to_string();
        }
        line.push('\n');
        self.0.write_all(line.as_bytes()).await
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
                LinkAddress {
                    window_secret: [0; 16],
                    ..right
                },
                (false, false),
            ),
            (
                LinkAddress {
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
