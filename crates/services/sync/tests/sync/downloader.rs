//! Tests that every publication reaches the store exactly once and in order. Publications arrive at once,
//! even while the store is idle.

use crate::world::World;
use crate::{MINUTE, SECOND};

fn publish(world: &World, numbers: impl IntoIterator<Item = u64>) {
    world.hq().published.extend(numbers);
}

fn applied(world: &World) -> Vec<u64> {
    let store = world.store.lock().unwrap();
    assert_eq!(store.refused, 0);
    store.publications.clone()
}

fn request_count(world: &World) -> usize {
    world.hq().requests.len()
}

#[test]
fn a_leader_applies_all_publications_and_then_waits_for_news() {
    let mut world = World::new(2);
    publish(&world, [1, 2, 5]);
    world.set_leader(0, true);
    world.run_for(SECOND);
    assert_eq!(applied(&world), [1, 2, 5]);
    assert_eq!(world.hq().requests, [0, 1, 2, 5]);
    world.run_for(10 * MINUTE);
    assert_eq!(request_count(&world), 4);
    publish(&world, [6]);
    world.run_for(SECOND / 2);
    assert_eq!(applied(&world), [1, 2, 5, 6]);

    // A restored head office can reach the same version with other publications.
    world.hq().published = vec![1, 2, 5, 7];
    world.hq().restarts += 1;
    world.run_for(2 * SECOND);
    assert_eq!(applied(&world), [1, 2, 5, 6, 7]);
}

#[test]
fn a_damaged_chunk_is_fetched_again_and_the_others_are_kept() {
    let mut world = World::new(1);
    let chunks = Vec::from_iter((1..=4).map(|byte| wire::HqChunk(vec![byte; 8])));
    world.hq().chunks = chunks.clone();
    world.hq().damaged_response = 3;
    publish(&world, [1]);
    world.set_leader(0, true);
    world.run_for(10 * SECOND);
    assert_eq!(applied(&world), [1]);
    assert_eq!(world.store.lock().unwrap().chunks, chunks);
    assert_eq!(world.hq().chunk_requests, 5);
}

#[test]
fn one_lane_downloads_if_there_is_no_leader_or_it_has_no_wan() {
    let mut world = World::new(3);
    publish(&world, [1]);
    world.run_for(5 * SECOND);
    assert_eq!(applied(&world), [1]);
    let before = request_count(&world);
    world.run_for(64 * SECOND);
    assert_eq!(request_count(&world), before);
    world.set_leader(0, true);
    world.hq().offline = [0, 1].into();
    publish(&world, [2]);
    world.run_for(15 * SECOND);
    assert_eq!(applied(&world), [1, 2]);
}

#[test]
fn retries_after_lost_responses_and_failed_proposals() {
    let mut world = World::new(1);
    publish(&world, 1..=3);
    world.store.lock().unwrap().apply_failures = 2;
    world.hq().requests_to_lose = 3;
    world.set_leader(0, true);
    world.run_for(MINUTE);
    assert_eq!(applied(&world), [1, 2, 3]);
}

#[test]
fn a_lane_without_a_store_sends_no_requests() {
    let mut world = World::new(1);
    publish(&world, [1]);
    world.store.lock().unwrap().is_unknown = true;
    world.set_leader(0, true);
    world.append(1);
    world.run_for(MINUTE);
    assert_eq!(request_count(&world), 0);
    world.store.lock().unwrap().is_unknown = false;
    world.run_for(20 * SECOND);
    assert_eq!(applied(&world), [1]);
}
