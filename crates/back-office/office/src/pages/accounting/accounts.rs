//! Maps the store's accounts to the bookkeeper's chart of accounts.

use catalog::{AccountKey, AccountMapping, Accounting, DEFAULT_ACCOUNTS, Record};
use maud::html;

use super::section;
use crate::form::{self, field};
use crate::server::Page;
use crate::table::{DataCell, DataTable};
use crate::widgets::Tint;
use crate::{Cx, OfficeError, OfficeResult, PageResult, Permit, t};

const TEXT_CHARS_MAX: usize = 100;

/// Returns the number and the name for a key such as `sales` or `sales:Dairy`.
fn resolve<'a>(accounting: &'a Accounting, key: &str) -> OfficeResult<(&'a str, &'a str)> {
    let (account, detail) = key.split_once(':').unwrap_or((key, ""));
    accounting
        .resolve(account, detail)
        .ok_or(OfficeError::NotFound)
}

pub(super) fn list(cx: &Cx) -> PageResult {
    let accounting = &cx.records()?.settings.accounting;
    let mut table = DataTable::new(cx, "accounts", "accounting-accounts")
        .column("accounting-number")
        .column("accounting-account")
        .column("accounting-key");

    let parts = accounting
        .accounts
        .keys()
        .map(AccountKey::as_str)
        .filter(|key| key.contains(':'));
    for key in parts.chain(DEFAULT_ACCOUNTS.map(|(key, ..)| key)) {
        let (number, name) = resolve(accounting, key)?;
        let mut name = DataCell::text(name);
        if cx.may(Permit::Settings) {
            name = name.link(&cx.link_with("/accounting/account", "key", key));
        }
        table.row([DataCell::text(number), name, DataCell::text(key)]);
    }

    let orders = [
        ("", t!(cx, "theme-auto")),
        ("false", "12/31".to_owned()),
        ("true", "31/12".to_owned()),
    ];
    let orders = orders.map(|(value, label)| (value.to_owned(), label));
    let options = html! {
        (field(cx, "day-first", "accounting-dates").choice(orders.into()).value(accounting.day_first.map(|it| it.to_string()).unwrap_or_default()))
        (field(cx, "rate", "accounting-xero-rate").value(accounting.xero_tax_rate.as_deref().unwrap_or_default()).hint("accounting-xero-hint"))
        (form::buttons(cx, "form-save", ""))
    };

    let body = html! {
        @if cx.site.is_head_office { (cx.notice(Tint::Info, "accounting-next-close")) }
        .two {
            section.card { p.pad.soft { (t!(cx, "accounting-accounts-hint")) } (table) }
            @if cx.may(Permit::Settings) { .card.pad { (form::post(&cx.link("/accounting/accounts"), options)) } }
        }
    };
    section(cx, html! {}, body)
}

pub(super) fn edit(cx: &Cx) -> PageResult {
    let records = cx.records()?;
    let key = cx.param("key");
    let (number, name) = resolve(&records.settings.accounting, key)?;
    let fields = html! {
        p.soft { (t!(cx, "accounting-account-hint", key = key)) }
        (field(cx, "number", "accounting-number").value(number).hint("accounting-number-hint").autofocus())
        (field(cx, "name", "stock-count-name").value(name).hint("accounting-name-hint"))
        (form::buttons(cx, "form-save", &cx.link("/accounting/accounts")))
    };
    cx.form_page(name.to_owned(), fields)
}

pub(super) fn save(cx: &Cx) -> PageResult {
    let key = cx
        .read_optional_text("key", TEXT_CHARS_MAX)
        .and_then(|key| AccountKey::try_from(key).ok());
    let key = key.ok_or(OfficeError::NotFound)?;
    let mapping = AccountMapping {
        number: cx.read_optional_text("number", TEXT_CHARS_MAX),
        name: cx.read_optional_text("name", TEXT_CHARS_MAX),
    };
    submit(cx, edit, |accounting| {
        accounting
            .accounts
            .retain(|own, _| own.as_str().to_lowercase() != key.as_str().to_lowercase());
        if mapping != AccountMapping::default() {
            accounting.accounts.insert(key, mapping);
        }
    })
}

pub(super) fn save_options(cx: &Cx) -> PageResult {
    let rate = cx.read_optional_text("rate", TEXT_CHARS_MAX);
    submit(cx, list, |accounting| {
        accounting.xero_tax_rate = rate;
        accounting.day_first = cx.param("day-first").parse().ok();
    })
}

fn submit(cx: &Cx, page: Page, change: impl FnOnce(&mut Accounting)) -> PageResult {
    let mut settings = (*cx.records()?.settings).clone();
    change(&mut settings.accounting);
    cx.save_record(
        Record::Settings(settings),
        &cx.link("/accounting/accounts"),
        "accounting-saved",
        page,
    )
}
