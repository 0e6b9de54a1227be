//! Limits, audits and reverts the changes that lanes make to existing customers.
//!
//! A request may come from a thief who has a lane's key. The version that it replaces is therefore kept for
//! 30 days, or until the customer is erased.

use std::collections::BTreeMap;
use std::ops::Range;

use admin::{Actor, Permit};
use catalog::{Customer, CustomerField, CustomerId};
use ledger::{CustomerRecord, LaneId, StoreId, short_digest};

use super::{Directory, Stored, decode, load, wipe_version};
use crate::access::require_access;
use crate::health::HOUR_MS;
use crate::sharing::holdings::erasure_refusal;
use crate::sql::{Cbor, Tx, params};
use crate::{AlertCause, HeadOffice, LaneIncident, Result};

/// The number of erasures and merges that one store may make per hour, and likewise of edits to customers that
/// it did not add. It sends the rest again later.
pub const CUSTOMER_CHANGES_MAX: u64 = 100;
/// The same limit for edits to the store's own customers. It is higher, to allow for imports.
const OWN_EDITS_MAX: u64 = 1000;
/// From this many changes in an hour, a store's changes are audited and raise an alert.
const MASS_CHANGE_MIN: u64 = 50;
const KEPT_MS: u64 = 30 * 24 * HOUR_MS;

type Written = BTreeMap<CustomerField, u16>;

/// The source of a request.
#[derive(Clone, Copy)]
pub(crate) struct Sender {
    pub store: StoreId,
    pub lane: LaneId,
}

/// Recognizes a field's value. It is too short to reveal the value after an erasure.
fn checksum(customer: &Customer, field: CustomerField) -> u16 {
    short_digest(customer.field_text(field).as_bytes()) as u16
}

/// Returns the number of changes of each kind that a store has made in the current hour.
pub(super) fn counts(tx: &Tx<'_>, store: StoreId, now_ms: u64) -> Result<BTreeMap<String, u64>> {
    let sql =
        "SELECT kind, count(*) FROM customer_change WHERE store = $1 AND at_ms >= $2 GROUP BY kind";
    let rows = tx.fetch(sql, params![store, now_ms - now_ms % HOUR_MS])?;
    Ok(rows.into_iter().collect())
}

/// Overwrites the earlier versions of a customer who has been erased.
pub(super) fn wipe(tx: &Tx<'_>, id: &CustomerId) -> Result<()> {
    let sql =
        "SELECT version, kept_bytes FROM customer_change WHERE customer = $1 AND kept_bytes > 0";
    for (version, bytes) in tx.fetch(sql, params![id.0])? {
        wipe_version(tx, version, bytes)?;
    }

    let sql = "UPDATE customer_change SET kept_bytes = 0 WHERE customer = $1";
    tx.run(sql, params![id.0])
}

/// Drops the changes that are too old to revert.
pub(super) fn expire(tx: &Tx<'_>, now_ms: u64) -> Result<()> {
    let sql = "DELETE FROM customer_change WHERE at_ms < $1 RETURNING version, kept_bytes";
    let expired = tx.fetch(sql, params![now_ms.saturating_sub(KEPT_MS)])?;
    for (version, bytes) in expired {
        if bytes > 0 {
            wipe_version(tx, version, bytes)?;
        }
    }
    Ok(())
}

/// Audits a request that has brought its store to `count` changes in this hour, if that is unusually many.
pub(super) fn report(
    tx: &Tx<'_>,
    Sender { store, lane }: Sender,
    count: u64,
    now_ms: u64,
) -> Result<()> {
    if count < MASS_CHANGE_MIN {
        return Ok(());
    }

    let incident = LaneIncident {
        lane,
        cause: AlertCause::Customers,
        at_ms: now_ms,
        detail: count.to_string(),
    };
    incident.save(tx, store)?;

    let detail = format!("{count} customers within an hour, store {store}");
    tx.audit(&format!("lane {lane}"), "change-customers", &detail, now_ms)
}

