//! Stores the current records of each scope.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use ledger::StoreId;
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::patch::{PatchKey, Patches, overlay_all};
use crate::sql::{Tx, params};
use crate::{HqError, Result};

/// The stores that a publication is for, written as `chain`, `region:NAME` or `store:ID`. If several scopes
/// set the same field, the most specific one wins.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "String", into = "String")]
#[schemars(with = "String")]
pub enum PublishScope {
    Chain,
    Region(String),
    Store(StoreId),
}

impl fmt::Display for PublishScope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PublishScope::Chain => f.write_str("chain"),
            PublishScope::Region(region) => write!(f, "region:{region}"),
            PublishScope::Store(store) => write!(f, "store:{store}"),
        }
    }
}

impl FromStr for PublishScope {
    type Err = String;

    fn from_str(text: &str) -> Result<PublishScope, String> {
        let scope = match text.split_once(':') {
            None if text == "chain" => Some(PublishScope::Chain),
            Some(("region", name)) if !name.is_empty() => Some(PublishScope::Region(name.into())),
            Some(("store", id)) => id.parse().ok().map(PublishScope::Store),
            _ => None,
        };
        scope
            .ok_or_else(|| format!("'{text}' is not a scope: write chain, region:NAME or store:ID"))
    }
}

impl TryFrom<String> for PublishScope {
    type Error = String;

    fn try_from(text: String) -> Result<PublishScope, String> {
        text.parse()
    }
}

impl From<PublishScope> for String {
    fn from(scope: PublishScope) -> String {
        scope.to_string()
    }
}

/// A store that has not been revoked.
pub(super) struct TargetStore {
    pub store: StoreId,
    pub name: String,
    pub region: String,
    pub time_zone: String,
    pub currency: String,
    pub enrolled_ms: u64,
}

impl TargetStore {
    fn from_row(row: &crate::sql::SqlRow) -> Result<TargetStore> {
        Ok(TargetStore {
            store: row.get(0)?,
            name: row.get(1)?,
            region: row.get(2)?,
            time_zone: row.get(3)?,
            currency: row.get(4)?,
            enrolled_ms: row.get(5)?,
        })
    }

    pub fn load(tx: &Tx<'_>, store: StoreId) -> Result<TargetStore> {
        let sql = "SELECT store, name, region, time_zone, currency, enrolled_ms FROM store
                   WHERE store = $1 AND revoked_ms = 0";
        let found = tx.query_opt(sql, params![store], TargetStore::from_row)?;
        found.ok_or(HqError::UnknownStore(store))
    }

    pub fn all(tx: &Tx<'_>) -> Result<Vec<TargetStore>> {
        let sql = "SELECT store, name, region, time_zone, currency, enrolled_ms FROM store
                   WHERE revoked_ms = 0 ORDER BY store";
        tx.query(sql, params![], TargetStore::from_row)
    }

    /// Returns the stores in any of `scopes`. Fails if a region or a store does not exist.
    pub fn within(tx: &Tx<'_>, scopes: &[PublishScope]) -> Result<Vec<TargetStore>> {
        let mut stores = TargetStore::all(tx)?;
        let wanted = BTreeSet::from_iter(scopes);
        let known = BTreeSet::from_iter(stores.iter().flat_map(TargetStore::scopes));
        match scopes.iter().find(|scope| !known.contains(scope)) {
            Some(PublishScope::Store(store)) => return Err(HqError::UnknownStore(*store)),
            Some(PublishScope::Region(region)) => {
                return Err(HqError::NotFound(format!(
                    "no store is in the region '{region}': check the name, or assign stores \
                     with `lanemesh hq region`"
                )));
            }
            Some(PublishScope::Chain) | None => {}
        }
        stores.retain(|store| store.scopes().iter().any(|scope| wanted.contains(scope)));
        Ok(stores)
    }

    /// Returns the scopes that contain this store, from the least specific to the most specific.
    pub fn scopes(&self) -> [PublishScope; 3] {
        [
            PublishScope::Chain,
            PublishScope::Region(self.region.clone()),
            PublishScope::Store(self.store),
        ]
    }
}

