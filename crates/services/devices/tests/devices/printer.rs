//! Tests printing to a simulated printer over real connections. Checks the output and the reported errors,
//! and that each job is printed exactly once.

use std::time::Duration;

use devices::printer::{PrintError, Printer, PrinterAddress, PrinterTimeouts};
use devices::{Document, render_text};
use serde_json::json;
use testkit::printer::PrinterSimulator;

const SHORT_TIMEOUTS: PrinterTimeouts = PrinterTimeouts {
    connect: Duration::from_secs(2),
    status: Duration::from_millis(300),
    stall: Duration::from_secs(1),
    finish: Duration::from_secs(2),
};

/// Generous timeouts, so that a responsive printer never times out on a busy machine.
const LONG_TIMEOUTS: PrinterTimeouts = PrinterTimeouts {
    connect: Duration::from_secs(30),
    // A job that runs out of paper waits this long before it asks for the printer's status.
    status: Duration::from_secs(5),
    stall: Duration::from_secs(30),
    finish: Duration::from_secs(30),
};

/// Returns a document with a row for each line of `text`.
fn document(text: &str) -> Document {
    let row = |text: &str| json!({ "row": { "align": "left", "emphasis": "plain", "text": text } });
    let blocks = Vec::from_iter(text.lines().map(row));
    serde_json::from_value(json!({ "language": "en", "blocks": blocks })).unwrap()
}

fn start_printer(timeouts: PrinterTimeouts) -> (PrinterSimulator, Printer) {
    let simulator = PrinterSimulator::start(0).unwrap();
    let address = simulator.address().to_string().parse().unwrap();
    (simulator, Printer::new(address, timeouts))
}

#[test]
fn the_printout_matches_the_layout() {
    let (simulator, mut printer) = start_printer(LONG_TIMEOUTS);
    let job = document("Brötchen  2 €\nTotal");
    printer.print(1, &job).unwrap();
    printer.print(2, &job).unwrap();
    assert_eq!(
        simulator.printouts(),
        [render_text(&job), render_text(&job)]
    );
    assert_eq!(simulator.drawer_pulse_count(), 0);
}

#[test]
fn a_fault_is_reported_and_the_job_prints_once_it_is_cleared() {
    let check = |set_fault: fn(&PrinterSimulator, bool), expected_text: &str| {
        let (simulator, mut printer) = start_printer(LONG_TIMEOUTS);
        set_fault(&simulator, true);
        for _ in 0..2 {
            let error = printer.print(1, &document("one")).unwrap_err().to_string();
            assert!(error.contains(expected_text), "{error}");
        }
        set_fault(&simulator, false);
        printer.print(1, &document("one")).unwrap();
        assert_eq!(simulator.printouts(), ["one\n"]);
    };
    check(
        |printer, is_out| printer.set_rows_left(is_out.then_some(0)),
        "out of paper",
    );
    check(PrinterSimulator::set_cover_open, "cover is open");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_job_resumes_after_the_paper_runs_out() {
    let (simulator, mut printer) = start_printer(LONG_TIMEOUTS);
    let job = document("one\ntwo\nthree\nfour");
    simulator.set_rows_left(Some(2));
    for _ in 0..2 {
        let error = printer.print(7, &job).unwrap_err();
        assert!(matches!(error, PrintError::PaperOut), "{error}");
    }
    assert_eq!(simulator.uncut_output(), "one\ntwo\n");
    // The drawer still opens while the job is stalled.
    printer.open_drawer().unwrap();
    simulator.set_rows_left(None);
    printer.print(7, &job).unwrap();
    assert_eq!(simulator.printouts(), [render_text(&job)]);
    assert_eq!(simulator.drawer_pulse_count(), 1);
}

#[test]
fn automatic_status_is_not_mistaken_for_completion() {
    let (simulator, mut printer) = start_printer(LONG_TIMEOUTS);
    simulator.set_automatic_status(true);
    let job = document("one\ntwo\nthree\nfour");
    simulator.set_rows_left(Some(2));
    let error = printer.print(1, &job).unwrap_err();
    assert!(matches!(error, PrintError::PaperOut), "{error}");
    assert!(simulator.printouts().is_empty());
    simulator.set_rows_left(None);
    printer.print(1, &job).unwrap();
    assert_eq!(simulator.printouts(), [render_text(&job)]);
}

#[test]
fn a_connection_lost_during_a_job_is_reported() {
    let (simulator, mut printer) = start_printer(LONG_TIMEOUTS);
    let job = document("one\ntwo\nthree");
    simulator.disconnect_after(2);
    let error = printer.print(1, &job).unwrap_err();
    assert!(
        matches!(error, PrintError::ConnectionLost { .. }),
        "{error}"
    );
    printer.print(1, &job.to_reprint()).unwrap();
    // The printer centers text itself, so there are no leading spaces.
    let expected = render_text(&job.to_reprint()).trim_start().to_owned();
    assert_eq!(simulator.printouts(), [expected]);
}

#[test]
fn a_printer_without_status_responses_is_assumed_to_print() {
    let (simulator, mut printer) = start_printer(SHORT_TIMEOUTS);
    simulator.set_ignores_status_requests(true);
    printer.print(1, &document("one")).unwrap();
    printer.open_drawer().unwrap();
    printer.print(2, &document("two")).unwrap();
    assert_eq!(simulator.printouts(), ["one\n", "two\n"]);
    assert_eq!(simulator.drawer_pulse_count(), 1);
}

#[test]
fn the_drawer_opens_while_the_printer_is_out_of_paper() {
    let (simulator, mut printer) = start_printer(LONG_TIMEOUTS);
    printer.open_drawer().unwrap();
    simulator.set_rows_left(Some(0));
    printer.open_drawer().unwrap();
    assert_eq!(simulator.drawer_pulse_count(), 2);
}

#[test]
fn a_star_printer_reports_its_faults_before_a_job() {
    use std::io::{Read as _, Write as _};

    let check = |status: [u8; 9], expected: &str| {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("{},star", listener.local_addr().unwrap());
        let star = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let mut request = [0; 3];
            stream.read_exact(&mut request).unwrap();
            assert_eq!(&request, b"\x1b\x06\x01");
            stream.write_all(&status).unwrap();
            drop(stream.read_to_end(&mut Vec::new()));
        });

        let mut printer = Printer::new(address.parse().unwrap(), LONG_TIMEOUTS);
        let printed = printer.print(1, &document(""));
        assert_eq!(format!("{printed:?}"), expected);
        star.join().unwrap();
    };
    // The first roll is nearly empty.
    check([0x23, 0x86, 0, 0, 0, 0x04, 0, 0, 0], "Ok(())");
    check([0x23, 0x86, 0x08, 0, 0, 0x0C, 0, 0, 0], "Err(PaperOut)");
    check([0x23, 0x86, 0x28, 0, 0, 0, 0, 0, 0], "Err(CoverOpen)");
}

