//! Test fixtures: an in-memory store, and journals for its lanes.

use std::collections::BTreeSet;

use catalog::{BookVersion, Employee, Item, ItemCode, Record, Role, TaxCategory};
use ledger::{
    Admission, CLUSTER_VERSION, Certificate, ClosingRecord, Decision, Ed25519LaneKey, Edit, Entry,
    Epoch, EpochCause, ExceptionKind, ExceptionRecord, Fact, Head, Hlc, Incarnation, LaneId,
    LaneSignature, MemoryTables, Outcome, Proposal, Row, Settlement, ShareRequest, StoreId,
    StoreView, Table, Tables, apply, apply_edit, compute_hash, stored_hash,
};
use model::{
    BusinessDay, CardApproval, CardOperation, CardPayment, CardRequest, CardTenderRef,
    CardTransaction, CartId, Event, LimitedResource, Line, LineData, LineTax, LineTotal, LocalTime,
    Receipt, Reservation, ReturnBasis, ReturnOrigin, SaleEvent, Share, ShareId, Tender, Totals,
};
use money::{Currency, Money, Quantity, Rate, Unit};
use promotions::CompiledBook;
use sale::Context;

pub const STORE: StoreId = StoreId([0x5a; 16]);
pub const DAY_MS: u64 = 24 * 60 * 60 * 1000;
pub const DAY: &str = "2026-11-27";

/// Returns the lane id for a letter such as `a` or `b`.
pub fn lane(letter: char) -> LaneId {
    LaneId([letter as u8; 16])
}

pub fn signing_key(letter: char) -> Ed25519LaneKey {
    Ed25519LaneKey::from_secret(&[letter as u8; 32]).unwrap()
}

/// Returns the admission of an invited lane, whose number is its letter's position in the alphabet.
pub fn admission(sponsor: char, letter: char) -> Admission {
    Admission {
        store: STORE,
        lane: lane(letter),
        peer: signing_key(letter).peer().to_owned(),
        name: format!("Lane {letter}"),
        number: u32::from(letter) - u32::from('a') + 1,
        sponsor: lane(sponsor),
        inviter: None,
        at_ms: 0,
        succession: None,
    }
}

/// Returns the certificate with which lane `a` admits lane `b`.
pub fn sample_certificate() -> Box<Certificate> {
    Box::new(admission('a', 'b').sign(&signing_key('a'), None))
}

pub fn cart_id(letter: char, number: u64) -> CartId {
    let lane = lane(letter);
    CartId { lane, number }
}

/// Returns [`DAY`] as a business day.
pub fn business_day() -> BusinessDay {
    DAY.parse().unwrap()
}

pub fn usd(minor: i64) -> Money {
    Money::from_minor(minor, Currency::USD)
}

/// The replicated state of a store. Tests apply commands to it directly.
#[derive(Clone, Default)]
pub struct TestStore {
    pub tables: MemoryTables,
    pub index: u64,
}

impl TestStore {
    /// Creates a store with one lane per letter. The first letter is the founding lane.
    pub fn with_lanes(letters: &str) -> TestStore {
        let mut store = TestStore::default();
        for command in creation_commands(letters) {
            store.apply(&command);
        }
        store
    }

    /// Creates a store with only lane `a`, which supports `version`.
    pub fn with_version(version: u16) -> TestStore {
        let mut commands = creation_commands("a");
        let Proposal::CreateStore { supports, .. } = &mut commands[0] else {
            panic!("the first command creates the store");
        };
        *supports = version;
        let mut store = TestStore::default();
        store.apply(&commands[0]);
        store
    }

    pub fn apply(&mut self, command: &Proposal) -> Outcome {
        self.index += 1;
        // Commands reach every replica as bytes.
        let command = Proposal::decode(&command.encode()).unwrap();
        let outcome = apply(&mut self.tables, self.index, &command).unwrap();
        assert_eq!(
            stored_hash(&self.tables).unwrap(),
            compute_hash(&self.tables).unwrap(),
            "the running hash matches the computed hash"
        );
        assert_eq!(self.view().check_invariants().unwrap(), [""; 0]);
        Outcome::decode(&outcome.encode()).unwrap()
    }

    pub fn ingest(&mut self, entries: &[Entry]) {
        let entries = entries.to_vec();
        self.apply(&Proposal::Ingest { entries });
    }

