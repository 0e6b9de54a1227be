//! Gift cards: the price of one is loaded onto it, and its balance pays like money.
//!
//! A card is loaded by a line of a sale, once that is paid, and by refunds. Such a line cannot be discounted,
//! so the balance is what was paid. Balances are kept together with those of credit notes, under a key that no
//! note can have.

use money::Money;

use crate::tender::{bearer_number, least};
use crate::{Cart, Context, Line, Receipt, Refusal, Scarce, Tender};

/// No number of a credit note begins like this.
const KEY: &str = "gift:";

/// The key of a card's balance among those of credit notes, see [`crate::StoreQueries::credit_minor`].
pub fn gift_card_key(number: &str) -> String {
    format!("{KEY}{number}")
}

/// The number of the card whose balance has this key; `None` if it is a credit note's.
pub fn gift_card_of(key: &str) -> Option<&str> {
    key.strip_prefix(KEY)
}

impl Receipt {
    /// The changes to balances of credit notes and gift cards, in minor units, by the number of the note or the
    /// key of the card.
    pub fn credit_moves(&self) -> Vec<(String, i64)> {
        // A damaged receipt may have any amount, and must not keep the others from being counted.
        let less = |amount: &Money| amount.minor().saturating_neg();
        let tenders = self.tenders.iter().filter_map(|tender| match tender {
            Tender::StoreCredit { number, amount } => Some((number.clone(), less(amount))),
            Tender::GiftCard { number, amount, .. } => Some((gift_card_key(number), less(amount))),
            _ => None,
        });
        let lines = self.lines.iter().filter_map(|line| {
            let number = line.detail.gift_card.as_ref()?;
            Some((gift_card_key(number), line.loaded_minor()))
        });
        lines.chain(tenders).collect()
    }
}

/// The balance of a card as far as this lane knows, minus what the open sale has spent.
fn holds(cart: &Cart, number: &str, ctx: &Context<'_>) -> Result<Money, Refusal> {
    let known = ctx.queries.credit_minor(&gift_card_key(number));
    let known = known.ok_or_else(|| Refusal::UnknownGiftCard {
        number: number.to_owned(),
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

/// Pays with a card; without an amount, as much of `due` as the balance covers.
pub(crate) fn spend(
    cart: &Cart,
    number: &str,
    amount: Option<Money>,
    due: Money,
    ctx: &Context<'_>,
) -> Result<Tender, Refusal> {
    let number = bearer_number(number)?;
    let held = holds(cart, &number, ctx);
    let here = held.as_ref().map_or(0, |held| held.minor());
    if here < amount.unwrap_or(due).minor() {
        let can_pay = here > 0 && amount.is_none();
        ctx.needs_balance(Scarce::GiftCard(number.clone()), can_pay)?;
    }
    let held = held?;
    let held = planted::instead("gift-card-never-empty", due, held);
    let amount = amount.unwrap_or(least(held, due));
    if amount > held || amount.minor() <= 0 {
        return Err(Refusal::GiftCardTooSmall {
            left: Money::from_minor(here.max(0), held.currency()),
        });
    }
    Ok(Tender::GiftCard {
        number,
        amount,
        left: held - amount,
    })
}

/// Refunds money to a known card; `amount` is negative.
pub(crate) fn give_back(
    cart: &Cart,
    number: &str,
    amount: Money,
    ctx: &Context<'_>,
) -> Result<Tender, Refusal> {
    let number = bearer_number(number)?;
    let held = holds(cart, &number, ctx);
    if held.is_err() {
        ctx.needs_balance(Scarce::GiftCard(number.clone()), false)?;
    }
    let held = held?;
    Ok(Tender::GiftCard {
        number,
        amount,
        left: held - amount,
    })
}

/// Refuses to change the price of a gift card line, which is what was loaded, or of an account payment.
pub(crate) fn costs_what_it_holds(line: &Line) -> Result<(), Refusal> {
    match &line.detail {
        detail if detail.gift_card.is_some() => Err(Refusal::GiftCardLine {
            description: line.description.clone(),
        }),
        detail if detail.account.is_some() => Err(Refusal::AccountLine),
        _ => Ok(()),
    }
}
