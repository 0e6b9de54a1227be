//! The state of a simulated account, and its answers. Objects are kept in the form in which the API returns them.

use std::collections::BTreeMap;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use money::Money;
use serde_json::{Value, json};

use super::{ApiRequest, Cardholder, DECLINED_CARD, HELPER_CODE, Movement};
use crate::objects::REFERENCE;

const LOCATION: &str = "tml_simulated";
/// The smallest payment in pounds. Other currencies have a higher minimum.
const AMOUNT_MIN: i64 = 30;
const AWAITS_CARD: &str = "requires_payment_method";

/// An HTTP status and a body.
type Response = (u16, Value);

pub(super) fn error(status: u16, kind: &str, code: &str, message: &str) -> Response {
    (
        status,
        json!({ "error": { "type": kind, "code": code, "message": message } }),
    )
}

fn refusal(code: &str, message: &str) -> Response {
    error(400, "invalid_request_error", code, message)
}

fn missing() -> Response {
    error(
        404,
        "invalid_request_error",
        "resource_missing",
        "No such object.",
    )
}

struct Reader {
    object: Value,
    has_cardholder: bool,
    /// The customer, and the time at which they present their card.
    waiting: Option<(Cardholder, Instant)>,
}

#[derive(Default)]
pub(super) struct Account {
    pub cardholder: Cardholder,
    pub are_readers_offline: bool,
    pub movements: Vec<Movement>,
    readers: BTreeMap<String, Reader>,
    intents: BTreeMap<String, Value>,
    /// The refunds by intent.
    refunds: BTreeMap<String, Vec<Value>>,
    /// The first request with each idempotency key, and its response.
    executed: BTreeMap<String, (ApiRequest, Response)>,
    last_id: u64,
}

impl ApiRequest {
    fn text(&self, name: &str) -> &str {
        self.form.get(name).map_or("", String::as_str)
    }

    fn number(&self, name: &str) -> Option<i64> {
        self.text(name).parse().ok()
    }

    fn metadata(&self) -> Value {
        let pairs = self.form.iter().filter_map(|(name, value)| {
            Some((
                name.strip_prefix("metadata[")?
                    .strip_suffix(']')?
                    .to_owned(),
                json!(value),
            ))
        });
        Value::Object(pairs.collect())
    }

    fn expands_charge(&self) -> bool {
        self.form
            .iter()
            .any(|(name, value)| name.starts_with("expand[") && value == "latest_charge")
    }
}

fn now_s() -> u64 {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map_or(0, |since| since.as_secs())
}

fn list(url: &str, data: &[Value]) -> Value {
    json!({ "object": "list", "url": url, "has_more": false, "data": data })
}

impl Account {
    pub fn handle(&mut self, request: &ApiRequest, key: Option<&String>) -> Response {
        self.advance();

        match key.and_then(|key| self.executed.get(key)) {
            Some((first, response)) if first == request => return response.clone(),
            Some(_) => {
                return error(
                    400,
                    "idempotency_error",
                    "idempotency_key_in_use",
                    "The key was used for another request.",
                );
            }
            None => {}
        }

        let response = self
            .route(request)
            .map_or_else(|error| error, |body| (200, body));
        if let Some(key) = key {
            self.executed
                .insert(key.clone(), (request.clone(), response.clone()));
        }
        response
    }

    fn route(&mut self, request: &ApiRequest) -> Result<Value, Response> {
        let path = Vec::from_iter(request.path.split('/').skip(2));
        match (request.method.as_str(), &path[..]) {
            ("GET", ["terminal", "locations"]) => {
                let location = json!({
                    "id": LOCATION, "object": "terminal.location", "display_name": "Simulated store",
                    "address": { "country": "US" }, "livemode": false, "metadata": {},
                });
                Ok(list(&request.path, &[location]))
            }
            ("POST", ["terminal", "readers"]) => self.register(request),
            ("GET", ["terminal", "readers", id]) => self.show_reader(id),
            ("DELETE", ["terminal", "readers", id]) => {
                self.readers.remove(*id).ok_or_else(missing)?;
                Ok(json!({ "id": id, "object": "terminal.reader", "deleted": true }))
            }
            ("POST", ["terminal", "readers", id, "process_payment_intent"]) => {
                self.process(id, request)
            }
            ("POST", ["terminal", "readers", id, "cancel_action"]) => {
                let reader = self.online_reader(id)?;
                reader.waiting = None;
                reader.object["action"] = Value::Null;
                self.show_reader(id)
            }
            (
                "POST",
                [
                    "test_helpers",
                    "terminal",
                    "readers",
                    id,
                    "present_payment_method",
                ],
            ) => {
                let cardholder = Cardholder {
                    is_declined: request.text("card_present[number]") == DECLINED_CARD,
                    tip_minor: request.number("amount_tip").unwrap_or(0),
                    ..Cardholder::default()
                };
                self.online_reader(id)?.waiting = Some((cardholder, Instant::now()));
                self.advance();
                self.show_reader(id)
            }
            ("POST", ["payment_intents"]) => self.create_intent(request),
            ("GET", ["payment_intents", id]) => self.show_intent(id, request),
            ("POST", ["payment_intents", id]) => {
                let intent = self.intents.get_mut(*id).ok_or_else(missing)?;
                for (name, value) in request.metadata().as_object().into_iter().flatten() {
                    intent["metadata"][name] = value.clone();
                }
                self.show_intent(id, request)
            }
            ("POST", ["payment_intents", id, "cancel"]) => {
                let intent = self.intents.get_mut(*id).ok_or_else(missing)?;
                if intent["status"] != AWAITS_CARD {
                    return Err(refusal(
                        "payment_intent_unexpected_state",
                        "This PaymentIntent cannot be canceled.",
                    ));
                }
                intent["status"] = json!("canceled");
                self.show_intent(id, request)
            }
            ("POST", ["refunds"]) => self.refund(request),
            ("GET", ["refunds"]) => {
                let refunds = self.refunds.get(request.text("payment_intent"));
                Ok(list(&request.path, refunds.map_or(&[], Vec::as_slice)))
            }
            _ => Err(missing()),
        }
    }

