//! Golden tests for the on-disk encoding of every kind of journal entry and log command.
//!
//! `UPDATE_EXPECT=1 cargo test -p ledger golden` regenerates the files. After the first tagged release,
//! existing lines must not change (see `cluster_version`).

use catalog::{
    Attributes, Customer, CustomerDetail, Department, ItemPhoto, KitChoice, KitPart, Recall,
    Record, SellingOptions, Settings, TaxCategory, TaxHoliday, TaxPart, TaxThreshold, Tier,
    Variant,
};
use expect_test::expect_file;
use ledger::{
    CommandError, Decision, DepartureReason, Entry, Epoch, EpochCause, Fact, Head, LaneSignature,
    Outcome, Proposal, ShareRequest, Transfer,
};
use money::Rate;
use testkit::golden::{assert_all_variants, format_line, variant_name};

use crate::common::{assert_contains, replay};
use crate::fixtures::{
    Journal, STORE, business_day, creation_commands, employee, invite, item, lane, tax, usd,
};
use crate::samples;

#[test]
fn entries() {
    assert_all_variants(&samples::facts());
    assert_all_variants(&records());
    assert_all_variants(&samples::events());
    assert_all_variants(&samples::tenders());
    assert_all_variants(&samples::returners());
    assert_all_variants(&samples::card_operations());
    assert_all_variants(&samples::card_responses());
    assert_all_variants(&samples::stock_operations());
    let read = |bytes: &[u8]| {
        let entry = Entry {
            lane: lane('a'),
            seq: 1,
            bytes: bytes.to_vec(),
            signature: None,
        };
        entry.body().unwrap()
    };
    let lines = (1..).zip(samples::facts()).map(|(seq, fact)| {
        let name = match &fact {
            Fact::Register { event, .. } => variant_name(event),
            fact => variant_name(fact),
        };
        let body = samples::body(seq, fact);
        format_line(&name, &body, |body| Entry::from_body(body).bytes, read)
    });
    expect_file!["../golden/entries.txt"].assert_eq(&lines.collect::<String>());
}

#[test]
fn commands() {
    let commands = all_commands();
    assert_all_variants(&commands);
    let read = |bytes: &[u8]| Proposal::decode(bytes).unwrap();
    let lines = commands
        .iter()
        .map(|command| format_line(&variant_name(command), command, Proposal::encode, read));
    expect_file!["../golden/commands.txt"].assert_eq(&lines.collect::<String>());
}

fn all_commands() -> Vec<Proposal> {
    let mut commands = creation_commands("ab");
    commands.push(Proposal::Ingest {
        entries: vec![Entry {
            lane: lane('a'),
            seq: 1,
            bytes: vec![1, 2, 3],
            signature: Some(LaneSignature([4; 64])),
        }],
    });
    commands.extend(reservation_commands());
    commands.extend(epoch_commands());
    commands.push(Proposal::Enroll(crate::epochs::enrollment(1, "a")));
    commands
}

fn epoch_commands() -> [Proposal; 6] {
    let (store, _) = crate::epochs::store_with_decisions();
    let mut closing = store.closing_record();
    closing.decisions.extend([
        crate::membership::retire('b', DepartureReason::Replaced { by: lane('c') }),
        store.settlement(1),
        store.unreachable('b', true),
        Decision::Forged {
            lane: lane('b'),
            earlier: 1,
        },
        Decision::BrokenChain {
            lane: lane('b'),
            seq: 7,
            reason: "another hash".to_owned(),
        },
    ]);
    closing.shares = vec![(lane('b'), samples::shares().remove(0))];
    closing.decisions.push(Decision::ContinuedWithout {
        epoch: Epoch::FIRST.next(1),
        lanes: [lane('b')].into(),
        by: "102".to_owned(),
    });
    closing.decisions.push(Decision::DoubtEnded {
        epoch: Epoch::FIRST.next(1),
        lanes: [lane('b')].into(),
        by: "102".to_owned(),
    });
    assert_all_variants(&closing.decisions);
    [
        Proposal::BeginEpoch(EpochCause::Handover(closing)),
        Proposal::BeginEpoch(crate::epochs::without("b")),
        replay(Vec::new()),
        Proposal::EndReplay,
        Proposal::Seal {
            lane: lane('a'),
            end: Head::default(),
            globals: vec![1, 3],
        },
        Proposal::Review {
            original: Journal::for_lane('a').write(Fact::LaneClosed),
        },
    ]
}

