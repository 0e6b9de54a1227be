//! Changes an item's unit and puts it on promotion, from each place and in both orders.

use catalog::FilePart;
use itertools::iproduct;

use super::*;

const PER_POUND: &str = "item_id,description,price,sold_by\n80,Thing 8,9.00,lb";
const PER_KILOGRAM: &str = "item_id,price,sold_by\n80,19.80,kg";

/// Each reward, and whether it is stated in the item's unit.
const REWARDS: [(&str, bool); 4] = [
    ("items = ['80']\nprice = '7.99'", true),
    ("items = ['80']\namount_off = '1.00'", true),
    ("items = ['80']\npercent_off = 10", false),
    ("items = ['81']\nprice = '0.99'", false),
];

fn promotion(reward: &str) -> String {
    format!("schema = 1\n[[promotion]]\nid = 'week'\nname = 'Cheese week'\n{reward}")
}

impl Run {
    async fn start_by_the_pound(&mut self) {
        self.start_with("9,Thing 9,1.00,").await;
        self.publish(format!("{PER_POUND}\n81,Thing 7,1.20,each"))
            .await;
        self.sync_all().await;
    }

    async fn promote(&mut self, scope: PublishScope, reward: &str) {
        let file = FilePart::Promotions(promotion(reward));
        let mut request = PublishRequest::of_files("Ada", vec![file]);
        request.scopes = vec![scope];

        self.submit(request).await.unwrap();
        self.sync_all().await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_unit_names_the_promotions_that_are_stated_in_the_old_one() {
    let origins = ["chain", "head office for a store", "store"];

    for case @ (origin, (reward, has_unit)) in iproduct!(origins, REWARDS) {
        with_chain(1, async |run| {
            run.start_by_the_pound().await;
            if origin == "store" {
                let records = Record::promotions(&promotion(reward)).unwrap();
                run.shops[1].edit(Edit::new("owner", records), run.now_ms);
                run.sync_all().await;
            } else if origin == "chain" {
                run.promote(PublishScope::Chain, reward).await;
            } else {
                run.promote(PublishScope::Store(run.shops[1].id()), reward)
                    .await;
            }

            run.publish(PER_KILOGRAM.to_owned()).await;
            let is_named = run.questions.contains("Cheese week");
            assert_eq!(is_named, has_unit, "{case:?}: {}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_promotion_names_a_store_that_sells_its_item_in_another_unit() {
    let origins = ["region", "head office for a store", "store"];

    for case @ (origin, (reward, has_unit)) in iproduct!(origins, REWARDS) {
        with_chain(1, async |run| {
            run.start_by_the_pound().await;
            if origin == "store" {
                let file = "item_id,price_per_kg\n80,19.80";
                run.shops[1].import(file, run.now_ms);
                run.sync_all().await;
            } else {
                run.publish_locally(origin, PER_KILOGRAM).await;
            }

            run.promote(PublishScope::Chain, reward).await;
            let is_named = run.questions.contains("in another unit");
            assert_eq!(is_named, has_unit, "{case:?}: {}", run.questions);
        })
        .await;
    }
}
