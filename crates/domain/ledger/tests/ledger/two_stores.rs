//! Two stores that exchange receipts, vouchers and points, with the real rules of the register and the ledger.
//! The harness plays head office: it passes every request and transfer on, unless the line is down.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Customer, Record, Role};
use ledger::{
    CLUSTER_VERSION, ExceptionKind, Fact, HEAD_OFFICE, Outcome, Proposal, StoreId, StoreView,
    Transfer, Wallet,
};
use model::*;
use money::Rate;
use sale::{BalanceElsewhere, Context, DecideError, LiveQueries, Lookups, Need, Reservations};
use testkit::assert_refused;
use testkit::register::{decide_step, promotion_book};
use testkit::syntax::command;

use crate::common::{credit, grant, person};
use crate::fixtures::{
    Journal, TestStore, business_day, claim_of, fixed_time, item, lane, register_fact, tax,
};

const A: usize = 0;
const B: usize = 1;
const MEMBER: &str = "700";

struct Shop {
    id: StoreId,
    ledger: TestStore,
    journal: Journal,
    register: Register,
    wallet: Wallet,
    /// The other store's receipts, as head office has sent them.
    remote: BTreeMap<String, Receipt>,
    /// The resources that the other store has refused to hand over.
    in_use: BTreeSet<LimitedResource>,
    /// The other store's postings to the balances that were looked up.
    posted_elsewhere: BTreeMap<LimitedResource, i64>,
}

/// Answers queries as a lane does: from the ledger and from head office's responses.
struct Queries<'a>(&'a StoreView<'a>, &'a Shop);

impl LiveQueries for Queries<'_> {
    fn recorded(&self) -> &dyn sale::StoreQueries {
        self.0
    }

    fn lane_day_statuses(&self, day: &BusinessDay) -> Vec<LaneAtClose> {
        self.0.lane_day_statuses(day)
    }

    fn receipt(&self, name: &str) -> Option<SoldReceipt> {
        let remote = self.1.remote.get(name).cloned();
        self.0.sold_receipt(name, remote).unwrap()
    }

    fn is_chain_wide(&self, resource: &LimitedResource) -> bool {
        self.0.chain_wide_name(resource).unwrap().is_some()
    }

    fn is_held_by_other_store(&self, resource: &LimitedResource) -> bool {
        self.1.in_use.contains(resource)
    }

    fn balance_elsewhere(&self, resource: &LimitedResource) -> BalanceElsewhere {
        let gained = self.0.gained_by_transfers(resource).unwrap();
        let posted = self.1.posted_elsewhere.get(resource);
        posted.map_or(BalanceElsewhere::Nothing, |posted| {
            BalanceElsewhere::Units(posted - gained)
        })
    }

    fn is_unconfirmed(&self, resource: &LimitedResource) -> bool {
        !self.0.has_custody(resource).unwrap()
    }
}

impl Shop {
    fn open(id: StoreId) -> Shop {
        let mut ledger = TestStore::default();
        ledger.apply(&Proposal::CreateStore {
            store: id,
            name: "Shop".to_owned(),
            lane: lane('a'),
            lane_name: "Lane 1".to_owned(),
            peer: "peer-a".to_owned(),
            supports: CLUSTER_VERSION,
        });
        let mut card = item("card", 10_000, &["i:card"]);
        card.selling.gift_card = true;
        ledger.change_records(vec![
            Record::Tax(tax("standard", "None", Rate::ZERO)),
            person("103", Role::Manager),
            Record::Customer(Customer::new(MEMBER.into())),
            Record::Item(item("lamp", 5_000, &["i:lamp"])),
            Record::Item(item("radio", 9_900, &["i:radio"])),
            Record::Item(card),
        ]);
        Shop {
            id,
            ledger,
            journal: Journal {
                store: id,
                ..Journal::for_lane('a')
            },
            register: Register::default(),
            wallet: Wallet::new(0),
            remote: BTreeMap::new(),
            in_use: BTreeSet::new(),
            posted_elsewhere: BTreeMap::new(),
        }
    }

