//! Refunds, and the tenders that they go back to.

use catalog::CustomerId;
use money::Money;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Receipt, ReceiptId, SoldReceipt, Tender};

/// The refund methods, in order of precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum RefundMethod {
    Ebt,
    Card,
    StandaloneCard,
    Custom,
    Account,
    GiftCard,
    StoreCredit,
    Points,
    Cash,
}

impl RefundMethod {
    /// Returns the refund method for a tender. Vouchers are refunded as store credit.
    pub fn for_tender(tender: &Tender) -> RefundMethod {
        match tender {
            Tender::Card { .. } => RefundMethod::Card,
            Tender::StandaloneCard { .. } => RefundMethod::StandaloneCard,
            Tender::Custom { .. } => RefundMethod::Custom,
            Tender::Account { .. } => RefundMethod::Account,
            Tender::GiftCard { .. } => RefundMethod::GiftCard,
            Tender::StoreCredit { .. } | Tender::Voucher { .. } => RefundMethod::StoreCredit,
            Tender::Points { .. } => RefundMethod::Points,
            Tender::Ebt { .. } => RefundMethod::Ebt,
            Tender::Cash { .. }
            | Tender::Rounding { .. }
            | Tender::ForeignCash { .. }
            | Tender::Check { .. } => RefundMethod::Cash,
        }
    }

    /// Returns the tender kind used for this refund method. See [`Tender::kind`].
    pub fn tender_kind(self) -> &'static str {
        self.into()
    }

    /// Whether this method is tied to a specific person or card. If so, each original tender needs its own
    /// refund.
    pub fn is_personal(self) -> bool {
        matches!(
            self,
            RefundMethod::Ebt
                | RefundMethod::Card
                | RefundMethod::StandaloneCard
                | RefundMethod::Custom
                | RefundMethod::Account
                | RefundMethod::Points
        )
    }
}

/// A tender that the open sale can be refunded to now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefundOption {
    /// See [`Tender::kind`].
    pub kind: String,
    /// The amount that is refunded unless the cashier enters another. Always positive.
    pub amount: Money,
}

/// An amount that was refunded to one of the tenders on an earlier receipt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Refund {
    pub receipt: ReceiptId,
    /// The 1-based position among that receipt's tenders. All cash is attributed to the first cash tender.
    pub tender: u32,
    /// Always positive.
    pub amount: Money,
}

impl Receipt {
    /// Returns the refunds that this receipt makes to tenders on earlier receipts. Each is a tuple of
    /// (receipt number, tender position, amount in minor units).
    pub fn refunds(&self) -> impl Iterator<Item = (&ReceiptId, u32, i64)> {
        let cards = self.tenders.iter().filter_map(|tender| match tender {
            Tender::Card { amount, card } => {
                let of = card.refund_of.as_ref()?;
                Some((&of.receipt, of.tender, amount.minor().saturating_neg()))
            }
            _ => None,
        });
        let others = self.detail.refunds.iter();
        cards.chain(others.map(|of| (&of.receipt, of.tender, of.amount.minor())))
    }
}

/// One tender of a receipt, and how much of it can still be refunded. Amounts are in minor units.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RefundableTender {
    /// The receipt's local id. See [`crate::ReceiptCode::to_local_id`].
    pub receipt: ReceiptId,
    /// The 1-based position among the receipt's tenders. All cash is attributed to the first cash tender.
    pub number: u32,
    pub tender: Tender,
    /// The amount paid, minus change.
    pub paid_minor: i64,
    /// The amount that can still be refunded.
    pub refundable_minor: i64,
    /// Whether the payment was made in another store.
    pub is_from_other_store: bool,
}

impl RefundableTender {
    pub fn method(&self) -> RefundMethod {
        match RefundMethod::for_tender(&self.tender) {
            RefundMethod::Account | RefundMethod::GiftCard | RefundMethod::Points
                if self.is_from_other_store =>
            {
                RefundMethod::StoreCredit
            }
            method => method,
        }
    }

    /// Returns the tender kind used to refund this payment. See [`Tender::kind`].
    pub fn refund_kind(&self) -> &str {
        match self.method() {
            RefundMethod::Custom => self.tender.kind(),
            method => method.tender_kind(),
        }
    }

    /// The customer whose account or points were used.
    pub fn customer(&self) -> Option<&CustomerId> {
        match &self.tender {
            Tender::Account { customer, .. } | Tender::Points { customer, .. } => Some(customer),
            _ => None,
        }
    }
}

impl SoldReceipt {
    /// Returns the receipt's tenders in refund order. Tolerates arbitrary amounts in a corrupt receipt.
    pub fn refundable_tenders(&self) -> Vec<RefundableTender> {
        let mut all: Vec<RefundableTender> = Vec::new();
        for (number, tender) in (1..).zip(&self.receipt.tenders) {
            let paid_minor = tender.amount().minor();
            let cash = all
                .iter_mut()
                .find(|before| before.method() == RefundMethod::Cash);
            match cash.filter(|_| RefundMethod::for_tender(tender) == RefundMethod::Cash) {
                Some(cash) => cash.paid_minor = cash.paid_minor.saturating_add(paid_minor),
                None => all.push(RefundableTender {
                    receipt: self.local_id(),
                    number,
                    tender: tender.clone(),
                    paid_minor,
                    refundable_minor: 0,
                    is_from_other_store: self.is_from_other_store,
                }),
            }
        }
        // Negative tenders are refunds, not payments.
        all.retain(|entry| entry.paid_minor > 0);
        all.sort_by_key(RefundableTender::method);
        // Deduct the change from cash first. If no cash was tendered, the change came from overpaying with
        // the last tender.
        let mut change = self.receipt.change.minor().max(0);
        for entry in all.iter_mut().rev() {
            let part = change.min(entry.paid_minor);
            entry.paid_minor -= part;
            change -= part;
            let refunded = self.refunded_minor.get(&entry.number).copied().unwrap_or(0);
            entry.refundable_minor = entry.paid_minor.saturating_sub(refunded).max(0);
        }
        all
    }
}
