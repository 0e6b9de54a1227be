//! Carries out a manager's decisions about the store: settles exceptions, invites and retires lanes, and enrolls
//! with head office.
//!
//! A settlement is a fact in this lane's journal, so it cannot be withdrawn once it is written. The lane therefore
//! first makes sure that the store is committing, and checks the decision against the current state.

use std::sync::Arc;

use api::{EnrollReply, LaneProblem, request};
use catalog::{EmployeeId, Role};
use i18n::enroll;
use ledger::{
    AuditAction, ChangeSource, Decision, Edit, Epoch, Fact, LaneId, Outcome, Proposal, Revocation,
    Settlement, StoreEnrollment, StoreView, TableError,
};
use model::{Pin, Refusal};
use providers::run_on_worker;
use replica::{
    EnrollAttempt, EnrollError, HqConnector, INVITATION_MINUTES, InvitationCode, LaneError,
    MANAGER_TIMEOUT, ProposeFailure,
};
use sync::HqLinkError;
use tokio::sync::watch;
use wire::HqStoreProfile;

use crate::access::{AccessControl, Caller, NO_MANAGER_AUTHOR, any_manager};
use crate::changes::Changes;
use crate::head_office::enrollment::{has_remote_lanes, lane_keys};
use crate::head_office::joining::{self, JoinReview};
use crate::shared::Answer;
use crate::store::Store;
use crate::store::audit_trail::{self, audited_change};

/// The reason that a manager's decision has no outcome.
#[derive(Debug, thiserror::Error)]
pub enum DecisionError {
    #[error(transparent)]
    NotCommitting(#[from] ProposeFailure),
    #[error(transparent)]
    State(#[from] LaneError),
    #[error("{0}")]
    Journal(String),
    #[error(
        "the decision was recorded, but the store has not confirmed it yet. It takes effect once \
         the lanes are connected"
    )]
    Pending,
}

/// Carries out a manager's decisions about exceptions, lanes and head office.
pub struct Decisions {
    pub(crate) store: Arc<Store>,
    pub(crate) access: Arc<AccessControl>,
    pub(crate) changes: Arc<Changes>,
    pub(crate) hq_connector: Arc<dyn HqConnector>,
}

impl request::decisions::Handler for Decisions {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn invite(&self, caller: &Caller) -> Answer<(String, u32)> {
        let opened = self.open_invitation(Some(caller.name())).await;
        let code = opened.map_err(|error| self.store.try_later(error))?;

        self.store
            .journal_change(caller.name(), "invitation", "opened")
            .await?;
        Ok((code.to_text(), INVITATION_MINUTES))
    }

    async fn retire(&self, caller: &Caller, lane: LaneId) -> Answer<()> {
        let outcome = self.retire_lane(lane, caller.name()).await;
        match outcome.map_err(|error| self.store.try_later(error))? {
            Outcome::Refused { reason } => Err(LaneProblem::conflict(reason)),
            _ => Ok(()),
        }
    }

    /// The credentials are ignored if the store has no manager.
    async fn continue_without(
        &self,
        _: &Caller,
        manager: EmployeeId,
        pin: Pin,
    ) -> Answer<Vec<u32>> {
        // Without a quorum, this lane cannot catch up as `authorize` requires. If it has applied one of its
        // own entries, it at least knows every manager that the store had when it joined.
        let needs_manager = self.store.view_committed(|store| {
            let own = store.lane(self.store.identity().lane)?;
            let has_caught_up = own.is_some_and(|own| own.head.next_seq > 1);
            Ok(!has_caught_up || any_manager(store)?)
        })?;
        let author = if !needs_manager {
            NO_MANAGER_AUTHOR.to_owned()
        } else if pin.0.is_empty() {
            let needs = Role::Manager;
            return self.store.refuse(Refusal::NotAllowed { needs });
        } else {
            self.access
                .authenticate(&manager, &pin, Role::Manager)
                .await?
                .id
                .0
        };
        self.continue_without_absent_lanes(&author).await
    }

    async fn preview_enrollment(&self, _: &Caller, code: String) -> Answer<Vec<admin::Question>> {
        // Redeeming a code for an enrolled store would replace its keys.
        if self.store.core.replica.refresh_head_office().is_some() {
            return Ok(Vec::new());
        }

        let (address, _) = self.redeem(&code).await?;
        let review = self.review_joining(&address).await;
        self.cancel_enrollment(&address).await;

        Ok(review?
            .differences()
            .into_iter()
            .map(admin::Question)
            .collect())
    }

