//! Receives, counts, adjusts and transfers stock as a list.
//!
//! Each row is one command. A row leaves the list only once the lane has recorded it, so a refused row keeps
//! its quantity and no row is recorded twice.

use std::collections::VecDeque;

use api::{ItemDetails, LaneProblem, Query, QueryReply};
use lucide_icons::Icon;
use model::{Command, Refusal, StockCommand, StockOperation};
use money::{Quantity, Unit};

use super::item_search::{ItemFinder, SEARCH};
use crate::commands::Action;
use crate::message::Sound;
use crate::sheet::{
    FieldValues, Page, PageBlock, PageTable, Sheet, SheetButton, SheetContext, SheetEvent,
    SheetField, TableCell, TableColumn, TableRow, Tone,
};
use crate::state::{Model, NoticeKind};
use crate::texts::localize_with_args;

const LOOK_UP: &str = "look-up";
const REVIEW: &str = "review";
const COMMIT: &str = "commit";
const PREVIOUS: &str = "previous";
const NOTE: &str = "note";
const REMOVE_PREFIX: &str = "remove-";
const ROWS_MAX: usize = 500;
/// The review highlights quantities from this size, which may be a PLU code typed into the wrong field.
const LARGE_QUANTITY_MILLI: i64 = 1_000_000;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Movement {
    #[default]
    Receive,
    Count,
    Decrease,
    Increase,
    TransferIn,
    TransferOut,
}

/// Each movement with the message ids of its name, its explanation and its note, and its icon. The id of the
/// name is also the id of its button.
#[rustfmt::skip]
const MOVEMENTS: [(Movement, &str, &str, &str, Icon); 6] = [
    (Movement::Receive, "stock-receive", "stock-receive-help", "stock-packing-slip", Icon::Truck),
    (Movement::Count, "stock-count", "stock-count-help", "", Icon::ClipboardList),
    (Movement::Decrease, "stock-decrease", "stock-decrease-help", "stock-reason", Icon::PackageMinus),
    (Movement::Increase, "stock-increase", "stock-increase-help", "stock-reason", Icon::PackagePlus),
    (Movement::TransferIn, "stock-in", "stock-in-help", "stock-from-store", Icon::ArrowDownToLine),
    (Movement::TransferOut, "stock-out", "stock-out-help", "stock-to-store", Icon::ArrowUpFromLine),
];

impl Movement {
    fn operation(self, note: String) -> StockOperation {
        match self {
            Movement::Receive => StockOperation::Receive {
                reference: Some(note).filter(|note| !note.is_empty()),
            },
            Movement::Count => StockOperation::Count,
            Movement::Decrease | Movement::Increase => StockOperation::Adjust { reason: note },
            Movement::TransferIn => StockOperation::TransferIn { from: note },
            Movement::TransferOut => StockOperation::TransferOut { to: note },
        }
    }

