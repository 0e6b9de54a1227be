//! A simulated card terminal for demos and tests. It speaks the protocol over TCP and records its charges,
//! but never charges a real card. It can be scripted to decline, respond slowly, drop the connection before
//! or after a charge, lose contact with its acquirer, or go offline.
//!
//! Without its acquirer, it approves and stores payments, and forwards them by itself when the acquirer is back.

use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use money::{Currency, Money};
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::frame;
use super::message::{
    self, REQUEST, RESPONSE, TIP_PROMPT_OPTION, decimal, derived_id, list, success, text,
    text_content,
};
use crate::loopback_server::LoopbackServer;

/// How the simulator handles a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PaymentBehavior {
    Approve,
    /// Approves. If the lane asked for a tip prompt, also adds this tip, in minor units.
    Tip(i64),
    /// Approves, and adds this cash back to a purchase, in minor units.
    CashBack(i64),
    /// Approves and requires the cardholder's signature on the slip.
    RequireSignature,
    /// Approves without contacting the acquirer.
    ApproveOffline,
    /// The acquirer declines the card. While the acquirer is unreachable, that happens after an offline approval.
    Decline,
    /// Approves after this delay.
    Delay(Duration),
    /// Closes the connection without charging.
    DisconnectBeforeCharge,
    /// Charges the card and then closes the connection without responding.
    DisconnectAfterCharge,
}

/// How the simulator handles reversals and referenced refunds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReversalBehavior {
    Accept,
    Refuse,
    /// Supports no referenced refunds. The customer then presents another card than the one that paid.
    AskForCard,
    /// Closes the connection without refunding.
    Disconnect,
}

/// A function that chooses the behavior for a payment, given the number of earlier payments.
pub type PaymentScript = Box<dyn FnMut(u64) -> PaymentBehavior + Send>;

/// A function that decides whether to drop a response. It is called for every request except payments. The
/// request is executed either way.
pub type ResponseLossScript = Box<dyn FnMut() -> bool + Send>;

/// A payment or refund that was approved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Charge {
    /// The id of the lane's message.
    pub service_id: String,
    /// The merchant reference.
    pub reference: String,
    /// The terminal's id for the transaction.
    pub transaction: String,
    pub amount: Money,
    /// The transaction that this one refunds.
    pub refund_of: Option<String>,
    pub reversed: bool,
}

/// The acquirer's final result for a payment that the terminal approved offline and forwarded later.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AcquirerResult {
    /// The merchant reference.
    pub reference: String,
    pub psp_reference: String,
    pub amount: Money,
    /// The reason, if the acquirer declined the payment.
    pub declined: Option<String>,
}

type MessageObserver = Box<dyn FnMut(&Value) + Send>;

struct TerminalState {
    script: PaymentScript,
    reversals: ReversalBehavior,
    response_loss: ResponseLossScript,
    observer: MessageObserver,
    payment_count: u64,
    /// The response to each payment and reversal, including responses that were never delivered.
    responses: BTreeMap<String, Value>,
    charges: Vec<Charge>,
    /// The offline approvals that have not been forwarded, with the results that they will get.
    stored: Vec<AcquirerResult>,
    /// The results that have not been taken.
    results: Vec<AcquirerResult>,
    /// Whether the acquirer is unreachable.
    unreachable: bool,
    displayed: Vec<String>,
}

/// A simulated terminal that runs until it is dropped.
pub struct Simulator {
    state: Arc<Mutex<TerminalState>>,
    offline: Arc<AtomicBool>,
    server: LoopbackServer,
}

impl Simulator {
    /// Listens on loopback. Port 0 picks any free port.
    pub fn start(port: u16, script: PaymentScript) -> io::Result<Simulator> {
        Simulator::listen(port, script, serve)
    }

    /// Starts the simulator behind a custom transport. For each connection, `transport` is called with the
    /// stream and a request handler. The handler returns the response, or `None` if the connection should be
    /// closed.
    pub fn start_with_transport(
        port: u16,
        script: PaymentScript,
        transport: impl Fn(TcpStream, &dyn Fn(Value) -> Option<Value>) + Send + Sync + 'static,
    ) -> io::Result<Simulator> {
        Simulator::listen(port, script, move |stream, state| {
            transport(stream, &|request| reply(&request, state));
        })
    }

