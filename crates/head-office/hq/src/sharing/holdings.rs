//! The part of a gift card, points or account balance that each store holds, according to the uploaded journals.
//!
//! This answers lookups without involving the other stores, which may be closed. A store's part is negative if it
//! has accepted a closed store's gift card, or has been paid for another store's charge. The other stores are
//! then asked to transfer their parts, however long they stay closed, until it is covered.

use catalog::CustomerId;
use ledger::{ChainBalance, StoreId};
use wire::HqTopic;

use super::balances::{Amounts, allowances, customer_of, has_merged, is_active, names_of};
use crate::Result;
use crate::customers::numbers_of;
use crate::sql::{Tx, params};

/// How long to wait before asking a store again that has kept part of an overdrawn balance, for example because
/// one of its sales had reserved it.
pub(super) const COVER_RETRY_MS: u64 = 60_000;

/// Returns each store's part of a balance, including its parts under the other numbers of a merged customer.
///
/// This leaves out what `asker` counts itself. That is all of its part, once it has journaled the merges.
fn holdings(tx: &Tx<'_>, balance: &str, asker: Option<StoreId>) -> Result<Amounts> {
    let mut parts = parts_of(tx, balance, asker)?;
    let Some(customer) = customer_of(balance) else {
        return Ok(parts);
    };

    let prefix = &balance[..balance.len() - customer.len()];
    for alias in &numbers_of(tx, &customer.into())?[1..] {
        let counted_by = match asker {
            Some(store) if has_merged(tx, store, &alias.0, customer)? => asker,
            _ => None,
        };
        for (store, part) in parts_of(tx, &format!("{prefix}{alias}"), counted_by)? {
            *parts.entry(store).or_default() += part;
        }
    }
    Ok(parts)
}

/// Returns each store's part of the balance with exactly this name.
fn parts_of(tx: &Tx<'_>, name: &str, except: Option<StoreId>) -> Result<Amounts> {
    let mut parts = allowances(tx, name)?;

    let sql = "SELECT store, spent FROM balance_gain WHERE balance = $1";
    for (store, spent) in tx.fetch::<(StoreId, i64)>(sql, params![name])? {
        *parts.entry(store).or_default() -= i128::from(spent);
    }

    parts.retain(|store, _| Some(*store) != except);
    Ok(parts)
}

/// Returns [`wire::HqReservationResponse::posted_elsewhere`].
///
/// Transfers to and from `store` are taken out. The store accounts for them itself, because only it knows which
/// of them its own balance includes at this instant.
pub(super) fn posted_elsewhere(tx: &Tx<'_>, store: StoreId, balance: &str) -> Result<Option<i64>> {
    let mut total = None;
    for name in names_of(balance) {
        let parts = holdings(tx, &name, Some(store))?;
        if parts.is_empty() {
            continue;
        }

        let mut sum = 0;
        for (other, part) in parts {
            // Nothing comes back from a revoked store.
            if part < 0 || is_active(tx, other)? {
                sum += part;
            }
        }

        let sql = "SELECT CASE WHEN receiver = $2 THEN released ELSE -released END FROM transfer
                   WHERE balance = $1 AND (receiver = $2 OR sender = $2)";
        let transfers: Vec<i64> = tx.fetch(sql, params![name, store])?;
        sum += transfers.into_iter().map(i128::from).sum::<i128>();

        // The other name is that of a negative points balance.
        *total.get_or_insert(0) += if name == balance { sum } else { -sum };
    }
    // Only forged journals add up to more than fits, and they must not be worth anything.
    Ok(total.map(|total: i128| i64::try_from(total).unwrap_or(0)))
}

/// Returns the refusal to erase a customer who owes money. The store that erases them writes off its own part,
/// and a revoked store's part can never be paid.
pub(crate) fn erasure_refusal(
    tx: &Tx<'_>,
    by: Option<StoreId>,
    id: &CustomerId,
) -> Result<Option<model::Refusal>> {
    // A store may upload charges before it has reported its currency.
    let sql = "SELECT currency FROM store
               UNION SELECT substr(g.balance, 1, 3) FROM store s CROSS JOIN balance_gain g
               WHERE s.currency = '' AND g.store = s.store";
    for code in tx.fetch::<String>(sql, params![])? {
        let account = ChainBalance::Account {
            currency: &code,
            customer: &id.0,
        };
        let mut parts = Vec::new();
        for (store, part) in holdings(tx, &account.to_string(), None)? {
            if Some(store) != by && is_active(tx, store)? {
                parts.push(part.clamp(i64::MIN.into(), i64::MAX.into()) as i64);
            }
        }

        // Postings have a valid currency, so nothing is owed in any other.
        if let Ok(currency) = code.parse()
            && let Err(refusal) = admin::customer_rules::check_erasure(&parts, currency)
        {
            return Ok(Some(refusal));
        }
    }
    Ok(None)
}

/// Returns whether a store can take more from a balance than it holds, and have the others make up for it.
pub(super) fn can_be_overdrawn(balance: &str) -> bool {
    matches!(
        ChainBalance::parse(balance),
        Some(ChainBalance::GiftCard { .. } | ChainBalance::Account { .. })
    )
}

/// Asks the stores that hold part of a balance, from `due_ms` on, to transfer it to those that have overdrawn it.
/// This replaces the earlier requests of its kind. The balance must be locked.
pub(super) fn cover_overdrafts(tx: &Tx<'_>, balance: &str, due_ms: u64) -> Result<()> {
    if !can_be_overdrawn(balance) {
        return Ok(());
    }

    let sql = "UPDATE transfer SET due_ms = 0 WHERE balance = $1 AND due_ms > 0";
    tx.execute(sql, params![balance])?;

    // A store must have requested a gift card, or forged receipts would get around the limit on guessing numbers.
    let sql = if customer_of(balance).is_some() {
        "INSERT INTO transfer (balance, receiver, sender, due_ms, is_wanted) VALUES ($1, $2, $3, $4, 1)
         ON CONFLICT (balance, receiver, sender) DO UPDATE SET due_ms = excluded.due_ms, is_wanted = 1"
    } else {
        "UPDATE transfer SET due_ms = $4
         WHERE balance = $1 AND receiver = $2 AND sender = $3 AND is_wanted = 1"
    };

    let parts = holdings(tx, balance, None)?;
    for (receiver, _) in parts.iter().filter(|(_, part)| **part < 0) {
        if !is_active(tx, *receiver)? {
            continue;
        }
        for (sender, _) in parts.iter().filter(|(_, part)| **part > 0) {
            if tx.execute(sql, params![balance, receiver, sender, due_ms])? > 0 {
                tx.signal(*sender, HqTopic::Balances)?;
            }
        }
    }
    Ok(())
}
