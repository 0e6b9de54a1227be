//! The sheets that create, edit and merge customers.

use std::collections::BTreeMap;

use api::{CustomerMatch, Query, QueryReply};
use catalog::{CustomerField, CustomerId};
use model::{Command, CustomerCommand};

use super::form::{FormSheet, SUBMIT, Submission};
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetButton, SheetContext, SheetEvent,
    SheetField, TableCell, TableColumn, TableRow, Tone,
};
use crate::state::Model;
use crate::texts::localize_with_args;

const FIELDS: [(&str, CustomerField); 3] = [
    ("name", CustomerField::Name),
    ("phone", CustomerField::Phone),
    ("email", CustomerField::Email),
];

const SEARCH: &str = "search";

fn with_fields(form: FormSheet, model: &Model) -> FormSheet {
    form.block(
        SheetField::text("name", model.localize("prompt-name"))
            .required()
            .without_scans(),
    )
    .block(PageBlock::Fields(vec![
        SheetField::text("phone", model.localize("prompt-phone")),
        SheetField::text("email", model.localize("prompt-email"))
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
        .map(|(id, field)| (field, values.text(id).to_owned()))
        .collect()
}

pub(crate) fn new_customer_form(model: &Model) -> FormSheet {
    let build = |_: &Model, values: &FieldValues| {
        Submission::Command(Command::Customer(CustomerCommand::CreateCustomer {
            customer: None,
            fields: changed_fields(values, None),
        }))
    };
    let save = model.localize("customers-save");
    with_fields(
        FormSheet::new(model.localize("action-new-customer"), save, build),
        model,
    )
}

pub(crate) fn edit_customer_form(model: &Model, customer: CustomerId) -> FormSheet {
    let before = model.customer.as_ref().map(|profile| profile.found.clone());
    let initial = FIELDS.map(|(id, field)| {
        (
            id,
            before.as_ref().map_or("", |c| c.field(field)).to_owned(),
        )
    });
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
    let save = model.localize("customers-save");
    let form = FormSheet::new(model.localize("action-edit-customer"), save, build);
    let form = initial
        .into_iter()
        .fold(form, |form, (id, value)| form.value(id, value));
    with_fields(form, model).done_message(model.localize("customers-saved"))
}

/// Finds a duplicate of the sale's customer and merges it into that customer.
#[derive(Clone)]
pub(crate) struct MergeCustomersSheet {
    into: CustomerId,
    found: Vec<CustomerMatch>,
    duplicate: Option<CustomerMatch>,
}

impl MergeCustomersSheet {
    pub fn new(into: CustomerId) -> MergeCustomersSheet {
        MergeCustomersSheet {
            into,
            found: Vec::new(),
            duplicate: None,
        }
    }

    fn row(&self, customer: &CustomerMatch) -> TableRow {
        let contact =
            [CustomerField::Phone, CustomerField::Email].map(|field| customer.field(field));
        let contact = Vec::from_iter(contact.into_iter().filter(|text| !text.is_empty()));
        TableRow::pickable(customer.customer.to_string())
            .cell(TableCell::with_detail(
                customer.field(CustomerField::Name),
                contact.join(" · "),
            ))
            .cell(customer.customer.to_string())
            .selected(self.duplicate.as_ref() == Some(customer))
    }
}

impl Sheet for MergeCustomersSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let kept = &model.customer_name();
        let explanation =
            localize_with_args(model.locale(), "customers-merge-help", &[("name", kept)]);
        let is_searching = !values.text(SEARCH).is_empty();
        let table = PageTable::new([TableColumn::left("", 3.0), TableColumn::right("", 1.0)])
            .rows(self.found.iter().map(|customer| self.row(customer)))
            .when_empty(if is_searching {
                model.localize("sheet-no-matches")
            } else {
                ""
            });
        let title = model.localize("action-merge-customer");
        Page::new(title)
            .block(PageBlock::note(explanation, Tone::Warning))
            .block(SheetField::search(
                SEARCH,
                model.localize("customers-merge-search"),
            ))
            .block(table)
            .button(
                SheetButton::new(SUBMIT, title)
                    .danger()
                    .enabled(self.duplicate.is_some()),
            )
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Changed(SEARCH) => {
                self.duplicate = None;
                let text = cx.values().text(SEARCH).to_owned();
                cx.query(SEARCH, Query::Customers { text });
            }
            SheetEvent::Entered(SEARCH) => cx.hide_keyboard(),
            SheetEvent::Reply(_, QueryReply::Customers(found)) => {
                self.found = found;
                self.found.retain(|other| other.customer != self.into);
            }
            SheetEvent::Picked(id) => {
                let mut found = self.found.iter();
                self.duplicate = found
                    .find(|other| other.customer.to_string() == id)
                    .cloned();
            }
            SheetEvent::Pressed(SUBMIT) => {
                if let Some(duplicate) = &self.duplicate {
                    let merge = CustomerCommand::MergeCustomers {
                        from: duplicate.customer.clone(),
                        into: self.into.clone(),
                        reason: cx.model.localize("customers-merge-reason").to_owned(),
                    };
                    cx.submit(SUBMIT, Command::Customer(merge));
                }
            }
            SheetEvent::Done(..) => cx.close(),
            _ => {}
        }
    }
}
