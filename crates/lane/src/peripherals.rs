//! What is plugged into a lane: the printer with its drawer, the card terminal, and the device that signs.
//!
//! None of them holds a sale up: each does what stands in the journal already.

pub mod cards;
pub mod mail;
pub mod print;
pub mod reprint_log;
pub mod signing;

use std::sync::Arc;

use crate::Core;
use crate::register::RegisterHandle;
use crate::replication::journal_mirror::JournalMirror;
use crate::start::{LaneParts, Tasks};
use cards::CardTerminalActor;
use mail::MailQueue;
use print::{Elsewhere, PrintHandle, PrintParts, PrintSpooler};
use reprint_log::ReprintLog;
use signing::{FiscalSigner, Signatures};

/// The ways to the devices.
pub struct Peripherals {
    pub terminal: Option<Arc<dyn cards::CardTerminal>>,
    pub papers: Arc<ReprintLog>,
    pub mail: Option<Arc<MailQueue>>,
    pub print: PrintHandle,
    pub elsewhere: Elsewhere,
    pub signatures: Signatures,
}

pub fn start(
    core: &Core,
    parts: &LaneParts,
    register: &RegisterHandle,
    copies: &JournalMirror,
    tasks: &mut Tasks,
) -> Peripherals {
    let (desk, trouble) = FiscalSigner::new(core.clone(), parts.signer.clone(), register.clone());
    tasks.run(desk.run());
    let signatures = Signatures {
        core: core.clone(),
        register: register.state.clone(),
        trouble,
    };
    let papers = Arc::new({
        let state = register.state.borrow();
        let last = state.register.last_receipt.as_ref();
        ReprintLog::after(state.register.reports_z, last.map(|last| last.id.clone()))
    });
    let (desk, print) = PrintSpooler::new(PrintParts {
        core: core.clone(),
        printer: parts.printer.clone(),
        register: register.clone(),
        papers: papers.clone(),
        copies: copies.watch(),
        signatures: signatures.clone(),
    });
    tasks.run(desk.run());
    let elsewhere = Elsewhere {
        core: core.clone(),
        print: print.clone(),
    };
    if parts.printer.is_some() {
        tasks.run(elsewhere.clone().follow());
    }
    if let Some(terminal) = parts.terminal.clone() {
        tasks.run(
            CardTerminalActor::new(core.clone(), terminal, register.clone(), copies.watch()).run(),
        );
    }
    let mail = parts.mailer.clone().and_then(|mailer| {
        let queue = MailQueue::open(core.clone())
            .inspect_err(|error| tracing::error!(%error, "no e-mail can be sent"))
            .ok()?;
        tasks.run(queue.clone().run(mailer));
        Some(queue)
    });
    Peripherals {
        terminal: parts.terminal.clone(),
        mail,
        papers,
        print,
        elsewhere,
        signatures,
    }
}
