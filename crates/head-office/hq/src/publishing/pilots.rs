//! Recognizes a promotion that rolls out a pilot: it is new to its scope, and a narrower scope has the same offer.

use std::collections::BTreeMap;

use catalog::{LayerWrite, PromotionRecord, Record, RecordKey, RecordSection, RecordWrite};
use itertools::Itertools;
use ledger::StoreId;
use promotions::PromotionFile;
use toml::Value;

use super::plan::end_pilots;
use super::slots::{self, OwnWrite, ScopedWrite};
use super::state::ScopeState;
use crate::Result;
use crate::sql::{Cbor, Tx, params};

/// A promotion without its id and its name.
struct Offer {
    /// The stacking group and the parsed rules, without the dates.
    terms: (Option<Value>, PromotionFile),
    /// The first and the last day, as `YYYY-MM-DD`.
    days: [Option<String>; 2],
}

impl Offer {
    fn of(write: &RecordWrite) -> Option<Offer> {
        let Record::Promotion(promotion) = write.as_whole()? else {
            return None;
        };

        let mut keys = promotion.keys()?;
        let group = keys.remove("group");
        let days = ["from", "until"].map(|key| match keys.remove(key)? {
            Value::Datetime(day) => Some(day.to_string()),
            other => other.as_str().map(str::to_owned),
        });
        keys.extend(["id", "name"].map(|key| (key.to_owned(), "offer".into())));

        // With a single line, line numbers do not affect comparisons.
        let file = format!("schema = 1\npromotion = [{}]", Value::Table(keys));
        let terms = (group, PromotionFile::parse(&file).ok()?);
        Some(Offer { terms, days })
    }

    fn ends_before(&self, other: &Offer) -> bool {
        self.days[1].is_some() && self.days[1] < other.days[0]
    }
}

fn is_new_promotion(key: &RecordKey, state: &ScopeState<'_>) -> bool {
    key.0 == RecordSection::Promotions
        && !matches!(state.find(key.0, &key.1), Some(Record::Promotion(it)) if !it.is_removed())
}

/// Returns whether a write moves a promotion's first day forward, to where its pilots may still be running.
fn starts_earlier(new: &ScopedWrite, state: &ScopeState<'_>) -> bool {
    let first_day = |write: &RecordWrite| {
        Offer::of(write).map(
            |Offer {
                 days: [first, _], ..
             }| first,
        )
    };
    first_day(&new.record).is_some_and(|day| {
        let old = state.find(new.key.0, &new.key.1);
        old.and_then(|it| first_day(&it.into())) > Some(day)
    })
}

/// Returns whether `new` brings the offer of `old` to a scope that lacks it. Later edits do not, so that a store
/// keeps the dates that it was given.
pub(super) fn rolls_out(new: &ScopedWrite, old: &RecordWrite, state: &ScopeState<'_>) -> bool {
    let terms = |record| Offer::of(record).map(|it| it.terms);
    is_new_promotion(&new.key, state)
        && terms(old).is_some_and(|old| Some(old) == terms(&new.record))
}

/// Returns the stamp with which `new` ends its pilots. They run until a promotion's first day.
pub(super) fn takeover(new: &ScopedWrite) -> LayerWrite {
    let first_day = Offer::of(&new.record).and_then(
        |Offer {
             days: [first, _], ..
         }| first,
    );
    let starts = new
        .write
        .starts
        .clone()
        .max(first_day.map(|day| format!("{day}T00:00")));
    LayerWrite {
        starts,
        ..new.write.clone()
    }
}

