//! Tests that lanes find their store, and reconnect to each other, using only multicast.

use crate::robots::Robots;
use crate::store::{Store, runtime};

const SALES: usize = 5;
/// The files in which a lane stores its peers' addresses and its own port.
const ADDRESS_FILES: [&str; 2] = ["contacts.json", "port"];

/// A joining lane is given the code but no address, and lanes that have lost all addresses find each other
/// again.
#[test]
fn lanes_find_their_store_and_each_other() {
    runtime().block_on(async {
        let Some(mut store) = Store::start(2).await else {
            return;
        };
        let robots = Robots::start(&store);
        robots.wait_sold(&[0, 1], SALES).await;
        store.join(3).await;
        store.wait_connected().await;
        robots.wait_sold(&[0, 1], SALES).await;
        let mut receipts = robots.finish().await;

        for lane in &mut store.lanes {
            lane.close();
            for file in ADDRESS_FILES {
                std::fs::remove_file(lane.dir.join(file)).expect("the file exists");
            }
        }
        for lane in &mut store.lanes {
            lane.open().await;
        }
        store.wait_connected().await;
        let robots = Robots::start(&store);
        robots.wait_sold(&[0, 1, 2], SALES).await;
        receipts.extend(robots.finish().await);
        store.assert_counted(receipts).await;
    });
}
