//! Drawer contents and drawer counts. Local cash, foreign cash, checks and vouchers are tracked separately.
//!
//! Counts are blind: the expected contents are shown only after the count.

use std::collections::BTreeMap;

use catalog::Permission;
use model::{CountedCash, DrawerCount, DrawerEvent, Event, Reason, Refusal, Register};

use crate::Context;
use crate::context::Decision;
use crate::input::parse_amount;
use crate::operations::drawer::{movement_max_minor, parse_drawer_key};
use crate::session::employees::Operator;

const DENOMINATIONS_MAX: usize = 64;
/// The maximum number of coins or bills of one denomination.
const PIECES_MAX: u32 = 1_000_000;

fn add_row(pile: &mut DrawerCount, row: &CountedCash) -> Result<(), Refusal> {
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

/// Counts the drawer and closes it. Anything that is not listed counts as zero.
pub(crate) fn count_drawer(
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
        return Err(Refusal::bad_amount(Reason::CountTooLong(DENOMINATIONS_MAX)));
    }

    let settings = ctx.reference.settings();
    let mut own = DrawerCount::new(settings.currency, drawer.cash_minor);
    let mut others = BTreeMap::new();
    for (kind, expected) in drawer.others.iter().filter(|(_, minor)| **minor != 0) {
        if let Some((kind, currency)) = parse_drawer_key(Some(kind), drawer, &settings)? {
            others.insert(kind, DrawerCount::new(currency, *expected));
        }
    }

    for row in counted {
        match parse_drawer_key(row.kind.as_deref(), drawer, &settings)? {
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
        day: super::day::today(register, ctx),
        by: operator.id(),
        at: ctx.now,
    })])
}
