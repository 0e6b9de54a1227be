//! Customers, with their purchases and balances. Every view of a customer's details is audited.
//!
//! All stores of a chain share one directory, so the scope limits only receipts and statements, and an operator
//! who is limited to a region sees no customers.

mod documents;
mod edit;

use catalog::{Customer, CustomerField, CustomerId, RecordId, Tier};
use itertools::Itertools;
use ledger::CustomerRecord;
use maud::{Html, html};
use model::{BearerCode, StoreId};
use money::Money;
use reports::{ReceiptCriteria, ReceiptHit, ReportFilter, RowRange};

use crate::form::{self, field};
use crate::table::{DataCell, DataTable};
use crate::widgets::{self, Tint};
use crate::{Access, Cx, Icon, OfficeError, OfficeResult, PageResult, PageRoute, Permit, t};

pub(super) const RECORDS_PER_READ: usize = 1000;
const FIELDS: [(CustomerField, &str); CustomerField::ALL.len()] = [
    (CustomerField::Name, "customers-name"),
    (CustomerField::Phone, "customers-phone"),
    (CustomerField::Email, "customers-email"),
    (CustomerField::Birthday, "customers-birthday"),
    (CustomerField::Consent, "customers-consent"),
    (CustomerField::Note, "customers-note"),
    (CustomerField::BillingAddress, "customers-billing-address"),
    (CustomerField::BillingCountry, "customers-billing-country"),
    (CustomerField::TaxNumber, "customers-tax-number"),
    (CustomerField::Tier, "customers-tier"),
    (CustomerField::OnAccount, "customers-on-account"),
    (CustomerField::Employee, "customers-employee"),
    (CustomerField::Groups, "customers-groups"),
    (CustomerField::Contracts, "customers-contracts"),
    (CustomerField::Exemption, "customers-exemption"),
    (CustomerField::ExemptUntil, "customers-exempt-until"),
];

/// A customer with their totals and balances. The tier includes upgrades by spend.
pub struct CustomerFile {
    pub customer: Customer,
    /// The customer's number, followed by the numbers that were merged into it.
    pub numbers: Vec<CustomerId>,
    pub receipts: u64,
    pub spent: Money,
    pub points: i64,
    pub owed: Money,
}

pub(crate) fn routes() -> Vec<PageRoute> {
    use documents::{export, statement};

    let may_export = Access(Permit::Edit, admin::Reach::Chain);
    let mut routes = vec![
        PageRoute::get("/customers", Access::CUSTOMERS, list),
        PageRoute::get("/customers/view", Access::CUSTOMERS, view),
        PageRoute::get("/customers/statement", Access::CUSTOMERS, statement),
        PageRoute::form(
            "/customers/gift-card",
            Access::CUSTOMERS,
            gift_card,
            gift_card,
        ),
        PageRoute::form("/customers/export", may_export, export, export),
    ];
    routes.extend(edit::routes());
    routes
}

fn requested(cx: &Cx, parameter: &str) -> OfficeResult<CustomerFile> {
    cx.customer_file(&cx.param(parameter).into())?
        .ok_or(OfficeError::NotFound)
}

fn view_url(cx: &Cx, id: &CustomerId) -> String {
    cx.link_to("/customers/view", &id.0)
}

fn receipt_url(cx: &Cx, number: &str, store: StoreId) -> String {
    cx.url(
        "/receipts/view",
        &[("id", number), ("store", &store.to_string())],
    )
}

fn tier_name(cx: &Cx, tier: Tier) -> String {
    match tier {
        Tier::Basic => t!(cx, "customers-basic"),
        Tier::Silver => t!(cx, "customers-silver"),
        Tier::Gold => t!(cx, "customers-gold"),
    }
}

/// Returns a range of the matching customers by number, and audits the view.
pub(super) fn search(
    cx: &Cx,
    words: &str,
    (offset, limit): (usize, usize),
) -> OfficeResult<Vec<Customer>> {
    let mut found = Vec::new();
    let mut after = None;
    while found.len() < offset.saturating_add(limit) {
        let records = cx.customer_records(after.as_ref(), RECORDS_PER_READ)?;
        let Some(last) = records.last() else { break };
        after = Some(last.id.clone());
        let current = records
            .iter()
            .filter(|it| it.merged_into().is_empty())
            .filter_map(CustomerRecord::customer);
        found.extend(current.filter(|it| words.is_empty() || it.matches_search(words)));
    }

    if found.is_empty() && CustomerId::from(words).is_valid() {
        // The number of a merged customer leads to the one that was kept.
        let kept = cx.customer_file(&words.into())?;
        return Ok(Vec::from_iter(kept.map(|it| it.customer)));
    }

    let found = found.into_iter().skip(offset).take(limit).collect_vec();
    cx.audit_customers(found.iter().map(|it| it.id.clone()).collect())?;
    Ok(found)
}

