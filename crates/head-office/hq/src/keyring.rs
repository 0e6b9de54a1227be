//! The rules that decide which keys speak for a store.
//!
//! A key is trusted because it was enrolled with a code, or because a trusted key endorsed it. A thief who
//! holds one lane's key can endorse more keys, so each key remembers its endorser, and losing trust in a key
//! suspends everything that descends from it. The store's real lanes recover, because every lane keeps
//! endorsing all of them.
//!
//! Invariants: a revoked key never becomes active again, under any lane id. A retired lane becomes active
//! again only through a new enrollment code. Only a new code removes keys, so no chain of endorsers has a gap.

use std::collections::{BTreeMap, BTreeSet};

use derive_more::{Deref, DerefMut};
use ledger::{
    Certificate, Departure, DepartureReason, LaneId, LaneKeys, LaneVerifier, Revocation, Seq,
    StoreId,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::{Display, EnumIs, EnumString};
use wire::{HqLaneKey, HqLaneKeys};

use crate::Result;
use crate::sql::{Cbor, FromSqlValue, SqlValue, ToSqlValue, Tx, params};

/// The maximum number of keys that head office keeps for one store, not counting revoked ones.
pub(crate) const KEYS_MAX: usize = 2_000;
/// The author of a retirement that follows a revocation.
const RETIRED_BY: &str = "head office";

/// Whether head office accepts a key, and if not, what would change that.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    JsonSchema,
    Display,
    EnumIs,
    EnumString,
)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum KeyStanding {
    /// The key speaks for its store.
    Active,
    /// The key has no trusted endorser. Any active lane can endorse it.
    Suspended,
    /// A lane reported that the store retired this lane. Only a new enrollment code can undo that.
    Retired,
    /// An operator revoked the key. This is permanent.
    Revoked,
}

impl ToSqlValue for KeyStanding {
    fn to_sql_value(&self) -> SqlValue {
        self.to_string().to_sql_value()
    }
}

impl FromSqlValue for KeyStanding {
    fn from_sql_value(value: &SqlValue) -> Option<Self> {
        String::from_sql_value(value)?.parse().ok()
    }
}

/// One admission of a lane. A machine that rejoins its store has the same key under a new lane id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Key {
    pub lane: LaneId,
    pub peer: String,
    pub standing: KeyStanding,
    /// The number of the key that endorsed this one, or `None` if it was enrolled with a code.
    pub endorsed_by: Option<u64>,
    /// The departure with which the store must retire this lane, if an operator revoked it by name. The lanes of a
    /// revoked store have none: they keep selling while they are replaced one by one.
    pub departure: Option<Departure>,
}

impl Key {
    /// Returns whether adding `listed` would give this lane a second key, or this key a second active lane.
    /// A thief could use either to pose as another lane, or to make an operator revoke the wrong key.
    fn conflicts_with(&self, listed: &HqLaneKey, standing: KeyStanding) -> bool {
        match (self.lane == listed.lane, self.peer == listed.peer) {
            (true, false) => !self.standing.is_suspended(),
            (false, true) => self.standing.is_active() && standing == self.standing,
            _ => false,
        }
    }
}

/// A store's keys by number.
#[derive(Clone, Debug, PartialEq, Deref, DerefMut)]
pub(crate) struct Keyring(pub BTreeMap<u64, Key>);

impl Keyring {
    pub fn load(tx: &Tx<'_>, store: StoreId) -> Result<Keyring> {
        let keys = tx.query(
            "SELECT number, lane, peer, standing, endorsed_by, departure
             FROM lane_key WHERE store = $1",
            params![store],
            |(number, lane, peer, standing, endorsed_by, departure)| {
                let key = Key {
                    lane,
                    peer,
                    standing,
                    endorsed_by,
                    departure: Option::map(departure, Cbor::into_inner),
                };
                (number, key)
            },
        )?;
        Ok(Keyring(keys.into_iter().collect()))
    }

    /// Stores the differences from `before`, and returns a description of them. The store must be locked.
    pub fn save(&self, tx: &Tx<'_>, store: StoreId, before: &Keyring) -> Result<String> {
        let removed = before.keys().filter(|n| !self.contains_key(n));
        tx.execute_each(
            "DELETE FROM lane_key WHERE store = $1 AND number = $2",
            removed.map(|number| params![store, number]),
        )?;

        let mut rows = Vec::new();
        let mut changes = vec![format!("store {store}")];
        for (number, key) in &self.0 {
            if before.get(number) != Some(key) {
                rows.push(params![
                    store,
                    number,
                    key.lane,
                    key.peer,
                    key.standing,
                    key.endorsed_by,
                    key.departure.as_ref().map(Cbor)
                ]);
                changes.push(format!("lane {} is {}", key.lane, key.standing));
            }
        }

        tx.execute_each(
            "INSERT INTO lane_key (store, number, lane, peer, standing, endorsed_by, departure)
             VALUES ($1, $2, $3, $4, $5, $6, $7)
             ON CONFLICT (store, number) DO UPDATE SET lane = excluded.lane, peer = excluded.peer,
                 standing = excluded.standing, endorsed_by = excluded.endorsed_by,
                 departure = excluded.departure",
            rows,
        )?;
        Ok(changes.join(", "))
    }

