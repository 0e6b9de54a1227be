//! What the two sides of a take-over counted as paid, and what the store does where they differ.

use ledger::{ExceptionKind, Fact, Proposal, Settlement};
use sale::{
    CardAnswer, CardAsk, CardPaid, CardWork, Cart, CartPhase, Event, InheritedAsk, TakenFrom,
    Tender,
};

use crate::offline::approval;
use crate::samples::full_cart;
use crate::shop::{DAY, Journal, Shop, at, completed, lane, receipt, usd};

/// Lane `a` has the sale first.
struct Sale {
    shop: Shop,
    journals: [Journal; 3],
}

/// Charges of 5.00 named by a letter each; `r` is a card that was only read, and `$` is cash.
fn tenders(letters: &str) -> Vec<Tender> {
    let tender = |letter: char| match letter {
        '$' => Tender::Cash { amount: usd(500) },
        _ => Tender::Card {
            amount: usd(500),
            card: Box::new(CardPaid {
                number: 7,
                terminal: "POI-1".to_owned(),
                route: None,
                approval: approval(500, &letter.to_string(), (letter == 'r').then_some("POI-1")),
                refund_of: None,
            }),
        },
    };
    letters.chars().map(tender).collect()
}

fn cart(turn: u32, paid: &str) -> Box<Cart> {
    Box::new(Cart {
        turn,
        tenders: tenders(paid),
        rights: Vec::new(),
        ..full_cart(CartPhase::Selling)
    })
}

fn ask(work: CardWork, inherited: Option<InheritedAsk>) -> Box<CardAsk> {
    Box::new(CardAsk {
        number: 8,
        cart: cart(0, "").id,
        terminal: "POI-1".to_owned(),
        route: None,
        inherited,
        work,
        by: "101".into(),
        at: at(),
    })
}

fn approved(charge: &str) -> CardAnswer {
    CardAnswer::Approved {
        approval: Box::new(approval(500, charge, None)),
    }
}

fn declined() -> CardAnswer {
    CardAnswer::Declined {
        reason: "unknown".to_owned(),
    }
}

impl Sale {
    fn after(steps: &str) -> Sale {
        let mut sale = Sale {
            shop: Shop::with_lanes("abc"),
            journals: ['a', 'b', 'c'].map(Journal::of),
        };
        steps.split(" / ").for_each(|step| sale.step(step));
        sale
    }

    fn write(&mut self, lane: usize, event: Event) {
        let entries = vec![self.journals[lane].write(Fact::Register {
            event,
            request: None,
        })];
        self.shop.apply(&Proposal::Ingest { entries });
    }

    /// A `?` among the tenders is a request to the card terminal that comes along.
    fn step(&mut self, step: &str) {
        let (what, paid) = step.split_once(':').unwrap_or((step, ""));
        let takes = |from: u32| Event::Resumed {
            slip: cart(from, "").handover(),
            open: cart(from + 1, &paid.replace('?', "")),
            from: Some(TakenFrom {
                lane: lane(['a', 'b'][from as usize]),
                number: from + 1,
                steps: 1,
                has_card: paid.contains('?'),
            }),
            by: "101".into(),
            at: at(),
        };
        let inherited = InheritedAsk {
            number: 7,
            handover: cart(0, "").handover(),
        };
        let ask = ask(
            CardWork::Pay {
                amount: usd(500),
                tip: None,
            },
            Some(inherited),
        );
        let hears = |answer| Event::CardAnswered {
            ask: ask.clone(),
            answer,
            late: false,
            at: at(),
        };
        let (doubt, reason) = ("no answer".to_owned(), "a queue".to_owned());
        let (lane, event) = match what {
            "a gives up" => (
                0,
                Event::Surrendered {
                    open: cart(0, paid),
                    to: 2,
                    at: at(),
                },
            ),
            "b takes" => (1, takes(0)),
            "b hears of" => (1, hears(approved(paid))),
            "b hears of none" => (1, hears(declined())),
            "b leaves it" => (
                1,
                Event::CardLeft {
                    ask,
                    doubt,
                    reason,
                    by: "101".into(),
                    at: at(),
                },
            ),
            "c takes from a" => (2, takes(0)),
            "c takes from b" => (2, takes(1)),
            _ => panic!("there is no step {step:?}"),
        };
        self.write(lane, event);
    }

    /// Lane `a` asks for the next reversal that is due, and gets this answer. Gives the name of the charge.
    fn reverses(&mut self, answer: CardAnswer) -> Option<String> {
        let original = self
            .shop
            .view()
            .stray_charge(lane('a'))
            .unwrap()?
            .card
            .approval
            .transaction;
        let charge = original.id.clone();
        let ask = ask(
            CardWork::Reverse {
                amount: usd(500),
                original,
                tender: None,
                of: None,
            },
            None,
        );
        self.write(0, Event::CardAsked { ask: ask.clone() });
        self.write(
            0,
            Event::CardAnswered {
                ask,
                answer,
                late: true,
                at: at(),
            },
        );
        Some(charge)
    }

