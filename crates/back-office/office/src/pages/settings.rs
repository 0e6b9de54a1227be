//! The store's settings, in groups. The forms are generated from the JSON Schema (see `schema`).
//!
//! The settings hold no secrets. The mail password stays on each lane, and no page can read it.

mod schema;
mod taxes;

use catalog::{Bitmap, Country, Record, SettingGroup as Group, Settings};
use devices::PrintKind;
use itertools::Itertools;
use maud::{Html, html};
use serde_json::{Value, json};
use strum::VariantArray;

use crate::form::{self, field, hidden};
use crate::pages::receipts;
use crate::pages::stock::days_before;
use crate::widgets::{Tint, icon_row};
use crate::{Cx, Icon, OfficeError, OfficeResult, PageReply, PageResult, PageRoute, Permit, t};
use schema::{Node, SETTINGS};
pub(crate) use schema::{path_label, value_text};

/// Returns a group's icon and the ids of its title and description, or `None` if it has no page.
fn heading(group: Group) -> Option<(Icon, [&'static str; 2])> {
    Some(match group {
        Group::Store => (Icon::Store, ["settings-store", "settings-store-about"]),
        Group::Receipts => (
            Icon::ReceiptText,
            ["nav-receipts", "settings-receipts-about"],
        ),
        Group::Taxes => (Icon::Landmark, ["setting-taxes", "settings-taxes-about"]),
        Group::Payments => (
            Icon::CreditCard,
            ["settings-payments", "settings-payments-about"],
        ),
        Group::Loyalty => (Icon::Award, ["settings-loyalty", "settings-loyalty-about"]),
        Group::Returns => (Icon::Undo2, ["settings-returns", "settings-returns-about"]),
        Group::Selling => (
            Icon::ScanBarcode,
            ["settings-selling", "settings-selling-about"],
        ),
        Group::Security => (Icon::Lock, ["settings-security", "settings-security-about"]),
        Group::Offline => (
            Icon::WifiOff,
            ["settings-offline", "settings-offline-about"],
        ),
        Group::Mail => (Icon::Mail, ["settings-mail", "settings-mail-about"]),
        Group::Updates => (
            Icon::Download,
            ["settings-updates", "settings-updates-about"],
        ),
        Group::Chain => (Icon::Network, ["settings-chain", "settings-chain-about"]),
        Group::Unlisted => return None,
    })
}

fn requested_group(cx: &Cx) -> OfficeResult<Group> {
    match cx.param("group").parse::<Group>() {
        Ok(Group::Unlisted) | Err(_) => Err(OfficeError::NotFound),
        Ok(group) => Ok(group),
    }
}

/// Returns the settings on a group's form.
fn nodes(cx: &Cx, group: Group) -> impl Iterator<Item = &'static Node> {
    let is_store = cx.is_one_store();
    SETTINGS.children.iter().filter(move |node| {
        let declared = Settings::declaration(&node.name);
        declared.is_some_and(|it| it.group == group && (is_store || !it.is_per_store))
    })
}

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::get("/settings", Permit::Settings, index),
        PageRoute::form("/settings/edit", Permit::Settings, edit, save),
        PageRoute::post("/settings/preview", Permit::Settings, |cx| {
            Ok(PageReply::html(preview(cx, read(cx)?)?))
        }),
        PageRoute::form("/settings/tax", Permit::Settings, taxes::edit, taxes::edit),
    ]
}

fn index(cx: &Cx) -> PageResult {
    let row = |url: String, icon, [title, about]: [&str; 2]| {
        icon_row(&url, Tint::Plain, icon, &t!(cx, title), &t!(cx, about))
    };
    let mut rows = Group::VARIANTS
        .iter()
        .filter_map(|&group| {
            let (icon, texts) = heading(group)?;
            let url = cx.link_with("/settings/edit", "group", <&str>::from(group));
            Some(row(url, icon, texts))
        })
        .collect_vec();
    if cx.may(Permit::Staff) {
        rows.push(row(
            cx.link("/staff/permissions"),
            Icon::IdCard,
            ["settings-permissions", "settings-permissions-about"],
        ));
    }
    let body = html! { .cols { @for half in rows.chunks(rows.len().div_ceil(2)) { .card.list { @for row in half { (row) } } } } };
    cx.page("nav-settings", body)
}

