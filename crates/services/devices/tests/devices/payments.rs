//! A randomized test of a register, its terminal and a lossy network between them. It checks that the card
//! payments on the receipts match the terminal's charges.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use catalog::{
    BookVersion, Department, DepartmentId, Employee, EmployeeId, Item, ItemCode, ItemId,
    OfflineCards, Reference, Role, Settings, TaxCategory, TaxId,
};
use devices::nexo::{PaymentBehavior, PaymentScript, Simulator, Terminal};
use fastrand::Rng;
use model::{
    CardEvent, CardOperation, CardRequest, CardResponse, CartPhase, Command, Event, ItemCommand,
    LaneId, LocalTime, PaymentMethod, PendingCardRequest, Pin, Receipt, Refusal, Register,
    SaleEvent, SessionCommand, StoreId, Tender, TenderCommand,
};
use money::Rate;
use promotions::CompiledBook;
use sale::{
    Context, NoOtherLanes, Reservations, decide_without_fetching, evolve, handle_card_response,
};
use testkit::journals;
use testkit::totals::assert_receipt_balances;

/// The number of payments per lane.
const PAYMENTS: u64 = 1250;
const LANES: u64 = 8;
const TIME: &str = "2026-11-27T09:00:00Z";
/// The number of failed card attempts after which a customer pays cash.
const CARDS_TRIED_MAX: u32 = 3;
/// The limit for offline payments, which about half of the sales exceed.
const OFFLINE_MAX_MINOR: i64 = 700;
/// The maximum number of abandoned requests to accumulate before querying their outcomes.
const ABANDONED_MAX: usize = 50;

/// Reference data with one item and two employees.
struct TestReference;

impl Reference for TestReference {
    fn version(&self) -> BookVersion {
        BookVersion(1)
    }

    fn item(&self, id: &ItemId) -> Option<Item> {
        (id.0 == "soup").then(|| Item {
            tax: "food".into(),
            ..journals::item("soup", 137, &[])
        })
    }

    fn item_by_code(&self, code: &ItemCode) -> Option<Item> {
        match code {
            ItemCode::Internal(number) => self.item(&ItemId(number.clone())),
            _ => None,
        }
    }

    fn department(&self, _id: &DepartmentId) -> Option<Department> {
        None
    }

    fn tax(&self, id: &TaxId) -> Option<TaxCategory> {
        Some(TaxCategory {
            id: id.clone(),
            name: "Food".to_owned(),
            rate: Rate::from_percent(2),
            included: true,
            parts: Vec::new(),
        })
    }

    fn employee(&self, id: &EmployeeId) -> Option<Employee> {
        let role = match id.0.as_str() {
            "101" => Role::Cashier,
            "102" => Role::Supervisor,
            _ => return None,
        };
        Some(Employee {
            id: id.clone(),
            name: "Ada".to_owned(),
            role,
            pin_hash: "1111".to_owned(),
            left: false,
        })
    }

    fn settings(&self) -> Arc<Settings> {
        Arc::new(Settings {
            offline_cards: OfflineCards {
                sum_max_minor: Some(OFFLINE_MAX_MINOR),
            },
            ..Settings::default()
        })
    }
}

/// A register and its terminal, with a journal that survives crashes.
struct TestLane {
    register: Register,
    journal: Vec<Event>,
    /// The register state after the last replay, and the number of events replayed.
    replayed: (Register, usize),
    now: LocalTime,
    book: CompiledBook,
    terminal: Terminal,
    /// Whether the network to the terminal is down.
    network_down: Arc<AtomicBool>,
    /// Takes the network down after the next response, which is the login that precedes a request.
    outage_is_due: Arc<AtomicBool>,
    /// The requests that the terminal may have received.
    maybe_sent: BTreeSet<u64>,
    rng: Rng,
    crashes: u32,
}