    /// `code` may also be the new URL of the store's head office. All lanes start syncing within a second. No
    /// program's token is sufficient, because head office can publish managers.
    async fn enroll(
        &self,
        caller: &Caller,
        code: String,
        is_confirmed: bool,
    ) -> Answer<EnrollReply> {
        let (address, current) = self.redeem(&code).await?;

        if current.is_none() {
            let review = self.review_joining(&address).await?;
            let differences = review.differences();
            if !is_confirmed && !differences.is_empty() {
                self.cancel_enrollment(&address).await;
                return Ok(EnrollReply::Question(
                    differences.into_iter().map(admin::Question).collect(),
                ));
            }
            self.changes
                .keep_on_joining(
                    caller.actor(),
                    review.kept_taxes(),
                    review.scheduled_taxes().collect(),
                    review.moved_promotions(self.store.core.identity.store),
                )
                .await?;
        }

        let enrollment = StoreEnrollment::after(current.as_ref(), address);
        let url = enrollment.url().to_owned();
        // Journal the change before proposing it, so that a crash cannot hide who made it.
        self.store
            .journal_change(caller.name(), "head office", &url)
            .await?;

        match self.store.propose(&Proposal::Enroll(enrollment)).await {
            Ok(Outcome::Refused { reason }) => Err(self.store.not_accepted(reason)),
            Ok(_) => Ok(EnrollReply::Enrolled(url)),
            Err(_) => Err(LaneProblem::unavailable(
                self.store.localize(enroll::NOT_COMMITTED),
            )),
        }
    }

    async fn settle(
        &self,
        caller: &Caller,
        number: u64,
        decision: String,
        accept_published: bool,
    ) -> Answer<()> {
        self.settle_exception(
            caller.name().to_owned(),
            number,
            &decision,
            accept_published,
        )
        .await
    }

    async fn review(&self, caller: &Caller, id: String, decision: Option<String>) -> Answer<()> {
        if decision.as_deref().is_some_and(catalog::contains_card_data) {
            return self.store.refuse(Refusal::CardData);
        }

        let change = audited_change(format!("review {id}"), None, decision.as_deref());
        self.store
            .audit(caller.name(), AuditAction::Changed(vec![change]))
            .await
    }
}

impl Decisions {
    /// Continues the store without the lanes that it is waiting for (see [`api::LaneStatus::waiting_for`]),
    /// on behalf of an authorized manager. Returns their numbers once the store works again.
    ///
    /// Those lanes may have spent balances that this lane does not know about. Until they return, everything
    /// that the store grants counts toward each lane's daily risk limit.
    ///
    /// If the store works, but opened without some lanes, this lifts the limit instead.
    pub async fn continue_without_absent_lanes(&self, manager: &str) -> Answer<Vec<u32>> {
        let core = &self.store.core;
        if let Some(fault) = &*core.fault.borrow() {
            return Err(LaneProblem::conflict(fault.localize(self.store.locale())));
        }
        let numbers = core.replica.watch_custody().borrow().waiting_for.clone();
        if numbers.is_empty() {
            return self.end_doubt(manager).await;
        }

        let is_forced = core.replica.force_epoch(manager).await;
        if !is_forced.map_err(|error| self.store.try_later(error))? {
            return Err(self.not_waiting());
        }

        let mut view = self.store.view();
        let works = view.wait_for(|view| view.status.mode == api::Mode::Connected);
        match core.timeout(MANAGER_TIMEOUT, works).await {
            Some(Ok(_)) => Ok(numbers),
            _ => Err(LaneProblem::unavailable(
                self.store.localize(i18n::membership::CATCHING_UP),
            )),
        }
    }

    fn not_waiting(&self) -> LaneProblem {
        LaneProblem::conflict(self.store.localize(i18n::membership::NOT_WAITING))
    }

