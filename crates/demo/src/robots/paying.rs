//! How robots' shoppers pay: in cash, by card, later, or with what else they have.

use std::time::Duration;

use baskets::{Habit, ShoppingTrip};
use money::{Currency, Money};
use sale::{CartId, Command, PayWith, Receipt, Refusal};

use super::cashier::{AtLane, Broken, Rung, receipt_of};
use super::patience::Trouble;

/// Between two looks whether the terminal has answered.
const LOOK_AT_CARD: Duration = Duration::from_millis(50);
/// How often it may not know what became of a card before a person has to find out.
const DOUBTS_MAX: u32 = 100;
/// What a voucher is worth, in major units.
const VOUCHER: &str = "5";

impl AtLane<'_> {
    /// Takes what the open sale costs, up to its receipt and what happens after it.
    pub(super) async fn pay(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        cart: CartId,
    ) -> Result<Rung, Broken> {
        let receipt = match self.pay_otherwise(basket, attempt, cart).await? {
            Some(receipt) => Some(receipt),
            None => self.pay_in_cash(basket, attempt, cart).await?,
        };
        let Some(receipt) = receipt else {
            return self.give_up(basket, attempt).await;
        };
        self.note_receipt(&receipt);
        let back = self.after_paying(basket, attempt, &receipt).await?;
        let gross = receipt.totals.gross;
        Ok(Rung {
            lines: receipt.lines.len() as u64,
            gross: back.map_or(gross, |back| gross + back),
        })
    }

    /// Takes all or a part with other tenders than cash; gives the receipt where that was all.
    async fn pay_otherwise(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        cart: CartId,
    ) -> Result<Option<Receipt>, Broken> {
        let mut ways = Vec::new();
        match basket.habit {
            Habit::PaysByCard => return self.pay_by_card(basket, attempt, cart).await,
            Habit::PaysLater => ways.push(("account", PayWith::Account, None)),
            Habit::PaysInParts => {
                ways.push(("points", PayWith::Points, None));
                if let Some(number) = self.gift_cards.pop() {
                    ways.push(("gift-card", PayWith::GiftCard { number }, None));
                }
                let number = format!("V-{}", basket.id);
                let worth = Some(VOUCHER.to_owned());
                ways.push(("voucher", PayWith::Voucher { number }, worth));
            }
            _ => {}
        }
        for (step, with, amount) in ways {
            let pay = Command::Tender { with, amount };
            let done = self.tried(basket, attempt, step, pay).await?;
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
    ) -> Result<Option<Receipt>, Broken> {
        let card = Command::Tender {
            with: PayWith::Card { tip: None },
            amount: None,
        };
        let asked = self.tried(basket, attempt, "card", card).await?;
        if asked.is_none() {
            return Ok(None);
        }
        self.card_is_done(basket, attempt).await?;
        let register = self.lane.view().await?.register;
        // Declined.
        if register.cart.is_some_and(|open| open.id == cart) {
            return Ok(None);
        }
        let receipt = register.last_receipt.filter(|last| last.cart == cart);
        receipt
            .map(|receipt| Some(*receipt))
            .ok_or(Broken::CartGone)
    }

    /// Waits until the terminal has said what became of a card.
    pub(super) async fn card_is_done(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
    ) -> Result<(), Broken> {
        let mut doubts = 0;
        while let Some(open) = self.lane.view().await?.register.cards.open {
            doubts += u32::from(open.doubt.is_some());
            if doubts > DOUBTS_MAX {
                let reason = "the terminal does not say".to_owned();
                let leave = Command::LeaveCard { reason };
                self.tried(basket, attempt, "leave-card", leave).await?;
            }
            tokio::time::sleep(LOOK_AT_CARD).await;
        }
        Ok(())
    }

    /// Takes what is still due in cash; `None` where there is nothing to pay for.
    async fn pay_in_cash(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
        cart: CartId,
    ) -> Result<Option<Receipt>, Broken> {
        let amount = match self.due(cart).await? {
            Some(due) => cash_for(due, &basket.id).map(|cash| cash.to_string()),
            None => None,
        };
        let pay = Command::TenderCash { amount };
        let mut done = self.step(basket, attempt, "pay", pay).await;
        if let Ok(part) = &done
            && receipt_of(part).is_none()
        {
            // An offer ended between the look at the price and the paying.
            let rest = Command::TenderCash { amount: None };
            done = self.step(basket, attempt, "pay-rest", rest).await;
        }
        match done {
            Ok(done) => {
                let receipt = receipt_of(&done).ok_or(Broken::CartGone)?;
                Ok(Some(receipt.clone()))
            }
            // Every line was refused.
            Err(Trouble::Refused {
                refusal: Refusal::NothingToPay,
                ..
            }) => Ok(None),
            Err(trouble) => Err(trouble.into()),
        }
    }

    async fn give_up(&mut self, basket: &ShoppingTrip, attempt: u32) -> Result<Rung, Broken> {
        let void = Command::VoidCart {
            reason: "nothing in it could be sold".to_owned(),
        };
        self.step(basket, attempt, "void", void).await?;
        Ok(Rung {
            lines: 0,
            gross: Money::zero(Currency::USD),
        })
    }

    /// What is still to be paid; `None` where the cart is closed already.
    async fn due(&mut self, cart: CartId) -> Result<Option<Money>, Trouble> {
        let view = self.lane.view().await?;
        let open = view.register.cart.filter(|open| open.id == cart);
        let due = open.zip(view.totals).map(|(open, totals)| {
            let paid = open.paid().unwrap_or(Money::zero(totals.total.currency()));
            totals.total - paid
        });
        Ok(due)
    }
}

/// What the customer hands over: the next 5, 10 or 20, or `None` for exactly what is due. The same
/// basket pays in the same way.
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
    fn cash_covers_what_is_due_and_is_the_same_every_time() {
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
