//! `lanemesh hq settlement`: the gift card balances, points and debts that stores have exchanged.

use std::collections::BTreeMap;

use ::hq::{SettledBalance, StoreSettlement, StoreSummary};
use ledger::StoreId;
use money::{Currency, Money};
use serde_json::{Value, json};

use super::HqConnection;
use crate::report::Report;

pub fn run(office: &HqConnection) -> anyhow::Result<Report> {
    office.run(async |client| {
        let stores: Vec<StoreSummary> = client.list("/v1/stores").await?;
        let response: Value = client.get("/v1/settlement").await?;
        let pairs: Vec<StoreSettlement> = serde_json::from_value(response["pairs"].clone())?;
        let name = |id: StoreId| {
            let store = stores.iter().find(|store| store.store == id);
            store.map_or(id.to_string(), |store| format!("{} ({})", store.name, id.mark()))
        };
        let is_balanced = pairs.iter().all(|pair| pair.unmatched == 0);
        let mut lines = describe(&pairs, &name);
        lines.push(if is_balanced {
            "Every transfer that a store has received matches the sender's journal.".to_owned()
        } else {
            "Some transfers do not match. Check that both stores are reporting, then run `lanemesh verify`."
                .to_owned()
        });
        let json = json!({ "ok": is_balanced, "pairs": pairs });
        Ok(Report::from_check(is_balanced, lines.join("\n"), json))
    })
}

fn describe(pairs: &[StoreSettlement], name: &dyn Fn(StoreId) -> String) -> Vec<String> {
    let money = |minor, code: &str| match code.parse::<Currency>() {
        Ok(currency) => format!("{} {code}", Money::from_minor(minor, currency)),
        Err(_) => format!("{minor} minor units of {code}"),
    };
    let mut lines = Vec::new();
    let mut owed = BTreeMap::new();
    for pair in pairs {
        let amount = |units| match pair.kind {
            SettledBalance::GiftCards => format!("{} in gift cards", money(units, &pair.currency)),
            SettledBalance::Accounts => {
                format!("{} owed on account", money(units, &pair.currency))
            }
            SettledBalance::Points => format!("{units} points"),
            SettledBalance::PointsOwed => format!("-{units} points"),
        };
        let sender = name(pair.sender);
        let receiver = name(pair.receiver);
        let mut line = format!("{sender} sent {} to {receiver}.", amount(pair.sent));
        for (units, label) in [
            (pair.in_transit, "In transit"),
            (pair.unmatched, "Unmatched"),
        ] {
            if units != 0 {
                line += &format!(" {label}: {}.", amount(units));
            }
        }
        lines.push(line);

        // The store that has collected the money owes it to the other.
        let (debtor, creditor) = match pair.kind {
            SettledBalance::GiftCards => (pair.sender, pair.receiver),
            SettledBalance::Accounts => (pair.receiver, pair.sender),
            SettledBalance::Points | SettledBalance::PointsOwed => continue,
        };
        let stores = (debtor.min(creditor), debtor.max(creditor));
        let sign = if stores.0 == debtor { 1 } else { -1 };
        let sum: &mut i64 = owed.entry((stores, &pair.currency)).or_default();
        *sum += sign * (pair.received - pair.unmatched);
    }

    for (((first, second), code), minor) in owed.into_iter().filter(|(_, minor)| *minor != 0) {
        let (debtor, creditor) = if minor > 0 {
            (first, second)
        } else {
            (second, first)
        };
        let amount = money(minor.abs(), code);
        lines.push(format!(
            "{} owes {} {amount}.",
            name(debtor),
            name(creditor)
        ));
    }
    lines
}
