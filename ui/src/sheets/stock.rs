//! Receives a supplier's delivery, or a transfer whose delivery note is scanned. All other stock work is in the
//! back office.
//!
//! A transfer is one command. Otherwise each row is one, and leaves the list only once the lane has recorded
//! it, so a refused row keeps its quantity and no row is recorded twice.

use std::collections::VecDeque;

use api::{ItemDetails, LaneProblem, Query, QueryReply};
use catalog::RecordId;
use lucide_icons::Icon;
use model::{
    Command, DeliveryNoteScans, EnteredStockLine, Refusal, StockCommand, StockOperation,
    StockTransferAction, format_milli,
};
use money::{Quantity, Unit};

use super::item_search::{ItemFinder, SEARCH};
use crate::message::Sound;
use crate::sheet::{
    FieldValues, Page, PageTable, Sheet, SheetButton, SheetContext, SheetEvent, SheetField,
    TableCell, TableRow, Tone,
};
use crate::state::{Model, NoticeKind};

const LOOK_UP: &str = "look-up";
const REVIEW: &str = "review";
const COMMIT: &str = "commit";
const TRANSFER: &str = "transfer";
const PREVIOUS: &str = "previous";
const NOTE: &str = "note";
const REMOVE_PREFIX: &str = "remove-";
const ROWS_MAX: usize = 500;
/// The review highlights quantities from this size, which may be a PLU code typed into the wrong field.
const LARGE_QUANTITY_MILLI: i64 = 1_000_000;

/// A code that is being looked up.
#[derive(Clone, Default)]
struct Lookup {
    code: String,
    lot: Option<String>,
    /// The quantity on the delivery note, if the item comes from one.
    milli: Option<i64>,
}

fn refuse(refusal: &Refusal, cx: &mut SheetContext<'_>) {
    let (message, hint) = refusal.localize(cx.model.locale());
    cx.play(Sound::Refused);
    cx.notify(NoticeKind::Refused, message, hint);
}

#[derive(Clone)]
struct StockRow {
    /// Identifies the row's fields. It is never reused.
    serial: usize,
    found: ItemDetails,
    /// The reason why the lane refused the row.
    problem: Option<String>,
    /// The quantity and the cost that the lane has questioned. Recording them again confirms them.
    questioned: Option<Entered>,
}

/// A row's quantity in thousandths, and its cost.
type Entered = (Option<i64>, Option<String>);

impl StockRow {
    fn quantity_id(&self) -> String {
        format!("quantity-{}", self.serial)
    }

    fn lot_id(&self) -> String {
        format!("lot-{}", self.serial)
    }

    fn cost_id(&self) -> String {
        format!("cost-{}", self.serial)
    }

    fn to_line(&self, values: &FieldValues) -> EnteredStockLine {
        EnteredStockLine {
            code: self.found.item.id.exact_code(),
            quantity: format_milli(self.milli(values).unwrap_or(0)),
            lot: self.found.lot.clone().or(values.optional(&self.lot_id())),
        }
    }

    fn entered(&self, model: &Model, values: &FieldValues) -> Entered {
        (self.milli(values), values.amount(&self.cost_id(), model))
    }

    fn needs_lot(&self) -> bool {
        self.found.item.selling.by_lot && self.found.lot.is_none()
    }

    /// Returns the entered quantity in thousandths, or `None` if it is not valid for the item's unit.
    fn milli(&self, values: &FieldValues) -> Option<i64> {
        let number = values.number(&self.quantity_id())?;
        if number.chars().all(|c| matches!(c, '0' | '.')) {
            return Some(0);
        }
        let quantity = Quantity::parse(&number, self.found.item.sold_by).ok()?;
        Some(quantity.milli())
    }

    fn name_cell(&self, model: &Model) -> TableCell {
        let lot = self.found.lot.as_ref();
        let lot = lot.map(|lot| format!("{} {lot}", model.localize("stock-lot")));
        TableCell::Text {
            text: self.found.item.description.clone(),
            detail: self.problem.clone().or(lot).unwrap_or_default(),
            tone: if self.problem.is_some() {
                Tone::Error
            } else {
                Tone::Normal
            },
        }
    }

    /// Formats a quantity with the item's unit. The stock of a lot that is typed in is not known, and a kit has
    /// none of its own.
    fn format_stock(&self, model: &Model, milli: i64) -> String {
        if self.needs_lot() || self.found.item.selling.is_kit() {
            return "–".to_owned();
        }
        format_quantity(model, milli, self.found.item.sold_by)
    }
}

fn format_quantity(model: &Model, milli: i64, unit: Unit) -> String {
    let number = model.locale().format_decimal(format_milli(milli));
    format!("{number} {}", unit.symbol()).trim_end().to_owned()
}

