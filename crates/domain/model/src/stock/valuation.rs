//! Values an item's movements at the moving average cost. This is the only arithmetic of costs.
//!
//! Events record quantities and the costs that people have entered, but no values. The ledger and the reports each keep
//! an item's movements in the order in which they happened, and call [`revalue`] from the first one that has changed.
//! A value therefore does not depend on the order of arrival, and a correction reaches everything that followed it.
//! See `node/docs/owners/stock.md`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use catalog::ItemId;
use money::{UnitCost, pro_rata};
use serde::{Deserialize, Serialize};

use crate::{BusinessDay, StockDayTotals, StockValue, is_default};

/// Identifies a sold line among the sales of one item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SaleKey(u32);

impl SaleKey {
    /// Hashes a receipt's number, a line's number and the position among the line's movements, with 32-bit FNV-1a.
    pub fn new(receipt: &str, line: u32, part: usize) -> SaleKey {
        let bytes = format!("{receipt}/{line}/{part}").into_bytes();
        SaleKey(bytes.into_iter().fold(0x811c_9dc5, |hash, byte| {
            (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193)
        }))
    }
}

/// The reason for a movement. Movements at the same moment are valued in this order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum CostCause {
    /// A supplier's new price, which moves nothing.
    Price,
    /// The first count of an item that was never received.
    Opening,
    Sale(SaleKey),
    /// A customer's return, with its sale if this store made it. One that is not restocked has no quantity.
    Return(Option<SaleKey>),
    Delivery,
    SupplierReturn,
    /// A supplier's credit for this negative quantity, which has already left stock. The movement itself has none.
    SupplierCredit(i64),
    /// An adjustment, the variance of a count, or the difference between a shipment and what arrived.
    Shrinkage,
    TransferIn,
    /// A shipment, with the number of its transfer.
    TransferOut(String),
    /// The stock leaves for the item that has replaced this one.
    MergedInto(ItemId),
    /// The stock of a replaced item arrives.
    Merged,
}

impl CostCause {
    /// Returns whether an item's stock is tracked from such a movement on.
    pub fn starts_tracking(&self) -> bool {
        !matches!(
            self,
            CostCause::Price
                | CostCause::Sale(_)
                | CostCause::Return(_)
                | CostCause::SupplierCredit(_)
        )
    }
}

/// One movement of an item.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CostEntry {
    pub day: BusinessDay,
    pub cause: CostCause,
    /// The change in thousandths of the item's unit. A movement that was undone or replaced stays, with 0.
    pub milli: i64,
    /// The cost that was entered, or that came with the units from elsewhere.
    #[serde(default, skip_serializing_if = "is_default")]
    pub cost: Option<UnitCost>,
    /// `None` until [`revalue`] has seen the movement.
    pub worth: Option<Worth>,
}

/// The value of a movement, in minor units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Worth {
    /// The change in the value of the stock, or `None` if the units have no cost.
    pub minor: Option<i64>,
    /// The value that the movement adds to opening stock, by giving units their first cost.
    #[serde(skip_serializing_if = "is_default")]
    pub opening: i64,
    /// The cost at which the units go on to another store or item.
    #[serde(skip_serializing_if = "is_default")]
    pub passed_on: Option<UnitCost>,
    /// Whether the movement precedes the tracking of its item, and so leaves the stock unchanged.
    #[serde(skip_serializing_if = "is_default")]
    pub is_untracked: bool,
    /// Whether this is a return whose sale was found.
    #[serde(skip_serializing_if = "is_default")]
    pub is_matched: bool,
}

impl CostEntry {
    pub fn new(
        day: BusinessDay,
        cause: CostCause,
        milli: i64,
        cost: Option<UnitCost>,
    ) -> CostEntry {
        CostEntry {
            day,
            cause,
            milli,
            cost,
            worth: None,
        }
    }

    /// Makes this a movement that never happened.
    pub fn cancel(&mut self) {
        self.milli = 0;
        self.cost = None;
    }

