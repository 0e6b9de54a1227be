//! Withdraws a change to each kind of value, on the chain's records and on a store's own.

use itertools::iproduct;

use super::*;

impl Run {
    /// Withdraws a publication without confirming, and returns the questions.
    async fn questions_about_withdrawing(&self, number: u64) -> Option<String> {
        let actor = admin::Actor::unrestricted("Ada");
        let outcome = self.hq.withdraw(number, &actor, false, self.now_ms).await;

        match outcome {
            Ok(_) => None,
            Err(error @ hq::HqError::Question(_)) => Some(error.to_string()),
            Err(error) => panic!("{error}"),
        }
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn only_prices_and_names_are_withdrawn_without_a_question() {
    let changes = [
        ("item_id,price\nITEM,1.10", None),
        ("item_id,description\nITEM,Thing 5 renamed", None),
        ("item_id,brand\nITEM,Acme", None),
        (
            "item_id,price,sold_by\nITEM,1.10,lb",
            Some("Thing 5 will be sold in another unit"),
        ),
        (
            "item_id,archived\nITEM,yes",
            Some("go back on sale: 1, namely Thing 5"),
        ),
        (
            "item_id,plu\nITEM,4040",
            Some("rules of sale: 1, namely Thing 5"),
        ),
        (
            "item_id,floor\nITEM,0.50",
            Some("rules of sale: 1, namely Thing 5"),
        ),
        (
            "item_id,ebt_eligible\nITEM,no",
            Some("rules of sale: 1, namely Thing 5"),
        ),
        ("item_id,age_min\nITEM,21", Some("lowered or removed: 1")),
        ("item_id,deposit\nITEM,0.10", Some("+0.10 to")),
        (
            "employee_id,status\nPERSON,terminated",
            Some("earlier access: 1, namely Vic"),
        ),
        (
            "employee_id,role\nPERSON,cashier",
            Some("earlier access: 1, namely Vic"),
        ),
        (
            "employee_id,pin\nPERSON,9146",
            Some("earlier access: 1, namely Vic"),
        ),
        (
            "tax_id,name,rate\nliquor,Liquor,13",
            Some("Liquor goes back from 13% to 12%"),
        ),
        (
            "tax_id,name,rate\nstandard,Sales tax,5",
            Some("from 5% to 6%"),
        ),
    ];
    let files = [
        "item_id,description,price\n8,Thing 5,1.00",
        "employee_id,name,role,pin\n9,Vic,supervisor,5820",
    ];

    for case @ ((change, question), is_stores) in iproduct!(changes, [false, true]) {
        with_chain(0, async |run| {
            run.start_with("7,Thing 6,1.00,").await;
            run.publish("tax_id,name,rate\nliquor,Liquor,12".to_owned())
                .await;
            for file in files {
                if is_stores {
                    run.shops[1].import(file, run.now_ms);
                } else {
                    run.publish(file.to_owned()).await;
                }
            }
            run.sync_all().await;

            let item = run.shops[1].scan("8").unwrap().id;
            let person = run.shops[1].view().employees_with_number("9").remove(0).id;
            let file = change.replace("ITEM", &item.0).replace("PERSON", &person.0);

            let mut request = PublishRequest::of_files("Ada", rows(&file));
            if is_stores && change.contains("PERSON") {
                request.scopes = vec![PublishScope::Store(run.shops[1].id())];
            }
            let number = run.submit(request).await.and_then(|it| it.number);

            let asked = run.questions_about_withdrawing(number.expect(change)).await;
            match (&asked, question) {
                (Some(asked), Some(question)) if asked.contains(question) => {}
                (None, None) => {}
                _ => panic!("{case:?}: {asked:?}"),
            }
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_store_hears_of_each_change_to_the_unit_of_its_stock() {
    with_chain(0, async |run| {
        run.start_with("7,Thing 6,1.00,").await;
        run.publish("item_id,description,price\n8,Thing 5,1.00".to_owned())
            .await;
        run.sync_all().await;

        let count = Record::Stock {
            item: "8".into(),
            milli: Some(30_000),
            cost: None,
        };
        run.shops[1].edit(Edit::new("owner", vec![count]), run.now_ms);
        let notices = |run: &Run| {
            [0, 1].map(|shop| run.shops[shop].exceptions().matches("another unit").count())
        };

        let number = run
            .publish("item_id,price,sold_by\n8,1.10,lb".to_owned())
            .await;
        run.sync_all().await;
        assert_eq!(notices(run), [0, 1]);

        run.withdraw(number.unwrap()).await;
        run.sync_all().await;
        assert_eq!(notices(run), [0, 2]);
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_unit_names_the_scheduled_price_that_would_take_it_back() {
    for is_scheduled in [false, true] {
        with_chain(0, async |run| {
            run.start_with("7,Thing 6,1.00,").await;
            run.publish("item_id,description,price\n8,Thing 5,1.00".to_owned())
                .await;

            let mut request = PublishRequest::of_files("Ada", rows("item_id,price\n8,1.05"));
            request.change.starts = is_scheduled.then(|| "2090-01-01T00:00".to_owned());
            run.submit(request).await.unwrap();

            run.publish("item_id,price,sold_by\n8,1.10,lb".to_owned())
                .await;
            assert_eq!(
                run.questions.contains("brings that unit back"),
                is_scheduled
            );
        })
        .await;
    }
}