    fn with_context<T>(&self, lookups: Option<&Lookups>, f: impl FnOnce(&Context<'_>) -> T) -> T {
        let book = promotion_book(PROMOTIONS);
        let view = self.ledger.view();
        let shares = self.wallet.spendable_shares(0);
        f(&Context {
            live: &Queries(&view, self),
            lookups,
            reservations: Reservations::from_shares(&shares, false),
            ..self.journal.context(&view, &book, fixed_time())
        })
    }

    fn write(&mut self, fact: Fact) {
        self.ledger.ingest(&[self.journal.write(fact)]);
    }

    fn record(&mut self, events: Vec<Event>) {
        for event in events {
            if let Event::Cart(CartEvent::ReservationsHeld { drawn, .. }) = &event {
                self.wallet.spend(drawn, 0);
            }
            sale::evolve(&mut self.register, &event);
            self.write(register_fact(event));
        }
    }

    fn claim(&mut self, reservation: &Reservation, lookups: &mut Lookups) {
        let request = self.wallet.start_request(reservation.clone(), 0);
        let granted = grant(
            &mut self.ledger,
            &claim_of('a', request.share.clone(), request.prefetch),
        );
        self.wallet.finish_request(&request, Some(&granted), 0);
        if let Some(shortage) = granted.shortage {
            lookups.record_shortage(reservation.resource.clone(), shortage);
        }
    }

    fn transfer(&mut self, incoming: Vec<Transfer>, outgoing: Vec<Transfer>) -> Vec<Transfer> {
        let day = business_day();
        match self.ledger.apply(&Proposal::Transfer {
            day,
            incoming,
            outgoing,
        }) {
            Outcome::Transferred(sent) => sent,
            other => panic!("{other:?}"),
        }
    }

    fn balance(&self, key: &str) -> i64 {
        credit(&self.ledger, key).unwrap_or(0)
    }
}

const PROMOTIONS: &str = r#"
schema = 1
[[promotion]]
id = "points"
name = "A point per dollar"
points_per = { points = 1, spend = "1.00" }
"#;

struct Chain {
    shops: [Shop; 2],
    is_down: bool,
    /// The coupons and vouchers that head office has handed out.
    issued: BTreeSet<String>,
    /// The amount that each kind of tender has received as refunds, in both stores.
    refunds: BTreeMap<String, i64>,
}

impl Chain {
    fn open() -> Chain {
        let mut chain = Chain {
            shops: [0x5a, 0x77].map(|byte| Shop::open(StoreId([byte; 16]))),
            is_down: false,
            issued: BTreeSet::new(),
            refunds: BTreeMap::new(),
        };
        for at in [A, B] {
            chain.run(at, "in 103 7391");
        }
        chain
    }

    fn view(&self, at: usize) -> StoreView<'_> {
        self.shops[at].ledger.view()
    }

    /// Moves a balance to the store `to`. Every transfer is delivered twice.
    fn pull(&mut self, to: usize, balance: &str) {
        let sender = self.shops[1 - to].id;
        let receiver = self.shops[to].id;
        let request = vec![Transfer::new(balance, receiver, 0)];
        let mut sent = self.shops[1 - to].transfer(Vec::new(), request);
        sent[0].store = sender;
        if balance.starts_with("once/") && self.issued.insert(balance.to_owned()) {
            sent.push(Transfer::new(balance, HEAD_OFFICE, 1));
        }
        for _ in 0..2 {
            self.shops[to].transfer(sent.clone(), Vec::new());
        }
    }