    /// Returns the value of the units as a supplier or another store is charged or credited for them.
    pub fn billed_minor(&self) -> Option<i64> {
        let worth = self.worth?;
        let (agreed, milli) = match self.cause {
            CostCause::SupplierReturn => (self.cost, self.milli),
            CostCause::SupplierCredit(milli) => (self.cost, milli),
            _ => (worth.passed_on, self.milli),
        };
        agreed.map(|cost| cost.value_minor(milli)).or(worth.minor)
    }

    /// Returns what the movement adds to the totals of its day.
    pub fn totals(&self) -> StockDayTotals {
        let mut totals = StockDayTotals::default();
        let Some(worth) = self.worth else {
            return totals;
        };

        let minor = worth.minor.unwrap_or(0);
        let billed = self.billed_minor().unwrap_or(0);
        totals.opening = worth.opening;
        // A credit can differ from the value that leaves: the last units take all of it, and lost ones take none.
        totals.shrinkage = billed.saturating_sub(minor);

        match self.cause {
            CostCause::Price => {}
            CostCause::Opening => totals.opening = worth.opening.saturating_add(minor),
            CostCause::Sale(_) | CostCause::Return(_) => {
                totals.cost_of_sales = minor.saturating_neg();
                totals.uncosted_lines = u64::from(worth.minor.is_none() && self.milli != 0);
                if worth.is_untracked {
                    totals.untracked = totals.cost_of_sales;
                }
            }
            CostCause::Delivery | CostCause::SupplierReturn | CostCause::SupplierCredit(_) => {
                totals.received = billed
            }
            CostCause::TransferIn => totals.transferred_in = minor,
            CostCause::TransferOut(_) => totals.transferred_out = billed.saturating_neg(),
            CostCause::Shrinkage | CostCause::MergedInto(_) | CostCause::Merged => {
                totals.shrinkage = minor.saturating_neg();
            }
        }
        totals
    }
}

/// An item's stock between two movements.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Valuation {
    pub stock: StockValue,
    pub is_tracked: bool,
    /// The average cost at which a loss has emptied the shelf. Units that turn up again have that cost.
    #[serde(default, skip_serializing_if = "is_default")]
    pub lost: Option<UnitCost>,
}

impl Valuation {
    /// Returns whether [`revalue`] has to start earlier than here, given the `entries` that follow. It does if they may
    /// supply units that were missing by then, or if a new return's sale is not among them.
    pub fn is_too_late_for<'a>(&self, entries: impl IntoIterator<Item = &'a CostEntry>) -> bool {
        let mut sales = BTreeSet::new();
        entries.into_iter().any(|entry| match entry.cause {
            CostCause::Sale(key) => {
                sales.insert(key);
                false
            }
            CostCause::Price => false,
            CostCause::Return(Some(key)) if entry.worth.is_none() && !sales.contains(&key) => true,
            _ => self.stock.milli < 0,
        })
    }
}

/// A quantity in thousandths, and its value in minor units.
#[derive(Clone, Copy, Default)]
struct Units {
    milli: i64,
    minor: i64,
}

impl Units {
    /// Removes up to `milli` with their share of the value, and returns them.
    fn split_off(&mut self, milli: i64) -> Units {
        let milli = milli.min(self.milli).max(0);
        let minor = pro_rata(self.minor, milli, self.milli);
        self.milli -= milli;
        self.minor = self.minor.saturating_sub(minor);
        Units { milli, minor }
    }

    fn add(&mut self, more: Units) {
        self.milli = self.milli.saturating_add(more.milli);
        self.minor = self.minor.saturating_add(more.minor);
    }
}

/// The units that one movement has taken, and that have not come back.
#[derive(Clone, Copy, Default)]
struct Outflow {
    settled: Units,
    /// The units beyond the stock. They have the last cost until the stock that supplies them arrives.
    short: Units,
}

struct Valuer {
    now: Valuation,
    /// These have one element for each entry so far, including the current one.
    worths: Vec<Worth>,
    outflows: Vec<Outflow>,
    /// The entries that are still short, oldest first.
    waiting: VecDeque<usize>,
    sales: BTreeMap<SaleKey, usize>,
}

