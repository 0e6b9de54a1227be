//! Translates between Adyen's messages and the standard nexo messages used by `devices`.

use std::io;

use itertools::Itertools;
use serde_json::{Value, json};

use crate::{REQUEST, RESPONSE, random_bytes};

pub(crate) fn to_adyen_request(plain: &Value) -> io::Result<Value> {
    let mut body = plain[REQUEST].clone();
    let mut header = body["MessageHeader"].take();
    header["ProtocolVersion"] = json!("3.0");
    if header["MessageCategory"] == "Display" {
        return Err(io::Error::other("the terminal cannot display plain text"));
    }
    // Adyen terminals need no login. Send a diagnosis request instead, which also confirms that the terminal
    // is reachable and has the key.
    if header["MessageCategory"] == "Login" {
        header["MessageCategory"] = json!("Diagnosis");
        body = json!({ "DiagnosisRequest": { "HostDiagnosisFlag": false } });
    }
    // A terminal rejects any request id that it has seen in the last 48 hours. Only payments and reversals are
    // looked up by id, so all other requests get a random id.
    if header["MessageCategory"] != "Payment" && header["MessageCategory"] != "Reversal" {
        let letters = random_bytes()?.map(|byte| char::from(b'A' + byte % 26));
        header["ServiceID"] = json!(String::from_iter(&letters[..10]));
    }
    body["MessageHeader"] = header;
    Ok(json!({ REQUEST: body }))
}

/// Converts the terminal's response to standard nexo. `plain` is the original nexo request, and `sent` is its
/// Adyen translation.
pub(crate) fn from_adyen_response(
    plain: &Value,
    sent: &Value,
    received: &Value,
) -> io::Result<Value> {
    let mut body = received[RESPONSE].clone();
    let matches = |key: &str| body["MessageHeader"][key] == sent[REQUEST]["MessageHeader"][key];
    if !["ServiceID", "SaleID", "MessageCategory"]
        .into_iter()
        .all(matches)
    {
        return Err(io::ErrorKind::InvalidData.into());
    }
    body["MessageHeader"] = plain[REQUEST]["MessageHeader"].clone();
    if body["MessageHeader"]["MessageCategory"] == "Login" {
        body["LoginResponse"] = body["DiagnosisResponse"].take();
    }
    decode_form_fields(&mut body);
    Ok(json!({ RESPONSE: body }))
}

/// Decodes the form-encoded slips and failure reasons in place. Everything in `AdditionalResponse` except the
/// failure reason and the offline mark is discarded.
pub(crate) fn decode_form_fields(value: &mut Value) {
    // Adyen marks both offline EMV and store-and-forward approvals here as well as in `OnlineFlag`.
    if let Some(form) = value["Response"]["AdditionalResponse"].as_str()
        && form_field(form, "offline").is_some_and(|offline| offline == "true")
        && value["PaymentResult"].is_object()
    {
        value["PaymentResult"]["OnlineFlag"] = json!(false);
    }
    if let Some(form) = value["AdditionalResponse"].as_str() {
        value["AdditionalResponse"] =
            json!(form_field(form, "refusalReason").or_else(|| form_field(form, "message")));
    }
    if let Some(form) = value["Text"].as_str()
        && form_field(form, "key").is_some()
    {
        let mut parts = ["name", "value"]
            .into_iter()
            .filter_map(|name| form_field(form, name));
        value["Text"] = json!(parts.join(" "));
    }
    match value {
        Value::Array(values) => values.iter_mut().for_each(decode_form_fields),
        Value::Object(fields) => fields.values_mut().for_each(decode_form_fields),
        _ => {}
    }
}

pub(crate) fn form_field(form: &str, name: &str) -> Option<String> {
    form_urlencoded::parse(form.as_bytes())
        .find_map(|(key, value)| (key == name).then(|| value.into_owned()))
}
