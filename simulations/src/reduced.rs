//! A reduced store for fast random runs and model checking. It uses the real `sale::decide`, `ledger::apply`
//! and `ledger::Wallet`, but replaces Raft with a single log and everything else with an adversary.
//!
//! A [`Contest`] makes several lanes compete for one limited resource, and the adversary chooses every
//! [`Move`]. Requests and responses may be delayed, lost or duplicated. Journals reach the store at any time,
//! processes crash, and clocks jump. Lanes may also act on a stale view of the store from the start of the
//! contest.

mod chain;
mod histories;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use catalog::Reference;
use ledger::{
    CLUSTER_VERSION, Edit, Entry, Fact, Grant, Head, Hlc, LaneId, MemoryTables, Outcome, Proposal,
    ShareRequest, StoreId, StoreView, Table, Tables, Wallet, apply,
};
use model::{
    CartCommand, CartEvent, Command, Event, LocalTime, PaymentMethod, Receipt, Register, SaleEvent,
    Tender,
};
use promotions::{CompiledBook, PromotionFile};
use sale::{Context, DecideError, Lookups, Need, Reservations, decide, evolve};
use strum::VariantArray;

use crate::commands::{
    CANCEL_TENDER, CASH, pay_part_in_cash, pay_with, scan_quantity, set_customer, sign_in_as,
    void_cart,
};
use crate::fixtures::{CUSTOMER_IDS, MANAGER_ID};
use crate::random::SimRng;
use crate::{fixtures, scenario};
pub use histories::{Histories, HistoryCases};

const STORE: StoreId = StoreId([1; 16]);
const IN_MEMORY: &str = "in-memory tables cannot fail";
/// A time that is long enough for a lane to release an unused share of a resource.
const SHARE_EXPIRY_MS: u64 = 60_000;

/// The limited resource that the lanes compete for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
pub enum Contest {
    GiftCard,
    Points,
    Refund,
    TakeOver,
    Doorbuster,
    /// The same points are spent in two stores, over a head office link that loses, delays and duplicates
    /// messages.
    TwoStores,
}

/// One step that the adversary can take. Lanes and requests are identified by index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    /// The cashier issues the next command, which either executes or sends a reservation request.
    Try {
        lane: usize,
        is_stale: bool,
    },
    /// The command stops waiting and proceeds with the reservations that the lane already has.
    StopWaiting(usize),
    /// The customer leaves.
    Leave(usize),
    /// The log commits the request with this index, possibly for a second time.
    Commit(usize),
    /// The request's latest response arrives, or the lane gives up on it.
    Respond(usize),
    /// The given number of entries from a lane's journal reach the store.
    Ingest(usize, usize),
    /// The lane's clock advances by the given milliseconds. The lane then releases unused shares of the
    /// resource and tops up shares that are low.
    Review(usize, u64),
    Crash(usize),
}

#[derive(Clone, Debug)]
struct ReducedLane {
    register: Register,
    head: Head,
    unreplicated: Vec<Entry>,
    wallet: Wallet,
    now_ms: u64,
    /// The index of the lane's next command in the contest's command list.
    step: usize,
}

impl ReducedLane {
    fn start_requests(&mut self, needs: &[Need]) -> Vec<ShareRequest> {
        Vec::from_iter(needs.iter().filter_map(|need| match need {
            Need::Reservation(wanted) => {
                Some(self.wallet.start_request(wanted.clone(), self.now_ms))
            }
            _ => None,
        }))
    }

    fn finish_requests(&mut self, requests: &[ShareRequest], grants: &[Grant]) {
        for (place, request) in requests.iter().enumerate() {
            self.wallet
                .finish_request(request, grants.get(place), self.now_ms);
        }
    }
}

#[derive(Clone, Debug, Hash)]
struct Request {
    lane: usize,
    wants: Vec<ShareRequest>,
    answer: Vec<Grant>,
}

#[derive(Clone, Debug)]
pub struct ReducedStore {
    contest: Contest,
    book: Arc<CompiledBook>,
    store: Arc<MemoryTables>,
    /// The store's state at the start of the contest.
    stale: Arc<MemoryTables>,
    tills: Vec<Arc<ReducedLane>>,
    requests: Vec<Request>,
    /// The name of every lane's card terminal.
    terminal: Option<&'static str>,
    /// The amount of the resource paid out so far, according to the receipts.
    pub paid_out: i64,
}

