//! Tests the records that imports produce and the errors that they report.

use std::collections::BTreeMap;
use std::io::{BufReader, Read};

use catalog::{
    Import, ImportKind, ImportProblem, PinHasher, Record, SellingOptions, TaxPart, TaxThreshold,
};
use itertools::Itertools;
use money::Currency;
use proptest::prelude::*;

fn pin_hasher() -> PinHasher {
    Box::new(|pin| format!("$hash${}", pin.len()))
}

fn import<R: Read>(file: R, kind: Option<ImportKind>) -> Import<R> {
    Import::new(file, kind, Currency::USD, pin_hasher())
}

fn labeled(label: &str, value: Option<impl std::fmt::Display>) -> String {
    value.map_or(String::new(), |value| format!("{label} {value}"))
}

fn render_selling_options(options: &SellingOptions) -> String {
    let linked = options.linked.iter().map(|id| &id.0).collect_vec();
    let parts = options
        .kit
        .iter()
        .map(|p| format!("{} {}", p.item, p.milli))
        .collect_vec();
    let choices = options
        .choices
        .iter()
        .map(|choice| format!(" {} of {}", choice.pieces, choice.of.iter().join(" ")));
    let known = options.attributes.iter();
    let known = known.map(|(name, is)| format!(" {name}={is}"));
    let known: String = choices.chain(known).collect();
    format!(
        "{} {} {} {linked:?} {parts:?} {}{}{known}{}",
        options.open_price,
        options.ask_serial,
        options.not_returnable,
        options.tare_grams,
        labeled(" floor", options.floor),
        match (options.fee, options.is_deposit) {
            (true, true) => " fee deposit",
            (true, false) => " fee",
            (false, _) => "",
        },
    )
}

fn part(part: &TaxPart) -> String {
    let threshold = match part.threshold {
        None => String::new(),
        Some(TaxThreshold::ExemptBelow(price)) => format!(" from {price}"),
        Some(TaxThreshold::OnlyAbove(price)) => format!(" above {price}"),
    };
    let holidays = part.holidays.iter().map(|holiday| {
        let price = labeled(" up to", holiday.price_max);
        format!(" not {}..{}{price}", holiday.first_day, holiday.last_day)
    });
    let holidays: String = holidays.collect();
    format!(", {} {}{threshold}{holidays}", part.name, part.rate)
}

/// Formats a record or problem as one short line.
fn render(result: Result<Record, ImportProblem>) -> String {
    match result {
        Err(problem) => problem.to_string(),
        Ok(Record::Item(item)) => {
            let codes = item.codes.iter().map(|code| code.key()).join(" ");
            let mut how = item.selling.clone();
            let net_quantity = how.net_quantity.take();
            let subcategory = how.subcategory.take();
            let selling = (!how.is_default()).then(|| render_selling_options(&how));
            [
                format!(
                    "item {} '{}' in {}, {} per {:?}, tax {}",
                    item.id, item.description, item.department, item.price, item.sold_by, item.tax
                ),
                labeled(", under", subcategory),
                labeled(", brand", item.brand),
                labeled(", holds", net_quantity),
                labeled(", age", item.age_min),
                labeled(", deposit", item.deposit),
                labeled(", sold so:", selling),
                labeled(", codes", (!codes.is_empty()).then_some(codes)),
            ]
            .concat()
        }
        Ok(Record::Department(d)) => format!("department {} '{}'", d.id, d.name),
        Ok(Record::Tax(t)) => {
            let parts: String = t.parts.iter().map(part).collect();
            format!("tax {} '{}' {} {}{parts}", t.id, t.name, t.rate, t.included)
        }
        Ok(Record::Employee(e)) => {
            format!("employee {} {} {:?} {}", e.id, e.name, e.role, e.pin_hash)
        }
        Ok(Record::Customer(c)) => {
            let d = &c.detail;
            let groups = d.groups.iter().chain(&d.contracts).collect_vec();
            let detail = if d.is_empty() {
                String::new()
            } else {
                let certificate = labeled("", d.exemption.as_ref());
                let email = d.email.as_ref().map(|email| format!(" <{email}>"));
                let email = email.unwrap_or_default();
                let account = if d.on_account { " on account" } else { "" };
                format!(
                    " {groups:?} {} {:?}{certificate}{email}{account}",
                    d.employee, d.birthday
                )
            };
            format!(
                "customer {} {} {:?} {:?}{detail}",
                c.id, c.name, c.tier, c.phone
            )
        }
        Ok(Record::Recall(r)) => {
            format!(
                "recall {} {} {:?} '{}'",
                r.item, r.all_lots, r.lots, r.reason
            )
        }
        Ok(other) => format!("{other:?}"),
    }
}

