//! Saves, undoes and cancels a browser's changes. A PIN is typed at a register and a badge is printed there, so
//! neither ever reaches a browser.

use admin::{AdminCommand, AdminRequest};
use api::{AdminReply, ChangeProgress, ChangeReply};
use catalog::{EmployeeId, Record};
use ledger::{Credential, CredentialHolder, Edit, Revision};

use super::Changes;
use crate::access::forms::OfficeCaller;
use crate::shared::Answer;

/// Formats the id of a change set for [`api::request::Undo`].
pub fn format_change_id(id: Revision) -> String {
    format!("{}-{}-{}", id.ms, id.step, id.lane)
}

fn parse_id(text: &str) -> Option<Revision> {
    let mut parts = text.splitn(3, '-');
    Some(Revision {
        ms: parts.next()?.parse().ok()?,
        step: parts.next()?.parse().ok()?,
        lane: parts.next()?.parse().ok()?,
        ..Revision::default()
    })
}

/// Asks about the `inverse` records that undo a change.
fn review_undo(
    inverse: &[Record],
    store: &ledger::StoreView<'_>,
) -> Result<Vec<admin::Question>, ledger::TableError> {
    let mut pairs = Vec::new();
    for new in inverse {
        pairs.extend(store.record(&new.key())?.map(|old| (old, new.clone())));
    }

    // The button is next to the sentence that says who or what was removed.
    if let [(old, new)] = &pairs[..]
        && *old == new.clone().withdrawn()
    {
        return Ok(Vec::new());
    }

    let mut notes = admin::review_reversal(&pairs, &[], store);
    notes.extend(admin::review_reversed_rates(&pairs, &store.taxes()?));
    notes.extend(inverse.iter().find_map(|it| review_merged(it, store)));
    Ok(notes.into_iter().map(admin::Question).collect())
}

/// Points out that the earlier values of an item that has been merged since have no effect.
fn review_merged(inverse: &Record, store: &dyn catalog::Reference) -> Option<i18n::Note> {
    let Record::Item(item) = inverse else {
        return None;
    };

    let question = i18n::admin::UndoesMerged {
        ours: &item.description,
        theirs: store.current_item(item.replacement()?)?.description,
    };
    Some(question.note())
}

impl Changes {
    /// Runs `change` at most once for each form. It returns the reply of `admin`, if that decided on it.
    pub(super) async fn change_once(
        &self,
        caller: &OfficeCaller,
        change: impl Future<Output = Answer<Option<AdminReply>>>,
    ) -> Answer<ChangeReply> {
        let turn = self.access.begin_form(caller).await?;
        let reply = if turn.is_some() { change.await? } else { None };

        let skipped = match reply {
            Some(AdminReply::Question(questions)) => return Ok(ChangeReply::Question(questions)),
            Some(AdminReply::Refusal(refusal)) => return Ok(ChangeReply::Refusal(refusal)),
            Some(AdminReply::Saved(saved)) => saved.skipped,
            None => Vec::new(),
        };

        Ok(match self.change_progress(&caller.form)? {
            Some(progress) => ChangeReply::Changed(ChangeProgress {
                skipped,
                ..progress
            }),
            None => ChangeReply::NothingToUndo,
        })
    }

    pub(super) async fn replace_badge(
        &self,
        caller: &OfficeCaller,
        employee: &EmployeeId,
        revoke: bool,
    ) -> Answer<Option<AdminReply>> {
        self.access
            .require_office_approval(caller, &caller.summary, &(employee, revoke))?;

        // Print a badge before it becomes valid, so that the old one keeps working if the printer fails.
        let mut credential = None;
        if !revoke {
            let (name, badge) = self.new_badge(employee)?;
            self.receipts
                .print_secret(devices::badge_document(&name, &badge.0))
                .await?;
            credential = Some(Credential::new(&badge.0, [].into()));
        }

        let holder = CredentialHolder::Employee(self.store.find_employee(employee)?.id);
        let mut edit = Edit::new(&caller.actor.name, Vec::new());
        edit.credentials = vec![(holder, credential)];
        edit.form = Some(caller.form_origin());
        self.store.edit(edit).await?;
        Ok(None)
    }

    pub(super) async fn administer_form(
        &self,
        caller: &OfficeCaller,
        mut request: AdminRequest,
    ) -> Answer<Option<AdminReply>> {
        let mut is_approved = false;
        if let AdminCommand::SaveEmployee(edit) = &mut request.command {
            self.store
                .check_permit(&caller.actor, admin::Permit::Staff)?;
            edit.pin = self
                .access
                .require_office_approval(caller, &caller.summary, &*edit)?;
            is_approved = true;
        }

        let amend = |edit: &mut Edit, records: &[Record]| {
            edit.form = Some(caller.form_origin());
            if is_approved {
                return Ok(());
            }
            self.access.require_approval_if_sensitive(caller, records)
        };
        let reply = self.administer_with(&caller.actor, request, amend).await?;
        Ok(Some(reply))
    }

    pub(super) async fn revert(
        &self,
        caller: &OfficeCaller,
        change: &str,
        is_confirmed: bool,
    ) -> Answer<Option<AdminReply>> {
        let Some(id) = parse_id(change) else {
            return Ok(None);
        };
        let scheduled = self
            .store
            .view_tentative(|store| store.scheduled_change_set(&id))?;
        let records = self
            .store
            .view_tentative(|store| store.inverse_records(id))?;

        // Only head office can withdraw what it has scheduled.
        let mut form = caller.form_origin();
        if scheduled.is_some_and(|set| set.source == ledger::ChangeSource::Store) {
            form.cancels = Some(id);
        } else if records.is_empty() {
            return Ok(None);
        } else {
            form.undoes = Some(id);
        }

        if !is_confirmed {
            let questions = self
                .store
                .view_tentative(|store| review_undo(&records, store))?;
            if !questions.is_empty() {
                return Ok(Some(AdminReply::Question(questions)));
            }
        }

        // The other questions are about likely mistakes, which earlier values are not, however large the step is.
        let request = AdminRequest::new(AdminCommand::SaveRecords(records)).confirmed();
        let amend = |edit: &mut Edit, records: &[Record]| {
            edit.form = Some(form);
            self.access.require_approval_if_sensitive(caller, records)
        };
        Ok(Some(
            self.administer_with(&caller.actor, request, amend).await?,
        ))
    }

    /// Returns the state of the change that a form made, or `None` if it has not made one.
    fn change_progress(&self, form: &str) -> Answer<Option<ChangeProgress>> {
        let committed = self
            .store
            .view_committed(|store| store.change_set_of_form(form))?;
        Ok(self.store.view_tentative(|store| {
            let Some(id) = store.change_set_of_form(form)? else {
                return Ok(None);
            };
            let can_undo = store.scheduled_change_sets()?.contains(&id)
                || store
                    .undoable_changes()?
                    .iter()
                    .any(|change| change.id == id);
            Ok(Some(ChangeProgress {
                id: can_undo.then(|| format_change_id(id)),
                is_committed: committed.is_some(),
                skipped: Vec::new(),
            }))
        })?)
    }
}
