//! A reduced store, for many runs and for model checking: the real `sale::decide`, `ledger::apply` and
//! `ledger::Wallet`, with Raft replaced by one log and all else by an adversary.
//!
//! The adversary picks every [`Move`]: requests and answers are late, lost or repeated, journals reach the store
//! when it likes, processes die, clocks leap, and lanes decide by a view of the store as old as the contest.

mod chain;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use catalog::Reference;
use ledger::{
    CLUSTER_VERSION, Entry, EntryBody, Fact, Grant, Head, Hlc, LaneId, MemoryTables, Outcome,
    Proposal, StoreId, StoreView, Table, Tables, Wallet, Want, apply,
};
use promotions::{CompiledBook, PromotionFile};
use sale::{
    Command, Context, Event, LocalTime, Lookups, Need, PayWith, Pin, Receipt, Register, Rights,
    Tender, Undecided, decide, evolve,
};

use crate::random::Dice;
use crate::{goods, scenario};

const STORE: StoreId = StoreId([1; 16]);
const IN_MEMORY: &str = "tables in memory do not fail";
/// Longer than any share is kept.
const LONG_MS: u64 = 60_000;

/// What the lanes compete for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Contest {
    GiftCard,
    Points,
    Refund,
    TakeOver,
    DoorBuster,
    /// The same points in two stores, with a line to head office that loses, delays and repeats.
    TwoStores,
}

/// One step of one lane, by its index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Move {
    /// The cashier gives the next command. It is carried out, or it sends a request.
    Try {
        lane: usize,
        is_stale: bool,
    },
    /// The command has stopped waiting, and makes do with what the lane has.
    MakeDo(usize),
    /// The customer leaves.
    Leave(usize),
    /// The log takes the request with this index, perhaps again.
    Commit(usize),
    /// Its last answer arrives, or its lane gives up on it.
    Answer(usize),
    /// This many entries of a journal reach the store.
    Ingest(usize, usize),
    /// The lane's clock moves by this many milliseconds, and it looks at its shares.
    Review(usize, u64),
    Crash(usize),
}

#[derive(Clone, Debug)]
struct Till {
    register: Register,
    head: Head,
    unshared: Vec<Entry>,
    wallet: Wallet,
    now_ms: u64,
    /// The next command of the contest.
    step: usize,
}

#[derive(Clone, Debug, Hash)]
struct Request {
    lane: usize,
    wants: Vec<Want>,
    answer: Vec<Grant>,
}

#[derive(Clone, Debug)]
pub struct ReducedStore {
    contest: Contest,
    book: Arc<CompiledBook>,
    store: Arc<MemoryTables>,
    /// The store as the contest began.
    stale: Arc<MemoryTables>,
    tills: Vec<Arc<Till>>,
    requests: Vec<Request>,
    /// What customers were given, by their receipts.
    pub given: i64,
}

fn scan(code: &str, count: u32) -> Command {
    Command::Scan {
        code: code.to_owned(),
        quantity: Some(count.to_string()),
    }
}

fn cash(amount: Option<&str>) -> Command {
    Command::TenderCash {
        amount: amount.map(str::to_owned),
    }
}

fn id(lane: usize) -> LaneId {
    LaneId([lane as u8 + 1; 16])
}

impl Contest {
    pub const ALL: [Contest; 6] = [
        Contest::GiftCard,
        Contest::Points,
        Contest::Refund,
        Contest::TakeOver,
        Contest::DoorBuster,
        Contest::TwoStores,
    ];

    pub fn lanes(self) -> usize {
        if self == Contest::DoorBuster { 20 } else { 5 }
    }

    /// What there is: cents, points, refunds, receipts or pieces.
    pub fn supply(self) -> i64 {
        match self {
            Contest::GiftCard => 2_000,
            Contest::Points | Contest::TwoStores => 20,
            Contest::Refund | Contest::TakeOver => 1,
            Contest::DoorBuster => 50,
        }
    }