/// Values consecutive movements, up to an item's latest one. Returns the stock after each.
///
/// Check `opening` with [`Valuation::is_too_late_for`] first, unless it precedes all known movements.
pub fn revalue(opening: Valuation, entries: &mut [&mut CostEntry]) -> Vec<Valuation> {
    let mut valuer = Valuer {
        now: opening,
        worths: Vec::new(),
        outflows: Vec::new(),
        waiting: VecDeque::new(),
        sales: BTreeMap::new(),
    };

    let mut closings = Vec::new();
    let mut currency = opening.stock.cost.map(|cost| cost.currency);
    for entry in entries.iter() {
        valuer.value(entry);
        closings.push(valuer.now);
        currency = currency.or(valuer.now.stock.cost.map(|cost| cost.currency));
    }

    for (entry, mut worth) in entries.iter_mut().zip(valuer.worths) {
        if let CostCause::TransferOut(_) | CostCause::MergedInto(_) = entry.cause {
            let cost = |(minor, currency)| unit_cost(minor, entry.milli, currency);
            worth.passed_on = worth.minor.zip(currency).and_then(cost);
        }
        entry.worth = Some(worth);
    }
    closings
}

fn unit_cost(minor: i64, milli: i64, currency: money::Currency) -> Option<UnitCost> {
    let cost = UnitCost::per_unit(minor.saturating_abs(), milli.saturating_abs(), currency);
    (milli != 0 && cost.is_valid()).then_some(cost)
}

impl Valuer {
    fn value(&mut self, entry: &CostEntry) {
        let at = self.worths.len();
        self.now.is_tracked |= entry.cause.starts_tracking();
        self.outflows.push(Outflow::default());
        let opening = self.take_cost(entry);
        self.worths.push(Worth {
            opening,
            is_untracked: !self.now.is_tracked,
            ..Worth::default()
        });

        if let CostCause::Sale(key) = entry.cause {
            self.sales.insert(key, at);
        }

        let milli = entry.milli;
        let own = entry.cost.map(|cost| cost.value_minor(milli));
        let at_last_cost = self.now.stock.cost.map(|cost| cost.value_minor(milli));
        self.worths[at].minor = match entry.cause {
            CostCause::Price | CostCause::SupplierCredit(_) => None,
            CostCause::Return(Some(key)) if let Some(minor) = self.take_back(key, entry) => minor,
            _ if !self.now.is_tracked => {
                let minor = own.or(at_last_cost);
                self.outflows[at].settled = Units {
                    milli: milli.saturating_neg(),
                    minor: minor.unwrap_or(0).saturating_neg(),
                };
                minor
            }
            _ if milli < 0 => self.take_out(entry),
            CostCause::Opening => self.put_in(milli, None),
            CostCause::Delivery => self.put_in(milli, at_last_cost),
            CostCause::TransferIn | CostCause::Merged if own.is_none() => {
                self.put_in_uncosted(milli)
            }
            _ => self.put_in(milli, own),
        };
        self.now.lost.take_if(|_| self.now.stock.milli > 0);
    }

    /// Updates the last cost, and returns the value that this gives to stock without one.
    fn take_cost(&mut self, entry: &CostEntry) -> i64 {
        use CostCause::{Delivery, Opening, Price, TransferIn};

        let stock = &mut self.now.stock;
        let is_latest = matches!(entry.cause, Price | Opening | Delivery | TransferIn);
        let Some(cost) = entry.cost.filter(|_| is_latest || stock.cost.is_none()) else {
            return 0;
        };

        if entry.cause == Price && stock.cost.is_some() && failpoints::is("new-price-revalues") {
            stock.minor = cost.value_minor(stock.milli);
        }
        stock.set_cost(cost)
    }

