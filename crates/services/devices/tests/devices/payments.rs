//! A randomized test of a register, its terminal and a lossy network between them. It checks that the card
//! payments on the receipts match the terminal's charges.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use devices::nexo::{PaymentBehavior, PaymentScript, Simulator, Terminal};
use fastrand::Rng;
use itertools::Itertools;
use model::{
    CardEvent, CardOperation, CardRequest, CardResponse, CartPhase, Event, PendingCardRequest,
    Register, Tender,
};
use sale::{evolve, handle_card_response};
use testkit::register::{Lane, usd};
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

/// A register and its terminal, with a journal that survives crashes.
#[derive(derive_more::Deref, derive_more::DerefMut)]
struct TestLane {
    #[deref]
    #[deref_mut]
    lane: Lane,
    /// The register state after the last replay, and the number of events replayed.
    replayed: (Register, usize),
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
    fn record_response(&mut self, number: u64, response: &CardResponse) {
        self.now.unix_ms += 1000;
        let events = handle_card_response(&self.register, number, response, &self.context());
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
        let cards = &self.lane.register.cards;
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

    fn chance(&mut self, percent: u8) -> bool {
        self.rng.u8(..100) < percent
    }

    fn restore_network(&mut self) {
        self.network_down.store(false, Ordering::SeqCst);
    }

    /// Performs the next step of the sale's pending card request.
    fn advance_request(&mut self, open: &PendingCardRequest) {
        let number = open.request.number;
        if open.unknown_reason.is_some() {
            if self.chance(50) {
                self.restore_network()
            } else {
                self.run("102: leave card the customer has to go");
                return;
            }
        } else if !open.canceled && self.chance(2) {
            self.run("cancel card");
        } else if self.chance(1) {
            self.crash();
        }
        let response = self.send(&open.request);
        if self.chance(1) {
            // Crash before the response is journaled.
            self.crash();
            return;
        }
        self.record_response(number, &response);
    }

    /// Queries the outcome of every abandoned request.
    fn recover_abandoned(&mut self) {
        self.restore_network();
        for PendingCardRequest { request, .. } in self.register.cards.deferred.clone().into_values()
        {
            let response = self.send(&request);
            self.record_response(request.number, &response);
        }
    }

    fn sell(&mut self) {
        if self.chance(70) {
            self.restore_network();
        }
        let pieces = 1 + self.rng.u64(..9);
        self.run(&format!("scan book x {pieces}"));

        let mut tried = 0;
        while let Some(cart) = self.register.cart.clone() {
            if let Some(open) = self.register.cards.in_flight.clone() {
                self.advance_request(&open);
                continue;
            }
            let by_card = |tender: &Tender| tender.card().is_some();
            if cart.tenders.iter().any(by_card) && self.chance(20) {
                // Random loss alone rarely leaves a reversal in doubt, and some runs would flag none.
                if self.chance(60) {
                    self.restore_network();
                    self.outage_is_due.store(true, Ordering::SeqCst);
                }
                self.run("untender 1");
                continue;
            }
            if tried == CARDS_TRIED_MAX {
                self.run("cash");
                continue;
            }
            tried += 1;
            let is_first = matches!(cart.phase, CartPhase::Selling);
            let part = is_first && pieces > 1 && self.chance(20);
            self.run(if part { "with card 1.37" } else { "with card" });
        }

        // Forget the receipt, so that every sale has the whole offline limit.
        self.shared.receipts.clear();
    }

    fn card_events(&self) -> impl Iterator<Item = &CardEvent> {
        self.journal.iter().filter_map(|event| match event {
            Event::Card(event) => Some(event),
            _ => None,
        })
    }

    fn payment_count(&self) -> u64 {
        let payments = self.card_events().filter(|event| {
            matches!(event, CardEvent::CardRequested { request }
                if matches!(request.operation, CardOperation::Pay { .. }))
        });
        payments.count() as u64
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

/// Statistics for one or more lanes.
#[derive(Debug, Default, derive_more::AddAssign)]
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
    let lanes = (0..LANES)
        .map(|lane| std::thread::spawn(move || run_lane(seed + 3 * lane)))
        .collect_vec();
    let mut sum = Counts::default();
    for lane in lanes {
        sum += lane.join().expect("the lane's totals are correct");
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

    let mut lane = Lane::after("in 101 7391").with_promotions("schema = 1");
    lane.terminal = Some("POI-1");
    lane.item_mut("book").price = usd(137);
    lane.reference.settings.offline_cards.sum_max_minor = Some(OFFLINE_MAX_MINOR);
    let mut lane = TestLane {
        lane,
        replayed: (Register::default(), 0),
        terminal: Terminal::new(crate::nexo::settings(&simulator, Duration::from_millis(3))),
        network_down,
        outage_is_due,
        maybe_sent: BTreeSet::new(),
        rng: Rng::with_seed(seed ^ 2),
        crashes: 0,
    };

    while lane.payment_count() < PAYMENTS {
        lane.sell();
        if lane.chance(3) || lane.register.cards.deferred.len() > ABANDONED_MAX {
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
    let mut flagged = BTreeSet::new();
    let mut counts = Counts::default();
    for event in lane.card_events() {
        match event {
            CardEvent::CardDeferred { request, .. } => {
                counts.abandoned += 1;
                if let CardOperation::Reverse { original, .. } = &request.operation {
                    flagged.insert(original.original_id());
                }
            }
            CardEvent::CardResponded { response, late, .. } => {
                counts.in_doubt += usize::from(matches!(response, CardResponse::Unknown { .. }));
                counts.resolved_late += usize::from(*late);
            }
            CardEvent::CardRequested { request } => {
                counts.rejected +=
                    usize::from(matches!(request.operation, CardOperation::Reject { .. }));
            }
            _ => {}
        }
    }

    let receipts = lane.journal.iter().filter_map(Event::receipt).collect_vec();
    let mut paid = BTreeMap::new();
    for receipt in &receipts {
        assert_receipt_balances(receipt);
        for tender in &receipt.tenders {
            let Tender::Card { amount, card } = tender else {
                continue;
            };
            counts.offline += usize::from(card.approval.offline);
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
        let is_accounted_for = paid.contains_key(id) || charge.reversed || flagged.contains(id);
        assert!(is_accounted_for, "{charge:?} belongs to no receipt");
    }
    Counts {
        payments: lane.payment_count(),
        charges: charges.len(),
        reversed: charges.iter().filter(|charge| charge.reversed).count(),
        receipts: receipts.len(),
        crashes: lane.crashes,
        flagged: flagged.len(),
        ..counts
    }
}
