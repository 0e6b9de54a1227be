//! Tests the accounting formats.

use expect_test::expect;
use ledger::{DayBooks, Liabilities};
use model::{
    Account, AccountChanges, AccountClass, AccountUnit, BookSettings, ClosedBooks, Posting,
    PostingSums,
};
use money::Currency;
use reports::accounting::GeneralLedgerKind;

use super::*;

const SETTINGS: &str = r#"
country = "GB"
points = { step = 100, value_minor = 100 }
[accounting]
xero_tax_rate = "No VAT"
[accounting.accounts]
sales = { number = "200" }
"sales:dairy" = { number = "201", name = "Sales:Dairy" }
"#;

fn changes(postings: &[(Account, Account, i64)]) -> AccountChanges {
    let mut sums = PostingSums::default();
    let mut changes = AccountChanges::default();
    for (from, to, amount) in postings {
        sums.add(&Posting::new(from.clone(), to.clone(), *amount));
    }
    changes.add_postings(&sums);
    changes
}

/// Returns a closed day that got a late receipt for 4.00, and an open day.
fn books(settings: &str) -> StoreBooks {
    let sales =
        |department: &str, minor| (Account::Sales(department.to_owned()), Account::Cash, minor);
    let mut all = vec![
        sales("Dairy", 1_000),
        sales("=Toys", 2_000),
        (Account::Tax("State".to_owned()), Account::Cash, 160),
        (Account::Points("7".into()), Account::PointsIssued, 30),
    ];
    let mut first = DayBooks::new("2026-11-27".parse().unwrap());
    first.closed = Some(Box::new(ClosedBooks {
        receipts: 2,
        changes: changes(&all),
        settings: BookSettings::default(),
    }));
    all.push(sales("Dairy", 400));
    first.receipts = 3;
    first.changes = changes(&all);
    first.add_stock(&model::StockDayTotals {
        cost_of_sales: 250,
        shrinkage: 30,
        ..Default::default()
    });
    let mut second = DayBooks::new(first.day.next());
    second.changes = changes(&[sales("Dairy", 100)]);
    StoreBooks {
        store: StoreId([0; 16]),
        name: "Mill, Lane".to_owned(),
        currency: Currency::USD,
        settings: BookSettings::of(&toml::from_str::<Settings>(settings).unwrap()),
        days: vec![first, second],
        next: None,
    }
}

fn export(books: &StoreBooks, format: AccountingFormat, include_open: bool) -> String {
    let mut out = Vec::new();
    let mut notes = Vec::new();
    write_entries(&mut out, &entries(books, include_open, &mut notes), format).unwrap();
    String::from_utf8(out).unwrap() + &notes.join("\n")
}

