//! Deliveries, counts and adjustments of stock.
//!
//! Deliveries and adjustments are recorded as changes. A count is recorded as the quantity on the shelf,
//! together with the journal entries that this lane had seen, and the ledger works out its variance.

use catalog::{Item, ItemId};
use i18n::Note;
use model::{
    COUNT_LANES_MAX, Event, Refusal, ShelfCount, StockBooking, StockEvent, StockOperation,
    format_milli, truncate_text,
};
use money::{MILLI_MAX, Quantity, QuantityError, UnitCost};

use super::stock_review::{KnownStock, review_stock};
use super::transfers::review_transfer;
use crate::cart::barcodes::find_item;
use crate::cart::items::{self, FoundItem};
use crate::cart::kits;
use crate::input::parse_quantity;
use crate::session::employees::{Operator, require_reason};
use crate::{Context, Decision, Result};

pub(crate) struct StockArgs<'a> {
    pub code: &'a str,
    pub quantity: &'a str,
    pub lot: Option<&'a str>,
    pub cost: Option<&'a str>,
    pub is_confirmed: bool,
}

/// A quantity of an item that has stock of its own.
pub(super) struct StockedPart {
    pub item: Item,
    pub lot: Option<String>,
    pub quantity: Quantity,
}

/// Looks up an item that is stocked, either itself or through its components.
pub(super) fn find_stocked(code: &str, ctx: &Context<'_>) -> Result<FoundItem> {
    let found = find_item(code.trim(), ctx)?;
    let description = found.item.description.clone();
    if found.item.selling.fee {
        Err(Refusal::FeeStock { description })
    } else if !found.item.selling.choices.is_empty() {
        Err(Refusal::KitStock { description })
    } else {
        Ok(found)
    }
}

/// Returns the stock that `quantity` of an item consists of. For a kit, such as a case, that is the stock of its
/// components. `lot` applies to every part that is tracked by lot.
pub(super) fn stocked_parts(
    found: FoundItem,
    quantity: Quantity,
    ctx: &Context<'_>,
) -> Result<Vec<StockedPart>> {
    let FoundItem { item, marks, .. } = found;
    let lot_of = |part: &Item| {
        let by_lot = part.selling.by_lot || item.selling.by_lot;
        if by_lot { marks.lot.clone() } else { None }
    };

    if !item.selling.is_kit() {
        let lot = lot_of(&item);
        return Ok(vec![StockedPart {
            item,
            lot,
            quantity,
        }]);
    }

    let mut parts = Vec::new();
    for part in kits::flatten(&item, &item.selling.kit, ctx)? {
        let missing = || Refusal::UnknownCode {
            scanned: part.item.to_string(),
        };
        let stocked = ctx.reference.item(&part.item).ok_or_else(missing)?;
        let milli = part.milli.saturating_mul(quantity.milli()) / 1000;
        if !(1..=MILLI_MAX).contains(&milli) {
            let error = QuantityError::OutOfRange(format_milli(milli));
            return Err(Refusal::bad_quantity(error));
        }
        if !stocked.selling.fee {
            parts.push(StockedPart {
                lot: lot_of(&stocked),
                quantity: Quantity::from_milli(milli, stocked.sold_by),
                item: stocked,
            });
        }
    }

    Ok(parts)
}

/// Refuses a part that is tracked by lot but has none.
pub(super) fn require_lots(parts: &[StockedPart], code: &str) -> Result {
    let lacks_lot = |part: &&StockedPart| part.item.selling.by_lot && part.lot.is_none();
    parts.iter().find(lacks_lot).map_or(Ok(()), |part| {
        Err(Refusal::LotNeeded {
            scanned: code.to_owned(),
            description: part.item.description.clone(),
        })
    })
}

/// Divides the cost of `quantity` units among their parts by regular price, or by quantity if none has a price.
/// Returns each part's cost per unit.
fn part_costs(cost: UnitCost, quantity: Quantity, parts: &[StockedPart]) -> Vec<UnitCost> {
    let has_prices = parts.iter().any(|part| part.item.price.minor() > 0);
    let weight = |part: &StockedPart| {
        i128::from(if has_prices {
            part.item.price.minor()
        } else {
            1
        })
    };

    let weights = parts
        .iter()
        .map(|part| weight(part) * i128::from(part.quantity.milli()));
    let whole: i128 = weights.sum();
    let costs = parts
        .iter()
        .map(|part| weight(part) * i128::from(quantity.milli()));
    costs.map(|share| cost.mul_ratio(share, whole)).collect()
}

pub(super) fn on_hand_milli(item: &ItemId, lot: Option<&str>, ctx: &Context<'_>) -> Option<i64> {
    match lot {
        Some(lot) => ctx.queries.lot_milli(item, lot),
        None => ctx.queries.stock_milli(item),
    }
}

/// Returns the place in the books of goods that moved at a time.
pub(super) fn booking(moved: model::LocalTime, ctx: &Context<'_>) -> StockBooking {
    StockBooking {
        day: moved.business_day_starting_at(ctx.settings().day_starts_at_hour),
        moved_ms: (moved != ctx.now).then_some(moved.unix_ms),
        document: None,
    }
}

/// Records a delivery, a count or an adjustment of a scanned item, unless it looks like a mistake.
pub(crate) fn move_stock(
    operator: &Operator<'_>,
    args: &StockArgs<'_>,
    operation: &StockOperation,
    ctx: &Context<'_>,
) -> Decision {
    let events = decide_movement(operator, args, operation, ctx)?;
    require_confirmation(events, args.is_confirmed, ctx)
}