#[derive(Clone, Default)]
pub struct StockSheet {
    is_reviewing: bool,
    finder: ItemFinder,
    /// The codes that are being looked up, oldest first.
    lookups: VecDeque<Lookup>,
    scans: DeliveryNoteScans,
    /// The codes of the delivery note that have been read.
    note_codes: Vec<String>,
    /// The sender and the number of the transfer, once its whole delivery note has been read.
    transfer: Option<String>,
    /// Shipped lines whose items are not in this store's catalog. They are received as shipped.
    unlisted: Vec<EnteredStockLine>,
    /// The lines of the transfer that the lane has questioned. Recording them again confirms them.
    questioned: Option<Vec<EnteredStockLine>>,
    /// The rows, newest first.
    rows: Vec<StockRow>,
    rows_added: usize,
    /// The serial of the row that was sent last.
    sending: Option<usize>,
    recorded: usize,
}

impl StockSheet {
    /// Notes a code of a delivery note, and lists the shipment once all of its codes have been read.
    fn read_note(&mut self, code: &str, cx: &mut SheetContext<'_>) {
        let (count, total) = self.scans.progress();
        if count == 1 {
            self.note_codes.clear();
        }
        self.note_codes.retain(|known| known != code);
        self.note_codes.push(code.to_owned());

        if count < total {
            let text = t!(cx.model, "stock-scan-next", count = count, total = total);
            return cx.announce(text);
        }

        let Some(transfer) = std::mem::take(&mut self.scans).transfer() else {
            return refuse(&Refusal::BadDeliveryNote, cx);
        };
        cx.clear_banner();
        self.transfer = Some(format!("{} ({})", transfer.from.name, transfer.number));
        for line in transfer.lines() {
            let lookup = Lookup {
                code: line.item.exact_code(),
                lot: line.lot.clone(),
                milli: Some(line.quantity.milli()),
            };
            self.look_up(lookup, cx);
        }
    }

    fn look_up(&mut self, lookup: Lookup, cx: &mut SheetContext<'_>) {
        self.lookups.push_back(lookup);
        if self.lookups.len() == 1 {
            self.look_up_next(cx);
        }
    }

    fn look_up_next(&self, cx: &mut SheetContext<'_>) {
        if let Some(Lookup { code, .. }) = self.lookups.front().cloned() {
            cx.query(LOOK_UP, Query::Item { code });
        }
    }

    fn finish_lookup(&mut self, found: Option<ItemDetails>, cx: &mut SheetContext<'_>) {
        match (self.lookups.pop_front(), found) {
            (Some(lookup), Some(found)) => self.add(found, lookup, cx),
            (
                Some(Lookup {
                    code,
                    lot,
                    milli: Some(milli),
                }),
                None,
            ) => {
                let quantity = format_milli(milli);
                self.unlisted.push(EnteredStockLine {
                    code,
                    quantity,
                    lot,
                });
            }
            _ => {}
        }
        self.look_up_next(cx);
    }

    /// Adds one piece, or the quantity in the code, to the item's row, and moves that row to the top.
    fn add(&mut self, mut found: ItemDetails, lookup: Lookup, cx: &mut SheetContext<'_>) {
        if lookup.lot.is_some() {
            found.lot = lookup.lot;
            found.stock_milli = None;
        }

        let item = &found.item;
        let description = item.description.clone();
        if item.selling.fee {
            return refuse(&Refusal::FeeStock { description }, cx);
        }

        let one = (item.sold_by == Unit::Each).then_some(1000);
        let added = lookup.milli.or(found.quantity.map(Quantity::milli)).or(one);
        let is_same = |row: &StockRow| {
            (&row.found.item.id, &row.found.lot) == (&item.id, &found.lot)
                && cx.text(&row.lot_id()).is_empty()
        };
        let row = match self.rows.iter().position(is_same) {
            Some(place) => self.rows.remove(place),
            None if self.rows.len() >= ROWS_MAX => {
                cx.play(Sound::Refused);
                return cx.notify(NoticeKind::Refused, cx.model.localize("stock-full"), "");
            }
            None => {
                self.rows_added += 1;
                StockRow {
                    serial: self.rows_added,
                    found,
                    problem: None,
                    questioned: None,
                }
            }
        };

        if let Some(added) = added {
            let milli = row.milli(cx.values()).unwrap_or(0).saturating_add(added);
            cx.set(
                row.quantity_id(),
                cx.model.locale().format_decimal(format_milli(milli)),
            );
        }

        // The next scan may already be arriving, and must not be split between two fields.
        if cx.state.typed.is_none() {
            cx.focus(&row.quantity_id());
        }

        cx.play(Sound::Sold);
        cx.set_unsaved(true);
        self.rows.insert(0, row);
    }

