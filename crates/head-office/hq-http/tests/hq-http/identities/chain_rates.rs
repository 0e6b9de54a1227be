//! Edits a tax for the whole chain after some of its stores have changed the rate themselves.

use itertools::iproduct;

use super::*;

/// How the stores came to have the tax of item 80, at 10%.
#[derive(Clone, Copy, Debug)]
enum Origin {
    CatalogRow,
    Publication,
    EachStore,
}

const ORIGINS: [Origin; 3] = [Origin::CatalogRow, Origin::Publication, Origin::EachStore];
/// The stores that change the rate to 12%. Head office borrows from the first what it has not published.
const EDITORS: [&[usize]; 3] = [&[0], &[1], &[0, 1, 2]];

fn fuel(percent: u32) -> Record {
    let rate = Rate::from_percent(percent);
    Record::Tax(testkit::journals::tax("10", "Fuel", rate))
}

impl Run {
    async fn start_with_own_rates(&mut self, origin: Origin, editors: &[usize]) {
        match origin {
            Origin::CatalogRow => {}
            Origin::Publication => {
                let request = PublishRequest::new("Ada", vec![fuel(10)]);
                self.submit(request).await.unwrap();
            }
            Origin::EachStore => {
                for shop in &mut self.shops {
                    shop.edit(Edit::new("owner", vec![fuel(10)]), self.now_ms);
                }
            }
        }

        self.start_with("7,Thing 5,1.00,").await;
        let file = "item_id,description,price,tax\n80,Thing 8,3.00,10%";
        self.publish(file.to_owned()).await.unwrap();
        self.sync_all().await;

        for &index in editors {
            self.shops[index].edit(Edit::new("owner", vec![fuel(12)]), self.now_ms);
        }
        self.sync_all().await;
    }

    fn fuel_rates(&self) -> [Rate; 3] {
        self.shops.each_ref().map(|shop| {
            let item = shop.scan("80").unwrap();
            shop.view().tax(&item.tax).unwrap().rate
        })
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn the_rate_in_the_chains_form_reaches_every_store() {
    for case @ (origin, editors, percent) in iproduct!(ORIGINS, EDITORS, [10, 12]) {
        with_chain(0, async |run| {
            run.start_with_own_rates(origin, editors).await;

            let command = AdminCommand::SaveRecords(vec![fuel(percent)]);
            run.submit_form(command).await;
            run.sync_all().await;

            let expected = [Rate::from_percent(percent); 3];
            assert_eq!(run.fuel_rates(), expected, "{case:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_name_changes_no_stores_rate_without_a_question() {
    for case @ (origin, editors) in iproduct!(ORIGINS, EDITORS) {
        with_chain(0, async |run| {
            run.start_with_own_rates(origin, editors).await;
            let before = run.fuel_rates();

            run.publish("tax_id,name\n10,Heating".to_owned()).await;
            run.sync_all().await;

            let is_asked = run.questions.contains("goes from");
            assert_eq!(is_asked, run.fuel_rates() != before, "{case:?}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_says_when_a_new_store_would_get_a_rate_that_all_others_have_replaced() {
    for case @ (origin, editors) in iproduct!([Origin::CatalogRow, Origin::Publication], EDITORS) {
        with_chain(0, async |run| {
            run.start_with_own_rates(origin, editors).await;

            let warnings = run.review_of_new_store().await;
            let is_warned = warnings.contains("at 10%, but the older stores charge 12%");
            assert_eq!(is_warned, editors.len() == 3, "{case:?}: {warnings}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_file_is_questioned_if_its_rate_names_a_tax_that_has_another_one_by_now() {
    for (cell, is_outdated) in [("10%", true), ("12%", false), ("10", false)] {
        with_chain(0, async |run| {
            run.start_with_own_rates(Origin::CatalogRow, &[]).await;
            run.submit_form(AdminCommand::SaveRecords(vec![fuel(12)]))
                .await;

            let file = format!("item_id,description,price,tax\n81,Thing 9,3.00,{cell}");
            run.publish(file).await.unwrap();

            let is_asked = run.questions.contains("has changed to 12%");
            assert_eq!(is_asked, is_outdated, "{cell}: {}", run.questions);
        })
        .await;
    }
}
