//! Computes the field-level changes that a change set makes, for the audit trail in the journal.
//!
//! The audit trail appears in exports, so PIN hashes and customers' personal details are withheld. Two rules keep
//! large imports cheap: unchanged records are skipped, and a large batch of new records is logged as a count.

use std::collections::BTreeSet;

use catalog::{Item, Record, Reference, WITHHELD};
use ledger::{AuditedChange, ChangeSet, CredentialHolder, StoreView, TableError};
use serde::Serialize;
use serde_json::{Map, Value, json};

/// The maximum number of new items or customers that are listed individually. Above this limit, only their
/// count is recorded.
const NEW_LISTED_MAX: usize = 50;
/// The maximum length of a recorded value. Longer values are truncated.
const VALUE_BYTES_MAX: usize = 2000;
/// The customer fields that affect prices and credit. The values of all other customer fields are left out of
/// the audit trail.
const CUSTOMER_TERMS: [&str; 6] = [
    "tier",
    "on_account",
    "groups",
    "employee",
    "contracts",
    "exempt_until",
];

pub fn audited_change(what: String, before: Option<&str>, after: Option<&str>) -> AuditedChange {
    let truncate = |text: &str| text[..text.ceil_char_boundary(VALUE_BYTES_MAX)].to_owned();
    AuditedChange {
        what: truncate(&what),
        before: before.map(truncate),
        after: after.map(truncate),
    }
}

/// Returns the changes that a change set and its customers would make to `store`.
pub fn change_set_changes(
    set: &ChangeSet,
    customers: &[ledger::CustomerRecord],
    store: &StoreView<'_>,
) -> Result<Vec<AuditedChange>, TableError> {
    let mut records = store.preview_changes(&set.changes)?;
    records.extend(
        customers
            .iter()
            .filter_map(|it| it.customer().map(Record::Customer)),
    );
    let mut changes = record_changes(&records, store)?;

    for (holder, _, credential) in &set.credentials {
        let what = match holder {
            CredentialHolder::Employee(id) => format!("employee {id} badge"),
            CredentialHolder::Program(name) => format!("token {name}"),
            CredentialHolder::Browser(session) => format!("employee {} device", session.employee),
            CredentialHolder::PhoneAccess => "phone access".to_owned(),
            CredentialHolder::OfficeCertificates => "back office certificates".to_owned(),
        };

        let all = store.credentials()?;
        let [before, after] = [all.get(holder), credential.as_ref()].map(|one| {
            one.map(|one| match holder {
                CredentialHolder::Employee(_) | CredentialHolder::OfficeCertificates => {
                    WITHHELD.to_owned()
                }
                CredentialHolder::Program(_) => json!(one.scopes).to_string(),
                CredentialHolder::Browser(session) => session.device.clone(),
                CredentialHolder::PhoneAccess => "on".to_owned(),
            })
        });
        changes.push(audited_change(what, before.as_deref(), after.as_deref()));
    }
    Ok(changes)
}

pub(crate) fn record_changes(
    records: &[Record],
    store: &StoreView<'_>,
) -> Result<Vec<AuditedChange>, TableError> {
    let mut diff = Diff::default();
    let mut new_items = Vec::new();
    let mut new_customers = Vec::new();

    for record in records {
        match record {
            Record::Item(new) => match store.item(&new.id) {
                Some(old) => diff.compare_item(old, new),
                None => new_items.push((&new.id.0, new)),
            },
            Record::Customer(new) => match store.customer(&new.id) {
                Some(old) => diff.compare_record("customer", &new.id.0, Some(old), new),
                None => new_customers.push((&new.id.0, new)),
            },
            Record::Department(new) => {
                diff.compare_record("department", &new.id.0, store.department(&new.id), new)
            }
            Record::Tax(new) => diff.compare_record("tax", &new.id.0, store.tax(&new.id), new),
            Record::Employee(new) => {
                diff.compare_record("employee", &new.id.0, store.employee(&new.id), new)
            }
            Record::Recall(new) => diff.compare_record(
                "recall",
                &new.item.0,
                store.recall(&new.item, new.issuer),
                new,
            ),
            Record::Stock { item, milli, .. } => {
                if let Some((old, milli)) = store.tracked_stock_milli(item)?.zip(*milli) {
                    diff.compare_record("stock in thousandths of", &item.0, Some(old), &milli);
                }
            }
            Record::Label(_) => {}
            Record::Photo(new) => {
                let [old, now] = [&store.photo(&new.item)?, new]
                    .map(|photo| json!(photo.digest.map(|it| format!("#{:.6}", it.to_string()))));
                diff.compare_values(&format!("item {} photo", new.item), &old, &now);
            }

            Record::Settings(new) => {
                diff.compare_values("setting", &json!(*store.settings()), &json!(new))
            }
            Record::Promotion(new) => {
                let old = match store.stored_record(record)? {
                    Some(Record::Promotion(old)) => promotion_value(&old),
                    _ => Value::Null,
                };
                diff.compare_values(
                    &format!("promotion {}", new.id),
                    &old,
                    &promotion_value(new),
                );
            }
        }
    }

    diff.list_new_records("item", &new_items);
    diff.list_new_records("customer", &new_customers);

    store.check_read_errors()?;
    Ok(diff.0)
}

