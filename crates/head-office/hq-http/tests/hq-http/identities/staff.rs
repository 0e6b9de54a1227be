//! Repeats a staff list after somebody's access has been taken away.

use itertools::iproduct;

use super::*;

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_staff_list_names_the_people_whom_it_gives_their_access_back() {
    let list = "employee_id,name,role,left\n70,Eve,supervisor,no";
    let edits = [
        ("store", "employee_id,left\n70,yes", true),
        ("store", "employee_id,role\n70,cashier", true),
        ("store", "employee_id,name\n70,Eve Smith", false),
        ("head office", "employee_id,left\n70,yes", true),
    ];

    for case @ (is_for_one, (place, edit, is_restored)) in iproduct!([false, true], edits) {
        with_chain(1, async |run| {
            run.start_with("9,Thing 9,1.00,").await;
            run.publish("employee_id,name,role,pin\n70,Eve,supervisor,5820".to_owned())
                .await;
            run.sync_all().await;

            if place == "store" {
                run.shops[1].import(edit, run.now_ms);
            } else {
                run.publish(edit.to_owned()).await;
            }
            run.sync_all().await;

            let mut request = PublishRequest::of_files("Ada", rows(list));
            if is_for_one {
                request.scopes = vec![PublishScope::Store(run.shops[1].id())];
            }
            run.submit(request).await.unwrap();

            let is_asked = run.questions.contains("namely Eve");
            assert_eq!(is_asked, is_restored, "{case:?}: {}", run.questions);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_staff_list_names_an_adopted_employee_whom_a_store_has_removed() {
    with_chain(1, async |run| {
        run.shops[0].import(
            "employee_id,name,role,pin\n70,Eve,supervisor,5820",
            run.now_ms,
        );
        run.start_with("9,Thing 9,1.00,").await;

        let store = run.shops[0].id();
        let id = store.tag().id::<catalog::EmployeeId>("70").0;
        let key = (RecordSection::Employees, id.clone());
        let writes = run
            .hq
            .adoption(store, key, PublishScope::Chain, run.now_ms)
            .await;
        let mut request = PublishRequest::new("Ada", Vec::new());
        request.change.command = AdminCommand::Import(writes.unwrap());
        run.submit(request).await.unwrap();
        run.sync_all().await;

        run.shops[0].import("employee_id,left\n70,yes", run.now_ms);
        run.sync_all().await;

        run.publish(format!("employee_id,name,left\n{id},Eve,no"))
            .await;
        assert!(run.questions.contains("namely Eve"), "{}", run.questions);
    })
    .await;
}
