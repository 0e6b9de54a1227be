//! Customers: assigning one to a sale, and creating, editing, merging and erasing them.
//!
//! A lane writes the changed fields to its customer directory, and journals the event without the personal
//! details. Free text in these events is cleared of them here.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Customer, CustomerField, CustomerId, Permission, RecordId, code_contains_card_data};
use model::{
    CartEvent, CartId, Command, CustomerCommand, CustomerEvent, CustomerSnapshot, Event, Line,
    Reason, Refusal, Returner,
};
use money::{Currency, Money};

use crate::cart::open::{editable_cart, next_cart_id};
use crate::payment::accounts;
use crate::session::employees::require_reason;
use crate::{Context, Decider, Decision, Result};

/// The text of some of a customer's fields.
type Fields = BTreeMap<CustomerField, String>;

impl Decider<'_> {
    pub fn decide_customer_command(&self, command: &CustomerCommand) -> Decision {
        match command {
            CustomerCommand::SetCustomer { customer } => self.set_customer(customer),
            CustomerCommand::UnsetCustomer => self.unset_customer(),
            CustomerCommand::CreateCustomer { customer, fields } => {
                self.create_customer(customer.as_ref(), fields)
            }
            CustomerCommand::EditCustomer { customer, fields } => {
                self.edit_customer(customer, fields)
            }
            CustomerCommand::MergeCustomers { from, into, reason } => {
                self.merge_customers(from, into, reason)
            }
            CustomerCommand::EraseCustomer { customer, reason } => {
                self.erase_customer(customer, reason)
            }
        }
    }

    pub fn set_customer(&self, customer: &CustomerId) -> Decision {
        let next = next_cart_id(self.register, self.ctx);
        let cart = self.register.cart.as_ref().map_or(next, |cart| cart.id);

        // The store's own cards come first, and a number that only another store has issued last.
        let id = self.reference.customer_id(&customer.0);
        let is_known = self.queries.customer(self.reference, &id).is_some();
        let event = set_customer_event(if is_known { &id } else { customer }, cart, self.ctx)?;
        self.with_cart(|_| event)
    }

    /// Removes the customer and their benefits from the sale. This is refused if that customer is returning items
    /// without a receipt in the same sale.
    fn unset_customer(&self) -> Decision {
        let cart = editable_cart(self.register)?;
        let (customer, _) = cart.customer.as_ref().ok_or(Refusal::NoCustomer)?;

        let is_their_return = |line: &Line| {
            let back = line.unreceipted_return();
            back.is_some_and(|back| {
                back.from
                    == Returner::Customer {
                        customer: customer.clone(),
                    }
            })
        };

        if cart.live_lines().any(is_their_return) {
            Err(Refusal::ReturnLine)
        } else {
            Ok(vec![Event::Cart(CartEvent::CustomerUnset {
                cart: cart.id,
            })])
        }
    }

    fn create_customer(&self, number: Option<&CustomerId>, fields: &Fields) -> Decision {
        let known = |id: &CustomerId| self.queries.customer(self.reference, id).is_some();
        let is_used = |id: &CustomerId| known(id) || self.queries.is_customer_erased(id);
        let id = match number.map(|it| CustomerId::from(it.0.trim())) {
            Some(number) if is_used(&number) => number,
            Some(number) => self.reference.new_id(number.number()),
            None => self.next_customer_number(&is_used),
        };

        let values = new_customer_fields(
            &id,
            known(&id),
            self.queries.is_customer_erased(&id),
            fields,
        )?;
        self.check_field_permissions(fields)?;

        Ok(vec![Event::Customer(CustomerEvent::CustomerSaved {
            fields: values,
            customer: id,
            created: true,
            base: BTreeMap::new(),
            by: self.operator.id(),
            at: self.now,
        })])
    }

    fn edit_customer(&self, customer: &CustomerId, fields: &Fields) -> Decision {
        let before = find_customer(customer, self.ctx)?;
        let values = changed_customer_fields(&before, fields)?;
        if values.is_empty() {
            return Err(Refusal::CustomerUnchanged { name: before.name });
        }
        self.check_field_permissions(&values)?;

        Ok(vec![Event::Customer(CustomerEvent::CustomerSaved {
            base: BTreeMap::new(),
            customer: before.id,
            created: false,
            fields: values,
            by: self.operator.id(),
            at: self.now,
        })])
    }

    fn merge_customers(&self, from: &CustomerId, into: &CustomerId, reason: &str) -> Decision {
        self.require(Permission::MergeCustomers)?;

        let from = find_customer(from, self.ctx)?;
        let into = find_customer(into, self.ctx)?;
        check_merge(&from.id, &into.id)?;
        self.check_not_in_sale(&from.id)?;

        Ok(vec![Event::Customer(CustomerEvent::CustomersMerged {
            reason: require_reason(&from.withhold_from(&into.withhold_from(reason)))?,
            from: from.id,
            into: into.id,
            by: self.operator.id(),
            at: self.now,
        })])
    }

    fn erase_customer(&self, customer: &CustomerId, reason: &str) -> Decision {
        self.require(Permission::EraseCustomer)?;
        let found = find_customer(customer, self.ctx)?;
        self.check_not_in_sale(&found.id)?;
        accounts::check_nothing_owed(&found.id, self.ctx)?;

        Ok(vec![Event::Customer(CustomerEvent::CustomerErased {
            reason: require_reason(&found.withhold_from(reason))?,
            customer: found.id,
            by: self.operator.id(),
            at: self.now,
        })])
    }

    /// Refuses fields that neither the cashier nor the approver may change.
    fn check_field_permissions(&self, fields: &Fields) -> Result {
        let actions = fields.keys().map(|field| {
            if field.affects_payment() {
                Permission::EditCustomerTerms
            } else {
                Permission::EditCustomer
            }
        });

        let actions: BTreeSet<Permission> = actions.chain([Permission::EditCustomer]).collect();
        actions
            .into_iter()
            .try_for_each(|action| self.require(action))
    }

    /// Returns this lane's next unused customer number, such as `K3-12-K7QF`. The lane number and the store's mark
    /// make it unique in the chain.
    fn next_customer_number(&self, known: &dyn Fn(&CustomerId) -> bool) -> CustomerId {
        let mut number = self.register.customers;
        loop {
            number += 1;
            let id = CustomerId(format!(
                "K{}-{number}-{}",
                self.lane_number,
                self.store.mark()
            ));
            if !known(&id) {
                return id;
            }
        }
    }

    /// Refuses to change a customer who is on the open sale.
    fn check_not_in_sale(&self, customer: &CustomerId) -> Result {
        let open = self
            .register
            .cart
            .as_ref()
            .and_then(|cart| cart.customer.as_ref());
        if open.is_some_and(|(id, _)| id == customer) {
            Err(Refusal::SaleOpen)
        } else {
            Ok(())
        }
    }
}

