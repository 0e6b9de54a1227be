//! Records the use of single-use coupons and vouchers, and detects those that two stores accepted.
//!
//! Such a code moves between stores like any other balance. Two stores can both accept it only if one of them
//! takes a risk while head office or the other store is unreachable.

use ledger::StoreId;
use model::{BearerCode, Receipt, parse_voucher_key};

use super::is_storable;
use crate::Result;
use crate::ingest::NewEntry;
use crate::sql::{Tx, params};

/// Returns the keys of the coupons and vouchers that a receipt uses up.
pub(super) fn used(receipt: &Receipt) -> impl Iterator<Item = String> {
    receipt.single_use_ids().filter(|key| is_storable(key))
}

/// Returns another store that has used the coupon or voucher, and its receipt number.
pub(super) fn other_use(
    tx: &Tx<'_>,
    store: StoreId,
    code: &str,
) -> Result<Option<(StoreId, String)>> {
    let sql = "SELECT store, receipt FROM coupon_use WHERE code = $1 AND store <> $2
               ORDER BY store, receipt LIMIT 1";
    tx.fetch_opt(sql, params![code, store])
}

/// Records the codes that a receipt uses or releases. Returns a message if another store also accepted one of
/// them. The used codes must be locked.
pub(super) fn record(
    tx: &Tx<'_>,
    store: StoreId,
    entry: &NewEntry,
    receipt: &Receipt,
) -> Result<Option<String>> {
    let id = receipt.id.as_str();
    let mut twice = None;
    for code in used(receipt) {
        if let Some((other, first)) = other_use(tx, store, &code)? {
            let name = "SELECT name FROM store WHERE store = $1";
            let name: String = tx.fetch_one(name, params![other])?;
            let (noun, number) = match parse_voucher_key(&code) {
                Some(number) => ("voucher", number),
                None => ("single-use coupon", code.as_str()),
            };
            twice.get_or_insert(format!(
                "the {noun} {} was used on receipt {first} of {name} and on receipt {id} of this \
                 store: check who presented it",
                BearerCode::from(number)
            ));
        }

        let insert = "INSERT INTO coupon_use (code, store, receipt, lane, seq)
                      VALUES ($1, $2, $3, $4, $5) ON CONFLICT DO NOTHING";
        tx.execute(insert, params![code, store, id, entry.lane, entry.seq])?;
    }

    if let Some(voids) = &receipt.detail.voids {
        let freed = voids.released.iter().filter(|code| is_storable(code));
        let freed = freed.map(|code| params![code, store, voids.receipt.as_str()]);
        let sql = "DELETE FROM coupon_use WHERE code = $1 AND store = $2 AND receipt = $3";
        tx.execute_each(sql, freed)?;
    }

    Ok(twice)
}
