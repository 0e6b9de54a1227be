//! Tests remote approval on real lanes, with and without a quorum.

use api::{CommandOutput, LaneProblem};
use itertools::Itertools;
use model::{ApprovalRequest, Event, Refusal, SessionEvent};

use crate::common::*;

/// Has a cashier request approval for a price override.
async fn request_approval(lane: &Lane, line: u32) -> ApprovalRequest {
    let command = command(&format!("price {line} 0.50"));
    let request = lane.client.request_approval(&command, "").await;
    request
        .expect("the lane answers")
        .expect("the approval is requested")
}

async fn approve(
    lane: &Lane,
    request: &ApprovalRequest,
    role: Role,
) -> Result<CommandOutput, LaneProblem> {
    let (employee, pin) = credentials(role);
    let response = lane.client.approve(&request.id, &employee, &pin).await;
    response.expect("the lane answers")
}

async fn wait_for_request(lane: &Lane, request: Option<&ApprovalRequest>) {
    let description = format!("the lane shows {request:?}");
    let is_shown = |view: &api::LaneView| view.approvals.first() == request;
    lane.wait_for_view(&description, is_shown).await;
}

/// Returns the price of a line in the open sale, in minor units.
async fn price(lane: &Lane, line: u32) -> i64 {
    let view = lane.view().await;
    let cart = view.register.cart.expect("a sale is open");
    cart.line(line)
        .expect("the line")
        .selling_price()
        .ceiling
        .minor()
}

#[tokio::test]
#[ignore = "slow; run with --include-ignored"]
async fn a_supervisor_approves_from_another_lane() {
    let mut store = start_store(4, false).await;
    let items = plain_items(2);
    let [requester, other, idle, _] = first_lanes(&store);
    requester.sign_in_as(Role::Cashier).await;
    other.sign_in_as(Role::Cashier).await;
    requester.scan(&items[0]).await;
    let request = request_approval(requester, 1).await;
    for lane in [requester, other, idle] {
        wait_for_request(lane, Some(&request)).await;
    }
    assert!(approve(other, &request, Role::Cashier).await.is_err());
    // Approval also works at a lane where nobody is signed in.
    let done = approve(idle, &request, Role::Supervisor)
        .await
        .expect("the command succeeds");
    assert_matches!(
        done.events[..],
        [Event::Session(SessionEvent::ApprovedRemotely {
            lane: 1,
            ..
        })]
    );
    assert_eq!(price(requester, 1).await, 50);
    for lane in [requester, other, idle] {
        wait_for_request(lane, None).await;
    }
    let again = into_refusal(
        approve(other, &request, Role::Supervisor)
            .await
            .unwrap_err(),
    );
    assert_eq!(again, Refusal::ApprovalWithdrawn);

    // Continuing the sale withdraws the approval request from every lane.
    let request = request_approval(requester, 1).await;
    wait_for_request(other, Some(&request)).await;
    requester.scan(&items[1]).await;
    wait_for_request(other, None).await;

    // Kill two of the three voters, so that nothing can be committed.
    let lanes = store.lanes[0].status().await.lanes;
    let votes = |number: &usize| lanes[*number].voter;
    let gone = (1..4).filter(votes).take(2).collect_vec();
    for number in &gone {
        store.lanes[*number].kill();
    }
    let left = (1..4)
        .find(|number| !gone.contains(number))
        .expect("one of three is left");
    let requester = &store.lanes[0];
    let other = &store.lanes[left];
    requester
        .wait_for_status("there is no quorum", |status| {
            matches!(status.mode, api::Mode::Partial { .. })
        })
        .await;
    let request = request_approval(requester, 2).await;
    wait_for_request(other, Some(&request)).await;
    approve(other, &request, Role::Manager)
        .await
        .expect("the command succeeds");
    assert_eq!(price(requester, 2).await, 50);

    // When a lane dies, its approval request disappears.
    let request = request_approval(requester, 1).await;
    wait_for_request(other, Some(&request)).await;
    store.lanes[0].kill();
    wait_for_request(&store.lanes[left], None).await;
    let journal = store.lanes[0].run_cli("export", &[]);
    let approved = journal
        .lines()
        .filter(|line| line.contains("\"approved\""))
        .collect_vec();
    assert_eq!(approved.len(), 2, "{journal}");
    assert_contains!(approved[0], "dented");
}
