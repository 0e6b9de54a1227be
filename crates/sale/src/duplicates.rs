//! Puts right a sale that two lanes finished, by voiding the second receipt.
//!
//! The customer has left, so no money moves. Payments that stand on both receipts were made once, and only come off the
//! books. Balances get back what the second receipt took. Whatever else the customer paid again goes onto a credit note.

use money::Money;
use serde::{Deserialize, Serialize};

use crate::decide::Decision;
use crate::people::Who;
use crate::receipt_code::credit_note_of;
use crate::tender::{receipt_id, tendered_by};
use crate::{
    CardPaid, CardSource, Cart, Cashier, Context, Event, OverrideReason, PostVoid, Receipt,
    Refusal, Register, Rights, Tender, rights, voids,
};

/// The second receipt of one sale.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Duplicate {
    pub receipt: String,
    pub first: String,
    /// Its tenders that also stand on the first, counted from 1.
    pub posted_twice: Vec<u32>,
}

impl Receipt {
    /// Whether it voids a duplicate, which leaves the drawer as it is.
    pub fn voids_duplicate(&self) -> bool {
        self.detail
            .voids
            .as_ref()
            .is_some_and(|voids| voids.duplicate_of.is_some())
    }
}

/// Voids a duplicate in the name of the cashier who made it. Refused while a sale is open, and for good if the receipt
/// gave money back or goods of it were returned.
pub fn void_duplicate(register: &Register, duplicate: &Duplicate, ctx: &Context<'_>) -> Decision {
    if register.cart.is_some() || register.training.is_some() {
        return Err(Refusal::SaleOpen);
    }
    let ctx = &Context {
        rights: Rights::today(register, ctx),
        ..*ctx
    };
    let sold = ctx
        .queries
        .receipt(&duplicate.receipt)
        .ok_or_else(|| Refusal::UnknownReceipt {
            receipt: duplicate.receipt.clone(),
        })?;
    let receipt = &sold.receipt;
    voids::may_be_voided(&receipt.day, &sold, ctx)?;
    let reason = OverrideReason {
        by: receipt.cashier.clone(),
        reason: i18n::paper::Duplicate {
            receipt: &duplicate.first,
        }
        .said(ctx.reference.settings().language),
    };
    let mut voids = PostVoid {
        duplicate_of: Some(duplicate.first.clone()),
        ..PostVoid::of(receipt, reason, ctx)
    };
    // A voucher stays in the drawer; one that was paid again is credited.
    voids.frees.retain(|key| crate::voucher_of(key).is_none());
    let (mut events, after) = voids::opened(register, receipt, voids, ctx)?;
    let cart = after.cart.as_ref().ok_or(Refusal::NoSale)?;
    let mut tenders = taken_off(receipt, &duplicate.posted_twice, cart, ctx)?;
    let amount = tenders
        .iter()
        .fold(-receipt.totals.total, |left, tender| left - tender.amount());
    if amount.is_negative() {
        let number = credit_note_of(&receipt_id(register, ctx), cart, ctx);
        tenders.push(Tender::StoreCredit { number, amount });
    }
    let cashier = Cashier {
        employee: receipt.cashier.clone(),
        name: receipt.cashier_name.clone(),
        role: catalog::Role::Cashier,
        since: ctx.now,
    };
    // Nothing is handed over, so the tenders are on the receipt alone and no drawer opens.
    let paid = tendered_by(
        &after,
        &Who {
            cashier: &cashier,
            approver: None,
        },
        tenders,
        ctx,
    )?;
    events.extend(
        paid.into_iter()
            .filter(|event| matches!(event, Event::Completed { .. })),
    );
    rights::gate(register, events, ctx)
}

/// The negated tenders that need nobody to hand anything over.
fn taken_off(
    receipt: &Receipt,
    posted_twice: &[u32],
    cart: &Cart,
    ctx: &Context<'_>,
) -> Result<Vec<Tender>, Refusal> {
    let mut cards = Vec::new();
    let mut others = Receipt {
        tenders: Vec::new(),
        change: Money::zero(receipt.change.currency()),
        ..receipt.clone()
    };
    for (number, tender) in (1..).zip(&receipt.tenders) {
        match tender {
            Tender::GiftCard { .. }
            | Tender::StoreCredit { .. }
            | Tender::Points { .. }
            | Tender::Account { .. } => others.tenders.push(tender.clone()),
            _ if !posted_twice.contains(&number) => {}
            Tender::Card { amount, card } => {
                let refund_of = Some(CardSource {
                    receipt: receipt.id.clone(),
                    tender: number,
                });
                cards.push(Tender::Card {
                    amount: -*amount,
                    card: Box::new(CardPaid {
                        refund_of,
                        ..card.as_ref().clone()
                    }),
                });
            }
            _ => others.tenders.push(tender.clone()),
        }
    }
    cards.extend(voids::handed_back(&others, cart, ctx)?);
    Ok(cards)
}
