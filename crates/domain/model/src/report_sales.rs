//! The amounts of X and Z reports, which are sums of postings. All amounts are in minor units.

use crate::accumulate::Accumulate;
use crate::totals::add_to;
use crate::{Account, Posting, Sum, Sums, Tally};

/// Adds to a named amount without counting a transaction.
fn increase_named(sums: &mut Sums, name: &str, amount: i64) {
    match sums.get_mut(name) {
        Some(sum) => sum.amount.accumulate(&amount),
        None => drop(sums.insert(name.to_owned(), Sum { count: 0, amount })),
    }
}

impl Tally {
    /// Adds a posting to the rows that show its accounts. `is_new` is false if the posting only takes back a
    /// prepayment for a resumed sale, which is not a transaction of its own.
    pub(crate) fn add_posting(&mut self, posting: &Posting, is_new: bool) {
        let Posting { from, to, amount } = posting;
        let amount = *amount;
        let count = is_new.into();
        let add = |sum: &mut Sum| sum.merge(&Sum { count, amount });

        self.sales.add(from.class(), to.class(), amount);
        self.receipts.amount = self.sales.total;
        self.prepaid = self.sales.prepaid;

        match (from, to) {
            (Account::Sales(name) | Account::Returns(name) | Account::Voids(name), _) => {
                self.add_item_posting(name, posting);
            }
            _ if from.class().holds_payments() => {
                if let Some(kind) = to.class().tender_kind(&to.name()) {
                    add(self.tenders.entry(kind).or_default());
                }
            }
            (Account::GiftCard(_), Account::Checkout) => add(&mut self.gift_cards),
            (Account::Receivable(_), Account::Checkout) => add(&mut self.accounts_paid),
            (Account::Tips, _) => add(&mut self.tips),
            (Account::Surcharges, _) => add(&mut self.surcharges),
            (Account::Cash, Account::CardClearing(_)) => add(&mut self.cash_back),

            (Account::OverShort, _) => add(&mut self.over_short),

            (Account::GiftCard(_), Account::WriteOffs) => {
                self.unpaid_cards.amount.accumulate(&amount)
            }
            (_, Account::WriteOffs) => add(&mut self.unpaid_cards),
            _ => {}
        }
    }

    /// Adds a line's price after discounts, or one of its discounts.
    fn add_item_posting(&mut self, department: &str, Posting { from, to, amount }: &Posting) {
        match to {
            Account::Discounts { promotion, .. } if promotion.is_empty() => {}
            Account::Discounts { promotion, .. } => {
                increase_named(&mut self.promotions, promotion, *amount);
            }
            _ => {
                add_to(&mut self.departments, department, *amount);
                self.returned_lines += u64::from(matches!(from, Account::Returns(_)));
            }
        }
    }
}
