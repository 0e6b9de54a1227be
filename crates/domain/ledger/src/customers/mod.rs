//! The store's rules for customer numbers. The customers' fields are in the directory (see `directory`).
//!
//! - Merging one customer into another makes the first number an alias of the second. The first
//!   customer's purchases, redemptions and balances move to the second. Merging a customer into one of their own
//!   aliases changes which number survives.
//! - Erasing a customer deletes their purchases and redemptions, and retires the number. A debt that the erasure
//!   did not know about is written off, and raises an exception.
//! - An exception is raised if two lanes created the same number, changed a field without seeing each other's
//!   change, or changed an erased customer.

pub(crate) mod directory;
mod invoices;
pub(crate) mod purchases;

use std::cmp::Ordering;
use std::collections::BTreeMap;

use catalog::{CustomerField, CustomerId, Reference};
use i18n::{Note, exception};
use model::{Account, CustomerConcern, CustomerEvent, Event, LaneId, PurchaseHistory, Receipt};
use money::Money;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::customers::purchases::{SealedPurchases, customer_prefix};
use crate::log::apply::Rules;
use crate::reservations::limits::redemption_key;
use crate::state::store::{decode, encode};
use crate::{Entry, ExceptionKind, Hlc, RedemptionRecord, Result, Rows, StoreView, Table};

/// The state of a customer number according to the journals.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct CustomerMetadata {
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_created: bool,
    /// For each field, the lane that changed it last and the time of the write that it replaced.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    last_change: BTreeMap<CustomerField, (LaneId, u64)>,
    /// The customer that this one was merged into.
    #[serde(skip_serializing_if = "Option::is_none")]
    merged_into: Option<CustomerId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    erased: Option<Hlc>,
    /// The lane that erased the customer, unless their creation has been applied. It may still arrive from another
    /// lane, with any timestamp, because the directory spreads independently of the journals.
    #[serde(skip_serializing_if = "Option::is_none")]
    erased_early_by: Option<LaneId>,
}

/// The message of an exception to raise, if any.
type Conflict = Option<Note>;