    fn commands(self, lane: usize) -> Vec<Command> {
        let tender = |with| Command::Tender { with, amount: None };
        match self {
            Contest::GiftCard => vec![
                scan("EGGS", 3 + lane as u32),
                tender(PayWith::GiftCard {
                    number: "G".to_owned(),
                }),
                cash(None),
            ],
            // Too little to earn a point.
            Contest::Points | Contest::TwoStores => vec![
                Command::SetCustomer {
                    customer: goods::CUSTOMERS[0].into(),
                },
                Command::Scan {
                    code: "BANANAS".to_owned(),
                    quantity: Some("0.5".to_owned()),
                },
                tender(PayWith::Points),
                cash(None),
            ],
            Contest::Refund => vec![goods::whole_return("1-000001"), cash(None)],
            Contest::TakeOver => vec![
                Command::TakeOver {
                    lane: 1,
                    cart: None,
                },
                cash(None),
            ],
            Contest::DoorBuster => vec![scan("TOWELS", 1 + lane as u32 % 6), cash(None)],
        }
    }

    fn given_by(self, receipt: &Receipt) -> i64 {
        let tendered = receipt.tenders.iter().map(|tender| match tender {
            Tender::GiftCard { amount, .. } => amount.minor(),
            Tender::Points { points, .. } => *points,
            _ => 0,
        });
        match self {
            Contest::GiftCard | Contest::Points | Contest::TwoStores => tendered.sum(),
            Contest::Refund | Contest::TakeOver => 1,
            Contest::DoorBuster => receipt
                .totals
                .promotions
                .iter()
                .map(|part| i64::from(part.times))
                .sum(),
        }
    }

    /// A store with this many competing lanes, from index 1. Lane 0 has sold what they compete for, and died in
    /// the middle of its next sale.
    pub fn start(self, lanes: usize) -> ReducedStore {
        let mut store = ReducedStore {
            contest: self,
            book: Arc::new(CompiledBook::empty()),
            store: Arc::default(),
            stale: Arc::default(),
            tills: Vec::new(),
            requests: Vec::new(),
            given: 0,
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
        let records = goods::everything(&scenario::named("door-busters").expect("it ships")[0]);
        store.commit(&Proposal::Reference {
            author: name(),
            at_ms: 0,
            records,
        });
        let view = StoreView::new(store.store.as_ref());
        let text = view
            .promotions_at(view.version())
            .expect(IN_MEMORY)
            .unwrap_or_default();
        let book = PromotionFile::parse(&text)
            .and_then(|file| CompiledBook::compile(&file, view.settings().currency));
        store.book = Arc::new(book.expect("the simulator's promotions are sound"));
        for lane in 0..=lanes {
            store.admit(lane);
        }
        let customer = Command::SetCustomer {
            customer: goods::CUSTOMERS[0].into(),
        };
        for command in [
            scan("EGGS", 5),
            customer,
            cash(None),
            goods::gift_card_sale("G"),
            cash(None),
            scan("EGGS", 5),
            cash(Some("9.60")),
        ] {
            store
                .command(0, &command, false, None)
                .expect("it needs no right");
        }
        store.ingest_all();
        ReducedStore {
            stale: store.store.clone(),
            given: 0,
            ..store
        }
    }
}

impl ReducedStore {
    fn admit(&mut self, lane: usize) {
        let (invitation, peer) = (lane as u32, lane.to_string());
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
        self.tills.push(Arc::new(Till {
            register: Register::default(),
            head: Head::default(),
            unshared: Vec::new(),
            wallet: Wallet::new(0),
            now_ms: 0,
            step: 0,
        }));
        let sign_in = Command::SignIn {
            employee: goods::MANAGER.into(),
            pin: Pin(goods::PIN.to_owned()),
        };
        self.command(lane, &sign_in, false, None)
            .expect("the manager works here");
    }

    fn commit(&mut self, proposal: &Proposal) -> Outcome {
        apply(Arc::<MemoryTables>::make_mut(&mut self.store), 0, proposal).expect(IN_MEMORY)
    }

    fn till(&mut self, lane: usize) -> &mut Till {
        Arc::make_mut(&mut self.tills[lane])
    }

    fn journal(&mut self, lane: usize, fact: Fact) {
        let till = self.till(lane);
        let Head {
            next_seq: seq,
            hash: prev,
        } = till.head;
        let entry = Entry::seal(&EntryBody {
            v: CLUSTER_VERSION,
            store: STORE,
            lane: id(lane),
            seq,
            prev,
            hlc: Hlc::default(),
            fact,
        });
        till.head = Head {
            next_seq: seq + 1,
            hash: entry.hash(),
        };
        till.unshared.push(entry);
    }

