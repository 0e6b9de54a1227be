//! A simulated card terminal: it speaks the protocol over TCP, records what it charged, and can be told to
//! decline, to wait, to drop the connection before or after a charge, to lose its acquirer, and to be offline.
//! For demonstrations and tests; it never charges a real card.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use money::{Currency, Money};
use serde_json::{Number, Value, json};

use super::frame;
use super::message::{
    AcquirerData, AmountsReq, AmountsResp, CardData, Category, DiagnosisResponse, Header,
    HostStatus, InstrumentData, MessageReference, OriginalPoiTransaction, OutputContent,
    OutputText, PaymentReceipt, PaymentRequest, PaymentResponse, PaymentResult, PaymentToken,
    Plain, PoiData, Repeated, RepeatedBody, Response, StatusResponse, TerminalAnswer,
    TerminalMessage, TerminalRequest, TransactionId,
};
use super::terminal::{ASK_FOR_TIP, content};
use crate::listening::Listening;

/// What the simulator does with a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Behaviour {
    Approve,
    /// Approves with a tip of this much, in minor units, if it was told to ask for one.
    Tip(i64),
    /// Approves, and wants the cardholder's signature on a slip.
    Sign,
    /// Approves without asking the acquirer.
    ApproveOffline,
    Decline,
    /// Reads the card, but cannot reach the acquirer.
    Unreachable,
    /// Approves after this delay.
    Delay(Duration),
    /// Ends the connection without charging.
    DropBefore,
    /// Charges, then ends the connection.
    DropAfter,
}

/// The store's copy of the slip.
const SLIP: &str = "MERCHANT COPY";
/// The same for the customer.
const CUSTOMER_SLIP: &str = "CUSTOMER COPY";

/// Decides what to do with a payment, by the number of payments before it.
pub type Script = Box<dyn FnMut(u64) -> Behaviour + Send>;

/// Decides whether the answer to a request other than a payment is lost; the request is carried out either way.
pub type Losing = Box<dyn FnMut() -> bool + Send>;

/// A payment that was charged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Charge {
    /// The lane's number of it.
    pub service_id: String,
    /// As the lane asked for it, such as `12.34`.
    pub amount: String,
    pub refund: bool,
    /// The terminal's name of the earlier payment that is given back, or with which it had read the card.
    pub original: Option<String>,
    pub reversed: bool,
}

struct Books {
    script: Script,
    losing: Losing,
    asked: u64,
    /// What was answered, or would have been, to each payment.
    answers: BTreeMap<MessageReference, PaymentResponse>,
    charges: Vec<Charge>,
    /// Payments whose card was read but not charged.
    read: BTreeSet<String>,
    /// No acquirer can be reached.
    unreachable: bool,
    shown: Vec<String>,
}

impl Books {
    /// Whether it knows an earlier payment.
    fn knows(&mut self, original: &OriginalPoiTransaction) -> bool {
        match original.reuse_card_data_flag {
            Some(false) => original.poi_id.is_some() || self.charge(original).is_some(),
            _ => {
                let id = &original.poi_transaction_id.transaction_id;
                self.read.contains(id)
            }
        }
    }

    fn charge(&mut self, original: &OriginalPoiTransaction) -> Option<&mut Charge> {
        let number: usize = original.poi_transaction_id.transaction_id.parse().ok()?;
        self.charges.get_mut(number.checked_sub(1)?)
    }
}

/// A running terminal, until it is dropped.
pub struct Simulator {
    books: Arc<Mutex<Books>>,
    offline: Arc<AtomicBool>,
    listening: Listening,
}