fn find_customer(customer: &CustomerId, ctx: &Context<'_>) -> Result<Customer> {
    let found = ctx.queries.customer(ctx.reference, customer);
    found.ok_or_else(|| Refusal::UnknownCustomer {
        customer: customer.to_string(),
    })
}

pub(crate) fn set_customer_event(
    customer: &CustomerId,
    cart: CartId,
    ctx: &Context<'_>,
) -> Result<Event> {
    let found = find_customer(customer, ctx)?;

    let (history, bought) = crate::returns::history::look_up_history(&found.id, ctx.book, ctx);
    let detail = &found.detail;
    let customer_snapshot = CustomerSnapshot {
        groups: detail.groups.clone(),
        employee: detail.employee,
        contracts: detail.contracts.clone(),
        birthday_within_days: detail
            .birthday
            .and_then(|birthday| ctx.book.birthday_window(birthday, ctx.now.into())),
        history,
        bought,
        exemption: detail
            .exemption_valid_on(&ctx.now.business_day().to_string())
            .cloned(),
    };

    Ok(Event::Cart(CartEvent::CustomerSet {
        cart,
        customer: found.id,
        tier: found.tier,
        customer_snapshot: Box::new(customer_snapshot),
    }))
}

/// Validates a new customer, and returns the fields to write. Registers and head office both use this.
pub fn new_customer_fields(
    id: &CustomerId,
    is_known: bool,
    is_erased: bool,
    fields: &Fields,
) -> Result<Fields> {
    let customer = id.to_string();
    if !id.is_valid() {
        return Err(Refusal::BadNumber);
    } else if is_known {
        return Err(Refusal::CustomerExists { customer });
    } else if is_erased {
        return Err(Refusal::CustomerNumberRetired { customer });
    }

    // The name is required, so an omitted one is refused like an empty one.
    let mut fields = fields.clone();
    fields.entry(CustomerField::Name).or_default();
    changed_customer_fields(&Customer::new(id.clone()), &fields)
}

/// Validates an edit, and returns the fields that it changes. Registers and head office both use this.
pub fn changed_customer_fields(before: &Customer, fields: &Fields) -> Result<Fields> {
    let mut after = before.clone();
    for (field, text) in fields {
        set_customer_field(&mut after, *field, text)?;
    }

    let values = fields
        .keys()
        .map(|field| (*field, after.field_text(*field)));
    Ok(values
        .filter(|(field, text)| *text != before.field_text(*field))
        .collect())
}

/// Decides on a merge. Both numbers must be those that earlier merges lead to. Registers and head office both use this.
pub fn check_merge(from: &CustomerId, into: &CustomerId) -> Result {
    if from == into {
        let customer = into.to_string();
        return Err(Refusal::SameCustomer { customer });
    }
    Ok(())
}

/// Decides on an erasure, given the stores' parts of the customer's account balance in minor units. Registers and
/// head office both use this.
pub fn check_erasure(parts: &[i64], currency: Currency) -> Result {
    // An erasure writes off each store's part separately, so a credit in one store offsets nothing.
    let debts = parts.iter().map(|part| (*part).max(0));
    let owed = Money::from_minor(debts.fold(0, i64::saturating_add), currency);

    if owed.is_zero() {
        Ok(())
    } else {
        Err(Refusal::AccountOwed { owed })
    }
}

/// Validates and sets one of a customer's fields.
pub fn set_customer_field(customer: &mut Customer, field: CustomerField, text: &str) -> Result {
    let bad = |reason| Refusal::BadCustomer {
        field,
        reason: Box::new(reason),
    };
    if code_contains_card_data(text) {
        return Err(bad(Reason::LooksLikeCard));
    }
    let result = customer.set_field(field, text);
    result.map_err(|_| bad(Reason::Field(field)))
}

/// Clears the reason for approving a command of the details of the customers that the command concerns.
pub(crate) fn withhold_details(command: &Command, reason: &str, ctx: &Context<'_>) -> String {
    let numbers = match command {
        Command::Customer(
            CustomerCommand::EditCustomer { customer, .. }
            | CustomerCommand::EraseCustomer { customer, .. },
        ) => vec![customer],
        Command::Customer(CustomerCommand::MergeCustomers { from, into, .. }) => vec![from, into],
        _ => Vec::new(),
    };
    let customers = numbers.into_iter().flat_map(|id| find_customer(id, ctx));
    customers.fold(reason.to_owned(), |text, it| it.withhold_from(&text))
}
