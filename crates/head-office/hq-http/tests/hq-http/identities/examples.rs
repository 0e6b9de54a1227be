//! Replays single cases with the model's stores and head office.

use std::assert_matches;

use super::*;

const HEADER: &str = "item_id,description,price,gtin";

impl Run {
    /// Lets a store create an item, enrolls all stores, and returns the item.
    pub(super) async fn start_with(&mut self, row: &str) -> Item {
        self.shops[0].import(&format!("{HEADER}\n{row}"), self.now_ms);
        for shop in &mut self.shops {
            shop.enroll(&self.hq, self.now_ms).await;
        }
        self.sync_all().await;
        self.shops[0].items().remove(0)
    }

    pub(super) async fn sync_all(&mut self) {
        self.now_ms += 60_000;
        for shop in &mut self.shops {
            shop.sync(&self.hq, self.now_ms).await;
        }
        self.now_ms += 60_000;
    }

    pub(super) async fn submit_form(&mut self, command: AdminCommand) {
        let mut request = PublishRequest::new("Ada", Vec::new());
        request.change.command = command;
        request.is_form = true;

        self.submit(request).await.unwrap();
    }

    /// Returns what the first store is told before it joins.
    pub(super) async fn review_of_joining(&self) -> String {
        let shop = &self.shops[0];
        let profile = store_profile(shop.id(), &[SIGNING_LANE]);
        self.hq
            .enroll_directly("Shop", "", profile, self.now_ms)
            .await
            .unwrap();

        let (_, first) = shop.next_publication(&self.hq, self.now_ms).await.unwrap();
        let review = lane::JoinReview::new(&first, &shop.view(), self.now_ms).unwrap();
        review
            .differences()
            .iter()
            .map(ToString::to_string)
            .collect()
    }

    /// Returns what head office is told when it adds a store an hour from now.
    pub(super) async fn review_of_new_store(&self) -> String {
        let later_ms = self.now_ms + 3_600_000;
        let warnings = self.hq.review_new_store("", later_ms).await.unwrap();
        warnings.iter().map(|it| it.0.to_string()).collect()
    }

