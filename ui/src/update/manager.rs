//! Manager access: a manager enters their PIN to use their sheets at a cashier's register. It lasts until the
//! last sheet or panel is closed.

use catalog::Role;
use model::{Refusal, SessionCommand};

use super::handle_action;
use crate::commands::Action;
use crate::panel::Panel;
use crate::sheet::Sheet;
use crate::staff::PinPrompt;
use crate::state::Model;

/// Returns whether someone at the register has the role. If not, asks for a PIN and then runs `action` again.
pub(crate) fn require(model: &mut Model, role: Role, action: Action) -> bool {
    if model.acting_role() >= Some(role) {
        return true;
    }
    let typed = model.entry.take();
    model.staff.reset_choice();
    model.open_panel(Panel::Pin(PinPrompt::Manager {
        role,
        action,
        typed,
    }));
    false
}

/// Opens an action's sheet, after asking for a PIN if nobody at the register has the action's role.
pub(super) fn open_with_access(model: &mut Model, action: Action, sheet: impl Sheet + 'static) {
    if require(model, model.role_for(action), action) {
        super::open_sheet(model, sheet);
    }
}

/// Runs the action that was waiting for the PIN of an employee who turned out to have `granted`.
pub(super) fn resume_action(model: &mut Model, granted: Role) {
    model.staff.is_ending_access = false;
    model.staff.reset_choice();
    let Some(PinPrompt::Manager {
        role,
        action,
        typed,
    }) = model.pin_prompt().cloned()
    else {
        return;
    };
    if granted < role {
        return model.refuse(&Refusal::NotAllowed { needs: role });
    }
    model.panels.pop();
    model.entry.clear();
    model.entry.push(&typed);
    // The Back office sheet asks for a manager while it is already open.
    if action != Action::BackOffice {
        handle_action(model, action);
    }
}

/// Ends manager access once nothing is open or in progress.
pub(super) fn end_unused_access(model: &mut Model) {
    if model
        .register()
        .is_none_or(|register| register.manager.is_none())
    {
        model.staff.is_ending_access = false;
        return;
    }
    let is_open = !model.panels.is_empty() || !model.sheets.is_empty() || model.prompt.is_some();
    if model.disconnected {
        model.staff.is_ending_access = false;
    } else if !is_open && !model.is_busy() && !model.staff.is_ending_access {
        model.staff.is_ending_access = true;
        // This is not the cashier's input, so it must not clear the notice that a sheet left behind.
        model.queue_at_front(SessionCommand::EndManagerAccess, 0);
    }
}
