//! A simulated Stripe account with its readers, on loopback. It knows the requests that a lane makes.

mod account;

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use money::Money;
use parking_lot::Mutex;
use serde_json::Value;

use crate::api::SIMULATED_KEY;
use account::Account;

/// The pairing code of a reader that waits for `present_payment_method`, as in a test account. A reader with any other code
/// of three words, such as `sepia-cerulean-aqua`, gets a [`Cardholder`].
pub const HELPER_CODE: &str = "simulated-wpe";
/// Stripe's test cards.
pub const APPROVED_CARD: &str = "4242424242424242";
pub const DECLINED_CARD: &str = "4000000000000002";

const REQUEST_BYTES_MAX: u64 = 64 * 1024;

/// The customer at a reader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cardholder {
    /// The time until they present their card.
    pub delay: Duration,
    pub is_declined: bool,
    /// The tip that they add if the reader asks, in minor units.
    pub tip_minor: i64,
}

/// What the network does with a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    Complete,
    RequestLost,
    ResponseLost,
}

/// A request to the API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ApiRequest {
    pub method: String,
    pub path: String,
    /// The parameters in the query or in the body.
    pub form: BTreeMap<String, String>,
}

/// Money that has moved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Movement {
    pub intent: String,
    /// The merchant reference of the payment.
    pub reference: String,
    /// Negative for a refund.
    pub amount: Money,
}

type NetworkScript = Box<dyn FnMut(&ApiRequest) -> Delivery + Send>;
type Observer = Box<dyn FnMut(&ApiRequest, u16, &Value) + Send>;

struct Shared {
    account: Account,
    network: NetworkScript,
    observer: Observer,
    is_stopped: bool,
}

/// Runs until it is dropped.
pub struct Simulator {
    address: SocketAddr,
    shared: Arc<Mutex<Shared>>,
}

impl Simulator {
    /// Starts an account with one location and no readers. Port 0 picks any free port.
    pub fn start(port: u16) -> io::Result<Simulator> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        let simulator = Simulator {
            address: listener.local_addr()?,
            shared: Arc::new(Mutex::new(Shared {
                account: Account::default(),
                network: Box::new(|_| Delivery::Complete),
                observer: Box::new(|_, _, _| {}),
                is_stopped: false,
            })),
        };

        let (shared, key) = (simulator.shared.clone(), simulator.key());
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                if shared.lock().is_stopped {
                    return;
                }
                let (shared, key) = (shared.clone(), key.clone());
                // Errors are ignored, because the client sees the failed connection.
                std::thread::spawn(move || drop(serve(&stream, &shared, &key)));
            }
        });
        Ok(simulator)
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the key with which a lane on this machine reaches this simulator instead of Stripe.
    pub fn key(&self) -> String {
        format!("{SIMULATED_KEY}{}", self.address.port())
    }

    /// Pairs a reader, and returns its id.
    pub fn add_reader(&self) -> String {
        self.shared.lock().account.add_reader("Simulated", true)
    }

    /// Sets the customer for the following payments.
    pub fn set_cardholder(&self, cardholder: Cardholder) {
        self.shared.lock().account.cardholder = cardholder;
    }

    /// Switches all readers off or on.
    pub fn set_readers_offline(&self, is_offline: bool) {
        self.shared.lock().account.are_readers_offline = is_offline;
    }

    pub fn set_network(&self, script: impl FnMut(&ApiRequest) -> Delivery + Send + 'static) {
        self.shared.lock().network = Box::new(script);
    }

    /// Passes each executed request to `observer`, with the status and the body of its response.
    pub fn set_observer(&self, observer: impl FnMut(&ApiRequest, u16, &Value) + Send + 'static) {
        self.shared.lock().observer = Box::new(observer);
    }

    /// Returns all charges and refunds, oldest first.
    pub fn movements(&self) -> Vec<Movement> {
        let account = &mut self.shared.lock().account;
        account.advance();
        account.movements.clone()
    }
}

impl Drop for Simulator {
    fn drop(&mut self) {
        self.shared.lock().is_stopped = true;
        // Wake the thread that is blocked in `accept`.
        drop(TcpStream::connect(self.address));
    }
}

/// Answers the requests of one connection until it closes or a message is lost.
fn serve(mut stream: &TcpStream, shared: &Mutex<Shared>, key: &str) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let mut reader = BufReader::new(stream);

    loop {
        let (request, headers) = read_request(&mut (&mut reader).take(REQUEST_BYTES_MAX))?;

        let mut shared = shared.lock();
        let delivery = (shared.network)(&request);
        if shared.is_stopped || delivery == Delivery::RequestLost {
            return Ok(());
        }

        let (status, body) = if headers.get("authorization") == Some(&format!("Bearer {key}")) {
            shared
                .account
                .handle(&request, headers.get("idempotency-key"))
        } else {
            account::error(
                401,
                "invalid_request_error",
                "secret_key_required",
                "Invalid API Key provided.",
            )
        };
        (shared.observer)(&request, status, &body);
        drop(shared);
        if delivery == Delivery::ResponseLost {
            return Ok(());
        }

        let body = body.to_string();
        let head = format!(
            "HTTP/1.1 {status} \r\nContent-Type: application/json\r\nContent-Length: {}",
            body.len()
        );
        stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes())?;
    }
}

/// Returns a request, and its headers by their lowercase names.
fn read_request(reader: &mut impl BufRead) -> io::Result<(ApiRequest, BTreeMap<String, String>)> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if reader.read_line(&mut head)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }

    let mut headers = [httparse::EMPTY_HEADER; 32];
    let mut parsed = httparse::Request::new(&mut headers);
    parsed.parse(head.as_bytes()).map_err(io::Error::other)?;
    let headers = BTreeMap::from_iter(parsed.headers.iter().map(|it| {
        (
            it.name.to_lowercase(),
            String::from_utf8_lossy(it.value).into_owned(),
        )
    }));

    let length = headers
        .get("content-length")
        .map_or(Ok(0), |text| text.parse());
    let mut body = Vec::new();
    reader
        .take(length.map_err(io::Error::other)?)
        .read_to_end(&mut body)?;

    let target = parsed.path.unwrap_or_default();
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let form = form_urlencoded::parse(query.as_bytes()).chain(form_urlencoded::parse(&body));
    let request = ApiRequest {
        method: parsed.method.unwrap_or_default().to_owned(),
        path: path.to_owned(),
        form: form
            .map(|(name, value)| (name.into_owned(), value.into_owned()))
            .collect(),
    };
    Ok((request, headers))
}
