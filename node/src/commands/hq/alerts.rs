//! `lanemesh hq alerts`: lists alerts, and manages where they are sent.

use std::path::PathBuf;

use ::hq::{AlertChannel, ChainAlert, DestinationSummary};
use anyhow::Result;
use clap::{Args, Subcommand};
use serde_json::{Value, json};

use super::HqConnection;
use crate::commands::join_lines;
use crate::report::Report;

#[derive(Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct HqAlertsArgs {
    #[command(subcommand)]
    command: Option<AlertsCommand>,
    #[command(flatten)]
    office: HqConnection,
    /// Include alerts that have ended.
    #[arg(long)]
    all: bool,
}

#[derive(Subcommand)]
enum AlertsCommand {
    /// Send alerts by email.
    Email(EmailArgs),
    /// Send alerts to a webhook, and print its signing secret.
    Webhook {
        #[command(flatten)]
        destination: DestinationArgs,
        /// The URL to post to.
        #[arg(long)]
        url: String,
        /// Also announce when this feed grows. Can be repeated.
        #[arg(long, value_parser = ["receipts", "stock", "customers", "exceptions"])]
        feed: Vec<String>,
    },
    /// List the destinations and their undelivered messages.
    Destinations(HqConnection),
    /// Stop sending alerts to a destination.
    Remove {
        /// The destination's name.
        #[arg(value_parser = parse_name)]
        name: String,
        #[command(flatten)]
        office: HqConnection,
    },
}

#[derive(Args)]
struct DestinationArgs {
    /// A name for the destination. An existing destination with this name is replaced.
    #[arg(value_parser = parse_name)]
    name: String,
    /// Send only the alerts about this region.
    #[arg(long)]
    region: Option<String>,
    #[command(flatten)]
    office: HqConnection,
}

#[derive(Args)]
struct EmailArgs {
    #[command(flatten)]
    destination: DestinationArgs,
    /// An address to send alerts to. Can be repeated.
    #[arg(long, value_name = "ADDRESS", required = true)]
    recipient: Vec<String>,
    /// The sender's address.
    #[arg(long, value_name = "ADDRESS")]
    from: String,
    /// The mail server's host name.
    #[arg(long, value_name = "HOST")]
    server: String,
    /// The mail server's port [default: the standard port for the type of encryption].
    #[arg(long)]
    port: Option<u16>,
    /// The type of encryption.
    #[arg(long, default_value = "starttls", value_parser = ["starttls", "tls", "none"])]
    security: String,
    /// The user name for the mail server.
    #[arg(long, requires = "password_file")]
    user: Option<String>,
    /// A file whose first line is the password for the mail server.
    #[arg(long, value_name = "FILE", requires = "user")]
    password_file: Option<PathBuf>,
}

/// Accepts only names that can be part of a URL's path.
fn parse_name(text: &str) -> Result<String, &'static str> {
    let is_valid = text
        .chars()
        .all(|it| it.is_ascii_alphanumeric() || it == '-');
    let name = (is_valid && !text.is_empty()).then(|| text.to_owned());
    name.ok_or("use only letters, digits and hyphens")
}

pub fn run(args: &HqAlertsArgs) -> Result<Report> {
    match &args.command {
        None => list(args),
        Some(AlertsCommand::Email(args)) => save_email(args),
        Some(AlertsCommand::Webhook {
            destination,
            url,
            feed,
        }) => save(
            destination,
            json!({ "webhook": { "url": url, "feeds": feed } }),
            None,
        ),
        Some(AlertsCommand::Destinations(office)) => destinations(office),
        Some(AlertsCommand::Remove { name, office }) => {
            super::access::delete(office, "/v1/alert-destinations", name)?;
            Ok(Report::done(format!("Removed {name}.")))
        }
    }
}

fn list(args: &HqAlertsArgs) -> Result<Report> {
    let path = format!("/v1/alerts?all={}", args.all);
    let alerts: Vec<ChainAlert> = args.office.list(&path)?;
    let mut lines = Vec::new();
    for alert in &alerts {
        let state = match (alert.ended_ms, alert.stores.len() - alert.remaining.len()) {
            (Some(_), _) => " (ended)".to_owned(),
            (None, 0) => String::new(),
            (None, recovered) => format!(" ({recovered} recovered)"),
        };
        lines.push(format!("{}. {}{state}", alert.id, alert.message));
        lines.extend(alert.details.iter().map(|detail| format!("   {detail}")));
    }
    let text = join_lines(lines, "No alerts.");
    Ok(Report::ok(text, json!({ "alerts": alerts })))
}

fn save_email(args: &EmailArgs) -> Result<Report> {
    let file = args
        .password_file
        .as_ref()
        .map(|file| crate::commands::read_secret(file, "password"));
    let file = file.transpose()?;
    let server = json!({
        "server": args.server,
        "port": args.port.unwrap_or(0),
        "security": args.security,
        "from": args.from,
        "user": args.user.as_deref().unwrap_or_default(),
    });
    let channel = json!({ "email": { "server": server, "to": args.recipient } });
    save(
        &args.destination,
        channel,
        file.as_ref().and_then(|text| text.lines().next()),
    )
}

fn save(args: &DestinationArgs, channel: Value, password: Option<&str>) -> Result<Report> {
    let path = format!("/v1/alert-destinations/{}", args.name);
    let body = json!({ "channel": channel, "region": args.region, "password": password });
    let saved: Value = args
        .office
        .run(async |client| Ok(client.put(&path, &body).await?))?;
    let mut text = format!("Saved {}. A test message is on its way.", args.name);
    if let Some(secret) = saved["secret"].as_str() {
        text +=
            &format!("\nVerify its messages with this secret, which is not shown again: {secret}");
    }
    Ok(Report::ok(text, json!({ "secret": saved["secret"] })))
}

fn destinations(office: &HqConnection) -> Result<Report> {
    let all: Vec<DestinationSummary> = office.list("/v1/alert-destinations")?;
    let mut lines = Vec::new();
    for it in &all {
        let target = match &it.destination.channel {
            AlertChannel::Email { to, .. } => to.join(", "),
            AlertChannel::Webhook { url, .. } => url.clone(),
        };
        let region = it.destination.region.as_deref().unwrap_or("all regions");
        lines.push(format!(
            "{}: {target} ({region}), {} queued, {} dropped",
            it.name, it.queued, it.dropped
        ));
        lines.extend(
            it.error
                .iter()
                .map(|it| format!("  The last attempt failed: {it}")),
        );
    }
    let text = join_lines(
        lines,
        "No destinations. Add one with `lanemesh hq alerts email` or `webhook`.",
    );
    Ok(Report::ok(text, json!({ "destinations": all })))
}
