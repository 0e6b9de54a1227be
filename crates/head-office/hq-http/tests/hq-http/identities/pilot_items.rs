//! Ships an item that head office has published to only some stores, and then extends or withdraws it.

use itertools::iproduct;

use super::*;

const HEADER: &str = "item_id,description,price,gtin";

/// What the receiver has before the shipment.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Receiver {
    Nothing,
    SameGoods,
    SameNumber,
}

/// What head office does after the shipment.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Sequel {
    Nothing,
    Rollout,
    WithdrawnRollout,
    Move,
    Withdrawal,
}

impl Run {
    pub(super) async fn move_to_the_west(&mut self, shop: usize) {
        let actor = admin::Actor::unrestricted("Ada");
        let store = self.shops[shop].id();
        self.hq
            .set_region(store, "West", &actor, self.now_ms)
            .await
            .unwrap();
        self.sync_all().await;
    }

    async fn send_file(&mut self, scope: PublishScope, csv: &str) -> PublishOutcome {
        let mut request = PublishRequest::of_files("Ada", rows(csv));
        request.scopes = vec![scope];

        let outcome = self.hq.publish(request, self.now_ms).await.unwrap();
        assert_eq!(outcome.preview.skipped.examples, [""; 0]);
        self.sync_all().await;
        outcome
    }
}

fn west() -> PublishScope {
    PublishScope::Region("West".to_owned())
}

