//! The work in a month's stockroom.

use ledger::{
    Entry, Fact, StockNews, StoreId, Worksheet, WorksheetLine, WorksheetRow, WorksheetState,
};
use model::{
    ChainStore, StockTaskLine, StockTransfer, StockTransferLine, StockTransferStep, WorksheetKind,
};
use money::Quantity;
use testkit::journals::STORE;

use super::*;

const OTHER_STORE: StoreId = StoreId([0x4e; 16]);

/// A delivery or a return to the supplier that was entered wrongly, and what it should have been.
pub(super) struct Typo {
    register: u32,
    id: DeliveryId,
    entry: Entry,
    milli: i64,
    cost: i64,
}

/// A shipment from the other store, whose cost that store may correct.
pub(super) struct Arrival {
    id: DeliveryId,
    product: Product,
    transfer: StockTransfer,
}

/// An order for one product, with the deliveries that have arrived for it.
pub(super) struct Order {
    register: u32,
    id: String,
    product: Product,
    milli: i64,
    cost: i64,
    /// The quantity of each delivery, as last corrected.
    parts: Vec<(DeliveryId, i64)>,
}

impl Order {
    fn outstanding_milli(&self) -> i64 {
        (self.milli - self.parts.iter().map(|it| it.1).sum::<i64>()).max(0)
    }
}

fn news(transfers: Vec<StockTransfer>) -> Fact {
    let stores = [(OTHER_STORE, Some("north".to_owned()))].into();
    Fact::StockNews(StockNews { stores, transfers })
}

impl Month {
    /// Does one job in the stockroom.
    pub(super) fn work_on_stock(&mut self, register: u32, product: Product) {
        match self.rng.u32(0..40) {
            0..6 => self.deliver(register, product),
            6..8 => self.order(register, product),
            8..12 => self.deliver_part(register),
            12..14 => self.deliver_late(register, product),
            14..22 => self.correct_typo(register),
            22..28 => self.count_stock(register, product),
            28..30 => self.write_off(register, product),
            30..32 => self.import_price(register, product),
            32..35 => self.send_back(register, product),
            35..37 => self.ship(register, product),
            37..39 => self.take_in(register, product),
            _ => self.correct_arrival(register),
        }
    }

    /// Remembers that the register's latest entry has to be corrected.
    fn note_typo(&mut self, register: u32, id: DeliveryId, milli: i64, cost: i64) {
        let entry = self.store.entries(register).last().unwrap().clone();
        self.typos.push(Typo {
            register,
            id,
            entry,
            milli,
            cost,
        });
    }

    /// Enters a delivery. Deliveries are small and come at any time, so many are entered after their items were sold.
    fn deliver(&mut self, register: u32, product: Product) {
        let milli = self.any_milli(product, 1..12);
        let cost = self.any_cost(product);
        let (typed_milli, typed) = match self.rng.u32(0..10) {
            0 | 1 => (milli, Some(cost * 100)),
            2 => (milli * 10, Some(cost)),
            // The invoice has not arrived yet.
            3 | 4 => (milli, None),
            _ => (milli, Some(cost)),
        };

        let at_cost = typed.map_or(String::new(), |cost| format!("at {}", typed_cost(cost)));
        let text = format!(
            "stock receive {} x {} {at_cost}",
            product.id,
            format_milli(typed_milli)
        );
        self.store.run(register, &text);
        let id = self.books.deliver(
            &self.at(register),
            product.id,
            typed_milli,
            typed.map(unit_cost),
        );

        if (typed_milli, typed) != (milli, Some(cost)) {
            // Sometimes the whole entry was a mistake.
            let milli = if self.chance(25) { 0 } else { milli };
            self.note_typo(register, id, milli, cost);
        }
    }

    /// Enters a delivery that arrived on an earlier day. During a partition, both registers may do so.
    fn deliver_late(&mut self, register: u32, product: Product) {
        let day = self.trading_days[self.rng.usize(0..self.trading_days.len())];
        if day == self.today {
            return;
        }

        let milli = self.any_milli(product, 1..12);
        let cost = self.any_cost(product);
        let line = StockTaskLine::new(product.id.into(), milli, Some(typed_cost(cost)));
        let document = format!("sheet-{}/0", self.books.notes().len());
        self.store
            .post_delivery(register, &document, day.to_string().parse().unwrap(), &line);
        if self.store.is_partitioned() && self.chance(50) {
            self.store.post_delivery(
                3 - register,
                &document,
                day.to_string().parse().unwrap(),
                &line,
            );
        }

        let at = At {
            day: day.to_string(),
            hour: 0,
            ..self.at(register)
        };
        self.books
            .deliver_late(&at, product.id, milli, unit_cost(cost));
    }

