//! Card charges for a sale that was taken over, which the new lane has not counted.
//!
//! Each charge raises an exception, which stays open until the lane reverses the charge
//! ([`sale::reverse_stray_charge`]). If a manager settles the exception first, the charge is not reversed.
//!
//! A lane that is cut off reverses a late charge by itself. If another lane's receipt counts it, an exception says so.

use std::collections::BTreeMap;

use i18n::exception;
use model::{
    CardOperation, CardRequest, CardResponse, CardTransaction, CartId, LaneId, LocalTime, Receipt,
    StrayCharge,
};
use money::Money;
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
use crate::sales::finished::FinishedRecord;
use crate::state::store::encode;
use crate::{Entry, ExceptionKind, Result, Settlement, StoreView, Table};

#[derive(Serialize, Deserialize)]
struct StrayRecord {
    charge: StrayCharge,
    /// The number of the card request that the lane made to reverse the charge.
    request: Option<u64>,
    /// The number of the lane that the sale was taken from, if that lane may still complete it with this charge.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    rival: Option<u32>,
}

/// Stray charges by exception number.
type Strays = BTreeMap<u64, StrayRecord>;

fn key(lane: LaneId) -> Vec<u8> {
    [b"stray-charges/".as_slice(), &lane.0].concat()
}

fn reversed_key(cart: CartId) -> Vec<u8> {
    [b"reversed-charges/".as_slice(), &encode(&cart)].concat()
}

fn unpaid_key(receipt: &str) -> Vec<u8> {
    [b"left-unpaid/".as_slice(), receipt.as_bytes()].concat()
}

impl StoreView<'_> {
    /// Returns whether another lane has reversed a charge that this receipt counts.
    pub(crate) fn was_left_unpaid(&self, receipt: &str) -> Result<bool> {
        self.has_row(Table::Meta, unpaid_key(receipt))
    }

    /// Returns the charges for a sale that a lane has reversed because it did not count them.
    pub(crate) fn reversed_charges(&self, cart: CartId) -> Result<Vec<CardTransaction>> {
        self.row_or_default(Table::Meta, reversed_key(cart))
    }

    /// Returns how much of a charge the receipt `id` counts. Of a sealed receipt, only the takeover is known.
    fn counted_amount(
        &self,
        id: &str,
        request: &CardRequest,
        charge: &CardTransaction,
    ) -> Result<Option<Money>> {
        let Some(entry) = self.receipt(id)?.and_then(|record| record.entry) else {
            let is_counted = self.was_charge_taken_over(request.cart, charge)?;
            return Ok(is_counted.then(|| request.operation.amount()));
        };

        let tenders = self
            .receipt_in_entry(entry)?
            .into_iter()
            .flat_map(|it| it.tenders);
        let mut counted = tenders.filter(|it| {
            it.card()
                .is_some_and(|card| card.approval.transaction == *charge)
        });
        Ok(counted.next().map(|tender| tender.amount()))
    }

    fn stray_charges(&self, lane: LaneId) -> Result<Strays> {
        self.row_or_default(Table::Meta, key(lane))
    }

    /// Returns the next charge that a lane has to reverse.
    pub fn next_stray_charge(&self, lane: LaneId) -> Result<Option<StrayCharge>> {
        for (number, stray) in self.stray_charges(lane)? {
            let is_settled = match stray.rival {
                Some(rival) => self.is_paid_without(stray.charge.cart, rival)? == Some(true),
                None => true,
            };
            if is_settled && stray.request.is_none() && self.is_exception_open(number)? {
                return Ok(Some(stray.charge));
            }
        }
        Ok(None)
    }
}

