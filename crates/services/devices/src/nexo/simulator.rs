//! A simulated card terminal for demos and tests. It speaks the protocol over TCP and records its charges,
//! but never charges a real card. It can be scripted to decline, respond slowly, drop the connection before
//! or after a charge, lose contact with its acquirer, or go offline.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use money::{Currency, Money};
use parking_lot::Mutex;
use serde_json::{Number, Value, json};

use super::frame;
use super::message::{
    AcquirerData, AmountsReq, AmountsResp, CardData, Category, DiagnosisResponse, Header,
    HostStatus, InstrumentData, MessageReference, OriginalPoiTransaction, OutputContent,
    OutputText, PaymentReceipt, PaymentRequest, PaymentResponse, PaymentResult, PaymentToken,
    PoiData, RepeatedBody, RepeatedMessage, Response, SimpleResponse, StatusResponse,
    TerminalMessage, TerminalRequest, TerminalResponse, TransactionId,
};
use super::terminal::{TIP_PROMPT_OPTION, text_content};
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
    Decline,
    /// Reads the card, but cannot reach the acquirer.
    Unreachable,
    /// Approves after this delay.
    Delay(Duration),
    /// Closes the connection without charging.
    DisconnectBeforeCharge,
    /// Charges the card and then closes the connection without responding.
    DisconnectAfterCharge,
}

/// The text of the store's copy of the slip.
const MERCHANT_SLIP: &str = "MERCHANT COPY";
/// The text of the customer's copy of the slip.
const CUSTOMER_SLIP: &str = "CUSTOMER COPY";

/// A function that chooses the behavior for a payment, given the number of earlier payments.
pub type PaymentScript = Box<dyn FnMut(u64) -> PaymentBehavior + Send>;

/// A function that decides whether to drop a response. It is called for every request except payments. The
/// request is executed either way.
pub type ResponseLossScript = Box<dyn FnMut() -> bool + Send>;

/// A payment that was charged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Charge {
    /// The lane's payment number.
    pub service_id: String,
    /// The authorized amount, such as `12.34`.
    pub amount: String,
    pub refund: bool,
    /// The terminal's id for a related earlier transaction. This charge either refunds that transaction or
    /// reuses its card data.
    pub original: Option<String>,
    pub reversed: bool,
}

struct TerminalState {
    script: PaymentScript,
    response_loss: ResponseLossScript,
    payment_count: u64,
    /// The response to each payment, including responses that were never delivered.
    responses: BTreeMap<MessageReference, PaymentResponse>,
    charges: Vec<Charge>,
    /// The ids of payments whose card was read but not charged.
    stored_cards: BTreeSet<String>,
    /// Whether all acquirers are unreachable.
    unreachable: bool,
    displayed: Vec<String>,
}

impl TerminalState {
    /// Returns whether the terminal knows an earlier transaction.
    fn knows_transaction(&mut self, original: &OriginalPoiTransaction) -> bool {
        match original.reuse_card_data_flag {
            Some(false) => original.poi_id.is_some() || self.find_charge(original).is_some(),
            _ => {
                let id = &original.poi_transaction_id.transaction_id;
                self.stored_cards.contains(id)
            }
        }
    }

    fn find_charge(&mut self, original: &OriginalPoiTransaction) -> Option<&mut Charge> {
        let number: usize = original.poi_transaction_id.transaction_id.parse().ok()?;
        self.charges.get_mut(number.checked_sub(1)?)
    }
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
            transport(
                stream,
                &|message| match serde_json::from_value(message).ok()? {
                    TerminalMessage::Request(request) => Some(json!(reply(&request, state)?)),
                    TerminalMessage::Response(_) => None,
                },
            );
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
            response_loss: Box::new(|| false),
            payment_count: 0,
            responses: BTreeMap::new(),
            charges: Vec::new(),
            stored_cards: BTreeSet::new(),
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
        self.server.address()
    }

    /// Sets the function that decides which responses are dropped.
    pub fn set_response_loss(&self, response_loss: ResponseLossScript) {
        self.state.lock().response_loss = response_loss;
    }

    /// Takes the terminal offline or brings it back online.
    pub fn set_offline(&self, offline: bool) {
        self.offline.store(offline, Ordering::SeqCst);
    }

    /// Sets whether all acquirers are unreachable. If `true`, this overrides the script.
    pub fn set_unreachable(&self, unreachable: bool) {
        self.state.lock().unreachable = unreachable;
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
    while let Ok(TerminalMessage::Request(request)) = frame::read_message(&mut stream) {
        if request.payment_request.is_some() {
            // The payment proceeds even if the prompt cannot be delivered.
            let _ = send_prompt(&mut stream, &request.message_header);
        }
        if reply(&request, state)
            .is_none_or(|reply| frame::write_message(&mut stream, &reply).is_err())
        {
            return;
        }
    }
}