impl Rules<'_> {
    fn save_customer(
        &mut self,
        customer: &CustomerId,
        created: bool,
        base: &BTreeMap<CustomerField, u64>,
        lane: LaneId,
        at: Hlc,
    ) -> Result<Conflict> {
        let id = self.view().resolve_merged(customer)?;
        let mut notes = self.view().notes(&id)?;

        if let Some(erased) = notes.erased {
            if created && notes.erased_early_by.take().is_some_and(|by| by != lane) {
                self.put_row(Table::CustomerMetadata, &id.0, &notes)?;
                return Ok(None);
            }
            return Ok((at > erased).then(|| exception::CustomerErased { customer: id }.note()));
        }

        let twice = || exception::CustomerTwice { customer: &id }.note();
        let mut conflict = (created && notes.is_created).then(twice);
        notes.is_created |= created;

        for (field, replaced) in base {
            if let Some((other, also_replaced)) =
                notes.last_change.insert(*field, (lane, *replaced))
                && other != lane
                && also_replaced == *replaced
            {
                let twice = exception::CustomerChangedTwice {
                    first: self.view().number_of(other)?,
                    second: self.view().number_of(lane)?,
                    field: field.name(),
                    customer: &id,
                };
                conflict.get_or_insert(twice.note());
            }
        }

        self.put_row(Table::CustomerMetadata, &id.0, &notes)?;
        Ok(conflict)
    }

    fn merge_customer(
        &mut self,
        from: &CustomerId,
        into: &CustomerId,
        entry: &Entry,
    ) -> Result<Conflict> {
        if from != into && self.view().attributed_customer(into)?.as_ref() == Some(from) {
            let notes = self.view().notes(from)?;
            self.put_row(Table::CustomerMetadata, &into.0, &notes)?;
        }

        let from = self.view().resolve_merged(from)?;
        let into = self.view().resolve_merged(into)?;
        if from == into {
            return Ok(None);
        }

        if self.view().notes(&into)?.erased.is_some() || self.view().notes(&from)?.erased.is_some()
        {
            // Both numbers belong to the person who asked to be erased.
            self.erase_customer(&from, entry, None)?;
            self.erase_customer(&into, entry, None)?;
            return Ok(Some(exception::MergedErased { from, into }.note()));
        }

        let alias = CustomerMetadata {
            merged_into: Some(into.clone()),
            ..CustomerMetadata::default()
        };
        self.put_row(Table::CustomerMetadata, &from.0, &alias)?;

        self.move_balances(&from, Some(&into))?;
        let taken = self.take_history(&from)?;
        self.add_history(&into, taken)?;
        Ok(None)
    }

    fn erase_customer(
        &mut self,
        customer: &CustomerId,
        entry: &Entry,
        by: Option<LaneId>,
    ) -> Result<()> {
        let id = self.view().resolve_merged(customer)?;
        let before = self.view().notes(&id)?;

        let is_early = !before.is_created && before.erased.is_none();
        let by = if is_early { by } else { None };
        let erased = CustomerMetadata {
            erased: before.erased.or(entry.timestamp().ok()),
            erased_early_by: before.erased_early_by.or(by),
            ..CustomerMetadata::default()
        };
        self.put_row(Table::CustomerMetadata, &id.0, &erased)?;

        let owed = self.view().balance(&Account::Receivable(id.clone()))?;
        if owed > 0 {
            let lost = exception::DebtorErased {
                customer: &id,
                amount: Money::from_minor(owed, self.view().settings().currency),
            };
            self.raise_for_entry(ExceptionKind::AccountErased, entry, lost.note())?;
        }

        self.move_balances(&id, None)?;
        self.take_history(&id).map(drop)
    }

    fn flag_customer(
        &mut self,
        customer: &CustomerId,
        concern: &CustomerConcern,
        at: Hlc,
    ) -> Result<Conflict> {
        /// Two stores that join a chain may share thousands of customers, whose exceptions would bury all others.
        const EXCEPTIONS_PER_DAY_MAX: u64 = 20;
        const DAY_MS: u64 = 24 * 3600 * 1000;

        if self.view().is_flagged(customer, concern)? {
            return Ok(None);
        }

        self.put_row(Table::CustomerFlag, flag_key(customer, concern), &true)?;

        let key = format!("flagged-customers/{}", at.wall_ms / DAY_MS);
        let count = self.increment_counter(key.as_bytes())?;
        let CustomerConcern::DuplicateOf(other) = concern;
        Ok(match count.cmp(&EXCEPTIONS_PER_DAY_MAX) {
            Ordering::Less => Some(exception::CustomerDuplicate { customer, other }.note()),
            Ordering::Equal => Some(exception::MORE_DUPLICATES.note()),
            Ordering::Greater => None,
        })
    }

    /// Removes and returns a customer's purchase history.
    fn take_history(&mut self, id: &CustomerId) -> Result<CustomerActivity> {
        let history = self.view().history(id)?;
        self.put_purchase_history(id, &PurchaseHistory::default())?;

        let mut redemptions = BTreeMap::new();
        for promotion in history.redemptions.keys() {
            let key = redemption_key(promotion, Some(id));
            if let Some(record) = self.row::<RedemptionRecord>(Table::Redemptions, &key)? {
                self.remove_row(Table::Redemptions, &key)?;
                redemptions.insert(promotion.clone(), record);
            }
        }

        Ok(CustomerActivity {
            history,
            redemptions,
            bought: self.take_rows(Table::Bought, id)?,
            purchases: self.take_rows(Table::Purchase, id)?,
            sealed: self.take_rows(Table::SealedPurchases, id)?,
        })
    }

    /// Removes and returns a customer's rows in `table`. The customer prefix is stripped from the returned
    /// keys.
    fn take_rows<T: DeserializeOwned>(
        &mut self,
        table: Table,
        id: &CustomerId,
    ) -> Result<BTreeMap<Vec<u8>, T>> {
        let prefix = customer_prefix(id);
        let rows: Result<Vec<_>> = Rows::with_prefix(self.tables, table, &prefix).collect();

        let mut taken = BTreeMap::new();
        for (key, value) in rows? {
            self.remove_row(table, &key)?;
            taken.insert(key[prefix.len()..].to_vec(), decode(&value)?);
        }
        Ok(taken)
    }

    fn add_history(&mut self, id: &CustomerId, more: CustomerActivity) -> Result<()> {
        let mut history = self.view().history(id)?;
        history.merge(more.history);
        self.put_purchase_history(id, &history)?;

        for (promotion, record) in more.redemptions {
            let key = redemption_key(&promotion, Some(id));
            let mut sum = self.view().redemptions(&promotion, Some(id))?;
            sum.merge(record);
            self.put_row(Table::Redemptions, &key, &sum)?;
        }

        for (item, pieces) in more.bought {
            let key = [customer_prefix(id), item].concat();
            self.add_to_row(Table::Bought, &key, pieces)?;
        }

        for (period, mut purchases) in more.sealed {
            let key = [customer_prefix(id), period].concat();
            purchases.extend(self.row_or_default::<SealedPurchases>(Table::SealedPurchases, &key)?);
            self.put_row(Table::SealedPurchases, &key, &purchases)?;
        }

        for (place, global) in more.purchases {
            let key = [customer_prefix(id), place].concat();
            self.put_row(Table::Purchase, &key, &global)?;
        }

        Ok(())
    }
}

/// Returns the key of a concern. Both customers of a duplicate have the same key.
fn flag_key(customer: &CustomerId, concern: &CustomerConcern) -> Vec<u8> {
    match concern {
        CustomerConcern::DuplicateOf(other) => encode(&(customer.min(other), customer.max(other))),
    }
}

