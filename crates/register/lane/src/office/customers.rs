//! The back office's access to customers. Every view is journaled, as it is at a register, and changes are
//! journaled as the same events that a register writes.

use api::{CustomerCall, QueryReply};
use catalog::CustomerId;
use ledger::AuditAction;
use model::{CustomerCommand, Refusal};
use sale::OfficeClerk;

use super::OfficeCaller;
use crate::register::handle::event_fact;
use crate::{Lane, QueryError, QueryResult};

/// The reason that is journaled for a merge or an erasure. Free text could hold personal details.
const REASON: &str = "back office";
/// The number of viewed customers in one journal entry.
const VIEWS_PER_ENTRY: usize = 100;

pub(super) async fn handle(lane: &Lane, caller: &OfficeCaller, call: CustomerCall) -> QueryResult {
    let reason = REASON.to_owned();
    let command = match call {
        CustomerCall::View(customers) => return audit(lane, caller, &customers).await,
        CustomerCall::Profile(number) => {
            let Some(profile) = lane.chain_profile(&number).await? else {
                return Ok(QueryReply::Acknowledged);
            };
            let id = &profile.found.customer;
            audit(lane, caller, std::slice::from_ref(id)).await?;
            let numbers = numbers_of(lane, id)?;
            return Ok(QueryReply::CustomerFile(Box::new(profile), numbers));
        }
        CustomerCall::Export => {
            lane.require_office_approval(caller, &caller.summary, &caller.summary)?;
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
            lane.look_up_in_chain(&account).await;
            CustomerCommand::EraseCustomer { customer, reason }
        }
    };

    lane.once(caller, change(lane, caller, &command)).await?;
    Ok(QueryReply::Acknowledged)
}

/// Writes a change's details to the directory, and its event to the journal.
async fn change(
    lane: &Lane,
    caller: &OfficeCaller,
    command: &CustomerCommand,
) -> Result<(), QueryError> {
    let decided = lane.with_context(|_, context| {
        OfficeClerk::new(&caller.employee, context).change_customer(command)
    })?;
    let events = match decided {
        Ok(events) => events,
        Err(Refusal::CustomerUnchanged { .. }) => return Ok(()),
        Err(refusal) => {
            lane.confirm_missing(&refusal)?;
            return lane.refuse(refusal);
        }
    };
    if let CustomerCommand::EraseCustomer { customer, .. } = command {
        lane.require_office_approval(caller, &caller.summary, &("erase", customer))?;
    }

    let mut facts = Vec::from_iter(events.into_iter().map(event_fact));
    facts.push(caller.form_fact());
    let written = lane.register.change_customers(facts).await;
    written.map(drop).map_err(QueryError::technical)
}

async fn audit(lane: &Lane, caller: &OfficeCaller, customers: &[CustomerId]) -> QueryResult {
    for part in customers.chunks(VIEWS_PER_ENTRY) {
        let action = AuditAction::ViewedCustomers(part.to_vec());
        lane.audit(&caller.actor.name, action).await?;
    }
    Ok(QueryReply::Acknowledged)
}

/// Returns a customer's number, followed by the numbers that were merged into it.
fn numbers_of(lane: &Lane, id: &CustomerId) -> Result<Vec<String>, crate::LaneError> {
    let mut numbers = vec![id.0.clone()];
    let mut done = 0;
    while let Some(number) = numbers.get(done) {
        let mut aliases = lane.core.customers.db.aliases_of(number)?;
        aliases.retain(|alias| !numbers.contains(alias));
        numbers.extend(aliases);
        done += 1;
    }
    Ok(numbers)
}