fn id(lane: usize) -> LaneId {
    LaneId([lane as u8 + 1; 16])
}

impl Contest {
    pub const ALL: [Self; Self::VARIANTS.len()] = *Self::VARIANTS.first_chunk().unwrap();

    pub fn lane_count(self) -> usize {
        if self == Contest::Doorbuster { 20 } else { 5 }
    }

    /// The total amount of the resource that the lanes compete for. The unit depends on the contest: cents,
    /// points, refunds, receipts or items.
    pub fn total_supply(self) -> i64 {
        match self {
            Contest::GiftCard => 2_000,
            Contest::Points | Contest::TwoStores => 20,
            Contest::Refund | Contest::TakeOver => 1,
            Contest::Doorbuster => 50,
        }
    }

    fn commands(self, lane: usize) -> Vec<Command> {
        match self {
            Contest::GiftCard => vec![
                scan_quantity("EGGS", 3 + lane as u32),
                pay_with(PaymentMethod::GiftCard {
                    number: "G".to_owned(),
                }),
                CASH,
            ],
            // The sale is too small to earn a point.
            Contest::Points | Contest::TwoStores => vec![
                set_customer(CUSTOMER_IDS[0]),
                scan_quantity("BANANAS", "0.5"),
                pay_with(PaymentMethod::Points),
                CASH,
            ],
            Contest::Refund => vec![fixtures::return_first_line("1-000001"), CASH],
            Contest::TakeOver => vec![
                Command::Cart(CartCommand::TakeOver {
                    lane: 1,
                    cart: None,
                }),
                CASH,
            ],
            Contest::Doorbuster => vec![scan_quantity("TOWELS", 1 + lane as u32 % 6), CASH],
        }
    }

    fn paid_out_by(self, receipt: &Receipt) -> i64 {
        let tendered = receipt.tenders.iter().map(|tender| match tender {
            Tender::GiftCard { amount, .. } => amount.minor(),
            Tender::Points { points, .. } => *points,
            _ => 0,
        });
        match self {
            Contest::GiftCard | Contest::Points | Contest::TwoStores => tendered.sum(),
            Contest::Refund | Contest::TakeOver => 1,
            Contest::Doorbuster => receipt
                .totals
                .promotions
                .iter()
                .map(|part| i64::from(part.times))
                .sum(),
        }
    }

    /// Creates a store with this reference data, and signs the manager in at lanes 0 to `lanes`.
    fn open_store(self, records: Vec<catalog::Record>, lanes: usize) -> ReducedStore {
        let mut store = ReducedStore {
            contest: self,
            book: Arc::new(CompiledBook::empty()),
            store: Arc::default(),
            stale: Arc::default(),
            tills: Vec::new(),
            requests: Vec::new(),
            terminal: None,
            paid_out: 0,
        };
        let name = String::new;
        store.commit(&Proposal::CreateStore {
            store: STORE,
            name: name(),
            lane: id(0),
            lane_name: name(),
            peer: name(),
            supports: CLUSTER_VERSION,
        });
        store.edit(Edit::new(name(), records));
        let view = StoreView::new(store.store.as_ref());
        let text = view
            .promotions_at(view.version())
            .expect(IN_MEMORY)
            .unwrap_or_default();
        let book = PromotionFile::parse(&text)
            .and_then(|file| CompiledBook::compile(&file, view.settings().currency));
        store.book = Arc::new(book.expect("the simulator's promotions are valid"));
        for lane in 0..=lanes {
            store.admit(lane);
        }
        store
    }

    /// Creates a store in which `lanes` lanes, indexed from 1, compete for the resource. Lane 0 only sets up
    /// the contest: it has sold the resource and then crashed partway through its next sale.
    pub fn create_store(self, lanes: usize) -> ReducedStore {
        let records = fixtures::initial_records(&scenario::built_in("doorbusters"));
        let mut store = self.open_store(records, lanes);
        let customer = set_customer(CUSTOMER_IDS[0]);
        for command in [
            scan_quantity("EGGS", 5),
            customer,
            CASH,
            fixtures::gift_card_sale("G"),
            CASH,
            scan_quantity("EGGS", 5),
            pay_part_in_cash("9.60"),
        ] {
            store
                .command(0, &command, false, None)
                .expect("the command needs no reservation");
        }
        store.ingest_all();
        ReducedStore {
            stale: store.store.clone(),
            paid_out: 0,
            ..store
        }
    }
}

