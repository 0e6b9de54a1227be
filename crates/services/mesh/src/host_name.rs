//! Answers multicast DNS queries for one host name (RFC 6762).
//!
//! The name moves between lanes, so answers have a short lifetime and nobody probes for conflicts. The
//! `mdns-sd` crate can do neither: it would rename the host while two lanes briefly both answer.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use if_addrs::{IfAddr, Ifv4Addr};
use socket2::{Domain, SockRef, Socket, Type};
use tokio::net::UdpSocket;

const GROUP: Ipv4Addr = Ipv4Addr::new(224, 0, 0, 251);
const PORT: u16 = 5353;
const LIFETIME_SECONDS: u32 = 10;
const INTERFACE_CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// The pause after an answer, which limits what a flood of queries can cause.
const ANSWER_PAUSE: Duration = Duration::from_millis(20);
const PACKET_BYTES_MAX: usize = 9000;
const HEADER_BYTES: usize = 12;
/// The limit on labels and compression pointers in a name. Pointers can form a loop.
const NAME_STEPS_MAX: usize = 32;
const TYPE_A: u8 = 1;
const TYPE_NSEC: u8 = 47;

fn interfaces() -> Vec<Ifv4Addr> {
    let all = if_addrs::get_if_addrs().unwrap_or_default().into_iter();
    let all = all.filter_map(|interface| match interface.addr {
        IfAddr::V4(address) => Some(address),
        IfAddr::V6(_) => None,
    });
    all.collect()
}

/// Returns this machine's address on the local network, if it has one.
pub fn lan_address() -> Option<Ipv4Addr> {
    // Connecting a UDP socket sends nothing, but selects the interface that has the route.
    let routed = std::net::UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).and_then(|socket| {
        socket.connect((GROUP, PORT))?;
        socket.local_addr()
    });
    let routed = routed.ok().map(|address| address.ip());
    let all = interfaces().into_iter().map(|interface| interface.ip);
    all.filter(|ip| !ip.is_loopback())
        .min_by_key(|ip| (routed != Some(IpAddr::V4(*ip)), !ip.is_private()))
}

/// Announces `name`, such as `store.local`, and answers queries for it until the future is dropped. Each
/// client gets this machine's address in the client's own subnet.
pub async fn answer_host_name(name: String) -> io::Result<()> {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
    platform::sockets::share_port(&socket)?;
    socket.set_nonblocking(true)?;
    socket.set_multicast_ttl_v4(255)?;
    socket.bind(&SocketAddr::from((Ipv4Addr::UNSPECIFIED, PORT)).into())?;
    let socket = UdpSocket::from_std(socket.into())?;
    let name = encode_name(&name);
    let mut known = Vec::new();
    let mut packet = vec![0; PACKET_BYTES_MAX];
    let mut checks = tokio::time::interval(INTERFACE_CHECK_INTERVAL);
    loop {
        let (length, from) = tokio::select! {
            biased;
            _ = checks.tick() => {
                known = interfaces();
                for interface in &known {
                    // Joining succeeds only on an interface that is new.
                    if socket.join_multicast_v4(GROUP, interface.ip).is_ok() {
                        multicast(&socket, &name, interface.ip).await;
                    }
                }
                continue;
            }
            received = socket.recv_from(&mut packet) => received?,
        };
        if let IpAddr::V4(client) = from.ip()
            && let Some(own) = known
                .iter()
                .find(|own| own.ip & own.netmask == client & own.netmask)
            && let Some(question) = find_question(&packet[..length], &name)
        {
            if from.port() == PORT {
                multicast(&socket, &name, own.ip).await;
            } else {
                // If the answer is lost, the client asks again.
                let _ = socket
                    .send_to(&response(&name, own.ip, Some(question)), from)
                    .await;
            }
            tokio::time::sleep(ANSWER_PAUSE).await;
        }
    }
}

async fn multicast(socket: &UdpSocket, name: &[u8], address: Ipv4Addr) {
    if SockRef::from(socket).set_multicast_if_v4(&address).is_ok() {
        let _ = socket
            .send_to(&response(name, address, None), (GROUP, PORT))
            .await;
    }
}

fn encode_name(name: &str) -> Vec<u8> {
    let labels = name.split('.').chain([""]);
    labels
        .flat_map(|label| [label.len() as u8].into_iter().chain(label.bytes()))
        .collect()
}

/// Returns the uncompressed name at `at`, and the position after it.
fn read_name(packet: &[u8], mut at: usize) -> Option<(Vec<u8>, usize)> {
    let mut name = Vec::new();
    let mut end = None;
    for _ in 0..NAME_STEPS_MAX {
        let length = usize::from(*packet.get(at)?);
        if length >= 0xc0 {
            end.get_or_insert(at + 2);
            at = ((length & 0x3f) << 8) | usize::from(*packet.get(at + 1)?);
            continue;
        }
        name.extend(packet.get(at..=at + length)?);
        at += length + 1;
        if length == 0 {
            return Some((name, end.unwrap_or(at)));
        }
    }
    None
}

#[derive(Debug, PartialEq)]
struct Question<'a> {
    id: &'a [u8],
    type_and_class: &'a [u8],
}

fn find_question<'a>(packet: &'a [u8], name: &[u8]) -> Option<Question<'a>> {
    let is_query = |header: &&[u8]| header[2] & 0xf8 == 0;
    let header = packet.get(..HEADER_BYTES).filter(is_query)?;
    let id = &header[..2];
    let mut at = HEADER_BYTES;
    for _ in 0..u16::from_be_bytes([header[4], header[5]]) {
        let (asked, end) = read_name(packet, at)?;
        at = end + 4;
        let type_and_class = packet.get(end..at)?;
        if asked.eq_ignore_ascii_case(name) {
            return Some(Question { id, type_and_class });
        }
    }
    None
}

/// Encodes the address, and a record that says that there is no IPv6 address to wait for. A response to an
/// ordinary DNS client repeats its question and omits the cache-flush bit (section 6.7).
fn response(name: &[u8], address: Ipv4Addr, unicast: Option<Question<'_>>) -> Vec<u8> {
    let mut packet = vec![0, 0, 0x84, 0, 0, 0, 0, 1, 0, 0, 0, 1];
    let mut cache_flush = 0x80;
    if let Some(question) = unicast {
        packet[..2].copy_from_slice(question.id);
        packet[5] = 1;
        cache_flush = 0;
        packet.extend([name, question.type_and_class].concat());
    }
    let only_type_a = [0xc0, HEADER_BYTES as u8, 0, 1, 0x40];
    for (kind, data) in [(TYPE_A, &address.octets()[..]), (TYPE_NSEC, &only_type_a)] {
        packet.extend(name);
        packet.extend([0, kind, cache_flush, 1]);
        packet.extend(LIFETIME_SECONDS.to_be_bytes());
        packet.extend([0, data.len() as u8]);
        packet.extend(data);
    }
    packet
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compressed_questions_are_found_and_malformed_ones_are_ignored() {
        let name = encode_name("shop.local");
        let header = [0, 7, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0].as_slice();
        let query = [
            header,
            b"\x02tv\x05local\0\0\x01\0\x01\x04SHOP\xc0\x0f\0\x01\0\x01",
        ]
        .concat();
        assert!(find_question(&query, &name).is_some());
        for length in 0..query.len() {
            assert_eq!(find_question(&query[..length], &name), None);
        }
        assert_eq!(find_question(&[header, b"\xc0\x0c"].concat(), &name), None);
        let answer = response(&name, Ipv4Addr::LOCALHOST, find_question(&query, &name));
        assert_eq!(find_question(&answer, &name), None);
    }
}
