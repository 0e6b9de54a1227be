//! Deliveries, counts, transfers and the cost of what is sold.
//!
//! Only the order in which things happened matters. The bookkeeper hears nothing of partitions, or of the order in
//! which a store learns of its registers' entries.

use std::collections::BTreeMap;

use crate::shelf::{Card, Kind, Slip};
use crate::{About, At, Bookkeeper, Line, UnitCost, share};

/// Identifies a delivery, a return to the supplier or an arrival, so that it can be corrected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeliveryId(String, usize);

#[derive(Clone, Debug, Default)]
pub(crate) struct Stockroom {
    slips: BTreeMap<String, Vec<Slip>>,
    departments: BTreeMap<String, String>,
    /// The components of each kit, with the quantity in one kit.
    kits: BTreeMap<String, Vec<(String, i64)>>,
}

impl Bookkeeper {
    /// Names an item's department.
    pub fn shelve(&mut self, item: &str, department: &str) {
        (self.stock.departments).insert(item.to_owned(), department.to_owned());
    }

    /// Declares that selling one `kit` takes these quantities of other items.
    pub fn bundle(&mut self, kit: &str, parts: &[(&str, i64)]) {
        let parts = parts.iter().map(|&(item, milli)| (item.to_owned(), milli));
        self.stock.kits.insert(kit.to_owned(), parts.collect());
    }

    /// Returns the quantity and the value of an item's stock, or `None` if it is not tracked.
    pub fn on_hand(&self, item: &str) -> Option<(i64, i64)> {
        let card = Card::of(self.stock.slips.get(item)?);
        card.is_tracked.then(|| card.stock())
    }

    /// Notes a supplier's new price.
    pub fn new_price(&mut self, at: &At, item: &str, cost: UnitCost) {
        self.file(at, item, Kind::Price(cost), 0);
    }

    /// Notes a delivery as it was entered. Without a cost, it has the last one.
    pub fn deliver(
        &mut self,
        at: &At,
        item: &str,
        milli: i64,
        cost: Option<UnitCost>,
    ) -> DeliveryId {
        self.file(at, item, Kind::Delivery(cost), milli)
    }

    /// Notes a delivery that arrived before the store opened on the day of `at`, and that nobody entered then.
    pub fn deliver_late(&mut self, at: &At, item: &str, milli: i64, cost: UnitCost) -> DeliveryId {
        let id = self.deliver(at, item, milli, Some(cost));

        let slips = self.stock.slips.entry(item.to_owned()).or_default();
        let slip = slips.pop().expect("the slip was just filed");
        let is_earlier = |other: &Slip| {
            let other = &self.notes[other.note].at;
            (&other.day, other.hour) <= (&at.day, at.hour)
        };
        slips.insert(slips.partition_point(is_earlier), slip);
        self.work_out(item);
        id
    }

    /// Notes units that went back to the supplier, who credits `cost` or else what they cost on average.
    pub fn send_back(
        &mut self,
        at: &At,
        item: &str,
        milli: i64,
        cost: Option<UnitCost>,
    ) -> DeliveryId {
        self.file(at, item, Kind::SentBack(cost), -milli)
    }

    /// Notes that the supplier credits `cost` for units that were lost earlier.
    pub fn credit_loss(
        &mut self,
        at: &At,
        item: &str,
        milli: i64,
        cost: Option<UnitCost>,
    ) -> DeliveryId {
        self.file(at, item, Kind::Credited(milli, cost), 0)
    }

    /// Replaces the quantity and the cost of a delivery or a return to the supplier with the true ones.
    pub fn correct(
        &mut self,
        DeliveryId(item, note): &DeliveryId,
        milli: i64,
        cost: Option<UnitCost>,
    ) {
        let mut slips = self.stock.slips.get_mut(item).into_iter().flatten();
        let slip = slips
            .find(|slip| slip.note == *note)
            .expect("the slip was filed");
        (slip.kind, slip.milli) = match slip.kind {
            Kind::SentBack(_) => (Kind::SentBack(cost), -milli),
            Kind::Credited(..) => (Kind::Credited(milli, cost), 0),
            _ => (Kind::Delivery(cost), milli),
        };
        self.work_out(item);
    }