    pub fn view(&self) -> StoreView<'_> {
        StoreView::new(&self.tables)
    }

    /// Changes reference data and returns the new price book version.
    pub fn change_records(&mut self, records: Vec<Record>) -> BookVersion {
        self.edit(0, Edit::new("test", records)).unwrap()
    }

    /// Applies an edit that was made at `now_ms`, without writing to a journal. The error is the reason for
    /// refusing it.
    pub fn edit(&mut self, now_ms: u64, edit: Edit) -> Result<BookVersion, String> {
        self.index += 1;
        apply_edit(&mut self.tables, self.index, edit, now_ms).unwrap()
    }

    pub fn closing_record(&self) -> ClosingRecord {
        self.view().closing_record(self.index).unwrap()
    }

    /// Starts the next epoch as lane 1, and returns it.
    pub fn begin_epoch(&mut self, cause: EpochCause) -> Epoch {
        let epoch = Epoch::of(self.index).next(1);
        self.index = epoch.base();
        assert_eq!(self.apply(&Proposal::BeginEpoch(cause)), Outcome::Done);
        epoch
    }

    pub fn finish_replay(&mut self, entries: &[Entry]) {
        let entries = entries.to_vec();
        let proof = Vec::new();
        self.apply(&Proposal::Replay { entries, proof });
        assert_eq!(self.apply(&Proposal::EndReplay), Outcome::Done);
    }

    /// Writes a fact to `journal` and applies it.
    pub fn ingest_fact(&mut self, journal: &mut Journal, fact: Fact) {
        self.ingest(&[journal.write(fact)]);
    }

    /// Applies a decision as the next entry of a lane whose journal the test does not continue.
    pub fn decide(&mut self, letter: char, decision: Decision) -> Outcome {
        let mut journal = Journal::for_lane(letter);
        journal.head = self.view().lane(journal.lane).unwrap().unwrap().head;
        self.ingest_fact(&mut journal, Fact::Decided(decision.clone()));

        let outcome = self.view().decision_outcome(journal.lane, &decision);
        outcome.unwrap().unwrap_or(Outcome::Done)
    }

    /// Settles an exception like [`TestStore::decide`].
    pub fn settle(&mut self, letter: char, number: u64) -> Outcome {
        self.decide(letter, self.settlement(number))
    }

    /// Returns a manager's decision on an exception.
    pub fn settlement(&self, number: u64) -> Decision {
        Decision::Settled {
            exception: self.view().exception_key(number).unwrap().unwrap(),
            settlement: Settlement {
                by: "102".to_owned(),
                at: fixed_time(),
                decision: "seen".to_owned(),
            },
        }
    }

    /// Returns the leader's report that a lane is unreachable.
    pub fn unreachable(&self, letter: char, leases_expired: bool) -> Decision {
        let lane = lane(letter);
        let mut shares = self.view().shares().unwrap();
        shares.retain(|(holder, _)| *holder == lane);

        Decision::Unreachable {
            lane,
            next_seq: self.view().lane(lane).unwrap().unwrap().head.next_seq,
            leases_expired,
            shares: shares.into_iter().map(|(_, share)| share).collect(),
        }
    }

    /// Copies the store's decisions into `journal`, as the leader does.
    pub fn journal_decisions(&mut self, journal: &mut Journal) {
        for decision in self.view().unjournaled_decisions().unwrap() {
            self.ingest_fact(journal, Fact::Decided(decision));
        }
        assert_eq!(self.view().unjournaled_decisions().unwrap(), []);
    }

    pub fn missing(&self) -> BTreeSet<LaneId> {
        self.view().missing_lanes().unwrap()
    }

    pub fn ingest_signed(&mut self, mut entries: Vec<Entry>) {
        for entry in &mut entries {
            entry.signature = Some(LaneSignature([1; 64]));
        }
        self.ingest(&entries);
    }

    pub fn seal_on_day(&self, day: u64) -> Option<Proposal> {
        self.view()
            .next_seal(fixed_time().unix_ms + day * DAY_MS, DAY_MS)
            .unwrap()
    }

    pub fn seal_until(&mut self, day: u64) {
        while let Some(seal) = self.seal_on_day(day) {
            assert_eq!(self.apply(&seal), Outcome::Done);
        }
    }

    /// Seals everything but open sales.
    pub fn seal_all(&mut self) {
        self.seal_until(1000);
    }

    pub fn row_count(&self, table: Table) -> usize {
        self.rows(table).len()
    }

    pub fn rows(&self, table: Table) -> Vec<Row> {
        self.tables.scan(table, &[], usize::MAX).unwrap()
    }

    pub fn ingest_receipt(&mut self, journal: &mut Journal, receipt: Receipt) {
        self.ingest_fact(journal, completed_fact(receipt));
    }

    pub fn ingest_event(&mut self, journal: &mut Journal, event: Event) {
        self.ingest_fact(journal, register_fact(event));
    }

    pub fn exception_list(&self) -> Vec<ExceptionRecord> {
        self.view().exception_list().unwrap()
    }

    pub fn exception_kinds(&self) -> Vec<ExceptionKind> {
        self.exceptions()
            .into_iter()
            .map(|(kind, _)| kind)
            .collect()
    }

    /// Asserts that the only exception is of this kind and about this journal entry.
    #[track_caller]
    pub fn assert_raised(&self, kind: ExceptionKind, letter: char, seq: u64) {
        assert_eq!(self.exceptions(), [(kind, Some((lane(letter), seq)))]);
    }

    pub fn first_exception_message(&self) -> String {
        self.exception_list()[0].message.to_string()
    }

    /// Returns the kind of each exception, with the lane and sequence number of its entry.
    pub fn exceptions(&self) -> Vec<(ExceptionKind, Option<(LaneId, u64)>)> {
        let list = self.exception_list();
        assert_eq!(list.len() as u64, self.view().exception_count().unwrap());
        list.iter().map(|e| (e.kind, e.lane.zip(e.seq))).collect()
    }
}