    fn posted_sheet(&self, register: u32, kind: WorksheetKind) -> Worksheet {
        let id = format!("sheet-{register}-{}", self.store.now.unix_ms);
        let sheet = Worksheet::new(id, kind, "", "1".into(), self.store.now);
        Worksheet {
            state: WorksheetState::Posted,
            ..sheet
        }
    }

    /// Places an order, of which the bookkeeper hears nothing.
    fn order(&mut self, register: u32, product: Product) {
        let milli = self.any_milli(product, 6..24);
        let cost = self.any_cost(product);
        let sheet = self.posted_sheet(register, WorksheetKind::Order);
        let id = sheet.id.clone();

        let line = WorksheetLine {
            sheet: id.clone(),
            id: "1".to_owned(),
            item: product.id.into(),
            lot: None,
            count: model::ShelfCount {
                milli,
                ..Default::default()
            },
            cost: Some(typed_cost(cost)),
            substitutes: None,
            by: sheet.by.clone(),
            at: sheet.at,
            is_removed: false,
        };
        for row in [WorksheetRow::Line(line), WorksheetRow::Sheet(sheet)] {
            self.store.record(register, Fact::Worksheet(Box::new(row)));
        }
        self.orders.push(Order {
            register,
            id,
            product,
            milli,
            cost,
            parts: Vec::new(),
        });
    }

    /// Receives a part of an order, or too much, at the ordered cost. The invoice may say otherwise later.
    fn deliver_part(&mut self, register: u32) {
        let mut open = Vec::from_iter(0..self.orders.len());
        open.retain(|it| {
            self.orders[*it].outstanding_milli() > 0
                && self.reaches(register, self.orders[*it].register)
        });
        let Some(index) = self.rng.choice(open) else {
            return;
        };

        let Order { product, cost, .. } = self.orders[index];
        let milli = self.any_milli(product, 1..10);
        let mut sheet = self.posted_sheet(register, WorksheetKind::Delivery);
        sheet.order = Some(self.orders[index].id.clone());
        let document = sheet.document();

        let line = StockTaskLine::new(product.id.into(), milli, Some(typed_cost(cost)));
        self.store.record(
            register,
            Fact::Worksheet(Box::new(WorksheetRow::Sheet(sheet))),
        );
        self.store.post_delivery(
            register,
            &document,
            self.today.to_string().parse().unwrap(),
            &line,
        );
        let id = self
            .books
            .deliver(&self.at(register), product.id, milli, Some(unit_cost(cost)));
        self.orders[index].parts.push((id.clone(), milli));

        if self.chance(50) {
            let billed_milli = if self.chance(30) { milli - 1000 } else { milli };
            let billed = self.any_cost(product);
            self.note_typo(register, id, billed_milli.max(0), billed);
        }
    }

    /// Describes each product whose quantity on order differs from what the store is still waiting for.
    pub fn wrong_orders(&self) -> Vec<String> {
        let mut expected = BTreeMap::<catalog::ItemId, i64>::new();
        for order in &self.orders {
            *expected.entry(order.product.id.into()).or_default() += order.outstanding_milli();
        }

        let found = self.store.view(1).on_order_milli().unwrap();
        Vec::from_iter(
            (found != expected).then(|| format!("{found:?} is on order instead of {expected:?}")),
        )
    }

    fn correct_typo(&mut self, register: u32) {
        let mut reached = Vec::from_iter(0..self.typos.len());
        reached.retain(|index| self.reaches(register, self.typos[*index].register));
        let Some(index) = self.rng.choice(reached) else {
            return;
        };

        // The correction itself can be mistyped.
        let is_mistyped = self.chance(15);
        let typo = &self.typos[index];
        let cost = if is_mistyped {
            typo.cost * 10
        } else {
            typo.cost
        };
        self.store
            .correct(register, &typo.entry, typo.milli, Some(typed_cost(cost)));
        self.books
            .correct(&typo.id, typo.milli, Some(unit_cost(cost)));
        let parts = self.orders.iter_mut().flat_map(|it| &mut it.parts);
        parts
            .filter(|it| it.0 == typo.id)
            .for_each(|it| it.1 = typo.milli);
        if !is_mistyped {
            self.typos.remove(index);
        }
    }