#[test]
fn exports_a_closed_day_and_a_supplement_in_each_format() {
    expect![[r#"
        entry,date,store,store_name,status,account,account_name,description,debit,credit,currency
        0000-20261127,2026-11-27,00000000000000000000000000000000,"Mill, Lane",closed,1000,Cash in Drawers,cash,31.60,,USD
        0000-20261127,2026-11-27,00000000000000000000000000000000,"Mill, Lane",closed,2100,Sales Tax Collected,tax:State,,1.60,USD
        0000-20261127,2026-11-27,00000000000000000000000000000000,"Mill, Lane",closed,4000,Sales,sales:=Toys,,20.00,USD
        0000-20261127,2026-11-27,00000000000000000000000000000000,"Mill, Lane",closed,4000,Sales,sales:Dairy,,10.00,USD
        0000-20261127-S,2026-11-27,00000000000000000000000000000000,"Mill, Lane",supplement,1000,Cash in Drawers,cash,4.00,,USD
        0000-20261127-S,2026-11-27,00000000000000000000000000000000,"Mill, Lane",supplement,5000,Cost of Goods Sold,cost-of-sales,2.50,,USD
        0000-20261127-S,2026-11-27,00000000000000000000000000000000,"Mill, Lane",supplement,5100,Inventory Shrinkage,shrinkage,0.30,,USD
        0000-20261127-S,2026-11-27,00000000000000000000000000000000,"Mill, Lane",supplement,1400,Inventory,inventory,,2.80,USD
        0000-20261127-S,2026-11-27,00000000000000000000000000000000,"Mill, Lane",supplement,4000,Sales,sales:Dairy,,4.00,USD
        0000-20261128,2026-11-28,00000000000000000000000000000000,"Mill, Lane",open,1000,Cash in Drawers,cash,1.00,,USD
        0000-20261128,2026-11-28,00000000000000000000000000000000,"Mill, Lane",open,4000,Sales,sales:Dairy,,1.00,USD
        Mill, Lane has not closed 2026-11-28. Such an entry can still change."#]].assert_eq(&export(&books(""), AccountingFormat::Journal, true));
    expect![[r#"
        *JournalNo,*JournalDate,*AccountName,Debits,Credits,Description,Memo
        0000-20261127,11/27/2026,Cash in Drawers,31.60,,cash,"Mill, Lane daily sales 0000-20261127"
        0000-20261127,11/27/2026,Sales Tax Collected,,1.60,tax:State,"Mill, Lane daily sales 0000-20261127"
        0000-20261127,11/27/2026,Sales,,20.00,sales:=Toys,"Mill, Lane daily sales 0000-20261127"
        0000-20261127,11/27/2026,Sales,,10.00,sales:Dairy,"Mill, Lane daily sales 0000-20261127"
        0000-20261127-S,11/27/2026,Cash in Drawers,4.00,,cash,"Mill, Lane late entries 0000-20261127-S"
        0000-20261127-S,11/27/2026,Cost of Goods Sold,2.50,,cost-of-sales,"Mill, Lane late entries 0000-20261127-S"
        0000-20261127-S,11/27/2026,Inventory Shrinkage,0.30,,shrinkage,"Mill, Lane late entries 0000-20261127-S"
        0000-20261127-S,11/27/2026,Inventory,,2.80,inventory,"Mill, Lane late entries 0000-20261127-S"
        0000-20261127-S,11/27/2026,Sales,,4.00,sales:Dairy,"Mill, Lane late entries 0000-20261127-S"
        Mill, Lane has not closed 2026-11-28. Close the store's day, or pass --include-open."#]].assert_eq(&export(&books(""), AccountingFormat::Quickbooks, false));
    expect![[r#"
        *Narration,*Date,Description,*AccountCode,*TaxRate,*Amount
        "Mill, Lane daily sales 0000-20261127",27/11/2026,cash,1000,No VAT,31.60
        "Mill, Lane daily sales 0000-20261127",27/11/2026,tax:State,2100,No VAT,-1.60
        "Mill, Lane daily sales 0000-20261127",27/11/2026,sales:=Toys,200,No VAT,-20.00
        "Mill, Lane daily sales 0000-20261127",27/11/2026,sales:Dairy,201,No VAT,-10.00
        "Mill, Lane late entries 0000-20261127-S",27/11/2026,cash,1000,No VAT,4.00
        "Mill, Lane late entries 0000-20261127-S",27/11/2026,cost-of-sales,5000,No VAT,2.50
        "Mill, Lane late entries 0000-20261127-S",27/11/2026,shrinkage,5100,No VAT,0.30
        "Mill, Lane late entries 0000-20261127-S",27/11/2026,inventory,1400,No VAT,-2.80
        "Mill, Lane late entries 0000-20261127-S",27/11/2026,sales:Dairy,201,No VAT,-4.00
        Mill, Lane has not closed 2026-11-28. Close the store's day, or pass --include-open."#]]
    .assert_eq(&export(&books(SETTINGS), AccountingFormat::Xero, false));
}

#[test]
fn a_copy_that_lacks_receipts_exports_no_supplement() {
    let mut behind = books("");
    behind.days[0].receipts = 0;
    behind.days[0].changes = AccountChanges::default();
    let kinds = entries(&behind, false, &mut Vec::new())
        .into_iter()
        .map(|entry| entry.kind);
    assert_eq!(Vec::from_iter(kinds), [GeneralLedgerKind::Closed]);
}

#[test]
fn an_entry_that_does_not_balance_is_not_exported() {
    let mut forged = books("");
    let one_sided = r#"[{ "account": "cash", "debit": 1 }]"#;
    forged.days[1].changes = serde_json::from_str(one_sided).unwrap();
    let all = entries(&forged, true, &mut Vec::new());
    let mut out = Vec::new();
    let error = write_entries(&mut out, &all, AccountingFormat::Journal).unwrap_err();
    assert!(
        error.to_string().contains("does not balance") && out.is_empty(),
        "{error}"
    );
}

#[test]
fn every_account_has_a_default_and_the_settings_accept_no_other() {
    let money = AccountClass::all().filter(|class| class.unit() == AccountUnit::Money);
    let mut classes = Vec::from_iter(money.map(AccountClass::name));
    let mut keys = catalog::DEFAULT_ACCOUNTS.map(|(key, ..)| key);
    classes.sort_unstable();
    keys.sort_unstable();
    assert_eq!(classes, keys);
    let misspelled = toml::from_str::<Settings>("[accounting.accounts]\nsale = { number = \"1\" }");
    assert!(
        misspelled
            .unwrap_err()
            .to_string()
            .contains("unknown account `sale`")
    );
}

#[test]
fn the_liabilities_of_a_chain_include_balances_in_transit() {
    let store = |byte, gift_cards, gift_cards_sent| hq::StoreLiabilities {
        store: StoreId([byte; 16]),
        name: format!("Store {byte}"),
        currency: Currency::USD,
        settings: books(SETTINGS).settings,
        owed: Liabilities {
            gift_cards,
            gift_cards_sent,
            store_credit: 700,
            deposits: 4_000,
            points: 250,
            ..Liabilities::default()
        },
    };
    let mut out = Vec::new();
    write_liabilities(
        &mut out,
        &[store(1, 0, 5_000), store(2, 3_000, -3_000)],
        true,
    )
    .unwrap();
    expect![[r#"
        store,store_name,currency,gift_cards,store_credit,deposits,bottle_deposits,points,points_value,total
        01010101010101010101010101010101,Store 1,USD,0.00,7.00,40.00,0.00,250,2.50,49.50
        02020202020202020202020202020202,Store 2,USD,30.00,7.00,40.00,0.00,250,2.50,79.50
        ,In transit,USD,20.00,0.00,0.00,0.00,0,0.00,20.00
        ,All stores,USD,50.00,14.00,80.00,0.00,500,5.00,149.00
    "#]].assert_eq(&String::from_utf8(out).unwrap());
}
