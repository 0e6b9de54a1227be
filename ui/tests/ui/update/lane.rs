//! Tests for a lane that is slow, unavailable or stopped.

use api::{LaneProblem, Mode, QueryReply, Update};
use itertools::Itertools;
use ui::commands::Action;
use ui::entry::EntryText;
use ui::message::{Message, Sound};
use ui::state::{Model, NoticeKind, OUTBOX_JOBS_MAX};
use ui::update::update;

use super::harness::{TestCheckout, as_cashier, sold_codes};
use crate::support;

#[test]
fn only_scans_wait_for_a_lane_that_is_starting() {
    let check = |before: &str, early: &str, after: &str, texts: &[&str]| {
        let mut checkout = as_cashier(before);
        checkout.model = Model::new();
        checkout.run_script(early);
        checkout.set(|_| ());
        checkout.check_texts(after, texts);
        assert!(checkout.model.refused_scans().is_empty(), "{early}");
    };

    let early = "{10001} <Enter> <F12> 2*10002 <Enter> 100";
    check("", early, "01 <Enter>", &["Sale", "2 Whole", "2 Milk"]);

    let early = "12345670 <Enter> 1234 <Enter> {10001} <Enter>";
    check("!Lock", early, "", &["Locked", "not recorded"]);
    check("!Lock", early, "1234 <Enter>", &["1 Whole"]);

    let partly_paid = "{10001} <Enter> 1.00 <F12>";
    check(
        partly_paid,
        "500 <Enter>",
        "",
        &["due 1.85", "not recorded"],
    );
}

#[test]
fn debug_output_never_contains_a_pin() {
    let mut checkout = as_cashier("@nobody 101 <Enter> 8642");
    assert_eq!(checkout.model.entry.text(), "8642");
    checkout.run_script("@hold <Enter>");
    assert!(
        checkout.model.in_flight.is_some(),
        "the sign-in is in flight"
    );
    let debug = format!("{:?}", checkout.model);
    assert!(!debug.contains("8642"), "{debug}");
    let checkout =
        as_cashier("{10001} <Enter> 2.00 <F6> <Ctrl+Enter> 201 <Enter> @hold 8642 <Enter>");
    let debug = format!("{:?}", checkout.model);
    assert!(!debug.contains("8642"), "{debug}");
}

#[test]
fn a_badge_signs_in_unlocks_and_approves() {
    let mut checkout = as_cashier("@nobody");
    let [cashier, supervisor] = ["101", "201"].map(|id| checkout.lane().issue_badge(id));
    let stranger = model::Pin::new_badge(999).0;

    checkout.run_script(&format!(
        "{cashier} <Enter> {{10001}} <Enter> !Lock {stranger} <Enter>"
    ));
    assert!(checkout.model.is_locked());
    checkout.then(
        &format!("{cashier} <Enter> 2.00 <F6> <Ctrl+Enter> {supervisor} <Enter>"),
        "due 2.05",
    );
}

#[test]
fn a_burst_arrives_in_order_and_complete() {
    let items = ["10001", "10002", "10003", "10004", "10012", "10014"];
    let burst = items.repeat(10);
    let script = burst
        .iter()
        .map(|item| format!("{{{item}}} <Enter>"))
        .join(" ");
    let checkout = as_cashier(&format!("@hold {script} @release"));

    let expected = burst.into_iter().map(support::barcode).collect_vec();
    assert_eq!(sold_codes(&checkout), expected);
    checkout.assert_lines(60);
}

#[test]
fn a_full_queue_shows_an_error() {
    let many = "4011 <Enter> ".repeat(OUTBOX_JOBS_MAX + 2);
    let checkout = as_cashier("@hold").after(&many);
    assert_eq!(checkout.model.queued_codes().len(), OUTBOX_JOBS_MAX);
    assert_eq!(checkout.model.notice.unwrap().kind, NoticeKind::Failed);
}

#[test]
fn scans_stay_queued_while_the_lane_is_unavailable() {
    let unavailable = || {
        let checkout = as_cashier("");
        let message = "The lane is starting.".to_owned();
        checkout.lane().problem = Some(LaneProblem::Unavailable { message });
        checkout.after("{10001} <Enter> {10002} <Enter>")
    };
    let mut checkout = unavailable();
    assert_eq!(checkout.model.queued_codes().len(), 2);
    assert!(checkout.model.lane_down.is_some());
    // Once the lane is available again, the queued scans are sent in order.
    checkout.lane().problem = None;
    checkout.run_script("@show");
    checkout.assert_lines(2);
    assert!(checkout.model.lane_down.is_none());

    // The window retries automatically after the delay.
    let mut checkout = unavailable();
    checkout.lane().problem = None;
    checkout.dispatch(Message::Clock(100));
    assert_eq!(checkout.model.queued_codes().len(), 2);
    checkout.dispatch(Message::Clock(5_000));
    checkout.assert_lines(2);

    // The cashier can also discard the queued scans.
    let checkout = unavailable().after("<Esc>");
    assert!(
        checkout.model.queued_codes().is_empty(),
        "{}",
        checkout.describe()
    );
}

