//! Tests promotions with redemption limits across several lanes of one store.

use std::time::{Duration, Instant};

use model::{Command, Receipt, ReturnCommand, UnavailablePromotion, UnavailableReason};

use crate::common::*;

/// How many times the doorbuster offer may be redeemed across the whole store.
const STORE_LIMIT: u32 = 6;
/// How long to wait until a disconnected lane no longer assumes that it has a quorum.
const QUORUM_LOSS_DELAY: Duration = Duration::from_secs(3);
const CUSTOMER: &str = "700";

/// The doorbuster item, and an item whose offer is limited to once per customer.
struct LimitedItems {
    limited: String,
    once: String,
}

impl LimitedItems {
    async fn import_offers(store: &Store) -> LimitedItems {
        let [limited, once] = plain_items(2).try_into().expect("two items");
        let promotions = format!(
            r#"schema = 1

[[promotion]]
id = "first"
name = "The first {STORE_LIMIT}"
price = "0.01"
items = ["{limited}"]
limit = {{ store = {STORE_LIMIT} }}

[[promotion]]
id = "once"
name = "Once a customer"
price = "0.02"
items = ["{once}"]
limit = {{ customer = 1 }}
"#
        );
        let customers = format!("customer_id,name,tier,phone\n{CUSTOMER},Grace,basic,\n");
        store.lanes[0].import("promotions", &promotions).await;
        store.lanes[0].import("customers", &customers).await;
        store.wait_replicated().await;
        LimitedItems { limited, once }
    }
}

fn times_applied(receipt: &Receipt, promotion: &str) -> u32 {
    let parts = receipt.totals.promotions.iter();
    let parts = parts.filter(|part| part.promotion == promotion);
    parts.map(|part| part.times).sum()
}

/// Sells the doorbuster item, and returns how many times the offer applied.
async fn sell_doorbuster(lane: &Lane, offers: &LimitedItems) -> u32 {
    lane.scan(&offers.limited).await;
    times_applied(&lane.pay_cash().await, "first")
}

async fn sell_until_doorbuster_applies(lane: &Lane, offers: &LimitedItems) {
    wait_until("the doorbuster applies", async || {
        sell_doorbuster(lane, offers).await > 0
    })
    .await;
}

/// Sells the once-per-customer item to `CUSTOMER`. Returns the receipt and how many times the offer applied.
async fn sell_once(lane: &Lane, offers: &LimitedItems) -> (Receipt, u32) {
    lane.run_commands(&format!("customer {CUSTOMER}")).await;
    lane.scan(&offers.once).await;
    let receipt = lane.pay_cash().await;
    let times = times_applied(&receipt, "once");
    (receipt, times)
}

async fn unavailable_promotions(lane: &Lane) -> Vec<UnavailablePromotion> {
    lane.view().await.unavailable_promotions
}

#[tokio::test]
async fn a_doorbuster_limit_holds_across_all_lanes() {
    let store = start_store(3, false).await;
    let offers = LimitedItems::import_offers(&store).await;
    for lane in &store.lanes {
        lane.sign_in().await;
    }
    // Sell at all lanes simultaneously until the offer is used up. A lane whose share of the limit
    // arrives late sells at the regular price, so this may take several rounds.
    let mut total = 0;
    let started = Instant::now();
    while total < STORE_LIMIT && started.elapsed() < TIMEOUT {
        let sold = store
            .lanes
            .iter()
            .map(|lane| sell_doorbuster(lane, &offers));
        total += futures::future::join_all(sold).await.iter().sum::<u32>();
        store.wait_replicated().await;
    }
    assert_eq!(total, STORE_LIMIT);
    for lane in &store.lanes {
        lane.scan(&offers.limited).await;
        let reasons: Vec<UnavailableReason> = unavailable_promotions(lane)
            .await
            .iter()
            .map(|u| u.reason)
            .collect();
        assert_eq!(reasons, [UnavailableReason::LimitReached]);
        assert_eq!(times_applied(&lane.pay_cash().await, "first"), 0);
    }
    store.wait_replicated().await;
    store.assert_verified();
}

