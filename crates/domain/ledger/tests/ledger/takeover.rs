//! Tests for reconciling payments between the two lanes of a takeover.

use itertools::Itertools;
use ledger::ExceptionKind::{self, CardInDoubt, CardUnpaid, SoldOnClone};
use ledger::{CLUSTER_VERSION, EpochCause, Fact, LaneRecord, Outcome, Proposal, Restoration};
use model::{
    CardEvent, CardOperation, CardOutcome, CardRequest, CardResponse, Cart, CartId, CartPhase,
    CashPlace, DrawerEvent, Event, InheritedCardRequest, LimitedResource, Receipt, SaleEvent,
    TakeoverSource, Tender,
};
use sale::StoreQueries;

use crate::common::{
    assert_contains, card_requested, card_responded, open_exceptions, open_kinds, voucher,
};
use crate::fixtures::{
    DAY, Journal, TestStore, card_payment, card_refund, cart_id, completed_fact, fixed_time,
    gift_card_tender, lane, line_total, receipt, register_fact, return_origin, usd,
};
use crate::offline::approval;

use crate::samples::{completed, full_cart};

/// A sale that starts on lane `a`.
pub struct Sale {
    pub store: TestStore,
    journals: [Journal; 3],
}

/// Returns one tender of 5.00 per character. `$` is cash, `#` is the standalone terminal, `r` is an offline card
/// payment, `k` is a charge with 2.00 of cash back, and any other letter is a card charge with that id.
pub fn tenders(letters: &str) -> Vec<Tender> {
    let tender = |letter: char| match letter {
        '$' => Tender::Cash { amount: usd(500) },
        '#' => Tender::StandaloneCard { amount: usd(500) },
        'k' => {
            let mut approval = approval(700, "k", false);
            approval.cash_back = Some(usd(200));
            Tender::Card {
                amount: usd(500),
                card: Box::new(card_payment(7, approval)),
            }
        }
        _ => Tender::Card {
            amount: usd(500),
            card: Box::new(card_payment(
                7,
                approval(500, &letter.to_string(), letter == 'r'),
            )),
        },
    };
    letters.chars().map(tender).collect()
}

pub fn paid_receipt(cart: CartId, paid: &str) -> Receipt {
    Receipt {
        tenders: tenders(paid),
        change: usd(0),
        ..receipt(cart, DAY, &[("milk", 1000, 500 * paid.len() as i64)])
    }
}

pub fn cart(takeovers: u32, paid: &str) -> Box<Cart> {
    Box::new(Cart {
        takeovers,
        refused_scans: Vec::new(),
        standalone_request: None,
        version: 0,
        tenders: tenders(paid),
        reservations: Vec::new(),
        ..full_cart(CartPhase::Selling)
    })
}

pub fn resumed(ticket: String, open: Box<Cart>, from: Option<TakeoverSource>) -> Event {
    Event::Sale(SaleEvent::Resumed {
        ticket,
        open,
        from,
        by: "101".into(),
        at: fixed_time(),
    })
}

/// Returns the takeover of `open` from lane `a` if it is the sale's first, and otherwise from lane `b`.
pub fn taken_over(open: Box<Cart>, has_card: bool) -> Event {
    let earlier = open.takeovers - 1;
    let from = TakeoverSource {
        lane: lane(['a', 'b'][earlier as usize]),
        number: open.takeovers,
        steps: 1,
        has_card,
    };
    resumed(cart(earlier, "").takeover_id(), open, Some(from))
}

pub fn card_request(
    operation: CardOperation,
    inherited: Option<InheritedCardRequest>,
) -> Box<CardRequest> {
    Box::new(CardRequest {
        cart: cart(0, "").id,
        inherited,
        ..crate::fixtures::card_request(8, operation)
    })
}

pub fn deferred(request: Box<CardRequest>) -> Event {
    Event::Card(CardEvent::CardDeferred {
        request,
        unknown_reason: "no answer".to_owned(),
        reason: "a queue".to_owned(),
        lanes_off: Vec::new(),
        by: "101".into(),
        at: fixed_time(),
    })
}

pub fn approved(charge: &str) -> CardResponse {
    CardResponse::Approved {
        approval: Box::new(approval(500, charge, false)),
    }
}

fn declined() -> CardResponse {
    CardResponse::Declined {
        reason: "unknown".to_owned(),
        cause: model::DeclineCause::Other,
    }
}

impl Sale {
    pub fn new() -> Sale {
        Sale {
            store: TestStore::with_lanes("abc"),
            journals: ['a', 'b', 'c'].map(Journal::for_lane),
        }
    }

    fn from_steps(steps: &str) -> Sale {
        let mut sale = Sale::new();
        steps.split(" / ").for_each(|step| sale.step(step));
        sale
    }

    pub fn write(&mut self, lane: usize, event: Event) {
        self.store.ingest_event(&mut self.journals[lane], event);
    }

