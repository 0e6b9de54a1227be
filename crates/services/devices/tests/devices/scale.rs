//! Tests reading weights from a simulated scale.

use std::net::TcpListener;
use std::time::{Duration, Instant};

use devices::scale::{ScaleAddress, ScaleLoad, ScaleSimulator, read_weight};

const TIMEOUT: Duration = Duration::from_millis(300);

fn scale_address(address: std::net::SocketAddr) -> ScaleAddress {
    address.to_string().parse().unwrap()
}

#[test]
fn reports_the_weight_or_the_fault() {
    let scale = ScaleSimulator::start(0).unwrap();
    let check = |load: &str, expected: &str| {
        scale.set_load(load.parse::<ScaleLoad>().unwrap());
        // Only an unstable load waits for the whole timeout, so use a short timeout in that case.
        let limit = Duration::from_secs(if load == "moving" { 3 } else { 60 });
        let result = match read_weight(&scale_address(scale.address()), limit) {
            Ok(weight) => weight.to_string(),
            Err(error) => error.to_string(),
        };
        assert_eq!(result, expected, "{load}");
    };
    check("0.455", "0.455 kg");
    check("12.3", "12.300 kg");
    check("nothing", "nothing is on the scale");
    check("too-much", "the scale is overloaded");
    let before = scale.request_count();
    check("moving", "the weight on the scale is not stable");
    assert!(
        scale.request_count() > before + 1,
        "the scale is polled repeatedly"
    );
}

#[test]
fn waits_for_the_weight_to_stabilize() {
    let scale = ScaleSimulator::start(0).unwrap();
    scale.set_load(ScaleLoad::Unstable);
    std::thread::scope(|scope| {
        let weighed =
            scope.spawn(|| read_weight(&scale_address(scale.address()), Duration::from_secs(20)));
        while scale.request_count() == 0 {
            std::thread::yield_now();
        }
        scale.set_load("0.250".parse().unwrap());
        assert_eq!(weighed.join().unwrap().unwrap().milli(), 250);
    });
}

#[test]
fn an_unresponsive_scale_times_out() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let started = Instant::now();
    let error = read_weight(&scale_address(silent.local_addr().unwrap()), TIMEOUT).unwrap_err();
    assert!(error.to_string().contains("does not respond"), "{error}");
    assert!(started.elapsed() < TIMEOUT * 20);
    let gone = silent.local_addr().unwrap();
    drop(silent);
    let error = read_weight(&scale_address(gone), TIMEOUT).unwrap_err();
    assert!(error.to_string().contains("cannot be reached"), "{error}");
}
