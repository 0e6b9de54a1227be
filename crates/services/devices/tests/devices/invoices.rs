//! Compares generated invoices with their receipts, and validates them with the official rules of EN 16931.

use std::collections::{BTreeMap, BTreeSet};

use catalog::{Language, TaxCategory};
use devices::InvoiceDocument;
use model::{Invoice, InvoiceAmounts, InvoiceTax, LinePart, Receipt, Tender};
use money::{Money, Rate};
use testkit::invoices::{invoice, party};
use testkit::register::Lane;

const OFFERS: &str = "schema = 1
[[promotion]]
id = 'pens'
name = 'Pen week'
percent_off = 15
items = ['pen']
[[promotion]]
id = 'pair'
name = 'Pair'
set.parts = [{ units = 2, items = ['yogurt'] }, { items = ['book'], percent_off = 50 }]
[[promotion]]
id = 'maker'
name = 'Coupon'
amount_off = 1
items = ['milk']
coupon = '0614141-123456'
";

const STEPS: [&str; 22] = [
    "scan 4006381333931",
    "scan 4006381333931 x 7",
    "scan 036000291452 x 6",
    "scan 036000291452",
    "scan book x 3",
    "scan yogurt x 2",
    "scan pen x 11",
    "scan 4011 x 0.455",
    "scan grapes x 1.3",
    "scan hamper",
    "scan water x 3",
    "scan maple x 2",
    "scan shirt",
    "scan coat",
    "scan ring",
    "scan delivery",
    "scan laptop",
    "off 7% friend",
    "price 1 0.01",
    "coupon 0614141-123456",
    "customer 702",
    "customer 700",
];

/// Opens a store with one of the ways to tax.
fn store(rng: &mut fastrand::Rng) -> Lane {
    let mut lane = Lane::after("in 103 7391").with_promotions(OFFERS).with_settings(&format!(
        "deposits_taxed = {}\nexempt_from_included = {}\ntenders.ebt.only.items = ['yogurt', 'milk']",
        rng.bool(),
        rng.bool()
    ));
    if rng.bool() {
        let vat = |id: &str, percent| TaxCategory {
            id: id.into(),
            name: "VAT".to_owned(),
            rate: Rate::from_percent(percent),
            included: true,
            parts: Vec::new(),
        };
        lane.reference.taxes = vec![vat("standard", 19), vat("local", 20), vat("clothes", 5)];
    }
    lane.item_mut("pen").description =
        "Pen <fine> & \"blue\", with a name that is longer than its column".to_owned();
    lane
}

/// Returns sales, returns, exchanges and voids. A step that the register refuses is left out.
fn receipts(count: usize) -> Vec<Receipt> {
    let mut rng = fastrand::Rng::with_seed(16_931);
    let mut receipts = Vec::new();

    while receipts.len() < count {
        let mut lane = store(&mut rng);
        for round in 0..3 {
            let mut steps = Vec::new();
            if round > 0 && rng.bool() {
                steps.extend((1..=rng.u32(1..4)).map(|line| format!("return 3-000001 {line} x 1")));
            }
            steps.extend((0..rng.usize(0..9)).map(|_| STEPS[rng.usize(..STEPS.len())].to_owned()));
            if rng.u8(..10) == 0 {
                steps.push(format!("sell gift-card at 25 no G-{round}"));
            }

            let first = ["with ebt", "with account", "cash 1", "cash"][rng.usize(..4)];
            steps.extend([first, "otherwise asked", "cash"].map(str::to_owned));
            if rng.u8(..8) == 0 {
                steps.push(format!("void receipt 3-00000{} mistake", round + 1));
            }
            steps.iter().for_each(|step| drop(lane.submit(step)));
        }
        receipts.extend(
            lane.journal
                .iter()
                .filter_map(model::Event::receipt)
                .cloned(),
        );
    }
    receipts
}

fn sum(amounts: impl Iterator<Item = Money>) -> i64 {
    amounts.map(Money::minor).sum()
}

fn sign(receipt: &Receipt) -> i64 {
    if receipt.invoiced_total().is_negative() {
        -1
    } else {
        1
    }
}

#[test]
fn every_item_costs_on_the_invoice_what_it_cost_on_the_receipt() {
    let mut seen = BTreeSet::new();

    for receipt in receipts(1000) {
        let mut left = BTreeMap::<&str, i64>::new();
        for (line, total) in receipt.lines.iter().zip(&receipt.totals.lines) {
            let paid = total.net() + total.deposit + total.added_tax(&line.tax);
            *left.entry(&line.description).or_default() += paid.minor() * sign(&receipt);
        }

        let amounts = InvoiceAmounts::of(&receipt);
        for line in &amounts.lines {
            *left.get_mut(line.description.as_str()).unwrap() -=
                (line.amount.net + line.amount.tax).minor();

            let is_taxed = matches!(line.amount.category, InvoiceTax::Standard(_));
            assert!(is_taxed || line.amount.tax.is_zero(), "{line:?}");
            seen.insert((line.part as u8, is_taxed, line.amount.net.is_negative()));
        }
        assert!(
            left.values().all(|minor| *minor == 0),
            "{left:?}\n{amounts:#?}"
        );
    }

    for part in [LinePart::Whole, LinePart::Share, LinePart::Deposit] {
        for kind in [(true, false), (false, false), (true, true)] {
            assert!(
                seen.contains(&(part as u8, kind.0, kind.1)),
                "no {part:?} line is {kind:?}"
            );
        }
    }
}