    /// Applies one step. A `?` among the tenders is a pending card request that moves with the sale, and a `!` is
    /// one to the standalone terminal.
    fn step(&mut self, step: &str) {
        let (action, paid) = step.split_once(':').unwrap_or((step, ""));
        let takeover = |from: u32| {
            let mut open = cart(from + 1, &paid.replace(['?', '!'], ""));
            open.standalone_request = paid.contains('!').then_some(usd(500));
            taken_over(open, paid.contains('?'))
        };
        let inherited = InheritedCardRequest {
            number: 7,
            takeover_id: cart(0, "").takeover_id(),
        };
        let amount = usd(500);
        let operation = if action.starts_with("b hears that") {
            let card = Box::new(card_payment(6, approval(500, "r", true)));
            let reason = String::new();
            CardOperation::Reject {
                amount,
                card,
                reason,
            }
        } else {
            CardOperation::Pay { amount, tip: None }
        };
        let request = card_request(operation, Some(inherited));
        let responded = |response| card_responded(&request, response, false);
        let (lane, event) = match action {
            "a gives up" => (
                0,
                Event::Sale(SaleEvent::Surrendered {
                    lines_taken: 1,
                    open: cart(0, paid),
                    to: 2,
                    at: fixed_time(),
                }),
            ),
            "a holds" => (0, held("S1-1", cart(0, paid))),
            "b holds" => (1, held("S2-1", cart(1, paid))),
            "b recalls" => (1, resumed("S2-1".to_owned(), cart(1, paid), None)),
            "b takes" => (1, takeover(0)),
            "b hears of" | "b hears that r is reversed" => (1, responded(approved(paid))),
            "b hears of none" | "b hears that r stands" => (1, responded(declined())),
            "b leaves it" => (1, deferred(request)),
            "a resumes" => (0, resumed("S1-1".to_owned(), cart(0, paid), None)),
            "b resumes" => (1, resumed("S1-1".to_owned(), cart(0, paid), None)),
            "a voids" | "b voids" => (
                usize::from(action.starts_with('b')),
                Event::Sale(SaleEvent::CartVoided {
                    cart: cart(0, "").id,
                    reason: "left".to_owned(),
                    at: fixed_time(),
                }),
            ),
            "a reverses" | "b reverses" => {
                let reversal = CardOperation::Reverse {
                    amount,
                    original: approval(500, paid, false).transaction,
                    tender: Some(1),
                    source: None,
                };
                let request = card_request(reversal, None);
                let lane = usize::from(action.starts_with('b'));
                (lane, card_responded(&request, approved("reversal"), false))
            }
            "b hears late of" => (1, card_responded(&request, approved(paid), true)),
            "a finishes" | "b finishes" => {
                let lane = usize::from(action.starts_with('b'));
                let id = format!("{}-1", lane + 1).as_str().into();
                (
                    lane,
                    completed(Receipt {
                        id,
                        ..paid_receipt(cart(0, "").id, paid)
                    }),
                )
            }
            "c finishes" => {
                let id = "3-1".into();
                let receipt = paid_receipt(cart(0, "").id, paid);
                (2, completed(Receipt { id, ..receipt }))
            }
            "c takes from a" => (2, takeover(0)),
            "c takes from b" => (2, takeover(1)),
            _ => panic!("there is no step {step:?}"),
        };
        self.write(lane, event);
    }

    /// Makes lane `a` request the reversal of its next stray charge and receive `response`. Returns the id of
    /// the charge.
    fn reverse_next_charge(&mut self, response: CardResponse) -> Option<String> {
        let original = self
            .store
            .view()
            .next_stray_charge(lane('a'))
            .unwrap()?
            .card
            .approval
            .transaction;
        let charge = original.id.clone();
        let mut request = card_request(
            CardOperation::Reverse {
                amount: usd(500),
                original,
                tender: None,
                source: None,
            },
            None,
        );
        request.number = 100 + self.journals[0].entries.len() as u64;
        self.write(0, card_requested(&request));
        self.write(0, card_responded(&request, response, true));
        Some(charge)
    }

    /// Makes lane `c` salvage every entry of a forked journal.
    fn salvage(&mut self, fork: Journal) {
        for entry in fork.entries {
            let fact = Fact::salvage(&[entry], None);
            self.store.ingest_fact(&mut self.journals[2], fact);
        }
    }
}

#[test]
fn reverses_a_charge_known_only_to_the_old_lane() {
    // (steps, reversed charges, whether a difference is left for review)
    let cases = [
        ("b takes:x$ / a gives up:x$", "", false),
        ("b takes / a gives up:x", "x", false),
        ("b takes:x / a gives up:xyz", "yz", false),
        ("b takes / a gives up:$x", "x", true),
        ("b takes / a gives up:r", "r", false),
        // The old lane replaced one card payment with another, so the customer has paid only once.
        ("b takes:x / a reverses:x / a gives up:y", "", false),
        ("b takes:x / a reverses:x / a gives up", "", true),
        ("b takes:? / a gives up:x", "", false),
        ("b takes:? / a gives up:x / b hears of:x", "", false),
        ("b takes:? / b hears of:x / a gives up:xy", "y", false),
        ("b takes:? / a gives up:x / b hears of none", "x", false),
        ("b takes:? / b hears of none / a gives up:x", "x", false),
        // The reversal of an approval over the offline limit moved with the sale.
        (
            "b takes:? / b hears that r stands / a gives up:r",
            "",
            false,
        ),
        (
            "b takes:? / b hears that r is reversed / a gives up",
            "",
            false,
        ),
        // The new lane has continued without the payment.
        ("b takes:? / b leaves it / a gives up:x", "x", false),
        ("b takes:? / a gives up:x / b leaves it", "x", false),
        ("b takes:? / b leaves it / a gives up", "", false),
        // A third lane may account for the charge, so the store waits for it.
        ("b takes / c takes from a:x / a gives up:x", "", false),
        (
            "b takes / c takes from a:x / a gives up:x / b voids / c finishes:x",
            "",
            true,
        ),
        (
            "b takes:? / c takes from b:? / b hears of none / a gives up:x",
            "",
            false,
        ),
        (
            "b takes:? / c takes from b:? / b hears of none / a gives up:x / c finishes:$",
            "x",
            false,
        ),
    ];
    for (steps, reversed, differs) in cases {
        let mut sale = Sale::from_steps(steps);
        let all: String = std::iter::from_fn(|| sale.reverse_next_charge(approved("back")))
            .take(5)
            .collect();
        let open = open_exceptions(&sale.store);
        let has = |kind| open.iter().any(|it| it.kind == kind);
        assert_eq!(
            (all.as_str(), has(ExceptionKind::PaymentsDiffer)),
            (reversed, differs),
            "{steps}: {open:?}"
        );
        assert!(
            !has(ExceptionKind::StrayCharge) && !has(ExceptionKind::CardResolved),
            "{steps}: {open:?}"
        );
    }
}

