//! The devices attached to a lane: the printer with its cash drawer, and the card terminal.
//!
//! No device blocks a sale, because devices act only on events that are already in the journal.

pub mod attached;
pub mod cards;
pub mod mail;
pub mod print;
pub mod reprint_log;

use std::sync::Arc;

use crate::Core;
use crate::register::RegisterHandle;
use crate::start::LaneDeps;
use mail::MailQueue;
use print::{PrintHandle, PrintRedirector, PrintSpooler, SpoolerDeps};
use replica::Tasks;
use reprint_log::ReprintLog;

/// Handles to the lane's devices.
pub struct Peripherals {
    pub reprint_log: Arc<ReprintLog>,
    pub mail: Option<Arc<MailQueue>>,
    pub print: PrintHandle,
    pub redirector: PrintRedirector,
}

pub fn start(
    core: &Core,
    parts: &LaneDeps,
    register: &RegisterHandle,
    tasks: &mut Tasks,
) -> Peripherals {
    let reprint_log = Arc::new({
        let state = register.state.borrow();
        let last = state.register.last_receipt.as_ref();
        ReprintLog::new(
            state.register.reports_z,
            last.map(|last| last.id.to_string()),
        )
    });
    let (actor, print) = PrintSpooler::new(SpoolerDeps {
        core: core.clone(),
        register: register.clone(),
        reprint_log: reprint_log.clone(),
        replicas: core.replica.replica_watch(),
    });
    tasks.spawn(actor.run());
    let redirector = PrintRedirector {
        core: core.clone(),
        print: print.clone(),
    };
    tasks.spawn(
        redirector
            .clone()
            .run(register.sources.devices.printer.subscribe()),
    );
    tasks.spawn(cards::run(
        core.clone(),
        register.clone(),
        core.replica.replica_watch(),
    ));
    let mail = parts.mailer.clone().and_then(|mailer| {
        let queue = MailQueue::open(core.clone())
            .inspect_err(|error| tracing::error!(%error, "failed to open the email queue"))
            .ok()?;
        tasks.spawn(queue.clone().run(mailer));
        tasks.spawn(queue.clone().drop_erased());
        Some(queue)
    });
    Peripherals {
        mail,
        reprint_log,
        print,
        redirector,
    }
}
