//! Brings the records that one store has created to others: to a whole scope when an operator adopts one, and to the
//! receiver of a transfer.

use std::collections::{BTreeMap, BTreeSet};

use admin::AdminState;
use catalog::{
    Item, ItemId, Layer, LayerWrite, Recall, RecallIssuer, Record, RecordId, RecordKey,
    RecordSection, RecordWrite, Reference, TaxId,
};
use ledger::{LaneId, StoreId};
use model::{Receipt, StockTransfer};
use money::UnitCost;

use super::log::{PublicationLock, PublicationPurpose};
use super::plan::PublishedChange;
use super::records::indexable_key;
use super::scopes::PublishScope;
use super::slots::{self, OwnWrite, ScopedWrite, Standing};
use super::state::ScopeState;
use super::vat::changes_general_vat;
use crate::keyring::Keyring;
use crate::sql::{Cbor, Tx, params};
use crate::{HeadOffice, HqError, Result, bail};

/// The author of the publications that accompany a transfer.
const TRANSFER_AUTHOR: &str = "transfer";
/// The largest difference in price at which a shipment joins an item with its barcode. Beyond it, one store may be
/// selling a whole pack under the barcode of one piece.
const SAME_CODE_PERCENT_MAX: i128 = 200;
/// The same if the two also have different names.
const OTHER_NAME_PERCENT_MAX: i128 = 50;
/// The same for an item that only has the shipment's number and name.
const SAME_NAME_PERCENT_MAX: i128 = 25;

/// Returns the department and the tax without which a store cannot sell an item. The general tax is each store's own,
/// unless the item `keeps_vat`. Any other that the store has set up gets an id that is unique in the chain, also in `item`.
/// A kit takes on the minimum age of its components, which may have one only in its own store.
fn prerequisites(item: &mut Item, source: &ScopeState<'_>, keeps_vat: bool) -> Result<Vec<Record>> {
    item.age_min = age_with_components(item, source);

    let mut records = Vec::from_iter(source.department(&item.department).map(Record::Department));
    let Some(mut tax) = source.tax(&item.tax) else {
        return Ok(records);
    };

    if tax.id.0 == TaxId::STANDARD && !keeps_vat {
        return Ok(records);
    }

    // A store that joins with its general tax under another id gets a copy of it as its standard tax.
    let own = source.general_tax_candidates()?;
    let is_copied = own.contains(&tax) && admin::twin_of(&tax, &own).is_some();
    let is_only_tax = catalog::general_tax(&own) == Some(&tax)
        && !source.is_published(RecordSection::Taxes, &tax.id.0);
    let is_general = tax.id.0 == TaxId::STANDARD || is_copied || is_only_tax;
    if is_general && !keeps_vat {
        item.tax = TaxId::STANDARD.into();
        return Ok(records);
    }

    // The source may have chosen its own rate for a tax that it has from a third store.
    if tax.id.at_home().is_some()
        && let Some(Record::Tax(sent)) = source.sent_tax(&tax.id)?
    {
        tax = sent;
    } else if let Some(store) = source.sample
        && own.contains(&tax)
    {
        // Under its plain name, another store would take it for its own general tax.
        if is_general {
            tax.name = tax.name_with_rate();
        }

        tax.id = tax.id.of_store(store.tag());
        item.tax = tax.id.clone();
    }

    records.push(Record::Tax(tax));
    Ok(records)
}

/// Returns the highest minimum age of an item and of its components at any depth.
fn age_with_components(item: &Item, source: &dyn Reference) -> Option<u8> {
    let mut age_min = item.age_min;
    let mut waiting = item.selling.kit.clone();
    let mut seen = BTreeSet::new();

    while let Some(part) = waiting.pop() {
        if seen.insert(part.item.clone())
            && let Some(component) = source.current_item(&part.item)
        {
            age_min = age_min.max(component.age_min);
            waiting.extend(component.selling.kit);
        }
    }
    age_min
}

/// Returns the items that are sold with an item, as part of it or in its place, at any depth.
fn companions(item: &Item, source: &ScopeState<'_>) -> Vec<Item> {
    let needs =
        |it: &Item| Vec::from_iter(it.selling.companions().chain(it.replacement()).cloned());

    let mut found = Vec::new();
    let mut waiting = needs(item);
    let mut seen = BTreeSet::from([item.id.clone()]);
    while let Some(id) = waiting.pop() {
        if seen.insert(id.clone())
            && let Some(companion) = source.item(&id)
        {
            waiting.extend(needs(&companion));
            found.push(companion);
        }
    }
    found
}

