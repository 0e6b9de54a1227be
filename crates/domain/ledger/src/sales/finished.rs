//! The first outcome of every sale. It is kept forever, because a lane that took a sale over may report a second
//! receipt weeks later. Sealing packs consecutive sales with consecutive receipts into one row.

use model::{CartId, Receipt, ReceiptId};
use serde::{Deserialize, Serialize};

use crate::history::sealed_receipts::receipt_id;
use crate::log::apply::Rules;
use crate::state::store::decode;
use crate::{Result, StoreView, Table};

#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) enum FinishedRecord {
    Receipt(ReceiptId),
    /// The sale was voided. This is recorded only for a sale that had a payment, in case its takeover is applied later.
    Voided,
}

#[derive(PartialEq, Serialize, Deserialize)]
enum FinishedRow {
    One(FinishedRecord),
    /// The number of sales that end with this one, and the lane number and number of the last receipt.
    Run(u64, u32, u64),
}

pub(crate) fn cart_key(cart: CartId) -> Vec<u8> {
    [&cart.lane.0[..], &cart.number.to_be_bytes()].concat()
}

impl StoreView<'_> {
    pub(crate) fn finished_sale(&self, cart: CartId) -> Result<Option<FinishedRecord>> {
        let next = self.tables.scan(Table::Finished, &cart_key(cart), 1)?.pop();
        let next = next.and_then(|(key, value)| {
            let number = u64::from_be_bytes(key.strip_prefix(&cart.lane.0)?.try_into().ok()?);
            Some((number - cart.number, value))
        });

        let Some((distance, value)) = next else {
            return Ok(None);
        };
        Ok(match decode(&value)? {
            FinishedRow::One(record) => (distance == 0).then_some(record),
            FinishedRow::Run(count, lane, last) => (distance < count)
                .then(|| FinishedRecord::Receipt(receipt_id((lane, last - distance)))),
        })
    }
}

impl Rules<'_> {
    pub fn put_finished_sale(&mut self, cart: CartId, record: FinishedRecord) -> Result<()> {
        self.put_row(Table::Finished, cart_key(cart), &FinishedRow::One(record))
    }

    /// Joins a sealed sale to the run before it, or starts a new run.
    pub fn pack_finished_sale(&mut self, receipt: &Receipt, lane: u32, number: u64) -> Result<()> {
        let cart = receipt.cart;
        let own = FinishedRecord::Receipt(receipt.id.clone());
        if self.row(Table::Finished, cart_key(cart))? != Some(FinishedRow::One(own)) {
            return Ok(());
        }

        let previous = cart_key(CartId {
            number: cart.number.saturating_sub(1),
            ..cart
        });
        let mut count = 1;
        if let Some(FinishedRow::Run(before, of, last)) = self.row(Table::Finished, &previous)?
            && (of, last.checked_add(1)) == (lane, Some(number))
        {
            count += before;
            self.remove_row(Table::Finished, &previous)?;
        }

        self.put_row(
            Table::Finished,
            cart_key(cart),
            &FinishedRow::Run(count, lane, number),
        )
    }
}
