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
    /// The sale was voided. This is recorded only for a sale that was taken over, or that had a payment.
    Voided,
}

#[derive(PartialEq, Serialize, Deserialize)]
enum FinishedRow {
    One(FinishedRecord),
    /// The number of sales that end with this one, and the lane number and number of the last receipt.
    Run(u64, u32, u64),
}

fn key(cart: CartId) -> Vec<u8> {
    [&cart.lane.0[..], &cart.number.to_be_bytes()].concat()
}

impl StoreView<'_> {
    /// Returns whether a sale's valid receipt is from another lane than the one with this number, or `None` if the sale is
    /// not finished. A void does not count, because that lane's receipt would still stand.
    pub(crate) fn is_paid_without(&self, cart: CartId, lane: u32) -> Result<Option<bool>> {
        Ok(self.finished_sale(cart)?.map(|finished| match finished {
            FinishedRecord::Receipt(id) => !id.starts_with(&format!("{lane}-")),
            FinishedRecord::Voided => false,
        }))
    }

    pub(crate) fn finished_sale(&self, cart: CartId) -> Result<Option<FinishedRecord>> {
        let next = self.tables.scan(Table::Finished, &key(cart), 1)?.pop();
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
        self.put_row(Table::Finished, key(cart), &FinishedRow::One(record))
    }

    /// Removes a record that has not been packed.
    pub fn forget_finished_sale(&mut self, cart: CartId) -> Result<()> {
        self.remove_row(Table::Finished, key(cart))
    }

    /// Joins a sealed sale to the run before it, or starts a new run.
    pub fn pack_finished_sale(&mut self, receipt: &Receipt, lane: u32, number: u64) -> Result<()> {
        let cart = receipt.cart;
        let own = FinishedRecord::Receipt(receipt.id.clone());
        if self.row(Table::Finished, key(cart))? != Some(FinishedRow::One(own)) {
            return Ok(());
        }

        let previous = key(CartId {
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
            key(cart),
            &FinishedRow::Run(count, lane, number),
        )
    }
}
