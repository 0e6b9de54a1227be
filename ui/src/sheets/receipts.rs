//! The searchable list of the store's receipts, with a preview and the actions on a receipt.

use api::{
    ListedReceipt, Query, QueryReply, ReceiptList, ReceiptLookup, ReceiptSearch, ReceiptVariant,
};
use lucide_icons::Icon;
use model::{Command, Receipt, ReceiptCode, ReturnCommand, Tender};

use super::form::{FormSheet, SUBMIT, Submission, reason_field};
use crate::commands::{Action, Key};
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetButton, SheetContext, SheetEvent,
    SheetField, TableCell, TableRow, Tone,
};
use crate::state::Model;

const SEARCH: &str = "search";
const PREVIEW: &str = "preview";

const VOID_REASONS: &[&str] = &[
    "reason-mistake",
    "reason-wrong-tender",
    "reason-changed-mind",
    "reason-other",
];

/// The sheet keeps searching until it has found this many receipts or made [`STEPS_MAX`] requests.
const MATCHES_WANTED: usize = 10;
const STEPS_MAX: u32 = 10;

/// The maximum number of rows. Beyond that, the newest make room for older ones.
const ROWS_MAX: usize = 150;

#[derive(Clone, Default)]
pub(crate) struct ReceiptsSheet {
    search: ReceiptSearch,
    list: ReceiptList,
    /// The number of requests that the running search has made, or 0 if none is running.
    steps: u32,
    selected: Option<Box<ReceiptLookup>>,
}

impl ReceiptsSheet {
    /// Starts a new search. A word that is a date limits the search to that business day.
    fn restart(&mut self, cx: &mut SheetContext<'_>) {
        let (text, day) = model::split_search_day(cx.text(SEARCH), cx.model.locale());
        self.search = ReceiptSearch {
            text,
            day,
            after: None,
        };
        self.steps = 0;
        self.request_step(cx);
    }

    fn request_step(&mut self, cx: &mut SheetContext<'_>) {
        self.steps += 1;
        cx.query(
            SEARCH,
            Query::Receipts {
                search: self.search.clone(),
            },
        );
    }

    fn add_results(&mut self, found: ReceiptList, cx: &mut SheetContext<'_>) {
        let rows = &mut self.list.receipts;
        if self.search.after.is_none() {
            rows.clear();
        }
        let had_rows = !rows.is_empty();
        rows.extend(found.receipts);
        rows.drain(..rows.len().saturating_sub(ROWS_MAX));

        match rows.first() {
            Some(first) if !had_rows => preview(&first.receipt, cx),
            Some(_) => {}
            None => self.selected = None,
        }

        self.list.next.clone_from(&found.next);
        self.list.is_partial = found.is_partial;
        self.search.after = found.next;

        if self.search.after.is_some() && rows.len() < MATCHES_WANTED && self.steps < STEPS_MAX {
            self.request_step(cx);
        } else {
            self.steps = 0;
        }
    }

    fn row(&self, model: &Model, listed: &ListedReceipt) -> TableRow {
        let locale = model.locale();
        let when = format!(
            "{} {}",
            locale.format_date(listed.day),
            locale.format_time(listed.at)
        );
        let items = if listed.is_voided {
            TableCell::toned(model.localize("receipts-voided"), Tone::Warning)
        } else {
            TableCell::toned(listed.items.join(", "), Tone::Muted)
        };

        let selected = self.selected.as_ref();
        TableRow::pickable(&listed.receipt)
            .cell(TableCell::with_detail(&listed.receipt, when))
            .cell(items)
            .cell(locale.format_money(listed.total))
            .selected(selected.is_some_and(|found| found.name == listed.receipt))
    }

    fn footer(&self, model: &Model) -> Vec<SheetButton> {
        let selected = self.selected.as_deref();
        let button = |id, label| model.button(id, label).enabled(selected.is_some());
        let is_live = selected.is_some_and(|found| found.receipt.detail.voided_by.is_none());

        vec![
            button("void", "action-void-receipt")
                .icon(Icon::Ban)
                .enabled(is_live),
            button("email", "action-email")
                .icon(Icon::Mail)
                .enabled(selected.is_some() && model.is_offered(Action::Email)),
            button("invoice", "receipts-invoice").icon(Icon::FileText),
            button("gift", "action-gift-receipt").icon(Icon::Gift),
            button("print", "receipts-print")
                .icon(Icon::Printer)
                .key(Key::Ctrl('P')),
            button("return", "receipts-open")
                .key(Key::F(8))
                .primary()
                .enabled(is_live),
        ]
    }

    fn act(&self, button: &str, cx: &mut SheetContext<'_>) {
        let Some(found) = &self.selected else {
            return;
        };

        let receipt = found.name.clone();
        match button {
            "void" => cx.open(void_form(cx.model, &found.receipt, receipt)),
            "email" => cx.open(email_form(cx.model, &found.receipt, receipt)),
            "invoice" => cx.open(super::invoice::InvoiceSheet::new(receipt)),
            "return" => cx.leave_for(Query::Receipt { receipt }),
            "gift" | "print" => {
                let variant = match button {
                    "gift" => ReceiptVariant::GiftReceipt,
                    _ => ReceiptVariant::Receipt,
                };
                cx.request("print", Query::Print { receipt, variant });
            }
            _ => {}
        }
    }
}

