//! Where Adyen's messages differ from the nexo that `devices` speaks.

use std::io;

use serde_json::{Value, json};

use crate::{REQUEST, RESPONSE, random};

pub(crate) fn request(plain: &Value) -> io::Result<Value> {
    let mut body = plain[REQUEST].clone();
    let mut header = body["MessageHeader"].take();
    header["ProtocolVersion"] = json!("3.0");
    if header["MessageCategory"] == "Display" {
        return Err(io::Error::other("it does not display plain text"));
    }
    // No login is needed. A diagnosis tells just as well whether the terminal is there and has the key.
    if header["MessageCategory"] == "Login" {
        header["MessageCategory"] = json!("Diagnosis");
        body = json!({ "DiagnosisRequest": { "HostDiagnosisFlag": false } });
    }
    // A terminal rejects an id that it has seen in the last 48 hours. Only payments are looked up by theirs.
    if header["MessageCategory"] != "Payment" {
        let letters = random()?.map(|byte| char::from(b'A' + byte % 26));
        header["ServiceID"] = json!(String::from_iter(&letters[..10]));
    }
    body["MessageHeader"] = header;
    Ok(json!({ REQUEST: body }))
}

/// The response to `sent`, as a response to `plain`.
pub(crate) fn response(plain: &Value, sent: &Value, received: &Value) -> io::Result<Value> {
    let mut body = received[RESPONSE].clone();
    let matches =
        |field: &str| body["MessageHeader"][field] == sent[REQUEST]["MessageHeader"][field];
    if !["ServiceID", "SaleID", "MessageCategory"]
        .into_iter()
        .all(matches)
    {
        return Err(io::Error::other("it answered another request"));
    }
    body["MessageHeader"] = plain[REQUEST]["MessageHeader"].clone();
    if body["MessageHeader"]["MessageCategory"] == "Login" {
        body["LoginResponse"] = body["DiagnosisResponse"].take();
    }
    translate(&mut body);
    Ok(json!({ RESPONSE: body }))
}

/// Slips and reasons arrive form-encoded. Of the additional data only the reason is kept.
pub(crate) fn translate(value: &mut Value) {
    // These terminals cannot charge a card later at the lane's request, so it must not count as read.
    if value["Response"]["ErrorCondition"] == "UnreachableHost" {
        value["POIData"] = Value::Null;
    }
    if let Some(form) = value["AdditionalResponse"].as_str() {
        value["AdditionalResponse"] =
            json!(field(form, "refusalReason").or_else(|| field(form, "message")));
    }
    if let Some(form) = value["Text"]
        .as_str()
        .filter(|form| field(form, "key").is_some())
    {
        let parts: Vec<String> = ["name", "value"]
            .into_iter()
            .filter_map(|name| field(form, name))
            .collect();
        value["Text"] = json!(parts.join(" "));
    }
    match value {
        Value::Array(values) => values.iter_mut().for_each(translate),
        Value::Object(fields) => fields.values_mut().for_each(translate),
        _ => {}
    }
}

pub(crate) fn field(form: &str, name: &str) -> Option<String> {
    form_urlencoded::parse(form.as_bytes())
        .find_map(|(key, value)| (key == name).then(|| value.into_owned()))
}
