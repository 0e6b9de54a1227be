//! A three-member etcd on this machine, which is the baseline for a commit.
//!
//! etcd runs with its default settings. The client keeps its connection open and speaks gRPC, because
//! etcd's JSON gateway would add a hop. It implements just enough of HTTP/2 (RFC 9113) for one small call at a time.

use std::io::{BufReader, Read, Write};
use std::net::TcpStream;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use harness::Store;
use harness::processes::Process;
use itertools::Itertools;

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

pub struct EtcdCluster {
    /// Each member and its address for clients.
    members: Vec<(Process, String)>,
}

impl EtcdCluster {
    /// Starts the members with their data in the store's directory. Returns `None` if etcd is not installed.
    pub fn start(store: &mut Store) -> Result<Option<EtcdCluster>> {
        if Command::new("etcd").arg("--version").output().is_err() {
            return Ok(None);
        }

        let peers = (0..LANES).map(|_| store.reserve_address()).collect_vec();
        let all = (0..LANES)
            .map(|n| format!("m{n}=http://{}", peers[n]))
            .join(",");

        let mut members = Vec::new();
        for (n, peer) in peers.iter().enumerate() {
            let client = store.reserve_address();
            let mut command = Command::new("etcd");
            command
                .current_dir(&store.dir)
                .arg(format!("--name=m{n}"))
                .arg(format!("--initial-cluster={all}"))
                .arg(format!("--listen-peer-urls=http://{peer}"))
                .arg(format!("--initial-advertise-peer-urls=http://{peer}"))
                .arg(format!("--listen-client-urls=http://{client}"))
                .arg(format!("--advertise-client-urls=http://{client}"));
            members.push((Process::start(command, &store.path("etcd.out"))?, client));
        }
        Ok(Some(EtcdCluster { members }))
    }

    /// Connects to the leader or to a follower, once there is one.
    pub fn connect(&self, is_leader: bool) -> Result<EtcdClient> {
        let role = format!("\netcd_server_is_leader {}", u8::from(is_leader));
        let started = Instant::now();
        while started.elapsed() < SETTLE_LIMIT {
            for (_, address) in &self.members {
                if read_metrics(address).is_ok_and(|metrics| metrics.contains(&role)) {
                    return EtcdClient::connect(address);
                }
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        bail!("etcd elected no leader within {SETTLE_LIMIT:?}")
    }
}

fn open(address: &str) -> std::io::Result<TcpStream> {
    let socket = TcpStream::connect(address)?;
    socket.set_nodelay(true)?;
    socket.set_read_timeout(Some(SETTLE_LIMIT))?;
    Ok(socket)
}

fn read_metrics(address: &str) -> std::io::Result<String> {
    let mut socket = open(address)?;
    socket.write_all(b"GET /metrics HTTP/1.0\r\nHost: localhost\r\n\r\n")?;
    std::io::read_to_string(socket)
}

pub struct EtcdClient {
    socket: BufReader<TcpStream>,
    calls: u32,
}

impl EtcdClient {
    fn connect(address: &str) -> Result<EtcdClient> {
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
