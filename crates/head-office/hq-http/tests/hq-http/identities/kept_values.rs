//! Merges several items of a store into one of the chain's, in every order, and then withdraws the chain's.

use itertools::iproduct;

use super::*;

/// How the chain's item comes to have both barcodes.
#[derive(Clone, Copy, Debug)]
enum Route {
    AtOnce,
    OneByOne,
}

fn terms(shop: &Shop, label: &str) -> Option<(Option<u8>, Option<i64>, String)> {
    let item = shop.scan(label).filter(|it| !it.archived)?;
    Some((
        item.age_min,
        item.deposit.map(money::Money::minor),
        item.tax.0,
    ))
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn no_item_loses_a_term_or_a_barcode_by_being_merged_with_another() {
    let routes = [Route::AtOnce, Route::OneByOne];

    for case @ (route, strict) in iproduct!(routes, 0..2) {
        with_chain(0, async |run| {
            run.shops[0].import("tax_id,name,rate\nt2,Liquor,13", run.now_ms);
            for (place, barcode) in BARCODES.iter().enumerate() {
                let cells = if place == strict {
                    "t2,21,0.15"
                } else {
                    "standard,,"
                };
                let header = "item_id,description,price,gtin,tax,age_min,deposit";
                let row = format!("{header}\n{},Thing 0,30.00,{barcode},{cells}", place + 1);
                run.shops[0].import(&row, run.now_ms);
            }
            run.start_with("9,Thing 9,1.00,").await;

            let both = BARCODES.join(";");
            let create =
                |codes: &str| format!("item_id,description,price,gtin\n80,Thing 0,31.00,{codes}");
            let first = match route {
                Route::AtOnce => &both,
                Route::OneByOne => BARCODES[0],
            };
            let number = run.publish(create(first)).await;
            run.sync_all().await;
            run.publish(format!("item_id,gtin\n80,{both}")).await;
            run.sync_all().await;

            let expected = Some((Some(21), Some(15), "t2".to_owned()));
            let found = |run: &Run| BARCODES.map(|it| terms(&run.shops[0], it));
            assert_eq!(found(run), [expected.clone(), expected.clone()], "{case:?}");

            run.withdraw(number.unwrap()).await;
            run.sync_all().await;
            assert_eq!(
                found(run),
                [expected.clone(), expected],
                "{case:?}, withdrawn"
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn shipped_goods_never_replace_the_values_of_a_stores_own() {
    for is_adopted in [true, false] {
        with_chain(0, async |run| {
            let header = "item_id,description,price,gtin,deposit";
            let shipped = format!("{header}\n7,Thing 0,6.00,{},", BARCODES[0]);
            run.shops[1].import(&shipped, run.now_ms);
            run.shops[0].import(&format!("{header}\n7,Thing 0,9.00,,0.50"), run.now_ms);
            let own = run.start_with("9,Thing 9,1.00,").await;

            run.transfer(1, 0, run.shops[1].scan("7").unwrap()).await;
            run.sync_all().await;

            let number = if is_adopted {
                run.adopt(0, own).await;
                run.creations.pop()
            } else {
                run.publish("item_id,description,price\n7,Thing 0,8.00".to_owned())
                    .await
            };
            run.sync_all().await;
            let expected = Some((None, Some(50), "standard".to_owned()));
            assert_eq!(terms(&run.shops[0], "7"), expected);

            run.withdraw(number.unwrap()).await;
            run.sync_all().await;
            assert_eq!(terms(&run.shops[0], "7"), expected);
            assert_eq!(run.shops[0].scan("7").unwrap().price.minor(), 900);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_barcode_that_moves_between_two_items_of_one_store_is_not_called_a_merge() {
    with_chain(0, async |run| {
        let [tin, bottle] = BARCODES;
        let row =
            format!("item_id,description,price,gtin,age_min\n2,Thing 0 bottle,30.00,{bottle},21");
        run.shops[0].import(&row, run.now_ms);
        let item = run.start_with(&format!("1,Thing 0 tin,30.00,{tin}")).await;
        run.adopt(0, item.clone()).await;
        run.sync_all().await;

        let published = run
            .publish(format!("item_id,gtin\n{},{tin};{bottle}", item.id))
            .await;
        assert_eq!(published, None, "{}", run.questions);
        assert!(
            !run.questions.contains("keeps its own"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_never_lowers_an_age_that_the_store_has_given_the_chains_item() {
    for case @ (chains, merged, edited) in iproduct!(["", "18"], [18, 21], [19, 25]) {
        with_chain(0, async |run| {
            let [first, second] = BARCODES;
            let own = format!("item_id,description,price,gtin,age_min\n1,Thing 0,3.00,{first},\n2,Thing 0,3.00,{second},{merged}");
            run.shops[0].import(&own, run.now_ms);
            run.start_with("9,Thing 9,1.00,").await;

            run.publish(format!("item_id,description,price,gtin,age_min\n80,Thing 0,3.00,{first},{chains}")).await;
            run.sync_all().await;
            run.shops[0].import(&format!("item_id,age_min\n80,{edited}"), run.now_ms);
            run.sync_all().await;

            run.publish(format!("item_id,gtin\n80,{first};{second}")).await;
            run.sync_all().await;
            assert_eq!(run.shops[0].scan(second).unwrap().age_min, Some(edited.max(merged)), "{case:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_file_of_terms_ends_those_that_a_store_has_kept_and_a_catalog_does_not() {
    let files = [
        ("item_id,tax,deposit,age_min\n80,standard,0,", true),
        (
            "item_id,description,price,tax,deposit,age_min\n80,Thing 0,31.00,standard,,",
            false,
        ),
    ];

    for (file, is_ended) in files {
        with_chain(0, async |run| {
            let barcode = BARCODES[0];
            run.shops[0].import("tax_id,name,rate\nt2,Liquor,13", run.now_ms);
            let own = format!("item_id,description,price,gtin,tax,age_min,deposit\n1,Thing 0,30.00,{barcode},t2,21,0.15");
            run.shops[0].import(&own, run.now_ms);
            run.start_with("9,Thing 9,1.00,").await;

            run.publish(format!("item_id,description,price,gtin\n80,Thing 0,31.00,{barcode}")).await;
            run.sync_all().await;
            run.publish(file.to_owned()).await;
            run.sync_all().await;

            let expected = if is_ended {
                (None, None, "standard".to_owned())
            } else {
                (Some(21), Some(15), "t2".to_owned())
            };
            let (age, deposit, tax) = terms(&run.shops[0], barcode).unwrap();
            assert_eq!((age, deposit.filter(|it| *it > 0), tax), expected, "{file}");
            assert_eq!(run.questions.contains("21+"), is_ended, "{file}: {}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn withdrawing_an_item_names_the_later_terms_that_a_store_loses() {
    for is_adopted in [false, true] {
        with_chain(0, async |run| {
            let barcode = BARCODES[0];
            let item = run.start_with(&format!("1,Thing 0,5.00,{barcode}")).await;

            let number = if is_adopted {
                run.adopt(0, item).await;
                run.creations.pop()
            } else {
                run.publish(format!(
                    "item_id,description,price,gtin\n80,Thing 0,5.00,{barcode}"
                ))
                .await
            };
            run.sync_all().await;

            let id = run.shops[0].scan(barcode).unwrap().id.exact_code();
            run.publish(format!("item_id,age_min\n{id},18")).await;
            run.sync_all().await;

            let actor = admin::Actor::unrestricted("Ada");
            let asked = run
                .hq
                .withdraw(number.unwrap(), &actor, false, run.now_ms)
                .await;
            let asked = asked.err().unwrap().to_string();

            run.withdraw(number.unwrap()).await;
            run.sync_all().await;
            let is_lost = terms(&run.shops[0], barcode).unwrap().0.is_none();
            assert_eq!(
                asked.contains("minimum age"),
                is_lost,
                "{is_adopted}: {asked}"
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn withdrawing_a_merge_of_two_items_names_the_price_that_they_will_share() {
    for prices in [["1.00", "3.00"], ["3.00", "1.00"]] {
        with_chain(0, async |run| {
            let header = "item_id,description,price,gtin";
            for ((number, price), barcode) in [1, 2].into_iter().zip(prices).zip(BARCODES) {
                run.shops[0].import(
                    &format!("{header}\n{number},Thing 0,{price},{barcode}"),
                    run.now_ms,
                );
            }
            run.start_with("9,Thing 9,1.00,").await;

            let both = BARCODES.join(";");
            let number = run
                .publish(format!("{header}\n80,Thing 0,2.00,{both}"))
                .await
                .unwrap();
            run.sync_all().await;

            let actor = admin::Actor::unrestricted("Ada");
            let asked = run.hq.withdraw(number, &actor, false, run.now_ms).await;
            let asked = asked.err().unwrap().to_string();

            run.withdraw(number).await;
            run.sync_all().await;
            for barcode in BARCODES {
                let price = run.shops[0].scan(barcode).unwrap().price;
                assert!(
                    asked.contains(&format!("from 2.00 to {price}")),
                    "{price}: {asked}"
                );
            }
        })
        .await;
    }
}
