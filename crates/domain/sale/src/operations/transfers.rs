//! Requests, ships and receives transfers of stock between stores. No step needs head office to be reachable.

use std::collections::BTreeMap;

use catalog::{ItemId, Permission, RecordId};
use i18n::Note;
use model::StockTransferStage::{self, Received, Requested, Shipped};
use model::{
    ChainStore, DeliveryNoteScans, EnteredStockLine, Event, Refusal, StockEvent, StockOperation,
    StockTransfer, StockTransferAction, StockTransferLine, StockTransferStep, StockValue,
    format_milli, truncate_text,
};

use super::stock::{find_stocked, on_hand_milli, require_lots, stocked_parts};
use super::stock_review::{KnownStock, review_stock};
use crate::cart::kits;
use crate::cart::scan::check_not_recalled;
use crate::input::{parse_number, parse_quantity};
use crate::session::employees::Operator;
use crate::{Context, Decision, Result};

pub(crate) fn decide_numbered(
    serial: &str,
    operator: &Operator<'_>,
    action: &StockTransferAction,
    entered: Option<&[EnteredStockLine]>,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::TransferStock, ctx)?;

    let own = ChainStore {
        store: ctx.store,
        name: truncate_text(&ctx.settings().store_name),
    };
    let mark = ctx.store.mark();
    let lane = ctx.lane_number;
    let number = format!("T-{mark}-{lane}-{serial}");

    let (mut transfer, stage) = match action {
        StockTransferAction::Request { from } => (
            StockTransfer::new(number, find_store(from, ctx)?, own),
            Requested,
        ),
        StockTransferAction::Ship { to } => (
            StockTransfer::new(number, own, find_store(to, ctx)?),
            Shipped,
        ),
        StockTransferAction::Fulfill { number } => (waiting(number, Requested, ctx)?, Shipped),
        StockTransferAction::Receive { number } => (waiting(number, Shipped, ctx)?, Received),
        StockTransferAction::ReceiveNote { codes } => (read_note(codes, ctx)?, Received),
    };

    let mut lines = match entered {
        Some(entered) => parse_lines(entered, &transfer, stage, ctx)?,
        None if stage == Shipped => parse_lines(&as_entered(&transfer), &transfer, stage, ctx)?,
        None => transfer.lines().to_vec(),
    };
    let is_new = transfer.requested.is_none() && transfer.shipped.is_none();
    if (is_new && lines.is_empty()) || lines.len() > StockTransfer::LINES_MAX {
        return Err(Refusal::TransferLines);
    }

    for line in &mut lines {
        let stock = ctx.queries.stock_value(&line.item);
        let milli = line.quantity.milli();
        let minor = stock.value_of(-milli).unwrap_or(0).saturating_neg();
        let cost = StockValue {
            milli,
            minor,
            ..stock
        }
        .average();
        line.cost = if stage == Shipped { cost } else { None };

        let item = if stage == Shipped {
            ctx.reference.current_item(&line.item)
        } else {
            None
        };
        line.age_min = item.as_ref().and_then(|it| it.age_min);
        line.description = item.as_ref().map(|it| {
            let name = it.description.chars();
            name.take(StockTransferLine::DESCRIPTION_CHARS_MAX)
                .collect()
        });

        let codes = item.into_iter().flat_map(|it| it.codes).rev();
        let barcodes = codes.filter(catalog::ItemCode::is_universal);
        line.barcodes = barcodes.take(StockTransferLine::BARCODES_MAX).collect();
    }

    let at_ms = ctx.now.unix_ms;
    let step = match stage {
        Requested => &mut transfer.requested,
        Received => &mut transfer.received,
        Shipped | StockTransferStage::Declined => &mut transfer.shipped,
    };
    *step = Some(StockTransferStep { at_ms, lines });
    transfer.validate().map_err(|_| Refusal::TransferLines)?;

    let event = Event::Stock(StockEvent::TransferRecorded {
        transfer: Box::new(transfer),
        is_new,
        currency: ctx.currency(),

        by: operator.id(),
        at: ctx.now,
    });
    Ok(vec![event])
}

/// Reviews the latest step of a transfer. A shipment is a delivery in reverse, and what arrives beyond it is a find.
pub(super) fn review_transfer(transfer: &StockTransfer, ctx: &Context<'_>) -> Vec<Note> {
    let mut changes = BTreeMap::<_, i64>::new();
    let mut add = |lines: &[StockTransferLine], sign: i64| {
        for line in lines {
            let change = changes
                .entry((line.item.clone(), line.lot.clone()))
                .or_default();
            *change += sign * line.quantity.milli();
        }
    };
    add(transfer.shipped_lines(), -1);

    let mut operation = StockOperation::Receive { reference: None };
    if let Some(received) = &transfer.received {
        add(&received.lines, 1);
        changes.retain(|_, milli| *milli > 0);
        operation = StockOperation::Adjust {
            reason: String::new(),
        };
    }

    let mut notes = Vec::new();
    for ((id, lot), milli) in changes {
        if let Some(item) = ctx.reference.current_item(&id) {
            let before = KnownStock {
                milli: on_hand_milli(&item.id, lot.as_deref(), ctx),
                cost: None,
            };
            notes.extend(review_stock(&item, &operation, milli, None, before));
        }
    }
    notes
}

