//! Tests of the backoff after wrong PINs. The first three attempts need no wait, and each further failure
//! lengthens it.

use model::Refusal;

use crate::fixture::{Lane, replay};

/// Enters a PIN `seconds` after the previous one. Returns the seconds left to wait, or 0 if the PIN was
/// checked.
fn wait(lane: &mut Lane, seconds: u64, command: &str) -> u32 {
    // The test lane's clock advances by one second per command.
    lane.now.unix_ms += (seconds - 1) * 1000;
    match lane.submit(command) {
        Err(Refusal::TooManyWrongPins { seconds }) => seconds,
        Err(Refusal::WrongPin) | Ok(_) => 0,
        Err(other) => panic!("{other}"),
    }
}

fn check(number: &str, tries: &[(u64, u32)]) -> Lane {
    let mut lane = Lane::new();
    for (i, (after, expected)) in tries.iter().enumerate() {
        let got = wait(&mut lane, *after, &format!("in {number} 2222"));
        assert_eq!(got, *expected, "try {i} for {number}, {after} s later");
    }
    lane
}

#[test]
fn the_wait_doubles_up_to_five_minutes() {
    // An unknown employee number behaves the same way.
    for number in ["101", "999"] {
        check(
            number,
            &[
                (1, 0),
                (1, 0),
                (1, 0),
                (1, 4),
                (1, 3),
                (3, 0),
                (1, 9),
                (9, 0),
                (1, 19),
            ],
        );
        let long = [
            (1, 0),
            (1, 0),
            (1, 0),
            (5, 0),
            (10, 0),
            (20, 0),
            (40, 0),
            (80, 0),
            (160, 0),
        ];
        let longest = [(1, 299), (299, 0), (299, 1), (1, 0)];
        check(number, &[&long[..], &longest[..]].concat());
    }
}

#[test]
fn refuses_even_the_correct_pin_during_the_wait() {
    let lane = &mut check("101", &[(1, 0); 3]);
    assert_eq!(wait(lane, 1, "in 101 7391"), 4);
    // Other employees are not affected, and the correct PIN works once the wait is over.
    assert_eq!(wait(lane, 1, "in 102 7391"), 0);
    assert_eq!(wait(lane, 1, "out"), 0);
    assert_eq!(wait(lane, 2, "in 101 7391"), 0);
    assert!(lane.register.wrong_pins.is_empty());
}

#[test]
fn a_restart_does_not_shorten_the_wait() {
    let mut lane = check("101", &[(1, 0), (1, 0), (1, 0), (5, 0)]);
    let register = replay(&lane.journal);
    for event in &lane.journal {
        assert!(
            !format!("{event:?}").contains("2222"),
            "the PIN must not be journaled"
        );
    }
    assert_eq!(register, lane.register);
    lane.register = register;
    assert_eq!(wait(&mut lane, 1, "in 101 7391"), 9);
}

#[test]
fn a_clock_that_was_set_back_locks_nobody_out() {
    let lane = &mut check("101", &[(1, 0); 3]);
    lane.now.unix_ms -= 3_600_000;
    assert_eq!(wait(lane, 1, "in 101 2222"), 0);
    assert_eq!(
        wait(lane, 1, "in 101 2222"),
        9,
        "earlier failures still count"
    );
}

#[test]
fn invented_numbers_do_not_displace_a_counter() {
    let lane = &mut check("101", &[(1, 0); 3]);
    for number in 0..200 {
        wait(lane, 300, &format!("in invented{number} 2222"));
    }
    assert_eq!(wait(lane, 1, "in 101 2222"), 0);
    assert_eq!(wait(lane, 1, "in 101 2222"), 9);
    assert!(!format!("{:?}", lane.journal).contains("invented"));
}
