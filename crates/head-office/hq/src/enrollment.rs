//! Enrollment codes, the keys with which lanes sign their requests, and revocation.
//!
//! A key is identified by its lane's peer id. The transport verifies signatures, and this module decides
//! whether a key speaks for a store. Nothing is cached, so a revocation applies to the next request in every
//! process.

use admin::{Actor, Permit};
use ledger::{Certificate, LaneId, Revocation, StoreId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use wire::{HqEnrollRequest, HqEnrolled, HqLaneKey, HqLaneKeys, HqStoreProfile, HqTopic};

use crate::access::authorize;
use crate::keyring::{KEYS_MAX, Key, KeyStanding, Keyring};
use crate::sql::{Tx, params, sql_row};
use crate::{HeadOffice, HqError, PublishScope, Result, bail};

/// How long an enrollment code is valid.
const CODE_LIFETIME_MS: u64 = 24 * 60 * 60 * 1000;
/// The maximum length of a name, a region, a time zone or a peer id.
const TEXT_CHARS_MAX: usize = 100;
/// How long a request is remembered after it expires. This covers the difference between the clocks of head
/// office's processes.
const SEEN_MARGIN_MS: u64 = 5 * 60 * 1000;

/// The store that an enrollment code admits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EnrollmentOffer {
    pub name: String,
    /// The region of a new store, or empty for none. An enrolled store keeps its region.
    pub region: String,
    /// The enrolled store that may use the code to enroll again, or `None` for a new store.
    pub store: Option<StoreId>,
}

/// A lane's key, as head office knows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LaneKeySummary {
    /// The key's position in the store's list.
    pub number: u64,
    pub lane: LaneId,
    /// The lane's peer id, which contains its public key.
    pub peer: String,
    pub standing: KeyStanding,
    /// The lane that endorsed the key, unless it was enrolled with a code.
    pub endorsed_by: Option<LaneId>,
}

/// Head office's self-signed certificate and its private key.
#[derive(Clone)]
pub struct OwnCertificate {
    pub certificate_pem: String,
    pub key_pem: String,
}

sql_row!(OwnCertificate {
    certificate_pem,
    key_pem
});

struct StoredCode {
    offer: EnrollmentOffer,
    expires_ms: u64,
    used_by: Option<(StoreId, String)>,
}

