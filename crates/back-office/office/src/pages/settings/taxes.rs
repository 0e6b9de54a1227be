//! Tax rates. The thresholds and holidays of an imported tax are kept when it is edited.

use std::collections::BTreeMap;

use catalog::{Record, TaxCategory, TaxId, TaxPart};
use maud::{Html, html};
use money::Rate;

use crate::form::{self, field};
use crate::pages::promotions::read_percent;
use crate::table::{DataCell, DataTable};
use crate::{Cx, Icon, OfficeError, PageResult, SiteRecords, t};

const NAME_CHARS_MAX: usize = 60;
/// The field that says which missing tax a new one is.
const PURPOSE: &str = "for";
/// The choice that it is none of them. No id looks like this.
const ANOTHER_TAX: &str = "+";

pub(super) fn list(cx: &Cx, records: &SiteRecords) -> Html {
    let title = "settings-tax-rates";
    let mut table = DataTable::new(cx, "taxes", title)
        .column("settings-tax-name")
        .numeric("settings-tax-rate")
        .numeric("nav-items");

    let count_items = |tax: &TaxId| {
        let items = records.items.values();
        items.filter(|it| it.tax == *tax && !it.archived).count()
    };

    for tax in records.taxes.values() {
        let mut note = if tax.included {
            t!(cx, "settings-tax-included")
        } else {
            t!(cx, "settings-tax-added")
        };

        // Questions and files tell such taxes apart by their ids.
        let is_namesake = |other: &TaxCategory| other.id != tax.id && other.name == tax.name;
        if records.taxes.values().any(is_namesake) {
            note = format!("{note} · {}", tax.id);
        }

        table.row([
            DataCell::text(&tax.name)
                .link(&cx.link_to("/settings/tax", &tax.id.0))
                .note(&note),
            DataCell::number(cx, tax.rate.to_string().replace('%', "")),
            DataCell::number(cx, count_items(&tax.id)),
        ]);
    }

    for (id, label) in missing_taxes(cx, records) {
        table.row([
            DataCell::text(&label)
                .link(&cx.link_with("/settings/tax", PURPOSE, &id))
                .note(&t!(cx, "settings-tax-needs-rate")),
            DataCell::text(""),
            DataCell::number(cx, count_items(&id.as_str().into())),
        ]);
    }

    let add = cx.page_button("/settings/tax", Icon::Plus, "settings-tax-new");
    cx.card_with_aside(title, add, table)
}

/// Returns each tax that items or categories name but that has no rate here, with a label. A chain's items cannot be sold
/// without theirs, even if its rate is zero.
fn missing_taxes(cx: &Cx, records: &SiteRecords) -> Vec<(String, String)> {
    let on_sale = records.items.values().filter(|it| !it.archived);
    let mut users = BTreeMap::new();
    for item in on_sale.filter(|it| !records.taxes.contains_key(&it.tax)) {
        users
            .entry(&item.tax)
            .or_insert_with(|| item.description.clone());
    }
    for (category, defaults) in &records.settings.categories {
        if let Some(tax) = defaults
            .tax
            .as_ref()
            .filter(|it| !records.taxes.contains_key(it))
        {
            users.entry(tax).or_insert_with(|| category.to_string());
        }
    }

    let labeled = users
        .into_iter()
        .filter(|(tax, _)| !tax.is_untaxed())
        .map(|(tax, name)| {
            let label = if tax.0 == TaxId::STANDARD {
                t!(cx, "settings-tax-general", name = name)
            } else {
                t!(cx, "settings-tax-missing", tax = tax.0.clone(), name = name)
            };
            (tax.0.clone(), label)
        });
    labeled.collect()
}

