//! Two registers over the pure core, and the link between them.

use std::fmt::Write;

use catalog::{Employee, Record, Reference, Role};
use ledger::{Edit, Entry, Fact, Hlc, MemoryTables, Proposal, StoreView};
use model::{
    BusinessDay, EnteredStockLine, Event, LocalTime, Refusal, Register, StockCorrection,
    StockOperation, StockTaskLine, StockTransferAction, format_milli,
};
use money::UnitCost;
use promotions::CompiledBook;
use sale::Context;
use testkit::journals::{Journal, TestStore, employee, register_fact};
use testkit::register::{decide_step, promotion_book};

/// The registers are numbered 1 and 2.
pub const REGISTERS: [u32; 2] = [1, 2];
const OFFSET_MINUTES: i32 = -300;

/// Returns the manager who works at a register.
pub fn manager(register: u32) -> Employee {
    Employee {
        role: Role::Manager,
        pin_hash: "7391".to_owned(),
        ..employee(&format!("10{register}"))
    }
}

#[derive(Clone)]
struct Lane {
    register: Register,
    journal: Journal,
    /// The number of entries that its own side of a partition has applied.
    applied: usize,
    /// The number of entries that both registers have.
    shared: usize,
}

#[derive(Clone)]
pub struct Store {
    /// The store's state. During a partition, each register has its own.
    sides: Vec<MemoryTables>,
    lanes: [Lane; 2],
    book: CompiledBook,
    index: u64,
    pub now: LocalTime,
    /// Everything that has happened, one step per line.
    pub story: String,
}

impl Store {
    pub fn new(mut records: Vec<Record>) -> Store {
        let mut store = TestStore::with_lanes("ab");
        records.extend(REGISTERS.map(manager).map(Record::Employee));
        store.change_records(records);

        let view = store.view();
        let promotions = view.promotions_at(view.version()).unwrap();
        let book = promotion_book(promotions.as_deref().unwrap_or("schema = 1"));
        Store {
            index: store.index,
            sides: vec![store.tables],
            lanes: ['a', 'b'].map(|letter| Lane {
                register: Register::default(),
                journal: Journal::for_lane(letter),
                applied: 0,
                shared: 0,
            }),
            book,
            now: LocalTime {
                unix_ms: 0,
                offset_minutes: OFFSET_MINUTES,
            },
            story: String::new(),
        }
    }

    /// Advances the clock to a local time, unless it is past that time.
    pub fn wait_until(&mut self, time: jiff::civil::DateTime) {
        let offset = jiff::tz::Offset::from_seconds(OFFSET_MINUTES * 60).unwrap();
        let unix_ms = offset.to_timestamp(time).unwrap().as_millisecond();
        self.now.unix_ms = self.now.unix_ms.max(unix_ms.unsigned_abs());
    }

    pub fn is_partitioned(&self) -> bool {
        self.sides.len() > 1
    }

    fn side(&self, register: u32) -> usize {
        (register as usize - 1).min(self.sides.len() - 1)
    }