fn document(number: usize, receipt: &Receipt) -> InvoiceDocument {
    let mut invoice = Invoice {
        language: Language::ALL[number % Language::ALL.len()],
        cancels: number.is_multiple_of(7).then(|| "K7QF-2-00001".to_owned()),
        ..invoice(number as u64, &receipt.id, receipt.invoiced_total())
    };
    if number.is_multiple_of(5) {
        invoice.seller = party("Löwen & Söhne", "DE", "21/815/08150");
    }

    let buyers = [("GB", "GB 987 6543 21"), ("FR", ""), ("GR", "EL094259216")];
    let (country, tax_number) = buyers[number % buyers.len()];
    InvoiceDocument::new(
        invoice,
        party("Théâtre <Royal>", country, tax_number),
        receipt.clone(),
    )
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_thousand_invoices_pass_the_official_rules_and_equal_their_receipts() {
    let dir = tempfile::tempdir().unwrap();
    let receipts = receipts(1000);
    for (number, receipt) in receipts.iter().enumerate() {
        let document = document(number, receipt);
        std::fs::write(
            dir.path().join(format!("{number}.xml")),
            document.to_ubl().unwrap(),
        )
        .unwrap();

        let pdf = document.to_pdf();
        if let Some(pictures) = std::env::var_os("LANEMESH_SCREENSHOTS").filter(|_| number < 40) {
            std::fs::write(
                std::path::Path::new(&pictures).join(format!("invoice-{number}.pdf")),
                pdf,
            )
            .unwrap();
        }
        let total = document
            .invoice
            .locale()
            .format_amount(receipt.invoiced_total().abs());
        assert!(devices::render_text(&document.to_printout()).contains(&total));
    }

    let wrong = document(0, &receipts[0])
        .to_ubl()
        .unwrap()
        .replace("\">", "\">1");
    std::fs::write(
        dir.path().join("wrong.xml"),
        wrong.replacen("\">1", "\">", 1),
    )
    .unwrap();

    let Some(judged) = testkit::judges::run("check-invoices.py", dir.path()) else {
        return;
    };
    assert_ne!(judged["wrong"]["errors"], serde_json::json!([]));

    for (number, receipt) in receipts.iter().enumerate() {
        let found = &judged[number.to_string()];
        let context = || format!("{found}\n{}", document(number, receipt).to_ubl().unwrap());
        assert_eq!(found["errors"], serde_json::json!([]), "{}", context());

        let totals = &receipt.totals;
        let minor = |text: &serde_json::Value| {
            Money::parse(text.as_str().unwrap(), totals.total.currency())
                .unwrap()
                .minor()
                * sign(receipt)
        };
        let charged = || totals.taxes.iter().filter(|tax| !tax.exempt);
        let on_account = receipt
            .tenders
            .iter()
            .filter(|it| matches!(it, Tender::Account { .. }));
        assert_eq!(
            [&found["total"], &found["tax"], &found["due"]].map(minor),
            [
                totals.total.minor(),
                sum(charged().map(|tax| tax.amount)),
                sum(on_account.map(Tender::amount))
            ],
            "{}",
            context()
        );

        // Only a tax that several authorities share can apply at less than its rate.
        if charged().all(|tax| tax.parts.is_empty()) {
            for subtotal in found["taxes"].as_array().unwrap() {
                let rate = Rate::parse_percent(subtotal[0].as_str().unwrap()).unwrap();
                let at_rate = charged().filter(|tax| tax.rate == rate);
                assert_eq!(
                    minor(&subtotal[1]),
                    sum(at_rate.map(|tax| tax.amount)),
                    "{}",
                    context()
                );
            }
        }

        let is_credit_note = totals.total.is_negative() != number.is_multiple_of(7);
        assert_eq!(found["kind"] == "CreditNote", is_credit_note);
    }
}

#[test]
fn a_payment_on_an_account_is_not_invoiced_again() {
    let amounts = |steps| {
        let lane =
            Lane::after("in 103 7391 / customer 700 / scan yogurt x 2 / with account").then(steps);
        InvoiceAmounts::of(lane.register.last_receipt.as_ref().unwrap())
    };

    assert_eq!(
        amounts("customer 700 / scan bread / pay account 0.50 / cash"),
        amounts("customer 700 / scan bread / cash")
    );
}
