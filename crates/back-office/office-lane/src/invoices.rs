//! The store's invoices, and the page that issues, sends and cancels those of one receipt.

use std::cmp::Reverse;

use api::{EnteredBuyer, InvoiceFormat, ReceiptInvoices, request};
use maud::{Html, html};
use model::Invoice;
use office::form::{self, field, hidden};
use office::table::{DataCell, DataTable};
use office::widgets::Tint;
use office::{Access, Cx, Icon, OfficeResult, PageReply, PageResult, PageRoute, Permit, t};

use crate::lane_office;

const PATH: &str = "/receipts/invoice";
const FILE_PATH: &str = "/receipts/invoice/file";

pub(crate) fn routes() -> Vec<PageRoute> {
    vec![
        PageRoute::get("/receipts/invoices", Access::JOURNALS, list),
        PageRoute::form(PATH, Access::JOURNALS, page, submit),
        PageRoute::get(FILE_PATH, Access::JOURNALS, download),
    ]
}

fn status(cx: &Cx, invoice: &Invoice, documents: &[Invoice]) -> String {
    match &invoice.cancels {
        Some(number) => t!(cx, "invoice-cancels", number = number),
        None if invoice.stands_among(documents) => t!(cx, "invoice-valid"),
        None => t!(cx, "invoice-canceled"),
    }
}

fn list(cx: &Cx) -> PageResult {
    let receipts = lane_office(cx).read(|store| store.all_invoices())?;
    let all = receipts
        .iter()
        .flat_map(|documents| documents.iter().map(move |invoice| (invoice, documents)));
    let mut all = Vec::from_iter(all);
    all.sort_by_key(|(invoice, _)| Reverse(invoice.at.unix_ms));

    let mut table = DataTable::new(cx, "invoices", "invoice-list")
        .column("invoice-document")
        .column("invoice-date")
        .optional_column("invoice-receipt")
        .optional_column("invoice-status")
        .numeric("invoice-total")
        .when_empty("invoice-none")
        .paged();
    for (invoice, documents) in cx.current_page(all) {
        let total = if invoice.cancels.is_some() {
            -invoice.total
        } else {
            invoice.total
        };
        table.row([
            DataCell::text(invoice.title(cx.locale)).link(&cx.link_to(PATH, &invoice.receipt)),
            DataCell::day(cx, invoice.at.business_day()),
            DataCell::text(&invoice.receipt),
            DataCell::text(status(cx, invoice, documents)),
            DataCell::money(cx, total),
        ]);
    }
    cx.page("invoice-list", html! { .card { (table) } })
}

fn download(cx: &Cx) -> PageResult {
    let format = if cx.has("xml") {
        InvoiceFormat::Xml
    } else {
        InvoiceFormat::Pdf
    };
    let (receipt, number) = (cx.param("id").to_owned(), cx.param("number").to_owned());

    let name = format.file_name(&number);
    let bytes = lane_office(cx).ask(
        cx,
        request::InvoiceFile {
            receipt,
            number,
            format,
        },
    )?;
    Ok(PageReply::download(&name, format.media_type(), bytes))
}

fn submit(cx: &Cx) -> PageResult {
    let text = |name| cx.param(name).to_owned();
    let (receipt, number) = (text("id"), text("number"));

    let (sent, message) = if cx.has("cancel") {
        (
            cx.send(request::CancelInvoice { receipt, number }),
            "invoice-issued",
        )
    } else if cx.has("number") {
        let email = Some(text("email"));
        (
            cx.send(request::SendInvoice {
                receipt,
                number,
                email,
            }),
            "invoice-emailing",
        )
    } else {
        let buyer = EnteredBuyer {
            name: text("name"),
            address: text("address"),
            country: text("country"),
            tax_number: text("tax_number"),
        };
        (
            cx.send(request::IssueInvoice { receipt, buyer }),
            "invoice-issued",
        )
    };

    match cx.attempt("", sent)? {
        Some(_) => cx.done(&own_url(cx), message),
        None => page(cx),
    }
}

fn own_url(cx: &Cx) -> String {
    cx.link_to(PATH, cx.param("id"))
}

fn load(cx: &Cx) -> OfficeResult<Box<ReceiptInvoices>> {
    lane_office(cx).ask(
        cx,
        request::Invoices {
            receipt: cx.param("id").to_owned(),
        },
    )
}

fn page(cx: &Cx) -> PageResult {
    let found = load(cx)?;

    let body = html! {
        .stack {
            @if found.standing().is_none() { .card.pad { (form::post(&own_url(cx), buyer_fields(cx, &found))) } }
            @for invoice in found.documents.iter().rev() { (cx.card(invoice.title(cx.locale), actions(cx, invoice, &found))) }
        }
    };
    cx.page(t!(cx, "invoice-of-receipt", receipt = cx.param("id")), body)
}

fn buyer_fields(cx: &Cx, found: &ReceiptInvoices) -> Html {
    let buyer = &found.buyer;
    let label = if found.is_refund {
        "invoice-issue-credit-note"
    } else {
        "invoice-issue"
    };

    html! {
        (field(cx, "name", "invoice-name").value(&buyer.name))
        (field(cx, "address", "invoice-billing-address").value(&buyer.address).hint("invoice-address-hint"))
        (field(cx, "country", "invoice-billing-country").select(cx.country_options()).value(&buyer.country))
        (field(cx, "tax_number", "invoice-tax-number").value(&buyer.tax_number))
        (form::buttons(cx, label, &cx.link_to("/receipts/view", cx.param("id"))))
    }
}

fn actions(cx: &Cx, invoice: &Invoice, found: &ReceiptInvoices) -> Html {
    let pdf = cx.url(
        FILE_PATH,
        &[("id", &invoice.receipt), ("number", &invoice.number)],
    );
    let may_cancel = invoice.stands_among(&found.documents)
        && cx.may(Permit::Selling(catalog::Permission::VoidReceipt));

    let address = field(cx, "email", "invoice-email").id(format!("email-{}", invoice.number));
    let email = html! {
        (hidden("number", &invoice.number))
        (address.kind("email").value(&found.email))
        (form::buttons(cx, "invoice-send", ""))
    };
    let cancel = html! {
        (hidden("number", &invoice.number))
        (hidden("cancel", "1"))
        (cx.notice(Tint::Warn, "invoice-cancel-warning"))
        .row { button.btn { (t!(cx, "invoice-cancel")) } }
    };

    html! {
        .pad.stack {
            p { (cx.date(invoice.at.business_day())) " · " (cx.money(invoice.total.abs())) " · " (status(cx, invoice, &found.documents)) }
            .row.wrap {
                (cx.button(&pdf, Icon::Download, "invoice-pdf"))
                @if !invoice.seller.tax_number.is_empty() { (cx.button(&format!("{pdf}&xml=1"), Icon::Download, "invoice-xml")) }
            }
            (form::post(&own_url(cx), email))
            @if may_cancel { details { summary { (t!(cx, "invoice-cancel")) } (form::post(&own_url(cx), cancel)) } }
        }
    }
}
