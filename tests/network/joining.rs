//! Tests that lanes find their store, and reconnect to each other, using only multicast.

use super::robots::Robots;
use super::store::LanStore;
use crate::common::*;

/// The files in which a lane stores its peers' addresses and its own port.
const ADDRESS_FILES: [&str; 2] = ["contacts.json", "port"];

/// A joining lane finds its store with only an invitation code. Lanes that have lost all stored addresses
/// also find each other again.
#[tokio::test]
#[ignore = "needs root; run with --include-ignored"]
async fn lanes_find_their_store_and_each_other() {
    let Some(mut store) = LanStore::start(2).await else {
        return;
    };
    let robots = Robots::start(&store);
    robots.wait_for_sales().await;
    store.add_lane(3, overrides::FAST).await;
    store.wait_for_one_quorum().await;
    robots.wait_for_sales().await;
    let mut receipts = robots.finish().await;
    store.wait_connected().await;

    for lane in &mut store.lanes {
        lane.stop();
        for file in ADDRESS_FILES {
            std::fs::remove_file(lane.dir.join(file)).expect("the file exists");
        }
    }
    for lane in &mut store.lanes {
        lane.restart().await;
    }
    store.wait_connected().await;
    let robots = Robots::start(&store);
    robots.wait_for_sales().await;
    receipts.extend(robots.finish().await);
    store.assert_counted(receipts).await;
}
