//! Takes payment from the robots' shoppers: in cash, by card, on account or with other tenders.

use std::time::Duration;

use baskets::{ShopperBehavior, ShoppingTrip};
use model::{CartCommand, CartId, Command, PaymentMethod, Receipt, Refusal, TenderCommand};
use money::{Currency, Money};

use super::cashier::{BasketError, FinishedBasket, Shift, receipt_of};
use super::retrying_client::RobotError;

/// How often to poll for the card terminal's response.
const CARD_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The number of polls with an unknown card outcome after which the payment is left for a person to resolve.
const UNKNOWN_POLLS_MAX: u32 = 100;
/// The value of a voucher, in major units.
const VOUCHER: &str = "5";

impl Shift<'_> {
    /// Takes payment for the open sale, then performs any return that follows it.
    pub(super) async fn pay(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        cart: CartId,
    ) -> Result<FinishedBasket, BasketError> {
        let receipt = match self.pay_without_cash(basket, attempt, cart).await? {
            Some(receipt) => Some(receipt),
            None => self.pay_in_cash(basket, attempt, cart).await?,
        };
        let Some(receipt) = receipt else {
            return self.give_up(basket, attempt).await;
        };
        self.record_receipt(&receipt);
        let back = self.after_paying(basket, attempt, &receipt).await?;
        let gross = receipt.totals.gross;
        Ok(FinishedBasket {
            lines: receipt.lines.len() as u64,
            gross: back.map_or(gross, |back| gross + back),
        })
    }

    /// Pays all or part of the sale with non-cash tenders. Returns the receipt if that completed the sale.
    async fn pay_without_cash(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        cart: CartId,
    ) -> Result<Option<Receipt>, BasketError> {
        let mut ways = Vec::new();
        match basket.behavior {
            ShopperBehavior::PaysByCard => return self.pay_by_card(basket, attempt, cart).await,
            ShopperBehavior::PaysOnAccount => ways.push(("account", PaymentMethod::Account, None)),
            ShopperBehavior::SplitsTender => {
                ways.push(("points", PaymentMethod::Points, None));
                if let Some(number) = self.gift_cards.pop() {
                    ways.push(("gift-card", PaymentMethod::GiftCard { number }, None));
                }
                let number = format!("V-{}", basket.id);
                let worth = Some(VOUCHER.to_owned());
                ways.push(("voucher", PaymentMethod::Voucher { number }, worth));
            }
            _ => {}
        }
        for (step, with, amount) in ways {
            let pay = Command::Tender(TenderCommand::Tender { with, amount });
            let done = self.try_step(basket, attempt, step, pay).await?;
            if let Some(receipt) = done.as_ref().and_then(receipt_of) {
                return Ok(Some(receipt.clone()));
            }
        }
        Ok(None)
    }

    async fn pay_by_card(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        cart: CartId,
    ) -> Result<Option<Receipt>, BasketError> {
        let card = Command::Tender(TenderCommand::Tender {
            with: PaymentMethod::Card { tip: None },
            amount: None,
        });
        let asked = self.try_step(basket, attempt, "card", card).await?;
        if asked.is_none() {
            return Ok(None);
        }
        self.wait_for_card(basket, attempt).await?;
        let register = self.lane.view().await?.register;
        // The cart is still open, so the card was declined.
        if register.cart.is_some_and(|open| open.id == cart) {
            return Ok(None);
        }
        let receipt = register.last_receipt.filter(|last| last.cart == cart);
        receipt
            .map(|receipt| Some(*receipt))
            .ok_or(BasketError::CartGone)
    }

    /// Waits until the pending card payment is resolved.
    pub(super) async fn wait_for_card(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
    ) -> Result<(), BasketError> {
        let mut doubts = 0;
        while let Some(open) = self.lane.view().await?.register.cards.in_flight {
            doubts += u32::from(open.unknown_reason.is_some());
            if doubts > UNKNOWN_POLLS_MAX {
                let reason = "the terminal did not report a result".to_owned();
                let leave = Command::Tender(TenderCommand::DeferCard { reason });
                self.try_step(basket, attempt, "defer-card", leave).await?;
            }
            tokio::time::sleep(CARD_POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Pays the remaining balance in cash. Returns `None` if the cart has nothing to pay for.
    async fn pay_in_cash(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        cart: CartId,
    ) -> Result<Option<Receipt>, BasketError> {
        let amount = match self.due(cart).await? {
            Some(due) => cash_for(due, &basket.id).map(|cash| cash.to_string()),
            None => None,
        };
        let pay = Command::Tender(TenderCommand::TenderCash { amount });
        let mut done = self.step(basket, attempt, "pay", pay).await;
        if let Ok(part) = &done
            && receipt_of(part).is_none()
        {
            // An offer expired between reading the total and paying.
            let rest = Command::Tender(TenderCommand::TenderCash { amount: None });
            done = self.step(basket, attempt, "pay-rest", rest).await;
        }
        match done {
            Ok(done) => {
                let receipt = receipt_of(&done).ok_or(BasketError::CartGone)?;
                Ok(Some(receipt.clone()))
            }
            // Every line was refused.
            Err(RobotError::Refused {
                refusal: Refusal::NothingToPay,
                ..
            }) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    async fn give_up(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
    ) -> Result<FinishedBasket, BasketError> {
        let void = Command::Cart(CartCommand::VoidCart {
            reason: "none of the items could be sold".to_owned(),
        });
        self.step(basket, attempt, "void", void).await?;
        Ok(FinishedBasket {
            lines: 0,
            gross: Money::zero(Currency::USD),
        })
    }

    /// Returns the balance due, or `None` if the cart is already closed.
    async fn due(&mut self, cart: CartId) -> Result<Option<Money>, RobotError> {
        let view = self.lane.view().await?;
        let open = view.register.cart.filter(|open| open.id == cart);
        let due = open.zip(view.totals).map(|(open, totals)| {
            let paid = open.paid().unwrap_or(Money::zero(totals.total.currency()));
            totals.total - paid
        });
        Ok(due)
    }
}

/// Returns the cash that the customer hands over: the amount rounded up to a multiple of 5, 10 or 20, or
/// `None` for exact change. The choice is deterministic for each basket.
fn cash_for(due: Money, basket: &str) -> Option<Money> {
    let notes = [0, 5, 10, 20];
    let choice = usize::from(blake3::hash(basket.as_bytes()).as_bytes()[0]) % notes.len();
    let note = notes[choice] * 10_i64.pow(due.currency().minor_digits());
    if note == 0 {
        return None;
    }
    let minor = due.minor().div_euclid(note) * note;
    let enough = if minor < due.minor() {
        minor + note
    } else {
        minor
    };
    Some(Money::from_minor(enough, due.currency()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn cash_covers_the_amount_due_and_is_deterministic() {
        let due = Money::parse("17.31", Currency::USD).unwrap();
        let mut paid = BTreeSet::new();
        for basket in (0..64).map(|n| n.to_string()) {
            let cash = cash_for(due, &basket);
            assert_eq!(cash, cash_for(due, &basket));
            paid.insert(cash.map_or("exact".to_owned(), |cash| cash.to_string()));
        }
        let paid: Vec<&str> = paid.iter().map(String::as_str).collect();
        assert_eq!(paid, ["20.00", "exact"]);
        let round = Money::parse("40.00", Currency::USD).unwrap();
        for basket in (0..64).map(|n| n.to_string()) {
            assert_eq!(cash_for(round, &basket).unwrap_or(round), round);
        }
    }
}
