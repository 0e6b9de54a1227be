//! Baskets for a robot cashier to ring up.

use money::Money;

/// The items that a customer brings to the lane, and how the customer behaves.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ShoppingTrip {
    /// The basket's id, which is used as the receipt's reference. It must be unique among all baskets ever
    /// rung up on a lane.
    pub id: String,
    pub customer: Option<String>,
    pub lines: Vec<TripLine>,
    pub behavior: ShopperBehavior,
}

/// What a shopper does other than simply buying the items and paying cash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum ShopperBehavior {
    #[default]
    Plain,
    /// Decides not to buy the last item.
    ChangesMind,
    /// Asks the cashier to suspend the sale, and then resumes it at another lane.
    SuspendsSale,
    /// Pays with points and a gift card if available, then with a voucher, and pays the rest in cash.
    SplitsTender,
    /// Pays by card, or in cash if the card is declined.
    PaysByCard,
    /// Pays on account.
    PaysOnAccount,
    /// Finds that the last item's packaging is damaged, and gets a discount on that item.
    FindsDamage,
    /// Returns the first item immediately.
    ReturnsItem,
    /// Returns the empty bottle from one of the purchased items to get the deposit back.
    ReturnsBottles,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TripLine {
    pub code: String,
    pub quantity: LineAmount,
    /// The line's total price, if known. Otherwise the lane's price is used.
    pub extended: Option<Money>,
}

impl TripLine {
    /// Returns the number of pieces, or `None` for a weighed item.
    pub fn piece_count(&self) -> Option<u32> {
        match &self.quantity {
            LineAmount::Pieces(pieces) => Some(*pieces),
            LineAmount::Weighed(_) | LineAmount::InBarcode => None,
        }
    }
}

/// The quantity of a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LineAmount {
    /// A number of pieces, at least one.
    Pieces(u32),
    /// A weight in kilograms as a scale reports it, such as `0.455`.
    Weighed(String),
    /// The quantity is encoded in the barcode.
    InBarcode,
}

/// A single scan. It covers all pieces on a line that have the same unit price.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TripScan {
    pub code: String,
    pub quantity: Option<String>,
    /// The required unit price for this scan, if any.
    pub unit_price: Option<Money>,
}

impl ShoppingTrip {
    /// Returns the scans for the basket, in order.
    pub fn scans(&self) -> Vec<TripScan> {
        self.lines.iter().flat_map(TripLine::scans).collect()
    }

    /// Returns the basket's total, or `None` if any line's price is unknown.
    pub fn expected_total(&self) -> Option<Money> {
        let mut amounts = self.lines.iter().map(|line| line.extended);
        let first = amounts.next()??;
        amounts.try_fold(first, |sum, amount| Some(sum + amount?))
    }
}

impl TripLine {
    /// Converts the line to scans. If the total is not divisible by the number of pieces, the line becomes
    /// two scans. Their unit prices differ by one minor unit, so that they add up to the exact total.
    fn scans(&self) -> Vec<TripScan> {
        let scan = |quantity: Option<String>, unit_price| TripScan {
            code: self.code.clone(),
            quantity,
            unit_price,
        };
        match (&self.quantity, self.extended) {
            (LineAmount::Pieces(pieces), Some(extended)) => split(i64::from(*pieces), extended)
                .map(|(pieces, unit_price)| scan(Some(pieces.to_string()), Some(unit_price)))
                .collect(),
            (LineAmount::Pieces(pieces), None) => vec![scan(Some(pieces.to_string()), None)],
            (LineAmount::Weighed(kilograms), _) => vec![scan(Some(kilograms.clone()), None)],
            (LineAmount::InBarcode, _) => vec![scan(None, None)],
        }
    }
}

/// Splits the line total `extended` into (pieces, unit price) pairs that add up to exactly that total.
/// `pieces` must be positive.
fn split(pieces: i64, extended: Money) -> impl Iterator<Item = (i64, Money)> {
    let currency = extended.currency();
    let low = extended.minor().div_euclid(pieces);
    let rest = extended.minor().rem_euclid(pieces);
    [(pieces - rest, low), (rest, low + 1)]
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(move |(count, minor)| (count, Money::from_minor(minor, currency)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use money::Currency;

    fn check_split(pieces: u32, extended: &str, expected: &[&str]) {
        let extended = Money::parse(extended, Currency::USD).unwrap();
        let line = TripLine {
            code: "1".to_owned(),
            quantity: LineAmount::Pieces(pieces),
            extended: Some(extended),
        };
        let show =
            |scan: TripScan| format!("{} x {}", scan.quantity.unwrap(), scan.unit_price.unwrap());
        let shown = Vec::from_iter(line.scans().into_iter().map(show));
        assert_eq!(shown, expected);
        let sum = split(i64::from(pieces), extended)
            .fold(Money::zero(Currency::USD), |sum, (n, price)| {
                sum + price.times(n)
            });
        assert_eq!(sum, extended);
    }

    #[test]
    fn splitting_a_line_preserves_its_total() {
        check_split(1, "3.77", &["1 x 3.77"]);
        check_split(2, "7.38", &["2 x 3.69"]);
        check_split(3, "10.00", &["2 x 3.33", "1 x 3.34"]);
        check_split(3, "0.02", &["1 x 0.00", "2 x 0.01"]);
        check_split(54, "20.00", &["52 x 0.37", "2 x 0.38"]);
        check_split(4, "0.00", &["4 x 0.00"]);
    }

    #[test]
    fn the_total_is_known_only_if_every_line_has_a_price() {
        let line = |extended: Option<i64>| TripLine {
            code: "1".to_owned(),
            quantity: LineAmount::Pieces(2),
            extended: extended.map(|minor| Money::from_minor(minor, Currency::USD)),
        };
        let check = |lines: &[Option<i64>], expected: Option<i64>| {
            let basket = ShoppingTrip {
                lines: lines.iter().map(|extended| line(*extended)).collect(),
                ..ShoppingTrip::default()
            };
            assert_eq!(basket.expected_total().map(Money::minor), expected);
        };
        check(&[Some(738), Some(399)], Some(1137));
        check(&[Some(738), None], None);
        check(&[None, Some(738)], None);
        check(&[], None);
    }
}
