//! Names an item by a number that one store also uses for its own goods, in a file for each kind of scope.

use itertools::iproduct;

use super::*;

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_row_reaches_the_chains_item_or_says_that_its_number_is_shared() {
    let origins = ["head office", "adoption", "shipment"];
    let scopes = ["chain", "large region", "small region", "store"];
    let files = [
        "item_id,price\n3001,1.10",
        "item_id,recalled_lots,reason\n3001,*,glass",
    ];

    let mut failures = Vec::new();
    for case @ (origin, scope, file) in iproduct!(origins, scopes, files) {
        with_chain(1, async |run| {
            let row = |thing: usize| format!("3001,Thing {thing},1.00,{}", BARCODES[thing]);
            let header = "item_id,description,price,gtin";
            run.shops[1].import(&format!("{header}\n{}", row(1)), run.now_ms);

            if origin == "head office" {
                run.start_with("9,Thing 9,1.00,").await;
                run.publish(format!("{header}\n{}", row(0))).await;
            } else {
                let item = run.start_with(&row(0)).await;
                if origin == "adoption" {
                    run.adopt(0, item).await;
                } else {
                    run.transfer(0, 1, item).await;
                }
            }

            let members = if scope == "large region" { 1..3 } else { 1..2 };
            for store in Vec::from_iter(run.shops[members].iter().map(Shop::id)) {
                let actor = admin::Actor::unrestricted("Ada");
                let moved = run.hq.set_region(store, "West", &actor, run.now_ms);
                moved.await.unwrap();
            }
            run.sync_all().await;

            let mut request = PublishRequest::of_files("Ada", rows(file));
            request.scopes = vec![match scope {
                "chain" => PublishScope::Chain,
                "store" => PublishScope::Store(run.shops[1].id()),
                _ => PublishScope::Region("West".to_owned()),
            }];
            let preview = run
                .hq
                .publish(request, run.now_ms)
                .await
                .map(|it| it.preview);
            run.sync_all().await;

            let is_changed = BARCODES.map(|barcode| {
                let store: &dyn Reference = &run.shops[1].view();
                let item = run.shops[1].scan(barcode).unwrap();
                item.price.minor() != 100 || store.recalls_of(&item).next().is_some()
            });
            let is_told = match &preview {
                Ok(it) => !it.questions.is_empty() || !it.skipped.examples.is_empty(),
                Err(_) => true,
            };
            if !is_told && is_changed != [true, false] {
                failures.push(format!("{case:?}: {is_changed:?}"));
            }
        })
        .await;
    }
    assert_eq!(failures, [""; 0]);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_reference_to_a_shared_number_says_which_item_it_means() {
    use catalog::FilePart::{Promotions, Settings};

    let promotion =
        "schema = 1\n[[promotion]]\nid = 'p'\nname = 'P'\nitems = ['3001']\npercent_off = 10";
    let ban = "[[not_sold]]\ngoods = { items = ['3001'] }";
    let files = [
        vec![Promotions(promotion.to_owned())],
        vec![Settings(ban.to_owned())],
        rows("item_id,description,price,linked\n50,Thing 5,1.00,3001"),
    ];

    for case @ (is_adopted, is_promoted, file) in iproduct!([false, true], [false, true], &files) {
        with_chain(1, async |run| {
            let row = |thing: usize| format!("3001,Thing {thing},1.00,{}", BARCODES[thing]);
            let header = "item_id,description,price,gtin";
            run.shops[1].import(&format!("{header}\n{}", row(1)), run.now_ms);

            if is_adopted {
                let item = run.start_with(&row(0)).await;
                run.adopt(0, item).await;
            } else {
                run.start_with("9,Thing 9,1.00,").await;
                run.publish(format!("{header}\n{}", row(0))).await;
            }
            if is_promoted {
                let chains = Promotions(promotion.replace("'p'", "'chain'"));
                run.submit(PublishRequest::of_files("Ada", vec![chains]))
                    .await
                    .unwrap();
            }
            run.sync_all().await;

            for (place, is_shared) in [(1, true), (2, false)] {
                let mut request = PublishRequest::of_files("Ada", file.clone());
                request.scopes = vec![PublishScope::Store(run.shops[place].id())];
                run.submit(request).await.unwrap();

                let is_asked = run.questions.contains("two items have the number 3001");
                assert_eq!(is_asked, is_shared, "{case:?}: {}", run.questions);
            }
        })
        .await;
    }
}