fn send_prompt(stream: &mut TcpStream, payment: &Header) -> io::Result<()> {
    let header = Header {
        message_class: "Device".to_owned(),
        message_category: Category::Display,
        device_id: Some("1".to_owned()),
        ..payment.clone()
    };
    let request = serde_json::from_value(json!({
        "MessageHeader": header,
        "DisplayRequest": { "DisplayOutput": [{
            "ResponseRequiredFlag": false,
            "Device": "CashierDisplay",
            "InfoQualify": "Status",
            "OutputContent": text_content("Waiting for the PIN"),
        }] },
    }))?;
    frame::write_message(stream, &TerminalMessage::Request(request))
}

/// Returns the response to a request, unless it is dropped.
fn reply(request: &TerminalRequest, state: &Mutex<TerminalState>) -> Option<TerminalMessage> {
    let response = handle_request(request, state)?;
    let is_lost = request.payment_request.is_none() && (state.lock().response_loss)();
    (!is_lost).then(|| TerminalMessage::Response(Box::new(response)))
}

fn failure(condition: &str) -> Response {
    Response {
        result: "Failure".to_owned(),
        error_condition: Some(condition.to_owned()),
        additional_response: None,
    }
}

/// Handles a request. Returns `None` if the connection should be closed without a response.
fn handle_request(
    request: &TerminalRequest,
    state: &Mutex<TerminalState>,
) -> Option<TerminalResponse> {
    let mut response = TerminalResponse::empty(Header {
        message_type: "Response".to_owned(),
        ..request.message_header.clone()
    });
    let plain = || SimpleResponse {
        response: Response::success(),
    };
    match request.message_header.message_category {
        Category::Login => response.login_response = Some(plain()),
        Category::Payment => {
            response.payment_response =
                Some(pay(request, request.payment_request.as_ref()?, state)?);
        }
        Category::Reversal => response.reversal_response = Some(reverse(request, state)?),
        Category::TransactionStatus => {
            response.transaction_status_response = Some(status(request, state)?);
        }
        Category::Diagnosis => {
            let is_reachable_flag = Some(!state.lock().unreachable);
            response.diagnosis_response = Some(DiagnosisResponse {
                response: Response::success(),
                host_status: vec![HostStatus { is_reachable_flag }],
            });
        }
        // An abort request has no response.
        Category::Abort | Category::Print | Category::Other => return None,
        Category::Display => {
            let outputs = &request.display_request.as_ref()?.display_output;
            let texts = outputs
                .iter()
                .flat_map(|output| &output.output_content.output_text);
            state
                .lock()
                .displayed
                .extend(texts.map(|text| text.text.clone()));
            return request
                .display_request
                .as_ref()?
                .build_acknowledgment(&request.message_header);
        }
    }
    Some(response)
}

