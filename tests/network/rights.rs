//! What is scarce is spent once: by lanes that are together, cut apart, or have just started.

use futures::future::join_all;
use sale::{Event, Refusal};

use crate::store::{Lane, Store, runtime};
use crate::till::{NOTHING, listed};

const PROMOTIONS: &str = r#"schema = 1
promotion = [
  { id = "points", name = "Points", points_per = { points = 1, spend = "1.00" }, tiers = ["basic", "silver", "gold"] },
  { id = "save", name = "Save", total_amount_off = "1.00", coupon = "SAVE" },
  { id = "last", name = "The last one", price = "1.00", items = ["tv"], limit = { store = 1 } },
]"#;
const TV: &str = "item_id,description,department,price,tax\ntv,Television,Household,99.00,none\n";

async fn store() -> Option<Store> {
    let store = Store::with_kettles().await?;
    store.lanes[0].imports("items", TV).await;
    store.lanes[0].imports("promotions", PROMOTIONS).await;
    Some(store)
}

/// One of everything that is scarce: the commands that get a sale ready for it, and the one that spends it.
async fn scarce_things(lane: &Lane) -> Vec<(String, String)> {
    lane.sells("sell 20160 no GC-1 / cash").await;
    let receipt = lane.sells("scan kettle / cash").await.id;
    lane.sells("scan kettle x 11 / customer 500002 / cash")
        .await;
    let Some(Event::Suspended { slip, .. }) = lane
        .does("scan kettle x 2 / cash 9.60 / suspend")
        .await
        .pop()
    else {
        panic!("no slip");
    };
    let things = [
        ("scan kettle x 3", "with gift-card GC-1"),
        (&format!("return {receipt} 1"), "cash"),
        ("scan kettle / customer 500002", "with points"),
        ("scan kettle / coupon SAVE:17", "cash"),
        ("", &format!("resume {slip}")),
    ];
    things
        .map(|(ready, spend)| (ready.to_owned(), spend.to_owned()))
        .into()
}

/// Has lanes spend a thing at the same moment and end their sales; answers why each was refused.
async fn race(lanes: &[&Lane], (ready, spend): &(String, String)) -> Vec<Option<Refusal>> {
    join_all(lanes.iter().map(|lane| lane.does(ready))).await;
    let answers = join_all(lanes.iter().map(|lane| lane.tries(spend))).await;
    for (lane, answer) in lanes.iter().zip(&answers) {
        if lane.register().await.cart.is_some() {
            lane.does(if answer.is_ok() { "cash" } else { "void sale" })
                .await;
        }
    }
    answers.into_iter().map(Result::err).collect()
}

/// How many lanes sell the door-buster that all of them scan at the same moment.
async fn door_busters(lanes: &[&Lane]) -> usize {
    let receipts = join_all(lanes.iter().map(|lane| lane.sells("scan tv / cash"))).await;
    receipts
        .iter()
        .filter(|receipt| receipt.totals.total.minor() == 100)
        .count()
}

#[test]
fn of_lanes_that_are_together_one_gets_it() {
    runtime().block_on(async {
        let Some(mut store) = store().await else {
            return;
        };
        let things = scarce_things(&store.lanes[0]).await;
        store.settle().await;
        let lanes = Vec::from_iter(&store.lanes);
        for thing in &things {
            let refusals = race(&lanes, thing).await;
            assert_eq!(
                refusals.iter().flatten().count(),
                2,
                "{thing:?}: {refusals:?}"
            );
        }
        // A lane whose grant comes too late sells at the usual price, and the next customer has the offer.
        let (mut sold, started) = (door_busters(&lanes).await, std::time::Instant::now());
        while sold == 0 && started.elapsed() < crate::store::LIMIT {
            sold = door_busters(&lanes).await;
        }
        assert_eq!(sold + door_busters(&lanes).await, 1);

        // A card is emptied while a lane is down, and shown there as soon as it answers.
        store.lanes[0].sells("sell 20160 no GC-2 / cash").await;
        store.lanes[2].does("scan kettle x 3").await;
        store.settle().await;
        store.lanes[2].process.kill();
        store.leader_among(&[0, 1]).await;
        store.lanes[0]
            .sells("scan kettle x 3 / with gift-card GC-2 / cash")
            .await;
        store.lanes[2].open().await;
        assert!(store.lanes[2].tries("with gift-card GC-2").await.is_err());
        store.assert_sound().await;
        assert_eq!(store.lanes[1].to_look_at().await, NOTHING);
    });
}

