//! Receives, counts, adjusts and transfers stock as a list.
//!
//! A transfer is one command. Otherwise each row is one, and leaves the list only once the lane has recorded
//! it, so a refused row keeps its quantity and no row is recorded twice.

mod transfers;

use std::collections::VecDeque;

use api::{ItemDetails, LaneProblem, PrintableReport, Query, QueryReply, StockList, StockListKind};
use lucide_icons::Icon;
use model::{
    Command, EnteredStockLine, Event, Refusal, StockCommand, StockEvent, StockOperation,
    StockTransferAction, StockTransferStage, format_milli,
};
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
use transfers::{ChosenTransfer, TransferPicker};

const LOOK_UP: &str = "look-up";
const REVIEW: &str = "review";
const COMMIT: &str = "commit";
const LIST: &str = "list";
const TRANSFER: &str = "transfer";
const PRINT: &str = "print";
const RECOUNT: &str = "recount";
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
    Request,
    /// Only shows the items that are running low.
    Low,
}

/// Each movement with the message ids of its name, its explanation and its note, and its icon. The id of the
/// name is also the id of its button.
#[rustfmt::skip]
const MOVEMENTS: [(Movement, &str, &str, &str, Icon); 8] = [
    (Movement::Receive, "stock-receive", "stock-receive-help", "stock-packing-slip", Icon::Truck),
    (Movement::Count, "stock-count", "stock-count-help", "", Icon::ClipboardList),
    (Movement::Decrease, "stock-decrease", "stock-decrease-help", "stock-reason", Icon::PackageMinus),
    (Movement::Increase, "stock-increase", "stock-increase-help", "stock-reason", Icon::PackagePlus),
    (Movement::TransferIn, "stock-in", "stock-in-help", "", Icon::ArrowDownToLine),
    (Movement::TransferOut, "stock-out", "stock-out-help", "", Icon::ArrowUpFromLine),
    (Movement::Request, "stock-request", "stock-request-help", "", Icon::PackageSearch),
    (Movement::Low, "stock-low", "stock-low-help", "", Icon::TrendingDown),
];

impl Movement {
    /// Returns `None` for transfers.
    fn operation(self, note: String) -> Option<StockOperation> {
        match self {
            Movement::Receive => Some(StockOperation::Receive {
                reference: Some(note).filter(|note| !note.is_empty()),
            }),
            Movement::Count => Some(StockOperation::Count),
            Movement::Decrease | Movement::Increase => {
                Some(StockOperation::Adjust { reason: note })
            }
            Movement::TransferIn | Movement::TransferOut | Movement::Request | Movement::Low => {
                None
            }
        }
    }

    fn list(self) -> Option<StockListKind> {
        match self {
            Movement::Receive | Movement::Decrease | Movement::Increase => None,
            Movement::Count => Some(StockListKind::Recounts),
            Movement::TransferIn | Movement::TransferOut | Movement::Request => {
                Some(StockListKind::Transfers)
            }
            Movement::Low => Some(StockListKind::Low),
        }
    }