impl ReducedStore {
    fn admit(&mut self, lane: usize) {
        let invitation = lane as u32;
        let peer = lane.to_string();
        self.commit(&Proposal::Invite {
            invitation,
            code_hash: [0; 32],
            expires_ms: 1,
            by: id(0),
        });
        self.commit(&Proposal::Admit {
            invitation,
            lane: id(lane),
            lane_name: peer.clone(),
            peer,
            now_ms: 0,
        });
        self.tills.push(Arc::new(ReducedLane {
            register: Register::default(),
            head: Head::default(),
            unreplicated: Vec::new(),
            wallet: Wallet::new(0),
            now_ms: 0,
            step: 0,
        }));
        let sign_in = sign_in_as(MANAGER_ID);
        self.command(lane, &sign_in, false, None)
            .expect("the manager can sign in");
    }

    fn commit(&mut self, proposal: &Proposal) -> Outcome {
        apply(Arc::<MemoryTables>::make_mut(&mut self.store), 0, proposal).expect(IN_MEMORY)
    }

    fn claim(&mut self, lane: usize, requests: Vec<ShareRequest>) -> Option<Vec<Grant>> {
        let claim = Proposal::Claim {
            lane: id(lane),
            entries: Vec::new(),
            requests,
        };
        match self.commit(&claim) {
            Outcome::Granted { grants, .. } => Some(grants),
            _ => None,
        }
    }

    fn edit(&mut self, edit: Edit) {
        let tables = Arc::<MemoryTables>::make_mut(&mut self.store);
        let applied = ledger::apply_edit(tables, 0, edit, 0).expect(IN_MEMORY);
        applied.expect("the simulator's records are valid");
    }

    fn lane_mut(&mut self, lane: usize) -> &mut ReducedLane {
        Arc::make_mut(&mut self.tills[lane])
    }

    fn journal(&mut self, lane: usize, fact: Fact) {
        let till = self.lane_mut(lane);
        let entry = till
            .head
            .append(CLUSTER_VERSION, STORE, id(lane), Hlc::default(), fact);
        till.unreplicated.push(entry);
    }

    fn command(
        &mut self,
        lane: usize,
        command: &Command,
        is_stale: bool,
        lookups: Option<&Lookups>,
    ) -> Result<(), DecideError> {
        let events = self.with_context(lane, is_stale, lookups, |register, context| {
            decide(register, command, context)
        })?;
        self.record_events(lane, &events);
        Ok(())
    }

