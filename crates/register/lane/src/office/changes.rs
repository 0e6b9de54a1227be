//! Saves, undoes and cancels the back office's changes to reference data.

use std::collections::BTreeSet;

use catalog::{Record, Reference, Role};
use ledger::{Edit, FormOrigin, Revision};
use serde::{Deserialize, Serialize};

use super::{OfficeCaller, OfficeFault, OfficeReply, reply};
use crate::Lane;
use crate::validation::record_error;

#[derive(Serialize, Deserialize)]
pub enum ChangesCall {
    /// Returns [`ChangeProgress`].
    Submit {
        records: Vec<Record>,
        starts_ms: Option<u64>,
        /// The promotion file that the page started from, if it changes promotions.
        promotions: Option<String>,
    },
    /// Returns [`ChangeProgress`], or `None` if there is nothing left to undo.
    Undo(Revision),
}

/// The state of a change that is durable on this lane.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct ChangeProgress {
    /// The change set, if there is something to undo.
    pub id: Option<Revision>,
    /// Whether a quorum of the store has it.
    pub is_committed: bool,
}

pub(super) async fn handle(lane: &Lane, caller: &OfficeCaller, call: ChangesCall) -> OfficeReply {
    caller.require(Role::Manager)?;
    lane.shared.core.tentative.refresh_changes()?;
    if let Some(progress) = lane.change_progress(&caller.form)? {
        return reply(&progress);
    }
    let edit = match call {
        ChangesCall::Submit {
            records,
            starts_ms,
            promotions,
        } => Edit {
            stated: edited_promotions(promotions, &records),
            records,
            starts_ms,
            ..Edit::default()
        },
        ChangesCall::Undo(id) => match inverse(lane, id)? {
            Some(edit) => edit,
            None => return reply(&None::<ChangeProgress>),
        },
    };
    lane.require_approval_if_sensitive(caller, &edit.records)?;
    reply(&lane.office_edit(caller, edit).await?)
}

/// Names the promotions that differ from the file `old`, so that only those are written.
fn edited_promotions(old: Option<String>, records: &[Record]) -> BTreeSet<String> {
    let old = Record::Promotions(old.unwrap_or_default());
    let files = records
        .iter()
        .filter(|it| matches!(it, Record::Promotions(_)));
    files
        .flat_map(|new| old.edited_fields(new))
        .map(String::from)
        .collect()
}

fn inverse(lane: &Lane, id: Revision) -> Result<Option<Edit>, OfficeFault> {
    Ok(lane.view_tentative(|store| {
        // Only head office can withdraw what it has scheduled.
        let scheduled = store.scheduled_change_set(&id)?;
        let is_waiting = scheduled.is_some_and(|set| set.source == ledger::ChangeSource::Store);
        let records = store.inverse_records(id)?;
        let stated = edited_promotions(store.promotions_at(store.version())?, &records);
        let form = Some(FormOrigin {
            undoes: (!is_waiting).then_some(id),
            cancels: is_waiting.then_some(id),
            ..FormOrigin::default()
        });
        Ok((is_waiting || !records.is_empty()).then(|| Edit {
            records,
            stated,
            form,
            ..Edit::default()
        }))
    })?)
}

impl Lane {
    /// Makes an edit that can be undone, in the caller's name and at most once for each form.
    pub(super) async fn office_edit(
        &self,
        caller: &OfficeCaller,
        mut edit: Edit,
    ) -> Result<ChangeProgress, OfficeFault> {
        edit.author.clone_from(&caller.employee.id.0);
        edit.form
            .get_or_insert_default()
            .id
            .clone_from(&caller.form);
        let stored = self.view_tentative(|store| Ok(store.settings().currency))?;
        if let Some(reason) = edit
            .records
            .iter()
            .find_map(|record| record_error(record, stored))
        {
            return Err(OfficeFault::Refused(reason));
        }
        self.edit(edit).await?;
        self.change_progress(&caller.form)?
            .ok_or_else(|| OfficeFault::Failed("the change did not take effect".to_owned()))
    }

    /// Returns the state of the change that a form made, or `None` if it has not made one.
    pub(super) fn change_progress(
        &self,
        form: &str,
    ) -> Result<Option<ChangeProgress>, OfficeFault> {
        let committed = self.view_committed(|store| store.change_set_of_form(form))?;
        Ok(self.view_tentative(|store| {
            let Some(id) = store.change_set_of_form(form)? else {
                return Ok(None);
            };
            let can_undo = store.scheduled_change_sets()?.contains(&id)
                || store
                    .undoable_changes()?
                    .iter()
                    .any(|change| change.id == id);
            Ok(Some(ChangeProgress {
                id: can_undo.then_some(id),
                is_committed: committed.is_some(),
            }))
        })?)
    }
}
