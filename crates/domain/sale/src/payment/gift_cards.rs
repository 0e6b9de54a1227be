//! Gift cards: selling a card loads it, and its balance can then be spent like money.
//!
//! Money is loaded onto a card either by a refund or by a sale line, which takes effect once the sale is
//! paid. That line cannot be discounted, so the amount loaded always equals the amount paid. Balances are
//! stored alongside store credit balances, under a distinct key prefix.

use model::{Account, BearerCode, Cart, LimitedResource, Line, Refusal, Tender, gift_card_key};
use money::Money;

use crate::input::{min_amount, parse_bearer_code};
use crate::reservations::chain;
use crate::{BalanceElsewhere, Context, Result};

/// Returns a card's balance in this store as far as this lane knows, minus what is frozen or the open sale has spent.
fn balance_minor(cart: &Cart, number: &BearerCode, ctx: &Context<'_>) -> i64 {
    let known = ctx.queries.credit_minor(&gift_card_key(number));
    let spent = cart.tendered_to(&Account::GiftCard(number.clone()));
    let frozen = ctx.queries.frozen_minor(number);
    known
        .unwrap_or(0)
        .saturating_sub(frozen)
        .saturating_sub(spent)
}

/// Refuses a card that is not known to have been sold in any store.
fn check_sold(number: &BearerCode, elsewhere: BalanceElsewhere, ctx: &Context<'_>) -> Result {
    if ctx.queries.credit_minor(&gift_card_key(number)).is_some() {
        return Ok(());
    }

    match elsewhere {
        BalanceElsewhere::Units(_) => Ok(()),
        BalanceElsewhere::Unanswered => {
            let card = LimitedResource::GiftCard(number.clone());
            Err(chain::balance_unreachable(&card, ctx))
        }
        BalanceElsewhere::Nothing => Err(Refusal::UnknownGiftCard {
            number: number.into(),
        }),
    }
}

/// Pays with a gift card. The amount defaults to as much of `due` as the balance covers.
pub(crate) fn spend(
    cart: &Cart,
    number: &str,
    amount: Option<Money>,
    due: Money,
    ctx: &Context<'_>,
) -> Result<Tender> {
    let number = parse_bearer_code(number, ctx)?;
    let card = LimitedResource::GiftCard(number.clone());

    let here = balance_minor(cart, &number, ctx);
    let is_short = here < amount.unwrap_or(due).minor();
    let elsewhere = if is_short {
        chain::gather_balance(&card, true, ctx)
    } else {
        BalanceElsewhere::Nothing
    };
    check_sold(&number, elsewhere, ctx)?;

    // The part in a closed store is a risk, so it is spent only if this store's part cannot pay.
    let can_pay_here = !is_short || (here > 0 && amount.is_none());
    if !can_pay_here && elsewhere == BalanceElsewhere::Unanswered {
        return Err(chain::balance_unreachable(&card, ctx));
    }
    let total = here.saturating_add(elsewhere.units());
    let spendable = ctx.money(if can_pay_here { here.min(total) } else { total });

    let held = failpoints::instead("gift-card-never-empty", due, spendable);
    let amount = amount.unwrap_or(min_amount(held, due));
    if amount > held || amount.minor() <= 0 {
        let left = ctx.money(total.max(0));
        return Err(Refusal::InsufficientGiftCardBalance { left });
    }

    Ok(Tender::GiftCard {
        number,
        amount,
        balance: ctx.money(total.max(held.minor())) - amount,
    })
}

/// Refunds money to an existing gift card. `amount` is negative.
pub(crate) fn refund(
    cart: &Cart,
    number: &str,
    amount: Money,
    ctx: &Context<'_>,
) -> Result<Tender> {
    let number = parse_bearer_code(number, ctx)?;
    let elsewhere = ctx.look_up_balance(&LimitedResource::GiftCard(number.clone()));
    check_sold(&number, elsewhere, ctx)?;

    let total = balance_minor(cart, &number, ctx).saturating_add(elsewhere.units());
    Ok(Tender::GiftCard {
        number,
        amount,
        balance: Money::from_minor(total, amount.currency()) - amount,
    })
}

/// Refuses to change the price of a gift card load or an account payment.
pub(crate) fn check_price_editable(line: &Line) -> Result {
    match &line.detail {
        detail if detail.gift_card.is_some() => Err(Refusal::GiftCardLine {
            description: line.description.clone(),
        }),
        detail if detail.account.is_some() => Err(Refusal::AccountLine),
        _ => Ok(()),
    }
}