    fn fetch(&mut self, at: usize, need: &Need, lookups: &mut Lookups) {
        match need {
            Need::Reservation(reservation) => self.shops[at].claim(reservation, lookups),
            Need::Receipt(code) => {
                let other = &self.shops[1 - at];
                let name = ReceiptCode::to_local_id(code, other.id);
                let found = other.ledger.view().sold_receipt(&name, None).unwrap();
                (self.shops[at].remote).extend(found.map(|sold| (code.clone(), sold.receipt)));
            }
            Need::ChainBalance(resource @ LimitedResource::GiftCard(_)) => {
                let other = self.view(1 - at);
                let gained = other.gained_by_transfers(resource).unwrap();
                let posted = other.supply(resource).unwrap() - gained;
                let looked_up = &mut self.shops[at].posted_elsewhere;
                looked_up.insert(resource.clone(), posted);
            }
            Need::ChainResource {
                resource: card @ LimitedResource::GiftCard(_),
                ..
            } if self.is_down => {
                self.shops[at].in_use.insert(card.clone());
            }
            Need::ChainResource { resource, .. } if !self.is_down => {
                let name = self.view(at).chain_wide_name(resource);
                self.pull(at, &name.unwrap().unwrap());
                let shop = &mut self.shops[at];
                shop.in_use.remove(resource);
                let is_single = matches!(
                    resource,
                    LimitedResource::Refund(_) | LimitedResource::Voucher(_)
                );
                if is_single && !shop.ledger.view().has_custody(resource).unwrap() {
                    shop.in_use.insert(resource.clone());
                }
            }
            _ => {}
        }
    }

    /// Returns unused shares and borrowed receipts, as the lanes do in the background.
    fn settle(&mut self) {
        for at in [A, B] {
            let shop = &mut self.shops[at];
            let shares =
                std::mem::replace(&mut shop.wallet, Wallet::new(shop.journal.head.next_seq))
                    .release_all();
            shop.write(Fact::SharesReturned { shares });
            let view = self.view(at);
            let borrowed = view.receipts_to_send_back(10).unwrap();
            if self.is_down {
                continue;
            }

            for receipt in borrowed {
                let name = format!("receipt/{receipt}");
                self.pull(at, &name);
                self.pull(1 - at, &name);
            }
        }
    }

    fn submit(&mut self, at: usize, text: &str) -> Result<(), Refusal> {
        let command = command(text);
        let mut lookups = Lookups::default();
        let decided = loop {
            let shop = &self.shops[at];
            match shop.with_context(Some(&lookups), |ctx| {
                sale::decide(&shop.register, &command, ctx)
            }) {
                Ok(events) => break Ok(events),
                Err(DecideError::Refused(refusal)) => break Err(refusal),
                Err(DecideError::Needs(needs)) => {
                    needs
                        .iter()
                        .for_each(|need| self.fetch(at, need, &mut lookups));
                    lookups.record_fetched(needs, None);
                }
            }
        };
        let shop = &mut self.shops[at];
        let before = shop.register.last_receipt.clone();
        let result = decided.map(|events| shop.record(events));
        if shop.register.cards.in_flight.is_some() {
            let events = shop.with_context(None, |ctx| {
                decide_step(&shop.register, "terminal approves", ctx)
            });
            shop.record(events.unwrap());
        }
        let new = shop
            .register
            .last_receipt
            .iter()
            .filter(|last| Some(*last) != before.as_ref());
        for tender in new.flat_map(|receipt| &receipt.tenders) {
            if tender.amount().is_negative() {
                *self.refunds.entry(tender.kind().to_string()).or_default() -=
                    tender.amount().minor();
            }
        }
        self.settle();
        result
    }

    #[track_caller]
    fn run(&mut self, at: usize, commands: &str) {
        for text in commands.split(" / ") {
            if let Err(refusal) = self.submit(at, text) {
                panic!("{text}: {refusal}");
            }
        }
    }

    /// Runs commands that complete a sale, and returns the receipt's full code.
    #[track_caller]
    fn sell(&mut self, at: usize, commands: &str) -> String {
        self.run(at, commands);
        let register = &self.shops[at].register;
        assert_eq!(register.cart, None, "{commands}");
        register.last_receipt.as_ref().unwrap().full_code()
    }