#[test]
fn a_lane_that_has_stopped_sells_nothing() {
    let mut checkout = as_cashier("");
    let message = "The journal could not be written.".to_owned();
    checkout.set(|state| {
        let reason = message.clone();
        state.edit_status(move |status| {
            status.mode = Mode::Stopped {
                reason: reason.clone(),
            }
        });
        state.problem = Some(LaneProblem::Stopped { message });
    });
    checkout.run_script("{10001} <Enter>");
    assert!(checkout.model.is_stopped());
    assert!(checkout.sounds.contains(&Sound::Stop));
    assert_eq!(checkout.model.notice.unwrap().kind, NoticeKind::Failed);
}

#[test]
fn a_slow_response_is_reported() {
    let mut checkout = as_cashier("@hold {10001} <Enter>");
    assert!(!checkout.model.is_lane_slow());
    checkout.dispatch(Message::Clock(1_000));
    assert!(checkout.model.is_lane_slow());
    checkout.run_script("@release");
    assert!(!checkout.model.is_lane_slow());
}

#[test]
fn a_response_with_an_unknown_ticket_is_ignored() {
    let mut checkout = as_cashier("{10001} <Enter> <F2> milk");
    let before = checkout.describe();
    let message = "late".to_owned();
    checkout.dispatch(Message::Lane(Update::CommandResult {
        request_id: 999,
        result: Err(LaneProblem::Stopped { message }),
    }));
    checkout.dispatch(Message::Lane(Update::Reply {
        request_id: 999,
        reply: Ok(QueryReply::Products(Vec::new())),
    }));
    assert_eq!(checkout.describe(), before);
}

#[test]
fn the_clock_advances_between_views() {
    let mut checkout = as_cashier("@nobody");
    let time = |checkout: &TestCheckout| checkout.model.now().unwrap().format_time();
    assert_eq!(time(&checkout), "09:00");
    let rest_ms = checkout.model.ms_to_next_minute().unwrap();
    checkout.wait(rest_ms - 1);
    assert_eq!(checkout.model.ms_to_next_minute(), Some(1));
    checkout.wait(1);
    assert_eq!(time(&checkout), "09:01");
}

#[test]
fn input_is_ignored_before_the_first_view() {
    let mut model = Model::new();
    for message in [
        Message::Typed("101".to_owned()),
        Message::Do(Action::Submit),
        Message::Do(Action::ExactCash),
    ] {
        assert_eq!(update(&mut model, message), Vec::new());
    }
    assert_eq!(model.entry, EntryText::default());
    assert_eq!(model.prompt, None);
}

#[test]
fn a_card_payment_completes_when_the_terminal_approves() {
    let mut checkout = as_cashier("{10001} <Enter> <F11>");
    assert!(checkout.model.receipt.is_none());
    checkout
        .then("@declined", "Declined 2.85")
        .then("<F11> @approved", "receipt 1-000001");
}

#[test]
fn each_outcome_plays_a_different_tone() {
    let checkout = as_cashier("{10001} <Enter> 77000071 <Enter> {10007} <Enter>");
    assert_eq!(
        checkout.sounds,
        [Sound::Sold, Sound::Refused, Sound::Prompt]
    );
}

#[test]
fn a_queued_tile_is_listed_by_name_but_a_pin_is_masked() {
    let mut checkout = as_cashier("@down 739155 <Enter>");
    let tile = checkout.tiles().remove(0);
    checkout.dispatch(Message::Sell(tile.code));
    assert_eq!(checkout.model.queued_codes(), ["••••", &tile.description]);
}

#[test]
fn the_demo_shows_progress_and_takes_no_input_until_its_store_is_ready() {
    let mut checkout = TestCheckout::new();
    checkout.dispatch(Message::Lane(Update::DemoProgress(
        api::DemoStep::Importing,
    )));
    checkout.check_texts("101 <F1>", &["Starting", "!typed"]);
    assert!(checkout.model.demo_step.is_some());
    assert!(checkout.then("@nobody", "SignIn").model.demo_step.is_none());
}

#[test]
fn a_scan_in_flight_during_a_takeover_is_listed_to_scan_again() {
    let mut checkout = as_cashier("@hold 4225 <Enter>");
    let request_id = checkout.model.in_flight.as_ref().unwrap().ticket;
    checkout.lane().is_paused = false;

    let result = Err(LaneProblem::Refused {
        refusal: model::Refusal::TakenOver { lane: 2 },
        message: String::new(),
        hint: String::new(),
    });
    checkout.dispatch(Message::Lane(Update::CommandResult { request_id, result }));
    assert!(
        checkout.model.refused_scans()[0]
            .reason
            .contains("Scan it again there")
    );
}

#[test]
fn an_item_that_was_sold_in_ignorance_of_a_takeover_is_listed() {
    let mut checkout = as_cashier("{10001} <Enter>");
    checkout.set(support::TestLane::lose_sale);

    checkout.run_script("{10002} <Enter> @online");
    checkout.assert_texts(&[
        "not sold: 2000000100029",
        "!2000000100012",
        "has taken over",
    ]);
}

#[test]
fn a_scan_that_arrives_after_a_takeover_does_not_open_the_next_sale() {
    for code in ["{10002}", "4011"] {
        let mut checkout = as_cashier(&format!("{{10001}} <Enter> @hold {code} <Enter>"));
        checkout.set(support::TestLane::lose_sale);
        checkout.run_script("@online @release");

        assert!(checkout.model.lines().is_empty() && checkout.model.prompt.is_none());
        assert!(
            checkout.model.refused_scans()[0]
                .reason
                .contains("took over")
        );
    }
}