impl HeadOffice {
    /// Stores the hash of a one-time code's random secret, and returns the time at which the code expires.
    pub async fn issue_enrollment_code(
        &self,
        actor: &Actor,
        offer: EnrollmentOffer,
        secret: &[u8],
        now_ms: u64,
    ) -> Result<u64> {
        check_text("store's name", &offer.name)?;
        check_optional_text("region", &offer.region)?;

        let actor = actor.clone();
        let hash = hash_enrollment_secret(secret);
        let expires_ms = now_ms + CODE_LIFETIME_MS;
        let region = PublishScope::Region(offer.region.clone());
        let scope = offer.store.map_or(region, PublishScope::Store);

        self.write(move |tx| {
            authorize(tx, &actor, Permit::Manage, &scope)?;

            let mut detail = offer.name.clone();
            if let Some(store) = offer.store {
                tx.lock_store(store)?;
                detail = format!("{detail}, store {store}");
            }

            tx.execute(
                "DELETE FROM enrollment_code WHERE expires_ms < $1",
                params![now_ms.saturating_sub(CODE_LIFETIME_MS)],
            )?;

            tx.execute(
                "INSERT INTO enrollment_code (secret_hash, name, region, for_store, expires_ms,
                                              issued_by)
                 VALUES ($1, $2, $3, $4, $5, $6)",
                params![
                    hash,
                    offer.name,
                    offer.region,
                    offer.store,
                    expires_ms,
                    actor.name
                ],
            )?;

            tx.audit(&actor.name, "issue-enrollment-code", &detail, now_ms)?;
            Ok(expires_ms)
        })
        .await
    }

    /// Fails unless a code with this [`hash_enrollment_secret`] was issued. This changes nothing.
    pub async fn check_enrollment_code(&self, hash: [u8; 32]) -> Result<()> {
        self.read(move |tx| find_code(tx, hash).map(drop)).await
    }

    /// Redeems a code in a request that was signed with the key `peer`. Repeating the request with the same
    /// store and key succeeds.
    pub async fn enroll(
        &self,
        peer: &str,
        request: HqEnrollRequest,
        now_ms: u64,
    ) -> Result<HqEnrolled> {
        let peer = peer.to_owned();
        let hash = hash_enrollment_secret(&request.secret);
        self.write(move |tx| {
            let store = request.profile.store;
            // The update locks the row, so only one of several concurrent requests claims the code. Any error below
            // rolls the claim back.
            let claimed = tx.execute(
                "UPDATE enrollment_code SET used_store = $1, used_peer = $2
                 WHERE secret_hash = $3 AND used_store IS NULL",
                params![store, peer, hash],
            )?;

            let code = find_code(tx, hash)?;
            if code.used_by != Some((store, peer.clone())) {
                return Err(refuse_code("has already been used"));
            }
            if claimed == 0 {
                authenticate(tx, store, &peer)?;

                // The cancellation of the earlier attempt may still be on its way, and must not end this one.
                let sql =
                    "UPDATE store SET last_seen_ms = $2 WHERE store = $1 AND last_seen_ms = 0";
                tx.run(sql, params![store, now_ms])?;
                return enrollment(tx, store);
            }
            if now_ms >= code.expires_ms {
                return Err(refuse_code("has expired"));
            }
            if code.offer.store.is_some_and(|only| only != store) {
                return Err(refuse_code("was issued for another store"));
            }

            admit(tx, &code.offer, &request.profile, now_ms)?;
            let actor = format!("lane {}", authenticate(tx, store, &peer)?);
            let detail = format!("{}, store {store}", code.offer.name);
            tx.audit(&actor, "enroll-store", &detail, now_ms)?;
            enrollment(tx, store)
        })
        .await
    }

    /// Forgets a new store that has uploaded nothing, and makes its code valid again. Any other store is left as it is.
    pub async fn cancel_enrollment(&self, store: StoreId, now_ms: u64) -> Result<()> {
        self.write(move |tx| {
            tx.lock_store(store)?;
            let is_silent =
                "SELECT store FROM store WHERE store = $1 AND last_seen_ms = 0 AND revoked_ms = 0";
            let release = "UPDATE enrollment_code SET used_store = NULL, used_peer = NULL
                           WHERE used_store = $1 AND for_store IS NULL";
            let keys = Keyring::load(tx, store)?;
            let has_revoked_key = keys.values().any(|key| key.standing.is_revoked());
            if has_revoked_key
                || !tx.exists(is_silent, params![store])?
                || tx.execute(release, params![store])? == 0
            {
                return Ok(());
            }

            tx.run("DELETE FROM lane_key WHERE store = $1", params![store])?;
            tx.run("DELETE FROM store WHERE store = $1", params![store])?;
            tx.signal_all(HqTopic::Stores)?;
            tx.audit(&format!("store {store}"), "cancel-enrollment", "", now_ms)
        })
        .await
    }

    /// Enrolls a new store without a code. This is for tests, simulations and benchmarks, and has no route.
    pub async fn enroll_directly(
        &self,
        name: &str,
        region: &str,
        profile: HqStoreProfile,
        now_ms: u64,
    ) -> Result<()> {
        let offer = EnrollmentOffer {
            name: name.to_owned(),
            region: region.to_owned(),
            store: None,
        };
        self.write(move |tx| admit(tx, &offer, &profile, now_ms))
            .await
    }

    /// Returns the lane that holds the key `peer`. Fails with [`HqError::Unauthenticated`] unless the key
    /// currently speaks for the store.
    pub async fn authenticate_lane(&self, store: StoreId, peer: &str) -> Result<LaneId> {
        let peer = peer.to_owned();
        self.queues
            .look_up(move |tx| authenticate(tx, store, &peer))
            .await
    }

    /// Records a signed request that is valid until `expires_ms`. Fails if any process has recorded it before.
    pub async fn record_request(
        &self,
        store: StoreId,
        request: [u8; 16],
        expires_ms: u64,
        now_ms: u64,
    ) -> Result<()> {
        let added = self.write(move |tx| {
            tx.execute(
                "DELETE FROM seen_request WHERE store = $1 AND expires_ms < $2",
                params![store, now_ms.saturating_sub(SEEN_MARGIN_MS)],
            )?;
            tx.execute(
                "INSERT INTO seen_request (store, expires_ms, request) VALUES ($1, $2, $3)
                 ON CONFLICT DO NOTHING",
                params![store, expires_ms, request],
            )
        });

        if added.await? == 0 {
            bail!(
                Unauthenticated,
                "this request was already received: sign each request separately"
            );
        }
        Ok(())
    }

    /// Applies the report of the lane with the key `peer`: trusts the active lanes, and stops trusting the
    /// retired ones and any unlisted keys that they endorsed. Returns all of the store's revocations.
    pub async fn report_lanes(
        &self,
        store: StoreId,
        peer: &str,
        lanes: HqLaneKeys,
        now_ms: u64,
    ) -> Result<Vec<Revocation>> {
        check_lanes(&lanes)?;

        let active = lanes.active.clone();
        let peer = peer.to_owned();
        let change = move |tx: &Tx<'_>, keys: &mut Keyring| {
            let signer = authenticate(tx, store, &peer)?;
            keys.apply_report(&peer, &lanes);
            Ok(signer)
        };
        self.change_keys(store, "report-lanes", now_ms, change)
            .await?;

        let keys = self.read(move |tx| Keyring::load(tx, store)).await?;
        Ok(keys.revocations(&active))
    }

    /// Answers like [`HeadOffice::report_lanes`], but changes nothing. Any key of the store may ask, unless it was
    /// revoked itself, because a revocation can leave no active key that could report.
    pub async fn lanes_to_retire(
        &self,
        store: StoreId,
        peer: &str,
        active: &[HqLaneKey],
    ) -> Result<Vec<Revocation>> {
        let keys = self.read(move |tx| Keyring::load(tx, store)).await?;

        let may_ask = |key: &Key| key.peer == peer && !key.standing.is_revoked();
        if !keys.values().any(may_ask) {
            bail!(
                Unauthenticated,
                "this lane's key is unknown or was revoked: ask head office for an enrollment code"
            );
        }

        Ok(keys.revocations(active))
    }

    /// Trusts the key `peer` if its certificate leads back to an active key. Otherwise, fails like
    /// [`HeadOffice::authenticate_lane`].
    pub async fn accept_certificate(
        &self,
        store: StoreId,
        peer: &str,
        certificate: Certificate,
        now_ms: u64,
    ) -> Result<()> {
        for admission in certificate.admissions() {
            check_text("peer id", &admission.peer)?;
        }

        let verifier = self.verifier.clone();
        let is_own = certificate.admission.peer == peer;
        let change = move |_: &Tx<'_>, keys: &mut Keyring| {
            if is_own {
                keys.apply_certificate(store, &certificate, verifier.as_ref());
            }
            Ok(certificate.admission.lane)
        };
        self.change_keys(store, "present-certificate", now_ms, change)
            .await?;
        self.authenticate_lane(store, peer).await.map(drop)
    }

    /// Changes a store's keys. `change` returns the lane to name in the audit log.
    async fn change_keys(
        &self,
        store: StoreId,
        action: &'static str,
        now_ms: u64,
        change: impl Fn(&Tx<'_>, &mut Keyring) -> Result<LaneId> + Clone + Send + Sync + 'static,
    ) -> Result<()> {
        let apply = move |tx: &Tx<'_>| -> Result<_> {
            let before = Keyring::load(tx, store)?;
            let mut after = before.clone();
            let signer = change(tx, &mut after)?;
            Ok((after != before).then_some((signer, before, after)))
        };

        // Lanes repeat their requests, so most of them need no write.
        if self.read(apply.clone()).await?.is_none() {
            return Ok(());
        }
        self.write(move |tx| {
            tx.lock_store(store)?;
            let Some((signer, before, after)) = apply(tx)? else {
                return Ok(());
            };
            let changes = after.save(tx, store, &before)?;
            after.note_losses(tx, store, &before, now_ms)?;
            tx.signal(store, HqTopic::Keys)?;
            let actor = format!("lane {signer}");
            tx.audit(&actor, action, &changes, now_ms)
        })
        .await
    }

    /// Permanently revokes one lane's key, or with `None`, the store and all of its keys. The store's data is
    /// kept.
    pub async fn revoke(
        &self,
        actor: &Actor,
        store: StoreId,
        lane: Option<LaneId>,
        now_ms: u64,
    ) -> Result<()> {
        let actor = actor.clone();
        self.write_revocation(move |tx| {
            authorize(tx, &actor, Permit::Manage, &PublishScope::Store(store))?;
            tx.lock_store(store)?;
            let before = Keyring::load(tx, store)?;
            let mut after = before.clone();
            let departure = before.departure(tx, store, now_ms)?;
            match (after.revoke(lane, &departure), lane) {
                (true, Some(_)) => {}
                (false, Some(lane)) => return Err(HqError::UnknownLane { store, lane }),
                (_, None) => close_store(tx, store, now_ms)?,
            }
            let changes = after.save(tx, store, &before)?;
            after.note_losses(tx, store, &before, now_ms)?;
            tx.signal(store, HqTopic::Keys)?;
            let action = lane.map_or("revoke-store", |_| "revoke-lane");
            tx.audit(&actor.name, action, &changes, now_ms)
        })
        .await
    }

    /// Returns an enrolled store's name and region.
    pub async fn enrollment(&self, store: StoreId) -> Result<HqEnrolled> {
        self.read(move |tx| enrollment(tx, store)).await
    }

    /// Returns a store's keys, oldest first.
    pub async fn lane_keys(&self, store: StoreId) -> Result<Vec<LaneKeySummary>> {
        let Keyring(keys) = self.read(move |tx| Keyring::load(tx, store)).await?;
        let summaries = keys.iter().map(|(number, key)| LaneKeySummary {
            number: *number,
            lane: key.lane,
            peer: key.peer.clone(),
            standing: key.standing,
            endorsed_by: key.endorsed_by.and_then(|by| Some(keys.get(&by)?.lane)),
        });
        Ok(summaries.collect())
    }

    /// Returns the certificate that all processes share. If there is none yet, `candidate` becomes it.
    pub async fn own_certificate(&self, candidate: OwnCertificate) -> Result<OwnCertificate> {
        self.write(move |tx| {
            tx.execute(
                "INSERT INTO own_certificate (id, certificate_pem, key_pem) VALUES (1, $1, $2)
                 ON CONFLICT DO NOTHING",
                params![candidate.certificate_pem, candidate.key_pem],
            )?;
            let select = "SELECT certificate_pem, key_pem FROM own_certificate WHERE id = 1";
            tx.fetch_one(select, params![])
        })
        .await
    }
}

