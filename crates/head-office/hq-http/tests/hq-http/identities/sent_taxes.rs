//! Changes the rate of a tax that has left its store, by every route and with every choice that a receiver can have made.

use itertools::iproduct;

use super::*;

#[derive(Clone, Copy, Debug)]
enum Route {
    Shipment,
    Adoption,
    Both,
}

/// Who has chosen a rate for the receiver, before the tax changes in its own store.
#[derive(Clone, Copy, Debug)]
enum Choice {
    Nobody,
    ReceiverById,
    ReceiverByName,
    HeadOfficeForReceiver,
    HeadOfficeForAll,
    HeadOfficeForLater,
}

fn liquor(id: &str, percent: u8) -> Record {
    let rate = Rate::from_percent(percent.into());
    Record::Tax(testkit::journals::tax(id, "Liquor", rate))
}

fn rate_in(shop: &Shop) -> Rate {
    shop.view().tax(&shop.scan("7").unwrap().tax).unwrap().rate
}

impl Run {
    async fn publish_to(&mut self, scope: PublishScope, record: Record) {
        let mut request = PublishRequest::new("Ada", vec![record]);
        request.scopes = vec![scope];
        self.submit(request).await.unwrap();
    }

    fn save_in(&mut self, shop: usize, record: Record) {
        self.shops[shop].edit(Edit::new("owner", vec![record]), self.now_ms);
    }

    /// Lets the first store sell an item with a tax of 12%.
    fn create_liquor(&mut self) -> Item {
        self.save_in(0, liquor("liquor", 12));
        let row = "item_id,description,price,tax\n7,Thing 5,9.00,liquor";
        self.shops[0].import(row, self.now_ms);
        self.shops[0].scan("7").unwrap()
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_sent_tax_follows_its_store_until_somebody_chooses_a_rate() {
    use Choice::{
        HeadOfficeForAll, HeadOfficeForLater, HeadOfficeForReceiver, Nobody, ReceiverById,
        ReceiverByName,
    };

    let routes = [Route::Shipment, Route::Adoption, Route::Both];
    let choices = [
        Nobody,
        ReceiverById,
        ReceiverByName,
        HeadOfficeForReceiver,
        HeadOfficeForAll,
        HeadOfficeForLater,
    ];

    for case @ (route, choice) in iproduct!(routes, choices) {
        with_chain(0, async |run| {
            let item = run.create_liquor();
            run.start_with("8,Thing 6,1.00,").await;

            if matches!(route, Route::Shipment | Route::Both) {
                run.transfer(0, 1, item.clone()).await;
            }
            if matches!(route, Route::Adoption | Route::Both) {
                run.adopt(0, item).await;
            }
            run.sync_all().await;

            let [home, receiver, _] = run.shops.each_ref().map(|it| PublishScope::Store(it.id()));
            let chosen = liquor(&run.shops[1].scan("7").unwrap().tax.0, 20);
            match choice {
                Nobody => {}
                ReceiverById => run.save_in(1, chosen),
                ReceiverByName => run.save_in(1, liquor("t2", 20)),
                HeadOfficeForReceiver => run.publish_to(receiver, chosen).await,
                HeadOfficeForAll => run.publish_to(PublishScope::Chain, chosen).await,
                HeadOfficeForLater => {
                    let mut request = PublishRequest::new("Ada", vec![chosen]);
                    request.change.starts = Some("2090-01-01T00:00".to_owned());
                    run.submit(request).await.unwrap();
                }
            }
            run.sync_all().await;

            let follows = matches!(choice, Nobody | HeadOfficeForLater);
            for percent in [13, 14, 12] {
                if percent == 12 {
                    run.publish_to(home.clone(), liquor("liquor", percent))
                        .await;
                } else {
                    run.save_in(0, liquor("liquor", percent));
                }
                run.sync_all().await;

                let due = if follows { percent } else { 20 };
                assert_eq!(
                    rate_in(&run.shops[1]),
                    Rate::from_percent(due.into()),
                    "{case:?}"
                );
            }

            let is_told = run.shops[1].exceptions().contains("from 12% to 13%");
            assert_eq!(is_told, follows, "{case:?}");

            let last = |run: &Run| run.shops[1].view().applied_publications().unwrap().last;
            let before = last(run);
            run.sync_all().await;
            assert_eq!(last(run), before, "{case:?}: a rate was sent twice");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_that_opens_later_gets_the_current_rate_of_an_adopted_tax() {
    with_chain(0, async |run| {
        let item = run.create_liquor();
        for shop in &mut run.shops[..2] {
            shop.enroll(&run.hq, run.now_ms).await;
            shop.sync(&run.hq, run.now_ms + 1000).await;
        }
        run.now_ms += 60_000;
        run.adopt(0, item).await;

        run.now_ms += 60_000;
        run.save_in(0, liquor("liquor", 13));
        run.shops[0].sync(&run.hq, run.now_ms).await;

        run.now_ms += 60_000;
        run.shops[2].enroll(&run.hq, run.now_ms).await;
        run.sync_all().await;
        assert_eq!(
            run.shops.each_ref().map(rate_in),
            [Rate::from_percent(13); 3]
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_receivers_own_rate_does_not_travel_on_with_the_goods() {
    with_chain(0, async |run| {
        let item = run.create_liquor();
        run.start_with("8,Thing 6,1.00,").await;
        run.transfer(0, 1, item.clone()).await;
        run.sync_all().await;

        run.save_in(1, liquor(&run.shops[1].scan("7").unwrap().tax.0, 20));
        run.sync_all().await;
        run.transfer(1, 2, item).await;
        run.shops[2].sync(&run.hq, run.now_ms).await;

        assert_eq!(
            run.shops.each_ref().map(rate_in),
            [12, 20, 12].map(Rate::from_percent)
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_tax_follows_its_store_from_the_start_of_a_scheduled_adoption() {
    with_chain(0, async |run| {
        let item = run.create_liquor();
        run.start_with("8,Thing 6,1.00,").await;

        let key = (RecordSection::Items, item.id.0);
        let writes = run
            .hq
            .adoption(run.shops[0].id(), key, PublishScope::Chain, run.now_ms)
            .await;
        let start = jiff::Timestamp::from_millisecond(run.now_ms.cast_signed() + 60_000).unwrap();

        let mut request = PublishRequest::new("Ada", Vec::new());
        request.change.command = AdminCommand::Import(writes.unwrap());
        request.change.starts = Some(start.strftime("%Y-%m-%dT%H:%M").to_string());
        run.submit(request).await.unwrap();

        run.now_ms += 120_000;
        run.save_in(0, liquor("liquor", 13));
        run.sync_all().await;
        assert_eq!(rate_in(&run.shops[1]), Rate::from_percent(13));
    })
    .await;
}