/// Returns a store and the journal of its only lane, `a`.
pub fn one_lane() -> (TestStore, Journal) {
    (TestStore::with_lanes("a"), Journal::for_lane('a'))
}

/// Returns a store and the journals of its lanes `a` and `b`.
pub fn two_lanes() -> (TestStore, Journal, Journal) {
    let store = TestStore::with_lanes("ab");
    (store, Journal::for_lane('a'), Journal::for_lane('b'))
}

/// Returns the commands that create a store with one lane per letter.
pub fn creation_commands(letters: &str) -> Vec<Proposal> {
    let mut commands = Vec::new();
    for (number, letter) in (1..).zip(letters.chars()) {
        let lane = lane(letter);
        let lane_name = format!("Lane {number}");
        let peer = format!("peer-{letter}");
        if number == 1 {
            commands.push(Proposal::CreateStore {
                store: STORE,
                name: "Corner shop".to_owned(),
                lane,
                lane_name,
                peer,
                supports: CLUSTER_VERSION,
            });
        } else {
            commands.push(invite(number, 1_000));
            commands.push(Proposal::Admit {
                invitation: number,
                lane,
                lane_name,
                peer,
                now_ms: 0,
            });
        }
    }
    commands
}

pub fn invite(invitation: u32, expires_ms: u64) -> Proposal {
    Proposal::Invite {
        invitation,
        code_hash: [1; 32],
        expires_ms,
        by: lane('a'),
    }
}

#[derive(Clone)]
pub struct Journal {
    pub store: StoreId,
    pub lane: LaneId,
    pub head: Head,
    pub entries: Vec<Entry>,
}

impl Journal {
    pub fn for_lane(letter: char) -> Journal {
        Journal {
            store: STORE,
            lane: lane(letter),
            head: Head::default(),
            entries: Vec::new(),
        }
    }

