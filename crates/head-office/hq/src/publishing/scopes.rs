//! The scopes of publications, and the stores in them.

use std::collections::BTreeSet;
use std::str::FromStr;

use catalog::{Layer, Settings};
use ledger::StoreId;
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::sql::{SqlValue, ToSqlValue, Tx, params, sql_row};
use crate::{HqError, Result, bail};

/// The stores that a publication is for, written as `chain`, `region:NAME` or `store:ID`. If several scopes
/// set the same field, the most specific one wins.
#[derive(
    Clone,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    JsonSchema,
    derive_more::Display,
)]
#[serde(try_from = "String", into = "String")]
#[schemars(with = "String")]
pub enum PublishScope {
    #[display("chain")]
    Chain,
    #[display("region:{_0}")]
    Region(String),
    #[display("store:{_0}")]
    Store(StoreId),
}

impl PublishScope {
    pub(super) fn layer(&self) -> Layer {
        match self {
            PublishScope::Chain => Layer::Chain,
            PublishScope::Region(_) => Layer::Region,
            PublishScope::Store(_) => Layer::Store,
        }
    }
}

impl ToSqlValue for PublishScope {
    fn to_sql_value(&self) -> SqlValue {
        self.to_string().to_sql_value()
    }
}

impl FromStr for PublishScope {
    type Err = String;

    fn from_str(text: &str) -> Result<PublishScope, String> {
        match text.split_once(':') {
            None if text == "chain" => Ok(PublishScope::Chain),
            Some(("region", name)) if !name.is_empty() => Ok(PublishScope::Region(name.into())),
            Some(("store", id)) if let Ok(id) = id.parse() => Ok(PublishScope::Store(id)),
            _ => Err(format!(
                "'{text}' is not a scope: write chain, region:NAME or store:ID"
            )),
        }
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

/// A store of the chain. Only its books outlast its revocation.
#[derive(Clone, Debug)]
pub struct ScopeStore {
    pub store: StoreId,
    pub name: String,
    pub region: String,
    pub time_zone: String,
    pub currency: String,
    pub enrolled_ms: u64,
    pub last_seen_ms: u64,
}

sql_row!(ScopeStore {
    store,
    name,
    region,
    time_zone,
    currency,
    enrolled_ms,
    last_seen_ms
});

impl ScopeStore {
    pub(super) fn load(tx: &Tx<'_>, store: StoreId) -> Result<ScopeStore> {
        let sql = "SELECT store, name, region, time_zone, currency, enrolled_ms, last_seen_ms
                   FROM store WHERE store = $1 AND revoked_ms = 0";
        let found = tx.fetch_opt(sql, params![store])?;
        found.ok_or(HqError::UnknownStore(store))
    }

    pub(super) fn all(tx: &Tx<'_>) -> Result<Vec<ScopeStore>> {
        let sql = "SELECT store, name, region, time_zone, currency, enrolled_ms, last_seen_ms
                   FROM store WHERE revoked_ms = 0 ORDER BY store";
        tx.fetch(sql, params![])
    }

    pub(super) fn in_scope(tx: &Tx<'_>, scope: &PublishScope) -> Result<Vec<ScopeStore>> {
        let mut stores = match scope {
            PublishScope::Store(store) => vec![ScopeStore::load(tx, *store)?],
            _ => ScopeStore::all(tx)?,
        };
        stores.retain(|store| store.scopes().contains(scope));
        Ok(stores)
    }

    /// Returns the stores in a scope, including those that have been revoked.
    pub(super) fn with_books(tx: &Tx<'_>, scope: &PublishScope) -> Result<Vec<ScopeStore>> {
        let sql = "SELECT store, name, region, time_zone, currency, enrolled_ms, last_seen_ms
                   FROM store ORDER BY store";
        let mut stores: Vec<ScopeStore> = tx.fetch(sql, params![])?;
        stores.retain(|store| store.scopes().contains(scope));
        Ok(stores)
    }

    /// Returns the stores in any of `scopes`. Fails if a region or a store does not exist.
    pub(crate) fn within(tx: &Tx<'_>, scopes: &[PublishScope]) -> Result<Vec<ScopeStore>> {
        let mut stores = ScopeStore::all(tx)?;
        let wanted = BTreeSet::from_iter(scopes);
        let known = BTreeSet::from_iter(stores.iter().flat_map(ScopeStore::scopes));
        match scopes.iter().find(|scope| !known.contains(scope)) {
            Some(PublishScope::Store(store)) => return Err(HqError::UnknownStore(*store)),
            Some(PublishScope::Region(region)) => {
                bail!(
                    NotFound,
                    "no store is in the region '{region}': check the name, or assign stores \
                     with `lanemesh hq region`"
                );
            }
            Some(PublishScope::Chain) | None => {}
        }
        stores.retain(|store| store.scopes().iter().any(|scope| wanted.contains(scope)));
        Ok(stores)
    }

    /// Returns the default settings, with the currency and the time zone that the store has reported.
    pub(super) fn default_settings(&self) -> Settings {
        let mut settings = Settings::default();
        if !self.time_zone.is_empty() {
            settings.time_zone.clone_from(&self.time_zone);
        }
        // The currency is empty until the store has reported it.
        settings.currency = self.currency.parse().unwrap_or(settings.currency);
        settings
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

impl crate::HeadOffice {
    /// Returns the stores whose books belong to a scope, ordered by name. That includes those that have closed for good.
    pub async fn stores_with_books(&self, scope: PublishScope) -> Result<Vec<ScopeStore>> {
        let mut stores = self
            .read(move |tx| ScopeStore::with_books(tx, &scope))
            .await?;
        stores.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(stores)
    }

    /// Returns the stores in a scope, ordered by name.
    pub async fn stores_in(&self, scope: PublishScope) -> Result<Vec<ScopeStore>> {
        let mut stores = match self.read(move |tx| ScopeStore::in_scope(tx, &scope)).await {
            Err(HqError::UnknownStore(_)) => Vec::new(),
            other => other?,
        };
        stores.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(stores)
    }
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
