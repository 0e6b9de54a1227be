//! The connection between a window and its lane: one JSON value a line, over TCP on loopback.
//!
//! The lane writes its port and two fresh secrets into its folder. The window says the first and the lane answers
//! with the second, so a stranger can neither use the lane nor take a dead lane's port and be sent a PIN.

use std::io;
use std::net::Ipv4Addr;
use std::path::Path;
use std::time::Duration;

use api::{CommandRequest, Query, Ticket};
use providers::Random;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};

use crate::production::SystemRandom;

const ADDRESS_FILE: &str = "window.json";
const GREETING_LIMIT: Duration = Duration::from_secs(5);

/// What a window sends. The lane sends [`api::Update`]s.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WindowRequest {
    Command(Ticket, CommandRequest),
    Query(Ticket, Query),
}

/// Where a lane waits for windows.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct LinkAddress {
    port: u16,
    window_secret: [u8; 16],
    lane_secret: [u8; 16],
}

pub struct LinkReader(Lines<BufReader<OwnedReadHalf>>);
pub struct LinkWriter(OwnedWriteHalf);

/// Listens for windows and leaves the address in `folder`, readable by its owner only.
pub async fn listen(folder: &Path) -> io::Result<(TcpListener, LinkAddress)> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let address = LinkAddress {
        port: listener.local_addr()?.port(),
        window_secret: SystemRandom.id(),
        lane_secret: SystemRandom.id(),
    };
    let file = tempfile::NamedTempFile::new_in(folder)?;
    std::fs::write(&file, serde_json::to_vec(&address)?)?;
    file.persist(folder.join(ADDRESS_FILE))?;
    Ok((listener, address))
}

/// The lane's side of the greeting.
pub async fn accept(
    mut stream: TcpStream,
    address: LinkAddress,
) -> io::Result<(LinkReader, LinkWriter)> {
    expect(&mut stream, address.window_secret).await?;
    stream.write_all(&address.lane_secret).await?;
    split(stream)
}

/// The window's side of the greeting.
pub async fn connect(folder: &Path) -> io::Result<(LinkReader, LinkWriter)> {
    let address: LinkAddress = serde_json::from_slice(&std::fs::read(folder.join(ADDRESS_FILE))?)?;
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, address.port)).await?;
    stream.write_all(&address.window_secret).await?;
    expect(&mut stream, address.lane_secret).await?;
    split(stream)
}

async fn expect(stream: &mut TcpStream, secret: [u8; 16]) -> io::Result<()> {
    let said = tokio::time::timeout(GREETING_LIMIT, stream.read_u128()).await??;
    match said == u128::from_be_bytes(secret) {
        true => Ok(()),
        false => Err(io::ErrorKind::PermissionDenied.into()),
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
    /// The next message. Fails when the other side is gone.
    pub async fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        while let Some(line) = self.0.next_line().await? {
            match serde_json::from_str(&line) {
                Ok(message) => return Ok(message),
                // The error itself may quote what was typed.
                Err(error) => tracing::error!(
                    column = error.column(),
                    "skipped an unreadable message: are window and lane of the same release?"
                ),
            }
        }
        Err(io::ErrorKind::UnexpectedEof.into())
    }
}

impl LinkWriter {
    pub async fn send(&mut self, message: &impl Serialize) -> io::Result<()> {
        let mut line = serde_json::to_vec(message)?;
        line.push(b'\n');
        self.0.write_all(&line).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn each_side_has_to_know_its_secret() {
        let folder = tempfile::tempdir().unwrap();
        let (listener, right) = listen(folder.path()).await.unwrap();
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
            let (lane, window) = tokio::join!(lane, connect(folder.path()));
            assert_eq!((lane.is_ok(), window.is_ok()), expected);
        }
    }
}
