//! The messages exchanged between a lane and its card terminal, in the JSON form of the nexo Retailer
//! protocol 3.1.
//!
//! Messages are written strictly and read leniently, field by field. Terminals differ from the schema in small
//! ways, such as `"OnlineFlag": "true"`, and one odd field must not hide that a card was charged.
//!
//! Source: nexo standards, Sale to POI Protocol Specifications 3.1, and Adyen's `TerminalAPI-v1.json`.

use itertools::Itertools;
use money::{Currency, Money};
use serde_json::{Value, json};

pub(super) const REQUEST: &str = "SaleToPOIRequest";
pub(super) const RESPONSE: &str = "SaleToPOIResponse";

/// The option that makes a terminal prompt the customer for a tip. nexo has no field for this, so the value
/// comes from Adyen's Terminal API.
pub(super) const TIP_PROMPT_OPTION: &str = "tenderOption=AskGratuity";

/// Reads a string or a number. Returns `None` if it is blank.
pub(super) fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) if !text.trim().is_empty() => Some(text.trim().to_owned()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

pub(super) fn flag(value: &Value) -> Option<bool> {
    let spelled = || match text(value)?.to_ascii_lowercase().as_str() {
        "true" | "1" => Some(true),
        "false" | "0" => Some(false),
        _ => None,
    };
    value.as_bool().or_else(spelled)
}

/// Reads a list. A single element may come without brackets.
pub(super) fn list(value: &Value) -> &[Value] {
    match value {
        Value::Array(values) => values,
        Value::Null => &[],
        single => std::slice::from_ref(single),
    }
}

pub(super) fn amount(value: &Value, currency: Currency) -> Option<Money> {
    let number: serde_json::Number = text(value)?.parse().ok()?;
    Money::parse(&number.to_string(), currency).ok()
}

/// Writes an amount as a decimal number.
pub(super) fn decimal(amount: Money) -> Value {
    let number = amount.to_string().parse();
    Value::Number(number.expect("an amount is written as a decimal number"))
}

/// Reads the rows of a display text or a slip.
pub(super) fn rows(output: &Value) -> Vec<String> {
    let rows = list(&output["OutputContent"]["OutputText"]).iter();
    rows.map(|row| row["Text"].as_str().unwrap_or_default().to_owned())
        .collect()
}

pub(super) fn text_content(text: &str) -> Value {
    let rows = Vec::from_iter(text.lines().map(|line| json!({ "Text": line })));
    json!({ "OutputFormat": "Text", "OutputText": rows })
}

pub(super) fn success() -> Value {
    json!({ "Result": "Success" })
}

/// Returns the name of the body that belongs to a header, such as `PaymentRequest`.
fn body_name(header: &Value, kind: &str) -> String {
    let category = header["MessageCategory"].as_str().unwrap_or_default();
    format!("{category}{kind}")
}

pub(super) fn request(mut header: Value, body: Value) -> Value {
    header["MessageType"] = json!("Request");
    json!({ REQUEST: { body_name(&header, "Request"): body, "MessageHeader": header } })
}

/// Returns the response to a request.
pub(super) fn response(request: &Value, body: Value) -> Value {
    let mut header = request[REQUEST]["MessageHeader"].clone();
    header["MessageType"] = json!("Response");
    json!({ RESPONSE: { body_name(&header, "Response"): body, "MessageHeader": header } })
}

/// Returns the text of a display request as a single line, preferring the output meant for the cashier.
pub(super) fn prompt_text(display: &Value) -> Option<String> {
    const CHARS_MAX: usize = 160;

    let outputs = list(&display["DisplayOutput"]).iter();
    let rows = rows(outputs.min_by_key(|output| output["Device"] != "CashierDisplay")?);
    let text = rows.join(" ").split_whitespace().join(" ");
    (!text.is_empty() && !catalog::contains_card_data(&text))
        .then(|| text.chars().take(CHARS_MAX).collect())
}

/// Returns the response to a display or print request, if its sender expects one.
pub(super) fn acknowledgment(request: &Value) -> Option<Value> {
    if !request[REQUEST]["MessageHeader"].is_object() {
        return None;
    }

    let print = &request[REQUEST]["PrintRequest"]["PrintOutput"];
    if print.is_object() && print["ResponseMode"] != "NotRequired" {
        let body =
            json!({ "DocumentQualifier": print["DocumentQualifier"], "Response": success() });
        return Some(response(request, body));
    }

    let outputs = list(&request[REQUEST]["DisplayRequest"]["DisplayOutput"]).iter();
    let waiting = outputs.filter(|output| flag(&output["ResponseRequiredFlag"]) != Some(false));
    let results = Vec::from_iter(waiting.map(|output| {
        json!({
            "Device": output["Device"],
            "InfoQualify": output["InfoQualify"],
            "Response": success(),
        })
    }));
    (!results.is_empty()).then(|| response(request, json!({ "OutputResult": results })))
}

/// Derives an id of `length` capital letters from `source`. The result is the same in every release (FNV-1a).
pub(super) fn derived_id(source: &str, length: usize) -> String {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3);
    let mut hash = source.bytes().fold(0xcbf2_9ce4_8422_2325, step);

    let mut id = String::new();
    for _ in 0..length {
        id.push(char::from(b'A' + (hash % 26) as u8));
        hash /= 26;
    }
    id
}