/// Returns the hash under which a code is stored. It identifies the code, but cannot redeem it.
pub fn hash_enrollment_secret(secret: &[u8]) -> [u8; 32] {
    blake3::derive_key("lanemesh enrollment code", secret)
}

fn refuse_code(reason: &str) -> HqError {
    HqError::Forbidden(format!(
        "the enrollment code {reason}. Nothing was changed: ask head office for a new code"
    ))
}

fn find_code(tx: &Tx<'_>, hash: [u8; 32]) -> Result<StoredCode> {
    let code = tx.fetch_opt(
        "SELECT name, region, for_store, expires_ms, used_store, used_peer FROM enrollment_code
         WHERE secret_hash = $1",
        params![hash],
    )?;
    let (name, region, store, expires_ms, used_store, used_peer) =
        code.ok_or_else(|| refuse_code("is unknown or has expired"))?;

    Ok(StoredCode {
        offer: EnrollmentOffer {
            name,
            region,
            store,
        },
        expires_ms,
        used_by: Option::zip(used_store, used_peer),
    })
}

fn admit(
    tx: &Tx<'_>,
    offer: &EnrollmentOffer,
    profile: &HqStoreProfile,
    now_ms: u64,
) -> Result<()> {
    check_optional_text("currency", &profile.currency)?;
    check_optional_text("time zone", &profile.time_zone)?;
    check_lanes(&profile.lanes)?;

    let store = profile.store;
    let currency = &profile.currency;
    let zone = &profile.time_zone;
    if offer.store.is_some() {
        tx.lock_store(store)?;
        tx.changing_stock(store, None, || {
            tx.execute(
                "UPDATE store SET name = $1, revoked_ms = 0,
                 time_zone = CASE WHEN $2 = '' THEN time_zone ELSE $2 END,
                 currency = CASE WHEN $3 = '' THEN currency ELSE $3 END
             WHERE store = $4",
                params![offer.name, zone, currency, store],
            )
        })?;
    } else {
        let added = tx.execute(
            "INSERT INTO store (store, name, currency, time_zone, region, enrolled_ms)
             VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT DO NOTHING",
            params![store, offer.name, currency, zone, offer.region, now_ms],
        )?;
        if added == 0 {
            bail!(
                Conflict,
                "this store is already enrolled, and the code is for a new store. To enroll it \
                 again, ask head office to run `lanemesh hq enroll --store {store}`"
            );
        }
    }

    let before = Keyring::load(tx, store)?;
    let mut after = before.clone();
    after.reset(&profile.lanes);
    after.save(tx, store, &before)?;
    after.note_losses(tx, store, &before, now_ms)?;

    tx.signal(store, HqTopic::Keys)?;
    tx.signal_all(HqTopic::Stores)
}