    fn review(&mut self, cx: &mut SheetContext<'_>) {
        // A shipped item may not have arrived at all.
        let least = i64::from(self.transfer.is_none());
        let is_invalid = |row: &&StockRow| row.milli(cx.values()).is_none_or(|milli| milli < least);
        match self.rows.iter().find(is_invalid) {
            Some(row) => cx.reject(&row.quantity_id(), "stock-quantity-invalid"),
            None => self.is_reviewing = true,
        }
    }

    /// Sends the oldest row that has not been refused, or reports the result if there is none.
    fn send_next(&mut self, cx: &mut SheetContext<'_>) {
        let next = self.rows.iter().rfind(|row| row.problem.is_none());
        self.sending = next.map(|row| row.serial);
        cx.set_unsaved(!self.rows.is_empty());

        let Some(row) = next else {
            return self.report(cx);
        };

        let values = cx.values();
        let EnteredStockLine {
            code,
            quantity,
            lot,
        } = row.to_line(values);
        let operation = StockOperation::Receive {
            reference: values.optional(NOTE),
        };
        let cost = values.amount(&row.cost_id(), cx.model);
        let command = StockCommand::Stock {
            is_confirmed: row.questioned == Some(row.entered(cx.model, values)),
            code,
            quantity,
            operation,
            lot,
            cost,
        };

        cx.submit(COMMIT, Command::Stock(command));
    }

    fn transfer_lines(&self, values: &FieldValues) -> Vec<EnteredStockLine> {
        let rows = self.rows.iter().rev();
        let arrived = rows.filter(|row| row.milli(values) > Some(0));

        let lines = arrived.map(|row| row.to_line(values));
        lines.chain(self.unlisted.iter().cloned()).collect()
    }

    fn send_transfer(&self, cx: &mut SheetContext<'_>) {
        let lines = Some(self.transfer_lines(cx.values()));
        let command = StockCommand::Transfer {
            action: StockTransferAction::ReceiveNote {
                codes: self.note_codes.clone(),
            },
            is_confirmed: lines == self.questioned,
            lines,
        };
        cx.submit(TRANSFER, Command::Stock(command));
    }

    fn report(&mut self, cx: &mut SheetContext<'_>) {
        let counted = |id, count: usize| t!(cx.model, id, count = count);
        let recorded = counted("stock-recorded", self.recorded);
        if self.rows.is_empty() {
            cx.announce(recorded);
            return cx.close();
        }

        let hint = if self.recorded > 0 {
            recorded
        } else {
            String::new()
        };
        cx.notify(
            NoticeKind::Refused,
            counted("stock-refused", self.rows.len()),
            hint,
        );
        self.is_reviewing = false;
    }

    fn press(&mut self, button: &str, cx: &mut SheetContext<'_>) {
        match button {
            PREVIOUS => self.is_reviewing = false,
            REVIEW => self.review(cx),
            COMMIT if self.transfer.is_some() => self.send_transfer(cx),
            COMMIT => {
                self.rows.iter_mut().for_each(|row| row.problem = None);
                self.send_next(cx);
            }
            _ => {
                let serial = button
                    .strip_prefix(REMOVE_PREFIX)
                    .and_then(|text| text.parse().ok());
                self.rows.retain(|row| Some(row.serial) != serial);
                cx.set_unsaved(!self.rows.is_empty());
            }
        }
    }

    fn items_table(&self, model: &Model) -> PageTable {
        let has_lots = self.rows.iter().any(StockRow::needs_lot);
        let rows = self.rows.iter().map(|row| {
            let item = &row.found.item;
            let label = |id| t!(model, id, item = item.description);
            let mut cells = TableRow::new(row.name_cell(model))
                .cell(row.format_stock(model, row.found.stock_milli.unwrap_or(0)));
            let quantity = SheetField::number(row.quantity_id(), label("stock-quantity-of"));
            cells = cells.cell(quantity.suffix(item.sold_by.symbol()).required());

            if self.transfer.is_none() {
                cells = cells.cell(SheetField::amount(row.cost_id(), label("stock-cost-of")));
            }
            if row.needs_lot() {
                cells = cells.cell(
                    SheetField::text(row.lot_id(), label("stock-lot-of"))
                        .without_scans()
                        .required(),
                );
            } else if has_lots {
                cells = cells.cell("");
            }

            let remove = SheetButton::new(
                format!("{REMOVE_PREFIX}{}", row.serial),
                label("item-remove"),
            );
            cells.cell(remove.icon_only(Icon::Trash2))
        });

        let mut table = PageTable::new(model)
            .left("stock-item", 5.0)
            .right("stock-on-hand", 2.0)
            .right("action-quantity", 2.5);
        if self.transfer.is_none() {
            table = table.right("stock-cost", 2.5);
        }
        if has_lots {
            table = table.left("stock-lot", 2.0);
        }

        table.right("", 1.0).rows(rows).when_empty("stock-empty")
    }