    fn price_in(&self, shop: usize, label: &str) -> Option<i64> {
        let item = self.shops[shop].scan(label)?;
        (!item.archived).then_some(item.price.minor())
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn goods_from_another_store_stay_on_sale_when_their_adoption_is_withdrawn() {
    with_chain(0, async |run| {
        let item = run.start_with("7,Thing 5,1.00,").await;
        run.transfer(0, 1, item.clone()).await;
        run.adopt(0, item.clone()).await;
        run.publish("item_id,price\n7,1.20".to_owned())
            .await
            .expect("the number means the adopted item");
        run.sync_all().await;
        assert_eq!(
            [0, 1, 2].map(|shop| run.price_in(shop, "7")),
            [Some(120); 3]
        );

        run.withdraw(run.creations[0]).await;
        run.sync_all().await;
        assert_eq!(
            [0, 1, 2].map(|shop| run.price_in(shop, "7")),
            [Some(100), Some(100), None]
        );

        run.transfer(0, 2, item).await;
        run.sync_all().await;
        assert_eq!(run.price_in(2, "7"), Some(100));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn goods_that_a_store_sells_on_after_a_withdrawal_stay_known_to_the_chain() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,1.00,").await;
        let number = run
            .publish(format!("{HEADER}\n7,Thing 5,2.00,{}", BARCODES[0]))
            .await;
        assert!(
            run.questions.contains("same number and name"),
            "{}",
            run.questions
        );
        run.sync_all().await;
        let listed = async |run: &Run| {
            run.hq
                .added_records(PublishScope::Chain, RecordSection::Items, "", 9)
                .await
                .unwrap()
                .len()
        };
        assert_eq!(listed(run).await, 0);

        run.withdraw(number.unwrap()).await;
        run.sync_all().await;
        assert_eq!(listed(run).await, 1);

        run.transfer(0, 1, run.shops[0].scan("7").unwrap()).await;
        run.sync_all().await;
        assert_eq!(
            [0, 1, 2].map(|shop| run.price_in(shop, "7")),
            [Some(100), Some(100), None]
        );

        run.publish(format!("{HEADER}\n7,Socks,1.10,")).await;
        assert!(
            run.questions
                .contains("7 is Thing 5 there, and would become Socks"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn stores_see_each_others_stock_of_their_own_copies() {
    with_chain(0, async |run| {
        run.shops[1].import(
            &format!("{HEADER}\n8,Thing 0,1.00,{}", BARCODES[0]),
            run.now_ms,
        );
        run.shops[2].import(&format!("{HEADER}\n7,Thing 6,1.00,"), run.now_ms);
        let item = run
            .start_with(&format!("7,Thing 0,1.00,{}", BARCODES[0]))
            .await;

        for shop in &run.shops {
            let level = wire::HqStockLevel {
                demand: Default::default(),
                item: shop.items().remove(0).id,
                unit: money::Unit::Each,
                stock: model::StockValue {
                    milli: 4000,
                    ..Default::default()
                },
                daily_milli: 0,
            };
            let report = HqStockRequest::Report(HqStockReport {
                levels: vec![level],
                ..HqStockReport::default()
            });
            run.hq
                .handle_stock(shop.id(), report, run.now_ms)
                .await
                .unwrap();
        }

        let found = run
            .hq
            .handle_stock(
                run.shops[0].id(),
                HqStockRequest::LookUp(item.id),
                run.now_ms,
            )
            .await;
        let levels = found
            .unwrap()
            .levels
            .into_iter()
            .map(|it| (it.store, it.milli));
        assert_eq!(Vec::from_iter(levels), [(run.shops[1].id(), 4000)]);

        let by_number = async |number: &str| {
            run.hq
                .stock_of_item(number.to_owned(), None, (None, 9), run.now_ms)
                .await
        };
        assert!(by_number("8").await.is_ok());
        let refusal = by_number("7").await.err().unwrap().to_string();
        assert!(refusal.contains("for different items"), "{refusal}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_keeps_its_promotion_when_the_chain_has_another_with_that_id() {
    with_chain(0, async |run| {
        let offer = |name| {
            Record::promotions(&format!(
                "[[promotion]]\nid = '1'\nname = '{name}'\ntotal_percent_off = 5"
            ))
            .unwrap()
        };
        run.shops[0].edit(Edit::new("owner", offer("Ours")), run.now_ms);
        run.submit(PublishRequest::new("Ada", offer("Theirs")))
            .await;
        run.now_ms += 1000;

        run.start_with("7,Thing 5,1.00,").await;

        let running = run.shops[0].view().promotion_records().unwrap();
        assert_eq!(
            Vec::from_iter(running.iter().map(|it| it.name())),
            ["Theirs", "Ours"]
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_employee_is_adopted_only_as_the_store_has_seen_them_since_a_theft() {
    with_chain(0, async |run| {
        run.shops[0].import("employee_id,name,role,pin\n9,Bea,manager,7319", run.now_ms);
        run.start_with("7,Thing 5,1.00,").await;
        let store = run.shops[0].id();
        let key = (
            RecordSection::Employees,
            store.tag().id::<catalog::EmployeeId>("9").0,
        );
        assert!(
            run.hq
                .adoption(store, key.clone(), PublishScope::Chain, run.now_ms)
                .await
                .is_ok()
        );

        let actor = admin::Actor::unrestricted("Ada");
        run.hq
            .revoke(
                &actor,
                store,
                Some(run.shops[0].journal.lane(0)),
                run.now_ms,
            )
            .await
            .unwrap();

        let refusal = run
            .hq
            .adoption(store, key, PublishScope::Chain, run.now_ms)
            .await
            .unwrap_err();
        assert!(refusal.to_string().contains("set a new PIN"), "{refusal}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_staff_file_changes_the_person_whom_it_names() {
    with_chain(0, async |run| {
        let staff = |rows: &str| format!("employee_id,name,role,pin\n{rows}");
        run.shops[0].import(
            &staff("1,Bea,manager,7319\n7,Gus,supervisor,8264"),
            run.now_ms,
        );
        run.start_with("7,Thing 5,1.00,").await;
        run.publish(staff("1,Flo,cashier,5283")).await;
        let store = run.shops[0].id();
        let gus = (
            RecordSection::Employees,
            store.tag().id::<catalog::EmployeeId>("7").0,
        );

        let mut doubled = PublishRequest::of_files("Ada", rows(&staff("7,Gus,cashier,8264")));
        doubled.change.is_confirmed = false;
        assert_matches!(
            run.hq.publish(doubled, run.now_ms).await,
            Err(hq::HqError::Question(_))
        );

        let misdirected = PublishRequest::of_files("Ada", rows("employee_id,name,left\n1,Bea,yes"));
        let refusal = run.hq.publish(misdirected, run.now_ms).await.unwrap_err();
        assert!(
            refusal.to_string().contains("1 is Flo in the chain"),
            "{refusal}"
        );

        let mut adoption = PublishRequest::new("Ada", Vec::new());
        adoption.change.command = AdminCommand::Import(
            run.hq
                .adoption(store, gus, PublishScope::Chain, run.now_ms)
                .await
                .unwrap(),
        );
        run.submit(adoption).await;
        run.publish("employee_id,name,role\n7,Gus,cashier".to_owned())
            .await;

        for (row, skipped) in [("1,Bea,manager", 0), ("1,Somebody,manager", 1)] {
            let mut request =
                PublishRequest::of_files("Ada", rows(&format!("employee_id,name,role\n{row}")));
            request.scopes = vec![PublishScope::Store(store)];
            assert_eq!(
                run.hq
                    .publish(request, run.now_ms)
                    .await
                    .unwrap()
                    .preview
                    .skipped
                    .count,
                skipped,
                "{row}"
            );
        }
        run.sync_all().await;
        run.shops[1].import(&staff("1,Max,manager,6042"), run.now_ms);

        let roles = |shop: &Shop| {
            Vec::from_iter(
                shop.view()
                    .employees()
                    .unwrap()
                    .iter()
                    .map(|it| format!("{} {}", it.name, it.role)),
            )
        };
        assert_eq!(
            roles(&run.shops[0]),
            ["Flo cashier", "Bea manager", "Gus cashier"]
        );
        assert_eq!(
            roles(&run.shops[1]),
            ["Flo cashier", "Max manager", "Gus cashier"]
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_by_a_mistyped_barcode_can_be_taken_back() {
    with_chain(0, async |run| {
        let item = run
            .start_with(&format!("7,Thing 0,1.00,{}", BARCODES[0]))
            .await;
        run.publish(format!("{HEADER}\n9,Thing 1,45.00,{}", BARCODES[0]))
            .await;
        assert!(
            run.questions
                .contains("Thing 0 (1.00) becomes Thing 1 (45.00)"),
            "{}",
            run.questions
        );
        run.sync_all().await;

        run.publish(format!("item_id,gtin\n9,{}", BARCODES[1]))
            .await;
        assert!(
            run.questions.contains("restore Thing 0"),
            "{}",
            run.questions
        );
        run.sync_all().await;

        let restored = vec![
            catalog::ItemValue::Archived(false),
            catalog::ItemValue::Codes(item.codes),
        ];
        run.shops[0].write(vec![RecordWrite::Item(item.id, restored)], run.now_ms);
        run.sync_all().await;
        assert_eq!(
            ["7", BARCODES[0], BARCODES[1]].map(|it| run.price_in(0, it)),
            [Some(100), Some(100), Some(4500)]
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn goods_from_another_store_merge_into_the_chains_item_in_any_order() {
    for is_published_first in [false, true] {
        with_chain(0, async |run| {
            run.shops[1].import(&format!("{HEADER}\n7,Thing 6,9.00,"), run.now_ms);
            let item = run.start_with("7,Thing 5,1.00,").await;

            for publishes in [is_published_first, !is_published_first] {
                if publishes {
                    run.publish(format!("{HEADER}\n7,Thing 5,1.20,")).await;
                } else {
                    run.transfer(0, 1, item.clone()).await;
                }
            }
            run.sync_all().await;

            assert_eq!(
                [&*item.id.0, "7~", "7"].map(|it| run.price_in(1, it)),
                [Some(120), Some(120), Some(900)]
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_of_one_stores_item_reaches_every_copy_of_the_goods() {
    for (names_the_store, is_merged) in [(true, false), (false, false), (true, true), (false, true)]
    {
        with_chain(0, async |run| {
            for (shop, number) in run.shops.iter_mut().zip([7, 8, 9]) {
                shop.import(
                    &format!("{HEADER}\n{number},Thing 0,1.00,{}", BARCODES[0]),
                    run.now_ms,
                );
            }
            for shop in &mut run.shops[..2] {
                shop.enroll(&run.hq, run.now_ms).await;
                shop.sync(&run.hq, run.now_ms).await;
            }
            let item = run.shops[0].items().remove(0);
            run.transfer(0, 1, item.clone()).await;

            if is_merged {
                run.publish(format!("{HEADER}\n500,Thing 0,1.00,{}", BARCODES[0]))
                    .await;
                for shop in &mut run.shops[..2] {
                    shop.sync(&run.hq, run.now_ms + 1).await;
                }
            }

            let code = if names_the_store {
                &item.id.0
            } else {
                item.id.number()
            };
            run.publish(format!("item_id,recalled_lots,reason\n{code},L7,glass"))
                .await;
            run.now_ms += 1000;
            run.shops[2].enroll(&run.hq, run.now_ms).await;
            run.sync_all().await;

            for shop in &run.shops {
                let sold = shop.scan(BARCODES[0]).unwrap();
                assert_eq!(
                    shop.view()
                        .recall(&sold.id, catalog::RecallIssuer::HeadOffice)
                        .map(|it| it.lots),
                    Some(vec!["L7".to_owned()])
                );
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn two_stores_taxes_with_one_id_stay_apart() {
    with_chain(0, async |run| {
        let tax = |name, percent| {
            Record::Tax(testkit::journals::tax(
                "t2",
                name,
                Rate::from_percent(percent),
            ))
        };
        for (shop, record) in
            run.shops
                .iter_mut()
                .zip([tax("Liquor", 20), tax("Food", 3), tax("Food", 4)])
        {
            shop.edit(Edit::new("owner", vec![record]), run.now_ms);
        }
        run.shops[0].import(
            "item_id,description,price,tax\n7,Thing 5,1.00,t2",
            run.now_ms,
        );
        let item = run.start_with("7,Thing 5,1.00,").await;

        run.transfer(0, 1, item.clone()).await;
        run.sync_all().await;
        let rate = |shop: &Shop| Some(shop.view().tax(&shop.scan("7")?.tax)?.rate);
        assert_eq!(rate(&run.shops[1]), Some(Rate::from_percent(20)));

        run.adopt(0, item).await;
        run.sync_all().await;
        assert_eq!(
            run.shops.each_ref().map(rate),
            [Some(Rate::from_percent(20)); 3]
        );

        run.submit(PublishRequest::new("Ada", vec![tax("Food", 2)]))
            .await;
        assert!(
            run.questions.contains("t2 is Liquor (20%) there"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_variant_is_questioned_if_it_is_a_double_or_escapes_a_ban() {
    with_chain(0, async |run| {
        let variant = |number: &str, size: &str| format!("item_id,description,price,variant_of,variant_options\n{number},\"Soap, {size}\",1.00,Soap,Size={size}");
        run.publish(variant("1", "S")).await;

        run.publish(variant("2", "S")).await;
        assert_eq!(run.questions, "The catalog already has Soap, S.");

        let ban = catalog::FilePart::Settings("not_sold = [{ goods.items = ['1'] }]".to_owned());
        run.submit(PublishRequest::of_files("Ada", vec![ban])).await;
        run.publish(variant("3", "L")).await;
        assert_eq!(run.questions, "A sales ban will no longer apply to Soap, L.");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_item_does_not_overwrite_the_one_that_a_stores_number_leads_to() {
    for seed in [1535, 5837] {
        with_chain(seed, run_sequence).await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn goods_that_were_merged_in_both_directions_stay_on_sale_after_a_withdrawal() {
    for seed in [3650, 6848] {
        with_chain(seed, run_sequence).await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_shipment_joins_a_namesake_only_at_a_similar_price() {
    for (number, price, arrives_at) in [
        ("7", "9.00", 900),
        ("7", "4.00", 1000),
        ("9010001", "9.00", 1000),
    ] {
        with_chain(0, async |run| {
            run.shops[1].import(&format!("{HEADER}\n{number},Thing 5,{price},"), run.now_ms);
            let item = run.start_with(&format!("{number},Thing 5,10.00,")).await;
            run.transfer(0, 1, item.clone()).await;
            run.sync_all().await;

            assert_eq!(run.price_in(1, &item.id.exact_code()), Some(arrives_at));
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_empty_cell_does_not_end_a_term_that_only_the_store_has() {
    with_chain(0, async |run| {
        let header = format!("{HEADER},age_min,deposit");
        run.shops[1].import(
            &format!("{header}\n8,Thing 0,2.00,{},21,0.10", BARCODES[0]),
            run.now_ms,
        );
        let other_stores = run
            .start_with(&format!("7,Thing 0,2.00,{}", BARCODES[0]))
            .await;
        let terms = |run: &Run| {
            let item = run.shops[1].scan(BARCODES[0]).unwrap();
            (item.id, item.age_min, item.deposit.is_some())
        };

        run.adopt(0, other_stores.clone()).await;
        assert!(
            run.questions
                .contains("All other stores sell these items without"),
            "{}",
            run.questions
        );
        run.sync_all().await;
        assert_eq!(terms(run), (other_stores.id.clone(), Some(21), true));

        for (cells, age_min) in [(",", Some(21)), ("18,", Some(18)), (",", None)] {
            run.publish(format!("item_id,price,age_min,deposit\n7,2.10,{cells}"))
                .await;
            assert_eq!(
                run.questions.contains("lose their minimum age"),
                age_min.is_none()
            );
            run.sync_all().await;
            assert_eq!(
                terms(run),
                (other_stores.id.clone(), age_min, true),
                "{cells}"
            );
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_question_about_a_merge_names_its_largest_and_lasting_effects() {
    with_chain(0, async |run| {
        let [small, large] = BARCODES;
        run.start_with(&format!("7,Thing 0,3.00,{small}\n8,Thing 1,9.00,{large}"))
            .await;
        run.publish(format!(
            "{HEADER},age_min\n9,Thing 2,3.00,{small};{large},18"
        ))
        .await;

        for words in [
            "Thing 1 (9.00) becomes Thing 2 (3.00)",
            "18+",
            "Thing 0 and Thing 1",
        ] {
            assert!(run.questions.contains(words), "{words}: {}", run.questions);
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_shipment_does_not_join_a_namesake_that_has_passed_its_barcode_on() {
    with_chain(0, async |run| {
        let [own, shipped] = BARCODES;
        run.shops[1].import(&format!("{HEADER}\n7,Thing 5,3.00,{own}"), run.now_ms);
        let item = run.start_with(&format!("7,Thing 5,5.00,{shipped}")).await;
        run.publish(format!("{HEADER}\n20,Thing 5,3.00,{own}"))
            .await;
        run.sync_all().await;

        run.transfer(0, 1, item).await;
        run.sync_all().await;
        assert_eq!(
            BARCODES.map(|it| run.price_in(1, it)),
            [Some(300), Some(500)]
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_empty_tax_cell_is_questioned() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,1.00,").await;
        for (row, is_questioned) in [
            ("8,Thing 6,1.00,", true),
            ("9,Thing 7,1.00,none", false),
            ("9,Thing 7,1.10,", false),
        ] {
            run.publish(format!("item_id,description,price,tax\n{row}"))
                .await;
            assert_eq!(
                run.questions.contains("without tax"),
                is_questioned,
                "{row}"
            );
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_tax_that_the_stores_lack_or_understand_differently_is_questioned() {
    with_chain(0, async |run| {
        for (shop, taxes) in
            run.shops
                .iter_mut()
                .zip(["low,Food,2\nrare,Rare,1", "low,Liquor,10", "high,Food,2"])
        {
            shop.import(
                &format!("tax_id,name,rate\ncity,City,3\n{taxes}"),
                run.now_ms,
            );
        }
        run.start_with("7,Thing 5,1.00,").await;

        for (number, tax, words) in [
            (9, "low", "stores lack (1)"),
            (10, "low", "Liquor (10%)"),
            (11, "rare", "stores lack (2)"),
            (12, "city", ""),
        ] {
            run.publish(format!(
                "item_id,description,price,tax\n{number},Thing {number},1.00,{tax}"
            ))
            .await;
            assert!(run.questions.contains(words), "{tax}: {}", run.questions);
            assert_eq!(run.questions.is_empty(), words.is_empty(), "{tax}");
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn dismissing_a_stores_only_manager_is_questioned() {
    with_chain(0, async |run| {
        run.publish("employee_id,name,role,pin\n1,Ada,manager,5820".to_owned())
            .await;
        for shop in &mut run.shops[..1] {
            shop.import("employee_id,name,role,pin\n2,Bea,manager,7319", run.now_ms);
        }
        run.start_with("7,Thing 5,1.00,").await;

        run.publish("employee_id,left\n1,yes".to_owned()).await;
        assert!(
            ["manager: 2 (", "0202", "0303", "Ada"]
                .iter()
                .all(|it| run.questions.contains(it)),
            "{}",
            run.questions
        );

        run.sync_all().await;
        let has_ada = |shop: &Shop| !shop.view().employees_with_number("1").is_empty();
        assert_eq!(run.shops.each_ref().map(has_ada), [false, true, true]);

        run.shops[2].import("employee_id,name,role,pin\n3,Cy,manager,7319", run.now_ms);
        assert!(!has_ada(&run.shops[2]));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn replacing_a_value_that_a_store_has_chosen_is_questioned() {
    with_chain(0, async |run| {
        let barcode = BARCODES[0];
        run.shops[1].import(
            &format!("{HEADER},age_min\n8,Thing 0,6.00,{barcode},21"),
            run.now_ms,
        );
        run.start_with("7,Thing 5,1.00,").await;
        let created = run
            .publish(format!("{HEADER}\n9,Thing 0,5.00,{barcode}"))
            .await;
        run.sync_all().await;

        for (file, words) in [
            ("item_id,price\n9,5.10", ""),
            (
                "item_id,age_min\n9,18",
                "from 5.00 (Sales tax 6%, 21+) to 5.00 (Sales tax 6%, 18+)",
            ),
            (
                "tax_id,rate\nstandard,9.5",
                "Sales tax goes from 7% to 9.5%",
            ),
        ] {
            let number = run.publish(file.to_owned()).await;
            assert!(run.questions.contains(words), "{file}: {}", run.questions);
            assert_eq!(run.questions.is_empty(), words.is_empty(), "{file}");
            run.withdraw(number.unwrap()).await;
            run.now_ms += 60_000;
        }

        run.withdraw(created.unwrap()).await;
        run.now_ms += 60_000;
        run.publish(format!("{HEADER}\n9,Thing 0,5.50,{barcode}"))
            .await;
        assert!(
            run.questions.contains("goes from 6.00"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_adopted_item_keeps_following_its_own_stores_tax() {
    with_chain(0, async |run| {
        run.shops[0].import("tax_id,name,rate\nt2,Liquor,12", run.now_ms);
        run.shops[1].import("tax_id,name,rate\nt2,Food,2", run.now_ms);
        run.shops[0].import(
            "item_id,description,price,tax\n7,Thing 5,9.00,t2",
            run.now_ms,
        );
        let item = run.start_with("8,Thing 6,1.00,").await;
        run.adopt(0, item).await;
        assert!(run.questions.contains("Liquor (12%)"), "{}", run.questions);
        run.sync_all().await;
        run.shops[0].import("tax_id,rate\nt2,15", run.now_ms);

        let rate = |shop: &Shop| shop.view().tax(&shop.scan("7").unwrap().tax).unwrap().rate;
        assert_eq!(
            run.shops.each_ref().map(rate),
            [15, 12, 12].map(Rate::from_percent)
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_names_the_scheduled_price_that_it_drops() {
    #[derive(Clone, Copy, Debug, PartialEq)]
    enum Scheduler {
        HeadOfficeForStore,
        HeadOfficeForChain,
        Store,
        OfflineStore,
    }
    use Scheduler::{HeadOfficeForChain, HeadOfficeForStore, OfflineStore, Store};

    for scheduler in [HeadOfficeForStore, HeadOfficeForChain, Store, OfflineStore] {
        with_chain(0, async |run| {
            let barcode = BARCODES[0];
            let item = run.start_with(&format!("7,Thing 0,6.00,{barcode}")).await;

            if matches!(scheduler, Store | OfflineStore) {
                let raised = Item {
                    price: money::Money::from_minor(700, Currency::USD),
                    ..item
                };
                let edit = Edit {
                    starts_ms: Some(run.now_ms + 86_400_000),
                    ..Edit::new("owner", vec![Record::Item(raised)])
                };
                run.shops[0].edit(edit, run.now_ms);
            } else {
                let csv = format!("item_id,price,valid_from\n{},7.00,2040-01-01", item.id);
                let mut request = PublishRequest::of_files("Ada", rows(&csv));
                if scheduler == HeadOfficeForStore {
                    request.scopes = vec![PublishScope::Store(run.shops[0].id())];
                }
                run.submit(request).await;
            }
            if scheduler != OfflineStore {
                run.sync_all().await;
            }

            run.publish(format!("{HEADER}\n9,Thing 0,6.00,{barcode}"))
                .await;
            run.sync_all().await;

            let warning = "no longer start: 1";
            assert_eq!(
                run.questions.contains(warning),
                scheduler != OfflineStore,
                "{scheduler:?}: {}",
                run.questions
            );
            assert!(run.shops[0].exceptions().contains(warning), "{scheduler:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_stores_price_reaches_an_item_that_it_has_yet_to_merge() {
    for (own, chains) in [(BARCODES[0], 9), ("", 7)] {
        with_chain(0, async |run| {
            let item = run.start_with(&format!("7,Thing 0,6.00,{own}")).await;
            run.publish(format!("{HEADER}\n{chains},Thing 0,5.00,{own}"))
                .await;

            run.now_ms += 60_000;
            let mut request =
                PublishRequest::of_files("Ada", rows(&format!("item_id,price\n{},6.50", item.id)));
            request.scopes = vec![PublishScope::Store(run.shops[0].id())];
            run.submit(request).await;
            run.sync_all().await;

            assert_eq!(run.price_in(0, "7"), Some(650));
            assert_eq!(run.price_in(1, &chains.to_string()), Some(500));
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_item_with_its_stores_general_tax_gets_that_of_each_other_store() {
    with_chain(0, async |run| {
        run.shops[0].import("tax_id,name,rate\nstate,Sales tax,5", run.now_ms);
        run.shops[0].import(
            "item_id,description,price,tax\n7,Thing 5,9.00,state",
            run.now_ms,
        );
        let item = run.start_with("8,Thing 6,1.00,").await;
        run.transfer(0, 1, item.clone()).await;
        run.sync_all().await;
        run.adopt(0, item).await;
        run.sync_all().await;

        let rate = |shop: &Shop| shop.view().tax(&shop.scan("7").unwrap().tax).unwrap().rate;
        assert_eq!(
            run.shops.each_ref().map(rate),
            [5, 6, 7].map(Rate::from_percent)
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_archived_item_passes_its_terms_on_but_stays_off_sale_without_the_chain() {
    with_chain(0, async |run| {
        let barcode = BARCODES[0];
        run.shops[1].import(
            &format!("{HEADER},age_min\n8,Thing 0,5.00,{barcode},21"),
            run.now_ms,
        );
        run.shops[1].import("item_id,archived\n8,yes", run.now_ms + 1);
        run.start_with("7,Thing 5,1.00,").await;

        let created = run
            .publish(format!("{HEADER}\n9,Thing 0,5.20,{barcode}"))
            .await;
        assert!(run.questions.contains("has archived, and will sell again"));
        run.sync_all().await;
        assert_eq!(run.price_in(1, barcode), Some(520));
        assert_eq!(run.shops[1].scan(barcode).unwrap().age_min, Some(21));

        run.withdraw(created.unwrap()).await;
        run.sync_all().await;
        assert_eq!(run.price_in(1, barcode), None);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_asks_before_it_changes_a_unit() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,1.00,").await;
        run.publish("item_id,description,price,sold_by\n9,Thing 6,9.00,lb".to_owned())
            .await;
        assert_eq!(run.questions, "");

        run.publish("item_id,sold_by\n9,kg".to_owned()).await;
        assert!(run.questions.contains("Thing 6"), "{}", run.questions);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_without_a_standard_tax_gives_the_chains_items_its_most_common_one() {
    with_chain(0, async |run| {
        let shop = &mut run.shops[0];
        *shop = Shop::without_taxes(1);
        shop.import("item_id,description,price,tax\n1,Thing 2,1.00,6%\n2,Thing 3,1.00,6%\n3,Thing 4,1.00,15%", run.now_ms);

        let review = lane::JoinReview::of_empty_chain(&shop.view()).unwrap();
        assert!(review.differences()[0].to_string().contains("(6%)"));

        shop.enroll(&run.hq, run.now_ms).await;
        run.publish(format!("{HEADER}\n9,Thing 5,1.00,")).await;

        let shop = &mut run.shops[0];
        while let Some((after, publication)) = shop.next_publication(&run.hq, run.now_ms).await {
            for edit in lane::publication_edits(&publication, after, &shop.view(), run.now_ms).unwrap() {
                shop.edit(edit, run.now_ms);
            }
        }
        let tax = shop.view().tax(&shop.scan("9").unwrap().tax).unwrap();
        assert_eq!(tax.rate, Rate::from_percent(6));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_shipment_stays_apart_from_goods_that_only_resemble_it() {
    let barcode = BARCODES[0];
    for (own, shipped) in [
        ("7,Thing 5,7.00,".to_owned(), "7,Thing 5,10.00,".to_owned()),
        (
            "7,Thing 5,9.00,".to_owned(),
            format!("7,Thing 5,10.00,{barcode}"),
        ),
        (
            format!("8,Thing 5,1.50,{barcode}"),
            format!("7,Thing 5 pack,10.00,{barcode}"),
        ),
        (
            format!("8,Syrup 5,9.00,{barcode}"),
            format!("7,Thing 5,10.00,{barcode}"),
        ),
    ] {
        with_chain(0, async |run| {
            run.shops[1].import(&format!("{HEADER}\n{own}"), run.now_ms);
            let item = run.start_with(&shipped).await;
            run.transfer(0, 1, item.clone()).await;
            run.sync_all().await;

            assert_eq!(run.price_in(1, &item.id.exact_code()), Some(1000), "{own}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_price_never_merges_two_items() {
    with_chain(0, async |run| {
        run.shops[1].import(&format!("{HEADER}\n7,Thing 5,4.00,"), run.now_ms);
        let item = run.start_with("7,Thing 5,10.00,").await;
        run.transfer(0, 1, item.clone()).await;
        run.sync_all().await;

        run.shops[1].import(&format!("item_id,price\n{},4.50", item.id), run.now_ms);
        run.sync_all().await;

        assert_eq!(
            ["7", &item.id.0].map(|it| run.price_in(1, it)),
            [Some(400), Some(450)]
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_name_that_merges_two_items_is_questioned() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,10.00,").await;
        run.publish(format!("{HEADER}\n7,Thing 6,30.00,")).await;
        run.sync_all().await;

        run.publish("item_id,description\n7,Thing 5".to_owned())
            .await;
        assert!(
            run.questions
                .contains("Thing 5 (10.00) becomes Thing 5 (30.00)"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_receiver_is_told_of_a_shipments_tax_and_of_its_taken_number() {
    with_chain(0, async |run| {
        run.shops[0].import("tax_id,name,rate\nt2,Liquor,12", run.now_ms);
        run.shops[0].import(
            "item_id,description,price,tax\n7,Thing 5,9.00,t2",
            run.now_ms,
        );
        run.shops[1].import(&format!("{HEADER}\n7,Thing 6,2.00,"), run.now_ms);
        let item = run.start_with("8,Thing 7,1.00,").await;

        run.transfer(0, 1, item).await;
        run.sync_all().await;

        let told = run.shops[1].exceptions();
        assert!(
            told.contains("Liquor (12%)") && told.contains("sells Thing 6 here"),
            "{told}"
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_rate_that_reaches_only_some_of_a_stores_items_is_questioned() {
    with_chain(0, async |run| {
        run.shops[0] = Shop::without_taxes(1);
        run.shops[0].import("tax_id,name,rate\nstate,Sales tax,5", run.now_ms);
        for shop in &mut run.shops {
            shop.enroll(&run.hq, run.now_ms).await;
        }
        run.sync_all().await;

        for (rows, is_questioned) in [
            ("standard,Sales tax,6", true),
            ("standard,Sales tax,7\nstate,Sales tax,7", false),
        ] {
            run.publish(format!("tax_id,name,rate\n{rows}")).await;
            assert_eq!(
                run.questions.contains("goes on charging Sales tax (5%)"),
                is_questioned,
                "{}",
                run.questions
            );
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_largest_fall_in_a_stores_own_price_and_age_limit_is_named() {
    with_chain(0, async |run| {
        let [first, second] = BARCODES;
        let rows = format!("1,Thing 0,3.00,{first},\n2,Thing 1,3.00,{second},21");
        run.shops[1].import(&format!("{HEADER},age_min\n{rows}"), run.now_ms);
        run.start_with("7,Thing 5,1.00,").await;
        run.publish(format!(
            "{HEADER}\n8,Thing 0,3.00,{first}\n9,Thing 1,3.00,{second}"
        ))
        .await;
        run.sync_all().await;
        run.shops[1].import("item_id,price\n8,3.10\n9,3.99", run.now_ms);
        run.sync_all().await;

        for (file, words) in [
            ("item_id,price\n8,3.20\n9,3.20", "Thing 1 goes from 3.99"),
            (
                "item_id,age_min\n8,18\n9,18",
                "21+) to 3.20 (Sales tax 6%, 18+)",
            ),
        ] {
            run.publish(file.to_owned()).await;
            assert!(run.questions.contains(words), "{}", run.questions);
            run.sync_all().await;
        }

        assert!(run.shops[1].exceptions().contains("Thing 1, which was 21"));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_tax_that_was_sent_for_some_goods_never_becomes_a_stores_general_one() {
    let liquor = testkit::journals::tax("liquor", "Liquor", Rate::from_percent(12));
    with_chain_and_tax(0, Record::Tax(liquor), async |run| {
        run.shops[0] = Shop::without_taxes(1);
        run.shops[0].enroll(&run.hq, run.now_ms).await;
        run.publish(format!("{HEADER}\n9,Thing 5,1.00,")).await;
        assert!(
            run.questions.contains("stores lack (1)"),
            "{}",
            run.questions
        );

        let shop = &mut run.shops[0];
        while let Some((after, publication)) = shop.next_publication(&run.hq, run.now_ms).await {
            for edit in
                lane::publication_edits(&publication, after, &shop.view(), run.now_ms).unwrap()
            {
                shop.edit(edit, run.now_ms);
            }
        }
        assert_eq!(shop.scan("9").unwrap().tax.0, "standard");
        assert!(shop.exceptions().contains("Thing 5 cannot be sold"));

        shop.edit(Edit::new("owner", vec![sales_tax(5)]), run.now_ms);
        assert!(!shop.exceptions().contains("cannot be sold"));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_stores_goods_get_their_own_values_back_whatever_the_chain_has_changed_since() {
    with_chain(0, async |run| {
        let [own, corrected] = BARCODES;
        run.start_with(&format!("7,Thing 0,25.00,{own}")).await;
        let created = run.publish(format!("{HEADER}\n9,Thing 1,2.00,{own}")).await;
        run.sync_all().await;

        for edit in [
            "price\n9,2.20",
            "price\n9,2.30",
            "description,price\n9,Thing 1 listed,2.40",
            "description\n9,Thing 1 new",
            &format!("gtin\n9,{corrected}"),
        ] {
            run.publish(format!("item_id,{edit}")).await;
            run.sync_all().await;
        }
        run.withdraw(created.unwrap()).await;
        run.sync_all().await;

        assert_eq!(["7", own].map(|it| run.price_in(0, it)), [Some(2500); 2]);
        assert_eq!(run.price_in(1, "9"), None);
    })
    .await;
}

/// Returns the rate that a label pays in each store.
fn rates(run: &Run, label: &str) -> [Option<Rate>; 3] {
    let rate = |shop: &Shop| Some(shop.view().tax(&shop.scan(label)?.tax)?.rate);
    run.shops.each_ref().map(rate)
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_stores_tax_never_becomes_another_with_its_id() {
    for (id, other_rate) in [("t2", 2), ("t2", 12), ("city-of-mesa", 2)] {
        with_chain(0, async |run| {
            run.shops[0].import(&format!("tax_id,name,rate\n{id},Liquor,12"), run.now_ms);
            for shop in &mut run.shops[1..] {
                let taxes = format!("tax_id,name,rate\n{id},Food,{other_rate}\ncity,City,1");
                shop.import(&taxes, run.now_ms);
            }
            let row = format!("item_id,description,price,tax\n7,Thing 5,9.00,{id}");
            run.shops[0].import(&row, run.now_ms);
            let item = run.start_with("8,Thing 6,1.00,").await;

            run.transfer(0, 1, item).await;
            run.shops[1].shipments.clear();
            run.sync_all().await;
            run.shops[1].import(&format!("tax_id,rate\n{id},0"), run.now_ms);
            let liquor = Some(Rate::from_percent(12));
            assert_eq!(rates(run, "7"), [liquor, liquor, None], "{id}");

            // The receiver's export names the tax, although only the receiver has been sent it.
            let sent = run.shops[1].scan("7").unwrap().tax;
            run.publish(format!(
                "item_id,description,price,tax\n9,Thing 9,5.00,{sent}"
            ))
            .await;
            run.sync_all().await;
            assert_eq!(rates(run, "9"), [liquor; 3], "{id}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_rate_that_misses_an_adopted_item_in_some_stores_is_questioned() {
    for names_sent_tax in [false, true] {
        with_chain(0, async |run| {
            for shop in &mut run.shops[..2] {
                shop.import("tax_id,name,rate\nliquor,Liquor,12", run.now_ms);
            }
            let row = "item_id,description,price,tax\n7,Thing 5,9.00,liquor";
            run.shops[0].import(row, run.now_ms);
            let item = run.start_with("8,Thing 6,1.00,").await;
            run.adopt(0, item).await;
            run.sync_all().await;

            let shop = if names_sent_tax { 2 } else { 0 };
            let id = run.shops[shop].scan("7").unwrap().tax;
            run.publish(format!("tax_id,name,rate\n{id},Liquor,15"))
                .await;
            run.sync_all().await;

            let has_old_rate = |shop: &Shop| {
                let tax = shop.view().tax(&shop.scan("7").unwrap().tax).unwrap();
                tax.rate == Rate::from_percent(12)
            };
            assert_eq!(run.shops.iter().any(has_old_rate), names_sent_tax);
            assert_eq!(
                run.questions.contains("goes on charging Liquor (12%)"),
                names_sent_tax,
                "{}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_keeps_an_age_check_when_the_adoption_of_its_item_is_withdrawn() {
    with_chain(0, async |run| {
        let item = run.start_with("7,Thing 5,1.00,").await;
        run.adopt(0, item).await;
        run.sync_all().await;
        run.publish("item_id,age_min\n7,21".to_owned()).await;
        run.publish("item_id,price\n7,1.10".to_owned()).await;
        run.publish("item_id,price,deposit\n7,1.20,0.10".to_owned())
            .await;
        run.sync_all().await;

        run.withdraw(run.creations[0]).await;
        run.sync_all().await;

        let own = run.shops[0].scan("7").unwrap();
        assert_eq!((own.age_min, own.deposit.is_some()), (Some(21), true));
        assert_eq!(run.price_in(0, "7"), Some(100));
        assert_eq!(run.price_in(1, "7"), None);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_tax_that_a_store_joins_with_is_its_general_one_in_both_directions() {
    for chain_percent in [5, 9] {
        with_chain_and_tax(0, sales_tax(chain_percent), async |run| {
            let shop = &mut run.shops[0];
            *shop = Shop::without_taxes(1);
            shop.import(
                "tax_id,name,rate\nstate,Sales tax,5\nalc,Alcohol,15",
                run.now_ms,
            );
            let rows = "7,Thing 5,9.00,state\n8,Thing 6,9.00,state\n9,Thing 7,9.00,alc";
            shop.import(
                &format!("item_id,description,price,tax\n{rows}"),
                run.now_ms,
            );
            for shop in &mut run.shops {
                shop.enroll(&run.hq, run.now_ms).await;
            }
            run.sync_all().await;

            let items = run.shops[0].items();
            run.adopt(0, items[0].clone()).await;
            run.sync_all().await;

            // Head office changes the rate under either id.
            let id = if chain_percent == 5 {
                "state"
            } else {
                "standard"
            };
            let tax = testkit::journals::tax(id, "Sales tax", Rate::from_percent(8));
            let mut request = PublishRequest::new("Ada", vec![Record::Tax(tax)]);
            request.scopes = vec![PublishScope::Store(run.shops[0].id())];
            run.submit(request).await;
            run.shops[0].tax_percent = 8;
            run.sync_all().await;

            run.transfer(0, 1, items[1].clone()).await;
            run.sync_all().await;

            let [own, second, third] = [8, 6, 7].map(|it| Some(Rate::from_percent(it)));
            assert_eq!(rates(run, "7"), [own, second, third]);
            assert_eq!(rates(run, "8"), [own, second, None]);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn each_item_that_takes_its_stores_tax_elsewhere_is_announced() {
    with_chain(0, async |run| {
        let rows = (1..=3).map(|number| format!("\n{number},Thing {number},9.00,alc"));
        let file = format!("item_id,description,price,tax{}", String::from_iter(rows));
        run.shops[0].import("tax_id,name,rate\nalc,Alcohol,15", run.now_ms);
        run.shops[0].import(&file, run.now_ms);
        run.start_with("8,Thing 6,1.00,").await;

        let items = run.shops[0].items();
        for item in &items[..2] {
            run.adopt(0, item.clone()).await;
            assert!(run.questions.contains("Alcohol (15%)"), "{}", run.questions);
            run.sync_all().await;
        }

        run.transfer(0, 1, items[2].clone()).await;
        run.sync_all().await;
        assert!(run.shops[1].exceptions().contains("Alcohol (15%)"));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_untaxed_fee_does_not_hide_the_tax_that_its_item_brings() {
    with_chain(0, async |run| {
        let shop = &mut run.shops[0];
        shop.import("tax_id,name,rate\nalc,Alcohol,15", run.now_ms);
        shop.import(
            "item_id,description,price,tax\n1,Thing 1,2.00,none",
            run.now_ms,
        );
        shop.import(
            "item_id,description,price,tax,linked\n7,Thing 7,9.00,alc,1",
            run.now_ms,
        );
        run.start_with("8,Thing 6,1.00,").await;

        let item = run.shops[0].scan("7").unwrap();
        assert_eq!(item.selling.linked.len(), 1);
        run.adopt(0, item).await;

        assert!(run.questions.contains("Alcohol (15%)"), "{}", run.questions);
        assert!(!run.questions.contains("(0%)"), "{}", run.questions);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_shipment_leaves_a_code_to_an_earlier_one() {
    // The second shipment is other goods with the same in-store code, or the same goods with their barcode.
    for (code, thing, arrives_at) in [(IN_STORE_CODE, 6, 150), (BARCODES[0], 5, 100)] {
        with_chain(0, async |run| {
            run.shops[1].import(
                &format!("{HEADER}\n8,Thing {thing},1.50,{code}"),
                run.now_ms,
            );
            let first = run.start_with(&format!("7,Thing 5,1.00,{code}")).await;
            let second = run.shops[1].items().remove(0);

            run.transfer(0, 2, first).await;
            run.sync_all().await;
            run.transfer(1, 2, second.clone()).await;
            run.sync_all().await;

            assert_eq!(run.price_in(2, code), Some(100));
            let told = run.shops[2].exceptions();
            assert_eq!(
                told.contains("which sells Thing 5 here"),
                thing == 6,
                "{told}"
            );
            assert_eq!(run.price_in(2, &second.id.exact_code()), Some(arrives_at));
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_categorys_default_tax_is_each_stores_own_like_an_items() {
    with_chain(0, async |run| {
        for (shop, rate) in run.shops.iter_mut().zip([12, 10]) {
            shop.import(
                &format!("tax_id,name,rate\nliquor,Liquor,{rate}"),
                run.now_ms,
            );
        }
        let row = "item_id,description,price,tax\n7,Thing 5,9.00,liquor";
        run.shops[0].import(row, run.now_ms);
        let item = run.start_with("8,Thing 6,1.00,").await;
        run.transfer(0, 1, item).await;
        run.sync_all().await;

        let own = catalog::TaxId::from("liquor");
        let sent = own.of_store(run.shops[0].id().tag());
        for tax in [&own, &sent] {
            let text = format!("[categories.spirits]\ntax = \"{tax}\"");
            let file = vec![catalog::FilePart::Settings(text)];
            run.submit(PublishRequest::of_files("Ada", file)).await;
            assert_eq!(
                run.questions.contains("stores lack (1)"),
                *tax == own,
                "{}",
                run.questions
            );
        }
        run.sync_all().await;

        let rate = |shop: &Shop| {
            let defaults = shop
                .view()
                .settings()
                .defaults_of(&catalog::Category::parse("spirits"));
            shop.view().tax(&defaults.tax.unwrap()).unwrap().rate
        };
        assert_eq!(
            run.shops.each_ref().map(rate),
            [12, 10, 12].map(Rate::from_percent)
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_number_that_an_adopted_item_shares_with_a_stores_own_reprices_neither() {
    with_chain(0, async |run| {
        run.shops[1].import(&format!("{HEADER}\n7,Thing 6,1.80,"), run.now_ms);
        let item = run.start_with("7,Thing 5,1.50,").await;
        run.adopt(0, item).await;
        run.sync_all().await;

        let mut request = PublishRequest::of_files("Ada", rows("item_id,price\n7,1.60"));
        request.scopes = vec![PublishScope::Store(run.shops[1].id())];
        let outcome = run.hq.publish(request, run.now_ms).await.unwrap();
        run.sync_all().await;

        assert!(outcome.preview.skipped.examples[0].contains("is both the chain's Thing 5"));
        assert_eq!(run.price_in(1, "7"), Some(180));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_withdrawal_names_the_publication_that_keeps_its_items_on_sale() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,1.00,").await;
        let first = run.publish(format!("{HEADER}\n9,Thing 6,2.00,")).await;
        let second = run.publish(format!("{HEADER}\n9,Thing 6 new,2.10,")).await;
        let actor = admin::Actor::unrestricted("Ada");

        for (number, later, price) in [(first, second, Some(210)), (second, None, None)] {
            let outcome = run
                .hq
                .withdraw(number.unwrap(), &actor, true, run.now_ms)
                .await;
            run.sync_all().await;

            assert_eq!(outcome.unwrap().repeated_by, BTreeSet::from_iter(later));
            assert_eq!(run.price_in(1, "9"), price);
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_that_has_closed_for_good_stays_in_the_books() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,1.00,").await;
        let store = run.shops[0].id();
        let actor = admin::Actor::unrestricted("Ada");
        run.hq
            .revoke(&actor, store, None, run.now_ms)
            .await
            .unwrap();

        let stores = run.hq.stores_with_books(PublishScope::Chain).await.unwrap();
        assert!(stores.iter().any(|it| it.store == store));
        assert_eq!(run.hq.books(store, None, None).await.unwrap().store, store);
        assert_eq!(run.hq.liabilities(store, None).await.unwrap().store, store);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn repeating_a_price_that_a_store_has_changed_is_questioned() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,1.00,").await;
        let catalog = format!("{HEADER}\n9,Thing 6,2.00,");
        run.publish(catalog.clone()).await;
        run.sync_all().await;
        run.shops[1].import("item_id,price\n9,2.40", run.now_ms);
        run.sync_all().await;

        run.publish(catalog).await;

        assert!(
            run.questions.contains("Thing 6 goes from 2.40"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_tax_that_a_store_sets_up_later_replaces_the_one_that_an_item_has_brought() {
    for id in ["liquor", "added-k3x9q2"] {
        with_chain(0, async |run| {
            run.shops[0].import("tax_id,name,rate\nliquor,Liquor,12", run.now_ms);
            let row = "item_id,description,price,tax\n7,Thing 5,9.00,liquor";
            run.shops[0].import(row, run.now_ms);
            let item = run.start_with("8,Thing 6,1.00,").await;
            run.adopt(0, item).await;
            run.sync_all().await;

            run.shops[1].import(&format!("tax_id,name,rate\n{id},Liquor,15"), run.now_ms);
            run.shops[2].import("tax_id,name,rate\nliquor,Food,2", run.now_ms);

            assert_eq!(
                rates(run, "7"),
                [12, 15, 12].map(|it| Some(Rate::from_percent(it)))
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_label_of_an_archived_item_does_not_sell_the_chains_with_its_number() {
    with_chain(0, async |run| {
        let own = run.start_with("7,Thing 5,25.00,").await;
        run.publish(format!("{HEADER}\n7,Thing 6,3.00,")).await;
        run.sync_all().await;

        run.shops[0].import(
            &format!("item_id,archived\n{},yes", own.id.exact_code()),
            run.now_ms,
        );

        assert_eq!(
            [0, 1].map(|shop| run.price_in(shop, "7")),
            [None, Some(300)]
        );
        assert_eq!(run.price_in(0, &ItemId::from("7").exact_code()), Some(300));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_shipment_keeps_its_age_check_beside_a_namesake_without_one() {
    with_chain(0, async |run| {
        run.shops[0].import(&format!("{HEADER},age_min\n7,Thing 5,4.00,,21"), run.now_ms);
        run.shops[1].import(&format!("{HEADER}\n7,Thing 5,4.00,"), run.now_ms);
        let item = run.start_with("8,Thing 6,1.00,").await;

        run.transfer(0, 1, item.clone()).await;
        run.sync_all().await;

        let arrived = run.shops[1].scan(&item.id.exact_code()).unwrap();
        assert_eq!(arrived.age_min, Some(21));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_kit_keeps_an_age_check_that_its_component_has_only_in_its_own_store() {
    with_chain(0, async |run| {
        let can = format!("10,Thing 0,2.00,{}", BARCODES[0]);
        run.shops[0].import(&format!("{HEADER},age_min\n{can},21"), run.now_ms);
        run.shops[0].import(
            "item_id,description,price,kit\n11,Thing 5,10.00,10 x 6",
            run.now_ms,
        );
        run.publish(format!("{HEADER}\n5001,Thing 0,2.20,{}", BARCODES[0]))
            .await;
        run.start_with("8,Thing 6,1.00,").await;

        let kit = run.shops[0].scan("11").unwrap();
        run.transfer(0, 1, kit).await;
        run.sync_all().await;

        assert_eq!(run.shops[1].scan("11").unwrap().age_min, Some(21));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_number_keeps_selling_the_item_that_has_brought_it_to_a_store() {
    for is_adopted in [false, true] {
        with_chain(0, async |run| {
            let napkins = run.start_with("7,Thing 5,2.00,").await;
            if is_adopted {
                run.adopt(0, napkins.clone()).await;
            } else {
                run.transfer(0, 1, napkins.clone()).await;
            }
            run.sync_all().await;

            run.publish(format!("{HEADER}\n7,Thing 6,35.00,")).await;
            assert!(run.questions.contains("where 7 sells Thing 5 now"));
            run.sync_all().await;

            let third = if is_adopted { 200 } else { 3500 };
            let prices = [0, 1, 2].map(|shop| run.price_in(shop, "7"));
            assert_eq!(prices, [200, 200, third].map(Some));
            assert!(run.shops[1].exceptions().contains("7 still sells Thing 5"));

            let records: &dyn Reference = &run.shops[1].view();
            assert_eq!(records.item_id("7"), napkins.id);
            assert_eq!(records.item_code(&"7".into()), "7~");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_promises_no_merge_of_an_adopted_item() {
    with_chain(0, async |run| {
        let code = BARCODES[0];
        let tea = run.start_with(&format!("7,Thing 0,2.00,{code}")).await;
        run.adopt(0, tea).await;
        run.sync_all().await;

        run.publish(format!("{HEADER}\n5002,Thing 0,2.20,{code}"))
            .await;

        assert!(run.questions.contains("Thing 0 is 7"), "{}", run.questions);
        assert!(!run.questions.contains("merged"), "{}", run.questions);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_hears_of_the_age_check_of_a_shipment_that_joins_its_item() {
    with_chain(0, async |run| {
        let row = format!("7,Thing 0,4.00,{}", BARCODES[0]);
        run.shops[0].import(&format!("{HEADER},age_min\n{row},21"), run.now_ms);
        run.shops[1].import(&format!("{HEADER}\n{row}"), run.now_ms);
        let item = run.start_with("8,Thing 6,1.00,").await;

        run.transfer(0, 1, item).await;
        run.sync_all().await;

        assert!(run.shops[1].exceptions().contains("from the age of 21"));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_withdrawal_asks_before_it_ends_sales_or_leaves_a_manager_in_office() {
    for (file, question) in [
        (
            "item_id,description,price\n9,Thing 6,2.00",
            Some("go off sale: 1, such as Thing 6"),
        ),
        (
            "employee_id,name,role,pin\n9,Ada,manager,5820",
            Some("Ada keeps a manager"),
        ),
        (
            "employee_id,name,role,pin\n9,Ada,cashier,5820",
            Some("are removed: 1, such as Ada"),
        ),
        ("item_id,age_min\n8,21", Some("lowered or removed: 1")),
        ("item_id,deposit\n8,0.10", Some("+0.10 to Sales tax")),
        ("item_id,linked\n8,6", Some("+1.00 Thing 8 to")),
        ("item_id,tax\n8,liquor", Some("from Liquor 12% to")),
        ("item_id,price\n8,1.10", None),
    ] {
        with_chain(0, async |run| {
            run.start_with("7,Thing 5,1.00,").await;
            run.publish("tax_id,name,rate\nliquor,Liquor,12".to_owned())
                .await;
            run.publish(format!("{HEADER}\n8,Thing 7,1.00,\n6,Thing 8,1.00,"))
                .await;
            let number = run.publish(file.to_owned()).await.unwrap();
            let actor = admin::Actor::unrestricted("Ada");

            let outcome = run.hq.withdraw(number, &actor, false, run.now_ms).await;

            let asked = outcome.err().map(|it| it.to_string());
            assert_eq!(asked.is_some(), question.is_some(), "{file}: {asked:?}");
            assert!(
                asked
                    .iter()
                    .zip(question)
                    .all(|(asked, it)| asked.contains(it)),
                "{asked:?}"
            );

            let summary = run.hq.publication(number).await.unwrap();
            assert_eq!(summary.is_withdrawn, question.is_none());
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_hears_of_the_tax_on_a_shipment_of_a_withdrawn_item() {
    with_chain(0, async |run| {
        run.shops[0].import("tax_id,name,rate\nliquor,Liquor,12", run.now_ms);
        run.shops[0].import(&format!("{HEADER},tax\n7,Thing 5,9.00,,liquor"), run.now_ms);
        let item = run.start_with("8,Thing 6,1.00,").await;
        run.adopt(0, item.clone()).await;
        run.sync_all().await;
        run.withdraw(run.creations[0]).await;
        run.sync_all().await;

        run.transfer(0, 1, item).await;
        run.sync_all().await;

        let notices = run.shops[1].exceptions();
        assert!(notices.contains("Liquor (12%)"), "{notices}");
        assert!(!notices.contains("with the number"), "{notices}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_names_each_way_in_which_it_changes_terms() {
    with_chain(0, async |run| {
        let [one, other] = BARCODES;
        run.shops[0].import(&format!("{HEADER}\n8,Thing 1,1.00,{other}"), run.now_ms);
        run.start_with(&format!("7,Thing 0,1.00,{one}")).await;

        let rows = format!("50,Thing 0,1.00,{one},18,\n51,Thing 1,1.00,{other},,0.25");
        run.publish(format!("{HEADER},age_min,deposit\n{rows}"))
            .await;

        for change in ["Thing 0 goes from", "Thing 1 goes from"] {
            assert!(run.questions.contains(change), "{}", run.questions);
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_item_that_comes_back_does_not_take_its_number_from_the_chains() {
    with_chain(0, async |run| {
        let item = run.start_with("7,Thing 5,2.00,").await;
        run.adopt(0, item.clone()).await;
        run.sync_all().await;
        run.withdraw(run.creations[0]).await;
        run.sync_all().await;
        run.publish(format!("{HEADER}\n7,Thing 6,35.00,")).await;
        run.sync_all().await;

        run.transfer(0, 1, item).await;
        run.sync_all().await;

        assert_eq!(run.price_in(1, "7"), Some(3500));
    })
    .await;
}

/// Returns the tax's name, the minimum age and whether there is a deposit.
fn terms_in(shop: &Shop, name: &str) -> (String, Option<u8>, bool) {
    let item = shop
        .items()
        .into_iter()
        .find(|it| !it.archived && it.description.contains(name));
    let item = item.unwrap();

    (
        shop.view().tax(&item.tax).unwrap().name,
        item.age_min,
        item.deposit.is_some(),
    )
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_item_of_the_chain_gets_a_stores_own_defaults_for_its_category() {
    for is_form in [false, true] {
        with_chain(0, async |run| {
            let shop = &mut run.shops[0];
            shop.import("tax_id,name,rate\nliquor,Liquor,12", run.now_ms);
            let mut settings = catalog::Settings::clone(&shop.view().settings());
            let defaults = catalog::CategoryDefaults {
                tax: Some("liquor".into()),
                age_min: Some(21),
                ebt: None,
            };
            let wine = catalog::Category::new(&"wine".into(), None);
            settings.categories.insert(wine, defaults);
            shop.edit(
                Edit::new("owner", vec![Record::Settings(settings)]),
                run.now_ms,
            );
            run.start_with("7,Thing 5,1.00,").await;

            if is_form {
                let fields = admin::ItemFields {
                    description: Some("Thing 6".to_owned()),
                    price: Some("9.00".to_owned()),
                    department: Some("Wine".to_owned()),
                    ..Default::default()
                };
                run.submit_form(AdminCommand::SaveItem {
                    item: None,
                    fields: fields.into(),
                })
                .await;
            } else {
                run.publish(format!("{HEADER},department\n9,Thing 6,9.00,,Wine"))
                    .await;
            }
            let told = &run.questions;
            assert!(
                told.contains("their category: 1, such as Thing 6")
                    && told.contains("lack them now"),
                "{told}"
            );
            run.sync_all().await;

            let terms = [0, 1].map(|shop| terms_in(&run.shops[shop], "Thing 6"));
            let expected = [("Liquor", Some(21)), ("Sales tax", None)];
            assert_eq!(
                terms,
                expected.map(|(tax, age)| (tax.to_owned(), age, false))
            );

            run.publish(format!("{HEADER}\n10,Thing 7,9.00,")).await;
            assert!(!run.questions.contains("own defaults"));
            run.publish("item_id,department\n10,Wine".to_owned()).await;
            assert!(
                run.questions.contains("Thing 7 moves to a category"),
                "{}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_variant_of_the_chain_gets_the_terms_that_its_product_has_in_a_store() {
    for is_published in [false, true] {
        with_chain(0, async |run| {
            let code = BARCODES[0];
            run.shops[0].import("tax_id,name,rate\nliquor,Liquor,12", run.now_ms);
            if !is_published {
                let row = format!("7,Thing 0,2.00,{code},21,0.10,liquor");
                run.shops[0].import(&format!("{HEADER},age_min,deposit,tax\n{row}"), run.now_ms);
            }
            run.start_with("8,Thing 6,1.00,").await;
            run.publish(format!("{HEADER}\n5002,Thing 0,2.00,{code}"))
                .await;
            run.sync_all().await;

            if is_published {
                let terms = rows("item_id,age_min,deposit,tax\n5002,21,0.10,liquor");
                let mut request = PublishRequest::of_files("Ada", terms);
                request.scopes = vec![PublishScope::Store(run.shops[0].id())];
                run.submit(request).await;
                run.sync_all().await;
            }

            let product = admin::ProductFields {
                item: Some("5002".into()),
                shared: admin::ItemFields::default(),
                options: vec![(
                    "Flavor".to_owned(),
                    ["Cherry", "Grape"].map(String::from).into(),
                )],
            };
            run.submit_form(AdminCommand::SaveProduct(product.into()))
                .await;
            run.sync_all().await;

            for flavor in ["Cherry", "Grape"] {
                let terms = [0, 1].map(|shop| terms_in(&run.shops[shop], flavor));
                let expected = [("Liquor", Some(21), true), ("Sales tax", None, false)];
                assert_eq!(
                    terms,
                    expected.map(|(tax, age, deposit)| (tax.to_owned(), age, deposit))
                );
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_asks_about_a_published_tax_that_a_store_keeps_for_other_goods() {
    with_chain(0, async |run| {
        run.publish("tax_id,name,rate\nfood,Groceries,2".to_owned())
            .await;
        run.shops[0].import("tax_id,name,rate\nfood,Meals,9", run.now_ms);
        run.start_with("7,Thing 5,1.00,").await;

        run.publish(format!("{HEADER},tax\n9,Thing 6,3.00,,food"))
            .await;

        assert!(run.questions.contains("Meals (9%)"), "{}", run.questions);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_price_list_for_the_chain_says_that_an_item_is_a_single_stores() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,1.00,").await;

        let request = PublishRequest::of_files("Ada", rows("item_id,price\n7,1.10"));
        let outcome = run.hq.publish(request, run.now_ms).await.unwrap();

        assert!(outcome.preview.skipped.examples[0].contains("choose that store"));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_hears_that_a_replaced_pin_still_works_in_the_others() {
    for is_told in [true, false] {
        with_chain(0, async |run| {
            run.start_with("7,Thing 5,1.00,").await;
            let header = "employee_id,name,role,pin";
            if is_told {
                run.publish(format!("{header}\n9,Ada,cashier,5820")).await;
            }
            run.sync_all().await;

            for pin in ["7391", "2749"] {
                run.now_ms += 1000;
                run.shops[0].import(&format!("{header}\n9,Ada,cashier,{pin}"), run.now_ms);
            }

            assert_eq!(
                run.shops[0].exceptions().contains("in this store only"),
                is_told
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_withdrawal_names_the_adoption_that_keeps_its_price() {
    with_chain(0, async |run| {
        let item = run.start_with("7,Thing 5,10.00,").await;
        let mut markdown = PublishRequest::of_files("Ada", rows("item_id,price\n7,8.00"));
        markdown.scopes = vec![PublishScope::Store(run.shops[0].id())];
        let number = run.submit(markdown).await.unwrap().number.unwrap();
        run.sync_all().await;
        run.adopt(0, item).await;

        let actor = admin::Actor::unrestricted("Ada");
        let outcome = run.hq.withdraw(number, &actor, true, run.now_ms).await;

        assert_eq!(Vec::from_iter(outcome.unwrap().repeated_by), run.creations);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_names_the_rules_of_a_store_that_its_item_leaves() {
    for joins_first in [true, false] {
        with_chain(0, async |run| {
            let code = BARCODES[0];
            let shop = &mut run.shops[0];
            shop.import(&format!("{HEADER},department,age_min\n7,Thing 0,9.00,{code},Alcohol,21"), run.now_ms);

            let ban = serde_json::json!({ "goods": { "departments": ["alcohol"] } });
            let mut settings = catalog::Settings::clone(&shop.view().settings());
            settings.not_sold.push(serde_json::from_value(ban).unwrap());
            let offer = "[[promotion]]\nid = '1'\nname = 'Cheers'\npercent_off = 10\ndepartments = ['alcohol']";
            let mut rules = Record::promotions(offer).unwrap();
            rules.push(Record::Settings(settings));
            shop.edit(Edit::new("owner", rules), run.now_ms);

            if joins_first {
                run.start_with("8,Thing 6,1.00,").await;
            }
            run.publish(format!("{HEADER},department\n50,Thing 0,9.00,{code},Wine")).await;

            let told = if joins_first {
                run.questions.clone()
            } else {
                run.review_of_joining().await
            };

            for words in ["sales ban no longer covers", "“Cheers” stops", "other stores sell"] {
                assert!(told.contains(words), "{told}");
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_asks_before_a_row_spreads_its_only_stores_item_without_its_terms() {
    for (file, is_asked) in [
        ("item_id,description,price\n7,Thing 5,2.10", true),
        (
            "item_id,description,price,age_min\n7,Thing 5,2.10,21",
            false,
        ),
        ("item_id,price\n7,2.10", false),
    ] {
        with_chain(0, async |run| {
            let shop = &mut run.shops[0];
            shop.import(&format!("{HEADER},age_min\n7,Thing 5,2.00,,21"), run.now_ms);
            shop.enroll(&run.hq, run.now_ms).await;
            shop.sync(&run.hq, run.now_ms).await;

            run.publish(file.to_owned()).await;

            assert_eq!(
                run.questions.contains("all others would get"),
                is_asked,
                "{file}"
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_joining_store_hears_that_an_item_needs_a_tax_that_it_lacks() {
    let [code, other_code] = [BARCODES[0], BARCODES[1]];
    for own in [
        format!("7,Thing 0,2.00,{code}"),
        format!("7,Thing 1,2.00,{other_code}"),
    ] {
        with_chain(0, async |run| {
            run.publish(format!("{HEADER},tax\n50,Thing 0,2.00,{code},liquor"))
                .await;
            run.shops[0].import(&format!("{HEADER}\n{own}"), run.now_ms);

            let told = run.review_of_joining().await;

            assert!(told.contains("“liquor” cannot be sold here"), "{told}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_price_list_by_barcode_reaches_each_stores_own_item() {
    with_chain(0, async |run| {
        let code = BARCODES[0];
        run.shops[1].import(&format!("{HEADER}\n8,Thing 0,4.00,{code}"), run.now_ms);
        run.start_with(&format!("7,Thing 0,4.00,{code}")).await;

        run.publish(format!("gtin,price\n{code},4.80")).await;
        run.sync_all().await;

        assert_eq!([0, 1].map(|shop| run.price_in(shop, code)), [Some(480); 2]);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_shipment_of_singles_does_not_join_a_pack_with_their_barcode() {
    for (name, arrives_at) in [("Thing 0", 1300), ("Thing 0 six-pack", 500)] {
        with_chain(0, async |run| {
            let code = BARCODES[0];
            run.shops[1].import(&format!("{HEADER}\n8,{name},13.00,{code}"), run.now_ms);
            let item = run.start_with(&format!("7,Thing 0,5.00,{code}")).await;

            run.transfer(0, 1, item.clone()).await;
            run.sync_all().await;

            assert_eq!(run.price_in(1, &item.id.exact_code()), Some(arrives_at));
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_price_list_leaves_out_a_code_that_sells_different_goods_in_two_stores() {
    with_chain(0, async |run| {
        run.shops[1].import(&format!("{HEADER}\n8,Thing 1,4.00,1020"), run.now_ms);
        run.start_with("7,Thing 0,4.00,1020").await;

        let request = PublishRequest::of_files("Ada", rows("gtin,price\n1020,4.80"));
        let preview = run.hq.publish(request, run.now_ms).await.unwrap().preview;

        assert_eq!((preview.changed, preview.skipped.count), (0, 1));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_chains_item_has_a_stores_age_check_before_the_two_are_merged() {
    with_chain(0, async |run| {
        let code = BARCODES[0];
        let own = format!("{HEADER},age_min\n8,Thing 0,4.00,{code},21");
        run.shops[1].import(&own, run.now_ms);
        run.start_with("7,Thing 5,1.00,").await;
        run.publish(format!("{HEADER}\n500,Thing 0,4.00,{code}"))
            .await;

        let shop = &mut run.shops[1];
        let (after, publication) = shop.next_publication(&run.hq, run.now_ms).await.unwrap();
        for edit in lane::publication_edits(&publication, after, &shop.view(), run.now_ms).unwrap()
        {
            shop.edit(edit, run.now_ms);
        }

        assert_eq!(shop.scan("500").unwrap().age_min, Some(21));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_withdrawal_says_how_to_separate_the_goods_that_an_adoption_has_merged() {
    with_chain(0, async |run| {
        let own = format!("{HEADER},age_min\n7,Thing 0,5.00,,21");
        run.shops[1].import(&own, run.now_ms);
        let hard = run.shops[1].items().remove(0);
        let soft = run.start_with("7,Thing 0,4.50,").await;

        let key = (catalog::RecordSection::Items, soft.id.0.clone());
        let writes = run
            .hq
            .adoption(run.shops[0].id(), key, PublishScope::Chain, run.now_ms)
            .await;
        let mut request = PublishRequest::new("Ada", Vec::new());
        request.change.command = AdminCommand::Import(writes.unwrap());
        let number = run.submit(request).await.unwrap().number.unwrap();
        run.sync_all().await;

        let actor = PublishRequest::new("Ada", Vec::new()).actor;
        let asked = run.hq.withdraw(number, &actor, false, run.now_ms).await;
        let question = asked.unwrap_err().to_string();
        assert!(question.contains("stay merged: 1"), "{question}");

        run.withdraw(number).await;
        run.sync_all().await;
        let restored = vec![catalog::ItemValue::Archived(false)];
        run.shops[1].write(
            vec![RecordWrite::Item(hard.id.clone(), restored)],
            run.now_ms,
        );
        run.sync_all().await;

        let sold = run.shops[1].scan("7").unwrap();
        assert_eq!((sold.id, sold.age_min), (hard.id, Some(21)));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_is_not_asked_again_about_the_tax_that_it_has_kept_on_joining() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,1.00,").await;

        assert_eq!(run.shops[0].exceptions(), "");
    })
    .await;
}

/// Lets both stores define `liquor` in their own way, publishes an item with it, and adopts another from the first.
async fn adopt_beside_a_tax_of_each_store(run: &mut Run) -> (String, String) {
    for (shop, tax) in run.shops.iter_mut().zip(["Liquor,12", "Alcohol tax,10"]) {
        shop.import(&format!("tax_id,name,rate\nliquor,{tax}"), run.now_ms);
    }
    run.shops[0].import(&format!("{HEADER},tax\n7,Thing 5,5.00,,liquor"), run.now_ms);
    let item = run.start_with("8,Thing 6,1.00,").await;

    let file = format!("{HEADER},tax\n9,Thing 7,20.00,,liquor");
    run.publish(file.clone()).await.unwrap();
    run.adopt(0, item.clone()).await;
    run.sync_all().await;

    let sent = run.shops[1].scan(&item.id.exact_code()).unwrap().tax;
    (file, sent.0)
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_file_never_means_one_stores_tax_by_its_name() {
    with_chain(0, async |run| {
        let (file, _) = adopt_beside_a_tax_of_each_store(run).await;

        run.publish(file).await;
        run.sync_all().await;

        assert_eq!(terms_in(&run.shops[1], "Thing 7").0, "Alcohol tax");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn giving_another_item_one_stores_tax_is_questioned() {
    with_chain(0, async |run| {
        let (_, sent) = adopt_beside_a_tax_of_each_store(run).await;

        run.publish(format!("item_id,tax\n9,{sent}")).await;

        assert!(
            run.questions.contains("every store that lacks"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn in_a_new_store_a_number_sells_the_item_that_was_adopted_first() {
    with_chain(0, async |run| {
        run.shops[1].import(&format!("{HEADER}\n7,Thing 6,3.00,"), run.now_ms);
        let first = run.start_with("7,Thing 5,2.00,").await;
        let second = run.shops[1].items().remove(0);
        run.adopt(0, first.clone()).await;
        run.adopt(1, second).await;

        let mut new = Shop::open(9);
        new.enroll(&run.hq, run.now_ms).await;
        new.sync(&run.hq, run.now_ms).await;

        assert_eq!(new.scan("7").unwrap().id, first.id);

        let renamed = format!(
            "item_id,description\n{},Thing 5 large",
            first.id.exact_code()
        );
        run.publish(renamed).await.unwrap();
        new.sync(&run.hq, run.now_ms).await;
        assert_eq!(new.scan("7").unwrap().id, first.id);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_store_enters_its_own_rate_although_another_stores_tax_has_the_name() {
    with_chain(0, async |run| {
        adopt_beside_a_tax_of_each_store(run).await;
        let mut new = Shop::open(9);
        new.enroll(&run.hq, run.now_ms).await;
        new.sync(&run.hq, run.now_ms).await;

        let file = rows("tax_id,name,rate\nliquor,Wine and spirits,5");
        let mut request = PublishRequest::of_files("Ada", file);
        request.scopes = vec![hq::PublishScope::Store(new.id())];
        run.submit(request).await.unwrap();
        new.sync(&run.hq, run.now_ms).await;

        assert_eq!(terms_in(&new, "Thing 7").0, "Wine and spirits");
        assert!(
            run.questions.contains("keep another tax"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn one_number_for_different_things_in_any_two_scopes_is_questioned() {
    let items = ["Thing 5,9.00,", "Thing 6,9.00,"].map(|row| format!("{HEADER}\n70,{row}"));
    let staff = ["Kim,cashier,2759", "Nia,cashier,3817"]
        .map(|row| format!("employee_id,name,role,pin\n70,{row}"));
    let stores = [None, Some(0), Some(1)];

    for files in [items, staff] {
        for (first, second) in itertools::iproduct!(stores, stores).filter(|it| it.0 != it.1) {
            with_chain(0, async |run| {
                run.start_with("7,Thing 7,1.00,").await;

                for (file, store) in files.iter().zip([first, second]) {
                    let mut request = PublishRequest::of_files("Ada", rows(file));
                    if let Some(store) = store {
                        request.scopes = vec![hq::PublishScope::Store(run.shops[store].id())];
                    }
                    run.submit(request).await;
                }

                let asked = &run.questions;
                assert!(
                    asked.contains("Choose another number"),
                    "{first:?}, {second:?}: {asked}"
                );
            })
            .await;
        }
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn giving_an_employees_number_to_somebody_else_is_questioned() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 7,1.00,").await;

        for row in ["Kim,cashier,2759", "Nia,cashier,3817"] {
            run.publish(format!("employee_id,name,role,pin\n70,{row}"))
                .await;
        }

        assert!(
            run.questions.contains("Kim becomes Nia"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_form_that_turns_an_item_into_other_goods_is_questioned() {
    for (name, is_questioned) in [("Hand cream", true), ("Thing 0 large", false)] {
        with_chain(0, async |run| {
            run.start_with("7,Thing 7,1.00,").await;
            run.publish(format!("{HEADER}\n9,Thing 0,5.00,{}", BARCODES[0]))
                .await;

            let mut item = run
                .hq
                .item_in_effect(run.shops[0].id(), "9".into(), run.now_ms)
                .await
                .unwrap()
                .unwrap();
            item.description = name.to_owned();
            item.codes = vec![ItemCode::parse(BARCODES[1]).unwrap()];
            run.submit_form(AdminCommand::SaveRecords(vec![Record::Item(item)]))
                .await;

            assert_eq!(
                run.questions.contains("add a new item instead"),
                is_questioned
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_number_sells_nothing_else_while_the_item_that_has_brought_it_is_off_sale() {
    for (is_withdrawn, is_shipped) in itertools::iproduct!([true, false], [true, false]) {
        with_chain(0, async |run| {
            run.shops[1].import(&format!("{HEADER}\n7,Thing 6,15.00,"), run.now_ms);
            let first = run.start_with("7,Thing 5,10.00,").await;
            let second = run.shops[1].items().remove(0);

            run.adopt(0, first.clone()).await;
            run.sync_all().await;
            if is_shipped {
                run.transfer(1, 2, second).await;
            } else {
                run.publish(format!("{HEADER}\n7,Thing 7,15.00,"))
                    .await
                    .unwrap();
            }
            run.sync_all().await;

            if is_withdrawn {
                run.withdraw(run.creations[0]).await;
            } else {
                let archived = format!("item_id,archived\n{},yes", first.id.exact_code());
                run.publish(archived).await.unwrap();
            }
            run.sync_all().await;
            assert_eq!(run.price_in(2, "7"), None, "{is_withdrawn}, {is_shipped}");

            if is_withdrawn {
                run.adopt(0, first).await;
                run.sync_all().await;
                assert_eq!(run.price_in(2, "7"), Some(1000), "{is_shipped}");
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn withdrawing_a_price_does_not_give_its_item_the_number_of_an_archived_one() {
    with_chain(0, async |run| {
        run.shops[1].import(&format!("{HEADER}\n7,Thing 6,3.00,"), run.now_ms);
        let first = run.start_with("7,Thing 5,2.00,").await;
        let second = run.shops[1].items().remove(0);
        for (shop, item) in [&first, &second].into_iter().enumerate() {
            run.adopt(shop, item.clone()).await;
            run.sync_all().await;
        }

        let archived = format!("item_id,archived\n{},yes", first.id.exact_code());
        run.publish(archived).await.unwrap();
        let price = format!("item_id,price\n{},3.10", second.id.exact_code());
        let number = run.publish(price).await.unwrap();
        run.sync_all().await;
        run.withdraw(number).await;
        run.sync_all().await;

        assert_eq!(run.price_in(2, "7"), None);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn adopting_a_variant_brings_the_rest_of_its_product() {
    with_chain(0, async |run| {
        let variants = "item_id,description,price,variant_of,variant_options,archived
1,Thing 11,1.00,Soap,Size=S,no
2,Thing 12,2.00,Soap,Size=M,no
3,Thing 13,3.00,Soap,Size=L,yes
4,Thing 14,4.00,Towel,Size=S,no";
        run.shops[0].import(variants, run.now_ms);
        run.start_with("5,Thing 15,5.00,").await;

        let mut renaming =
            PublishRequest::of_files("Ada", rows("item_id,description\n2,Thing 12 M"));
        renaming.scopes = vec![PublishScope::Store(run.shops[0].id())];
        run.submit(renaming).await;

        let small = run.shops[0].scan("1").unwrap();
        run.adopt(0, small).await;
        run.sync_all().await;

        let sold = run.shops[1].items().into_iter().map(|it| it.description);
        assert_eq!(Vec::from_iter(sold), ["Thing 11", "Thing 12 M"]);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_of_items_with_unrelated_names_is_pointed_out() {
    for (name, is_unrelated) in [("Syrup 0", true), ("Large things 0", false)] {
        with_chain(0, async |run| {
            let code = BARCODES[0];
            run.start_with(&format!("7,Thing 0,2.00,{code}")).await;

            run.publish(format!("{HEADER}\n50,{name},2.00,{code}"))
                .await;

            let is_told = run.questions.contains("no word in common");
            assert_eq!(is_told, is_unrelated, "{}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_dismissal_names_everybody_who_keeps_a_stores_own_record() {
    // The file creates the chain's record, or the chain has had its own under another number.
    for number in ["4", "90"] {
        with_chain(0, async |run| {
            let staff = "employee_id,name,role,pin\n1,Ada,manager,7319\n4,Ben,cashier,8264";
            run.shops[0].import(staff, run.now_ms);
            run.start_with("7,Thing 5,1.00,").await;
            run.publish("employee_id,name,role\n90,Ben,cashier".to_owned())
                .await;

            let rows = format!("1,Ada,manager,no\n{number},Ben,cashier,yes");
            run.publish(format!("employee_id,name,role,left\n{rows}"))
                .await;

            let told = &run.questions;
            assert!(told.contains("with that name: 1 (Ben · "), "{told}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_item_that_a_store_would_sell_beside_its_own_is_questioned() {
    let [code, other_code] = [BARCODES[0], BARCODES[1]];
    for (own, new, is_double) in [
        ("", "50,Thing 5,2.00,".to_owned(), true),
        ("", format!("50,Thing 5,2.00,{code}"), true),
        ("", "7,Thing 5,2.00,".to_owned(), false),
        (code, format!("50,Thing 5,2.00,{code}"), false),
        (code, format!("50,Thing 5,2.00,{other_code}"), false),
    ] {
        with_chain(0, async |run| {
            run.start_with(&format!("7,Thing 5,2.00,{own}")).await;

            run.publish(format!("{HEADER}\n{new}")).await;

            let is_told = run.questions.contains("sells Thing 5 as 7");
            assert_eq!(is_told, is_double, "{own} {new}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_stores_item_that_head_office_has_archived_leaves_its_name_free() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,2.00,").await;
        let mut archiving = PublishRequest::of_files("Ada", rows("item_id,archived\n7,yes"));
        archiving.scopes = vec![PublishScope::Store(run.shops[0].id())];
        run.submit(archiving).await;

        run.publish(format!("{HEADER}\n50,Thing 5,2.00,")).await;

        assert_eq!(run.questions, "");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_question_about_a_tax_that_comes_along_names_the_stores_that_would_charge_it() {
    with_chain(0, async |run| {
        for (shop, name) in run.shops.iter_mut().zip(["Liquor", "Liquor", "Alcohol"]) {
            shop.import(&format!("tax_id,name,rate\nliquor,{name},12"), run.now_ms);
        }
        run.shops[0].import(&format!("{HEADER},tax\n7,Thing 5,9.00,,liquor"), run.now_ms);
        run.start_with("8,Thing 6,1.00,").await;

        let wine = run.shops[0].scan("7").unwrap();
        run.adopt(0, wine).await;

        let expected = format!("would charge it: {}.", run.shops[2].id());
        assert!(run.questions.contains(&expected), "{}", run.questions);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_rate_that_misses_a_tax_of_the_same_name_is_questioned() {
    for (rows_changed, is_missed) in [
        ("wine,Alcohol,10", true),
        ("wine,Alcohol,10\nbeer,Alcohol,10", false),
    ] {
        with_chain(0, async |run| {
            run.shops[0].import(
                "tax_id,name,rate\nwine,Alcohol,9\nbeer,Alcohol,9",
                run.now_ms,
            );
            run.start_with("7,Thing 5,1.00,").await;

            let mut request =
                PublishRequest::of_files("Ada", rows(&format!("tax_id,name,rate\n{rows_changed}")));
            request.scopes = vec![PublishScope::Store(run.shops[0].id())];
            run.submit(request).await;

            let is_told = run.questions.contains("goes on charging Alcohol (9%)");
            assert_eq!(is_told, is_missed, "{}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn adopting_a_second_item_with_one_number_is_questioned() {
    with_chain(0, async |run| {
        run.shops[1].import(
            &format!("{HEADER}\n7,Thing 1,4.00,{}", BARCODES[1]),
            run.now_ms,
        );
        let first = run
            .start_with(&format!("7,Thing 0,2.00,{}", BARCODES[0]))
            .await;
        let second = run.shops[1].scan("7").unwrap();
        run.adopt(0, first).await;

        run.adopt(1, second).await;

        let told = &run.questions;
        assert!(told.contains("keeps meaning the chain's Thing 0"), "{told}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn somebody_hears_of_an_untaxed_item_that_reaches_another_store() {
    for is_shipped in [false, true] {
        with_chain(0, async |run| {
            run.shops[0].import(&format!("{HEADER},tax\n7,Thing 5,9.00,,none"), run.now_ms);
            let item = run.start_with("8,Thing 6,1.00,").await;

            let told = if is_shipped {
                run.transfer(0, 1, item).await;
                run.sync_all().await;
                run.shops[1].exceptions()
            } else {
                run.adopt(0, item).await;
                run.questions.clone()
            };

            assert!(
                told.contains("Thing 5") && told.contains("no tax"),
                "{told}"
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn giving_a_former_employees_number_and_pin_to_another_is_questioned() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 5,1.00,").await;
        run.publish("employee_id,name,role,pin\n10,Pat,cashier,6482".to_owned())
            .await;
        run.publish("employee_id,left\n10,yes".to_owned()).await;

        run.publish("employee_id,name,role\n10,Nora,manager".to_owned())
            .await;

        let told = &run.questions;
        assert!(told.contains("Pat can sign in again"), "{told}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_item_that_a_later_store_would_sell_without_an_age_check_is_questioned() {
    with_chain(0, async |run| {
        for shop in &mut run.shops {
            let mut settings = catalog::Settings::clone(&shop.view().settings());
            let beer = catalog::Category::new(&"beer".into(), None);
            settings.categories.entry(beer).or_default().age_min = Some(21);
            shop.edit(
                Edit::new("owner", vec![Record::Settings(settings)]),
                run.now_ms,
            );
        }
        run.start_with("7,Thing 5,1.00,").await;

        run.publish(format!("{HEADER},department\n9,Thing 6,9.00,,Beer"))
            .await;

        let told = &run.questions;
        assert!(
            told.contains("opens later") && !told.contains("lack them now"),
            "{told}"
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_unit_that_merges_a_stores_item_is_questioned() {
    with_chain(0, async |run| {
        run.shops[0].import(
            "item_id,description,price,sold_by\n7,Thing 5,0.60,lb",
            run.now_ms,
        );
        run.start_with("8,Thing 6,1.00,").await;
        run.publish(format!("{HEADER}\n7,Thing 5,0.25,")).await;

        run.publish("item_id,sold_by\n7,lb".to_owned()).await;

        let told = &run.questions;
        assert!(told.contains("They will be replaced"), "{told}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn each_kind_of_own_term_that_a_publication_replaces_is_named() {
    with_chain(0, async |run| {
        run.start_with("1,Thing 1,1.00,").await;
        run.publish(format!(
            "{HEADER}\n7,Thing 7,6.00,\n8,Thing 8,6.00,\n9,Thing 9,6.00,"
        ))
        .await;
        run.sync_all().await;

        let shop = &mut run.shops[0];
        shop.import("tax_id,name,rate\nt2,Liquor,12\nt3,Food,2", run.now_ms);
        shop.import("item_id,tax\n7,t3\n8,t2\n9,t3", run.now_ms);
        run.sync_all().await;

        run.publish("item_id,tax\n7,none\n8,none\n9,none".to_owned())
            .await;
        for tax in ["Liquor 12%", "Food 2%"] {
            assert!(run.questions.contains(tax), "{}", run.questions);
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_hears_of_each_term_that_a_new_store_would_lack() {
    let barcode = BARCODES[0];
    let chains = format!("{HEADER},department\n9,Thing 0,6.00,{barcode},wine");

    for (column, cell, shown) in [
        ("age_min", "21", "21+"),
        ("deposit", "0.10", "0.10"),
        ("tax", "t2", "Liquor 12%"),
        ("ebt_eligible", "yes", "EBT"),
    ] {
        for is_merged in [true, false] {
            with_chain(0, async |run| {
                run.shops[0].import("tax_id,name,rate\nt2,Liquor,12", run.now_ms);
                if is_merged {
                    let own = format!("{HEADER},{column}\n7,Thing 0,6.00,{barcode},{cell}");
                    run.shops[0].import(&own, run.now_ms);
                }
                run.start_with("1,Thing 1,1.00,").await;
                run.publish(chains.clone()).await;
                run.sync_all().await;

                if !is_merged {
                    assert_eq!(run.review_of_new_store().await, "");
                    run.shops[0].import(&format!("item_id,{column}\n9,{cell}"), run.now_ms);
                    run.sync_all().await;
                }

                let warnings = run.review_of_new_store().await;
                assert!(warnings.contains(shown), "{is_merged}: {warnings}");
                assert!(warnings.contains("1, such as Thing 0"), "{warnings}");

                run.publish(format!("item_id,{column}\n9,{cell}")).await;
                if column == "tax" {
                    let warnings = run.review_of_new_store().await;
                    assert!(warnings.contains("has not published (t2): 1"), "{warnings}");
                    run.publish("tax_id,name,rate\nt2,Liquor,12".to_owned())
                        .await;
                }
                assert_eq!(run.review_of_new_store().await, "");
            })
            .await;
        }
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_keeps_the_category_defaults_that_head_office_leaves_open() {
    use catalog::{Category, CategoryDefaults, Settings};

    let all = CategoryDefaults {
        tax: Some("t2".into()),
        age_min: Some(21),
        ebt: Some(true),
    };
    let only = |term: usize| {
        all.clone().without(catalog::StatedTerms {
            tax: term != 0,
            age_min: term != 1,
            ebt: term != 2,
        })
    };

    for (own, chains) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
        with_chain(0, async |run| {
            let beer = Category::parse("beer > no. 1");
            for shop in &mut run.shops {
                shop.import("tax_id,name,rate\nt2,Liquor,12", run.now_ms);
            }
            run.start_with("1,Thing 1,1.00,").await;

            let mut settings = Settings::clone(&run.shops[0].view().settings());
            settings.categories.insert(beer.clone(), only(own));
            run.shops[0].edit(
                Edit::new("owner", vec![Record::Settings(settings)]),
                run.now_ms,
            );
            run.sync_all().await;

            run.submit_form(AdminCommand::SetCategoryDefaults(beer, only(chains)))
                .await;
            run.publish(format!("{HEADER},department\n9,Thing 9,6.00,,beer > No. 1"))
                .await;
            run.sync_all().await;

            let sold = CategoryDefaults::of(&run.shops[0].scan("9").unwrap());
            let has = [
                sold.tax == all.tax,
                sold.age_min == all.age_min,
                sold.ebt == all.ebt,
            ];
            assert!(has[own] && has[chains], "{own} and {chains}: {sold:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_chains_attributes_leave_a_stores_ebt_term_alone() {
    for is_merged in [true, false] {
        with_chain(0, async |run| {
            let barcode = BARCODES[0];
            let own = format!("{HEADER},attributes\n7,Thing 0,6.00,{barcode},snap=yes wic=yes");
            if is_merged {
                run.shops[0].import(&own, run.now_ms);
            }
            run.start_with("1,Thing 1,1.00,").await;
            run.publish(format!("{HEADER}\n9,Thing 0,6.00,{barcode}"))
                .await;
            run.sync_all().await;
            if !is_merged {
                run.shops[0].import("item_id,attributes\n9,snap=yes wic=yes", run.now_ms);
                run.sync_all().await;
            }

            run.publish("item_id,attributes\n9,organic=yes".to_owned())
                .await;
            assert!(run.questions.contains("wic=yes"), "{}", run.questions);
            run.sync_all().await;

            let sold = run.shops[0].scan(barcode).unwrap();
            assert_eq!(sold.selling.attributes.to_text(), "organic=yes snap=yes");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_file_for_some_stores_leaves_the_values_that_it_repeats_to_the_chain() {
    let items = "item_id,description,price,age_min,deposit,archived";
    let staff = "employee_id,name,role,left";

    for is_region in [false, true] {
        with_chain(0, async |run| {
            run.start_with("1,Thing 1,1.00,").await;
            let store = run.shops[1].id();
            let actor = admin::Actor::unrestricted("Ada");
            let moved = run.hq.set_region(store, "North", &actor, run.now_ms);
            moved.await.unwrap();

            run.publish(format!(
                "{items}\n7,Thing 7,5.00,18,0.10,\n8,Thing 8,8.00,18,0.10,"
            ))
            .await;
            run.publish("employee_id,name,role,pin\n5,Eve,cashier,5820".to_owned())
                .await;
            run.sync_all().await;

            for export in [
                format!("{items}\n7,Thing 7,5.00,18,0.10,no\n8,Thing 8,8.50,18,0.10,no"),
                format!("{staff}\n5,Eve,cashier,no"),
            ] {
                let mut request = PublishRequest::of_files("Ada", rows(&export));
                request.scopes = vec![if is_region {
                    PublishScope::Region("North".to_owned())
                } else {
                    PublishScope::Store(store)
                }];
                run.submit(request).await;
            }
            run.sync_all().await;

            run.publish(format!(
                "{items}\n7,Thing 7,5.50,21,0.20,\n8,Thing 8,8.10,21,0.20,"
            ))
            .await;
            run.publish(format!("{staff}\n5,Eve,cashier,yes")).await;
            run.sync_all().await;

            let shop = &run.shops[1];
            let terms = ["7", "8"].map(|number| {
                let item = shop.scan(number).unwrap();
                (
                    item.price.minor(),
                    item.age_min,
                    item.deposit.map(money::Money::minor),
                )
            });
            assert_eq!(
                terms,
                [(550, Some(21), Some(20)), (850, Some(21), Some(20))]
            );
            assert_eq!(shop.view().employees_with_number("5").len(), 0);

            let mut list = PublishRequest::of_files("Ada", rows("item_id,price\n7,5.50"));
            list.scopes = vec![PublishScope::Store(store)];
            run.submit(list).await;
            assert!(
                run.questions.contains("do not change now"),
                "{}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn moving_a_store_names_what_it_gains_and_loses() {
    with_chain(0, async |run| {
        for shop in &mut run.shops {
            shop.import("tax_id,name,rate\nt2,Liquor,12", run.now_ms);
        }
        run.start_with("1,Thing 1,1.00,").await;
        run.publish(format!("{HEADER}\n7,Thing 7,5.00,")).await;
        let [north, other, _] = run.shops.each_ref().map(Shop::id);
        let actor = admin::Actor::unrestricted("Ada");
        let moved = run.hq.set_region(north, "North", &actor, run.now_ms);
        moved.await.unwrap();

        for csv in [
            "item_id,description,price\n7,Thing 7,5.50\n8,Thing 8,8.00",
            "employee_id,name,role,pin\n5,Eve,cashier,5820",
            "tax_id,name,rate\nt2,Liquor,11",
        ] {
            let mut request = PublishRequest::of_files("Ada", rows(csv));
            request.scopes = vec![PublishScope::Region("North".to_owned())];
            run.submit(request).await;
        }
        run.sync_all().await;

        for (store, region, has_effect) in [
            (north, "Nort", true),
            (other, "North", true),
            (north, "North", false),
            (other, "South", false),
        ] {
            let questions = run.hq.review_move(store, region, run.now_ms).await.unwrap();
            let text = String::from_iter(questions.iter().map(|it| it.0.to_string()));
            for name in ["5.50", "Thing 8", "Eve", "11%"] {
                assert_eq!(text.contains(name), has_effect, "{region}: {text}");
            }
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_regions_file_overrules_a_store_with_the_value_that_it_repeats() {
    with_chain(0, async |run| {
        run.start_with("1,Thing 1,1.00,").await;
        let actor = admin::Actor::unrestricted("Ada");
        for store in run.shops.each_ref().map(Shop::id) {
            let moved = run.hq.set_region(store, "North", &actor, run.now_ms);
            moved.await.unwrap();
        }
        run.publish("item_id,description,price,age_min\n7,Thing 7,5.00,21".to_owned())
            .await;
        run.sync_all().await;
        run.shops[1].import("item_id,age_min\n7,18", run.now_ms);
        run.sync_all().await;

        let mut request = PublishRequest::of_files("Ada", rows("item_id,age_min\n7,21"));
        request.scopes = vec![PublishScope::Region("North".to_owned())];
        run.submit(request).await;
        run.sync_all().await;

        assert_eq!(run.shops[1].scan("7").unwrap().age_min, Some(21));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_chains_tax_has_the_published_rate_and_not_the_oldest_stores() {
    with_chain(0, async |run| {
        run.start_with("1,Thing 1,1.00,").await;

        run.publish("tax_id,name\nstandard,General tax".to_owned())
            .await;

        let mut new = Shop::without_taxes(9);
        let profile = store_profile(new.id(), &[SIGNING_LANE]);
        let enrolled = run.hq.enroll_directly("New", "", profile, run.now_ms);
        enrolled.await.unwrap();

        let (after, first) = new.next_publication(&run.hq, run.now_ms).await.unwrap();
        for edit in lane::publication_edits(&first, after, &new.view(), run.now_ms).unwrap() {
            new.edit(edit, run.now_ms);
        }

        let tax = new.view().tax(&"standard".into()).unwrap();
        assert_eq!(
            (&*tax.name, tax.rate),
            ("General tax", Rate::from_percent(9))
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_tax_that_was_published_to_one_store_is_missing_in_the_others() {
    with_chain(0, async |run| {
        run.shops[0].import("tax_id,name,rate\nt2,Liquor,10", run.now_ms);
        run.start_with("1,Thing 1,1.00,").await;

        let mut request = PublishRequest::of_files("Ada", rows("tax_id,name,rate\nt2,Liquor,13"));
        request.scopes = vec![PublishScope::Store(run.shops[0].id())];
        run.submit(request).await;
        run.sync_all().await;

        run.publish("item_id,description,price,tax\n7,Thing 7,9.00,t2".to_owned())
            .await;
        assert!(
            run.questions.contains("some stores lack (2)"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_list_that_replaces_a_stores_own_rules_is_questioned() {
    let ban = |department: &str| {
        format!(
            "[[not_sold]]\ngoods.departments = ['{department}']\nfrom = '00:00'\nuntil = '06:00'\n"
        )
    };

    for (chains, is_lost) in [(ban("wine"), true), (ban("gin") + &ban("wine"), false)] {
        with_chain(0, async |run| {
            let own = catalog::Settings::from_toml(&ban("gin")).unwrap();
            run.shops[1].edit(Edit::new("owner", vec![Record::Settings(own)]), run.now_ms);
            run.start_with("1,Thing 1,1.00,").await;

            let file = catalog::FilePart::Settings(chains);
            run.submit(PublishRequest::of_files("Ada", vec![file]))
                .await;
            run.sync_all().await;

            let bans = run.shops[1].view().settings().not_sold.len();
            assert_eq!(bans == 1, is_lost);
            assert_eq!(
                run.questions.contains("lose rules"),
                is_lost,
                "{}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_shipment_of_another_size_or_brand_stays_apart() {
    for (terms, items) in [
        ("500 ml,Acme", 1),
        (",", 1),
        ("1 l,Acme", 2),
        ("500 ml,Best", 2),
    ] {
        with_chain(0, async |run| {
            let header = "item_id,description,price,net_quantity,brand";
            run.shops[0].import(&format!("{header}\n7,Thing 7,9.00,500 ml,Acme"), run.now_ms);
            run.shops[1].import(&format!("{header}\n7,Thing 7,9.00,{terms}"), run.now_ms);
            run.start_with("8,Thing 8,1.00,").await;

            run.transfer(0, 1, run.shops[0].scan("7").unwrap()).await;
            run.sync_all().await;

            let on_sale = run.shops[1].items().into_iter().filter(|it| !it.archived);
            assert_eq!(on_sale.count(), items, "{terms}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_old_export_that_ends_a_special_tax_is_questioned() {
    with_chain(1, async |run| {
        run.start_with("7,Thing 0,2.00,").await;
        run.publish("tax_id,name,rate\nliquor,Liquor,15".to_owned())
            .await;
        run.publish("item_id,description,price,tax\n8,Thing 8,9.00,liquor".to_owned())
            .await;

        run.publish("item_id,description,price,tax\n8,Thing 8,9.00,standard".to_owned())
            .await;
        assert!(
            run.questions.contains("from Liquor 15% to Sales tax 9%"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_item_is_compared_with_its_category_wherever_that_is_kept() {
    let terms = [
        ("age_min", "21", ", 21+"),
        ("deposit", "0.10", ", +0.10"),
        ("tax", "none", " 0%"),
    ];

    for ((column, cell, usual), is_at_head_office) in
        terms.into_iter().flat_map(|it| [(it, false), (it, true)])
    {
        with_chain(1, async |run| {
            run.start_with("7,Thing 0,2.00,").await;

            let header = "item_id,description,price,department";
            let neighbors = format!(
                "{header},{column}\n11,Thing 11,2.00,Drinks,{cell}\n12,Thing 12,2.00,Drinks,{cell}"
            );
            if is_at_head_office {
                run.publish(neighbors).await;
            } else {
                run.shops[1].import(&neighbors, run.now_ms);
            }
            run.sync_all().await;

            for (file, is_asked) in [
                (format!("{header}\n21,Thing 21,2.00,Toys"), false),
                (
                    format!("{header},{column}\n22,Thing 22,2.00,Drinks,{cell}"),
                    false,
                ),
                (format!("{header}\n23,Thing 23,2.00,Drinks"), true),
            ] {
                run.publish(file.clone()).await;

                let asked = run.questions.matches("in their category have").count();
                assert_eq!(asked, usize::from(is_asked), "{file}: {}", run.questions);
                assert!(
                    !is_asked || run.questions.contains(usual),
                    "{}",
                    run.questions
                );
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_gets_its_price_back_in_whichever_order_an_items_publications_are_withdrawn() {
    for is_oldest_first in [true, false] {
        with_chain(1, async |run| {
            let item = run
                .start_with(&format!("7,Thing 0,9.00,{}", BARCODES[0]))
                .await;
            let row = |price| format!("{HEADER}\n{},Thing 0,{price},{}", item.id, BARCODES[0]);

            let first = run.publish(row("9.00")).await;
            run.sync_all().await;
            run.publish(format!("item_id,price\n{},10.50", item.id))
                .await;
            run.sync_all().await;
            let repeated = run.publish(row("10.60")).await;
            run.sync_all().await;
            assert_eq!(run.price_in(0, "7"), Some(1060));

            let mut numbers = [repeated, first].map(Option::unwrap);
            if is_oldest_first {
                numbers.reverse();
            }
            for number in numbers {
                run.withdraw(number).await;
                run.sync_all().await;
            }
            assert_eq!(run.price_in(0, "7"), Some(900), "{is_oldest_first}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_hears_of_a_new_variant_that_is_unlike_the_others_in_a_store() {
    let terms = [
        ("tax", "vape", "standard", "Vape 20%"),
        ("age_min", "18", "21", "18+"),
        ("deposit", "0.05", "0.10", "+0.05"),
    ];

    for ((column, chains, stores, shown), is_published) in
        itertools::iproduct!(terms, [true, false])
    {
        with_chain(1, async |run| {
            run.start_with("7,Thing 0,2.00,").await;
            run.publish("tax_id,name,rate\nvape,Vape,20".to_owned())
                .await;

            let header = "item_id,description,option,group,price";
            run.publish(format!(
                "{header},{column}\n41,Thing 4 pod,Mint,va,15,{chains}"
            ))
            .await;
            run.publish(format!("{header}\n42,Thing 4 pod,Berry,va,15"))
                .await;
            assert!(!run.questions.contains("sells there"), "{}", run.questions);
            run.sync_all().await;

            let file = format!("item_id,{column}\n41,{stores}\n42,{stores}");
            if is_published {
                let mut request = PublishRequest::of_files("Ada", rows(&file));
                request.scopes = vec![PublishScope::Store(run.shops[1].id())];
                run.submit(request).await;
            } else {
                run.shops[1].import(&file, run.now_ms);
            }
            run.sync_all().await;

            run.publish(format!("{header}\n43,Thing 4 pod,Mango,va,15"))
                .await;
            run.sync_all().await;

            // The new variant is like the others, or head office has been told.
            let [old, new] = ["41", "43"].map(|it| run.shops[1].scan(it).unwrap());
            let is_alike =
                (&old.tax, old.age_min, old.deposit) == (&new.tax, new.age_min, new.deposit);
            let is_told = run.questions.contains(&format!("{shown}, but"));
            assert_ne!(is_alike, is_told, "{column}: {}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_shows_a_deposit_however_each_side_charges_it() {
    let file = |id: u8, cells: &str| {
        format!(
            "{HEADER},deposit,linked\n{id}0,Thing {id}0 crate,0.25,,,\n{id},Thing 0,1.00,{},{cells}",
            BARCODES[0]
        )
    };
    let cases = [
        ("0.25,", ",90", "+0.25, +0.25 Thing 90 crate."),
        (",70", "0.25,", "+0.25, +0.25 Thing 70 crate."),
        (
            ",70",
            ",90",
            "Thing 70 crate to Sales tax 5%, +0.25 Thing 90 crate.",
        ),
        (",", ",90", "to Sales tax 5%, +0.25 Thing 90 crate."),
    ];

    for ((own, chains, shown), is_joining) in itertools::iproduct!(cases, [true, false]) {
        with_chain(1, async |run| {
            run.shops[0].import(&file(7, own), run.now_ms);
            if !is_joining {
                run.start_with("1,Thing 1,1.00,").await;
            }

            run.publish(file(9, chains)).await;
            if is_joining {
                run.questions = run.review_of_joining().await;
            }
            assert!(run.questions.contains(shown), "{shown}: {}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_hears_of_each_barcode_that_keeps_selling_a_stores_item() {
    const BARCODE: &str = "4012345678901";

    let file = |id: u8, price: &str, cells: &str| {
        format!(
            "{HEADER},kit,unit,fee\n{id}0,Thing {id}0 can,1.00,,,,\n{id},Thing 0,{price},{},{cells}",
            BARCODE
        )
    };

    for (own, chains) in [
        (",,", ",,"),
        ("70 x 6,,", ",,"),
        (",,", "90 x 6,,"),
        ("70 x 6,,", "90 x 6,,"),
        (",lb,", ",,"),
        (",,yes", ",,"),
    ] {
        with_chain(1, async |run| {
            run.shops[0].import(&file(7, "5.00", own), run.now_ms);
            run.start_with("1,Thing 1,1.00,").await;

            run.publish(file(9, "6.00", chains)).await;
            run.sync_all().await;

            assert_eq!(
                run.questions
                    .contains("still sells 4012345678901 as Thing 0"),
                run.price_in(0, BARCODE) != Some(600),
                "{own} {chains}: {}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_first_variant_takes_a_stores_own_terms_without_a_question() {
    with_chain(1, async |run| {
        run.start_with("7,Thing 0,2.00,").await;
        run.publish(format!("{HEADER},department\n9,Thing 9 ale,6.00,,Beer"))
            .await;
        run.sync_all().await;
        run.shops[1].import("item_id,age_min,deposit\n9,21,0.10", run.now_ms);
        run.sync_all().await;

        run.submit_form(AdminCommand::SaveProduct(Box::new(admin::ProductFields {
            item: Some("9".into()),
            shared: admin::ItemFields::default(),
            options: vec![("Size".to_owned(), vec!["S".to_owned(), "L".to_owned()])],
        })))
        .await;
        assert!(
            !run.questions.contains("would sell with"),
            "{}",
            run.questions
        );
        run.sync_all().await;

        let variants = Vec::from_iter(
            run.shops[1]
                .items()
                .into_iter()
                .filter(|it| it.product().is_some()),
        );
        assert_eq!(
            Vec::from_iter(variants.iter().map(|it| it.age_min)),
            [Some(21); 2]
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_hears_of_a_shipped_copy_that_misses_a_merge() {
    for is_code_taken in [true, false] {
        with_chain(1, async |run| {
            let header = "item_id,description,price,plu,unit";
            run.shops[0].import(
                &format!("{header}\n7,Thing 7 avocado,1.50,4046,"),
                run.now_ms,
            );
            if is_code_taken {
                run.shops[1].import(
                    &format!("{header}\n8,Thing 8 avocados,3.00,4046,lb"),
                    run.now_ms,
                );
            }
            run.start_with("1,Thing 1,1.00,").await;

            let avocado = run.shops[0].scan("7").unwrap();
            run.transfer(0, 1, avocado).await;
            run.sync_all().await;
            run.publish(format!("{header}\n9,Thing 7 avocado,1.80,4046,"))
                .await;
            run.sync_all().await;

            let items = run.shops[1].items();
            let on_sale = items.iter().filter(|it| thing_of(it) == 7 && !it.archived);
            assert_eq!(
                run.questions.contains("will therefore have twice"),
                on_sale.count() > 1,
                "{is_code_taken}: {}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_row_for_one_store_asks_before_it_replaces_the_barcode_of_a_namesake() {
    with_chain(1, async |run| {
        let own = format!("{HEADER}\n3,Thing 3,5.00,{}", BARCODES[0]);
        run.shops[0].import(&own, run.now_ms);
        run.shops[0].enroll(&run.hq, run.now_ms).await;
        run.shops[0].sync(&run.hq, run.now_ms).await;

        for barcode in [BARCODES[1], ""] {
            let file = format!("{HEADER}\n3,Thing 3,5.50,{barcode}");
            let mut request = PublishRequest::of_files("Ada", rows(&file));
            request.dry_run = true;

            let outcome = run.hq.publish(request, run.now_ms).await.unwrap();
            let questions = outcome.preview.questions.join(" ");
            assert!(
                questions.contains("will no longer sell Thing 3"),
                "{questions}"
            );
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_old_staff_list_asks_before_it_sets_the_pins_again() {
    with_chain(1, async |run| {
        run.start_with("7,Thing 0,2.00,").await;

        for (pins, is_asked) in [(["5820", "6931"], false), (["5821", "6932"], true)] {
            let [one, other] = pins;
            run.publish(format!(
                "employee_id,name,role,pin\n1,Ada,manager,{one}\n2,Bo,cashier,{other}"
            ))
            .await;
            assert_eq!(
                run.questions.contains("already have a PIN"),
                is_asked,
                "{pins:?}"
            );
        }

        run.publish("employee_id,pin\n2,6933".to_owned()).await;
        assert!(run.questions.contains("already have a PIN"));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn each_barcode_of_a_stores_item_sells_the_chains_item_that_has_it() {
    let [peach, greek] = BARCODES;
    let rows = [
        format!("61,Thing 0 peach,1.10,{peach}"),
        format!("62,Thing 0 Greek,1.90,{greek}"),
    ];

    for (files, is_joining) in itertools::iproduct!([&rows[..], &[rows.join("\n")]], [true, false])
    {
        with_chain(1, async |run| {
            let own = format!("{HEADER},age_min,deposit\n50,Thing 0,1.00,{peach};{greek},21,0.10");
            run.shops[0].import(&own, run.now_ms);
            run.shops[0].import("item_id,recalled_lots,reason\n50,L7,glass", run.now_ms);
            if !is_joining {
                run.start_with("1,Thing 1,1.00,").await;
            }

            for file in files {
                run.publish(format!("{HEADER}\n{file}")).await;
                if !is_joining {
                    run.sync_all().await;
                }
            }
            if is_joining {
                run.start_with("1,Thing 1,1.00,").await;
            } else if files.len() == 1 {
                assert!(run.questions.contains("becomes both"), "{}", run.questions);
            }
            run.sync_all().await;

            for (barcode, price) in [(peach, 110), (greek, 190)] {
                let sold = run.shops[0].scan(barcode).unwrap();
                assert_eq!(
                    (sold.price.minor(), sold.age_min, sold.deposit.is_some()),
                    (price, Some(21), true),
                    "{files:?}, {is_joining}"
                );

                let is_merged_at_once = is_joining || files.len() == 1;
                assert!(
                    !is_merged_at_once
                        || run.shops[0]
                            .view()
                            .recall(&sold.id, catalog::RecallIssuer::Store)
                            .is_some()
                );
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_is_asked_before_a_new_item_takes_an_adopted_items_number() {
    for (is_adopted, barcode) in itertools::iproduct!([true, false], [BARCODES[1], ""]) {
        with_chain(1, async |run| {
            let item = run
                .start_with(&format!("7,Thing 0,3.00,{}", BARCODES[0]))
                .await;
            if is_adopted {
                run.adopt(0, item).await;
                run.sync_all().await;
            }

            run.publish(format!("{HEADER}\n7,Thing 1,3.20,{barcode}"))
                .await;
            assert_eq!(
                run.questions.contains("that the chain already uses"),
                is_adopted,
                "{}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_of_one_stores_item_spares_other_goods_with_its_number() {
    for number in ["7", "4040"] {
        with_chain(1, async |run| {
            let other = format!("{HEADER}\n{number},Thing 6 leeks,1.00,4040");
            run.shops[1].import(&other, run.now_ms);
            let item = run.start_with(&format!("{number},Thing 5,3.00,")).await;

            run.publish(format!(
                "item_id,recalled_lots,reason\n{},*,glass",
                item.id.0
            ))
            .await;
            run.sync_all().await;

            let recalls = |shop: &Shop| {
                let store: &dyn Reference = &shop.view();
                store.recalls_of(&shop.scan(number).unwrap()).count()
            };
            assert_eq!([0, 1].map(|it| recalls(&run.shops[it])), [1, 0]);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_stops_goods_that_reach_a_store_later_until_it_is_lifted() {
    let [barcode, _] = BARCODES;
    let padded = format!("{barcode:0>14}");
    let routes = ["shipment", "own item", "publication", "adoption"];
    let names = [barcode, &padded, &barcode[..12], "4-006381 333931", "7"];

    for (named, route) in itertools::iproduct!(names, routes) {
        with_chain(1, async |run| {
            let item = run.start_with(&format!("7,Thing 0,3.00,{barcode}")).await;
            run.publish(format!("item_id,recalled_lots,reason\n{named},*,glass"))
                .await;
            run.sync_all().await;

            let file = format!("{HEADER}\n80,Thing 0,3.00,{barcode}");
            match route {
                "shipment" => run.transfer(0, 1, item).await,
                "own item" => run.shops[1].import(&file, run.now_ms),
                "publication" => _ = run.publish(file).await,
                _ => run.adopt(0, item).await,
            }
            run.sync_all().await;

            let is_recalled = |shop: &Shop| {
                let sold = shop.scan(barcode).unwrap();
                let store: &dyn Reference = &shop.view();
                store.recalls_of(&sold).any(|it| it.covers_lot(None))
            };
            assert!(run.shops[..2].iter().all(is_recalled), "{named}, {route}");

            run.publish(format!("item_id,recalled_lots,reason\n{barcode},,over"))
                .await;
            run.sync_all().await;
            assert!(!run.shops[..2].iter().any(is_recalled), "{named}, {route}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_is_asked_about_a_code_that_sells_other_goods_in_any_store() {
    let routes = [
        ("own item", "will go on selling Thing 5"),
        ("shipment", "would sell another item"),
        ("adoption", "would sell another item"),
    ];

    for ((route, question), code) in itertools::iproduct!(routes, ["4040", IN_STORE_CODE]) {
        with_chain(1, async |run| {
            let item = run
                .start_with(&format!("7,Thing 5 plums,3.00,{code}"))
                .await;
            match route {
                "shipment" => run.transfer(0, 1, item).await,
                "adoption" => run.adopt(0, item).await,
                _ => {}
            }
            run.sync_all().await;

            run.publish(format!("{HEADER}\n80,Thing 6 leeks,3.20,{code}"))
                .await;
            assert!(
                run.questions.contains(question),
                "{route}, {code}: {}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn archiving_an_item_asks_about_the_items_that_need_it() {
    for column in ["kit", "linked"] {
        with_chain(1, async |run| {
            run.start_with("7,Thing 5,3.00,").await;
            run.publish(format!("{HEADER}\n80,Thing 6,1.00,\n81,Thing 7,1.00,"))
                .await;
            run.publish(format!("{HEADER},{column}\n82,Thing 8,2.00,,80"))
                .await;

            for (number, is_needed) in [(81, false), (80, true)] {
                run.publish(format!("item_id,archived\n{number},yes")).await;
                assert_eq!(
                    run.questions.contains("Thing 8 needs Thing 6"),
                    is_needed,
                    "{column}: {}",
                    run.questions
                );
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_hears_of_restricted_goods_that_arrive_outside_its_sales_bans() {
    for (department, is_shipped) in itertools::iproduct!(["Gin", "Spirits"], [true, false]) {
        with_chain(0, async |run| {
            let ban = "[[not_sold]]\ngoods.departments = ['gin']\ndays = ['sun']";
            let own = catalog::Settings::from_toml(ban).unwrap();
            run.shops[1].edit(Edit::new("owner", vec![Record::Settings(own)]), run.now_ms);

            let file = format!("{HEADER},department,age_min\n7,Thing 5,9.00,,{department},21");
            if is_shipped {
                run.shops[0].import(&file, run.now_ms);
                let item = run.start_with("7,Thing 5,9.00,").await;
                run.transfer(0, 1, item).await;
            } else {
                run.start_with("1,Thing 1,1.00,").await;
                run.publish(file).await;
            }
            run.sync_all().await;

            let told = run.shops[1].exceptions();
            assert_eq!(
                told.contains("sales bans covers it"),
                department == "Spirits",
                "{department}, {is_shipped}: {told}"
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_kit_brings_its_components_at_every_depth() {
    for is_shipped in [true, false] {
        with_chain(1, async |run| {
            let rows = "7,Thing 5,1.00,,\n8,Thing 6,5.00,,7 x 6\n9,Thing 7,18.00,,8 x 4";
            run.shops[0].import(&format!("{HEADER},kit\n{rows}"), run.now_ms);
            let can = run.start_with("7,Thing 5,1.00,").await;

            let case = run.shops[0].scan("9").unwrap();
            if is_shipped {
                run.transfer(0, 1, case).await;
            } else {
                run.adopt(0, case).await;
            }
            run.sync_all().await;

            assert!(run.shops[1].view().item(&can.id).is_some(), "{is_shipped}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_stores_items_keep_their_companions_when_head_office_publishes_their_rows() {
    let cells = [("kit", "7 x 6"), ("linked", "7"), ("choose", "2 of 7")];

    for ((column, cell), has_part) in itertools::iproduct!(cells, [true, false]) {
        with_chain(1, async |run| {
            let part = "7,Thing 5,1.00,,";
            let main = format!("{HEADER},{column}\n8,Thing 6,5.00,,{cell}");
            let shop = &mut run.shops[0];
            shop.import(&format!("{main}\n{part}"), run.now_ms);
            shop.enroll(&run.hq, run.now_ms).await;
            shop.sync(&run.hq, run.now_ms).await;

            let file = if has_part {
                format!("{main}\n{part}")
            } else {
                main
            };
            run.publish(file).await;
            assert_eq!(run.questions.contains("lack item 7"), !has_part);
            run.shops[0].sync(&run.hq, run.now_ms + 1000).await;

            let shop = &run.shops[0];
            let needed = Vec::from_iter(shop.scan("8").unwrap().selling.companions().cloned());
            assert_eq!(needed, [shop.scan("7").unwrap().id], "{column}, {has_part}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_by_a_number_of_different_goods_is_questioned() {
    for (other, is_asked) in [("Thing 5", false), ("Thing 6", true)] {
        with_chain(1, async |run| {
            run.shops[1].import(&format!("{HEADER}\n7,{other},1.00,"), run.now_ms);
            run.start_with("7,Thing 5,3.00,").await;

            run.publish("item_id,recalled_lots,reason\n7,*,glass".to_owned())
                .await;
            assert_eq!(run.questions.contains("for different goods"), is_asked);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_says_which_terms_the_store_will_have_whenever_they_were_published() {
    let histories: [&[&str]; 4] = [
        &["item_id,description,price\n80,Thing 0,2.00"],
        &["item_id,description,price,tax\n80,Thing 0,2.00,standard"],
        &["item_id,description,price,age_min\n80,Thing 0,2.00,18"],
        &[
            "item_id,description,price,age_min\n80,Thing 0,2.00,18",
            "item_id,age_min\n80,",
        ],
    ];

    for history in histories {
        with_chain(0, async |run| {
            let [barcode, _] = BARCODES;
            let liquor = testkit::journals::tax("t2", "Liquor", Rate::from_percent(12));
            run.shops[0].edit(Edit::new("owner", vec![Record::Tax(liquor)]), run.now_ms);

            let own = format!("{HEADER},tax,age_min\n7,Thing 0,2.00,{barcode},t2,21");
            run.shops[0].import(&own, run.now_ms);
            let own = run.start_with(&format!("7,Thing 0,2.00,{barcode}")).await;
            let before = admin::describe_sale_terms(&own, &run.shops[0].view());

            for file in history {
                run.publish((*file).to_owned()).await;
                run.sync_all().await;
            }
            run.publish(format!("item_id,gtin\n80,{barcode}")).await;
            run.sync_all().await;

            let shop = &run.shops[0];
            let after = admin::describe_sale_terms(&shop.scan(barcode).unwrap(), &shop.view());
            assert!(
                before == after
                    || run
                        .questions
                        .contains(&format!("from {before} to {after}.")),
                "{history:?} gives {after}: {}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn adopting_an_item_that_its_store_has_recalled_is_questioned() {
    for (lots, is_asked) in [(&["*"][..], true), (&["L7"], true), (&["*", ""], false)] {
        with_chain(1, async |run| {
            let item = run.start_with("7,Thing 5,3.00,").await;
            for lot in lots {
                let file = format!("item_id,recalled_lots,reason\n7,{lot},glass");
                run.shops[0].import(&file, run.now_ms);
                run.sync_all().await;
            }

            run.adopt(0, item).await;
            assert_eq!(run.questions.contains("are recalled"), is_asked, "{lots:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_that_matches_no_item_is_questioned() {
    let [known, unknown] = BARCODES;

    with_chain(1, async |run| {
        run.start_with(&format!("7,Thing 0,3.00,{known}")).await;
        run.publish(format!("{HEADER}\n80,Thing 5,1.00,")).await;

        for named in ["7", "80", known, &known[..12], "777123", unknown] {
            run.publish(format!("item_id,recalled_lots,reason\n{named},*,glass"))
                .await;
            assert_eq!(
                run.questions.contains("match no item"),
                ["777123", unknown].contains(&named),
                "{named}"
            );
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_stops_shipped_goods_that_have_left_their_code_to_the_receivers() {
    // The second barcode is also a valid card number.
    for code in [BARCODES[0], "4006381333023", "4046"] {
        with_chain(1, async |run| {
            let own = format!("{HEADER}\n8,Thing 0 leeks,30.00,{code}");
            run.shops[1].import(&own, run.now_ms);
            let item = run
                .start_with(&format!("7,Thing 0 plums,1.00,{code}"))
                .await;

            for (from, to) in [(0, 1), (1, 2)] {
                run.transfer(from, to, item.clone()).await;
                run.sync_all().await;
            }
            assert_eq!(run.shops[1].view().item(&item.id).unwrap().codes, []);

            let cleared = format!("item_id,attributes\n{},", item.id.exact_code());
            run.shops[1].import(&cleared, run.now_ms);

            for (lots, is_recalled) in [("*", true), ("", false)] {
                run.publish(format!("item_id,recalled_lots,reason\n{code},{lots},glass"))
                    .await;
                run.sync_all().await;

                for shop in &run.shops {
                    let store: &dyn Reference = &shop.view();
                    let recalls = store.recalls_of(&store.item(&item.id).unwrap()).count();
                    assert_eq!(recalls > 0, is_recalled, "{code}");
                }
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_items_that_an_adopted_one_needs_are_merged_and_follow_the_chain() {
    for (column, cell) in [("kit", "7 x 4"), ("linked", "7"), ("choose", "2 of 7")] {
        with_chain(1, async |run| {
            let [barcode, _] = BARCODES;
            let part = format!("7,Thing 0,1.00,{barcode}");
            let file = format!("{HEADER},{column}\n{part},\n8,Thing 6,4.00,,{cell}");
            run.shops[0].import(&file, run.now_ms);
            run.shops[1].import(&format!("{HEADER}\n21,Thing 0,1.10,{barcode}"), run.now_ms);
            run.start_with(&part).await;

            let main = run.shops[0].scan("8").unwrap();
            run.adopt(0, main).await;
            assert!(run.questions.contains("becomes"), "{}", run.questions);
            run.sync_all().await;

            run.publish(format!("gtin,price\n{barcode},1.25")).await;
            run.sync_all().await;
            assert_eq!(
                [0, 1, 2].map(|shop| run.price_in(shop, barcode)),
                [Some(125); 3],
                "{column}"
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_later_store_is_told_each_tax_that_head_office_has_not_chosen_for_it() {
    for (is_adopted, charged) in [(true, "Liquor (12%)"), (false, "Meals (11%)")] {
        with_chain(0, async |run| {
            for (shop, name, percent) in [(0, "Meals", 11), (1, "Liquor", 12)] {
                let tax = testkit::journals::tax("t2", name, Rate::from_percent(percent));
                run.shops[shop].edit(Edit::new("owner", vec![Record::Tax(tax)]), run.now_ms);
            }

            let file = format!("{HEADER},tax\n7,Thing 5,9.00,,t2");
            let older = &mut run.shops[1];
            older.import(&file, run.now_ms);
            older.enroll(&run.hq, run.now_ms).await;
            older.sync(&run.hq, run.now_ms).await;

            if is_adopted {
                let item = older.items().remove(0);
                run.adopt(1, item).await;
            } else {
                run.publish(format!("{HEADER},tax\n80,Thing 6,9.00,,t2"))
                    .await;
            }
            run.now_ms += 1000;

            let warnings = run.review_of_new_store().await;
            assert_eq!(warnings.contains(charged), is_adopted, "{warnings}");

            let review = run.review_of_joining().await;
            assert!(
                review.contains(&format!("with the tax {charged}")),
                "{review}"
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_stores_recall_of_a_lot_travels_with_its_shipments() {
    for number in ["7", "80"] {
        with_chain(1, async |run| {
            run.start_with(&format!("7,Thing 0,3.00,{}", BARCODES[0]))
                .await;
            run.publish(format!("{HEADER}\n80,Thing 5,1.00,")).await;
            run.sync_all().await;

            let recall = |lots| format!("item_id,recalled_lots,reason\n{number},{lots},glass");
            let is_recalled = |shop: &Shop, lot| {
                let store: &dyn Reference = &shop.view();
                let item = shop.scan(number).unwrap();
                store.recalls_of(&item).any(|it| it.covers_lot(Some(lot)))
            };
            let item = run.shops[0].scan(number).unwrap();

            run.shops[0].import(&recall("L7"), run.now_ms);
            for lot in ["L4", "L5", "L6"] {
                let mut request = PublishRequest::of_files("Ada", rows(&recall(lot)));
                request.scopes = vec![PublishScope::Store(run.shops[0].id())];
                run.submit(request).await.unwrap();
            }
            run.sync_all().await;
            run.transfer(0, 1, item.clone()).await;
            run.sync_all().await;
            assert_eq!(
                ["L4", "L5", "L6", "L7", "L8"].map(|lot| is_recalled(&run.shops[1], lot)),
                [true, true, true, true, false]
            );

            // The receiver can lift it for good.
            let lifted = vec![RecordWrite::Recall(catalog::Recall::lifted(
                item.id.clone(),
            ))];
            let lifted = RecordWrite::expand_recalls(lifted, &run.shops[1].view());
            run.shops[1].write(lifted, run.now_ms);
            run.sync_all().await;
            run.transfer(0, 1, item).await;
            run.sync_all().await;
            assert!(!is_recalled(&run.shops[1], "L7"));
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_for_stores_that_lack_its_item_is_questioned() {
    with_chain(1, async |run| {
        let item = run
            .start_with(&format!("7,Thing 0,3.00,{}", BARCODES[0]))
            .await;
        run.transfer(0, 1, item).await;
        run.sync_all().await;

        for (shop, named) in itertools::iproduct!(0..3, ["7", BARCODES[0]]) {
            let file = format!("item_id,recalled_lots,reason\n{named},*,glass");
            let mut request = PublishRequest::of_files("Ada", rows(&file));
            request.scopes = vec![PublishScope::Store(run.shops[shop].id())];
            run.submit(request).await;

            let is_asked = run.questions.contains("match no item");
            assert_eq!(is_asked, shop == 2, "{named} in {shop}");
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_by_a_plu_code_that_sells_different_goods_is_questioned() {
    for (other, is_asked) in [("Thing 0 leeks", true), ("Thing 0 plums", false)] {
        with_chain(1, async |run| {
            run.shops[1].import(&format!("{HEADER}\n8,{other},3.00,4046"), run.now_ms);
            run.start_with("7,Thing 0 plums,1.00,4046").await;

            run.publish("item_id,recalled_lots,reason\n4046,*,glass".to_owned())
                .await;
            assert_eq!(
                run.questions.contains("reaches all of them"),
                is_asked,
                "{}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_is_reviewed_with_the_values_that_were_published_to_only_its_store() {
    with_chain(1, async |run| {
        let item = run
            .start_with(&format!("7,Thing 0,3.00,{}", BARCODES[0]))
            .await;

        let file = format!("item_id,price,age_min\n{},3.50,21", item.id);
        let mut request = PublishRequest::of_files("Ada", rows(&file));
        request.scopes = vec![PublishScope::Store(run.shops[0].id())];
        run.submit(request).await.unwrap();
        run.sync_all().await;

        run.publish(format!("{HEADER}\n80,Thing 0,3.10,{}", BARCODES[0]))
            .await;
        for expected in ["(3.50)", "but none at head office"] {
            assert!(run.questions.contains(expected), "{}", run.questions);
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_names_the_minimum_price_that_stays() {
    for price in ["2.90", "3.10"] {
        with_chain(1, async |run| {
            let [barcode, _] = BARCODES;
            let own = format!("{HEADER},floor\n8,Thing 0,3.00,{barcode},2.80");
            run.shops[1].import(&own, run.now_ms);
            let item = run
                .start_with(&format!("7,Thing 0,{price},{barcode}"))
                .await;

            run.adopt(0, item).await;
            run.sync_all().await;

            let floor = run.shops[1].scan(barcode).unwrap().selling.floor;
            assert_eq!(floor.map(money::Money::minor), Some(280));
            assert!(run.questions.contains("below 2.80"), "{}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn every_new_standard_rate_says_that_a_stores_own_general_tax_stays() {
    with_chain(0, async |run| {
        run.shops[0] = Shop::without_taxes(1);
        run.shops[0].import("tax_id,name,rate\nstate,Sales tax,5", run.now_ms);
        run.start_with("7,Thing 5,1.00,").await;

        for rate in [6, 7] {
            run.publish(format!("tax_id,name,rate\nstandard,Sales tax,{rate}"))
                .await;
            assert!(
                run.questions.contains("goes on charging Sales tax (5%)"),
                "{rate}: {}",
                run.questions
            );

            // The model expects no store to follow the chain's rate.
            run.now_ms += 60_000;
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_code_for_a_new_store_names_the_stores_whose_terms_are_not_known_yet() {
    with_chain(1, async |run| {
        run.publish(format!("{HEADER}\n80,Thing 5,1.00,")).await;
        run.shops[0].enroll(&run.hq, run.now_ms).await;

        let warnings = run
            .hq
            .review_new_store("", run.now_ms + 5000)
            .await
            .unwrap();
        assert!(warnings[0].0.to_string().contains("only just joined"));
        assert_eq!(run.review_of_new_store().await, "");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_count_adds_up_the_rows_of_an_item_under_all_of_its_numbers() {
    with_chain(1, async |run| {
        let [barcode, _] = BARCODES;
        run.start_with(&format!("7,Thing 0,3.00,{barcode}")).await;
        run.publish(format!("{HEADER}\n80,Thing 0,3.00,{barcode}"))
            .await;
        run.sync_all().await;

        let file = format!("item_id,stock\n7,30\n{barcode},5\n80,2\n80~,1");
        let kind = Some(catalog::ImportKind::Count);
        let mut import = Import::new(
            file.as_bytes(),
            kind,
            Currency::USD,
            Box::new(str::to_owned),
        );
        let mut plan = ImportPlan::default();
        import.read_into(&mut plan, &run.shops[0].view(), usize::MAX);
        run.shops[0].write(plan.writes.into_values().flatten().collect(), run.now_ms);

        let level = run.shops[0].view().stock_level(&"80".into()).unwrap();
        assert_eq!(level.unwrap().milli, Some(38_000));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_of_the_chains_item_names_the_stores_goods_that_share_its_number() {
    let [barcode, _] = BARCODES;

    for (own, named, is_asked) in [
        ("7,Thing 5,3.00,", "7", true),
        ("7,Thing 5,3.00,", "7~", false),
        ("7,Thing 5,3.00,", barcode, false),
        ("8,Thing 5,3.00,", "7", false),
        (&format!("7,Thing 0,3.00,{barcode}"), "7", false),
    ] {
        with_chain(1, async |run| {
            run.start_with(own).await;
            run.publish(format!("{HEADER}\n7,Thing 0,3.00,{barcode}"))
                .await
                .unwrap();
            run.sync_all().await;

            run.publish(format!("item_id,recalled_lots,reason\n{named},*,glass"))
                .await;
            assert_eq!(
                run.questions.contains("stay on sale: Thing"),
                is_asked,
                "{own}: {named}"
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_chains_default_names_the_stores_own_items_that_lack_it_and_can_be_applied_to_them() {
    use catalog::{Category, CategoryDefaults};

    let category = Category::parse("tobacco");
    let defaults = CategoryDefaults {
        age_min: Some(21),
        ..CategoryDefaults::default()
    };
    let own =
        "item_id,description,price,department\n7,Thing 5,1.00,Tobacco > Tools\n8,Thing 6,1.00,Tea";

    for has_joined in [true, false] {
        with_chain(1, async |run| {
            run.shops[0].import(own, run.now_ms);
            if has_joined {
                run.start_with("9,Thing 7,1.00,").await;
            }

            run.submit_form(AdminCommand::SetCategoryDefaults(
                category.clone(),
                defaults.clone(),
            ))
            .await;
            run.now_ms += 60_000;
            let told = if has_joined {
                run.questions.clone()
            } else {
                run.review_of_joining().await
            };
            assert!(told.contains("Tools: 1, such as Thing 5"), "{told}");
            if !has_joined {
                return;
            }

            run.shops[0].sync(&run.hq, run.now_ms).await;
            let mut request = PublishRequest::new("Ada", Vec::new());
            request.scopes = vec![PublishScope::Store(run.shops[0].id())];
            request.change.command = AdminCommand::ApplyCategoryDefaults(category.clone());
            request.is_form = true;
            run.submit(request).await;
            run.shops[0].sync(&run.hq, run.now_ms + 1000).await;

            let ages = ["7", "8"].map(|it| run.shops[0].scan(it).unwrap().age_min);
            assert_eq!(ages, [Some(21), None]);
        })
        .await;
    }
}

#[test]
fn a_rate_that_was_scheduled_before_joining_is_scheduled_for_the_chains_items_too() {
    let tax = |id, percent| {
        Record::Tax(testkit::journals::tax(
            id,
            "Sales tax",
            Rate::from_percent(percent),
        ))
    };
    let starts_ms = TIME.unix_ms + 86_400_000;

    for (id, expected) in [
        ("state", vec![(starts_ms, tax("standard", 7))]),
        ("standard", Vec::new()),
    ] {
        let mut shop = Shop::without_taxes(1);
        shop.edit(Edit::new("owner", vec![tax(id, 5)]), TIME.unix_ms);
        let scheduled = Edit {
            starts_ms: Some(starts_ms),
            ..Edit::new("owner", vec![tax(id, 7)])
        };
        shop.edit(scheduled, TIME.unix_ms + 1000);

        let review = lane::JoinReview::of_empty_chain(&shop.view()).unwrap();
        assert_eq!(Vec::from_iter(review.scheduled_taxes()), expected);
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_names_an_item_that_a_scheduled_promotion_or_rule_would_miss() {
    for is_promotion in [true, false] {
        with_chain(0, async |run| {
            let barcode = BARCODES[0];
            let id = run
                .start_with(&format!("7,Thing 0,6.00,{barcode}"))
                .await
                .id;

            let record = if is_promotion {
                Record::Promotion(catalog::PromotionRecord {
                    id: "a".into(),
                    position: 0,
                    text: format!(
                        "[[promotion]]\nid = 'a'\nname = 'A'\nitems = ['{id}']\namount_off = '1'"
                    ),
                })
            } else {
                let mut settings = catalog::Settings::clone(&run.shops[0].view().settings());
                settings.accept_ebt();
                settings.item_filters_mut().next().unwrap().items.insert(id);
                Record::Settings(settings)
            };
            let edit = Edit {
                starts_ms: Some(run.now_ms + 86_400_000),
                ..Edit::new("owner", vec![record])
            };
            run.shops[0].edit(edit, run.now_ms);

            run.publish(format!("{HEADER}\n9,Thing 0,6.00,{barcode}"))
                .await;
            run.sync_all().await;
            assert!(
                run.shops[0].exceptions().contains("no longer start: 1"),
                "{is_promotion}"
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_change_for_only_the_sender_names_the_stores_that_have_its_goods() {
    for (columns, cells, matters) in [
        ("age_min", "21", true),
        ("deposit", "0.05", true),
        ("recalled_lots,reason", "*,glass", true),
        ("price", "3.10", false),
    ] {
        with_chain(1, async |run| {
            let item = run.start_with("7,Thing 0,3.00,").await;
            run.transfer(0, 1, item.clone()).await;
            run.sync_all().await;

            for scope in [PublishScope::Store(run.shops[0].id()), PublishScope::Chain] {
                let file = format!("item_id,{columns}\n{},{cells}", item.id);
                let mut request = PublishRequest::of_files("Ada", rows(&file));
                request.scopes = vec![scope.clone()];
                request.dry_run = true;

                let outcome = run.hq.publish(request, run.now_ms).await.unwrap();
                let is_told = outcome
                    .preview
                    .questions
                    .concat()
                    .contains("does not follow them");
                assert_eq!(
                    is_told,
                    matters && scope != PublishScope::Chain,
                    "{columns}"
                );
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn choosing_a_second_store_for_opening_balances_is_questioned() {
    with_chain(1, async |run| {
        for (store, is_asked) in [("1", false), ("1", false), ("2", true), ("", true)] {
            let settings = catalog::Settings {
                opening_balances_store: store.to_owned(),
                ..catalog::Settings::default()
            };
            let write =
                RecordWrite::Settings(Box::new(settings), ["opening_balances_store".into()].into());

            let mut request = PublishRequest::new("Ada", Vec::new());
            request.change.command = AdminCommand::Import(vec![write]);
            run.submit(request).await;
            assert_eq!(
                run.questions.contains("gets both balances"),
                is_asked,
                "{store}"
            );
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_by_a_barcode_that_its_item_has_lost_is_questioned() {
    with_chain(1, async |run| {
        let [old, new] = BARCODES;
        run.start_with(&format!("7,Thing 0,3.00,{old}")).await;
        for barcode in [old, new] {
            run.publish(format!("{HEADER}\n80,Thing 0,3.00,{barcode}"))
                .await
                .unwrap();
            run.sync_all().await;
        }

        for barcode in [old, new] {
            run.publish(format!("item_id,recalled_lots,reason\n{barcode},*,glass"))
                .await;
            assert_eq!(run.questions.contains("match no item"), barcode == old);
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn archiving_an_item_that_a_stores_own_needs_is_questioned() {
    for (column, cell) in [("kit", "80~ x 3"), ("linked", "80~")] {
        with_chain(1, async |run| {
            run.start_with("7,Thing 0,3.00,").await;
            run.publish(format!("{HEADER}\n80,Thing 5,1.00,\n81,Thing 6,1.00,"))
                .await;
            run.sync_all().await;

            let own = format!("item_id,description,price,{column}\n9,Thing 9,2.50,{cell}");
            run.shops[1].import(&own, run.now_ms);
            run.sync_all().await;

            for number in [80, 81] {
                run.publish(format!("item_id,archived\n{number},yes")).await;
                assert_eq!(
                    run.questions.contains("needs Thing"),
                    number == 80,
                    "{column}"
                );
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_price_for_one_store_reaches_the_item_that_its_code_sells_there() {
    with_chain(1, async |run| {
        let [barcode, _] = BARCODES;
        run.start_with(&format!("7,Thing 0,6.00,{barcode}")).await;

        let weighed =
            format!("item_id,description,price,gtin,sold_by\n80,Thing 0,6.50,{barcode},lb");
        let mut request = PublishRequest::of_files("Ada", rows(&weighed));
        request.change.is_confirmed = true;
        run.hq.publish(request, run.now_ms).await.unwrap();

        let mut request =
            PublishRequest::of_files("Ada", rows(&format!("gtin,price\n{barcode},6.90")));
        request.scopes = vec![PublishScope::Store(run.shops[0].id())];
        run.now_ms += 60_000;
        run.submit(request).await.unwrap();

        // `Shop::sync` expects a barcode to have one item.
        let shop = &mut run.shops[0];
        while let Some((after, publication)) = shop.next_publication(&run.hq, run.now_ms).await {
            for edit in
                lane::publication_edits(&publication, after, &shop.view(), run.now_ms).unwrap()
            {
                shop.edit(edit, run.now_ms);
            }
        }
        assert_eq!(
            [barcode, "80"].map(|it| run.price_in(0, it)),
            [Some(690), Some(650)]
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_withdrawal_that_moves_an_item_out_of_a_stores_ban_is_questioned() {
    with_chain(1, async |run| {
        run.start_with("7,Thing 0,6.00,").await;
        run.publish(format!("{HEADER},department\n80,Thing 5,9.00,,Drinks"))
            .await;
        let number = run.publish("item_id,department\n80,Wine".to_owned()).await;
        run.sync_all().await;

        let ban = serde_json::json!({ "goods": { "departments": ["wine"] } });
        let mut settings = catalog::Settings::clone(&run.shops[1].view().settings());
        settings.not_sold.push(serde_json::from_value(ban).unwrap());
        run.shops[1].edit(
            Edit::new("owner", vec![Record::Settings(settings)]),
            run.now_ms,
        );
        run.sync_all().await;

        let actor = admin::Actor::unrestricted("Ada");
        let answer = run
            .hq
            .withdraw(number.unwrap(), &actor, false, run.now_ms)
            .await;
        assert!(
            matches!(answer, Err(hq::HqError::Question(_))),
            "{answer:?}"
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merge_names_each_item_whose_terms_only_its_store_has() {
    let [one, other] = BARCODES;
    let own = format!(
        "{HEADER},deposit,age_min\n1,Thing 0,3.00,{one},0.10,\n2,Thing 1,3.00,{other},,21\n3,Thing 2,3.00,,,21"
    );
    let chains =
        format!("{HEADER}\n80,Thing 0,3.00,{one}\n81,Thing 1,3.00,{other}\n3,Thing 2,3.00,");

    for joins_later in [false, true] {
        with_chain(1, async |run| {
            run.shops[0].import(&own, run.now_ms);

            let asked = if joins_later {
                run.shops[1].enroll(&run.hq, run.now_ms).await;
                run.publish(chains.clone()).await;
                run.review_of_joining().await
            } else {
                run.start_with("9,Thing 9,1.00,").await;
                run.publish(chains.clone()).await;
                run.questions.clone()
            };

            for named in [
                "(+0.10): 1, namely Thing 0.",
                "(21+): 2, namely Thing 1, Thing 2.",
            ] {
                assert!(asked.contains(named), "{joins_later}: {asked}");
            }
        })
        .await;
    }
}
