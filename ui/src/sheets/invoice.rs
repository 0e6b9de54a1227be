//! The sheet that issues a receipt's invoice or credit note, and prints, emails or cancels it.

use api::{EnteredBuyer, Query, QueryReply, ReceiptInvoices};
use catalog::{Country, fold_text};
use itertools::Itertools;
use lucide_icons::Icon;
use model::Invoice;

use crate::commands::{Action, Key};
use crate::sheet::{
    FieldValues, Page, PageTable, Sheet, SheetContext, SheetEvent, SheetField, TableCell, TableRow,
    Tone,
};
use crate::state::Model;

const NAME: &str = "name";
const ADDRESS: &str = "address";
const COUNTRY: &str = "country";
const TAX_NUMBER: &str = "tax-number";
const EMAIL: &str = "email";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Step {
    Documents,
    Buyer,
    ConfirmCancel,
}

#[derive(Clone)]
pub(crate) struct InvoiceSheet {
    receipt: String,
    /// `None` until the lane has replied.
    found: Option<Box<ReceiptInvoices>>,
    /// The number of the selected document.
    selected: String,
    step: Step,
}

impl InvoiceSheet {
    pub fn new(receipt: String) -> InvoiceSheet {
        InvoiceSheet {
            receipt,
            found: None,
            selected: String::new(),
            step: Step::Documents,
        }
    }

    fn load(&self, cx: &mut SheetContext<'_>) {
        cx.request(
            "load",
            Query::Invoices {
                receipt: self.receipt.clone(),
            },
        );
    }

    fn show(&mut self, found: Box<ReceiptInvoices>, cx: &mut SheetContext<'_>) {
        let EnteredBuyer {
            name,
            address,
            country,
            tax_number,
        } = &found.buyer;
        for (id, value) in [
            (NAME, name),
            (ADDRESS, address),
            (COUNTRY, country),
            (TAX_NUMBER, tax_number),
            (EMAIL, &found.email),
        ] {
            cx.set(id, value);
        }
        cx.set_unsaved(false);

        let latest = found.documents.last();
        self.step = if latest.is_some() {
            Step::Documents
        } else {
            Step::Buyer
        };
        self.selected = latest.map(|it| it.number.clone()).unwrap_or_default();
        self.found = Some(found);
    }

    fn documents_page(
        &self,
        page: Page,
        model: &Model,
        values: &FieldValues,
        found: &ReceiptInvoices,
    ) -> Page {
        let locale = model.locale();
        let row = |it: &Invoice| {
            let state = match &it.cancels {
                Some(number) => {
                    TableCell::toned(t!(model, "invoice-cancels", number = number), Tone::Muted)
                }
                None if it.stands_among(&found.documents) => {
                    TableCell::toned(model.localize("invoice-valid"), Tone::Good)
                }
                None => TableCell::toned(model.localize("invoice-canceled"), Tone::Warning),
            };
            TableRow::pickable(&it.number)
                .cell(TableCell::with_detail(
                    it.title(locale),
                    locale.format_date(it.at.business_day()),
                ))
                .cell(state)
                .cell(locale.format_money(it.total.abs()))
                .selected(it.number == self.selected)
        };
        let table = PageTable::new(model)
            .left("", 4.4)
            .left("", 3.2)
            .right("", 2.0);
        let mut page = page
            .subtitle(&found.buyer.name)
            .block(table.rows(found.documents.iter().map(row)));

        let may_cancel = model.acting_role() >= Some(model.role_for(Action::VoidReceipt));
        let stands = found
            .documents
            .iter()
            .any(|it| it.number == self.selected && it.stands_among(&found.documents));
        page = if found.standing().is_some() {
            page.button(
                model
                    .button("cancel", "invoice-cancel")
                    .icon(Icon::Ban)
                    .enabled(stands && may_cancel),
            )
        } else {
            page.button(model.button("new", issue_label(found)).icon(Icon::FileText))
        };

        if model.is_offered(Action::Email) {
            let send = model.button("send", "receipts-send").icon(Icon::Mail);
            page = page
                .block(
                    model
                        .text_field(EMAIL, "prompt-email")
                        .without_scans()
                        .submits("send"),
                )
                .button(send.enabled(!values.text(EMAIL).is_empty()));
        }
        page.button(
            model
                .primary_button("print", "invoice-print")
                .key(Key::Ctrl('P')),
        )
    }