fn check(file: impl AsRef<[u8]>, expected: &[&str]) {
    let got = import(file.as_ref(), None).map(render).collect_vec();
    assert_eq!(got, expected, "{}", String::from_utf8_lossy(file.as_ref()));
}

/// Checks a file of untaxed items in the department `x`, whose two records come first.
fn check_items(file: &str, expected: &[&str]) {
    check(
        file,
        &[
            &["tax none 'No tax' 0% false", "department x 'X'"],
            expected,
        ]
        .concat(),
    );
}

#[test]
fn imports_all_item_fields() {
    check(
        "item_id,gtin,plu,codes,description,department,brand,price,price_per_kg,sold_by,tax,age_min,deposit\n\
         1001,4006381333931,,,Pilsner,Beer & Cider,Old Mill,1.99,,,standard,21,0.10\n\
         1002,,4011;94011,,Bananas,Produce,,,1.52,,,,\n\
         1003,,,e:12345;HAM-2,Ham,Produce,,0,,each,Reduced,0,0\n\
         1004,,,,Loose nuts,produce,,9.5,,KG,,,\n\
         1005,,,,Grapes,produce,,2.99,,lb,,,\n",
        &[
            "department beer-cider 'Beer & Cider'",
            "item 1001 'Pilsner' in beer-cider, 1.99 per Each, tax standard, brand Old Mill, age 21, deposit 0.10, codes g:04006381333931",
            "tax none 'No tax' 0% false",
            "department produce 'Produce'",
            "item 1002 'Bananas' in produce, 1.52 per Kilogram, tax none, codes p:4011 p:94011",
            "item 1003 'Ham' in produce, 0.00 per Each, tax reduced, codes e:12345 i:HAM-2",
            "item 1004 'Loose nuts' in produce, 9.50 per Kilogram, tax none",
            "item 1005 'Grapes' in produce, 2.99 per Pound, tax none",
        ],
    );
}

#[test]
fn generates_descriptions_for_items_from_another_system() {
    check(
        "\u{feff}product_id;Department;product_type;brand;package_size;manufacturer_id;regular price\r\n\
         25671;DRUG GM;ICE - CRUSHED/CUBED;National;22 LB;2;3.49\r\n\
         26093;DRUG GM;;Private;;69;1.8\r\n",
        &[
            "tax none 'No tax' 0% false",
            "department drug-gm 'Drug GM'",
            "item 25671 'Ice - Crushed/Cubed, National, 22 lb' in drug-gm, 3.49 per Each, tax none, brand National, holds 22 lb",
            "item 26093 'Drug GM 26093, Private' in drug-gm, 1.80 per Each, tax none, brand Private",
        ],
    );
}

/// A user should be able to fix a row in one pass.
#[test]
fn reports_every_error_in_a_row() {
    check(
        "item_id,gtin,plu,department,description,price,deposit,age_min,tax\n\
         ,4E+12,12,,,one,-1,200,x\n\
         2,,,x,,1,,,x\n",
        &[
            "line 2, item_id: it is empty",
            "line 2, age_min '200': write whole years from 1 to 99, or nothing",
            "line 2, plu '12': PLU codes range from 3000 to 4999, optionally prefixed with \
             8 or 9: put other short codes in the codes column",
            "line 2, price 'one': write an amount in USD, such as 12.34",
            "line 2, deposit '-1': it is below zero",
            "department x 'X'",
            "item 2 'X 2' in x, 1.00 per Each, tax x",
        ],
    );
    check(
        "employee_id,name,role,pin\n1,,boss,12\n",
        &[
            "line 2, name: it is empty",
            "line 2, role 'boss': write cashier, supervisor or manager",
            "line 2, pin: a PIN has 4 to 8 digits and no pattern such as 0000 or 1234",
        ],
    );
    check(
        "customer_id,name,tier,phone\n1,,best,call me\n",
        &["line 2, name: it is empty"],
    );
    check(
        "tax_id,name,rate,included\n-,A,much,perhaps\n",
        &[
            "line 2, tax_id '-': it has no letter or digit",
            "line 2, rate 'much': write a percentage from 0 to 100, such as 8.25",
            "line 2, included 'perhaps': write yes or no",
        ],
    );
}

