//! Writes the customers of a request to publish into the directory. They never become part of a publication,
//! because publications are kept.

use std::collections::BTreeMap;

use admin::AdminCommand;
use catalog::{CustomerField, CustomerId, FilePart, ImportKind, Record, RecordId, fold_text};
use ledger::CustomerRecord;

use super::editing::NumberedInStores;
use super::{Directory, load};
use crate::sql::{Tx, params};
use crate::{PublishOutcome, PublishRequest, PublishScope, Result, RowOutcome, bail};

struct CustomerRow {
    /// The position among the parts of the request's files, if the customer is one of them.
    place: Option<usize>,
    id: CustomerId,
    fields: BTreeMap<CustomerField, String>,
}

impl CustomerRow {
    fn from_record(record: &Record) -> Option<CustomerRow> {
        let Record::Customer(one) = record else {
            return None;
        };

        let fields = CustomerField::ALL.map(|field| (field, one.field_text(field)));
        Some(CustomerRow {
            place: None,
            id: one.id.clone(),
            fields: fields.into(),
        })
    }

    fn from_part(place: usize, part: &FilePart) -> Option<CustomerRow> {
        let FilePart::Row(row) = part else {
            return None;
        };

        let stated = CustomerField::ALL
            .into_iter()
            .filter(|field| row.columns().any(|name| name == field.name()));
        (row.kind == ImportKind::Customers).then(|| CustomerRow {
            place: Some(place),
            id: row.get("customer_id").into(),
            fields: stated
                .map(|field| (field, row.get(field.name()).to_owned()))
                .collect(),
        })
    }

    /// Writes the fields that differ into `record` and returns them, or `None` if the row cannot be used.
    fn apply(&self, record: &mut CustomerRecord, now_ms: u64) -> Option<Vec<CustomerField>> {
        let old = record.customer()?;
        let mut new = old.clone();
        for (field, text) in &self.fields {
            new.set_field(*field, text).ok()?;
        }
        let differs = |field: &CustomerField| new.field_text(*field) != old.field_text(*field);
        let changed = Vec::from_iter(CustomerField::ALL.into_iter().filter(differs));
        for field in &changed {
            record.write(*field, &new.field_text(*field), now_ms);
        }
        (!new.name.is_empty() && record.merged_into().is_empty() && record.is_valid(now_ms))
            .then_some(changed)
    }
}

/// Returns the customer whom a row means. The name decides among people with the same number, so that the chain's list
/// overwrites nobody who merely has that number too. Returns several if the name does not decide.
fn identify(
    tx: &Tx<'_>,
    row: &CustomerRow,
    in_stores: &NumberedInStores,
) -> Result<Vec<CustomerId>> {
    // A whole record has been completed from the customer with its id, and would erase any other's fields.
    if row.place.is_none() {
        return Ok(vec![row.id.clone()]);
    }

    let numbered = in_stores.with(&row.id);
    let Some(name) = row.fields.get(&CustomerField::Name) else {
        let is_stores = numbered.len() == 1 && load(tx, &row.id)?.is_none();
        return Ok(if is_stores {
            numbered.to_vec()
        } else {
            vec![row.id.clone()]
        });
    };
    let has_name = |id: &CustomerId| -> Result<bool> {
        let known = load(tx, id)?.and_then(|it| it.record.customer());
        Ok(known.is_some_and(|it| fold_text(&it.name) == fold_text(name)))
    };

    let mut named = Vec::new();
    if !numbered.is_empty() && !has_name(&row.id)? {
        for id in numbered {
            if has_name(id)? {
                named.push(id.clone());
            }
        }
    }
    if named.is_empty() {
        named.push(row.id.clone());
    }
    Ok(named)
}

/// The customers that were taken out of a request.
#[derive(Default)]
pub(crate) struct PublishedCustomers(Vec<CustomerRow>);

impl PublishedCustomers {
    /// Removes the customers from a request.
    pub fn take(request: &mut PublishRequest) -> Result<PublishedCustomers> {
        let mut rows = Vec::new();
        let mut keep = |row: Option<CustomerRow>| row.map(|row| rows.push(row)).is_none();

        let mut places = 0..;
        request.files.retain(|part| {
            keep(
                places
                    .next()
                    .and_then(|place| CustomerRow::from_part(place, part)),
            )
        });
        match &mut request.change.command {
            AdminCommand::SaveRecords(records) => {
                records.retain(|it| keep(CustomerRow::from_record(it)))
            }
            AdminCommand::Import(writes) => {
                writes.retain(|it| keep(it.as_whole().and_then(CustomerRow::from_record)))
            }
            _ => {}
        }
        let is_limited = request.change.starts.is_some() || request.scopes != [PublishScope::Chain];
        if is_limited && !rows.is_empty() {
            bail!(
                BadPublication,
                "customers belong to the whole chain and change at once: publish them \
                          without a scope or a start time"
            );
        }
        Ok(PublishedCustomers(rows))
    }

    pub fn count(&self) -> usize {
        self.0.len()
    }

    fn numbered_in_stores(&self, tx: &Tx<'_>) -> Result<NumberedInStores> {
        let numbers = self.0.iter().map(|it| &it.id);
        NumberedInStores::load(tx, numbers.filter(|it| it.is_valid()))
    }