    fn press(&mut self, button: &str, cx: &mut SheetContext<'_>) {
        let (receipt, number) = (self.receipt.clone(), self.selected.clone());
        let text = |id| cx.values().string(id);

        let query = match button {
            "new" => return self.step = Step::Buyer,
            "cancel" => return self.step = Step::ConfirmCancel,
            "back" => return self.step = Step::Documents,
            "confirm" => Query::CancelInvoice { receipt, number },
            "print" => Query::SendInvoice {
                receipt,
                number,
                email: None,
            },
            "send" => Query::SendInvoice {
                receipt,
                number,
                email: Some(text(EMAIL)),
            },
            "issue" => {
                let buyer = EnteredBuyer {
                    name: text(NAME),
                    address: text(ADDRESS),
                    country: text(COUNTRY),
                    tax_number: text(TAX_NUMBER),
                };
                Query::IssueInvoice { receipt, buyer }
            }
            _ => return,
        };
        cx.request(if button == "send" { EMAIL } else { "submit" }, query);
    }
}

fn issue_label(found: &ReceiptInvoices) -> &'static str {
    if found.is_refund {
        "invoice-issue-credit-note"
    } else {
        "invoice-issue"
    }
}

fn buyer_page(page: Page, model: &Model, found: &ReceiptInvoices) -> Page {
    let countries = Country::all()
        .map(|country| (country.code, country.name(model.language())))
        .sorted_by_cached_key(|(_, name)| fold_text(name));
    let address = model
        .text_field(ADDRESS, "invoice-billing-address")
        .without_scans();

    page.block(
        model
            .text_field(NAME, "prompt-name")
            .required()
            .without_scans(),
    )
    .block(address.hint(model.localize("invoice-address-hint")))
    .field_row([
        model
            .text_field(TAX_NUMBER, "invoice-tax-number")
            .without_scans(),
        SheetField::list(
            COUNTRY,
            model.localize("invoice-billing-country"),
            countries,
        ),
    ])
    .button(model.primary_button("issue", issue_label(found)))
}

impl Sheet for InvoiceSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let page = model.page("receipts-invoice").subtitle(&self.receipt);
        let Some(found) = &self.found else {
            return page;
        };

        match self.step {
            Step::Documents => self.documents_page(page, model, values, found),
            Step::Buyer if found.documents.is_empty() => buyer_page(page, model, found),
            Step::Buyer => buyer_page(page, model, found).back("back"),
            Step::ConfirmCancel => page
                .subtitle(&self.selected)
                .block(model.note("invoice-cancel-warning", Tone::Warning))
                .button(model.primary_button("confirm", "invoice-cancel").danger())
                .back("back"),
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened
            | SheetEvent::Reply(_, QueryReply::IssueInvoice(()) | QueryReply::CancelInvoice(())) => {
                self.load(cx)
            }
            SheetEvent::Picked(number) => number.clone_into(&mut self.selected),
            SheetEvent::Pressed(button) => self.press(button, cx),
            SheetEvent::Reply(_, QueryReply::Invoices(found)) => self.show(found, cx),
            SheetEvent::Reply(EMAIL, _) => {
                cx.set_unsaved(false);
                cx.inform("invoice-emailing");
            }
            SheetEvent::Reply(..) => cx.inform("notice-printing"),
            SheetEvent::Failed("load", _) => cx.close(),
            _ => {}
        }
    }
}
