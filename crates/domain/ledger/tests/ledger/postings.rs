//! Tests of the books: real registers sell against a real ledger, and the postings must explain every cent.
//!
//! The last test sells the first days of one store's year from `LANEMESH_DATA`, or generated baskets if that is
//! unset. `LANEMESH_BASKETS=all` sells the whole year.

use std::collections::BTreeMap;

use catalog::{Item, Record, Reference};
use ledger::{DayFigures, DayTotal, DayTotals, StoreView, Table, Tables};
use model::{
    AccountClass, AccountUnit, BusinessDay, CardEvent, CardOperation, CardResponse, DrawerEvent,
    Event, Refusal, Share, Tally, TenderKind,
};
use money::Currency;
use promotions::workload::{Product, SplitMix};
use sale::{Context, DecideError, Lookups, Need, Reservations, decide};
use testkit::assert_refused;
use testkit::register::promotion_book;
use testkit::syntax::command;

use crate::baskets::{
    Basket, Lane, Store, generate_baskets, load_dated_baskets, return_all, sample_size, sell,
};
use crate::common::{assert_contains, grant};
use crate::fixtures::{DAY_MS, claim_of, fixed_time, item, share, usd};

/// One lane of a store, which reserves limited resources as a real lane does.
struct Shop {
    store: Store,
    lane: Lane,
    shares_requested: u64,
}

impl Shop {
    fn new(promotions: &str) -> Shop {
        let product = Product {
            id: "other".to_owned(),
            category: "other".to_owned(),
            brand: "other".to_owned(),
            price_minor: 100,
        };
        let mut store = Store::for_baskets(&[vec![(product, 1)]], 1);
        store.book = promotion_book(&format!("schema = 1\n{promotions}"));
        let prices = [
            ("coffee", 300),
            ("gum", 100),
            ("lamp", 5000),
            ("radio", 9900),
            ("card", 5000),
        ];
        let mut records = Vec::from_iter(prices.map(|(id, minor)| {
            let mut item = item(id, minor, &[&format!("i:{id}")]);
            item.tax = "none".into();
            item.selling.gift_card = id == "card";
            Record::Item(item)
        }));
        let mut settings = store.ledger.view().settings().as_ref().clone();
        settings.account_limit_minor = Some(15_000);
        records.push(Record::Settings(settings));
        store.ledger.change_records(records);
        Shop {
            lane: Lane::open(&mut store, 'a'),
            store,
            shares_requested: 0,
        }
    }

    fn view(&self) -> StoreView<'_> {
        self.store.ledger.view()
    }

    fn run(&mut self, commands: &str) {
        for text in commands.split(" / ") {
            let done = self.submit(text);
            done.unwrap_or_else(|refusal| panic!("{text}: {refusal}"));
        }
    }

    fn submit(&mut self, text: &str) -> Result<(), Refusal> {
        let mut lookups = Lookups::default();
        let events = loop {
            let shares = self.shares();
            let view = self.view();
            let context = Context {
                lookups: Some(&lookups),
                reservations: Reservations::from_shares(&shares, false),
                ..self
                    .lane
                    .journal
                    .context(&view, &self.store.book, self.lane.now)
            };

            match decide(&self.lane.register, &command(text), &context) {
                Ok(events) => break events,
                Err(DecideError::Refused(refusal)) => return Err(refusal),
                Err(DecideError::Needs(needs)) => {
                    needs.iter().for_each(|need| self.fetch(need, &mut lookups));
                    lookups.record_fetched(needs, None);
                }
            }
        };
        self.lane.record(&mut self.store, events);
        self.lane.approve_card(&mut self.store)?;
        assert_eq!(self.view().check_invariants().unwrap(), [""; 0]);
        Ok(())
    }

    fn fetch(&mut self, need: &Need, lookups: &mut Lookups) {
        let Need::Reservation(reservation) = need else {
            return;
        };
        self.shares_requested += 1;
        let share = share(
            self.shares_requested,
            reservation.resource.clone(),
            reservation.units,
        );
        if let Some(shortage) = grant(&mut self.store.ledger, &claim_of('a', share, 0)).shortage {
            lookups.record_shortage(reservation.resource.clone(), shortage);
        }
    }

    fn shares(&self) -> Vec<Share> {
        let shares = self.view().shares().unwrap();
        shares.into_iter().map(|(_, share)| share).collect()
    }

    /// Returns the daily report and the day total, which is also what head office computes.
    fn today(&self) -> (Tally, DayFigures) {
        let view = self.view();
        let day = self.lane.now.business_day();
        let total = view.daily_totals().unwrap().pop().unwrap();
        assert_eq!(total.0, day);
        (view.tallies(&day).unwrap().remove(0).1, total.2.figures())
    }

    fn balance(&self, class: AccountClass) -> i64 {
        let classes = self.view().trial_balance().unwrap();
        class.balance_of(classes.get(&class).copied().unwrap_or(0))
    }
}