#[test]
fn reports_an_invalid_row_and_keeps_the_others() {
    let header =
        "sku,gtin,plu,codes,description,department,price,price_per_kg,sold_by,age_min,deposit";
    let check = |row: &str, expected: &str| {
        let file = format!("{header}\n1,,,,A,x,1,,,,\n{row}\n9,,,,Z,x,1,,,,\n");
        let got = import(file.as_bytes(), None).map(render).collect_vec();
        assert_eq!(got.len(), 5, "{row}: {got:?}");
        assert_eq!(got[3], expected, "{row}");
        assert!(got[4].starts_with("item 9"), "{row}: {got:?}");
    };
    check(",,,,B,x,1,,,,", "line 3, sku: it is empty");
    check(
        "1,,,,B,x,1,,,,",
        "line 3, sku '1': duplicate of line 2: change one of the two",
    );

    check(
        "2,,,,B,&,1,,,,",
        "line 3, department '&': it has no letter or digit",
    );
    check("2,,,,B,x,,,,,", "line 3, price: there is no price");
    check(
        "2,,,,B,x,0,,,,",
        "line 3, price '0': a price of 0 would give it away: write a price, or variable to have the cashier enter one",
    );
    check("2,,,,B,x,-1,,,,", "line 3, price '-1': it is below zero");
    check(
        "2,,,,B,x,1.99999,,,,",
        "line 3, price '1.99999': write an amount in USD, such as 12.34",
    );
    check(
        "2,,,,B,x,1,2,,,",
        "line 3, price_per_kg '2': there are two prices: leave one out",
    );
    check(
        "2,,,,B,x,1,,bushel,,",
        "line 3, sold_by 'bushel': write each, kg, lb, m, l or h, and give the price per \
         that unit",
    );
    check(
        "2,,,,B,x,,1,each,,",
        "line 3, sold_by 'each': the price is in price_per_kg: leave sold_by out, or write the price there",
    );
    check(
        "2,,,,B,x,1,,,old,",
        "line 3, age_min 'old': write whole years from 1 to 99, or nothing",
    );
    check(
        "2,,,,B,x,1,,,,x",
        "line 3, deposit 'x': write an amount in USD, such as 12.34",
    );
    check(
        "2,,,,B,x,1,,kg,,0.1",
        "line 3, deposit '0.1': an item sold by weight cannot have a deposit",
    );
    check(
        "2,,123,,B,x,1,,,,",
        "line 3, plu '123': PLU codes range from 3000 to 4999, optionally prefixed with 8 \
         or 9: put other short codes in the codes column",
    );
    check(
        "2,,,a b,B,x,1,,,,",
        "line 3, codes 'a b': write codes like 4006381333931, 4011, HAM-2 or e:12345, \
         separated by ;",
    );
    check(
        "2,,,i:1,B,x,1,,,,",
        "line 3, codes 'i:1': duplicate of line 2: change one of the two",
    );
    check(
        "2,,,,B,x,1,,,,,y",
        "line 3: the row has 12 cells but the header has 11: is a comma missing, or not in \
         quotes?",
    );
    check(
        "2,,,,\"B,x,1,,,,",
        "line 3: a quote is opened in this row and not closed",
    );
}

#[test]
fn a_rejected_row_does_not_cause_duplicates() {
    check_items(
        "item_id,gtin,description,department,price\n\
         1,4006381333931,A,x,1\n2,4006381333931,B,x,1\n2,,B again,x,1\n",
        &[
            "item 1 'A' in x, 1.00 per Each, tax none, codes g:04006381333931",
            "line 3, gtin '4006381333931': duplicate of line 2: change one of the two",
            "item 2 'B again' in x, 1.00 per Each, tax none",
        ],
    );
}

#[test]
fn imports_selling_options() {
    check_items(
        "item_id,department,description,price,open_price,ask_serial,not_returnable,linked,kit,tare\n\
         1,x,Gift,0,yes,,,,,\n\
         2,x,Phone,299,no,yes,Yes,,,\n\
         3,x,Water,0.90,,,,bottle; bag,,\n\
         4,x,Hamper,25,,,,,milk x 2; nuts x 0.5;card,20\n\
         5,x,Bad,1,perhaps,,,4E+12,milk x lots,much\n",
        &[
            "item 1 'Gift' in x, 0.00 per Each, tax none, sold so: true false false [] [] 0",
            "item 2 'Phone' in x, 299.00 per Each, tax none, sold so: false true true [] [] 0",
            "item 3 'Water' in x, 0.90 per Each, tax none, sold so: false false false [\"bottle\", \"bag\"] [] 0",
            "item 4 'Hamper' in x, 25.00 per Each, tax none, sold so: false false false [] [\"milk 2000\", \"nuts 500\", \"card 1000\"] 20",
            "line 6, open_price 'perhaps': write yes or no",
            "line 6, linked '4E+12': write item numbers separated by ;",
            "line 6, kit 'milk x lots': write parts like: 4711 x 2; 4712 x 0.5",
            "line 6, tare 'much': write whole grams",
        ],
    );
}

