//! The movements of customers' accounts, loyalty points and gift cards.

use model::{Account, BusinessDay, Event, Posting, StoreId};
use money::Currency;

use crate::db::{Bindings, Result, key_text};
use crate::origin::Origin;
use crate::value::SqlValue;
use crate::{ReportDb, ReportScope, params};

/// A change to one balance.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BalanceMovement {
    pub day: BusinessDay,
    pub at_ms: u64,
    pub store: StoreId,
    /// The receipt's number. It is empty for an opening balance.
    pub receipt: String,
    /// The increase of the balance, in minor units or points.
    pub amount: i64,
}

crate::sql_row!(BalanceMovement {
    day,
    at_ms,
    store,
    receipt,
    amount
});

/// Identifies an account by a hash, which keeps gift card numbers out of the tables.
fn key(account: &Account, currency: Option<Currency>) -> Option<i64> {
    let currency = if matches!(account, Account::Points(_)) {
        None
    } else {
        currency
    };
    let name = format!(
        "{}/{}",
        currency.as_ref().map_or("", |it| it.code()),
        account.balance_key()?
    );
    Some(ledger::short_digest(name.as_bytes()).cast_signed())
}

pub(crate) fn rows(origin: &Origin, event: &Event) -> Vec<Vec<SqlValue>> {
    let Some(dated) = event.postings() else {
        return Vec::new();
    };
    let receipt = event.receipt().map_or(String::new(), |it| key_text(&it.id));
    let debits = dated.postings.iter().flat_map(Posting::debits).enumerate();
    let rows = debits.filter_map(|(part, (account, debit))| {
        if debit == 0 {
            return None;
        }

        let key = key(account, dated.currency)?;
        Some(origin.row(params![
            part,
            key,
            receipt,
            account.class().balance_of(debit)
        ]))
    });
    rows.collect()
}

/// Returns all movements of these accounts, oldest first. Transfers between stores are not included, so points
/// and gift cards add up to their balance only across the whole chain.
pub fn balance_movements(
    db: &dyn ReportDb,
    scope: &ReportScope,
    accounts: &[Account],
    currency: Currency,
) -> Result<Vec<BalanceMovement>> {
    let mut all = Vec::new();
    for key in accounts.iter().filter_map(|it| key(it, Some(currency))) {
        let mut args = Bindings::default();
        let scope = args.scope(scope);
        let key = args.bind(key);
        let sql = format!(
            "SELECT day, at_ms, store, receipt, amount FROM report_balance t WHERE {scope} AND account = {key}"
        );
        all.extend(args.query::<BalanceMovement>(db, &sql)?);
    }
    all.sort();
    Ok(all)
}
