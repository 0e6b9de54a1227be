//! Corrects a sale that two lanes both completed, by voiding one of the receipts.
//!
//! The customer has left, so no money changes hands. A payment that appears on both receipts was made only
//! once, so it is just removed from the ledger. Balances debited by the duplicate are restored. Anything
//! else that the customer paid twice becomes store credit.

use model::{
    CardTenderRef, Cart, Cashier, DuplicateReceipt, Event, OverrideReason, PostVoid, Receipt,
    Refusal, Register, Tender, TenderLocation, parse_voucher_key,
};
use money::Money;

use crate::payment::tender::receipt_id;
use crate::reservations::gate;
use crate::returns::lookup::store_credit_number;
use crate::returns::voids;
use crate::session::employees::Operator;
use crate::{Context, Decider, Decision, Result};

/// Voids a duplicate receipt on behalf of the cashier who issued it. While a sale is open, this is refused
/// and can be retried later. It is always refused if the receipt includes a refund or any of its items were
/// returned.
pub fn void_duplicate(
    register: &Register,
    duplicate: &DuplicateReceipt,
    ctx: &Context<'_>,
) -> Decision {
    if register.cart.is_some() || register.training.is_some() {
        return Err(Refusal::SaleOpen);
    }

    let ctx = &ctx.with_daily_risk(register);
    let sold = ctx
        .live
        .receipt(&duplicate.receipt)
        .ok_or_else(|| Refusal::UnknownReceipt {
            receipt: duplicate.receipt.to_string(),
        })?;
    let receipt = &sold.receipt;
    voids::check_voidable(&receipt.day, &sold, ctx)?;

    let reason = OverrideReason {
        by: receipt.cashier.clone(),
        reason: i18n::printout::Duplicate {
            receipt: &duplicate.first,
        }
        .localize(ctx.locale()),
    };
    let mut voids = PostVoid {
        duplicate_of: Some(duplicate.first.clone()),
        ..voids::build_post_void(receipt, reason, ctx)
    };
    // Vouchers stay in the drawer, so they are not released for reuse. If the customer overpaid with a
    // voucher, they get store credit instead.
    voids
        .released
        .retain(|key| parse_voucher_key(key).is_none());

    let (mut events, after) = voids::open_void(register, receipt, voids, ctx)?;
    let cart = after.cart.as_ref().ok_or(Refusal::NoSale)?;
    let mut tenders = ledger_only_reversals(receipt, duplicate, cart, ctx)?;
    let amount = tenders
        .iter()
        .fold(-receipt.totals.total, |left, tender| left - tender.amount());
    if amount.is_negative() {
        let number = store_credit_number(&receipt_id(register, ctx), cart, ctx);
        tenders.push(Tender::StoreCredit { number, amount });
    }

    let cashier = Cashier {
        employee: receipt.cashier.clone(),
        name: receipt.cashier_name.clone(),
        role: catalog::Role::Cashier,
        since: ctx.now,
    };

    // No money changes hands, so the tenders appear only on the receipt and the drawer stays closed.
    let paid =
        Decider::new(&after, &Operator::alone(&cashier), ctx).apply_accepted_tenders(tenders)?;
    events.extend(paid.into_iter().filter(|event| event.receipt().is_some()));

    debug_assert!(
        !events.iter().any(|event| matches!(event, Event::Card(_))),
        "voiding a duplicate moves no money at the terminal"
    );
    gate::reserve_resources(register, events, ctx)
}

/// Finds the tenders that can be reversed without handing anything to the customer, and returns them negated.
fn ledger_only_reversals(
    receipt: &Receipt,
    duplicate: &DuplicateReceipt,
    cart: &Cart,
    ctx: &Context<'_>,
) -> Result<Vec<Tender>> {
    let mut cards = Vec::new();
    let mut others = Receipt {
        tenders: Vec::new(),
        change: Money::zero(receipt.change.currency()),
        ..receipt.clone()
    };

    for (number, tender) in (1..).zip(&receipt.tenders) {
        let is_balance = tender.kind().properties().location == TenderLocation::Ledger;
        // Once the void is applied, the store has this lane's terminal reverse a charge that only the duplicate has.
        // That would also pay back any cash that the customer has left with.
        let is_reversible = tender.card().is_some()
            && ctx.terminal.is_some()
            && !tender.amount().is_negative()
            && tender.cash_back().is_none();
        if !is_balance && !is_reversible && !duplicate.unpaid.contains(&number) {
            continue;
        }

        let mut refund = tender.clone().negated();
        if let Some(card) = refund.card_mut() {
            // The customer has left with the cash back, so it does not return to the drawer.
            if let Some(cash) = card.approval.cash_back.take() {
                card.approval.amount -= cash;
            }
            card.refund_of = Some(CardTenderRef {
                receipt: receipt.id.clone(),
                tender: number,
            });
            cards.push(refund);
        } else {
            others.tenders.push(tender.clone());
        }
    }

    let amount = Money::from_minor(duplicate.missing_cash_minor, receipt.change.currency());
    others.tenders.push(Tender::Cash { amount });

    cards.extend(voids::reversed_tenders(&others, cart, ctx)?);
    Ok(cards)
}