    /// Records that the lanes which the store opened without are off, and returns their numbers.
    async fn end_doubt(&self, manager: &str) -> Answer<Vec<u32>> {
        let status = self.store.view().borrow().status.clone();
        if !status.can_continue() {
            return Err(self.not_waiting());
        }

        let unheard = Vec::from_iter(status.lanes.iter().filter(|lane| lane.unheard));
        let decision = Decision::DoubtEnded {
            epoch: Epoch::of(status.applied_index),
            lanes: unheard.iter().map(|lane| lane.lane).collect(),
            by: manager.to_owned(),
        };
        let outcome = self.commit_decision(decision).await;
        if let Outcome::Refused { reason } = outcome.map_err(|error| self.store.try_later(error))? {
            return Err(self.store.not_accepted(reason));
        }

        let names = status.unheard_lane_names().join(", ");
        self.store
            .journal_change(manager, &names, "confirmed to be off")
            .await?;
        Ok(unheard.iter().map(|lane| lane.number).collect())
    }

    /// Permanently removes a lane from the store on behalf of an authorized manager. Fails as soon as the
    /// store is known to be waiting for absent lanes.
    pub async fn retire_lane(&self, lane: LaneId, manager: &str) -> Result<Outcome, DecisionError> {
        self.prepare_to_retire().await?;

        let now_ms = self.store.core.clock.wall_ms();
        let me = self.store.identity().lane;
        let departure = self
            .store
            .view_committed(|store| store.retirement(manager, me, now_ms))?;
        let outcome = self
            .commit_decision(Decision::Departed { lane, departure })
            .await?;

        if !matches!(outcome, Outcome::Refused { .. }) {
            self.audit_retirement(lane, manager).await;
        }
        Ok(outcome)
    }

    async fn prepare_to_retire(&self) -> Result<(), DecisionError> {
        let mut custody = self.store.core.replica.watch_custody();
        let is_waiting = async {
            let waiting = custody.wait_for(|status| !status.waiting_for.is_empty());
            drop(waiting.await);
        };
        tokio::select! {
            biased;
            () = is_waiting => Err(ProposeFailure::NoQuorum.into()),
            ready = self.prepare_to_decide() => ready,
        }
    }

    /// A failure is only logged, because the decision also names its author.
    async fn audit_retirement(&self, lane: LaneId, by: &str) {
        let subject = format!("lane {lane}");
        if let Err(problem) = self.store.journal_change(by, &subject, "retired").await {
            tracing::warn!(?problem, "failed to audit the retirement");
        }
    }

    /// Records an authorized manager's decision on an exception.
    pub async fn settle_exception(
        &self,
        manager: String,
        number: u64,
        decision: &str,
        accept_published: bool,
    ) -> Answer<()> {
        const DECISION_CHARS_MAX: usize = 500;
        if catalog::contains_card_data(decision) {
            return self.store.refuse(Refusal::CardData);
        }
        let decision: String = decision.trim().chars().take(DECISION_CHARS_MAX).collect();
        if decision.is_empty() {
            return self.store.refuse(Refusal::ReasonNeeded);
        }
        let at = self.store.with_context(|_, context| context.now)?;
        if accept_published {
            self.accept_published(&manager, number).await?;
        }

        // The audit trail also shows an attempt that fails.
        let change =
            audit_trail::audited_change(format!("exception {number}"), None, Some(&decision));
        let register = &self.store.register;
        let journaled = register.append_audit(&manager, AuditAction::Changed(vec![change]));
        let seq = journaled
            .await
            .map_err(|error| self.store.try_later(error))?;

        let settlement = Settlement {
            by: manager.clone(),
            at,
            decision,
        };
        let settled = self.commit_settlement(number, settlement).await;
        let is_refused = settled.is_ok();
        let reason = match settled {
            Ok(Outcome::Refused { reason }) => reason,
            Ok(_) => return Ok(()),
            Err(DecisionError::NotCommitting(_)) if accept_published => format!(
                "Head office's changes are now in effect, but exception {number} is still open. Settle it \
                 when the lanes are connected."
            ),
            Err(failure) => failure.to_string(),
        };

        let action = AuditAction::Unconfirmed {
            seq,
            reason: reason.clone(),
        };
        if let Err(error) = register.append_audit(&manager, action).await {
            tracing::warn!(error, "failed to journal that a decision was not confirmed");
        }
        if is_refused {
            Err(self.store.not_accepted(reason))
        } else {
            Err(self.store.try_later(reason))
        }
    }