/// Returns the values that omitted settings have. The schema lacks those that depend on the currency.
fn defaults(currency: money::Currency) -> Value {
    let base = Settings {
        currency,
        ..Settings::default()
    };

    let returns = &base.unreceipted_returns;
    let declared = SETTINGS.children.iter().filter(|it| !it.default.is_null());
    let mut all = Value::from_iter(declared.map(|it| (it.name.clone(), it.default.clone())));

    all["custom_amount_max_minor"] = json!(base.custom_amount_limit().minor());
    all["unverified_limit_minor"] = json!(base.unverified_limit().minor());
    all["unreceipted_returns"] = json!({
        "tenders": returns.tenders, "return_max_minor": returns.return_limit_minor(currency),
        "day_max_minor": returns.daily_limit_minor(currency), "cash_max_minor": returns.cash_limit_minor(currency),
    });
    all["offline_cards"]["sum_max_minor"] = json!(base.offline_cards.total_limit_minor(currency));
    all["offline"]["risk_max_minor"] = json!(base.offline.risk_limit_minor(currency));
    all["offline"]["other_store_returns"] = json!(catalog::OfflineRule::Manager);

    let names = |node: Option<&'static Node>| {
        node.into_iter()
            .flat_map(|it| &it.children)
            .map(|it| &it.name)
    };
    for name in names(SETTINGS.child("offline").and_then(|it| it.child("rules"))) {
        all["offline"]["rules"][name] = json!(
            serde_json::from_value(json!(name))
                .ok()
                .map(|kind| base.offline.rule_for(kind))
        );
    }
    for name in names(SETTINGS.child("conflicts")) {
        all["conflicts"][name] = json!(
            serde_json::from_value(json!(name))
                .ok()
                .map(|kind| base.conflict_rule(kind))
        );
    }
    all
}

/// Returns the settings as JSON, with their defaults filled in. Settings that mean the same are then equal.
pub(crate) fn effective_settings(settings: &Settings) -> Value {
    fn overlay(base: &mut Value, top: Value) {
        match top {
            Value::Object(fields) if base.is_object() => {
                for (name, value) in fields {
                    overlay(&mut base[name], value);
                }
            }
            value => *base = value,
        }
    }
    let mut all = defaults(settings.currency);
    overlay(&mut all, json!(settings));
    all
}

fn with_numbers(records: &crate::SiteRecords) -> Settings {
    let mut settings = Settings::clone(&records.settings);
    records.to_numbers(|relink| relink.settings(&mut settings));
    settings
}

fn digest(value: &Value) -> String {
    format!(
        "{:.16}",
        blake3::hash(value.to_string().as_bytes()).to_hex().as_str()
    )
}

