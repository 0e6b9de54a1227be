//! Gives the barcode of one of the chain's items to a new one, by every route and whoever has set the old one's terms.

use itertools::iproduct;

use super::*;

#[tokio::test]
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