/// Returns the scopes whose records apply throughout `scope`, from the least specific to `scope` itself.
pub(super) fn lineage(tx: &Tx<'_>, scope: &PublishScope) -> Result<Vec<PublishScope>> {
    Ok(match scope {
        PublishScope::Chain => vec![PublishScope::Chain],
        PublishScope::Region(_) => vec![PublishScope::Chain, scope.clone()],
        PublishScope::Store(store) => TargetStore::load(tx, *store)?.scopes().into(),
    })
}

pub(super) fn pack<T: Serialize>(value: &T) -> Result<Vec<u8>> {
    let failed = |error: &dyn ToString| HqError::Database(error.to_string());
    let plain = cbor4ii::serde::to_vec(Vec::new(), value).map_err(|error| failed(&error))?;
    zstd::bulk::compress(&plain, 1).map_err(|error| failed(&error))
}

pub(super) fn unpack<T: DeserializeOwned>(packed: Vec<u8>) -> Result<T> {
    let damaged = |error: &dyn ToString| {
        HqError::Database(format!("published data is damaged: {}", error.to_string()))
    };
    let plain = zstd::decode_all(&packed[..]).map_err(|error| damaged(&error))?;
    cbor4ii::serde::from_slice(&plain).map_err(|error| damaged(&error))
}

/// Returns a hash of a key that is the same in every release.
pub(super) fn key_hash((_, id): &PatchKey) -> [u8; 32] {
    blake3::hash(super::dated::record_id(id).as_bytes()).into()
}

/// The buckets to read or write. With 256 buckets, one price touches few records and a catalog few rows.
pub(super) struct Buckets(BTreeSet<u32>);

impl Buckets {
    pub fn all() -> Buckets {
        Buckets((0..256).collect())
    }

    pub fn of(patches: &Patches) -> Buckets {
        Buckets(patches.keys().map(Buckets::number).collect())
    }

    fn number(key: &PatchKey) -> u32 {
        key_hash(key)[0].into()
    }

    /// Returns a scope's own records in these buckets.
    pub fn load(&self, tx: &Tx<'_>, scope: &PublishScope) -> Result<Patches> {
        if !has_records(tx, scope)? {
            return Ok(Patches::new());
        }
        let scope = scope.to_string();
        let buckets = tx.query_each(
            "SELECT records FROM published_bucket WHERE scope = $1 AND bucket = $2",
            self.0.iter().map(|bucket| params![scope, bucket]).collect(),
            |row| unpack::<Vec<_>>(row.get(0)?),
        )?;
        Ok(buckets.into_iter().flatten().collect())
    }

    /// Returns the records that result from several scopes, of which later ones win.
    pub fn combine(&self, tx: &Tx<'_>, scopes: &[PublishScope]) -> Result<Patches> {
        let mut combined = Patches::new();
        for scope in scopes {
            let records = self.load(tx, scope)?;
            if combined.is_empty() {
                combined = records;
            } else {
                super::dated::remove_overridden(&mut combined, &records);
                overlay_all(&mut combined, &records);
            }
        }
        Ok(combined)
    }

    /// Replaces the contents of these buckets.
    pub fn save(&self, tx: &Tx<'_>, scope: &PublishScope, records: &Patches) -> Result<()> {
        let scope = scope.to_string();
        tx.execute_each(
            "DELETE FROM published_bucket WHERE scope = $1 AND bucket = $2",
            self.0.iter().map(|bucket| params![scope, bucket]).collect(),
        )?;
        let mut buckets: BTreeMap<u32, Vec<_>> = BTreeMap::new();
        for record in records {
            let bucket = Buckets::number(record.0);
            buckets.entry(bucket).or_default().push(record);
        }
        let mut rows = Vec::new();
        for (bucket, records) in buckets {
            rows.push(params![scope, bucket, pack(&records)?]);
        }
        let sql = "INSERT INTO published_bucket (scope, bucket, records) VALUES ($1, $2, $3)";
        tx.execute_each(sql, rows).map(drop)
    }
}

pub(super) fn has_records(tx: &Tx<'_>, scope: &PublishScope) -> Result<bool> {
    let sql = "SELECT bucket FROM published_bucket WHERE scope = $1 LIMIT 1";
    let found = tx.query_opt(sql, params![scope.to_string()], |_| Ok(()))?;
    Ok(found.is_some())
}