#[tokio::test]
async fn a_customer_limit_holds_across_lanes_and_is_restored_by_a_return() {
    let store = start_store(2, false).await;
    let offers = LimitedItems::import_offers(&store).await;
    for lane in &store.lanes {
        lane.sign_in().await;
    }
    let one = &store.lanes[0];
    let other = &store.lanes[1];
    let (first, times) = sell_once(one, &offers).await;
    assert_eq!(times, 1);
    store.wait_replicated().await;
    assert_eq!(sell_once(other, &offers).await.1, 0);
    other
        .execute(Command::Return(ReturnCommand::Return {
            receipt: first.id.to_string(),
            line: 1,
            quantity: None,
            reason: "broken".to_owned(),
            restock: false,
            serial: None,
        }))
        .await;
    other.pay_cash().await;
    store.wait_replicated().await;
    assert_eq!(sell_once(one, &offers).await.1, 1);
    store.wait_replicated().await;
    assert_eq!(sell_once(other, &offers).await.1, 0);
    store.wait_replicated().await;
    store.assert_verified();
}

#[tokio::test]
async fn an_offline_lane_redeems_no_more_than_its_share() {
    let mut store = start_store(3, false).await;
    let offers = LimitedItems::import_offers(&store).await;
    store.lanes[2].sign_in().await;
    sell_until_doorbuster_applies(&store.lanes[2], &offers).await;
    store.wait_replicated().await;
    store.lanes[0].process.kill();
    store.lanes[1].process.kill();
    let offline = &store.lanes[2];
    offline.wait_offline().await;
    // The lane was recently in contact with a quorum and still assumes that it has one. Wait for that
    // assumption to expire.
    tokio::time::sleep(QUORUM_LOSS_DELAY).await;
    let mut share = 0;
    while sell_doorbuster(offline, &offers).await == 1 {
        share += 1;
    }
    assert!(
        share < STORE_LIMIT / 2,
        "it was granted {share} of {STORE_LIMIT}"
    );
    offline.scan(&offers.limited).await;
    let words: Vec<String> = unavailable_promotions(offline)
        .await
        .iter()
        .map(ToString::to_string)
        .collect();
    assert_eq!(
        words,
        ["The first 6: unavailable while this lane is offline"]
    );
    assert_eq!(times_applied(&offline.pay_cash().await, "first"), 0);
    // An offline lane enforces per-customer limits using the sales that it knows about, including its own
    // unreplicated sales.
    assert_eq!(sell_once(offline, &offers).await.1, 1);
    assert_eq!(sell_once(offline, &offers).await.1, 0);
    for index in 0..2 {
        store.lanes[index].restart().await;
    }
    store.wait_connected().await;
    store.wait_replicated().await;
    sell_until_doorbuster_applies(&store.lanes[2], &offers).await;
    store.wait_replicated().await;
    store.assert_verified();
}

#[tokio::test]
async fn r1_r6_r9_stamps_gifts_and_printed_coupons_work_across_lanes() {
    let store = start_store(2, false).await;
    let offers = LimitedItems::import_offers(&store).await;
    let gift = &offers.limited;
    let coffee = &offers.once;
    let promotions = format!(
        r#"schema = 1
promotion = [
  {{ id = "card", name = "Card", percent_off = 50, items = ["{coffee}", "typo"], stamp_card = 2 }},
  {{ id = "print", name = "Print", next_coupon = {{ code = "BACK", valid_days = 14 }} }},
  {{ id = "gift", name = "Gift", percent_off = 100, items = ["{gift}"], add_gift = true, coupon = "BACK" }},
]"#
    );
    let first = &store.lanes[0];
    let second = &store.lanes[1];
    let report = first.import("promotions", &promotions).await;
    assert_eq!(
        report["warnings"][0],
        "line 3: card: the item 'typo' is not in the catalog"
    );
    store.wait_replicated().await;
    first.sign_in().await;
    second.sign_in().await;
    let (receipt, _) = sell_once(first, &offers).await;
    assert_eq!(times_applied(&receipt, "card"), 0);
    store.wait_replicated().await;
    assert!(
        second
            .try_execute(scan(&format!("BACK:{}", receipt.id)))
            .await
            .is_err()
    );
    second
        .scan(&receipt.detail.coupons_printed[0].to_presented().to_string())
        .await;
    let (receipt, _) = sell_once(second, &offers).await;
    assert_eq!(
        (
            times_applied(&receipt, "card"),
            times_applied(&receipt, "gift")
        ),
        (1, 1)
    );
    store.wait_replicated().await;

    let file = store.write("try.toml", &promotions);
    let items = store.write("try.csv", sample::file_text("items"));
    let sales = store.write("sales.csv", &first.run_cli("export", &["--format=csv"]));
    let (code, tried) = run_json(&[
        "promotions",
        "try",
        &file,
        "--catalog",
        &items,
        "--baskets",
        &sales,
    ]);
    assert_eq!((code, tried["baskets"].as_u64()), (0, Some(2)), "{tried}");
    assert_eq!(tried["promotions"][0]["times"], 1, "{tried}");
}