#[test]
fn imports_cost_and_minimum_stock_but_no_cost_of_zero() {
    let file = "SKU;Name;Price;Cost;Low stock [A];In stock [A]\n1;Tea;2,00;0,8525;6;\n2;Rice;1,00;0,00;;4\n";
    let found = import(file.as_bytes(), None).filter_map(|record| match record.unwrap() {
        Record::Item(item) => Some(format!("minimum {:?}", item.selling.min_stock_milli)),
        Record::Stock { milli, cost, .. } => {
            Some(format!("{milli:?} at {:?}", cost.map(|it| it.scaled)))
        }
        _ => None,
    });
    let expected = [
        "minimum Some(6000)",
        "None at Some(8525)",
        "minimum None",
        "Some(4000) at None",
    ];
    assert_eq!(Vec::from_iter(found), expected);
}

#[test]
fn imports_kit_choices() {
    check_items(
        "item_id,department,description,price,choose\n\
         1,x,Six,9,6 of 2 3; 1 of 4\n\
         5,x,Bad,9,6 of 2 3; 1 of 2\n\
         6,x,Bad,9,0 of 2 3\n",
        &[
            "item 1 'Six' in x, 9.00 per Each, tax none, sold so: false false false [] [] 0 6 of 2 3 1 of 4",
            "line 3, choose '6 of 2 3; 1 of 2': 2 appears twice",
            "line 4, choose '0 of 2 3': write choices like: 6 of 4801 4802 4803; 1 of 4901 4902",
        ],
    );
}

#[test]
fn imports_attributes_fees_and_deposits() {
    check_items(
        "item_id,department,description,price,attributes,fee,is_deposit,sold_by\n\
         1,x,Tea,4,organic=yes size=xl,,,\n\
         2,x,Delivery,5,,yes,,\n\
         3,x,Mug,5,organic,,,\n\
         4,x,Crate,3.10,,,yes,\n\
         5,x,Crates,3.10,,,yes,kg\n",
        &[
            "item 1 'Tea' in x, 4.00 per Each, tax none, sold so: false false false [] [] 0 organic=yes size=xl",
            "item 2 'Delivery' in x, 5.00 per Each, tax none, sold so: false false false [] [] 0 fee",
            "line 4, attributes 'organic': write at most 20 words like organic=yes size=xl, each name once",
            "item 4 'Crate' in x, 3.10 per Each, tax none, sold so: false false false [] [] 0 fee deposit",
            "line 6, is_deposit 'yes': a deposit must be sold by the piece and cannot have \
             a deposit itself",
        ],
    );
}

#[test]
fn imports_price_floors() {
    check_items(
        "item_id,department,description,price,floor\n\
         1,x,Lamp,50,45.00\n\
         2,x,Mug,5,5\n\
         3,x,Rug,50,51\n\
         4,x,Pot,5,0\n\
         5,x,Pan,5,much\n",
        &[
            "item 1 'Lamp' in x, 50.00 per Each, tax none, sold so: false false false [] [] 0 floor 45.00",
            "item 2 'Mug' in x, 5.00 per Each, tax none, sold so: false false false [] [] 0 floor 5.00",
            "line 4, floor '51': write an amount such as 2.49, above zero and at most the price",
            "line 5, floor '0': write an amount such as 2.49, above zero and at most the price",
            "line 6, floor 'much': write an amount such as 2.49, above zero and at most the \
             price",
        ],
    );
}

