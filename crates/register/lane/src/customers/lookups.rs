//! Finds customers, with their balances and purchases.

use std::collections::BTreeMap;

use admin::Actor;
use api::{CustomerMatch, CustomerProfile, LaneProblem, PurchaseSummary, request};
use catalog::{Customer, CustomerId};
use i18n::missing;
use ledger::AuditAction;
use model::{Refusal, account_balance_key, points_key};
use money::Money;
use replica::{LaneError, TentativeReader};

use super::Customers;
use crate::access::Caller;
use crate::shared::Answer;
use crate::store::PAGE_SIZE;

/// The maximum number of customers that one search returns.
const RESULTS_MAX: usize = 30;
/// The maximum number of purchases in one response.
const ROWS_MAX: usize = 100;
/// The number of viewed customers in one journal entry.
const VIEWS_PER_ENTRY: usize = 100;

impl request::customers::Handler for Customers {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn search(&self, caller: &Caller, text: String) -> Answer<Vec<CustomerMatch>> {
        let core = &self.store.core;
        let found = find_customers(&core.tentative, &text).await?;

        // The customer may be among those that this lane is still receiving, or it may have none at all yet.
        let may_be_missing = || {
            self.store.query(|queries| {
                let is_expecting =
                    core.customers.db.summary() == 0 || core.is_receiving_customers();
                Ok(is_expecting && !core.has_synced_customers(&queries.store))
            })
        };
        if found.is_empty() && may_be_missing()? {
            return self.store.refuse(Refusal::CustomersNotSynced);
        }

        self.store
            .audit_customer_views(
                caller.actor(),
                found.iter().map(|one| one.id.clone()).collect(),
            )
            .await?;
        self.store
            .with_context(|register, context| {
                let found = found.into_iter().map(|one| CustomerMatch {
                    savings: sale::savings_for_customer(register, &one.id, context),
                    ..one.into()
                });
                found.collect()
            })
            .map_err(LaneProblem::internal)
    }

    async fn profile(&self, caller: &Caller, customer: CustomerId) -> Answer<Box<CustomerProfile>> {
        self.customer_profile(caller.actor(), &customer)
            .await
            .map(Box::new)
    }

    async fn purchases(
        &self,
        caller: &Caller,
        customer: CustomerId,
    ) -> Answer<Vec<PurchaseSummary>> {
        let mut all = self
            .customer_purchases(caller.actor(), &customer, None, None)
            .await?;
        // While head office is unreachable, the list has only this store's purchases.
        if let Ok(elsewhere) = self.purchases_elsewhere(caller.actor(), &customer).await {
            all.extend(elsewhere);
        }

        all.sort_by_key(|purchase| std::cmp::Reverse(purchase.at.unix_ms));
        Ok(all)
    }

    async fn file(
        &self,
        caller: &Caller,
        customer: CustomerId,
    ) -> Answer<Option<(Box<CustomerProfile>, Vec<CustomerId>)>> {
        let Some(profile) = self.chain_profile(&customer).await? else {
            return Ok(None);
        };

        let id = &profile.found.customer;
        self.record_views(caller, vec![id.clone()]).await?;

        let directory = &self.store.core.customers.db;
        let numbers = id.with_aliases(|it| directory.aliases_of(it).map_err(LaneError::from))?;
        Ok(Some((Box::new(profile), numbers)))
    }

    async fn record_views(&self, caller: &Caller, customers: Vec<CustomerId>) -> Answer<()> {
        for part in customers.chunks(VIEWS_PER_ENTRY) {
            let action = AuditAction::ViewedCustomers(part.to_vec());
            self.store.audit(caller.name(), action).await?;
        }
        Ok(())
    }

    async fn approve_export(&self, caller: &Caller) -> Answer<()> {
        let browser = caller.browser()?;
        self.access
            .require_office_approval(browser, &browser.summary, &browser.summary)?;
        Ok(())
    }
}

impl Customers {
    /// Returns a page of a customer's purchases, newest first. The default
    /// and maximum `limit` is 100.
    pub async fn customer_purchases(
        &self,
        viewer: &Actor,
        customer: &CustomerId,
        after: Option<&str>,
        limit: Option<usize>,
    ) -> Answer<Vec<PurchaseSummary>> {
        self.store
            .audit_customer_views(viewer, vec![customer.clone()])
            .await?;
        let limit = limit.unwrap_or(ROWS_MAX).clamp(1, ROWS_MAX);
        let page = self
            .store
            .query(|queries| queries.store.customer_receipts(customer, after, limit))?;
        let page = page.ok_or_else(|| self.missing_customer(customer))?;
        let mut purchases = Vec::new();
        for id in page {
            let receipt = self.store.core.replica.any_receipt(&id).await;
            purchases.extend(receipt?.map(PurchaseSummary::from));
        }
        Ok(purchases)
    }