    /// Sells two lamps in the first store, for 50.00 by card and 50.00 by gift card.
    fn sell_two_lamps(&mut self) -> String {
        self.sell(
            A,
            "sell card no G-1 / cash / scan lamp x 2 / with gift-card G-1 50 / with card",
        )
    }

    #[track_caller]
    fn check(&self, refunds: &[(&str, i64)]) {
        let found = self
            .refunds
            .iter()
            .map(|(kind, minor)| (kind.as_str(), *minor));
        assert_eq!(Vec::from_iter(found), refunds);
        assert_eq!([A, B].map(|at| self.exceptions(at)), [[], []]);
    }

    fn exceptions(&self, at: usize) -> Vec<ExceptionKind> {
        let kinds = self.shops[at].ledger.exception_kinds().into_iter();
        kinds
            .filter(|kind| *kind != ExceptionKind::StockBelowZero)
            .collect()
    }
}

#[test]
fn an_exchange_in_another_store_refunds_the_card_only_once() {
    let mut chain = Chain::open();
    let lamps = chain.sell_two_lamps();
    let exchange = chain.sell(B, &format!("return {lamps} 1 / scan lamp / with card"));
    chain.run(A, &format!("return {exchange} 2"));
    chain.submit(A, "with card").unwrap_err();
    chain.submit(A, "cash").unwrap_err();
    chain.sell(A, "with gift-card G-1");
    chain.check(&[("card", 5_000), ("gift-card", 5_000)]);
}

#[test]
fn two_stores_together_refund_no_more_than_the_card_paid() {
    let mut chain = Chain::open();
    let lamps = chain.sell_two_lamps();
    let exchange = chain.sell(A, &format!("return {lamps} 1 x 1 / scan lamp / cash"));
    chain.run(B, &format!("return {lamps} 1 x 1"));
    chain.sell(A, &format!("return {exchange} 2 / with card"));
    chain.submit(B, "with card").unwrap_err();
    chain.sell(B, "with credit -");
    chain.check(&[("card", 5_000), ("store-credit", 5_000)]);
}

#[test]
fn the_selling_store_refuses_a_void_after_a_return_elsewhere_without_asking() {
    let mut chain = Chain::open();
    let radio = chain.sell(A, "scan radio / cash");
    chain.sell(B, &format!("return {radio} 1 / cash"));
    chain.is_down = true;
    assert_refused!(
        chain.submit(A, &format!("void receipt {radio} mistake")),
        NotVoidable
    );
    assert_refused!(
        chain.submit(A, &format!("return {radio} 1")),
        AlreadyReturned
    );
    chain.check(&[("cash", 9_900)]);
}

#[test]
fn a_voucher_that_one_store_accepted_is_refused_in_the_other() {
    let mut chain = Chain::open();
    chain.sell(A, "scan lamp / with voucher V-2200 22 / cash");
    chain.run(B, "scan lamp");
    assert_refused!(
        chain.submit(B, "with voucher V-2200 22"),
        VoucherAtOtherStore
    );

    // A voucher that was taken out of a sale moves on, and the first store no longer grants it.
    chain.run(A, "scan lamp / with voucher V-2201 22 / untender 1");
    chain.sell(B, "with voucher V-2201 22 / cash");
    chain.is_down = true;
    chain.submit(A, "with voucher V-2201 22").unwrap_err();
}

#[test]
fn a_suspended_return_leaves_the_other_units_returnable_in_the_selling_store() {
    let mut chain = Chain::open();
    let lamps = chain.sell(A, "scan lamp x 3 / cash");
    chain.run(B, &format!("return {lamps} 1 x 1 / suspend"));
    chain.is_down = true;
    chain.sell(A, &format!("return {lamps} 1 x 1 / cash"));
    chain.is_down = false;
    chain.sell(B, "resume S1-1 / cash");
    chain.sell(A, &format!("return {lamps} 1 / cash"));
    chain.check(&[("cash", 15_000)]);
}

