//! The connection between the back office's process and its lane: CBOR frames over loopback TCP.
//!
//! The lane hands its port and two fresh secrets to the process that it starts, and each side proves that it
//! knows them. The lane serves each connection on a thread of its own, one small page at a time, so the
//! low-priority process sets the pace and never occupies a thread that a scan needs.

use std::cell::RefCell;
use std::io::{self, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use lane::Lane;
use lane::office::OfficeFault;
use ledger::{LaneId, Row, Seq, Table, TableError, Tables};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

const FRAME_BYTES_MAX: usize = 256 << 20;
const PAGE_ROWS: usize = 256;
/// The journal has one reader, which the register shares, so this is kept small.
const PAGE_ENTRIES: usize = 100;
const PAGE_BYTES: usize = 1 << 20;
const CONNECTIONS_MAX: usize = 64;
const IDLE_CONNECTIONS_MAX: usize = 4;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// An open snapshot holds back the lane's checkpoints, so it is closed when it has not been used for this long.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(30);
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(300);

/// The port and secrets with which the back office reaches its lane.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct OfficeLinkKey {
    pub port: u16,
    pub office_secret: [u8; 16],
    pub lane_secret: [u8; 16],
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum StateKind {
    Committed,
    Tentative,
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Message {
    /// Opens a snapshot, after which the connection carries [`TableRead`]s. It has no response.
    Snapshot(StateKind),
    /// Asks for the lane's view, as JSON.
    View,
    /// Asks for the heads of the journals that the lane holds.
    Heads,
    Entries {
        lane: LaneId,
        from: Seq,
        limit: usize,
    },
    /// A [`lane::office::OfficeRequest`] as JSON.
    Call {
        token: String,
        form: String,
        request: String,
    },
}

#[derive(Serialize, Deserialize)]
enum TableRead {
    Get(u8, ByteBuf),
    Scan(u8, ByteBuf, usize),
    /// Closes the snapshot. It has no response.
    End,
}

pub(crate) fn failed(error: impl ToString) -> OfficeFault {
    OfficeFault::Failed(error.to_string())
}

struct Connection(BufReader<TcpStream>);

impl Connection {
    fn send(&mut self, message: &impl Serialize) -> io::Result<()> {
        let mut frame = cbor4ii::serde::to_vec(vec![0; 4], message).map_err(io::Error::other)?;
        let length = u32::try_from(frame.len() - 4).map_err(io::Error::other)?;
        frame[..4].copy_from_slice(&length.to_be_bytes());
        self.0.get_mut().write_all(&frame)
    }

    fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        let mut length = [0; 4];
        self.0.read_exact(&mut length)?;
        let length = u32::from_be_bytes(length) as usize;
        if length > FRAME_BYTES_MAX {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        let mut frame = vec![0; length];
        self.0.read_exact(&mut frame)?;
        cbor4ii::serde::from_slice(&frame).map_err(io::Error::other)
    }

    fn ask<T: DeserializeOwned>(&mut self, message: &impl Serialize) -> Result<T, OfficeFault> {
        self.send(message).map_err(failed)?;
        self.receive::<Result<T, OfficeFault>>().map_err(failed)?
    }
}

/// Serves the back office's connections in the lane's process, until the future is dropped.
pub async fn serve_link(lane: Lane, listener: tokio::net::TcpListener, key: OfficeLinkKey) {
    let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    let mut handshakes = tokio::task::JoinSet::new();
    while let Ok(slot) = slots.clone().acquire_owned().await {
        while handshakes.try_join_next().is_some() {}
        let Ok((mut stream, _)) = listener.accept().await else {
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        let lane = lane.clone();
        handshakes.spawn(async move {
            let secret = tokio::time::timeout(HANDSHAKE_TIMEOUT, stream.read_u128()).await??;
            if secret != u128::from_be_bytes(key.office_secret) {
                return Ok(());
            }
            stream.write_all(&key.lane_secret).await?;
            let stream = stream.into_std()?;
            let runtime = Handle::current();
            stream.set_nonblocking(false)?;
            stream.set_nodelay(true)?;
            stream.set_write_timeout(Some(SNAPSHOT_TIMEOUT))?;
            let thread = std::thread::Builder::new().name("office".to_owned());
            let serve = move || {
                let _slot = slot;
                // A request that triggers a bug loses its connection, and does not restart the lane.
                ledger::contain_panic(|| {
                    respond(&lane, Connection(BufReader::new(stream)), &runtime)
                })
            };
            thread.spawn(serve).map(drop)
        });
    }
}

fn respond(lane: &Lane, mut office: Connection, runtime: &Handle) -> io::Result<()> {
    loop {
        match office.receive()? {
            Message::Snapshot(kind) => {
                let serve = |tables: &dyn Tables| Ok(serve_snapshot(tables, &mut office));
                let served = match kind {
                    StateKind::Committed => lane.read_committed(serve),
                    StateKind::Tentative => lane.read_tentative(serve),
                };
                served.map_err(io::Error::other)?
            }
            Message::View => {
                let view = lane.view().borrow().clone();
                office.send(&serde_json::to_string(&*view).map_err(failed))
            }
            Message::Heads => office.send(&Ok::<_, OfficeFault>(lane.journal().heads())),
            Message::Entries {
                lane: of,
                from,
                limit,
            } => {
                // Entries from the head onward are not durable yet.
                let durable = lane.journal().head(of).next_seq.saturating_sub(from);
                let entries = match usize::try_from(durable).unwrap_or(limit).min(limit) {
                    0 => Ok(Vec::new()),
                    limit => lane
                        .journal()
                        .read(of, from, limit.min(PAGE_ENTRIES), PAGE_BYTES),
                };
                office.send(&entries.map_err(failed))
            }
            Message::Call {
                token,
                form,
                request,
            } => {
                // The parser's message may quote user input.
                let request = serde_json::from_slice(request.as_bytes())
                    .map_err(|_| failed("unreadable request"));
                let handle = |request| runtime.block_on(lane.handle_office(&token, &form, request));
                office.send(&request.and_then(handle))
            }
        }?;
    }
}

fn serve_snapshot(tables: &dyn Tables, office: &mut Connection) -> io::Result<()> {
    let table = |number| {
        let found = Table::ALL.into_iter().find(|table| *table as u8 == number);
        found.ok_or(io::ErrorKind::InvalidData)
    };
    office
        .0
        .get_ref()
        .set_read_timeout(Some(SNAPSHOT_TIMEOUT))?;
    loop {
        match office.receive()? {
            TableRead::Get(number, key) => {
                let value = tables.get(table(number)?, &key).map_err(failed);
                office.send(&value.map(|value| value.map(ByteBuf::from)))?;
            }
            TableRead::Scan(number, from, limit) => {
                let rows = tables.scan(table(number)?, &from, limit.min(PAGE_ROWS));
                let wrap = |(key, value): Row| (ByteBuf::from(key), ByteBuf::from(value));
                let rows = rows.map(|rows| Vec::from_iter(rows.into_iter().map(wrap)));
                office.send(&rows.map_err(failed))?;
            }
            TableRead::End => return office.0.get_ref().set_read_timeout(None),
        }
    }
}

/// The back office's side of the link. A connection is reused only after a successful exchange.
pub(crate) struct Link {
    key: OfficeLinkKey,
    idle: Mutex<Vec<Connection>>,
}

impl Link {
    pub fn new(key: OfficeLinkKey) -> Link {
        Link {
            key,
            idle: Mutex::default(),
        }
    }

    fn take(&self) -> io::Result<Connection> {
        if let Some(connection) = self.idle.lock().pop() {
            return Ok(connection);
        }
        let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, self.key.port))?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
        stream.write_all(&self.key.office_secret)?;
        let mut secret = [0; 16];
        stream.read_exact(&mut secret)?;
        if secret != self.key.lane_secret {
            return Err(io::ErrorKind::PermissionDenied.into());
        }
        Ok(Connection(BufReader::new(stream)))
    }

    fn put_back(&self, connection: Connection) {
        let mut idle = self.idle.lock();
        if idle.len() < IDLE_CONNECTIONS_MAX {
            idle.push(connection);
        }
    }

    pub fn ask<T: DeserializeOwned>(&self, message: &Message) -> Result<T, OfficeFault> {
        let mut connection = self.take().map_err(failed)?;
        connection.send(message).map_err(failed)?;
        let response = connection.receive().map_err(failed)?;
        self.put_back(connection);
        response
    }

    pub fn snapshot(&self, kind: StateKind) -> Result<RemoteTables<'_>, OfficeFault> {
        let mut connection = self.take().map_err(failed)?;
        connection.send(&Message::Snapshot(kind)).map_err(failed)?;
        Ok(RemoteTables {
            link: self,
            connection: RefCell::new(Some(connection)),
        })
    }
}

