//! Tests of the register's lock, manager access, PIN rules and returns that need only one approval.

use std::assert_matches;

use model::{
    Command, DrawerEvent, Event, LockReason, Pin, Refusal, ReturnCommand, ReturnedLine,
    SessionEvent, recovery_attempt_id,
};
use testkit::assert_refused;
use testkit::syntax::format_event;

use crate::fixture::Lane;

fn cashier(lane: &Lane) -> String {
    lane.register.redacted().cashier.unwrap().name
}

#[test]
fn a_locked_register_refuses_everything_but_signing_in() {
    let mut lane = Lane::after("in 102 7391 / scan book / lock");
    for text in [
        "scan yogurt",
        "cash",
        "out",
        "lock",
        "103: z",
        "manager 103 7391",
    ] {
        lane.assert_refuses(text, Refusal::Locked);
    }
    lane.assert_refuses("in 102 2222", Refusal::WrongPin);
    assert!(lane.register.locked);
    let events = lane.submit("in 102 7391").unwrap();
    assert_matches!(events[..], [Event::Session(SessionEvent::Unlocked { .. })]);
    lane.run("cash");
}

#[test]
fn whoever_unlocks_is_signed_in_and_continues_the_sale() {
    let mut lane = Lane::after("in 103 7391 / scan book / lock / in 101 7391");
    assert_eq!(cashier(&lane), "Ada");
    assert_refused!(lane.submit("price 1 1.00"), NotAllowed);
    lane.run("cash");
    assert_eq!(lane.receipt().cashier.0, "101");
}

#[test]
fn training_mode_does_not_hide_the_lock_or_the_new_cashier() {
    let mut lane = Lane::after("in 103 7391 / train / lock");
    assert!(lane.register.redacted().locked);
    lane.run("in 101 7391");
    assert_eq!(cashier(&lane), "Ada");
}

#[test]
fn the_register_does_not_lock_during_a_card_payment() {
    let lane = Lane::after("in 101 7391 / scan book / with card");
    let lock = |reason| sale::lock_register(&lane.register, reason, &lane.context());
    assert_refused!(lock(LockReason::Idle), TerminalBusy);
    assert!(lock(LockReason::Shutdown).is_ok());
}

#[test]
fn manager_access_covers_office_work_under_the_managers_name() {
    let mut lane = Lane::after("in 101 7391 / manager 103 7391");
    let events = lane.submit("z").unwrap();
    assert_matches!(&events[0], Event::Drawer(DrawerEvent::ReportedZ { by, .. }) if by.0 == "103");
    assert_eq!(cashier(&lane), "Ada");
    assert_refused!(lane.submit("manager 101 7391"), NotAllowed);
    lane.assert_refuses("manager 103 2222", Refusal::WrongPin);
    assert!(!lane.register.wrong_pins.is_empty());
}

#[test]
fn manager_access_never_covers_a_sale() {
    let mut lane = Lane::after("in 101 7391 / scan book / manager 103 7391");
    assert_refused!(lane.submit("price 1 1.00"), NotAllowed);
}

#[test]
fn manager_access_never_covers_a_pay_out() {
    let mut lane = Lane::after("in 102 7391 / drawer 200 / out / in 101 7391 / manager 103 7391");
    assert_refused!(lane.submit("pay out 80 why"), NotAllowed);
}

#[test]
fn manager_access_ends_when_the_cashier_moves_on() {
    for next in [
        "manager off",
        "scan book / cash",
        "lock / in 101 7391",
        "out / in 101 7391",
    ] {
        let mut lane = Lane::after(&format!("in 101 7391 / manager 103 7391 / {next}"));
        assert!(
            matches!(lane.submit("z"), Err(Refusal::NotAllowed { .. })),
            "{next}"
        );
    }
    let mut lane = Lane::after("in 101 7391 / manager 103 7391");
    lane.reference.former_employees.insert("103".into());
    assert_refused!(lane.submit("z"), NotAllowed);
}

#[test]
fn a_new_pin_must_not_be_a_pattern() {
    let check = |pin: &str| Pin(pin.to_owned()).check_new();
    for pin in ["0000", "99999999", "1212", "1234", "4321", "7890", "123456"] {
        assert_eq!(check(pin), Err(Refusal::WeakPin), "{pin}");
    }
    assert_eq!(
        (check("739"), check("7391")),
        (Err(Refusal::BadPin), Ok(()))
    );
}

#[test]
fn wrong_recovery_codes_cause_a_wait_and_only_managers_can_recover() {
    let mut lane = Lane::new();
    let recover = |lane: &Lane, id: &str, is_correct| {
        sale::recover_pin(&lane.register, &id.into(), is_correct, &lane.context())
    };
    assert_eq!(
        recover(&lane, "103", false),
        Err(Refusal::WrongRecoveryCode)
    );
    assert_refused!(recover(&lane, "102", true), NotAllowed);
    assert!(recover(&lane, "103", true).is_ok());
    let failed = SessionEvent::SignInFailed {
        employee: recovery_attempt_id(),
        at: lane.now,
    };
    lane.append(vec![Event::Session(failed); 3]);
    assert_refused!(recover(&lane, "103", true), TooManyWrongNumbers);
}

#[test]
fn several_lines_are_returned_with_one_approval_or_not_at_all() {
    let lane = Lane::after("in 101 7391 / scan book / sell phone no SN-1 / scan pen / cash");
    let decide = |lines: &[u32], serials: &[&str]| {
        let command = Command::Return(ReturnCommand::ReturnLines {
            receipt: "3-000001".to_owned(),
            lines: lines
                .iter()
                .map(|&line| ReturnedLine {
                    line,
                    quantity: None,
                })
                .collect(),
            reason: "why".to_owned(),
            restock: true,
            serials: serials.iter().map(|serial| (*serial).to_owned()).collect(),
        });
        let approved = model::commands::approved(command, "103", "7391", "");
        sale::decide_without_fetching(&lane.register, &approved, &lane.context())
    };
    let events = decide(&[1, 2, 3], &["SN-1"]).unwrap();
    let count = |name: &str| events.iter().filter(|event| event.name() == name).count();
    assert_eq!(
        (count("approved"), count("cart-opened"), count("line-added")),
        (1, 1, 3)
    );
    assert_eq!(format_event(&events[0]), "103 approved return-lines");
    assert_refused!(decide(&[1, 2, 3], &[]), SerialNeeded);
    assert_refused!(decide(&[1, 3, 1], &[]), AlreadyReturned);
}