fn lock(books: &Mutex<Books>) -> MutexGuard<'_, Books> {
    books.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Simulator {
    /// Listens on loopback; port 0 takes any free one.
    pub fn start(port: u16, script: Script) -> io::Result<Simulator> {
        Simulator::listen(port, script, serve)
    }

    /// The same behind another transport, which gets each connection and a function that answers a request, or
    /// returns `None` to hang up.
    pub fn start_behind(
        port: u16,
        script: Script,
        transport: impl Fn(TcpStream, &dyn Fn(Value) -> Option<Value>) + Send + Sync + 'static,
    ) -> io::Result<Simulator> {
        Simulator::listen(port, script, move |stream, books| {
            transport(
                stream,
                &|message| match serde_json::from_value(message).ok()? {
                    TerminalMessage::Request(request) => Some(json!(reply(&request, books)?)),
                    TerminalMessage::Answer(_) => None,
                },
            );
        })
    }

    fn listen(
        port: u16,
        script: Script,
        serve: impl Fn(TcpStream, &Mutex<Books>) + Send + Sync + 'static,
    ) -> io::Result<Simulator> {
        let serve = Arc::new(serve);
        let books = Arc::new(Mutex::new(Books {
            script,
            losing: Box::new(|| false),
            asked: 0,
            answers: BTreeMap::new(),
            charges: Vec::new(),
            read: BTreeSet::new(),
            unreachable: false,
            shown: Vec::new(),
        }));
        let offline = Arc::new(AtomicBool::new(false));
        let (seen, is_offline) = (books.clone(), offline.clone());
        let listening = Listening::start(port, move |stream, _| {
            // An offline terminal accepts the connection and never answers.
            if !is_offline.load(Ordering::SeqCst) {
                let (books, serve) = (seen.clone(), serve.clone());
                std::thread::spawn(move || serve(stream, &books));
            }
            Ok(())
        })?;
        Ok(Simulator {
            books,
            offline,
            listening,
        })
    }

    pub fn address(&self) -> SocketAddr {
        self.listening.address()
    }

    /// Loses answers from now on.
    pub fn set_losing(&self, losing: Losing) {
        lock(&self.books).losing = losing;
    }

    /// Goes offline, or back online.
    pub fn set_offline(&self, offline: bool) {
        self.offline.store(offline, Ordering::SeqCst);
    }

    /// Loses all acquirers, or finds them again, whatever the script says.
    pub fn set_unreachable(&self, unreachable: bool) {
        lock(&self.books).unreachable = unreachable;
    }

    /// Everything that was charged, oldest first.
    pub fn charges(&self) -> Vec<Charge> {
        lock(&self.books).charges.clone()
    }

    /// What was shown, oldest first.
    pub fn shown(&self) -> Vec<String> {
        lock(&self.books).shown.clone()
    }
}

/// Serves one connection until it ends or the script ends it.
fn serve(mut stream: TcpStream, books: &Mutex<Books>) {
    let _ = stream.set_nodelay(true);
    while let Ok(TerminalMessage::Request(request)) = frame::read(&mut stream) {
        if request.payment_request.is_some() {
            // A payment goes on whether or not the lane sees its prompt.
            let _ = prompt(&mut stream, &request.message_header);
        }
        if reply(&request, books).is_none_or(|reply| frame::write(&mut stream, &reply).is_err()) {
            return;
        }
    }
}

fn prompt(stream: &mut TcpStream, payment: &Header) -> io::Result<()> {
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
            "OutputContent": content("Waiting for the PIN"),
        }] },
    }))?;
    frame::write(stream, &TerminalMessage::Request(request))
}

/// The answer, unless it is lost.
fn reply(request: &TerminalRequest, books: &Mutex<Books>) -> Option<TerminalMessage> {
    let answer = answer(request, books)?;
    let is_lost = request.payment_request.is_none() && (lock(books).losing)();
    (!is_lost).then(|| TerminalMessage::Answer(Box::new(answer)))
}

fn failure(condition: &str) -> Response {
    Response {
        result: "Failure".to_owned(),
        error_condition: Some(condition.to_owned()),
        additional_response: None,
    }
}

/// The answer to a request; `None` to end the connection instead.
fn answer(request: &TerminalRequest, books: &Mutex<Books>) -> Option<TerminalAnswer> {
    let mut answer = TerminalAnswer::empty(Header {
        message_type: "Response".to_owned(),
        ..request.message_header.clone()
    });
    let plain = || Plain {
        response: Response::success(),
    };
    match request.message_header.message_category {
        Category::Login => answer.login_response = Some(plain()),
        Category::Payment => {
            answer.payment_response = Some(pay(request, request.payment_request.as_ref()?, books)?);
        }
        Category::Reversal => answer.reversal_response = Some(reverse(request, books)?),
        Category::TransactionStatus => {
            answer.transaction_status_response = Some(status(request, books)?);
        }
        Category::Diagnosis => {
            let is_reachable_flag = Some(!lock(books).unreachable);
            answer.diagnosis_response = Some(DiagnosisResponse {
                response: Response::success(),
                host_status: vec![HostStatus { is_reachable_flag }],
            });
        }
        // An abort has no answer of its own.
        Category::Abort | Category::Print | Category::Other => return None,
        Category::Display => {
            let outputs = &request.display_request.as_ref()?.display_output;
            let texts = outputs
                .iter()
                .flat_map(|output| &output.output_content.output_text);
            lock(books)
                .shown
                .extend(texts.map(|text| text.text.clone()));
            return request
                .display_request
                .as_ref()?
                .shown(&request.message_header);
        }
    }
    Some(answer)
}

