//! Drawer contents and drawer counts. Local cash, foreign cash, checks and vouchers are tracked separately.
//!
//! Counts are blind: the expected contents are shown only after the count.

use std::collections::BTreeMap;

use catalog::{Permission, Settings};
use model::{
    CountedCash, Drawer, DrawerCount, DrawerEvent, Event, Reason, Refusal, Register, SaleEvent,
    Tender,
};
use money::Currency;

use crate::Context;
use crate::context::Decision;
use crate::input::parse_amount;
use crate::office::drawer::movement_max_minor;
use crate::session::employees::Operator;

/// The maximum number of denominations in one count.
const DENOMINATIONS_MAX: usize = 64;
/// The maximum number of coins or bills of one denomination.
const PIECES_MAX: u32 = 1_000_000;

/// A drawer's contents other than local cash, in minor units, keyed by currency code, `check` or `voucher`.
pub(crate) type OtherTenders = BTreeMap<String, i64>;

/// Returns the drawer key and value of a foreign cash, check or voucher tender.
fn drawer_value(tender: &Tender) -> Option<(String, i64)> {
    match tender {
        Tender::ForeignCash { given, .. } => Some((given.currency().to_string(), given.minor())),
        Tender::Check { amount, .. } => Some((tender.kind().to_owned(), amount.minor())),
        Tender::Voucher { face, .. } => Some((tender.kind().to_owned(), face.minor())),
        _ => None,
    }
}

/// Applies an event to an open drawer's contents other than local cash.
pub(crate) fn update_other_tenders(others: &mut OtherTenders, event: &Event) {
    let mut add = |kind: String, minor: i64| {
        let sum = others.entry(kind).or_default();
        *sum = sum.saturating_add(minor);
    };
    match event {
        Event::Sale(SaleEvent::Completed { receipt, .. }) if !receipt.voids_duplicate() => {
            let tenders = receipt.tenders.iter().filter_map(drawer_value);
            tenders.for_each(|(kind, minor)| add(kind, minor));
        }
        // Payments made so far stay in this drawer, no matter which lane completes the sale.
        Event::Sale(SaleEvent::Surrendered { open, .. })
        | Event::Sale(SaleEvent::Suspended { open, .. }) => {
            let tenders = open.tenders.iter().filter_map(drawer_value);
            tenders.for_each(|(kind, minor)| add(kind, minor));
        }
        Event::Sale(SaleEvent::Resumed { open, .. }) => {
            let tenders = open.tenders.iter().filter_map(drawer_value);
            tenders.for_each(|(kind, minor)| add(kind, minor.saturating_neg()));
        }
        Event::Drawer(DrawerEvent::TenderDropped { kind, amount, .. }) => {
            add(kind.clone(), amount.minor().saturating_neg())
        }
        _ => {}
    }
}

/// Parses the kind of money named in a command and returns it with its currency. Returns `None` for local
/// cash.
pub(crate) fn parse_kind(
    kind: Option<&str>,
    drawer: &Drawer,
    settings: &Settings,
) -> Result<Option<(String, Currency)>, Refusal> {
    let Some(kind) = kind.filter(|kind| *kind != settings.currency.code()) else {
        return Ok(None);
    };
    if matches!(kind, "check" | "voucher") {
        return Ok(Some((kind.to_owned(), settings.currency)));
    }
    let mut accepted = settings
        .foreign_cash
        .iter()
        .map(|rate| rate.currency.code());
    // The drawer may still hold a currency that the store no longer accepts.
    let is_known = accepted.any(|code| code == kind) || drawer.others.contains_key(kind);
    let currency = kind.parse().ok().filter(|_| is_known);
    let currency = currency.ok_or_else(|| Refusal::CurrencyNotAccepted {
        currency: kind.chars().take(3).collect(),
    })?;
    Ok(Some((kind.to_owned(), currency)))
}

fn add_row(pile: &mut DrawerCount, row: &CountedCash) -> Result<(), Refusal> {
    let value = parse_amount(&row.value, pile.counted)?;
    let is_countable = (1..=movement_max_minor(value.currency())).contains(&value.minor());
    if !is_countable || row.pieces > PIECES_MAX {
        return Err(Refusal::amount(Reason::NotCountable {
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

/// Counts the drawer and closes it. Anything that is not listed counts as zero.
pub(crate) fn count(
    register: &Register,
    operator: &Operator<'_>,
    counted: &[CountedCash],
    ctx: &Context<'_>,
) -> Decision {
    operator.require(Permission::CountDrawer, ctx)?;
    let drawer = register.drawer.as_ref().ok_or(Refusal::NoDrawer)?;
    if register.cart.is_some() {
        return Err(Refusal::SaleOpen);
    }
    if counted.len() > DENOMINATIONS_MAX {
        return Err(Refusal::amount(Reason::CountTooLong(DENOMINATIONS_MAX)));
    }
    let settings = ctx.reference.settings();
    let mut own = DrawerCount::new(settings.currency, drawer.cash_minor);
    let mut others = BTreeMap::new();
    for (kind, expected) in drawer.others.iter().filter(|(_, minor)| **minor != 0) {
        if let Some((kind, currency)) = parse_kind(Some(kind), drawer, &settings)? {
            others.insert(kind, DrawerCount::new(currency, *expected));
        }
    }
    for row in counted {
        match parse_kind(row.kind.as_deref(), drawer, &settings)? {
            None => add_row(&mut own, row)?,
            Some((kind, currency)) => {
                let pile = others.entry(kind);
                add_row(pile.or_insert_with(|| DrawerCount::new(currency, 0)), row)?;
            }
        }
    }
    Ok(vec![Event::Drawer(DrawerEvent::DrawerCounted {
        pieces: own.pieces,
        counted: own.counted,
        expected: own.expected,
        others,
        by: operator.id(),
        at: ctx.now,
    })])
}
