//! `lanemesh hq`: runs head office until it is stopped, or manages a running one.

mod access;
mod alerts;
mod connection;
mod copy;
mod enroll;
mod health;
mod publications;
mod publish;
mod settlement;
mod stock;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use hq_http::{HqConfig, TlsMode, serve};
use serde_json::json;

use crate::production::{log_to_files, restart_on_panic, stop_restarting};
use crate::report::Report;
pub use connection::HqConnection;
use publish::PublishArgs;

#[derive(Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct HqArgs {
    #[command(subcommand)]
    command: Option<HqCommand>,
    /// The data directory for head office.
    #[arg(required = true)]
    dir: Option<PathBuf>,
    /// The address and port to listen on.
    #[arg(long, default_value = "127.0.0.1:7800")]
    listen: SocketAddr,
    /// The URL of a PostgreSQL database to use instead of SQLite. The password can be in PGPASSWORD.
    #[arg(long, value_name = "URL")]
    database: Option<String>,
    /// The URL at which stores reach head office. Enrollment codes contain it [default: the listening address].
    #[arg(long, value_name = "URL")]
    public_url: Option<String>,
    /// Use TLS even on a loopback address. On any other address, head office always uses TLS.
    #[arg(long)]
    tls: bool,
    /// The PEM file of a certificate chain to present instead of head office's own certificate.
    #[arg(long, value_name = "FILE", requires = "tls_key")]
    tls_cert: Option<PathBuf>,
    /// The PEM file of the certificate's private key.
    #[arg(long, value_name = "FILE", requires = "tls_cert")]
    tls_key: Option<PathBuf>,
    /// A file with the HMAC key of the card provider's webhook, which reports the results of offline card payments.
    #[arg(long, value_name = "FILE", alias = "adyen-key")]
    webhook_key: Option<PathBuf>,
    /// The maximum number of open connections. It is lowered if the open-file limit requires that.
    #[arg(
        long,
        value_name = "COUNT",
        default_value_t = HqConfig::CONNECTIONS_MAX_DEFAULT,
        value_parser = clap::builder::RangedU64ValueParser::<usize>::new().range(16..=1_000_000),
    )]
    max_connections: usize,
    /// Exit when stdin is closed. Use this when running head office as a child process.
    #[arg(long, hide = true)]
    until_stdin_closes: bool,
}

#[derive(Subcommand)]
pub enum HqCommand {
    /// Show which stores are reporting, and the health of their lanes.
    Status(health::HqStatusArgs),
    /// Show whether head office has everything that each store did on a day.
    Days(health::HqDaysArgs),
    /// Show the gift card balances and points that stores have exchanged, and who owes whom.
    Settlement(HqConnection),
    /// List alerts, and manage where they are sent.
    Alerts(Box<alerts::HqAlertsArgs>),
    /// Print a one-time code with which a store enrolls.
    Enroll(enroll::HqEnrollArgs),
    /// List the keys of a store's lanes.
    Keys(enroll::HqKeysArgs),
    /// Permanently revoke a lane's key, or a whole store.
    Revoke(enroll::HqRevokeArgs),
    /// Publish items, prices, people, taxes, promotions or settings to the stores.
    Publish(Box<PublishArgs>),
    /// List publications and each store's progress in applying them.
    Publications(HqConnection),
    /// Withdraw a publication, so that the stores return to the previous values.
    Withdraw(publications::HqWithdrawArgs),
    /// Move a store to a region.
    Region(publications::HqRegionArgs),
    /// Show an item's stock in each store.
    Stock(stock::HqStockArgs),
    /// List the transfers of stock between stores.
    Transfers(stock::HqTransfersArgs),
    /// Divide a warehouse's stock among stores by their sales, and request the transfers.
    Allocate(stock::HqAllocateArgs),
    /// Add, list and remove the accounts of operators.
    #[command(subcommand)]
    User(access::HqUserCommand),
    /// Create, list and revoke tokens for programs.
    #[command(subcommand)]
    Token(access::HqTokenCommand),
    /// Sign in to head office, so that later commands need no address or token.
    Login(access::HqLoginArgs),
    /// Print a link that opens the back office on this machine, signed in as an administrator.
    Link {
        /// The data directory of the running head office.
        #[arg(long, value_name = "DIR")]
        dir: PathBuf,
    },
    /// End the session that `login` started.
    Logout,
    /// Show who changed what at head office.
    Audit(access::HqAuditArgs),
    /// Copy the database to a new directory, while head office keeps running.
    Backup(copy::HqBackupArgs),
    /// Copy a backup to a new data directory or an empty PostgreSQL database.
    Restore(copy::HqBackupArgs),
    /// Move the database from SQLite to PostgreSQL. If it is interrupted, run it again to resume.
    Move(copy::HqMoveArgs),
    /// Print the SQL that distributes the tables across a Citus cluster.
    Citus,
}