#[test]
fn a_refused_void_reserves_nothing() {
    let mut chain = Chain::open();
    let both = chain.sell(A, "scan lamp / scan radio / cash");
    chain.run(B, &format!("return {both} 1"));
    assert_refused!(
        chain.submit(A, &format!("void receipt {both} mistake")),
        ReceiptAtOtherStore
    );
    chain.run(B, "void sale");
    chain.sell(B, &format!("return {both} 2 / cash"));
    chain.check(&[("cash", 9_900)]);
}

#[test]
fn the_store_that_begins_to_pay_first_refunds_the_item() {
    let mut chain = Chain::open();
    let radio = chain.sell(A, "scan radio / with card 50 / cash");
    chain.run(B, &format!("return {radio} 1"));
    chain.run(A, &format!("return {radio} 1 / with card"));
    // Not even a manager can accept this, because the other store has answered.
    for text in ["with card", "risk with card"] {
        assert_refused!(chain.submit(B, text), ReceiptAtOtherStore);
    }
    chain.sell(A, "cash");
    assert_refused!(chain.submit(B, "with card"), AlreadyReturned);
    chain.check(&[("card", 5_000), ("cash", 4_900)]);
}

#[test]
fn a_return_while_the_selling_store_is_unreachable_is_a_capped_and_recorded_risk() {
    let mut chain = Chain::open();
    let radios = chain.sell(A, "scan radio x 11 / cash");
    chain.is_down = true;
    chain.run(B, &format!("return {radios} 1 x 10"));
    let refusal = chain.submit(B, "cash");
    let is_990 = |amount: &money::Money| amount.minor() == 99_000;
    assert!(
        matches!(&refusal, Err(Refusal::OtherStoreRiskNeeded { amount, .. }) if is_990(amount)),
        "{refusal:?}"
    );
    chain.sell(B, "risk cash");
    let totals = chain.view(B).reservation_totals().unwrap();
    assert_eq!(totals[&catalog::ResourceKind::Refund].risked_minor, 99_000);
    // The daily limit is 1,000.00.
    chain.run(B, &format!("return {radios} 1 x 1"));
    assert_refused!(chain.submit(B, "risk cash"), OtherStoreUnreachable);
    chain.run(B, "void sale");

    chain.sell(A, &format!("return {radios} 1 x 2 / cash"));
    assert_eq!(chain.exceptions(A), []);
    chain.is_down = false;
    chain.settle();
    assert_eq!(chain.exceptions(A), [ExceptionKind::ReturnedTwice]);
    assert!(chain.view(B).receipts_to_send_back(10).unwrap().is_empty());
}

#[test]
fn a_closed_stores_gift_card_is_a_risk_that_stays_reported_unless_the_balance_arrives() {
    for (lamps_spent_again, left_minor) in [(0, 2_000), (1, -3_000), (2, -8_000)] {
        let mut chain = Chain::open();
        chain.sell(A, "sell card no G-1 / cash");
        chain.is_down = true;

        chain.run(B, "scan radio x 2");
        assert_refused!(chain.submit(B, "with gift-card G-1"), OtherStoreRiskNeeded);
        chain.run(B, "risk with gift-card G-1 50");
        assert_refused!(
            chain.submit(B, "risk with gift-card G-1 50.01"),
            InsufficientGiftCardBalance
        );
        chain.sell(B, "risk with gift-card G-1 30 / cash");
        let totals = chain.view(B).reservation_totals().unwrap();
        let risked_minor = totals[&catalog::ResourceKind::StoredValue].risked_minor;
        assert_eq!(risked_minor, 8_000);

        for _ in 0..lamps_spent_again {
            chain.sell(A, "scan lamp / with gift-card G-1");
        }
        chain.pull(B, "USD/gift:G-1");

        let key = gift_card_key(&"G-1".into());
        let balances = [A, B].map(|at| chain.shops[at].balance(&key));
        assert_eq!(balances, [0, left_minor]);
        let mut reports = chain.shops[B].ledger.exception_list();
        reports.retain(|it| it.kind == ExceptionKind::CreditOverspent);
        let is_open = Vec::from_iter(reports.iter().map(|it| it.settled.is_none()));
        assert_eq!(is_open, [left_minor < 0]);

        let told = chain.shops[B].ledger.exception_list().into_iter();
        let told = Vec::from_iter(told.map(|it| it.message.to_string())).concat();
        assert!(told.contains("that an unreachable store holds"), "{told}");
    }
}

