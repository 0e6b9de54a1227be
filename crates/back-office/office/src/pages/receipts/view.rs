//! One receipt, as it was printed, and the ways to give the customer a copy.

use std::collections::BTreeSet;
use std::sync::Arc;

use catalog::RecordId;
use devices::{Align, Block, Document, DocumentFormat, DocumentTitle, Emphasis, PrintKind};
use maud::{Html, html};
use model::{Line, MaskCodes, Receipt, ReceiptCode, StoreId};
use reports::{ReceiptCriteria, ReceiptHit, ReportFilter, RowRange};

use super::{receipt_in, view_url};
use crate::form::{self, field};
use crate::pages::reports::period::DaySpan;
use crate::widgets::{self, Tint, icon_row};
use crate::{Cx, Icon, OfficeError, OfficeResult, PageReply, PageResult, Site, t};

pub(super) fn send(cx: &Cx) -> PageResult {
    let email = cx.posted("email").map(str::trim);
    let sent = cx.send_receipt(cx.param("id"), email);
    match cx.attempt(email.map_or("", |_| "email"), sent)? {
        Some(message) => cx.done(&cx.own_url(), message),
        None => page(cx),
    }
}

/// Describes one store. At head office, this fails if the user may not see it.
fn store_site(cx: &Cx, store: &str) -> OfficeResult<Site> {
    if store.is_empty() || !cx.site.is_head_office {
        return Ok(cx.site.clone());
    }
    cx.site_of(&format!("store:{store}"))
}

pub(super) fn page(cx: &Cx) -> PageResult {
    let filter = ReportFilter::all_time(&store_site(cx, cx.param("store"))?.scope);
    let code = ReceiptCode::parse(cx.param("id")).ok_or(OfficeError::NotFound)?;
    let criteria = ReceiptCriteria {
        number: Some(code.id.clone()),
        ..ReceiptCriteria::default()
    };
    let mut hits = cx.report(|db| reports::receipts(db, &filter, &criteria, RowRange::ALL))?;
    hits.retain(|hit| code.other_store_code(hit.source.store).is_none());

    let Some(hit) = hits.first() else {
        // The receipt may be at a register that has not been heard from.
        let body = html! {
            (cx.missing_notices(cx.site.today, cx.site.today)?)
            p { (t!(cx, "error-not-found-hint")) }
        };
        return Ok(cx.page(t!(cx, "error-not-found"), body)?.with_status(404));
    };
    let store = hit.source.store;
    if hits.iter().any(|other| other.source.store != store) {
        return cx.redirect(&cx.link_with("/receipts", "q", &code.id));
    }

    let receipt = load(cx, hit)?.masked();
    let settings = Arc::unwrap_or_clone(store_site(cx, &store.to_string())?.settings);
    let style = devices::receipt_style(settings, PrintKind::Reprint);
    let document = devices::receipt_document(&receipt, &style);
    let title = DocumentTitle::Receipt(&receipt.id).localize(cx.locale);

    if cx.has("pdf") {
        let name = format!("receipt-{}.pdf", code.id);
        let format = DocumentFormat::Pdf;
        let file = format.render(&document, &title);
        return Ok(PageReply::download(&name, format.media_type(), file));
    }

    let body = html! {
        @if let Some(void) = &hit.voided_by { (cx.notice(Tint::Warn, t!(cx, "receipts-voided-by", number = void))) }
        .receipt-view {
            (paper(&document))
            .stack {
                (cx.card("receipts-copy", copy_actions(cx, &receipt, &title, &document)))
                (related(cx, store, &receipt))
            }
        }
    };
    cx.page(&title, body)
}

/// Reads a receipt, and adds what was journaled about it later.
fn load(cx: &Cx, hit: &ReceiptHit) -> OfficeResult<Receipt> {
    let source = &hit.source;
    let page = cx.journal_page(source.store, source.lane, source.seq, 1)?;
    let mut receipt = page
        .first()
        .and_then(receipt_in)
        .ok_or(OfficeError::NotFound)?;
    receipt.detail.voided_by.clone_from(&hit.voided_by);
    Ok(receipt)
}