#[test]
fn exactly_one_lane_reverses_a_payment_that_a_takeover_left_behind() {
    // (steps after `b` has continued without the payment, the lanes that reverse it)
    let cases = [
        ("b finishes:$ / b hears late of:x", "b"),
        ("b hears late of:x / b finishes:$", "b"),
        ("b finishes:$ / b hears late of:x / a gives up:x", "b"),
        ("b finishes:$ / a gives up / b hears late of:x", "b"),
        ("b finishes:$ / a gives up:x / b hears late of:x", "a"),
        ("b finishes:$ / a gives up:x", "a"),
        // The charge may yet pay, or has paid, for the old lane's receipt.
        ("b hears late of:x", ""),
        ("b hears late of:x / a finishes:x", ""),
        ("a finishes:x / b hears late of:x", ""),
        ("b voids / b hears late of:x / a finishes:x", ""),
        ("b voids / b hears late of:x / a gives up:x", "b"),
        // The void of the duplicate receipt pays it back.
        ("b finishes:$ / a finishes:x / b hears late of:x", ""),
    ];
    for (steps, expected) in cases {
        let sale = Sale::from_steps(&format!("b takes:? / b leaves it / {steps}"));

        let view = sale.store.view();
        let reverses = |name: &char| view.next_stray_charge(lane(*name)).unwrap().is_some();
        assert_eq!(
            String::from_iter("abc".chars().filter(reverses)),
            expected,
            "{steps}"
        );
        let is_in_dispute = steps == "b hears late of:x"
            || (steps.starts_with("b voids") && steps.contains("a finishes"));
        assert_eq!(
            open_kinds(&sale.store).contains(&ExceptionKind::PaymentsDiffer),
            is_in_dispute,
            "{steps}"
        );
    }
}

#[test]
fn a_stray_charge_stays_an_open_exception_until_it_is_reversed() {
    let told = |sale: &Sale, words| {
        assert_eq!(open_kinds(&sale.store), [ExceptionKind::StrayCharge]);
        assert_contains(&open_exceptions(&sale.store)[0].message, words);
    };
    let mut sale = Sale::from_steps("b takes / a gives up:x");
    told(
        &sale,
        "A card was charged 5.00 for a sale that was taken over",
    );
    sale.reverse_next_charge(declined());
    told(&sale, "The terminal could not reverse the charge (unknown)");
    assert_eq!(sale.reverse_next_charge(declined()), None);

    let mut sale = Sale::from_steps("b takes / a gives up:x");
    sale.store.settle('c', 1);
    assert_eq!(sale.reverse_next_charge(approved("back")), None);
}

/// Returns the events for a request by lane `a` to charge 5.00, and for the terminal's response.
fn card_events(response: CardResponse) -> [Event; 2] {
    let request = card_request(
        CardOperation::Pay {
            amount: usd(500),
            tip: None,
        },
        None,
    );
    [
        card_requested(&request),
        card_responded(&request, response, false),
    ]
}

#[test]
fn reports_the_card_payments_of_a_lane_that_never_returns() {
    let check = |paid: &str, is_requested: bool, takeover: Option<&str>, expected: &[&str]| {
        let mut sale = Sale::new();
        sale.write(0, resumed("ticket".to_owned(), cart(0, paid), None));
        if is_requested {
            let [requested, _] = card_events(declined());
            sale.write(0, requested);
        }
        takeover.into_iter().for_each(|step| sale.step(step));
        sale.store.decide('c', sale.store.unreachable('a', false));
        let open = open_exceptions(&sale.store);
        assert_eq!(open.len(), usize::from(!expected.is_empty()), "{open:?}");
        for words in expected {
            assert_contains(&open[0].message, words);
        }
    };
    let request = "request 8 at the card terminal POI-1";
    let charge = "5.00 is transaction x at the card terminal POI-1";
    check("x", true, None, &["open sale", charge, request]);
    check("x", false, Some("b takes:x"), &[]);
    check(
        "x",
        false,
        Some("b takes"),
        &["register 2 had taken", charge],
    );
    check(
        "x",
        true,
        Some("b takes:x"),
        &["register 2 had taken", request],
    );
}

#[test]
fn reports_a_card_request_in_a_forked_journal_unless_it_was_declined_or_is_on_a_receipt() {
    let check = |events: &[Event], is_completed: bool, expected: &[ExceptionKind]| {
        let mut sale = Sale::from_steps("b takes");
        let mut fork = Journal::for_lane('a');
        for event in events.iter().cloned() {
            fork.write(register_fact(event));
        }
        if is_completed {
            let mut paid = paid_receipt(cart(0, "").id, "x");
            if let Tender::Card { card, .. } = &mut paid.tenders[0] {
                card.number = 8;
            }
            fork.complete(paid);
        }
        sale.salvage(fork);
        assert_eq!(open_kinds(&sale.store), expected, "{events:?}");
    };
    let charged = card_events(approved("x"));
    check(&charged[..1], false, &[CardInDoubt]);
    check(&charged, false, &[CardInDoubt]);
    check(&charged[1..], false, &[CardInDoubt]);
    check(&charged, true, &[SoldOnClone]);
    check(&card_events(declined()), false, &[]);
}

