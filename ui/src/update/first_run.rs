//! First-time setup. These forms are shown until the store exists and has an employee who can sell. This
//! module does not depend on egui.

use api::{FirstRun, Query};
use catalog::{Employee, Language};
use model::{Command, SessionCommand};

use super::{close_panels, open_form, send, show_info};
use crate::commands::Action;
use crate::form::{Form, FormKind};
use crate::panel::Panel;
use crate::state::{Job, Model, SetupState};

/// The countries where sales tax is added on top of prices and the rate varies by location.
const SALES_TAX_COUNTRIES: [&str; 2] = ["US", "CA"];

/// Starts setup because there is no store yet, or the store has no employees.
pub(super) fn begin_setup(model: &mut Model, kind: FirstRun) {
    model.setup = Some(SetupState {
        kind,
        language: Language::default(),
        form: None,
        pin: None,
        imports_file: false,
    });
    open_welcome_form(model);
}

fn open_welcome_form(model: &mut Model) {
    let can_join = model
        .setup
        .as_ref()
        .is_some_and(|of| of.kind == FirstRun::NoLane);
    open_form(model, FormKind::Welcome { can_join });
}

/// Goes back one step, but no further than the welcome form.
pub(super) fn go_back(model: &mut Model) {
    if let Some(Panel::Form(form)) = model.panels.last_mut()
        && form.values.pop().is_some()
    {
        form.selected = 0;
        return;
    }
    model.panels.pop();
    if model.panels.is_empty() {
        open_welcome_form(model);
    }
}

/// Applies the form values that affect later fields. These are the language and the country. The country
/// determines whether the form asks for a tax rate.
pub(super) fn apply_partial_input(model: &mut Model) {
    let (Some(Panel::Form(form)), Some(setup)) = (model.panels.last_mut(), &mut model.setup) else {
        return;
    };
    match (&form.kind, form.values.as_slice()) {
        (FormKind::Welcome { .. }, [code]) => {
            let chosen_language = Language::ALL.into_iter().find(|of| of.code() == code);
            setup.language = chosen_language.unwrap_or_default();
        }
        (FormKind::NewStore { .. }, [_, country]) => {
            form.kind = FormKind::NewStore {
                asks_tax: SALES_TAX_COUNTRIES.contains(&country.as_str()),
            };
        }
        _ => {}
    }
}

pub(super) fn is_valid_value(form: &Form, value: &str) -> bool {
    !form.is_choosing_new_pin() || Employee::is_valid_pin(value)
}

/// Saves the completed form until setup succeeds, so that nothing has to be retyped after a failure.
pub(super) fn save_form(model: &mut Model, form: &Form, query: &Query) {
    let Some(setup) = &mut model.setup else {
        return;
    };
    if let Query::SetUp { pin, .. } = query {
        setup.pin = Some(pin.clone());
    }
    let mut form = form.clone();
    setup.imports_file = form
        .values
        .pop()
        .is_some_and(|item_source| item_source == "file");
    setup.form = Some(form);
}

/// Reopens the form at its last field after setup has failed.
pub(super) fn reopen_form(model: &mut Model) {
    if let Some(form) = model.setup.as_mut().and_then(|setup| setup.form.take()) {
        model.panels.push(Panel::Form(form));
    }
}

/// Finishes setup after the lane has joined a store. The store's employees can now sign in.
pub(super) fn finish_join(model: &mut Model) {
    model.setup = None;
    close_panels(model);
}

/// Finishes setup after the store was created, and signs in the manager who created it.
pub(super) fn finish_setup(model: &mut Model, employee: &catalog::EmployeeId) {
    let setup = model.setup.take();
    close_panels(model);
    if let Some(SetupState {
        pin: Some(pin),
        imports_file,
        ..
    }) = setup
    {
        let command = Command::Session(SessionCommand::SignIn {
            employee: employee.clone(),
            pin,
        });
        send(model, command);
        if imports_file {
            super::queue(
                model,
                Job::Press {
                    action: Action::ImportItems,
                    typed: String::new(),
                },
            );
        }
        show_info(
            model,
            "told-your-number",
            &[("number", &employee.0)],
            "told-your-number-hint",
        );
    }
}