impl Rules<'_> {
    /// Raises an exception for a stray charge made by `lane`. `to` is the number of the lane that took over
    /// the sale.
    pub fn report_stray_charge(
        &mut self,
        entry: &Entry,
        lane: LaneId,
        to: u32,
        charge: StrayCharge,
    ) -> Result<()> {
        let message = exception::StrayCharge {
            from: self.lane_number(lane)?,
            to,
            amount: charge.card.approval.amount,
            request: charge.card.number,
            terminal: &charge.card.terminal,
        };
        self.add_stray_charge(
            entry,
            lane,
            message.note(),
            StrayRecord {
                charge,
                request: None,
                rival: None,
            },
        )
    }

    /// Raises an exception for a charge that the entry's lane learned of after it had continued without it. `from` is the
    /// number of the lane that it took the sale from.
    pub fn report_inherited_charge(
        &mut self,
        entry: &Entry,
        from: u32,
        charge: StrayCharge,
    ) -> Result<()> {
        let message = exception::InheritedCharge {
            from,
            to: self.lane_number(entry.lane)?,
            amount: charge.card.approval.amount,
            terminal: &charge.card.terminal,
        };
        self.add_stray_charge(
            entry,
            entry.lane,
            message.note(),
            StrayRecord {
                charge,
                request: None,
                rival: Some(from),
            },
        )
    }

    /// Raises an exception for a charge on the duplicate `receipt`, which the entry has voided.
    pub fn report_duplicate_charge(
        &mut self,
        entry: &Entry,
        receipt: &str,
        charge: StrayCharge,
    ) -> Result<()> {
        let message = exception::DuplicateCharge {
            receipt,
            lane: self.lane_number(entry.lane)?,
            amount: charge.card.approval.amount,
            terminal: &charge.card.terminal,
        };
        self.add_stray_charge(
            entry,
            entry.lane,
            message.note(),
            StrayRecord {
                charge,
                request: None,
                rival: None,
            },
        )
    }

    fn add_stray_charge(
        &mut self,
        entry: &Entry,
        lane: LaneId,
        message: i18n::Note,
        stray: StrayRecord,
    ) -> Result<()> {
        let number = self.raise_exception(
            ExceptionKind::StrayCharge,
            Some(entry.lane),
            Some(entry.seq),
            message,
        )?;

        let mut strays = self.view().stray_charges(lane)?;
        strays.insert(number, stray);
        self.put_row(Table::Meta, key(lane), &strays)
    }

    /// Records an approved request if it has reversed a charge that its lane did not count.
    pub fn record_reversed_charge(&mut self, entry: &Entry, request: &CardRequest) -> Result<()> {
        let CardOperation::Reverse {
            original,
            tender: None,
            source: None,
            ..
        } = &request.operation
        else {
            return Ok(());
        };

        let mut reversed = self.view().reversed_charges(request.cart)?;
        if reversed.contains(original) {
            return Ok(());
        }
        reversed.push(original.clone());
        self.put_row(Table::Meta, reversed_key(request.cart), &reversed)?;

        if let Some(FinishedRecord::Receipt(id)) = self.view().finished_sale(request.cart)?
            && let Some(amount) = self.view().counted_amount(&id, request, original)?
        {
            self.report_unpaid(entry, &id, amount)?;
        }
        Ok(())
    }

    /// Reports the charges on a sale's valid receipt that another lane has reversed.
    pub fn report_reversed_tenders(&mut self, entry: &Entry, receipt: &Receipt) -> Result<()> {
        for tender in &receipt.tenders {
            if let Some(card) = tender.card()
                && self
                    .view()
                    .reversed_charges(receipt.cart)?
                    .contains(&card.approval.transaction)
            {
                self.report_unpaid(entry, &receipt.id, tender.amount())?;
            }
        }
        Ok(())
    }

    fn report_unpaid(&mut self, entry: &Entry, receipt: &str, amount: Money) -> Result<()> {
        self.put_row(Table::Meta, unpaid_key(receipt), &true)?;

        let message = exception::CountedChargeReversed { amount, receipt }.note();
        self.raise_conflict(ExceptionKind::PaymentsDiffer, receipt, entry.id(), message)
    }

    /// Records a card request if it reverses a stray charge.
    pub fn record_reversal_request(&mut self, lane: LaneId, request: &CardRequest) -> Result<()> {
        let CardOperation::Reverse { original, .. } = &request.operation else {
            return Ok(());
        };

        let mut strays = self.view().stray_charges(lane)?;
        let Some(stray) = strays
            .values_mut()
            .find(|stray| stray.charge.card.approval.transaction == *original)
        else {
            return Ok(());
        };

        stray.request = Some(request.number);
        self.put_row(Table::Meta, key(lane), &strays)
    }

    /// Handles a card response if it answers a request to reverse a stray charge. Returns whether the
    /// response was handled.
    pub fn record_reversal_response(
        &mut self,
        lane: LaneId,
        request: &CardRequest,
        response: &CardResponse,
        at: LocalTime,
    ) -> Result<bool> {
        let mut strays = self.view().stray_charges(lane)?;
        let Some((&number, _)) = strays
            .iter()
            .find(|(_, stray)| stray.request == Some(request.number))
        else {
            return Ok(false);
        };

        match response {
            CardResponse::Unknown { .. } => return Ok(true),
            CardResponse::Declined { reason, .. } => {
                self.add_to_exception(number, exception::NotReversed { reason }.note())?;
            }
            CardResponse::Approved { .. } => {
                self.add_to_exception(number, exception::CARD_DONE.note())?;
                let settlement = Settlement::by_rule(at, "the charge was reversed");
                self.record_settlement(number, &settlement)?;
            }
        }

        strays.remove(&number);
        self.put_row(Table::Meta, key(lane), &strays)?;
        Ok(true)
    }
}