#[test]
fn an_offline_payment_in_a_forked_journal_is_settled_like_any_other() {
    let check = |outcome: Option<CardOutcome>, expected: &[ExceptionKind], lost_minor: i64| {
        for is_result_on_fork in [false, true] {
            let mut sale = Sale::from_steps("b takes");
            let mut fork = Journal::for_lane('a');
            let paid = paid_receipt(cart(0, "").id, "r");
            let payment = paid.offline_card_payments().next().unwrap();
            fork.complete(paid);

            let result = outcome.clone();
            let mut result = result.map(|it| register_fact(crate::offline::settled(&payment, it)));
            if is_result_on_fork && let Some(result) = result.take() {
                fork.write(result);
            }
            sale.salvage(fork);
            if let Some(result) = result {
                sale.store.ingest_fact(&mut sale.journals[1], result);
            }

            let view = sale.store.view();
            let due = view.due_write_offs().unwrap();
            assert_eq!(open_kinds(&sale.store), expected);
            assert_eq!(
                view.exposure().unwrap().payments,
                u32::from(outcome.is_none())
            );
            assert_eq!(
                due.iter().map(|it| it.amount.minor()).sum::<i64>(),
                lost_minor
            );
        }
    };
    check(None, &[SoldOnClone], 0);
    check(Some(crate::offline::approved(500)), &[SoldOnClone], 0);
    check(
        Some(crate::offline::declined()),
        &[SoldOnClone, CardUnpaid],
        500,
    );
}

#[test]
fn a_manager_is_told_once_what_to_enter_again_from_a_forked_journal() {
    let check = |events: Vec<Event>, expected: &[&str]| {
        let mut sale = Sale::new();
        for _ in 0..2 {
            let mut fork = Journal::for_lane('a');
            for event in events.iter().cloned() {
                fork.write(register_fact(event));
            }
            sale.salvage(fork);
        }

        let raised = sale.store.view().exception_list().unwrap();
        assert_eq!(raised.len(), expected.len(), "{raised:?}");
        for (raised, words) in raised.iter().zip(expected) {
            assert_eq!(raised.kind, ExceptionKind::UnpostedOnClone);
            assert!(raised.message.to_string().contains(words), "{raised:?}");
        }
        assert!(sale.store.view().trial_balance().unwrap().is_empty());
    };
    let moved = |from, to| {
        Event::Drawer(DrawerEvent::CashMoved {
            from,
            to,
            amount: usd(1_250),
            reason: "window cleaner".to_owned(),
            day: DAY.parse().unwrap(),
            by: "101".into(),
            at: fixed_time(),
        })
    };

    check(
        vec![moved(CashPlace::Drawer, CashPlace::Safe)],
        &["count the safe"],
    );
    check(
        vec![moved(CashPlace::Income, CashPlace::Drawer)],
        &["pay-in of 12.50"],
    );
    check(
        vec![moved(CashPlace::Drawer, CashPlace::Expense); 2],
        &["window cleaner"; 2],
    );
    check(vec![held("S1-1", cart(0, "$"))], &["S1-1, with 5.00 paid"]);
}

fn held(ticket: &str, open: Box<Cart>) -> Event {
    Event::Sale(SaleEvent::Suspended {
        ticket: ticket.to_owned(),
        open,
        by: "101".into(),
        at: fixed_time(),
    })
}

/// Returns every order of two lanes' steps that keeps each lane's own.
fn interleavings(first: &[&'static str], second: &[&'static str]) -> Vec<Vec<&'static str>> {
    let count = first.len() + second.len();
    let orders = (0..count).combinations(first.len()).map(|places| {
        let mut lanes = [second.iter(), first.iter()];
        let steps = (0..count).flat_map(|at| lanes[usize::from(places.contains(&at))].next());
        steps.copied().collect()
    });
    orders.collect()
}

#[test]
fn a_held_copy_is_given_up_once_another_lane_has_continued_the_sale() {
    // The steps of each lane, the lane that must give up its ticket with the tenders on it, and whether the customer paid twice.
    let cases: [(&[&str], &[&str], _, bool); 8] = [
        (&["a holds:x"], &["b takes:x"], Some((0, "x")), false),
        (
            &["a holds:x"],
            &["b takes:x", "b finishes:x$"],
            Some((0, "x")),
            false,
        ),
        (
            &["a holds:$"],
            &["b takes:$", "b finishes:$x"],
            Some((0, "$")),
            false,
        ),
        (
            &["a holds:$"],
            &["b takes", "b finishes:$$"],
            Some((0, "$")),
            true,
        ),
        (
            &["a finishes:x$"],
            &["b takes:x", "b holds:x"],
            Some((1, "x")),
            false,
        ),
        (
            &["a finishes:$$"],
            &["b takes", "b holds:$"],
            Some((1, "$")),
            true,
        ),
        (&["a gives up:x"], &["b takes:x", "b holds:x"], None, false),
        (
            &["a gives up:x"],
            &["b takes:x", "b holds:x", "b recalls:x", "b finishes:x$"],
            None,
            false,
        ),
    ];

    for (first, second, expected, is_overpaid) in cases {
        for steps in interleavings(first, second) {
            // A lane gives up its open sale only after it has heard of the takeover.
            if steps[0].starts_with("a gives up") {
                continue;
            }

            let mut sale = Sale::from_steps(&steps.join(" / "));
            let due = |sale: &Sale| {
                ['a', 'b'].map(|it| sale.store.view().obsolete_tickets(lane(it), false).unwrap())
            };
            let counts = due(&sale).map(|it| it.len());
            let holder = expected.map(|it| it.0);
            assert_eq!(
                counts,
                [0, 1].map(|it| usize::from(holder == Some(it))),
                "{steps:?}"
            );

            if let Some((holder, paid)) = expected {
                let obsolete = due(&sale)[holder].remove(0);
                let open = cart(holder as u32, paid);
                sale.write(holder, resumed(obsolete.ticket, open.clone(), None));
                sale.write(
                    holder,
                    Event::Sale(SaleEvent::Surrendered {
                        open,
                        to: obsolete.to,
                        lines_taken: obsolete.lines_taken,
                        at: fixed_time(),
                    }),
                );
                assert!(due(&sale).iter().all(Vec::is_empty), "{steps:?}");
            }

            let reports = Vec::from_iter(is_overpaid.then_some(ExceptionKind::PaymentsDiffer));
            assert_eq!(open_kinds(&sale.store), reports, "{steps:?}");
        }
    }
}

