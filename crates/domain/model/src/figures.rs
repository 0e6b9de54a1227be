//! The one definition of each sales figure. See `node/docs/concepts/figures.md`.
//!
//! Every figure is a sum of postings, so the figures of lines, receipts, lanes, days and stores add up in any order.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::accumulate::{Accumulate, accumulate_fields};
use crate::{AccountClass, Posting};

/// Sales figures, in minor units. Only `tax` and `total` include any tax.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Figures {
    /// The number of receipts, including refunds and voids.
    pub receipts: u64,
    /// Items sold, before discounts.
    pub gross: i64,
    /// Discounts on the items sold.
    pub discounts: i64,
    /// Returned items after their discounts, as a positive amount.
    pub returns: i64,
    /// The items on voided receipts after their discounts, as a positive amount.
    pub voids: i64,
    /// `gross - discounts - returns - voids`.
    pub net: i64,
    /// The part of `net` on which tax was charged.
    pub taxable: i64,
    /// The rest of `net`.
    pub exempt: i64,
    /// The tax collected, whether it was added to prices or included in them.
    pub tax: i64,
    /// Bottle deposits.
    pub deposits: i64,
    /// Gift cards sold. These do not count as sales.
    pub gift_cards: i64,
    /// Payments on customer accounts. These do not count as sales.
    pub accounts_paid: i64,
    /// The total of all receipts: `net + tax + deposits + gift_cards + accounts_paid`.
    pub total: i64,
    /// Tips. They are in neither `total` nor the tenders.
    pub tips: i64,
    /// The change in the amount owed to customers for sales that are not complete, such as orders.
    pub prepaid: i64,
}

accumulate_fields! {
    Figures::merge: receipts, gross, discounts, returns, voids, net, taxable, exempt, tax, deposits,
    gift_cards, accounts_paid, total, tips, prepaid
}

impl Figures {
    /// Returns the sums of some postings. The caller counts the receipts.
    pub fn of(postings: &[Posting]) -> Figures {
        let mut figures = Figures::default();
        for Posting { from, to, amount } in postings {
            figures.add(from.class(), to.class(), *amount);
        }
        figures
    }

    /// Adds a posting, or the sum of several postings between the same classes of accounts.
    pub fn add(&mut self, from: AccountClass, to: AccountClass, amount: i64) {
        use AccountClass as C;
        let negated = amount.saturating_neg();

        match (from, to) {
            (C::Sales, C::Discounts) => {
                self.gross.accumulate(&amount);
                self.discounts.accumulate(&amount);
            }
            (C::Sales, _) => self.gross.accumulate(&amount),
            (C::Returns, C::Checkout) => self.returns.accumulate(&negated),
            (C::Voids, C::Checkout) => self.voids.accumulate(&negated),
            (_, C::TaxableSales) => {
                self.taxable.accumulate(&amount);
                self.exempt.accumulate(&negated);
            }
            (C::Tax, _) => self.tax.accumulate(&amount),
            (C::BottleDeposits, _) => self.deposits.accumulate(&amount),
            (C::GiftCard, C::Checkout) => self.gift_cards.accumulate(&amount),
            (C::Receivable, C::Checkout) => self.accounts_paid.accumulate(&amount),
            (C::Tips, _) => self.tips.accumulate(&amount),
            _ => {}
        }

        if let (C::Sales | C::Returns | C::Voids, C::Checkout) = (from, to) {
            self.net.accumulate(&amount);
            self.exempt.accumulate(&amount);
        }
        if to == C::Checkout {
            self.total.accumulate(&amount);
        }
        for (class, credit) in [(from, amount), (to, negated)] {
            if let C::Prepaid | C::TakenOver = class {
                self.prepaid.accumulate(&credit);
            }
        }
    }

    /// Returns the average sale: net sales per receipt, rounded half up.
    pub fn average(&self) -> i64 {
        let count = i128::from(self.receipts.max(1));
        let minor = (2 * i128::from(self.net) + count).div_euclid(2 * count);
        minor.try_into().unwrap_or(self.net)
    }
}