    /// Removes units at their own cost or the average. The last ones take all of the value that is left.
    fn take_out(&mut self, entry: &CostEntry) -> Option<i64> {
        let at = self.worths.len() - 1;
        let stock = &mut self.now.stock;
        let wanted = entry.milli.saturating_neg();

        let mut on_hand = Units {
            milli: stock.milli,
            minor: stock.minor,
        };
        let mut settled = on_hand.split_off(wanted);
        let cost = match entry.cause {
            CostCause::Opening => None,
            // The receiver gets a cost per unit, from which it has to arrive at the same value.
            CostCause::TransferOut(_) | CostCause::MergedInto(_) => stock
                .cost
                .and_then(|last| unit_cost(settled.minor, settled.milli, last.currency)),
            _ => entry.cost,
        };
        if let Some(cost) = cost.filter(|_| on_hand.milli > 0) {
            settled.minor = cost.value_minor(wanted).min(stock.minor);
        }

        if entry.cause == CostCause::Shrinkage && settled.milli > 0 && on_hand.milli == 0 {
            self.now.lost = stock
                .cost
                .and_then(|last| unit_cost(settled.minor, settled.milli, last.currency));
        }

        let milli = wanted - settled.milli;
        let minor = stock.cost.map_or(0, |cost| cost.value_minor(milli));
        self.outflows[at] = Outflow {
            settled,
            short: Units { milli, minor },
        };
        if milli > 0 {
            self.waiting.push_back(at);
        }

        let change = settled.minor.saturating_add(minor).saturating_neg();
        stock.add(entry.milli, change);
        stock.cost.map(|_| change)
    }

    /// Adds units that are worth `minor`, or else the average, and returns their value. They first supply the
    /// movements that are short, which get their real cost if there is one.
    fn put_in(&mut self, milli: i64, minor: Option<i64>) -> Option<i64> {
        let stock = &mut self.now.stock;
        let mut left = Units {
            milli,
            minor: minor.unwrap_or(0),
        };
        let mut supplied_minor = 0_i64;

        while left.milli > 0
            && let Some(&at) = self.waiting.front()
        {
            let outflow = &mut self.outflows[at];
            let estimate = outflow.short.split_off(left.milli);
            let mut real = left.split_off(estimate.milli);
            if minor.is_none() || failpoints::is("late-delivery-keeps-estimate") {
                real = estimate;
            }

            if minor.is_some() && real.milli > 0 {
                let booked = self.worths[at].minor.get_or_insert(0);
                *booked = booked
                    .saturating_add(estimate.minor)
                    .saturating_sub(real.minor);
            }
            outflow.settled.add(real);
            stock.add(estimate.milli, estimate.minor);
            supplied_minor = supplied_minor.saturating_add(real.minor);

            if outflow.short.milli == 0 {
                self.waiting.pop_front();
            }
        }

        if minor.is_none() {
            let found = self.now.lost.map(|cost| cost.value_minor(left.milli));
            left.minor = found.or(stock.value_of(left.milli)).unwrap_or(0);
        }
        stock.add(left.milli, left.minor);
        stock
            .cost
            .map(|_| supplied_minor.saturating_add(left.minor))
    }

    /// Adds units that never had a cost. They get the average as opening stock, because nothing was charged for them.
    fn put_in_uncosted(&mut self, milli: i64) -> Option<i64> {
        let minor = self.put_in(milli, None).unwrap_or(0);
        let worth = self.worths.last_mut()?;
        worth.opening = worth.opening.saturating_add(minor);
        None
    }

    /// Takes returned units back at the cost of their sale, and returns their value. Returns `None` if the sale is
    /// unknown.
    fn take_back(&mut self, key: SaleKey, entry: &CostEntry) -> Option<Option<i64>> {
        if failpoints::is("return-restocked-at-todays-cost") {
            return None;
        }

        let (short, minor) = match self.sales.get(&key) {
            Some(&sale) => {
                let outflow = &mut self.outflows[sale];
                let short = outflow.short.split_off(entry.milli);
                let settled = outflow.settled.split_off(entry.milli - short.milli);
                (short, self.worths[sale].minor.map(|_| settled.minor))
            }
            // The sale precedes everything that has changed, so the return keeps its value.
            None => (
                Units::default(),
                entry.worth.filter(|it| it.is_matched)?.minor,
            ),
        };
        self.worths.last_mut()?.is_matched = true;

        if self.now.is_tracked {
            self.now.stock.add(short.milli, short.minor);
            let rest = entry.milli - short.milli;
            match minor {
                Some(_) => self.put_in(rest, minor),
                None => self.put_in_uncosted(rest),
            };
        }
        Some(minor.map(|minor| minor.saturating_add(short.minor)))
    }
}