#[test]
fn a_ticket_whose_sale_was_taken_over_and_voided_is_reported_once() {
    // The first lane gives its ticket up only after it has heard of the takeover.
    let is_possible = |steps: &Vec<&str>| {
        let position = |prefix| steps.iter().position(|it| it.starts_with(prefix));
        position("b takes") < position("a resumes")
    };

    for first in [
        ["a holds", "a resumes", "a gives up"],
        ["a holds:x", "a resumes:x", "a gives up:x"],
        ["a holds:$", "a resumes:$", "a gives up:$"],
    ] {
        let orders = interleavings(&first, &["b takes", "b voids"]);
        for steps in orders.into_iter().filter(is_possible) {
            let sale = Sale::from_steps(&steps.join(" / "));

            let kinds = open_kinds(&sale.store).into_iter();
            let reports = kinds.filter(|it| *it == ExceptionKind::ResumedTwice);
            assert_eq!(reports.count(), 1, "{steps:?}");
        }
    }
}

#[test]
fn a_ticket_that_a_clone_resumed_is_used_up_unless_it_only_shares_the_number() {
    for (secret, is_used_up) in [
        (cart(0, "").ticket_secret, true),
        (Some("OTHER".into()), false),
    ] {
        let mut sale = Sale::new();
        let suspended = held("S1-1", cart(0, "$"));
        sale.store.ingest_event(&mut sale.journals[2], suspended);

        let mut open = cart(0, "$");
        open.ticket_secret = secret;
        let mut fork = Journal::for_lane('a');
        fork.write(register_fact(resumed("S1-1".to_owned(), open, None)));
        sale.salvage(fork);

        let view = sale.store.view();
        assert_eq!(view.suspended_sale("S1-1").is_none(), is_used_up);
        assert_eq!(open_kinds(&sale.store), [ExceptionKind::UnpostedOnClone]);
    }
}

#[test]
fn after_a_restore_a_deposit_may_have_been_used() {
    let mut sale = Sale::new();
    sale.write(0, held("S1-1", cart(0, "$")));
    sale.write(0, held("S1-2", cart(0, "")));

    let store = &mut sale.store;
    store.begin_epoch(EpochCause::Restore(Box::new(Restoration {
        founder: LaneRecord::new(lane('r'), 9, "Lane 9", "peer-r", CLUSTER_VERSION),
        lane_count: 9,
        later_lanes: Vec::new(),
        copied_at: fixed_time(),
    })));
    store.finish_replay(&[]);
    store.ingest_event(&mut Journal::for_lane('r'), held("S9-1", cart(0, "$")));

    for (ticket, is_in_doubt) in [("S1-1", true), ("S1-2", false), ("S9-1", false)] {
        let resource = LimitedResource::SuspendedSale(ticket.to_owned());
        assert_eq!(
            store.view().may_be_spent(&resource),
            is_in_doubt,
            "{ticket}"
        );
    }
}

#[test]
fn a_sale_finished_twice_is_not_reported_as_overspending() {
    let paid = vec![gift_card_tender("7", 500), voucher("7", 500, 500)];
    let mut sale = Sale::new();
    let mut loaded = receipt(cart_id('c', 99), DAY, &[("card", 1000, 500)]);
    loaded.lines[0].detail.gift_card = Some("7".into());
    sale.write(2, completed(loaded));
    let mut open = cart(1, "");
    open.tenders.clone_from(&paid);
    sale.write(1, taken_over(open, false));
    for (lane, id) in [(1, "2-000001"), (0, "1-000001")] {
        let mut one = receipt(cart(0, "").id, DAY, &[("milk", 1000, 1000)]);
        one.id = id.into();
        one.tenders = paid.clone();
        one.change = usd(0);
        sale.write(lane, completed(one));
    }
    assert_eq!(open_kinds(&sale.store), [ExceptionKind::FinishedTwice]);
}

#[test]
fn a_second_receipt_is_reported_even_if_the_first_is_sealed() {
    let mut sale = Sale::new();
    let finish = |later: u64, id: &str| {
        let mut cart = cart(0, "").id;
        cart.number += later;
        let mut one = paid_receipt(cart, "x");
        one.id = id.into();
        completed_fact(one)
    };
    let facts = [
        finish(0, "1-000007"),
        finish(1, "1-000008"),
        Fact::LaneClosed,
    ];
    let entries = facts.map(|fact| sale.journals[0].write(fact));
    let original = entries[0].clone();
    sale.store.ingest_signed(entries.into());
    sale.store.seal_all();
    sale.step("b takes:x");
    sale.store
        .ingest_signed(vec![sale.journals[1].write(finish(0, "2-000001"))]);
    assert_eq!(
        sale.store.apply(&Proposal::Review { original }),
        Outcome::Done
    );
    let duplicate = &sale.store.view().pending_duplicates(lane('b')).unwrap()[&1];
    assert_eq!(
        (duplicate.first.as_str(), &duplicate.unpaid[..]),
        ("1-000007", &[1][..])
    );
}

