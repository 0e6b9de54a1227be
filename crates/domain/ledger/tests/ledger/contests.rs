//! A model of one sale that two lanes both continue. Each lane takes and hands back payments as it likes, and the store
//! applies their journals in any order. The model knows where the money really is, and judges the store by that.

use std::collections::BTreeSet;

use fastrand::Rng;
use ledger::ExceptionKind;
use model::{
    CardOperation, CardRequest, DuplicateReceipt, Event, InheritedCardRequest, OverrideReason,
    PostVoid, Receipt, SaleEvent, Tender,
};

use crate::common::{card_requested, card_responded, open_exceptions};
use crate::fixtures::{DAY, cart_id, fixed_time, lane, receipt, usd};
use crate::offline::approval;
use crate::samples::completed;
use crate::takeover::{
    Sale, approved, card_request, cart, deferred, paid_receipt, resumed, taken_over, tenders,
};

/// Each payment is 5.00, and the sale costs two of them.
const PAYMENT_MINOR: i64 = 500;
const PAYMENTS_DUE: usize = 2;

/// The payments that the store really has.
#[derive(Default)]
struct Money {
    cash: i64,
    charges: BTreeSet<char>,
    refunds: i64,
    next_charge: u8,
}

impl Money {
    fn charge(&mut self) -> char {
        let id = char::from(b'A' + self.next_charge);
        self.next_charge += 1;
        self.charges.insert(id);
        id
    }

    fn covers(&self, paid: &str) -> bool {
        let cash = paid.matches('$').count() as i64;
        let mut cards = paid.chars().filter(|it| *it != '$');
        cash <= self.cash && cards.all(|it| self.charges.contains(&it))
    }
}

/// One lane's copy of the sale.
#[derive(Default)]
struct Copy {
    /// The number of takeovers before this copy.
    turn: u32,
    /// One character for each tender. See [`tenders`].
    paid: String,
    events: Vec<Event>,
    /// The events that follow the sale, once the terminal is back.
    late: Vec<Event>,
    /// Each state that another lane could take over: the tenders, and the charge that is in flight.
    states: Vec<(String, Option<char>)>,
    is_completed: bool,
    /// What the lane did, for a failure's message.
    story: Vec<String>,
}

impl Copy {
    fn request(&self, operation: CardOperation) -> Box<CardRequest> {
        let mut request = card_request(operation, None);
        request.number = (self.events.len() + self.late.len()) as u64;
        request
    }

    fn pay_by_card(&mut self, money: &mut Money, rng: &mut Rng) {
        let id = money.charge();
        self.states.push((self.paid.clone(), Some(id)));

        if rng.bool() {
            self.story.push(format!("charges {id}"));
            self.paid.push(id);
            return;
        }

        // The lane has not heard of any takeover, so it reverses the charge when it learns of it.
        self.story.push(format!("defers and reverses {id}"));
        let request = self.request(payment());
        self.events.push(deferred(request.clone()));
        self.late
            .push(card_responded(&request, approved(&id.to_string()), true));

        let request = self.request(reversal(id, None));
        self.late.push(card_requested(&request));
        self.late
            .push(card_responded(&request, approved("back"), true));
        money.charges.remove(&id);
    }

    fn hand_back(&mut self, money: &mut Money, rng: &mut Rng) {
        let position = rng.usize(..self.paid.len());
        let id = self.paid.remove(position);
        self.story.push(format!("hands back {id}"));
        if id == '$' {
            money.cash -= 1;
            return;
        }

        let request = self.request(reversal(id, Some(position as u32 + 1)));
        if rng.bool() {
            self.events
                .push(card_responded(&request, approved("back"), false));
        } else {
            self.events.push(deferred(request.clone()));
            self.late
                .push(card_responded(&request, approved("back"), true));
        }
        money.charges.remove(&id);
    }

    fn inherit(&mut self, id: char, rng: &mut Rng) {
        let inherited = InheritedCardRequest {
            number: 7,
            takeover_id: cart(0, "").takeover_id(),
        };
        let request = card_request(payment(), Some(inherited));
        let response = approved(&id.to_string());

        if rng.bool() {
            self.story.push(format!("hears of {id}"));
            self.events.push(card_responded(&request, response, false));
            self.paid.push(id);
        } else {
            self.story.push(format!("defers {id}"));
            self.events.push(deferred(request.clone()));
            self.late.push(card_responded(&request, response, true));
        }
    }