impl TestLane {
    fn with_context<T>(&self, read: impl FnOnce(&Context<'_>) -> T) -> T {
        read(&Context {
            reference: &TestReference,
            book: &self.book,
            latest_book: &self.book,
            in_training: false,
            now: self.now,
            store: StoreId([9; 16]),
            lane: LaneId([1; 16]),
            lane_number: 1,
            lane_name: "Lane 1",
            queries: &NoOtherLanes,
            lookups: None,
            reservations: Reservations::UNCONTENDED,
            terminal: Some("POI-1"),
            keyed_hash: &|_| 0,
            pin_matches: &|employee, pin| employee.pin_hash == pin.0,
        })
    }

    fn append(&mut self, events: Vec<Event>) {
        self.now.unix_ms += 1000;
        for event in events {
            evolve(&mut self.register, &event);
            self.journal.push(event);
        }
    }

    fn submit(&mut self, command: &Command) -> Result<(), Refusal> {
        let events =
            self.with_context(|context| decide_without_fetching(&self.register, command, context))?;
        self.append(events);
        Ok(())
    }

    fn submit_ok(&mut self, command: &Command) {
        if let Err(refusal) = self.submit(command) {
            panic!("{command:?}: {refusal}");
        }
    }

    fn record_response(&mut self, number: u64, response: &CardResponse) {
        let events = self.with_context(|context| {
            handle_card_response(&self.register, number, response, context)
        });
        self.append(events.expect("the request is pending or abandoned"));
    }

    /// Simulates a crash and a restart from the journal.
    fn crash(&mut self) {
        let (mut register, from) = self.replayed.clone();
        for event in &self.journal[from..] {
            evolve(&mut register, event);
        }
        assert_eq!(register, self.register);
        self.replayed = (register, self.journal.len());
        // Any journaled request may have reached the terminal.
        let cards = &self.register.cards;
        let pending = cards
            .in_flight
            .as_deref()
            .into_iter()
            .chain(cards.deferred.values());
        self.maybe_sent
            .extend(pending.map(|open| open.request.number));
        self.crashes += 1;
    }

    /// Executes the request if it has never been sent. If it may have been sent, queries its outcome instead.
    fn send(&mut self, request: &CardRequest) -> CardResponse {
        if self.maybe_sent.insert(request.number) {
            self.terminal.execute_request(request, TIME, "0.1.0")
        } else {
            self.terminal.recover_outcome(request, TIME, "0.1.0")
        }
    }

    fn restore_network(&mut self) {
        self.network_down.store(false, Ordering::SeqCst);
    }

    /// Performs the next step of the sale's pending card request.
    fn advance_request(&mut self, open: &PendingCardRequest) {
        let number = open.request.number;
        if open.unknown_reason.is_some() {
            if self.rng.u8(..100) < 50 {
                self.restore_network()
            } else {
                let left = Command::Tender(TenderCommand::DeferCard {
                    reason: "the customer has to go".to_owned(),
                });
                self.submit_ok(&Command::Session(SessionCommand::Approved {
                    employee: "102".into(),
                    pin: Pin("1111".to_owned()),
                    command: Box::new(left),
                    reason: "asked for".to_owned(),
                    request: None,
                }));
                return;
            }
        } else if !open.canceled && self.rng.u8(..100) < 2 {
            self.submit_ok(&Command::Tender(TenderCommand::CancelCard));
        } else if self.rng.u8(..100) < 1 {
            self.crash();
        }
        let response = self.send(&open.request);
        if self.rng.u8(..100) < 1 {
            // Crash before the response is journaled.
            self.crash();
            return;
        }
        self.record_response(number, &response);
    }

    /// Queries the outcome of every abandoned request.
    fn recover_abandoned(&mut self) {
        self.restore_network();
        let left: Vec<CardRequest> = self
            .register
            .cards
            .deferred
            .values()
            .map(|o| o.request.clone())
            .collect();
        for request in left {
            let response = self.send(&request);
            self.record_response(request.number, &response);
        }
    }

    fn sell(&mut self) {
        if self.rng.u8(..100) < 70 {
            self.restore_network();
        }
        let pieces = 1 + self.rng.u64(..9);
        self.submit_ok(&Command::Item(ItemCommand::Scan {
            code: "soup".to_owned(),
            quantity: Some(pieces.to_string()),
        }));
        let mut tried = 0;
        while let Some(cart) = self.register.cart.clone() {
            if let Some(open) = self.register.cards.in_flight.clone() {
                self.advance_request(&open);
                continue;
            }
            let by_card = |tender: &Tender| matches!(tender, Tender::Card { .. });
            if cart.tenders.iter().any(by_card) && self.rng.u8(..100) < 20 {
                // Random loss alone rarely leaves a reversal in doubt, and some runs would flag none.
                if self.rng.u8(..100) < 60 {
                    self.restore_network();
                    self.outage_is_due.store(true, Ordering::SeqCst);
                }
                self.submit_ok(&Command::Tender(TenderCommand::VoidTender { number: 1 }));
                continue;
            }
            if tried == CARDS_TRIED_MAX {
                self.submit_ok(&Command::Tender(TenderCommand::TenderCash {
                    amount: None,
                    expect: None,
                }));
                continue;
            }
            tried += 1;
            let is_first = matches!(cart.phase, CartPhase::Selling);
            let part = is_first && pieces > 1 && self.rng.u8(..100) < 20;
            self.submit_ok(&Command::Tender(TenderCommand::Tender {
                with: PaymentMethod::Card { tip: None },
                amount: part.then(|| "1.37".to_owned()),
                expect: None,
            }));
        }
    }

    fn payment_count(&self) -> u64 {
        let requests = self.journal.iter().filter(|event| match event {
            Event::Card(CardEvent::CardRequested { request }) => {
                matches!(request.operation, CardOperation::Pay { .. })
            }
            _ => false,
        });
        u64::try_from(requests.count()).expect("few")
    }
}

/// Returns a script that picks a random behavior for each payment. A dropped connection, before or after the
/// charge, sometimes also takes the network down.
fn script(mut rng: Rng, network_down: Arc<AtomicBool>) -> PaymentScript {
    Box::new(move |_| {
        let lost = match rng.u64(..100) {
            0..15 => PaymentBehavior::DisconnectBeforeCharge,
            15..30 => PaymentBehavior::DisconnectAfterCharge,
            30..40 => return PaymentBehavior::Decline,
            50..65 => return PaymentBehavior::ApproveOffline,
            45..50 => return PaymentBehavior::Delay(Duration::from_micros(50)),
            _ => return PaymentBehavior::Approve,
        };
        if rng.u8(..100) < 30 {
            network_down.store(true, Ordering::SeqCst);
        }
        lost
    })
}

fn count(journal: &[Event], predicate: impl Fn(&Event) -> bool) -> usize {
    journal.iter().filter(|event| predicate(event)).count()
}

/// Statistics for one or more lanes.
#[derive(Debug, Default)]
struct Counts {
    payments: u64,
    charges: usize,
    reversed: usize,
    receipts: usize,
    crashes: u32,
    in_doubt: usize,
    abandoned: usize,
    resolved_late: usize,
    /// The reversals that were flagged for manual review.
    flagged: usize,
    /// The offline approvals on receipts, and those that exceeded the limit.
    offline: usize,
    rejected: usize,
}

/// Runs ten thousand payments. Checks that no customer is charged twice, that every charge belongs to a sale,
/// and that every receipt is paid. Cases that were flagged for review are exempt.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn card_payments_on_receipts_match_the_terminal_charges() {
    let seed = 0x0ff1_ce0f_cafe;
    println!("seeds {seed:#x} and after");
    // Run the lanes in parallel, because they spend most of their time waiting for their terminals.
    let lanes: Vec<_> = (0..LANES)
        .map(|lane| std::thread::spawn(move || run_lane(seed + 3 * lane)))
        .collect();
    let mut sum = Counts::default();
    for lane in lanes {
        let counts = lane.join().expect("the lane's totals are correct");
        sum.payments += counts.payments;
        sum.charges += counts.charges;
        sum.reversed += counts.reversed;
        sum.receipts += counts.receipts;
        sum.crashes += counts.crashes;
        sum.in_doubt += counts.in_doubt;
        sum.abandoned += counts.abandoned;
        sum.resolved_late += counts.resolved_late;
        sum.flagged += counts.flagged;
        sum.offline += counts.offline;
        sum.rejected += counts.rejected;
    }
    println!("{sum:#?}");
    // Check that every kind of failure actually occurred.
    for happened in [sum.in_doubt, sum.abandoned, sum.resolved_late, sum.reversed] {
        assert!(happened > 50, "{happened}");
    }
    assert!(sum.offline > 200 && sum.rejected > 200);
    assert!(sum.flagged > 0 && sum.crashes > 50 && sum.payments >= PAYMENTS * LANES);
}

