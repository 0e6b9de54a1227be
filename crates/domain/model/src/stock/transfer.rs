//! Transfers of stock between the stores of a chain.
//!
//! A transfer is one numbered document with up to three steps. Only the sender can ship and only the receiver
//! can receive, so each store's copy converges by taking over the other store's step.

use std::collections::BTreeMap;

use catalog::{ItemCode, ItemId};
use money::{InvalidData, MILLI_MAX, Quantity, UnitCost};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{BusinessDay, CostCause, CostEntry, StoreId};

/// The maximum length of a transfer's number, and of its other texts, in bytes.
const NUMBER_BYTES_MAX: usize = 40;
const TEXT_BYTES_MAX: usize = 1024;

/// A store of the chain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ChainStore {
    pub store: StoreId,
    pub name: String,
}

/// An item's stock in another store, as that store last reported it to head office.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StockInStore {
    pub store: StoreId,
    pub name: String,
    /// The stock on hand, in thousandths of the item's unit.
    pub milli: i64,
    /// The age of the number, in seconds.
    pub age_s: u64,
}

/// A numbered document that moves stock from one store to another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StockTransfer {
    /// A number that is unique in the chain, such as `T-K7QF-1-0001`.
    pub number: String,
    pub from: ChainStore,
    pub to: ChainStore,
    /// The lines that the receiver or head office asked for. A store can also ship without a request.
    pub requested: Option<StockTransferStep>,
    /// The lines that were shipped, at the sender's cost. A shipment without lines declines the request.
    pub shipped: Option<StockTransferStep>,
    /// The lines that were received.
    pub received: Option<StockTransferStep>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StockTransferStep {
    /// The time in Unix milliseconds.
    pub at_ms: u64,
    pub lines: Vec<StockTransferLine>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StockTransferLine {
    pub item: ItemId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lot: Option<String>,
    pub quantity: Quantity,
    /// The sender's average cost, which follows its corrections. Only shipped lines have one, and only if the sender knew it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cost: Option<UnitCost>,
    /// The minimum age in years at which the sender sells the item. Only shipped lines have one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub age_min: Option<u8>,
    /// The item's barcodes at the sender, up to [`StockTransferLine::BARCODES_MAX`]. Only shipped lines have any, and a
    /// delivery note leaves them out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub barcodes: Vec<ItemCode>,
    /// The item's name at the sender, up to [`StockTransferLine::DESCRIPTION_CHARS_MAX`] characters. Only shipped lines
    /// have one, and a delivery note leaves it out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
}

impl StockTransferLine {
    pub const BARCODES_MAX: usize = 4;
    pub const DESCRIPTION_CHARS_MAX: usize = 60;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StockTransferStage {
    Requested,
    /// The items are in transit.
    Shipped,
    Received,
    /// The sender answered the request without shipping anything.
    Declined,
}

/// An item or lot whose received quantity differs from the shipped one. Both are in thousandths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StockTransferDifference<'a> {
    pub item: &'a ItemId,
    pub lot: Option<&'a str>,
    pub shipped_milli: i64,
    pub received_milli: i64,
}

/// A change that a transfer makes to a store's stock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransferMove<'a> {
    pub item: &'a ItemId,
    pub lot: Option<&'a str>,
    /// The change in thousandths of the item's unit.
    pub milli: i64,
    /// The sender's cost.
    pub cost: Option<UnitCost>,
    /// Whether this is a difference between the shipment and what arrived.
    pub is_difference: bool,
}

impl TransferMove<'_> {
    /// Returns this movement of the transfer `number` as it is valued.
    pub fn cost_entry(&self, number: &str, day: BusinessDay) -> CostEntry {
        let (cause, cost) = match self.milli {
            _ if self.is_difference => (CostCause::Shrinkage, self.cost),
            ..0 => (CostCause::TransferOut(number.to_owned()), None),
            _ => (CostCause::TransferIn, self.cost),
        };
        CostEntry::new(day, cause, self.milli, cost)
    }
}

fn lines_of(step: Option<&StockTransferStep>) -> &[StockTransferLine] {
    step.map_or(&[], |step| step.lines.as_slice())
}

impl StockTransfer {
    /// The maximum number of lines in each step.
    pub const LINES_MAX: usize = 200;

    /// Creates a transfer without any steps.
    pub fn new(number: String, from: ChainStore, to: ChainStore) -> StockTransfer {
        StockTransfer {
            number,
            from,
            to,
            requested: None,
            shipped: None,
            received: None,
        }
    }

    #[must_use]
    pub fn without_steps(&self) -> StockTransfer {
        StockTransfer::new(self.number.clone(), self.from.clone(), self.to.clone())
    }

    pub fn stage(&self) -> StockTransferStage {
        match (&self.shipped, &self.received) {
            (_, Some(_)) => StockTransferStage::Received,
            (Some(shipped), None) if shipped.lines.is_empty() => StockTransferStage::Declined,
            (Some(_), None) => StockTransferStage::Shipped,
            (None, None) => StockTransferStage::Requested,
        }
    }

    /// Returns whether one of the two stores still has to act.
    pub fn is_open(&self) -> bool {
        matches!(
            self.stage(),
            StockTransferStage::Requested | StockTransferStage::Shipped
        )
    }

