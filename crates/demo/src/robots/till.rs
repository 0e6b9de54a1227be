//! The drawer of a robot's lane: a float in the morning, notes to the safe, a count in the evening.
//!
//! Nobody is told what should be in a drawer before it is counted, robots neither. They know what they
//! put in and took out themselves, and leave drawers alone that somebody else opened.

use std::collections::BTreeMap;

use baskets::ShoppingTrip;
use money::{Currency, Money};
use sale::{Command, CountedCash, Event, Receipt, evolve};

use super::cashier::{AtLane, Broken};
use super::patience::Trouble;

/// What is in the drawer to begin with, in major units.
const FLOAT: &str = "150";
/// With more in it than that, some goes to the safe, in major units.
const FULL: i64 = 400;
/// How much goes there at once, in major units.
const DROPPED: &str = "200";
/// With these any sum can be counted, in minor units.
const NOTES_AND_COINS: [i64; 4] = [2000, 500, 100, 1];

impl AtLane<'_> {
    /// Opens the drawer where none is open, and takes notes to the safe where there are many.
    pub(super) async fn tend_drawer(
        &mut self,
        basket: &ShoppingTrip,
        attempt: u32,
    ) -> Result<(), Broken> {
        let digits = self.currency.minor_digits();
        let step = match &self.did.drawer {
            Some(drawer) if drawer.cash_minor <= FULL * 10_i64.pow(digits) => return Ok(()),
            Some(_) => {
                let amount = DROPPED.to_owned();
                ("drop", Command::Drop { amount, of: None })
            }
            None => {
                let float = FLOAT.to_owned();
                ("float", Command::OpenDrawer { float })
            }
        };
        self.tried(basket, attempt, step.0, step.1).await?;
        Ok(())
    }

    /// Counts the drawer that the robot opened, and closes it.
    pub(super) async fn count_drawer(&mut self) -> Result<(), Trouble> {
        let Some(drawer) = self.did.drawer.take() else {
            return Ok(());
        };
        let counted = pieces(drawer.cash_minor, &drawer.others, self.currency);
        match self
            .lane
            .command(None, Command::CountDrawer { counted })
            .await
        {
            Ok(_) => self.report.add_to_mix("drawers-counted"),
            Err(Trouble::Refused { .. }) => {}
            Err(trouble) => return Err(trouble),
        }
        Ok(())
    }

    /// Keeps in mind what was carried out.
    pub(super) fn keep_in_mind(&mut self, done: &api::Done) {
        for event in &done.events {
            evolve(&mut self.did, event);
            if matches!(event, Event::Approved { .. }) {
                self.report.add_to_mix("approvals");
            }
        }
    }

    pub(super) fn note_receipt(&mut self, receipt: &Receipt) {
        for tender in &receipt.tenders {
            self.report.add_to_mix(tender.kind());
        }
        let cards = receipt.lines.iter();
        let cards = cards.filter_map(|line| line.detail.gift_card.clone());
        self.gift_cards.extend(cards);
    }
}

/// What a count finds in a drawer with so much cash, and so much of other things.
fn pieces(cash_minor: i64, others: &BTreeMap<String, i64>, currency: Currency) -> Vec<CountedCash> {
    let one = |minor: i64, of: Option<&str>, currency| CountedCash {
        value: Money::from_minor(minor, currency).to_string(),
        pieces: 1,
        of: of.map(str::to_owned),
    };
    let mut left = cash_minor.max(0);
    let mut counted = Vec::new();
    for value in NOTES_AND_COINS {
        counted.push(CountedCash {
            pieces: u32::try_from(left / value).unwrap_or(0),
            ..one(value, None, currency)
        });
        left %= value;
    }
    counted.retain(|pile| pile.pieces > 0);
    let others = others.iter().filter(|(_, minor)| **minor > 0);
    counted.extend(others.map(|(of, minor)| {
        // Cheques and vouchers are in the store's own currency.
        one(*minor, Some(of), of.parse().unwrap_or(currency))
    }));
    counted
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_comes_to_what_is_there() {
        let others = [("voucher", 500), ("CAD", 2000)].map(|(of, minor)| (of.to_owned(), minor));
        let found = pieces(16_743, &others.into(), Currency::USD);
        let shown: Vec<String> = found
            .iter()
            .map(|pile| {
                let of = pile.of.as_deref().unwrap_or("cash");
                format!("{} x {} {of}", pile.pieces, pile.value)
            })
            .collect();
        let expected = [
            "8 x 20.00 cash",
            "1 x 5.00 cash",
            "2 x 1.00 cash",
            "43 x 0.01 cash",
            "1 x 20.00 CAD",
            "1 x 5.00 voucher",
        ];
        assert_eq!(shown, expected);
    }
}
