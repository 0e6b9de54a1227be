//! Tests sales of imported items: taxes per authority, compound taxes, rounding, fractional prices, archived
//! items and cash back.

use catalog::{Import, Record};
use model::Refusal;
use promotions::CompiledBook;

use crate::fixture::{Lane, promotion_book};

const SCREWS: &str = "item_id,description,department,price,sold_by,tax\nscrew,Screw,x,0.035,each,food\nfuel,Fuel,x,1.759,l,food";

fn lane_with(settings: &str, files: &[&str]) -> Lane {
    let mut lane = Lane::new();
    lane.reference.settings = toml::from_str(settings).unwrap();
    files.iter().for_each(|file| import(&mut lane, file));
    lane.run("in 103 7391");
    lane
}

fn import(lane: &mut Lane, file: &str) {
    let currency = lane.reference.settings.currency;
    let taxes = lane.reference.taxes.clone();
    let mut rows =
        Import::new(file.as_bytes(), None, currency, Box::new(str::to_owned)).with_taxes(taxes);
    let records = Vec::from_iter(std::iter::from_fn(|| {
        rows.next_merged_record(&lane.reference)
    }));
    for record in records {
        match record.unwrap() {
            Record::Tax(tax) => {
                lane.reference.taxes.retain(|old| old.id != tax.id);
                lane.reference.taxes.push(tax);
            }
            Record::Item(mut item) => {
                item.codes = vec![catalog::ItemCode::Internal(item.id.0.clone())];
                lane.reference.items.retain(|old| old.id != item.id);
                lane.reference.items.push(item);
            }
            _ => {}
        }
    }
}

/// Returns the total and each authority's tax in the X report.
fn report(lane: &Lane) -> String {
    let tally = &lane.register.period;
    let parts = tally
        .tax_parts
        .iter()
        .map(|(name, sum)| format!(", {name}: {}", sum.amount));
    format!("{}{}", tally.receipts.amount, String::from_iter(parts))
}

#[test]
fn a_rate_that_a_column_names_twice_is_charged_once() {
    for column in [
        "Tax - GST 5% (5%)",
        "Tax - 5% (5%)",
        "Tax - 2% state + 3% city (5%)",
    ] {
        let file =
            format!("Token,Item Name,SKU,Category,Price,{column}\nT1,Pen,P1,Office,100.00,Y");
        let receipt = lane_with("", &[&file]).complete_sale("scan P1 / cash");
        assert_eq!(receipt.totals.total.to_string(), "105.00", "{column}");
    }
}

#[test]
fn imported_taxes_are_reported_by_authority() {
    let square = "Token,Item Name,SKU,Price,Tax - GST (5%),Tax - QST (9.975%)";
    let odoo = "Internal Reference,Name,Sales Price,Customer Taxes";
    for file in [
        format!("{square}\nT1,Pen,P1,100,Y,Y\nT2,Book,B1,20,Y,N\nT3,Gum,G1,1.10,Y,Y"),
        format!("{square}\nT2,Book,B1,20,Y,N\nT1,Pen,P1,100,Y,Y\nT3,Gum,G1,1.10,Y,Y"),
        format!(
            "{odoo}\nB1,Book,20,GST 5%\nP1,Pen,100,\"GST 5%,QST 9.975%\"\nG1,Gum,1.10,GST 5% + QST 9.975%"
        ),
        format!(
            "{odoo}\nP1,Pen,100,GST 5%\n,,,QST 9.975%\nB1,Book,20,GST 5%\nG1,Gum,1.10,5% GST;9.975% QST"
        ),
    ] {
        let mut lane = lane_with("", &[&file]);
        lane.complete_sale("scan P1 / scan B1 / cash");
        assert_eq!(
            report(&lane),
            "13598, GST 5%: 600, QST 9.975%: 998",
            "{file}"
        );
        let receipt = lane.complete_sale("scan G1 / cash");
        assert_eq!(receipt.totals.tax_added.to_string(), "0.17", "{file}");
    }
}

#[test]
fn a_compound_tax_is_levied_on_earlier_taxes_and_refunded_exactly() {
    for (settings, included, price) in [
        ("", "no", "50.00"),
        ("tax_rounding = 'invoice'", "no", "50.00"),
        ("", "yes", "59.40"),
    ] {
        let taxes = format!("tax_id,included,parts\nmeal,{included},Service 10; VAT 8 compound");
        let items = format!("item_id,description,department,price,tax\nM,Meal,x,{price},meal");
        let mut lane = lane_with(settings, &[&taxes, &items]);
        let receipt = lane.complete_sale("scan M x 2 / cash");
        assert_eq!(receipt.totals.taxes[0].rate.to_string(), "18.8%");
        assert_eq!(report(&lane), "11880, Service 10%: 1000, VAT 8%: 880");
        lane.complete_sale(&format!("return {} 1 x 1 / cash", receipt.id));
        assert_eq!(report(&lane), "5940, Service 10%: 500, VAT 8%: 440");
    }
}

