//! Customers at a lane. The lane audits each view, and asks for approval of exports and erasures.

use api::request;
use catalog::{Customer, CustomerId};
use ledger::CustomerRecord;
use model::BearerCode;
use money::Money;
use office::host::CustomerHost;
use office::pages::customers::CustomerFile;
use office::{Cx, OfficeError, OfficeResult};

use crate::LaneOffice;

impl CustomerHost for LaneOffice {
    fn customer_records(
        &self,
        _: &Cx,
        after: Option<&CustomerId>,
        limit: usize,
    ) -> OfficeResult<Vec<CustomerRecord>> {
        self.read(|store| store.customer_records_after(after, limit))
    }

    fn audit_customers(&self, cx: &Cx, customers: Vec<CustomerId>) -> OfficeResult<()> {
        self.ask(cx, request::ViewCustomers { customers })
    }

    fn customer_file(&self, cx: &Cx, id: &CustomerId) -> OfficeResult<Option<CustomerFile>> {
        let customer = id.clone();
        let Some((profile, numbers)) = self.ask(cx, request::CustomerFile { customer })? else {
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

    fn authorize_customer_export(&self, cx: &Cx, summary: String) -> OfficeResult<()> {
        let query = request::ExportCustomers {};
        self.ask_approved(cx, query, summary, false).map(drop)
    }

    fn gift_card_balance(&self, cx: &Cx, number: &BearerCode) -> OfficeResult<Option<Money>> {
        let number = number.expose().to_owned();
        match self.ask(cx, request::GiftCard { number }) {
            Ok(balance) => Ok(Some(balance)),
            Err(OfficeError::NotFound) => Ok(None),
            Err(error) => Err(error),
        }
    }
}