    /// Records the time if a lane that was active `before` no longer is. It may have been stolen.
    pub fn note_losses(
        &self,
        tx: &Tx<'_>,
        store: StoreId,
        before: &Keyring,
        now_ms: u64,
    ) -> Result<()> {
        let mut active = before.values().filter(|key| key.standing.is_active());
        if active.all(|key| self.is_active(key.lane)) {
            return Ok(());
        }

        tx.run(
            "UPDATE store SET lane_lost_ms = $2 WHERE store = $1",
            params![store, now_ms],
        )
    }

    pub fn is_active(&self, lane: LaneId) -> bool {
        self.values()
            .any(|key| key.lane == lane && key.standing.is_active())
    }

    /// Replaces all keys except the revoked ones with the lanes that were presented with an enrollment code.
    pub fn reset(&mut self, lanes: &HqLaneKeys) {
        self.retain(|_, key| key.standing.is_revoked());
        for key in self.values_mut() {
            key.endorsed_by = None;
        }
        self.add_all(lanes, None);
    }

    /// Applies a report that was signed with the key `peer`. Changes nothing unless that key is active.
    pub fn apply_report(&mut self, peer: &str, lanes: &HqLaneKeys) {
        let own = |key: &Key| key.peer == peer && key.standing.is_active();
        let Some((&signer, _)) = self.iter().find(|(_, key)| own(key)) else {
            return;
        };
        let active = self.numbers(&lanes.active);
        let retired = self.numbers(&lanes.retired);
        // This runs even for lanes that are already retired: the thief may have been the one who retired the
        // stolen lane, in a report that listed the thief's other keys as active.
        self.suspend_descendants(&retired, &active);
        self.add_all(lanes, Some(signer));
    }

    /// Treats each admission in a genuine certificate as an endorsement by its sponsor.
    pub fn apply_certificate(
        &mut self,
        store: StoreId,
        certificate: &Certificate,
        verifier: &dyn LaneVerifier,
    ) {
        let active = self.values().filter(|key| key.standing.is_active());
        let peers = active.map(|key| (key.lane, key.peer.clone())).collect();
        let mut proven = LaneKeys { store, peers };
        let mut trusted = proven.peers.clone();
        if !proven.learn(certificate, verifier) {
            return;
        }

        for admission in certificate.admissions() {
            let Some(sponsor) = trusted.get(&admission.sponsor) else {
                continue;
            };

            let key = HqLaneKey {
                lane: admission.lane,
                peer: admission.peer.clone(),
            };
            let report = HqLaneKeys {
                active: vec![key],
                retired: Vec::new(),
            };
            self.apply_report(sponsor, &report);
            trusted.insert(admission.lane, admission.peer.clone());
        }
    }

    /// Adds the keys of unknown lanes, so that their journals can be verified. They speak for the store only
    /// once a lane has endorsed them.
    pub fn add_unendorsed(&mut self, lanes: &[HqLaneKey]) {
        for listed in lanes {
            if self.values().all(|key| key.lane != listed.lane) {
                self.add(listed, KeyStanding::Suspended, None);
            }
        }
    }

    /// Returns the departure of a lane that is revoked now. It states the lanes and entries that head office knows.
    pub fn departure(&self, tx: &Tx<'_>, store: StoreId, now_ms: u64) -> Result<Departure> {
        let select = "SELECT lane, next_seq FROM lane WHERE store = $1";
        let heads: Vec<(LaneId, Seq)> = tx.fetch(select, params![store])?;
        let heads = BTreeMap::from_iter(heads);

        let unseen_from = |key: &Key| (key.lane, heads.get(&key.lane).copied().unwrap_or(1));
        Ok(Departure {
            seen: self.values().map(unseen_from).collect(),
            ..Departure::new(DepartureReason::Retired, RETIRED_BY, now_ms)
        })
    }

