//! Searches the store's receipts. One request does a bounded amount of work, and the window asks again to
//! search further back, so a search never holds up a sale.

use std::collections::BTreeSet;

use admin::Actor;
use api::{ListedReceipt, ReceiptList, ReceiptSearch};
use catalog::{CustomerId, Locale, Reference};
use ledger::{StoreView, TableError};
use model::{Receipt, SearchWord};

use super::Receipts;
use crate::register::freshness::Freshness;
use crate::shared::Answer;

/// The maximum number of receipts in one reply.
const MATCHES_MAX: usize = 30;

/// The maximum number of receipts that one request examines.
const EXAMINED_MAX: usize = 200;

impl Receipts {
    pub(crate) async fn search_receipts(
        &self,
        viewer: &Actor,
        search: &ReceiptSearch,
    ) -> Answer<ReceiptList> {
        let locale = self.store.locale();
        let replica = &self.store.core.replica;
        let after = match &search.after {
            Some(id) => replica.any_receipt(id).await?,
            None => None,
        };
        let limit = if search.text.trim().is_empty() {
            MATCHES_MAX + 1
        } else {
            EXAMINED_MAX
        };
        let receipts = replica
            .list_receipts(search.day, after.as_ref(), limit)
            .await?;
        let (list, customers) = self.store.query(|queries| {
            let (mut list, customers) = find(&queries.store, search, &receipts, limit, locale)?;
            list.is_partial = queries.freshness() != Freshness::Current;
            Ok((list, customers))
        })?;

        // Finding receipts by a customer's name reveals what that customer bought.
        self.store
            .audit_customer_views(viewer, Vec::from_iter(customers))
            .await?;
        Ok(list)
    }
}

/// Returns the matching receipts, and the customers whose names were needed for a match.
fn find(
    store: &StoreView<'_>,
    search: &ReceiptSearch,
    receipts: &[Receipt],
    limit: usize,
    locale: Locale,
) -> Result<(ReceiptList, BTreeSet<CustomerId>), TableError> {
    let words = SearchWord::parse_all(&search.text, locale, store);
    let mut list = ReceiptList::default();
    let mut customers = BTreeSet::new();
    let mut examined = 0;

    for receipt in receipts {
        if list.receipts.len() == MATCHES_MAX {
            break;
        }

        examined += 1;
        list.next = Some(receipt.id.to_string());

        if !SearchWord::all_match(&words, receipt, None) {
            let customer = receipt.customer.as_ref().and_then(|id| store.customer(id));
            let named = customer.filter(|it| SearchWord::all_match(&words, receipt, Some(it)));
            let Some(customer) = named else {
                continue;
            };
            customers.insert(customer.id);
        }

        let record = store.receipt(&receipt.id)?.unwrap_or_default();
        list.receipts
            .push(ListedReceipt::new(receipt, record.voided_by.is_some()));
    }

    if examined == receipts.len() && examined < limit {
        list.next = None;
    }
    Ok((list, customers))
}
