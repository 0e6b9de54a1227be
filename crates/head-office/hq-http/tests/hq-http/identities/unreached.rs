//! Changes each kind of value for the chain, after a region or a store has been given another.

use itertools::iproduct;

use super::*;

const QUESTION: &str = "has a value of its own";

impl Run {
    /// Publishes a file to the second store, or to a region that has only that store.
    pub(super) async fn publish_locally(&mut self, scope: &str, file: &str) {
        let store = self.shops[1].id();
        let mut request = PublishRequest::of_files("Ada", rows(file));
        request.scopes = vec![PublishScope::Store(store)];

        if scope == "region" {
            let actor = admin::Actor::unrestricted("Ada");
            let moved = self.hq.set_region(store, "West", &actor, self.now_ms);
            moved.await.unwrap();
            request.scopes = vec![PublishScope::Region("West".to_owned())];
        }

        self.submit(request).await.unwrap();
        self.sync_all().await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_change_that_a_store_will_not_follow_is_questioned() {
    // Each case has a header, the chain's first row, the narrower one, and the chain's second.
    let cases = [
        ("item_id,age_min", ["80,16", "80,18", "80,21"], true),
        ("item_id,age_min", ["80,16", "80,21", "80,21"], false),
        ("item_id,age_min", ["80,16", "80,18", "80,16"], false),
        ("item_id,deposit", ["80,0.05", "80,0.10", "80,0.15"], true),
        ("item_id,price", ["80,2.00", "80,2.10", "80,2.20"], false),
        (
            "item_id,price,sold_by",
            ["80,2.00,lb", "80,2.10,lb", "80,4.40,kg"],
            true,
        ),
        (
            "tax_id,name,rate",
            ["t9,Liquor,10", "t9,Liquor,11", "t9,Liquor,13"],
            true,
        ),
        (
            "employee_id,name,role,pin",
            [
                "70,Eve,supervisor,5820",
                "70,Eve,manager,5820",
                "70,Eve,cashier,5820",
            ],
            true,
        ),
    ];

    let mut failures = Vec::new();
    for case @ (scope, (header, rows, is_unreached)) in iproduct!(["region", "store"], cases) {
        with_chain(1, async |run| {
            let [first, narrower, second] = rows.map(|row| format!("{header}\n{row}"));
            run.start_with("9,Thing 9,1.00,").await;
            run.publish("item_id,description,price\n80,Thing 8,2.00".to_owned())
                .await;

            run.publish(first).await;
            run.publish_locally(scope, &narrower).await;
            run.publish(second).await;

            if run.questions.contains(QUESTION) != is_unreached {
                failures.push(format!("{case:?}: {}", run.questions));
            }
        })
        .await;
    }
    assert_eq!(failures, [""; 0]);
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_record_that_a_narrower_scope_had_first_is_questioned_too() {
    let cases = [
        (
            "item_id,description,price,age_min",
            ["80,Thing 8,2.00,18", "80,Thing 8,2.00,21"],
        ),
        (
            "employee_id,name,role,pin,left",
            ["70,Eve,cashier,5820,no", "70,Eve,cashier,5820,yes"],
        ),
    ];

    for case @ (scope, (header, [narrower, wider])) in iproduct!(["region", "store"], cases) {
        with_chain(1, async |run| {
            run.start_with("9,Thing 9,1.00,").await;
            run.publish_locally(scope, &format!("{header}\n{narrower}"))
                .await;

            run.publish(format!("{header}\n{wider}")).await;
            assert!(
                run.questions.contains(QUESTION),
                "{case:?}: {}",
                run.questions
            );
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_file_that_leaves_out_a_ban_is_questioned_in_every_scope() {
    let ban = |day: &str| format!("[[not_sold]]\ngoods = {{ items = ['80'] }}\ndays = ['{day}']\n");
    let file =
        |text: String| PublishRequest::of_files("Ada", vec![catalog::FilePart::Settings(text)]);

    for case @ (is_own, is_for_one) in iproduct!([false, true], [false, true]) {
        with_chain(1, async |run| {
            run.start_with("9,Thing 9,1.00,").await;
            run.publish("item_id,description,price\n80,Thing 8,2.00".to_owned())
                .await;
            run.sync_all().await;

            if is_own {
                let settings = run.shops[1].view().settings();
                let (write, _) = catalog::merge_settings(&settings, &ban("sun")).unwrap();
                run.shops[1].write(vec![write], run.now_ms);
            } else {
                run.submit(file(ban("sun"))).await.unwrap();
            }
            run.sync_all().await;

            let mut request = file(ban("mon"));
            if is_for_one {
                request.scopes = vec![PublishScope::Store(run.shops[1].id())];
            }
            run.submit(request).await.unwrap();
            assert!(
                run.questions.contains("replaces the whole list"),
                "{case:?}: {}",
                run.questions
            );
        })
        .await;
    }
}
