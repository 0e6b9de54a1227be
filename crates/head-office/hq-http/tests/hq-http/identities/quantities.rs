//! Publishes a quantity in each kind of file and to each kind of scope, and then lets other stores enter that scope.

use catalog::{FilePart, ImportKind};
use itertools::iproduct;

use super::*;

fn stock(shop: &Shop) -> Option<i64> {
    shop.view().stock_level(&"80".into()).unwrap()?.milli
}

fn file(kind: ImportKind, csv: &str) -> Vec<FilePart> {
    let mut parts = rows(csv);
    for part in &mut parts {
        if let FilePart::Row(row) = part {
            row.kind = kind;
        }
    }
    parts
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_quantity_reaches_at_most_the_one_store_that_it_was_published_to() {
    let kinds = [ImportKind::Items, ImportKind::Count];
    let scopes = ["chain", "region", "store"];

    for case @ (kind, scope, has_stock) in iproduct!(kinds, scopes, [false, true]) {
        with_chain(1, async |run| {
            let actor = admin::Actor::unrestricted("Ada");
            let [first, second] = [0, 1].map(|it| run.shops[it].id());
            run.start_with("9,Thing 9,1.00,").await;
            run.publish("item_id,description,price\n80,Thing 8,2.00".to_owned())
                .await;
            run.hq
                .set_region(first, "West", &actor, run.now_ms)
                .await
                .unwrap();
            run.sync_all().await;

            if has_stock {
                let item = ItemId::from("80");
                let count = Record::Stock {
                    item: item.clone(),
                    milli: Some(40_000),
                    cost: None,
                };
                run.shops[0].edit(Edit::new("owner", vec![count]), run.now_ms);

                let level = wire::HqStockLevel {
                    demand: Default::default(),
                    item,
                    unit: money::Unit::Each,
                    stock: model::StockValue {
                        milli: 40_000,
                        ..Default::default()
                    },
                    daily_milli: 0,
                };
                let report = HqStockRequest::Report(HqStockReport {
                    levels: vec![level],
                    ..HqStockReport::default()
                });
                run.hq
                    .handle_stock(first, report, run.now_ms)
                    .await
                    .unwrap();
                run.sync_all().await;
            }

            let csv = "item_id,description,price,cost,stock\n80,Thing 8,2.00,1.00,12";
            let mut request = PublishRequest::of_files("Ada", file(kind, csv));
            request.scopes = vec![match scope {
                "chain" => PublishScope::Chain,
                "region" => PublishScope::Region("West".to_owned()),
                _ => PublishScope::Store(first),
            }];
            let preview = run.hq.publish(request, run.now_ms).await.unwrap().preview;
            run.sync_all().await;

            run.hq
                .set_region(second, "West", &actor, run.now_ms)
                .await
                .unwrap();
            run.sync_all().await;

            let applies = scope != "chain" && (kind == ImportKind::Count || !has_stock);
            let expected = if applies {
                Some(12_000)
            } else {
                has_stock.then_some(40_000)
            };
            assert_eq!(
                run.shops.each_ref().map(stock),
                [expected, None, None],
                "{case:?}"
            );
            assert_eq!(preview.skipped.count == 0, applies, "{case:?}");

            let level = run.shops[0].view().stock_level(&"80".into()).unwrap();
            let has_cost = level.is_some_and(|it| it.stock.cost.is_some());
            assert_eq!(has_cost, kind == ImportKind::Items, "{case:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_scheduled_cost_waits_and_a_scheduled_quantity_is_left_out() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        run.publish("item_id,description,price\n80,Thing 8,2.00".to_owned())
            .await;

        let csv = "item_id,price,cost,stock\n80,2.10,1.00,12";
        let mut request = PublishRequest::of_files("Ada", file(ImportKind::Items, csv));
        request.scopes = vec![PublishScope::Store(run.shops[0].id())];
        request.change.starts = Some("2040-03-01T06:00".to_owned());
        let preview = run.hq.publish(request, run.now_ms).await.unwrap().preview;
        run.sync_all().await;

        assert!(preview.skipped.examples[0].contains("cannot be scheduled"));
        let store = run.shops[0].view();
        assert!(store.stock_level(&"80".into()).unwrap().is_none());

        let waiting = store.scheduled_change_sets().unwrap().into_iter();
        let mut changes =
            waiting.flat_map(|id| store.scheduled_change_set(&id).unwrap().unwrap().changes);
        assert!(changes.any(|it| matches!(it.record, Record::Stock { cost: Some(_), .. })));
    })
    .await;
}
