//! Card payments that a lane took after its sale had been taken over. Each is an open exception until that lane has had it
//! reversed ([`sale::reverse_stray`]). If a manager settles the exception first, the charge stays.

use std::collections::BTreeMap;

use i18n::exception;
use sale::{CardAnswer, CardAsk, CardWork, LaneId, LocalTime, StrayCharge};
use serde::{Deserialize, Serialize};

use crate::apply::Rules;
use crate::store::row;
use crate::{Entry, ExceptionKind, Settlement, StoreView, Table, TableError};

#[derive(Serialize, Deserialize)]
struct StrayRecord {
    charge: StrayCharge,
    /// The lane's number of the request that reverses it.
    request: Option<u64>,
}

/// By the numbers of their exceptions.
type Strays = BTreeMap<u64, StrayRecord>;

fn key(lane: LaneId) -> Vec<u8> {
    [b"stray-charges/".as_slice(), &lane.0].concat()
}

impl StoreView<'_> {
    fn strays(&self, lane: LaneId) -> Result<Strays, TableError> {
        Ok(row(self.tables, Table::Meta, &key(lane))?.unwrap_or_default())
    }

    /// The next charge that a lane has to reverse.
    pub fn stray_charge(&self, lane: LaneId) -> Result<Option<StrayCharge>, TableError> {
        for (number, stray) in self.strays(lane)? {
            if stray.request.is_none() && self.is_open(number)? {
                return Ok(Some(stray.charge));
            }
        }
        Ok(None)
    }
}

impl Rules<'_, '_> {
    /// `lane` made the charge, and the lane with the number `to` had taken the sale over.
    pub(crate) fn stray_found(
        &mut self,
        entry: &Entry,
        (lane, to): (LaneId, u32),
        charge: StrayCharge,
    ) -> Result<(), TableError> {
        let told = exception::StrayCharge {
            from: self.lane_number(lane)?,
            to,
            amount: charge.card.approval.amount,
            request: charge.card.number,
            terminal: &charge.card.terminal,
        };
        let number = self.raise(
            ExceptionKind::StrayCharge,
            Some(entry.lane),
            Some(entry.seq),
            told.note(),
        )?;
        let mut strays = StoreView::new(self.tables).strays(lane)?;
        strays.insert(
            number,
            StrayRecord {
                charge,
                request: None,
            },
        );
        self.put(Table::Meta, &key(lane), &strays)
    }

    /// Notes the request if it reverses a stray charge.
    pub(crate) fn stray_asked(&mut self, lane: LaneId, ask: &CardAsk) -> Result<(), TableError> {
        let CardWork::Reverse { original, .. } = &ask.work else {
            return Ok(());
        };
        let mut strays = StoreView::new(self.tables).strays(lane)?;
        let Some(stray) = strays
            .values_mut()
            .find(|stray| stray.charge.card.approval.transaction == *original)
        else {
            return Ok(());
        };
        stray.request = Some(ask.number);
        self.put(Table::Meta, &key(lane), &strays)
    }

    /// Takes the answer if its request reverses a stray charge, and says whether it did.
    pub(crate) fn stray_answered(
        &mut self,
        lane: LaneId,
        ask: &CardAsk,
        answer: &CardAnswer,
        at: LocalTime,
    ) -> Result<bool, TableError> {
        let mut strays = StoreView::new(self.tables).strays(lane)?;
        let Some((&number, _)) = strays
            .iter()
            .find(|(_, stray)| stray.request == Some(ask.number))
        else {
            return Ok(false);
        };
        match answer {
            CardAnswer::Doubtful { .. } => return Ok(true),
            CardAnswer::Declined { reason } => {
                self.add_to_exception(number, exception::NotReversed { reason }.note())?;
            }
            CardAnswer::Approved { .. } => {
                self.add_to_exception(number, exception::CARD_DONE.note())?;
                let settlement = Settlement {
                    by: Settlement::BY_RULE.to_owned(),
                    at,
                    decision: "the charge was reversed".to_owned(),
                };
                self.record_settlement(number, &settlement)?;
            }
        }
        strays.remove(&number);
        self.put(Table::Meta, &key(lane), &strays)?;
        Ok(true)
    }
}
