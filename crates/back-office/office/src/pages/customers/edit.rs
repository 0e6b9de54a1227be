//! Creates, edits, merges and erases customers.

use std::collections::{BTreeMap, VecDeque};

use api::request::{EraseCustomer, MergeCustomers, SaveCustomer};
use catalog::{Customer, CustomerField, CustomerId, RecordId, Tier};
use maud::{Html, html};
use parking_lot::Mutex;

use super::{FIELDS, requested, search, tier_name, view_url};
use crate::form::{self, field, hidden};
use crate::widgets::{Tint, list_row};
use crate::{Access, Cx, OfficeError, PageResult, PageRoute, Permit, t};

const UNDO_EDITS_MAX: usize = 100;
const CANDIDATES_MAX: usize = 10;

/// An edit that can be undone. Old values are personal details, so they are only ever kept in memory.
#[derive(Clone)]
struct PastEdit {
    form: String,
    before: Customer,
    written: BTreeMap<CustomerField, String>,
}

static PAST_EDITS: Mutex<VecDeque<PastEdit>> = Mutex::new(VecDeque::new());

pub(super) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::form("/customers/edit", Permit::EditCustomers, page, save),
        PageRoute::post("/customers/undo", Permit::EditCustomers, undo),
        PageRoute::form("/customers/merge", Permit::MergeCustomers, merge, merge),
        PageRoute::form("/customers/erase", Permit::EraseCustomers, erase, erase),
    ]
}

fn is_flag(field: CustomerField) -> bool {
    matches!(field, CustomerField::Employee | CustomerField::OnAccount)
}

