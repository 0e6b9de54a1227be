//! Runs the simulated terminal from `devices` behind HTTPS, with a newly generated root certificate and
//! shared key.

use std::collections::BTreeSet;
use std::error::Error;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::sync::{Arc, Mutex};

use devices::nexo::{PaymentScript, Simulator};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustls::pki_types::PrivateKeyDer;
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use serde_json::{Value, json};

use crate::envelope::SharedKey;
use crate::{AdyenConfig, MESSAGE_BYTES_MAX, REQUEST, RESPONSE, random_bytes};

/// Starts a terminal called `name` on loopback. Returns it along with the configuration that a lane needs to
/// connect.
pub fn start_simulated_terminal(
    port: u16,
    name: &str,
    script: PaymentScript,
) -> io::Result<(Simulator, AdyenConfig)> {
    let account = SimulatedAccount::new()?;
    Ok((account.start_terminal(port, name, script)?, account.config))
}

/// The root certificate and the key that a merchant's terminals share.
pub struct SimulatedAccount {
    pub config: AdyenConfig,
    root: CertifiedIssuer<'static, KeyPair>,
}

impl SimulatedAccount {
    pub fn new() -> io::Result<SimulatedAccount> {
        let root_key = KeyPair::generate().map_err(io::Error::other)?;
        let mut root = CertificateParams::default();
        root.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let root = CertifiedIssuer::self_signed(root, root_key).map_err(io::Error::other)?;

        let config = AdyenConfig {
            key_identifier: "simulator".to_owned(),
            key_version: 1,
            passphrase: format!("{:032x}", u128::from_be_bytes(random_bytes()?)),
            root_certificate: root.pem(),
        };
        Ok(SimulatedAccount { config, root })
    }

    pub fn start_terminal(
        &self,
        port: u16,
        name: &str,
        script: PaymentScript,
    ) -> io::Result<Simulator> {
        let server = Server {
            tls: Arc::new(generate_tls_config(self, name).map_err(io::Error::other)?),
            key: SharedKey::derive(&self.config),
            seen: Mutex::default(),
        };
        // Errors are ignored, because the client sees the failed connection.
        Simulator::start_with_transport(port, script, move |stream, handler| {
            drop(server.serve(stream, handler))
        })
    }
}

fn generate_tls_config(
    account: &SimulatedAccount,
    name: &str,
) -> Result<ServerConfig, Box<dyn Error + Send + Sync>> {
    let key = KeyPair::generate()?;
    let mut leaf = CertificateParams::default();
    leaf.distinguished_name.push(
        DnType::CommonName,
        format!("{name}.test.terminal.adyen.com"),
    );
    let leaf = leaf.signed_by(&key, &account.root)?;
    let tls = ServerConfig::builder_with_provider(Arc::new(
        rustls::crypto::aws_lc_rs::default_provider(),
    ))
    .with_safe_default_protocol_versions()?
    .with_no_client_auth()
    .with_single_cert(
        vec![leaf.der().clone()],
        PrivateKeyDer::Pkcs8(key.serialize_der().into()),
    )?;
    Ok(tls)
}

struct Server {
    tls: Arc<ServerConfig>,
    key: SharedKey,
    seen: Mutex<BTreeSet<String>>,
}

impl Server {
    fn serve(&self, stream: TcpStream, handler: &dyn Fn(Value) -> Option<Value>) -> io::Result<()> {
        let connection = ServerConnection::new(self.tls.clone()).map_err(io::Error::other)?;
        let mut stream = StreamOwned::new(connection, stream);
        let body = match self.key.open(REQUEST, &read_request(&mut stream)?) {
            None => rejection("message=Crypto+error"),
            Some(request) if !self.is_new(&request) => rejection("message=Duplicate+ServiceID"),
            Some(request) if request[REQUEST]["AbortRequest"].is_object() => {
                handler(request);
                String::new()
            }
            Some(request) => match handler(request) {
                Some(response) => self
                    .key
                    .seal(RESPONSE, &response, random_bytes()?)?
                    .to_string(),
                None => return Ok(()),
            },
        };
        let head = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close";
        write!(
            stream,
            "{head}\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        )?;
        stream.conn.send_close_notify();
        stream.flush()
    }

    fn is_new(&self, request: &Value) -> bool {
        let header = &request[REQUEST]["MessageHeader"];
        let id = format!("{}{}", header["SaleID"], header["ServiceID"]);
        self.seen.lock().is_ok_and(|mut seen| seen.insert(id))
    }
}

pub(crate) fn rejection(details: &str) -> String {
    let header = json!({
        "MessageClass": "Event",
        "MessageCategory": "Event",
        "MessageType": "Notification",
        "SaleID": "N/A",
        "POIID": "N/A",
    });
    let event = json!({
        "TimeStamp": "1970-01-01T00:00:00Z",
        "EventToNotify": "Reject",
        "EventDetails": details,
    });
    json!({ REQUEST: { "MessageHeader": header, "EventNotification": event } }).to_string()
}

/// Reads a POST request to `/nexo` until its JSON body is complete.
fn read_request(stream: &mut impl Read) -> io::Result<Value> {
    let mut bytes = Vec::new();
    let mut chunk = [0; 4096];
    while let count @ 1.. = stream.read(&mut chunk)? {
        bytes.extend(&chunk[..count]);
        if bytes.len() > MESSAGE_BYTES_MAX {
            break;
        }
        let mut headers = [httparse::EMPTY_HEADER; 32];
        let mut head = httparse::Request::new(&mut headers);
        if let httparse::Status::Complete(length) = head.parse(&bytes).map_err(io::Error::other)? {
            if !matches!(
                (head.method, head.path),
                (Some("POST"), Some("/nexo" | "/nexo/"))
            ) {
                break;
            }
            if let Ok(body) = serde_json::from_slice(&bytes[length..]) {
                return Ok(body);
            }
        }
    }
    Err(io::ErrorKind::InvalidData.into())
}