/// A snapshot of the lane's tables.
pub(crate) struct RemoteTables<'a> {
    link: &'a Link,
    /// This is `None` after a failure.
    connection: RefCell<Option<Connection>>,
}

impl RemoteTables<'_> {
    fn ask<T: DeserializeOwned>(&self, read: &TableRead) -> Result<T, TableError> {
        let error = |reason| TableError {
            action: "read",
            reason,
        };
        let connection = self.connection.take();
        let mut connection =
            connection.ok_or_else(|| error("an earlier read failed".to_owned()))?;
        let response = connection
            .ask(read)
            .map_err(|fault| error(format!("{fault:?}")))?;
        self.connection.replace(Some(connection));
        Ok(response)
    }
}

impl Drop for RemoteTables<'_> {
    fn drop(&mut self) {
        if let Some(mut connection) = self.connection.take()
            && connection.send(&TableRead::End).is_ok()
        {
            self.link.put_back(connection);
        }
    }
}

impl Tables for RemoteTables<'_> {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, TableError> {
        let value: Option<ByteBuf> = self.ask(&TableRead::Get(table as u8, ByteBuf::from(key)))?;
        Ok(value.map(ByteBuf::into_vec))
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, TableError> {
        let mut rows: Vec<Row> = Vec::new();
        while rows.len() < limit {
            let from = rows
                .last()
                .map_or(from.to_vec(), |(key, _)| [key.as_slice(), &[0]].concat());
            let read = TableRead::Scan(table as u8, ByteBuf::from(from), limit - rows.len());
            let page: Vec<(ByteBuf, ByteBuf)> = self.ask(&read)?;
            let is_last = page.len() < PAGE_ROWS;
            rows.extend(
                page.into_iter()
                    .map(|(key, value)| (key.into_vec(), value.into_vec())),
            );
            if is_last {
                break;
            }
        }
        Ok(rows)
    }
}
