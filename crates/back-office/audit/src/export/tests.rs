//! Tests the CSV and POSLog exports with every kind of register event.

use std::process::Command;

use expect_test::expect_file;
use model::{
    CartEvent, CashPlace, DrawerEvent, Event, Line, LineTotal, LocalTime, OverrideReason, PostVoid,
    PromotionTotal, Receipt, Register, SaleEvent, Tender,
};
use money::{Currency, Money, Rounding};
use sale::evolve;

use super::{PosLog, RegisterEvent, Store, table};
use crate::golden;

fn usd(minor: i64) -> Money {
    Money::from_minor(minor, Currency::USD)
}

fn events() -> Vec<Event> {
    let moved = |(from, to)| {
        Event::Drawer(DrawerEvent::CashMoved {
            from,
            to,
            amount: usd(5_000),
            reason: "stamps".to_owned(),
            day: "2026-11-27".parse().unwrap(),
            by: "102".into(),
            at: LocalTime {
                unix_ms: 1_795_773_600_000,
                offset_minutes: 330,
            },
        })
    };
    let moved = [
        (CashPlace::Income, CashPlace::Drawer),
        (CashPlace::Drawer, CashPlace::Expense),
        (CashPlace::Safe, CashPlace::Drawer),
        (CashPlace::Drawer, CashPlace::Bank),
    ]
    .map(moved);
    let mut events: Vec<Event> = golden::events().map(with_totals).chain(moved).collect();
    let mut receipts = events.iter_mut().filter_map(|event| match event {
        Event::Sale(SaleEvent::Completed { receipt, .. }) => Some(receipt),
        _ => None,
    });
    add_rare_details(receipts.next().expect("there are receipts"));
    let has_return = |receipt: &&mut Box<Receipt>| {
        let mut lines = receipt.lines.iter();
        lines.any(|line| line.detail.returned.is_some())
    };
    void(
        receipts
            .rfind(has_return)
            .expect("one receipt has a return"),
    );

    events.extend(voided_sale(&events));
    events.push(refund_receipt(&events));
    events
}

/// Returns the events of a sale that is started and then voided.
fn voided_sale(events: &[Event]) -> Vec<Event> {
    let is_part: [fn(&Event) -> bool; 3] = [
        |event| matches!(event, Event::Sale(SaleEvent::CartOpened { .. })),
        |event| matches!(event, Event::Cart(CartEvent::LineAdded { .. })),
        |event| matches!(event, Event::Sale(SaleEvent::CartVoided { .. })),
    ];
    let part = |is_it: fn(&Event) -> bool| events.iter().find(|event| is_it(event)).cloned();
    is_part.into_iter().filter_map(part).collect()
}

/// Returns a receipt that has only returned items and a cash refund.
fn refund_receipt(events: &[Event]) -> Event {
    let mut receipts = events.iter().filter_map(|event| match event {
        Event::Sale(SaleEvent::Completed { cart, receipt }) => Some((*cart, receipt.clone())),
        _ => None,
    });
    let (cart, mut receipt) = receipts.next_back().expect("there are receipts");
    receipt.lines.retain(|line| line.detail.returned.is_some());
    receipt.tenders = vec![Tender::Cash { amount: usd(-400) }];
    receipt.detail.voids = None;
    Event::Sale(SaleEvent::Completed { cart, receipt })
}

/// Turns a receipt into one that voids an earlier, completed receipt.
fn void(receipt: &mut Receipt) {
    receipt.detail.voids = Some(Box::new(PostVoid {
        duplicate_of: None,
        receipt: "1-000002".into(),
        reason: OverrideReason {
            by: "102".into(),
            reason: "rung up twice".to_owned(),
        },
        released: Vec::new(),
        coupons: Vec::new(),
    }));
}

/// Fills in the line totals that the example receipt omits.
fn with_totals(mut event: Event) -> Event {
    if let Event::Sale(SaleEvent::Completed { receipt, .. }) = &mut event {
        let known = std::mem::take(&mut receipt.totals.lines);
        let total = |line: &Line| {
            let found = known.iter().find(|total| total.line == line.number);
            let returned = line.detail.returned.as_ref().map(|of| &of.cost);
            found.or(returned).cloned().unwrap_or_else(|| plain(line))
        };
        receipt.totals.lines = receipt.lines.iter().map(total).collect();
    }
    event
}

