//! Keeps the values that each store has written itself, as its journals show them.

use catalog::{Category, Item, ItemCode, ItemId, Record, RecordId, RecordSection, fold_text};
use itertools::Itertools;
use ledger::{ChangeSet, ChangeSource, Fact, LaneId, RecordChange, StoreId, short_digest};

use crate::ingest::NewEntry;
use crate::publishing::{OwnWrite, indexable, indexable_key};
use crate::segments::Branch;
use crate::sql::{Cbor, Params, Tx, params};
use crate::{HeadOffice, PublishScope, Result, ScopeStore};

/// The maximum size of a change set that is read. It is several times that of a large catalog.
const CHANGE_SET_BYTES_MAX: usize = 256 * 1024 * 1024;

pub(crate) fn digest(value: &impl serde::Serialize) -> i64 {
    short_digest(&wire::encode(value).unwrap_or_default()).cast_signed()
}

/// Returns a new version of a store's own values. A removal makes readers load all of them again.
fn next_version(tx: &Tx<'_>, store: StoreId, is_removal: bool) -> Result<u64> {
    tx.fetch_one(
        "INSERT INTO store_write_counter (store, version, removals) VALUES ($1, 1, 0)
         ON CONFLICT (store) DO UPDATE SET version = store_write_counter.version + 1,
             removals = store_write_counter.removals + $2
         RETURNING version",
        params![store, is_removal],
    )
}

/// Returns the changes in a change set's parts. Like a store, it ignores them if one is missing.
fn read_parts(tx: &Tx<'_>, journal: Branch, set: &ChangeSet) -> Result<Vec<RecordChange>> {
    let mut bytes = Vec::new();
    for run in set
        .parts
        .chunk_by(|one, next| one.checked_add(1) == Some(*next))
    {
        if bytes.len() > CHANGE_SET_BYTES_MAX {
            break;
        }
        for entry in journal.read(tx, run[0], run.len(), CHANGE_SET_BYTES_MAX)? {
            if let Ok(Fact::ChangePart(part)) = entry.body().map(|body| body.fact) {
                bytes.extend(part);
            }
        }
    }
    Ok(cbor4ii::serde::from_slice(&bytes).unwrap_or_default())
}

/// Returns the same text for the copies of some goods that different stores have made. See [`Item::is_same_goods`].
fn goods_key(item: &Item) -> String {
    if let Some(replacement) = item.replacement() {
        return replacement.0.clone();
    }

    let unit = item.sold_by.symbol();
    match item.codes.iter().filter(|code| code.is_universal()).min() {
        _ if !item.is_same_goods(item) => item.id.0.clone(),
        Some(barcode) => format!("{unit} {}", barcode.key()),
        None => format!(
            "{unit} {} {}",
            item.id.number(),
            fold_text(&item.description)
        ),
    }
}

/// Returns a category as the tables hold it.
pub(crate) fn category_key(category: &Category) -> String {
    indexable(&category.to_string().to_lowercase())
}

/// Returns the row of `store_record` for a record that the store has created, or keeps without the chain.
fn listing(store: StoreId, change: &RecordChange) -> Option<Params> {
    let tag = store.tag();
    let is_kept = |field| {
        change
            .revisions
            .of(field)
            .own_slot()
            .is_some_and(|it| it.has_yielded)
    };
    let (name, codes, goods, is_active) = match &change.record {
        Record::Item(item)
            if tag.owns(&item.id) || (is_kept("description") && is_kept(Record::PRICE)) =>
        {
            let codes = item.codes.iter().map(ItemCode::to_printed).join(" ");
            (&item.description, codes, goods_key(item), !item.archived)
        }
        Record::Employee(one) if tag.owns(&one.id) => {
            (&one.name, String::new(), one.id.0.clone(), !one.left)
        }
        _ => return None,
    };

    let (section, id) = indexable_key(change.record.key());
    let number = catalog::number_in(&id);
    let words = fold_text(&format!(" {name} {number} {codes}"));
    let is_merged = matches!(&change.record, Record::Item(item) if item.replacement().is_some());
    let category = match &change.record {
        Record::Item(item) => category_key(&item.category()),
        _ => String::new(),
    };
    let ms = change.revisions.latest().ms;
    Some(params![
        store,
        section,
        id,
        number,
        indexable(&goods),
        indexable(name),
        indexable(&words),
        is_active,
        ms,
        is_merged,
        category
    ])
}

