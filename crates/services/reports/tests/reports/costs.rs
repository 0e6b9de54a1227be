//! Runs stock work through the real register and ledger, and compares the reports with the accounting export.

use catalog::{Record, Role};
use ledger::{Edit, Entry, Fact, Hlc, StockNews, StoreId};
use model::{
    AccountClass, ChainStore, EnteredStockLine, Event, LocalTime, MaskCodes, Register,
    StockOperation, StockTransfer, StockTransferAction, StockTransferLine, StockTransferStep,
};
use money::{Currency, Quantity, Rate, UnitCost};
use reports::{RowRange, SalesGroup};
use sale::{Context, OfficeClerk};
use testkit::journals::{self, Journal, STORE, TestStore, register_fact};
use testkit::register::{decide_step, promotion_book};

use crate::shop::{TempReports, assert_same};

/// A register that knows only the entries that have reached it.
struct Side {
    store: TestStore,
    journal: Journal,
    register: Register,
}

struct Shop {
    sides: [Side; 2],
    now: LocalTime,
    is_split: bool,
    /// The entries of each task in the back office.
    tasks: Vec<Vec<Entry>>,
}

fn cost(text: &str) -> Option<UnitCost> {
    UnitCost::parse(text, Currency::USD)
}

fn lamps(quantity: &str) -> EnteredStockLine {
    EnteredStockLine {
        code: "lamp".to_owned(),
        quantity: quantity.to_owned(),
        lot: None,
    }
}

fn undo(
    clerk: &OfficeClerk<'_>,
    entry: &Entry,
    known: &Option<model::StockMovement>,
) -> Vec<Event> {
    match (known, entry.event()) {
        (Some(known), _) => clerk.correct_stock(known, &known.undone()).unwrap(),
        (None, Some(Event::Stock(count))) => {
            let counted = LocalTime {
                unix_ms: entry.timestamp().unwrap().wall_ms,
                ..count.at()
            };
            Vec::from_iter(clerk.undo_count((entry.lane, entry.seq), counted, count))
        }
        _ => Vec::new(),
    }
}

fn manager() -> catalog::Employee {
    catalog::Employee {
        role: Role::Manager,
        ..journals::employee("103")
    }
}

impl Shop {
    /// Opens a store that sells a lamp for 50.00.
    fn new() -> Shop {
        let sides = ['a', 'b'].map(|letter| Side {
            store: TestStore::with_lanes("ab"),
            journal: Journal::for_lane(letter),
            register: Register::default(),
        });
        let mut shop = Shop {
            sides,
            now: journals::fixed_time(),
            is_split: false,
            tasks: Vec::new(),
        };

        let tax = journals::tax("standard", "None", Rate::ZERO);
        let lamp = journals::item("lamp", 5000, &["i:lamp"]);
        shop.import(
            0,
            vec![
                Record::Tax(tax),
                Record::Employee(manager()),
                Record::Item(lamp),
            ],
        );

        let [from, to] = [StoreId([0x4e; 16]), STORE].map(|store| ChainStore {
            store,
            name: store.short(),
        });
        let lines = vec![StockTransferLine {
            item: "lamp".into(),
            lot: None,
            quantity: Quantity::each(10),
            cost: cost("30"),
            age_min: None,
            barcodes: Vec::new(),
            description: None,
        }];
        let transfers = vec![StockTransfer {
            shipped: Some(StockTransferStep { at_ms: 1, lines }),
            ..StockTransfer::new("T-1".to_owned(), from, to)
        }];
        shop.write(
            0,
            Fact::StockNews(StockNews {
                transfers,
                ..StockNews::default()
            }),
        );

        (0..2).for_each(|side| shop.run(side, "in 103 7391"));
        shop
    }

