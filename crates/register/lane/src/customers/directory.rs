//! The back office's changes to customers, which are journaled as the same events that a register writes.

use std::collections::BTreeMap;

use api::{LaneProblem, request};
use catalog::{CustomerField, CustomerId};
use model::{CustomerCommand, Refusal};
use sale::OfficeClerk;

use super::Customers;
use crate::access::Caller;
use crate::access::forms::OfficeCaller;
use crate::register::handle::event_fact;
use crate::shared::Answer;

/// The reason that is journaled for a merge or an erasure. Free text could hold personal details.
const REASON: &str = "back office";

impl request::directory::Handler for Customers {
    type Caller = Caller;
    type Error = LaneProblem;

    async fn save(
        &self,
        caller: &Caller,
        customer: CustomerId,
        is_new: bool,
        fields: BTreeMap<CustomerField, String>,
    ) -> Answer<()> {
        let command = if is_new {
            CustomerCommand::CreateCustomer {
                customer: Some(customer),
                fields,
            }
        } else {
            CustomerCommand::EditCustomer { customer, fields }
        };
        change(self, caller.browser()?, &command).await
    }

    async fn merge(&self, caller: &Caller, from: CustomerId, into: CustomerId) -> Answer<()> {
        let reason = REASON.to_owned();
        let command = CustomerCommand::MergeCustomers { from, into, reason };
        change(self, caller.browser()?, &command).await
    }

    async fn erase(&self, caller: &Caller, customer: CustomerId) -> Answer<()> {
        let account = model::LimitedResource::Account(customer.clone());
        self.store.look_up_in_chain(&account).await;

        let reason = REASON.to_owned();
        let command = CustomerCommand::EraseCustomer { customer, reason };
        change(self, caller.browser()?, &command).await
    }
}

/// Writes a change's details to the directory, and its event to the journal.
async fn change(desk: &Customers, caller: &OfficeCaller, command: &CustomerCommand) -> Answer<()> {
    let decided = desk.store.with_context(|_, context| {
        OfficeClerk::new(&caller.employee, context).change_customer(command)
    })?;
    let events = match decided {
        Ok(events) => events,
        Err(Refusal::CustomerUnchanged { .. }) => return Ok(()),
        Err(refusal) => {
            desk.store.confirm_missing(&refusal)?;
            return desk.store.refuse(refusal);
        }
    };
    if let CustomerCommand::EraseCustomer { customer, .. } = command {
        desk.access
            .require_office_approval(caller, &caller.summary, &("erase", customer))?;
    }

    let mut facts = Vec::from_iter(events.into_iter().map(event_fact));
    facts.push(caller.form_fact());
    let written = desk.store.register.change_customers(facts).await;
    written
        .map(drop)
        .map_err(|error| desk.store.try_later(error))
}