fn reservation_commands() -> [Proposal; 2] {
    assert_all_variants(&samples::limited_resources());
    let wants = samples::shares()
        .into_iter()
        .map(|share| ShareRequest { share, prefetch: 3 });
    let transfers = || vec![Transfer::new("USD/gift:G-1", STORE, 2000)];
    [
        Proposal::Claim {
            lane: lane('a'),
            entries: Vec::new(),
            requests: wants.collect(),
        },
        Proposal::Transfer {
            day: business_day(),
            incoming: transfers(),
            outgoing: transfers(),
        },
    ]
}

/// Returns one record of each kind, with all fields set.
pub fn records() -> Vec<Record> {
    let mut ham = item("1", 100, &["4011", "4006381333931", "e:12345", "i:HAM-2"]);
    ham.age_min = Some(18);
    ham.deposit = Some(usd(25));
    ham.brand = Some("Hill Farm".to_owned());
    ham.selling = SellingOptions {
        supplier: Some("Acme".into()),
        supplier_code: Some("A-1".into()),
        case_size: Some(12),
        open_price: true,
        ask_serial: true,
        not_returnable: true,
        linked: vec!["3".into()],
        kit: vec![KitPart {
            item: "4".into(),
            milli: 2000,
        }],
        choices: vec![KitChoice {
            pieces: 6,
            of: vec!["5".into()],
        }],
        tare_grams: 20,
        min_stock_milli: Some(6000),
        variant: Some(Box::new(Variant {
            product: "ham".into(),
            name: "Ham".to_owned(),
            options: vec![("Cut".to_owned(), "Thin".to_owned())],
            position: 1,
        })),
        subcategory: Some("Deli > Pork".to_owned()),
        net_quantity: catalog::NetQuantity::parse("200 g"),
        replaced_by: Some("6".into()),
        ceded_codes: vec![catalog::ItemCode::Plu(4046)],
        floor: Some(usd(90)),
        gift_card: true,
        attributes: Attributes::parse("organic=yes").unwrap(),
        fee: true,
        is_deposit: true,
        by_lot: true,
    };
    let part = |threshold| TaxPart {
        threshold: Some(threshold),
        holidays: vec![TaxHoliday {
            first_day: "2026-08-01".to_owned(),
            last_day: "2026-08-07".to_owned(),
            price_max: Some(usd(10_000)),
        }],
        ..samples::state_tax()
    };
    let mut grace = Customer::new("700".into());
    grace.name = "Grace".to_owned();
    grace.tier = Tier::Gold;
    grace.phone = Some("555-0141".to_owned());
    grace.detail = CustomerDetail {
        email: Some("grace@example.org".to_owned()),
        exemption: Some("EX-1".to_owned()),
        on_account: true,
        groups: ["club".to_owned()].into(),
        employee: true,
        birthday: Some((2, 29)),
        ..Default::default()
    };
    vec![
        Record::Item(ham),
        Record::Department(Department {
            id: "grocery".into(),
            name: "Grocery".to_owned(),
        }),
        Record::Tax(TaxCategory {
            parts: vec![
                part(TaxThreshold::ExemptBelow(usd(11_000))),
                part(TaxThreshold::OnlyAbove(usd(17_500))),
            ],
            ..tax("clothing", "Sales tax", Rate::from_percent(8))
        }),
        Record::Employee(employee("101")),
        Record::Customer(grace),
        crate::reference::promotion("p", "Sale"),
        Record::Settings(Settings {
            store_name: "Lanemesh store".to_owned(),
            store_number: "12".to_owned(),
            store_groups: ["north".to_owned()].into(),
            self_checkout_lanes: [4].into(),
            ..Settings::default()
        }),
        Record::Stock {
            item: "4011".into(),
            milli: Some(2_500),
            cost: Some(crate::stock::cost("0.85")),
        },
        Record::Recall(Recall {
            item: "1".into(),
            all_lots: false,
            lots: vec!["L7".to_owned()],
            reason: "glass".to_owned(),
            issuer: catalog::RecallIssuer::Store,
        }),
        Record::Photo(ItemPhoto::removed("1".into())),
        Record::Label(crate::stock::printed_label().label),
    ]
}

#[test]
fn rejects_malformed_commands() {
    let good = invite(1, 1).encode();
    let check = |bytes: &[u8], expected: &str| {
        let message = Proposal::decode(bytes).unwrap_err();
        assert_contains(message, expected);
    };
    check(&[], "it is empty");
    check(&good[..good.len() - 1], "cannot be read");
    check(&[1, 0xff], "cannot be read");
    let mut later = good.clone();
    later[0] = 2;
    check(&later, "format 2");
    assert_eq!(
        Outcome::decode(&later),
        Err(CommandError::UnsupportedFormat { found: 2 })
    );
}
