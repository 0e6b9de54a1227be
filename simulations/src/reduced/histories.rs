//! Random histories of sales, returns and voids over the pure core, checked by following the money.
//!
//! Each history starts from the same store with one lane. A shopper makes a few random visits and then
//! returns everything. The seed determines the whole history.

use std::collections::BTreeMap;

use futures::FutureExt as _;
use ledger::StoreView;
use model::{
    CardOperation, CardRequest, CardResponse, CardTransaction, Command, DeclineCause, Event,
    Refusal, Tender, account_balance_key, gift_card_key, points_key,
};
use parking_lot::Mutex;
use sale::{DecideError, Lookups, Need, decide, handle_card_response};

use super::{Contest, IN_MEMORY, Move, ReducedStore};
use crate::checks;
use crate::commands::find_receipt;
use crate::fixtures::{self, CREDIT_LIMIT_MINOR, StoreRules};
use crate::money_trail::{MoneyTrail, TerminalLog, TracedKind, TrailVerdict};
use crate::random::SimRng;
use crate::scenario;
use crate::shoppers::{Household, MEMBER, SimCheckout, SimShopper};

/// The number of visits before the shopper returns everything. Most histories are short, because they are
/// faster to run and easier to read.
const VISITS: [u64; 8] = [2, 2, 2, 3, 3, 3, 4, 8];
/// The probability that the terminal declines a reversal because the charge has settled.
const SETTLED_PERMILLE: u64 = 400;
const DECLINED_PERMILLE: u64 = 40;
/// The maximum number of terminal requests that one command may lead to.
const CARD_REQUESTS_MAX: usize = 100;
const NEVER_WAITS: &str = "the pure core never waits";

/// How often each kind of case occurred.
pub type HistoryCases = BTreeMap<&'static str, u64>;

/// The state that every history starts from.
pub struct Histories {
    checkout: PureCheckout,
    household: Household,
}

#[derive(Clone)]
struct PureCheckout {
    store: ReducedStore,
    rng: SimRng,
    terminal: TerminalLog,
    /// The points that receipts have spent, minus those that they refunded.
    points_spent: i64,
    /// The commands and their outcomes, if they are being recorded.
    transcript: Option<String>,
}

impl Default for Histories {
    fn default() -> Histories {
        let scenario = scenario::built_in("returns-across-stores");
        assert_eq!(StoreRules::of(&scenario), StoreRules::Restricted);
        let mut store = Contest::Refund.open_store(fixtures::initial_records(&scenario), 0);
        store.terminal = Some("terminal");
        let mut checkout = PureCheckout {
            store,
            rng: SimRng::new(0),
            terminal: TerminalLog::default(),
            points_spent: 0,
            transcript: None,
        };
        let household = Household::shared();
        let mut rng = SimRng::new(0);
        let mut shopper = SimShopper::new(&mut checkout, &household, &mut rng);
        let prepared = shopper.prepare().now_or_never().expect(NEVER_WAITS);
        prepared.expect("a cash sale succeeds");
        let household = household.lock().clone();
        Histories {
            checkout,
            household,
        }
    }
}

impl Histories {
    /// Runs and checks one history, and adds its cases to `cases`. An error explains the fault.
    pub fn run(&self, seed: u64, cases: &mut HistoryCases) -> Result<(), String> {
        self.run_at(&mut self.checkout.clone(), seed, cases)
    }

    /// Returns a history's commands with their outcomes, one per line.
    pub fn transcript(&self, seed: u64) -> String {
        let mut checkout = self.checkout.clone();
        checkout.transcript = Some(String::new());
        drop(self.run_at(&mut checkout, seed, &mut HistoryCases::new()));
        checkout.transcript.unwrap_or_default()
    }

    fn run_at(&self, at: &mut PureCheckout, seed: u64, cases: &mut HistoryCases) -> TrailVerdict {
        let shared = Mutex::new(self.household.clone());
        let mut rng = SimRng::new(seed);
        at.rng = rng.fork("terminal");
        for _ in 0..*rng.pick(&VISITS) {
            let mut shopper = SimShopper::new(at, &shared, &mut rng);
            shopper.visit().now_or_never().expect(NEVER_WAITS)?;
            shared.lock().trail.check_balances(CREDIT_LIMIT_MINOR)?;
        }
        // Orders with deposits are still waiting at this point.
        at.check_card_clearing()?;
        let mut shopper = SimShopper::new(at, &shared, &mut rng);
        let returned = shopper.return_everything().now_or_never();
        let mut household = shared.lock();
        household.count_cases(cases);
        let trail = &mut household.trail;
        trail.terminals = at.terminal.clone();
        trail.check()?;
        returned.expect(NEVER_WAITS)?;
        trail.check_balances(CREDIT_LIMIT_MINOR)?;
        trail.check_terminal_total()?;
        at.check_card_clearing()?;
        at.check_ledger(trail)
    }
}

