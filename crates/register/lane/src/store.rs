//! The data that every service works on: the store's state as this lane knows it, and this lane's journal.

pub mod audit_trail;
pub mod edits;
pub mod metrics;
pub mod prices;
mod refusals;
pub mod sample_marker;
pub mod validation;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use admin::Actor;
use api::{LaneProblem, LaneView};
use catalog::{BookVersion, CustomerId, Employee, EmployeeId, RecordId, Reference};
use consensus::RaftStatus;
use futures::future::BoxFuture;
use ledger::{
    AuditAction, Credential, CredentialHolder, Edit, LaneId, LoggedChangeSet, Outcome, Proposal,
    Seq, StoreView, TableError, Tables,
};
use model::{Refusal, Share};
use peripherals::LaneEvent;
use replica::{Identity, LaneError, MANAGER_TIMEOUT, ProposeFailure};
use storage::Journal;
use tokio::sync::{broadcast, watch};

use crate::register::handle::RegisterHandle;
use crate::register::needs::TENDER_WAIT_MAX;
use crate::register::queries::LaneQueries;
use crate::shared::{Answer, Core};
use edits::EditError;
use metrics::CommandMetrics;
use prices::PriceQueries;

/// How long a response waits for the view to catch up with the register.
const VIEW_TIMEOUT: Duration = Duration::from_secs(2);
/// The number of items read at a time, so that searching a large catalog does not block other tasks for long.
pub const PAGE_SIZE: usize = 1000;

/// Reads the store's state and writes to this lane's journal. It checks no permits.
pub struct Store {
    pub(crate) core: Core,
    pub(crate) register: RegisterHandle,
    pub(crate) view: watch::Receiver<Arc<LaneView>>,
    pub(crate) committed_seq: watch::Receiver<Seq>,
    pub(crate) prices: PriceQueries,
    pub(crate) metrics: CommandMetrics,
}

impl Store {
    pub fn identity(&self) -> &Identity {
        &self.core.identity
    }

    /// Subscribes to the view that the window displays.
    pub fn view(&self) -> watch::Receiver<Arc<LaneView>> {
        self.view.clone()
    }

    /// Returns the latest view without waiting.
    pub fn current_view(&self) -> Arc<LaneView> {
        self.view.borrow().clone()
    }

    /// Returns the view once it includes every entry that was durable at the time of the call
    /// (read-your-writes). If that takes longer than `VIEW_TIMEOUT`, returns the current view instead.
    pub async fn fresh_view(&self) -> Arc<LaneView> {
        let seq = self.register.state.borrow().seq;
        let mut view = self.view();
        let shown = view.wait_for(|view| view.status.journal_seq >= seq);
        drop(self.core.timeout(VIEW_TIMEOUT, shown).await);
        view.borrow().clone()
    }

    /// Subscribes to events as they become durable on this lane.
    pub fn subscribe_events(&self) -> broadcast::Receiver<Arc<LaneEvent>> {
        self.register.events.subscribe()
    }

    /// Reads the committed state, as far as this lane has applied it.
    pub fn read_committed<T>(
        &self,
        read: impl FnOnce(&dyn Tables) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        Ok(self.core.state.read(read)??)
    }

    /// Reads the tentative state. Use this for reference data, so that edits take effect without a quorum.
    pub fn read_tentative<T>(
        &self,
        read: impl FnOnce(&dyn Tables) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        Ok(self.core.tentative.read(|tables| read(tables))??)
    }

