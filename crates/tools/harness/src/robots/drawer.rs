//! Manages the drawer at a robot's lane: the opening float, cash drops and the closing count.
//!
//! The lane does not reveal the expected balance before a count, so a robot tracks the cash that it handles.
//! It does not touch a drawer that someone else opened.

use std::collections::BTreeMap;

use model::{Command, CountedCash, DrawerCommand, DrawerKey, Event, Receipt, SessionEvent};
use money::{Currency, Money};
use sale::evolve;
use workload::baskets::ShoppingTrip;

use super::cashier::{BasketError, Shift};
use super::retrying_client::{RobotError, unless_refused};

/// The opening float, in major units.
const FLOAT: &str = "150";
/// The drawer balance above which the robot makes a cash drop, in major units.
const DROP_THRESHOLD: i64 = 400;
/// The amount of a cash drop, in major units.
const DROP_AMOUNT: &str = "200";
/// Denominations that can make up any amount, in minor units.
const DENOMINATIONS: [i64; 4] = [2000, 500, 100, 1];

impl Shift<'_> {
    /// Opens the drawer if necessary, or makes a cash drop if it holds too much.
    pub(super) async fn manage_drawer(&mut self) -> Result<(), BasketError> {
        let digits = self.currency.minor_digits();
        let cash_minor = self.shadow_register.contents.cash_minor;
        if self.shadow_register.drawer.is_none() {
            let float = FLOAT.to_owned();
            self.try_step("float", DrawerCommand::OpenDrawer { float })
                .await?;
        } else if cash_minor > DROP_THRESHOLD * 10_i64.pow(digits) {
            let amount = DROP_AMOUNT.to_owned();
            self.try_step("cash-drop", DrawerCommand::CashDrop { amount, kind: None })
                .await?;
        }
        Ok(())
    }

    /// Counts the drawer that the robot opened, and closes it.
    pub(super) async fn count_drawer(&mut self) -> Result<(), RobotError> {
        if self.shadow_register.drawer.take().is_none() {
            return Ok(());
        }
        let drawer = std::mem::take(&mut self.shadow_register.contents);
        let counted = drawer_count(drawer.cash_minor, &drawer.others, self.currency);
        let count = Command::Drawer(DrawerCommand::CountDrawer {
            counted,
            stays: None,
        });
        if unless_refused(self.lane.execute(None, count).await)?.is_some() {
            self.report.count_activity("drawers-counted");
        }
        Ok(())
    }

    /// Applies a command's events to the robot's own copy of the register.
    pub(super) fn apply_events(&mut self, done: &api::CommandOutput) {
        for event in &done.events {
            evolve(&mut self.shadow_register, event);
            if matches!(event, Event::Session(SessionEvent::Approved { .. })) {
                self.report.count_activity("approvals");
            }
        }
    }

    pub(super) fn record_receipt(&mut self, basket: &ShoppingTrip, receipt: &Receipt) {
        for tender in &receipt.tenders {
            self.report.count_activity(&tender.kind().to_string());
        }
        let scans: u32 = basket
            .lines
            .iter()
            .map(|line| line.piece_count().unwrap_or(1))
            .sum();
        // The lane masks gift card numbers, so find the number that `answer_prompt` made up for each card.
        for card in receipt
            .lines
            .iter()
            .filter_map(|line| line.detail.gift_card.as_ref())
        {
            let mut numbers = (0..=scans).map(|place| format!("{}-{place}", basket.id));
            let is_card = |number: &String| number.to_ascii_uppercase().ends_with(card.last_four());
            self.gift_cards.extend(numbers.find(is_card));
        }
    }
}

/// Builds a drawer count from the given cash amount and other tenders.
fn drawer_count(
    cash_minor: i64,
    others: &BTreeMap<DrawerKey, i64>,
    currency: Currency,
) -> Vec<CountedCash> {
    let one = |minor: i64, of: Option<&DrawerKey>, currency| CountedCash {
        value: Money::from_minor(minor, currency).to_string(),
        pieces: 1,
        kind: of.map(DrawerKey::to_string),
    };
    let mut left = cash_minor.max(0);
    let mut counted = Vec::new();
    for value in DENOMINATIONS {
        counted.push(CountedCash {
            pieces: u32::try_from(left / value).unwrap_or(0),
            ..one(value, None, currency)
        });
        left %= value;
    }
    counted.retain(|pile| pile.pieces > 0);
    let others = others.iter().filter(|(_, minor)| **minor > 0);
    counted.extend(others.map(|(of, minor)| one(*minor, Some(of), of.currency(currency))));
    counted
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_adds_up_to_the_drawer_contents() {
        let others = [
            (DrawerKey::Paper(model::TenderKind::Voucher), 500),
            (DrawerKey::Cash("CAD".parse().unwrap()), 2000),
        ];
        let found = drawer_count(16_743, &others.into(), Currency::USD);
        let shown: Vec<String> = found
            .iter()
            .map(|pile| {
                let of = pile.kind.as_deref().unwrap_or("cash");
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