fn run_lane(seed: u64) -> Counts {
    let network_down = Arc::new(AtomicBool::new(false));
    let simulator = Simulator::start(0, script(Rng::with_seed(seed), network_down.clone()))
        .expect("a free port");
    let mut losses = Rng::with_seed(seed ^ 1);
    let is_network_down = network_down.clone();
    let outage_is_due = Arc::new(AtomicBool::new(false));
    let is_due = outage_is_due.clone();
    simulator.set_response_loss(Box::new(move || {
        let goes_down = is_due.swap(false, Ordering::SeqCst);
        let was_down = is_network_down.fetch_or(goes_down, Ordering::SeqCst);
        was_down || losses.u8(..100) < 5
    }));
    let mut lane = TestLane {
        register: Register::default(),
        journal: Vec::new(),
        replayed: (Register::default(), 0),
        now: LocalTime {
            unix_ms: 1_795_773_600_000,
            offset_minutes: 0,
        },
        book: testkit::register::promotion_book("schema = 1"),
        terminal: Terminal::new(crate::nexo::settings(&simulator, Duration::from_millis(3))),
        network_down,
        outage_is_due,
        maybe_sent: BTreeSet::new(),
        rng: Rng::with_seed(seed ^ 2),
        crashes: 0,
    };
    lane.submit_ok(&Command::Session(SessionCommand::SignIn {
        employee: "101".into(),
        pin: Pin("1111".to_owned()),
    }));
    while lane.payment_count() < PAYMENTS {
        lane.sell();
        if lane.rng.u8(..100) < 3 || lane.register.cards.deferred.len() > ABANDONED_MAX {
            lane.recover_abandoned();
        }
    }
    simulator.set_response_loss(Box::new(|| false));
    while !lane.register.cards.deferred.is_empty() {
        lane.recover_abandoned();
    }
    check(&lane, &simulator)
}