    fn listen(
        port: u16,
        script: PaymentScript,
        serve: impl Fn(TcpStream, &Mutex<TerminalState>) + Send + Sync + 'static,
    ) -> io::Result<Simulator> {
        let serve = Arc::new(serve);
        let state = Arc::new(Mutex::new(TerminalState {
            script,
            reversals: ReversalBehavior::Accept,
            response_loss: Box::new(|| false),
            observer: Box::new(|_| ()),
            payment_count: 0,
            responses: BTreeMap::new(),
            charges: Vec::new(),
            stored: Vec::new(),
            results: Vec::new(),
            unreachable: false,
            displayed: Vec::new(),
        }));
        let offline = Arc::new(AtomicBool::new(false));
        let shared_state = state.clone();
        let is_offline = offline.clone();
        let server = LoopbackServer::start(port, move |stream, _| {
            // An offline terminal accepts the connection but never responds.
            if !is_offline.load(Ordering::SeqCst) {
                let state = shared_state.clone();
                let serve = serve.clone();
                std::thread::spawn(move || serve(stream, &state));
            }
            Ok(())
        })?;
        Ok(Simulator {
            state,
            offline,
            server,
        })
    }

    pub fn address(&self) -> SocketAddr {
        self.server.address
    }

    /// Sets the function that decides which responses are dropped.
    pub fn set_response_loss(&self, response_loss: ResponseLossScript) {
        self.state.lock().response_loss = response_loss;
    }

    /// Takes the terminal offline or brings it back online.
    pub fn set_offline(&self, offline: bool) {
        self.offline.store(offline, Ordering::SeqCst);
    }

    /// Sets whether the acquirer is unreachable, as it is while the internet is down.
    pub fn set_unreachable(&self, unreachable: bool) {
        let mut state = self.state.lock();
        state.unreachable = unreachable;
        state.forward();
    }

    pub fn set_reversals(&self, behavior: ReversalBehavior) {
        self.state.lock().reversals = behavior;
    }

    /// Sets a function that sees every message in both directions.
    pub fn set_observer(&self, observer: MessageObserver) {
        self.state.lock().observer = observer;
    }

    /// Removes and returns the acquirer's results for the offline payments that were forwarded.
    pub fn take_results(&self) -> Vec<AcquirerResult> {
        std::mem::take(&mut self.state.lock().results)
    }

    /// Returns all charges, oldest first.
    pub fn charges(&self) -> Vec<Charge> {
        self.state.lock().charges.clone()
    }

    /// Returns all texts shown on the display, oldest first.
    pub fn displayed_texts(&self) -> Vec<String> {
        self.state.lock().displayed.clone()
    }
}

/// Serves one connection until the client or the script closes it.
fn serve(mut stream: TcpStream, state: &Mutex<TerminalState>) {
    let _ = stream.set_nodelay(true);
    while let Ok(request) = frame::read_message(&mut stream) {
        if request[RESPONSE].is_object() {
            (state.lock().observer)(&request);
            continue;
        }

        // The payment proceeds even if a prompt or a slip cannot be delivered.
        let mut send_to_device = |category: &str, body: Value| {
            let mut header = request[REQUEST]["MessageHeader"].clone();
            header["MessageClass"] = json!("Device");
            header["MessageCategory"] = json!(category);
            header["DeviceID"] = json!("1");
            let message = message::request(header, body);
            (state.lock().observer)(&message);
            let _ = frame::write_message(&mut stream, &message);
        };
        if request[REQUEST]["PaymentRequest"].is_object() {
            let prompt = json!({ "DisplayOutput": [{
                "ResponseRequiredFlag": false,
                "Device": "CashierDisplay",
                "InfoQualify": "Status",
                "OutputContent": text_content("Waiting for the PIN"),
            }] });
            send_to_device("Display", prompt);
        }

        let Some(mut response) = reply(&request, state) else {
            return;
        };

        // Some terminals have their slips printed before they respond. This one does so for a signature.
        let slips = response.pointer_mut("/SaleToPOIResponse/PaymentResponse/PaymentReceipt");
        if let Some(Value::Array(slips)) = slips
            && slips
                .iter()
                .any(|slip| slip["RequiredSignatureFlag"] == true)
        {
            for mut slip in slips.drain(..) {
                slip["ResponseMode"] = json!("PrintEnd");
                send_to_device("Print", json!({ "PrintOutput": slip }));
            }
        }
        if frame::write_message(&mut stream, &response).is_err() {
            return;
        }
    }
}