impl PureCheckout {
    fn view(&self) -> StoreView<'_> {
        StoreView::new(self.store.store.as_ref())
    }

    fn check_card_clearing(&self) -> TrailVerdict {
        let booked = checks::card_clearing_minor(&self.view()).expect(IN_MEMORY);
        self.terminal.compare("the card clearing postings", booked)
    }

    /// Compares the ledger with the receipts, once everything has been returned.
    fn check_ledger(&self, trail: &MoneyTrail) -> TrailVerdict {
        let view = self.view();
        let balances = trail
            .balances()
            .into_iter()
            .filter_map(|((kind, reference), minor)| match kind {
                TracedKind::GiftCard => Some((gift_card_key(&reference.into()), minor)),
                TracedKind::StoreCredit => Some((reference.to_owned(), minor)),
                TracedKind::Account => Some((account_balance_key(&reference.into()), -minor)),
                _ => None,
            });
        // No item was kept, so no earned point may remain.
        let points = (points_key(&MEMBER.into()), -self.points_spent);
        for (key, expected) in balances.chain([points]) {
            let found = view.credit_minor(&key).expect(IN_MEMORY).unwrap_or(0);
            if found != expected {
                let fault = format!("the balance of {key} is {found}, but should be {expected}");
                return Err(trail.with_history(&fault));
            }
        }
        let broken = view.check_invariants().expect(IN_MEMORY);
        let exceptions = view
            .exception_list()
            .expect(IN_MEMORY)
            .into_iter()
            .map(|it| format!("false exception: {}", it.message));
        broken
            .into_iter()
            .chain(exceptions)
            .next()
            .map_or(Ok(()), |it| Err(trail.with_history(&it)))
    }

    fn ingest(&mut self) {
        self.store.apply_move(Move::Ingest(0, usize::MAX));
    }

    /// Decides a command, and gets the reservations that it needs from the store.
    fn decide(&mut self, command: &Command) -> Result<Vec<Event>, Refusal> {
        let mut lookups = Lookups::default();
        loop {
            let decision = self
                .store
                .with_context(0, false, Some(&lookups), |register, ctx| {
                    decide(register, command, ctx)
                });
            let needs = match decision {
                Ok(events) => return Ok(events),
                Err(DecideError::Refused(refusal)) => return Err(refusal),
                Err(DecideError::Needs(needs)) => needs,
            };
            self.reserve(&needs);
            lookups.record_fetched(needs, None);
        }
    }

    fn reserve(&mut self, needs: &[Need]) {
        let requests = self.store.lane_mut(0).start_requests(needs);
        if requests.is_empty() {
            return;
        }
        self.ingest();
        let grants = self.store.claim(0, requests.clone()).unwrap_or_default();
        self.store.lane_mut(0).finish_requests(&requests, &grants);
    }

    /// Executes a command and the terminal requests that follow from it.
    fn execute(&mut self, command: &Command) -> Result<Vec<Event>, Refusal> {
        let mut events = self.decide(command)?;
        self.store.record_events(0, &events);
        for _ in 0..CARD_REQUESTS_MAX {
            let Some(pending) = self.store.tills[0].register.cards.in_flight.clone() else {
                break;
            };
            let response = self.run_terminal(&pending.request);
            let next = self.store.with_context(0, false, None, |register, ctx| {
                handle_card_response(register, pending.request.number, &response, ctx)
            });
            let next = next.expect("a lane accepts its terminal's response");
            self.store.record_events(0, &next);
            events.extend(next);
        }
        if self.store.tills[0].register.cart.is_none() {
            self.ingest();
        }
        Ok(events)
    }

    fn run_terminal(&mut self, request: &CardRequest) -> CardResponse {
        let permille = match request.operation {
            CardOperation::Pay { .. } => DECLINED_PERMILLE,
            CardOperation::Reverse { .. } | CardOperation::Reject { .. } => SETTLED_PERMILLE,
            CardOperation::Refund { .. } => 0,
        };
        if self.rng.chance_permille(permille) {
            let reason = "declined".to_owned();
            return CardResponse::Declined {
                reason,
                cause: DeclineCause::Other,
            };
        }
        let transaction = CardTransaction {
            id: format!("T{}", request.number),
            time: String::new(),
        };
        let approval = crate::terminal::approve(request, transaction);
        self.terminal.record_approval(&request.operation, &approval);
        CardResponse::Approved {
            approval: Box::new(approval),
        }
    }
}

impl SimCheckout for PureCheckout {
    fn store(&self) -> usize {
        0
    }

    async fn send(&mut self, command: Command) -> Result<Vec<Event>, Refusal> {
        let response = self.execute(&command);
        let receipt = response.as_deref().ok().and_then(find_receipt);
        for tender in receipt.iter().flat_map(|receipt| &receipt.tenders) {
            if let Tender::Points { points, .. } = tender {
                self.points_spent += points;
            }
        }
        if let Some(transcript) = &mut self.transcript {
            let command = serde_json::to_string(&command).unwrap_or_default();
            let outcome = match (&response, receipt) {
                (Err(refusal), _) => format!("refused: {refusal}"),
                (Ok(_), Some(receipt)) => format!("receipt {}", receipt.id),
                (Ok(_), None) => "ok".to_owned(),
            };
            transcript.push_str(&format!("{command} -> {outcome}\n"));
        }
        response
    }
}
