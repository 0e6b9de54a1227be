//! One module per `lanemesh` subcommand.

pub mod access;
pub mod backup;
pub mod demo;
pub mod diagnose;
pub mod employee;
pub mod enroll;
pub mod exceptions;
pub mod gift_cards;
pub mod hq;
pub mod import;
pub mod invite;
pub mod join;
pub mod lane;
pub mod office;
pub mod pin;
pub mod printer;
pub mod promotions;
pub mod recover;
pub mod restore;
pub mod retire;
pub mod scale;
pub mod schema;
pub mod status;
pub mod store;
pub mod stripe;
pub mod terminal;
pub mod verify;
pub mod window;

use std::io::IsTerminal;
use std::sync::OnceLock;

use anyhow::{Context, Result};
use tokio::runtime::Runtime;
use tokio::sync::watch;

/// Rejects a name that contains card data. Names are journaled, and someone may have swiped a card into the
/// input.
fn reject_card_data(name: &str) -> Result<()> {
    anyhow::ensure!(
        !catalog::contains_card_data(name),
        "that name looks like a payment card number, which is never stored: choose another"
    );
    Ok(())
}

/// Reads a file that holds a secret. `name` says which one, such as "password".
fn read_secret(file: &std::path::Path, name: &str) -> Result<String> {
    std::fs::read_to_string(file)
        .with_context(|| format!("cannot read the {name} from {}", file.display()))
}

/// Returns whether someone at a terminal can answer a prompt.
fn is_interactive() -> bool {
    std::io::stdin().is_terminal()
}

/// Asks a question on stderr, and returns the answer.
fn prompt(question: &str) -> Result<String> {
    eprint!("{question} ");
    let mut line = String::new();
    std::io::stdin().read_line(&mut line)?;
    Ok(line.trim().to_owned())
}

fn is_confirmed(summary: &str, question: &str) -> Result<bool> {
    Ok(prompt(&format!("{summary}\n{question} [y/N]"))?.starts_with(['y', 'Y']))
}

fn join_lines(lines: impl IntoIterator<Item = String>, if_empty: &str) -> String {
    let text = Vec::from_iter(lines).join("\n");
    if text.is_empty() {
        if_empty.to_owned()
    } else {
        text
    }
}

pub fn runtime() -> Result<Runtime> {
    Runtime::new().context("cannot start the async runtime")
}

/// Runs a command on a new runtime.
pub fn block_on<T>(command: impl Future<Output = Result<T>>) -> Result<T> {
    runtime()?.block_on(command)
}

/// Becomes true when stdin is closed. Only initialized after [`shut_down_on_stdin_eof`] has been called.
static STDIN_ENDED: OnceLock<watch::Receiver<bool>> = OnceLock::new();

/// Makes [`shutdown_requested`] also complete when stdin is closed, so that this process shuts down cleanly
/// if its parent dies.
pub fn shut_down_on_stdin_eof() {
    let (ended, seen) = watch::channel(false);
    if STDIN_ENDED.set(seen).is_err() {
        return;
    }
    // Use a dedicated thread, because a blocked read would prevent a runtime from shutting down.
    std::thread::spawn(move || {
        // Discard the input. A read error also counts as the end of input.
        let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
        ended.send_replace(true);
    });
}

async fn stdin_ended() {
    match STDIN_ENDED.get() {
        // The reader thread owns the sender, so a closed channel also means that stdin has ended.
        Some(ended) => drop(ended.clone().wait_for(|ended| *ended).await),
        None => std::future::pending().await,
    }
}

/// Completes on Ctrl-C or SIGTERM. Also completes when stdin is closed, if [`shut_down_on_stdin_eof`] was
/// called.
pub async fn shutdown_requested() {
    tokio::select! {
        () = platform::signals::stop_requested() => {}
        () = stdin_ended() => {}
    }
}
