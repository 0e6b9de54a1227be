//! The back office's access to customers. Every view is journaled, as it is at a register, and changes are
//! journaled as the same events that a register writes.

use std::collections::BTreeMap;

use api::{CustomerCall, QueryReply};
use catalog::{Customer, CustomerField, CustomerId};
use ledger::{AuditAction, Fact};
use model::{CustomerEvent, Event, LocalTime, Reason, Refusal};
use replica::StoreTime;

use super::OfficeCaller;
use crate::{Lane, QueryError, QueryResult};

/// The reason that is journaled for a merge or an erasure. Free text could hold personal details.
const REASON: &str = "back office";
/// The number of viewed customers in one journal entry.
const VIEWS_PER_ENTRY: usize = 100;

pub(super) async fn handle(lane: &Lane, caller: &OfficeCaller, call: CustomerCall) -> QueryResult {
    let desk = Desk { lane, caller };
    match call {
        CustomerCall::View(customers) => desk.audit(&customers).await?,
        CustomerCall::Profile(number) => {
            let Some(profile) = lane.read_customer_profile(&number)? else {
                return Ok(QueryReply::Acknowledged);
            };
            let id = &profile.found.customer;
            desk.audit(std::slice::from_ref(id)).await?;
            let numbers = desk.numbers_of(id)?;
            return Ok(QueryReply::CustomerFile(Box::new(profile), numbers));
        }
        CustomerCall::Export => {
            lane.require_office_approval(caller, &caller.summary, &caller.summary)?;
        }
        CustomerCall::Save {
            customer,
            is_new,
            fields,
        } => {
            lane.once(caller, desk.save(customer, is_new, fields))
                .await?;
        }
        CustomerCall::Merge { from, into } => {
            lane.once(caller, desk.merge(&from, &into)).await?;
        }
        CustomerCall::Erase { customer } => {
            lane.once(caller, desk.erase(&customer)).await?;
        }
    }
    Ok(QueryReply::Acknowledged)
}

struct Desk<'a> {
    lane: &'a Lane,
    caller: &'a OfficeCaller,
}

impl Desk<'_> {
    async fn audit(&self, customers: &[CustomerId]) -> Result<(), QueryError> {
        for part in customers.chunks(VIEWS_PER_ENTRY) {
            let action = AuditAction::ViewedCustomers(part.to_vec());
            let written = self
                .lane
                .shared
                .register
                .append_audit(&self.caller.employee.id.0, action);
            written.await.map_err(QueryError::technical)?;
        }
        Ok(())
    }

    /// Returns a customer's number, followed by the numbers that were merged into it.
    fn numbers_of(&self, id: &CustomerId) -> Result<Vec<String>, crate::LaneError> {
        let mut numbers = vec![id.0.clone()];
        let mut done = 0;
        while let Some(number) = numbers.get(done) {
            let mut aliases = self.lane.shared.core.customers.db.aliases_of(number)?;
            aliases.retain(|alias| !numbers.contains(alias));
            numbers.extend(aliases);
            done += 1;
        }
        Ok(numbers)
    }

    /// Returns the store's time.
    fn now(&self) -> Result<LocalTime, QueryError> {
        let settings = self.lane.settings()?;
        let now_ms = self.lane.shared.core.clock.wall_ms();
        Ok(StoreTime::default().local_time(now_ms, &settings.time_zone))
    }

    fn refuse(&self, refusal: Refusal) -> QueryError {
        self.lane.refusal_problem(refusal).into()
    }

    fn find(&self, number: &CustomerId) -> Result<api::CustomerProfile, QueryError> {
        if let Some(found) = self.lane.read_customer_profile(number)? {
            return Ok(found);
        }

        let customer = number.to_string();
        let unknown = Refusal::UnknownCustomer { customer };
        self.lane.confirm_missing(&unknown)?;
        Err(self.refuse(unknown))
    }

    fn check_unused(&self, number: &CustomerId) -> Result<(), QueryError> {
        let customer = number.to_string();
        let refusal = if !number.is_valid() {
            Refusal::BadNumber
        } else if self.lane.read_customer_profile(number)?.is_some() {
            Refusal::CustomerExists { customer }
        } else if self.lane.view_tentative(|store| store.is_erased(number))? {
            Refusal::CustomerNumberRetired { customer }
        } else {
            return Ok(());
        };
        Err(self.refuse(refusal))
    }

    async fn save(
        &self,
        mut customer: CustomerId,
        created: bool,
        fields: BTreeMap<CustomerField, String>,
    ) -> Result<(), QueryError> {
        let at = self.now()?;
        if fields.keys().any(|field| field.affects_payment()) {
            self.lane
                .check_permit(&self.caller.actor, admin::Permit::CustomerTerms)?;
        }
        if created {
            self.check_unused(&customer)?;
        } else {
            customer = self.find(&customer)?.found.customer;
        }
        let mut scratch = Customer::new(customer.clone());
        for (&field, text) in &fields {
            if catalog::code_contains_card_data(text) || scratch.set_field(field, text).is_err() {
                let reason = Box::new(Reason::Field(field));
                return Err(self.refuse(Refusal::BadCustomer { field, reason }));
            }
        }
        let base = BTreeMap::new();
        let by = self.caller.employee.id.clone();
        self.journal(CustomerEvent::CustomerSaved {
            customer,
            created,
            fields,
            base,
            by,
            at,
        })
        .await
    }

    async fn merge(&self, from: &CustomerId, into: &CustomerId) -> Result<(), QueryError> {
        let at = self.now()?;
        let from = self.find(from)?.found.customer;
        let into = self.find(into)?.found.customer;
        if from == into {
            return Err(self.refuse(Refusal::SameCustomer { customer: into.0 }));
        }
        let reason = REASON.to_owned();
        let by = self.caller.employee.id.clone();
        self.journal(CustomerEvent::CustomersMerged {
            from,
            into,
            reason,
            by,
            at,
        })
        .await
    }

    async fn erase(&self, number: &CustomerId) -> Result<(), QueryError> {
        let caller = self.caller;
        let at = self.now()?;
        let profile = self.find(number)?;
        if profile.owed.minor() > 0 {
            return Err(self.refuse(Refusal::AccountOwed { owed: profile.owed }));
        }
        let customer = profile.found.customer;
        self.lane
            .require_office_approval(caller, &caller.summary, &("erase", &customer))?;
        let reason = REASON.to_owned();
        let by = caller.employee.id.clone();
        self.journal(CustomerEvent::CustomerErased {
            customer,
            reason,
            by,
            at,
        })
        .await
    }

    /// Writes an event's details to the directory, and the event itself to the journal.
    async fn journal(&self, event: CustomerEvent) -> Result<(), QueryError> {
        let event = Event::Customer(event);
        let request = None;
        let facts = vec![Fact::Register { event, request }, self.caller.form_fact()];
        let written = self.lane.shared.register.change_customers(facts).await;
        written.map(drop).map_err(QueryError::technical)
    }
}
