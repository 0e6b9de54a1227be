//! The amounts of X and Z reports, which are sums of postings. All amounts are in minor units.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::totals::add_to;
use crate::{Account, Posting, Sum, Sums, Tally};

/// Totals for returned or voided items, at their original sale prices. Amounts are positive.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ReturnTotals {
    /// For returns, the number of lines returned. For voids, the number of receipts voided.
    pub count: u64,
    /// The amount before discounts.
    pub gross: i64,
    /// The discounts originally applied.
    pub discount: i64,
}

impl ReturnTotals {
    pub(crate) fn add(&mut self, count: u64, gross: i64, discount: i64) {
        self.count = self.count.saturating_add(count);
        self.gross = self.gross.saturating_add(gross);
        self.discount = self.discount.saturating_add(discount);
    }

    pub(crate) fn merge(&mut self, other: &ReturnTotals) {
        self.add(other.count, other.gross, other.discount);
    }

    /// Returns the refunded amount, excluding deposits and added tax.
    fn net(&self) -> Sum {
        Sum {
            count: self.count,
            amount: self.gross.saturating_sub(self.discount),
        }
    }
}

/// Sales totals, in the order in which they appear on a report. Net sales are gross sales minus discounts,
/// returns and voids.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Sales {
    /// Items sold, before discounts.
    pub gross: i64,
    /// Discounts on the items sold.
    pub discounts: i64,
    /// Refunds for returned items.
    pub returns: Sum,
    /// Refunds for voided receipts.
    pub voids: Sum,
    pub net: i64,
    /// Gift cards sold. These are a liability of the store and do not count as sales.
    pub gift_cards: Sum,
    /// Payments on customer accounts. These do not count as sales.
    pub accounts_paid: Sum,
}

fn increase(total: &mut i64, amount: i64) {
    *total = total.saturating_add(amount);
}

/// Adds to a named amount without counting a transaction.
fn increase_named(sums: &mut Sums, name: &str, amount: i64) {
    match sums.get_mut(name) {
        Some(sum) => increase(&mut sum.amount, amount),
        None => drop(sums.insert(name.to_owned(), Sum { count: 0, amount })),
    }
}

impl Tally {
    /// Adds a posting to the rows that show its accounts. `is_new` is false if the posting only takes back a
    /// prepayment for a resumed sale, which is not a transaction of its own.
    pub(crate) fn add_posting(&mut self, posting: &Posting, is_new: bool) {
        let Posting { from, to, amount } = posting;
        let amount = *amount;
        let add = |sum: &mut Sum| sum.merge(&Sum::of(u64::from(is_new), amount));
        for (account, debit) in posting.debits() {
            if let Account::Prepaid(_) | Account::TakenOver = account {
                increase(&mut self.prepaid, debit.saturating_neg());
            }
        }
        if *to == Account::Checkout {
            increase(&mut self.receipts.amount, amount);
        }
        match (from, to) {
            (Account::Sales(name) | Account::Returns(name) | Account::Voids(name), _) => {
                self.add_item_posting(name, posting);
            }
            (Account::Checkout | Account::Prepaid(_) | Account::TakenOver, _) => {
                let name = to.name();
                match to.class().tender_kind(&name) {
                    Some(kind) if is_new => add_to(&mut self.tenders, kind, amount),
                    Some(kind) => increase_named(&mut self.tenders, kind, amount),
                    None => {}
                }
            }
            (Account::GiftCard(_), Account::Checkout) => add(&mut self.gift_cards),
            (Account::Receivable(_), Account::Checkout) => add(&mut self.accounts_paid),
            (Account::BottleDeposits, _) => increase(&mut self.deposits.amount, amount),
            (Account::Tax(_), _) => increase(&mut self.tax_added, amount),
            (Account::TaxIncluded, _) => {
                increase(&mut self.tax_added, amount);
                increase(&mut self.tax_included, amount.saturating_neg());
            }
            (Account::Tips, _) => add(&mut self.tips),
            (Account::Surcharges, _) => add(&mut self.surcharges),
            (Account::Cash, Account::CardClearing(_)) => add(&mut self.cash_back),
            (Account::ChangeFund, _) => add(&mut self.floats),
            (Account::PaidIn, _) => add(&mut self.paid_in),
            (Account::OverShort, _) => add(&mut self.over_short),
            (_, Account::PaidOut) => add(&mut self.paid_out),
            (_, Account::Safe) => add(&mut self.drops),
            (_, Account::WriteOffs) => add(&mut self.unpaid_cards),
            _ => {}
        }
    }

    /// Adds a line's price after discounts, or one of its discounts.
    fn add_item_posting(&mut self, department: &str, Posting { from, to, amount }: &Posting) {
        increase(&mut self.gross.amount, *amount);
        let (lines, discount) = if let Account::Discounts { promotion, .. } = to {
            increase(&mut self.discount.amount, *amount);
            if !promotion.is_empty() {
                increase_named(&mut self.promotions, promotion, *amount);
            }
            (0, amount.saturating_neg())
        } else {
            add_to(&mut self.departments, department, *amount);
            (1, 0)
        };
        match from {
            Account::Returns(_) => self.returns.add(lines, amount.saturating_neg(), discount),
            Account::Voids(_) => self.voids.add(0, amount.saturating_neg(), discount),
            _ => {}
        }
    }

    pub fn sales(&self) -> Sales {
        let returns = &self.returns;
        let voids = &self.voids;
        let sum = |amounts: [i64; 3]| amounts.into_iter().fold(0, i64::saturating_add);
        Sales {
            gross: sum([self.gross.amount, returns.gross, voids.gross]),
            discounts: sum([self.discount.amount, returns.discount, voids.discount]),
            returns: returns.net(),
            voids: voids.net(),
            net: self.gross.amount.saturating_sub(self.discount.amount),
            gift_cards: self.gift_cards,
            accounts_paid: self.accounts_paid,
        }
    }
}