fn preview(receipt: &str, cx: &mut SheetContext<'_>) {
    let receipt = receipt.to_owned();
    cx.query(PREVIEW, Query::Receipt { receipt });
}

/// Handles Enter in the search field. A receipt number is looked up directly, because it may be from another
/// store. A barcode is scanned as usual, so that the lane verifies it.
fn look_up(cx: &mut SheetContext<'_>) {
    let code = cx.text(SEARCH).to_owned();
    match ReceiptCode::parse(&code).map(|parsed| parsed.secret.is_some()) {
        Some(true) => {
            cx.close_all();
            cx.scan(&code);
        }
        Some(false) => preview(&code, cx),
        None => {}
    }
    cx.hide_keyboard();
}

/// Returns the form that voids `found`. `receipt` identifies it in requests to the lane.
pub(crate) fn void_form(model: &Model, found: &Receipt, receipt: String) -> FormSheet {
    let money = |amount| model.locale().format_money(amount);
    let mut warning = t!(
        model,
        "receipts-void-warning",
        receipt = found.id,
        amount = money(found.totals.total)
    );
    for cash in found.tenders.iter().filter_map(Tender::cash_back) {
        warning = format!(
            "{} {warning}",
            t!(model, "outcome-collect-cash-back", amount = money(cash))
        );
    }

    // A card also gets back its tip, its surcharge and any cash back.
    let extras = found
        .tenders
        .iter()
        .filter_map(|tender| Some(tender.card()?.approval.amount - tender.amount().abs()));
    let total = money(extras.fold(found.totals.total, |total, extra| total + extra));

    let label = t!(model, "commit-void-receipt", amount = total);
    let build = move |model: &Model, values: &FieldValues| {
        Submission::Command(Command::Return(ReturnCommand::VoidReceipt {
            receipt: receipt.clone(),
            reason: super::form::reason(model, values, VOID_REASONS),
        }))
    };
    FormSheet::new(model, "action-void-receipt", "action-void-receipt", build)
        .block(PageBlock::note(warning, Tone::Warning))
        .block(reason_field(model, VOID_REASONS))
        .commits_with(move |_, _| SheetButton::new(SUBMIT, &label).danger().commit().apart())
        .returning_to_sale()
}

pub(crate) fn email_form(model: &Model, found: &Receipt, receipt: String) -> FormSheet {
    let field = match found.customer {
        Some(_) => model.text_field("address", "prompt-email-other"),
        None => model.text_field("address", "prompt-email").required(),
    };
    let build = move |_: &Model, values: &FieldValues| {
        let receipt = receipt.clone();
        let to = values.string("address");
        Submission::Query(Query::Email { receipt, to })
    };
    FormSheet::new(model, "action-email", "receipts-send", build)
        .last(field.without_scans())
        .done_message(model.localize("receipts-emailing"))
}

impl Sheet for ReceiptsSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let empty_text = match (self.steps, &self.list.next, values.text(SEARCH)) {
            (1.., ..) => "looking",
            (0, Some(_), _) => "receipts-none-recent",
            (0, None, _) if self.list.is_partial => "receipts-none-here",
            (0, None, "") => "notice-no-receipt",
            (0, None, _) => "sheet-no-matches",
        };

        let table = PageTable::new(model)
            .left("", 3.2)
            .left("", 4.4)
            .right("", 2.0)
            .rows(
                self.list
                    .receipts
                    .iter()
                    .map(|listed| self.row(model, listed)),
            )
            .when_empty(empty_text);

        let older = model.button("older", "receipts-older").icon(Icon::History);
        let mut page = model
            .page("action-receipts")
            .block(SheetField::search(
                SEARCH,
                model.localize("receipts-search"),
            ))
            .block(table)
            .blocks((self.steps == 0 && self.list.next.is_some()).then_some(older))
            .side(match &self.selected {
                Some(found) => PageBlock::Tape(model.receipt_text(&found.receipt)),
                None => model.hero(Icon::Receipt, Tone::Muted, "", "receipts-preview"),
            });

        page.footer = self.footer(model);
        page
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        match event {
            SheetEvent::Opened | SheetEvent::Changed(SEARCH) => self.restart(cx),
            SheetEvent::Entered(SEARCH) => look_up(cx),
            SheetEvent::Picked(receipt) => preview(receipt, cx),
            SheetEvent::Pressed("older") => self.request_step(cx),
            SheetEvent::Pressed(button) => self.act(button, cx),
            SheetEvent::Reply(_, QueryReply::Receipts(found)) => self.add_results(found, cx),
            SheetEvent::Reply(_, QueryReply::Receipt(found)) => self.selected = Some(found),
            SheetEvent::Reply(_, QueryReply::Print(_)) => cx.inform("notice-printing"),
            SheetEvent::Failed(SEARCH, _) => self.steps = 0,
            SheetEvent::Failed(PREVIEW, _) => self.selected = None,
            _ => {}
        }
    }
}
