//! Local SMTP and HTTP servers that record what they receive.

use std::time::Duration;

use axum::http::{HeaderMap, StatusCode};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde_json::Value;
use sha2::{Digest, Sha256};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::sync::mpsc;

use crate::link::listen;

pub struct Inbox<T> {
    pub port: u16,
    received: mpsc::UnboundedReceiver<T>,
}

impl<T> Inbox<T> {
    pub async fn next(&mut self) -> T {
        let next = tokio::time::timeout(Duration::from_secs(30), self.received.recv());
        next.await.expect("a message arrives").unwrap()
    }
}

pub struct Hook {
    pub headers: HeaderMap,
    body: String,
}

impl Hook {
    /// Verifies the signature with an HMAC written from RFC 2104, and returns the payload.
    pub fn verify(&self, secret: &str) -> Value {
        let header = |name: &str| self.headers[name].to_str().unwrap();
        let mut key = BASE64.decode(&secret["whsec_".len()..]).unwrap();
        key.resize(64, 0);
        let hash = |pad: u8, content: &[u8]| {
            let key = Vec::from_iter(key.iter().map(|byte| byte ^ pad));
            Sha256::digest([&key[..], content].concat()).to_vec()
        };
        let signed = [
            header("webhook-id"),
            header("webhook-timestamp"),
            &self.body,
        ]
        .join(".");
        let tag = BASE64.encode(hash(0x5c, &hash(0x36, signed.as_bytes())));
        assert_eq!(header("webhook-signature"), format!("v1,{tag}"));
        serde_json::from_str(&self.body).unwrap()
    }
}

/// Starts a webhook receiver. It accepts requests to `/ok`, and fails all others.
pub async fn webhooks() -> Inbox<Hook> {
    let (listener, port) = listen().await;
    let (sender, received) = mpsc::unbounded_channel();
    let receive = move |uri: axum::http::Uri, headers: HeaderMap, body: String| async move {
        let _ = sender.send(Hook { headers, body });
        match uri.path() {
            "/ok" => StatusCode::NO_CONTENT,
            _ => StatusCode::SERVICE_UNAVAILABLE,
        }
    };
    let router = axum::Router::new().fallback(receive);
    tokio::spawn(async move { axum::serve(listener, router).await });
    Inbox { port, received }
}

/// Starts an SMTP server that offers a login but no encryption. It reports the transcript of each session.
pub async fn smtp() -> Inbox<String> {
    let (listener, port) = listen().await;
    let (sender, received) = mpsc::unbounded_channel();
    tokio::spawn(async move {
        loop {
            let (reader, mut writer) = listener.accept().await.unwrap().0.into_split();
            let mut lines = BufReader::new(reader).lines();
            let mut transcript = String::new();
            let mut is_data = false;
            writer.write_all(b"220 ready\r\n").await.unwrap();
            while let Ok(Some(line)) = lines.next_line().await {
                transcript += &format!("{line}\n");
                let reply = match line.as_str() {
                    "." => "250 queued\r\n",
                    _ if is_data => continue,
                    "DATA" => "354 go ahead\r\n",
                    "QUIT" => "221 bye\r\n",
                    _ if line.starts_with("EHLO") => "250-test\r\n250 AUTH PLAIN\r\n",
                    _ => "250 ok\r\n",
                };
                is_data = line == "DATA";
                let _ = writer.write_all(reply.as_bytes()).await;
            }
            let _ = sender.send(transcript);
        }
    });
    Inbox { port, received }
}