    /// Returns the context in which this journal's lane decides commands. It accepts every PIN.
    pub fn context<'a>(
        &self,
        view: &'a StoreView<'_>,
        book: &'a CompiledBook,
        now: LocalTime,
    ) -> Context<'a> {
        let number = u32::from(self.lane.0[0] - b'a') + 1;
        Context {
            lane_name: "Lane",
            terminal: Some("T1"),
            pin_matches: &|_, _| true,
            ..Context::new(view, view, book, now, self.store, self.lane, number)
        }
    }

    pub fn write(&mut self, fact: Fact) -> Entry {
        self.write_with_version(CLUSTER_VERSION, fact)
    }

    /// Writes a change set that changes the records of `store`.
    pub fn change_records(&mut self, store: &TestStore, records: Vec<Record>) -> Entry {
        let set = store
            .view()
            .prepare_change_set(Edit::new("test", records), 1, 0);
        self.write(Fact::ChangeSet(Box::new(set.unwrap().unwrap())))
    }

    /// Writes a fact using cluster version `v`.
    pub fn write_with_version(&mut self, v: u16, fact: Fact) -> Entry {
        let hlc = Hlc {
            wall_ms: 1_795_773_600_000 + self.head.next_seq,
            counter: 0,
        };
        self.seal(v, hlc, fact)
    }

    /// Writes a fact with the timestamp `hlc`.
    pub fn write_at(&mut self, hlc: Hlc, fact: Fact) -> Entry {
        self.seal(CLUSTER_VERSION, hlc, fact)
    }

    fn seal(&mut self, v: u16, hlc: Hlc, fact: Fact) -> Entry {
        let entry = self.head.append(v, self.store, self.lane, hlc, fact);
        self.entries.push(entry.clone());
        entry
    }

    /// Writes the completion of a sale.
    pub fn complete(&mut self, receipt: Receipt) -> Entry {
        self.write(completed_fact(receipt))
    }

    /// Writes a sale. Each line is an item id, a quantity in thousandths and an amount in cents.
    pub fn sell(&mut self, day: &str, lines: &[(&str, i64, i64)]) -> Entry {
        let cart = CartId {
            lane: self.lane,
            number: self.head.next_seq,
        };
        self.complete(receipt(cart, day, lines))
    }
}

pub fn register_fact(event: Event) -> Fact {
    Fact::Register {
        event,
        request: None,
    }
}

pub fn completed_fact(receipt: Receipt) -> Fact {
    register_fact(Event::Sale(SaleEvent::Completed {
        cart: receipt.cart,
        receipt: Box::new(receipt),
    }))
}

/// Replaces a receipt's change with the cash tender that makes its tenders add up to its total.
pub fn settled_in_cash(mut receipt: Receipt) -> Receipt {
    let paid = receipt.tenders.iter().map(|tender| tender.amount().minor());
    let amount = usd(paid.fold(receipt.totals.total.minor(), i64::saturating_sub));
    receipt.tenders.push(Tender::Cash { amount });
    receipt.change = usd(0);
    receipt
}

pub fn fixed_time() -> LocalTime {
    LocalTime {
        unix_ms: 1_795_773_600_000,
        offset_minutes: -300,
    }
}

pub fn line(number: u32, item: &str, milli: i64, unit_price: Money) -> Line {
    let whole = milli % 1000 == 0;
    Line::from(LineData {
        number,
        item: item.into(),
        code: item.to_owned(),
        description: format!("Item {item}"),
        department: "grocery".into(),
        brand: Some("Hill Farm".to_owned()),
        quantity: if whole {
            Quantity::each(milli / 1000)
        } else {
            Quantity::from_grams(milli)
        },
        unit_price,
        deposit: None,
        tax: LineTax {
            id: "standard".into(),
            name: "Sales tax".to_owned(),
            rate: Rate::from_percent(8),
            included: false,
            parts: Vec::new(),
        },
        price_override: None,
        voided: false,
        detail: Default::default(),
    })
}

/// Returns a line total without discounts, deposits or taxes.
pub fn line_total(line: u32, extended: Money) -> LineTotal {
    let zero = usd(0);
    LineTotal {
        line,
        extended,
        discount: zero,
        deposit: zero,
        tax: zero,
        promotions: Vec::new(),
        tax_detail: Default::default(),
        units: Vec::new(),
    }
}

/// Returns the origin of a restocked return against the first line of `receipt`.
pub fn return_origin(receipt: &str, cost: LineTotal) -> Box<ReturnOrigin> {
    Box::new(ReturnOrigin {
        basis: ReturnBasis::Receipted {
            receipt: receipt.into(),
            line: 1,
        },
        funding: Default::default(),
        cost,
        reason: "does not fit".to_owned(),
        restock: true,
        gift: false,
    })
}

pub fn card_transaction(id: &str) -> CardTransaction {
    CardTransaction {
        id: id.to_owned(),
        time: "2026-11-27T10:00:00Z".to_owned(),
    }
}

pub fn card_approval(minor: i64, id: &str) -> CardApproval {
    CardApproval::new(usd(minor), card_transaction(id))
}

/// Returns a payment that empties a gift card.
pub fn gift_card_tender(number: &str, minor: i64) -> Tender {
    Tender::GiftCard {
        number: number.into(),
        amount: usd(minor),
        balance: usd(0),
    }
}

pub fn lane_started(supports: u16) -> Fact {
    Fact::LaneStarted {
        name: "Lane 1".to_owned(),
        release: "0.1.0".to_owned(),
        supports,
        incarnation: Incarnation(1),
        node: 7,
    }
}