fn edit(cx: &Cx) -> PageResult {
    let group = requested_group(cx)?;
    let (_, [title, _]) = heading(group).ok_or(OfficeError::NotFound)?;
    let records = cx.records()?;
    let shown = with_numbers(&records);
    let stored = json!(shown);
    let defaults = defaults(cx.currency());
    let effective = effective_settings(&shown);

    let has_preview = matches!(group, Group::Store | Group::Receipts) && cx.may(Permit::Customers);
    let fields = html! {
        .stack hx-post=[has_preview.then(|| cx.link_with("/settings/preview", "group", <&str>::from(group)))]
            hx-trigger=[has_preview.then_some("input delay:300ms")] hx-target="#preview" hx-params="not logo" {
            @for node in nodes(cx, group) {
                @let name = &node.name;
                @let seen = format!("seen-{name}");
                (hidden(&seen, cx.posted(&seen).unwrap_or(&digest(&effective[name]))))
                (node.render(cx, name, &stored[name], &defaults[name]))
            }
        }
        @if group == Group::Receipts {
            (field(cx, "logo", "settings-logo").kind("file"))
            @if !records.settings.receipt_logo.is_empty() { (field(cx, "no-logo", "settings-no-logo").checkbox(false)) }
        }
        @if group == Group::Mail { (cx.notice(Tint::Info, "settings-mail-password")) }
        (form::buttons(cx, "form-save", &cx.link("/settings")))
    };

    let wrap = if group == Group::Receipts {
        form::upload
    } else {
        form::post
    };

    let body = html! {
        .two {
            .stack {
                @if group == Group::Store { (sample_data_card(cx, &records)) }
                @if group == Group::Selling {
                    .row { a.btn href=(cx.link("/items/labels")) { (t!(cx, "items-labels")) } }
                }
                @if group == Group::Taxes { (taxes::list(cx, &records)) }
                .card.pad.settings { (wrap(&cx.own_url(), fields)) }
            }
            @if has_preview { #preview.stack { (preview(cx, Settings::clone(&records.settings))?) } }
        }
    };
    cx.page(title, body)
}

/// Offers to remove the sample data from setup, while the store has any.
fn sample_data_card(cx: &Cx, records: &crate::SiteRecords) -> Html {
    let mut items = records.items.values().filter(|it| !it.archived);
    let has_samples = items.any(|it| it.selling.attributes.get(api::SAMPLE_ATTRIBUTE).is_some());
    html! {
        @if has_samples && !cx.site.is_head_office {
            .card.pad.stack {
                p { (t!(cx, "settings-sample-confirm")) " " (t!(cx, "settings-sample-confirm-text")) }
                (cx.action_button(&cx.here(&[("remove-sample", "yes")]), "settings-sample-remove"))
            }
        }
    }
}

/// Shows the latest receipt as these settings would print it.
fn preview(cx: &Cx, settings: Settings) -> OfficeResult<Html> {
    cx.require(Permit::Customers)?;
    let first = days_before(cx.site.today, 7);

    let paper = match receipts::load_receipts(cx, first, cx.site.today, 1, Cx::journal_page)?
        .0
        .pop()
    {
        Some(mut receipt) => {
            model::MaskCodes::mask_codes(&mut receipt);
            // The secret in the barcode would allow a return.
            receipt.detail.secret = None;
            if !settings.store_name.is_empty() {
                receipt.store_name.clone_from(&settings.store_name);
            }
            receipts::view::paper(&devices::receipt_document(
                &receipt,
                &devices::receipt_style(settings, PrintKind::Original),
            ))
        }
        None => html! {
            .card.receipt-paper {
                p.centered.heavy { (settings.store_name) }
                @for line in settings.receipt_header() { p.centered { (line) } }
                hr; p.centered { "…" } hr;
                p.centered { (settings.receipt_footer) }
            }
        },
    };
    Ok(html! { h2 { (t!(cx, "settings-preview")) } (paper) })
}

/// Applies the posted form to the current settings. A setting that the user did not touch keeps its current
/// value, even if someone else has changed it since the form was shown.
fn read(cx: &Cx) -> OfficeResult<Settings> {
    let records = cx.records()?;
    let mut settings = with_numbers(&records);
    let defaults = defaults(cx.currency());

    for node in nodes(cx, requested_group(cx)?) {
        let name = &node.name;
        let mut all = json!(settings);
        let Some(seen) = cx.posted(&format!("seen-{name}")) else {
            continue;
        };

        let errors = cx.errors.borrow().len();
        match node.read(cx, name, &defaults[name]) {
            _ if cx.errors.borrow().len() > errors => continue,
            Some(value) => all[name] = value,
            None => drop(all.as_object_mut().and_then(|it| it.remove(name))),
        }

        match serde_json::from_value::<Settings>(all) {
            Ok(new) if digest(&effective_settings(&new)[name]) == seen => {}
            Ok(new) => match admin::settings_error(&new) {
                Some(error) if error.setting() == name => {
                    cx.reject(name, error.reason.localize(cx.locale))
                }
                Some(error) => cx.reject(name, error.note().localize(cx.locale)),
                None => settings = new,
            },
            Err(_) => cx.reject(name, "settings-invalid"),
        }
    }

    // A store gets its currency from its country during setup. So does a chain that has no store to follow yet.
    let has_no_store = cx.site.is_head_office && cx.site.store_count == 0;
    if has_no_store
        && settings.country != records.settings.country
        && let Some(country) = settings.country.and_then(|it| Country::find(it.as_str()))
    {
        settings.currency = country.currency;
    }

    match cx
        .file("logo")
        .filter(|it| !it.bytes.is_empty())
        .map(|it| Bitmap::from_png(&it.bytes))
    {
        Some(Ok(logo)) => settings.receipt_logo = logo.to_base64(),
        Some(Err(_)) => cx.reject("logo", "settings-bad-logo"),
        None if cx.has("no-logo") => settings.receipt_logo.clear(),
        None => {}
    }

    // No group has the tiles, which must not be written.
    records.to_ids(|relink| relink.settings(&mut settings));
    settings.tiles.clone_from(&records.settings.tiles);
    Ok(settings)
}

fn save(cx: &Cx) -> PageResult {
    if cx.has("remove-sample") {
        cx.send(api::request::RemoveSampleData {})?;
        return cx.done("/settings", "settings-sample-removed");
    }

    cx.save_record(
        Record::Settings(read(cx)?),
        &cx.own_url(),
        "settings-saved",
        edit,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check_labels(node: &Node) {
        assert!(node.label.is_some(), "{} has no label", node.name);
        // Free text is only for names that the store chooses, and each list has its own sentence.
        let allowed = match node.shape {
            schema::Shape::Pairs => "attributes",
            schema::Shape::Rows => {
                "embedded_codes foreign_cash return_periods not_sold saved_discounts"
            }
            _ => node.name.as_str(),
        };
        assert!(allowed.contains(&node.name), "{}", node.name);
        if let schema::Shape::Choice(all) | schema::Shape::Choices(all) = &node.shape
            && node.name != "language"
        {
            assert!(
                all.iter().all(|it| schema::find_label("", it).is_some()),
                "{all:?}"
            );
        }
        node.children.iter().for_each(check_labels);
    }

    fn listed() -> impl Iterator<Item = &'static Node> {
        let all = SETTINGS.children.iter();
        all.filter(|it| Settings::declaration(&it.name).unwrap().group != Group::Unlisted)
    }

    #[test]
    fn every_setting_has_a_group_and_labels() {
        listed().for_each(check_labels);

        let all = SETTINGS.children.iter().map(|it| it.name.as_str());
        let elsewhere = all.filter(|name| listed().all(|it| it.name != *name));
        assert_eq!(
            elsewhere.sorted().join(" "),
            "accounting categories currency label_printer permissions receipt_logo role_limits \
             shelf_guarantee suppliers tiles"
        );
    }

    /// An empty field stands for the default, so the form must say what that is.
    #[test]
    fn every_number_shows_its_default() {
        for node in listed().filter(|it| matches!(it.shape, schema::Shape::Integer(..))) {
            assert!(node.default.is_number(), "{}", node.name);
        }
    }

    /// The ids are built at run time, so the check for unused messages cannot judge them.
    #[test]
    fn every_label_is_used() {
        fn collect(node: &Node, used: &mut Vec<String>) {
            used.extend(node.label.clone().map(|(_, id)| id));
            if let schema::Shape::Choice(all) | schema::Shape::Choices(all) = &node.shape {
                used.extend(
                    all.iter()
                        .filter_map(|it| Some(schema::find_label("", it)?.1)),
                );
            }
            for child in &node.children {
                collect(child, used);
            }
        }

        let mut used = Vec::new();
        collect(&SETTINGS, &mut used);

        let lines = crate::TEXTS
            .fluent_source(catalog::Language::English)
            .lines();
        let ids = lines.filter_map(|line| Some(line.split_once(" =")?.0));
        let mut unused =
            ids.filter(|id| id.starts_with("setting-") && used.iter().all(|it| it != id));
        assert_eq!(unused.join(" "), "");
    }
}
