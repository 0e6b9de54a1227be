//! The first start: what is asked where there is no shop yet, until somebody can sell. Knows no egui.

use api::{FirstRun, Query};
use catalog::{Employee, Language};
use sale::Command;

use super::{close_panels, open_form, send, tell};
use crate::commands::Action;
use crate::form::{Form, Purpose};
use crate::model::{Job, Model, Opening};
use crate::panel::Panel;

/// Where a sales tax is added to prices, and its rate depends on the place.
const WITH_SALES_TAX: [&str; 2] = ["US", "CA"];

/// There is no shop here, or nobody who works in it.
pub(super) fn begin(model: &mut Model, kind: FirstRun) {
    model.opening = Some(Opening {
        kind,
        language: Language::default(),
        form: None,
        pin: None,
        has_file: false,
    });
    welcome(model);
}

fn welcome(model: &mut Model) {
    let can_join = model
        .opening
        .as_ref()
        .is_some_and(|of| of.kind == FirstRun::NoLane);
    open_form(model, Purpose::Welcome { can_join });
}

/// One step back; before the first one there is nothing.
pub(super) fn back(model: &mut Model) {
    if let Some(Panel::Form(form)) = model.panels.last_mut()
        && form.values.pop().is_some()
    {
        form.chosen = 0;
        return;
    }
    model.panels.pop();
    if model.panels.is_empty() {
        welcome(model);
    }
}

/// What an answer changes for those that follow.
pub(super) fn on_the_way(model: &mut Model) {
    let (Some(Panel::Form(form)), Some(opening)) = (model.panels.last_mut(), &mut model.opening)
    else {
        return;
    };
    match (&form.purpose, form.values.as_slice()) {
        (Purpose::Welcome { .. }, [code]) => {
            let spoken = Language::ALL.into_iter().find(|of| of.code() == code);
            opening.language = spoken.unwrap_or_default();
        }
        (Purpose::NewShop { .. }, [_, country]) => {
            form.purpose = Purpose::NewShop {
                asks_tax: WITH_SALES_TAX.contains(&country.as_str()),
            };
        }
        _ => {}
    }
}

/// Whether an answer may stand.
pub(super) fn is_good(form: &Form, value: &str) -> bool {
    !form.is_new_pin() || Employee::may_have_pin(value)
}

/// All is answered: keeps it until it is done, so that nothing has to be typed again.
pub(super) fn keep(model: &mut Model, form: &Form, query: &Query) {
    let Some(opening) = &mut model.opening else {
        return;
    };
    if let Query::SetUp { pin, .. } = query {
        opening.pin = Some(pin.clone());
    }
    let mut form = form.clone();
    opening.has_file = form.values.pop().is_some_and(|goods| goods == "file");
    opening.form = Some(form);
}

/// It could not be done: the last question is asked again.
pub(super) fn failed(model: &mut Model) {
    if let Some(form) = model
        .opening
        .as_mut()
        .and_then(|opening| opening.form.take())
    {
        model.panels.push(Panel::Form(form));
    }
}

/// It is a lane of a shop now, where people have their numbers.
pub(super) fn joined(model: &mut Model) {
    model.opening = None;
    close_panels(model);
}

/// There is a shop: whoever made it sells at once.
pub(super) fn done(model: &mut Model, employee: &catalog::EmployeeId) {
    let opening = model.opening.take();
    close_panels(model);
    if let Some(Opening {
        pin: Some(pin),
        has_file,
        ..
    }) = opening
    {
        let command = Command::SignIn {
            employee: employee.clone(),
            pin,
        };
        send(model, command);
        if has_file {
            super::queue(
                model,
                Job::Press {
                    action: Action::ImportGoods,
                    typed: String::new(),
                },
            );
        }
        tell(
            model,
            "told-your-number",
            &[("number", &employee.0)],
            "told-your-number-hint",
        );
    }
}