/// Refuses the events of a stock command that looks like a mistake, unless it is confirmed.
pub(crate) fn require_confirmation(
    events: Vec<Event>,
    is_confirmed: bool,
    ctx: &Context<'_>,
) -> Decision {
    if is_confirmed {
        return Ok(events);
    }

    match events
        .iter()
        .flat_map(|event| review(event, ctx))
        .reduce(Note::followed_by)
    {
        Some(question) => Err(Refusal::StockUnconfirmed {
            question: question.localize(ctx.locale()),
        }),
        None => Ok(events),
    }
}

fn review(event: &Event, ctx: &Context<'_>) -> Vec<Note> {
    let (id, operation, milli, cost, before_milli) = match event {
        Event::Stock(StockEvent::StockMoved {
            item,
            operation,
            milli,
            cost,
            before_milli,
            ..
        }) => (item, operation, *milli, *cost, before_milli),
        Event::Stock(StockEvent::StockCounted {
            item,
            count,
            before_milli,
            ..
        }) => (
            item,
            &StockOperation::Count,
            count.milli,
            None,
            before_milli,
        ),
        Event::Stock(StockEvent::TransferRecorded { transfer, .. }) => {
            return review_transfer(transfer, ctx);
        }
        _ => return Vec::new(),
    };

    let before = KnownStock {
        milli: *before_milli,
        cost: ctx.queries.stock_value(id).cost,
    };
    let item = ctx.reference.item(id);
    item.map_or_else(Vec::new, |item| {
        review_stock(&item, operation, milli, cost, before)
    })
}

fn decide_movement(
    operator: &Operator<'_>,
    args: &StockArgs<'_>,
    operation: &StockOperation,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(operation.permission(), ctx)?;

    let code = args.code.trim();
    let text = args.quantity.trim();
    let mut found = find_stocked(code, ctx)?;
    items::apply_lots(&mut [&mut found], code, args.lot, ctx)?;

    let currency = ctx.currency();
    let cost = args.cost.map(|cost| {
        if !operation.has_cost() {
            return Err(Refusal::BadCost);
        }
        UnitCost::parse(cost, currency).ok_or(Refusal::BadCost)
    });
    let cost = cost.transpose()?;
    if cost.is_none() && !operation.changes_stock() {
        return Err(Refusal::BadCost);
    }

    let trimmed = |reference: &Option<String>| {
        let text = reference.as_deref().map(str::trim);
        text.filter(|text| !text.is_empty()).map(truncate_text)
    };
    let (operation, sign, text) = match operation {
        StockOperation::Count => return count(operator, found, code, text, ctx),
        StockOperation::Receive { reference } => {
            let reference = trimmed(reference);
            (StockOperation::Receive { reference }, 1, text)
        }
        StockOperation::ReturnToSupplier { reference } => {
            let reference = trimmed(reference);
            (StockOperation::ReturnToSupplier { reference }, -1, text)
        }
        StockOperation::SupplierCredit { reference } => {
            let reference = trimmed(reference);
            (StockOperation::SupplierCredit { reference }, -1, text)
        }
        StockOperation::Adjust { reason } => {
            let reason = require_reason(reason)?;
            let (sign, text) = text.strip_prefix('-').map_or((1, text), |text| (-1, text));
            (StockOperation::Adjust { reason }, sign, text)
        }
    };

    let quantity = parse_quantity(text, found.item.sold_by)?;
    let parts = stocked_parts(found, quantity, ctx)?;
    require_lots(&parts, code)?;

    let costs = cost.map_or(Vec::new(), |cost| part_costs(cost, quantity, &parts));
    if !costs.iter().all(|cost| cost.is_valid()) {
        return Err(Refusal::BadCost);
    }

    let events = parts.into_iter().enumerate().map(|(at, part)| {
        Event::Stock(StockEvent::StockMoved {
            operation: operation.clone(),
            milli: part.quantity.milli() * sign,
            before_milli: on_hand_milli(&part.item.id, part.lot.as_deref(), ctx),
            cost: costs.get(at).copied(),
            booked: Some(Box::new(booking(ctx.now, ctx))),
            lot: part.lot,
            item: part.item.id,
            code: code.to_owned(),
            by: operator.id(),
            at: ctx.now,
        })
    });
    Ok(events.collect())
}

fn count(
    operator: &Operator<'_>,
    FoundItem { item, marks, .. }: FoundItem,
    code: &str,
    text: &str,
    ctx: &Context<'_>,
) -> Decision {
    if item.selling.is_kit() {
        let description = item.description;
        return Err(Refusal::KitStock { description });
    }

    let is_zero = text.contains('0') && text.chars().all(|c| matches!(c, '0' | '.'));
    let milli = if is_zero {
        0
    } else {
        parse_quantity(text, item.sold_by)?.milli()
    };

    let lot = if item.selling.by_lot { marks.lot } else { None };
    let mut seen = ctx.live.journal_ends();
    seen.truncate(COUNT_LANES_MAX);

    Ok(vec![Event::Stock(StockEvent::StockCounted {
        count: ShelfCount {
            milli,
            seen,
            replaces_ms: ctx.queries.latest_count_rank_ms(&item.id, lot.as_deref()),
            is_clock_in_doubt: ctx.live.is_date_uncertain(),
            taken: None,
        },
        before_milli: on_hand_milli(&item.id, lot.as_deref(), ctx),

        lot,
        item: item.id,
        code: code.to_owned(),
        by: operator.id(),
        at: ctx.now,
    })])
}
