//! Follows customers' money through a store's receipts, and compares the books with the card terminals.

use itertools::Itertools;
use ledger::{StoreView, TableError};
use model::{AccountClass, Receipt};

use super::{Check, Excuse};
use crate::fixtures::StoreRules;
use crate::money_trail::MoneyTrail;
use crate::store::Store;

/// Returns the amount that a store expects from its acquirer, in cents.
pub fn card_clearing_minor(view: &StoreView<'_>) -> Result<i64, TableError> {
    let mut minor = 0;
    for (.., total) in view.daily_totals()? {
        minor += total.postings.balance(AccountClass::CardClearing);
    }
    Ok(minor)
}

/// Checks that every refund on these receipts is explained by what was paid. The receipts are in the order in
/// which customers received them.
pub fn check_money_trail<'a>(store: &Store, receipts: impl Iterator<Item = &'a Receipt>) {
    let mut trail = MoneyTrail {
        terminals: store.accounts.terminal_log(),
        // This is the limit that the product ships with.
        unreceipted_cash_max_minor: 5_000,
        ..MoneyTrail::default()
    };
    let rules = StoreRules::of(&store.scenario);
    let risks = store.accounts.risks();
    for receipt in receipts.unique_by(|receipt| receipt.id.as_str()) {
        trail.add_receipt(receipt, rules, &risks);
    }
    store
        .timeline
        .record_judged(Check::MoneyTrail, trail.sales.len());
    if let Err(fault) = trail.check() {
        store
            .timeline
            .record_violation(Check::MoneyTrail, "customer", fault);
    }
}

/// Checks every lane's ledger invariants, and that its card clearing equals the total of the store's
/// terminals. The two may differ if the store cannot know the outcome of every card request.
pub fn check_books(store: &Store) -> anyhow::Result<()> {
    // The store cannot book a charge that only a lost disk knows about.
    let excuse = if store.has_lost_entries() {
        Some(Excuse::LostDisk)
    } else if store.accounts.with_charges(|it| it.has_reports()) {
        Some(Excuse::OpenCardException)
    } else {
        None
    };

    let terminals = store.accounts.terminal_log();
    for (slot, process) in store.running_lanes() {
        let (booked, broken) = process
            .lane
            .store
            .view_committed(|view| Ok((card_clearing_minor(view)?, view.check_invariants()?)))?;
        let mut wrong = terminals
            .compare("the card clearing postings", booked)
            .err();
        if let Some(excuse) = excuse
            && wrong.take().is_some()
        {
            store.timeline.excuse(excuse);
        }
        let wrong = wrong.or(broken.into_iter().next());
        slot.judge(Check::CardClearing, wrong);
    }
    Ok(())
}