/// Handles a request. Returns `None` if the connection should be closed without a response.
fn reply(request: &Value, state: &Mutex<TerminalState>) -> Option<Value> {
    let mut state = state.lock();
    (state.observer)(request);

    let message = &request[REQUEST];
    let header = &message["MessageHeader"];
    let category = header["MessageCategory"].as_str()?;
    let body = &message[format!("{category}Request")];
    let known = state.responses.get(&message_key(header)).cloned();

    let respond = |body| message::response(request, body);
    let mut behavior = PaymentBehavior::Approve;
    let response = match category {
        // A repeated id refers to the same transaction.
        _ if let Some(known) = known => known,
        "Payment" => {
            let index = state.payment_count;
            state.payment_count += 1;
            behavior = (state.script)(index);
            respond(state.pay(header, body, behavior)?)
        }
        "Reversal" if state.reversals == ReversalBehavior::Disconnect => return None,
        "Reversal" => respond(state.reverse(header, body)?),
        "TransactionStatus" => respond(state.status(body)),
        "Login" => respond(json!({ "Response": success() })),
        "Diagnosis" => {
            let host = json!({ "AcquirerID": 1, "IsReachableFlag": !state.unreachable });
            respond(json!({ "Response": success(), "HostStatus": [host] }))
        }
        "Display" => {
            let outputs = list(&body["DisplayOutput"]).iter();
            state.displayed.extend(outputs.flat_map(message::rows));
            message::acknowledgment(request)?
        }
        // An abort request has no response.
        _ => return None,
    };

    if matches!(category, "Payment" | "Reversal") {
        state
            .responses
            .insert(message_key(header), response.clone());
    }
    (state.observer)(&response);
    let is_lost = category != "Payment" && (state.response_loss)();
    drop(state);

    if let PaymentBehavior::Delay(time) = behavior {
        std::thread::sleep(time);
    }
    (!is_lost && behavior != PaymentBehavior::DisconnectAfterCharge).then_some(response)
}

/// Identifies the request that a header or a message reference names.
fn message_key(names: &Value) -> String {
    json!([
        names["MessageCategory"],
        names["SaleID"],
        names["ServiceID"]
    ])
    .to_string()
}

fn failure(condition: &str) -> Value {
    json!({ "Result": "Failure", "ErrorCondition": condition })
}

fn poi_data(transaction: &str, time: &Value) -> Value {
    json!({ "POITransactionID": { "TransactionID": transaction, "TimeStamp": time } })
}

fn slip(kind: &str, text: &str, needs_signature: bool) -> Value {
    json!({
        "DocumentQualifier": kind,
        "RequiredSignatureFlag": needs_signature,
        "OutputContent": text_content(text),
    })
}

fn psp_reference(reference: &str) -> String {
    format!("PSP{}", derived_id(reference, 13))
}

/// Returns the amount to charge, including the customer's tip or cash back, and the amounts to report.
fn authorized(payment: &Value, behavior: PaymentBehavior) -> Option<(Money, Value)> {
    let requested = &payment["PaymentTransaction"]["AmountsReq"];
    let currency: Currency = requested["Currency"].as_str()?.parse().ok()?;
    let mut total = message::amount(&requested["RequestedAmount"], currency)?;

    let mut amounts = json!({ "Currency": requested["Currency"] });
    if let Some(tip) = requested.get("TipAmount") {
        amounts["TipAmount"] = tip.clone();
    }

    let prompts_for_tip = payment["SaleData"]["SaleToAcquirerData"] == TIP_PROMPT_OPTION;
    let extra = match behavior {
        PaymentBehavior::Tip(minor) if prompts_for_tip => Some(("TipAmount", minor)),
        PaymentBehavior::CashBack(minor) => Some(("CashBackAmount", minor)),
        _ => None,
    };
    if let Some((name, minor)) = extra {
        let extra = Money::from_minor(minor, currency);
        amounts[name] = decimal(extra);
        total += extra;
    }

    amounts["AuthorizedAmount"] = decimal(total);
    Some((total, amounts))
}

impl TerminalState {
    /// Sends the stored payments to the acquirer, if it is reachable.
    fn forward(&mut self) {
        if !self.unreachable {
            self.results.append(&mut self.stored);
        }
    }

    /// Records an approved transaction. Like Adyen's, its id is a tender reference, followed by a PSP reference
    /// if the acquirer has seen it.
    fn record(
        &mut self,
        header: &Value,
        request: &Value,
        amount: Money,
        refund_of: Option<String>,
        is_online: bool,
    ) -> Option<Charge> {
        let reference = text(&request["SaleData"]["SaleTransactionID"]["TransactionID"])?;
        let mut transaction = format!("T{}", self.charges.len() + 1);
        if is_online {
            transaction = format!("{transaction}.{}", psp_reference(&reference));
        }

        let charge = Charge {
            service_id: text(&header["ServiceID"])?,
            reference,
            transaction,
            amount,
            refund_of,
            reversed: false,
        };
        self.charges.push(charge.clone());
        Some(charge)
    }

