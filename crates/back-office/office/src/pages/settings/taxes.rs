//! Tax rates. The thresholds and holidays of an imported tax are kept when it is edited.

use catalog::{Record, TaxCategory, TaxId, TaxPart};
use maud::{Markup, html};

use crate::form::{self, field};
use crate::pages::promotions::read_percent;
use crate::table::{DataCell, DataTable};
use crate::{Cx, Icon, OfficeError, PageResult, SiteRecords, t};

const NAME_CHARS_MAX: usize = 60;

pub(super) fn list(cx: &Cx, records: &SiteRecords) -> Markup {
    let title = "settings-tax-rates";
    let mut table = DataTable::new(cx, "taxes", title)
        .column("settings-tax-name")
        .numeric("settings-tax-rate")
        .numeric("nav-items");

    for tax in records.taxes.values() {
        let note = if tax.included {
            t!(cx, "settings-tax-included")
        } else {
            t!(cx, "settings-tax-added")
        };
        let items = records
            .items
            .values()
            .filter(|it| it.tax == tax.id && !it.archived);
        table.row([
            DataCell::text(&tax.name)
                .link(&cx.link_to("/settings/tax", &tax.id.0))
                .note(&note),
            DataCell::number(cx, tax.rate.to_string().replace('%', "")),
            DataCell::number(cx, items.count()),
        ]);
    }

    let add = cx.page_button("/settings/tax", Icon::Plus, "settings-tax-new");
    cx.card_with_aside(title, add, table)
}

/// Returns whether a chain's items are waiting for a general tax. They cannot be sold without one, even one of zero.
fn lacks_general_tax(records: &SiteRecords) -> bool {
    let standard = TaxId::from(TaxId::STANDARD);
    !records.taxes.contains_key(&standard) && records.items.values().any(|it| it.tax == standard)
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

    let taxes = Vec::from_iter(records.taxes.values().cloned());
    let id = match old {
        Some(old) => old.id.clone(),
        None if cx.has("general") && lacks_general_tax(records) => TaxId::STANDARD.into(),
        None => TaxId::for_added(&taxes, rate, &cx.form_id()),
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

    let percent = |rate: money::Rate| cx.locale.format_decimal(rate).replace('%', "");
    let parts = old.map_or(&[][..], |it| &it.parts);
    let is_included = old
        .or(records.taxes.values().max_by_key(|it| it.rate))
        .is_some_and(|it| it.included);

    let fields = html! {
        (field(cx, "name", "settings-tax-name").value(old.map_or("", |it| &it.name)))
        @if parts.is_empty() { (field(cx, "rate", "settings-tax-rate").decimal().value(old.map(|it| percent(it.rate)).unwrap_or_default())) }
        @for (at, part) in parts.iter().enumerate() {
            (field(cx, &format!("rate{at}"), format!("{} (%)", part.name)).decimal().value(percent(part.rate)))
        }
        (field(cx, "included", "settings-tax-included").checkbox(is_included))
        @if old.is_none() && lacks_general_tax(&records) {
            (field(cx, "general", "settings-tax-general").checkbox(cx.is_one_store()))
        }
        (form::buttons(cx, "form-save", &back))
    };
    let title = old.map_or_else(|| t!(cx, "settings-tax-new"), |it| it.name.clone());
    cx.form_page(&title, fields)
}
