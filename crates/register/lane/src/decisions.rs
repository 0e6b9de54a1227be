//! Settles exceptions and retires lanes on behalf of a manager.
//!
//! A decision is a fact in this lane's journal, so it cannot be withdrawn once it is written. The lane therefore
//! first makes sure that the store is committing, and checks the decision against the current state.

use api::LaneProblem;
use ledger::{
    AuditAction, ChangeSource, Decision, Departure, DepartureReason, Edit, Fact, LaneId, Outcome,
    Proposal, Settlement, StoreView, TableError,
};
use model::Refusal;

use crate::replies::unavailable;
use crate::{Lane, LaneError, MANAGER_TIMEOUT, ProposeFailure, audit_trail};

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

impl Lane {
    /// Continues the store without the lanes that it is waiting for (see [`api::LaneStatus::waiting_for`]),
    /// on behalf of an authorized manager. Returns their numbers once the store works again.
    ///
    /// Those lanes may have spent balances that this lane does not know about. Until they return, everything
    /// that the store grants counts toward each lane's daily risk limit.
    pub async fn continue_without_absent_lanes(
        &self,
        manager: &str,
    ) -> Result<Vec<u32>, LaneProblem> {
        let core = &self.core;
        if let Some(fault) = &*core.fault.borrow() {
            return Err(LaneProblem::unavailable(fault.localize(self.locale())));
        }
        let numbers = core.replica.watch_custody().borrow().waiting_for.clone();
        if numbers.is_empty()
            || !core
                .replica
                .force_epoch(manager)
                .await
                .map_err(unavailable)?
        {
            return Err(self.localized_problem(i18n::membership::NOT_WAITING));
        }
        let mut view = self.view();
        let works = view.wait_for(|view| view.status.mode == api::Mode::Connected);
        match core.timeout(MANAGER_TIMEOUT, works).await {
            Some(Ok(_)) => Ok(numbers),
            _ => Err(self.localized_problem(i18n::membership::CATCHING_UP)),
        }
    }

    /// Permanently removes a lane from the store on behalf of an authorized manager. Fails as soon as the
    /// store is known to be waiting for absent lanes.
    pub async fn retire_lane(&self, lane: LaneId, manager: &str) -> Result<Outcome, DecisionError> {
        let mut custody = self.core.replica.watch_custody();
        let is_waiting = async {
            let waiting = custody.wait_for(|status| !status.waiting_for.is_empty());
            drop(waiting.await);
        };
        tokio::select! {
            biased;
            () = is_waiting => return Err(ProposeFailure::NoQuorum.into()),
            ready = self.prepare_to_decide() => ready?,
        }

        let mut members = self.view_committed(|store| store.lanes())?;
        members.retain(|record| record.is_member());
        let departure = Departure {
            members: members.iter().map(|record| record.lane).collect(),
            reason: DepartureReason::Retired,
            by: manager.to_owned(),
            at_ms: self.core.clock.wall_ms(),
        };
        let outcome = self
            .commit_decision(Decision::Departed { lane, departure })
            .await?;

        // A failure to write the audit trail is only logged, because the decision also names the manager.
        if !matches!(outcome, Outcome::Refused { .. })
            && let Err(problem) = self
                .journal_change(manager, &format!("lane {lane}"), "retired")
                .await
        {
            tracing::warn!(?problem, "failed to audit the retirement");
        }
        Ok(outcome)
    }

    /// Records an authorized manager's decision on an exception.
    pub async fn settle_exception(
        &self,
        manager: String,
        number: u64,
        decision: &str,
        accept_published: bool,
    ) -> Result<(), LaneProblem> {
        const DECISION_CHARS_MAX: usize = 500;
        if catalog::contains_card_data(decision) {
            return self.refuse(Refusal::CardData);
        }
        let decision: String = decision.trim().chars().take(DECISION_CHARS_MAX).collect();
        if decision.is_empty() {
            return self.refuse(Refusal::ReasonNeeded);
        }
        let at = self.with_context(|_, context| context.now)?;
        if accept_published {
            self.accept_published(&manager, number).await?;
        }

        // The audit trail also shows an attempt that fails.
        let change =
            audit_trail::audited_change(format!("exception {number}"), None, Some(&decision));
        let register = &self.register;
        let journaled = register.append_audit(&manager, AuditAction::Changed(vec![change]));
        let seq = journaled.await.map_err(unavailable)?;

        let settlement = Settlement {
            by: manager.clone(),
            at,
            decision,
        };
        let reason = match self.commit_settlement(number, settlement).await {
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
        Err(unavailable(reason))
    }

    /// Applies the head office records that were held back for a manager's decision on an exception.
    async fn accept_published(&self, manager: &str, number: u64) -> Result<(), LaneProblem> {
        let (records, is_open) = self.view_tentative(|store| {
            Ok((
                store.held_back_records(number)?,
                store.is_exception_open(number)?,
            ))
        })?;
        if !is_open {
            return Ok(());
        }
        if records.is_empty() {
            return Err(unavailable(format!(
                "Exception {number} has no head office changes to accept, or the records \
                 have changed since. Nothing was settled."
            )));
        }
        let edit = Edit {
            source: ChangeSource::Accepted,
            ..Edit::new(manager, records)
        };
        let accepted = self.edit(edit).await.map(drop);
        accepted.map_err(|error| unavailable(format!("{error} Nothing was settled.")))
    }

    async fn commit_settlement(
        &self,
        number: u64,
        settlement: Settlement,
    ) -> Result<Outcome, DecisionError> {
        // A new epoch may renumber the exceptions while this lane catches up.
        let read_key = || self.view_committed(|store| store.exception_key(number));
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
        let me = self.identity().lane;
        let end = self.core.own_head().next_seq;
        self.register.flush_signal.flush(end - 1);

        let entries = Vec::new();
        self.propose(&Proposal::Ingest { entries }).await?;

        let applied =
            self.wait_for_state(|store| Ok(store.lane(me)?.filter(|own| own.head.next_seq >= end)));
        applied.await?.ok_or(ProposeFailure::NoQuorum)?;
        Ok(())
    }

    /// Journals a decision, unless it would change nothing, and waits for its outcome.
    async fn commit_decision(&self, decision: Decision) -> Result<Outcome, DecisionError> {
        let me = self.identity().lane;
        let known = self.view_committed(|store| store.decision_outcome(me, &decision))?;
        if let Some(outcome) = known {
            return Ok(outcome);
        }

        let facts = vec![Fact::Decided(decision.clone())];
        let written = self.register.append_facts(facts).await;
        let seq = written.map_err(DecisionError::Journal)?;

        // The store stops replicating to a lane that retires itself, so that lane may never apply its decision.
        let outcome = if matches!(decision, Decision::Departed { lane, .. } if lane == me) {
            let committed = self.wait_until_committed(seq, MANAGER_TIMEOUT).await?;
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
        let mut applied = self.core.replica.watch_applied_index();
        let search = async {
            loop {
                applied.mark_unchanged();
                let found = self.view_committed(&find)?;
                if found.is_some() || applied.changed().await.is_err() {
                    return Ok::<_, LaneError>(found);
                }
            }
        };
        let found = self.core.timeout(MANAGER_TIMEOUT, search).await;
        found.unwrap_or(Ok(None))
    }
}
