//! Drawer contents and drawer counts. Local cash, foreign cash, checks and vouchers are tracked separately.
//!
//! Counts are blind: the expected contents are shown only after the count.

use std::collections::BTreeMap;

use catalog::{Permission, Settings};
use model::{
    ClosingCount, CountedCash, DrawerContents, DrawerCount, DrawerEvent, DrawerKey, Event, Reason,
    Refusal, Register,
};
use money::Money;

use crate::input::parse_amount;
use crate::operations::day;
use crate::operations::drawer::{self, movement_max_minor, parse_drawer_key};
use crate::{Decider, Decision, Result};

const DENOMINATIONS_MAX: usize = 64;
/// The maximum number of coins or bills of one denomination.
const PIECES_MAX: u32 = 1_000_000;

fn add_row(pile: &mut DrawerCount, row: &CountedCash) -> Result {
    let value = parse_amount(&row.value, pile.counted)?;
    let is_countable = (1..=movement_max_minor(value.currency())).contains(&value.minor());
    if !is_countable || row.pieces > PIECES_MAX {
        return Err(Refusal::bad_amount(Reason::NotCountable {
            pieces: row.pieces,
            value: row.value.clone(),
        }));
    }

    pile.counted += value.times(i64::from(row.pieces));
    pile.pieces.push((value, row.pieces));
    pile.pieces
        .sort_by_key(|(value, _)| std::cmp::Reverse(value.minor()));
    Ok(())
}

/// Returns the contents that a count expected.
fn expected_by(count: &ClosingCount) -> DrawerContents {
    let others = count.others.iter();
    DrawerContents {
        since: Some(count.day),
        cash_minor: count.expected.minor(),
        until: Some(count.day),
        first_sale_ms: None,
        others: others
            .map(|(kind, pile)| (kind.clone(), pile.expected.minor()))
            .collect(),
    }
}

/// Returns the value of a pile's shortage in the store's currency, as a negative amount. Foreign cash has the
/// current rate, and no value if the store has stopped accepting it.
///
/// An overage has no value: no sale took it, and a cashier could invent it to offset missing cash.
fn shortage_minor(pile: &DrawerCount, settings: &Settings) -> i64 {
    let value = |amount: Money| {
        if amount.currency() == settings.currency {
            return amount.minor();
        }
        let mut rates = settings.foreign_cash.iter();
        let rate = rates.find(|rate| rate.currency == amount.currency());
        let converted = rate.and_then(|rate| rate.convert(amount, settings.currency));
        converted.map_or(0, |amount| amount.minor())
    };

    let difference = value(pile.counted).saturating_sub(value(pile.expected));
    difference.min(0)
}

impl Decider<'_> {
    /// Returns the last count, unless this lane has been used again or has closed a day since.
    pub(crate) fn replaceable_count(&self) -> Option<Box<ClosingCount>> {
        let count = self.register.last_count.clone();
        count.filter(|_| self.register.may_recount)
    }

    /// Counts the drawer and closes it, or replaces the count that has just closed it. Anything that is not listed
    /// counts as zero.
    pub fn count_drawer(&self, counted: &[CountedCash], stays: Option<&str>) -> Decision {
        let replaces = self.replaceable_count();
        if replaces.is_some() {
            self.require(Permission::CorrectDrawer)?;
        } else {
            self.require(Permission::CountDrawer)?;
            if self.register.drawer.is_none() && self.register.contents == DrawerContents::default()
            {
                return Err(Refusal::NoDrawer);
            }
        }
        self.register.require_no_sale()?;
        if counted.len() > DENOMINATIONS_MAX {
            return Err(Refusal::bad_amount(Reason::CountTooLong(DENOMINATIONS_MAX)));
        }

        // The drawer holds what stayed at the last count, whether or not anyone has confirmed it.
        let settings = self.settings();
        let mut events = Vec::new();
        let mut after = self.register.clone();
        if let Some(count) = &replaces {
            after.contents = expected_by(count);
        } else if after.drawer.is_none()
            && let Some(float) = drawer::stayed(&after, settings.currency)
        {
            events.push(self.drawer_opened(float));
            crate::evolve(&mut after, &events[0]);
        }

        let (own, others) = count_piles(&after, counted, &settings)?;
        let stays_minor = match stays {
            Some(text) => drawer::parse_movement_amount(text, settings.currency)?.minor(),
            None => after.float_minor,
        };
        let day = match &replaces {
            _ if failpoints::is("count-takes-clock-day") => day::today(&after, self.ctx),
            Some(count) => count.day,
            None => day::count_day(&after, self.ctx),
        };

        events.push(Event::Drawer(DrawerEvent::DrawerCounted {
            pieces: own.pieces,
            counted: own.counted,
            expected: own.expected,
            others,
            stays: self.money(stays_minor.min(own.counted.minor())),

            replaces,
            day,
            by: self.operator.id(),
            at: self.now,
        }));
        Ok(events)
    }
}

/// Returns the count of the local cash, and that of every other kind of money that was found or expected.
fn count_piles(
    register: &Register,
    counted: &[CountedCash],
    settings: &Settings,
) -> Result<(DrawerCount, BTreeMap<DrawerKey, DrawerCount>)> {
    let contents = &register.contents;
    let mut own = DrawerCount::new(settings.currency, contents.cash_minor);
    let mut others = BTreeMap::new();
    for (key, expected) in &contents.others {
        if *expected != 0 && *key != DrawerKey::Cash(settings.currency) {
            let pile = DrawerCount::new(key.currency(settings.currency), *expected);
            others.insert(key.clone(), pile);
        }
    }

    for row in counted {
        match parse_drawer_key(row.kind.as_deref(), register, settings)? {
            None => add_row(&mut own, row)?,
            Some(key) => {
                let empty = DrawerCount::new(key.currency(settings.currency), 0);
                add_row(others.entry(key).or_insert(empty), row)?;
            }
        }
    }

    for pile in others.values_mut() {
        pile.over_minor = shortage_minor(pile, settings);
    }
    Ok((own, others))
}