/// Finds another store of the chain by its id, or by its name if no other store has the same one.
fn find_store(text: &str, ctx: &Context<'_>) -> Result<ChainStore> {
    let wanted = text.trim().to_lowercase();
    if wanted.is_empty() {
        return Err(Refusal::TransferStoreNeeded);
    }
    let mut stores = ctx.queries.chain_stores();
    stores.retain(|one| one.name.to_lowercase() == wanted || one.store.to_string() == wanted);
    if stores.len() == 1 {
        return Ok(stores.remove(0));
    }
    Err(Refusal::UnknownStore {
        store: truncate_text(text.trim()),
    })
}

/// Returns a transfer that is at `stage`, and waits for this store to take the next step.
fn waiting(number: &str, stage: StockTransferStage, ctx: &Context<'_>) -> Result<StockTransfer> {
    let number = truncate_text(number.trim()).to_ascii_uppercase();
    let is_shipping = stage == Requested;
    let known = ctx.queries.transfer_by_number(&number);
    match known.filter(|known| (known.from.store == ctx.store) == is_shipping) {
        Some(known) if known.stage() == stage => Ok(known),
        Some(known) if known.stage() != Requested => Err(Refusal::TransferDone { number }),
        _ => Err(Refusal::UnknownTransfer { number }),
    }
}

fn read_note(codes: &[String], ctx: &Context<'_>) -> Result<StockTransfer> {
    let mut scans = DeliveryNoteScans::default();
    if !codes.iter().all(|code| scans.add(code)) {
        return Err(Refusal::BadDeliveryNote);
    }
    let note = scans.transfer().ok_or(Refusal::BadDeliveryNote)?;

    if note.to.store != ctx.store {
        return Err(Refusal::TransferForOtherStore {
            number: note.number,
            store: note.to.name,
        });
    }

    let known = ctx.queries.transfer_by_number(&note.number);
    if known.is_some_and(|known| known.from.store != note.from.store) {
        return Err(Refusal::BadDeliveryNote);
    }

    // The copy that came through head office is authoritative, because anyone can print a QR code.
    match waiting(&note.number, Shipped, ctx) {
        Err(Refusal::UnknownTransfer { .. }) => Ok(note),
        known => known,
    }
}

fn as_entered(transfer: &StockTransfer) -> Vec<EnteredStockLine> {
    let lines = transfer.lines().iter().map(|line| EnteredStockLine {
        code: line.item.exact_code(),
        quantity: format_milli(line.quantity.milli()),
        lot: line.lot.clone(),
    });
    lines.collect()
}

fn parse_lines(
    entered: &[EnteredStockLine],
    transfer: &StockTransfer,
    stage: StockTransferStage,
    ctx: &Context<'_>,
) -> Result<Vec<StockTransferLine>> {
    if entered.len() > StockTransfer::LINES_MAX {
        return Err(Refusal::TransferLines);
    }

    let mut lines = Vec::new();
    for EnteredStockLine {
        code,
        quantity,
        lot,
    } in entered
    {
        // A shipped item can be received even if it is not in this store's catalog yet.
        let is_meant =
            |id: &ItemId| [&id.exact_code(), &id.0, id.number()].contains(&code.as_str());
        let mut shipped = transfer.shipped_lines().iter();
        if let Some(line) = shipped.find(|line| is_meant(&line.item) && line.lot == *lot) {
            let quantity = parse_quantity(quantity, line.quantity.unit())?;
            lines.push(StockTransferLine {
                quantity,
                ..line.clone()
            });
            continue;
        }

        let mut found = find_stocked(code, ctx)?;
        if found.marks.lot.is_none()
            && let Some(lot) = lot
        {
            found.marks.lot = Some(parse_number(lot)?);
        }

        // The recall may be this store's own, and the receiver would then sell the goods.
        if stage == Shipped {
            check_not_recalled(&found, ctx)?;
            for part in kits::nested_parts([&found].into_iter(), ctx)? {
                check_not_recalled(&part, ctx)?;
            }
        }

        let quantity = parse_quantity(quantity, found.item.sold_by)?;
        let parts = stocked_parts(found, quantity, ctx)?;
        // The sender chooses the lots.
        if stage != Requested {
            require_lots(&parts, code)?;
        }

        // The sender may have its own item for the same goods.
        let as_shipped = |own: ItemId| {
            let mut shipped = transfer.shipped_lines().iter().map(|line| &line.item);
            let same = shipped.find(|id| {
                ctx.reference
                    .current_item(id)
                    .is_some_and(|it| it.id == own)
            });
            same.cloned().unwrap_or(own)
        };
        lines.extend(parts.into_iter().map(|part| StockTransferLine {
            item: as_shipped(part.item.id),
            lot: part.lot,
            quantity: part.quantity,
            cost: None,
            age_min: None,
            barcodes: Vec::new(),
            description: None,
        }));
    }

    Ok(lines)
}
