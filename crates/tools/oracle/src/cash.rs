//! The cash in drawers and the safe, and the places that it comes from and goes to.
//!
//! The day of a drawer's float, movements and count is the trading day that the drawer serves, whatever the clock
//! says.

use crate::{About, At, Bookkeeper, Figure};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    Drawer,
    Safe,
    Bank,
    /// The pockets of the staff, who are owed their tips.
    Tips,
    Expense,
    Income,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Drawer {
    /// The cash that the drawer started with, which is `None` until it is first used.
    float: Option<i64>,
    is_confirmed: bool,
    /// The cash that has come in since, less what has gone out.
    takings: i64,

    /// The state before the latest count, and that count's note.
    counted: Option<Box<(Drawer, usize)>>,
}

impl Bookkeeper {
    /// Returns the cash that should be in a register's drawer.
    pub fn cash_in_drawer(&self, register: u32) -> i64 {
        let drawer = self.drawers.get(&register);
        drawer.map_or(0, |drawer| drawer.float.unwrap_or(0) + drawer.takings)
    }

    fn drawer(&mut self, at: &At) -> &mut Drawer {
        self.drawers.entry(at.register).or_default()
    }

    /// Notes that a drawer starts its day with what stayed in it, less what has gone `missing`, and more `from_safe`.
    pub fn open_drawer(&mut self, at: &At, missing: i64, from_safe: i64) {
        let drawer = self.drawer(at);
        let stayed = drawer.float.unwrap_or(0);
        let float = stayed - missing + from_safe;
        drawer.float = Some(float);
        drawer.is_confirmed = true;

        let amounts = [
            (Figure::ChangeFund, -stayed),
            (Figure::Safe, -from_safe),
            (Figure::Drawers, float),
            (Figure::OverShort, -missing),
        ];
        self.note(at, About::default(), &amounts);
    }

    /// Adds cash to a drawer, and notes it together with `amounts`.
    pub(crate) fn move_cash(&mut self, at: &At, added: i64, amounts: &[(Figure, i64)]) {
        self.drawer(at).takings += added;

        let amounts = [&[(Figure::Drawers, added)], amounts].concat();
        self.note(at, About::default(), &amounts);
    }

    /// Notes that someone has carried cash from one place to another.
    pub fn carry(&mut self, at: &At, from: Place, to: Place, amount: i64) {
        let mut added = 0;
        let mut amounts = Vec::new();
        for (place, amount) in [(from, -amount), (to, amount)] {
            match place {
                Place::Drawer => added = amount,
                Place::Safe => amounts.push((Figure::Safe, amount)),
                Place::Bank => amounts.push((Figure::Bank, amount)),
                Place::Tips => amounts.push((Figure::TipsSettled, amount)),
                Place::Expense => amounts.push((Figure::Expenses, amount)),
                Place::Income => amounts.push((Figure::Income, -amount)),
            }
        }

        amounts.extend(match (from, to) {
            (Place::Drawer, Place::Safe | Place::Bank) => Some((Figure::Drops, amount)),
            (Place::Safe | Place::Bank, Place::Drawer) => Some((Figure::Loans, amount)),
            (Place::Drawer, Place::Tips) => Some((Figure::TipsPaid, amount)),
            (Place::Tips, Place::Drawer) => Some((Figure::TipsPaid, -amount)),
            (Place::Drawer, _) => Some((Figure::PaidOut, amount)),
            (_, Place::Drawer) => Some((Figure::PaidIn, amount)),
            _ => None,
        });
        self.move_cash(at, added, &amounts);
    }

    /// Returns the cash that should be in the safe.
    pub fn cash_in_safe(&self) -> i64 {
        self.sum(|_| true)[Figure::Safe]
    }

    /// Notes the cash that someone found in the safe. Until its first count, nobody knew what it started with.
    pub fn count_safe(&mut self, at: &At, counted: i64) {
        let found = counted - self.cash_in_safe();
        let is_first_day = *self.safe_first_counted.get_or_insert(at.day.clone()) == at.day;
        let figure = if is_first_day {
            Figure::OpeningCash
        } else {
            Figure::SafeOverShort
        };
        self.note(
            at,
            About::default(),
            &[(Figure::Safe, found), (figure, found)],
        );
    }

    /// Ends a drawer's day. `stays` remains in it, and the rest goes to the safe.
    pub fn count_drawer(&mut self, at: &At, counted: i64, stays: i64) {
        if !self.drawer(at).is_confirmed {
            self.open_drawer(at, 0, 0);
        }

        let before = self.drawer(at).clone();
        let expected = self.cash_in_drawer(at.register);
        let amounts = [
            (Figure::OverShort, counted - expected),
            (Figure::ChangeFund, stays),
            (Figure::Safe, counted - stays),
            (Figure::Removed, counted - stays),
        ];
        self.move_cash(at, -expected, &amounts);

        *self.drawer(at) = Drawer {
            float: Some(stays),
            counted: Some(Box::new((before, self.notes.len() - 1))),
            ..Drawer::default()
        };
    }

    /// Corrects the latest count of a drawer, as if that count had never been made.
    pub fn recount_drawer(&mut self, at: &At, counted: i64, stays: i64) {
        let drawer = self.drawer(at);
        let (before, note) = *drawer.counted.take().expect("the drawer was just counted");
        *drawer = before;

        let amounts = self.notes[note].amounts.iter();
        let reversal = Vec::from_iter(amounts.map(|(figure, amount)| (*figure, -amount)));
        self.note(at, About::default(), &reversal);

        self.count_drawer(at, counted, stays);
    }
}
