//! Tests PIN changes and employees leaving the store, using real lanes.

use std::time::Duration;

use catalog::EmployeeId;
use lane_http::ClientError;
use model::{Pin, Refusal};
use reqwest::StatusCode;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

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
async fn no_request_can_be_held_until_after_a_revocation() {
    const FILE: &str = "employee_id,name,role,pin\n67,Trudy,manager,8264\n";

    let store = start_store(1, false).await;
    let lane = &store.lanes[0];
    let url = harness::api_address(&lane.dir).unwrap().url;
    let own = read_text(lane.dir.join(api::TOKEN_FILE)).trim().to_owned();
    let program = issue_token(lane, &["employees"]);
    let (manager, pin) = credentials(Role::Manager);

    let mut held = Vec::new();
    for credentials in [
        format!("Authorization: Bearer {program}"),
        format!("Authorization: Bearer {own}\r\nLanemesh-Token: {program}"),
        format!(
            "Authorization: Bearer {own}\r\nLanemesh-Manager: {manager}\r\nLanemesh-Pin: {}",
            pin.0
        ),
    ] {
        let head = format!(
            "POST /v1/import?confirm=true HTTP/1.1\r\nHost: lane\r\n{credentials}\r\nExpect: 100-continue\r\n\
             Content-Length: {}\r\n\r\n",
            FILE.len()
        );
        let address = url.trim_start_matches("http://");
        let mut stream = tokio::net::TcpStream::connect(address).await.unwrap();
        stream.write_all(head.as_bytes()).await.unwrap();

        let mut response = [0; 25];
        stream.read_exact(&mut response).await.unwrap();
        assert_eq!(&response, b"HTTP/1.1 100 Continue\r\n\r\n");
        held.push(stream);
    }

    success(run_as_manager(lane, "token", &["erp", "--revoke"]));
    let new_pin = Pin("73919".to_owned());
    let changed = lane.client.change_pin(&manager, None, &pin, &new_pin).await;
    changed.expect("the PIN is changed");

    for (mut stream, status) in held.into_iter().zip([401, 403, 403]) {
        stream.write_all(FILE.as_bytes()).await.unwrap();

        let mut response = [0; 12];
        stream.read_exact(&mut response).await.unwrap();
        assert_eq!(
            String::from_utf8_lossy(&response),
            format!("HTTP/1.1 {status}")
        );
    }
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
