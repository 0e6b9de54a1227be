//! Journals edits of reference data as change sets, and starts scheduled change sets when they are due.
//!
//! An edit needs no quorum. It is in effect on this lane when the call returns, on peers once they hold a
//! replica, and on all other lanes once the store has applied it.

use std::time::Duration;

use api::LaneProblem;
use catalog::{BookVersion, Reference};
use ledger::{AuditAction, ChangeSet, ChangeSource, Edit, Fact, Seq, StoreView};
use providers::run_on_worker;
use replica::{LaneError, MANAGER_TIMEOUT};

use super::audit_trail;
use super::sample_marker::adopt_edited_item;
use crate::register::handle::{RegisterHandle, audit_facts};
use crate::shared::Core;

/// The number of entries in one journal write. A scan waits for at most one such write.
const ENTRIES_PER_WRITE: usize = 8;
/// How long a lane that has a quorum waits for the store to apply its entries before it continues anyway.
const APPLY_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a new lane checks whether it has received the store's state.
const ADMISSION_POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The longest interval between checks for scheduled change sets.
const SCHEDULE_POLL_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, thiserror::Error)]
pub enum EditError {
    /// The edit breaks a rule. Nothing was changed.
    #[error("{0}")]
    Refused(String),
    #[error("the change could not be completed: {0}. It is safe to make it again")]
    Failed(String),
}

pub(crate) fn failed(error: impl ToString) -> EditError {
    EditError::Failed(error.to_string())
}

/// Journals an edit and returns the price book version afterward. The edit continues if the future is
/// dropped.
pub async fn submit(register: &RegisterHandle, edit: Edit) -> Result<BookVersion, EditError> {
    let handle = register.clone();
    // A large import takes too long to run on the threads that also send heartbeats.
    let work = async move { journal_edit(&handle, edit).await };
    let result = run_on_worker(&register.sources.core.disk, "edit", work);
    result.await.map_err(failed)?
}

async fn journal_edit(register: &RegisterHandle, edit: Edit) -> Result<BookVersion, EditError> {
    let core = &register.sources.core;
    let _turn = register.edit_turn.lock().await;

    let admitted = async {
        while applied_next(core).is_none() {
            core.clock.sleep(ADMISSION_POLL_INTERVAL).await;
        }
    };
    core.timeout(MANAGER_TIMEOUT, admitted)
        .await
        .ok_or_else(|| failed("this lane has not received the store's data yet"))?;

    if let Some((set, mut audit, customers)) = prepare(core, edit)
        .map_err(failed)?
        .map_err(EditError::Refused)?
    {
        let has_customers = !customers.is_empty();
        if has_customers {
            // Customers are saved in another file, and a crash must not leave them changed without a trace.
            append_all(register, &std::mem::take(&mut audit))
                .await
                .map_err(failed)?;
            core.customers.add(customers).await.map_err(failed)?;
        }
        let is_large = write(register, set, audit).await.map_err(failed)?;

        // Building the tentative state for a large change set is wasted if the store is about to apply it.
        if !is_large {
            core.tentative.refresh_changes().map_err(failed)?;
        }

        let seq = core.own_head().next_seq - 1;
        register.flush_signal.flush(seq);
        wait_until_applied(core, seq).await;
        if has_customers {
            core.wait_until_customers_shared(APPLY_TIMEOUT).await;
        }
        core.tentative.refresh_changes().map_err(failed)?;
    }

    let version = core.tentative.view(|store| Ok(store.version()));
    version.map_err(failed)
}

/// A change set with its audit entries and customers, `None` if there is nothing to do, or the reason for
/// refusing an edit.
type Prepared = Result<Option<(ChangeSet, Vec<Fact>, Vec<ledger::CustomerRecord>)>, String>;

fn prepare(core: &Core, mut edit: Edit) -> Result<Prepared, LaneError> {
    core.tentative.refresh_changes()?;
    let now_ms = core.hybrid_clock.next_timestamp().wall_ms;

    let prepared = core.tentative.read(|tables| {
        let store = StoreView::new(tables);
        if let ChangeSource::Publication { number, .. } | ChangeSource::Announced { number } =
            edit.source
            && number <= store.applied_publications()?.last
        {
            return Ok(Ok(None));
        }
        if let Some(form) = &edit.form
            && store.change_set_of_form(&form.id)?.is_some()
        {
            return Ok(Ok(None));
        }

        store.name_issuer(&mut edit);
        for write in &mut edit.writes {
            adopt_edited_item(write, &store);
        }
        let customers = match store.records_for_edit(&edit, core.identity.store, now_ms)? {
            Ok(customers) => customers,
            Err(reason) => return Ok(Err(reason)),
        };
        let mut set = match store.prepare_change_set(edit, core.identity.number, now_ms)? {
            Ok(set) => set,
            Err(reason) => return Ok(Err(reason)),
        };

        let is_scheduled = set.is_scheduled();
        if let Some(import) = &mut set.stock_import {
            // The hybrid clock stays in the future after a fast clock is corrected.
            let wall_ms = core.clock.wall_ms();
            let is_ahead = !is_scheduled && import.at.unix_ms > wall_ms + ledger::Hlc::AHEAD_MS_MAX;
            let unix_ms = if is_ahead { wall_ms } else { import.at.unix_ms };
            import.at =
                replica::StoreTime::default().local_time(unix_ms, &store.settings().time_zone);
        }

        let changes = audit_trail::change_set_changes(&set, &customers, &store)?;
        let audit = audit_facts(&set.author, AuditAction::Changed(changes));
        Ok::<_, ledger::TableError>(Ok(Some((set, audit, customers))))
    });
    Ok(prepared??)
}