pub(crate) fn paper(document: &Document) -> Html {
    html! {
        .card.receipt-paper lang=(document.language().code()) {
            @for block in document.blocks() {
                @match block {
                    Block::Row { align, emphasis, text } => {
                        p.centered[*align == Align::Center].heavy[*emphasis != Emphasis::Plain] { (text) }
                    }
                    Block::Columns { emphasis, left, right } => {
                        p.row.between.heavy[*emphasis != Emphasis::Plain] { bdi { (left) } bdi { (right) } }
                    }
                    Block::Rule | Block::SignHere => { hr; }
                    Block::Blank => { br; }
                    Block::Barcode(text) => { p.centered { (text) } }
                    Block::Qr(_) | Block::Image(_) => {}
                }
            }
        }
    }
}

fn copy_actions(cx: &Cx, receipt: &Receipt, title: &str, document: &Document) -> Html {
    let pdf = cx.button(&cx.here(&[("pdf", "1")]), Icon::Download, "receipts-pdf");
    if cx.site.is_head_office {
        // Mail programs do not read a plus sign as a space.
        let encode = |text: &str| {
            String::from_iter(form_urlencoded::byte_serialize(text.as_bytes())).replace('+', "%20")
        };
        let text = devices::render_text(document).replace('\n', "\r\n");
        let draft = format!("mailto:?subject={}&body={}", encode(title), encode(&text));
        return html! {
            .pad.stack {
                .row.wrap { (pdf) (cx.button(&draft, Icon::Mail, "receipts-draft")) }
                small { (t!(cx, "receipts-store-only")) }
            }
        };
    }

    let hint = receipt
        .customer
        .as_ref()
        .map(|_| t!(cx, "receipts-email-hint"));
    let email = html! {
        (field(cx, "email", "receipts-email").kind("email").hint(hint.unwrap_or_default()))
        (form::buttons(cx, "receipts-send", ""))
    };
    let print = html! { button.btn { (widgets::icon(Icon::Printer)) (t!(cx, "receipts-print")) } };

    html! {
        .pad.stack {
            .row.wrap {
                (form::post_here(cx, print)) (pdf)
                (cx.button(&cx.link_to("/receipts/invoice", &receipt.id), Icon::FileText, "receipts-invoice"))
            }
            (form::post_here(cx, email))
        }
    }
}

/// Links to the cashier's day, the customer, and the receipts that this one refunds or was voided by.
fn related(cx: &Cx, store: StoreId, receipt: &Receipt) -> Html {
    let row = |url: String, symbol, title: &str, note: &str| {
        icon_row(&url, Tint::Plain, symbol, title, &t!(cx, note))
    };
    let originals = receipt
        .lines
        .iter()
        .filter_map(Line::receipted_return)
        .map(|it| it.0.to_string());
    let originals =
        BTreeSet::from_iter(originals.filter(|id| !ReceiptCode::is_from_other_store(id)));
    let shift = DaySpan::day(receipt.day).url(cx, "/receipts", &[("cashier", &receipt.cashier.0)]);
    html! {
        .card.list {
            (row(shift, Icon::IdCard, &receipt.cashier_name, "receipts-same-day"))
            @if let (Some(customer), true) = (&receipt.customer, cx.may(admin::Access::CUSTOMERS)) {
                (row(cx.link_to("/customers/view", &customer.0), Icon::User, customer.number(), "receipts-customer"))
            }
            @for id in originals { (row(view_url(cx, store, &id), Icon::ReceiptText, &id, "receipts-original")) }
            @if let Some(id) = &receipt.detail.voided_by { (row(view_url(cx, store, id), Icon::Ban, id, "receipts-void")) }
        }
    }
}