fn pay(
    request: &TerminalRequest,
    payment: &PaymentRequest,
    state: &Mutex<TerminalState>,
) -> Option<PaymentResponse> {
    let reference = MessageReference {
        message_category: "Payment".to_owned(),
        sale_id: request.message_header.sale_id.clone(),
        service_id: request.message_header.service_id.clone()?,
    };
    let mut guard = state.lock();
    // A repeated payment number refers to the same payment.
    if let Some(known) = guard.responses.get(&reference) {
        return Some(known.clone());
    }
    let transaction = &payment.payment_transaction;
    let original = transaction.original_poi_transaction.as_ref();
    let is_known = original.is_none_or(|original| guard.knows_transaction(original));
    let original = original.map(|original| original.poi_transaction_id.transaction_id.clone());
    let index = guard.payment_count;
    guard.payment_count += 1;
    let behavior = if guard.unreachable {
        PaymentBehavior::Unreachable
    } else {
        (guard.script)(index)
    };
    let response = match behavior {
        PaymentBehavior::DisconnectBeforeCharge => return None,
        _ if !is_known => declined("NotFound"),
        PaymentBehavior::Decline => declined("Refusal"),
        PaymentBehavior::Unreachable => {
            let id = original.unwrap_or_else(|| format!("read-{}", guard.stored_cards.len() + 1));
            guard.stored_cards.insert(id.clone());
            PaymentResponse {
                response: failure("UnreachableHost"),
                poi_data: Some(poi_data(payment, id)),
                payment_result: Some(result(None, "tok-0".to_owned())),
                payment_receipt: Vec::new(),
            }
        }
        PaymentBehavior::Approve
        | PaymentBehavior::Tip(_)
        | PaymentBehavior::CashBack(_)
        | PaymentBehavior::RequireSignature
        | PaymentBehavior::ApproveOffline
        | PaymentBehavior::Delay(_)
        | PaymentBehavior::DisconnectAfterCharge => {
            let authorized = authorized(payment, behavior);
            let data = payment.payment_data.as_ref();
            guard.charges.push(Charge {
                service_id: reference.service_id.clone(),
                amount: authorized.authorized_amount.to_string(),
                refund: data.is_some_and(|data| data.payment_type == "Refund"),
                original,
                reversed: false,
            });
            charge_response(payment, authorized, behavior, guard.charges.len())
        }
    };
    guard.responses.insert(reference, response.clone());
    drop(guard);
    deliver(response, behavior)
}

/// Delivers a response immediately, after a delay or not at all, depending on `behavior`.
fn deliver(response: PaymentResponse, behavior: PaymentBehavior) -> Option<PaymentResponse> {
    match behavior {
        PaymentBehavior::DisconnectAfterCharge => None,
        PaymentBehavior::Delay(time) => {
            std::thread::sleep(time);
            Some(response)
        }
        _ => Some(response),
    }
}

/// Builds the response for charge number `count`.
fn charge_response(
    payment: &PaymentRequest,
    authorized: AmountsResp,
    behavior: PaymentBehavior,
    count: usize,
) -> PaymentResponse {
    let online = behavior != PaymentBehavior::ApproveOffline;
    let mut response = approved(payment, authorized, count, online);
    if behavior == PaymentBehavior::RequireSignature {
        response.payment_receipt = vec![
            slip("CashierReceipt", MERCHANT_SLIP, true),
            slip("CustomerReceipt", CUSTOMER_SLIP, false),
        ];
    }
    response
}

fn declined(condition: &str) -> PaymentResponse {
    PaymentResponse {
        response: failure(condition),
        poi_data: None,
        payment_result: None,
        payment_receipt: Vec::new(),
    }
}

fn poi_data(payment: &PaymentRequest, transaction_id: String) -> PoiData {
    PoiData {
        poi_transaction_id: TransactionId {
            transaction_id,
            time_stamp: payment.sale_data.sale_transaction_id.time_stamp.clone(),
        },
    }
}

/// Builds a payment result. The simulator always reports the same card.
fn result(amounts_resp: Option<AmountsResp>, token_value: String) -> PaymentResult {
    PaymentResult {
        amounts_resp,
        payment_instrument_data: Some(InstrumentData {
            payment_instrument_type: "Card".to_owned(),
            card_data: Some(CardData {
                payment_brand: Some("VISA".to_owned()),
                masked_pan: Some("XXXXXXXXXXXX0119".to_owned()),
                payment_token: Some(PaymentToken { token_value }),
            }),
        }),
        payment_acquirer_data: None,
        online_flag: None,
    }
}