fn pay(
    request: &TerminalRequest,
    payment: &PaymentRequest,
    books: &Mutex<Books>,
) -> Option<PaymentResponse> {
    let reference = MessageReference {
        message_category: "Payment".to_owned(),
        sale_id: request.message_header.sale_id.clone(),
        service_id: request.message_header.service_id.clone()?,
    };
    let mut open = lock(books);
    // The same number again is the same payment.
    if let Some(known) = open.answers.get(&reference) {
        return Some(known.clone());
    }
    let transaction = &payment.payment_transaction;
    let original = transaction.original_poi_transaction.as_ref();
    let is_known = original.is_none_or(|original| open.knows(original));
    let original = original.map(|original| original.poi_transaction_id.transaction_id.clone());
    let asked = open.asked;
    open.asked += 1;
    let behaviour = match open.unreachable {
        true => Behaviour::Unreachable,
        false => (open.script)(asked),
    };
    let response = match behaviour {
        Behaviour::DropBefore => return None,
        _ if !is_known => declined("NotFound"),
        Behaviour::Decline => declined("Refusal"),
        Behaviour::Unreachable => {
            let id = original.unwrap_or_else(|| format!("read-{}", open.read.len() + 1));
            open.read.insert(id.clone());
            PaymentResponse {
                response: failure("UnreachableHost"),
                poi_data: Some(poi_data(payment, id)),
                payment_result: Some(result(None, "tok-0".to_owned())),
                payment_receipt: Vec::new(),
            }
        }
        Behaviour::Approve
        | Behaviour::Tip(_)
        | Behaviour::Sign
        | Behaviour::ApproveOffline
        | Behaviour::Delay(_)
        | Behaviour::DropAfter => {
            let authorized = authorized(payment, behaviour);
            let data = payment.payment_data.as_ref();
            open.charges.push(Charge {
                service_id: reference.service_id.clone(),
                amount: authorized.authorized_amount.to_string(),
                refund: data.is_some_and(|data| data.payment_type == "Refund"),
                original,
                reversed: false,
            });
            charged(payment, authorized, behaviour, open.charges.len())
        }
    };
    open.answers.insert(reference, response.clone());
    drop(open);
    match behaviour {
        Behaviour::DropAfter => None,
        Behaviour::Delay(time) => {
            std::thread::sleep(time);
            Some(response)
        }
        _ => Some(response),
    }
}

/// The answer to the `count`th payment that was charged.
fn charged(
    payment: &PaymentRequest,
    authorized: AmountsResp,
    behaviour: Behaviour,
    count: usize,
) -> PaymentResponse {
    let online = behaviour != Behaviour::ApproveOffline;
    let mut response = approved(payment, authorized, count, online);
    if behaviour == Behaviour::Sign {
        response.payment_receipt = vec![
            slip("CashierReceipt", SLIP, true),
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

/// The data of the simulator's only card.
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

/// The amount that is charged, with the customer's tip.
fn authorized(payment: &PaymentRequest, behaviour: Behaviour) -> AmountsResp {
    let amounts = &payment.payment_transaction.amounts_req;
    let asks = payment.sale_data.sale_to_acquirer_data.as_deref() == Some(ASK_FOR_TIP);
    let with_tip = match behaviour {
        Behaviour::Tip(minor) if asks => sum(amounts, minor),
        _ => None,
    };
    let (authorized_amount, tip_amount) = match with_tip {
        Some((all, tip)) => (all, Some(tip)),
        None => (amounts.requested_amount.clone(), amounts.tip_amount.clone()),
    };
    AmountsResp {
        currency: Some(amounts.currency.clone()),
        authorized_amount,
        tip_amount,
    }
}

/// An amount with a tip, and the tip; `None` if they are not valid.
fn sum(amounts: &AmountsReq, tip_minor: i64) -> Option<(Number, Number)> {
    let currency: Currency = amounts.currency.parse().ok()?;
    let asked = Money::parse(&amounts.requested_amount.to_string(), currency).ok()?;
    let tip = Money::from_minor(tip_minor, currency);
    let number = |money: Money| money.to_string().parse().ok();
    Some((number(asked + tip)?, number(tip)?))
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
        payment_receipt: vec![slip("CashierReceipt", SLIP, false)],
    }
}

/// A paper with a single row.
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

fn reverse(request: &TerminalRequest, books: &Mutex<Books>) -> Option<Plain> {
    let original = &request.reversal_request.as_ref()?.original_poi_transaction;
    let mut open = lock(books);
    let response = match open.charge(original) {
        Some(charge) => {
            charge.reversed = true;
            Response::success()
        }
        None => failure("NotFound"),
    };
    Some(Plain { response })
}

fn status(request: &TerminalRequest, books: &Mutex<Books>) -> Option<StatusResponse> {
    let reference = &request
        .transaction_status_request
        .as_ref()?
        .message_reference;
    let found = lock(books).answers.get(reference).cloned();
    Some(match found {
        None => StatusResponse {
            response: failure("NotFound"),
            repeated_message_response: None,
        },
        Some(response) => StatusResponse {
            response: Response::success(),
            repeated_message_response: Some(Repeated {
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