#[test]
fn a_tip_that_is_reversed_during_a_takeover_is_no_difference() {
    // A deferred reversal may not have happened by the time the old lane gives up.
    for (is_deferred, kept) in [(false, ""), (true, ""), (true, "x")] {
        let mut sale = Sale::from_steps("b takes:x?");
        let operation = CardOperation::Reverse {
            amount: usd(600),
            original: approval(600, "x", false).transaction,
            tender: Some(1),
            source: None,
        };
        let inherited = InheritedCardRequest {
            number: 7,
            takeover_id: cart(0, "").takeover_id(),
        };

        let request = card_request(operation, Some(inherited));
        sale.write(
            1,
            if is_deferred {
                deferred(request)
            } else {
                card_responded(&request, approved("x"), false)
            },
        );
        sale.step(&format!("a gives up:{kept}"));

        assert!(!open_kinds(&sale.store).contains(&ExceptionKind::PaymentsDiffer));
    }
}

#[test]
fn a_deferred_refund_is_owed_until_someone_else_may_have_made_it() {
    let request = card_request(
        card_refund(500, &approval(500, "x", false).transaction),
        None,
    );
    let is_owed = |sale: &Sale| {
        sale.store
            .view()
            .is_refund_owed(lane('a'), &request)
            .unwrap()
    };

    for is_taken_over in [false, true] {
        let mut sale = Sale::new();
        sale.write(0, deferred(request.clone()));
        assert!(is_owed(&sale));

        if is_taken_over {
            sale.step("b takes:?");
        } else {
            sale.store.settle('c', 1);
        }
        assert!(!is_owed(&sale));
    }
}

#[test]
fn a_late_approval_that_a_manager_has_also_settled_is_reported_in_any_order() {
    let amount = usd(500);
    let original = approval(500, "x", false).transaction;
    let refund = card_refund(500, &original);
    let void = CardOperation::Reverse {
        amount,
        original,
        tender: None,
        source: refund.source().cloned(),
    };
    let operations = [CardOperation::Pay { amount, tip: None }, refund, void];
    let orders = [("a", 0), ("s", 0), ("sa", 1), ("as", 1), ("ass", 1)];

    for (operation, (steps, warnings)) in itertools::iproduct!(operations, orders) {
        let request = card_request(operation, None);
        let mut sale = Sale::new();
        sale.write(0, deferred(request.clone()));
        let settlement = sale.store.settlement(1);

        for step in steps.chars() {
            if step == 'a' {
                sale.write(0, card_responded(&request, approved("y"), true));
            } else {
                sale.store.decide('c', settlement.clone());
            }
        }

        let text = messages(&sale);
        let found = text.matches("had also settled").count();
        assert_eq!(found, warnings, "{steps}: {text}");
    }
}

fn messages(sale: &Sale) -> String {
    let open = open_exceptions(&sale.store).into_iter();
    Vec::from_iter(open.map(|it| it.message.to_string())).join("\n")
}

/// A return of 5.00 that two lanes complete. `$` is cash, and a letter is the card refund with that merchant reference.
struct Return(Sale);

impl Return {
    fn refund(name: char) -> Box<CardRequest> {
        let original = approval(500, "sale", false).transaction;
        let mut request = card_request(card_refund(500, &original), None);
        request.reference = name.to_string();
        request
    }

    /// Completes the return at `lane`. A capital letter is a refund that the lane defers.
    fn complete(&mut self, lane: usize, paid: char) {
        let request = Return::refund(paid.to_ascii_lowercase());
        let transaction = if paid.is_uppercase() {
            self.0.write(lane, deferred(request.clone()));
            "sale"
        } else {
            "refund"
        };

        let amount = usd(-500);
        let card = Box::new(request.to_payment(approval(500, transaction, false)));
        let mut refund = Receipt {
            id: format!("{}-1", lane + 1).as_str().into(),
            tenders: vec![match paid {
                '$' => Tender::Cash { amount },
                _ => Tender::Card { amount, card },
            }],
            change: usd(0),
            ..receipt(cart(0, "").id, DAY, &[("milk", 1000, -500)])
        };
        refund.lines[0].detail.returned = Some(return_origin("3-1", line_total(1, amount)));
        self.0.write(lane, completed(refund));
    }
}

#[test]
fn a_return_that_two_lanes_completed_says_what_is_owed() {
    let right = "nothing is owed";
    let twice = "The customer owes the store 5.00";
    let never = "The store owes the customer 5.00";

    // (the refund at each lane, whether the deferred ones have gone through, the exception)
    let cases = [
        ("xx", false, right),
        ("xy", false, twice),
        ("x$", false, twice),
        ("X$", false, right),
        ("X$", true, twice),
        ("Xx", true, right),
        ("Xy", false, right),
        ("XX", true, right),
        ("XX", false, never),
        ("XY", false, never),
    ];
    for ((paid, is_made, said), takeover_at) in itertools::iproduct!(cases, 0..3) {
        let mut sale = Return(Sale::new());
        let paid = Vec::from_iter(paid.chars().enumerate());

        // Lane `a` completes the return before the takeover is applied, after that, or after lane `b` has.
        let mut steps = vec![None, Some(paid[1])];
        steps.insert(takeover_at, Some(paid[0]));
        for step in steps {
            match step {
                Some((lane, paid)) => sale.complete(lane, paid),
                None => sale.0.step("b takes"),
            }
        }

        for (at, name) in paid.iter().filter(|(_, it)| it.is_uppercase()) {
            let request = Return::refund(name.to_ascii_lowercase());
            let store = sale.0.store.view();
            assert_eq!(
                store.is_refund_owed(lane(['a', 'b'][*at]), &request),
                Ok(false)
            );

            let response = if is_made {
                approved("refund")
            } else {
                declined()
            };
            sale.0.write(*at, card_responded(&request, response, true));
        }

        let kinds = [ExceptionKind::FinishedTwice, ExceptionKind::PaymentsDiffer];
        let text = messages(&sale.0);
        assert_eq!(open_kinds(&sale.0.store), kinds, "{paid:?}: {text}");
        assert!(
            text.contains("Both count") && text.contains(said),
            "{paid:?}: {text}"
        );
    }
}

