//! The store's recovery code: using it to replace a manager's forgotten PIN, and creating a new one.

use api::{Query, QueryReply, RecoveryCode};
use catalog::{EmployeeId, Role};
use lucide_icons::Icon;
use model::Pin;

use super::employees::{checked_new_pin, new_pin_fields};
use crate::sheet::{
    FieldValues, Page, PageBlock, Sheet, SheetButton, SheetContext, SheetEvent, SheetField, Tone,
};
use crate::state::{Model, NoticeKind};

/// The most managers that are offered side by side. More are offered as a list.
const MANAGER_CHOICES_MAX: usize = 3;

/// Returns the page that shows a code for the only time.
fn code_page(model: &Model, code: &RecoveryCode, note: &'static str) -> Page {
    let text = |id| model.localize(id);
    let mut page = Page::new(text("recovery-code"))
        .without_back()
        .block(PageBlock::note(text(note), Tone::Good))
        .block(PageBlock::Code(code.0.clone()))
        .block(PageBlock::text(
            i18n::recovery::INSTRUCTIONS.localize(model.locale()),
        ))
        .block(PageBlock::note(text("recovery-shown-once"), Tone::Warning));
    if model.view.as_ref().is_some_and(|view| view.has_printer()) {
        page = page
            .button(SheetButton::new("print", text("setup-recovery-print")).icon(Icon::Printer));
    }
    page.button(SheetButton::new("done", text("recovery-saved")).primary())
}

/// Handles the events of [`code_page`].
fn handle_code_page(code: &RecoveryCode, event: &SheetEvent<'_>, cx: &mut SheetContext<'_>) {
    match event {
        SheetEvent::Pressed("print") => {
            cx.request("print", Query::PrintRecoveryCode { code: code.clone() })
        }
        SheetEvent::Reply(_, QueryReply::Printing) => {
            cx.notify(NoticeKind::Info, cx.model.localize("notice-printing"), "");
        }
        SheetEvent::Pressed("done") => cx.close(),
        _ => {}
    }
}

/// Lets a manager replace the recovery code.
#[derive(Clone, Default)]
pub struct NewCodeSheet {
    code: Option<RecoveryCode>,
}

impl Sheet for NewCodeSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        if let Some(code) = &self.code {
            return code_page(model, code, "recovery-replaced");
        }
        let text = |id| model.localize(id);
        let title = text("recovery-lost");
        let explanation = text("recovery-lost-hint");
        Page::new(text("recovery-code"))
            .block(PageBlock::hero(
                Icon::KeyRound,
                Tone::Info,
                title,
                explanation,
            ))
            .button(SheetButton::new("create", text("recovery-create")).danger())
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match (&self.code, event) {
            (Some(code), event) => handle_code_page(code, &event, cx),
            (None, SheetEvent::Pressed("create")) => cx.request("create", Query::NewRecoveryCode),
            (None, SheetEvent::Reply(_, QueryReply::RecoveryCode(code))) => self.code = Some(code),
            _ => {}
        }
    }
}

/// Sets a manager's PIN with the recovery code, signs them in, and shows the code that replaces the used one.
#[derive(Clone, Default)]
pub struct ForgotPinSheet {
    /// The credentials to sign in with, while the lane is checking the code.
    credentials: Option<(EmployeeId, Pin)>,
    new_code: Option<RecoveryCode>,
}

/// Returns the id and name of each manager.
fn managers(model: &Model) -> Vec<(String, String)> {
    let all = model.staff.employees.iter();
    let managers = all.filter(|one| one.is_active && one.role == Role::Manager);
    managers
        .map(|one| (one.id.0.clone(), one.name.clone()))
        .collect()
}

impl ForgotPinSheet {
    fn submit(&mut self, cx: &mut SheetContext<'_>) {
        let code = RecoveryCode(cx.values().text("code").to_owned());
        if code.normalized().len() != RecoveryCode::LENGTH {
            return cx.set_error("code", cx.model.localize("recovery-code-hint"));
        }
        if let Some(pin) = checked_new_pin(cx) {
            let employee = EmployeeId::from(cx.values().text("manager"));
            self.credentials = Some((employee.clone(), pin.clone()));
            cx.request(
                "recover",
                Query::RecoverPin {
                    code,
                    employee,
                    pin,
                },
            );
        }
    }
}

impl Sheet for ForgotPinSheet {
    fn page(&self, model: &Model, _: &FieldValues) -> Page {
        if let Some(code) = &self.new_code {
            return code_page(model, code, "recovery-pin-changed");
        }
        let text = |id| model.localize(id);
        let managers = managers(model);
        let label = text("staff-role-manager");
        let manager = if managers.len() > MANAGER_CHOICES_MAX {
            SheetField::list("manager", label, managers)
        } else {
            SheetField::choice("manager", label, managers)
        };
        let code = SheetField::text("code", text("recovery-code")).hint(text("recovery-code-hint"));
        Page::new(text("staff-forgot-pin"))
            .block(PageBlock::text(text("recovery-intro")))
            .block(manager.required())
            .block(code.required())
            .block(new_pin_fields(model, true, "recover"))
            .button(SheetButton::new("recover", text("recovery-set-pin")).primary())
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match (&self.new_code, event) {
            (Some(code), event) => handle_code_page(code, &event, cx),
            (None, SheetEvent::Opened) => {
                if let [(only, _)] = &managers(cx.model)[..] {
                    cx.set("manager", only);
                    cx.focus("code");
                }
            }
            (None, SheetEvent::Pressed("recover")) => self.submit(cx),
            (None, SheetEvent::Reply(_, QueryReply::RecoveryCode(code))) => {
                self.new_code = Some(code);
                if let Some((employee, pin)) = self.credentials.take() {
                    crate::update::sign_in::sign_in(cx.model, employee, pin);
                }
            }
            _ => {}
        }
    }
}