/// The key of the last position in [`Table::HistoryPosition`]. Unlike a customer's, it does not end in zero.
const LAST_POSITION_KEY: &[u8] = b"last";

/// A customer's purchase history.
struct CustomerActivity {
    history: PurchaseHistory,
    redemptions: BTreeMap<String, RedemptionRecord>,
    /// The number of units bought, by encoded item id.
    bought: BTreeMap<Vec<u8>, i64>,
    /// The global sequence numbers of receipts, by encoded [`crate::ReceiptPosition`].
    purchases: BTreeMap<Vec<u8>, u64>,
    sealed: BTreeMap<Vec<u8>, SealedPurchases>,
}

impl Rules<'_> {
    /// Applies an event that creates, changes, merges or erases a customer.
    pub fn apply_customer_event(&mut self, entry: &Entry, event: &Event) -> Result<()> {
        let Event::Customer(event) = event else {
            return Ok(());
        };

        // An entry with a readable body always has a timestamp.
        let at = entry.timestamp().unwrap_or_default();
        let conflict = match event {
            CustomerEvent::CustomerSaved {
                customer,
                created,
                base,
                ..
            } => self.save_customer(customer, *created, base, entry.lane, at)?,
            CustomerEvent::CustomersMerged { from, into, .. } => {
                let conflict = self.merge_customer(from, into, entry)?;
                self.merge_escrows()?;
                conflict
            }
            CustomerEvent::CustomerErased { customer, .. } => {
                return self.erase_customer(customer, entry, Some(entry.lane));
            }
            CustomerEvent::InvoiceIssued { invoice, .. } => {
                return self.record_invoice(entry, invoice);
            }
            CustomerEvent::CustomerFlagged { customer, concern } => {
                self.flag_customer(customer, concern, at)?
            }
        };

        match conflict {
            Some(message) => self.raise_for_entry(ExceptionKind::CustomerConflict, entry, message),
            None => Ok(()),
        }
    }

    /// Replaces a customer's purchase history, and moves the customer to the end of the list of changes.
    pub fn put_purchase_history(
        &mut self,
        id: &CustomerId,
        history: &PurchaseHistory,
    ) -> Result<()> {
        self.put_or_remove_row(
            Table::History,
            &id.0,
            history,
            *history != PurchaseHistory::default(),
        )?;

        let key = customer_prefix(id);
        if let Some(old) = self.row::<u64>(Table::HistoryPosition, &key)? {
            self.remove_row(Table::HistoryChange, old.to_be_bytes())?;
        }

        let position = self.row_or_default::<u64>(Table::HistoryPosition, LAST_POSITION_KEY)? + 1;
        for key in [LAST_POSITION_KEY, &key] {
            self.put_row(Table::HistoryPosition, key, &position)?;
        }
        self.put_row(
            Table::HistoryChange,
            position.to_be_bytes(),
            &(position, id),
        )
    }

    pub fn receipt_customer(&self, receipt: &Receipt) -> Result<Option<CustomerId>> {
        match &receipt.customer {
            Some(customer) => self.view().attributed_customer(customer),
            None => Ok(None),
        }
    }
}

impl StoreView<'_> {
    fn notes(&self, id: &CustomerId) -> Result<CustomerMetadata> {
        self.row_or_default(Table::CustomerMetadata, &id.0)
    }

    /// Follows merges and returns the current id of `customer`.
    pub(crate) fn resolve_merged(&self, customer: &CustomerId) -> Result<CustomerId> {
        let mut id = customer.clone();
        // This terminates because a merge never creates a cycle.
        while let Some(other) = self.notes(&id)?.merged_into {
            id = other;
        }
        Ok(id)
    }

    /// Returns the customer who is credited with activity under this number, or `None` if that customer was
    /// erased.
    pub fn attributed_customer(&self, number: &CustomerId) -> Result<Option<CustomerId>> {
        let id = self.resolve_merged(number)?;
        let erased = self.notes(&id)?.erased.is_some();
        Ok((!erased).then_some(id))
    }

    /// Returns whether this id is neither erased nor an alias, so that its balances can move between stores.
    pub fn is_chain_customer(&self, id: &CustomerId) -> Result<bool> {
        Ok(self.attributed_customer(id)?.as_ref() == Some(id))
    }

    /// Returns whether this concern has raised an exception.
    pub fn is_flagged(&self, id: &CustomerId, concern: &CustomerConcern) -> Result<bool> {
        self.has_row(Table::CustomerFlag, flag_key(id, concern))
    }

    /// Returns up to `limit` customers whose purchase history last changed after `position`, each with the
    /// position of that change. Merges and erasures count as changes.
    pub fn history_changes_after(
        &self,
        position: u64,
        limit: usize,
    ) -> Result<Vec<(u64, CustomerId)>> {
        let from = position.saturating_add(1).to_be_bytes();
        self.values_from(Table::HistoryChange, &from, limit)
    }
}