    /// Notes units that were shipped to another store.
    pub fn ship(&mut self, at: &At, item: &str, milli: i64) {
        self.file(at, item, Kind::Shipment, -milli);
    }

    /// Notes a shipment from another store, of which `missing_milli` did not arrive.
    pub fn take_in(
        &mut self,
        at: &At,
        item: &str,
        milli: i64,
        missing_milli: i64,
        cost: UnitCost,
    ) -> DeliveryId {
        let id = self.file(at, item, Kind::Arrival(cost), milli);
        self.file(at, item, Kind::Shortage(cost), -missing_milli);
        id
    }

    /// Notes that the sender of a shipment has corrected its cost.
    pub fn correct_arrival(&mut self, DeliveryId(item, note): &DeliveryId, cost: UnitCost) {
        for slip in self.stock.slips.get_mut(item).into_iter().flatten() {
            if slip.note == *note {
                slip.kind = Kind::Arrival(cost);
            } else if slip.note == note + 1 {
                slip.kind = Kind::Shortage(cost);
            }
        }
        self.work_out(item);
    }

    /// Notes the quantity that someone found on the shelf.
    pub fn count_stock(&mut self, at: &At, item: &str, milli: i64) {
        self.file(at, item, Kind::Count(milli), 0);
    }

    /// Notes units that were broken or spoiled.
    pub fn write_off(&mut self, at: &At, item: &str, milli: i64) {
        self.file(at, item, Kind::Loss, -milli);
    }

    /// Returns the stock that a line consists of: each item, its quantity and its equal share of the net amount.
    fn parts(&self, line: &Line) -> Vec<(String, i64, i64)> {
        let whole = vec![(line.item.clone(), 1000)];
        let parts = self.stock.kits.get(&line.item).unwrap_or(&whole);

        let up_to = |count: usize| share(line.net(), count as i64, parts.len() as i64);
        let parts = parts.iter().enumerate().map(|(at, (item, each))| {
            (
                item.clone(),
                line.milli * each / 1000,
                up_to(at + 1) - up_to(at),
            )
        });
        parts.collect()
    }

    /// Takes a line out of stock, and returns the note of each of its parts.
    pub(crate) fn sell_stock(&mut self, at: &At, line: &Line) -> Vec<usize> {
        self.shelve(&line.item, &line.department);
        let parts = self.parts(line).into_iter();
        let notes = parts
            .map(|(item, milli, net)| self.file_as(at, &line.item, &item, Kind::Sale(net), -milli));
        notes.collect()
    }

    pub(crate) fn return_stock(&mut self, at: &At, line: &Line, sold: &[usize]) {
        let is_restocked = line.returned.as_ref().is_some_and(|it| it.is_restocked);
        for ((item, milli, net), sale) in self.parts(line).into_iter().zip(sold) {
            let milli = if is_restocked { milli } else { 0 };
            self.file_as(at, &line.item, &item, Kind::Return(*sale, -net), milli);
        }
    }

    fn file(&mut self, at: &At, item: &str, kind: Kind, milli: i64) -> DeliveryId {
        DeliveryId(item.to_owned(), self.file_as(at, item, item, kind, milli))
    }

    /// Adds a slip to the card of `item`, and returns its note. Its amounts count toward the item `sold`.
    fn file_as(&mut self, at: &At, sold: &str, item: &str, kind: Kind, milli: i64) -> usize {
        let about = About {
            item: sold.to_owned(),
            department: self
                .stock
                .departments
                .get(sold)
                .cloned()
                .unwrap_or_default(),
            ..About::default()
        };
        let note = self.notes.len();
        self.note(at, about, &[]);

        let slips = self.stock.slips.entry(item.to_owned()).or_default();
        slips.push(Slip { note, kind, milli });
        self.work_out(item);
        note
    }

    fn work_out(&mut self, item: &str) {
        let slips = &self.stock.slips[item];
        let card = Card::of(slips);
        for (position, slip) in slips.iter().enumerate() {
            self.notes[slip.note].amounts = card.amounts(position, slip);
        }
    }
}
