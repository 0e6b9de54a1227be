//! Divides a warehouse's stock among stores, and requests the transfers.
//!
//! Each store gets enough to sell for the requested number of days, counting what it has and what is on its
//! way. If the warehouse has too little, the stores with the fewest days of supply are served first, until all
//! stores that get anything would run out at about the same time.

use std::collections::{BTreeMap, BTreeSet};

use admin::{Access, Actor};
use catalog::{ItemId, RecordId};
use ledger::StoreId;
use model::{ChainStore, StockTransfer, StockTransferLine, StockTransferStage, StockTransferStep};
use money::{MILLI_MAX, Quantity, Unit};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use wire::HqTopic;

use super::create_transfer;
use crate::access::require_access;
use crate::sql::{Cbor, Tx, params};
use crate::store_records::copies_of;
use crate::{HeadOffice, Result, bail};

const DAYS_MAX: u32 = 365;
/// The maximum number of lines that one allocation creates.
const LINES_MAX: usize = 50_000;
/// The search for an equal supply works in fractions of a day of this size.
const STEPS_PER_DAY: i64 = 1 << 20;

#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AllocationRequest {
    /// The name or id of the store whose stock is divided.
    pub warehouse: String,
    /// The days of supply that each store should have afterward, from 1 to 365.
    pub days: u32,
    /// The names or ids of the stores to supply. The default is all stores.
    #[serde(default)]
    pub stores: Vec<String>,
    /// The item numbers to allocate. The default is everything that the warehouse has.
    #[serde(default)]
    pub items: BTreeSet<ItemId>,
    /// Whether to return the transfers without creating them.
    #[serde(default)]
    pub dry_run: bool,
}

/// One store's need for an item, in thousandths of a unit.
#[derive(Clone, Copy)]
struct StoreSupply {
    /// The stock on hand and on its way.
    milli: i64,
    daily_milli: i64,
}

impl StoreSupply {
    /// Returns the whole units that make the supply last for `steps` fractions of a day.
    fn units_for(self, steps: i64) -> i64 {
        let wanted = i128::from(self.daily_milli) * i128::from(steps) / i128::from(STEPS_PER_DAY);
        let units = (wanted - i128::from(self.milli) + 999) / 1000;
        i64::try_from(units.max(0))
            .unwrap_or(i64::MAX)
            .min(MILLI_MAX / 1000)
    }
}

/// Divides up to `available` whole units, and returns each store's units.
fn divide(available: i64, stores: &[StoreSupply], days: u32) -> Vec<i64> {
    let units = |steps| stores.iter().map(move |store| store.units_for(steps));
    let mut fits = 0;
    let mut exceeds = i64::from(days) * STEPS_PER_DAY;
    if units(exceeds).sum::<i64>() <= available {
        return units(exceeds).collect();
    }
    while fits + 1 < exceeds {
        let middle = fits.midpoint(exceeds);
        if units(middle).sum::<i64>() <= available {
            fits = middle;
        } else {
            exceeds = middle;
        }
    }
    // The remainder goes to the stores that tie for the next unit.
    let mut left = available - units(fits).sum::<i64>();
    debug_assert!(left >= 0, "the stores get no more than the warehouse has");
    let shares = units(fits).zip(units(exceeds)).map(|(share, next)| {
        let extra = (next - share).min(left);
        left -= extra;
        share + extra
    });
    shares.collect()
}

fn find_store(stores: &[ChainStore], text: &str) -> Result<ChainStore> {
    let wanted = text.trim().to_lowercase();
    let is_named =
        |one: &&ChainStore| one.name.to_lowercase() == wanted || one.store.to_string() == wanted;
    match Vec::from_iter(stores.iter().filter(is_named))[..] {
        [store] => Ok(store.clone()),
        [] => bail!(
            NotFound,
            "there is no store '{text}': `lanemesh hq status` lists the stores"
        ),
        _ => bail!(
            Invalid,
            "several stores are named '{text}': give the store's id instead"
        ),
    }
}