    fn open(&self) -> Vec<(ExceptionKind, String)> {
        let list = self.shop.view().exception_list().unwrap().into_iter();
        list.filter(|one| one.settled.is_none())
            .map(|one| (one.kind, one.message.to_string()))
            .collect()
    }
}

#[test]
fn a_charge_that_only_the_old_lane_has_is_reversed() {
    // What happens, the charges that are reversed, and whether a person is left with a difference.
    let cases = [
        ("b takes:x$ / a gives up:x$", "", false),
        ("b takes / a gives up:x", "x", false),
        ("b takes:x / a gives up:xyz", "yz", false),
        ("b takes / a gives up:$x", "x", true),
        ("b takes / a gives up:r", "", false),
        // The old lane replaced one card by another, so the customer has paid once.
        ("b takes:x / a gives up:y", "", false),
        ("b takes:x / a gives up", "", true),
        ("b takes:? / a gives up:x", "", false),
        ("b takes:? / a gives up:x / b hears of:x", "", false),
        ("b takes:? / b hears of:x / a gives up:xy", "y", false),
        ("b takes:? / a gives up:x / b hears of none", "x", false),
        ("b takes:? / b hears of none / a gives up:x", "x", false),
        // Somebody else may count it.
        ("b takes:? / b leaves it / a gives up:x", "", true),
        ("b takes / c takes from a:x / a gives up:x", "", true),
        (
            "b takes:? / c takes from b:? / b hears of none / a gives up:x",
            "",
            true,
        ),
    ];
    for (steps, reversed, differs) in cases {
        let mut sale = Sale::after(steps);
        let all: String = std::iter::from_fn(|| sale.reverses(approved("back")))
            .take(5)
            .collect();
        let open = sale.open();
        let has = |kind| open.iter().any(|(open, _)| *open == kind);
        assert_eq!(
            (all.as_str(), has(ExceptionKind::PaymentsDiffer)),
            (reversed, differs),
            "{steps}: {open:?}"
        );
        assert!(
            !has(ExceptionKind::StrayCharge) && !has(ExceptionKind::CardFound),
            "{steps}: {open:?}"
        );
    }
}

#[test]
fn a_stray_charge_stays_before_a_person_until_it_is_reversed() {
    let told = |sale: &Sale, words: &str| {
        let open = sale.open();
        assert!(
            matches!(&open[..], [(ExceptionKind::StrayCharge, told)] if told.contains(words)),
            "{open:?}"
        );
    };
    let mut sale = Sale::after("b takes / a gives up:x");
    told(
        &sale,
        "Lane 1 charged a card 5.00 for a sale that lane 2 had taken over",
    );
    sale.reverses(declined());
    told(
        &sale,
        "The terminal does not take the charge back (unknown)",
    );
    assert_eq!(sale.reverses(declined()), None);

    let mut sale = Sale::after("b takes / a gives up:x");
    let settlement = Settlement {
        by: "101".to_owned(),
        at: at(),
        decision: "paid back in cash".to_owned(),
    };
    sale.shop.apply(&Proposal::Settle {
        number: 1,
        settlement,
        takes_published: false,
    });
    assert_eq!(sale.reverses(approved("back")), None);
}

#[test]
fn a_sale_that_is_finished_twice_accuses_no_customer() {
    let (amount, number) = (usd(500), "7".to_owned());
    let paid = vec![
        Tender::GiftCard {
            number: number.clone(),
            amount,
            left: usd(0),
        },
        Tender::Voucher {
            number: number.clone(),
            face: amount,
            amount,
        },
    ];
    let mut sale = Sale {
        shop: Shop::with_lanes("abc"),
        journals: ['a', 'b', 'c'].map(Journal::of),
    };
    let finish = |sale: &mut Sale, lane: usize, receipt| {
        let entries = vec![sale.journals[lane].write(completed(receipt))];
        sale.shop.apply(&Proposal::Ingest { entries });
    };
    let mut loaded = receipt(
        sale::CartId {
            lane: lane('c'),
            number: 99,
        },
        DAY,
        &[("card", 1000, 500)],
    );
    loaded.lines[0].detail.gift_card = Some(number);
    finish(&mut sale, 2, loaded);
    let (mut open, from) = (
        cart(1, ""),
        TakenFrom {
            lane: lane('a'),
            number: 1,
            steps: 1,
            has_card: false,
        },
    );
    open.tenders.clone_from(&paid);
    let slip = cart(0, "").handover();
    sale.write(
        1,
        Event::Resumed {
            slip,
            open,
            from: Some(from),
            by: "101".into(),
            at: at(),
        },
    );
    for (lane, id) in [(1, "2-000001"), (0, "1-000001")] {
        let mut one = receipt(cart(0, "").id, DAY, &[("milk", 1000, 1000)]);
        (one.id, one.tenders) = (id.to_owned(), paid.clone());
        finish(&mut sale, lane, one);
    }
    let kinds = Vec::from_iter(sale.open().into_iter().map(|(kind, _)| kind));
    assert_eq!(kinds, [ExceptionKind::FinishedTwice]);
}