/// Returns the share with this number in a lane's first run.
pub fn share(number: u64, resource: LimitedResource, units: i64) -> Share {
    Share {
        id: ShareId { started: 1, number },
        reservation: Reservation { resource, units },
    }
}

pub fn claim_of(letter: char, share: Share, prefetch: i64) -> Proposal {
    Proposal::Claim {
        lane: lane(letter),
        entries: Vec::new(),
        requests: vec![ShareRequest { share, prefetch }],
    }
}

pub fn tax(id: &str, name: &str, rate: Rate) -> TaxCategory {
    TaxCategory {
        id: id.into(),
        name: name.to_owned(),
        rate,
        included: false,
        parts: Vec::new(),
    }
}

/// Returns a request of lane `a` to the terminal `POI-1`.
pub fn card_request(number: u64, operation: CardOperation) -> CardRequest {
    CardRequest {
        number,
        reference: format!("R{number}"),
        cart: cart_id('a', 1),
        terminal: "POI-1".to_owned(),
        route: None,
        inherited: None,
        intent: None,
        operation,
        by: "101".into(),
        at: fixed_time(),
    }
}

/// Returns the payment that results from [`card_request`].
pub fn card_payment(number: u64, approval: CardApproval) -> CardPayment {
    CardPayment {
        number,
        reference: format!("R{number}"),
        terminal: "POI-1".to_owned(),
        route: None,
        approval,
        refund_of: None,
        over_limit: false,
    }
}

/// Returns a refund of part of `original`, which the card ending in 0119 paid.
pub fn card_refund(minor: i64, original: &CardTransaction) -> CardOperation {
    CardOperation::Refund {
        amount: usd(minor),
        tip: None,
        source: Some(CardTenderRef {
            receipt: "1-000001".into(),
            tender: 1,
        }),
        tender: None,
        original: original.clone(),
        charged_at: None,
        last_four: Some("0119".to_owned()),
    }
}

pub fn receipt(cart: CartId, day: &str, lines: &[(&str, i64, i64)]) -> Receipt {
    let total = usd(lines.iter().map(|(_, _, minor)| minor).sum());
    let zero = usd(0);
    Receipt {
        id: format!("1-{:06}", cart.number).into(),
        cart,
        lane_name: "Lane 1".to_owned(),
        store_name: "Corner shop".to_owned(),
        cashier: "101".into(),
        cashier_name: "Ada".to_owned(),
        customer: None,
        day: day.parse().unwrap(),
        opened_at: fixed_time(),
        priced_at: fixed_time(),
        book: BookVersion(1),
        reference: None,
        lines: (1..)
            .zip(lines)
            .map(|(number, (item, milli, minor))| line(number, item, *milli, usd(*minor)))
            .collect(),
        totals: Totals {
            lines: Vec::new(),
            promotions: Vec::new(),
            taxes: Vec::new(),
            gross: total,
            discount: zero,
            deposits: zero,
            tax_added: zero,
            tax_included: zero,
            total,
            points: Vec::new(),
            next_coupons: Vec::new(),
            gifts: Default::default(),
        },
        tenders: vec![Tender::Cash {
            amount: total + usd(100),
        }],
        change: usd(100),
        detail: Default::default(),
    }
}

pub fn item(id: &str, minor: i64, codes: &[&str]) -> Item {
    Item {
        id: id.into(),
        description: format!("Item {id}"),
        department: "grocery".into(),
        brand: None,
        sold_by: Unit::Each,
        price: usd(minor),
        tax: "standard".into(),
        age_min: None,
        deposit: None,
        codes: codes
            .iter()
            .map(|code| ItemCode::parse(code).unwrap())
            .collect(),
        selling: Default::default(),
        archived: false,
        price_excess: 0,
    }
}

pub fn employee(id: &str) -> Employee {
    Employee {
        id: id.into(),
        name: format!("Employee {id}"),
        role: Role::Cashier,
        pin_hash: "$argon2id$v=19$m=19456,t=2,p=1$…".to_owned(),
        left: false,
    }
}

/// Returns the sum of an item's movements in thousandths, whether or not its stock is tracked.
pub fn moved_milli(view: &StoreView<'_>, item: &str) -> i64 {
    let level = view
        .stock_level(&item.into())
        .expect("the state can be read");
    level.map_or(0, |level| level.journaled_milli)
}