pub fn run(args: &HqArgs, json: bool) -> Result<Report> {
    let Some(command) = &args.command else {
        let dir = args.dir.as_ref().expect("the parser requires a directory");
        return serve_until_stopped(args, dir, json);
    };

    match command {
        HqCommand::Status(args) => health::status(args),
        HqCommand::Days(args) => health::days(args),
        HqCommand::Settlement(office) => settlement::run(office),
        HqCommand::Alerts(args) => alerts::run(args),
        HqCommand::Enroll(args) => enroll::enroll(args),
        HqCommand::Keys(args) => enroll::keys(args),
        HqCommand::Revoke(args) => enroll::revoke(args),
        HqCommand::Publish(args) => publish::publish(args),
        HqCommand::Publications(office) => publications::list(office),
        HqCommand::Withdraw(args) => publications::withdraw(args),
        HqCommand::Region(args) => publications::region(args),
        HqCommand::Stock(args) => stock::stock(args),
        HqCommand::Transfers(args) => stock::transfers(args),
        HqCommand::Allocate(args) => stock::allocate(args),
        HqCommand::User(command) => access::user(command),
        HqCommand::Token(command) => access::token(command),
        HqCommand::Login(args) => access::login(args),
        HqCommand::Link { dir } => link(dir),
        HqCommand::Logout => access::logout(),
        HqCommand::Audit(args) => access::audit(args),
        HqCommand::Backup(args) => copy::backup(args),
        HqCommand::Restore(args) => copy::restore(args),
        HqCommand::Move(args) => copy::move_to_postgres(args),
        HqCommand::Citus => Ok(copy::citus()),
    }
}

fn link(dir: &Path) -> Result<Report> {
    let client = hq_http::OperatorClient::local(dir)?;
    let url = super::runtime()?.block_on(client.office_link())?;
    Ok(Report::ok(&url, json!({ "url": url })))
}

/// Returns a verifier from the first provider that accepts the keys in a file.
fn read_webhook_keys(file: &Path) -> Result<cards::WebhookVerifier> {
    let read = || {
        let text = std::fs::read_to_string(file)?;
        let attempts = card_providers::webhooks().map(|webhook| (webhook.read_keys)(&text));
        let keys = attempts
            .reduce(Result::or)
            .context("no card provider sends webhooks")?;
        keys.map_err(anyhow::Error::msg)
    };
    read().with_context(|| format!("cannot use the key in {}", file.display()))
}

fn config(args: &HqArgs, dir: &Path) -> Result<HqConfig> {
    let tls = match args.tls_cert.clone().zip(args.tls_key.clone()) {
        Some((certificate, key)) => TlsMode::Files { certificate, key },
        None if args.tls => TlsMode::Pinned,
        None => TlsMode::Auto,
    };
    Ok(HqConfig {
        card_webhook: args
            .webhook_key
            .as_deref()
            .map(read_webhook_keys)
            .transpose()?,
        database: args.database.clone(),
        tls,
        public_url: args.public_url.clone(),
        connections_max: args.max_connections,
        pages: Some(office_hq::pages),
        ..HqConfig::new(dir, args.listen)
    })
}

fn serve_until_stopped(args: &HqArgs, dir: &Path, json: bool) -> Result<Report> {
    if args.until_stdin_closes {
        super::shut_down_on_stdin_eof();
    }
    let config = config(args, dir)?;
    restart_on_panic();
    let _log = log_to_files(dir, "hq");
    super::block_on(async {
        // This installs the signal handlers before head office announces itself.
        let mut shutdown = std::pin::pin!(super::shutdown_requested());
        let running = tokio::select! {
            biased;
            () = &mut shutdown => return Ok(Report::done("Closed.")),
            running = serve(config) => running?,
        };

        let url = running.url();
        if json {
            eprintln!("{}", json!({ "running": true, "url": url }));
        } else {
            eprintln!(
                "Head office is running on {url}. To open its pages in a browser and add a store, run \
                 `lanemesh hq link --dir {}`. Press Ctrl-C to stop.",
                dir.display(),
            );
        }
        if let Some(note) = running.quarantined() {
            eprintln!("{note}");
        }
        shutdown.await;
        running.shutdown().await;
        stop_restarting();
        Ok(Report::done("Closed."))
    })
}
