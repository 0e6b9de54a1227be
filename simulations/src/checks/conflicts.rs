//! Computes the conflicts between lanes that acted concurrently.
//!
//! The conflicts are derived from the journal entries, taken in the order the store applied them. The result
//! is compared with the store's exceptions.

use std::collections::{BTreeMap, BTreeSet};

use ledger::{Entry, ExceptionKind, LaneId, Seq};
use model::{CartId, CustomerEvent, Event, Receipt, SaleEvent, Tender};

use super::credit::ExpectedBalances;
use super::final_state::receipt_of;
use super::salvaged::{is_same_sale, salvaged_entry};

/// A conflict's exception kind, and the lane and sequence number of the entry that triggered it.
pub type Conflict = (ExceptionKind, LaneId, Seq);

/// The kinds of conflict that can be derived from the journal entries alone. The `exceptions` module checks
/// every kind against what customers observed.
pub const CONFLICT_KINDS: [ExceptionKind; 6] = [
    ExceptionKind::AccountErased,
    ExceptionKind::SoldOnClone,
    ExceptionKind::ResumedTwice,
    ExceptionKind::ReturnedTwice,
    ExceptionKind::CouponUsedTwice,
    ExceptionKind::VoucherUsedTwice,
];

/// The quantities sold and returned on each line of a receipt, in thousandths of a unit.
#[derive(Default)]
struct Account {
    is_sold: bool,
    sold: BTreeMap<u32, i64>,
    returned: BTreeMap<u32, i64>,
}

impl Account {
    fn is_over_returned(&self, line: u32) -> bool {
        let of = |sums: &BTreeMap<u32, i64>| sums.get(&line).copied().unwrap_or(0);
        self.is_sold && of(&self.returned) > of(&self.sold)
    }
}

#[derive(Default)]
struct Accounts(BTreeMap<String, Account>);

impl Accounts {
    /// Adds a receipt's sold lines and returns the number of over-returned lines that it reveals. A line is over-returned
    /// if more was returned than was sold.
    fn add_sale(&mut self, receipt: &Receipt) -> usize {
        let account = self.0.entry(receipt.id.to_string()).or_default();
        account.is_sold = true;
        for line in &receipt.lines {
            if line.detail.returned.is_none() {
                account.sold.insert(line.number, line.quantity.milli());
            }
        }
        // The returns may have been applied before the sale.
        account
            .returned
            .keys()
            .filter(|line| account.is_over_returned(**line))
            .count()
    }

    /// Like [`Accounts::add_sale`], for a receipt's returns.
    fn add_returns(&mut self, receipt: &Receipt) -> usize {
        let mut over = 0;
        for line in &receipt.lines {
            if let Some((of, number, _)) = line.receipted_return() {
                let account = self.0.entry(of.to_string()).or_default();
                *account.returned.entry(number).or_default() += line.quantity.milli();
                over += usize::from(account.is_over_returned(number));
            }
        }
        over
    }
}

/// Returns the conflicts in the applied entries, in order, and the resulting customer balances.
pub fn expected_conflicts<'a>(
    applied: impl Iterator<Item = &'a Entry>,
) -> (Vec<Conflict>, ExpectedBalances) {
    let mut found = Vec::new();
    let mut credits = ExpectedBalances::default();
    let mut suspended = BTreeSet::new();
    let mut resumed = BTreeSet::new();
    let mut accounts = Accounts::default();
    let mut salvaged = Vec::new();
    // The entries with each sale's journaled receipts.
    let mut journaled: BTreeMap<CartId, Vec<&Entry>> = BTreeMap::new();
    let mut used = BTreeSet::new();
    for entry in applied {
        let original = salvaged_entry(entry);
        if let Some(original) = &original {
            if let Some(Event::Sale(SaleEvent::Resumed { ticket, open, .. })) = original.event()
                && suspended.contains(&(ticket.clone(), open.id))
            {
                resumed.insert(ticket);
            }

            let Some(receipt) = receipt_of(original) else {
                continue;
            };
            let known = journaled.get(&receipt.cart).into_iter().flatten();
            let known = Vec::from_iter(known.copied().filter_map(receipt_of));
            if known
                .iter()
                .chain(&salvaged)
                .any(|it| is_same_sale(it, &receipt))
            {
                continue;
            }
            salvaged.push(receipt);
            found.push((ExceptionKind::SoldOnClone, entry.lane, entry.seq));
        }

        let source = original.as_ref().unwrap_or(entry);
        let Some(event) = source.event() else {
            continue;
        };
        let mut conflict = |kind| found.push((kind, source.lane, source.seq));
        match event {
            Event::Sale(SaleEvent::Suspended { ticket, open, .. }) => {
                suspended.insert((ticket, open.id));
            }
            Event::Sale(SaleEvent::Resumed { ticket, .. }) if !resumed.insert(ticket.clone()) => {
                conflict(ExceptionKind::ResumedTwice);
            }
            Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                if original.is_none() {
                    journaled.entry(receipt.cart).or_default().push(entry);
                    credits.index_receipt(&receipt);
                    for _ in 0..accounts.add_sale(&receipt) {
                        conflict(ExceptionKind::ReturnedTwice);
                    }
                    if salvaged.iter().any(|it| is_same_sale(it, &receipt)) {
                        continue;
                    }
                }

                for _ in 0..accounts.add_returns(&receipt) {
                    conflict(ExceptionKind::ReturnedTwice);
                }
                let is_lost = |it: &Tender| matches!(it, Tender::Account { customer, .. } if credits.is_erased(customer));
                if receipt.tenders.iter().any(is_lost) {
                    conflict(ExceptionKind::AccountErased);
                }
                credits.apply_receipt(&receipt);
                for (kind, number) in single_use_numbers(&receipt) {
                    if !used.insert(number) {
                        conflict(kind);
                    }
                }
            }
            Event::Card(model::CardEvent::GiftCardReclaimed { number, amount, .. }) => {
                credits.reclaim(&number, amount.minor())
            }
            Event::Customer(CustomerEvent::CustomerErased { customer, .. }) => {
                if credits.is_debtor(&customer) {
                    conflict(ExceptionKind::AccountErased);
                }
                credits.erase(&customer);
            }
            _ => {}
        }
    }
    (found, credits)
}

/// Returns a receipt's single-use coupons and vouchers, in the order the ledger records them.
fn single_use_numbers(receipt: &Receipt) -> Vec<(ExceptionKind, String)> {
    let coupons = receipt
        .detail
        .coupons_used
        .iter()
        .filter_map(|c| Some((ExceptionKind::CouponUsedTwice, c.single_use_id()?)));
    let vouchers = receipt.tenders.iter().filter_map(|tender| {
        let key = format!("voucher {}", tender.voucher()?.expose());
        Some((ExceptionKind::VoucherUsedTwice, key))
    });
    coupons.chain(vouchers).collect()
}