/// Writes a change set to the journal, and returns whether it needed parts.
async fn write(
    register: &RegisterHandle,
    mut set: ChangeSet,
    audit: Vec<Fact>,
) -> Result<bool, String> {
    let core = &register.sources.core;
    let mut is_store_keeping_up = true;
    for group in set.split_off_parts().chunks(ENTRIES_PER_WRITE) {
        let last = register.append_facts(group.to_vec()).await?;
        let first = last + 1 - group.len() as Seq;
        set.parts.extend(first..=last);
        // The store applies a journal in order, so a backlog of parts would delay this lane's sales.
        is_store_keeping_up = is_store_keeping_up && wait_until_applied(core, first - 1).await;
    }
    let is_large = !set.parts.is_empty();
    // Unless the audit trail is very long, it becomes durable together with the change set.
    let facts = Vec::from_iter([Fact::ChangeSet(Box::new(set))].into_iter().chain(audit));
    append_all(register, &facts).await?;
    Ok(is_large)
}

async fn append_all(register: &RegisterHandle, facts: &[Fact]) -> Result<(), String> {
    for group in facts.chunks(ENTRIES_PER_WRITE) {
        register.append_facts(group.to_vec()).await?;
    }
    Ok(())
}

/// Returns the next sequence number of this lane's journal that the committed state expects.
fn applied_next(core: &Core) -> Option<Seq> {
    let record = core.state.view(|store| store.lane(core.identity.lane));
    Some(record.ok()??.head.next_seq)
}

/// Waits until the store has applied this lane's entries through `seq`. Returns `false` immediately without a
/// quorum, or after [`APPLY_TIMEOUT`].
pub(crate) async fn wait_until_applied(core: &Core, seq: Seq) -> bool {
    let mut status = core.replica.watch_status();
    let applied = async {
        while status.borrow_and_update().has_quorum {
            if applied_next(core).is_some_and(|next| next > seq) {
                return true;
            }
            if status.changed().await.is_err() {
                break;
            }
        }
        false
    };
    core.timeout(APPLY_TIMEOUT, applied).await == Some(true)
}

/// Journals that a scheduled change set is due once its start time has come. Every lane does this for itself,
/// so a change set starts on time even on a lane that is offline.
pub async fn start_scheduled(register: RegisterHandle) {
    let core = &register.sources.core;
    let mut changes = core.tentative.watch_changes();
    let mut wakeups = core.replica.wakeups();
    let mut next = None;
    let mut read_at = None;
    let mut reported = None;
    loop {
        let applied = Some(core.raft.borrow().applied);
        if applied != read_at || changes.has_changed().unwrap_or(false) {
            changes.mark_unchanged();
            let read = core.tentative.view(|store| store.scheduled_change_sets());
            // After a failed read, the last known schedule stays in effect.
            if let Ok(scheduled) = read {
                next = scheduled.first().copied();
                read_at = applied;
            }
        }
        if next.is_none() && read_at == applied {
            tokio::select! {
                biased;
                Ok(()) = changes.changed() => read_at = None,
                () = wakeups.next_turn(SCHEDULE_POLL_INTERVAL, false) => {}
            }
            continue;
        }

        let mut pause = SCHEDULE_POLL_INTERVAL;
        if let Some(id) = next.filter(|id| reported != Some(*id) && !core.time.is_in_doubt()) {
            let wait = Duration::from_millis(id.ms.saturating_sub(core.clock.wall_ms()));
            if !wait.is_zero() {
                pause = pause.min(wait);
            } else if report_due(&register, Fact::ChangeSetDue { id }).await {
                read_at = None;
                reported = Some(id);
                pause = Duration::ZERO;
            }
        }
        core.clock.sleep(pause).await;
    }
}

/// Journals `due` and waits until it is in effect. Returns whether that succeeded.
async fn report_due(register: &RegisterHandle, due: Fact) -> bool {
    if register.append_facts(vec![due]).await.is_err() {
        return false;
    }
    let core = &register.sources.core;
    let tentative = core.tentative.clone();
    let work = async move { tentative.refresh_changes() };
    let refreshed = run_on_worker(&core.disk, "edit", work);
    matches!(refreshed.await, Ok(Ok(())))
}

impl From<EditError> for LaneProblem {
    fn from(error: EditError) -> LaneProblem {
        match error {
            EditError::Refused(reason) => LaneProblem::invalid(reason),
            EditError::Failed(_) => LaneProblem::internal(error),
        }
    }
}
