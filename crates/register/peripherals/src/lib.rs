//! A lane's peripherals: the printer with its cash drawer, the card terminal and the mail queue.
//!
//! No device blocks a sale, because devices act only on events that are already in the journal.

mod cards;
mod mail;
mod messages;
mod print;
mod register;
mod reprint_log;
mod store_day;

use std::sync::Arc;

use providers::{SharedClock, SharedDisk, SharedNetwork};
use replica::{Identity, LaneTimeouts, ReplicaWatch, RpcClient, Tasks, TentativeReader};
use storage::{CustomerDb, Journal, StateReader};

pub use ::cards::{CardTerminal, DeliveryState};
pub use mail::{Email, EmailAttachment, MailError, MailQueue, Mailer};
pub use print::{
    PrintFailure, PrintHandle, PrintProgress, PrintRedirector, PrintRequestError, ReceiptPrinter,
    RedirectError, RedirectedJobs, attachment_document, receipt_document, report_names,
    z_report_document,
};
pub use register::{CardPayments, LaneEvent, RegisterLink, RegisterState};
pub use reprint_log::ReprintLog;
pub use store_day::{LaneDayData, StoreDay};

use print::PrintSpooler;

/// The lane's services that the peripherals use. Clones refer to the same services.
#[derive(Clone)]
pub struct Services {
    pub identity: Arc<Identity>,
    pub clock: SharedClock,
    pub network: SharedNetwork,
    pub disk: SharedDisk,
    pub journal: Journal,
    pub state: StateReader,
    pub tentative: TentativeReader,
    pub customers: CustomerDb,
    pub rpc: Arc<RpcClient>,
    pub replicas: ReplicaWatch,
    pub timeouts: Arc<LaneTimeouts>,
}

/// Handles to the lane's devices.
pub struct Peripherals {
    pub reprint_log: Arc<ReprintLog>,
    pub mail: Option<Arc<MailQueue>>,
    pub print: PrintHandle,
    pub redirector: PrintRedirector,
}

pub fn start(
    services: &Services,
    mailer: Option<Arc<dyn Mailer>>,
    register: &RegisterLink,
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

    let (actor, print) = PrintSpooler::new(services, register, reprint_log.clone());
    tasks.spawn(actor.run());
    let redirector = PrintRedirector {
        services: services.clone(),
        print: print.clone(),
    };
    tasks.spawn(redirector.clone().run(register.printer.clone()));

    tasks.spawn(cards::run(services.clone(), register.clone()));

    let mail = mailer.and_then(|mailer| {
        let queue = MailQueue::open(services.clone())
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