/// Returns the other variants of an item's product that its store sells, and that `target` does not have yet.
fn other_variants(item: &Item, source: &ScopeState<'_>, target: &ScopeState<'_>) -> Vec<Item> {
    let Some(product) = item.product() else {
        return Vec::new();
    };

    let mut variants = Vec::new();
    source.each_item(&mut |other| {
        if other.product() == Some(product) && other.id != item.id && !other.archived {
            variants.push(other.clone());
        }
    });

    variants.retain(|it| is_adoptable(&it.id, source, target));
    variants
}

/// Returns whether `source` has created an item, and `target` does not have it in full yet.
fn is_adoptable(id: &ItemId, source: &ScopeState<'_>, target: &ScopeState<'_>) -> bool {
    let is_own = source.sample.is_some_and(|store| store.tag().owns(id));
    let is_adopted = target.is_chains_item(id) && target.has_published(id, Record::CODES);

    is_own && !is_adopted
}

/// Returns the writes that adopt an item with the rest of its product, and with whatever they need.
fn item_adoption(
    item: Item,
    source: &ScopeState<'_>,
    target: &ScopeState<'_>,
) -> Result<Vec<RecordWrite>> {
    let variants = other_variants(&item, source, target);
    let keeps_vat = changes_general_vat(source, target)?;

    let mut needed = Vec::new();
    let mut adopted = Vec::new();
    for mut item in std::iter::once(item).chain(variants) {
        needed.extend(prerequisites(&mut item, source, keeps_vat)?);
        let mut companions = companions(&item, source);
        companions.retain(|it| it.id.is_from_a_store() || !target.is_chains_item(&it.id));

        for mut companion in companions {
            needed.extend(prerequisites(&mut companion, source, keeps_vat)?);

            // Stores merge only the chain's items, and later changes reach only those.
            if !companion.archived && is_adoptable(&companion.id, source, target) {
                adopted.push(Record::Item(companion));
            } else {
                needed.push(Record::Item(companion));
            }
        }

        let photo = source.find(RecordSection::Photos, &item.id.0);
        adopted.push(Record::Item(item));
        adopted.extend(photo);
    }

    target.check()?;

    // One variant can be a part of another, such as a can of its six-pack.
    let mut needed = BTreeMap::from_iter(needed.into_iter().map(|it| (it.key(), it)));
    for record in &adopted {
        needed.remove(&record.key());
    }

    let implied = needed
        .into_values()
        .map(|it| RecordWrite::Implied(Box::new(it)));
    let adopted = BTreeMap::from_iter(adopted.into_iter().map(|it| (it.key(), it)));
    let adopted = adopted.into_values().map(RecordWrite::from);
    Ok(implied.chain(adopted).collect())
}

/// Items that arrive in a store from another one.
#[derive(Clone)]
pub(crate) struct Arrival {
    pub from: StoreId,
    pub to: StoreId,
    pub items: Vec<ItemId>,
    /// The items that a customer may return, with the cost at which they were sold. A transfer has its own costs.
    pub sold: BTreeMap<ItemId, Option<UnitCost>>,
}

impl Arrival {
    /// Returns the items of a receipt that another store has looked up.
    pub fn of_receipt(receipt: &Receipt, from: StoreId, to: StoreId) -> Arrival {
        let mut sold = BTreeMap::new();
        for line in receipt
            .lines
            .iter()
            .filter(|it| it.detail.returned.is_none())
        {
            let costs = receipt.line_costs(line.number);
            for (part, moved) in line.stock_moves().into_iter().enumerate() {
                let booked = costs
                    .get(part)
                    .copied()
                    .flatten()
                    .zip(i64::try_from(-moved.milli).ok());
                let cost = booked.map(|(minor, milli)| {
                    UnitCost::per_unit(
                        minor.saturating_neg(),
                        milli,
                        receipt.totals.total.currency(),
                    )
                });
                sold.insert(moved.item.clone(), cost.filter(|it| it.is_valid()));
            }
        }

        let items = receipt.lines.iter().map(|line| line.item.clone()).collect();
        Arrival {
            from,
            to,
            items,
            sold,
        }
    }

    /// Returns the items of a transfer's latest step. Those of a request go to the store that is asked.
    fn of(transfer: &StockTransfer) -> Arrival {
        let mut arrival = Arrival {
            from: transfer.from.store,
            to: transfer.to.store,
            items: transfer
                .shipped_lines()
                .iter()
                .map(|it| it.item.clone())
                .collect(),
            sold: BTreeMap::new(),
        };
        if transfer.shipped.is_none() {
            std::mem::swap(&mut arrival.from, &mut arrival.to);
            arrival
                .items
                .extend(transfer.lines().iter().map(|it| it.item.clone()));
        }
        arrival
    }
}