/// Returns the amount to charge, including the customer's tip or cash back.
fn authorized(payment: &PaymentRequest, behavior: PaymentBehavior) -> AmountsResp {
    let amounts = &payment.payment_transaction.amounts_req;
    let prompts_for_tip =
        payment.sale_data.sale_to_acquirer_data.as_deref() == Some(TIP_PROMPT_OPTION);
    let with_tip = match behavior {
        PaymentBehavior::Tip(minor) if prompts_for_tip => add_extra(amounts, minor),
        _ => None,
    };
    let (authorized_amount, tip_amount) = match with_tip {
        Some((all, tip)) => (all, Some(tip)),
        None => (amounts.requested_amount.clone(), amounts.tip_amount.clone()),
    };
    let with_cash_back = match behavior {
        PaymentBehavior::CashBack(minor) => add_extra(amounts, minor),
        _ => None,
    };
    let (with_cash_back, cash_back_amount) = with_cash_back.unzip();
    AmountsResp {
        currency: Some(amounts.currency.clone()),
        authorized_amount: with_cash_back.unwrap_or(authorized_amount),
        cash_back_amount,
        tip_amount,
    }
}

/// Adds a tip or cash back to the amount and returns `(total, extra)`, or `None` if the amounts are invalid.
fn add_extra(amounts: &AmountsReq, extra_minor: i64) -> Option<(Number, Number)> {
    let currency: Currency = amounts.currency.parse().ok()?;
    let requested = Money::parse(&amounts.requested_amount.to_string(), currency).ok()?;
    let extra = Money::from_minor(extra_minor, currency);
    let number = |money: Money| money.to_string().parse().ok();
    Some((number(requested + extra)?, number(extra)?))
}

fn approved(
    payment: &PaymentRequest,
    authorized: AmountsResp,
    number: usize,
    online: bool,
) -> PaymentResponse {
    PaymentResponse {
        response: Response::success(),
        poi_data: Some(poi_data(payment, number.to_string())),
        payment_result: Some(PaymentResult {
            payment_acquirer_data: Some(AcquirerData {
                approval_code: Some(format!("{:06}", number % 1_000_000)),
            }),
            online_flag: Some(online),
            ..result(Some(authorized), format!("tok-{number}"))
        }),
        payment_receipt: vec![slip("CashierReceipt", MERCHANT_SLIP, false)],
    }
}

/// Builds a slip with a single row.
fn slip(document_qualifier: &str, text: &str, required_signature_flag: bool) -> PaymentReceipt {
    let text = text.to_owned();
    PaymentReceipt {
        document_qualifier: document_qualifier.to_owned(),
        required_signature_flag,
        output_content: OutputContent {
            output_format: "Text".to_owned(),
            output_text: vec![OutputText { text }],
        },
    }
}

fn reverse(request: &TerminalRequest, state: &Mutex<TerminalState>) -> Option<SimpleResponse> {
    let original = &request.reversal_request.as_ref()?.original_poi_transaction;
    let mut guard = state.lock();
    let response = match guard.find_charge(original) {
        Some(charge) => {
            charge.reversed = true;
            Response::success()
        }
        None => failure("NotFound"),
    };
    Some(SimpleResponse { response })
}

fn status(request: &TerminalRequest, state: &Mutex<TerminalState>) -> Option<StatusResponse> {
    let reference = &request
        .transaction_status_request
        .as_ref()?
        .message_reference;
    let found = state.lock().responses.get(reference).cloned();
    Some(match found {
        None => StatusResponse {
            response: failure("NotFound"),
            repeated_message_response: None,
        },
        Some(response) => StatusResponse {
            response: Response::success(),
            repeated_message_response: Some(RepeatedMessage {
                message_header: Header {
                    message_category: Category::Payment,
                    service_id: Some(reference.service_id.clone()),
                    ..request.message_header.clone()
                },
                repeated_response_message_body: RepeatedBody {
                    payment_response: Some(response),
                    reversal_response: None,
                },
            }),
        },
    })
}