/// Gives a new promotion from a form the id of its pilot. Returns the writes that end the pilots that
/// still have another id, and would otherwise apply in addition to it.
pub(super) fn adopt(
    tx: &Tx<'_>,
    writes: &mut [ScopedWrite],
    is_form: bool,
    state: &ScopeState<'_>,
) -> Result<Vec<ScopedWrite>> {
    let mut added = Vec::from_iter(writes);
    added.retain(|it| {
        it.is_set() && (is_new_promotion(&it.key, state) || starts_earlier(it, state))
    });
    if added.is_empty() {
        return Ok(Vec::new());
    }

    let sql = "SELECT DISTINCT id FROM published_write
               WHERE section = $1 AND scope <> 'chain' AND replaced_by = 0";
    let ids = tx.fetch::<String>(sql, params![RecordSection::Promotions])?;
    let mut keys = Vec::from_iter(ids.iter().map(|id| (RecordSection::Promotions, id.clone())));
    keys.retain(|key| is_new_promotion(key, state) && added.iter().all(|it| it.key != *key));
    let standing = slots::standing(tx, &keys)?;
    let local = standing.values().flatten();
    let mut pilots = Vec::from_iter(local.filter_map(|it| Some((it, Offer::of(&it.record)?))));

    let mut ends = Vec::new();
    for new in added {
        let Some(offer) = Offer::of(&new.record) else {
            continue;
        };

        // The same offer on other days is a separate promotion.
        let is_pilot = |it: &Offer| {
            it.terms == offer.terms && !it.ends_before(&offer) && !offer.ends_before(it)
        };
        while let Some(&(pilot, _)) = pilots.iter().find(|it| is_pilot(&it.1)) {
            pilots.retain(|it| it.0.key != pilot.key);

            let widened = ScopedWrite {
                key: pilot.key.clone(),
                record: pilot.record.clone(),
                write: takeover(new),
                scope: new.scope.clone(),
            };
            let clears = end_pilots(&widened, &standing[&pilot.key], state);
            if is_form
                && is_new_promotion(&new.key, state)
                && !clears.is_empty()
                && !ids.contains(&new.key.1)
                && let Some(record) = with_id_of(&new.record, &pilot.record)
            {
                new.key = widened.key;
                new.record = record;
            } else {
                ends.extend(clears);
            }
        }
    }
    Ok(ends)
}

/// Replaces a promotion's id with its pilot's. Returns `None` if a person chose the id.
fn with_id_of(new: &RecordWrite, pilot: &RecordWrite) -> Option<RecordWrite> {
    let (Record::Promotion(new), Record::Promotion(pilot)) = (new.as_whole()?, pilot.as_whole()?)
    else {
        return None;
    };

    let [from, to] = [new, pilot].map(|it| format!("\nid = {}", Value::from(it.id.as_str())));
    let is_generated =
        new.id.starts_with(PromotionRecord::GENERATED_ID_PREFIX) && new.text.contains(&from);
    let renamed = PromotionRecord::new(&pilot.id, &new.text.replacen(&from, &to, 1));
    is_generated.then(|| Record::Promotion(renamed).into())
}

/// Returns the different sets of promotions that regions and single stores of a scope have been sent or have made
/// themselves, without the pilots that `offers` roll out.
pub(super) fn running_beside(
    tx: &Tx<'_>,
    offers: &[&PromotionRecord],
    state: &ScopeState<'_>,
) -> Result<Vec<Vec<PromotionRecord>>> {
    let sql = "SELECT body FROM published_write WHERE section = $1 AND scope <> 'chain' AND replaced_by = 0
               ORDER BY number, place";
    let mut latest = BTreeMap::new();
    for it in tx.decode::<ScopedWrite>(sql, params![RecordSection::Promotions])? {
        latest.insert((it.scope.clone(), it.key.clone()), it);
    }

    let rolled_out = Vec::from_iter(offers.iter().map(|it| &it.id));
    let new = Vec::from_iter(
        offers
            .iter()
            .filter_map(|it| Some(Offer::of(&Record::Promotion((*it).clone()).into())?.terms)),
    );
    latest.retain(|(_, key), it| {
        it.is_set()
            && !rolled_out.contains(&&key.1)
            && Offer::of(&it.record).is_some_and(|old| !new.contains(&old.terms))
    });

    let sql = "SELECT store, body FROM store_write WHERE section = $1 ORDER BY ms";
    let mut made = BTreeMap::<_, BTreeMap<_, _>>::new();
    for (store, Cbor(own)) in
        tx.fetch::<(StoreId, Cbor<OwnWrite>)>(sql, params![RecordSection::Promotions])?
    {
        if let Record::Promotion(one) = own.change.record {
            made.entry(store).or_default().insert(one.id.clone(), one);
        }
    }

    let mut sets = Vec::new();
    for store in &state.stores {
        let scopes = store.scopes();
        let own = latest
            .values()
            .filter(|it| scopes.contains(&it.scope))
            .sorted_by_key(|it| it.write.layer);
        let sent = own.filter_map(|it| match it.record.as_whole()? {
            Record::Promotion(one) => Some((one.id.clone(), one.clone())),
            _ => None,
        });

        let mut own = made.remove(&store.store).unwrap_or_default();
        own.extend(sent);
        own.retain(|id, one| !one.is_removed() && !rolled_out.contains(&id));

        let set = Vec::from_iter(own.into_values());
        if !set.is_empty() && !sets.contains(&set) {
            sets.push(set);
        }
    }
    Ok(sets)
}