#[test]
fn of_lanes_that_are_cut_apart_the_majority_gets_it() {
    runtime().block_on(async {
        let Some(store) = store().await else { return };
        let things = scarce_things(&store.lanes[0]).await;
        store.settle().await;
        // The leader, which does not know yet that it is alone.
        let cut = store.leader().await;
        let (alone, other) = (&store.lanes[cut], &store.lanes[store.others(&[cut])[0]]);
        store.cut(cut);
        for thing in &things {
            let refusals = race(&[alone], thing).await;
            assert!(
                matches!(refusals[..], [Some(Refusal::RiskNeeded { .. })]),
                "{thing:?}: {refusals:?}"
            );
            store.wait_apart(cut).await;
            assert_eq!(race(&[other], thing).await, [None], "{thing:?}");
        }
        assert_eq!(door_busters(&[alone]).await, 0);

        // A card that is sold there is used elsewhere as soon as the lane is back, and nobody is accused.
        alone.sells("sell 20160 no GC-2 / cash").await;
        other.does("scan kettle").await;
        store.lan.heal();
        let started = std::time::Instant::now();
        while other.json("/v1/view").await["register"]["cart"].is_object() {
            assert!(
                started.elapsed() < crate::store::LIMIT,
                "the card is never taken"
            );
            let status = other.status().await;
            if status.lanes.iter().all(|lane| lane.reachable)
                && other.tries("with gift-card GC-2").await.is_ok()
            {
                break;
            }
            tokio::time::sleep(4 * crate::store::LOOK_EVERY).await;
        }
        store.assert_sound().await;
        assert_eq!(other.to_look_at().await, NOTHING);
    });
}

#[test]
fn a_risk_has_a_name_and_what_comes_of_it_is_settled_by_a_manager() {
    runtime().block_on(async {
        let Some(store) = store().await else { return };
        let (other, alone) = (&store.lanes[0], &store.lanes[2]);
        other
            .imports(
                "settings",
                "[cut_off]\nrisk_max_minor = 13000\nrules = { offer = 'accept' }",
            )
            .await;
        other.sells("sell 20160 no GC-1 / cash").await;
        let receipt = other.sells("scan kettle / cash").await.id;
        store.settle().await;
        store.cut(2);
        store.wait_apart(2).await;
        while door_busters(&[other]).await == 0 {}
        other
            .sells("scan kettle x 3 / with gift-card GC-1 / cash")
            .await;
        // A risk that is taken back does not count towards the day's limit.
        alone
            .does("scan kettle x 3 / risk with gift-card GC-1 / take back")
            .await;
        alone.sells("risk with gift-card GC-1 / cash").await;
        assert_eq!(door_busters(&[alone]).await, 1);
        alone.does(&format!("return {receipt} 1")).await;
        let refusal = alone
            .tries("risk cash")
            .await
            .expect_err("98.00 and 25.00 are at risk already");
        assert!(
            matches!(refusal, Refusal::RiskLimit { left, .. } if left.minor() == 700),
            "{refusal:?}"
        );
        alone.does("void sale").await;
        store.lan.heal();
        store.assert_sound().await;

        let told = other
            .is_told("Offer last went past its limit of 1 by 1")
            .await;
        assert!(told.contains("was overspent by 25.00"), "{told}");
        assert_eq!(listed(&told), 2, "{told}");
        for number in 1..=2 {
            let (client, path) = (
                other.client.clone(),
                format!("/v1/exceptions/{number}/settle"),
            );
            let body =
                serde_json::json!({ "manager": "101", "pin": "4071", "decision": "written off" });
            other
                .host
                .run(async move { client.post(&path, &body).await })
                .await
                .expect("it is settled");
        }
        store.settle().await;
        assert_eq!(alone.to_look_at().await, NOTHING);
    });
}

#[test]
fn what_is_ordered_or_has_a_serial_number_is_sold_once() {
    runtime().block_on(async {
        let Some(store) = store().await else { return };
        let (one, other) = (&store.lanes[0], &store.lanes[1]);
        one.imports("items", "item_id,stock\nkettle,3\n").await;
        let Some(Event::Suspended { slip, .. }) = one
            .does("scan kettle x 2 / customer 500002 / keep order")
            .await
            .pop()
        else {
            panic!("no slip");
        };
        one.imports("items", "item_id,ask_serial\ntv,yes\n").await;
        // By default a serial number whose grant is late is sold at a recorded risk, and on a busy machine it can be late.
        one.imports("settings", "[cut_off]\nrules = { serial = 'refuse' }")
            .await;
        store.settle().await;
        other.sells("scan kettle / cash").await;
        other.does("scan kettle").await;
        let refusal = other
            .tries("cash")
            .await
            .expect_err("the last two are ordered");
        assert_eq!(
            refusal,
            Refusal::Ordered {
                item: "kettle".to_owned(),
                slip: slip.clone()
            }
        );
        other
            .sells(&format!("void sale / resume {slip} / cash"))
            .await;

        let serial = ("sell tv no SN-1".to_owned(), "cash".to_owned());
        assert_eq!(
            race(&[one, other], &serial).await.iter().flatten().count(),
            1
        );
        store.assert_sound().await;
        assert_eq!(other.to_look_at().await, NOTHING);
        other.sells("sell tv no SN-1 / risk cash").await;
        other
            .is_told("Serial number SN-1 of item tv was sold twice")
            .await;
    });
}