#[test]
fn imports_people_taxes_and_departments() {
    check(
        "employee_id,name,role,pin\n101,Ada Reed,Manager,48213\n102,Ben,boss,7391\n103,Cy,cashier,12a4\n101,Di,cashier,5038\n104,Ed,cashier,0000\n",
        &[
            "employee 101 Ada Reed Manager $hash$5",
            "line 3, role 'boss': write cashier, supervisor or manager",
            "line 4, pin: a PIN has 4 to 8 digits and no pattern such as 0000 or 1234",
            "line 5, employee_id: duplicate of line 2: change one of the two",
            "line 6, pin: a PIN has 4 to 8 digits and no pattern such as 0000 or 1234",
        ],
    );
    check(
        "customer_id,name,tier,phone\nC1,Eve,gold,555-0101\nC2,Fay,,\nC3,Gus,iron,\nC4,Hal,,call me\n",
        &[
            "customer C1 Eve Gold Some(\"555-0101\")",
            "customer C2 Fay Basic None",
            "customer C3 Gus Basic None",
            "customer C4 Hal Basic None",
        ],
    );
    check(
        "customer_id,name,groups,contracts,employee,birthday\nC1,Eve,club north,acme,yes,02-29\nC2,Fay,,,no,\nC3,Gus,,,maybe,04-31\n",
        &[
            "customer C1 Eve Basic None [\"club\", \"north\", \"acme\"] true Some((2, 29))",
            "customer C2 Fay Basic None",
            "customer C3 Gus Basic None",
        ],
    );
    check(
        "tax_id,name,rate,included\nstandard,Sales tax,8.25,no\nvat,,20%,yes\nx,,lots,\nnone,,5,\n",
        &[
            "tax standard 'Sales tax' 8.25% false",
            "tax vat 'Vat' 20% true",
            "line 4, rate 'lots': write a percentage from 0 to 100, such as 8.25",
            "line 5, tax_id 'none': 'none' is reserved for untaxed items: its rate must be 0",
        ],
    );
    check(
        "customer_id,name,email,on_account\nC1,Eve,eve@example.org,yes\nC2,Fay,fay,perhaps\nC3,Gus,@example.org,\n",
        &[
            "customer C1 Eve Basic None [] false None <eve@example.org> on account",
            "customer C2 Fay Basic None",
            "customer C3 Gus Basic None",
        ],
    );
    check(
        "customer_id,name,exemption\nC1,Eve,EX-17\n",
        &["customer C1 Eve Basic None [] false None EX-17"],
    );
    let hint = "write parts like: State 4; City 4.5 exempt-below 110 holiday 2026-08-01 2026-08-07 up-to 100";
    check(
        "tax_id,name,rate,included,parts\n\
         ny,Sales tax,8.875,no,State 4%; City of New York 4.5 exempt-below 110; District 9 0.375 holiday 2026-08-01 2026-08-07 up-to 100 holiday 2026-12-24 2026-12-24\n\
         ma,,6.25,,State 6.25 only-above 175\n\
         sum,,8,,State 4; City 3\nday,,4,,State 4 holiday 2026-02-29 2026-03-01\n\
         order,,4,,State 4 holiday 2026-03-02 2026-03-01\nword,,4,,State 4 except 10\n\
         none,,4,,4\nzero,,4,,State 4 exempt-below 0\n",
        &[
            "tax ny 'Sales tax' 8.875% false, State 4%, City of New York 4.5% from 110.00, District 9 0.375% not 2026-08-01..2026-08-07 up to 100.00 not 2026-12-24..2026-12-24",
            "tax ma 'Ma' 6.25% false, State 6.25% above 175.00",
            "line 4, parts 'State 4; City 3': the rates of the parts do not add up to the rate",
            &format!("line 5, parts 'State 4 holiday 2026-02-29 2026-03-01': {hint}"),
            &format!("line 6, parts 'State 4 holiday 2026-03-02 2026-03-01': {hint}"),
            "line 7, parts 'State 4 except 10': the rates of the parts do not add up to the rate",
            &format!("line 8, parts '4': {hint}"),
            &format!("line 9, parts 'State 4 exempt-below 0': {hint}"),
        ],
    );
    check(
        "department_id,name\nproduce,Fruit & Vegetables\nDRUG GM,\n",
        &[
            "department produce 'Fruit & Vegetables'",
            "department drug-gm 'Drug GM'",
        ],
    );
}

#[test]
fn errors_never_contain_a_pin() {
    // Every way in which the PIN 48213 could end up in the wrong place.
    for row in [
        "101,Ann,48213,cashier",
        "48213,Ann,boss,x",
        "101,48213\u{1},cashier,x",
        "101,Ann,cashier,48213,9",
        "101,Ann,cashier,\"48213",
        "101,Ann,cashier,482 13",
        "101,Ann cashier 48213",
        "48213,Ann,cashier,7391\n48213,Bo,cashier,7391",
    ] {
        let file = format!("employee_id,name,role,pin\n{row}\n");
        let problems = import(file.as_bytes(), None)
            .filter_map(Result::err)
            .collect_vec();
        assert!(!problems.is_empty(), "{row}");
        for problem in problems {
            let message = format!("{problem:?} {problem}");
            assert!(!message.contains("482"), "{row}: {message}");
        }
    }
}

#[test]
fn an_invalid_header_lists_the_valid_fields() {
    let check = |file: &[u8], kind, parts: &[&str]| {
        let results = import(file, kind).collect_vec();
        let [Err(problem)] = results.as_slice() else {
            panic!("{results:?}");
        };
        for part in parts {
            assert!(problem.message.contains(part), "{part}: {problem}");
        }
    };
    let items = "for items: item_id, gtin, description";
    check(b"", None, &["the file is empty", items]);
    check(
        b"a,b\n1,2\n",
        None,
        &["not understood", items, "for employees: employee_id"],
    );
    check(
        b"tax_id,rate,rate\nx,1,2\n",
        Some(ImportKind::Taxes),
        &["the column rate appears twice", "for taxes: tax_id"],
    );
}

