//! Tests of rows and of products with variants.

use ui::message::Message;

use super::harness::{TestCheckout, as_supervisor};

const BREAD_MILK_BREAD: &str = "2*{10001} <Enter> {10002} <Enter> {10001} <Enter>";
pub const VOID_RETURNED_ROW: &str = "{10001} <Enter> {10001} <Enter> <Shift+F12> 1-000001 <F8> <F8> \
    {10001} <Enter> {10001} <Enter> <Enter> <F4>";

#[test]
fn an_action_applies_to_the_whole_row() {
    for (action, row, due) in [
        ("10% <F6> <Ctrl+Enter>", "> 3 Whole", 753),
        ("2.00 <F6> <Ctrl+Enter>", "> 3 Whole", 600),
        ("2 <F3>", "> 2 Whole", 558),
        ("<F4>", "!Whole wheat bread 500 g\ndue", 0),
        ("<F4> <Ctrl+Z>", "> 3 Whole", 837),
    ] {
        let checkout = as_supervisor(BREAD_MILK_BREAD).after(action);
        checkout.assert_texts(&[row, "1 Milk"]);

        let rows = checkout.model.rows();
        let amounts = rows.iter().map(|row| row.amount().minor());
        assert_eq!(amounts.sum::<i64>(), due + 109, "{action}");
    }
}

#[test]
fn a_row_of_a_receipt_is_returned_unit_by_unit() {
    let mut checkout = as_supervisor(BREAD_MILK_BREAD).after("<Shift+F12> 1-000001 <F8>");
    checkout.check_texts("1 <Enter> 1 <Enter> 1 <Enter>", &["> 3 Whole", "!1 Milk"]);
    assert!(checkout.after("1 <Enter>").model.lines().is_empty());

    let checkout = as_supervisor(VOID_RETURNED_ROW);
    checkout.assert_received("void-row", 1);
    checkout.assert_lines(0);
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_receipt_prints_the_rows_of_the_screen() {
    let steps = [
        "{10005} <Enter>",
        "2*{10005} <Enter>",
        "4225 <Enter>",
        "5% <F6> <Ctrl+Enter>",
    ];
    for history in 0..64 {
        let script = [history / 16, history / 4 % 4, history % 4].map(|step| steps[step]);
        let mut checkout = as_supervisor(&format!("4225 <Enter> {}", script.join(" ")));
        let mut shown = checkout.model.sale.clone();
        shown.rows.sort_by_key(|row| row.line.number);

        checkout.run_script("<Shift+F12>");
        let receipt = checkout.model.current_receipt().expect("a paid sale");
        assert_eq!(receipt.rows(), shown, "{script:?}");

        let text = checkout.model.receipt_text(receipt);
        let items = text.lines().skip_while(|line| !line.starts_with("--"));
        let items = items.skip(1).take_while(|line| !line.starts_with("--"));
        let printed = items.filter(|line| !line.starts_with(' ')).count();
        assert_eq!(printed, shown.rows.len() + shown.offers.len(), "{text}");
    }
}

fn listed(checkout: &TestCheckout) -> Vec<&str> {
    let list = checkout.model.list().expect("an open list");
    list.rows.iter().map(|row| row.title.as_str()).collect()
}

#[test]
fn a_product_is_one_tile_and_then_a_grid_of_colors_and_ordered_sizes() {
    for sizes in [
        "XXS XS S M L XL 2XL XXXL",
        "Small Medium Large X-Large",
        "8 8.5 9½ 10 10.5",
        "W30/L34 W32/L30 W32/L32",
    ] {
        let sizes = Vec::from_iter(sizes.split(' '));
        let mut imported = sizes.clone();
        imported.sort_unstable();
        imported.rotate_left(1);
        let mut checkout = as_supervisor("");
        checkout.set(|it| it.save_items(crate::support::market::cardigan(&imported)));
        checkout.run_script("@later");

        let tiles = checkout.tiles().into_iter();
        let tiles = Vec::from_iter(tiles.filter(|it| it.description.contains("Cardigan")));
        assert_eq!(tiles.len(), 1);
        checkout.dispatch(Message::Sell(tiles[0].code.clone()));
        checkout.assert_shows(&format!("Navy, Heather Gray by {}\n", sizes.join(", ")));

        checkout.dispatch(Message::Pick(sizes.len()));
        let line = checkout.model.current_line().expect("a sold variant");
        assert_eq!(line.product_name(), "Merino Wool Shawl Collar Cardigan");
        assert_eq!(line.detail.variant, format!("Heather Gray, {}", sizes[0]));
    }
}

#[test]
fn a_search_lists_a_product_once_unless_it_names_an_option() {
    let mut checkout = as_supervisor("@cardigan 2*cardigan");
    assert_eq!(listed(&checkout).len(), 1);
    checkout.then("<Enter>", "Navy, Heather Gray by M, L");
    checkout.then("1 <Enter>", "2 Merino Wool Shawl Collar Cardigan, Navy, M");

    assert_eq!(listed(&checkout.after("cardigan~navy")).len(), 2);
}