    /// Like [`Self::read_committed`], for typed queries.
    pub fn view_committed<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        Ok(self.core.state.view(read)?)
    }

    /// Like [`Self::read_tentative`], for typed queries.
    pub fn view_tentative<T>(
        &self,
        read: impl FnOnce(&StoreView<'_>) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        Ok(self.core.tentative.view(read)?)
    }

    /// Returns the store's tentative settings.
    pub fn settings(&self) -> Result<Arc<catalog::Settings>, LaneError> {
        Ok(self.core.tentative.settings()?)
    }

    /// Queries the tentative state: the committed state plus the local journal entries that are not yet
    /// committed.
    pub fn query<T>(
        &self,
        query: impl FnOnce(&LaneQueries<'_>) -> Result<T, TableError>,
    ) -> Result<T, LaneError> {
        let answer = self.core.tentative.read(|tables| {
            let queries = LaneQueries::new(tables, &self.register.sources);
            let answer = query(&queries)?;
            queries.store.check_read_errors()?;
            Ok::<_, TableError>(answer)
        });
        Ok(answer??)
    }

    /// Returns the current durable state of the register, or of the training register in training mode. This
    /// state may be slightly newer than the view.
    pub fn working_register(&self) -> model::Register {
        let state = self.register.state.borrow();
        state.register.active_register().clone()
    }

    /// Changes reference data, with or without a quorum, and returns the resulting price book version. When
    /// this returns, the change is durable and in effect on this lane, unless it has a start time.
    pub fn edit(&self, edit: Edit) -> BoxFuture<'_, Result<BookVersion, EditError>> {
        Box::pin(async move {
            let mut records = edit
                .writes
                .iter()
                .filter_map(catalog::RecordWrite::as_whole);
            if let Some(reason) = records.find_map(validation::card_data_error) {
                return Err(EditError::Refused(reason));
            }

            let version = edits::submit(&self.register, edit).await?;
            let mut view = self.view();
            let shown = view.wait_for(|view| view.status.book_version >= version.0);
            drop(self.core.timeout(VIEW_TIMEOUT, shown).await);
            Ok(version)
        })
    }

    /// Journals facts without validating them, as a lane with a bug would. Only the simulator calls this.
    #[doc(hidden)]
    pub async fn append_unchecked(&self, facts: Vec<ledger::Fact>) -> Result<Seq, String> {
        self.register.append_and_flush(facts).await
    }

    /// Commits a command through Raft.
    pub async fn propose(&self, command: &Proposal) -> Result<Outcome, ProposeFailure> {
        self.core.replica.propose(command, MANAGER_TIMEOUT).await
    }

    /// Returns this lane's current Raft status.
    pub fn raft_status(&self) -> RaftStatus {
        self.core.raft.borrow().clone()
    }

    /// Returns this lane's journal, for use in reports.
    pub fn journal(&self) -> &Journal {
        &self.core.journal
    }

    /// Waits up to `limit` for this lane's journal to be committed through `seq`, and returns the last
    /// committed sequence number. This lane may apply those entries slightly later.
    pub async fn wait_until_committed(&self, seq: Seq, limit: Duration) -> Result<Seq, LaneError> {
        let last = self.core.own_head().next_seq - 1;
        self.register.flush_signal.flush(seq.min(last));

        let mut agreed = self.committed_seq.clone();
        let mut applied = self.core.replica.watch_applied_index();
        let reached = async {
            loop {
                let reported = *agreed.borrow_and_update();
                if reported >= seq {
                    return Ok(reported);
                }
                applied.mark_unchanged();
                let committed = self.committed_seq()?;
                if committed >= seq {
                    return Ok(committed);
                }
                let changed = tokio::select! {
                    biased;
                    changed = agreed.changed() => changed,
                    changed = applied.changed() => changed,
                };
                if changed.is_err() {
                    return Ok(committed);
                }
            }
        };
        match self.core.timeout(limit, reached).await {
            Some(committed) => committed,
            None => self.committed_seq(),
        }
    }

    /// Returns the last committed sequence number in this lane's journal. It uses the leader's report or the
    /// locally applied state, whichever is further ahead.
    fn committed_seq(&self) -> Result<Seq, LaneError> {
        let lane = self.core.identity.lane;
        let agreed = *self.committed_seq.borrow();
        let applied = self.view_committed(|store| store.lane(lane))?;
        Ok(agreed.max(applied.map_or(0, |record| record.head.next_seq - 1)))
    }

    /// Asks head office about the other stores' part of a balance, on behalf of a person who is waiting.
    pub(crate) async fn look_up_in_chain(&self, resource: &model::LimitedResource) {
        let chain = &self.register.sources.chain;
        chain.look_up(resource, TENDER_WAIT_MAX).await;
    }

    pub(crate) fn employees(&self) -> Answer<Vec<Employee>> {
        Ok(self.view_tentative(|store| store.employees())?)
    }

    /// Returns the id of the employee whom a number or an exact code means. A number that several have means nobody.
    pub fn employee_id(&self, number: &EmployeeId) -> Answer<EmployeeId> {
        let (current, resolved) = self.view_tentative(|store| {
            Ok((
                store.employees_with_number(&number.0),
                (store as &dyn Reference).employee_id(&number.0),
            ))
        })?;

        match &current[..] {
            [] => Ok(resolved),
            [only] => Ok(only.id.clone()),
            several => {
                let choices = Vec::from_iter(
                    several
                        .iter()
                        .map(|one| format!("{} ({})", one.id.exact_code(), one.name)),
                );
                Err(LaneProblem::invalid(format!(
                    "Several employees have this number. Use one of: {}.",
                    choices.join(", ")
                )))
            }
        }
    }

    /// Returns the employee with this id, even if they have left.
    pub fn find_employee(&self, id: &EmployeeId) -> Answer<Employee> {
        let found = self.employees()?.into_iter().find(|one| one.id == *id);
        let employee = id.number().to_owned();
        found.ok_or_else(|| self.refusal_problem(Refusal::UnknownEmployee { employee }))
    }

    pub(crate) fn credentials(&self) -> Answer<BTreeMap<CredentialHolder, Credential>> {
        Ok(self.view_tentative(|store| store.credentials())?)
    }

    pub(crate) async fn set_credential(
        &self,
        manager: EmployeeId,
        holder: CredentialHolder,
        credential: Option<Credential>,
    ) -> Answer<()> {
        let edit = Edit {
            credentials: vec![(holder, credential)],
            ..Edit::new(manager.0, Vec::new())
        };
        self.edit(edit).await?;
        Ok(())
    }

    /// Appends an entry to the audit trail.
    pub(crate) async fn audit(&self, by: &str, action: AuditAction) -> Answer<()> {
        let written = self.register.append_audit(by, action).await;
        written.map(drop).map_err(|error| self.try_later(error))
    }

    pub(crate) async fn journal_change(&self, by: &str, what: &str, after: &str) -> Answer<()> {
        let action = AuditAction::Changed(vec![audit_trail::audited_change(
            what.to_owned(),
            None,
            Some(after),
        )]);
        self.audit(by, action).await
    }

    /// Returns the change sets that a lane has made, newest first.
    pub fn change_sets_of(&self, lane: LaneId) -> Result<Vec<LoggedChangeSet>, LaneError> {
        self.view_tentative(|store| store.change_sets_of(lane))
    }

    /// Returns the shares that this lane can spend now without asking the store.
    pub fn spendable_shares(&self) -> Vec<Share> {
        self.register.sources.reservations.shares()
    }

    /// Returns the number of reservation requests that commands have sent to the store, and the total time
    /// spent waiting for them. Both are counted since this process started.
    pub fn reservation_wait_stats(&self) -> (u64, Duration) {
        let counted = &self.register.sources.reservations.round_trips;
        *counted.lock()
    }

    /// Journals that `viewer` is about to see these customers. Call this before displaying customer data.
    pub(crate) async fn audit_customer_views(
        &self,
        viewer: &Actor,
        customers: Vec<CustomerId>,
    ) -> Answer<()> {
        // Do not journal unknown customer numbers, because they may come from a swiped payment card.
        let mut known = Vec::new();
        for number in customers {
            let found = self.query(|queries| queries.store.resolve_customer(&number))?;
            known.extend(found.map(|_| number));
        }
        if known.is_empty() {
            return Ok(());
        }

        let action = AuditAction::ViewedCustomers(known);
        self.audit(&viewer.name, action).await
    }
}
