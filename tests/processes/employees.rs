//! Tests PIN changes and employees leaving the store, using real lanes.

use std::time::Duration;

use api::LaneProblem;
use catalog::{EmployeeId, Role};
use harness::sample;
use lane_http::ClientError;
use model::{Command, Pin, Refusal, SessionCommand};
use reqwest::StatusCode;

use crate::common::{Lane, Store, runtime};

fn person(role: Role) -> (EmployeeId, Pin) {
    let people = sample::employees();
    let person = people.iter().find(|person| person.role == role);
    let person = person.expect("the sample store has an employee with each role");
    (EmployeeId(person.number.clone()), Pin(person.pin.clone()))
}

/// Signs in and then signs out again.
async fn sign_in(lane: &Lane, employee: &EmployeeId, pin: &Pin) -> Result<(), Refusal> {
    let employee = employee.clone();
    let pin = pin.clone();
    match lane
        .try_execute(Command::Session(SessionCommand::SignIn { employee, pin }))
        .await
    {
        Ok(_) => {
            lane.execute(Command::Session(SessionCommand::SignOut))
                .await;
            Ok(())
        }
        Err(LaneProblem::Refused { refusal, .. }) => Err(refusal),
        Err(other) => panic!("{other:?}"),
    }
}

/// Waits until a lane rejects a PIN. A committed PIN change takes a moment to reach each lane.
async fn wait_until_rejected(lane: &Lane, employee: &EmployeeId, pin: &Pin) {
    for _ in 0..100 {
        match sign_in(lane, employee, pin).await {
            Ok(()) => tokio::time::sleep(Duration::from_millis(50)).await,
            Err(refusal) => return assert_eq!(refusal, Refusal::WrongPin),
        }
    }
    panic!("the PIN is still accepted");
}

fn is_refused(result: Result<(), ClientError>) -> bool {
    matches!(result, Err(ClientError::Failed { status, .. }) if status == StatusCode::CONFLICT)
}

#[test]
fn changing_a_pin_and_leaving_revoke_the_old_credentials() {
    runtime().block_on(async {
        let store = Store::start(2, false).await;
        let [first, second] = &store.lanes[..] else {
            panic!("two lanes");
        };
        let (cashier, pin) = person(Role::Cashier);
        let (manager, managers_pin) = person(Role::Manager);
        let new_pin = Pin("73919".to_owned());
        let wrong = Pin("0000".to_owned());
        let client = &first.client;
        assert!(is_refused(
            client.change_pin(&cashier, &wrong, &new_pin).await
        ));
        let short = Pin("12".to_owned());
        assert!(is_refused(client.change_pin(&cashier, &pin, &short).await));
        let changed = client.change_pin(&cashier, &pin, &new_pin).await;
        changed.expect("the PIN is changed");
        wait_until_rejected(second, &cashier, &pin).await;
        assert_eq!(sign_in(first, &cashier, &new_pin).await, Ok(()));

        assert!(is_refused(
            client
                .deactivate_employee(&manager, &cashier, &new_pin)
                .await
        ));
        let left = client
            .deactivate_employee(&cashier, &manager, &managers_pin)
            .await;
        left.expect("the cashier has left");
        wait_until_rejected(first, &cashier, &new_pin).await;
        store.assert_verified();
    });
}