    fn change_milli(self, on_hand: i64, entered: i64) -> i64 {
        match self {
            Movement::Count => entered.saturating_sub(on_hand),
            Movement::Decrease | Movement::TransferOut => -entered,
            Movement::Receive | Movement::Increase | Movement::TransferIn => entered,
        }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Step {
    #[default]
    Movement,
    Items,
    Review,
}

#[derive(Clone)]
struct StockRow {
    /// Identifies the row's fields. It is never reused.
    serial: usize,
    found: ItemDetails,
    /// The reason why the lane refused the row.
    problem: Option<String>,
}

impl StockRow {
    fn quantity_id(&self) -> String {
        format!("quantity-{}", self.serial)
    }

    fn lot_id(&self) -> String {
        format!("lot-{}", self.serial)
    }

    fn needs_lot(&self) -> bool {
        self.found.item.selling.by_lot && self.found.lot.is_none()
    }

    /// Returns the entered quantity in thousandths, or `None` if it is not valid for the item's unit.
    fn milli(&self, values: &FieldValues) -> Option<i64> {
        let number = i18n::parse_decimal(values.text(&self.quantity_id()))?;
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

    /// Formats a quantity with the item's unit. The stock of a lot that is typed in is not known.
    fn format_stock(&self, model: &Model, milli: i64) -> String {
        if self.needs_lot() {
            return "–".to_owned();
        }
        format_quantity(model, milli, self.found.item.sold_by)
    }
}

fn plain_number(milli: i64) -> String {
    let (sign, milli) = (if milli < 0 { "-" } else { "" }, milli.unsigned_abs());
    let number = format!("{sign}{}.{:03}", milli / 1000, milli % 1000);
    number
        .trim_end_matches('0')
        .trim_end_matches('.')
        .to_owned()
}

fn format_quantity(model: &Model, milli: i64, unit: Unit) -> String {
    let number = model.locale().format_decimal(plain_number(milli));
    format!("{number} {}", unit.symbol()).trim_end().to_owned()
}

#[derive(Clone, Default)]
pub struct StockSheet {
    step: Step,
    movement: Movement,
    finder: ItemFinder,
    /// The codes that are being looked up, oldest first.
    lookups: VecDeque<String>,
    /// The rows, newest first.
    rows: Vec<StockRow>,
    rows_added: usize,
    /// The serial of the row that was sent last.
    sending: Option<usize>,
    recorded: usize,
}

impl StockSheet {
    fn choose_movement(&mut self, button: &str, cx: &mut SheetContext<'_>) {
        let Some((movement, ..)) = MOVEMENTS.iter().find(|(_, id, ..)| *id == button) else {
            return;
        };
        (self.movement, self.step) = (*movement, Step::Items);
        // Ask for the manager once, instead of asking for an approval for every row.
        let permission = movement.operation(String::new()).permission();
        if let Some(role) = cx
            .model
            .view
            .as_ref()
            .map(|view| view.required_role(permission))
        {
            crate::update::manager::require(cx.model, role, Action::Stock);
        }
    }

    fn look_up_next(&self, cx: &mut SheetContext<'_>) {
        if let Some(code) = self.lookups.front().cloned() {
            cx.query(LOOK_UP, Query::Item { code });
        }
    }

    /// Adds one piece, or the quantity in the code, to the item's row, and moves that row to the top.
    fn add(&mut self, found: ItemDetails, cx: &mut SheetContext<'_>) {
        let (item, description) = (&found.item, found.item.description.clone());
        let refusal = if item.selling.is_kit() {
            Some(Refusal::KitStock { description })
        } else if item.selling.fee {
            Some(Refusal::FeeStock { description })
        } else {
            None
        };
        if let Some(refusal) = refusal {
            let (message, hint) = refusal.localize(cx.model.locale());
            cx.play(Sound::Refused);
            return cx.notify(NoticeKind::Refused, message, hint);
        }
        let one = (item.sold_by == Unit::Each).then_some(1000);
        let added = found.quantity.map(Quantity::milli).or(one);
        let is_same = |row: &StockRow| {
            (&row.found.item.id, &row.found.lot) == (&item.id, &found.lot)
                && cx.values().text(&row.lot_id()).is_empty()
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
                }
            }
        };
        if let Some(added) = added {
            let milli = row.milli(cx.values()).unwrap_or(0).saturating_add(added);
            cx.set(
                row.quantity_id(),
                cx.model.locale().format_decimal(plain_number(milli)),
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
        let least = i64::from(self.movement != Movement::Count);
        let is_invalid = |row: &&StockRow| row.milli(cx.values()).is_none_or(|milli| milli < least);
        match self.rows.iter().find(is_invalid) {
            Some(row) => cx.set_error(
                &row.quantity_id(),
                cx.model.localize("stock-quantity-invalid"),
            ),
            None => self.step = Step::Review,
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
        let sign = if self.movement == Movement::Decrease {
            -1
        } else {
            1
        };
        let command = StockCommand::Stock {
            code: row.found.item.id.0.clone(),
            quantity: plain_number(sign * row.milli(values).unwrap_or(0)),
            operation: self.movement.operation(values.text(NOTE).to_owned()),
            lot: row.found.lot.clone().or(values.optional(&row.lot_id())),
        };
        cx.submit(COMMIT, Command::Stock(command));
    }

    fn report(&mut self, cx: &mut SheetContext<'_>) {
        let locale = cx.model.locale();
        let counted =
            |id, count: usize| localize_with_args(locale, id, &[("count", &count.to_string())]);
        let recorded = counted("stock-recorded", self.recorded);
        if self.rows.is_empty() {
            cx.notify(NoticeKind::Info, recorded, "");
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
        self.step = Step::Items;
    }

    fn press(&mut self, button: &str, cx: &mut SheetContext<'_>) {
        match (button, self.step) {
            (PREVIOUS, Step::Review) => self.step = Step::Items,
            (PREVIOUS, _) => self.step = Step::Movement,
            (REVIEW, _) => self.review(cx),
            (COMMIT, _) => {
                self.rows.iter_mut().for_each(|row| row.problem = None);
                self.send_next(cx);
            }
            (_, Step::Movement) => self.choose_movement(button, cx),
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
            let label = |id| localize_with_args(model.locale(), id, &[("item", &item.description)]);
            let mut cells = TableRow::new()
                .cell(row.name_cell(model))
                .cell(row.format_stock(model, row.found.stock_milli.unwrap_or(0)));
            let quantity = SheetField::amount(row.quantity_id(), label("stock-quantity-of"));
            cells = cells.cell(quantity.suffix(item.sold_by.symbol()).required());
            if row.needs_lot() {
                cells = cells.cell(
                    SheetField::text(row.lot_id(), label("stock-lot-of"))
                        .required()
                        .without_scans(),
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
        let quantity = if self.movement == Movement::Count {
            "stock-counted"
        } else {
            "action-quantity"
        };
        let mut columns = vec![
            TableColumn::left(model.localize("stock-item"), 5.0),
            TableColumn::right(model.localize("stock-on-hand"), 2.0),
            TableColumn::right(model.localize(quantity), 2.5),
        ];
        columns.extend(has_lots.then(|| TableColumn::left(model.localize("stock-lot"), 2.0)));
        columns.push(TableColumn::right("", 1.0));
        PageTable::new(columns)
            .rows(rows)
            .when_empty(model.localize("stock-empty"))
    }

    fn review_table(&self, model: &Model, values: &FieldValues) -> PageTable {
        let rows = self.rows.iter().rev().map(|row| {
            let (before, entered) = (
                row.found.stock_milli.unwrap_or(0),
                row.milli(values).unwrap_or(0),
            );
            let change = self.movement.change_milli(before, entered);
            let after = before.saturating_add(change);
            let (change, after) = if row.needs_lot() && self.movement == Movement::Count {
                (
                    "–".to_owned(),
                    format_quantity(model, entered, row.found.item.sold_by),
                )
            } else {
                let sign = if change > 0 { "+" } else { "" };
                let change = format_quantity(model, change, row.found.item.sold_by);
                (format!("{sign}{change}"), row.format_stock(model, after))
            };
            let tone = if entered >= LARGE_QUANTITY_MILLI {
                Tone::Warning
            } else {
                Tone::Normal
            };
            TableRow::new()
                .cell(row.name_cell(model))
                .cell(row.format_stock(model, before))
                .cell(TableCell::toned(change, tone))
                .cell(after)
        });
        let numbers = ["stock-on-hand", "stock-change", "stock-new-level"];
        let numbers = numbers.map(|id| TableColumn::right(model.localize(id), 2.0));
        let name = TableColumn::left(model.localize("stock-item"), 5.0);
        PageTable::new([name].into_iter().chain(numbers)).rows(rows)
    }
}

impl Sheet for StockSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let text = |id| model.localize(id);
        let steps = ["prompt-type", "action-items", "stock-review"].map(text);
        let page = Page::new(text("action-stock")).steps(steps, self.step as usize);
        let (_, name, _, note, _) = MOVEMENTS[self.movement as usize];
        let count = self.rows.len().to_string();
        let summary = localize_with_args(model.locale(), "stock-rows", &[("count", &count)]);
        match self.step {
            Step::Movement => {
                let tiles = MOVEMENTS.map(|(_, name, help, _, icon)| {
                    SheetButton::new(name, text(name))
                        .detail(text(help))
                        .icon(icon)
                });
                page.block(PageBlock::Tiles(tiles.into()))
            }
            Step::Items => {
                let is_ready = !self.rows.is_empty() && self.lookups.is_empty();
                let page = page
                    .subtitle(text(name))
                    .scans()
                    .back(PREVIOUS)
                    .block(ItemFinder::field(model))
                    .block(self.items_table(model))
                    .summary(summary)
                    .button(
                        SheetButton::new(REVIEW, text("stock-review"))
                            .primary()
                            .enabled(is_ready),
                    );
                self.finder.overlay(page, model, values)
            }
            Step::Review => {
                let note = (!note.is_empty()).then(|| SheetField {
                    is_required: self.movement != Movement::Receive,
                    ..SheetField::text(NOTE, text(note))
                });
                page.subtitle(text(name))
                    .back(PREVIOUS)
                    .blocks(note)
                    .block(self.review_table(model, values))
                    .summary(summary)
                    .button(SheetButton::new(COMMIT, text("stock-commit")).primary())
            }
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        if let Some(code) = self.finder.handle(&event, cx) {
            self.lookups.push_back(code);
            if self.lookups.len() == 1 {
                self.look_up_next(cx);
            }
            return;
        }
        match event {
            SheetEvent::Reply(LOOK_UP, _) | SheetEvent::Failed(LOOK_UP, _) => {
                if let SheetEvent::Reply(_, QueryReply::Item(found)) = event {
                    self.add(*found, cx);
                }
                self.lookups.pop_front();
                self.look_up_next(cx);
            }
            // Enter in the empty search field ends the list.
            SheetEvent::Entered(SEARCH) if cx.values().text(SEARCH).is_empty() => cx.focus(REVIEW),
            SheetEvent::Entered(field) if self.step == Step::Items && field != SEARCH => {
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
                let (LaneProblem::Refused { message, .. }
                | LaneProblem::Stopped { message }
                | LaneProblem::Unavailable { message }) = problem;
                if let Some(row) = self
                    .rows
                    .iter_mut()
                    .find(|row| Some(row.serial) == self.sending)
                {
                    row.problem = Some(message.clone());
                }
                self.send_next(cx);
            }
            _ => {}
        }
    }
}
