//! Repeats or adopts an item after a store has changed one of its fields.

use itertools::iproduct;

use super::*;

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_loses_no_value_of_its_own_without_a_question() {
    let [barcode, second] = BARCODES;
    let both = format!("{barcode};{second}");
    let edits = [
        ("department", "Alcohol", true),
        ("gtin", &*both, true),
        ("archived", "yes", true),
        ("floor", "2.50", true),
        ("description", "Thing 0 red", false),
    ];

    for case @ ((column, cell, is_asked), is_adopted) in iproduct!(edits, [false, true]) {
        with_chain(1, async |run| {
            let header = "item_id,description,price,gtin,department,archived,floor";
            let file = format!("{header}\n80,Thing 0,3.00,{barcode},Wine,no,2.00");
            run.start_with("9,Thing 9,1.00,").await;

            if is_adopted {
                run.shops[0].import(&file, run.now_ms);
                run.sync_all().await;

                let shipped = run.shops[0].scan("80").unwrap();
                run.transfer(0, 1, shipped).await;
            } else {
                run.publish(file.clone()).await;
            }
            run.sync_all().await;

            let item = run.shops[1].scan("80").unwrap();
            let edit = format!("item_id,{column}\n{},{cell}", item.id.0);
            run.shops[1].import(&edit, run.now_ms);
            run.sync_all().await;

            if is_adopted {
                run.adopt(0, item).await;
            } else {
                run.publish(file).await;
            }

            let expected = format!("its own “{column}”");
            assert_eq!(
                run.questions.contains(&expected),
                is_asked,
                "{case:?}: {}",
                run.questions
            );
        })
        .await;
    }
}