#[test]
fn a_setting_chooses_how_tax_is_rounded() {
    // The exact taxes are 9.84, 10.08 and 2.5 yen, and 9.09 yen of included tax.
    let items = "item_id,description,department,price,tax\n\
                 A,A,x,123,8% excl.\nB,B,x,126,8% excl.\nC,C,x,25,10% excl.\nD,D,x,100,10% incl.";
    for (mode, expected) in [
        ("half-up", [10, 10, 3, 9]),
        ("half-even", [10, 10, 2, 9]),
        ("down", [9, 10, 2, 9]),
        ("up", [10, 11, 3, 10]),
    ] {
        for level in ["line", "invoice"] {
            let settings =
                format!("currency = 'JPY'\ntax_rounding = '{level}'\ntax_rounding_mode = '{mode}'");
            let mut lane = lane_with(&settings, &[items]);
            lane.promotions = CompiledBook::empty();
            let tax = |code| {
                lane.price_check(code).unwrap().totals.taxes[0]
                    .amount
                    .minor()
            };
            assert_eq!(["A", "B", "C", "D"].map(tax), expected, "{settings}");
            lane.run("scan A / cash");
            let receipt = lane.receipt();
            assert_eq!(receipt.totals.total.minor(), 123 + expected[0]);
        }
    }
}

#[test]
fn fractional_prices_are_rounded_once_per_line() {
    let mut lane = lane_with("", &[SCREWS]);
    assert_eq!(
        lane.price_check("fuel").unwrap().lines[0]
            .exact_price()
            .to_string(),
        "1.759"
    );
    let receipt = lane.complete_sale("scan screw x 200 / scan fuel x 10 / cash");
    let amounts = receipt
        .totals
        .lines
        .iter()
        .map(|line| line.extended.to_string());
    assert_eq!(Vec::from_iter(amounts), ["7.00", "17.59"]);
    let refund = lane.complete_sale(&format!("return {} 1 x 100 / cash", receipt.id));
    assert_eq!(refund.totals.total.to_string(), "-3.50");
    assert_eq!(refund.lines[0].exact_price().to_string(), "0.035");
    let overridden = lane.complete_sale("scan screw x 200 / price 1 0.03 / cash");
    assert_eq!(overridden.totals.total.to_string(), "6.00");
}

#[test]
fn promotions_apply_to_fractional_prices() {
    for (promotion, scan, expected) in [
        ("percent_off = 10", "screw x 200", "6.30"),
        ("amount_off = '0.01'", "screw x 200", "5.00"),
        ("amount_off = '0.05'", "fuel x 10", "17.09"),
        (
            "steps = [{ units = 100, percent_off = 20 }]",
            "screw x 200",
            "5.60",
        ),
        (
            "steps = [{ units = 100, percent_off = 20 }]",
            "screw x 80",
            "2.80",
        ),
    ] {
        let mut lane = lane_with("", &[SCREWS]);
        let file = format!(
            "schema = 1\n[[promotion]]\nid = 'p'\nname = 'P'\ndepartments = ['x']\n{promotion}"
        );
        lane.promotions = promotion_book(&file);
        let receipt = lane.complete_sale(&format!("scan {scan} / cash"));
        assert_eq!(receipt.totals.total.to_string(), expected, "{promotion}");
    }
}

#[test]
fn an_archived_item_can_only_be_returned_until_it_is_restored() {
    for (archive, restore) in [
        (
            "SKU,Item Name,Price,Archived\nSO1,Soap,,Y",
            "SKU,Archived\nSO1,N",
        ),
        ("item_id,active\nSO1,no", "item_id,active\nSO1,yes"),
        (
            "REF,Disponibles para la venta [Centro]\nSO1,N",
            "Artikelnummer;Aktiv\nSO1;Ja",
        ),
    ] {
        let mut lane = lane_with(
            "",
            &["item_id,description,department,price,tax\nSO1,Soap,x,2.00,food"],
        );
        let receipt = lane.complete_sale("scan SO1 / cash");
        import(&mut lane, archive);
        import(&mut lane, "item_id,price\nSO1,3.00");
        assert!(
            matches!(lane.submit("scan SO1"), Err(Refusal::ItemArchived { .. })),
            "{archive}"
        );
        let refund = lane.complete_sale(&format!("return {} 1 / cash", receipt.id));
        assert_eq!(refund.totals.total.to_string(), "-2.00");
        import(&mut lane, restore);
        assert_eq!(
            lane.complete_sale("scan SO1 / cash")
                .totals
                .total
                .to_string(),
            "3.00"
        );
    }
}

#[test]
fn cash_back_leaves_the_drawer_and_is_not_a_surcharge() {
    let mut lane = lane_with("", &["item_id,description,price,tax\nT1,Tea,4.00,food"]);
    let receipt = lane.complete_sale("drawer 100.00 / scan T1 / with card / terminal gives 20.00");
    let tender = &receipt.tenders[0];
    assert_eq!((tender.amount().minor(), tender.surcharge()), (400, None));
    let tally = &lane.register.period;
    assert_eq!(
        (tally.cash_back.amount, tally.expected_cash_minor()),
        (2000, 8000)
    );
    assert_eq!(lane.register.drawer.as_ref().unwrap().cash_minor, 8000);

    // A void reverses the whole charge, so the customer hands the cash back.
    lane.complete_sale(&format!(
        "void receipt {} mistake / terminal approves",
        receipt.id
    ));
    assert_eq!(lane.register.period.expected_cash_minor(), 10_000);

    // A return refunds only the purchase.
    let receipt = lane.complete_sale("scan T1 / with card / terminal gives 20.00");
    let refund = lane.complete_sale(&format!(
        "return {} 1 / with card / terminal approves",
        receipt.id
    ));
    assert_eq!(refund.tenders[0].amount().minor(), -400);
    assert_eq!(lane.register.period.expected_cash_minor(), 8000);
}