fn close_store(tx: &Tx<'_>, store: StoreId, now_ms: u64) -> Result<()> {
    tx.changing_stock(store, None, || {
        tx.execute(
            "UPDATE store SET revoked_ms = $1 WHERE store = $2 AND revoked_ms = 0",
            params![now_ms.max(1), store],
        )
    })?;
    tx.signal_all(HqTopic::Stores)?;
    let cancel = "DELETE FROM enrollment_code WHERE for_store = $1";
    tx.run(cancel, params![store])
}

fn enrollment(tx: &Tx<'_>, store: StoreId) -> Result<HqEnrolled> {
    let select = "SELECT name, region FROM store WHERE store = $1";
    let found = tx.fetch_opt(select, params![store])?;
    let (name, region) = found.ok_or(HqError::UnknownStore(store))?;
    Ok(HqEnrolled { name, region })
}

fn authenticate(tx: &Tx<'_>, store: StoreId, peer: &str) -> Result<LaneId> {
    let newest = tx.fetch_opt(
        "SELECT lane, standing FROM lane_key WHERE store = $1 AND peer = $2
         ORDER BY CASE WHEN standing = 'active' THEN 0 ELSE 1 END, number DESC LIMIT 1",
        params![store, peer],
    )?;
    let reason = match newest {
        Some((lane, KeyStanding::Active)) => return Ok(lane),
        None | Some((_, KeyStanding::Suspended)) => {
            "this lane's key is not enrolled for the store. Wait until an enrolled lane endorses \
             it, or ask head office for an enrollment code"
        }
        Some((_, KeyStanding::Retired)) => {
            "this lane was reported as retired. If it is still in use, tell head office, because \
             another lane's key may have been stolen"
        }
        Some((_, KeyStanding::Revoked)) => {
            "this lane's key was revoked. To use this machine again, join the store from an empty \
             directory"
        }
    };
    Err(HqError::Unauthenticated(reason.to_owned()))
}

fn check_lanes(lanes: &HqLaneKeys) -> Result<()> {
    if lanes.active.len() + lanes.retired.len() > KEYS_MAX {
        bail!(
            Invalid,
            "a store can have at most {KEYS_MAX} lanes, including retired ones"
        );
    }
    let mut keys = lanes.active.iter().chain(&lanes.retired);
    keys.try_for_each(|key| check_text("peer id", &key.peer))
}

fn check_optional_text(what: &str, text: &str) -> Result<()> {
    if text.is_empty() {
        return Ok(());
    }
    check_text(what, text)
}

pub(crate) fn check_text(what: &str, text: &str) -> Result<()> {
    let is_too_long = text.chars().count() > TEXT_CHARS_MAX;
    if text.trim().is_empty() || is_too_long || text.contains(char::is_control) {
        bail!(
            Invalid,
            "the {what} must have 1 to {TEXT_CHARS_MAX} printable characters"
        );
    }
    Ok(())
}
