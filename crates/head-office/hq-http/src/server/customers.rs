//! Routes for the chain's customer directory. `PUT /v1/customers` is in [`super::publishing`].

use std::collections::BTreeMap;
use std::time::Duration;

use admin::Access;
use axum::Json;
use axum::extract::Path;
use axum::response::NoContent;
use axum::routing::post;
use catalog::{CustomerField, CustomerId};
use wire::{HqCustomerPage, HqPurchase};

use super::{
    Caller, Cbor, CborResult, JsonResult, Problem, Routes, SignedRequest, decode_cbor, now_ms,
};

/// How often each process checks whether erased details remain in the database's log.
const PURGE_INTERVAL: Duration = Duration::from_secs(1);

pub(crate) fn routes(routes: &mut Routes) {
    routes.lane("/v1/stores/{store}/customers", post(sync));
    routes.lane("/v1/stores/{store}/customer-purchases", post(purchases));
    let path = "/v1/customers/{number}";
    routes.get(path, Access::CUSTOMERS, "Read a customer's fields.", read);
    routes.delete(
        path,
        erasure(String::new()).access().permit,
        "Erase a customer at head office and in all stores.",
        erase,
    );
    routes.every(
        "purging erased customers",
        PURGE_INTERVAL,
        |state| async move { state.hq.purge_erased_customers().await },
    );
}

async fn sync(signed: SignedRequest) -> CborResult<HqCustomerPage> {
    let request = decode_cbor(&signed.body)?;
    let page = signed
        .hq
        .sync_customers(signed.store, signed.lane, request, now_ms());
    Ok(Cbor(page.await?))
}

async fn purchases(signed: SignedRequest) -> CborResult<Vec<HqPurchase>> {
    let numbers = decode_cbor(&signed.body)?;
    let purchases = signed.hq.customer_purchases(signed.store, numbers);
    Ok(Cbor(purchases.await?))
}

async fn read(
    caller: Caller,
    Path(number): Path<String>,
) -> JsonResult<BTreeMap<CustomerField, String>> {
    let customer = caller.hq.customer(CustomerId(number.clone())).await?;
    caller
        .hq
        .audit_customer_access("view-customers", number, caller.actor, now_ms())
        .await?;

    let fields = CustomerField::ALL.map(|field| (field, customer.field_text(field)));
    let fields = fields.into_iter().filter(|(_, text)| !text.is_empty());
    Ok(Json(fields.collect()))
}

fn erasure(number: String) -> api::Query {
    let customer = CustomerId(number);
    api::Query::EraseCustomer { customer }
}

async fn erase(caller: Caller, Path(number): Path<String>) -> Result<NoContent, Problem> {
    let query = erasure(number);
    caller.hq.answer(query, caller.actor, now_ms()).await?;
    Ok(NoContent)
}