    fn review_table(&self, model: &Model, values: &FieldValues) -> PageTable {
        let rows = self.rows.iter().rev().map(|row| {
            let before = row.found.stock_milli.unwrap_or(0);
            let entered = row.milli(values).unwrap_or(0);
            let change = format_quantity(model, entered, row.found.item.sold_by);
            let tone = if entered >= LARGE_QUANTITY_MILLI {
                Tone::Warning
            } else {
                Tone::Normal
            };
            TableRow::new(row.name_cell(model))
                .cell(row.format_stock(model, before))
                .cell(TableCell::toned(format!("+{change}"), tone))
                .cell(row.format_stock(model, before.saturating_add(entered)))
        });

        PageTable::new(model)
            .left("stock-item", 5.0)
            .right("stock-on-hand", 2.0)
            .right("stock-change", 2.0)
            .right("stock-new-level", 2.0)
            .rows(rows)
    }
}

impl Sheet for StockSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let steps = ["action-items", "stock-review"].map(|id| model.localize(id));
        let page = model
            .page("action-stock")
            .steps(steps, usize::from(self.is_reviewing))
            .subtitle(self.transfer.clone().unwrap_or_default())
            .summary(t!(model, "stock-rows", count = self.rows.len()));

        if self.is_reviewing {
            let slip = model.text_field(NOTE, "stock-packing-slip");
            return page
                .back(PREVIOUS)
                .blocks(self.transfer.is_none().then_some(slip))
                .block(self.review_table(model, values))
                .button(model.primary_button(COMMIT, "stock-commit"));
        }

        let is_ready =
            (self.transfer.is_some() || !self.rows.is_empty()) && self.lookups.is_empty();
        let page = page
            .scans()
            .block(ItemFinder::field(model))
            .block(self.items_table(model))
            .button(
                model
                    .primary_button(REVIEW, "stock-review")
                    .enabled(is_ready),
            );
        self.finder.overlay(page, model, values)
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        if let Some(code) = self.finder.handle(&event, cx) {
            let is_blank =
                self.rows.is_empty() && self.lookups.is_empty() && self.transfer.is_none();
            if is_blank && self.scans.add(&code) {
                return self.read_note(&code, cx);
            }

            let lookup = Lookup {
                code,
                ..Lookup::default()
            };
            return self.look_up(lookup, cx);
        }

        match event {
            SheetEvent::Reply(LOOK_UP, QueryReply::Item(found)) => {
                self.finish_lookup(Some(*found), cx)
            }
            SheetEvent::Failed(LOOK_UP, _) => self.finish_lookup(None, cx),
            SheetEvent::Done(TRANSFER, _) => {
                cx.inform("stock-transfer-recorded");
                cx.close();
            }
            SheetEvent::Failed(
                TRANSFER,
                LaneProblem::Refused {
                    refusal: Refusal::StockUnconfirmed { .. },
                    ..
                },
            ) => {
                self.questioned = Some(self.transfer_lines(cx.values()));
            }
            // Enter in the empty search field ends the list.
            SheetEvent::Entered(SEARCH) if cx.text(SEARCH).is_empty() => cx.focus(REVIEW),
            SheetEvent::Entered(field) if !self.is_reviewing && field != SEARCH => {
                let row = self
                    .rows
                    .iter()
                    .find(|row| row.quantity_id() == field && row.needs_lot());
                cx.focus(&row.map_or_else(|| SEARCH.to_owned(), StockRow::lot_id));
            }
            SheetEvent::Pressed(button) => self.press(button, cx),
            SheetEvent::Done(COMMIT, _) => {
                self.rows.retain(|row| Some(row.serial) != self.sending);
                self.recorded += 1;
                self.send_next(cx);
            }
            SheetEvent::Failed(COMMIT, problem) => {
                if let Some(row) = self
                    .rows
                    .iter_mut()
                    .find(|row| Some(row.serial) == self.sending)
                {
                    row.problem = Some(problem.message().to_owned());
                    if let LaneProblem::Refused {
                        refusal: Refusal::StockUnconfirmed { .. },
                        message,
                        hint,
                    } = problem
                    {
                        row.problem = Some(format!("{message} {hint}"));
                        row.questioned = Some(row.entered(cx.model, cx.values()));
                    }
                }

                self.send_next(cx);
            }
            _ => {}
        }
    }
}