    fn play(&mut self, money: &mut Money, rng: &mut Rng) {
        let cart_id = cart(0, "").id;
        let at = fixed_time();

        let end = loop {
            if self.paid.len() == PAYMENTS_DUE {
                self.is_completed = true;
                let id = format!("{}-1", self.turn + 1).as_str().into();
                let receipt = paid_receipt(cart_id, &self.paid);
                break completed(Receipt { id, ..receipt });
            }

            self.states.push((self.paid.clone(), None));
            match rng.u8(..10) {
                0 if self.turn == 0 => {
                    break Event::Sale(SaleEvent::Surrendered {
                        lines_taken: 1,
                        open: cart(0, &self.paid),
                        to: 2,
                        at,
                    });
                }
                1 | 2 if self.paid.is_empty() => {
                    break Event::Sale(SaleEvent::CartVoided {
                        cart: cart_id,
                        reason: "left".to_owned(),
                        at,
                    });
                }
                1..=3 if !self.paid.is_empty() => self.hand_back(money, rng),
                4..=6 => {
                    self.story.push("takes $".to_owned());
                    self.paid.push('$');
                    money.cash += 1;
                }
                _ => self.pay_by_card(money, rng),
            }
        };

        self.story.push(format!("ends with {:?}", self.paid));
        self.events.push(end);
        self.events.append(&mut self.late);
    }
}

fn payment() -> CardOperation {
    CardOperation::Pay {
        amount: usd(PAYMENT_MINOR),
        tip: None,
    }
}

fn reversal(id: char, tender: Option<u32>) -> CardOperation {
    CardOperation::Reverse {
        amount: usd(PAYMENT_MINOR),
        original: approval(PAYMENT_MINOR, &id.to_string(), false).transaction,
        tender,
        source: None,
    }
}

/// Returns the void of a duplicate that was `paid` so, and the store credit that it issues.
fn void(duplicate: &DuplicateReceipt, paid: &str) -> (Receipt, i64) {
    let mut undone = tenders(&paid.replace('$', ""));
    undone.push(Tender::Cash {
        amount: usd(duplicate.missing_cash_minor),
    });

    let credit_minor =
        PAYMENT_MINOR * paid.matches('$').count() as i64 - duplicate.missing_cash_minor;
    undone.push(Tender::StoreCredit {
        number: "77".into(),
        amount: usd(credit_minor),
    });
    undone.retain(|it| !it.amount().is_zero());

    let mut void = Receipt {
        id: "3-1".into(),
        tenders: undone.into_iter().map(Tender::negated).collect(),
        change: usd(0),
        ..receipt(cart_id('c', 1), DAY, &[("milk", 1000, -2 * PAYMENT_MINOR)])
    };
    void.detail.voids = Some(Box::new(PostVoid {
        receipt: duplicate.receipt.clone(),
        reason: OverrideReason {
            by: "101".into(),
            reason: "duplicate".to_owned(),
        },
        released: Vec::new(),
        coupons: Vec::new(),
        duplicate_of: Some(duplicate.first.clone()),
    }));
    (void, credit_minor)
}

/// Returns a manager's void of a copy's receipt, which pays all of it back.
fn void_by_hand(copy: &Copy, money: &mut Money) -> Receipt {
    let duplicate = DuplicateReceipt {
        receipt: format!("{}-1", copy.turn + 1).as_str().into(),
        first: "none".into(),
        unpaid: Vec::new(),
        missing_cash_minor: 0,
    };
    let (mut void, _) = void(&duplicate, "");
    void.detail.voids.as_mut().unwrap().duplicate_of = None;

    // A refund to a card is a transaction of its own.
    let refunds = copy.paid.to_lowercase();
    void.tenders = tenders(&refunds.replace('r', "z"))
        .into_iter()
        .map(Tender::negated)
        .collect();
    for id in copy.paid.chars() {
        match id {
            '$' => money.cash -= 1,
            _ => money.refunds += 1,
        }
    }
    void
}

