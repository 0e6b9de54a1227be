//! Sends the messages in head office's outbox by email and to webhooks.
//!
//! Webhooks follow Standard Webhooks (<https://www.standardwebhooks.com/>).

use std::time::Duration;

use aws_lc_rs::hmac;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use hq::{AlertChannel, AlertDelivery, NoticeBody};
use reqwest::Url;
use serde_json::json;

use crate::address::{client_builder, is_loopback};

/// The timeout for a webhook request.
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(20);
/// The timeout for a whole attempt. It must be shorter than the outbox's lease.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(120);
const SECRET_PREFIX: &str = "whsec_";
const RECIPIENTS_MAX: usize = 50;

/// Formats a webhook's signing secret.
pub(crate) fn webhook_secret(random: [u8; 32]) -> String {
    format!("{SECRET_PREFIX}{}", BASE64.encode(random))
}

/// Checks a channel, and that a password was given if and only if it needs one.
pub(crate) fn validate(channel: &AlertChannel, has_password: bool) -> Result<(), String> {
    let needs_password = match channel {
        AlertChannel::Webhook { url, .. } => parse_url(url).map(|_| false)?,
        AlertChannel::Email { server, to } => {
            if server.server.is_empty() || !(1..=RECIPIENTS_MAX).contains(&to.len()) {
                return Err(format!(
                    "give a mail server and 1 to {RECIPIENTS_MAX} recipients"
                ));
            }
            for address in to.iter().chain([&server.from]) {
                if !smtp::is_address(address) {
                    return Err(format!("'{address}' is not an email address"));
                }
            }
            server.validation_error().map_or(Ok(()), Err)?;
            !server.user.is_empty()
        }
    };
    match (needs_password, has_password) {
        (true, false) => {
            Err("give the mail password: it is not kept when the settings change".into())
        }
        (false, true) => Err("only a mail server with a user name takes a password".into()),
        _ => Ok(()),
    }
}

fn parse_url(text: &str) -> Result<Url, String> {
    Url::parse(text)
        .ok()
        .filter(|url| url.scheme() == "https" || (url.scheme() == "http" && is_loopback(url)))
        .filter(|url| url.username().is_empty() && url.password().is_none())
        .ok_or_else(|| "a webhook needs an https:// URL without a user name or password".to_owned())
}

/// Makes one attempt to send a message. The error is safe to store and to show.
pub async fn send_alert(delivery: &AlertDelivery, now_ms: u64) -> Result<(), String> {
    let attempt = async {
        match &delivery.channel {
            AlertChannel::Webhook { url, .. } => post(url, delivery, now_ms).await,
            AlertChannel::Email { server, to } => {
                let sent = smtp::send(server, delivery.secret.clone(), mail(to, delivery)).await;
                sent.map_err(|error| error.to_string())
            }
        }
    };
    let outcome = tokio::time::timeout(ATTEMPT_TIMEOUT, attempt).await;
    outcome.unwrap_or_else(|_| Err("the receiver did not respond in time".to_owned()))
}

fn signature(secret: &str, id: &str, timestamp: u64, body: &str) -> Result<String, String> {
    let key = secret
        .strip_prefix(SECRET_PREFIX)
        .and_then(|key| BASE64.decode(key).ok())
        .ok_or("the signing secret is damaged: save the destination again")?;
    let content = format!("{id}.{timestamp}.{body}");
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), content.as_bytes());
    Ok(format!("v1,{}", BASE64.encode(tag)))
}

async fn post(url: &str, delivery: &AlertDelivery, now_ms: u64) -> Result<(), String> {
    // A URL can hold a secret, so it is left out of errors.
    // The URL may contain a secret.
    let describe = |error: reqwest::Error| crate::link::error_chain(&error.without_url());
    let url = parse_url(url)?;
    let client = client_builder(&url)
        .timeout(WEBHOOK_TIMEOUT)
        .build()
        .map_err(describe)?;
    let at = jiff::Timestamp::from_millisecond(delivery.notice.at_ms.cast_signed());
    let mut body = json!(delivery.notice.body);
    body["timestamp"] = json!(at.unwrap_or_default().to_string());
    let body = body.to_string();
    let timestamp = now_ms / 1000;
    let signature = signature(&delivery.secret, &delivery.id, timestamp, &body)?;
    let request = client
        .post(url)
        .header("content-type", "application/json")
        .header("webhook-id", &delivery.id)
        .header("webhook-timestamp", timestamp)
        .header("webhook-signature", signature);
    let status = request.body(body).send().await.map_err(describe)?.status();
    if status.is_success() {
        Ok(())
    } else {
        Err(format!("the receiver answered {status}"))
    }
}

/// Returns the subject and text of an email.
fn compose(body: &NoticeBody) -> (String, String) {
    match body {
        NoticeBody::Raised { alert } => {
            let mut text = format!("{}\n\n{}\n", alert.message, alert.details.join("\n"));
            if alert.stores.len() > alert.details.len() {
                text += &format!("And {} more.\n", alert.stores.len() - alert.details.len());
            }
            (alert.message.clone(), text)
        }
        NoticeBody::Cleared { message, alert } => {
            let text = format!("{message}\n\nThis ends the alert: {}\n", alert.message);
            (message.clone(), text)
        }
        NoticeBody::Saved { name } => (
            "Head office will send alerts to this address.".to_owned(),
            format!("This is a test of the alert destination '{name}'.\n"),
        ),
        // This was queued while the destination was still a webhook.
        NoticeBody::FeedsGrown { feeds } => (
            "Head office's feeds have new entries.".to_owned(),
            Vec::from_iter(feeds.iter().map(|feed| feed.name())).join("\n"),
        ),
    }
}

fn mail(to: &[String], delivery: &AlertDelivery) -> smtp::Mail {
    let (subject, text) = compose(&delivery.notice.body);
    smtp::Mail {
        id: delivery.id.clone(),
        sender_name: "Head office".to_owned(),
        to: to.to_vec(),
        subject,
        text,
        html: None,
        attachments: Vec::new(),
    }
}