/// Restores the fields that a lane changed in a period, unless they have changed again. Returns the number of
/// reverted changes. Erasures and merges stay.
pub(crate) fn revert(
    tx: &Tx<'_>,
    sender: Sender,
    period_ms: Range<u64>,
    now_ms: u64,
) -> Result<usize> {
    Directory::write(tx, now_ms, |directory| {
        let sql = "SELECT v.record, c.written FROM customer_change c
                   JOIN customer_version v ON v.version = c.version
                   WHERE c.store = $1 AND c.lane = $2 AND c.at_ms >= $3 AND c.at_ms < $4
                     AND c.kept_bytes > 0
                   ORDER BY c.version DESC";
        let changes: Vec<(_, Cbor<Written>)> = tx.fetch(
            sql,
            params![sender.store, sender.lane, period_ms.start, period_ms.end],
        )?;

        let mut reverted = 0;
        for (bytes, Cbor(written)) in changes {
            if let Some(before) = decode(bytes)?.customer()
                && let Some(stored) = load(tx, &before.id)?
                && let Some(current) = stored.record.customer()
            {
                let mut record = stored.record.clone();
                for (field, sum) in written {
                    if checksum(&current, field) == sum {
                        record.write(field, &before.field_text(field), now_ms);
                    }
                }
                if record != stored.record {
                    directory.save(Some(&stored), &record)?;
                    reverted += 1;
                }
            }
        }
        Ok(reverted)
    })
}

impl Directory<'_> {
    /// Saves a lane's change and adds it to `counts`, unless the store has reached its limit or it erases
    /// another store's debtor. The store sends such a change again later.
    pub(super) fn save_change(
        &mut self,
        Sender { store, lane }: Sender,
        old: &Stored,
        new: &CustomerRecord,
        counts: &mut BTreeMap<String, u64>,
        now_ms: u64,
    ) -> Result<()> {
        if new.is_erased()
            && !old.record.is_erased()
            && erasure_refusal(self.tx, Some(store), &new.id)?.is_some()
        {
            return Ok(());
        }

        let mut written = Written::new();
        if let (Some(before), Some(after)) = (old.record.customer(), new.customer()) {
            for field in CustomerField::ALL {
                if before.field_text(field) != after.field_text(field) {
                    written.insert(field, checksum(&after, field));
                }
            }
        }

        let is_removal = new.is_erased() != old.record.is_erased()
            || new.merged_into() != old.record.merged_into();
        let (kind, max) = if is_removal {
            ("removal", CUSTOMER_CHANGES_MAX)
        } else if written.is_empty() {
            return self.save(Some(old), new);
        } else if new.origin == Some(store) {
            ("own", OWN_EDITS_MAX)
        } else {
            ("other", CUSTOMER_CHANGES_MAX)
        };
        let count = counts.entry(kind.to_owned()).or_default();
        if *count >= max {
            return Ok(());
        }
        *count += 1;

        let sql = "INSERT INTO customer_change (version, customer, store, lane, at_ms, kind, kept_bytes, written)
                   VALUES ($1, $2, $3, $4, $5, $6, $7, $8)";
        let row = params![
            old.version,
            new.id.0,
            store,
            lane,
            now_ms,
            kind,
            old.bytes,
            Cbor(written)
        ];
        self.tx.execute(sql, row)?;
        self.save(None, new)
    }
}

impl HeadOffice {
    /// Reverts the edits of the [`LaneIncident`] at `at_ms`, and returns their number. This includes the hours
    /// before and after it, in which a part of the change may have gone unnoticed.
    pub async fn revert_customers(
        &self,
        actor: &Actor,
        store: StoreId,
        lane: LaneId,
        at_ms: u64,
        now_ms: u64,
    ) -> Result<usize> {
        require_access(actor, Permit::EditCustomers)?;

        let actor = actor.name.clone();
        self.write(move |tx| {
            let period_ms = at_ms.saturating_sub(HOUR_MS)..at_ms.saturating_add(2 * HOUR_MS);
            let count = revert(tx, Sender { store, lane }, period_ms, now_ms)?;
            let detail = format!("{count} changes by lane {lane}, store {store}");
            tx.audit(&actor, "revert-customers", &detail, now_ms)?;
            Ok(count)
        })
        .await
    }
}
