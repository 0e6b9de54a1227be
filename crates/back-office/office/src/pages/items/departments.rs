//! Adds, renames and removes departments.

use catalog::{Category, Department, DepartmentId, Record, Reference, fold_text};
use maud::html;

use super::{categories, department_options};
use crate::form::{self, field};
use crate::table::{DataCell, DataTable};
use crate::{Cx, PageResult, t};

const PATH: &str = "/items/departments";
const NAME_CHARS_MAX: usize = 60;

pub(super) fn page(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let title = "items-departments";
    let counts = categories::counts(&records);

    let mut table = DataTable::new(cx, "departments", title)
        .column("items-department")
        .column("category-defaults")
        .numeric("nav-items")
        .paged();
    for (id, name) in cx.current_page(&department_options(&records)) {
        let items = cx.link_with("/items", "department", id);
        let category = Category::parse(id);
        let defaults = categories::summary(cx, &records, &records.settings.defaults_of(&category));
        table.row([
            DataCell::text(name).link(&cx.link_to(PATH, id)),
            DataCell::text(if defaults.is_empty() {
                t!(cx, "category-open")
            } else {
                defaults
            })
            .link(&cx.link_to(categories::PATH, id)),
            DataCell::number(cx, counts.get(&category).unwrap_or(&0)).link(&items),
        ]);
    }

    let id = [("id", cx.param("id"))];
    let name = field(cx, "name", "items-name");
    let (heading, name, cancel, remove) = match records.department(&cx.param("id").into()) {
        None => ("items-department-new", name, String::new(), html! {}),
        Some(it) => {
            let remove =
                cx.action_button(&cx.url("/items/departments/remove", &id), "items-remove");
            let name = name.value(it.name).autofocus();
            ("items-department-rename", name, cx.link(PATH), remove)
        }
    };

    let fields = html! { (name) (form::buttons(cx, "form-save", &cancel)) };
    let form = form::post(&cx.url(PATH, &id), fields);
    let editor = cx.card_with_aside(heading, remove, html! { .pad { (form) } });
    cx.page(title, html! { .two { .card { (table) } (editor) } })
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let Some(name) = cx.read_text("name", NAME_CHARS_MAX) else {
        return page(cx);
    };
    let old = records.department(&cx.param("id").into());
    let id = old
        .as_ref()
        .map_or_else(|| DepartmentId::from_name(&name), |old| old.id.clone());
    // A new department must not replace or duplicate an existing one.
    let conflicts = |(other, its_name): &(String, String)| {
        (*other == id.0) != (fold_text(its_name) == fold_text(&name))
    };
    let message = t!(cx, "items-saved", name = name);
    if id.0 == admin::FAVORITES
        || (old.is_none() && department_options(&records).iter().any(conflicts))
    {
        cx.reject(
            "name",
            i18n::admin::DEPARTMENT_TAKEN.localize(cx.locale).to_owned(),
        );
    }

    let record = Record::Department(Department { id, name });
    cx.save_record(record, &cx.link(PATH), message, page)
}

pub(super) fn remove(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let Some(Department { id, name }) = records.department(&cx.param("id").into()) else {
        return cx.redirect(&cx.link(PATH));
    };

    let removal = Record::Department(Department::removed(id));
    cx.save_record(
        removal,
        &cx.link(PATH),
        t!(cx, "items-removed", name = name),
        page,
    )
}
