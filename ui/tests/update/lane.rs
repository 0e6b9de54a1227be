//! What comes of a lane that is slow, away, stopped or late.

use api::{Mode, Problem, QueryReply, Update};
use ui::commands::Action;
use ui::entry::EntryText;
use ui::message::{Message, Sound};
use ui::model::{Model, NoticeKind, OUTBOX_MAX, Question};
use ui::update::update;

use crate::bench::{Bench, sold};
use crate::support;

#[test]
fn a_pin_is_in_no_debug_output() {
    let mut bench = Bench::new();
    bench.run("101 <Enter> 8642");
    assert_eq!(bench.model.entry.text(), "8642");
    bench.run("@hold <Enter>");
    assert!(bench.model.sent.is_some(), "the sign-in is on its way");
    let debug = format!("{:?}", bench.model);
    assert!(!debug.contains("8642"), "{debug}");
    let mut bench = Bench::signed_in();
    bench.run("{10001} <Enter> 2 <F6> 1 <Enter> 201 <Enter> @hold 8642 <Enter>");
    let debug = format!("{:?}", bench.model);
    assert!(!debug.contains("8642"), "{debug}");
}

#[test]
fn a_badge_signs_in_unlocks_and_approves() {
    let [cashier, supervisor, stranger] = [101, 201, 999].map(|number| sale::Pin::badge(number).0);
    let mut bench = Bench::new();
    bench.run(&format!(
        "{cashier} <Enter> {{10001}} <Enter> !Lock {stranger} <Enter>"
    ));
    assert!(bench.model.locked);
    bench.run(&format!(
        "{cashier} <Enter> 2 <F6> 1 <Enter> {supervisor} <Enter>"
    ));
    assert!(bench.told().contains("due 2.05"), "{}", bench.told());
}

#[test]
fn a_burst_arrives_in_order_and_complete() {
    let items = ["10001", "10002", "10003", "10004", "10012", "10014"];
    let burst: Vec<String> = (0..60).map(|i| items[i % items.len()].to_owned()).collect();
    let script: Vec<String> = burst.iter().map(|i| format!("{{{i}}} <Enter>")).collect();
    let mut bench = Bench::signed_in();
    bench.run(&format!("@hold {} @release", script.join(" ")));
    let expected: Vec<String> = burst.iter().map(|item| support::barcode(item)).collect();
    assert_eq!(sold(&bench.handle), expected);
    assert_eq!(bench.model.lines().len(), 60);
}

#[test]
fn the_question_may_come_in_the_middle_of_the_next_code() {
    let code = support::barcode("10001");
    let (first, rest) = code.split_at(6);
    for asked in ["{10007}", "4131"] {
        let mut bench = Bench::signed_in();
        bench.run(&format!(
            "@hold {asked} <Enter> {first} @release {rest} <Enter>"
        ));
        assert!(bench.model.question.is_some(), "{}", bench.told());
        assert_eq!(bench.model.waiting(), [code.as_str()]);
    }
}

#[test]
fn the_queue_has_an_end_and_says_so() {
    let mut bench = Bench::signed_in();
    let many = "4011 <Enter> ".repeat(OUTBOX_MAX + 2);
    bench.run(&format!("@hold {many}"));
    assert_eq!(bench.model.waiting().len(), OUTBOX_MAX);
    assert_eq!(
        bench.model.notice.map(|notice| notice.kind),
        Some(NoticeKind::Failed)
    );
}

#[test]
fn a_lane_that_is_away_keeps_scans_and_says_so() {
    let away = || {
        let mut bench = Bench::signed_in();
        let message = "The lane is starting.".to_owned();
        let problem = Problem::Unavailable { message };
        bench.handle.0.borrow_mut().problem = Some(problem);
        bench.run("{10001} <Enter> {10002} <Enter>");
        bench
    };
    let mut bench = away();
    assert_eq!(bench.model.waiting().len(), 2);
    assert!(bench.model.lane_down.is_some());
    // It is back: everything goes in, in order.
    bench.handle.0.borrow_mut().problem = None;
    bench.run("@show");
    assert_eq!(bench.model.lines().len(), 2);
    assert!(bench.model.lane_down.is_none());

    // It is asked again by itself once the time has come.
    let mut bench = away();
    bench.handle.0.borrow_mut().problem = None;
    bench.take(Message::Clock(100));
    assert_eq!(bench.model.waiting().len(), 2);
    bench.take(Message::Clock(5_000));
    assert_eq!(bench.model.lines().len(), 2);

    // The cashier may also give up.
    let mut bench = away();
    bench.run("<Esc>");
    assert!(bench.model.waiting().is_empty(), "{}", bench.told());
}