#[test]
fn a_closed_stores_gift_cards_count_toward_the_daily_risk_limit() {
    let mut chain = Chain::open();
    for _ in 0..11 {
        chain.sell(A, "sell card no G-1 / cash");
    }
    chain.is_down = true;

    chain.sell(B, "scan radio x 10 / risk with gift-card G-1");
    chain.run(B, "scan lamp");
    assert_refused!(
        chain.submit(B, "risk with gift-card G-1"),
        OtherStoreUnreachable
    );
}

#[test]
fn a_forged_report_cannot_make_items_returnable_again() {
    let mut chain = Chain::open();
    let lamp = chain.sell(A, "scan lamp / cash");
    chain.sell(B, &format!("return {lamp} 1 / cash"));
    let thief = chain.shops[B].id;
    let mut forged = Portion::default();
    let sold = chain.shops[B].remote[&lamp].whole_portion();
    forged.subtract(&sold);
    for (total, portion) in [(50, forged), (51, Portion::default())] {
        let mut transfer = Transfer::new(format!("receipt/{lamp}"), thief, total);
        transfer.returns.insert(thief, portion);
        chain.shops[A].transfer(vec![transfer], Vec::new());
        chain.submit(A, &format!("return {lamp} 1")).unwrap_err();
    }
}

#[test]
fn transfers_of_gift_cards_and_negative_points_cancel_out() {
    let mut chain = Chain::open();
    let radio = chain.sell(
        A,
        &format!("sell card no G-1 / cash / scan radio / customer {MEMBER} / cash"),
    );
    chain.sell(B, "scan lamp / with gift-card G-1");
    chain.is_down = true;
    chain.sell(B, &format!("return {radio} 1 / risk cash"));
    let points =
        |chain: &Chain| [A, B].map(|at| chain.shops[at].balance(&points_key(&MEMBER.into())));
    assert_eq!(points(&chain), [99, -99]);
    chain.pull(A, "USD/owed:700");
    assert_eq!(points(&chain), [0, 0]);

    let owed = [A, B].map(|at| chain.view(at).liabilities().unwrap());
    assert_eq!(owed.each_ref().map(|owed| owed.gift_cards), [0, 5_000]);
    assert_eq!(
        owed.each_ref().map(|owed| owed.gift_cards_sent),
        [10_000, -10_000]
    );
    assert_eq!(owed.each_ref().map(|owed| owed.points_sent), [99, -99]);
    // The sums by day, which head office and the export use, agree with the balances.
    for (shop, owed) in chain.shops.iter().zip(owed) {
        let mut summed = ledger::Liabilities::default();
        let books = shop.ledger.view().books(None, None).unwrap().unwrap();
        books
            .days
            .iter()
            .for_each(|day| summed.add_changes(&day.changes));
        assert_eq!(summed, owed);
    }
}

#[test]
fn a_closed_day_keeps_its_books_when_more_is_posted_to_it() {
    let mut chain = Chain::open();
    chain.run(
        A,
        "sell card no G-1 / cash / scan radio / cash / close store",
    );
    chain.pull(B, "USD/gift:G-1");
    let books = chain.view(A).day_books(&business_day()).unwrap();
    let lines = |changes: &AccountChanges| {
        Vec::from_iter(changes.iter().map(|one| (one.account.name(), one.debit)))
    };
    let closed = books.closed.unwrap().changes;
    assert_eq!(
        lines(&closed),
        [("cash", 19_900), ("gift-card", -10_000), ("sales", -9_900)]
    );
    assert_eq!(
        lines(&books.changes.since(&closed)),
        [("other-store", -10_000), ("gift-card", 10_000)]
    );
}