    /// Returns the lines of the latest step.
    pub fn lines(&self) -> &[StockTransferLine] {
        let latest = self.received.as_ref().or(self.shipped.as_ref());
        lines_of(latest.or(self.requested.as_ref()))
    }

    pub fn shipped_lines(&self) -> &[StockTransferLine] {
        lines_of(self.shipped.as_ref())
    }

    /// Returns the other store, or `None` if `store` is not a party to the transfer.
    pub fn partner_of(&self, store: StoreId) -> Option<&ChainStore> {
        let partner = (self.from.store == store).then_some(&self.to);
        partner.or((self.to.store == store).then_some(&self.from))
    }

    /// Takes over the request and the step that the store `author` is responsible for. Returns whether
    /// anything changed. A copy between other stores is ignored.
    pub fn merge(&mut self, copy: &StockTransfer, author: StoreId) -> bool {
        if (self.from.store, self.to.store) != (copy.from.store, copy.to.store) {
            return false;
        }
        let mut is_changed = false;
        for (may_write, own, other) in [
            (
                self.requested.is_none(),
                &mut self.requested,
                &copy.requested,
            ),
            (author == copy.from.store, &mut self.shipped, &copy.shipped),
            (author == copy.to.store, &mut self.received, &copy.received),
        ] {
            if may_write && other.is_some() && own != other {
                own.clone_from(other);
                is_changed = true;
            }
        }
        is_changed
    }

    /// Takes over the costs of another copy's shipped lines.
    pub fn take_costs(&mut self, newer: &[StockTransferLine]) {
        let lines = self.shipped.iter_mut().flat_map(|step| &mut step.lines);
        for (line, newer) in lines
            .zip(newer)
            .filter(|(line, newer)| line.item == newer.item)
        {
            line.cost = newer.cost;
        }
    }

    /// Compares the received lines with the shipped ones. The result is empty until both are known.
    pub fn differences(&self) -> Vec<StockTransferDifference<'_>> {
        let (Some(shipped), Some(received)) = (&self.shipped, &self.received) else {
            return Vec::new();
        };
        let mut sums: BTreeMap<_, [i64; 2]> = BTreeMap::new();
        for (side, step) in [shipped, received].into_iter().enumerate() {
            for line in &step.lines {
                let sum = &mut sums.entry((&line.item, line.lot.as_deref())).or_default()[side];
                *sum = sum.saturating_add(line.quantity.milli());
            }
        }
        sums.retain(|_, [shipped, received]| shipped != received);
        let differences = sums
            .into_iter()
            .map(
                |((item, lot), [shipped_milli, received_milli])| StockTransferDifference {
                    item,
                    lot,
                    shipped_milli,
                    received_milli,
                },
            );
        differences.collect()
    }

    /// Returns the movements of the latest step. The receiver takes in everything that was shipped, and then
    /// books the differences.
    pub fn moves(&self) -> Vec<TransferMove<'_>> {
        let sign = if self.received.is_some() { 1 } else { -1 };
        let mut moves = Vec::from_iter(self.shipped_lines().iter().map(|line| TransferMove {
            item: &line.item,
            lot: line.lot.as_deref(),
            milli: line.quantity.milli() * sign,
            cost: line.cost,
            is_difference: false,
        }));

        for one in self.differences() {
            let shipped = moves.iter().find(|moved| moved.item == one.item);
            moves.push(TransferMove {
                item: one.item,
                lot: one.lot,
                milli: one.received_milli - one.shipped_milli,
                cost: shipped.and_then(|moved| moved.cost),
                is_difference: true,
            });
        }
        moves
    }

    /// Checks the sizes, quantities and costs of a transfer that another machine wrote.
    pub fn validate(&self) -> Result<(), InvalidData> {
        let is_number = (1..=NUMBER_BYTES_MAX).contains(&self.number.len())
            && (self.number.bytes()).all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        InvalidData::unless(is_number, "a transfer's number is invalid")?;
        let are_stores = self.from.store != self.to.store
            && self.from.name.len().max(self.to.name.len()) <= TEXT_BYTES_MAX;
        InvalidData::unless(are_stores, "a transfer's stores are invalid")?;
        let is_line = |line: &StockTransferLine| {
            (1..=MILLI_MAX).contains(&line.quantity.milli())
                && line.cost.is_none_or(UnitCost::is_valid)
                && line.barcodes.len() <= StockTransferLine::BARCODES_MAX
                && line.barcodes.iter().all(ItemCode::is_universal)
                && line
                    .description
                    .iter()
                    .all(|it| it.chars().count() <= StockTransferLine::DESCRIPTION_CHARS_MAX)
                && line.item.0.len() + line.lot.as_ref().map_or(0, String::len) <= TEXT_BYTES_MAX
        };
        let steps = [&self.requested, &self.shipped, &self.received];
        let are_lines = steps.into_iter().flatten().all(|step| {
            step.lines.len() <= StockTransfer::LINES_MAX && step.lines.iter().all(is_line)
        });
        InvalidData::unless(are_lines, "a transfer's lines are invalid")
    }
}
