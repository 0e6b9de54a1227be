//! Tests that lanes find their store, and reconnect to each other, using only multicast.

use crate::robots::Robots;
use crate::store::{Store, runtime};

const SALE_COUNT: usize = 5;
/// The files in which a lane stores its peers' addresses and its own port.
const ADDRESS_FILES: [&str; 2] = ["contacts.json", "port"];

/// A joining lane finds its store with only an invitation code. Lanes that have lost all stored addresses
/// also find each other again.
#[test]
fn lanes_find_their_store_and_each_other() {
    runtime().block_on(async {
        let Some(mut store) = Store::start(2).await else {
            return;
        };
        let robots = Robots::start(&store);
        robots.wait_for_sales(&[0, 1], SALE_COUNT).await;
        store.join_lane(3).await;
        store.wait_connected().await;
        robots.wait_for_sales(&[0, 1], SALE_COUNT).await;
        let mut receipts = robots.finish().await;

        for lane in &mut store.lanes {
            lane.close();
            for file in ADDRESS_FILES {
                std::fs::remove_file(lane.dir.join(file)).expect("the file exists");
            }
        }
        for lane in &mut store.lanes {
            lane.restart().await;
        }
        store.wait_connected().await;
        let robots = Robots::start(&store);
        robots.wait_for_sales(&[0, 1, 2], SALE_COUNT).await;
        receipts.extend(robots.finish().await);
        store.assert_counted(receipts).await;
    });
}