/// Returns an item's id, followed by those of the items that it has replaced, and by that of its own replacement or those
/// of other stores' copies of the same goods.
pub(crate) fn copies_of(tx: &Tx<'_>, item: &ItemId) -> Result<Vec<ItemId>> {
    let mut ids = vec![item.clone()];
    let id = indexable(&item.0);

    // A store's rate of sale stays with the item that it has merged.
    let sql = "SELECT DISTINCT id FROM store_record WHERE goods = $1 AND is_merged = 1 ORDER BY id";
    ids.append(&mut tx.query(sql, params![id], ItemId)?);
    if !item.is_from_a_store() {
        // A store keeps its own copy until the chain's item is published to it. A barcode belongs to its latest item.
        let sql = "SELECT DISTINCT r.id FROM published_code c JOIN store_record r ON r.goods = ' ' || c.code
                   WHERE c.item = $1 AND r.is_active = 1 AND NOT EXISTS (SELECT 1 FROM published_code later
                       WHERE later.code = c.code AND later.number > c.number) ORDER BY r.id";
        ids.append(&mut tx.query(sql, params![id], ItemId)?);
        return Ok(ids.into_iter().unique().collect());
    }

    let sql = "SELECT goods, is_merged FROM store_record WHERE number = $1 AND section = $2 AND id = $3 ORDER BY ms DESC LIMIT 1";
    let goods = tx.fetch::<(String, bool)>(
        sql,
        params![catalog::number_in(&id), RecordSection::Items, id],
    )?;

    let sql = "SELECT DISTINCT id FROM store_record WHERE goods = $1 AND id <> $2 AND is_active = 1 ORDER BY id";
    let mut others = tx.fetch_each::<String>(sql, goods.iter().map(|(key, _)| params![key, id]))?;

    let sql = "SELECT item FROM published_code WHERE code = $1 ORDER BY number DESC, item LIMIT 1";
    let barcodes = goods.iter().filter_map(|(key, _)| key.strip_prefix(' '));
    others.append(&mut tx.fetch_each(sql, barcodes.map(|code| params![code]))?);

    ids.extend(
        goods
            .into_iter()
            .filter(|(_, is_merged)| *is_merged)
            .map(|(into, _)| ItemId(into)),
    );
    ids.extend(others.into_iter().map(ItemId));
    Ok(ids.into_iter().unique().collect())
}

fn record_own(tx: &Tx<'_>, store: StoreId, lane: LaneId, set: &ChangeSet) -> Result<()> {
    let canceled = set.form.as_ref().and_then(|form| form.cancels);
    let version = next_version(tx, store, canceled.is_some())?;
    if let Some(id) = &canceled {
        for sql in [
            "INSERT INTO canceled_schedule (store, schedule) VALUES ($1, $2) ON CONFLICT DO NOTHING",
            "DELETE FROM store_write WHERE store = $1 AND schedule = $2",
        ] {
            tx.execute(sql, params![store, digest(id)])?;
        }
    }

    let schedule = if set.is_scheduled() {
        digest(&set.id)
    } else {
        0
    };
    let starts_ms = if set.is_scheduled() { set.id.ms } else { 0 };
    let sql = "SELECT schedule FROM canceled_schedule WHERE store = $1 AND schedule = $2";
    if tx.exists(sql, params![store, schedule])? {
        return Ok(());
    }

    let mut writes = Vec::new();
    let mut codes = Vec::new();
    let mut created = Vec::new();
    for change in set
        .changes
        .iter()
        .cloned()
        .chain(read_parts(tx, Branch::main(store, lane), set)?)
    {
        let (section, id) = indexable_key(change.record.key());
        if matches!(section, RecordSection::Stock | RecordSection::Customers)
            || change.record.validate().is_err()
        {
            continue;
        }
        if let Record::Item(item) = &change.record {
            for code in &item.codes {
                codes.push(params![store, indexable(&code.key()), id]);
            }
        }

        let revisions = &change.revisions;
        let fields = digest(&Vec::from_iter(revisions.listed_fields()));
        let ms = revisions.latest().ms;
        created.extend(listing(store, &change));

        // Conflict rules are also stored apart, so that those of all stores can be read at once.
        let sets_rules = section == RecordSection::Settings
            && revisions.of(Record::CONFLICTS).own_slot().is_some();
        let body = Cbor(OwnWrite { starts_ms, change });
        for id in [id.as_str()]
            .into_iter()
            .chain(sets_rules.then_some(Record::CONFLICTS))
        {
            writes.push(params![
                store, section, id, lane, fields, schedule, ms, version, body
            ]);
        }
    }

    tx.execute_each(
        "INSERT INTO store_write (store, section, id, lane, fields, schedule, ms, version, body)
         VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)
         ON CONFLICT (store, section, id, lane, fields, schedule)
         DO UPDATE SET ms = excluded.ms, version = excluded.version, body = excluded.body",
        writes,
    )?;
    tx.execute_each(
        "INSERT INTO store_record (store, section, id, number, goods, name, words, is_active, ms, is_merged, category)
         VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)
         ON CONFLICT (store, section, id) DO UPDATE SET goods = excluded.goods, name = excluded.name, words = excluded.words,
         is_active = excluded.is_active, is_merged = excluded.is_merged, category = excluded.category,
         ms = excluded.ms WHERE excluded.ms >= store_record.ms",
        created,
    )?;

    let sql =
        "INSERT INTO store_code (store, code, item) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING";
    tx.run_each(sql, codes)
}

