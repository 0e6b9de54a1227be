//! Tests a terminal that sends print requests before its response.

use std::io::Write;
use std::net::{TcpListener, TcpStream};

use serde_json::json;

use super::*;

/// Reads one message from the lane.
fn receive(stream: &mut TcpStream) -> TerminalMessage {
    frame::read_message(stream).expect("the lane sends a message")
}

/// Writes one framed message, as a terminal would.
fn send(stream: &mut TcpStream, message: &serde_json::Value) {
    let body = message.to_string();
    let length = u32::try_from(body.len()).expect("a short message");
    stream
        .write_all(&length.to_be_bytes())
        .expect("the write succeeds");
    stream
        .write_all(body.as_bytes())
        .expect("the write succeeds");
}

#[test]
fn print_requests_are_attached_to_the_payment_response() {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let terminal = Terminal::new(TerminalSettings {
        address: listener.local_addr().expect("the listener has an address"),
        sale_id: "Lane 1".to_owned(),
        poi_id: "POI-1".to_owned(),
        connect_timeout: Duration::from_secs(20),
        response_timeout: Duration::from_secs(20),
        recovery_timeout: Duration::ZERO,
        poll_interval: Duration::from_millis(1),
    });
    let header = |category: &str, kind: &str, id: &str| {
        json!({"MessageClass": "Service", "MessageCategory": category, "MessageType": kind,
            "ServiceID": "0000000001", "DeviceID": id, "SaleID": "Lane 1", "POIID": "POI-1"})
    };
    let print = |mode: &str, kind: &str, text: &str| {
        let content = json!({"OutputFormat": "Text", "OutputText": [{"Text": text}]});
        let output = json!({"DocumentQualifier": kind, "ResponseMode": mode,
            "RequiredSignatureFlag": kind == "CashierReceipt", "OutputContent": content});
        let request = json!({"PrintOutput": output});
        json!({"SaleToPOIRequest": {"MessageHeader": header("Print", "Request", "7"),
            "PrintRequest": request}})
    };
    let answer = json!({"SaleToPOIResponse": {"MessageHeader": header("Payment", "Response", "7"),
        "PaymentResponse": {"Response": {"Result": "Success"},
            "POIData": {"POITransactionID": {"TransactionID": "7", "TimeStamp": "now"}},
            "PaymentResult": {"AmountsResp": {"AuthorizedAmount": 5.00}}}}});
    let print_requests = [
        print("NotRequired", "CustomerReceipt", "YOURS"),
        print("PrintEnd", "CashierReceipt", "OURS"),
    ];
    let terminal_thread = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().expect("the lane connects");
        receive(&mut stream);
        print_requests
            .iter()
            .for_each(|paper| send(&mut stream, paper));
        let TerminalMessage::Response(ack) = receive(&mut stream) else {
            panic!("expected the lane to acknowledge the print request");
        };
        assert_eq!(ack.message_header.device_id.as_deref(), Some("7"));
        let printed = ack.print_response.expect("a print response");
        assert_eq!(printed.document_qualifier, "CashierReceipt");
        send(&mut stream, &answer);
    });
    let amount = Money::from_minor(500, Currency::USD);
    let outcome = terminal.pay(&PaymentNumber::new(1), amount, None, "now");
    terminal_thread
        .join()
        .expect("the terminal thread succeeds");
    let PaymentOutcome::Approved(approval) = outcome else {
        panic!("{outcome:?}");
    };
    assert_eq!(approval.slip, ["OURS"]);
    assert_eq!(approval.customer_slip, ["YOURS"]);
    assert!(approval.requires_signature);
}