/// Returns the costs and the empty stock that a store needs to book the return of goods that it has never had.
fn missing_stock(arrival: &Arrival, receiver: &ScopeState<'_>) -> Result<Vec<Record>> {
    let mut records = Vec::new();
    for (item, cost) in &arrival.sold {
        let earlier = receiver
            .slots(&indexable_key((RecordSection::Stock, item.0.clone())))?
            .published;
        let was_sent = earlier
            .iter()
            .any(|it| matches!(it.record, RecordWrite::Implied(_)));
        if was_sent || receiver.tracks_stock(arrival.to, item)? {
            continue;
        }

        let milli = receiver.tracks_stock(arrival.from, item)?.then_some(0);
        let cost = cost.filter(|it| {
            it.currency == receiver.settings.currency && receiver.cost(item).is_none()
        });
        if milli.is_some() || cost.is_some() {
            records.push(Record::Stock {
                item: item.clone(),
                milli,
                cost,
            });
        }
    }
    Ok(records)
}

/// Returns the sender's recalls of some of an item's lots, unless the receiver was sent those. A shipment need not state
/// its lots, so it may hold one of them. Each keeps its issuer.
fn missing_recalls(
    item: &ItemId,
    sender: &ScopeState<'_>,
    receiver: &ScopeState<'_>,
    now_ms: u64,
) -> Result<Vec<Record>> {
    let key = indexable_key((RecordSection::Recalls, item.0.clone()));
    let held = sender.slots(&key)?;
    if held.own.is_empty() && held.published.is_empty() {
        return Ok(Vec::new());
    }

    // What the receiver has lifted itself stays lifted.
    let mut received = receiver.slots(&key)?;
    received.own.clear();

    let mut missing = Vec::new();
    for issuer in RecallIssuer::ALL {
        let Some(mut recall) = held.recall(issuer, now_ms) else {
            continue;
        };
        if let Some(sent) = received.recall(issuer, now_ms) {
            recall.lots.retain(|lot| !sent.lots.contains(lot));
        }

        // Goods that are recalled as a whole cannot be shipped, so the sender has stopped only those that it has kept.
        if !recall.lots.is_empty() {
            missing.push(Record::Recall(Recall {
                all_lots: false,
                issuer,
                ..recall
            }));
        }
    }
    Ok(missing)
}

/// Returns the write that sends a record with a shipment.
fn shipped_write(record: Record) -> RecordWrite {
    match record {
        // A store takes every other published recall for head office's.
        Record::Recall(recall) if recall.issuer == RecallIssuer::HeadOffice => {
            RecordWrite::Recall(Recall {
                issuer: RecallIssuer::default(),
                ..recall
            })
        }
        other => RecordWrite::Implied(Box::new(other)),
    }
}

/// Returns whether both items state a net quantity or a brand, and disagree about it.
fn has_other_size_or_brand(one: &Item, other: &Item) -> bool {
    let sizes = [one, other].map(|it| it.selling.net_quantity.as_ref());
    let brands = [one, other].map(|it| it.brand.as_deref().map(catalog::fold_text));

    matches!(sizes, [Some(one), Some(other)] if one != other)
        || matches!(brands, [Some(one), Some(other)] if one != other)
}

/// Returns whether a shipment becomes part of the receiver's item. Nobody reviews that, so the two must agree closely.
fn can_join(shipped: &Item, own: &Item) -> bool {
    // Two stores may have made up the same barcode.
    if !shipped.is_named_like(&own.description) {
        return false;
    }

    let percent = if shipped.codes.iter().any(|code| own.codes.contains(code)) {
        if catalog::fold_text(&shipped.description) == catalog::fold_text(&own.description) {
            SAME_CODE_PERCENT_MAX
        } else {
            OTHER_NAME_PERCENT_MAX
        }
    } else if [shipped, own]
        .iter()
        .flat_map(|it| &it.codes)
        .any(catalog::ItemCode::is_universal)
        || admin::is_generated_number(own.id.number())
        || shipped.age_min != own.age_min
        || has_other_size_or_brand(shipped, own)
    {
        return false;
    } else {
        SAME_NAME_PERCENT_MAX
    };

    // An open price is like any other.
    let [one, other] = [shipped, own].map(|it| i128::from(it.price.minor()));
    let lower = one.min(other);
    own.is_same_goods(shipped) && (lower == 0 || one.max(other) * 100 <= lower * (100 + percent))
}