    /// Fetches a customer's latest purchases in other stores from head office, newest first.
    pub async fn purchases_elsewhere(
        &self,
        viewer: &Actor,
        number: &CustomerId,
    ) -> Answer<Vec<PurchaseSummary>> {
        let customer = self.customer_profile(viewer, number).await?.found.customer;
        let fetched = self.store.core.purchases_elsewhere(&customer).await;
        fetched.map_err(|error| self.store.try_later(error))
    }

    /// Looks up a customer.
    async fn customer_profile(
        &self,
        viewer: &Actor,
        number: &CustomerId,
    ) -> Answer<CustomerProfile> {
        self.store
            .audit_customer_views(viewer, vec![number.clone()])
            .await?;
        let known = self.chain_profile(number).await?;
        known.ok_or_else(|| self.missing_customer(number))
    }

    /// Like [`Self::read_customer_profile`], but adds the points and the debt that other stores hold.
    pub(crate) async fn chain_profile(
        &self,
        number: &CustomerId,
    ) -> Result<Option<CustomerProfile>, LaneError> {
        let Some(known) = self.read_customer_profile(number)? else {
            return Ok(None);
        };

        let points = model::LimitedResource::Points(known.found.customer.clone());
        let account = model::LimitedResource::Account(known.found.customer);
        tokio::join!(
            self.store.look_up_in_chain(&points),
            self.store.look_up_in_chain(&account)
        );

        // A transfer may have arrived in the meantime.
        let Some(mut profile) = self.read_customer_profile(number)? else {
            return Ok(None);
        };
        self.store.query(|queries| {
            let elsewhere = |of| sale::LiveQueries::balance_elsewhere(queries, of).units();
            let owed = profile.owed.minor().saturating_add(elsewhere(&account));
            profile.owed = Money::from_minor(owed, profile.owed.currency());
            profile.points = profile.points.saturating_add(elsewhere(&points));
            Ok(Some(profile))
        })
    }

    fn missing_customer(&self, number: &CustomerId) -> LaneProblem {
        let customer = number.to_string();
        match self
            .store
            .confirm_missing(&Refusal::UnknownCustomer { customer })
        {
            Ok(()) => LaneProblem::not_found(self.store.localize(missing::CUSTOMER)),
            Err(problem) => problem,
        }
    }

    /// Looks up a customer by number, along with a summary of their purchases.
    pub(crate) fn read_customer_profile(
        &self,
        number: &CustomerId,
    ) -> Result<Option<CustomerProfile>, LaneError> {
        let currency = self.store.view.borrow().currency;
        self.store.query(|queries| {
            let store = &queries.store;
            let Some(customer) = store.resolve_customer(number)? else {
                return Ok(None);
            };
            let history = store.chain_history(&customer.id)?;
            let points = store.credit_minor(&points_key(&customer.id))?;
            let owed = store.credit_minor(&account_balance_key(&customer.id))?;
            Ok(Some(CustomerProfile {
                found: customer.into(),
                receipts: history.receipts,
                spent: Money::from_minor(history.spent_minor, currency),
                points: points.unwrap_or(0),
                owed: Money::from_minor(owed.unwrap_or(0), currency),
            }))
        })
    }
}

/// Returns up to [`RESULTS_MAX`] customers that match `words`, ordered by number. An exact match on the
/// customer number is always included.
pub(crate) async fn find_customers(
    tentative: &TentativeReader,
    words: &str,
) -> Result<Vec<Customer>, LaneError> {
    let number = CustomerId(words.trim().to_owned());
    // The number may be an alias left behind when two customers were merged.
    let by_number = tentative.view(|store| store.resolve_customer(&number))?;
    let by_number = by_number.map(|customer| (customer.id.clone(), customer));
    let mut found = BTreeMap::from_iter(by_number);

    let mut after = None;
    while found.len() < RESULTS_MAX {
        after = tentative.view(|store| {
            let mut page = store.customer_records_after(after.as_ref(), PAGE_SIZE)?;
            let customers = page.iter().filter_map(ledger::CustomerRecord::customer);
            for matching in customers.filter(|customer| customer.matches_search(words)) {
                // An alias keeps its details, and leads to the customer that it was merged into.
                if found.len() < RESULTS_MAX
                    && let Some(customer) = store.resolve_customer(&matching.id)?
                {
                    found.insert(customer.id.clone(), customer);
                }
            }
            Ok(page.pop().map(|last| last.id))
        })?;
        if after.is_none() {
            break;
        }

        tokio::task::yield_now().await;
    }

    debug_assert!(found.len() <= RESULTS_MAX);
    Ok(found.into_values().collect())
}
