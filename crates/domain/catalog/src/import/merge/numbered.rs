//! Lets rows speak of items and people by their numbers. See [`crate::RecordId`].

use std::sync::Arc;

use itertools::Itertools;

use crate::import::{ImportProblem, RowPatch};
use crate::{
    Customer, CustomerId, Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId,
    ItemValue, ProductId, Recall, Record, RecordId, RecordWrite, Reference, Relink, Settings,
    TaxCategory, TaxId, fold_text, number_in,
};

/// A store's records, with the shortest code of each in place of its id.
pub(super) struct Numbered<'a> {
    pub store: &'a dyn Reference,
    /// The row's description, if the row is enough to create an item.
    pub description: Option<String>,
}

impl dyn Reference + '_ {
    /// Returns an item as a file states it, with numbers in place of ids.
    pub fn with_numbers(&self, mut item: Item) -> Item {
        let relink = Relink {
            item: &|id| ItemId(self.item_code(id)),
            product: &|id| ProductId(id.shortest_code(self.store_tag(), |_| false)),
            department: &Clone::clone,
            customer: &Clone::clone,
        };
        relink.selling(&mut item.selling);
        item.id = (relink.item)(&item.id);
        item
    }
}

impl RowPatch {
    /// Refuses a row from head office whose number means both one of a store's items and the chain's.
    pub(super) fn check_item_number(
        &self,
        is_for_chain: bool,
        store: &dyn Reference,
    ) -> Result<(), ImportProblem> {
        let number = self.get("item_id");
        let Some([chains, own]) = store.items_sharing(number) else {
            return Ok(());
        };

        // A number means head office's own item before the store's.
        let is_meant =
            is_for_chain || own.archived || chains.description == self.get("description");
        if is_meant && !chains.id.is_from_a_store() {
            return Ok(());
        }

        // The store's item may have been merged into one with another number.
        let own_tag = store.only_store_tag();
        let problem = i18n::row::SharedItemNumber {
            number,
            theirs: &chains.description,
            ours: &own.description,
            their_tag: chains.id.tag(),
            our_tag: own_tag.iter().join(""),
        };
        self.refuse("item_id", problem.note())
    }

    /// Replaces an employee number that several people have, or that another store gave out, with the code of the
    /// person whom the row means. Giving one person another's role would let them in, so this never guesses.
    pub(super) fn identify_employee(&mut self, store: &dyn Reference) -> Result<(), ImportProblem> {
        let number = self.get("employee_id").to_owned();
        if number.is_empty() || number_in(&number) != number {
            return Ok(());
        }

        let own_id: EmployeeId = store.new_id(&number);
        let all = store.employees_with_number(&number);
        let name = fold_text(self.get("name"));
        let named = all
            .iter()
            .filter(|it| fold_text(&it.name) == name)
            .exactly_one()
            .ok();
        let has_own = store.employee(&own_id).is_some();

        let id = match (named, &all[..]) {
            (_, []) => return Ok(()),
            (Some(person), _) => &person.id,
            // In a store, a number means its own employee first.
            _ if has_own && (own_id.is_from_a_store() || all.iter().all(|it| it.id == own_id)) => {
                &own_id
            }
            _ if !has_own && !name.is_empty() && self.parse_flag("left") == Ok(false) => &own_id,
            (_, [only]) if !has_own && name.is_empty() => &only.id,
            _ => {
                let people = all
                    .iter()
                    .map(|it| format!("{} ({})", it.id.exact_code(), it.name))
                    .join(", ");
                return self.refuse(
                    "employee_id",
                    i18n::row::SharedEmployeeNumber { people }.note(),
                );
            }
        };
        self.set("employee_id", id.exact_code());
        Ok(())
    }

    /// Replaces a customer's number with the code of the store's customer whom the row means, so that the row keeps
    /// that customer's other fields. The name decides, and the chain's customer comes first.
    pub(super) fn identify_customer(&mut self, store: &dyn Reference) -> Result<(), ImportProblem> {
        let number = self.get("customer_id").to_owned();
        let name = fold_text(self.get("name"));
        let fits = |one: &Customer| name.is_empty() || fold_text(&one.name) == name;

        let mut meant = store.stores_customers(&number);
        meant.retain(fits);
        if meant.is_empty()
            || store
                .customer(&number.as_str().into())
                .is_some_and(|it| fits(&it))
        {
            return Ok(());
        }

        let [only] = &meant[..] else {
            let people = meant
                .iter()
                .map(|it| format!("{} ({})", it.id.exact_code(), it.name));
            let people = Vec::from_iter(people).join(", ");
            return self.refuse(
                "customer_id",
                i18n::row::SharedCustomerNumber { people }.note(),
            );
        };
        self.set("customer_id", only.id.exact_code());
        Ok(())
    }
}

