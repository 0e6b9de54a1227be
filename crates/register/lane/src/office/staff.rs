//! Changes employees and their badges for the back office. Each change needs approval at a register. A PIN is
//! typed there and a badge is printed there, so neither ever reaches a browser.

use api::EmployeeEdit;
use catalog::{EmployeeId, Role};
use ledger::{Credential, CredentialHolder, Edit};
use model::Pin;
use serde::{Deserialize, Serialize};

use super::{OfficeCaller, OfficeFault, OfficeReply, reply};
use crate::Lane;

/// Returns [`super::changes::ChangeProgress`].
#[derive(Serialize, Deserialize)]
pub struct StaffCall {
    /// The sentence that the approving manager reads.
    pub summary: String,
    pub action: StaffAction,
}

#[derive(Serialize, Deserialize)]
pub enum StaffAction {
    Save { edit: EmployeeEdit, sets_pin: bool },
    PrintBadge(EmployeeId),
    RevokeBadge(EmployeeId),
}

pub(super) async fn handle(lane: &Lane, caller: &OfficeCaller, call: StaffCall) -> OfficeReply {
    caller.require(Role::Manager)?;
    let _turn = lane.shared.form_turn.lock().await;
    lane.shared.core.tentative.refresh_changes()?;
    if let Some(progress) = lane.change_progress(&caller.form)? {
        return reply(&progress);
    }
    let token = &caller.token;
    let form = &caller.form;
    let StaffCall { summary, action } = call;
    let pin = if matches!(action, StaffAction::Save { sets_pin: true, .. }) {
        Some(lane.require_office_pin(token, form, &summary, &action)?)
    } else {
        lane.require_office_approval(token, form, &summary, &action)?;
        None
    };
    let badge = |id: &EmployeeId, credential| Edit {
        credentials: vec![(CredentialHolder::Employee(id.clone()), credential)],
        ..Edit::default()
    };
    let edit = match action {
        StaffAction::Save { edit, .. } => {
            lane.prepare_employee(&caller.employee.id, EmployeeEdit { pin, ..edit })?
                .1
        }
        StaffAction::PrintBadge(id) => badge(&id, Some(print_badge(lane, &id).await?)),
        StaffAction::RevokeBadge(id) => badge(&lane.find_employee(&id)?.id, None),
    };
    reply(&lane.office_edit(caller, edit).await?)
}

/// Prints a badge before it becomes valid, so that the old one keeps working if the printer fails.
async fn print_badge(lane: &Lane, id: &EmployeeId) -> Result<Credential, OfficeFault> {
    let holder = lane.find_employee(id)?;
    if holder.left {
        return Err(OfficeFault::Forbidden);
    }
    let code = Pin::new_badge(lane.providers().random.next_u64()).0;
    lane.print_secret(devices::badge_document(&holder.name, &code))
        .await?;
    Ok(Credential::new(&code, [].into()))
}