    /// Revokes the keys of one lane, or of all lanes. Returns `false` if there are none. A lane keeps its first
    /// `departure`.
    pub fn revoke(&mut self, lane: Option<LaneId>, departure: &Departure) -> bool {
        let mut chosen = Vec::from_iter(self.values());
        if let Some(lane) = lane {
            chosen.retain(|key| key.lane == lane);
            // A suspended key may be a thief's claim to another lane's id, so it is only the last resort.
            chosen.sort_by_key(|key| key.standing.is_suspended());
            chosen.truncate(1);
        }
        let peers: BTreeSet<String> = chosen.iter().map(|key| key.peer.clone()).collect();
        let mut revoked = BTreeSet::new();
        for (number, key) in &mut self.0 {
            if peers.contains(&key.peer) {
                key.standing = KeyStanding::Revoked;
                if lane == Some(key.lane) {
                    key.departure.get_or_insert_with(|| departure.clone());
                }
                revoked.insert(*number);
            }
        }
        self.suspend_descendants(&revoked, &BTreeSet::new());
        !revoked.is_empty()
    }

    /// Returns the revocations, each under the lane's own id and under any `active` id that has its key.
    pub fn revocations(&self, active: &[HqLaneKey]) -> Vec<Revocation> {
        let mut revocations = Vec::new();
        for key in self.values() {
            let Some(departure) = &key.departure else {
                continue;
            };

            let aliases = active.iter().filter(|it| it.peer == key.peer);
            let lanes = BTreeSet::from_iter(aliases.map(|it| it.lane).chain([key.lane]));
            revocations.extend(lanes.into_iter().map(|lane| Revocation {
                lane,
                departure: departure.clone(),
            }));
        }
        revocations
    }

    fn find(&self, listed: &HqLaneKey) -> Option<u64> {
        let mut keys = self.iter();
        let found = keys.find(|(_, key)| key.lane == listed.lane && key.peer == listed.peer);
        found.map(|(number, _)| *number)
    }

    fn numbers(&self, listed: &[HqLaneKey]) -> BTreeSet<u64> {
        listed.iter().filter_map(|key| self.find(key)).collect()
    }

    fn add_all(&mut self, lanes: &HqLaneKeys, endorser: Option<u64>) {
        let keys = self.values();
        let revoked = keys.filter(|key| key.standing.is_revoked());
        let revoked: BTreeSet<String> = revoked.map(|key| key.peer.clone()).collect();
        let active = lanes.active.iter().map(|key| (key, KeyStanding::Active));
        // Unknown retired lanes are stored too, so that a lane that is behind cannot endorse them later.
        let retired = lanes.retired.iter().map(|key| (key, KeyStanding::Retired));
        for (listed, standing) in retired.chain(active) {
            if !revoked.contains(&listed.peer) {
                self.add(listed, standing, endorser);
            }
        }
    }

    /// Whether `listed` pairs one known lane's id with another one's key. Revoking the first would then end the second.
    fn crosses_lanes(&self, listed: &HqLaneKey) -> bool {
        self.find(listed).is_none()
            && self.values().any(|key| key.lane == listed.lane)
            && self.values().any(|key| key.peer == listed.peer)
    }

    fn add(&mut self, listed: &HqLaneKey, standing: KeyStanding, endorsed_by: Option<u64>) {
        let is_disputed = self.crosses_lanes(listed)
            || self
                .values()
                .any(|key| key.conflicts_with(listed, standing));
        let kept = self.values().filter(|key| !key.standing.is_revoked());
        let has_room = kept.count() < KEYS_MAX;

        let known = self.find(listed).and_then(|number| self.get_mut(&number));
        if let Some(key) = known {
            debug_assert!(!key.standing.is_revoked(), "a revocation is permanent");
            if standing.is_retired() {
                key.standing = standing;
            } else if key.standing.is_suspended() && !is_disputed {
                key.standing = standing;
                key.endorsed_by = endorsed_by;
            }
        } else if has_room && !is_disputed {
            let number = self.last_key_value().map_or(1, |(last, _)| last + 1);
            let key = Key {
                lane: listed.lane,
                peer: listed.peer.clone(),
                standing,
                endorsed_by,
                departure: None,
            };
            self.insert(number, key);
        }
    }

    /// Suspends each active key whose chain of endorsers reaches a `distrusted` key before a `confirmed` one.
    fn suspend_descendants(&mut self, distrusted: &BTreeSet<u64>, confirmed: &BTreeSet<u64>) {
        if distrusted.is_empty() {
            return;
        }
        let is_doubtful = |number: &u64| {
            let chain = std::iter::successors(Some(*number), |n| self.get(n)?.endorsed_by);
            for (steps, link) in chain.enumerate() {
                // Keys that endorse each other in a circle have no claim to be trusted.
                if distrusted.contains(&link) || steps > self.len() {
                    return true;
                }
                if confirmed.contains(&link) {
                    break;
                }
            }
            false
        };
        let doubtful: BTreeSet<u64> = self.keys().copied().filter(is_doubtful).collect();
        for (number, key) in &mut self.0 {
            if key.standing.is_active() && doubtful.contains(number) {
                key.standing = KeyStanding::Suspended;
            }
        }
    }
}