#[test]
fn an_unreachable_printer_is_reported_with_its_address() {
    let address = PrinterSimulator::start(0).unwrap().address().to_string();
    let mut printer = Printer::new(address.parse().unwrap(), SHORT_TIMEOUTS);
    for error in [
        printer.print(1, &document("one")).unwrap_err(),
        printer.open_drawer().unwrap_err(),
    ] {
        assert!(matches!(error, PrintError::Unreachable { .. }), "{error}");
        assert!(error.to_string().contains(&address), "{error}");
    }
}

#[test]
fn jobs_are_appended_to_a_file() {
    let dir = tempfile::tempdir().unwrap();
    let check = |name: &str, expected: fn(&[u8]) -> bool| {
        let path = dir.path().join(name);
        let address: PrinterAddress = path.to_str().unwrap().parse().unwrap();
        for text in ["one", "two"] {
            let mut printer = Printer::new(address.clone(), SHORT_TIMEOUTS);
            printer.print(1, &document(text)).unwrap();
            printer.open_drawer().unwrap();
        }
        let written = std::fs::read(&path).unwrap();
        assert!(expected(&written), "{name}: {written:?}");
    };
    check("printouts.txt", |written| written == b"one\ntwo\n");
    check("printouts.bin", |written| {
        written.starts_with(b"\x1b@") && written.ends_with(b"two\n\x1dVB\0")
    });
}

/// Uses a pair of pseudoterminals as the serial port.
#[cfg(unix)]
#[test]
fn prints_over_a_serial_port() {
    use std::io::Read as _;

    use serialport::{SerialPort as _, TTYPort};

    let (mut far, mut near) = TTYPort::pair().unwrap();
    let name = near.name().unwrap();
    near.set_exclusive(false).unwrap();
    // Keep the port open, so that the reader does not see end-of-file before the printer connects.
    let _held = std::fs::File::open(&name).unwrap();
    drop(near);
    far.set_timeout(Duration::from_secs(5)).unwrap();
    let reading = std::thread::spawn(move || {
        let mut received = Vec::new();
        let mut bytes = [0; 256];
        while !received.ends_with(b"\x1dVB\0") {
            match far.read(&mut bytes) {
                Ok(count) => received.extend(bytes.iter().take(count)),
                Err(error) => panic!("{error} after {received:?}"),
            }
        }
        received
    });
    let address: PrinterAddress = format!("serial:{name}:19200").parse().unwrap();
    let mut printer = Printer::new(address, SHORT_TIMEOUTS);
    printer.print(1, &document("one")).unwrap();
    let received = reading.join().unwrap();
    assert!(
        received.windows(4).any(|part| part == b"one\n"),
        "{received:?}"
    );
}
