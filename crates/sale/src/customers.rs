//! Customers: setting one on a sale, adding, changing, merging and erasing them.
//!
//! Each change of a field is a fact of the lane where it was made, so two disconnected lanes may both change a
//! customer. The ledger's rules say how the store resolves that.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Customer, CustomerField, CustomerId, ItemCode, Permission};

use crate::decide::{Decision, bounded, selling, with_cart};
use crate::people::{Who, reasoned};
use crate::{
    CartId, Command, Context, CustomerSnapshot, Event, Line, Reason, Refusal, Register, Returner,
    accounts,
};

pub(crate) fn decide(
    register: &Register,
    who: &Who<'_>,
    command: &Command,
    ctx: &Context<'_>,
) -> Decision {
    match command {
        Command::SetCustomer { customer } => set_customer(register, customer, ctx),
        Command::UnsetCustomer => unset_customer(register),
        Command::CreateCustomer { customer, fields } => {
            create(register, who, customer.as_ref(), fields, ctx)
        }
        Command::EditCustomer { customer, fields } => edit(who, customer, fields, ctx),
        Command::MergeCustomers { from, into, reason } => {
            merge(register, who, (from, into), reason, ctx)
        }
        Command::EraseCustomer { customer, reason } => erase(register, who, customer, reason, ctx),
        _ => unreachable!("`decide_as` takes every other command"),
    }
}

impl Event {
    /// Whether it changes customer data that every lane should know.
    pub fn is_about_customers(&self) -> bool {
        matches!(
            self,
            Event::CustomerKept { .. }
                | Event::CustomersMerged { .. }
                | Event::CustomerErased { .. }
        )
    }
}

fn find(customer: &CustomerId, ctx: &Context<'_>) -> Result<Customer, Refusal> {
    let found = ctx.queries.customer(ctx.reference, customer);
    found.ok_or_else(|| Refusal::UnknownCustomer {
        customer: customer.to_string(),
    })
}

fn set_customer(register: &Register, customer: &CustomerId, ctx: &Context<'_>) -> Decision {
    let next = CartId {
        lane: ctx.lane,
        number: register.carts + 1,
    };
    let cart = register.cart.as_ref().map_or(next, |cart| cart.id);
    let event = set(customer, cart, ctx)?;
    with_cart(register, ctx, |_| event)
}

/// Sets the customer of a sale.
pub(crate) fn set(
    customer: &CustomerId,
    cart: CartId,
    ctx: &Context<'_>,
) -> Result<Event, Refusal> {
    let found = find(customer, ctx)?;
    // Points from other stores are here by the time the customer pays.
    ctx.needs_from_chain(crate::Scarce::Points(found.id.clone()), false);
    let (history, bought) = crate::history::look_up(&found.id, ctx.book, ctx);
    let standing = CustomerSnapshot::of(&found, history, bought, ctx.now);
    Ok(Event::CustomerSet {
        cart,
        customer: found.id,
        name: found.name,
        tier: found.tier,
        standing: Box::new(standing),
    })
}

/// Sets the customer whose card was scanned; `None` if the code is not a customer's.
pub(crate) fn by_card(register: &Register, code: &str, ctx: &Context<'_>) -> Option<Decision> {
    let number = CustomerId(code.trim().to_owned());
    let found = ctx.queries.customer(ctx.reference, &number)?;
    Some(set_customer(register, &found.id, ctx))
}

/// Removes the customer and their benefits from the sale. The customer of a return without a receipt stays.
fn unset_customer(register: &Register) -> Decision {
    let cart = selling(register)?;
    let (customer, _, _) = cart.customer.as_ref().ok_or(Refusal::NoCustomer)?;
    let brought = |line: &Line| {
        let back = line.unreceipted();
        back.is_some_and(|back| {
            back.from
                == Returner::Customer {
                    customer: customer.clone(),
                }
        })
    };
    match cart.live_lines().any(brought) {
        true => Err(Refusal::ReturnLine),
        false => Ok(vec![Event::CustomerUnset { cart: cart.id }]),
    }
}

fn create(
    register: &Register,
    who: &Who<'_>,
    number: Option<&CustomerId>,
    fields: &BTreeMap<CustomerField, String>,
    ctx: &Context<'_>,
) -> Decision {
    let known = |id: &CustomerId| ctx.queries.customer(ctx.reference, id).is_some();
    let id = match number {
        Some(id) => CustomerId(sound_number(&id.0)?),
        None => free_number(register, ctx.lane_number, &known),
    };
    if known(&id) {
        return Err(Refusal::CustomerExists {
            customer: id.to_string(),
        });
    }
    let mut customer = Customer::new(id);
    may_say(who, fields.keys(), ctx)?;
    say(&mut customer, fields)?;
    // A customer has a name, whatever else is known.
    say_one(&mut customer.clone(), CustomerField::Name, &customer.name)?;
    let said = CustomerField::ALL.map(|field| (field, customer.text(field)));
    Ok(vec![Event::CustomerKept {
        fields: said
            .into_iter()
            .filter(|(_, text)| !text.is_empty())
            .collect(),
        customer: customer.id,
        created: true,
        base: BTreeMap::new(),
        by: who.id(),
        at: ctx.now,
    }])
}

