//! Tests PIN changes and employees leaving the store, using real lanes.

use std::time::Duration;

use catalog::EmployeeId;
use lane_http::ClientError;
use model::{Pin, Refusal};
use reqwest::StatusCode;

use crate::common::*;

/// Signs in and then signs out again.
async fn sign_in(lane: &Lane, employee: &EmployeeId, pin: &Pin) -> Result<(), Refusal> {
    lane.try_commands(&format!("in {employee} {}", pin.0))
        .await?;
    lane.run_commands("out").await;
    Ok(())
}

/// Waits until a lane rejects a PIN. A committed PIN change takes a moment to reach each lane.
async fn wait_until_rejected(lane: &Lane, employee: &EmployeeId, pin: &Pin) {
    let attempt = async || sign_in(lane, employee, pin).await;
    let rejected = poll(
        Duration::from_secs(10),
        POLL_INTERVAL,
        attempt,
        Result::is_err,
    )
    .await;
    assert_eq!(rejected, Ok(Err(Refusal::WrongPin)));
}

#[track_caller]
fn assert_refused(result: Result<(), ClientError>) {
    assert_matches!(result, Err(ClientError::Failed { status, .. }) if *status == StatusCode::CONFLICT);
}

/// Has the first manager deactivate an employee.
pub async fn deactivate(lane: &Lane, employee: &EmployeeId) {
    let (manager, pin) = credentials(Role::Manager);
    let left = lane.client.deactivate_employee(employee, &manager, &pin);
    left.await.expect("the employee has left");
}

#[tokio::test]
async fn changing_a_pin_and_leaving_revoke_the_old_credentials() {
    let store = start_store(2, false).await;
    let [first, second] = first_lanes(&store);
    let (cashier, pin) = credentials(Role::Cashier);
    let (manager, _) = credentials(Role::Manager);
    let new_pin = Pin("73919".to_owned());
    let wrong = Pin("0000".to_owned());
    let client = &first.client;
    assert_refused(client.change_pin(&cashier, None, &wrong, &new_pin).await);
    let short = Pin("12".to_owned());
    assert_refused(client.change_pin(&cashier, None, &pin, &short).await);
    let changed = client.change_pin(&cashier, None, &pin, &new_pin).await;
    changed.expect("the PIN is changed");
    wait_until_rejected(second, &cashier, &pin).await;
    assert_eq!(sign_in(first, &cashier, &new_pin).await, Ok(()));

    assert_refused(
        client
            .deactivate_employee(&manager, &cashier, &new_pin)
            .await,
    );
    deactivate(first, &cashier).await;
    wait_until_rejected(first, &cashier, &new_pin).await;
    store.assert_verified();
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_new_pin_ends_an_invitation_and_locks_a_register_that_was_down() {
    let mut store = start_store(2, false).await;
    store.lanes[1].sign_in_as(Role::Manager).await;
    let invitation = store.lanes[0].invite().await;
    store.lanes[1].kill();

    let (manager, pin) = credentials(Role::Manager);
    let changed = store.lanes[0]
        .client
        .change_pin(&manager, None, &pin, &Pin("73919".to_owned()))
        .await;
    changed.expect("the PIN is changed");
    let joined = launcher()
        .join(
            &store.lane_dir(3),
            &invitation.code,
            &invitation.addresses,
            &[],
        )
        .await;
    assert!(joined.is_err());

    let restarted = Lane::launch(&launcher(), &store.lane_dir(2), &[])
        .await
        .expect("the lane starts");
    restarted
        .wait_for_view("the register locks", |view| view.register.locked)
        .await;
}
