//! Corrects the payment type of a finished sale.
//!
//! Only the lane that made the sale can correct it, because the cash is missing from, or extra in, that lane's drawer.
//! No two lanes can therefore correct the same payment.

use catalog::Permission;
use model::{DrawerEvent, Event, Refusal, TenderKind};

use crate::register::sequence_number;
use crate::returns::lookup::find_receipt_to_refund;
use crate::session::employees::require_reason;
use crate::{Decider, Decision};

impl Decider<'_> {
    pub fn correct_tender(
        &self,
        receipt: &str,
        from: &TenderKind,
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

        let settings = self.settings();
        let is_accepted = match to {
            TenderKind::StandaloneCard => settings.standalone_terminal,
            TenderKind::Custom(name) => settings.custom_tenders.contains(name),
            _ => true,
        };
        if !is_accepted {
            return Err(Refusal::TenderNotAccepted { tender: to.clone() });
        }
        let correction = receipt
            .correction(from, to)
            .ok_or(Refusal::NotCorrectable)?;

        let number = sequence_number(&receipt.id);
        Ok(vec![Event::Drawer(DrawerEvent::TenderCorrected {
            receipt: receipt.id.clone(),
            correction: Box::new(correction),
            was_counted: number.is_some_and(|number| number <= self.register.counted_receipts),
            reason,
            day: self.today(),
            by: self.operator.id(),
            at: self.now,
        })])
    }
}
