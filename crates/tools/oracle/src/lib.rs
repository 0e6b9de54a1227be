//! A test oracle for the books: a bookkeeper who watches a store and works out every figure by hand.
//!
//! The [`Bookkeeper`] is told only what physically happened, in the order in which it happened. It has no
//! dependencies, so it shares no arithmetic with the code that it judges.
//!
//! Amounts are in minor units, quantities in thousandths of a unit, and business days are ISO dates.

mod cards;
mod cash;
mod sales;
mod shelf;
mod stock;

use std::collections::BTreeMap;

pub use cash::Place;
pub use sales::{Line, Origin, Payment, Receipt, Tax};
pub use shelf::UnitCost;
pub use stock::DeliveryId;

/// The failpoints that a comparison with the bookkeeper must catch.
pub const BUGS: [&str; 14] = [
    "undo-keeps-cost",
    "correction-ignored",
    "late-delivery-keeps-estimate",
    "new-price-revalues",
    "net-sales-include-vat",
    "ebt-sales-in-no-row",
    "float-never-returns",
    "count-takes-clock-day",
    "return-restocked-at-todays-cost",
    "float-from-safe-is-over",
    "paid-tips-stay-payable",
    "late-count-takes-next-day",
    "safe-follows-log-order",
    "recount-counted-twice",
];

/// A figure on a report, or the change in a balance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Figure {
    /// The number of receipts, including refunds and voids.
    Receipts,
    /// The number of receipts with returned items.
    Refunds,
    VoidedReceipts,
    /// The amount that customers paid, without tips.
    Total,
    /// The quantity sold, less returns.
    Quantity,
    /// Items sold before discounts, without tax.
    Gross,
    Discounts,
    /// Discounts, less those on returned and voided items.
    NetDiscounts,
    Returns,
    Voids,
    Net,
    /// The part of net sales on which tax was charged.
    Taxable,
    Exempt,
    Tax,
    /// The cost of sales, including corrections.
    Cost,
    /// The net sales of the items whose cost was known.
    CostedNet,
    Tips,
    /// The amount tendered less change and refunds, without tips.
    Tendered,
    GiftCardsSold,
    /// Offline card payments without an answer from the bank.
    Pending,
    /// Those that the bank has declined, by the day of the payment.
    Lost,
    /// The same, by the day on which that became known.
    WrittenOff,

    /// The value of the stock.
    Inventory,
    /// The amount owed to suppliers for deliveries.
    Purchases,
    /// The part of the purchases that was entered as deliveries.
    Delivered,
    /// The value of the shipments to other stores, less that of those from them.
    Shipped,
    Shrinkage,
    /// The value of stock that was on the shelf before it was tracked or had a cost.
    OpeningStock,

    /// The cash in open drawers.
    Drawers,
    Safe,
    /// The cash that stays in closed drawers.
    ChangeFund,
    /// The cash that was taken to the bank, less that fetched from it.
    Bank,
    /// Positive if a drawer was over.
    OverShort,
    SafeOverShort,
    /// The cash that the safe held beyond the books on the day of its first count.
    OpeningCash,
    /// The cash that went from drawers to the safe or the bank before a count.
    Drops,
    /// The cash that came from there into open drawers.
    Loans,
    /// The cash that went to the safe at a drawer's count.
    Removed,
    /// The cash that came into drawers from elsewhere.
    PaidIn,
    PaidOut,
    TipsPaid,
    /// These three include the cash that went through the safe.
    Income,
    Expenses,
    TipsSettled,
}

/// Where and when something happened, and who did it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct At {
    pub day: String,
    pub hour: u8,
    pub register: u32,
    pub cashier: String,
}

/// The things that a figure can be broken down by. A field is empty if it does not apply.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct About {
    pub receipt: String,
    pub item: String,
    pub department: String,
    pub tax: String,
    pub tender: String,
}

/// The amounts that one occurrence adds to the figures.
#[derive(Clone, Debug)]
pub struct Note {
    /// The position in [`Bookkeeper::notes`].
    pub number: usize,
    pub at: At,
    pub about: About,
    pub amounts: Vec<(Figure, i64)>,
}

/// The sum of some notes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sums(BTreeMap<Figure, i64>);

impl Sums {
    /// Returns the net sales per receipt, with halves rounded up.
    pub fn average_sale(&self) -> i64 {
        let receipts = self[Figure::Receipts].max(1);
        (2 * self[Figure::Net] + receipts).div_euclid(2 * receipts)
    }
}

impl std::ops::Index<Figure> for Sums {
    type Output = i64;

    fn index(&self, figure: Figure) -> &i64 {
        self.0.get(&figure).unwrap_or(&0)
    }
}

/// The books of one store.
#[derive(Clone, Debug, Default)]
pub struct Bookkeeper {
    notes: Vec<Note>,
    /// The part of each sold line that has not been returned, by receipt and line number.
    kept: BTreeMap<(String, u32), sales::Kept>,
    stock: stock::Stockroom,
    drawers: BTreeMap<u32, cash::Drawer>,
    /// The day on which the safe was first counted.
    safe_first_counted: Option<String>,
    /// The offline card payments, by receipt.
    offline: BTreeMap<String, cards::OfflinePayment>,
}

impl Bookkeeper {
    /// Returns everything that was noted, oldest first.
    pub fn notes(&self) -> &[Note] {
        &self.notes
    }

    /// Adds up the notes by a key. Notes without a key are left out.
    pub fn sums_by(&self, key: impl Fn(&Note) -> Option<String>) -> BTreeMap<String, Sums> {
        let mut all = BTreeMap::<String, Sums>::new();
        for note in &self.notes {
            let Some(key) = key(note) else {
                continue;
            };

            let Sums(sums) = all.entry(key).or_default();
            for (figure, amount) in &note.amounts {
                *sums.entry(*figure).or_default() += amount;
            }
        }
        all
    }

    /// Adds up the notes that `selects` accepts.
    pub fn sum(&self, selects: impl Fn(&Note) -> bool) -> Sums {
        let mut sums = self.sums_by(|note| selects(note).then(String::new));
        sums.remove("").unwrap_or_default()
    }

    /// Returns every figure of each business day.
    pub fn days(&self) -> BTreeMap<String, Sums> {
        self.sums_by(|note| Some(note.at.day.clone()))
    }

    fn note(&mut self, at: &At, about: About, amounts: &[(Figure, i64)]) {
        self.notes.push(Note {
            number: self.notes.len(),
            at: at.clone(),
            about,
            amounts: amounts.to_vec(),
        });
    }
}

/// Returns `amount * part / whole`, with halves rounded away from zero.
pub fn share(amount: i64, part: i64, whole: i64) -> i64 {
    let product = i128::from(amount) * i128::from(part) * i128::from(whole.signum());
    let whole = i128::from(whole.abs());

    let rounded = (2 * product.abs() + whole) / (2 * whole) * product.signum();
    i64::try_from(rounded).expect("the amounts of a store are small")
}