    /// Asks about new customers whose numbers are on cards that a store has issued to other people. Other stores would
    /// take those cards for the new customers'.
    pub fn review(&self, tx: &Tx<'_>, actor: &admin::Actor) -> Result<Option<admin::Question>> {
        if self.0.is_empty() {
            return Ok(None);
        }
        crate::access::require_access(actor, admin::Permit::CustomerTerms)?;

        let in_stores = self.numbered_in_stores(tx)?;
        let mut taken = Vec::new();
        for row in self
            .0
            .iter()
            .filter(|it| !in_stores.with(&it.id).is_empty())
        {
            let is_new =
                row.fields.contains_key(&CustomerField::Name) && load(tx, &row.id)?.is_none();
            if is_new && identify(tx, row, &in_stores)? == [row.id.clone()] {
                taken.push(&row.id);
            }
        }

        Ok(taken.first().map(|number| {
            let count = taken.len();
            admin::Question(i18n::admin::CardNumberTaken { count, number }.note())
        }))
    }

    /// Asks about rows that give a customer another name, as a list does that uses the number for somebody else.
    pub fn review_renamed(
        &self,
        tx: &Tx<'_>,
        request: &PublishRequest,
    ) -> Result<Option<admin::Question>> {
        // A page has asked already.
        let in_files = self
            .0
            .iter()
            .filter(|it| it.place.is_some() && it.id.is_valid());

        let mut renamed = Vec::new();
        let in_stores = self.numbered_in_stores(tx)?;
        for row in in_files {
            if let Some(new) = row.fields.get(&CustomerField::Name)
                && let [id] = &identify(tx, row, &in_stores)?[..]
                && let Some(stored) = load(tx, id)?
                && let Some(old) = stored.record.customer()
                && fold_text(&old.name) != fold_text(new)
                && !(request.skips_unchanged
                    && stored.published == crate::store_records::digest(&row.fields))
            {
                renamed.push((old.name, new));
            }
        }

        Ok(renamed.first().map(|(old, new)| {
            let count = renamed.len();
            admin::Question(
                i18n::admin::RenamedCustomers {
                    count,
                    old,
                    new: *new,
                }
                .note(),
            )
        }))
    }

    /// Writes the customers unless the request is a dry run, and adds their results to `outcome`.
    pub fn publish(
        &self,
        tx: &Tx<'_>,
        request: &PublishRequest,
        outcome: &mut PublishOutcome,
        now_ms: u64,
    ) -> Result<()> {
        if self.0.is_empty() {
            return Ok(());
        }

        crate::access::require_access(&request.actor, admin::Permit::CustomerTerms)?;
        if request.dry_run {
            return self.each_row(tx, None, request, outcome, now_ms);
        }
        Directory::write(tx, now_ms, |directory| {
            self.each_row(tx, Some(directory), request, outcome, now_ms)
        })?;
        let detail = format!("{} customers", self.0.len());
        tx.audit(&request.actor.name, "publish", &detail, now_ms)
    }

    fn each_row(
        &self,
        tx: &Tx<'_>,
        mut directory: Option<&mut Directory<'_>>,
        request: &PublishRequest,
        outcome: &mut PublishOutcome,
        now_ms: u64,
    ) -> Result<()> {
        let in_stores = self.numbered_in_stores(tx)?;
        let mut others = std::mem::take(&mut outcome.rows).into_iter();
        let PublishOutcome { rows, preview, .. } = outcome;
        for row in &self.0 {
            rows.extend(
                others
                    .by_ref()
                    .take(row.place.map_or(usize::MAX, |place| place - rows.len())),
            );
            let id = match <[_; 1]>::try_from(identify(tx, row, &in_stores)?) {
                Ok([id]) => id,
                Err(several) => {
                    let ids =
                        Vec::from_iter(several.iter().map(CustomerId::exact_code)).join(" or ");
                    preview.skipped.add(&format!(
                        "Customer {} was skipped, because several stores have one with that number and name: write {ids}.",
                        row.id.0
                    ));
                    rows.push(RowOutcome::Rejected);
                    continue;
                }
            };
            let old = load(tx, &id)?;
            let digest = crate::store_records::digest(&row.fields);
            // A program that sends the same row every night must not undo the stores' edits.
            if request.skips_unchanged
                && request.change.starts.is_none()
                && old.as_ref().is_some_and(|old| old.published == digest)
            {
                preview.unchanged += 1;
                rows.push(RowOutcome::Unchanged);
                continue;
            }
            let new = || CustomerRecord::new(id.clone(), None);
            let mut record = old.as_ref().map_or_else(new, |old| old.record.clone());
            let Some(changed) = row.apply(&mut record, now_ms) else {
                // An invalid number could be a card number.
                let number = if row.id.is_valid() {
                    &row.id.0
                } else {
                    catalog::WITHHELD
                };
                preview.skipped.add(&format!(
                    "Customer {number} was skipped: check the name and the other fields, and that the \
                     customer was not erased or merged."
                ));
                rows.push(RowOutcome::Rejected);
                continue;
            };
            let (count, result) = match (&old, changed.is_empty()) {
                (None, _) => (&mut preview.new, RowOutcome::Created),
                (Some(_), false) => (&mut preview.changed, RowOutcome::Changed),
                (Some(_), true) => (&mut preview.unchanged, RowOutcome::Unchanged),
            };
            *count += 1;
            rows.push(result);
            if old.is_some() {
                for field in &changed {
                    let counts = if row.fields[field].is_empty() {
                        &mut preview.cleared
                    } else {
                        &mut preview.changes
                    };
                    *counts.entry(field.name().to_owned()).or_default() += 1;
                }
            }
            if let Some(directory) = &mut directory {
                if !changed.is_empty() {
                    directory.save(old.as_ref(), &record)?;
                }
                let sql = "UPDATE customer SET published = $2 WHERE customer = $1";
                tx.execute(sql, params![id.0, digest])?;
            }
        }
        rows.extend(others);
        Ok(())
    }
}
