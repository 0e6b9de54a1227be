//! The store's settings, in groups. The forms are generated from the JSON Schema (see `schema`).
//!
//! The settings hold no secrets. The mail password stays on each lane, and no page can read it.

mod labels;
mod schema;
mod taxes;

use catalog::{Bitmap, Record, Settings};
use devices::PrintKind;
use itertools::Itertools;
use maud::{Markup, html};
use serde_json::{Value, json};

use crate::form::{self, field, hidden};
use crate::pages::receipts;
use crate::pages::stock::days_before;
use crate::widgets::{Tint, icon_row};
use crate::{Cx, Icon, OfficeError, OfficeResult, PageReply, PageResult, PageRoute, Permit, t};
use schema::{Node, SETTINGS};

struct Group {
    key: &'static str,
    icon: Icon,
    /// The ids of the title and the description.
    texts: [&'static str; 2],
    /// The names of the settings, separated by spaces.
    names: &'static str,
}

const GROUPS: [Group; 12] = [
    Group {
        key: "store",
        icon: Icon::Store,
        texts: ["settings-store", "settings-store-about"],
        names: "store_name address tax_number country language time_zone day_starts_at_hour",
    },
    Group {
        key: "receipts",
        icon: Icon::ReceiptText,
        texts: ["nav-receipts", "settings-receipts-about"],
        names: "receipt_footer receipt_qr receipts_on_request print_redirect_after_s",
    },
    Group {
        key: "taxes",
        icon: Icon::Landmark,
        texts: ["setting-taxes", "settings-taxes-about"],
        names: "tax_rounding tax_rounding_mode deposits_taxed manufacturer_coupons_reduce_tax \
                exempt_from_included",
    },
    Group {
        key: "payments",
        icon: Icon::CreditCard,
        texts: ["settings-payments", "settings-payments-about"],
        names: "tips standalone_terminal cash_rounding_minor disabled_tenders custom_tenders \
                foreign_cash tenders",
    },
    Group {
        key: "loyalty",
        icon: Icon::Award,
        texts: ["settings-loyalty", "settings-loyalty-about"],
        names: "account_limit_minor points tiers",
    },
    Group {
        key: "returns",
        icon: Icon::Undo2,
        texts: ["settings-returns", "settings-returns-about"],
        names: "partial_returns return_periods unreceipted_returns",
    },
    Group {
        key: "selling",
        icon: Icon::ScanBarcode,
        texts: ["settings-selling", "settings-selling-about"],
        names: "saved_discounts past_best_before quantity_reasons not_sold embedded_codes",
    },
    Group {
        key: "security",
        icon: Icon::Lock,
        texts: ["settings-security", "settings-security-about"],
        names: "lock_after_minutes drawer_per_cashier custom_amount_max_minor unverified_limit_minor \
                self_checkout_lanes working_days history_days",
    },
    Group {
        key: "offline",
        icon: Icon::WifiOff,
        texts: ["settings-offline", "settings-offline-about"],
        names: "offline_cards offline",
    },
    Group {
        key: "mail",
        icon: Icon::Mail,
        texts: ["settings-mail", "settings-mail-about"],
        names: "mail",
    },
    Group {
        key: "updates",
        icon: Icon::Download,
        texts: ["settings-updates", "settings-updates-about"],
        names: "release",
    },
    Group {
        key: "chain",
        icon: Icon::Network,
        texts: ["settings-chain", "settings-chain-about"],
        names: "store_number store_groups opening_balances_store conflicts",
    },
];

/// The settings that identify one store, and so are not offered for a region or the chain.
const PER_STORE: [&str; 3] = ["store_name", "address", "store_number"];

impl Group {
    fn requested(cx: &Cx) -> OfficeResult<&'static Group> {
        GROUPS
            .iter()
            .find(|it| it.key == cx.param("group"))
            .ok_or(OfficeError::NotFound)
    }