    fn write(&mut self, side: usize, fact: Fact) -> Entry {
        self.now.unix_ms += 1;
        let hlc = Hlc {
            wall_ms: self.now.unix_ms,
            counter: 0,
        };
        let entry = self.sides[side].journal.write_at(hlc, fact);
        for reached in (0..2).filter(|other| *other == side || !self.is_split) {
            self.sides[reached]
                .store
                .ingest(std::slice::from_ref(&entry));
        }
        entry
    }

    fn import(&mut self, side: usize, records: Vec<Record>) {
        let view = self.sides[side].store.view();
        let set = view.prepare_change_set(Edit::new("103", records), 1, self.now.unix_ms);
        self.write(side, Fact::ChangeSet(Box::new(set.unwrap().unwrap())));
    }

    fn decide(&self, side: usize, decide: impl FnOnce(&Context<'_>) -> Vec<Event>) -> Vec<Event> {
        let Side { store, journal, .. } = &self.sides[side];
        decide(&journal.context(&store.view(), &promotion_book("schema = 1"), self.now))
    }

    fn run(&mut self, side: usize, commands: &str) {
        for text in commands.split(" / ") {
            let register = &self.sides[side].register;
            for event in self.decide(side, |ctx| decide_step(register, text, ctx).expect(text)) {
                sale::evolve(&mut self.sides[side].register, &event);
                self.write(side, register_fact(event));
            }
        }
    }

    fn task(&mut self, side: usize, task: impl FnOnce(&OfficeClerk<'_>) -> Vec<Event>) {
        let events = self.decide(side, |ctx| task(&OfficeClerk::new(&manager(), ctx)));
        let entries = events
            .into_iter()
            .map(|event| self.write(side, register_fact(event)))
            .collect();
        self.tasks.push(entries);
    }

    /// Returns the version of an entry's movement that a register knows.
    fn movement(&self, side: usize, entry: &Entry) -> Option<model::StockMovement> {
        let Some(Event::Stock(event)) = entry.event() else {
            return None;
        };
        let (_, original) = event.movement((0, 0, entry.lane.tag(), entry.seq).into())?;
        self.sides[side]
            .store
            .view()
            .stock_movement(&original.document)
            .unwrap()
    }

    /// Takes a step at register 1, or at register 2 if it starts with `b`.
    fn step(&mut self, step: &str) {
        self.now.unix_ms += 60_000;
        let (side, step) = step.strip_prefix("b ").map_or((0, step), |step| (1, step));
        let receive = StockOperation::Receive { reference: None };
        let now = self.now;
        let moved = |clerk: &OfficeClerk<'_>,
                     operation: &StockOperation,
                     quantity: &str,
                     cost: Option<&str>| {
            clerk.move_stock(operation, &lamps(quantity), cost).unwrap()
        };

        match Vec::from_iter(step.split(' '))[..] {
            ["split"] => self.is_split = true,
            ["sell", quantity] => self.run(side, &format!("scan lamp x {quantity} / cash")),
            ["receive", quantity, ref cost @ ..] => self.task(side, |clerk| {
                moved(clerk, &receive, quantity, cost.first().copied())
            }),
            ["count", quantity] => self.task(side, |clerk| {
                moved(clerk, &StockOperation::Count, quantity, None)
            }),
            ["lose", quantity] => self.task(side, |clerk| {
                let reason = "broken".to_owned();
                moved(
                    clerk,
                    &StockOperation::Adjust { reason },
                    &format!("-{quantity}"),
                    None,
                )
            }),
            ["post", ref lines @ ..] => self.task(side, |clerk| {
                let lines = lines
                    .chunks(2)
                    .flat_map(|line| moved(clerk, &receive, line[0], Some(line[1])));
                clerk.post_lines("sheet", now, lines.collect())
            }),
            ["transfer", quantity] => self.task(side, |clerk| {
                let action = StockTransferAction::Receive {
                    number: "T-1".to_owned(),
                };
                clerk.transfer(&action, &[lamps(quantity)], 1).unwrap()
            }),
            ["undo", task] => {
                let entries = self.tasks[task.parse::<usize>().unwrap() - 1].iter();
                let entries = Vec::from_iter(
                    entries.map(|entry| (entry.clone(), self.movement(side, entry))),
                );
                self.task(side, |clerk| {
                    Vec::from_iter(
                        entries
                            .iter()
                            .flat_map(|(entry, known)| undo(clerk, entry, known)),
                    )
                });
            }
            ["correct", task, quantity, new_cost] => {
                let entry = &self.tasks[task.parse::<usize>().unwrap() - 1][0];
                let known = self.movement(side, entry).unwrap();
                let milli = quantity.parse::<i64>().unwrap() * 1000;
                let new = model::StockCorrection {
                    milli,
                    cost: cost(new_cost),
                    ..known.undone()
                };
                self.task(side, |clerk| clerk.correct_stock(&known, &new).unwrap());
            }
            ["send", quantity, ref cost @ ..] => self.task(side, |clerk| {
                moved(
                    clerk,
                    &StockOperation::ReturnToSupplier { reference: None },
                    quantity,
                    cost.first().copied(),
                )
            }),
            ["credit", quantity, cost] => self.task(side, |clerk| {
                let operation = StockOperation::SupplierCredit { reference: None };
                moved(clerk, &operation, quantity, Some(cost))
            }),
            ["price", price] => self.import(
                side,
                vec![Record::Stock {
                    item: "lamp".into(),
                    milli: None,
                    cost: cost(price),
                }],
            ),
            _ => self.run(side, step),
        }
    }

    fn after(steps: &str) -> Shop {
        let mut shop = Shop::new();
        steps.split(", ").for_each(|step| shop.step(step));
        shop
    }
}

/// Checks the units on hand, their value, the cost of sales and the shrinkage in the ledger, the export and the
/// reports, whichever register's entries arrive first.
#[track_caller]
fn check(steps: &str, expected: [i64; 4]) {
    let [units, value, cost_of_sales, _] = expected;
    let shop = Shop::after(steps);
    let [a, b] = shop.sides.each_ref().map(|side| &side.journal.entries);
    let lamp = "lamp".into();

    let files = [[a, b], [b, a]].map(|order| {
        let mut store = TestStore::with_lanes("ab");
        let file = TempReports::of(&[]);
        for entries in order {
            store.ingest(entries);
            file.file.apply(&[], entries).unwrap();
        }

        let view = store.view();
        let stock = view.stock_level(&lamp).unwrap().unwrap().stock;
        let books = view.books(None, None).unwrap().unwrap();
        let debit = |account| {
            let changes = books.days.iter().flat_map(|day| day.changes.iter());
            changes
                .filter(|it| it.account == account)
                .map(|it| it.debit)
                .sum::<i64>()
        };
        let found = [
            stock.milli / 1000,
            stock.minor,
            debit(AccountClass::CostOfSales),
            debit(AccountClass::Shrinkage),
        ];
        assert_eq!(found, expected, "{steps}");
        assert_eq!(debit(AccountClass::Inventory), value, "{steps}");

        for group in [SalesGroup::Day, SalesGroup::Department, SalesGroup::Item] {
            let rows = file.sales(group);
            let reported: i64 = rows.iter().map(|row| row.cost.minor()).sum();
            assert_eq!(reported, cost_of_sales, "{steps}: {group:?}");
        }
        let moved = file
            .query(|db, all| reports::stock_movements(db, all, Some(&lamp), None, RowRange::ALL));
        assert_eq!(moved[0].on_hand_milli, units * 1000, "{steps}");
        file
    });
    assert_same(&files[0].everything(), &files[1].everything());
}

#[test]
fn an_undo_leaves_the_books_as_if_nothing_had_been_entered() {
    let mistyped = "receive 10 30, receive 10 3000";
    for (steps, expected) in [
        ("sell 1, undo 2, receive 10 30", [19, 57_000, 3000, 0]),
        ("sell 1, receive 10 40, undo 2", [19, 67_000, 3000, 0]),
        ("sell 15, undo 2, receive 10 36", [5, 18_000, 48_000, 0]),
        ("sell 1, undo 2, receive 1", [10, 30_000, 3000, 0]),
        ("sell 1, price 33, undo 2, receive 1", [10, 30_300, 3000, 0]),
        (
            "sell 1, return 1-000001 1, cash, undo 2",
            [10, 30_000, 0, 0],
        ),
        (
            "sell 1, undo 2, return 1-000001 1, cash",
            [10, 30_000, 0, 0],
        ),
        (
            "sell 1, receive 10 400, sell 1, undo 2, undo 3",
            [8, 24_000, 6000, 0],
        ),
        ("sell 1, split, undo 2, b undo 2", [9, 27_000, 3000, 0]),
    ] {
        check(&format!("{mistyped}, {steps}"), expected);
    }
    check(
        "receive 10 30, post 5 3000 5 300, sell 1, undo 2",
        [9, 27_000, 3000, 0],
    );
    check(
        "count 5, receive 10 3000, sell 1, undo 2, receive 10 30",
        [14, 42_000, 0, 0],
    );
    check(
        "receive 1 10, receive 2 13, count 0, undo 3",
        [3, 3600, 0, 0],
    );
}

#[test]
fn an_undo_corrects_write_offs_as_shrinkage() {
    for (steps, expected) in [
        ("receive 10 500, lose 2, undo 2", [8, 8000, 0, 2000]),
        (
            "receive 10 500, lose 2, sell 1, undo 2",
            [7, 7000, 1000, 2000],
        ),
        ("receive 10 500, lose 2, undo 3, undo 2", [10, 10_000, 0, 0]),
        ("receive 10 500, lose 2, undo 2, undo 3", [10, 10_000, 0, 0]),
        (
            "receive 10 500, receive 10 90, lose 2, undo 2, undo 3",
            [8, 8000, 0, 2000],
        ),
        ("post 5 500 5 90, lose 2, undo 2", [8, 8000, 0, 2000]),
        (
            "receive 10 500, lose 2, split, undo 2, b undo 2",
            [8, 8000, 0, 2000],
        ),
    ] {
        check(&format!("receive 10 10, {steps}"), expected);
    }
}

#[test]
fn a_credit_for_lost_goods_makes_up_for_the_loss_and_moves_no_stock() {
    for (steps, expected) in [
        ("", [6, 18_000, 0, 0]),
        (", correct 3 1 30", [6, 18_000, 0, 3000]),
        (", correct 3 2 20", [6, 18_000, 0, 2000]),
        (", undo 3", [6, 18_000, 0, 6000]),
        (
            ", split, correct 3 1 30, b correct 3 3 10",
            [6, 18_000, 0, 3000],
        ),
        (", count 6, sell 1", [5, 15_000, 3000, 0]),
    ] {
        check(
            &format!("receive 8 30, lose 2, credit 2 30{steps}"),
            expected,
        );
    }
}

#[test]
fn a_unit_that_was_sold_without_a_cost_returns_as_opening_stock() {
    let back = "return 1-000001 1, cash";
    check(&format!("sell 1, receive 3 50, {back}"), [4, 20_000, 0, 0]);
    check(
        &format!("sell 1, receive 3 50, {back}, sell 1"),
        [3, 15_000, 5000, 0],
    );
    check(
        &format!("sell 1, receive 3 50, receive 3 500, {back}, undo 2"),
        [4, 20_000, 0, 0],
    );
}

#[test]
fn a_correction_restates_everything_since_the_delivery() {
    check(
        "receive 10 3, sell 2, count 8, correct 1 10 30",
        [8, 24_000, 6000, 0],
    );
    check(
        "receive 100 30, sell 2, count 8, correct 1 10 30",
        [8, 24_000, 6000, 0],
    );
    check(
        "receive 10 3, lose 1, count 8, correct 1 10 30",
        [8, 24_000, 0, 6000],
    );
    check("receive 10, sell 2, correct 1 10 30", [8, 24_000, 6000, 0]);
    check(
        "receive 10 3, sell 2, return 1-000001 1 x 1, cash, send 1, correct 1 10 30",
        [8, 24_000, 3000, 0],
    );
    check(
        "receive 10 3, split, b sell 2, correct 1 10 20, b correct 1 10 30",
        [8, 24_000, 6000, 0],
    );
}

#[test]
fn undoing_a_first_count_is_no_shrinkage() {
    check("price 3, count 500, undo 1", [0, 0, 0, 0]);
}

#[test]
fn a_return_to_the_supplier_is_no_shrinkage() {
    check("receive 10 30, send 3", [7, 21_000, 0, 0]);
    check(
        "receive 10 30, receive 10 40, send 3 40",
        [17, 58_000, 0, 0],
    );
    check("receive 3 30, send 3 25", [0, 0, 0, 1500]);
}

#[test]
fn a_return_after_a_late_delivery_has_the_real_cost() {
    check(
        "receive 1 20, sell 1, sell 1, receive 5 30, return 1-000002 1, cash",
        [5, 15_000, 2000, 0],
    );
}

#[test]
fn a_suppliers_price_revalues_nothing() {
    check("receive 100 30, sell 1, price 33", [99, 297_000, 3000, 0]);
    check(
        "receive 10 30, price 33, sell 1, receive 1",
        [10, 30_300, 3000, 0],
    );
    check("count 10, price 30, price 33, sell 1", [9, 27_000, 3000, 0]);
}

#[test]
fn a_late_delivery_corrects_the_cost_of_the_units_that_were_sold() {
    check(
        "receive 1 20, sell 6, receive 10 30",
        [5, 15_000, 17_000, 0],
    );
    check(
        "receive 1 20, sell 6, transfer 9",
        [4, 12_000, 17_000, 3000],
    );
}

#[test]
fn returns_take_back_what_their_sale_cost() {
    let sold = "receive 3 3.3333, sell 3, receive 1 40";
    check(
        &format!("{sold}, void receipt 1-000001 wrong"),
        [4, 5000, 0, 0],
    );
    let one = "return 1-000001 1 x 1, cash";
    check(&format!("{sold}, {one}"), [2, 4333, 667, 0]);
    check(&format!("{sold}, {one}, {one}, {one}"), [4, 5000, 0, 0]);
    check(
        &format!("{sold}, back lamp by ID-7 why dim, cash"),
        [2, 8000, -3000, 0],
    );
}

#[test]
fn tracking_starts_from_the_shelf() {
    check("sell 50, receive 24 3", [24, 7200, 0, 0]);
    check("price 3, sell 50, count 24", [24, 7200, 15_000, 0]);
    check(
        "price 3, split, b sell 50, receive 24 3, b sell 4",
        [20, 6000, 16_200, 0],
    );
}

#[test]
fn a_delivery_or_transfer_that_two_registers_record_counts_once() {
    check("split, post 10 30, b post 10 30", [10, 30_000, 0, 0]);
    check("split, transfer 9, b transfer 9", [9, 27_000, 0, 3000]);
    check("split, b transfer 10, transfer 9", [10, 30_000, 0, 0]);
    check(
        "receive 1 20, sell 6, split, b post 10 30, post 10 30",
        [5, 15_000, 17_000, 0],
    );
}

#[test]
fn a_late_sale_turns_shrinkage_into_cost_of_sales() {
    check(
        "receive 100 1, split, b sell 10, count 87",
        [87, 8700, 1000, 300],
    );
}

#[test]
fn a_masked_receipt_shows_no_costs() {
    let shop = Shop::after("receive 1 20, sell 1");
    let last = shop.sides[0].journal.entries.last();
    let receipt = last
        .and_then(Entry::receipt)
        .expect("the last entry is a receipt");
    assert_eq!(receipt.line_costs(1), [Some(-2000)]);
    assert_eq!(receipt.masked().line_costs(1), []);
}