fn input(cx: &Cx, customer: &Customer, (which, label): (CustomerField, &'static str)) -> Html {
    let text = customer.field_text(which);
    let seen = format!("seen-{}", which.name());
    let input = field(cx, which.name(), label).value(&text);

    let input = match which {
        _ if is_flag(which) => input.checkbox(text == "yes"),
        CustomerField::Tier => {
            let tiers = [
                ("", Tier::Basic),
                ("silver", Tier::Silver),
                ("gold", Tier::Gold),
            ];
            let options = tiers.map(|(key, tier)| (key.to_owned(), tier_name(cx, tier)));
            input.choice(options.into())
        }
        CustomerField::BillingAddress => input.hint("customers-address-hint"),
        CustomerField::BillingCountry => input.select(cx.country_options()),
        CustomerField::Phone => input.kind("tel"),
        CustomerField::Email => input.kind("email"),
        CustomerField::ExemptUntil => input.kind("date"),
        CustomerField::Birthday => input.hint("customers-birthday-hint"),
        CustomerField::Consent => input.hint("customers-consent-hint"),
        CustomerField::Groups | CustomerField::Contracts => input.hint("customers-words-hint"),
        _ => input,
    };

    html! { (hidden(&seen, cx.posted(&seen).unwrap_or(&text))) (input) }
}

fn page(cx: &Cx) -> PageResult {
    cx.require(Access::CUSTOMERS)?;
    let (customer, title, back) = if cx.has("id") {
        let customer = requested(cx, "id")?.customer;
        (customer.clone(), customer.name, view_url(cx, &customer.id))
    } else {
        (
            Customer::new("".into()),
            t!(cx, "customers-new"),
            cx.link("/customers"),
        )
    };
    let part = |is_terms| html! { @for one in FIELDS.into_iter().filter(|it| it.0.affects_payment() == is_terms) { (input(cx, &customer, one)) } };
    let fields = html! {
        (part(false))
        @if !cx.has("id") { (field(cx, "number", "customers-number").hint("customers-number-hint")) }
        fieldset.setting-group { legend { (t!(cx, "customers-terms")) } .stack { (part(true)) } }
        (form::buttons(cx, "form-save", &back))
    };
    cx.form_page(&title, fields)
}

/// Reads the fields that the user changed, so that concurrent changes to the others are kept.
fn changed_fields(cx: &Cx) -> BTreeMap<CustomerField, String> {
    let mut scratch = Customer::new("".into());
    let mut changed = BTreeMap::new();
    for field in CustomerField::ALL {
        let name = field.name();
        let text = if is_flag(field) && cx.has(name) {
            "yes"
        } else {
            cx.param(name)
        };
        if let Err(refusal) = admin::customer_rules::set_customer_field(&mut scratch, field, text) {
            cx.reject(name, refusal.localize(cx.locale).0);
        } else if scratch.field_text(field) != cx.param(&format!("seen-{name}")) {
            changed.insert(field, scratch.field_text(field));
        }
    }
    changed
}

fn save(cx: &Cx) -> PageResult {
    cx.require(Access::CUSTOMERS)?;

    let before = cx
        .has("id")
        .then(|| requested(cx, "id"))
        .transpose()?
        .map(|it| it.customer);
    let written = changed_fields(cx);
    let form = cx.form_id();
    let id = match (&before, cx.param("number")) {
        (Some(before), _) => before.id.clone(),
        (None, "") => CustomerId(format!("K-{form:.10}").to_uppercase()),
        (None, number) => number.into(),
    };

    if before.is_none() && !id.is_valid() {
        cx.reject("number", "customers-bad-number");
    }

    let request = SaveCustomer {
        customer: id.clone(),
        is_new: before.is_none(),
        fields: written.clone(),
    };
    if cx.has_errors() {
        return page(cx);
    } else if written.is_empty() {
        return cx.redirect(&view_url(cx, &id));
    } else if cx.attempt("number", cx.send(request))?.is_none() {
        return page(cx);
    }

    let undo_url = before.map(|before| {
        let mut edits = PAST_EDITS.lock();
        let url = cx.url("/customers/undo", &[("id", &id.0), ("edit", &form)]);
        if edits.len() == UNDO_EDITS_MAX {
            edits.pop_front();
        }
        edits.push_back(PastEdit {
            form,
            before,
            written,
        });
        url
    });

    let undo_url = undo_url.unwrap_or_default();
    cx.done_with_undo(&view_url(cx, &id), "customers-saved", &undo_url)
}

fn undo(cx: &Cx) -> PageResult {
    let now = requested(cx, "id")?.customer;
    let edit = PAST_EDITS
        .lock()
        .iter()
        .find(|it| it.form == cx.param("edit") && it.before.id == now.id)
        .cloned();
    let edit = edit.ok_or_else(|| cx.invalid("customers-undo-expired"))?;
    let untouched = edit
        .written
        .iter()
        .filter(|(field, text)| now.field_text(**field) == **text);
    let fields = untouched.map(|(field, _)| (*field, edit.before.field_text(*field)));
    cx.send(SaveCustomer {
        customer: now.id.clone(),
        is_new: false,
        fields: fields.collect(),
    })?;
    cx.done(&view_url(cx, &now.id), "undo-done")
}

pub(super) fn confirm(
    cx: &Cx,
    title: &'static str,
    warning: impl crate::Label,
    back: &str,
) -> PageResult {
    let fields = html! { (cx.notice(Tint::Warn, warning)) (form::buttons(cx, title, back)) };
    cx.form_page(title, fields)
}

fn merge(cx: &Cx) -> PageResult {
    let kept = requested(cx, "id")?.customer;
    let title = "customers-merge";
    let back = view_url(cx, &kept.id);

    if cx.has("from") {
        let from = requested(cx, "from")?.customer;
        let request = MergeCustomers {
            from: from.id.clone(),
            into: kept.id.clone(),
        };
        if cx.is_post && (from.id == kept.id || cx.attempt("", cx.send(request))?.is_some()) {
            return cx.done(&back, "customers-merged");
        }
        let [from, into] = [from, kept].map(|it| format!("{} ({})", it.name, it.id.number()));
        return confirm(
            cx,
            title,
            t!(cx, "customers-merge-warning", from = from, into = into),
            &back,
        );
    }

    let words = cx.given("q").unwrap_or_else(|| kept.name.clone());
    let mut found = search(cx, &words, (0, CANDIDATES_MAX))?;
    found.retain(|it| it.id != kept.id);

    let body = html! {
        .card {
            .toolbar { (form::search(cx, "customers-search", &["id"])) }
            #results.list {
                p.soft { (t!(cx, "customers-merge-hint", name = kept.name)) }
                @for one in found {
                    @let contact = one.phone.or(one.detail.email).unwrap_or_default();
                    (list_row(&cx.here(&[("from", &one.id.0), ("q", "")]), html! {}, &one.name, &format!("{} {contact}", one.id.number()), html! {}))
                }
            }
        }
    };
    cx.page(title, body)
}

fn erase(cx: &Cx) -> PageResult {
    let done = || cx.done(&cx.link("/customers"), "customers-erased");
    let file = match requested(cx, "id") {
        // The form was sent again.
        Err(OfficeError::NotFound) if cx.is_post => return done(),
        other => other?,
    };

    let id = &file.customer.id;
    let name = &file.customer.name;

    let request = EraseCustomer {
        customer: id.clone(),
    };
    let summary = t!(cx, "customers-erase-one", number = id);
    if cx.is_post
        && cx
            .attempt("", cx.send_approved(request, summary))?
            .is_some()
    {
        PAST_EDITS
            .lock()
            .retain(|it| !file.numbers.contains(&it.before.id));
        return done();
    }

    confirm(
        cx,
        "customers-erase",
        t!(cx, "customers-erase-warning", name = name),
        &view_url(cx, id),
    )
}