    fn with_context<T>(
        &self,
        lane: usize,
        is_stale: bool,
        lookups: Option<&Lookups>,
        decide: impl FnOnce(&Register, &Context<'_>) -> T,
    ) -> T {
        let view = StoreView::new(if is_stale {
            self.stale.as_ref()
        } else {
            self.store.as_ref()
        });
        let shares = self.tills[lane]
            .wallet
            .spendable_shares(self.tills[lane].now_ms);
        let context = Context {
            lookups,
            reservations: Reservations::from_shares(&shares, false),
            terminal: self.terminal,
            keyed_hash: &|text| SimRng::new(0).fork(text).next_u64(),
            pin_matches: &|_, _| true,
            ..Context::new(
                &view,
                &view,
                &self.book,
                LocalTime::utc(crate::clock::START_UNIX_MS),
                STORE,
                id(lane),
                lane as u32 + 1,
            )
        };
        decide(&self.tills[lane].register, &context)
    }

    fn record_events(&mut self, lane: usize, events: &[Event]) {
        for event in events.iter().cloned() {
            let till = self.lane_mut(lane);
            evolve(&mut till.register, &event);
            match &event {
                Event::Cart(CartEvent::ReservationsHeld { drawn, .. }) => {
                    till.wallet.spend(drawn, till.now_ms)
                }
                Event::Sale(SaleEvent::Completed { receipt, .. }) => {
                    self.paid_out += self.contest.paid_out_by(receipt)
                }
                _ => {}
            }
            self.journal(
                lane,
                Fact::Register {
                    event,
                    request: None,
                },
            );
        }
    }

    fn next_command(&mut self, lane: usize, is_stale: bool, mut lookups: Option<Lookups>) {
        let command = &self.contest.commands(lane)[self.tills[lane].step];
        loop {
            let needs = match self.command(lane, command, is_stale, lookups.as_ref()) {
                Ok(()) => break,
                Err(DecideError::Refused(_)) => return,
                Err(DecideError::Needs(needs)) => needs,
            };
            let wants = self.lane_mut(lane).start_requests(&needs);
            if !wants.is_empty() {
                return self.requests.push(Request {
                    lane,
                    wants,
                    answer: Vec::new(),
                });
            }
            lookups.get_or_insert_default().record_fetched(needs, None);
        }
        let till = self.lane_mut(lane);
        till.step = if till.register.cart.is_some() {
            till.step + 1
        } else {
            0
        };
    }

    /// Returns the number of requests sent. Each can be committed and answered at any time.
    pub fn request_count(&self) -> usize {
        self.requests.len()
    }

    pub fn apply_move(&mut self, next: Move) {
        match next {
            Move::Try { lane, is_stale } => {
                self.next_command(lane, is_stale, Some(Lookups::default()))
            }
            Move::StopWaiting(lane) => self.next_command(lane, false, None),
            // A sale that was taken over counts only once it is finished, so its customer never leaves.
            Move::Leave(_) if self.contest == Contest::TakeOver => {}
            Move::Leave(lane) if self.tills[lane].step == 0 => {}
            Move::Leave(lane) => {
                for command in [CANCEL_TENDER, void_cart("left")] {
                    // Ignore refusals, because there may be no payment to cancel.
                    drop(self.command(lane, &command, false, None));
                }
                self.lane_mut(lane).step = 0;
            }
            Move::Commit(index) => {
                let Request { lane, wants, .. } = self.requests[index].clone();
                if let Some(grants) = self.claim(lane, wants) {
                    self.requests[index].answer = grants;
                }
            }
            Move::Respond(index) => {
                let request = self.requests[index].clone();
                self.lane_mut(request.lane)
                    .finish_requests(&request.wants, &request.answer);
            }
            Move::Ingest(lane, _) if self.tills[lane].unreplicated.is_empty() => {}
            Move::Ingest(lane, count) => {
                let unreplicated = &mut self.lane_mut(lane).unreplicated;
                let entries = unreplicated
                    .drain(..count.min(unreplicated.len()))
                    .collect();
                self.commit(&Proposal::Ingest { entries });
            }
            Move::Review(lane, passed_ms) => self.review(lane, passed_ms),
            Move::Crash(lane) => {
                let till = self.lane_mut(lane);
                till.wallet = Wallet::new(till.head.next_seq);
                self.journal(
                    lane,
                    Fact::LaneStarted {
                        name: String::new(),
                        release: String::new(),
                        supports: CLUSTER_VERSION,
                        incarnation: ledger::Incarnation(0),
                        node: lane as u64 + 1,
                    },
                );
            }
        }
    }

    fn review(&mut self, lane: usize, passed_ms: u64) {
        let store = self.store.clone();
        let view = StoreView::new(store.as_ref());
        let till = self.lane_mut(lane);
        till.now_ms += passed_ms;
        if till.unreplicated.is_empty() {
            till.wallet.forget_returned();
        }
        let shares = till
            .wallet
            .shares_to_return(&view, id(lane), till.now_ms)
            .expect(IN_MEMORY);
        till.wallet.mark_returned(&shares);
        let wants = till
            .wallet
            .start_top_ups(&view, till.now_ms)
            .expect(IN_MEMORY);
        self.requests.extend((!wants.is_empty()).then_some(Request {
            lane,
            wants,
            answer: Vec::new(),
        }));
        if !shares.is_empty() {
            self.journal(lane, Fact::SharesReturned { shares });
        }
    }

    fn ingest_all(&mut self) {
        (0..self.tills.len()).for_each(|lane| self.apply_move(Move::Ingest(lane, usize::MAX)));
    }

    /// Runs a lane's next command with no network faults.
    fn run_without_faults(&mut self, lane: usize, is_stale: bool) {
        let index = self.request_count();
        self.apply_move(Move::Try { lane, is_stale });
        if self.request_count() > index {
            self.apply_move(Move::Commit(index));
            self.apply_move(Move::Respond(index));
            self.next_command(lane, is_stale, None);
        }
    }

    /// Makes random moves, then heals the network and checks that exactly the supply gets paid out.
    pub fn run_contest(mut self, seed: u64) -> Result<(), String> {
        let mut rng = SimRng::new(seed);
        if self.contest == Contest::TwoStores {
            return chain::run_two_stores(self, rng);
        }
        for _ in 0..rng.between(1, 8 * self.lane_count() as u64) {
            self.random_move(&mut rng);
        }
        self.heal();
        let supply = self.contest.total_supply();
        self.drain_and_check(supply)
    }

    fn lane_count(&self) -> usize {
        self.tills.len() - 1
    }

    fn random_move(&mut self, rng: &mut SimRng) {
        let lane = 1 + rng.pick_index(self.lane_count());
        let is_stale = rng.chance_permille(500);
        let index = rng.pick_index(self.request_count().max(1));
        match rng.between(1, 16) {
            1..=3 => self.apply_move(Move::Try { lane, is_stale }),
            4 | 5 if self.request_count() > 0 => self.apply_move(Move::Commit(index)),
            6 if self.request_count() > 0 => self.apply_move(Move::Respond(index)),
            7 | 8 => self.apply_move(Move::Ingest(lane, 1 + rng.pick_index(8))),
            9 => self.apply_move(Move::Review(lane, *rng.pick(&[0, 300, SHARE_EXPIRY_MS]))),
            10 => self.apply_move(*rng.pick(&[
                Move::Crash(lane),
                Move::Leave(lane),
                Move::StopWaiting(lane),
            ])),
            _ => self.run_without_faults(lane, is_stale),
        }
    }

    /// Serves customers until the resource is exhausted, then checks that exactly `supply` was paid out.
    fn drain_and_check(mut self, supply: i64) -> Result<(), String> {
        let mut idle_rounds = 0;
        while idle_rounds < 2 * self.contest.commands(1).len() && self.paid_out <= supply {
            let before = self.paid_out;
            self.run_without_faults(self.lane_count().min(5), false);
            self.ingest_all();
            idle_rounds = if self.paid_out == before {
                idle_rounds + 1
            } else {
                0
            };
        }
        let view = StoreView::new(self.store.as_ref());
        let totals = view.reservation_totals().expect(IN_MEMORY);
        let exceptions = view.exception_list().expect(IN_MEMORY);
        if self.paid_out == supply
            && exceptions.is_empty()
            && totals.values().all(ledger::ReservationTotals::is_balanced)
        {
            Ok(())
        } else {
            Err(format!(
                "{} of {supply} were paid out; {totals:?}; {exceptions:?}",
                self.paid_out
            ))
        }
    }

    fn heal(&mut self) {
        let lanes = self.lane_count();
        (0..self.request_count()).for_each(|index| self.apply_move(Move::Respond(index)));
        for lane in 1..=lanes {
            // Let each lane finish its sale if its existing reservations allow it.
            for _ in 0..3 {
                if self.tills[lane].step > 0 {
                    self.next_command(lane, true, None);
                }
            }
            for next in [
                Move::Leave(lane),
                Move::Ingest(lane, usize::MAX),
                Move::Review(lane, SHARE_EXPIRY_MS),
            ] {
                self.apply_move(next);
            }
        }
        self.ingest_all();
    }
}

/// Hashes only the journals, wallets, requests and escrow. The rest of a store's state is derived from them.
impl Hash for ReducedStore {
    fn hash<H: Hasher>(&self, state: &mut H) {
        for till in &self.tills {
            (
                till.head.hash,
                till.unreplicated.len(),
                &till.wallet,
                till.now_ms,
            )
                .hash(state);
        }
        (
            &self.requests,
            self.store
                .scan(Table::Escrow, &[], usize::MAX)
                .expect(IN_MEMORY),
        )
            .hash(state);
    }
}
