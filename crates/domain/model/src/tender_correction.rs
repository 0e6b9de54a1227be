//! Corrections of the payment type of a finished sale.

use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{FundOrigin, Receipt, Tender, TenderKind};

/// A payment that was recorded as one kind of tender, but made with another.
///
/// Only kinds that the cashier states can be wrong: cash, a standalone card, and the store's custom tenders.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TenderCorrection {
    /// The tenders as recorded, after change. Cash includes its rounding.
    pub from: Vec<Tender>,
    /// The tender that replaces them, for the sum of their amounts.
    pub to: Tender,
}

impl TenderCorrection {
    /// Returns the change in the cash that the sale brought in, in minor units.
    pub fn cash_minor(&self) -> i64 {
        let cash = |tender: &Tender| {
            if tender.is_cash() {
                tender.amount().minor()
            } else {
                0
            }
        };
        self.from
            .iter()
            .map(cash)
            .fold(cash(&self.to), i64::saturating_sub)
    }
}

impl Tender {
    /// Returns the kind of payment that this tender is part of. Rounding belongs to the cash.
    fn payment_kind(&self) -> TenderKind {
        if self.is_rounding() {
            TenderKind::Cash
        } else {
            self.kind()
        }
    }
}

impl Receipt {
    /// Returns the correction that restates this receipt's payments of one kind as another, or `None` if there are
    /// none or if either kind cannot be corrected.
    pub fn correction(&self, from: &TenderKind, to: &TenderKind) -> Option<TenderCorrection> {
        let tenders = self
            .tenders
            .iter()
            .filter(|tender| tender.payment_kind() == *from);
        let (rounding, paid): (Vec<_>, Vec<_>) = tenders.cloned().partition(Tender::is_rounding);

        let mut kept = paid
            .iter()
            .map(Tender::amount)
            .reduce(Money::saturating_add)?;
        if paid.iter().any(Tender::is_cash) {
            kept -= self.change;
        }
        if from == to || kept.minor() <= 0 {
            return None;
        }

        let from = [vec![Tender::stated(from, kept)?], rounding].concat();
        let amount = from
            .iter()
            .map(Tender::amount)
            .reduce(Money::saturating_add)?;
        Some(TenderCorrection {
            from,
            to: Tender::stated(to, amount)?,
        })
    }

    /// Returns the kinds of this receipt's payments that can be corrected.
    pub fn correctable_kinds(&self) -> Vec<TenderKind> {
        let mut kinds = Vec::new();
        for tender in &self.tenders {
            let kind = tender.kind();
            let is_stated = Tender::stated(&kind, tender.amount()).is_some();
            if is_stated && tender.amount().minor() > 0 && !kinds.contains(&kind) {
                kinds.push(kind);
            }
        }
        kinds
    }

    /// Applies a correction, so that reprints, voids and refunds use the real payment type. Tenders and funds keep
    /// their positions, by which card refunds and earlier returns refer to them.
    pub fn correct(&mut self, correction: &TenderCorrection) {
        let Some(recorded) = correction.from.first() else {
            return;
        };
        let from = recorded.kind();
        let to = correction.to.kind();

        let mut funding = self.funding();
        // A check or foreign currency is also refunded in cash, but only local cash is verified.
        let is_corrected = |fund: &&mut crate::Fund| {
            fund.origin.kind() == from && !(recorded.is_cash() && fund.is_unverified)
        };
        for fund in funding.iter_mut().filter(is_corrected) {
            fund.origin = FundOrigin::of_stated(&to);
        }
        self.detail.funding = Some(funding);

        let zero = Money::zero(self.change.currency());
        let mut amount = correction.to.amount();
        for tender in self
            .tenders
            .iter_mut()
            .filter(|it| it.payment_kind() == from)
        {
            if let Some(stated) = Tender::stated(&to, std::mem::replace(&mut amount, zero)) {
                *tender = stated;
            }
        }
        while self
            .tenders
            .pop_if(|last| last.amount().is_zero())
            .is_some()
        {}
        if recorded.is_cash() {
            self.change = zero;
        }
    }
}