#[test]
fn a_card_deposit_is_a_payment_and_a_liability_on_the_day_it_is_made() {
    let mut shop = Shop::new("");
    shop.run("customer 700 / scan radio / with card 40 / keep order");
    let (report, figures) = shop.today();
    assert_eq!(
        (report.tenders[&TenderKind::Card].amount, report.prepaid),
        (4000, 4000)
    );
    assert_eq!(
        (figures.tenders[&TenderKind::Card], figures.sales.prepaid),
        (4000, 4000)
    );
    assert_eq!((figures.sales.gross, report.sales.gross), (0, 0));
    assert_eq!(shop.balance(AccountClass::Prepaid), 4000);

    shop.lane.now.unix_ms += DAY_MS;
    shop.run("resume S1-1 / with card");
    let (report, figures) = shop.today();
    assert_eq!(
        (report.tenders[&TenderKind::Card].amount, report.prepaid),
        (5900, -4000)
    );
    assert_eq!(
        (figures.tenders[&TenderKind::Card], figures.sales.gross),
        (5900, 9900)
    );
    assert_eq!(shop.balance(AccountClass::Prepaid), 0);
    assert_eq!(shop.balance(AccountClass::CardClearing), 9900);
}

#[test]
fn a_deposit_that_is_handed_back_leaves_nothing_in_the_books() {
    let mut shop = Shop::new("");
    shop.run("customer 700 / scan radio / with card 40 / cash 5 / keep order");
    shop.run("resume S1-1 / untender 1 / take back / void sale");
    let view = shop.view();
    assert_eq!(view.trial_balance().unwrap(), BTreeMap::new());
    assert_eq!(shop.today().0.expected_cash_minor(), 0);
}

#[test]
fn a_gift_card_is_a_sale_only_when_it_is_spent() {
    let mut shop = Shop::new("");
    shop.run("sell card no GC-100200 / cash");
    assert_eq!(shop.balance(AccountClass::GiftCard), 5000);
    shop.run("scan lamp / with gift-card GC-100200");
    let (report, figures) = shop.today();
    let sales = report.sales;
    assert_eq!((sales.gross, sales.gift_cards), (5000, 5000));
    assert_eq!(
        (figures.sales.gross, figures.sales.gift_cards),
        (5000, 5000)
    );
    assert_eq!(shop.balance(AccountClass::GiftCard), 0);
}

#[test]
fn an_account_payment_cannot_be_voided_beyond_the_credit_limit() {
    let mut shop = Shop::new("");
    let charge = "customer 700 / scan lamp x 3 / with account";
    shop.run(charge);
    shop.run("customer 700 / pay account / cash");
    shop.run(charge);
    let refusal = shop.submit("void receipt 1-000002 mistake");
    let refusal = refusal.unwrap_err();
    assert_contains(refusal, "would then owe 300.00");
    assert_eq!(shop.balance(AccountClass::Receivable), 15_000);

    // An open sale has reserved the credit that the void needs.
    shop.run("void receipt 1-000003 mistake");
    shop.run("customer 700 / scan radio / with account 50 / suspend");
    assert_refused!(
        shop.submit("void receipt 1-000002 mistake"),
        InUseBySuspendedSale
    );
    assert_eq!(shop.store.ledger.exceptions(), []);
}

