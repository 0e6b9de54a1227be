//! Lets a store and head office recall and release the same goods in every order.

use itertools::Itertools;

use super::*;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Issuer {
    Store,
    HeadOffice,
}

fn is_recalled(shop: &Shop, lot: &str) -> bool {
    let store: &dyn Reference = &shop.view();
    let item = shop.scan("7").unwrap();
    store.recalls_of(&item).any(|it| it.covers_lot(Some(lot)))
}

impl Run {
    async fn recall(&mut self, issuer: Issuer, lots: &str) {
        let file = format!("item_id,recalled_lots,reason\n{},{lots},glass", BARCODES[0]);

        match issuer {
            Issuer::Store => {
                let mut plan = ImportPlan::default();
                let store = self.shops[0].view();
                Import::new(
                    file.as_bytes(),
                    None,
                    Currency::USD,
                    Box::new(str::to_owned),
                )
                .read_into(&mut plan, &store, usize::MAX);

                let writes = plan.writes.into_values().flatten().collect();
                let writes = RecordWrite::expand_recalls(writes, &store);
                self.shops[0].write(writes, self.now_ms);
            }
            Issuer::HeadOffice => _ = self.publish(file).await,
        }
        self.sync_all().await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn only_its_issuer_lifts_a_recall() {
    #[derive(Clone, Copy, Debug, PartialEq)]
    enum Step {
        Recall(Issuer),
        Lift(Issuer),
        Merge,
    }
    use Issuer::{HeadOffice, Store};
    use Step::{Lift, Merge, Recall};

    let steps = [
        Recall(Store),
        Recall(HeadOffice),
        Lift(Store),
        Lift(HeadOffice),
        Merge,
    ];
    let place = |order: &[Step], step| order.iter().position(|it| *it == step);
    let orders = steps.into_iter().permutations(steps.len()).filter(|order| {
        [Store, HeadOffice]
            .into_iter()
            .all(|it| place(order, Recall(it)) < place(order, Lift(it)))
    });

    for order in orders {
        with_chain(1, async |run| {
            run.start_with(&format!("7,Thing 0,3.00,{}", BARCODES[0]))
                .await;

            let mut recalled = Vec::new();
            for &step in &order {
                match step {
                    Recall(issuer) => {
                        run.recall(issuer, &format!("{issuer:?}")).await;
                        recalled.push(issuer);
                    }
                    Lift(issuer) => {
                        run.recall(issuer, "").await;
                        recalled.retain(|it| *it != issuer);
                    }
                    Merge => {
                        let row = format!("80,Thing 0,3.00,{}", BARCODES[0]);
                        run.publish(format!("item_id,description,price,gtin\n{row}"))
                            .await;
                        run.sync_all().await;
                    }
                }

                for issuer in [Store, HeadOffice] {
                    assert_eq!(
                        is_recalled(&run.shops[0], &format!("{issuer:?}")),
                        recalled.contains(&issuer),
                        "{issuer:?} after {step:?} in {order:?}"
                    );
                }
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn lifting_a_recall_names_the_lots_of_every_scope_that_it_releases() {
    with_chain(1, async |run| {
        run.start_with(&format!("7,Thing 0,3.00,{}", BARCODES[0]))
            .await;
        run.recall(Issuer::HeadOffice, "L1").await;

        let file = format!("item_id,recalled_lots,reason\n{},L2,mold", BARCODES[0]);
        let mut request = PublishRequest::of_files("Ada", rows(&file));
        request.scopes = vec![PublishScope::Store(run.shops[2].id())];
        run.submit(request).await.unwrap();

        run.recall(Issuer::HeadOffice, "").await;
        assert!(run.questions.contains("L1, L2"), "{}", run.questions);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_keeps_its_issuer_in_a_shipment() {
    use Issuer::{HeadOffice, Store};

    for issuers in [&[Store][..], &[HeadOffice], &[Store, HeadOffice]] {
        for is_for_all in [false, true] {
            with_chain(1, async |run| {
                let item = run
                    .start_with(&format!("7,Thing 0,3.00,{}", BARCODES[0]))
                    .await;
                if issuers.contains(&Store) {
                    run.recall(Store, "L1").await;
                }
                if issuers.contains(&HeadOffice) {
                    let file = format!("item_id,recalled_lots,reason\n{},L1,mold", item.id.0);
                    let mut request = PublishRequest::of_files("Ada", rows(&file));
                    if !is_for_all {
                        request.scopes = vec![PublishScope::Store(run.shops[0].id())];
                    }
                    run.submit(request).await.unwrap();
                }

                run.transfer(0, 1, item).await;
                run.sync_all().await;
                assert!(is_recalled(&run.shops[1], "L1"), "{issuers:?}");

                run.recall(HeadOffice, "").await;
                assert_eq!(
                    is_recalled(&run.shops[1], "L1"),
                    issuers.contains(&Store),
                    "{issuers:?}, {is_for_all}"
                );
            })
            .await;
        }
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_page_is_asked_about_its_recalls_like_a_file() {
    for (number, question) in [("7", "those stay on sale: Thing 0"), ("9", "match no item")] {
        with_chain(1, async |run| {
            run.start_with("7,Thing 0,3.00,").await;
            run.publish("item_id,description,price\n7,Thing 5,1.00".to_owned())
                .await;

            let recall = catalog::Recall {
                all_lots: true,
                ..catalog::Recall::lifted(number.into())
            };
            let mut request = PublishRequest::new("Ada", Vec::new());
            request.change.command = AdminCommand::Import(vec![RecordWrite::Recall(recall)]);
            run.submit(request).await.unwrap();

            assert!(run.questions.contains(question), "{}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_of_a_lot_names_a_store_that_does_not_ask_for_it() {
    for route in ["own items", "shipment", "adoption", "publication"] {
        for is_tracked in ["yes", "no"] {
            with_chain(1, async |run| {
                let file = |by_lot| {
                    format!(
                        "item_id,description,price,gtin,by_lot\n7,Thing 0,3.00,{},{by_lot}",
                        BARCODES[0]
                    )
                };
                run.shops[0].import(&file("yes"), run.now_ms);
                run.shops[1].import(&file(is_tracked), run.now_ms);
                run.start_with("9,Thing 9,1.00,").await;

                let item = run.shops[0].scan("7").unwrap();
                match route {
                    "shipment" => run.transfer(0, 1, item).await,
                    "adoption" => run.adopt(0, item).await,
                    "publication" => _ = run.publish(file("yes")).await,
                    _ => {}
                }
                run.sync_all().await;

                run.recall(Issuer::HeadOffice, "L1").await;
                let mut sold = run.shops.iter().filter_map(|it| it.scan(BARCODES[0]));
                assert_eq!(
                    run.questions.contains("is not tracked by lot"),
                    sold.any(|it| !it.selling.by_lot),
                    "{route}, {is_tracked}: {}",
                    run.questions
                );
            })
            .await;
        }
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_file_that_lifts_a_recall_and_repeats_a_lot_leaves_only_that_lot() {
    for case @ (issuer, kept) in [Issuer::Store, Issuer::HeadOffice]
        .into_iter()
        .cartesian_product(["L1", "L2", "L3"])
    {
        with_chain(1, async |run| {
            run.start_with(&format!("7,Thing 0,3.00,{}", BARCODES[0]))
                .await;
            run.recall(issuer, "L1").await;
            run.recall(issuer, "L2").await;

            run.recall(issuer, &format!(",\n{},{kept}", BARCODES[0]))
                .await;
            for lot in ["L1", "L2", "L3"] {
                assert_eq!(
                    is_recalled(&run.shops[0], lot),
                    lot == kept,
                    "{lot} in {case:?}"
                );
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_move_asks_about_a_recall_that_the_new_region_has_lifted() {
    with_chain(1, async |run| {
        run.start_with(&format!("7,Thing 0,3.00,{}", BARCODES[0]))
            .await;
        run.recall(Issuer::HeadOffice, "L1").await;

        let lift = format!("item_id,recalled_lots,reason\n{},,", BARCODES[0]);
        run.publish_locally("region", &lift).await;

        for (region, is_lifted) in [("West", true), ("East", false)] {
            let questions = run
                .hq
                .review_move(run.shops[0].id(), region, run.now_ms)
                .await
                .unwrap();
            let is_asked = questions.iter().any(|it| it.0.to_string().contains("L1"));
            assert_eq!(is_asked, is_lifted, "{region}");
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_names_a_stores_item_that_keeps_the_same_plu_code() {
    for named in ["80", "4062"] {
        with_chain(1, async |run| {
            let header = "item_id,description,price,plu,sold_by";
            run.shops[1].import(&format!("{header}\n7,Thing 4,0.95,4062,each"), run.now_ms);
            run.start_with("9,Thing 9,1.00,").await;

            let file = rows(&format!("{header}\n80,Thing 4,1.50,4062,lb"));
            run.hq
                .publish(PublishRequest::of_files("Ada", file), run.now_ms)
                .await
                .unwrap();
            run.sync_all().await;

            run.publish(format!("item_id,recalled_lots,reason\n{named},*,mold"))
                .await;
            assert!(
                run.questions.contains("stay on sale: Thing 4 (4062)"),
                "{named}: {}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_of_one_barcode_follows_goods_that_were_shipped_under_another() {
    with_chain(1, async |run| {
        let [recalled, shared] = BARCODES;
        let own = format!("item_id,description,price,gtin\n8,Thing 0,3.00,{shared}");
        run.shops[1].import(&own, run.now_ms);

        let item = run
            .start_with(&format!("7,Thing 0,3.00,{recalled};{shared}"))
            .await;
        run.transfer(0, 1, item).await;
        run.sync_all().await;

        for (lots, is_stopped) in [("*", true), ("", false)] {
            run.recall(Issuer::HeadOffice, lots).await;

            for shop in &run.shops[..2] {
                let store: &dyn Reference = &shop.view();
                let item = shop.scan(shared).unwrap();
                assert_eq!(store.recalls_of(&item).any(|it| it.all_lots), is_stopped);
            }
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_of_goods_without_a_barcode_follows_them_into_the_chains_item() {
    for case @ (is_by_id, thing) in [true, false].into_iter().cartesian_product([4, 5]) {
        with_chain(1, async |run| {
            let own = run.start_with("7,Thing 4,5.00,").await;
            let named = if is_by_id { &own.id.0 } else { "7" };
            run.publish(format!("item_id,recalled_lots,reason\n{named},*,glass"))
                .await;
            run.sync_all().await;

            let file = rows(&format!("item_id,description,price\n7,Thing {thing},5.00"));
            let request = PublishRequest::of_files("Ada", file);
            let preview = run.hq.publish(request, run.now_ms).await.unwrap().preview;
            run.sync_all().await;

            let is_stopped = is_recalled(&run.shops[1], "L1");
            if thing == 4 {
                assert!(is_stopped, "{case:?}");
            } else {
                let is_told = preview.questions.iter().any(|it| it.contains("(glass)"));
                assert_eq!(is_told, is_stopped, "{case:?}");
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_chains_item_that_replaces_recalled_goods_is_stopped_or_questioned() {
    for case @ (number, is_regional) in ["7", "80"].into_iter().cartesian_product([false, true]) {
        with_chain(1, async |run| {
            run.start_with("9,Thing 9,1.00,").await;
            let file =
                |number| format!("item_id,description,price,plu\n{number},Thing 4,5.00,4011");
            run.shops[0].import(&file("7"), run.now_ms);

            let actor = admin::Actor::unrestricted("Ada");
            for store in [0, 1].map(|it| run.shops[it].id()) {
                run.hq
                    .set_region(store, "West", &actor, run.now_ms)
                    .await
                    .unwrap();
            }
            run.sync_all().await;

            let own = run.shops[0].scan("4011").unwrap().id;
            let recall = rows(&format!("item_id,recalled_lots,reason\n{own},*,glass"));
            let mut request = PublishRequest::of_files("Ada", recall);
            if is_regional {
                request.scopes = vec![PublishScope::Region("West".to_owned())];
            }
            run.hq.publish(request, run.now_ms).await.unwrap();
            run.sync_all().await;

            let request = PublishRequest::of_files("Ada", rows(&file(number)));
            let preview = run.hq.publish(request, run.now_ms).await.unwrap().preview;
            run.sync_all().await;

            let is_stopped = |shop: &Shop| {
                let store: &dyn Reference = &shop.view();
                let item = shop.scan("4011").unwrap();
                store.recalls_of(&item).next().is_some()
            };
            let is_told = preview.questions.iter().any(|it| it.contains("(glass)"));

            assert!(is_stopped(&run.shops[0]), "{case:?}");
            assert!(is_stopped(&run.shops[1]) || is_told, "{case:?}");
            assert_eq!(is_stopped(&run.shops[2]), !is_regional, "{case:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_that_joins_is_told_which_of_its_items_a_recall_stops() {
    for named in ["1008", BARCODES[0]] {
        with_chain(1, async |run| {
            let file = format!(
                "item_id,description,price,gtin\n1008,Thing 0,3.00,{}",
                BARCODES[0]
            );
            run.shops[0].enroll(&run.hq, run.now_ms).await;
            run.publish(format!("item_id,recalled_lots,reason\n{named},*,glass"))
                .await;
            run.now_ms += 60_000;

            let shop = &mut run.shops[1];
            shop.import(&file, run.now_ms);
            shop.enroll(&run.hq, run.now_ms).await;

            let (_, first) = shop.next_publication(&run.hq, run.now_ms).await.unwrap();
            let review = lane::JoinReview::new(&first, &shop.view(), run.now_ms).unwrap();
            let told = review.differences().iter().join(" ");
            assert!(
                told.contains("1, namely Thing 0 (glass)"),
                "{named}: {told}"
            );
        })
        .await;
    }
}
