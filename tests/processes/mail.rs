//! Tests emailed receipts against a mail server on a real socket.

use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Sender, channel};

use crate::common::*;

/// Serves one SMTP connection, accepting mail for every recipient except `nobody`.
fn serve(mut stream: &TcpStream, inbox: &Sender<String>) -> std::io::Result<()> {
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    stream.write_all(b"220 ready\r\n")?;
    while let Some(line) = lines.next() {
        if line == "DATA" {
            stream.write_all(b"354 go on\r\n")?;
            let message: Vec<String> = lines.by_ref().take_while(|line| line != ".").collect();
            let _ = inbox.send(message.join("\n"));
        }
        let reply = if line.contains("nobody@") {
            "550 no such user\r\n"
        } else {
            "250 ok\r\n"
        };
        stream.write_all(reply.as_bytes())?;
    }
    Ok(())
}

async fn is_queued(lane: &Lane, to: &str) -> bool {
    let request = api_request(lane, reqwest::Method::POST, "/v1/emails")
        .json(&json!({ "receipt": "1-000001", "to": to }));
    request
        .send()
        .await
        .expect("an answer")
        .status()
        .is_success()
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_receipt_arrives_after_an_outage_a_crash_and_a_wrong_address() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let port = listener.local_addr().expect("an address").port();
    static ONLINE: AtomicBool = AtomicBool::new(false);
    let (inbox, arrived) = channel();
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            if ONLINE.load(Ordering::SeqCst) {
                let _ = serve(&stream, &inbox);
            }
        }
    });
    let mut store = start_store(1, false).await;
    let lane = &mut store.lanes[0];
    sign_in_and_sell(lane).await;
    assert!(!is_queued(lane, "ada@example.com").await, "no server yet");
    let settings = format!(
        "[mail]\nserver = '127.0.0.1'\nport = {port}\nsecurity = 'none'\nfrom = 'shop@example.com'"
    );
    lane.import("settings", &settings).await;
    assert!(!is_queued(lane, "ada").await);
    assert!(is_queued(lane, "nobody@example.com").await);
    assert!(is_queued(lane, "ada@example.com").await);
    lane.wait_for_warning("waiting: 2").await;
    lane.restart().await;
    ONLINE.store(true, Ordering::SeqCst);
    let message = arrived.recv_timeout(TIMEOUT).expect("the email");
    assert_contains!(
        message,
        "To: ada@example.com",
        "1-000001",
        "text/plain",
        "text/html"
    );
    lane.wait_for_warning("no such user").await;
    lane.wait_for_warning("waiting: 1").await;
    assert!(arrived.try_recv().is_err());
}