fn list(cx: &Cx) -> PageResult {
    if cx.has("csv") {
        // Unlike other tables, this one needs approval.
        return cx.redirect(&cx.link_with("/customers/export", "q", cx.param("q")));
    }

    let title = "nav-customers";
    let mut table = DataTable::new(cx, "customers", title)
        .column("customers-name")
        .column("customers-phone")
        .optional_column("customers-email")
        .optional_column("customers-groups")
        .when_empty("customers-none")
        .paged();

    for one in search(cx, cx.param("q"), cx.paging())? {
        let cell = |field| DataCell::text(one.field_text(field));
        table.row([
            DataCell::text(&one.name)
                .link(&view_url(cx, &one.id))
                .note(one.id.number()),
            cell(CustomerField::Phone),
            cell(CustomerField::Email),
            cell(CustomerField::Groups),
        ]);
    }

    let actions = html! {
        @if cx.may(Permit::Catalog) { (cx.button(&cx.link_with("/items/import", "purpose", "customers"), Icon::Upload, "items-import")) }
        (cx.page_button("/customers/gift-card", Icon::Gift, "customers-gift-card"))
        @if cx.may(Permit::EditCustomers) { (cx.main_button("/customers/edit", Icon::Plus, "customers-new")) }
    };
    let body = html! { .card { .toolbar { (form::search(cx, "customers-search", &[])) } #results { (table) } } };
    cx.page_with_actions(title, actions, body)
}

/// Returns the latest receipts under any of the customer's numbers.
fn purchases(cx: &Cx, file: &CustomerFile, limit: usize) -> OfficeResult<Vec<ReceiptHit>> {
    let filter = ReportFilter::all_time(&cx.site.scope);
    let criteria = ReceiptCriteria {
        customers: file.numbers.clone(),
        ..ReceiptCriteria::default()
    };
    debug_assert!(!file.numbers.is_empty(), "a customer has a number");
    cx.report(|db| reports::receipts(db, &filter, &criteria, RowRange::first(limit)))
}

fn details(cx: &Cx, file: &CustomerFile) -> Html {
    let customer = &file.customer;
    let mut facts = vec![(
        t!(cx, "customers-number"),
        file.numbers.iter().map(RecordId::number).join(", "),
    )];
    for (field, label) in &FIELDS[1..] {
        let text = match (field, customer.field_text(*field)) {
            (CustomerField::Tier, _) => tier_name(cx, customer.tier),
            (CustomerField::OnAccount | CustomerField::Employee, text) if text == "yes" => {
                t!(cx, "customers-yes")
            }
            (_, text) => cx.locale.format_date(text),
        };
        facts.push((t!(cx, label), text));
    }

    let link = |path| cx.link_to(path, &customer.id.0);
    html! {
        .pad.stack {
            (widgets::facts(&facts))
            @if cx.may(Permit::Edit) {
                .row.wrap {
                    (cx.small_button(&link("/customers/merge"), "customers-merge"))
                    (cx.small_button(&link("/customers/export"), "customers-export"))
                    a.btn.s.danger href=(link("/customers/erase")) { (t!(cx, "customers-erase")) }
                }
            }
        }
    }
}

fn view(cx: &Cx) -> PageResult {
    let file = requested(cx, "id")?;

    let (offset, limit) = cx.paging();
    let heading = "customers-purchases";
    let mut table = DataTable::new(cx, "purchases", heading)
        .column("customers-receipt")
        .column("customers-date")
        .numeric("customers-amount")
        .paged();
    let hits = purchases(cx, &file, offset + limit)?;
    for hit in hits.into_iter().skip(offset) {
        let url = receipt_url(cx, &hit.number, hit.source.store);
        table.row([
            DataCell::text(&hit.number).link(&url),
            DataCell::time(cx, hit.source.at.unix_ms),
            DataCell::money(cx, hit.total),
        ]);
    }

    let link = |path| cx.link_to(path, &file.customer.id.0);
    let actions = html! {
        (cx.button(&link("/customers/statement"), Icon::FileText, "customers-statement"))
        @if cx.may(Permit::EditCustomers) { (cx.button(&link("/customers/edit"), Icon::Pencil, "customers-edit")) }
    };

    let body = html! {
        (cx.missing_notices(cx.site.today, cx.site.today)?)
        .card.figures {
            (cx.figure("customers-spent", cx.money(file.spent), ""))
            (cx.figure(heading, cx.number(file.receipts), ""))
            (cx.figure("setting-points", cx.number(file.points), ""))
            (cx.figure("customers-owed", cx.money(file.owed), &link("/customers/statement")))
        }
        .cols { (cx.card("customers-details", details(cx, &file))) (cx.card(heading, table)) }
    };
    cx.page_with_actions(&file.customer.name, actions, body)
}

/// Gift cards belong to their bearer, not to a customer. The number is posted, and treated like a password so
/// that no page repeats it.
fn gift_card(cx: &Cx) -> PageResult {
    const FIELD: &str = "card-password";

    let mut answer = None;
    if cx.is_post
        && let Some(number) = cx.read_text(FIELD, 64).map(BearerCode::from)
    {
        match cx.attempt(FIELD, cx.gift_card_balance(&number))? {
            Some(Some(balance)) => {
                answer = Some(t!(
                    cx,
                    "customers-gift-balance",
                    digits = number.last_four(),
                    amount = cx.money(balance)
                ))
            }
            _ if cx.has_errors() => {}
            _ => cx.reject(FIELD, "customers-gift-unknown"),
        }
    }

    let fields = html! {
        @if let Some(answer) = answer { (cx.notice(Tint::Good, &answer)) }
        (field(cx, FIELD, "customers-gift-number").kind("password").autocomplete("one-time-code").autofocus())
        (form::buttons(cx, "customers-gift-check", ""))
    };
    cx.form_page("customers-gift-card", fields)
}