    pub fn view(&self, register: u32) -> StoreView<'_> {
        StoreView::new(&self.sides[self.side(register)])
    }

    pub fn register(&self, register: u32) -> &Register {
        &self.lanes[register as usize - 1].register
    }

    pub fn entries(&self, register: u32) -> &[Entry] {
        &self.lanes[register as usize - 1].journal.entries
    }

    fn tell(&mut self, register: u32, what: &str) {
        writeln!(self.story, "{} register {register}: {what}", self.now).unwrap();
    }

    pub fn partition(&mut self) {
        self.tell(2, "is cut off");
        for lane in &mut self.lanes {
            lane.shared = lane.applied;
        }
        self.sides.push(self.sides[0].clone());
    }

    /// Ends a partition. The entries of `register` reach the log last.
    pub fn reunite(&mut self, register: u32) {
        self.tell(register, "catches up");
        self.sides.remove(self.side(register));

        let lane = &mut self.lanes[register as usize - 1];
        lane.applied = lane.shared;
        self.apply(register);
    }

    fn apply(&mut self, register: u32) {
        let side = self.side(register);
        let lane = &mut self.lanes[register as usize - 1];
        let entries = lane.journal.entries[lane.applied..].to_vec();
        lane.applied += entries.len();

        self.index += 1;
        let ingest = Proposal::Ingest { entries };
        ledger::apply(&mut self.sides[side], self.index, &ingest).unwrap();
    }

    /// Posts what the register's side of the store still lacks, as its leader does.
    pub fn lead(&mut self, register: u32) {
        let due = self.view(register).due_safe_adjustments().unwrap();
        if !due.is_empty() {
            self.decide(register, &format!("posts {due:?}"), |_, context| {
                Ok(Vec::from_iter(
                    due.iter().map(|one| sale::adjust_safe(*one, context)),
                ))
            });
        }

        let due = self.view(register).due_write_offs().unwrap();
        if !due.is_empty() {
            self.decide(register, &format!("posts {due:?}"), |state, context| {
                Ok(Vec::from_iter(
                    due.iter()
                        .map(|one| sale::write_off_card(state, one, context)),
                ))
            });
        }

        for (number, minor) in self.view(register).due_reclaims().unwrap() {
            self.decide(register, &format!("reclaims {minor}"), |state, context| {
                Ok(vec![sale::reclaim_gift_card(
                    state, &number, minor, context,
                )])
            });
        }
    }

    fn write(&mut self, register: u32, fact: Fact) {
        let hlc = Hlc {
            wall_ms: self.now.unix_ms,
            counter: self.entries(register).len() as u32,
        };
        let journal = &mut self.lanes[register as usize - 1].journal;
        journal.write_at(hlc, fact);
    }

    /// Changes reference data, as an import does.
    pub fn import(&mut self, register: u32, record: Record) {
        self.now.unix_ms += 1000;
        self.tell(register, &format!("imports {record:?}"));

        let edit = Edit::new("import", vec![record]);
        let set = (self.view(register)).prepare_change_set(edit, register, self.now.unix_ms);
        let mut set = set.unwrap().unwrap();
        if let Some(import) = &mut set.stock_import {
            import.at = self.now;
        }

        self.write(register, Fact::ChangeSet(Box::new(set)));
        self.apply(register);
    }

    /// Corrects the quantity and the cost of the movement in an entry, as the back office does.
    pub fn correct(&mut self, register: u32, entry: &Entry, milli: i64, cost: Option<UnitCost>) {
        let Some(Event::Stock(event)) = entry.event() else {
            panic!("the entry moves no stock");
        };
        let (_, original) = event
            .movement((0, 0, entry.lane.tag(), entry.seq).into())
            .unwrap();
        let known = self
            .view(register)
            .stock_movement(&original.document)
            .unwrap()
            .unwrap();

        let what = format!(
            "corrects the entry from {} to {milli} at {cost:?}",
            event.at()
        );
        self.decide(register, &what, |_, context| {
            let new = StockCorrection {
                milli,
                cost,
                ..known.undone()
            };
            sale::OfficeClerk::new(&manager(register), context).correct_stock(&known, &new)
        });
    }

    /// Posts a delivery of one item as of a day, as the back office does.
    pub fn post_delivery(
        &mut self,
        register: u32,
        document: &str,
        day: BusinessDay,
        line: &StockTaskLine,
    ) {
        self.decide(
            register,
            &format!("posts {document} as of {day}: {line:?}"),
            |_, context| {
                let clerk = sale::OfficeClerk::new(&manager(register), context);
                let entered = EnteredStockLine {
                    code: line.item.0.clone(),
                    quantity: format_milli(line.milli),
                    lot: None,
                };
                let cost = line.cost.map(|cost| cost.to_string());
                let events = clerk.move_stock(
                    &StockOperation::Receive { reference: None },
                    &entered,
                    cost.as_deref(),
                )?;
                Ok(clerk.post_lines(document, clerk.moment_on(day), events))
            },
        );
    }

    /// Journals something that is not a register's event.
    pub fn record(&mut self, register: u32, fact: Fact) {
        self.now.unix_ms += 1000;
        self.tell(register, &format!("records {fact:?}"));
        self.write(register, fact);
        self.apply(register);
    }

    /// Receives a shipment that head office has announced.
    pub fn receive_transfer(&mut self, register: u32, number: &str, item: &str, milli: i64) {
        self.decide(
            register,
            &format!("receives {milli} of {number}"),
            |_, context| {
                let line = EnteredStockLine {
                    code: item.to_owned(),
                    quantity: format_milli(milli),
                    lot: None,
                };
                let action = StockTransferAction::Receive {
                    number: number.to_owned(),
                };
                sale::OfficeClerk::new(&manager(register), context).transfer(&action, &[line], 1)
            },
        );
    }

    /// Journals the events that `decide` returns.
    fn decide(
        &mut self,
        register: u32,
        what: &str,
        decide: impl FnOnce(&Register, &Context<'_>) -> Result<Vec<Event>, Refusal>,
    ) {
        self.now.unix_ms += 1000;
        self.tell(register, what);

        let view = self.view(register);
        let lane = &self.lanes[register as usize - 1];
        let context = Context {
            terminal: Some(["T1", "T2"][register as usize - 1]),
            keyed_hash: &|text| ledger::short_digest(text.as_bytes()),
            ..lane.journal.context(&view, &self.book, self.now)
        };
        let events = decide(&lane.register, &context);
        let events = events.unwrap_or_else(|refusal| panic!("{}refused: {refusal}", self.story));

        for event in events {
            sale::evolve(&mut self.lanes[register as usize - 1].register, &event);
            self.write(register, register_fact(event));
        }
        if self.register(register).cart.is_none() {
            self.apply(register);
        }
    }

    /// Runs a command or a terminal's response, in the syntax of `testkit::syntax`.
    pub fn run(&mut self, register: u32, text: &str) {
        self.decide(register, text, |register, context| {
            decide_step(register, text, context)
        });
    }
}
