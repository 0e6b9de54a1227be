//! Account statements, and exports of customers' data.

use std::collections::BTreeSet;

use catalog::{CustomerField, RecordId};
use itertools::chain;
use maud::html;
use model::Account;
use reports::BalanceMovement;
use reports::accounting::escape_formula;
use serde_json::json;

use super::{CustomerFile, edit, purchases, receipt_url, requested, search};
use crate::form::{self, field};
use crate::table::{DataCell, DataTable};
use crate::widgets::icon;
use crate::{Access, Cx, Icon, OfficeError, OfficeResult, PageReply, PageResult, t};

fn movements(cx: &Cx, file: &CustomerFile) -> OfficeResult<Vec<BalanceMovement>> {
    let accounts = Vec::from_iter(file.numbers.iter().cloned().map(Account::Receivable));
    cx.report(|db| reports::balance_movements(db, &cx.site.scope, &accounts, cx.currency()))
}

/// Lists a period's charges and payments in full, because it is meant to be printed.
pub(super) fn statement(cx: &Cx) -> PageResult {
    let file = requested(cx, "id")?;
    let today = cx.site.today;
    let day = |name, default| cx.if_given(name, Cx::read_day).unwrap_or(default);
    let month_start = format!("{:.8}01", today.to_string()).parse();
    let first = day("from", month_start.unwrap_or(today));
    let last = day("to", today).max(first);

    let all = movements(cx, &file)?;
    let title = "customers-statement";

    let opening = all
        .iter()
        .filter(|it| it.day < first)
        .map(|it| it.amount)
        .fold(0, i64::saturating_add);

    let mut table = DataTable::new(cx, "statement", title)
        .column("customers-date")
        .column("customers-receipt")
        .numeric("customers-amount")
        .numeric("customers-balance")
        .when_empty("customers-no-charges");

    let mut balance = opening;
    for one in all.iter().filter(|it| (first..=last).contains(&it.day)) {
        balance = balance.saturating_add(one.amount);
        let source = match one.receipt.as_str() {
            "" => DataCell::label(cx, "customers-opening"),
            number => DataCell::text(number).link(&receipt_url(cx, number, one.store)),
        };
        table.row([
            DataCell::day(cx, one.day),
            source,
            DataCell::money(cx, cx.amount(one.amount)),
            DataCell::money(cx, cx.amount(balance)),
        ]);
    }

    // A customer can charge in one store and pay in another.
    let listed = all.iter().map(|it| it.amount).fold(0, i64::saturating_add);
    let unlisted = (file.owed != cx.amount(listed)).then(|| {
        let text = t!(cx, "customers-not-listed", owed = cx.money(file.owed));
        html! { p.pad { b { (text) } } }
    });

    let period = html! {
        (field(cx, "from", "promotions-from").date(first))
        (field(cx, "to", "promotions-until").date(last))
    };

    let body = html! {
        (form::filters(cx, &["id"], period))
        (cx.missing_notices(first, last)?)
        .card {
            .pad.cols {
                div { h2 { (file.customer.name) } small { (file.customer.id.number()) } }
                div { b { (cx.site_name()) } @for line in cx.site.settings.receipt_header() { small { (line) } } }
            }
            .figures {
                (cx.figure("customers-opening", cx.money(cx.amount(opening)), ""))
                (cx.figure("customers-closing", cx.money(cx.amount(balance)), ""))
            }
            @if let Some(unlisted) = unlisted { (unlisted) }
            (table)
        }
    };
    let print = html! { button.btn type="button" data-print { (icon(Icon::Printer)) (t!(cx, "customers-print")) } };
    cx.page_with_actions(title, print, body)
}

/// Exports the data about one customer as JSON, as for a data access request.
fn export_one(cx: &Cx) -> PageResult {
    let file = requested(cx, "id")?;
    let id = file.customer.id.clone();
    cx.authorize_customer_export(t!(cx, "customers-export-one", number = id))?;
    let receipts = purchases(cx, &file, reports::RowRange::ALL.limit)?.into_iter().map(|it| {
        json!({ "receipt": it.number, "time": it.source.at.to_iso_string(), "total": it.total.to_string(), "currency": it.total.currency() })
    });
    let account = movements(cx, &file)?.into_iter().map(|it| {
        json!({ "day": it.day, "receipt": it.receipt, "amount": cx.amount(it.amount).to_string() })
    });
    let data = json!({
        "numbers": Vec::from_iter(file.numbers.iter().map(RecordId::number)), "details": api::CustomerMatch::from(file.customer).fields, "points": file.points,
        "currency": cx.currency(), "spent": file.spent.to_string(), "owed": file.owed.to_string(),
        "receipts": Vec::from_iter(receipts), "account": Vec::from_iter(account),
    });
    Ok(PageReply::download(
        &format!("customer-{}.json", id.number()),
        "application/json",
        format!("{data:#}\n"),
    ))
}

pub(super) fn export(cx: &Cx) -> PageResult {
    cx.require(Access::CUSTOMERS)?;
    if !cx.is_post {
        let back = cx.link("/customers");
        return edit::confirm(cx, "customers-export", "customers-export-warning", &back);
    } else if cx.has("id") {
        return export_one(cx);
    }

    cx.authorize_customer_export(t!(cx, "customers-export-list"))?;

    let tag = cx.records()?.tag;
    let mut out = csv::Writer::from_writer(Vec::from("\u{feff}"));
    let header = chain(["customer_id"], CustomerField::ALL.map(CustomerField::name));
    out.write_record(header).map_err(OfficeError::unavailable)?;

    let customers = search(cx, cx.param("q"), (0, usize::MAX))?;
    let ids = BTreeSet::from_iter(customers.iter().map(|one| &one.id));
    for one in &customers {
        let cells = chain(
            [one.id
                .shortest_code(tag, |id| cx.has("q") || ids.contains(id))],
            CustomerField::ALL.map(|it| one.field_text(it)),
        );
        out.write_record(cells.map(|it| escape_formula(&it)))
            .map_err(OfficeError::unavailable)?;
    }

    let body = out.into_inner().map_err(OfficeError::unavailable)?;
    Ok(PageReply::csv("customers.csv", body))
}