#[test]
fn reports_the_file_kind_and_ignored_columns() {
    let file =
        b"product_id,department,shelf,product_type,regular_price,age_mn,empty\n1,x,A3,Tea,2,18,\n";
    let mut import = import(&file[..], None);
    assert_eq!(import.by_ref().count(), 3);
    assert_eq!(import.kind(), Some(ImportKind::Items));
    assert_eq!(import.ignored_columns(), ["shelf", "age_mn"]);
}

proptest! {
    /// Whatever bytes a file contains, the import terminates and still finds a valid row on a later line.
    #[test]
    fn arbitrary_bytes_do_not_stop_an_import(damage in "[a1,;\"'\\\\\r\n\u{0}é]{0,80}", bytes in any::<[u8; 4]>()) {
        let mut file = b"item_id,description,department,price\n".to_vec();
        file.extend_from_slice(damage.as_bytes());
        file.extend_from_slice(&bytes);
        // Add blank lines before the valid row, in case the random bytes left a quote open.
        file.extend_from_slice(&b"\n".repeat(20));
        file.extend_from_slice(b"good-1,Good,x,1\n");
        let last = import(file.as_slice(), None).last();
        let last = last.map(render).unwrap_or_default();
        prop_assert!(last.starts_with("item good-1"), "{last}");
    }
}

/// Imports a real catalog of 68,222 items, if one is available.
#[test]
fn a_large_catalog_imports_without_a_problem() {
    let Some(dir) = testkit::data_dir("SKIPPED") else {
        return;
    };
    let file = std::fs::File::open(dir.join("catalog.csv.gz")).unwrap();
    let unpacked = flate2::read::GzDecoder::new(BufReader::new(file));
    let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
    for record in import(unpacked, None) {
        let word = match record.unwrap() {
            Record::Item(item) => {
                assert!(!item.description.is_empty() && !item.price.is_zero());
                "items"
            }
            Record::Department(_) => "departments",
            Record::Tax(_) => "taxes",
            other => panic!("{other:?}"),
        };
        *counts.entry(word).or_default() += 1;
    }
    let expected = [("departments", 30), ("items", 68_222), ("taxes", 1)];
    assert_eq!(counts, BTreeMap::from(expected));
}

#[test]
fn imports_recalls() {
    check(
        "item_id,recalled_lots,reason\n1,L7;L8,glass\n2,*,salmonella\n3,,lifted\n1,L9,again\n",
        &[
            r#"recall 1 false ["L7", "L8"] 'glass'"#,
            "recall 2 true [] 'salmonella'",
            "recall 3 false [] 'lifted'",
            r#"recall 1 false ["L7", "L8", "L9"] 'again'"#,
        ],
    );
}

/// Covers the real-world cases I1, I5, I6, I14, I15, I19, I20, I21 and I22, and similar ones.
#[test]
fn imports_files_exported_by_spreadsheets() {
    let check = |file: &[u8], expected: &str| {
        let last = import(file, None).last().map(render).unwrap_or_default();
        assert!(
            last.contains(expected),
            "{}: {last}",
            String::from_utf8_lossy(file)
        );
    };
    let row = |row: &str, expected| {
        check(
            format!("item_id,description,department,price,gtin\n{row}").as_bytes(),
            expected,
        )
    };
    check(
        b"sep=;\ritem_id;description;department;price\r1;K\xe4se;x;1,09\r",
        "'Käse' in x, 1.09",
    );
    check(
        b"\xef\xbb\xbf\"Name\";\"Preis\"\r\nSofa;1.500",
        "may mark thousands",
    );
    let wide = "\u{feff}sku\tname\tprice\r\n1\t牛奶\t2\r\n"
        .encode_utf16()
        .flat_map(u16::to_le_bytes);
    check(&Vec::from_iter(wide), "'牛奶' in other, 2.00");
    check(b"tax_id,rate\nvat,19", "19% false");
    let euros = Import::new(
        &b"tax_id,rate\nvat,19"[..],
        None,
        Currency::EUR,
        pin_hasher(),
    );
    assert_eq!(
        Vec::from_iter(euros.map(render)),
        ["tax vat 'Vat' 19% true"]
    );
    check(
        b"Type,SKU,Name,Regular price,Parent,Attribute 1 value(s)\nvariable,cap,Cap,,,\"S, M\"\nvariation,s,Cap,5,cap,S",
        "item s 'Cap, S'",
    );
    check(b"name,price,Local tax group\nPen,1,A", "may be a tax");
    row(
        "AB 12 #3/Ö,Tee,x,\"$1,299.00\"",
        "item AB 12 #3/Ö 'Tee' in x, 1299.00",
    );
    row(
        "1,\"Candle\nhand made\",x,1,=\"036000291452\"",
        "'Candle hand made' in x, 1.00 per Each, tax none, codes g:00036000291452",
    );
    row("1,A,x,£4.00", "write an amount");
    row("1,A,x,1,1234567890123", "codes i:1234567890123");
    row("1,A,x,1,0003600029145", "codes g:00036000291452");
    row("1,A,x,1,36000291452", "codes g:00036000291452");
    row(&format!("1,{}tail,x,1", "é".repeat(200)), "éé' in x");
}