    fn nodes(&self, cx: &Cx) -> impl Iterator<Item = &'static Node> {
        let is_store = cx.is_one_store();
        let names = self
            .names
            .split(' ')
            .filter(move |name| is_store || !PER_STORE.contains(name));
        names.filter_map(|name| SETTINGS.child(name))
    }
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
    let mut rows = GROUPS
        .iter()
        .map(|it| {
            row(
                cx.link_with("/settings/edit", "group", it.key),
                it.icon,
                it.texts,
            )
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
    let mut all = json!({
        "time_zone": base.time_zone, "receipt_footer": base.receipt_footer, "language": base.language,
        "embedded_codes": base.embedded_codes, "day_starts_at_hour": 0, "print_redirect_after_s": 0,
        "lock_after_minutes": base.lock_after_minutes, "points": base.points, "history_days": 0,
        "release": base.release, "working_days": base.working_days, "saved_discounts": base.saved_discounts,
        "mail": { "port": 0, "security": base.mail.security },
        "tax_rounding": base.tax_rounding, "tax_rounding_mode": base.tax_rounding_mode,
        "past_best_before": base.past_best_before, "partial_returns": base.partial_returns,
        "custom_amount_max_minor": base.custom_amount_limit().minor(),
        "unverified_limit_minor": base.unverified_limit().minor(),
    });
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

fn digest(value: &Value) -> String {
    format!(
        "{:.16}",
        blake3::hash(value.to_string().as_bytes()).to_hex().as_str()
    )
}

fn edit(cx: &Cx) -> PageResult {
    let group = Group::requested(cx)?;
    let records = cx.records()?;
    let stored = json!(*records.settings);
    let defaults = defaults(cx.currency());
    let effective = effective_settings(&records.settings);
    let has_preview = matches!(group.key, "store" | "receipts") && cx.may(Permit::Customers);
    let fields = html! {
        .stack hx-post=[has_preview.then(|| cx.link_with("/settings/preview", "group", group.key))]
            hx-trigger=[has_preview.then_some("input delay:300ms")] hx-target="#preview" hx-params="not logo" {
            @for node in group.nodes(cx) {
                @let name = &node.name;
                @let seen = format!("seen-{name}");
                (hidden(&seen, cx.posted(&seen).unwrap_or(&digest(&effective[name]))))
                (node.render(cx, name, &stored[name], &defaults[name]))
            }
        }
        @if group.key == "receipts" {
            (field(cx, "logo", "settings-logo").kind("file"))
            @if !records.settings.receipt_logo.is_empty() { (field(cx, "no-logo", "settings-no-logo").checkbox(false)) }
        }
        @if group.key == "mail" { (cx.notice(Tint::Info, "settings-mail-password")) }
        (form::buttons(cx, "form-save", &cx.link("/settings")))
    };
    let wrap = if group.key == "receipts" {
        form::upload
    } else {
        form::post
    };
    let body = html! {
        .two {
            .stack {
                @if group.key == "store" { (sample_data_card(cx, &records)) }
                @if group.key == "selling" {
                    .row { a.btn href=(cx.link("/items/labels")) { (t!(cx, "items-labels")) } }
                }
                @if group.key == "taxes" { (taxes::list(cx, &records)) }
                .card.pad.settings { (wrap(&cx.own_url(), fields)) }
            }
            @if has_preview { #preview.stack { (preview(cx, Settings::clone(&records.settings))?) } }
        }
    };
    cx.page(group.texts[0], body)
}

/// Offers to remove the sample data from setup, while the store has any.
fn sample_data_card(cx: &Cx, records: &crate::SiteRecords) -> Markup {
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
fn preview(cx: &Cx, settings: Settings) -> OfficeResult<Markup> {
    cx.require(Permit::Customers)?;
    let first = days_before(cx.site.today, 7);
    let paper = match receipts::load_receipts(cx, first, cx.site.today, 1)?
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

/// Returns the id of a message if the setting that was just changed has made the settings invalid.
fn problem(settings: &Settings, name: &str) -> Option<&'static str> {
    admin::settings_error(settings)?;
    Some(match name {
        "receipt_qr" => "settings-bad-link",
        "mail" => "settings-bad-mail",
        "release" => "settings-bad-release",
        "custom_tenders" => "settings-bad-types",
        "tenders" => "settings-bad-change",
        "foreign_cash" => "settings-bad-rate",
        "embedded_codes" => "settings-bad-barcode",
        _ => "settings-invalid",
    })
}

/// Applies the posted form to the current settings. A setting that the user did not touch keeps its current
/// value, even if someone else has changed it since the form was shown.
fn read(cx: &Cx) -> OfficeResult<Settings> {
    let mut settings = Settings::clone(&cx.records()?.settings);
    let defaults = defaults(cx.currency());
    for node in Group::requested(cx)?.nodes(cx) {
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
            Ok(new) => match problem(&new, name) {
                Some(message) => cx.reject(name, message),
                None => settings = new,
            },
            Err(_) => cx.reject(name, "settings-invalid"),
        }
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
    Ok(settings)
}

fn save(cx: &Cx) -> PageResult {
    if cx.has("remove-sample") {
        cx.host.remove_sample_data(cx)?;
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
                all.iter().all(|it| labels::find("", it).is_some()),
                "{all:?}"
            );
        }
        node.children.iter().for_each(check_labels);
    }

    #[test]
    fn every_setting_has_a_group_and_labels() {
        let grouped = GROUPS
            .iter()
            .flat_map(|it| it.names.split(' '))
            .collect_vec();
        for name in &grouped {
            check_labels(SETTINGS.child(name).unwrap());
        }
        let all = SETTINGS.children.iter().map(|it| it.name.as_str());
        let mut elsewhere = all.filter(|name| !grouped.contains(name)).sorted();
        assert_eq!(
            elsewhere.join(" "),
            "accounting currency permissions receipt_logo role_limits tiles"
        );
    }
}
