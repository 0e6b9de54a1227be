//! Approval from another lane: what is asked for, somebody's word for it, and what comes of it.

use catalog::{EmployeeId, Role};
use sale::{
    ApprovalAsked, ApprovalOpen, Approver, Event, Pin, Refusal, events_of_wrong_pin, vouch,
};
use testkit::words::{command, show};

use crate::commands::{check, refuse};
use crate::shop::Lane;

const MILK: &str = "in 101 1111 / scan 4006381333931";

fn ask(lane: &Lane, text: &str, reason: &str) -> Result<ApprovalOpen, Refusal> {
    let id = "q1".to_owned();
    ApprovalOpen::ask(&lane.register, id, &command(text), reason, &lane.context())
}

fn asked(lane: &Lane, text: &str) -> ApprovalOpen {
    ask(lane, text, "the customer asks").unwrap()
}

/// Somebody approves it at a lane where nobody need be signed in.
fn vouched(asked: &ApprovalAsked, employee: &str, pin: &str) -> Result<Vec<Event>, Refusal> {
    let lane = Lane::new();
    let pin = Pin(pin.to_owned());
    vouch(
        &lane.register,
        asked,
        &employee.into(),
        &pin,
        &lane.context(),
    )
}

fn barbara() -> Approver {
    Approver {
        employee: EmployeeId::from("102"),
        name: "Barbara".to_owned(),
        role: Role::Supervisor,
    }
}

#[test]
fn what_is_asked_for_says_who_what_and_why() {
    let lane = Lane::after(MILK);
    let check = |text: &str, command: &str, about: &str, needs: Role, why: &str| {
        let asked = asked(&lane, text).asked;
        let got = (asked.command.as_str(), asked.about.as_str(), asked.needs);
        assert_eq!(got, (command, about, needs));
        assert_eq!(asked.reason, why, "{text}");
        assert_eq!((asked.cashier_name.as_str(), asked.lane_number), ("Ada", 3));
    };
    let supervisor = Role::Supervisor;
    check(
        "price 1 1.50",
        "override-price",
        "milk: 1.50 instead of 1.99",
        supervisor,
        "dented",
    );
    check("off 6% why", "discount", "-6%", supervisor, "why");
    check(
        "tax 1 food medical",
        "override-tax",
        "milk: food",
        supervisor,
        "medical",
    );
    let z = Lane::after("in 101 1111");
    let z = asked(&z, "z").asked;
    assert_eq!(
        (z.needs, z.reason.as_str()),
        (Role::Manager, "the customer asks")
    );
}

#[test]
fn only_what_somebody_else_can_approve_is_asked_for() {
    let lane = Lane::after(MILK);
    let check = |lane: &Lane, text: &str, reason: &str, expected: Refusal| {
        assert_eq!(ask(lane, text, reason).unwrap_err(), expected, "{text}");
    };
    check(&lane, "scan yogurt", "why", Refusal::NoApprovalNeeded);
    check(
        &lane,
        "price 7 1.50",
        "why",
        Refusal::NoSuchLine { line: 7 },
    );
    check(&lane, "102: price 1 1.50", "why", Refusal::NotApprovable);
    check(&lane, "in 102 1111", "why", Refusal::NotApprovable);
    check(&lane, "train", " ", Refusal::ReasonNeeded);
    check(&Lane::new(), "price 1 1.50", "why", Refusal::NotSignedIn);
    let training = Lane::after("in 102 1111 / train");
    check(&training, "z", "why", Refusal::InTraining);
}

#[test]
fn who_approves_it_proves_it_where_they_stand() {
    let price = asked(&Lane::after(MILK), "price 1 1.50").asked;
    let done = vouched(&price, "102", "1111").unwrap();
    let told: Vec<String> = done.iter().map(show).collect();
    assert_eq!(told, ["102 approved override-price for lane 3: dented"]);
    let needs = Role::Supervisor;
    assert_eq!(
        vouched(&price, "101", "1111"),
        Err(Refusal::NotAllowed { needs })
    );
    assert_eq!(vouched(&price, "102", "2222"), Err(Refusal::WrongPin));
    assert_eq!(vouched(&price, "999", "1111"), Err(Refusal::WrongPin));
    let lane = Lane::new();
    let noted = events_of_wrong_pin(&"102".into(), &Refusal::WrongPin, &lane.context());
    assert!(matches!(noted[..], [Event::SignInFailed { .. }]));
    let noted = events_of_wrong_pin(&"102".into(), &Refusal::NoSale, &lane.context());
    assert!(noted.is_empty());
}

#[test]
fn what_was_approved_is_carried_out_once() {
    let mut lane = Lane::after(MILK);
    let price = asked(&lane, "price 1 1.50");
    let done = price.vouched(&lane.register, &barbara(), 2, &lane.context());
    let done = done.unwrap();
    let told: Vec<String> = done.iter().map(show).collect();
    assert_eq!(
        told,
        [
            "102 approved override-price at lane 2",
            "line 1 now at 1.50 by 102: dented"
        ]
    );
    assert!(matches!(&done[0], Event::Approved { reason, .. } if reason == "dented"));
    lane.keep(done);
    let again = price.vouched(&lane.register, &barbara(), 2, &lane.context());
    assert_eq!(again, Err(Refusal::ApprovalGone.into()));
}

#[test]
fn whatever_else_happens_withdraws_it() {
    for commands in ["scan yogurt", "void 1", "note hurry", "void sale / out"] {
        let mut lane = Lane::after(MILK);
        let price = asked(&lane, "price 1 1.50");
        lane.all(commands);
        let late = price.vouched(&lane.register, &barbara(), 2, &lane.context());
        assert_eq!(late, Err(Refusal::ApprovalGone.into()), "{commands}");
    }
    // A wrong PIN is nothing that happens to the sale.
    let mut lane = Lane::after(MILK);
    let price = asked(&lane, "price 1 1.50");
    lane.submit("102: price 1 x").unwrap_err();
    let wrong = price.approve(
        &lane.register,
        &"102".into(),
        &Pin("2222".to_owned()),
        &lane.context(),
    );
    assert_eq!(wrong, Err(Refusal::WrongPin.into()));
    lane.keep(events_of_wrong_pin(
        &"102".into(),
        &Refusal::WrongPin,
        &lane.context(),
    ));
    let pin = Pin("1111".to_owned());
    let context = lane.context();
    let done = price.approve(&lane.register, &"103".into(), &pin, &context);
    assert_eq!(show(&done.unwrap()[0]), "103 approved override-price");
}

#[test]
fn every_approval_says_why() {
    refuse("in 101 1111", "103?: z", "A reason is needed");
    check(
        "in 101 1111",
        "103: z",
        "103 approved report-z / Z 1: 0 receipts, 0",
    );
    let mut lane = Lane::after(MILK);
    let why = |events: Vec<Event>| match &events[0] {
        Event::Approved { reason, .. } => reason.clone(),
        other => panic!("{other:?}"),
    };
    assert_eq!(why(lane.submit("102?: price 1 1.50").unwrap()), "dented");
    let mut idle = Lane::after("in 101 1111");
    assert_eq!(why(idle.submit("102: train").unwrap()), "asked for");
}
