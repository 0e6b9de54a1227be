//! Runs a promotion in one store, from each origin and on various days, before the chain discounts the same item.

use itertools::iproduct;

use super::*;

const ORIGINS: [&str; 3] = ["chain", "head office for a store", "store"];

impl Run {
    async fn start_with_a_promotion(&mut self, origin: &str, terms: &str) {
        self.start_with("9,Thing 9,1.00,").await;
        let items =
            "item_id,description,price,department\n80,Thing 8,20.00,Wine\n81,Thing 7,2.00,Snacks";
        self.publish(items.to_owned()).await;
        self.sync_all().await;

        let file = format!(
            "schema = 1\n[[promotion]]\nid = 'own'\nname = 'Wine days'\ndepartments = ['wine']\npercent_off = 25\n{terms}"
        );
        let records = Record::promotions(&file).unwrap();
        if origin == "store" {
            self.shops[1].edit(Edit::new("owner", records), self.now_ms);
        } else {
            let mut request = PublishRequest::new("Ada", records);
            if origin != "chain" {
                request.scopes = vec![PublishScope::Store(self.shops[1].id())];
            }
            self.submit(request).await.unwrap();
        }
        self.sync_all().await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_promotion_is_compared_with_every_other_that_shares_a_day_and_a_store() {
    let days = [
        ("", true),
        ("from = 2040-03-10\nuntil = 2040-03-16", true),
        ("from = 2040-04-10\nuntil = 2040-04-16", false),
    ];
    let new = "schema = 1\n[[promotion]]\nid = 'march'\nname = 'March'\ndepartments = ['wine']\n\
               total_percent_off = 20\nfrom = 2040-03-01\nuntil = 2040-03-31";

    for case @ (origin, (terms, stacks)) in iproduct!(ORIGINS, days) {
        with_chain(1, async |run| {
            run.start_with_a_promotion(origin, terms).await;

            let request = PublishRequest::new("Ada", Record::promotions(new).unwrap());
            run.submit(request).await.unwrap();
            let is_asked = run.questions.contains("together with “Wine days”");
            assert_eq!(is_asked, stacks, "{case:?}: {}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_markdown_names_a_promotion_of_any_store() {
    for origin in ORIGINS {
        with_chain(1, async |run| {
            run.start_with_a_promotion(origin, "").await;

            run.publish("item_id,price\n80,18.00".to_owned()).await;
            assert!(
                run.questions.contains("Wine days"),
                "{origin}: {}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_move_names_a_promotion_of_any_store_that_it_joins_or_leaves() {
    for case @ (origin, row) in iproduct!(ORIGINS, ["80,Snacks", "81,Wine"]) {
        with_chain(1, async |run| {
            run.start_with_a_promotion(origin, "").await;

            run.publish(format!("item_id,department\n{row}")).await;
            assert!(
                run.questions.contains("Wine days"),
                "{case:?}: {}",
                run.questions
            );
        })
        .await;
    }
}
