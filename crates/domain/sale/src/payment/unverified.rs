//! Limits on credit that the store cannot verify: bottle returns and vouchers.
//!
//! A cashier can make up either one. Amounts above the store's limit per sale therefore need approval, and
//! neither may pay for a gift card, which is as good as cash. A custom tender can be made up too, but it may be
//! a real payment such as a bank transfer, so it pays for a gift card only with approval. The `funding`
//! module applies the same rule to the value of returned items.

use catalog::Permission;
use model::{Cart, Line, Refusal, Tender};
use money::Money;

use crate::Context;
use crate::session::employees::Operator;

fn sum(amounts: impl Iterator<Item = i64>) -> i64 {
    amounts.fold(0, i64::saturating_add)
}

fn gift_cards_minor(cart: &Cart) -> i64 {
    let cards = cart.live_lines().filter(|l| l.detail.gift_card.is_some());
    sum(cards.map(Line::loaded_minor))
}

fn bottle_returns_minor<'a>(lines: impl Iterator<Item = &'a Line>) -> i64 {
    let returns = lines.filter(|line| line.is_bottle_return());
    sum(returns.map(Line::refund_minor))
}

/// Refuses bottle returns that take the sale above the limit, unless they are approved.
pub(crate) fn check_bottle_limit(
    cart: Option<&Cart>,
    added: &[Line],
    operator: &Operator<'_>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    let lines = cart.into_iter().flat_map(Cart::live_lines).chain(added);
    if bottle_returns_minor(lines) > ctx.reference.settings().bottle_return_limit().minor() {
        operator.require(Permission::ExceedLimit, ctx)?;
    }
    Ok(())
}

/// Refuses a voucher that would pay for part of a gift card, or that takes the sale above the limit without
/// approval. `left` is the balance due before the voucher.
pub(crate) fn check_voucher(
    cart: &Cart,
    voucher: &Tender,
    left: Money,
    operator: &Operator<'_>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    if pays_for_gift_card(cart, voucher, left) {
        return Err(Refusal::NotForGiftCards);
    }

    let tenders = cart.tenders.iter().chain([voucher]);
    let vouchers = tenders.filter(|tender| matches!(tender, Tender::Voucher { .. }));
    let vouchers = sum(vouchers.map(|tender| tender.amount().minor()));
    if vouchers > ctx.reference.settings().voucher_limit().minor() {
        operator.require(Permission::ExceedLimit, ctx)?;
    }
    Ok(())
}

/// Refuses a custom tender that would pay for part of a gift card without approval. `left` is the balance due
/// before the tender.
pub(crate) fn check_custom_tender(
    cart: &Cart,
    tender: &Tender,
    left: Money,
    operator: &Operator<'_>,
    ctx: &Context<'_>,
) -> Result<(), Refusal> {
    if pays_for_gift_card(cart, tender, left) {
        operator.require(Permission::ExceedLimit, ctx)?;
    }
    Ok(())
}

/// Returns whether the sale's vouchers and custom tenders, including `added`, exceed its other items' cost.
fn pays_for_gift_card(cart: &Cart, added: &Tender, left: Money) -> bool {
    let tenders = cart.tenders.iter().chain([added]);
    let unverified = tenders.filter(|tender| !tender.properties().is_verifiable);
    let unverified = sum(unverified.map(|tender| tender.amount().minor()));
    let due = cart.amount_paid().map_or(left, |paid| paid + left);
    let gift_cards = gift_cards_minor(cart);
    gift_cards > 0 && unverified > due.minor().saturating_sub(gift_cards)
}