/// Leaves each code of a shipped item to the receiver's item that has it.
fn give_up_taken_codes(item: &mut Item, receiver: &ScopeState<'_>) {
    let is_taken = |code: &mut catalog::ItemCode| receiver.item_by_code(code).is_some();
    item.selling
        .ceded_codes
        .extend(item.codes.extract_if(.., is_taken));
}

/// Returns the sender's items that the receiver lacks, with whatever they need.
fn missing_records(
    tx: &Tx<'_>,
    arrival: &Arrival,
    now_ms: u64,
) -> Result<BTreeMap<RecordKey, Record>> {
    let sql = "SELECT store FROM store WHERE store = $1 AND revoked_ms = 0";
    for store in [arrival.from, arrival.to] {
        if !tx.exists(sql, params![store])? {
            return Ok(BTreeMap::new());
        }
    }

    let sender = ScopeState::load(tx, &PublishScope::Store(arrival.from), now_ms)?;
    let receiver = ScopeState::load(tx, &PublishScope::Store(arrival.to), now_ms)?;

    let keeps_vat = changes_general_vat(&sender, &receiver)?;

    let shipped = Vec::from_iter(arrival.items.iter().filter_map(|id| sender.item(id)));
    let linked = shipped.iter().flat_map(|it| companions(it, &sender));

    let mut records = Vec::new();
    let mut recalls = Vec::new();
    for mut item in linked.chain(shipped.iter().cloned()) {
        recalls.extend(missing_recalls(&item.id, &sender, &receiver, now_ms)?);

        // Only the receiver itself can create an item with its tag.
        if arrival.to.tag().owns(&item.id) || receiver.item(&item.id).is_some() {
            continue;
        }

        // The receiver keeps selling its own item, and adds the shipment to that one's stock.
        let numbered = [
            arrival.to.tag().id(item.id.number()),
            item.id.number().into(),
        ];
        let copy = numbered
            .iter()
            .filter_map(|id| (&receiver as &dyn Reference).current_item(id));
        let holders = item
            .codes
            .iter()
            .filter_map(|code| receiver.item_by_code(code));
        let mut holders = holders.chain(copy);
        if let Some(same) = holders.find(|it| can_join(&item, it)) {
            item.archived = true;
            item.selling.replaced_by = Some(same.id);
            item.codes.clear();
        }
        give_up_taken_codes(&mut item, &receiver);

        records.extend(prerequisites(&mut item, &sender, keeps_vat)?);
        records.push(Record::Item(item));
    }
    records.retain(|record| receiver.find(record.key().0, &record.key().1).is_none());
    records.extend(missing_stock(arrival, &receiver)?);
    records.append(&mut recalls);

    sender.check()?;
    receiver.check()?;
    Ok(records
        .into_iter()
        .map(|it| (indexable_key(it.key()), it))
        .collect())
}

/// Sends the receiver the items that it lacks. They give way to anything that is published later.
fn introduce_items(tx: &Tx<'_>, arrival: &Arrival, now_ms: u64) -> Result<()> {
    let mut lock = PublicationLock::acquire(tx)?;
    let records = missing_records(tx, arrival, now_ms)?;
    if records.is_empty() {
        return Ok(());
    }

    let scope = PublishScope::Store(arrival.to);
    let writes = records.values().cloned().map(shipped_write);
    let writes = Vec::from_iter(writes.map(|record| ScopedWrite {
        scope: scope.clone(),
        key: indexable_key(record.key()),
        write: LayerWrite {
            layer: Layer::Chain,
            ..lock.stamp(now_ms)
        },
        record,
    }));
    slots::save(tx, &writes, &Standing::new())?;

    let changes = Vec::from_iter(records.into_values().map(|after| PublishedChange {
        before: None,
        after,
    }));
    let mut summary = lock.summary(
        PublicationPurpose::Arrival,
        TRANSFER_AUTHOR,
        vec![scope],
        now_ms,
    );
    summary.records = changes.len() as u64;

    // The next shipment must find these items by their codes, and leave the codes to them.
    let mut codes = Vec::new();
    for change in &changes {
        if let Record::Item(item) = &change.after {
            let keys = item.codes.iter().map(|code| super::indexable(&code.key()));
            codes
                .extend(keys.map(|key| params![key, super::indexable(&item.id.0), summary.number]));
        }
    }
    let sql = "INSERT INTO published_code (code, item, number) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING";
    tx.execute_each(sql, codes)?;

    lock.append(&summary, &writes, &changes)
}

