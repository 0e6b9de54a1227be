//! Tests of what the printer prints.

use super::harness::{SALE, TestCheckout, as_cashier, as_manager};

impl TestCheckout {
    /// Runs a script, and returns what it has printed.
    fn print(&mut self, script: &str) -> String {
        let printer = self.lane().store().printer;
        printer.paper.lock().clear();

        self.run_script(script);
        printer
            .paper
            .lock()
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ")
    }
}

#[test]
fn a_payment_on_account_shows_the_balance_and_no_tax() {
    let mut checkout =
        as_manager("@printer @account <F5> eva <Enter> 20*{10001} <Enter> !Account <Ctrl+Enter>");

    let paper = checkout.print("<F5> eva <Enter> !PayAccount 20.00 <Ctrl+Enter> <Shift+F12>");
    assert!(
        paper.contains("Account balance 37.06") && !paper.contains("0%"),
        "{paper}"
    );
}

#[test]
fn a_gift_card_is_listed_under_no_tax() {
    let paper = as_cashier("@printer @gift-cards")
        .print("20160 <Enter> G-100001 <Enter> <Ctrl+Enter> <Shift+F12>");
    assert!(paper.contains("25.00") && !paper.contains("0%"), "{paper}");
}

#[test]
fn a_spent_store_credit_shows_what_is_left() {
    let mut checkout = as_manager("@printer {10010} <Enter> <Shift+F12> !LastReceipt <F8> <Enter>");
    checkout.then("!StoreCredit <Ctrl+Enter>", "receipt 1-000002");
    let receipt = checkout.lane().register().last_receipt.unwrap();
    let model::Tender::StoreCredit { number, .. } = &receipt.tenders[0] else {
        panic!("{:?}", receipt.tenders);
    };

    let paper = checkout.print(&format!(
        "{{10001}} <Enter> {} <Enter> <Ctrl+Enter>",
        number.expose()
    ));
    assert!(paper.contains("credit left 6.34"), "{paper}");
}

#[test]
fn an_approved_percentage_stays_with_the_items_that_the_approver_saw() {
    let discount = "<F6> [scope=sale] [10%] [submit] 201 <Enter> 2222 <Enter>";
    for (more, has_percentage) in [("", true), ("{10011} <Enter>", true), ("3 <F3>", false)] {
        let mut checkout = as_cashier(SALE).after(&format!("@printer {discount} {more}"));
        assert_eq!(
            checkout.model.sale.outgrown_approval.is_some(),
            !more.is_empty(),
            "{more}"
        );

        let later = checkout.model.totals().unwrap().lines.iter().skip(2);
        assert!(
            later
                .flat_map(|line| &line.promotions)
                .all(|part| part.amount.is_zero()),
            "{more}"
        );

        let paper = checkout.print("<Shift+F12>");
        assert_eq!(paper.contains("10%"), has_percentage, "{paper}");
        assert!(paper.contains("1.18"), "{paper}");
    }
}

#[test]
fn the_stores_z_report_names_who_closed_the_day() {
    let close = "!EndOfDay [continue] [review] [commit] [close-day] [continue] [close-store]";
    let paper = as_manager("@printer {10001} <Enter> <Shift+F12>").print(close);
    assert!(paper.contains("closed by Mia Novak"), "{paper}");
}
