//! Replaces a manager's forgotten PIN with the store's recovery key.

use api::{Query, RecoveryKeyText};
use catalog::{EmployeeId, RecordId, Role};
use model::Pin;

use super::employees::{checked_new_pin, new_pin_fields};
use crate::sheet::{FieldValues, Page, PageBlock, Sheet, SheetContext, SheetEvent, SheetField};
use crate::state::Model;

/// The most managers that are offered side by side. More are offered as a list.
const MANAGER_CHOICES_MAX: usize = 3;

/// Sets a manager's PIN with the recovery key, and signs them in.
#[derive(Clone, Default)]
pub struct ForgotPinSheet {
    /// The new PIN, while the lane is checking the key.
    pin: Option<Pin>,
}

/// Returns the id and name of each manager.
fn managers(model: &Model) -> Vec<(String, String)> {
    let all = model.staff.employees.iter();
    let managers = all.filter(|one| one.is_active && one.role == Role::Manager);
    managers
        .map(|one| (one.id.0.clone(), one.name.clone()))
        .collect()
}

impl Sheet for ForgotPinSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        let managers = managers(model);
        let label = model.localize("staff-role-manager");
        let manager = if managers.len() > MANAGER_CHOICES_MAX {
            SheetField::list("manager", label, managers)
        } else {
            SheetField::choice("manager", label, managers)
        };
        let key = model.text_field("key", "backup-key");
        model
            .page("staff-forgot-pin")
            .block(PageBlock::text(model.localize("recovery-intro")))
            .block(manager.required())
            .block(key.required())
            .block(new_pin_fields(model, true, "recover"))
            .button(model.primary_button("recover", "recovery-set-pin"))
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        let employee = EmployeeId::from(cx.text("manager"));

        match event {
            SheetEvent::Opened => {
                if let [(only, _)] = &managers(cx.model)[..] {
                    cx.set("manager", only);
                    cx.focus("key");
                }
            }
            SheetEvent::Pressed("recover") => {
                if let Some(pin) = checked_new_pin(cx) {
                    let key = RecoveryKeyText(cx.text("key").to_owned());
                    self.pin = Some(pin.clone());
                    let employee = EmployeeId(employee.exact_code());
                    cx.request("recover", Query::RecoverPin { key, employee, pin });
                }
            }
            SheetEvent::Reply(..) => {
                if let Some(pin) = self.pin.take() {
                    crate::update::sign_in::sign_in(cx.model, employee, pin);
                }
                cx.close();
            }
            _ => {}
        }
    }
}