fn edit(
    who: &Who<'_>,
    customer: &CustomerId,
    fields: &BTreeMap<CustomerField, String>,
    ctx: &Context<'_>,
) -> Decision {
    let before = find(customer, ctx)?;
    let mut after = before.clone();
    say(&mut after, fields)?;
    let said: BTreeMap<CustomerField, String> = CustomerField::ALL
        .into_iter()
        .map(|field| (field, after.text(field)))
        .filter(|(field, text)| *text != before.text(*field))
        .collect();
    if said.is_empty() {
        return Err(Refusal::CustomerAsKnown { name: before.name });
    }
    may_say(who, said.keys(), ctx)?;
    Ok(vec![Event::CustomerKept {
        base: said
            .keys()
            .map(|field| (*field, before.text(*field)))
            .collect(),
        customer: before.id,
        created: false,
        fields: said,
        by: who.id(),
        at: ctx.now,
    }])
}

fn merge(
    register: &Register,
    who: &Who<'_>,
    (from, into): (&CustomerId, &CustomerId),
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::MergeCustomers, ctx)?;
    let (from, into) = (find(from, ctx)?, find(into, ctx)?);
    if from.id == into.id {
        return Err(Refusal::SameCustomer {
            customer: into.id.to_string(),
        });
    }
    not_in_sale(register, &from.id)?;
    Ok(vec![Event::CustomersMerged {
        from: from.id,
        into: into.id,
        reason: reasoned(reason)?,
        by: who.id(),
        at: ctx.now,
    }])
}

fn erase(
    register: &Register,
    who: &Who<'_>,
    customer: &CustomerId,
    reason: &str,
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::EraseCustomer, ctx)?;
    let found = find(customer, ctx)?;
    not_in_sale(register, &found.id)?;
    accounts::nothing_owed(&found.id, ctx)?;
    Ok(vec![Event::CustomerErased {
        customer: found.id,
        reason: reasoned(reason)?,
        by: who.id(),
        at: ctx.now,
    }])
}

/// Refuses to change a customer who is on the open sale.
fn not_in_sale(register: &Register, customer: &CustomerId) -> Result<(), Refusal> {
    let open = register
        .cart
        .as_ref()
        .and_then(|cart| cart.customer.as_ref());
    match open.is_some_and(|(id, _, _)| id == customer) {
        true => Err(Refusal::SaleOpen),
        false => Ok(()),
    }
}

/// Refuses fields that neither the cashier nor the approver may change.
fn may_say<'f>(
    who: &Who<'_>,
    fields: impl Iterator<Item = &'f CustomerField>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let actions = fields.map(|field| match field.is_worth_money() {
        true => Permission::GrantCustomer,
        false => Permission::EditCustomer,
    });
    let actions: BTreeSet<Permission> = actions.chain([Permission::EditCustomer]).collect();
    actions
        .into_iter()
        .try_for_each(|action| who.may(action, ctx))
}

fn say(customer: &mut Customer, fields: &BTreeMap<CustomerField, String>) -> Result<(), Refusal> {
    let mut each = fields.iter();
    each.try_for_each(|(field, text)| say_one(customer, *field, text))
}

fn say_one(customer: &mut Customer, field: CustomerField, text: &str) -> Result<(), Refusal> {
    let bad = |reason| Refusal::BadCustomer {
        field,
        reason: Box::new(reason),
    };
    if catalog::code_holds_card_data(text) {
        return Err(bad(Reason::LooksLikeCard));
    }
    let set = customer.set(field, text);
    set.map_err(|_| bad(Reason::Field(field)))
}

/// A number that can be typed and printed: the same as in a file of customers.
fn sound_number(text: &str) -> Result<String, Refusal> {
    let text = text.trim();
    match ItemCode::parse_internal(text) {
        Ok(_) if !catalog::code_holds_card_data(text) => Ok(bounded(text)),
        _ => Err(Refusal::BadNumber),
    }
}

/// The next customer number of this lane, such as `K3-12`. No other lane uses it.
fn free_number(
    register: &Register,
    lane_number: u32,
    known: &dyn Fn(&CustomerId) -> bool,
) -> CustomerId {
    let mut number = register.customers;
    loop {
        number += 1;
        let id = CustomerId(format!("K{lane_number}-{number}"));
        if !known(&id) {
            return id;
        }
    }
}