/// Returns the rows of a file in euros as head office would publish them.
fn cells(file: &str) -> Vec<String> {
    let mut rows = Import::new(file.as_bytes(), None, Currency::EUR, pin_hasher());
    let rows = std::iter::from_fn(|| rows.next_row()).map(|row| match row {
        Ok(row) => {
            let cells = row.cells.iter().filter(|(_, text)| !text.is_empty());
            cells
                .map(|(field, text)| format!("{field}={text}"))
                .join(" ")
        }
        Err(problems) => problems.iter().join("; "),
    });
    rows.collect()
}

#[test]
fn reads_exports_in_german_french_and_spanish() {
    let loyverse = "archived=no department=Horno description=Pan group=pan item_id=10001 price=1.2 stock=8 \
                    tax=IVA (10%) weighed=N";
    for header in [
        "Handle,SKU,Name,Category,Sold by weight,Barcode,Available for sale [C],Price [C],In stock [C],\"Tax - \"\"IVA\"\" (10%)\"",
        "Handle,REF,Nombre,Categoria,Vendido por peso,Codigo de barras,Disponibles para la venta [C],Precio [C],En inventario [C],\"impuesto - \"\"IVA\"\" (10%)\"",
        "Handle,Artikelnummer,Name,Kategorie,Verkauf nach Gewicht,Strichcode,Zum Verkauf verfügbar [C],Preis [C],Auf Lager [C],\"Steuer - \"\"IVA\"\" (10%)\"",
        "Handle,UGS,Nom,Catégorie,Vendu au poids,Code-barres,Disponible à la vente [C],Prix [C],En stock [C],\"Taxe - \"\"IVA\"\" (10%)\"",
    ] {
        for yes in ["Y", "Sí", "J", "Oui", "WAHR"] {
            let file = format!("{header}\npan,10001,Pan,Horno,N,,{yes},1.20,8,{yes}");
            assert_eq!(cells(&file), [loyverse], "{file}");
        }
    }
    for header in [
        "Typ,Artikelnummer,Name,Beschreibung,Steuerstatus,Steuerklasse,Vorrätig?,Lager,Regulärer Preis,Kategorien,Übergeordnetes Produkt",
        "Type,UGS,Nom,Description,État de la TVA,Classe de TVA,En stock ?,Stock,Tarif régulier,Catégories,Parent",
        "Tipo,SKU,Nombre,Descripción,Estado del impuesto,Clase de impuesto,¿En inventario?,Inventario,Precio normal,Categorías,Superior",
    ] {
        assert_eq!(
            cells(&format!(
                "{header}\nsimple,R1,Riz,Long text,taxable,,1,12,\"2,50\",Food,"
            )),
            [
                "department=Food description=Riz item_id=R1 price=2.5 row_type=simple stock=12 tax=standard taxable=taxable"
            ],
            "{header}"
        );
    }
}

#[test]
fn joins_first_and_last_names() {
    for header in [
        "Customer ID,First Name,Last Name,Email",
        "Kundennummer,Vorname,Nachname,E-Mail",
        "ID client,Prénom,Nom,Courriel",
        "ID del cliente,Nombre,Apellidos,Correo electrónico",
    ] {
        check(
            format!("{header}\n6001,Ida,Example,ida@example.com"),
            &["customer 6001 Ida Example Basic None [] false None <ida@example.com>"],
        );
    }
}

#[test]
fn a_fraction_of_a_cent_is_never_guessed() {
    let check = |currency, row: &str, expected: &str| {
        let header = if row.contains(';') {
            "name;price;unit"
        } else {
            "name,price,unit"
        };
        let file = format!("{header}\n{row}");
        let got = match Import::new(file.as_bytes(), None, currency, pin_hasher()).last() {
            Some(Ok(Record::Item(item))) => item.exact_price().to_string(),
            other => other.map(render).unwrap_or_default(),
        };
        assert!(got.contains(expected), "{row}: {got}");
    };
    check(Currency::USD, "Screw,0.035,", "0.035");
    check(Currency::USD, "Bolt,1.759,", "1.759");
    check(Currency::USD, "Sofa,\"1,759\",", "1759.00");
    check(Currency::EUR, "Diesel,1.759,l", "1.759");
    check(Currency::EUR, "Bolzen;1,759;", "1.759");
    check(Currency::EUR, "Bolzen,1.7590,", "1.759");
    check(Currency::EUR, "Sofa;1.759;", "may mark thousands");
    check(Currency::EUR, "Sofa,1.759,", "may mark thousands");
}