/// Returns the keys of a promotion, or the text of another section.
fn promotion_value(record: &catalog::PromotionRecord) -> Value {
    match record.keys() {
        Some(keys) => json!(keys),
        None if record.is_removed() => Value::Null,
        None => json!(record.text),
    }
}

#[derive(Default)]
struct Diff(Vec<AuditedChange>);

impl Diff {
    fn compare_item(&mut self, mut old: Item, new: &Item) {
        // A price change is by far the most common change, so detect it without formatting the item.
        if old.exact_price() != new.exact_price() {
            let before = old.exact_price().to_string();
            let after = new.exact_price().to_string();
            self.0.push(audited_change(
                format!("item {} price", new.id),
                Some(&before),
                Some(&after),
            ));
        }

        old.set_price(new.exact_price());
        if old == *new {
            return;
        }

        for ((field, before), (_, after)) in old.import_cells().into_iter().zip(new.import_cells())
        {
            if before != after {
                let [before, after] =
                    [&before, &after].map(|text| (!text.is_empty()).then_some(text.as_str()));
                self.0.push(audited_change(
                    format!("item {} {field}", new.id),
                    before,
                    after,
                ));
            }
        }
    }

    fn list_new_records<T: Serialize + PartialEq>(&mut self, kind: &str, new: &[(&String, &T)]) {
        if let [(first, _), .., (last, _)] = new
            && new.len() > NEW_LISTED_MAX
        {
            let count = format!("{} added", new.len());
            self.0.push(audited_change(
                format!("{kind}s {first} to {last}"),
                None,
                Some(&count),
            ));
            return;
        }
        for (id, record) in new {
            self.compare_record(kind, id, None, *record);
        }
    }

    fn compare_record<T: Serialize + PartialEq>(
        &mut self,
        kind: &str,
        id: &str,
        old: Option<T>,
        new: &T,
    ) {
        if old.as_ref() != Some(new) {
            self.compare_values(&format!("{kind} {id}"), &json!(old), &json!(new));
        }
    }

    fn compare_values(&mut self, what: &str, old: &Value, new: &Value) {
        if old == new {
            return;
        }

        let is_customer = what.starts_with("customer ");
        // Adding or removing a record normally counts as a single change. Customers and employees are always
        // compared field by field, because some of their fields must be left out of the audit trail.
        let is_person = is_customer || what.starts_with("employee ");
        let objects: Vec<_> = [old, new]
            .into_iter()
            .filter_map(Value::as_object)
            .collect();
        if objects.len() == 2 || (is_person && !objects.is_empty()) {
            for field in BTreeSet::from_iter(objects.into_iter().flat_map(Map::keys)) {
                self.compare_values(&format!("{what} {field}"), &old[field], &new[field]);
            }
            return;
        }

        let field = what.rsplit(' ').next().unwrap_or_default();
        let is_withheld = field == "pin_hash" || (is_customer && !CUSTOMER_TERMS.contains(&field));
        let [before, after] = [old, new].map(|value| match value {
            Value::Null => None,
            _ if is_withheld => Some(WITHHELD.to_owned()),
            Value::String(text) => Some(text.clone()),
            other => Some(other.to_string()),
        });

        self.0.push(audited_change(
            what.to_owned(),
            before.as_deref(),
            after.as_deref(),
        ));
    }
}
