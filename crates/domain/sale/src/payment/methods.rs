//! Dispatches a payment or refund to its payment method.

use catalog::Permission;
use model::{
    FundOrigin, PaymentMethod, Reason, RefundMethod, Refusal, Register, Tender, custom_tender_kind,
};
use money::Money;

use crate::Context;
use crate::context::Decision;
use crate::input::{parse_amount, parse_number};
use crate::operations::drawer;
use crate::payment::tender::{PaymentState, foreign_cash_tender, receipt_id};
use crate::payment::{accounts, card, external, gift_cards, points, vouchers};
use crate::returns::lookup::store_credit_number;
use crate::session::employees::Operator;

/// Pays or refunds with any method other than cash in the store's currency.
pub(crate) fn pay_with(
    register: &Register,
    operator: &Operator<'_>,
    with: &PaymentMethod,
    amount: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    type Built = Result<Tender, Refusal>;
    let pay = |build: &dyn Fn(&mut PaymentState<'_>) -> Built| {
        let mut paying = PaymentState::begin(register, with.rule_kind(), ctx)?;
        if paying.remaining_due().is_negative() {
            return refund(register, operator, paying, with, amount, ctx);
        }
        external::check_accepted(with, &paying.settings)?;
        let tender = build(&mut paying)?;
        paying.check_tender_rules(with.rule_kind(), tender.amount())?;
        paying.apply_tenders(register, operator, vec![tender], ctx)
    };

    // Like `pay`, but first parses and validates an amount in the store's currency.
    let spend = |build: &dyn Fn(&mut PaymentState<'_>, TenderAmounts) -> Built| {
        pay(&|paying| {
            let amounts = tender_amounts(paying, with, amount)?;
            build(paying, amounts)
        })
    };

    match with {
        PaymentMethod::Card { tip } => card::pay(register, operator, tip.as_deref(), amount, ctx),
        PaymentMethod::ForeignCash { currency } => pay(&|paying| {
            drawer::check_assigned(register, operator, &paying.settings)?;
            foreign_cash_tender(paying, currency, amount)
        }),
        PaymentMethod::Voucher { number } => spend(&|paying, due| {
            let voucher = vouchers::spend_voucher(&paying.cart, number, due.amount, due.max, ctx)?;
            let left = paying.remaining_due();
            super::unverified::check_voucher(&paying.cart, &voucher, left, operator, ctx)?;
            Ok(voucher)
        }),
        PaymentMethod::Check { number } => spend(&|_, due| {
            operator.require(Permission::AcceptCheck, ctx)?;
            Ok(Tender::Check {
                number: parse_number(number)?,
                amount: due.amount,
            })
        }),
        PaymentMethod::StoreCredit { number } => spend(&|paying, due| {
            vouchers::spend_credit(&paying.cart, number, due.requested, due.left, ctx)
        }),
        PaymentMethod::GiftCard { number } => spend(&|paying, due| {
            gift_cards::spend(&paying.cart, number, due.requested, due.left, ctx)
        }),
        PaymentMethod::StandaloneCard => {
            spend(&|_, TenderAmounts { amount, .. }| Ok(Tender::StandaloneCard { amount }))
        }
        PaymentMethod::Custom { name } => spend(&|paying, TenderAmounts { amount, .. }| {
            let kind = custom_tender_kind(name);
            let left = paying.remaining_due();
            let tender = Tender::Custom { kind, amount };
            super::unverified::check_custom_tender(&paying.cart, &tender, left, operator, ctx)?;
            Ok(tender)
        }),
        PaymentMethod::Ebt => spend(&|paying, due| paying.ebt_tender(due.requested)),
        PaymentMethod::Points => {
            spend(&|paying, due| points::spend(&paying.cart, due.requested, due.left, ctx))
        }
        PaymentMethod::Account => {
            spend(&|paying, due| accounts::charge(&paying.cart, due.amount, ctx))
        }
    }
}

