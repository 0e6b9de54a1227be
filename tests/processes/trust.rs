//! Tests attacks on a running store: entering card data as input, making changes without a manager, guessing
//! PINs and codes, and reading world-readable directories.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use api::CommandRequest;
use lane_http::{Authorization, LaneClient};
use model::{Command, Pin, Refusal};

use crate::common::*;

fn paths(dir: &Path) -> Vec<PathBuf> {
    let inside = fs::read_dir(dir).into_iter().flatten().flatten();
    inside
        .flat_map(|entry| paths(&entry.path()))
        .chain([dir.to_owned()])
        .collect()
}

fn is_stored(store: &Store, needle: &str) -> bool {
    !testkit::files_with(store.dir.path(), needle).is_empty()
}

/// Searches head office's journals, which [`is_stored`] cannot do because they are compressed.
fn is_in_journals_at_hq(store: &Store, needle: &str) -> bool {
    let hq = hq::OfflineHq::open(&store.hq_dir()).unwrap();
    let summary = hq.stores().unwrap().remove(0);
    let mut bytes = Vec::new();
    for lane in summary.lanes {
        let mut next = Some(1);
        while let Some(from) = next {
            let page = hq
                .lane_entries(summary.store, lane.lane, from, hq::PAGE_ENTRIES_MAX)
                .unwrap();
            bytes.extend(page.entries.into_iter().flat_map(|entry| entry.bytes));
            next = page.next;
        }
    }
    String::from_utf8_lossy(&bytes).contains(needle)
}

async fn import_succeeds(client: &LaneClient, kind: &str, file: &str) -> bool {
    let report = client.import(Some(kind), file.into(), &mut |_| ()).await;
    report.is_ok_and(|report| report["imported"] == 1)
}

async fn imports_item(client: &LaneClient, name: &str, price: &str) -> bool {
    let file =
        format!("item_id,description,department,price,tax\nX1,{name},grocery,{price},none\n");
    import_succeeds(client, "items", &file).await
}