const STAMP_CARD: &str = "[[promotion]]\nid = 'stamps'\nname = 'Every fourth coffee'\n\
                          percent_off = 100\nitems = ['coffee']\nstamp_card = 4";

#[test]
fn a_full_stamp_card_pays_for_one_coffee_among_three_orders() {
    let mut shop = Shop::new(STAMP_CARD);
    shop.run("customer 700 / scan coffee x 3 / cash");
    for _ in 0..3 {
        shop.run("customer 700 / scan coffee / scan gum / cash 0.05 / keep order");
    }
    let discounts = [1, 2, 3].map(|ticket| {
        shop.run(&format!("resume S1-{ticket} / cash"));
        shop.lane.last_receipt().totals.discount
    });
    assert_eq!(discounts, [usd(300), usd(0), usd(0)]);
    assert_eq!(shop.store.ledger.exceptions(), []);
}

#[test]
fn one_sale_can_fill_a_stamp_card_twice() {
    let mut shop = Shop::new(STAMP_CARD);
    shop.run("customer 700 / scan coffee x 4 / scan coffee x 4");
    let held = &shop.lane.register.cart.as_ref().unwrap().reservations;
    assert_eq!(Vec::from_iter(held.iter().map(|one| one.units)), [2]);
    shop.run("cash");
    assert_eq!(shop.lane.last_receipt().totals.discount, usd(600));
}

#[test]
fn a_changed_balance_violates_the_invariants() {
    let check = |table, key: &str, expected: &str| {
        let mut shop = Shop::new("");
        shop.run("sell card no GC-100200 / cash / scan radio / cash 40 / suspend");
        let value = cbor4ii::serde::to_vec(Vec::new(), &1_i64).unwrap();
        let tables = &mut shop.store.ledger.tables;
        tables.set(table, key.as_bytes(), Some(&value)).unwrap();
        let violations = shop.view().check_invariants().unwrap();
        assert_eq!(violations.last().unwrap(), expected);
    };
    check(
        Table::Credit,
        "gift:GC-100200",
        "The gift-card balances add up to 1, but their postings add up to 5000.",
    );
    check(
        Table::Prepaid,
        "S1-1",
        "Suspended sale S1-1 has payments of 4000 minor units, but 1 are posted.",
    );
}

/// Returns the baskets to sell, grouped by day.
fn days_of_baskets() -> Vec<Vec<Basket>> {
    let dated = match testkit::data_dir("posting generated baskets") {
        Some(dir) => load_dated_baskets(&dir, "baskets-store367-year.csv.gz"),
        None => (0..)
            .zip(generate_baskets())
            .map(|(index, basket)| ((index / 10).to_string(), basket))
            .collect(),
    };
    let days = dated[..sample_size(dated.len())].chunk_by(|one, next| one.0 == next.0);
    days.map(|day| day.iter().map(|(_, basket)| basket.clone()).collect())
        .collect()
}

/// Sells a day's baskets and returns every fifth at the second lane. That lane also completes the previous
/// day's order, for which the first lane took a deposit by card.
fn trade(
    store: &mut Store,
    [seller, desk]: &mut [Lane; 2],
    baskets: &[Basket],
    rng: &mut SplitMix,
) {
    seller.execute(store, "drawer 100 / pay out 3 stamps");
    if seller.register.tickets > 0 {
        let resume = format!("resume S1-{} / with card", seller.register.tickets);
        desk.execute(store, &resume);
    }
    for basket in baskets {
        let sold = sell(store, seller, basket, rng);
        if seller.register.receipts % 5 == 0 {
            return_all(store, desk, &sold, rng);
        }
    }
    seller.execute(
        store,
        "customer 700 / scan radio / with card 40 / keep order",
    );
    seller.execute(store, "drop 20 / count 50x2 / z");
    desk.execute(store, "z");
}

