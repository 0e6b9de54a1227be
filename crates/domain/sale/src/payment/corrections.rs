//! Corrects the payment type of a finished sale.
//!
//! Only the lane that made the sale can correct it, because the cash is missing from, or extra in, that lane's drawer.
//! No two lanes can therefore correct the same payment. A deposit may have gone into another drawer. Correcting it then
//! offsets the difference in that drawer's count, and leaves this one alone.

use catalog::Permission;
use model::{DrawerEvent, DrawerPeriod, Event, Refusal, TenderKind};

use crate::register::sequence_number;
use crate::returns::lookup::find_receipt_to_refund;
use crate::session::employees::require_reason;
use crate::{Decider, Decision};

impl Decider<'_> {
    /// Returns the drawer that a payment goes into now.
    pub fn drawer_period(&self) -> DrawerPeriod {
        DrawerPeriod {
            lane: self.lane_number,
            counts: self.register.drawer_counts,
        }
    }

    pub fn correct_tender(
        &self,
        receipt: &str,
        from: &TenderKind,
        number: Option<u32>,
        to: &TenderKind,
        reason: &str,
    ) -> Decision {
        self.register.require_no_sale()?;
        self.request_receipt(receipt);
        self.require(Permission::CorrectTender)?;
        let reason = require_reason(reason)?;

        let (name, sold) = find_receipt_to_refund(receipt, self.ctx)?;
        let receipt = &sold.receipt;
        if let Some(by) = &receipt.detail.voided_by {
            let by = by.to_string();
            return Err(Refusal::ReceiptVoided { receipt: name, by });
        }
        if sold.is_from_other_store || !receipt.id.starts_with(&format!("{}-", self.lane_number)) {
            let register = receipt.lane_name.clone();
            return Err(Refusal::CorrectAtRegister { register });
        }

        if !super::external::is_set_up(to, &self.settings()) {
            return Err(Refusal::TenderNotAccepted { tender: to.clone() });
        }

        let mut payments = receipt.correctable_payments().filter(|(own, payment)| {
            payment.kind() == *from && number.is_none_or(|number| number == *own)
        });
        let (number, _) = payments.next().ok_or(Refusal::NotCorrectable)?;
        if payments.next().is_some() {
            return Err(Refusal::SeveralPayments);
        }
        let correction = receipt
            .correction(number, to)
            .ok_or(Refusal::NotCorrectable)?;

        let is_among = |count| sequence_number(&receipt.id).is_some_and(|number| number <= count);
        let is_elsewhere = receipt.detail.in_other_drawers.contains(&number);
        let was_counted = is_elsewhere || is_among(self.register.counted_receipts);
        let cash = self.money(correction.cash_minor());

        // A count that can still be replaced is repeated with the right expectation, so that nobody is blamed.
        let count = self
            .replaceable_count()
            .filter(|_| was_counted && !is_elsewhere && !is_among(self.register.earlier_receipts));
        let corrected = DrawerEvent::TenderCorrected {
            receipt: receipt.id.clone(),
            correction: Box::new(correction),
            was_counted: was_counted && count.is_none(),
            reason,
            day: count
                .as_ref()
                .map_or_else(|| self.today(), |count| count.day),
            by: self.operator.id(),
            at: self.now,
        };
        let recount = count.map(|count| DrawerEvent::DrawerCounted {
            pieces: Vec::from_iter((!count.counted.is_zero()).then_some((count.counted, 1))),
            counted: count.counted,
            expected: count.expected + cash,
            others: count.others.clone(),
            stays: count.stays,

            day: count.day,
            replaces: Some(count),
            by: self.operator.id(),
            at: self.now,
        });

        Ok([corrected]
            .into_iter()
            .chain(recount)
            .map(Event::Drawer)
            .collect())
    }
}
