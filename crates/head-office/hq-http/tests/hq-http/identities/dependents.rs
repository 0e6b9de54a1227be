//! Changes an item that a kit contains, at every depth and whoever has created the kit.

use itertools::iproduct;

use super::*;

/// The fee 80, the can 81, and a six-pack of cans.
const PARTS: &str = "item_id,description,price,fee,kit\n80,Thing 5,0.10,yes,\n81,Thing 6,1.00,,\n82,Thing 7,5.00,,81 x 6";

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_change_to_a_component_is_reviewed_for_each_kit_that_contains_it() {
    let changes = [
        // The kit's linked item, the change, and what the kit then does.
        ("", "item_id,linked\n81,80", "is sold without Thing 5"),
        ("80~", "item_id,deposit\n81,0.10", "also adds Thing 5"),
        ("80~", "item_id,archived\n80,yes", "needs Thing 5"),
    ];

    for case @ ((linked, change, effect), part, is_stores) in
        iproduct!(changes, ["81~", "82~"], [false, true])
    {
        with_chain(1, async |run| {
            run.start_with("7,Thing 0,3.00,").await;
            run.publish(PARTS.to_owned()).await;
            run.sync_all().await;

            // The six-pack must not be the example.
            let kit =
                format!("item_id,description,price,linked,kit\n1,Thing 9,9.00,{linked},{part} x 2");
            if is_stores {
                run.shops[1].import(&kit, run.now_ms);
            } else {
                run.publish(kit).await;
            }
            run.sync_all().await;

            run.publish(change.to_owned()).await;
            let mut sentences = run.questions.split(". ");
            assert!(
                sentences.any(|it| it.contains("Thing 9") && it.contains(effect)),
                "{case:?}: {}",
                run.questions
            );

            run.publish("item_id,price\n81,1.05".to_owned()).await;
            assert!(!run.questions.contains("Thing 9"), "{case:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_kit_needs_the_item_that_its_component_was_merged_into() {
    with_chain(1, async |run| {
        let [barcode, _] = BARCODES;
        run.start_with(&format!("7,Thing 0,3.00,{barcode}")).await;
        let merged = run.shops[0].scan("7").unwrap().id;
        run.publish(format!(
            "item_id,description,price,gtin\n80,Thing 0,3.00,{barcode}"
        ))
        .await;
        run.sync_all().await;

        // Another register has saved the kit before it heard of the merge.
        let kit = "item_id,description,price,kit\n9,Thing 9,5.00,80~ x 2";
        run.shops[0].import(kit, run.now_ms);
        let mut kit = run.shops[0].scan("9").unwrap();
        kit.selling.kit[0].item = merged;
        run.shops[0].edit(Edit::new("owner", vec![Record::Item(kit)]), run.now_ms + 1);
        run.sync_all().await;

        run.publish("item_id,archived\n80,yes".to_owned()).await;
        assert!(run.questions.contains("needs Thing 0"), "{}", run.questions);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_terms_that_a_stores_kit_has_from_its_components_are_named_like_its_own() {
    // The model expects its own barcodes to be merged, which a kit and a plain item never are.
    let barcode = "036000291452";
    let own = format!(
        "item_id,description,price,gtin,age_min,deposit,kit\n\
         1,Thing 3 can,2.00,,21,0.10,\n2,Thing 0 pack,11.00,{barcode},,,1 x 6"
    );
    let chains = format!("item_id,description,price,gtin\n80,Thing 0 pack,11.00,{barcode}");

    for place in ["publication", "joining", "new store"] {
        with_chain(1, async |run| {
            run.shops[0].import(&own, run.now_ms);
            if place != "joining" {
                run.start_with("9,Thing 9,1.00,").await;
            }
            run.publish(chains.clone()).await;

            let said = match place {
                "publication" => run.questions.clone(),
                "joining" => {
                    run.now_ms += 1000;
                    run.review_of_joining().await
                }
                _ => {
                    run.sync_all().await;
                    let warnings = run.hq.review_new_store("", run.now_ms).await.unwrap();
                    warnings.iter().map(|it| it.0.to_string()).collect()
                }
            };
            assert!(said.contains("21+, +0.60"), "{place}: {said}");
        })
        .await;
    }
}