fn pilot(price: &str) -> String {
    format!("{HEADER}\n80,Thing 0,{price},{}", BARCODES[0])
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_shipment_sells_wherever_its_item_was_published() {
    let receivers = [Receiver::Nothing, Receiver::SameGoods, Receiver::SameNumber];
    let sequels = [
        Sequel::Nothing,
        Sequel::Rollout,
        Sequel::WithdrawnRollout,
        Sequel::Move,
        Sequel::Withdrawal,
    ];

    for case @ (receiver, sequel) in iproduct!(receivers, sequels) {
        with_chain(1, async |run| {
            run.start_with("9,Thing 9,1.00,").await;
            let own = match receiver {
                Receiver::Nothing => None,
                Receiver::SameGoods => Some(format!("5,Thing 0,11.00,{}", BARCODES[0])),
                Receiver::SameNumber => Some("80,Thing 5,3.00,".to_owned()),
            };
            if let Some(row) = own {
                run.shops[1].import(&format!("{HEADER}\n{row}"), run.now_ms);
            }

            run.move_to_the_west(0).await;
            let piloted = run.send_file(west(), &pilot("12.00")).await;
            let shipped = run.shops[0].scan("80").unwrap();
            run.transfer(0, 1, shipped).await;
            run.sync_all().await;

            let shipped_minor = if receiver == Receiver::SameGoods {
                1100
            } else {
                1200
            };
            let expected_minor = match sequel {
                Sequel::Nothing => shipped_minor,
                Sequel::Rollout => {
                    run.send_file(PublishScope::Chain, &pilot("13.00")).await;
                    1300
                }
                Sequel::WithdrawnRollout => {
                    let rollout = run.send_file(PublishScope::Chain, &pilot("13.00")).await;
                    run.withdraw(rollout.number.unwrap()).await;
                    shipped_minor
                }
                Sequel::Move => {
                    run.move_to_the_west(1).await;
                    1200
                }
                Sequel::Withdrawal => {
                    run.withdraw(piloted.number.unwrap()).await;
                    shipped_minor
                }
            };
            run.sync_all().await;

            let store: &dyn Reference = &run.shops[1].view();
            let scanned = run.shops[1].scan(BARCODES[0]).unwrap();
            let sold = store.current_item(&scanned.id).unwrap();

            assert!(!sold.archived, "{case:?}");
            assert_eq!(sold.price.minor(), expected_minor, "{case:?}");
            assert_eq!(store.current_id(&"80".into()), sold.id, "{case:?}");

            // Sales bans, tender rules and promotions that name the pilot apply to the shipped goods.
            let rule = catalog::ItemFilter {
                items: ["80".into()].into(),
                ..Default::default()
            };
            assert!(rule.covers(&sold, store), "{case:?}");

            let merges = run.shops[1]
                .view()
                .merges_concerning("items = [80]")
                .unwrap();
            let pilot = ItemId::from("80");
            assert_eq!(merges.get(&pilot).unwrap_or(&pilot), &sold.id, "{case:?}");

            if receiver == Receiver::SameNumber {
                assert!(
                    !rule.covers(&run.shops[1].scan("80").unwrap(), store),
                    "{case:?}"
                );
                assert_eq!(thing_of(&run.shops[1].scan("80").unwrap()), 5, "{case:?}");
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_rollout_that_leaves_out_a_term_of_its_pilot_is_questioned() {
    for (column, value) in [("age_min", "21"), ("deposit", "0.10")] {
        with_chain(1, async |run| {
            run.start_with("9,Thing 9,1.00,").await;
            run.move_to_the_west(0).await;
            run.send_file(west(), &pilot("12.00")).await;
            run.send_file(west(), &format!("item_id,{column}\n80,{value}"))
                .await;

            let outcome = run.send_file(PublishScope::Chain, &pilot("12.00")).await;
            let asked = outcome.preview.questions.join(" ");
            assert!(asked.contains("would get without their tax"), "{asked}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn new_terms_for_a_pilot_name_the_stores_that_have_received_it() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        run.move_to_the_west(0).await;
        run.send_file(west(), &pilot("12.00")).await;

        let shipped = run.shops[0].scan("80").unwrap();
        run.transfer(0, 1, shipped).await;
        run.sync_all().await;

        let outcome = run.send_file(west(), "item_id,age_min\n80,21").await;
        let asked = outcome.preview.questions.join(" ");
        assert!(asked.contains("shipped"), "{asked}");
    })
    .await;
}

const RECALL: &str = "item_id,recalled_lots,reason\n80,*,glass";

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_recall_of_a_pilot_reaches_its_barcode_and_names_other_goods_with_its_number() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        let own = format!(
            "{HEADER}\n5,Thing 0,11.00,{}\n80,Thing 5,3.00,",
            BARCODES[0]
        );
        run.shops[1].import(&own, run.now_ms);
        run.move_to_the_west(0).await;
        run.send_file(west(), &pilot("12.00")).await;

        let outcome = run.send_file(PublishScope::Chain, RECALL).await;
        let asked = outcome.preview.questions.join(" ");
        assert!(
            asked.contains("Thing 0") && asked.contains("Thing 5"),
            "{asked}"
        );

        for shop in &run.shops[..2] {
            let store: &dyn Reference = &shop.view();
            let item = shop.scan(BARCODES[0]).unwrap();
            assert!(store.recalls_of(&item).next().is_some());
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_rollout_of_a_recalled_pilot_is_questioned() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        run.move_to_the_west(0).await;
        run.send_file(west(), &pilot("12.00")).await;
        run.send_file(west(), RECALL).await;

        let outcome = run.send_file(PublishScope::Chain, &pilot("12.00")).await;
        let asked = outcome.preview.questions.join(" ");
        assert!(asked.contains("(glass)"), "{asked}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_rollout_is_reviewed_alike_after_a_store_has_edited_its_pilot() {
    for is_edited in [false, true] {
        with_chain(1, async |run| {
            run.start_with("9,Thing 9,1.00,").await;
            run.shops[1].import(
                &format!("{HEADER}\n5,Thing 0,11.00,{}", BARCODES[0]),
                run.now_ms,
            );
            run.move_to_the_west(0).await;
            run.send_file(west(), &pilot("12.00")).await;

            if is_edited {
                run.shops[0].import("item_id,price\n80,12.50", run.now_ms);
                run.sync_all().await;
            }

            let outcome = run.send_file(PublishScope::Chain, &pilot("12.00")).await;
            let asked = outcome.preview.questions.join(" ");
            assert!(asked.contains("Thing 0 (11.00)"), "{is_edited}: {asked}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_price_by_barcode_names_the_pilot_that_it_misses() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        run.shops[1].import(
            &format!("{HEADER}\n5,Thing 0,11.00,{}", BARCODES[0]),
            run.now_ms,
        );
        run.move_to_the_west(0).await;
        run.send_file(west(), &pilot("12.00")).await;

        let file = format!("gtin,price\n{},12.50", BARCODES[0]);
        let outcome = run.send_file(PublishScope::Chain, &file).await;
        let asked = outcome.preview.questions.join(" ");
        assert!(asked.contains("publish for item 80"), "{asked}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn archiving_an_item_names_what_needs_it_in_only_some_stores() {
    for author in ["store", "region", "pilot"] {
        with_chain(1, async |run| {
            run.start_with("9,Thing 9,1.00,").await;
            run.move_to_the_west(0).await;
            let items = "item_id,description,price\n70,Thing 7,2.00\n71,Thing 8,0.10";
            run.send_file(PublishScope::Chain, items).await;

            let link = "item_id,linked\n70,71~";
            match author {
                "store" => run.shops[0].import(link, run.now_ms),
                "region" => _ = run.send_file(west(), link).await,
                _ => {
                    _ = run
                        .send_file(
                            west(),
                            "item_id,description,price,linked\n80,Thing 6,2.00,71",
                        )
                        .await
                }
            }
            run.sync_all().await;

            let outcome = run
                .send_file(PublishScope::Chain, "item_id,archived\n71,yes")
                .await;
            let asked = outcome.preview.questions.join(" ");
            assert!(asked.contains("needs Thing 8"), "{author}: {asked}");
        })
        .await;
    }
}

fn settings_request(text: &str) -> PublishRequest {
    PublishRequest::of_files("Ada", vec![catalog::FilePart::Settings(text.to_owned())])
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn new_defaults_name_a_pilot_that_does_not_get_them() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        run.move_to_the_west(0).await;
        run.send_file(
            west(),
            "item_id,description,price,department\n80,Thing 6,2.00,Energy",
        )
        .await;

        run.submit(settings_request("[categories.energy]\nage_min = 18"))
            .await;
        assert!(
            run.questions.contains("such as Thing 6"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_variant_is_questioned_if_it_escapes_a_regions_ban() {
    with_chain(1, async |run| {
        let variant = |number: &str, size: &str| {
            format!("item_id,description,price,variant_of,variant_options\n{number},Thing 6 {size},1.00,Thing 6,Size={size}")
        };
        run.start_with("9,Thing 9,1.00,").await;
        run.move_to_the_west(0).await;
        run.publish(variant("80", "S")).await;

        let mut ban = settings_request("not_sold = [{ goods.items = ['80'] }]");
        ban.scopes = vec![west()];
        run.submit(ban).await;

        run.publish(variant("81", "L")).await;
        assert!(run.questions.contains("A sales ban"), "{}", run.questions);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_variant_is_questioned_if_it_escapes_a_ban_of_a_merged_item() {
    with_chain(1, async |run| {
        let variant = |number: &str, size: &str, code: &str| {
            format!("{HEADER},variant_of,variant_options\n{number},Thing 0 {size},1.00,{code},Thing 0,Size={size}")
        };
        let own = run.start_with(&format!("7,Thing 0,1.00,{}", BARCODES[0])).await;
        run.publish(variant("80", "S", BARCODES[0])).await.unwrap();

        // Head office bans the store's item before it hears of the merge.
        let shop = &mut run.shops[0];
        let (after, next) = shop.next_publication(&run.hq, run.now_ms).await.unwrap();
        for edit in lane::publication_edits(&next, after, &shop.view(), run.now_ms).unwrap() {
            shop.edit(edit, run.now_ms);
        }
        let merge = shop.merge(run.now_ms);
        shop.edit(merge.unwrap(), run.now_ms);

        let mut ban = settings_request("not_sold = [{ goods.items = ['7'] }]");
        ban.scopes = vec![PublishScope::Store(run.shops[0].id())];
        run.submit(ban).await.unwrap();
        run.sync_all().await;

        let settings = run.shops[0].view().settings();
        assert!(settings.not_sold[0].goods.items.contains(&own.id));
        assert_eq!(run.shops[0].scan(BARCODES[0]).unwrap().id.0, "80");

        run.publish(variant("81", "L", "")).await;
        assert!(run.questions.contains("A sales ban"), "{}", run.questions);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_dismissal_names_a_second_record_that_a_region_was_given() {
    with_chain(1, async |run| {
        let list = |number| format!("employee_id,name,role,pin\n{number},Eve,cashier,58{number}");
        run.start_with("9,Thing 9,1.00,").await;
        run.move_to_the_west(0).await;
        run.send_file(west(), &list(41)).await;
        run.send_file(PublishScope::Chain, &list(70)).await;

        run.publish("employee_id,left\n70,yes".to_owned()).await;
        assert!(
            run.questions.contains("can still sign in"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_move_names_the_item_whose_barcode_a_pilot_takes() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        run.shops[1].import(
            &format!("{HEADER}\n5,Thing 0,11.00,{}", BARCODES[0]),
            run.now_ms,
        );
        run.move_to_the_west(0).await;
        run.send_file(west(), &pilot("12.00")).await;

        let store = run.shops[1].id();
        let questions = run.hq.review_move(store, "West", run.now_ms).await.unwrap();

        let asked = format!("{questions:?}");
        assert!(asked.contains("Thing 0 11.00"), "{asked}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn new_terms_for_a_linked_item_name_the_stores_that_got_it_with_an_adoption() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        run.move_to_the_west(1).await;

        let home = run.shops[0].id();
        let crate_row = "item_id,description,price\n71,Thing 8,0.10";
        run.send_file(PublishScope::Store(home), crate_row).await;
        let drink_row = "item_id,description,price,linked\n70,Thing 7,2.00,71~";
        run.shops[0].import(drink_row, run.now_ms);
        run.sync_all().await;

        let key = (RecordSection::Items, run.shops[0].scan("70").unwrap().id.0);
        let writes = run.hq.adoption(home, key, west(), run.now_ms).await;
        let mut request = PublishRequest::new("Ada", Vec::new());
        request.scopes = vec![west()];
        request.change.command = AdminCommand::Import(writes.unwrap());
        run.submit(request).await.unwrap();
        run.sync_all().await;

        let outcome = run
            .send_file(PublishScope::Store(home), "item_id,age_min\n71,21")
            .await;
        let asked = outcome.preview.questions.join(" ");
        assert!(asked.contains("shipped to other stores"), "{asked}");
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_pilot_and_another_regions_own_copy_are_the_same_stock() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        let own = format!("{HEADER}\n5,Thing 0,11.00,{}", BARCODES[0]);
        run.shops[1].import(&own, run.now_ms);
        run.move_to_the_west(0).await;
        run.send_file(west(), &pilot("12.00")).await;

        let stocked = [0, 1].map(|it| {
            (
                run.shops[it].id(),
                run.shops[it].scan(BARCODES[0]).unwrap().id,
            )
        });
        assert_ne!(stocked[0].1, stocked[1].1);
        for (store, item) in stocked.clone() {
            let level = wire::HqStockLevel {
                item,
                unit: money::Unit::Each,
                stock: model::StockValue {
                    milli: 4000,
                    ..Default::default()
                },
                daily_milli: 0,
                demand: Default::default(),
            };
            let report = HqStockRequest::Report(HqStockReport {
                levels: vec![level],
                ..HqStockReport::default()
            });
            run.hq
                .handle_stock(store, report, run.now_ms)
                .await
                .unwrap();
        }

        for (asking, other) in [(0, 1), (1, 0)] {
            let (store, item) = stocked[asking].clone();
            let found = run
                .hq
                .handle_stock(store, HqStockRequest::LookUp(item), run.now_ms)
                .await
                .unwrap();
            assert_eq!(
                Vec::from_iter(found.levels.iter().map(|it| it.store)),
                [stocked[other].0]
            );
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn every_item_that_replaces_a_stores_own_keeps_the_price_on_its_label() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        let flavors = format!(
            "item_id,description,price,codes\n5,Thing 0,2.00,{}",
            BARCODES.join(";")
        );
        run.shops[1].import(&flavors, run.now_ms);

        let mut settings = catalog::Settings::clone(&run.shops[1].view().settings());
        settings
            .shelf_guarantee
            .insert(run.shops[1].scan("5").unwrap().category(), true);
        run.shops[1].edit(
            Edit::new("owner", vec![Record::Settings(settings)]),
            run.now_ms,
        );
        run.sync_all().await;

        let [one, other] = BARCODES;
        run.publish(format!(
            "{HEADER}\n80,Thing 0,2.50,{one}\n81,Thing 0 light,2.50,{other}"
        ))
        .await;
        run.sync_all().await;

        for (barcode, id) in [(one, "80"), (other, "81")] {
            let (store, item) = (run.shops[1].view(), run.shops[1].scan(barcode).unwrap());
            let charged = store.charged_price_at(&item, store.version());
            assert_eq!((item.id.0.as_str(), charged.ceiling.minor()), (id, 200));
        }
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_merged_items_sale_price_outlasts_a_lower_regular_label() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        let [one, other] = BARCODES;
        let copies = format!(
            "item_id,description,price,codes\n5,Thing 0,4.60,{one}\n6,Thing 0,4.50,{other}"
        );
        run.shops[1].import(&copies, run.now_ms);

        let on_sale = |id: &str, minor, last_day: Option<&str>| {
            let item = run.shops[1].scan(id).unwrap();
            let sale = Some(catalog::LabelSale {
                price: money::Money::from_minor(minor, item.price.currency()),
                last_day: last_day.map(str::to_owned),
                promotions: Vec::new(),
            });
            Record::Label(catalog::ShelfLabel {
                sale,
                ..catalog::ShelfLabel::regular(&item)
            })
        };
        let labels = vec![
            on_sale("5", 230, None),
            on_sale("6", 100, Some("2001-01-01")),
        ];
        run.shops[1].edit(Edit::new("owner", labels), run.now_ms);
        run.sync_all().await;

        run.publish(format!("{HEADER}\n80,Thing 0,5.00,{one} {other}"))
            .await;
        run.sync_all().await;

        let label = run.shops[1]
            .view()
            .shelf_label(&"80".into())
            .unwrap()
            .unwrap();
        assert_eq!(
            (
                label.price.ceiling.minor(),
                label.sale.unwrap().price.minor()
            ),
            (450, 230)
        );
    })
    .await;
}