/// Records the changes and the rejected publications in new entries. Sales cost no statement.
pub(crate) fn record(tx: &Tx<'_>, store: StoreId, entries: &[NewEntry]) -> Result<()> {
    for NewEntry { lane, body, .. } in entries {
        let Fact::ChangeSet(set) = &body.fact else {
            continue;
        };
        match set.source {
            ChangeSource::Store | ChangeSource::Accepted => record_own(tx, store, *lane, set)?,
            ChangeSource::Publication { number, after, .. } if set.rejected.is_some() => {
                tx.execute(
                    "INSERT INTO store_rejection (store, number, previous, ids)
                     VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING",
                    params![store, number, after, Cbor(&set.rejected_ids)],
                )?;
            }
            _ => {}
        }
    }
    Ok(())
}

/// Removes a lane's changes, before they are recorded again from another branch of its journal.
pub(crate) fn forget(tx: &Tx<'_>, store: StoreId, lane: LaneId) -> Result<()> {
    next_version(tx, store, true)?;
    tx.run(
        "DELETE FROM store_write WHERE store = $1 AND lane = $2",
        params![store, lane],
    )
}

/// An item or an employee that a store has created.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddedRecord {
    pub store: StoreId,
    pub id: String,
    pub name: String,
}

impl HeadOffice {
    /// Returns the items that a scope's stores have merged into others, each with its replacement.
    pub async fn merged_items(&self, scope: PublishScope) -> Result<Vec<(String, String)>> {
        let sql = "SELECT id, goods FROM store_record WHERE store = $1 AND is_merged = 1";
        self.read(move |tx| {
            let stores = ScopeStore::within(tx, std::slice::from_ref(&scope))?;
            tx.fetch_each(sql, stores.iter().map(|it| params![it.store]))
        })
        .await
    }

    /// Returns up to `limit` of the records that a scope's stores have created and still use, latest change first.
    /// Each contains all of `words`. Those that head office has adopted are included, and so are
    /// the items that a store sells on after the chain has withdrawn them.
    pub async fn added_records(
        &self,
        scope: PublishScope,
        section: RecordSection,
        words: &str,
        limit: usize,
    ) -> Result<Vec<AddedRecord>> {
        let words = fold_text(&indexable(words)).replace(['%', '_', '\\'], " ");
        let mut words = words.split_whitespace().map(|word| format!("%{word}%"));
        let [first, second, third] =
            std::array::from_fn(|_| words.next().unwrap_or_else(|| "%".to_owned()));

        let sql = "SELECT ms, store, id, name FROM store_record r WHERE store = $1 AND section = $2 AND is_active = 1
            AND (id <> number OR NOT EXISTS (SELECT 1 FROM published_write p
                WHERE p.section = r.section AND p.id = r.id AND p.scope = 'chain' AND p.replaced_by = 0))
                   AND words LIKE $3 AND words LIKE $4 AND words LIKE $5 ORDER BY ms DESC, id LIMIT $6";
        self.read(move |tx| {
            let stores = ScopeStore::within(tx, std::slice::from_ref(&scope))?;
            let each = stores
                .iter()
                .map(|it| params![it.store, section, first, second, third, limit]);
            let mut rows = tx.fetch_each::<(u64, StoreId, String, String)>(sql, each)?;

            rows.sort_by_key(|(ms, ..)| std::cmp::Reverse(*ms));
            Ok(rows
                .into_iter()
                .take(limit)
                .map(|(_, store, id, name)| AddedRecord { store, id, name })
                .collect())
        })
        .await
    }
}
