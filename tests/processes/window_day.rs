//! Runs through a business day using the real UI and real lanes, but without a display. `window_day.txt`
//! contains the steps and the expected screen contents.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use devices::nexo::{PaymentBehavior, Simulator};
use ui::Key;

use crate::common::*;
use crate::register::driver::TestWindow;

/// The time that passes on the window's clock after each input.
const PAUSE: Duration = Duration::from_millis(750);

/// Opens a window whose inputs wait for every response.
fn screen(lane: &Lane) -> TestWindow {
    let mut window = TestWindow::open(&lane.dir);
    window.response_timeout = TIMEOUT;
    window
}

/// Records the barcodes that would be printed on the last receipt, store credit and gift receipt.
fn record_barcodes(screen: &TestWindow, [receipt_code, note, gift]: &mut [String; 3]) {
    if let Some(receipt) = &screen.model().receipt {
        *receipt_code = receipt.barcode();
        *gift = receipt.gift_barcode();
        for tender in &receipt.tenders {
            if let model::Tender::StoreCredit { number, .. } = tender {
                number.expose().clone_into(note);
            }
        }
    }
}

fn play(screen: &mut TestWindow, step: &str) {
    match step.split_at(1) {
        ("+", text) => screen.wait_for(text),
        ("-", text) => screen.wait_until_gone(text),
        ("[", label) => screen.tap_exactly(label.trim_end_matches(']')).skip(PAUSE),
        _ if step == "Exact" => screen.key("Shift+F12").skip(PAUSE),
        ("^", key) => screen.key(&format!("Ctrl+{key}")).skip(PAUSE),
        _ if step.len() > 1 && Key::from_name(step).is_some() => screen.key(step).skip(PAUSE),
        _ => match step.strip_suffix('!') {
            Some(text) => screen.type_text(text).skip(PAUSE).key("Enter").skip(PAUSE),
            None => screen.type_text(step).skip(PAUSE),
        },
    };
}

/// Starts a terminal that declines the first card, disconnects after charging the second, and stops
/// responding on the fourth card.
fn faulty_terminal() -> Simulator {
    static CARDS: AtomicUsize = AtomicUsize::new(0);
    let terminal = Simulator::start(
        0,
        Box::new(|_| match CARDS.fetch_add(1, Ordering::SeqCst) {
            0 => PaymentBehavior::Decline,
            1 | 3 => PaymentBehavior::DisconnectAfterCharge,
            _ => PaymentBehavior::Approve,
        }),
    )
    .expect("a free port");
    terminal.set_response_loss(Box::new(|| CARDS.load(Ordering::SeqCst) > 3));
    terminal
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn every_path_works_on_real_lanes() {
    let mut store = block_on(start_full_store(2, false));
    let terminal = faulty_terminal();
    let terminal_at = format!("POI-1@{}", terminal.address());
    let printer_file = store.path("printouts.txt");
    // The first lane's printer is turned off.
    let devices: [&[&str]; 2] = [
        &["--terminal", &terminal_at, "--printer", "127.0.0.1:9"],
        &["--printer", path_str(&printer_file)],
    ];
    for (index, devices) in devices.into_iter().enumerate() {
        block_on(store.lanes[index].reopen(devices));
        block_on(store.wait_connected());
    }
    let mut screens = [0, 1].map(|lane| screen(&store.lanes[lane]));
    let day = include_str!("window_day.txt");
    let sent = ui::commands::COMMANDS.iter().flat_map(|row| row.sends);
    let mut untried: BTreeSet<&str> = sent.copied().collect();
    let mut codes = <[String; 3]>::default();
    for (number, line) in (1..).zip(day.lines()) {
        if line.starts_with('#') {
            continue;
        }
        let Some((who, steps)) = line.split_once(": ") else {
            continue;
        };
        eprintln!("window_day.txt:{number}: {line}");
        match (who, who.parse::<usize>()) {
            (_, Ok(lane)) => {
                for step in steps.split(", ") {
                    play(
                        &mut screens[lane - 1],
                        &step
                            .replace("RECEIPT", &codes[0])
                            .replace("NOTE", &codes[1])
                            .replace("GIFT", &codes[2]),
                    );
                    record_barcodes(&screens[lane - 1], &mut codes);
                }
            }
            ("terminal", _) => terminal.set_response_loss(Box::new(|| false)),
            ("elsewhere", _) => steps
                .split(", ")
                .for_each(|name| assert!(untried.remove(name))),
            (kind, _) => {
                let file = steps.replace(" / ", "\n").into_bytes();
                block_on(store.lanes[0].client.import(Some(kind), file, &mut |_| ()))
                    .expect("an import");
            }
        }
        block_on(store.wait_replicated());
    }
    untried.retain(|name| !screens.iter().any(|screen| screen.has_executed(name)));
    assert!(untried.is_empty(), "never executed: {untried:?}");
    store.assert_verified();
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_first_run_ends_when_staff_are_imported() {
    let store = block_on(start_empty_store());
    let lane = &store.lanes[0];
    block_on(lane.wait_for_status("the lane serves windows", |status| {
        status.is_leader && lane.dir.join("window.json").exists()
    }));
    let mut screen = screen(lane);
    screen.wait_for("Welcome");
    block_on(lane.import("employees", sample::file_text("employees")));
    screen.wait_for("Sign in");
}

/// Case A6: the only voter of a two-lane store dies.
#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_manager_continues_without_a_dead_register_from_the_window() {
    let mut store = block_on(start_store(2, false));
    let mut screen = screen(&store.lanes[1]);
    let mut run = |steps: &str| steps.split(", ").for_each(|step| play(&mut screen, step));
    run("+Sign in, 301!, 1357!, +Nia, 20160!, G-1001!, ^Enter, Exact, +Paid, 12*16328!, +12 items");
    block_on(store.wait_replicated());
    store.lanes[0].kill();
    run("+Switch on Lane 1, [Registers], [Work without a register], +per register per day");
    run("101!, 4071, [Accept the risk], +The store is working without Lane 1, +Nia");
    run(
        "Insert, [Gift card], G-1001!, +Gift card balance, +$25.00, 5.00, ^Enter, +20.00 left, Exact, +Paid",
    );

    block_on(store.lanes[0].restart());
    block_on(store.wait_connected());
    block_on(store.lanes[1].wait_for_exceptions(0));
    store.assert_verified();
}