    fn new_id(&mut self, prefix: &str) -> String {
        self.last_id += 1;
        format!("{prefix}_T{:x}Sim{:03x}", now_s(), self.last_id)
    }

    pub fn add_reader(&mut self, label: &str, has_cardholder: bool) -> String {
        let id = self.new_id("tmr");
        let object = json!({
            "id": id, "object": "terminal.reader", "device_type": "simulated_wisepos_e", "label": label,
            "location": LOCATION, "serial_number": id, "livemode": false, "metadata": {}, "action": null,
        });
        self.readers.insert(
            id.clone(),
            Reader {
                object,
                has_cardholder,
                waiting: None,
            },
        );
        id
    }

    fn register(&mut self, request: &ApiRequest) -> Result<Value, Response> {
        let code = request.text("registration_code");
        if request.text("location") != LOCATION {
            return Err(missing());
        }
        if code != HELPER_CODE && code.split('-').count() != 3 {
            return Err(refusal(
                "parameter_invalid_string_blank",
                "The registration code is invalid or has expired.",
            ));
        }

        let id = self.add_reader(request.text("label"), code != HELPER_CODE);
        self.show_reader(&id)
    }

    fn show_reader(&self, id: &str) -> Result<Value, Response> {
        let mut object = self.readers.get(id).ok_or_else(missing)?.object.clone();
        object["status"] = json!(if self.are_readers_offline {
            "offline"
        } else {
            "online"
        });
        Ok(object)
    }

    fn online_reader(&mut self, id: &str) -> Result<&mut Reader, Response> {
        if self.are_readers_offline {
            return Err(refusal(
                "terminal_reader_offline",
                "Reader is currently offline.",
            ));
        }
        self.readers.get_mut(id).ok_or_else(missing)
    }

    /// Starts a payment on a reader, in place of any that it is waiting for.
    fn process(&mut self, id: &str, request: &ApiRequest) -> Result<Value, Response> {
        let intent = request.text("payment_intent");
        if self.intents.get(intent).ok_or_else(missing)?["status"] != AWAITS_CARD {
            return Err(refusal(
                "intent_invalid_state",
                "Payment intent must be in the requires_payment_method state.",
            ));
        }

        let cardholder = self.cardholder;
        let reader = self.online_reader(id)?;
        let skip_tipping = request
            .text("process_config[skip_tipping]")
            .eq_ignore_ascii_case("true");
        reader.object["action"] = json!({
            "type": "process_payment_intent", "status": "in_progress", "failure_code": null, "failure_message": null,
            "process_payment_intent": { "payment_intent": intent, "process_config": { "skip_tipping": skip_tipping } },
        });
        reader.waiting = reader
            .has_cardholder
            .then(|| (cardholder, Instant::now() + cardholder.delay));
        self.show_reader(id)
    }

    /// Lets the customers whose time has come present their cards.
    pub fn advance(&mut self) {
        for reader in self.readers.values_mut() {
            let Some((cardholder, _)) = reader.waiting.take_if(|(_, at)| *at <= Instant::now())
            else {
                continue;
            };
            let action = &mut reader.object["action"];
            if action["status"] != "in_progress" {
                continue;
            }

            let process = &action["process_payment_intent"];
            let asks_for_tip = process["process_config"]["skip_tipping"] == false;
            let intent = self
                .intents
                .get_mut(process["payment_intent"].as_str().unwrap_or_default());

            let (code, message) = match intent.filter(|intent| intent["status"] == AWAITS_CARD) {
                None => (
                    "payment_intent_unexpected_state",
                    "The payment was canceled.",
                ),
                Some(_) if cardholder.is_declined => ("card_declined", "Your card was declined."),
                Some(intent) => {
                    charge(intent, asks_for_tip.then_some(cardholder.tip_minor));
                    self.movements.push(movement(intent, amount_of(intent)));
                    action["status"] = json!("succeeded");
                    continue;
                }
            };
            action["status"] = json!("failed");
            action["failure_code"] = json!(code);
            action["failure_message"] = json!(message);
        }
    }

