//! One item's stock card: its movements in the order in which they happened, and the value of each.
//!
//! The whole card is worked out again whenever a slip is added or corrected.

use crate::{Figure, share};

/// The cost of some quantity, which gives the cost of any other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnitCost {
    pub amount: i64,
    pub milli: i64,
}

impl UnitCost {
    fn of(self, milli: i64) -> i64 {
        share(self.amount, milli, self.milli)
    }

    /// Returns the cost on a delivery note, which has four decimal places.
    fn on_note(value: i64, milli: i64) -> UnitCost {
        UnitCost {
            amount: share(value, 100_000, milli),
            milli: 100_000,
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Kind {
    /// A sale, with its net amount.
    Sale(i64),
    /// A return, with the note of its sale and its net amount. A damaged one has no quantity.
    Return(usize, i64),
    Loss,
    Delivery(Option<UnitCost>),
    /// A return to the supplier, with the credit if one was agreed.
    SentBack(Option<UnitCost>),
    /// A supplier's credit for a quantity that was lost earlier.
    Credited(i64, Option<UnitCost>),
    Price(UnitCost),
    /// The quantity that was found on the shelf.
    Count(i64),
    Shipment,
    /// A shipment from another store, with the sender's cost.
    Arrival(UnitCost),
    /// The part of an arrival that was missing.
    Shortage(UnitCost),
}

/// A record of one movement.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Slip {
    /// The number of the note that holds its amounts.
    pub note: usize,
    pub kind: Kind,
    pub milli: i64,
}

/// Some units and their value, both positive.
#[derive(Clone, Copy, Debug, Default)]
struct Batch {
    milli: i64,
    value: i64,
}

impl Batch {
    /// Removes up to `milli`, with their share of the value.
    fn take(&mut self, milli: i64) -> Batch {
        let milli = milli.min(self.milli);
        if milli == 0 {
            return Batch::default();
        }

        let value = share(self.value, milli, self.milli);
        self.milli -= milli;
        self.value -= value;
        Batch { milli, value }
    }

    fn add(&mut self, more: Batch) {
        self.milli += more.milli;
        self.value += more.value;
    }
}

/// The bookkeeper's workings for one slip.
#[derive(Clone, Debug, Default)]
struct Working {
    milli: i64,
    /// The value by which the slip changes the stock.
    value: i64,
    has_cost: bool,
    opening: i64,
    is_untracked: bool,
    /// Whether it brings in units that never had a cost.
    is_found: bool,
    /// The units that left and have a final cost, less those that came back.
    supplied: Batch,
    /// The units that left before they had arrived, at an estimated cost.
    owed: Batch,
}

#[derive(Default)]
pub(crate) struct Card {
    pub is_tracked: bool,
    shelf: Batch,
    last_cost: Option<UnitCost>,
    /// The cost of the last units, if they were lost and the shelf has been empty since.
    lost: Option<UnitCost>,
    workings: Vec<Working>,
}

impl Card {
    pub fn of(slips: &[Slip]) -> Card {
        let mut card = Card::default();
        for slip in slips {
            let working = card.work_out(slip, slips);
            card.workings.push(working);
        }
        card
    }

    /// Returns the quantity and the value of the stock.
    pub fn stock(&self) -> (i64, i64) {
        let mut owed = Batch::default();
        self.workings.iter().for_each(|it| owed.add(it.owed));
        (self.shelf.milli - owed.milli, self.shelf.value - owed.value)
    }

    fn at_last_cost(&self, milli: i64) -> i64 {
        self.last_cost.map_or(0, |cost| cost.of(milli))
    }

    fn work_out(&mut self, slip: &Slip, slips: &[Slip]) -> Working {
        let mut working = Working {
            milli: slip.milli,
            ..Working::default()
        };

        let new_cost = match slip.kind {
            Kind::Price(cost) | Kind::Arrival(cost) => Some(cost),
            Kind::Delivery(cost) if slip.milli > 0 => cost,
            Kind::SentBack(cost) if slip.milli < 0 && self.last_cost.is_none() => cost,
            Kind::Credited(1.., cost) if self.last_cost.is_none() => cost,
            _ => None,
        };
        if let Some(cost) = new_cost
            && self.last_cost.replace(cost).is_none()
        {
            working.opening = cost.of(self.shelf.milli);
            self.shelf.value += working.opening;
        }
        working.has_cost = self.last_cost.is_some();

        if let Kind::Count(found) = slip.kind {
            working.milli = found - self.stock().0;
            working.is_found = !self.is_tracked;
        }
        self.is_tracked |= !matches!(
            slip.kind,
            Kind::Sale(_) | Kind::Return(..) | Kind::Price(_) | Kind::Credited(..)
        );
        working.is_untracked = !self.is_tracked;

        let milli = working.milli;
        match slip.kind {
            Kind::Return(sale, _) => {
                let sale = slips.iter().position(|it| it.note == sale);
                self.take_back(&mut working, sale.expect("a sale precedes its return"));
            }
            _ if working.is_untracked => {
                working.value = self.at_last_cost(milli);
                working.supplied = Batch {
                    milli: -milli,
                    value: -working.value,
                };
            }
            Kind::Delivery(_) | Kind::Arrival(_) if working.has_cost => {
                working.value = self.at_last_cost(milli);
                self.put_at_cost(milli, working.value);
            }
            Kind::SentBack(credit) => self.remove(&mut working, credit),
            Kind::Shortage(cost) => self.remove(&mut working, Some(cost)),
            Kind::Shipment if working.has_cost && self.shelf.milli > -milli => {
                let average = self.shelf.clone().take(-milli).value;
                self.remove(&mut working, Some(UnitCost::on_note(average, -milli)));
            }
            _ if milli < 0 => self.remove(&mut working, None),
            _ => working.value = self.put_at_average(milli),
        }

        let Batch { milli, value } = working.supplied;
        let is_loss = matches!(slip.kind, Kind::Loss | Kind::Count(_) | Kind::Shortage(_));
        if self.shelf.milli > 0 {
            self.lost = None;
        } else if is_loss && milli > 0 {
            self.lost = working.has_cost.then(|| UnitCost::on_note(value, milli));
        }
        working
    }

    /// Takes units off the shelf. The last ones take all of its value, whatever their own `cost`.
    fn remove(&mut self, working: &mut Working, cost: Option<UnitCost>) {
        let milli = -working.milli;
        working.supplied = match cost {
            Some(cost) if milli < self.shelf.milli => {
                let value = cost.of(milli).min(self.shelf.value);
                self.shelf.milli -= milli;
                self.shelf.value -= value;
                Batch { milli, value }
            }
            _ => self.shelf.take(milli),
        };

        let milli = milli - working.supplied.milli;
        let value = self.at_last_cost(milli);
        working.owed = Batch { milli, value };
        working.value = -working.supplied.value - value;
    }

    /// Takes in units with a known value. They first go to those who took units before any had arrived.
    fn put_at_cost(&mut self, milli: i64, value: i64) {
        let mut arrived = Batch { milli, value };
        for earlier in &mut self.workings {
            let real = arrived.take(earlier.owed.milli);
            let estimate = earlier.owed.take(real.milli);
            earlier.supplied.add(real);
            earlier.value += estimate.value - real.value;
            earlier.has_cost |= real.milli > 0;
        }
        self.shelf.add(arrived);
    }

    /// Takes in units without a value of their own, and returns the value that they get.
    fn put_at_average(&mut self, mut milli: i64) -> i64 {
        let mut covered = 0;
        for earlier in &mut self.workings {
            let estimate = earlier.owed.take(milli);
            earlier.supplied.add(estimate);
            milli -= estimate.milli;
            covered += estimate.value;
        }

        let value = match self.shelf.milli {
            0 => self
                .lost
                .map_or(self.at_last_cost(milli), |cost| cost.of(milli)),
            on_shelf => share(self.shelf.value, milli, on_shelf),
        };
        self.shelf.add(Batch { milli, value });
        covered + value
    }

    fn take_back(&mut self, working: &mut Working, sale: usize) {
        let sale = &mut self.workings[sale];
        let never_arrived = sale.owed.take(working.milli);
        let rest = sale.supplied.take(working.milli - never_arrived.milli);
        let had_cost = sale.has_cost;
        working.value = never_arrived.value + rest.value;

        if working.is_untracked || working.milli == 0 {
            working.has_cost = had_cost;
        } else if had_cost {
            self.put_at_cost(rest.milli, rest.value);
        } else {
            working.value = self.put_at_average(rest.milli);
            working.is_found = true;
            working.has_cost = false;
        }
    }

    /// Returns the amounts of the slip at `position`.
    pub fn amounts(&self, position: usize, slip: &Slip) -> Vec<(Figure, i64)> {
        let working = &self.workings[position];
        let Working { value, opening, .. } = *working;
        let mut amounts = vec![
            (Figure::Inventory, value + opening),
            (Figure::OpeningStock, opening),
        ];

        // Items that are sold before they are tracked came from deliveries that nobody entered.
        if working.is_untracked {
            amounts.extend([(Figure::Inventory, -value), (Figure::Purchases, -value)]);
        }
        if let Kind::Sale(net) | Kind::Return(_, net) = slip.kind
            && working.has_cost
        {
            amounts.push((Figure::CostedNet, net));
        }

        match slip.kind {
            _ if working.is_found => amounts.push((Figure::OpeningStock, value)),
            Kind::Sale(_) | Kind::Return(..) => amounts.push((Figure::Cost, -value)),
            Kind::Loss | Kind::Count(_) | Kind::Shortage(_) => {
                amounts.push((Figure::Shrinkage, -value));
            }
            Kind::Delivery(_) => {
                amounts.extend([(Figure::Purchases, value), (Figure::Delivered, value)])
            }
            Kind::SentBack(credit) => {
                let credit = credit.map_or(value, |credit| credit.of(slip.milli));
                amounts.extend([
                    (Figure::Purchases, credit),
                    (Figure::Shrinkage, credit - value),
                ]);
            }
            Kind::Credited(milli, cost) => {
                let credit = cost.map_or(0, |cost| cost.of(-milli));
                amounts.extend([(Figure::Purchases, credit), (Figure::Shrinkage, credit)]);
            }
            Kind::Arrival(_) => amounts.push((Figure::Shipped, -value)),
            Kind::Shipment => {
                let billed = UnitCost::on_note(-value, -slip.milli).of(-slip.milli);
                amounts.extend([
                    (Figure::Shipped, billed),
                    (Figure::Shrinkage, -value - billed),
                ]);
            }
            Kind::Price(_) => {}
        }
        amounts
    }
}