    fn send_back(&mut self, register: u32, product: Product) {
        let milli = self.any_milli(product, 1..4);
        let cost = self.any_cost(product);
        let is_in_stock = self.chance(65);
        let typed = (!is_in_stock || self.chance(50)).then_some(cost);

        let at_cost = typed.map_or(String::new(), |cost| format!("at {}", typed_cost(cost)));
        let operation = if is_in_stock { "return" } else { "credit" };
        let text = format!(
            "stock {operation} {} x {} {at_cost}",
            product.id,
            format_milli(milli)
        );
        self.store.run(register, &text);

        let at = self.at(register);
        let credit = typed.map(unit_cost);
        let id = if is_in_stock {
            self.books.send_back(&at, product.id, milli, credit)
        } else {
            self.books.credit_loss(&at, product.id, milli, credit)
        };
        if self.chance(50) {
            let milli = if self.chance(30) { milli - 1000 } else { milli };
            self.note_typo(register, id, milli.max(0), cost);
        }
    }

    fn ship(&mut self, register: u32, product: Product) {
        let milli = self.any_milli(product, 1..5);
        self.store.record(register, news(Vec::new()));
        self.store.run(
            register,
            &format!("stock ship {} x {} north", product.id, format_milli(milli)),
        );
        self.books.ship(&self.at(register), product.id, milli);
    }

    fn take_in(&mut self, register: u32, product: Product) {
        let milli = self.any_milli(product, 2..8);
        let missing_milli = if self.chance(30) { 1000 } else { 0 };
        let cost = self.any_cost(product);
        let line = StockTransferLine {
            item: product.id.into(),
            lot: None,
            quantity: Quantity::from_milli(milli, product.unit()),
            cost: Some(typed_cost(cost)),
            age_min: None,
            barcodes: Vec::new(),
            description: None,
        };

        let number = format!("T-{}", self.books.notes().len());
        let [from, to] = [OTHER_STORE, STORE].map(|store| ChainStore {
            store,
            name: store.short(),
        });
        let transfer = StockTransfer {
            shipped: Some(StockTransferStep {
                at_ms: 1,
                lines: vec![line],
            }),
            ..StockTransfer::new(number.clone(), from, to)
        };
        self.store.record(register, news(vec![transfer.clone()]));
        self.store
            .receive_transfer(register, &number, product.id, milli - missing_milli);

        let id = self.books.take_in(
            &self.at(register),
            product.id,
            milli,
            missing_milli,
            unit_cost(cost),
        );
        self.arrivals.push(Arrival {
            id,
            product,
            transfer,
        });
    }

    /// Passes on the sender's correction. It may reach a register that has not heard of the shipment.
    fn correct_arrival(&mut self, register: u32) {
        let Some(index) = self.rng.choice(0..self.arrivals.len()) else {
            return;
        };

        let cost = self.any_cost(self.arrivals[index].product);
        let Arrival { id, transfer, .. } = &mut self.arrivals[index];
        transfer.shipped.as_mut().unwrap().lines[0].cost = Some(typed_cost(cost));
        self.store.record(register, news(vec![transfer.clone()]));
        self.books.correct_arrival(id, unit_cost(cost));
    }

    fn count_stock(&mut self, register: u32, product: Product) {
        let expected = self
            .books
            .on_hand(product.id)
            .map_or(5000, |(milli, _)| milli);
        let found = (expected + self.any_milli(product, -2..2)).max(0);

        self.store.run(
            register,
            &format!("stock count {} x {}", product.id, format_milli(found)),
        );
        self.books
            .count_stock(&self.at(register), product.id, found);
    }

    fn write_off(&mut self, register: u32, product: Product) {
        let milli = self.any_milli(product, 1..3);

        let text = format!(
            "stock adjust {} x -{} broken",
            product.id,
            format_milli(milli)
        );
        self.store.run(register, &text);
        self.books.write_off(&self.at(register), product.id, milli);
    }

    fn import_price(&mut self, register: u32, product: Product) {
        let cost = self.any_cost(product);

        let record = Record::Stock {
            item: product.id.into(),
            milli: None,
            cost: Some(typed_cost(cost)),
        };
        self.store.import(register, record);
        self.books
            .new_price(&self.at(register), product.id, unit_cost(cost));
    }
}