/// Returns the receipt of a sale that another machine made in the first store, which has not applied it.
fn unseen_receipt(commands: &str) -> Receipt {
    let mut twin = Chain::open();
    twin.sell(A, commands);
    *twin.shops[A].register.last_receipt.take().unwrap()
}

#[test]
fn a_receipt_that_only_head_office_has_is_refunded_once() {
    let mut receipt = unseen_receipt("scan lamp / cash");
    receipt.id = "2-000001".into();
    let remote = BTreeMap::from([(receipt.id.to_string(), receipt)]);
    let mut chain = Chain::open();
    chain.shops[A].remote = remote.clone();
    chain.run(A, "return 2-000001 1");
    // The lane restarts, and forgets head office's response.
    chain.shops[A].remote.clear();
    assert_refused!(chain.submit(A, "cash"), NotConfirmed);
    chain.shops[A].remote = remote;
    chain.sell(A, "cash");
    assert_refused!(chain.submit(A, "return 2-000001 1"), AlreadyReturned);
    assert_eq!(chain.refunds["cash"], 5_000);
}

#[test]
fn a_number_that_a_clone_also_issued_needs_the_barcode_or_a_manager() {
    let mut cloned = unseen_receipt("scan lamp / cash");
    cloned.detail.secret = Some("9XW2M4TB".to_owned());
    let mut chain = Chain::open();
    let number = chain.sell(A, "scan radio x 2 / cash");
    let shop = &mut chain.shops[A];
    let barcode = shop.register.last_receipt.as_ref().unwrap().barcode();
    let entry = shop.journal.clone().complete(cloned.clone());
    shop.write(Fact::salvage(&[entry], None));

    assert_refused!(
        chain.submit(A, &format!("scan {}", cloned.barcode())),
        ReceiptFromCopy
    );
    assert_refused!(
        chain.submit(A, &format!("return {number} 1")),
        ReceiptNumberShared
    );
    chain.sell(A, &format!("return {barcode} 1 x 1 / cash"));
    chain.sell(A, &format!("risk return {number} 1 x 1 / cash"));
}

#[test]
fn a_debt_in_transit_does_not_count_as_a_gift_card() {
    let mut chain = Chain::open();
    let debt = Transfer::new(format!("USD/account:{MEMBER}"), chain.shops[A].id, 700);
    chain.shops[B].transfer(vec![debt], Vec::new());
    let key = account_balance_key(&MEMBER.into());
    assert_eq!(chain.shops[B].balance(&key), 700);

    let mut summed = ledger::Liabilities::default();
    summed.add_changes(&chain.view(B).day_books(&business_day()).unwrap().changes);
    assert_eq!(summed, ledger::Liabilities::default());
    assert_eq!(chain.view(B).liabilities().unwrap(), summed);
}

#[test]
fn the_repudiated_part_of_a_gift_card_does_not_pay_in_its_own_store() {
    let mut chain = Chain::open();
    chain.sell(A, "sell card no G-1 / cash");
    let frozen = Transfer::new("frozen/USD/gift:G-1", HEAD_OFFICE, 8_000);
    for _ in 0..2 {
        chain.shops[A].transfer(vec![frozen.clone()], Vec::new());
    }

    chain.run(A, "scan lamp");
    assert_refused!(
        chain.submit(A, "with gift-card G-1 21"),
        InsufficientGiftCardBalance
    );
    chain.sell(A, "with gift-card G-1 20 / cash");

    let key = gift_card_key(&"G-1".into());
    chain.pull(B, "USD/gift:G-1");
    assert_eq!([A, B].map(|at| chain.shops[at].balance(&key)), [8_000, 0]);

    let thawed = Transfer::new("thawed/USD/gift:G-1", HEAD_OFFICE, 8_000);
    chain.shops[A].transfer(vec![thawed], Vec::new());
    chain.sell(A, "scan lamp / with gift-card G-1");
    chain.check(&[]);
}