/// The validated amounts of a payment.
struct TenderAmounts {
    /// The amount that the cashier entered.
    requested: Option<Money>,
    /// The part of the balance due that this method may pay.
    left: Money,
    /// The requested amount, or else `left`.
    amount: Money,
    /// The most that may be tendered with this method.
    max: Money,
}

fn tender_amounts(
    paying: &PaymentState<'_>,
    with: &PaymentMethod,
    entered: Option<&str>,
) -> Result<TenderAmounts, Refusal> {
    let requested = entered
        .map(|text| parse_amount(text, paying.remaining_due()))
        .transpose()?;
    let left = paying.payable_amount(with.rule_kind())?;
    let amount = requested.unwrap_or(left);
    if amount.is_zero() {
        return Err(Refusal::bad_amount(Reason::ZeroTender));
    }

    let max = paying.max_tender(with.rule_kind());
    if amount > max && !matches!(with, PaymentMethod::Voucher { .. }) {
        return Err(Refusal::OverTender { left: max });
    }
    // A voucher may exceed the amount due, but must not be used up for nothing.
    if max.is_zero() {
        return Err(Refusal::bad_amount(Reason::NothingToCharge));
    }

    Ok(TenderAmounts {
        requested,
        left,
        amount,
        max,
    })
}

/// Refunds to any tender other than cash and the integrated card terminal.
fn refund(
    register: &Register,
    operator: &Operator<'_>,
    paying: PaymentState<'_>,
    with: &PaymentMethod,
    amount: Option<&str>,
    ctx: &Context<'_>,
) -> Decision {
    let method = match with {
        PaymentMethod::StoreCredit { .. } => RefundMethod::StoreCredit,
        PaymentMethod::GiftCard { .. } => RefundMethod::GiftCard,
        PaymentMethod::Points => RefundMethod::Points,
        PaymentMethod::Ebt => RefundMethod::Ebt,
        PaymentMethod::Account => RefundMethod::Account,
        PaymentMethod::StandaloneCard => RefundMethod::StandaloneCard,
        PaymentMethod::Custom { .. } => RefundMethod::Custom,
        PaymentMethod::ForeignCash { .. }
        | PaymentMethod::Voucher { .. }
        | PaymentMethod::Check { .. }
        | PaymentMethod::Card { .. } => return Err(Refusal::NotForRefunds),
    };

    let owed = -paying.remaining_due();
    let refunds = paying.refund_plan(ctx);
    let amount = match amount {
        Some(text) => parse_amount(text, owed)?,
        None => refunds.default_amount(method),
    };
    if amount > owed {
        return Err(Refusal::bad_amount(Reason::RefundTooLarge(owed)));
    }
    if amount.is_zero() {
        return Err(Refusal::bad_amount(Reason::ZeroTender));
    }
    refunds.check_allowed(method, amount)?;

    let source = refunds.source(method, amount).map(|fund| fund.origin);
    let tender = match with {
        PaymentMethod::GiftCard { number } => {
            gift_cards::refund(&paying.cart, number, -amount, ctx)?
        }
        PaymentMethod::Ebt if source.is_none() && !ctx.in_training => {
            return Err(Refusal::NotForRefunds);
        }
        PaymentMethod::Ebt => Tender::Ebt {
            amount: -amount,
            lines: Vec::new(),
        },
        PaymentMethod::StandaloneCard | PaymentMethod::Custom { .. } => {
            external::refund(with, amount, &refunds, &paying.settings)?
        }
        PaymentMethod::Points => points::refund(&paying.cart, -amount, source, ctx)?,
        PaymentMethod::Account => match source {
            Some(FundOrigin::Account { customer, .. }) => Tender::Account {
                customer,
                amount: -amount,
            },
            _ => accounts::charge(&paying.cart, -amount, ctx)?,
        },
        _ => Tender::StoreCredit {
            number: store_credit_number(&receipt_id(register, ctx), &paying.cart, ctx),
            amount: -amount,
        },
    };

    paying.apply_tenders(register, operator, vec![tender], ctx)
}
