//! The sum of a lane's postings for one business day. The store, head office and `verify` all use it.

use std::collections::BTreeMap;

use model::{
    AccountClass, AccountUnit, BusinessDay, DatedPostings, Event, LaneId, PostingSums, SaleEvent,
};
use money::Currency;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A lane's postings for one business day.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DayTotal {
    pub currency: Currency,
    pub receipts: u64,
    pub lines: u64,
    /// The postings in money and points.
    pub postings: PostingSums,
    /// The sum of all amounts, ignoring their signs. As long as it fits, no sum of postings overflows.
    turnover: i64,
}

/// A lane's sales totals for one business day, in minor units of the store's currency. The tenders add up to
/// `total + prepaid`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DayFigures {
    pub currency: Currency,
    pub receipts: u64,
    pub lines: u64,
    /// Items sold before discounts, net of returns and voids.
    pub gross: i64,
    pub discount: i64,
    /// Bottle deposits.
    pub deposits: i64,
    pub tax_added: i64,
    pub tax_included: i64,
    /// Gift cards sold. These do not count as sales.
    pub gift_cards: i64,
    /// Payments on customer accounts. These do not count as sales.
    pub accounts_paid: i64,
    /// The total of all receipts: `gross - discount + deposits + tax_added + gift_cards + accounts_paid`.
    pub total: i64,
    /// The change in the amount owed to customers for sales that are not complete, such as orders.
    pub prepaid: i64,
    /// The net amount per kind of tender: the amount tendered minus change.
    pub tenders: BTreeMap<String, i64>,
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
        if let Event::Sale(SaleEvent::Completed { receipt, .. }) = event {
            self.receipts = self.receipts.saturating_add(1);
            self.lines = self.lines.saturating_add(receipt.lines.len() as u64);
        }
        Ok(())
    }

    /// Adds another total. On error, the totals are unchanged.
    pub fn add(&mut self, other: &DayTotal) -> Result<(), TotalError> {
        self.add_turnover(other.currency, Some(other.turnover))?;
        self.postings.merge(&other.postings);
        self.receipts = self.receipts.saturating_add(other.receipts);
        self.lines = self.lines.saturating_add(other.lines);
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
        use AccountClass as C;
        let postings = &self.postings;
        let sum = |classes: &[C]| {
            let balances = classes.iter().map(|class| postings.balance(*class));
            balances.fold(0, i64::saturating_add)
        };
        let charged = |selects: fn(C) -> bool| {
            let sums = postings.iter();
            let sums = sums.filter(|sum| sum.to.class == C::Checkout && selects(sum.from.class));
            sums.map(|sum| sum.amount).fold(0, i64::saturating_add)
        };

        let mut tenders: BTreeMap<String, i64> = BTreeMap::new();
        for sum in postings
            .iter()
            .filter(|sum| sum.from.class.holds_payments())
        {
            if let Some(kind) = sum.to.class.tender_kind(sum.to.name) {
                let total = tenders.entry(kind.to_owned()).or_default();
                *total = total.saturating_add(sum.amount);
            }
        }

        DayFigures {
            currency: self.currency,
            receipts: self.receipts,
            lines: self.lines,
            gross: sum(&[C::Sales, C::Returns, C::Voids]),
            discount: sum(&[C::Discounts]),
            deposits: sum(&[C::BottleDeposits]),
            tax_added: sum(&[C::Tax]).saturating_sub(sum(&[C::TaxIncluded])),
            tax_included: sum(&[C::TaxIncluded]),
            gift_cards: charged(|class| class == C::GiftCard),
            accounts_paid: charged(|class| class == C::Receivable),
            total: charged(|_| true),
            prepaid: sum(&[C::Prepaid]).saturating_sub(sum(&[C::TakenOver])),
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