/// Returns the net amount that the terminal approved, and the sum of each day's Z reports.
fn read_journals(store: &Store) -> (i64, BTreeMap<BusinessDay, Tally>, DayTotals) {
    let mut approved = 0;
    let mut reports = BTreeMap::new();
    let mut totals = DayTotals::default();
    let entries = store.ledger.view().entries_after(0, usize::MAX).unwrap();
    for (_, entry) in entries {
        let Some(event) = entry.event() else { continue };
        totals.add_event(entry.lane, &event).unwrap();
        match event {
            Event::Card(CardEvent::CardResponded {
                request,
                response: CardResponse::Approved { approval },
                ..
            }) => match request.operation {
                CardOperation::Pay { .. } => approved += approval.amount.minor(),
                _ => approved -= approval.amount.minor(),
            },
            Event::Drawer(DrawerEvent::ReportedZ { report, at, .. }) => {
                let day: &mut Tally = reports.entry(at.business_day()).or_default();
                day.merge(&report);
            }
            _ => {}
        }
    }
    (approved, reports, totals)
}

fn assert_agrees(report: &Tally, total: &DayTotal) {
    let figures = total.figures();
    let sales = report.sales;
    let tenders = report.tenders.iter();
    let tenders = BTreeMap::from_iter(tenders.map(|(kind, sum)| (kind.clone(), sum.amount)));
    assert_eq!(tenders, figures.tenders);
    assert_eq!(
        tenders.values().sum::<i64>(),
        figures.sales.total + figures.sales.prepaid
    );
    assert_eq!(sales, figures.sales);
    // The cashiers' totals are copied from the receipts rather than posted.
    let printed: i64 = report.cashiers.values().map(|sum| sum.amount).sum();
    assert_eq!([report.receipts.amount, figures.sales.total], [printed; 2]);
    assert_eq!(report.receipts.count, figures.sales.receipts);
    let net = total.postings.net_debits(AccountUnit::Money);
    assert_eq!(net.values().sum::<i64>(), 0);
    assert_eq!(total.postings.balance(AccountClass::Checkout), 0);
}

#[test]
fn the_books_of_a_year_of_baskets_agree_to_the_cent() {
    let days = days_of_baskets();
    let mut store = Store::for_baskets(&days.concat(), 1);
    let radio = Item {
        tax: "added".into(),
        ..item("radio", 9900, &["i:radio"])
    };
    store.ledger.change_records(vec![Record::Item(radio)]);
    let mut lanes = [Lane::open(&mut store, 'a'), Lane::open(&mut store, 'b')];
    let mut rng = SplitMix(1);
    for (day, baskets) in (0..).zip(&days) {
        for lane in &mut lanes {
            lane.now.unix_ms = fixed_time().unix_ms + day * DAY_MS + 1000;
        }
        trade(&mut store, &mut lanes, baskets, &mut rng);
        assert_eq!(store.ledger.view().check_invariants().unwrap(), [""; 0]);
    }
    assert_eq!(store.ledger.exceptions(), []);

    let (approved, reports, recomputed) = read_journals(&store);
    let view = store.ledger.view();
    let classes = view.trial_balance().unwrap();
    let money = classes
        .iter()
        .filter(|(class, _)| class.unit() == AccountUnit::Money);
    assert_eq!(money.map(|(_, debit)| debit).sum::<i64>(), 0);
    assert_eq!(classes[&AccountClass::CardClearing], approved);
    assert_eq!(
        classes[&AccountClass::Prepaid],
        -4000,
        "the last order is open"
    );
    assert!(classes[&AccountClass::Returns] > 0);

    let mut by_day: BTreeMap<BusinessDay, DayTotal> = BTreeMap::new();
    for (day, lane, total) in view.daily_totals().unwrap() {
        assert_eq!(recomputed.0[&(day, lane)], total);
        let sum = by_day.entry(day).or_insert(DayTotal::zero(Currency::USD));
        sum.add(&total).unwrap();
    }
    assert_eq!([by_day.len(), reports.len()], [days.len(); 2]);
    for (day, total) in &by_day {
        assert_agrees(&reports[day], total);
    }
    let receipts: u64 = by_day.values().map(|total| total.receipts).sum();
    println!(
        "{} baskets on {} days made {receipts} receipts, and card clearing is {}",
        days.concat().len(),
        days.len(),
        usd(approved)
    );
}
