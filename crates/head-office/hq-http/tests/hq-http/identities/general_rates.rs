//! Moves items between a grocery whose usual VAT is the reduced rate, and stores whose usual VAT is the standard rate.

use itertools::iproduct;

use super::*;

/// The ids of the grocery's taxes of 7% and 19%. The first tax that is added by hand becomes `standard`.
const GROCERY_IDS: [[&str; 2]; 2] = [["7", "19"], ["standard", "added-1"]];

fn vat(id: &str, percent: u32) -> Record {
    let tax = testkit::journals::tax(id, "VAT", Rate::from_percent(percent));
    Record::Tax(catalog::TaxCategory {
        included: true,
        ..tax
    })
}

impl Run {
    /// Lets the grocery sell items 1 and 2 at 7% and item 3 at 19%, and the second store item 4 at 19%.
    async fn start_with_grocery(&mut self, [reduced, full]: [&str; 2]) {
        const HEADER: &str = "item_id,description,price,tax";

        self.shops = [1, 2, 3].map(Shop::without_taxes);
        let [grocery, others @ ..] = &mut self.shops;

        let taxes = vec![vat(reduced, 7), vat(full, 19)];
        grocery.edit(Edit::new("owner", taxes), self.now_ms);
        let rows =
            format!("1,Thing 5,1.00,{reduced}\n2,Thing 6,2.00,{reduced}\n3,Thing 7,3.00,{full}");
        grocery.import(&format!("{HEADER}\n{rows}"), self.now_ms);

        let general = if reduced == "standard" { 7 } else { 19 };
        grocery.standard_vat = Some(vat("standard", general));

        for shop in others.iter_mut() {
            shop.standard_vat = Some(vat("standard", 19));
            shop.edit(Edit::new("owner", vec![vat("standard", 19)]), self.now_ms);
        }
        others[0].import(&format!("{HEADER}\n4,Thing 8,4.00,standard"), self.now_ms);

        for shop in &mut self.shops {
            shop.enroll(&self.hq, self.now_ms).await;
        }
        self.sync_all().await;
    }

    fn vat_of(&self, shop: usize, number: &str) -> Rate {
        let shop = &self.shops[shop];
        let item = shop.scan(number).unwrap();
        (&shop.view() as &dyn Reference)
            .tax(&item.tax)
            .unwrap()
            .rate
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn goods_keep_their_vat_rate_in_another_store() {
    let moves = [("1", 0, 1, 7), ("3", 0, 1, 19), ("4", 1, 0, 19)];

    for case @ (ids, (number, from, to, percent), is_shipped) in
        iproduct!(GROCERY_IDS, moves, [true, false])
    {
        with_chain_and_tax(0, vat("standard", 19), async |run| {
            run.start_with_grocery(ids).await;

            let item = run.shops[from].scan(number).unwrap();
            if is_shipped {
                run.transfer(from, to, item).await;
            } else {
                run.adopt(from, item).await;
            }
            run.sync_all().await;

            let rates = [from, to].map(|shop| run.vat_of(shop, number));
            assert_eq!(rates, [Rate::from_percent(percent); 2], "{case:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn goods_get_the_general_vat_of_another_region() {
    with_chain_and_tax(0, vat("standard", 19), async |run| {
        run.start_with_grocery(GROCERY_IDS[1]).await;
        run.move_to_the_west(0).await;

        let item = run.shops[1].scan("4").unwrap();
        run.transfer(1, 0, item).await;
        run.sync_all().await;
        assert_eq!(run.vat_of(0, "4"), Rate::from_percent(7));
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_general_tax_is_questioned_unless_it_is_one_vat_rate() {
    let files = [
        "item_id,description,price\n80,Thing 9,5.00",
        "item_id,description,price,tax\n80,Thing 9,5.00,standard",
    ];

    for case @ (ids, file) in iproduct!(GROCERY_IDS, files) {
        with_chain_and_tax(0, vat("standard", 19), async |run| {
            run.start_with_grocery(ids).await;
            run.publish(file.to_owned()).await.unwrap();
            run.sync_all().await;

            let differs = run.vat_of(0, "80") != run.vat_of(1, "80");
            assert_eq!(differs, ids[0] == "standard", "{case:?}");

            let is_asked = run.questions.contains("general tax, which is");
            assert_eq!(is_asked, differs, "{case:?}: {}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_rate_that_rises_from_zero_is_questioned_if_it_comes_on_top_of_prices() {
    for included in [true, false] {
        with_chain_and_tax(0, vat("standard", 19), async |run| {
            let food = |percent, included| {
                let tax = testkit::journals::tax("food", "Food", Rate::from_percent(percent));
                let tax = catalog::TaxCategory { included, ..tax };
                PublishRequest::new("Ada", vec![Record::Tax(tax)])
            };
            run.submit(food(0, false)).await.unwrap();
            let file = "item_id,description,price,tax\n80,Thing 9,2.40,food";
            run.publish(file.to_owned()).await.unwrap();

            run.submit(food(5, included)).await.unwrap();
            let is_asked = run.questions.contains("pay more than the price");
            assert_eq!(is_asked, !included, "{}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_reduced_vat_is_questioned_if_one_store_under_the_same_law_has_changed_it() {
    for case @ (is_published, editor, has_own_region) in
        iproduct!([true, false], [0, 1], [true, false])
    {
        with_chain_and_tax(0, vat("standard", 19), async |run| {
            run.start_with_grocery(GROCERY_IDS[0]).await;
            if has_own_region {
                run.move_to_the_west(editor).await;
            }

            if is_published {
                let request = PublishRequest::new("Ada", vec![vat("food", 10)]);
                run.submit(request).await.unwrap();
            } else {
                for shop in &mut run.shops {
                    shop.edit(Edit::new("owner", vec![vat("food", 10)]), run.now_ms);
                }
            }
            run.sync_all().await;

            run.shops[editor].edit(Edit::new("owner", vec![vat("food", 5)]), run.now_ms);
            run.sync_all().await;

            let file = "item_id,description,price,tax\n80,Thing 9,2.50,food";
            run.publish(file.to_owned()).await.unwrap();

            let is_asked = run.questions.contains("whose rate is");
            assert_eq!(is_asked, !has_own_region, "{case:?}: {}", run.questions);
        })
        .await;
    }
}
