//! Customers at a lane. The lane audits each view, and asks for approval of exports and erasures.

use std::collections::BTreeMap;

use api::{CustomerCall, Query, QueryReply};
use catalog::{Customer, CustomerField, CustomerId};
use ledger::CustomerRecord;
use model::BearerCode;
use money::Money;
use office::pages::customers::{CustomerFile, CustomerHost};
use office::{Cx, OfficeError, OfficeResult};

use crate::LaneOffice;

impl CustomerHost for LaneOffice {
    fn customer_records(
        &self,
        after: Option<&CustomerId>,
        limit: usize,
    ) -> OfficeResult<Vec<CustomerRecord>> {
        self.read(|store| store.customer_records_after(after, limit))
    }

    fn audit_customers(&self, cx: &Cx, customers: Vec<CustomerId>) -> OfficeResult<()> {
        self.call(cx, Query::CustomerDesk(CustomerCall::View(customers)))
            .map(drop)
    }

    fn customer_file(&self, cx: &Cx, id: &CustomerId) -> OfficeResult<Option<CustomerFile>> {
        let query = Query::CustomerDesk(CustomerCall::Profile(id.clone()));
        let QueryReply::CustomerFile(profile, numbers) = self.call(cx, query)? else {
            return Ok(None);
        };
        let mut customer = Customer::new(profile.found.customer);
        for (field, text) in profile.found.fields {
            customer
                .set_field(field, &text)
                .map_err(OfficeError::unavailable)?;
        }
        Ok(Some(CustomerFile {
            customer,
            numbers: numbers.into_iter().map(CustomerId).collect(),
            receipts: profile.receipts,
            spent: profile.spent,
            points: profile.points,
            owed: profile.owed,
        }))
    }

    fn save_customer(
        &self,
        cx: &Cx,
        id: &CustomerId,
        is_new: bool,
        fields: BTreeMap<CustomerField, String>,
    ) -> OfficeResult<()> {
        let call = CustomerCall::Save {
            customer: id.clone(),
            is_new,
            fields,
        };
        self.call(cx, Query::CustomerDesk(call)).map(drop)
    }

    fn merge_customers(&self, cx: &Cx, from: &CustomerId, into: &CustomerId) -> OfficeResult<()> {
        let call = CustomerCall::Merge {
            from: from.clone(),
            into: into.clone(),
        };
        self.call(cx, Query::CustomerDesk(call)).map(drop)
    }

    fn erase_customer(&self, cx: &Cx, id: &CustomerId, summary: String) -> OfficeResult<()> {
        let customer = id.clone();
        let query = Query::CustomerDesk(CustomerCall::Erase { customer });
        self.call_approved(cx, query, summary, false).map(drop)
    }

    fn authorize_customer_export(&self, cx: &Cx, summary: String) -> OfficeResult<()> {
        let query = Query::CustomerDesk(CustomerCall::Export);
        self.call_approved(cx, query, summary, false).map(drop)
    }

    fn gift_card_balance(&self, cx: &Cx, number: &BearerCode) -> OfficeResult<Option<Money>> {
        let number = number.expose().to_owned();
        match self.call(cx, Query::GiftCard { number }) {
            Ok(QueryReply::GiftCard { balance, .. }) => Ok(Some(balance)),
            Ok(_) | Err(OfficeError::NotFound) => Ok(None),
            Err(error) => Err(error),
        }
    }
}