/// Adds rarely used line details to a receipt.
fn add_rare_details(receipt: &mut Receipt) {
    let line = &mut receipt.lines[0];
    let total = &mut receipt.totals.lines[0];
    line.detail.marks.lot = Some("L7".to_owned());
    line.price_override = Some(OverrideReason {
        by: "102".into(),
        reason: "dented".to_owned(),
    });
    line.tax.included = true;
    total.deposit = usd(50);
    total.discount = usd(40);
    total.promotions = vec![PromotionTotal {
        promotion: "two-milks".to_owned(),
        name: "2 milks".to_owned(),
        amount: usd(40),
        times: 1,
        funded_by: None,
        shared: false,
    }];
    receipt.lines[1].detail.linked_to = Some(1);
    receipt.lines[1].quantity = money::Quantity::from_milli(250, money::Unit::Hour);
}

fn plain(line: &Line) -> LineTotal {
    let zero = Money::zero(line.unit_price.currency());
    let pieces = line.quantity.pieces().unwrap_or(1);
    LineTotal {
        line: line.number,
        extended: line
            .unit_price
            .for_quantity(line.quantity, Rounding::HalfUp),
        discount: zero,
        deposit: line.deposit.map_or(zero, |deposit| deposit.times(pieces)),
        tax: zero,
        promotions: Vec::new(),
        tax_detail: Default::default(),
        units: Vec::new(),
    }
}

/// Calls `take` for each event, passing the event and the register's state just before it.
fn for_each_event(mut take: impl FnMut(&RegisterEvent<'_>)) {
    let mut before = Register::default();
    for (seq, event) in (1..).zip(events()) {
        take(&RegisterEvent {
            lane: 3,
            seq,
            before: &before,
            event: &event,
        });
        evolve(&mut before, &event);
    }
}

fn poslog() -> String {
    let store = Store {
        number: "0042".into(),
        name: "Müller & Söhne\u{1}".into(),
    };
    let mut log = PosLog::begin();
    let mut bytes = Vec::new();
    for_each_event(|event| {
        log.write_event(&store, event);
        log.drain(&mut bytes).unwrap();
    });
    log.finish(&mut bytes).unwrap();
    String::from_utf8(bytes).unwrap()
}

#[test]
fn exports_receipts_and_cash_as_poslog() {
    expect_file!["golden/poslog.xml"].assert_eq(&poslog());
}

#[test]
fn exports_receipts_as_csv() {
    let mut table = table::begin(Vec::new()).unwrap();
    for_each_event(|register_event| {
        table::write_event(&mut table, register_event).unwrap();
    });
    let text = String::from_utf8(table.into_inner().unwrap()).unwrap();
    expect_file!["golden/receipts.csv"].assert_eq(&text);
}

#[test]
fn the_card_rows_of_each_event_add_up_to_what_the_bank_receives() {
    for_each_event(|register_event| {
        let mut table = table::begin(Vec::new()).unwrap();
        table::write_event(&mut table, register_event).unwrap();
        let file = table.into_inner().unwrap();

        let rows = csv::Reader::from_reader(&file[..])
            .into_records()
            .map(Result::unwrap);
        let cards = rows.filter(|row| &row[22] == "card");
        let exported: i64 = cards
            .map(|row| {
                Money::parse(&row[23], row[24].parse().unwrap())
                    .unwrap()
                    .minor()
            })
            .sum();

        let mut sums = model::PostingSums::default();
        let postings = register_event.event.postings();
        postings
            .iter()
            .flat_map(|dated| &dated.postings)
            .for_each(|one| sums.add(one));
        assert_eq!(
            exported,
            sums.balance(model::AccountClass::CardClearing),
            "{:?}",
            register_event.event
        );
    });
}

/// Validates the output with `xmllint` if `LANEMESH_POSLOG_XSD` points to a copy of `POSLogV6.0.0.xsd`. The
/// schema belongs to the standards body and is not included in this project.
#[test]
#[ignore = "needs xmllint; run with --include-ignored"]
fn poslog_conforms_to_its_schema() {
    let Some(schema) = std::env::var_os("LANEMESH_POSLOG_XSD") else {
        testkit::notice("SKIPPED, because LANEMESH_POSLOG_XSD does not name POSLogV6.0.0.xsd");
        return;
    };
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("poslog.xml");
    std::fs::write(&file, poslog()).unwrap();
    let mut xmllint = Command::new("xmllint");
    xmllint.args(["--noout", "--schema"]).arg(schema).arg(&file);
    let Ok(output) = xmllint.output() else {
        testkit::skip("xmllint");
        return;
    };
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{stderr}");
}
