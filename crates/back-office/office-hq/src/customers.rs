//! Customers at head office. Balances are the sums over the uploaded journals of all stores.

use catalog::CustomerId;
use hq::ChainCustomer;
use itertools::Itertools;
use ledger::CustomerRecord;
use model::{Account, BearerCode};
use money::Money;
use office::host::CustomerHost;
use office::pages::customers::CustomerFile;
use office::{Cx, OfficeResult};
use reports::ReportScope;

use crate::{ChainOffice, actor, head_office, now_ms, wait};

/// The number of viewed customers in one audit record.
const VIEWS_PER_RECORD: usize = 500;

/// Returns `None` if the accounts were never used.
fn balance(cx: &Cx, accounts: &[Account]) -> OfficeResult<Option<i64>> {
    let all = cx.report(|db| {
        reports::balance_movements(db, &ReportScope::Chain, accounts, cx.currency())
    })?;
    Ok(all.iter().map(|it| it.amount).reduce(i64::saturating_add))
}

fn audit_access(cx: &Cx, action: &'static str, detail: String) -> OfficeResult<()> {
    wait(head_office(cx).audit_customer_access(action, detail, actor(cx), now_ms()))
}

impl CustomerHost for ChainOffice {
    fn customer_records(
        &self,
        _: &Cx,
        after: Option<&CustomerId>,
        limit: usize,
    ) -> OfficeResult<Vec<CustomerRecord>> {
        let after = after.map(|id| id.0.clone()).unwrap_or_default();
        wait(self.hq.customer_records_after(after, limit))
    }

    fn audit_customers(&self, cx: &Cx, customers: Vec<CustomerId>) -> OfficeResult<()> {
        customers
            .chunks(VIEWS_PER_RECORD)
            .try_for_each(|part| audit_access(cx, "view-customers", part.iter().join(" ")))
    }

    fn customer_file(&self, cx: &Cx, id: &CustomerId) -> OfficeResult<Option<CustomerFile>> {
        let Some(ChainCustomer {
            mut customer,
            numbers,
            history,
        }) = wait(self.hq.chain_customer(id.clone(), cx.currency()))?
        else {
            return Ok(None);
        };
        self.audit_customers(cx, vec![customer.id.clone()])?;
        customer.tier = customer
            .tier
            .max(cx.site.settings.tiers.tier_for(history.spent_minor));
        let sum = |account: fn(CustomerId) -> Account| {
            balance(cx, &Vec::from_iter(numbers.iter().cloned().map(account)))
        };
        Ok(Some(CustomerFile {
            customer,
            receipts: history.receipts,
            spent: cx.amount(history.spent_minor),
            points: sum(Account::Points)?.unwrap_or(0),
            owed: cx.amount(sum(Account::Receivable)?.unwrap_or(0)),
            numbers,
        }))
    }

    fn authorize_customer_export(&self, cx: &Cx, summary: String) -> OfficeResult<()> {
        audit_access(cx, "export-customers", summary)
    }

    fn gift_card_balance(&self, cx: &Cx, number: &BearerCode) -> OfficeResult<Option<Money>> {
        // The audit log reveals anyone who guesses numbers.
        audit_access(cx, "check-gift-card", String::new())?;
        let minor = balance(cx, &[Account::GiftCard(number.clone())])?;
        Ok(minor.map(|minor| cx.amount(minor)))
    }
}
