//! The contents of a drawer and their count: the store's own cash, foreign cash, cheques and vouchers, each
//! separately.
//!
//! Counts are blind: the expected contents are shown only after the count.

use std::collections::BTreeMap;

use catalog::{Permission, Settings};
use money::{Currency, Money};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::decide::{Decision, parse_amount};
use crate::drawer::moved_minor_max;
use crate::people::Who;
use crate::{Context, CountedCash, Drawer, Event, Reason, Refusal, Register, Tender};

/// The most different values of one count.
const VALUES_MAX: usize = 64;
/// The most pieces of one value.
const PIECES_MAX: u32 = 1_000_000;

/// The result of a count for one kind of money.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Pile {
    /// The value of one piece and the number of pieces, highest value first.
    pub pieces: Vec<(Money, u32)>,
    pub counted: Money,
    pub expected: Money,
}

/// The contents of a drawer besides the store's own cash, in minor units, by currency code or kind of paper
/// tender.
pub(crate) type Others = BTreeMap<String, i64>;

/// The key and the value of a tender in the drawer that is not the store's own cash.
fn lies_in_drawer(tender: &Tender) -> Option<(String, i64)> {
    match tender {
        Tender::ForeignCash { given, .. } => Some((given.currency().to_string(), given.minor())),
        Tender::Cheque { amount, .. } => Some((tender.kind().to_owned(), amount.minor())),
        Tender::Voucher { face, .. } => Some((tender.kind().to_owned(), face.minor())),
        _ => None,
    }
}

/// Applies an event to the contents of an open drawer besides the store's own cash.
pub(crate) fn move_others(others: &mut Others, event: &Event) {
    let mut add = |of: String, minor: i64| {
        let sum = others.entry(of).or_default();
        *sum = sum.saturating_add(minor);
    };
    match event {
        Event::Completed { receipt, .. } if !receipt.voids_duplicate() => {
            let tenders = receipt.tenders.iter().filter_map(lies_in_drawer);
            tenders.for_each(|(of, minor)| add(of, minor));
        }
        // What was paid so far stays in this drawer, whichever lane completes the sale.
        Event::Surrendered { open, .. } | Event::Suspended { open, .. } => {
            let tenders = open.tenders.iter().filter_map(lies_in_drawer);
            tenders.for_each(|(of, minor)| add(of, minor));
        }
        Event::Resumed { open, .. } => {
            let tenders = open.tenders.iter().filter_map(lies_in_drawer);
            tenders.for_each(|(of, minor)| add(of, minor.saturating_neg()));
        }
        Event::TenderDropped { of, amount, .. } => add(of.clone(), amount.minor().saturating_neg()),
        _ => {}
    }
}

/// The kind of money that a command names, with its currency; `None` for the store's own cash.
pub(crate) fn named(
    of: Option<&str>,
    drawer: &Drawer,
    settings: &Settings,
) -> Result<Option<(String, Currency)>, Refusal> {
    let Some(of) = of.filter(|of| *of != settings.currency.code()) else {
        return Ok(None);
    };
    if matches!(of, "cheque" | "voucher") {
        return Ok(Some((of.to_owned(), settings.currency)));
    }
    let mut taken = settings
        .foreign_cash
        .iter()
        .map(|rate| rate.currency.code());
    // The store may have accepted it earlier and no longer do so.
    let is_there = taken.any(|code| code == of) || drawer.others.contains_key(of);
    let currency = of.parse().ok().filter(|_| is_there);
    let currency = currency.ok_or_else(|| Refusal::CurrencyNotTaken {
        currency: of.chars().take(3).collect(),
    })?;
    Ok(Some((of.to_owned(), currency)))
}

impl Pile {
    fn new(currency: Currency, expected_minor: i64) -> Pile {
        Pile {
            pieces: Vec::new(),
            counted: Money::zero(currency),
            expected: Money::from_minor(expected_minor, currency),
        }
    }

    fn add(&mut self, one: &CountedCash) -> Result<(), Refusal> {
        let value = parse_amount(&one.value, self.counted)?;
        let is_countable = (1..=moved_minor_max(value.currency())).contains(&value.minor());
        if !is_countable || one.pieces > PIECES_MAX {
            return Err(Refusal::amount(Reason::NotCountable {
                pieces: one.pieces,
                value: one.value.clone(),
            }));
        }
        self.counted += value.times(i64::from(one.pieces));
        self.pieces.push((value, one.pieces));
        self.pieces
            .sort_by_key(|(value, _)| std::cmp::Reverse(value.minor()));
        Ok(())
    }
}

/// Counts the drawer and closes it. Whatever is not listed is not there.
pub(crate) fn count(
    register: &Register,
    who: &Who<'_>,
    counted: &[CountedCash],
    ctx: &Context<'_>,
) -> Decision {
    who.may(Permission::CountDrawer, ctx)?;
    let drawer = register.drawer.as_ref().ok_or(Refusal::NoDrawer)?;
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    if counted.len() > VALUES_MAX {
        return Err(Refusal::amount(Reason::CountTooLong(VALUES_MAX)));
    }
    let settings = ctx.reference.settings();
    let mut own = Pile::new(settings.currency, drawer.cash_minor);
    let mut others = BTreeMap::new();
    for (of, expected) in drawer.others.iter().filter(|(_, minor)| **minor != 0) {
        if let Some((of, currency)) = named(Some(of), drawer, &settings)? {
            others.insert(of, Pile::new(currency, *expected));
        }
    }
    for one in counted {
        match named(one.of.as_deref(), drawer, &settings)? {
            None => own.add(one)?,
            Some((of, currency)) => {
                let pile = others.entry(of);
                pile.or_insert_with(|| Pile::new(currency, 0)).add(one)?;
            }
        }
    }
    Ok(vec![Event::DrawerCounted {
        pieces: own.pieces,
        counted: own.counted,
        expected: own.expected,
        others,
        by: who.id(),
        at: ctx.now,
    }])
}
