//! Takes payment from the robots' shoppers: in cash, by card, on account or with other tenders.

use std::time::Duration;

use model::{CartId, PaymentMethod, Receipt, Refusal, TenderCommand};
use money::{Currency, Money};
use workload::baskets::{ShopperBehavior, ShoppingTrip};

use super::cashier::{BasketError, FinishedBasket, Shift, find_receipt};
use super::retrying_client::RobotError;
use crate::commands::{CARD, CASH, tender, tender_cash, void_cart};

/// How often to poll for the card terminal's response.
const CARD_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The maximum number of polls while a card payment's outcome is unknown. After that, the payment is left for
/// a person to resolve.
const UNKNOWN_POLLS_MAX: u32 = 100;
/// The value of a voucher, in major units.
const VOUCHER_AMOUNT: &str = "5";

impl Shift<'_> {
    /// Takes payment for the open sale, then performs any return that follows it.
    pub(super) async fn pay(
        &mut self,
        basket: &ShoppingTrip,
        cart: CartId,
    ) -> Result<FinishedBasket, BasketError> {
        let receipt = match self.pay_without_cash(basket, cart).await? {
            Some(receipt) => Some(receipt),
            None => self.pay_in_cash(basket, cart).await?,
        };
        let Some(receipt) = receipt else {
            return self.give_up().await;
        };
        self.record_receipt(basket, &receipt);
        self.report.sale_receipts.push(receipt.id.to_string());
        let refund = self.act_after_payment(basket, &receipt).await?;
        self.report.receipts += 1 + u64::from(refund.is_some());

        // A file's price takes the place of the catalog's, even if it is lower.
        let gross = receipt.totals.gross;
        let gross = gross
            - money::Money::from_minor(receipt.totals.lowered_prices_minor(), gross.currency());
        Ok(FinishedBasket {
            lines: receipt.lines.len() as u64,
            gross: refund.map_or(gross, |refund| gross + refund),
        })
    }

    /// Pays all or part of the sale with non-cash tenders. Returns the receipt if that completed the sale.
    async fn pay_without_cash(
        &mut self,
        basket: &ShoppingTrip,
        cart: CartId,
    ) -> Result<Option<Receipt>, BasketError> {
        let mut tenders = Vec::new();
        match basket.behavior {
            ShopperBehavior::PaysByCard => return self.pay_by_card(cart).await,
            ShopperBehavior::PaysOnAccount => {
                tenders.push(("account", PaymentMethod::Account, None))
            }
            ShopperBehavior::SplitsTender => {
                tenders.push(("points", PaymentMethod::Points, None));
                if let Some(number) = self.gift_cards.pop() {
                    tenders.push(("gift-card", PaymentMethod::GiftCard { number }, None));
                }
                let number = format!("V-{}", basket.id);
                let worth = Some(VOUCHER_AMOUNT.to_owned());
                tenders.push(("voucher", PaymentMethod::Voucher { number }, worth));
            }
            _ => {}
        }
        for (step, with, amount) in tenders {
            let done = self.try_step(step, tender(with, amount)).await?;
            if let Some(receipt) = done.as_ref().and_then(find_receipt) {
                return Ok(Some(receipt.clone()));
            }
        }
        Ok(None)
    }

    async fn pay_by_card(&mut self, cart: CartId) -> Result<Option<Receipt>, BasketError> {
        let requested = self.try_step("card", CARD).await?;
        if requested.is_none() {
            return Ok(None);
        }
        self.wait_for_card().await?;
        let register = self.lane.fetch_view().await?.register;
        // The cart is still open, so the card was declined.
        if register.cart.is_some_and(|open| open.id == cart) {
            return Ok(None);
        }
        match register.last_receipt {
            Some(last) if last.cart == cart => Ok(Some(*last)),
            _ => Err(BasketError::CartGone),
        }
    }

    /// Waits until the pending card payment is resolved.
    async fn wait_for_card(&mut self) -> Result<(), BasketError> {
        let mut unknown_polls = 0;
        while let Some(open) = self.lane.fetch_view().await?.register.cards.in_flight {
            unknown_polls += u32::from(open.unknown_reason.is_some());
            if unknown_polls > UNKNOWN_POLLS_MAX {
                let reason = "the terminal did not report a result".to_owned();
                let leave = TenderCommand::DeferCard { reason };
                self.try_step("defer-card", leave).await?;
            }
            tokio::time::sleep(CARD_POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// Pays the remaining balance in cash. Returns `None` if the cart has nothing to pay for.
    async fn pay_in_cash(
        &mut self,
        basket: &ShoppingTrip,
        cart: CartId,
    ) -> Result<Option<Receipt>, BasketError> {
        let due = self.due(cart).await?;
        let cash = due.and_then(|due| cash_for(due, &basket.id));
        let pay = tender_cash(cash.map(|cash| cash.to_string()));

        let mut done = self.run_step("pay", pay).await;
        if let Ok(part) = &done
            && find_receipt(part).is_none()
        {
            // The cash did not cover the total, because an offer expired after the total was read. Pay the
            // rest.
            done = self.run_step("pay-rest", CASH).await;
        }
        match done {
            Ok(done) => {
                let receipt = find_receipt(&done).ok_or(BasketError::CartGone)?;
                Ok(Some(receipt.clone()))
            }
            // The cart is empty because the lane refused every item.
            Err(RobotError::Refused {
                refusal: Refusal::NothingToPay,
                ..
            }) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    async fn give_up(&mut self) -> Result<FinishedBasket, BasketError> {
        let void = void_cart("none of the items could be sold");
        self.run_step("void", void).await?;
        Ok(FinishedBasket {
            lines: 0,
            gross: Money::zero(Currency::USD),
        })
    }

    /// Returns the balance due, or `None` if the cart is already closed.
    async fn due(&mut self, cart: CartId) -> Result<Option<Money>, RobotError> {
        let view = self.lane.fetch_view().await?;
        let open = view.register.cart.filter(|open| open.id == cart);
        Ok(open
            .zip(view.totals)
            .map(|(open, totals)| match open.amount_paid() {
                Some(paid) => totals.total - paid,
                None => totals.total,
            }))
    }
}

/// Returns the cash that the customer hands over, or `None` if they pay the exact amount. The amount due is
/// rounded up to a multiple of 5, 10 or 20 major units. The choice is deterministic for each basket.
fn cash_for(due: Money, basket: &str) -> Option<Money> {
    let bills = [0, 5, 10, 20];
    let choice = usize::from(blake3::hash(basket.as_bytes()).as_bytes()[0]) % bills.len();
    let bill = bills[choice] * 10_i64.pow(due.currency().minor_digits());
    if bill == 0 {
        return None;
    }
    let enough = (due.minor() + bill - 1).div_euclid(bill) * bill;
    Some(Money::from_minor(enough, due.currency()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn cash_covers_the_amount_due_and_is_deterministic() {
        let due = Money::parse("17.31", Currency::USD).unwrap();
        let round = Money::parse("40.00", Currency::USD).unwrap();
        let mut paid = BTreeSet::new();
        for basket in (0..64).map(|n| n.to_string()) {
            let cash = cash_for(due, &basket);
            assert_eq!(cash, cash_for(due, &basket));
            assert_eq!(cash_for(round, &basket).unwrap_or(round), round);
            paid.insert(cash.map_or("exact".to_owned(), |cash| cash.to_string()));
        }
        assert_eq!(Vec::from_iter(paid), ["20.00", "exact"]);
    }
}
