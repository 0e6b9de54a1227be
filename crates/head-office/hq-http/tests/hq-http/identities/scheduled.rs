//! Changes a value while a file that repeats the old one is waiting for its start.

use itertools::iproduct;

use super::*;

const FAR_AHEAD: &str = "2040-03-01T06:00";

impl Run {
    async fn schedule(&mut self, scope: PublishScope, file: &str, starts: Option<&str>) {
        let mut request = PublishRequest::of_files("Ada", rows(file));
        request.scopes = vec![scope];
        request.change.starts = starts.map(str::to_owned);

        self.submit(request).await.unwrap();
        self.sync_all().await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_change_that_a_waiting_file_will_undo_is_questioned() {
    // Each case has a header, the present row, the waiting one, and the change.
    let cases = [
        (
            "item_id,price,age_min",
            ["80,2.00,18", "80,2.20,18", "80,2.00,21"],
            true,
        ),
        (
            "item_id,price,age_min",
            ["80,2.00,18", "80,2.00,18", "80,2.10,18"],
            true,
        ),
        (
            "item_id,price,age_min",
            ["80,2.00,18", "80,2.20,18", "80,2.10,18"],
            false,
        ),
        (
            "item_id,price,age_min",
            ["80,2.00,16", "80,2.00,18", "80,2.00,21"],
            true,
        ),
        (
            "tax_id,name,rate",
            ["t9,Liquor,10", "t9,Liquor,10", "t9,Liquor,12"],
            true,
        ),
    ];
    let starts = [None, Some("2040-02-01T06:00"), Some(FAR_AHEAD)];

    for case @ ((header, rows, is_undone), starts) in iproduct!(cases, starts) {
        with_chain(1, async |run| {
            let [present, waiting, change] = rows.map(|row| format!("{header}\n{row}"));
            run.start_with("9,Thing 9,1.00,").await;
            run.publish("item_id,description,price\n80,Thing 8,2.00".to_owned())
                .await;

            run.publish(present).await;
            run.schedule(PublishScope::Chain, &waiting, Some(FAR_AHEAD))
                .await;
            run.schedule(PublishScope::Chain, &change, starts).await;

            assert_eq!(
                run.questions.contains("lasts only until"),
                is_undone && starts != Some(FAR_AHEAD),
                "{case:?}: {}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_adoption_says_that_it_leaves_a_scheduled_change_behind() {
    for is_scheduled in [false, true] {
        with_chain(1, async |run| {
            let item = run.start_with("7,Thing 5,1.00,").await;
            if is_scheduled {
                let home = PublishScope::Store(run.shops[0].id());
                run.schedule(home, "item_id,price\n7,1.20", Some(FAR_AHEAD))
                    .await;
            }

            run.adopt(0, item).await;
            let is_asked = run.questions.contains("only in their own store");
            assert_eq!(is_asked, is_scheduled, "{}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_change_that_a_stores_waiting_file_will_undo_is_questioned() {
    with_chain(1, async |run| {
        run.start_with("9,Thing 9,1.00,").await;
        run.publish("item_id,description,price,age_min\n80,Thing 8,2.00,18".to_owned())
            .await;
        run.sync_all().await;

        let values = vec![catalog::ItemValue::AgeMin(Some(18))];
        let waiting = Edit {
            writes: vec![RecordWrite::Item("80".into(), values)],
            starts_ms: Some(run.now_ms + 30 * 86_400_000),
            ..Edit::new("owner", Vec::new())
        };
        run.shops[1].edit(waiting, run.now_ms);
        run.sync_all().await;

        run.publish("item_id,age_min\n80,21".to_owned()).await;
        assert!(
            run.questions.contains("lasts only until"),
            "{}",
            run.questions
        );
    })
    .await;
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn withdrawing_a_waiting_change_asks_like_withdrawing_a_started_one() {
    let files = [
        ("item_id,price\n80,2.10", false),
        ("item_id,age_min\n80,21", true),
    ];

    for case @ ((file, is_asked), starts) in iproduct!(files, [None, Some(FAR_AHEAD)]) {
        with_chain(1, async |run| {
            run.start_with("9,Thing 9,1.00,").await;
            let created = run
                .publish("item_id,description,price\n80,Thing 8,2.00".to_owned())
                .await;
            run.schedule(PublishScope::Chain, file, starts).await;

            let actor = admin::Actor::unrestricted("Ada");
            let result = run
                .hq
                .withdraw(created.unwrap() + 1, &actor, false, run.now_ms)
                .await;
            match result {
                Err(hq::HqError::Question(_)) => assert!(is_asked, "{case:?}"),
                other => assert!(other.is_ok() && !is_asked, "{case:?}"),
            }
        })
        .await;
    }
}
