//! Baskets for a robot cashier to ring up.

use money::Money;

/// The items that a customer brings to the lane, and how the customer behaves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShoppingTrip {
    /// Must be unique among all baskets ever rung up on a lane. Used as the receipt's reference.
    pub id: String,
    pub customer: Option<String>,
    pub lines: Vec<TripLine>,
    pub behavior: ShopperBehavior,
}

/// A shopper's behavior beyond buying the items and paying cash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum ShopperBehavior {
    #[default]
    Plain,
    /// Decides not to buy the last item.
    ChangesMind,
    /// Has the sale suspended and resumes it at another lane.
    SuspendsSale,
    /// Pays with any available points and gift card, then a voucher, and the rest in cash.
    SplitsTender,
    /// Pays by card, or in cash if the card is declined.
    PaysByCard,
    /// Pays on account.
    PaysOnAccount,
    /// Finds that the last item's packaging is damaged and gets a discount.
    FindsDamage,
    /// Returns the first item immediately.
    ReturnsItem,
    /// Makes a bottle return for a purchased item that has a deposit.
    ReturnsBottles,
}

/// A line of a basket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TripLine {
    pub code: String,
    pub quantity: LineAmount,
    /// The line's total price, if known. Otherwise the lane's price is used.
    pub extended: Option<Money>,
}

impl TripLine {
    /// Returns the number of pieces, or `None` for a weighed item.
    pub fn pieces(&self) -> Option<u32> {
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

/// One scan, covering the pieces of a line that share a unit price.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TripScan {
    pub code: String,
    pub quantity: Option<String>,
    /// The unit price that the line must be sold at.
    pub unit_price: Option<Money>,
}

impl ShoppingTrip {
    /// Returns the scans for the basket, in order.
    pub fn scans(&self) -> Vec<TripScan> {
        self.lines.iter().flat_map(TripLine::scans).collect()
    }

    /// Returns the basket's total, or `None` unless every line has a known price.
    pub fn expected_total(&self) -> Option<Money> {
        let mut amounts = self.lines.iter().map(|line| line.extended);
        let first = amounts.next()??;
        amounts.try_fold(first, |sum, amount| Some(sum + amount?))
    }
}

impl TripLine {
    /// Converts the line to scans. If its total does not divide evenly by its pieces, it becomes two scans
    /// whose unit prices differ by one minor unit, so that the sum is exact.
    fn scans(&self) -> Vec<TripScan> {
        let scan = |quantity: Option<String>, unit_price| TripScan {
            code: self.code.clone(),
            quantity,
            unit_price,
        };
        match (&self.quantity, self.extended) {
            (LineAmount::Pieces(pieces), Some(extended)) => {
                let split = split(i64::from(*pieces), extended);
                let scans = split
                    .into_iter()
                    .map(|(pieces, unit_price)| scan(Some(pieces.to_string()), Some(unit_price)));
                scans.collect()
            }
            (LineAmount::Pieces(pieces), None) => vec![scan(Some(pieces.to_string()), None)],
            (LineAmount::Weighed(kilograms), _) => vec![scan(Some(kilograms.clone()), None)],
            (LineAmount::InBarcode, _) => vec![scan(None, None)],
        }
    }
}

/// Splits `extended` into (pieces, unit price) pairs that sum to it exactly. `pieces` must be positive.
fn split(pieces: i64, extended: Money) -> Vec<(i64, Money)> {
    let currency = extended.currency();
    let low = extended.minor().div_euclid(pieces);
    let rest = extended.minor().rem_euclid(pieces);
    [(pieces - rest, low), (rest, low + 1)]
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, minor)| (count, Money::from_minor(minor, currency)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use money::Currency;

    fn check_split(pieces: u32, extended: &str, expected: &[(&str, &str)]) {
        let extended = Money::parse(extended, Currency::USD).unwrap();
        let line = TripLine {
            code: "1".to_owned(),
            quantity: LineAmount::Pieces(pieces),
            extended: Some(extended),
        };
        let scans = line.scans();
        let shown: Vec<(String, String)> = scans
            .iter()
            .map(|scan| {
                let price = scan.unit_price.map(|price| price.to_string());
                (scan.quantity.clone().unwrap(), price.unwrap())
            })
            .collect();
        let shown: Vec<(&str, &str)> = shown
            .iter()
            .map(|(a, b)| (a.as_str(), b.as_str()))
            .collect();
        assert_eq!(shown, expected);
        let sum = split(i64::from(pieces), extended)
            .into_iter()
            .fold(Money::zero(Currency::USD), |sum, (n, price)| {
                sum + price.times(n)
            });
        assert_eq!(sum, extended);
    }

    #[test]
    fn splitting_a_line_preserves_its_total() {
        check_split(1, "3.77", &[("1", "3.77")]);
        check_split(2, "7.38", &[("2", "3.69")]);
        check_split(3, "10.00", &[("2", "3.33"), ("1", "3.34")]);
        check_split(3, "0.02", &[("1", "0.00"), ("2", "0.01")]);
        check_split(54, "20.00", &[("52", "0.37"), ("2", "0.38")]);
        check_split(4, "0.00", &[("4", "0.00")]);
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
                id: "b".to_owned(),
                customer: None,
                lines: lines.iter().map(|extended| line(*extended)).collect(),
                behavior: ShopperBehavior::Plain,
            };
            assert_eq!(basket.expected_total().map(Money::minor), expected);
        };
        check(&[Some(738), Some(399)], Some(1137));
        check(&[Some(738), None], None);
        check(&[None, Some(738)], None);
        check(&[], None);
    }
}
