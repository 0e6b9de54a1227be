//! A running lane: everything a register does, written against the provider traits.
//!
//! This crate does not use tokio's clock, libp2p, SQLite or mDNS directly. `production` supplies those, and a
//! simulator can supply replacements.

mod access;
mod backups;
mod changes;
mod checkout;
mod customers;
mod decisions;
mod flight;
mod guesses;
mod head_office;
mod items;
mod monitoring;
mod peer_requests;
mod photos;
mod receipts;
mod register;
mod reports;
mod routing;
mod shared;
mod start;
mod stock;
mod store;

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use providers::Providers;
use replica::Tasks;
use tokio::sync::watch;

use access::AccessControl;
use backups::Backups;
use changes::Changes;
use checkout::Checkout;
use customers::Customers;
use decisions::Decisions;
use items::Items;
use monitoring::Monitoring;
use receipts::Receipts;
use reports::Reports;
use stock::Stock;

pub use access::forms::BrowserForm;
pub use access::sessions::{
    AccessCall, AccessReply, OFFICE_SESSION_MS, OfficeUser, PairedDevice, PhoneAccessPlan,
};
pub use access::{Authorization, Caller, Origin};
pub use admin::ItemIndex;
pub use backups::{
    BackupMedia, BackupRecords, add_backup_destination, back_up_stopped_lane, create_recovery_key,
    prepare_backup_destination, restore_store,
};
pub use changes::forms::format_change_id;
pub use changes::setup::validate_new_store;
pub use consensus::{ConsensusError, LogLimits};
pub use decisions::DecisionError;
pub use head_office::joining::JoinReview;
pub use head_office::publications::publication_edits;
pub use peripherals::{
    CardTerminal, DeliveryState, Email, MailError, Mailer, PrintFailure, PrintHandle,
    PrintProgress, PrintRequestError, ReceiptPrinter, RedirectError, RedirectedJobs, StoreDay,
    receipt_document,
};
pub use register::needs::Scale;
pub use register::queries::LaneQueries;
pub use register::{LaneEvent, PinCheck, PinHash};
pub use replica::{
    EnrollAttempt, EnrollError, HqConnector, INVITATION_MINUTES, Identity, IdentityError,
    InvitationCode, JoinDeps, JoinError, LANE_FILE, LaneError, LaneTimeouts, MembershipFault,
    ProposeFailure, RestoreDeps, RestoreError, appoint_successor, check_restorable,
    discard_unfinished_restore, doubt_identity, is_identity_doubted, is_repair_pending, join,
    reset_for_rejoin, sign_before_rejoin,
};
pub use reports::{XReport, ZReport};
pub use shared::Answer;
pub use start::LaneDeps;
pub use store::edits::EditError;
pub use store::{Store, validation};

/// How long a restart waits for the current sale to end. The cart survives it either way.
const SALE_TIMEOUT: Duration = Duration::from_secs(10);

/// A running lane, which consists of its services. Cloning returns another handle to the same lane.
#[derive(Clone)]
pub struct Lane {
    pub store: Arc<Store>,
    pub access: Arc<AccessControl>,
    pub checkout: Arc<Checkout>,
    pub items: Arc<Items>,
    pub customers: Arc<Customers>,
    pub receipts: Arc<Receipts>,
    pub reports: Arc<Reports>,
    pub stock: Arc<Stock>,
    pub changes: Arc<Changes>,
    pub decisions: Arc<Decisions>,
    pub backups: Arc<Backups>,
    pub monitoring: Arc<Monitoring>,
    providers: Providers,
    closing: watch::Sender<bool>,
    tasks: Tasks,
}

impl Lane {
    pub fn providers(&self) -> &Providers {
        &self.providers
    }

    /// Shuts down cleanly. This takes a fraction of a second if the store and head office are reachable.
    pub fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let core = &self.store.core;
            self.closing.send_replace(true);
            core.flight.record(recording::FlightEvent::Closed);

            core.replica.leave().await;
            backups::finish(core, &self.backups.service).await;
            core.flight.finish().await;

            self.tasks.abort_all();
            let has_register_finished = self.store.register.state.has_changed().is_err();
            core.replica.close(has_register_finished);
        })
    }

    /// Completes with the reason once the lane has to be closed and started again.
    pub fn restart_needed(&self) -> BoxFuture<'_, String> {
        Box::pin(async move {
            let core = &self.store.core;
            let reason = core.replica.restart_needed().await;
            if is_identity_doubted(&self.providers.disk) {
                return reason;
            }

            let mut register = self.store.register.state.clone();
            let is_idle = register.wait_for(|state| !state.register.has_sale());
            drop(core.timeout(SALE_TIMEOUT, is_idle).await);
            reason
        })
    }
}
