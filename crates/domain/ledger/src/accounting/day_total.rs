//! The sum of a lane's postings for one business day. The store, head office and `verify` all use it.

use std::collections::BTreeMap;

use catalog::TenderKind;
use model::{AccountUnit, BusinessDay, DatedPostings, Event, Figures, LaneId, PostingSums};
use money::Currency;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::accumulate;

/// A lane's postings for one business day.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DayTotal {
    pub currency: Currency,
    pub receipts: u64,
    pub lines: u64,
    /// See [`DayFigures::lowered_prices`].
    #[serde(default, skip_serializing_if = "is_zero")]
    lowered_prices: i64,
    /// The postings, except those of face values.
    pub postings: PostingSums,
    /// The sum of all amounts, ignoring their signs. As long as it fits, no sum of postings overflows.
    turnover: i64,
}

/// A lane's sales totals for one business day, in minor units of the store's currency. The tenders add up to
/// `total + prepaid`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DayFigures {
    pub currency: Currency,
    pub lines: u64,
    #[serde(flatten)]
    pub sales: Figures,
    /// The part of the discounts that comes from prices that a cashier lowered. It is left out if it is zero.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub lowered_prices: i64,
    /// The net amount per kind of tender: the amount tendered minus change.
    pub tenders: BTreeMap<TenderKind, i64>,
}

fn is_zero(minor: &i64) -> bool {
    *minor == 0
}

/// An error from adding to a [`DayTotal`]. Only a corrupt or forged event can cause it. Callers must skip
/// that event and keep counting the others.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TotalError {
    #[error("it is in {found}, but the total is in {expected}")]
    CurrencyMismatch { expected: Currency, found: Currency },
    #[error("the sum is too large")]
    TooLarge,
}

impl DayTotal {
    pub fn zero(currency: Currency) -> DayTotal {
        DayTotal {
            currency,
            receipts: 0,
            lines: 0,
            lowered_prices: 0,
            postings: PostingSums::default(),
            turnover: 0,
        }
    }

    /// Adds an event, whatever its business day. On error, the totals are unchanged.
    pub fn add_event(&mut self, event: &Event) -> Result<(), TotalError> {
        match event.postings() {
            Some(dated) => self.add_postings(event, &dated),
            None => Ok(()),
        }
    }

    /// Adds an event to a total that may not exist yet. `dated` holds the event's postings. On error, the
    /// total is unchanged.
    pub fn add_to(
        total: &mut Option<DayTotal>,
        event: &Event,
        dated: &DatedPostings,
    ) -> Result<(), TotalError> {
        match (total.as_mut(), dated.currency) {
            (Some(total), _) => total.add_postings(event, dated),
            (None, None) => Ok(()),
            (None, Some(currency)) => {
                let mut first = DayTotal::zero(currency);
                first.add_postings(event, dated)?;
                *total = Some(first);
                Ok(())
            }
        }
    }

    fn add_postings(&mut self, event: &Event, dated: &DatedPostings) -> Result<(), TotalError> {
        let postings = dated.postings.iter();
        let postings = postings.filter(|one| one.to.class().unit() != AccountUnit::FaceValue);
        let turnover = (postings.clone())
            .try_fold(0_i64, |sum, one| sum.checked_add(one.amount.checked_abs()?));
        self.add_turnover(dated.currency.unwrap_or(self.currency), turnover)?;

        postings.for_each(|posting| self.postings.add(posting));
        if let Some(receipt) = event.receipt() {
            self.receipts = self.receipts.saturating_add(1);
            self.lines = self.lines.saturating_add(receipt.lines.len() as u64);
            self.lowered_prices = self
                .lowered_prices
                .saturating_add(receipt.totals.lowered_prices_minor());
        }
        Ok(())
    }

    /// Adds another total. On error, the totals are unchanged.
    pub fn add(&mut self, other: &DayTotal) -> Result<(), TotalError> {
        self.add_turnover(other.currency, Some(other.turnover))?;
        self.postings.merge(&other.postings);
        self.receipts = self.receipts.saturating_add(other.receipts);
        self.lines = self.lines.saturating_add(other.lines);
        self.lowered_prices = self.lowered_prices.saturating_add(other.lowered_prices);
        Ok(())
    }

    /// Makes room for more postings. `more` is `None` if their own turnover overflows.
    fn add_turnover(&mut self, found: Currency, more: Option<i64>) -> Result<(), TotalError> {
        if found != self.currency {
            let expected = self.currency;
            return Err(TotalError::CurrencyMismatch { expected, found });
        }
        let sum = more.and_then(|more| self.turnover.checked_add(more));
        self.turnover = sum.ok_or(TotalError::TooLarge)?;
        Ok(())
    }

    /// Returns the figures that the API shows.
    pub fn figures(&self) -> DayFigures {
        let postings = &self.postings;
        let mut sales = Figures {
            receipts: self.receipts,
            ..Figures::default()
        };
        for sum in postings.iter() {
            sales.add(sum.from.class, sum.to.class, sum.amount);
        }

        let mut tenders = BTreeMap::new();
        for sum in postings
            .iter()
            .filter(|sum| sum.from.class.holds_payments())
        {
            if let Some(kind) = sum.to.class.tender_kind(sum.to.name) {
                accumulate(tenders.entry(kind).or_default(), sum.amount);
            }
        }

        DayFigures {
            currency: self.currency,
            lines: self.lines,
            sales,
            lowered_prices: self.lowered_prices,
            tenders,
        }
    }
}

impl DayFigures {
    pub fn zero(currency: Currency) -> DayFigures {
        DayTotal::zero(currency).figures()
    }
}

/// Totals by business day and lane, computed from journals.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DayTotals(pub BTreeMap<(BusinessDay, LaneId), DayTotal>);

impl DayTotals {
    /// Adds an event from a lane's journal. On error, the totals are unchanged.
    pub fn add_event(&mut self, lane: LaneId, event: &Event) -> Result<(), TotalError> {
        let Some(dated) = event.postings() else {
            return Ok(());
        };
        let key = (dated.day, lane);
        let mut total = self.0.remove(&key);
        let added = DayTotal::add_to(&mut total, event, &dated);
        self.0.extend(total.map(|total| (key, total)));
        added
    }

    pub fn figures(&self) -> BTreeMap<(BusinessDay, LaneId), DayFigures> {
        let totals = self.0.iter();
        totals.map(|(key, total)| (*key, total.figures())).collect()
    }
}