fn check(seed: u64) -> Result<(), String> {
    let rng = &mut Rng::with_seed(seed);
    let mut money = Money::default();

    let mut old = Copy::default();
    old.events.push(resumed("S1".to_owned(), cart(0, ""), None));
    old.play(&mut money, rng);

    let (paid, in_flight) = old.states[rng.usize(..old.states.len())].clone();
    let mut new = Copy {
        turn: 1,
        events: vec![taken_over(cart(1, &paid), in_flight.is_some())],
        story: vec![format!("takes over {paid:?}")],
        paid,
        ..Copy::default()
    };
    if let Some(id) = in_flight {
        new.inherit(id, rng);
    }
    new.play(&mut money, rng);

    let copies = [old, new];
    let mut sale = Sale::new();
    let mut journals = copies.each_ref().map(|it| it.events.iter());
    let mut order = Vec::from_iter((0..2).flat_map(|at| vec![at; copies[at].events.len()]));
    rng.shuffle(&mut order);
    for at in &order {
        sale.write(*at, journals[*at].next().unwrap().clone());
    }

    let mut standing = Vec::from_iter(copies.iter().filter(|it| it.is_completed));
    if !standing.is_empty() && rng.u8(..4) == 0 {
        let voided = standing.remove(rng.usize(..standing.len()));
        sale.write(2, completed(void_by_hand(voided, &mut money)));
    }

    // The lanes now make the corrections that the store asks for.
    let was_any_paid = money.refunds == 0 && standing.iter().any(|it| money.covers(&it.paid));
    let mut credit_minor = 0;

    for name in "ab".chars() {
        let pending = sale.store.view().pending_duplicates(lane(name)).unwrap();
        for duplicate in pending.into_values() {
            let turn = u32::from(duplicate.receipt.starts_with('2'));
            standing.retain(|it| it.turn != turn);

            let (void, credited) = void(&duplicate, &copies[turn as usize].paid);
            credit_minor += credited;
            sale.write(2, completed(void));
        }
    }

    for (at, name) in "abc".chars().enumerate() {
        while let Some(stray) = sale.store.view().next_stray_charge(lane(name)).unwrap() {
            let id = stray.card.approval.transaction.id.parse().unwrap();
            let mut request = card_request(reversal(id, None), None);
            request.number = 100 + u64::from(id);

            sale.write(at, card_requested(&request));
            sale.write(at, card_responded(&request, approved("back"), true));
            money.charges.remove(&id);
        }
    }

    let has_minor =
        PAYMENT_MINOR * (money.cash + money.charges.len() as i64 - money.refunds) - credit_minor;
    let due_minor = PAYMENT_MINOR * (PAYMENTS_DUE * standing.len().min(1)) as i64;
    let overpaid = usd(has_minor - due_minor);

    let mut open = open_exceptions(&sale.store);
    open.retain(|it| it.kind != ExceptionKind::FinishedTwice);
    let said = String::from_iter(open.iter().map(|it| it.message.to_string()));

    let is_true = match overpaid.minor() {
        0 => !said.contains(" owes "),
        1.. => said.contains(&format!("store owes the customer {overpaid}.")),
        _ => said.contains(&format!("customer owes the store {}.", -overpaid)),
    };
    let fault = if standing.len() > 1 {
        "both receipts stand"
    } else if was_any_paid && (overpaid.is_negative() || !money.covers(&standing[0].paid)) {
        "a correction has left the sale unpaid"
    } else if open.len() > 1 {
        "there are several exceptions"
    } else if !is_true {
        "the exception is wrong"
    } else {
        return Ok(());
    };

    let [old, new] = copies.each_ref().map(|it| it.story.join(", "));
    Err(format!(
        "seed {seed}: {fault}. Overpaid: {overpaid}. a {old}. b {new}. Order: {order:?}. {said}"
    ))
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn one_receipt_stands_and_one_exception_has_the_true_difference() {
    let faults = Vec::from_iter((0..300).filter_map(|seed| check(seed).err()));
    let first = &faults[..faults.len().min(5)];
    assert!(faults.is_empty(), "{} failed: {first:#?}", faults.len());
}
