//! Gift cards: selling a card loads it, and its balance can then be spent like money.
//!
//! Money is loaded onto a card either by a refund or by a sale line, which takes effect once the sale is
//! paid. That line cannot be discounted, so the amount loaded always equals the amount paid. Balances are
//! stored alongside store credit balances, under a distinct key prefix.

use model::{BearerCode, Cart, LimitedResource, Line, Refusal, Tender, gift_card_key};
use money::Money;

use crate::Context;
use crate::input::{min_amount, parse_bearer_code};

/// Returns a card's balance as far as this lane knows, minus what the open sale has spent.
fn card_balance(cart: &Cart, number: &BearerCode, ctx: &Context<'_>) -> Result<Money, Refusal> {
    let known = ctx.queries.credit_minor(&gift_card_key(number));
    let known = known.ok_or_else(|| Refusal::UnknownGiftCard {
        number: number.expose().to_owned(),
    })?;
    let here = cart.tenders.iter().map(|tender| match tender {
        Tender::GiftCard {
            number: n, amount, ..
        } if n == number => amount.minor(),
        _ => 0,
    });
    let left = here.fold(known, i64::saturating_sub);
    Ok(Money::from_minor(left, ctx.reference.settings().currency))
}

/// Pays with a gift card. The amount defaults to as much of `due` as the balance covers.
pub(crate) fn spend(
    cart: &Cart,
    number: &str,
    amount: Option<Money>,
    due: Money,
    ctx: &Context<'_>,
) -> Result<Tender, Refusal> {
    let number = parse_bearer_code(number)?;
    let held = card_balance(cart, &number, ctx);
    let here = held.as_ref().map_or(0, |held| held.minor());
    if here < amount.unwrap_or(due).minor() {
        let can_pay = here > 0 && amount.is_none();
        ctx.request_balance(LimitedResource::GiftCard(number.clone()), can_pay)?;
    }

    let held = held?;
    let held = failpoints::instead("gift-card-never-empty", due, held);
    let amount = amount.unwrap_or(min_amount(held, due));
    if amount > held || amount.minor() <= 0 {
        return Err(Refusal::InsufficientGiftCardBalance {
            left: Money::from_minor(here.max(0), held.currency()),
        });
    }

    Ok(Tender::GiftCard {
        number,
        amount,
        balance: held - amount,
    })
}

/// Refunds money to an existing gift card. `amount` is negative.
pub(crate) fn refund(
    cart: &Cart,
    number: &str,
    amount: Money,
    ctx: &Context<'_>,
) -> Result<Tender, Refusal> {
    let number = parse_bearer_code(number)?;
    let held = card_balance(cart, &number, ctx);
    if held.is_err() {
        ctx.request_balance(LimitedResource::GiftCard(number.clone()), false)?;
    }
    let held = held?;

    Ok(Tender::GiftCard {
        number,
        amount,
        balance: held - amount,
    })
}

/// Refuses to change the price of a gift card load or an account payment.
pub(crate) fn check_price_editable(line: &Line) -> Result<(), Refusal> {
    match &line.detail {
        detail if detail.gift_card.is_some() => Err(Refusal::GiftCardLine {
            description: line.description.clone(),
        }),
        detail if detail.account.is_some() => Err(Refusal::AccountLine),
        _ => Ok(()),
    }
}