    fn change_milli(self, on_hand: i64, entered: i64) -> i64 {
        match self {
            Movement::Count => entered.saturating_sub(on_hand),
            Movement::Decrease | Movement::TransferOut => -entered,
            Movement::Receive | Movement::Increase | Movement::TransferIn | Movement::Request => {
                entered
            }
            Movement::Low => 0,
        }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Step {
    #[default]
    Movement,
    /// A list from the lane, such as the stores to transfer to.
    List,
    Items,
    Review,
}

/// A code that is being looked up.
#[derive(Clone, Default)]
struct Lookup {
    code: String,
    /// Whether the item comes from a transfer or the list of recounts, and not from the user.
    is_listed: bool,
    lot: Option<String>,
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
}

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

    fn to_line(&self, sign: i64, values: &FieldValues) -> EnteredStockLine {
        EnteredStockLine {
            code: self.found.item.id.0.clone(),
            quantity: format_milli(sign * self.milli(values).unwrap_or(0)),
            lot: self.found.lot.clone().or(values.optional(&self.lot_id())),
        }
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
    step: Step,
    movement: Movement,
    finder: ItemFinder,
    /// The codes that are being looked up, oldest first.
    lookups: VecDeque<Lookup>,
    /// `None` until the lane has sent the movement's list.
    list: Option<StockList>,
    picker: TransferPicker,
    transfer: Option<ChosenTransfer>,
    /// Shipped lines whose items are not in this store's catalog. They are received as shipped.
    unlisted: Vec<EnteredStockLine>,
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
        let operation = movement.operation(String::new());
        let step = if operation.is_some() {
            Step::Items
        } else {
            Step::List
        };
        self.movement = *movement;
        self.step = step;
        self.list = None;
        self.drop_transfer();
        if let Some(list) = movement.list() {
            cx.query(LIST, Query::StockList { list });
        }
        if *movement == Movement::Low {
            return;
        }
        // Ask for the manager once, instead of asking for an approval for every row.
        let permission = operation.map_or(catalog::Permission::TransferStock, |it| it.permission());
        if let Some(role) = cx
            .model
            .view
            .as_ref()
            .map(|view| view.required_role(permission))
        {
            crate::update::manager::require(cx.model, role, Action::Stock);
        }
    }

    /// Forgets the chosen transfer, and the rows if they came from it.
    fn drop_transfer(&mut self) {
        if self.transfer.take().is_some_and(|it| !it.lines.is_empty()) {
            self.rows.clear();
            self.lookups.clear();
            self.unlisted.clear();
        }
    }

    fn begin_transfer(&mut self, chosen: Option<ChosenTransfer>, cx: &mut SheetContext<'_>) {
        let Some(chosen) = chosen else { return };
        self.drop_transfer();
        if !chosen.lines.is_empty() {
            self.rows.clear();
        }
        for line in &chosen.lines {
            let lookup = Lookup {
                code: line.item.to_string(),
                is_listed: true,
                lot: line.lot.clone(),
                milli: Some(line.quantity.milli()),
            };
            self.look_up(lookup, cx);
        }
        self.transfer = Some(chosen);
        self.step = Step::Items;
    }

    fn add_recounts(&mut self, cx: &mut SheetContext<'_>) {
        for listed in self.list.take().unwrap_or_default().items {
            let lookup = Lookup {
                code: listed.item.0,
                is_listed: true,
                lot: listed.lot,
                milli: None,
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
                    ..
                }),
                None,
            ) if self.movement == Movement::TransferIn => {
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
        let description = found.item.description.clone();
        if item.selling.is_kit() && self.movement == Movement::Count {
            return refuse(&Refusal::KitStock { description }, cx);
        } else if item.selling.fee {
            return refuse(&Refusal::FeeStock { description }, cx);
        }
        let one = (item.sold_by == Unit::Each).then_some(1000);
        let added = if lookup.is_listed {
            lookup.milli
        } else {
            found.quantity.map(Quantity::milli).or(one)
        };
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
        let is_listed = self
            .transfer
            .as_ref()
            .is_some_and(|it| !it.lines.is_empty());
        let least = i64::from(self.movement != Movement::Count && !is_listed);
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
        let Some(operation) = self.movement.operation(values.text(NOTE).to_owned()) else {
            return;
        };
        let EnteredStockLine {
            code,
            quantity,
            lot,
        } = row.to_line(sign, values);
        let cost = if self.movement == Movement::Receive {
            values.optional(&row.cost_id())
        } else {
            None
        };
        let cost = cost.map(|text| i18n::parse_decimal(&text).unwrap_or(text));
        let command = StockCommand::Stock {
            code,
            quantity,
            operation,
            lot,
            cost,
        };
        cx.submit(COMMIT, Command::Stock(command));
    }

    fn send_transfer(&self, action: StockTransferAction, cx: &mut SheetContext<'_>) {
        let rows = self
            .rows
            .iter()
            .rev()
            .filter(|row| row.milli(cx.values()) > Some(0));
        let lines = rows.map(|row| row.to_line(1, cx.values()));
        let lines = Some(lines.chain(self.unlisted.iter().cloned()).collect());
        cx.submit(
            TRANSFER,
            Command::Stock(StockCommand::Transfer { action, lines }),
        );
    }

    /// Confirms a transfer, and prints the delivery note of a shipment before the sheet closes.
    fn finish_transfer(&mut self, events: &[Event], cx: &mut SheetContext<'_>) {
        cx.set_unsaved(false);
        cx.notify(
            NoticeKind::Info,
            cx.model.localize("stock-transfer-recorded"),
            "",
        );
        let shipped = events.iter().find_map(|event| match event {
            Event::Stock(StockEvent::TransferRecorded { transfer, .. }) => Some(transfer),
            _ => None,
        });
        match shipped.filter(|it| it.stage() == StockTransferStage::Shipped) {
            Some(transfer) => {
                let report = PrintableReport::DeliveryNote(transfer.number.clone());
                cx.request(PRINT, Query::PrintReport { report });
            }
            None => cx.close(),
        }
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
            (PREVIOUS, Step::Items) if self.transfer.is_some() => self.step = Step::List,
            (PREVIOUS, _) => self.step = Step::Movement,
            (RECOUNT, _) => self.add_recounts(cx),
            (REVIEW, _) => self.review(cx),
            (COMMIT, _) => {
                if let Some(transfer) = &self.transfer {
                    return self.send_transfer(transfer.action.clone(), cx);
                }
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
            if self.movement == Movement::Receive {
                cells = cells.cell(SheetField::amount(row.cost_id(), label("stock-cost-of")));
            }
            if row.needs_lot() {
                cells = cells.cell(SheetField {
                    is_required: self.movement != Movement::Request,
                    ..SheetField::text(row.lot_id(), label("stock-lot-of")).without_scans()
                });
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
        let has_costs = self.movement == Movement::Receive;
        columns.extend(has_costs.then(|| TableColumn::right(model.localize("stock-cost"), 2.5)));
        columns.extend(has_lots.then(|| TableColumn::left(model.localize("stock-lot"), 2.0)));
        columns.push(TableColumn::right("", 1.0));
        PageTable::new(columns)
            .rows(rows)
            .when_empty(model.localize("stock-empty"))
    }

    fn review_table(&self, model: &Model, values: &FieldValues) -> PageTable {
        let rows = self.rows.iter().rev().map(|row| {
            let before = row.found.stock_milli.unwrap_or(0);
            let entered = row.milli(values).unwrap_or(0);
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

    fn list_blocks(&self, model: &Model) -> Vec<PageBlock> {
        let Some(list) = &self.list else {
            return vec![PageBlock::note(model.localize("looking"), Tone::Muted)];
        };
        if self.movement != Movement::Low {
            return self.picker.blocks(model, self.movement, list);
        }
        let rows = list.items.iter().map(|item| {
            TableRow::new()
                .cell(item.description.as_str())
                .cell(format_quantity(model, item.milli, Unit::Each))
                .cell(format_quantity(
                    model,
                    item.min_milli.unwrap_or(0),
                    Unit::Each,
                ))
        });
        let table = PageTable::new([
            TableColumn::left(model.localize("stock-item"), 5.0),
            TableColumn::right(model.localize("stock-on-hand"), 2.0),
            TableColumn::right(model.localize("stock-minimum"), 2.0),
        ]);
        vec![
            table
                .rows(rows)
                .when_empty(model.localize("stock-none-low"))
                .into(),
        ]
    }

    /// Returns the button that lists the items whose counts are in doubt, if there are any.
    fn recount_button(&self, model: &Model) -> Option<PageBlock> {
        let count = self.list.as_ref().map_or(0, |list| list.items.len());
        let label = localize_with_args(
            model.locale(),
            "stock-recount",
            &[("count", &count.to_string())],
        );
        (count > 0).then(|| PageBlock::Buttons(vec![SheetButton::new(RECOUNT, label)]))
    }
}

impl Sheet for StockSheet {
    fn page(&self, model: &Model, values: &FieldValues) -> Page {
        let text = |id| model.localize(id);
        let steps = ["prompt-type", "action-items", "stock-review"].map(text);
        let page =
            Page::new(text("action-stock")).steps(steps, (self.step as usize).saturating_sub(1));
        let (_, name, _, note, _) = MOVEMENTS[self.movement as usize];
        let name = match &self.transfer {
            Some(transfer) if self.step != Step::List => {
                format!("{}: {}", text(name), transfer.title)
            }
            _ => text(name).to_owned(),
        };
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
            Step::List => {
                let page = page
                    .subtitle(name)
                    .back(PREVIOUS)
                    .blocks(self.list_blocks(model));
                if self.movement == Movement::TransferIn {
                    page.scans()
                } else {
                    page
                }
            }
            Step::Items => {
                let is_listed = self
                    .transfer
                    .as_ref()
                    .is_some_and(|it| !it.lines.is_empty());
                let is_ready = (is_listed || !self.rows.is_empty()) && self.lookups.is_empty();
                let page = page
                    .subtitle(name)
                    .scans()
                    .back(PREVIOUS)
                    .block(ItemFinder::field(model))
                    .blocks(self.recount_button(model))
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
                page.subtitle(name)
                    .back(PREVIOUS)
                    .blocks(note)
                    .block(self.review_table(model, values))
                    .summary(summary)
                    .button(SheetButton::new(COMMIT, text("stock-commit")).primary())
            }
        }
    }

    fn handle(&mut self, event: SheetEvent<'_>, cx: &mut SheetContext<'_>) {
        if let (SheetEvent::Scanned(code), Step::List) = (&event, self.step) {
            let chosen = self.picker.scan(code, cx);
            return self.begin_transfer(chosen, cx);
        }
        if let Some(code) = self.finder.handle(&event, cx) {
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
            SheetEvent::Reply(LIST, QueryReply::StockList(list)) => self.list = Some(list),
            SheetEvent::Picked(id) if self.step == Step::List => {
                let list = self.list.as_ref();
                let chosen =
                    list.and_then(|list| TransferPicker::pick(id, self.movement, list, cx));
                self.begin_transfer(chosen, cx);
            }
            SheetEvent::Done(TRANSFER, events) => self.finish_transfer(events, cx),
            SheetEvent::Reply(PRINT, _) | SheetEvent::Failed(PRINT, _) => cx.close(),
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