#[test]
fn a_lane_that_has_stopped_sells_nothing() {
    let mut bench = Bench::signed_in();
    let message = "The journal could not be written.".to_owned();
    bench.handle.set(|inside| {
        inside.mode = Mode::Stop {
            reason: message.clone(),
        };
        inside.problem = Some(Problem::Stopped { message });
    });
    bench.run("{10001} <Enter>");
    assert!(bench.model.is_stopped());
    assert!(bench.sounds.contains(&Sound::Stop));
    assert_eq!(
        bench.model.notice.map(|notice| notice.kind),
        Some(NoticeKind::Failed)
    );
}

#[test]
fn a_slow_answer_is_said() {
    let mut bench = Bench::signed_in();
    bench.run("@hold {10001} <Enter>");
    assert!(!bench.model.is_slow());
    bench.take(Message::Clock(1_000));
    assert!(bench.model.is_slow());
    bench.run("@release");
    assert!(!bench.model.is_slow());
}

#[test]
fn an_answer_to_nothing_asked_changes_nothing() {
    let mut bench = Bench::signed_in();
    bench.run("{10001} <Enter> <F2> milk");
    let before = bench.told();
    let message = "late".to_owned();
    bench.take(Message::Lane(Update::Answer {
        ticket: 999,
        answer: Err(Problem::Stopped { message }),
    }));
    bench.take(Message::Lane(Update::Reply {
        ticket: 999,
        reply: Ok(QueryReply::Items(Vec::new())),
    }));
    assert_eq!(bench.told(), before);
}

#[test]
fn the_clock_goes_on_between_two_views() {
    let mut bench = Bench::new();
    let time = |bench: &Bench| bench.model.now().map(|now| now.hour_minute());
    assert_eq!(time(&bench).as_deref(), Some("07:47"));
    assert_eq!(bench.model.ms_to_next_minute(), Some(60_000));
    bench.take(Message::Clock(59_999));
    assert_eq!(bench.model.ms_to_next_minute(), Some(1));
    bench.take(Message::Clock(60_000));
    assert_eq!(time(&bench).as_deref(), Some("07:48"));
}

#[test]
fn nothing_is_taken_before_the_lane_has_shown_itself() {
    let mut model = Model::new();
    for message in [
        Message::Typed("101".to_owned()),
        Message::Do(Action::Submit),
        Message::Cash(None),
    ] {
        assert_eq!(update(&mut model, message), Vec::new());
    }
    assert_eq!(model.entry, EntryText::default());
    assert_eq!(model.question, None::<Question>);
}

#[test]
fn a_card_pays_once_the_terminal_says_so() {
    let mut bench = Bench::signed_in();
    bench.run("{10001} <Enter> <F11>");
    assert!(bench.model.receipt.is_none());
    bench.handle.set(|inside| inside.answer_card(false));
    bench.listen();
    let said = bench
        .model
        .notice
        .as_ref()
        .map(|notice| notice.message.clone());
    assert_eq!(said.as_deref(), Some("The card pays nothing: declined"));
    bench.run("<F11>");
    bench.handle.set(|inside| inside.answer_card(true));
    bench.listen();
    assert!(bench.model.receipt.is_some(), "{}", bench.told());
}

#[test]
fn no_two_events_sound_alike() {
    let mut bench = Bench::signed_in();
    bench.run("{10001} <Enter> 777 <Enter> {10007} <Enter>");
    assert_eq!(bench.sounds, [Sound::Sold, Sound::Refused, Sound::Question]);
}
