//! Tests of remote approval: making a request, approving it and executing the command.

use std::assert_matches;

use catalog::Role;
use model::{Approver, Event, Pin, Refusal, SessionEvent};
use sale::{OpenApprovalRequest, approve_remotely, wrong_pin_events};
use testkit::syntax::{command, format_event};

use crate::commands::{MILK, check, refuse};
use crate::fixture::Lane;

pub fn try_request(
    lane: &Lane,
    command: &model::Command,
    reason: &str,
) -> Result<OpenApprovalRequest, Refusal> {
    let id = "q1".to_owned();
    OpenApprovalRequest::new(&lane.register, id, command, reason, &lane.context())
}

fn request(lane: &Lane, text: &str) -> OpenApprovalRequest {
    try_request(lane, &command(text), "the customer asks").unwrap()
}

/// Applies a supervisor's approval from lane 2.
fn apply_approval(
    lane: &Lane,
    request: &OpenApprovalRequest,
) -> Result<Vec<Event>, sale::DecideError> {
    let barbara = Approver {
        employee: "102".into(),
        name: "Barbara".to_owned(),
        role: Role::Supervisor,
    };
    request.apply_remote_approval(&lane.register, &barbara, 2, &lane.context())
}

#[test]
fn request_includes_cashier_command_and_reason() {
    let lane = Lane::after(MILK);
    let check = |text: &str, command: &str, about: &str, needs: Role, reason: &str| {
        let sent = request(&lane, text).request;
        let got = (
            sent.command.as_str(),
            sent.summary.details.as_str(),
            sent.required_role,
        );
        assert_eq!(got, (command, about, needs));
        assert_eq!(sent.reason, reason, "{text}");
        assert_eq!((sent.cashier_name.as_str(), sent.lane_number), ("Ada", 3));
    };
    let supervisor = Role::Supervisor;
    check(
        "price 1 1.50",
        "override-price",
        "$1.50 instead of $1.99",
        supervisor,
        "dented",
    );
    check("off 6% why", "discount", "6% off", supervisor, "why");
    check(
        "tax 1 food medical",
        "override-tax",
        "food instead of standard",
        supervisor,
        "medical",
    );
    let z = Lane::after("in 101 7391");
    let z = request(&z, "z").request;
    assert_eq!(
        (z.required_role, z.reason.as_str()),
        (Role::Manager, "the customer asks")
    );
}

#[test]
fn refuses_a_request_that_no_one_can_approve() {
    let lane = Lane::after(MILK);
    let check = |lane: &Lane, text: &str, reason: &str, expected: Refusal| {
        assert_eq!(
            try_request(lane, &command(text), reason).unwrap_err(),
            expected,
            "{text}"
        );
    };
    check(&lane, "scan yogurt", "why", Refusal::NoApprovalNeeded);
    check(
        &lane,
        "price 7 1.50",
        "why",
        Refusal::NoSuchLine { line: 7 },
    );
    check(&lane, "102: price 1 1.50", "why", Refusal::NotApprovable);
    check(&lane, "in 102 7391", "why", Refusal::NotApprovable);
    check(&lane, "train", " ", Refusal::ReasonNeeded);
    check(&Lane::new(), "price 1 1.50", "why", Refusal::NotSignedIn);
}

#[test]
fn a_request_in_training_mode_says_so() {
    let training = Lane::after("in 102 7391 / train");
    let summary = request(&training, "z").request.summary;
    assert_eq!(summary.action, "Training: Z report");
}

#[test]
fn approver_authenticates_at_their_own_lane() {
    let price = request(&Lane::after(MILK), "price 1 1.50").request;
    // No one is signed in at the approver's lane.
    let lane = Lane::new();
    let approve = |employee: &str, pin: &str| {
        let pin = Pin(pin.to_owned());
        approve_remotely(
            &lane.register,
            &price,
            &employee.into(),
            &pin,
            &lane.context(),
        )
    };

    let done = approve("102", "7391").unwrap();
    itertools::assert_equal(
        done.iter().map(format_event),
        ["102 approved override-price for lane 3: dented"],
    );
    let needs = Role::Supervisor;
    assert_eq!(approve("101", "7391"), Err(Refusal::NotAllowed { needs }));
    assert_eq!(approve("102", "2222"), Err(Refusal::WrongPin));
    assert_eq!(approve("999", "7391"), Err(Refusal::WrongPin));
    let noted = wrong_pin_events(
        &lane.register,
        &"102".into(),
        &Refusal::WrongPin,
        &lane.context(),
    );
    assert_matches!(
        noted[..],
        [Event::Session(SessionEvent::SignInFailed { .. })]
    );
    let noted = wrong_pin_events(
        &lane.register,
        &"102".into(),
        &Refusal::NoSale,
        &lane.context(),
    );
    assert!(noted.is_empty());
}

#[test]
fn approved_command_runs_only_once() {
    let mut lane = Lane::after(MILK);
    let price = request(&lane, "price 1 1.50");
    let done = apply_approval(&lane, &price).unwrap();
    itertools::assert_equal(
        done.iter().map(format_event),
        [
            "102 approved override-price at lane 2",
            "line 1 now at 1.50 by 102: dented",
        ],
    );
    assert_matches!(&done[0], Event::Session(SessionEvent::Approved { reason, .. }) if reason == "dented");
    lane.append(done);
    let again = apply_approval(&lane, &price);
    assert_eq!(again, Err(Refusal::ApprovalWithdrawn.into()));
}

#[test]
fn any_other_change_withdraws_the_request() {
    for commands in ["scan yogurt", "void 1", "note hurry", "void sale / out"] {
        let mut lane = Lane::after(MILK);
        let price = request(&lane, "price 1 1.50");
        lane.run(commands);
        let late = apply_approval(&lane, &price);
        assert_eq!(late, Err(Refusal::ApprovalWithdrawn.into()), "{commands}");
    }
    // A wrong PIN does not count as a change to the sale.
    let mut lane = Lane::after(MILK);
    let price = request(&lane, "price 1 1.50");
    lane.submit("102: price 1 x").unwrap_err();
    let wrong = price.approve(
        &lane.register,
        &"102".into(),
        &Pin("2222".to_owned()),
        &lane.context(),
    );
    assert_eq!(wrong, Err(Refusal::WrongPin.into()));
    lane.append(wrong_pin_events(
        &lane.register,
        &"102".into(),
        &Refusal::WrongPin,
        &lane.context(),
    ));
    let pin = Pin("7391".to_owned());
    let context = lane.context();
    let done = price.approve(&lane.register, &"103".into(), &pin, &context);
    assert_eq!(
        format_event(&done.unwrap()[0]),
        "103 approved override-price"
    );
}

#[test]
fn every_approval_records_a_reason() {
    refuse("in 101 7391", "103?: z", "A reason is required");
    check(
        "in 101 7391",
        "103: z",
        "103 approved report-z / Z 1: 0 receipts, 0",
    );
    let mut lane = Lane::after(MILK);
    let reason_of = |events: Vec<Event>| match &events[0] {
        Event::Session(SessionEvent::Approved { reason, .. }) => reason.clone(),
        other => panic!("{other:?}"),
    };
    assert_eq!(
        reason_of(lane.submit("102?: price 1 1.50").unwrap()),
        "dented"
    );
    let mut idle = Lane::after("in 101 7391");
    assert_eq!(reason_of(idle.submit("102: train").unwrap()), "asked for");
}
