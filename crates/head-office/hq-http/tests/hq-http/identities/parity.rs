//! Publishes files about which a store's own import asks.

use super::*;

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn head_office_asks_about_a_file_like_a_store() {
    let cases = [
        (
            "customer_id,name\n1001,Ann Lee",
            "customer_id,name\n1001,Bob Ray",
            "becomes Bob Ray",
        ),
        (
            "item_id,description,price,Contains Alcohol,age_min\n80,Thing 8,9.00,Y,21",
            "item_id,description,price,Contains Alcohol\n81,Thing 7,9.00,Y",
            "marks as alcohol",
        ),
    ];

    for (first, second, question) in cases {
        with_chain(1, async |run| {
            run.start_with("9,Thing 9,1.00,").await;
            run.publish(first.to_owned()).await;
            run.publish(first.to_owned()).await;
            assert!(!run.questions.contains(question), "{}", run.questions);

            run.publish(second.to_owned()).await;
            assert!(run.questions.contains(question), "{}", run.questions);
        })
        .await;
    }
}
