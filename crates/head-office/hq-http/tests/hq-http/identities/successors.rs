//! Gives the barcode of one of the chain's items to a new one, by every route and whoever has set the old one's terms.

use itertools::iproduct;

use super::*;

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_barcode_that_passes_on_names_the_terms_that_it_loses() {
    let terms = [("age_min", "18", "18+"), ("deposit", "0.05", "+0.05")];
    let authors = [
        "merged item",
        "store",
        "head office",
        "head office for the store",
    ];
    let routes = [
        &[][..],
        &["item_id,archived\n80,yes"],
        &["item_id,archived\n80,yes", "item_id,gtin\n80,"],
    ];

    for case @ ((column, cell, shown), author, earlier) in iproduct!(terms, authors, routes) {
        with_chain(1, async |run| {
            let row = |number| {
                format!(
                    "item_id,description,price,gtin\n{number},Thing 0,3.00,{}",
                    BARCODES[0]
                )
            };
            let term = |number| format!("item_id,{column}\n{number},{cell}");

            if author == "merged item" {
                run.shops[1].import(&row(7), run.now_ms);
                run.shops[1].import(&term(7), run.now_ms + 1);
            }
            run.start_with("9,Thing 9,1.00,").await;
            run.publish(row(80)).await;
            run.sync_all().await;

            match author {
                "store" => run.shops[1].import(&term(80), run.now_ms),
                "head office" => _ = run.publish(term(80)).await,
                "head office for the store" => {
                    let mut request = PublishRequest::of_files("Ada", rows(&term(80)));
                    request.scopes = vec![PublishScope::Store(run.shops[1].id())];
                    run.submit(request).await.unwrap();
                }
                _ => {}
            }
            run.sync_all().await;

            for file in earlier {
                run.publish((*file).to_owned()).await;
            }
            run.publish(row(81)).await;

            for expected in ["stay with the old item", &format!("{shown} to Sales tax")] {
                assert!(
                    run.questions.contains(expected),
                    "{case:?}: {}",
                    run.questions
                );
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_of_an_archived_item_says_that_it_misses_a_successor() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        run.publish("item_id,description,price\n80,Thing 0,3.00".to_owned())
            .await;

        for archived in ["no", "yes"] {
            run.publish(format!("item_id,archived\n80,{archived}"))
                .await;
            run.publish(format!("item_id,recalled_lots,reason\n80,*,{archived}"))
                .await;
            assert_eq!(
                run.questions.contains("Thing 0 is archived"),
                archived == "yes"
            );
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_barcode_that_sells_a_chains_item_in_one_store_is_not_taken_silently() {
    let origins = [
        "published to the store",
        "added by the store",
        "left with a merged item",
    ];

    for case @ (origin, is_new) in iproduct!(origins, [true, false]) {
        with_chain(1, async |run| {
            let [barcode, first] = BARCODES;
            let row = |number, codes: &str| {
                format!("item_id,description,price,gtin,age_min\n{number},Thing 0,3.00,{codes},21")
            };
            let both = format!("{first};{barcode}");

            run.start_with("9,Thing 9,1.00,").await;
            match origin {
                "published to the store" => {
                    let mut request = PublishRequest::of_files("Ada", rows(&row(80, barcode)));
                    request.scopes = vec![PublishScope::Store(run.shops[1].id())];
                    run.submit(request).await.unwrap();
                }
                "added by the store" => {
                    run.publish(row(80, first)).await;
                    run.sync_all().await;
                    run.shops[1].import(&format!("item_id,gtin\n80,{both}"), run.now_ms);
                }
                _ => {
                    run.shops[1].import(&row(7, &both), run.now_ms);
                    run.sync_all().await;
                    run.publish(row(80, first)).await;
                }
            }
            run.sync_all().await;

            let mut file = format!("item_id,description,price,gtin\n81,Thing 1,1.00,{barcode}");
            if !is_new {
                run.publish("item_id,description,price\n81,Thing 1,1.00".to_owned())
                    .await;
                file = format!("item_id,gtin\n81,{barcode}");
            }

            let mut request = PublishRequest::of_files("Ada", rows(&file));
            request.dry_run = true;
            let preview = run.hq.publish(request, run.now_ms).await.unwrap().preview;

            let asked = preview.questions.join(" ");
            for expected in ["stay with the old item", "21+ to Sales tax"] {
                assert!(asked.contains(expected), "{case:?}: {asked}");
            }
        })
        .await;
    }
}
