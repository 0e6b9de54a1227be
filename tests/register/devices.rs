//! Devices that are set up in the window, without a flag or a restart.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::time::Duration;

use devices::nexo::{PaymentBehavior, Simulator};
use devices::scale::{ScaleLoad, ScaleSimulator};
use money::{Quantity, Unit};

use super::driver::{TestDevices, TestStore, TestWindow};
use crate::common::*;

const AVOCADO: &str = "4225";

impl TestWindow {
    fn open_devices(&mut self) -> &mut TestWindow {
        self.tap("Registers")
            .tap("Devices")
            .wait_for("Receipt printer")
    }

    fn set_printer(&mut self, address: &str) -> &mut TestWindow {
        self.tap("Set up printer")
            .type_text(address)
            .tap("Save and test")
    }

    fn set_terminal(&mut self, terminal: &Simulator) -> &mut TestWindow {
        self.tap("Set up terminal").tap("nexo terminal");
        self.type_text(&terminal.address().to_string()).key("Tab");
        self.type_text("POI-1")
            .tap("Save and test")
            .wait_for("Nothing was charged")
    }
}

fn sell_bananas_by_card(window: &mut TestWindow) {
    window.scan("4011").wait_for("3.250 lb").key("F11");
    window.wait_for_receipt();
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn devices_work_at_once_and_after_a_restart() {
    let mut store = TestStore::start(1);
    let devices = TestDevices::start();
    let scale = ScaleSimulator::start(0).expect("a free port");
    scale.set_load(ScaleLoad::Weight(
        Quantity::parse("3.25", Unit::Pound).expect("a weight"),
    ));
    let mut window = store.window(1);
    window
        .sign_in(Role::Manager)
        .scan(AVOCADO)
        .type_text("20.00")
        .key("F12");
    window
        .wait_for("Scan for your receipt")
        .screenshot("paid-without-printer")
        .key("Escape");

    window
        .open_devices()
        .set_printer(&devices.printer_address())
        .wait_for("A test page was sent");
    window.set_terminal(&devices.terminal);
    window
        .tap("Set up scale")
        .tap("Address")
        .type_by_touch(&scale.address().to_string());
    window
        .tap("lb")
        .tap("Save and test")
        .wait_for("The scale reads 3.250 lb");
    window.screenshot("devices").tap("Done");
    // The earlier sale neither prints nor opens the drawer.
    assert_contains!(
        devices.wait_for_printout("TEST PAGE"),
        &window.view().lane_name
    );
    assert_eq!(devices.printer.printouts().len(), 1);
    assert_eq!(devices.printer.drawer_pulse_count(), 0);
    assert!(devices.terminal.charges().is_empty());

    sell_bananas_by_card(&mut window);
    devices.wait_for_printout("1-000002");
    store.restart(1, &[]);
    let mut window = store.window(1);
    sell_bananas_by_card(&mut window);
    devices.wait_for_printout("1-000003");
    assert_eq!(devices.terminal.charges().len(), 2);

    let other = TestDevices::start();
    store.attach(1, &other);
    let mut window = store.window(1);
    window
        .open_devices()
        .wait_for("Fixed by the installer")
        .tap("Print test page");
    other.wait_for_printout("TEST PAGE");
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn a_change_loses_no_receipt_and_interrupts_no_card_payment() {
    let store = TestStore::start(1);
    let devices = TestDevices::start();
    let slow = scripted_terminal(&[PaymentBehavior::Delay(Duration::from_secs(3))]);
    let mut window = store.window(1);
    let file = store.lane(1).dir.join("notes.txt");
    window.sign_in(Role::Manager).open_devices();
    window
        .set_printer(path_str(&file))
        .wait_for("not a printer's address");
    assert!(!file.exists());
    window.key("Escape");
    window
        .set_printer("127.0.0.1:9")
        .wait_for("The printer cannot be reached");
    window.set_terminal(&slow).tap("Done");

    // A second window can reach the sheet while the first one waits for the card.
    let mut second = store.window(1);
    second.open_devices().tap("Set up terminal");
    window.scan(AVOCADO).key("F11");
    window.wait_until("the card request", |model| {
        model.pending_card_request().is_some()
    });
    second
        .tap("No terminal")
        .wait_for("A card payment is in progress");
    window.wait_for("1 print job is waiting").key("Escape");
    assert_eq!(slow.charges().len(), 1);

    window
        .open_devices()
        .set_printer(&devices.printer_address());
    assert_lacks!(devices.wait_for_printout("1-000001"), "REPRINT");
}

/// Accepts one email and returns its text.
fn receive_email(server: &TcpListener) -> std::io::Result<String> {
    let mut stream = &server.accept()?.0;
    let mut lines = BufReader::new(stream).lines().map_while(Result::ok);
    stream.write_all(b"220 ready\r\n")?;
    for _ in lines.by_ref().take_while(|line| line != "DATA") {
        stream.write_all(b"250 ok\r\n")?;
    }
    stream.write_all(b"354 go on\r\n")?;
    let text = lines.take_while(|line| line != ".").collect();
    stream.write_all(b"250 ok\r\n221 bye\r\n")?;
    Ok(text)
}

#[test]
#[ignore = "slow; run with --include-ignored"]
fn the_mail_server_is_set_up_and_tested_in_the_window() {
    let store = TestStore::start(1);
    let server = TcpListener::bind("127.0.0.1:0").expect("a free port");
    let port = server.local_addr().expect("an address").port();
    let inbox = std::thread::spawn(move || receive_email(&server));
    let mut window = store.window(1);
    window
        .sign_in(Role::Manager)
        .open_devices()
        .tap("Set up email");
    window
        .type_text("store@example.com")
        .key("Tab")
        .type_text("127.0.0.1")
        .tap("None");
    window
        .tap("Port")
        .type_text(&port.to_string())
        .tap("Save and test");
    window.wait_for("A test message was sent to store@example.com");
    let email = inbox.join().expect("the server runs").expect("an email");
    assert_contains!(email, "Subject: Test message");
    assert!(window.view().can_email);
    window
        .tap("Send test email")
        .wait_for("The mail server cannot be reached");
}