    /// Applies the head office records that were held back for a manager's decision on an exception.
    async fn accept_published(&self, manager: &str, number: u64) -> Answer<()> {
        let (records, taxes, is_open) = self.store.view_tentative(|store| {
            Ok((
                store.held_back_records(number)?,
                store.taxes()?,
                store.is_exception_open(number)?,
            ))
        })?;
        if !is_open {
            return Ok(());
        }
        if records.is_empty() {
            return Err(self.store.not_accepted(format!(
                "Exception {number} has no head office changes to accept, or the records \
                 have changed since. Nothing was settled."
            )));
        }

        let accepted = Edit {
            source: ChangeSource::Accepted,
            ..Edit::new(manager, records)
        };

        // Head office has published nothing for a twin, so the store writes that. It goes first, because the
        // exception can still be accepted after a crash in between.
        let twins = Edit {
            writes: admin::follow_twins(&accepted.writes, &taxes),
            ..Edit::new(manager, Vec::new())
        };

        for edit in [twins, accepted] {
            if !edit.writes.is_empty() {
                self.store.edit(edit).await.map_err(|error| {
                    self.store
                        .not_accepted(format!("{error} Nothing was settled."))
                })?;
            }
        }
        Ok(())
    }

    async fn commit_settlement(
        &self,
        number: u64,
        settlement: Settlement,
    ) -> Result<Outcome, DecisionError> {
        // A new epoch may renumber the exceptions while this lane catches up.
        let read_key = || {
            self.store
                .view_committed(|store| store.exception_key(number))
        };
        let seen = read_key()?;
        self.prepare_to_decide().await?;

        let Some(exception) = seen.or(read_key()?) else {
            let reason = format!("There is no exception {number}.");
            return Ok(Outcome::Refused { reason });
        };
        self.commit_decision(Decision::Settled {
            exception,
            settlement,
        })
        .await
    }

    /// Waits until the store has committed a proposal, and this lane has applied its own journal.
    async fn prepare_to_decide(&self) -> Result<(), DecisionError> {
        let me = self.store.identity().lane;
        let end = self.store.core.own_head().next_seq;
        self.store.register.flush_signal.flush(end - 1);

        let entries = Vec::new();
        self.store.propose(&Proposal::Ingest { entries }).await?;

        let applied =
            self.wait_for_state(|store| Ok(store.lane(me)?.filter(|own| own.head.next_seq >= end)));
        applied.await?.ok_or(ProposeFailure::NoQuorum)?;
        Ok(())
    }

    /// Journals a decision, unless it would change nothing, and waits for its outcome.
    async fn commit_decision(&self, decision: Decision) -> Result<Outcome, DecisionError> {
        let me = self.store.identity().lane;
        let known = self
            .store
            .view_committed(|store| store.decision_outcome(me, &decision))?;
        if let Some(outcome) = known {
            return Ok(outcome);
        }

        let facts = vec![Fact::Decided(decision.clone())];
        let written = self.store.register.append_facts(facts).await;
        let seq = written.map_err(DecisionError::Journal)?;

        // The store stops replicating to a lane that retires itself, so that lane may never apply its decision.
        let outcome = if matches!(decision, Decision::Departed { lane, .. } if lane == me) {
            let committed = self
                .store
                .wait_until_committed(seq, MANAGER_TIMEOUT)
                .await?;
            (committed >= seq).then_some(Outcome::Done)
        } else {
            self.wait_for_state(|store| store.decision_outcome(me, &decision))
                .await?
        };
        outcome.ok_or(DecisionError::Pending)
    }

