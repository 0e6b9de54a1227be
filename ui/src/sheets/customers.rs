//! The sheets that create and edit customers.

use std::collections::BTreeMap;

use api::CustomerMatch;
use catalog::{CustomerField, CustomerId};
use model::{Command, CustomerCommand};

use super::form::{FormSheet, SUBMIT, Submission};
use crate::sheet::{FieldValues, PageBlock};
use crate::state::Model;

const FIELDS: [(&str, CustomerField); 3] = [
    ("name", CustomerField::Name),
    ("phone", CustomerField::Phone),
    ("email", CustomerField::Email),
];

fn with_fields(form: FormSheet, model: &Model) -> FormSheet {
    form.block(
        model
            .text_field("name", "prompt-name")
            .required()
            .without_scans(),
    )
    .block(PageBlock::Fields(vec![
        model.text_field("phone", "prompt-phone"),
        model
            .text_field("email", "prompt-email")
            .without_scans()
            .submits(SUBMIT),
    ]))
}

/// Returns the fields whose values differ from those of `before`.
fn changed_fields(
    values: &FieldValues,
    before: Option<&CustomerMatch>,
) -> BTreeMap<CustomerField, String> {
    let changed = FIELDS.into_iter().filter(|(id, field)| {
        values.text(id) != before.map_or("", |customer| customer.field(*field))
    });
    changed
        .map(|(id, field)| (field, values.string(id)))
        .collect()
}

pub(crate) fn new_customer_form(model: &Model) -> FormSheet {
    let build = |_: &Model, values: &FieldValues| {
        Submission::Command(Command::Customer(CustomerCommand::CreateCustomer {
            customer: None,
            fields: changed_fields(values, None),
        }))
    };

    with_fields(
        FormSheet::new(model, "action-new-customer", "customers-save", build),
        model,
    )
}

pub(crate) fn edit_customer_form(model: &Model, customer: CustomerId) -> FormSheet {
    let before = model.customer.as_ref().map(|profile| profile.found.clone());
    let initial = before.clone();
    let build = move |_: &Model, values: &FieldValues| {
        let fields = changed_fields(values, before.as_ref());
        if fields.is_empty() {
            return Submission::Unchanged;
        }
        let customer = customer.clone();
        Submission::Command(Command::Customer(CustomerCommand::EditCustomer {
            customer,
            fields,
        }))
    };

    let mut form = FormSheet::new(model, "action-edit-customer", "customers-save", build);
    for (id, field) in FIELDS {
        form = form.value(id, initial.as_ref().map_or("", |it| it.field(field)));
    }
    with_fields(form, model).done_message(model.localize("customers-saved"))
}
