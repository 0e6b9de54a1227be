//! Card charges for a sale that was taken over, which the new lane has not counted.
//!
//! Each charge raises an exception, which stays open until the lane reverses the charge
//! ([`sale::reverse_stray_charge`]). If a manager settles the exception first, the charge is not reversed.

use std::collections::BTreeMap;

use i18n::exception;
use model::{CardOperation, CardRequest, CardResponse, LaneId, LocalTime, StrayCharge};
use serde::{Deserialize, Serialize};

use crate::log::apply::Rules;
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

impl StoreView<'_> {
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
