//! The queries. Each one is the same SQL on both engines, and returns its rows in a fully defined order.

pub(crate) mod lists;
pub(crate) mod outages;
pub(crate) mod totals;

use std::collections::{BTreeMap, BTreeSet};

use model::StoreId;

use crate::db::{Bindings, Result, query_each};
use crate::rollup::Kind;
use crate::{ReportDb, ReportScope, params};

pub fn store_names(db: &dyn ReportDb, scope: &ReportScope) -> Result<BTreeMap<StoreId, String>> {
    store_column(db, scope, "name")
}

fn store_column(
    db: &dyn ReportDb,
    scope: &ReportScope,
    column: &str,
) -> Result<BTreeMap<StoreId, String>> {
    let mut args = Bindings::default();
    let sql = format!(
        "SELECT store, {column} FROM store t WHERE {}",
        args.scope(scope)
    );
    args.query(db, &sql).map(BTreeMap::from_iter)
}

/// Looks up names by id. If stores disagree, the one with the lowest id wins.
fn names<'a>(
    db: &dyn ReportDb,
    scope: &ReportScope,
    kind: Kind,
    ids: impl Iterator<Item = &'a String>,
) -> Result<BTreeMap<String, String>> {
    let mut args = Bindings::default();
    let scope = args.scope(scope);
    let kind = kind as u8;
    let id = args.0.len() + 1;
    let sql = format!(
        "SELECT id, name FROM report_name t WHERE {scope} AND kind = {kind} AND id = ${id} ORDER BY store LIMIT 1"
    );
    let keys = ids.map(|id| [args.0.clone(), params![id]].concat());
    query_each(db, &sql, keys.collect()).map(BTreeMap::from_iter)
}

/// Looks up names by store and id.
fn local_names(
    db: &dyn ReportDb,
    kind: Kind,
    keys: BTreeSet<(StoreId, String)>,
) -> Result<BTreeMap<(StoreId, String), String>> {
    let sql = "SELECT store, id, name FROM report_name WHERE store = $1 AND kind = $2 AND id = $3";
    let keys = keys
        .iter()
        .map(|(store, id)| params![store, kind as u8, id]);
    query_each(db, sql, keys.collect()).map(BTreeMap::from_iter)
}
