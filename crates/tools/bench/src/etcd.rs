//! A three-member etcd on this machine, which is the baseline for a commit.
//!
//! etcd runs with its default settings. The client keeps its connection open and speaks gRPC, because
//! etcd's JSON gateway would add a hop. It implements just enough of HTTP/2 (RFC 9113) for one small call at a time.

use std::io::{BufReader, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use tempfile::TempDir;

use super::store::{LANES, SETTLE_LIMIT};

/// The size of each value, which is less than the journal entries of a one-line sale.
const VALUE_BYTES: usize = 1024;

// HTTP/2 frame types and flags.
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const WINDOW_UPDATE: u8 = 8;
const END_STREAM: u8 = 1;
const ACK: u8 = 1;
const END_HEADERS: u8 = 4;

pub(super) struct EtcdCluster {
    members: Vec<(Child, SocketAddr)>,
    dir: TempDir,
}

impl EtcdCluster {
    /// Starts the members with their data in `dir`. Returns `None` if etcd is not installed.
    pub fn start(dir: &Path) -> Result<Option<EtcdCluster>> {
        let ports = (0..2 * LANES).map(|_| TcpListener::bind("127.0.0.1:0"));
        let ports = ports.collect::<Result<Vec<_>, _>>()?;
        let addresses = ports
            .into_iter()
            .map(|port| port.local_addr())
            .collect::<Result<Vec<_>, _>>()?;
        let (clients, peers) = addresses.split_at(LANES);
        let all = Vec::from_iter((0..LANES).map(|n| format!("m{n}=http://{}", peers[n])));
        let mut cluster = EtcdCluster {
            members: Vec::new(),
            dir: tempfile::tempdir_in(dir)?,
        };
        for (n, (client, peer)) in clients.iter().zip(peers).enumerate() {
            let member = Command::new("etcd")
                .current_dir(cluster.dir.path())
                .arg(format!("--name=m{n}"))
                .arg(format!("--initial-cluster={}", all.join(",")))
                .arg(format!("--listen-peer-urls=http://{peer}"))
                .arg(format!("--initial-advertise-peer-urls=http://{peer}"))
                .arg(format!("--listen-client-urls=http://{client}"))
                .arg(format!("--advertise-client-urls=http://{client}"))
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn();
            match member {
                Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
                member => cluster
                    .members
                    .push((member.context("cannot start etcd")?, *client)),
            }
        }
        Ok(Some(cluster))
    }

    /// Connects to the leader or to a follower, once there is one.
    pub fn connect(&self, is_leader: bool) -> Result<EtcdClient> {
        let role = format!("\netcd_server_is_leader {}", u8::from(is_leader));
        let started = Instant::now();
        while started.elapsed() < SETTLE_LIMIT {
            for (_, address) in &self.members {
                if read_metrics(*address).is_ok_and(|metrics| metrics.contains(&role)) {
                    return EtcdClient::connect(*address);
                }
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        bail!("etcd elected no leader within {SETTLE_LIMIT:?}")
    }
}

impl Drop for EtcdCluster {
    fn drop(&mut self) {
        for (member, _) in &mut self.members {
            drop(member.kill().and_then(|()| member.wait()));
        }
    }
}

fn open(address: SocketAddr) -> std::io::Result<TcpStream> {
    let socket = TcpStream::connect(address)?;
    socket.set_nodelay(true)?;
    socket.set_read_timeout(Some(SETTLE_LIMIT))?;
    Ok(socket)
}

fn read_metrics(address: SocketAddr) -> std::io::Result<String> {
    let mut socket = open(address)?;
    socket.write_all(b"GET /metrics HTTP/1.0\r\nHost: localhost\r\n\r\n")?;
    std::io::read_to_string(socket)
}

pub(super) struct EtcdClient {
    socket: BufReader<TcpStream>,
    calls: u32,
}

impl EtcdClient {
    fn connect(address: SocketAddr) -> Result<EtcdClient> {
        let mut socket = open(address)?;
        socket.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")?;
        socket.write_all(&frame(SETTINGS, 0, 0, &[]))?;
        socket.write_all(&frame(WINDOW_UPDATE, 0, 0, &(1_u32 << 30).to_be_bytes()))?;
        let mut client = EtcdClient {
            socket: BufReader::new(socket),
            calls: 0,
        };
        client.time_put()?;
        Ok(client)
    }

    /// Puts a new key, and returns the time until etcd has confirmed it.
    pub fn time_put(&mut self) -> Result<Duration> {
        let request = put_request(2 * self.calls + 1);
        self.calls += 1;
        let started = Instant::now();
        self.socket.get_mut().write_all(&request)?;
        let mut has_response = false;
        loop {
            let mut header = [0; 9];
            self.socket
                .read_exact(&mut header)
                .context("etcd did not respond")?;
            let [high, middle, low, kind, flags, ..] = header;
            let mut payload = vec![0; u32::from_be_bytes([0, high, middle, low]) as usize];
            self.socket.read_exact(&mut payload)?;
            let socket = self.socket.get_mut();
            match kind {
                DATA => has_response = true,
                HEADERS if flags & END_STREAM != 0 => break,
                SETTINGS if flags != ACK => socket.write_all(&frame(kind, ACK, 0, &[]))?,
                PING if flags != ACK => socket.write_all(&frame(kind, ACK, 0, &payload))?,
                _ => {}
            }
        }
        // A call that fails has a status but no message.
        ensure!(has_response, "etcd refused a put");
        Ok(started.elapsed())
    }
}

fn put_request(stream: u32) -> Vec<u8> {
    let headers = [
        (":method", "POST"),
        (":scheme", "http"),
        (":path", "/etcdserverpb.KV/Put"),
        (":authority", "localhost"),
        ("content-type", "application/grpc"),
        ("te", "trailers"),
    ];
    let text = |text: &str| [&[text.len() as u8], text.as_bytes()].concat();
    let headers = headers.map(|(name, value)| [vec![0], text(name), text(value)].concat());
    // The key and the value are the Protocol Buffers fields 1 and 2.
    let put = [
        vec![0x0a],
        text(&format!("receipt/{stream:08}")),
        vec![
            0x12,
            0x80 | (VALUE_BYTES % 128) as u8,
            (VALUE_BYTES / 128) as u8,
        ],
        vec![7; VALUE_BYTES],
    ]
    .concat();
    let message = [&[0][..], &(put.len() as u32).to_be_bytes(), &put].concat();
    [
        frame(HEADERS, END_HEADERS, stream, &headers.concat()),
        frame(DATA, END_STREAM, stream, &message),
    ]
    .concat()
}

fn frame(kind: u8, flags: u8, stream: u32, payload: &[u8]) -> Vec<u8> {
    let length = (payload.len() as u32).to_be_bytes();
    [&length[1..], &[kind, flags], &stream.to_be_bytes(), payload].concat()
}
