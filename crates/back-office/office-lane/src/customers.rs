//! Customers at a lane. The lane audits each view, and asks for approval of exports and erasures.

use std::collections::BTreeMap;

use api::CustomerProfile;
use catalog::{Customer, CustomerField, CustomerId};
use lane::office::OfficeRequest::Customers;
use lane::office::customers::CustomerCall;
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
        self.call(cx, Customers(CustomerCall::View(customers)))
    }

    fn customer_file(&self, cx: &Cx, id: &CustomerId) -> OfficeResult<Option<CustomerFile>> {
        let found: Option<(CustomerProfile, _)> =
            self.call(cx, Customers(CustomerCall::Profile(id.clone())))?;
        let Some((profile, numbers)) = found else {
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
            numbers,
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
        self.call(cx, Customers(call))
    }

    fn merge_customers(&self, cx: &Cx, from: &CustomerId, into: &CustomerId) -> OfficeResult<()> {
        let from = from.clone();
        let into = into.clone();
        self.call(cx, Customers(CustomerCall::Merge { from, into }))
    }

    fn erase_customer(&self, cx: &Cx, id: &CustomerId, summary: String) -> OfficeResult<()> {
        let customer = id.clone();
        self.call(cx, Customers(CustomerCall::Erase { customer, summary }))
    }

    fn authorize_customer_export(&self, cx: &Cx, summary: String) -> OfficeResult<()> {
        self.call(cx, Customers(CustomerCall::Export { summary }))
    }

    fn gift_card_balance(&self, cx: &Cx, number: &BearerCode) -> OfficeResult<Option<Money>> {
        self.call(
            cx,
            Customers(CustomerCall::GiftCard(number.expose().to_owned())),
        )
    }
}