/// Returns the store that has created an item and still sells it. A copy in another store may lack some of its codes.
fn home_of(tx: &Tx<'_>, id: &str) -> Result<Option<StoreId>> {
    let sql = "SELECT r.store FROM store_record r JOIN store s ON s.store = r.store
        WHERE r.number = $1 AND r.section = $2 AND r.id = $3 AND r.is_active = 1 AND s.revoked_ms = 0";
    let id = ItemId(super::indexable(id));
    let stores = tx.fetch::<StoreId>(sql, params![id.number(), RecordSection::Items, id.0])?;
    Ok(stores.into_iter().find(|store| store.tag().owns(&id)))
}

/// Returns an employee as their store has saved them since it last lost a lane, or `None` if it has lost none. A store
/// undoes a thief's changes to its staff, and head office learns the result only with the next change.
fn trusted_employee(tx: &Tx<'_>, store: StoreId, id: &str) -> Result<Option<Record>> {
    let lost_ms: u64 = tx.fetch_one(
        "SELECT lane_lost_ms FROM store WHERE store = $1",
        params![store],
    )?;
    if lost_ms == 0 {
        return Ok(None);
    }

    let sql = "SELECT lane, body FROM store_write
        WHERE store = $1 AND section = $2 AND id = $3 AND schedule = 0 AND ms > $4 ORDER BY ms DESC";
    let writes = tx.fetch::<(LaneId, Cbor<OwnWrite>)>(
        sql,
        params![store, RecordSection::Employees, id, lost_ms],
    )?;
    let keys = Keyring::load(tx, store)?;
    match writes.into_iter().find(|(lane, _)| keys.is_active(*lane)) {
        Some((_, Cbor(own))) => Ok(Some(own.change.record)),
        None => bail!(
            Conflict,
            "the store has retired a register since this employee was last changed: have it set a new PIN first"
        ),
    }
}

impl HeadOffice {
    /// Returns the writes that give `scope` an employee, or an item's whole product, as `store` has it.
    pub async fn adoption(
        &self,
        store: StoreId,
        (section, id): RecordKey,
        scope: PublishScope,
        now_ms: u64,
    ) -> Result<Vec<RecordWrite>> {
        self.read(move |tx| {
            let store = if section == RecordSection::Items {
                home_of(tx, &id)?.unwrap_or(store)
            } else {
                store
            };
            let source = ScopeState::load(tx, &PublishScope::Store(store), now_ms)?;
            let record = source.find(section, &id);
            source.check()?;

            let writes = match record {
                Some(Record::Item(item)) => {
                    item_adoption(item, &source, &ScopeState::load(tx, &scope, now_ms)?)?
                }
                Some(Record::Employee(mut known)) => {
                    // Head office may have restricted the employee since the store saved them.
                    if let Some(Record::Employee(mut trusted)) = trusted_employee(tx, store, &id)? {
                        trusted.role = trusted.role.min(known.role);
                        trusted.left |= known.left;
                        known = trusted;
                    }
                    vec![Record::Employee(known).into()]
                }
                _ => return Err(HqError::NotFound("the store has no such record".to_owned())),
            };
            source.check().map(|()| writes)
        })
        .await
    }

    /// Sends a store the items that it lacks. A failure costs only that, because the goods move either way.
    pub(crate) async fn introduce(&self, arrival: Arrival, now_ms: u64) {
        let introduce = async {
            let copy = arrival.clone();
            if self
                .read(move |tx| missing_records(tx, &copy, now_ms))
                .await?
                .is_empty()
            {
                return Ok(());
            }
            self.write(move |tx| introduce_items(tx, &arrival, now_ms))
                .await
        };
        if let Err(error) = introduce.await {
            tracing::warn!(%error, "cannot send a store the items that it lacks");
        }
    }

    /// Sends the parties of transfers the items that only the other has. Both stores report each step, so an item that
    /// head office does not know yet is sent with a later one.
    pub(crate) async fn introduce_transferred_items(
        &self,
        store: StoreId,
        transfers: &[StockTransfer],
        now_ms: u64,
    ) -> Result<()> {
        for copy in transfers {
            // Only head office's own copy shows what the other store has done.
            let number = copy.number.clone();
            let sql = "SELECT document FROM stock_transfer WHERE store = $1 AND number = $2";
            let known =
                self.read(move |tx| tx.decode_opt::<StockTransfer>(sql, params![store, number]));
            if let Some(transfer) = known.await? {
                self.introduce(Arrival::of(&transfer), now_ms).await;
            }
        }
        Ok(())
    }
}
