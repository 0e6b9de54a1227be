//! Customers: assigning one to a sale, and creating, editing, merging and erasing them.
//!
//! A lane writes the changed fields to its customer directory, and journals the event without the personal
//! details. Free text in these events is cleared of them here.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Customer, CustomerField, CustomerId, Permission, code_contains_card_data};
use model::{
    CartEvent, CartId, Command, CustomerCommand, CustomerEvent, CustomerSnapshot, Event, Line,
    Reason, Refusal, Register, Returner,
};

use crate::Context;
use crate::cart::open::{editable_cart, next_cart_id, with_cart};
use crate::context::Decision;
use crate::payment::accounts;
use crate::session::employees::{Operator, require_reason};

pub(crate) fn decide(
    register: &Register,
    operator: &Operator<'_>,
    command: &CustomerCommand,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        CustomerCommand::SetCustomer { customer } => set_customer(register, customer, ctx),
        CustomerCommand::UnsetCustomer => unset_customer(register),
        CustomerCommand::CreateCustomer { customer, fields } => {
            create(register, operator, customer.as_ref(), fields, ctx)
        }
        CustomerCommand::EditCustomer { customer, fields } => edit(operator, customer, fields, ctx),
        CustomerCommand::MergeCustomers { from, into, reason } => {
            merge(register, operator, (from, into), reason, ctx)
        }
        CustomerCommand::EraseCustomer { customer, reason } => {
            erase(register, operator, customer, reason, ctx)
        }
    }
}

fn find_customer(customer: &CustomerId, ctx: &Context<'_>) -> Result<Customer, Refusal> {
    let found = ctx.queries.customer(ctx.reference, customer);
    found.ok_or_else(|| Refusal::UnknownCustomer {
        customer: customer.to_string(),
    })
}

pub(crate) fn set_customer(
    register: &Register,
    customer: &CustomerId,
    ctx: &Context<'_>,
) -> Decision {
    let next = next_cart_id(register, ctx);
    let cart = register.cart.as_ref().map_or(next, |cart| cart.id);
    let event = set_customer_event(customer, cart, ctx)?;
    with_cart(register, ctx, |_| event)
}

pub(crate) fn set_customer_event(
    customer: &CustomerId,
    cart: CartId,
    ctx: &Context<'_>,
) -> Result<Event, Refusal> {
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

/// Removes the customer and their benefits from the sale. This is refused if that customer is returning items
/// without a receipt in the same sale.
fn unset_customer(register: &Register) -> Decision {
    let cart = editable_cart(register)?;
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

fn create(
    register: &Register,
    operator: &Operator<'_>,
    number: Option<&CustomerId>,
    fields: &BTreeMap<CustomerField, String>,
    ctx: &Context<'_>,
) -> Decision {
    let known = |id: &CustomerId| ctx.queries.customer(ctx.reference, id).is_some();
    let is_used = |id: &CustomerId| known(id) || ctx.queries.is_customer_erased(id);
    let id = match number {
        Some(id) => id.0.trim().into(),
        None => next_free_number(register, ctx, &is_used),
    };

    let values = new_customer_fields(&id, known(&id), ctx.queries.is_customer_erased(&id), fields)?;
    check_field_permissions(operator, fields.keys(), ctx)?;

    Ok(vec![Event::Customer(CustomerEvent::CustomerSaved {
        fields: values,
        customer: id,
        created: true,
        base: BTreeMap::new(),
        by: operator.id(),
        at: ctx.now,
    })])
}

fn edit(
    operator: &Operator<'_>,
    customer: &CustomerId,
    fields: &BTreeMap<CustomerField, String>,
    ctx: &Context<'_>,
) -> Decision {
    let before = find_customer(customer, ctx)?;
    let values = changed_customer_fields(&before, fields)?;
    if values.is_empty() {
        return Err(Refusal::CustomerUnchanged { name: before.name });
    }
    check_field_permissions(operator, values.keys(), ctx)?;

    Ok(vec![Event::Customer(CustomerEvent::CustomerSaved {
        base: BTreeMap::new(),
        customer: before.id,
        created: false,
        fields: values,
        by: operator.id(),
        at: ctx.now,
    })])
}

fn merge(
    register: &Register,
    operator: &Operator<'_>,
    (from, into): (&CustomerId, &CustomerId),
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::MergeCustomers, ctx)?;

    let from = find_customer(from, ctx)?;
    let into = find_customer(into, ctx)?;
    if from.id == into.id {
        return Err(Refusal::SameCustomer {
            customer: into.id.to_string(),
        });
    }
    check_not_in_sale(register, &from.id)?;

    Ok(vec![Event::Customer(CustomerEvent::CustomersMerged {
        reason: require_reason(&from.withhold_from(&into.withhold_from(reason)))?,
        from: from.id,
        into: into.id,
        by: operator.id(),
        at: ctx.now,
    })])
}

fn erase(
    register: &Register,
    operator: &Operator<'_>,
    customer: &CustomerId,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::EraseCustomer, ctx)?;
    let found = find_customer(customer, ctx)?;
    check_not_in_sale(register, &found.id)?;
    accounts::check_nothing_owed(&found.id, ctx)?;

    Ok(vec![Event::Customer(CustomerEvent::CustomerErased {
        reason: require_reason(&found.withhold_from(reason))?,
        customer: found.id,
        by: operator.id(),
        at: ctx.now,
    })])
}

/// Refuses to change a customer who is on the open sale.
fn check_not_in_sale(register: &Register, customer: &CustomerId) -> Result<(), Refusal> {
    let open = register
        .cart
        .as_ref()
        .and_then(|cart| cart.customer.as_ref());
    if open.is_some_and(|(id, _)| id == customer) {
        Err(Refusal::SaleOpen)
    } else {
        Ok(())
    }
}

/// Refuses fields that neither the cashier nor the approver may change.
fn check_field_permissions<'f>(
    operator: &Operator<'_>,
    fields: impl Iterator<Item = &'f CustomerField>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let actions = fields.map(|field| {
        if field.affects_payment() {
            Permission::EditCustomerTerms
        } else {
            Permission::EditCustomer
        }
    });

    let actions: BTreeSet<Permission> = actions.chain([Permission::EditCustomer]).collect();
    actions
        .into_iter()
        .try_for_each(|action| operator.require(action, ctx))
}

/// Validates a new customer, and returns the fields to write. Registers and head office both use this.
pub fn new_customer_fields(
    id: &CustomerId,
    is_known: bool,
    is_erased: bool,
    fields: &BTreeMap<CustomerField, String>,
) -> Result<BTreeMap<CustomerField, String>, Refusal> {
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
pub fn changed_customer_fields(
    before: &Customer,
    fields: &BTreeMap<CustomerField, String>,
) -> Result<BTreeMap<CustomerField, String>, Refusal> {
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

/// Validates and sets one of a customer's fields.
pub fn set_customer_field(
    customer: &mut Customer,
    field: CustomerField,
    text: &str,
) -> Result<(), Refusal> {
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

/// Returns this lane's next unused customer number, such as `K3-12-K7QF`. The lane number and the store's mark
/// make it unique in the chain.
fn next_free_number(
    register: &Register,
    ctx: &Context<'_>,
    known: &dyn Fn(&CustomerId) -> bool,
) -> CustomerId {
    let mut number = register.customers;
    loop {
        number += 1;
        let id = CustomerId(format!(
            "K{}-{number}-{}",
            ctx.lane_number,
            ctx.store.mark()
        ));
        if !known(&id) {
            return id;
        }
    }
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