    fn command(
        &mut self,
        lane: usize,
        command: &Command,
        is_stale: bool,
        lookups: Option<&Lookups>,
    ) -> Result<(), Undecided> {
        let view = StoreView::new(if is_stale {
            self.stale.as_ref()
        } else {
            self.store.as_ref()
        });
        let shares = self.tills[lane].wallet.shares(self.tills[lane].now_ms);
        let context = Context {
            reference: &view,
            book: &self.book,
            newest: &self.book,
            in_training: false,
            now: LocalTime {
                unix_ms: crate::clock::BEGIN_MS,
                offset_minutes: 0,
            },
            store: STORE,
            lane: id(lane),
            lane_number: lane as u32 + 1,
            lane_name: "",
            queries: &view,
            lookups,
            rights: Rights::of(&shares, false),
            terminal: None,
            keyed_hash: &|_| 0,
            pin_matches: &|_, _| true,
        };
        for event in decide(&self.tills[lane].register, command, &context)? {
            let till = self.till(lane);
            evolve(&mut till.register, &event);
            match &event {
                Event::RightsHeld { drawn, .. } => till.wallet.spend(drawn, till.now_ms),
                Event::Completed { receipt, .. } => self.given += self.contest.given_by(receipt),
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
        Ok(())
    }

    fn next_command(&mut self, lane: usize, is_stale: bool, mut lookups: Option<Lookups>) {
        let command = &self.contest.commands(lane)[self.tills[lane].step];
        loop {
            let needs = match self.command(lane, command, is_stale, lookups.as_ref()) {
                Ok(()) => break,
                Err(Undecided::Refused(_)) => return,
                Err(Undecided::Needs(needs)) => needs,
            };
            let Till { wallet, now_ms, .. } = self.till(lane);
            let wants = Vec::from_iter(needs.iter().filter_map(|need| match need {
                Need::Right(right) => Some(wallet.ask(right.clone(), *now_ms)),
                _ => None,
            }));
            if !wants.is_empty() {
                return self.requests.push(Request {
                    lane,
                    wants,
                    answer: Vec::new(),
                });
            }
            lookups.get_or_insert_default().fetched(needs, None);
        }
        let till = self.till(lane);
        till.step = if till.register.cart.is_some() {
            till.step + 1
        } else {
            0
        };
    }

    /// How many requests were sent. Each can be committed and answered at any time.
    pub fn requests(&self) -> usize {
        self.requests.len()
    }

    pub fn make(&mut self, next: Move) {
        match next {
            Move::Try { lane, is_stale } => {
                self.next_command(lane, is_stale, Some(Lookups::default()))
            }
            Move::MakeDo(lane) => self.next_command(lane, false, None),
            // A sale that was taken over has to be finished to be counted.
            Move::Leave(_) if self.contest == Contest::TakeOver => {}
            Move::Leave(lane) if self.tills[lane].step == 0 => {}
            Move::Leave(lane) => {
                for command in [
                    Command::CancelTender,
                    Command::VoidCart {
                        reason: "left".to_owned(),
                    },
                ] {
                    // Payment may not have begun.
                    drop(self.command(lane, &command, false, None));
                }
                self.till(lane).step = 0;
            }
            Move::Commit(index) => {
                let Request { lane, wants, .. } = self.requests[index].clone();
                if let Outcome::Granted { grants, .. } = self.commit(&Proposal::Claim {
                    lane: id(lane),
                    entries: Vec::new(),
                    wants,
                }) {
                    self.requests[index].answer = grants;
                }
            }
            Move::Answer(index) => {
                let Request {
                    lane,
                    wants,
                    answer,
                } = self.requests[index].clone();
                let till = self.till(lane);
                for (place, want) in wants.iter().enumerate() {
                    till.wallet.answered(want, answer.get(place), till.now_ms);
                }
            }
            Move::Ingest(lane, _) if self.tills[lane].unshared.is_empty() => {}
            Move::Ingest(lane, count) => {
                let unshared = &mut self.till(lane).unshared;
                let entries = unshared.drain(..count.min(unshared.len())).collect();
                self.commit(&Proposal::Ingest { entries });
            }
            Move::Review(lane, passed_ms) => self.review(lane, passed_ms),
            Move::Crash(lane) => {
                let till = self.till(lane);
                till.wallet = Wallet::new(till.head.next_seq);
                self.journal(
                    lane,
                    Fact::LaneStarted {
                        name: String::new(),
                        release: String::new(),
                        supports: CLUSTER_VERSION,
                    },
                );
            }
        }
    }

    fn review(&mut self, lane: usize, passed_ms: u64) {
        let store = self.store.clone();
        let (view, till) = (StoreView::new(store.as_ref()), self.till(lane));
        till.now_ms += passed_ms;
        if till.unshared.is_empty() {
            till.wallet.forget_returned();
        }
        let shares = till
            .wallet
            .review(&view, id(lane), till.now_ms)
            .expect(IN_MEMORY);
        till.wallet.set_returned(&shares);
        let wants = till.wallet.top_ups(&view, till.now_ms).expect(IN_MEMORY);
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
        (0..self.tills.len()).for_each(|lane| self.make(Move::Ingest(lane, usize::MAX)));
    }

    /// A command with the network whole.
    fn in_one_go(&mut self, lane: usize, is_stale: bool) {
        let index = self.requests();
        self.make(Move::Try { lane, is_stale });
        if self.requests() > index {
            [Move::Commit(index), Move::Answer(index)]
                .into_iter()
                .for_each(|next| self.make(next));
            self.next_command(lane, is_stale, None);
        }
    }

    /// Random moves, and then a network that is whole. Exactly the supply must have been given by then.
    pub fn run(mut self, seed: u64) -> Result<(), String> {
        let mut dice = Dice::new(seed);
        if self.contest == Contest::TwoStores {
            return chain::run(self, dice);
        }
        for _ in 0..dice.between(1, 8 * self.lanes() as u64) {
            self.stir(&mut dice);
        }
        self.heal();
        let supply = self.contest.supply();
        self.ends_with(supply)
    }

    fn lanes(&self) -> usize {
        self.tills.len() - 1
    }

    fn stir(&mut self, dice: &mut Dice) {
        let (lane, is_stale) = (1 + dice.index(self.lanes()), dice.chance(500));
        let index = dice.index(self.requests().max(1));
        match dice.between(1, 16) {
            1..=3 => self.make(Move::Try { lane, is_stale }),
            4 | 5 if self.requests() > 0 => self.make(Move::Commit(index)),
            6 if self.requests() > 0 => self.make(Move::Answer(index)),
            7 | 8 => self.make(Move::Ingest(lane, 1 + dice.index(8))),
            9 => self.make(Move::Review(lane, *dice.pick(&[0, 300, LONG_MS]))),
            10 => {
                self.make(*dice.pick(&[Move::Crash(lane), Move::Leave(lane), Move::MakeDo(lane)]))
            }
            _ => self.in_one_go(lane, is_stale),
        }
    }

    /// Customers come until none gets anything more. By then exactly this much must have been given.
    fn ends_with(mut self, supply: i64) -> Result<(), String> {
        let mut in_vain = 0;
        while in_vain < 2 * self.contest.commands(1).len() && self.given <= supply {
            let before = self.given;
            self.in_one_go(self.lanes().min(5), false);
            self.ingest_all();
            in_vain = if self.given == before { in_vain + 1 } else { 0 };
        }
        let view = StoreView::new(self.store.as_ref());
        let totals = view.right_totals().expect(IN_MEMORY);
        let exceptions = view.exception_list().expect(IN_MEMORY);
        match self.given == supply
            && exceptions.is_empty()
            && totals.values().all(ledger::RightTotals::adds_up)
        {
            true => Ok(()),
            false => Err(format!(
                "{} of {supply} were given; {totals:?}; {exceptions:?}",
                self.given
            )),
        }
    }

    fn heal(&mut self) {
        let lanes = self.lanes();
        (0..self.requests()).for_each(|index| self.make(Move::Answer(index)));
        for lane in 1..=lanes {
            // Whoever can finish with what they hold does.
            for _ in 0..3 {
                if self.tills[lane].step > 0 {
                    self.next_command(lane, true, None);
                }
            }
            for next in [
                Move::Leave(lane),
                Move::Ingest(lane, usize::MAX),
                Move::Review(lane, LONG_MS),
            ] {
                self.make(next);
            }
        }
        self.ingest_all();
    }
}

/// Two stores are in one state if their journals, wallets, requests and escrow are. The rest follows from those.
impl Hash for ReducedStore {
    fn hash<H: Hasher>(&self, state: &mut H) {
        for till in &self.tills {
            (
                till.head.hash,
                till.unshared.len(),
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