#[test]
fn an_item_may_have_one_row_for_each_date() {
    assert_eq!(
        cells(
            "item_id,price,valid_from\n1,5,1.4.2027\n1,4,2027-03-01\n1,3,\n1,6,2027-03-01\n2,1,03/01/2027"
        ),
        [
            "item_id=1 price=3",
            "line 6, valid_from '03/01/2027': write a local date such as 2027-03-01, or a time such as 2027-03-01T06:00",
            "item_id=1 price=4 valid_from=2027-03-01T00:00",
            "line 5, item_id '1': duplicate of line 3: change one of the two",
            "item_id=1 price=5 valid_from=2027-04-01T00:00",
        ]
    );
}

#[test]
fn gift_card_numbers_are_never_quoted() {
    let file =
        "Gift card number,Balance\nsecret-1,25.00\nSECRET-1,5\nsecret 2!,5\n7,secret\n8,-1\n9,0";
    let mut rows = import(file.as_bytes(), None);
    let problems = Vec::from_iter(rows.by_ref().map(render));
    let balances = rows.take_balances();
    assert_eq!(
        (problems.len(), balances.len(), balances[0].amount),
        (4, 1, 2500)
    );
    assert!(
        !format!("{problems:?} {balances:?}")
            .to_lowercase()
            .contains("secret")
    );
}

#[test]
fn the_first_levied_tax_stays_the_default_when_more_are_added() {
    let tax = |id, percent| catalog::TaxCategory {
        id,
        name: String::new(),
        rate: money::Rate::from_percent(percent),
        included: false,
        parts: Vec::new(),
    };

    for (id, percent, expected) in [
        ("none", 0, "standard"),
        ("state", 6, "state"),
        ("standard", 0, "standard"),
    ] {
        let mut taxes = vec![tax(id.into(), percent)];
        for percent in [0, 8, 2, 20] {
            let rate = money::Rate::from_percent(percent);
            let id = catalog::TaxId::for_added(&taxes, rate, &percent.to_string());
            assert!(taxes.iter().all(|it| it.id != id), "{id} is taken");
            taxes.push(tax(id, percent));
        }
        assert_eq!(catalog::default_tax(&taxes).as_deref(), Some(expected));
    }
}

#[test]
fn notes_and_problems_are_translated() {
    let german = catalog::Language::German;
    let file = "item_id,description,department,price,stock\n1,Tea,Drinks,2.50,4\n2,Milk,Drinks,,\n";
    let mut records = import(file.as_bytes(), None)
        .with_language(german)
        .with_taxes(Vec::new());

    let problem = records.find_map(Result::err).unwrap();
    assert_eq!(problem.localize(german), "Zeile 3, price: der Preis fehlt");
    assert_eq!(problem.message, "there is no price");
    assert_eq!(
        records.summary().notes,
        ["Die Menge aus der Datei wird zum Anfangsbestand (Zeile 2)."]
    );
}

#[test]
fn a_quantity_is_never_a_thousand_times_off() {
    for (delimiter, cell, expected) in [
        (",", "2.000", Some(2_000)),
        (",", "1.255", Some(1_255)),
        (",", "\"2,000\"", Some(2_000_000)),
        (";", "2,000", Some(2_000)),
        (";", "0.255", Some(255)),
        (";", "2.000,5", Some(2_000_500)),
        (";", "2.000", None),
        ("\t", "2,000", None),
        ("\t", "2.000", None),
    ] {
        let file =
            "item_id,description,price,sold_by,stock\n1,Rice,2,kg,".replace(',', delimiter) + cell;
        let stock = import(file.as_bytes(), None)
            .with_taxes(Vec::new())
            .find_map(|record| match record {
                Ok(Record::Stock { milli, .. }) => milli,
                _ => None,
            });
        assert_eq!(stock, expected, "{file}");
    }
}

#[test]
fn a_status_column_keeps_former_staff_and_dead_gift_cards_out() {
    let staff = "employee_id,name,role,pin,Status\n1,Ann,cashier,7319,Active\n2,Cara,cashier,8264,Terminated\n";
    let left = import(staff.as_bytes(), None)
        .map(|it| matches!(it, Ok(Record::Employee(one)) if one.left));
    assert_eq!(left.collect_vec(), [false, true]);

    let cards =
        "Gift card number,Balance,Status\nA1,5.00,Active\nA2,5.00,Disabled\nA3,5.00,expired\n";
    let mut read = import(cards.as_bytes(), Some(ImportKind::GiftCards));
    assert_eq!(read.by_ref().count(), 0);
    assert_eq!(read.take_balances().len(), 1);
}