/// Lane `b` takes over a stale copy of a sale with a payment of 5.00, and one of the lanes hands that back.
#[test]
fn a_payment_that_one_lane_hands_back_and_the_other_counts_is_reported_in_any_order() {
    let cases = [
        "a finishes:xy / b takes:x / b reverses:x / b voids",
        "b takes:x / b reverses:x / b voids / a finishes:xy",
        "a finishes:$y / b takes:$ / b voids",
        "b takes:x / a reverses:x / a voids / b finishes:xy",
        "a reverses:x / a voids / b takes:x / b finishes:xy",
    ];
    for steps in cases {
        let sale = Sale::from_steps(&format!("a resumes:x / {steps}"));
        assert_eq!(open_kinds(&sale.store), [ExceptionKind::PaymentsDiffer]);
        assert_contains(
            &open_exceptions(&sale.store)[0].message,
            "owes the store 5.00",
        );
    }
}

#[test]
fn a_charge_that_two_takeovers_have_inherited_is_no_difference() {
    let both = "b takes:x / c takes from a:x / b finishes:xy / c finishes:xz";
    for steps in [
        format!("{both} / a gives up:x"),
        format!("a gives up:x / {both}"),
    ] {
        let kinds = open_kinds(&Sale::from_steps(&steps).store);
        assert!(!kinds.contains(&ExceptionKind::PaymentsDiffer), "{steps}");
    }
}

#[test]
fn a_standalone_request_that_two_lanes_confirm_is_paid_once() {
    // Each case has the tenders of the duplicate that the customer did not pay again.
    for (steps, unpaid) in [
        ("b takes:! / b finishes:# / a finishes:#", vec![1]),
        ("a finishes:# / b takes:! / b finishes:#", vec![1]),
        ("b takes:x! / a finishes:x# / b finishes:x#", vec![1, 2]),
        (
            "b takes:! / c takes from b:! / c finishes:# / a finishes:#",
            vec![1],
        ),
        ("b takes / b finishes:# / a finishes:#", vec![]),
        ("b takes:! / b finishes:$ / a finishes:#", vec![]),
    ] {
        let mut sale = Sale::from_steps(steps);
        let pending = ['a', 'b'].map(|it| sale.store.view().pending_duplicates(lane(it)).unwrap());
        let (number, duplicate) = pending.into_iter().flatten().exactly_one().unwrap();
        assert_eq!(duplicate.unpaid, unpaid, "{steps}");

        sale.store.settle('c', number);
        let asks = messages(&sale).contains("confirmed 5.00 on the standalone terminal");
        assert_eq!(asks, !unpaid.is_empty(), "{steps}: {}", messages(&sale));
    }

    let sale = Sale::from_steps("b takes:! / a gives up:# / b finishes:#$");
    assert_contains(&open_exceptions(&sale.store)[0].message, "nothing is owed");
}

#[test]
fn a_duplicate_that_is_not_voided_is_reported_as_an_overpayment() {
    for undone in ["1-1", "2-1", "the exception"] {
        let mut sale = Sale::from_steps("b takes / b finishes:x / a finishes:$");
        let pending = |sale: &Sale| sale.store.view().pending_duplicates(lane('a')).unwrap();
        assert_eq!(pending(&sale).len(), 1);

        if undone == "the exception" {
            sale.store.settle('c', 1);
        } else {
            let mut refund = receipt(cart_id('c', 1), DAY, &[("milk", 1000, -500)]);
            refund.id = "3-1".into();
            let mut origin = return_origin(undone, line_total(1, usd(-500)));
            origin.funding.taken.funds = vec![(0, 500)];
            refund.lines[0].detail.returned = Some(origin);
            sale.write(2, completed(refund));
            assert!(
                messages(&sale).contains("already paid back 5.00"),
                "{}",
                messages(&sale)
            );
        }

        assert_eq!(pending(&sale).len(), 0, "{undone}");
        assert!(
            messages(&sale).contains("The store owes the customer 5.00"),
            "{undone}"
        );
    }
}

/// Lane `a` completes a return with a deferred refund, and lane `b` takes over a stale copy of it and voids that.
#[test]
fn a_deferred_refund_that_nobody_makes_is_left_to_a_manager() {
    let steps = ["b takes:?", "b hears of none", "b voids"];

    for (completed_at, declined_at) in (0..=steps.len())
        .combinations_with_replacement(2)
        .map(|it| (it[0], it[1]))
    {
        let mut sale = Return(Sale::new());
        for at in 0..=steps.len() {
            if at == completed_at {
                sale.complete(0, 'X');
            }
            if at == declined_at {
                sale.0
                    .write(0, card_responded(&Return::refund('x'), declined(), true));
            }
            steps.get(at).into_iter().for_each(|step| sale.0.step(step));
        }

        assert_eq!(open_kinds(&sale.0.store), [ExceptionKind::PaymentsDiffer]);
        assert!(messages(&sale.0).contains("The store owes the customer 5.00"));
    }
}

