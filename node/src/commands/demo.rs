//! `lanemesh demo`: runs a demo store on this machine.

use demo::DemoArgs;
use tokio::sync::watch;
use ui::DemoEmployee;

use crate::report::Report;

pub async fn run(args: &DemoArgs, json: bool) -> anyhow::Result<Report> {
    let outcome = demo::run(args, json, stop_requests()).await?;
    Ok(Report::from_check(
        outcome.totals_match,
        outcome.text,
        outcome.json,
    ))
}

/// Returns a channel that counts Ctrl-C presses and termination signals.
fn stop_requests() -> watch::Receiver<u32> {
    let (sender, receiver) = watch::channel(0);
    tokio::spawn(async move {
        loop {
            super::shutdown_requested().await;
            sender.send_modify(|count| *count += 1);
        }
    });
    receiver
}

/// Returns the logins that the demo's window lists on its sign-in screen.
pub fn employees() -> Vec<DemoEmployee> {
    demo::employees()
        .into_iter()
        .map(|person| DemoEmployee {
            id: person.number,
            name: person.name,
            role: person.role,
            pin: person.pin,
        })
        .collect()
}
