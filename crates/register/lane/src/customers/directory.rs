//! The back office's access to customers. Every view is journaled, as it is at a register, and changes are
//! journaled as the same events that a register writes.

use api::{CustomerCall, LaneProblem, QueryReply};
use catalog::CustomerId;
use ledger::AuditAction;
use model::{CustomerCommand, Refusal};
use sale::OfficeClerk;

use super::Customers;
use crate::access::forms::OfficeCaller;
use crate::register::handle::event_fact;

/// The reason that is journaled for a merge or an erasure. Free text could hold personal details.
const REASON: &str = "back office";
/// The number of viewed customers in one journal entry.
const VIEWS_PER_ENTRY: usize = 100;

pub(crate) async fn handle(
    desk: &Customers,
    caller: &OfficeCaller,
    call: CustomerCall,
) -> Result<QueryReply, LaneProblem> {
    let reason = REASON.to_owned();
    let command = match call {
        CustomerCall::View(customers) => return audit(desk, caller, &customers).await,
        CustomerCall::Profile(number) => {
            let Some(profile) = desk.chain_profile(&number).await? else {
                return Ok(QueryReply::Acknowledged);
            };
            let id = &profile.found.customer;
            audit(desk, caller, std::slice::from_ref(id)).await?;
            let numbers = numbers_of(desk, id)?;
            return Ok(QueryReply::CustomerFile(Box::new(profile), numbers));
        }
        CustomerCall::Export => {
            desk.access
                .require_office_approval(caller, &caller.summary, &caller.summary)?;
            return Ok(QueryReply::Acknowledged);
        }
        CustomerCall::Save {
            customer,
            is_new: true,
            fields,
        } => CustomerCommand::CreateCustomer {
            customer: Some(customer),
            fields,
        },
        CustomerCall::Save {
            customer, fields, ..
        } => CustomerCommand::EditCustomer { customer, fields },
        CustomerCall::Merge { from, into } => {
            CustomerCommand::MergeCustomers { from, into, reason }
        }
        CustomerCall::Erase { customer } => {
            let account = model::LimitedResource::Account(customer.clone());
            desk.store.look_up_in_chain(&account).await;
            CustomerCommand::EraseCustomer { customer, reason }
        }
    };

    desk.access
        .once(caller, change(desk, caller, &command))
        .await?;
    Ok(QueryReply::Acknowledged)
}

/// Writes a change's details to the directory, and its event to the journal.
async fn change(
    desk: &Customers,
    caller: &OfficeCaller,
    command: &CustomerCommand,
) -> Result<(), LaneProblem> {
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

async fn audit(
    desk: &Customers,
    caller: &OfficeCaller,
    customers: &[CustomerId],
) -> Result<QueryReply, LaneProblem> {
    for part in customers.chunks(VIEWS_PER_ENTRY) {
        let action = AuditAction::ViewedCustomers(part.to_vec());
        desk.store.audit(&caller.actor.name, action).await?;
    }
    Ok(QueryReply::Acknowledged)
}

/// Returns a customer's number, followed by the numbers that were merged into it.
fn numbers_of(desk: &Customers, id: &CustomerId) -> Result<Vec<String>, crate::LaneError> {
    let mut numbers = vec![id.0.clone()];
    let mut done = 0;
    while let Some(number) = numbers.get(done) {
        let mut aliases = desk.store.core.customers.db.aliases_of(number)?;
        aliases.retain(|alias| !numbers.contains(alias));
        numbers.extend(aliases);
        done += 1;
    }
    Ok(numbers)
}
