//! Exports the amounts that stores owe their customers: gift cards, store credit, deposits and points.

use std::collections::BTreeMap;
use std::io::Write;

use ledger::StoreLiabilities;
use money::{Currency, Money};

use super::write_csv;

const HEADER: &str = "store,store_name,currency,gift_cards,store_credit,deposits,bottle_deposits,points,points_value,total";

/// The columns from `gift_cards` to `points_value`.
type Figures = [i64; 6];
const POINTS: usize = 4;

/// Returns what points are worth in a store, in minor units.
pub fn points_value_minor(points: i64, store: &StoreLiabilities) -> i64 {
    let value = &store.settings.points;
    // Rounded toward zero, because a fraction of a minor unit cannot be redeemed.
    points.saturating_mul(value.value_minor) / i64::from(value.step.max(1))
}

fn row(store: &str, name: &str, currency: Currency, figures: Figures) -> Vec<String> {
    let mut cells = vec![store.to_owned(), name.to_owned(), currency.to_string()];
    let mut total = 0_i64;
    for (column, units) in figures.into_iter().enumerate() {
        if column == POINTS {
            cells.push(units.to_string());
        } else {
            total = total.saturating_add(units);
            cells.push(Money::from_minor(units, currency).to_string());
        }
    }
    cells.push(Money::from_minor(total, currency).to_string());
    cells
}

/// Writes a row for each store. For a whole chain, each currency also gets a row for the balances that are in
/// transit between stores, and a total.
pub fn write_liabilities(
    out: &mut dyn Write,
    stores: &[StoreLiabilities],
    is_chain: bool,
) -> std::io::Result<()> {
    let add = |sums: &mut Figures, more: Figures| {
        for (sum, more) in sums.iter_mut().zip(more) {
            *sum = sum.saturating_add(more);
        }
    };
    let mut rows = Vec::new();
    let mut chain: BTreeMap<&str, (Currency, Figures, Figures)> = BTreeMap::new();
    for store in stores {
        let owed = &store.owed;
        let currency = store.currency;
        let value = points_value_minor(owed.points, store);
        let figures = [
            owed.gift_cards,
            owed.store_credit,
            owed.deposits,
            owed.bottle_deposits,
            owed.points,
            value,
        ];
        rows.push(row(
            &store.store.to_string(),
            &store.name,
            currency,
            figures,
        ));
        let sums = chain.entry(store.currency.code());
        let (_, in_transit, total) = sums.or_insert((currency, [0; 6], [0; 6]));
        add(
            in_transit,
            [owed.gift_cards_sent, 0, 0, 0, owed.points_sent, 0],
        );
        add(total, figures);
    }
    if is_chain {
        for (currency, mut in_transit, mut total) in chain.into_values() {
            let first = stores.iter().find(|store| store.currency == currency);
            in_transit[POINTS + 1] =
                first.map_or(0, |store| points_value_minor(in_transit[POINTS], store));
            add(&mut total, in_transit);
            rows.push(row("", "In transit", currency, in_transit));
            rows.push(row("", "All stores", currency, total));
        }
    }
    write_csv(out, HEADER, &rows)
}