    /// Waits for `find` to find something in the committed state, for as long as a manager may wait.
    async fn wait_for_state<T>(
        &self,
        find: impl Fn(&StoreView<'_>) -> Result<Option<T>, TableError>,
    ) -> Result<Option<T>, LaneError> {
        let mut applied = self.store.core.replica.watch_applied_index();
        let search = async {
            loop {
                applied.mark_unchanged();
                let found = self.store.view_committed(&find)?;
                if found.is_some() || applied.changed().await.is_err() {
                    return Ok::<_, LaneError>(found);
                }
            }
        };
        let found = self.store.core.timeout(MANAGER_TIMEOUT, search).await;
        found.unwrap_or(Ok(None))
    }

    /// Opens an invitation that lets one new lane join the store.
    pub async fn open_invitation(
        &self,
        issuer: Option<&str>,
    ) -> Result<InvitationCode, ProposeFailure> {
        let random = self.store.core.random.as_ref();
        self.store.core.replica.invite(random, issuer).await
    }

    /// Retires the lanes that head office has revoked, which ends the credentials that they issued. Every lane does
    /// this, because the leader may be one of them. Head office names them again until that succeeds.
    pub(crate) async fn retire_revoked_lanes(
        self: Arc<Self>,
        mut reports: watch::Receiver<Vec<Revocation>>,
    ) {
        while reports.changed().await.is_ok() {
            let revoked = reports.borrow_and_update().clone();
            for revocation in revoked {
                if let Err(error) = self.record_revocation(&revocation).await {
                    tracing::debug!(%error, "failed to retire a revoked lane");
                }
            }
        }
    }

    async fn record_revocation(&self, revocation: &Revocation) -> Result<(), DecisionError> {
        self.prepare_to_retire().await?;

        let me = self.store.identity().lane;
        let is_lacking = |store: &StoreView<'_>| store.lacks_revocation(me, revocation);
        if !self.store.view_committed(is_lacking)? {
            return Ok(());
        }

        let Revocation { lane, departure } = revocation.clone();
        let facts = vec![Fact::Decided(Decision::Departed { lane, departure })];
        let written = self.store.register.append_facts(facts).await;
        written.map_err(DecisionError::Journal)?;

        let recorded = self.wait_for_state(|store| Ok((!is_lacking(store)?).then_some(())));
        recorded.await?.ok_or(DecisionError::Pending)?;
        self.audit_retirement(lane, &revocation.departure.by).await;
        Ok(())
    }
}

impl Decisions {
    fn enrollment_problem(&self, error: &EnrollError) -> LaneProblem {
        let message = error.localize(self.store.locale());
        match error {
            EnrollError::Link(HqLinkError::Unreachable(_)) => LaneProblem::unavailable(message),
            _ => LaneProblem::invalid(message),
        }
    }

    /// Presents a code to its head office. Returns that one's address, and the store's enrollment so far.
    async fn redeem(&self, code: &str) -> Answer<(String, Option<StoreEnrollment>)> {
        let core = &self.store.core;
        // Do not spend the code if its result cannot be committed.
        if !core.replica.watch_custody().borrow().waiting_for.is_empty() {
            return Err(self.store.try_later(ProposeFailure::NoQuorum));
        }

        let current = core
            .replica
            .refresh_head_office()
            .map(|target| target.enrollment);
        let settings = self.store.settings()?;
        let attempt = EnrollAttempt {
            code: code.trim(),
            current: current.as_ref().map(|current| current.address.as_str()),
            profile: HqStoreProfile {
                store: core.identity.store,
                currency: settings.currency.to_string(),
                time_zone: settings.time_zone.clone(),
                lanes: lane_keys(core.replica.lanes()?),
            },
            has_remote_lanes: has_remote_lanes(&core.replica.contacts()),
        };

        let address = self.hq_connector.enroll(attempt).await;
        let address = address.map_err(|error| self.enrollment_problem(&error))?;
        Ok((address, current))
    }

    /// Takes back an enrollment that a manager may never confirm. If this fails, head office merely goes on listing
    /// the store.
    async fn cancel_enrollment(&self, address: &str) {
        let store = self.store.core.identity.store;
        let cancel = async {
            self.hq_connector
                .connect(address)?
                .cancel_enrollment(store)
                .await
        };

        if let Err(error) = cancel.await {
            tracing::warn!(%error, "cannot cancel an unconfirmed enrollment");
        }
    }

    /// Compares the store's records with those of the head office at `address`, which has accepted its code.
    async fn review_joining(&self, address: &str) -> Answer<JoinReview> {
        let core = &self.store.core;
        // A restored store has been in the chain before.
        if self
            .store
            .view_tentative(|store| store.applied_publications())?
            .last
            > 0
        {
            return Ok(JoinReview::default());
        }

        let download = async {
            joining::first_publication(&*self.hq_connector.connect(address)?, core.identity.store)
                .await
        };
        let first = download
            .await
            .map_err(|error| self.enrollment_problem(&error.into()))?;
        let Some(first) = first else {
            return Ok(self.store.view_tentative(JoinReview::of_empty_chain)?);
        };

        let tentative = core.tentative.clone();
        let now_ms = core.clock.wall_ms();
        let work = async move { tentative.view(|store| JoinReview::new(&first, store, now_ms)) };
        let review = run_on_worker(&core.disk, "edit", work).await;
        review
            .map_err(LaneProblem::internal)?
            .map_err(LaneProblem::internal)
    }
}