#[test]
fn what_a_manager_has_paid_back_is_not_paid_again() {
    // (what lane `a` has done meanwhile, the new exception)
    let cases = [
        ("a gives up:x", None),
        ("a finishes:x", Some("The customer owes the store 5.00")),
        (
            "a reverses:x / a voids",
            Some("The customer owes the store 5.00"),
        ),
    ];
    for (steps, said) in cases {
        let mut sale =
            Sale::from_steps("a resumes / b takes:? / b leaves it / b voids / b hears late of:x");
        let number = open_exceptions(&sale.store)[0].number;
        assert!(messages(&sale).contains("The store owes the customer 5.00"));

        sale.store.settle('c', number);
        steps.split(" / ").for_each(|step| sale.step(step));

        let text = messages(&sale);
        let is_right = said.map_or(text.is_empty(), |said| {
            text.contains(said) && text.contains("has paid 5.00 back")
        });
        assert!(is_right, "{steps}: {text}");
        assert!(!text.contains("void or return"), "{steps}: {text}");
        assert_eq!(sale.store.view().next_stray_charge(lane('b')), Ok(None));
    }
}

#[test]
fn the_receipt_with_a_declined_payment_is_the_one_that_is_voided() {
    let steps = ["a finishes:r", "b takes", "b finishes:x"];
    let offline = Receipt {
        id: "1-1".into(),
        ..paid_receipt(cart(0, "").id, "r")
    };
    let payment = offline.offline_card_payments().next().unwrap();

    for declined_at in 0..=steps.len() {
        let mut sale = Sale::new();
        for at in 0..=steps.len() {
            if at == declined_at {
                sale.write(
                    2,
                    crate::offline::settled(&payment, crate::offline::declined()),
                );
            }
            steps.get(at).into_iter().for_each(|step| sale.step(step));
        }

        let pending = sale.store.view().pending_duplicates(lane('b')).unwrap();
        let duplicate = pending.into_values().next().unwrap();
        assert_eq!(
            (duplicate.receipt.as_str(), &duplicate.unpaid[..]),
            ("1-1", &[1][..])
        );
    }
}

/// Lanes `a` and `b` both recall an order for 10.00 with a deposit of 5.00.
#[test]
fn an_order_that_is_recalled_twice_says_what_is_owed_in_any_order() {
    let cases = [
        (
            '$',
            "a finishes:$y",
            "b finishes:$z",
            "The store owes the customer 5.00",
        ),
        (
            'x',
            "a finishes:xy",
            "b finishes:x$",
            "The store owes the customer 5.00",
        ),
        (
            '$',
            "a voids",
            "b finishes:$z",
            "The customer owes the store 5.00",
        ),
        (
            'x',
            "a reverses:x / a voids",
            "b finishes:x$",
            "The customer owes the store 5.00",
        ),
        (
            '$',
            "a voids",
            "b voids",
            "The customer owes the store 5.00",
        ),
    ];
    for (deposit, a, b, said) in cases {
        let a = format!("a resumes:{deposit} / {a}");
        let b = format!("b resumes:{deposit} / {b}");
        let [a, b] = [&a, &b].map(|steps| Vec::from_iter(steps.split(" / ")));
        let count = a.len() + b.len();

        for positions in (0..count).combinations(a.len()) {
            let (mut a, mut b) = (a.iter(), b.iter());
            let next = |at| {
                if positions.contains(&at) {
                    a.next()
                } else {
                    b.next()
                }
            };
            let steps = (0..count).filter_map(next).join(" / ");
            let sale = Sale::from_steps(&steps);

            let kinds = [ExceptionKind::ResumedTwice, ExceptionKind::PaymentsDiffer];
            assert_eq!(open_kinds(&sale.store), kinds, "{steps}");
            assert!(
                messages(&sale).contains(said),
                "{steps}: {}",
                messages(&sale)
            );
        }
    }
}

#[test]
fn a_deposit_on_a_copy_that_was_taken_over_is_reported_once() {
    let mut sale = Sale::from_steps("a resumes / b takes / b voids");
    sale.write(0, held("S1-2", cart(0, "$")));
    assert!(messages(&sale).contains("The store owes the customer 5.00"));

    sale.write(0, resumed("S1-2".to_owned(), cart(0, "$"), None));
    sale.step("a gives up:$");
    assert_eq!(
        sale.store.exception_kinds(),
        [ExceptionKind::ResumedTwice, ExceptionKind::PaymentsDiffer]
    );
}

#[test]
fn cash_back_that_no_charge_has_paid_for_is_owed() {
    let cases = [
        ("b takes:k / b finishes:k$ / a gives up:k", None),
        ("b takes:k / b finishes:k / a finishes:k", Some("2.00")),
        (
            "b takes:k / a reverses:k / a voids / b finishes:k",
            Some("7.00"),
        ),
    ];
    for (steps, owed) in cases {
        let mut sale = Sale::from_steps(&format!("a resumes / {steps}"));
        if open_kinds(&sale.store) == [ExceptionKind::FinishedTwice] {
            sale.store.settle('c', 1);
        }

        let text = messages(&sale);
        let is_right = owed.map_or(text.is_empty(), |owed| {
            text.contains(&format!("The customer owes the store {owed}"))
        });
        assert!(is_right, "{steps}: {text}");
    }
}

#[test]
fn a_gift_card_that_two_standing_receipts_have_loaded_is_not_owed_again() {
    let mut sale = Sale::from_steps("b takes");
    for lane in [1, 0] {
        let lines = [("milk", 1000, 600), ("card", 1000, 400)];
        let mut both = Receipt {
            id: format!("{}-1", lane + 1).as_str().into(),
            tenders: tenders("$$"),
            change: usd(0),
            ..receipt(cart(0, "").id, DAY, &lines)
        };
        both.lines[1].detail.gift_card = Some("7".into());
        sale.write(lane, completed(both));
    }

    sale.store.settle('c', 1);
    let text = messages(&sale);
    assert!(text.contains("The store owes the customer 6.00"), "{text}");
}