/// Compares the register's receipts with the terminal's charges.
fn check(lane: &TestLane, simulator: &Simulator) -> Counts {
    let charges = simulator.charges();
    // Collect the reversals that were flagged for review because their outcome is unknown.
    let flagged: BTreeSet<String> = lane
        .journal
        .iter()
        .filter_map(|event| match event {
            Event::Card(CardEvent::CardDeferred { request, .. }) => match &request.operation {
                CardOperation::Reverse { original, .. } => Some(original.original_id()),
                _ => None,
            },
            _ => None,
        })
        .collect();
    let receipts: Vec<&Receipt> = lane
        .journal
        .iter()
        .filter_map(|event| match event {
            Event::Sale(SaleEvent::Completed { receipt, .. }) => Some(receipt.as_ref()),
            _ => None,
        })
        .collect();
    let mut paid: BTreeMap<String, &str> = BTreeMap::new();
    let mut offline = 0;
    for receipt in &receipts {
        assert_receipt_balances(receipt);
        for tender in &receipt.tenders {
            let Tender::Card { amount, card } = tender else {
                continue;
            };
            offline += usize::from(card.approval.offline);
            assert!(!card.approval.offline || amount.minor() <= OFFLINE_MAX_MINOR);

            let id = card.approval.transaction.original_id();
            let charge = charges.iter().find(|charge| charge.transaction == id);
            let charge = charge.expect("the terminal knows the payment");
            assert_eq!(charge.amount, *amount, "{}", receipt.id);
            assert!(
                !charge.reversed || flagged.contains(&id),
                "{} is unpaid",
                receipt.id
            );
            let before = paid.insert(id, &receipt.id);
            assert_eq!(before, None, "{} counts the same charge", receipt.id);
        }
    }
    for charge in &charges {
        let id = &charge.transaction;
        let counts = paid.contains_key(id) || charge.reversed || flagged.contains(id);
        assert!(counts, "{charge:?} belongs to no receipt");
    }
    Counts {
        payments: lane.payment_count(),
        charges: charges.len(),
        reversed: charges.iter().filter(|charge| charge.reversed).count(),
        receipts: receipts.len(),
        crashes: lane.crashes,
        in_doubt: count(&lane.journal, |event| match event {
            Event::Card(CardEvent::CardResponded { response, .. }) => {
                matches!(response, CardResponse::Unknown { .. })
            }
            _ => false,
        }),
        abandoned: count(&lane.journal, |e| {
            matches!(e, Event::Card(CardEvent::CardDeferred { .. }))
        }),
        resolved_late: count(&lane.journal, |event| {
            matches!(
                event,
                Event::Card(CardEvent::CardResponded { late: true, .. })
            )
        }),
        flagged: flagged.len(),
        offline,
        rejected: count(&lane.journal, |event| {
            matches!(event, Event::Card(CardEvent::CardRequested { request })
                if matches!(request.operation, CardOperation::Reject { .. }))
        }),
    }
}