/// Returns how the open transfers will change each store's stock of each item, in thousandths.
fn pending_changes(tx: &Tx<'_>) -> Result<BTreeMap<(StoreId, ItemId), i64>> {
    let sql = "SELECT document FROM stock_transfer WHERE is_open = 1 AND is_sender = 1";
    let mut changes = BTreeMap::new();
    for transfer in tx.decode::<StockTransfer>(sql, params![])? {
        let is_unshipped = transfer.stage() == StockTransferStage::Requested;
        for line in transfer.lines() {
            let milli = line.quantity.milli();
            *changes
                .entry((transfer.to.store, line.item.clone()))
                .or_default() += milli;
            if is_unshipped {
                *changes
                    .entry((transfer.from.store, line.item.clone()))
                    .or_default() -= milli;
            }
        }
    }
    Ok(changes)
}

/// Returns the lines for each store.
fn allocate(
    tx: &Tx<'_>,
    request: &AllocationRequest,
    warehouse: StoreId,
    stores: &BTreeMap<StoreId, ChainStore>,
) -> Result<BTreeMap<StoreId, Vec<StockTransferLine>>> {
    let pending = pending_changes(tx)?;
    let pending = |store, item: &ItemId| pending.get(&(store, item.clone())).copied().unwrap_or(0);

    let sql =
        "SELECT item, unit, milli FROM stock_level WHERE store = $1 AND milli > 0 ORDER BY item";
    let mut stocked: Vec<(ItemId, Unit, i64)> =
        tx.query(sql, params![warehouse], |(item, Cbor(unit), milli)| {
            (ItemId(item), unit, milli)
        })?;
    let is_named = |item: &ItemId| {
        request
            .items
            .iter()
            .any(|it| it == item || it.0 == item.number())
    };
    stocked.retain(|(item, ..)| request.items.is_empty() || is_named(item));

    let mut lines = BTreeMap::<_, Vec<_>>::new();
    let mut count = 0;
    for (item, unit, milli) in stocked {
        let sql = "SELECT store, milli, daily_milli FROM stock_level WHERE item = $1 AND unit = $2";
        let copies = copies_of(tx, &item)?;
        let levels = copies.iter().map(|id| params![id.0, Cbor(unit)]);

        let mut selling = BTreeMap::new();
        for (store, milli, daily_milli) in tx.fetch_each::<(StoreId, i64, i64)>(sql, levels)? {
            let supply = selling.entry(store).or_insert(StoreSupply {
                milli: 0,
                daily_milli: 0,
            });
            supply.milli = supply.milli.saturating_add(milli.max(0));
            supply.daily_milli = supply.daily_milli.saturating_add(daily_milli);
        }
        selling.retain(|store, supply| stores.contains_key(store) && supply.daily_milli > 0);
        for (store, supply) in &mut selling {
            let moving = copies.iter().map(|id| pending(*store, id));
            supply.milli = moving.fold(supply.milli, i64::saturating_add).max(0);
        }

        // Items that are still on their way to the warehouse cannot be shipped yet.
        let outgoing = pending(warehouse, &item).min(0);
        let available = milli.saturating_add(outgoing).max(0) / 1000;

        let (selling, supplies): (Vec<StoreId>, Vec<StoreSupply>) = selling.into_iter().unzip();
        let shares = divide(available, &supplies, request.days);
        for (store, units) in std::iter::zip(selling, shares).filter(|(_, units)| *units > 0) {
            count += 1;
            lines.entry(store).or_default().push(StockTransferLine {
                item: item.clone(),
                lot: None,
                quantity: Quantity::from_milli(units * 1000, unit),
                cost: None,
                age_min: None,
                barcodes: Vec::new(),
                description: None,
            });
        }

        if count > LINES_MAX {
            bail!(
                Invalid,
                "the allocation has more than {LINES_MAX} lines: name fewer stores or items"
            );
        }
    }
    Ok(lines)
}