/// Returns variants of every API command, one for each of its text fields. Each variant has `secret` in that
/// field.
fn commands_with(secret: &str, description: &Value) -> Vec<Command> {
    let mut all = Vec::new();
    for schema in super::reference::command_schemas(description) {
        let mut plain = json!({});
        for name in json_items(&schema["required"]).map(json_str) {
            let field = &schema["properties"][name];
            plain[name] = match name {
                "type" => field["const"].clone(),
                "code" => json!(ITEM),
                "fields" => json!({ "name": "Ada" }),
                "with" => json!("points"),
                "operation" => json!("count"),
                "kind" => json!("quote"),
                "command" => json!({ "type": "no-sale", "reason": "change" }),
                _ if field["type"] == "integer" => json!(1),
                _ => json!("1"),
            };
        }
        for name in schema["properties"].as_object().expect("fields").keys() {
            let shapes = json!([
                secret, [secret], { "name": secret }, [{ "value": "1", "pieces": 1, "kind": secret }],
                { "check": { "number": secret } }, { "adjust": { "reason": secret } },
                { "receive": { "reference": secret } }, { "transfer-out": { "to": secret } },
            ]);
            for shape in json_items(&shapes) {
                let mut one = plain.clone();
                one[name] = shape.clone();
                all.extend(serde_json::from_value::<Command>(one));
            }
        }
    }
    all
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn card_data_is_never_stored_and_files_are_private() {
    let mut store = start_store(1, true).await;
    let lane = &store.lanes[0];
    let number = format!("4{}", "1".repeat(15));
    let description = lane.get_json("/v1/openapi.json").await;
    let secrets = [number.clone(), format!(";{number}=30121010000?")];
    let commands = secrets
        .map(|secret| commands_with(&secret, &description))
        .concat();
    assert!(commands.len() > 150, "{}", commands.len());
    assert_eq!(
        lane.refusal(&format!("in {number} 1")).await,
        Refusal::WrongPin
    );
    lane.sign_in_as(Role::Manager).await;
    // Try once without an open sale and once with one.
    for _ in 0..2 {
        for command in &commands {
            assert!(
                lane.try_execute(command.clone()).await.is_err(),
                "{command:?}"
            );
        }
        lane.scan(ITEM).await;
    }
    let request = CommandRequest {
        id: Some(number.clone()),
        command: command("cash"),
    };
    lane.client.execute(&request).await.unwrap().unwrap();
    assert!(!imports_item(&lane.client, &number, "1.00").await);
    assert!(
        !import_succeeds(
            &lane.client,
            "settings",
            &format!("store_name = '{number}'")
        )
        .await
    );
    lane.assert_get_fails(&format!("/v1/customers/{number}"))
        .await;
    store.wait_uploaded().await;
    assert_lacks!(lane.run_cli("export", &[]), &number);
    assert!(!is_stored(&store, &number));
    assert!(!is_in_journals_at_hq(&store, &number));

    store.lanes[0].stop();
    let dir = store.lane_dir(1);
    let mode = |path: &Path| fs::metadata(path).map_or(0, |data| data.permissions().mode());
    for path in paths(&dir) {
        fs::set_permissions(&path, fs::Permissions::from_mode(mode(&path) | 0o044)).unwrap();
    }
    store.lanes[0].restart().await;
    for path in [paths(&dir), paths(&store.hq_dir())].concat() {
        assert_eq!(mode(&path) & 0o077, 0, "{path:?}");
    }
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn changes_need_a_manager_or_a_token_and_leave_a_trace() {
    let store = start_store(1, true).await;
    let lane = &store.lanes[0];
    let dir = path_str(&lane.dir);
    let cashier = Authorization::Manager("301".into(), Pin("1357".to_owned()));
    for authorization in [
        Authorization::None,
        cashier,
        Authorization::Token("0".to_owned()),
    ] {
        let client = client_as(lane, authorization);
        assert!(client.invite().await.is_err());
        assert!(!imports_item(&client, "Soap", "0.01").await);
    }
    assert_eq!(run_json(&["invite", dir]).0, 1);
    assert!(imports_item(&lane.client, "Soap", "2.00").await);
    let token = &issue_token(lane, &["catalog"]);
    let program = client_as(lane, Authorization::Token(token.to_owned()));
    assert!(imports_item(&program, "Soap", "0.01").await);
    let promoted = "employee_id,name,role,pin\n301,Nia,manager,1357\n";
    assert!(!import_succeeds(&program, "employees", promoted).await);
    assert!(program.invite().await.is_err());
    assert!(import_succeeds(&lane.client, "employees", promoted).await);
    run_lanemesh(&with_manager_auth(&["token", dir, "erp", "--revoke"]));
    assert!(!imports_item(&program, "Soap", "2.00").await);

    let customer = &sample::customers()[0];
    let search = format!("/v1/customers?search={}", customer.id);
    lane.assert_get_fails(&search).await;
    lane.sign_in().await;
    lane.get_json(&search).await;
    store.wait_uploaded().await;
    let journal = i18n::without_store_tags(&lane.run_cli("export", &[]));
    for words in [
        [
            "program: erp",
            "item X1 price",
            r#""before":"2.00""#,
            r#""after":"0.01""#,
        ],
        [r#""by":"101""#, "employee 301 role", "cashier", "manager"],
        [
            r#""by":"101""#,
            "promotion lantern-coupon",
            "before",
            "after",
        ],
        ["no manager", "setting store_name", "before", "after"],
        [r#""by":"201""#, "Audit", "viewed-customers", &customer.id.0],
    ] {
        assert!(
            journal
                .lines()
                .any(|line| words.iter().all(|word| line.contains(word))),
            "{words:?}"
        );
    }
    assert_lacks!(journal, "argon2", &customer.name);
    let item: catalog::ItemId = lane.view().await.store.tag().id("X1");
    assert!(is_in_journals_at_hq(&store, &format!("item {item} price")));
    assert!(!is_stored(&store, token));
    assert!(!is_in_journals_at_hq(&store, token));
    store.assert_verified();
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn pins_badges_and_store_credits_cannot_be_guessed() {
    let store = start_store(1, false).await;
    let lane = &store.lanes[0];
    let own = lane.view().await.lane;
    let mut errors = String::new();
    for _ in 0..8 {
        errors += &lane
            .client
            .retire_lane(own, "102", "0000")
            .await
            .unwrap_err()
            .to_string();
    }
    assert_contains!(errors, "Too many wrong PINs");
    let issue = with_manager_auth(&["badge", path_str(&lane.dir), "102"]);
    let [lost, badge] = [(); 2].map(|()| run_json(&issue).1["secret"].as_str().unwrap().to_owned());
    assert_eq!(
        lane.refusal(&format!("in 102 {lost}")).await,
        Refusal::WrongPin
    );
    lane.execute(harness::commands::sign_in("", &badge)).await;
    store.wait_replicated().await;
    let exceptions = lane.get_json("/v1/exceptions").await;
    assert_eq!(exceptions[0]["kind"], "wrong-pins");
    assert!(!is_stored(&store, &badge));
    assert!(!is_stored(&store, &lost), "a wrong PIN is stored");

    let sold = lane.sell(ITEM).await;
    let forged = format!("scan 1R1{}00000000", sold.detail.store);
    assert_eq!(lane.refusal(&forged).await, Refusal::InvalidBarcode);
    lane.run_commands(&format!("return {} 1 / with credit -", sold.barcode()))
        .await;
    let found = lane.get_json("/v1/receipts/1-000002").await;
    assert_contains!(found["tenders"], "\"C1-000002\"");
    lane.scan(ITEM).await;
    for guess in ["C1-000002", "C1-000002-00000000"] {
        let refused = lane.refusal(&format!("with credit {guess}")).await;
        assert_matches!(refused, Refusal::UnknownCredit { .. });
    }
    let mut refusals = Vec::new();
    for _ in 0..6 {
        refusals.push(lane.refusal("with credit C1-000003").await);
    }
    assert!(
        refusals
            .iter()
            .any(|one| matches!(one, Refusal::TooManyWrongNumbers { .. }))
    );
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn an_exception_is_settled_once_and_records_the_manager() {
    let store = start_store(2, false).await;
    let [first, second] = first_lanes(&store);
    for _ in 0..3 {
        first.refusal("in 301 0000").await;
    }
    store.wait_replicated().await;
    assert_eq!(second.status().await.exceptions, 1);
    let settle = |lane: &Lane, decision| {
        run_as_manager(
            lane,
            "exceptions",
            &["--settle", "1", "--decision", decision],
        )
    };
    success(settle(second, "It was Nia"));
    store.wait_replicated().await;
    let (_, again) = settle(first, "Nobody knows");
    assert_contains!(again["error"], "It was Nia");
    first.wait_for_exceptions(0).await;
    let (_, all) = run_as_manager(first, "exceptions", &["--all"]);
    assert_eq!(json_number(&all["exceptions"][0]["settled"]["by"]), "101");
    assert_contains!(second.run_cli("export", &[]), "It was Nia");
}
