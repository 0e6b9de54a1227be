//! Unverified value: value that a cashier could make up, such as a bottle return, a check, a voucher, or a card
//! payment that was approved offline.
//!
//! Unverified value that enters a receipt either pays for items, goes back to an unverified tender, or becomes
//! cash or a balance. Only the last case is limited. The items' funding keeps the mark
//! ([`Fund::is_unverified`]), so the value counts when a later return converts it.

use catalog::EmployeeId;

use money::Money;

use crate::{Fund, Receipt};

/// Returns the key of a cashier's daily sum of [`Receipt::unverified_minor`], for use with
/// `sale::StoreQueries::daily_total_minor`.
pub fn unverified_key(cashier: &EmployeeId) -> String {
    format!("cashier/{cashier}")
}

/// Returns the sum of the unverified funds, in minor units.
pub fn sum_unverified<'a>(funds: impl IntoIterator<Item = &'a Fund>) -> i64 {
    let unverified = funds.into_iter().filter(|fund| fund.is_unverified);
    unverified.fold(0, |sum, fund| sum.saturating_add(fund.minor))
}

impl Receipt {
    /// Returns the unverified value that this receipt turned into cash or a balance, in minor units.
    pub fn unverified_minor(&self) -> i64 {
        let mut entered = 0_i64;
        let mut refunded_to_cards = 0_i64;
        for tender in &self.tenders {
            let minor = tender.amount().minor();
            if !tender.is_verified() {
                let cash_back = tender.cash_back().map_or(0, Money::minor);
                entered = entered.saturating_add(minor).saturating_add(cash_back);
            } else if tender.card().is_some() && minor < 0 {
                refunded_to_cards = refunded_to_cards.saturating_sub(minor);
            }
        }

        let mut brought_by_cards = 0_i64;
        for line in &self.lines {
            if let Some(returned) = &line.detail.returned {
                // A void charges again for the bottles that its receipt took back.
                let charged_again = line.refund_minor().min(0);
                let funds = &returned.funding.funds;
                entered = entered
                    .saturating_add(sum_unverified(funds))
                    .saturating_add(charged_again);

                let cards = funds.iter().filter(|fund| fund.origin.charge().is_some());
                brought_by_cards = brought_by_cards.saturating_add(sum_unverified(cards));
            }
        }

        // An offline payment that goes back to its card becomes neither cash nor a balance.
        entered = entered.saturating_sub(brought_by_cards.min(refunded_to_cards));
        if entered <= 0 {
            return 0;
        }

        let balances = self
            .lines
            .iter()
            .filter(|line| line.balance_posting().is_some());
        let balances = Vec::from_iter(balances.map(|line| Some(line.number)));
        let mut for_items = self.funding();
        for_items.retain(|fund| !balances.contains(&fund.line));

        entered.saturating_sub(sum_unverified(&for_items)).max(0)
    }
}