fn plan(tx: &Tx<'_>, request: &AllocationRequest, now_ms: u64) -> Result<Vec<StockTransfer>> {
    let sql = "SELECT store, name FROM store WHERE revoked_ms = 0";
    let all = tx.query(sql, params![], |(store, name)| ChainStore { store, name })?;
    let warehouse = find_store(&all, &request.warehouse)?;
    let named = request.stores.iter().map(|name| find_store(&all, name));
    let named: Vec<ChainStore> = named.collect::<Result<_>>()?;
    let stores = if named.is_empty() { all } else { named };
    let mut stores = BTreeMap::from_iter(stores.into_iter().map(|one| (one.store, one)));
    stores.remove(&warehouse.store);
    let sql = "SELECT count(*) FROM stock_transfer WHERE store = $1";
    let known: usize = tx.fetch_one(sql, params![warehouse.store])?;
    let mut transfers = Vec::new();
    for (store, lines) in allocate(tx, request, warehouse.store, &stores)? {
        for lines in lines.chunks(StockTransfer::LINES_MAX) {
            let number = format!(
                "A-{}-{:04}",
                warehouse.store.mark(),
                known + transfers.len() + 1
            );

            transfers.push(StockTransfer {
                requested: Some(StockTransferStep {
                    at_ms: now_ms,
                    lines: lines.to_vec(),
                }),
                ..StockTransfer::new(number, warehouse.clone(), stores[&store].clone())
            });
        }
    }
    Ok(transfers)
}

impl HeadOffice {
    /// Divides a warehouse's stock and returns the requested transfers. Open transfers count as supply, so
    /// repeating an allocation requests nothing more.
    pub async fn allocate_stock(
        &self,
        request: AllocationRequest,
        actor: &Actor,
        now_ms: u64,
    ) -> Result<Vec<StockTransfer>> {
        require_access(actor, Access::ALLOCATION)?;

        if !(1..=DAYS_MAX).contains(&request.days) {
            bail!(
                Invalid,
                "the days of supply must be between 1 and {DAYS_MAX}"
            );
        }
        let is_dry_run = request.dry_run;
        // Planning reads every level of the warehouse, which must not hold up uploads.
        let transfers = self.read(move |tx| plan(tx, &request, now_ms)).await?;
        if is_dry_run || transfers.is_empty() {
            return Ok(transfers);
        }

        let detail = format!(
            "{} transfers from {}",
            transfers.len(),
            transfers[0].from.name
        );
        let actor = actor.clone();
        let create = move |tx: &Tx<'_>| {
            for transfer in &transfers {
                // Two allocations that were planned at the same time start with the same number.
                if create_transfer(tx, transfer, true)? != 2 {
                    bail!(
                        Conflict,
                        "the warehouse's transfers changed during the allocation: try again"
                    );
                }
                for store in [transfer.from.store, transfer.to.store] {
                    tx.signal(store, HqTopic::Stock)?;
                }
            }
            tx.audit(&actor.name, "allocate", &detail, now_ms)?;
            Ok(transfers.clone())
        };
        self.write(create).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shortage_leaves_the_stores_with_equal_days_of_supply() {
        let check = |available, stores: &[(i64, i64)], expected: &[i64]| {
            let stores = stores.iter().map(|(units, daily)| StoreSupply {
                milli: units * 1000,
                daily_milli: daily * 1000,
            });
            assert_eq!(divide(available, &Vec::from_iter(stores), 10), expected);
        };
        check(1000, &[(20, 10), (0, 5), (90, 1)], &[80, 50, 0]);
        check(70, &[(20, 10), (0, 5), (90, 1)], &[40, 30, 0]);
        check(3, &[(0, 1), (0, 1)], &[2, 1]);
        check(0, &[(0, 1)], &[0]);
    }
}
