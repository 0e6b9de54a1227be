//! The first step of a transfer: choosing the other store, a request to ship, or a shipment to receive.

use api::{PrintableReport, Query, StockList};
use model::{
    ChainStore, DeliveryNoteScans, Refusal, StockTransfer, StockTransferAction, StockTransferLine,
    StockTransferStage,
};

use super::{Movement, PRINT, refuse};
use crate::message::Sound;
use crate::sheet::{PageBlock, PageTable, SheetContext, TableCell, TableColumn, TableRow, Tone};
use crate::state::Model;
use crate::texts::localize_with_args;

const STORE_PREFIX: &str = "store-";
const TRANSFER_PREFIX: &str = "transfer-";
const NOTE_PREFIX: &str = "note-";

/// The step that the user has chosen to take.
#[derive(Clone)]
pub(super) struct ChosenTransfer {
    pub action: StockTransferAction,
    /// The other store, and the transfer's number if it has one.
    pub title: String,
    /// The lines that were requested or shipped.
    pub lines: Vec<StockTransferLine>,
}

impl ChosenTransfer {
    fn existing(
        action: StockTransferAction,
        transfer: &StockTransfer,
        partner: &ChainStore,
    ) -> ChosenTransfer {
        ChosenTransfer {
            action,
            title: format!("{} ({})", partner.name, transfer.number),
            lines: transfer.lines().to_vec(),
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct TransferPicker {
    scans: DeliveryNoteScans,
    codes: Vec<String>,
}

/// Returns a heading and a table, or nothing if there are no rows.
fn section(model: &Model, heading: &'static str, rows: Vec<TableRow>) -> Vec<PageBlock> {
    if rows.is_empty() {
        return Vec::new();
    }
    let table = PageTable::new([TableColumn::left("", 5.0), TableColumn::right("", 2.0)]);
    vec![
        PageBlock::heading(model.localize(heading)),
        table.rows(rows).into(),
    ]
}

impl TransferPicker {
    pub fn blocks(&self, model: &Model, movement: Movement, list: &StockList) -> Vec<PageBlock> {
        let is_outgoing = movement == Movement::TransferOut;
        let transfers = |stage, prefix: Option<&str>| {
            let all = if is_outgoing {
                &list.outgoing
            } else {
                &list.incoming
            };
            let rows = all.iter().filter(|one| one.stage() == stage).map(|one| {
                let count = one.lines().len().to_string();
                let partner = if is_outgoing { &one.to } else { &one.from };
                let row = prefix.map_or_else(TableRow::new, |it| {
                    TableRow::pickable(format!("{it}{}", one.number))
                });
                row.cell(TableCell::with_detail(
                    partner.name.as_str(),
                    one.number.as_str(),
                ))
                .cell(localize_with_args(
                    model.locale(),
                    "stock-rows",
                    &[("count", &count)],
                ))
            });
            Vec::from_iter(rows)
        };
        let stores = (1..).zip(&list.stores).map(|(number, store)| {
            TableRow::pickable(format!("{STORE_PREFIX}{number}"))
                .cell(store.name.as_str())
                .cell("")
        });
        let requested = StockTransferStage::Requested;
        let shipped = StockTransferStage::Shipped;
        let mut blocks = match movement {
            Movement::TransferIn => vec![
                vec![self.scan_prompt(model)],
                section(
                    model,
                    "stock-arriving",
                    transfers(shipped, Some(TRANSFER_PREFIX)),
                ),
            ],
            Movement::TransferOut => vec![
                section(
                    model,
                    "stock-requests",
                    transfers(requested, Some(TRANSFER_PREFIX)),
                ),
                section(
                    model,
                    "stock-in-transit",
                    transfers(shipped, Some(NOTE_PREFIX)),
                ),
                section(model, "stock-to-store", stores.collect()),
            ],
            _ => vec![
                section(model, "stock-requested", transfers(requested, None)),
                section(model, "stock-from-store", stores.collect()),
            ],
        }
        .concat();
        if movement != Movement::TransferIn && list.stores.is_empty() {
            blocks.push(PageBlock::note(
                model.localize("stock-no-stores"),
                Tone::Muted,
            ));
        }
        blocks
    }

    fn scan_prompt(&self, model: &Model) -> PageBlock {
        let (count, total) = self.scans.progress();
        if count == 0 {
            return PageBlock::note(model.localize("stock-scan-note"), Tone::Muted);
        }
        let count = count.to_string();
        let total = total.to_string();
        let arguments = [("count", count.as_str()), ("total", total.as_str())];
        let text = localize_with_args(model.locale(), "stock-scan-next", &arguments);
        PageBlock::note(text, Tone::Warning)
    }

    /// Handles a touch on a row. A shipment that is in transit has its delivery note printed again.
    pub fn pick(
        id: &str,
        movement: Movement,
        list: &StockList,
        cx: &mut SheetContext<'_>,
    ) -> Option<ChosenTransfer> {
        if let Some(number) = id.strip_prefix(NOTE_PREFIX) {
            let report = PrintableReport::DeliveryNote(number.to_owned());
            cx.request(PRINT, Query::PrintReport { report });
            return None;
        }
        if let Some(number) = id.strip_prefix(TRANSFER_PREFIX) {
            let mut all = list.outgoing.iter().chain(&list.incoming);
            let transfer = all.find(|one| one.number == number)?;
            let number = number.to_owned();
            let (action, partner) = match movement {
                Movement::TransferOut => (StockTransferAction::Fulfill { number }, &transfer.to),
                _ => (StockTransferAction::Receive { number }, &transfer.from),
            };
            return Some(ChosenTransfer::existing(action, transfer, partner));
        }
        let number: usize = id.strip_prefix(STORE_PREFIX)?.parse().ok()?;
        let store = list.stores.get(number.checked_sub(1)?)?;
        let id = store.store.to_string();
        Some(ChosenTransfer {
            action: match movement {
                Movement::TransferOut => StockTransferAction::Ship { to: id },
                _ => StockTransferAction::Request { from: id },
            },
            title: store.name.clone(),
            lines: Vec::new(),
        })
    }

    /// Handles a scan of a delivery note. Returns its shipment once all of its codes have been read.
    pub fn scan(&mut self, code: &str, cx: &mut SheetContext<'_>) -> Option<ChosenTransfer> {
        if !self.scans.add(code) {
            refuse(&Refusal::BadDeliveryNote, cx);
            return None;
        }
        let (count, total) = self.scans.progress();
        if count == 1 {
            self.codes.clear();
        }
        self.codes.retain(|known| known != code);
        self.codes.push(code.to_owned());
        cx.play(Sound::Sold);
        if count < total {
            return None;
        }
        let TransferPicker { scans, codes } = std::mem::take(self);
        let Some(transfer) = scans.transfer() else {
            refuse(&Refusal::BadDeliveryNote, cx);
            return None;
        };
        let action = StockTransferAction::ReceiveNote { codes };
        Some(ChosenTransfer::existing(action, &transfer, &transfer.from))
    }
}