    fn pay(&mut self, header: &Value, payment: &Value, behavior: PaymentBehavior) -> Option<Value> {
        if behavior == PaymentBehavior::DisconnectBeforeCharge {
            return None;
        }

        let sale = &payment["SaleData"]["SaleTransactionID"];
        let original = &payment["PaymentTransaction"]["OriginalPOITransaction"];
        let refund_of = text(&original["POITransactionID"]["TransactionID"]);
        let is_online = !self.unreachable && behavior != PaymentBehavior::ApproveOffline;
        let is_bad_card = behavior == PaymentBehavior::Decline;

        let mut response = json!({
            "SaleData": { "SaleTransactionID": sale },
            "POIData": poi_data("declined", &sale["TimeStamp"]),
            "Response": failure(if is_online { "Refusal" } else { "UnreachableHost" }),
        });
        if (is_online && is_bad_card) || (!is_online && refund_of.is_some()) {
            return Some(response);
        }

        let (amount, amounts) = authorized(payment, behavior)?;
        let last_four = if refund_of.is_some() { "2222" } else { "0119" };
        let charge = self.record(header, payment, amount, refund_of, is_online)?;
        let count = self.charges.len();

        let mut acquirer = json!({ "MerchantID": "Simulated", "AcquirerPOIID": header["POIID"] });
        if is_online {
            acquirer["ApprovalCode"] = json!(format!("{:06}", count % 1_000_000));
        } else {
            self.stored.push(AcquirerResult {
                psp_reference: psp_reference(&charge.reference),
                reference: charge.reference,
                amount,
                declined: is_bad_card.then(|| "Not enough balance".to_owned()),
            });
            self.forward();
        }

        let needs_signature = behavior == PaymentBehavior::RequireSignature;
        let mut slips = vec![slip("CashierReceipt", "MERCHANT COPY", needs_signature)];
        if needs_signature {
            slips.push(slip("CustomerReceipt", "CUSTOMER COPY", false));
        }

        let card = json!({
            "PaymentBrand": "VISA",
            "MaskedPan": format!("XXXXXXXXXXXX{last_four}"),
            "PaymentToken": { "TokenRequestedType": "Transaction", "TokenValue": format!("tok-{count}") },
        });
        response["Response"] = success();
        response["POIData"] = poi_data(&charge.transaction, &sale["TimeStamp"]);
        response["PaymentReceipt"] = json!(slips);
        response["PaymentResult"] = json!({
            "AmountsResp": amounts,
            "PaymentInstrumentData": { "PaymentInstrumentType": "Card", "CardData": card },
            "PaymentAcquirerData": acquirer,
            "OnlineFlag": is_online,
        });
        Some(response)
    }

    /// Reverses a payment in full, or refunds the amount in the request.
    fn reverse(&mut self, header: &Value, reversal: &Value) -> Option<Value> {
        let refuse = |condition: &str| Some(json!({ "Response": failure(condition) }));
        let original = &reversal["OriginalPOITransaction"];
        let id = text(&original["POITransactionID"]["TransactionID"])?;
        let is_own = original["POIID"] == header["POIID"];
        let mut charges = self.charges.iter_mut();
        let charge = charges.find(|charge| is_own && charge.transaction == id && !charge.reversed);

        if self.reversals == ReversalBehavior::Refuse {
            return refuse("NotAllowed");
        }
        if reversal["ReversedAmount"].is_null() {
            let Some(charge) = charge else {
                return refuse("NotFound");
            };
            charge.reversed = true;
            self.stored
                .retain(|stored| stored.reference != charge.reference);
            return Some(json!({ "Response": success() }));
        }

        if self.reversals == ReversalBehavior::AskForCard {
            return refuse("UnavailableService");
        }
        if self.unreachable {
            return refuse("UnreachableHost");
        }
        // Only the acquirer knows the payments of other terminals.
        if is_own && charge.is_none() {
            return refuse("NotFound");
        }

        let sale = &reversal["SaleData"];
        let currency = sale["SaleToAcquirerData"]
            .as_str()?
            .strip_prefix("currency=")?;
        let amount = message::amount(&reversal["ReversedAmount"], currency.parse().ok()?)?;
        let refund = self.record(header, reversal, amount, Some(id), true)?;
        Some(json!({
            "Response": success(),
            "POIData": poi_data(&refund.transaction, &sale["SaleTransactionID"]["TimeStamp"]),
            "ReversedAmount": decimal(amount),
        }))
    }

    fn status(&self, request: &Value) -> Value {
        let Some(response) = self
            .responses
            .get(&message_key(&request["MessageReference"]))
        else {
            return json!({ "Response": failure("NotFound") });
        };

        let mut body = response[RESPONSE].as_object().cloned().unwrap_or_default();
        let header = body.remove("MessageHeader");
        json!({
            "Response": success(),
            "RepeatedMessageResponse": { "MessageHeader": header, "RepeatedResponseMessageBody": body },
        })
    }
}