/// Reads the id of a new tax, which is that of a missing one if the owner says so.
fn read_new_id(cx: &Cx, records: &SiteRecords, rate: Rate) -> Option<TaxId> {
    let missing = missing_taxes(cx, records);
    if missing.is_empty() || cx.param(PURPOSE) == ANOTHER_TAX {
        let taxes = Vec::from_iter(records.taxes.values().cloned());
        return Some(TaxId::for_added(&taxes, rate, &cx.form_id()));
    }

    cx.read(PURPOSE, "items-bad-choice", |text| {
        missing
            .iter()
            .any(|(id, _)| id == text)
            .then(|| text.into())
    })
}

fn read(cx: &Cx, records: &SiteRecords, old: Option<&TaxCategory>) -> Option<TaxCategory> {
    let name = cx.read_text("name", NAME_CHARS_MAX);
    let mut parts = old.map(|it| it.parts.clone()).unwrap_or_default();
    for (at, part) in parts.iter_mut().enumerate() {
        part.rate = read_percent(cx, &format!("rate{at}"))?;
    }
    let rate = if parts.is_empty() {
        read_percent(cx, "rate")?
    } else {
        cx.read("rate0", "promotions-bad-percent", |_| {
            TaxPart::combined_rate(&parts)
        })?
    };

    let id = match old {
        Some(old) => old.id.clone(),
        None => read_new_id(cx, records, rate)?,
    };
    Some(TaxCategory {
        id,
        // A name that is only a rate follows the rate.
        name: Some(name?)
            .filter(|it| it.contains(char::is_alphabetic))
            .unwrap_or_else(|| cx.locale.format_percent(rate)),
        rate,
        included: cx.has("included"),
        parts,
    })
}

pub(super) fn edit(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let back = cx.link_with("/settings/edit", "group", "taxes");
    let old = records.taxes.get(&cx.param("id").into());
    if cx.has("id") && old.is_none() {
        return Err(OfficeError::NotFound);
    }

    if cx.is_post
        && let Some(tax) = read(cx, &records, old)
    {
        let change = admin::AdminCommand::SaveRecords(vec![Record::Tax(tax)]);
        if let Some(mut saved) = cx.attempt("", cx.submit(change, None))? {
            // A tax cannot be deleted, but has no effect until an item uses it.
            if old.is_none() {
                saved.id = None;
            }
            return cx.saved(&back, "settings-saved", &saved);
        }
    }

    let percent = |rate: Rate| cx.locale.format_decimal(rate).replace('%', "");
    let parts = old.map_or(&[][..], |it| &it.parts);

    // It has never mattered whether a rate of zero is included.
    let mut taxes = old
        .into_iter()
        .chain(records.taxes.values().max_by_key(|it| it.rate));
    let model = taxes.find(|it| it.rate != Rate::ZERO);
    let is_included = model.map_or(catalog::usually_includes_tax(cx.currency()), |it| {
        it.included
    });

    // Nothing is chosen at first, because the wrong choice would charge this rate on other goods.
    let mut purposes = missing_taxes(cx, &records);
    if !purposes.is_empty() {
        purposes.insert(0, Default::default());
        purposes.push((ANOTHER_TAX.to_owned(), t!(cx, "settings-tax-another")));
    }

    let fields = html! {
        (field(cx, "name", "settings-tax-name").value(old.map_or("", |it| &it.name)))
        @if parts.is_empty() { (field(cx, "rate", "settings-tax-rate").decimal().value(old.map(|it| percent(it.rate)).unwrap_or_default())) }
        @for (at, part) in parts.iter().enumerate() {
            (field(cx, &format!("rate{at}"), format!("{} (%)", part.name)).decimal().value(percent(part.rate)))
        }
        (field(cx, "included", "settings-tax-included").checkbox(is_included))
        @if old.is_none() && !purposes.is_empty() {
            (field(cx, PURPOSE, "settings-tax-purpose").select(purposes).value(cx.param(PURPOSE)))
        }
        (form::buttons(cx, "form-save", &back))
    };
    let title = old.map_or_else(|| t!(cx, "settings-tax-new"), |it| it.name.clone());
    cx.form_page(&title, fields)
}