    fn create_intent(&mut self, request: &ApiRequest) -> Result<Value, Response> {
        let currency = request.text("currency");
        let amount = request
            .number("amount")
            .filter(|_| currency.to_uppercase().parse::<money::Currency>().is_ok());
        let amount = amount.ok_or_else(|| {
            refusal(
                "parameter_missing",
                "An amount and a currency are required.",
            )
        })?;
        if amount < AMOUNT_MIN {
            return Err(refusal(
                "amount_too_small",
                "The amount is below the minimum charge.",
            ));
        }

        let id = self.new_id("pi");
        let intent = json!({
            "id": id, "object": "payment_intent", "amount": amount, "amount_received": 0, "currency": currency,
            "capture_method": "automatic", "confirmation_method": "automatic", "created": now_s(), "livemode": false,
            "payment_method_types": ["card_present"], "status": AWAITS_CARD, "metadata": request.metadata(),
            "amount_details": { "tip": {} }, "latest_charge": null,
        });
        self.intents.insert(id, intent.clone());
        Ok(intent)
    }

    fn show_intent(&self, id: &str, request: &ApiRequest) -> Result<Value, Response> {
        let mut intent = self.intents.get(id).ok_or_else(missing)?.clone();
        if !request.expands_charge() {
            intent["latest_charge"] = intent["latest_charge"]["id"].clone();
        }
        Ok(intent)
    }

    fn refund(&mut self, request: &ApiRequest) -> Result<Value, Response> {
        let id = self.new_id("re");
        let intent_id = request.text("payment_intent");
        let intent = self.intents.get(intent_id).ok_or_else(missing)?;
        if intent["status"] != "succeeded" {
            return Err(refusal(
                "payment_intent_unexpected_state",
                "This PaymentIntent has no successful charge.",
            ));
        }

        let refunds = self.refunds.entry(intent_id.to_owned()).or_default();
        let left = amount_of(intent) - refunds.iter().map(amount_of).sum::<i64>();
        let amount = request.number("amount").unwrap_or(left);
        if left == 0 {
            return Err(refusal(
                "charge_already_refunded",
                "The charge has already been refunded.",
            ));
        } else if !(1..=left).contains(&amount) {
            return Err(refusal(
                "amount_too_large",
                "The refund is greater than the unrefunded amount.",
            ));
        }

        let refund = json!({
            "id": id, "object": "refund", "amount": amount, "currency": intent["currency"], "created": now_s(),
            "payment_intent": intent_id, "status": "succeeded", "metadata": request.metadata(),
        });
        refunds.push(refund.clone());
        self.movements.push(movement(intent, -amount));
        Ok(refund)
    }
}

fn amount_of(object: &Value) -> i64 {
    object["amount"]
        .as_i64()
        .expect("it was created with an amount")
}

fn movement(intent: &Value, minor: i64) -> Movement {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let currency = text(&intent["currency"]).to_uppercase().parse();
    Movement {
        intent: text(&intent["id"]),
        reference: text(&intent["metadata"][REFERENCE]),
        amount: Money::from_minor(
            minor,
            currency.expect("it was created with a known currency"),
        ),
    }
}

fn charge(intent: &mut Value, tip_minor: Option<i64>) {
    let amount = amount_of(intent) + tip_minor.unwrap_or(0);
    if let Some(tip) = tip_minor {
        intent["amount_details"]["tip"] = json!({ "amount": tip });
    }
    intent["amount"] = json!(amount);
    intent["amount_received"] = json!(amount);
    intent["status"] = json!("succeeded");

    let card = json!({
        "brand": "visa", "last4": "4242", "exp_month": 12, "exp_year": 2040, "read_method": "contact_emv",
        "incremental_authorization_supported": false, "overcapture_supported": false,
        "receipt": {
            "account_type": "credit", "application_preferred_name": "Visa Credit", "authorization_code": "123456",
            "cardholder_verification_method": "online_pin", "dedicated_file_name": "A0000000031010",
        },
    });
    intent["latest_charge"] = json!({
        "id": intent["id"].as_str().unwrap_or_default().replace("pi_", "ch_"), "object": "charge",
        "amount": amount, "amount_captured": amount, "amount_refunded": 0, "billing_details": {}, "captured": true,
        "created": now_s(), "currency": intent["currency"], "disputed": false, "livemode": false, "metadata": {},
        "paid": true, "refunded": false, "status": "succeeded",
        "payment_method_details": { "type": "card_present", "card_present": card },
    });
}