impl Numbered<'_> {
    /// A complete row must not overwrite a store's other goods that happen to have its number.
    fn item_id(&self, number: &str) -> ItemId {
        let id = self.store.item_id(number);
        let new_id = self.store.new_id(number);

        let is_guess = id != new_id && id.0 != number && self.store.item(&new_id).is_none();
        let (true, Some(name)) = (is_guess, &self.description) else {
            return id;
        };

        let is_named = |id: &ItemId| self.store.item(id).map(|it| it.description == *name);
        let chains = ItemId::from(number);
        if is_named(&id) != Some(false) {
            id
        } else if is_named(&chains) == Some(true) {
            chains
        } else {
            new_id
        }
    }

    /// Turns the numbers in a write into ids.
    pub fn identify(&self, write: &mut RecordWrite) {
        let store = self.store;
        let mut product = None;
        let mut companions = Vec::new();
        let is_item = matches!(write, RecordWrite::Item(..));
        match write {
            RecordWrite::Item(id, values) => {
                *id = self.item_id(&id.0);
                if values.iter().any(|it| matches!(it, ItemValue::Variant(_))) {
                    product = store.item(id).and_then(|item| item.product().cloned());
                }

                let refers = |it: &ItemValue| {
                    matches!(
                        it,
                        ItemValue::Kit(_) | ItemValue::Choices(_) | ItemValue::Linked(_)
                    )
                };
                if values.iter().any(refers)
                    && let Some(old) = store.item(id)
                {
                    companions.extend(old.selling.companions().cloned());
                }
            }
            RecordWrite::Employee(id, _) => *id = store.employee_id(&id.0),
            RecordWrite::Recall(recall) => recall.item = self.item_id(&recall.item.0),
            RecordWrite::Whole(record) => match &mut **record {
                Record::Stock { item, .. } => *item = self.item_id(&item.0),
                Record::Customer(customer) => customer.id = store.customer_id(&customer.id.0),
                _ => {}
            },
            _ => {}
        }

        let relink = Relink {
            // `admin` settles the others, once it knows which items the whole file creates.
            item: &|number| {
                let (id, new_id) = (store.item_id(&number.0), store.new_id(&number.0));
                let is_settled =
                    !is_item || companions.contains(&id) || store.item(&new_id).is_some();
                if is_settled { id } else { new_id }
            },
            product: &|name| {
                ProductId::resolve(&name.0, store.store_tag(), |id| {
                    Some(id) == product.as_ref()
                })
            },
            department: &Clone::clone,
            customer: &|number| store.customer_id(&number.0),
        };
        relink.write(write);
    }
}

impl Reference for Numbered<'_> {
    fn only_store_tag(&self) -> Option<crate::StoreTag> {
        self.store.only_store_tag()
    }

    fn item(&self, number: &ItemId) -> Option<Item> {
        let item = self.store.item(&self.item_id(&number.0))?;
        Some(Item {
            id: number.clone(),
            ..self.store.with_numbers(item)
        })
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        Some(self.store.with_numbers(self.store.item_by_code(code)?))
    }

    fn employee(&self, number: &EmployeeId) -> Option<Employee> {
        let employee = self.store.employee(&self.store.employee_id(&number.0))?;
        Some(Employee {
            id: number.clone(),
            ..employee
        })
    }

    fn has_stock(&self, number: &ItemId) -> bool {
        self.store.has_stock(&self.item_id(&number.0))
    }

    fn recall(&self, number: &ItemId, issuer: crate::RecallIssuer) -> Option<Recall> {
        let recall = self.store.recall(&self.item_id(&number.0), issuer)?;
        Some(Recall {
            item: number.clone(),
            ..recall
        })
    }

    fn department(&self, id: &DepartmentId) -> Option<Department> {
        self.store.department(id)
    }

    fn departments(&self) -> Vec<Department> {
        self.store.departments()
    }

    fn department_items(&self, id: &DepartmentId) -> Vec<Item> {
        let items = self.store.department_items(id).into_iter();
        items.map(|item| self.store.with_numbers(item)).collect()
    }

    /// These keep their ids, because a row cannot tell the store's product from the chain's by its number.
    fn each_item(&self, visit: &mut dyn FnMut(&Item)) {
        self.store.each_item(visit);
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        self.store.tax(id)
    }

    fn customer(&self, number: &CustomerId) -> Option<Customer> {
        self.store.customer(&self.store.customer_id(&number.0))
    }

    fn settings(&self) -> Arc<Settings> {
        self.store.settings()
    }
}
