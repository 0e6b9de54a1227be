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
    /// The payment's position among the receipt's tenders, counting from 1.
    pub number: u32,
    /// The payment as recorded, after change. Cash is followed by its rounding.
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

impl Receipt {
    /// Returns the payments that can be corrected: their positions among the tenders, counting from 1, and the amounts
    /// that the store kept. A deposit and its balance are separate payments.
    pub fn correctable_payments(&self) -> impl Iterator<Item = (u32, Tender)> {
        (1..).zip(&self.tenders).filter_map(|(number, tender)| {
            let kept = if self.gave_change(number) {
                tender.amount() - self.change
            } else {
                tender.amount()
            };

            let payment = Tender::stated(&tender.kind(), kept)?;
            (kept.minor() > 0).then_some((number, payment))
        })
    }

    /// Returns the correction that restates the payment at position `number` as another kind, or `None` if either
    /// kind cannot be corrected.
    pub fn correction(&self, number: u32, to: &TenderKind) -> Option<TenderCorrection> {
        let mut payments = self.correctable_payments();
        let (_, payment) = payments.find(|(own, _)| *own == number)?;
        if payment.kind() == *to {
            return None;
        }

        let later = self.tenders.iter().skip(number as usize);
        let rounding = later.take_while(|tender| tender.is_rounding() && payment.is_cash());
        let from = Vec::from_iter([&payment].into_iter().chain(rounding).cloned());
        let amounts = from.iter().map(Tender::amount);
        let to = Tender::stated(to, amounts.reduce(Money::saturating_add)?)?;

        Some(TenderCorrection { number, from, to })
    }

    /// Applies a correction, so that reprints, voids and refunds use the real payment type. Tenders and funds keep
    /// their positions, by which card refunds and earlier returns refer to them.
    pub fn correct(&mut self, correction: &TenderCorrection) {
        let number = correction.number;
        let end = (number as usize).saturating_add(correction.from.len().saturating_sub(1));
        if number == 0 || end > self.tenders.len() {
            return;
        }

        let mut funding = self.funding();
        for fund in funding.iter_mut().filter(|it| it.tender == Some(number)) {
            fund.origin = FundOrigin::of_stated(&correction.to.kind());
        }
        self.detail.funding = Some(funding);

        if self.gave_change(number) {
            self.change = Money::zero(self.change.currency());
        }

        // Only the last payment is rounded, so no other tender moves.
        let replaced = number as usize - 1..end;
        self.tenders.splice(replaced, [correction.to.clone()]);
    }

    /// Whether the receipt's change came out of the tender at position `number`, because it is the final cash.
    fn gave_change(&self, number: u32) -> bool {
        let payments = (1..).zip(&self.tenders).filter(|(_, it)| !it.is_rounding());
        let last = payments.last();
        last.is_some_and(|(own, tender)| own == number && tender.is_cash())
    }
}
