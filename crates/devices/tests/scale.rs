//! A scale is asked for what is on it.

use std::net::TcpListener;
use std::time::{Duration, Instant};

use devices::scale::{OnIt, ScaleAt, ScaleSimulator, weigh};

const LIMIT: Duration = Duration::from_millis(300);

fn at(address: std::net::SocketAddr) -> ScaleAt {
    address.to_string().parse().unwrap()
}

#[test]
fn what_is_on_a_scale_is_weighed() {
    let scale = ScaleSimulator::start(0).unwrap();
    let check = |on_it: &str, expected: &str| {
        scale.put(on_it.parse::<OnIt>().unwrap());
        // Only what moves is waited for to the end.
        let limit = Duration::from_secs(if on_it == "moving" { 3 } else { 60 });
        let said = match weigh(&at(scale.address()), limit) {
            Ok(weight) => weight.to_string(),
            Err(trouble) => trouble.to_string(),
        };
        assert_eq!(said, expected, "{on_it}");
    };
    check("0.455", "0.455 kg");
    check("12.3", "12.300 kg");
    check("nothing", "nothing is on the scale");
    check("too-much", "there is too much on the scale");
    let before = scale.weighed();
    check("moving", "what is on the scale does not come to rest");
    assert!(scale.weighed() > before + 1, "it is asked again");
}

#[test]
fn goods_are_weighed_once_they_rest() {
    let scale = ScaleSimulator::start(0).unwrap();
    scale.put(OnIt::Moving);
    std::thread::scope(|scope| {
        let weighed = scope.spawn(|| weigh(&at(scale.address()), Duration::from_secs(20)));
        while scale.weighed() == 0 {
            std::thread::yield_now();
        }
        scale.put("0.250".parse().unwrap());
        assert_eq!(weighed.join().unwrap().unwrap().milli(), 250);
    });
}

#[test]
fn a_scale_that_does_not_answer_holds_nobody_up() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let begun = Instant::now();
    let trouble = weigh(&at(silent.local_addr().unwrap()), LIMIT).unwrap_err();
    assert!(trouble.to_string().contains("does not answer"), "{trouble}");
    assert!(begun.elapsed() < LIMIT * 20);
    let gone = silent.local_addr().unwrap();
    drop(silent);
    let trouble = weigh(&at(gone), LIMIT).unwrap_err();
    assert!(
        trouble.to_string().contains("cannot be reached"),
        "{trouble}"
    );
}
